//! The gate to a key's row. Each read and write of a client passes it, in a turn of the node or on a snapshot.
//!
//! It gives the row, or a [`Doubt`]. The node then asks its peers. If the doubt remains, it refuses every request that would give
//! a wrong answer, or would leave a part of the value behind.

use std::time::Duration;

use crate::model::procedure::RecordPart;
use crate::model::steps::{AtomicStep, StepAction, StepCondition};
use crate::model::{Amount, Key, KeyAccess, Policies, Policy, Request, RequestTarget, Version};
use crate::storage::rows::{self, Record};
use crate::storage::{Read, StorageError, Table};

/// Maximum time for which a request waits because its replica is behind.
pub(crate) const LAG_WAIT_MAX: Duration = Duration::from_secs(2);

/// The reason why a replica does not know a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Doubt {
    Corrupt,
    NotCopied,
    /// The key has no value here, and the replica is catching up with a near peer. It causes a refusal only if that peer has a collection there.
    Behind,
}

/// The dependence of a request on the row of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RowUse {
    /// Its effect is the same on any row.
    Ignores,
    /// It replaces the increments, siblings or transactions that its node has seen.
    Replaces,
    Reads,
    /// It has a condition, or computes a new value from the old one.
    Builds,
}

/// The record of a key, unless it is in doubt.
pub(crate) fn known_record(
    store: &dyn Read,
    key: &Key,
    policy: Policy,
) -> Result<Result<Record, Doubt>, StorageError> {
    known_part(store, key, policy, RecordPart::Whole)
}

/// Like [`known_record`], but reads only as much as is needed.
pub(crate) fn known_part(
    store: &dyn Read,
    key: &Key,
    policy: Policy,
    part: RecordPart,
) -> Result<Result<Record, Doubt>, StorageError> {
    // Among concurrent versions, the tag or the existence of a key can depend on a value.
    let is_head = part == RecordPart::Head && !policy.keeps_concurrent();
    let record = if is_head { rows::head(store, key)? } else { recent_record(store, key, policy)? };
    Ok(doubt_about(store, key, policy, &record)?.map_or(Ok(record), Err))
}

/// The record of a key, but without the old edits of a history. No view and no write depends on these.
pub(crate) fn recent_record(
    store: &(impl Read + ?Sized),
    key: &Key,
    policy: Policy,
) -> Result<Record, StorageError> {
    // A write under another policy replaces all versions.
    if policy.is_history() { rows::recent(store, key) } else { rows::record(store, key) }
}

/// Concurrent versions are lost and copied one by one, so their row may be a part. Behind a value that has ended, there may be a collection.
pub(crate) fn doubt_about(
    store: &dyn Read,
    key: &Key,
    policy: Policy,
    record: &Record,
) -> Result<Option<Doubt>, StorageError> {
    Ok(match record {
        Record::Corrupt => Some(Doubt::Corrupt),
        // The row may be an older one that a stale peer has sent.
        Record::Row(_) if store.get(Table::Quarantine, key.as_bytes())?.is_some() => Some(Doubt::Corrupt),
        Record::Row(row) if !policy.keeps_concurrent() => {
            let may_end = row.versions.iter().any(|it| it.tombstone || it.expires_at.is_some());
            if may_end && rows::may_lack_keys(store)? || rows::rebuilt::is_outdated(store)? {
                Some(Doubt::NotCopied)
            } else {
                doubt_of_lag(store, record)?
            }
        }
        Record::Row(_) | Record::Absent if rows::may_lack_keys(store)? => Some(Doubt::NotCopied),
        Record::Row(_) | Record::Absent => doubt_of_lag(store, record)?,
    })
}

/// The doubt of a complete replica about a key without a lasting value.
pub(crate) fn doubt_of_lag(store: &dyn Read, record: &Record) -> Result<Option<Doubt>, StorageError> {
    let may_be_absent = |it: &Version| it.tombstone || it.expires_at.is_some() || it.deletes_history();
    let may_be_absent = record.versions().is_empty() || record.versions().iter().any(may_be_absent);
    Ok((may_be_absent && rows::catch_ups::is_behind(store)?).then_some(Doubt::Behind))
}

impl RowUse {
    /// The key of a request about one key, and its use.
    pub fn of<'a>(request: &'a Request, policies: &Policies) -> Option<(&'a Key, RowUse)> {
        let RequestTarget::Key(key, access) = request.form().target else { return None };
        let usage = match access {
            KeyAccess::Inspects => return None,
            KeyAccess::Reads => RowUse::Reads,
            KeyAccess::Sets(value) => RowUse::of_put(policies.of(key), value),
            KeyAccess::Deletes => RowUse::Replaces,
            KeyAccess::Builds => RowUse::Builds,
        };
        Some((key, usage))
    }

    pub fn of_step(step: &AtomicStep, policy: Policy) -> RowUse {
        match &step.action {
            _ if step.condition != StepCondition::None => RowUse::Builds,
            StepAction::Put { value, .. } if !policy.has_causality_tokens() => RowUse::of_put(policy, value),
            StepAction::Put { .. } | StepAction::Delete => RowUse::Replaces,
            _ => RowUse::Builds,
        }
    }

    /// A put of a sibling names what it replaces. A value that is no number hides all increments.
    fn of_put(policy: Policy, value: &[u8]) -> RowUse {
        let is_number = || Amount::parse(value).is_some();
        match policy.has_causality_tokens() || !policy.is_history() && !is_number() {
            true => RowUse::Ignores,
            false => RowUse::Replaces,
        }
    }
}
