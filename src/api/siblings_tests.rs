use crate::api::testbed::{Bed, BedSetup, TestResponse, problem};
use crate::model::{Policies, Policy};
use crate::protocol::conflict::siblings::SIBLINGS_MAX;

const TEXT: (&str, &str) = ("content-type", "text/plain");

fn bed() -> Bed {
    let mut setup = BedSetup::new();
    setup.settings.policies = Policies::new([(b"cart/".to_vec(), Policy::Siblings)]).unwrap();
    setup.start()
}

async fn put(bed: &Bed, key: &str, value: &str, context: &str) -> TestResponse {
    let headers = [TEXT, ("x-reknit-context", context)];
    let headers = if context.is_empty() { &headers[..1] } else { &headers[..] };
    bed.send(&format!("PUT /kv/{key}"), headers, value.to_owned()).await
}

async fn get(bed: &Bed, key: &str) -> TestResponse {
    bed.ask(&format!("GET /kv/{key}")).await
}

#[tokio::test]
async fn a_single_value_is_returned_as_usual_with_a_token() {
    let bed = bed();
    let before = get(&bed, "cart/1").await;
    put(&bed, "cart/1", "red", "").await;

    let read = get(&bed, "cart/1").await;

    assert_eq!(before.problem(), problem(404, "not-found"));
    assert!(!before.header("x-reknit-context").is_empty(), "nothing is something to have seen");
    assert_eq!((read.status.as_u16(), read.text()), (200, "red"));
    assert!(!read.header("x-reknit-context").is_empty());
    assert_eq!(get(&bed, "other").await.header("x-reknit-context"), "", "only siblings have tokens");
}

#[tokio::test]
async fn concurrent_writes_are_all_returned() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    put(&bed, "cart/1", "a\r\n--blue", "").await;

    let read = get(&bed, "cart/1").await;

    assert_eq!(read.status, 409);
    assert_eq!(read.header("x-reknit-siblings"), "2");
    let boundary = read.header("content-type").strip_prefix("multipart/mixed; boundary=").unwrap();
    let parts: Vec<&str> = read.text().split(&format!("--{boundary}")).collect();
    assert_eq!((parts.len(), parts[0], parts[3]), (4, "", "--\r\n"));
    assert!(
        parts[1].starts_with("\r\nContent-Type: text/plain\r\nContent-Length: 3\r\nETag: \""),
        "{}",
        parts[1]
    );
    assert!(parts[1].ends_with("\r\n\r\nred\r\n"), "{}", parts[1]);
    assert!(parts[2].ends_with("\r\n\r\na\r\n--blue\r\n"), "{}", parts[2]);
    let head = bed.ask("HEAD /kv/cart/1").await;
    assert_eq!((head.status.as_u16(), head.body.len()), (409, 0));
}

#[tokio::test]
async fn siblings_are_returned_as_json_if_the_client_accepts_it() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    bed.put("cart/1", r#"{"n":  1}"#).await;

    let read = bed.send("GET /kv/cart/1", &[("accept", "application/json")], "").await;

    let document = read.json();
    assert_eq!((read.status.as_u16(), read.header("content-type")), (409, "application/json"));
    assert_eq!(document["code"], "siblings");
    assert_eq!(document["etag"], read.header("etag"));
    assert_eq!(document["context"], read.header("x-reknit-context"));
    let siblings = document["siblings"].as_array().unwrap();
    assert_eq!(siblings.len(), 2);
    assert_eq!(siblings[0]["value_base64"], "cmVk");
    assert!(read.text().contains(r#""value":{"n":  1}"#), "JSON stands as it was written");
}

#[tokio::test]
async fn a_write_with_a_token_replaces_exactly_the_values_that_were_read() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    put(&bed, "cart/1", "blue", "").await;
    let read = get(&bed, "cart/1").await;
    put(&bed, "cart/1", "late", "").await;

    let merged = put(&bed, "cart/1", "purple", read.header("x-reknit-context")).await;

    assert_eq!(merged.status, 200);
    let left = get(&bed, "cart/1").await;
    assert_eq!((left.status.as_u16(), left.header("x-reknit-siblings")), (409, "2"));
    assert!(left.text().contains("late") && left.text().contains("purple"), "{}", left.text());

    let deleted = [("x-reknit-context", left.header("x-reknit-context"))];
    assert_eq!(bed.send("DELETE /kv/cart/1", &deleted, "").await.status, 204);
    assert_eq!(get(&bed, "cart/1").await.status, 404);
}

#[tokio::test]
async fn the_token_of_a_write_allows_the_next_write_without_a_read() {
    let bed = bed();
    let first = put(&bed, "cart/1", "red", "").await;

    put(&bed, "cart/1", "blue", first.header("x-reknit-context")).await;

    assert_eq!(get(&bed, "cart/1").await.text(), "blue");
}

#[tokio::test]
async fn a_delete_without_a_token_deletes_the_local_values() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    put(&bed, "cart/1", "blue", "").await;

    bed.ask("DELETE /kv/cart/1").await;

    assert_eq!(get(&bed, "cart/1").await.problem(), problem(404, "not-found"));
    put(&bed, "cart/1", "green", "").await;
    assert_eq!(get(&bed, "cart/1").await.text(), "green", "the tombstone is not shown beside it");
}

