//! COUNT: a counter ends with the sum of all acknowledged increments. An increment without an answer may count or not.
//!
//! Only keys that no client writes or deletes as a whole are judged. Their increments must be positive, so that the
//! value has an upper and a lower bound.

use std::collections::BTreeMap;

use reknit::internals::model::{Key, Policies, Policy, Reply, Request};
use reknit::internals::protocol::conflict::view;

use super::dump::Dump;
use super::promises::COUNT;
use super::violation::Finding;

/// Stands for all nodes that have dropped their replica. No node has this name.
const HANDED_OFF: &str = "";

/// Checks all keys under policy `counter`.
#[derive(Debug, Default)]
pub struct CounterChecker {
    policies: Policies,
    keys: BTreeMap<Key, CounterFacts>,
    /// Whether a node left or was removed, or others believed so. Increments that only this node had may be lost.
    had_departure: bool,
    had_disk_loss: bool,
    /// Increments without an answer, by operation.
    open: BTreeMap<u64, Increment>,
}

#[derive(Clone, Debug)]
struct Increment {
    node: String,
    key: Key,
    delta: i128,
}

#[derive(Debug, Default)]
struct CounterFacts {
    /// The sum of the increments that each node has acknowledged.
    acked: BTreeMap<String, i128>,
    /// The sum of the acknowledged increments that were lost with disks.
    lost: i128,
    /// The sum of all increments that may have been carried out.
    submitted: i128,
    /// Whether a client has written or deleted the whole value.
    is_reset: bool,
}

impl CounterChecker {
    /// Sets which keys are counters.
    pub fn set_policies(&mut self, policies: Policies) {
        self.policies = policies;
    }

    /// Whether a key is a counter.
    pub fn applies_to(&self, key: &Key) -> bool {
        self.policies.of(key) == Policy::Counter
    }

    /// A client submits a request.
    pub fn submitted(&mut self, op: u64, node: &str, request: &Request) {
        match request {
            Request::Add { key, delta, .. } => {
                self.keys.entry(key.clone()).or_default().submitted += i128::from(*delta);
                let increment =
                    Increment { node: node.to_owned(), key: key.clone(), delta: i128::from(*delta) };
                self.open.insert(op, increment);
            }
            Request::Put { key, .. } | Request::Delete { key, .. } => {
                self.keys.entry(key.clone()).or_default().is_reset = true;
            }
            _ => {}
        }
    }

    /// A node answers a request. Returns whether it was an increment.
    pub fn answered(&mut self, op: u64, reply: &Reply) -> bool {
        let Some(Increment { node, key, delta }) = self.open.remove(&op) else { return false };
        let facts = self.keys.entry(key).or_default();
        match reply {
            Reply::Refused(_) => facts.submitted -= delta,
            _ => *facts.acked.entry(node).or_default() += delta,
        }
        true
    }

    /// A disk was replaced and now has `records`. Increments that neither it nor any other disk has are lost.
    pub fn disk_replaced(&mut self, records: &Dump, others: &[(&str, Dump)]) {
        self.had_disk_loss = true;
        self.count_lost(&others.iter().map(|(_, disk)| disk).chain([records]));
    }

    fn count_lost<'a>(&mut self, disks: &(impl Iterator<Item = &'a Dump> + Clone)) {
        for (key, facts) in &mut self.keys {
            let found = value(key, disks.clone());
            let acked: i128 = facts.acked.values().sum();
            let unanswered = facts.submitted - acked;
            facts.lost = facts.lost.max(acked - (found - unanswered));
        }
    }

    /// A node has dropped its replica. The `others` must have the increments that it acknowledged, unless a disk was lost:
    /// its confirmation may still have been on the way.
    pub(crate) fn handed_off(&mut self, node: &str, others: &[(&str, Dump)]) {
        if self.had_disk_loss {
            self.count_lost(&others.iter().map(|(_, disk)| disk));
        }
        for facts in self.keys.values_mut() {
            let sum = facts.acked.remove(node).unwrap_or_default();
            *facts.acked.entry(HANDED_OFF.to_owned()).or_default() += sum;
        }
    }

    /// A node left the cluster or was removed, or others believe so.
    pub fn departed(&mut self) {
        self.had_departure = true;
    }

    /// Checks the counters of all nodes that had the time to converge.
    pub fn judge_cluster(&self, running: &BTreeMap<String, Dump>) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (key, facts) in self.keys.iter().filter(|(_, facts)| !facts.is_reset) {
            let acked =
                facts.acked.iter().filter(|(node, _)| *node == HANDED_OFF || running.contains_key(*node));
            let acked = acked.map(|(_, sum)| sum).sum::<i128>();
            // A resync may have orphaned increments that only a stale member had.
            let has_orphans =
                running.values().flat_map(|disk| &disk.orphans).any(|(orphaned, _)| orphaned == key);
            let least = if has_orphans || self.had_departure { 0 } else { (acked - facts.lost).max(0) };
            for (node, disk) in running {
                let found = value(key, [disk].into_iter());
                if !(least..=facts.submitted).contains(&found) {
                    let text = format!("{node} counts {found}, not {least} to {}", facts.submitted);
                    findings.push(Finding::of_key(COUNT, key, text));
                }
            }
        }
        findings
    }
}

/// The value of a counter, from the versions on these disks.
fn value<'a>(key: &Key, disks: impl Iterator<Item = &'a Dump>) -> i128 {
    let versions: Vec<_> = disks.filter_map(|disk| disk.get(key)).flatten().cloned().collect();
    let shown = view::shown(Policy::Counter, &versions, 0);
    shown.and_then(|version| std::str::from_utf8(&version.value).ok()?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
#[path = "counters_tests.rs"]
mod tests;
