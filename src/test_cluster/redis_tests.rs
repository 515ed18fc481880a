//! Redis clients on several nodes, under partitions and crashes. `REKNIT_STORE_SEEDS=FIRST..END` plays other seeds.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::tests::config;
use super::*;
use crate::redis::tests::{ask_session, ask_store};
use crate::redis::{RedisService, RedisSession};

fn ask(cluster: &TestCluster, node: usize, lines: &str) -> String {
    cluster.run(ask_store(cluster.store(node), lines))
}

/// A node's service, which hears the messages of other nodes.
fn listening(cluster: &TestCluster, node: usize) -> RedisService {
    let service = RedisService::new(cluster.store(node).clone(), node as u64);
    let relay = service.clone();
    cluster.spawn(async move { relay.relay().await });
    service
}

fn messages(cluster: &TestCluster, subscriber: &mut RedisSession) -> Vec<String> {
    cluster.run(subscriber.messages()).iter().map(ToString::to_string).collect()
}

#[test]
fn a_rate_limiter_counts_both_sides_of_a_partition_and_a_logout_holds() {
    let cluster = TestCluster::new(1, 2, &config(&[]));
    ask(&cluster, 0, "SET session anna EX 600");
    cluster.settle();
    cluster.partition([0]);
    for node in [0, 1, 1] {
        ask(&cluster, node, "MULTI | INCR plain | EXPIRE plain 600 | EXEC");
        ask(
            &cluster,
            node,
            r#"EVAL "redis.call('SET', KEYS[1], 0, 'EX', 600, 'NX') return redis.call('INCR', KEYS[1])" 1 lua"#,
        );
    }
    ask(&cluster, 0, "DEL session");
    cluster.advance(Duration::from_secs(1));
    assert_eq!(ask(&cluster, 1, "EXPIRE session 600"), ":1");
    cluster.heal();
    cluster.settle();

    for node in [0, 1] {
        assert_eq!(ask(&cluster, node, "MGET plain lua session"), "*3 $1 3 $1 3 $-1");
    }
}

#[test]
fn wait_counts_the_nodes_that_have_the_writes() {
    let cluster = TestCluster::new(1, 3, &config(&[]));
    assert_eq!(ask(&cluster, 0, "SET a 1 | WAIT 2 0"), "+OK :2");
    cluster.partition([2]);
    assert_eq!(ask(&cluster, 0, "SET a 2 | WAIT 2 300"), "+OK :1");
    assert_eq!(ask(&cluster, 1, "GET a"), "$1 2");
}

