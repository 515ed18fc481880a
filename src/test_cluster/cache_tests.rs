//! Caches: their limits, and the counts of keys that expire.

use super::tests::config;
use super::*;
use crate::redis::tests::ask_store;

#[test]
fn a_cache_evicts_the_nearest_deadlines_and_nothing_else() {
    for (seed, rules) in [(1, ""), (2, ""), (2, "=4x2")] {
        let mut cluster = TestCluster::new(seed, 3, &config(&[("placement", rules)]));
        let ask = |cluster: &TestCluster, line: &str| cluster.run(ask_store(cluster.store(0), line));
        let value = "v".repeat(996);
        (0..3).for_each(|node| cluster.store(node).limit_cache(b"c/".to_vec(), 20_500));
        for line in [format!("SET c/00 {value}"), format!("SET other {value} EX 500")] {
            assert_eq!(ask(&cluster, &line), "+OK");
        }
        for number in (1..=20).rev() {
            if number == 5 {
                if seed == 1 {
                    cluster.crash(2)
                } else {
                    cluster.partition([2])
                }
                cluster.advance(Duration::from_secs(15));
            }
            assert_eq!(ask(&cluster, "DBSIZE"), format!(":{}", 22 - number));
            assert_eq!(ask(&cluster, &format!("SET c/{number:02} {value} EX {}", number * 1000)), "+OK");
        }
        cluster.heal();
        cluster.advance(Duration::from_secs(15));

        let answers =
            ["EXISTS c/01 c/02 c/03", "EXISTS c/00 c/04 other", "DBSIZE"].map(|line| ask(&cluster, line));
        assert_eq!(answers, [":0", ":3", ":19"], "seed {seed}, {rules}");
    }
}

#[test]
fn counts_follow_each_expiry_at_every_level() {
    for (level, rules) in itertools::iproduct!(["10", "latest"], ["", "=4x1"]) {
        let cluster = TestCluster::new(1, 2, &config(&[("placement", rules), ("max_cluster_level", level)]));
        let ask = |line: &str| cluster.run(ask_store(cluster.store(0), line));
        (0..30).for_each(|number| {
            assert_eq!(ask(&format!("SET k{number} v EX {}", 2 + number / 10 * 4)), "+OK")
        });

        for left in [30, 20, 10, 0] {
            assert_eq!(ask("DBSIZE"), format!(":{left}"), "level {level}, {rules}");
            assert_eq!(ask("KEYS *").matches('k').count(), left);
            cluster.advance(Duration::from_secs(4));
        }
    }
}

#[test]
fn questions_about_a_large_value_and_its_deadline_do_not_read_it() {
    for rules in ["", "=4x1"] {
        let cluster = TestCluster::new(1, 1, &config(&[("placement", rules)]));
        let (ask, value) = (|line: &str| cluster.run(ask_store(cluster.store(0), line)), "v".repeat(1 << 20));
        assert_eq!(ask(&format!("SET k {value}")), "+OK");

        // A transaction can read at most 1 GiB.
        for (command, reply) in
            [("EXISTS k", ":1"), ("TTL k", ":-1"), ("TYPE k", "+string"), ("EXPIRE k 90", ":1")]
        {
            let replies = ask(&format!("MULTI | {}EXEC", format!("{command} | ").repeat(1100)));
            assert!(replies.ends_with(&format!("*1100{}", format!(" {reply}").repeat(1100))), "{command}");
        }
        let replies = ask("MULTI | EXPIRE k 500 | STRLEN k | TTL k | OBJECT ENCODING k | EXEC | STRLEN k");
        assert!(replies.ends_with("*4 :1 :1048576 :500 $3 raw :1048576"), "{replies}");
    }
}

/// A value that is worth a marker.
fn large() -> String {
    "v".repeat(900)
}

