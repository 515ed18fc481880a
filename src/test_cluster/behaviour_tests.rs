//! One table of behaviour for the store and all protocols, on each kind of node.

use serde_json::Value;

use super::tests::{config, listed, text};
use super::*;
use crate::api::testbed::Bed;
use crate::store::StoreErrorKind;
use crate::{Mutation, redis};

#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    Get(&'static str),
    Keys(&'static str),
    Put(&'static str),
    PutIfAbsent(&'static str),
    Delete(&'static str),
    Increment(&'static str),
    DeletePrefix(&'static str),
}

use Call::*;

/// The answer of a node that cannot give a true one yet.
pub(super) const LATER: &str = "try again";
/// The answer of a protocol that has no such call.
const NONE: &str = "no such call";

/// The calls in order, each with the answer of a node that has or reaches all data, of a node that copies recent data and
/// takes no writes, and of one that copies old data and takes them. `@` in a key is the name of the protocol.
const TABLE: &[(Call, [&str; 3])] = &[
    (Get("old/@/b"), ["v"; 3]),
    (Get("missing"), ["absent"; 3]),
    (Get("old/@/deleted"), ["absent"; 3]),
    (Get("old/@/expired"), ["absent"; 3]),
    (Keys("old/@/"), ["a b c", LATER, LATER]),
    (Keys("missing/"), ["", LATER, LATER]),
    (PutIfAbsent("old/@/c"), ["false", LATER, "false"]),
    (PutIfAbsent("old/@/expired"), ["true", LATER, "true"]),
    (Put("cart/@"), ["true", LATER, "true"]),
    (Put("cart/@"), ["true", LATER, "true"]),
    (Get("cart/@"), ["new", "absent", "new"]),
    (Increment("sum/@"), ["6", LATER, "6"]),
    (Delete("old/@/a"), ["true", LATER, "true"]),
    (Get("old/@/a"), ["absent", "v", "absent"]),
    (Keys("old/@/"), ["b c expired", LATER, LATER]),
    (DeletePrefix("old/@/"), ["true", LATER, LATER]),
];

#[derive(Clone, Copy, Debug)]
pub(super) enum Door {
    Store,
    Http,
    Redis,
    Consul,
}

pub(super) const DOORS: [Door; 4] = [Door::Store, Door::Http, Door::Redis, Door::Consul];

#[test]
fn a_plain_node_answers_alike_in_all_protocols() {
    check_table(&filled(&[]), 0, 0);
}

#[test]
fn a_node_without_data_answers_alike_in_all_protocols() {
    let mut cluster = filled(&[("placement", "=4")]);
    cluster.config.capacity = 0;
    let node = cluster.add_node();
    cluster.settle();
    check_table(&cluster, node, 0);
    assert_eq!(cluster.store(node).key_count().unwrap(), 0);
}

#[test]
fn a_node_that_is_still_copying_answers_alike_in_all_protocols() {
    for (column, window) in [(1, Duration::from_secs(3600)), (2, Duration::from_secs(1))] {
        let mut cluster = filled(&[("throttle_delay_ms", "1000")]);
        cluster.settings.bootstrap_window = window;
        let node = cluster.add_node();
        // The mode is also normal while the node seeks its cluster.
        for mode in &[crate::model::Mode::Syncing, crate::model::Mode::Normal][..column] {
            cluster.run(async { while cluster.store(node).status().await.unwrap().me.mode != *mode {} });
        }
        check_table(&cluster, node, column);
        assert!(cluster.store(node).is_filling().unwrap(), "the copy has ended too early");
    }
}

/// A node with the keys of [`TABLE`]. A new node copies them last.
fn filled(settings: &[(&str, &str)]) -> TestCluster {
    let config = config(&[&[("policies", "cart/=siblings,sum/=counter")], settings].concat());
    let mut settings = config.settings();
    settings.bounds.step_entries = 20;
    let cluster = TestCluster::with_settings(1, 1, settings, &config);
    let mut data: Vec<_> = (0..100).map(|number| Mutation::put(format!("early/{number}"), "v")).collect();
    for door in DOORS {
        data.extend(["a", "b", "c"].map(|name| Mutation::put(format!("old/{door:?}/{name}"), "v")));
        data.push(Mutation::put(format!("old/{door:?}/expired"), "v").ttl(Duration::from_secs(1)));
        data.extend([
            Mutation::delete(format!("old/{door:?}/deleted")),
            Mutation::increment(format!("sum/{door:?}"), 5),
        ]);
    }
    cluster.run(cluster.store(0).apply(data)).unwrap();
    cluster.advance(Duration::from_secs(5));
    cluster
}

fn check_table(cluster: &TestCluster, node: usize, column: usize) {
    // The protocols create timers of tokio for their time limits. None of them has to fire.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    let _context = runtime.enter();
    let store = cluster.store(node);
    let bed = Bed::over(store.clone());
    for door in DOORS {
        for (call, expected) in TABLE {
            let (Get(key) | Keys(key) | Put(key) | PutIfAbsent(key) | Delete(key) | Increment(key)
            | DeletePrefix(key)) = call;
            let key = key.replace('@', &format!("{door:?}"));
            let answer = ask(cluster, store, &bed, door, *call, &key);
            assert!(
                answer == NONE || answer == expected[column],
                "{door:?}, {call:?}, column {column}: {answer}"
            );
        }
    }
}

pub(super) fn ask(
    cluster: &TestCluster,
    store: &Store,
    bed: &Bed,
    door: Door,
    call: Call,
    key: &str,
) -> String {
    match door {
        Door::Store => cluster.run(of_store(store, call, key)),
        Door::Http => cluster.run(of_http(bed, call, key)),
        Door::Redis => cluster.run(of_redis(store, call, key)),
        Door::Consul => cluster.run(of_consul(bed, call, key)),
    }
}

fn names<'a>(prefix: &str, keys: impl Iterator<Item = &'a str>) -> String {
    keys.map(|key| key.strip_prefix(prefix).unwrap()).collect::<Vec<_>>().join(" ")
}

async fn of_store(store: &Store, call: Call, key: &str) -> String {
    let done = || "true".to_owned();
    let answer = match call {
        Get(_) => store.get(key).await.map(|found| found.map_or("absent".into(), |found| text(&found.value))),
        Keys(_) => listed(store, key).await.map(|all| names(key, all.keys().map(String::as_str))),
        Put(_) => store.put(key, "new").await.map(|_| done()),
        PutIfAbsent(_) => store.apply([Mutation::put(key, "new").if_absent()]).await.map(|_| done()),
        Delete(_) => store.delete(key).await.map(|()| done()),
        Increment(_) => store.increment(key, 1).await.map(|sum| sum.to_string()),
        DeletePrefix(_) => store.delete_prefix(key).await.map(|count| (count == 3).to_string()),
    };
    answer.unwrap_or_else(|error| match error.kind() {
        StoreErrorKind::ConditionFailed => "false".into(),
        StoreErrorKind::Unavailable => LATER.into(),
        _ => error.to_string(),
    })
}

async fn of_http(bed: &Bed, call: Call, key: &str) -> String {
    let (line, plain) = (format!("PUT /kv/{key}"), ("content-type", "text/plain"));
    let answer = match call {
        Get(_) => bed.ask(&format!("GET /kv/{key}")).await,
        Keys(_) => bed.ask(&format!("GET /kv?prefix={key}")).await,
        // A client of HTTP says which values it replaces.
        Put(_) => match bed.ask(&format!("GET /kv/{key}")).await.header("x-reknit-context") {
            "" => bed.send(&line, &[plain], "new").await,
            context => bed.send(&line, &[plain, ("x-reknit-context", context)], "new").await,
        },
        PutIfAbsent(_) => bed.send(&line, &[plain, ("if-none-match", "*")], "new").await,
        Delete(_) => bed.ask(&format!("DELETE /kv/{key}")).await,
        Increment(_) => bed.ask(&format!("POST /kv/{key}?add=1")).await,
        DeletePrefix(_) => return NONE.into(),
    };
    match (answer.status.as_u16(), call) {
        (200, Get(_) | Increment(_)) => answer.text().into(),
        (200, Keys(_)) => names(
            key,
            answer.json()["items"].as_array().unwrap().iter().map(|item| item["key"].as_str().unwrap()),
        ),
        (200 | 204, _) => "true".into(),
        (404, _) => "absent".into(),
        (412, _) => "false".into(),
        (503, _) => LATER.into(),
        _ => answer.text().into(),
    }
}

async fn of_redis(store: &Store, call: Call, key: &str) -> String {
    let command = match call {
        Get(_) => format!("GET {key}"),
        Keys(_) => format!("KEYS {key}*"),
        Put(_) => format!("SET {key} new"),
        PutIfAbsent(_) => format!("SET {key} new NX"),
        Delete(_) => format!("DEL {key}"),
        Increment(_) => format!("INCR {key}"),
        DeletePrefix(_) => return NONE.into(),
    };
    let reply = redis::tests::ask_store(store, &command).await;
    match (reply.as_str(), call) {
        _ if reply.starts_with("-LOADING") => LATER.into(),
        _ if reply.starts_with('-') => reply,
        ("$-1", Get(_)) => "absent".into(),
        ("$-1", _) => "false".into(),
        ("+OK" | ":1", _) => "true".into(),
        (_, Keys(_)) => names(key, reply.split(' ').filter(|word| !word.starts_with(['*', '$']))),
        _ => reply.rsplit([' ', ':']).next().unwrap().into(),
    }
}

async fn of_consul(bed: &Bed, call: Call, key: &str) -> String {
    let (method, query) = match call {
        Get(_) => ("GET", "raw"),
        Keys(_) => ("GET", "keys"),
        Put(_) => ("PUT", ""),
        PutIfAbsent(_) => ("PUT", "cas=0"),
        Delete(_) => ("DELETE", ""),
        DeletePrefix(_) => ("DELETE", "recurse"),
        Increment(_) => return NONE.into(),
    };
    let body = if method == "PUT" { "new" } else { "" };
    let answer = bed.send(&format!("{method} /v1/kv/{key}?{query}"), &[], body).await;
    match (answer.status.as_u16(), call) {
        (200, Keys(_)) => names(key, answer.json().as_array().unwrap().iter().filter_map(Value::as_str)),
        (404, Keys(_)) => String::new(),
        (404, _) => "absent".into(),
        (503, _) => LATER.into(),
        _ => answer.text().into(),
    }
}
