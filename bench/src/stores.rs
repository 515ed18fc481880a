//! Test stores with one version per key, and differences between them.

use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use reknit::internals::model::{Dot, Key, NodeId, Now, Origin, Row, Stamp, Version, WallTime};
use reknit::internals::protocol::anti_entropy::fingerprint::FingerprintKey;
use reknit::internals::protocol::replica::Replica;
use reknit::internals::storage::memory::Memory;
use reknit::internals::storage::rows::Identity;

/// The time of all operations.
pub const NOW: Now =
    Now { mono: reknit::internals::model::Instant(Duration::ZERO), wall: WallTime(1_000_000) };

/// Distribution of the differing keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Distribution {
    /// Random keys.
    Scattered,
    /// Neighbouring keys.
    OnePrefix,
}

/// Kind of difference.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Difference {
    /// The differing keys are missing in the second store.
    Missing,
    /// The second store has an older version.
    Changed,
}

/// The data of one node.
pub struct Store {
    pub memory: Memory,
    pub replica: Replica,
}

impl Store {
    /// Creates a store with one version per key.
    pub fn filled(keys: &[Key]) -> Result<Store> {
        let memory = Memory::default();
        let id = NodeId::new("a").expect("a letter is a node id");
        let identity = Identity::first(id, WallTime(1));
        let secret = FingerprintKey::new(b"bench");
        let replica = Replica::load(&memory, &identity, secret, Duration::from_secs(60), NOW)?;
        let mut store = Store { memory, replica };
        for (number, key) in keys.iter().enumerate() {
            store.replica.set_row(&mut store.memory, key, &row(number, true), &[])?;
        }
        Ok(store)
    }

    /// Applies differences to the keys with these numbers.
    pub fn differ(&mut self, keys: &[Key], numbers: &[usize], kind: Difference) -> Result<()> {
        for number in numbers {
            let row = match kind {
                Difference::Missing => Row::default(),
                Difference::Changed => self::row(*number, false),
            };
            let before = self::row(*number, true).versions;
            self.replica.set_row(&mut self.memory, &keys[*number], &row, &before)?;
        }
        Ok(())
    }
}

/// The version of the key with this number, or an older one.
fn row(number: usize, is_new: bool) -> Row {
    let seq = 2 * number as u64 + 1 + u64::from(is_new);
    Row::one(Version {
        stamp: Stamp { millis: 1000 + u64::from(is_new), counter: 0 },
        dot: Dot { origin: Origin(7 + number as u64 % 5), seq },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "application/json".into(),
        value: Bytes::from_static(&[b'v'; 100]),
    })
}

/// Returns `count` different keys such as `office/bedroom-13/box-59/tools-91`, sorted.
pub fn keys(count: usize) -> Vec<Key> {
    const PLACES: [&str; 4] = ["office", "home", "depot", "garden"];
    const ROOMS: [&str; 4] = ["bedroom", "kitchen", "hall", "attic"];
    const THINGS: [&str; 4] = ["tools", "socks", "books", "cables"];
    let mut rng = ChaCha8Rng::seed_from_u64(count as u64);
    let mut keys: Vec<Key> = (0..count)
        .map(|number| {
            let [place, room, thing] = [PLACES, ROOMS, THINGS].map(|words| words[rng.random_range(0..4)]);
            let path = format!("{place}/{room}-{}/box-{}/{thing}-{number}", number % 97, number % 89);
            Key::from_path(&path).expect("a path of plain words is a key")
        })
        .collect();
    keys.sort();
    keys
}

/// Chooses the numbers of the differing keys.
pub fn chosen(count: usize, differing: usize, spread: Distribution) -> Vec<usize> {
    let mut rng = ChaCha8Rng::seed_from_u64(differing as u64);
    match spread {
        Distribution::Scattered => {
            let mut all: Vec<usize> = (0..count).collect();
            all.shuffle(&mut rng);
            all.truncate(differing);
            all.sort_unstable();
            all
        }
        Distribution::OnePrefix => {
            let first = rng.random_range(0..=count - differing);
            (first..first + differing).collect()
        }
    }
}
