//! A node: one value that handles inputs and returns outputs. It connects the protocol state machines of
//! [`crate::protocol`] with one store.
//!
//! Outputs leave a node only through `flush`, after the turn's writes are durable. A crash can therefore never undo a
//! state that the node has already reported to others.

mod bootstrap;
pub mod buggify;
mod clients;
mod collections;
mod damage;
mod disk_full;
mod dropping;
mod expiry;
mod gate;
mod growth;
mod import;
mod lag;
mod last_comparison;
mod leaving;
mod level;
mod partition;
mod peers;
pub(crate) mod procedure;
mod pulse;
pub(crate) mod queues;
mod removals;
mod request_queue;
pub mod scan;
pub mod settings;
mod state_machine;
pub(crate) mod steps;
mod survey;
mod sweep;
mod sync;
mod timers;
mod voting;

use std::sync::Arc;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use self::buggify::RareBehavior;
use crate::collections::CollectionIndex;
use crate::model::turn_budget::TurnBudget;
use crate::model::{Dot, Feature, Instant, Key, Member, MemberState, Mode, NodeId, Now, QuorumState};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::anti_entropy::scheduler::Sessions;
use crate::protocol::broadcast::Broadcasts;
use crate::protocol::conflict::vote::Votes;
use crate::protocol::context::Context;
use crate::protocol::gc::collector::{self, Collector};
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::gc::histories;
use crate::protocol::gc::resync::Resync;
use crate::protocol::gc::retirement::Retirement;
use crate::protocol::link::{LinkView, Linking, Switch};
use crate::protocol::membership::{Membership, OLD_NAMES_MAX};
use crate::protocol::offers::OfferExchange;
use crate::protocol::outbox::{Action, Outbox};
pub use crate::protocol::outbox::{Event, Level};
use crate::protocol::replica::Replica;
use crate::protocol::replication::acks::Acks;
use crate::protocol::replication::handoff::Handoff;
pub use crate::protocol::replication::pull::BootstrapStreams;
use crate::protocol::replication::pull::Pulls;
use crate::protocol::replication::push::Pushes;
use crate::protocol::replication::quorum_join::QuorumJoin;
use crate::protocol::replication::read_repair::Reads;
use crate::storage::format::{self, Format};
use crate::storage::rows::{self, Identity};
use crate::storage::sync_watch::SyncWatch;
use crate::storage::{Batch, DiskRoom, Storage, StorageError};
pub use clients::ORIGINS_MAX;
pub use leaving::LEAVE_PATIENCE;
#[doc(hidden)]
pub use pulse::Pulse;
#[doc(hidden)]
pub use request_queue::RequestQueue;
pub use settings::Settings;
pub use state_machine::{Flushed, Input, Output, StateMachine};
pub(crate) use sync::SCRUB_BYTES_MAX;

/// The state of one node. It uses no threads, sockets, clocks or ambient randomness.
#[derive(Debug)]
pub struct Node<S> {
    /// The state that the protocol state machines share.
    cx: Context<S>,
    settings: Settings,
    /// The node's identity as stored on disk.
    saved: Identity,
    /// The format of the rows. The replica of a partition leaves it to the node that holds it.
    format: Format,
    pushes: Pushes,
    broadcasts: Broadcasts,
    acks: Acks,
    offers: OfferExchange,
    pub(crate) queues: queues::QueueState,
    pulls: Pulls,
    votes: Votes,
    handshakes: Handshakes,
    sessions: Sessions,
    reads: Reads,
    quorum_join: QuorumJoin,
    handoff: Handoff,
    last_comparison: last_comparison::LastComparison,
    /// Start of the chunk that the scrub checks next.
    scrub_at: Vec<u8>,
    /// `None` in the replica of a partition. Its node decides when it scrubs.
    next_scrub: Option<Instant>,
    /// The last key in quarantine that the scrub has checked.
    quarantine_at: Option<Key>,
    resync: Resync,
    collector: Collector,
    retirement: Retirement,
    started: Instant,
    /// Set while the replica may lack keys.
    catch_up: Option<bootstrap::CatchUp>,
    stand_in: bootstrap::StandIn,
    lag: lag::Lag,
    gate: gate::Gate,
    searches: damage::Searches,
    expiry: expiry::ExpiryGuard,
    leaving: Option<leaving::Leaving>,
    disk: disk_full::DiskState,
    room: DiskRoom,
    syncs: SyncWatch,
    surveyor: survey::Surveyor,
    index: CollectionIndex,
    sweeper: sweep::Sweeper,
    /// The last tombstone that this process has written for a removal after its request.
    last_late_tombstone: Option<Dot>,
    /// Whether this is the replica of a partition, and its periodic timers wait for its next input.
    is_dormant: bool,
}

