//! The storage engine of a real node: a redb file behind a write-ahead log.
//!
//! `persist` appends the changes of a turn to the log and syncs it. Recent turns also stay in memory, where they
//! override the rows of redb. From time to time, a flush writes them to redb and frees their part of the log.
//!
//! Readers see only durable data. A turn is stored completely or not at all. After an error, drop the [`Engine`] and
//! open the disk again. This replays the log.
//!
//! A [`Place`] provides the files: a directory for real nodes, a simulated disk in the simulator.

mod block;
mod block_reader;
mod block_writer;
mod compaction;
mod data_file;
mod database;
mod directory;
mod errors;
mod flipped_bit;
mod flush;
mod format1_tables;
mod hash_index;
mod held_writes;
#[cfg(feature = "server")]
mod inspection;
mod key_filter;
mod lane;
mod layer;
mod layer_writer;
mod log;
mod memory_shares;
mod merge;
mod open;
mod pages;
mod pieces;
mod place;
mod rebuild;
mod remains;
#[cfg(feature = "server")]
mod repair;
mod room;
mod row_cache;
mod run;
#[cfg(test)]
mod size_tests;
mod snapshot;
#[cfg(test)]
pub(super) mod shared_file;
mod sorted_changes;
mod sorted_runs;
mod thin_file;
mod turn;
mod verified_file;
mod view;
mod write_ahead;

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use arc_swap::ArcSwapOption;

pub use super::format1::ConversionProgress;
use super::memory::is_empty;
use super::{Batch, DiskRoom, Range, RawRow, Read, Storage, StorageError, Table};
use crate::model::turn_budget::TurnBudget;
use compaction::OwnedPlace;
#[cfg(feature = "server")]
pub(crate) use directory::{FILE as STORE_FILE, LOG as LOG_FILES};
use errors::{broken, caught, quietly};
pub use flush::FreeSpace;
use held_writes::HeldWrites;
use layer::overlay;
pub use place::Place;
use snapshot::{DurableState, Snapshot};
use turn::Turn;
use write_ahead::WriteAhead;
pub use write_ahead::{FlushClock, FlushRunner, LAYER_AGE_MAX, TurnTimesObserver};
#[cfg(feature = "server")]
pub(crate) use {remains::StoreDamage, repair::ExaminedStore};

/// A turn without changes looks for removed files only once in this many turns.
const IDLE_TURNS_MAX: u32 = 16;

/// Storage in a redb file behind a write-ahead log.
#[derive(Debug)]
pub struct Engine {
    // Fields are dropped in this order: transactions end before the file is closed, and the directory is
    // unlocked last.
    turn: Turn,
    budget: Arc<TurnBudget>,
    /// `None` while a store is created or restored. Each turn is then one transaction of redb.
    write_ahead: Option<WriteAhead>,
    store: Arc<DurableState>,
    reader: Reader,
    /// The file of redb, until the first turn lets its changes through.
    held: Option<HeldWrites>,
    broken: Cell<bool>,
    /// It outlives the engine, so that its owner can decide how to open the store again.
    has_met_damage: Arc<AtomicBool>,
    /// Number of turns since the files were last looked for.
    idle_turns: u32,
    place: Option<Arc<dyn OwnedPlace>>,
}

impl Drop for Engine {
    fn drop(&mut self) {
        self.reader.store.store(None);
        if let Some(write_ahead) =
            self.write_ahead.as_mut().filter(|_| self.held.is_none() && !self.broken.get())
        {
            // After a failure, the files are as valid as after a crash.
            quietly(|| drop(write_ahead.end_run(&self.store)));
        }
    }
}

