//! Property tests of the order of versions, and a test of each of its rules.

use crate::model::RangeDigest;
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use proptest::collection::vec;
use proptest::prelude::*;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::model::{Dot, Entry, Now, Origin, Stamp, WallTime};
use crate::protocol::conflict::siblings::Saw;
use crate::protocol::replica::{Change, ClientWrite, Replica};
use crate::storage::Table;
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows::{Identity, Record};
use crate::testing::arbitrary::{self, version, wild_version};

fn any_version() -> impl Strategy<Value = Version> {
    prop_oneof![4 => version().boxed(), 1 => wild_version().boxed()]
}

fn greater<'a>(a: &'a Version, b: &'a Version) -> &'a Version {
    if beats(a, b) { a } else { b }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(10_000))]

    #[test]
    fn two_different_versions_have_one_winner(a in any_version(), b in any_version()) {
        prop_assert_eq!(compare(&a, &b), compare(&b, &a).reverse());
        prop_assert_eq!(compare(&a, &b) == Ordering::Equal, a == b);
        prop_assert_eq!(compare(&a, &b), compare(&a.clone(), &b.clone()), "nothing but the versions counts");
    }

    #[test]
    fn the_order_is_transitive(mut versions in vec(any_version(), 3)) {
        versions.sort_by(compare);
        let [a, b, c] = &versions[..] else { unreachable!("three were asked for") };

        prop_assert!(compare(a, b) != Ordering::Greater);
        prop_assert!(compare(b, c) != Ordering::Greater);
        prop_assert!(compare(a, c) != Ordering::Greater);
    }

    #[test]
    fn merging_is_commutative_associative_and_idempotent(
        (a, b, c) in (any_version(), any_version(), any_version()),
    ) {
        prop_assert_eq!(greater(&a, &b), greater(&b, &a));
        prop_assert_eq!(greater(greater(&a, &b), &c), greater(&a, greater(&b, &c)));
        prop_assert_eq!(greater(&a, &a), &a);
        let winner = greater(greater(&a, &b), &c);
        prop_assert!([&a, &b, &c].contains(&winner), "the winner is one of them");
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn replicas_with_the_same_entries_have_the_same_records(
        (entries, shuffled) in vec((arbitrary::key(), version()), 0..12).prop_flat_map(|entries| {
            let entries: Vec<Entry> = (1..).zip(entries).map(|(seq, (key, version))| {
                // Two different contents with one dot mean that a disk returned wrong data. They are repaired, not
                // merged.
                let dot = Dot { origin: version.dot.origin, seq };
                Entry { key, version: Version { dot, ..version } }
            }).collect();
            (Just(entries.clone()), Just(entries).prop_shuffle())
        }),
    ) {
        let twice: Vec<Entry> = shuffled.iter().chain(&entries).cloned().collect();

        prop_assert_eq!(replica_of(&entries), replica_of(&shuffled));
        prop_assert_eq!(replica_of(&entries), replica_of(&twice));
        prop_assert_eq!(replica_of(&entries), replica_of_batches(&twice));
    }
}

/// The stored tables and the root range digest of a replica that merged these entries one at a time, in this order.
fn replica_of(entries: &[Entry]) -> (Tables, RangeDigest) {
    replica_of_steps(entries.chunks(1))
}

/// Like [`replica_of`], but the replica merges up to seven entries at a time.
fn replica_of_batches(entries: &[Entry]) -> (Tables, RangeDigest) {
    replica_of_steps(entries.chunks(7))
}

fn replica_of_steps<'a>(steps: impl Iterator<Item = &'a [Entry]>) -> (Tables, RangeDigest) {
    let id = crate::model::NodeId::new("a").unwrap();
    let identity = Identity::first(id, WallTime(0));
    let now = Now { wall: WallTime(1_000_000), ..Now::default() };
    let mut store = Memory::default();
    let mut replica =
        Replica::load(&store, &identity, FingerprintKey::new(b""), std::time::Duration::from_secs(60), now)
            .unwrap();
    for entries in steps {
        match entries {
            [entry] => drop(replica.merge(now, &mut store, entry).unwrap()),
            entries => drop(replica.merge_all(now, &mut store, entries).unwrap()),
        }
        assert_eq!(replica.chunks().first_wrong(&store).unwrap(), None);
    }
    let mut batch = crate::storage::Batch::default();
    replica.save(&mut batch);
    crate::storage::Storage::apply(&mut store, batch).unwrap();
    let root = RangeDigest { earliest: None, ..*replica.chunks().root() };
    // The rows of the range digests are not compared. They also contain the earliest deadline of the chunk, which may
    // stem from an earlier version.
    let mut tables = store.tables().clone();
    tables.rows_mut(Table::Chunks).clear();
    // Places in the log depend on the order of arrival. The set of versions in the log does not.
    for table in [Table::Log, Table::Checkpoints] {
        tables.rows_mut(table).clear();
    }
    tables.rows_mut(Table::Dots).values_mut().for_each(Vec::clear);
    tables.rows_mut(Table::Meta).clear();
    (tables, root)
}

