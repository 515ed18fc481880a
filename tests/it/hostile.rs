//! Hostile or faulty clients and peers against a real process. The node refuses and counts them, loses no
//! data, and uses limited memory.
//!
//! `cargo test --test it hostile -- --nocapture` prints the memory of the node.
//!
//! The tests fail above this additional memory, or if one of the 900 slow clients delays another one by 2 s:
//! - 64 MiB for heads of 1 MiB, 10,000 headers, endless chunks and lengths, or 200 peers with an invalid
//!   handshake.
//! - 128 MiB for 900 clients that never finish their head (slowloris).
//! - 192 MiB for 900 clients that announce large bodies and send single bytes.
//! - 448 MiB for 200 clients that request 4 MiB each and read nothing, or 250 event streams that nobody
//!   reads.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::server::{Server, free_port};

/// The resident memory of a process in MiB.
fn memory(server: &Server) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.id())).unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() >> 10
}

fn connect(server: &Server) -> TcpStream {
    let stream = TcpStream::connect(("127.0.0.1", server.http.port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    stream
}

/// Sends `bytes` and reads the response, up to the end of the connection or a timeout.
fn exchange(server: &Server, bytes: &[u8]) -> String {
    let mut stream = connect(server);
    stream.set_read_timeout(Some(Duration::from_secs(2))).unwrap();
    // The node may have closed the connection already.
    let _ = stream.write_all(bytes);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    String::from_utf8_lossy(&answer).into_owned()
}

fn answers(text: &str) -> usize {
    text.matches("HTTP/1.1 ").count()
}

fn node(folder: &tempfile::TempDir) -> Server {
    let server = Server::alone(folder);
    server.http.put_json("/kv/kept", &json!("before"));
    server
}

fn check_health(server: &Server) {
    assert_eq!(server.http.get("/kv/kept").json(), json!("before"));
    server.http.put_json("/kv/after", &json!(1));
    assert!(server.http.is_ready());
}

#[test]
fn request_smuggling_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    let smuggled = "DELETE /kv/kept HTTP/1.1\r\nHost: x\r\n\r\n";
    let body = format!("0\r\n\r\n{smuggled}");
    let length = body.len();

    for head in [
        // Request smuggling: contradictory or invalid lengths, repeated or hidden chunked encodings, and folded
        // headers.
        format!("PUT /kv/s HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: {length}\r\n\r\n"),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n"
            .into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nContent-Length: 5, 6\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nContent-Length: +5\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: xchunked\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding : chunked\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked, identity\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nX: a\r\n Transfer-Encoding: chunked\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nX: a\0b\r\n\r\n".into(),
        "PUT /kv/s HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n".into(),
    ] {
        let answer = exchange(&server, format!("{head}{body}").as_bytes());

        assert!(!answer.contains("HTTP/1.1 2"), "{head}\n{answer}");
        assert!(answers(&answer) <= 1, "{head}\n{answer}");
        assert_eq!(server.http.get("/kv/kept").json(), json!("before"), "{head}");
    }
    // If a request has both headers, the node uses the chunked encoding. It then closes the connection, so that it
    // does not read the remaining bytes as another request.
    let both = format!(
        "PUT /kv/s HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n1\r\n{body}"
    );
    let answer = exchange(&server, both.as_bytes());
    assert!(answers(&answer) <= 1, "{answer}");
    check_health(&server);
}

#[test]
fn endless_heads_and_bodies_take_little_memory() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    let before = memory(&server);

    let long =
        exchange(&server, format!("GET /{} HTTP/1.1\r\nHost: x\r\n\r\n", "a".repeat(1 << 20)).as_bytes());
    let wide = exchange(
        &server,
        format!("GET / HTTP/1.1\r\nHost: x\r\nX: {}\r\n\r\n", "y".repeat(1 << 20)).as_bytes(),
    );
    let many = exchange(&server, format!("GET / HTTP/1.1\r\n{}\r\n", "x: y\r\n".repeat(10_000)).as_bytes());
    let bomb = exchange(
        &server,
        &[
            &b"PUT /kv/b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n"[..],
            &[b'x'; 1 << 20],
        ]
        .concat(),
    );
    let huge =
        exchange(&server, b"PUT /kv/b HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999\r\n\r\n");

    for answer in [&long, &wide, &many, &bomb, &huge] {
        assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 4"), "{answer}");
    }
    check_health(&server);
    let after = memory(&server);
    println!("heads and bodies without bounds: {before} MiB before, {after} MiB after");
    assert!(after < before + 64, "{before} MiB before, {after} MiB after");
}

#[test]
fn slowloris_clients_neither_block_others_nor_take_much_memory() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    let before = memory(&server);

    // The node allows more connections than these clients open. Each client keeps its connection open with an
    // incomplete request head.
    let mut slow: Vec<_> = (0..900).map(|_| connect(&server)).collect();
    let mut worst = Duration::ZERO;
    for round in 0..3 {
        for stream in &mut slow {
            let part = if round == 0 { "PUT /kv/slow HTTP/1.1\r\nHost: x\r\n" } else { "X: y\r\n" };
            let _ = stream.write_all(part.as_bytes());
        }
        let began = Instant::now();
        assert_eq!(server.http.get("/kv/kept").json(), json!("before"));
        worst = worst.max(began.elapsed());
    }

    let during = memory(&server);
    println!("900 slow clients: {before} MiB before, {during} MiB during; the slowest read took {worst:?}");
    assert!(during < before + 128, "{before} MiB before, {during} MiB during");
    assert!(worst < Duration::from_secs(2), "{worst:?}");
    drop(slow);
    check_health(&server);
}

