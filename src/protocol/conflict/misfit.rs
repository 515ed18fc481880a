//! Decides whether a stored version keeps its meaning under a policy.
//!
//! The causal metadata of a version tells which policy wrote it. A plain value has none, and every policy reads it as a
//! write of the whole value.

use std::fmt;

use crate::model::{Causality, EditKind, Key, Policies, Policy, Version};

/// A version, and the facts about its key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PolicyCase<'a> {
    pub key: &'a Key,
    pub version: &'a Version,
    /// Whether the key has no other version.
    pub is_alone: bool,
    /// The policy that the key has had so far, if it is known.
    pub former: Option<Policy>,
}

/// The kind of data that a policy would misread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MisfitKind {
    /// Other policies take a patch for the value, and a delete for an empty one.
    History,
    /// Other policies drop or hide all concurrent values but one.
    Siblings,
    /// `siblings` and `history` do not add up increments.
    Sum,
    /// Only `counter` adds up the increments that it stored below cluster level 3.
    OldSum,
    /// Only `lww` lets a collection begin, so it would take no more elements once it is empty.
    Collection,
    /// An increment under `counter` would take the value for zero.
    NoNumber,
    /// A patch would build on a value that expires.
    Deadline,
}

/// A key whose meaning a policy would change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Misfit {
    key: Key,
    kind: MisfitKind,
    pub policy: Policy,
    /// Whether reads would change at once. Otherwise only later writes would act differently.
    pub changes_reads: bool,
}

impl PolicyCase<'_> {
    /// The way in which these policies would misread the version, if they would.
    pub(crate) fn misfit(self, policies: &Policies) -> Option<Misfit> {
        let key = self.key.owner().unwrap_or_else(|| self.key.clone());
        let policy = policies.of(&key);
        let kind = self.kind_under(policy)?;
        let changes_reads = match kind {
            MisfitKind::Collection | MisfitKind::NoNumber | MisfitKind::Deadline => false,
            MisfitKind::Siblings | MisfitKind::Sum | MisfitKind::OldSum => !self.is_alone,
            MisfitKind::History => {
                let is_whole = self.version.causality.edit().is_some_and(|edit| edit.kind == EditKind::Full);
                !(self.is_alone && is_whole)
            }
        };
        Some(Misfit { key, kind, policy, changes_reads })
    }

    fn kind_under(self, policy: Policy) -> Option<MisfitKind> {
        // Every policy reads a tombstone as absent. The delete of a history is an edit, and no tombstone.
        if self.version.tombstone {
            return None;
        }
        if self.key.row_part().is_some() {
            // The other rows, such as deadlines, may outlast the collection.
            return (self.key.element().is_some() && policy != Policy::Lww).then_some(MisfitKind::Collection);
        }
        match (self.special_kind(), policy) {
            (Some(MisfitKind::History), Policy::History(_))
            | (Some(MisfitKind::Siblings), Policy::Siblings)
            | (Some(MisfitKind::OldSum), Policy::Counter)
            | (Some(MisfitKind::Sum) | None, Policy::Lww)
            | (None, Policy::Siblings) => None,
            (Some(MisfitKind::Sum) | None, Policy::Counter) => {
                (!is_whole_number(&self.version.value)).then_some(MisfitKind::NoNumber)
            }
            (None, Policy::History(_)) => self.version.expires_at.map(|_| MisfitKind::Deadline),
            (Some(kind), _) => Some(kind),
        }
    }

    /// The kind of data that the version is a part of; `None` for a plain value.
    fn special_kind(self) -> Option<MisfitKind> {
        match &self.version.causality {
            Causality::Transaction(_)
            | Causality::Majority(_)
            | Causality::Side(_)
            | Causality::Together(_) => Some(MisfitKind::History),
            Causality::Replaces(_) | Causality::Succeeds(_) => Some(MisfitKind::Siblings),
            Causality::Counter(_) => Some(MisfitKind::OldSum),
            Causality::Cell(cell) if cell.is_counted || !self.is_alone => Some(MisfitKind::Sum),
            _ if self.is_alone => None,
            // The former policy has kept this plain value beside other versions, and only it knows why.
            Causality::None | Causality::After(_) | Causality::Cell(_) => {
                self.former.map(|former| match former {
                    Policy::Lww | Policy::Counter => MisfitKind::Sum,
                    Policy::Siblings => MisfitKind::Siblings,
                    Policy::History(_) => MisfitKind::History,
                })
            }
        }
    }
}

/// The sum of concurrent increments may exceed 64 bits, so any number of digits counts.
fn is_whole_number(value: &[u8]) -> bool {
    let text = value.trim_ascii();
    let digits = text.strip_prefix(b"-").or(text.strip_prefix(b"+")).unwrap_or(text);
    !digits.is_empty() && digits.iter().all(u8::is_ascii_digit)
}

/// The reason why an import of these versions of a key would change what reads show, if it would. Unless they `are_all`, the key has
/// further ones.
pub(crate) fn misfit_of_import(
    policies: &Policies,
    key: &Key,
    versions: &[Version],
    are_all: bool,
) -> Option<Misfit> {
    // A history may have begun with the versions of another policy.
    if policies.of(key).is_history() && versions.iter().any(|version| version.causality.edit().is_some()) {
        return None;
    }
    let case = |version| PolicyCase { key, version, is_alone: are_all && versions.len() == 1, former: None };
    versions.iter().filter_map(|version| case(version).misfit(policies)).find(|misfit| misfit.changes_reads)
}

impl Misfit {
    /// The name of a policy that reads the key as it was written.
    pub(crate) fn needed(&self) -> &'static str {
        match self.kind {
            MisfitKind::History => "history",
            MisfitKind::Siblings => "siblings",
            MisfitKind::OldSum => "counter",
            MisfitKind::Sum | MisfitKind::Collection | MisfitKind::NoNumber | MisfitKind::Deadline => "lww",
        }
    }
}

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fact = match self.kind {
            MisfitKind::History => "is a history",
            MisfitKind::Siblings => "was written as a sibling",
            MisfitKind::Sum => "has increments or concurrent deadlines",
            MisfitKind::OldSum => "is a counter from below cluster level 3",
            MisfitKind::Collection => "is a collection",
            MisfitKind::NoNumber => "is no whole number",
            MisfitKind::Deadline => "has a deadline",
        };
        write!(f, "the key {} {fact}, but `policies` give it the policy {}", self.key, self.policy.name())
    }
}

#[cfg(test)]
#[path = "misfit_tests.rs"]
mod tests;
