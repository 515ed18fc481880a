//! Property tests of streams: at the end of a stream, the puller holds what the server has seen, whatever changed
//! between the steps.

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::model::{Bounds, Dot, Key, Now, Origin, Stamp, Version, WallTime};
use crate::protocol::conflict::order;
use crate::protocol::conflict::siblings::Saw;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::protocol::replica::{Change, ClientWrite, Replica};
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows::Identity;
use crate::storage::{Batch, Storage, Table};

const NOW: Now = Now { mono: crate::model::Instant(Duration::ZERO), wall: WallTime(1_000_000) };

/// Every version that anybody ever wrote.
type Ledger = BTreeMap<Dot, Entry>;

struct Side {
    store: Memory,
    replica: Replica,
    rng: ChaCha8Rng,
    starts: u8,
}

impl Side {
    fn new() -> Side {
        Side::open(Tables::default(), Bounds::default(), 1)
    }

    fn open(tables: Tables, bounds: Bounds, starts: u8) -> Side {
        let store = Memory::new(tables);
        let id = NodeId::new("a").unwrap();
        let identity = Identity::first(id, WallTime(1));
        let replica = Replica::load(
            &store,
            &identity,
            crate::protocol::anti_entropy::fingerprint::FingerprintKey::new(b""),
            Duration::from_secs(60),
            NOW,
        )
        .unwrap();
        let (mut replica, mut batch) = (replica.with_bounds(bounds), Batch::default());
        replica.begin_boot(u64::from(starts), &mut batch);
        let mut side = Side { store, replica, rng: ChaCha8Rng::from_seed([starts; 32]), starts };
        side.store.apply(batch).unwrap();
        side.end_turn();
        side
    }

    /// Updates the checkpoints and saves the state, as a node does after each input.
    fn end_turn(&mut self) {
        self.replica.confirm(&mut self.store).unwrap();
        let mut batch = Batch::default();
        self.replica.save(&mut batch);
        self.store.apply(batch).unwrap();
        self.store.persist().unwrap();
    }

    fn restart(self) -> Side {
        let bounds = *self.replica.bounds();
        Side::open(self.store.power_loss(), bounds, self.starts + 1)
    }

    fn merge(&mut self, entry: &Entry) {
        self.replica.merge(NOW, &mut self.store, entry).unwrap();
    }

    fn write(&mut self, key: Key, bytes: usize) -> Entry {
        let current = rows::record(&self.store, &key).unwrap();
        let (value, content_type) = (vec![b'v'; bytes].into(), "text/plain".into());
        let change = Change::Value { value, content_type, ttl: None };
        let write =
            ClientWrite { key, current: &current, change, saw: &Saw::Nothing, author_joined: WallTime(1) };
        self.replica.write(NOW, &mut self.store, &mut self.rng, write).unwrap()
    }

    fn assert_holds(&self, dots: &DotSet, ledger: &Ledger) {
        for (dot, entry) in ledger.iter().filter(|(dot, _)| dots.contains(**dot)) {
            let record = rows::record(&self.store, &entry.key).unwrap();
            let is_held =
                order::greatest(record.versions()).is_some_and(|held| !order::beats(&entry.version, held));
            assert!(is_held, "{dot} is covered, and neither it nor a later version of {} is held", entry.key);
        }
    }
}

/// A change at the server.
#[derive(Clone, Debug)]
enum Happens {
    /// A client writes: key, size.
    Written(u8, usize),
    /// A version from another node arrives: its origin, sequence number and key, and how many milliseconds its
    /// timestamp is in the future.
    Arrived(u64, u64, u8, u64),
}

fn happens() -> impl Strategy<Value = Happens> {
    // The server's own origin is random. Some of these origins sort before it, the others after it.
    let origin = prop_oneof![1_u64..3, (u64::MAX - 2)..u64::MAX];
    prop_oneof![
        (0_u8..4, 0_usize..40).prop_map(|(key, bytes)| Happens::Written(key, bytes)),
        (origin, 1_u64..12, 0_u8..4, 0_u64..6)
            .prop_map(|(origin, seq, key, later)| Happens::Arrived(origin, seq, key, later)),
    ]
}

fn key(number: u8) -> Key {
    Key::from_path(&format!("k{number}")).unwrap()
}

impl Happens {
    fn happen(&self, server: &mut Side, ledger: &mut Ledger) {
        match *self {
            Happens::Written(number, bytes) => {
                let entry = server.write(key(number), bytes);
                ledger.insert(entry.version.dot, entry);
            }
            Happens::Arrived(origin, seq, number, later) => {
                let dot = Dot { origin: Origin(origin), seq };
                let entry = ledger.entry(dot).or_insert_with(|| arrived(dot, key(number), later));
                server.merge(entry);
            }
        }
    }
}

