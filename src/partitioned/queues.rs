//! Applies the [rules of queues](crate::node::queues) to partitions. Each replica has its own claim, and the node has one table of calls.

use std::collections::BTreeSet;
use std::time::Duration;

use super::PartitionedNode;
use super::own_writes::{is_young, shown_writes};
use super::spreading::Recipient;
use crate::model::keeper::{ClaimState, KeeperReply, KeeperRequest};
use crate::model::key_scope::KeyScope;
use crate::model::procedure::RecordPart;
use crate::model::{
    Causality, Dot, Key, Member, MemberState, NamedRefusal, NodeId, Now, PartitionId, Refusal, ReplicaState,
    Reply, Request, Version,
};
use crate::node::Node;
use crate::node::procedure::{NeededWrites, ProcedureRows};
use crate::storage::partition::PartitionStore;
use crate::storage::{DiskRoom, Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    pub(super) fn on_keeper_request(
        &mut self,
        now: Now,
        recipient: Recipient,
        request: KeeperRequest,
    ) -> Result<(), StorageError> {
        match &request {
            KeeperRequest::Holders(keys, ..) => {
                keys.iter().try_for_each(|key| self.name_own_value(now, key))?
            }
            KeeperRequest::AfterRemovals(scope, ..) => {
                scope.keys.iter().try_for_each(|key| self.name_own_value(now, key))?
            }
            _ => {}
        }
        let of = |key: &Key| self.own.placement.partition_of(key.as_bytes());
        let has_left_out = || self.main.has_left_out() || self.held.values().any(|it| it.node.has_left_out());
        let reply = match &request {
            KeeperRequest::Holders(_, true, _)
                if self.store().room() == DiskRoom::Scarce && has_left_out() =>
            {
                Reply::Refused(Refusal::DiskFull)
            }
            KeeperRequest::Holders(keys, writes, role) if !(*writes && self.main.is_read_only()) => {
                self.main.refresh_offers(now);
                let partitions: BTreeSet<_> = keys.iter().map(of).collect();
                let replicas = Vec::from_iter(partitions.iter().filter_map(|id| self.replica_serving(*id)));
                let offer = |holders| self.main.offer_holders(holders, &replicas, *role);
                self.common_holders(&partitions).map_or_else(Reply::Refused, offer)
            }
            KeeperRequest::Servers(scope) => Reply::Keeper(self.servers_of(scope)),
            KeeperRequest::HandOver => {
                let is_named = self.main.is_named();
                let mut is_done = self.main.hand_over(is_named);
                for partition in Vec::from_iter(self.held.keys().copied()) {
                    is_done &= self.run(partition, |node| Ok(node.hand_over(is_named)))? != Some(false);
                }
                if is_done { Reply::Done } else { Reply::Keeper(KeeperReply::Later) }
            }
            KeeperRequest::AfterRemovals(scope, since, _)
                if self.held.values().any(|it| it.node.is_removing_from(scope, *since)) =>
            {
                Reply::Keeper(KeeperReply::Removing)
            }
            KeeperRequest::Claim(keys, role) => {
                let mut worst = self.main.best_claim(*role);
                for partition in keys.iter().map(of).collect::<BTreeSet<_>>() {
                    let state = match partition {
                        PartitionId::UNPLACED => Some(self.main.claim(now, *role)),
                        _ if self.serves(partition) => {
                            self.run(partition, |node| Ok(node.claim(now, *role)))?
                        }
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

    /// Lets the next call or answer name the value that this node has for a placed key.
    fn name_own_value(&mut self, now: Now, key: &Key) -> Result<(), StorageError> {
        let partition = self.own.placement.partition_of(key.as_bytes());
        let replica = self.replica_serving(partition).filter(|_| partition != PartitionId::UNPLACED);
        let Some(replica) = replica else { return Ok(()) };
        for dot in replica.writes_in(self.record(key, RecordPart::Head)?.as_ref()) {
            self.main.queues.note_needed(now.mono, partition, dot);
        }
        Ok(())
    }

    pub(super) fn common_holders(
        &self,
        partitions: &BTreeSet<PartitionId>,
    ) -> Result<Vec<Option<NodeId>>, Refusal> {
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
            None => NamedRefusal::KeysApart.into(),
        })
    }

    fn servers_of(&self, scope: &KeyScope) -> KeeperReply {
        let (rules, mut open) =
            (&self.own.placement, self.spreading.forwarded.values().map(|it| &it.request));
        if open.any(|request| request.is_write() && request.keys().any(|key| scope.contains(key))) {
            return KeeperReply::Later;
        }
        let of_prefixes = scope.prefixes.iter().flat_map(|prefix| rules.below(prefix).0);
        let all: BTreeSet<_> =
            scope.keys.iter().map(|key| rules.partition_of(key.as_bytes())).chain(of_prefixes).collect();
        let foreign = all.into_iter().filter(|id| !self.serves(*id));
        KeeperReply::Holders(foreign.map(|id| self.serving_members(id).into_iter().next()).collect())
    }

    /// Whether an item with these versions may be handed out. Adds the writes that they name to `needs`.
    pub(super) fn has_rest_of_job(
        &self,
        millis: u64,
        versions: &[Version],
        needs: &mut NeededWrites,
    ) -> bool {
        let mut has_all = true;
        for version in versions {
            let Causality::After(writes) = &version.causality else { continue };
            let age = Duration::from_millis(millis.saturating_sub(version.stamp.millis));
            for &(partition, write) in writes {
                if partition != PartitionId::UNPLACED && self.own.placement.number(partition).is_none() {
                    // Rules change only at a start, which has moved the job to another partition.
                    has_all &= self.held.values().all(|held| held.node.is_caught_up(self.last_look));
                    continue;
                }
                let last = needs.entry((partition, write.origin)).or_default();
                *last = write.seq.max(*last);
                let calm = age.min(self.connected_for(partition));
                has_all &= !self.jobs.awaits(self.replica_serving(partition), partition, write, calm);
            }
        }
        has_all
    }

    /// The time for which all replicas of a partition have been connected.
    fn connected_for(&self, partition: PartitionId) -> Duration {
        let is_missed = |member: &Member| {
            let place = member.placement.as_ref().zip(self.own.placement.number(partition));
            matches!(member.state, MemberState::Suspect | MemberState::Down)
                && place.is_none_or(|(its, number)| its.replica(number) != ReplicaState::Absent)
        };
        if self.main.membership().others().any(is_missed) {
            Duration::ZERO
        } else {
            self.last_look.since(self.moved_at)
        }
    }

    /// Names these writes from now on if their items are taken. Otherwise counts the copies of those that hold them back.
    pub(super) fn follow_needs(
        &mut self,
        now: Now,
        needs: NeededWrites,
        are_taken: bool,
    ) -> Result<(), StorageError> {
        for ((partition, origin), seq) in needs {
            let write = Dot { origin, seq };
            if are_taken {
                self.main.queues.note_needed(now.mono, partition, write);
            } else if !self.serves(partition) && self.jobs.begins_count(partition, write) {
                let request = Request::CountCopies { writes: vec![(partition, write)] };
                self.combine(now, Recipient::Keeper(partition, write), request)?;
            }
        }
        Ok(())
    }

    pub(super) fn on_copies_of_job(&mut self, now: Now, partition: PartitionId, write: Dot, reply: &Reply) {
        let replicas = self.serving_members(partition).len().max(1) as u64;
        self.jobs.on_count(
            now.mono,
            partition,
            write,
            matches!(reply, Reply::Count(copies) if *copies >= replicas),
        );
    }

    /// The lowest number of reachable replicas that have these writes, among partitions that this node serves.
    pub(super) fn count_copies(&mut self, writes: &[(PartitionId, Dot)]) -> Result<Reply, StorageError> {
        let mut counts = Vec::new();
        for writes in writes.chunk_by(|one, other| one.0 == other.0) {
            let count = |node: &mut Node<_>| node.count_copies(writes.iter().map(|(_, write)| *write));
            counts.push(
                self.run(writes[0].0, |node| Ok(count(node)))?.unwrap_or_else(|| count(&mut self.main)),
            );
        }
        Ok(Reply::Count(counts.into_iter().min().unwrap_or(0)))
    }

    /// Notes the writes that another node has made for a forwarded request, or has shown to it.
    pub(super) fn note_forwarded(
        &mut self,
        now: Now,
        partition: PartitionId,
        request: &Request,
        reply: &Reply,
    ) {
        let mut note = |partition, write| self.main.queues.note_write(now.mono, partition, Some(write));
        match (request, reply) {
            (Request::Atomic { steps }, Reply::Applied(outcomes)) => {
                for (key, write) in shown_writes(now, steps, outcomes) {
                    note(self.own.placement.partition_of(key.as_bytes()), write);
                }
            }
            (_, Reply::Written { id, .. }) => note(partition, id.dot),
            (_, Reply::Value(Some(sum))) if request.is_write() => note(partition, sum.dot),
            (_, Reply::Value(Some(value))) if is_young(now, value) => note(partition, value.dot),
            (_, Reply::Siblings { live, .. }) => {
                live.iter().filter(|value| is_young(now, value)).for_each(|value| note(partition, value.dot));
            }
            _ => {}
        }
    }

    pub(super) fn replica_serving(&self, partition: PartitionId) -> Option<&Node<PartitionStore<S>>> {
        self.serves(partition).then(|| self.held.get(&partition).map_or(&self.main, |held| &held.node))
    }

    /// A request as it is forwarded. A read names the writes that the workers of this node need.
    pub(super) fn with_needed_writes(&self, now: Now, partition: PartitionId, request: &Request) -> Request {
        match (request, self.main.queues.needed_in(now.mono, partition)) {
            (Request::Get { key }, writes) if !writes.is_empty() => {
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
            self.main.queues.note_write(now.mono, partition, Some(write));
            if self
                .replica_serving(partition)
                .is_some_and(|it| self.main.awaits(now.mono, it, partition, write))
            {
                return self.answer(now, recipient, Reply::Refused(Refusal::NotServing(partition)));
            }
        }
        self.on_request(now, recipient, Request::Get { key })
    }
}
