use std::sync::Arc;
use std::time::Duration;

use super::*;
use crate::storage::engine::Engine;
use crate::storage::format::{self, Format};
use crate::storage::{Batch, RowChange, Storage};

#[test]
fn a_store_that_has_filled_its_disk_deletes_and_uses_the_space_again() {
    const DISK: u64 = 60 << 20;
    let (folder, mut now) = (tempfile::tempdir().unwrap(), Duration::ZERO);
    let (mut engine, path) = (Engine::open(folder.path()).unwrap(), folder.path().to_owned());
    let used = move || {
        std::fs::read_dir(&path).unwrap().map(|file| file.unwrap().metadata().unwrap().len()).sum::<u64>()
    };
    engine.set_free_space(Arc::new(move || DISK.checked_sub(used()).expect("the files fit")));
    engine.set_flush_runner(Box::new(|flush| flush.run()));
    engine.set_flush_clock(Box::new(move || {
        now += Duration::from_secs(1);
        now
    }));
    engine.keep_room();
    let mut write = |key: u32, value: Option<&[u8]>| {
        let mut batch =
            Batch::from_iter([RowChange { table: Table::Bodies, key: &key.to_be_bytes(), value }]);
        format::put(&mut batch, Format::LATEST);
        engine.apply(batch).unwrap();
        (0..4).for_each(|_| _ = engine.persist().unwrap());
        assert!(engine.has_space());
        engine.room()
    };
    let (value, mut keys) = (vec![7; 500_000], 0..200);

    let rooms = Vec::from_iter(
        keys.by_ref().map(|key| write(key, Some(&value))).take_while(|room| *room < DiskRoom::Short),
    );
    assert!(rooms.len() > 50 && rooms.last() == Some(&DiskRoom::Low), "{rooms:?}");
    for first in [0, 15, 30] {
        (first..first + 15).for_each(|key| _ = write(key, None));
        (0..10).for_each(|_| _ = write(0, None));
        let taken = keys.by_ref().take_while(|key| write(*key, Some(&value)) < DiskRoom::Short).count();
        assert!((8..22).contains(&taken), "{taken} values for 15");
    }
}
