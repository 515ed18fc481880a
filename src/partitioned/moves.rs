//! Moves replicas: a node creates a replica of each partition that it owns, and drops the others once their owners have
//! everything.
//!
//! Nodes may disagree about the owners for any length of time. This delays moves, and endangers no data, because a replica is
//! dropped only with the agreement of all owners and all other replicas (see [`crate::protocol::replication::handoff`]).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use itertools::Itertools;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::renames::one_for_each_place;
use super::spreading::Recipient;
use super::{HeldPartition, PartitionedNode, STREAM_CREDIT};
use crate::model::{
    Address, Candidate, Instant, Member, MemberPlacement, MemberState, Mode, NodeId, Now, PartitionId,
    PartitionView, ReplicaState, Reply, Request,
};
use crate::node::{BootstrapStreams, Level, Node, Settings, scan};
use crate::protocol::completeness::Completeness;
use crate::storage::partition::{self, PartitionReader, PartitionStore};
use crate::storage::rows::{self, Identity};
use crate::storage::{Batch, Storage, StorageError};

/// A node that has met nobody for this time serves all partitions alone.
pub(super) const ALONE_AFTER: Duration = Duration::from_secs(30);
/// Maximum number of rows of dropped partitions that one turn deletes.
const DELETED_ROWS_MAX: usize = 1000;
/// Pause between two such turns.
const DELETE_PAUSE: Duration = Duration::from_millis(5);
/// Maximum number of corrupt records of a dropped replica that the log names.
const DROPPED_KEYS_NAMED_MAX: usize = 100;

/// Maximum number of reasons in the status for which keys cannot be reached.
const UNSERVED_REASONS_MAX: usize = 3;

/// The facts about the other nodes that a replica needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ReplicaSurroundings {
    pub(super) owners: Vec<NodeId>,
    seeds: Vec<Address>,
    /// The other members that have a replica, and whether each is reachable.
    is_reachable: BTreeMap<NodeId, bool>,
    /// The other nodes that may hold keys of the partition, once this node knows its cluster.
    holders: Option<Vec<NodeId>>,
    is_holder_away: bool,
    strangers: Vec<NodeId>,
    may_found: bool,
    /// Whether the replica begins to serve alone.
    founds: bool,
}

impl ReplicaSurroundings {
    fn tell<S: Storage>(self, now: Now, node: &mut Node<S>) -> Result<(), StorageError> {
        let digest = xxh3_64(format!("{:?}", self.owners).as_bytes());
        let is_losing = !self.owners.contains(node.id());
        node.set_owners(digest, is_losing.then(|| self.owners.into_iter().collect()));
        node.follow_host(now, self.is_reachable);
        node.set_seeds(now, self.seeds);
        node.set_may_found(self.may_found);
        node.set_holders(self.holders);
        node.set_holder_away(now, self.is_holder_away);
        if self.founds {
            node.found_quorum(now);
        }
        node.set_strangers(now, self.strangers)
    }
}

impl<S: Storage> PartitionedNode<S> {
    /// Takes all steps that are due. Runs after each input.
    pub(super) fn look(&mut self, now: Now) -> Result<(), StorageError> {
        if self.has_new_members(now) {
            self.yield_place_if_taken()?;
            let candidates = self.candidates_without(None);
            let is_calm = self.arrivals.are_over(now.mono, &candidates, self.settings.timing.probe_interval);
            // Requests need some owners at once.
            if candidates != self.candidates && (is_calm || self.owners.is_empty()) {
                self.owners = self.owners_among(&candidates);
                self.owned =
                    self.owners.iter().positions(|owners| owners.contains(&self.settings.id)).collect();
                self.candidates = candidates;
            }
            if is_calm {
                self.open_missing(now)?;
            }
            self.update_replicas(now)?;
            self.stay_if_needed(now)?;
            self.links.keep(|node| self.main.membership().member(node).is_some());
        }
        for (partition, streams) in self.copies.take_turns(now.mono) {
            self.run(partition, |node| {
                node.limit_bootstrap(streams);
                Ok(())
            })?;
        }
        self.delete_dropped(now)?;
        self.leave_if_done(now)
    }

