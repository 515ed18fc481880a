//! New `policies` and `placement` rules reach real processes one by one.

use std::io::Write;

use serde_json::json;
use tempfile::TempDir;

use crate::cluster::three_nodes;
use crate::server::{Server, eventually};

fn restart_with(folder: &TempDir, number: u8, node: Server, rules: &str) -> Server {
    let path = folder.path().join(format!("node{number}.yaml"));
    writeln!(std::fs::File::options().append(true).open(path).unwrap(), "{rules}").unwrap();
    node.restart()
}

#[test]
fn new_rules_wait_for_the_last_member_while_other_keys_flow() {
    const RULES: &str = "policies: [cart/=siblings]\nplacement: [site/=4x2]";
    let folder = tempfile::tempdir().unwrap();
    let [node1, node2, mut node3] = three_nodes(&folder);
    assert_eq!(node1.http.put("/kv/site/a?ack=3", "text/plain", b"open").status, 200);
    node3.kill();

    let node1 = restart_with(&folder, 1, node1, RULES);
    let node2 = restart_with(&folder, 2, node2, RULES);
    let waiting = json!({ "prefixes": ["cart/", "site/"], "lagging": ["node3"] });
    eventually("only node3 lags", || node1.http.get("/status").json()["waiting_rules"] == waiting);
    let refused = node2.http.put("/kv/cart/ann", "text/plain", b"tea").problem();
    assert!(refused["detail"].as_str().unwrap().contains("wait for node3"), "{refused}");

    let node3 = node3.restart();
    assert_eq!(node3.http.put("/kv/site/b?ack=3&timeout=30s", "text/plain", b"shut").status, 200);

    let nodes = [node1, node2, restart_with(&folder, 3, node3, RULES)];
    eventually("all have taken the rules", || {
        nodes.iter().all(|node| !is_waiting(node) && node.http.is_ready())
    });
    for node in &nodes {
        eventually("it serves both keys", || {
            [("a", "open"), ("b", "shut")]
                .iter()
                .all(|(key, value)| node.http.get(&format!("/kv/site/{key}")).text() == *value)
        });
    }
    for (node, item) in nodes.iter().zip(["tea", "rice"]) {
        assert_eq!(
            node.http.put("/kv/cart/ann?ack=3&timeout=30s", "text/plain", item.as_bytes()).status,
            200
        );
    }
    assert_eq!(nodes[2].http.get("/kv/cart/ann").status, 409, "both values are siblings");
    assert_eq!(nodes[0].http.get("/partitions").json().as_array().unwrap().len(), 4);
}

/// A node that starts again closes its connections, which counts as waiting.
fn is_waiting(node: &Server) -> bool {
    let answer = node.http.request("GET", "/status", "text/plain", b"");
    !answer.is_ok_and(|it| it.status == 200 && it.json()["waiting_rules"].is_null())
}
