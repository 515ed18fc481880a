use std::ops::Bound;

use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::model::{
    Causality, ClusterLevel, Dot, Entry, Key, Origin, Policies, Policy, Refusal, Reply, Request, Stamp,
    Strategy as View, Version, WallTime,
};
use crate::storage::engine::Engine;
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Read, Storage, StorageError, Table, backup};
use crate::testing::{Cluster, golden};

const ORIGIN: Origin = Origin(7);

fn key(text: &str) -> Key {
    Key::from_path(text).unwrap()
}

fn version(seq: u64, value: &[u8]) -> Version {
    Version {
        stamp: Stamp { millis: seq, counter: 0 },
        dot: Dot { origin: ORIGIN, seq },
        author_joined: WallTime(1),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: Bytes::copy_from_slice(value),
    }
}

/// The value of a sibling that replaces the first write of `origin`.
fn replacing(origin: Origin, value: &[u8]) -> Vec<u8> {
    [&[0xe2, 0, 1][..], &origin.0.to_be_bytes(), &1_u64.to_be_bytes(), &1_u64.to_be_bytes(), value].concat()
}

/// The rows of the golden backup of format 1.
fn old_store() -> Memory {
    let mut store = Memory::default();
    assert!(
        backup::copy_rows(&mut &golden::read("format-1/alone/backup")[..], &mut store).unwrap().is_format_1
    );
    store
}

fn changed(mut store: Memory, change: impl FnOnce(&Memory, &mut Batch)) -> Memory {
    let mut batch = Batch::default();
    change(&store, &mut batch);
    store.apply(batch).unwrap();
    store
}

fn converted(old: &Memory, policies: Option<&Policies>) -> Result<Memory, StorageError> {
    let mut new = Memory::default();
    convert(old, &mut new, policies, &mut |_| {}).map(|_| new)
}

