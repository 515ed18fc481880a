use axum::http::StatusCode;
use serde_json::json;

use crate::api::testbed::Bed;

#[tokio::test]
async fn values_are_written_and_read_as_in_consul() {
    let bed = Bed::new();
    assert_eq!(bed.send("PUT /v1/kv/app/color?flags=42", &[], "red").await.text(), "true");
    bed.send("PUT /v1/kv/app/size", &[], "7").await;
    bed.send("PUT /v1/kv/app/db/host", &[], "x").await;

    let answer = bed.ask("GET /v1/kv/app/color").await;
    let entry = answer.json()[0].clone();
    assert_eq!(
        (&entry["Key"], &entry["Value"], &entry["Flags"]),
        (&json!("app/color"), &json!("cmVk"), &json!(42))
    );
    assert!(answer.header("x-consul-index").parse::<u64>().unwrap() > 0);
    assert_eq!((answer.header("x-consul-lastcontact"), answer.header("x-consul-knownleader")), ("0", "true"));

    assert_eq!(bed.ask("GET /v1/kv/app/color?raw").await.text(), "red");
    assert_eq!(bed.ask("GET /kv/app/color").await.text(), "red");
    assert_eq!(
        bed.ask("GET /v1/kv/app/?keys&separator=/").await.json(),
        json!(["app/color", "app/db/", "app/size"])
    );
    assert_eq!(bed.ask("GET /v1/kv/app?recurse&dc=dc1").await.json().as_array().unwrap().len(), 3);
    assert_eq!(bed.ask("GET /v1/kv/other").await.status, StatusCode::NOT_FOUND);
    assert_eq!(bed.ask("DELETE /v1/kv/app/?recurse").await.text(), "true");
    assert_eq!(bed.ask("GET /v1/kv/?recurse").await.status, StatusCode::NOT_FOUND);
    assert_eq!(bed.ask("GET /v1/status/leader").await.json(), json!("node1:8300"));
    assert_eq!(bed.ask("GET /v1/agent/self").await.json()["Config"]["NodeName"], json!("node1"));
}

#[tokio::test]
async fn a_check_and_set_writes_only_over_the_version_that_it_names() {
    let bed = Bed::new();
    let put = |cas: String| {
        bed.send_from("127.0.0.1:1", Box::leak(format!("PUT /v1/kv/a?cas={cas}").into_boxed_str()), &[], "1")
    };
    assert_eq!(put("0".into()).await.text(), "true");
    assert_eq!(put("0".into()).await.text(), "false");
    let index = bed.ask("GET /v1/kv/a").await.json()[0]["ModifyIndex"].to_string();
    assert_eq!(put(index.clone()).await.text(), "true");
    assert_eq!(put(index.clone()).await.text(), "false");
    assert_eq!(bed.ask(&format!("DELETE /v1/kv/a?cas={index}")).await.text(), "false");
    let locked = bed.send("PUT /v1/kv/a?acquire=x", &[], "1").await;
    assert_eq!(locked.problem(), (400, "bad-parameter".into()));
    let session = bed.send("PUT /v1/session/create", &[], "{}").await;
    assert!(session.text().contains("locks need a leader"), "{}", session.text());
}

#[tokio::test]
async fn a_client_waits_for_the_next_change_of_its_keys() {
    let bed = Bed::new();
    bed.put("app/a", "1").await;
    let index = bed.ask("GET /v1/kv/app?recurse").await.header("x-consul-index").to_owned();

    let line = format!("GET /v1/kv/app?recurse&index={index}&wait=10s");
    let waits = bed.ask(&line);
    let changes = async {
        bed.put("other", "1").await;
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        bed.put("app/b", "2").await;
    };
    let (answer, ()) = tokio::join!(waits, changes);
    assert_eq!(answer.json().as_array().unwrap().len(), 2);

    let index: u64 = answer.header("x-consul-index").parse().unwrap();
    let foreign = bed.ask(&format!("GET /v1/kv/app?recurse&index={}&wait=10s", index ^ 1 << 8)).await;
    assert_eq!(foreign.json().as_array().unwrap().len(), 2);
    let idle = bed.ask(&format!("GET /v1/kv/app?recurse&index={index}&wait=20ms")).await;
    assert_eq!(idle.header("x-consul-index"), index.to_string());
}