#[test]
fn messages_reach_other_nodes_in_order_or_their_subscribers_are_disconnected() {
    for placement in ["", "=4x2"] {
        let cluster = TestCluster::new(1, 3, &config(&[("placement", placement)]));
        // The third node has no Redis clients.
        let (mut client, mut subscriber) =
            (listening(&cluster, 0).connect(), listening(&cluster, 1).connect());
        cluster.run(ask_session(&mut subscriber, "SUBSCRIBE news"));
        let began = cluster.executor.now().mono;
        let counts = cluster.run(ask_session(&mut client, "PUBSUB NUMSUB news other | PUBSUB CHANNELS n*"));
        assert_eq!(counts, "*4 $4 news :1 $5 other :0 *1 $4 news");
        assert!(cluster.executor.now().mono.since(began) < Duration::from_secs(1));

        for number in 0..6 {
            cluster.partition((number % 3 == 1).then_some(1));
            cluster.run(ask_session(&mut client, &format!("PUBLISH news {number}")));
            cluster.advance(Duration::from_secs(number));
        }
        cluster.settle();
        let expected: Vec<_> = (0..6).map(|number| format!(r#"["message", "news", "{number}"]"#)).collect();
        assert_eq!(messages(&cluster, &mut subscriber), expected);

        cluster.partition([1]);
        // A message that is in its pipe already would still arrive.
        cluster.advance(Duration::from_secs(20));
        cluster.run(ask_session(&mut client, "PUBLISH news late"));
        cluster.advance(Duration::from_secs(61));
        cluster.heal();
        assert!(messages(&cluster, &mut subscriber)[0].contains("some messages did not reach this node"));
    }
}

#[test]
fn a_subscriber_is_disconnected_if_a_message_ends_with_its_node() {
    for placement in ["", "=4x2"] {
        let mut cluster = TestCluster::new(1, 2, &config(&[("placement", placement)]));
        let mut subscriber = listening(&cluster, 1).connect();
        cluster.run(ask_session(&mut subscriber, "SUBSCRIBE news"));
        cluster.partition([1]);
        ask(&cluster, 0, "PUBLISH news lost");

        cluster.restart(0);
        cluster.heal();

        assert!(messages(&cluster, &mut subscriber)[0].contains("some messages did not reach this node"));
    }
}

#[test]
fn a_restart_disturbs_no_subscriber_if_the_farewell_was_the_last_notice() {
    for (seed, placement) in [(1, ""), (2, "=4x2"), (3, ""), (4, "=4x2")] {
        let mut cluster = TestCluster::new(seed, 2, &config(&[("placement", placement)]));
        let mut subscriber = listening(&cluster, 1).connect();
        cluster.run(ask_session(&mut subscriber, "SUBSCRIBE news"));
        cluster.run(cluster.store(0).broadcast(vec![crate::model::notice::Notice::Farewell(0)])).unwrap();
        ask(&cluster, 0, if seed > 2 { "PUBLISH other later" } else { "PING" });
        cluster.advance(Duration::from_secs(1));

        cluster.restart(0);
        cluster.settle();
        ask(&cluster, 0, "PUBLISH news hello");

        assert!(messages(&cluster, &mut subscriber)[0].contains(if seed > 2 {
            "did not reach"
        } else {
            "hello"
        }));
    }
}

#[test]
fn messages_and_confirmations_cross_a_hub() {
    for (seed, placement) in [(1, ""), (2, "=4x3"), (3, "")] {
        let cluster = TestCluster::new(seed, 3, &config(&[("placement", placement)]));
        let mut subscriber = listening(&cluster, 2).connect();
        cluster.run(ask_session(&mut subscriber, "SUBSCRIBE news"));
        cluster.links.cut([1, 2]);
        cluster.advance(Duration::from_secs(15));

        assert_eq!(
            ask(&cluster, 1, "SET a 1 | WAIT 2 5000 | PUBLISH news hello"),
            "+OK :2 :0",
            "{placement}"
        );

        assert!(messages(&cluster, &mut subscriber)[0].contains("hello"));
    }
}

#[test]
fn a_node_stays_ready_when_a_peer_behind_a_hub_gets_its_own_link() {
    let mut cluster = TestCluster::new(1, 3, &config(&[]));
    cluster.links.cut([1, 2]);
    cluster.restart(2);
    cluster.advance(Duration::from_secs(3));
    cluster.links.cut([0, 0]);
    cluster.advance(Duration::from_secs(40));
    let status = cluster.run(cluster.store(2).status()).unwrap();
    assert!(status.peers.iter().all(|peer| peer.link.as_ref().is_some_and(|link| link.via.is_none())));
    assert!(status.is_caught_up);
}

#[test]
fn the_first_clients_of_a_new_node_get_all_that_the_highest_level_offers() {
    let cases = [
        ("MULTI | SET t 1 | INCR t | EXPIRE t 9 | EXEC", "+OK +QUEUED +QUEUED +QUEUED *3 +OK :2 :1"),
        ("INCRBYFLOAT t 0.5", "$3 0.5"),
        ("SET /users a | EXISTS users", "+OK :0"),
        ("SELECT 1 | SET t 1", "+OK +OK"),
    ];
    for (seed, placement) in (0..4).flat_map(|seed| [(seed, ""), (seed, "=4x2")]) {
        let (lines, replies) = cases[seed as usize];
        let mut cluster = TestCluster::new(seed, 1, &config(&[("placement", placement)]));
        let (first, second) = (cluster.add_node(), cluster.add_node());

        let (increment, answer) = cluster.run(async {
            for node in [first, second] {
                cluster.store(node).expect_contact(Vec::new(), |_| None);
                cluster.store(node).first_contact().await;
            }
            tokio::join!(biased; cluster.store(first).increment("n", 1), ask_store(cluster.store(second), lines))
        });

        assert_eq!((increment.unwrap(), answer.as_str()), (1, replies), "{seed} {placement}");
    }
}

#[test]
fn a_node_that_meets_none_of_its_seeds_takes_each_plain_write_and_calls_nothing_absent() {
    let mut cluster = TestCluster::new(1, 1, &config(&[]));
    let node = cluster.add_node();
    cluster.partition([node]);

    assert_eq!(ask(&cluster, node, "SET k v | HSET h f v | RPUSH l v | GET k"), "+OK :1 :1 $1 v");
    for command in ["GET other", "SET other v NX", "INCR n", "HGETALL h"] {
        let answer = ask(&cluster, node, command);
        assert!(answer.starts_with("-LOADING"), "{command}: {answer}");
    }
}

#[test]
fn keys_of_several_nodes_can_be_written_one_by_one_but_not_in_a_transaction() {
    let cluster = TestCluster::new(1, 3, &config(&[("placement", "=16x1")]));
    let keys: Vec<String> = (0..20).map(|number| format!("k{number}")).collect();
    let (names, pairs) = (keys.join(" "), keys.join(" v ") + " v");
    assert_eq!(ask(&cluster, 0, &format!("MSET {pairs} | EXISTS {names} | DEL {names} x")), "+OK :20 :20");
    let replies = ask(&cluster, 0, &format!("MULTI | MSET {pairs} | EXEC | DBSIZE"));
    assert!(replies.ends_with("cannot be changed atomically :0"), "{replies}");
}

#[test]
fn transactions_increments_and_flushes_hold_under_faults() {
    for seed in crate::testing::cases::seeds(3) {
        for placement in ["", "=4x2"] {
            println!(
                "placement `{placement}`; repeat with: REKNIT_STORE_SEEDS={seed}..{} cargo test -p reknit --lib under_faults",
                seed + 1
            );
            let cluster =
                TestCluster::new(seed, 3, &config(&[("placement", placement), ("throttle_delay_ms", "500")]));
            // A node that restarts with an empty store lists no keys until it has met its peers.
            ask(&cluster, 0, "SET first 1");
            cluster.settle();
            let mut run = RedisRun { cluster, rng: ChaCha8Rng::seed_from_u64(seed), transfers: Vec::new() };
            (0..60).for_each(|_| run.step());
            run.finish();
        }
    }
}

/// Each transfer moves 1 between two numbers, and leaves a receipt. Flushes of database 1 must touch none of these.
struct RedisRun {
    cluster: TestCluster,
    rng: ChaCha8Rng,
    /// Whether each transfer was confirmed.
    transfers: Vec<Arc<AtomicBool>>,
}

impl RedisRun {
    fn step(&mut self) {
        let node = self.rng.random_range(0..3);
        match self.rng.random_range(0..20) {
            0 => self.cluster.partition([node]),
            1 | 2 => self.cluster.heal(),
            3..6 => {
                self.transfer(node);
                self.cluster.advance(Duration::from_micros(self.rng.random_range(0..1500)));
                self.cluster.restart(node);
                if self.cluster.config.placement_settings().is_none() {
                    self.check_own_disk(node);
                }
            }
            6 | 7 => self.flush(node),
            8 | 9 => self.cluster.advance(Duration::from_millis(700)),
            _ => {
                self.transfer(node);
                self.cluster.advance(Duration::from_millis(self.rng.random_range(0..3)));
            }
        }
    }

    fn transfer(&mut self, node: usize) {
        let (number, is_confirmed) = (self.transfers.len(), Arc::<AtomicBool>::default());
        let lines = match self.rng.random() {
            true => format!(
                "MULTI | DECR from | INCR to | EXPIRE to 9999 | INCR on/{node} | SET receipt/{node}/{number} 1 | EXEC"
            ),
            false => format!(
                r#"EVAL "for i = 1, 3 do redis.call(ARGV[i], KEYS[i]) end return {{redis.call('SET', KEYS[4], 1)}}" 4 from to on/{node} receipt/{node}/{number} DECR INCR INCR"#
            ),
        };
        self.transfers.push(Arc::clone(&is_confirmed));
        let store = self.cluster.store(node).clone();
        self.cluster.spawn(async move {
            is_confirmed.store(ask_store(&store, &lines).await.ends_with(" +OK"), Ordering::Relaxed);
        });
    }

    /// A node has all writes of its own transactions, or none.
    fn check_own_disk(&self, node: usize) {
        // A transaction that also wrote would go to the keeper.
        let reply =
            ask(&self.cluster, node, &format!("MULTI | KEYS receipt/{node}/* | GET on/{node} | EXEC"));
        let words: Vec<&str> = reply.split(' ').collect();
        let sum = words.last().and_then(|last| last.parse().ok()).unwrap_or(0);
        assert_eq!(words[4], format!("*{sum}"), "{reply}");
    }

    fn flush(&mut self, node: usize) {
        let key = self.rng.random::<u32>();
        let reply = ask(&self.cluster, node, &format!("SELECT 1 | SET {key} 1 | FLUSHDB | EXISTS {key}"));
        // With placement, the next command may go to another replica.
        assert!(self.cluster.config.placement_settings().is_some() || reply == "+OK +OK +OK :0", "{reply}");
    }

    fn finish(self) {
        self.cluster.heal();
        self.cluster.advance(Duration::from_secs(15));
        self.cluster.settle();
        assert_eq!(ask(&self.cluster, 0, "SELECT 1 | FLUSHDB"), "+OK +OK");
        self.cluster.settle();
        for node in 0..3 {
            let listed = ask(&self.cluster, node, "KEYS receipt/*");
            let receipts = listed.split(' ').filter_map(|word| word.rsplit_once('/')?.1.parse().ok());
            let receipts: BTreeSet<usize> = receipts.collect();
            for (number, is_confirmed) in self.transfers.iter().enumerate() {
                assert!(
                    !is_confirmed.load(Ordering::Relaxed) || receipts.contains(&number),
                    "{number} is lost"
                );
            }
            let number = |key| {
                ask(&self.cluster, node, &format!("GET {key}"))
                    .split(' ')
                    .nth(1)
                    .map_or(0, |it| it.parse().unwrap())
            };
            let count = receipts.len() as i64;
            assert_eq!((number("from"), number("to")), (-count, count), "node {node}");
            assert!(count > 0 || self.cluster.config.placement_settings().is_some());
            assert_eq!(ask(&self.cluster, node, "SELECT 1 | DBSIZE"), "+OK :0");
        }
    }
}

#[test]
fn subscribers_are_not_counted_without_a_node_that_should_answer() {
    let cluster = TestCluster::new(1, 2, &config(&[]));
    let mut client = listening(&cluster, 0).connect();
    let mut subscriber = listening(&cluster, 1).connect();
    cluster.run(ask_session(&mut subscriber, "SUBSCRIBE news"));
    let mut count = || cluster.run(ask_session(&mut client, "PUBSUB NUMSUB news"));
    assert_eq!(count(), "*2 $4 news :1");

    cluster.partition([1]);

    assert!(count().starts_with("-TRYAGAIN"));
}

#[test]
fn a_count_of_keys_that_has_failed_is_not_shown_as_zero() {
    let cluster = TestCluster::new(1, 2, &config(&[("placement", "=16x1")]));
    cluster.settle();
    cluster.partition([1]);
    cluster.advance(Duration::from_secs(60));

    assert!(ask(&cluster, 0, "INFO keyspace").starts_with("-TRYAGAIN"));
    let all = ask(&cluster, 0, "INFO");
    assert!(all.contains("# Server") && !all.contains("# Keyspace"), "{all}");
}

#[test]
fn a_scan_of_partitions_returns_each_lasting_key_once_and_in_order_while_keys_change() {
    let cluster = TestCluster::new(1, 1, &config(&[("placement", "k=16x1")]));
    let mut client = RedisService::new(cluster.store(0).clone(), 1).connect();
    let mut ask = |lines: &str| cluster.run(ask_session(&mut client, lines));
    let lasting = Vec::from_iter((0..60).map(|number| format!("{}{number:02}", ["a", "k", "k"][number % 3])));
    for (number, key) in lasting.iter().enumerate() {
        ask(&format!("{} {key} 1 | SET {key}-gone 1", ["SET", "LPUSH"][number % 2]));
    }
    ask("SELECT 1 | SET other 1 | SELECT 0");
    let mut found = Vec::new();
    let mut cursor = "0".to_owned();

    for step in 0.. {
        let reply = ask(&format!("SCAN {cursor} COUNT 5"));
        let words = Vec::from_iter(reply.split(' ').map(str::to_owned));
        found.extend(words.iter().skip(5).step_by(2).cloned());
        cursor = words[2].clone();
        if cursor == "0" {
            break;
        }
        for (number, key) in lasting.iter().enumerate().filter(|(number, _)| number % 4 == step % 4) {
            ask(&format!("DEL {key}-gone | SET {key}-new 1"));
            if number % 2 == 1 {
                // The only row of the list moves to an earlier key.
                ask(&format!("LPUSH {key} 1 | RPOP {key}"));
            }
        }
    }

    assert!(found.is_sorted_by(|one, other| one < other), "{found:?}");
    assert!(lasting.iter().all(|key| found.contains(key)), "{found:?}");
    assert!(!found.iter().any(|key| key.starts_with('k') && key.ends_with("gone")), "{found:?}");
}

#[test]
fn a_scan_of_partitions_may_repeat_a_step_or_widen_its_pattern() {
    let cluster = TestCluster::new(1, 1, &config(&[("placement", "=8x1")]));
    let mut client = RedisService::new(cluster.store(0).clone(), 1).connect();
    let mut ask = |lines: &str| cluster.run(ask_session(&mut client, lines));
    ask("MSET a1 1 a2 1 b1 1 b2 1 b3 1 b4 1 b5 1");
    let first = ask("SCAN 0 MATCH a* COUNT 1");
    let next = format!("SCAN {}", first.split(' ').nth(2).unwrap());

    for _ in 0..2 {
        assert_eq!(ask(&next), "*2 $1 0 *6 $2 a2 $2 b1 $2 b2 $2 b3 $2 b4 $2 b5");
    }
}
