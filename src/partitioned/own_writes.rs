//! Lets the clients of a node find their own writes, although atomic steps run at another node than other requests for their keys.
//!
//! Each partition has one *home* for a node: its own replica, or else the first that it asks. All requests for one key go there.
//! Steps on several keys need a node that holds them all. So they wait until that node has what the homes have of this node's writes,
//! and their reply waits until the homes have the new ones. A [call](crate::node::queues) follows the same rule by naming writes.

use std::collections::BTreeMap;
use std::time::Duration;

use super::PartitionedNode;
use super::spreading::{Continuation, Forwarded, OwedWrites, WriteWait};
use crate::model::procedure::RecordPart;
use crate::model::steps::{AtomicStep, StepOutcome};
use crate::model::{
    Dot, Key, MemberState, NodeId, Now, PartitionId, Refusal, Reply, Request, Version, VersionVector,
};
use crate::node::procedure::ProcedureRows;
use crate::protocol::Message;
use crate::protocol::wire::message::ForwardedRequest;
use crate::storage::{Storage, StorageError};

/// Maximum time of a wait, without that of a slow link. The nodes then do not count as connected, and the request goes on.
const WAIT_MAX: Duration = Duration::from_secs(3);
/// The first pause before a node is asked again. It doubles with each question.
const FIRST_PAUSE: Duration = Duration::from_millis(2);

/// Whether a value that a client has read may not have reached all replicas. The view of several edits has no dot of a write.
pub(super) fn is_young(now: Now, value: &Version) -> bool {
    value.dot.seq > 0 && now.wall.0.saturating_sub(value.stamp.millis) < WAIT_MAX.as_millis() as u64
}

/// The writes that some steps have made, and the young ones that they have read.
pub(super) fn shown_writes<'a>(
    now: Now,
    steps: &'a [AtomicStep],
    outcomes: &'a [StepOutcome],
) -> impl Iterator<Item = (&'a Key, Dot)> {
    steps.iter().zip(outcomes).flat_map(move |(step, outcome)| {
        let read = outcome.values.iter().filter(move |value| is_young(now, value)).map(|value| value.dot);
        read.chain(outcome.written.map(|id| id.dot)).map(|write| (&step.key, write))
    })
}

impl<S: Storage> PartitionedNode<S> {
    /// The other node that gets the requests for a key; `None` if this node serves it, or none does.
    fn far_home(&self, partition: PartitionId) -> Option<NodeId> {
        if self.serves(partition) { None } else { self.serving_members(partition).into_iter().next() }
    }

    /// Whether steps would overtake an earlier write of one of their keys that is on its way to another node than `to`.
    pub(super) fn overtakes_write(&self, steps: &Forwarded, to: &NodeId) -> bool {
        let Request::Atomic { steps: all } = &steps.request else { return false };
        self.spreading.forwarded.values().any(|other| {
            other.arrival < steps.arrival
                && other.asked.as_ref() != Some(to)
                && other.request.is_write()
                && other.request.keys().any(|key| all.iter().any(|step| step.key == *key))
        })
    }

    /// Forwards a request again once the node `to` has the earlier writes of its keys.
    pub(super) fn await_earlier_writes(
        &mut self,
        now: Now,
        to: &NodeId,
        forwarded: Forwarded,
    ) -> Result<(), StorageError> {
        let mut owed = Vec::new();
        for (partition, keys) in self.by_partition(forwarded.request.keys().map(|key| (key, ()))) {
            let mut writes = Vec::new();
            if self.serves(partition) {
                for (key, ()) in &keys {
                    let record = self.record(key, RecordPart::Head)?;
                    writes.extend(record.iter().flat_map(|it| it.versions()).map(|version| version.dot));
                }
            } else if self.far_home(partition).as_ref() != Some(to) {
                writes = self.main.queues.young_writes(now.mono, partition);
            }
            owed.push(OwedWrites { node: Some(to.clone()), partition, key: keys[0].0.clone(), writes });
        }
        self.begin_wait(now, owed, Continuation::Send(to.clone(), Box::new(forwarded)))
    }

    /// Passes on the reply to atomic steps that `ran_at` has carried out, once the homes of their keys have the writes.
    pub(super) fn answer_when_home(
        &mut self,
        now: Now,
        ran_at: &NodeId,
        Forwarded { request, recipient, .. }: Forwarded,
        reply: Reply,
    ) -> Result<(), StorageError> {
        let (Request::Atomic { steps }, Reply::Applied(outcomes)) = (&request, &reply) else {
            return self.answer(now, recipient, reply);
        };
        let mut owed = Vec::new();
        for (partition, shown) in self.by_partition(shown_writes(now, steps, outcomes)) {
            let node = self.far_home(partition);
            if node.as_ref() != Some(ran_at) {
                // A replica that has a write has the earlier ones of its origin, too.
                let last: VersionVector = shown.iter().map(|(_, write)| *write).collect();
                owed.push(OwedWrites {
                    node,
                    partition,
                    key: shown[0].0.clone(),
                    writes: last.dots().collect(),
                });
            }
        }
        self.begin_wait(now, owed, Continuation::Answer(recipient, reply))
    }