impl Engine {
    /// Gives the engine the place at which it was opened. It then compacts its file, and fails if a file is removed.
    /// [`Engine::open`] does this by itself.
    pub fn set_place(&mut self, place: impl Place + Send + Sync + 'static) {
        let place = self.place.insert(Arc::new(place));
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.set_place(place.clone(), &self.store);
        }
    }

    /// Lets [`Storage::has_space`] be `false` until the disk has this many free bytes.
    pub fn await_free_bytes(&mut self, bytes: u64) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.await_free_bytes(bytes);
        }
    }

    /// Hands all later flushes to `runner`, so that turns do not wait for them.
    pub fn set_flush_runner(&mut self, runner: FlushRunner) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.set_runner(runner);
        }
    }

    /// Lets the store stop growing before the disk is full. [`Storage::has_space`] is then `false`, and reads go on.
    pub fn set_free_space(&mut self, free_space: FreeSpace) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.set_free_space(free_space);
        }
    }

    /// Tells the free space of the log's volume, which may be another than that of the store.
    #[cfg(any(test, feature = "server"))]
    pub(crate) fn set_log_space(&mut self, log_space: FreeSpace) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.log_space = Some(log_space);
        }
    }

    /// Lets [`Storage::room`] follow the free space. It needs the flush clock.
    pub fn keep_room(&mut self) {
        self.write_ahead.iter_mut().for_each(WriteAhead::keep_room);
    }

    /// Sets the clock by which recent turns are flushed after [`LAYER_AGE_MAX`].
    pub fn set_flush_clock(&mut self, clock: FlushClock) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.set_clock(clock);
        }
    }

    /// Reports the times of each later turn that changes rows. The flush clock measures them.
    pub fn set_times_observer(&mut self, observer: TurnTimesObserver) {
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.set_observer(observer);
        }
    }

    /// Lets the changes of the file through. Until then, the caller may still refuse the store and leave it unchanged.
    fn release(&mut self) -> Result<(), StorageError> {
        let Some(held) = self.held.take() else { return Ok(()) };
        // A crash may have interrupted a compaction.
        self.place.iter().for_each(|place| place.abandon_copy());
        held.release().map_err(broken)?;
        self.write_ahead.as_mut().map_or(Ok(()), |write_ahead| write_ahead.begin_run(&self.store))
    }

    fn write_turn(&mut self) -> Result<Duration, StorageError> {
        // A reader or a flush may have met damage.
        self.store.check_sound()?;
        self.release()?;
        self.idle_turns = if self.turn.is_begun() { 0 } else { (self.idle_turns + 1) % IDLE_TURNS_MAX };
        let has_written = self.turn.is_begun();
        let pause = match &mut self.write_ahead {
            _ if !self.turn.is_begun() => Duration::ZERO,
            Some(write_ahead) => write_ahead.persist(&self.store, self.turn.take())?,
            None => self.store.commit(self.turn.take(), None).map(|()| Duration::ZERO)?,
        };
        if let Some(place) = self.place.as_ref().filter(|_| self.idle_turns == 0) {
            place.check()?;
        }
        if let Some(write_ahead) = &mut self.write_ahead {
            write_ahead.flush_if_old(&self.store, has_written)?;
            write_ahead.continue_compaction(&self.store)?;
        }
        Ok(pause)
    }

    /// Returns a reader for durable data. Other threads can use it while the node runs.
    pub fn reader(&self) -> Reader {
        self.reader.clone()
    }

    /// Runs `work`, unless an earlier call failed. Remembers a failure.
    ///
    /// A panic inside redb becomes an error, which ends the run of the node but not its process.
    fn guard<T>(&self, work: impl FnOnce(&Engine) -> Result<T, StorageError>) -> Result<T, StorageError> {
        if self.broken.get() {
            return Err(StorageError::Disk("the store failed earlier and must be opened again".into()));
        }
        caught(|| work(self)).map_err(|error| self.fail(error))
    }

    /// Remembers a failure, and returns its cause.
    fn fail(&self, error: StorageError) -> StorageError {
        let cause = self.store.check_sound().err().unwrap_or(error);
        self.broken.set(true);
        self.has_met_damage.fetch_or(matches!(cause, StorageError::Damaged(_)), Ordering::SeqCst);
        cause
    }

    /// Lets the engine set this flag if it fails because of damage.
    #[cfg(feature = "server")]
    pub(crate) fn report_damage_to(&mut self, flag: Arc<AtomicBool>) {
        self.has_met_damage = flag;
    }
}

