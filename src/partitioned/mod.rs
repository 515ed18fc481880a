//! A node that holds only some of the keys.
//!
//! Each partition is a small cluster of its own: it has its own members, quorum, streams and garbage collection. On each
//! node that holds it, a [`Node`] is its replica. All replicas of a node share one store, one turn and one clock.
//!
//! One more [`Node`] belongs to the whole cluster. It knows all members, and holds the keys that no rule places. `moves`
//! compares the owners of each partition with the replicas that exist. `requests` sends the requests of clients to the
//! replicas, on this node or on others. `upkeep` does the periodic work of all replicas.

mod arrivals;
mod boundary;
mod bundles;
pub(crate) mod change_filter;
mod combine;
mod copies;
mod departure;
mod departure_room;
mod kept_cursors;
mod links;
mod moves;
mod own_writes;
mod part_reads;
mod queues;
mod reasons;
mod renames;
mod repeats;
mod replies;
mod requests;
mod servers;
mod spreading;
mod strangers;
mod upkeep;
mod upkeep_timers;
mod watcher_table;
mod watchers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) use self::replies::common_prefix;
use crate::model::TimeBase;
use crate::model::turn_budget::TurnBudget;
use crate::model::{
    Candidate, ClusterLevel, Instant, Labels, MemberState, NodeId, Now, PartitionId, Placement, QuorumState,
    ReplicaState, Reply,
};
use crate::node::conversion::check_conversion;
use crate::node::policy_check::check_policies;
use crate::node::queues::jobs::JobCopies;
use crate::node::{Event, Flushed, Input, Level, Node, Output, Pulse, Settings, StateMachine};
use crate::protocol::Message;
use crate::protocol::link::{LinkView, Switch};
use crate::protocol::wire::message::PartitionMessage;
use crate::storage::partition::{self, PartitionStore};
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::split::apply_rules;
use crate::storage::{Batch, Storage, StorageError};
use arrivals::MemberArrivals;
use copies::CopyTurns;
use kept_cursors::KeptCursors;
use links::Links;
use repeats::ForwardedWrites;
use spreading::{Recipient, Spreading};
use upkeep_timers::Upkeep;
use watcher_table::ChangeWatchers;

/// Maximum number of bytes in flight on one stream to a replica. A node can receive many streams at once.
const STREAM_CREDIT: u32 = 256 << 10;

/// The placement of keys, and this node's part in it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PlacementSettings {
    /// The rules. All nodes must have the same prefixes with the same numbers of partitions.
    pub placement: Placement,
    /// The labels of this node.
    pub labels: Labels,
    /// This node's share of the data, relative to the others.
    pub capacity: u8,
}

/// A node that holds some of the partitions.
#[derive(Debug)]
pub struct PartitionedNode<S> {
    /// The replica of the whole cluster.
    main: Node<PartitionStore<S>>,
    settings: Settings,
    own: PlacementSettings,
    /// Digest of the partitions that the rules define.
    rules_digest: u64,
    held: BTreeMap<PartitionId, HeldPartition<S>>,
    /// Partitions that were dropped and still have rows on the disk.
    dropped: BTreeSet<PartitionId>,
    /// The time of the last turn that deleted such rows.
    deleted_at: Option<Instant>,
    /// The last row that this turn deleted.
    delete_cursor: Vec<u8>,
    /// Partitions that took part in the current turn.
    touched: BTreeSet<PartitionId>,
    /// The next timer of each replica that has one.
    wakeups: BTreeSet<(Instant, PartitionId)>,
    /// The members from which `owners` was computed.
    candidates: Vec<Candidate>,
    arrivals: MemberArrivals,
    /// The time at which the replicas were last compared with the member records.
    updated_at: Option<Instant>,
    /// The owners of each partition, in the order of the rules.
    owners: Vec<Vec<NodeId>>,
    /// The numbers of the partitions that this node owns.
    owned: Vec<usize>,
    /// Digest of the member records at that comparison.
    computed_from: u64,
    /// Whether the node knew its cluster at the last look.
    knows_members: bool,
    /// Whether a replica was created or dropped since then, or a member of a partition stopped or began to answer.
    has_changed: bool,
    /// Whether this node's copies count for majorities in the whole cluster. It then knows the members: two nodes that join at
    /// the same moment may first know only each other.
    is_counted: bool,
    last_look: Instant,
    /// The time of the last change of the owners or the replicas, on any node.
    moved_at: Instant,
    /// If this node has met nobody by this time, it serves all partitions alone.
    alone_from: Instant,
    leaving: Option<departure::LeavingCluster>,
    /// The former name from which this node's partitions follow.
    placed_as: Option<NodeId>,
    links: Links,
    copies: CopyTurns,
    cursors: KeptCursors,
    jobs: JobCopies,
    spreading: Spreading,
    forwarded_writes: ForwardedWrites,
    watchers: ChangeWatchers,
    upkeep: Upkeep,
    /// Whether the stored list of readable partitions is outdated.
    has_unsaved_readable: bool,
    /// Whether the events of replicas with level `info` are reported, too.
    reports_all: bool,
    /// The state of this node that all replicas were told last.
    replicas_know: Option<crate::node::HostState>,
    outputs: Vec<Output>,
}

