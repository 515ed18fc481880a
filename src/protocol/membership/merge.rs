//! Merges member records: the record with the greatest `(boot count, incarnation, state)` wins.
//!
//! If this node receives a record of itself that is newer than its own, it raises its own boot count or incarnation
//! above that record.

use super::gossip::repeats;
use super::*;
use crate::protocol::outbox::Level;

/// Maximum number of members in the table. Further nodes are refused. Before that happens, records of removed members
/// are dropped.
pub const MEMBERS_MAX: usize = 1024;
/// Maximum accepted boot count. No node starts that often, and the counter cannot overflow.
pub const BOOT_COUNT_MAX: u64 = u64::MAX / 4;

impl Membership {
    pub(super) fn merge(&mut self, now: Now, record: Member, out: &mut Outbox) {
        if record.boot_count > BOOT_COUNT_MAX {
            out.count("members_malformed", 1);
            return;
        }
        if record.id == self.me.id {
            self.merge_own(now, &record, out);
            return;
        }
        if self.is_disproved(&record, out) {
            return;
        }
        if record.down_ms > 0 {
            self.count_downtime(now);
        }
        let Some(peer) = self.peers.get_mut(&record.id) else {
            self.add(now, record, out);
            return;
        };
        if rank(&record) == rank(&peer.member) {
            peer.member.down_ms = peer.member.down_ms.max(record.down_ms);
        }
        let joined = record.joined.min(peer.member.joined);
        if rank(&record) <= rank(&peer.member) {
            let is_stale = record.state != MemberState::Alive && rank(&record) < rank(&peer.member);
            if is_stale {
                // A node that still has the old record may have missed the refutation, so it is sent once
                // more.
                peer.repeats = peer.repeats.max(1);
            }
            if joined != peer.member.joined {
                peer.member.joined = joined;
                self.unsaved.insert(record.id);
            }
            return;
        }
        let id = record.id.clone();
        let before = std::mem::replace(&mut peer.member, Member { joined, ..record });
        self.changed(now, &id, &before, out);
    }

    /// Updates timers, gossip and events after a record was replaced.
    fn changed(&mut self, now: Now, id: &NodeId, before: &Member, out: &mut Outbox) {
        let repeats = if self.is_small_partition() { 0 } else { repeats(self.peers.len()) };
        let peer = self.peers.get_mut(id).expect("just merged");
        let after = peer.member.clone();
        debug_assert!(rank(&after) > rank(before), "an older record of {id} has won");
        peer.repeats = repeats;
        peer.suspicion = None;
        let run = |member: &Member| (member.boot_count, member.incarnation);
        if after.state != MemberState::Down || run(before) != run(&after) {
            peer.away = Duration::ZERO;
        }
        self.unsaved.insert(id.clone());
        self.gossip.record_changed(now);
        let is_new_boot = after.boot_count > before.boot_count;
        let is_orderly =
            peer.farewell == Some(before.boot_count) && after.boot_count <= before.boot_count + 1;
        self.has_ended |= !is_orderly
            && before.state <= MemberState::Down
            && (is_new_boot || after.state > MemberState::Down);
        let is_back = after.state == MemberState::Alive && (is_new_boot || before.state >= MemberState::Down);
        if is_back && !is_new_boot && out.links.is_neighbour(id) {
            // It may not have noticed the outage, and its next ping may be minutes away. The digest in a ping makes it pull.
            peer.pinged = None;
        }
        if is_back && !self.joining.has_table && out.links.is_metered_here() {
            // It has started offline. Its next attempt to join may be far off, and garbage collection waits for the table.
            self.joining.try_by(now.mono);
        }
        if is_back && !self.met.contains(id) {
            self.met.push(id.clone());
        }
        if before.state != after.state || is_new_boot {
            report_change(before, &after, out);
        }
        if before.address != after.address {
            let text = format!("{id} moved from {} to {}", before.address, after.address);
            out.event(Level::Info, "member-moved", text);
        }
        if before.policies != after.policies || before.protocol != after.protocol {
            self.report_differences(&after, out);
        }
        if after.state == MemberState::Suspect {
            self.begin_suspicion(now, id);
        }
        self.limit_removed();
    }

