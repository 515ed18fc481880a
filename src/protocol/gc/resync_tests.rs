use super::answers::judge;
use super::*;
use crate::model::{Causality, DotSet, EditKind, Key};
use crate::model::{Row, Version, WallTime};
use crate::protocol::conflict::history::{self, Transaction};
use crate::storage::Table;
use crate::storage::memory::{Memory, Tables};

const KEY: &str = "k";

fn dot(origin: u64, seq: u64) -> Dot {
    Dot { origin: Origin(origin), seq }
}

fn at(millis: u64) -> Stamp {
    Stamp { millis, counter: 0 }
}

fn version(dot: Dot, stamp: Stamp) -> Version {
    Version {
        stamp,
        dot,
        author_joined: WallTime(0),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: "v".into(),
    }
}

fn key() -> Key {
    Key::from_path(KEY).expect("a test's key")
}

/// Creates a store that holds `row` under the key, with this GC watermark in the key's chunk.
fn store(row: &[Version], gc_watermark: Stamp) -> Memory {
    let mut store = Memory::new(Tables::default());
    let mut batch = Batch::default();
    let (mut log, row) = (rows::ChangeLog::default(), Row { versions: row.to_vec() });
    rows::put_row(&store, &mut log, &mut batch, &key(), &row, &[]).expect("a memory disk does not break");
    rows::put_gc_watermark(&mut batch, rows::chunk(&key()), gc_watermark);
    store.apply(batch).expect("a memory disk does not break");
    store
}

fn fate(store: &Memory, seen: &[Dot], held: &Version) -> ResyncVerdict {
    fate_under(Policy::Lww, store, seen, held)
}

fn fate_under(policy: Policy, store: &Memory, seen: &[Dot], held: &Version) -> ResyncVerdict {
    fate_after(policy, store, seen, &[], held)
}

fn fate_after(
    policy: Policy,
    store: &Memory,
    seen: &[Dot],
    collected: &[Dot],
    held: &Version,
) -> ResyncVerdict {
    let [seen, collected]: [DotSet; 2] = [seen, collected].map(|dots| dots.iter().copied().collect());
    let known = Known { seen: &seen, collected: &collected };
    let replaces = siblings::replaces(held);
    let held =
        HeldVersion { dot: held.dot, key: key(), stamp: held.stamp, tombstone: held.tombstone, replaces };
    judge(store, known, policy, &held).expect("a memory disk does not break")
}

#[test]
fn a_version_stays_if_the_peer_holds_it_too() {
    let held = version(dot(1, 1), at(5));

    assert_eq!(fate(&store(std::slice::from_ref(&held), at(9)), &[held.dot], &held), ResyncVerdict::Keep);
}

#[test]
fn a_version_is_removed_if_the_peer_has_seen_it_and_no_longer_holds_it() {
    let held = version(dot(1, 1), at(5));

    assert_eq!(fate(&store(&[], at(9)), &[held.dot], &held), ResyncVerdict::Remove);
}

#[test]
fn a_version_stays_until_a_later_version_of_the_peer_replaces_it() {
    let (held, later) = (version(dot(1, 1), at(5)), version(dot(2, 1), at(6)));

    assert_eq!(
        fate(&store(std::slice::from_ref(&later), at(0)), &[held.dot, later.dot], &held),
        ResyncVerdict::Keep
    );
}

#[test]
fn a_version_is_removed_if_the_version_that_beats_it_is_garbage_collected_soon() {
    let (held, later) = (version(dot(1, 1), at(5)), version(dot(2, 1), at(6)));
    let deleted = Version { tombstone: true, value: "".into(), ..later.clone() };
    let fate = |later: &Version, collected: &[Dot]| {
        let store = store(std::slice::from_ref(later), at(0));
        fate_after(Policy::Lww, &store, &[held.dot, later.dot], collected, &held)
    };

    assert_eq!(fate(&deleted, &[later.dot]), ResyncVerdict::Remove);
    assert_eq!(fate(&deleted, &[]), ResyncVerdict::Keep);
    assert_eq!(fate(&later, &[later.dot]), ResyncVerdict::Keep);
}

#[test]
fn a_version_stays_if_the_peer_holds_another_one_with_the_same_timestamp() {
    let (held, other) = (version(dot(1, 1), at(5)), version(dot(2, 1), at(5)));

    assert_eq!(
        fate(&store(std::slice::from_ref(&other), at(0)), &[held.dot, other.dot], &held),
        ResyncVerdict::Keep
    );
}

#[test]
fn a_version_that_the_peer_has_not_seen_is_orphaned_unless_it_is_later_than_the_gc_watermark() {
    let held = version(dot(1, 1), at(5));

    assert_eq!(fate(&store(&[], at(4)), &[], &held), ResyncVerdict::Keep);
    assert_eq!(fate(&store(&[], at(5)), &[], &held), ResyncVerdict::Orphan);
}

