//! The member table: the members of the cluster and their states.
//!
//! For each member, the record with the greatest `(boot count, incarnation, state)` wins. Gossip and table
//! exchanges therefore use the same merge. Only a member itself raises its boot count and incarnation, to
//! refute that it is suspect or down. A member that is down stays in the table and is still probed, so it
//! returns without help.
//!
//! `merge` merges records, `probe` and `suspicion` detect failures, `gossip` spreads changes, `join` accepts
//! nodes, `removal` removes them, `revoked` locks them out, `renamed` retires old names, and `downtime` forgets those that are down for too long.
//! `founding` tells a new cluster from one that is out of reach. `former` knows the members of a restored backup, and `rule_change` those that lack new rules.
//! `far` follows the link layer, `level` raises the cluster level, and `hosted` lets a partition rely on the failure detector of its node.

mod downtime;
mod far;
mod former;
mod founding;
mod gossip;
mod hosted;
mod join;
mod level;
mod merge;
mod probe;
mod quorum;
mod removal;
mod renamed;
mod revoked;
pub(crate) mod rule_change;
mod suspicion;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::seq::SliceRandom;
use rand::{Rng, RngExt};

use crate::model::{
    Address, Instant, Member, MemberState, MemberView, NodeId, Now, Origin, QuorumState, WallTime,
};
use crate::protocol::outbox::Outbox;
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::Message;
use crate::storage::Batch;
use crate::storage::rows::{self, MemberRow};

pub use gossip::{GOSSIP_RUMOURS_MAX, RUMOURS_MAX};
pub use merge::MEMBERS_MAX;
pub use probe::PROBE_STEPS;
pub use quorum::{Copies, Quorum};
pub use renamed::OLD_NAMES_MAX;

/// The member table of one node, with its timers.
#[derive(Debug)]
pub struct Membership {
    me: Member,
    timing: Timing,
    /// Maximum number of records in `peers`.
    members_max: usize,
    peers: BTreeMap<NodeId, Peer>,
    /// Members whose stored row is outdated.
    unsaved: BTreeSet<NodeId>,
    joining: join::Joining,
    search: founding::Search,
    probing: probe::Probing,
    gossip: gossip::GossipState,
    /// The next time to ping all suspects, so that they learn of the suspicion.
    next_suspect_ping: Option<Instant>,
    downtime: downtime::Downtime,
    /// Earlier node ids under which this disk was used. Other nodes may still count them as members.
    old_names: Vec<NodeId>,
    /// Whether the stored list of old names is outdated.
    has_unsaved_names: bool,
    former: former::FormerMembers,
    revoked: revoked::RevokedNodes,
    /// Members that joined or returned since the last call of [`Membership::take_met`].
    met: Vec<NodeId>,
    /// Whether the process of a member has ended since the last call of [`Membership::take_has_ended`].
    has_ended: bool,
    /// Whether a peer has had the record of an earlier process of this node that has left.
    has_left_before: bool,
    /// The time since which the records of all members support a higher cluster level.
    supported_since: Option<Instant>,
    /// Set in the replica of a partition.
    hosted: Option<hosted::Hosted>,
}

/// This node's knowledge of another member.
#[derive(Debug)]
struct Peer {
    member: Member,
    /// The time of the last message from the member: `heard` by the monotonic clock, `last_seen` by the wall clock.
    /// `heard` is `None` until the first one in this run.
    heard: Option<Instant>,
    last_seen: WallTime,
    /// The time of its last message to a partition of this node.
    traffic: Option<Instant>,
    /// The last ping over a far link.
    pinged: Option<Instant>,
    /// The boot count of its process, if the last notice of that process was its farewell.
    farewell: Option<u64>,
    /// Digest of its table in its last ping or pong; 0 before the first one.
    table: u64,
    /// Set while the member is suspect.
    suspicion: Option<suspicion::Suspicion>,
    /// Number of further messages that include this record as gossip.
    repeats: u32,
    /// Time that the member has been down while this node was running, with or without a majority.
    away: Duration,
}