    fn add(&mut self, now: Now, record: Member, out: &mut Outbox) {
        if !self.has_room() {
            out.count("members_over_limit", 1);
            return;
        }
        if self.peers.len() >= self.members_max {
            // Otherwise, nodes with full tables would keep replacing each other's oldest records.
            if self.is_oldest_removed(&record) {
                return;
            }
            self.drop_oldest_removed();
        }
        if record.state == MemberState::Alive {
            // The member is not added to `met` here, but after its own first message. This record may come from
            // another node, and the member may no longer exist.
            out.event(Level::Info, "member-joined", format!("{} at {}", record.id, record.address));
        }
        self.report_differences(&record, out);
        if self.count() == self.members_max * 4 / 5 {
            let text = format!(
                "the cluster has {} of at most {} members; remove dead ones with `reknit members remove`",
                self.count(),
                self.members_max
            );
            out.event(Level::Warn, "members-near-limit", text);
        }
        self.unsaved.insert(record.id.clone());
        let (id, state) = (record.id.clone(), record.state);
        let repeats = if self.is_small_partition() { 0 } else { repeats(self.peers.len() + 1) };
        self.peers.insert(id.clone(), Peer { repeats, ..Peer::new(record) });
        self.gossip.record_changed(now);
        if state == MemberState::Suspect {
            self.begin_suspicion(now, &id);
        }
        self.limit_removed();
    }

    /// Whether the table has room for one more member.
    pub(super) fn has_room(&self) -> bool {
        self.peers.len() < self.members_max || self.count() <= self.peers.len()
    }

    /// Reports that a member has other policies, so that no data is replicated with it.
    fn report_differences(&self, member: &Member, out: &mut Outbox) {
        if member.policies != self.me.policies && member.state <= MemberState::Down {
            let text = format!(
                "{} has other policies or placement rules, so no data is replicated with it",
                member.id
            );
            out.event(Level::Warn, "policies-differ", text);
        }
    }

    /// Refutes a received record of this node that is newer than this node's own record.
    fn merge_own(&mut self, now: Now, record: &Member, out: &mut Outbox) {
        let is_elsewhere = record.address != self.me.address;
        self.has_left_before |= record.state == MemberState::Left;
        if record.joined < self.me.joined && !is_elsewhere {
            self.me.joined = record.joined;
            self.unsaved.insert(self.me.id.clone());
        }
        if are_tied(record, &self.me) {
            // The others must not keep the earlier record of equal rank.
            self.supersede(now, record.boot_count, record.incarnation);
        }
        if rank(record) <= rank(&self.me) || self.me.state == MemberState::Left {
            return;
        }
        if is_elsewhere && self.may_hold_id(now, record) && self.yields_to(record) {
            self.withdraw(now, record, out);
            return;
        }
        out.count("refutations", 1);
        if record.boot_count > self.me.boot_count || record.state > MemberState::Down {
            // The disk may lack writes that this node has confirmed, or that the others have made without it.
            self.me.quorum = QuorumState::Outside;
        }
        if record.state == MemberState::Suspect {
            self.probing.add_penalty();
        }
        if record.boot_count > self.me.boot_count {
            // The disk has lost earlier runs that other members remember, so the boot count must exceed
            // theirs.
            self.supersede(now, record.boot_count, u32::MAX);
        } else {
            self.supersede(now, record.boot_count, record.incarnation);
        }
    }

    /// Raises this node's record above the given boot count and incarnation.
    pub(super) fn supersede(&mut self, now: Now, boot_count: u64, incarnation: u32) {
        (self.me.boot_count, self.me.incarnation) = match incarnation.checked_add(1) {
            Some(next) => (boot_count, next),
            None => (boot_count + 1, 0),
        };
        self.unsaved.insert(self.me.id.clone());
        let repeats =
            if self.is_small_partition() { self.reachable().len() as u32 } else { repeats(self.peers.len()) };
        self.gossip.own_record_changed(now, repeats);
    }
}

/// The part of a record that decides which one wins.
pub(super) fn rank(member: &Member) -> (u64, u32, MemberState) {
    (member.boot_count, member.incarnation, member.state)
}

/// Whether two records of a member differ although neither wins. A restored disk repeats old boot counts.
pub(super) fn are_tied(one: &Member, other: &Member) -> bool {
    let content = |member: &Member| (member.quorum, member.mode, member.policies, member.protocol);
    rank(one) == rank(other) && (content(one) != content(other) || one.placement != other.placement)
}

fn report_change(before: &Member, after: &Member, out: &mut Outbox) {
    let (level, name) = match after.state {
        MemberState::Alive if before.state == MemberState::Forgotten => (Level::Warn, "forgotten-returned"),
        MemberState::Alive if after.boot_count > before.boot_count => (Level::Info, "member-rejoined"),
        MemberState::Alive if before.state == MemberState::Suspect => (Level::Info, "member-refuted"),
        MemberState::Alive => (Level::Info, "member-back"),
        MemberState::Suspect => (Level::Info, "member-suspect"),
        MemberState::Down => (Level::Warn, "member-down"),
        MemberState::Left => (Level::Info, "member-left"),
        MemberState::Forgotten => (Level::Warn, "member-forgotten"),
    };
    out.event(level, name, format!("{} at {}", after.id, after.address));
}
