//! QUEUE for the pops of a run: each removed item reaches one client, unless a fault can have affected that very pop.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Dot, Key};

use crate::check::Finding;

/// A node, and the moment at which it ran a command.
pub(super) type NodeMoment = (usize, u64);

/// The faults during a call.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct CallFaults {
    /// Whether running nodes may have been unable to exchange their writes.
    pub were_apart: bool,
    /// The nodes that may have writes which a crash has kept from the others.
    pub crashed: BTreeSet<usize>,
}

#[derive(Debug, Default)]
pub(crate) struct PopLedger {
    /// The faults during the call that ends next, and the node of its client.
    pub faults: CallFaults,
    pub client: usize,
    /// By the versions of each element that a client got.
    delivered: BTreeMap<Vec<Dot>, NodeMoment>,
    /// By node, the moments of these pops.
    popped_at: BTreeMap<usize, BTreeSet<u64>>,
    /// The changes that a call with a reply, or with an excuse, may have made.
    pub(super) explained: BTreeSet<NodeMoment>,
    /// The removals that fit a call without either.
    pub(super) suspects: BTreeMap<NodeMoment, (Key, String)>,
}

impl PopLedger {
    /// Whether a fault can have kept this node from the others during the call.
    pub(super) fn excuses(&self, node: usize) -> bool {
        self.faults.were_apart || self.faults.crashed.contains(&node)
    }

    /// A client has got an element. Returns the pop that has delivered it before, if there was one.
    pub(super) fn deliver(&mut self, element: Vec<Dot>, (node, moment): NodeMoment) -> Option<NodeMoment> {
        self.popped_at.entry(node).or_default().insert(moment);
        self.delivered.insert(element, (node, moment))
    }

    pub(super) fn has_delivered(&self, element: &[Dot]) -> bool {
        self.delivered.contains_key(element)
    }

    pub(super) fn has_delivered_at(&self, (node, moment): NodeMoment) -> bool {
        self.popped_at.get(&node).is_some_and(|moments| moments.contains(&moment))
    }

    /// The nodes that have delivered an element.
    pub(super) fn keepers(&self) -> impl Iterator<Item = usize> {
        self.popped_at.keys().copied()
    }

    /// The first item that went to nobody.
    pub(super) fn undelivered(&self) -> Option<Finding> {
        let (_, (key, text)) = self.suspects.iter().find(|(at, _)| !self.explained.contains(at))?;
        Some(Finding::of_key(crate::check::promises::QUEUE, key, text.clone()))
    }
}
