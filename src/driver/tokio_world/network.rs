//! The [`Network`] of a real node. It queues sent frames and returns frames that the connections have read.
//!
//! Sending a frame opens a connection if there is none.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use reknit_actor::parts::transport::{Inbox, send};

use super::peer_context::PeerContext;
use crate::driver::Network;
use crate::model::{Address, NodeId};

/// The [`Network`] over the TCP connections of a node.
#[derive(Debug)]
pub struct TcpNetwork {
    shared: Arc<PeerContext>,
    inbound: Inbox,
}

impl TcpNetwork {
    pub(super) fn new(shared: Arc<PeerContext>, inbound: Inbox) -> TcpNetwork {
        TcpNetwork { shared, inbound }
    }

    /// The state of the connections.
    pub(super) fn context(&self) -> &Arc<PeerContext> {
        &self.shared
    }
}

#[async_trait]
impl Network for TcpNetwork {
    fn send(&mut self, to: &Address, frame: Bytes) {
        if !send(&self.shared, to, frame) {
            self.shared.report_full_queue(to);
        }
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.inbound.recv().await
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.inbound.try_recv()
    }
}
