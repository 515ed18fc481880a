use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::model::{Dot, Origin, Row, Stamp, WallTime};
use crate::protocol::anti_entropy::chunks::Chunks;
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::conflict::change::Change;
use crate::storage::memory::Memory;
use crate::storage::rows::outlook::{Outlook, TombstoneSum};
use crate::storage::rows::{self, ChangeLog};
use crate::storage::{Batch, Storage, backup};

const ALL: Range<'_> = (Bound::Unbounded, Bound::Unbounded);

struct SurveyedStore(Memory, Chunks, ChangeLog);

fn key(number: u32) -> Key {
    Key::from_path(&format!("k{number:04}")).unwrap()
}

impl SurveyedStore {
    fn new() -> SurveyedStore {
        let (store, mut log) = (Memory::default(), ChangeLog::default());
        let chunks = Chunks::load(&store, FingerprintKey::new(b"")).unwrap().saving_outlooks();
        log.keeps_values_apart = true;
        SurveyedStore(store, chunks, log)
    }

    /// The deadline 0 deletes. Returns the size of the change.
    fn put(&mut self, number: u32, bytes: usize, deadline: u64) -> usize {
        let (SurveyedStore(store, chunks, log), key, mut batch) = (&mut *self, key(number), Batch::default());
        let ttl = Some(std::time::Duration::from_millis(deadline));
        let change = if deadline == 0 {
            Change::Tombstone
        } else {
            Change::Value { value: vec![7; bytes].into(), content_type: String::new(), ttl }
        };
        let dot = Dot { origin: Origin(1), seq: log.end() + 1 };
        let (row, before) = (
            Row::one(change.into_version(WallTime(0), Stamp::default(), dot, WallTime(0))),
            rows::record(store, &key).unwrap(),
        );
        rows::put_row(store, log, &mut batch, &key, &row, before.versions()).unwrap();
        store.apply(batch.clone()).unwrap();
        chunks.change(store, &key, before.versions(), &row.versions).unwrap();
        self.save();
        batch.as_bytes().len()
    }

    fn survey(&mut self, now: u64) {
        let mut from = Vec::new();
        self.1.now = now;
        while let Some(start) = self.1.next_to_survey(&from, 0, false) {
            let lives = self.1.lives(&self.0, &start).unwrap().unwrap();
            let mut outlook = Outlook::of(&lives, now, self.1.foreseen(&start));
            outlook.tombstones = TombstoneSum::of(&lives);
            self.1.set_outlook(&start, outlook);
            from = [&start[..], &[0]].concat();
        }
        self.save();
    }

    fn save(&mut self) {
        let mut batch = Batch::default();
        self.1.save(&mut batch);
        self.0.apply(batch).unwrap();
    }

    fn walk(&self, range: Range<'_>, reverse: bool, live_at: Option<u64>) -> Vec<(Key, Record)> {
        RecordWalk::new(&self.0, range, reverse, RecordNeed { live_at, folds_at: None, has_values: true }, 4)
            .listed()
            .map(Result::unwrap)
            .collect()
    }
}

#[test]
fn listings_and_counts_are_right_at_any_time_and_read_few_dead_rows() {
    let (mut store, rng) = (SurveyedStore::new(), &mut ChaCha8Rng::seed_from_u64(1));
    (0..2000).for_each(|number| {
        _ = store.put(number, 1, if number % 100 == 0 { 1 << 40 } else { rng.random_range(0..9) * 1000 })
    });
    for round in 1..80 {
        if rng.random_bool(0.3) {
            store.survey(round * 500);
        }
        (0..5)
            .for_each(|_| _ = store.put(rng.random_range(0..2400), 1, rng.random_range(0..round + 5) * 500));
        let (from, to, now) = (
            key(rng.random_range(0..1000)),
            key(rng.random_range(900..2500)),
            rng.random_range(round / 2..round + 9) * 500,
        );
        let (from, to, reverse) = (from.as_bytes(), to.as_bytes(), rng.random());
        let live = |range, at| {
            Vec::from_iter(
                store.walk(range, reverse, at).into_iter().filter(|(_, it)| it.versions()[0].is_live_at(now)),
            )
        };
        let ranges =
            [(Bound::Included(from), Bound::Excluded(to)), (Bound::Excluded(from), Bound::Included(to)), ALL];
        assert_eq!(live(ranges[round as usize % 3], Some(now)), live(ranges[round as usize % 3], None));
        assert_eq!(
            count_live(&store.0, from, Some(to), now, &mut 9999, &|_, row| row
                .iter()
                .any(|it| it.is_live_at(now)))
            .unwrap(),
            Some(live(ranges[0], None).len() as u64)
        );
    }

    store.survey(99_000);
    assert!([false, true].iter().all(|reverse| store.walk(ALL, *reverse, Some(99_000)).len() < 60));
    assert!(count_live(&store.0, b"", None, 99_000, &mut 0, &|_, _| true).unwrap().is_some());
    assert_eq!(store.1.next_to_survey(b"", 0, false), None);
    assert_eq!([1000, 90_000].map(|saved| store.1.has_deadline_between(saved, 99_000)), [true, false]);
}

