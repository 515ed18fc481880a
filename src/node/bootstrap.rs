//! Bootstrap: an empty node joins a cluster and refuses client writes until it has the cluster's data.
//!
//! Recent versions come first (`bootstrap_max_age_hours`). The node then serves clients while it receives the
//! older ones. The state is durable, so a bootstrap continues after a restart, and the streams switch to
//! another peer if one fails.
//!
//! A bootstrap ends when a member of the quorum has nothing more to send. If there is none, that must hold for all members.
//! Until then, a key that is missing here may exist elsewhere, so the node never answers 404 on its own. If no data arrives
//! for 30 seconds and no member is reachable, the node accepts writes again. An empty node that has not met a peer with data
//! serves clients normally.

use std::time::Duration;

use super::Node;
use crate::model::{Ack, Entry, Key, Mode, NodeId, Refusal, Reply, RequestId};
use crate::protocol::gc::evidence;
use crate::protocol::outbox::Level;
use crate::protocol::replication::pull::Filling;
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Storage, StorageError};

/// If a bootstrap makes no progress for this time and no member is reachable, the node accepts writes.
pub const BOOTSTRAP_STALL_MAX: Duration = Duration::from_secs(30);

/// The state of a bootstrap.
#[derive(Debug)]
pub(super) struct Bootstrap {
    began: crate::model::Instant,
    /// The time at which it counts as stalled, unless there is progress.
    pub(super) stalls_at: crate::model::Instant,
    /// Whether the stall was reported since data last arrived.
    has_stalled: bool,
    moved: u64,
    /// Number of completed streams when the bootstrap started.
    closed: u64,
    /// Number of streams that had delivered all recent versions when the bootstrap started.
    recent: u64,
}

impl<S: Storage> Node<S> {
    /// Starts the bootstrap of an empty node that has met a peer with data.
    pub(super) fn begin_bootstrap(&mut self) -> Result<(), StorageError> {
        if self.has_been_filled || self.bootstrap.is_some() {
            return Ok(());
        }
        if self.cx.membership.me().mode != Mode::Normal {
            // A read-only node receives data without a bootstrap.
            self.pulls.fill(None);
            return Ok(());
        }
        self.has_been_filled = true;
        if !self.cx.replica.seen().is_empty() {
            self.pulls.fill(None);
        } else {
            let mut batch = Batch::default();
            rows::put_filling(&mut batch, true);
            self.cx.store.apply(batch)?;
            self.receive_data();
            self.cx.out.event(Level::Info, "bootstrap-started", "receiving the cluster's data".into());
        }
        Ok(())
    }

    /// Keeps an empty node from writing under a retired generation before its first handshake. Cells would drop its
    /// increments. No origin that a member still uses is retired.
    pub(super) fn follow_generations(&mut self) {
        if self.cx.replica.seen().is_empty()
            && let Some(latest) = self.cx.membership.open_origins().last()
        {
            self.cx.replica.begin_generation(latest.generation());
        }
    }

    /// Starts to receive data, at the first start or after a restart.
    pub(super) fn receive_data(&mut self) {
        let progress = self.pulls.progress();
        self.bootstrap = Some(Bootstrap {
            began: self.cx.now.mono,
            stalls_at: self.cx.now.mono + BOOTSTRAP_STALL_MAX,
            has_stalled: false,
            moved: progress.moved,
            closed: progress.closed,
            recent: progress.recent,
        });
        let window = self.settings.bootstrap_window;
        let first = self.cx.now.wall.0.saturating_sub(u64::try_from(window.as_millis()).unwrap_or(u64::MAX));
        let since = if window.is_zero() { 0 } else { first };
        self.pulls.fill(Some(Filling { since, throttle: self.settings.timing.throttle_delay }));
        if self.cx.membership.me().mode == Mode::Normal {
            self.cx.membership.update_me(self.cx.now, |me| me.mode = Mode::Syncing);
        }
    }

