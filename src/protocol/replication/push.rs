//! Live replication: a node pushes each of its writes to all reachable peers. Writes that follow each other closely, and
//! that nobody awaits, share a push, and so a sync of each peer.
//!
//! A push may be lost. The peer detects this by a gap in the sequence numbers or by the digest of `seen`, and pulls the missing versions.
//!
//! A node skips pushes while the link has no room, or too many are unconfirmed. It names their dots to the peer instead, which pulls
//! what is current by then. So no queue grows with the backlog of a slow peer, and a replaced value never crosses its line.

use std::collections::BTreeMap;
use std::time::Duration;

pub use super::batching::{BATCH_BYTES_MAX, batches, batches_within, entry_size, size};
use super::batching::{is_spared, knows_renewals};
use super::serve::StreamBookmarks;
use crate::model::{Dot, DotSet, Entry, Instant, NodeId};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::outbox::Outbox;
use crate::protocol::questions::Asking;
use crate::protocol::replication::{hubs, renewals};
use crate::protocol::wire::message::{Durable, Message, Push, Repair};
use crate::storage::Storage;

/// Maximum number of unconfirmed entries per peer.
pub const WINDOW_ENTRIES_MAX: usize = 8192;
/// Maximum total size of the unconfirmed entries per peer in bytes.
pub const WINDOW_BYTES_MAX: usize = 8 << 20;
/// Time without a confirmation after which unconfirmed entries count as lost.
pub const WINDOW_PATIENCE: Duration = Duration::from_secs(2);

/// The time after a push for which further writes wait.
const PUSH_PAUSE: Duration = Duration::from_millis(5);
/// No write waits for this long after a client has awaited copies. It will probably do so again.
const AWAITED_MEMORY: Duration = Duration::from_secs(1);
/// Maximum number of writes that wait.
const PAUSED_MAX: usize = 256;
/// Maximum number of ranges in a set of skipped or awaited dots. Any of them makes the peer pull all.
const NAMED_RUNS_MAX: usize = 256;

/// Unconfirmed pushes to peers, and confirmations that this node must send.
#[derive(Debug, Default)]
pub struct Pushes {
    /// This node's writes that it has not pushed yet, in dot order.
    fresh: Vec<Entry>,
    last_push: Option<Instant>,
    eager_until: Instant,
    windows: BTreeMap<NodeId, Window>,
    /// The bytes that were pushed to each peer in this turn. The view of its link does not count them yet.
    turn_bytes: BTreeMap<NodeId, u64>,
    /// The dots that were not pushed to each peer, until it is told of them or a stream to it ends.
    skipped: BTreeMap<NodeId, DotSet>,
    /// Dots that this node must confirm once the current turn is durable, by the peer that pushed them.
    owed: BTreeMap<NodeId, DotSet>,
    /// The dots in the requests of each peer that this node has not seen yet.
    awaited: BTreeMap<NodeId, DotSet>,
    /// The place in the log up to which each peer was offered renewals.
    pub(crate) offered: BTreeMap<NodeId, u64>,
    pub(crate) bookmarks: BTreeMap<NodeId, StreamBookmarks>,
}

/// Unconfirmed pushes to one peer.
#[derive(Debug, Default)]
struct Window {
    unconfirmed: BTreeMap<Dot, usize>,
    bytes: usize,
    heard: Instant,
    pushed: Instant,
    asked: Asking,
    /// The last step of a stream that has not ended. Over a slow link, that stream brings the next writes, too.
    streamed: Option<Instant>,
}

impl Pushes {
    /// Adds a write of the current turn.
    pub fn add(&mut self, entry: Entry) {
        self.fresh.push(entry);
    }

    /// A client waits for copies of the writes of this node.
    pub(crate) fn on_awaited(&mut self, now: Instant) {
        self.eager_until = now + AWAITED_MEMORY;
    }

    /// The time until which the fresh writes may wait for further ones. The next keeper of a queue must not miss its pops, so rows of
    /// collections never wait.
    pub(crate) fn pause_end(&self, now: Instant) -> Option<Instant> {
        let end = self.last_push.filter(|last| *last < now && self.eager_until <= now)? + PUSH_PAUSE;
        let is_plain = |entry: &Entry| entry.key.row_part().is_none() && size(entry) < BATCH_BYTES_MAX;
        (now < end && (1..PAUSED_MAX).contains(&self.fresh.len()) && self.fresh.iter().all(is_plain))
            .then_some(end)
    }

