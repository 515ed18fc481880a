//! Keeps expired values expired when the wall clock is set back.
//!
//! After a step within the permitted drift, the hybrid clock stays at the time that it had reached. After a longer step it
//! follows the wall clock, so the node [drops](super::dropping) each value that would return.
//!
//! The old time may have been the wrong one, and must not end values on other nodes early. So the node only writes for a value
//! whose deadline was counted from the old time, and has passed on it.

use std::time::Duration;

use crate::model::{Ack, Dot, Instant, Key, Now, Stamp, Version, WallTime};
use crate::node::timers::NodeTimer;
use crate::node::{Level, Node};
use crate::protocol::conflict::{cell, view};
use crate::protocol::replica::Replica;
use crate::storage::{Storage, StorageError, rows};

/// Interval at which a node stores its time while values expire. The clock may be set back while it is off.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);
/// A greater difference between the progress of the wall clock and of the monotonic clock is a step.
const STEP_MIN: Duration = Duration::from_secs(5);
/// The time after its start in which a node compares its clock with those of its peers.
const CHECK_TIME: Duration = Duration::from_secs(2);
/// Maximum number of versions with a deadline that one input checks.
const PAGE_MAX: usize = 1024;
/// Pause between two pages.
const PAUSE: Duration = Duration::from_millis(1);

/// Follows the wall clock of a node.
#[derive(Debug)]
pub(super) struct ExpiryGuard {
    /// The time of the last input.
    last: Now,
    period: ClockPeriod,
    /// The last write that this process made while it was far ahead of its peers. Its deadline may be in their time.
    written_ahead: Option<Dot>,
    next_save: Instant,
    sweep: Option<ExpirySweep>,
}

/// The start of a time in which the wall clock made no step.
#[derive(Clone, Copy, Debug)]
struct ClockPeriod {
    began: WallTime,
    /// The last write of this process before it.
    written: Option<Dot>,
}

/// A pass over the versions with a deadline, after a long step back.
#[derive(Clone, Copy, Debug)]
struct ExpirySweep {
    /// The period that the step has ended.
    period: ClockPeriod,
    /// The time at its end.
    reached: WallTime,
    /// The last write of this process in it.
    written: Option<Dot>,
    after: Option<Dot>,
    ended: u64,
}

impl ExpiryGuard {
    /// `stored` is the hybrid time on the disk.
    pub(super) fn new(stored: Stamp, now: Now) -> ExpiryGuard {
        let wall = WallTime(stored.millis);
        let period = ClockPeriod { began: wall, written: None };
        ExpiryGuard {
            last: Now { wall, ..now },
            period,
            written_ahead: None,
            next_save: now.mono + SAVE_INTERVAL,
            sweep: None,
        }
    }
}

impl<S: Storage> Node<S> {
    /// Sets the time for the next input.
    pub(in crate::node) fn set_time(&mut self, now: Now) -> Result<(), StorageError> {
        if now != self.space.expiry.last {
            self.follow_wall_clock(now)?;
        }
        self.wake(now);
        self.cx.now = now;
        self.cx.replica.correct_clock(now);
        match self.space.expiry.sweep {
            Some(sweep) => self.continue_sweep(sweep),
            None => Ok(()),
        }
    }

    fn follow_wall_clock(&mut self, now: Now) -> Result<(), StorageError> {
        let (guard, replica) = (&mut self.space.expiry, &mut self.cx.replica);
        let last = std::mem::replace(&mut guard.last, now);
        let expected = last.wall.after(now.mono.since(last.mono));
        let reached = Stamp::at(last.wall).max(replica.clock().high_water());
        let is_far = replica.clock().is_far(reached, now);
        let written = replica.last_write();
        if replica.clock().for_writes(last).is_ahead() {
            guard.written_ahead = written;
        }
        // A time that is kept spreads to the peers, and stands still there, too. That of a node which has just started was unchecked.
        let is_settled = now.mono.since(self.started) > CHECK_TIME;
        let must_keep = |replica: &Replica| {
            is_settled && replica.chunks().has_deadline_between(now.wall.0, expected.0.max(reached.millis))
        };
        if is_far {
            self.collections.on_clock_set_back();
            let (period, reached) = (guard.period, WallTime(reached.millis).max(expected));
            // An unfinished pass is about the earlier time.
            guard.sweep.get_or_insert(ExpirySweep { period, reached, written, after: None, ended: 0 });
        } else if now.wall < last.wall && must_keep(replica) {
            replica.observe_clock(now, reached);
            replica.observe_clock(now, Stamp::at(expected));
        }
        if is_far || Duration::from_millis(expected.0.abs_diff(now.wall.0)) >= STEP_MIN {
            guard.period = ClockPeriod { began: now.wall, written };
        }
        if guard.next_save <= now.mono {
            guard.next_save = now.mono + SAVE_INTERVAL;
            if replica.chunks().has_deadline_between(replica.clock().high_water().millis, now.wall.0) {
                replica.observe_wall_clock(now);
            }
        }
        Ok(())
    }

