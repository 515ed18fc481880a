//! The time by which a write judges the deadlines of the values on which it builds.
//!
//! A read may hide a value because its node's clock is ahead. A write that did the same would replace that value on all nodes: an increment
//! would start at zero, and a second client would get a lock. So a node that is far ahead of all its peers goes by their clocks here.

use super::time::WallTime;
use super::version::Version;

/// All times are in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteClock {
    /// The hybrid time of this node.
    pub own: u64,
    /// The time of its peers, if that is earlier by more than `tolerance`. Otherwise it equals `own`.
    pub peers: u64,
    /// The greatest difference between two clocks that agree.
    pub tolerance: u64,
}

impl WriteClock {
    /// A clock that no peer contradicts.
    pub fn at(own: u64) -> WriteClock {
        WriteClock { own, peers: own, tolerance: 0 }
    }

    pub fn is_ahead(self) -> bool {
        self.peers < self.own
    }

    /// Whether a time may stem from the clock of a peer.
    pub fn is_of_peers(self, time: u64) -> bool {
        time <= self.peers.saturating_add(self.tolerance)
    }

    /// Whether a value that was `written` at some time has reached its `end` only here, and still counts for writes.
    pub fn spares(self, written: u64, end: WallTime) -> bool {
        let has_ended_only_here = self.peers < end.0 && end.0 <= self.own;
        // Such a life was counted on this clock, and is over. Of two nodes, the other one may be wrong.
        let is_own_life = !self.is_of_peers(written) && written <= end.0;
        has_ended_only_here && !is_own_life
    }

    /// The time for a write of a key with these versions.
    pub fn millis_for(self, versions: &[Version]) -> u64 {
        let is_spared = |it: &Version| it.expires_at.is_some_and(|end| self.spares(it.stamp.millis, end));
        if versions.iter().any(is_spared) { self.peers } else { self.own }
    }

    /// A deadline that leaves as much time on this clock as `end` does on those of the peers, if `end` has passed only here.
    pub fn own_deadline(self, end: WallTime) -> WallTime {
        if self.peers < end.0 && end.0 <= self.own { WallTime(self.own + (end.0 - self.peers)) } else { end }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLOCK: WriteClock = WriteClock { own: 9000, peers: 1000, tolerance: 100 };

    #[test]
    fn spares_only_lives_that_the_peers_still_count() {
        assert!(CLOCK.spares(900, WallTime(5000)));
        assert!(!CLOCK.spares(900, WallTime(1000)), "it has expired everywhere");
        assert!(!CLOCK.spares(900, WallTime(9001)), "it lives here, too");
        assert!(!WriteClock::at(9000).spares(900, WallTime(5000)), "no peer contradicts");
    }

    #[test]
    fn a_life_that_began_on_the_own_clock_ends_on_it() {
        assert!(!CLOCK.spares(8000, WallTime(8500)));
        assert!(CLOCK.spares(8000, WallTime(5000)), "an increment has kept an earlier deadline");
    }

    #[test]
    fn a_rewritten_value_keeps_the_rest_of_its_life() {
        assert_eq!(CLOCK.own_deadline(WallTime(5000)), WallTime(13_000));
        assert_eq!(CLOCK.own_deadline(WallTime(9500)), WallTime(9500));
    }
}