impl Membership {
    /// Creates the table from the stored records. `me` is this node's record for the new run.
    pub fn load(
        me: Member,
        known: Vec<MemberRow>,
        seeds: Vec<Address>,
        timing: Timing,
        now: Now,
        rng: &mut impl Rng,
    ) -> Membership {
        let mut table = Membership {
            unsaved: [me.id.clone()].into(),
            search: founding::Search::new(&me, &seeds, now),
            joining: join::Joining::new(&me, seeds, now),
            probing: probe::Probing::new(now.mono + timing.probe_interval),
            gossip: gossip::GossipState::new(now.mono + gossip::wait(&timing, rng)),
            next_suspect_ping: None,
            downtime: downtime::Downtime::new(&timing, now),
            old_names: Vec::new(),
            has_unsaved_names: false,
            former: former::FormerMembers::default(),
            revoked: revoked::RevokedNodes::default(),
            members_max: MEMBERS_MAX,
            peers: BTreeMap::new(),
            met: Vec::new(),
            has_ended: false,
            has_left_before: false,
            supported_since: None,
            hosted: None,
            me,
            timing,
        };
        for row in known {
            if row.member.id == table.me.id {
                continue;
            }
            // A stored record may be outdated. Members that were alive are probed at once, and suspects get
            // the full time to answer again.
            let is_suspect = row.member.state == MemberState::Suspect;
            let id = row.member.id.clone();
            let peer = Peer { last_seen: row.last_seen, away: row.away, ..Peer::new(row.member) };
            table.peers.insert(id.clone(), peer);
            if is_suspect {
                table.begin_suspicion(now, &id);
            }
        }
        table
    }

    /// Sets the maximum number of other members.
    #[must_use]
    pub fn with_members_max(mut self, members_max: usize) -> Membership {
        self.members_max = members_max;
        self
    }

    /// The reason why no member accepts this node, if it was refused.
    pub fn refused(&self) -> Option<&str> {
        self.joining.refused.as_deref().filter(|_| !self.joining.has_table)
    }

    /// This node's own record.
    pub fn me(&self) -> &Member {
        &self.me
    }

    /// The timers.
    pub fn timing(&self) -> &Timing {
        &self.timing
    }

    /// Changes this node's own record, with a new incarnation so that the others accept it.
    pub fn update_me(&mut self, now: Now, change: impl FnOnce(&mut Member)) {
        change(&mut self.me);
        self.supersede(now, self.me.boot_count, self.me.incarnation);
    }

    /// Changes the timers. Probes and suspicions that have started keep their deadlines.
    pub fn set_timing(&mut self, now: Now, timing: Timing, rng: &mut impl Rng) {
        self.timing = timing;
        self.gossip.next_exchange = now.mono + gossip::wait(&self.timing, rng);
        self.probing.next_probe = now.mono + self.timing.probe_interval;
    }

    /// The address of a member.
    pub fn address(&self, id: &NodeId) -> Option<&Address> {
        self.peers.get(id).map(|peer| &peer.member.address)
    }

    /// The record of another member.
    pub fn member(&self, id: &NodeId) -> Option<&Member> {
        self.peers.get(id).map(|peer| &peer.member)
    }

    /// All records except this node's own, in id order. Includes members that left or were forgotten.
    pub fn others(&self) -> impl Iterator<Item = &Member> {
        self.peers.values().map(|peer| &peer.member)
    }

    /// Whether this node replicates with another: it must be a member with the same policies that was not
    /// forgotten.
    pub fn takes_data_from(&self, id: &NodeId) -> bool {
        self.peers.get(id).is_some_and(|peer| {
            peer.member.state != MemberState::Forgotten && peer.member.policies == self.me.policies
        })
    }

    /// Members that are alive or suspect, in id order.
    pub fn reachable(&self) -> Vec<NodeId> {
        self.in_states(&[MemberState::Alive, MemberState::Suspect])
    }

    /// Members that are alive, in id order, without this node.
    pub fn healthy(&self) -> Vec<NodeId> {
        self.in_states(&[MemberState::Alive])
    }

    /// Reachable members with the same policies.
    pub fn data_peers(&self) -> Vec<NodeId> {
        let mut peers = self.reachable();
        peers.retain(|id| self.takes_data_from(id));
        peers
    }

    /// Number of members that are alive, suspect or down, with this node.
    pub fn count(&self) -> usize {
        self.in_states(&[MemberState::Alive, MemberState::Suspect, MemberState::Down]).len() + 1
    }