impl<S: Storage> StateMachine for Node<S> {
    fn id(&self) -> &NodeId {
        Node::id(self)
    }

    fn draw(&mut self) -> u64 {
        Node::draw(self)
    }

    fn switch(&mut self) -> Option<Switch> {
        let Settings { id, address, linking, .. } = self.settings.clone();
        (linking != Linking::Bare).then(|| Switch::new(id, address, linking == Linking::Metered, self.draw()))
    }

    fn set_links(&mut self, links: LinkView) {
        self.cx.out.links = links;
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.cx.store.budget()
    }

    fn is_turn_long(&self) -> bool {
        self.cx.store.is_turn_long()
    }

    fn pulse(&self, switch: Option<&Switch>) -> Option<Pulse> {
        Some(Pulse::new(&self.cx, &self.settings.timing, switch))
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        Node::handle(self, now, input)
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        Node::flush(self, now)
    }

    fn next_wakeup(&self) -> Option<Instant> {
        Node::next_wakeup(self)
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        Node::start_disk_full(self, now, until);
    }
}

impl<S: Storage> Node<S> {
    /// Starts a node from its disk, and durably increases its boot count. `rng` is the seed of all random
    /// choices. It must differ between starts.
    ///
    /// # Errors
    /// The storage failed.
    pub fn open(mut store: S, settings: Settings, rng: [u8; 32], now: Now) -> Result<Node<S>, StorageError> {
        let mut rng = ChaCha8Rng::from_seed(rng);
        let mut out = Outbox::default();
        out.links = LinkView::new(settings.linking);
        let format = format::of(&store)?;
        let identity = start_run(&mut store, &settings, format, now, &mut out)?;
        let key = FingerprintKey::new(&settings.cluster_secret);
        let replica = Replica::load(&store, &identity, key, settings.clock_drift_max, now)?;
        let mut replica = replica.with_policies(settings.policies.clone()).with_bounds(settings.bounds);
        let mut batch = Batch::default();
        replica.begin_boot(rng.next_u64(), &mut batch);
        replica.save(&mut batch);
        let known = rows::members(&store)?;
        let is_peer =
            |row: &rows::MemberRow| row.member.id != settings.id && row.member.state <= MemberState::Down;
        let is_joining = known.is_empty() && !settings.seeds.is_empty() && !settings.is_partition;
        let has_peers = is_joining || known.iter().any(is_peer);
        let lag = lag::Lag::start(&store, &mut batch, now.mono, has_peers)?;
        store.apply(batch)?;
        let index = CollectionIndex::load(&mut store, settings.bounds.removed_elements())?;
        replica.reports_strings = index.is_used();
        store.persist()?;
        let me = first_record(&settings, &identity, format);
        let timing = settings.timing.clone();
        let votes = Votes::new(settings.collision, timing.vote_max);
        let membership = Membership::load(me, known, settings.seeds.clone(), timing.clone(), now, &mut rng)
            .with_members_max(settings.bounds.members)
            .with_old_names(rows::old_names(&store)?);
        let handshakes =
            Handshakes::new(timing.clone(), settings.data_digest(), &mut rng).at_level(format.level());
        let sessions = Sessions::new(timing.clone(), settings.stream_credit, now);
        let mut node = Node {
            cx: Context { now, store, replica, membership, rng, out },
            expiry: expiry::ExpiryGuard::new(identity.high_water, now),
            saved: identity,
            format,
            pushes: Pushes::default(),
            broadcasts: Broadcasts::default(),
            acks: Acks::default(),
            offers: OfferExchange::default(),
            queues: queues::QueueState::default(),
            resync: Resync::new(timing.clone()),
            collector: Collector::new(timing.tombstone_grace, now),
            retirement: Retirement::new(collector::interval(timing.tombstone_grace), now),
            quorum_join: QuorumJoin::new(now, &timing),
            handoff: Handoff::default(),
            last_comparison: last_comparison::LastComparison::default(),
            pulls: Pulls::new(timing, settings.stream_credit, now),
            votes,
            handshakes,
            sessions,
            reads: Reads::default(),
            started: now.mono,
            catch_up: None,
            stand_in: bootstrap::StandIn::Unneeded,
            lag,
            gate: gate::Gate::default(),
            searches: damage::Searches::default(),
            scrub_at: Vec::new(),
            quarantine_at: None,
            next_scrub: timers::next_scrub(&settings, now),
            leaving: None,
            disk: disk_full::DiskState::Enough,
            room: DiskRoom::Ample,
            syncs: SyncWatch::default(),
            surveyor: survey::Surveyor::default(),
            index,
            sweeper: sweep::Sweeper::default(),
            last_late_tombstone: None,
            is_dormant: false,
            settings,
        };
        if node.settings.is_partition {
            node.set_holders(None);
        }
        node.resume_removals()?;
        node.votes.resume(now.mono, &node.cx.store, &mut node.cx.rng)?;
        node.resync.resume(&mut node.cx, &mut node.handshakes)?;
        node.follow_state()?;
        Ok(node)
    }

