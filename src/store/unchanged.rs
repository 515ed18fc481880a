//! Finds writes that would change nothing.
//!
//! One node cannot tell: another may have a later value, which would win if the write were left out. So all copies are read.

use std::time::Duration;

use super::read::QuorumRead;
use super::state::Store;
use crate::model::{Ack, Key, Member, MemberState, Mode, ReplicaState, Version};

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
        let number = self.0.placement.number_of_key(key.as_bytes());
        let holds = |member: &&Member| {
            number
                .zip(member.placement.as_ref())
                .is_none_or(|(number, own)| own.replica(number) != ReplicaState::Absent)
        };
        match members().filter(holds).count() {
            0 => None,
            // A node that has not met its seed nodes is no majority.
            1 => Some(Ack::Majority),
            count => count.try_into().ok().map(Ack::Nodes),
        }
    }
}
