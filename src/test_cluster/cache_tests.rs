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
    for (level, rules) in itertools::iproduct!(["5", "latest"], ["", "=4x1"]) {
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
