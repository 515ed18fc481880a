use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::model::{Dot, Origin, Policies, Policy, Retired, Row, Stamp, Version, WallTime};
use crate::storage::memory::Memory;
use crate::storage::{Batch, Storage};

const WIDE: StepBounds = StepBounds { keys_max: 1000, bytes_max: 1 << 30 };

/// A store that merges versions as a node does: the later timestamp wins, and every dot is marked as seen.
struct Disk {
    store: Memory,
    seen: DotSet,
    log: ChangeLog,
}

impl Disk {
    fn new(boot: u64) -> Disk {
        let (mut log, mut batch) = (ChangeLog::default(), Batch::default());
        log.begin_boot(boot, &mut batch);
        let mut disk = Disk { store: Memory::default(), seen: DotSet::default(), log };
        disk.store.apply(batch).unwrap();
        disk.store.persist().unwrap();
        disk
    }

    fn take(&mut self, key: &str, millis: u64, dot: Dot) {
        let key = Key::from_path(key).unwrap();
        let version = Version {
            stamp: Stamp { millis, counter: 0 },
            dot,
            author_joined: WallTime(1),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: "text/plain".into(),
            value: Bytes::from(millis.to_string()),
        };
        let mut batch = Batch::default();
        let current = rows::record(&self.store, &key).unwrap();
        if current.versions().iter().all(|current| current.stamp < version.stamp) {
            let row = Row::one(version);
            rows::put_row(&self.store, &mut self.log, &mut batch, &key, &row, current.versions()).unwrap();
        }
        self.seen.insert(dot);
        rows::put_runs(&mut batch, Table::Seen, dot.origin, self.seen.runs(dot.origin));
        if self.seen.count().is_multiple_of(4) {
            rows::put_checkpoint(&mut batch, self.log.end(), &self.seen);
        }
        self.log.save(&mut batch);
        self.store.apply(batch).unwrap();
        self.store.persist().unwrap();
    }

    /// Garbage-collects at everything that the disk has seen.
    fn collect(&mut self) {
        let mut batch = Batch::default();
        for origin in self.seen.origins() {
            rows::put_runs(&mut batch, Table::Collected, origin, self.seen.runs(origin));
        }
        self.store.apply(batch).unwrap();
    }

    fn step(&self, cursor: &ChangeCursor, bounds: StepBounds) -> ChangeStep {
        match look(&self.store, cursor, bounds).unwrap() {
            Look::Step(step) => step,
            other => panic!("{other:?} for {cursor:?}"),
        }
    }

    fn records(&self) -> BTreeMap<Key, Record> {
        let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
        rows::records(&self.store, all, usize::MAX, false).unwrap().into_iter().collect()
    }
}

fn dot(origin: u64, seq: u64) -> Dot {
    Dot { origin: Origin(origin), seq }
}

fn names(step: &ChangeStep) -> Vec<String> {
    step.changes.iter().map(|(key, _)| key.to_string()).collect()
}

#[test]
fn a_client_is_told_what_it_has_not_heard_and_then_nothing() {
    let mut disk = Disk::new(1);
    disk.take("a", 1, dot(1, 1));
    disk.take("b", 2, dot(1, 2));
    let first = disk.step(&ChangeCursor::default(), WIDE);
    disk.take("a", 3, dot(1, 3));

    let second = disk.step(&first.cursor, WIDE);
    let third = disk.step(&second.cursor, WIDE);

    assert_eq!((names(&first), first.is_whole), (vec!["a".into(), "b".into()], true));
    assert_eq!(names(&second), ["a"]);
    assert_eq!((names(&third), third.is_whole), (vec![], true));
}

#[test]
fn a_cursor_of_a_node_that_has_seen_more_waits() {
    let (mut one, mut other) = (Disk::new(1), Disk::new(2));
    one.take("b", 2, dot(2, 1));
    other.take("a", 1, dot(1, 1));
    let cursor = one.step(&ChangeCursor::default(), WIDE).cursor;

    assert_eq!(look(&other.store, &cursor, WIDE).unwrap(), Look::Behind);

    other.take("b", 2, dot(2, 1));
    assert_eq!(names(&other.step(&cursor, WIDE)), ["a"]);
}

