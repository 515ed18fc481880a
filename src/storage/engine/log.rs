//! The write-ahead log: one checksummed record per turn, made durable by one sync.
//!
//! The log has two files. While the turns of one file are flushed to redb, new turns go to the other. Files are
//! overwritten and rarely change their size, so most syncs change no metadata.
//!
//! A [record] fills whole [sectors](sector). Turns are numbered without gaps, so a gap shows that a record is
//! damaged. Only the last record can be torn, and its sectors [tell that from damage](tail).
//!
//! Zeros or the former content in the place of the last records look like a shorter log. redb therefore notes the last turn at an orderly stop. A file
//! also never begins with zeros, and never gets shorter than it was at first.
//!
//! The first write to a page fills it, so that the operating system need not read old pages first. The log is
//! our own code, because it must overwrite its files in place, and the simulator must be able to fail each of
//! its writes.
//!
//! redb stores the number of the last turn that it contains, and opening a store reads all later turns from
//! the log. Before a turn is acknowledged, the node checks that its files still have their names.

mod record;
pub(super) mod remains;
mod sector;
mod tail;

use redb::StorageBackend;

use super::errors::{broken, incomplete};
use super::layer::Layer;
use super::turn::Turn;
use crate::storage::{Batch, StorageError};
pub use record::RecordLayout;
use sector::{LogSector, SECTOR_BYTES, end_sector};
use tail::LogTail;

/// The unit in which the operating system caches files.
const PAGE_BYTES: usize = 4096;
/// A file grows in steps. This many steps make up its maximum size.
const GROWTH_STEPS: usize = 64;
/// The intended size of a file, divided by this number, is reserved for the changes of one more input: 4 MiB on real
/// disks. A node can refuse an input only before it handles it, so the largest request or message has to fit.
const INPUTS_PER_FILE: usize = 4;
/// Number of growth steps that are reserved in addition. On a full disk, they have space for small turns, such as a restart or a
/// membership change.
const RESTART_STEPS: usize = 2;

/// Access to one file of the log.
pub type LogFile = Box<dyn StorageBackend>;

/// The two files of the log, and the place of the next record.
#[derive(Debug)]
pub struct Log {
    files: [LogFile; 2],
    leftovers: [Leftovers; 2],
    /// The layout of the next record.
    layout: RecordLayout,
    active: usize,
    /// The length of the active file.
    length: usize,
    end: usize,
    last_turn: u64,
    file_bytes_max: usize,
    /// The size that the record of the open turn has so far.
    open_turn_bytes: usize,
    /// The space that should stay free behind that record.
    reserve_bytes: usize,
}

/// The turns of an opened log that redb does not hold yet.
#[derive(Debug, Default)]
pub struct Replayed {
    /// The turns in the log file that is not written to at present, and the number of the last one.
    pub frozen: Option<(Layer, u64)>,
    /// The turns of the file that receives the next turn.
    pub active: Layer,
}

/// The content of a file that a torn write could leave in place, and that would then look like damage.
#[derive(Clone, Copy, Debug)]
struct Leftovers {
    /// No plain or broken sector lies at or behind this position.
    foreign_end: usize,
    has_broken_sector: bool,
    /// Whether the place of the next record is durably a checked sector. After a failed sync, a read cannot tell that.
    is_prepared: bool,
}

impl Leftovers {
    fn of(file: &[u8]) -> Leftovers {
        let has_foreign_sector = LogSector::all(file, 0).any(LogSector::is_foreign);
        Leftovers {
            // If an earlier run has failed to sync its zeros, the disk has more such sectors than the page cache.
            foreign_end: if has_foreign_sector { file.len() } else { 0 },
            has_broken_sector: LogSector::all(file, 0).any(|sector| sector == LogSector::Broken),
            is_prepared: false,
        }
    }

    /// Whether they must be cleared before a record is written at `start`. Plain records may overwrite plain ones.
    fn are_in_the_way(self, layout: RecordLayout, start: usize) -> bool {
        match layout {
            RecordLayout::Plain => self.has_broken_sector,
            RecordLayout::Checked => !self.is_prepared || self.foreign_end > start,
        }
    }
}

