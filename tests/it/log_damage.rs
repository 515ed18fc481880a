//! A real node that was killed, and whose last record of the write-ahead log is damaged.

use std::fs;
use std::path::Path;

use serde_json::json;
use tempfile::TempDir;

use crate::server::{Server, command, eventually, free_port, run_node};

/// A value that no compression changes.
const VALUE: &str = "9f3a61c07be2d845a1709c4e6b38fd52e08b47d3169ac5f2";

fn check(folder: &Path, arguments: &[&str]) -> (Option<i32>, String) {
    let output = command(folder, &[&["check"], arguments].concat()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Writes two values to the key `k`, and kills the node.
fn killed_after_a_write(node: &mut Server) {
    node.http.put_json("/kv/k", &json!("old"));
    node.http.put_json("/kv/k", &json!(VALUE));
    node.kill();
}

/// Changes the sector of the log that has the value of that last write.
fn damage_last_write(data_dir: &Path, change: impl Fn(&mut [u8])) {
    let path = data_dir.join("reknit.log.0");
    let mut log = fs::read(&path).unwrap();
    // The border of a sector may divide one of these parts, but not both.
    let parts = [&VALUE.as_bytes()[..16], &VALUE.as_bytes()[32..]];
    let at = log.windows(16).rposition(|bytes| parts.contains(&bytes)).unwrap();
    change(&mut log[at / 512 * 512..][..512]);
    fs::write(path, log).unwrap();
}

fn start_as(folder: &TempDir, name: &str, port: u16, more: &[&str]) -> Server {
    Server::start(folder.path(), port, &[&["--port", &port.to_string(), "--node-id", name], more].concat())
}

#[test]
fn a_flipped_bit_does_not_undo_the_last_write_before_a_crash() {
    for level in ["10", "11"] {
        let folder = tempfile::tempdir().unwrap();
        let mut node = start_as(&folder, "a", free_port(), &["--max-cluster-level", level]);
        killed_after_a_write(&mut node);
        damage_last_write(&folder.path().join("data/a"), |sector| sector[30] ^= 8);

        let (code, text) = check(folder.path(), &["data/a"]);
        let node = start_as(&folder, "a", node.http.port, &["--max-cluster-level", level]);

        assert!(level == "10" || code == Some(1) && text.contains("has one flipped bit"), "{text}");
        assert_eq!(node.http.get("/kv/k").json(), json!(VALUE), "at level {level}");
    }
}

#[test]
fn a_lone_node_reports_a_garbled_last_write_and_a_salvage_goes_on_without_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = start_as(&folder, "a", free_port(), &[]);
    killed_after_a_write(&mut node);
    damage_last_write(&folder.path().join("data/a"), |sector| sector.fill(0x77));

    let refused = run_node(folder.path(), &["--port", &node.http.port.to_string(), "--node-id", "a"]);
    let found = check(folder.path(), &["data/a"]);
    let salvaged = check(folder.path(), &["data/a", "--salvage", "new"]);

    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("--salvage"), "{refused:?}");
    assert!(found.0 == Some(1) && found.1.contains("lost: changes of any keys"), "{found:?}");
    assert_eq!(salvaged.0, Some(0), "{salvaged:?}");
    let node = start_as(&folder, "a", free_port(), &["--data-dir", "new"]);
    assert_eq!(node.http.get("/kv/k").json(), json!("old"));
}

#[test]
fn a_member_fetches_a_garbled_last_write_from_its_peer() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = start_as(&folder, "a", free_port(), &[]);
    let peer =
        start_as(&folder, "b", free_port(), &["--seed-nodes", &format!("127.0.0.1:{}", node.http.port)]);
    let has_value = |node: &Server| {
        let answer = node.http.request("GET", "/kv/k", "", b"");
        answer.is_ok_and(|answer| answer.status == 200 && answer.json() == json!(VALUE))
    };
    node.http.put_json("/kv/k", &json!(VALUE));
    eventually("the peer has the write", || has_value(&peer));
    node.kill();
    damage_last_write(&folder.path().join("data/a"), |sector| sector.fill(0x77));

    let node = start_as(&folder, "a", node.http.port, &[]);

    eventually("the node has the write again", || has_value(&node));
    assert!(node.log().contains("comparing all of them with another member"), "{}", node.log());
}
