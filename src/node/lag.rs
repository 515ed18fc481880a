//! A replica is *behind* while it catches up with a near peer after its start or a network partition.
//!
//! It is complete, so it never refuses a request for that. But before it calls a key absent, the [gate](super::gate) asks its
//! peers for a short time. Peers behind slow links do not count, because a site must answer at once.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Node;
use crate::model::{DotSet, Instant, Intake, NodeId};
use crate::protocol::completeness::Completeness;
use crate::protocol::context::Context;
use crate::protocol::replication::pull::Pulls;
use crate::storage::rows::catch_ups;
use crate::storage::{Batch, Read, Storage, StorageError};

/// Maximum time for which a request waits because its replica is behind.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(2);
/// Time after its start in which a replica expects the first message of a running peer.
const CONTACT_TIME_MAX: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(super) struct Lag {
    /// Until its first handshake, a replica does not know what it lacks.
    start: Start,
    /// For each peer that has become reachable.
    owed: BTreeMap<NodeId, Owed>,
    /// The value on the disk, where readers of snapshots find it.
    pub is_behind: bool,
}

#[derive(Debug)]
enum Owed {
    /// The peer has sent no handshake since it was met. An older one can still open their streams, which have
    /// brought these dots meanwhile.
    Unknown { met: Instant, streamed: DotSet },
    /// The dots that the peer had and this replica lacked.
    Dots(DotSet),
}

#[derive(Clone, Copy, Debug, Default)]
enum Start {
    /// No message has arrived. After this time, the replica counts as alone.
    Silent(Instant),
    /// A peer runs, and has until this time for its handshake.
    Heard(Instant),
    #[default]
    Over,
}

impl Lag {
    /// The state at the start of a replica, which is added to `batch`.
    pub fn start(
        store: &impl Read,
        batch: &mut Batch,
        now: Instant,
        has_peers: bool,
    ) -> Result<Lag, StorageError> {
        if catch_ups::is_behind(store)? != has_peers {
            catch_ups::put_behind(batch, has_peers);
        }
        let start = if has_peers { Start::Silent(now + CONTACT_TIME_MAX) } else { Start::Over };
        Ok(Lag { start, owed: BTreeMap::new(), is_behind: has_peers })
    }

    /// A near peer has sent a message.
    pub fn on_message(&mut self, now: Instant) {
        if let Start::Silent(_) = self.start {
            self.start = Start::Heard(now + WAIT_MAX);
        }
    }

    pub fn on_met(&mut self, now: Instant, peer: &NodeId) {
        self.owed.insert(peer.clone(), Owed::Unknown { met: now, streamed: DotSet::default() });
    }

    pub fn next_wakeup(&self) -> Option<Instant> {
        match self.start {
            Start::Silent(end) | Start::Heard(end) => Some(end),
            Start::Over => None,
        }
    }
}

impl<S: Storage> Node<S> {
    /// Notes what a peer has beyond this replica, if this is their first handshake since they met.
    pub(super) fn note_lag(&mut self, peer: &NodeId) {
        let Some(theirs) = self.handshakes.seen_by(peer) else { return };
        let is_complete = self.cx.replica.state() == Completeness::Complete;
        let mut news = match self.lag.owed.get(peer) {
            Some(Owed::Unknown { met, streamed }) if self.handshakes.has_told_since(peer, *met) => {
                streamed.intersection(theirs)
            }
            Some(Owed::Unknown { .. }) => return,
            _ if self.lag.next_wakeup().is_some() || !is_complete => DotSet::default(),
            _ => return,
        };
        news.union(&theirs.minus(self.cx.replica.seen()));
        self.cx.replica.hearsay.add(news.clone());
        self.lag.owed.insert(peer.clone(), Owed::Dots(news));
        // The stored table may still call the peer down. Another handshake follows when it is back.
        if self.cx.membership.reachable().contains(peer) {
            self.lag.start = Start::Over;
        }
    }

    /// Lets `take` handle a part of a stream. Its dots belong to the catch-ups whose handshake is still to come.
    pub(super) fn take_streamed<T>(&mut self, take: impl FnOnce(&mut Pulls, &mut Context<S>) -> T) -> T {
        let is_unknown = self.lag.owed.values().any(|owed| matches!(owed, Owed::Unknown { .. }));
        let before = is_unknown.then(|| self.cx.replica.seen().clone());
        let result = take(&mut self.pulls, &mut self.cx);
        if let Some(new) = before.map(|before| self.cx.replica.seen().minus(&before)) {
            for owed in self.lag.owed.values_mut() {
                if let Owed::Unknown { streamed, .. } = owed {
                    streamed.union(&new);
                }
            }
        }
        result
    }

    /// Finds out whether the replica is behind, and stores that.
    pub(super) fn follow_lag(&mut self) -> Result<(), StorageError> {
        let unknown = self.lag.owed.iter().filter(|(_, owed)| matches!(owed, Owed::Unknown { .. }));
        let open = unknown.map(|(peer, _)| peer).filter(|peer| self.handshakes.is_open(peer));
        for peer in Vec::from_iter(open.cloned()) {
            self.note_lag(&peer);
        }
        let (lag, cx) = (&mut self.lag, &self.cx);
        if lag.next_wakeup().is_some_and(|end| end <= cx.now.mono) {
            lag.start = Start::Over;
        }
        let (mut is_behind, is_resyncing) = (lag.next_wakeup().is_some(), self.resync.is_running());
        if !lag.owed.is_empty() {
            let peers = cx.membership.reachable();
            lag.owed.retain(|peer, owed| match owed {
                _ if !peers.contains(peer) => false,
                Owed::Dots(owed) => !cx.replica.seen().includes(owed) && !cx.out.links.is_known_as_far(peer),
                Owed::Unknown { .. } => true,
            });
            let is_near = |peer| !cx.out.links.is_known_as_far(peer);
            is_behind |= lag
                .owed
                .iter()
                .any(|(peer, owed)| matches!(owed, Owed::Dots(_)) || is_resyncing && is_near(peer));
        }
        is_behind = is_behind && self.intake() == Intake::Everything;
        if std::mem::replace(&mut self.lag.is_behind, is_behind) == is_behind {
            return Ok(());
        }
        self.gate.look_again(self.cx.now.mono);
        let mut batch = Batch::default();
        catch_ups::put_behind(&mut batch, is_behind);
        self.cx.store.apply(batch)
    }
}
