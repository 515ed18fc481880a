//! An operator removes a member, or revokes its certificates.

use crate::model::{NodeId, Refusal, Reply, RequestId, WallTime};
use crate::node::Node;
use crate::protocol::completeness::Completeness;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    pub(in crate::node) fn on_remove(&mut self, id: RequestId, member: &NodeId, force: bool) {
        let removed = self.remove_member(member, force);
        self.reply_to_operator(id, removed);
    }

    pub(in crate::node) fn on_revoke(
        &mut self,
        id: RequestId,
        member: &NodeId,
        until: WallTime,
        force: bool,
    ) {
        let revoked = self.revoke_member(member, until, force);
        self.reply_to_operator(id, revoked);
    }

    /// Tells the members when this node's certificate was issued, so that any of them can revoke it.
    pub(in crate::node) fn on_certified(&mut self, id: RequestId, issued: WallTime) {
        if self.cx.membership.me().certified() != Some(issued) {
            self.cx.membership.update_me(self.cx.now, |me| {
                me.placement.get_or_insert_default().set_certified(Some(issued))
            });
        }
        self.cx.out.reply(id, Reply::Done);
    }

    fn remove_member(&mut self, member: &NodeId, force: bool) -> Result<(), String> {
        if !force && self.copies_only_from(member) {
            return Err(format!(
                "{member} has the last complete copy, because this node is still copying the data; the rest would be lost. \
                 Let this node finish, or use force"
            ));
        }
        self.cx.membership.remove(self.cx.now, member, force, &mut self.cx.out)?;
        self.replication.on_gone(member);
        self.handshakes.on_gone(member, &mut self.cx.out);
        self.sync.on_gone(&mut self.cx, member);
        Ok(())
    }

    /// A member with the last copy of some keys is locked out, too, but stays in the table. Reads of these keys then fail until an
    /// operator gives them up, instead of calling them absent.
    fn revoke_member(&mut self, member: &NodeId, until: WallTime, force: bool) -> Result<(), String> {
        self.cx.membership.revoke(member, until, force, &mut self.cx.out)?;
        let is_needed = self.copies_only_from(member) || self.cx.membership.has_last_copy(member);
        if is_needed || !self.cx.membership.counted().contains(member) {
            return Ok(());
        }
        self.remove_member(member, true)
    }

    pub(super) fn reply_to_operator(&mut self, id: RequestId, outcome: Result<(), String>) {
        let reply = outcome.map_or_else(|reason| Reply::Refused(Refusal::Member(reason)), |()| Reply::Done);
        self.cx.out.reply(id, reply);
    }

    fn copies_only_from(&self, member: &NodeId) -> bool {
        self.cx.replica.state() == Completeness::Copying
            && self.counted_peers() == std::slice::from_ref(member)
    }
}
