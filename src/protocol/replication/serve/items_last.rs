//! Sends the items of queues after all other rows.
//!
//! The log has only the latest version of a row. A field that was rewritten therefore stands behind the item of its job, and a stream
//! that broke off between them would leave half a job. So a first round brings the other rows, up to the end of the log. A second
//! round brings the items up to there.

use super::*;
use crate::protocol::replication::items::is_item_row;

#[derive(Clone, Debug)]
pub(super) struct ItemPass {
    /// The puller has the other rows up to here.
    pub covers: LogPosition,
    /// It has the items up to this place.
    items_at: u64,
    /// Whether the first round has reached the end of the log.
    is_second_round: bool,
}

impl ItemPass {
    /// A pass for a puller that has the other rows up to `covers`, and the items up to `items_at`.
    pub fn new(covers: LogPosition, items_at: u64) -> ItemPass {
        ItemPass { covers, items_at, is_second_round: false }
    }

    /// Moves the items of an answer to its end if it is the last one. Otherwise leaves them to a new pass. The answer has read
    /// the log after the place `start`.
    pub fn begin(pull: &Pull, start: u64, answer: &mut Answer) -> Option<ItemPass> {
        let is_late = |entry: &Entry| is_item_row(&entry.key);
        // A replica that selects versions is still copying, and hands out no items.
        if pull.selection != Selection::All || !answer.entries.iter().any(is_late) {
            return None;
        }
        if answer.position.at == answer.position.end {
            answer.entries.sort_by_cached_key(is_late);
            return None;
        }
        answer.entries.retain(|entry| !is_late(entry));
        Some(ItemPass::new(answer.position, start))
    }

    pub fn step(
        &mut self,
        store: &impl Read,
        replica: &Replica,
        pull: &Pull,
        known: &DotSet,
    ) -> Result<StepContent, StorageError> {
        let until = self.covers.at;
        if !self.is_second_round {
            let is_wanted = |entry: &LogEntry| !is_item_row(&entry.key) && !known.contains(entry.dot);
            let step = read_step(store, replica, pull, until, is_wanted)?;
            (self.covers, self.is_second_round) = (replica.log().position(step.at), step.is_end);
            return Ok(StepContent { is_end: false, ..step });
        }
        let is_wanted = |it: &LogEntry| it.at <= until && is_item_row(&it.key) && !known.contains(it.dot);
        let step = read_step(store, replica, pull, self.items_at, is_wanted)?;
        self.items_at = step.at;
        Ok(StepContent { is_end: step.at >= until, ..step })
    }
}
