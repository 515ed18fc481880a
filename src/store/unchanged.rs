//! Finds writes that would change nothing.
//!
//! One node cannot tell: another may have a later value, which would win if the write were left out. So all copies are read.

use std::time::Duration;

use super::read::QuorumRead;
use super::state::Store;
use crate::model::{Ack, Key, Member, MemberState, Mode, PartitionId, QuorumState, ReplicaState, Version};

/// Maximum time for which a write waits to learn that it is needless.
const COMPARISON_TIME_MAX: Duration = Duration::from_millis(500);

impl Store {
    /// The latest version of a key in the whole cluster, if it has this value and no deadline. `None` in any doubt.
    pub(crate) async fn unchanged(&self, key: &Key, value: &[u8], content_type: &str) -> Option<Version> {
        if self.policy(key).keeps_concurrent() {
            return None;
        }
        let is_same = |version: &Version| {
            version.value == value && version.content_type == content_type && version.expires_at.is_none()
        };
        let compare = async {
            self.read_single(key).await.ok()?.filter(is_same)?;
            let all = QuorumRead { nodes: self.all_copies(key).await?, timeout: COMPARISON_TIME_MAX };
            self.read(key, Some(all)).await.ok()?.versions.pop().filter(is_same)
        };
        tokio::select! {
            biased;
            version = compare => version,
            () = self.sleep(COMPARISON_TIME_MAX) => None,
        }
    }

    /// The number of nodes that hold a key, if all members answer, take writes and have the same settings.
    async fn all_copies(&self, key: &Key) -> Option<Ack> {
        let table = self.member_table().await.ok()?;
        let members =
            || table.iter().map(|view| &view.member).filter(|member| member.state <= MemberState::Down);
        let sound = (MemberState::Alive, Mode::Normal, members().next()?.policies);
        if members().any(|member| (member.state, member.mode, member.policies) != sound) {
            return None;
        }
        // A majority would wait while a new single node listens for members.
        if matches!(&table[..], [only] if only.member.quorum == QuorumState::Outside)
            && !self.is_filling().ok()?
        {
            return Some(Ack::Local);
        }
        let partition = self.partition_of(key);
        let copies = members().filter(|member| self.holds(member, partition)).count();
        (copies > 0).then(|| every_copy(copies))
    }

    /// Whether a member has a replica of a partition, or is filling one.
    pub(super) fn holds(&self, member: &Member, partition: PartitionId) -> bool {
        let number = self.0.placement.number(partition);
        number
            .zip(member.placement.as_ref())
            .is_none_or(|(number, own)| own.replica(number) != ReplicaState::Absent)
    }
}

/// The number of nodes for a read of all copies.
pub(super) fn every_copy(copies: usize) -> Ack {
    match copies {
        // A node that has not met its seed nodes is no majority.
        0 | 1 => Ack::Majority,
        _ => Ack::Nodes(copies.try_into().unwrap_or(u16::MAX)),
    }
}
