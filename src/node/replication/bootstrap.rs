//! Brings a replica that is copying or resyncing to the [state](crate::protocol::completeness) complete.
//!
//! This file gathers the facts and acts. The decisions are in [`catch_up_rules`].

use std::time::Duration;

use super::catch_up_rules::{self, CopyFacts, OwnCopy, ReadLogs, ReadyFacts};
use crate::model::{Instant, Intake, MemberState, Mode, NodeId, Now, QuorumState, ReplicaState};
use crate::node::Node;
use crate::node::timers::NodeTimer;
use crate::protocol::completeness::{Completeness, ReplicaEvent, Testimony};
use crate::protocol::outbox::Level;
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::replication::pull::{BootstrapStreams, Filling, Progress};
use crate::storage::{Storage, StorageError};

/// Time after which a replica that is cut off takes writes, whatever it lacks.
const STALL_MAX: Duration = Duration::from_secs(30);

/// The work of a replica that may lack keys.
#[derive(Debug)]
pub(super) struct CatchUp {
    /// The peers with their handshakes. Data may have moved between them if these change.
    sources: Vec<(NodeId, Option<u64>)>,
    progress: Progress,
    /// `None` once the copy has stalled.
    stalls_at: Option<Instant>,
    takes_writes: bool,
    /// Whether it has had reason to expect data. A new node first only looks for its cluster, and takes writes meanwhile.
    has_met_data: bool,
}

/// The role of a partition's replica that does not serve, while a holder is away.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum StandIn {
    Unneeded,
    /// It has reached no replica that serves since this time.
    Waiting(Instant),
    /// It serves the clients of its own node.
    Serving,
}

impl<S: Storage> Node<S> {
    /// Takes the steps that the state of the replica calls for.
    pub(in crate::node) fn follow_state(&mut self) -> Result<(), StorageError> {
        let before = self.cx.replica.state();
        self.follow_stand_in();
        if self.has_data() && self.cx.replica.state() == Completeness::Empty {
            self.cx.replica.on_event(ReplicaEvent::StoredVersion);
            self.replication.pulls.fill(None);
        }
        if self.cx.replica.state().may_lack_keys() {
            let is_new = self.replication.catch_up.is_none();
            let mut work = self
                .replication
                .catch_up
                .take()
                .unwrap_or_else(|| self.begin_catch_up(!self.seeks_cluster()));
            self.follow_copy(&mut work);
            match self.has_caught_up(&mut work) {
                true => {
                    self.trust_rows()?;
                    self.end_catch_up(&work);
                }
                // A node that has taken writes during its search goes on taking them while it copies.
                false if !work.has_met_data && self.has_data() && !self.seeks_cluster() => {
                    self.replication.catch_up =
                        Some(CatchUp { takes_writes: true, ..self.begin_catch_up(true) });
                    // The first step of the copy is due now.
                    self.follow_state()?;
                }
                false => self.replication.catch_up = Some(work),
            }
            if is_new || self.cx.replica.state() != before {
                // The gate reads the state from the store.
                self.save_dots()?;
            }
        }
        self.cx.membership.set_seeking(self.seeks_cluster());
        self.announce_mode();
        Ok(())
    }

    /// Makes an empty node a copy if it may belong to a cluster that it has never met.
    pub(in crate::node) fn seek_cluster_if_new(&mut self) -> Result<(), StorageError> {
        let is_new = self.state() == Completeness::Empty && !self.cx.membership.knows_quorum();
        if is_new && self.settings.may_have_cluster() {
            self.cx.replica.on_event(ReplicaEvent::MetData);
            self.follow_state()?;
            // Clients read the state from a snapshot, even before the first turn.
            self.cx.store.persist()?;
        }
        Ok(())
    }

    /// Whether this node is a copy that has met no member of a quorum.
    pub(crate) fn seeks_cluster(&self) -> bool {
        self.settings.may_have_cluster()
            && self.state() == Completeness::Copying
            && !self.cx.membership.knows_quorum()
    }

