//! Live replication: a node pushes each of its writes to all reachable peers at once.
//!
//! A push may be lost. A node also skips pushes to a peer while too many earlier ones are unconfirmed. The peer
//! detects this by a gap in the sequence numbers or by the digest of `seen`, and pulls the missing versions.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{Dot, DotSet, Entry, Instant, Key, NodeId, Version};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::outbox::Outbox;
use crate::protocol::wire::message::{Durable, Message, Push, Repair};
use crate::storage::Storage;

/// Maximum size of the entries in one push or in one part of a stream step in bytes, so that it fits into a
/// frame. A single larger entry is sent alone.
pub const BATCH_BYTES_MAX: usize = 48 * 1024;
/// Maximum number of unconfirmed entries per peer.
pub const WINDOW_ENTRIES_MAX: usize = 8192;
/// Maximum total size of the unconfirmed entries per peer in bytes.
pub const WINDOW_BYTES_MAX: usize = 8 << 20;
/// Time without a confirmation after which unconfirmed entries count as lost.
pub const WINDOW_PATIENCE: Duration = Duration::from_secs(2);

/// Unconfirmed pushes to peers, and confirmations that this node must send.
#[derive(Debug, Default)]
pub struct Pushes {
    /// This node's writes of the current turn, in dot order.
    fresh: Vec<Entry>,
    windows: BTreeMap<NodeId, Window>,
    /// Dots that this node must confirm once the current turn is durable, by the peer that pushed them.
    owed: BTreeMap<NodeId, DotSet>,
}

/// Unconfirmed pushes to one peer.
#[derive(Debug, Default)]
struct Window {
    unconfirmed: BTreeMap<Dot, usize>,
    bytes: usize,
    heard: Instant,
}

impl Pushes {
    /// Adds a write of the current turn.
    pub fn add(&mut self, entry: Entry) {
        self.fresh.push(entry);
    }

    /// Sends the writes of the current turn to all reachable members with an open handshake.
    pub fn send_fresh(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes) {
        if self.fresh.is_empty() {
            return;
        }
        let peers: Vec<NodeId> =
            cx.membership.data_peers().into_iter().filter(|peer| handshakes.is_open(peer)).collect();
        if peers.is_empty() {
            return self.fresh.clear();
        }
        for batch in batches(std::mem::take(&mut self.fresh)) {
            for peer in &peers {
                if self.windows.entry(peer.clone()).or_default().admit(cx.now.mono, &batch) {
                    cx.out.send(peer, Message::Push(Push { entries: batch.clone() }));
                } else {
                    cx.out.count("pushes_left_to_pull", 1);
                }
            }
        }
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
        for entry in batch {
            self.bytes += size(entry);
            self.unconfirmed.insert(entry.version.dot, size(entry));
        }
        true
    }
}

/// Approximate size of an entry in a message in bytes.
pub fn size(entry: &Entry) -> usize {
    entry_size(&entry.key, &entry.version)
}

/// Approximate size in bytes of a message entry with this key and version.
pub fn entry_size(key: &Key, version: &Version) -> usize {
    100 + key.as_bytes().len() + version.content_type.len() + version.size()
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

/// Splits entries into batches of at most [`BATCH_BYTES_MAX`], in order. A larger entry gets its own batch.
pub fn batches(entries: Vec<Entry>) -> Vec<Vec<Entry>> {
    batches_within(BATCH_BYTES_MAX, entries)
}

/// Splits entries into batches of at most `bytes_max`, in order. A larger entry gets its own batch.
pub fn batches_within(bytes_max: usize, entries: Vec<Entry>) -> Vec<Vec<Entry>> {
    let mut out: Vec<Vec<Entry>> = Vec::new();
    let mut bytes = 0;
    for entry in entries {
        let size = size(&entry);
        match out.last_mut() {
            Some(batch) if bytes + size <= bytes_max => batch.push(entry),
            _ => {
                out.push(vec![entry]);
                bytes = 0;
            }
        }
        bytes += size;
    }
    out
}
