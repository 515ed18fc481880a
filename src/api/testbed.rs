//! A router over a real node with its storage in memory and without peers.

pub mod placed;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use axum::body::Body;
use axum::http::header::HOST;
use axum::http::{HeaderMap, HeaderValue, Request as HttpRequest, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use http_body_util::BodyExt;
use serde_json::Value;
use tokio::time::Instant as TokioInstant;
use tokio_util::sync::CancellationToken;

use super::{ApiState, App, Info, SharedReader, Tokens};
use crate::driver::tokio_world::{ClusterCredentials, ClusterIdentity, StorageMetrics};
use crate::driver::{self, Clock, DurableNotifier, Mailbox, Network, TurnObserver};
use crate::http::server::{ConnectionInfo, ConnectionMetrics, RequestHandler, RequestLimits};
use crate::model::TimeBase;
use crate::model::{
    Address, Dot, Entry, Instant, Key, Member, MemberState, Mode, NodeId, Now, Origin, Placement, Policies,
    Stamp, Version, WallTime,
};
use crate::node::{Node, Output, Settings};
use crate::storage::engine::Engine;
use crate::storage::partition::PartitionStore;
use crate::storage::{Batch, Storage, Table, rows};

/// The wall-clock time at which the clock of a node begins.
const START: WallTime = WallTime(1_800_000_000_000);

/// A clock whose wall time a test can change.
pub struct WallTestClock {
    start: TokioInstant,
    /// The time that the clock shows at `start`.
    first: Duration,
    ahead: AtomicU64,
}

impl WallTestClock {
    pub fn new(first: Duration) -> Arc<WallTestClock> {
        Arc::new(WallTestClock { start: TokioInstant::now(), first, ahead: AtomicU64::new(0) })
    }

    pub fn advance(&self, duration: Duration) {
        let millis = u64::try_from(duration.as_millis()).expect("a test's duration");
        self.ahead.fetch_add(millis, Ordering::Relaxed);
    }

    pub fn go_back(&self, duration: Duration) {
        let millis = u64::try_from(duration.as_millis()).expect("a test's duration");
        self.ahead.fetch_sub(millis, Ordering::Relaxed);
    }
}

#[async_trait]
impl Clock for WallTestClock {
    fn now(&self) -> Now {
        let mono = self.first + self.start.elapsed();
        let wall = WallTime(START.0 + self.ahead.load(Ordering::Relaxed)).after(mono);
        Now { mono: Instant(mono), wall }
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        match deadline {
            Some(deadline) => {
                tokio::time::sleep_until(self.start + deadline.0.saturating_sub(self.first)).await;
            }
            None => std::future::pending().await,
        }
    }

    async fn wait(&self, _duration: Duration) {}
}

/// A network without peers.
pub struct NoNetwork;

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

/// Notifies watches after each durable turn, as the loop of a process does.
pub struct NotifyingObserver(pub DurableNotifier);

impl TurnObserver for NotifyingObserver {
    fn set_time_base(&mut self, base: TimeBase) {
        self.0.set_time_base(base);
    }

    fn before_outputs(&mut self, now: Now, outputs: &[Output]) -> Option<usize> {
        self.0.turn_persisted(now, outputs);
        None
    }
}

fn empty_engine() -> Engine {
    Engine::open_with(redb::backends::InMemoryBackend::new()).unwrap()
}

/// Options of the node under test.
pub struct BedSetup {
    pub settings: Settings,
    pub value_bytes_max: usize,
    pub limits: RequestLimits,
    pub tokens: Tokens,
    /// With rules, the node belongs to a cluster of two nodes, of which one holds the data with the label `data=yes`.
    pub placement: Placement,
    engine: Engine,
}

impl BedSetup {
    pub fn new() -> BedSetup {
        let engine = empty_engine();
        let address = Address::new("127.0.0.1:9").unwrap();
        let settings = Settings::new(NodeId::new("node1").unwrap(), address, Vec::new());
        BedSetup {
            settings,
            value_bytes_max: Version::VALUE_BYTES_MAX,
            limits: RequestLimits::default(),
            tokens: Tokens::default(),
            placement: placed::placement(),
            engine,
        }
    }

    /// Another member that the node remembers; it never answers.
    pub fn with_member(mut self, name: &str, state: MemberState) -> BedSetup {
        let member = Member {
            id: NodeId::new(name).unwrap(),
            address: Address::new(&format!("{name}:1")).unwrap(),
            boot_count: 1,
            incarnation: 0,
            state,
            joined: WallTime(7),
            mode: Mode::Normal,
            down_ms: 0,
            quorum: Default::default(),
            origin: None,
            policies: 0,
            protocol: crate::protocol::wire::codec::PROTOCOL,
            placement: (!self.placement.is_empty()).then(|| placed::without_replicas(&self.placement).into()),
        };
        let mut batch = Batch::default();
        let row = rows::MemberRow { member, last_seen: WallTime(0), away: Duration::ZERO };
        rows::put_member(&mut batch, &row);
        self.engine.apply(batch).unwrap();
        self.engine.persist().unwrap();
        self
    }

    /// A cluster of two live members. The other one is [`placed::peer`].
    pub fn with_peer(self) -> BedSetup {
        if self.placement.is_empty() { self.with_member(placed::peer(), MemberState::Alive) } else { self }
    }

    /// A record that fails its checksum.
    pub fn with_corrupt(self, path: &str) -> BedSetup {
        let mut batch = Batch::default();
        let key = Key::from_path(path).unwrap();
        batch.put(Table::Records, key.as_bytes(), *b"\x01rotten");
        self.with_rows(&key, batch)
    }

    /// An orphaned version.
    pub fn with_orphaned(self, path: &str, number: u64, json: &str) -> BedSetup {
        let dot = Dot { origin: Origin(0xa51de), seq: number };
        let version = Version {
            stamp: Stamp { millis: number, counter: 0 },
            dot,
            author_joined: WallTime(7),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: "application/json".into(),
            value: Bytes::copy_from_slice(json.as_bytes()),
        };
        let mut batch = Batch::default();
        let key = Key::from_path(path).unwrap();
        rows::put_orphan(&mut batch, &Entry { key: key.clone(), version });
        self.with_rows(&key, batch)
    }

    /// A value of origin 7 that has beaten this node's first one, of origin 8, with the same timestamp.
    pub fn with_open_poll(self, path: &str) -> BedSetup {
        let value = |origin| {
            let (value, content_type) = (Bytes::from_static(b"1"), "application/json".into());
            let change = crate::protocol::replica::Change::Value { value, content_type, ttl: None };
            let dot = Dot { origin: Origin(origin), seq: 1 };
            change.into_version(WallTime(1), Stamp { millis: 1, counter: 0 }, dot, WallTime(origin))
        };
        let (key, mut batch) = (Key::from_path(path).unwrap(), Batch::default());
        batch.put(Table::Records, key.as_bytes(), rows::encode_record(&key, &value(7)));
        rows::ballots::put(&mut batch, &key, Some(&value(8)));
        self.with_rows(&key, batch)
    }

    /// Writes rows of the partition of a key.
    fn with_rows(self, key: &Key, batch: Batch) -> BedSetup {
        let partition = self.placement.partition_of(key.as_bytes());
        let mut store = PartitionStore::new(Box::new(self.engine), partition);
        store.apply(batch).unwrap();
        store.whole_mut().persist().unwrap();
        BedSetup { engine: *store.take(), ..self }
    }

    /// Gives the remembered members the policies and the rules of the node under test.
    fn share_settings(&mut self) {
        let placement = if self.placement.is_empty() { 0 } else { self.placement.digest() };
        let mut batch = Batch::default();
        for mut row in rows::members(&self.engine).unwrap() {
            row.member.policies = self.settings.policies.digest() ^ placement;
            rows::put_member(&mut batch, &row);
        }
        self.engine.apply(batch).unwrap();
        self.engine.persist().unwrap();
    }

    /// Starts the node and its API.
    pub fn start(mut self) -> Bed {
        self.share_settings();
        let policies = self.settings.policies.clone();
        let (mailbox, mut envelopes) = driver::mailbox();
        let notifier = DurableNotifier::default();
        let mut observer = NotifyingObserver(notifier.clone());
        let placement = self.placement;
        let (clock, reader);
        let mut other = None;
        if !placement.is_empty() {
            let holds_data = placed::holds_data().unwrap_or(true);
            let mut engines = [self.engine, empty_engine()];
            if !holds_data {
                engines.reverse();
            }
            reader = SharedReader::new(engines[0].reader());
            let pair = placed::NodePair::start(engines, self.settings, &placement, holds_data);
            clock = WallTestClock::new(placed::START_TIME);
            other = Some(pair.spawn(&clock, self.value_bytes_max, envelopes, observer));
        } else {
            clock = WallTestClock::new(Duration::ZERO);
            reader = SharedReader::new(self.engine.reader());
            let mut node = Node::open(self.engine, self.settings, [7; 32], clock.now()).unwrap();
            let ticking = Arc::clone(&clock);
            tokio::spawn(async move {
                let (clock, network) = (ticking.as_ref(), &mut NoNetwork);
                driver::run(&mut node, clock, network, &mut envelopes, &mut observer).await.unwrap();
            });
        }
        let app = App {
            info: Info { policies, placement, ..info() },
            value_bytes_max: self.value_bytes_max,
            limits: self.limits,
            notifier,
            tokens: self.tokens,
            ..app(mailbox, reader, clock.clone())
        };
        Bed { other: Arc::new(other.into()), ..Bed::of(app, clock) }
    }
}

/// The paths in the table of routes.
pub fn route_paths() -> impl Iterator<Item = &'static str> {
    super::ROUTES.iter().map(|route| route.path)
}