    /// The state of the replica. It serves clients once its copies count for majorities, because it then has everything that a
    /// majority had.
    pub fn replica_state(&self) -> ReplicaState {
        let me = self.cx.membership.me();
        let is_counted = matches!(me.quorum, QuorumState::Counted(_));
        if is_counted && self.replication.catch_up.as_ref().is_none_or(|work| work.takes_writes) {
            ReplicaState::Serving
        } else {
            ReplicaState::Filling
        }
    }

    /// Whether the replica answers clients. It does not while it asks whether it may be dropped.
    pub fn is_serving(&self) -> bool {
        (self.replica_state() == ReplicaState::Serving || self.replication.stand_in == StandIn::Serving)
            && !self.gossip.handoff().is_asking()
    }

    /// Sets whether a node that may hold keys of the partition is down or unknown.
    pub(crate) fn set_holder_away(&mut self, now: Now, is_away: bool) {
        self.replication.stand_in = match self.replication.stand_in {
            _ if !is_away => StandIn::Unneeded,
            StandIn::Unneeded => StandIn::Waiting(now.mono),
            role => role,
        };
    }

    /// Sets the nodes that serve the partition apart from this replica. It lacks their keys until it has caught up.
    pub(crate) fn set_strangers(&mut self, now: Now, strangers: Vec<NodeId>) -> Result<(), StorageError> {
        self.replication.strangers = strangers;
        if !self.has_strangers() {
            return Ok(());
        }
        self.cx.now = now;
        if !self.has_data() {
            return self.on_data_elsewhere();
        }
        self.cx.replica.on_event(ReplicaEvent::FoundGaps);
        self.follow_state()
    }

    fn has_strangers(&self) -> bool {
        self.replication.strangers.iter().any(|id| self.cx.membership.member(id).is_none())
    }

    /// Sets which streams this replica may use until it has its first data. Ignored if it had data before.
    pub fn limit_bootstrap(&mut self, streams: BootstrapStreams) {
        if matches!(self.state(), Completeness::Empty | Completeness::Copying) {
            self.replication.pulls.limit_bootstrap(streams);
        }
    }

    pub(in crate::node) fn take_writes_early(&mut self) {
        if let Some(work) = &mut self.replication.catch_up {
            work.takes_writes = true;
        }
    }

    /// Sets the testimony that the answers to the next input carry.
    pub(in crate::node) fn testify(&mut self) {
        let is_outside = !matches!(self.cx.membership.me().quorum, QuorumState::Counted(_));
        let is_damaged = !self.cx.replica.damaged().is_empty();
        // Nodes that found a cluster together each wait for this word of all others.
        let expects_no_more = self.seeks_cluster() && self.cx.membership.has_asked_seeds(self.cx.now.mono);
        let state = match (expects_no_more, self.has_data()) {
            (false, _) => self.cx.replica.state(),
            (true, false) => Completeness::Empty,
            (true, true) => Completeness::Complete,
        };
        self.cx.out.testimony = Testimony { state, is_outside, is_damaged };
    }

    /// A peer has versions that this replica lacks.
    pub(super) fn on_data_elsewhere(&mut self) -> Result<(), StorageError> {
        if self.has_data() {
            return Ok(());
        }
        self.cx.replica.on_event(ReplicaEvent::MetData);
        let has_begun = self.replication.catch_up.as_ref().is_some_and(|work| work.has_met_data);
        if self.state() == Completeness::Copying && !has_begun {
            self.replication.catch_up = Some(self.begin_catch_up(true));
            // The gate reads the state from the store.
            self.save_dots()?;
        }
        self.follow_state()
    }

