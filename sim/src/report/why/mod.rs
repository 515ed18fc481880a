//! Answers the question why a node shows a value at some moment of a run.
//!
//! The words about versions are those of [`reknit::internals::explain`]. A run also knows the messages that have brought them, and the faults
//! that keep others away.

mod decisions;
mod faults;
mod holdings;

use std::time::Duration;

use reknit::internals::explain::{self, FactsOfKey, ValueAccount};
use reknit::internals::model::{Key, Policies};

use super::key_log::{VersionArrival, wall_millis};
use super::recording::Recording;
use crate::check::version_names::seconds;
pub(crate) use decisions::DecisionTeller;
pub use holdings::holdings;

/// An answer names this many messages.
const MESSAGES_MAX: usize = 3;

/// `why NODE KEY [ELEMENT] [at=TIME]`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WhyQuestion {
    /// The name of the node.
    pub node: String,
    /// The key.
    pub key: Key,
    /// A field or member of its collection, or the value of an item.
    pub element: Option<Vec<u8>>,
    /// The moment; `None` for the end of the run.
    pub at: Option<Duration>,
}

/// A recorded run, as questions see it.
#[derive(Clone, Copy)]
pub struct Inquiry<'a> {
    recording: &'a Recording,
    policies: &'a Policies,
}

impl<'a> Inquiry<'a> {
    /// Prepares questions about a run so far.
    pub fn of(recording: &'a Recording) -> Inquiry<'a> {
        Inquiry { recording, policies: &recording.policies }
    }

    /// The answer for a run that has ended at `end`.
    ///
    /// # Errors
    /// The run has no such node or moment.
    pub fn answer(&self, question: &WhyQuestion, end: Duration) -> Result<String, String> {
        let WhyQuestion { node: name, key, element, at } = question;
        let names = &self.recording.names;
        let unknown = || {
            format!(
                "unknown node '{name}', {}",
                crate::suggest::instead(name, names.iter().map(String::as_str))
            )
        };
        let (node, at) =
            (names.iter().position(|known| known == name).ok_or_else(unknown)?, at.unwrap_or(end));
        if at > end {
            return Err(format!("the run ends at {}, before {}", time(end), time(at)));
        }
        if let Some(full) = self.recording.log.ends_at.filter(|full| *full <= at) {
            return Err(format!(
                "the run has too many changes; only those before {} are recorded",
                time(full)
            ));
        }
        let mut account = self.account(node, key, element.as_deref(), at);
        let subjects = Vec::from_iter(self.recording.log.subjects().iter().map(ToString::to_string));
        if !subjects.contains(&key.to_string()) {
            let near = crate::suggest::closest(&key.to_string(), subjects.iter().map(String::as_str))
                .map(|it| format!("; did you mean {it}?"));
            account.say("note", format!("no node ever has this key{}", near.unwrap_or_default()));
        }
        Ok(account.text(&format!("{name} at {}", time(at)), &key.to_string(), element.as_deref()))
    }

    pub(crate) fn facts(&self, node: usize, key: &Key, at: Duration) -> FactsOfKey {
        self.recording.log.facts(key, self.policies.of(key), node, at, self.recording.lead_at(node, at))
    }

    /// The result of a read at a node, and the reasons for it.
    pub fn account(&self, asked: usize, key: &Key, element: Option<&[u8]>, at: Duration) -> ValueAccount {
        let (log, names) = (&self.recording.log, &self.recording.names);
        let holders = Vec::from_iter((0..names.len()).filter(|node| log.is_holder(key, *node, at)));
        let running = holders.iter().find(|node| self.separation(asked, &[**node], at).is_none());
        if let Some(reason) = self.separation(asked, &holders, at).filter(|_| !holders.contains(&asked)) {
            let mut account = ValueAccount { shown: "unavailable".to_owned(), ..ValueAccount::default() };
            account.say("because", format!("it has no replica of the key, and {reason}"));
            return account;
        }
        let node = if holders.contains(&asked) { asked } else { running.copied().unwrap_or(asked) };
        let facts = self.facts(node, key, at);
        let mut account = explain::explain(&facts, element, &log.cast);
        let wall = wall_millis(at, self.recording.lead_at(node, at));
        if let Some(ahead) = log.pull(node, at, wall).filter(|_| account.rules.contains(&"deadline")) {
            let (author, time) = (log.cast.author(ahead), (log.cast.time)(ahead.stamp.millis));
            account.say(
                "clock",
                format!("a timestamp of {author} has moved the time of this node on to {time}"),
            );
        }
        for (arrival, _) in self.deliveries(node, key, &account, at).into_iter().take(MESSAGES_MAX) {
            let text = format!("by a {} from {} at {}", arrival.kind, names[arrival.from], time(arrival.at));
            account.say("brought", text);
        }
        let others = Vec::from_iter(
            holders.iter().filter(|other| **other != node).map(|other| (*other, self.facts(*other, key, at))),
        );
        let named = Vec::from_iter(others.iter().map(|(other, facts)| (names[*other].as_str(), facts)));
        let lacks = explain::lacks(&mut account, &facts, element, &named, &log.cast);
        self.blame(&mut account, node, key, lacks.first(), at);
        if node != asked {
            account.say(
                "asks",
                format!(
                    "a node that holds the key, since it has no replica; this is the answer of {}",
                    names[node]
                ),
            );
        }
        account
    }

    /// The messages that have brought the sources of an account, the latest first. Each comes with the key of its row.
    pub(crate) fn deliveries(
        &self,
        node: usize,
        key: &'a Key,
        account: &ValueAccount,
        at: Duration,
    ) -> Vec<(&'a VersionArrival, &'a Key)> {
        let log = &self.recording.log;
        let mut found = Vec::new();
        for (row_key, row) in log.family(key).filter_map(|(row, by_node)| Some((row, by_node.get(&node)?))) {
            let held = row.changes.iter().rfind(|(since, _)| *since <= at).map_or(&[][..], |(_, held)| held);
            for version in
                held.iter().map(|number| log.version(*number)).filter(|it| account.sources.contains(&it.dot))
            {
                // The result of a vote repeats a write that may have come earlier, or never.
                let is_it = |it: &&VersionArrival| {
                    it.at <= at && explain::write_id(log.version(it.version)) == explain::write_id(version)
                };
                found.extend(row.arrivals.iter().rfind(is_it).map(|arrival| (arrival, row_key)));
            }
        }
        found.sort_by_key(|(arrival, _)| std::cmp::Reverse(arrival.at));
        found
    }
}

fn time(at: Duration) -> String {
    seconds(at.as_millis() as u64)
}

#[cfg(test)]
mod tests;
