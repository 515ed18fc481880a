//! Sync sessions between two or three different stores. Messages are lost, repeated, damaged or cut off.
//!
//! Each session must end within its limits, and no version may be invented or lost. One session without faults must make its
//! two stores agree, however small its messages are. In the end, all stores must hold the greatest version of each key.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use arbitrary::{Result, Unstructured};
use bytes::Bytes;
use reknit::internals::model::{
    Dot, Entry, Instant, Key, NodeId, Now, Origin, Row, Stamp, Version, WallTime,
};
use reknit::internals::protocol::anti_entropy::fingerprint::FingerprintKey;
use reknit::internals::protocol::anti_entropy::key_range::KeyRange;
use reknit::internals::protocol::anti_entropy::reconciler::{Budget, Reconciler, SyncContent};
use reknit::internals::protocol::anti_entropy::sync_message;
use reknit::internals::protocol::conflict::order;
use reknit::internals::protocol::replica::{Merged, Replica};
use reknit::internals::storage::memory::Memory;
use reknit::internals::storage::rows::{self, Identity};

const NOW: Now = Now { mono: Instant(Duration::ZERO), wall: WallTime(1_000_000) };
/// Maximum number of keys. From about 1,000 on, ranges are split at the borders of chunks, too.
const KEYS_MAX: usize = 2400;
/// Maximum number of messages in a session with so few keys.
const MESSAGES_MAX: usize = 200;
/// Maximum number of messages if each one has room for one row or range only.
const SMALL_MESSAGES_MAX: usize = 8 * KEYS_MAX;
/// The limits of a message when nothing else is chosen.
const AMPLE: Budget = Budget { bytes: 1 << 20, ranges: 256 };

/// The network between the two ends of a session.
enum Link<'a, 'b> {
    /// Delivers each message once. All messages have these limits.
    Good(Budget),
    /// Draws the limits and the fault of each message from the input.
    Faulty(&'a mut Unstructured<'b>),
}

struct Store {
    memory: Memory,
    replica: Replica,
}

pub fn run(bytes: &[u8]) {
    // The input may end early.
    let _ = play(&mut Unstructured::new(bytes));
}

fn play(input: &mut Unstructured<'_>) -> Result<()> {
    let mut stores: Vec<Store> = (0..input.int_in_range(2..=3)?).map(|_| Store::new()).collect();
    let budget = Budget { bytes: 1 << input.int_in_range(0..=13)?, ranges: 1 << input.int_in_range(0..=8)? };
    let (with_tombstones, faulty_sessions) = (input.arbitrary()?, input.int_in_range(0..=4)?);
    fill(&mut stores, input)?;
    let known: BTreeSet<(Key, Dot)> = stores.iter().flat_map(Store::dots).collect();
    let wanted = winners(&stores);

    for _ in 0..faulty_sessions {
        let (a, b) = pair(&mut stores, input.int_in_range(0..=2)?);
        // If the fuzz input ends during a session, the session is cut off.
        let _ = converse(a, b, with_tombstones, Link::Faulty(input));
        check_invented(&stores, &known);
    }
    let (a, b) = pair(&mut stores, 0);
    converse(a, b, with_tombstones, Link::Good(budget))?;
    let (of_a, of_b) = (a.compared(with_tombstones), b.compared(with_tombstones));
    let differing: Vec<_> = of_a.symmetric_difference(&of_b).collect();
    assert!(differing.is_empty(), "a session over a good link with {budget:?} left {differing:?}");
    // One round brings each version to each store.
    for number in 0..stores.len() {
        let (a, b) = pair(&mut stores, number);
        converse(a, b, true, Link::Good(AMPLE))?;
    }
    check_invented(&stores, &known);
    for store in &stores {
        assert_eq!(winners(std::slice::from_ref(store)), wanted, "a store lacks what another has");
        assert_eq!(store.replica.chunks().root(), stores[0].replica.chunks().root(), "roots differ");
    }
    Ok(())
}

fn fill(stores: &mut [Store], input: &mut Unstructured<'_>) -> Result<()> {
    // Most stores are small, because filling them takes most of the time.
    let keys = match input.int_in_range(0..=15)? {
        0..=12 => input.int_in_range(1..=100)?,
        13..=14 => input.int_in_range(100..=600)?,
        _ => input.int_in_range(1000..=KEYS_MAX)?,
    };
    for store in &mut *stores {
        // A store lacks up to three of the seven folders, so that whole ranges are missing.
        let folders = input.int_in_range(0..=6_usize)?.saturating_sub(3);
        let first = input.int_in_range(0..=6)?;
        for number in (0..keys).filter(|number| (number + first) % 7 >= folders) {
            store.put(number, 0);
        }
    }
    for _ in 0..input.int_in_range(0..=40)? {
        let (at, number) = (input.int_in_range(0..=stores.len() - 1)?, input.int_in_range(0..=keys)?);
        stores[at].put(number, input.int_in_range(1..=6)?);
    }
    Ok(())
}

impl Store {
    fn new() -> Store {
        let memory = Memory::default();
        let id = NodeId::new("a").expect("a letter is a node id");
        let identity = Identity::first(id, WallTime(1));
        let secret = FingerprintKey::new(b"fuzz");
        let replica = Replica::load(&memory, &identity, secret, Duration::from_secs(60), NOW);
        Store { memory, replica: replica.expect("a memory disk does not break") }
    }