    /// Members that are alive, suspect or down, in id order, without this node.
    pub fn counted(&self) -> Vec<NodeId> {
        self.in_states(&[MemberState::Alive, MemberState::Suspect, MemberState::Down])
    }

    /// Whether this node knows the members: it has received a member table in this run, or it is alone.
    /// It is alone if it has no seed nodes, or if all other members have left and no seed node answers.
    pub fn knows_members(&self) -> bool {
        self.joining.has_table
            || match self.peers.is_empty() {
                true => self.joining.is_alone(),
                false => {
                    self.hosted.is_none()
                        && self.joining.is_unanswered()
                        && self.others().all(|it| it.state > MemberState::Down)
                }
            }
    }

    /// Whether this node knows other members, or knows that there are none.
    pub fn knows_any(&self) -> bool {
        !self.peers.is_empty() || self.knows_members()
    }

    /// Digest of the ids of all members that are alive, suspect or down. Equal digests mean that two nodes
    /// know the same members.
    pub fn membership_digest(&self) -> u64 {
        let others = self.peers.values().filter(|peer| peer.member.state <= MemberState::Down);
        let mut ids: Vec<&NodeId> = others.map(|peer| &peer.member.id).chain([&self.me.id]).collect();
        ids.sort();
        let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
        for id in ids {
            hasher.update(&(id.as_str().len() as u64).to_be_bytes());
            hasher.update(id.as_str().as_bytes());
        }
        hasher.digest()
    }

    /// The time of the last message from a member, by this node's wall clock. It is stored with each change of its record.
    pub(crate) fn last_seen(&self, id: &NodeId) -> Option<WallTime> {
        self.peers.get(id).map(|peer| peer.last_seen).filter(|at| at.0 > 0)
    }

    /// The boot count of a member.
    pub fn boot_count(&self, id: &NodeId) -> Option<u64> {
        self.peers.get(id).map(|peer| peer.member.boot_count)
    }

    /// The origins of the members' current runs. Members write under no other origin.
    pub fn open_origins(&self) -> BTreeSet<Origin> {
        let members = self.peers.values().filter(|peer| peer.member.state <= MemberState::Down);
        let others = members.filter_map(|peer| peer.member.origin);
        others.chain(self.me.origin).collect()
    }

    /// Number of members that are alive, with this node.
    pub fn alive_count(&self) -> usize {
        self.in_states(&[MemberState::Alive]).len() + 1
    }

    /// All members that are not forgotten, with this node, in id order.
    pub fn view(&self, now: Now) -> Vec<MemberView> {
        let me = MemberView { member: self.me.clone(), last_seen: now.wall };
        let others = self.peers.values().filter(|peer| peer.member.state != MemberState::Forgotten);
        let others = others.map(|peer| MemberView { member: peer.member.clone(), last_seen: peer.last_seen });
        let mut all: Vec<MemberView> = others.chain([me]).collect();
        all.sort_by(|a, b| a.member.id.cmp(&b.member.id));
        all
    }

    /// Members that joined or returned since the last call.
    pub fn take_met(&mut self) -> Vec<NodeId> {
        std::mem::take(&mut self.met)
    }

    /// Notes the last notice of a member: the farewell of the process with this boot count, or another one.
    pub(crate) fn set_farewell(&mut self, id: &NodeId, boot_count: Option<u64>) {
        self.peers.get_mut(id).into_iter().for_each(|peer| peer.farewell = boot_count);
    }

    /// Whether a member has restarted or was removed since the last call, without a farewell.
    pub(crate) fn take_has_ended(&mut self) -> bool {
        std::mem::take(&mut self.has_ended)
    }

    /// Whether a peer has told this process that a node with its id has left the cluster.
    pub(crate) fn has_left_before(&self) -> bool {
        self.has_left_before
    }

    /// Whether a record has changed since the last call of [`Membership::save`].
    pub fn has_changed(&self) -> bool {
        !self.unsaved.is_empty() || self.revoked.is_unsaved()
    }