#[tokio::test]
async fn the_etag_of_a_set_of_siblings_works_like_a_token() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    let single = get(&bed, "cart/1").await;
    put(&bed, "cart/1", "blue", "").await;
    let both = get(&bed, "cart/1").await;
    let with = |tag: &TestResponse| {
        [TEXT, ("if-match", tag.header("etag"))].map(|(name, value)| (name, value.to_owned()))
    };
    let stale = with(&single);
    let stale: Vec<(&str, &str)> = stale.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let fresh = with(&both);
    let fresh: Vec<(&str, &str)> = fresh.iter().map(|(name, value)| (*name, value.as_str())).collect();

    let refused = bed.send("PUT /kv/cart/1", &stale, "no").await;
    let known = bed.send("GET /kv/cart/1", &[("if-none-match", both.header("etag"))], "").await;
    let taken = bed.send("PUT /kv/cart/1", &fresh, "purple").await;

    assert_eq!(refused.problem(), problem(412, "condition-failed"));
    assert_eq!(known.status, 304);
    assert_eq!(taken.status, 200);
    assert_eq!(get(&bed, "cart/1").await.text(), "purple");
}

#[tokio::test]
async fn a_write_above_the_maximum_number_of_siblings_is_refused() {
    let bed = bed();
    for number in 0..SIBLINGS_MAX {
        assert_eq!(put(&bed, "cart/1", &number.to_string(), "").await.status, 200);
    }

    let refused = put(&bed, "cart/1", "more", "").await;

    assert_eq!(refused.problem(), problem(409, "too-many-siblings"));
    assert_eq!(refused.json()["limit"], 32);
    let read = get(&bed, "cart/1").await;
    assert_eq!(put(&bed, "cart/1", "one", read.header("x-reknit-context")).await.status, 200);
    assert_eq!(get(&bed, "cart/1").await.text(), "one");
}

#[tokio::test]
async fn an_invalid_token_and_a_token_with_a_condition_are_refused() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    let read = get(&bed, "cart/1").await;
    let token = read.header("x-reknit-context");
    let long = "A".repeat(5000);

    assert_eq!(put(&bed, "cart/2", "x", token).await.problem(), problem(400, "bad-context"));
    assert_eq!(put(&bed, "cart/1", "x", "AAAA").await.problem(), problem(400, "bad-context"));
    let refused = put(&bed, "cart/1", "x", &long).await;
    assert_eq!((refused.problem(), &refused.json()["limit"]), (problem(400, "bad-context"), &4096.into()));
    let both = [TEXT, ("x-reknit-context", token), ("if-match", "*")];
    assert_eq!(bed.send("PUT /kv/cart/1", &both, "x").await.problem(), problem(400, "bad-header"));
    assert_eq!(get(&bed, "cart/1").await.text(), "red", "nothing was done");
}

#[tokio::test]
async fn a_listing_shows_the_number_of_siblings_only() {
    let bed = bed();
    put(&bed, "cart/1", "red", "").await;
    put(&bed, "cart/2", "red", "").await;
    put(&bed, "cart/2", "blue", "").await;

    let listing = bed.ask("GET /kv?prefix=cart/").await.json();

    let items = listing["items"].as_array().unwrap();
    assert_eq!((items[0]["key"].as_str(), items[0]["value_base64"].as_str()), (Some("cart/1"), Some("cmVk")));
    assert_eq!((items[1]["key"].as_str(), items[1]["siblings"].as_u64()), (Some("cart/2"), Some(2)));
    assert_eq!(items[1]["uuid"], get(&bed, "cart/2").await.header("etag").trim_matches('"'));
}

#[tokio::test]
async fn equal_values_are_no_conflict_and_their_tag_replaces_all() {
    let bed = bed();
    for _ in 0..2 * SIBLINGS_MAX {
        assert_eq!(put(&bed, "cart/1", "red", "").await.status, 200);
    }
    // This one stays beside the others, because they outlive it.
    assert_eq!(bed.send("PUT /kv/cart/1?ttl=1h", &[TEXT], "red").await.status, 200);

    let read = get(&bed, "cart/1").await;

    assert_eq!((read.status.as_u16(), read.text()), (200, "red"));
    assert!(!bed.ask("GET /conflicts").await.text().contains("cart/1"));
    assert!(!bed.ask("GET /kv?prefix=cart/").await.text().contains("siblings"));
    assert!(!bed.ask("GET /changes?prefix=cart/").await.text().contains("conflict"));
    let headers = [TEXT, ("if-match", read.header("etag"))];
    assert_eq!(bed.send("PUT /kv/cart/1", &headers, "blue").await.status, 200);
    assert_eq!(get(&bed, "cart/1").await.text(), "blue");
}

#[tokio::test(start_paused = true)]
async fn readers_and_exports_of_many_large_siblings_wait_for_each_other() {
    use std::time::Duration;

    use axum::body::{Body, to_bytes};
    use axum::extract::Request;
    if crate::api::testbed::placed::holds_data() == Some(false) {
        // Such a row fits into no message.
        return;
    }
    let bed = bed();
    for letter in ["a", "b", "c", "d"] {
        put(&bed, "cart/1", &letter.repeat(700_000), "").await;
    }
    bed.state.store.byte_budget().set_bytes_max(1 << 20);

    for (path, status) in [("/kv/cart/1", 409), ("/export", 200)] {
        let ask = || bed.respond(Request::get(path).body(Body::empty()).unwrap());
        let first = ask().await;
        let mut second = Box::pin(ask());
        assert!(tokio::time::timeout(Duration::from_secs(5), &mut second).await.is_err(), "{path}");

        let whole = to_bytes(first.into_body(), usize::MAX).await.unwrap().to_vec();
        let second = second.await;

        assert_eq!(second.status(), status);
        assert!(whole.len() > 2_800_000 && to_bytes(second.into_body(), usize::MAX).await.unwrap() == whole);
    }
    assert!(bed.state.store.byte_budget().is_unused());
}
