use std::ops::Bound::Unbounded;

use bytes::Bytes;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};

use super::section::{INDEX, below};
use super::*;
use crate::model::collection::{CollectionKind, LIFE};
use crate::model::{Dot, Key, Origin, Stamp, WallTime};
use crate::protocol::conflict::change::Change;
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Read, Storage, Table, rows};

/// One owner on a disk.
struct IndexedDisk {
    store: Memory,
    index: CollectionIndex,
    owner: Key,
    writes: u64,
}

impl IndexedDisk {
    fn new() -> IndexedDisk {
        let mut store = Memory::new(Tables::default());
        IndexedDisk {
            index: CollectionIndex::load(&mut store).unwrap(),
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
        }
        panic!("the reviews do not end: {:?}", self.summary());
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

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_new_position_lies_between_its_neighbours(bytes in [0, 1, 2].map(|_| prop::collection::vec(prop::sample::select(&[0_u8, 1, 2, 255]), 0..5))) {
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
