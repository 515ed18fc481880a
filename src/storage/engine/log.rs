//! The write-ahead log: one checksummed record per turn, made durable by one sync.
//!
//! The log has two files. While the turns of one file are flushed to redb, new turns go to the other. Files are
//! overwritten and rarely change their size, so most syncs change no metadata.
//!
//! A record fills whole sectors. The first byte of each sector says whether a record begins there, so no value
//! can imitate a record. Turns are numbered without gaps. A torn record can therefore only be the last one, and a
//! gap shows that an earlier record is damaged.
//!
//! A log that has lost its last records looks like a shorter one. redb therefore notes the last turn at an orderly stop. A file
//! also never begins with zeros, and never gets shorter than it was at first.
//!
//! The first write to a page fills it, so that the operating system need not read old pages first. The log is
//! our own code, because it must overwrite its files in place, and the simulator must be able to fail each of
//! its writes.
//!
//! redb stores the number of the last turn that it contains, and opening a store reads all later turns from
//! the log. Before a turn is acknowledged, the node checks that its files still have their names.

pub(super) mod remains;

use redb::StorageBackend;

use super::errors::{broken, incomplete};
use super::layer::Layer;
use super::turn::Turn;
use crate::storage::{Batch, StorageError};

const SECTOR_BYTES: usize = 512;
/// The unit in which the operating system caches files.
const PAGE_BYTES: usize = 4096;
/// The first byte of a sector in which a record begins.
const BEGINS: u8 = 1;
/// The first byte of every other sector of a record.
const CONTINUES: u8 = 2;
/// Checksum, length and number of the turn.
const HEADER_BYTES: usize = 24;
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

/// A valid record and its place.
struct ValidRecord {
    file: usize,
    start: usize,
    end: usize,
    turn: u64,
    changes: Vec<u8>,
}

impl Log {
    /// Fills the first part of both files with an empty record and zeros.
    ///
    /// # Errors
    /// Fails if the disk is full or broken.
    pub fn create(files: &[LogFile; 2], file_bytes_max: usize) -> Result<(), StorageError> {
        for file in files {
            fill(&**file, 0, first_length(file_bytes_max))?;
            file.write(0, &encode(0, &[])).map_err(broken)?;
            file.sync_data().map_err(broken)?;
        }
        Ok(())
    }