#[test]
fn an_eviction_loses_to_each_change_that_its_node_has_not_seen() {
    for rules in ["", "=2x2"] {
        let cluster = TestCluster::new(1, 2, &config(&[("placement", rules), ("policies", "c/s=siblings")]));
        let ask = |node, line: &str| cluster.run(ask_store(cluster.store(node), line));
        cluster.store(1).limit_cache(b"c/".to_vec(), 9000);
        for key in ["c/written", "c/kept", "c/counted", "c/siblings", "c/old"] {
            assert_eq!(ask(0, &format!("SET {key} 7 EX 500")), "+OK");
        }
        for key in ["c/renewed", "c/extended", "c/deleted", "c/cut"] {
            assert_eq!(ask(0, &format!("HSET {key} f {} g 1 | EXPIRE {key} 500", large())), ":2 :1");
        }
        cluster.settle();
        cluster.partition([1]);
        cluster.advance(Duration::from_secs(15));
        ask(0, "SET c/written 8 | PERSIST c/kept | INCR c/counted | SET c/siblings 8");
        ask(0, "PERSIST c/renewed | HSET c/extended h 2 | PERSIST c/deleted | EXPIRE c/cut 5");
        ask(1, &format!("SET c/new {}", large().repeat(10)));
        cluster.advance(Duration::from_secs(5));
        assert_eq!(ask(1, "DBSIZE | DEL c/new c/deleted"), ":1 :1", "{rules}");
        let info = ask(1, "INFO");
        assert!(info.contains("evicted_keys:9 ") && info.contains("maxmemory:9000 "), "{info}");
        cluster.heal();
        cluster.advance(Duration::from_secs(15));

        for node in 0..2 {
            assert_eq!(ask(node, "MGET c/written c/kept c/counted c/siblings"), "*4 $1 8 $1 7 $1 8 $1 8");
            assert_eq!(ask(node, "HSTRLEN c/renewed f | HLEN c/renewed | TTL c/renewed"), ":900 :2 :-1");
            assert_eq!(ask(node, "HKEYS c/extended | EXPIRE c/extended 9 NX"), "*1 $1 h :0");
            assert_eq!(ask(node, "EXISTS c/old c/deleted c/cut"), ":0", "{rules}");
        }
    }
}

#[test]
fn a_cache_stays_within_its_limit_while_partitions_are_away() {
    let mut cluster = TestCluster::new(1, 2, &config(&[("placement", "=8x1")]));
    cluster.store(0).limit_cache(b"c/".to_vec(), 3000);
    cluster.settle();
    cluster.crash(1);
    cluster.advance(Duration::from_secs(15));
    let ask = |line: &str| cluster.run(ask_store(cluster.store(0), line));

    let keys = (0..24).map(|number| format!("c/{number}"));
    let stored = Vec::from_iter(keys.filter(|key| ask(&format!("SET {key} {} EX 5000", large())) == "+OK"));
    cluster.advance(Duration::from_secs(30));

    assert!((6..24).contains(&stored.len()), "{stored:?}");
    let left = ask(&format!("EXISTS {}", stored.join(" ")));
    assert!([":2", ":3"].contains(&&*left), "{left}");
}

#[test]
fn a_clock_that_was_ahead_has_removed_nothing() {
    for (nodes, rules) in [(1, ""), (2, ""), (2, "=2x1")] {
        let cluster = TestCluster::new(1, nodes, &config(&[("placement", rules), ("tombstone_grace", "1s")]));
        let ask = |line: &str| cluster.run(ask_store(cluster.store(0), line));
        for key in 0..4 {
            assert_eq!(
                ask(&format!("SET s{key} v EX 3600 | HSET h{key} f v | EXPIRE h{key} 3600")),
                "+OK :1 :1"
            );
        }
        for millis in [7_200_000, 0] {
            cluster.skew(0, millis);
            cluster.advance(Duration::from_secs(15));
        }

        assert_eq!(ask("DBSIZE | EXISTS s0 s1 s2 s3 h0 h1 h2 h3"), ":8 :8", "{nodes} nodes, {rules}");
    }
}
