use std::ops::Bound::Unbounded;

use bytes::Bytes;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};

use super::entries::below;
use super::section::INDEX;
use super::*;
use crate::model::collection::{CollectionKind, LIFE};
use crate::model::{Dot, Key, Origin, Stamp, WallTime};
use crate::protocol::conflict::change::Change;
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table, rows};

const LIST: SectionId = SectionId::Names(CollectionKind::List);

/// One owner on a disk.
struct IndexedDisk {
    store: Memory,
    index: CollectionIndex,
    owner: Key,
    writes: u64,
}

impl IndexedDisk {
    fn new() -> IndexedDisk {
        IndexedDisk::with_step(256)
    }

    fn with_step(step_rows: usize) -> IndexedDisk {
        let mut store = Memory::new(Tables::default());
        IndexedDisk {
            index: CollectionIndex::load(&mut store, step_rows).unwrap(),
            store,
            owner: Key::new("k").unwrap(),
            writes: 0,
        }
    }

    fn write(&mut self, tag: u8, name: u64, value: Option<Bytes>, millis: u64) {
        self.writes += 1;
        let change = value.map_or(Change::Tombstone, |value| Change::Value {
            value,
            content_type: String::new(),
            ttl: None,
        });
        let (stamp, dot) =
            (Stamp { millis, counter: self.writes as u16 }, Dot { origin: Origin(1), seq: self.writes });
        let (key, version) = (
            self.owner.row(tag, &name.to_be_bytes()),
            change.into_version(WallTime(0), stamp, dot, WallTime(0)),
        );
        let mut batch = Batch::default();
        batch.put(Table::Records, key.as_bytes(), rows::encode_record(&key, &version));
        self.store.apply(batch).unwrap();
        self.index.now = self.index.now.max(millis);
        self.index
            .edit(&mut self.store, &self.owner, self.writes, |edit| edit.follow(&key, &[version]))
            .unwrap();
    }

    fn review(&mut self, now: u64) {
        for _ in 0..100 {
            let Some(owner) = self.index.due(&mut self.store, Timetable::Reviews, now + 1).unwrap().pop()
            else {
                return;
            };
            self.index.edit(&mut self.store, &owner, self.writes, |edit| edit.review(now)).unwrap();
            for super::DoomedRow { key, .. } in std::mem::take(&mut self.index.doomed) {
                let (kind, name) = key.element().unwrap();
                self.write(kind.tag(), u64::from_be_bytes(name.try_into().unwrap()), None, 5);
            }
        }
        panic!("the reviews do not end: {:?}", self.summary());
    }

    /// Removes the items of a list with these names, behind a record.
    fn remove(&mut self, names: std::ops::Range<u64>) {
        let place = |name: u64| LIST.place(0, &name.to_be_bytes());
        let range =
            RemovedRange { kind: CollectionKind::List, span: place(names.start)..place(names.end), floor: 0 };
        let seen = (1..=self.writes).map(|seq| Dot { origin: Origin(1), seq }).collect();
        self.index
            .edit(&mut self.store, &self.owner, self.writes, |edit| {
                edit.begin_removal(super::RemovalScope::Range(range), &seen)
            })
            .unwrap();
        self.index.removing.insert(self.owner.clone(), Some(Default::default()));
    }

    /// Changes the summary as releases up to 0.1.7 do, which keep only what they know.
    fn pass_through_earlier_release(&mut self) {
        let mut summary = self.summary();
        summary.is_removing = false;
        summary.sections.iter_mut().for_each(|section| section.annex = Default::default());
        let mut batch = Batch::default();
        batch.put(INDEX, OwnerSummary::key(&self.owner), summary.encode(&self.owner));
        self.store.apply(batch).unwrap();
        self.index.edit(&mut self.store, &self.owner, self.writes, |_| Ok(())).unwrap();
    }

    fn summary(&self) -> OwnerSummary {
        OwnerSummary::load(&self.store, &self.owner).unwrap().unwrap_or_default()
    }
}

