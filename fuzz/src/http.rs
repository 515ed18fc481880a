//! Any requests to the router of a real node. Each request must get an answer that is not an internal error. Each
//! refusal must be a problem document with a code.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use arbitrary::{Result, Unstructured};
use async_trait::async_trait;
use axum::body::Body;
use axum::http::{HeaderName, HeaderValue, Method, Request, Response, StatusCode, Uri};
use bytes::Bytes;
use http_body_util::BodyExt;
use redb::backends::InMemoryBackend;
use reknit::api::{self, App, Info, SharedReader, Tokens};
use reknit::driver::tokio_world::{ClusterCredentials, ClusterIdentity, StorageMetrics};
use reknit::driver::{self, Clock, DurableNotifier, Network};
use reknit::http::server::{ConnectionInfo, ConnectionMetrics, RequestHandler, RequestLimits};
use reknit::model::{Address, Instant, NodeId, Now, Version, WallTime};
use reknit::node::{Node, Settings};
use reknit::storage::engine::Engine;
use tokio::time::Instant as TokioInstant;
use tokio_util::sync::CancellationToken;

/// Maximum number of requests per input.
const REQUESTS_MAX: usize = 6;
/// Maximum time for an answer, by the simulated clock. It is longer than any timeout of the API.
const PATIENCE: Duration = Duration::from_secs(3600);

const METHODS: [Method; 8] = [
    Method::GET,
    Method::PUT,
    Method::DELETE,
    Method::POST,
    Method::HEAD,
    Method::PATCH,
    Method::OPTIONS,
    Method::TRACE,
];
const PATHS: [&str; 24] = [
    "/kv/k",
    "/kv/home/room/socks",
    "/kv/",
    "/kv",
    "/kv/%2e%2e/x",
    "/kv/a//b",
    "/kv/%00",
    "/batch",
    "/export",
    "/import",
    "/changes",
    "/members/",
    "/members/join",
    "/members/leave",
    "/members/remove",
    "/health",
    "/readyz",
    "/status",
    "/version",
    "/merkle_tree/root",
    "/metrics",
    "/sync",
    "/conflicts",
    "/events",
];
const QUERIES: [&str; 20] = [
    "",
    "prefix=k",
    "limit=3",
    "limit=-1",
    "ack=2",
    "ack=majority",
    "timeout=1s",
    "ttl=1h",
    "ttl=0s",
    "offset=3",
    "heads",
    "versions",
    "at=x",
    "read=2",
    "cursor=!!",
    "delimiter=/",
    "reverse",
    "since=0",
    "keys_only=1",
    "peer=node9",
];
const HEADERS: [(&str, &str); 16] = [
    ("content-type", "application/json"),
    ("content-type", "text/plain; charset=utf-8"),
    ("content-type", "\u{1}"),
    ("content-length", "5"),
    ("content-length", "99999999999"),
    ("content-encoding", "gzip"),
    ("content-range", "bytes 0-1/2"),
    ("if-match", "*"),
    ("if-match", "\"00000000-0000-8000-8000-000000000000\""),
    ("if-none-match", "*"),
    ("if-none-match", "W/\"x\", garbage"),
    ("x-reknit-context", "AAAA"),
    ("authorization", "Bearer nobody"),
    ("accept", "application/json"),
    ("idempotency-key", "once"),
    ("expect", "100-continue"),
];
const BODIES: [&str; 8] = [
    "",
    "\"red\"",
    "{\"a\":",
    "{\"address\":\"127.0.0.1:9\"}",
    "{\"op\":\"put\",\"key\":\"k\",\"value\":1}\n{\"op\":\"delete\",\"key\":\"k\"}\n",
    "{\"id\":\"node9\"}",
    "\u{0}\u{1}",
    "[1,2,3]",
];

pub fn run(bytes: &[u8]) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
    let runtime = runtime.expect("a runtime");
    // The input may end early.
    let _ = runtime.block_on(play(&mut Unstructured::new(bytes)));
}

async fn play(input: &mut Unstructured<'_>) -> Result<()> {
    let router = api::router(app());
    let connection = ConnectionInfo::new(([192, 0, 2, 1], 4000).into());
    for _ in 0..input.int_in_range(1..=REQUESTS_MAX)? {
        let Some(mut request) = request(input)? else { continue };
        request.headers_mut().entry("host").or_insert(HeaderValue::from_static("node1"));
        let (asked, is_head) = (format!("{request:?}"), request.method() == Method::HEAD);
        let answer = tokio::time::timeout(PATIENCE, router.handle(&mut request, &connection)).await;
        let answer = answer.unwrap_or_else(|_| panic!("no answer to {asked}"));
        check(&asked, is_head, answer).await;
    }
    Ok(())
}

