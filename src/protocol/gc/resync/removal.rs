//! The second half of a resync: the node carries out the stored verdicts. It needs no peer for this, and continues after a
//! restart.

use std::time::Duration;

use crate::model::{Dot, Entry, Instant, Key, NodeId, Row};
use crate::protocol::completeness::ReplicaEvent;
use crate::protocol::context::Context;
use crate::protocol::gc::evidence;
use crate::protocol::outbox::Level;
use crate::storage::rows::verdicts::{self, ResyncFate};
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Storage, StorageError};

/// A turn begins no further page of verdicts after this many versions.
const TURN_VERSIONS_MAX: usize = 256;
/// Pause between two turns.
const PAUSE: Duration = Duration::from_millis(1);

/// The verdicts of a peer that are being carried out.
#[derive(Debug)]
pub(super) struct Removal {
    pub(super) peer: NodeId,
    /// The time of the next turn.
    pub(super) next: Instant,
    /// Whether the resync is logged.
    is_told: bool,
    removed: u64,
    orphaned: u64,
}

impl Removal {
    pub(super) fn new(peer: NodeId, next: Instant, is_told: bool) -> Removal {
        Removal { peer, next, is_told, removed: 0, orphaned: 0 }
    }

    /// Carries out some verdicts. Returns whether none is left.
    pub(super) fn step(&mut self, cx: &mut Context<impl Storage>) -> Result<bool, StorageError> {
        let (mut versions, gone) = (0, self.removed + self.orphaned);
        while versions < TURN_VERSIONS_MAX {
            let Some(page) = verdicts::take_page(&mut cx.store)? else { break };
            versions += page.len();
            page.into_iter().try_for_each(|(dot, fate)| self.carry_out(cx, dot, fate))?;
        }
        if self.removed + self.orphaned > gone {
            // A client that follows the changes may have received these versions.
            let mut batch = Batch::default();
            cx.replica.invalidate_positions(&mut batch);
            cx.store.apply(batch)?;
        }
        self.next = cx.now.mono + PAUSE;
        Ok(!verdicts::has_page(&cx.store)?)
    }

    /// Stores and reports that the resync has ended.
    pub(super) fn finish(self, cx: &mut Context<impl Storage>) -> Result<(), StorageError> {
        let Removal { peer, removed, orphaned, is_told, .. } = self;
        cx.out.count("resyncs", 1);
        cx.out.count("versions_removed_by_resync", removed);
        if is_told {
            let text =
                format!("resynced from {peer}: removed {removed} deleted versions, orphaned {orphaned}");
            cx.out.event(if orphaned > 0 { Level::Warn } else { Level::Info }, "resynced", text);
        }
        let mut batch = Batch::default();
        verdicts::put_decided(&mut batch, None);
        cx.store.apply(batch)
    }

    fn carry_out(
        &mut self,
        cx: &mut Context<impl Storage>,
        dot: Dot,
        fate: ResyncFate,
    ) -> Result<(), StorageError> {
        // A client may have replaced the version since its verdict.
        let Some((_, key)) = rows::dots(&cx.store, dot, dot, 1)?.pop() else { return Ok(()) };
        let Record::Row(row) = rows::record(&cx.store, &key)? else { return Ok(()) };
        let Some(version) = row.version(dot) else { return Ok(()) };
        match fate {
            ResyncFate::Reissue => {
                cx.out.count("versions_reissued", 1);
                if cx.replica.policy(&key).is_history() {
                    // Only a sync session copies it, and all peers seem to have seen it. The collector must wait for that session.
                    cx.replica.branch_missed_at = Some(cx.now.mono);
                    cx.replica.has_fork_base_changed = true;
                    if version.deletes_history() {
                        cx.replica.late_delete_at = Some(cx.now.mono);
                    }
                }
                return cx.replica.reissue(&mut cx.store, &mut cx.rng, &key, dot);
            }
            ResyncFate::Orphan => {
                let mut batch = Batch::default();
                rows::put_orphan(&mut batch, &Entry { key: key.clone(), version: version.clone() });
                cx.store.apply(batch)?;
                if cx.replica.origin() == Some(dot.origin) {
                    // An import refuses unseen dots of an origin that is still in use.
                    cx.replica.begin_generation(dot.origin.generation().saturating_add(1));
                }
                self.orphaned += 1;
            }
            ResyncFate::Remove => {
                let is_over =
                    cx.replica.is_over(cx.now, version) && !cx.replica.clock().is_far(version.stamp, cx.now);
                if is_over && !cx.replica.policy(&key).is_history() {
                    // The peer may have collected it after it had sent its evidence.
                    evidence::record_in(cx, &key, version.stamp)?;
                }
                // In these cases, the peer gives the same verdict for a value that it has replaced.
                let may_be_replaced = cx.replica.policy(&key).keeps_concurrent()
                    || !evidence::is_deleted(&cx.store, &key, version.stamp)?;
                if may_be_replaced && !version.tombstone {
                    cx.replica.on_event(ReplicaEvent::FoundGaps);
                }
                self.removed += 1;
            }
        }
        take_out(cx, &key, &row, dot)
    }
}

/// Removes a version from its row.
fn take_out(cx: &mut Context<impl Storage>, key: &Key, row: &Row, dot: Dot) -> Result<(), StorageError> {
    // The dot is also removed from `seen`, because this node may not yet hold the version that replaced this one.
    cx.replica.uncover(&cx.store, dot)?;
    let left = row.versions.iter().filter(|version| version.dot != dot).cloned().collect();
    cx.replica.set_row(&mut cx.store, key, &Row { versions: left }, &row.versions)
}

#[cfg(test)]
#[path = "removal_tests.rs"]
mod tests;
