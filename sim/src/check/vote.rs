//! VOTE: the number of votes on a timestamp collision is limited.
//!
//! A member confirms a value only against a rival, and at most once against each. This bounds the number of vote results
//! under each timestamp of a key. The referee judges the winner. Each import, backup or clone that
//! brings a vote result back may add one copy with a new dot, without a vote. So may each resync after a removed member has
//! brought one with a retired origin.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Dot, Version};

use super::Dump;
use super::facts::{Facts, KeyNo};

/// The versions of a key that have one timestamp.
#[derive(Default)]
struct CollisionVotes {
    values: BTreeSet<Dot>,
    vote_results: usize,
    /// The results with one vote. Each member may write one for each leader before its poll.
    marks: usize,
}

impl CollisionVotes {
    fn add_result(&mut self, votes: u16) {
        match votes {
            0 => {}
            1 => self.marks += 1,
            _ => self.vote_results += 1,
        }
    }
}

/// Records the vote results of a disk that has replaced another one.
pub(crate) fn disk_replaced(facts: &mut Facts, disk: &Dump) {
    for (key, versions) in &disk.rows {
        for result in versions.iter().filter(|version| version.votes > 0) {
            facts.returned_votes.entry(key.clone()).or_default().push(result.clone());
        }
    }
}

/// Checks the vote results of a key.
pub fn judge(facts: &Facts, key: KeyNo) -> Option<String> {
    let mut collisions: BTreeMap<(u64, u16), CollisionVotes> = BTreeMap::new();
    let mut copied = facts.returned_votes.get(&facts.key(key).key).cloned().unwrap_or_default();
    for &version in &facts.key(key).versions {
        let rank = facts.rank(version);
        let collision = collisions.entry(rank.stamp).or_default();
        let known = facts.version(version);
        // The winning value may never have been observed itself. Then only the vote result names it.
        let winner = known.content.as_ref().and_then(|content| content.vote_winner);
        let is_value = rank.votes == 0 && !rank.tombstone;
        collision.values.extend(is_value.then_some(known.dot).or(winner));
        match known.content.as_ref().filter(|_| rank.votes > 0) {
            Some(result) if take_original(&mut copied, result) => {}
            Some(result) => {
                collision.add_result(rank.votes);
                copied.extend(std::iter::repeat_n(result.clone(), facts.resyncs_since_return.unwrap_or(0)));
            }
            None => collision.add_result(rank.votes),
        }
    }
    // The losing value may never have been observed either. Then only the request for the vote names it.
    let known: BTreeSet<Dot> =
        facts.key(key).versions.iter().map(|version| facts.version(*version).dot).collect();
    for collision in collisions.values_mut() {
        let pairs =
            facts.key(key).voted.iter().filter(|pair| pair.iter().any(|dot| collision.values.contains(dot)));
        let unobserved: Vec<Dot> = pairs.flatten().copied().filter(|dot| !known.contains(dot)).collect();
        collision.values.extend(unobserved);
    }
    let nodes = facts.node_numbers().count();
    let (stamp, CollisionVotes { values, vote_results, marks }) =
        collisions.into_iter().find(|(_, collision)| {
            let values = collision.values.len();
            collision.vote_results > nodes * values.saturating_sub(1) || collision.marks > nodes * values
        })?;
    let (values, vote_results) = (values.len(), vote_results + marks);
    Some(format!(
        "{vote_results} vote results for {values} values with the timestamp {}.{}",
        stamp.0, stamp.1
    ))
}

/// Removes one version that differs from `new` only in its dot. Returns whether there was one.
fn take_original(copied: &mut Vec<Version>, new: &Version) -> bool {
    let is_original = |old: &Version| old.dot != new.dot && *new == Version { dot: new.dot, ..old.clone() };
    copied.iter().position(is_original).map(|at| copied.remove(at)).is_some()
}
