//! Properties of a session: both ends converge, nothing gets lost, and equal fingerprints mean equal rows.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use proptest::collection::btree_map;
use proptest::prelude::*;

use super::*;
use crate::model::{Dot, NodeId, Now, Origin, Row as Record, Stamp, WallTime};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::anti_entropy::sync_message;
use crate::protocol::conflict::order;
use crate::protocol::replica::{Merged, Replica};
use crate::storage::memory::Memory;
use crate::storage::rows::Identity;

const NOW: Now = Now { mono: crate::model::Instant(Duration::ZERO), wall: WallTime(1_000_000) };
const BYTE_BUDGET: usize = 1 << 20;

/// A version's stamp in milliseconds, its origin, and whether it is a tombstone.
type Written = (u64, u64, bool);
/// Versions by key number.
type Rows = BTreeMap<u16, Written>;

struct End {
    store: Memory,
    replica: Replica,
    reconciler: Reconciler,
    budget: Budget,
}

fn key(number: u16) -> Key {
    Key::from_path(&format!("room-{}/box-{number}", number % 7)).unwrap()
}

fn version(written: Written, number: u16) -> Version {
    let (millis, origin, tombstone) = written;
    Version {
        stamp: Stamp { millis, counter: 0 },
        dot: Dot { origin: Origin(origin), seq: u64::from(number) * 100 + millis },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone,
        expires_at: None,
        content_type: if tombstone { String::new() } else { "a/b".into() },
        value: if tombstone { Bytes::new() } else { Bytes::from_static(b"v") },
    }
}

fn end(rows: &Rows, with_tombstones: bool, is_dry: bool) -> End {
    let mut store = Memory::default();
    let identity = Identity {
        id: NodeId::new("a").unwrap(),
        boot_count: 1,
        joined: WallTime(1),
        high_water: Stamp::default(),
        quorum: Default::default(),
    };
    let mut replica =
        Replica::load(&store, &identity, FingerprintKey::new(b""), Duration::from_secs(60), NOW).unwrap();
    for (number, written) in rows {
        let row = Record::one(version(*written, *number));
        replica.set_row(&mut store, &key(*number), &row, &[]).unwrap();
    }
    let budget = Budget { bytes: BYTE_BUDGET, ranges: RANGE_BUDGET_MIN };
    End { store, replica, reconciler: Reconciler::new(with_tombstones, is_dry), budget }
}

impl End {
    fn fingerprint(&self) -> u64 {
        self.reconciler.fingerprint(&self.store, self.replica.chunks(), &KeyRange::all()).unwrap()
    }

    fn answer(&mut self) -> SyncContent {
        self.reconciler.answer(&self.store, self.replica.chunks(), self.budget).unwrap()
    }

    fn take(&mut self, answer: &SyncContent) {
        let statements = sync_message::read(&answer.parts).expect("an honest end makes sense");
        self.reconciler.receive_entries(self.replica.chunks(), &answer.entries);
        assert!(self.reconciler.receive(statements));
        for entry in &answer.entries {
            if self.replica.repair(NOW, &mut self.store, entry).unwrap() == Merged::Lost {
                self.reconciler.receive_loser(entry.key.clone());
            }
        }
    }

    fn rows(&self) -> BTreeMap<Key, Vec<Version>> {
        let all = rows::records(&self.store, KeyRange::all().bounds(), usize::MAX, false).unwrap();
        all.into_iter().map(|(key, record)| (key, record.versions().to_vec())).collect()
    }
}

/// Runs a session until neither end has anything to send. Returns the number of messages.
fn synchronize(a: &mut End, b: &mut End) -> usize {
    if a.fingerprint() == b.fingerprint() {
        return 0;
    }
    let fingerprint = a.fingerprint();
    b.reconciler.receive_fingerprint(KeyRange::all(), fingerprint);
    for messages in 1..1000 {
        let answer = b.answer();
        if answer.is_idle() {
            return messages;
        }
        a.budget.ranges = b.reconciler.range_budget();
        a.take(&answer);
        let answer = a.answer();
        b.budget.ranges = a.reconciler.range_budget();
        b.take(&answer);
    }
    panic!("they never come to an end");
}

