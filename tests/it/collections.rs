//! Collections through the `Store`, the HTTP client and the program.

use std::time::Duration;

use reknit::client::HttpClient;
use reknit::{CollectionElement, CollectionKind, Config, Key, ListOptions, TestCluster};
use serde_json::{Value as Json, json};

use crate::client::Client;
use crate::server::{PATIENCE, Server};

#[test]
fn a_program_changes_maps_and_sets() {
    for (rules, node) in [("", 0), ("=1x1", 0), ("=1x1", 1)] {
        let cluster = TestCluster::new(
            1,
            2,
            &Config::from_settings([("node_id", "any"), ("placement", rules)]).unwrap(),
        );
        let store = cluster.store(node);
        cluster.run(async {
            assert_eq!(store.map_put("m", [("a", "1"), ("b", "x")]).await.unwrap(), 2);
            assert_eq!(store.map_increment("m", "a", 4).await.unwrap(), 5);
            assert_eq!(store.map_remove("m", ["b", "c"]).await.unwrap(), 1);
            assert_eq!(store.map_get("m", "a").await.unwrap().unwrap(), "5");
            assert_eq!(store.set_add("s", ["a", "b", "a"]).await.unwrap(), 2);
            assert_eq!(store.set_remove("s", ["b"]).await.unwrap(), 1);
            assert!(
                store.set_contains("s", "a").await.unwrap() && !store.set_contains("s", "b").await.unwrap()
            );
            assert_eq!(
                store.elements("s", None).await.unwrap().elements,
                [CollectionElement::Member("a".into())]
            );
            assert!(store.map_get("s", "a").await.unwrap_err().is_wrong_type());
            assert!(store.get("s").await.unwrap_err().is_wrong_type());

            assert!(store.expire("m", Some(Duration::from_secs(5))).await.unwrap());
            store.delete("s").await.unwrap();
            let map = store.describe("m").await.unwrap().unwrap();
            assert_eq!((map.kind, map.len, map.expires_at.is_some()), (Some(CollectionKind::Hash), 1, true));
            let page = store.list(ListOptions::prefix("")).await.unwrap();
            assert_eq!((page.values, page.collections), (vec![], vec![map]));
            assert_eq!(store.watch("m").next().await.unwrap().collections, []);
            let changes = store.watch("m").with_collections().next().await.unwrap();
            assert_eq!(format!("{:?} {:?}", changes.keys, changes.collections), "[] [m]");
            cluster.sleep(Duration::from_secs(6)).await;
            assert_eq!(store.describe("m").await.unwrap(), None);
        });
    }
}

#[test]
fn a_collection_of_several_pages_is_printed_and_restored() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::of(&[node.http.port]);
    let http = HttpClient::new(std::slice::from_ref(&client.nodes), PATIENCE).unwrap();
    let [map, set] = ["map", "set"].map(|name| Key::new(name).unwrap());
    assert_eq!(http.map_put(&map, [(&b"\xff"[..], "1"), (b"b", "2")]).unwrap(), Some(2));
    assert_eq!(http.map_increment(&map, &b"\xff"[..], 2).unwrap(), Some(3));
    assert_eq!(http.map_remove(&map, ["b"]).unwrap(), Some(1));
    assert_eq!(http.set_add(&set, (1000..3101).map(|number| number.to_string())).unwrap(), Some(2101));
    assert_eq!(http.set_remove(&set, ["1000"]).unwrap(), Some(1));

    client.ok(&["backup", "file"]);
    client.ok(&["del", "--prefix", "s", "--yes"]);
    assert_eq!(http.describe(&set).unwrap(), None);
    let document = |words: &[&str]| client.ok(&[words, &["-o", "json"]].concat()).parse::<Json>().unwrap();
    assert_eq!(document(&["restore", "file"]), json!({"restored": 1, "kept": 1, "expired": 0}));

    assert_eq!(http.describe(&set).unwrap().unwrap().kind, Some(CollectionKind::Set));
    assert_eq!(http.map_get(&map, b"\xff").unwrap().unwrap(), "3");
    assert!(http.set_contains(&set, "3100").unwrap() && http.set_contains(&map, "b").is_err());
    assert_eq!(http.elements(&set, http.elements(&set, None).unwrap().next).unwrap().elements.len(), 1000);
    assert_eq!(document(&["get", "set"])["elements"].as_array().unwrap().len(), 2100);
    assert_eq!(client.ok(&["get", "map"]), "FIELD    VALUE\n$'\\xFF'  3\n");
    assert_eq!(document(&["ls", "s"]), json!([{"key": "set", "type": "set", "count": 2100}]));
    assert_eq!(document(&["du"])["total"], json!({"keys": 2, "bytes": 5 + 3 + 4 * 2100}));
    assert_eq!(
        client.ok(&["watch", "m", "--since", "start", "--collections", "-n", "1"]).trim(),
        "collection map"
    );

    let marked = "\u{feff}{\r\n\"type\": \"set\",\r\n\"put\": [{\"name\": \"größe\"}]\r\n}\r\n";
    let wide = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
    node.http.request("POST", "/collections/set", "application/json", &wide).unwrap();
    assert!(http.set_contains(&set, "größe").unwrap());
}

#[test]
fn a_change_with_an_idempotency_key_is_not_repeated_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Server::alone(&folder);
    let append = |node: &Server| {
        let agent =
            ureq::Agent::config_builder().proxy(None).timeout_global(Some(PATIENCE)).build().new_agent();
        let request = agent.post(format!("http://127.0.0.1:{}/collections/jobs", node.http.port));
        let change = json!({"type": "list", "put": [{"value": "mail"}]}).to_string();
        let answer = request.header("Idempotency-Key", "job-1").send(change).unwrap();
        answer.headers().contains_key("idempotency-replayed")
    };
    assert!(!append(&node));
    node.kill();
    let node = node.restart();

    assert!(append(&node));
    assert_eq!(node.http.get("/collections/jobs").json()["count"], 1);
}
