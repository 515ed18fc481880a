//! Lets a node receive the data of only a few new partitions at a time.
//!
//! If it received all of them at once, each stream would be slow. A slow stream counts as failed, and the next one then repeats
//! entries that are still on their way.
//!
//! A node copies at most four partitions at a time, each from one node.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::model::{Instant, PartitionId};
use crate::node::BootstrapStreams;

/// Maximum number of partitions that receive their data at a time. Together, their streams have as many bytes in flight as the
/// stream to a node without placement rules.
const COPIES_MAX: usize = 4;
/// Time from the creation of a replica to its turn. It meets the other replicas in this time, and can choose one with all data.
const PAUSE: Duration = Duration::from_millis(500);
/// A partition that receives nothing for this time waits until others had their turn.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// The partitions that a node has not received yet.
#[derive(Debug, Default)]
pub(super) struct CopyTurns {
    running: BTreeMap<PartitionId, RunningCopy>,
    /// The other partitions, each with the earliest time of its turn.
    waiting: VecDeque<(PartitionId, Instant)>,
}

/// A partition that receives its data now.
#[derive(Debug)]
struct RunningCopy {
    received: u64,
    /// The end of its turn if nothing arrives.
    ends: Instant,
}

impl CopyTurns {
    /// Handles the progress of a partition: the number of entries that it has received, if it needs more.
    pub(super) fn update(&mut self, now: Instant, partition: PartitionId, progress: Option<u64>) {
        let Some(received) = progress else {
            self.running.remove(&partition);
            self.waiting.retain(|(waiting, _)| *waiting != partition);
            return;
        };
        match self.running.get_mut(&partition) {
            Some(copy) if copy.received == received => {}
            Some(copy) => *copy = RunningCopy { received, ends: now + SILENCE_MAX },
            None if self.waiting.iter().any(|(waiting, _)| *waiting == partition) => {}
            None => self.waiting.push_back((partition, now + PAUSE)),
        }
    }

    /// The time of the next turn.
    pub(super) fn next_turn(&self) -> Option<Instant> {
        let (_, earliest) = self.waiting.front()?;
        let is_free = self.running.len() < COPIES_MAX;
        let ends = self.running.values().map(|copy| copy.ends).min().filter(|_| !is_free);
        Some(ends.map_or(*earliest, |ends| ends.max(*earliest)))
    }

    /// Begins and ends turns. Returns the partitions whose turn has changed.
    pub(super) fn take_turns(&mut self, now: Instant) -> Vec<(PartitionId, BootstrapStreams)> {
        let mut changed = Vec::new();
        while self.next_turn().is_some_and(|at| at <= now) {
            let (next, _) = self.waiting.pop_front().expect("one is waiting");
            if self.running.len() == COPIES_MAX {
                let silent = self.running.iter().min_by_key(|(_, copy)| copy.ends);
                let silent = *silent.expect("some are running").0;
                self.running.remove(&silent);
                self.waiting.push_back((silent, now));
                changed.push((silent, BootstrapStreams::Nothing));
            }
            self.running.insert(next, RunningCopy { received: 0, ends: now + SILENCE_MAX });
            changed.push((next, BootstrapStreams::One));
        }
        changed
    }
}
