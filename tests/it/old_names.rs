//! Scripts that use the names of an earlier release, against real processes.

use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value as Json, json};

use crate::server::{Server, eventually, free_port};

/// Runs a program without the configuration of the environment.
fn run(program: &Path, folder: &Path, words: &str) -> Output {
    Command::new(program).args(words.split(' ')).current_dir(folder).env_clear().output().unwrap()
}

/// Runs `reknit` through a link, as packages install the old names.
fn run_as(name: &str, folder: &Path, words: &str) -> Output {
    let link = folder.join(name);
    if !link.exists() {
        std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_reknit"), &link).unwrap();
    }
    run(&link, folder, words)
}

fn printed(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn kv(node: &Server, words: &str) -> String {
    let words = format!("--node 127.0.0.1:{} {words}", node.http.port);
    printed(run(Path::new(env!("CARGO_BIN_EXE_kv")), Path::new("/"), &words))
}

fn kv_json(node: &Server, words: &str) -> Json {
    serde_json::from_str(&kv(node, &format!("-o json {words}"))).unwrap()
}

#[test]
fn kv_reads_and_prints_keys_percent_encoded() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);

    let uuid = kv(&node, "put a%20b/100%25%FF text");

    assert_eq!(node.http.get("/kv/a%20b/100%25%FF").text(), "text");
    assert_eq!(kv(&node, "get a%20b/100%25%FF"), "text");
    assert_eq!(kv(&node, "ls a%20 -o raw"), "a%20b/100%25%FF\n");
    assert_eq!(kv_json(&node, "ls -d /"), json!([{ "prefix": "a%20b/" }]));
    let value = kv_json(&node, "get a%20b/100%25%FF");
    assert_eq!((&value["key"], &value["value"]), (&json!("a%20b/100%25%FF"), &json!("text")));
    assert_eq!(
        kv_json(&node, "watch --since start -n 1")["change"],
        node.http.get("/changes").json()["changes"][0]
    );
    let line = kv(&node, "watch --since start -n 1");
    assert_eq!(line.split_whitespace().skip(2).collect::<Vec<_>>(), ["a%20b/100%25%FF", uuid.trim()]);
}

#[test]
fn kv_keeps_its_commands_and_their_output() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    kv(&node, "put k 1");

    assert!(kv(&node, "export").contains("\"key\":\"k\""));
    assert!(!kv(&node, "export --aside").contains("\"key\""));
    assert!(kv(&node, "status").lines().any(|line| line.split_whitespace().eq(["node.life", "1"])));
    // Nobody listens there, and `kv` does not wait for the outcome.
    assert_eq!(kv_json(&node, &format!("members join 127.0.0.1:{}", free_port()))["status"], "joining");
    let empty = folder.path().join("empty.ndjson");
    kv(&node, &format!("export --aside -f {}", empty.display()));
    assert_eq!(kv_json(&node, &format!("import {}", empty.display()))["taken"], 0);
    assert_eq!(kv_json(&node, "import -")["taken"], 0);
    assert!(kv(&node, "--version").starts_with("kv "));
    assert!(kv(&node, "completions bash").contains("_kv()"));
}

#[test]
fn links_with_the_old_names_run_the_old_programs() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();

    assert!(printed(run_as("kv", folder, "--version")).starts_with("kv "));
    assert!(printed(run_as("reknit-node", folder, "--port 7001 --print-config")).contains("port: 7001"));
    assert!(printed(run_as("node", folder, "help")).contains("--check-config"));
    printed(run_as("node", folder, "cert dev a --out made"));
    assert!(folder.join("made/a-key.pem").is_file());
    // A file with the name of a command is a configuration only if the other arguments fit.
    std::fs::write(folder.join("token"), "port: 7002\n").unwrap();
    assert!(printed(run_as("node", folder, "token --print-config")).contains("port: 7002"));
    let line = printed(run_as("node", folder, "token --scopes read,write app"));
    assert!(line.contains("app") && line.contains("read,write"), "{line}");
}

#[test]
fn responses_and_metrics_have_the_old_names_with_true_values() {
    let folder = tempfile::tempdir().unwrap();
    let [port, peer_port] = [free_port(), free_port()];
    let start =
        |port, words: String| Server::start(folder.path(), port, &words.split(' ').collect::<Vec<_>>());
    let node = start(port, format!("--node-id a --port {port}"));
    let _peer = start(peer_port, format!("--node-id b --port {peer_port} --seed-nodes 127.0.0.1:{port}"));
    eventually("both nodes store a write", || node.http.put("/kv/k?ack=2", "text/plain", b"v").status == 200);
    let post =
        |path: &str, body: &[u8]| node.http.request("POST", path, "application/x-ndjson", body).unwrap();

    eventually("a session ends", || post("/sync?peer=b", b"").json()["took"] == 0);
    let report = post("/sync?peer=b", b"").json();
    assert!(report["flights"].is_u64() && report["flights"] == report["messages"], "{report}");
    eventually("the peer is in step", || node.http.get("/status").json()["peers"][0]["in_step"] == true);
    let status = node.http.get("/status").json();
    assert_eq!((&status["node"]["life"], &status["set_aside"]), (&json!(1), &json!([])));
    assert_eq!(status["peers"][0]["last_session"]["took"], 0);
    assert_eq!(node.http.get("/members/").json()[1]["life"], 1);
    assert_eq!(node.http.get("/kv/k?explain").json()["versions"][0]["ruling"], 0);
    let metrics = node.http.get("/metrics").text();
    for sample in
        ["peers_out_of_step", "set_aside", "http_connections_cut_total", "http_connections_let_go_total"]
    {
        assert!(metrics.contains(&format!("\nreknit_{sample} 0\n")), "{sample}");
    }

    let other_folder = tempfile::tempdir().unwrap();
    let other = Server::alone(&other_folder);
    other.http.put_json("/kv/new", &json!(1));
    let summary = post("/import", &other.http.get("/export").body).json();
    assert_eq!((&summary["taken"], &summary["beaten"]), (&json!(1), &json!(0)));
}

#[test]
fn an_event_is_found_by_its_old_name() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("timed.yaml"), "sync_interval: 50s\n").unwrap();
    let port = free_port();
    let node = Server::start(
        folder.path(),
        port,
        &["timed.yaml", "--port", &port.to_string(), "--node-id", "alone"],
    );
    std::fs::write(folder.path().join("timed.yaml"), "sync_interval: 40s\n").unwrap();
    node.signal("HUP");

    let first = |name: &str| node.http.get(&format!("/events?event={name}")).json()["events"][0].clone();
    eventually("the node reports its new timers", || first("retimed")["event"] == "retimed");
    assert_eq!(first("timers-changed")["id"], first("retimed")["id"]);
}