    fn begin_catch_up(&mut self, has_met_data: bool) -> CatchUp {
        debug_assert!(self.state().may_lack_keys(), "a complete replica begins to copy");
        let now = self.cx.now;
        let is_copy = has_met_data && self.cx.replica.state() == Completeness::Copying;
        if is_copy {
            let window = u64::try_from(self.settings.bootstrap_window.as_millis()).unwrap_or(u64::MAX);
            let since = if window == 0 { 0 } else { now.wall.0.saturating_sub(window) };
            self.replication
                .pulls
                .fill(Some(Filling { since, throttle: self.settings.timing.throttle_delay }));
            self.cx.out.event(Level::Info, "bootstrap-started", "receiving the cluster's data".into());
        }
        self.replication.pulls.read_anew();
        let (progress, stalls_at) = (self.replication.pulls.progress(), Some(now.mono + STALL_MAX));
        self.timers[NodeTimer::CatchUp] = Some(now.mono);
        CatchUp { sources: Vec::new(), progress, stalls_at, takes_writes: !is_copy, has_met_data }
    }

    /// Lets a copying node take writes as soon as it may.
    fn follow_copy(&mut self, work: &mut CatchUp) {
        if self.cx.replica.state() != Completeness::Copying || !work.has_met_data {
            return;
        }
        let before = std::mem::replace(&mut work.progress, self.replication.pulls.progress());
        self.follow_stall(work, work.progress.moved > before.moved);
        let is_partition = self.settings.is_partition;
        let has_recent = work.progress.recent > before.recent || work.progress.closed > before.closed;
        if has_recent && !is_partition {
            // If this stream fails, the next one does not have to start with recent versions again.
            self.replication
                .pulls
                .fill(Some(Filling { since: 0, throttle: self.settings.timing.throttle_delay }));
            if !work.takes_writes {
                let text = format!(
                    "received {} entries with all recent ones; accepting writes",
                    work.progress.moved
                );
                self.cx.out.event(Level::Info, "bootstrap-serving", text);
            }
        }
        work.takes_writes = catch_up_rules::takes_writes(CopyFacts {
            is_partition,
            stands_in: self.replication.stand_in == StandIn::Serving,
            took_writes: work.takes_writes,
            has_recent,
            equals_source: !is_partition && self.equals_source(),
            has_stalled: work.stalls_at.is_none(),
            reaches_source: self.reaches_source(),
        });
    }

    fn follow_stall(&mut self, work: &mut CatchUp, has_moved: bool) {
        let cx = &mut self.cx;
        if has_moved || self.replication.pulls.has_backlog(&cx.out.links) {
            work.stalls_at = Some(cx.now.mono + STALL_MAX);
        }
        if work.stalls_at.is_none_or(|at| at > cx.now.mono) {
            return;
        }
        work.stalls_at = None;
        if self.replication.pulls.may_fill() {
            let text =
                "no entry has arrived for 30 s; keys that are missing here are read from other members";
            let is_any_down = cx.membership.reachable().len() + 1 < cx.membership.count();
            let advice = if is_any_down { "; start or remove the members that are down" } else { "" };
            cx.out.event(Level::Warn, "bootstrap-stalled", format!("{text}{advice}"));
        }
    }

    /// Whether pushes have brought all that a peer with a finished copy has. A stream from it would bring nothing.
    fn equals_source(&mut self) -> bool {
        let own = self.cx.replica.seen_digest();
        let mut sources = self.cx.membership.others().filter(|peer| peer.mode != Mode::Syncing);
        self.has_data() && sources.any(|peer| self.replication.pulls.has_digest(&peer.id, own))
    }

    /// Whether a member of the quorum is reachable. Other members may be unfinished copies, too.
    fn reaches_source(&self) -> bool {
        let counted = self.counted_peers();
        let is_source = |peer: &NodeId| counted.is_empty() || counted.contains(peer);
        !self.awaits_seeds() && self.cx.membership.reachable().iter().any(is_source)
    }

    /// Whether this node seeks its cluster, and it or a member has seed nodes that may know more.
    fn awaits_seeds(&self) -> bool {
        let pulls = &self.replication.pulls;
        let is_seeking =
            |peer: &NodeId| pulls.end_of_log(peer).is_some_and(|told| told.state.may_lack_keys());
        self.seeks_cluster()
            && (!self.cx.membership.has_asked_seeds(self.cx.now.mono)
                || self.cx.membership.counted().iter().any(is_seeking))
    }

