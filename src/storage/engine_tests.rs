use std::ops::Bound;
use std::path::Path;

use redb::{Database, TableDefinition};

use super::shared_file::{SharedDisk, SharedFile};
use super::*;
use crate::storage::backup::{self, BackupError};

fn batch(key: &str, value: &str) -> Batch {
    let mut batch = Batch::default();
    batch.put(Table::Meta, key, value);
    batch
}

fn value(store: &dyn Read, key: &str) -> Option<String> {
    let value = store.get(Table::Meta, key.as_bytes()).expect("a whole disk");
    value.map(|value| String::from_utf8(value).expect("text"))
}

fn files(dir: &Path) -> Vec<String> {
    let name = |entry: std::io::Result<std::fs::DirEntry>| entry.unwrap().file_name().into_string().unwrap();
    let mut names: Vec<String> = std::fs::read_dir(dir).unwrap().map(name).collect();
    names.sort();
    names
}

#[test]
fn a_new_store_exists_after_reopening() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("deep/data");

    let mut engine = Engine::open(&data).unwrap();
    engine.apply(batch("color", "red")).unwrap();
    engine.persist().unwrap();
    drop(engine);

    let engine = Engine::open(&data).unwrap();
    assert_eq!(value(&engine, "color").as_deref(), Some("red"));
    assert_eq!(files(&data), ["reknit.lock", "reknit.log.0", "reknit.log.1", "reknit.redb"]);
}

#[test]
fn a_dropped_engine_loses_exactly_the_turn_that_was_not_persisted() {
    let dir = tempfile::tempdir().unwrap();
    let mut engine = Engine::open(dir.path()).unwrap();
    engine.apply(batch("kept", "1")).unwrap();
    engine.apply(batch("kept too", "2")).unwrap();
    engine.persist().unwrap();

    engine.apply(batch("kept", "lost")).unwrap();
    engine.apply(batch("never", "lost")).unwrap();
    assert_eq!(value(&engine, "kept").as_deref(), Some("lost"), "the turn reads its own writes");
    drop(engine);

    let engine = Engine::open(dir.path()).unwrap();
    assert_eq!(value(&engine, "kept").as_deref(), Some("1"));
    assert_eq!(value(&engine, "kept too").as_deref(), Some("2"));
    assert_eq!(value(&engine, "never"), None);
}

#[test]
fn readers_see_a_turn_once_it_is_persisted_and_keep_their_snapshot() {
    let mut engine = Engine::open_in(&SharedDisk::default()).unwrap();
    let reader = engine.reader();
    let read = |key: &'static str| reader.snapshot(|view| Ok(value(view, key))).unwrap();

    engine.apply(batch("color", "red")).unwrap();
    assert_eq!(read("color"), None);
    engine.persist().unwrap();
    assert_eq!(read("color").as_deref(), Some("red"));

    let seen = reader.snapshot(|view| {
        engine.apply(batch("color", "blue")).unwrap();
        engine.persist().unwrap();
        Ok(value(view, "color"))
    });
    assert_eq!(seen.unwrap().as_deref(), Some("red"));
    assert_eq!(read("color").as_deref(), Some("blue"));
}

#[test]
fn a_reader_outlives_its_engine_without_holding_the_store() {
    let dir = tempfile::tempdir().unwrap();
    let engine = Engine::open(dir.path()).unwrap();
    let reader = engine.reader();

    drop(engine);

    assert!(matches!(reader.snapshot(|_| Ok(())), Err(StorageError::Disk(_))));
    Engine::open(dir.path()).unwrap();
}

