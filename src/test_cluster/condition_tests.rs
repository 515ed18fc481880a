//! Conditions and deadlines of clients at several nodes, with and without a majority.

use futures_util::future::join_all;

use super::tests::config;
use super::*;
use crate::redis::tests::{ask_session, ask_store};
use crate::store::{Mutation, StoreErrorKind};

const SECOND: Duration = Duration::from_secs(1);

/// Three nodes without placement rules, and four of which one lacks all keys.
fn clusters() -> impl Iterator<Item = TestCluster> {
    [("", 3), ("=1x3", 4)].into_iter().map(|(rules, nodes)| {
        println!("placement `{rules}`");
        TestCluster::new(1, nodes, &config(&[("placement", rules), ("majority_prefixes", "locks/")]))
    })
}

fn ask(cluster: &TestCluster, node: usize, lines: &str) -> String {
    cluster.run(ask_store(cluster.store(node), lines))
}

/// The sorted replies of twelve clients at three nodes.
fn race(cluster: &TestCluster, lines: &str) -> Vec<String> {
    let mut replies =
        cluster.run(join_all((0..12).map(|client| ask_store(cluster.store(client % 3), lines))));
    replies.sort();
    replies
}

#[test]
fn clients_of_all_nodes_have_one_winner_and_lose_no_write() {
    for (cluster, prefix) in
        ["", "locks/"].into_iter().flat_map(|it| clusters().map(move |cluster| (cluster, it)))
    {
        let winners = race(&cluster, &format!("SETNX {prefix}a 1"));
        assert_eq!(winners.concat(), ":0".repeat(11) + ":1");
        let lengths = race(&cluster, &format!("APPEND {prefix}b x"));
        assert_eq!(
            std::collections::BTreeSet::from_iter(lengths),
            (1..=12).map(|n| format!(":{n}")).collect()
        );
    }
}

#[test]
fn a_pipeline_under_a_majority_prefix_keeps_its_order_and_its_deadline() {
    for cluster in clusters() {
        for node in 0..3 {
            let lines = "SET locks/n 5 EX 100 | INCR locks/n | GET locks/n | TTL locks/n | EXPIRE locks/n 200 | \
                         MULTI | INCR locks/n | INCR locks/n | EXEC | TTL locks/n | DEL locks/n | EXISTS locks/n";
            assert_eq!(
                ask(&cluster, node, lines),
                "+OK :6 $1 6 :100 :1 +OK +QUEUED +QUEUED *2 :7 :8 :200 :1 :0"
            );
        }
        assert_eq!(cluster.run(cluster.store(1).increment("locks/n", 2)).unwrap(), 2);
        assert_eq!(cluster.run(cluster.store(2).increment("locks/n", 3)).unwrap(), 5);
        assert_eq!(cluster.run(cluster.store(2).delete_prefix("locks/")).unwrap(), 1);
    }
}

#[test]
fn a_write_that_no_majority_can_cover_is_refused_and_changes_nothing() {
    for cluster in clusters() {
        for line in [
            "HSET locks/h f v",
            "MSET locks/a 1 other 2",
            "MSET locks/a 1 locks/b 2",
            r#"EVAL "redis.call('GET', KEYS[2]) return redis.call('SET', KEYS[1], 1)" 2 locks/a other"#,
        ] {
            let reply = ask(&cluster, 1, line);
            assert!(reply.starts_with("-ERR") && reply.contains("majority_prefixes"), "{line}: {reply}");
        }
        assert_eq!(ask(&cluster, 1, "EXISTS locks/h locks/a locks/b other"), ":0");
    }
}

