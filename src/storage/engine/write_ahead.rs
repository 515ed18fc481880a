//! Persists turns in the log and flushes them to redb in the background.
//!
//! A layer is complete when its log file is full or no turn has come for 30 s. A flush writes it in key
//! order. It uses several small transactions, because each keeps the pages that it replaces until it ends.
//! The layer overrides redb until the last of them, also after a crash.
//!
//! If a log file fills faster than the flush proceeds, turns pause for up to 18 ms and take fewer requests. A turn waits for the flush
//! only if the file has twice its intended size. After a minute without writes, it shrinks to less than 5 MiB.
//!
//! The log grows while a turn is built, and keeps a reserve of 4.5 MiB behind it. The node checks the reserve
//! before each input. If the log cannot grow, the node refuses the remaining writes of the turn, and the
//! accepted ones fit into the reserve. redb serves no reads after a failed write. So a flush stops before
//! the disk is [full](RoomGauge::free_bytes_min), and the reserve is not renewed then.

use std::fmt;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::time::Duration;

use super::compaction::{Compactor, OwnedPlace};
use super::database::{LOGGED, LOGGED_CHECKED};
use super::flush::{Flush, FlushEnd, FlushResult, FreeSpace};
use super::lane::{self, LaneKind};
use super::log::{Log, LogFile, RecordLayout};
use super::merge::RunMerge;
use super::room::RoomGauge;
use super::snapshot::{DurableState, Snapshot};
use crate::storage::{Batch, DiskRoom, StorageError, Table, format};

/// Maximum pause after a turn while a flush is late.
const PAUSE_MAX: Duration = Duration::from_millis(18);
/// Pauses begin when the active log file is this full, in percent: at the start and at the end of a flush.
const PAUSE_PERCENT: [usize; 2] = [70, 170];
/// Pauses reach their maximum when the file is this many percent fuller.
const PAUSE_RAMP_PERCENT: usize = 25;
/// A flush that could not start at once starts when the active log file has reached this percentage of its intended
/// maximum size.
const LATE_START_PERCENT: usize = 50;

/// One transaction of a flush writes the intended size of a log file, divided by this number. A sync of the log may
/// have to wait until the disk has written one transaction.
const TRANSACTIONS_PER_FILE: usize = 8;

/// A layer is flushed this long after its last turn, or after it has removed a large value, even if its log file is not full.
pub const LAYER_AGE_MAX: Duration = Duration::from_secs(30);

/// Any layer is flushed this long after its first turn, so that deletes free their space.
const LAYER_LIFE_MAX: Duration = Duration::from_secs(600);
/// The same time on a disk that is short of room.
const SHORT_LIFE_MAX: Duration = Duration::from_secs(1);
/// The room is measured again after this many bytes, and after this time.
const UNMEASURED_BYTES_MAX: usize = 256 << 10;
const MEASURE_INTERVAL: Duration = Duration::from_millis(500);

/// If such a layer has filled less than this percentage of its file, both log files shrink to their first size.
const QUIET_PERCENT: usize = 5;

