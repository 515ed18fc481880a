//! What one node knows about a key.

use std::collections::BTreeMap;

use crate::model::{Decision, Key, Policy, Version};

/// A key at one node and one moment.
#[derive(Clone, Debug)]
pub struct FactsOfKey {
    /// The key.
    pub key: Key,
    /// Its policy.
    pub policy: Policy,
    /// The time at the node, in milliseconds since 1970.
    pub millis: u64,
    /// The row of the key itself, and those of a collection under it.
    pub rows: BTreeMap<Key, RowFacts>,
}

/// One row at one node.
#[derive(Clone, Debug, Default)]
pub struct RowFacts {
    /// The stored versions, in the order of their dots.
    pub held: Vec<Version>,
    /// Further versions that the node has held or received.
    pub met: Vec<Version>,
    /// The decided polls: the two leading values of each, with their votes.
    pub polls: Vec<Decision>,
}

impl RowFacts {
    /// The facts of a running node, which remembers its last `decisions`.
    pub fn of_node(held: Vec<Version>, decisions: &[Decision]) -> RowFacts {
        let sides = decisions.iter().flat_map(|decision| [&decision.winner, &decision.loser]);
        let met = sides.filter(|version| held.iter().all(|it| it.dot != version.dot)).cloned().collect();
        // A stored mark has one vote, whatever the count was.
        let has_count = |version: &Version| version.votes > u16::from(version.vote_winner.is_some());
        let is_count =
            |it: &&Decision| it.winner.stamp == it.loser.stamp && it.winner.votes > 0 && has_count(&it.loser);
        RowFacts { met, polls: decisions.iter().filter(is_count).cloned().collect(), held }
    }
}
