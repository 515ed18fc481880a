use super::*;
use crate::api::testbed::BedSetup;

fn extended(renamed: &[RenamedFields], text: &str) -> String {
    with_fields(renamed, &RawValue::from_string(text.to_owned()).unwrap()).get().to_owned()
}

#[test]
fn an_old_field_follows_the_current_one_with_the_same_value() {
    let status = r#"{"peers":[{"in_sync":true},{"last_session":{"received":18446744073709551615},"in_sync":false}],"orphaned":["ä\"}"],"counters":{"resyncs":2}}"#;

    assert_eq!(
        extended(STATUS, status),
        r#"{"peers":[{"in_sync":true,"in_step":true},{"last_session":{"received":18446744073709551615,"took":18446744073709551615},"in_sync":false,"in_step":false}],"orphaned":["ä\"}"],"set_aside":["ä\"}"],"counters":{"resyncs":2,"rebases":2}}"#
    );
}

#[test]
fn absent_fields_and_fields_of_other_objects_get_no_old_name() {
    let conflicts = r#"{"items":[{"orphaned":1}],"next":null}"#;

    assert_eq!(extended(CONFLICTS, conflicts), conflicts);
}

#[test]
fn both_versions_of_a_decision_have_the_old_fields() {
    let explained = r#"{"decisions":[{"winner":{"votes":2,"vote_winner":"a:1"},"loser":{"votes":0}}]}"#;

    assert_eq!(
        extended(EXPLAIN, explained),
        r#"{"decisions":[{"winner":{"votes":2,"ruling":2,"vote_winner":"a:1","confirms":"a:1"},"loser":{"votes":0,"ruling":0}}]}"#
    );
}

#[test]
fn every_old_name_in_the_openapi_document_stands_for_a_current_one() {
    let document: Json = serde_json::from_str(&crate::api::openapi::text()).unwrap();
    let schemas = &document["components"]["schemas"];

    for fields in [CONFLICTS, EXPLAIN, IMPORT, MEMBERS, STATUS, SYNC].into_iter().flatten() {
        let Some(properties) = fields.schema.map(|name| &schemas[name]["properties"]) else { continue };
        for (current, old) in fields.names {
            assert!(properties[current].is_object(), "{:?} lacks {current}", fields.schema);
            assert_eq!(properties[old]["deprecated"], true, "{old}");
        }
    }
    assert!(SCHEMAS.iter().all(|(current, _)| schemas[current].is_object()));
}

#[tokio::test]
async fn orphaned_versions_are_served_under_their_old_names() {
    let bed = BedSetup::new().with_orphaned("a", 1, "1").start();

    assert_eq!(bed.ask("GET /conflicts").await.json()["aside"][0]["key"], "a");
    assert_eq!(bed.ask("GET /status").await.json()["set_aside"], json!(["a"]));
    assert!(bed.ask("GET /metrics").await.text().contains("\nreknit_set_aside 1\n"));
    assert!(bed.ask("GET /export?aside").await.text().contains("\"key\":\"a\""));
    assert!(!bed.ask("GET /export?aside=false").await.text().contains("\"key\""));
}