/// The time that a sound disk may need for a byte: 10 MB/s.
const BYTE_TIME: Duration = Duration::from_nanos(100);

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
    /// The size from which the reserve and the transactions follow.
    file_bytes_max: usize,
    /// The intended size of a log file.
    layer_bytes: usize,
    /// The size of the layer that is being flushed.
    frozen_bytes: usize,
    /// Whether a merge may be due.
    may_merge: bool,
    gauge: RoomGauge,
    /// The time and the size of the log at the last measurement. `None` if no room is kept.
    measured: Option<(Duration, usize)>,
    /// The time and the last turn at the last count of free pages.
    counted: Option<(Duration, u64)>,
    free_space: FreeSpace,
    /// The free space for the log. `None` if it is that for the store.
    pub log_space: Option<FreeSpace>,
    /// Whether the waiting flush stopped for lack of space.
    lacks_space: bool,
    /// If set, the disk counts as full until it has this many free bytes.
    awaited_free_bytes: Option<u64>,
    clock: Option<FlushClock>,
    observer: Option<TurnTimesObserver>,
    /// See [`Storage::take_sync_time`](crate::storage::Storage::take_sync_time).
    pub sync_time: Duration,
    /// The time from which the age of the active layer counts, and that of its last turn.
    layer_times: Option<(Duration, Duration)>,
    /// Whether the active layer removes a large value.
    frees_space: bool,
    /// Whether the format has fallen within the active layer. An earlier release can open the store only after its flush.
    has_lowered_format: bool,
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
        let logged = store.database().logged()?;
        let (log, replayed) = Log::open(files, file_bytes_max, flushed, logged)?;
        if let Some(logged) = logged {
            log.verify(logged)?;
        }
        let mut opened = WriteAhead {
            log,
            flushing: None,
            waiting: None,
            runner: None,
            compactor: None,
            file_bytes_max,
            layer_bytes: file_bytes_max,
            frozen_bytes: 0,
            may_merge: false,
            gauge: RoomGauge::AMPLE,
            measured: None,
            counted: None,
            free_space: Arc::new(|| u64::MAX),
            log_space: None,
            lacks_space: false,
            awaited_free_bytes: None,
            clock: None,
            observer: None,
            sync_time: Duration::ZERO,
            layer_times: None,
            frees_space: false,
            has_lowered_format: false,
            is_quiet: false,
        };
        let mut layers = vec![Arc::new(replayed.active)];
        if let Some((frozen, last_turn)) = replayed.frozen {
            layers.insert(0, Arc::new(frozen));
            opened.prepare_flush(store, Some(last_turn));
        }
        store.set_layers(layers, opened.log.last_turn());
        opened.log.set_layout(RecordLayout::of(format::of(&Snapshot::new(store))?));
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
        let note = if self.log.layout() == RecordLayout::Checked { LOGGED_CHECKED } else { LOGGED };
        if database.logged()? < Some(last_turn) { database.set_logged(note, last_turn) } else { Ok(()) }
    }

    /// Lets flushes compact the store at `place`.
    pub(super) fn set_place(&mut self, place: Arc<dyn OwnedPlace>, store: &DurableState) {
        self.compactor = Some(Box::new(Compactor::new(place, self.file_bytes_max, store)));
    }

    /// Runs the next step of a compaction or a merge, or a count of pages, unless a flush runs or is due.
    pub fn continue_compaction(&mut self, store: &Arc<DurableState>) -> Result<(), StorageError> {
        if self.flushing.is_some() || self.percent_full() >= 100 {
            return Ok(());
        }
        let has_merge =
            std::mem::take(&mut self.may_merge) && RunMerge::next(&store.view(), self.is_tight())?.is_some();
        if has_merge || self.is_count_due() || self.compactor.as_deref().is_some_and(Compactor::has_work) {
            self.prepare_flush(store, None);
            self.start_flush();
        }
        Ok(())
    }

    pub fn set_layer_bytes(&mut self, bytes: usize) {
        self.layer_bytes = bytes;
    }

    /// Begins to keep the room for deletes.
    pub fn keep_room(&mut self) {
        self.measured = Some((Duration::ZERO, usize::MAX));
    }

    pub fn room(&self) -> DiskRoom {
        self.gauge.room
    }

    pub fn fill(&self) -> Option<crate::storage::DiskFill> {
        self.gauge.fill
    }

    pub fn is_turn_long(&self) -> bool {
        self.log.open_turn_bytes() >= self.gauge.log_bytes_max
    }

    pub fn input_bytes_max(&self) -> usize {
        self.gauge.input_bytes_max
    }

    /// A node that refuses values counts even without a turn, because a reader may have ended.
    fn is_count_due(&self) -> bool {
        let Some((interval, (now, _))) = self.gauge.count_interval.zip(self.measured) else { return false };
        self.counted.is_none_or(|(at, turn)| {
            now >= at + interval && (turn < self.log.last_turn() || self.gauge.room >= DiskRoom::Short)
        })
    }

    fn is_tight(&self) -> bool {
        self.gauge.room > DiskRoom::Ample
    }

    /// Measures the room if that is due. The open turn has `bytes`.
    fn measure(
        &mut self,
        store: &DurableState,
        now: Option<Duration>,
        bytes: usize,
    ) -> Result<(), StorageError> {
        let Some((at, before)) = self.measured else { return Ok(()) };
        let (now, logged) = (now.unwrap_or(at), self.frozen_bytes + self.log.bytes() + bytes);
        if now >= at + MEASURE_INTERVAL || logged.abs_diff(before) >= UNMEASURED_BYTES_MAX {
            self.measured = Some((now, logged));
            let free = (self.free_space)();
            let log_free = self.log_space.as_ref().map_or(free, |log_space| log_space());
            self.gauge.measure(store, free, log_free, logged as u64)?;
            self.may_merge |= self.is_tight();
        }
        Ok(())
    }

    /// The size of the active log file in percent of its intended size.
    fn percent_full(&self) -> usize {
        self.log.bytes() * 100 / self.layer_bytes.min(self.gauge.log_bytes_max)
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

    /// Flushes the active layer if it is old. Call it after each turn, also after those without changes.
    /// No turn may be open, because its space is reserved in the active file.
    ///
    /// # Errors
    /// Fails if the log or an earlier flush fails.
    pub fn flush_if_old(&mut self, store: &Arc<DurableState>, has_written: bool) -> Result<(), StorageError> {
        self.poll_flush()?;
        let Some(now) = self.clock.as_mut().map(|clock| clock()) else { return Ok(()) };
        self.measure(store, Some(now), 0)?;
        // A log that cannot grow continues in its other file, if the disk has space for a flush.
        let can_flush = || {
            self.flushing.is_none()
                && self.awaited_free_bytes.is_none()
                && self.is_tight()
                && (self.free_space)() > self.gauge.free_bytes_min()
        };
        if self.is_quiet && self.log.is_empty() || !self.has_space() && !can_flush() {
            return Ok(());
        }
        let (began, last) = self.layer_times.get_or_insert((now, now));
        let life = match self.gauge.room {
            _ if self.has_lowered_format => Duration::ZERO,
            DiskRoom::Short | DiskRoom::Scarce => SHORT_LIFE_MAX,
            _ if self.frees_space => LAYER_AGE_MAX,
            _ => LAYER_LIFE_MAX,
        };
        let is_old = now >= (*began + life).min(*last + LAYER_AGE_MAX);
        *last = if has_written { now } else { *last };
        if !is_old {
            return Ok(());
        }
        if self.flushing.is_none() {
            let is_quiet = self.percent_full() < QUIET_PERCENT;
            if is_quiet {
                self.log.shrink_inactive(self.file_bytes_max)?;
            }
            self.begin_layer(store)?;
            self.is_quiet = is_quiet;
        }
        self.start_flush();
        Ok(())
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
        let bytes: usize = turn.iter().map(|batch| batch.as_bytes().len()).sum();
        self.sync_time = append.saturating_sub(BYTE_TIME * bytes as u32).max(BYTE_TIME);
        let is_large =
            |batch: &&Batch| lane::kind(lane::of_row(batch.at(0).table, batch.at(0).key)) == LaneKind::Large;
        self.frees_space |=
            turn.iter().filter(is_large).flat_map(Batch::iter).any(|change| change.value.is_none());
        self.follow_format(&turn);
        store.add_turn(self.log.last_turn(), turn);

        let began = self.observed_time();
        let pause = if is_blocked { Duration::ZERO } else { self.flush_if_full(store)? };
        let flush_wait = self.observed_time() - began + pause;
        if let Some(observer) = &mut self.observer {
            observer(TurnTimes { append, flush_wait });
        }
        Ok(pause)
    }

    /// Gives later records the layout of the format that a durable turn has stored. That turn itself has the old layout, so an
    /// earlier release reads up to it, and refuses the format.
    fn follow_format(&mut self, turn: &[Batch]) {
        let changes = turn.iter().filter(|batch| batch.at(0).table == Table::Meta).flat_map(Batch::iter);
        let formats =
            changes.filter_map(|change| format::in_row(change.table, change.key, change.value?)?.ok());
        if let Some(layout) = formats.last().map(RecordLayout::of) {
            self.has_lowered_format |= layout == RecordLayout::Plain && self.log.layout() != layout;
            self.log.set_layout(layout);
        }
    }

    /// Flushes the active layer if its log file is full. Returns the pause that a late flush needs.
    fn flush_if_full(&mut self, store: &Arc<DurableState>) -> Result<Duration, StorageError> {
        let percent = self.percent_full();
        if percent >= LATE_START_PERCENT {
            self.start_flush();
        }
        if self.flushing.is_some() && percent < 200 {
            return Ok(pause(percent, store.percent_flushed()));
        }
        if percent < 100 {
            return Ok(Duration::ZERO);
        }
        self.wait_for_flush()?;
        if self.lacks_space {
            return Ok(Duration::ZERO);
        }
        self.begin_layer(store)?;
        if self.runner.is_some() {
            self.start_flush();
        }
        Ok(Duration::ZERO)
    }

    /// Continues with a new layer and the other log file. No flush may run.
    fn begin_layer(&mut self, store: &Arc<DurableState>) -> Result<(), StorageError> {
        store.freeze();
        self.prepare_flush(store, Some(self.log.last_turn()));
        (self.frees_space, self.is_quiet, self.layer_times) = (false, false, None);
        self.has_lowered_format = false;
        self.frozen_bytes = self.log.bytes();
        if self.is_tight() {
            self.log.trim()?;
        }
        self.log.switch()
    }

    /// Whether a flush lacks space, or the log is full and its flush has not started.
    ///
    /// The last run may have ended because redb had no space
    /// for the flush. In that case, only [`WriteAhead::regain_space`] starts the flush, so that the node can open and
    /// serve reads.
    fn is_blocked(&self) -> bool {
        self.lacks_space || self.waiting.is_some() && self.percent_full() >= 100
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
    pub fn reserve(&mut self, store: &DurableState, bytes: usize) -> Result<(), StorageError> {
        self.measure(store, None, bytes)?;
        let had_space = self.log.has_space();
        self.log.expect(bytes);
        if had_space && !self.log.has_space() { self.grow_log() } else { Ok(()) }
    }

    /// Extends the log, but leaves the space that flushes count on. Otherwise, deletes could fill the disk for good.
    fn grow_log(&mut self) -> Result<(), StorageError> {
        let is_running = self.flushing.is_some() && self.waiting.is_none();
        let for_flush = if is_running { self.file_bytes_max / TRANSACTIONS_PER_FILE } else { 0 };
        let kept = self.gauge.free_bytes_min();
        let unflushed = if self.is_tight() {
            self.frozen_bytes + self.log.bytes() + self.log.open_turn_bytes()
        } else {
            0
        };
        let for_flush = (for_flush as u64).min(kept / 2).max(unflushed as u64 / 2);
        self.log.reserve(self.log_free().saturating_sub(kept + for_flush))
    }

    fn log_free(&self) -> u64 {
        self.log_space.as_ref().unwrap_or(&self.free_space)()
    }

    /// Tries to get space on a full disk again. Returns whether it succeeded.
    ///
    /// # Errors
    /// Fails if the log is broken, or if a flush that had to wait for space fails again.
    pub fn regain_space(&mut self) -> Result<bool, StorageError> {
        if self.awaited_free_bytes.is_some_and(|bytes| self.log_free() >= bytes) {
            self.awaited_free_bytes = None;
        }
        self.grow_log()?;
        if !self.log.has_space() && self.is_tight() {
            self.start_flush();
            self.wait_for_flush()?;
        }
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
        let counts_pages = self.is_count_due();
        if counts_pages {
            self.counted = self.measured.map(|(now, _)| (now, self.log.last_turn()));
        }
        self.waiting = Some(Flush {
            store: store.clone(),
            last_turn,
            bytes_max,
            merge_bytes: if last_turn.is_some() { self.log.bytes() } else { self.layer_bytes / 4 },
            is_tight: self.is_tight(),
            gauge: self.gauge,
            counts_pages,
            free_space: self.free_space.clone(),
            compactor: None,
            done,
        });
    }

    fn start_flush(&mut self) {
        let Some(mut flush) = self.waiting.take() else { return };
        flush.gauge = self.gauge;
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
        (self.frozen_bytes, self.may_merge) = (0, true);
        if self.is_quiet || self.gauge.log_bytes_max < self.layer_bytes {
            self.log.shrink_inactive(self.file_bytes_max)
        } else {
            Ok(())
        }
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
