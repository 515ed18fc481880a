//! Hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014).
//!
//! Timestamps follow the wall clock and never go back. A timestamp too far in the future does not move the
//! clock.
//!
//! The clock never falls behind a timestamp that the node has stored, or the clock that a peer sent. A
//! timestamp that is further ahead than `max_clock_drift` when it arrives only orders its own key.

use std::time::Duration;

use crate::model::{Now, Stamp, WallTime, WriteClock};

/// A longer step of the wall clock is a leap. The new time counts as right after the clock has run on for [`LEAP_DOUBT`].
const STEP_MAX: Duration = Duration::from_secs(600);
const LEAP_DOUBT: Duration = Duration::from_secs(3600);
/// The allowance for the way of a handshake with its sender's clock.
const TRANSIT_MAX: Duration = Duration::from_secs(10);

/// Issues timestamps and remembers the highest one.
#[derive(Clone, Debug)]
pub struct Hlc {
    high_water: Stamp,
    /// The latest timestamp that was too far ahead for the high-water mark, since the process started.
    ignored: Stamp,
    drift_max: Duration,
    /// The last reading of the clocks before any leap.
    steady: Now,
    /// The latest time on the clock of any peer, when the last one told its own.
    peers: Option<Now>,
}

impl Hlc {
    /// Continues from the durable high-water mark. A mark more than `drift_max` ahead of the wall clock comes
    /// from a wrong clock, so it is reset to the wall clock.
    pub fn new(high_water: Stamp, drift_max: Duration, now: Now) -> Hlc {
        // The process has not seen the time since its last stop pass.
        let steady = if high_water == Stamp::default() {
            now
        } else {
            Now { wall: WallTime(high_water.millis), ..now }
        };
        let mut hlc = Hlc { high_water, ignored: Stamp::default(), drift_max, steady, peers: None };
        hlc.correct(now);
        hlc
    }

    /// Issues a timestamp later than the wall clock, the high-water mark and `floor`. `floor` is the latest
    /// timestamp that the new version must beat.
    pub fn issue(&mut self, now: Now, floor: Stamp) -> Stamp {
        self.correct(now);
        let stamp = wall(now).max(self.high_water).max(floor).next();
        self.observe(stamp, now);
        stamp
    }

    /// Like [`Hlc::issue`], but the timestamp also exceeds `stored`, which does not move the clock.
    ///
    /// A stored timestamp has moved the clock when it arrived, unless it was too far ahead then. Following it now would let up to
    /// `drift_max` pass between the checks of a request and its writes, and a value that was alive for the first would expire.
    pub(crate) fn issue_after(&mut self, now: Now, floor: Stamp, stored: Stamp) -> Stamp {
        let stamp = self.issue(now, floor).max(stored.next());
        if stamp > self.high_water {
            self.ignored = self.ignored.max(stamp);
        }
        stamp
    }

    /// If the high-water mark is too far ahead of the wall clock, resets it to the wall clock. This happens after a
    /// wrong wall clock was corrected. Without the reset, all versions with a deadline would look expired.
    pub fn correct(&mut self, now: Now) {
        if now.wall.0.abs_diff(self.steady_time(now).0) <= STEP_MAX.as_millis() as u64
            || now.mono.since(self.steady.mono) >= LEAP_DOUBT
        {
            self.steady = now;
        }
        if self.is_far(self.high_water, now) {
            self.ignored = self.ignored.max(self.high_water);
            self.high_water = wall(now);
        }
    }

    /// Raises the high-water mark to a received timestamp. Returns `true`, and ignores the timestamp, if it
    /// is more than `drift_max` ahead of the wall clock.
    pub fn observe(&mut self, stamp: Stamp, now: Now) -> bool {
        if self.is_far(stamp, now) {
            self.ignored = self.ignored.max(stamp);
            return true;
        }
        self.high_water = self.high_water.max(stamp);
        false
    }

    /// The highest timestamp so far; it must be stored durably.
    pub fn high_water(&self) -> Stamp {
        self.high_water
    }

    /// The time in milliseconds that decides whether a version has expired. Unlike the wall clock, it does
    /// not go back.
    pub fn read_millis(&self, now: Now) -> u64 {
        now.wall.0.max(self.high_water.millis)
    }

    /// The time that the wall clock would show without its recent leaps.
    pub(crate) fn steady_time(&self, now: Now) -> WallTime {
        self.steady.wall.after(now.mono.since(self.steady.mono))
    }

