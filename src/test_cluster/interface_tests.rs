//! Collections in HTTP, restores and caches: without placement rules, at their holder, and at another node.

use serde_json::{Value as Json, json};

use super::tests::config;
use super::*;
use crate::api::testbed::{Bed, TestResponse, problem};
use crate::redis::tests::ask_store;

const ALL_TYPES: &str = "HSET h f v | SADD s m | ZADD z 0.1 a inf b | RPUSH l b a | XADD x 5-1 f v | SET t 1";

struct Doors {
    cluster: TestCluster,
    store: Store,
    bed: Bed,
    runtime: tokio::runtime::Runtime,
}

fn everywhere(test: impl Fn(&Doors)) {
    for (rules, node) in [("", 0), ("=1x1", 0), ("=1x1", 1)] {
        println!("node {node} with the rules {rules:?}");
        test(&Doors::new(TestCluster::new(1, 2, &config(&[("placement", rules)])), node));
    }
}

impl Doors {
    fn new(cluster: TestCluster, node: usize) -> Doors {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let store = cluster.store(node).clone();
        Doors { bed: runtime.block_on(async { Bed::over(store.clone()) }), store, cluster, runtime }
    }

    fn redis(&self, lines: &str) -> String {
        self.cluster.run(ask_store(&self.store, lines))
    }

    /// Some handlers are tasks of Tokio, so it takes turns with the cluster.
    fn send(&self, line: &str, body: impl ToString) -> TestResponse {
        let turns = async {
            for _ in 0..60_000 {
                tokio::task::yield_now().await;
                self.cluster.advance(Duration::from_millis(1));
            }
        };
        self.runtime.block_on(async {
            tokio::select! {
                biased;
                answer = self.bed.send(line, &[], body.to_string()) => answer,
                () = turns => panic!("{line} gets no answer"),
            }
        })
    }

    fn get(&self, path: &str) -> Json {
        self.send(&format!("GET {path}"), "").json()
    }

    /// One field of all pages.
    fn pages(&self, path: &str, field: &str) -> Json {
        let (mut all, mut page) = (Vec::new(), self.get(path));
        loop {
            all.extend(page[field].as_array().cloned().unwrap_or_default());
            let Some(cursor) = page["next"].as_str() else { return all.into() };
            page = self.get(&format!("{path}&cursor={cursor}"));
        }
    }
}

#[test]
fn a_random_key_is_a_collection_that_lives() {
    everywhere(|doors| {
        assert_eq!(doors.redis("SADD s a b | EXPIRE s 1 | RANDOMKEY"), ":2 :1 $1 s");
        doors.cluster.advance(Duration::from_millis(1100));
        assert_eq!(doors.redis("RANDOMKEY"), "$-1");
    });
}

#[test]
fn http_shows_each_type_but_never_as_a_value() {
    everywhere(|doors| {
        let long = |end| "n".repeat(2000) + end;
        doors.redis(&format!("{ALL_TYPES} | ZADD y 1 {} 1 {} 1 {}", long("c"), long("a"), long("b")));
        for (key, elements) in [
            ("h", json!([{"name": "f", "value": "v"}])),
            ("s", json!([{"name": "m"}])),
            ("z", json!([{"name": "a", "score": 0.1}, {"name": "b", "score": "inf"}])),
            ("y", json!(["a", "b", "c"].map(|end| json!({"name": long(end), "score": 1.0})))),
            ("l", json!([{"value": "b"}, {"value": "a"}])),
            ("x", json!([{"id": "5-1", "fields": [["f", "v"]]}])),
        ] {
            assert_eq!(doors.pages(&format!("/collections/{key}?limit=1"), "elements"), elements);
        }
        assert_eq!(doors.get("/kv/h")["detail"], "h holds a hash; GET /collections/h reads it");
        assert_eq!(doors.send("GET /collections/t", "").problem(), problem(409, "wrong-type"));
        for options in ["", "&keys_only", "&reverse", "&partial"] {
            let count =
                |field| doors.pages(&format!("/kv?limit=1{options}"), field).as_array().unwrap().len();
            assert_eq!((count("items"), count("collections")), (1, 6), "{options}");
        }
        assert_eq!(
            doors.get("/kv?prefix=l")["collections"],
            json!([{"key": "l", "type": "list", "count": 2}])
        );
        assert_eq!(doors.get("/sizes?prefix=h")["others"], json!({"keys": 1, "bytes": 3}));
        assert_eq!(doors.get("/changes?prefix=z")["changes"], json!([]));
        assert_eq!(
            doors.get("/changes?prefix=z&collections")["changes"],
            json!([{"key": "z", "type": "collection"}])
        );
        assert_eq!(doors.get("/v1/kv/?keys"), json!(["t"]));
        assert_eq!(doors.send("GET /v1/kv/h%00%01hf", "").status, 404);
        for (verb, key) in [("delete", "h\0\u{1}hf"), ("cas", "h")] {
            assert_eq!(doors.send("PUT /v1/txn", json!([{"KV": {"Verb": verb, "Key": key}}])).status, 409);
        }
    });
}