    /// Handles one input.
    ///
    /// # Errors
    /// The storage failed. Drop the node and open it again.
    pub fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        self.set_time(now)?;
        // Other partitions share the store, and may have filled it since the last input.
        self.check_disk()?;
        match input {
            Input::Request { id, request } => self.on_request(id, request)?,
            Input::Message { from, message } => self.on_message(&from, message)?,
            Input::Tick => self.on_tick()?,
        }
        self.follow_up()
    }

    /// Makes the turn's writes durable, and then returns its outputs.
    ///
    /// # Errors
    /// The storage failed. Drop the node and open it again.
    pub fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        self.cx.now = now;
        if !self.settings.buggify.strike(RareBehavior::HoldPush, now, &mut self.cx.rng) {
            self.pushes.send_fresh(&mut self.cx, &self.handshakes);
        }
        self.broadcasts.send_due(&mut self.cx);
        self.save()?;
        if !self.settings.is_partition {
            self.flush_queues();
        }
        let persist_takes = self.cx.store.persist()?;
        self.syncs.on_turn(now.mono, persist_takes + self.cx.store.take_sync_time());
        self.pulls.on_persisted(&mut self.cx);
        for (peer, question) in self.pulls.take_answered() {
            self.handshakes.answer_question(&mut self.cx, &peer, question);
        }
        self.pushes.follow_awaited(self.cx.replica.seen());
        self.pushes.on_persisted(&mut self.cx.out);
        let actions = self.cx.out.take();
        let outputs = actions.into_iter().filter_map(|action| self.output(action)).collect();
        Ok(Flushed { persist_takes, outputs })
    }

    /// The node's id.
    pub fn id(&self) -> &NodeId {
        &self.settings.id
    }

    /// Draws a random number. Used for names that must differ between runs.
    pub fn draw(&mut self) -> u64 {
        self.cx.rng.next_u64()
    }

    pub(crate) fn links(&self) -> &LinkView {
        &self.cx.out.links
    }

    /// All counters since the start, by name.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        self.cx.out.counters()
    }

    /// The store. Simulated disks use it.
    pub fn store(&self) -> &S {
        &self.cx.store
    }

    /// The store. Simulated disks use it.
    pub fn store_mut(&mut self) -> &mut S {
        &mut self.cx.store
    }

    /// Stops the node as a crash would, and returns its store.
    pub fn into_store(self) -> S {
        self.cx.store
    }

    fn on_tick(&mut self) -> Result<(), StorageError> {
        self.tick_membership();
        if is_due(self.acks.next_wakeup(), self.cx.now) {
            self.acks.on_tick(&mut self.cx)?;
        }
        if is_due(self.broadcasts.next_wakeup(), self.cx.now) {
            self.broadcasts.send_due(&mut self.cx);
        }
        Ok(())
    }

    fn tick_membership(&mut self) {
        let cx = &mut self.cx;
        if is_due(cx.membership.next_wakeup(), cx.now) {
            cx.membership.on_tick(cx.now, cx.replica.seen_digest(), &mut cx.rng, &mut cx.out);
        }
    }

    fn tick_handshakes(&mut self) {
        if is_due(self.handshakes.next_wakeup(), self.cx.now) {
            self.handshakes.on_tick(&mut self.cx);
        }
    }

    /// Lets each state machine react to what the others have found in this turn. Runs after every input.
    fn follow_up(&mut self) -> Result<(), StorageError> {
        self.collector.collect_forgotten(&mut self.cx, &mut self.handshakes);
        self.check_disk()?;
        self.raise_level_if_due()?;
        // Sends membership changes in the same turn in which they happened.
        self.tick_membership();
        for peer in self.cx.membership.take_met() {
            self.lag.on_met(self.cx.now.mono, &peer);
            self.handshakes.on_met(&mut self.cx, &peer);
        }
        self.retirement.look(&mut self.cx, &mut self.handshakes)?;
        self.resync.look(&mut self.cx, &mut self.handshakes)?;
        if is_due(self.collector.next_wakeup(), self.cx.now) {
            self.collect_garbage()?;
        }
        self.trim_if_stuck()?;
        // A resync or a garbage collection ends handshakes. Some of them may be opened again at once.
        self.tick_handshakes();
        self.follow_handshakes()?;
        if is_due(self.pulls.next_wakeup(), self.cx.now) {
            self.pulls.on_tick(&mut self.cx, &self.handshakes);
        }
        if self.disk.is_enough() {
            self.cx.replica.confirm(&mut self.cx.store)?;
        }
        self.run_repairs()?;
        self.tick_handshakes();
        self.search_lost()?;
        self.follow_state()?;
        self.follow_lag()?;
        self.open_gate()?;
        self.follow_conflicts()?;
        self.survey()?;
        self.sweep_collections()?;
        self.announce_origin();
        self.quorum_join.look(&mut self.cx, &mut self.handshakes);
        self.compare_before_departure()?;
        self.hand_off_if_done();
        // A change of this node's own record is sent in the same turn, too.
        self.tick_membership();
        if self.cx.membership.has_changed() {
            self.cx.out.set_quorum(self.cx.membership.quorum().digest);
            self.follow_generations();
            self.end_grants_of_down();
        }
        self.leave_if_done();
        self.testify();
        self.plan_pings();
        self.index_changes()
    }

    /// Tells the other members the origin of this node's writes.
    fn announce_origin(&mut self) {
        let cx = &mut self.cx;
        let origin = cx.replica.origin();
        if cx.membership.me().origin != origin {
            cx.membership.update_me(cx.now, |me| me.origin = origin);
        }
    }

    /// Starts or ends the streams and sync sessions with peers whose handshake changed in this turn.
    fn follow_handshakes(&mut self) -> Result<(), StorageError> {
        for (peer, is_open) in self.handshakes.take_changed() {
            self.pulls.on_parted(&peer);
            self.sessions.on_parted(self.cx.now, &peer, &mut self.cx.out);
            if is_open {
                self.cx.replica.note_handshake();
                self.note_lag(&peer);
                self.reads.on_handshake(&mut self.cx, &peer);
                let (_, behind) = self.handshakes.apart(&peer, self.cx.replica.seen());
                if behind > 0 {
                    self.on_data_elsewhere()?;
                }
                self.pulls.on_met(self.cx.now, &peer);
            }
        }
        Ok(())
    }

    /// Garbage-collects, unless the replica has gaps, or resyncs and so may hold versions that others have deleted.
    /// It also waits on a full disk, because removing a row takes space in the write-ahead log.
    fn collect_garbage(&mut self) -> Result<(), StorageError> {
        let has_gaps = !self.cx.replica.is_whole() && !self.collector.is_removing();
        if self.resync.is_running() || has_gaps || !self.disk.is_enough() {
            self.collector.put_off(self.cx.now);
            return Ok(());
        }
        if self.pulls.is_running() {
            self.collector.on_stream(self.cx.now);
        }
        let removed = std::mem::take(&mut self.sessions.removed_cells);
        if self.cluster_level().has(Feature::CollectedHistories)
            && self.settings.policies.rules().any(|(_, it)| it.is_history())
        {
            histories::index_removed(&mut self.cx.store, &removed)?;
        }
        self.collector.on_removed_by_peer(removed);
        let is_urgent =
            self.has_left_out() || self.room >= DiskRoom::Short && self.cx.replica.has_lacked_room();
        self.collector.set_node_state(self.write_mode() == Mode::Normal, is_urgent);
        let is_reference = self.resync.is_reference(self.cx.now.mono);
        // A collection ends all handshakes, so the data in the pipes would have to cross again.
        let has_bulk = !is_urgent && self.links().has_any_bulk();
        self.collector.on_tick(&mut self.cx, &mut self.handshakes, is_reference || has_bulk)
    }

    /// Adds the dot sets to the turn's storage transaction, so that a reader of changes finds those that fit the rows.
    pub(crate) fn save_dots(&mut self) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        self.cx.replica.save(&mut batch);
        if batch.is_empty() { Ok(()) } else { self.cx.store.apply(batch) }
    }

    /// Adds the changed state of the protocol state machines to the turn's storage transaction.
    fn save(&mut self) -> Result<(), StorageError> {
        self.index_changes()?;
        let recount = || self.cx.replica.chunks().first_wrong(&self.cx.store);
        debug_assert_eq!(TurnBudget::uncounted(self.cx.store.budget(), recount)?, None);
        let mut batch = Batch::default();
        self.cx.replica.save(&mut batch);
        let is_standalone = || self.settings.seeds.is_empty() && self.cx.membership.count() == 1;
        self.cx.replica.save_unshared(&mut batch, is_standalone);
        self.cx.membership.save(&mut batch);
        self.votes.save(&mut batch);
        let me = self.cx.membership.me();
        let identity = Identity {
            id: me.id.clone(),
            boot_count: me.boot_count,
            joined: me.joined,
            high_water: self.cx.replica.clock().high_water(),
            quorum: me.quorum,
        };
        // Each handshake advances the clock. Saving only that would use up the reserve of a full disk.
        let can_wait = !self.disk.is_enough()
            && batch.is_empty()
            && identity == Identity { high_water: identity.high_water, ..self.saved.clone() };
        if identity != self.saved && !can_wait {
            rows::put_identity_in(&mut batch, &identity, self.format);
            self.saved = identity;
        }
        if batch.is_empty() { Ok(()) } else { self.cx.store.apply(batch) }
    }

    fn output(&self, action: Action) -> Option<Output> {
        Some(match action {
            Action::Send(to, message) => {
                Output::Send { to: self.links().address(self.cx.membership.member(&to)?), message }
            }
            Action::SendTo(to, message) => Output::Send { to, message },
            Action::Reply(id, reply) => Output::Reply { id, reply },
            Action::Event(event) => Output::Event(event),
            Action::Stop => Output::Stop,
        })
    }
}

