//! The [`Network`] of a real node. It queues sent frames and returns frames that the connections have read.
//!
//! Sending a frame opens a connection if there is none.

use std::sync::Arc;
use std::time::Instant;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::mpsc;

use super::counters::PeerCounter;
use super::peer_context::{Inbound, PeerContext};
use super::registry::QueueResult;
use crate::driver::Network;
use crate::model::{Address, NodeId};

/// The [`Network`] over the TCP connections of a node.
#[derive(Debug)]
pub struct TcpNetwork {
    shared: Arc<PeerContext>,
    inbound: mpsc::Receiver<Inbound>,
}

impl TcpNetwork {
    pub(super) fn new(shared: Arc<PeerContext>, inbound: mpsc::Receiver<Inbound>) -> TcpNetwork {
        TcpNetwork { shared, inbound }
    }

    /// The state of the connections.
    pub(super) fn context(&self) -> &Arc<PeerContext> {
        &self.shared
    }
}

fn unpack(Inbound { from, frame, room }: Inbound) -> (NodeId, Bytes) {
    drop(room);
    (from, frame)
}

#[async_trait]
impl Network for TcpNetwork {
    fn send(&mut self, to: &Address, frame: Bytes) {
        let shared = &self.shared;
        let sent = shared.registry().send(&shared.me.address, to, frame, Instant::now());
        match sent {
            QueueResult::Wake(connection) => connection.notify_one(),
            QueueResult::Dial(address) => (shared.connect)(shared, address),
            QueueResult::Waits | QueueResult::Own => {}
            QueueResult::Full => shared.report_full_queue(to),
            QueueResult::Unreachable => shared.counters.one(PeerCounter::DroppedUnreachable),
        }
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.inbound.recv().await.map(unpack)
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.inbound.try_recv().ok().map(unpack)
    }
}
