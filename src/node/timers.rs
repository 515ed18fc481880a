//! The timers of a node. Those of an idle replica do not run: it is *dormant* until its next input.

use std::ops::{Index, IndexMut};

use super::Node;
use crate::model::{Instant, Now};
use crate::storage::Storage;

/// The timers that the parts set. The machines of `protocol` derive theirs from their state.
#[derive(Clone, Copy, Debug)]
pub(super) enum NodeTimer {
    /// Until its first handshake or this time, a replica does not know what it lacks.
    FirstContact,
    /// A replica that may lack keys asks for further logs.
    CatchUp,
    /// Set while requests wait at the gate.
    Gate,
    /// Set while requests for a majority wait for the first member of a new node.
    Listening,
    Leaving,
    /// The next attempt to get space on a full disk.
    DiskRetry,
    /// The pass after a step of the clock goes on.
    ExpiryPage,
    SurveyStep,
    /// Set while writes wait for further ones, to share a push.
    Push,
    CopyWait,
    /// The next steps of passes in key order are read.
    ReadAhead,
    /// The end of a period of writes, by which delays are measured.
    Period,
    /// Set while confirmations of peers are not stored.
    SaveProgress,
    /// Set while the node waits for its restart with new rules.
    Rules,
    /// The only periodic one. It stands last.
    Scrub,
}

#[derive(Debug, Default)]
pub(super) struct NodeTimers([Option<Instant>; NodeTimer::Scrub as usize + 1]);

impl NodeTimers {
    pub fn move_if_set(&mut self, timer: NodeTimer, to: Instant) {
        self[timer] = self[timer].and(Some(to));
    }

    fn earliest_of_work(&self) -> Option<Instant> {
        self.0[..NodeTimer::Scrub as usize].iter().flatten().min().copied()
    }
}

impl Index<NodeTimer> for NodeTimers {
    type Output = Option<Instant>;

    fn index(&self, timer: NodeTimer) -> &Option<Instant> {
        &self.0[timer as usize]
    }
}

impl IndexMut<NodeTimer> for NodeTimers {
    fn index_mut(&mut self, timer: NodeTimer) -> &mut Option<Instant> {
        &mut self.0[timer as usize]
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn is_due(&self, timer: NodeTimer) -> bool {
        super::is_due(self.timers[timer], self.cx.now)
    }

    /// The time of the next [`Input::Tick`](super::Input::Tick), if no other input comes first.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let wakeups = [
            self.cx.membership.next_wakeup(),
            self.replication.pulls().next_wakeup(),
            Some(self.sync.sessions().next_wakeup()),
            self.timers[NodeTimer::Scrub],
            self.deletes.collector().next_wakeup(),
            self.deletes.retirement().next_wakeup(),
            self.next_deadline(),
        ];
        wakeups.into_iter().flatten().min()
    }

    /// The next timer of the state machines that have none while they are idle.
    fn next_deadline(&self) -> Option<Instant> {
        let wakeups = [
            self.handshakes.next_wakeup(),
            self.sync.next_question(),
            self.gossip.quorum_join().next_wakeup(&self.cx.membership),
            self.gossip.handoff().next_wakeup(),
            self.deletes.resync().next_wakeup(),
            self.timers.earliest_of_work(),
            self.replication.acks().next_wakeup(),
            self.gossip.broadcasts().next_wakeup(),
            self.queues.next_wakeup(),
            self.conflicts.votes().next_wakeup(),
            self.next_sweep(),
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
        self.deletes.collector().is_idle(replica)
            && self.sync.sessions().is_idle()
            && self.cx.membership.is_idle()
            && self.replication.pulls().is_idle()
            && self.deletes.retirement().is_idle(replica, &self.handshakes)
            && !replica.has_unconfirmed()
            && self.next_deadline().is_none()
    }

    /// Ends the dormancy of a replica. The timers that are overdue fire with its next input.
    pub(super) fn wake(&mut self, now: Now) {
        if std::mem::take(&mut self.is_dormant) {
            self.cx.membership.wake(now);
        }
    }
}
