//! Invalid input: the node or client refuses it completely, with a problem document or an exit code and a
//! clear message.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Output;

use serde_json::json;

use crate::server::{PATIENCE, Server, free_port, run_node};

#[test]
fn oversized_and_malformed_requests_get_a_problem_with_the_limit() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let http = &node.http;
    http.put_json("/kv/kept", &json!(1));
    let root = http.root();

    let key = http.put(&format!("/kv/{}", "x".repeat(1025)), "application/json", b"1");
    assert_eq!((key.status, &key.problem()["limit"]), (414, &json!(1024)), "{}", key.text());

    let value = http.put("/kv/kept", "application/octet-stream", &vec![b'x'; (1 << 20) + 1]);
    assert_eq!((value.status, &value.problem()["limit"]), (413, &json!(1 << 20)), "{}", value.text());
    let largest = http.put("/kv/large", "application/octet-stream", &vec![b'x'; 1 << 20]);
    assert_eq!(largest.status, 200);
    assert_eq!(http.delete("/kv/large").status, 204);

    let invalid = http.put("/kv/kept", "application/json", b"{\"a\": ");
    assert_eq!(
        (invalid.status, &invalid.problem()["code"]),
        (400, &json!("invalid-json")),
        "{}",
        invalid.text()
    );

    for path in ["/kv/a//b", "/kv/a/%2e%2e/b", "/kv/a%00", "/kv/%zz"] {
        let answer = http.put(path, "application/json", b"1");
        assert_eq!(answer.status, 400, "{path}: {}", answer.text());
        answer.problem();
    }
    assert_eq!(http.root(), root);
    assert_eq!(http.get("/kv/kept").text(), "1");
}

#[test]
fn an_unknown_route_or_method_is_a_problem() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);

    let route = node.http.get("/nowhere");
    assert_eq!(route.status, 404);
    route.problem();

    let method = node.http.request("POST", "/kv/a", "application/json", b"1").unwrap();
    assert_eq!(method.status, 405);
    method.problem();
}

/// Sends bytes and returns the response, up to the end of the connection or a timeout.
fn exchange(port: u16, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    // The server may close the connection before it has read everything.
    let _ = stream.write_all(bytes);
    // Do not close this side after a complete request head, because the client may then get no response.
    if !bytes.ends_with(b"\r\n\r\n") {
        let _ = stream.shutdown(std::net::Shutdown::Write);
    }
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    String::from_utf8_lossy(&answer).into_owned()
}

#[test]
fn an_invalid_key_is_refused_before_its_value_is_sent() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    for path in ["/kv/%2e%2e", "/kv/", "/v1/kv/a//b"] {
        let head =
            format!("PUT {path} HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n");
        let mut stream = TcpStream::connect(("127.0.0.1", node.http.port)).unwrap();
        stream.write_all(head.as_bytes()).unwrap();
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 400", "{path}");
    }
}

#[test]
fn batches_and_exports_may_have_a_byte_order_mark() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let post = |path, body: &[u8]| node.http.request("POST", path, "application/x-ndjson", body).unwrap();
    let batch = "\u{FEFF}{\"op\":\"put\",\"key\":\"a\",\"text\":\"größe\"}\r\n";

    post("/batch", &batch.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());

    assert_eq!(node.http.get("/kv/a").text(), "größe");
    let export = format!("\u{FEFF}{}", node.http.get("/export").text());
    assert_eq!(post("/import", export.as_bytes()).json()["known"], 1);
    assert!(post("/batch", b"[\n]").text().contains("one JSON object per line"));
}

#[test]
fn random_bytes_on_the_peer_route_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let port = node.http.port;
    let head = |upgrade: &str| {
        format!("GET /peer HTTP/1.1\r\nHost: x\r\nConnection: upgrade, close\r\n{upgrade}\r\n")
    };

    let plain = node.http.get("/peer");
    assert_eq!(plain.status, 426, "{}", plain.text());
    plain.problem();

    let other = exchange(port, head("Upgrade: websocket\r\n").as_bytes());
    assert!(other.starts_with("HTTP/1.1 426"), "{other}");

    let nameless = exchange(port, head("Upgrade: reknit/1\r\n").as_bytes());
    assert!(nameless.starts_with("HTTP/1.1 401") && nameless.contains("reknit-challenge"), "{nameless}");

    // A client that continues to send after a refusal may lose the response.
    let noise = || (0..100_000_u32).map(|number| number.wrapping_mul(2_654_435_761).to_le_bytes()[3]);
    for (begin, status) in [(head("Upgrade: reknit/1\r\n"), "HTTP/1.1 401"), (String::new(), "HTTP/1.1 400")]
    {
        let answer = exchange(port, &begin.into_bytes().into_iter().chain(noise()).collect::<Vec<_>>());
        assert!(answer.is_empty() || answer.starts_with(status), "{answer}");
    }

    node.http.put_json("/kv/a", &json!(1));
    assert!(node.http.is_ready());
}

