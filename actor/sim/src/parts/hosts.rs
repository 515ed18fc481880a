//! Machines on madsim, on which the real loop of the runtime runs with simulated tasks, time and sockets.
//!
//! Each run has its own thread, one madsim node per machine, and one more for the network.

mod network;

use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use madsim::runtime::{Handle, Runtime};
use madsim::time::TimeHandle;
use reknit_actor::{Address, Clock, Instant, NodeId, Now};

use super::links::FrameCopy;
use super::panics::catch_panic;

pub use madsim::task::spawn;
pub use network::{NodeNetwork, SimNetwork};

/// The links and clocks of a run. Clones share them. `at` is true time.
pub trait Surroundings: Clone + Send + Sync + 'static {
    /// Maximum size of a frame.
    const FRAME_BYTES_MAX: usize;

    /// The receiver of a frame and the copies that travel to it. `None` if no machine has the address.
    fn transmit(
        &self,
        at: Duration,
        from: usize,
        to: &Address,
        frame: Bytes,
    ) -> Option<(usize, [Option<FrameCopy>; 2])>;

    /// Whether a frame at the end of its way reaches its receiver.
    fn arrives(&self, from: usize, to: usize) -> bool;

    /// The time that the clocks of a machine show.
    fn now(&self, node: usize, at: Duration) -> Now;

    /// The true time at which the monotonic clock of a machine shows `mono`.
    fn when(&self, node: usize, mono: Instant) -> Duration;
}

/// Runs `main` in simulated time, and passes on its panic.
pub fn simulate<T: Send + 'static>(seed: u64, main: impl AsyncFnOnce() -> T + Send + 'static) -> T {
    // madsim keeps random state per thread. In a new thread, it does not depend on earlier runs.
    let run = std::thread::Builder::new().name("run".to_owned()).spawn(move || {
        let mut config = madsim::Config::default();
        // The links draw the delays. The module `network` subtracts the 2 ms that madsim adds.
        config.net.send_latency = Duration::ZERO..Duration::from_nanos(1);
        Runtime::with_seed_and_config(seed, config).block_on(main())
    });
    run.expect("cannot start a thread").join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// The true time since the run began.
pub fn now() -> Duration {
    TimeHandle::current().elapsed()
}

/// Waits until this true time.
pub async fn sleep_until(at: Duration) {
    sleep(at.saturating_sub(now())).await;
}

async fn sleep(duration: Duration) {
    if !duration.is_zero() {
        madsim::time::sleep(duration).await;
    }
}

/// Waits for `work`. Returns an error with the panic's message if it panics.
pub async fn until_panic<T>(mut work: Pin<&mut impl Future<Output = T>>) -> Result<T, String> {
    std::future::poll_fn(|context| match catch_panic(|| work.as_mut().poll(context)) {
        Ok(Poll::Pending) => Poll::Pending,
        Ok(Poll::Ready(value)) => Poll::Ready(Ok(value)),
        Err(panic) => Poll::Ready(Err(panic)),
    })
    .await
}

/// The machines of a run.
pub struct Hosts<W> {
    madsim: Handle,
    ids: Vec<madsim::task::NodeId>,
    network: SimNetwork<W>,
}

impl<W: Surroundings> Hosts<W> {
    /// One machine for each name, without a process.
    pub async fn new(world: W, names: Arc<[NodeId]>) -> Self {
        let madsim = Handle::current();
        let ids =
            (0..names.len()).map(|node| madsim.create_node().ip(network::ip(node)).build().id()).collect();
        let network = SimNetwork::new(&madsim, world, names).await;
        Hosts { madsim, ids, network }
    }

    /// The network to which processes connect.
    pub fn network(&self) -> SimNetwork<W> {
        self.network.clone()
    }

    /// Starts the process of a machine. Its other tasks end with it.
    pub fn start(&self, node: usize, process: impl Future<Output = ()> + Send + 'static) {
        let id = self.ids[node];
        self.madsim.restart(id);
        drop(self.madsim.get_node(id).expect("every machine has a host").spawn(async move {
            process.await;
            Handle::current().kill(id);
        }));
    }

    /// Ends all tasks of a machine.
    pub fn kill(&self, node: usize) {
        self.madsim.kill(self.ids[node]);
    }

    /// Suspends all tasks of a machine.
    pub fn pause(&self, node: usize) {
        self.madsim.pause(self.ids[node]);
    }

    /// Lets suspended tasks go on.
    pub fn resume(&self, node: usize) {
        self.madsim.resume(self.ids[node]);
    }

    /// Ends all tasks, which releases everything that they hold.
    pub async fn end(self) {
        self.ids.iter().for_each(|id| self.madsim.kill(*id));
        self.network.end(&self.madsim);
        drop(self);
        sleep(Duration::from_millis(1)).await;
    }
}

/// The clocks of one machine, driven by madsim's time.
pub struct NodeClock<W> {
    pub world: W,
    pub node: usize,
}

#[async_trait]
impl<W: Surroundings> Clock for NodeClock<W> {
    fn now(&self) -> Now {
        self.world.now(self.node, now())
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        let Some(deadline) = deadline else { return std::future::pending().await };
        sleep_until(self.world.when(self.node, deadline)).await;
    }

    async fn wait(&self, duration: Duration) {
        sleep(duration).await;
    }
}
