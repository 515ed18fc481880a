//! Checks versions from other nodes and from imports before they are merged.

use crate::model::placement::PARTITIONS_MAX;
use crate::model::{Causality, Dot, Stamp, Version};
use crate::protocol::conflict::{cell, counter, history, siblings};

/// Whether a node of this protocol can have written the version. All other versions are dropped.
///
/// The check ignores the key's policy, because the version may be older than that policy.
pub fn is_well_formed(version: &Version) -> bool {
    (1..=Dot::SEQ_MAX).contains(&version.dot.seq)
        && version.stamp.millis <= Stamp::MILLIS_MAX
        && version.value.len() <= Version::VALUE_BYTES_MAX
        && version.content_type.len() <= Version::CONTENT_TYPE_BYTES_MAX
        && (!version.tombstone || version.value.is_empty())
        && match &version.causality {
            Causality::None => true,
            Causality::Replaces(dots) => siblings::is_well_formed(version.dot, dots),
            Causality::Succeeds(succession) => {
                siblings::is_well_formed(version.dot, &succession.dots)
                    && succession.plain_until <= version.stamp
            }
            Causality::Counter(counter) => counter::is_well_formed(counter, version),
            Causality::Cell(state) => cell::is_well_formed(state, version),
            Causality::After(writes) => {
                writes.len() <= PARTITIONS_MAX
                    && writes.iter().all(|(_, dot)| (1..=Dot::SEQ_MAX).contains(&dot.seq))
            }
            Causality::Side(note) | Causality::Together(note) => {
                !version.tombstone && version.value.is_empty() && note.had != note.lacked
            }
            Causality::Majority(marked) => {
                !version.tombstone && history::is_well_formed(&marked.edit, version.value.len())
            }
            Causality::Transaction(edit) => {
                !version.tombstone && history::is_well_formed(edit, version.value.len())
            }
        }
}

#[cfg(test)]
#[path = "validation_tests.rs"]
mod tests;
