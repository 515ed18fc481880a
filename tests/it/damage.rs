//! A real node whose file has a damaged page.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use serde_json::json;
use tempfile::TempDir;

use crate::client::Client;
use crate::server::{Server, command, eventually, free_port, run_node};

const KEYS: u64 = 300;
const FILE: &str = "data/restored/reknit.redb";

/// A value that no compression changes.
fn value(key: u64) -> String {
    (0..5)
        .map(|part| format!("{:016x}", xxhash_rust::xxh3::xxh3_64_with_seed(&key.to_be_bytes(), part)))
        .collect()
}

/// Creates the node `restored`. A restore writes all keys to the database, and none to the log.
fn restored_node(folder: &TempDir) -> Server {
    let (source, port) = (Server::alone(folder), free_port());
    for key in 0..KEYS {
        source.http.put_json(&format!("/kv/k{key:03}"), &json!(value(key)));
    }
    let backup = folder.path().join("backup");
    Client::of(&[source.http.port]).ok(&["backup", backup.to_str().unwrap()]);
    let arguments = ["--port", &port.to_string(), "--node-id", "restored"];
    let mut node = Server::start(folder.path(), port, &[&arguments[..], &["--restore", "backup"]].concat());
    stop(&mut node);
    Server::start(folder.path(), port, &arguments)
}

fn stop(node: &mut Server) {
    node.signal("TERM");
    assert_eq!(node.wait().code(), Some(0));
}

/// Changes the pages with the value of the middle key.
fn damage(folder: &TempDir, change: impl Fn(&mut [u8], usize)) -> Vec<u8> {
    let mut bytes = fs::read(folder.path().join(FILE)).unwrap();
    let (before, wanted) = (bytes.clone(), value(KEYS / 2));
    for page in bytes.chunks_mut(4096) {
        if let Some(at) = page.windows(16).position(|part| part == &wanted.as_bytes()[..16]) {
            change(page, at);
        }
    }
    assert!(bytes != before);
    fs::write(folder.path().join(FILE), &bytes).unwrap();
    bytes
}

/// The number of keys that give an error. All others must be right.
fn failing_keys(node: &Server) -> usize {
    let fails = |key: &u64| match node.http.request("GET", &format!("/kv/k{key:03}"), "", b"") {
        Ok(answer) if answer.status < 500 => {
            assert_eq!((answer.status, answer.json()), (200, json!(value(*key))));
            false
        }
        _ => true,
    };
    (0..KEYS).filter(fails).count()
}

fn check(folder: &Path, arguments: &[&str]) -> (Option<i32>, String) {
    let output = command(folder, &[&["check"], arguments].concat()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_lone_node_corrects_a_flipped_bit_in_place_and_the_next_one_in_a_new_file() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = restored_node(&folder);
    let inode = || fs::metadata(folder.path().join(FILE)).unwrap().ino();
    for (number, is_same_file) in [(1, true), (2, false)] {
        stop(&mut node);
        let damaged = damage(&folder, |page, at| page[at] ^= 4);
        let before = inode();

        let port = node.http.port;
        node = Server::start(folder.path(), port, &["--port", &port.to_string(), "--node-id", "restored"]);

        eventually("all keys are right", || failing_keys(&node) == 0);
        assert!(node.log().contains("nothing is lost"), "{}", node.log());
        assert_eq!(inode() == before, is_same_file);
        let aside = fs::read(folder.path().join(format!("{FILE}.damaged-{number}"))).unwrap();
        assert_eq!(aside.len() < damaged.len(), is_same_file);
    }
}

#[test]
fn a_member_fetches_the_keys_of_a_lost_page() {
    let folder = tempfile::tempdir().unwrap();
    let (mut node, port) = (restored_node(&folder), free_port());
    let seed = format!("127.0.0.1:{}", node.http.port);
    let start_peer = || {
        Server::start(
            folder.path(),
            port,
            &["--port", &port.to_string(), "--node-id", "peer", "--seed-nodes", &seed],
        )
    };
    let mut peer = start_peer();
    eventually("the peer has all keys", || failing_keys(&peer) == 0);
    stop(&mut node);
    damage(&folder, |page, _| page.fill(0));

    let node = Server::start(
        folder.path(),
        node.http.port,
        &["--port", &node.http.port.to_string(), "--node-id", "restored"],
    );

    eventually("all keys are right", || failing_keys(&node) == 0);
    assert!(node.log().contains("lost ones from the other members"), "{}", node.log());
    let names_repair = |at: &Server| {
        let metrics = at.http.request("GET", "/metrics", "", b"").unwrap().body;
        String::from_utf8_lossy(&metrics)
            .contains("reknit_problems{kind=\"disk-repaired\",member=\"restored\"} 1")
    };
    eventually("both members name the repair", || names_repair(&node) && names_repair(&peer));
    stop(&mut peer);
    let peer = start_peer();
    eventually("a restarted member hears of it again", || names_repair(&peer));
    fs::remove_file(folder.path().join(format!("{FILE}.damaged-1"))).unwrap();
    eventually("the remedy ends the problem", || !names_repair(&node) && !names_repair(&peer));
}

#[test]
fn a_salvage_saves_the_sound_keys_of_a_lone_node_and_names_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = restored_node(&folder);
    assert!(check(folder.path(), &["data/restored"]).1.contains("stop the node first"));
    stop(&mut node);
    assert_eq!(check(folder.path(), &["data/restored"]), (Some(0), format!("sound: {KEYS} records\n")));
    assert_eq!(check(folder.path(), &["backup"]).0, Some(0));
    let damaged = damage(&folder, |page, _| page.fill(0));

    let configured = run_node(folder.path(), &["--node-id", "restored", "--check-config"]);
    let (found, salvaged) = (
        check(folder.path(), &["data/restored"]),
        check(folder.path(), &["data/restored", "--salvage", "new"]),
    );

    assert!(
        String::from_utf8_lossy(&configured.stderr).contains("reknit check ./data/restored --salvage"),
        "{configured:?}"
    );
    assert!(
        found.0 == Some(1) && found.1.contains(FILE) && found.1.contains("lost: keys after k"),
        "{found:?}"
    );
    assert!(salvaged.0 == Some(0) && salvaged.1.contains("lost: k150\n"), "{salvaged:?}");
    assert!(fs::read(folder.path().join(FILE)).unwrap() == damaged);
    let port = free_port();
    let node = Server::start(
        folder.path(),
        port,
        &["--port", &port.to_string(), "--node-id", "restored", "--data-dir", "new"],
    );
    let named = salvaged.1.lines().filter(|line| line.len() == "lost: k150".len()).count();
    assert!(named < KEYS as usize / 2);
    assert_eq!(failing_keys(&node), named);

    let client = Client::of(&[node.http.port]);
    let [earlier, later] = ["backup", "later"].map(|name| folder.path().join(name).display().to_string());
    let saved = client.run(&["backup", &later]);
    assert!(String::from_utf8_lossy(&saved.stderr).contains("which were corrupt"), "{saved:?}");
    assert_eq!(saved.status.code(), Some(7));
    assert_eq!(check(folder.path(), &["later"]).0, Some(1));
    assert_eq!(client.code(&["restore", &later, "--dry-run"]), 7);
    client.ok(&["restore", &earlier]);
    assert_eq!(failing_keys(&node), 0);
}
