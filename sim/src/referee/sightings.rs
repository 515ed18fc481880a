//! The versions that reach a node, and those that it stores. Only questions about a run need them, and no check.

use std::sync::{Arc, Mutex, MutexGuard};

use reknit::internals::model::{Decision, Entry, Key, NodeId, Version};
use reknit::internals::node::{Input, Output};
use reknit::internals::protocol::Message;

/// Something that a durable turn has done.
#[derive(Debug)]
pub(crate) enum TurnSighting {
    Arrived { from: NodeId, kind: &'static str, entry: Box<Entry> },
    Stored(Key, Vec<Version>),
    Counted(Key, Box<Decision>),
}

/// Those of one node. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sightings(Arc<Mutex<TurnSightings>>);

#[derive(Debug, Default)]
struct TurnSightings {
    open: Vec<TurnSighting>,
    durable: Vec<TurnSighting>,
}

impl Sightings {
    fn lock(&self) -> MutexGuard<'_, TurnSightings> {
        self.0.lock().expect("no panic with the lock held")
    }

    pub fn heard(&self, input: &Input) {
        let Input::Message { from, message } = input else { return };
        for inner in unpacked(message) {
            let (kind, entries) = match inner {
                Message::Push(push) => ("push", &push.entries),
                Message::Step(step) => ("step of a transfer", &step.entries),
                Message::ReadReply(reply) | Message::NoCopyReply(reply) => {
                    ("reply to a read", &reply.entries)
                }
                Message::Repair(repair) => ("repair after a read", &repair.entries),
                Message::ReservedWrite(write, _) => ("write for a majority", &write.entries),
                Message::Sync(sync) => ("sync session", &sync.entries),
                _ => continue,
            };
            let arrived = |entry: &Entry| TurnSighting::Arrived {
                from: from.clone(),
                kind,
                entry: Box::new(entry.clone()),
            };
            self.lock().open.extend(entries.iter().map(arrived));
        }
    }

    /// The turn is durable. Its rows follow.
    pub fn flushed(&self, outputs: &[Output]) {
        let TurnSightings { open, durable } = &mut *self.lock();
        durable.append(open);
        for output in outputs {
            let Output::Send { message, .. } = output else { continue };
            for inner in unpacked(message) {
                if let Message::VoteCount(count) = inner {
                    let (key, poll) = count.decision();
                    durable.push(TurnSighting::Counted(key.clone(), Box::new(poll)));
                }
            }
        }
    }

    pub fn stored(&self, key: &Key, versions: &[Version]) {
        self.lock().durable.push(TurnSighting::Stored(key.clone(), versions.to_vec()));
    }

    /// The disk of the new process shows what became of the last turn.
    pub fn restarted(&self) {
        *self.lock() = TurnSightings::default();
    }

    pub fn take(&self) -> Vec<TurnSighting> {
        std::mem::take(&mut self.lock().durable)
    }
}

/// The messages within bundles and envelopes.
fn unpacked(message: &Message) -> Vec<&Message> {
    match message {
        Message::Bundle(all) => all.iter().flat_map(unpacked).collect(),
        Message::Partition(inner) => unpacked(&inner.message),
        Message::Data(inner) | Message::TestifiedData(inner, _) => unpacked(&inner.data),
        _ => vec![message],
    }
}
