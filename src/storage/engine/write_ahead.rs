//! Persists turns in the log and flushes them to redb in the background.
//!
//! A layer is complete when its log file is full or its first turn is 30 s old. A flush writes it in key
//! order. It uses several small transactions, because each keeps the pages that it replaces until it ends.
//! The layer overrides redb until the last of them, also after a crash.
//!
//! A flush of more turns writes fewer pages for each. So a log file grows from 16 to 64 MiB while writes
//! exceed 16 MiB/s, or if it fills before the last flush has ended. If it fills faster than the flush
//! proceeds, turns pause for up to 18 ms and take fewer requests. A turn waits for the flush only if the file
//! has twice its intended size. Under moderate load afterwards, a file keeps up to 80 MiB. After a minute
//! with few writes, it shrinks to less than 5 MiB.
//!
//! The log grows while a turn is built, and keeps a reserve of 4.5 MiB behind it. The node checks the reserve
//! before each input. If the log cannot grow, the node refuses the remaining writes of the turn, and the
//! accepted ones fit into the reserve. redb serves no reads after a failed write. So a flush stops when less
//! than 4 MiB are free, and the reserve is not renewed then.

use std::fmt;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::time::Duration;

use super::compaction::{Compactor, OwnedPlace};
use super::errors::caught;
use super::log::{Log, LogFile};
use super::snapshot::DurableState;
use super::write_rate::WriteRate;
use crate::storage::{Batch, StorageError};

/// Maximum pause after a turn while a flush is late.
const PAUSE_MAX: Duration = Duration::from_millis(18);
/// Pauses begin when the active log file is this full, in percent: at the start and at the end of a flush.
const PAUSE_PERCENT: [usize; 2] = [70, 170];
/// Pauses reach their maximum when the file is this many percent fuller.
const PAUSE_RAMP_PERCENT: usize = 25;
/// A flush that could not start at once starts when the active log file has reached this percentage of its intended
/// maximum size.
const LATE_START_PERCENT: usize = 50;

/// Under heavy load, the files of the log grow up to this many times their intended size. A flush of more turns writes
/// fewer pages for each of them.
const GROWTH_MAX: usize = 4;

/// One transaction of a flush writes the intended size of a log file, divided by this number. A sync of the log may
/// have to wait until the disk has written one transaction.
const TRANSACTIONS_PER_FILE: usize = 8;

/// A layer is flushed at this age, even if its log file is not full.
pub const LAYER_AGE_MAX: Duration = Duration::from_secs(30);

/// If such a layer has filled less than this percentage of its file, both log files shrink to their first size.
const QUIET_PERCENT: usize = 5;

/// Flushes stop, and the log stops growing, if the disk has less free space. After a write that fails, redb would serve no more reads.
const FREE_BYTES_MIN: u64 = 4 << 20;
/// One transaction writes at most the remaining free space, divided by this number. redb changes further pages for it.
const FREE_SPACE_SHARE: u64 = 8;

/// Returns the number of free bytes on the disk.
pub type FreeSpace = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Returns a monotonic time.
pub type FlushClock = Box<dyn FnMut() -> Duration + Send>;

/// The time that the storage took for one turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TurnTimes {
    /// Appending the turn to the log and syncing it.
    pub append: Duration,
    /// Starting a flush or waiting for one, including the pause that the caller is asked for.
    pub flush_wait: Duration,
}

/// Receives the times of each turn that changes rows.
pub type TurnTimesObserver = Box<dyn FnMut(TurnTimes) + Send>;

/// Runs flushes, for example on a thread. A flush that is dropped counts as failed.
pub type FlushRunner = Box<dyn FnMut(Flush) + Send>;

/// Writes the oldest layer to redb, and runs a step of a compaction.
pub struct Flush {
    store: Arc<DurableState>,
    /// The last turn of the layer. `None` if there is only the step.
    last_turn: Option<u64>,
    bytes_max: usize,
    free_space: FreeSpace,
    compactor: Option<Box<Compactor>>,
    done: Sender<FlushResult>,
}

