//! A real node without peers, with its store in memory, for the targets that talk to it as a client.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Once};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use redb::backends::InMemoryBackend;
use reknit::internals::api::{App, Info, SharedReader, Tokens};
use reknit::internals::driver::tokio_world::{ClusterCredentials, ClusterIdentity, StorageMetrics};
use reknit::internals::driver::{self, Clock, DurableNotifier, Network};
use reknit::internals::http::server::{ConnectionMetrics, RequestLimits};
use reknit::internals::model::{Address, Instant, NodeId, Now, Policies, Policy, Version, WallTime};
use reknit::internals::node::{Node, Settings};
use reknit::internals::storage::engine::Engine;
use tokio::time::Instant as TokioInstant;
use tokio_util::sync::CancellationToken;

/// The clock of a run.
#[derive(PartialEq, Eq)]
pub enum Time {
    /// Jumps to the next timer whenever all tasks wait.
    Simulated,
    /// For runs that wait for sockets.
    Real,
}

/// Runs `work` and the tasks that it starts.
///
/// # Panics
/// One of the tasks has panicked. The runtime alone would only end that task.
pub fn block_on<T>(time: Time, work: impl Future<Output = T>) -> T {
    static PANICS: AtomicUsize = AtomicUsize::new(0);
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICS.fetch_add(1, Ordering::Relaxed);
            report(panic);
        }));
    });
    let before = PANICS.load(Ordering::Relaxed);
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().start_paused(time == Time::Simulated).build().expect("a runtime");
    let result = runtime.block_on(work);
    drop(runtime);
    assert_eq!(PANICS.load(Ordering::Relaxed), before, "a task of the node has panicked");
    result
}

/// Starts a node with an empty store. The prefixes `s/`, `h/` and `c/` have the policies `siblings`, `history` and `counter`.
pub fn app() -> App {
    let engine = Engine::open_with(InMemoryBackend::new()).expect("a new store");
    let id = NodeId::new("node1").expect("a word is a node id");
    let address = Address::new("127.0.0.1:9").expect("an address");
    let clock = Arc::new(FuzzClock(TokioInstant::now()));
    let reader = SharedReader::new(engine.reader());
    let history = Policy::History(Default::default());
    let rules = [("s/", Policy::Siblings), ("h/", history), ("c/", Policy::Counter)];
    let policies = Policies::new(rules.map(|(prefix, policy)| (prefix.into(), policy))).expect("valid rules");
    let mut settings = Settings::new(id.clone(), address, Vec::new());
    settings.policies = policies.clone();
    let node = Node::open(engine, settings, [7; 32], clock.now());
    let mut node = node.expect("a store in memory does not break");
    let (mailbox, mut envelopes) = driver::mailbox();
    let ticking = Arc::clone(&clock);
    tokio::spawn(async move {
        driver::run(&mut node, ticking.as_ref(), &mut NoNetwork, &mut envelopes, &mut ()).await.map(drop)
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
            policies,
            majority_prefixes: Default::default(),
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
