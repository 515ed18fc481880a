//! The sides of a timestamp collision or a fork: how many members had each of two writes first.

use std::time::Duration;

use crate::case::Case;
use crate::keys::Write;

/// The branches of writers that race count as one side if each receives the other's within this time.
const RACE_TIME_MAX: Duration = Duration::from_secs(3);

/// The certain facts about the sides of two concurrent writes.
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
    /// Whether a value must have won the vote against the only other one with its timestamp.
    pub fn wins_vote(&self, favourite: &'a Write, rival: &'a Write) -> bool {
        let facts = self.subject.facts;
        let may_tie = |put: &&Write| (put.stamps.0..=put.stamps.1).contains(&rival.stamps.0);
        let is_plain = facts.renewals.is_empty() && facts.string.adds.is_empty();
        if !is_plain || self.earlier(&facts.string.puts).filter(may_tie).count() != 2 {
            return false;
        }
        // A poll ends with a value that expires or is replaced before all votes are in.
        let may_end_early = self.may_expire(favourite, self.read.at) || self.may_expire(rival, self.read.at);
        let decides = |sides: Sides| {
            if self.cluster.settings.decides_by_age { sides.is_older } else { sides.is_larger() }
        };
        !may_end_early && self.sides(favourite, rival).is_some_and(decides)
    }

    /// Whether an edit is certainly on the network's branch, if only one other edit is concurrent with it.
    pub fn is_of_network(&self, edit: &'a Write, rival: &'a Write) -> bool {
        let Some(sides) = self.sides(edit, rival) else { return false };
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

    /// `None` unless the sides have [lasted](Case::has_lasting_sides).
    fn sides(&self, favourite: &'a Write, rival: &'a Write) -> Option<Sides> {
        let cluster = self.cluster;
        if !self.has_lasting_sides(&[favourite, rival]) {
            return None;
        }
        let arrival =
            |write: &Write, node: usize| cluster.network.earliest(write.at.node, write.at.began, node);
        let have_met = |at: Duration| {
            self.holds(favourite, rival.at.node, at) && self.holds(rival, favourite.at.node, at)
        };
        let mut own_min = 0;
        let mut rival_max = 0;
        let mut reached_in_time = 0;
        for node in self.members() {
            let rival_arrival = arrival(rival, node);
            let is_own = node == favourite.at.node
                || node != rival.at.node && self.holds(favourite, node, rival_arrival);
            let is_late = have_met(rival_arrival.min(arrival(favourite, node)));
            own_min += usize::from(is_own);
            rival_max += usize::from(!is_own && !is_late);
            reached_in_time += usize::from(
                node == rival.at.node || node != favourite.at.node && rival_arrival <= favourite.at.ended,
            );
        }
        // The nodes that have acknowledged the favourite had it first, unless the rival could reach them by then.
        let could_acknowledge = |node: usize| arrival(favourite, node) <= favourite.at.ended;
        let is_unreached = !could_acknowledge(rival.at.node) && reached_in_time == 1;
        if is_unreached && favourite.copies() > own_min {
            own_min = favourite.copies();
            rival_max = rival_max.min(self.members().count().saturating_sub(own_min));
        }
        Some(Sides { own_min, rival_max, is_older: cluster.is_older(favourite.at.node, rival.at.node) })
    }
}
