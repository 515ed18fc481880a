//! Finds the nodes that can carry out a request. Most requests need one partition. Atomic steps need a node that serves
//! all of theirs, and a kept cursor is on one node.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::PartitionedNode;
use crate::model::keeper::KeeperRole;
use crate::model::procedure::RecordPart;
use crate::model::steps::AtomicStep;
use crate::model::turn_budget::TurnBudget;
use crate::model::{
    Ack, Key, MemberState, Mode, NamedRefusal, NodeId, Now, PartitionId, Refusal, ReplicaState, Reply,
    Request,
};
use crate::node::procedure::{NeededWrites, ProcedureRows};
use crate::node::queues::jobs;
use crate::node::steps::StepReplicas;
use crate::node::{Input, Node};
use crate::protocol::gate::known_part;
use crate::protocol::link::LinkView;
use crate::storage::partition::{PartitionReader, PartitionStore};
use crate::storage::rows::Record;
use crate::storage::{Read, Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    /// Whether this node can carry out a request of a partition.
    pub(super) fn can_serve(&self, partition: PartitionId, request: &Request) -> bool {
        match request {
            Request::Atomic { .. } => self.placed_partitions(request).into_iter().all(|id| self.serves(id)),
            Request::Cursor { keeper, .. } => *keeper == self.settings.id,
            // A replica that only stands in may not know the quorum.
            _ if request.form().ack == Ack::Majority
                && self.replica_state(partition) == ReplicaState::Filling =>
            {
                false
            }
            _ => self.serves(partition),
        }
    }

    /// The other nodes that can carry out a request of a partition, the best first. Fails if waiting would not help.
    pub(super) fn servers(&self, partition: PartitionId, request: &Request) -> Result<Vec<NodeId>, Refusal> {
        match request {
            Request::Atomic { .. } => {
                let partitions = self.placed_partitions(request);
                let serving: Vec<_> = partitions.iter().map(|id| self.serving_members(*id)).collect();
                let mut common = serving.first().cloned().unwrap_or_default();
                common.retain(|node| serving.iter().all(|nodes| nodes.contains(node)));
                let is_served =
                    |(id, nodes): (&PartitionId, &Vec<NodeId>)| self.serves(*id) || !nodes.is_empty();
                match common.first() {
                    None if partitions.iter().zip(&serving).all(is_served) => {
                        Err(NamedRefusal::KeysApart.into())
                    }
                    _ => Ok(common),
                }
            }
            Request::Cursor { keeper, .. } => match self.main.membership().member(keeper) {
                Some(member) if member.state <= MemberState::Suspect => Ok(vec![keeper.clone()]),
                _ => Err(Refusal::Silent(keeper.clone())),
            },
            _ => Ok(self.serving_members(partition)),
        }
    }

    /// The partitions of atomic steps, without the one that every node holds.
    pub(super) fn placed_partitions(&self, request: &Request) -> BTreeSet<PartitionId> {
        let Request::Atomic { steps } = request else { return BTreeSet::new() };
        let partitions = steps.iter().map(|step| self.own.placement.partition_of(step.key.as_bytes()));
        partitions.filter(|partition| *partition != PartitionId::UNPLACED).collect()
    }

    /// Carries out atomic steps on several replicas of this node, and lets these react.
    pub(super) fn run_across(
        &mut self,
        now: Now,
        steps: Vec<AtomicStep>,
        partitions: BTreeSet<PartitionId>,
    ) -> Result<Reply, StorageError> {
        let mut refusal = jobs::refusal_of(&steps, partitions.len());
        for step in &steps {
            refusal = refusal.or(self.with_replica(now, &step.key, |node| node.refusal_of(step))?);
        }
        let reply =
            refusal.map_or_else(|| self.run_steps(now, steps), |refusal| Ok(Reply::Refused(refusal)))?;
        partitions.into_iter().try_for_each(|partition| self.input(now, partition, Input::Tick))?;
        self.main.handle(now, Input::Tick)?;
        Ok(reply)
    }
}

