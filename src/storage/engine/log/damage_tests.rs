//! Torn writes and damage, in each sector of logs with different pasts.

use itertools::iproduct;

use super::*;
use crate::storage::Table;
use crate::storage::engine::shared_file::SharedFile;
use RecordLayout::{Checked, Plain};

const FILE_BYTES_MAX: usize = 4096;

type Contents = [Vec<u8>; 2];

/// The files of a log, and the last turn that redb holds.
#[derive(Clone)]
struct Disk {
    contents: Contents,
    flushed: u64,
}

/// A log that is being written.
struct Writer {
    files: [SharedFile; 2],
    log: Log,
    flushed: u64,
}

fn boxed(files: &[SharedFile; 2]) -> [LogFile; 2] {
    files.clone().map(|file| Box::new(file) as LogFile)
}

/// A turn whose record has this many sectors, in either layout.
fn turn(sectors: usize, value: u8) -> Vec<Batch> {
    let mut batch = Batch::default();
    batch.put(Table::Records, "k", vec![value; sectors * 499 - 200]);
    vec![batch]
}

impl Disk {
    fn files(&self) -> [SharedFile; 2] {
        self.contents.each_ref().map(|bytes| {
            let file = SharedFile::default();
            file.write(0, bytes).unwrap();
            file
        })
    }

    fn open(&self, layout: RecordLayout) -> Result<Writer, StorageError> {
        let files = self.files();
        let (mut log, _) = Log::open(boxed(&files), FILE_BYTES_MAX, self.flushed, Some(0))?;
        log.set_layout(layout);
        Ok(Writer { files, log, flushed: self.flushed })
    }

    fn last_turn(&self) -> Option<u64> {
        self.open(Checked).ok().map(|writer| writer.log.last_turn())
    }

    fn remains(&self) -> remains::LogRemains {
        remains::read(&boxed(&self.files()), FILE_BYTES_MAX, Some(self.flushed), Some(0)).unwrap()
    }

    fn turns(&self) -> Vec<Vec<u8>> {
        self.remains().turns.iter().map(|turn| turn.as_bytes().to_vec()).collect()
    }

    fn changed(&self, file: usize, start: usize, change: impl FnOnce(&mut [u8])) -> Disk {
        let mut disk = self.clone();
        change(&mut disk.contents[file][start..]);
        disk
    }

    fn sectors(&self) -> impl Iterator<Item = (usize, usize)> {
        (0..2).flat_map(|file| (0..self.contents[file].len()).step_by(SECTOR_BYTES).map(move |at| (file, at)))
    }

    /// The sectors of the records that redb lacks.
    fn live_sectors(&self) -> Vec<(usize, usize)> {
        let records = record::find_all(&self.contents, self.flushed);
        records
            .iter()
            .flat_map(|it| (it.start..it.end).step_by(SECTOR_BYTES).map(|at| (it.file, at)))
            .collect()
    }

    fn assert_sound(&self, last_turn: u64, case: &str) {
        assert_eq!(self.last_turn(), Some(last_turn), "{case}");
        assert_eq!(self.remains().faults, [], "{case}");
    }

    fn assert_reported(&self, case: &str) {
        assert!(matches!(self.open(Checked), Err(StorageError::Damaged(_))), "{case}");
        assert!(!self.remains().is_whole, "{case}");
    }
}

impl Writer {
    fn new(layout: RecordLayout) -> Writer {
        let files = <[SharedFile; 2]>::default();
        Log::create(&boxed(&files), FILE_BYTES_MAX).unwrap();
        Disk { contents: files.map(|file| read_all(&file).unwrap()), flushed: 0 }.open(layout).unwrap()
    }

    /// Both files have flushed records of this layout. The first one is active, and has `live` later ones.
    fn used(layout: RecordLayout, live: usize) -> Writer {
        let mut writer = Writer::new(layout);
        for _ in 0..2 {
            [1, 3, 5, 2].into_iter().for_each(|sectors| writer.append(sectors, 1));
            writer.log.switch().unwrap();
        }
        writer.flushed = writer.log.last_turn();
        (0..live).for_each(|_| writer.append(1, 2));
        writer
    }

    fn append(&mut self, sectors: usize, value: u8) {
        self.log.append(&turn(sectors, value)).unwrap();
    }

    fn disk(&self) -> Disk {
        Disk { contents: self.files.each_ref().map(|file| read_all(file).unwrap()), flushed: self.flushed }
    }