    /// The time of the next step.
    pub(super) fn next_move(&self) -> Option<Instant> {
        let last = self.last_look;
        let is_alone = self.owners.is_empty() && !self.own.placement.is_empty();
        let steps = [
            self.next_to_delete().map(|_| last + DELETE_PAUSE),
            is_alone.then(|| self.alone_from.max(last + DELETE_PAUSE)),
            self.leaving.as_ref().map(|leaving| leaving.next_wakeup().max(last + DELETE_PAUSE)),
            self.has_changed.then(|| last + DELETE_PAUSE),
            self.arrivals.end().map(|at| at.max(last + DELETE_PAUSE)),
            self.copies.next_turn().map(|at| at.max(last + DELETE_PAUSE)),
        ];
        steps.into_iter().flatten().min()
    }

    /// Whether the member records have changed since the owners were computed.
    fn has_new_members(&mut self, now: Now) -> bool {
        self.last_look = now.mono;
        self.has_changed |= self.arrivals.end().is_some_and(|at| at <= now.mono);
        let membership = self.main.membership();
        let knows_members = membership.knows_members() && !self.main.seeks_cluster();
        self.has_changed |= knows_members != self.knows_members;
        self.knows_members = knows_members;
        if !self.knows_members && now.mono < self.alone_from {
            // A node that knows only some of the members could take a partition as new although others have its data.
            return false;
        }
        if !membership.has_changed() && !self.owners.is_empty() && !self.has_changed {
            return false;
        }
        let mut bytes = Vec::new();
        let digest = membership.others().chain([membership.me()]).fold(0, |digest, member| {
            bytes.clear();
            describe(member, &mut bytes);
            xxh3_64_with_seed(&bytes, digest)
        });
        if digest != self.computed_from {
            self.moved_at = now.mono;
        }
        let is_new = self.has_changed || digest != self.computed_from;
        // A turn can bring the news of many members. The replicas hear of the rest in the next one.
        let is_put_off = is_new && self.updated_at.replace(now.mono) == Some(now.mono);
        (self.computed_from, self.has_changed) = (digest, is_put_off);
        is_new && !is_put_off
    }

    /// The members whose rules define the same partitions, with this node.
    pub(super) fn alike(&self) -> impl Iterator<Item = (&Member, &MemberPlacement)> {
        let membership = self.main.membership();
        membership.others().chain([membership.me()]).filter_map(|member| self.if_alike(member))
    }

