//! The requests of clients, over HTTP.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use reknit::internals::model::{Ack, Key, Lifetime, Request};
use serde_json::Value as Json;
use ureq::Agent;
use ureq::http::HeaderMap;

use crate::scenario::Found;

/// A request that takes longer gets no answer.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
const BODY_BYTES_MAX: u64 = 1 << 30;

/// The way to one node.
#[derive(Clone)]
pub(super) struct NodeClient {
    pub port: u16,
    pub redis_port: u16,
    agent: Agent,
}

pub(super) struct HttpAnswer {
    pub status: u16,
    headers: HeaderMap,
    pub body: Bytes,
}

/// A header with which a write replaces what a read has found.
pub(super) type SeenHeader = (&'static str, String);

impl NodeClient {
    pub fn new(port: u16, redis_port: u16) -> NodeClient {
        // A connection that is kept would outlive the process.
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            .max_idle_connections(0)
            .timeout_global(Some(PATIENCE));
        NodeClient { port, redis_port, agent: config.build().new_agent() }
    }

    /// `None` if the node does not answer.
    pub fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Option<HttpAnswer> {
        let mut request = ureq::http::Request::builder()
            .method(method)
            .uri(format!("http://127.0.0.1:{}{path}", self.port));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let (head, mut body) = self.agent.run(request.body(body).ok()?).ok()?.into_parts();
        let body = body.with_config().limit(BODY_BYTES_MAX).read_to_vec().ok()?;
        Some(HttpAnswer { status: head.status.as_u16(), headers: head.headers, body: body.into() })
    }

    pub fn get(&self, path: &str) -> Option<HttpAnswer> {
        self.send("GET", path, &[("Accept", "application/json")], b"")
    }

    pub fn post(&self, path: &str, body: &Json) -> Option<HttpAnswer> {
        self.send("POST", path, &[("Content-Type", "application/json")], body.to_string().as_bytes())
    }

    /// Sends a request about one key.
    pub fn ask(&self, request: &Request, seen: Option<&SeenHeader>) -> Option<HttpAnswer> {
        let count = |ack: &Ack| match ack {
            Ack::Local => "local".to_owned(),
            Ack::Majority => "majority".to_owned(),
            Ack::Nodes(count) => count.to_string(),
        };
        let ttl = |lifetime: Lifetime| match lifetime {
            Lifetime::Keep => None,
            Lifetime::Forever => Some("ttl=never".to_owned()),
            Lifetime::For(time) => Some(format!("ttl={}ms", time.as_millis())),
        };
        let send = |method: &str, key: &Key, query: Vec<Option<String>>, body: &[u8]| {
            let mut headers = vec![("Content-Type", "text/plain"), ("Accept", "application/json")];
            headers.extend(seen.map(|(name, value)| (*name, value.as_str())));
            let query = Vec::from_iter(query.into_iter().flatten()).join("&");
            self.send(
                method,
                &format!("/kv/{key}{}{query}", if query.is_empty() { "" } else { "?" }),
                &headers,
                body,
            )
        };
        let acked = |ack| Some(format!("ack={}", count(ack)));
        match request {
            Request::Put { key, value, ttl: life, ack, .. } => {
                send("PUT", key, vec![acked(ack), life.and_then(|it| ttl(Lifetime::For(it)))], value)
            }
            Request::Patch { key, offset, value, ack, .. } => {
                send("PUT", key, vec![acked(ack), Some(format!("offset={offset}"))], value)
            }
            Request::Delete { key, ack, .. } => send("DELETE", key, vec![acked(ack)], b""),
            Request::Add { key, delta, lifetime, .. } => {
                send("POST", key, vec![Some(format!("add={delta}")), ttl(*lifetime)], b"")
            }
            Request::Expire { key, lifetime, .. } => send("POST", key, vec![ttl(*lifetime)], b""),
            Request::Read { key, asked, .. } => {
                send("GET", key, vec![Some(format!("read={}", count(asked)))], b"")
            }
            Request::Get { key } => send("GET", key, Vec::new(), b""),
            other => unreachable!("no step sends {other:?}"),
        }
    }
}

impl HttpAnswer {
    pub fn json(&self) -> Json {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The `code` of an error.
    pub fn code(&self) -> String {
        self.json()["code"].as_str().filter(|_| self.status >= 400).unwrap_or_default().to_owned()
    }

    /// The values that a read has found. `None` if it has failed, or has met a fork.
    pub fn values(&self) -> Option<Vec<Bytes>> {
        match self.status {
            200 => Some(vec![self.body.clone()]),
            404 => Some(Vec::new()),
            409 => self.json()["siblings"].as_array()?.iter().map(value_in).collect(),
            _ => None,
        }
    }

    /// The ids of the heads of a fork.
    pub fn heads(&self) -> Vec<String> {
        let problem = if self.status == 409 { self.json() } else { Json::Null };
        problem["heads"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|head| head["uuid"].as_str().or(head.as_str()))
            .map(str::to_owned)
            .collect()
    }

    /// The header that a write with `saw=last` sends after this read.
    pub fn seen(&self) -> Option<SeenHeader> {
        let heads = Vec::from_iter(self.heads().iter().map(|uuid| format!("\"{uuid}\"")));
        let context = self.header("x-reknit-context").map(|context| ("X-Reknit-Context", context.to_owned()));
        context.or_else(|| (!heads.is_empty()).then(|| ("If-Match", heads.join(", "))))
    }

    pub fn has_found(&self, expected: &Found) -> bool {
        let (heads, values) = (self.heads().len(), self.values());
        match (expected, values.as_deref()) {
            (Found::Value(value), Some([only])) => only == value.as_bytes(),
            (Found::Found, Some([_, ..]))
            | (Found::Absent, Some([]))
            | (Found::Conflict, Some([_, _, ..])) => true,
            (Found::Conflict, _) => heads > 1,
            (Found::Siblings(count), Some(values)) => values.len() == *count,
            (Found::Siblings(count), None) => heads == *count,
            _ => false,
        }
    }

    /// The answer in a few words, as in the other worlds.
    pub fn text(&self, has_value: bool) -> String {
        let shown = |value: &Bytes| format!("`{}`", String::from_utf8_lossy(value));
        match self.values().filter(|_| has_value).as_deref() {
            Some([]) => "no value".to_owned(),
            Some([only]) => shown(only),
            Some(values) => {
                format!("{} siblings: {}", values.len(), Vec::from_iter(values.iter().map(shown)).join(", "))
            }
            None if self.status < 300 => "status 200".to_owned(),
            None => format!("status {}: {}", self.status, self.json()["detail"].as_str().unwrap_or_default()),
        }
    }
}

/// The value of a sibling or of a listed key.
pub(super) fn value_in(item: &Json) -> Option<Bytes> {
    match (item["value_base64"].as_str(), item.get("value")) {
        (Some(encoded), _) => STANDARD.decode(encoded).ok().map(Bytes::from),
        (None, value) => value.map(|json| json.to_string().into()),
    }
}
