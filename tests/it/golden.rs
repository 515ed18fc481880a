//! The program opens the data directories, backups and exports of every format, and shows what their release showed.

use std::path::Path;

use reknit::internals::testing::golden;
use serde_json::{Value as Json, json};
use ureq::http::{Request, Response};

use crate::server::{PATIENCE, Server, command, free_port, run_node};

/// The nodes in `tests/golden` that have a backup and an export.
const NODES: [&str; 25] = [
    "format-1/alone",
    "format-2/alone",
    "format-2/partitioned",
    "format-3/alone",
    "format-3/partitioned",
    "format-4/alone",
    "format-4/partitioned",
    "format-4-aa30ea3/alone",
    "format-4-aa30ea3/partitioned",
    "format-5/alone",
    "format-5/partitioned",
    "format-6/alone",
    "format-6/partitioned",
    "format-7/alone",
    "format-7/partitioned",
    "format-8/alone",
    "format-8/partitioned",
    "format-9/alone",
    "format-9/partitioned",
    "format-10/alone",
    "format-10/partitioned",
    "format-11/alone",
    "format-11/partitioned",
    "format-12/alone",
    "format-12/partitioned",
];

/// Every third node, or all in CI.
fn nodes() -> impl Iterator<Item = &'static str> {
    NODES.into_iter().step_by(if std::env::var_os("REKNIT_ALL_CASES").is_some() { 1 } else { 3 })
}

fn expected(node: &str) -> Json {
    serde_json::from_slice(&golden::read(&format!("{node}/expected.json"))).unwrap()
}

fn start(folder: &Path, expected: &Json, more: &[&str]) -> Server {
    let port = free_port();
    let flags = expected["flags"].as_array().unwrap().iter().map(|flag| flag.as_str().unwrap());
    let port_text = port.to_string();
    Server::start(
        folder,
        port,
        &flags
            .chain(["--port", &port_text, "--data-dir", "data"])
            .chain(more.iter().copied())
            .collect::<Vec<_>>(),
    )
}

fn send(server: &Server, method: &str, path: &str, header: (&str, &str), body: &str) -> Response<Vec<u8>> {
    let config =
        ureq::Agent::config_builder().http_status_as_error(false).proxy(None).timeout_global(Some(PATIENCE));
    let request =
        Request::builder().method(method).uri(format!("http://127.0.0.1:{}{path}", server.http.port));
    let request = request.header(header.0, header.1).header("Content-Type", "text/plain").body(body).unwrap();
    config.build().new_agent().run(request).unwrap().map(|mut body| body.read_to_vec().unwrap())
}

/// The same document as `shown` in `make.py`.
fn shown(server: &Server, key: &str, is_history: bool) -> Json {
    let answer = send(server, "GET", &format!("/kv/{key}"), ("Accept", "application/json"), "");
    let header = |name| answer.headers().get(name).map(|value| value.to_str().unwrap());
    let mut shown = match answer.status().as_u16() {
        200 => {
            json!({"status": 200, "bytes": answer.body(), "type": header("content-type"), "etag": header("etag")})
        }
        409 => {
            let problem: Json = serde_json::from_slice(answer.body()).unwrap();
            let mut uuids: Vec<_> =
                problem["siblings"].as_array().unwrap().iter().map(|one| one["uuid"].as_str()).collect();
            uuids.sort_unstable();
            json!({"status": 409, "siblings": uuids})
        }
        status => json!({"status": status}),
    };
    if is_history {
        let listed = server.http.get(&format!("/kv/{key}?versions")).json();
        let versions = listed["versions"].as_array().unwrap();
        let mut parents = versions.iter().flat_map(|one| one["parents"].as_array().unwrap());
        assert!(parents.all(|parent| versions.iter().any(|one| one["id"] == *parent)), "{listed}");
        shown["transactions"] =
            versions.iter().map(|one| json!([one["uuid"], one["kind"], one["size"], one["fate"]])).collect();
    }
    shown
}