    /// Whether a file contains the record of a turn.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn has_turns(file: &dyn StorageBackend) -> Result<bool, StorageError> {
        let mut found = Vec::new();
        find_records(0, &read(file, 0, length(file)?)?, 0, &mut found);
        Ok(!found.is_empty())
    }

    /// Opens a log and reads all turns after `flushed`, the last turn that redb holds.
    ///
    /// # Errors
    /// [`StorageError::Damaged`] if a file is missing, or a turn that was durable.
    pub fn open(
        files: [LogFile; 2],
        file_bytes_max: usize,
        flushed: u64,
    ) -> Result<(Log, Replayed), StorageError> {
        let mut found = Vec::new();
        for (number, file) in files.iter().enumerate() {
            let length = length(&**file)?;
            if length == 0 {
                return Err(StorageError::Damaged(format!(
                    "file {number} of the write-ahead log is missing"
                )));
            }
            find_records(number, &read(&**file, 0, length)?, flushed, &mut found);
        }
        found.sort_by_key(|record| record.turn);
        let missing = (flushed + 1..).zip(&found).find(|(expected, record)| record.turn != *expected);
        if let Some((expected, _)) = missing {
            return Err(StorageError::Damaged(format!(
                "turn {expected} is missing from the write-ahead log"
            )));
        }

        let mut log = Log {
            files,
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
            let record = read(&**file, last.start, last.end - last.start)?;
            file.write(last.start as u64, &record).map_err(broken)?;
            file.sync_data().map_err(broken)?;
        }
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

    /// Makes the files what [`Log::verify`] expects. Earlier releases leave an unused file full of zeros.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn mark(&mut self) -> Result<(), StorageError> {
        for file in &self.files {
            let old_length = length(&**file)?;
            fill(&**file, old_length, old_length.max(first_length(self.file_bytes_max)))?;
            // An earlier attempt may have left its sector only in the page cache, so each sector is written.
            let first = Some(read(&**file, 0, SECTOR_BYTES)?).filter(|first| *first != [0; SECTOR_BYTES]);
            file.write(0, &first.unwrap_or_else(|| encode(0, &[]))).map_err(broken)?;
            file.sync_data().map_err(broken)?;
        }
        self.length = length(&*self.files[self.active])?;
        Ok(())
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
        self.open_turn_bytes = record_bytes(HEADER_BYTES + bytes);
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
        let mut record = encode(self.last_turn + 1, turn);
        let end = self.end + record.len();
        if end > self.length {
            self.grow(end.next_multiple_of(growth_step(self.file_bytes_max)))?;
        }
        let file = &*self.files[self.active];
        // Fill a new page. If it is not cached, the operating system would otherwise read it from the disk first.
        // The tiny files of tests get smaller pages, so that they still contain remains of earlier records.
        let page = PAGE_BYTES.min(2 * growth_step(self.file_bytes_max));
        if end > self.end.next_multiple_of(page) {
            record.resize(end.next_multiple_of(page).min(self.length) - self.end, 0);
        }
        file.write(self.end as u64, &record).map_err(broken)?;
        file.sync_data().map_err(broken)?;
        (self.end, self.open_turn_bytes) = (end, 0);
        self.last_turn += 1;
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
        let length = self
            .end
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

/// Finds all valid records of turns after `flushed`. Older records are remains that will be overwritten.
fn find_records(file: usize, bytes: &[u8], flushed: u64, found: &mut Vec<ValidRecord>) {
    let mut start = 0;
    while start < bytes.len() {
        let Some((content, length)) = decode(&bytes[start..]) else {
            start += SECTOR_BYTES;
            continue;
        };
        let end = start + length;
        let turn = u64_at(&content, 16);
        if turn > flushed {
            let changes = content[HEADER_BYTES..].to_vec();
            found.push(ValidRecord { file, start, end, turn, changes });
        }
        start = end;
    }
}

/// The size of the sectors that hold `length` bytes of header and changes.
fn record_bytes(length: usize) -> usize {
    length.div_ceil(SECTOR_BYTES - 1) * SECTOR_BYTES
}

/// Converts a turn to whole sectors.
fn encode(number: u64, turn: &[Batch]) -> Vec<u8> {
    let changes = || turn.iter().map(Batch::as_bytes);
    let length = HEADER_BYTES + changes().map(<[u8]>::len).sum::<usize>();
    let header = [length as u64, number].map(u64::to_be_bytes);
    let checked = || std::iter::once(header.as_flattened()).chain(changes());
    let mut checksum = xxhash_rust::xxh3::Xxh3Default::new();
    checked().for_each(|part| checksum.update(part));

    let mut sectors = Vec::with_capacity(record_bytes(length) + PAGE_BYTES);
    sectors.push(BEGINS);
    sectors.extend_from_slice(&checksum.digest().to_be_bytes());
    for part in checked() {
        let free = sectors.len().next_multiple_of(SECTOR_BYTES) - sectors.len();
        let (first, rest) = part.split_at(free.min(part.len()));
        sectors.extend_from_slice(first);
        for chunk in rest.chunks(SECTOR_BYTES - 1) {
            sectors.push(CONTINUES);
            sectors.extend_from_slice(chunk);
        }
    }
    sectors.resize(sectors.len().next_multiple_of(SECTOR_BYTES), 0);
    sectors
}

/// Returns the content of the record at the start of `bytes` and the length of its sectors. Returns `None` if there
/// is no complete and intact record.
fn decode(bytes: &[u8]) -> Option<(Vec<u8>, usize)> {
    if bytes.len() < SECTOR_BYTES || bytes[0] != BEGINS {
        return None;
    }
    let length = usize::try_from(u64_at(bytes, 9)).ok().filter(|length| *length >= HEADER_BYTES)?;
    let sectors = bytes.get(..length.div_ceil(SECTOR_BYTES - 1).checked_mul(SECTOR_BYTES)?)?;
    let mut content = Vec::with_capacity(sectors.len());
    for (number, sector) in sectors.chunks(SECTOR_BYTES).enumerate() {
        if sector[0] != if number == 0 { BEGINS } else { CONTINUES } {
            return None;
        }
        content.extend_from_slice(&sector[1..]);
    }
    content.truncate(length);
    let is_intact = xxhash_rust::xxh3::xxh3_64(&content[8..]) == u64_at(&content, 0);
    is_intact.then_some((content, sectors.len()))
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_be_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}

#[cfg(test)]
#[path = "log_tests.rs"]
mod tests;