/// Checks that one rule decides between two versions, although the next rule favours the loser.
fn rule(name: &str, change: impl Fn(&mut Version, &mut Version)) {
    let base = Version {
        stamp: Stamp { millis: 5, counter: 5 },
        dot: Dot { origin: Origin(5), seq: 5 },
        author_joined: WallTime(5),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: bytes::Bytes::new(),
    };
    let (mut loser, mut winner) = (base.clone(), base);
    change(&mut loser, &mut winner);
    assert!(beats(&winner, &loser), "{name}: {winner:?} should beat {loser:?}");
    assert!(!beats(&loser, &winner), "{name}");
}

#[test]
fn the_rules_apply_in_the_documented_order() {
    rule("later millisecond", |loser, winner| {
        winner.stamp = Stamp { millis: 6, counter: 0 };
        loser.tombstone = true;
    });
    rule("later counter", |loser, winner| {
        winner.stamp.counter = 6;
        loser.tombstone = true;
    });
    rule("tombstone over value", |loser, winner| {
        winner.tombstone = true;
        loser.votes = 9;
    });
    rule("more votes", |loser, winner| {
        winner.votes = 1;
        loser.author_joined = WallTime(1);
    });
    rule("older author", |loser, winner| {
        winner.author_joined = WallTime(4);
        loser.dot.origin = Origin(9);
    });
    rule("greater origin", |loser, winner| {
        winner.dot.origin = Origin(6);
        loser.dot.seq = 9;
    });
    rule("greater number", |_, winner| winner.dot.seq = 6);
}

#[test]
fn expiry_does_not_change_the_order() {
    rule("dot", |loser, winner| {
        winner.dot.seq = 6;
        winner.expires_at = Some(WallTime(0));
        loser.expires_at = Some(WallTime(u64::MAX));
    });
}

#[test]
fn two_contents_under_one_dot_have_one_winner() {
    let dot = Dot { origin: Origin(1), seq: 1 };
    let content = |value: &'static str, vote_winner| Version {
        stamp: Stamp::default(),
        dot,
        author_joined: WallTime(0),
        causality: Default::default(),
        votes: 0,
        vote_winner,
        tombstone: false,
        expires_at: None,
        content_type: "a".into(),
        value: value.into(),
    };
    let all = [content("a", None), content("b", None), content("a", Some(dot)), content("b", Some(dot))];

    for a in &all {
        for b in &all {
            assert_eq!(compare(a, b) == Ordering::Equal, a == b);
            assert_eq!(compare(a, b), compare(b, a).reverse());
        }
    }
}

#[test]
fn a_write_wins_over_the_version_that_it_replaces() {
    let now = Now { wall: WallTime(1_000_000), ..Now::default() };
    let id = crate::model::NodeId::new("a").unwrap();
    let identity = Identity::first(id, WallTime(9));
    let mut store = Memory::default();
    let mut replica =
        Replica::load(&store, &identity, FingerprintKey::new(b""), std::time::Duration::from_secs(60), now)
            .unwrap();
    let mut rng = ChaCha8Rng::from_seed([1; 32]);
    let key = crate::model::Key::from_path("k").unwrap();
    let mut current = Record::Absent;

    for _ in 0..10 {
        let write = ClientWrite {
            key: key.clone(),
            current: &current,
            change: Change::Tombstone,
            saw: &Saw::Nothing,
            author_joined: WallTime(9),
        };
        let entry = replica.write(now, &mut store, &mut rng, write).unwrap();
        assert!(current.versions().iter().all(|before| beats(&entry.version, before)));
        current = Record::Row(entry.version.into());
    }

    assert_eq!(store.tables().clone().rows_mut(Table::Dots).len(), 1, "what is replaced leaves the log");
}