#[test]
fn a_large_value_is_written_once_and_a_backup_has_it_in_its_record() {
    let (mut store, mut file, mut restored) = (SurveyedStore::new(), Vec::new(), Memory::default());
    assert_eq!([5, 6].map(|deadline| store.put(1, 50_000, deadline) / 1000), [50, 0]);

    backup::write(&store.0, &mut file).unwrap();
    backup::restore(&mut &file[..], &mut restored).unwrap();
    assert_eq!(rows::record(&restored, &key(1)).unwrap(), rows::record(&store.0, &key(1)).unwrap());
    assert_eq!(restored.tables().bytes(Table::Bodies), 0);

    let mut damaged = store.0.tables().clone();
    damaged.rows_mut(Table::Bodies).values_mut().for_each(|value| value[9] ^= 1);
    assert_eq!(rows::record(&damaged, &key(1)).unwrap(), Record::Corrupt);
    store.put(1, 10, 7);
    assert_eq!(store.0.tables().bytes(Table::Bodies), 0);
}

#[test]
fn a_scrub_in_steps_follows_writes_and_finds_a_lost_row() {
    for is_lost in [false, true] {
        let mut store = SurveyedStore::new();
        (0..6).for_each(|number| _ = store.put(number, 5000, 9));
        store.0.tables_mut().rows_mut(Table::Records).retain(|name, _| !is_lost || name != key(3).as_bytes());
        let mut step = |number: u32| {
            store.put(number % 2, 5000, 10 + u64::from(number));
            store.1.scrub_part(&store.0, b"", &mut 1, &mut Batch::default(), |_, _| ()).unwrap().is_wrong
        };

        assert_eq!((0..9).position(&mut step), is_lost.then_some(5));
    }
}

#[test]
fn a_walk_takes_only_sound_bare_values_without_building_their_versions() {
    let change = Change::Value { value: "red".into(), content_type: String::new(), ttl: None };
    let stamp = Stamp { millis: 7, counter: 0 };
    let bare = change.into_version(WallTime(7), stamp, Dot { origin: Origin(1), seq: 1 }, WallTime(0));
    let take = |record: Vec<u8>, since| {
        let mut store = Memory::default();
        store.tables_mut().rows_mut(Table::Records).insert(key(1).as_bytes().to_vec(), record);
        let mut walk = RecordWalk::new(&store, ALL, false, RecordNeed::ALL, 4);
        let taken = walk.next_bare(since).unwrap();
        assert_eq!(walk.next().is_some(), taken.is_none(), "a row comes once");
        taken.map(|(_, value)| value)
    };
    let record = rows::encode_record(&key(1), &bare);

    assert_eq!(take(record.clone(), 7), Some("red".into()));
    assert_eq!(take(record.clone(), 8), None);
    for at in 0..record.len() {
        let mut damaged = record.clone();
        damaged[at] ^= 1;
        assert_eq!(take(damaged, 0), None, "byte {at}");
        assert_eq!(take(record[..at].to_vec(), 0), None, "{at} bytes");
    }
    for other in [
        Version { tombstone: true, value: Bytes::new(), ..bare.clone() },
        Version { expires_at: Some(WallTime(9)), ..bare.clone() },
        Version { content_type: "text/plain".into(), ..bare },
    ] {
        assert_eq!(take(rows::encode_record(&key(1), &other), 0), None, "{other:?}");
    }
}

#[test]
fn a_calm_chunk_knows_the_deadlines_of_the_next_seconds_and_a_written_one_few() {
    let mut store = SurveyedStore::new();
    for number in 0..200 {
        store.put(number, 1, 1000 + u64::from(number) * 10);
    }
    let count_without_rows =
        |store: &SurveyedStore| count_live(&store.0, b"", None, 2495, &mut 0, &|_, _| true).unwrap();

    store.survey(500);
    assert_eq!(count_without_rows(&store), Some(50));

    store.put(0, 1, 1000);
    store.survey(600);
    assert_eq!(count_without_rows(&store), None);
}

#[test]
fn the_stored_sum_of_tombstones_follows_deletes_and_ends_when_a_tombstone_goes() {
    let mut store = SurveyedStore::new();
    for number in 0..20 {
        store.put(number, 1, if number == 7 { 1 << 40 } else { 0 });
    }
    let dots = |store: &SurveyedStore| {
        let [chunk] = &chunks_in(&store.0, ALL, 2, false).unwrap()[..] else {
            panic!("one chunk is expected")
        };
        chunk.outlook.as_ref().unwrap().tombstones.map(|sum| [sum.least.seq, sum.greatest.seq])
    };

    store.survey(500);
    assert_eq!(dots(&store), Some([1, 20]));
    store.put(7, 1, 0);
    assert_eq!(dots(&store), Some([1, 21]));
    store.put(0, 1, 1 << 40);
    assert_eq!(dots(&store), None);
}

#[test]
fn the_chunks_of_a_range_are_found_without_those_after_it() {
    let mut store = SurveyedStore::new();
    for number in 0..2000 {
        store.put(number, 1, 0);
    }
    let all = chunk_spans(&store.0, ALL, usize::MAX, false).unwrap();
    let bounds =
        |spans: &[ChunkSpan]| Vec::from_iter(spans.iter().map(|it| (it.chunk.start.clone(), it.end.clone())));
    assert!(all.len() > 4);

    for (at, span) in all.iter().enumerate().skip(1) {
        let start = span.chunk.start.as_slice();
        for (end, count) in [(Bound::Excluded(start), at), (Bound::Included(start), at + 1)] {
            let read =
                |disk: &dyn Read| chunk_spans(disk, (Bound::Unbounded, end), usize::MAX, false).unwrap();
            let (found, rows) = crate::testing::counted_reads::count_rows(&store.0, read);
            assert_eq!(bounds(&found), bounds(&all[..count]));
            assert!(rows <= count + 2, "{rows} rows for {count} chunks");
        }
    }
}
