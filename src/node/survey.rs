//! Keeps the [outlooks](crate::storage::rows::outlook) of chunks current, and drops expired values that cannot wait for their
//! garbage collection: while a member is away, or the disk runs low.
//!
//! A small marker replaces such a value on all nodes. It loses to any renewal, which brings its own copy of the value. A wall clock
//! that is ahead must not end values early, so a node drops only values whose whole lifetime it has seen pass.

use std::time::Duration;

use super::Node;
use crate::model::{Ack, ClusterLevel, Instant, Key, Version, WallTime};
use crate::protocol::conflict::view;
use crate::storage::rows::outlook::{NEVER, Outlook, RowLife};
use crate::storage::{DiskRoom, Storage, StorageError, rows};

/// Minimum time between two passes over the chunks. After a longer pass, the node rests as long as it took.
const REST_MIN: Duration = Duration::from_secs(1);
/// A step ends after this many rows, or once it has dropped this many bytes.
const STEP_ROWS_MAX: usize = 1024;
const STEP_BYTES_MAX: usize = 2 << 20;
const STEP_PAUSE: Duration = Duration::from_millis(4);
/// The writer of a value drops it first. The others follow one by one at this distance, so that mostly one marker is written.
const TURN_DISTANCE: Duration = Duration::from_secs(3);
/// Maximum number of remembered ends of the change log.
const MARKS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Surveyor {
    next: Instant,
    /// The start of the running pass, and of its next chunk.
    pass: Option<(Instant, Vec<u8>)>,
    /// The end of the change log at some times. Older ones lie further apart.
    marks: Vec<(Instant, u64)>,
}

impl Surveyor {
    /// A pass begins with any input, so an idle node needs no timer for it.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.pass.as_ref().map(|_| self.next)
    }

    fn mark(&mut self, now: Instant, end: u64) {
        if self.marks.last().is_none_or(|(_, last)| *last < end) {
            self.marks.push((now, end));
        }
        let gap = |at: &usize| {
            self.marks[at + 1].0.since(self.marks[at - 1].0).as_micros()
                / now.since(self.marks[at - 1].0).as_millis().max(1)
        };
        if self.marks.len() > MARKS_MAX {
            self.marks.remove((1..MARKS_MAX).min_by_key(gap).expect("there are marks"));
        }
    }
}

impl<S: Storage> Node<S> {
    /// Runs the next step if it is due.
    pub(super) fn survey(&mut self) -> Result<(), StorageError> {
        let now = self.cx.now.mono;
        if now < self.surveyor.next {
            return Ok(());
        }
        let (began, mut from) = self.surveyor.pass.take().unwrap_or((now, Vec::new()));
        self.surveyor.mark(now, self.cx.replica.log().end());
        self.surveyor.next = now + REST_MIN.max(now.since(began));
        let millis = self.read_millis(self.cx.now).min(NEVER - 1);
        let drop_by =
            self.patience_with_expired().map_or(0, |time| millis.saturating_sub(time.as_millis() as u64));
        self.cx.replica.chunks_mut().now = millis;
        let (mut rows, mut bytes) = (0, 0);
        while let Some(start) =
            self.cx.replica.chunks().next_to_survey(&from, drop_by).filter(|_| self.disk.is_enough())
        {
            if rows >= STEP_ROWS_MAX || bytes >= STEP_BYTES_MAX {
                (self.surveyor.pass, self.surveyor.next) = (Some((began, start)), now + STEP_PAUSE);
                break;
            }
            // The scrub takes care of a corrupt record.
            if let Some(mut lives) = self.cx.replica.chunks().lives(&self.cx.store, &start)? {
                let bulky = self.drop_expired(&mut lives, drop_by, &mut bytes)?;
                let mut outlook = Outlook::of(&lives, millis);
                (outlook.bulky, rows) = (bulky, rows + lives.len());
                self.cx.replica.chunks_mut().set_outlook(&start, outlook);
            }
            from = start;
            from.extend((bytes < STEP_BYTES_MAX).then_some(0));
        }
        Ok(())
    }

    /// The time for which an expired value keeps its bytes. `None` if it waits for its garbage collection.
    fn patience_with_expired(&self) -> Option<Duration> {
        let may_write = self.cluster_level() >= ClusterLevel::SIXTH
            && self.refuses(self.copies(Ack::Local)).is_none()
            && self.cx.replica.is_whole()
            && !self.resync.is_running()
            && !self.handoff.is_asking();
        let is_any_away = || self.cx.membership.reachable().len() + 1 < self.cx.membership.count();
        match self.room {
            _ if !may_write => None,
            DiskRoom::Ample => is_any_away().then_some(self.settings.timing.tombstone_grace),
            _ => Some(Duration::ZERO),
        }
    }

    /// Drops the bulky values that have ended by a time, and adds their size to `bytes`. Returns the next such time with work.
    fn drop_expired(
        &mut self,
        lives: &mut [(Key, RowLife)],
        by: u64,
        bytes: &mut usize,
    ) -> Result<u64, StorageError> {
        let (mut next, millis) = (NEVER, self.read_millis(self.cx.now));
        for (key, life) in lives.iter_mut().filter(|(_, life)| life.is_bulky) {
            let policy = self.cx.replica.policy(key);
            let Some(end) = life.end.filter(|_| !policy.is_history()) else { continue };
            if end > by || *bytes >= STEP_BYTES_MAX {
                next = next.min(end);
                continue;
            }
            let mut wait = Duration::ZERO;
            for version in rows::head(&self.cx.store, key)?.versions().iter().filter(|it| !it.tombstone) {
                wait = wait.max(self.time_until_drop(version, Duration::from_millis(by - end))?);
            }
            if !wait.is_zero() {
                next = next.min(by.saturating_add(wait.as_millis() as u64 + 1));
                continue;
            }
            let Some(row) = rows::record(&self.cx.store, key)?.row() else { continue };
            if view::shown(policy, &row.versions, millis).is_none() {
                *life = RowLife::of(&[self.write_expiry(key, &row.versions, WallTime(millis))?], false);
                *bytes += row.size();
                self.cx.out.count("expired_values_dropped", 1);
            }
        }
        Ok(next)
    }

    /// The time until this node may drop a value that is overdue by its clock.
    fn time_until_drop(&self, value: &Version, overdue: Duration) -> Result<Duration, StorageError> {
        if self.has_own_deadline(value) {
            return Ok(Duration::ZERO);
        }
        let (now, place) = (self.cx.now.mono, rows::place(&self.cx.store, value.dot)?.unwrap_or(u64::MAX));
        let held = self
            .surveyor
            .marks
            .iter()
            .find(|(_, end)| *end >= place)
            .map_or(Duration::ZERO, |(at, _)| now.since(*at));
        let lifetime =
            value.expires_at.and_then(|end| end.0.checked_sub(value.stamp.millis)).unwrap_or(NEVER / 2);
        let rank = self.cx.membership.reachable().iter().filter(|peer| *peer < self.id()).count() as u32;
        Ok(Duration::from_millis(lifetime)
            .saturating_sub(held)
            .max((TURN_DISTANCE * (rank + 1)).saturating_sub(overdue)))
    }
}
