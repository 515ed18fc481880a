//! Decides whether a client may write a key: conditions of the request, and limits of the key's conflict
//! policy.
//!
//! Only the node that receives a write applies these limits. A merge accepts all valid versions.

use std::time::Duration;

use crate::model::{
    Condition, Dot, EditKind, Lifetime, Origin, Policy, Refusal, Stamp, Strategy, Version, VersionId,
    WallTime,
};
use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::history::{self, TRANSACTIONS_MAX};
use crate::protocol::conflict::key_state::KeyState;
use crate::protocol::conflict::siblings::{self, SIBLINGS_MAX, Saw};
use crate::protocol::conflict::{cell, counter, view};

/// The reason to refuse a write, if there is one.
pub fn refuse(policy: Policy, key: KeyState<'_>, condition: &Condition, change: &Change) -> Option<Refusal> {
    if !change.needs_old_value() {
        return refuse_plain(policy, key, condition, change);
    }
    // No limit of a policy refuses a delete, so this checks the condition alone.
    let refuse_condition = |condition| refuse_plain(policy, key, condition, &Change::Tombstone);
    let is_decimal = matches!(change, Change::AddDecimal { .. });
    match change {
        _ if cell::has_cells(policy) && change.drops(key.versions) => refuse_condition(condition),
        Change::Expire(_) if view::tag(policy, key.versions, key.millis).is_none() => {
            refuse_condition(&Condition::Exists)
        }
        _ if cell::has_cells(policy) && !(is_decimal && policy == Policy::Counter) => {
            refuse_condition(condition).or_else(|| cell::refuse(policy, key, change))
        }
        Change::Expire(lifetime) => match rewrite(policy, key, *lifetime) {
            Some(rewrite) => refuse_plain(policy, key, condition, &rewrite),
            None => Some(Refusal::Policy("the key has concurrent values; write one value first".into())),
        },
        _ => refuse_plain(policy, key, condition, change),
    }
}

/// Whether a change copies the value of its key into a cell.
pub(crate) fn copies_into_cell(policy: Policy, change: &Change) -> bool {
    change.needs_old_value() && cell::has_cells(policy)
}

/// The write that changes the deadline of a key without a cell. `None` if a cell can do it, or if the key does not have exactly
/// one value.
pub(crate) fn rewrite(policy: Policy, key: KeyState<'_>, lifetime: Lifetime) -> Option<Change> {
    if cell::has_cells(policy) {
        return None;
    }
    let [old] = <[Version; 1]>::try_from(view::values(policy, key.versions, key.millis)).ok()?;
    let ttl = match lifetime {
        Lifetime::Forever => None,
        Lifetime::For(time) => Some(time),
        Lifetime::Keep => old.expires_at.map(|deadline| Duration::from_millis(deadline.0 - key.millis)),
    };
    Some(Change::Value { value: old.value, content_type: old.content_type, ttl })
}

/// Turns an admitted increment or change of a deadline under `lww` into a write of its result, whose life counts from `written_at`.
/// A cell would merge with writes that no majority has ordered.
pub(crate) fn as_whole_value(
    key: KeyState<'_>,
    change: Change,
    written_at: WallTime,
) -> Result<Change, Refusal> {
    let (Change::Add { lifetime, .. } | Change::AddDecimal { lifetime, .. } | Change::Expire(lifetime)) =
        change
    else {
        return Ok(change);
    };
    if change.drops(key.versions) {
        return Ok(Change::Tombstone);
    }
    let old = view::values(Policy::Lww, key.versions, key.millis).pop();
    let sum = change.sum(old.as_ref().map(|old| &old.value[..])).transpose()?;
    let ttl = match lifetime {
        Lifetime::Forever => None,
        Lifetime::For(time) => Some(time),
        Lifetime::Keep => {
            let deadline = old.as_ref().and_then(|old| old.expires_at);
            deadline.map(|deadline| Duration::from_millis(deadline.0.saturating_sub(written_at.0)))
        }
    };
    match (sum, old) {
        (Some(sum), _) => Ok(Change::Value {
            value: sum.to_string().into(),
            content_type: counter::MEDIA_TYPE.to_owned(),
            ttl,
        }),
        (None, Some(old)) => Ok(Change::Value { value: old.value, content_type: old.content_type, ttl }),
        (None, None) => Err(Refusal::Condition { found: None }),
    }
}