    fn continue_sweep(&mut self, mut sweep: ExpirySweep) -> Result<(), StorageError> {
        self.space.expiry.sweep = None;
        self.timers[NodeTimer::ExpiryPage] = None;
        self.check_disk()?;
        if self.refuses(self.copies(Ack::Local)).is_some() {
            self.space.expiry.sweep = Some(sweep);
            return Ok(());
        }
        let page = rows::gc_candidates(&self.cx.store, sweep.after, PAGE_MAX)?;
        for (_, key) in &page {
            sweep.ended += u64::from(self.end_if_expired(&sweep, key)?);
        }
        if page.len() == PAGE_MAX {
            self.timers[NodeTimer::ExpiryPage] = Some(self.cx.now.mono + PAUSE);
            self.space.expiry.sweep = Some(ExpirySweep { after: page.last().map(|(dot, _)| *dot), ..sweep });
        } else if sweep.ended > 0 {
            let text = format!("the clock was set back; {} values stay expired", sweep.ended);
            self.cx.out.event(Level::Info, "clock-set-back", text);
        }
        Ok(())
    }

    /// Writes the expiry of a key down, if the step would bring its value back. Returns whether it did.
    fn end_if_expired(&mut self, sweep: &ExpirySweep, key: &Key) -> Result<bool, StorageError> {
        let (policy, record) = (self.cx.replica.policy(key), rows::record(&self.cx.store, key)?);
        let now = self.cx.replica.clock().read_millis(self.cx.now);
        let returns = cell::has_cells(policy)
            && view::shown(policy, record.versions(), sweep.reached.0).is_none()
            && view::shown(policy, record.versions(), now)
                .is_some_and(|shown| self.has_run_out(sweep, &shown));
        if returns {
            self.write_marker(key, record.versions(), record.versions(), sweep.reached)?;
        }
        Ok(returns)
    }

    /// Whether this process has set the deadline of a value, and its wall clock has passed it without a step.
    pub(super) fn has_own_deadline(&self, value: &Version, deadline: WallTime) -> bool {
        let has_set = cell::of(value).is_none_or(|cell| {
            cell.shares.iter().any(|it| Dot { origin: it.id.origin, seq: it.touched } == value.dot)
        });
        let ExpiryGuard { period, written_ahead, .. } = &self.space.expiry;
        self.cx.replica.origin() == Some(value.dot.origin)
            && [period.written, *written_ahead].into_iter().flatten().all(|written| written < value.dot)
            && value.votes == 0
            && has_set
            && deadline <= self.cx.now.wall
    }

    /// Whether a value had lived its whole time before the step, whichever clock was right.
    fn has_run_out(&self, sweep: &ExpirySweep, value: &Version) -> bool {
        let Some(deadline) = value.expires_at.filter(|deadline| deadline.0 >= value.stamp.millis) else {
            return false;
        };
        let is_own_since = |written: Option<Dot>| {
            self.cx.replica.origin() == Some(value.dot.origin)
                && written.is_none_or(|written| written < value.dot)
        };
        let has_old_clock = is_own_since(sweep.period.written) || self.cx.membership.count() == 1;
        !is_own_since(sweep.written)
            && (self.cx.replica.clock().is_far(value.stamp, self.cx.now)
                || has_old_clock && deadline >= sweep.period.began)
    }
}
