//! `GET /conflicts`: keys that may need a person's attention. These are concurrent values, forked histories,
//! histories with discarded transactions, orphaned versions, and corrupt records.
//!
//! A page is bounded in rows and time; the next one continues with `start=` from `next`.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::media::json;
use super::params::{self, Params};
use super::problem::Problem;
use super::records::{Records, prefix_range};
use super::state::ApiState;
use crate::model::{Key, Policies, Policy, Strategy, Version};
use crate::old_names;
use crate::protocol::conflict::inspect::{self, Conflict};
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, Record};
use crate::storage::{Read, StorageError};

/// Default number of keys on a page.
const LIMIT: usize = 100;
/// Maximum number of keys on a page.
pub const LIMIT_MAX: usize = 1000;
/// A page ends after reading this many rows.
const ROWS_MAX: usize = 10_000;
/// A page ends after this time.
const TIME_MAX: Duration = Duration::from_secs(1);
/// Rows read at a time.
const BATCH: usize = 16;
/// A page ends its list of orphaned versions once it has this many.
const ORPHANED_MAX: usize = 1000;

#[derive(Default, Serialize, JsonSchema)]
pub(super) struct Conflicts {
    items: Vec<KeyInConflict>,
    /// Versions that returned from an old disk or backup and could be deleted data. Only on the first page.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    orphaned: Vec<OrphanedVersion>,
    /// Whether there are further orphaned versions; `GET /export?orphaned=true` returns all of them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    orphaned_truncated: bool,
    /// The `start` of the next page; `null` on the last page.
    next: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct KeyInConflict {
    key: String,
    policy: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    strategy: Option<&'static str>,
    /// `siblings`, `heads`, `discarded` or `corrupt-record`.
    kind: &'static str,
    /// Whether reads fail until a client resolves the conflict.
    open: bool,
    /// The concurrent values, or the heads of the history.
    versions: Vec<ConflictingVersion>,
    /// Number of transactions that the current value leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    discarded: Option<usize>,
}

#[derive(Serialize, JsonSchema)]
struct ConflictingVersion {
    uuid: Uuid,
    timestamp: u64,
    author: String,
    author_joined: u64,
}

impl ConflictingVersion {
    fn of(version: &Version) -> ConflictingVersion {
        ConflictingVersion {
            uuid: version.uuid(),
            timestamp: version.stamp.millis,
            author: version.dot.origin.to_string(),
            author_joined: version.author_joined.0,
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct OrphanedVersion {
    key: String,
    deleted: bool,
    #[serde(flatten)]
    version: ConflictingVersion,
}

/// `GET /conflicts`
pub async fn conflicts(
    State(state): State<Arc<ApiState>>,
    request: HttpRequest,
) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["prefix", "start", "limit"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let start = params::key_part(&params, "start")?;
    let limit = params::limit(&params, LIMIT, LIMIT_MAX)?;
    let page = state.scan(move |state| {
        let began = state.app.clock.now();
        let has_time = || state.app.clock.now().mono.since(began.mono) < TIME_MAX;
        let mut page = Conflicts::default();
        if start.is_none() {
            state.snapshot(|store| {
                for partition in ApiState::partitions_here(store)? {
                    page.find_orphaned(&PartitionReader::new(store, partition), &prefix)?;
                }
                Ok(())
            })?;
        }
        state.with_records(|records, millis| {
            let from = start.as_ref().map_or(&prefix, |start| start.max(&prefix)).clone();
            let policies = &state.app.info.policies;
            let scan = ConflictScan { policies, millis, limit, prefix: &prefix, from };
            page.find_conflicts(records, scan, has_time)
        })?;
        Ok(page)
    });
    Ok(json(&old_names::http::with_fields(old_names::http::CONFLICTS, &page.await?)))
}

/// The keys to look at.
struct ConflictScan<'a> {
    policies: &'a Policies,
    millis: u64,
    limit: usize,
    prefix: &'a [u8],
    from: Vec<u8>,
}

impl Conflicts {
    /// Lists orphaned versions of keys with a prefix. Rows are ordered by dot, so all of them may have to be
    /// read.
    fn find_orphaned(&mut self, store: &dyn Read, prefix: &[u8]) -> Result<(), StorageError> {
        let (mut after, mut rows_read) = (None, 0);
        loop {
            let rows = rows::orphans(store, after, BATCH)?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            after = Some(*last);
            rows_read += rows.len();
            let entries = rows.into_iter().filter_map(|(_, entry)| entry);
            for entry in entries.filter(|entry| entry.key.as_bytes().starts_with(prefix)) {
                self.orphaned.push(OrphanedVersion {
                    key: entry.key.to_string(),
                    deleted: entry.version.tombstone,
                    version: ConflictingVersion::of(&entry.version),
                });
            }
            if self.orphaned.len() >= ORPHANED_MAX || rows_read >= ROWS_MAX {
                self.orphaned_truncated |= !rows::orphans(store, after, 1)?.is_empty();
                return Ok(());
            }
        }
    }

    fn find_conflicts(
        &mut self,
        records: &dyn Records,
        scan: ConflictScan<'_>,
        has_time: impl Fn() -> bool,
    ) -> Result<(), Problem> {
        let ConflictScan { policies, millis, limit, prefix, mut from } = scan;
        let ((_, to), mut rows_read) = (prefix_range(prefix), 0);
        loop {
            let range = (Bound::Included(from.as_slice()), to.as_ref().map(Vec::as_slice));
            let rows = records.records(range, BATCH, false)?;
            if rows.is_empty() {
                return Ok(());
            }
            for (key, record) in rows {
                if self.items.len() >= limit || rows_read >= ROWS_MAX || !has_time() {
                    self.next = Some(key.to_string());
                    return Ok(());
                }
                rows_read += 1;
                // In key order, `key` followed by a zero byte comes directly after `key`.
                from = [key.as_bytes(), &[0]].concat();
                self.items.extend(conflict(policies.of(&key), &key, &record, millis));
            }
        }
    }
}

fn conflict(policy: Policy, key: &Key, record: &Record, millis: u64) -> Option<KeyInConflict> {
    let Conflict { kind, is_open, versions, discarded } = match record {
        Record::Corrupt => {
            Conflict { kind: "corrupt-record", is_open: true, versions: Vec::new(), discarded: None }
        }
        Record::Absent => return None,
        Record::Row(row) => inspect::conflict(policy, &row.versions, millis)?,
    };
    Some(KeyInConflict {
        key: key.to_string(),
        policy: policy.name(),
        strategy: policy.strategy().map(Strategy::name),
        kind,
        open: is_open,
        versions: versions.iter().map(ConflictingVersion::of).collect(),
        discarded,
    })
}

#[cfg(test)]
#[path = "conflicts_tests.rs"]
mod tests;
