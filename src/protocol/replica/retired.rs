//! Retired origins: `seen` and `collected` no longer contain their ranges.
//!
//! The disk keeps the ranges of the most recently retired origins. A node can therefore still tell, long afterwards,
//! whether it has seen a version.

use rand::Rng;

use super::{Merged, PUSHED_RANGES, Replica};
use crate::model::{Dot, DotSet, Entry, Key, Now, Retired, Row, Version};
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
        if retired <= self.collected.retired() {
            return self.retire_seen(retired);
        }
        // Both sets are needed, because a resync may remove a dot from `seen` that is in the GC cut of all other members.
        let mut both = self.seen.clone();
        both.union(&self.collected);
        if both.includes_retired(retired) {
            let collected = self.collected.of_origins(|origin| origin.generation() < retired.below);
            self.seen.union(&collected);
            self.unsaved.extend(collected.origins());
        }
    }

    fn retire_seen(&mut self, retired: Retired) {
        if self.seen.retired() < retired {
            // The disk keeps their ranges, so that `uncover` can restore them.
            for origin in self.seen.origins().filter(|origin| origin.generation() < retired.below) {
                if self.unsaved.remove(&origin) {
                    self.last_ranges.push((origin, self.seen.runs(origin).to_vec()));
                }
            }
            self.seen.adopt(retired);
            self.has_retired = true;
            self.digest = None;
        }
    }

    /// Removes the ranges of the oldest retired origins from the disk, if there are too many.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn prune_retired(&self, store: &mut impl Storage) -> Result<(), StorageError> {
        let ranges = rows::retired_ranges(store, self.seen.retired().below)?;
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
        self.peer_generation = self.peer_generation.max(dots.last_generation());
        self.note_delivered(dots);
        let issued = |origin| self.issued.max(self.seen.last(origin));
        let is_invented = self.origin.is_some_and(|origin| dots.last(origin) > issued(origin));
        if is_invented {
            self.origin = None;
        }
        is_invented
    }

    /// Stops using the current origin if its generation is below `generation`.
    pub fn begin_generation(&mut self, generation: u32) {
        self.first_generation = self.first_generation.max(generation);
        self.origin = self.origin.filter(|origin| origin.generation() >= self.first_generation);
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
            return Ok(());
        }
        let new = siblings::rename(old, self.next_dot(rng));
        let mut versions: Vec<Version> =
            record.versions().iter().filter(|version| version.dot != dot).cloned().collect();
        self.mark(new.dot);
        versions.push(new);
        versions.sort_by_key(|version| version.dot);
        self.set_row(store, key, &Row { versions }, record.versions())
    }

    /// Merges an entry from a backup. Peers treat a version under a retired origin as already seen. Such a version
    /// therefore gets a new dot, unless this node has seen it.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn import(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        entry: &Entry,
    ) -> Result<Merged, StorageError> {
        let dot = entry.version.dot;
        if dot.origin.generation() >= self.seen.retired().below || rows::has_seen(store, &self.seen, dot)? {
            return self.merge(now, store, entry);
        }
        if self.policy(&entry.key).is_history() {
            return self.repair(now, store, entry);
        }
        self.import_renamed(now, store, rng, entry)
    }

    /// Like [`Replica::import`], for the replica of a partition. The dots of other partitions leave gaps that never close, and a
    /// replica with versions outside `seen` retires no origins. Once `seen` is full, versions therefore get new dots. Only the
    /// policy `lww` allows this, because versions under the others refer to each other by their dots.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn import_to_partition(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        entry: &Entry,
    ) -> Result<Merged, StorageError> {
        let dot = entry.version.dot;
        let is_full = self.seen.runs(dot.origin).len() >= self.bounds.ranges_per_origin * PUSHED_RANGES;
        if is_full && !self.seen.contains(dot) && !self.policy(&entry.key).links_versions() {
            return self.import_renamed(now, store, rng, entry);
        }
        self.import(now, store, rng, entry)
    }

    /// Merges an entry under a new dot of this node, unless this node already holds its content.
    fn import_renamed(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        entry: &Entry,
    ) -> Result<Merged, StorageError> {
        let dot = entry.version.dot;
        let is_same = |held: &Version| {
            let new = &entry.version;
            held.stamp == new.stamp && held.value == new.value && cell::of(held) == cell::of(new)
        };
        let is_known = |held: &Version| is_same(held) || siblings::replaces(held).contains(dot);
        if rows::record(store, &entry.key)?.versions().iter().any(is_known) {
            return Ok(Merged::Known);
        }
        let version = siblings::rename(&entry.version, self.next_dot(rng));
        self.merge(now, store, &Entry { key: entry.key.clone(), version })
    }
}