/// The identity of the node under test.
pub fn info() -> Info {
    let (id, policies) = (NodeId::new("node1").unwrap(), Policies::default());
    let cluster = ClusterIdentity::unstored(ClusterCredentials::new([1; 32], false));
    Info {
        id,
        host_names: Vec::new(),
        version: "1.2.3",
        cluster,
        policies,
        majority_prefixes: Default::default(),
        placement: Placement::default(),
    }
}

/// An API with the default limits.
pub fn app(mailbox: Mailbox, reader: SharedReader, clock: Arc<WallTestClock>) -> App {
    App {
        mailbox,
        reader,
        clock,
        info: info(),
        value_bytes_max: Version::VALUE_BYTES_MAX,
        limits: RequestLimits::default(),
        notifier: DurableNotifier::default(),
        connections: ConnectionMetrics::default(),
        storage_metrics: StorageMetrics::default(),
        shutdown: CancellationToken::new(),
        tokens: Tokens::default(),
        spool_dir: std::env::temp_dir(),
    }
}

/// A router under test.
pub struct Bed {
    pub router: super::ApiRouter,
    pub state: Arc<ApiState>,
    pub clock: Arc<WallTestClock>,
    pub reader: SharedReader,
    pub mailbox: Mailbox,
    /// The second node of a pair. A protocol that forwards its own commands takes over its calls.
    pub other: Arc<std::sync::Mutex<Option<(crate::store::Store, tokio::task::AbortHandle)>>>,
}

