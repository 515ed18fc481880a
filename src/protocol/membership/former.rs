//! A restored node knows the names of the members in its backup, but nothing of what they have done since.
//!
//! Without seed nodes, it would take itself for the whole cluster. It would then remove values whose deadlines the others have
//! lifted, and rise to a level that they cannot follow. So it waits for their member table, or for an operator who removes them.

use super::*;
use crate::protocol::outbox::Level;

#[derive(Debug, Default)]
pub(super) struct FormerMembers {
    names: BTreeSet<NodeId>,
    is_unsaved: bool,
    /// In the replica of a partition: whether its node has any.
    of_host: bool,
}

impl FormerMembers {
    /// Returns whether this was one of them.
    pub fn remove(&mut self, id: &NodeId) -> bool {
        let was_member = self.names.remove(id);
        self.is_unsaved |= was_member;
        was_member
    }

    pub fn save(&mut self, batch: &mut Batch) {
        if std::mem::take(&mut self.is_unsaved) {
            rows::former_members::put(batch, &self.names);
        }
    }
}

impl Membership {
    /// Sets the members of the backup from which this disk was restored.
    #[must_use]
    pub(crate) fn with_former_members(mut self, mut names: BTreeSet<NodeId>) -> Membership {
        names.remove(&self.me.id);
        self.former = FormerMembers { names, ..FormerMembers::default() };
        self
    }

    /// The members of its backup for which this node waits.
    pub(crate) fn former_members(&self) -> impl Iterator<Item = &NodeId> {
        self.former.names.iter()
    }

    /// Whether nodes outside the member table may have writes that this node lacks. It then removes nothing unasked, and keeps its level.
    pub(crate) fn awaits_former_members(&self) -> bool {
        self.former.of_host || !self.former.names.is_empty()
    }

    pub(crate) fn set_host_awaits_former_members(&mut self, awaits: bool) {
        self.former.of_host = awaits;
    }

    /// A member table has arrived. If it has one of the former members, it is that of their cluster, and replaces the list.
    pub(super) fn follow_former_members(&mut self, out: &mut Outbox) {
        if let Some(member) = self.former.names.iter().find(|name| self.peers.contains_key(name)) {
            let text =
                format!("{member} is a member again, so this node has found the cluster of its backup");
            out.event(Level::Info, "backup-members-met", text);
            self.former = FormerMembers { is_unsaved: true, ..FormerMembers::default() };
        }
    }
}
