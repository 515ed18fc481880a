//! The last conflicts that this node decided, so that people can ask why a value won.
//!
//! A row keeps the winner only. This table keeps the losing version without its value, and the rule that decided. It
//! is in memory: a restart clears it.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use crate::model::{Decision, Key, Version};
use crate::protocol::conflict::order;
use crate::protocol::wire::message::VoteCount;

/// Maximum number of keys. The key that was added first is dropped first.
pub const KEYS_MAX: usize = 4096;
/// Maximum number of decisions about one key.
pub const OF_KEY_MAX: usize = 8;

/// The decisions of one node.
#[derive(Debug, Default)]
pub struct Decisions {
    by_key: BTreeMap<Key, VecDeque<Decision>>,
    /// The keys in the order in which they were added.
    order: VecDeque<Key>,
}

impl Decisions {
    /// Notes that `winner` replaced `loser`, or that `loser` did not replace `winner`.
    pub fn note(&mut self, key: &Key, winner: &Version, loser: &Version) {
        let is_counted = |known: &VecDeque<Decision>| {
            known.iter().any(|it| it.winner.dot == winner.dot && it.loser.stamp == loser.stamp)
        };
        if winner.votes > 0 && self.by_key.get(key).is_some_and(is_counted) {
            return;
        }
        let is_one_write = winner.vote_winner == Some(loser.vote_winner.unwrap_or(loser.dot));
        match winner.votes {
            // One vote is a mark, or a tie. Neither has outvoted anything.
            1 if is_one_write => {}
            1 if loser.stamp == winner.stamp && winner.author_joined < loser.author_joined => {
                self.add(key, winner, loser, "older author");
            }
            _ => self.add(key, winner, loser, order::rule(winner, loser)),
        }
    }

    /// Notes the votes behind a vote result. A merge of the result knows only those of the winner.
    pub(crate) fn note_count(&mut self, VoteCount { key, winner, loser, is_tie }: &VoteCount) {
        if let Some(known) = self.by_key.get_mut(key) {
            known.retain(|it| it.winner.dot != winner.dot);
        }
        self.add(key, winner, loser, if *is_tie { "older author" } else { "votes" });
    }

    fn add(&mut self, key: &Key, winner: &Version, loser: &Version, rule: &'static str) {
        if !self.by_key.contains_key(key) {
            if self.order.len() >= KEYS_MAX {
                let oldest = self.order.pop_front().expect("the table is full");
                self.by_key.remove(&oldest);
            }
            self.order.push_back(key.clone());
        }
        let decisions = self.by_key.entry(key.clone()).or_default();
        decisions.push_back(Decision { winner: header(winner), loser: header(loser), rule: rule.into() });
        if decisions.len() > OF_KEY_MAX {
            decisions.pop_front();
        }
    }

    /// The decisions about a key, the latest first.
    pub fn of(&self, key: &Key) -> Vec<Decision> {
        self.by_key.get(key).into_iter().flatten().rev().cloned().collect()
    }
}

/// The version without its value.
pub(crate) fn header(version: &Version) -> Version {
    Version { value: Bytes::new(), ..version.clone() }
}

#[cfg(test)]
#[path = "decisions_tests.rs"]
mod tests;