impl Log {
    /// Fills the first part of both files with an end sector and zeros.
    ///
    /// # Errors
    /// Fails if the disk is full or broken.
    pub fn create(files: &[LogFile; 2], file_bytes_max: usize) -> Result<(), StorageError> {
        for file in files {
            fill(&**file, 0, first_length(file_bytes_max))?;
            write_durably(&**file, 0, &end_sector(0, 0))?;
        }
        Ok(())
    }

    /// Whether a file contains the record of a turn.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn has_turns(file: &dyn StorageBackend) -> Result<bool, StorageError> {
        Ok(!record::find_all(&[read_all(file)?], 0).is_empty())
    }

    /// Opens a log and reads all turns after `flushed`, the last turn that redb holds. `logged` is that of
    /// [`Log::verify`], if redb has one.
    ///
    /// # Errors
    /// [`StorageError::Damaged`] if a file is missing, or a turn that was durable.
    pub fn open(
        files: [LogFile; 2],
        file_bytes_max: usize,
        flushed: u64,
        logged: Option<u64>,
    ) -> Result<(Log, Replayed), StorageError> {
        let mut contents = [read_all(&*files[0])?, read_all(&*files[1])?];
        if let Some(number) = contents.iter().position(Vec::is_empty) {
            return Err(StorageError::Damaged(format!("file {number} of the write-ahead log is missing")));
        }
        let mut found = record::find_all(&contents, flushed);
        let missing = (flushed + 1..).zip(&found).find(|(expected, record)| record.turn != *expected);
        if let Some((expected, _)) = missing {
            return Err(StorageError::Damaged(format!(
                "turn {expected} is missing from the write-ahead log"
            )));
        }
        if LogTail::after(&found, flushed, logged).mend_plain(&mut contents).is_some() {
            found = record::find_all(&contents, flushed);
        }
        let tail = LogTail::after(&found, flushed, logged);
        if tail.is_damaged(&contents) {
            let turn = tail.turn;
            return Err(StorageError::Damaged(format!("turn {turn} of the write-ahead log is unreadable")));
        }

        let mut log = Log {
            files,
            leftovers: contents.each_ref().map(|bytes| Leftovers::of(bytes)),
            layout: RecordLayout::Plain,
            active: 0,
            length: 0,
            end: 0,
            last_turn: flushed,
            file_bytes_max,
            open_turn_bytes: 0,
            reserve_bytes: reserve_bytes(file_bytes_max),
        };
        let mut replayed = Replayed::default();
        if let Some(last) = found.last() {
            (log.active, log.end, log.last_turn) = (last.file, last.end, last.turn);
            // The sync of the last record may have failed. The operating system may then treat its pages as written,
            // although the disk does not hold them. Write them again.
            let file = &log.files[last.file];
            write_durably(&**file, last.start, &contents[last.file][last.start..last.end])?;
        }
        drop(contents);
        let mut turn = Turn::default();
        for record in found {
            let changes = Batch::parse(record.changes).ok_or_else(|| {
                let reason = "the write-ahead log contains a row that this version does not know";
                StorageError::Damaged(reason.into())
            })?;
            turn.apply(&changes);
            if record.file == log.active {
                replayed.active.add(record.turn, turn.take());
            } else {
                let (layer, last_turn) = replayed.frozen.get_or_insert_default();
                layer.add(record.turn, turn.take());
                *last_turn = record.turn;
            }
        }
        log.length = length(&*log.files[log.active])?;
        Ok((log, replayed))
    }

    /// Checks that the log has lost nothing. `logged` is a turn that was durable after [`Log::create`] or [`Log::mark`].
    ///
    /// # Errors
    /// [`StorageError::Damaged`] if a file was cut or overwritten.
    pub fn verify(&self, logged: u64) -> Result<(), StorageError> {
        if self.last_turn < logged {
            let last = self.last_turn;
            return Err(incomplete(&format!(
                "the write-ahead log ends after turn {last}, but it had {logged} turns"
            )));
        }
        for (number, file) in self.files.iter().enumerate() {
            if length(&**file)? < first_length(self.file_bytes_max) {
                return Err(incomplete(&format!("file {number} of the write-ahead log was cut")));
            }
            if read(&**file, 0, SECTOR_BYTES)? == [0; SECTOR_BYTES] {
                return Err(incomplete(&format!("file {number} of the write-ahead log begins with zeros")));
            }
        }
        Ok(())
    }

    /// Makes the files what [`Log::verify`] expects. Earlier releases leave an unused file full of zeros, and a
    /// repair leaves the damage.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn mark(&mut self) -> Result<(), StorageError> {
        for file in &self.files {
            let old_length = length(&**file)?;
            fill(&**file, old_length, old_length.max(first_length(self.file_bytes_max)))?;
            // An earlier attempt may have left its sector only in the page cache, so each sector is written.
            let first = read(&**file, 0, SECTOR_BYTES)?;
            match LogSector::of(&first, 0) {
                LogSector::Zeros | LogSector::Broken => write_durably(&**file, 0, &end_sector(0, 0))?,
                _ => write_durably(&**file, 0, &first)?,
            }
        }
        self.length = length(&*self.files[self.active])?;
        Ok(())
    }

    /// The layout of the next record.
    pub fn layout(&self) -> RecordLayout {
        self.layout
    }

    /// Sets the layout of later records. It is plain at first.
    pub fn set_layout(&mut self, layout: RecordLayout) {
        self.layout = layout;
    }

    /// The number of the last turn.
    pub fn last_turn(&self) -> u64 {
        self.last_turn
    }

    /// Whether the active file has no record.
    pub fn is_empty(&self) -> bool {
        self.end == 0
    }

    /// The size of the records in the active file.
    pub fn bytes(&self) -> usize {
        self.end
    }

    /// The size that the record of the open turn has so far.
    pub fn open_turn_bytes(&self) -> usize {
        self.open_turn_bytes
    }

    /// Whether the active file has space for the open turn and the whole reserve.
    pub fn has_space(&self) -> bool {
        self.wanted_length() <= self.length
    }

    fn wanted_length(&self) -> usize {
        self.end + self.open_turn_bytes + self.reserve_bytes
    }

    /// Announces the size that the changes of the open turn have so far.
    pub fn expect(&mut self, bytes: usize) {
        self.open_turn_bytes = self.layout.record_bytes(bytes) + self.layout.end_bytes();
    }

    /// Extends the active file so that it has space. The file stays as it is if the disk is full, or if it would have to grow
    /// by more than `bytes_max`.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn reserve(&mut self, bytes_max: u64) -> Result<(), StorageError> {
        let length = self.wanted_length().next_multiple_of(growth_step(self.file_bytes_max));
        if self.has_space() || (length - self.length) as u64 > bytes_max {
            return Ok(());
        }
        match self.grow(length) {
            Err(StorageError::Full(_)) => Ok(()),
            grown => grown,
        }
    }

    fn grow(&mut self, length: usize) -> Result<(), StorageError> {
        fill(&*self.files[self.active], self.length, length)?;
        self.length = length;
        Ok(())
    }

    /// Appends a turn and syncs it.
    ///
    /// # Errors
    /// Fails if the disk is broken, or full and the reserve is too small. The turn may or may not be durable then.
    pub fn append(&mut self, turn: &[Batch]) -> Result<(), StorageError> {
        let mut sectors = self.layout.encode(self.end, self.last_turn + 1, turn);
        let written_end = self.end + sectors.len();
        if written_end > self.length {
            self.grow(written_end.next_multiple_of(growth_step(self.file_bytes_max)))?;
        }
        if self.leftovers[self.active].are_in_the_way(self.layout, self.end) {
            self.clear_leftovers()?;
        }
        // Fill a new page. If it is not cached, the operating system would otherwise read it from the disk first.
        // The tiny files of tests get smaller pages, so that they still contain remains of earlier records.
        let page = PAGE_BYTES.min(2 * growth_step(self.file_bytes_max));
        if written_end > self.end.next_multiple_of(page) {
            sectors.resize(written_end.next_multiple_of(page).min(self.length) - self.end, 0);
        }
        write_durably(&*self.files[self.active], self.end, &sectors)?;
        self.end = written_end - self.layout.end_bytes();
        self.open_turn_bytes = 0;
        self.last_turn += 1;
        if self.layout == RecordLayout::Plain {
            let leftovers = &mut self.leftovers[self.active];
            leftovers.foreign_end = leftovers.foreign_end.max(self.end);
            leftovers.is_prepared = false;
        }
        Ok(())
    }

    /// Durably leaves an end sector at the place of the next record, and no foreign sector behind it.
    fn clear_leftovers(&mut self) -> Result<(), StorageError> {
        let file = &*self.files[self.active];
        let foreign_end = self.leftovers[self.active].foreign_end.min(self.length);
        let behind = self.end + SECTOR_BYTES;
        // The zeros come first. If their sync fails, the next run still finds a foreign sector before them, and repeats them.
        if behind < foreign_end {
            write_durably(file, behind, &vec![0; foreign_end - behind])?;
        }
        write_durably(file, self.end, &end_sector(self.last_turn, self.end))?;
        self.leftovers[self.active] =
            Leftovers { foreign_end: foreign_end.min(self.end), has_broken_sector: false, is_prepared: true };
        Ok(())
    }

    /// Continues at the start of the other file. redb must hold all turns of that file.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn switch(&mut self) -> Result<(), StorageError> {
        (self.active, self.end) = (1 - self.active, 0);
        self.length = length(&*self.files[self.active])?;
        Ok(())
    }

    /// Gives back the reserve behind the records of the active file, which takes no further turn.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn trim(&mut self) -> Result<(), StorageError> {
        let length = (self.end + self.layout.end_bytes())
            .next_multiple_of(growth_step(self.file_bytes_max))
            .max(first_length(self.file_bytes_max));
        if length < self.length {
            self.files[self.active].set_len(length as u64).map_err(broken)?;
            self.length = length;
        }
        Ok(())
    }

    /// Shortens the file that is not active to the size of a new one. redb must hold all turns of that file.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn shrink_inactive(&self, file_bytes_max: usize) -> Result<(), StorageError> {
        let (file, bytes) = (&*self.files[1 - self.active], first_length(file_bytes_max));
        if length(file)? > bytes { file.set_len(bytes as u64).map_err(broken) } else { Ok(()) }
    }
}