#[test]
fn a_cursor_of_a_node_with_thousands_of_origins_is_short_and_good_at_that_node_alone() {
    let (mut one, mut other) = (Disk::new(1), Disk::new(2));
    for origin in 1..2000 {
        one.take("k", origin, dot(origin, 1));
        other.take("k", origin, dot(origin, 1));
    }
    let cursor = one.step(&ChangeCursor::default(), WIDE).cursor;
    one.take("l", 1, dot(1, 2));

    assert!(encode(&cursor).len() < 100);
    assert_eq!(names(&one.step(&cursor, WIDE)), ["l"]);
    assert_eq!(look(&other.store, &cursor, WIDE).unwrap(), Look::Behind);
    one.collect();
    assert_eq!(look(&one.store, &decode(&encode(&cursor)).unwrap(), WIDE).unwrap(), Look::Lost);
}

#[test]
fn only_a_client_that_may_have_missed_a_collected_version_starts_over() {
    let one = StepBounds { keys_max: 1, ..WIDE };
    let mut disk = Disk::new(1);
    for seq in 1..=4 {
        disk.take(&format!("k{seq}"), seq, dot(1, seq));
    }
    disk.collect();
    let (early, paused) = (disk.step(&ChangeCursor::default(), one).cursor, now(&disk.store).unwrap());
    disk.take("k1", 9, dot(1, 5));
    // The node had seen the new version at this step, but the client has not received it.
    let midway = decode(&encode(&disk.step(&early, one).cursor)).unwrap();
    let (current, fresh) = (disk.step(&paused, WIDE).cursor, disk.step(&ChangeCursor::default(), one).cursor);

    disk.collect();

    for cursor in [early, paused, midway] {
        assert_eq!(look(&disk.store, &cursor, WIDE).unwrap(), Look::Lost, "{cursor:?}");
    }
    assert!(disk.step(&current, WIDE).changes.is_empty());
    assert_eq!(names(&disk.step(&fresh, WIDE)), ["k3", "k4", "k1"]);
}

#[test]
fn what_is_no_cursor_is_not_read() {
    assert_eq!(decode(&[]), None);
    assert_eq!(decode(&[FORMAT, 1]), None);
    assert_eq!(decode(&[FORMAT + 1]), None);
    assert_eq!(decode(&[FORMAT_DOTS, 1]), None);
    assert_eq!(decode(&[FORMAT_DOTS]), Some(ChangeCursor::default()), "it names no dots");
    let cursor = encode(&ChangeCursor::default());
    assert_eq!(decode(&cursor), Some(ChangeCursor::default()));
    assert_eq!(decode(&[&cursor[..], &[0, 0, 0, 0, 0, 0, 0, 1, 1][..], &[0xff; 30]].concat()), None);
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// Two nodes receive the same versions in different orders. A client reads the changes in small steps and
    /// switches between the nodes. It never receives an older state of a key after a newer one, and in the end it has
    /// the same data as both nodes.
    #[test]
    fn what_a_client_was_told_is_what_is_there(
        takes in prop::collection::vec((0..6_u8, 1..50_u64, 1..4_u64, 1..12_u64, 0..4_u8), 1..60),
        keys_max in 1..5_usize,
    ) {
        let mut disks = [Disk::new(1), Disk::new(2)];
        let mut cursor = ChangeCursor::default();
        let mut told: BTreeMap<Key, Record> = BTreeMap::new();
        let mut hear = |disk: &Disk, cursor: &mut ChangeCursor| {
            let bounds = StepBounds { keys_max, bytes_max: 1 << 20 };
            let Look::Step(step) = look(&disk.store, cursor, bounds).unwrap() else { return Ok(false) };
            for (key, record) in step.changes {
                let stamp = |record: &Record| record.versions().iter().map(|version| version.stamp).max();
                let before = told.get(&key).map(stamp);
                prop_assert!(before.is_none_or(|before| before <= stamp(&record)), "{key} went back");
                told.insert(key, record);
            }
            *cursor = decode(&encode(&step.cursor)).unwrap();
            prop_assert_eq!(cursor.clone(), step.cursor);
            Ok(step.is_whole)
        };
        let mut late = Vec::new();
        for (key, millis, origin, seq, choice) in takes {
            let (at, dot) = (usize::from(choice & 1), dot(origin, seq));
            if disks.iter().any(|disk| disk.seen.contains(dot)) {
                continue;
            }
            // Every write gets a different timestamp, because no two versions may be equal in the order.
            let (key, millis) = (format!("k{key}"), millis * 1000 + origin * 100 + seq);
            disks[at].take(&key, millis, dot);
            late.push((1 - at, key, millis, dot));
            if choice & 2 > 0 {
                hear(&disks[at], &mut cursor)?;
                let (at, key, millis, dot) = late.remove(late.len() / 2);
                disks[at].take(&key, millis, dot);
            }
        }
        for (at, key, millis, dot) in late {
            disks[at].take(&key, millis, dot);
        }
        while !hear(&disks[0], &mut cursor)? {}

        prop_assert_eq!(told, disks[0].records());
    }
}

