use std::ops::Bound::Unbounded;

use super::*;
use crate::protocol::anti_entropy::chunks::Chunks;
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::storage::Storage;
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::testing::counted_reads::count_bytes;
use crate::testing::histories::{DOCUMENT_BYTES, document_key, history_policies, with_saves};

/// These take several pieces, and several pages of rows.
const SAVES: usize = 100;

fn disk_with(contents: impl IntoIterator<Item = usize>) -> Tables {
    with_saves(contents).node('a').store().tables().clone()
}

fn whole(disk: &Tables) -> Vec<Version> {
    record(disk, &document_key()).unwrap().row().unwrap().versions
}

/// For the first, a middle and the last edit of the shelf: a disk without its row, and one with a flipped bit in its value.
fn damaged_disks(sound: &Tables) -> Vec<Tables> {
    let key = document_key();
    let versions = whole(sound);
    let shelved = versions.len() - recent(sound, &key).unwrap().versions().len();
    let mut disks = Vec::new();
    for version in [0, shelved / 2, shelved - 1].map(|at| &versions[at]) {
        let mut lacking = sound.clone();
        lacking.rows_mut(Table::Versions).remove(&place_apart(&key, version.dot)).unwrap();
        let mut flipped = sound.clone();
        let body = place_of_body(&key, &hash_of_body(&version.value));
        flipped.rows_mut(Table::Bodies).get_mut(&body).unwrap()[9] ^= 1;
        disks.extend([lacking, flipped]);
    }
    disks
}

/// Scrubs the only chunk. Returns the corrupt keys, and the bytes that each step has read.
fn scrub(disk: &Tables) -> (Vec<Key>, Vec<usize>) {
    let mut chunks = Chunks::load(disk, FingerprintKey::new(b"").under(&history_policies())).unwrap();
    let mut steps = Vec::new();
    loop {
        let mut bytes_left = 1 << 20;
        let step =
            |disk: &dyn Read| chunks.scrub_part(disk, b"", &mut bytes_left, &mut Batch::default(), |_, _| ());
        let (found, bytes) = count_bytes(disk, step);
        let found = found.unwrap();
        steps.push(bytes);
        assert!(!found.is_wrong);
        if bytes_left > 0 || !found.corrupt.is_empty() {
            return (found.corrupt, steps);
        }
    }
}

#[test]
fn a_walk_reads_as_many_bytes_after_many_saves_as_after_ten() {
    let walk =
        |disk: &dyn Read| RecordWalk::new(disk, (Unbounded, Unbounded), false, RecordNeed::ALL, 16).count();

    assert_eq!(count_bytes(&disk_with(0..SAVES), walk), count_bytes(&disk_with(0..10), walk));
}

#[test]
fn the_scrub_reads_a_shelf_once_in_small_steps_and_finds_its_damage() {
    let disk = disk_with(0..SAVES);

    let (corrupt, steps) = scrub(&disk);

    assert_eq!(corrupt, []);
    assert!(steps.iter().all(|bytes| *bytes < 3 << 19), "{steps:?}");
    assert!((SAVES..SAVES + 5).contains(&(steps.iter().sum::<usize>() / DOCUMENT_BYTES)), "{steps:?}");
    assert!(is_shelf_sound(&disk, &document_key()).unwrap());
    for damaged in damaged_disks(&disk) {
        assert_eq!(scrub(&damaged).0, [document_key()]);
        assert!(!is_shelf_sound(&damaged, &document_key()).unwrap());
    }
}

#[test]
fn the_pieces_of_a_row_leave_out_later_edits() {
    let key = document_key();
    let earlier = disk_with(0..SAVES);
    let later = disk_with(0..SAVES + 20);
    let mut pieces = HistoryTimeline::begin(&earlier, &key).unwrap().unwrap();

    let mut versions = pieces.next_piece(&earlier).unwrap().unwrap();
    while !pieces.is_complete() {
        versions.extend(pieces.next_piece(&later).unwrap().unwrap());
    }

    assert!(versions == whole(&earlier));
}

#[test]
fn a_timeline_has_the_edits_of_two_writers_in_their_order_and_finds_damage() {
    use crate::testing::histories::{DOCUMENT_PATH, document};
    let mut cluster = crate::testing::Cluster::with_policies("a b c", 7, history_policies());
    cluster.run(std::time::Duration::from_secs(60));
    // Nothing is truncated while `c` is away.
    cluster.partition("a b | c");
    for (number, writer) in (0..30).zip("ab".chars().cycle()) {
        cluster.put(writer, DOCUMENT_PATH, &document(number));
        cluster.run(std::time::Duration::from_millis(500));
    }
    let values = |disk: &dyn Read| {
        let mut timeline = HistoryTimeline::begin(disk, &document_key()).unwrap()?;
        let mut values = Vec::new();
        while !timeline.is_complete() {
            values.extend(timeline.next_piece(disk).unwrap()?.into_iter().map(|version| version.value));
        }
        Some(values)
    };

    assert!(values(cluster.node('a').store()).unwrap().into_iter().eq((0..30).map(document)));
    for damaged in damaged_disks(&disk_with(0..SAVES)) {
        assert!(values(&damaged).is_none());
    }
}

#[test]
fn a_removal_from_the_shelf_reads_no_old_value_and_keeps_those_that_other_edits_share() {
    let key = document_key();
    // The first content returns on the shelf, and the second one among the recent edits.
    let disk = disk_with((0..60).chain([0]).chain(61..SAVES).chain([1]));
    let versions = whole(&disk);
    let gone = versions[..50].iter().map(|version| version.dot).collect();
    let mut batch = Batch::default();

    let ((), bytes) = count_bytes(&disk, |disk| {
        assert_eq!(outline(disk, &key).unwrap().unwrap().row.versions.len(), versions.len());
        remove_shelved(disk, &mut ChangeLog::default(), &mut batch, &key, &gone).unwrap();
    });

    assert!(bytes < 7 * DOCUMENT_BYTES, "{bytes}");
    let mut store = Memory::new(disk);
    store.apply(batch).unwrap();
    store.persist().unwrap();
    assert!(whole(store.tables()) == versions[50..]);
    for table in [Table::Versions, Table::Bodies, Table::GcCandidates, Table::Log, Table::Dots] {
        let rows = store.scan(table, (Unbounded, Unbounded), usize::MAX, false).unwrap();
        assert_eq!(rows.len(), versions.len() - 50, "{table:?}");
    }
}