#[test]
fn a_change_is_whole_and_keeps_its_place_in_a_batch() {
    everywhere(|doors| {
        let put = json!([{"name": {"base64": "/wA="}, "value": "x"}]);
        let broken = json!({"type": "hash", "put": put, "add": [{"name": put[0]["name"], "by": 1}]});
        for change in [broken, json!({"type": "set", "put": put}), json!({"type": "list", "remove": ["a"]})] {
            assert_eq!(doors.send("POST /collections/k", change).status, 400);
        }
        assert_eq!(doors.redis("EXISTS k"), ":0");
        let change = json!({"op": "change", "key": "k", "value": {"type": "hash", "put": put}, "ttl": "1m"});
        let [delete, get] = ["delete", "get"].map(|op| json!({"op": op, "key": "k"}));
        let answer = doors.send("POST /batch", format!("{change}\n{delete}\n{get}\n{change}\n{get}"));
        let statuses = answer.text().lines().map(|line| line.parse::<Json>().unwrap()["status"].clone());
        assert_eq!(Vec::from_iter(statuses), [200, 204, 404, 200, 409]);
        assert_eq!(doors.get("/collections/k?name=%FF%00")["elements"], put);
        assert_eq!(doors.redis("TTL k"), ":60");
    });
}

#[test]
fn a_restore_keeps_deadlines_and_revives_no_expired_element() {
    everywhere(|doors| {
        doors.redis(&format!(
            "{ALL_TYPES} | XDEL x 5-1 | EXPIRE h 1000 | PEXPIRE s 500 | SADD e m | EXPIRE e 2"
        ));
        doors.cluster.advance(Duration::from_millis(600));
        doors.redis("SADD s new");
        let lines = doors.send("GET /export", "").text().to_owned();
        doors.redis("FLUSHALL | ZADD z 1 newer");
        doors.cluster.advance(Duration::from_secs(10));

        assert_eq!(
            doors.send("POST /restore", &lines).json(),
            json!({"restored": 5, "kept": 1, "expired": 1})
        );
        assert_eq!(doors.redis("SMEMBERS s | TTL s | ZCARD z | XADD x 5-* f v"), "*1 $3 new :-1 :1 $3 5-2");
        assert!(doors.redis("TTL h").starts_with(":98"));
        assert_eq!(doors.send("POST /restore?overwrite", &lines).json()["restored"], 6);
        assert_eq!(doors.redis("LRANGE l 0 -1 | ZCARD z"), "*2 $1 b $1 a :2");
        let reversed = Vec::from_iter(lines.lines().rev()).join("\n");
        assert_eq!(doors.send("POST /restore", reversed).problem(), problem(400, "bad-body"));
    });
}

#[test]
fn a_restore_takes_the_type_that_hides_the_others() {
    everywhere(|doors| {
        let mut lines = Vec::new();
        for commands in ["RPUSH a i | SET b 1", "SADD a m | HSET b f v", "ZADD a 1 m"] {
            doors.redis(commands);
            let export = doors.send("GET /export", "");
            lines.extend(export.text().lines().filter(|line| !line.contains("deleted")).map(str::to_owned));
            doors.redis("FLUSHALL");
        }
        lines.sort();
        assert_eq!(doors.send("POST /restore?overwrite", lines.join("\n")).json()["restored"], 2);
        assert_eq!(doors.redis("TYPE a | TYPE b"), "+set +string");
    });
}

#[test]
fn a_cache_evicts_whole_collections_with_a_deadline() {
    everywhere(|doors| {
        doors.store.limit_cache(Vec::new(), 3000);
        let value = "v".repeat(600);
        doors.redis(&format!(
            "RPUSH near {value} {value} | EXPIRE near 100 | HSET far f {value} | EXPIRE far 200"
        ));
        doors.cluster.advance(Duration::from_secs(2));
        assert_eq!(doors.redis(&format!("DBSIZE | HSET lasting f {value} g {value}")), ":2 :2");
        doors.cluster.advance(Duration::from_secs(2));
        assert_eq!(doors.redis("EXISTS near | EXISTS far lasting"), ":0 :2");
    });
}

