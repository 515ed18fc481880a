use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};

use futures_util::FutureExt;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::redis::tests::ask_store;
use crate::store::SMALL_STEP;
use crate::{Config, TestCluster};

/// The state of a client that applies all its steps.
#[derive(Default)]
struct Mirror {
    values: BTreeMap<String, Vec<u8>>,
    cursor: Vec<u8>,
    elements: usize,
    wakeups: usize,
    /// The looks that had to wait for a thread or a node.
    reads: usize,
    resets: usize,
}

fn cluster(seed: u64, nodes: usize, rules: &str) -> TestCluster {
    let settings = [("node_id", "any"), ("placement", rules), ("tombstone_grace", "3s")];
    let cluster = TestCluster::new(seed, nodes, &Config::from_settings(settings).unwrap());
    cluster.settle();
    cluster
}

/// Starts a client of node 0.
fn follow(cluster: &TestCluster, prefix: &str) -> Arc<Mutex<Mirror>> {
    let store = cluster.store(0).clone();
    let mut follower = FeedFollower::new(store.new_feed(prefix.as_bytes(), SMALL_STEP));
    let shared = Arc::new(Mutex::new(Mirror::default()));
    let mirror = Arc::clone(&shared);
    cluster.spawn(async move {
        loop {
            let step = {
                let mut look = pin!(follower.look());
                let at_once = look.as_mut().now_or_never();
                mirror.lock().unwrap().reads += usize::from(at_once.is_none());
                if let Some(step) = at_once { step } else { look.await }.ok().flatten()
            };
            let has_more = step.as_ref().is_some_and(|step| !step.is_whole);
            mirror.lock().unwrap().apply(step, follower.feed().full_cursor());
            if !has_more && follower.wait(Duration::MAX).await.is_err() {
                return;
            }
        }
    });
    shared
}

impl Mirror {
    fn apply(&mut self, step: Option<FeedStep>, cursor: Vec<u8>) {
        self.wakeups += 1;
        self.cursor = cursor;
        let Some(step) = step else { return };
        if step.is_reset {
            self.resets += 1;
            self.values.clear();
        }
        self.elements += step.elements.len();
        for row in step.rows {
            match row.shown() {
                Some(version) => self.values.insert(row.key.to_string(), version.value.to_vec()),
                None => self.values.remove(&row.key.to_string()),
            };
        }
    }
}

/// Sends 100 writes in 5 s.
fn write_others(cluster: &TestCluster) {
    for number in 0..50 {
        for line in [format!("SET other/{number} v"), format!("DEL other/{number}")] {
            cluster.run(ask_store(cluster.store(0), &line));
            cluster.advance(Duration::from_millis(50));
        }
    }
}

#[test]
fn a_write_wakes_only_the_followers_of_its_key() {
    for (nodes, rules) in [(1, ""), (3, "=4x1")] {
        let cluster = cluster(1, nodes, rules);
        let mirrors = ["a/", "a/", "b/", "b/"].map(|prefix| follow(&cluster, prefix));
        cluster.advance(Duration::from_secs(6));
        let wakeups = || mirrors.each_ref().map(|it| std::mem::take(&mut it.lock().unwrap().wakeups));
        wakeups();

        write_others(&cluster);
        let counts = wakeups();
        assert!(counts.iter().all(|count| (4..=6).contains(count)), "{rules}: {counts:?}");

        cluster.run(ask_store(cluster.store(0), "SET a/1 v | SADD b/set x"));
        cluster.advance(Duration::from_millis(300));
        let heard = mirrors.each_ref().map(|mirror| {
            let mirror = mirror.lock().unwrap();
            (mirror.values.len(), mirror.elements > 0)
        });
        assert_eq!(heard, [(1, false), (1, false), (0, true), (0, true)], "{rules}");
    }
}

#[test]
fn an_idle_follower_keeps_its_cursor_ahead_of_garbage_collection_without_reading() {
    for (nodes, rules) in [(2, ""), (3, "=4x2")] {
        let cluster = cluster(1, nodes, rules);
        let [mirror, _other] = ["a/", "a/"].map(|prefix| follow(&cluster, prefix));
        cluster.run(ask_store(cluster.store(0), "SET a/1 v"));
        cluster.advance(Duration::from_secs(6));
        let (first_cursor, first_reads) = {
            let mirror = mirror.lock().unwrap();
            (mirror.cursor.clone(), mirror.reads)
        };

        write_others(&cluster);
        cluster.advance(Duration::from_secs(120));

        let mirror = mirror.lock().unwrap();
        assert_eq!((mirror.reads, mirror.resets), (first_reads, 0), "{rules}");
        let resumed = |cursor: &[u8]| {
            let mut feed = cluster.store(1).feed_after(b"a/", cursor, SMALL_STEP).unwrap();
            let step = cluster.run(feed.look()).unwrap().unwrap();
            (step.is_reset, step.rows.len())
        };
        assert_eq!([resumed(&first_cursor), resumed(&mirror.cursor)], [(true, 1), (false, 0)], "{rules}");
    }
}

