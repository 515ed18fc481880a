//! `GET /backup`: one durable snapshot of the disk, sent while it is read.
//!
//! The storage engine cannot reuse pages while the snapshot is open. The server closes the connection of a client that stops
//! reading, which ends the snapshot.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request as HttpRequest, State};
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use tokio::sync::{mpsc, oneshot};

use super::media::header_value;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::PartitionId;
use crate::store::{BackupHead, BackupRequest, BackupSize, Store};

/// Bytes sent at a time.
const CHUNK_BYTES: usize = 256 << 10;
/// Maximum number of chunks that wait for the client.
const CHUNKS_MAX: usize = 4;

/// `GET /backup?partitions=&stream=`
pub async fn backup(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["partitions", "stream"])?;
    let partitions = params.text("partitions")?.map(partition_ids).transpose()?;
    let request = BackupRequest { partitions, is_counted: !params.switch("stream")? };
    let ((head_sender, head), (sender, mut chunks)) = (oneshot::channel(), mpsc::channel(CHUNKS_MAX));
    let store = state.store.clone();
    // Only a restore into a running cluster needs the tombstones, so the backup is taken without them, too.
    let _ = store.finish_removals().await;
    // Does not use `scan`: a few backups would occupy all slots for scans, and delay every listing.
    tokio::task::spawn_blocking(move || send(&store, &request, head_sender, sender));
    let BackupHead { size, gap } =
        head.await.map_err(|_| Problem::new(Code::Internal, "the backup panicked"))??;
    let mut headers = HeaderMap::new();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/vnd.reknit.backup"));
    if let Some(BackupSize { rows, bytes }) = size {
        headers.insert(CONTENT_LENGTH, bytes.into());
        headers.insert("x-reknit-rows", rows.into());
    }
    if let Some(gap) = gap {
        headers.insert("x-reknit-partial", header_value(&gap));
    }
    let name = format!("attachment; filename=\"{}.reknit\"", state.app.info.id);
    if let Ok(name) = HeaderValue::from_str(&name) {
        headers.insert(CONTENT_DISPOSITION, name);
    }
    let stream = futures_util::stream::poll_fn(move |context| chunks.poll_recv(context));
    Ok((headers, Body::from_stream(stream)).into_response())
}

fn partition_ids(list: &str) -> Result<Vec<PartitionId>, Problem> {
    let id = |text: &str| {
        let bad = |_| {
            params::bad(format!("partitions: {text:?} is not the id of a partition, as in `GET /partitions`"))
        };
        u64::from_str_radix(text, 16).map(PartitionId).map_err(bad)
    };
    list.split(',').map(id).collect()
}

/// Writes the backup to `chunks`. An error before the first byte becomes the response, and a later one aborts it.
fn send(
    store: &Store,
    request: &BackupRequest,
    head: oneshot::Sender<Result<BackupHead, Problem>>,
    chunks: mpsc::Sender<io::Result<Bytes>>,
) {
    let mut head = Some(head);
    let mut out = BufWriter::with_capacity(CHUNK_BYTES, ChunkWriter(&chunks));
    // Each `send` fails only if the client has left.
    let begin = |found| drop(head.take().map(|head| head.send(Ok(found))));
    match (store.write_backup(request, begin, &mut out), head) {
        (Ok(written), _) => drop(written.and_then(|()| out.flush())),
        (Err(error), Some(head)) => drop(head.send(Err(error.into()))),
        (Err(error), None) => {
            tracing::error!(event = "backup-failed", "{error}");
            drop(chunks.blocking_send(Err(io::Error::other(error))));
        }
    }
}

struct ChunkWriter<'a>(&'a mpsc::Sender<io::Result<Bytes>>);

impl Write for ChunkWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
