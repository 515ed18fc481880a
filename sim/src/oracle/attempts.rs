//! The requests of clients, and the attempts of their nodes to have them carried out elsewhere.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Key, Reply, Request, WallTime};

use super::OpId;

/// The requests about keys in a run with placement rules.
#[derive(Debug, Default)]
pub(super) struct Forwarding {
    pub asked: BTreeMap<OpId, Asked>,
    /// The operations of clients and the places of their attempts, by the node that was asked and the key.
    pub by_key: BTreeMap<(String, Key), (Vec<OpId>, Vec<usize>)>,
    pub attempts: Vec<Attempt>,
    /// The forwarded requests by sender, receiver and number. A sender that reuses a number has several.
    pub by_number: BTreeMap<(String, String, u64), Vec<Parts>>,
    /// The times that wall clocks showed before and after they were set.
    pub walls: Vec<(Duration, String, WallTime)>,
}

/// For each write of atomic steps, its position and the place of its attempt. Other requests have one part.
pub(super) type Parts = Vec<(usize, usize)>;

/// The request of a client.
#[derive(Debug)]
pub(super) struct Asked {
    pub at: Duration,
    pub node: String,
    pub key: Key,
    pub request: Request,
}

/// A request that was forwarded to one node.
#[derive(Debug)]
pub(super) struct Attempt {
    pub at: Duration,
    pub key: Key,
    pub request: Request,
    /// A repeated read has several.
    pub replies: Vec<(Duration, Reply)>,
}

impl Forwarding {
    pub(super) fn asked(&mut self, at: Duration, op: OpId, node: &str, key: &Key, request: &Request) {
        self.by_key.entry((node.to_owned(), key.clone())).or_default().0.push(op);
        self.asked
            .insert(op, Asked { at, node: node.to_owned(), key: key.clone(), request: request.clone() });
    }

    /// The key of a client's operation.
    pub(super) fn key_of(&self, op: OpId) -> Option<&Key> {
        self.asked.get(&op).map(|asked| &asked.key)
    }

    pub(super) fn count(&self) -> u64 {
        self.attempts.len() as u64
    }
}
