//! A request costs what it asks for. Each request of `tests/costs.txt` runs on two nodes, of which one has much more of
//! something else. The test compares the bytes that they read and allocate, which do not depend on the machine's load.
//!
//! `cargo test --lib growth_tests -- --nocapture` prints all figures.

#[path = "growth_tests/node_tests.rs"]
mod node;
#[path = "growth_tests/table_tests.rs"]
mod table;

use std::time::Duration;

use itertools::{Itertools, iproduct};

use crate::api::testbed::route_paths;
use crate::redis::tests::command_names;
use node::{MeteredNode, RequestCost};
use table::{CostCase, CostTable, Excuse};

/// A request grows if the larger node needs more than twice the bytes of the smaller one, plus these.
const SLACK: RequestCost =
    RequestCost { read: 1 << 10, allocated: 8 << 10, allocations: 0, has_written: false };
/// Number of keys or elements that one command adds.
const BATCH: usize = 200;
/// Number of elements in the large collections, unless the test is about these.
const ELEMENTS: usize = 16;

#[test]
fn no_request_grows_with_other_keys() {
    compare("keys", |count| {
        let node = node_with_data("");
        add_each(&node, 0..count / 2, "MSET", "0/$i 1 other/$i 1");
        node
    });
}

#[test]
fn no_request_grows_with_deleted_keys() {
    compare("deleted", |count| {
        let node = node_with_data("");
        add_each(&node, 0..count, "POST /batch", "{\"op\":\"delete\",\"key\":\"a/$i\"}\n");
        node
    });
}

#[test]
fn no_request_grows_with_keys_that_expire_meanwhile() {
    compare("expiring", |count| {
        let node = node_with_data("");
        // Neighbours expire at different times, from before the first request until after the last one.
        let set = |number: usize| format!("SET other/{number:05} 1 PX {}", 1 + number * 7919 % 12_000);
        node.expect(&(0..count).map(set).join(" | "));
        node
    });
}

#[test]
fn no_request_grows_with_other_elements() {
    compare("elements", |count| {
        let node = node_with_data("");
        add_elements(&node, ELEMENTS..count);
        node
    });
}

#[test]
fn no_request_grows_with_old_edits() {
    compare("edits", |count| {
        let node = node_with_data("");
        for number in 0..count {
            node.expect(&format!("SET a/log {number:0200}"));
        }
        node
    });
}

#[test]
fn no_request_grows_with_followers_of_other_keys() {
    compare("followers", |count| {
        let mut node = node_with_data("");
        for number in 0..count {
            node.follow(&format!("other/{number}/"));
        }
        node
    });
}

#[test]
fn no_request_grows_with_partitions() {
    compare("partitions", |count| {
        let node = node_with_data(&format!("={count}x1"));
        add_each(&node, 0..300, "MSET", "other/$i 1");
        node
    });
}

#[test]
fn no_request_grows_with_origins() {
    compare("origins", |count| {
        let mut node = node_with_data("");
        for _ in 1..count {
            node.restart();
            node.expect("INCR counter");
        }
        node
    });
}

#[test]
fn each_command_has_a_case() {
    let table = CostTable::read();
    let has_case = |name: &str| table.cases.iter().any(|case| case.verb().eq_ignore_ascii_case(name));

    assert_eq!(command_names().filter(|name| !has_case(name)).join(" "), "", "add them to tests/costs.txt");
}

#[test]
fn each_method_of_each_route_has_a_case() {
    let table = CostTable::read();
    let node = MeteredNode::start("");
    let mut missing = Vec::new();
    // The handler for peers needs their network, and serves no client.
    let paths = route_paths().filter(|path| *path != "/peer");
    for (path, method) in iproduct!(paths, ["GET", "PUT", "POST", "DELETE", "PATCH"]) {
        let is_its_case = |case: &CostCase| case.verb() == method && case.has_route(path);
        let request = format!("{method} {}", path.replace("{*key}", "key"));
        if !table.cases.iter().any(is_its_case) && node.has_handler(&request) {
            missing.push(request);
        }
    }

    assert_eq!(missing.join(", "), "", "add them to tests/costs.txt");
}

