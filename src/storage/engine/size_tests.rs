//! Tests of stores with many blocks: their content, their size on disk, and the upgrade of an earlier format.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use redb::{Database, TableDefinition};

use super::shared_file::{SharedDisk, SharedFile};
use super::{Engine, LAYER_AGE_MAX};
use crate::storage::memory::Memory;
use crate::storage::{Batch, Range, Read, RowChange, Storage, Table};

const ALL: Range<'_> = (Bound::Unbounded, Bound::Unbounded);
/// A value whose turn nearly fills one sector of the log.
const ONE_SECTOR: [u8; 470] = [7; 470];

fn random_bytes(rng: &mut ChaCha8Rng, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    rng.fill_bytes(&mut bytes);
    bytes
}

fn key(number: u32) -> Vec<u8> {
    format!("key/{number:04}{}", "x".repeat(number as usize % 5 * 8)).into_bytes()
}

/// Changes neighbouring or scattered rows. Values are tiny, small, or larger than a block.
fn random_batch(rng: &mut ChaCha8Rng) -> Batch {
    let (first, step) = (rng.random_range(0..2000), [1, 37][rng.random_range(0..2)]);
    let (removed, length) =
        ([0.0, 0.2, 1.0][rng.random_range(0..3)], [3, 300, 300, 9000][rng.random_range(0..4)]);
    let mut batch = Batch::default();
    for number in 0..rng.random_range(1..250) {
        let length = rng.random_range(0..length);
        let value = (!rng.random_bool(removed)).then(|| random_bytes(rng, length));
        let key = key((first + number * step) % 2000);
        batch.push(RowChange { table: Table::Records, key: &key, value: value.as_deref() });
    }
    batch
}

#[test]
fn blocks_show_what_the_model_shows_while_they_split_and_disappear() {
    for seed in crate::testing::cases::seeds(6) {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let (mut engine, mut model) = (Engine::open_in(&SharedDisk::default()).unwrap(), Memory::default());
        for _ in 0..60 {
            let batch = random_batch(rng);
            model.apply(batch.clone()).unwrap();
            engine.apply(batch).unwrap();
            if rng.random_bool(0.7) {
                engine.persist().unwrap();
                // The row cache has these keys from the time before this turn.
                for key in (0..2000).step_by(17).map(key) {
                    let read = engine.reader().snapshot(|store| store.get(Table::Records, &key));
                    assert!(read.unwrap() == model.get(Table::Records, &key).unwrap(), "seed {seed}");
                }
            }
            let (from, to) = (&key(rng.random_range(0..1200))[..], &key(rng.random_range(800..2100))[..]);
            for range in [
                ALL,
                (Bound::Included(from), Bound::Excluded(to)),
                (Bound::Excluded(from), Bound::Included(to)),
            ] {
                let reverse = rng.random();
                let scan = |store: &dyn Read| store.scan(Table::Records, range, usize::MAX, reverse).unwrap();
                assert!(scan(&engine) == scan(&model), "seed {seed}, {range:?}");
            }
            for key in (0..2000).step_by(17).map(key) {
                assert_eq!(
                    engine.get(Table::Records, &key).unwrap(),
                    model.get(Table::Records, &key).unwrap()
                );
            }
        }
    }
}

#[test]
fn random_keys_fill_three_quarters_of_the_file() {
    let (disk, rng) = (SharedDisk::default(), &mut ChaCha8Rng::seed_from_u64(0));
    let mut engine = Engine::open_in(&disk).unwrap();
    for _ in 0..20 {
        let mut batch = Batch::default();
        (0..800).for_each(|_| batch.put(Table::Records, random_bytes(rng, 32), random_bytes(rng, 200)));
        engine.apply(batch).and_then(|()| engine.persist()).unwrap();
    }
    // This completes the last flush.
    engine.regain_space().unwrap();

    let (data, file) = (16_000 * 232, disk.store.len());
    assert!(data < file && file < data * 4 / 3, "{data} bytes of rows in a file of {file}");
}

#[test]
fn old_turns_are_flushed_and_the_log_shrinks_without_further_writes() {
    let (disk, seconds) = (SharedDisk::default(), Arc::new(AtomicU64::new(0)));
    let mut engine = Engine::open_in(&disk).unwrap();
    let clock = Arc::clone(&seconds);
    engine.set_flush_clock(Box::new(move || Duration::from_secs(clock.load(Ordering::SeqCst))));
    let log_bytes = || disk.log.iter().map(SharedFile::len).sum::<u64>();
    let at_first = log_bytes();
    // The second value fills a log file, so the next one is empty.
    for (turn, length) in [(1, 1500), (2, 50_000)] {
        let mut batch = Batch::default();
        batch.put(Table::Meta, "row", vec![0; length]);
        engine.apply(batch).and_then(|()| engine.persist()).unwrap();
        assert!(log_bytes() > at_first && engine.store.flushed().unwrap() < Some(turn));

        for _ in 0..2 * LAYER_AGE_MAX.as_secs() + 6 {
            seconds.fetch_add(1, Ordering::SeqCst);
            engine.persist().unwrap();
        }

        assert_eq!((engine.store.flushed().unwrap(), log_bytes()), (Some(turn), at_first));
    }
}

