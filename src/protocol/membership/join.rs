//! Joining, and conflicts about node ids.
//!
//! A node sends its table to its seed nodes, with exponential backoff, until one replies. Later it keeps
//! trying seed addresses that belong to no known member. Seed nodes that start late, and halves of a cluster
//! that never met, find each other this way.
//!
//! A node id belongs to one node. If a second node claims the id of a live member, that member is pinged. If that
//! member replies, the claim is refused, with the reason. If a node learns that another node with the same id joined
//! first, it withdraws and only keeps trying to join. An id therefore never alternates between two nodes.

use super::*;
use crate::model::Mode;
use crate::protocol::backoff::backoff;
use crate::protocol::link::named_address;
use crate::protocol::outbox::Level;
use crate::protocol::wire::message::{MemberTable, Refuse};

/// Maximum number of members that a node contacts at its start. Gossip informs the others.
pub const CONTACTED_MAX: usize = 8;
/// Maximum length of a refusal reason from another node, in characters. The rest is cut off.
pub const REASON_CHARS_MAX: usize = 200;
/// Maximum number of reasons that are remembered, so that each is reported only once. When the limit is reached, all
/// are forgotten.
pub const REFUSALS_MAX: usize = 64;
/// Maximum number of claims that are checked at a time.
pub const CLAIMS_MAX: usize = 16;
/// After this many attempts to join, the last member of a cluster counts as alone.
const UNANSWERED_MAX: u32 = 5;
/// A metered member tries unknown seed addresses up to this many times less often.
const METERED_PATIENCE: u32 = 120;
/// Its pause grows with this part of the time for which it has tried. The nodes of a new shop meet each other before their hub is up.
const METERED_PAUSE_SHARE: u32 = 8;

#[derive(Debug)]
pub(super) struct Joining {
    /// Addresses of the seed nodes.
    seeds: Vec<Address>,
    /// The start of the node, or the last change of `seeds`.
    seeds_since: Instant,
    failures: u32,
    /// Whether a member's table has arrived in this run.
    pub(super) has_table: bool,
    /// Another node with the same id joined first.
    has_withdrawn: bool,
    /// The time since which an earlier holder of this node's id has been suspect.
    holder_suspect_since: Option<Instant>,
    /// The last reason for which a member refused this node.
    pub(super) refused: Option<String>,
    next: Option<Instant>,
    claims: BTreeMap<NodeId, Claim>,
    /// Reasons that were already sent or reported.
    refusals: BTreeSet<(Address, String)>,
}

/// A node claims the id of a member that is alive at another address.
#[derive(Debug)]
struct Claim {
    member: Member,
    next_ask: Instant,
    until: Instant,
}

impl Joining {
    pub(super) fn new(me: &Member, seeds: Vec<Address>, now: Now) -> Joining {
        let mut seeds: Vec<Address> = seeds.into_iter().filter(|seed| *seed != me.address).collect();
        seeds.sort();
        seeds.dedup();
        Joining {
            seeds,
            seeds_since: now.mono,
            failures: 0,
            has_table: false,
            has_withdrawn: false,
            holder_suspect_since: None,
            refused: None,
            next: Some(now.mono),
            claims: BTreeMap::new(),
            refusals: BTreeSet::new(),
        }
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        self.claims.values().map(|claim| claim.next_ask.min(claim.until)).chain(self.next).min()
    }

    /// Contacts the seed nodes at this time at the latest.
    pub(super) fn try_by(&mut self, at: Instant) {
        self.next = Some(self.next.map_or(at, |next| next.min(at)));
    }

    /// Makes an attempt that is overdue due now.
    pub(super) fn skip_to(&mut self, now: Instant) {
        self.next = self.next.map(|next| next.max(now));
    }

    /// The addresses of the seed nodes, without the advertised one of this node.
    pub(super) fn seeds(&self) -> &[Address] {
        &self.seeds
    }

    /// Whether this node has no seed nodes to join.
    pub(super) fn is_alone(&self) -> bool {
        self.seeds.is_empty()
    }

    /// Whether a removed member has had time to return.
    pub(super) fn is_unanswered(&self) -> bool {
        self.failures > UNANSWERED_MAX
    }

