//! A node hands off all its replicas before it leaves the cluster.
//!
//! Without force, it stays if too few nodes would remain for a rule. With force, it still hands off what it can.

use std::time::Duration;

use super::PartitionedNode;
use super::reasons::keys_of;
use super::spreading::Recipient;
use crate::model::{
    Instant, Labels, Member, MemberPlacement, MemberState, Mode, Now, PartitionId, PlacementRule, Refusal,
    ReplicaState, Reply, Request,
};
use crate::node::{LEAVE_PATIENCE, Level};
use crate::storage::{Storage, StorageError};

/// Maximum time for which a request to leave waits until all replicas are dropped. Clients wait for 30 s by default.
const ANSWER_PATIENCE: Duration = Duration::from_secs(25);

/// A node that hands off all its replicas before it leaves the cluster.
#[derive(Debug)]
pub(super) struct LeavingCluster {
    asked_by: Vec<Recipient>,
    answer_at: Instant,
    /// With force: the time at which the node gives up its remaining replicas, unless it drops one before.
    gives_up_at: Option<Instant>,
}

impl LeavingCluster {
    pub(super) fn next_wakeup(&self) -> Instant {
        self.gives_up_at.map_or(self.answer_at, |at| at.min(self.answer_at))
    }

    /// Gives a forced departure more time.
    pub(super) fn on_progress(&mut self, now: Now) {
        self.gives_up_at = self.gives_up_at.map(|_| now.mono + LEAVE_PATIENCE);
    }
}

impl<S: Storage> PartitionedNode<S> {
    /// Hands off all replicas, and then leaves the cluster.
    pub(super) fn begin_leaving(
        &mut self,
        now: Now,
        recipient: Recipient,
        force: bool,
    ) -> Result<(), StorageError> {
        if !force
            && self.leaving.is_none()
            && let Some(text) = self.objection(|_, record| record.capacity > 0)
        {
            return self.answer(now, recipient, Reply::Refused(Refusal::Member(text)));
        }
        let answer_at = now.mono + ANSWER_PATIENCE;
        let patience = if self.alike().count() == 1 { Duration::ZERO } else { LEAVE_PATIENCE };
        let new = LeavingCluster { asked_by: Vec::new(), answer_at, gives_up_at: None };
        let leaving = self.leaving.get_or_insert(new);
        leaving.asked_by.push(recipient);
        leaving.answer_at = answer_at;
        if force {
            leaving.gives_up_at.get_or_insert(now.mono + patience);
        }
        if force && self.main.is_leaving() { self.leave_cluster(now, true) } else { Ok(()) }
    }

    /// Describes the loss from this node's departure, if only the members remain that `stays` selects.
    fn objection(&self, stays: impl Fn(&Member, &MemberPlacement) -> bool) -> Option<String> {
        let placement = &self.own.placement;
        let others =
            self.alike().filter(|(member, record)| member.id != self.settings.id && stays(member, record));
        let others: Vec<&Labels> = others.map(|(_, record)| &record.labels).collect();
        if others.is_empty() {
            return Some(
                "this node is the only one that can hold its partitions; use force to lose them".into(),
            );
        }
        let loss = |rule: &PlacementRule| {
            let left = others.iter().filter(|labels| rule.admits(labels)).count();
            let is_of_rule =
                |id: &PartitionId| placement.number(*id).is_some_and(|at| placement.rule_of(at) == rule);
            let (keys, label) = (keys_of(rule), rule.label_text());
            let is_needed = rule.admits(&self.own.labels);
            if left == 0 && (is_needed || self.held.keys().any(is_of_rule)) {
                return Some(format!("{keys} would be lost, because no other node{label} can hold them"));
            }
            let wanted = rule.replicas.filter(|wanted| is_needed && left < usize::from(*wanted))?;
            Some(format!("{keys} would keep only {left} of their {wanted} replicas"))
        };
        let losses: Vec<String> = placement.rules().iter().filter_map(loss).collect();
        (!losses.is_empty())
            .then(|| format!("this node stays: {}; add a node first, or use force", losses.join("; ")))
    }