#[test]
fn a_turn_uses_the_space_that_it_reserved_although_its_layer_is_old() {
    let (disk, seconds) = (SharedDisk::default(), Arc::new(AtomicU64::new(0)));
    let mut engine = Engine::open_in(&disk).unwrap();
    let clock = Arc::clone(&seconds);
    engine.set_flush_clock(Box::new(move || Duration::from_secs(clock.load(Ordering::SeqCst))));
    engine.persist().unwrap();
    engine.apply(row_of(3500)).unwrap();

    disk.log.iter().for_each(|file| file.fill_disk(true));
    seconds.store(LAYER_AGE_MAX.as_secs(), Ordering::SeqCst);

    engine.persist().unwrap();
}

#[test]
fn a_log_file_that_was_flushed_gives_its_space_to_the_other_one() {
    let disk = SharedDisk::default();
    let mut engine = Engine::open_in(&disk).unwrap();
    engine.set_flush_runner(Box::new(|flush| flush.run()));
    engine.apply(row_of(50_000)).and_then(|()| engine.persist()).unwrap();
    let log_bytes = move || disk.log.iter().map(SharedFile::len).sum::<u64>();
    let capacity = log_bytes() + (4 << 20);
    engine.set_free_space(Arc::new(move || capacity.saturating_sub(log_bytes())));

    engine.apply(row_of(1500)).and_then(|()| engine.persist()).unwrap();

    assert!(!engine.has_space());
    assert!(engine.regain_space().unwrap());
}

fn row_of(bytes: usize) -> Batch {
    let mut batch = Batch::default();
    batch.put(Table::Meta, "row", vec![0; bytes]);
    batch
}

#[test]
fn steady_writes_are_flushed_by_size_and_not_by_age() {
    let (mut engine, millis) =
        (Engine::open_in(&SharedDisk::default()).unwrap(), Arc::new(AtomicU64::new(0)));
    let clock = Arc::clone(&millis);
    engine.set_flush_clock(Box::new(move || Duration::from_millis(clock.load(Ordering::SeqCst))));
    let mut turns_per_flush = |interval| {
        let mut flushed = Vec::new();
        for _ in 0..120 {
            let mut batch = Batch::default();
            batch.put(Table::Meta, "row", ONE_SECTOR);
            engine.apply(batch).and_then(|()| engine.persist()).unwrap();
            millis.fetch_add(interval, Ordering::SeqCst);
            flushed.extend(engine.store.flushed().unwrap());
        }
        flushed.dedup();
        flushed.pop().unwrap() - flushed.pop().unwrap()
    };

    assert_eq!([1, 500, 20_000].map(&mut turns_per_flush), [8, 8, 8]);
}

#[test]
fn a_store_with_one_value_for_each_row_is_upgraded() {
    let disk = SharedDisk::default();
    let rows: Vec<_> = (0..9000).map(|number| (key(number), number.to_be_bytes().to_vec())).collect();
    let database = Database::builder().create_with_backend(disk.store.clone()).unwrap();
    let write = database.begin_write().unwrap();
    let names = "records dots seen members meta gc_candidates collected gc_watermarks orphans chunks quarantine \
        versions bodies log checkpoints positions partitions";
    for name in names.split(' ') {
        let mut table = write.open_table(TableDefinition::<&[u8], &[u8]>::new(name)).unwrap();
        for (key, value) in rows.iter().filter(|_| name == "records") {
            table.insert(&key[..], &value[..]).unwrap();
        }
    }
    write.commit().unwrap();
    drop(database);

    for _ in 0..2 {
        assert!(
            Engine::open_in(&disk).unwrap().scan(Table::Records, ALL, usize::MAX, false).unwrap() == rows
        );
    }
}

#[test]
#[ignore = "a measurement that takes a minute"]
fn the_evidence_of_a_million_deletes_is_complete_and_small() {
    use crate::storage::rows::evidence::{self, Gaps, KeyHash};
    const DELETES: u64 = 1_000_000;
    let (disk, rng) = (SharedDisk::default(), &mut ChaCha8Rng::seed_from_u64(0));
    let mut engine = Engine::open_in(&disk).unwrap();
    for number in 1..=DELETES {
        let stamp = crate::model::Stamp { millis: 1_800_000_000_000 + number * 100, counter: 0 };
        evidence::add(&mut engine, KeyHash(rng.next_u64()), stamp).unwrap();
        if number % 256 == 0 || number == DELETES {
            engine.persist().unwrap();
        }
    }
    engine.regain_space().unwrap();

    println!("{DELETES} keys in a file of {} bytes", disk.store.len());
    assert_eq!(evidence::gaps(&engine).unwrap(), Gaps::default());
    assert!(disk.store.len() < DELETES * 48);
}