type FlushResult = Result<FlushEnd, StorageError>;

enum FlushEnd {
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
            let share = (self.free_space)().saturating_sub(FREE_BYTES_MIN) / FREE_SPACE_SHARE;
            share.min(self.bytes_max as u64) as usize
        };
        let layer = self.last_turn.map(|_| self.store.oldest_layer());
        let is_complete = self.last_turn.map_or(Ok(true), |turn| self.store.flush(turn, budget))?;
        match &mut self.compactor {
            Some(compactor) if is_complete => {
                compactor.step(&self.store, layer.as_deref(), &*self.free_space)?
            }
            Some(compactor) => compactor.give_up(),
            None => {}
        }
        Ok(is_complete)
    }
}

/// The log of an open store, and the flush that empties it.
pub struct WriteAhead {
    log: Log,
    /// Receives the result of the last flush; `None` once that flush has ended.
    flushing: Option<Receiver<FlushResult>>,
    /// The most recently queued flush, if it has not started yet.
    waiting: Option<Flush>,
    runner: Option<FlushRunner>,
    /// `None` while a flush has it, and if the store is never compacted.
    compactor: Option<Box<Compactor>>,
    /// Intended maximum size of a log file while no flush is late.
    file_bytes_max: usize,
    /// Whether the active file became full before the last flush had ended.
    is_late: bool,
    free_space: FreeSpace,
    /// Whether the waiting flush stopped for lack of space.
    lacks_space: bool,
    /// If set, the disk counts as full until it has this many free bytes.
    awaited_free_bytes: Option<u64>,
    clock: Option<FlushClock>,
    /// A full log file grows while writes would fill one of the usual size within a second.
    rate: WriteRate,
    observer: Option<TurnTimesObserver>,
    /// The time from which the age of the active layer counts. `None` until its first turn.
    layer_began: Option<Duration>,
    /// Whether the last complete layer stayed below [`QUIET_PERCENT`]. Its file shrinks after its flush.
    is_quiet: bool,
}

impl fmt::Debug for WriteAhead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WriteAhead").field("log", &self.log).finish_non_exhaustive()
    }
}

/// Waits for a running flush, so that the store can be opened again at once.
impl Drop for WriteAhead {
    fn drop(&mut self) {
        self.waiting = None;
        let _ = self.wait_for_flush();
    }
}

impl WriteAhead {
    /// Opens the log and adds its turns to `store`. Creates the log if the store has none yet.
    ///
    /// If a crash interrupted a flush, this function does not start it again. On a full disk, it would fail again and
    /// end the run.
    ///
    /// # Errors
    /// Returns the errors of [`Log::open`].
    pub fn open(
        store: &Arc<DurableState>,
        files: [LogFile; 2],
        file_bytes_max: usize,
    ) -> Result<WriteAhead, StorageError> {
        let flushed = match store.flushed()? {
            Some(flushed) => flushed,
            None => {
                Log::create(&files, file_bytes_max)?;
                store.commit(Vec::new(), Some(0))?;
                0
            }
        };
        let (log, replayed) = Log::open(files, file_bytes_max, flushed)?;
        if let Some(logged) = store.database().logged()? {
            log.verify(logged)?;
        }
        let mut opened = WriteAhead {
            log,
            flushing: None,
            waiting: None,
            runner: None,
            compactor: None,
            file_bytes_max,
            is_late: false,
            free_space: Arc::new(|| u64::MAX),
            lacks_space: false,
            awaited_free_bytes: None,
            clock: None,
            rate: WriteRate::new(file_bytes_max),
            observer: None,
            layer_began: None,
            is_quiet: false,
        };
        let mut layers = vec![Arc::new(replayed.active)];
        if let Some((frozen, last_turn)) = replayed.frozen {
            layers.insert(0, Arc::new(frozen));
            opened.prepare_flush(store, Some(last_turn));
        }
        store.set_layers(layers, opened.log.last_turn());
        Ok(opened)
    }