    /// Whether this copy cannot read the log of a member of the quorum, because that has other rules.
    fn is_barred_from_quorum(&self) -> bool {
        let is_apart = |peer: &NodeId| !self.cx.membership.takes_data_from(peer);
        !self.settings.is_partition
            && self.state() == Completeness::Copying
            && self.counted_peers().iter().any(is_apart)
    }

    /// Whether this replica may lack keys, and has no peer that could answer in its place.
    pub(crate) fn is_cut_off_copy(&self) -> bool {
        self.replication.catch_up.as_ref().is_some_and(|work| work.takes_writes) && !self.reaches_source()
    }

    /// Asks for further logs unless those that were read suffice.
    fn has_caught_up(&mut self, work: &mut CatchUp) -> bool {
        let sources = self.handshakes.sources(&self.cx);
        let peers = sources.clone().unwrap_or_else(|| self.cx.membership.data_peers());
        let is_due = self.is_due(NodeTimer::CatchUp);
        if is_due {
            self.timers[NodeTimer::CatchUp] = Some(self.cx.now.mono + self.settings.timing.probe_interval);
        }
        let is_resync_running = self.deletes.resync().is_running();
        let has_sufficient_log = peers.iter().any(|peer| {
            let is_reference = self.deletes.resync().reference.as_ref() == Some(peer);
            let told = self.replication.pulls.end_of_log(peer);
            let own = OwnCopy { state: self.cx.replica.state(), has_met_data: work.has_met_data };
            told.is_some_and(|told| catch_up_rules::log_suffices(told, own, is_reference))
        });
        let has_strangers = self.has_strangers();
        if is_resync_running || has_strangers {
            self.replication.pulls.read_anew();
        } else if !has_sufficient_log {
            self.ask_for_logs(work, &peers, is_due);
        }
        catch_up_rules::has_caught_up(ReadLogs {
            is_resync_running,
            has_strangers,
            has_sufficient_log,
            knows_sources: sources.is_some() && !self.awaits_seeds() && !self.is_barred_from_quorum(),
            has_all_logs: peers.iter().all(|peer| self.replication.pulls.end_of_log(peer).is_some()),
        })
    }

    fn ask_for_logs(&mut self, work: &mut CatchUp, peers: &[NodeId], is_due: bool) {
        let current: Vec<_> = peers.iter().map(|peer| (peer.clone(), self.handshakes.number(peer))).collect();
        let has_changed = current != work.sources;
        if has_changed {
            work.sources = current;
            self.replication.pulls.read_anew();
        }
        // The clients of a new node wait for this.
        if is_due || has_changed && !work.has_met_data {
            let counted = self.counted_peers();
            let awaits_others = self.seeks_cluster() && self.cx.membership.has_asked_seeds(self.cx.now.mono);
            for peer in peers.iter().filter(|peer| self.handshakes.is_open(peer)) {
                let told = self.replication.pulls.end_of_log(peer);
                let is_open = told.is_none_or(|told| awaits_others && told.state.may_lack_keys());
                if is_open || counted.contains(peer) {
                    self.replication.pulls.read_log(self.cx.now, peer);
                }
            }
        }
    }

    fn end_catch_up(&mut self, work: &CatchUp) {
        self.timers[NodeTimer::CatchUp] = None;
        if self.cx.replica.state() == Completeness::Copying && work.has_met_data {
            let text =
                format!("received {} entries; accepting writes", self.replication.pulls.progress().moved);
            self.cx.out.event(Level::Info, "bootstrap-finished", text);
        }
        self.cx.replica.on_event(ReplicaEvent::CaughtUp { has_data: self.has_data() });
        self.replication.pulls.fill(None);
    }