    /// The disks that a power failure can leave during an append, each with whether it has the whole record.
    fn torn_appends(mut self, sectors: usize, value: u8) -> Vec<(Disk, bool)> {
        let (file, start) = (self.log.active, self.log.end);
        if self.log.leftovers[file].are_in_the_way(self.log.layout, start) {
            self.log.clear_leftovers().unwrap();
        }
        let mut before = self.disk();
        self.append(sectors, value);
        let after = self.disk();
        before.contents[file].resize(after.contents[file].len(), 0);
        let written = sectors + self.log.layout.end_bytes() / SECTOR_BYTES;
        let record = start..self.log.end;
        let torn = |lost: u32| {
            let mut disk = after.clone();
            for sector in (0..written).filter(|sector| lost >> sector & 1 == 1) {
                let place = start + sector * SECTOR_BYTES..start + (sector + 1) * SECTOR_BYTES;
                disk.contents[file][place.clone()].copy_from_slice(&before.contents[file][place]);
            }
            let is_whole = disk.contents[file][record.clone()] == after.contents[file][record.clone()];
            (disk, is_whole)
        };
        (0..1 << written).map(torn).collect()
    }
}

/// Checked logs whose last record has one or three sectors: behind others, alone, or at the start of the second file.
fn checked_logs() -> Vec<Disk> {
    let build = |(past, (live, switches), sectors): (RecordLayout, (usize, bool), usize)| {
        let mut writer = Writer::used(past, 0);
        writer.log.set_layout(Checked);
        (0..live).for_each(|_| writer.append(2, 2));
        if switches {
            writer.log.switch().unwrap();
        }
        writer.append(sectors, 3);
        writer.disk()
    };
    iproduct!([Plain, Checked], [(0, false), (2, false), (1, true)], [1, 3]).map(build).collect()
}

/// Fills a sector with other bytes that begin with `marker`.
fn garble(marker: u8) -> impl Fn(&mut [u8]) {
    move |bytes| {
        bytes[..SECTOR_BYTES].iter_mut().zip(1_usize..).for_each(|(byte, at)| *byte = (at * 89) as u8);
        bytes[0] = marker;
    }
}

#[test]
fn a_flipped_bit_in_any_part_of_a_live_sector_is_reported_and_corrected() {
    for (number, disk) in checked_logs().into_iter().enumerate() {
        let turns = disk.turns();
        // The marker, the three fields of the header, the content, the padding, the turn and the checksum.
        for ((file, start), at) in iproduct!(disk.live_sectors(), [0, 3, 9, 16, 24, 40, 480, 507, 511]) {
            let case = format!("log {number}, byte {at} of {start} in file {file}");
            let damaged = disk.changed(file, start, |sector| sector[at] ^= 1 << ((at + number) % 8));

            let remains = damaged.remains();

            assert_eq!(damaged.last_turn(), None, "{case}");
            assert!(remains.is_whole && remains.faults.len() == 1, "{case}: {:?}", remains.faults);
            assert!(remains.turns.iter().map(Batch::as_bytes).eq(&turns), "{case}");
        }
    }
}

#[test]
fn several_bits_or_a_garbled_live_sector_are_reported() {
    for (number, disk) in checked_logs().into_iter().enumerate() {
        for (file, start) in disk.live_sectors() {
            let case = format!("log {number}, {start} in file {file}");
            disk.changed(file, start, |sector| sector[0] ^= 3).assert_reported(&case);
            disk.changed(file, start, |sector| sector[507] ^= 5).assert_reported(&case);
            for marker in [0, 1, 2, sector::CONTINUES, sector::ENDS] {
                disk.changed(file, start, garble(marker)).assert_reported(&case);
            }
            let garble_rest = |rest: &mut [u8]| rest.chunks_mut(SECTOR_BYTES).for_each(garble(7));
            disk.changed(file, start, garble_rest).assert_reported(&case);
        }
    }
}

#[test]
fn a_sector_that_was_written_to_the_wrong_place_is_reported() {
    let disk = Writer::used(Checked, 3).disk();

    let damaged = disk.changed(0, 0, |file| file.copy_within(..SECTOR_BYTES, 2 * SECTOR_BYTES));

    damaged.assert_reported("the first record in the place of the last");
}

#[test]
fn a_sector_of_a_later_turn_shows_that_zeros_have_replaced_a_record() {
    let disk = Writer::used(Checked, 3).disk();

    let damaged = disk.changed(0, SECTOR_BYTES, |rest| rest[..2 * SECTOR_BYTES].fill(0));

    damaged.assert_reported("only the end sector of the last turn is left");
}

#[test]
fn a_damaged_sector_outside_the_live_records_is_no_fault() {
    let plain_logs = [0, 1, 3].map(|live| Writer::used(Plain, live).disk());
    for (number, disk) in checked_logs().into_iter().chain(plain_logs).enumerate() {
        let last_turn = disk.last_turn().unwrap();
        let live = disk.live_sectors();
        for (file, start) in disk.sectors().filter(|sector| !live.contains(sector)) {
            let case = format!("log {number}, {start} in file {file}");
            disk.changed(file, start, garble(7)).assert_sound(last_turn, &case);
            for (at, bit) in [(0, 1), (24, 8), (40, 1), (507, 1)] {
                disk.changed(file, start, |sector| sector[at] ^= bit).assert_sound(last_turn, &case);
            }
        }
    }
}

