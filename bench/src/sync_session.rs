//! A sync session of Reknit between two stores. All messages are encoded as on the wire.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use reknit::internals::protocol::anti_entropy::key_range::KeyRange;
use reknit::internals::protocol::anti_entropy::reconciler::{
    Budget, RANGE_BUDGET_MIN, Reconciler, SyncContent,
};
use reknit::internals::protocol::anti_entropy::sync_message::{self, SyncMessage};
use reknit::internals::protocol::replica::Merged;
use reknit::internals::protocol::wire::codec;
use reknit::internals::protocol::wire::message::{Data, Message, SyncEqual, SyncOpen};

use crate::stores::{NOW, Store};

/// Maximum bytes of entries per sync message, as in a node.
const CREDIT: usize = 1 << 20;

/// The cost of a session.
#[derive(Default)]
pub struct SessionCost {
    /// Bytes in both directions, with frame headers and without entries.
    pub bytes: usize,
    /// Bytes of the entries that moved.
    pub entry_bytes: usize,
    /// Entries that moved.
    pub entries: usize,
    /// Number of messages with content, in both directions.
    pub messages: usize,
    /// CPU time of both ends, on one thread.
    pub cpu: Duration,
}

/// Runs a session that `a` opens with `b` until both stores are in sync.
pub fn run(a: &mut Store, b: &mut Store) -> Result<SessionCost> {
    let mut cost = SessionCost::default();
    let began = Instant::now();
    let (mut first, mut second) = (Reconciler::new(true, false), Reconciler::new(true, false));
    let fingerprint = first.fingerprint(&a.memory, a.replica.chunks(), &KeyRange::all())?;
    let theirs = second.fingerprint(&b.memory, b.replica.chunks(), &KeyRange::all())?;
    cost.add(&Message::SyncOpen(SyncOpen { session: 1, fingerprint, scope: None }))?;
    if fingerprint == theirs {
        cost.add(&Message::SyncEqual(SyncEqual { session: 1 }))?;
        cost.cpu = began.elapsed();
        return Ok(cost);
    }
    second.receive_fingerprint(KeyRange::all(), fingerprint);
    let (mut sender, mut receiver) = ((b, &mut second), (a, &mut first));
    let mut was_idle = false;
    let mut budget = Budget { bytes: CREDIT, ranges: RANGE_BUDGET_MIN };
    for step in 1.. {
        let (store, end) = (&mut *sender.0, &mut *sender.1);
        let answer = end.answer(&store.memory, store.replica.chunks(), budget)?;
        budget = Budget { bytes: CREDIT, ranges: end.range_budget() };
        let is_idle = answer.is_idle();
        take(&mut *receiver.0, receiver.1, &answer)?;
        cost.add_sync_message(step, answer)?;
        if is_idle && was_idle {
            break;
        }
        was_idle = is_idle;
        std::mem::swap(&mut sender, &mut receiver);
    }
    cost.cpu = began.elapsed();
    Ok(cost)
}

fn take(store: &mut Store, reconciler: &mut Reconciler, answer: &SyncContent) -> Result<()> {
    let parts = sync_message::read(&answer.parts).context("the message is valid")?;
    reconciler.receive_entries(store.replica.chunks(), &answer.entries);
    ensure!(reconciler.receive(parts), "the peer named too many ranges");
    for entry in &answer.entries {
        if store.replica.repair(NOW, &mut store.memory, entry)? == Merged::Lost {
            reconciler.receive_loser(entry.key.clone());
        }
    }
    Ok(())
}

impl SessionCost {
    fn add(&mut self, message: &Message) -> Result<()> {
        self.bytes += frames(message)?;
        self.messages += 1;
        Ok(())
    }

    fn add_sync_message(&mut self, step: u32, answer: SyncContent) -> Result<()> {
        let is_idle = answer.is_idle();
        let SyncContent { parts, entries, more, .. } = answer;
        self.entries += entries.len();
        let mut message = SyncMessage {
            session: 1,
            step,
            byte_budget: CREDIT as u32,
            range_budget: 1,
            more,
            parts: parts.into(),
            entries,
        };
        let whole = frames(&Message::Sync(Box::new(message.clone())))?;
        message.entries.clear();
        let bare = frames(&Message::Sync(Box::new(message)))?;
        self.bytes += bare;
        self.entry_bytes += whole - bare;
        // Idle messages only end the session, so they are not counted.
        self.messages += usize::from(!is_idle);
        Ok(())
    }
}

/// Encoded size of a message with its handshake id.
fn frames(message: &Message) -> Result<usize> {
    let message = Message::TestifiedData(
        Data { handshake: 1, quorum: 0, data: Box::new(message.clone()) },
        Default::default(),
    );
    Ok(codec::encode(&message, 1)?.iter().map(bytes::Bytes::len).sum())
}