    /// Accepts writes once all recent versions are here, or if this node is cut off. Ends the bootstrap when a peer has
    /// nothing more to send.
    pub(super) fn end_bootstrap_if_done(&mut self) -> Result<(), StorageError> {
        let has_enough = self.bootstrap.is_some() && self.has_all_of_a_counted_peer();
        let is_all_lost = self.bootstrap.is_some() && self.has_no_member_data();
        let awaits_source = self.bootstrap.is_some() && !is_all_lost && self.awaits_complete_source();
        let Some(bootstrap) = &mut self.bootstrap else { return Ok(()) };
        let progress = self.pulls.progress();
        let is_equal = self.pulls.has_peer_with(self.cx.replica.seen_digest());
        let is_through = progress.closed > bootstrap.closed || is_equal && !self.cx.replica.seen().is_empty();
        let is_through = is_through && has_enough || is_all_lost;
        let is_recent_in = progress.recent > bootstrap.recent;
        if progress.moved != bootstrap.moved {
            bootstrap.moved = progress.moved;
            bootstrap.stalls_at = self.cx.now.mono + BOOTSTRAP_STALL_MAX;
            bootstrap.has_stalled = false;
        }
        let is_alone = self.cx.membership.count() == 1;
        let mut is_cut_off = false;
        if bootstrap.stalls_at <= self.cx.now.mono {
            bootstrap.stalls_at = self.cx.now.mono + BOOTSTRAP_STALL_MAX;
            is_cut_off = self.cx.membership.reachable().is_empty();
            if self.pulls.may_fill() && !std::mem::replace(&mut bootstrap.has_stalled, true) {
                let text =
                    "no entry has arrived for 30 s; keys that are missing here are read from other members";
                let is_any_down = self.cx.membership.reachable().len() + 1 < self.cx.membership.count();
                let advice = if is_any_down { "; start or remove the members that are down" } else { "" };
                self.cx.out.event(Level::Warn, "bootstrap-stalled", format!("{text}{advice}"));
            }
        }
        if awaits_source {
            return Ok(());
        }
        let serves = is_recent_in || is_through || is_cut_off || is_alone;
        if self.cx.membership.me().mode == Mode::Syncing && serves {
            self.cx.membership.update_me(self.cx.now, |me| me.mode = Mode::Normal);
            if is_recent_in && !is_through {
                let text =
                    format!("received {} entries with all recent ones; accepting writes", progress.moved);
                self.cx.out.event(Level::Info, "bootstrap-serving", text);
            }
        }
        if is_recent_in {
            // If this stream fails, the next one does not have to start with recent versions again.
            self.pulls.fill(Some(Filling { since: 0, throttle: self.settings.timing.throttle_delay }));
        }
        if !is_alone && (!is_through || self.awaits_all_members()) {
            return Ok(());
        }
        let mut batch = Batch::default();
        rows::put_filling(&mut batch, false);
        self.cx.store.apply(batch)?;
        self.bootstrap = None;
        self.pulls.fill(None);
        let text = format!("received {} entries; accepting writes", progress.moved);
        self.cx.out.event(Level::Info, "bootstrap-finished", text);
        Ok(())
    }

    /// Whether this is a replica of a partition without a quorum, and another node may have keys that it lacks. After new
    /// rules, no replica counts yet, and some may be unfinished copies. A finished one founds the quorum. Until
    /// then, this one needs the data of all: the known state of a peer may be from before that peer finished.
    fn awaits_complete_source(&self) -> bool {
        if !self.settings.is_partition || !self.counted_peers().is_empty() {
            return false;
        }
        let Some(holders) = self.handshakes.holders() else { return true };
        let (membership, seen) = (&self.cx.membership, self.cx.replica.seen());
        let has_all = |peer| self.handshakes.is_open(peer) && self.handshakes.apart(peer, seen).1 == 0;
        let is_apart = |peer| membership.member(peer).is_some() && !membership.takes_data_from(peer);
        !holders.iter().all(|peer| has_all(peer) || is_apart(peer))
    }

    /// Whether no other member is in the quorum, and one may have keys that this node lacks. Any single peer may be an
    /// unfinished copy, even if it accepts writes.
    fn awaits_all_members(&self) -> bool {
        let may_have_more =
            |peer: NodeId| !self.handshakes.is_open(&peer) || self.handshakes.is_ahead(&self.cx, &peer);
        !self.settings.is_partition && self.counted_peers().is_empty() && self.sources().any(may_have_more)
    }

    /// Whether a key may exist although this node and `asked` lack it: without a quorum, both may be unfinished copies.
    pub(super) fn doubts_absence(&self, asked: &NodeId) -> bool {
        let lead = |peer: &NodeId| self.handshakes.apart(peer, self.cx.replica.seen()).1;
        let may_know_more = |peer: NodeId| !self.handshakes.is_open(&peer) || lead(&peer) > lead(asked);
        self.is_partial_copy() && self.sources().any(may_know_more)
    }

    /// Whether this node is still copying without a quorum, and a member may have more.
    pub(super) fn is_partial_copy(&self) -> bool {
        self.may_lack_keys() && self.awaits_all_members()
    }

    /// The members from which this node takes data, reachable or not.
    fn sources(&self) -> impl Iterator<Item = NodeId> {
        self.cx.membership.counted().into_iter().filter(|peer| self.cx.membership.takes_data_from(peer))
    }

    /// Whether every member is known to be empty: the only disk with data was lost before it had sent any.
    fn has_no_member_data(&mut self) -> bool {
        let (digest, seen) = (self.cx.replica.seen_digest(), self.cx.replica.seen());
        let is_empty = |peer: &NodeId| {
            self.pulls.has_digest(peer, digest)
                && self.handshakes.is_open(peer)
                && self.handshakes.apart(peer, seen).1 == 0
        };
        let seems_lost = seen.is_empty() && self.cx.membership.counted().iter().all(is_empty);
        let Some(bootstrap) = self.bootstrap.as_ref().filter(|_| seems_lost) else { return false };
        // A digest may have been on its way since before the first write.
        let mut unconfirmed = self.cx.membership.reachable();
        unconfirmed.retain(|peer| !self.handshakes.has_told_empty(peer, bootstrap.began));
        for peer in &unconfirmed {
            if self.handshakes.may_refresh(self.cx.now.mono, peer) {
                self.handshakes.refresh(&mut self.cx, peer);
            }
        }
        unconfirmed.is_empty()
    }

