//! A restored node knows the names of the members in its backup, but nothing of what they have done since.
//!
//! Without seed nodes, it would take itself for the whole cluster. It would then remove values whose deadlines the others have
//! lifted, and rise to a level that they cannot follow. So it waits until its table has each of them, or an operator has removed them.
//!
//! A new or emptied node that joins meanwhile knows even less. It is held back by what it always waits for: its peer has other
//! members, and supports no higher level.

use super::*;
use crate::protocol::outbox::Level;

#[derive(Debug, Default)]
pub(super) struct FormerMembers {
    names: BTreeSet<NodeId>,
    is_unsaved: bool,
    /// In the replica of a partition: whether its node has any.
    of_host: bool,
    /// The highest level of this process, while it may announce a lower one.
    level_max: Option<u16>,
    /// The highest level at which a former member was found.
    level_found: u16,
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
        let level_max = (!names.is_empty()).then_some(self.me.protocol.max);
        self.former = FormerMembers { names, level_max, ..FormerMembers::default() };
        self.me.protocol.max = self.level_to_offer();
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

    /// Notes the levels of former members in a message, before its sender is judged. Their cluster may have risen since the backup.
    pub(super) fn note_former_levels(&mut self, now: Now, records: &[Member]) {
        let former = records.iter().filter(|record| self.former.names.contains(&record.id));
        if let Some(level) = former.map(|record| record.protocol.min).max() {
            self.former.level_found = self.former.level_found.max(level);
            self.offer_level(now);
        }
    }

    /// Stops waiting for the former members that have a record by now. The table then tells whether they still count.
    pub(super) fn follow_former_members(&mut self, now: Now, out: &mut Outbox) {
        if self.former.level_max.is_none() {
            return;
        }
        let missed = self.former.names.len();
        self.former.names.retain(|name| !self.peers.contains_key(name));
        let met = missed - self.former.names.len();
        self.former.is_unsaved |= met > 0;
        if met > 0 && self.former.names.is_empty() {
            out.event(
                Level::Info,
                "backup-members-met",
                "this node has found the cluster of its backup".into(),
            );
        }
        self.offer_level(now);
    }

    fn offer_level(&mut self, now: Now) {
        let level = self.level_to_offer();
        if level != self.me.protocol.max {
            self.update_me(now, |me| me.protocol.max = level);
        }
    }

    /// The highest level in this node's record. One that is alone holds nobody back, and must be able to join its cluster at any level.
    fn level_to_offer(&self) -> u16 {
        let highest = self.former.level_max.unwrap_or(self.me.protocol.max);
        if self.former.names.is_empty() || self.count() == 1 {
            return highest;
        }
        self.former.level_found.min(highest).max(self.me.protocol.min)
    }
}