    /// Adds the records that changed since the last call to `batch`. Returns whether this node's own record
    /// is among them.
    pub fn save(&mut self, batch: &mut Batch) -> bool {
        if std::mem::take(&mut self.has_unsaved_names) {
            rows::put_old_names(batch, &self.old_names);
        }
        self.former.save(batch);
        self.revoked.save(batch);
        let mut own = false;
        for id in std::mem::take(&mut self.unsaved) {
            if id == self.me.id {
                own = true;
            } else if let Some(peer) = self.peers.get(&id) {
                let row =
                    MemberRow { member: peer.member.clone(), last_seen: peer.last_seen, away: peer.away };
                rows::put_member(batch, &row);
            } else {
                rows::remove_member(batch, &id);
            }
        }
        own
    }

    /// Records that a member is alive, because it sent a message. Returns whether it was the first one in
    /// this run.
    pub fn on_heard(&mut self, now: Now, from: &NodeId, out: &mut Outbox) -> bool {
        let Some(peer) = self.peers.get_mut(from) else { return false };
        let is_first = peer.heard.is_none();
        peer.heard = Some(now.mono);
        peer.last_seen = now.wall;
        if is_first && !self.met.contains(from) {
            self.met.push(from.clone());
        }
        self.answered(from, out);
        is_first
    }

    /// Whether a member has sent a message in this run.
    pub(crate) fn has_heard(&self, id: &NodeId) -> bool {
        self.peers.get(id).is_some_and(|peer| peer.heard.or(peer.traffic).is_some())
    }

    /// Runs all timers that are due.
    pub fn on_tick(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        if self.me.state == MemberState::Left {
            return;
        }
        self.detect_stall(now, out);
        self.follow_former_members(now, out);
        self.join_if_due(now, rng, out);
        self.check_claims(now, own_seen, out);
        if self.joining.has_withdrawn() {
            return;
        }
        self.expire_suspicions(now, out);
        self.retire_old_names(now, out);
        self.run_probes(now, own_seen, rng, out);
        self.ping_suspects(now, own_seen, rng, out);
        self.send_gossip(now, rng, out);
        self.exchange_tables(now, rng, out);
        self.forget_down_members(now, out);
    }

    /// The time of the next timer.
    pub fn next_wakeup(&self) -> Option<Instant> {
        if self.me.state == MemberState::Left {
            return None;
        }
        let joining = self.joining.next_wakeup();
        if self.joining.has_withdrawn() {
            return joining;
        }
        let first_down =
            || self.peers.values().filter_map(|peer| Some(peer.suspicion.as_ref()?.down_at)).min();
        debug_assert!(self.next_suspect_ping.is_some() || first_down().is_none(), "suspects are pinged");
        let timers = [
            joining,
            self.probing.next_wakeup(self.is_resting()),
            self.next_suspect_ping,
            self.next_suspect_ping.and_then(|_| first_down()),
            self.gossip.next_wakeup(),
        ];
        Some(timers.into_iter().flatten().fold(self.downtime.next_step, Instant::min))
    }

    /// Detects that this node itself was stopped for a while. It then cannot judge the silence of others, so
    /// suspicions are extended and open probes are dropped.
    fn detect_stall(&mut self, now: Now, out: &mut Outbox) {
        let Some(due) = self.next_wakeup() else { return };
        let late = now.mono.since(due);
        if late <= self.timing.probe_interval {
            return;
        }
        out.count("stalls", 1);
        self.probing.drop_probes();
        self.downtime.skip(late);
        for peer in self.peers.values_mut() {
            if let Some(suspicion) = &mut peer.suspicion {
                suspicion.since = suspicion.since + late;
                suspicion.down_at = suspicion.down_at + late;
            }
        }
    }

    fn in_states(&self, states: &[MemberState]) -> Vec<NodeId> {
        let wanted = self.peers.values().filter(|peer| states.contains(&peer.member.state));
        wanted.map(|peer| peer.member.id.clone()).collect()
    }
}

impl Peer {
    fn new(member: Member) -> Peer {
        Peer {
            member,
            heard: None,
            last_seen: WallTime(0),
            traffic: None,
            pinged: None,
            farewell: None,
            table: 0,
            suspicion: None,
            repeats: 0,
            away: Duration::ZERO,
        }
    }
}

/// Draws at most `count` elements at random.
fn some_of(mut from: Vec<NodeId>, count: usize, rng: &mut impl Rng) -> Vec<NodeId> {
    let (chosen, _) = from.partial_shuffle(rng, count);
    chosen.to_vec()
}

#[cfg(test)]
mod tests;
