//! A replica is *behind* while it catches up with a near peer after its start or a network partition.
//!
//! It is complete, so it serves its clients. But before it calls a key absent, the [gate](crate::node::sync) asks the
//! peers that have what it lacks, for a short time. Any other peer may be just as stale. Peers behind slow links do not count, because a
//! site must answer at once.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{DotSet, Instant, Intake, NodeId};
use crate::node::Node;
use crate::node::timers::{NodeTimer, NodeTimers};
use crate::protocol::completeness::Completeness;
use crate::protocol::context::Context;
use crate::protocol::gate::LAG_WAIT_MAX;
use crate::protocol::replication::pull::Pulls;
use crate::storage::rows::catch_ups;
use crate::storage::{Batch, Read, Storage, StorageError};

/// Time after its start in which a replica expects the first message of a running peer.
const CONTACT_TIME_MAX: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(in crate::node) struct Lag {
    started: Instant,
    /// The stored members, and the near peers that were heard, until [`NodeTimer::FirstContact`] ends.
    contacts: BTreeMap<NodeId, FirstContact>,
    /// For each peer that has become reachable.
    owed: BTreeMap<NodeId, Owed>,
    /// The size of `owed`, and whether further sources were expected, when the gate was last told.
    progress: (usize, bool),
    /// The value on the disk, where readers of snapshots find it.
    pub is_behind: bool,
}

/// The progress of a peer since the start of this replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum FirstContact {
    Silent,
    /// Its first message arrived at this time.
    Heard(Instant),
    /// Its handshake has told what it has.
    Told,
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
        members: Vec<NodeId>,
        is_joining: bool,
    ) -> Result<Lag, StorageError> {
        let has_peers = is_joining || !members.is_empty();
        if catch_ups::is_behind(store)? != has_peers {
            catch_ups::put_behind(batch, has_peers);
        }
        timers[NodeTimer::FirstContact] = has_peers.then_some(now + CONTACT_TIME_MAX);
        let contacts = members.into_iter().map(|member| (member, FirstContact::Silent)).collect();
        Ok(Lag { started: now, contacts, is_behind: has_peers, ..Lag::default() })
    }

    /// Notes the progress of a peer. Returns the time until which any peer may still tell that this replica is behind.
    fn on_contact(&mut self, peer: &NodeId, contact: FirstContact) -> Option<Instant> {
        self.contacts.insert(peer.clone(), contact);
        let end = |contact: &FirstContact| match contact {
            FirstContact::Silent => Some(self.started + CONTACT_TIME_MAX),
            FirstContact::Heard(at) => Some(*at + LAG_WAIT_MAX),
            FirstContact::Told => None,
        };
        self.contacts.values().filter_map(end).max()
    }

    pub fn on_met(&mut self, now: Instant, peer: &NodeId) {
        self.owed.insert(peer.clone(), Owed::Unknown { met: now, streamed: DotSet::default() });
    }
}

impl<S: Storage> Node<S> {
    /// Each near peer that is heard just after the start gets time for its handshake.
    pub(in crate::node) fn note_contact(&mut self, from: &NodeId) {
        if self.timers[NodeTimer::FirstContact].is_none() || self.links().is_known_as_far(from) {
            return;
        }
        let lag = &mut self.replication.lag;
        if lag.contacts.get(from).is_none_or(|contact| *contact == FirstContact::Silent) {
            self.timers[NodeTimer::FirstContact] =
                lag.on_contact(from, FirstContact::Heard(self.cx.now.mono));
        }
    }

    /// The near peers with dots that neither this replica has, nor any peer that `has_answered`. Only these can confirm an absence.
    pub(in crate::node) fn unheard_sources(&self, has_answered: impl Fn(&NodeId) -> bool) -> Vec<NodeId> {
        let sources = self.replication.lag.owed.iter().filter_map(|(peer, owed)| match owed {
            Owed::Dots(dots) => Some((peer, dots)),
            Owed::Unknown { .. } => None,
        });
        let (answered, unheard): (Vec<_>, Vec<_>) = sources.partition(|(peer, _)| has_answered(peer));
        let has_more = |dots: &DotSet| {
            let rest = answered.iter().fold(dots.clone(), |rest, (_, theirs)| rest.minus(theirs));
            !self.cx.replica.seen().includes(&rest)
        };
        unheard.into_iter().filter(|(_, dots)| has_more(dots)).map(|(peer, _)| peer.clone()).collect()
    }

    /// Whether a near peer may have more than this replica, and has not told so yet.
    pub(in crate::node) fn expects_sources(&self) -> bool {
        let is_untold = |(peer, owed): (&NodeId, &Owed)| {
            matches!(owed, Owed::Unknown { .. }) && !self.links().is_known_as_far(peer)
        };
        self.timers[NodeTimer::FirstContact].is_some() || self.replication.lag.owed.iter().any(is_untold)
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
        if self.timers[NodeTimer::FirstContact].is_some() && self.cx.membership.reachable().contains(peer) {
            self.timers[NodeTimer::FirstContact] = self.replication.lag.on_contact(peer, FirstContact::Told);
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
                Owed::Dots(owed) => {
                    // A peer can lose a version (regression `peer_loses_what_a_new_replica_waits_for`).
                    if let Some(theirs) = self.handshakes.all_seen_by(peer).filter(|it| !it.includes(owed)) {
                        *owed = owed.intersection(theirs);
                    }
                    !cx.replica.seen().includes(owed) && !cx.out.links.is_known_as_far(peer)
                }
                Owed::Unknown { .. } => true,
            });
            let is_near = |peer| !cx.out.links.is_known_as_far(peer);
            is_behind |= lag
                .owed
                .iter()
                .any(|(peer, owed)| matches!(owed, Owed::Dots(_)) || is_resyncing && is_near(peer));
        }
        is_behind = is_behind && self.intake() == Intake::Everything;
        let was_behind = std::mem::replace(&mut self.replication.lag.is_behind, is_behind);
        let progress = (self.replication.lag.owed.len(), self.expects_sources());
        let has_progress = std::mem::replace(&mut self.replication.lag.progress, progress) != progress;
        if has_progress || was_behind != is_behind {
            // The waiting requests check their doubts again.
            self.timers.move_if_set(NodeTimer::Gate, self.cx.now.mono);
        }
        if was_behind == is_behind {
            return Ok(());
        }
        let mut batch = Batch::default();
        catch_ups::put_behind(&mut batch, is_behind);
        self.cx.store.apply(batch)
    }
}