impl Bed {
    /// A router over a fresh node.
    pub fn new() -> Bed {
        BedSetup::new().start()
    }

    /// A router over a fresh node with these tokens.
    pub fn guarded(tokens: Tokens) -> Bed {
        BedSetup { tokens, ..BedSetup::new() }.start()
    }

    /// A router over a mailbox without a node.
    pub fn without_node(mailbox: Mailbox) -> Bed {
        let clock = WallTestClock::new(Duration::ZERO);
        Bed::of(app(mailbox, SharedReader::default(), clock.clone()), clock)
    }

    /// A router over a store that exists already.
    pub fn over(store: crate::store::Store) -> Bed {
        let clock = WallTestClock::new(Duration::ZERO);
        let state = ApiState::new(app(driver::mailbox().0, SharedReader::default(), clock.clone()), None);
        let state = ApiState { store, ..Arc::into_inner(state).unwrap() };
        Bed::with_state(Arc::new(state), driver::mailbox().0, clock)
    }

    fn of(app: App, clock: Arc<WallTestClock>) -> Bed {
        let mailbox = app.mailbox.clone();
        Bed::with_state(ApiState::new(app, None), mailbox, clock)
    }

    fn with_state(state: Arc<ApiState>, mailbox: Mailbox, clock: Arc<WallTestClock>) -> Bed {
        let router = super::with_middleware(super::routes(&state), state.clone());
        Bed { router, reader: state.app.reader.clone(), state, clock, mailbox, other: Arc::default() }
    }

