//! A node with an empty disk cannot tell a new cluster from one that it has not reached yet.
//!
//! It *seeks* its cluster until it meets a member of a quorum. Meanwhile it is a copy, and calls no key absent. It gives up the search
//! only if nobody can be left to have data. As in Cassandra, only a node that is among its own seed nodes may do so without an answer
//! from the others. Such a node first *listens*, because it may be a seed node that has lost its disk: its members then dial it.

use super::*;

/// The number of probe intervals for which a node listens. Members ping a seed node that is down in each of them, and their connections
/// retry within a second.
const LISTENING_PROBES: u32 = 6;

/// The search of a node for its cluster.
#[derive(Debug)]
pub(super) struct Search {
    started: Instant,
    is_own_seed: bool,
    /// Whether the node still seeks. It then has no majority, and keeps its level.
    pub(super) is_on: bool,
    /// The nodes that have answered at seed addresses. A seed address need not be the advertised one.
    found: BTreeMap<Address, NodeId>,
}

impl Search {
    pub(super) fn new(me: &Member, seeds: &[Address], now: Now) -> Search {
        Search {
            started: now.mono,
            is_own_seed: seeds.contains(&me.address),
            is_on: false,
            found: BTreeMap::new(),
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct SeedFacts {
    /// It has seed nodes other than itself.
    has_others: bool,
    /// Each of these is in its member table.
    has_met_others: bool,
    is_own_seed: bool,
    has_listened: bool,
}

/// Whether the seed nodes can tell of no further member. Nodes that name only each other found their cluster once all have met.
fn has_asked_seeds(seeds: SeedFacts) -> bool {
    let has_met_all = seeds.has_others && seeds.has_met_others;
    let may_found_alone = seeds.is_own_seed || !seeds.has_others;
    has_met_all || may_found_alone && seeds.has_listened
}

impl Membership {
    /// Notes the node that has answered at a seed address, which may be this one.
    pub(crate) fn on_seed_found(&mut self, seed: Address, id: NodeId) {
        self.search.is_own_seed |= id == self.me.id;
        self.search.found.insert(seed, id);
    }

    pub(crate) fn set_seeking(&mut self, is_seeking: bool) {
        self.search.is_on = is_seeking;
    }

    /// Whether any known node is or was a member of a quorum. The cluster has then been founded.
    pub(crate) fn knows_quorum(&self) -> bool {
        self.others().chain([&self.me]).any(|member| member.quorum != QuorumState::Outside)
    }

    /// The time after its start for which a node listens.
    pub(crate) fn listening_time(&self) -> Duration {
        self.timing.probe_interval * LISTENING_PROBES
    }

    /// The end of the time in which this node is alone, and may still turn out to be a member of a cluster that has lost it.
    pub(crate) fn listens_until(&self, now: Instant) -> Option<Instant> {
        let end = self.search.started + self.listening_time();
        (now < end && self.count() == 1 && !self.knows_quorum()).then_some(end)
    }

    /// Whether this node knows all members of which its seed nodes can tell.
    pub(crate) fn has_asked_seeds(&self, now: Instant) -> bool {
        let is_met = |seed: &Address| {
            self.search.found.get(seed).is_some_and(|id| *id == self.me.id || self.peers.contains_key(id))
        };
        let is_own = |seed: &Address| self.search.found.get(seed) == Some(&self.me.id);
        has_asked_seeds(SeedFacts {
            has_others: !self.joining.seeds().iter().all(is_own),
            has_met_others: self.seeds_without(|_| true).iter().all(is_met),
            is_own_seed: self.search.is_own_seed,
            has_listened: now.since(self.search.started) >= self.listening_time(),
        })
    }

    /// Pings the seed nodes that are down, so that one with a new disk hears of its cluster while it listens.
    pub(super) fn ping_lost_seeds(&mut self, own_seen: u64, out: &mut Outbox) {
        let is_seed = |member: &Member| self.joining.seeds().contains(&member.address);
        let lost = self.others().filter(|member| member.state == MemberState::Down && is_seed(member));
        // Far and metered links have their own pace.
        let links = &out.links;
        let is_near =
            |id: &NodeId| !links.is_metered_here() && !links.is_far(id) && links.ping_interval(id).is_none();
        let targets = Vec::from_iter(lost.map(|member| member.id.clone()).filter(is_near));
        for id in targets {
            self.ping(&id, 0, own_seen, out);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_among_its_own_seed_nodes_stops_waiting_for_the_others() {
        let new = SeedFacts { has_others: true, ..SeedFacts::default() };
        let only_seed = SeedFacts { is_own_seed: true, has_met_others: true, ..SeedFacts::default() };
        for (seeds, expected) in [
            (new, false),
            (SeedFacts { has_listened: true, ..new }, false),
            (SeedFacts { has_met_others: true, ..new }, true),
            (SeedFacts { is_own_seed: true, ..new }, false),
            (SeedFacts { is_own_seed: true, has_listened: true, ..new }, true),
            (only_seed, false),
            (SeedFacts { has_listened: true, ..only_seed }, true),
            (SeedFacts { has_listened: true, is_own_seed: false, ..only_seed }, true),
        ] {
            assert_eq!(has_asked_seeds(seeds), expected, "{seeds:?}");
        }
    }
}