#[test]
fn a_head_counts_by_the_policy_of_its_key_or_by_the_writes_that_it_names() {
    let (siblings, history) = (Some(Policy::Siblings), Some(Policy::History(View::Fail)));
    let (own, foreign) = (replacing(ORIGIN, b"v"), replacing(Origin(8), b"v"));
    let table: [(&[u8], _, Option<&[u8]>); 10] = [
        (b"\xe2\0\0v", siblings, Some(b"v")),
        (b"\xe2\0\0v", Some(Policy::Lww), Some(b"\xe2\0\0v")),
        (b"\xe2\0\0v", history, Some(b"\xe2\0\0v")),
        (b"\xe2\0\0v", None, None),
        (b"\xe2\0\x01v", siblings, Some(b"\xe2\0\x01v")),
        (b"plain", None, Some(b"plain")),
        (&foreign, Some(Policy::Lww), Some(&foreign)),
        (&own, siblings, Some(b"v")),
        (&own, history, Some(b"v")),
        (&own, Some(Policy::Lww), None),
    ];

    for (value, policy, expected) in table {
        let unpacked = unpack(&key("k"), version(2, value), policy, |origin| origin == ORIGIN);
        assert_eq!(
            unpacked.ok().map(|it| it.version.value).as_deref(),
            expected,
            "{value:?} under {policy:?}"
        );
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn no_value_makes_the_conversion_panic_or_change_a_transaction_id(
        start in prop::sample::select(vec![&b"\xe2\0"[..], b"\xe1\0\0\0\0\0\0\0\0\0", b"\xe1\x01\0\0\0\0\0\0", b"\xe1\x03\0\0\0\0\0\0\0\0"]),
        rest in prop::collection::vec(prop_oneof![3 => Just(0), 2 => Just(1), 1 => any::<u8>()], 0..90),
        policy in prop::sample::select(vec![Policy::Siblings, Policy::History(View::Fail)]),
    ) {
        let old = version(2, &[start, &rest].concat());

        let new = unpack(&key("k"), old.clone(), Some(policy), |_| false).unwrap().version;

        // A version without metadata is hashed as it is.
        prop_assert_eq!(transaction_id(&new), transaction_id(&old));
        prop_assert!(crate::protocol::conflict::validation::is_well_formed(&new));
    }
}

#[test]
fn data_is_refused_without_the_policies_that_it_was_written_with() {
    for policies in [None, Some(&Policies::default())] {
        let error = converted(&old_store(), policies).unwrap_err();

        assert!(matches!(&error, StorageError::Format(text) if text.contains("`policies`")), "{error}");
    }
}

#[test]
fn the_state_of_garbage_collection_and_orphaned_versions_are_converted() {
    let (orphan, watermark) = (key("siblings/orphan"), Stamp { millis: 5, counter: 6 });
    let old = changed(old_store(), |_, batch| {
        rows::put_runs(batch, Table::Collected, ORIGIN, &[(1, 3)]);
        rows::put_gc_watermark(batch, 9, watermark);
        rows::put_orphan(
            batch,
            &Entry { key: orphan.clone(), version: version(4, &replacing(ORIGIN, b"lost")) },
        );
        rows::put_filling(batch, true);
    });

    let new = converted(&old, Some(&golden::policies())).unwrap();

    assert_eq!(rows::runs(&new, Table::Collected, ORIGIN).unwrap(), [(1, 3)]);
    assert_eq!(rows::gc_watermarks(&new).unwrap(), [(9, watermark)]);
    assert_eq!(rows::dot_set(&new, Table::Seen).unwrap(), rows::dot_set(&old, Table::Seen).unwrap());
    assert!(rows::is_filling(&new).unwrap());
    let causality = Causality::Replaces([Dot { origin: ORIGIN, seq: 1 }].into_iter().collect());
    let expected = Entry { key: orphan, version: Version { causality, ..version(4, b"lost") } };
    assert_eq!(rows::orphans(&new, None, 9).unwrap(), [(expected.version.dot, Some(expected))]);
    let candidates = |store: &Memory| rows::gc_candidates(store, None, usize::MAX).unwrap();
    assert_eq!(candidates(&new), candidates(&old));
}

#[test]
fn a_corrupt_version_goes_to_quarantine_and_its_siblings_stay() {
    let (plain, siblings) = (key("plain/1"), key("siblings/concurrent"));
    let intact = converted(&old_store(), Some(&golden::policies())).unwrap();
    let versions = |store: &Memory, key| rows::record(store, key).unwrap().versions().to_vec();
    let lost = [versions(&intact, &plain)[0].dot, versions(&intact, &siblings)[0].dot];
    let old = changed(old_store(), |store, batch| {
        for (table, place) in [
            (Table::Records, plain.as_bytes().to_vec()),
            (Table::Versions, rows::place_apart(&siblings, lost[1])),
        ] {
            let mut row = store.get(table, &place).unwrap().unwrap();
            *row.last_mut().unwrap() ^= 1;
            batch.put(table, place, row);
        }
    });

    let new = converted(&old, Some(&golden::policies())).unwrap();

    assert_eq!(rows::record(&new, &plain).unwrap(), Record::Corrupt);
    assert_eq!(versions(&new, &siblings), versions(&intact, &siblings)[1..]);
    let seen = rows::dot_set(&new, Table::Seen).unwrap();
    for (key, dot) in [&plain, &siblings].into_iter().zip(lost) {
        assert_eq!(rows::quarantined_dots(&new, key).unwrap(), [dot]);
        assert!(!seen.contains(dot), "peers must send it again");
    }
}

#[test]
fn a_backup_of_format_1_is_never_restored_as_it_is() {
    let error =
        backup::restore(&mut &golden::read("format-1/alone/backup")[..], &mut Memory::default()).unwrap_err();

    assert!(error.to_string().contains("format 1"), "{error}");
}

/// The rows of a golden data directory after its conversion.
fn converted_disk(node: &str) -> Tables {
    let folder = tempfile::tempdir().unwrap();
    golden::unpack(node, folder.path());
    Engine::convert(folder.path(), &golden::policies(), |_| {}).unwrap().unwrap();
    let (engine, mut tables) = (Engine::open(folder.path()).unwrap(), Tables::default());
    for table in Table::ALL {
        tables
            .rows_mut(table)
            .extend(engine.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).unwrap());
    }
    tables
}

#[test]
fn members_that_convert_different_data_merge_it_as_their_release_did() {
    let mut cluster = Cluster::with_policies("a b", 1, golden::policies());
    for name in ['a', 'b'] {
        cluster.crash(name);
        cluster.replace_disk(name, converted_disk(&format!("format-1/pair/{name}")));
    }
    cluster.add('c');
    ['a', 'b', 'c'].into_iter().for_each(|name| cluster.start(name));
    cluster.settle();

    let merged: serde_json::Value =
        serde_json::from_slice(&golden::read("format-1/pair/merged.json")).unwrap();
    // The clocks of this cluster are decades before the deadlines.
    for (name, shown) in merged.as_object().unwrap().iter().filter(|(name, _)| !name.contains("expired")) {
        for node in ['a', 'b', 'c'] {
            let found = match cluster.ask(node, Request::Get { key: key(name) }) {
                Reply::Value(version) => version.into_iter().collect(),
                Reply::Siblings { live, .. } => live,
                Reply::Refused(Refusal::Heads { .. }) if shown["status"] == 409 => continue,
                other => panic!("{name}: {other:?}"),
            };
            match &found[..] {
                [] => assert_eq!(shown["status"], 404, "{name}"),
                [one] => assert_eq!(shown["bytes"], serde_json::json!(one.value[..]), "{name}"),
                several => assert_eq!(shown["siblings"].as_array().unwrap().len(), several.len(), "{name}"),
            }
        }
    }
    assert_eq!(cluster.node('c').cluster_level(), ClusterLevel::LATEST);
    assert_eq!(cluster.node('c').membership().quorum().others().filter(|(_, counts)| *counts).count(), 2);
}
