//! Schedules sync sessions, which compare this node with one peer at a time and repair the differences.
//!
//! Streams deliver the versions that a node has not seen. Sessions find differences that streams cannot find: rows
//! that a disk lost, and the effects of bugs. A session starts with a fingerprint of all data. If both nodes have the
//! same fingerprint, the session ends after one small message in each direction. Otherwise both ends reply to each
//! other's messages until no difference is left. A session that breaks off loses nothing, because everything received
//! is already merged.
//!
//! Sessions are limited in number, time, bytes, ranges and memory. Two nodes never have more than one session
//! with each other.
//!
//! Running streams go first, and can delay a session up to three times. Tombstones are compared only between
//! nodes that have garbage-collected the same dots.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use rand::{Rng, RngExt};

use crate::model::{DotSet, Entry, Instant, NodeId, Now, Refusal, Reply, RequestId, SyncReport};
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::protocol::anti_entropy::reconciler::{Budget, RANGE_BUDGET_MIN, Reconciler};
use crate::protocol::anti_entropy::sync_message::{self, SyncMessage};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::outbox::{Level, Outbox};
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replica::Merged;
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::replication::push::{send_ahead, size};
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::{Message, Scope, SyncEqual, SyncOpen};
use crate::storage::{Storage, StorageError};

/// Maximum number of sessions at a time.
pub const SESSIONS_MAX: usize = 8;
/// Maximum number of manual syncs that wait.
pub const MANUAL_SYNCS_MAX: usize = 64;
/// Maximum duration of a session. The next session continues with the remaining differences.
pub const SESSION_TIME_MAX: Duration = Duration::from_secs(600);
/// Maximum number of bytes that a session transfers. The next session continues with the remaining
/// differences.
pub const SESSION_BYTES_MAX: u64 = 16 << 30;
/// Maximum number of messages in a session.
pub const SESSION_MESSAGES_MAX: u32 = 1 << 20;
/// Maximum number of bytes per second that all sessions receive. This is also the maximum size of a burst in bytes.
pub const RATE_BYTES: u64 = 64 << 20;
/// Maximum number of times in a row that a periodic check is postponed while streams are active.
pub const POSTPONED_MAX: u32 = 3;
/// Duration of one postponement.
pub const POSTPONEMENT: Duration = Duration::from_secs(1);
/// Size in bytes of the entries in the first reply, before any budget was granted.
const FIRST_BYTE_BUDGET: u32 = 256 * 1024;

/// The sessions of one node.
#[derive(Debug)]
pub struct Sessions {
    timing: Timing,
    byte_budget: u32,
    by_peer: BTreeMap<NodeId, Session>,
    next_check: Instant,
    is_urgent: bool,
    postponed: u32,
    /// The peers whose digest differed, if the node compares the digests for this replica. No other peer needs a session then.
    differing: Option<BTreeSet<NodeId>>,
    /// The earliest time of the next session with one of them.
    next_allowed: Instant,
    manual_syncs: VecDeque<ManualSync>,
    /// The result of the last session with each peer.
    last: BTreeMap<NodeId, Ended>,
    bucket: TokenBucket,
    /// The dots of cells that the last complete session found removed at its peer.
    pub(crate) removed_cells: DotSet,
    /// Whether a session has found differences, but nothing that this node lacks. The peer may have collected earlier.
    pub(crate) has_found_garbage: bool,
}

/// The result of a session.
#[derive(Clone, Debug)]
pub struct Ended {
    /// The end of the session, by the monotonic clock.
    pub at: Instant,
    /// The session's statistics.
    pub report: SyncReport,
}

/// A comparison that an operator requested.
#[derive(Debug)]
struct ManualSync {
    asked_by: RequestId,
    peer: NodeId,
    scope: Scope,
}