#[test]
fn readers_work_on_other_threads_beside_the_turn() {
    let mut engine = Engine::open_in(&SharedDisk::default()).unwrap();
    engine.apply(batch("count", "0")).unwrap();
    engine.persist().unwrap();

    std::thread::scope(|scope| {
        for _ in 0..2 {
            let reader = engine.reader();
            scope.spawn(move || {
                let mut last = 0;
                while last < 50 {
                    let now = reader.snapshot(|view| Ok(value(view, "count"))).unwrap().unwrap();
                    let now: u32 = now.parse().unwrap();
                    assert!(now >= last, "time does not run backwards");
                    last = now;
                }
            });
        }
        for count in 1..=50 {
            engine.apply(batch("count", &count.to_string())).unwrap();
            engine.persist().unwrap();
        }
    });
}

#[test]
fn of_several_changes_to_a_row_the_last_one_counts() {
    let mut engine = Engine::open_in(&SharedDisk::default()).unwrap();
    let mut changes = batch("a", "first");
    changes.remove(Table::Meta, "a");
    changes.put(Table::Records, "a", "elsewhere");
    changes.put(Table::Meta, "a", "last");
    changes.put(Table::Meta, "b", "gone");
    changes.remove(Table::Meta, "b");

    engine.apply(changes).unwrap();

    assert_eq!(value(&engine, "a").as_deref(), Some("last"));
    assert_eq!(value(&engine, "b"), None);
}

#[test]
fn an_interrupted_creation_leaves_no_store() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("reknit.redb.new"), b"half of a store").unwrap();

    let engine = Engine::open(dir.path()).unwrap();

    assert_eq!(value(&engine, "anything"), None);
    assert_eq!(files(dir.path()), ["reknit.lock", "reknit.log.0", "reknit.log.1", "reknit.redb"]);
}

#[test]
fn a_directory_serves_one_engine_at_a_time() {
    let dir = tempfile::tempdir().unwrap();
    let first = Engine::open(dir.path()).unwrap();

    assert!(matches!(Engine::open(dir.path()), Err(StorageError::Locked)));

    drop(first);
    Engine::open(dir.path()).unwrap();
}

#[test]
fn a_file_that_another_redb_holds_counts_as_locked() {
    let dir = tempfile::tempdir().unwrap();
    let _other = Database::create(dir.path().join("reknit.redb")).unwrap();

    assert!(matches!(Engine::open(dir.path()), Err(StorageError::Locked)));
}

#[test]
fn a_file_that_is_not_a_store_is_reported_and_not_changed() {
    for garbage in [&b""[..], b"RKNT", &[0; 4096], &[0xa5; 100_000]] {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("reknit.redb");
        std::fs::write(&path, garbage).unwrap();

        let error = Engine::open(dir.path()).unwrap_err();

        assert!(matches!(error, StorageError::Damaged(_)), "{error}");
        assert!(error.to_string().contains(path.to_str().unwrap()), "{error}");
        assert_eq!(std::fs::read(&path).unwrap(), garbage);
    }
}

#[test]
fn a_redb_file_of_another_program_is_not_a_store() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("reknit.redb");
    let other = Database::create(&path).unwrap();
    let write = other.begin_write().unwrap();
    write.open_table(TableDefinition::<u64, u64>::new("theirs")).unwrap();
    write.commit().unwrap();
    drop(other);

    let error = Engine::open(dir.path()).unwrap_err();

    assert!(matches!(error, StorageError::Damaged(_)), "{error}");
}

#[test]
fn a_truncated_store_is_damaged_or_whole_but_never_a_panic() {
    let dir = tempfile::tempdir().unwrap();
    let mut engine = Engine::open(dir.path()).unwrap();
    for row in 0..500 {
        engine.apply(batch(&format!("row/{row}"), &"x".repeat(100))).unwrap();
    }
    engine.persist().unwrap();
    drop(engine);
    let path = dir.path().join("reknit.redb");
    let whole = std::fs::read(&path).unwrap();

    for cut in [1, 9, 100, 511, 4096, 10_000, whole.len() / 2, whole.len() - 1] {
        std::fs::write(&path, &whole[..cut]).unwrap();
        let result = Engine::open(dir.path());
        let error = result.expect_err("part of it is missing");
        assert!(matches!(error, StorageError::Damaged(_)), "cut at {cut}: {error}");
    }
}

