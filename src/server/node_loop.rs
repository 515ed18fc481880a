//! Opens the disk and the node on it, and starts the thread of its loop.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::{Notify, mpsc};

use super::error::ServerError;
use super::progress::{LoopProgress, LoopWork};
use super::repair;
use crate::assembly::AssembledNode;
use crate::config::Config;
use crate::driver::tokio_world::{
    Ballast, ClusterIdentity, LoopThread, StorageMetrics, SystemClock, TcpNetwork, connect_engine, spawn_loop,
};
use crate::driver::{Clock, DurableNotifier, RequestEnvelope};
use crate::node::{Settings, StateMachine};
use crate::protocol::link::Linking;
use crate::storage::StorageError;
use crate::storage::engine::Engine;
use crate::storage::format1::converted_state;
use crate::store::SharedReader;

/// Maximum number of attempts to reopen a disk while its last readers still use it.
const LOCKED_RETRIES: u32 = 50;
/// Pause between two such attempts.
const LOCKED_PAUSE: Duration = Duration::from_millis(100);

/// Parts from which the loop of a node is built.
pub(super) struct LoopParts {
    pub cluster: ClusterIdentity,
    pub reader: SharedReader,
    pub metrics: StorageMetrics,
    pub clock: SystemClock,
    pub network: TcpNetwork,
    pub envelopes: mpsc::Receiver<RequestEnvelope>,
    /// Are notified whenever the node has been opened.
    pub opened: Vec<Arc<Notify>>,
    pub progress: LoopProgress,
}

impl LoopParts {
    /// Opens the disk and the node on it, and starts the loop. After a disk failure, both are opened again. Also returns the
    /// configuration with the rules of this run.
    pub fn start(
        self,
        config: &Config,
        notifier: DurableNotifier,
    ) -> Result<(LoopThread, Config), ServerError> {
        let LoopParts { cluster, reader, metrics, clock, network, envelopes, opened, progress } = self;
        let step = format!("open the data in {}", config.data_dir.display());
        let (config, ballast) = (config.clone(), Ballast::of(&config.data_dir));
        let has_met_damage = Arc::<AtomicBool>::default();
        let (damage_flag, settings, closed) = (has_met_damage.clone(), config.clone(), reader.clone());
        // The store and the services keep their rules, so a node that is opened again does, too.
        let of_run = Arc::<OnceLock<Config>>::default();
        let chosen = of_run.clone();
        let try_open = move |retries| {
            let mut engine = open_engine(&config.data_dir, config.memory, retries)?;
            config.check_may_start_on(&engine)?;
            engine.report_damage_to(damage_flag.clone());
            connect_engine(&mut engine, config.data_dir.clone(), clock, &metrics);
            if let Some(state) = converted_state(&engine)? {
                cluster.set_converted(state, &config.cluster_secrets().unwrap_or_default());
            }
            let config = chosen.get().cloned().map_or_else(|| config.for_start_on(&engine), Ok)?;
            let disk = engine.reader();
            let linking = if config.metered { Linking::Metered } else { Linking::Piped };
            let settings =
                Settings { linking, cluster_secret: cluster.get().key.to_vec(), ..config.settings() };
            let node =
                AssembledNode::open(engine, settings, config.placement_settings(), rng(), clock.now())?;
            chosen.get_or_init(|| config);
            reader.set(Some(disk));
            opened.iter().for_each(|listener| listener.notify_one());
            Ok(node)
        };
        let open_with_room = move |retries| match try_open(retries) {
            Err(StorageError::Full(_)) if ballast.as_ref().is_some_and(Ballast::release) => try_open(retries),
            opened => opened,
        };
        let open_repaired = move |retries| {
            closed.set(None);
            // The damaged page may be one that a start does not read.
            if has_met_damage.load(Ordering::SeqCst) {
                repair::repair_after_run(&settings)?;
            }
            let opened = repair::open_repairing(&settings, || open_with_room(retries));
            has_met_damage.store(false, Ordering::SeqCst);
            opened
        };
        let open_node = move |retries| {
            progress.set(LoopWork::Opening);
            let result = open_repaired(retries);
            match &result {
                Ok(node) => progress.set(LoopWork::Running(node.budget().cloned().unwrap_or_default())),
                Err(StorageError::Full(_)) => progress.set(LoopWork::AwaitingRoom),
                Err(_) => {}
            }
            result
        };
        let node = open_node(0).map_err(|error: StorageError| ServerError::start(&step, error))?;
        let reopen = move || open_node(LOCKED_RETRIES);
        let running =
            spawn_loop(node, clock, network, envelopes, notifier, reopen).map_err(ServerError::of_loop)?;
        Ok((running, of_run.get().expect("the node is open").clone()))
    }
}

/// Opens the disk, with retries while a reader still uses it. The store was created before the identity of the cluster.
fn open_engine(data_dir: &Path, memory: usize, retries: u32) -> Result<Engine, StorageError> {
    Engine::check_exists(data_dir)?;
    for _ in 0..retries {
        match Engine::open_within(data_dir, memory) {
            Err(StorageError::Locked) => std::thread::sleep(LOCKED_PAUSE),
            other => return other,
        }
    }
    Engine::open_within(data_dir, memory)
}

/// Random bytes from the operating system.
pub(crate) fn rng() -> [u8; 32] {
    let mut rng = [0; 32];
    getrandom::fill(&mut rng).expect("the operating system provides random bytes");
    rng
}
