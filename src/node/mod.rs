//! A node: one value that handles inputs and returns outputs. It connects the protocol state machines of
//! [`crate::protocol`] with one store. Each of its parts is a module, and only that module changes the state of the part.
//!
//! Outputs leave a node only through `flush`, after the turn's writes are durable. A crash can therefore never undo a
//! state that the node has already reported to others.

mod ack_wait;
pub mod buggify;
mod clients;
mod collections;
mod conflicts;
pub(crate) mod conversion;
mod deletes;
mod follow_up;
mod gossip;
mod health;
mod import;
mod invariants;
mod majority_keys;
mod partition;
mod peers;
pub(crate) mod policy_check;
pub(crate) mod procedure;
mod pulse;
pub(crate) mod queues;
mod replication;
mod request_queue;
pub mod rules;
pub mod scan;
pub mod settings;
mod space;
mod state_machine;
pub(crate) mod steps;
mod sync;
mod timers;

use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use self::gossip::identity::{first_record, start_run};
use crate::collections::CollectionIndex;
use crate::model::TimeBase;
use crate::model::turn_budget::TurnBudget;
use crate::model::{Instant, MemberState, NodeId, Now};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::link::{LinkView, Linking, Switch};
use crate::protocol::membership::Membership;
use crate::protocol::membership::rule_change::RestartTurn;
use crate::protocol::outbox::{Action, Outbox};
pub use crate::protocol::outbox::{Event, Level};
use crate::protocol::replica::Replica;
pub use crate::protocol::replication::pull::BootstrapStreams;
use crate::storage::rows::{self};
use crate::storage::{Batch, Storage, StorageError};
pub use clients::ORIGINS_MAX;
pub use gossip::LEAVE_PATIENCE;
pub(crate) use gossip::{CANCELLED, NOT_LEAVING, RESUMED, check_has_not_left};
pub(crate) use partition::HostState;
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
    /// All parts exchange data only within these.
    handshakes: Handshakes,
    gossip: gossip::GossipPart,
    replication: replication::ReplicationPart,
    sync: sync::SyncPart,
    conflicts: conflicts::ConflictPart,
    deletes: deletes::DeletePart,
    space: space::SpacePart,
    health: health::HealthPart,
    collections: collections::CollectionPart,
    pub(crate) queues: queues::QueueState,
    /// Set once all members have the next rules.
    restart_turn: Option<RestartTurn>,
    timers: timers::NodeTimers,
    started: Instant,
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
        // The replica of a partition gets the zones with the links of its host.
        let zones = if self.settings.is_partition { &links } else { &self.cx.out.links }.zones.clone();
        self.cx.out.links = links;
        self.cx.out.links.zones = zones;
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.cx.store.budget()
    }

    fn is_turn_long(&self) -> bool {
        self.cx.store.is_turn_long()
    }

    fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        Node::read_clock(self, clock, is_synchronized)
    }

    fn time_base(&self) -> TimeBase {
        Node::time_base(self)
    }

    fn revocations(&self) -> &crate::model::Revocations {
        self.cx.membership.revocations()
    }

    fn sync_time(&self) -> Duration {
        self.queues.last_sync()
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
    /// The storage failed, or the policies would change the meaning of stored keys.
    pub fn open(mut store: S, settings: Settings, rng: [u8; 32], now: Now) -> Result<Node<S>, StorageError> {
        let mut rng = ChaCha8Rng::from_seed(rng);
        let mut out = Outbox::default();
        out.links = LinkView::new(settings.linking);
        let format = conversion::format_for_start(&store, &settings, &mut out)?;
        // A node with placement rules has checked all its replicas before it moved any rows.
        if !settings.is_partition && settings.placement == 0 {
            policy_check::check_policies(&store, &settings.policies)?;
        }
        let identity = start_run(&mut store, &settings, format, now, &mut out)?;
        let key = FingerprintKey::new(&settings.cluster_secret).under(&settings.policies);
        let replica = Replica::load(&store, &identity, key, settings.clock_drift_max, now)?;
        let mut replica = replica.with_policies(settings.policies.clone()).with_bounds(settings.bounds);
        let mut batch = Batch::default();
        replica.begin_boot(rng.next_u64(), &mut batch);
        replica.save(&mut batch);
        let known = rows::members(&store)?;
        let is_peer =
            |row: &rows::MemberRow| row.member.id != settings.id && row.member.state <= MemberState::Down;
        let is_joining = known.is_empty() && !settings.seeds.is_empty() && !settings.is_partition;
        let peers = known.iter().filter(|row| is_peer(row)).map(|row| row.member.id.clone()).collect();
        let mut timers = timers::NodeTimers::default();
        let lag = replication::lag::Lag::start(&store, &mut batch, &mut timers, now.mono, peers, is_joining)?;
        store.apply(batch)?;
        let index = CollectionIndex::load(&mut store, settings.bounds.removed_elements())?;
        replica.reports_strings = index.is_used();
        store.persist()?;
        let me = first_record(&settings, &identity, format);
        let timing = settings.timing.clone();
        let membership = Membership::load(me, known, settings.seeds.clone(), timing.clone(), now, &mut rng)
            .with_members_max(settings.bounds.members)
            .with_old_names(rows::old_names(&store)?)
            .with_former_members(rows::former_members::load(&store)?)
            .with_revocations(rows::revocations::load(&store)?);
        let mut handshakes = Handshakes::new(timing.clone(), settings.data_digest(), &mut rng);
        out.level = format.level();
        handshakes.load_progress(&store)?;
        let mut cx = Context { now, store, replica, membership, rng, out };
        let mut node = Node {
            space: space::SpacePart::new(identity.high_water, now),
            gossip: gossip::GossipPart::new(identity, rows::age::load(&cx.store)?, format, &timing, now),
            replication: replication::ReplicationPart::new(&settings, lag, &cx.replica, now),
            sync: sync::SyncPart::new(&settings, now),
            conflicts: conflicts::ConflictPart::load(&mut cx, &settings)?,
            deletes: deletes::DeletePart::load(&mut cx, &mut handshakes, &timing)?,
            collections: collections::CollectionPart::new(index),
            queues: queues::QueueState::default(),
            health: health::HealthPart::new(handshakes.run(), &settings, now),
            cx,
            handshakes,
            restart_turn: None,
            timers,
            started: now.mono,
            is_dormant: false,
            settings,
        };
        if node.settings.is_partition {
            node.set_holders(None);
        }
        node.follow_zones();
        node.take_in_rebuilt_rows()?;
        node.resume_removals()?;
        node.plan_scrub();
        node.seek_cluster_if_new()?;
        node.follow_state()?;
        node.resume_leaving()?;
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
        let touched = follow_up::Touched::by(&input);
        match input {
            Input::Request { id, request } => self.on_request(id, request)?,
            Input::Message { from, message } => self.on_message(&from, message)?,
            Input::Tick => {
                self.tick_membership();
                self.tick_acks()?;
                if is_due(self.gossip.broadcasts().next_wakeup(), now) {
                    self.send_notices();
                }
            }
        }
        self.follow_up(touched)
    }

    /// Makes the turn's writes durable, and then returns its outputs.
    ///
    /// # Errors
    /// The storage failed. Drop the node and open it again.
    pub fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        self.cx.now = now;
        self.push_writes();
        self.send_notices();
        self.save()?;
        if !self.settings.is_partition {
            self.flush_queues();
        }
        let persist_takes = self.cx.store.persist()?;
        self.queues.on_synced(now.mono, persist_takes + self.cx.store.take_sync_time());
        self.confirm_turn();
        if cfg!(debug_assertions) {
            self.assert_invariants();
        }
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

    /// Adds the dot sets to the turn's storage transaction, so that a reader of changes finds those that fit the rows.
    pub(crate) fn save_dots(&mut self) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        self.cx.replica.save(&mut batch);
        if batch.is_empty() { Ok(()) } else { self.cx.store.apply(batch) }
    }

    /// Adds the changed state of the protocol state machines to the turn's storage transaction.
    fn save(&mut self) -> Result<(), StorageError> {
        self.index_changes()?;
        if cfg!(debug_assertions) && self.cx.store.allows_recounts() {
            let recount = || self.cx.replica.chunks().first_wrong(&self.cx.store);
            assert_eq!(TurnBudget::uncounted(self.cx.store.budget(), recount)?, None);
        }
        let mut batch = Batch::default();
        self.cx.replica.save(&mut batch);
        let is_standalone = || self.settings.seeds.is_empty() && self.cx.membership.count() == 1;
        self.cx.replica.save_unshared(&mut batch, is_standalone);
        self.cx.membership.save(&mut batch);
        self.conflicts.save(&mut batch);
        self.follow_progress(&mut batch);
        self.save_identity(&mut batch);
        self.save_departure(&mut batch);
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

fn is_due(wakeup: Option<Instant>, now: Now) -> bool {
    wakeup.is_some_and(|at| at <= now.mono)
}

#[cfg(test)]
mod boot_count_tests;
#[cfg(test)]
mod conversation_tests;
#[cfg(test)]
mod disk_full_tests;
#[cfg(test)]
mod fleet_tests;
#[cfg(test)]
mod health_tests;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod hostile_tests;
#[cfg(test)]
mod level_tests;
#[cfg(test)]
mod membership_tests;
#[cfg(test)]
mod million_deletes_tests;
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