#[test]
fn the_index_shows_what_the_rows_show_in_any_order_of_arrival() {
    for seed in crate::testing::cases::seeds(20) {
        let (mut disk, mut rng) = (IndexedDisk::new(), rand_chacha::ChaCha8Rng::seed_from_u64(seed));
        for now in 100..200 {
            let (then, value) = (now - rng.random_range(0..5_u64).pow(2), rng.random_range(0..9).to_string());
            match rng.random_range(0..8) {
                0 => disk.review(now),
                1 => {
                    let known = Lives::load(&disk.store, &disk.owner)
                        .unwrap()
                        .ok()
                        .filter(|_| rng.random())
                        .unwrap_or_default();
                    let (node, until) = (rng.random_range(0..2), WallTime(then + rng.random_range(1..20)));
                    disk.write(
                        LIFE,
                        node,
                        Some(known.successor(node, known.bounds(then).0, Some(until))),
                        now,
                    );
                }
                roll => disk.write(
                    b"hzzll"[rng.random_range(0..5)],
                    rng.random_range(0..5),
                    (roll > 3).then(|| value.into()),
                    then,
                ),
            }
            let right = head::head_by_rows(&disk.store, &disk.owner, now).unwrap();

            assert_eq!(
                head_of(&disk.store, &disk.owner, &disk.summary(), now).unwrap(),
                right,
                "{seed} at {now}"
            );
            assert_eq!(count(&disk.store, b"", now).unwrap(), u64::from(right.is_some()), "{seed} at {now}");
            assert_eq!(check_index(&disk.store).unwrap(), None, "{seed} at {now}");
        }
    }
}

#[test]
fn the_last_members_of_a_set_leave_the_removed_entries_behind() {
    let (mut disk, id) = (IndexedDisk::new(), SectionId::Names(CollectionKind::Set));
    let generation = |disk: &IndexedDisk| disk.summary().section(id).unwrap().generation;
    (0..400).for_each(|name| disk.write(b's', name, Some(Bytes::new()), 5));
    let first = generation(&disk);

    (30..400).for_each(|name| disk.write(b's', name, None, 5));
    assert_eq!(generation(&disk), first);
    (10..30).for_each(|name| disk.write(b's', name, None, 5));

    assert_eq!((generation(&disk), disk.summary().counts()[1]), (first + 1, 10));
    let entries = disk.store.scan(INDEX, borrowed(&below(&id.prefix(&disk.owner))), 99, false).unwrap();
    assert_eq!((entries.len(), check_index(&disk.store).unwrap()), (10, None));
}

#[test]
fn a_late_renewal_brings_back_more_elements_than_one_review_reads() {
    let mut disk = IndexedDisk::new();
    (0..2500).for_each(|name| disk.write(b'z', name, Some("1".into()), 5));
    for (node, until, shown) in [(0, 10, 0), (1, 99, 2500)] {
        disk.write(LIFE, node, Some(Lives::default().successor(node, 0, Some(WallTime(until)))), 6);
        disk.review(20);

        assert_eq!((disk.summary().counts()[2], disk.summary().size()), (shown, 2500));
        assert_eq!((disk.summary().note.is_some(), check_index(&disk.store).unwrap()), (shown == 0, None));
    }
}

#[test]
fn the_scrub_finds_a_lost_entry_and_a_damaged_summary_and_a_rebuild_mends_them() {
    for damaged in 0..7 {
        let (mut disk, mut batch) = (IndexedDisk::new(), Batch::default());
        (0..3).for_each(|name| disk.write(b'z', name, Some("1".into()), 5));
        let (key, mut value) =
            disk.store.scan(INDEX, borrowed(&below(b"/")), 9, false).unwrap().remove(damaged);
        if key.starts_with(b"/s") {
            value[4] ^= 1;
            batch.put(INDEX, key, value);
        } else {
            batch.remove(INDEX, key);
        }
        disk.store.apply(batch).unwrap();
        assert_eq!(
            CollectionIndex::wrong_owners(&disk.store, (Unbounded, Unbounded)).unwrap(),
            [disk.owner.clone()]
        );
        disk.index.edit(&mut disk.store, &disk.owner, 3, |edit| edit.begin_rebuild()).unwrap();
        disk.review(6);

        assert_eq!((disk.summary().counts()[2], check_index(&disk.store).unwrap()), (3, None));
    }
}

#[test]
fn a_rebuild_and_an_earlier_release_leave_a_removal_in_force() {
    for upset in 0..3 {
        let mut disk = IndexedDisk::with_step(4);
        (0..60).for_each(|name| disk.write(b'l', name, Some("v".into()), 5));
        disk.remove(10..50);
        disk.write(b'l', 30, Some("later".into()), 6);
        match upset {
            0 => disk.index.edit(&mut disk.store, &disk.owner, 61, |edit| edit.begin_rebuild()).unwrap(),
            1 => disk.pass_through_earlier_release(),
            _ => {}
        }
        assert_eq!(head_of(&disk.store, &disk.owner, &disk.summary(), 6).unwrap().unwrap().len, 21);
        assert_eq!(removed_rows(&disk.store).unwrap().len(), 39);
        disk.review(6);

        assert_eq!((disk.summary().counts()[3], has_removals(&disk.store).unwrap()), (21, false));
        assert_eq!(check_index(&disk.store).unwrap(), None);
    }
}

