//! Runs tasks in one thread on a virtual clock. A seed decides which of the ready tasks comes next.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use async_trait::async_trait;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::driver::{Clock, Tasks};
use crate::model::{Instant, Now, WallTime};

/// The wall-clock time at which every cluster begins.
const START: WallTime = WallTime(1_800_000_000_000);
/// The number of the future that the caller waits for.
const MAIN: u64 = 0;

type BoxedTask = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The tasks and the clock of a cluster. Clones share them.
#[derive(Clone)]
pub(super) struct Executor {
    state: Arc<Mutex<ExecutorState>>,
    /// A set, so that the order in which tasks are woken does not matter.
    ready: Arc<Mutex<BTreeSet<u64>>>,
    /// The node whose wall clock this clone shows.
    node: Option<usize>,
}

struct ExecutorState {
    now: Duration,
    rng: ChaCha8Rng,
    /// Each task with the node whose crash ends it.
    tasks: BTreeMap<u64, (Option<usize>, BoxedTask)>,
    timers: BTreeMap<(Duration, u64), Waker>,
    last_number: u64,
    /// The leads of wall clocks in milliseconds, by node.
    skews: BTreeMap<usize, i64>,
}

impl Executor {
    pub fn new(seed: u64) -> Executor {
        let (rng, tasks, timers) = (ChaCha8Rng::seed_from_u64(seed), BTreeMap::new(), BTreeMap::new());
        let state = ExecutorState {
            now: Duration::ZERO,
            rng,
            tasks,
            timers,
            last_number: MAIN,
            skews: BTreeMap::new(),
        };
        Executor { state: Arc::new(Mutex::new(state)), ready: Arc::default(), node: None }
    }

    /// A clone that shows the wall clock of a node.
    pub fn of_node(&self, node: usize) -> Executor {
        Executor { node: Some(node), ..self.clone() }
    }

    pub fn skew(&self, node: usize, millis: i64) {
        self.state().skews.insert(node, millis);
    }

    pub fn random(&self) -> u64 {
        self.state().rng.random()
    }

    pub fn spawn(&self, node: Option<usize>, task: BoxedTask) {
        let number = self.number();
        self.state().tasks.insert(number, (node, task));
        lock(&self.ready).insert(number);
    }

    /// Drops the tasks of some nodes.
    pub fn end_tasks(&self, is_ended: impl Fn(Option<usize>) -> bool) {
        let tasks = std::mem::take(&mut self.state().tasks);
        let (ended, others): (BTreeMap<_, _>, _) =
            tasks.into_iter().partition(|(_, (node, _))| is_ended(*node));
        self.state().tasks = others;
        // Their timers need the lock.
        drop(ended);
    }

    /// Runs all tasks until `future` is done. `None` if that takes longer than `limit` on the virtual clock.
    pub fn run<T>(&self, future: impl Future<Output = T>, limit: Duration) -> Option<T> {
        // Inside a task of tokio, its channels would stop after a number of operations, until that task yields.
        let mut future = pin!(tokio::task::coop::unconstrained(future));
        let ends = self.state().now.saturating_add(limit);
        lock(&self.ready).insert(MAIN);
        loop {
            let Some(number) = self.next_ready() else {
                self.fire_next_timer(ends)?;
                continue;
            };
            let waker = Waker::from(Arc::new(TaskWaker { number, ready: Arc::clone(&self.ready) }));
            let mut context = Context::from_waker(&waker);
            if number == MAIN {
                if let Poll::Ready(result) = future.as_mut().poll(&mut context) {
                    return Some(result);
                }
                continue;
            }
            let Some((node, mut task)) = self.state().tasks.remove(&number) else { continue };
            if pin!(tokio::task::coop::unconstrained(task.as_mut())).poll(&mut context).is_pending() {
                self.state().tasks.insert(number, (node, task));
            }
        }
    }

    fn next_ready(&self) -> Option<u64> {
        let mut ready = lock(&self.ready);
        let place = self.random().checked_rem(ready.len() as u64)?;
        let number = *ready.iter().nth(place as usize)?;
        ready.take(&number)
    }

    fn fire_next_timer(&self, ends: Duration) -> Option<()> {
        let mut state = self.state();
        let timer = state.timers.first_entry().filter(|timer| timer.key().0 <= ends)?;
        let ((at, _), waker) = timer.remove_entry();
        state.now = state.now.max(at);
        drop(state);
        waker.wake();
        Some(())
    }

    fn number(&self) -> u64 {
        let mut state = self.state();
        state.last_number += 1;
        state.last_number
    }

    fn state(&self) -> MutexGuard<'_, ExecutorState> {
        lock(&self.state)
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("nothing panics while holding it")
}

struct TaskWaker {
    number: u64,
    ready: Arc<Mutex<BTreeSet<u64>>>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        lock(&self.ready).insert(self.number);
    }
}

#[async_trait]
impl Clock for Executor {
    fn now(&self) -> Now {
        let state = self.state();
        let skew = self.node.and_then(|node| state.skews.get(&node).copied()).unwrap_or(0);
        Now { mono: Instant(state.now), wall: WallTime(START.after(state.now).0.saturating_add_signed(skew)) }
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        match deadline {
            Some(deadline) => VirtualTimer { executor: self, key: (deadline.0, self.number()) }.await,
            None => std::future::pending().await,
        }
    }

    /// A disk takes up to a millisecond for each turn, so that a crash can come between a turn and its outputs.
    async fn wait(&self, duration: Duration) {
        let disk = Duration::from_micros(self.random() % 1000);
        self.sleep_until(Some(self.now().mono + duration + disk)).await;
    }
}

struct VirtualTimer<'a> {
    executor: &'a Executor,
    key: (Duration, u64),
}

impl Future for VirtualTimer<'_> {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let mut state = self.executor.state();
        if state.now >= self.key.0 {
            return Poll::Ready(());
        }
        state.timers.insert(self.key, context.waker().clone());
        Poll::Pending
    }
}

impl Drop for VirtualTimer<'_> {
    fn drop(&mut self) {
        self.executor.state().timers.remove(&self.key);
    }
}

/// The tasks of one node.
pub(super) struct NodeTasks {
    pub executor: Executor,
    pub node: usize,
}

impl Tasks for NodeTasks {
    fn spawn(&self, task: BoxedTask) {
        self.executor.spawn(Some(self.node), task);
    }

    /// The work has no owner, so that its caller gets an error after a crash, and no panic.
    fn spawn_blocking(&self, work: Box<dyn FnOnce() + Send>) {
        self.executor.spawn(None, Box::pin(async move { work() }));
    }
}