    /// That time, if the wall clock has leapt ahead of it.
    pub(crate) fn time_before_leap(&self, now: Now) -> Option<WallTime> {
        Some(self.steady_time(now)).filter(|steady| now.wall > steady.after(STEP_MAX))
    }

    /// The time to tell a peer. An idle clock stands still, so it is at least the wall clock less `drift_max`, which moves no sound clock on.
    pub(crate) fn told(&self, now: Now) -> Stamp {
        let millis = wall(now).millis.saturating_sub(self.drift_max.as_millis() as u64);
        self.high_water.max(Stamp { millis, counter: 0 })
    }

    /// The time on the clock of a peer that has [told](Hlc::told) this one. Unless the two disagree, the own clock is more exact.
    pub(crate) fn time_of_peer(&self, told: Stamp, now: Now) -> WallTime {
        let told = WallTime(told.millis);
        if now.wall <= told.after(self.tolerance()) { now.wall.max(told) } else { told }
    }

    pub(crate) fn peers(&self) -> Option<Now> {
        self.peers
    }

    pub(crate) fn set_peers(&mut self, peers: Option<Now>) {
        self.peers = peers;
    }

    /// The time of the peers, if the wall clock is far ahead of all that they have told.
    pub(crate) fn earlier_time_of_peers(&self, now: Now) -> Option<WallTime> {
        let theirs = self.peers.map(|told| told.wall.after(now.mono.since(told.mono)))?;
        (now.wall > theirs.after(self.tolerance())).then_some(theirs)
    }

    /// The monotonic clock stands still while a machine sleeps, so the word of the peers counts only for [`LEAP_DOUBT`].
    fn recent_time_of_peers(&self, now: Now) -> Option<WallTime> {
        let is_recent = self.peers.is_some_and(|told| now.mono.since(told.mono) < LEAP_DOUBT);
        self.earlier_time_of_peers(now).filter(|_| is_recent)
    }

    /// The time for a replica without peers. The only replica of a partition still knows the clocks of the other members
    /// (regression `only_owner_with_a_clock_ahead`).
    pub(crate) fn time_alone(&self, now: Now) -> WallTime {
        let steady = self.steady_time(now);
        self.recent_time_of_peers(now).map_or(steady, |peers| peers.min(steady))
    }

    /// The times by which a write judges deadlines.
    pub(crate) fn for_writes(&self, now: Now) -> WriteClock {
        let own = self.read_millis(now);
        match self.recent_time_of_peers(now) {
            Some(peers) => WriteClock { own, peers: peers.0, tolerance: self.tolerance().as_millis() as u64 },
            None => WriteClock::at(own),
        }
    }

    /// A sound peer is behind by up to `drift_max`, and tells a time that is earlier by as much again.
    fn tolerance(&self) -> Duration {
        2 * self.drift_max + TRANSIT_MAX
    }

    /// The maximum accepted difference between two clocks.
    pub fn drift_max(&self) -> Duration {
        self.drift_max
    }

    /// Whether each timestamp that is issued now is later than this one.
    pub(crate) fn is_past(&self, stamp: Stamp, now: Now) -> bool {
        stamp <= wall(now)
    }

    /// Whether a timestamp that may be damaged is safe to follow: some clock has shown it, and it is not too far ahead.
    pub(crate) fn is_credible(&self, stamp: Stamp, now: Now) -> bool {
        stamp <= self.high_water.max(self.ignored) && !self.is_far(stamp, now)
    }

    /// Whether a timestamp is more than `drift_max` ahead of the wall clock.
    pub fn is_far(&self, stamp: Stamp, now: Now) -> bool {
        stamp.millis > now.wall.after(self.drift_max).0
    }
}

/// The latest time of a wall clock that is accepted. A later time is replaced by this one. A clock that shows a later
/// time is certainly wrong.
///
/// The year between this limit and [`Stamp::MILLIS_MAX`] is reserved for further writes of the same keys, because
/// each write needs a later timestamp. Otherwise a node with such a clock would soon run out of valid timestamps.
const WALL_MAX: u64 = Stamp::MILLIS_MAX - 365 * 24 * 60 * 60 * 1000;

/// The wall clock as a timestamp, capped at the latest one that other nodes accept.
fn wall(now: Now) -> Stamp {
    Stamp { millis: now.wall.0.min(WALL_MAX), counter: 0 }
}

#[cfg(test)]
#[path = "hlc_tests.rs"]
mod tests;
