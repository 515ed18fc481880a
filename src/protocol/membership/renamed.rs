//! Old names: a node that was renamed, and kept its disk, leaves its old name behind in all member tables.
//!
//! Containers often get a new host name at each start, and with it a new node id. The old names would count as
//! members that are down. The renamed node therefore marks its old names as suspect. If no node replies under an old
//! name, that name is marked as left. If a node does reply, or has started under that name since, the disk was copied. The
//! original then stays a member, because it may have writes that the copy lacks.

use super::*;
use crate::protocol::outbox::Level;

/// Maximum number of old names that are stored. Beyond it the oldest are dropped.
pub const OLD_NAMES_MAX: usize = 64;

impl Membership {
    /// Sets the earlier names of this node's disk, from the stored list.
    #[must_use]
    pub fn with_old_names(mut self, old_names: Vec<NodeId>) -> Membership {
        self.old_names = old_names;
        self
    }

    /// Whether this disk had that name, and no node has answered or started under it since.
    pub(crate) fn is_old_name(&self, id: &NodeId) -> bool {
        self.old_names.contains(id) && !self.member(id).is_some_and(|member| self.is_original(member))
    }

    /// A disk keeps counting its starts under a new name, so an old name with as many has run on another copy of the disk.
    fn is_original(&self, old: &Member) -> bool {
        old.state <= MemberState::Down && old.boot_count >= self.me.boot_count
    }

    /// Marks old names as suspect, and marks those that do not reply as left.
    pub(super) fn retire_old_names(&mut self, now: Now, out: &mut Outbox) {
        for id in self.old_names.clone() {
            let Some(peer) = self.peers.get(&id) else { continue };
            match peer.member.state {
                _ if self.is_original(&peer.member) => {
                    let text =
                        format!("{id} has run since this copy of its disk was made, and stays a member");
                    out.event(Level::Warn, "data-of-another-node", text);
                }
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