#[test]
fn a_client_that_moves_between_nodes_receives_a_late_transaction_once() {
    let dot = |seq| Dot { origin: Origin(1), seq };
    let (mut a, mut b) = (Disk::new(1), Disk::new(2));
    for seq in 1..=9 {
        a.take(&format!("k{seq}"), seq, dot(seq));
        b.take(&format!("k{seq}"), seq, dot(seq));
    }
    let mut cursor = a.step(&ChangeCursor::default(), WIDE).cursor;
    rows::late::add(&mut b.store, &DotSet::from_iter([dot(2)])).unwrap();
    let mut keys_at = |disk: &Disk| {
        let step = disk.step(&cursor, WIDE);
        cursor = decode(&encode(&step.cursor)).unwrap();
        step.changes.iter().map(|(key, _)| key.to_string()).collect::<Vec<_>>()
    };

    assert_eq!([&b, &a, &b].map(&mut keys_at), [vec!["k2"], vec![], vec![]]);
}

/// A disk with the keys `h/1` and `k` of a retired origin.
fn retired_disk(boot: u64, has_copied: bool) -> Disk {
    let (mut disk, mut batch) = (Disk::new(boot), Batch::default());
    disk.take("h/1", 1, Dot { origin: Origin(1), seq: 1 });
    disk.take("k", 2, Dot { origin: Origin(1), seq: 2 });
    rows::put_retired(&mut batch, Table::Seen, Retired { below: 1, digest: 7 });
    if has_copied {
        let policies =
            Policies::new([(b"h/".to_vec(), Policy::from_names("history", None).unwrap())]).unwrap();
        rows::late::CopiedHistories::put(&mut batch, disk.log.position(2), 1, &policies);
    }
    disk.store.apply(batch).unwrap();
    disk
}

#[test]
fn a_client_receives_the_copied_histories_of_a_node_once_with_a_cursor_that_every_release_reads() {
    let (a, b, c) = (retired_disk(1, false), retired_disk(2, true), retired_disk(3, true));
    let mut cursor = now(&a.store).unwrap();
    let mut keys_at = |disk: &Disk| {
        let step = disk.step(&cursor, WIDE);
        let bytes = encode(&step.cursor);
        assert_eq!(bytes[0], FORMAT);
        cursor = decode(&bytes).unwrap();
        step.changes.iter().map(|(key, _)| key.to_string()).collect::<String>()
    };

    assert_eq!([&b, &a, &c, &b, &c].map(&mut keys_at), ["h/1", "", "h/1", "", ""]);
}

#[test]
fn a_cursor_names_a_bounded_number_of_copies() {
    let visit = |cursor, boot| retired_disk(boot, true).step(&cursor, WIDE).cursor;

    let cursor = (1..100).fold(ChangeCursor::default(), visit);

    assert_eq!(cursor.known.unwrap().late.count(), 32);
}

#[test]
fn a_cursor_with_late_transactions_in_front_is_read() {
    let late = DotSet::from_iter([Dot { origin: Origin(1), seq: 1 }]);
    let rest = encode(&now(&retired_disk(1, false).store).unwrap());

    let cursor = decode(&[vec![FORMAT_LATE], encode_sized(&late), rest].concat()).unwrap();

    assert_eq!(cursor.known.unwrap().late, late);
}

#[test]
fn a_recall_makes_a_client_start_over_once() {
    let mut disk = Disk::new(1);
    disk.take("k", 2, Dot { origin: Origin(1), seq: 1 });
    let before = disk.step(&ChangeCursor::default(), WIDE).cursor;

    disk.take("k", 1, Dot { origin: Origin(2), seq: Dot::SEQ_MAX });

    assert_eq!(look(&disk.store, &before, WIDE).unwrap(), Look::Lost);
    let again = decode(&encode(&disk.step(&ChangeCursor::default(), WIDE).cursor)).unwrap();
    assert_eq!(disk.step(&again, WIDE).changes, []);
    assert_eq!(disk.step(&now(&disk.store).unwrap(), WIDE).changes, []);
}