/// Returns the exit code and the output of a program.
fn ended(folder: &Path, arguments: &[&str]) -> (Option<i32>, String) {
    let Output { status, stderr, .. } = run_node(folder, arguments);
    (status.code(), String::from_utf8(stderr).unwrap())
}

#[test]
fn a_port_in_use_is_reported_before_any_data_is_touched() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let _taken = TcpListener::bind(("127.0.0.1", port)).unwrap();

    let (code, said) = ended(folder.path(), &["--port", &port.to_string()]);

    assert_eq!(code, Some(1), "{said}");
    assert!(said.contains(&format!("cannot listen on 127.0.0.1:{port}: Address already in use")), "{said}");
    assert!(!folder.path().join("data").exists());
}

#[test]
fn a_data_directory_cannot_be_used_by_two_processes() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    node.http.put_json("/kv/a", &json!(1));

    let port = free_port().to_string();
    let (code, said) = ended(folder.path(), &["--port", &port, "--data-dir", "data/alone"]);

    assert_eq!(code, Some(1), "{said}");
    assert!(said.contains("data/alone") && said.contains("in use by another process"), "{said}");
    assert_eq!(node.http.get("/kv/a").text(), "1");
}

#[test]
fn a_file_in_the_place_of_the_data_directory_is_named() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("notes.txt"), "kept").unwrap();

    let (code, told) = ended(folder.path(), &["--port", &free_port().to_string(), "--data-dir", "notes.txt"]);

    assert!(code == Some(1) && told.contains("notes.txt"), "{told}");
}

#[test]
fn a_damaged_database_is_reported_and_left_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Server::alone(&folder);
    node.http.put_json("/kv/a", &json!(1));
    node.kill();
    let file = folder.path().join("data/alone/reknit.redb");
    for damage in [b"not a database at all".to_vec(), Vec::new(), vec![0; 100_000]] {
        fs::write(&file, &damage).unwrap();

        let port = free_port().to_string();
        let (code, said) = ended(folder.path(), &["--port", &port, "--node-id", "alone"]);

        assert_eq!(code, Some(1), "{said}");
        assert!(said.contains("reknit.redb") && said.contains("damaged"), "{said}");
        assert_eq!(fs::read(&file).unwrap(), damage);
    }
}

#[test]
fn an_invalid_configuration_is_reported_with_line_and_column() {
    let folder = tempfile::tempdir().unwrap();
    let wrong = |yaml: &str, place: &str| {
        fs::write(folder.path().join("node.yaml"), yaml).unwrap();
        for arguments in [&["node.yaml"][..], &["node.yaml", "--check-config"]] {
            let (code, said) = ended(folder.path(), arguments);
            assert_eq!(code, Some(2), "{said}");
            assert!(said.contains(place), "{said}");
        }
    };

    wrong("node_id: n1\nport: 80a\n", "node.yaml: line 2 column 7: port: `80a` is not a port number");
    wrong("node_id: n1\nprot: 80\n", "node.yaml: line 2 column 1: unknown key `prot`; did you mean `port`?");
    wrong("port: 1\nport: 2\n", "node.yaml: line 2 column 1: the key `port` is repeated");
    wrong("seed_nodes: [\n", "node.yaml: line ");
    wrong("read_only: yes\n", "node.yaml: line 1 column 12: read_only: `yes` must be true or false");

    for arguments in [&["--prot", "1"][..], &["missing.yaml"], &["--port", "0"]] {
        let (code, said) = ended(folder.path(), arguments);
        assert_eq!(code, Some(2), "{said}");
        assert!(!said.is_empty());
    }
    let names = fs::read_dir(folder.path()).unwrap().count();
    assert_eq!(names, 1, "the node writes no files");
}

#[test]
fn a_configuration_is_checked_and_printed_without_starting() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("node.yaml"), "node_id: n1\n").unwrap();

    let checked = run_node(folder.path(), &["node.yaml", "--check-config"]);
    let printed = run_node(folder.path(), &["node.yaml", "--print-config", "--port", "99"]);

    assert_eq!(checked.status.code(), Some(0));
    assert_eq!(String::from_utf8(checked.stdout).unwrap(), "the configuration is valid\n");
    let printed = String::from_utf8(printed.stdout).unwrap();
    assert!(
        printed.starts_with("node_id: \"n1\"                            # node.yaml: line 1 column 10\n"),
        "{printed}"
    );
    assert!(printed.contains("\nport: 99                                 # --port\n"), "{printed}");
    assert!(!folder.path().join("data").exists());
}
