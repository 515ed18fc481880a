//! Nodes with empty disks: when they wait for their cluster, and when they found one.

use std::path::Path;

use serde_json::json;

use crate::server::{Server, eventually, free_port};

fn start(folder: &Path, name: &str, port: u16, seeds: &[String]) -> Server {
    let port_text = port.to_string();
    let seeds = seeds.join(",");
    let arguments = ["--node-id", name, "--port", &port_text, "--data-dir", name, "--seed-nodes", &seeds];
    Server::start(folder, port, &arguments[..if seeds.is_empty() { 6 } else { 8 }])
}

fn address(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

#[test]
fn a_node_whose_seed_is_down_takes_writes_but_calls_nothing_absent() {
    let folder = tempfile::tempdir().unwrap();
    let seed_port = free_port();
    let mut seed = start(folder.path(), "seed", seed_port, &[]);
    seed.http.put_json("/kv/price", &json!(7));
    seed.kill();

    let new = start(folder.path(), "new", free_port(), &[address(seed_port)]);

    for path in ["/kv/price", "/kv/", "/backup"] {
        assert_eq!(new.http.get(path).status, 503, "{path}");
    }
    assert_eq!(new.http.request("POST", "/kv/price?add=1", "", b"").unwrap().status, 503);
    new.http.put_json("/kv/order", &json!(1));
    let hash = json!({ "type": "hash", "put": [{ "name": "f", "value": "v" }] }).to_string();
    let written = new.http.request("POST", "/collections/cart", "application/json", hash.as_bytes());
    assert_eq!(written.unwrap().status, 200);
    assert!(new.http.get("/status").text().contains("has not met its cluster"));

    let seed = seed.restart();
    eventually("the new node has the data", || new.http.get("/kv/none").status == 404);
    assert_eq!(new.http.get("/kv/price").json(), 7);
    eventually("the seed has the write", || seed.http.get("/kv/order").status == 200);
}

#[test]
fn a_node_among_its_own_seeds_founds_a_cluster_under_any_of_its_names() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();

    let node = start(folder.path(), "first", port, &[format!("localhost:{port}"), address(free_port())]);

    assert_eq!(node.http.get("/kv/none").status, 404);
    assert_eq!(node.http.put("/kv/k", "text/plain", b"v").status, 200);
}

#[test]
fn the_only_seed_is_no_majority_after_it_has_lost_its_disk() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let mut seed = start(folder.path(), "seed", port, &[]);
    let others = ["b", "c"].map(|name| start(folder.path(), name, free_port(), &[address(port)]));
    assert_eq!(seed.http.put("/kv/price?ack=3", "application/json", b"7").status, 200);
    seed.kill();
    std::fs::remove_dir_all(folder.path().join("seed")).unwrap();
    eventually("the others miss it", || others[0].http.get("/members/").text().contains("\"down\""));

    let seed = seed.restart();

    let first = seed.http.get("/kv/price?read=majority");
    assert!([200, 503, 504].contains(&first.status), "{}", first.text());
    eventually("it has the data again", || seed.http.get("/kv/price").status == 200);
}