    /// Sends the fresh writes to all reachable members with an open handshake.
    pub fn send_fresh(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes) {
        if self.fresh.is_empty() {
            return;
        }
        let mut peers: Vec<NodeId> =
            cx.membership.data_peers().into_iter().filter(|peer| handshakes.is_open(peer)).collect();
        peers.retain(|peer| hubs::hub_of(cx, peer).is_none() && !cx.out.links.is_cut_off(peer));
        if peers.is_empty() {
            return self.fresh.clear();
        }
        let fresh = std::mem::take(&mut self.fresh);
        self.last_push = Some(cx.now.mono);
        self.send(cx, &peers, fresh);
    }

    pub(crate) fn send(&mut self, cx: &mut Context<impl Storage>, peers: &[NodeId], entries: Vec<Entry>) {
        for batch in batches(entries) {
            let has_large_renewal = batch.iter().any(renewals::is_large);
            let bytes = batch.iter().map(size).sum::<usize>() as u64;
            for peer in peers {
                let (window, links) = (self.windows.entry(peer.clone()).or_default(), &cx.out.links);
                let turn_bytes = self.turn_bytes.entry(peer.clone()).or_default();
                if links.holds(peer, window.pushed) {
                    window.heard = cx.now.mono;
                }
                if window.streamed.is_some_and(|at| links.is_under_way(peer, at))
                    || !links.has_room(peer, *turn_bytes)
                    || !window.admit(cx.now.mono, &batch)
                {
                    let skipped = self.skipped.entry(peer.clone()).or_default();
                    if skipped.run_count() < NAMED_RUNS_MAX {
                        skipped.union(&batch.iter().map(|entry| entry.version.dot).collect());
                    }
                    cx.out.count("pushes_left_to_pull", 1);
                    continue;
                }
                *turn_bytes += bytes;
                if is_spared(cx, peer) || has_large_renewal && knows_renewals(cx) {
                    send_shortened(&mut cx.out, peer, &batch);
                } else {
                    cx.out.send(peer, Message::Push(Push { entries: batch.clone() }));
                }
            }
        }
    }

    /// Whether a slow link still holds pushed versions that a peer has not seen. A stream must not send them again.
    pub(crate) fn are_under_way(&self, out: &Outbox, peer: &NodeId, known: &DotSet) -> bool {
        let window = self.windows.get(peer).filter(|window| out.links.is_under_way(peer, window.pushed));
        window.is_some_and(|window| window.unconfirmed.keys().any(|dot| !known.contains(*dot)))
    }

    /// A peer was sent a step at this time; `None` for the last one.
    pub(crate) fn on_step(&mut self, peer: &NodeId, at: Option<Instant>) {
        self.windows.entry(peer.clone()).or_default().streamed = at;
        if at.is_none() {
            self.skipped.remove(peer);
        }
    }

    /// Ends a turn: names the skipped dots to each peer that is not about to pull anyway.
    pub(crate) fn announce_skipped(&mut self, now: Instant, out: &mut Outbox) {
        self.turn_bytes.clear();
        for (peer, dots) in std::mem::take(&mut self.skipped) {
            let window = self.windows.entry(peer.clone()).or_default();
            if window.streamed.is_some_and(|at| out.links.is_under_way(&peer, at)) {
                self.skipped.insert(peer, dots);
            } else if out.links.reaches(&peer) {
                window.streamed = Some(now);
                out.send(&peer, Message::DurableRequest(dots));
            }
        }
    }

    /// Asks a far peer to confirm dots, unless it is being asked. Behind a hub, or after a stream, it would not do so by itself.
    pub(crate) fn ask_for(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, dots: &DotSet) {
        let asked = &mut self.windows.entry(peer.clone()).or_default().asked;
        if is_spared(cx, peer) && asked.attempt(cx.now.mono, &cx.out.links, peer, Duration::ZERO) {
            cx.out.send(peer, Message::DurableRequest(dots.clone()));
        }
    }

