//! One sector of the write-ahead log, the unit that a disk writes completely or not at all.
//!
//! Its first byte is a marker, so no value can imitate a record. A *checked* sector ends with the number of its turn and a
//! checksum. A *plain* sector, which formats before 12 have, ends with content.

pub(super) const SECTOR_BYTES: usize = 512;

/// The marker of the first sector of a record.
pub(super) const BEGINS: u8 = 1;
/// The marker of every other sector of a plain record.
pub(super) const CONTINUES_PLAIN: u8 = 2;
/// The marker of every other sector of a checked record. No two flipped bits turn it into another marker.
pub(super) const CONTINUES: u8 = 0x5c;
/// The marker of the *end sector*, which has no content. It follows a checked record until the next one overwrites it.
pub(super) const ENDS: u8 = 0xac;

/// The place of the turn in a checked sector. The content lies before it.
pub(super) const TURN_AT: usize = 500;
const CHECKSUM_AT: usize = 508;
/// The upper half of the length in the first sector of a record. Only a plain record has zeros there.
const UPPER_LENGTH: std::ops::Range<usize> = 9..13;

/// The kind of a sector, as far as its own bytes tell.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum LogSector {
    Zeros,
    /// It looks like a part of a plain record. Only the checksum of that record can show damage.
    Plain {
        marker: u8,
    },
    Checked {
        marker: u8,
        turn: u64,
    },
    /// No write leaves such a sector, not even a torn one.
    Broken,
}

impl LogSector {
    /// The kind of `sector`, which lies at `position` of its file.
    pub(super) fn of(sector: &[u8], position: usize) -> LogSector {
        match sector[0] {
            BEGINS if sector[UPPER_LENGTH] == [0; 4] => LogSector::Plain { marker: BEGINS },
            CONTINUES_PLAIN if position > 0 => LogSector::Plain { marker: CONTINUES_PLAIN },
            marker @ (BEGINS | CONTINUES | ENDS) if sector[CHECKSUM_AT..] == checksum(sector, position) => {
                LogSector::Checked { marker, turn: u64_at(sector, TURN_AT) }
            }
            0 if sector == [0; SECTOR_BYTES] => LogSector::Zeros,
            _ => LogSector::Broken,
        }
    }

    /// The sectors of a file from `start` on.
    pub(super) fn all(file: &[u8], start: usize) -> impl Iterator<Item = LogSector> {
        let sectors = file.get(start..).unwrap_or_default().as_chunks::<SECTOR_BYTES>().0;
        let positions = (start..).step_by(SECTOR_BYTES);
        sectors.iter().zip(positions).map(|(sector, position)| LogSector::of(sector, position))
    }

    /// The turn that wrote a checked sector.
    pub(super) fn turn(self) -> Option<u64> {
        match self {
            LogSector::Checked { turn, .. } => Some(turn),
            _ => None,
        }
    }

    /// Whether it is neither zeros nor checked. In the place of a checked sector, that is damage.
    pub(super) fn is_foreign(self) -> bool {
        matches!(self, LogSector::Plain { .. } | LogSector::Broken)
    }
}

/// The end sector that follows `turn` at `position`.
pub(super) fn end_sector(turn: u64, position: usize) -> [u8; SECTOR_BYTES] {
    let mut sector = [0; SECTOR_BYTES];
    sector[0] = ENDS;
    make_checked(&mut sector, turn, position);
    sector
}

/// Adds the turn and the checksum to a sector that has its marker and its content.
pub(super) fn make_checked(sector: &mut [u8], turn: u64, position: usize) {
    sector[TURN_AT..CHECKSUM_AT].copy_from_slice(&turn.to_be_bytes());
    let checksum = checksum(sector, position);
    sector[CHECKSUM_AT..].copy_from_slice(&checksum);
}

/// It includes the position, so that a write to the wrong place leaves a broken sector.
fn checksum(sector: &[u8], position: usize) -> [u8; 4] {
    let hash = xxhash_rust::xxh3::xxh3_64(&sector[..CHECKSUM_AT]);
    (hash as u32 ^ position as u32).to_be_bytes()
}

pub(super) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_be_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}
