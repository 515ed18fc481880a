//! The background work of the engine. One flush runs at a time.

use std::sync::Arc;
use std::sync::mpsc::Sender;

use super::compaction::Compactor;
use super::errors::caught;
use super::layer_writer::RowLayout;
use super::room::RoomGauge;
use super::snapshot::DurableState;
use crate::storage::StorageError;

/// Changes become a run only if they would rewrite the size of a transaction, divided by this number.
const RUN_SHARE: usize = 16;
/// With this many runs, a flush merges twice as much. Merges therefore keep up with any load.
const RUNS_PER_DOUBLING: usize = 12;
/// One transaction writes at most the remaining free space, divided by this number. redb changes further pages for it.
const FREE_SPACE_SHARE: u64 = 8;

/// Returns the number of free bytes on the disk.
pub type FreeSpace = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Writes the oldest layer to redb, merges runs, and runs a step of a compaction.
pub struct Flush {
    pub(super) store: Arc<DurableState>,
    /// The last turn of the layer. `None` if there is only the step.
    pub(super) last_turn: Option<u64>,
    pub(super) bytes_max: usize,
    /// The size of the work for merges, while there are few runs.
    pub(super) merge_bytes: usize,
    /// Whether the disk has no space for runs.
    pub(super) is_tight: bool,
    pub(super) gauge: RoomGauge,
    /// Whether redb counts its free pages.
    pub(super) counts_pages: bool,
    pub(super) free_space: FreeSpace,
    pub(super) compactor: Option<Box<Compactor>>,
    pub(super) done: Sender<FlushResult>,
}

pub(super) type FlushResult = Result<FlushEnd, StorageError>;

pub(super) enum FlushEnd {
    /// The flush returns the compactor that it had.
    Complete(Option<Box<Compactor>>),
    /// The flush has to run again once the disk has space.
    Stopped(Box<Flush>),
}

impl Flush {
    /// Writes the layer. The engine learns the result with its next turn.
    pub fn run(mut self) {
        let done = self.done.clone();
        let result = caught(|| self.write());
        // Drop the store before the result is sent, because the engine may wait for the result to close the store.
        let result = result.map(move |is_complete| match is_complete {
            true => FlushEnd::Complete(self.compactor.take()),
            false => FlushEnd::Stopped(Box::new(self)),
        });
        let _ = done.send(result);
    }

    /// Returns `false` if it stopped for lack of space.
    fn write(&mut self) -> Result<bool, StorageError> {
        let budget = || {
            let share = (self.free_space)().saturating_sub(self.gauge.free_bytes_min()) / FREE_SPACE_SHARE;
            share.min(self.bytes_max as u64) as usize
        };
        let layer = self.last_turn.map(|_| self.store.oldest_layer());
        let layout =
            if self.is_tight { RowLayout::Compact } else { RowLayout::Runs(self.bytes_max / RUN_SHARE) };
        let is_complete = self.last_turn.map_or(Ok(true), |turn| self.store.flush(turn, layout, budget))?;
        if is_complete && self.counts_pages && budget() > 0 {
            self.store.count_pages()?;
        }
        let for_copy = || (self.free_space)().saturating_sub(self.gauge.free_beside_copy());
        match &mut self.compactor {
            Some(compactor) if is_complete => compactor.step(&self.store, layer.as_deref(), &for_copy)?,
            Some(compactor) => compactor.give_up(),
            None => {}
        }
        if is_complete {
            drop(layer);
            let bytes =
                self.merge_bytes + self.merge_bytes * self.store.view().runs.len() / RUNS_PER_DOUBLING;
            self.store.merge(bytes, self.is_tight, budget)?;
        }
        Ok(is_complete)
    }
}