#[test]
fn a_long_grace_lets_an_idle_follower_sleep_for_many_seconds() {
    let cluster = TestCluster::new(1, 1, &Config::from_settings([("node_id", "any")]).unwrap());
    cluster.settle();
    let mirror = follow(&cluster, "a/");
    cluster.advance(Duration::from_secs(6));
    let before = mirror.lock().unwrap().wakeups;

    for _ in 0..3 {
        write_others(&cluster);
    }

    assert_eq!(mirror.lock().unwrap().wakeups - before, 1);
}

#[test]
fn a_woken_follower_skips_the_deletes_that_were_collected_while_it_slept() {
    for (nodes, rules) in [(1, ""), (3, "=4x2")] {
        let cluster = cluster(1, nodes, rules);
        let store = cluster.store(0);
        cluster.run(ask_store(store, "SET a/0 v"));
        let _other = follow(&cluster, "a/");
        let mut follower = FeedFollower::new(store.new_feed(b"a/", SMALL_STEP));
        for _ in 0..4 {
            cluster.run(follower.look()).unwrap();
            cluster.run(follower.wait(Duration::MAX)).unwrap();
        }
        let old_cursor = follower.feed().full_cursor();
        write_others(&cluster);
        cluster.advance(Duration::from_secs(120));

        cluster.run(ask_store(store, "SET a/1 v | SET a/2 v"));
        cluster.advance(Duration::from_millis(300));

        let step = cluster.run(follower.look()).unwrap().unwrap();
        assert_eq!((step.is_reset, step.rows.len()), (false, 2), "{rules}");
        let mut resumed = store.feed_after(b"a/", &old_cursor, SMALL_STEP).unwrap();
        assert!(cluster.run(resumed.look()).unwrap().unwrap().is_reset, "{rules}");
    }
}

#[test]
fn a_follower_hears_that_a_partition_is_out_of_reach() {
    let cluster = cluster(1, 3, "=8x1");
    let _other = follow(&cluster, "a/");
    let mut watch = cluster.store(0).watch("a/");
    assert!(cluster.run(watch.next()).unwrap().is_current);
    let mut next = pin!(watch.next());
    cluster.run(async {
        tokio::select! {
            biased;
            changes = &mut next => panic!("{changes:?}"),
            () = cluster.sleep(Duration::from_secs(10)) => {}
        }
    });

    cluster.partition([0]);

    assert_eq!(cluster.run(next).unwrap_err().kind(), crate::StoreErrorKind::Unavailable);
}

#[test]
fn the_reader_ends_with_its_last_follower() {
    let cluster = cluster(1, 1, "");
    let store = cluster.store(0);
    let readers = || store.0.waiters.entries().shared_readers.len();
    let mut follower = FeedFollower::new(store.new_feed(b"a/", SMALL_STEP));
    cluster.run(follower.look()).unwrap();
    assert_eq!(readers(), 0);
    cluster.run(follower.wait(Duration::MAX)).unwrap();
    cluster.advance(Duration::from_secs(10));
    assert_eq!(readers(), 1);

    drop(follower);
    cluster.advance(Duration::from_secs(10));

    assert_eq!((readers(), store.0.waiters.entries().followers_of(b"a/")), (0, 0));
}

#[test]
fn followers_end_with_the_values_of_the_store_after_faults() {
    for (seed, rules) in (0..12).zip(["", "=4x2"].into_iter().cycle()) {
        let mut cluster = cluster(seed, 3, rules);
        let prefixes = ["", "", "k1", "k1", "k2", "k2", "k33"];
        let mirrors = prefixes.map(|prefix| follow(&cluster, prefix));
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        for value in 0..80 {
            let node = rng.random_range(0..3);
            let key = format!("k{}", rng.random_range(10..40));
            match rng.random_range(0..20) {
                0 => cluster.partition([node]),
                1 | 2 => cluster.heal(),
                3 => cluster.restart(node.max(1)),
                4..9 => drop(cluster.run(ask_store(cluster.store(node), &format!("DEL {key}")))),
                _ => drop(cluster.run(ask_store(cluster.store(node), &format!("SET {key} {value}")))),
            }
            cluster.advance(Duration::from_millis(rng.random_range(0..12_u64).pow(3)));
        }
        cluster.heal();
        cluster.settle();
        cluster.advance(Duration::from_secs(30));

        for (prefix, mirror) in prefixes.iter().zip(mirrors) {
            let mut expected = Mirror::default();
            let mut feed = cluster.store(0).new_feed(prefix.as_bytes(), SMALL_STEP);
            expected.apply(cluster.run(feed.look()).unwrap(), Vec::new());
            assert_eq!(mirror.lock().unwrap().values, expected.values, "seed {seed}, prefix {prefix}");
        }
    }
}