fn first_record(settings: &Settings, identity: &Identity, format: Format) -> Member {
    Member {
        id: settings.id.clone(),
        address: settings.address.clone(),
        boot_count: identity.boot_count,
        incarnation: 0,
        state: MemberState::Alive,
        joined: identity.joined,
        mode: settings.mode,
        down_ms: 0,
        quorum: identity.quorum,
        origin: None,
        policies: settings.data_digest(),
        protocol: settings.levels(format.level()),
        placement: None,
    }
}

fn is_due(wakeup: Option<Instant>, now: Now) -> bool {
    wakeup.is_some_and(|at| at <= now.mono)
}

/// Increases the stored boot count. It must be durable before the node sends anything.
fn start_run(
    store: &mut impl Storage,
    settings: &Settings,
    format: Format,
    now: Now,
    out: &mut Outbox,
) -> Result<Identity, StorageError> {
    let id = settings.id.clone();
    let mut batch = Batch::default();
    let identity = match rows::identity(store)? {
        None => Identity::first(id, now.wall),
        Some(found) if found.id == id => Identity { boot_count: found.boot_count + 1, ..found },
        Some(found) => {
            // The data directory was copied, or the node was renamed. The versions stay valid, but the node
            // needs an identity of its own.
            let text = format!("the data directory belonged to node {}; node {id} uses it now", found.id);
            out.event(Level::Warn, "data-of-another-node", text);
            let mut names = rows::old_names(store)?;
            names.retain(|name| *name != id && *name != found.id);
            names.push(found.id.clone());
            names.drain(..names.len().saturating_sub(OLD_NAMES_MAX));
            rows::put_old_names(&mut batch, &names);
            let before = rows::members(store)?.into_iter().find(|row| row.member.id == id);
            rows::remove_member(&mut batch, &id);
            let (boot_count, joined) =
                before.map_or((0, now.wall), |row| (row.member.boot_count, row.member.joined));
            Identity {
                boot_count: found.boot_count.max(boot_count) + 1,
                joined,
                id,
                quorum: QuorumState::Outside,
                ..found
            }
        }
    };
    if settings.level_max < format.level() {
        let (level, held) = (format.level(), settings.level_max);
        let text = format!(
            "`max_cluster_level` is {held}, but this node has reached level {level}, and a level never falls"
        );
        out.event(Level::Warn, "level-not-held", text);
    }
    if !settings.is_partition {
        format::put(&mut batch, format);
    }
    rows::put_identity_in(&mut batch, &identity, format);
    store.apply(batch)?;
    Ok(identity)
}

#[doc(hidden)]
pub use crate::old_names::paths::node::*;

#[cfg(test)]
mod boot_count_tests;
#[cfg(test)]
mod conversation_tests;
#[cfg(test)]
mod disk_full_tests;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod hostile_tests;
#[cfg(test)]
mod level_tests;
#[cfg(test)]
mod membership_tests;
#[cfg(test)]
mod question_tests;
#[cfg(test)]
mod siblings_tests;
#[cfg(test)]
mod stream_tests;
#[cfg(test)]
mod sync_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod vote_tests;