#[test]
fn a_removal_covers_the_element_that_a_peer_sends_for_a_row_in_quarantine() {
    let (mut disk, mut batch) = (IndexedDisk::with_step(4), Batch::default());
    (0..20).for_each(|name| disk.write(b'l', name, Some("v".into()), 5));
    disk.remove(0..19);
    let key = disk.owner.row(b'l', &7_u64.to_be_bytes());
    let lost = rows::record(&disk.store, &key).unwrap();
    batch.remove(Table::Records, key.as_bytes());
    batch.put(Table::Quarantine, key.as_bytes(), "damaged");
    disk.store.apply(batch).unwrap();
    disk.review(6);
    assert!(!has_removals(&disk.store).unwrap());

    disk.index.edit(&mut disk.store, &disk.owner, 99, |edit| edit.follow(&key, lost.versions())).unwrap();

    assert_eq!((disk.summary().counts()[3], &disk.index.doomed[0].key), (1, &key));
}

#[test]
fn a_tally_follows_any_changes_and_leaves_no_page_behind() {
    for seed in crate::testing::cases::seeds(6) {
        let (mut disk, mut rng) = (IndexedDisk::with_step(8), rand_chacha::ChaCha8Rng::seed_from_u64(seed));
        for round in 0..40 {
            let (first, length) = (rng.random_range(0..200), rng.random_range(1..50));
            match rng.random_range(0..8) {
                0 => disk.pass_through_earlier_release(),
                1 if disk.summary().has_elements() => disk.remove(first..first + length),
                roll => (first..first + length)
                    .for_each(|name| disk.write(b'l', name, (roll > 3).then(Bytes::new), 5)),
            }
            assert_eq!(check_index(&disk.store).unwrap(), None, "seed {seed}, round {round}");
            disk.review(6);
            assert_eq!(check_index(&disk.store).unwrap(), None, "seed {seed}, after round {round}");
        }
        (0..250).for_each(|name| disk.write(b'l', name, None, 5));
        assert_eq!(disk.store.scan(INDEX, borrowed(&below(b"/")), 9, false).unwrap(), [], "seed {seed}");
    }
}

/// Counts the rows that are read.
struct CountedReads<'a>(&'a Memory, std::cell::Cell<usize>);

impl Read for CountedReads<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.1.update(|count| count + 1);
        self.0.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.0.scan(table, range, limit, reverse).inspect(|rows| self.1.update(|count| count + rows.len()))
    }
}

#[test]
fn a_rank_and_an_index_read_few_rows() {
    let mut disk = IndexedDisk::with_step(32);
    (0..3000).for_each(|name| disk.write(b'l', name * 7 % 3000, Some(Bytes::new()), 5));
    let (summary, reads) = (disk.summary(), CountedReads(&disk.store, Default::default()));
    let section = summary.section(LIST).unwrap();
    for index in (0..3000_u64).step_by(37) {
        let place = LIST.place(0, &index.to_be_bytes());
        assert_eq!(section.count_in(&reads, &disk.owner, &(Vec::new()..place.clone())).unwrap(), index);
        assert_eq!(section.select(&reads, &disk.owner, &section.span(), index).unwrap(), Some(place));
        assert!(reads.1.take() <= 64, "at {index}");
    }
}

#[test]
fn inserts_at_one_place_keep_their_positions_short() {
    let with_writer = |position: &[u8]| [position, &0x9e37_79b9_7f4a_7c15_u64.to_be_bytes()].concat();
    for is_rising in [true, false] {
        let [mut low, mut high] = [1_u64 << 63, (1 << 63) + 1].map(|it| with_writer(&it.to_be_bytes()));
        for _ in 0..100_000 {
            let new = with_writer(&position_between(&low, &high));
            assert!(low < new && new < high && new.len() <= 48, "{low:?} {new:?} {high:?}");
            *if is_rising { &mut low } else { &mut high } = new;
        }
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_new_position_lies_between_its_neighbours(bytes in [0, 1, 2].map(|_| prop::collection::vec(prop::sample::select(&[0_u8, 0, 1, 2, 254, 255, 255]), 0..8))) {
        let [one, other, writer] = bytes.map(|bytes| [bytes, vec![1]].concat());
        let (low, high) = (one.clone().min(other.clone()), one.max(other));
        let middle = [position_between(&low, &high), writer].concat();
        prop_assert!(low == high || low < middle && middle < high);
    }

    #[test]
    fn ranks_have_the_order_of_scores(one: f64, other: f64) {
        prop_assert_eq!(Some(score_rank(one).cmp(&score_rank(other))), one.partial_cmp(&other));
    }
}