#[derive(Debug)]
struct Session {
    number: u32,
    is_mine: bool,
    scope: Scope,
    asked_by: Option<RequestId>,
    reconciler: Reconciler,
    /// The number of the last message.
    step: u32,
    sent_nothing: bool,
    received_nothing: bool,
    /// The limits of the next message.
    budget: Budget,
    /// Time at which this node sends its next message. `None` if the peer has to send first.
    send_at: Option<Instant>,
    sent_at: Instant,
    silent_at: Instant,
    ends_at: Instant,
    /// Bytes of statements and entries in both directions.
    bytes: u64,
    took: u64,
}

/// Token bucket that limits the received bytes per second.
#[derive(Debug)]
struct TokenBucket {
    bytes: u64,
    at: Instant,
}

impl Scope {
    fn range(&self) -> KeyRange {
        KeyRange::prefix(&self.prefix)
    }
}

/// Creates this node's end of a session. Tombstones are compared only if both nodes have garbage-collected
/// the same dots.
fn reconciler(
    cx: &Context<impl Storage>,
    handshakes: &Handshakes,
    peer: &NodeId,
    scope: &Scope,
) -> Reconciler {
    Reconciler::new(handshakes.has_collected_alike(peer, &cx.replica), scope.dry_run)
        .watching(handshakes.removable_by(cx, peer))
}

/// The fingerprint of all rows, as a session with this peer would begin with it.
pub(crate) fn fingerprint_for(
    cx: &Context<impl Storage>,
    handshakes: &Handshakes,
    peer: &NodeId,
) -> Result<u64, StorageError> {
    reconciler(cx, handshakes, peer, &Scope::default()).fingerprint(
        &cx.store,
        cx.replica.chunks(),
        &KeyRange::all(),
    )
}

impl Sessions {
    /// Starts without sessions. `byte_budget` is the maximum size in bytes of the entries that one message
    /// may bring.
    pub fn new(timing: Timing, byte_budget: u32, now: Now) -> Sessions {
        Sessions {
            next_check: now.mono + timing.sync_interval,
            timing,
            byte_budget,
            by_peer: BTreeMap::new(),
            is_urgent: false,
            postponed: 0,
            differing: None,
            next_allowed: now.mono,
            manual_syncs: VecDeque::new(),
            last: BTreeMap::new(),
            bucket: TokenBucket { bytes: RATE_BYTES, at: now.mono },
            removed_cells: DotSet::default(),
            has_found_garbage: false,
        }
    }

    /// Changes the timers. Sessions that are open keep their deadlines.
    pub fn set_timing(&mut self, now: Now, timing: Timing) {
        self.next_check = now.mono + timing.sync_interval;
        self.timing = timing;
    }

    /// Requests a manual sync with a peer. The reply is sent when the session ends.
    pub fn manual_sync(
        &mut self,
        id: RequestId,
        peer: NodeId,
        prefix: Bytes,
        dry_run: bool,
        out: &mut Outbox,
    ) {
        if self.manual_syncs.len() >= MANUAL_SYNCS_MAX {
            let text = format!("{MANUAL_SYNCS_MAX} manual syncs are already waiting");
            return out.reply(id, Reply::Refused(Refusal::Member(text)));
        }
        self.manual_syncs.push_back(ManualSync { asked_by: id, peer, scope: Scope { prefix, dry_run } });
    }

    /// Whether a session with this peer can be opened now.
    pub(crate) fn has_room_for(&self, peer: &NodeId) -> bool {
        !self.by_peer.contains_key(peer) && self.by_peer.len() < SESSIONS_MAX
    }

    /// Opens a session over all keys. There must be room for it.
    pub(crate) fn compare_all(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        peer: &NodeId,
    ) -> Result<(), StorageError> {
        self.open(cx, handshakes, peer, Scope::default(), None)
    }

