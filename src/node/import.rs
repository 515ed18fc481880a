//! Imports: versions from a backup enter a running node.

use super::Node;
use crate::model::{Entry, Imported, Intake, Mode, NodeId, Refusal, Reply, RequestId};
use crate::protocol::gc::evidence;
use crate::protocol::replica::{Merged, Replica};
use crate::storage::{Storage, StorageError, rows};

impl<S: Storage> Node<S> {
    /// Merges versions from a backup. Other members pull them later.
    pub(super) fn on_import(&mut self, id: RequestId, entries: &[Entry]) -> Result<(), StorageError> {
        if self.intake() != Intake::Everything {
            self.cx.out.reply(id, Reply::Refused(Refusal::DiskFull));
            return Ok(());
        }
        let mode = self.cx.membership.me().mode;
        if mode != Mode::Normal {
            self.cx.out.reply(id, Reply::Refused(Refusal::Mode(mode)));
            return Ok(());
        }
        if self.may_restore_replaced(entries)? {
            self.cx.out.reply(id, Reply::Refused(Refusal::Mode(Mode::Syncing)));
            return Ok(());
        }
        let mut open = self.cx.membership.open_origins();
        open.extend(self.cx.replica.origin());
        let import = if self.settings.is_partition { Replica::import_to_partition } else { Replica::import };
        let mut imported = Imported::default();
        for entry in entries {
            let dot = entry.version.dot;
            if open.contains(&dot.origin) && dot.seq > self.cx.replica.seen().last(dot.origin) {
                // A running node may still issue this sequence number. Other nodes would then ignore its write,
                // because they have already seen the dot.
                imported.malformed += 1;
                continue;
            }
            let count =
                match import(&mut self.cx.replica, self.cx.now, &mut self.cx.store, &mut self.cx.rng, entry)?
                {
                    Merged::Won => &mut imported.taken,
                    Merged::Lost => &mut imported.beaten,
                    Merged::Known => &mut imported.known,
                    Merged::Malformed => &mut imported.malformed,
                };
            *count += 1;
        }
        // The branches of an imported fork have met elsewhere.
        self.cx.replica.news.owed_notes.clear();
        self.cx.out.count("entries_imported", imported.taken);
        self.cx.out.reply(id, Reply::Imported(imported));
        Ok(())
    }

    /// Whether an import of these entries has to wait until this node has caught up. A write no longer names the
    /// garbage-collected dots that it replaces, so only `seen` keeps such a version from returning beside its successor.
    /// The same holds for a value whose delete has left no evidence.
    fn may_restore_replaced(&self, entries: &[Entry]) -> Result<bool, StorageError> {
        let (replica, is_resyncing) = (&self.cx.replica, self.deletes.resync().is_running());
        let is_unknown = |Entry { version, .. }: &&Entry| {
            (is_resyncing || replica.collected().contains(version.dot))
                && !replica.seen().contains(version.dot)
        };
        let unknown: Vec<&Entry> = entries.iter().filter(is_unknown).collect();
        if unknown.is_empty() {
            return Ok(false);
        }
        let mut gaps = rows::evidence::gaps(&self.cx.store)?;
        if is_resyncing {
            // The gaps of the peer are stored only at the end.
            gaps.unrecorded = rows::evidence::latest_collected(&self.cx.store)?;
        }
        let mut is_in_doubt = false;
        for Entry { key, version } in unknown {
            is_in_doubt |= replica.policy(key).keeps_concurrent()
                || evidence::may_be_deleted(&self.cx.store, gaps, key, version.stamp)?;
        }
        let has_all = |peer: &NodeId| {
            self.handshakes.is_open(peer) && self.handshakes.apart(peer, replica.seen()).1 == 0
        };
        let counted = self.counted_peers();
        Ok(is_in_doubt
            && (is_resyncing || !replica.is_whole() || !counted.is_empty() && !counted.iter().any(has_all)))
    }
}