/// A partition of which this node has a replica.
#[derive(Debug)]
struct HeldPartition<S> {
    node: Node<PartitionStore<S>>,
    /// `None` while it is dormant.
    wakeup: Option<Instant>,
    /// The state that other members know.
    announced: ReplicaState,
    /// Whether clients may read it from snapshots.
    is_readable: bool,
    /// Whether its copies counted for majorities after its last turn.
    is_counted: bool,
    /// Whether this node should drop its replica.
    is_losing: bool,
    /// Members of the partition that do not answer. They may have dropped their replica.
    down: Vec<NodeId>,
    /// The last facts about the other nodes that the replica was given.
    told: Option<moves::ReplicaSurroundings>,
}

impl<S: Storage> PartitionedNode<S> {
    /// Starts a node from its disk. `rng` is the seed of all random choices. It must differ between starts.
    ///
    /// # Errors
    /// The storage failed.
    pub fn open(
        mut store: S,
        settings: Settings,
        own: PlacementSettings,
        rng: [u8; 32],
        now: Now,
    ) -> Result<PartitionedNode<S>, StorageError> {
        check_conversion(&store, &settings)?;
        check_policies(&store, &settings.policies)?;
        let moved = apply_rules(&mut store, &own.placement)?;
        // The list of an earlier process may be wrong. Opening the main replica makes its removal durable.
        partition::clear_readable(&mut store)?;
        let store = PartitionStore::new(Box::new(store), PartitionId::UNPLACED);
        let rules_digest = own.placement.digest();
        let of_main = Settings { placement: rules_digest, ..settings.clone() };
        let main = Node::open(store, of_main, rng, now)?;
        let disk = main.store().whole();
        let (stored, dropped) = (partition::stored_partitions(disk)?, partition::dropped(disk)?);
        let cursors = KeptCursors::load(disk)?;
        let placed_as = PlaceRow::PlacedAs.load(main.store())?;
        let mut node = PartitionedNode {
            replicas_know: None,
            upkeep: Upkeep::new(&settings.timing, now),
            main,
            settings,
            own,
            rules_digest,
            held: BTreeMap::new(),
            dropped: dropped.into_iter().collect(),
            deleted_at: None,
            delete_cursor: Vec::new(),
            touched: BTreeSet::new(),
            wakeups: BTreeSet::new(),
            candidates: Vec::new(),
            arrivals: MemberArrivals::default(),
            updated_at: None,
            owners: Vec::new(),
            owned: Vec::new(),
            computed_from: 0,
            knows_members: false,
            has_changed: false,
            is_counted: false,
            last_look: now.mono,
            moved_at: now.mono,
            alone_from: now.mono + moves::ALONE_AFTER,
            leaving: None,
            placed_as,
            links: Links::default(),
            copies: CopyTurns::default(),
            cursors,
            jobs: JobCopies::default(),
            spreading: Spreading::new(&rng),
            forwarded_writes: ForwardedWrites::default(),
            watchers: ChangeWatchers::default(),
            has_unsaved_readable: false,
            reports_all: false,
            outputs: Vec::new(),
        };
        if moved.records > 0 {
            let text = format!("moved {} keys to the partitions of the new placement rules", moved.records);
            node.report(Level::Info, "partitions-changed", text);
        }
        for partition in stored {
            if !node.dropped.contains(&partition) {
                node.open_replica(now, partition, Vec::new())?;
            }
        }
        node.spread_level(now)?;
        node.resume_leaving(now)?;
        // The owners depend on the record of this node, too.
        node.announce(now);
        node.arrivals = MemberArrivals::after(node.candidates_without(None));
        node.look(now)?;
        Ok(node)
    }

    /// The store.
    pub fn store(&self) -> &S {
        self.main.store().whole()
    }

