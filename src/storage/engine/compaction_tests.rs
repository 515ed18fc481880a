use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::*;
use crate::storage::engine::room::RoomGauge;
use crate::storage::engine::{Engine, LAYER_AGE_MAX};
use crate::storage::{Read, Storage};

const ROWS: u8 = 40;
const VALUE_BYTES: usize = 250_000;

/// A store in a directory whose flushes a test starts.
struct FlushedStore {
    engine: Engine,
    seconds: Arc<AtomicU64>,
}

impl FlushedStore {
    fn filled(folder: &Path) -> FlushedStore {
        let (mut engine, seconds) = (Engine::open(folder).unwrap(), Arc::new(AtomicU64::new(0)));
        let clock = seconds.clone();
        engine.set_flush_clock(Box::new(move || Duration::from_secs(clock.load(Ordering::SeqCst))));
        let mut store = FlushedStore { engine, seconds };
        store.change(0..ROWS, true);
        store
    }

    /// Writes or removes rows, and flushes them.
    fn change(&mut self, rows: std::ops::Range<u8>, is_put: bool) {
        let mut batch = Batch::default();
        for row in rows {
            if is_put {
                batch.put(Table::Records, [row], vec![row; VALUE_BYTES])
            } else {
                batch.remove(Table::Records, [row])
            }
        }
        self.engine.apply(batch).unwrap();
        for _ in 0..3 {
            self.engine.persist().unwrap();
            self.seconds.fetch_add(LAYER_AGE_MAX.as_secs(), Ordering::SeqCst);
        }
    }
}

fn file_bytes(folder: &Path) -> u64 {
    folder.join("reknit.redb").metadata().unwrap().len()
}

fn keys(store: &dyn Read) -> Vec<u8> {
    let rows = store.scan(Table::Records, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).unwrap();
    assert!(rows.iter().all(|(key, value)| *value == vec![key[0]; VALUE_BYTES]));
    rows.into_iter().map(|(key, _)| key[0]).collect()
}

#[test]
fn the_file_shrinks_after_a_mass_delete_while_a_snapshot_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let mut store = FlushedStore::filled(folder.path());
    let full = file_bytes(folder.path());
    store.change(0..4, false);
    assert!(file_bytes(folder.path()) >= full, "a few deletes are not worth a copy");

    let read = store.engine.reader().snapshot(|before| {
        store.change(4..ROWS - 5, false);
        Ok(keys(before))
    });

    assert_eq!(read.unwrap(), Vec::from_iter(4..ROWS));
    assert!(file_bytes(folder.path()) < full / 4, "{} of {full} bytes", file_bytes(folder.path()));
    store.change(0..1, true);
    drop(store);
    assert_eq!(keys(&Engine::open(folder.path()).unwrap()), [0, 35, 36, 37, 38, 39]);
}

#[test]
fn rows_that_change_after_they_were_copied_reach_the_new_file() {
    let folder = tempfile::tempdir().unwrap();
    let mut store = FlushedStore::filled(folder.path());
    store.change(ROWS..250, true);
    let (full, copy) = (file_bytes(folder.path()), folder.path().join("reknit.redb.new"));
    let (mut batch, mut removed, mut turns_with_copy) = (Batch::default(), 0_u8, 0_u8);
    // The remaining rows take three steps.
    (150..250_u8).for_each(|row| batch.remove(Table::Records, [row]));

    while file_bytes(folder.path()) >= full {
        batch.remove(Table::Records, [removed]);
        store.engine.apply(std::mem::take(&mut batch)).and_then(|()| store.engine.persist()).unwrap();
        store.seconds.fetch_add(LAYER_AGE_MAX.as_secs(), Ordering::SeqCst);
        (removed, turns_with_copy) = (removed + 1, turns_with_copy + u8::from(copy.exists()));
        assert!(removed < 10);
    }

    assert!(turns_with_copy > 0);
    drop(store);
    assert_eq!(keys(&Engine::open(folder.path()).unwrap()), Vec::from_iter(removed..150));
}

#[test]
fn a_compaction_waits_for_space_and_is_made_up_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let mut store = FlushedStore::filled(folder.path());
    let full = file_bytes(folder.path());
    store.engine.set_free_space(Arc::new(|| RoomGauge::AMPLE.free_beside_copy()));
    store.change(0..ROWS - 5, false);
    drop(store);
    assert!(file_bytes(folder.path()) >= full);
    std::fs::write(folder.path().join("reknit.redb.new"), "half of a copy").unwrap();

    Engine::open(folder.path()).unwrap().persist().unwrap();

    assert!(file_bytes(folder.path()) < full / 4 && !folder.path().join("reknit.redb.new").exists());
}

#[test]
fn a_store_that_cannot_be_replaced_goes_on() {
    let obstacles: [fn(&Path); 2] = [
        |folder| std::fs::create_dir(folder.join("reknit.redb.new")).unwrap(),
        |folder| {
            std::fs::rename(folder.join("reknit.redb"), folder.join("elsewhere")).unwrap();
            std::os::unix::fs::symlink("elsewhere", folder.join("reknit.redb")).unwrap();
        },
    ];
    for obstacle in obstacles {
        let folder = tempfile::tempdir().unwrap();
        let mut store = FlushedStore::filled(folder.path());
        let full = file_bytes(folder.path());
        obstacle(folder.path());

        store.change(0..ROWS - 1, false);

        assert!(keys(&store.engine) == [ROWS - 1] && file_bytes(folder.path()) >= full);
    }
}