    /// A replica cannot join the quorum of its partition without the members of that quorum. Its site must stay writable.
    fn follow_stand_in(&mut self) {
        let StandIn::Waiting(since) = self.replication.stand_in else { return };
        let (now, membership) = (self.cx.now.mono, &self.cx.membership);
        let mut reachable =
            membership.others().filter(|it| it.state <= MemberState::Suspect).chain([membership.me()]);
        if reachable.any(|it| matches!(it.quorum, QuorumState::Counted(_)) && it.mode != Mode::Syncing) {
            self.replication.stand_in = StandIn::Waiting(now);
            return;
        }
        if since + STALL_MAX <= now {
            self.replication.stand_in = StandIn::Serving;
            let text =
                "no replica that serves has been reachable for 30 s; this one takes writes until they return";
            self.cx.out.event(Level::Warn, "replica-stands-in", text.into());
        }
        if self.replication.stand_in == StandIn::Serving || self.has_data() {
            self.cx.replica.on_event(ReplicaEvent::MetData);
        }
    }

    /// The mode in this node's record follows from the operator's mode, the disk and the copy.
    pub(in crate::node) fn announce_mode(&mut self) {
        let present = self.cx.membership.me().mode;
        let mode = match &self.replication.catch_up {
            _ if present == Mode::Draining => present,
            _ if self.settings.mode != Mode::Normal => self.settings.mode,
            Some(CatchUp { takes_writes: false, .. }) => Mode::Syncing,
            _ if self.intake() != Intake::Everything => Mode::ReadOnly,
            _ => Mode::Normal,
        };
        if mode != present {
            self.cx.membership.update_me(self.cx.now, |me| me.mode = mode);
        }
    }

    /// Whether this replica has what its reachable peers had at its start, or has waited long enough for that.
    pub(crate) fn is_caught_up(&self, now: Instant) -> bool {
        let (age, membership) = (now.since(self.started), &self.cx.membership);
        // The stored member table is old. Members get a moment to show that they are back.
        let is_early = age < self.settings.timing.silence_max;
        let mut peers = if is_early { membership.counted() } else { membership.data_peers() };
        peers.retain(|peer| hub_of(&self.cx, peer).is_none());
        if !is_early && peers.iter().any(|peer| membership.has_heard(peer)) {
            // The failure detector needs minutes for a table with many dead members.
            peers.retain(|peer| membership.has_heard(peer) || self.cx.out.links.is_known_as_far(peer));
        }
        let pulls = &self.replication.pulls;
        catch_up_rules::is_ready(match &self.replication.catch_up {
            Some(work) if self.cx.replica.state() == Completeness::Copying && !work.has_met_data => {
                ReadyFacts::Seeking {
                    age,
                    listening_time: membership.listening_time(),
                    has_peers: membership.count() > 1,
                }
            }
            Some(work) if self.cx.replica.state() == Completeness::Copying => ReadyFacts::Copying {
                has_stalled: work.stalls_at.is_none(),
                has_all_logs: peers.iter().all(|peer| pulls.end_of_log(peer).is_some()),
            },
            _ => ReadyFacts::Returning {
                was_level: peers.iter().all(|peer| pulls.was_level_with(peer)),
                is_early,
                knows_members: membership.knows_members(),
                has_waited: age >= self.settings.ready_wait_max,
            },
        })
    }

    /// Keeps an empty node from writing under a retired generation before its first handshake. Cells would drop its
    /// increments. No origin that a member still uses is retired.
    pub(in crate::node) fn follow_generations(&mut self) {
        if self.cx.replica.seen().is_empty()
            && let Some(latest) = self.cx.membership.open_origins().last()
        {
            self.cx.replica.begin_generation(latest.generation());
        }
    }

    pub(in crate::node) fn assert_catch_up(&self) {
        let may_lack_keys = self.state().may_lack_keys();
        assert_eq!(
            self.replication.catch_up.is_some(),
            may_lack_keys,
            "exactly an incomplete replica catches up"
        );
        assert_eq!(
            self.timers[NodeTimer::CatchUp].is_some(),
            may_lack_keys,
            "exactly a catch-up has a timer"
        );
    }
}
