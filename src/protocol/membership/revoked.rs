//! Spreads [`Revocations`] to all members. The connections of a node enforce them.
//!
//! The member that takes an operator's command tells all others at once. A member that was away learns them with the next member table
//! that it sends. They are a part of the table's digest, so pings find a member that has missed both.

use itertools::Itertools;

use super::*;
use crate::model::{Feature, Revocations};
use crate::protocol::outbox::Level;

#[derive(Debug, Default)]
pub(super) struct RevokedNodes {
    pub all: Revocations,
    is_unsaved: bool,
}

impl RevokedNodes {
    pub fn is_unsaved(&self) -> bool {
        self.is_unsaved
    }

    pub fn save(&mut self, batch: &mut Batch) {
        if self.is_unsaved {
            rows::revocations::put(batch, &self.all);
            self.is_unsaved = false;
        }
    }
}

impl Membership {
    /// Sets the stored revocations.
    #[must_use]
    pub(crate) fn with_revocations(mut self, all: Revocations) -> Membership {
        self.revoked = RevokedNodes { all, is_unsaved: false };
        self
    }

    pub(crate) fn revocations(&self) -> &Revocations {
        &self.revoked.all
    }

    /// Revokes the certificates of a node that were issued up to `until`, and the one in its record. Without `force`, the node must
    /// have a record, because a misspelt name would leave the real one in.
    ///
    /// # Errors
    /// The node is unknown or is this one, too many are revoked, or some members could not follow.
    pub(crate) fn revoke(
        &mut self,
        id: &NodeId,
        until: WallTime,
        force: bool,
        out: &mut Outbox,
    ) -> Result<(), String> {
        if *id == self.me.id {
            return Err("a node cannot revoke itself; ask another member".into());
        }
        if !force && !self.peers.contains_key(id) && !self.former_members().any(|former| former == id) {
            return Err(format!("{id} is not known as a member; check the name, or use force"));
        }
        // The level itself cannot rise while the lost node is a member.
        let others = self.others().filter(|member| member.state <= MemberState::Down && member.id != *id);
        let lagging = others.chain([&self.me]).filter(|member| !can_revoke(member));
        let lagging = lagging.map(|member| &member.id).join(", ");
        if !lagging.is_empty() {
            return Err(format!(
                "{lagging} could not enforce a revocation; upgrade these members or end their `max_cluster_level`, or remove them"
            ));
        }
        if self.revoked.all.until(id).is_none() && self.revoked.all.iter().len() >= Revocations::NODES_MAX {
            let limit = Revocations::NODES_MAX;
            return Err(format!("{limit} nodes are revoked already; replace the authority instead"));
        }
        // The clock of this node, or that of the machine which has issued the certificate, may be wrong.
        let until = self.member(id).and_then(Member::certified).map_or(until, |issued| issued.max(until));
        self.merge_revocations(&Revocations::from(vec![(id.clone(), until)]), out);
        for peer in self.reachable().iter().filter(|peer| *peer != id) {
            self.send_revocations(peer, out);
        }
        Ok(())
    }

    /// Takes the revocations of a member, and passes news on to a few others, which its sender may not reach.
    pub(crate) fn on_revocations(
        &mut self,
        from: &NodeId,
        theirs: &Revocations,
        rng: &mut impl Rng,
        out: &mut Outbox,
    ) {
        let is_member = self.member(from).is_some_and(|member| member.state != MemberState::Forgotten);
        if self.hosted.is_some() || !is_member || !self.merge_revocations(theirs, out) {
            return;
        }
        let others = self.reachable().into_iter().filter(|peer| peer != from).collect();
        for peer in some_of(others, gossip::GOSSIP_FANOUT, rng) {
            self.send_revocations(&peer, out);
        }
    }

    pub(super) fn send_revocations(&self, to: &NodeId, out: &mut Outbox) {
        if !self.revoked.all.is_empty() && self.member(to).is_some_and(can_revoke) {
            out.send(to, Message::Revocations(self.revoked.all.clone()));
        }
    }

    /// Returns whether any of them is new.
    fn merge_revocations(&mut self, more: &Revocations, out: &mut Outbox) -> bool {
        let merged = self.revoked.all.merged(more);
        if merged == self.revoked.all {
            return false;
        }
        for (id, _) in merged.iter().filter(|(id, until)| !self.revoked.all.covers(id, *until)) {
            let text = format!("the certificates that {id} has had so far are revoked");
            out.event(Level::Warn, "certificates-revoked", text);
        }
        self.revoked = RevokedNodes { all: merged, is_unsaved: true };
        self.gossip.forget_digest();
        true
    }
}

fn can_revoke(member: &Member) -> bool {
    member.protocol.max >= Feature::Revocations.level().number()
}
