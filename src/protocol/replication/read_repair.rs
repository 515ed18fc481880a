//! The table of all questions for one row: those of quorum reads, of the gate, and of the search after damage.
//!
//! A quorum read returns the winner of several nodes' replies, and repairs all stale copies on this node and on the peers.
//! A repair merges versions, so an older version never replaces a newer one. The client gets its reply as
//! soon as enough nodes have answered. Nodes that answer later are repaired later.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::Rng;

use crate::model::{Dot, Entry, Instant, Key, NodeId, Refusal, Reply, RequestId, Stamp};
use crate::protocol::context::Context;
use crate::protocol::membership::Copies;
use crate::protocol::outbox::Outbox;
use crate::protocol::questions::OpenQuestion;
use crate::protocol::replication::push::send_ahead;
use crate::protocol::wire::message::{Message, ReadReply, ReadRequest, Repair};
use crate::storage::Storage;

/// Maximum number of open questions for rows. Searches have a limit of their own.
pub const READS_MAX: usize = 4096;
/// Pause after which the peers are asked again whose answers are missing, or do not count.
pub(crate) const ASK_AGAIN: Duration = Duration::from_millis(300);

/// The open questions for rows of one node, by their numbers.
#[derive(Debug, Default)]
pub struct Reads {
    by_poll: BTreeMap<u64, RowQuestion>,
}

#[derive(Debug)]
pub(crate) struct RowQuestion {
    pub key: Key,
    pub purpose: RowPurpose,
    pub peers: OpenQuestion<RowAnswer>,
    /// Versions that this node had when it asked, and that the peers need not send.
    pub spared: Vec<Dot>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RowPurpose {
    /// `id` is `None` once the client has its reply. `needed` includes this node.
    Read {
        id: Option<RequestId>,
        needed: Copies,
        ends_at: Instant,
        /// A peer answers only if it has reserved this timestamp for the key.
        reserves: Option<Stamp>,
    },
    /// The gate chooses its peers.
    Gate,
    Search,
}

#[derive(Debug, Default)]
pub(crate) struct RowAnswer {
    /// The versions that the peer holds.
    pub held: BTreeSet<Dot>,
    /// Digest of the quorum that it knew.
    pub quorum: u64,
    /// Whether the answer has the whole state of the key. That of a damaged row or of a collection has not.
    pub is_copy: bool,
    /// Whether it also comes from a complete replica.
    pub vouches: bool,
}

impl RowQuestion {
    pub fn is_vouched(&self) -> bool {
        self.peers.answers.values().any(|answer| answer.vouches)
    }

    pub fn has_copy_of(&self, peer: &NodeId) -> bool {
        self.peers.answers.get(peer).is_some_and(|answer| answer.is_copy)
    }

    /// Number of nodes that have answered, including this node.
    pub fn answered(&self) -> u16 {
        u16::try_from(self.peers.answers.len() + 1).unwrap_or(u16::MAX)
    }

    fn next_round(&self) -> Option<Instant> {
        let is_open = match self.purpose {
            RowPurpose::Read { id, .. } => id.is_some(),
            RowPurpose::Gate => self.peers.awaits_any(),
            RowPurpose::Search => true,
        };
        is_open.then_some(self.peers.next_round)
    }

    fn ends_at(&self) -> Option<Instant> {
        match self.purpose {
            RowPurpose::Read { ends_at, .. } => Some(ends_at),
            RowPurpose::Gate | RowPurpose::Search => None,
        }
    }

    /// An answer under another quorum does not count for a majority.
    fn needs_answer_of(&self, peer: &NodeId, quorum: u64) -> bool {
        let answer = self.peers.answers.get(peer);
        match self.purpose {
            RowPurpose::Read { id, needed, .. } => {
                id.is_some() && answer.is_none_or(|answer| needed.is_majority && answer.quorum != quorum)
            }
            RowPurpose::Gate => self.peers.awaits(peer) || !self.peers.awaits_any() && !self.is_vouched(),
            RowPurpose::Search => answer.is_none(),
        }
    }

    fn ask<S>(&mut self, cx: &mut Context<S>, poll: u64, peers: Vec<NodeId>) {
        let pause = match self.purpose {
            RowPurpose::Read { .. } | RowPurpose::Gate => ASK_AGAIN,
            // No client waits for it, and it lasts while a member is down.
            RowPurpose::Search => cx.membership.timing().probe_interval,
        };
        for peer in self.peers.round(cx.now.mono, &cx.out.links, peers, pause) {
            self.send(poll, &peer, &mut cx.out);
        }
    }

    fn send(&self, poll: u64, to: &NodeId, out: &mut Outbox) {
        if out.has_handshake(to) {
            let request = ReadRequest { poll, key: self.key.clone() };
            match self.purpose {
                RowPurpose::Read { reserves: Some(stamp), .. } => {
                    out.send(to, Message::Reserve(request, stamp, self.spared.clone()))
                }
                _ if self.spared.is_empty() => out.send(to, Message::ReadRequest(request)),
                _ => out.send(to, Message::SparingReadRequest(request, self.spared.clone())),
            }
        }
    }
}

impl Reads {
    /// Number of waiting reads.
    pub fn count(&self) -> usize {
        self.by_poll.values().filter(|question| !matches!(question.purpose, RowPurpose::Search)).count()
    }

    /// Whether another read may wait.
    pub fn has_space(&self) -> bool {
        self.by_poll.len() < READS_MAX
    }