fn arrived(dot: Dot, key: Key, later: u64) -> Entry {
    let version = Version {
        stamp: Stamp { millis: NOW.wall.0 + later, counter: 0 },
        dot,
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: "arrived".into(),
    };
    Entry { key, version }
}

/// A peer that reads the log of a server, one step after the other.
struct Stream {
    position: Option<LogPosition>,
    selection: Selection,
    credit: u32,
}

impl Stream {
    fn new(credit: u32) -> Stream {
        Stream { position: None, selection: Selection::All, credit }
    }

    fn step(&mut self, server: &Side, known: &DotSet) -> Answer {
        let seen = DotDigest::Whole(known.clone());
        let Stream { position, selection, credit } = *self;
        let pull = Pull { request: 7, seen, position, selection, credit };
        let answer = answer_to(&server.store, &server.replica, &pull, known).unwrap();
        self.position = Some(answer.position);
        answer
    }
}

fn tiny() -> impl Strategy<Value = Bounds> {
    (1_usize..3, 1_usize..4, 1_u64..6, 1_usize..6).prop_map(
        |(ranges_per_origin, checkpoints, checkpoint_interval, step_entries)| Bounds {
            ranges_per_origin,
            checkpoints,
            checkpoint_interval,
            step_entries,
            ..Bounds::default()
        },
    )
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// Writes, pushes and restarts of both ends happen between the steps. The puller already holds some versions that
    /// were pushed to it.
    #[test]
    fn at_the_end_of_the_log_the_puller_holds_what_the_server_had_seen(
        before in vec((happens(), prop::bool::weighted(0.1)), 0..20),
        between in vec((vec(happens(), 0..4), any::<[bool; 3]>()), 0..12),
        credit in prop_oneof![Just(0), 0_u32..400],
        since in prop_oneof![Just(0), NOW.wall.0..NOW.wall.0 + 4],
        bounds in tiny(),
    ) {
        let (mut server, mut puller) = (Side::open(Tables::default(), bounds, 1), Side::open(Tables::default(), bounds, 1));
        let mut ledger = Ledger::new();
        for (happens, is_pushed) in &before {
            happens.happen(&mut server, &mut ledger);
            for entry in ledger.values().filter(|_| *is_pushed) {
                puller.merge(entry);
            }
            server.end_turn();
        }
        let mut between = between.into_iter();
        let mut stream = Stream::new(credit);
        if since > 0 {
            stream.selection = Selection::Recent { since };
        }

        loop {
            let known = puller.replica.seen().clone();
            let Answer { entries, position, seen, .. } = stream.step(&server, &known);
            let bytes: usize = entries.iter().map(size).sum();
            let last = entries.last().map_or(0, size);
            prop_assert!(bytes - last <= credit as usize, "a step ends with the entry that uses the credit up");
            prop_assert!(entries.len() <= bounds.step_entries);
            for entry in &entries {
                prop_assert!(!known.contains(entry.version.dot), "what was seen is not sent");
                puller.merge(entry);
            }
            if let Some(seen) = seen {
                puller.replica.cover(&seen);
                puller.end_turn();
                prop_assert!(puller.replica.seen().includes(server.replica.seen()));
                break;
            }
            if let Selection::Recent { since } = stream.selection {
                let is_recent = |entry: &Entry| entry.version.stamp.millis >= since;
                prop_assert!(entries.iter().all(is_recent), "recent ones come first");
                if position.at == position.end {
                    stream = Stream::new(credit);
                    stream.selection = Selection::Rest { since, until: position };
                }
            }
            puller.end_turn();
            puller.assert_holds(puller.replica.seen(), &ledger);
            let (happenings, [server_restarts, puller_restarts, is_forgotten]) =
                between.next().unwrap_or_default();
            for happens in happenings {
                happens.happen(&mut server, &mut ledger);
            }
            server.end_turn();
            if server_restarts {
                server = server.restart();
            }
            if puller_restarts {
                puller = puller.restart();
            }
            if is_forgotten && stream.selection == Selection::All {
                stream.position = None;
            }
        }

        puller.assert_holds(puller.replica.seen(), &ledger);
        puller.assert_holds(server.replica.seen(), &ledger);
    }
}

