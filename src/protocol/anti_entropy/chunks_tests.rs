//! The digests always match the rows, whatever happens to the rows.

use std::time::Duration;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::model::{Dot, NodeId, Now, Origin, Row, Stamp, WallTime};
use crate::protocol::replica::Replica;
use crate::storage::memory::Memory;
use crate::storage::rows::Identity;
use crate::storage::{Read, Storage, Table};

fn secret() -> FingerprintKey {
    FingerprintKey::new(b"sesame")
}

/// Keys in random order. Every third one starts a chunk.
fn keys() -> Vec<Key> {
    let all = (0..4000).map(|number| Key::from_path(&format!("k/{number}")).unwrap());
    let (cuts, plain): (Vec<Key>, Vec<Key>) = all.partition(|key| secret().is_boundary(key));
    assert!(cuts.len() >= 8, "one key in 256 is a cut");
    cuts.into_iter().take(8).chain(plain.into_iter().step_by(97).take(16)).collect()
}

#[derive(Clone, Debug)]
enum Step {
    /// The versions of a key: each one may be a tombstone or have a deadline.
    Set(usize, Vec<(u64, bool, Option<u64>)>),
    Rot(usize),
    Restart,
}

fn steps() -> impl Strategy<Value = Step> {
    let versions = vec((1_u64..50, any::<bool>(), proptest::option::of(1_u64..9)), 0..3);
    prop_oneof![
        8 => (0..24_usize, versions).prop_map(|(key, versions)| Step::Set(key, versions)),
        1 => (0..24_usize).prop_map(Step::Rot),
        1 => Just(Step::Restart),
    ]
}

