//! Decides whose wall clock is wrong, from readings of the peers' clocks.
//!
//! A reading is an interval, as in F. Cristian, "Probabilistic clock synchronization" (1989): the peer has read its clock at
//! some time between the question and the answer. A slow link widens the interval, and so never proves a difference.

use std::time::Duration;

use crate::model::{NodeId, Trouble, TroubleKind, WallTime};

/// The bounds of the time by which a clock is ahead of this node's, in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct ClockLead {
    pub least: i64,
    pub most: i64,
}

/// Greater leads count as this one, so that no sum overflows. It is about 35,000 years.
const LEAD_MAX: u64 = 1 << 50;

impl ClockLead {
    /// An answer with the time `theirs` has arrived at `own`.
    pub fn measured(theirs: WallTime, own: WallTime, round_trip: Duration) -> ClockLead {
        let least = theirs.0.min(LEAD_MAX) as i64 - own.0.min(LEAD_MAX) as i64;
        ClockLead { least, most: least + round_trip.as_millis() as i64 }
    }

    /// The lead of a time that is ahead of this one by so many milliseconds.
    pub fn plus(self, millis: i64) -> ClockLead {
        let millis = millis.clamp(-(LEAD_MAX as i64), LEAD_MAX as i64);
        ClockLead { least: self.least + millis, most: self.most + millis }
    }

    /// Whether the clock is certainly more than `tolerance` away from this node's.
    pub fn is_beyond(self, tolerance: Duration) -> bool {
        self.differs(ClockLead::default(), tolerance)
    }

    /// Whether the round trip was so long that another reading may tell more.
    pub fn is_vague(self, tolerance: Duration) -> bool {
        let tolerance_millis = tolerance.as_millis() as i64;
        let may_be_beyond = self.least < -tolerance_millis || self.most > tolerance_millis;
        may_be_beyond && !self.is_beyond(tolerance) && self.most - self.least > tolerance_millis / 4
    }

    fn differs(self, other: ClockLead, tolerance: Duration) -> bool {
        (self.least - other.most).max(other.least - self.most) > tolerance.as_millis() as i64
    }

    fn middle(self) -> i64 {
        self.least.midpoint(self.most)
    }
}

/// Names the wrong clocks among those of `me` and its `peers`.
///
/// No node knows the true time, so the median clock is the standard if more than half of all clocks agree with it. Any other
/// difference from this node's clock is a dispute: one of the two is wrong, but nobody can tell which.
pub(super) fn wrong_clocks(me: &NodeId, peers: &[(&NodeId, ClockLead)], tolerance: Duration) -> Vec<Trouble> {
    let mut clocks = peers.to_vec();
    clocks.push((me, ClockLead::default()));
    clocks.sort_by_key(|(id, lead)| (lead.middle(), *id));
    let (_, median) = clocks[clocks.len() / 2];
    let agreeing = clocks.iter().filter(|(_, lead)| !lead.differs(median, tolerance)).count();
    let has_standard = 2 * agreeing > clocks.len();
    let is_own_wrong = has_standard && median.is_beyond(tolerance);
    let trouble = |(id, lead): (&NodeId, ClockLead)| {
        let kind = if has_standard && lead.differs(median, tolerance) {
            TroubleKind::WrongClock(lead.middle() - median.middle())
        } else if lead.is_beyond(tolerance) && !is_own_wrong {
            TroubleKind::DisputedClock(lead.middle())
        } else {
            return None;
        };
        Some(Trouble { member: id.clone(), kind })
    };
    clocks.into_iter().filter_map(trouble).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOLERANCE: Duration = Duration::from_secs(60);

    /// The findings of `a` about the peers `b`, `c` and so on. Each has the bounds of its lead, in seconds.
    fn named(leads: &[(i64, i64)]) -> String {
        let ids = ["a", "b", "c", "d", "e"].map(|name| NodeId::new(name).unwrap());
        let leads = leads.iter().map(|(least, most)| ClockLead { least: least * 1000, most: most * 1000 });
        let peers: Vec<_> = ids[1..].iter().zip(leads).collect();
        let text = |Trouble { member, kind }| match kind {
            TroubleKind::WrongClock(lead) => format!("{member} wrong {}", lead / 1000),
            TroubleKind::DisputedClock(lead) => format!("{member} disputed {}", lead / 1000),
            other => panic!("{other:?}"),
        };
        Vec::from_iter(wrong_clocks(&ids[0], &peers, TOLERANCE).into_iter().map(text)).join(", ")
    }

    #[test]
    fn only_a_majority_makes_a_clock_wrong() {
        let table: [(&[(i64, i64)], &str); 12] = [
            (&[], ""),
            (&[(60, 60), (0, 0)], ""),
            (&[(61, 61), (0, 0)], "b wrong 61"),
            (&[(0, 0), (-3600, -3600)], "c wrong -3600"),
            (&[(3600, 3600), (3600, 3600)], "a wrong -3600"),
            (&[(900, 900), (900, 900), (0, 0), (900, 900)], "a wrong -900, d wrong -900"),
            (&[(3600, 3600)], "b disputed 3600"),
            (&[(0, 0), (900, 900), (900, 900)], "c disputed 900, d disputed 900"),
            (&[(900, 900), (-900, -900)], "c disputed -900, b disputed 900"),
            // Both ends agree with the middle, but not with each other.
            (&[(50, 50), (100, 100)], "c disputed 100"),
            // The answer of b, and the question to c, took five minutes.
            (&[(-300, 0), (0, 300)], ""),
            (&[(3300, 3900), (0, 0)], "b wrong 3600"),
        ];
        for (leads, expected) in table {
            assert_eq!(named(leads), expected, "{leads:?}");
        }
    }

    #[test]
    fn a_reading_is_vague_if_its_round_trip_hides_the_answer() {
        let is_vague = |theirs: u64, seconds| {
            let (theirs, own) = (WallTime(theirs.saturating_mul(1000)), WallTime(1_000_000));
            ClockLead::measured(theirs, own, Duration::from_secs(seconds)).is_vague(TOLERANCE)
        };
        assert!(is_vague(900, 100));
        assert!(!is_vague(970, 50), "it agrees in any case");
        assert!(!is_vague(500, 100), "it differs in any case");
        assert!(!is_vague(1059, 2), "no reading would be better");
        assert!(!is_vague(u64::MAX, 100));
    }
}
