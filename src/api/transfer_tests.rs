use super::*;
use crate::api::testbed::{Bed, BedSetup, problem};

async fn export(bed: &Bed) -> String {
    let answer = bed.ask("GET /export").await;
    assert_eq!(answer.status, 200);
    answer.text().to_owned()
}

async fn import(bed: &Bed, lines: &str) -> serde_json::Value {
    let answer = bed.send("POST /import", &[], lines.to_owned()).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

async fn filled() -> Bed {
    let bed = Bed::new();
    bed.put("a", "{ \"x\":\n 1.50 }").await;
    bed.send("PUT /kv/b%20c?ttl=1h", &[("content-type", "image/png")], vec![0, 159, 255]).await;
    bed.put("gone", "1").await;
    bed.ask("DELETE /kv/gone").await;
    bed
}

#[tokio::test]
async fn an_import_restores_all_exported_versions_and_tombstones() {
    let (from, to) = (filled().await, Bed::new());
    let lines = export(&from).await;
    assert_eq!(lines.lines().count(), 3, "{lines}");

    let summary = import(&to, &lines).await;

    assert_eq!(summary["stored"], 3, "{summary}");
    assert_eq!(export(&to).await, lines);
    for path in ["a", "b%20c"] {
        let ask = format!("GET /kv/{path}");
        let (ours, theirs) = (to.ask(&ask).await, from.ask(&ask).await);
        assert_eq!((&ours.body, ours.header("etag")), (&theirs.body, theirs.header("etag")));
    }
    assert_eq!(to.ask("GET /kv/gone").await.problem(), problem(404, "not-found"));
    let again = import(&to, &lines).await;
    assert_eq!((&again["stored"], &again["known"]), (&0.into(), &3.into()));
}

#[tokio::test]
async fn an_old_export_does_not_undo_newer_writes() {
    let bed = filled().await;
    let lines = export(&bed).await;
    bed.put("a", "2").await;
    bed.ask("DELETE /kv/b%20c").await;

    assert_eq!(import(&bed, &lines).await["stored"], 0);

    assert_eq!(bed.ask("GET /kv/a").await.text(), "2");
    assert_eq!(bed.ask("GET /kv/b%20c").await.status, 404);
}

#[tokio::test]
async fn an_invalid_line_of_an_import_is_named() {
    let bed = Bed::new();
    let bed = &bed;
    let send = |body: &'static str| async move { bed.send("POST /import", &[], body).await };

    let answer = send("\n{\"key\":\"a\"}\n").await;
    assert_eq!(answer.problem(), problem(400, "bad-body"));
    assert!(answer.text().contains("line 2"), "{}", answer.text());
    let version = r#"{"millis":1,"counter":0,"origin":"zz","seq":1,"author_joined":1}"#;
    let line = format!("{{\"key\":\"a\",\"versions\":[{version}]}}");
    let answer = bed.send("POST /import", &[], line).await;
    assert_eq!(answer.problem(), problem(400, "bad-body"));
    let far = r#"{"key":"a","versions":[{"millis":1,"counter":0,"origin":"1","seq":0,"author_joined":1}]}"#;
    assert_eq!(send(far).await.problem(), problem(400, "bad-body"));
    assert_eq!(bed.send("POST /import?partial=true", &[], far).await.json()["malformed"], 1);
}

#[tokio::test]
async fn a_backup_of_a_partition_that_no_rule_has_is_refused() {
    let answer = filled().await.ask("GET /backup?partitions=abcdef").await;

    assert_eq!(answer.problem(), problem(400, "bad-parameter"));
    assert!(answer.text().contains("abcdef"), "{}", answer.text());
}

#[tokio::test]
async fn a_backup_is_complete() {
    let bed = filled().await;

    let answer = bed.ask("GET /backup").await;

    let counted = crate::storage::backup::check(&mut &answer.body[..]).unwrap();
    assert_eq!(answer.header("content-length"), counted.bytes.to_string());
    let mut store = crate::storage::memory::Memory::default();
    crate::storage::backup::restore(&mut &answer.body[..], &mut store).unwrap();
    let key = crate::model::Key::from_path("a").unwrap();
    let partition = crate::api::testbed::placed::placement().partition_of(key.as_bytes());
    let store = crate::storage::partition::PartitionReader::new(&store, partition);
    let record = crate::storage::rows::record(&store, &key).unwrap();
    assert_eq!(record.versions()[0].value, "{ \"x\":\n 1.50 }");
}

#[tokio::test]
async fn orphaned_versions_can_be_exported_and_imported() {
    let mut setup = BedSetup::new().with_orphaned("other", 1, "0");
    for number in 2..=700 {
        setup = setup.with_orphaned(&format!("k/{number}"), number, &number.to_string());
    }
    let bed = setup.start();
    assert_eq!(bed.ask("GET /kv/k/7").await.problem(), problem(404, "not-found"));
    let named = bed.ask("GET /status").await.json()["orphaned"].as_array().unwrap().len();
    assert_eq!(named, 100, "the status names some of them");

    let lines = bed.ask("GET /export?orphaned=true&prefix=k/").await;
    let lines = lines.text();
    assert_eq!(lines.lines().count(), 699);
    assert_eq!(bed.ask("GET /export").await.text(), "", "it is no data of this node");
    let summary = import(&bed, lines).await;

    assert_eq!(summary["stored"], 699, "{summary}");
    assert_eq!(bed.ask("GET /kv/k/7").await.text(), "7");
    assert_eq!(bed.ask("GET /kv/other").await.problem(), problem(404, "not-found"));
}

#[test]
fn an_import_leaves_origins_for_later_starts() {
    let known = (1..ORIGINS_MAX as u64).map(|origin| Dot { origin: Origin(origin), seq: 1 }).collect();
    let mut origins = ImportOrigins { known, new: BTreeSet::new() };

    assert!(origins.admit(Origin(1)), "a known origin takes no room");
    assert!(origins.admit(Origin(u64::MAX)) && origins.admit(Origin(u64::MAX)), "the last one");
    assert!(!origins.admit(Origin(u64::MAX - 1)));
}

#[tokio::test]
async fn an_import_cannot_name_numbers_that_a_running_node_has_not_issued() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    let mut line: serde_json::Value =
        serde_json::from_str(export(&bed).await.lines().next().unwrap()).unwrap();
    line["versions"][0]["seq"] = 2.into();
    line["versions"][0]["millis"] = 1.into();

    assert_eq!(bed.send("POST /import?partial=true", &[], line.to_string()).await.json()["malformed"], 1);

    bed.put("b", "2").await;
    assert_eq!(bed.ask("GET /kv/b").await.text(), "2");
}