    /// The store. Simulated disks use it.
    pub fn store_mut(&mut self) -> &mut S {
        self.main.store_mut().whole_mut()
    }

    /// Reports the normal steps of all replicas, too, such as resyncs and garbage collections. The simulator's checks read them.
    pub fn report_all_events(&mut self) {
        self.reports_all = true;
    }

    /// Stops the node as a crash would, and returns its store.
    pub fn into_store(mut self) -> S {
        *self.main.store_mut().take()
    }

    /// The state of this node's replica of a partition.
    pub fn replica_state(&self, partition: PartitionId) -> ReplicaState {
        self.held.get(&partition).map_or(ReplicaState::Absent, |held| held.node.replica_state())
    }

    /// The hybrid clock, which all replicas of this node share.
    #[doc(hidden)]
    pub fn clock(&self) -> crate::model::Stamp {
        self.main.clock()
    }

    /// The cluster level that this node has stored.
    pub fn cluster_level(&self) -> ClusterLevel {
        self.main.cluster_level()
    }

    /// Brings all replicas to the cluster level of this node.
    fn spread_level(&mut self, now: Now) -> Result<(), StorageError> {
        if self.main.is_blank() && self.held.values().any(|held| held.node.has_data()) {
            self.main.note_data_of_partitions();
        }
        let host = self.main.as_host();
        if self.replicas_know.replace(host) == Some(host) {
            return Ok(());
        }
        for partition in self.held.keys().copied().collect::<Vec<_>>() {
            self.run(partition, |node| node.follow_host_state(now, host))?;
        }
        Ok(())
    }

    /// Lets a replica run with the store of the node. Returns `None` if this node has no replica of the partition.
    fn run<T>(
        &mut self,
        partition: PartitionId,
        work: impl FnOnce(&mut Node<PartitionStore<S>>) -> Result<T, StorageError>,
    ) -> Result<Option<T>, StorageError> {
        let Some(held) = self.held.get_mut(&partition) else { return Ok(None) };
        held.node.store_mut().give(self.main.store_mut().take());
        held.node.set_links(self.main.links().clone());
        held.node.share_peer_clock(&self.main);
        let result = work(&mut held.node);
        self.main.store_mut().give(held.node.store_mut().take());
        self.touched.insert(partition);
        result.map(Some)
    }

    /// Lets the replica of a partition handle an input.
    fn input(&mut self, now: Now, partition: PartitionId, input: Input) -> Result<(), StorageError> {
        let clock = self.main.clock();
        let after = self.run(partition, |node| {
            // Writes of one client to several partitions get timestamps in the same order.
            node.observe_clock(now, clock);
            node.handle(now, input)?;
            Ok(node.clock())
        })?;
        self.main.observe_clock(now, after.unwrap_or_default());
        Ok(())
    }

    fn on_message(&mut self, now: Now, from: NodeId, message: Message) -> Result<(), StorageError> {
        if matches!(
            message,
            Message::Partition(_) | Message::ForwardedRequest(_) | Message::ForwardedReply(_)
        ) {
            self.main.on_traffic(now, &from);
        }
        match message {
            Message::Partition(PartitionMessage { partition, message }) => {
                if !self.is_member(&from) {
                    self.main.count("messages_from_strangers");
                    return Ok(());
                }
                if !self.held.contains_key(&partition) {
                    // The sender learns from the member record of this node that it has no replica.
                    self.main.count("messages_of_other_partitions");
                    return Ok(());
                }
                self.input(now, partition, Input::Message { from, message: *message })
            }
            Message::Bundle(messages) => {
                messages.into_iter().try_for_each(|message| self.on_message(now, from.clone(), message))
            }
            Message::SharedDigest(_)
            | Message::PartitionDigests(_)
            | Message::PartitionChanged
            | Message::RoomRequest
            | Message::RoomReply(_)
                if !self.is_member(&from) =>
            {
                self.main.count("messages_from_strangers");
                Ok(())
            }
            Message::SharedDigest(digest) => self.on_shared_digest(&from, digest),
            Message::PartitionDigests(digests) => self.on_partition_digests(now, &from, digests),
            Message::PartitionChanged => {
                self.watchers.wake(&self.settings.id);
                Ok(())
            }
            Message::RoomRequest => {
                self.send(&from, Message::RoomReply(self.spare_bytes()));
                Ok(())
            }
            Message::RoomReply(spare) => self.on_room_reply(now, &from, spare),
            Message::ForwardedRequest(forwarded) => self.on_forwarded(now, &from, forwarded),
            Message::ForwardedReply(reply) => {
                self.on_answer(now, &from)?;
                self.on_forwarded_reply(now, &from, reply)
            }
            message @ Message::Pong(_) => {
                self.main.handle(now, Input::Message { from: from.clone(), message })?;
                self.on_answer(now, &from)
            }
            message => self.main.handle(now, Input::Message { from, message }),
        }
    }

