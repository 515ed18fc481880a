use std::ops::Bound;

use super::*;
use crate::model::{Ack, RecordQuery, Reply, Request};
use crate::testing::partitions::{PartitionedCluster, key, put, rule};

/// A cluster with one partition, the node that does not hold it, and the node that it asks first.
fn front_and_first() -> (PartitionedCluster, char, char) {
    let mut cluster = PartitionedCluster::with_rules("a b c d", 1, vec![rule("", 1, 3, None)]);
    let Reply::Partitions(views) = cluster.ask('a', Request::Partitions { without: None }) else { panic!() };
    let owners: Vec<char> = views[0].owners.iter().filter_map(|id| id.as_str().chars().next()).collect();
    let front = cluster.names().into_iter().find(|name| !owners.contains(name)).unwrap();
    cluster.ask(front, put("k", "old", Ack::Nodes(3)));
    (cluster, front, owners[0])
}

#[test]
fn each_kind_of_request_avoids_a_broken_link() {
    let query = RecordQuery { from: Bound::Unbounded, to: Bound::Unbounded, limit: 10, reverse: false };
    let requests = [
        put("k", "new", Ack::Majority),
        Request::Get { key: key("k") },
        Request::List { partitions: vec![], query, is_partial: false },
    ];
    for (number, request) in requests.iter().cycle().take(6).enumerate() {
        let (mut cluster, front, first) = front_and_first();
        cluster.cut(front, first);
        if number < requests.len() {
            cluster.cut(first, front);
        }
        cluster.run(ANSWER_AGE_MAX + Duration::from_millis(10));
        let reply = cluster.ask(front, request.clone());
        assert!(!matches!(reply, Reply::Refused(_)), "{request:?}: {reply:?}");

        let again = cluster.send(front, request.clone()).unwrap();
        cluster.run(Duration::from_millis(50));
        assert!(cluster.reply(again).is_some(), "the second {request:?} does not wait for the broken link");
    }
}

#[test]
fn a_read_does_not_overtake_a_write_that_waits_for_a_check() {
    let (mut cluster, front, first) = front_and_first();
    cluster.cut(first, front);
    cluster.run(ANSWER_AGE_MAX + Duration::from_millis(10));
    cluster.heal();
    // Messages keep their order, as on a connection.
    cluster.delay = Duration::from_nanos(200_001);
    cluster.send(front, put("k", "new", Ack::Local));
    assert_eq!(cluster.get(front, "k"), "new");
}

#[test]
fn a_request_without_an_answer_ends_the_trust_in_a_link_early() {
    let (mut links, node) = (Links::default(), NodeId::new("b").unwrap());
    let at = |millis| Instant(Duration::from_millis(millis));
    links.on_answer(at(0), &node);
    links.on_request(at(100), &node);
    assert!(!links.begin_check(at(600), &node));
    assert!(links.begin_check(at(601), &node));
    assert!(links.end_checks(at(1101)) && links.is_silent(&node));
    links.on_answer(at(5000), &node);
    assert!(!links.is_silent(&node));
}
