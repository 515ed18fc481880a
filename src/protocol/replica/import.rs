//! Imports: versions from an export enter the records.
//!
//! A version keeps its dot if `seen` can record it, so that a second import finds it there. Otherwise it gets a new dot. The
//! GC evidence then keeps a second import from restoring a key that was deleted in between.

use super::*;
use crate::protocol::conflict::{cell, siblings};
use crate::protocol::gc::evidence;

impl Replica {
    /// Merges an entry from a backup. It loses against a later delete of its key, also after garbage collection. Peers treat a
    /// version under a retired origin as already seen. Such a version therefore gets a new dot, unless this node has seen it.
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
        self.import_entry(now, store, rng, entry, false)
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
        let is_full = self.dots.seen.runs(entry.version.dot.origin).len()
            >= self.bounds.ranges_per_origin * PUSHED_RANGES;
        self.import_entry(now, store, rng, entry, is_full && !self.policy(&entry.key).links_versions())
    }

    /// With `renames`, a version that this node has not seen gets a new dot.
    fn import_entry(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        entry: &Entry,
        renames: bool,
    ) -> Result<Merged, StorageError> {
        let Entry { key, version } = entry;
        if !is_well_formed(version) {
            return Ok(Merged::Malformed);
        }
        let is_orphan = rows::is_orphan(store, key, version.dot)?;
        if !is_orphan && rows::has_seen(store, &self.dots.seen, version.dot)? {
            return Ok(Merged::Known);
        }
        if evidence::is_deleted(store, key, version.stamp)? {
            return Ok(Merged::Lost);
        }
        if is_orphan {
            let mut batch = Batch::default();
            rows::remove_orphan(&mut batch, version.dot);
            store.apply(batch)?;
        }
        if !renames && !self.dots.seen.contains(version.dot) {
            self.merge(now, store, entry)
        } else if self.policy(key).is_history() {
            self.repair(now, store, entry)
        } else {
            self.import_renamed(now, store, rng, entry)
        }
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
