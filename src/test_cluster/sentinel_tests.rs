//! The node that Sentinel clients use, under partitions and crashes. `REKNIT_STORE_SEEDS=FIRST..END` plays other seeds.

use itertools::Itertools;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::tests::config;
use super::*;
use crate::model::Mode;
use crate::redis::tests::ask_session;
use crate::redis::{RedisService, RedisSession, RedisSettings, SentinelSettings};

/// The promised time for a failover.
const FAILOVER: Duration = Duration::from_secs(10);
const ASK: &str = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

struct Fleet {
    cluster: TestCluster,
    /// One letter for each node. `-` stands for a node without a Redis port.
    zones: &'static str,
    services: Vec<RedisService>,
}

impl Fleet {
    fn new(seed: u64, zones: &'static str, settings: &[(&str, &str)]) -> Fleet {
        let cluster = TestCluster::new(seed, 0, &config(settings));
        let mut fleet = Fleet { cluster, zones, services: Vec::new() };
        // As in a process, the service starts with its node. Peers would otherwise hear that it has no port.
        for _ in 0..zones.len() {
            let node = fleet.cluster.add_node();
            fleet.services.push(fleet.serve(node));
        }
        fleet.cluster.settle();
        fleet.cluster.advance(Duration::from_secs(3));
        fleet
    }

    fn zone(&self, node: usize) -> &str {
        &self.zones[node..=node]
    }

    fn serve(&self, node: usize) -> RedisService {
        let sentinel = SentinelSettings { zone: Some(self.zone(node).into()), ..Default::default() };
        let settings = RedisSettings { sentinel, ..Default::default() };
        let service = RedisService::with(self.cluster.store(node).clone(), 1, settings);
        if self.zone(node) != "-" {
            let service = service.clone();
            self.cluster.spawn(async move { service.run_sentinel().await });
        }
        service
    }

    fn restart(&mut self, node: usize) {
        self.cluster.restart(node);
        self.services[node] = self.serve(node);
    }

    fn is_running(&self, node: usize) -> bool {
        self.cluster.machines[node].is_running
    }

    fn wait_until_ready(&self, node: usize) {
        self.cluster.run(async {
            while !self.cluster.store(node).is_ready().await.unwrap() {
                self.cluster.sleep(Duration::from_millis(100)).await;
            }
        });
    }

    fn set_mode(&self, node: usize, mode: Mode) {
        self.cluster.run(self.cluster.store(node).ask(Request::SetMode { mode }, Duration::ZERO)).unwrap();
        self.cluster.advance(Duration::from_secs(2));
    }

    fn say(&self, client: &mut RedisSession, lines: &str) -> String {
        self.cluster.run(ask_session(client, lines))
    }

    fn ask(&self, node: usize, lines: &str) -> String {
        self.say(&mut self.services[node].connect(), lines)
    }

    fn named(&self, node: usize) -> Option<usize> {
        self.ask(node, ASK).strip_prefix("*2 $5 node")?.strip_suffix(" $4 6379")?.parse().ok()
    }

    /// A client that knows one Sentinel, with its node.
    fn client(&self, sentinel: usize) -> Option<(usize, RedisSession)> {
        self.named(sentinel).map(|node| (node, self.services[node].connect()))
    }

    fn is_open(&self, client: &mut RedisSession) -> bool {
        self.say(client, "ECHO x") == "$1 x"
    }

    /// Cuts off one node until both sides have chosen, and lets it return.
    fn isolate(&self, node: usize) {
        self.cluster.partition([node]);
        self.cluster.advance(FAILOVER);
        self.cluster.heal();
        self.cluster.settle();
        self.cluster.advance(Duration::from_secs(3));
    }
}