#[test]
fn a_tree_of_consul_follows_the_deleted_keys_of_other_nodes_without_fetching_them() {
    let settings = config(&[("placement", "=8x1"), ("tombstone_grace", "5m")]);
    let doors = Doors::new(TestCluster::new(1, 2, &settings), 1);
    let (cluster, tree) = (&doors.cluster, "orders/of/today/outbox/");
    cluster.settle();
    let each = |command: &str, numbers: std::ops::Range<u32>| {
        let command = |number| command.replace('#', &format!("{tree}{number}"));
        doors.redis(&Vec::from_iter(numbers.map(command)).join(" | "))
    };
    each("SET # v | DEL #", 1000..3000);
    each("SET # v", 0..8);
    // The index, the number of keys, and the bytes between the nodes.
    let read = |prefix: &str| {
        cluster.advance(Duration::from_secs(2));
        let before = cluster.links.bytes();
        let answer = doors.send(&format!("GET /v1/kv/{prefix}?recurse"), "");
        let index: u64 = answer.header("x-consul-index").parse().unwrap();
        (index, answer.json().as_array().unwrap().len(), cluster.links.bytes() - before)
    };
    // Each shorter prefix has the same keys, and its first read fetches all their rows.
    let mut scans = (1..tree.len()).map(|length| read(&tree[..length]).0);
    let ((mut last, _, scan_bytes), _) = (read(tree), read(tree));

    let deletes = (0..6).map(|number| ("DEL #", number, 7 - number as usize));
    for (change, number, keys) in deletes.chain([("SET # v", 5, 3), ("SET # v EX 20", 9, 4)]) {
        each(change, number..number + 1);
        let (index, found, bytes) = read(tree);
        assert_eq!((Some(index), found), (scans.next(), keys), "{change} {number}");
        assert!(index > last && bytes < scan_bytes / 5, "{change} {number}: {bytes} of {scan_bytes} bytes");
        last = index;
    }
    cluster.advance(Duration::from_secs(20));
    let (expired, found, _) = read(tree);
    assert_eq!((Some(expired), found, expired > last), (scans.next(), 3, true));
    cluster.advance(Duration::from_secs(1200));
    let (collected, ..) = read(tree);
    assert_eq!((Some(collected), collected < expired), (scans.next(), true));
}

#[test]
fn a_consistent_read_of_consul_has_the_writes_of_all_members_or_fails() {
    for rules in ["", "=4x3"] {
        let doors = Doors::new(TestCluster::new(1, 3, &config(&[("placement", rules)])), 0);
        let cluster = &doors.cluster;
        doors.redis("MSET app/a old app/gone old");
        cluster.settle();
        let txn = json!([{"KV": {"Verb": "get", "Key": "app/a"}}]);
        // The other two nodes are a majority, but lack the write.
        cluster.partition([2]);
        cluster.run(ask_store(cluster.store(2), "SET app/a new | SET app/b new | DEL app/gone"));
        for _ in ["before the member is down", "afterwards"] {
            assert_eq!(doors.send("GET /v1/kv/app/a?raw", "").text(), "old");
            for answer in [
                doors.send("GET /v1/kv/app/a?consistent", ""),
                doors.send("GET /v1/kv/app/?keys&consistent", ""),
                doors.send("PUT /v1/txn?consistent", &txn),
            ] {
                assert_eq!(answer.problem(), problem(504, "read-timeout"), "{rules}");
            }
            cluster.advance(Duration::from_secs(60));
        }
        cluster.heal();
        cluster.settle();
        assert_eq!(doors.get("/v1/kv/app/?keys&consistent"), json!(["app/a", "app/b"]));

        // The pushes of these writes are lost.
        for (value, line) in
            [("1", "GET /v1/kv/app/b?consistent"), ("2", "GET /v1/kv/app/b?recurse&consistent")]
        {
            cluster.partition([2]);
            cluster.run(ask_store(cluster.store(2), &format!("SET app/b {value}")));
            cluster.advance(Duration::from_millis(50));
            cluster.heal();
            assert_eq!(doors.send(line, "").status, 200, "{line} {rules}");
            assert_eq!(doors.send("GET /kv/app/b", "").text(), value, "{line} {rules}");
        }
    }
}

#[test]
fn consul_clients_learn_that_their_node_is_cut_off() {
    let doors = Doors::new(TestCluster::new(1, 3, &config(&[])), 0);
    doors.cluster.settle();
    let contact = |apart: usize| {
        doors.cluster.heal();
        doors.cluster.advance(Duration::from_secs(60));
        doors.cluster.partition([apart]);
        doors.cluster.advance(Duration::from_secs(60));
        let answer = doors.send("GET /v1/kv/?keys", "");
        let millis: u64 = answer.header("x-consul-lastcontact").parse().unwrap();
        (answer.header("x-consul-knownleader").to_owned(), millis / 60_000)
    };

    assert_eq!(contact(2), ("true".into(), 0));
    assert_eq!(contact(0), ("false".into(), 1));
}
