//! One node of a test cluster: its disk, and the process that runs on it.

use std::sync::Arc;

use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};

use super::executor::{Executor, NodeTasks};
use super::network::{VirtualLinks, VirtualSocket};
use crate::assembly::{AssembledNode, NodeServices};
use crate::config::Config;
use crate::driver::{self, Clock, DurableNotifier, TurnObserver};
use crate::model::Now;
use crate::model::TimeBase;
use crate::node::{Output, Settings, StateMachine};
use crate::storage::StorageError;
use crate::storage::engine::Engine;
use crate::store::{SharedReader, Store, StoreParts};

/// A node, which runs or has crashed.
pub(super) struct TestMachine {
    pub settings: Settings,
    pub config: Config,
    pub disk: MemoryFile,
    /// The store of its last process. It is closed after a crash.
    pub store: Option<Store>,
    pub is_running: bool,
}

impl TestMachine {
    /// Starts a process on the disk.
    pub fn start(
        &mut self,
        node: usize,
        executor: &Executor,
        links: &VirtualLinks,
    ) -> Result<(), StorageError> {
        let engine = Engine::open_with(self.disk.clone())?;
        let (mailbox, envelopes) = driver::mailbox();
        let tasks = Arc::new(NodeTasks { executor: executor.clone(), node });
        let mut parts =
            StoreParts::new(mailbox, SharedReader::new(engine.reader()), Arc::new(executor.clone()), tasks);
        parts.policies = self.settings.policies.clone();
        parts.majority_prefixes = self.settings.majority_prefixes.clone();
        parts.placement = self.config.placement.clone();
        let socket = links.connect(executor, node, self.settings.id.clone(), self.settings.address.clone());
        let process =
            TestProcess { clock: executor.clone(), socket, envelopes, notifier: parts.notifier.clone() };
        let (settings, rng) = (self.settings.clone(), std::array::from_fn(|_| executor.random() as u8));
        let opened =
            AssembledNode::open(engine, settings, self.config.placement_settings(), rng, executor.now())?;
        executor.spawn(Some(node), Box::pin(process.run(opened)));
        let store = parts.into_store();
        NodeServices::start(store.clone(), &self.config, rng[0].into());
        (self.store, self.is_running) = (Some(store), true);
        Ok(())
    }
}

struct TestProcess {
    clock: Executor,
    socket: VirtualSocket,
    envelopes: tokio::sync::mpsc::Receiver<driver::RequestEnvelope>,
    notifier: DurableNotifier,
}

impl TestProcess {
    async fn run(mut self, mut node: impl StateMachine) {
        let observer = &mut DurableTurns(self.notifier);
        let ended = driver::run(&mut node, &self.clock, &mut self.socket, &mut self.envelopes, observer);
        ended.await.expect("a disk in memory does not fail");
    }
}

/// Wakes watches after each durable turn.
struct DurableTurns(DurableNotifier);

impl TurnObserver for DurableTurns {
    fn set_time_base(&mut self, base: TimeBase) {
        self.0.set_time_base(base);
    }

    fn before_outputs(&mut self, now: Now, outputs: &[Output]) -> Option<usize> {
        self.0.turn_persisted(now, outputs);
        None
    }
}

/// A file in memory that outlives its process.
#[derive(Clone, Debug, Default)]
pub(super) struct MemoryFile(Arc<InMemoryBackend>);

impl StorageBackend for MemoryFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.0.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let end = offset + data.len() as u64;
        if end > self.0.len()? {
            self.0.set_len(end)?;
        }
        self.0.write(offset, data)
    }
}
