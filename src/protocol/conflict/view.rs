//! The values that a read shows, by the key's conflict policy.

use std::borrow::Cow;

use uuid::Uuid;

use crate::model::{Causality, Policy, Refusal, Reply, Strategy, Token, Version, VersionId, row};
use crate::protocol::conflict::key_state::KeyState;
use crate::protocol::conflict::{cell, counter, history, order, siblings};

/// The policy of each element of a collection, whatever that of its key.
pub(crate) const OF_ELEMENTS: Policy = Policy::Lww;

/// What the versions of a row stand for.
pub(crate) enum RowShape {
    /// The last write, and the increments since.
    Register,
    Siblings,
    History(crate::model::Strategy),
}

pub(crate) fn shape(policy: Policy) -> RowShape {
    match policy {
        Policy::Lww | Policy::Counter => RowShape::Register,
        Policy::Siblings => RowShape::Siblings,
        Policy::History(strategy) => RowShape::History(strategy),
    }
}

/// The answer to a read of a key.
pub fn reply(policy: Policy, key: KeyState<'_>) -> Reply {
    if policy == Policy::Siblings {
        let context = siblings::token_context(key.versions, key.known);
        let stamp = key.versions.iter().map(|version| version.stamp).max().unwrap_or_default();
        return Reply::Siblings {
            live: live(key.versions, key.millis).collect(),
            token: Token { context, stamp },
        };
    }
    match conflict(policy, key.versions) {
        Some(heads) => Reply::Refused(Refusal::Heads { heads }),
        None => Reply::Value(shown(policy, key.versions, key.millis).map(Cow::into_owned)),
    }
}

/// The version whose value a read at hybrid time `millis` shows, if there is one. Of several siblings it is
/// the greatest in the order of versions.
pub fn shown(policy: Policy, versions: &[Version], millis: u64) -> Option<Cow<'_, Version>> {
    if cell::applies(policy, versions) {
        return cell::joined(policy, versions, millis).filter(|version| version.is_live_at(millis));
    }
    match policy {
        Policy::Lww => {
            order::greatest(versions).filter(|version| version.is_live_at(millis)).map(Cow::Borrowed)
        }
        Policy::Siblings => live(versions, millis).max_by(order::compare).map(Cow::Owned),
        Policy::Counter => {
            counter::joined(versions).filter(|version| version.is_live_at(millis)).map(Cow::Owned)
        }
        Policy::History(strategy) => {
            let (dag, view) = history::read(versions, strategy);
            view.version(&dag).filter(|version| version.is_live_at(millis)).map(Cow::Owned)
        }
    }
}

/// All values that a read at hybrid time `millis` shows: several only under policy `siblings`.
pub fn values(policy: Policy, versions: &[Version], millis: u64) -> Vec<Version> {
    match policy {
        Policy::Siblings => live(versions, millis).collect(),
        Policy::Lww | Policy::Counter | Policy::History(_) => {
            shown(policy, versions, millis).map(Cow::into_owned).into_iter().collect()
        }
    }
}

/// The policy under which versions from another cluster are read. It is the one that wrote them: the latest transaction may be
/// a patch, the latest sibling a tombstone, and the latest increment a part of the sum.
pub(crate) fn policy_to_read(own: Policy, versions: &[Version]) -> Policy {
    let has = |is_it: fn(&Causality) -> bool| versions.iter().any(|version| is_it(&version.causality));
    if has(|causality| causality.edit().is_some()) {
        Policy::History(own.strategy().unwrap_or_default())
    } else if has(|causality| causality.replaced_dots().is_some()) {
        Policy::Siblings
    } else if has(|causality| matches!(causality, Causality::Counter(_))) {
        Policy::Counter
    } else if has(|causality| matches!(causality, Causality::Cell(_))) && !cell::has_cells(own) {
        Policy::Lww
    } else {
        own
    }
}

/// Like [`values`], but copies nothing in the most frequent case.
pub fn into_values(policy: Policy, versions: Vec<Version>, millis: u64) -> Vec<Version> {
    match (policy, versions.as_slice()) {
        (Policy::Lww, [version]) if version.is_live_at(millis) => versions,
        _ => values(policy, &versions, millis),
    }
}

/// The entity tag of the values that a read shows; `None` if it shows none.
pub fn tag(policy: Policy, versions: &[Version], millis: u64) -> Option<Uuid> {
    match policy {
        Policy::Siblings => row::tag(&live(versions, millis).collect::<Vec<_>>()),
        Policy::Lww | Policy::Counter | Policy::History(_) => {
            shown(policy, versions, millis).as_deref().map(Version::uuid)
        }
    }
}

/// The siblings that a read shows, in dot order. Equal ones are shown once.
pub fn live(versions: &[Version], millis: u64) -> impl Iterator<Item = Version> {
    siblings::distinct(versions, millis).cloned()
}

/// The heads of a fork that a client has to resolve before the key can be read, if there are several.
pub fn conflict(policy: Policy, versions: &[Version]) -> Option<Vec<VersionId>> {
    let may_conflict = policy == Policy::History(Strategy::Fail) && versions.len() > 1;
    may_conflict.then(|| heads(versions)).filter(|heads| heads.len() > 1 && !history::is_deleted(versions))
}

/// Whether a row counts as a key at hybrid time `millis`. Its values may be unread.
pub(crate) fn counts_as_key(policy: Policy, versions: &[Version], millis: u64) -> bool {
    versions.iter().any(|version| version.is_live_at(millis)) && !is_absent_history(policy, versions)
}

/// Whether this is the row of a history in which a read finds neither a value nor a conflict.
pub(crate) fn is_absent_history(policy: Policy, versions: &[Version]) -> bool {
    let Policy::History(strategy) = policy else { return false };
    // Without a delete, an edit that needs no ancestors gives a value or a conflict.
    if versions.iter().any(history::stands_alone) && !versions.iter().any(Version::deletes_history) {
        return false;
    }
    let (_, view) = history::read(versions, strategy);
    view.state.is_none() && !view.conflict
}

/// The heads of a history, the older author's first.
pub fn heads(versions: &[Version]) -> Vec<VersionId> {
    let dag = history::dag(versions, &crate::model::DotSet::default());
    let dot = |at: usize| dag.transaction(at).dot;
    let version = |dot| {
        versions.iter().find(|version| version.dot == dot).expect("the graph is made of these versions")
    };
    dag.heads().into_iter().map(dot).map(version).map(Version::id).collect()
}
