//! Retired origins: `seen` and `collected` no longer contain their ranges.
//!
//! The disk keeps the ranges of the most recently retired origins. A node can therefore still tell, long afterwards,
//! whether it has seen a version.

use rand::Rng;

use super::Replica;
use crate::model::{Dot, DotSet, Key, Retired, Row, Version};
use crate::protocol::conflict::{cell, siblings};
use crate::storage::rows;
use crate::storage::{Batch, Storage, StorageError, Table};

impl Replica {
    /// Retires old origins. Every member must have seen the same dots of them, none may write under them any more, and this
    /// node must have garbage-collected what can be collected of them.
    pub fn retire(&mut self, retired: Retired) {
        self.retire_seen(retired);
        let mut cut = DotSet::default();
        cut.adopt(retired);
        self.collect_at(&cut);
        self.begin_generation(retired.below);
    }

    /// Adds the retired origins of a peer to `seen`, after this node has read the peer's change log to its end. If
    /// they are already retired in `collected`, they are retired in `seen`, too. Otherwise their ranges stay, so that
    /// handshakes still compare them.
    pub(super) fn cover_retired(&mut self, retired: Retired) {
        if retired <= self.dots.collected.retired() {
            return self.retire_seen(retired);
        }
        // Both sets are needed, because a resync may remove a dot from `seen` that is in the GC cut of all other members.
        let mut both = self.dots.seen.clone();
        both.union(&self.dots.collected);
        if both.includes_retired(retired) {
            let collected = self.dots.collected.of_origins(|origin| origin.generation() < retired.below);
            self.dots.seen.union(&collected);
            self.dots.unsaved.extend(collected.origins());
        }
    }

    /// Adds the ranges of retired origins that this node is about to take over from a peer.
    pub(crate) fn cover_ranges(&mut self, retired: Retired, ranges: &DotSet) {
        if self.dots.seen.retired() < retired && retired <= self.dots.collected.retired() {
            self.dots.has_copied_retired |= !self.dots.seen.includes_retired(retired);
            self.cover(&ranges.of_origins(|origin| origin.generation() < retired.below));
        }
    }

    /// Retires origins again whose ranges a corrupt record has brought back, once a repair has closed the gap. No stream
    /// follows such a repair, because the digests of `seen` are equal.
    pub(crate) fn retire_repaired(&mut self) {
        let retired = self.dots.collected.retired();
        if self.dots.seen.retired() < retired && self.dots.seen.includes_retired(retired) {
            self.retire_seen(retired);
        }
    }

    fn retire_seen(&mut self, retired: Retired) {
        if self.dots.seen.retired() < retired {
            // The disk keeps their ranges, so that `uncover` can restore them.
            for origin in self.dots.seen.origins().filter(|origin| origin.generation() < retired.below) {
                if self.dots.unsaved.remove(&origin) {
                    self.dots.last_ranges.push((origin, self.dots.seen.runs(origin).to_vec()));
                }
            }
            self.dots.has_copied_retired |= !self.dots.seen.includes_retired(retired);
            self.dots.seen.adopt(retired);
            self.dots.has_retired = true;
            self.dots.digest = None;
        }
    }

    /// Adds the rows about retired origins that changed since the last call to `batch`.
    pub(super) fn save_retired(&mut self, batch: &mut Batch) {
        for (origin, runs) in std::mem::take(&mut self.dots.last_ranges) {
            rows::put_runs(batch, Table::Seen, origin, &runs);
        }
        if std::mem::take(&mut self.dots.has_retired) {
            rows::put_retired(batch, Table::Seen, self.dots.seen.retired());
            rows::put_retired(batch, Table::Collected, self.dots.collected.retired());
        }
        if std::mem::take(&mut self.dots.has_copied_retired) {
            let end = self.logs.log.position(self.logs.log.end());
            rows::late::CopiedHistories::put(batch, end, self.dots.collected.retired().below, &self.policies);
        }
    }

    /// Removes the ranges of the oldest retired origins from the disk, if there are too many.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn prune_retired(&self, store: &mut impl Storage) -> Result<(), StorageError> {
        let ranges = rows::retired_ranges(store, self.dots.seen.retired().below)?;
        let excess = ranges.origin_count().saturating_sub(self.bounds().retired_origins);
        let mut batch = Batch::default();
        ranges.origins().take(excess).for_each(|origin| rows::put_runs(&mut batch, Table::Seen, origin, &[]));
        if batch.is_empty() { Ok(()) } else { store.apply(batch) }
    }

    /// Learns which dots a peer knows. The next origin of this node gets a later generation, as with a Lamport clock.
    ///
    /// A peer may name sequence numbers that this node has never issued. Other nodes would then ignore later writes
    /// with these numbers, so this node switches to a new origin. Returns whether that was the case.
    pub fn observe(&mut self, dots: &DotSet) -> bool {
        self.author.peer_generation = self.author.peer_generation.max(dots.last_generation());
        self.note_delivered(dots);
        let issued = |origin| self.author.issued.max(self.dots.seen.last(origin));
        let is_invented = self.author.origin.is_some_and(|origin| dots.last(origin) > issued(origin));
        if is_invented {
            self.author.origin = None;
        }
        is_invented
    }

    /// Stops using the current origin if its generation is below `generation`.
    pub fn begin_generation(&mut self, generation: u32) {
        self.author.first_generation = self.author.first_generation.max(generation);
        self.author.origin =
            self.author.origin.filter(|origin| origin.generation() >= self.author.first_generation);
    }

    /// Gives a version a new dot of this node. Its content and timestamp stay, so the order of versions does, too.
    /// Transactions of a history keep their dots, because other transactions refer to them. Sync sessions copy them
    /// to peers.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn reissue(
        &mut self,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        key: &Key,
        dot: Dot,
    ) -> Result<(), StorageError> {
        let record = rows::record(store, key)?;
        let Some(old) = record.versions().iter().find(|version| version.dot == dot) else { return Ok(()) };
        if self.policy(key).is_history() {
            return rows::late::add(store, &DotSet::from_iter([dot]));
        }
        let mut new = siblings::rename(old, self.next_dot(rng));
        if self.unshared.contains(dot.origin) {
            cell::stale::make_lasting(&mut new, dot.origin);
        }
        let mut versions: Vec<Version> =
            record.versions().iter().filter(|version| version.dot != dot).cloned().collect();
        self.mark(new.dot);
        self.last_reissued = Some(new.dot);
        versions.push(new);
        versions.sort_by_key(|version| version.dot);
        self.set_row(store, key, &Row { versions }, record.versions())
    }

    /// Adds a new dot without a version to `seen` and `collected`. No other node can receive it before it has resynced from
    /// this node, or from one that did.
    pub(crate) fn demand_resync(&mut self, rng: &mut impl Rng) {
        let dot = self.next_dot(rng);
        self.mark(dot);
        self.collect_at(&DotSet::from_iter([dot]));
    }
}
