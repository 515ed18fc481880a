use std::ops::Bound;
use std::sync::Arc;

use super::*;
use crate::storage::engine::{Engine, FreeSpace, directory};
use crate::storage::format::{self, Format};
use crate::storage::{Batch, Read, RowChange, Storage};

/// A store whose files must fit a size.
struct SmallStore {
    engine: Engine,
    _folder: tempfile::TempDir,
}

impl SmallStore {
    fn new(disk: u64) -> SmallStore {
        let (folder, mut now) = (tempfile::tempdir().unwrap(), Duration::ZERO);
        let (mut engine, path) = (Engine::open(folder.path()).unwrap(), folder.path().to_owned());
        let used = move || {
            std::fs::read_dir(&path).unwrap().map(|file| file.unwrap().metadata().unwrap().len()).sum::<u64>()
        };
        engine.set_free_space(Arc::new(move || disk.checked_sub(used()).expect("the files fit")));
        engine.set_flush_runner(Box::new(|flush| flush.run()));
        engine.set_flush_clock(Box::new(move || {
            now += Duration::from_secs(1);
            now
        }));
        engine.keep_room();
        SmallStore { engine, _folder: folder }
    }

    fn write(&mut self, key: u32, value: Option<&[u8]>) -> DiskRoom {
        let mut batch =
            Batch::from_iter([RowChange { table: Table::Bodies, key: &key.to_be_bytes(), value }]);
        format::put(&mut batch, Format::LATEST);
        self.engine.apply(batch).unwrap();
        self.rest()
    }

    fn rest(&mut self) -> DiskRoom {
        (0..4).for_each(|_| _ = self.engine.persist().unwrap());
        assert!(self.engine.has_space());
        self.engine.room()
    }
}

#[test]
fn a_store_that_has_filled_its_disk_deletes_and_uses_the_space_again() {
    for (disk, value_bytes) in [(60 << 20, 500_000), (16 << 20, 40_000)] {
        let (mut store, value, mut keys) = (SmallStore::new(disk), vec![7; value_bytes], 0..200);

        let rooms = Vec::from_iter(
            keys.by_ref()
                .map(|key| store.write(key, Some(&value)))
                .take_while(|room| *room < DiskRoom::Short),
        );
        assert!(rooms.len() > 50 && rooms.last() == Some(&DiskRoom::Low), "{rooms:?}");
        for first in [0, 15, 30] {
            (first..first + 15).for_each(|key| _ = store.write(key, None));
            (0..10).for_each(|_| _ = store.write(0, None));
            let taken =
                keys.by_ref().take_while(|key| store.write(*key, Some(&value)) < DiskRoom::Short).count();
            assert!((8..22).contains(&taken), "{taken} values for 15 on {disk} bytes");
        }
    }
}

#[test]
fn the_store_and_the_log_each_keep_the_room_on_their_own_volume() {
    let value = vec![7; 500_000];
    // The volume of the log is smaller than the data in one case, and that of the store is in the other.
    for (for_store, for_log, fitting) in [(200 << 20, 20 << 20, 60..61), (30 << 20, 200 << 20, 15..40)] {
        let mut store = SmallStore::new(u64::MAX);
        let free = |volume: u64, names: &'static [&str]| -> FreeSpace {
            let folder = store._folder.path().to_owned();
            let size = move |name: &&str| folder.join(name).metadata().unwrap().len();
            Arc::new(move || volume.checked_sub(names.iter().map(&size).sum()).expect("the files fit"))
        };
        let (free_space, log_space) = (free(for_store, &[directory::FILE]), free(for_log, &directory::LOG));
        store.engine.set_free_space(free_space);
        store.engine.set_log_space(log_space);

        let taken = (0..60).take_while(|key| store.write(*key, Some(&value)) < DiskRoom::Short).count();

        assert!(fitting.contains(&taken), "{taken} values on {for_store} and {for_log} bytes");
        (0..15).for_each(|key| _ = store.write(key, None));
        assert!((0..10).any(|_| store.write(0, None) < DiskRoom::Short));
    }
}

#[test]
fn the_pages_that_a_snapshot_has_kept_are_room_once_it_ends() {
    let (mut store, value) = (SmallStore::new(40 << 20), vec![7; 500_000]);
    let read =
        |snapshot: &dyn Read| snapshot.scan(Table::Meta, (Bound::Unbounded, Bound::Unbounded), 1, false);

    let ended = store.engine.reader().snapshot(|snapshot| {
        assert!((0..200).any(|turn| store.write(turn % 8, Some(&value)) >= DiskRoom::Short));
        read(snapshot).expect("it has not touched the reserve");
        (0..40).try_for_each(|turn| {
            store.write(turn % 8, Some(&value));
            read(snapshot).map(drop)
        })
    });

    assert!(matches!(ended, Err(StorageError::Full(_))), "{ended:?}");
    assert!((0..5).any(|_| store.rest() == DiskRoom::Ample));
    assert!((0..40).all(|turn| store.write(turn % 8, Some(&value)) < DiskRoom::Short));
}

#[test]
fn a_turn_that_takes_all_space_of_the_log_leaves_some_for_its_flush() {
    let (mut store, value) = (SmallStore::new(16 << 20), vec![7; 40_000]);
    assert!((0..200).any(|key| store.write(key, Some(&value)) >= DiskRoom::Short));

    for row in 0_u32.. {
        let (mut batch, key) = (Batch::default(), row.to_be_bytes().repeat(50));
        [Table::Records, Table::Log, Table::Dots].into_iter().for_each(|table| batch.remove(table, &key));
        batch.put(Table::GcCandidates, &key, []);
        store.engine.apply(batch).unwrap();
        if !store.engine.has_space() {
            break;
        }
    }

    assert!(store.engine.is_turn_long());
    store.rest();
}