#[test]
fn sentinel_commands_describe_the_named_node_and_the_others_of_the_zone() {
    let fleet = Fleet::new(1, "-aab", &[]);
    let node = "$2 ip $5 node1 $4 port $4 6379 $5 runid $5 node1 $5 flags";
    let master = fleet.ask(2, "SENTINEL MASTER mymaster");
    assert!(master.starts_with(&format!("*20 $4 name $8 mymaster {node} $6 master")), "{master}");
    assert_eq!(fleet.ask(2, "sentinel masters"), format!("*1 {master}"));
    assert_eq!(
        fleet.ask(2, "SENTINEL SENTINELS mymaster"),
        format!("*1 *10 $4 name $5 node1 {node} $8 sentinel")
    );
    assert_eq!(
        fleet.ask(1, &format!("SENTINEL REPLICAS mymaster | {ASK}2 | ROLE")),
        "*0 *-1 *3 $6 master :0 *0"
    );
    assert!(fleet.ask(1, "SENTINEL MASTER other").contains("`redis_sentinel_name` is mymaster"));
    assert!(fleet.ask(1, "PUBLISH +switch-master forged").starts_with("-ERR"));
    let is_named = [1, 2, 3].map(|node| fleet.ask(node, "INFO replication").contains("named_by_sentinel:1"));
    assert_eq!(is_named, [true, false, true]);
}

#[test]
fn the_named_node_keeps_the_queues_and_a_member_that_is_down_stays_listed() {
    let mut fleet = Fleet::new(1, "aaa", &[]);
    fleet.cluster.crash(0);
    fleet.cluster.advance(FAILOVER);
    assert!(fleet.ask(1, "SENTINEL MASTER mymaster").contains("num-other-sentinels $1 2"));
    assert!(
        fleet
            .ask(1, "SENTINEL SENTINELS mymaster")
            .ends_with("6379 $5 runid $5 node0 $5 flags $28 s_down,sentinel,disconnected")
    );

    fleet.restart(0);
    fleet.cluster.advance(FAILOVER);
    assert_eq!(fleet.ask(0, "RPUSH q a | LPOP q"), ":1 $1 a");
    for node in 0..3 {
        let status = fleet.cluster.run(fleet.cluster.store(node).status()).unwrap();
        let keeper = status.keeper.unwrap();
        assert_eq!(
            (fleet.named(node), keeper.id.as_str(), &*keeper.reason),
            (Some(1), "node1", "Sentinel names it")
        );
        assert_eq!(status.counters.iter().any(|it| it.0 == "calls_served"), node == 1);
    }
}

