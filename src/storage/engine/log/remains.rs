//! The readable turns of a write-ahead log that may be damaged.

use super::{
    LogFile, SECTOR_BYTES, ValidRecord, decode, find_records, first_length, length, record_bytes, u64_at,
};
use crate::storage::engine::errors::broken;
use crate::storage::engine::flipped_bit;
use crate::storage::engine::verified_file::is_unreadable;
use crate::storage::{Batch, StorageError};

/// Maximum number of records in which a flipped bit is corrected.
const MENDED_RECORDS_MAX: usize = 16;
/// The place of its length in a record.
const LENGTH: std::ops::Range<usize> = 9..17;

#[derive(Debug, Default)]
pub(in crate::storage::engine) struct LogRemains {
    /// The turns that redb may lack, in order.
    pub turns: Vec<Batch>,
    /// Whether these are all.
    pub is_whole: bool,
    pub lacks_files: bool,
    /// Each with the number of its file, if that is known.
    pub faults: Vec<(Option<usize>, String)>,
    /// No file has a later turn.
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
            let Some(turn) = first_missing(&found, flushed, logged) else { break };
            let Some(file) =
                (attempt < MENDED_RECORDS_MAX).then(|| mend(&mut contents, &found, turn)).flatten()
            else {
                remains.faults.push((None, format!("turn {turn} is missing")));
                remains.is_whole = false;
                break;
            };
            remains.faults.push((Some(file), format!("turn {turn} has one flipped bit, so nothing is lost")));
            found = records(&contents, flushed);
        }
    }
    let last = found.last().map(|record| record.turn);
    remains.last_turn = last.max(flushed).max(logged).unwrap_or(0);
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

/// The content of a file, with zeros for the sectors that the drive cannot read.
fn readable_bytes(file: &LogFile) -> Result<Vec<u8>, StorageError> {
    let mut bytes = vec![0; length(&**file)?];
    for (start, page) in (0..).step_by(super::PAGE_BYTES).zip(bytes.chunks_mut(super::PAGE_BYTES)) {
        match file.read(start, page) {
            Err(redb::BackendError::Io(error)) if is_unreadable(&error) => page.fill(0),
            result => result.map_err(broken)?,
        }
    }
    Ok(bytes)
}

fn records(contents: &[Vec<u8>; 2], after: u64) -> Vec<ValidRecord> {
    let mut found = Vec::new();
    contents.iter().enumerate().for_each(|(file, bytes)| find_records(file, bytes, after, &mut found));
    found.sort_by_key(|record| record.turn);
    found.dedup_by_key(|record| record.turn);
    found
}

fn first_missing(found: &[ValidRecord], flushed: u64, logged: Option<u64>) -> Option<u64> {
    let next = flushed
        + 1
        + (flushed + 1..).zip(found).take_while(|(turn, record)| record.turn == *turn).count() as u64;
    (found.last().map(|record| record.turn).max(logged) >= Some(next)).then_some(next)
}

/// Corrects the record of a turn, and returns its file. It lies behind the record before it, or at the start of a file.
fn mend(contents: &mut [Vec<u8>; 2], found: &[ValidRecord], turn: u64) -> Option<usize> {
    let behind =
        found.iter().filter(|record| record.turn + 1 == turn).map(|record| (record.file, record.end));
    let is_turn = |bytes: &[u8]| decode(bytes).is_some_and(|(content, _)| u64_at(&content, 16) == turn);
    let mut places = behind.chain([(0, 0), (1, 0)]);
    let (file, _) = places.find(|(file, start)| {
        let rest = contents[*file].get_mut(*start..).unwrap_or_default();
        if rest.len() < SECTOR_BYTES || decode(rest).is_some() {
            return false;
        }
        let stated =
            u32::try_from(u64_at(rest, LENGTH.start)).ok().map(|length| record_bytes(length as usize));
        let record = stated.and_then(|bytes| rest.get_mut(..bytes));
        record.is_some_and(|record| flipped_bit::mend(record, is_turn))
            || flipped_bit::mend_within(rest, LENGTH, is_turn)
    })?;
    Some(file)
}