#[tokio::test]
async fn only_recurse_without_cas_deletes_a_tree() {
    let bed = Bed::new();
    bed.put("app/a", "1").await;
    for (target, status) in [
        ("app?keys", 400),
        ("app?recurse=false", 200),
        ("?keys", 400),
        ("", 400),
        ("app/?recurse&cas=1", 400),
    ] {
        assert_eq!(bed.ask(&format!("DELETE /v1/kv/{target}")).await.status, status, "{target}");
        assert_eq!(bed.ask("GET /kv/app/a").await.text(), "1", "{target}");
    }
    assert_eq!(bed.ask("DELETE /v1/kv/app/a?cas=0").await.text(), "false");
    assert_eq!(bed.ask("DELETE /v1/kv/missing?cas=5").await.text(), "true");
}

#[tokio::test]
async fn a_read_takes_every_waiting_time_that_consul_takes() {
    let bed = Bed::new();
    assert_eq!(bed.ask("GET /v1/kv/?keys").await.json(), json!([]));
    assert_eq!(bed.ask("GET /v1/kv/app?keys").await.status, StatusCode::NOT_FOUND);
    bed.put("a", "1").await;
    for wait in ["", "0", "0s", "5m0s", "1.5s", "300us", "2h"] {
        assert_eq!(bed.ask(&format!("GET /v1/kv/a?wait={wait}")).await.status, 200, "{wait}");
    }
    assert_eq!(bed.ask("GET /v1/kv/a?wait=soon").await.status, 400);
}

async fn index_of(bed: &Bed, target: &str) -> u64 {
    bed.ask(&format!("GET /v1/kv/{target}")).await.header("x-consul-index").parse().unwrap()
}

#[tokio::test]
async fn the_index_of_a_key_is_its_modify_index_and_grows_with_every_change() {
    let bed = Bed::new();
    bed.put("app/a", "1").await;
    let first = index_of(&bed, "app/a").await;
    assert_eq!(bed.ask("GET /v1/kv/app/a").await.json()[0]["ModifyIndex"], first);
    assert!(first < 1 << 53);

    let mut indexes = vec![index_of(&bed, "app?recurse").await];
    bed.put("app/b?ttl=1h", "2").await;
    indexes.push(index_of(&bed, "app?recurse").await);
    bed.ask("DELETE /v1/kv/app/a").await;
    indexes.push(index_of(&bed, "app?recurse").await);
    bed.clock.advance(std::time::Duration::from_secs(3601));
    indexes.push(index_of(&bed, "app?recurse").await);
    assert!(indexes.is_sorted_by(|one, next| one < next), "{indexes:?}");
}