#[test]
fn clients_follow_the_larger_side_of_a_partition_and_subscribers_are_told() {
    let fleet = Fleet::new(1, "aaa", &[]);
    let ((first, mut client), mut subscriber) = (fleet.client(2).unwrap(), fleet.services[0].connect());
    fleet.say(&mut subscriber, "SUBSCRIBE +switch-master");
    fleet.isolate(0);

    assert_eq!((first, [0, 1, 2].map(|node| fleet.named(node))), (0, [Some(1); 3]));
    assert!(!fleet.is_open(&mut client));
    let told = fleet.cluster.run(subscriber.messages()).iter().join(" ");
    assert_eq!(told, r#"["message", "+switch-master", "mymaster node0 6379 node1 6379"]"#);

    let (_, mut client) = fleet.client(2).unwrap();
    fleet.isolate(0);
    assert!(fleet.named(0) == Some(1) && fleet.is_open(&mut client));
}

#[test]
fn a_node_that_is_cut_off_from_many_names_itself_in_time() {
    let fleet = Fleet::new(1, "aaaaaaa", &[]);
    let first = fleet.named(6).filter(|node| *node != 6).unwrap();
    fleet.cluster.partition([6]);
    fleet.cluster.advance(FAILOVER);
    assert_eq!([5, 6].map(|node| fleet.named(node)), [Some(first), Some(6)]);
}

#[test]
fn no_client_is_disconnected_in_a_cluster_without_sentinel_clients() {
    let fleet = Fleet::new(1, "aaa", &[]);
    let mut client = fleet.services[0].connect();
    fleet.isolate(0);
    assert!(fleet.is_open(&mut client));
}

#[test]
fn clients_leave_their_zone_only_while_it_takes_no_writes() {
    let fleet = Fleet::new(1, "ab", &[]);
    let (_, mut client) = fleet.client(1).unwrap();
    for (mode, expected) in [(Mode::ReadOnly, 0), (Mode::Normal, 1)] {
        fleet.set_mode(1, mode);
        assert!(!fleet.is_open(&mut client), "{mode:?}");
        let node;
        (node, client) = fleet.client(1).unwrap();
        assert_eq!(node, expected);
    }
}

#[test]
fn a_returning_node_is_named_only_with_the_writes_that_it_missed() {
    let mut fleet = Fleet::new(1, "ab", &[]);
    fleet.ask(0, "SET k0 old");
    fleet.cluster.settle();
    fleet.cluster.partition([0]);
    fleet.cluster.advance(FAILOVER);
    fleet.ask(1, &format!("MSET {}", (0..3000).map(|key| format!("k{key} v")).join(" ")));
    // The other node has been down, as far as this one knows, and answers late.
    fleet.restart(0);
    let early = fleet.named(0);
    fleet.cluster.heal();
    let is_named = (0..1000).any(|_| {
        fleet.cluster.advance(Duration::from_millis(10));
        fleet.named(0) == Some(0)
    });
    assert_eq!((early, is_named, fleet.ask(0, "DBSIZE").as_str()), (None, true, ":3000"));
}

#[test]
fn connected_nodes_name_one_node_and_their_clients_gather_there_under_faults() {
    for seed in crate::testing::cases::seeds(4) {
        println!(
            "repeat with: REKNIT_STORE_SEEDS={seed}..{} cargo test -p reknit --lib clients_gather",
            seed + 1
        );
        ["", "placed/=4x2"].into_iter().for_each(|rules| play(seed, rules));
    }
}

/// Each node is the Sentinel of one client. Like redis-py, a client asks again only when it has lost its connection.
fn play(seed: u64, rules: &str) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let zones = ["aaa", "aa", "aaaaa", "ababa"][seed as usize % 4];
    let (mut fleet, nodes) = (Fleet::new(seed, zones, &[("placement", rules)]), 0..zones.len());
    let (mut clients, mut apart) = (nodes.clone().map(|node| fleet.client(node)).collect_vec(), Vec::new());
    for round in 0..8 {
        let node = rng.random_range(nodes.clone());
        let is_network = rng.random_ratio(2, 5);
        if is_network {
            apart = nodes.clone().filter(|_| apart.is_empty() && rng.random()).collect();
            fleet.cluster.partition(apart.clone());
        } else if fleet.is_running(node) && rng.random() {
            fleet.cluster.crash(node);
        } else {
            fleet.restart(node);
        }
        let place =
            format!("rules {rules:?}, round {round}, node {node}, network {is_network}, apart {apart:?}");
        let running = nodes.clone().filter(|node| fleet.is_running(*node)).collect_vec();
        let reaches = |from, to| fleet.is_running(to) && apart.contains(&from) == apart.contains(&to);
        for (home, client) in clients.iter_mut().enumerate() {
            client.take_if(|(at, _)| !is_network && (*at == node || home == node));
        }
        let before = clients.iter().map(|client| client.as_ref().map(|(at, _)| *at)).collect_vec();
        if !is_network && running.iter().filter(|other| reaches(node, **other)).eq([&node]) {
            // A node that starts alone has caught up only when it has given up its peers.
            fleet.wait_until_ready(node);
        }
        // After a partition, the sides must first find each other and exchange their writes.
        let end =
            fleet.cluster.executor.now().mono + FAILOVER * if is_network && apart.is_empty() { 2 } else { 1 };
        while fleet.cluster.executor.now().mono < end {
            fleet.cluster.advance(Duration::from_millis(rng.random_range(1..400)));
            for home in running.iter().copied() {
                if !clients[home]
                    .as_mut()
                    .is_some_and(|(at, client)| reaches(home, *at) && fleet.is_open(client))
                {
                    clients[home] = fleet.client(home).filter(|(at, _)| reaches(home, *at));
                }
            }
        }
        let side = |node: &usize| (apart.contains(node), fleet.zone(*node));
        let running = running.into_iter().sorted_by_key(side).collect_vec();
        for (number, group) in running.chunk_by(|one, other| side(one) == side(other)).enumerate() {
            let named = fleet.named(group[0]).unwrap_or_else(|| panic!("no node is named: {place}"));
            assert!(group.contains(&named), "{named} is outside {group:?}: {place}");
            for home in group.iter().copied() {
                let (at, client) = clients[home].as_mut().unwrap_or_else(|| panic!("{home} waits: {place}"));
                assert_eq!((fleet.named(home), *at), (Some(named), named), "client {home}: {place}");
                assert!(is_network || before[home].is_none_or(|at| at == named), "{home} has moved: {place}");
                let lock = fleet.say(client, &format!("SET lock/{round}/{number} 1 NX"));
                assert_eq!(lock, if home == group[0] { "+OK" } else { "$-1" }, "{place}");
            }
        }
    }
}
