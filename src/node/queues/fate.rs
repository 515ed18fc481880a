//! The one answer to the question whether waiting for a write can help. Items, calls, answers and forwarded reads all ask it.

use crate::model::{Dot, Member, MemberState};
use crate::node::Node;
use crate::storage::Storage;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum WriteFate {
    Here,
    Coming,
    Lost,
}

impl<S: Storage> Node<S> {
    /// Whether this replica has seen a write, and all earlier ones of its origin.
    pub(crate) fn has_up_to(&self, write: Dot) -> bool {
        self.cx.replica.seen().has_up_to(write)
    }

    /// The fate of a write, and of all earlier ones of its origin, at this replica. With `has_source`, the caller knows of a node
    /// that may have them. Otherwise only the replica's own streams count.
    pub(super) fn fate(&self, write: Dot, has_source: bool) -> WriteFate {
        let gap = self.cx.replica.seen().first_gap(write.origin).filter(|gap| gap.seq <= write.seq);
        let Some(gap) = gap else { return WriteFate::Here };
        let may_send = |Member { id, state, origin, .. }: &Member| match state {
            MemberState::Alive | MemberState::Suspect => {
                self.replication.pulls().is_busy_with(id)
                    || self.handshakes.seen_by(id).is_some_and(|it| it.contains(gap))
            }
            // The pushes of a returning member can arrive before its new record.
            MemberState::Down => *origin == Some(write.origin) && self.links().reaches(id),
            MemberState::Left | MemberState::Forgotten => false,
        };
        if has_source || self.cx.membership.others().any(may_send) {
            WriteFate::Coming
        } else {
            WriteFate::Lost
        }
    }
}
