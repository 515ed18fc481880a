use serde_json::Value;

use super::*;
use crate::api::Tokens;
use crate::api::testbed::{Bed, TestResponse, problem};

fn lines(answer: &TestResponse) -> Vec<Value> {
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

async fn send(bed: &Bed, name: &str, body: &str) -> TestResponse {
    bed.send("POST /batch", &[("idempotency-key", name)], body.to_owned()).await
}

#[tokio::test]
async fn a_batch_has_one_outcome_per_operation_in_order() {
    let bed = Bed::new();
    let body = r#"
        {"op":"put","key":"a","value":{"x":1}}
        {"op":"put","key":"a","text":"second","content_type":"text/plain"}
        {"op":"put","key":"a","value":3,"if_none_match":"*"}
        {"op":"get","key":"a"}
        {"op":"get","key":"missing"}
        {"op":"put","key":"a//b","value":1}
        {"op":"delete","key":"a"}
    "#;

    let outcomes = lines(&bed.send("POST /batch", &[], body).await);

    let status: Vec<_> = outcomes.iter().map(|outcome| outcome["status"].as_u64().unwrap()).collect();
    assert_eq!(status[..3], [200, 200, 412]);
    assert_eq!(status[4..], [404, 400, 204]);
    assert_eq!(outcomes[2]["code"], "condition-failed");
    assert_eq!(outcomes[5]["code"], "bad-key");
    assert!(outcomes[0]["uuid"].is_string() && outcomes[6]["timestamp"].is_u64(), "{outcomes:?}");
    assert_eq!(bed.ask("GET /kv/a").await.status, 404);
}

#[tokio::test]
async fn a_batch_with_a_malformed_line_changes_nothing() {
    let bed = Bed::new();
    let answer =
        bed.send("POST /batch", &[], "{\"op\":\"put\",\"key\":\"a\",\"value\":1}\n{\"op\":\"fly\"}").await;

    assert_eq!(answer.problem(), problem(400, "bad-body"));
    assert!(answer.text().contains("line 2"), "{}", answer.text());
    assert_eq!(bed.ask("GET /kv/a").await.status, 404);
}

#[tokio::test]
async fn a_repeated_batch_gets_the_same_answer_and_is_not_executed_again() {
    let bed = Bed::new();
    let body = r#"{"op":"put","key":"a","value":1}"#;
    let first = send(&bed, "one", body).await;
    bed.put("a", "2").await;

    let again = send(&bed, "one", body).await;

    assert_eq!((&again.body, again.header("idempotency-replayed")), (&first.body, "true"));
    assert_eq!(bed.ask("GET /kv/a").await.text(), "2");
    let other = send(&bed, "one", r#"{"op":"put","key":"a","value":3}"#).await;
    assert_eq!(other.problem(), problem(422, "idempotency-key-reused"));
    assert_eq!(lines(&send(&bed, "two", body).await)[0]["status"], 200);
    assert_eq!(bed.ask("GET /kv/a").await.text(), "1");
}

#[tokio::test]
async fn the_size_of_a_batch_is_bounded() {
    let bed = Bed::new();
    let line = "{\"op\":\"get\",\"key\":\"a\"}\n";

    let most = bed.send("POST /batch", &[], line.repeat(OPERATIONS_MAX)).await;
    assert_eq!(lines(&most).len(), OPERATIONS_MAX);
    let more = bed.send("POST /batch", &[], line.repeat(OPERATIONS_MAX + 1)).await;
    assert_eq!(more.problem(), problem(413, "value-too-large"));
}

#[tokio::test]
async fn a_batch_runs_to_its_end_after_its_client_has_disconnected() {
    let bed = Bed::new();
    let lines: Vec<_> = (0..OPERATIONS_MAX)
        .map(|number| format!(r#"{{"op":"put","key":"k/{number}","value":1,"if_none_match":"*"}}"#))
        .collect();
    let body = lines.join("\n");
    let left = futures_util::FutureExt::now_or_never(send(&bed, "one", &body));
    assert!(left.is_none(), "the client leaves before the answer");
    tokio::task::yield_now().await;

    let again = loop {
        let again = send(&bed, "one", &body).await;
        if again.status != 503 {
            break again;
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    };

    assert_eq!(again.header("idempotency-replayed"), "true");
    assert!(self::lines(&again).iter().all(|outcome| outcome["status"] == 200), "each was done once");
}

#[tokio::test]
async fn clients_with_different_tokens_do_not_share_idempotency_keys() {
    let line = |name: &str, scopes: &str, prefix: &str| {
        crate::api::new_token(name, scopes, prefix, [name.as_bytes()[0]; 32]).unwrap()
    };
    let (alice, alice_line) = line("alice", "read,write", "cart/");
    let (bob, bob_line) = line("bob", "read,write", "bob/");
    let (writer, writer_line) = line("writer", "write", "/cart/");
    let tokens = Tokens::parse(&[alice_line, bob_line, writer_line].join("\n")).unwrap();
    let bed = Bed::guarded(tokens);
    let get = r#"{"op":"get","key":"cart/s"}"#;
    let ask = async |token: &str, body: &str| {
        let bearer = format!("Bearer {token}");
        let headers = [("authorization", bearer.as_str()), ("idempotency-key", "1")];
        lines(&bed.send("POST /batch", &headers, body.to_owned()).await)[0].clone()
    };
    let put = ask(&writer, r#"{"op":"put","key":"cart/s","value":"secret"}"#).await;
    assert_eq!(put["status"], 200, "a prefix may begin with a slash, as a path does: {put}");

    assert_eq!(ask(&alice, get).await["value"], "secret");
    assert_eq!(ask(&bob, get).await["status"], 403);
    let bearer = format!("Bearer {writer}");
    let read = bed.send("POST /batch", &[("authorization", bearer.as_str())], get.to_owned()).await;
    assert_eq!(lines(&read)[0]["status"], 403, "who may only write reads nothing");
}

#[tokio::test]
async fn null_is_a_valid_value_and_a_media_type_must_be_a_valid_header() {
    let bed = Bed::new();
    let body = r#"
        {"op":"put","key":"n","value":null}
        {"op":"put","key":"t","text":"x","content_type":"text/plain; a\r\nX-Evil: 1"}
        {"op":"get","key":"n","value":null}
    "#;

    let outcomes = lines(&bed.send("POST /batch", &[], body).await);

    let status: Vec<_> = outcomes.iter().map(|outcome| outcome["status"].as_u64().unwrap()).collect();
    assert_eq!(status, [200, 400, 400], "{outcomes:?}");
    assert_eq!(bed.ask("GET /kv/n").await.text(), "null");
}

#[tokio::test]
async fn a_get_in_a_batch_sees_earlier_writes_and_no_later_ones() {
    let bed = Bed::new();
    bed.put("a/b", "\"old\"").await;
    let lines = [
        r#"{"op":"get","key":"a/b"}"#,
        r#"{"op":"put","key":"a/b","value":"new"}"#,
        r#"{"op":"get","key":"a%2Fb"}"#,
        r#"{"op":"get","key":"/a/b"}"#,
        r#"{"op":"delete","key":"a/b"}"#,
        r#"{"op":"get","key":"a/b"}"#,
        r#"{"op":"put","key":"a/b","value":"again"}"#,
    ];

    let answer = bed.send("POST /batch", &[], lines.join("\n")).await;

    let told: Vec<Value> = answer.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let told: Vec<_> =
        told.iter().map(|one| (one["index"].as_u64(), one["status"].as_u64(), &one["value"])).collect();
    let value = |text: &str| Value::from(text);
    assert_eq!(
        told.iter().map(|(_, status, value)| (status.unwrap(), (*value).clone())).collect::<Vec<_>>(),
        [
            (200, value("old")),
            (200, Value::Null),
            (200, value("new")),
            (200, value("new")),
            (204, Value::Null),
            (404, Value::Null),
            (200, Value::Null),
        ]
    );
    assert!(told.iter().enumerate().all(|(at, (index, ..))| *index == Some(at as u64)), "{told:?}");
}

#[tokio::test]
async fn the_values_in_an_answer_are_bounded() {
    let mut setup = crate::api::testbed::BedSetup::new();
    setup.limits.response_memory_max = 3 << 20;
    let bed = setup.start();
    bed.send("PUT /kv/large", &[("content-type", "text/plain")], vec![b'x'; 1 << 20]).await;

    let lines =
        format!("{}{}", "{\"op\":\"get\",\"key\":\"large\"}\n".repeat(4), r#"{"op":"delete","key":"large"}"#);
    let answer = bed.send("POST /batch", &[], lines).await;

    let status = |line| serde_json::from_str::<serde_json::Value>(line).unwrap()["status"].as_u64().unwrap();
    assert_eq!(answer.text().lines().map(status).collect::<Vec<_>>(), [200, 200, 503, 503, 204]);
}

#[tokio::test]
async fn an_atomic_batch_writes_all_keys_or_none() {
    let bed = Bed::new();
    let uuid = bed.put("a", "1").await.json()["uuid"].clone();
    let lines = format!(
        "{}\n{{\"op\":\"get\",\"key\":\"a\",\"if_match\":{uuid}}}\n{}",
        r#"{"op":"put","key":"b","value":2}"#, r#"{"op":"delete","key":"a"}"#
    );

    let answer = bed.send("POST /batch?atomic=true", &[], lines.clone()).await;
    let outcomes: Vec<serde_json::Value> =
        answer.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(
        (&outcomes[0]["status"], &outcomes[1]["value"], &outcomes[2]["status"]),
        (&200.into(), &1.into(), &204.into())
    );

    bed.put("b", "3").await;
    let failed = bed.send("POST /batch?atomic=true", &[], lines.clone()).await;
    assert_eq!(failed.problem(), (412, "condition-failed".into()));
    assert!(failed.text().contains("operation 1 on a"), "{}", failed.text());
    let invalid = format!("{}\n{}", r#"{"op":"delete","key":"b"}"#, r#"{"op":"delete","key":"a//b"}"#);
    assert_eq!(bed.send("POST /batch?atomic=true", &[], invalid).await.problem(), (400, "bad-key".into()));
    assert_eq!(bed.send("POST /batch?atomic=true&ack=2", &[], lines).await.status, 400);
    assert_eq!(bed.ask("GET /kv/b").await.text(), "3");
}

#[tokio::test]
async fn increments_run_in_order_with_the_other_operations_of_their_key() {
    let bed = Bed::new();
    let body = r#"
        {"op":"put","key":"n","value":10}
        {"op":"add","key":"n","by":-3}
        {"op":"add","key":"n","by":0.5,"ttl":"1h"}
        {"op":"add","key":"n","by":1}
        {"op":"get","key":"n"}
        {"op":"add","key":"n","value":1}
        {"op":"add","key":"n","by":1,"if_none_match":"*"}
        {"op":"put","key":"n","value":1,"by":1}
    "#;

    let outcomes = lines(&bed.send("POST /batch", &[], body).await);

    assert_eq!(Vec::from_iter(outcomes[1..4].iter().map(|it| it["sum"].to_string())), ["7", "7.5", "8.5"]);
    assert!(outcomes[4]["expires_at"].is_u64(), "{outcomes:?}");
    assert!(outcomes[5..].iter().all(|outcome| outcome["status"] == 400), "{outcomes:?}");
    assert_eq!(bed.ask("GET /kv/n").await.text(), "8.5");
}

#[tokio::test]
async fn a_receipt_in_an_atomic_batch_lets_its_increments_count_once() {
    let bed = Bed::new();
    bed.put("stock", "10").await;
    bed.put("cash", "0.5").await;
    let sale = r#"
        {"op":"put","key":"sales/1","value":true,"if_none_match":"*"}
        {"op":"add","key":"stock","by":-1}
        {"op":"add","key":"cash","by":20}
    "#;

    let outcomes = lines(&bed.send("POST /batch?atomic=true", &[], sale).await);
    let again = bed.send("POST /batch?atomic=true", &[], sale).await;

    assert_eq!([outcomes[1]["sum"].to_string(), outcomes[2]["sum"].to_string()], ["9", "20.5"]);
    assert_eq!(again.problem(), problem(412, "condition-failed"));
    assert_eq!(bed.ask("GET /kv/stock").await.text(), "9");
}

#[tokio::test]
async fn a_get_checks_its_condition_in_any_batch() {
    let bed = Bed::new();
    let own = bed.put("a", "1").await.json()["uuid"].to_string();
    let other = bed.put("b", "1").await.json()["uuid"].to_string();
    for (condition, status) in [
        (format!(r#""if_match":{own}"#), 200),
        (format!(r#""if_match":{other}"#), 412),
        (format!(r#""if_none_match":{own}"#), 412),
        (format!(r#""if_none_match":{other}"#), 200),
        (r#""if_none_match":"*""#.to_owned(), 412),
    ] {
        let answer = bed.send("POST /batch", &[], format!(r#"{{"op":"get","key":"a",{condition}}}"#)).await;
        assert_eq!(lines(&answer)[0]["status"], status, "{condition}");
    }
}

#[tokio::test]
async fn large_values_go_to_the_node_in_small_parts() {
    let line = format!("{{\"op\":\"put\",\"key\":\"k\",\"text\":\"{}\"}}\n", "x".repeat(800_000));
    let operations = super::parse(line.repeat(7).as_bytes()).unwrap();

    let parts = super::split(&Bed::new().state.store, operations);

    assert_eq!(Vec::from_iter(parts.iter().map(Vec::len)), [3, 3, 1]);
}
