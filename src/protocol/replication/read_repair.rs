//! Quorum reads with read repair: a read asks several nodes, returns the winner of their replies, and repairs
//! all stale copies on this node and on the peers.
//!
//! A repair merges versions, so an older version never replaces a newer one. The client gets its reply as
//! soon as enough nodes have answered. Nodes that answer later are repaired later.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::Rng;

use crate::model::{Dot, Entry, Instant, Key, NodeId, Refusal, Reply, RequestId};
use crate::protocol::context::Context;
use crate::protocol::membership::Copies;
use crate::protocol::replication::push::send_ahead;
use crate::protocol::wire::message::{Message, ReadReply, ReadRequest, Repair};
use crate::storage::Storage;

/// Maximum number of reads that wait for replies.
pub const READS_MAX: usize = 4096;
/// Interval at which a majority read asks again those peers whose answers do not count.
const ASK_AGAIN: Duration = Duration::from_millis(300);

/// The quorum reads in progress on one node.
#[derive(Debug, Default)]
pub struct Reads {
    by_poll: BTreeMap<u64, PendingRead>,
}

#[derive(Debug)]
struct PendingRead {
    key: Key,
    /// The client request. `None` once it is answered.
    id: Option<RequestId>,
    /// The copies that must be compared, including this node's.
    needed: Copies,
    /// Peers that have not answered yet.
    waiting: BTreeSet<NodeId>,
    /// The versions that each answering peer holds.
    held: BTreeMap<NodeId, BTreeSet<Dot>>,
    /// Digest of the quorum that each answering peer knew.
    quorums: BTreeMap<NodeId, u64>,
    /// Time at which the peers are asked again whose answers do not count.
    ask_again: Instant,
    began: Instant,
    ends_at: Instant,
}

impl PendingRead {
    /// Number of nodes that have answered, including this node.
    fn answered(&self) -> u16 {
        u16::try_from(self.held.len() + 1).unwrap_or(u16::MAX)
    }

    /// Whether a client still waits for a majority.
    fn awaits_majority(&self) -> bool {
        self.id.is_some() && self.needed.is_majority
    }
}

impl Reads {
    /// Number of waiting reads.
    pub fn count(&self) -> usize {
        self.by_poll.len()
    }

    /// Whether another read may wait.
    pub fn has_space(&self) -> bool {
        self.by_poll.len() < READS_MAX
    }

    /// Asks `peers` for their versions of `key`.
    pub fn begin(
        &mut self,
        cx: &mut Context<impl Storage>,
        id: RequestId,
        key: Key,
        needed: Copies,
        peers: Vec<NodeId>,
        ends_at: Instant,
    ) {
        let poll = cx.rng.next_u64();
        for peer in &peers {
            cx.out.send(peer, Message::ReadRequest(ReadRequest { poll, key: key.clone() }));
        }
        let read = PendingRead {
            key,
            id: Some(id),
            needed,
            waiting: peers.into_iter().collect(),
            held: BTreeMap::new(),
            quorums: BTreeMap::new(),
            began: cx.now.mono,
            ask_again: cx.now.mono + ASK_AGAIN,
            ends_at,
        };
        self.by_poll.insert(poll, read);
    }

    /// The key of the quorum read with the number `poll`, if `from` was asked and has not answered yet.
    pub fn key_of(&self, poll: u64, from: &NodeId) -> Option<&Key> {
        self.by_poll.get(&poll).filter(|poll| poll.waiting.contains(from)).map(|poll| &poll.key)
    }

    /// Handles the reply of a peer. This node has already merged the reply, and `row` contains the result.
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
        let poll = self.by_poll.get_mut(&reply.poll)?;
        if !poll.waiting.remove(from) {
            return None;
        }
        let held = reply.entries.iter().map(|entry| entry.version.dot).chain(reply.ahead.iter().copied());
        poll.held.insert(from.clone(), held.collect());
        poll.quorums.insert(from.clone(), quorum);
        let here: BTreeSet<Dot> = row.iter().map(|entry| entry.version.dot).collect();
        for (peer, held) in &mut poll.held {
            if !here.is_subset(held) {
                held.clone_from(&here);
                let entries = send_ahead(cx, peer, row.to_vec());
                cx.out.send(peer, Message::Repair(Repair { entries }));
                cx.out.count("read_repairs", 1);
            }
        }
        let is_enough = poll.answered() >= poll.needed.nodes
            && (!poll.needed.is_majority || cx.membership.quorum().is_majority(&poll.quorums));
        let id = if is_enough { poll.id.take() } else { None };
        if poll.waiting.is_empty() && (id.is_some() || poll.id.is_none()) {
            self.by_poll.remove(&reply.poll);
        }
        id
    }

    /// Ends the reads whose time limit has passed. Asks peers again that knew another quorum when they answered.
    pub fn on_tick(&mut self, cx: &mut Context<impl Storage>) {
        let now = cx.now.mono;
        let over: Vec<u64> =
            self.by_poll.iter().filter(|(_, poll)| poll.ends_at <= now).map(|(number, _)| *number).collect();
        for number in over {
            let poll = self.by_poll.remove(&number).expect("just listed");
            if let Some(id) = poll.id {
                let asked = poll.needed.nodes;
                let answered = poll.answered().min(asked - 1);
                cx.out.reply(id, Reply::Refused(Refusal::ReadTimeout { answered, asked }));
            }
        }
        let again =
            self.by_poll.iter_mut().filter(|(_, poll)| poll.awaits_majority() && poll.ask_again <= now);
        for (number, poll) in again {
            poll.ask_again = now + ASK_AGAIN;
            let quorum = cx.membership.quorum().digest;
            for peer in cx.membership.data_peers() {
                if poll.quorums.get(&peer) != Some(&quorum) && !cx.out.links.is_under_way(&peer, poll.began) {
                    let request = ReadRequest { poll: *number, key: poll.key.clone() };
                    cx.out.send(&peer, Message::ReadRequest(request));
                    poll.waiting.insert(peer);
                }
            }
        }
    }

    /// Returns the time at which the next read times out or asks again.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let again = self.by_poll.values().filter(|poll| poll.awaits_majority()).map(|poll| poll.ask_again);
        self.by_poll.values().map(|poll| poll.ends_at).chain(again).min()
    }
}

/// Default time limit of a quorum read.
pub const READ_PATIENCE: Duration = Duration::from_secs(5);
