use super::*;
use crate::storage::engine::shared_file::SharedFile;
use crate::storage::engine::turn::Turn;
use crate::storage::{Batch, Table};

const FILE_BYTES_MAX: usize = 4096;
/// The record of a turn with such a value fills nearly two sectors.
const VALUE_BYTES: usize = 900;

fn open(files: &[SharedFile; 2], flushed: u64) -> Result<(Log, Replayed), StorageError> {
    Log::open(files.clone().map(|file| Box::new(file) as LogFile), FILE_BYTES_MAX, flushed, Some(0))
}

fn created() -> [SharedFile; 2] {
    let files = <[SharedFile; 2]>::default();
    Log::create(&files.clone().map(|file| Box::new(file) as LogFile), FILE_BYTES_MAX).unwrap();
    files
}

/// A turn whose record has two sectors.
fn turn(value: u8) -> Vec<Batch> {
    let mut batch = Batch::default();
    batch.put(Table::Records, "k", vec![value; VALUE_BYTES]);
    batch.remove(Table::Meta, "gone");
    let mut turn = Turn::default();
    turn.apply(&batch);
    turn.take()
}

fn value(layer: &Layer, table: Table, key: &[u8], turn: u64) -> Option<Option<Vec<u8>>> {
    layer.get(table, key, turn).map(|change| change.value.map(Vec::from))
}

/// Writes the turns 1 to `count`, and switches files after `switch_after`.
fn written(count: u8, switch_after: u8) -> [SharedFile; 2] {
    let files = created();
    let (mut log, _) = open(&files, 0).unwrap();
    for number in 1..=count {
        log.append(&turn(number)).unwrap();
        if number == switch_after {
            log.switch().unwrap();
        }
    }
    files
}

#[test]
fn an_append_writes_up_to_the_end_of_a_page() {
    let files = created();
    let (mut log, _) = open(&files, 0).unwrap();
    log.file_bytes_max += 1 << 20;
    log.expect(PAGE_BYTES);
    log.reserve(u64::MAX).unwrap();
    files[0].write(0, &[9; 2 * PAGE_BYTES]).unwrap();

    (1..=2).for_each(|number| log.append(&turn(number)).unwrap());

    assert_eq!(read(&files[0], PAGE_BYTES - 1, 2).unwrap(), [0, 9]);
    assert_eq!(log.end, 4 * SECTOR_BYTES, "the next record overwrites the padding");
    assert_eq!(open(&files, 0).unwrap().0.last_turn(), 2);
}

fn damage(file: &SharedFile, at: u64) {
    let mut byte = [0];
    file.read(at, &mut byte).unwrap();
    file.write(at, &[byte[0] ^ 1]).unwrap();
}

#[test]
fn all_turns_after_the_last_flush_are_replayed() {
    let files = written(5, 3);

    let (log, replayed) = open(&files, 0).unwrap();

    assert_eq!(log.last_turn(), 5);
    let (frozen, frozen_turn) = replayed.frozen.unwrap();
    assert_eq!(frozen_turn, 3);
    assert_eq!(value(&frozen, Table::Records, b"k", u64::MAX), Some(Some(vec![3; VALUE_BYTES])));
    assert_eq!(value(&frozen, Table::Records, b"k", 2), Some(Some(vec![2; VALUE_BYTES])));
    assert_eq!(value(&replayed.active, Table::Records, b"k", u64::MAX), Some(Some(vec![5; VALUE_BYTES])));
    assert_eq!(value(&replayed.active, Table::Meta, b"gone", u64::MAX), Some(None));

    let (log, replayed) = open(&files, 3).unwrap();
    assert!(replayed.frozen.is_none());
    assert_eq!(log.last_turn(), 5);
}

#[test]
fn a_torn_last_record_ends_the_log_and_is_overwritten() {
    for lost_sector in [4, 5] {
        let files = written(3, 9);
        files[0].write(lost_sector * SECTOR_BYTES as u64, &[0; SECTOR_BYTES]).unwrap();

        let (mut log, _) = open(&files, 0).unwrap();
        assert_eq!(log.last_turn(), 2, "without sector {lost_sector}");
        log.append(&turn(7)).unwrap();

        let (log, replayed) = open(&files, 0).unwrap();
        assert_eq!(log.last_turn(), 3);
        assert_eq!(value(&replayed.active, Table::Records, b"k", u64::MAX), Some(Some(vec![7; VALUE_BYTES])));
    }
}

#[test]
fn a_damaged_record_before_the_last_one_is_reported() {
    for (switch_after, damaged_sector) in [(9, 0), (9, 3), (2, 0), (2, 3)] {
        let files = written(4, switch_after);
        damage(&files[0], damaged_sector * SECTOR_BYTES as u64 + 100);

        let error = open(&files, 0).unwrap_err();

        assert!(matches!(error, StorageError::Damaged(_)), "{error}");
    }
}

#[test]
fn a_missing_file_of_the_log_is_reported() {
    let [_, second] = written(4, 2);

    let error = open(&[SharedFile::default(), second.clone()], 0).unwrap_err();
    assert_eq!(error.to_string(), "the data is damaged: file 0 of the write-ahead log is missing");

    let [empty, _] = created();
    let error = open(&[empty, second], 0).unwrap_err();
    assert_eq!(error.to_string(), "the data is damaged: turn 1 is missing from the write-ahead log");
}

#[test]
fn a_value_cannot_imitate_a_record() {
    let mut forged = Batch::default();
    let record = RecordLayout::Plain.encode(0, 2, &turn(9));
    // Wherever these values are stored, one copy begins at a sector boundary of the log or one byte after it.
    for offset in 0..SECTOR_BYTES {
        forged.put(Table::Records, format!("{offset}"), [vec![0; offset], record.clone()].concat());
    }
    let files = created();
    let mut turn = Turn::default();
    turn.apply(&forged);
    open(&files, 0).unwrap().0.append(&turn.take()).unwrap();
    files[0].write(0, &end_sector(0, 0)).unwrap();

    assert_eq!(open(&files, 0).unwrap().0.last_turn(), 0);
}
