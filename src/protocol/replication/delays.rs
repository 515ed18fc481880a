//! Measures for how long a peer has lacked a write of this node, and this node one of the peer.
//!
//! Two busy nodes never have the same dots, so equal digests cannot tell a sound link from a stuck one. The timestamps of the
//! missing versions cannot either: a hub passes on writes that are days old, and a hot key always has a new one. So a node
//! remembers what it had seen at some times.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{DotSet, Instant, NodeId};

/// Maximum number of remembered sets. Older ones lie further apart.
const PERIODS_MAX: usize = 32;

#[derive(Debug)]
pub(crate) struct Delays {
    /// The oldest first. The first one begins with the process, and has all that was on the disk then.
    periods: Vec<WritePeriod>,
    /// The time of the first write that no period has.
    open_since: Option<Instant>,
    /// The dots that each peer had and this node lacked, with the time at which it noticed that.
    owed: BTreeMap<NodeId, (Instant, DotSet)>,
}

#[derive(Debug)]
struct WritePeriod {
    /// The time of its first write.
    began: Instant,
    /// The dots that the node had seen at its end.
    seen: DotSet,
}

/// The time from which this node has had a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum HeldSince {
    BeforeStart,
    At(Instant),
}

impl Delays {
    pub fn new(started: Instant, seen: &DotSet) -> Delays {
        let periods = vec![WritePeriod { began: started, seen: seen.clone() }];
        Delays { periods, open_since: None, owed: BTreeMap::new() }
    }

    /// This node has stored a version.
    pub fn on_write(&mut self, now: Instant) {
        self.open_since.get_or_insert(now);
    }

    /// Ends the current period. Returns whether it had any writes.
    pub fn end_period(&mut self, now: Instant, seen: &DotSet) -> bool {
        let Some(began) = self.open_since.take() else { return false };
        self.periods.push(WritePeriod { began, seen: seen.clone() });
        if self.periods.len() > PERIODS_MAX {
            // Joins the two periods whose distance is the smallest share of their age.
            let error = |at: &usize| {
                let [earlier, later] = [self.periods[*at].began, self.periods[at + 1].began];
                later.since(earlier).as_micros() / now.since(later).as_millis().max(1)
            };
            let at = (1..PERIODS_MAX).min_by_key(error).expect("there are periods");
            self.periods[at].seen = self.periods.remove(at + 1).seen;
        }
        true
    }

    /// The time from which this node has had the oldest of these dots.
    pub fn held_since(&self, dots: &DotSet) -> Option<HeldSince> {
        if dots.run_count() == 0 {
            return None;
        }
        match self.periods.iter().position(|period| dots.intersection(&period.seen).run_count() > 0) {
            Some(0) => Some(HeldSince::BeforeStart),
            Some(at) => Some(HeldSince::At(self.periods[at].began)),
            None => self.open_since.map(HeldSince::At),
        }
    }

    /// Notes what each peer has beyond `seen`, unless this node still lacks what that peer had earlier.
    pub fn follow_peers<'a>(
        &mut self,
        now: Instant,
        seen: &DotSet,
        peers: impl Iterator<Item = (&'a NodeId, &'a DotSet)>,
    ) {
        let mut earlier = std::mem::take(&mut self.owed);
        for (peer, theirs) in peers {
            let news = theirs.minus(seen);
            let is_still_owed = |(_, dots): &(Instant, DotSet)| dots.intersection(&news).run_count() > 0;
            if news.run_count() > 0 {
                let owed = earlier.remove(peer).filter(is_still_owed).unwrap_or((now, news));
                self.owed.insert(peer.clone(), owed);
            }
        }
    }

    /// The time for which this node has lacked a write of a peer, as far as it knows.
    pub fn behind_for(&self, now: Instant, peer: &NodeId, seen: &DotSet) -> Duration {
        let owed = self.owed.get(peer).filter(|(_, dots)| dots.minus(seen).run_count() > 0);
        owed.map_or(Duration::ZERO, |(since, _)| now.since(*since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Origin;

    fn dots(first: u64, last: u64) -> DotSet {
        let mut dots = DotSet::default();
        dots.insert_run(Origin(1), first, last);
        dots
    }

    fn second(number: u64) -> Instant {
        Instant(Duration::from_secs(number))
    }

    #[test]
    fn a_write_is_as_old_as_its_period_and_not_as_the_pause_before_it() {
        let mut delays = Delays::new(second(0), &dots(1, 5));
        delays.on_write(second(3600));
        delays.end_period(second(3601), &dots(1, 7));
        delays.on_write(second(7200));

        assert_eq!(delays.held_since(&dots(5, 8)), Some(HeldSince::BeforeStart));
        assert_eq!(delays.held_since(&dots(6, 8)), Some(HeldSince::At(second(3600))));
        assert_eq!(delays.held_since(&dots(8, 8)), Some(HeldSince::At(second(7200))));
        assert_eq!(delays.held_since(&DotSet::default()), None);
    }

    #[test]
    fn after_a_day_of_writes_each_age_is_at_most_twice_the_true_one() {
        const DAY: u64 = 86_400;
        let mut delays = Delays::new(second(0), &DotSet::default());
        for number in 1..=DAY {
            delays.on_write(second(number));
            delays.end_period(second(number + 1), &dots(1, number));
        }

        assert_eq!(delays.periods.len(), PERIODS_MAX);
        for age in [2, 15, 60, 600, 7200, 40_000] {
            let Some(HeldSince::At(since)) = delays.held_since(&dots(DAY - age, DAY)) else {
                panic!("{age}")
            };
            let told = second(DAY).since(since).as_secs();
            assert!((age..=2 * age).contains(&told), "{told} s for {age} s");
        }
    }

    #[test]
    fn a_node_that_keeps_up_with_a_busy_peer_is_behind_only_by_the_latest_writes() {
        let peer = NodeId::new("peer").unwrap();
        let mut delays = Delays::new(second(0), &DotSet::default());
        for number in 1..60 {
            delays.follow_peers(
                second(number),
                &dots(1, number),
                [(&peer, &dots(1, number + 1))].into_iter(),
            );
        }
        assert_eq!(delays.behind_for(second(60), &peer, &dots(1, 59)), Duration::from_secs(1));

        delays.follow_peers(second(90), &dots(1, 59), [(&peer, &dots(1, 90))].into_iter());
        assert_eq!(delays.behind_for(second(90), &peer, &dots(1, 59)), Duration::from_secs(31));
        assert_eq!(delays.behind_for(second(90), &peer, &dots(1, 90)), Duration::ZERO);
    }
}
