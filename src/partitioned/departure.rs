//! A node hands off all its replicas before it leaves the cluster.
//!
//! Without force, it stays if too few nodes would remain for a rule, or if these [lack room](super::departure_room). With force, it still
//! hands off what it can.
//!
//! The departure is stored, so it goes on after a restart. Its force is not: a node that starts while its peers are away would give up
//! all replicas.

use std::time::Duration;

use super::PartitionedNode;
use super::departure_room::{RoomNeeds, RoomVerdict, judge_room};
use super::reasons::keys_of;
use super::spreading::Recipient;
use crate::collections::stored_count;
use crate::model::{
    Feature, Instant, Labels, Member, MemberPlacement, MemberState, Mode, NodeId, Now, PartitionId,
    PlacementRule, Refusal, ReplicaState, Reply, Request,
};
use crate::node::{CANCELLED, LEAVE_PATIENCE, Level, NOT_LEAVING, RESUMED};
use crate::protocol::Message;
use crate::protocol::questions::OpenQuestion;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::{Batch, Storage, StorageError};

/// Maximum time for which a request to leave waits until all replicas are dropped. Clients wait for 30 s by default.
const ANSWER_PATIENCE: Duration = Duration::from_secs(25);
/// Pause between two questions for the room of the members that receive the partitions.
const ROOM_PAUSE: Duration = Duration::from_secs(1);

/// A node that hands off all its replicas before it leaves the cluster.
#[derive(Debug)]
pub(super) struct LeavingCluster {
    asked_by: Vec<Recipient>,
    answer_at: Instant,
    /// With force: the time at which the node gives up its remaining replicas, unless it drops one before.
    gives_up_at: Option<Instant>,
    /// Whether the node has told the members. Before that, it waits for their room.
    pub(super) has_begun: bool,
    /// `None` if the room is not checked.
    room: Option<OpenQuestion<Option<u64>>>,
}

impl LeavingCluster {
    pub(super) fn next_wakeup(&self) -> Instant {
        let others = self.gives_up_at.into_iter().chain(self.room.as_ref().map(|room| room.next_round));
        others.fold(self.answer_at, Instant::min)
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
        let patience = if self.alike().count() == 1 { Duration::ZERO } else { LEAVE_PATIENCE };
        let new = self.new_departure(now);
        let leaving = self.leaving.get_or_insert(new);
        leaving.asked_by.push(recipient);
        leaving.answer_at = now.mono + ANSWER_PATIENCE;
        if force {
            leaving.gives_up_at.get_or_insert(now.mono + patience);
            leaving.room = None;
        }
        if leaving.room.is_none() {
            self.begin_handoffs()?;
        }
        if force && self.main.is_leaving() { self.leave_cluster(now, true) } else { Ok(()) }
    }

    /// Continues the departure that the last process has begun.
    pub(super) fn resume_leaving(&mut self, now: Now) -> Result<(), StorageError> {
        let Some(leaver) = PlaceRow::Leaving.load(self.main.store())? else { return Ok(()) };
        if leaver != self.settings.id {
            return self
                .cancel_leaving(now, format!("{leaver} was leaving; this node has another name, and stays"));
        }
        self.leaving = Some(LeavingCluster { has_begun: true, ..self.new_departure(now) });
        self.report(Level::Warn, "leave-resumed", RESUMED.into());
        Ok(())
    }

    /// Cancels the departure for an operator.
    pub(super) fn stay(&mut self, now: Now, recipient: Recipient) -> Result<(), StorageError> {
        let refusal = |text: &str| Reply::Refused(Refusal::Member(text.into()));
        if self.leaving.is_none() {
            return self.answer(now, recipient, refusal(NOT_LEAVING));
        }
        if self.main.is_leaving() {
            let has_left = self.main.membership().me().state == MemberState::Left;
            if has_left || !self.held.is_empty() {
                return self.answer(now, recipient, refusal("this node has given up its partitions already"));
            }
            self.deliver_here(now, PartitionId::UNPLACED, Request::Stay, Recipient::Nobody)?;
        }
        self.cancel_leaving(now, CANCELLED.into())?;
        self.answer(now, recipient, Reply::Done)
    }

    fn new_departure(&self, now: Now) -> LeavingCluster {
        let checks_room = self.keeps_departures() && self.store().fill().is_some();
        LeavingCluster {
            asked_by: Vec::new(),
            answer_at: now.mono + ANSWER_PATIENCE,
            gives_up_at: None,
            has_begun: false,
            room: checks_room.then(|| OpenQuestion::new(now.mono)),
        }
    }

    /// The last release knows no question for room, and would leave the row behind after a rollback.
    fn keeps_departures(&self) -> bool {
        self.cluster_level().has(Feature::StoredDepartures)
    }

