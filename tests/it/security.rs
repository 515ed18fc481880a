//! Clusters that must stay apart, and secrets and tokens that change while nodes run.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;

use serde_json::json;

use crate::client::Client;
use crate::server::{Server, command, eventually, free_port};

const OLD: &str = "old-0123456789abcdefghijklmnopqrstuv";
const NEW: &str = "new-0123456789abcdefghijklmnopqrstuv";

/// Starts a node on `port` that joins the node on `seed`.
fn start(folder: &Path, id: &str, port: u16, seed: Option<&Server>, more: &[&str]) -> Server {
    let seeds = seed.map(|seed| format!("127.0.0.1:{}", seed.http.port)).unwrap_or_default();
    let port_text = port.to_string();
    let own = ["--node-id", id, "--port", &port_text, "--seed-nodes", &seeds, "--probe-interval", "100ms"];
    Server::start(folder, port, &[&own[..], more].concat())
}

fn members(node: &Server) -> usize {
    node.http.get("/members/").json().as_array().unwrap().len()
}

#[test]
fn two_clusters_stay_apart_after_an_address_was_reused() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let first = start(folder, "a1", free_port(), None, &[]);
    let mut second = start(folder, "a2", free_port(), Some(&first), &[]);
    let other = start(folder, "b1", free_port(), None, &[]);
    eventually("both are members", || members(&first) == 2 && members(&second) == 2);
    first.http.put_json("/kv/name", &json!("a"));
    other.http.put_json("/kv/name", &json!("b"));

    second.kill();
    let reused = start(folder, "b2", second.http.port, Some(&other), &[]);

    eventually("the new node joins its own cluster", || members(&other) == 2 && members(&reused) == 2);
    eventually("operators see that another cluster answers", || {
        first.http.get("/events?event=refused").text().contains("wrong-cluster")
    });
    assert_eq!(
        (first.http.get("/kv/name").json(), other.http.get("/kv/name").json()),
        (json!("a"), json!("b"))
    );
    assert_eq!(reused.http.get("/kv/name").json(), "b");
}

#[test]
fn shops_take_back_a_hub_that_has_lost_its_disk_but_no_copy_in_its_place() {
    let folder = tempfile::tempdir().unwrap();
    let (folder, port) = (folder.path(), free_port());
    let mut hub = start(folder, "hub", port, None, &[]);
    let [north, south] = ["north", "south"].map(|name| {
        start(folder, name, free_port(), Some(&hub), &["--advertise-address", &format!("{name}.invalid:1")])
    });
    eventually("all have the key", || hub.http.put("/kv/old?ack=3", "text/plain", b"1").status == 200);
    std::fs::write(folder.join("saved"), hub.http.get("/backup").body).unwrap();
    hub.kill();

    let mut copy = start(folder, "copy", port, None, &["--restore", "saved"]);
    eventually("a shop is refused", || {
        north.http.get("/events?event=refused").text().contains("wrong-cluster")
    });
    assert_eq!(members(&copy), 1);
    copy.kill();

    for (disk, more) in [("restored", &["--restore", "saved"][..]), ("empty", &[])] {
        let path = format!("/kv/{disk}");
        north.http.put_json(&path, &json!(1));
        let mut hub = start(folder, "hub", port, None, &[&["--data-dir", disk], more].concat());
        eventually("the write reaches the other shop", || south.http.get(&path).status == 200);
        eventually("the hub has the old key", || hub.http.get("/kv/old").status == 200);
        hub.kill();
    }
}

#[test]
fn a_cluster_secret_is_replaced_while_the_nodes_run() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let write = |id: &str, secrets: &[&str]| {
        std::fs::write(folder.join(format!("{id}.secret")), secrets.join("\n")).unwrap();
    };
    write("a", &[OLD]);
    write("b", &[OLD]);
    let a = start(folder, "a", free_port(), None, &["--cluster-secret-file", "a.secret"]);
    let b = start(folder, "b", free_port(), Some(&a), &["--cluster-secret-file", "b.secret"]);

    let steps = [&[OLD, NEW][..], &[NEW, OLD], &[NEW]];
    for (number, secrets) in steps.iter().enumerate() {
        for (id, node) in [("a", &a), ("b", &b)] {
            write(id, secrets);
            node.signal("HUP");
            let path = format!("/kv/{number}/{id}");
            let other = if id == "a" { &b } else { &a };
            node.http.put_json(&path, &json!(1));
            eventually("the other node has it", || other.http.get(&path).status == 200);
        }
    }

    let mut stale = start(folder, "c", free_port(), Some(&a), &["--cluster-secret", OLD]);
    eventually("the old secret is refused", || stale.log().contains("wrong-secret"));
    stale.kill();
    assert_eq!((members(&a), members(&b)), (2, 2));
}

