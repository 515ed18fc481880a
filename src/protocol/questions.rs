//! Open questions to peers: when to repeat one, and when to give up. The owner of a question supplies its message and its pause,
//! and says which answers suffice.
//!
//! | after each pause without an answer | the attempt counts | the message is sent again |
//! |---|---|---|
//! | a slow link is carrying the message or its answer | no | no |
//! | any other link still holds it | yes | no |
//! | otherwise | yes | yes |
//!
//! Handshakes, streams, sync sessions and the failure detector keep their own timers, which are a part of their algorithms.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{Instant, NodeId};
use crate::protocol::link::LinkView;

/// The time at which a node gives up a question to all peers, if near ones have `time` for their answers.
pub(crate) fn deadline(now: Instant, links: &LinkView, time: Duration) -> Instant {
    now + time + links.patience_with_all()
}

/// A question to one peer. By default, its first attempt is due.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Asking {
    sent: Option<Instant>,
    next: Instant,
    attempts: u32,
}

impl Asking {
    /// The owner has just sent the first message itself.
    pub fn sent(now: Instant, pause: Duration) -> Asking {
        Asking { sent: Some(now), next: now + pause, attempts: 0 }
    }

    /// Makes an attempt if one is due. Returns whether the owner has to send its message.
    pub fn attempt(&mut self, now: Instant, links: &LinkView, peer: &NodeId, pause: Duration) -> bool {
        if now < self.next {
            return false;
        }
        self.next = now + pause;
        if !self.sent.is_some_and(|sent| links.is_under_way(peer, sent)) {
            self.attempts = self.attempts.saturating_add(1);
        }
        if self.is_held(links, peer) {
            return false;
        }
        self.sent = Some(now);
        true
    }

    pub fn next_attempt(&self) -> Instant {
        self.next
    }

    /// The number of attempts that count against the peer.
    pub fn unanswered(&self) -> u32 {
        self.attempts
    }

    /// The peer has shown that it runs.
    pub fn on_heard(&mut self) {
        self.attempts = 0;
    }

    /// Whether the link to a peer still holds the last message, or its answer.
    pub fn is_held(&self, links: &LinkView, peer: &NodeId) -> bool {
        self.sent.is_some_and(|sent| links.holds(peer, sent))
    }

    /// Whether the last message is younger than `age`, apart from the time that its link needs.
    pub fn is_recent(&self, now: Instant, links: &LinkView, peer: &NodeId, age: Duration) -> bool {
        self.sent.is_some_and(|sent| now.since(sent) < age + links.patience(peer))
    }
}

/// A question to several peers, which are asked in rounds.
#[derive(Debug)]
pub(crate) struct OpenQuestion<A = ()> {
    pub next_round: Instant,
    /// The peers of the last round that have not answered.
    silent: BTreeMap<NodeId, Asking>,
    pub answers: BTreeMap<NodeId, A>,
}

impl<A> OpenQuestion<A> {
    pub fn new(first_round: Instant) -> OpenQuestion<A> {
        OpenQuestion { next_round: first_round, silent: BTreeMap::new(), answers: BTreeMap::new() }
    }

    pub fn is_due(&self, now: Instant) -> bool {
        self.next_round <= now
    }

    /// Awaits answers from exactly these peers. Returns those to which the owner has to send its message.
    pub fn round(
        &mut self,
        now: Instant,
        links: &LinkView,
        mut peers: Vec<NodeId>,
        pause: Duration,
    ) -> Vec<NodeId> {
        self.next_round = now + pause;
        self.silent.retain(|peer, _| peers.contains(peer));
        peers.retain(|peer| {
            self.silent.entry(peer.clone()).or_default().attempt(now, links, peer, Duration::ZERO)
        });
        peers
    }

    /// The owner has sent its message to a peer between two rounds.
    pub fn on_sent(&mut self, now: Instant, peer: &NodeId) {
        self.silent.insert(peer.clone(), Asking::sent(now, Duration::ZERO));
    }

    /// Returns whether this is the first answer of the peer.
    pub fn on_answer(&mut self, from: &NodeId, answer: A) -> bool {
        self.silent.remove(from);
        self.answers.insert(from.clone(), answer).is_none()
    }

    pub fn awaits(&self, peer: &NodeId) -> bool {
        self.silent.contains_key(peer)
    }

    pub fn awaits_any(&self) -> bool {
        !self.silent.is_empty()
    }

    pub fn stop_waiting(&mut self) {
        self.silent.clear();
    }
}