    /// A peer wants a confirmation of these dots as soon as this node has them.
    pub(crate) fn on_durable_request(&mut self, peer: &NodeId, dots: DotSet) {
        let awaited = self.awaited.entry(peer.clone()).or_default();
        if awaited.run_count() >= NAMED_RUNS_MAX {
            *awaited = DotSet::default();
        }
        awaited.union(&dots);
    }

    /// Owes the awaited dots that have arrived.
    pub(crate) fn follow_awaited(&mut self, seen: &DotSet) {
        self.awaited.retain(|peer, dots| {
            // `seen` has all dots of a retired origin, also those that never arrived.
            *dots = dots.of_origins(|origin| origin.generation() >= seen.retired().below);
            let arrived = dots.intersection(seen);
            if arrived.run_count() > 0 {
                self.owed.entry(peer.clone()).or_default().union(&arrived);
                *dots = dots.minus(seen);
            }
            dots.run_count() > 0
        });
    }

    /// Handles a peer's confirmation that `dots` are durable there.
    pub fn on_durable(&mut self, now: Instant, peer: &NodeId, dots: &DotSet) {
        let Some(window) = self.windows.get_mut(peer) else { return };
        window.heard = now;
        for (origin, first, last) in dots.iter() {
            let run = Dot { origin, seq: first }..=Dot { origin, seq: last };
            let confirmed: Vec<Dot> = window.unconfirmed.range(run).map(|(dot, _)| *dot).collect();
            for dot in confirmed {
                window.bytes -= window.unconfirmed.remove(&dot).expect("just listed");
            }
        }
    }

    /// A member was removed.
    pub fn on_gone(&mut self, peer: &NodeId) {
        self.windows.remove(peer);
        self.skipped.remove(peer);
        self.awaited.remove(peer);
        self.offered.remove(peer);
        self.bookmarks.remove(peer);
    }

    /// Records that a peer expects a confirmation once these dots are durable.
    pub fn owe(&mut self, peer: &NodeId, dots: &DotSet) {
        self.owed.entry(peer.clone()).or_default().union(dots);
    }

    /// The current turn is durable: sends the confirmations.
    pub fn on_persisted(&mut self, out: &mut Outbox) {
        for (peer, dots) in std::mem::take(&mut self.owed) {
            out.send(&peer, Message::Durable(Durable { dots }));
        }
    }
}

impl Window {
    /// Whether `batch` fits into the window. If so, it counts as unconfirmed from now on.
    fn admit(&mut self, now: Instant, batch: &[Entry]) -> bool {
        if self.unconfirmed.is_empty() || now.since(self.heard) > WINDOW_PATIENCE {
            *self = Window { heard: now, ..Window::default() };
        }
        if self.unconfirmed.len() >= WINDOW_ENTRIES_MAX || self.bytes >= WINDOW_BYTES_MAX {
            return false;
        }
        self.pushed = now;
        for entry in batch {
            self.bytes += size(entry);
            self.unconfirmed.insert(entry.version.dot, size(entry));
        }
        true
    }
}

/// Pushes a batch in its order, with each renewal in its short form.
fn send_shortened(out: &mut Outbox, peer: &NodeId, batch: &[Entry]) {
    let mut entries = Vec::new();
    for entry in batch {
        let Some(renewal) = renewals::shortened(entry) else {
            entries.push(entry.clone());
            continue;
        };
        if !entries.is_empty() {
            out.send(peer, Message::Push(Push { entries: std::mem::take(&mut entries) }));
        }
        out.send(peer, Message::Renewal(Box::new(renewal)));
    }
    if !entries.is_empty() {
        out.send(peer, Message::Push(Push { entries }));
    }
}

/// If the entries do not fit into one message, sends some of them before it, in `Repair` messages. Returns the
/// others.
pub fn send_ahead(cx: &mut Context<impl Storage>, to: &NodeId, entries: Vec<Entry>) -> Vec<Entry> {
    let mut batches = batches_within(cx.replica.bounds().message_bytes, entries);
    let rest = batches.pop().unwrap_or_default();
    for entries in batches {
        cx.out.send(to, Message::Repair(Repair { entries }));
    }
    rest
}