    /// A peer opens a session.
    ///
    /// # Errors
    /// The storage failed.
    pub fn on_sync_open(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        SyncOpen { session: number, fingerprint, scope }: SyncOpen,
    ) -> Result<(), StorageError> {
        let mine = self.by_peer.get(from).filter(|session| session.is_mine);
        if mine.is_some() && cx.membership.me().id < *from {
            // Both nodes opened a session at once. The peer joins this node's session.
            return Ok(());
        }
        let asked_by = mine.and_then(|session| session.asked_by);
        if let (Some(id), Some(session)) = (asked_by, self.by_peer.remove(from)) {
            self.manual_syncs.push_front(ManualSync {
                asked_by: id,
                peer: from.clone(),
                scope: session.scope,
            });
        }
        let scope = scope.map(|scope| *scope).unwrap_or_default();
        let mut reconciler = reconciler(cx, handshakes, from, &scope);
        if reconciler.fingerprint(&cx.store, cx.replica.chunks(), &scope.range())? == fingerprint {
            cx.out.send(from, Message::SyncEqual(SyncEqual { session: number }));
            self.note(cx.now, from, SyncReport { ended: "equal", ..SyncReport::default() });
            return Ok(());
        }
        if self.by_peer.len() >= SESSIONS_MAX && !self.by_peer.contains_key(from) {
            cx.out.count("sync_sessions_refused", 1);
            return Ok(());
        }
        reconciler.receive_fingerprint(scope.range(), fingerprint);
        let session = self.session(cx.now, number, false, scope, reconciler);
        self.by_peer.insert(from.clone(), session);
        Ok(())
    }

    /// Ends the session, because the peer has replied that it holds the same data.
    pub fn on_sync_equal(&mut self, now: Now, from: &NodeId, equal: &SyncEqual, out: &mut Outbox) {
        let is_it = |session: &Session| session.is_mine && session.number == equal.session;
        if self.by_peer.get(from).is_some_and(is_it) {
            self.end(now, from, "equal", out);
        }
    }

    /// Merges the entries of a message. [`Sessions::on_tick`] sends the reply.
    ///
    /// # Errors
    /// The storage failed.
    pub fn on_sync(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        message: SyncMessage,
    ) -> Result<(), StorageError> {
        let SyncMessage { session: number, step, byte_budget, range_budget, more, parts, entries } = message;
        let is_next = |session: &&mut Session| {
            session.number == number && step == session.step + 1 && session.send_at.is_none()
        };
        let Some(session) = self.by_peer.get_mut(from).filter(is_next) else {
            cx.out.count("sync_messages_late", 1);
            return Ok(());
        };
        let bytes = entries.iter().map(size).sum::<usize>();
        session.bytes += (bytes + parts.len()) as u64;
        let Some(statements) = sync_message::read(&parts) else {
            self.end(cx.now, from, "invalid", &mut cx.out);
            return Ok(());
        };
        let wants = statements.iter().any(|part| matches!(part, sync_message::Statement::Want(..)));
        session.received_nothing = statements.is_empty() && entries.is_empty() && !more;
        session.reconciler.receive_entries(cx.replica.chunks(), &entries);
        let is_valid = session.reconciler.receive(statements) & take(cx, session, &entries)?;
        session.step = step;
        let bytes_allowed =
            usize::try_from(byte_budget).unwrap_or(usize::MAX).min(cx.replica.bounds().message_bytes);
        session.budget = Budget { bytes: bytes_allowed, ranges: usize::from(range_budget) };
        let is_over = session.bytes > SESSION_BYTES_MAX || step >= SESSION_MESSAGES_MAX;
        let is_through = session.received_nothing && session.sent_nothing && session.reconciler.is_done();
        let how = match (is_valid, is_over, is_through) {
            (false, _, _) => "invalid",
            (true, true, _) => "limit",
            (true, false, true) => "repaired",
            (true, false, false) => {
                let throttle = if entries.is_empty() { Duration::ZERO } else { self.timing.throttle_delay };
                let fetch = if wants { self.timing.fetch_delay } else { Duration::ZERO };
                let wait = self.bucket.take(cx.now.mono, bytes as u64).max(throttle).max(fetch);
                session.send_at = Some(cx.now.mono + wait);
                return Ok(());
            }
        };
        self.end(cx.now, from, how, &mut cx.out);
        Ok(())
    }

