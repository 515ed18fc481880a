//! Gossip: spreads changes of the member table.
//!
//! A change is sent to a few members immediately, and later travels with pings and pongs. Each node sends a record a
//! limited number of times. Exchanges of whole tables repair gossip that was lost.
//!
//! Pings also carry a digest of the table. Two nodes with different digests exchange their tables.

use super::*;
use crate::protocol::wire::message::{Gossip, MemberTable, Ping, Pong};

/// Maximum number of records in a ping or pong, with the sender's own.
pub const RUMOURS_MAX: usize = 8;
/// Maximum number of records in a gossip message, with the sender's own.
pub const GOSSIP_RUMOURS_MAX: usize = 64;
/// Number of members that receive each round of gossip.
pub const GOSSIP_FANOUT: usize = 3;
/// Maximum number of members in one round of table exchanges.
pub const EXCHANGE_PEERS_MAX: usize = 3;

#[derive(Debug)]
pub(super) struct GossipState {
    /// The time of the next gossip round.
    next_round: Option<Instant>,
    /// Number of further gossip messages that are sent for this node's own record.
    own_repeats: u32,
    /// Digest of the current table.
    digest: Option<u64>,
    /// Earliest time of the next table exchange after a difference was found.
    next_repair: Instant,
    pub(super) next_exchange: Instant,
}

impl GossipState {
    pub(super) fn new(next_exchange: Instant) -> GossipState {
        GossipState {
            next_round: None,
            own_repeats: 0,
            digest: None,
            next_repair: Instant::default(),
            next_exchange,
        }
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        self.next_round.into_iter().chain([self.next_exchange]).min()
    }

    /// Whether no change waits to be sent.
    pub(super) fn is_idle(&self) -> bool {
        self.next_round.is_none()
    }

    /// Schedules gossip after a change: in the same turn, unless a round has just been sent.
    pub(super) fn record_changed(&mut self, now: Now) {
        self.digest = None;
        self.next_round.get_or_insert(now.mono);
    }

    pub(super) fn forget_digest(&mut self) {
        self.digest = None;
    }

    pub(super) fn own_record_changed(&mut self, now: Now, repeats: u32) {
        self.own_repeats = repeats;
        self.record_changed(now);
    }
}

/// Number of messages in which each node repeats a record. Grows with the logarithm of the cluster's size, so
/// that every node receives the record several times.
pub(super) fn repeats(others: usize) -> u32 {
    let nodes = others as f64 + 1.0;
    nodes.ln().ceil() as u32 + 4
}

pub(super) fn wait(timing: &Timing, rng: &mut impl Rng) -> Duration {
    let (min, max) = (timing.gossip_interval_min, timing.gossip_interval_max);
    min + max.saturating_sub(min).mul_f64(rng.random_range(0.0..=1.0))
}

impl Membership {
    /// Selects records for a message: this node's own record, the receiver's record if the receiver must refute it,
    /// and then recent changes, the least repeated first.
    pub(super) fn rumours_for(&mut self, target: &NodeId, most: usize) -> Vec<Member> {
        let mut out = vec![self.me.clone()];
        let believed = self.peers.get(target).map(|peer| &peer.member);
        out.extend(believed.filter(|member| member.state != MemberState::Alive).cloned());
        let mut fresh: Vec<&mut Peer> = self
            .peers
            .iter_mut()
            .filter(|(id, peer)| peer.repeats > 0 && *id != target)
            .map(|(_, p)| p)
            .collect();
        fresh.sort_by_key(|peer| std::cmp::Reverse(peer.repeats));
        for peer in fresh.into_iter().take(most.saturating_sub(out.len())) {
            peer.repeats -= 1;
            out.push(peer.member.clone());
        }
        out
    }

    pub(super) fn send_gossip(&mut self, now: Now, rng: &mut impl Rng, out: &mut Outbox) {
        if self.gossip.next_round.is_none_or(|at| at > now.mono) {
            return;
        }
        self.gossip.next_round = None;
        let mut has_sent = false;
        let fanout = if self.is_small_partition() { usize::MAX } else { GOSSIP_FANOUT };
        for target in some_of(self.reachable(), fanout, rng) {
            let is_news = |(id, peer): (&NodeId, &Peer)| peer.repeats > 0 && *id != target;
            if self.gossip.own_repeats == 0 && !self.peers.iter().any(is_news) {
                continue;
            }
            self.gossip.own_repeats = self.gossip.own_repeats.saturating_sub(1);
            let rumours = self.rumours_for(&target, GOSSIP_RUMOURS_MAX);
            out.send(&target, Message::Gossip(Gossip { rumours, unreached: self.unreached() }));
            has_sent = true;
        }
        let has_more = self.gossip.own_repeats > 0 || self.peers.values().any(|peer| peer.repeats > 0);
        // If no member is reachable, later pings carry the changes.
        self.gossip.next_round = (has_sent && has_more).then(|| now.mono + self.timing.probe_interval / 5);
    }

    pub(super) fn exchange_tables(&mut self, now: Now, rng: &mut impl Rng, out: &mut Outbox) {
        if self.gossip.next_exchange > now.mono {
            return;
        }
        self.gossip.next_exchange = now.mono + wait(&self.timing, rng);
        if self.hosted.is_some() {
            // Its pings go on until the tables are equal.
            return;
        }
        let count = rng.random_range(1..=EXCHANGE_PEERS_MAX);
        // Over far links, only a digest that differs is worth a table.
        let near = self.reachable().into_iter().filter(|peer| !out.links.is_far(peer)).collect();
        for peer in some_of(near, count, rng) {
            out.send(&peer, self.table(true));
        }
    }

