use serde_json::{Value, json};

use super::*;
use crate::api::testbed::{Bed, BedSetup, problem};
use crate::model::Placement;
use crate::testing::partitions::rule;

fn keys(listing: &serde_json::Value) -> Vec<&str> {
    listing["items"].as_array().unwrap().iter().map(|item| item["key"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_listing_embeds_json_values_and_encodes_others_as_base64() {
    let bed = Bed::new();
    let put = bed.put("a/json", "{\"n\": 1e999}").await;
    bed.send("PUT /kv/a/t%20xt", &[("content-type", "text/plain")], "hi").await;
    bed.send("PUT /kv/a/ttl?ttl=1h", &[], "2").await;
    bed.put("b", "3").await;
    bed.put("a/gone", "4").await;
    bed.ask("DELETE /kv/a/gone").await;

    let answer = bed.ask("GET /kv?prefix=a/").await;

    assert_eq!(answer.header("content-type"), "application/json");
    assert!(answer.text().contains("{\"n\": 1e999}"), "{}", answer.text());
    let listing: serde_json::Value = serde_json::from_str(&answer.text().replace("1e999", "1")).unwrap();
    assert_eq!(keys(&listing), ["a/json", "a/t%20xt", "a/ttl"]);
    let first = &listing["items"][0];
    assert_eq!(first["uuid"], put.json()["uuid"]);
    assert_eq!(first["timestamp"], put.json()["timestamp"]);
    assert_eq!(first["content_type"], "application/json");
    assert_eq!(listing["items"][1]["value_base64"], "aGk=");
    assert_eq!(listing["items"][2]["value"], 2);
    assert!(listing["items"][2]["expires_at"].is_u64());
    assert_eq!((&listing["prefixes"], &listing["next"]), (&json!([]), &json!(null)));

    let bare = bed.ask("GET /kv/?prefix=a/t&keys_only").await.json();
    assert_eq!(keys(&bare), ["a/t%20xt", "a/ttl"]);
    for item in bare["items"].as_array().unwrap() {
        assert!(item.get("value").is_none() && item.get("value_base64").is_none(), "{item}");
    }
}

#[tokio::test]
async fn a_listing_in_lines_is_sorted_and_ends_with_its_cursor() {
    let bed = Bed::new();
    for key in ["a/b", "a/d/x", "a/d/y", "a/e"] {
        bed.put(key, "{\"n\":\n 1e999}").await;
    }
    let take = [("accept", NDJSON)];

    let answer = bed.send("GET /kv?prefix=a/&delimiter=/&limit=2&reverse", &take, "").await;

    assert_eq!(answer.header("content-type"), NDJSON);
    let lines: Vec<&str> = answer.text().lines().collect();
    assert_eq!(lines.len(), 3, "{}", answer.text());
    assert!(
        lines[0].starts_with("{\"key\":\"a/e\",") && lines[0].contains("\"value\":{\"n\":1e999}"),
        "{}",
        lines[0]
    );
    assert_eq!(lines[1], "{\"prefix\":\"a/d/\"}");
    let last: serde_json::Value = serde_json::from_str(lines[2]).unwrap();
    let cursor = last["next"].as_str().unwrap();
    let rest = bed
        .send(&format!("GET /kv?prefix=a/&delimiter=/&limit=2&reverse&keys_only&cursor={cursor}"), &take, "")
        .await;
    let lines: Vec<&str> = rest.text().lines().collect();
    assert!(lines[0].starts_with("{\"key\":\"a/b\",") && !lines[0].contains("value"), "{}", lines[0]);
    assert_eq!(lines[1..], ["{\"next\":null}"]);
}

#[tokio::test]
async fn a_listing_continues_after_its_cursor() {
    let bed = Bed::new();
    for number in 0..7 {
        bed.put(&format!("k/{number}"), "1").await;
    }

    let first = bed.ask("GET /kv?prefix=k/&limit=3&keys_only=true").await.json();
    let cursor = first["next"].as_str().unwrap();
    let second = bed.ask(&format!("GET /kv?prefix=k/&limit=2&cursor={cursor}")).await.json();

    assert_eq!(keys(&first), ["k/0", "k/1", "k/2"]);
    assert_eq!(keys(&second), ["k/3", "k/4"]);
    let other = bed.ask(&format!("GET /kv?prefix=k&cursor={cursor}")).await;
    assert_eq!(other.problem(), problem(400, "bad-cursor"));
    for bad in ["", "x", "!!", &cursor[..8]] {
        let answer = bed.ask(&format!("GET /kv?prefix=k/&cursor={bad}")).await;
        assert_eq!(answer.problem(), problem(400, "bad-cursor"), "{bad}");
    }
    let backwards = bed.ask("GET /kv?reverse&limit=2&end=k/5&start=k/1").await.json();
    assert_eq!(keys(&backwards), ["k/4", "k/3"]);
}

#[tokio::test]
async fn a_delimiter_groups_keys_by_prefix() {
    let bed = Bed::new();
    for key in ["a", "d/1", "d/2/3", "d/2/4", "e/1", "f/", "f%20"] {
        bed.put(key, "1").await;
    }

    let top = bed.ask("GET /kv?delimiter=/").await.json();
    assert_eq!(keys(&top), ["a", "f%20"]);
    assert_eq!(top["prefixes"], json!(["d/", "e/", "f/"]));

    let inside = bed.ask("GET /kv?delimiter=/&prefix=/d/").await.json();
    assert_eq!(keys(&inside), ["d/1"]);
    assert_eq!(inside["prefixes"], json!(["d/2/"]));

    bed.ask("DELETE /kv/e/1").await;
    let rest = bed.ask("GET /kv?delimiter=/&prefix=e").await.json();
    assert_eq!((&rest["items"], &rest["prefixes"]), (&json!([]), &json!([])));
}

#[tokio::test]
async fn invalid_listing_parameters_are_refused() {
    let bed = Bed::new();
    for query in
        ["limit=0", "limit=1001", "limit=x", "reverse=maybe", "delimiter=12345678901234567", "limt=1"]
    {
        let answer = bed.ask(&format!("GET /kv?{query}")).await;
        assert_eq!(answer.problem(), problem(400, "bad-parameter"), "{query}");
    }
    assert_eq!(bed.ask("GET /kv?limit=1001").await.json()["limit"], LIMIT_MAX);
    let long = bed.ask(&format!("GET /kv?prefix={}", "x".repeat(1025))).await;
    assert_eq!(long.problem(), problem(414, "key-too-long"));
}

#[tokio::test]
async fn a_partial_listing_names_what_it_leaves_out() {
    let mut setup = BedSetup::new();
    let rules = [rule("", 4, 0, Some("data=yes")), rule("far/", 1, 0, Some("site=mars"))];
    setup.placement = Placement::new(rules).unwrap();
    let bed = setup.start();
    bed.put("a", "1").await;

    assert_eq!(bed.ask("GET /kv").await.problem(), problem(503, "unserved"));
    let listing = bed.ask("GET /kv?partial").await.json();
    let lines = bed.send("GET /kv?partial", &[("accept", NDJSON)], "").await;
    let last: Value = serde_json::from_str(lines.text().lines().last().unwrap()).unwrap();
    for document in [&listing, &last] {
        let unserved = &document["unserved"][0];
        assert_eq!(unserved["prefix"], "far/", "{document}");
        assert_eq!(unserved["reason"], "there is no node with site=mars that could own it");
    }
    assert_eq!(listing["items"][0]["key"], "a");
    assert_eq!(bed.ask("GET /kv?prefix=a").await.json()["unserved"], Value::Null);
}

#[tokio::test]
async fn a_corrupt_record_is_listed_as_an_error_beside_the_others() {
    let bed = BedSetup::new().with_corrupt("b").start();
    bed.put("a", "1").await;
    bed.put("c", "1").await;

    let listing = bed.ask("GET /kv").await.json();

    assert_eq!(keys(&listing), ["a", "b", "c"]);
    assert_eq!(listing["items"][1]["error"], "corrupt-record");
}
