use http_body_util::BodyExt;
use serde_json::Value;

use super::*;
use crate::api::testbed::{Bed, BedSetup, problem};
use crate::model::Origin;
use crate::protocol::changes;
use crate::storage::memory::Memory;
use crate::storage::rows::{self, ChangeLog};
use crate::storage::{Batch, Storage, Table};

async fn poll(bed: &Bed, query: &str) -> Value {
    let answer = bed.ask(&format!("GET /changes?{query}")).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

fn keys(polled: &Value) -> Vec<String> {
    let changes = polled["changes"].as_array().unwrap().iter();
    changes
        .map(|change| format!("{} {}", change["type"].as_str().unwrap(), change["key"].as_str().unwrap()))
        .collect()
}

#[tokio::test]
async fn a_poll_continues_after_the_last_one() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    bed.put("b", "[ 1,\n 2 ]").await;

    let first = poll(&bed, "").await;
    assert_eq!(keys(&first), ["put a", "put b"]);
    assert_eq!(first["changes"][1]["value"], serde_json::json!([1, 2]));
    assert_eq!((&first["more"], &first["reset"]), (&false.into(), &false.into()));

    bed.ask("DELETE /kv/a").await;
    let second = poll(&bed, &format!("since={}", first["next"].as_str().unwrap())).await;
    assert_eq!(keys(&second), ["delete a"]);
    let third = poll(&bed, &format!("since={}", second["next"].as_str().unwrap())).await;
    assert_eq!(keys(&third), Vec::<String>::new());
    assert_eq!(third["next"], second["next"]);
}

#[tokio::test]
async fn a_waiting_poll_returns_after_a_write_under_its_prefix() {
    let bed = Bed::new();
    let since = poll(&bed, "since=now").await["next"].as_str().unwrap().to_owned();
    let query = format!("since={since}&prefix=cart/&wait=20s");

    let (polled, ()) = tokio::join!(poll(&bed, &query), async {
        bed.put("other", "1").await;
        bed.put("cart/1", "2").await;
    });

    assert_eq!(keys(&polled), ["put cart/1"]);
}

#[tokio::test]
async fn an_invalid_cursor_is_refused() {
    let bed = Bed::new();
    assert_eq!(bed.ask("GET /changes?since=%21").await.problem(), problem(400, "bad-cursor"));
    assert_eq!(bed.ask("GET /changes?since=AAAA").await.problem(), problem(400, "bad-cursor"));
    assert_eq!(bed.ask("GET /changes?limit=0").await.problem(), problem(400, "bad-parameter"));
}

#[tokio::test]
async fn a_cursor_with_unknown_versions_leads_to_a_reset() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let cursor = cursor_of_another_node();

    let at_once = poll(&bed, &format!("since={cursor}")).await;
    assert_eq!((keys(&at_once).len(), &at_once["reset"]), (0, &false.into()));
    tokio::time::pause();
    let polled = poll(&bed, &format!("since={}&wait=30s", at_once["next"].as_str().unwrap())).await;

    assert_eq!(polled["reset"], true);
    assert_eq!(keys(&polled), ["put a"]);
}

/// A cursor from another node, which has seen a version that this node has not.
fn cursor_of_another_node() -> String {
    let (mut store, mut log, mut batch) = (Memory::default(), ChangeLog::default(), Batch::default());
    log.begin_boot(9, &mut batch);
    rows::put_runs(&mut batch, Table::Seen, Origin(9), &[(1, 1)]);
    store.apply(batch).unwrap();
    URL_SAFE_NO_PAD.encode(changes::encode(&changes::now(&store).unwrap()))
}

/// Reads a stream until it holds `what`.
async fn read_until(body: &mut axum::body::Body, text: &mut String, what: &str) {
    let read = async {
        while !text.contains(what) {
            let Some(frame) = body.frame().await else { panic!("no {what} to the end of {text}") };
            let frame = frame.unwrap();
            text.push_str(std::str::from_utf8(&frame.into_data().unwrap()).unwrap());
        }
    };
    tokio::time::timeout(Duration::from_secs(20), read)
        .await
        .unwrap_or_else(|_| panic!("no {what} in {text}"));
}

async fn watch(bed: &Bed, last_id: &str) -> axum::body::Body {
    let request = HttpRequest::builder().uri("/changes").header("accept", EVENT_STREAM);
    let request = request.header("last-event-id", last_id).body(axum::body::Body::empty()).unwrap();
    let response = bed.respond(request).await;
    assert_eq!(response.headers()["content-type"], EVENT_STREAM);
    response.into_body()
}

