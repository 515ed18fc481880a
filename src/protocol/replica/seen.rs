//! Adds dots to the set `seen`, and removes them.
//!
//! Half a stream brings versions with gaps between them. A version is marked as seen only while its origin
//! has few ranges. The rest stay unmarked until the stream ends, so `seen` is small at all times.
//!
//! An import can leave more than 256 gaps in the dots of one origin. `seen` then lacks some of its versions,
//! and no origin is retired while they exist. Partitions avoid this under the policy `lww`, by giving such
//! versions new dots.

use super::*;

impl Replica {
    /// Adds what a peer has seen, once this node has read the peer's change log to its end.
    pub fn cover(&mut self, covered: &DotSet) {
        for (origin, first, last) in covered.iter() {
            self.dots.seen.insert_run(origin, first, last);
            // The ranges of retired origins on disk must not be overwritten.
            if origin.generation() >= self.dots.seen.retired().below {
                self.dots.unsaved.insert(origin);
            }
        }
        self.cover_retired(covered.retired());
        self.logs.checkpoints.unblock();
        self.dots.digest = None;
        self.has_lacked_room = false;
    }

    /// The disk has no room for a version of a peer. No stream can end and close the gaps in `seen` before it has.
    pub(crate) fn note_lack_of_room(&mut self) {
        if !std::mem::replace(&mut self.has_lacked_room, true) {
            self.logs.checkpoints.unblock();
        }
    }

    pub(crate) fn has_lacked_room(&self) -> bool {
        self.has_lacked_room
    }

    /// Marks stored versions as seen if `seen` had no room for them before. Also adds a checkpoint of the change log
    /// if one is due. Reads a bounded part of the log.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn confirm(&mut self, store: &mut impl Storage) -> Result<(), StorageError> {
        if !self.logs.checkpoints.is_due(self.logs.log.end(), &self.bounds) {
            return Ok(());
        }
        let read_log = || rows::log_entries(store, self.logs.checkpoints.confirmed(), CONFIRMED_MAX);
        let is_all_seen = !self.has_unconfirmed() && self.damage.losses == 0;
        debug_assert!(!is_all_seen || read_log()?.iter().all(|entry| self.dots.seen.contains(entry.dot)));
        let entries = if is_all_seen { Vec::new() } else { read_log()? };
        for entry in &entries {
            self.merge.is_streamed = true;
            let is_in = self.mark(entry.dot);
            self.merge.is_streamed = false;
            if !is_in {
                self.logs.checkpoints.block();
                return Ok(());
            }
            self.logs.checkpoints.confirm(entry.at, false);
        }
        if entries.len() < CONFIRMED_MAX {
            self.logs.checkpoints.confirm(self.logs.log.end(), true);
        }
        let mut batch = Batch::default();
        self.logs.checkpoints.add(&self.dots.seen, &self.bounds, &mut batch);
        store.apply(batch)
    }

    /// Whether this node holds versions that `seen` has no room for.
    pub fn has_unconfirmed(&self) -> bool {
        self.logs.checkpoints.has_unconfirmed(self.logs.log.end())
    }

    /// Removes a dot from `seen`, because a disk error or a resync has removed its version. Peers then send that
    /// version or a later one again.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn uncover(&mut self, store: &impl Read, dot: Dot) -> Result<(), StorageError> {
        let (retired, generation) = (self.dots.seen.retired(), dot.origin.generation());
        if generation < retired.below {
            let mut ranges = rows::retired_ranges(store, retired.below)?;
            // Copied or pruned ranges may lack the dot. Its loss must still change the digest, or it would count as repaired.
            ranges.insert(dot);
            self.dots.seen.restore(generation, &ranges);
            self.dots.has_retired = true;
        }
        self.dots.seen.remove(dot);
        self.dots.unsaved.insert(dot.origin);
        self.dots.digest = None;
        self.damage.losses += 1;
        self.note_loss();
        // This node may already have read past the version in its peers' logs, so it forgets how far it has read
        // them.
        self.logs.unsaved_positions.extend(std::mem::take(&mut self.logs.positions).into_keys());
        self.key_marks.retain(|_| false);
        Ok(())
    }

    /// Adds the dot of a version to `seen`. This node must hold the version or a later one. Returns `false` if `seen`
    /// has no room for the dot now.
    pub(in crate::protocol) fn mark(&mut self, dot: Dot) -> bool {
        if self.dots.seen.contains(dot) {
            return true;
        }
        // Streams leave room for pushes, because a client may be waiting until its pushed write is durable here.
        let ranges_max = match self.bounds.ranges_per_origin {
            _ if self.author.origin == Some(dot.origin) => usize::MAX,
            ranges if self.has_lacked_room => ranges * NO_ROOM_RANGES,
            ranges if self.merge.is_streamed => ranges,
            ranges => ranges * PUSHED_RANGES,
        };
        let is_in = self.dots.seen.insert_within(dot, ranges_max);
        if is_in {
            self.dots.unsaved.insert(dot.origin);
            self.dots.digest = None;
        } else {
            self.logs.checkpoints.expect_unconfirmed();
        }
        is_in
    }
}
