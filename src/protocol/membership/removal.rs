//! Removal of members: they leave, or an operator removes them.
//!
//! Records of removed members are kept, so that old gossip does not bring them back. Their number is limited.

use super::*;
use crate::model::{Mode, ReplicaState};
use crate::protocol::outbox::Level;

/// Maximum number of records of removed members. Beyond it the oldest are dropped.
pub const REMOVED_MAX: usize = 256;
impl Membership {
    /// Leaves the cluster, and informs all reachable members.
    pub fn leave(&mut self, now: Now, out: &mut Outbox) {
        self.update_me(now, |me| {
            me.state = MemberState::Left;
            me.quorum = QuorumState::Outside;
            me.mode = Mode::Draining;
        });
        for id in self.reachable() {
            out.send(&id, self.table(false));
        }
    }

    /// Forgets a member that is down or has left; with `force`, also one that seems alive or has the last copy of a
    /// partition. A member that is in fact alive returns by itself, so stop it first.
    ///
    /// # Errors
    /// The member is unknown, is this node itself, is not down, or has the last copy of a partition.
    pub fn remove(&mut self, now: Now, id: &NodeId, force: bool, out: &mut Outbox) -> Result<(), String> {
        if *id == self.me.id {
            return Err("a node cannot remove itself; let it leave instead".into());
        }
        let Some(peer) = self.peers.get(id) else {
            if !self.former.remove(id) {
                return Err(format!("{id} is not a member"));
            }
            self.follow_former_members(now, out);
            return Ok(());
        };
        if peer.member.state <= MemberState::Suspect && !force {
            return Err(format!("{id} is alive; let it leave, or use force"));
        }
        match self.loss_without(&peer.member) {
            Some(loss) if force => {
                out.event(Level::Warn, "partitions-given-up", format!("removed by force: {loss}"))
            }
            Some(loss) => {
                return Err(format!(
                    "{loss}, whose keys would be lost; start it again, or use force to give them up"
                ));
            }
            None => {}
        }
        let record = Member { state: MemberState::Forgotten, ..peer.member.clone() };
        self.merge(now, record, out);
        Ok(())
    }

    /// Whether a member has the last copy of a partition.
    pub(crate) fn has_last_copy(&self, id: &NodeId) -> bool {
        self.member(id).is_some_and(|member| self.loss_without(member).is_some())
    }

    /// Describes the partitions of which only this member has a complete replica, if there are any. Members that are down
    /// count as copies.
    pub(super) fn loss_without(&self, member: &Member) -> Option<String> {
        let own = member.placement.as_deref().filter(|_| member.state <= MemberState::Down)?;
        let others = self.others().chain([&self.me]);
        let others = others.filter(|other| other.id != member.id && other.state <= MemberState::Down);
        let alike: Vec<_> = others
            .filter_map(|other| other.placement.as_deref())
            .filter(|it| it.partitions == own.partitions)
            .collect();
        let is_last = |number: &usize| {
            own.replica(*number) == ReplicaState::Serving
                && alike.iter().all(|other| other.replica(*number) != ReplicaState::Serving)
        };
        let count = (0..own.replicas.len() * 4).filter(is_last).count();
        let has_same_rules = self.me.placement.as_ref().is_some_and(|mine| mine.partitions == own.partitions);
        let has = if has_same_rules { "has" } else { "has other placement rules, and may have" };
        (count > 0).then(|| format!("{} {has} the last copy of {count} partitions", member.id))
    }

    /// Drops the oldest records of removed members beyond [`REMOVED_MAX`].
    pub(super) fn limit_removed(&mut self) {
        let removed = || self.peers.iter().filter(|(_, peer)| peer.member.state >= MemberState::Left);
        if removed().count() > REMOVED_MAX {
            self.drop_oldest_removed();
        }
    }

    /// Whether this is the record of a removed member, and older than all such records in the table.
    pub(super) fn is_oldest_removed(&self, record: &Member) -> bool {
        let mut removed = self.others().filter(|member| member.state >= MemberState::Left);
        record.state >= MemberState::Left
            && removed.all(|member| (record.joined, &record.id) < (member.joined, &member.id))
    }

    /// Drops the oldest record of a removed member.
    pub(super) fn drop_oldest_removed(&mut self) {
        let removed = self.peers.iter().filter(|(_, peer)| peer.member.state >= MemberState::Left);
        let oldest = removed.min_by_key(|(id, peer)| (peer.member.joined, (*id).clone()));
        let Some(oldest) = oldest.map(|(id, _)| id.clone()) else { return };
        self.peers.remove(&oldest);
        self.unsaved.insert(oldest);
    }
}
