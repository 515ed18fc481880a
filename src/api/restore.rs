//! `POST /restore`: writes the values in the lines of an export again.
//!
//! Unlike an import, this makes new writes. They beat the deletes that have happened since.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use futures_util::future::join_all;

use super::export_ends::ExportEnds;
use super::export_format::ImportFormats;
use super::media::json;
use super::params::Params;
use super::problem::{Code, Problem};
use super::restore_collections::CollectionRestore;
use super::restore_lost::over_lost_records;
pub(crate) use super::restore_summary::RestoreSummary;
use super::state::ApiState;
use super::transfer::{BodyLines, ExportedKey};
use crate::model::{Condition, Version};
use crate::store::{self, HeldBytes, KeyRow, Store, StoreError, TTL_MAX};

/// Maximum number of keys that are written at once.
const PART_KEYS_MAX: usize = 256;
/// A part is complete once its lines have this many bytes.
const PART_BYTES: usize = 2 << 20;
/// Maximum size of a line, because its value depends on all its versions. The most siblings fit in Base64.
const LINE_BYTES_MAX: usize = 48 << 20;

/// A line with all its pieces.
struct RestoredLine {
    number: u64,
    bytes: usize,
    /// `None` for an empty line.
    exported: Option<ExportedKey>,
}

/// `POST /restore?overwrite=&partial=`: an error names its line or key. Other keys may have been written by then.
pub async fn restore(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let params = Params::parse(parts.uri.query(), &["overwrite", "partial"])?;
    let overwrites = params.switch("overwrite")?;
    let may_be_partial = params.switch("partial")?;
    let mut ends = ExportEnds::default();
    let (mut lines, mut formats) = (BodyLines::new(body), ImportFormats::default());
    let mut summary = RestoreSummary::default();
    let mut part = Vec::new();
    let mut bytes = 0;
    let mut collections = CollectionRestore::new(overwrites);
    let room = state.store.byte_budget().hold();
    while let Some(line) = whole_line(&mut lines, &room).await? {
        let number = line.number;
        let bad = |what: String| Problem::new(Code::BadBody, format!("line {number}: {what}"));
        let Some(exported) = line.exported else { continue };
        exported.count_marks(&mut ends);
        let record = exported.into_record(&state.store, &mut formats).map_err(bad)?;
        let row = KeyRow::of(record, &state.app.info.policies, state.store.now().0);
        if !row.policy.has_causality_tokens() && row.versions().len() > 1 && row.values_to_restore().len() > 1
        {
            let (key, policy) = (&row.key, row.policy.name());
            return Err(bad(format!(
                "the key {key} has several values, but `policies` give it the policy {policy}, which would keep one; \
                 give it the policy siblings on all nodes, and repeat the restore"
            )));
        }
        collections.add(&state.store, &row, &mut summary).await?;
        part.push(row);
        bytes += line.bytes;
        if part.len() >= PART_KEYS_MAX || bytes >= PART_BYTES {
            write_part(&state, std::mem::take(&mut part), overwrites, &mut summary).await?;
            collections.flush(&state.store, false, &mut summary).await?;
            bytes = 0;
            room.set(0);
        }
    }
    write_part(&state, part, overwrites, &mut summary).await?;
    collections.flush(&state.store, true, &mut summary).await?;
    ends.check(may_be_partial)?;
    Ok(json(&summary))
}

/// The next line. One with several pieces takes `room`.
async fn whole_line(lines: &mut BodyLines, room: &HeldBytes) -> Result<Option<RestoredLine>, Problem> {
    let mut line = RestoredLine { number: 0, bytes: 0, exported: None };
    while let Some(piece) = lines.next().await? {
        line.number = piece.number;
        line.bytes += piece.bytes.len();
        if line.bytes > LINE_BYTES_MAX {
            let detail = format!(
                "line {} has more than 48 MiB; import such a history, or restore it from a backup with `reknit restore`",
                line.number
            );
            return Err(Problem::new(Code::ValueTooLarge, detail).with_limit(LINE_BYTES_MAX as u64));
        }
        let is_last = piece.is_last;
        if !is_last {
            room.resize(line.bytes).await;
        }
        let bad = |what| Problem::new(Code::BadBody, format!("line {}: {what}", line.number));
        match (&mut line.exported, piece.parse().map_err(bad)?) {
            (Some(earlier), Some(later)) => earlier.append(later),
            (exported, parsed) => *exported = parsed,
        }
        if is_last {
            return Ok(Some(line));
        }
    }
    Ok(None)
}

/// Writes the plain values among some rows.
async fn write_part(
    state: &ApiState,
    rows: Vec<KeyRow>,
    overwrites: bool,
    summary: &mut RestoreSummary,
) -> Result<(), Problem> {
    let rows = rows.into_iter().filter(|row| row.key.row_part().is_none());
    let (live, over): (Vec<_>, Vec<_>) =
        rows.map(|row| (row.values_to_restore(), row)).partition(|(values, _)| !values.is_empty());
    let has_expired = |row: &KeyRow| row.versions().iter().any(|version| version.expires_at.is_some());
    summary.expired += over.iter().filter(|(_, row)| has_expired(row)).count() as u64;
    let writes = live.iter().map(|(values, row)| write_key(&state.store, row, values, overwrites));
    join_all(writes)
        .await
        .into_iter()
        .zip(&live)
        .try_for_each(|(written, (_, row))| summary.count(&row.key, written))
}

/// Writes the values of a key. Several of them become siblings again.
async fn write_key(
    store: &Store,
    row: &KeyRow,
    values: &[Version],
    overwrites: bool,
) -> Result<(), StoreError> {
    let put = |version: &Version, condition| {
        let ttl = store::remaining(version, store.now()).map(|ttl| ttl.min(TTL_MAX));
        store::put(row.key.clone(), version.value.clone(), version.content_type.clone(), ttl, condition)
    };
    let condition = if overwrites { Condition::None } else { Condition::Absent };
    let first = || store.replace(put(&values[0], condition.clone()), Duration::ZERO);
    over_lost_records(store, &row.key, first).await?;
    for sibling in &values[1..] {
        store.write(put(sibling, Condition::None), Duration::ZERO).await?;
    }
    Ok(())
}

#[cfg(test)]
#[path = "restore_tests.rs"]
mod tests;