    /// Ends the turn of a replica. Returns whether its state differs from the announced one.
    fn flush_replica(&mut self, now: Now, partition: PartitionId) -> Result<bool, StorageError> {
        let Some(flushed) = self.run(partition, |node| finish_turn(node, now))? else { return Ok(false) };
        self.touched.remove(&partition);
        self.on_outputs(now, partition, flushed.outputs)?;
        let Some(held) = self.held.get_mut(&partition) else {
            self.copies.update(now.mono, partition, None);
            return Ok(false);
        };
        // A replica that this node will drop needs no more data, unless it is in the quorum or a hub. Others wait for it then.
        // Without owners, it stays.
        let has_no_owner = held.told.as_ref().is_some_and(|told| told.owners.is_empty());
        let is_kept = !held.is_losing || held.node.is_in_quorum() || has_no_owner || held.node.is_hub();
        self.copies.update(now.mono, partition, held.node.bootstrap_progress().filter(|_| is_kept));
        let before = std::mem::replace(&mut held.wakeup, held.node.rest());
        if before != held.wakeup {
            if let Some(at) = before {
                self.wakeups.remove(&(at, partition));
            }
            self.wakeups.extend(held.wakeup.map(|at| (at, partition)));
        }
        let is_readable = held.node.is_readable();
        self.has_unsaved_readable |= std::mem::replace(&mut held.is_readable, is_readable) != is_readable;
        self.watchers.on_turn(partition, &mut held.node);
        self.main.follow_turn(now.mono, partition, Some(&mut held.node));
        let members = held.node.membership().others();
        let down = members.filter(|member| member.state == MemberState::Down);
        let down: Vec<NodeId> = down.map(|member| member.id.clone()).collect();
        self.has_changed |= down != held.down;
        held.down = down;
        // A late table can put a replica out of the quorum that it has founded. While it copies, its announced state does not show that.
        let is_counted = matches!(held.node.membership().me().quorum, QuorumState::Counted(_));
        let was_counted = std::mem::replace(&mut held.is_counted, is_counted);
        self.has_changed |= was_counted && !is_counted && held.announced == ReplicaState::Filling;
        Ok(held.node.replica_state() != held.announced)
    }

    /// Stores which partitions clients may read from snapshots, in the turn that changes this.
    fn save_readable(&mut self) -> Result<(), StorageError> {
        if !std::mem::take(&mut self.has_unsaved_readable) {
            return Ok(());
        }
        let readable = self.held.iter().filter(|(_, held)| held.is_readable);
        let mut batch = Batch::default();
        partition::put_readable(&mut batch, readable.filter_map(|(id, _)| self.own.placement.number(*id)));
        self.main.store_mut().apply(batch)
    }

    /// Handles the outputs of a replica.
    fn on_outputs(
        &mut self,
        now: Now,
        partition: PartitionId,
        outputs: Vec<Output>,
    ) -> Result<(), StorageError> {
        for output in outputs {
            match output {
                Output::Send { to, .. } if !self.is_address_of_member(&to) => {
                    self.main.count("messages_to_strangers");
                }
                Output::Send { to, message } => {
                    let message =
                        Message::Partition(PartitionMessage { partition, message: Box::new(message) });
                    self.outputs.push(Output::Send { to, message });
                }
                Output::Reply { id, reply } => self.on_reply(now, id, reply)?,
                // Replicas report normal steps, too. This node reports the important ones itself, see `moves`.
                Output::Event(Event { level: Level::Info, .. } | Event { name: "member-down", .. })
                    if !self.reports_all => {}
                Output::Event(event) => {
                    let text = format!("partition {partition}: {}", event.text);
                    self.outputs.push(Output::Event(Event { text, ..event }));
                }
                Output::Stop => self.drop_replica(now, partition)?,
            }
        }
        Ok(())
    }

    fn report(&mut self, level: Level, name: &'static str, text: String) {
        self.outputs.push(Output::Event(Event { level, name, text }));
    }
}

impl<S: Storage> PartitionedNode<S> {
    /// See [`Node::begin_time`].
    pub(crate) fn begin_time(&mut self, clock: Now, base: TimeBase) {
        self.main.begin_time(clock, base);
    }
}