#[tokio::test]
async fn a_long_history_is_one_line_that_leaves_in_small_parts() {
    use crate::testing::histories::{DOCUMENT_PATH, document, document_key, history_policies};
    let bed = || {
        let mut setup = BedSetup::new();
        setup.settings.policies = history_policies();
        setup.start()
    };
    let from = bed();
    let put = format!("PUT /kv/{DOCUMENT_PATH}");
    for number in 0..70 {
        let saved = from.send(&put, &[("content-type", "text/plain")], document(number)).await;
        assert_eq!(saved.status, 200);
    }

    // The history is the first and the last line, and then one between two others.
    for others in [&[][..], &["a", "z"]] {
        for key in others {
            from.put(key, "1").await;
        }
        let mut body =
            from.respond(HttpRequest::get("/export").body(Body::empty()).unwrap()).await.into_body();
        let mut lines = String::new();
        while let Some(frame) = body.frame().await {
            let part = frame.unwrap().into_data().unwrap();
            assert!(part.len() < 3 << 19, "{}", part.len());
            lines.push_str(str::from_utf8(&part).unwrap());
        }

        let rows = Vec::from_iter(lines.lines().map(|line| exported_row(line).unwrap()));
        assert_eq!(rows.len(), others.len() + 1);
        let (key, versions) = &rows[others.len() / 2];
        assert_eq!(*key, document_key());
        assert!(versions.iter().map(|version| version.value.clone()).eq((0..70).map(document)));
        assert_eq!(["begins_export", "ends_export"].map(|mark| lines.matches(mark).count()), [1, 1]);
        assert_eq!(import(&bed(), &lines).await["stored"], 70 + others.len());
    }
}

#[tokio::test]
async fn a_line_above_the_limit_is_imported_and_restored_in_pieces() {
    use crate::model::{Policies, Policy};
    let bed = |policy| {
        let mut setup = BedSetup::new();
        setup.settings.policies = Policies::new([(b"k".to_vec(), policy)]).unwrap();
        setup.start()
    };
    if crate::api::testbed::placed::holds_data() == Some(false) {
        // Such siblings fit into no message.
        return;
    }
    let from = bed(Policy::Siblings);
    for letter in b'a'..b'k' {
        from.send("PUT /kv/k", &[("content-type", "text/plain")], vec![letter; 1_000_000]).await;
    }
    let lines = export(&from).await;
    let send = async |to: &Bed, path: &str| {
        let frames = Vec::from_iter(lines.as_bytes().chunks(100_000).map(Bytes::copy_from_slice));
        let body = crate::http::server::body_of_parts(frames);
        to.respond(HttpRequest::post(path).body(body).unwrap()).await.status().as_u16()
    };

    for path in ["/import", "/restore"] {
        let to = bed(Policy::Siblings);
        assert_eq!(send(&to, path).await, 200, "{path}");
        assert_eq!(to.ask("GET /kv/k").await.header("x-reknit-siblings"), "10", "{path}");
        assert_eq!(send(&bed(Policy::Lww), path).await, 400, "{path}");
    }
}