    /// Whether a key that is missing here may exist elsewhere.
    pub(crate) fn may_lack_keys(&self) -> bool {
        self.bootstrap.is_some() || self.resync.is_refilling()
    }

    /// Whether an import of these entries has to wait until this node has caught up. A write no longer names the
    /// garbage-collected dots that it replaces, so only `seen` keeps such a version from returning beside its successor.
    /// The same holds for a value whose delete has left no evidence.
    pub(super) fn may_restore_replaced(&mut self, entries: &[Entry]) -> Result<bool, StorageError> {
        let (replica, is_resyncing) = (&self.cx.replica, self.resync.is_running());
        let is_unknown = |Entry { version, .. }: &&Entry| {
            (is_resyncing || replica.collected().contains(version.dot))
                && !replica.seen().contains(version.dot)
        };
        let unknown: Vec<&Entry> = entries.iter().filter(is_unknown).collect();
        if unknown.is_empty() {
            return Ok(false);
        }
        let mut gaps = rows::evidence::gaps(&self.cx.store)?;
        if is_resyncing {
            // The gaps of the peer are stored only at the end.
            gaps.unrecorded = rows::evidence::latest_collected(&self.cx.store)?;
        }
        let mut is_in_doubt = false;
        for Entry { key, version } in unknown {
            is_in_doubt |= replica.policy(key).keeps_concurrent()
                || evidence::may_be_deleted(&self.cx.store, gaps, key, version.stamp)?;
        }
        Ok(is_in_doubt && (is_resyncing || self.may_lack_keys() || !self.has_all_of_a_counted_peer()))
    }

    /// Ends the time after a resync in which keys may be missing.
    pub(super) fn end_refilling_if_done(&mut self) -> Result<(), StorageError> {
        let is_due = self.resync.is_refilling() && !self.resync.is_running();
        if is_due && self.has_all_of_a_counted_peer() && !self.awaits_all_members() {
            self.resync.end_refilling(&mut self.cx.store)?;
        }
        Ok(())
    }

    /// Whether this node has everything of one member of the quorum, if there is one. Any other peer may be new, too, and
    /// have only a part of the data.
    fn has_all_of_a_counted_peer(&mut self) -> bool {
        let (counted, seen) = (self.counted_peers(), self.cx.replica.seen());
        let has_all =
            |peer: &&NodeId| self.handshakes.is_open(peer) && self.handshakes.apart(peer, seen).1 == 0;
        let covered: Vec<&NodeId> = counted.iter().filter(has_all).collect();
        if counted.is_empty() || covered.iter().any(|peer| self.handshakes.has_told_as_counted(peer)) {
            return true;
        }
        covered.into_iter().for_each(|peer| self.handshakes.refresh_counted(&mut self.cx, peer));
        false
    }

    /// The reachable peers whose word counts if they lack a key. A member outside the quorum may still be copying data itself.
    /// If no other member is in the quorum, those count that have most of what this node lacks.
    pub(super) fn informed_peers(&self) -> Vec<NodeId> {
        let (counted, seen) = (self.counted_peers(), self.cx.replica.seen());
        let mut peers = self.cx.membership.reachable();
        if counted.is_empty() {
            let lead = |peer: &NodeId| self.handshakes.apart(peer, seen).1;
            let most = peers.iter().map(lead).max().unwrap_or(0);
            // A digest may be all that is known of a peer's data.
            let differs =
                |peer: &NodeId| self.pulls.digest(peer).is_some_and(|theirs| theirs != seen.digest());
            peers.retain(|peer| lead(peer) == most && (most > 0 || !seen.is_empty() || differs(peer)));
        } else {
            peers.retain(|peer| counted.contains(peer));
        }
        peers
    }

    /// Handles a read. If the record is corrupt, or missing during the bootstrap, a peer is asked for at most `timeout`.
    pub(super) fn on_get(&mut self, id: RequestId, key: Key, timeout: Duration) -> Result<(), StorageError> {
        let instead = match rows::record(&self.cx.store, &key)? {
            Record::Corrupt => Refusal::Corrupt,
            Record::Absent if self.may_lack_keys() => Refusal::Mode(Mode::Syncing),
            Record::Absent | Record::Row(_) => {
                let reply = self.read(&key)?;
                self.cx.out.reply(id, reply);
                return Ok(());
            }
        };
        if instead == Refusal::Corrupt {
            self.quarantine(&key)?;
        }
        let mut peers = self.informed_peers();
        peers.retain(|peer| self.handshakes.is_open(peer));
        if peers.is_empty() || !self.reads.has_space() {
            self.cx.out.reply(id, Reply::Refused(instead));
            return Ok(());
        }
        let needed = self.copies(Ack::Nodes(2));
        let ends_at = self.cx.now.mono + timeout;
        self.reads.begin(&mut self.cx, id, key, needed, peers, ends_at);
        Ok(())
    }
}
