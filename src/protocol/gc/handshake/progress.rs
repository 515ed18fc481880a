//! What each peer has confirmed outlasts this process.
//!
//! Otherwise a site that restarts offline would count all its data as unsent. A hub would collect nothing until all its ships had
//! called within one of its runs.

use super::*;
use crate::storage::rows::progress;
use crate::storage::{Batch, Read, StorageError};

impl Handshakes {
    /// Takes over what earlier processes have stored.
    pub(crate) fn load_progress(&mut self, store: &impl Read) -> Result<(), StorageError> {
        self.saved = progress::load(store)?;
        Ok(())
    }

    /// The last known state of a peer: as it has told this process, or else an earlier one.
    pub(super) fn progress_of(&self, peer: &NodeId) -> Option<PeerProgress<&DotSet>> {
        let told = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let told = told.map(|theirs| PeerProgress {
            boot_count: theirs.boot_count,
            membership_digest: theirs.membership_digest,
            clock: theirs.clock,
            covered: &theirs.covered,
            at_once: theirs.at_once.as_ref(),
        });
        told.or_else(|| self.saved.get(peer).map(PeerProgress::borrowed))
    }

    /// The dots that a peer is known to have seen, in its current run or an earlier one.
    pub(crate) fn confirmed_by(&self, peer: &NodeId) -> Option<&DotSet> {
        Some(self.progress_of(peer)?.covered)
    }

    /// Whether a peer may have told anything new since the last call.
    pub(crate) fn take_has_news(&mut self) -> bool {
        std::mem::take(&mut self.has_news)
    }

    /// Adds the states of these members to `batch` where they have changed, and removes those of all other nodes.
    pub(crate) fn save_progress(&mut self, members: &[NodeId], batch: &mut Batch) {
        let is_member = |peer: &NodeId| members.binary_search(peer).is_ok();
        self.saved.keys().filter(|peer| !is_member(peer)).for_each(|gone| progress::remove(batch, gone));
        self.saved.retain(|peer, _| is_member(peer));
        for peer in members {
            let Some(current) = self.progress_of(peer) else { continue };
            // The clock moves with each handshake. An idle node must not write for that.
            let is_saved =
                |saved: &PeerProgress| PeerProgress { clock: current.clock, ..saved.borrowed() } == current;
            if !self.saved.get(peer).is_some_and(is_saved) {
                let current = current.cloned();
                progress::put(batch, peer, &current);
                self.saved.insert(peer.clone(), current);
            }
        }
    }
}