    fn by_partition<'a, T>(
        &self,
        all: impl Iterator<Item = (&'a Key, T)>,
    ) -> BTreeMap<PartitionId, Vec<(&'a Key, T)>> {
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (key, item) in all {
            groups.entry(self.own.placement.partition_of(key.as_bytes())).or_default().push((key, item));
        }
        groups
    }

    fn begin_wait(
        &mut self,
        now: Now,
        owed: Vec<OwedWrites>,
        then: Continuation,
    ) -> Result<(), StorageError> {
        let nodes = owed.iter().filter_map(|it| it.node.as_ref());
        let patience = nodes.map(|node| self.main.links().patience(node)).max().unwrap_or_default();
        let owed = owed.into_iter().filter(|it| !it.writes.is_empty());
        let owed = owed.map(|it| (self.spreading.number(), it)).collect();
        let wait = WriteWait {
            owed,
            then,
            pause: FIRST_PAUSE,
            next: now.mono,
            ends: now.mono + WAIT_MAX + patience,
        };
        self.continue_wait(now, wait)
    }

    /// Goes on with the requests whose writes have arrived, and repeats the questions that are due.
    pub(super) fn continue_waits(&mut self, now: Now) -> Result<(), StorageError> {
        std::mem::take(&mut self.spreading.waits)
            .into_iter()
            .try_for_each(|wait| self.continue_wait(now, wait))
    }

    fn continue_wait(&mut self, now: Now, mut wait: WriteWait) -> Result<(), StorageError> {
        wait.owed.retain(|_, owed| now.mono < wait.ends && self.may_lack(now, owed));
        if wait.owed.is_empty() {
            return match wait.then {
                Continuation::Answer(recipient, reply) => self.answer(now, recipient, reply),
                Continuation::Send(to, forwarded) => {
                    let number = self.spreading.number();
                    self.spreading.forwarded.insert(number, Forwarded { prepared: Some(to), ..*forwarded });
                    self.try_forwarding(now, number)
                }
            };
        }
        if wait.next <= now.mono {
            for (number, owed) in &wait.owed {
                self.ask_about(*number, owed)?;
            }
            (wait.next, wait.pause) = (wait.ends.min(now.mono + wait.pause), wait.pause * 2);
        }
        self.spreading.waits.push(wait);
        Ok(())
    }

    /// Whether waiting can help a replica to get some writes.
    fn may_lack(&self, now: Now, OwedWrites { node, partition, writes, .. }: &OwedWrites) -> bool {
        let is_alive =
            |node| self.main.membership().member(node).is_some_and(|it| it.state <= MemberState::Suspect);
        match (node, self.replica_serving(*partition)) {
            (None, None) => false,
            (None, Some(own)) => {
                !own.has_left_out()
                    && writes.iter().any(|write| self.main.awaits(now.mono, own, *partition, *write))
            }
            (Some(node), Some(own)) => is_alive(node) && !own.is_known_at(node, writes),
            (Some(node), None) => is_alive(node),
        }
    }

    /// A replica here asks its peer for a confirmation. Otherwise a read that names the writes tells whether the node has them.
    fn ask_about(&mut self, number: u64, owed: &OwedWrites) -> Result<(), StorageError> {
        let OwedWrites { node: Some(node), partition, key, writes } = owed else { return Ok(()) };
        if *partition == PartitionId::UNPLACED {
            self.main.ask_for_copies(writes);
        } else if self.serves(*partition) {
            self.run(*partition, |replica| {
                replica.ask_for_copies(writes);
                Ok(())
            })?;
        } else {
            let request = Box::new(Request::GetAfter { key: key.clone(), writes: writes.clone() });
            self.send(node, Message::ForwardedRequest(ForwardedRequest { number, request }));
        }
        Ok(())
    }

    /// Takes the reply to such a read. A node refuses it while it awaits one of the writes.
    pub(super) fn on_read_of_writes(&mut self, from: &NodeId, number: u64, reply: &Reply) {
        if !matches!(reply, Reply::Refused(Refusal::NotServing(_))) {
            for wait in &mut self.spreading.waits {
                wait.owed.retain(|asked, owed| *asked != number || owed.node.as_ref() != Some(from));
            }
        }
    }
}