/// A node with the keys that the requests name.
fn node_with_data(placement: &str) -> MeteredNode {
    let node = MeteredNode::start(placement);
    node.expect("MSET a/x 1 a/y 1 a/z 1 v 1 a/log 1 a/cart 1 | INCR counter");
    node.expect("HSET h2 a 1 b 1 | RPUSH l2 2 1 | SADD s2 00001 b | ZADD z2 1 00001 2 b");
    add_elements(&node, 0..ELEMENTS);
    node
}

fn add_elements(node: &MeteredNode, numbers: std::ops::Range<usize>) {
    let commands =
        [("HSET h", "$i 1"), ("RPUSH l", "$i"), ("SADD s", "$i"), ("ZADD z", "$i $i"), ("ZADD y", "0 $i")];
    for (command, element) in commands {
        add_each(node, numbers.clone(), command, element);
    }
    let entries = numbers.map(|number| format!("XADD x {number}-1 f v")).join(" | ");
    node.expect(&format!("MULTI | {entries} | EXEC"));
}

/// Sends requests that have one item for each number, which stands in the place of `$i`.
fn add_each(node: &MeteredNode, numbers: std::ops::Range<usize>, request: &str, item: &str) {
    for batch in &numbers.chunks(BATCH) {
        let items = batch.map(|number| item.replace("$i", &format!("{number:05}"))).join(" ");
        node.expect(&format!("{request} {}", items.trim_end()));
    }
}

/// Runs all cases on a small and a large node, which `build` makes for a size.
fn compare(dimension: &str, build: impl Fn(usize) -> MeteredNode) {
    let table = CostTable::read();
    let [small, large] = table.sizes[dimension].map(build);
    // Surveys of chunks and tallies of collections follow the writes.
    small.rest(Duration::from_secs(5));
    large.rest(Duration::from_secs(5));
    let mut faults = Vec::new();
    for case in &table.cases {
        let excuse = case.excuses.get(dimension);
        if excuse == Some(&Excuse::Skipped) {
            continue;
        }
        match costs(case, &small, &large) {
            Ok([few, many]) => {
                let figures = format!("{}: {few} -> {many}", case.name);
                println!("{dimension}: {figures}");
                faults.extend(judge(excuse, few, many).map(|fault| format!("{figures}: {fault}")));
            }
            Err(reply) => faults.push(format!("{}: unexpected reply {reply:.300}", case.name)),
        }
    }
    assert!(large.has_all_followers(), "a follower has ended");
    assert!(faults.is_empty(), "with more {dimension}, in bytes:\n{}", faults.join("\n"));
}

fn costs(case: &CostCase, small: &MeteredNode, large: &MeteredNode) -> Result<[RequestCost; 2], String> {
    let few = small.measure(case)?;
    let mut many = large.measure(case)?;
    // One new row in 256 splits a chunk, and reads the rows of that. Such a write gets a second try.
    if many.has_written && grows(few, many) {
        many = large.measure(case)?;
    }
    Ok([few, many])
}

/// An excuse ends only well below the limit, so that no request lies on the edge of both rules.
fn judge(excuse: Option<&Excuse>, few: RequestCost, many: RequestCost) -> Option<&'static str> {
    let is_flat = many.read * 4 <= few.read * 5 && many.allocated * 4 <= few.allocated * 5;
    match excuse {
        None if grows(few, many) => Some("it grows"),
        Some(Excuse::Witness) if !grows(few, many) => Some("it must grow, or the nodes do not differ"),
        Some(Excuse::Fault) if is_flat => Some("it no longer grows; remove it from the faults"),
        _ => None,
    }
}

fn grows(few: RequestCost, many: RequestCost) -> bool {
    many.read > 2 * few.read + SLACK.read || many.allocated > 2 * few.allocated + SLACK.allocated
}
