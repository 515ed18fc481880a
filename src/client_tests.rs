#![allow(
    clippy::disallowed_methods,
    reason = "the server that these clients talk to needs a thread of its own"
)]

use std::io::{self, Write};
use std::net::{Shutdown, TcpListener};
use std::thread::{self, JoinHandle};

use super::*;

fn key() -> Key {
    Key::from_path("a/b").unwrap()
}

fn client(endpoints: &[&str]) -> HttpClient {
    let endpoints: Vec<_> = endpoints.iter().map(|&text| text.to_owned()).collect();
    HttpClient::new(&endpoints, Duration::from_secs(10)).unwrap()
}

/// A server that reads one request head, gives one answer, and returns the head.
fn answer_once(answer: &'static str) -> (String, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let server = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut head = Vec::new();
        while !head.windows(4).any(|bytes| bytes == b"\r\n\r\n") {
            let mut byte = [0];
            stream.read_exact(&mut byte).unwrap();
            head.push(byte[0]);
        }
        stream.write_all(answer.as_bytes()).unwrap();
        // Reads the rest of the request before it closes the socket. Otherwise the client may lose the answer.
        stream.shutdown(Shutdown::Write).unwrap();
        let _ = io::copy(&mut stream, &mut io::sink());
        String::from_utf8(head).unwrap()
    });
    (address, server)
}

/// An address that refuses connections.
fn nobody() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

#[test]
fn an_endpoint_is_a_host_and_a_port_with_an_optional_scheme() {
    assert_eq!(endpoint("127.0.0.1:8080").unwrap(), "http://127.0.0.1:8080");
    assert_eq!(endpoint(" http://n1:80/ ").unwrap(), "http://n1:80");
    assert_eq!(endpoint("https://n1:443").unwrap(), "https://n1:443");
    assert!(matches!(
        HttpClient::new(&["https://n1".into()], Duration::from_secs(1)),
        Err(ClientError::Authority(_))
    ));
    for wrong in ["", "ftp://n1", "http://n1/kv", "n 1"] {
        assert!(endpoint(wrong).is_err(), "{wrong}");
    }
    assert!(HttpClient::new(&[], Duration::from_secs(1)).is_err());
}

#[test]
fn a_value_comes_with_its_metadata() {
    let (address, server) = answer_once(
        "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nETag: \"u-1\"\r\nX-Reknit-Timestamp: 5\r\n\
         Content-Length: 3\r\n\r\nred",
    );

    let value = client(&[&address]).get(&key()).unwrap().unwrap();

    assert_eq!(
        value,
        FetchedValue {
            bytes: b"red".into(),
            content_type: "text/plain".into(),
            uuid: "u-1".into(),
            timestamp: 5
        }
    );
    assert!(server.join().unwrap().starts_with("GET /kv/a/b HTTP/1.1\r\n"));
}

#[test]
fn a_write_tries_the_next_endpoint_if_the_first_refuses_the_connection() {
    let (address, server) =
        answer_once("HTTP/1.1 200 OK\r\nContent-Length: 25\r\n\r\n{\"uuid\":\"\",\"timestamp\":1}");
    let options = RequestOptions { query: vec![("ack".into(), "2".into())], headers: Vec::new() };

    let written = client(&[&nobody(), &address]).put(&key(), b"1", "application/json", &options);

    assert_eq!(written.unwrap().timestamp, 1);
    assert!(server.join().unwrap().starts_with("PUT /kv/a/b?ack=2 HTTP/1.1\r\n"));
}

#[test]
fn a_stream_goes_only_to_the_first_endpoint_that_accepts_a_connection() {
    let (address, server) = answer_once("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
    let lines = || "line".as_bytes();

    let answer = client(&[&nobody(), &address]).post_stream("/import", &mut lines());

    assert_eq!(answer.unwrap(), b"{}");
    assert!(server.join().unwrap().starts_with("POST /import HTTP/1.1\r\n"));
    let (first, server) = answer_once("");
    let second = TcpListener::bind("127.0.0.1:0").unwrap();
    second.set_nonblocking(true).unwrap();
    let both = client(&[&first, &second.local_addr().unwrap().to_string()]);
    assert!(both.post_stream("/import", &mut lines()).is_err());
    assert!(second.accept().is_err(), "a part of the stream may have been stored already");
    server.join().unwrap();
}

#[test]
fn a_write_without_an_answer_is_not_sent_to_another_node() {
    let (first, server) = answer_once("");
    let second = TcpListener::bind("127.0.0.1:0").unwrap();
    second.set_nonblocking(true).unwrap();

    let error = client(&[&first, &second.local_addr().unwrap().to_string()])
        .delete(&key(), &RequestOptions::default())
        .unwrap_err();

    assert!(error.to_string().ends_with("the write may have been stored"), "{error}");
    assert!(second.accept().is_err());
    server.join().unwrap();
}

#[test]
fn an_error_names_the_problem_code_or_else_the_http_status() {
    let (address, _server) = answer_once(
        "HTTP/1.1 412 Precondition Failed\r\nContent-Type: application/problem+json\r\nContent-Length: 58\r\n\r\n\
         {\"code\":\"condition\",\"detail\":\"no\",\"retryable\":false,\"x\":1}",
    );
    let error = client(&[&address]).get(&key()).unwrap_err();
    assert_eq!(error.to_string(), "no (412, condition)");

    let (address, _server) = answer_once("HTTP/1.1 502 Bad Gateway\r\nContent-Length: 4\r\n\r\nwhat");
    let error = client(&[&address]).get(&key()).unwrap_err();
    assert_eq!(error.to_string(), "502 Bad Gateway (502, no-problem-json)");

    let (address, _server) = answer_once("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    let error = client(&[&address]).get(&key()).unwrap_err();
    assert_eq!(
        error.to_string(),
        "404 Not Found (404, no-problem-json)",
        "only a node can call a key absent"
    );

    let (address, _server) =
        answer_once("HTTP/1.1 404 Not Found\r\nContent-Length: 20\r\n\r\n{\"code\":\"not-found\"}");
    assert_eq!(client(&[&address]).get(&key()).unwrap(), None);
}

#[test]
fn only_this_host_and_tls_keep_a_token_from_others() {
    for safe in ["https://db.example", "http://localhost:1", "http://127.0.0.2:1", "http://[::1]:1"] {
        assert!(!token_route::is_exposed(safe), "{safe}");
    }
    for exposed in ["http://db:1", "http://10.0.0.1:1", "http://localhost.example", "http://localhost@db"] {
        assert!(token_route::is_exposed(exposed), "{exposed}");
    }
}

#[test]
fn a_token_is_not_sent_while_an_endpoint_is_exposed() {
    let (address, server) = answer_once("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    // The second endpoint is never tried, because the first one answers.
    let endpoints = [address, "db.invalid:1".to_owned()];
    let client = HttpClient::with(&endpoints, Duration::from_secs(10), Some("sesame".into()), None).unwrap();

    let errors = [
        client.read("/status", &[]).err(),
        client.open("/export", &[]).err(),
        client.post_stream("/import", &mut io::empty()).err(),
        client.sync_with("b").err(),
    ];

    assert!(errors.into_iter().all(|error| error.unwrap().to_string().contains("the token was not sent")));
    assert!(!format!("{client:?}").contains("sesame"));
    client.with_insecure_tokens().read("/allowed", &[]).unwrap();
    let head = server.join().unwrap();
    assert!(head.starts_with("GET /allowed") && head.contains("Bearer sesame"), "{head}");
}
