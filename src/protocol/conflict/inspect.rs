//! Describes the stored versions of a key to people: which of them a read shows, and whether they conflict.

use crate::model::{DotSet, Policy, Version};
use crate::protocol::conflict::{history, siblings, view};

/// A conflict that may need a person's attention.
#[derive(Clone, Debug, PartialEq)]
pub struct Conflict {
    /// `siblings`, `heads` or `discarded`.
    pub kind: &'static str,
    /// Whether reads fail until a client resolves the conflict.
    pub is_open: bool,
    /// The concurrent values, or the heads of the history.
    pub versions: Vec<Version>,
    /// Number of transactions that the current value leaves out, if there are any.
    pub discarded: Option<usize>,
}

/// The part that a stored version has in the result of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionRole {
    /// `shown`, `expired` or `deleted`. In a history: `kept`, `discarded`, `awaiting`, `orphaned`, or `side` for a side note.
    pub fate: &'static str,
    /// Number of versions that it replaces, under policy `siblings`.
    pub replaces: Option<u64>,
}

/// The conflict between the versions of a key at hybrid time `millis`, if there is one.
pub fn conflict(policy: Policy, versions: &[Version], millis: u64) -> Option<Conflict> {
    match policy {
        Policy::Lww | Policy::Counter => None,
        Policy::Siblings => {
            let live: Vec<Version> = view::live(versions, millis).collect();
            let conflict = Conflict { kind: "siblings", is_open: true, versions: live, discarded: None };
            (conflict.versions.len() > 1).then_some(conflict)
        }
        Policy::History(_) if versions.len() < 2 || history::is_deleted(versions) => None,
        Policy::History(strategy) => {
            let (dag, view) = history::read(versions, strategy);
            let discarded = Some(view.discarded(&dag)).filter(|count| *count > 0);
            let heads = view::heads(versions);
            let is_head = |version: &&Version| heads.iter().any(|head| head.dot == version.dot);
            let kind = if heads.len() > 1 { "heads" } else { "discarded" };
            let versions = versions.iter().filter(is_head).cloned().collect();
            let conflict = Conflict { kind, is_open: view.conflict, versions, discarded };
            (heads.len() > 1 || discarded.is_some()).then_some(conflict)
        }
    }
}

/// The role of each version of a key at hybrid time `millis`, in the order of `versions`. The old edits in `unread` may lack their
/// values.
pub fn roles(policy: Policy, versions: &[Version], unread: &DotSet, millis: u64) -> Vec<VersionRole> {
    let fate = |version: &Version| match () {
        () if version.tombstone => "deleted",
        () if !version.is_live_at(millis) => "expired",
        () => "shown",
    };
    match policy {
        Policy::Lww | Policy::Counter => {
            versions.iter().map(|version| VersionRole { fate: fate(version), replaces: None }).collect()
        }
        Policy::Siblings => {
            let replaces = |version| Some(siblings::replaces(version).count());
            versions
                .iter()
                .map(|version| VersionRole { fate: fate(version), replaces: replaces(version) })
                .collect()
        }
        Policy::History(strategy) => {
            let dag = history::dag_of_outline(versions, unread, &DotSet::default());
            let view = history::View::of(&dag, strategy);
            let fate =
                |version: &Version| dag.place(version.dot).map_or("side", |at| view.fate(&dag, at).word());
            versions.iter().map(|version| VersionRole { fate: fate(version), replaces: None }).collect()
        }
    }
}
