//! The members of a replica, as one disk names them.

use std::collections::BTreeSet;

use reknit::internals::model::{MemberState, NodeId, PartitionId, QuorumState};
use reknit::internals::storage::partition::PartitionReader;
use reknit::internals::storage::{Read, rows};

/// Both sets include the node of the disk.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownMembers {
    /// The members that are alive, suspect or down.
    pub all: BTreeSet<NodeId>,
    /// Those among them that belong to the quorum.
    pub quorum: BTreeSet<NodeId>,
}

impl KnownMembers {
    /// `None` if the disk fails.
    pub fn read(disk: &(impl Read + ?Sized), replica: PartitionId) -> Option<KnownMembers> {
        let replica = PartitionReader::new(disk, replica);
        let own = rows::identity(&replica).ok()??;
        let others = rows::members(&replica).ok()?.into_iter().map(|row| row.member);
        let others = others.filter(|it| it.state <= MemberState::Down).map(|it| (it.id, it.quorum));
        let mut known = KnownMembers::default();
        for (id, state) in others.chain([(own.id, own.quorum)]) {
            known.quorum.extend((state != QuorumState::Outside).then(|| id.clone()));
            known.all.insert(id);
        }
        Some(known)
    }
}
