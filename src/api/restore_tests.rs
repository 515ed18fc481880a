use std::time::Duration;

use serde_json::json;

use crate::api::testbed::{Bed, BedSetup, problem};
use crate::model::{Policies, Policy, Strategy};

fn bed() -> Bed {
    let mut setup = BedSetup::new();
    let rules = [
        ("cart/", Policy::Siblings),
        ("doc/", Policy::History(Strategy::default())),
        ("hits/", Policy::Counter),
    ];
    setup.settings.policies = Policies::new(rules.map(|(prefix, policy)| (prefix.into(), policy))).unwrap();
    setup.start()
}

#[tokio::test]
async fn deleted_keys_of_every_policy_return_and_newer_values_stay() {
    let bed = bed();
    for (path, value) in
        [("plain", "1"), ("changed", "1"), ("cart/x", "1"), ("cart/x", "2"), ("doc/x", "1234")]
    {
        bed.put(path, value).await;
    }
    assert_eq!(bed.send("PUT /kv/doc/x?offset=1", &[], "9").await.status, 200);
    bed.ask("POST /kv/hits/x?add=7").await;
    bed.put("brief?ttl=1s", "1").await;
    let lines = bed.ask("GET /export").await.body;
    for key in ["plain", "cart/x", "doc/x", "hits/x"] {
        bed.ask(&format!("DELETE /kv/{key}")).await;
    }
    bed.put("changed", "2").await;
    bed.clock.advance(Duration::from_secs(2));

    let summary = bed.send("POST /restore", &[], lines.clone()).await.json();

    assert_eq!(summary, json!({ "restored": 4, "kept": 1, "expired": 1 }));
    for (key, value) in [("plain", "1"), ("changed", "2"), ("doc/x", "1934"), ("hits/x", "7")] {
        assert_eq!(bed.ask(&format!("GET /kv/{key}")).await.text(), value, "{key}");
    }
    assert_eq!(bed.send("POST /restore", &[], lines.clone()).await.json()["restored"], 0);
    assert_eq!(bed.send("POST /restore?overwrite", &[], lines).await.json()["restored"], 5);
    assert_eq!(bed.ask("GET /kv/changed").await.text(), "1");
    assert_eq!(bed.ask("GET /kv/cart/x").await.header("x-reknit-siblings"), "2");
}

#[tokio::test]
async fn an_invalid_line_is_named() {
    let answer = bed().send("POST /restore", &[], "\n{\"key\":1}").await;
    assert_eq!(answer.problem(), problem(400, "bad-body"));
    assert!(answer.json()["detail"].as_str().unwrap().starts_with("line 2: "));
}

#[tokio::test]
async fn a_node_without_the_policies_takes_no_key_whose_value_would_change() {
    let (source, plain) = (bed(), BedSetup::new().start());
    for (path, value) in [("cart/two", "1"), ("cart/two", "2"), ("cart/one", "1"), ("doc/x", "1234")] {
        source.put(path, value).await;
    }
    assert_eq!(source.send("PUT /kv/doc/x?offset=1", &[], "9").await.status, 200);

    for (route, key, expected) in [
        ("import", "doc/x", Err("give it the policy history")),
        ("import", "cart/two", Err("give it the policy siblings")),
        ("restore", "cart/two", Err("give it the policy siblings")),
        ("restore", "cart/one", Ok("1")),
        ("restore", "doc/x", Ok("1934")),
    ] {
        let lines = source.ask(&format!("GET /export?prefix={key}")).await.body;

        let answer = plain.send(&format!("POST /{route}"), &[], lines).await;

        let read = plain.ask(&format!("GET /kv/{key}")).await;
        match expected {
            Ok(value) => assert_eq!(read.text(), value, "{route} {key}"),
            Err(remedy) => {
                assert_eq!(answer.problem(), problem(400, "bad-body"), "{route} {key}");
                assert!(answer.text().contains(remedy) && read.status == 404, "{}", answer.text());
            }
        }
    }
}