#[test]
fn a_store_with_a_damaged_byte_is_opened_used_and_closed_without_a_panic() {
    let dir = tempfile::tempdir().unwrap();
    let mut engine = Engine::open(dir.path()).unwrap();
    for row in 0..50 {
        engine.apply(batch(&format!("row/{row}"), &"x".repeat(100))).unwrap();
    }
    engine.persist().unwrap();
    drop(engine);
    let path = dir.path().join("reknit.redb");
    let whole = std::fs::read(&path).unwrap();

    for at in (0..whole.len()).step_by(257).take(600).step_by(crate::testing::cases::few_or_all(8, 1)) {
        let mut bytes = whole.clone();
        bytes[at] ^= 0x55;
        std::fs::write(&path, &bytes).unwrap();
        // Any result is valid, but nothing may panic, including the drop of the engine.
        if let Ok(mut engine) = Engine::open(dir.path()) {
            let _ = engine.scan(Table::Meta, (Bound::Unbounded, Bound::Unbounded), 100, false);
            let _ = engine.apply(batch("row/1", "y")).and_then(|()| engine.persist());
        }
    }
}

#[test]
fn after_an_error_every_call_fails() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    engine.apply(batch("color", "red")).unwrap();
    engine.persist().unwrap();
    engine.apply(batch("color", "blue")).unwrap();

    disk.log.iter().for_each(|file| file.fail(true));
    assert!(engine.persist().is_err());
    disk.log.iter().for_each(|file| file.fail(false));

    assert!(engine.get(Table::Meta, b"color").is_err());
    assert!(engine.scan(Table::Meta, (Bound::Unbounded, Bound::Unbounded), 1, false).is_err());
    assert!(engine.apply(batch("color", "green")).is_err());
    assert!(engine.persist().is_err());
    drop(engine);
    let engine = Engine::open_in(&disk).unwrap();
    let color = value(&engine, "color");
    assert!(matches!(color.as_deref(), Some("red" | "blue")), "before the turn or after it, not {color:?}");
}

#[test]
fn a_turn_without_writes_does_not_touch_the_disk() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    let syncs = || disk.store.syncs() + disk.log.iter().map(SharedFile::syncs).sum::<u64>();
    let before = syncs();

    engine.apply(Batch::default()).unwrap();
    engine.persist().unwrap();

    assert_eq!(syncs(), before);
}

#[test]
fn reading_between_turns_does_not_make_the_file_grow() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    let mut turn = |round: u32| {
        engine.apply(batch(&format!("row/{}", round % 10), &"x".repeat(1000))).unwrap();
        engine.persist().unwrap();
        engine.get(Table::Meta, b"row/1").unwrap();
    };

    (0..50).for_each(&mut turn);
    let early = disk.store.len();
    (50..1000).for_each(&mut turn);

    assert!(disk.store.len() <= early * 2, "from {early} to {} bytes", disk.store.len());
}

#[test]
fn a_flush_on_a_thread_changes_nothing_that_is_read() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    engine.set_flush_runner(Box::new(|flush| {
        std::thread::Builder::new().spawn(move || flush.run()).unwrap();
    }));
    let reader = engine.reader();
    for count in 0..1000_u32 {
        engine.apply(batch("count", &count.to_string())).unwrap();
        engine.apply(batch(&format!("row/{}", count % 20), &count.to_string())).unwrap();
        engine.persist().unwrap();
        let read = reader.snapshot(|view| {
            let rows = view.scan(Table::Meta, (Bound::Unbounded, Bound::Unbounded), 100, false)?;
            Ok((value(view, "count"), value(view, &format!("row/{}", count % 20)), rows.len()))
        });
        let count_text = Some(count.to_string());
        assert_eq!(read.unwrap(), (count_text.clone(), count_text, 21.min(count as usize + 2)));
    }
    assert!(engine.store.flushed().unwrap() > Some(500), "most turns were flushed");
}

