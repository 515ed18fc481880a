//! Starts the thread of the loop, and a thread for each storage flush. A slow disk therefore never blocks a socket.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use super::kernel_clock::KernelClock;
use crate::model::TimeBase;
use reknit_actor::parts::ReplyBatch;
use reknit_actor::parts::transport::{PeerCounter, send};
use tokio::runtime::RuntimeFlavor;
use tokio::sync::{mpsc, oneshot};

use super::network::TcpNetwork;
use super::peer_context::PeerContext;
use super::{SystemClock, pulse};
use crate::driver::ballast::{self, Ballast};
use crate::driver::storage_metrics::StorageMetrics;
use crate::driver::{Clock, DurableNotifier, LoopEnd, RequestEnvelope, TurnObserver, run};
use crate::model::{Address, NodeId, Now, Reply};
use crate::node::{Output, Pulse, StateMachine};
use crate::protocol::link::Notary;
use crate::protocol::wire::codec::WireError;
use crate::storage::StorageError;
use crate::storage::engine::{Engine, FlushRunner, FreeSpace, LOG_FILES, STORE_FILE};

/// Minimum time between two attempts to reopen a node after a disk failure. A second failure within this time
/// ends the loop.
pub const REOPEN_INTERVAL: Duration = Duration::from_secs(60);

/// First and maximum wait between two checks whether a full disk has space again.
pub const DISK_RETRY_PAUSE: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(60));

/// The reason why the loop failed. The process should then end.
#[derive(Debug, thiserror::Error)]
pub enum LoopFailure {
    /// The disk failed again after the node was reopened.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The system provides no thread or no runtime.
    #[error("cannot start the thread of the loop: {0}")]
    Start(std::io::Error),
    /// The thread of the loop panicked because of a bug. The panic message is on standard error.
    #[error("the thread of the loop panicked")]
    Panicked,
}

/// A running loop.
#[derive(Debug)]
pub struct LoopThread {
    ended: oneshot::Receiver<Result<LoopEnd, LoopFailure>>,
}

impl LoopThread {
    /// Waits until the loop has ended and the disk is closed. Cancel safe. Do not call it again after it has
    /// returned.
    ///
    /// # Errors
    /// Fails if the loop failed.
    pub async fn ended(&mut self) -> Result<LoopEnd, LoopFailure> {
        (&mut self.ended).await.unwrap_or(Err(LoopFailure::Panicked))
    }
}

/// Runs a node on its own thread.
///
/// If the disk fails, the node is dropped and `reopen` creates the next one, at most once per [`REOPEN_INTERVAL`].
/// Running requests get no reply, because their outcome is unknown. If the disk is full, restarts the node in
/// disk-full mode, as often as necessary.
///
/// # Errors
/// Fails if the system provides no thread or no runtime.
pub fn spawn_loop<N: StateMachine + Send + 'static>(
    node: N,
    clock: SystemClock,
    network: TcpNetwork,
    mailbox: mpsc::Receiver<RequestEnvelope>,
    notifier: DurableNotifier,
    reopen: impl FnMut() -> Result<N, StorageError> + Send + 'static,
) -> Result<LoopThread, LoopFailure> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().map_err(LoopFailure::Start)?;
    let (tell, ended) = oneshot::channel();
    let name = format!("loop {}", node.id());
    let body = move || {
        let result = runtime.block_on(run_reopening(node, clock, network, mailbox, notifier, reopen));
        // The receiver may have been dropped.
        let _ = tell.send(result.map_err(LoopFailure::Storage));
    };
    thread::Builder::new().name(name).spawn(body).map_err(LoopFailure::Start)?;
    Ok(LoopThread { ended })
}

/// Gives an engine the threads, the clock and the free space of this host. `data_dir` contains its files.
pub fn connect_engine(engine: &mut Engine, data_dir: PathBuf, clock: SystemClock, metrics: &StorageMetrics) {
    let ballast = Ballast::of(&data_dir);
    let free_bytes = free_space(&data_dir, &["."]);
    let renew_ballast = move || ballast.as_ref().is_none_or(|ballast| ballast.renew(free_bytes()));
    if !renew_ballast() {
        engine.await_free_bytes(ballast::FREE_BYTES_MIN);
    }
    let mut run_flush = flush_runner();
    engine.set_flush_runner(Box::new(move |flush| {
        renew_ballast();
        run_flush(flush);
    }));
    engine.set_free_space(free_space(&data_dir, &[STORE_FILE]));
    engine.set_log_space(free_space(&data_dir, &LOG_FILES));
    engine.keep_room();
    engine.set_flush_clock(Box::new(move || clock.now().mono.0));
    engine.set_times_observer(metrics.observer());
}

/// Runs each flush on a thread of its own, so that turns do not wait for it.
fn flush_runner() -> FlushRunner {
    Box::new(|flush| {
        let spawned = thread::Builder::new().name("flush".into()).spawn(move || flush.run());
        if let Err(error) = spawned {
            // The engine notices that the flush was dropped.
            tracing::error!(event = "flush-not-started", "cannot start a thread: {error}");
        }
    })
}

/// Tells the least free space on the volumes of these files. A link or a mount may put each on another volume than its directory.
/// The space counts as unlimited if the file system reports no size.
fn free_space(directory: &Path, names: &[&str]) -> FreeSpace {
    let files: Vec<PathBuf> = names.iter().map(|name| directory.join(name)).collect();
    Arc::new(move || {
        let volumes = files.iter().filter_map(|file| rustix::fs::statvfs(file).ok());
        let sized = volumes.filter(|volume| volume.f_blocks > 0);
        sized.map(|volume| volume.f_bavail.saturating_mul(volume.f_frsize)).min().unwrap_or(u64::MAX)
    })
}