fn request(input: &mut Unstructured<'_>) -> Result<Option<Request<Body>>> {
    let mut target = String::from(*input.choose(&PATHS)?);
    if input.ratio(1, 4)? {
        target.push_str(&any_text(input, 12)?);
    }
    for at in 0..input.int_in_range(0..=3)? {
        target.push(if at == 0 { '?' } else { '&' });
        target.push_str(input.choose(&QUERIES)?);
    }
    if input.ratio(1, 8)? {
        target.push_str(&any_text(input, 6)?);
    }
    let Ok(uri) = target.parse::<Uri>() else { return Ok(None) };
    let mut request = Request::builder().method(input.choose(&METHODS)?).uri(uri);
    for _ in 0..input.int_in_range(0..=3)? {
        let (name, value) = input.choose(&HEADERS)?;
        if let (Ok(name), Ok(value)) = (HeaderName::try_from(*name), HeaderValue::try_from(*value)) {
            request = request.header(name, value);
        }
    }
    let body = if input.ratio(1, 4)? {
        let len = input.arbitrary_len::<u8>()?.min(300);
        Bytes::copy_from_slice(input.bytes(len)?)
    } else {
        Bytes::from_static(input.choose(&BODIES)?.as_bytes())
    };
    Ok(request.body(Body::from(body)).ok())
}

fn any_text(input: &mut Unstructured<'_>, len: usize) -> Result<String> {
    let len = input.int_in_range(1..=len)?;
    let bytes = input.bytes(len)?;
    Ok(bytes.iter().map(|byte| char::from(b'!' + byte % 94)).collect())
}

async fn check(asked: &str, is_head: bool, answer: Response<Body>) {
    let status = answer.status();
    assert_ne!(status, StatusCode::INTERNAL_SERVER_ERROR, "{asked}");
    let of_type =
        answer.headers().get("content-type").map(|value| value.to_str().unwrap_or_default().to_owned());
    if of_type.as_deref().is_some_and(|of_type| of_type.starts_with("text/event-stream")) {
        return;
    }
    let body = answer.into_body().collect().await.expect("a body comes whole").to_bytes();
    if status.is_client_error() || status.is_server_error() {
        assert_eq!(of_type.as_deref(), Some("application/problem+json"), "{status} to {asked}");
        let has_code = String::from_utf8_lossy(&body).contains("\"code\":");
        assert!(is_head || has_code, "{status} without a code to {asked}");
    }
}

fn app() -> App {
    let engine = Engine::open_with(InMemoryBackend::new()).expect("a new store");
    let id = NodeId::new("node1").expect("a word is a node id");
    let address = Address::new("127.0.0.1:9").expect("an address");
    let clock = Arc::new(FuzzClock(TokioInstant::now()));
    let reader = SharedReader::new(engine.reader());
    let settings = Settings::new(id.clone(), address, Vec::new());
    let node = Node::open(engine, settings, [7; 32], clock.now());
    let mut node = node.expect("a store in memory does not break");
    let (mailbox, mut envelopes) = driver::mailbox();
    let ticking = Arc::clone(&clock);
    tokio::spawn(async move {
        driver::run(&mut node, ticking.as_ref(), &mut NoNetwork, &mut envelopes).await.map(drop)
    });
    App {
        mailbox,
        reader,
        clock,
        info: Info {
            id,
            host_names: Vec::new(),
            version: "0",
            cluster: ClusterIdentity::unstored(ClusterCredentials::new([1; 32], false)),
            policies: Default::default(),
            placement: Default::default(),
        },
        value_bytes_max: Version::VALUE_BYTES_MAX,
        limits: RequestLimits::default(),
        notifier: DurableNotifier::default(),
        shutdown: CancellationToken::new(),
        tokens: Tokens::default(),
        connections: ConnectionMetrics::default(),
        storage_metrics: StorageMetrics::default(),
        spool_dir: PathBuf::from("/nonexistent"),
    }
}

struct FuzzClock(TokioInstant);

#[async_trait]
impl Clock for FuzzClock {
    fn now(&self) -> Now {
        let mono = self.0.elapsed();
        Now { mono: Instant(mono), wall: WallTime(1_800_000_000_000).after(mono) }
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        match deadline {
            Some(deadline) => tokio::time::sleep_until(self.0 + deadline.0).await,
            None => std::future::pending().await,
        }
    }

    async fn wait(&self, _duration: Duration) {}
}

/// A network without other nodes.
struct NoNetwork;

#[async_trait]
impl Network for NoNetwork {
    fn send(&mut self, _to: &Address, _frame: Bytes) {}

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        std::future::pending().await
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        None
    }
}
