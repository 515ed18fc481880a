//! How far this node has come in its passes over the keys of peers.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::NodeId;
use crate::model::key_mark::{KeysReached, PassMark};
use crate::storage::{Batch, Read, StorageError, rows};

#[derive(Debug)]
pub(crate) struct KeyMarks {
    by_peer: BTreeMap<NodeId, PassMark>,
    unsaved: BTreeSet<NodeId>,
}

impl KeyMarks {
    pub(super) fn load(store: &impl Read) -> Result<KeyMarks, StorageError> {
        Ok(KeyMarks { by_peer: rows::key_marks::load(store)?, unsaved: BTreeSet::new() })
    }

    pub fn of(&self, peer: &NodeId) -> Option<&PassMark> {
        self.by_peer.get(peer)
    }

    /// The peers whose passes have not reached the last key.
    pub fn unfinished(&self) -> impl Iterator<Item = &NodeId> {
        self.by_peer.iter().filter(|(_, mark)| mark.reached != KeysReached::End).map(|(peer, _)| peer)
    }

    pub fn set(&mut self, peer: &NodeId, mark: PassMark) {
        self.by_peer.insert(peer.clone(), mark);
        self.unsaved.insert(peer.clone());
    }

    pub fn retain(&mut self, is_kept: impl Fn(&NodeId) -> bool) {
        let removed = self.by_peer.extract_if(.., |peer, _| !is_kept(peer));
        self.unsaved.extend(removed.map(|(peer, _)| peer));
    }

    pub(super) fn save(&mut self, batch: &mut Batch) {
        for peer in std::mem::take(&mut self.unsaved) {
            rows::key_marks::put(batch, &peer, self.by_peer.get(&peer));
        }
    }
}
