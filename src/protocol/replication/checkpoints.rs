//! Checkpoints of the change log, which let a peer skip the part of the log that it has seen.
//!
//! A checkpoint is a place in the log, together with a copy of the set `seen` from that time. The set contains every
//! version in the log up to that place. A peer that has seen the whole set can start to read after that place. A
//! checkpoint therefore lies before the first *unconfirmed* version: one that this node holds and has not seen.
//!
//! A node keeps 32 checkpoints, and the ids of 64 process starts in its log. A peer that needs an older one
//! reads more of the log again.

use crate::model::{Bounds, DotSet};
use crate::storage::rows;
use crate::storage::{Batch, Read, StorageError};

/// The checkpoints of one node's change log.
#[derive(Debug, Default)]
pub struct Checkpoints {
    /// Every version up to this place is in `seen`.
    confirmed: u64,
    /// Whether there may be an unconfirmed version after that place.
    has_unconfirmed: bool,
    /// Whether `seen` has no room for the next unconfirmed version until a stream has ended.
    is_blocked: bool,
    /// The places of the checkpoints, in order.
    places: Vec<u64>,
}

impl Checkpoints {
    /// Reads the checkpoints of a disk.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn load(store: &impl Read) -> Result<Checkpoints, StorageError> {
        let places = rows::checkpoints(store)?;
        let confirmed = places.last().copied().unwrap_or(0);
        Ok(Checkpoints { confirmed, has_unconfirmed: true, is_blocked: false, places })
    }

    /// The last place up to which every version is known to be in `seen`.
    pub fn confirmed(&self) -> u64 {
        self.confirmed
    }

    /// Whether there may be a version that is held and not in `seen`. The log ends at `end`.
    pub fn has_unconfirmed(&self, end: u64) -> bool {
        self.has_unconfirmed && self.confirmed < end
    }

    /// Whether it is time to check the versions after the last confirmed place.
    pub fn is_due(&self, end: u64, bounds: &Bounds) -> bool {
        let is_long = end - self.confirmed >= bounds.checkpoint_interval;
        !self.is_blocked && self.confirmed < end && (is_long || self.has_unconfirmed)
    }

    /// Records that every version up to `place` is in `seen`. `is_end` means that the log ends there.
    pub fn confirm(&mut self, place: u64, is_end: bool) {
        self.confirmed = place;
        self.has_unconfirmed &= !is_end;
    }

    /// Records that this node holds a version for which `seen` has no room.
    pub fn expect_unconfirmed(&mut self) {
        self.has_unconfirmed = true;
    }

    /// Records that `seen` has no room for the next unconfirmed version.
    pub fn block(&mut self) {
        self.is_blocked = true;
    }

    /// Records that `seen` may have room again, because the dots that a peer has seen were added to it.
    pub fn unblock(&mut self) {
        self.is_blocked = false;
    }

    /// Adds a checkpoint at the last confirmed place, if it is far enough from the one before. If there are too many,
    /// removes the one that leaves the smallest gap relative to its age. Old checkpoints are therefore further apart.
    pub fn add(&mut self, seen: &DotSet, bounds: &Bounds, batch: &mut Batch) {
        let last = self.places.last().copied().unwrap_or(0);
        if self.confirmed < last.saturating_add(bounds.checkpoint_interval) {
            return;
        }
        rows::put_checkpoint(batch, self.confirmed, seen);
        self.places.push(self.confirmed);
        while self.places.len() > bounds.checkpoints.max(1) {
            let gap = |at: usize| {
                let before = at.checked_sub(1).map_or(0, |before| self.places[before]);
                let age = self.confirmed - self.places[at] + 1;
                u128::from(self.places[at + 1] - before) * 1024 / u128::from(age)
            };
            let least = (0..self.places.len() - 1).min_by_key(|at| gap(*at)).expect("there are two or more");
            rows::remove_checkpoint(batch, self.places.remove(least));
        }
    }

    /// The place after which a peer can start to read, if it has seen `known` and has read up to `reached`.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn start(&self, store: &impl Read, known: &DotSet, reached: u64) -> Result<u64, StorageError> {
        start(store, self.places.iter().rev().copied(), known, reached)
    }
}

/// Like [`Checkpoints::start`], with the places of the checkpoints in descending order.
///
/// # Errors
/// The disk is broken.
pub fn start(
    store: &(impl Read + ?Sized),
    places: impl Iterator<Item = u64>,
    known: &DotSet,
    reached: u64,
) -> Result<u64, StorageError> {
    for place in places.take_while(|place| *place > reached) {
        if rows::checkpoint(store, place)?.is_some_and(|seen| known.includes(&seen)) {
            return Ok(place);
        }
    }
    Ok(reached)
}

#[cfg(test)]
#[path = "checkpoints_tests.rs"]
mod tests;
