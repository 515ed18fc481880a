//! `GET /conflicts`: keys that may need a person's attention. These are concurrent values, forked histories,
//! histories with discarded transactions, open polls, orphaned versions, and corrupt records.
//!
//! A page is bounded in rows and time; the next one continues with `start=` from `next`. So a page without items may
//! have a `next`. Orphaned versions have another order, and continue with `orphaned_start=` from `orphaned_next`.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::media::json;
use super::params::{self, Params};
use super::problem::Problem;
use super::state::ApiState;
use crate::model::collection::owner_of;
use crate::model::{Entry, Strategy, Version, key};
use crate::store::{Conflict, KeyRow, KeySpan, OpenPoll, OrphanPosition, Visit};

/// Default number of keys on a page.
const LIMIT: usize = 100;
/// Maximum number of keys on a page.
pub const LIMIT_MAX: usize = 1000;

#[derive(Default, Serialize, JsonSchema)]
pub(super) struct Conflicts {
    items: Vec<KeyInConflict>,
    /// Versions that returned from an old disk or backup and could be deleted data. Not on a page with `start`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    orphaned: Vec<OrphanedVersion>,
    /// Whether there are further orphaned versions.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    orphaned_truncated: bool,
    /// The `orphaned_start` of the page with the further ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    orphaned_next: Option<String>,
    /// The `start` of the next page; `null` on the last page.
    next: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct KeyInConflict {
    key: String,
    policy: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    strategy: Option<&'static str>,
    /// `siblings`, `heads`, `discarded`, `open-poll` or `corrupt-record`.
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
    let params = Params::parse(request.uri().query(), &["prefix", "start", "limit", "orphaned_start"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let start = params::key_part(&params, "start")?;
    let limit = params::limit(&params, LIMIT, LIMIT_MAX)?;
    let invalid = || {
        params::bad("orphaned_start= must be the `orphaned_next` of an earlier page, without start=".into())
    };
    let position = |text| OrphanPosition::parse(text).filter(|_| start.is_none()).ok_or_else(invalid);
    let orphaned_start = params.text("orphaned_start")?.map(position).transpose()?;
    let mut page = match orphaned_start {
        None => keys_in_conflict(&state, &prefix, start.as_deref(), limit).await?,
        Some(_) => Conflicts::default(),
    };
    if start.is_none() {
        let (orphaned, rest) = state.store.orphans(prefix, orphaned_start.unwrap_or_default(), None).await?;
        page.orphaned = orphaned.iter().map(OrphanedVersion::of).collect();
        page.orphaned_truncated = rest.is_some();
        page.orphaned_next = rest.map(OrphanPosition::text);
    }
    Ok(json(&page))
}

async fn keys_in_conflict(
    state: &ApiState,
    prefix: &[u8],
    start: Option<&[u8]>,
    limit: usize,
) -> Result<Conflicts, Problem> {
    let polls = state.store.open_polls(prefix.to_vec()).await?;
    let add = move |items: &mut Vec<KeyInConflict>, row: KeyRow| {
        let poll = polls.binary_search_by(|poll| poll.key.cmp(&row.key)).ok().map(|at| &polls[at]);
        items.extend(conflict(&row, poll));
        Visit::until(items.len() >= limit)
    };
    let span = KeySpan::prefix(prefix).starting_at(start);
    let scanned = state.store.scan_page(span, false, Vec::new(), add).await?;
    let next = scanned.next.map(|(_, key)| key.to_string());
    Ok(Conflicts { items: scanned.found, next, ..Conflicts::default() })
}

impl OrphanedVersion {
    fn of(Entry { key, version }: &Entry) -> OrphanedVersion {
        OrphanedVersion {
            key: key::encode(owner_of(key.as_bytes())),
            deleted: version.tombstone,
            version: ConflictingVersion::of(version),
        }
    }
}

fn conflict(row: &KeyRow, poll: Option<&OpenPoll>) -> Option<KeyInConflict> {
    let of_poll = |poll: &OpenPoll| {
        let versions = vec![poll.leader.clone(), poll.ballot.clone()];
        Conflict { kind: "open-poll", is_open: false, versions, discarded: None }
    };
    let Conflict { kind, is_open, versions, discarded } = row.conflict().or(poll.map(of_poll))?;
    Some(KeyInConflict {
        key: key::encode(owner_of(row.key.as_bytes())),
        policy: row.policy.name(),
        strategy: row.policy.strategy().map(Strategy::name),
        kind,
        open: is_open,
        versions: versions.iter().map(ConflictingVersion::of).collect(),
        discarded,
    })
}

#[cfg(test)]
#[path = "conflicts_tests.rs"]
mod tests;
