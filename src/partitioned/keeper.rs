//! Keepers with placement rules. Each replica has its own claim, and the node has one table of calls.

use std::collections::BTreeSet;

use super::PartitionedNode;
use super::spreading::Recipient;
use crate::model::keeper::{ClaimState, KeeperReply, KeeperRequest};
use crate::model::{
    ClusterLevel, Dot, Key, Member, NodeId, Now, PartitionId, Refusal, ReplicaState, Reply, Request,
};
use crate::node::keeper::PLACED_WRITE_AGE_MAX;
use crate::storage::{Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    pub(super) fn on_keeper_request(
        &mut self,
        now: Now,
        recipient: Recipient,
        request: KeeperRequest,
    ) -> Result<(), StorageError> {
        let of = |key: &Key| self.own.placement.partition_of(key.as_bytes());
        let reply = match &request {
            KeeperRequest::Holders(keys, writes) if !(*writes && self.main.is_read_only()) => {
                match self.common_holders(&keys.iter().map(of).collect()) {
                    Ok(holders) => Reply::Keeper(KeeperReply::Holders(holders)),
                    Err(refusal) => Reply::Refused(refusal),
                }
            }
            KeeperRequest::Claim(keys) => {
                let mut worst = ClaimState::Held;
                for partition in keys.iter().map(of).collect::<BTreeSet<_>>() {
                    let state = match partition {
                        PartitionId::UNPLACED => Some(self.main.claim(now)),
                        _ if self.serves(partition) => self.run(partition, |node| Ok(node.claim(now)))?,
                        _ => None,
                    };
                    worst = worst.max(state.unwrap_or(ClaimState::Unfit));
                }
                Reply::Keeper(KeeperReply::Claim(worst))
            }
            KeeperRequest::Await(key) if !self.serves(of(key)) => {
                Reply::Refused(Refusal::NotServing(of(key)))
            }
            _ => return self.deliver_here(now, PartitionId::UNPLACED, Request::Keeper(request), recipient),
        };
        self.answer(now, recipient, reply)
    }

    fn common_holders(&self, partitions: &BTreeSet<PartitionId>) -> Result<Vec<Option<NodeId>>, Refusal> {
        let holds = |member: &Member, partition: PartitionId| match self.own.placement.number(partition) {
            Some(number) if member.id != self.settings.id => {
                member.placement.as_ref().is_some_and(|own| own.replica(number) == ReplicaState::Serving)
            }
            _ => self.serves(partition),
        };
        let holders = self.main.holders(|member| partitions.iter().all(|id| holds(member, *id)));
        if !holders.is_empty() {
            return Ok(holders);
        }
        Err(match partitions.iter().find(|id| self.main.holders(|member| holds(member, **id)).is_empty()) {
            Some(&partition) => Refusal::Unserved { partition, reason: self.why_unserved(partition) },
            None => Refusal::Policy(Refusal::KEYS_APART.into()),
        })
    }

    /// Lets calls and answers wait only for the writes that a replica of this node lacks.
    pub(super) fn follow_arrivals(&mut self, now: Now) {
        let mut arrivals = std::mem::take(&mut self.main.keeper.arrivals);
        for (arrival, _) in &mut arrivals {
            arrival
                .writes
                .retain(|(id, write)| *id == PartitionId::UNPLACED || self.awaits(now, *id, *write));
        }
        self.main.keeper.arrivals = arrivals;
    }

    /// Whether the replica of a partition lacks a write that this node has heard of, and may still get it.
    fn awaits(&self, now: Now, partition: PartitionId, write: Dot) -> bool {
        let heard = self.main.keeper.writes.time_of(partition, write);
        let is_young = heard.is_some_and(|at| now.mono.since(at) < PLACED_WRITE_AGE_MAX);
        let replica = self.held.get(&partition).map(|held| &held.node);
        replica.is_some_and(|it| it.is_serving() && it.lacks(write) && (is_young || it.expects_before(write)))
    }

    /// A request as it is forwarded. A read names the writes that the workers of this node need.
    pub(super) fn with_needed_writes(&self, now: Now, partition: PartitionId, request: &Request) -> Request {
        match (request, self.main.keeper.needed_in(now.mono, partition)) {
            (Request::Get { key }, writes)
                if !writes.is_empty() && self.cluster_level() >= ClusterLevel::EIGHTH =>
            {
                Request::GetAfter { key: key.clone(), writes }
            }
            _ => request.clone(),
        }
    }

    /// Leaves a read to another replica while this one awaits one of the writes.
    pub(super) fn get_after(
        &mut self,
        now: Now,
        recipient: Recipient,
        key: Key,
        writes: Vec<Dot>,
    ) -> Result<(), StorageError> {
        let partition = self.own.placement.partition_of(key.as_bytes());
        let is_valid = |write: &Dot| (1..=Dot::SEQ_MAX).contains(&write.seq);
        for write in writes.into_iter().filter(is_valid).take_while(|_| partition != PartitionId::UNPLACED) {
            self.main.keeper.writes.extend(now.mono, partition, Some(write));
            if self.awaits(now, partition, write) {
                return self.answer(now, recipient, Reply::Refused(Refusal::NotServing(partition)));
            }
        }
        self.on_request(now, recipient, Request::Get { key })
    }
}