#[test]
fn a_version_stays_if_it_beats_a_version_that_the_peer_still_holds() {
    let (old, held) = (version(dot(1, 1), at(3)), version(dot(2, 1), at(5)));
    let after_old =
        Version { causality: Causality::Replaces([old.dot].into_iter().collect()), ..held.clone() };
    let store = store(std::slice::from_ref(&old), at(9));

    assert_eq!(fate(&store, &[old.dot], &held), ResyncVerdict::Keep);
    assert_eq!(fate_under(Policy::Counter, &store, &[old.dot], &held), ResyncVerdict::Keep);
    assert_eq!(fate_under(Policy::Siblings, &store, &[old.dot], &after_old), ResyncVerdict::Keep);
    assert_eq!(fate_under(Policy::Siblings, &store, &[old.dot], &held), ResyncVerdict::Orphan);
}

#[test]
fn a_version_that_may_have_arrived_after_a_collection_saves_no_value() {
    let (old, held) = (version(dot(1, 1), at(3)), version(dot(2, 1), at(5)));
    let deleted = Version { tombstone: true, value: "".into(), ..old.clone() };
    let fate_with_evidence = |deleted_at| {
        let mut store = store(std::slice::from_ref(&old), at(9));
        rows::evidence::add(&mut store, rows::evidence::KeyHash::of(&key()), deleted_at)
            .expect("a memory disk does not break");
        fate(&store, &[old.dot], &held)
    };

    assert_eq!(fate(&store(&[deleted], at(9)), &[old.dot], &held), ResyncVerdict::Orphan);
    assert_eq!(fate_with_evidence(at(5)), ResyncVerdict::Orphan);
    assert_eq!(fate_with_evidence(at(4)), ResyncVerdict::Keep);
}

#[test]
fn a_tombstone_that_the_peer_has_not_seen_always_stays() {
    let held = Version { tombstone: true, value: "".into(), ..version(dot(1, 1), at(5)) };

    assert_eq!(fate(&store(&[], at(9)), &[], &held), ResyncVerdict::Keep);
}

#[test]
fn a_corrupt_record_does_not_count_as_a_deleted_version() {
    let held = version(dot(1, 1), at(5));
    let mut store = store(std::slice::from_ref(&held), at(9));
    let mut batch = Batch::default();
    batch.put(Table::Records, key().as_bytes(), b"rot".as_slice());
    store.apply(batch).expect("a memory disk does not break");

    assert_eq!(fate(&store, &[held.dot], &held), ResyncVerdict::Keep);
}

#[test]
fn the_iteration_over_dots_ends() {
    assert_eq!(after(dot(1, 4)), Some(dot(1, 5)));
    assert_eq!(after(dot(1, u64::MAX)), Some(dot(2, 0)));
    assert_eq!(after(dot(u64::MAX, u64::MAX)), None);
}

#[test]
fn a_transaction_is_removed_only_if_the_peer_has_seen_it_and_it_has_no_descendants() {
    let held = version(dot(1, 1), at(5));
    let history = Policy::History(crate::model::Strategy::default());
    let later = |vector: &[Dot]| {
        let transaction = Transaction::read(&held);
        let vector = vector.iter().copied().collect();
        let parents = [transaction.as_parent()];
        let causality = history::transaction::causality(EditKind::Full, &parents, &vector);
        Version { causality, ..version(dot(2, 1), at(7)) }
    };
    let unrelated = version(dot(3, 1), at(7));

    assert_eq!(fate_under(history, &store(&[], at(9)), &[], &held), ResyncVerdict::Keep, "nobody had it");
    assert_eq!(
        fate_under(history, &store(&[later(&[held.dot])], at(9)), &[held.dot], &held),
        ResyncVerdict::Keep
    );
    assert_eq!(
        fate_under(history, &store(&[later(&[])], at(9)), &[held.dot], &held),
        ResyncVerdict::Keep,
        "it is named"
    );
    // A version vector that would be too long omits garbage-collected transactions.
    assert_eq!(fate_under(history, &store(&[unrelated], at(9)), &[held.dot], &held), ResyncVerdict::Remove);
}

#[test]
fn a_later_sibling_does_not_keep_a_replaced_sibling() {
    let (held, later) = (version(dot(1, 1), at(5)), version(dot(2, 1), at(7)));

    assert_eq!(
        fate_under(Policy::Siblings, &store(std::slice::from_ref(&later), at(1)), &[held.dot], &held),
        ResyncVerdict::Remove
    );
}

#[test]
fn a_lost_row_that_the_log_still_contains_does_not_count_as_deleted() {
    let held = version(dot(1, 1), at(5));
    let mut store = store(std::slice::from_ref(&held), at(9));
    let mut batch = Batch::default();
    batch.remove(Table::Records, key().as_bytes());
    store.apply(batch).expect("a memory disk does not break");

    assert_eq!(fate(&store, &[held.dot], &held), ResyncVerdict::Keep);
}
