//! Merging: versions from other nodes enter the records.

use super::*;

impl Replica {
    /// Merges a version from another node into the record of its key.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn merge(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entry: &Entry,
    ) -> Result<Merged, StorageError> {
        if self.policy(&entry.key).keeps_concurrent() {
            return Ok(self.merge_group(now, store, &[entry], Arrival::Replicated)?[0]);
        }
        if !is_well_formed(&entry.version) {
            return Ok(Merged::Malformed);
        }
        if self.dots.seen.contains(entry.version.dot) {
            return Ok(Merged::Known);
        }
        let current = rows::record(store, &entry.key)?;
        if current.versions().contains(&entry.version) {
            // This node holds the version, but `seen` had no room for its dot until now.
            self.mark(entry.version.dot);
            return Ok(Merged::Known);
        }
        self.settle(now, store, entry, &current)
    }

    /// Merges a version although this node may have seen it, because its row may be lost. The version must come
    /// through an open handshake. Otherwise it could restore a value that was deleted and garbage-collected.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn repair(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entry: &Entry,
    ) -> Result<Merged, StorageError> {
        if self.policy(&entry.key).keeps_concurrent() {
            return Ok(self.merge_group(now, store, &[entry], Arrival::Repaired)?[0]);
        }
        let version = &entry.version;
        if !is_well_formed(version) {
            return Ok(Merged::Malformed);
        }
        let current = rows::record(store, &entry.key)?;
        let is_held = current.versions().contains(version);
        let is_collected = self.dots.collected.contains(version.dot);
        if is_held || is_collected && self.is_over(now, version) {
            return Ok(Merged::Known);
        }
        let was_lost = match current.is_sound() {
            true => self.forget_lost(store, current.versions(), version.dot)?,
            false => self.dots.seen.contains(version.dot),
        };
        let merged = self.settle(now, store, entry, &current)?;
        if was_lost && merged == Merged::Won {
            // The range digest may still contain the lost row, and would now contain it twice.
            self.chunks.recount(store, entry.key.as_bytes())?;
        }
        Ok(merged)
    }

    pub(super) fn settle(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entry: &Entry,
        current: &Record,
    ) -> Result<Merged, StorageError> {
        let current = &*self.saved(store, &entry.key, current)?;
        self.clock.observe(entry.version.stamp, now);
        let policy = self.policy(&entry.key);
        if cell::applies(policy, current.versions().iter().chain([&entry.version])) {
            let new = std::slice::from_ref(&entry.version);
            let stored = self.add_concurrent(store, policy, &entry.key, current.versions(), new)?;
            if let [held] = current.versions()
                && !stored.is_empty()
                && vote::dropped_value(new).is_some_and(|dropped| vote::is_other_write(&dropped, held))
            {
                let (key, came) = (entry.key.clone(), entry.version.clone());
                self.news.collisions.push(Collision { key, held: held.clone(), came });
            }
            return Ok(if stored.is_empty() { Merged::Lost } else { Merged::Won });
        }
        self.mark(entry.version.dot);
        let held = order::greatest(current.versions());
        if let Some(held) = held.filter(|held| {
            order::collide(held, &entry.version) || order::is_result_beside(&entry.version, held)
        }) {
            let (key, came) = (entry.key.clone(), entry.version.clone());
            self.news.collisions.push(Collision { key, held: held.clone(), came });
        }
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        if let Some(held) = held {
            let (winner, loser) = if wins { (&entry.version, held) } else { (held, &entry.version) };
            debug_assert!(!order::beats(loser, winner), "the order of arrival decides {}", entry.key);
            self.decisions.note(&entry.key, winner, loser);
        }
        if !wins {
            return Ok(Merged::Lost);
        }
        self.set_row(store, &entry.key, &Row::one(entry.version.clone()), current.versions())?;
        Ok(Merged::Won)
    }

    /// Merges entries as [`Replica::merge`] does, but with fewer changes of the store. Returns a result for each.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn merge_all(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[Entry],
    ) -> Result<Vec<Merged>, StorageError> {
        let mut merged = vec![Merged::Known; entries.len()];
        let groups = self.concurrent_groups(entries);
        let mut touched = BTreeSet::new();
        for (entry, result) in entries.iter().zip(&mut merged) {
            if groups.contains_key(&entry.key) {
                continue;
            }
            if !touched.insert(&entry.key) {
                // An earlier entry may have changed this row. It must be written before the next merge reads it.
                self.settle_rows(store)?;
            }
            *result = self.gather(store, &entry.key, |replica, store| replica.merge(now, store, entry))?;
        }
        for (key, places) in groups {
            let group: Vec<&Entry> = places.iter().map(|&at| &entries[at]).collect();
            let results = self.gather(store, key, |replica, store| {
                replica.merge_group(now, store, &group, Arrival::Replicated)
            })?;
            places.into_iter().zip(results).for_each(|(at, result)| merged[at] = result);
        }
        self.settle_rows(store)?;
        Ok(merged)
    }

    /// Merges part of a step of a stream. `seen` keeps some room for pushes.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn merge_step(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[Entry],
    ) -> Result<Vec<Merged>, StorageError> {
        self.merge.is_streamed = true;
        let merged = self.merge_sorted(now, store, entries);
        self.merge.is_streamed = false;
        merged
    }

    /// Repairs entries as [`Replica::repair`] does. Returns a result for each.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn repair_all(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[Entry],
    ) -> Result<Vec<Merged>, StorageError> {
        let mut merged = vec![Merged::Known; entries.len()];
        let groups = self.concurrent_groups(entries);
        for (entry, result) in entries.iter().zip(&mut merged) {
            if !groups.contains_key(&entry.key) {
                *result = self.repair(now, store, entry)?;
            }
        }
        for places in groups.into_values() {
            let group: Vec<&Entry> = places.iter().map(|&at| &entries[at]).collect();
            let results = self.merge_group(now, store, &group, Arrival::Repaired)?;
            places.into_iter().zip(results).for_each(|(at, result)| merged[at] = result);
        }
        Ok(merged)
    }

    /// A tombstone with a new dot of this node that replaces the version of `entry`, and no concurrent one.
    pub(crate) fn tombstone_for(
        &mut self,
        now: Now,
        rng: &mut impl Rng,
        entry: &Entry,
        stamp: Stamp,
    ) -> Entry {
        let (policy, old, dot) = (self.policy(&entry.key), &entry.version, self.next_dot(rng));
        let replaced = std::slice::from_ref(old);
        let mut version = Change::Tombstone.into_version(now.wall, stamp, dot, old.author_joined);
        if cell::is_written(policy, replaced, &Change::Tombstone) {
            let writer = self.own_writes.writer(stamp, dot, old.author_joined);
            version = cell::write(policy, self.key_state(now, replaced), writer, Change::Tombstone);
        } else {
            version.causality = merge::replacing(policy, old);
        }
        Entry { key: entry.key.clone(), version }
    }

    /// Whether this node has seen a version that it no longer holds. Removes the entry of such a version from the
    /// change log.
    pub(super) fn forget_lost(
        &mut self,
        store: &mut impl Storage,
        held: &[Version],
        dot: Dot,
    ) -> Result<bool, StorageError> {
        let is_lost = self.dots.seen.contains(dot);
        if is_lost && held.iter().all(|held| held.dot != dot) {
            self.note_loss();
            let mut batch = Batch::default();
            self.logs.log.remove(store, &mut batch, dot)?;
            store.apply(batch)?;
        }
        Ok(is_lost)
    }

    /// Runs a merge whose rows are written later, together with those of other merges.
    pub(super) fn gather<S: Storage, T>(
        &mut self,
        store: &mut S,
        key: &Key,
        merge: impl FnOnce(&mut Replica, &mut S) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        // If this key starts a new chunk, the digest of that chunk is computed from the store, so all rows must be
        // written first.
        let is_boundary = self.chunks.key().is_boundary(key);
        if is_boundary {
            self.settle_rows(store)?;
        }
        self.merge.is_gathering = true;
        let result = merge(self, store);
        self.merge.is_gathering = false;
        if is_boundary {
            self.settle_rows(store)?;
        }
        result
    }
}