#[tokio::test]
async fn a_write_that_arrives_after_a_later_one_changes_the_index() {
    let bed = Bed::new();
    bed.put("app/b", "2").await;
    let before = index_of(&bed, "app?recurse").await;

    let version = r#"{"millis":5,"counter":0,"origin":"a1","seq":1,"author_joined":1,"content_type":"text/plain","text":"x"}"#;
    let answer = bed.send("POST /import", &[], format!(r#"{{"key":"app/a","versions":[{version}]}}"#)).await;

    assert_eq!(answer.json()["stored"], 1);
    assert!(index_of(&bed, "app?recurse").await > before);
}

#[tokio::test]
async fn waiting_clients_take_no_request_slots_and_wake_when_a_value_expires() {
    let mut setup = crate::api::testbed::BedSetup::new();
    setup.limits.requests_max = 2;
    let bed = setup.start();
    bed.put("a?ttl=1h", "1").await;
    let line = format!("GET /v1/kv/a?index={}&wait=10m", index_of(&bed, "a").await);
    let watchers = futures_util::future::join_all((0..20).map(|_| bed.ask(&line)));

    let (answers, _) = tokio::join!(watchers, bed.put("a?ttl=2h", "2"));

    assert!(answers.iter().all(|answer| answer.json()[0]["Value"] == "Mg=="));
    tokio::time::pause();
    bed.put("b?ttl=3s", "1").await;
    let line = format!("GET /v1/kv/b?index={}&wait=10m", index_of(&bed, "b").await);
    let expired = tokio::time::timeout(std::time::Duration::from_secs(60), bed.ask(&line)).await.unwrap();
    assert_eq!(expired.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn paths_with_repeated_slashes_are_redirected() {
    let bed = Bed::new();
    for (path, plain) in
        [("", "/"), ("//?recurse", "/?recurse"), ("/a//b", "/a/b"), ("/a//?recurse", "/a/?recurse")]
    {
        let answer = bed.ask(&format!("DELETE /v1/kv{path}")).await;
        assert_eq!((answer.status.as_u16(), answer.header("location")), (301, &*format!("/v1/kv{plain}")));
    }
}

#[tokio::test(start_paused = true)]
async fn a_tree_behind_deleted_keys_has_the_index_of_all_its_rows() {
    use super::{IndexBuilder, KeyRow, KeySpan, Visit};
    let bed = Bed::new();
    let (store, keys) = (&bed.state.store, Vec::from_iter((1000..2500).map(|number| format!("t/{number}"))));
    let fill = format!("MSET {} v | DEL {} | SET t/1500 v | SET t/2000 v", keys.join(" v "), keys.join(" "));
    for (lines, count) in [(&*fill, 2), ("DEL t/2000", 1)] {
        crate::redis::tests::ask_store(store, lines).await;
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        let add = |index: &mut IndexBuilder, row: KeyRow| {
            index.add(&row);
            Ok(Visit::default())
        };
        let all = store.scan_all(KeySpan::prefix(b"t/"), IndexBuilder::default(), add).await.unwrap();
        let answer = bed.ask("GET /v1/kv/t/?keys").await;
        assert_eq!(answer.json().as_array().unwrap().len(), count);
        assert_eq!(
            answer.header("x-consul-index"),
            all.index(&store.seen_below(b"t/").await.unwrap()).to_string()
        );
    }
}

#[tokio::test]
async fn a_request_for_other_data_or_with_an_option_without_effect_is_refused() {
    let bed = Bed::new();
    bed.put("app/a", "1").await;
    let txn = r#"[{"KV":{"Verb":"delete","Key":"app/a"}}]"#;
    let requests = [
        ("GET /v1/kv/app/a?raw", ""),
        ("PUT /v1/kv/app/a?flags=1", "2"),
        ("DELETE /v1/kv/app/?recurse", ""),
        ("PUT /v1/txn?pretty", txn),
        ("GET /v1/status/leader?pretty", ""),
    ];
    for (line, body) in requests {
        for query in
            "dc=eu datacenter=eu dc=dc1&dc=eu ns=a partition=a peer=a ttl=1h stale&consistent".split(' ')
        {
            assert_eq!(bed.send(&format!("{line}&{query}"), &[], body).await.status, 400, "{line}&{query}");
        }
        for header in ["x-consul-namespace", "x-consul-partition"] {
            assert_eq!(bed.send(line, &[(header, "team")], body).await.status, 400, "{line} {header}");
        }
    }
    for line in [
        "PUT /v1/kv/app/a?index=5",
        "PUT /v1/kv/app/a?flags=1&flags=2",
        "GET /v1/kv/app/?recurse&raw",
        "GET /v1/kv/app/?recurse&separator=/",
        "GET /v1/kv/app/a?cas=1",
    ] {
        assert_eq!(bed.ask(line).await.status, 400, "{line}");
    }
    assert_eq!(bed.ask("GET /kv/app/a").await.text(), "1");
    for (line, body) in requests {
        for query in ["dc=dc1&dc=dc1&ns=&partition=default&wait=15000ms&stale=", "consistent=True&token="] {
            assert_eq!(bed.send(&format!("{line}&{query}"), &[], body).await.status, 200, "{line}&{query}");
        }
    }
}

#[tokio::test]
async fn the_keys_within_folders_take_no_memory() {
    use super::{ConsulRead, KeySelection};
    let bed = Bed::new();
    let keys = Vec::from_iter((0..200).map(|number| format!("t/{}/{number}", number % 2)));
    crate::redis::tests::ask_store(&bed.state.store, &format!("MSET {} v", keys.join(" v "))).await;
    let selection = KeySelection { start: b"t/".to_vec(), is_prefix: true };
    let read = ConsulRead { selection, separator: Some(b"/".to_vec()), is_raw: false };

    let (found, _) = read.select(&bed.state.store).await.unwrap();

    assert_eq!(found.names, [b"t/0/", b"t/1/"]);
    assert!(found.held.bytes() < 200, "{}", found.held.bytes());
}
