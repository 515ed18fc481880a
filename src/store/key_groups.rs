//! Divides keys that no single node holds into groups that can each be changed atomically.

use super::error::StoreError;
use super::state::Store;
use crate::model::{Key, MemberPlacement, MemberState, ReplicaState};

impl Store {
    /// The places in `keys`, in one ascending group for each node that is needed. A key stands in one group only. The keys that
    /// no reachable node serves form the last group.
    pub(crate) async fn group_by_node(&self, keys: &[Key]) -> Result<Vec<Vec<usize>>, StoreError> {
        let (rules, members) = (&self.0.placement, self.member_table().await?);
        let reachable = members.iter().filter(|view| view.member.state <= MemberState::Suspect);
        let nodes = reachable.filter_map(|view| view.member.placement.as_deref());
        let nodes: Vec<_> = nodes.filter(|node| node.partitions == rules.digest()).collect();
        let partitions: Vec<_> = keys.iter().map(|key| rules.number_of_key(key.as_bytes())).collect();
        let serves = |node: &MemberPlacement, place: usize| {
            partitions[place].is_none_or(|number| node.replica(number) == ReplicaState::Serving)
        };
        let (mut left, mut groups) = (Vec::from_iter(0..keys.len()), Vec::new());
        while !left.is_empty() {
            let share = |node: &&&MemberPlacement| left.iter().filter(|place| serves(node, **place)).count();
            let best = nodes.iter().max_by_key(share).filter(|node| share(node) > 0);
            groups.push(left.extract_if(.., |place| best.is_none_or(|node| serves(node, *place))).collect());
        }
        Ok(groups)
    }
}