    fn if_alike<'a>(&self, member: &'a Member) -> Option<(&'a Member, &'a MemberPlacement)> {
        let placement = member.placement.as_deref()?;
        (member.state <= MemberState::Down && placement.partitions == self.rules_digest)
            .then_some((member, placement))
    }

    /// The members whose rules define other partitions. They may hold any key.
    fn with_other_rules(&self) -> impl Iterator<Item = &NodeId> {
        let partitions = self.rules_digest;
        let members = self.main.membership().others().filter(|member| member.state <= MemberState::Down);
        let differs =
            move |member: &&Member| member.placement.as_ref().is_none_or(|it| it.partitions != partitions);
        members.filter(differs).map(|member| &member.id)
    }

    /// The members that can become owners, as if `without` had left.
    pub(super) fn candidates_without(&self, without: Option<&NodeId>) -> Vec<Candidate> {
        let candidate = |(member, placement): (&Member, &MemberPlacement)| Candidate {
            id: member.id.clone(),
            labels: placement.labels.clone(),
            capacity: placement.capacity,
        };
        let members = one_for_each_place(self.alike().collect(), &self.settings.id).into_iter();
        members.filter(|(member, _)| Some(&member.id) != without).map(candidate).collect()
    }

    /// The owners of all partitions.
    pub(super) fn owners_among(&self, candidates: &[Candidate]) -> Vec<Vec<NodeId>> {
        let numbers = 0..self.own.placement.partitions().len();
        numbers.map(|number| self.own.placement.owners(number, candidates)).collect()
    }

    /// The other members that have a replica of a partition, or own it, with their addresses.
    fn others_with(&self, number: usize) -> Vec<(NodeId, Address, ReplicaState)> {
        let holders = self.alike().filter(|(_, placement)| placement.replica(number) != ReplicaState::Absent);
        let members = self.owners[number].iter().filter_map(|id| self.main.membership().member(id));
        let with = holders.chain(members.filter_map(|member| self.if_alike(member)));
        let mut others: Vec<_> = with
            .filter(|(member, _)| member.id != self.settings.id)
            .map(|(member, placement)| {
                (member.id.clone(), self.main.links().address(member), placement.replica(number))
            })
            .collect();
        others.sort();
        others.dedup();
        others
    }

    /// Creates the replicas that this node should have.
    fn open_missing(&mut self, now: Now) -> Result<(), StorageError> {
        for number in self.owned.clone() {
            let partition = self.own.placement.partitions()[number];
            if self.held.contains_key(&partition) || self.dropped.contains(&partition) {
                continue;
            }
            let others = self.others_with(number);
            let seeds = others.iter().map(|(_, address, _)| address.clone()).collect();
            self.open_replica(now, partition, seeds)?;
            let sources = others.into_iter().filter(|(.., state)| *state == ReplicaState::Serving);
            let sources: Vec<NodeId> = sources.map(|(id, ..)| id).collect();
            let text = format!("{partition}: this node owns it now; sources: [{}]", names(&sources));
            self.report(Level::Info, "partition-gaining", text);
        }
        Ok(())
    }

    /// Opens a replica on the rows that the disk has of it.
    pub(super) fn open_replica(
        &mut self,
        now: Now,
        partition: PartitionId,
        seeds: Vec<Address>,
    ) -> Result<(), StorageError> {
        let settings = Settings {
            seeds,
            stream_credit: self.settings.stream_credit.min(STREAM_CREDIT),
            is_partition: true,
            next_rules: None,
            // A replica serves only with all data. A first pass over recent versions would make its source read everything twice.
            bootstrap_window: Duration::ZERO,
            ..self.settings.clone()
        };
        let mut rng = [0; 32];
        rng.chunks_mut(8).for_each(|part| part.copy_from_slice(&self.main.draw().to_le_bytes()));
        let mut store = PartitionStore::new(self.main.store_mut().take(), partition);
        self.forget_former_cluster(&mut store)?;
        if rows::identity(&store)?.is_none() {
            // The order of versions depends on when their nodes joined the cluster, not the partition.
            let joined = self.main.author_joined();
            let identity = Identity { boot_count: 0, ..Identity::first(self.settings.id.clone(), joined) };
            let mut batch = Batch::default();
            rows::put_identity(&mut batch, &identity);
            store.apply(batch)?;
        }
        let mut node = Node::open(store, settings, rng, now)?;
        node.join_host(now, self.main.as_host())?;
        self.main.store_mut().give(node.store_mut().take());
        // This may change when the node knows the other members.
        node.set_may_found(false);
        node.set_holder_away(now, true);
        node.limit_bootstrap(BootstrapStreams::Nothing);
        let held = HeldPartition {
            node,
            wakeup: None,
            announced: ReplicaState::Absent,
            is_readable: false,
            is_counted: false,
            is_losing: false,
            down: Vec::new(),
            told: None,
        };
        self.held.insert(partition, held);
        self.touched.insert(partition);
        Ok(())
    }

    /// Tells each replica who owns its partition, and where the other replicas are.
    fn update_replicas(&mut self, now: Now) -> Result<(), StorageError> {
        let apart: Vec<NodeId> = self.with_other_rules().cloned().collect();
        // A node that has left is no candidate, and may then know no owners.
        let numbers = self.held.keys().filter_map(|id| self.own.placement.number(*id));
        for number in numbers.filter(|number| *number < self.owners.len()).sorted() {
            let partition = self.own.placement.partitions()[number];
            let others = self.others_with(number);
            let is_losing = !self.owners[number].contains(&self.settings.id);
            let (around, gone) =
                (self.surroundings(number, &others, &apart), self.gone_members(partition, &others));
            if around.founds || self.held[&partition].told.as_ref() != Some(&around) {
                self.held.get_mut(&partition).expect("just looked").told = Some(around.clone());
                self.run(partition, |node| around.tell(now, node))?;
            }
            for id in gone {
                self.deliver_here(now, partition, Request::Remove { id, force: true }, Recipient::Nobody)?;
            }
            let held = self.held.get_mut(&partition).expect("just looked");
            if std::mem::replace(&mut held.is_losing, is_losing) != is_losing && is_losing {
                self.report_handoff("partition-losing", partition, "this node hands it off");
            }
        }
        Ok(())
    }

    /// `apart` are the members with other rules.
    fn surroundings(
        &self,
        number: usize,
        others: &[(NodeId, Address, ReplicaState)],
        apart: &[NodeId],
    ) -> ReplicaSurroundings {
        let partition = self.own.placement.partitions()[number];
        let may_found = self.may_found(partition, others, apart.is_empty());
        let is_reachable =
            |id| self.main.membership().member(id).is_some_and(|it| it.state <= MemberState::Suspect);
        let holders = others.iter().filter(|(.., state)| *state != ReplicaState::Absent);
        // Other replicas would end their copies with the data of an unfinished one.
        let may_have_all =
            !self.held[&partition].node.state().may_lack_keys() || self.knows_members && apart.is_empty();
        let is_alone = others.is_empty() && may_have_all;
        ReplicaSurroundings {
            owners: self.owners[number].clone(),
            seeds: others.iter().map(|(_, address, _)| address.clone()).collect(),
            is_reachable: holders.map(|(id, ..)| (id.clone(), is_reachable(id))).collect(),
            holders: self
                .knows_members
                .then(|| others.iter().map(|(id, ..)| id).chain(apart).cloned().collect()),
            is_holder_away: !self.knows_members
                || !others.iter().map(|(id, ..)| id).chain(apart).all(is_reachable),
            strangers: self.strangers_of(partition, others),
            may_found,
            founds: may_found && is_alone && self.replica_state(partition) == ReplicaState::Filling,
        }
    }

    /// Whether the replica on this node may serve although no other one does. An empty one may not if another node may still have
    /// the data: a node with other rules, or one that this node does not know yet.
    fn may_found(
        &self,
        partition: PartitionId,
        others: &[(NodeId, Address, ReplicaState)],
        all_alike: bool,
    ) -> bool {
        let is_served = others.iter().any(|(.., state)| *state == ReplicaState::Serving);
        !is_served && (all_alike && self.is_counted || self.held[&partition].node.has_data())
    }

    /// Members of a partition that have left or were removed from the cluster, or have dropped their replica and do not
    /// answer.
    fn gone_members(
        &self,
        partition: PartitionId,
        others: &[(NodeId, Address, ReplicaState)],
    ) -> Vec<NodeId> {
        let members = self.held[&partition].node.membership().others();
        let is_gone = |member: &&Member| {
            let in_cluster = self.main.membership().member(&member.id);
            let has_left = in_cluster.is_some_and(|member| member.state > MemberState::Down);
            let has_dropped = !others.iter().any(|(id, ..)| *id == member.id);
            member.state <= MemberState::Down
                && (has_left || has_dropped && member.state == MemberState::Down)
        };
        members.filter(is_gone).map(|member| member.id.clone()).collect()
    }

    /// The share of the data that this node asks for.
    pub(super) fn capacity(&self) -> u8 {
        if self.leaving.as_ref().is_some_and(|leaving| leaving.has_begun) { 0 } else { self.own.capacity }
    }

    /// Tells the other members which replicas this node has.
    pub(super) fn announce(&mut self, now: Now) {
        let mut record = MemberPlacement {
            partitions: self.rules_digest,
            labels: self.own.labels.clone(),
            capacity: self.capacity(),
            replicas: Vec::new(),
        };
        record.set_next_rules(self.settings.announced_rules());
        record.set_certified(self.main.membership().me().certified());
        record.set_placed_as(self.placed_as.as_ref().map(NodeId::as_str));
        let mut gained = Vec::new();
        for (number, partition) in self.own.placement.partitions().iter().enumerate() {
            if let Some(held) = self.held.get_mut(partition) {
                let state = held.node.replica_state();
                record.set_replica(number, state);
                if std::mem::replace(&mut held.announced, state) != state && state == ReplicaState::Serving {
                    gained.push(*partition);
                }
            }
        }
        if self.main.membership().me().placement.as_deref() != Some(&record) {
            self.main.set_placement(now, record);
            self.has_changed = true;
        }
        for partition in gained {
            let sources = names(&self.held[&partition].node.counted_peers());
            let text = format!("{partition}: this node has all data of it; sources: [{sources}]");
            self.report(Level::Info, "partition-gained", text);
        }
    }

    /// Drops a replica after its handoff. Its rows are deleted in later turns.
    pub(super) fn drop_replica(&mut self, now: Now, partition: PartitionId) -> Result<(), StorageError> {
        let Some(held) = self.held.remove(&partition) else {
            // The replica has asked for it more than once in this turn.
            return Ok(());
        };
        if let Some(at) = held.wakeup {
            self.wakeups.remove(&(at, partition));
        }
        self.answer_for_dropped(now, partition)?;
        self.report_dropped_quarantine(partition)?;
        self.watchers.on_dropped(partition);
        self.touched.remove(&partition);
        self.dropped.insert(partition);
        self.leaving.iter_mut().for_each(|leaving| leaving.on_progress(now));
        self.has_changed = true;
        let mut batch = Batch::default();
        partition::put_dropped(&mut batch, partition, true);
        self.has_unsaved_readable |= held.is_readable;
        self.main.store_mut().whole_mut().apply(batch)?;
        self.report_handoff("partition-lost", partition, "this node has dropped it");
        Ok(())
    }

    /// Names the corrupt records of a dropped replica. The owners know nothing of such a key unless they have a sound copy.
    fn report_dropped_quarantine(&mut self, partition: PartitionId) -> Result<(), StorageError> {
        let replica = PartitionReader::new(self.store(), partition);
        for key in rows::quarantine(&replica, Bound::Unbounded, DROPPED_KEYS_NAMED_MAX)? {
            let text = format!(
                "{partition}: dropped the corrupt record of {key}; if the key is now absent, restore it from a backup"
            );
            self.report(Level::Warn, "corrupt-record-dropped", text);
        }
        Ok(())
    }

    /// Reports a step of a handoff, with the nodes that take over.
    fn report_handoff(&mut self, event: &'static str, partition: PartitionId, step: &str) {
        let owners = self.own.placement.number(partition).and_then(|number| self.owners.get(number));
        let owners = owners.map(|owners| names(owners)).unwrap_or_default();
        self.report(Level::Info, event, format!("{partition}: {step}; owners: [{owners}]"));
    }

    /// The dropped partition whose rows are deleted next. `None` on a full disk, because deleting takes space at first.
    fn next_to_delete(&self) -> Option<PartitionId> {
        self.dropped.first().copied().filter(|_| !self.main.is_disk_full())
    }

    /// Deletes some rows of a dropped partition, at most once in a turn.
    fn delete_dropped(&mut self, now: Now) -> Result<(), StorageError> {
        let Some(partition) = self.next_to_delete() else { return Ok(()) };
        if self.deleted_at.replace(now.mono) == Some(now.mono) {
            return Ok(());
        }
        let store = self.main.store_mut().whole_mut();
        if partition::delete_rows_from(store, partition, &mut self.delete_cursor, DELETED_ROWS_MAX)? {
            let mut batch = Batch::default();
            partition::put_dropped(&mut batch, partition, false);
            store.apply(batch)?;
            self.dropped.remove(&partition);
            // This node may own the partition again.
            self.has_changed = true;
        }
        Ok(())
    }

    /// Reachable members that serve a partition. Nodes that answer this one directly come first, then those that take writes, then
    /// those of the same zone, then owners by their score. Reads must go where writes go (`own_write_beside_a_full_replica`).
    pub(super) fn serving_members(&self, partition: PartitionId) -> Vec<NodeId> {
        let Some(number) = self.own.placement.number(partition) else { return Vec::new() };
        let Some(owners) = self.owners.get(number) else { return Vec::new() };
        let zone = self.own.labels.get("zone");
        let serving = self.alike().filter(|(member, placement)| {
            member.state <= MemberState::Suspect
                && member.id != self.settings.id
                && placement.replica(number) == ReplicaState::Serving
        });
        let rank = |(member, placement): (&Member, &MemberPlacement)| {
            let is_far = zone.is_none() || placement.labels.get("zone") != zone;
            let place = owners.iter().position(|owner| *owner == member.id).unwrap_or(owners.len());
            let takes_no_writes = matches!(member.mode, Mode::ReadOnly | Mode::Draining);
            (
                self.links.is_silent(&member.id),
                member.state,
                takes_no_writes,
                is_far,
                place,
                member.id.clone(),
            )
        };
        let mut ranked: Vec<_> = serving.map(rank).collect();
        ranked.sort();
        ranked.into_iter().map(|(.., id)| id).collect()
    }

    /// The state of all partitions. With `without`, their owners are those after this member has left.
    pub(super) fn views(&self, without: Option<&NodeId>) -> Result<Vec<PartitionView>, StorageError> {
        let owners = without
            .map_or_else(|| self.owners.clone(), |_| self.owners_among(&self.candidates_without(without)));
        let ids = self.own.placement.partitions().iter().enumerate();
        let view = |(number, id): (usize, &PartitionId)| {
            let replicas = self.alike().map(|(member, record)| (member.id.clone(), record.replica(number)));
            let replicas = replicas.filter(|(_, state)| *state != ReplicaState::Absent);
            let held = self.held.get(id);
            let keys = held
                .map(|_| crate::collections::stored_count(&PartitionReader::new(self.store(), *id)))
                .transpose()?;
            Ok(PartitionView {
                id: *id,
                prefix: self.own.placement.rule_of(number).prefix.clone(),
                owners: owners.get(number).cloned().unwrap_or_default(),
                replicas: replicas.collect(),
                keys,
                waits_for: self.waits_for(number),
            })
        };
        ids.map(view).collect()
    }

    /// Tells the main replica the damage of all others, for its status and its checkups.
    pub(super) fn count_damage(&mut self) -> Result<(), StorageError> {
        let mut damage = crate::model::RowDamage::default();
        for (partition, held) in &mut self.held {
            held.node.follow_missing_rows();
            let rows = PartitionReader::new(self.main.store().whole(), *partition);
            damage = damage.plus(held.node.damage(&rows)?);
        }
        self.main.set_damage_of_partitions(damage);
        Ok(())
    }

    /// Adds the counters and damaged keys of all replicas to the status of the node.
    ///
    /// # Errors
    /// The disk failed.
    pub(super) fn with_partitions(&self, now: Now, reply: Reply) -> Result<Reply, StorageError> {
        let Reply::Status(mut status) = reply else { return Ok(reply) };
        for partition in self.held.keys() {
            scan::add_damaged_keys(&mut status, &PartitionReader::new(self.store(), *partition))?;
        }
        for (name, count) in self.held.values().flat_map(|held| held.node.counters()) {
            match status.counters.iter_mut().find(|(known, _)| *known == name) {
                Some((_, sum)) => *sum += count,
                None => status.counters.push((name, count)),
            }
        }
        status.counters.sort_unstable();
        // Requests for a partition that is still moving here go to peers.
        let is_due = |node: &&Node<_>| {
            node.is_serving() || matches!(node.state(), Completeness::Complete | Completeness::Resyncing)
        };
        status.is_caught_up &= self
            .held
            .values()
            .map(|held| &held.node)
            .filter(is_due)
            .all(|node| node.is_caught_up(self.last_look));
        for (partition, held) in &self.held {
            let rows = PartitionReader::new(self.store(), *partition);
            let members = held.node.membership().counted();
            for peer in status.peers.iter_mut().filter(|peer| members.contains(&peer.id)) {
                peer.add(held.node.distance_to(&rows, now, &peer.id)?);
            }
            status.add_unsent(*partition, held.node.unsent());
        }
        let ids = self.own.placement.partitions().iter();
        let unserved = ids.filter(|id| !self.serves(**id) && self.serving_members(**id).is_empty());
        let reasons: BTreeSet<String> = unserved.map(|id| self.why_unserved(*id)).collect();
        status.unserved = reasons.into_iter().take(UNSERVED_REASONS_MAX).collect();
        Ok(Reply::Status(status))
    }
}

/// Writes the parts of a member record on which owners and replicas depend.
fn describe(member: &Member, bytes: &mut Vec<u8>) {
    let mut add = |part: &[u8]| {
        bytes.extend_from_slice(part);
        bytes.push(0);
    };
    add(member.id.as_str().as_bytes());
    add(member.address.as_str().as_bytes());
    add(&[member.state.max(MemberState::Suspect) as u8]);
    if let Some(MemberPlacement { partitions, labels, capacity, replicas }) = member.placement.as_deref() {
        add(&partitions.to_be_bytes());
        labels.iter().flat_map(<[&String; 2]>::from).for_each(|text| add(text.as_bytes()));
        add(&[*capacity]);
        add(replicas);
    }
}

fn names(nodes: &[NodeId]) -> String {
    nodes.iter().map(NodeId::as_str).collect::<Vec<_>>().join(", ")
}
