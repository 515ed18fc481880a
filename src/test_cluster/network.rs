//! The network of a test cluster. Frames take up to two milliseconds, and keep their order on each link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::Notify;

use super::executor::{Executor, lock};
use crate::driver::{Clock, Network};
use crate::model::{Address, Instant, NodeId};
use crate::protocol::link::named_address;

/// The links between all nodes. Clones share them.
#[derive(Clone, Default)]
pub(super) struct VirtualLinks(Arc<Mutex<LinkTable>>);

#[derive(Default)]
struct LinkTable {
    /// The nodes that are cut off from all others.
    apart: BTreeSet<usize>,
    /// Two nodes without a link.
    cut: BTreeSet<usize>,
    inboxes: BTreeMap<Address, FrameInbox>,
    last_frame: u64,
    /// The size of all frames so far.
    bytes: usize,
    /// The share of frames that are lost.
    loss: f64,
}

/// The frames on their way to a running node.
struct FrameInbox {
    node: usize,
    /// By the time of their arrival.
    frames: BTreeMap<(Instant, u64), (NodeId, Bytes)>,
    /// The arrival of the last frame from each node.
    last: BTreeMap<usize, Instant>,
    added: Arc<Notify>,
}

/// One node's connection to the others.
pub(super) struct VirtualSocket {
    links: VirtualLinks,
    executor: Executor,
    node: usize,
    id: NodeId,
    address: Address,
    added: Arc<Notify>,
}

impl VirtualLinks {
    /// Lets frames pass only among these nodes, and among the others.
    pub fn set_apart(&self, nodes: BTreeSet<usize>) {
        lock(&self.0).apart = nodes;
    }

    pub fn set_loss(&self, share: f64) {
        lock(&self.0).loss = share;
    }

    #[cfg(test)]
    pub fn cut(&self, nodes: [usize; 2]) {
        lock(&self.0).cut = nodes.into();
    }

    #[cfg(test)]
    pub fn bytes(&self) -> usize {
        lock(&self.0).bytes
    }

    /// Connects a node that has just started. Frames for its earlier process are lost.
    pub fn connect(&self, executor: &Executor, node: usize, id: NodeId, address: Address) -> VirtualSocket {
        let added = Arc::new(Notify::new());
        let inbox =
            FrameInbox { node, frames: BTreeMap::new(), last: BTreeMap::new(), added: Arc::clone(&added) };
        lock(&self.0).inboxes.insert(address.clone(), inbox);
        VirtualSocket { links: self.clone(), executor: executor.clone(), node, id, address, added }
    }
}

impl Drop for VirtualSocket {
    fn drop(&mut self) {
        lock(&self.links.0).inboxes.remove(&self.address);
    }
}

#[async_trait]
impl Network for VirtualSocket {
    fn send(&mut self, to: &Address, frame: Bytes) {
        let arrival = self.executor.now().mono + Duration::from_micros(100 + self.executor.random() % 1900);
        let LinkTable { apart, cut, inboxes, last_frame, bytes, loss } = &mut *lock(&self.links.0);
        if *loss > 0.0 && ((self.executor.random() % 1_000_000) as f64) < *loss * 1e6 {
            return;
        }
        let is_linked = |inbox: &&mut FrameInbox| {
            apart.contains(&inbox.node) == apart.contains(&self.node)
                && !(cut.contains(&inbox.node) && cut.contains(&self.node))
        };
        let to = &named_address(to).map_or_else(|| to.clone(), |(_, address)| address);
        let Some(inbox) = inboxes.get_mut(to).filter(is_linked) else { return };
        let last = inbox.last.entry(self.node).or_default();
        *last = arrival.max(*last);
        *last_frame += 1;
        *bytes += frame.len();
        inbox.frames.insert((*last, *last_frame), (self.id.clone(), frame));
        inbox.added.notify_one();
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        loop {
            if let Some(frame) = self.try_recv() {
                return Some(frame);
            }
            let next =
                lock(&self.links.0).inboxes.get(&self.address)?.frames.keys().next().map(|(at, _)| *at);
            tokio::select! {
                biased;
                () = self.executor.sleep_until(next) => {}
                () = self.added.notified() => {}
            }
        }
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        let now = self.executor.now().mono;
        let mut links = lock(&self.links.0);
        let first = links.inboxes.get_mut(&self.address)?.frames.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }
}