    /// Prepares the log for the first turn of this run.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn begin_run(&mut self, store: &DurableState) -> Result<(), StorageError> {
        if store.database().logged()?.is_none() { self.log.mark() } else { Ok(()) }
    }

    /// Notes the last turn in redb, so that the next start notices if the log has lost it.
    ///
    /// # Errors
    /// Fails if the disk is full or broken.
    pub fn end_run(&mut self, store: &DurableState) -> Result<(), StorageError> {
        self.waiting = None;
        // If the flush has left the file unusable, the note fails, too.
        let _ = self.wait_for_flush();
        let (database, last_turn) = (store.database(), self.log.last_turn());
        if database.logged()? < Some(last_turn) { database.set_logged(last_turn) } else { Ok(()) }
    }

    /// Lets flushes compact the store at `place`.
    pub(super) fn set_place(&mut self, place: Arc<dyn OwnedPlace>, store: &DurableState) {
        self.compactor = Some(Box::new(Compactor::new(place, self.file_bytes_max, store)));
    }

    /// Runs the next step of a compaction, unless a flush runs or is due.
    pub fn continue_compaction(&mut self, store: &Arc<DurableState>) {
        let has_work = self.compactor.as_deref().is_some_and(Compactor::has_work);
        if has_work && self.flushing.is_none() && self.log.percent_full() < 100 {
            self.prepare_flush(store, None);
            self.start_flush();
        }
    }

    /// Lets the disk count as full until it has this many free bytes.
    pub fn await_free_bytes(&mut self, bytes: u64) {
        self.awaited_free_bytes = Some(bytes);
    }

    /// Hands all later flushes to `runner`. Without a runner, turns wait for them.
    pub fn set_runner(&mut self, runner: FlushRunner) {
        self.runner = Some(runner);
    }

    /// Lets flushes and the growth of the log stop before the disk is full.
    pub fn set_free_space(&mut self, free_space: FreeSpace) {
        if let Some(flush) = &mut self.waiting {
            flush.free_space = free_space.clone();
        }
        self.free_space = free_space;
    }

    /// Sets the clock for the age of layers. Without one, only their size counts.
    pub fn set_clock(&mut self, clock: FlushClock) {
        self.clock = Some(clock);
    }

    /// Reports the times of later turns, as the clock measures them.
    pub fn set_observer(&mut self, observer: TurnTimesObserver) {
        self.observer = Some(observer);
    }

    /// The time, if there is a clock and an observer that needs it.
    fn observed_time(&mut self) -> Duration {
        self.clock.as_mut().filter(|_| self.observer.is_some()).map_or(Duration::ZERO, |clock| clock())
    }

    /// Flushes the active layer if it has reached [`LAYER_AGE_MAX`]. Call it after each turn, also after those without changes.
    /// No turn may be open, because its space is reserved in the active file.
    ///
    /// # Errors
    /// Fails if the log or an earlier flush fails.
    pub fn flush_if_old(&mut self, store: &Arc<DurableState>) -> Result<(), StorageError> {
        self.poll_flush()?;
        if self.is_quiet && self.log.is_empty() || !self.has_space() {
            return Ok(());
        }
        if self.layer_age().is_none_or(|age| age < LAYER_AGE_MAX) {
            return Ok(());
        }
        if self.flushing.is_none() {
            let is_quiet = self.log.percent_full() < QUIET_PERCENT;
            if is_quiet {
                self.log.shrink_inactive(self.file_bytes_max)?;
            }
            self.begin_layer(store, |_, least| least)?;
            self.is_quiet = is_quiet;
        }
        self.start_flush();
        Ok(())
    }

    /// The age of the active layer, if there is a clock.
    fn layer_age(&mut self) -> Option<Duration> {
        let now = self.clock.as_mut()?();
        Some(now.saturating_sub(*self.layer_began.get_or_insert(now)))
    }

    /// Makes a turn durable and shows it to readers. Returns the time that the caller should wait, so that a late
    /// flush can catch up.
    ///
    /// # Errors
    /// Fails if the log or an earlier flush fails.
    pub fn persist(&mut self, store: &Arc<DurableState>, turn: Vec<Batch>) -> Result<Duration, StorageError> {
        self.poll_flush()?;
        let is_blocked = self.is_blocked();
        let began = self.observed_time();
        self.log.append(&turn)?;
        let append = self.observed_time() - began;
        if let Some(clock) = &mut self.clock {
            self.rate.add(clock(), turn.iter().map(|batch| batch.as_bytes().len()).sum());
        }
        store.add_turn(self.log.last_turn(), turn);

        let began = self.observed_time();
        let pause = if is_blocked { Duration::ZERO } else { self.flush_if_full(store)? };
        let flush_wait = self.observed_time() - began + pause;
        if let Some(observer) = &mut self.observer {
            observer(TurnTimes { append, flush_wait });
        }
        Ok(pause)
    }

    /// Flushes the active layer if its log file is full. Returns the pause that a late flush needs.
    fn flush_if_full(&mut self, store: &Arc<DurableState>) -> Result<Duration, StorageError> {
        if self.log.percent_full() >= 100 && self.rate.is_fast() {
            self.log.enlarge(self.file_bytes_max / 4, self.file_bytes_max * GROWTH_MAX);
        }
        let percent = self.log.percent_full();
        if percent >= LATE_START_PERCENT {
            self.start_flush();
        }
        if self.flushing.is_some() && percent < 200 {
            self.is_late |= percent >= 100;
            return Ok(pause(percent, store.percent_flushed()));
        }
        if percent < 100 {
            return Ok(Duration::ZERO);
        }
        self.wait_for_flush()?;
        if self.lacks_space {
            return Ok(Duration::ZERO);
        }
        let is_late = self.is_late;
        let is_busy = self.rate.is_fast();
        self.begin_layer(store, |now, least| match is_late {
            true => (now * 2).min(least * GROWTH_MAX),
            false if is_busy => now,
            false => (now / 2).max(least),
        })?;
        if self.runner.is_some() {
            self.start_flush();
        }
        Ok(Duration::ZERO)
    }

    /// Continues with a new layer and the other log file. No flush may run. `resize` gets the present and the smallest
    /// intended size of a file, and returns the next one.
    fn begin_layer(
        &mut self,
        store: &Arc<DurableState>,
        resize: impl FnOnce(usize, usize) -> usize,
    ) -> Result<(), StorageError> {
        store.freeze();
        self.prepare_flush(store, Some(self.log.last_turn()));
        (self.is_late, self.is_quiet, self.layer_began) = (false, false, None);
        self.log.switch(|now| resize(now, self.file_bytes_max))
    }

    /// Whether a flush lacks space, or the log is full and its flush has not started.
    ///
    /// The last run may have ended because redb had no space
    /// for the flush. In that case, only [`WriteAhead::regain_space`] starts the flush, so that the node can open and
    /// serve reads.
    fn is_blocked(&self) -> bool {
        self.lacks_space || self.waiting.is_some() && self.log.percent_full() >= 100
    }

    /// Whether the disk has space for ordinary turns.
    pub fn has_space(&self) -> bool {
        self.log.has_space() && !self.is_blocked() && self.awaited_free_bytes.is_none()
    }

    /// Reserves space for the open turn, whose changes have `bytes` so far. If the disk has none, [`WriteAhead::has_space`]
    /// becomes `false` while the turn still fits into the reserve.
    ///
    /// # Errors
    /// Fails if the log is broken.
    pub fn reserve(&mut self, bytes: usize) -> Result<(), StorageError> {
        let had_space = self.log.has_space();
        self.log.expect(bytes);
        if had_space && !self.log.has_space() { self.grow_log() } else { Ok(()) }
    }

    /// Extends the log, but leaves the space that a running flush counts on.
    fn grow_log(&mut self) -> Result<(), StorageError> {
        let is_running = self.flushing.is_some() && self.waiting.is_none();
        let for_flush = if is_running { self.file_bytes_max / TRANSACTIONS_PER_FILE } else { 0 };
        self.log.reserve((self.free_space)().saturating_sub(FREE_BYTES_MIN + for_flush as u64))
    }

    /// Tries to get space on a full disk again. Returns whether it succeeded.
    ///
    /// # Errors
    /// Fails if the log is broken, or if a flush that had to wait for space fails again.
    pub fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.awaited_free_bytes.take_if(|bytes| (self.free_space)() >= *bytes);
        self.grow_log()?;
        if !self.log.has_space() && self.flushing.is_none() {
            // redb holds all turns of the other file, so its space is unused.
            self.log.shrink_inactive(self.file_bytes_max)?;
            self.grow_log()?;
        }
        if self.log.has_space() && self.waiting.is_some() {
            self.start_flush();
            self.wait_for_flush()?;
        }
        Ok(self.has_space())
    }

    fn prepare_flush(&mut self, store: &Arc<DurableState>, last_turn: Option<u64>) {
        let (done, flushing) = channel();
        self.flushing = Some(flushing);
        let bytes_max = store.database().transaction_bytes(self.file_bytes_max / TRANSACTIONS_PER_FILE);
        self.waiting = Some(Flush {
            store: store.clone(),
            last_turn,
            bytes_max,
            free_space: self.free_space.clone(),
            compactor: None,
            done,
        });
    }

    fn start_flush(&mut self) {
        let Some(mut flush) = self.waiting.take() else { return };
        flush.compactor = flush.compactor.take().or(self.compactor.take());
        match &mut self.runner {
            Some(run) => run(flush),
            None => flush.run(),
        }
    }

    /// Checks whether the flush has ended.
    fn poll_flush(&mut self) -> Result<(), StorageError> {
        match self.flushing.as_ref().map(Receiver::try_recv) {
            None | Some(Err(TryRecvError::Empty)) => Ok(()),
            Some(Ok(result)) => self.flush_ended(result),
            Some(Err(TryRecvError::Disconnected)) => self.flush_ended(Err(interrupted())),
        }
    }

    fn wait_for_flush(&mut self) -> Result<(), StorageError> {
        match self.flushing.as_ref().map(Receiver::recv) {
            None => Ok(()),
            Some(result) => self.flush_ended(result.unwrap_or_else(|_| Err(interrupted()))),
        }
    }

    fn flush_ended(&mut self, result: FlushResult) -> Result<(), StorageError> {
        self.lacks_space = matches!(result, Ok(FlushEnd::Stopped(_)));
        self.flushing.take_if(|_| !self.lacks_space);
        match result? {
            FlushEnd::Stopped(flush) => {
                self.waiting = Some(*flush);
                return Ok(());
            }
            FlushEnd::Complete(compactor) => self.compactor = compactor.or(self.compactor.take()),
        }
        if self.is_quiet { self.log.shrink_inactive(self.file_bytes_max) } else { Ok(()) }
    }
}

/// The pause after a turn during a flush. The flush should end before the log file is 200 % full, because turns have to
/// wait for it then. Pauses therefore grow while the file fills faster than the flush proceeds.
fn pause(percent_full: usize, percent_flushed: usize) -> Duration {
    let [first, last] = PAUSE_PERCENT;
    let excess = percent_full.saturating_sub(first + (last - first) * percent_flushed / 100);
    PAUSE_MAX * excess.min(PAUSE_RAMP_PERCENT) as u32 / PAUSE_RAMP_PERCENT as u32
}

fn interrupted() -> StorageError {
    StorageError::Disk("the flush of the write-ahead log was interrupted".into())
}

#[cfg(test)]
#[path = "write_ahead_tests.rs"]
mod tests;