    pub(super) fn has_withdrawn(&self) -> bool {
        self.has_withdrawn
    }

    /// Remembers a reason. Returns whether it is new.
    fn note(&mut self, address: &Address, reason: &str) -> bool {
        if self.refusals.len() >= REFUSALS_MAX {
            self.refusals.clear();
        }
        self.refusals.insert((address.clone(), reason.to_owned()))
    }
}

impl Membership {
    /// Adds an address to the seed nodes, and tries to join at once.
    pub fn join(&mut self, now: Now, address: Address) {
        if address != self.me.address && !self.joining.seeds.contains(&address) {
            self.joining.seeds.push(address);
            self.joining.seeds_since = now.mono;
        }
        // An operator who tries again wants to see the reason again.
        self.joining.refusals.clear();
        self.joining.failures = 0;
        self.joining.next = Some(now.mono);
    }

    /// Replaces the seed nodes, and contacts the new ones at once.
    pub fn set_seeds(&mut self, now: Now, mut seeds: Vec<Address>) {
        seeds.retain(|seed| *seed != self.me.address);
        seeds.sort();
        seeds.dedup();
        if seeds != self.joining.seeds {
            (self.joining.seeds, self.joining.seeds_since) = (seeds, now.mono);
            self.joining.failures = 0;
            self.joining.next = Some(now.mono);
        }
    }

    /// Sends the member table to the seed nodes and to some known members, with exponential backoff until one
    /// replies.
    pub(super) fn join_if_due(&mut self, now: Now, rng: &mut impl Rng, out: &mut Outbox) {
        if self.joining.next.is_none_or(|at| at > now.mono) {
            return;
        }
        // A hub that has left cannot dial its sites when it returns (regression `hub_returns_after_it_has_left`).
        let mut contacted = self.seeds_without(|member| member.state < MemberState::Left);
        if !self.joining.has_table {
            let known = self.in_states(&[MemberState::Alive, MemberState::Suspect, MemberState::Down]);
            let known = some_of(known, CONTACTED_MAX, rng);
            contacted.extend(
                known.iter().filter_map(|id| self.member(id)).map(|member| out.links.address(member)),
            );
            contacted.extend(self.joining.seeds.iter().cloned());
            contacted.sort();
            contacted.dedup();
        }
        for address in &contacted {
            out.send_to(address, self.table(true));
        }
        self.joining.failures += 1;
        let (tried_for, usual) = (now.mono.since(self.joining.seeds_since), self.timing.retry_max);
        let wait = match self.joining.has_table {
            true if out.links.is_sparing() => {
                (tried_for / METERED_PAUSE_SHARE).clamp(usual, usual * METERED_PATIENCE)
            }
            true => usual,
            false => backoff(&self.timing, self.joining.failures, rng) + out.links.patience_with_all(),
        };
        let is_alone = self.joining.is_alone() && self.peers.is_empty();
        self.joining.next = (!is_alone).then(|| now.mono + wait);
    }

    /// Whether there is nobody left to contact, and no claim to check.
    pub(super) fn has_joined_all(&self) -> bool {
        self.knows_members() && self.joining.claims.is_empty() && self.unknown_seeds().is_empty()
    }

    /// Seed addresses that belong to no known member.
    pub(super) fn unknown_seeds(&self) -> Vec<Address> {
        self.seeds_without(|member| member.state != MemberState::Forgotten)
    }

    /// Seed addresses that belong to no member that `counts`.
    pub(super) fn seeds_without(&self, counts: impl Fn(&Member) -> bool) -> Vec<Address> {
        let is_known = |seed: &Address| {
            let named = named_address(seed);
            let has_it = |it: &Member| {
                named.as_ref().map_or(it.address == *seed, |(id, at)| it.id == *id && it.address == *at)
            };
            self.others().any(|member| has_it(member) && counts(member))
        };
        self.joining.seeds.iter().filter(|seed| !is_known(seed)).cloned().collect()
    }

