//! Decides the time of a node from its readings of the others. Each node decides for itself, and equal readings give equal times.
//!
//! A node begins with the latest time that has been checked. It leaves that only as far as most voting clocks prove, and moves only to the
//! nearest end of a reading, so that delays cannot add up. All figures are milliseconds ahead of the deciding node's wall clock.

use super::clocks::ClockLead;
use crate::model::time_base::TIME_SLACK_MILLIS;
use crate::protocol::wire::message::ClockFacts;

const SLACK: i64 = TIME_SLACK_MILLIS.cast_signed();
/// A shop votes if its clock is at most this far from its checked time.
const SOUND_SHOP_MAX: u64 = 60_000;

/// A node whose clock was read.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockWitness {
    pub clock: ClockLead,
    /// Whether that clock shows a year in which it can be right.
    pub is_possible: bool,
    pub facts: ClockFacts,
}

/// All that a node knows of the clocks.
#[derive(Debug)]
pub(super) struct TimeVote {
    pub me: ClockWitness,
    pub peers: Vec<ClockWitness>,
    /// The servers without a reading. Each has whether it was synchronized when it last told.
    pub absent: Vec<Option<bool>>,
    /// The setting `max_clock_drift`.
    pub drift_max: i64,
}

impl ClockWitness {
    fn time(&self) -> ClockLead {
        self.clock.plus(self.facts.correction)
    }

    /// Whether it would have had about its checked time without any correction.
    fn is_steady(&self, drift_max: i64) -> bool {
        self.facts.is_checked && self.facts.correction.abs() <= drift_max
    }

    /// Many shops may have one image, and so one wrong clock. Their vote can only keep a time that was checked.
    fn is_sound_shop(&self) -> bool {
        self.facts.is_checked && self.facts.correction.unsigned_abs() <= SOUND_SHOP_MAX
    }
}

impl TimeVote {
    /// The node's correction from now on. `None` while no other node agrees with an unchecked one.
    pub fn correction(&self) -> Option<i64> {
        let own = self.me.facts.correction;
        let source = self.source();
        let (voters, count) = self.voters();
        let proven = proven_by(&voters, count);
        let bounds = || source.into_iter().chain(proven);
        let moved = bounds().fold(own, moved_into);
        let is_own_clock_right =
            moved.abs() <= SLACK || source.is_some() && bounds().all(|it| fits(0, it, SLACK));
        let wanted = if is_own_clock_right { 0 } else { moved };
        let is_refused = self.me.is_steady(self.drift_max)
            && wanted.abs() > self.drift_max
            && !self.is_backed(wanted, &voters, count);
        let correction = if is_refused { own } else { wanted };
        let agrees =
            |peer: &ClockWitness| fits(correction, peer.time(), SLACK) || fits(correction, peer.clock, SLACK);
        (self.me.facts.is_checked || self.peers.iter().any(agrees)).then_some(correction)
    }

    /// The time of the peer that this node starts from. `None` if that is its own.
    ///
    /// It is the latest one, because a machine that was suspended is behind. Nobody can tell which of two unchecked servers is right.
    fn source(&self) -> Option<ClockLead> {
        let rank = |it: &ClockWitness| {
            let is_checked = it.facts.is_checked;
            (is_checked, is_checked || it.is_possible, it.facts.is_server)
        };
        let best = self.peers.iter().max_by_key(|it| (rank(it), it.time().least))?;
        let is_later = best.facts.is_checked && best.time().least > self.me.facts.correction;
        (rank(best) > rank(&self.me) || rank(best) == rank(&self.me) && is_later).then(|| best.time())
    }

    /// The voters with a reading, and the number of all. A shop reads only servers, so it follows their vote, unless it knows better.
    fn voters(&self) -> (Vec<&ClockWitness>, usize) {
        if !self.me.facts.is_server && !self.me.facts.is_synchronized {
            return (Vec::new(), 0);
        }
        let all = || self.peers.iter().chain([&self.me]).filter(|it| it.is_possible);
        let is_any_synchronized =
            all().any(|it| it.facts.is_synchronized) || self.absent.contains(&Some(true));
        let votes = |it: &&ClockWitness| match is_any_synchronized {
            true => it.facts.is_synchronized,
            false => it.facts.is_server || it.is_sound_shop(),
        };
        let voters = Vec::from_iter(all().filter(votes));
        let absent = self.absent.iter().filter(|was| !is_any_synchronized || **was != Some(false)).count();
        let count = voters.len() + absent;
        (voters, count)
    }

    /// Whether a steady node may follow a far time. One other node is never enough: that one may be wrong, and this one has no sign of it.
    fn is_backed(&self, time: i64, voters: &[&ClockWitness], count: usize) -> bool {
        let is_near = |lead: ClockLead| fits(time, lead, self.drift_max);
        let backers = match voters {
            [] => self.peers.iter().filter(|it| it.facts.is_checked && is_near(it.time())).count(),
            _ => voters.iter().filter(|it| is_near(it.clock)).count(),
        };
        backers >= 2 && 2 * backers > count
    }
}