#[test]
fn the_times_of_a_turn_separate_its_append_from_its_wait_for_a_flush() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    // A sync of the log takes a microsecond, and one of redb a second.
    engine.set_flush_clock(Box::new(move || {
        Duration::from_micros(disk.log.iter().map(SharedFile::syncs).sum())
            + Duration::from_secs(disk.store.syncs())
    }));
    let (sender, reported) = std::sync::mpsc::channel();
    engine.set_times_observer(Box::new(move |times| sender.send(times).unwrap()));
    let turn = |engine: &mut Engine| {
        let pause = engine.apply(batch("row", "value")).and_then(|()| engine.persist()).unwrap();
        let times = reported.try_recv().unwrap();
        assert_eq!(times.append, Duration::from_micros(1));
        (times.flush_wait, pause)
    };

    // Without a runner, one turn does the flush itself.
    let slow = (0..15).filter(|_| turn(&mut engine).0 >= Duration::from_secs(1));
    assert_eq!(slow.count(), 1);

    // This runner never starts a flush, so turns have to pause.
    let (keep, _flushes) = std::sync::mpsc::channel();
    engine.set_flush_runner(Box::new(move |flush| keep.send(flush).unwrap()));
    let (wait, pause) = (0..12).map(|_| turn(&mut engine)).find(|(_, pause)| !pause.is_zero()).unwrap();
    assert_eq!(wait, pause);
}

#[test]
fn readers_never_see_a_turn_whose_sync_failed() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    let reader = engine.reader();
    engine.apply(batch("color", "red")).unwrap();
    engine.persist().unwrap();
    engine.apply(batch("color", "blue")).unwrap();

    disk.log.iter().for_each(|file| file.fail(true));
    assert!(engine.persist().is_err());

    let color = reader.snapshot(|view| Ok(value(view, "color"))).unwrap();
    assert_eq!(color.as_deref(), Some("red"));
}

#[test]
fn a_store_without_its_log_is_damaged() {
    let disk = SharedDisk::default();
    drop(Engine::open_in(&disk).unwrap());

    let copied = SharedDisk { store: disk.store.clone(), ..SharedDisk::default() };

    let error = Engine::open_in(&copied).unwrap_err();
    assert!(error.to_string().contains("file 0 of the write-ahead log is missing"), "{error}");
}

#[test]
fn on_a_full_disk_a_store_opens_takes_small_turns_and_recovers() {
    let disk = SharedDisk::default();
    let files = || disk.log.iter().chain([&disk.store]);
    let mut engine = Engine::open_in(&disk).unwrap();
    files().for_each(|file| file.fill_disk(true));
    let mut written = 0;
    while engine.has_space() {
        written += 1;
        engine.apply(batch("count", &written.to_string())).unwrap();
        engine.persist().unwrap();
    }
    drop(engine);

    let mut engine = Engine::open_in(&disk).unwrap();
    assert_eq!(value(&engine, "count"), Some(written.to_string()));
    assert!(!engine.has_space());
    engine.apply(batch("boot", "2")).unwrap();
    engine.persist().unwrap();
    assert!(!engine.regain_space().unwrap());

    files().for_each(|file| file.fill_disk(false));
    assert!(engine.regain_space().unwrap());
    engine.apply(batch("large", &"x".repeat(100_000))).unwrap();
    engine.persist().unwrap();
    assert!(engine.has_space());
    assert_eq!(value(&engine, "boot").as_deref(), Some("2"));
}