/// Refuses a write that needs a later timestamp than this one, if there is none.
pub(crate) fn refuse_after(stamp: Stamp) -> Option<Refusal> {
    let text = "the key has the last valid timestamp, so no write can follow it";
    (stamp.next().millis > Stamp::MILLIS_MAX).then(|| Refusal::Policy(text.into()))
}

/// Whether a write under this policy can reserve its timestamp. Only `lww` lets the later timestamp decide alone.
pub(crate) fn can_reserve(policy: Policy) -> bool {
    policy == Policy::Lww
}

/// The reason to refuse a write that needs no cell, if there is one.
fn refuse_plain(
    policy: Policy,
    key: KeyState<'_>,
    condition: &Condition,
    change: &Change,
) -> Option<Refusal> {
    if let Some(refusal) = key.versions.iter().find_map(|version| refuse_after(version.stamp)) {
        return Some(refusal);
    }
    match policy {
        Policy::Lww => refuse_condition(policy, key, condition).or_else(|| refuse_partial(policy, change)),
        Policy::Counter => refuse_condition(policy, key, condition)
            .or_else(|| refuse_partial(policy, change))
            .or_else(|| counter::refuse(change)),
        Policy::Siblings => refuse_condition(policy, key, condition)
            .or_else(|| refuse_partial(policy, change))
            .or_else(|| refuse_sibling(key, condition, change)),
        Policy::History(strategy) => refuse_transaction(strategy, key, condition, change),
    }
}

/// Returns a warning event if the write brings the key to 80 % of its maximum number of versions. `held` are the
/// versions before the write.
pub fn near_limit(policy: Policy, held: &[Version], written: &Version) -> Option<(&'static str, String)> {
    let (name, count, limit, way_out) = match policy {
        Policy::Lww | Policy::Counter => return None,
        Policy::Siblings => {
            let count = siblings::count_after(held, &siblings::replaces(written), 0);
            ("siblings-near-limit", count, SIBLINGS_MAX, "read the key, and write with its context")
        }
        Policy::History(_) => {
            let is_patch =
                written.causality.edit().is_some_and(|it| matches!(it.kind, EditKind::Patch { .. }));
            let count = if is_patch { history::limited(held).count() + 1 } else { 1 };
            let way_out = "write the whole value to truncate the history";
            ("history-near-limit", count, TRANSACTIONS_MAX, way_out)
        }
    };
    (count == limit * 4 / 5).then(|| (name, format!("{count} of at most {limit} versions; {way_out}")))
}

/// Refuses a write whose condition does not hold for the value that a read shows.
fn refuse_condition(policy: Policy, key: KeyState<'_>, condition: &Condition) -> Option<Refusal> {
    let tag = || view::tag(policy, key.versions, key.millis);
    let holds = match condition {
        Condition::None | Condition::Saw(_) => true,
        Condition::Exists => tag().is_some(),
        Condition::Absent => tag().is_none(),
        Condition::Matches(uuids) => tag().is_some_and(|tag| uuids.contains(&tag)),
        Condition::Differs(uuids) => tag().is_none_or(|tag| !uuids.contains(&tag)),
    };
    let found = || view::shown(policy, key.versions, key.millis).as_deref().map(Version::id);
    (!holds).then(|| Refusal::Condition { found: found() })
}

/// Refuses a change of a part of the value if the policy does not support it.
fn refuse_partial(policy: Policy, change: &Change) -> Option<Refusal> {
    let text = match change {
        Change::Patch { .. } => "a part of a value can be written under policy history only",
        Change::AddDecimal { .. } if policy == Policy::Counter => {
            "a key of policy counter stores whole numbers only"
        }
        Change::Add { .. } | Change::AddDecimal { .. } => {
            "keys of the policies siblings and history cannot be incremented"
        }
        Change::Value { .. } | Change::Tombstone | Change::Expire(_) => return None,
    };
    Some(Refusal::Policy(text.into()))
}

