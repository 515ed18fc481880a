use serde_json::json;

use crate::api::testbed::{Bed, BedSetup, problem};
use crate::model::{Policies, Policy, Strategy};

fn bed() -> Bed {
    let mut setup = BedSetup::new();
    let rules =
        [(b"cart/".to_vec(), Policy::Siblings), (b"log/".to_vec(), Policy::History(Strategy::PreferNetwork))];
    setup.settings.policies = Policies::new(rules).unwrap();
    setup.start()
}

#[tokio::test]
async fn only_keys_with_several_values_are_conflicts() {
    let bed = bed();
    let keys = ["cart/1", "cart/2", "cart/2", "cart/3", "cart/3", "log/1", "log/1", "plain"];
    for (number, key) in keys.into_iter().enumerate() {
        bed.put(key, &number.to_string()).await;
    }

    let all = bed.ask("GET /conflicts").await.json();
    let items = all["items"].as_array().unwrap();
    assert_eq!(items.len(), 2, "{all}");
    assert_eq!((&items[0]["key"], &items[0]["kind"]), (&json!("cart/2"), &json!("siblings")));
    assert_eq!((&items[0]["open"], items[0]["versions"].as_array().unwrap().len()), (&json!(true), 2));
    assert_eq!(all["next"], json!(null));

    let first = bed.ask("GET /conflicts?limit=1").await.json();
    let next = first["next"].as_str().unwrap();
    let second = bed.ask(&format!("GET /conflicts?start={next}")).await.json();
    assert_eq!(second["items"][0]["key"], json!("cart/3"));
    assert_eq!(bed.ask("GET /conflicts?prefix=log/").await.json()["items"], json!([]));
    assert_eq!(bed.ask("GET /conflicts?limit=0").await.problem(), problem(400, "bad-parameter"));
}

#[tokio::test]
async fn orphaned_versions_are_listed_by_prefix_up_to_a_limit() {
    let mut setup = BedSetup::new().with_orphaned("b/1", 1, "1");
    for number in 2..=1_100 {
        setup = setup.with_orphaned(&format!("a/{number}"), number, "2");
    }
    let bed = setup.start();

    let few = bed.ask("GET /conflicts?prefix=b/").await.json();
    assert_eq!(few["orphaned"].as_array().unwrap().len(), 1, "{few}");
    assert_eq!((&few["orphaned"][0]["key"], &few["orphaned_truncated"]), (&json!("b/1"), &json!(null)));
    let all = bed.ask("GET /conflicts").await.json();
    assert!(all["orphaned"].as_array().unwrap().len() >= 1_000, "{all}");
    assert_eq!(all["orphaned_truncated"], json!(true));

    let next = all["orphaned_next"].as_str().unwrap();
    let rest = bed.ask(&format!("GET /conflicts?orphaned_start={next}")).await.json();
    let keys = [&all, &rest].into_iter().flat_map(|page| page["orphaned"].as_array().unwrap());
    let keys: Vec<_> = keys.map(|version| version["key"].as_str().unwrap()).collect();
    assert_eq!((keys.len(), std::collections::BTreeSet::from_iter(&keys).len()), (1_100, 1_100));
    assert_eq!(rest["orphaned_next"], json!(null));
}

#[tokio::test]
async fn an_open_poll_shows_until_a_write_ends_it() {
    let bed =
        BedSetup::new().with_member("node2", crate::model::MemberState::Down).with_open_poll("color").start();

    let listed = &bed.ask("GET /conflicts").await.json()["items"][0];
    let decision = &bed.ask("GET /kv/color?explain").await.json()["decisions"][0];
    bed.put("color", "2").await;

    assert_eq!((&listed["key"], &listed["kind"]), (&json!("color"), &json!("open-poll")));
    assert_eq!((&decision["rule"], &decision["loser"]["author_joined"]), (&json!("open poll"), &json!(8)));
    assert_eq!(listed["versions"][0]["uuid"], decision["winner"]["uuid"]);
    assert_eq!(bed.ask("GET /conflicts").await.json()["items"], json!([]));
}
