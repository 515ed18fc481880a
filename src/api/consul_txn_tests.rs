use serde_json::{Value, json};

use crate::api::testbed::Bed;
use crate::api::{Tokens, new_token};

async fn txn(bed: &Bed, query: &str, operations: Value) -> (u16, Value) {
    let operations: Vec<Value> =
        operations.as_array().unwrap().iter().map(|kv| json!({ "KV": kv })).collect();
    let answer = bed.send(&format!("PUT /v1/txn{query}"), &[], json!(operations).to_string()).await;
    (answer.status.as_u16(), answer.json())
}

#[tokio::test]
async fn operations_see_earlier_ones_and_return_the_new_indexes() {
    let bed = Bed::new();
    bed.put("app/old", "1").await;

    let (status, answer) = txn(
        &bed,
        "",
        json!([
            { "Verb": "delete-tree", "Key": "app/" },
            { "Verb": "cas", "Key": "app/old", "Index": 0, "Value": "eA==", "Flags": 3 },
            { "Verb": "set", "Key": "app/new", "Value": "eQ==" },
            { "Verb": "delete", "Key": "app/new" },
            { "Verb": "get-tree", "Key": "app/" },
        ]),
    )
    .await;

    let stored = bed.ask("GET /v1/kv/app?recurse").await.json();
    assert_eq!((status, stored.as_array().unwrap().len()), (200, 1));
    assert_eq!((&stored[0]["Value"], &stored[0]["Flags"]), (&json!("eA=="), &json!(3)));
    assert_eq!(answer["Results"][2]["KV"], stored[0]);
    assert_eq!(answer["Results"][0]["KV"]["Value"], Value::Null);
}

#[tokio::test]
async fn one_failed_operation_prevents_all_writes() {
    let bed = Bed::new();
    bed.put("a", "1").await;

    let (status, answer) = txn(
        &bed,
        "",
        json!([
            { "Verb": "set", "Key": "b", "Value": "eA==" },
            { "Verb": "cas", "Key": "a", "Index": 7 },
            { "Verb": "check-not-exists", "Key": "b" },
        ]),
    )
    .await;

    let failed: Vec<_> = answer["Errors"].as_array().unwrap().iter().map(|error| &error["OpIndex"]).collect();
    assert_eq!((status, json!(failed)), (409, json!([1, 2])));
    assert_eq!(bed.ask("GET /kv/b").await.status, 404);
}

#[tokio::test]
async fn of_concurrent_transactions_on_one_index_one_succeeds() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let index = bed.ask("GET /v1/kv/a").await.json()[0]["ModifyIndex"].clone();
    let claim = |name| json!([{ "Verb": "cas", "Key": "a", "Index": index }, { "Verb": "set", "Key": format!("won/{name}") }]);

    futures_util::future::join_all((0..8).map(|name| txn(&bed, "", claim(name)))).await;

    assert_eq!(bed.ask("GET /v1/kv/won/?keys").await.json().as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn each_operation_needs_its_scope_and_prefix() {
    let (token, line) = new_token("app", "read", "app/", [5; 32]).unwrap();
    let bed = Bed::guarded(Tokens::parse(&line).unwrap());
    let query = format!("?token={token}");
    for (verb, key, status) in [("get-tree", "app/", 200), ("get-tree", "ap", 403), ("set", "app/a", 403)] {
        assert_eq!(txn(&bed, &query, json!([{ "Verb": verb, "Key": key }])).await.0, status, "{verb} {key}");
    }
    assert_eq!(txn(&bed, "", json!([])).await.0, 401);
}

#[tokio::test]
async fn an_operation_may_have_each_form_that_consul_reads() {
    let bed = Bed::new();
    for (key, operation) in [
        ("a", json!({ "Verb": "set", "Key": "a", "Value": "cmVk", "Flags": null, "Index": null })),
        ("b", json!({ "VERB": "set", "key": "b", "vALUE": "cm\r\nVk\n" })),
        ("c", json!({ "Verb": "set", "Key": "c", "Value": b"red" })),
    ] {
        assert_eq!(txn(&bed, "", json!([operation])).await.0, 200, "{key}");
        assert_eq!(bed.ask(&format!("GET /v1/kv/{key}?raw")).await.text(), "red");
    }
    assert_eq!(txn(&bed, "", json!([{ "Verb": "set", "Key": "d", "Value": 7 }])).await.0, 400);
}

#[tokio::test]
async fn an_unchanged_value_keeps_its_index() {
    let bed = Bed::new();
    let index = async || bed.ask("GET /v1/kv/a").await.json()[0]["ModifyIndex"].clone();
    bed.send("PUT /v1/kv/a", &[], "x").await;
    let first = index().await;
    assert_eq!(bed.send("PUT /v1/kv/a", &[], "x").await.text(), "true");
    let (_, answer) = txn(&bed, "", json!([{ "Verb": "set", "Key": "a", "Value": "eA==" }])).await;
    assert_eq!(answer["Results"][0]["KV"]["ModifyIndex"], first);
    assert_eq!(index().await, first);
    bed.send("PUT /v1/kv/a?flags=1", &[], "x").await;
    assert_ne!(index().await, first);
}

#[tokio::test]
async fn a_field_that_would_be_ignored_refuses_the_transaction() {
    let bed = Bed::new();
    let send = async |rest: &str| {
        let body = format!(r#"[{{"KV":{{"Verb":"set","Key":"a",{rest}}}]"#);
        bed.send("PUT /v1/txn", &[], body).await.status
    };
    for rest in [
        r#""Index":7}"#,
        r#""ModifyIndex":7}"#,
        r#""Session":"s"}"#,
        r#""Namespace":"team"}"#,
        r#""Partition":"eu"}"#,
        r#""key":"b"}"#,
        r#""Flags":0},"Node":{"Verb":"get"}"#,
    ] {
        assert_eq!(send(rest).await, 400, "{rest}");
    }
    assert_eq!(bed.ask("GET /kv/a").await.status, 404);
    assert_eq!(send(r#""Value":null,"Flags":0,"Index":0,"Session":""},"Node":null,"Check":null"#).await, 200);
}