/// The keys of all steps from a cursor to the end, and the most rows that one step has read.
fn follow(
    disk: &Disk,
    cursor: &mut ChangeCursor,
    bounds: StepBounds,
    keys: FollowedKeys<'_>,
) -> (Vec<Key>, usize) {
    let (mut found, mut rows_max) = (Vec::new(), 0);
    loop {
        let read = |disk: &dyn Read| look_at(disk, cursor, bounds, keys).unwrap();
        let (Look::Step(step), rows) = crate::testing::counted_reads::count_rows(&disk.store, read) else {
            panic!("the cursor is valid");
        };
        found.extend(step.changes.into_iter().map(|(key, _)| key));
        (*cursor, rows_max) = (step.cursor, rows_max.max(rows));
        if step.is_whole {
            return (found, rows_max);
        }
    }
}

#[test]
fn a_small_prefix_costs_its_own_keys_and_a_step_passes_a_bounded_number_of_others() {
    let mut disk = Disk::new(1);
    let start = now(&disk.store).unwrap();
    for seq in 1..=2000 {
        let prefix =
            [(1000, "few"), (10, "many"), (1, "rest")].iter().find(|(every, _)| seq % every == 0).unwrap().1;
        disk.take(&format!("{prefix}/{seq}"), seq, Dot { origin: Origin(1), seq });
    }
    let of = |prefix: &[u8], passed_max| {
        let (keys, rows) =
            follow(&disk, &mut start.clone(), WIDE, FollowedKeys { prefix, passed_max, has_records: true });
        (keys.len(), rows)
    };
    assert!(matches!(of(b"few/", 10_000), (2, ..40)), "{:?}", of(b"few/", 10_000));
    assert!(matches!(of(b"many/", 100), (198, ..300)), "{:?}", of(b"many/", 100));
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn the_changes_of_a_prefix_are_those_of_all_keys_without_the_others(
        rounds in prop::collection::vec(prop::collection::vec(0_u8..100, 0..90), 1..4),
        keys_max in 1_usize..5,
        passed_max in 1_usize..100,
    ) {
        let (mut disk, mut seq) = (Disk::new(1), 0);
        let (mut own, mut all) = (ChangeCursor::default(), ChangeCursor::default());
        for round in rounds {
            for number in round {
                seq += 1;
                disk.take(&format!("k{number:02}"), seq, Dot { origin: Origin(1), seq });
            }
            let mut expected = follow(&disk, &mut all, WIDE, FollowedKeys::ALL).0;
            expected.retain(|key| key.as_bytes().starts_with(b"k3"));
            let keys = FollowedKeys { prefix: b"k3", passed_max, has_records: true };
            let is_first_pass = own == ChangeCursor::default();
            let mut found = follow(&disk, &mut own, StepBounds { keys_max, ..WIDE }, keys).0;
            // Only the client with small steps may get this pass in key order.
            if is_first_pass {
                found.sort();
                expected.sort();
            }
            prop_assert_eq!(found, expected);
            prop_assert_eq!(&own, &all);
        }
    }
}

#[test]
fn a_client_adopts_only_the_cursor_that_it_would_get_itself() {
    let mut disk = Disk::new(1);
    let mut other = Disk::new(2);
    disk.take("a", 1, dot(1, 1));
    other.take("a", 1, dot(1, 1));
    let own = now(&disk.store).unwrap();
    disk.take("b", 2, dot(1, 2));
    disk.take("c", 3, dot(1, 3));
    let later = disk.step(&own, WIDE).cursor;
    let midway = disk.step(&own, StepBounds { keys_max: 1, ..WIDE }).cursor;
    let changed = |change: fn(&mut KnownChanges)| {
        let mut cursor = own.clone();
        change(cursor.known.as_mut().unwrap());
        cursor
    };

    assert!(own.may_adopt(&later));
    assert!(!later.may_adopt(&own) && !own.may_adopt(&midway) && !midway.may_adopt(&later));
    let unfit = [
        now(&other.store).unwrap(),
        ChangeCursor { known: None, ..own.clone() },
        changed(|known| known.told = DotSet::default()),
        changed(|known| known.late = known.told.clone()),
        changed(|known| {
            known.told.insert(dot(2, 1));
            known.maybe.insert(dot(2, 1));
        }),
    ];
    for cursor in unfit {
        assert!(!cursor.may_adopt(&later), "{cursor:?}");
    }
}

