//! Backups of a cluster with placement rules, and the state that its operator sees.

use std::path::Path;

use serde_json::json;

use crate::client::Client;
use crate::server::{Http, Server, eventually, free_port};

const KEYS: usize = 40;

/// Starts a node whose data is in a folder with its name.
fn start(folder: &Path, name: &str, seed: Option<&Server>, more: &[&str]) -> Server {
    let port = free_port();
    let (own, seed) = (port.to_string(), seed.map(|seed| format!("127.0.0.1:{}", seed.http.port)));
    let mut arguments = vec!["--port", &own, "--node-id", name, "--data-dir", name];
    arguments.extend(["--probe-interval", "100ms", "--suspect-timeout", "500ms"]);
    arguments.extend(seed.iter().flat_map(|seed| ["--seed-nodes", seed]));
    Server::start(folder, port, &[&arguments[..], more].concat())
}

fn is_settled(node: &Http, owners: usize) -> bool {
    let partitions = node.get("/partitions").json();
    let partitions = partitions.as_array().unwrap();
    let names: std::collections::BTreeSet<_> = partitions.iter().map(|it| it["owners"][0].as_str()).collect();
    let is_done =
        |it: &serde_json::Value| it["replicas"] == json!([{ "node": it["owners"][0], "state": "serving" }]);
    names.len() == owners && partitions.iter().all(is_done)
}

fn warnings(client: &Client, arguments: &[&str], code: i32) -> String {
    let output = client.run(arguments);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn count(node: &Server) -> usize {
    node.http.get("/kv?limit=1000").json()["items"].as_array().map_or(0, Vec::len)
}

#[test]
fn the_backup_of_a_cluster_has_every_key_and_a_partial_one_says_so() {
    let folder = tempfile::tempdir().unwrap();
    let rules = ["--placement", "users/=8x1"];
    let one = start(folder.path(), "one", None, &rules);
    let mut two = start(folder.path(), "two", Some(&one), &rules);
    eventually("both nodes have their share", || is_settled(&one.http, 2) && is_settled(&two.http, 2));
    (0..KEYS).for_each(|number| one.http.put_json(&format!("/kv/users/{number}"), &json!(number)));
    one.http.put_json("/kv/unplaced?ack=2", &json!("a long value"));
    let client = Client::of(&[one.http.port]);
    let file = |name| client.folder.path().join(name).display().to_string();

    assert!(warnings(&client, &["backup", "share"], 7).contains("the backup is partial"));
    assert!(warnings(&client, &["backup", "--partial", "share"], 0).contains("the backup is partial"));
    assert_eq!(warnings(&client, &["backup", "--cluster", "all"], 0), "");

    let copy = start(folder.path(), "copy", None, &[&rules[..], &["--restore", &file("all")]].concat());
    eventually("the copy has every key", || count(&copy) == KEYS + 1);
    let share = start(folder.path(), "share", None, &[&rules[..], &["--restore", &file("share")]].concat());
    assert!(share.log().contains("the backup is partial") && !copy.log().contains("partial"));

    client.ok(&["del", "--prefix", "users/1", "--yes"]);
    client.ok(&["del", "unplaced"]);
    let summary = client.ok(&["restore", "all", "--prefix", "users/", "-o", "raw"]);
    assert_eq!(summary.trim(), r#"{"restored":11,"kept":29,"expired":0}"#);
    assert_eq!(count(&two), KEYS);
    assert!(warnings(&client, &["restore", "share"], 7).contains("the backup is partial"));
    assert!(warnings(&client, &["restore", "--partial", "share"], 0).contains("the backup is partial"));
    let sizes: serde_json::Value = serde_json::from_str(&client.ok(&["du", "-o", "json"])).unwrap();
    assert_eq!(sizes["prefixes"], json!([{ "name": "users/", "keys": KEYS, "bytes": 380 }]));
    assert_eq!(sizes["largest"][0]["name"], "unplaced");

    two.kill();
    assert!(warnings(&client, &["backup", "--cluster", "later"], 5).contains("nothing was saved"));
    assert!(!Path::new(&file("later")).exists());
    assert!(warnings(&client, &["backup", "--cluster", "--partial", "later"], 0).contains("partial"));

    eventually("two is down", || client.ok(&["status"]).contains("two has been down"));
    assert!(warnings(&client, &["members", "remove", "two"], 4).contains("has the last copy of"));
    client.ok(&["members", "remove", "two", "--force"]);
    eventually("a removed member degrades nothing", || client.ok(&["status"]).starts_with("healthy"));
}

#[test]
fn the_backup_of_a_cluster_has_the_writes_that_its_first_node_missed_or_names_their_owner() {
    for rules in [&[][..], &["--placement", "=2x2"]] {
        let folder = tempfile::tempdir().unwrap();
        let mut behind = start(folder.path(), "behind", None, rules);
        let mut fresh = start(folder.path(), "fresh", Some(&behind), rules);
        eventually("both serve all keys", || {
            [&behind, &fresh].iter().all(|node| {
                node.http.get("/partitions").text().matches("\"serving\"").count() == 2 * rules.len()
                    && node.http.put("/kv/old?ack=2", "text/plain", b"1").status == 200
            })
        });
        let client = Client::of(&[behind.http.port]);
        behind.kill();
        (0..KEYS).for_each(|number| fresh.http.put_json(&format!("/kv/new/{number}"), &json!(number)));
        fresh.kill();
        let _behind = behind.restart();

        std::fs::write(client.folder.path().join("all"), "an earlier backup").unwrap();
        assert!(warnings(&client, &["backup", "--cluster", "all"], 7).contains("only fresh has"));
        assert_eq!(std::fs::read(client.folder.path().join("all")).unwrap(), b"an earlier backup");
        assert_eq!(client.ok(&["restore", "all.partial", "--dry-run"]), "old\n");
        assert!(
            warnings(&client, &["backup", "--cluster", "--partial", "all"], 0).contains("only fresh has")
        );
        let _fresh = fresh.restart();
        assert_eq!(warnings(&client, &["backup", "--cluster", "all"], 0), "");

        let file = client.folder.path().join("all").display().to_string();
        let copy = start(folder.path(), "copy", None, &[rules, &["--restore", &file]].concat());
        eventually("the copy has every key", || count(&copy) == KEYS + 1);
    }
}

#[test]
fn a_node_with_other_settings_is_not_ready_and_calls_no_key_absent() {
    let folder = tempfile::tempdir().unwrap();
    let first = start(folder.path(), "first", None, &["--placement", "=2x1"]);
    eventually("it serves", || first.http.put("/kv/k", "text/plain", b"v").status == 200);
    let cases: [(&str, &[&str], &str); 2] = [
        ("plain", &[], "no `placement` rules"),
        ("other", &["--placement", "=2x1", "--policies", "c/=counter"], "other `policies`"),
    ];
    for (name, settings, difference) in cases {
        let node = start(folder.path(), name, None, settings);
        let client = Client::of(&[node.http.port]);
        client.ok(&["members", "join", &format!("127.0.0.1:{}", first.http.port)]);

        eventually("it is not ready", || !node.http.is_ready());
        for path in ["/kv/k", "/kv", "/v1/kv/k", "/v1/kv/?keys"] {
            assert!(node.http.get(path).status >= 500, "{name}: {path}");
        }
        assert!(client.ok(&["status"]).contains(&format!("this node has {difference}")));
        assert!(first.http.get("/status").text().contains(&format!("{name} has {difference}")));
        assert!(first.http.is_ready() && first.http.get("/kv/absent").status == 404);
    }
}
