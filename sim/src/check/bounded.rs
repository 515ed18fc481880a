//! BOUNDED: the state and the messages of a node stay small, however old the cluster is.
//!
//! A world measures all disks at regular intervals. A long run fails if a table has grown from the second quarter of
//! its time to the last one, although the scenario repeats the same load throughout.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Bounds, Entry};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::replication::push::size;
use reknit::internals::protocol::wire::message::Data;

use super::promises::BOUNDED;
use super::{Dump, Finding};

/// Number of measurements in the timeline of a run.
const SAMPLES: u32 = 64;
/// Runs with a shorter timeline are too short to judge growth.
pub(crate) const JUDGED_FROM: Duration = Duration::from_secs(24 * 3600);
/// Growth that is always allowed, in bytes.
const SLACK_BYTES: u64 = 1024;
/// The bytes of one origin in a table of dots, or in the two sets that a node keeps about a peer.
const ORIGIN_BYTES: u64 = 64;

/// The sizes of one run.
#[derive(Debug)]
pub struct Sizes {
    timeline: Duration,
    next_sample: Duration,
    /// Number of measured moments.
    samples: u32,
    /// The greatest size of each table in each quarter of the timeline, in bytes.
    quarters: BTreeMap<String, [u64; 4]>,
    /// The largest message of each kind, in bytes.
    messages: BTreeMap<&'static str, u64>,
    /// The restarts of a run that has too few for a retirement of origins, and the number of its nodes.
    unretired: (u64, u64),
}

impl Sizes {
    /// No sizes yet.
    pub fn new(timeline: Duration) -> Sizes {
        Sizes {
            timeline,
            next_sample: timeline / SAMPLES,
            samples: 0,
            quarters: BTreeMap::new(),
            messages: BTreeMap::new(),
            unretired: (0, 0),
        }
    }

    /// Sets of dots grow with each restart until they have more origins than `bounds` allows.
    pub(crate) fn with_restarts(self, restarts: usize, nodes: usize, bounds: &Bounds) -> Sizes {
        let restarts = if nodes + restarts <= bounds.origins { restarts } else { 0 };
        Sizes { unretired: (restarts as u64, nodes as u64), ..self }
    }

    fn slack(&self, table: &str) -> u64 {
        let (restarts, nodes) = self.unretired;
        let copies = match table {
            "Seen" | "Collected" => 1,
            "Meta" => nodes,
            _ => 0,
        };
        SLACK_BYTES + copies * restarts * ORIGIN_BYTES
    }

    /// Whether the disks have to be measured now. Counts the measurement.
    pub fn is_due(&mut self, at: Duration) -> bool {
        if at < self.next_sample || self.samples >= SAMPLES {
            return false;
        }
        while self.next_sample <= at && self.samples < SAMPLES {
            self.samples += 1;
            self.next_sample = self.timeline * (self.samples + 1) / SAMPLES;
        }
        true
    }

    /// Adds the size of one table on one disk.
    pub fn measured(&mut self, table: String, bytes: u64) {
        let quarter = (self.samples.saturating_sub(1) * 4 / SAMPLES).min(3) as usize;
        let largest = &mut self.quarters.entry(table).or_default()[quarter];
        *largest = bytes.max(*largest);
    }

    /// Adds the size of an encoded message.
    pub fn sent(&mut self, kind: &'static str, bytes: u64) {
        let largest = self.messages.entry(kind).or_default();
        *largest = bytes.max(*largest);
    }

    /// The tables that grew although the load stayed the same.
    pub fn judge(&self) -> Vec<Finding> {
        if self.timeline < JUDGED_FROM {
            return Vec::new();
        }
        let has_grown = |table, [_, early, _, late]: &[u64; 4]| *late > early / 2 * 3 + self.slack(table);
        let grown = self.quarters.iter().filter(|(table, quarters)| has_grown(table, quarters));
        let text = |(table, [_, early, _, late]): (&String, &[u64; 4])| {
            format!("table {table} grew from {early} to {late} bytes under the same load")
        };
        grown.map(|grown| Finding::new(BOUNDED, text(grown))).collect()
    }

    /// The largest size of each table and message, in bytes.
    pub fn largest(&self) -> BTreeMap<String, u64> {
        let tables = self.quarters.iter().map(|(table, quarters)| {
            (format!("table {table}"), quarters.iter().copied().max().unwrap_or_default())
        });
        let messages = self.messages.iter().map(|(kind, bytes)| (format!("message {kind}"), *bytes));
        tables.chain(messages).collect()
    }
}

/// Checks that a calm node has retired again the origins whose ranges a corrupt record had brought back.
pub(crate) fn judge_origins(disk: &Dump, bounds: &Bounds) -> Option<Finding> {
    let (count, retired) = (disk.seen.origin_count(), disk.collected.retired());
    let is_repaired = disk.seen.retired() < retired && disk.seen.includes_retired(retired);
    let text = || format!("keeps the ranges of {count} origins, although it has retired the older ones");
    (is_repaired && count > bounds.origins).then(|| Finding::new(BOUNDED, text()))
}

/// Checks the size of the entries in a message: several entries must stay within the limit together, but a single
/// entry may exceed it.
pub fn judge_message(message: &Message, bounds: &Bounds) -> Option<Finding> {
    let message =
        if let Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) = message {
            data
        } else {
            message
        };
    let entries: &[Entry] = match message {
        Message::Sync(sync) => &sync.entries,
        Message::ReadReply(reply) | Message::NoCopyReply(reply) => &reply.entries,
        Message::Repair(repair) => &repair.entries,
        _ => return None,
    };
    let bytes: usize = entries.iter().map(size).sum();
    let text = || format!("{} entries with {bytes} bytes in one message", entries.len());
    (entries.len() > 1 && bytes > bounds.message_bytes).then(|| Finding::new(BOUNDED, text()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The verdict on a year in which a table has `size(day)` bytes.
    fn judge(size: impl Fn(u64) -> u64) -> Vec<&'static str> {
        let day = Duration::from_secs(24 * 3600);
        let mut sizes = Sizes::new(day * 365);
        for number in 0..=365 {
            if sizes.is_due(day * number) {
                sizes.measured("seen".to_owned(), size(u64::from(number)));
            }
        }
        sizes.judge().into_iter().map(|finding| finding.code).collect()
    }

    #[test]
    fn a_table_that_grows_with_age_is_found() {
        assert_eq!(judge(|day| 28 * day), ["BOUNDED"]);
        assert_eq!(judge(|day| 5_000 + 2_000 * (day % 7)), [""; 0]);
    }

    #[test]
    fn only_sets_of_dots_may_grow_and_only_before_origins_retire() {
        let slack = |restarts, table| {
            Sizes::new(JUDGED_FROM).with_restarts(restarts, 21, &Bounds::default()).slack(table) - SLACK_BYTES
        };

        assert_eq!([slack(80, "Seen"), slack(80, "Meta"), slack(80, "Log")], [5_120, 107_520, 0]);
        assert_eq!([slack(368, "Seen"), slack(368, "Meta")], [0, 0]);
    }
}
