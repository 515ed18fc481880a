//! Decides why the log has no valid record of the next turn: it was never written, its write was torn, or it is damaged.
//!
//! A torn write leaves each sector new or as it was, and a checked record overwrites only zeros and checked sectors. So one sound
//! sector of another turn in its place shows that the write was never completed, and nobody was told of it. If each sector belongs to
//! the turn or is broken, the turn may have been acknowledged.
//!
//! Even the smallest write has two sectors, because of its end sector. One broken sector behind the last record is therefore
//! never mistaken for a lost record, nor the other way round.

use itertools::Itertools;

use super::record::{self, RecordLayout, ValidRecord};
use super::sector::{BEGINS, CONTINUES, ENDS, LogSector};

/// Damage mostly hits a whole page of this many sectors.
const PAGE_SECTORS: usize = 8;

/// The first turn without a valid record, and the places at which its record could begin.
pub(super) struct LogTail {
    pub turn: u64,
    places: Vec<TailPlace>,
    /// Whether a run has used these files since their last repair. Until then, they still have the damage that it has reported.
    is_in_use: bool,
}

#[derive(Clone, Copy)]
struct TailPlace {
    file: usize,
    start: usize,
    /// Whether a checked record ends here. No plain remains lie behind one.
    follows_checked: bool,
}

impl LogTail {
    /// `found` are the records after `flushed`, in order. `logged` is a turn that redb has noted as durable in the log.
    pub(super) fn after(found: &[ValidRecord], flushed: u64, logged: Option<u64>) -> LogTail {
        let count = (flushed + 1..).zip(found).take_while(|(turn, record)| record.turn == *turn).count();
        let earlier = &found[..count];
        let behind = earlier.last().map(|last| TailPlace {
            file: last.file,
            start: last.end,
            follows_checked: last.layout == RecordLayout::Checked,
        });
        // The log switches only to a file whose turns redb holds.
        let free_files = (0..2).filter(|file| earlier.iter().all(|record| record.file != *file));
        let starts = free_files.map(|file| TailPlace { file, start: 0, follows_checked: false });
        LogTail {
            turn: flushed + 1 + count as u64,
            places: behind.into_iter().chain(starts).collect(),
            is_in_use: logged.is_some() || count > 0,
        }
    }

    /// Whether the turn was, or may have been, written completely.
    pub(super) fn is_damaged(&self, files: &[Vec<u8>; 2]) -> bool {
        // A turn is written only once the one before it is durable.
        last_begun_turn(files) > self.turn
            || self.places.iter().any(|place| self.is_damaged_at(files, *place))
    }

    fn is_damaged_at(&self, files: &[Vec<u8>; 2], place: TailPlace) -> bool {
        let file = &files[place.file];
        let sectors: Vec<LogSector> = LogSector::all(file, place.start)
            .take_while(|sector| sector.is_foreign() || sector.turn() == Some(self.turn))
            .take_while_inclusive(|sector| !matches!(sector, LogSector::Checked { marker: ENDS, .. }))
            .collect();
        if sectors.iter().any(|sector| !sector.is_foreign()) {
            return may_have_been_whole(&sectors);
        }
        let rest = file.get(place.start..).unwrap_or_default();
        self.is_in_use && may_hide_a_record(&sectors, place.follows_checked)
            || record::is_damaged_plain_sector(rest, self.turn)
    }

    /// Corrects one flipped bit in a plain record of the turn. Returns its file. In the last record, such a bit need not be
    /// damage, because a torn write can leave the same bytes.
    pub(super) fn mend_plain(&self, files: &mut [Vec<u8>; 2]) -> Option<usize> {
        let mend = |place: &&TailPlace| {
            record::mend_plain(files[place.file].get_mut(place.start..).unwrap_or_default(), self.turn)
        };
        self.places.iter().find(mend).map(|place| place.file)
    }
}

/// The last turn of which a checked sector has reached the disk, or 0.
pub(super) fn last_begun_turn(files: &[Vec<u8>; 2]) -> u64 {
    let sectors = files.iter().flat_map(|file| LogSector::all(file, 0));
    sectors.filter_map(LogSector::turn).max().unwrap_or(0)
}

/// `sectors` belong to one turn or are foreign. They may have been a whole write if one of the record is foreign, and a later one is,
/// or may have been, the end sector.
fn may_have_been_whole(sectors: &[LogSector]) -> bool {
    let mut behind_damage = sectors.iter().skip_while(|sector| !sector.is_foreign()).skip(1);
    behind_damage.any(|sector| !matches!(sector, LogSector::Checked { marker: CONTINUES, .. }))
}

/// `sectors` are all foreign. Two garbled ones may have been a record and its end sector. Plain ones are usually remains.
fn may_hide_a_record(sectors: &[LogSector], follows_checked: bool) -> bool {
    match sectors {
        [] | [_] | [LogSector::Plain { marker: BEGINS }, ..] => false,
        _ if follows_checked => true,
        [first, rest @ ..] => {
            *first == LogSector::Broken && rest.iter().take(PAGE_SECTORS - 1).any(|it| it == first)
        }
    }
}
