//! One node with both protocols, in the calling thread, on a paused clock and a disk that counts its reads.
#![allow(clippy::disallowed_methods, reason = "the node and its followers have tasks")]

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request as HttpRequest, StatusCode};
use http_body_util::BodyExt;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use super::table::CostCase;
use crate::api::testbed::{Bed, NoNetwork, NotifyingObserver, WallTestClock};
use crate::assembly::{AssembledNode, NodeServices};
use crate::config::Config;
use crate::driver::{self, Clock, Tasks};
use crate::redis::RedisSession;
use crate::redis::tests::ask_session;
use crate::storage::memory::Memory;
use crate::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table};
use crate::store::{SharedReader, StoreParts};

/// Each access to the disk counts as this many bytes more, so that one without a result counts, too.
const ACCESS_BYTES: u64 = 32;
/// The time before each request. It outlasts the pause of the reader that serves followers.
const PAUSE: Duration = Duration::from_millis(12);
/// Number of rounds in which all ready tasks run after a request.
const ROUNDS: usize = 8;

pub(super) struct MeteredNode {
    runtime: Runtime,
    machine: MeteredMachine,
    process: MeteredProcess,
    followers: Vec<JoinHandle<()>>,
}

/// The work of a node for one request, and for the tasks that it wakes.
#[derive(Clone, Copy)]
pub(super) struct RequestCost {
    /// Bytes of keys and values.
    pub read: u64,
    /// Bytes, without those of the disk.
    pub allocated: u64,
    pub allocations: u64,
    pub has_written: bool,
}

/// The parts that outlive a process.
struct MeteredMachine {
    config: Config,
    clock: Arc<WallTestClock>,
    disk: MeteredDisk,
    starts: u8,
}

struct MeteredProcess {
    http: Arc<Bed>,
    services: NodeServices,
    turns: JoinHandle<()>,
}

impl MeteredNode {
    pub fn start(placement: &str) -> MeteredNode {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
        let policies = "a/log=history,a/cart=siblings";
        let settings = [("node_id", "node1"), ("policies", policies), ("placement", placement)];
        let mut machine = MeteredMachine {
            config: Config::from_settings(settings).unwrap(),
            clock: runtime.block_on(async { WallTestClock::new(Duration::ZERO) }),
            disk: MeteredDisk::default(),
            starts: 0,
        };
        let process = runtime.block_on(async { machine.start() });
        let node = MeteredNode { runtime, machine, process, followers: Vec::new() };
        // Partitions get their replicas.
        node.rest(Duration::from_secs(20));
        node
    }

    pub fn restart(&mut self) {
        self.process.turns.abort();
        self.process.http.state.store.close();
        self.process = self.runtime.block_on(async { self.machine.start() });
        self.rest(PAUSE);
    }

    /// Lets time pass.
    pub fn rest(&self, time: Duration) {
        self.runtime.block_on(async {
            tokio::time::sleep(time).await;
            run_ready_tasks().await;
        });
    }

    /// Sends a request that must succeed.
    pub fn expect(&self, request: &str) {
        let reply = self.runtime.block_on(self.ask(&mut self.session(), request));
        reply.unwrap_or_else(|reply| panic!("{request:.100}: {reply:.300}"));
    }

    pub fn has_handler(&self, request: &str) -> bool {
        self.runtime.block_on(self.process.http.ask(request)).status != StatusCode::METHOD_NOT_ALLOWED
    }

    /// Adds a client of each kind that waits for keys or messages with this prefix.
    pub fn follow(&mut self, prefix: &str) {
        let http = Arc::clone(&self.process.http);
        let changes = HttpRequest::get(format!("/changes?since=now&prefix={prefix}"));
        let changes = changes.header("accept", "text/event-stream").body(Body::empty()).unwrap();
        let mut events = self.runtime.block_on(http.respond(changes)).into_body();
        self.followers.push(self.runtime.spawn(async move { while events.frame().await.is_some() {} }));

        let tree = format!("GET /v1/kv/{prefix}?recurse&index=1");
        self.followers.push(self.runtime.spawn(async move { drop(http.ask(&tree).await) }));

        for command in [format!("BLPOP {prefix}queue 0"), format!("SUBSCRIBE {prefix}news")] {
            let mut session = self.session();
            self.followers.push(self.runtime.spawn(async move {
                ask_session(&mut session, &command).await;
                if command.starts_with("SUBSCRIBE") {
                    session.messages().await;
                }
            }));
        }
    }

    pub fn has_all_followers(&self) -> bool {
        !self.followers.iter().any(JoinHandle::is_finished)
    }