    /// Sends a request from this host, and does not wait for the body of the response.
    pub async fn respond(&self, request: HttpRequest<Body>) -> Response {
        self.respond_to("127.0.0.1:4000", request).await
    }

    async fn respond_to(&self, from: &str, mut request: HttpRequest<Body>) -> Response {
        request.headers_mut().entry(HOST).or_insert(HeaderValue::from_static("node1"));
        let from: SocketAddr = from.parse().unwrap();
        self.router.handle(&mut request, &ConnectionInfo::new(from)).await
    }

    /// Sends `line`, such as `PUT /kv/a`, from this host.
    pub async fn send(&self, line: &str, headers: &[(&str, &str)], body: impl Into<Body>) -> TestResponse {
        self.send_from("127.0.0.1:4000", line, headers, body).await
    }

    pub async fn send_from(
        &self,
        from: &str,
        line: &str,
        headers: &[(&str, &str)],
        body: impl Into<Body>,
    ) -> TestResponse {
        let (method, uri) = line.split_once(' ').unwrap();
        let mut request = HttpRequest::builder().method(method).uri(uri);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = self.respond_to(from, request.body(body.into()).unwrap()).await;
        let (parts, body) = response.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        TestResponse { status: parts.status, headers: parts.headers, body }
    }

    /// Sends a request without headers and body.
    pub async fn ask(&self, line: &str) -> TestResponse {
        self.send(line, &[], "").await
    }

    /// Writes JSON and expects that to work.
    pub async fn put(&self, path: &str, json: &str) -> TestResponse {
        let answer = self.send(&format!("PUT /kv/{path}"), &[], json.to_owned()).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        answer
    }
}

/// A response with its whole body.
#[derive(Debug)]
pub struct TestResponse {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl TestResponse {
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap()
    }

    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.text()))
    }

    /// Checks that this is a complete problem document, and returns its status and code.
    #[track_caller]
    pub fn problem(&self) -> (u16, String) {
        assert_eq!(self.header("content-type"), "application/problem+json", "{self:?}");
        let document = self.json();
        assert_eq!(document["status"], self.status.as_u16(), "{document}");
        assert_eq!(document["request_id"], self.header("x-request-id"), "{document}");
        assert!(document["retryable"].is_boolean(), "{document}");
        for name in ["title", "detail"] {
            assert!(document[name].as_str().is_some_and(|text| !text.is_empty()), "{document}");
        }
        let code = document["code"].as_str().unwrap();
        assert_eq!(document["type"], format!("urn:reknit:problem:{code}"));
        (self.status.as_u16(), code.to_owned())
    }
}

/// The expected result of [`TestResponse::problem`].
pub fn problem(status: u16, code: &str) -> (u16, String) {
    (status, code.to_owned())
}