/// A version that the reader has not reached yet is replaced. The new version is at the end of the log.
#[test]
fn a_version_that_was_replaced_ahead_of_the_reader_is_seen_only_with_its_replacement() {
    let mut server = Side::new();
    let dot = |origin, seq| Dot { origin: Origin(origin), seq };
    let [other, replaced, replacement] =
        [arrived(dot(2, 1), key(0), 0), arrived(dot(3, 1), key(1), 0), arrived(dot(1, 1), key(1), 1)];
    server.merge(&other);
    server.merge(&replaced);
    let mut stream = Stream::new(1);
    let first = stream.step(&server, &DotSet::default());
    assert_eq!((first.entries, first.seen), (vec![other.clone()], None));

    server.merge(&replacement);
    let known = [other.version.dot].into_iter().collect();
    let second = stream.step(&server, &known);

    assert_eq!(second.entries, std::slice::from_ref(&replacement));
    assert_eq!(second.seen, Some([replaced.version.dot, replacement.version.dot].into_iter().collect()));
}

#[test]
fn equal_sets_cost_one_empty_step() {
    let mut server = Side::new();
    server.write(key(0), 1);

    let known = server.replica.seen().clone();
    let answer = Stream::new(1).step(&server, &known);

    assert_eq!((answer.entries.len(), answer.seen), (0, Some(DotSet::default())));
}

#[test]
fn a_position_is_void_once_an_older_state_of_the_servers_disk_was_restored() {
    let mut server = Side::new();
    server.write(key(0), 1);
    server.end_turn();
    let old = server.store.tables().clone();
    let lost = server.write(key(1), 1);
    server.end_turn();
    let mut stream = Stream::new(u32::MAX);
    stream.step(&server, &DotSet::default());

    let mut restored = Side::open(old, Bounds::default(), 2);
    let written = restored.write(key(2), 1);
    let known = [lost.version.dot].into_iter().collect();
    let answer = stream.step(&restored, &known);

    assert!(answer.entries.contains(&written), "it has the place of a lost entry that the puller had read");
}

#[test]
fn a_position_is_good_after_a_restart_of_the_server() {
    let mut server = Side::new();
    server.write(key(0), 1);
    server.end_turn();
    let mut stream = Stream::new(u32::MAX);
    stream.step(&server, &DotSet::default());

    let mut server = server.restart();
    let written = server.write(key(1), 1);
    let known = server.replica.seen().minus(&[written.version.dot].into_iter().collect());
    let answer = stream.step(&server, &known);

    assert_eq!(answer.entries, [written]);
}

#[test]
fn a_step_is_bounded_in_entries_whatever_credit_the_puller_gives() {
    let mut server = Side::new();
    let count = Bounds::default().step_entries + 1;
    for number in 0..count {
        server.write(Key::from_path(&format!("k{number}")).unwrap(), 0);
    }

    let mut stream = Stream::new(u32::MAX);
    let first = stream.step(&server, &DotSet::default());
    let second = stream.step(&server, &DotSet::default());

    assert_eq!((first.entries.len(), second.entries.len()), (count - 1, 1));
    assert!(first.seen.is_none() && second.seen.is_some());
}

#[test]
fn a_step_is_bounded_in_bytes_whatever_credit_the_puller_gives() {
    let mut server = Side::new();
    for number in 0..6 {
        server.write(key(number), Version::VALUE_BYTES_MAX);
    }

    let answer = Stream::new(u32::MAX).step(&server, &DotSet::default());

    assert_eq!(answer.entries.len(), STEP_BYTES_MAX / Version::VALUE_BYTES_MAX);
    assert!(answer.seen.is_none());
}

#[test]
fn a_corrupt_record_is_not_marked_as_seen_and_stops_nothing_else() {
    let mut server = Side::new();
    server.write(key(0), 10);
    let corrupt = server.write(key(1), 10);
    server.write(key(2), 10);
    server.end_turn();
    let mut tables = server.store.power_loss();
    let row = tables.rows_mut(Table::Records).get_mut(corrupt.key.as_bytes()).unwrap();
    *row.last_mut().unwrap() ^= 1;
    let mut server = Side::open(tables, Bounds::default(), 2);

    let mut stream = Stream::new(u32::MAX);
    let first = stream.step(&server, &DotSet::default());
    assert!(server.replica.quarantine(&mut server.store, &corrupt.key).unwrap());
    let second = stream.step(&server, &DotSet::default());

    assert_eq!(first.entries.iter().map(|entry| entry.key.clone()).collect::<Vec<_>>(), [key(0), key(2)]);
    assert_eq!(first.seen, None, "the corrupt record may hold a version that `seen` names");
    assert_eq!(first.corrupt, std::slice::from_ref(&corrupt.key));
    assert_eq!(second.entries, []);
    let seen = second.seen.expect("nothing is left to send");
    assert!(!seen.contains(corrupt.version.dot) && !server.replica.seen().contains(corrupt.version.dot));
    assert_eq!(rows::record(&server.store, &corrupt.key).unwrap(), Record::Corrupt, "nor is it absent");
}