    /// The cost of a case, or its unexpected reply. The clock stands still unless the request waits, so periodic work does not count.
    pub fn measure(&self, case: &CostCase) -> Result<RequestCost, String> {
        let mut session = self.session();
        let mut request = case.request.clone();
        if let Some(before) = &case.before {
            let reply = self.runtime.block_on(self.ask(&mut session, before))?;
            let cursor = reply.split(' ').nth(2).unwrap_or_default();
            request = request.replace("$cursor", cursor).replace("$reply", &reply);
        }
        self.rest(PAUSE);
        self.machine.disk.take_use();
        let mut reply = Ok(String::new());
        let memory = allocation_counter::measure(|| {
            reply = self.runtime.block_on(self.ask(&mut session, &request));
            self.runtime.block_on(run_ready_tasks());
        });
        let DiskUse { read, has_written } = self.machine.disk.take_use();
        if reply.is_err() != case.is_refused {
            return Err(reply.unwrap_or_else(|refusal| refusal));
        }
        Ok(RequestCost { read, allocated: memory.bytes_total, allocations: memory.count_total, has_written })
    }

    fn session(&self) -> RedisSession {
        self.process.services.redis().connect()
    }

    /// Sends `METHOD /path body`, or Redis commands. Returns the reply, as an error if it is one.
    async fn ask(&self, session: &mut RedisSession, request: &str) -> Result<String, String> {
        let mut words = request.splitn(3, ' ');
        let method = words.next().unwrap_or_default();
        let Some(path) = words.next().filter(|path| path.starts_with('/')) else {
            let reply = ask_session(session, request).await;
            let is_error =
                |word: &str| word.strip_prefix('-').is_some_and(|code| code.starts_with(char::is_uppercase));
            return if reply.split(' ').any(is_error) { Err(reply) } else { Ok(reply) };
        };
        let body = words.next().unwrap_or_default().to_owned();
        let response = self.process.http.send(&format!("{method} {path}"), &[], body).await;
        let reply = String::from_utf8_lossy(&response.body).into_owned();
        if response.status.as_u16() >= 400 { Err(reply) } else { Ok(reply) }
    }
}

async fn run_ready_tasks() {
    for _ in 0..ROUNDS {
        tokio::task::yield_now().await;
    }
}

impl fmt::Display for RequestCost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} read, {} in {} allocations", self.read, self.allocated, self.allocations)
    }
}

impl MeteredMachine {
    fn start(&mut self) -> MeteredProcess {
        self.starts += 1;
        let mut settings = self.config.settings();
        settings.timing.scrub_interval = None;
        let reader = SharedReader::default();
        reader.set_image(self.disk.clone());
        let (mailbox, mut envelopes) = driver::mailbox();
        let mut parts = StoreParts::new(mailbox, reader, self.clock.clone(), Arc::new(OneThread));
        parts.policies = settings.policies.clone();
        parts.placement = self.config.placement.clone();
        let placement = self.config.placement_settings();
        let clock = Arc::clone(&self.clock);
        let mut node =
            AssembledNode::open(self.disk.clone(), settings, placement, [self.starts; 32], clock.now())
                .unwrap();
        let mut observer = NotifyingObserver(parts.notifier.clone());
        let turns = tokio::spawn(async move {
            driver::run(&mut node, clock.as_ref(), &mut NoNetwork, &mut envelopes, &mut observer)
                .await
                .unwrap();
        });
        let store = parts.into_store();
        let services = NodeServices::start(store.clone(), &self.config, 1);
        MeteredProcess { http: Arc::new(Bed::over(store)), services, turns }
    }
}

/// Runs blocking work as a task, because allocations are counted for one thread.
struct OneThread;

impl Tasks for OneThread {
    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        tokio::spawn(task);
    }

    fn spawn_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        tokio::spawn(async move { work() });
    }
}

/// The disk of the node, and also its snapshots: in one thread, no reader runs during a turn.
#[derive(Clone, Default)]
struct MeteredDisk(Arc<Mutex<(Memory, DiskUse)>>);

#[derive(Default)]
struct DiskUse {
    read: u64,
    has_written: bool,
}

impl MeteredDisk {
    fn take_use(&self) -> DiskUse {
        std::mem::take(&mut self.lock().1)
    }

    /// Runs `work` without counting its allocations.
    fn access<T>(&self, work: impl FnOnce(&mut Memory, &mut DiskUse) -> T) -> T {
        let (memory, used) = &mut *self.lock();
        let mut result = None;
        allocation_counter::opt_out(|| result = Some(work(memory, used)));
        result.unwrap()
    }

    fn lock(&self) -> MutexGuard<'_, (Memory, DiskUse)> {
        self.0.lock().unwrap()
    }
}

impl Read for MeteredDisk {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.access(|memory, used| {
            let value = memory.get(table, key)?;
            used.read += ACCESS_BYTES + value.as_ref().map_or(0, Vec::len) as u64;
            Ok(value)
        })
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.access(|memory, used| {
            let rows = memory.scan(table, range, limit, reverse)?;
            let bytes: usize = rows.iter().map(|(key, value)| key.len() + value.len()).sum();
            used.read += ACCESS_BYTES + bytes as u64;
            Ok(rows)
        })
    }
}

impl Storage for MeteredDisk {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.access(|memory, used| {
            used.has_written |= !batch.is_empty();
            memory.apply(batch)
        })
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.access(|memory, _| memory.persist())
    }

    fn allows_recounts(&self) -> bool {
        false
    }
}
