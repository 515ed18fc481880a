//! Old names: a node that was renamed, and kept its disk, leaves its old name behind in all member tables.
//!
//! Containers often get a new host name at each start, and with it a new node id. The old names would count as
//! members that are down. The renamed node therefore marks its old names as suspect. If no node replies under an old
//! name, that name is marked as left. If a node does reply, the disk was copied, and the original node is still
//! running.

use super::*;

/// Maximum number of old names that are stored. Beyond it the oldest are dropped.
pub const OLD_NAMES_MAX: usize = 64;

impl Membership {
    /// Sets the earlier names of this node's disk, from the stored list.
    #[must_use]
    pub fn with_old_names(mut self, old_names: Vec<NodeId>) -> Membership {
        self.old_names = old_names;
        self
    }

    /// Whether this disk had that name, and no node has answered under it since.
    pub(crate) fn is_old_name(&self, id: &NodeId) -> bool {
        self.old_names.contains(id)
    }

    /// Marks old names as suspect, and marks those that do not reply as left.
    pub(super) fn retire_old_names(&mut self, now: Now, out: &mut Outbox) {
        for id in self.old_names.clone() {
            let Some(peer) = self.peers.get(&id) else { continue };
            match peer.member.state {
                MemberState::Suspect => continue,
                MemberState::Alive if peer.heard.is_none() => {
                    self.accuse(now, &id, out);
                    continue;
                }
                MemberState::Down => {
                    let record = Member { state: MemberState::Left, ..peer.member.clone() };
                    self.merge(now, record, out);
                }
                MemberState::Alive | MemberState::Left | MemberState::Forgotten => {}
            }
            self.old_names.retain(|old| *old != id);
            self.has_unsaved_names = true;
        }
    }
}