fn row(versions: Vec<(u64, bool, Option<u64>)>) -> Row {
    let version = |(seq, tombstone, deadline): (u64, bool, Option<u64>)| Version {
        stamp: Stamp { millis: seq, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone,
        expires_at: deadline.filter(|_| !tombstone).map(WallTime),
        content_type: "a/b".into(),
        value: if tombstone { Bytes::new() } else { Bytes::from(seq.to_string()) },
    };
    let mut row = Row { versions: versions.into_iter().map(version).collect() };
    row.versions.sort_by_key(|version| version.dot);
    row.versions.dedup_by_key(|version| version.dot);
    row
}

fn open(store: &Memory) -> Replica {
    let id = NodeId::new("a").unwrap();
    let identity = Identity::first(id, WallTime(1));
    Replica::load(store, &identity, secret(), Duration::from_secs(60), Now::default()).unwrap()
}

fn persist(store: &mut Memory, replica: &mut Replica) {
    let mut batch = Batch::default();
    replica.save(&mut batch);
    store.apply(batch).unwrap();
    store.persist().unwrap();
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn the_digests_match_the_rows_after_any_changes(steps in vec(steps(), 1..60)) {
        let keys = keys();
        let mut store = Memory::default();
        let mut replica = open(&store);
        for step in steps {
            match step {
                Step::Set(key, versions) => {
                    let before = rows::record(&store, &keys[key]).unwrap();
                    prop_assert!(before.is_sound() || store.get(Table::Records, keys[key].as_bytes()).unwrap().is_none());
                    replica.set_row(&mut store, &keys[key], &row(versions), before.versions()).unwrap();
                }
                Step::Rot(key) => {
                    let Some(mut bytes) = store.get(Table::Records, keys[key].as_bytes()).unwrap() else { continue };
                    let last = bytes.len() - 1;
                    bytes[last] ^= 1;
                    let mut batch = Batch::default();
                    batch.put(Table::Records, keys[key].as_bytes(), bytes);
                    store.apply(batch).unwrap();
                    prop_assert!(replica.quarantine(&mut store, &keys[key]).unwrap());
                }
                Step::Restart => {
                    persist(&mut store, &mut replica);
                    replica = open(&store);
                }
            }
        }
        persist(&mut store, &mut replica);

        prop_assert_eq!(judge(&store, &secret()).unwrap(), None);
    }

    #[test]
    fn the_digest_of_a_range_matches_its_rows(from in 0..4000_u32, to in 0..4000_u32, is_cut in any::<bool>()) {
        let keys = keys();
        let mut store = Memory::default();
        let mut replica = open(&store);
        for (number, key) in (1..).zip(&keys) {
            replica.set_row(&mut store, key, &row(vec![(number, number % 3 == 0, None)]), &[]).unwrap();
        }
        let from = if is_cut { keys[0].as_bytes().to_vec() } else { format!("k/{from}").into() };
        let range = KeyRange { from, to: Some(format!("k/{to}").into()) };

        let digest = replica.chunks().range_digest(&store, &range, &mut 0).unwrap();

        prop_assert!(digest.agrees(&count(&store, &secret(), &range).unwrap().digest));
    }
}

#[test]
fn missing_corrupt_or_foreign_digests_are_computed_again_at_the_start() {
    let mut store = Memory::default();
    let mut replica = open(&store);
    for (number, key) in (1..).zip(&keys()) {
        replica.set_row(&mut store, key, &row(vec![(number, false, None)]), &[]).unwrap();
    }
    persist(&mut store, &mut replica);
    let root = *replica.chunks().root();

    let other = Chunks::load(&store, FingerprintKey::new(b"other")).unwrap();
    assert_eq!(other.root().live.count, root.live.count);
    assert_ne!(other.root().live.sum, root.live.sum);

    let mut tables = store.power_loss();
    tables.rows_mut(Table::Chunks).values_mut().for_each(|row| row[20] ^= 1);
    let mut store = Memory::new(tables);
    let mut replica = open(&store);
    assert_eq!(replica.chunks().root(), &root);
    persist(&mut store, &mut replica);
    assert_eq!(judge(&store, &secret()).unwrap(), None);
}

#[test]
fn the_check_finds_an_outdated_digest() {
    let mut store = Memory::default();
    let mut replica = open(&store);
    let key = &keys()[12];
    replica.set_row(&mut store, key, &row(vec![(1, false, None)]), &[]).unwrap();
    persist(&mut store, &mut replica);
    assert_eq!(judge(&store, &secret()).unwrap(), None);

    let mut batch = Batch::default();
    batch.remove(Table::Records, key.as_bytes());
    store.apply(batch).unwrap();

    let found = judge(&store, &secret()).unwrap().expect("the row is gone, and the sum still has it");
    assert!(found.contains("but its rows give"), "{found}");
}

#[test]
fn the_range_of_a_prefix_contains_exactly_its_keys() {
    assert_eq!(KeyRange::prefix(b"a/"), KeyRange { from: b"a/".to_vec(), to: Some(b"a0".to_vec()) });
    assert_eq!(KeyRange::prefix(b"a\xff").to, Some(b"b".to_vec()));
    assert_eq!(KeyRange::prefix(b"\xff\xff").to, None);
    assert_eq!(KeyRange::prefix(b""), KeyRange::all());
    let key = Key::from_path("a").unwrap();
    assert!(KeyRange::one(&key).contains(b"a") && !KeyRange::one(&key).contains(b"a/b"));
}

#[test]
fn a_split_reads_no_large_value_that_was_written_or_scrubbed() {
    for is_restarted in [false, true] {
        let (mut store, large) = (Memory::default(), Key::from_path("large").unwrap());
        let (mut replica, mut value) = (open(&store), row(vec![(1, false, Some(5))]));
        value.versions[0].value = vec![7; 100_000].into();
        replica.set_row(&mut store, &large, &value, &[]).unwrap();
        if is_restarted {
            persist(&mut store, &mut replica);
            replica = open(&store);
            replica.chunks_mut().scrub(&store, &[]).unwrap();
        }
        let place = rows::place_of_value(&store, &large).unwrap().unwrap();
        let body = |value| {
            Batch::from_iter([crate::storage::RowChange { table: Table::Bodies, key: &place, value }])
        };

        store.apply(body(None)).unwrap();
        replica.set_row(&mut store, &keys()[0], &row(vec![(2, false, None)]), &[]).unwrap();
        store.apply(body(Some(&value.versions[0].value[..]))).unwrap();

        persist(&mut store, &mut replica);
        assert_eq!((replica.chunks().len(), judge(&store, &secret()).unwrap()), (2, None));
    }
}
