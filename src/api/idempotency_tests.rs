use std::time::Duration;

use super::*;
use crate::api::testbed::{Bed, BedSetup, TestResponse, problem};

async fn send(bed: &Bed, key: &str, line: &str, body: &'static str) -> TestResponse {
    bed.send(line, &[("idempotency-key", key)], body).await
}

#[tokio::test]
async fn no_write_is_executed_twice_and_its_repeat_gets_the_first_answer() {
    let bed = Bed::new();
    for (line, body) in [
        ("PUT /kv/k", "1"),
        ("DELETE /kv/k", ""),
        ("POST /kv/k?add=2", ""),
        ("POST /kv/k?ttl=1h", ""),
        ("POST /batch", r#"{"op":"add","key":"k","by":1}"#),
        ("PUT /v1/kv/k", "1"),
        ("DELETE /v1/kv/?recurse", ""),
        ("PUT /v1/txn", r#"[{"KV":{"Verb":"delete","Key":"k"}}]"#),
    ] {
        bed.put("k", "5").await;
        let first = send(&bed, line, line, body).await;
        let later = bed.put("k", "7").await;

        let again = send(&bed, line, line, body).await;

        assert!(first.status.is_success(), "{line}: {first:?}");
        assert_eq!((again.status, &again.body), (first.status, &first.body), "{line}");
        assert_eq!(again.header("etag"), first.header("etag"), "{line}");
        assert_eq!(
            [first.header("idempotency-replayed"), again.header("idempotency-replayed")],
            ["", "true"]
        );
        let listed = bed.ask("GET /kv").await.json()["items"][0].clone();
        assert_eq!(listed["uuid"], later.json()["uuid"], "{line}");
        assert!(listed["expires_at"].is_null(), "{line}");
    }
}

#[tokio::test]
async fn a_key_belongs_to_one_request_unless_that_was_refused() {
    let bed = Bed::new();
    bed.put("n", "\"text\"").await;
    assert_eq!(send(&bed, "sale", "POST /kv/n?add=1", "").await.status, 400);
    bed.put("n", "1").await;
    assert_eq!(send(&bed, "sale", "POST /kv/n?add=1", "").await.text(), "2");

    for line in ["POST /kv/n?add=2", "POST /kv/m?add=1", "DELETE /kv/n"] {
        assert_eq!(send(&bed, "sale", line, "").await.problem(), problem(422, "idempotency-key-reused"));
    }
    for key in [String::new(), "n".repeat(KEY_BYTES_MAX + 1)] {
        assert_eq!(send(&bed, &key, "POST /kv/n?add=1", "").await.problem(), problem(400, "bad-header"));
    }
    assert_eq!(bed.ask("GET /kv/n").await.text(), "2");
}

#[tokio::test(start_paused = true)]
async fn an_increment_counts_once_although_its_client_has_disconnected() {
    let bed = Bed::new();
    let left = futures_util::FutureExt::now_or_never(send(&bed, "sale", "POST /kv/n?add=1", ""));
    assert!(left.is_none(), "the client leaves before the answer");
    tokio::time::sleep(Duration::from_secs(5)).await;

    let again = send(&bed, "sale", "POST /kv/n?add=1", "").await;

    assert_eq!((again.text(), again.header("idempotency-replayed")), ("1", "true"));
}

#[tokio::test]
async fn a_restarted_node_knows_the_writes_of_the_last_ten_minutes() {
    let folder = tempfile::tempdir().unwrap();
    let start = |minutes| {
        let bed = BedSetup::new().start();
        bed.clock.advance(Duration::from_mins(minutes));
        bed.state.keep_answers_in(folder.path()).unwrap();
        bed
    };
    let files = || Vec::from_iter(std::fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path()));
    let bed = start(0);
    assert_eq!(send(&bed, "refused", "POST /kv/n?add=x", "").await.status, 400);
    assert_eq!(send(&bed, "answered", "POST /kv/n?add=3", "").await.text(), "3");
    assert_eq!(send(&bed, "torn", "POST /kv/n?add=4", "").await.text(), "7");
    let bytes = std::fs::read(&files()[0]).unwrap();
    std::fs::write(&files()[0], &bytes[..bytes.len() - 5]).unwrap();

    let bed = start(9);
    let again = send(&bed, "answered", "POST /kv/n?add=3", "").await;
    assert_eq!((again.text(), again.header("idempotency-replayed")), ("3", "true"));
    assert_eq!(send(&bed, "torn", "POST /kv/n?add=4", "").await.problem(), problem(500, "answer-lost"));
    assert_eq!(send(&bed, "refused", "POST /kv/n?add=1", "").await.text(), "1");

    assert_eq!(send(&start(11), "torn", "POST /kv/n?add=4", "").await.text(), "4");
    start(40);
    assert!(files().is_empty(), "{:?}", files());
}

#[tokio::test]
async fn a_write_whose_key_cannot_be_stored_is_not_executed() {
    let folder = tempfile::tempdir().unwrap();
    let bed = Bed::new();
    bed.state.keep_answers_in(folder.path()).unwrap();
    std::fs::remove_dir(folder.path()).unwrap();

    assert_eq!(send(&bed, "sale", "POST /kv/n?add=1", "").await.problem(), problem(500, "storage-failed"));
    std::fs::create_dir(folder.path()).unwrap();
    assert_eq!(send(&bed, "sale", "POST /kv/n?add=1", "").await.text(), "1");
}