#[test]
fn tokens_are_replaced_while_the_node_runs() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let make = |name: &str| {
        let made = command(folder, &["token", name, "--scopes", "admin"]).output().unwrap();
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
        (text(made.stderr).trim().to_owned(), text(made.stdout))
    };
    let ((old, old_line), (new, new_line)) = (make("old"), make("new"));
    std::fs::write(folder.join("tokens"), &old_line).unwrap();
    let node = start(folder, "a", free_port(), None, &["--tokens-file", "tokens"]);
    let accepts = |token: &str| {
        let mut command = command(folder, &["status"]);
        command.env("REKNIT_ENDPOINTS", format!("http://127.0.0.1:{}", node.http.port));
        command.env("REKNIT_TOKEN", token).output().unwrap().status.success()
    };
    assert_eq!((accepts(&old), accepts(&new)), (true, false));

    std::fs::write(folder.join("tokens"), old_line + &new_line).unwrap();
    node.signal("HUP");
    eventually("both are valid", || accepts(&old) && accepts(&new));
    std::fs::write(folder.join("tokens"), &new_line).unwrap();
    node.signal("HUP");
    eventually("only the new one is valid", || !accepts(&old) && accepts(&new));
}

#[test]
fn other_users_cannot_read_the_files_of_a_node() {
    use std::os::unix::fs::PermissionsExt;

    let folder = tempfile::tempdir().unwrap();
    let _node = start(folder.path(), "a", free_port(), None, &[]);

    let data = folder.path().join("data");
    let mode = |path: &Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&data), 0o700);
    for entry in std::fs::read_dir(data.join("a")).unwrap() {
        let path = entry.unwrap().path();
        assert_eq!(mode(&path), 0o600, "{}", path.display());
    }
}

/// Passes all connections on to a port. Returns its own port, and the bytes that it has received.
fn relay_to(target: u16) -> (u16, Arc<Mutex<Vec<u8>>>) {
    let listener = TcpListener::bind(("127.0.0.1", free_port())).unwrap();
    let port = listener.local_addr().unwrap().port();
    let heard = Arc::<Mutex<Vec<u8>>>::default();
    let shared = heard.clone();
    thread::spawn(move || {
        for mut near in listener.incoming().flatten() {
            let Ok(mut far) = TcpStream::connect(("127.0.0.1", target)) else { continue };
            let [mut near_out, mut far_in] = [&near, &far].map(|stream| stream.try_clone().unwrap());
            thread::spawn(move || {
                io::copy(&mut far_in, &mut near_out).and(near_out.shutdown(Shutdown::Write))
            });
            let heard = shared.clone();
            thread::spawn(move || {
                let mut part = [0; 4096];
                while let count @ 1.. = near.read(&mut part)? {
                    heard.lock().unwrap().extend(&part[..count]);
                    far.write_all(&part[..count])?;
                }
                far.shutdown(Shutdown::Write)
            });
        }
    });
    (port, heard)
}

#[test]
fn a_token_goes_to_a_member_but_not_to_a_relay_at_its_address() {
    let hub_port = free_port();
    let mut client = Client::of(&[hub_port]);
    let folder = client.folder.path().to_owned();
    let made = client.run(&["token", "operator", "--scopes", "admin"]);
    std::fs::write(folder.join("tokens"), made.stdout).unwrap();
    let token = String::from_utf8(made.stderr).unwrap().trim().to_owned();
    let guarded = ["--tokens-file", "tokens", "--cluster-secret", OLD];
    let hub = start(&folder, "hub", hub_port, None, &guarded);
    let _direct = start(&folder, "direct", free_port(), Some(&hub), &guarded);
    let port = free_port();
    let (relay, heard) = relay_to(port);
    let address = format!("127.0.0.1:{relay}");
    let _relayed = start(
        &folder,
        "relayed",
        port,
        Some(&hub),
        &[&guarded[..], &["--advertise-address", &address]].concat(),
    );
    eventually("all have the key", || client.code(&["--token", &token, "put", "k", "1", "--ack", "3"]) == 0);

    let explained = client.run(&["--token", &token, "explain", "k", "-o", "json"]);
    client.ok(&["--token", &token, "explain", "k", "--partial"]);
    // It needs no visit once the hub knows that it has all writes of that member.
    eventually("a whole backup", || client.code(&["--token", &token, "backup", "--cluster", "file"]) == 0);

    assert_eq!(explained.status.code(), Some(7));
    let rows: Vec<serde_json::Value> = serde_json::from_slice(&explained.stdout).unwrap();
    let holds = |id: &str| rows.iter().find(|row| row["member"] == id).unwrap()["holds"].to_string();
    assert_eq!(holds("direct"), r#""value""#);
    assert!(holds("relayed").contains("has not proved that it is relayed"), "{rows:?}");
    client.nodes += &format!(",127.0.0.1:{port}");
    client.ok(&["--token", &token, "explain", "k"]);
    let heard = String::from_utf8_lossy(&heard.lock().unwrap()).into_owned();
    assert!(heard.contains("GET /peer/proof?challenge=") && !heard.contains(&token));
}
