//! Clients of the store under random partitions, crashes and joins. `REKNIT_STORE_SEEDS=FIRST..END` plays other seeds.

use std::collections::BTreeMap;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::tests::{config, listed, text};
use super::*;
use crate::Mutation;
use crate::store::{LatestState, StepBounds, StoreErrorKind};

/// Keys that never change.
const STABLE: usize = 12;

#[test]
fn answers_are_true_under_faults() {
    play_seeds("");
}

#[test]
fn answers_are_true_under_faults_with_placement_rules() {
    play_seeds("=4x2");
}

#[test]
fn loss_holds_a_write_back_until_frames_get_through() {
    let cluster = TestCluster::new(1, 2, &Config::from_settings([]).unwrap());
    cluster.set_loss(1.0);
    cluster.run(cluster.store(0).put("k", "v")).unwrap();
    cluster.advance(Duration::from_secs(2));
    assert!(cluster.run(cluster.store(1).get("k")).unwrap().is_none());

    cluster.set_loss(0.1);
    cluster.advance(Duration::from_secs(120));
    assert_eq!(cluster.run(cluster.store(1).get("k")).unwrap().unwrap().value, "v");
}

#[test]
fn the_earlier_write_wins_if_the_clock_of_its_node_is_ahead() {
    for (skew, winner) in [(0, "later"), (400, "earlier")] {
        let cluster = TestCluster::new(1, 2, &Config::from_settings([]).unwrap());
        cluster.partition([0]);
        cluster.skew(0, skew);
        cluster.run(cluster.store(0).put("k", "earlier")).unwrap();
        cluster.advance(Duration::from_millis(100));
        cluster.run(cluster.store(1).put("k", "later")).unwrap();
        cluster.heal();
        cluster.settle();
        assert_eq!(cluster.run(cluster.store(1).get("k")).unwrap().unwrap().value, winner);
    }
}

fn play_seeds(placement: &str) {
    for seed in crate::testing::cases::seeds(4) {
        println!(
            "repeat with: REKNIT_STORE_SEEDS={seed}..{} cargo test -p reknit --lib under_faults",
            seed + 1
        );
        let mut run = FaultRun::new(seed, placement);
        (0..150).for_each(|number| run.step(number));
        run.finish();
    }
}

struct FaultRun {
    cluster: TestCluster,
    rng: ChaCha8Rng,
    /// The increments that were confirmed, and those that may count.
    increments: (i64, i64),
    /// The copy of a client that follows the changes, and its cursor.
    mirror: BTreeMap<String, String>,
    cursor: Vec<u8>,
    /// The step until which that client does not ask.
    paused_until: usize,
}

impl FaultRun {
    fn new(seed: u64, placement: &str) -> FaultRun {
        let config =
            config(&[("policies", "sum=counter"), ("placement", placement), ("throttle_delay_ms", "500")]);
        let mut settings = config.settings();
        settings.timing.tombstone_grace = Duration::from_millis(500);
        settings.bounds.step_entries = 4;
        let cluster = TestCluster::with_settings(seed, 3, settings, &config);
        for number in 0..STABLE {
            cluster.run(cluster.store(0).put(format!("stable/{number}"), "v")).unwrap();
        }
        cluster.settle();
        let rng = ChaCha8Rng::seed_from_u64(seed);
        FaultRun {
            cluster,
            rng,
            increments: (0, 0),
            mirror: BTreeMap::new(),
            cursor: Vec::new(),
            paused_until: 0,
        }
    }

    fn step(&mut self, number: usize) {
        let node = self.rng.random_range(0..self.cluster.machines.len());
        let (store, key) = (self.cluster.store(node).clone(), format!("k/{}", self.rng.random_range(0..8)));
        match self.rng.random_range(0..100) {
            0..3 => self.cluster.partition([node]),
            3..5 => self.crash_during_steps(node, number),
            5..10 => self.repair(),
            10 if self.cluster.machines.len() < 5 => self.join(),
            11..14 => self.paused_until = number + 30,
            14..22 => self.cluster.advance(Duration::from_secs(2)),
            22..42 => drop(self.cluster.run(store.put(&key, format!("{key}={number}")))),
            42..54 => drop(self.cluster.run(store.delete(&key))),
            54..56 => drop(self.cluster.run(store.delete_prefix("k/"))),
            56..62 => match self.cluster.run(store.increment("sum", 1)) {
                Ok(_) => self.increments = (self.increments.0 + 1, self.increments.1 + 1),
                Err(error) => self.increments.1 += i64::from(error.kind() == StoreErrorKind::Unconfirmed),
            },
            62..78 => self.check_reads(node),
            _ if number >= self.paused_until => drop(self.follow(node)),
            _ => {}
        }
    }

