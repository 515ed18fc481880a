//! The readable turns of a write-ahead log that may be damaged.

use super::record::{self, ValidRecord};
use super::sector::{self, LogSector, SECTOR_BYTES, u64_at};
use super::tail::{LogTail, last_begun_turn};
use super::{LogFile, first_length, length};
use crate::storage::engine::errors::broken;
use crate::storage::engine::flipped_bit;
use crate::storage::engine::verified_file::is_unreadable;
use crate::storage::{Batch, StorageError};

/// Maximum number of records in which a flipped bit is corrected.
const MENDED_RECORDS_MAX: usize = 16;
/// Fills the sectors that the drive cannot read. They then count as broken; zeros would pass for a torn write.
const UNREADABLE: u8 = 0xff;

#[derive(Debug, Default)]
pub(in crate::storage::engine) struct LogRemains {
    /// The turns that redb may lack, in order.
    pub turns: Vec<Batch>,
    /// Whether these are all.
    pub is_whole: bool,
    pub lacks_files: bool,
    /// Each with the number of its file, if that is known.
    pub faults: Vec<(Option<usize>, String)>,
    /// No file has any part of a later turn.
    pub last_turn: u64,
}

/// `flushed` is the last turn that redb has, and `logged` one that was durable in the log.
pub(in crate::storage::engine) fn read(
    files: &[LogFile; 2],
    file_bytes_max: usize,
    flushed: Option<u64>,
    logged: Option<u64>,
) -> Result<LogRemains, StorageError> {
    let mut remains = LogRemains { is_whole: true, ..LogRemains::default() };
    let mut contents = [readable_bytes(&files[0])?, readable_bytes(&files[1])?];
    for (file, bytes) in contents.iter().enumerate() {
        // The same rules as in `Log::open` and `Log::verify`.
        let is_missing = bytes.is_empty() && flushed.is_some();
        let is_cut = logged.is_some() && bytes.len() < first_length(file_bytes_max);
        let is_zeroed = logged.is_some() && bytes.starts_with(&[0; SECTOR_BYTES]);
        remains.lacks_files |= is_missing || is_cut;
        if is_missing || is_cut || is_zeroed {
            let fault = if is_zeroed { "it begins with zeros" } else { "it is missing or was cut" };
            remains.faults.push((Some(file), fault.to_owned()));
            remains.is_whole = false;
        }
    }
    let mut found = records(&contents, flushed.unwrap_or(0));
    if let Some(flushed) = flushed {
        for attempt in 0.. {
            let tail = LogTail::after(&found, flushed, logged);
            let turn = tail.turn;
            let may_mend = attempt < MENDED_RECORDS_MAX;
            let was_durable = found.last().map(|record| record.turn).max(logged) >= Some(turn);
            if !was_durable && !tail.is_damaged(&contents) {
                if !may_mend || tail.mend_plain(&mut contents).is_none() {
                    break;
                }
                found = records(&contents, flushed);
                continue;
            }
            let file = may_mend
                .then(|| mend_checked(&mut contents, turn).or_else(|| tail.mend_plain(&mut contents)))
                .flatten();
            found = records(&contents, flushed);
            if !found.iter().any(|record| record.turn == turn) {
                remains.faults.push((None, format!("turn {turn} is missing")));
                remains.is_whole = false;
                break;
            }
            remains.faults.push((file, format!("turn {turn} has one flipped bit, so nothing is lost")));
        }
    }
    let last = found.last().map(|record| record.turn);
    let known = last.max(flushed).max(logged).unwrap_or(0);
    // Each sector may be a part of a further turn. The repaired store skips their numbers, so that it never takes one for its own.
    let sectors = contents.iter().map(|bytes| (bytes.len() / SECTOR_BYTES) as u64).sum();
    let skipped = if remains.is_whole && flushed.is_some() { 0 } else { sectors };
    remains.last_turn = known.max(last_begun_turn(&contents)).saturating_add(skipped);
    if flushed.is_none() {
        // Turns that redb has do no harm again, as long as all later ones follow.
        let first =
            found.windows(2).rposition(|pair| pair[0].turn + 1 != pair[1].turn).map_or(0, |gap| gap + 1);
        found.drain(..if last < logged { found.len() } else { first });
    }
    for record in found {
        let unknown =
            || StorageError::Damaged("the log contains a row that this version does not know".into());
        remains.turns.push(Batch::parse(record.changes).ok_or_else(unknown)?);
    }
    Ok(remains)
}

/// The content of a file.
fn readable_bytes(file: &LogFile) -> Result<Vec<u8>, StorageError> {
    let mut bytes = vec![0; length(&**file)?];
    for (start, page) in (0..).step_by(super::PAGE_BYTES).zip(bytes.chunks_mut(super::PAGE_BYTES)) {
        match file.read(start, page) {
            Err(redb::BackendError::Io(error)) if is_unreadable(&error) => page.fill(UNREADABLE),
            result => result.map_err(broken)?,
        }
    }
    Ok(bytes)
}

fn records(contents: &[Vec<u8>; 2], after: u64) -> Vec<ValidRecord> {
    let mut found = record::find_all(contents, after);
    found.dedup_by_key(|record| record.turn);
    found
}

/// Corrects one flipped bit in each checked sector of a turn. Returns the file of the last one.
fn mend_checked(contents: &mut [Vec<u8>; 2], turn: u64) -> Option<usize> {
    let mut mended = None;
    for (file, bytes) in contents.iter_mut().enumerate() {
        let sectors = bytes.as_chunks_mut::<SECTOR_BYTES>().0;
        for (sector, position) in sectors.iter_mut().zip((0..).step_by(SECTOR_BYTES)) {
            let may_belong = (u64_at(sector, sector::TURN_AT) ^ turn).count_ones() <= 1
                && LogSector::of(sector, position) == LogSector::Broken;
            let belongs = |sector: &[u8]| LogSector::of(sector, position).turn() == Some(turn);
            if may_belong && flipped_bit::mend(sector, belongs) {
                mended = Some(file);
            }
        }
    }
    mended
}