#[test]
fn no_torn_write_is_taken_for_damage() {
    let layouts = [Plain, Checked];
    for (past, layout, live, switches, sectors) in iproduct!(layouts, layouts, [0, 2], [false, true], [1, 4])
    {
        let case = format!("{layout:?} after {past:?}, {live} live, switch {switches}, {sectors} sectors");
        let mut writer = Writer::used(past, live);
        writer.log.set_layout(layout);
        if switches {
            writer.log.switch().unwrap();
        }
        let last_turn = writer.log.last_turn();

        for (disk, is_whole) in writer.torn_appends(sectors, 3) {
            disk.assert_sound(last_turn + u64::from(is_whole), &case);
        }
    }
}

#[test]
fn no_torn_write_over_an_earlier_attempt_is_taken_for_damage() {
    let writer = Writer::used(Checked, 1);
    let last_turn = writer.log.last_turn();
    let attempts = writer.torn_appends(3, 3).into_iter().filter(|(_, is_whole)| !is_whole);

    for ((first, _), sectors) in iproduct!(attempts, [2, 3, 4]) {
        for (second, is_whole) in first.open(Checked).unwrap().torn_appends(sectors, 4) {
            second.assert_sound(last_turn + u64::from(is_whole), &format!("{sectors} sectors"));
        }
    }
}

#[test]
fn no_torn_write_over_damaged_remains_is_taken_for_damage() {
    for layout in [Plain, Checked] {
        let disk = Writer::used(layout, 1).disk();
        let last_turn = disk.last_turn().unwrap();
        for sector in 1..5 {
            let writer = disk.changed(0, sector * SECTOR_BYTES, garble(7)).open(layout).unwrap();

            for (torn, is_whole) in writer.torn_appends(3, 3) {
                torn.assert_sound(last_turn + u64::from(is_whole), &format!("{layout:?}, sector {sector}"));
            }
        }
    }
}

#[test]
fn plain_remains_are_cleared_again_if_only_the_page_cache_may_have_the_zeros() {
    let disk = Writer::used(Plain, 0).disk();
    let mut writer = disk.changed(0, SECTOR_BYTES, |rest| rest.fill(0)).open(Checked).unwrap();
    writer.files[0].write(0, &disk.contents[0]).unwrap();

    writer.append(1, 3);

    assert!(!LogSector::all(&writer.disk().contents[0], 0).any(LogSector::is_foreign));
}

#[test]
fn a_checked_turn_takes_one_sync_once_both_files_are_prepared() {
    let mut writer = Writer::used(Checked, 0);
    let before = writer.files[0].syncs();

    (0..3).for_each(|_| writer.append(2, 3));

    assert_eq!(writer.files[0].syncs(), before + 3);
}

#[test]
fn a_flipped_bit_in_the_last_plain_record_is_corrected() {
    for (sectors, at) in [(1, 0), (1, 40), (2, 3), (2, 9), (2, 16), (2, 24), (2, 40), (2, 512), (2, 600)] {
        let mut writer = Writer::used(Plain, 1);
        writer.append(sectors, 3);
        let disk = writer.disk();

        let damaged = disk.changed(0, SECTOR_BYTES, |record| record[at] ^= 4);

        assert!(damaged.remains().is_whole && damaged.turns() == disk.turns(), "byte {at}");
        assert!(damaged.open(Plain).unwrap().disk().contents == disk.contents, "byte {at}");
    }
}

#[test]
fn several_bits_in_a_last_plain_record_of_one_sector_are_reported() {
    let disk = Writer::used(Plain, 2).disk();

    disk.changed(0, SECTOR_BYTES, |sector| sector[40] ^= 3).assert_reported("two bits");
}

#[test]
fn a_repaired_store_goes_on_with_its_damaged_log() {
    for (number, disk) in checked_logs().into_iter().enumerate() {
        for (file, start) in disk.live_sectors() {
            let garble_two = |rest: &mut [u8]| rest.chunks_mut(SECTOR_BYTES).take(2).for_each(garble(7));
            let damaged = disk.changed(file, start, garble_two);
            let flushed = damaged.remains().last_turn;
            let files = damaged.files();

            let (mut log, _) = Log::open(boxed(&files), FILE_BYTES_MAX, flushed, None).unwrap();
            log.set_layout(Checked);
            log.mark().unwrap();
            let mut writer = Writer { files, log, flushed };
            writer.append(1, 4);

            writer.disk().assert_sound(flushed + 1, &format!("log {number}, {start} in file {file}"));
        }
    }
}