impl<S: Storage> ProcedureRows for PartitionedNode<S> {
    fn record(&self, key: &Key, part: RecordPart) -> Result<Option<Record>, StorageError> {
        let partition = self.own.placement.partition_of(key.as_bytes());
        if partition == PartitionId::UNPLACED {
            return self.main.record(key, part);
        }
        let rows = PartitionReader::new(self.store(), partition);
        if !self.serves(partition) || self.held[&partition].node.holds_back(key) {
            return Ok(None);
        }
        Ok(known_part(&rows, key, self.settings.policies.of(key), part)?.ok())
    }

    fn refuses_writes(&self, key: &Key) -> bool {
        match self.own.placement.partition_of(key.as_bytes()) {
            PartitionId::UNPLACED => self.main.refuses_writes(key),
            _ => matches!(self.main.write_mode(), Mode::ReadOnly | Mode::Draining),
        }
    }

    fn all_keys(&self) -> Option<&dyn Read> {
        None
    }

    fn place_of(&self, key: &Key) -> (&dyn Read, PartitionId) {
        (self.store(), self.own.placement.partition_of(key.as_bytes()))
    }

    fn serves_rows(&self, key: &Key) -> bool {
        self.replica_serving(self.place_of(key).1).is_some_and(|replica| replica.serves_rows(key))
    }

    fn is_cut_off(&self, key: &Key) -> bool {
        self.replica_serving(self.place_of(key).1).is_some_and(|replica| replica.is_cut_off(key))
    }

    fn turn_budget(&self) -> Option<&Arc<TurnBudget>> {
        self.store().budget()
    }

    fn link_view(&self) -> &LinkView {
        self.main.links()
    }

    fn keeps(&self, millis: u64, key: &Key, needs: &mut NeededWrites) -> Result<bool, StorageError> {
        let Some(replica) = self.replica_serving(self.place_of(key).1) else { return Ok(false) };
        let record = if key.element().is_some() { self.record(key, RecordPart::Head)? } else { None };
        Ok(self.has_rest_of_job(millis, record.as_ref().map_or(&[], Record::versions), needs)
            && replica.may_take(&self.main, key, || Ok(record))?)
    }

    fn undecided<'k>(&self, keys: &'k [Key], role: KeeperRole) -> Option<&'k Key> {
        let partition_of = |key: &Key| self.place_of(key).1;
        let decides = |key: &&Key| {
            self.replica_serving(partition_of(key)).is_some_and(|it| it.may_decide(&self.main, role))
        };
        let foreign = keys.iter().find(|key| !decides(key)).filter(|_| self.main.has_kept_conditions())?;
        // Keys without a common holder have no keeper. They can be read together, and a write of them gets its own error.
        self.common_holders(&keys.iter().map(partition_of).collect()).is_ok().then_some(foreign)
    }

    fn numbers_alone(&self, key: &Key) -> bool {
        self.main.knows_all_numberers()
            && self.replica_serving(self.place_of(key).1).is_some_and(|replica| replica.has_all_grants())
    }

    fn has_far_keeper(&self, key: &Key) -> bool {
        let partition = self.place_of(key).1;
        let holders = || self.common_holders(&[partition].into()).unwrap_or_default();
        self.replica_serving(partition).is_some_and(|replica| replica.is_far_from_keeper(&self.main, holders))
    }

    fn removal_limit(&self) -> u64 {
        self.main.removals_max()
    }

    fn writers(&self) -> (u64, u64) {
        self.main.writers()
    }
}

/// All replicas of a node write to the same storage transaction.
impl<S: Storage> StepReplicas for PartitionedNode<S> {
    type Disk = PartitionStore<S>;

    fn named_partition(&self, key: &Key) -> Option<PartitionId> {
        Some(self.own.placement.partition_of(key.as_bytes()))
    }

    fn with_replica<T>(
        &mut self,
        now: Now,
        key: &Key,
        work: impl FnOnce(&mut Node<PartitionStore<S>>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let (partition, clock) = (self.own.placement.partition_of(key.as_bytes()), self.main.clock());
        if partition == PartitionId::UNPLACED {
            return work(&mut self.main);
        }
        let done = self.run(partition, |node| {
            node.observe_clock(now, clock);
            Ok((work(node)?, node.clock()))
        })?;
        let (result, after) = done.expect("this node serves the partitions of the steps");
        self.main.observe_clock(now, after);
        Ok(result)
    }
}