/// Refuses a write that would exceed a limit of policy `siblings`.
fn refuse_sibling(key: KeyState<'_>, condition: &Condition, change: &Change) -> Option<Refusal> {
    if !matches!(change, Change::Value { .. }) {
        return None;
    }
    let saw = Saw::of(condition, change);
    // Like the write itself, its draft is later than all versions of the key.
    let stamp = key.versions.iter().map(|version| version.stamp).max().unwrap_or_default().next();
    let nobody = Dot { origin: Origin(0), seq: 0 };
    let draft = change.clone().into_version(WallTime(key.millis), stamp, nobody, WallTime(0));
    let replaced = siblings::replaced_by_version(key, &saw, &draft);
    let count = siblings::count_after(key.versions, &replaced, key.millis);
    (count > SIBLINGS_MAX).then_some(Refusal::TooManySiblings { limit: SIBLINGS_MAX })
}

/// Refuses a write that policy `history` does not allow.
fn refuse_transaction(
    strategy: Strategy,
    key: KeyState<'_>,
    condition: &Condition,
    change: &Change,
) -> Option<Refusal> {
    let heads = forked_heads(strategy, key.versions, condition);
    let is_conflict = strategy == Strategy::Fail && heads.len() > 1 && !history::is_deleted(key.versions);
    // The reply to a write names its transaction, also if side notes give the view another tag.
    let names_value = |heads: &[VersionId]| {
        !heads.is_empty() && view::tag(Policy::History(strategy), key.versions, key.millis).is_some()
    };
    let names_all_heads = matches!(condition, Condition::Matches(uuids)
        if (heads.len() > 1 || names_value(&heads)) && heads.iter().all(|head| uuids.contains(&head.uuid)));
    if !names_all_heads {
        if is_conflict {
            return Some(Refusal::Heads { heads });
        }
        let refusal = refuse_condition(Policy::History(strategy), key, condition);
        if refusal.is_some() {
            return refusal;
        }
    }
    match change {
        Change::Value { ttl: Some(_), .. } => {
            Some(Refusal::Policy("policy history allows no time to live: every write stays listed".into()))
        }
        // The fork has to be resolved first: it is not decided which value the patch would change.
        Change::Patch { .. } if is_conflict => Some(Refusal::Heads { heads }),
        Change::Patch { value, .. } => {
            let limit = history::exceeded_limit(key.versions, value.len())?;
            let what = if limit == TRANSACTIONS_MAX { "transactions" } else { "bytes" };
            Some(Refusal::HistoryFull { what: what.into(), limit })
        }
        // Full writes and deletes have no limit, because they make room for patches.
        Change::Value { .. } | Change::Tombstone => None,
        Change::Add { .. } | Change::AddDecimal { .. } | Change::Expire(_) => {
            refuse_partial(Policy::History(strategy), change)
        }
    }
}

/// The heads of a history. Empty if a write with this condition does not depend on them.
fn forked_heads(strategy: Strategy, versions: &[Version], condition: &Condition) -> Vec<VersionId> {
    let matters = strategy == Strategy::Fail || matches!(condition, Condition::Matches(_));
    if matters && versions.len() > 1 { view::heads(versions) } else { Vec::new() }
}

impl Saw {
    /// The versions that the client of a write has seen. A client that names the current tag in `If-Match` has seen
    /// all versions of the node. A delete without a token or a tag replaces all versions that the node has.
    pub fn of(condition: &Condition, change: &Change) -> Saw {
        match (condition, change) {
            (Condition::Saw(token), _) => Saw::Token(token.clone()),
            (Condition::Matches(_), _) | (_, Change::Tombstone | Change::Expire(_)) => Saw::Everything,
            (Condition::None | Condition::Exists | Condition::Absent | Condition::Differs(_), _) => {
                Saw::Nothing
            }
        }
    }
}

#[cfg(test)]
#[path = "admission_tests.rs"]
mod tests;
