//! The driver runs a node: it connects the pure core to clocks, sockets and clients. All other async code is in
//! the modules after it.
#![allow(clippy::disallowed_methods, reason = "this layer is where clocks, tasks and threads are allowed")]

#[cfg(test)]
mod failing_disk;
mod run;
#[cfg(feature = "server")]
mod ballast;
#[cfg(feature = "server")]
mod process;
#[cfg(feature = "server")]
mod storage_metrics;
#[cfg(feature = "server")]
pub mod tokio_world;

use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use crate::model::TimeBase;
use reknit_actor::parts;
use tokio::sync::{mpsc, watch};

use crate::model::{Now, Reply, Request, WallTime};
use crate::node::{Event, Output};
pub use reknit_actor::parts::{LoopEnd, MAILBOX_MAX};
pub use reknit_actor::{Clock, Network, NoAnswer};
pub use run::{TurnObserver, run};

/// Runs work beside the loop.
pub trait Tasks: Send + Sync {
    /// Runs a task to its end, even if nobody waits for it.
    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>);

    /// Runs work that blocks, so that it delays no task.
    fn spawn_blocking(&self, work: Box<dyn FnOnce() + Send>);
}

/// A client's request, on its way to the loop.
pub type RequestEnvelope = parts::RequestEnvelope<Request, Reply>;
/// Sends requests to the loop. Cheap to clone.
pub type Mailbox = parts::Mailbox<Request, Reply>;
/// The reply to a request that the node has received.
pub type PendingReply = parts::PendingReply<Reply>;

/// Creates a mailbox: the end for clients, and the end for the loop.
pub fn mailbox() -> (Mailbox, mpsc::Receiver<RequestEnvelope>) {
    parts::mailbox()
}

/// Maximum number of events that are kept for clients.
pub const EVENTS_KEPT_MAX: usize = 1024;

/// Wakes readers after each durable turn, and keeps the time and the latest events of the node. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct DurableNotifier {
    turns: watch::Sender<u64>,
    events: watch::Sender<()>,
    kept: Arc<Mutex<Kept>>,
    /// The [`TimeBase`] of the node, or 0.
    time_base: Arc<AtomicU64>,
}

/// An event with the time at which the node reported it.
#[derive(Clone, Debug)]
pub struct ReportedEvent {
    /// The time by the node's wall clock.
    pub at: WallTime,
    /// The event.
    pub event: Event,
}

/// The events after a given number.
#[derive(Clone, Debug, Default)]
pub struct EventPage {
    /// Numbered events in order. The first event after a start has the number 1.
    pub events: Vec<(u64, ReportedEvent)>,
    /// The number of the last event in the list, or of the latest event if the list is empty.
    pub next: u64,
    /// The number of requested events that are no longer kept.
    pub missed: u64,
}

#[derive(Debug, Default)]
struct Kept {
    last: u64,
    events: VecDeque<ReportedEvent>,
}

impl Kept {
    fn add(&mut self, event: ReportedEvent) {
        self.last += 1;
        self.events.push_back(event);
        if self.events.len() > EVENTS_KEPT_MAX {
            self.events.pop_front();
        }
    }
}

impl DurableNotifier {
    /// Reports a durable turn and its outputs.
    pub fn turn_persisted(&self, now: Now, outputs: &[Output]) {
        let events = outputs.iter().filter_map(|output| match output {
            Output::Event(event) => Some(ReportedEvent { at: now.wall, event: event.clone() }),
            Output::Send { .. } | Output::Reply { .. } | Output::Stop => None,
        });
        for event in events {
            self.add(event);
        }
        self.turns.send_modify(|turns| *turns += 1);
    }

    /// The node's time has this base from now on.
    pub fn set_time_base(&self, base: TimeBase) {
        self.time_base.store(base.0.map_or(0, NonZeroU64::get), Ordering::Relaxed);
    }

    /// The time of the node when the machine's clocks show this.
    pub fn time_at(&self, clock: Now) -> Now {
        TimeBase(NonZeroU64::new(self.time_base.load(Ordering::Relaxed))).time_at(clock)
    }

    /// Reports an event that does not come from the node itself, such as a refused connection.
    pub fn report(&self, now: Now, event: Event) {
        self.add(ReportedEvent { at: self.time_at(now).wall, event });
    }

    fn add(&self, event: ReportedEvent) {
        self.kept().add(event);
        self.events.send_replace(());
    }

    /// Returns a channel that changes after each event.
    pub(crate) fn listen_to_events(&self) -> watch::Receiver<()> {
        self.events.subscribe()
    }

    /// Returns a channel that changes after each durable turn.
    pub fn listen(&self) -> watch::Receiver<u64> {
        self.turns.subscribe()
    }

    /// Returns at most `limit` events after number `since`.
    ///
    /// If `since` is greater than every existing number, it was issued before the last restart. All kept events are
    /// returned then.
    pub fn events_after(&self, since: u64, limit: usize) -> EventPage {
        let kept = self.kept();
        if limit == 0 {
            return EventPage { next: kept.last, ..EventPage::default() };
        }
        let first = kept.last - kept.events.len() as u64;
        let since = if since > kept.last { 0 } else { since };
        let from = since.max(first);
        let events = (from + 1..).zip(kept.events.range((from - first) as usize..).cloned()).take(limit);
        let events: Vec<(u64, ReportedEvent)> = events.collect();
        EventPage { next: events.last().map_or(from, |(id, _)| *id), missed: from - since, events }
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().expect("nobody panics with the lock")
    }
}