/// A disk whose log is long enough for a first pass in key order. Its keys `k000` and so on were written in another order.
fn large_disk(boot: u64, keys: u64) -> Disk {
    let mut disk = Disk::new(boot);
    let mut batch = Batch::default();
    batch.put(Table::Meta, "log-end", key_pass::LOG_PLACES_MIN.to_be_bytes());
    disk.store.apply(batch).unwrap();
    disk.log = ChangeLog::load(&disk.store).unwrap();
    for seq in 1..=keys {
        disk.take(&format!("k{:03}", seq * 37 % keys), seq, dot(1, seq));
    }
    disk
}

#[test]
fn the_first_pass_over_a_large_store_visits_each_block_once() {
    let disk = large_disk(1, 400);
    let mut cursor = ChangeCursor::default();

    let (keys, _) = follow(&disk, &mut cursor, StepBounds { keys_max: 30, ..WIDE }, FollowedKeys::ALL);

    let block = |key: &Key| key.as_bytes()[..3].to_vec();
    assert_eq!((keys.len(), keys.chunk_by(|one, other| block(one) == block(other)).count()), (400, 40));
    assert_eq!(cursor, now(&disk.store).unwrap());
}

#[test]
fn a_small_prefix_of_a_large_store_takes_one_step() {
    let disk = large_disk(1, 100);
    let keys = FollowedKeys { prefix: b"k05", ..FollowedKeys::ALL };

    let Look::Step(step) = look_at(&disk.store, &ChangeCursor::default(), WIDE, keys).unwrap() else {
        panic!()
    };

    assert_eq!((step.changes.len(), step.is_whole), (10, true));
}

#[test]
fn a_first_pass_in_key_order_begins_again_at_another_node_and_beside_a_corrupt_record() {
    let few = StepBounds { keys_max: 7, ..WIDE };
    let midway = large_disk(1, 50).step(&ChangeCursor::default(), few).cursor;
    let mut damaged = large_disk(1, 50);
    let mut batch = Batch::default();
    batch.put(Table::Records, "k008", "damage");
    damaged.store.apply(batch).unwrap();

    for disk in [large_disk(2, 50), damaged] {
        assert_eq!(follow(&disk, &mut midway.clone(), few, FollowedKeys::ALL).0.len(), 50);
    }
    assert_eq!(look(&large_disk(1, 49).store, &midway, few).unwrap(), Look::Behind, "a restored disk");
}

#[test]
fn a_first_pass_in_key_order_ends_with_a_reset_if_a_later_version_is_collected() {
    let few = StepBounds { keys_max: 7, ..WIDE };
    let mut disk = large_disk(1, 50);
    let first = disk.step(&ChangeCursor::default(), few).cursor;
    disk.collect();
    disk.take("k000", 51, dot(1, 51));
    let second = disk.step(&first, few);
    assert_eq!(names(&second)[0], "k007");

    disk.collect();

    assert_eq!(look(&disk.store, &second.cursor, few).unwrap(), Look::Lost);
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(128))]

    /// The writes between two steps also hit the key at which the pass stands.
    #[test]
    fn a_first_pass_in_key_order_brings_the_latest_state_of_each_key_and_none_twice(
        rounds in prop::collection::vec(prop::collection::vec(0_u8..45, 0..12), 0..20),
        keys_max in 1_usize..40,
        bytes_max in 1_usize..5000,
        prefix in prop::sample::select(vec!["", "k01", "k04"]),
    ) {
        let mut disk = large_disk(1, 40);
        let keys = FollowedKeys { prefix: prefix.as_bytes(), passed_max: 12, has_records: true };
        let mut cursor = ChangeCursor::default();
        let mut told = BTreeMap::new();
        let mut rounds = rounds.into_iter();
        let mut seq = 40;
        loop {
            let look = look_at(&disk.store, &cursor, StepBounds { keys_max, bytes_max }, keys).unwrap();
            let Look::Step(step) = look else { panic!("{look:?}") };
            prop_assert!(step.changes.len() <= keys_max);
            for (key, record) in step.changes {
                prop_assert_ne!(told.insert(key, record.clone()), Some(record));
            }
            cursor = decode(&encode(&step.cursor)).unwrap();
            if step.is_whole {
                break;
            }
            for number in rounds.next().unwrap_or_default() {
                seq += 1;
                disk.take(&format!("k{number:03}"), seq, dot(1, seq));
            }
        }

        let mut expected = disk.records();
        expected.retain(|key, _| key.as_bytes().starts_with(keys.prefix));
        prop_assert_eq!(told, expected);
    }
}

fn look(store: &dyn Read, cursor: &ChangeCursor, bounds: StepBounds) -> Result<Look, StorageError> {
    look_at(store, cursor, bounds, FollowedKeys::ALL)
}