/// Checks all keys. Then the node must continue a history.
fn assert_whole(server: &Server, expected: &Json, node: &str) {
    let keys = expected["keys"].as_object().unwrap();
    assert!(keys.len() > 40);
    for (key, was) in keys {
        assert_eq!(shown(server, key, !was["transactions"].is_null()), *was, "{key} of {node}");
    }
    for (key, was) in expected["collections"].as_object().into_iter().flatten() {
        let page = server.http.get(&format!("/collections/{key}")).json();
        assert_eq!(json!([page["type"], page["count"], page["elements"]]), *was, "{key} of {node}");
    }
    assert_eq!(server.http.put("/kv/fail/patched?offset=3", "text/plain", b"3").status, 200, "{node}");
    assert!(server.http.get("/kv/fail/patched").text().starts_with(".123."), "{node}");
}

#[test]
fn a_data_directory_of_every_format_opens_and_keeps_the_cursors_and_tokens_of_clients() {
    for node in nodes() {
        let (folder, expected) = (tempfile::tempdir().unwrap(), expected(node));
        golden::unpack(node, &folder.path().join("data"));

        let server = start(folder.path(), &expected, &[]).restart();

        server.http.put("/kv/plain/later", "text/plain", b"later");
        let changes =
            server.http.get(&format!("/changes?since={}", expected["cursor"].as_str().unwrap())).json();
        let keys: Vec<&Json> =
            changes["changes"].as_array().unwrap().iter().map(|change| &change["key"]).collect();
        assert_eq!((&changes["reset"], keys), (&json!(false), vec![&json!("plain/later")]), "{node}");
        assert_whole(&server, &expected, node);
        let context = ("X-Reknit-Context", expected["context"].as_str().unwrap());
        assert_eq!(
            send(&server, "PUT", "/kv/siblings/concurrent", context, "merged").status(),
            200,
            "{node}"
        );
        assert_eq!(server.restart().http.get("/kv/siblings/concurrent").text(), "merged", "{node}");
    }
}

#[test]
fn a_backup_of_every_format_is_restored() {
    for node in nodes() {
        let (folder, expected) = (tempfile::tempdir().unwrap(), expected(node));
        std::fs::write(folder.path().join("backup"), golden::read(&format!("{node}/backup"))).unwrap();

        let server = start(folder.path(), &expected, &["--restore", "backup"]);

        assert_whole(&server, &expected, node);
    }
}

#[test]
fn an_export_of_every_format_is_imported() {
    for node in nodes() {
        let (folder, expected) = (tempfile::tempdir().unwrap(), expected(node));
        std::fs::write(folder.path().join("export"), golden::read(&format!("{node}/export"))).unwrap();
        let server = start(folder.path(), &expected, &[]);
        let address = format!("127.0.0.1:{}", server.http.port);

        let output = command(folder.path(), &["--node", &address, "import", "export"]).output().unwrap();

        assert!(output.status.success(), "{node}: {}", String::from_utf8_lossy(&output.stderr));
        assert_whole(&server, &expected, node);
    }
}

#[test]
fn a_node_that_refuses_data_for_its_settings_leaves_the_files_as_they_were() {
    for (node, cause) in [
        ("format-1/alone", "`policies`"),
        ("format-10/alone", "`policies`"),
        ("format-2/partitioned", "placement rules"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        golden::unpack(node, &data);

        let output = run_node(
            folder.path(),
            &["--port", &free_port().to_string(), "--node-id", "a", "--data-dir", "data"],
        );

        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(1) && text.contains(cause), "{node}: {text}");
        for file in std::fs::read_dir(data)
            .unwrap()
            .map(Result::unwrap)
            .filter(|file| file.file_name() != "reknit.lock")
        {
            let was = golden::read(&format!("{node}/data/{}", file.file_name().display()));
            assert!(std::fs::read(file.path()).unwrap() == was, "{node}: {file:?} has changed");
        }
    }
}
