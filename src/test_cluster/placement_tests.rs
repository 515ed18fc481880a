//! Clients of a store with placement rules.

use super::tests::config;
use super::*;
use crate::Mutation;
use crate::redis::RedisService;
use crate::redis::tests::{ask_session, ask_store};

#[test]
fn wait_counts_the_replicas_of_local_and_forwarded_writes() {
    let cluster = TestCluster::new(1, 4, &config(&[("placement", "=8x3")]));
    let ask = |lines: &str| cluster.run(ask_store(cluster.store(0), lines));
    assert_eq!(ask("WAIT 3 0"), ":3");
    let writes = ["SET # v", "INCR n#", "MULTI | SET # w | EXPIRE # 900 | EXEC"];
    let all = || (0..8).flat_map(|number| writes.map(|write| write.replace('#', &format!("k{number}"))));
    for write in all() {
        assert!(ask(&format!("{write} | WAIT 2 0 | WAIT 3 50")).ends_with(" :2 :2"), "{write}");
    }

    // The others take the last node for alive at first. Only the copies that it confirms may count.
    for write in all() {
        cluster.heal();
        cluster.advance(Duration::from_secs(3));
        let name = write.split(' ').find(|word| word.contains('k')).unwrap();
        let Ok(Reply::Partitions(views)) =
            cluster.run(cluster.store(0).ask(Request::Partitions { without: None }, Duration::ZERO))
        else {
            panic!("no partitions")
        };
        let number = cluster.config.placement.number_of_key(name.as_bytes()).unwrap();
        let owner = views[number].owners.iter().rfind(|owner| owner.as_str() != "node0").unwrap();
        cluster.partition(cluster.machines.iter().position(|machine| machine.settings.id == *owner));
        assert!(ask(&format!("{write} | WAIT 2 50")).ends_with(" :1"), "{write}");
    }
}

#[test]
fn wait_ignores_the_writes_from_before_its_connection() {
    let cluster = TestCluster::new(2, 2, &config(&[("placement", "=1x2,alone/=1x1")]));
    let service = RedisService::new(cluster.store(0).clone(), 1);
    assert_eq!(cluster.run(ask_session(&mut service.connect(), "SET alone/k v | WAIT 1 50")), "+OK :0");
    assert_eq!(cluster.run(ask_session(&mut service.connect(), "SET k v | WAIT 1 50")), "+OK :1");
}

/// The longest time from the answer to a write until a watch at another node has it.
fn longest_delay() -> Duration {
    let cluster = TestCluster::new(3, 3, &config(&[("placement", "=8x1")]));
    let (mut watch, now) = (cluster.store(0).watch(""), || cluster.executor.now().mono);
    cluster.run(watch.next()).unwrap();
    let delay = |number: u64| {
        let write = async {
            cluster.sleep(Duration::from_millis(1000 + 13 * number)).await;
            cluster.store(1).put(format!("k{number}"), "v").await.unwrap();
            now()
        };
        let (written, changes) = cluster.run(async { tokio::join!(write, watch.next()) });
        assert_eq!(changes.unwrap().keys.len(), 1);
        now().since(written)
    };
    (0..12).map(delay).max().unwrap()
}

#[test]
fn changes_are_pushed_to_a_node_that_follows_them() {
    let delay = longest_delay();
    assert!(delay < Duration::from_millis(100), "{delay:?}");
}

#[test]
fn a_node_reads_its_partitions_without_its_loop_until_it_has_handed_them_off() {
    let mut cluster = TestCluster::new(4, 1, &config(&[("placement", "=8x1")]));
    let keys: Vec<String> = (0..40).map(|number| format!("k{number}")).collect();
    cluster.run(cluster.store(0).apply(keys.iter().map(|key| Mutation::put(key, "v")))).unwrap();
    let read_at_once = |cluster: &TestCluster, node: usize| {
        let is_ready = |key: &&String| {
            let mut context = std::task::Context::from_waker(std::task::Waker::noop());
            match std::pin::pin!(cluster.store(node).get(key)).poll(&mut context) {
                std::task::Poll::Ready(value) => value.unwrap().expect("the key exists").value == "v",
                std::task::Poll::Pending => false,
            }
        };
        keys.iter().filter(is_ready).count()
    };
    assert_eq!(read_at_once(&cluster, 0), 40);

    cluster.add_node();
    for _ in 0..300 {
        cluster.advance(Duration::from_millis(20));
        assert!(read_at_once(&cluster, 0) + read_at_once(&cluster, 1) > 0);
    }
    cluster.settle();
    cluster.advance(Duration::from_secs(5));
    let counts = [0, 1].map(|node| read_at_once(&cluster, node));
    assert!(counts[0] + counts[1] == 40 && !counts.contains(&0), "{counts:?}");
}