    /// Asks `peers` for their versions of `key`. Returns the number of the new question. Only a quorum read closes by itself.
    pub(crate) fn open<S>(
        &mut self,
        cx: &mut Context<S>,
        key: Key,
        purpose: RowPurpose,
        peers: Vec<NodeId>,
        spared: Vec<Dot>,
    ) -> u64 {
        let poll = cx.rng.next_u64();
        let mut question = RowQuestion { key, purpose, peers: OpenQuestion::new(cx.now.mono), spared };
        question.ask(cx, poll, peers);
        self.by_poll.insert(poll, question);
        poll
    }

    /// Asks a further peer, unless it was asked before.
    pub(crate) fn ask_also<S>(&mut self, cx: &mut Context<S>, poll: u64, peer: &NodeId) {
        let is_new = |it: &&mut RowQuestion| !it.peers.awaits(peer) && !it.peers.answers.contains_key(peer);
        if let Some(question) = self.by_poll.get_mut(&poll).filter(is_new) {
            question.peers.next_round = cx.now.mono + ASK_AGAIN;
            question.peers.on_sent(cx.now.mono, peer);
            question.send(poll, peer, &mut cx.out);
        }
    }

    pub(crate) fn get(&self, poll: u64) -> Option<&RowQuestion> {
        self.by_poll.get(&poll)
    }

    pub(crate) fn get_mut(&mut self, poll: u64) -> Option<&mut RowQuestion> {
        self.by_poll.get_mut(&poll)
    }

    pub(crate) fn close(&mut self, poll: u64) -> Option<RowQuestion> {
        self.by_poll.remove(&poll)
    }

    /// Ends the read of this request without a reply.
    pub(crate) fn abandon(&mut self, request: RequestId) {
        self.by_poll
            .retain(|_, it| !matches!(it.purpose, RowPurpose::Read { id, .. } if id == Some(request)));
    }

    /// The key of the question with the number `poll`, if `from` was asked and has not answered yet.
    pub fn key_of(&self, poll: u64, from: &NodeId) -> Option<&Key> {
        self.get(poll).filter(|question| question.peers.awaits(from)).map(|question| &question.key)
    }

    /// Handles the reply of a peer to a quorum read. This node has already merged the reply, and `row` contains the result.
    /// Sends `row` to all answering peers with stale copies. Returns the client request that can now be
    /// answered. `quorum` is the digest of the quorum that the peer knows.
    pub fn on_read_reply(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        quorum: u64,
        reply: &ReadReply,
        row: &[Entry],
    ) -> Option<RequestId> {
        let read = self.get_mut(reply.poll).filter(|read| read.peers.awaits(from))?;
        let RowPurpose::Read { id: mut waiting, needed, ends_at, reserves } = read.purpose else {
            return None;
        };
        let held =
            reply.entries.iter().map(|entry| entry.version.dot).chain(reply.ahead.iter().copied()).collect();
        read.peers.on_answer(from, RowAnswer { held, quorum, ..RowAnswer::default() });
        let here: BTreeSet<Dot> = row.iter().map(|entry| entry.version.dot).collect();
        for (peer, RowAnswer { held, .. }) in &mut read.peers.answers {
            if !here.is_subset(held) {
                let is_needed = |dot| !read.spared.contains(dot) || !held.contains(dot);
                let needed = row.iter().filter(|entry| is_needed(&entry.version.dot)).cloned().collect();
                let entries = send_ahead(cx, peer, needed);
                held.clone_from(&here);
                cx.out.send(peer, Message::Repair(Repair { entries }));
                cx.out.count("read_repairs", 1);
            }
        }
        let quorums = read.peers.answers.iter().map(|(peer, answer)| (peer.clone(), answer.quorum));
        let is_enough = read.answered() >= needed.nodes
            && (!needed.is_majority || cx.membership.quorum().is_majority(&quorums.collect()));
        let answered = waiting.take_if(|_| is_enough);
        read.purpose = RowPurpose::Read { id: waiting, needed, ends_at, reserves };
        if waiting.is_none() && !read.peers.awaits_any() {
            self.close(reply.poll);
        }
        answered
    }

    /// Asks a peer whose handshake has opened. It has discarded the questions of an earlier one.
    pub(crate) fn on_handshake<S>(&mut self, cx: &mut Context<S>, peer: &NodeId) {
        for (poll, question) in &mut self.by_poll {
            if question.needs_answer_of(peer, cx.out.quorum) {
                question.peers.on_sent(cx.now.mono, peer);
                question.send(*poll, peer, &mut cx.out);
            }
        }
    }

    /// Ends the reads whose time limit has passed, and repeats the questions that are due.
    pub fn on_tick(&mut self, cx: &mut Context<impl Storage>) {
        let (now, quorum, reachable) =
            (cx.now.mono, cx.membership.quorum().digest, cx.membership.data_peers());
        let members = cx.membership.counted();
        self.by_poll.retain(|poll, question| {
            if let RowPurpose::Read { id, needed: Copies { nodes: asked, .. }, ends_at, .. } =
                question.purpose
                && ends_at <= now
            {
                if let Some(id) = id {
                    let answered = question.answered().min(asked - 1);
                    cx.out.reply(id, Reply::Refused(Refusal::ReadTimeout { answered, asked }));
                }
                return false;
            }
            if question.next_round().is_some_and(|at| at <= now) {
                // A peer that was called down since its question may still answer.
                let may_answer = |peer: &&NodeId| reachable.contains(peer) || question.peers.awaits(peer);
                let peers =
                    members.iter().filter(may_answer).filter(|peer| question.needs_answer_of(peer, quorum));
                question.ask(cx, *poll, peers.cloned().collect());
            }
            true
        });
    }

    /// Returns the time at which the next question times out or is repeated.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.by_poll.values().flat_map(|question| [question.next_round(), question.ends_at()]).flatten().min()
    }
}

/// Default time limit of a quorum read.
pub const READ_PATIENCE: Duration = Duration::from_secs(5);