#[test]
fn a_turn_of_any_size_ends_in_time_when_the_disk_is_full() {
    // A node asks before each input. The largest input is a quarter of a log file.
    for (inputs_per_turn, value_bytes) in itertools::iproduct!([1, 3, 100], (1..1000).step_by(37)) {
        let disk = SharedDisk::default();
        let mut engine = Engine::open_in(&disk).unwrap();
        disk.log.iter().chain([&disk.store]).for_each(|file| file.fill_disk(true));
        let mut written = 0;
        while engine.has_space() {
            engine.apply(batch(&format!("{written}"), &"x".repeat(value_bytes))).unwrap();
            written += 1;
            if written % inputs_per_turn == 0 || !engine.has_space() {
                engine.persist().unwrap();
            }
        }
        drop(engine);

        let mut engine = Engine::open_in(&disk).unwrap();
        assert!((0..written).all(|row| value(&engine, &format!("{row}")).is_some()));
        engine.apply(batch("boot", "2")).and_then(|()| engine.persist()).unwrap();
    }
}

#[test]
fn the_log_leaves_the_last_free_space_alone() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    engine.set_free_space(Arc::new(|| 4 << 20));
    let length = disk.log[0].len();

    engine.apply(batch("row", &"x".repeat(900))).and_then(|()| engine.persist()).unwrap();

    assert!(!engine.regain_space().unwrap());
    assert_eq!(disk.log[0].len(), length);
}

#[test]
fn a_flush_without_space_stops_writes_but_not_reads() {
    let disk = SharedDisk::default();
    drop(Engine::open_in(&disk).unwrap());
    let mut written = 0;
    for has_space_later in [false, true] {
        let mut engine = Engine::open_in(&disk).unwrap();
        engine.set_free_space(Arc::new(|| 0));
        disk.store.fill_disk(true);
        while engine.has_space() {
            engine.apply(batch(&format!("row/{written}"), &"x".repeat(200_000))).unwrap();
            engine.persist().unwrap();
            written += 1;
        }
        assert!(!engine.regain_space().unwrap());
        assert!((0..written).all(|row| value(&engine, &format!("row/{row}")).is_some()));

        disk.store.fill_disk(false);
        if has_space_later {
            engine.set_free_space(Arc::new(|| u64::MAX));
            assert!(engine.regain_space().unwrap());
            assert!(engine.store.flushed().unwrap() > Some(0));
        }
    }
}

#[test]
fn a_failed_flush_ends_the_run_and_loses_nothing() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    disk.store.fail(true);
    let mut acknowledged = 0;
    while engine.apply(batch("count", &(acknowledged + 1).to_string())).is_ok() && engine.persist().is_ok() {
        acknowledged += 1;
        assert!(acknowledged < 1000, "the flush must fail one day");
    }
    disk.store.fail(false);
    drop(engine);

    let mut engine = Engine::open_in(&disk).unwrap();
    let held: u32 = value(&engine, "count").unwrap().parse().unwrap();
    assert!(held == acknowledged || held == acknowledged + 1, "{held} held, {acknowledged} acknowledged");
    assert!(engine.regain_space().unwrap());
    assert!(engine.store.flushed().unwrap() > Some(0), "the flush was repeated");
}

#[test]
fn a_backup_is_restored_completely_and_only_into_an_empty_directory() {
    let dir = tempfile::tempdir().unwrap();
    let (from, to, file) = (dir.path().join("from"), dir.path().join("to"), dir.path().join("backup"));
    let mut engine = Engine::open(&from).unwrap();
    engine.apply(batch("color", "red")).unwrap();
    engine.persist().unwrap();
    let mut bytes = Vec::new();
    engine.reader().snapshot(|store| Ok(backup::write(store, &mut bytes).unwrap())).unwrap();
    drop(engine);

    std::fs::write(&file, &bytes[..bytes.len() - 1]).unwrap();
    assert!(matches!(Engine::restore(&to, &file), Err(BackupError::Damaged(_))));
    std::fs::write(&file, &bytes).unwrap();
    assert_eq!(Engine::restore(&to, &file).unwrap().bytes, bytes.len() as u64);
    assert!(matches!(Engine::restore(&to, &file), Err(BackupError::NotEmpty)));
    assert!(matches!(Engine::restore(&from, &file), Err(BackupError::NotEmpty)));

    assert_eq!(value(&Engine::open(&to).unwrap(), "color").as_deref(), Some("red"));
}