    /// Cancels a departure without force if other nodes have gone since it began. Of two nodes that leave at the same moment, the
    /// one with the lower id goes first.
    pub(super) fn stay_if_needed(&mut self, now: Now) -> Result<(), StorageError> {
        if self.leaving.as_ref().is_none_or(|leaving| leaving.gives_up_at.is_some()) || self.main.is_leaving()
        {
            return Ok(());
        }
        let stays =
            |member: &Member, record: &MemberPlacement| record.capacity > 0 || member.id > self.settings.id;
        let Some(text) = self.objection(stays) else { return Ok(()) };
        self.report(Level::Warn, "leave-cancelled", text.clone());
        self.answer_leaving(now, &Reply::Refused(Refusal::Member(text)))?;
        self.leaving = None;
        Ok(())
    }

    pub(super) fn leave_if_done(&mut self, now: Now) -> Result<(), StorageError> {
        if self.held.is_empty() {
            self.stay_if_needed(now)?;
        }
        let Some(leaving) = &mut self.leaving else { return Ok(()) };
        let (is_forced, is_late) = (leaving.gives_up_at.is_some(), leaving.answer_at <= now.mono);
        let is_stalled = leaving.gives_up_at.is_some_and(|at| at <= now.mono);
        if is_stalled {
            leaving.on_progress(now);
        }
        if is_late {
            leaving.answer_at = now.mono + ANSWER_PATIENCE;
            let refusal = Refusal::Member(self.why_not_left());
            self.answer_leaving(now, &Reply::Refused(refusal))?;
        }
        if self.held.is_empty() && !self.main.is_leaving() {
            self.leave_cluster(now, is_forced)?;
        } else if is_stalled && !self.main.is_leaving() && !self.is_last_copy_moving() {
            self.give_up_replicas(now)?;
        }
        Ok(())
    }

    /// Whether an owner that answers is copying a partition that no other node serves.
    fn is_last_copy_moving(&self) -> bool {
        let others = || self.alike().filter(|(member, _)| member.id != self.settings.id);
        let is_moving = |number: usize| {
            let copies = |(member, record): (&Member, &MemberPlacement)| {
                (member.state, member.mode) == (MemberState::Alive, Mode::Normal)
                    && record.replica(number) == ReplicaState::Filling
            };
            !others().any(|(_, record)| record.replica(number) == ReplicaState::Serving)
                && others().any(copies)
        };
        let served = self.held.iter().filter(|(_, held)| held.announced == ReplicaState::Serving);
        served.filter_map(|(id, _)| self.own.placement.number(*id)).any(is_moving)
    }

    /// Leaves although some handoffs have not ended. The replicas take no further writes.
    fn give_up_replicas(&mut self, now: Now) -> Result<(), StorageError> {
        let text = format!("leaves with {} partitions that it has not handed off", self.held.len());
        self.report(Level::Warn, "partitions-given-up", text);
        for partition in self.held.keys().copied().collect::<Vec<_>>() {
            self.deliver_here(now, partition, Request::Drain, Recipient::Nobody)?;
        }
        self.leave_cluster(now, true)
    }

    fn leave_cluster(&mut self, now: Now, force: bool) -> Result<(), StorageError> {
        self.deliver_here(now, PartitionId::UNPLACED, Request::Leave { force }, Recipient::Nobody)
    }

    fn why_not_left(&self) -> String {
        match self.held.len() {
            0 => "no other member has confirmed all of this node's data; the node leaves once one has".into(),
            count => format!(
                "still handing off {count} partitions; `reknit partitions` shows what they wait for, and the node leaves \
                 after the last one"
            ),
        }
    }

    /// Answers all requests to leave that still wait.
    pub(super) fn answer_leaving(&mut self, now: Now, reply: &Reply) -> Result<(), StorageError> {
        let asked_by = self.leaving.as_mut().map(|leaving| std::mem::take(&mut leaving.asked_by));
        asked_by.into_iter().flatten().try_for_each(|recipient| self.answer(now, recipient, reply.clone()))
    }
}

#[cfg(test)]
#[path = "departure_tests.rs"]
mod tests;