fn some_rows() -> impl Strategy<Value = Rows> {
    let one = || (1_u64..6, 1_u64..3, any::<bool>());
    prop_oneof![Just(Rows::new()), btree_map(0_u16..60, one(), 0..40), btree_map(0_u16..1500, one(), 0..900)]
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(48))]

    #[test]
    fn both_ends_converge_to_the_winner_of_every_key(
        common in some_rows(), only_a in some_rows(), only_b in some_rows(), with_tombstones in any::<bool>(),
    ) {
        let join = |more: Rows| common.clone().into_iter().chain(more).collect::<Rows>();
        let (a_rows, b_rows) = (join(only_a), join(only_b));
        let (mut a, mut b) = (end(&a_rows, with_tombstones, false), end(&b_rows, with_tombstones, false));

        synchronize(&mut a, &mut b);

        let (a, b) = (a.rows(), b.rows());
        for number in a_rows.keys().chain(b_rows.keys()) {
            let held = [&a_rows, &b_rows].into_iter().filter_map(|rows| rows.get(number));
            let held: Vec<Version> = held.map(|written| version(*written, *number)).collect();
            let winner = order::greatest(&held).expect("one of them has it");
            let key = key(*number);
            let at = |rows: &BTreeMap<Key, Vec<Version>>| rows.get(&key).and_then(|row| row.first().cloned());
            if with_tombstones || !winner.tombstone {
                prop_assert_eq!(at(&a), Some(winner.clone()), "{} at a", key);
                prop_assert_eq!(at(&b), Some(winner.clone()), "{} at b", key);
            } else {
                // Tombstones are not compared here, but no end may show a value that the other knows to be
                // deleted.
                prop_assert!(at(&a).is_none_or(|version| version.tombstone), "{} at a", key);
                prop_assert!(at(&b).is_none_or(|version| version.tombstone), "{} at b", key);
            }
        }
    }

    #[test]
    fn a_dry_run_changes_nothing_and_counts_the_differences(common in some_rows(), only_a in some_rows()) {
        let a_rows: Rows = only_a.into_iter().chain(common.clone()).collect();
        let (mut a, mut b) = (end(&a_rows, true, true), end(&common, true, true));
        let before = (a.rows(), b.rows());

        synchronize(&mut a, &mut b);

        prop_assert_eq!((a.rows(), b.rows()), before);
        let missing = (a_rows.len() - common.len()) as u64;
        prop_assert_eq!(a.reconciler.ahead + b.reconciler.behind, missing);
        prop_assert_eq!(a.reconciler.behind + b.reconciler.ahead, 0);
    }

    #[test]
    fn equal_fingerprints_mean_equal_rows(a_rows in some_rows(), b_rows in some_rows()) {
        let (a, b) = (end(&a_rows, true, false), end(&b_rows, true, false));

        prop_assert_eq!(a.fingerprint() == b.fingerprint(), a.rows() == b.rows());
    }
}

#[test]
fn a_peer_that_repeats_a_range_causes_bounded_work_only() {
    let rows: Rows = (0..100).map(|number| (number, (1, 1, false))).collect();
    let mut end = end(&rows, true, false);
    for _ in 0..50 {
        let part = Statement::Pieces { from: Vec::new(), pieces: vec![(None, 7)] };
        assert!(end.reconciler.receive(vec![part]));
        let answer = end.answer();
        assert!(answer.parts.len() < SYNC_MESSAGE_BYTES_MAX && end.reconciler.is_done());
    }
}

#[test]
fn too_many_ranges_are_rejected() {
    let pieces = (0..=TASKS_MAX as u32).map(|number| (Some(number.to_be_bytes().to_vec()), 7)).collect();
    let part = Statement::Pieces { from: Vec::new(), pieces };

    assert!(!end(&Rows::new(), true, false).reconciler.receive(vec![part]));
}

#[test]
fn two_ends_that_differ_in_every_row_stay_within_the_range_budget() {
    let rows = |millis| (0..20_000).map(|number| (number, (millis, 1, false))).collect::<Rows>();
    let (mut a, mut b) = (end(&rows(1), true, false), end(&rows(2), true, false));
    // These limits are far too small for all ranges at once.
    (a.reconciler.tasks_max, b.reconciler.tasks_max) = (512, 512);
    (a.budget, b.budget) = (Budget { bytes: 4096, ranges: 16 }, Budget { bytes: 4096, ranges: 16 });

    synchronize(&mut a, &mut b);

    assert!(a.rows() == b.rows());
}

/// A store that counts the reads.
struct CountedReads<'a> {
    store: &'a Memory,
    reads: Cell<usize>,
}

impl Read for CountedReads<'_> {
    fn get(&self, table: crate::storage::Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.reads.set(self.reads.get() + 1);
        self.store.get(table, key)
    }

    fn scan(
        &self,
        table: crate::storage::Table,
        range: crate::storage::Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<crate::storage::RawRow>, StorageError> {
        self.reads.set(self.reads.get() + 1);
        self.store.scan(table, range, limit, reverse)
    }
}

#[test]
fn rows_that_do_not_fit_into_a_message_are_read_once_for_it() {
    let rows: Rows = (0..200).map(|number| (number, (1, 1, false))).collect();
    let mut end = end(&rows, true, false);
    assert!(end.reconciler.receive(vec![Statement::Want(KeyRange::all(), Vec::new())]));
    let counted = CountedReads { store: &end.store, reads: Cell::new(0) };

    let budget = Budget { bytes: 4096, ranges: 16 };
    let content = end.reconciler.answer(&counted, end.replica.chunks(), budget).unwrap();

    assert!(content.more && !content.entries.is_empty());
    assert_eq!(counted.reads.get(), 1);
}

#[test]
fn equal_stores_cost_one_small_message_each_way_and_no_reads() {
    use crate::protocol::wire::codec;
    use crate::protocol::wire::message::{Data, Message, SyncEqual, SyncOpen};
    let rows: Rows = (0..5000).map(|number| (number, (1, 1, number % 9 == 0))).collect();
    let (a, b) = (end(&rows, true, false), end(&rows, true, false));

    let [first, second] = [&a, &b].map(|end| {
        let counted = CountedReads { store: &end.store, reads: Cell::new(0) };
        let fingerprint =
            end.reconciler.fingerprint(&counted, end.replica.chunks(), &KeyRange::all()).unwrap();
        assert_eq!(counted.reads.get(), 0);
        fingerprint
    });

    assert_eq!(first, second);
    for data in [
        Message::SyncOpen(SyncOpen { session: 1, fingerprint: first, scope: None }),
        Message::SyncEqual(SyncEqual { session: 1 }),
    ] {
        let message = Message::TestifiedData(
            Data { handshake: u64::MAX, quorum: 0, data: Box::new(data) },
            Default::default(),
        );
        let bytes: usize = codec::encode(&message, 1).unwrap().iter().map(Bytes::len).sum();
        assert!(bytes <= 64, "{bytes} bytes");
    }
}
