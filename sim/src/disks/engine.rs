//! The real storage engine on a simulated disk.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reknit::internals::storage::engine::{Engine, FlushClock, LAYER_AGE_MAX};
use reknit::internals::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table};

use super::PoweredDisk;

/// Four in this many turns let the active layer of a [`SimEngine`] reach its maximum age.
const LONG_TURN_INTERVAL: u64 = 64;
const RARE_FLUSH_FACTOR: u32 = 16;

/// The real storage engine on a simulated disk. Persisting takes virtual time.
pub struct SimEngine {
    engine: Engine,
    /// Returns the duration of a turn, given whether it writes.
    persist_duration: Box<dyn FnMut(bool) -> Duration + Send>,
    is_dirty: bool,
}

impl SimEngine {
    /// Opens the store on `disk`, or creates it. `persist_duration` returns the duration of each turn, given
    /// whether the turn writes.
    ///
    /// # Errors
    /// Those of [`Engine::open_in`]; also if the power fails meanwhile.
    pub fn open(
        disk: &PoweredDisk,
        persist_duration: impl FnMut(bool) -> Duration + Send + 'static,
    ) -> Result<SimEngine, StorageError> {
        let mut engine = Engine::open_in(disk)?;
        engine.set_place(disk.clone());
        // The first flush stops for lack of space after one transaction, and has to run again.
        let (disk, has_stopped) = (disk.disk.clone(), AtomicBool::new(false));
        let store_writes = disk.state().store_writes;
        engine.set_free_space(Arc::new(move || {
            let has_flushed = disk.state().store_writes > store_writes;
            if has_flushed && !has_stopped.swap(true, Ordering::Relaxed) { 0 } else { u64::MAX }
        }));
        engine.set_flush_clock(flush_clock(1));
        Ok(SimEngine { engine, persist_duration: Box::new(persist_duration), is_dirty: false })
    }

    /// Lets layers live longer, as they do in a real node. Frequent flushes take half the time of a run.
    pub(crate) fn flush_rarely(&mut self) {
        self.engine.set_flush_clock(flush_clock(RARE_FLUSH_FACTOR));
    }

    /// Whether there are writes that are not persisted.
    pub(crate) fn is_dirty(&self) -> bool {
        self.is_dirty
    }

    /// The real storage engine.
    pub fn engine(&self) -> &Engine {
        &self.engine
    }
}

/// Layers age by turns of uneven length, so that some are flushed for their size and some for their age.
fn flush_clock(slowness: u32) -> FlushClock {
    let (mut turns, mut now) = (0, Duration::ZERO);
    Box::new(move || {
        turns += 1;
        now += match turns % (LONG_TURN_INTERVAL * u64::from(slowness)) {
            4..8 => LAYER_AGE_MAX,
            // A log file that fills up in no time grows.
            8..20 => Duration::ZERO,
            _ => LAYER_AGE_MAX / 30 / slowness,
        };
        now
    })
}

impl std::fmt::Debug for SimEngine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SimEngine").field("engine", &self.engine).finish_non_exhaustive()
    }
}

impl Read for SimEngine {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.engine.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.engine.scan(table, range, limit, reverse)
    }
}

impl Storage for SimEngine {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.is_dirty |= !batch.is_empty();
        self.engine.apply(batch)
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        let pause = self.engine.persist()?;
        Ok(pause + (self.persist_duration)(std::mem::take(&mut self.is_dirty)))
    }

    fn has_space(&self) -> bool {
        self.engine.has_space()
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.engine.regain_space()
    }
}