/// More than half of all voters have a clock of at least `least`, and as many one of at most `most`. Absent ones prove nothing.
fn proven_by(voters: &[&ClockWitness], count: usize) -> Option<ClockLead> {
    let sorted = |end: fn(ClockLead) -> i64| {
        let mut ends = Vec::from_iter(voters.iter().map(|it| end(it.clock)));
        ends.sort_unstable();
        ends
    };
    let least = *sorted(|it| it.least).iter().nth_back(count / 2)?;
    let most = *sorted(|it| it.most).get(count / 2)?;
    Some(ClockLead { least, most })
}

fn fits(time: i64, bounds: ClockLead, slack: i64) -> bool {
    (bounds.least - slack..=bounds.most + slack).contains(&time)
}

fn moved_into(time: i64, bounds: ClockLead) -> i64 {
    if fits(time, bounds, SLACK) { time } else { time.max(bounds.least).min(bounds.most) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node is its clock in seconds, and letters: `c` checked at the time after `@` or else at its clock, `n` synchronized,
    /// `s` a shop, `x` in 1970, `w` read with a round trip of 8 s. `-` is an absent server. The first node decides.
    fn time_of(nodes: &str) -> Option<i64> {
        let number = |text: &str| text.trim_end_matches(char::is_alphabetic).parse::<i64>().unwrap() * 1000;
        let own_clock = number(nodes.split([' ', '@']).next().unwrap());
        let witness = |word: &str| {
            let (clock, time) = word.split_once('@').unwrap_or((word, word));
            let least = number(clock) - own_clock;
            let facts = ClockFacts {
                correction: number(time) - number(clock),
                is_checked: word.contains('c'),
                is_server: !word.contains('s'),
                is_synchronized: word.contains('n'),
            };
            let clock = ClockLead { least: least - 8000 * i64::from(word.contains('w')), most: least };
            ClockWitness { clock, is_possible: !word.contains('x'), facts }
        };
        let mut peers = Vec::from_iter(nodes.split(' ').filter(|word| *word != "-").map(witness));
        let absent = vec![None; nodes.split(' ').filter(|word| *word == "-").count()];
        let vote = TimeVote { me: peers.remove(0), peers, absent, drift_max: 60_000 };
        vote.correction().map(|correction| (own_clock + correction) / 1000)
    }

    #[test]
    fn a_wrong_clock_follows_the_others_and_moves_no_right_one() {
        for (nodes, time, story) in [
            ("50 0 0", Some(0), "one of three is ahead"),
            ("-3600n 0n 0n", Some(0), "or behind, whatever its kernel says"),
            ("0 50 0", Some(0), "the others stay"),
            ("9000 0c -", Some(0), "a node restarts with a wrong clock"),
            ("9000@0c 0c", Some(0), "one of two makes a step"),
            ("0c 9000@0c", Some(0), "and the other one stays"),
            ("9000@0c 9000@0c", Some(9000), "both make it"),
            ("9000@0c - -", Some(0), "a node that is cut off keeps its time"),
            ("0c 9000@0c 9000@0c - -", Some(0), "absent servers count against a move"),
            ("0 9000", None, "two new nodes stay in dispute"),
            ("0 50", None, "also by less than max_clock_drift"),
            ("-9000c 0c 0c", Some(0), "a suspended node follows two others"),
            ("-30c 0c", Some(0), "and one, within max_clock_drift"),
            ("0c 9000c", Some(0), "a steady node follows no single voter further"),
            ("0c 9000n 0c", Some(0), "not even the only synchronized one"),
            ("10@0c 9000n 10@0c", Some(0), "not even after it has followed that one a little"),
            ("0c 9000c 9000c 0c", Some(0), "nor one half of the voters"),
            ("0cn 9000 9000", Some(0), "only synchronized clocks vote"),
            ("9000 0n 9000", Some(0), "so two servers from one image follow one"),
            ("0 -9000s -9000s -9000s", None, "shops from one image do not move their hub"),
            ("-9000s 0", Some(0), "they follow it"),
            ("9000@0c 0cs 0cs", Some(0), "sound shops keep the time of a hub that leaps"),
            ("0s 9000@0c", Some(0), "and a new shop takes that time"),
            ("9000 0cs", Some(0), "and so does that hub after a restart"),
            ("0sn -3600", None, "a synchronized ship does not follow a hub that is not"),
            ("-3600 0sn", Some(0), "the hub follows it"),
            ("0c -99999x -99999x", Some(0), "clocks in 1970 have no vote"),
            ("-99999x 0", Some(0), "and follow any other"),
            ("0s 0cw", Some(0), "a slow line moves no right clock"),
            ("-50s 0cw", Some(-8), "and a wrong one only to its nearest end"),
        ] {
            assert_eq!(time_of(nodes), time, "{story}: {nodes}");
        }
    }
}