#[test]
fn slow_bodies_neither_block_others_nor_take_much_memory() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    let before = memory(&server);

    // More clients than request slots. Together, their declared bodies are far larger than the memory limit of the
    // node.
    let mut slow: Vec<_> = (0..900).map(|_| connect(&server)).collect();
    let mut worst = Duration::ZERO;
    for round in 0..3 {
        for (number, stream) in slow.iter_mut().enumerate() {
            let head = match number % 3 {
                _ if round > 0 => "x",
                0 => "PUT /kv/slow HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n",
                1 => "POST /batch HTTP/1.1\r\nHost: x\r\nContent-Length: 16000000\r\n\r\n",
                _ => "POST /batch HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n",
            };
            let _ = stream.write_all(head.as_bytes());
        }
        let began = Instant::now();
        server.http.put_json("/kv/kept", &json!("before"));
        worst = worst.max(began.elapsed());
    }

    let during = memory(&server);
    println!("900 slow bodies: {before} MiB before, {during} MiB during; the slowest write took {worst:?}");
    assert!(during < before + 192, "{before} MiB before, {during} MiB during");
    assert!(worst < Duration::from_secs(2), "{worst:?}");
    drop(slow);
    check_health(&server);
}

/// Memory in MiB before, and its maximum while `count` clients send a request and do not read the response.
fn memory_with_unread_responses(server: &Server, count: usize, head: &str) -> (u64, u64) {
    let before = memory(server);
    let deaf: Vec<_> = (0..count)
        .map(|_| {
            let mut stream = connect(server);
            stream.write_all(head.as_bytes()).unwrap();
            stream
        })
        .collect();
    let mut most = 0;
    for _ in 0..50 {
        thread::sleep(Duration::from_millis(100));
        most = most.max(memory(server));
    }
    assert_eq!(server.http.get("/kv/kept").json(), json!("before"));
    drop(deaf);
    (before, most)
}

fn put_eight(server: &Server, media_type: &str, byte: u8) {
    for number in 0..8 {
        let path = format!("/kv/big/{number}");
        assert_eq!(server.http.put(&path, media_type, &vec![byte; 1 << 20]).status, 200);
    }
}

#[test]
fn event_streams_that_nobody_reads_take_bounded_memory() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    // JSON escapes each of these bytes as six bytes.
    put_eight(&server, "text/plain", 1);

    let head = "GET /changes HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n";
    let (before, most) = memory_with_unread_responses(&server, 250, head);

    println!("250 watches that read nothing: {before} MiB before, at most {most} MiB");
    assert!(most < before + 448, "{before} MiB before, {most} MiB");
    check_health(&server);
}

#[test]
fn responses_that_nobody_reads_take_bounded_memory() {
    let folder = tempfile::tempdir().unwrap();
    let server = node(&folder);
    put_eight(&server, "application/octet-stream", b'x');

    // Each response contains 4 MiB of values before base64 encoding, so 200 responses would take more than 1 GiB.
    let (before, most) =
        memory_with_unread_responses(&server, 200, "GET /kv?prefix=big/ HTTP/1.1\r\nHost: x\r\n\r\n");

    println!("200 clients that ask for 4 MiB and read nothing: {before} MiB before, at most {most} MiB");
    assert!(most < before + 448, "{before} MiB before, {most} MiB");
    check_health(&server);
}

#[test]
fn invalid_peers_are_refused_and_counted() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let secret = "0123456789abcdefghijklmnopqrstuv";
    let arguments = ["--port", &port.to_string(), "--node-id", "alone", "--cluster-secret", secret];
    let server = Server::start(folder.path(), port, &arguments);
    server.http.put_json("/kv/kept", &json!("before"));
    let before = memory(&server);
    let upgrade = "GET /peer HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: reknit/1\r\n";

    for round in 0..200_u32 {
        // Frames of any length without authentication, and random bytes.
        let frames = [&u32::MAX.to_be_bytes()[..], &[round as u8; 4096]].concat();
        let answer = exchange_head(&server, &[format!("{upgrade}\r\n").as_bytes(), &frames].concat());
        assert!(!answer.starts_with("HTTP/1.1 101"), "{answer}");
    }

    let counters = server.http.get("/status").json()["counters"].clone();
    assert_eq!(counters["peer_challenges"], 200, "{counters}");
    assert_eq!(counters["peer_connections_accepted"], 0, "{counters}");
    let after = memory(&server);
    println!("200 peers that are none: {before} MiB before, {after} MiB after");
    assert!(after < before + 64, "{before} MiB before, {after} MiB after");
    check_health(&server);
}

/// As [`exchange`], but returns after the first part of the response.
fn exchange_head(server: &Server, bytes: &[u8]) -> String {
    let mut stream = connect(server);
    let _ = stream.write_all(bytes);
    let mut answer = vec![0; 4096];
    let length = stream.read(&mut answer).unwrap_or(0);
    String::from_utf8_lossy(&answer[..length]).into_owned()
}