    /// The handshake with a peer has ended, and with it the session.
    pub fn on_parted(&mut self, now: Now, peer: &NodeId, out: &mut Outbox) {
        if self.by_peer.contains_key(peer) {
            self.end(now, peer, "disconnected", out);
        }
    }

    /// Ends sessions that are silent or exceed their limits, sends due messages, and opens new sessions.
    ///
    /// # Errors
    /// The storage failed.
    pub fn on_tick(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        is_in_sync: impl Fn(&NodeId) -> bool,
    ) -> Result<(), StorageError> {
        let now = cx.now;
        let peers: Vec<NodeId> = self.by_peer.keys().cloned().collect();
        for peer in peers {
            let session = self.by_peer.get_mut(&peer).expect("just listed");
            let is_under_way = cx.out.links.is_under_way(&peer, session.sent_at);
            // A peer sends entries only after `fetch_delay`, so the link does not take them for an answer.
            if is_under_way || cx.out.links.has_backlog(&peer) {
                session.silent_at =
                    now.mono + self.timing.session_silence_max() + cx.out.links.patience(&peer);
            }
            if is_under_way {
                session.ends_at = session.ends_at.max(session.silent_at);
            }
            if session.send_at.is_some_and(|at| at <= now.mono) {
                self.send(cx, &peer)?;
            } else if session.send_at.is_none() && session.silent_at <= now.mono {
                self.end(now, &peer, "timeout", &mut cx.out);
            } else if session.ends_at <= now.mono {
                self.end(now, &peer, "limit", &mut cx.out);
            }
        }
        let reachable: Vec<NodeId> =
            cx.membership.reachable().into_iter().filter(|peer| handshakes.is_open(peer)).collect();
        for _ in 0..self.manual_syncs.len() {
            let manual_sync = self.manual_syncs.pop_front().expect("counted");
            if !reachable.contains(&manual_sync.peer) {
                let text = format!("{} is not connected for replication; try again later", manual_sync.peer);
                cx.out.reply(manual_sync.asked_by, Reply::Refused(Refusal::Member(text)));
            } else if !self.has_room_for(&manual_sync.peer) {
                self.manual_syncs.push_back(manual_sync);
            } else {
                let (peer, asked_by) = (manual_sync.peer, Some(manual_sync.asked_by));
                self.open(cx, handshakes, &peer, manual_sync.scope, asked_by)?;
            }
        }
        if self.is_urgent && self.postponed == 0 && !reachable.is_empty() {
            self.next_check = now.mono;
        }
        if self.next_check <= now.mono {
            self.check(cx, handshakes, &reachable, is_in_sync)?;
        }
        Ok(())
    }

    /// The time of the next timer.
    pub fn next_wakeup(&self) -> Instant {
        let due = self
            .by_peer
            .values()
            .map(|session| session.send_at.unwrap_or(session.silent_at).min(session.ends_at));
        due.min().map_or(self.next_check, |due| due.min(self.next_check))
    }

    /// Runs the next periodic check at once, because data was found missing.
    pub fn hurry(&mut self) {
        self.is_urgent = true;
    }

    /// From now on, periodic sessions begin only after [`Sessions::on_difference`].
    pub(crate) fn await_differences(&mut self) {
        self.differing.get_or_insert_default();
    }

    /// The digest of a peer differs. At most one session in each `sync_interval` follows from such calls.
    pub(crate) fn on_difference(&mut self, now: Now, peer: &NodeId) {
        if let Some(differing) = &mut self.differing {
            differing.insert(peer.clone());
            self.next_check = self.next_check.min(self.next_allowed.max(now.mono));
        }
    }

    /// Whether no session runs or will begin by itself.
    pub(crate) fn is_idle(&self) -> bool {
        let is_equal = self.differing.as_ref().is_some_and(BTreeSet::is_empty);
        is_equal && self.by_peer.is_empty() && self.manual_syncs.is_empty() && !self.is_urgent
    }

