use std::collections::BTreeMap;
use std::ops::Bound;

use super::*;
use crate::model::{ClusterLevel, Key};
use crate::storage::engine::database::LOGGED;
use crate::storage::engine::shared_file::SharedDisk;
use crate::storage::format::Format;
use crate::storage::{Batch, RawRow, Read, Storage, Table, rows};
use crate::testing::golden;

/// The content of all files apart from the lock.
fn files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = std::fs::read_dir(folder).unwrap().map(Result::unwrap);
    let files =
        entries.map(|entry| (entry.file_name().into_string().unwrap(), std::fs::read(entry.path()).unwrap()));
    files.filter(|(name, _)| name != "reknit.lock").collect()
}

fn golden_folder(node: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    golden::unpack(node, folder.path());
    folder
}

fn converted_rows(folder: &Path) -> [Vec<RawRow>; Table::ALL.len()] {
    Engine::convert(folder, &golden::policies(), |_| {}).unwrap().unwrap();
    let engine = Engine::open(folder).unwrap();
    Table::ALL
        .map(|table| engine.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).unwrap())
}

/// Expects that the store is refused with these words, and that no byte changes.
fn assert_refused(folder: &Path, words: &str) {
    let before = files(folder);

    let error = Engine::open(folder).unwrap_err();

    assert!(matches!(&error, StorageError::Format(text) if text.contains(words)), "{error}");
    assert!(files(folder) == before, "{error}");
}

#[test]
fn a_store_of_a_later_format_is_refused_and_unchanged() {
    let folder = golden_folder("format-2/alone");
    let mut engine = Engine::open(folder.path()).unwrap();
    let mut batch = Batch::default();
    batch.put(Table::Meta, "format", (Format::LATEST.number() + 1).to_be_bytes());
    engine.apply(batch).and_then(|()| engine.persist()).unwrap();
    drop(engine);

    assert_refused(
        folder.path(),
        &format!("the data has format {}, but this release", Format::LATEST.number() + 1),
    );
}

#[test]
fn a_file_of_a_later_layout_is_refused_and_unchanged() {
    let folder = golden_folder("format-2/alone");
    let mut bytes = files(folder.path()).remove("reknit.redb").unwrap();
    bytes[7] += 1;
    std::fs::write(folder.path().join("reknit.redb"), bytes).unwrap();

    assert_refused(folder.path(), "layout 2");
}

#[test]
fn a_store_of_format_1_that_needs_its_policies_is_refused_and_unchanged() {
    assert_refused(golden_folder("format-1/alone").path(), "`policies`");
}

#[test]
fn a_store_that_is_only_opened_and_read_is_unchanged() {
    let folder = golden_folder("format-2/alone");
    let before = files(folder.path());

    let engine = Engine::open(folder.path()).unwrap();
    assert!(rows::record(&engine, &Key::from_path("plain/1").unwrap()).unwrap().row().is_some());
    drop(engine);

    assert!(files(folder.path()) == before);
}

#[test]
fn a_store_of_format_1_is_converted_also_after_the_next_release_has_refused_it() {
    let (intact, refused) = (golden_folder("format-1/alone"), golden_folder("format-1/alone"));
    // Release d5583f5 takes this step before it finds that tables are missing.
    let directory = Directory::lock(refused.path()).unwrap();
    OpenDatabase::open(directory.file().unwrap(), MemoryShares::DEFAULT).unwrap().upgrade().unwrap();
    drop(directory);

    assert!(converted_rows(refused.path()) == converted_rows(intact.path()));
    assert_eq!(
        Vec::from_iter(files(refused.path()).into_keys()),
        ["reknit.log.0", "reknit.log.1", "reknit.redb"]
    );
}

fn store_format(engine: &mut Engine, level: ClusterLevel) {
    let mut batch = Batch::default();
    format::put(&mut batch, Format::of(level));
    engine.apply(batch).and_then(|()| engine.persist()).unwrap();
}

/// The layouts of the first records in the first file of the log. Each has one sector.
fn are_plain(disk: &SharedDisk, records: u64) -> Vec<bool> {
    let is_plain = |record: u64| {
        let mut length = [0; 8];
        disk.log[0].read(record * 512 + 9, &mut length).unwrap();
        u64::from_be_bytes(length) < 512
    };
    (0..records).map(is_plain).collect()
}

#[test]
fn an_earlier_release_can_read_the_log_up_to_the_format_that_it_refuses() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    for level in [ClusterLevel::OLDEST, ClusterLevel::ELEVENTH, ClusterLevel::ELEVENTH] {
        store_format(&mut engine, level);
    }
    drop(engine);
    let mut engine = Engine::open_in(&disk).unwrap();
    store_format(&mut engine, ClusterLevel::ELEVENTH);

    assert_eq!(are_plain(&disk, 4), [true, true, false, false]);
    let database = engine.store.database();
    assert_eq!(database.logged().unwrap(), Some(3));
    assert_eq!(database.note(LOGGED).unwrap(), Some(0), "it misses no turn");
}

#[test]
fn checked_records_are_flushed_at_once_if_the_format_falls() {
    let mut engine = Engine::open_in(&SharedDisk::default()).unwrap();
    engine.set_flush_clock(Box::new(|| std::time::Duration::ZERO));
    store_format(&mut engine, ClusterLevel::ELEVENTH);
    assert_eq!(engine.store.flushed().unwrap(), Some(0));

    store_format(&mut engine, ClusterLevel::OLDEST);

    assert_eq!(engine.store.flushed().unwrap(), Some(2));
}
