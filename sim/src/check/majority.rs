//! MAJ: a majority read returns every write that a majority had acknowledged before, or a later one.
//!
//! This is judged only once all first members of the cluster count for majorities, and no longer after a disk was replaced
//! or a member was removed. That excuses no read: the judge and the referee go on, and look at each one by itself.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Ack, Key, Reply, Request, Stamp};

use super::Finding;
use super::promises::MAJ;

/// The majority writes and reads of a run, on keys under the default conflict policy.
#[derive(Debug, Default)]
pub struct MajorityChecker {
    /// Number of nodes that form the cluster.
    size: usize,
    counted: BTreeSet<String>,
    founders: usize,
    /// Whether clusters that were founded separately have yet to meet.
    is_divided: bool,
    is_over: bool,
    open_writes: BTreeMap<u64, Key>,
    /// The latest timestamp of each key that a majority has acknowledged.
    acked: BTreeMap<Key, Stamp>,
    /// Open reads, with the timestamp that they must reach.
    open_reads: BTreeMap<u64, (Key, Stamp)>,
    /// Keys that may have no value at the end.
    may_be_gone: BTreeSet<Key>,
}

impl MajorityChecker {
    /// Sets the number of nodes that form the cluster.
    pub fn set_size(&mut self, size: usize) {
        self.size = size;
    }

    /// A node logs an event.
    pub fn logged(&mut self, node: &str, event: &str) {
        match event {
            "quorum-founded" | "quorum-founded-alone" => {
                self.founders += 1;
                self.counted.insert(node.to_owned());
            }
            "quorum-joined" => drop(self.counted.insert(node.to_owned())),
            _ => {}
        }
    }

    /// A disk was replaced, or a member was removed.
    pub fn end(&mut self) {
        self.is_over = true;
    }

    /// A second cluster was founded. Each has its own majorities, so no write so far is owed.
    pub(crate) fn divide(&mut self) {
        self.is_divided = true;
        self.acked.clear();
        self.open_writes.clear();
        self.open_reads.clear();
    }

    /// All nodes know each other. Writes that begin from now on are owed again. `is_whole_cluster`: this is no partition.
    pub(crate) fn reunite(&mut self, is_whole_cluster: bool) {
        if std::mem::take(&mut self.is_divided) {
            self.open_writes.clear();
            self.founders = if is_whole_cluster { 1 } else { self.founders };
        }
    }

    /// A copy of the writes of a key so far is lost. Later writes are judged again.
    pub(crate) fn record_corrupted(&mut self, key: &Key) {
        self.acked.remove(key);
        self.open_writes.retain(|_, written| written != key);
        self.open_reads.retain(|_, (read, _)| read != key);
    }

    fn is_formed(&self) -> bool {
        !self.is_divided && self.founders == 1 && self.counted.len() >= self.size
    }

    /// A client sends a request.
    pub fn invoked(&mut self, op: u64, request: &Request) {
        match request {
            Request::Read { key, asked: Ack::Majority, .. } => {
                if let Some(stamp) = self.acked.get(key) {
                    self.open_reads.insert(op, (key.clone(), *stamp));
                }
            }
            Request::Delete { key, .. } | Request::Put { key, ttl: Some(_), .. } => {
                self.may_be_gone.insert(key.clone());
            }
            _ => {}
        }
        if let Request::Put { key, ack: Ack::Majority, .. }
        | Request::Delete { key, ack: Ack::Majority, .. } = request
        {
            self.open_writes.insert(op, key.clone());
        }
    }

    /// A node replies. Judges the reply to a majority read.
    pub fn answered(&mut self, op: u64, reply: &Reply) -> Option<Finding> {
        if let (Some(key), Reply::Written { id, .. }) = (self.open_writes.remove(&op), reply) {
            if self.is_formed() && !self.is_over {
                let latest = self.acked.entry(key).or_default();
                *latest = id.stamp.max(*latest);
            }
            return None;
        }
        let (key, wanted) = self.open_reads.remove(&op).filter(|_| !self.is_over)?;
        let text = match reply {
            Reply::Value(Some(found)) if found.stamp < wanted => {
                format!("a majority read returned the write of {}", found.stamp)
            }
            Reply::Value(None) if !self.may_be_gone.contains(&key) => {
                "a majority read returned no value".to_owned()
            }
            _ => return None,
        };
        let text = format!("{text}, although a majority had acknowledged the write of {wanted}");
        Some(Finding::of_key(MAJ, &key, text))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use reknit::internals::model::{Condition, Dot, Origin, VersionId};

    use super::*;

    fn stamp(millis: u64) -> Stamp {
        Stamp { millis, counter: 0 }
    }

    /// The violated promise, if a majority acknowledges a write and a majority read then returns no value.
    fn judge(events: &[(&str, &str)], is_over: bool) -> Option<&'static str> {
        let mut checker = MajorityChecker::default();
        checker.set_size(2);
        events.iter().for_each(|(node, event)| checker.logged(node, event));
        let (key, timeout) = (Key::from_path("k").unwrap(), Duration::ZERO);
        checker.invoked(
            1,
            &Request::Put {
                key: key.clone(),
                value: "v".into(),
                content_type: String::new(),
                ttl: None,
                condition: Condition::None,
                ack: Ack::Majority,
                timeout,
            },
        );
        let id =
            VersionId { dot: Dot { origin: Origin(1), seq: 1 }, stamp: stamp(5), uuid: Default::default() };
        checker.answered(1, &Reply::Written { id, acked: 2 });
        if is_over {
            checker.end();
        }
        checker.invoked(2, &Request::Read { key, asked: Ack::Majority, timeout });
        checker.answered(2, &Reply::Value(None)).map(|finding| finding.code)
    }

    #[test]
    fn a_majority_read_must_not_miss_a_majority_write() {
        let formed = [("a", "quorum-founded"), ("b", "quorum-joined")];

        assert_eq!(judge(&formed, false), Some("MAJ"));
        assert_eq!(judge(&formed[..1], false), None, "the cluster is still forming");
        assert_eq!(judge(&formed, true), None, "a disk was replaced");
    }
}
