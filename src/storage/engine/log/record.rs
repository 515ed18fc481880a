//! The record of a turn: a checksum, a length, the number of the turn and its changes, in whole [sectors](super::sector).

use std::ops::Range;

use super::sector::{self, BEGINS, CONTINUES, CONTINUES_PLAIN, LogSector, SECTOR_BYTES, u64_at};
use crate::model::Feature;
use crate::storage::Batch;
use crate::storage::engine::flipped_bit;
use crate::storage::format::Format;

/// Checksum, length and number of the turn.
const HEADER_BYTES: usize = 24;
/// The places of the length and of the turn in the first sector.
const LENGTH_AT: usize = 9;
const TURN: Range<usize> = 17..25;
/// Added to the length of a checked record. Earlier releases therefore find no record there.
const CHECKED_FLAG: u64 = 0xa5 << 56;

/// The kind of sectors that a record has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecordLayout {
    Plain,
    Checked,
}

/// A valid record and its place.
pub(super) struct ValidRecord {
    pub file: usize,
    pub start: usize,
    pub end: usize,
    pub layout: RecordLayout,
    pub turn: u64,
    pub changes: Vec<u8>,
}

impl RecordLayout {
    /// The layout of the records that a store of this format appends.
    pub fn of(format: Format) -> RecordLayout {
        if format.level().has(Feature::CheckedSectors) { RecordLayout::Checked } else { RecordLayout::Plain }
    }

    /// The size of the record for this many bytes of changes.
    pub(super) fn record_bytes(self, changes: usize) -> usize {
        (HEADER_BYTES + changes).div_ceil(self.content().len()) * SECTOR_BYTES
    }

    /// The size of what is written behind each record.
    pub(super) fn end_bytes(self) -> usize {
        if self == RecordLayout::Checked { SECTOR_BYTES } else { 0 }
    }

    /// The part of each sector that holds the record.
    fn content(self) -> Range<usize> {
        1..if self == RecordLayout::Checked { sector::TURN_AT } else { SECTOR_BYTES }
    }

    fn marker(self, is_first: bool) -> u8 {
        match self {
            _ if is_first => BEGINS,
            RecordLayout::Plain => CONTINUES_PLAIN,
            RecordLayout::Checked => CONTINUES,
        }
    }

    /// Converts a turn to the sectors that begin at `start`. A checked record gets its end sector.
    pub(super) fn encode(self, start: usize, number: u64, turn: &[Batch]) -> Vec<u8> {
        let changes = || turn.iter().map(Batch::as_bytes);
        let change_bytes = changes().map(<[u8]>::len).sum::<usize>();
        let flag = if self == RecordLayout::Checked { CHECKED_FLAG } else { 0 };
        let header = [flag + (HEADER_BYTES + change_bytes) as u64, number].map(u64::to_be_bytes);
        let covered = || std::iter::once(header.as_flattened()).chain(changes());
        let mut checksum = xxhash_rust::xxh3::Xxh3Default::new();
        covered().for_each(|part| checksum.update(part));

        // The caller may fill the page.
        let mut sectors = Vec::with_capacity(self.record_bytes(change_bytes) + 9 * SECTOR_BYTES);
        sectors.push(BEGINS);
        sectors.extend_from_slice(&checksum.digest().to_be_bytes());
        let mut free = self.content().end - sectors.len();
        for part in covered() {
            let (first, rest) = part.split_at(free.min(part.len()));
            sectors.extend_from_slice(first);
            free -= first.len();
            for chunk in rest.chunks(self.content().len()) {
                sectors.resize(sectors.len().next_multiple_of(SECTOR_BYTES), 0);
                sectors.push(self.marker(false));
                sectors.extend_from_slice(chunk);
                free = self.content().len() - chunk.len();
            }
        }
        sectors.resize(sectors.len().next_multiple_of(SECTOR_BYTES), 0);
        if self == RecordLayout::Checked {
            for (sector, position) in sectors.chunks_mut(SECTOR_BYTES).zip((start..).step_by(SECTOR_BYTES)) {
                sector::make_checked(sector, number, position);
            }
            sectors.extend_from_slice(&sector::end_sector(number, start + sectors.len()));
        }
        sectors
    }
}

/// Finds all valid records of turns after `flushed`, in the order of their turns. Older records are remains that will be
/// overwritten.
pub(super) fn find_all(files: &[Vec<u8>], flushed: u64) -> Vec<ValidRecord> {
    let mut found = Vec::new();
    for (file, bytes) in files.iter().enumerate() {
        let mut start = 0;
        while start < bytes.len() {
            let Some(record) = decode(&bytes[start..], start) else {
                start += SECTOR_BYTES;
                continue;
            };
            start = record.end;
            if record.turn > flushed {
                found.push(ValidRecord { file, ..record });
            }
        }
    }
    found.sort_by_key(|record| record.turn);
    found
}

