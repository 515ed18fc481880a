//! `GET /backup`: one durable snapshot of the whole disk, taken while the node keeps running.
//!
//! The snapshot is written to a temporary file first and sent from there. A slow client then keeps a file open
//! instead of a snapshot. An open snapshot would prevent the storage engine from reusing disk pages.

use std::io::{BufWriter, Seek, SeekFrom};
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request as HttpRequest, State};
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue};
use axum::response::{IntoResponse, Response};
use tokio_util::io::ReaderStream;

use super::params::Params;
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::store::BackupSize;

/// Bytes read from the file at a time.
const CHUNK_BYTES: usize = 256 << 10;

/// `GET /backup`
pub async fn backup(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    Params::parse(request.uri().query(), &[])?;
    // Does not use `scan`: a few backups would occupy all slots for scans, and delay every listing.
    let (file, BackupSize { rows, bytes }) = state.blocking(write_temporary_file).await?;
    let mut headers = HeaderMap::new();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/vnd.reknit.backup"));
    headers.insert(CONTENT_LENGTH, bytes.into());
    headers.insert("x-reknit-rows", rows.into());
    let name = format!("attachment; filename=\"{}.reknit\"", state.app.info.id);
    if let Ok(name) = HeaderValue::from_str(&name) {
        headers.insert(CONTENT_DISPOSITION, name);
    }
    let stream = ReaderStream::with_capacity(tokio::fs::File::from_std(file), CHUNK_BYTES);
    Ok((headers, Body::from_stream(stream)).into_response())
}

/// Writes a snapshot to an unnamed temporary file, which the kernel removes once it is closed.
fn write_temporary_file(state: &ApiState) -> Result<(std::fs::File, BackupSize), Problem> {
    let failed = |error: std::io::Error| {
        let detail = format!("cannot write the backup to {}: {error}", state.app.spool_dir.display());
        Problem::new(Code::StorageFailed, detail)
    };
    let mut file = tempfile::tempfile_in(&state.app.spool_dir).map_err(failed)?;
    let mut out = BufWriter::with_capacity(CHUNK_BYTES, &mut file);
    let counted = state.store.write_backup(&mut out)?.map_err(failed)?;
    out.into_inner().map_err(|error| failed(error.into_error()))?;
    file.seek(SeekFrom::Start(0)).map_err(failed)?;
    Ok((file, counted))
}
