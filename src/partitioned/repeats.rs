//! Recognises forwarded writes that arrive a second time. Carrying one out again would repeat an increment, or undo a later write.

use std::collections::{BTreeSet, VecDeque};

use crate::model::NodeId;

/// Maximum number of forwarded writes that a node remembers.
const REMEMBERED_MAX: usize = 4096;

/// The latest writes that other nodes have forwarded to this process, by sender and number.
#[derive(Debug, Default)]
pub(super) struct ForwardedWrites {
    known: BTreeSet<(u64, NodeId)>,
    oldest_first: VecDeque<(u64, NodeId)>,
}

impl ForwardedWrites {
    /// Remembers a write. Returns whether it is new.
    pub(super) fn insert(&mut self, from: &NodeId, number: u64) -> bool {
        if !self.known.insert((number, from.clone())) {
            return false;
        }
        self.oldest_first.push_back((number, from.clone()));
        if self.oldest_first.len() > REMEMBERED_MAX
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.known.remove(&oldest);
        }
        true
    }
}
