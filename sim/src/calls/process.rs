//! The store of one process, with its clock and its tasks. They run in rounds, in which virtual time stands still.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use async_trait::async_trait;
use reknit::Store;
use reknit::internals::assembly::NodeServices;
use reknit::internals::config::Config;
use reknit::internals::driver::{self, Clock, DurableNotifier, RequestEnvelope, Tasks};
use reknit::internals::model::{Instant, Now};
use reknit::internals::store::{SharedReader, StoreParts};
use tokio::sync::mpsc;

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The store of a running node. Dropping it ends all its tasks, as a crash does.
pub(crate) struct StoreProcess {
    pub store: Store,
    pub services: NodeServices,
    pub reader: SharedReader,
    pub notifier: DurableNotifier,
    pub runtime: Arc<RoundRuntime>,
    envelopes: mpsc::Receiver<RequestEnvelope>,
    tasks: Vec<Task>,
}

/// The clock, the tasks and the threads that a store sees.
#[derive(Default)]
pub(crate) struct RoundRuntime {
    state: Mutex<RoundState>,
    is_woken: AtomicBool,
}

#[derive(Default)]
struct RoundState {
    now: Now,
    /// The earliest time for which a task sleeps.
    deadline: Option<Instant>,
    spawned: Vec<Task>,
    /// Runs in the next round, so that the node can write between two pages of a scan.
    blocking: Vec<Box<dyn FnOnce() + Send>>,
}

impl StoreProcess {
    pub fn new(config: &Config, seed: u64) -> StoreProcess {
        let ((mailbox, envelopes), reader) = (driver::mailbox(), SharedReader::default());
        let runtime = Arc::new(RoundRuntime::default());
        let mut parts = StoreParts::new(mailbox, reader.clone(), runtime.clone(), runtime.clone());
        (parts.policies, parts.placement) = (config.policies.clone(), config.placement.clone());
        parts.majority_prefixes = config.settings().majority_prefixes;
        let (notifier, store) = (parts.notifier.clone(), parts.into_store());
        let services = NodeServices::start(store.clone(), config, seed);
        StoreProcess { store, services, reader, notifier, runtime, envelopes, tasks: Vec::new() }
    }

    /// Whether a task waits for its first round.
    pub fn is_new(&self) -> bool {
        !self.runtime.state().spawned.is_empty()
    }

    /// Whether a round would do anything.
    pub fn is_due(&self, now: Now) -> bool {
        let state = self.runtime.state();
        let has_work = !state.blocking.is_empty() || state.deadline.is_some_and(|at| at <= now.mono);
        has_work || self.runtime.is_woken.load(Ordering::Relaxed) && !self.tasks.is_empty()
    }

    /// Runs all tasks until they wait. Returns their requests to the node.
    pub fn run_round(&mut self, now: Now) -> Vec<RequestEnvelope> {
        self.runtime.state().now = now;
        let blocking = std::mem::take(&mut self.runtime.state().blocking);
        blocking.into_iter().for_each(|work| work());
        let waker = Waker::from(self.runtime.clone());
        let mut context = Context::from_waker(&waker);
        waker.wake_by_ref();
        while self.runtime.is_woken.swap(false, Ordering::Relaxed) {
            self.tasks.append(&mut self.runtime.state().spawned);
            self.runtime.state().deadline = None;
            self.tasks.retain_mut(|task| task.as_mut().poll(&mut context).is_pending());
        }
        std::iter::from_fn(|| self.envelopes.try_recv().ok()).collect()
    }
}

impl Drop for StoreProcess {
    fn drop(&mut self) {
        // Work that has not begun refers to the store, which refers to the runtime.
        let state = std::mem::take(&mut *self.runtime.state());
        drop(state);
    }
}

impl RoundRuntime {
    /// Waits for this time.
    pub async fn sleep(&self, time: Duration) {
        self.sleep_until(Some(self.now().mono + time)).await;
    }

    /// Waits for `work`, or returns `None` after this time.
    pub async fn within<T>(&self, time: Duration, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            result = work => Some(result),
            () = self.sleep(time) => None,
        }
    }

    fn state(&self) -> MutexGuard<'_, RoundState> {
        self.state.lock().expect("no panic with the lock held")
    }
}

impl Wake for RoundRuntime {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Relaxed);
    }
}

#[async_trait]
impl Clock for RoundRuntime {
    fn now(&self) -> Now {
        self.state().now
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        let Some(deadline) = deadline else { return std::future::pending().await };
        // Each round polls all tasks, so a timer needs no waker.
        let poll = |_: &mut Context<'_>| {
            let mut state = self.state();
            if deadline <= state.now.mono {
                return Poll::Ready(());
            }
            state.deadline = Some(state.deadline.map_or(deadline, |earliest| earliest.min(deadline)));
            Poll::Pending
        };
        std::future::poll_fn(poll).await;
    }

    async fn wait(&self, duration: Duration) {
        self.sleep(duration).await;
    }
}

impl Tasks for RoundRuntime {
    fn spawn(&self, task: Task) {
        self.state().spawned.push(task);
        self.is_woken.store(true, Ordering::Relaxed);
    }

    fn spawn_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        self.state().blocking.push(work);
    }
}
