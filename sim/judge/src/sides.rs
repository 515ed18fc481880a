//! The sides of a timestamp collision or a fork: how many members had each of several concurrent writes first.

use std::time::Duration;

use crate::case::Case;
use crate::history::Policy;
use crate::keys::Write;
use crate::network::NEVER;

/// The branches of writers that race count as one side if each receives the other's within this time.
const RACE_TIME_MAX: Duration = Duration::from_secs(3);

/// The certain facts about two sides.
#[derive(Clone, Copy)]
struct Sides {
    /// The least number of members that had the favourite first.
    own_min: usize,
    /// The greatest number of members that had its rival first.
    rival_max: usize,
    /// Whether the author of the favourite has joined the cluster earlier.
    is_older: bool,
}

impl Sides {
    /// The larger side wins, and the older author wins a tie.
    fn is_larger(self) -> bool {
        self.own_min > self.rival_max || self.own_min == self.rival_max && self.is_older
    }
}

impl<'a> Case<'a> {
    /// Whether the value of `rival` must have lost the vote on its timestamp, because that of `favourite` had more votes.
    pub fn wins_vote(&self, favourite: &'a Write, rival: &'a Write) -> bool {
        let facts = self.subject.facts;
        let may_tie = |put: &&Write| (put.stamps.0..=put.stamps.1).contains(&rival.stamps.0);
        let tied = Vec::from_iter(self.earlier(&facts.string.puts).filter(may_tie));
        let is_plain = facts.renewals.is_empty() && facts.string.adds.is_empty();
        // A poll ends with a value that expires or is replaced before all votes are in.
        let is_voted_on = |put: &&Write| put.stamp().is_some() && !self.may_expire(put, self.read.at);
        if favourite.value() == rival.value() || !is_plain || !tied.iter().all(is_voted_on) {
            return false;
        }
        let decides = |sides: Sides| {
            if self.cluster.settings.decides_by_age { sides.is_older } else { sides.is_larger() }
        };
        self.sides(favourite, rival, &tied).is_some_and(decides)
    }

    /// Whether an edit is certainly on the network's branch, if only one other edit is concurrent with it.
    pub fn is_of_network(&self, edit: &'a Write, rival: &'a Write) -> bool {
        let Some(sides) = self.sides(edit, rival, &[edit, rival]) else { return false };
        if self.cluster.settings.decides_by_age {
            return sides.is_older;
        }
        sides.is_larger()
    }

    /// Whether two edits have raced on one side, and most members had both before their only rival could arrive.
    pub fn are_of_network(&self, racers: [&'a Write; 2], rival: &'a Write) -> bool {
        let [one, other] = racers;
        let began = one.at.began.min(other.at.began);
        let end_of_race = began + RACE_TIME_MAX;
        let have_raced = self.cluster.network.were_steady([one.at.node, other.at.node], began, end_of_race)
            && self.holds(one, other.at.node, end_of_race)
            && self.holds(other, one.at.node, end_of_race);
        let had_both = |node: &usize| {
            let arrival = self.cluster.network.earliest(rival.at.node, rival.at.began, *node);
            racers.iter().all(|racer| self.holds(racer, *node, arrival))
        };
        have_raced
            && !self.cluster.settings.decides_by_age
            && self.has_lasting_sides(&[one, other, rival])
            && 2 * self.members().filter(had_both).count() > self.members().count()
    }

    fn members(&self) -> impl Iterator<Item = usize> {
        (0..self.cluster.nodes.len()).filter(|node| !self.cluster.nodes[*node].starts.is_empty())
    }

    /// Whether the read is final, and all members have held the key, stayed and kept their disks.
    fn has_lasting_sides(&self, writes: &[&Write]) -> bool {
        let has_stayed = self.members().map(|node| &self.cluster.nodes[node]).all(|life| {
            life.is_final_member
                && !life.was_outsider_by(self.read.at.ended)
                && life.losses_of(self.subject.key).next().is_none()
        });
        let were_local = writes.iter().all(|write| !self.is_placed(write.at));
        self.is_final() && has_stayed && were_local && self.cluster.is_everywhere(self.subject.key)
    }

    /// Compares two of `all` concurrent writes. In a vote, equal values are one side. `None` unless the sides have
    /// [lasted](Case::has_lasting_sides).
    fn sides(&self, favourite: &'a Write, rival: &'a Write, all: &[&'a Write]) -> Option<Sides> {
        if !self.has_lasting_sides(all) {
            return None;
        }
        let is_fork = matches!(self.subject.policy, Policy::History(_));
        let has_equal =
            |one: &&Write| all.iter().any(|other| other.at != one.at && other.value() == one.value());
        if self.cluster.settings.may_split_votes && !is_fork && all.iter().any(has_equal) {
            return None;
        }
        let side_of = |leader: &Write| -> (Vec<&Write>, Vec<&Write>) {
            all.iter().partition(|write| write.at == leader.at || !is_fork && write.value() == leader.value())
        };
        let (own, against_own) = side_of(favourite);
        let (rivals, against_rivals) = side_of(rival);
        let is_late = |node: usize| {
            let first = self.first_arrival(all, node);
            all.iter().all(|one| all.iter().all(|other| self.holds(one, other.at.node, first)))
        };
        let may_be_for_rival =
            |node: &usize| !self.had_first(*node, &against_rivals, &rivals) && !is_late(*node);
        let mut own_min = self.members().filter(|node| self.had_first(*node, &own, &against_own)).count();
        let mut rival_max = self.members().filter(may_be_for_rival).count();
        // The nodes that have acknowledged the favourite had it first, unless another write could reach them by then.
        let is_unreached = |node: usize| self.first_arrival(&against_own, node) > favourite.at.ended;
        let could_acknowledge = |node: &usize| self.first_arrival(&[favourite], *node) <= favourite.at.ended;
        if self
            .members()
            .filter(could_acknowledge)
            .all(|node| node == favourite.at.node || is_unreached(node))
        {
            own_min = own_min.max(favourite.copies());
            rival_max = rival_max.min(self.members().count().saturating_sub(own_min));
        }
        let is_older = rivals.iter().all(|rival| self.cluster.is_older(favourite.at.node, rival.at.node));
        Some(Sides { own_min, rival_max, is_older })
    }

    /// Whether a node certainly had one of the `early` writes before any of the `late` ones. An author has its own one first.
    fn had_first(&self, node: usize, early: &[&'a Write], late: &[&'a Write]) -> bool {
        let has_written = |writes: &[&Write]| writes.iter().any(|write| write.at.node == node);
        let before = self.first_arrival(late, node);
        !has_written(late)
            && (has_written(early) || early.iter().any(|write| self.holds(write, node, before)))
    }

    /// The earliest time at which one of these writes can be at a node.
    fn first_arrival(&self, writes: &[&Write], node: usize) -> Duration {
        let arrival = |write: &&Write| self.cluster.network.earliest(write.at.node, write.at.began, node);
        writes.iter().map(arrival).min().unwrap_or(NEVER)
    }
}