    fn begin_handoffs(&mut self) -> Result<(), StorageError> {
        let Some(leaving) = self.leaving.as_mut().filter(|leaving| !leaving.has_begun) else { return Ok(()) };
        leaving.has_begun = true;
        self.store_departure()
    }

    fn cancel_leaving(&mut self, now: Now, text: String) -> Result<(), StorageError> {
        self.report(Level::Warn, "leave-cancelled", text.clone());
        self.answer_leaving(now, &Reply::Refused(Refusal::Member(text)))?;
        self.leaving = None;
        self.store_departure()
    }

    fn store_departure(&mut self) -> Result<(), StorageError> {
        let is_kept = self.leaving.is_some() && self.keeps_departures();
        let mut batch = Batch::default();
        PlaceRow::Leaving.put(&mut batch, is_kept.then_some(&self.settings.id));
        self.main.store_mut().apply(batch)
    }

    /// The bytes that this node can take from one that leaves.
    pub(super) fn spare_bytes(&self) -> Option<u64> {
        if self.main.is_disk_full() { Some(0) } else { self.store().fill().map(|fill| fill.spare) }
    }

    pub(super) fn on_room_reply(
        &mut self,
        now: Now,
        from: &NodeId,
        spare: Option<u64>,
    ) -> Result<(), StorageError> {
        let Some(room) = self.leaving.as_mut().and_then(|leaving| leaving.room.as_mut()) else {
            return Ok(());
        };
        room.on_answer(from, spare);
        // The next round judges the answers if some are lost.
        if room.awaits_any() { Ok(()) } else { self.check_room(now) }
    }

    /// Asks the members that receive partitions if a round is due, and begins or cancels the departure by their answers.
    fn check_room(&mut self, now: Now) -> Result<(), StorageError> {
        let needs = self.room_needs()?;
        let reachable = self.main.membership().reachable();
        let Some(room) = self.leaving.as_mut().and_then(|leaving| leaving.room.as_mut()) else {
            return Ok(());
        };
        let verdict = judge_room(&needs, &room.answers, |id| reachable.contains(id));
        if room.is_due(now.mono) {
            let receivers = needs.into_keys().filter(|id| reachable.contains(id)).collect();
            for receiver in room.round(now.mono, self.main.links(), receivers, ROOM_PAUSE) {
                self.send(&receiver, Message::RoomRequest);
            }
        }
        match verdict {
            RoomVerdict::Enough => self.begin_handoffs(),
            RoomVerdict::Open => Ok(()),
            RoomVerdict::Lacking(text) => self.cancel_leaving(now, text),
        }
    }

    /// The room of a member already lacks an unknown part of the replicas that it is filling, so these only need some room.
    fn room_needs(&self) -> Result<RoomNeeds, StorageError> {
        let keys_of = |id: PartitionId| stored_count(&PartitionReader::new(self.store(), id));
        let held = self.held.keys().map(|id| Ok((*id, keys_of(*id)?)));
        let held = held.collect::<Result<Vec<_>, StorageError>>()?;
        let all_keys = held.iter().map(|(_, keys)| keys).sum::<u64>() + stored_count(self.main.store())?;
        let bytes_of_key = self.store().fill().map_or(0, |fill| fill.used) / all_keys.max(1);
        let owners = self.owners_among(&self.candidates_without(Some(&self.settings.id)));
        let mut needs = RoomNeeds::new();
        for (partition, keys) in held.into_iter().filter(|(_, keys)| *keys > 0) {
            let Some(number) = self.own.placement.number(partition) else { continue };
            for (member, record) in self.alike().filter(|(member, _)| owners[number].contains(&member.id)) {
                let bytes = match record.replica(number) {
                    ReplicaState::Absent => keys * bytes_of_key,
                    ReplicaState::Filling => 1,
                    ReplicaState::Serving => continue,
                };
                *needs.entry(member.id.clone()).or_default() += bytes;
            }
        }
        Ok(needs)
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
        self.cancel_leaving(now, text)
    }

    pub(super) fn leave_if_done(&mut self, now: Now) -> Result<(), StorageError> {
        let room = self.leaving.as_ref().and_then(|leaving| leaving.room.as_ref());
        if room.is_some_and(|room| room.is_due(now.mono)) {
            self.check_room(now)?;
        }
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
        if self.leaving.as_ref().is_some_and(|leaving| !leaving.has_begun) {
            return "some members have not told their free space; the node begins to leave once they have"
                .into();
        }
        let is_forced = self.leaving.as_ref().is_some_and(|leaving| leaving.gives_up_at.is_some());
        match self.held.len() {
            count @ 1.. if is_forced => format!(
                "still handing off {count} partitions; after {} s without progress, the node leaves without them, and their keys \
                 may be lost; `reknit members leave --cancel` keeps it",
                LEAVE_PATIENCE.as_secs()
            ),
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
