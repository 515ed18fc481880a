//! A replica is *behind* while it catches up with a near peer after its start or a network partition.
//!
//! It is complete, so it never refuses a request for that. But before it calls a key absent, the [gate](crate::node::sync) asks its
//! peers for a short time. Peers behind slow links do not count, because a site must answer at once.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{DotSet, Instant, Intake, NodeId};
use crate::node::Node;
use crate::node::timers::{NodeTimer, NodeTimers};
use crate::protocol::completeness::Completeness;
use crate::protocol::context::Context;
use crate::protocol::replication::pull::Pulls;
use crate::storage::rows::catch_ups;
use crate::storage::{Batch, Read, Storage, StorageError};

/// Maximum time for which a request waits because its replica is behind.
pub(in crate::node) const WAIT_MAX: Duration = Duration::from_secs(2);
/// Time after its start in which a replica expects the first message of a running peer.
const CONTACT_TIME_MAX: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(in crate::node) struct Lag {
    /// Whether a near peer has sent a message since the start.
    has_heard: bool,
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

impl Lag {
    /// The state at the start of a replica, which is added to `batch`.
    pub fn start(
        store: &impl Read,
        batch: &mut Batch,
        timers: &mut NodeTimers,
        now: Instant,
        has_peers: bool,
    ) -> Result<Lag, StorageError> {
        if catch_ups::is_behind(store)? != has_peers {
            catch_ups::put_behind(batch, has_peers);
        }
        timers[NodeTimer::FirstContact] = has_peers.then_some(now + CONTACT_TIME_MAX);
        Ok(Lag { has_heard: false, owed: BTreeMap::new(), is_behind: has_peers })
    }

    pub fn on_met(&mut self, now: Instant, peer: &NodeId) {
        self.owed.insert(peer.clone(), Owed::Unknown { met: now, streamed: DotSet::default() });
    }
}

impl<S: Storage> Node<S> {
    /// The first near peer that is heard gets time for its handshake.
    pub(in crate::node) fn note_contact(&mut self, from: &NodeId) {
        if !self.replication.lag.has_heard && !self.links().is_known_as_far(from) {
            self.replication.lag.has_heard = true;
            self.timers.move_if_set(NodeTimer::FirstContact, self.cx.now.mono + WAIT_MAX);
        }
    }

    /// Notes what a peer has beyond this replica, if this is their first handshake since they met.
    pub(super) fn note_lag(&mut self, peer: &NodeId) {
        let Some(theirs) = self.handshakes.seen_by(peer) else { return };
        let is_complete = self.cx.replica.state() == Completeness::Complete;
        let mut news = match self.replication.lag.owed.get(peer) {
            Some(Owed::Unknown { met, streamed }) if self.handshakes.has_told_since(peer, *met) => {
                streamed.intersection(theirs)
            }
            Some(Owed::Unknown { .. }) => return,
            _ if self.timers[NodeTimer::FirstContact].is_some() || !is_complete => DotSet::default(),
            _ => return,
        };
        news.union(&theirs.minus(self.cx.replica.seen()));
        self.replication.lag.owed.insert(peer.clone(), Owed::Dots(news));
        // The stored table may still call the peer down. Another handshake follows when it is back.
        if self.cx.membership.reachable().contains(peer) {
            self.timers[NodeTimer::FirstContact] = None;
        }
    }

    /// Lets `take` handle a part of a stream. Its dots belong to the catch-ups whose handshake is still to come.
    pub(super) fn take_streamed<T>(&mut self, take: impl FnOnce(&mut Pulls, &mut Context<S>) -> T) -> T {
        let is_unknown = self.replication.lag.owed.values().any(|owed| matches!(owed, Owed::Unknown { .. }));
        let before = is_unknown.then(|| self.cx.replica.seen().clone());
        let result = take(&mut self.replication.pulls, &mut self.cx);
        if let Some(new) = before.map(|before| self.cx.replica.seen().minus(&before)) {
            for owed in self.replication.lag.owed.values_mut() {
                if let Owed::Unknown { streamed, .. } = owed {
                    streamed.union(&new);
                }
            }
        }
        result
    }

    /// Finds out whether the replica is behind, and stores that.
    pub(in crate::node) fn follow_lag(&mut self) -> Result<(), StorageError> {
        let unknown =
            self.replication.lag.owed.iter().filter(|(_, owed)| matches!(owed, Owed::Unknown { .. }));
        let open = unknown.map(|(peer, _)| peer).filter(|peer| self.handshakes.is_open(peer));
        for peer in Vec::from_iter(open.cloned()) {
            self.note_lag(&peer);
        }
        let (lag, cx) = (&mut self.replication.lag, &self.cx);
        self.timers[NodeTimer::FirstContact].take_if(|end| *end <= cx.now.mono);
        let (mut is_behind, is_resyncing) =
            (self.timers[NodeTimer::FirstContact].is_some(), self.deletes.resync().is_running());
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
        if std::mem::replace(&mut self.replication.lag.is_behind, is_behind) == is_behind {
            return Ok(());
        }
        // The waiting requests check their doubts again.
        self.timers.move_if_set(NodeTimer::Gate, self.cx.now.mono);
        let mut batch = Batch::default();
        catch_ups::put_behind(&mut batch, is_behind);
        self.cx.store.apply(batch)
    }
}
