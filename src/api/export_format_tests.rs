use serde_json::{Value, json};

use crate::api::testbed::{Bed, BedSetup, problem};
use crate::model::{ClusterLevel, Origin, WallTime};
use crate::testing::golden;

const MILLIS: u64 = 1_798_000_000_000;
/// Base64 of a value that begins like a sibling of format 1, and ends with `v`.
const LOOK_ALIKE: &str = "4gAAdg==";

fn bed(level_max: ClusterLevel) -> Bed {
    let mut setup = BedSetup::new();
    (setup.settings.policies, setup.settings.level_max) = (golden::policies(), level_max);
    setup.start()
}

/// A line whose origin is one of format 2, or else a random one.
fn line(key: &str, has_ordered_origin: bool, fields: Value) -> String {
    let origin = Origin::new(
        if has_ordered_origin { Origin::generation_at(WallTime(MILLIS)) } else { u32::MAX / 2 },
        1,
    );
    let mut version = json!({"millis": MILLIS, "counter": 0, "origin": origin.to_string(), "seq": key.len(), "author_joined": MILLIS, "base64": LOOK_ALIKE});
    version.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    format!("{}\n", json!({"key": key, "versions": [version]}))
}

#[tokio::test]
async fn a_version_has_the_format_that_it_names_or_that_its_origin_and_its_neighbours_show() {
    let of_format_2 = line("siblings/other", true, json!({"causality": "AQAAAAA="}));
    let of_format_1 = line("siblings/other", false, json!({}));
    let table: [(String, &[u8]); 5] = [
        (line("siblings/k", false, json!({})), b"v"),
        (line("siblings/k", true, json!({"format": 1})), b"v"),
        (line("siblings/k", false, json!({"format": 2})), b"\xe2\0\0v"),
        (of_format_1 + &line("siblings/k", true, json!({})), b"v"),
        (of_format_2 + &line("siblings/k", true, json!({})), b"\xe2\0\0v"),
    ];

    for (lines, expected) in table {
        let bed = bed(ClusterLevel::LATEST);
        assert_eq!(bed.send("POST /import", &[], lines.clone()).await.status, 200, "{lines}");
        assert_eq!(bed.ask("GET /kv/siblings/k").await.body, expected, "{lines}");
    }
}

#[tokio::test]
async fn a_version_of_a_later_or_a_doubtful_format_is_refused() {
    for (fields, words) in [
        (json!({"format": 3, "causality": "CQ=="}), "line 1: the export has format 3"),
        (json!({}), "may be of format 2"),
    ] {
        let bed = bed(ClusterLevel::LATEST);

        let answer = bed.send("POST /import", &[], line("siblings/k", true, fields)).await;

        assert_eq!(answer.problem(), problem(400, "bad-body"));
        assert!(answer.text().contains(words), "{}", answer.text());
        assert_eq!(bed.ask("GET /kv/siblings/k").await.status, 404);
    }
}

#[tokio::test]
async fn a_sibling_that_names_a_former_policy_waits_for_its_cluster_level() {
    let (source, bed) = (bed(ClusterLevel::LATEST), bed(ClusterLevel::OLDEST));
    source.put("siblings/k", "1").await;
    let mut line: Value = serde_json::from_slice(&source.ask("GET /export").await.body).unwrap();
    line["versions"][0]["replaces_until"] = json!([1, 0]);

    let answer = bed.send("POST /import", &[], line.to_string()).await;

    assert_eq!(answer.problem().1, "policy-refused");
    assert!(
        answer.text().contains("needs cluster level 11, but the level is 10; it waits for node1"),
        "{}",
        answer.text()
    );
    let level = &bed.ask("GET /status").await.json()["level"];
    let shown = json!([level["current"], level["supported"], level["held_at"], level["lagging"][0]]);
    assert_eq!(shown, json!([10, 11, 10, "node1"]));
}