    /// Stores version `which` of key `number`.
    fn put(&mut self, number: usize, which: u64) {
        let key =
            Key::from_path(&format!("k/{}/{number}", number % 7)).expect("a path of plain words is a key");
        let version = Version {
            stamp: Stamp { millis: 1000 + which / 2, counter: 0 },
            dot: Dot { origin: Origin(1 + which), seq: number as u64 + 1 },
            author_joined: WallTime(which % 3),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: which == 5,
            expires_at: None,
            content_type: "text/plain".into(),
            value: if which == 5 { Bytes::new() } else { vec![b'v'; 20 * which as usize].into() },
        };
        self.take(&Entry { key, version });
    }

    fn take(&mut self, entry: &Entry) -> Merged {
        self.replica.repair(NOW, &mut self.memory, entry).expect("a memory disk does not break")
    }

    fn rows(&self) -> Vec<(Key, Row)> {
        let all = (Bound::Unbounded, Bound::Unbounded);
        let rows = rows::records(&self.memory, all, usize::MAX, false).expect("a memory disk does not break");
        rows.into_iter().filter_map(|(key, record)| Some((key, record.row()?))).collect()
    }

    /// The versions about which two stores must agree after a session.
    fn compared(&self, with_tombstones: bool) -> BTreeSet<(Key, Dot)> {
        let versions = self.rows().into_iter().map(|(key, mut row)| (key, row.versions.swap_remove(0)));
        let versions = versions.filter(|(_, version)| with_tombstones || !version.tombstone);
        versions.map(|(key, version)| (key, version.dot)).collect()
    }

    fn dots(&self) -> Vec<(Key, Dot)> {
        let all = self.rows().into_iter();
        all.flat_map(|(key, row)| row.versions.into_iter().map(move |version| (key.clone(), version.dot)))
            .collect()
    }
}

fn winners(stores: &[Store]) -> BTreeMap<Key, Dot> {
    let mut winners: BTreeMap<Key, Version> = BTreeMap::new();
    for (key, row) in stores.iter().flat_map(Store::rows) {
        for version in row.versions {
            let loses = winners.get(&key).is_some_and(|best| order::compare(best, &version).is_ge());
            if !loses {
                winners.insert(key.clone(), version);
            }
        }
    }
    winners.into_iter().map(|(key, version)| (key, version.dot)).collect()
}

fn check_invented(stores: &[Store], known: &BTreeSet<(Key, Dot)>) {
    for held in stores.iter().flat_map(Store::dots) {
        assert!(known.contains(&held), "{held:?} is nobody's");
    }
}

/// Returns two of the stores.
fn pair(stores: &mut [Store], number: usize) -> (&mut Store, &mut Store) {
    let (a, b) = (number % stores.len(), (number + 1) % stores.len());
    let [a, b] = stores.get_disjoint_mut([a, b]).expect("there are two at least");
    (a, b)
}

/// Runs one session.
fn converse(a: &mut Store, b: &mut Store, with_tombstones: bool, mut link: Link<'_, '_>) -> Result<()> {
    let [mut first, mut second] = [(); 2].map(|()| Reconciler::new(with_tombstones, false));
    let fingerprint =
        first.fingerprint(&a.memory, a.replica.chunks(), &KeyRange::all()).expect("a memory disk");
    if second.fingerprint(&b.memory, b.replica.chunks(), &KeyRange::all()).expect("a memory disk")
        == fingerprint
    {
        return Ok(());
    }
    second.receive_fingerprint(KeyRange::all(), fingerprint);
    let (mut speaker, mut listener) = ((b, &mut second), (a, &mut first));
    let mut was_idle = false;
    let messages_max = match link {
        Link::Good(budget) if budget.bytes < AMPLE.bytes => SMALL_MESSAGES_MAX,
        _ => MESSAGES_MAX,
    };
    for _ in 0..messages_max {
        let budget = match &mut link {
            Link::Faulty(input) => {
                Budget { bytes: input.int_in_range(1..=5000)?, ranges: input.int_in_range(1..=256)? }
            }
            Link::Good(budget) => *budget,
        };
        let (store, end) = (&mut *speaker.0, &mut *speaker.1);
        let mut answer =
            end.answer(&store.memory, store.replica.chunks(), budget).expect("a memory disk does not break");
        let is_idle = answer.is_idle();
        let mut times = 1;
        if let Link::Faulty(input) = &mut link {
            match input.int_in_range(0..=15_u8)? {
                0 => return Ok(()),
                1 => times = 2,
                2 => damage(&mut answer, input)?,
                3 => answer.entries.clear(),
                _ => {}
            }
        }
        for _ in 0..times {
            if !hear(listener.0, listener.1, &answer) {
                return Ok(());
            }
        }
        if is_idle && was_idle {
            return Ok(());
        }
        was_idle = is_idle;
        std::mem::swap(&mut speaker, &mut listener);
    }
    // Both ends may wait for each other only if messages were lost. The node has a timeout for this.
    assert!(
        matches!(link, Link::Faulty(_)),
        "a session over a good link did not end within {messages_max} messages"
    );
    Ok(())
}

fn damage(answer: &mut SyncContent, input: &mut Unstructured<'_>) -> Result<()> {
    if !answer.parts.is_empty() {
        let at = input.choose_index(answer.parts.len())?;
        answer.parts[at] ^= input.int_in_range(1..=255)?;
    }
    Ok(())
}

/// Passes an answer to the other end. Returns whether the session continues.
fn hear(store: &mut Store, reconciler: &mut Reconciler, answer: &SyncContent) -> bool {
    let Some(said) = sync_message::read(&answer.parts) else { return false };
    reconciler.receive_entries(store.replica.chunks(), &answer.entries);
    if !reconciler.receive(said) {
        return false;
    }
    for entry in &answer.entries {
        if store.take(entry) == Merged::Lost {
            reconciler.receive_loser(entry.key.clone());
        }
    }
    true
}
