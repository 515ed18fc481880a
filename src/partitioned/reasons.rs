//! Tells operators why a partition is not served, lacks copies or does not finish moving, and what they can do.

use std::collections::BTreeSet;
use std::time::Duration;

use super::PartitionedNode;
use crate::model::{Member, MemberState, Mode, NodeId, Now, PartitionId, PlacementRule, ReplicaState, key};
use crate::storage::Storage;

/// Moves count as stuck if no replica in the cluster has changed its state for this time.
const STANDSTILL_MAX: Duration = Duration::from_secs(60);

impl<S: Storage> PartitionedNode<S> {
    /// Missing copies and stuck moves. The status itself names the partitions that nobody serves.
    pub(super) fn problems(&self, now: Now) -> Vec<String> {
        let (placement, all) = (&self.own.placement, self.owners.len());
        let too_few = |number: usize| {
            let (rule, owners) = (placement.rule_of(number), self.owners[number].len());
            let wanted = rule.replicas.filter(|wanted| (1..usize::from(*wanted)).contains(&owners))?;
            Some(format!(
                "{} have {owners} of {wanted} copies, because too few nodes can hold them; add a node{}, or lower `replicas`",
                keys_of(rule),
                rule.label_text()
            ))
        };
        let mut problems: Vec<String> = (0..all).filter_map(too_few).collect();
        problems.dedup();
        let served =
            (0..all).map(|number| (number, self.copies_of(number))).filter(|(_, copies)| *copies > 0);
        let served: Vec<(usize, usize)> = served.collect();
        let lacking = served.iter().filter(|(number, copies)| *copies < self.owners[*number].len());
        if let Some(fewest) = lacking.clone().map(|(_, copies)| copies).min() {
            problems.push(format!(
                "{} of {all} partitions lack copies: some have only {fewest} within reach; `reknit partitions` lists them",
                lacking.count()
            ));
        }
        problems.extend(self.alike().filter_map(|(member, record)| {
            let count = record.left_to_hand_off()?;
            let id = &member.id;
            Some(format!(
                "{id} is leaving, and has {count} partitions left to hand off; `reknit members leave --cancel` at {id} keeps it"
            ))
        }));
        problems.extend(self.stuck_moves(now, served.iter().map(|(number, _)| *number)));
        problems
    }

    /// Number of reachable members that serve a partition.
    fn copies_of(&self, number: usize) -> usize {
        let reachable = self.alike().filter(|(member, _)| member.state <= MemberState::Suspect);
        reachable.filter(|(_, record)| record.replica(number) == ReplicaState::Serving).count()
    }

    fn stuck_moves(&self, now: Now, numbers: impl Iterator<Item = usize>) -> Option<String> {
        let (all, still) = (self.owners.len(), now.mono.since(self.moved_at));
        let (blocked, others): (Vec<usize>, Vec<usize>) = numbers
            .filter(|number| !self.moving_members(*number).is_empty())
            .partition(|number| self.owners[*number].is_empty() || self.obstacle_of_move(*number).is_some());
        if let Some(reason) = blocked.first().and_then(|number| self.waits_for(*number)) {
            let joint = if reason.starts_with("waits") { "; the first" } else { ":" };
            return Some(format!(
                "{} of {all} partitions cannot finish moving{joint} {reason}",
                blocked.len()
            ));
        }
        (!others.is_empty() && still > STANDSTILL_MAX).then(|| {
            format!(
                "{} of {all} partitions are moving, but no move has ended for {} s; see `reknit partitions`. The nodes must \
                 reach each other, and `replicas` and `on` must be the same on all nodes",
                others.len(),
                still.as_secs()
            )
        })
    }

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
        let is_filling =
            |(member, state): &(&Member, _)| *state != ReplicaState::Serving && owners.contains(&member.id);
        let filling = self.moving_members(number).into_iter().find(is_filling);
        self.obstacle_of_move(number)
            .or_else(|| filling.map(|(member, _)| format!("{} to receive the data", member.id)))
    }

    /// The owners and the replicas of a partition. Empty if exactly the owners serve it.
    fn moving_members(&self, number: usize) -> Vec<(&Member, ReplicaState)> {
        let owners = &self.owners[number];
        let states = self.alike().map(|(member, record)| (member, record.replica(number)));
        let involved: Vec<_> = states
            .filter(|(member, state)| *state != ReplicaState::Absent || owners.contains(&member.id))
            .collect();
        let is_settled = involved.len() == owners.len()
            && involved.iter().all(|(_, state)| *state == ReplicaState::Serving);
        if is_settled { Vec::new() } else { involved }
    }

    fn obstacle_of_move(&self, number: usize) -> Option<String> {
        self.moving_members(number).into_iter().find_map(|(member, state)| self.obstacle(member, state))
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
            let label = self.own.placement.rule_of(number).label_text();
            return format!("there is no node{label} that could own it");
        }
        if let Some(silent) = self.serving_members(partition).first() {
            return format!("{silent} has the data and does not answer");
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

/// The keys of a rule, as the subject of a message.
pub(super) fn keys_of(rule: &PlacementRule) -> String {
    if rule.prefix.is_empty() {
        "all keys".into()
    } else {
        format!("the keys below {}", key::encode(&rule.prefix))
    }
}