fn first_length(file_bytes_max: usize) -> usize {
    reserve_bytes(file_bytes_max) + growth_step(file_bytes_max)
}

fn reserve_bytes(file_bytes_max: usize) -> usize {
    file_bytes_max / INPUTS_PER_FILE + growth_step(file_bytes_max) * RESTART_STEPS
}

fn growth_step(file_bytes_max: usize) -> usize {
    (file_bytes_max / GROWTH_STEPS).max(SECTOR_BYTES)
}

/// Writes zeros. This allocates disk space in advance, so that the sync of a later record changes no metadata.
fn fill(file: &dyn StorageBackend, from: usize, to: usize) -> Result<(), StorageError> {
    file.write(from as u64, &vec![0; to - from]).map_err(|error| {
        // A part of the zeros may have been written. Give their space back.
        let _ = file.set_len(from as u64);
        broken(error)
    })
}

fn length(file: &dyn StorageBackend) -> Result<usize, StorageError> {
    let length = file.len().map_err(broken)?;
    usize::try_from(length).map_err(|_| StorageError::Damaged("the write-ahead log is too long".into()))
}

fn read(file: &dyn StorageBackend, start: usize, length: usize) -> Result<Vec<u8>, StorageError> {
    let mut bytes = vec![0; length];
    file.read(start as u64, &mut bytes).map_err(broken)?;
    Ok(bytes)
}

fn read_all(file: &dyn StorageBackend) -> Result<Vec<u8>, StorageError> {
    read(file, 0, length(file)?)
}

fn write_durably(file: &dyn StorageBackend, start: usize, bytes: &[u8]) -> Result<(), StorageError> {
    file.write(start as u64, bytes).map_err(broken)?;
    file.sync_data().map_err(broken)
}

#[cfg(test)]
#[path = "log_tests.rs"]
mod tests;

#[cfg(test)]
#[path = "log/damage_tests.rs"]
mod damage_tests;
