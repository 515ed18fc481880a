//! Tells operators why a partition is not served or a move does not end, and what they can do.

use std::collections::BTreeSet;

use super::PartitionedNode;
use crate::model::{Member, MemberState, Mode, NodeId, PartitionId, ReplicaState};
use crate::storage::Storage;

impl<S: Storage> PartitionedNode<S> {
    /// The reason why the partition with this number is not served by exactly its owners, as far as this node knows it.
    pub(super) fn waits_for(&self, number: usize) -> Option<String> {
        let partition = self.own.placement.partitions()[number];
        if self.owners.get(number).is_some_and(Vec::is_empty) {
            let reason = self.why_unserved(partition);
            return Some(format!("{reason}; check `on` in the rule and `labels` of the nodes"));
        }
        if !self.alike().any(|(_, record)| record.replica(number) == ReplicaState::Serving) {
            return Some(self.why_unserved(partition));
        }
        let handoff = self.held.get(&partition).and_then(|held| held.node.handoff_waits_for());
        let handoff = handoff.filter(|reason| !reason.is_empty()).map(str::to_owned);
        self.move_waits_for(number).or(handoff).map(|reason| format!("waits for {reason}"))
    }

    /// The member that delays a move, as the member table shows it. A member that needs an operator comes first.
    fn move_waits_for(&self, number: usize) -> Option<String> {
        let owners = self.owners.get(number)?;
        let states = self.alike().map(|(member, record)| (member, record.replica(number)));
        let involved: Vec<_> = states
            .filter(|(member, state)| *state != ReplicaState::Absent || owners.contains(&member.id))
            .collect();
        let is_filling =
            |(member, state): &&(&Member, _)| *state != ReplicaState::Serving && owners.contains(&member.id);
        let filling = involved.iter().find(is_filling);
        if filling.is_none() && involved.len() == owners.len() {
            return None;
        }
        let obstacle = involved.iter().find_map(|(member, state)| self.obstacle(member, *state));
        obstacle.or_else(|| filling.map(|(member, _)| format!("{} to receive the data", member.id)))
    }

    /// The reason why a member cannot take part in a move. Other nodes see a full disk only as the mode `read-only`.
    fn obstacle(&self, member: &Member, replica: ReplicaState) -> Option<String> {
        let id = &member.id;
        if *id == self.settings.id {
            return self.main.is_disk_full().then(|| format!("{id}, whose disk is full; make space on it"));
        }
        if member.state == MemberState::Down {
            return Some(format!("{id}, which is down; start it, or remove it if it will not return"));
        }
        let may_be_full = member.mode == Mode::ReadOnly && replica != ReplicaState::Serving;
        may_be_full.then(|| format!("{id}, which is read-only; if its disk is full, make space on it"))
    }

    /// The reason why no reachable node serves a partition.
    pub(super) fn why_unserved(&self, partition: PartitionId) -> String {
        let number = self.own.placement.number(partition);
        let Some((number, owners)) = number.and_then(|number| Some((number, self.owners.get(number)?)))
        else {
            return "this node has not met its cluster yet".into();
        };
        if owners.is_empty() {
            let rule = self.own.placement.rule_of(number);
            let label =
                rule.on.as_ref().map(|(name, value)| format!(" with {name}={value}")).unwrap_or_default();
            return format!("there is no node{label} that could own it");
        }
        let down = self.alike().find(|(member, placement)| {
            member.state == MemberState::Down && placement.replica(number) == ReplicaState::Serving
        });
        let alike: BTreeSet<&NodeId> = self.alike().map(|(member, _)| &member.id).collect();
        let membership = self.main.membership();
        let other_rules = membership
            .others()
            .find(|member| member.state <= MemberState::Down && !alike.contains(&member.id));
        match (down, other_rules) {
            (Some((member, _)), _) => format!("{} has the data and is down", member.id),
            (None, Some(member)) => format!("{} has other placement rules and may have the data", member.id),
            (None, None) => "its owners are still starting".into(),
        }
    }
}
