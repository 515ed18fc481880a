//! Finds the decisions between concurrent versions while a run goes on.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::explain::{self, FactsOfKey, write_id};
use reknit::internals::model::{Key, Policy, Version};
use reknit::internals::protocol::conflict::order;

use super::Inquiry;
use crate::clocks::START_MILLIS;
use crate::report::writes::WORKLOAD;

/// Of the decisions of one moment, this many are told.
const AT_ONCE_MAX: usize = 3;
/// A row with more versions is not searched again after each change.
const VERSIONS_MAX: usize = 64;

/// Tells each decision once, at the first node that makes it.
#[derive(Debug, Default)]
pub(crate) struct DecisionTeller {
    told: BTreeSet<(Key, String)>,
}

impl DecisionTeller {
    /// The new decisions about these rows at `at`, each with its node.
    pub fn tell(
        &mut self,
        inquiry: Inquiry<'_>,
        rows: BTreeSet<(Key, usize)>,
        at: Duration,
    ) -> Vec<(usize, String)> {
        let mut lines = Vec::new();
        for (key, node) in
            rows.into_iter().filter(|(key, _)| !key.as_bytes().starts_with(WORKLOAD.as_bytes()))
        {
            for sentence in inquiry.decisions(&key, node, at) {
                if self.told.insert((key.clone(), sentence.clone())) {
                    let element = key.element().map(|(_, name)| format!("{} in ", explain::value_text(name)));
                    let subject = key.owner().unwrap_or_else(|| key.clone());
                    lines.push((
                        node,
                        format!("decides {}{subject}: {sentence}", element.unwrap_or_default()),
                    ));
                }
            }
        }
        if let Some(rest @ 2..) = lines.len().checked_sub(AT_ONCE_MAX) {
            let node = lines[AT_ONCE_MAX].0;
            lines.truncate(AT_ONCE_MAX);
            lines.push((node, format!("makes {rest} more decisions")));
        }
        lines
    }
}

impl Inquiry<'_> {
    fn decisions(&self, key: &Key, node: usize, at: Duration) -> Vec<String> {
        let log = &self.recording.log;
        let is_long = log
            .row(key, node)
            .and_then(|row| row.changes.last())
            .is_some_and(|(_, held)| held.len() > VERSIONS_MAX);
        // The rows with the deadline of a collection belong to one node each.
        if is_long || key.owner().is_some() && key.element().is_none() {
            return Vec::new();
        }
        let mut row = log.row_facts(key, node, at);
        let Some(winner) = order::greatest(&row.held) else { return Vec::new() };
        let known = self.known_to_author(key, winner);
        // A write that replaces what its node had is no conflict.
        row.met.retain(|version| !known.iter().any(|it| write_id(it) == write_id(version)));
        let policy = if key.owner().is_some() { Policy::Lww } else { self.policies.of(key) };
        let millis = START_MILLIS + at.as_millis() as u64;
        let facts = FactsOfKey { key: key.clone(), policy, millis, rows: [(key.clone(), row)].into() };
        explain::explain(&facts, None, &log.cast).decisions
    }

    /// The versions that the node of a write had met before it, directly or as earlier ones of other nodes.
    fn known_to_author(&self, key: &Key, write: &Version) -> Vec<Version> {
        let log = &self.recording.log;
        let author = self.recording.names.iter().position(|name| *name == log.cast.author(write));
        let at =
            log.cast.writes.get(&write_id(write)).map(|it| Duration::from_millis(it.millis - START_MILLIS));
        let Some((author, at)) = author.zip(at) else { return Vec::new() };
        let row = log.row_facts(key, author, at);
        let mut known =
            Vec::from_iter(row.held.into_iter().chain(row.met).filter(|it| write_id(it) != write_id(write)));
        // The versions that lost to one of these were told then.
        if let Some(latest) = order::greatest(&known).cloned() {
            let all = log
                .family(key)
                .flat_map(|(_, by_node)| by_node.values())
                .flat_map(|row| &row.changes)
                .flat_map(|(_, held)| held);
            known
                .extend(all.map(|number| log.version(*number)).filter(|it| it.stamp < latest.stamp).cloned());
        }
        known
    }
}