/// The first sector of a record, before any checksum is tested.
#[derive(Clone, Copy)]
struct StatedRecord {
    layout: RecordLayout,
    change_bytes: usize,
    turn: u64,
}

impl StatedRecord {
    fn of(bytes: &[u8]) -> Option<StatedRecord> {
        if bytes.len() < SECTOR_BYTES || bytes[0] != BEGINS {
            return None;
        }
        let stated = u64_at(bytes, LENGTH_AT);
        let (layout, length) = match stated.checked_sub(CHECKED_FLAG) {
            Some(length) => (RecordLayout::Checked, length),
            None => (RecordLayout::Plain, stated),
        };
        let length = usize::try_from(length).ok().filter(|length| *length <= bytes.len())?;
        let change_bytes = length.checked_sub(HEADER_BYTES)?;
        Some(StatedRecord { layout, change_bytes, turn: u64_at(bytes, TURN.start) })
    }

    fn bytes(&self) -> usize {
        self.layout.record_bytes(self.change_bytes)
    }
}

/// The record with which `bytes` begin, if it is complete and intact. They lie at `start` of their file, which counts as the first.
fn decode(bytes: &[u8], start: usize) -> Option<ValidRecord> {
    let stated @ StatedRecord { layout, change_bytes, turn } = StatedRecord::of(bytes)?;
    let sectors = bytes.get(..stated.bytes())?;
    let mut content = Vec::with_capacity(sectors.len());
    for (sector, position) in sectors.chunks(SECTOR_BYTES).zip((start..).step_by(SECTOR_BYTES)) {
        let marker = layout.marker(position == start);
        let belongs = match layout {
            RecordLayout::Plain => sector[0] == marker,
            RecordLayout::Checked => LogSector::of(sector, position) == LogSector::Checked { marker, turn },
        };
        if !belongs {
            return None;
        }
        content.extend_from_slice(&sector[layout.content()]);
    }
    content.truncate(HEADER_BYTES + change_bytes);
    // Sound sectors may still come from two attempts at the same turn.
    let is_intact = xxhash_rust::xxh3::xxh3_64(&content[8..]) == u64_at(&content, 0);
    is_intact.then(|| {
        content.drain(..HEADER_BYTES);
        ValidRecord { file: 0, start, end: start + sectors.len(), layout, turn, changes: content }
    })
}

/// Flips the one bit that makes `bytes` begin with the plain record of `turn`. Returns whether there is such a bit.
pub(super) fn mend_plain(bytes: &mut [u8], turn: u64) -> bool {
    if bytes.len() < SECTOR_BYTES {
        return false;
    }
    let wrong_bits = (bytes[0] ^ BEGINS).count_ones() + (u64_at(bytes, TURN.start) ^ turn).count_ones();
    if wrong_bits > 1 {
        return false;
    }
    let is_turn = |bytes: &[u8]| is_plain(bytes) && decode(bytes, 0).is_some_and(|it| it.turn == turn);
    if flipped_bit::mend_within(bytes, 0..TURN.end, is_turn) {
        return true;
    }
    let stated = StatedRecord::of(bytes).filter(|it| it.layout == RecordLayout::Plain && it.turn == turn);
    let Some(record) = stated.and_then(|stated| bytes.get_mut(..stated.bytes())) else { return false };
    // Most torn records end here, before the long search.
    match (SECTOR_BYTES..record.len()).step_by(SECTOR_BYTES).find(|at| record[*at] != CONTINUES_PLAIN) {
        Some(marker) => flipped_bit::mend_within(record, marker..marker + 1, is_turn),
        None => flipped_bit::mend(record, is_turn),
    }
}

/// Whether `bytes` begin with an invalid plain record of `turn` that has only one sector. Such a record cannot be torn.
pub(super) fn is_damaged_plain_sector(bytes: &[u8], turn: u64) -> bool {
    let is_single = |stated: StatedRecord| stated.turn == turn && stated.bytes() == SECTOR_BYTES;
    if !is_plain(bytes) || !StatedRecord::of(bytes).is_some_and(is_single) {
        return false;
    }
    // A flipped bit may have given this number to an older record.
    let mut sector = bytes[..SECTOR_BYTES].to_vec();
    !flipped_bit::mend_within(&mut sector, TURN, |sector| decode(sector, 0).is_some())
}

fn is_plain(bytes: &[u8]) -> bool {
    StatedRecord::of(bytes).is_some_and(|stated| stated.layout == RecordLayout::Plain)
}