    /// Merges a member's table. The first record is the sender's own.
    pub fn on_member_table(
        &mut self,
        now: Now,
        from: &NodeId,
        MemberTable { members, answer }: MemberTable,
        own_seen: u64,
        out: &mut Outbox,
    ) {
        let Some(sender) = members.first().filter(|sender| sender.id == *from).cloned() else {
            out.count("tables_malformed", 1);
            return;
        };
        if sender.id == self.me.id && sender.address == self.me.address {
            // The seed address belongs to this node itself.
            return;
        }
        if !self.accepts(now, &sender, &members, own_seen, out) {
            return;
        }
        for member in members {
            self.merge(now, member, out);
        }
        self.on_heard(now, from, out);
        if sender.state == MemberState::Alive {
            if !self.joining.has_table {
                let has_seeds = !self.joining.seeds.is_empty();
                self.joining.next = has_seeds.then(|| now.mono + self.timing.retry_max);
            }
            self.joining.has_table = true;
            self.joining.has_withdrawn = false;
            self.joining.refused = None;
            self.joining.failures = 0;
        }
        self.follow_former_members(now, out);
        if answer {
            out.send_to(&out.links.address(&sender), self.table(false));
        }
        self.send_revocations(from, out);
    }

    /// Whether the sender may be a member. If not, it is refused with a reason, or its claim to the id is
    /// checked first. `records` are those in its message.
    pub(super) fn accepts(
        &mut self,
        now: Now,
        sender: &Member,
        records: &[Member],
        own_seen: u64,
        out: &mut Outbox,
    ) -> bool {
        if sender.id == self.me.id {
            let reason = format!("node id {} is already in use at {}", sender.id, self.me.address);
            self.refuse(sender, "name-conflict", reason, out);
            return false;
        }
        self.note_former_levels(now, records);
        if let Some(reason) = self.level_conflict(sender, records) {
            self.refuse(sender, "protocol-conflict", reason, out);
            return false;
        }
        if !self.peers.contains_key(&sender.id) && !self.has_room() {
            let reason = format!(
                "there is no room for {}: the cluster has its maximum of {} members; remove dead ones first",
                sender.id,
                self.count()
            );
            self.refuse(sender, "members-full", reason, out);
            return false;
        }
        self.detect_address_reuse(now, sender, out);
        let Some(peer) = self.peers.get(&sender.id) else { return true };
        let is_elsewhere = peer.member.address != sender.address;
        let holds_name = peer.member.state <= MemberState::Suspect;
        if !is_elsewhere {
            self.refuse_claim(sender, out);
            return true;
        }
        // A process that stops in order gives up the name. Its last messages may arrive after those of its successor.
        let precedes =
            |one: &Member, other: &Member| one.mode == Mode::Draining && one.boot_count < other.boot_count;
        if precedes(sender, &peer.member) {
            return false;
        }
        if !holds_name || precedes(&peer.member, sender) {
            return true;
        }
        self.claim(now, sender, own_seen, out);
        false
    }

    fn refuse(&mut self, sender: &Member, event: &'static str, reason: String, out: &mut Outbox) {
        if self.joining.note(&sender.address, &reason) {
            out.count("joins_refused", 1);
            let text = format!("{} at {}: {reason}", sender.id, sender.address);
            out.event(Level::Warn, event, text);
        }
        out.send_to(&out.links.address(sender), Message::Refuse(Refuse { reason }));
    }

    /// Checks whether the current holder of the id is alive. It has the duration of a probe to reply.
    fn claim(&mut self, now: Now, sender: &Member, own_seen: u64, out: &mut Outbox) {
        if self.joining.claims.contains_key(&sender.id) {
            return;
        }
        if self.joining.claims.len() >= CLAIMS_MAX {
            out.count("claims_over_limit", 1);
            return;
        }
        let pause = self.timing.probe_interval / 2;
        let claim = Claim {
            member: sender.clone(),
            next_ask: now.mono + pause,
            until: now.mono + pause * PROBE_STEPS,
        };
        self.joining.claims.insert(sender.id.clone(), claim);
        self.ping(&sender.id.clone(), 0, own_seen, out);
    }

    /// Refuses the claim to an id, because its holder has replied. Gossip may have made the claimant itself the holder.
    fn refuse_claim(&mut self, holder: &Member, out: &mut Outbox) {
        if let Some(claim) = self.joining.claims.remove(&holder.id)
            && claim.member.address != holder.address
            && holder.mode != Mode::Draining
        {
            let reason = format!("node id {} is already in use at {}", holder.id, holder.address);
            self.refuse(&claim.member, "name-conflict", reason, out);
        }
    }