    pub(super) fn table(&self, answer: bool) -> Message {
        let others = self.peers.values().map(|peer| peer.member.clone());
        Message::MemberTable(MemberTable {
            members: [self.me.clone()].into_iter().chain(others).collect(),
            answer,
        })
    }

    /// Handles a ping.
    pub fn on_ping(
        &mut self,
        now: Now,
        from: &NodeId,
        Ping { nonce, table, rumours, .. }: Ping,
        own_seen: u64,
        out: &mut Outbox,
    ) {
        let table = self.check_own_record(from, &rumours, table, out);
        if self.on_rumours(now, from, rumours, own_seen, out)
            && let Some(peer) = self.peers.get_mut(from)
        {
            peer.table = table;
            let rumours = self.rumours_for(from, RUMOURS_MAX);
            out.send(from, Message::Pong(Pong { nonce, seen: own_seen, table: self.digest(), rumours }));
        }
    }

    /// Handles a pong. If the tables differ although no gossip is pending, some gossip was lost, and whole
    /// tables are exchanged.
    pub fn on_pong(
        &mut self,
        now: Now,
        from: &NodeId,
        Pong { table, rumours, .. }: Pong,
        own_seen: u64,
        out: &mut Outbox,
    ) {
        let table = self.check_own_record(from, &rumours, table, out);
        let is_ours = self.on_rumours(now, from, rumours, own_seen, out);
        if let Some(peer) = self.peers.get_mut(from).filter(|_| is_ours) {
            peer.table = table;
        }
        if !is_ours || table == 0 || table == self.digest() {
            return;
        }
        let is_quiet = self.gossip.next_round.is_none() && self.gossip.next_repair <= now.mono;
        let is_next_door = self.hosted.is_some() || out.links.via(from).is_none();
        if is_quiet && is_next_door && self.peers.contains_key(from) {
            self.gossip.next_repair = now.mono + self.timing.probe_interval * 2 + out.links.patience(from);
            out.count("tables_differed", 1);
            out.send(from, self.table(true));
        }
    }

    /// Sends the table to a member whose own record is tied with the known one, so that it raises its record. The digests do
    /// not show a tie, so the member's digest `table` is then returned as 0, which means unknown and keeps the pings going.
    fn check_own_record(&self, from: &NodeId, rumours: &[Member], table: u64, out: &mut Outbox) -> u64 {
        let is_tied = rumours.first().zip(self.member(from)).is_some_and(|(own, known)| {
            own.id == known.id && own.address == known.address && merge::are_tied(own, known)
        });
        if !is_tied || self.joining.has_withdrawn() {
            return table;
        }
        out.send(from, self.table(false));
        0
    }

    /// Digest of the records of all members that are alive, suspect or down, and of the revocations.
    pub(super) fn digest(&mut self) -> u64 {
        if let Some(digest) = self.gossip.digest {
            return digest;
        }
        let counted = self.peers.values().map(|peer| &peer.member).filter(|it| it.state <= MemberState::Down);
        let of_member = |member: &Member| {
            let (boot_count, incarnation, state) = merge::rank(member);
            let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
            hasher.update(&boot_count.to_le_bytes());
            hasher.update(&incarnation.to_le_bytes());
            hasher.update(&[state as u8]);
            hasher.update(member.id.as_str().as_bytes());
            hasher.digest()
        };
        let sum = counted.chain([&self.me]).map(of_member).fold(self.revoked.all.digest(), u64::wrapping_add);
        *self.gossip.digest.insert(sum.max(1))
    }

    /// Handles a gossip message.
    pub fn on_gossip(
        &mut self,
        now: Now,
        from: &NodeId,
        Gossip { rumours, unreached }: Gossip,
        own_seen: u64,
        out: &mut Outbox,
    ) {
        out.count("rumours", rumours.len() as u64);
        if self.on_rumours(now, from, rumours, own_seen, out) {
            self.on_unreached(from, &unreached);
        }
    }

    /// Merges the records of a message. Returns whether the sender is accepted as a member.
    fn on_rumours(
        &mut self,
        now: Now,
        from: &NodeId,
        rumours: Vec<Member>,
        own_seen: u64,
        out: &mut Outbox,
    ) -> bool {
        if self.joining.has_withdrawn() {
            // This node has withdrawn. For the other members, its id belongs to the node that joined first.
            return false;
        }
        let own = rumours.first().filter(|own| own.id == *from).cloned();
        if let Some(own) = &own
            && !self.accepts(now, own, &rumours, own_seen, out)
        {
            return false;
        }
        let is_new = !self.peers.contains_key(from);
        for rumour in rumours.into_iter().take(GOSSIP_RUMOURS_MAX) {
            self.merge(now, rumour, out);
        }
        let is_first = self.on_heard(now, from, out);
        if is_first && (is_new || !self.joining.has_table) {
            // Only a whole table tells a node with a wiped disk about its earlier runs, or introduces two
            // clusters that meet.
            out.send(from, self.table(true));
        }
        true
    }
}