#[test]
fn a_condition_for_a_majority_stores_nothing_on_the_smaller_side() {
    let cluster = TestCluster::new(1, 3, &config(&[]));
    let take = |node, name| {
        let mutation = Mutation::put("leader", name).if_absent().on_majority();
        cluster.run(cluster.store(node).apply([mutation])).map_err(|error| error.kind())
    };
    cluster.skew(0, 30_000);
    cluster.partition([0]);
    cluster.advance(10 * SECOND);

    assert_eq!(take(0, "ann"), Err(StoreErrorKind::Unavailable));
    assert!(take(1, "bob").is_ok());
    assert_eq!(take(2, "cid"), Err(StoreErrorKind::ConditionFailed));
    cluster.heal();
    cluster.settle();
    assert_eq!(ask(&cluster, 0, "GET leader"), "$3 bob");
}

#[test]
fn a_condition_for_a_majority_fails_at_once_on_a_collection() {
    let cluster = TestCluster::new(1, 3, &config(&[]));
    ask(&cluster, 0, "HSET leader name ann");
    cluster.settle();
    let mutation = Mutation::put("leader", "bob").if_absent().on_majority();
    let error = cluster.run(cluster.store(1).apply([mutation])).unwrap_err();
    assert_eq!(error.kind(), StoreErrorKind::ConditionFailed);
}

#[test]
fn a_watch_outlasts_the_tombstones_of_an_earlier_removal_but_no_new_element() {
    let cluster = TestCluster::new(1, 3, &config(&[]));
    let items = Vec::from_iter((0..3000).map(|number| number.to_string())).join(" ");
    for (node, between, expected) in
        [(0, "PING", "*1 :1"), (2, "PING", "*1 :2"), (2, "RPUSH l x | LPOP l", "*-1")]
    {
        ask(&cluster, node, &format!("RPUSH l {items}"));
        cluster.advance(SECOND);
        let mut session = crate::redis::RedisService::new(cluster.store(node).clone(), 1).connect();
        cluster.run(ask_session(&mut session, "DEL l | WATCH l"));
        ask(&cluster, node, between);
        cluster.advance(SECOND);
        let reply = cluster.run(ask_session(&mut session, "MULTI | INCR n | EXEC"));
        assert_eq!(reply, format!("+OK +QUEUED {expected}"), "{between} at {node}");
    }
}

#[test]
fn a_node_with_a_wrong_clock_goes_by_the_time_of_the_others_also_while_it_is_cut_off() {
    for millis in [-3_600_000, 50_000, 86_400_000] {
        for cluster in clusters() {
            cluster.skew(0, millis);
            cluster.advance(3 * SECOND);
            ask(&cluster, 0, "SET short v EX 2 | SET long v EX 30");
            ask(&cluster, 1, "SET other v EX 30");
            cluster.advance(4 * SECOND);
            for node in 0..3 {
                assert_eq!(
                    ask(&cluster, node, "EXISTS short | EXISTS long other"),
                    ":0 :2",
                    "{millis} at {node}"
                );
            }
            cluster.partition([0]);
            cluster.advance(10 * SECOND);
            assert!(!ask(&cluster, 0, "EXISTS long other").starts_with(":0"), "{millis}");
        }
    }
}

#[test]
fn a_member_with_other_majority_prefixes_is_named_until_it_has_the_same() {
    let mut cluster = TestCluster::new(1, 3, &config(&[("majority_prefixes", "locks/,jobs/")]));
    for (prefixes, expected) in
        [("locks/", [&["node2"][..], &["node0", "node1"]]), ("jobs/,locks/", [&[], &[]])]
    {
        cluster.crash(2);
        cluster.machines[2].settings.majority_prefixes =
            config(&[("majority_prefixes", prefixes)]).majority_prefixes;
        cluster.restart(2);
        cluster.advance(10 * SECOND);
        for (node, expected) in [0, 2].into_iter().zip(expected) {
            let troubles = cluster.run(cluster.store(node).status()).unwrap().troubles;
            assert!(troubles.iter().all(|it| it.kind == crate::model::TroubleKind::OtherMajorityPrefixes));
            assert_eq!(Vec::from_iter(troubles.iter().map(|it| it.member.to_string())), expected);
        }
    }
}