    pub(super) fn check_claims(&mut self, now: Now, own_seen: u64, out: &mut Outbox) {
        let due = |claim: &Claim| claim.next_ask.min(claim.until) <= now.mono;
        let due: Vec<NodeId> =
            self.joining.claims.iter().filter(|(_, claim)| due(claim)).map(|(id, _)| id.clone()).collect();
        for id in due {
            let claim = self.joining.claims.get_mut(&id).expect("just listed");
            if claim.until > now.mono {
                claim.next_ask = now.mono + self.timing.probe_interval / 2;
                self.ping(&id, 0, own_seen, out);
                continue;
            }
            let claim = self.joining.claims.remove(&id).expect("just looked");
            self.grant(now, claim.member, out);
        }
    }

    /// Accepts a claim that nobody contested: the node has moved, or its disk was wiped.
    fn grant(&mut self, now: Now, member: Member, out: &mut Outbox) {
        let (id, address) = (member.id.clone(), out.links.address(&member));
        let held = self.peers.get(&id).map(|peer| peer.member.clone());
        if let Some(held) = held.filter(|held| merge::rank(held) >= merge::rank(&member)) {
            // The node has lost its disk and with it its boot count. It learns its earlier boot count from the member
            // table of another node. Until then the old record is suspect.
            if held.state == MemberState::Alive {
                self.merge(now, Member { state: MemberState::Suspect, ..held }, out);
            }
        } else {
            self.merge(now, member, out);
            self.on_heard(now, &id, out);
        }
        out.send_to(&address, self.table(false));
    }

    /// Suspects the member that had the sender's address before. Sites may share an address, so one that is not reached yet gives no reason.
    fn detect_address_reuse(&mut self, now: Now, sender: &Member, out: &mut Outbox) {
        let is_other = |member: &&Member| {
            member.id != sender.id && member.address == sender.address && member.state == MemberState::Alive
        };
        let Some(other) = self.others().filter(|it| out.links.has_lost(&it.id)).find(is_other).cloned()
        else {
            return;
        };
        let text = format!("{} now uses {}, the address of {}", sender.id, sender.address, other.id);
        out.event(Level::Warn, "address-reused", text);
        self.merge(now, Member { state: MemberState::Suspect, ..other }, out);
    }

    /// Whether the other node with this node's id joined first, and so keeps the id.
    pub(super) fn yields_to(&self, record: &Member) -> bool {
        (record.joined, &record.address) < (self.me.joined, &self.me.address)
    }

    /// Whether another node with this node's id may still run. If it does, it refutes a suspicion in time. The others may never
    /// call it down, because they take the messages of this node for its own.
    pub(super) fn may_hold_id(&mut self, now: Now, record: &Member) -> bool {
        let since = &mut self.joining.holder_suspect_since;
        *since = since.or(Some(now.mono)).filter(|_| record.state == MemberState::Suspect);
        let is_silent = since.is_some_and(|since| now.mono.since(since) >= 2 * self.timing.suspect_timeout);
        record.state <= MemberState::Suspect && !is_silent
    }

    /// Withdraws, because another node with the same id joined first.
    pub(super) fn withdraw(&mut self, now: Now, record: &Member, out: &mut Outbox) {
        let reason = format!(
            "node id {} is already in use at {}, by a node that joined first",
            record.id, record.address
        );
        if self.joining.note(&record.address, &reason) {
            out.event(Level::Warn, "name-conflict", format!("{reason}; this node stays out of the cluster"));
        }
        self.joining.refused = Some(reason);
        self.joining.has_withdrawn = true;
        self.joining.has_table = false;
        self.joining.next = Some(now.mono + self.timing.retry_max);
    }

    /// Another node refuses this one as a member.
    pub fn on_refused(&mut self, from: &NodeId, reason: &str, out: &mut Outbox) {
        let reason: String = reason.chars().take(REASON_CHARS_MAX).collect();
        let me = self.me.address.clone();
        if self.joining.note(&me, &reason) {
            out.event(Level::Warn, "refused", format!("{from} refuses this node as a member: {reason}"));
        }
        self.joining.refused = Some(reason);
    }
}