    /// Crashes a node while it writes two keys together.
    fn crash_during_steps(&mut self, node: usize, number: usize) {
        let store = self.cluster.store(node).clone();
        let pair = ["a", "b"].map(|name| Mutation::put(format!("pair/{number}/{name}"), "v"));
        self.cluster.spawn(async move { drop(store.apply(pair).await) });
        self.cluster.advance(Duration::from_micros(self.rng.random_range(0..1500)));
        self.cluster.crash(node);
    }

    fn repair(&mut self) {
        self.cluster.heal();
        for node in 0..self.cluster.machines.len() {
            if !self.cluster.machines[node].is_running {
                self.cluster.restart(node);
            }
        }
    }

    /// Adds a node, and reads from it once it has met the cluster. Before that, it is a cluster of its own.
    fn join(&mut self) {
        self.repair();
        let node = self.cluster.add_node();
        let store = self.cluster.store(node);
        self.cluster.run(async {
            let is_placed = self.cluster.config.placement_settings().is_some();
            while !(store.is_filling().unwrap()
                || is_placed && store.status().await.unwrap().member_count > 1)
            {
                self.cluster.sleep(Duration::from_millis(1)).await;
            }
        });
        self.check_reads(node);
    }

    /// A node may refuse, but it must not miss a key that every node had before the faults.
    fn check_reads(&mut self, node: usize) {
        let (store, key) = (self.cluster.store(node), format!("stable/{}", self.rng.random_range(0..STABLE)));
        assert!(!matches!(self.cluster.run(store.get(&key)), Ok(None)), "node {node} misses {key}");
        let Ok(all) = self.cluster.run(listed(store, "")) else { return };
        assert_eq!(
            all.keys().filter(|key| key.starts_with("stable/")).count(),
            STABLE,
            "node {node}: {all:?}"
        );
        assert!(all.iter().all(|(key, value)| !key.starts_with("k/") || value.starts_with(key)), "{all:?}");
    }

    /// Asks a node for some changes, as a request over HTTP does. Returns whether the copy is current then.
    fn follow(&mut self, node: usize) -> Result<bool, StoreError> {
        let store = self.cluster.store(node);
        let (step, cursor) = self.cluster.run(async {
            let mut feed =
                store.feed(b"", &self.cursor, StepBounds { keys_max: 6, bytes_max: 1 << 20 }).await?;
            Ok::<_, StoreError>((feed.look().await?, feed.cursor().await?))
        })?;
        self.cursor = cursor;
        let Some(step) = step else { return Ok(false) };
        if step.is_reset {
            self.mirror.clear();
        }
        for row in step.rows {
            match row.latest_state() {
                LatestState::Value(version) => self.mirror.insert(row.key.to_string(), text(&version.value)),
                _ => self.mirror.remove(&row.key.to_string()),
            };
        }
        let stable = self.mirror.keys().filter(|key| key.starts_with("stable/")).count();
        assert!(!step.is_whole || stable == STABLE, "node {node} ends the changes with {:?}", self.mirror);
        Ok(step.is_whole)
    }

    fn finish(mut self) {
        self.repair();
        self.cluster.settle();
        // The client pauses through a garbage collection once more.
        self.cluster.advance(Duration::from_secs(3));
        let is_current = (0..100).any(|_| {
            self.cluster.advance(Duration::from_millis(200));
            self.follow(0).unwrap()
        });
        assert!(is_current);
        for node in 0..self.cluster.machines.len() {
            assert_eq!(
                self.cluster.run(listed(self.cluster.store(node), "")).unwrap(),
                self.mirror,
                "node {node}"
            );
        }
        let sum: i64 = self.mirror.get("sum").map_or(0, |sum| sum.parse().unwrap());
        assert!((self.increments.0..=self.increments.1).contains(&sum), "{sum} of {:?}", self.increments);
        let halves = |end| self.mirror.keys().filter_map(|key| key.strip_suffix(end)).collect::<Vec<_>>();
        assert_eq!(halves("/a"), halves("/b"));
    }
}
