//! Runs an actor on the calling thread, and opens it again from its disk after a failure.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, oneshot};

use super::disk_file;
use super::node::Node;
use super::turns::{Links, Served};
use crate::mailbox::RequestEnvelope;
use crate::run::run;
use crate::system_clock::SystemClock;
use crate::transport::Inbox;
use crate::{Actor, Clock, Fatal};

const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(10);
/// A failure after this much time in service counts as the first in a row.
const HEALTHY_AFTER: Duration = Duration::from_secs(60);
/// During a backoff, the supervisor looks this often whether the node should stop.
const LOOK_INTERVAL: Duration = Duration::from_millis(20);

/// The maximum number of restarts in a row, and the function that copies the settings for each.
pub(super) type Restarts<C> = (u32, fn(&C) -> C);

pub(super) struct Supervisor<A: Actor> {
    pub node: Arc<Node>,
    pub inbox: Inbox,
    pub requests: mpsc::Receiver<RequestEnvelope<A::Request, A::Reply>>,
    pub data_dir: PathBuf,
    /// Is told of the first opening.
    pub opened: Option<oneshot::Sender<()>>,
}

impl<A: Actor> Supervisor<A> {
    pub fn run(mut self, config: A::Config, restarts: Option<Restarts<A::Config>>) -> Result<(), Fatal> {
        let Some((restarts_max, copy)) = restarts else { return self.run_once(config, &mut None) };
        let mut in_a_row = 0;
        loop {
            let mut since = None;
            let Err(error) = self.run_once(copy(&config), &mut since) else { return Ok(()) };
            if since.is_some_and(|since| since.elapsed() >= HEALTHY_AFTER) {
                in_a_row = 0;
            }
            if self.opened.is_some() || in_a_row == restarts_max || !self.back_off(in_a_row) {
                return Err(error);
            }
            self.node.warn_unheard(format_args!("the actor has failed, and opens again: {error}"));
            in_a_row += 1;
            self.node.restarts.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Runs one process of the actor. `since` gets the time at which it has opened.
    fn run_once(&mut self, config: A::Config, since: &mut Option<Instant>) -> Result<(), Fatal> {
        let process = AssertUnwindSafe(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
            let (disk, clock) = (disk_file::open(&self.data_dir, self.node.id())?, SystemClock::start());
            let mut served = Served::<A>::open(&self.node, config, disk, clock.now())?;
            *since = Some(Instant::now());
            self.opened.take().map(|opened| opened.send(()));
            let mut links = Links::new(&self.node, &mut self.inbox);
            runtime.block_on(run(&mut served, &clock, &mut links, &mut self.requests)).map(drop)
        });
        catch_unwind(process)
            .unwrap_or_else(|_| Err("the actor panicked".into()))
            .inspect_err(|error| tracing::error!(node = %self.node.id(), event = "actor-failed", "{error}"))
    }

    /// Waits before a restart. Returns `false` if the node should stop instead.
    fn back_off(&mut self, in_a_row: u32) -> bool {
        let (began, wait) =
            (Instant::now(), BACKOFF_MIN.saturating_mul(2_u32.saturating_pow(in_a_row)).min(BACKOFF_MAX));
        tracing::warn!(node = %self.node.id(), event = "actor-restarts", "opening the actor again in {wait:?}");
        while began.elapsed() < wait && !self.requests.is_closed() {
            std::thread::sleep(LOOK_INTERVAL);
        }
        !self.requests.is_closed()
    }
}
