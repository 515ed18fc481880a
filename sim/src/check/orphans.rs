//! DUR: a resync orphans a version only if a client may have deleted its own key later, or given it a deadline.
//!
//! Deletes that an aged disk has garbage-collected have left no evidence. They excuse the versions before them.

use std::collections::BTreeMap;

use reknit::internals::model::{Key, Lifetime, Refusal, Reply, Request, Stamp, Version};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::conflict::history::misses_deletes_from;

use super::promises::DUR;
use super::{Dump, Finding};

/// The deletes of a run.
#[derive(Debug, Default)]
pub(crate) struct OrphanChecker {
    /// The keys of deletes and deadlines whose timestamps are unknown, by operation.
    undated: BTreeMap<u64, Vec<Key>>,
    /// The latest timestamp of the other ones, by key.
    latest: BTreeMap<Key, Stamp>,
    /// The latest timestamp that a node has collected without evidence.
    unrecorded: Stamp,
}

impl OrphanChecker {
    /// A client sends a request.
    pub(crate) fn invoked(&mut self, op: u64, request: &Request) {
        let keys = match request {
            Request::Delete { key, .. } | Request::Put { key, ttl: Some(_), .. } => vec![key.clone()],
            Request::Add { key, lifetime, .. }
            | Request::AddDecimal { key, lifetime, .. }
            | Request::Expire { key, lifetime, .. }
                if *lifetime != Lifetime::Keep =>
            {
                vec![key.clone()]
            }
            Request::Expire { key, .. } => vec![key.clone()],
            Request::Atomic { steps } => steps.iter().map(|step| step.key.clone()).collect(),
            _ => return,
        };
        self.undated.insert(op, keys);
    }

    /// A node answers a request. Not for counters: the collector gives their deletes new timestamps.
    pub(crate) fn answered(&mut self, op: u64, reply: &Reply) {
        let (Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. })) = reply else {
            return;
        };
        for key in self.undated.remove(&op).unwrap_or_default() {
            let latest = self.latest.entry(key).or_default();
            *latest = id.stamp.max(*latest);
        }
    }

    /// A node sends a message.
    pub(crate) fn sent(&mut self, message: &Message) {
        if let Message::Evidence(part) = message {
            self.unrecorded = self.unrecorded.max(part.unrecorded);
        }
    }

    /// Judges the orphaned versions on a disk.
    pub(crate) fn judge_dump(&self, disk: &Dump) -> Vec<Finding> {
        let is_excused = |key: &Key, stamp: Stamp| {
            stamp <= self.unrecorded && self.unrecorded != Stamp::default()
                || self.latest.get(key).is_some_and(|latest| stamp <= *latest)
                || self.undated.values().any(|keys| keys.contains(key))
        };
        // A first patch is older than each delete that it has missed, whatever its time.
        let time_of = |version: &Version| misses_deletes_from(version).unwrap_or(version.stamp);
        let wrong = disk.orphans.iter().filter(|(key, version)| !is_excused(key, time_of(version)));
        let text = |stamp| format!("orphaned the version @{stamp}, although nobody deleted its key later");
        wrong.map(|(key, version)| Finding::of_key(DUR, key, text(version.stamp))).collect()
    }
}
