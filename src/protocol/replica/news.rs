//! The lists that a replica fills, and other parts of the node empty.

use std::collections::BTreeSet;

use crate::model::{Causality, DotSet, Key, Version};
use crate::protocol::conflict::vote::Collision;

pub(crate) type ReplacedElement = (Key, Vec<Version>, Vec<Option<u64>>);

/// The work that changes of rows leave to other parts of the node. They take it in the follow-up of the same input.
///
/// Lists without an assertion here can also grow late in a follow-up. That rest waits for the next input.
#[derive(Debug, Default)]
pub(crate) struct ReplicaNews {
    /// See [`Replica::take_forgotten`](super::Replica::take_forgotten).
    pub(super) forgotten: DotSet,
    /// The histories that this input has changed, and that have a delete.
    pub(crate) histories_with_deletes: BTreeSet<Key>,
    /// Events about concurrent values and forks in histories: name and text.
    pub(super) notices: Vec<(&'static str, String)>,
    /// The side notes that the merges of this input call for.
    pub(crate) owed_notes: Vec<(Key, Causality)>,
    /// Timestamp collisions of this turn.
    pub(super) collisions: Vec<Collision>,
    /// The elements that were written in this input during a removal, with their former versions and the places of these in the
    /// change log. `None` while no removal lacks tombstones.
    pub(crate) replaced_elements: Option<Vec<ReplacedElement>>,
    /// The elements that markers have replaced in this input, with their former versions.
    pub(crate) dropped_elements: Vec<(Key, Vec<Version>)>,
    /// The changes that the index of collections has yet to follow, in order. A record that went to quarantine has `None`.
    pub(crate) unindexed: Vec<(Key, Option<Vec<Version>>)>,
}

impl ReplicaNews {
    /// Holds once the conflicts of an input are followed. Only a merge finds collisions, and no later phase merges.
    pub(crate) fn assert_collisions_taken(&self) {
        debug_assert!(self.collisions.is_empty(), "a collision has no vote");
    }

    /// Holds after each input, because the next one may read a collection.
    pub(crate) fn assert_indexed(&self) {
        debug_assert!(self.unindexed.is_empty(), "the index of collections is behind their rows");
        debug_assert!(self.dropped_elements.is_empty(), "a marker may have replaced a renewed element");
    }
}
