//! The timers of a node. Those of an idle replica do not run: it is *dormant* until its next input.

use super::{Node, Settings};
use crate::model::{Instant, Now};
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    /// The time of the next [`Input::Tick`](super::Input::Tick), if no other input comes first.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let wakeups = [
            self.cx.membership.next_wakeup(),
            self.pulls.next_wakeup(),
            Some(self.sessions.next_wakeup()),
            self.next_scrub,
            self.collector.next_wakeup(),
            self.retirement.next_wakeup(),
            self.next_deadline(),
        ];
        wakeups.into_iter().flatten().min()
    }

    /// The next timer of the state machines that have none while they are idle.
    fn next_deadline(&self) -> Option<Instant> {
        let wakeups = [
            self.handshakes.next_wakeup(),
            self.reads.next_wakeup(),
            self.quorum_join.next_wakeup(&self.cx.membership),
            self.handoff.next_wakeup(),
            self.resync.next_wakeup(),
            self.catch_up.as_ref().map(|work| work.next_look),
            self.lag.next_wakeup(),
            self.gate.next_wakeup(),
            self.acks.next_wakeup(),
            self.broadcasts.next_wakeup(),
            self.queues.next_wakeup(),
            self.votes.next_wakeup(),
            self.disk.next_wakeup(),
            self.expiry.next_wakeup(),
            self.surveyor.next_wakeup(),
            self.next_sweep(),
            self.leaving.as_ref().map(super::leaving::Leaving::next_wakeup),
        ];
        wakeups.into_iter().flatten().min()
    }

    /// Makes a replica dormant at the end of a turn if it is idle. Otherwise returns the time of its next tick.
    pub(crate) fn rest(&mut self) -> Option<Instant> {
        if self.is_idle() {
            self.is_dormant = true;
            return None;
        }
        self.wake(self.cx.now);
        self.next_wakeup()
    }

    /// Whether no timer would find anything to do.
    fn is_idle(&self) -> bool {
        let replica = &self.cx.replica;
        self.collector.is_idle(replica)
            && self.sessions.is_idle()
            && self.cx.membership.is_idle()
            && self.pulls.is_idle()
            && self.retirement.is_idle(replica, &self.handshakes)
            && !replica.has_unconfirmed()
            && self.next_deadline().is_none()
    }

    /// Ends the dormancy of a replica. The timers that are overdue fire with its next input.
    pub(super) fn wake(&mut self, now: Now) {
        if std::mem::take(&mut self.is_dormant) {
            self.cx.membership.wake(now);
        }
    }

    /// Finds out whether a replica holds anything for garbage collection. It cannot become dormant before it knows.
    pub(crate) fn look_for_garbage(&mut self) -> Result<(), StorageError> {
        if self.collector.is_idle(&self.cx.replica) {
            return Ok(());
        }
        self.collector.has_candidates(&self.cx).map(drop)
    }
}

/// The time at which a node scrubs its next chunk by itself.
pub(super) fn next_scrub(settings: &Settings, now: Now) -> Option<Instant> {
    settings.timing.scrub_interval.filter(|_| !settings.is_partition).map(|interval| now.mono + interval)
}