impl<S: Storage> StateMachine for PartitionedNode<S> {
    fn id(&self) -> &NodeId {
        self.main.id()
    }

    fn draw(&mut self) -> u64 {
        self.main.draw()
    }

    fn switch(&mut self) -> Option<Switch> {
        self.main.switch()
    }

    fn set_links(&mut self, links: LinkView) {
        self.main.set_links(links);
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.store().budget()
    }

    fn is_turn_long(&self) -> bool {
        self.store().is_turn_long()
    }

    fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        self.main.read_clock(clock, is_synchronized)
    }

    fn time_base(&self) -> TimeBase {
        self.main.time_base()
    }

    fn revocations(&self) -> &crate::model::Revocations {
        self.main.revocations()
    }

    fn sync_time(&self) -> std::time::Duration {
        self.main.sync_time()
    }

    fn pulse(&self, switch: Option<&Switch>) -> Option<Pulse> {
        self.main.pulse(switch)
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        if self.main.is_checkup_due(now.mono) {
            self.count_damage()?;
        }
        if self.links.end_checks(now.mono) {
            self.continue_requests(now)?;
        }
        match input {
            Input::Request { id, request } => self.on_request(now, Recipient::Client(id), request)?,
            Input::Message { from, message } => self.on_message(now, from, message)?,
            Input::Tick => {
                self.main.handle(now, Input::Tick)?;
                self.tick_replicas(now)?;
                self.continue_requests(now)?;
            }
        }
        self.spread_level(now)?;
        self.look(now)
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        let mut has_news =
            self.main.membership().me().placement.as_ref().map(|own| own.capacity) != Some(self.capacity());
        // The replicas write to the same transaction. Nothing leaves before the main replica has persisted it.
        while let Some(partition) = self.touched.pop_first() {
            has_news |= self.flush_replica(now, partition)?;
        }
        self.continue_waits(now)?;
        while let Some(partition) = self.touched.pop_first() {
            has_news |= self.flush_replica(now, partition)?;
        }
        if has_news || self.has_changed {
            self.announce(now);
        }
        self.save_readable()?;
        self.main.follow_arrivals(now.mono, |id| {
            self.held.get(&id).map(|held| &held.node).filter(|it| it.is_serving())
        });
        if self.main.membership().has_changed() {
            // A node that was asked for changes may have restarted, or may no longer serve a partition.
            self.watchers.wake(&self.settings.id);
        }
        let Flushed { persist_takes, outputs } = finish_turn(&mut self.main, now)?;
        self.watchers.on_turn(PartitionId::UNPLACED, &mut self.main);
        let is_counted = matches!(self.main.membership().me().quorum, QuorumState::Counted(_));
        self.has_changed |= is_counted != self.is_counted;
        self.is_counted = is_counted;
        self.stop_waiting_for_down(now);
        for output in outputs {
            match output {
                Output::Reply { id, reply } => {
                    let reply = self.with_partitions(now, reply)?;
                    self.on_reply(now, id, reply)?;
                }
                Output::Stop => {
                    self.answer_leaving(now, &Reply::Done)?;
                    self.outputs.push(Output::Stop);
                }
                output => self.outputs.push(output),
            }
        }
        self.tell_watchers(now)?;
        let outputs = bundles::bundled(std::mem::take(&mut self.outputs));
        Ok(Flushed { persist_takes, outputs })
    }

    fn next_wakeup(&self) -> Option<Instant> {
        let held = self.wakeups.first().map(|(at, _)| *at).into_iter();
        let own = [
            self.main.next_wakeup(),
            self.spreading.next_wakeup(),
            self.next_move(),
            Some(self.upkeep.next_wakeup()),
        ];
        held.chain(own.into_iter().flatten()).min()
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        self.main.start_disk_full(now, until);
        for held in self.held.values_mut() {
            held.node.start_disk_full(now, until);
        }
        self.touched.extend(self.held.keys());
    }
}

/// Ends the turn of a replica. Timers that were set to the present time fire in the same turn.
fn finish_turn<S: Storage>(node: &mut Node<S>, now: Now) -> Result<Flushed, StorageError> {
    if node.next_wakeup().is_some_and(|at| at <= now.mono) {
        node.handle(now, Input::Tick)?;
    }
    node.flush(now)
}

#[cfg(test)]
mod collection_tests;
#[cfg(test)]
mod moves_tests;
#[cfg(test)]
mod revocation_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod idle_tests;