    /// Whether a manual sync or an early check can start now.
    pub fn has_work(&self) -> bool {
        self.manual_syncs.iter().any(|manual_sync| !self.by_peer.contains_key(&manual_sync.peer))
            && self.by_peer.len() < SESSIONS_MAX
            || self.is_urgent
    }

    /// Whether a session with this peer is open, and the result of the last one.
    pub fn status(&self, peer: &NodeId) -> (bool, Option<&Ended>) {
        (self.by_peer.contains_key(peer), self.last.get(peer))
    }

    /// A peer was removed from the cluster.
    pub fn on_gone(&mut self, now: Now, peer: &NodeId, out: &mut Outbox) {
        self.on_parted(now, peer, out);
        self.last.remove(peer);
    }

    /// Opens a periodic session with a random peer.
    fn check(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        reachable: &[NodeId],
        is_in_sync: impl Fn(&NodeId) -> bool,
    ) -> Result<(), StorageError> {
        self.next_check = cx.now.mono + self.timing.sync_interval;
        let mut free: Vec<&NodeId> =
            reachable.iter().filter(|peer| !self.by_peer.contains_key(peer)).collect();
        // A session would send a backlog a second time, and a hub compares for those behind it.
        let links = &cx.out.links;
        free.retain(|peer| hub_of(cx, peer).is_none() && !links.has_backlog(peer) && !links.is_cut_off(peer));
        if let Some(differing) = self.differing.as_mut().filter(|_| !self.is_urgent) {
            differing.retain(|peer| free.contains(&peer));
            free.retain(|peer| differing.contains(peer));
        }
        if free.is_empty() || self.by_peer.len() >= SESSIONS_MAX {
            // An urgent check must not wait for the next interval once a peer is back.
            self.postponed = 0;
            return Ok(());
        }
        let peer = free[cx.rng.random_range(0..free.len())].clone();
        if !is_in_sync(&peer) && self.postponed < POSTPONED_MAX {
            // Entries that streams are about to deliver would count as differences.
            self.postponed += 1;
            self.next_check = cx.now.mono + POSTPONEMENT.min(self.timing.sync_interval);
            return Ok(());
        }
        self.postponed = 0;
        self.is_urgent = false;
        self.next_allowed = self.next_check;
        self.differing.iter_mut().for_each(BTreeSet::clear);
        self.open(cx, handshakes, &peer, Scope::default(), None)
    }

    fn open(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        peer: &NodeId,
        scope: Scope,
        asked_by: Option<RequestId>,
    ) -> Result<(), StorageError> {
        let reconciler = reconciler(cx, handshakes, peer, &scope);
        let fingerprint = reconciler.fingerprint(&cx.store, cx.replica.chunks(), &scope.range())?;
        let number = cx.rng.next_u32();
        let told = (scope != Scope::default()).then(|| Box::new(scope.clone()));
        cx.out.send(peer, Message::SyncOpen(SyncOpen { session: number, fingerprint, scope: told }));
        cx.out.count("sync_sessions", 1);
        let mut session = self.session(cx.now, number, true, scope, reconciler);
        session.asked_by = asked_by;
        session.send_at = None;
        self.by_peer.insert(peer.clone(), session);
        Ok(())
    }

    fn session(&self, now: Now, number: u32, is_mine: bool, scope: Scope, reconciler: Reconciler) -> Session {
        Session {
            number,
            is_mine,
            scope,
            asked_by: None,
            reconciler,
            step: 0,
            sent_nothing: false,
            received_nothing: false,
            budget: Budget { bytes: FIRST_BYTE_BUDGET as usize, ranges: RANGE_BUDGET_MIN },
            send_at: (!is_mine).then_some(now.mono),
            sent_at: now.mono,
            silent_at: now.mono + self.timing.session_silence_max(),
            ends_at: now.mono + SESSION_TIME_MAX,
            bytes: 0,
            took: 0,
        }
    }