#[tokio::test]
async fn a_stream_sends_existing_keys_then_changes_and_resumes_from_its_last_id() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let (mut body, mut text) = (watch(&bed, "").await, String::new());

    read_until(&mut body, &mut text, "event: live").await;
    bed.put("b", "2").await;
    read_until(&mut body, &mut text, "\"key\":\"b\"").await;
    drop(body);
    bed.put("c", "3").await;
    let last_id = text.lines().rev().find_map(|line| line.strip_prefix("id: ")).unwrap().to_owned();
    let (mut body, mut rest) = (watch(&bed, &last_id).await, String::new());
    read_until(&mut body, &mut rest, "event: live").await;

    assert!(rest.contains("\"key\":\"c\"") && !rest.contains("\"key\":\"a\""), "{rest}");
}

#[tokio::test]
async fn a_stream_resumes_even_if_it_ended_before_the_first_change() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let (mut body, mut text) = (watch(&bed, "now").await, String::new());
    read_until(&mut body, &mut text, "id: ").await;
    drop(body);
    bed.put("b", "2").await;

    let last_id = text.lines().rev().find_map(|line| line.strip_prefix("id: ")).unwrap().to_owned();
    let (mut body, mut rest) = (watch(&bed, &last_id).await, String::new());
    read_until(&mut body, &mut rest, "event: live").await;

    assert!(rest.contains("\"key\":\"b\"") && !rest.contains("\"key\":\"a\""), "{rest}");
}

#[tokio::test]
async fn writes_of_other_keys_bring_a_stream_one_cursor_each_second() {
    let bed = Bed::new();
    let request = HttpRequest::builder().uri("/changes?prefix=own/").header("accept", EVENT_STREAM);
    let mut body = bed.respond(request.body(axum::body::Body::empty()).unwrap()).await.into_body();
    read_until(&mut body, &mut String::new(), "event: live").await;
    let began = bed.state.store.uptime();

    let mut text = String::new();
    tokio::join!(read_until(&mut body, &mut text, "own/last"), async {
        for number in 0..50 {
            bed.put(&format!("other/{number}"), "1").await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        bed.put("own/last", "1").await;
    });

    let cursors = text[..text.find("event: put").unwrap()].matches("id: ").count() as u64;
    let seconds = bed.state.store.uptime().since(began).as_secs();
    assert!((1..=seconds + 1).contains(&cursors), "{cursors} cursors in {seconds} s");
}

#[tokio::test]
async fn a_stopping_node_ends_its_streams() {
    let bed = Bed::new();
    let (mut body, mut text) = (watch(&bed, "").await, String::new());
    read_until(&mut body, &mut text, "event: live").await;

    bed.state.app.shutdown.cancel();

    let rest = tokio::time::timeout(Duration::from_secs(20), body.collect()).await;
    rest.expect("it ends").unwrap();
}

#[tokio::test]
async fn the_number_of_watches_is_bounded() {
    let bed = Bed::new();
    let mut held = Vec::new();
    // These requests have no connection that could take the place of a watcher.
    for _ in 0..256 {
        held.push(watch(&bed, "").await);
    }

    let answer = bed.ask("GET /changes").await;

    assert_eq!(answer.problem(), problem(503, "busy"));
    assert_eq!(answer.header("retry-after"), "1");
    drop(held);
    assert_eq!(bed.ask("GET /changes").await.status, 200);
}

#[tokio::test]
async fn a_stream_ends_when_unread_events_take_too_much_memory() {
    let mut setup = BedSetup::new();
    setup.limits.response_memory_max = 600 << 10;
    let bed = setup.start();
    for number in 0..4 {
        bed.put(&format!("k{number}"), &format!("\"{}\"", "x".repeat(200 << 10))).await;
    }
    let (mut first, mut second) = (watch(&bed, "").await, watch(&bed, "").await);

    // hyper keeps unread bytes in memory in the same way while a client does not read.
    let unread = [first.frame().await.unwrap().unwrap(), first.frame().await.unwrap().unwrap()];
    assert!(second.frame().await.unwrap().is_err());

    drop(unread);
    let (mut third, mut text) = (watch(&bed, "").await, String::new());
    read_until(&mut third, &mut text, "event: live").await;
    assert_eq!(text.matches("event: put").count(), 4);
}

#[tokio::test]
async fn a_client_that_never_waits_gets_its_reset_too() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let query = format!("since={}", cursor_of_another_node());
    assert_eq!(poll(&bed, &query).await["reset"], false);

    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(11)).await;
    let polled = poll(&bed, &query).await;

    assert_eq!((keys(&polled), &polled["reset"]), (vec!["put a".to_owned()], &true.into()));
}

#[tokio::test]
async fn a_value_that_has_expired_arrives_as_a_delete() {
    let bed = Bed::new();
    bed.put("a?ttl=1s", "\"secret\"").await;
    bed.clock.advance(Duration::from_secs(2));

    let polled = poll(&bed, "").await;

    assert_eq!(keys(&polled), ["delete a"]);
    assert!(!polled.to_string().contains("secret"), "{polled}");
}