async fn run_reopening<N: StateMachine>(
    node: N,
    clock: SystemClock,
    mut network: TcpNetwork,
    mut mailbox: mpsc::Receiver<RequestEnvelope>,
    notifier: DurableNotifier,
    mut reopen: impl FnMut() -> Result<N, StorageError>,
) -> Result<LoopEnd, StorageError> {
    let mut observer = TurnReporter {
        peers: network.context().clone(),
        notifier,
        pulses: None,
        kernel_clock: KernelClock::default(),
    };
    let mut reopened: Option<Instant> = None;
    let mut node = Some(node);
    let mut full_disk: Option<FullDisk> = None;
    loop {
        let mut running = match node.take() {
            Some(node) => node,
            None => match reopen() {
                Err(StorageError::Full(reason)) => {
                    let pause = FullDisk::record(&mut full_disk);
                    tracing::warn!(event = "disk-full", "{reason}; trying again in {} s", pause.as_secs());
                    thread::sleep(pause);
                    continue;
                }
                other => other?,
            },
        };
        if let Some(full_disk) = &mut full_disk
            && std::mem::take(&mut full_disk.is_new)
        {
            let now = clock.now();
            running.start_disk_full(now, now.mono + full_disk.pause);
        }
        observer.start_pulse(&running);
        let result = run(&mut running, &clock, &mut network, &mut mailbox, &mut observer).await;
        let error = match result {
            Ok(ended) => return Ok(ended),
            Err(error) => error,
        };
        let id = running.id().clone();
        // Close the disk before opening it again.
        drop(running);
        if let StorageError::Full(reason) = &error {
            FullDisk::record(&mut full_disk);
            tracing::warn!(node = %id, event = "disk-full", "{reason}; restarting the node in disk-full mode");
            continue;
        }
        if reopened.is_some_and(|at| at.elapsed() < REOPEN_INTERVAL) {
            return Err(error);
        }
        tracing::error!(node = %id, event = "disk-failed", "{error}; restarting the node from its disk");
        reopened = Some(Instant::now());
    }
}

/// The state of a full disk.
struct FullDisk {
    at: Instant,
    /// The wait before the next check for free space.
    pause: Duration,
    /// Whether the next node must still be started in disk-full mode.
    is_new: bool,
}

impl FullDisk {
    /// Records that the disk is full. The wait doubles if the last check was recent.
    fn record(full_disk: &mut Option<FullDisk>) -> Duration {
        let (first, most) = DISK_RETRY_PAUSE;
        let pause = match full_disk {
            Some(before) if before.at.elapsed() < before.pause * 4 => (before.pause * 2).min(most),
            _ => first,
        };
        *full_disk = Some(FullDisk { at: Instant::now(), pause, is_new: true });
        pause
    }
}

/// Counts invalid frames, reports durable turns, and passes the pulse on.
struct TurnReporter {
    peers: Arc<PeerContext>,
    notifier: DurableNotifier,
    pulses: Option<std::sync::mpsc::Sender<Pulse>>,
    kernel_clock: KernelClock,
}

impl TurnReporter {
    /// Watches the work of a node that has just been opened.
    fn start_pulse(&mut self, node: &impl StateMachine) {
        let Some(budget) = node.budget() else { return };
        let peers = Arc::clone(&self.peers);
        // A full queue has frames enough for the peer.
        let spawned = pulse::spawn(Arc::clone(budget), move |to, frame| _ = send(&peers, to, frame));
        self.pulses = spawned
            .inspect_err(|error| {
                tracing::error!(event = "pulse-not-started", "cannot start a thread: {error}")
            })
            .ok();
    }
}

impl TurnObserver for TurnReporter {
    fn is_clock_synchronized(&mut self, now: crate::model::Instant) -> bool {
        self.kernel_clock.is_synchronized(now)
    }

    fn set_time_base(&mut self, base: TimeBase) {
        self.notifier.set_time_base(base);
    }

    fn set_revocations(&mut self, revocations: &crate::model::Revocations) {
        self.peers.tls.iter().for_each(|tls| tls.revocations().set(revocations));
    }

    fn set_pulse(&mut self, pulse: Pulse) {
        if let Some(pulses) = &self.pulses {
            // The thread ends only with this sender.
            let _ = pulses.send(pulse);
        }
    }

    fn before_outputs(&mut self, now: Now, outputs: &[Output]) -> Option<usize> {
        self.notifier.turn_persisted(now, outputs);
        None
    }

    fn deliver(&mut self, replies: ReplyBatch<Reply>) {
        let runtime = &self.peers.transport.runtime;
        // A runtime without threads of its own may rest while the embedding program waits for a reply.
        if replies.count() > 1 && runtime.runtime_flavor() == RuntimeFlavor::MultiThread {
            runtime.spawn(async { replies.deliver() });
        } else {
            replies.deliver();
        }
    }

    fn queue_full(&mut self, to: &Address) {
        self.peers.report_full_queue(to);
    }

    fn notary(&mut self) -> Option<Box<dyn Notary>> {
        Some(Box::new(self.peers.tls.clone()?))
    }

    fn invalid_frame(&mut self, _from: &NodeId, _error: &WireError) {
        self.peers.transport.counters.one(PeerCounter::Malformed);
    }
}

#[cfg(test)]
#[path = "thread_tests.rs"]
mod tests;