#[test]
fn keys_with_one_tag_share_a_transaction_also_after_the_rules_were_added_and_refined() {
    let mut cluster = TestCluster::new(1, 3, &config(&[]));
    for tag in 0..12 {
        cluster.run(ask_store(cluster.store(0), &format!("SET 0{{{tag}}} v")));
    }
    for (step, rules) in ["=4x1+tags", "=8x1+tags"].into_iter().enumerate() {
        for node in 0..3 {
            cluster.machines[node].config = config(&[("placement", rules)]);
            cluster.restart(node);
        }
        cluster.advance(Duration::from_secs(20));
        cluster.settle();
        for tag in 0..12 {
            let (old, new) = (format!("{step}{{{tag}}}"), format!("{}{{{tag}}}", step + 1));
            let lines = format!("WATCH {old} | MULTI | RENAME {old} {new} | EXEC | MGET {old} {new}");
            assert_eq!(
                cluster.run(ask_store(cluster.store(tag % 3), &lines)),
                "+OK +OK +QUEUED *1 +OK *2 $-1 $1 v"
            );
        }
    }
    let apart = cluster.run(ask_store(cluster.store(0), "MSETNX a 1 b 1 c 1 d 1 e 1 f 1 g 1 h 1"));
    assert!(apart.ends_with("cannot be changed atomically"), "{apart}");
}

#[test]
fn the_followers_of_a_prefix_get_no_other_keys_over_the_links() {
    let cluster = TestCluster::new(1, 2, &config(&[("placement", "=4x1")]));
    let picture = "p".repeat(20_000);
    let write = |flag: &str| {
        let before = cluster.links.bytes();
        let lines = String::from_iter((0..40).map(|number| format!("SET picture/{number} {picture} | ")));
        cluster.run(ask_store(cluster.store(0), &format!("{lines}SET flags/{flag} on")));
        cluster.advance(Duration::from_secs(1));
        cluster.links.bytes() - before
    };
    let unwatched = write("a");
    let (store, before) = (cluster.store(1), cluster.links.bytes());
    let mut watch = store.watch("flags/");
    let mut next_keys = || loop {
        let changes = cluster.run(watch.next()).unwrap();
        if !changes.keys.is_empty() {
            return Vec::from_iter(changes.keys.iter().map(|(key, _)| key.to_string()));
        }
    };
    assert_eq!(next_keys(), ["flags/a"]);
    let mut waiters = [&b"flags/b"[..], b"other/"]
        .map(|start| store.waiter(crate::store::KeySelection { start: start.to_vec(), is_prefix: true }));
    waiters.iter_mut().for_each(|waiter| cluster.run(waiter.changed()).unwrap());
    write("b");
    cluster.run(waiters[0].changed()).unwrap();
    assert_eq!(next_keys(), ["flags/b"]);
    let watched = cluster.links.bytes() - before;
    assert!(
        unwatched > 100_000 && watched < unwatched + 100_000,
        "{watched} bytes, {unwatched} without followers"
    );
}

#[test]
fn wait_takes_only_one_more_turn_with_placement_rules() {
    let [plain, placed] = ["", "=4"].map(|rules| {
        let cluster = TestCluster::new(1, 3, &config(&[("placement", rules)]));
        let (mut session, began) =
            (RedisService::new(cluster.store(0).clone(), 1).connect(), cluster.store(0).uptime());
        for number in 0..200 {
            assert_eq!(
                cluster.run(ask_session(&mut session, &format!("SET k{number} v | WAIT 2 0"))),
                "+OK :2"
            );
        }
        cluster.store(0).uptime().since(began)
    });
    // The count of all partitions follows the confirmation. A turn takes 0.5 ms on average, and a pause between two counts at least 1 ms.
    let turns = 200 * Duration::from_micros(650);
    assert!(placed < plain + turns, "{placed:?} of virtual time, and {plain:?} without rules");
}
