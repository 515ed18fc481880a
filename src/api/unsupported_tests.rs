use itertools::iproduct;

use crate::api::testbed::{Bed, problem};

const FALSE_TAG: &str = "\"00000000-0000-8000-8000-000000000000\"";
const DATE: &str = "Thu, 01 Jan 2015 00:00:00 GMT";

#[tokio::test]
async fn no_write_ignores_a_header_that_would_stop_or_change_it() {
    let bed = Bed::new();
    let first = bed.put("k", "1").await;
    let writes = [
        ("PUT /kv/k", "2"),
        ("DELETE /kv/k", ""),
        ("POST /kv/k?add=1", ""),
        ("POST /batch", r#"{"op":"delete","key":"k"}"#),
        ("POST /restore?overwrite", ""),
        ("POST /members/mode", r#"{"mode":"read-only"}"#),
        ("PUT /v1/kv/k", "2"),
        ("DELETE /v1/kv/?recurse", ""),
        ("PUT /v1/txn", r#"[{"KV":{"Verb":"delete","Key":"k"}}]"#),
    ];
    let headers = [
        ("if-match", FALSE_TAG),
        ("if-none-match", "*"),
        ("if-unmodified-since", DATE),
        ("if-modified-since", DATE),
        ("range", "bytes=0-0"),
        ("content-range", "bytes 0-0/2"),
        ("x-reknit-context", "AAAA"),
        ("x-http-method-override", "GET"),
    ];
    for ((line, body), header) in iproduct!(writes, headers) {
        let answer = bed.send(line, &[header], body).await;
        assert!(matches!(answer.status.as_u16(), 400 | 412), "{line} {header:?}: {answer:?}");
    }
    for (line, body) in writes.into_iter().filter(|(line, _)| !line.starts_with("DELETE")) {
        let answer = bed.send(line, &[("content-encoding", "gzip")], body).await;
        assert_eq!(answer.problem(), problem(415, "content-encoding"), "{line}");
    }
    for (line, name) in [("PUT /kv/k", "x-reknit-ack"), ("POST /import", "idempotency-key")] {
        assert_eq!(bed.send(line, &[(name, "2")], "2").await.problem(), problem(400, "bad-header"), "{line}");
    }
    assert_eq!(bed.ask("GET /kv/k").await.header("etag"), first.header("etag"));
}

#[tokio::test]
async fn a_read_ignores_only_headers_that_would_shorten_its_answer() {
    let bed = Bed::new();
    bed.put("k", "1").await;
    let harmless = [("if-none-match", FALSE_TAG), ("if-modified-since", DATE), ("range", "bytes=0-0")];
    for line in ["GET /kv", "GET /kv/k?explain", "GET /v1/kv/k?raw", "GET /export", "GET /sizes"] {
        assert_eq!(bed.send(line, &harmless, "").await.status, 200, "{line}");
        let answer = bed.send(line, &[("if-match", FALSE_TAG)], "").await;
        assert_eq!(answer.problem(), problem(400, "bad-header"), "{line}");
    }
}

#[tokio::test]
async fn parameters_and_bodies_without_an_effect_are_refused() {
    let bed = Bed::new();
    bed.put("k", "1").await;
    for (line, body, code) in [
        ("GET /status?node=b", "", "bad-parameter"),
        ("GET /metrics?name=up", "", "bad-parameter"),
        ("GET /kv/k?explain&read=majority", "", "bad-parameter"),
        ("GET /kv/k?versions&timeout=1s", "", "bad-parameter"),
        ("GET /partitions?without=node9", "", "bad-parameter"),
        ("POST /kv/k?ttl=1h", "2", "bad-body"),
        ("POST /kv/k?add=1", "ttl=1h", "bad-body"),
        ("POST /sync?peer=node9", r#"{"dry_run":true}"#, "bad-body"),
    ] {
        assert_eq!(bed.send(line, &[], body).await.problem(), problem(400, code), "{line}");
    }
    assert_eq!(bed.send("POST /kv/k?add=1", &[], "{}").await.text(), "2");
    assert_eq!(bed.ask("GET /livez?verbose").await.status, 200);
}