impl Read for Engine {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.guard(|engine| match engine.turn.get(table, key) {
            Some(change) => Ok(change.value.map(Vec::from)),
            None => Snapshot::new(&engine.store).get(table, key),
        })
        .inspect(|value| self.budget.spend(1, value.as_ref().map_or(0, Vec::len)))
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.guard(|engine| {
            if is_empty(range) {
                return Ok(Vec::new());
            }
            let durable = Snapshot::new(&engine.store);
            let durable = durable.range(table, range, reverse)?;
            let add_lane = |rows, lane| overlay(engine.turn.range(lane, range, reverse), rows, reverse);
            lane::of_range(table, range).fold(durable, add_lane).take(limit).collect()
        })
        .inspect(|rows: &Vec<RawRow>| {
            self.budget.spend(rows.len().max(1), rows.iter().map(|(_, value)| value.len()).sum())
        })
    }
}

impl Storage for Engine {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.guard(|_| Ok(()))?;
        let rows = self.turn.apply(&batch);
        self.budget.spend(rows, batch.as_bytes().len());
        let Some(write_ahead) = &mut self.write_ahead else { return Ok(()) };
        caught(|| write_ahead.reserve(&self.store, self.turn.bytes())).map_err(|error| self.fail(error))
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.guard(|_| Ok(()))?;
        let result = caught(|| self.write_turn());
        self.budget.renew();
        result.map_err(|error| self.fail(error))
    }

    fn take_sync_time(&mut self) -> Duration {
        self.write_ahead.as_mut().map_or(Duration::ZERO, |it| std::mem::take(&mut it.sync_time))
    }

    fn room(&self) -> DiskRoom {
        self.write_ahead.as_ref().map_or(DiskRoom::Ample, WriteAhead::room)
    }

    fn fill(&self) -> Option<super::DiskFill> {
        self.write_ahead.as_ref()?.fill()
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        Some(&self.budget)
    }

    fn is_turn_long(&self) -> bool {
        self.budget.is_spent() || self.write_ahead.as_ref().is_some_and(WriteAhead::is_turn_long)
    }

    fn input_bytes_max(&self) -> usize {
        self.write_ahead.as_ref().map_or(usize::MAX, WriteAhead::input_bytes_max)
    }

    fn has_space(&self) -> bool {
        self.write_ahead.as_ref().is_none_or(WriteAhead::has_space)
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.guard(|_| Ok(()))?;
        self.release().map_err(|error| self.fail(error))?;
        let Some(write_ahead) = &mut self.write_ahead else { return Ok(true) };
        caught(|| write_ahead.regain_space()).map_err(|error| self.fail(error))
    }
}

/// Reads durable data from any thread. Cheap to clone.
///
/// A reader does not keep the store open. Once the engine is dropped, every call fails.
#[derive(Clone, Debug)]
pub struct Reader {
    /// Unlike a weak reference, it needs no shared counter for each read.
    store: Arc<ArcSwapOption<DurableState>>,
}

impl Reader {
    /// Calls `work` with the durable state after the last turn.
    ///
    /// redb cannot reuse old pages while `work` runs, so the file grows. Keep `work` short, and read large results in
    /// several calls.
    ///
    /// # Errors
    /// Fails if the disk is broken, if the engine was dropped, or if `work` fails.
    pub fn snapshot<T>(
        &self,
        work: impl FnOnce(&dyn Read) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let gone = || StorageError::Disk("the store is closed".into());
        let store = self.store.load();
        let store = store.as_ref().ok_or_else(gone)?;
        caught(|| work(&Snapshot::new(store).with_row_cache()))
            .map_err(|error| store.check_sound().err().unwrap_or(error))
    }
}

#[cfg(test)]
#[path = "engine_tests.rs"]
mod tests;
