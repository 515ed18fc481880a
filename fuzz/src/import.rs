//! Any bytes as a file for `reknit import`.
//!
//! A real node gets the input as an export. It must store it, or refuse it as a bad request. Each key that it then exports
//! must be readable and writable. Repeating an import must change nothing, and a second node must accept the export of the
//! first.
//!
//! The client's reader gets the input as a file of any format. Its records must not depend on the size of reads, and a node
//! must store each value that the reader accepts.

use std::io::{self, Read};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Method, Request, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::BodyExt;
use reknit::internals::api::{self, ApiRouter};
use reknit::internals::cli::import::{self, ImportAction, ImportRecord};
use reknit::internals::http::server::{ConnectionInfo, RequestHandler};
use serde_json::{Value, json};

use crate::node::{self, Time, app};

/// Maximum time for an answer, by the simulated clock. It is longer than any timeout of the API.
const PATIENCE: Duration = Duration::from_secs(3600);

pub fn run(bytes: &[u8]) {
    node::block_on(Time::Simulated, async {
        as_export(Bytes::copy_from_slice(bytes)).await;
        as_any_file(bytes).await;
    });
}

async fn as_export(file: Bytes) {
    let node = api::router(app());
    let (status, _) = ask(&node, Method::POST, "/import", file.clone()).await;
    let exported = export(&node).await;
    if status.is_success() {
        assert_eq!(ask(&node, Method::POST, "/import", file).await.0, status, "the second import");
        assert_eq!(export(&node).await, exported, "a repeated import has changed the store");
    }
    if exported.is_empty() {
        return;
    }
    let (status, summary) = ask(&api::router(app()), Method::POST, "/import", exported.clone()).await;
    let is_whole = status.is_success() && json(&summary)["malformed"] == 0;
    assert!(is_whole, "another node answers {summary:?} to the export {exported:?}");
    for line in exported.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let Some(path) = json(line)["key"].as_str().map(|key| format!("/kv/{key}")) else { continue };
        ask(&node, Method::GET, &path, Bytes::new()).await;
        ask(&node, Method::PUT, &path, "1".into()).await;
    }
    ask(&node, Method::GET, "/kv", Bytes::new()).await;
}

async fn as_any_file(file: &[u8]) {
    let read = records(file);
    assert_eq!(records(ByteByByte(file)), read, "the records depend on the size of reads");
    let node = api::router(app());
    for ImportRecord { key, action, .. } in read.into_iter().flatten() {
        let ImportAction::Put { value, content_type, .. } = action else { continue };
        if key.as_bytes().get(1) == Some(&b'/') {
            // The key may have a policy, which the reader cannot know.
            continue;
        }
        let key = key.to_string();
        let put =
            json!({"op": "put", "key": key, "base64": STANDARD.encode(&value), "content_type": content_type});
        let (_, outcome) = ask(&node, Method::POST, "/batch", put.to_string().into()).await;
        assert_eq!(
            json(&outcome)["status"],
            200,
            "the reader accepts {put}, but the node answers {outcome:?}"
        );
        let (_, stored) = ask(&node, Method::GET, &format!("/kv/{key}"), Bytes::new()).await;
        assert_eq!(stored, value, "the value of {key}");
    }
}

/// The records and errors of a file.
fn records(file: impl Read) -> Vec<Result<ImportRecord, String>> {
    match import::records(file) {
        Ok(records) => records.map(|record| record.map_err(|error| error.to_string())).collect(),
        Err(error) => vec![Err(error.to_string())],
    }
}

/// A pipe that delivers one byte at a time.
struct ByteByByte<'a>(&'a [u8]);

impl Read for ByteByByte<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.0).take(1).read(buffer)
    }
}

async fn export(node: &ApiRouter) -> Bytes {
    let (status, lines) = ask(node, Method::GET, "/export", Bytes::new()).await;
    assert_eq!(status, StatusCode::OK, "{lines:?}");
    lines
}

/// Returns the answer to a request. It must not blame the node.
async fn ask(node: &ApiRouter, method: Method, path: &str, body: Bytes) -> (StatusCode, Bytes) {
    let request = Request::builder().method(&method).uri(path).header("host", "node1");
    let mut request = request.body(Body::from(body)).expect("an exported key fits into a path");
    let connection = ConnectionInfo::new(([127, 0, 0, 1], 4000).into());
    let answer = tokio::time::timeout(PATIENCE, node.handle(&mut request, &connection)).await;
    let answer = answer.unwrap_or_else(|_| panic!("no answer to {method} {path}"));
    let status = answer.status();
    let body = answer.into_body().collect().await.expect("a body comes whole").to_bytes();
    assert!(!status.is_server_error(), "{status} to {method} {path}: {body:?}");
    (status, body)
}

fn json(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes).unwrap_or_else(|_| panic!("not JSON: {}", bytes.escape_ascii()))
}