    fn send(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) -> Result<(), StorageError> {
        let byte_budget = self.byte_budget;
        let session = self.by_peer.get_mut(peer).expect("the caller has just looked");
        let answer = session.reconciler.answer(&cx.store, cx.replica.chunks(), session.budget)?;
        let range_budget = u16::try_from(session.reconciler.range_budget()).unwrap_or(u16::MAX);
        session.sent_nothing = answer.is_idle();
        session.step += 1;
        session.send_at = None;
        session.sent_at = cx.now.mono;
        session.silent_at = cx.now.mono + self.timing.session_silence_max();
        session.bytes += (answer.entries.iter().map(size).sum::<usize>() + answer.parts.len()) as u64;
        let is_through = session.received_nothing && session.sent_nothing;
        cx.out.count("sync_entries_sent", answer.entries.len() as u64);
        let (number, step) = (session.number, session.step);
        let message = SyncMessage {
            session: number,
            step,
            byte_budget,
            range_budget,
            more: answer.more,
            parts: answer.parts.into(),
            entries: send_ahead(cx, peer, answer.entries),
        };
        cx.out.send(peer, Message::Sync(Box::new(message)));
        if is_through {
            self.end(cx.now, peer, "repaired", &mut cx.out);
        }
        Ok(())
    }

    fn end(&mut self, now: Now, peer: &NodeId, how: &'static str, out: &mut Outbox) {
        let Some(session) = self.by_peer.remove(peer) else { return };
        let reconciler = &session.reconciler;
        let report = SyncReport {
            ended: how,
            ahead: reconciler.ahead,
            behind: reconciler.behind,
            sent: reconciler.sent,
            took: session.took,
            bytes: session.bytes,
            messages: session.step,
        };
        if how == "repaired" && !reconciler.offered.is_empty() {
            self.removed_cells.clone_from(&reconciler.offered);
        }
        self.has_found_garbage |= how == "repaired" && report.took == 0;
        if how != "equal" {
            out.count("sync_sessions_with_differences", 1);
        }
        if reconciler.differing > 0 && !session.scope.dry_run {
            let SyncReport { sent, took, .. } = report;
            let text = match how {
                "repaired" if sent + took == 0 => {
                    format!("the differences with {peer} disappeared before any entry was sent")
                }
                "repaired" => format!("sent {sent} entries to {peer} and received {took}"),
                _ => format!("sent {sent} entries to {peer} and received {took}, then ended: {how}"),
            };
            out.event(Level::Info, "sync-session", text);
        }
        if let Some(id) = session.asked_by {
            out.reply(id, Reply::Synced(report.clone()));
        }
        self.note(now, peer, report);
    }

    fn note(&mut self, now: Now, peer: &NodeId, report: SyncReport) {
        self.last.insert(peer.clone(), Ended { at: now.mono, report });
    }
}

/// Merges the entries of a message. Returns `false` if no correct node can have sent them.
fn take(
    cx: &mut Context<impl Storage>,
    session: &mut Session,
    entries: &[Entry],
) -> Result<bool, StorageError> {
    if session.scope.dry_run && !entries.is_empty() {
        return Ok(false);
    }
    for (entry, merged) in peer_rows::take(cx, RowRoute::Session, entries)? {
        match merged {
            Merged::Won => session.took += 1,
            Merged::Lost => session.reconciler.receive_loser(entry.key.clone()),
            Merged::Known => {}
            Merged::Malformed => return Ok(false),
        }
    }
    Ok(true)
}

impl TokenBucket {
    /// Takes `bytes` tokens. Returns the wait until enough tokens are available.
    fn take(&mut self, now: Instant, bytes: u64) -> Duration {
        let since = now.since(self.at);
        let refilled = (since.as_secs_f64() * RATE_BYTES as f64) as u64;
        self.bytes = self.bytes.saturating_add(refilled).min(RATE_BYTES);
        self.at = now;
        let lacking = bytes.saturating_sub(self.bytes);
        self.bytes = self.bytes.saturating_sub(bytes);
        Duration::from_secs_f64(lacking as f64 / RATE_BYTES as f64)
    }
}
