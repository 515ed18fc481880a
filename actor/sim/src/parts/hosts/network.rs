//! Sockets between nodes. The simulated links decide which frames arrive and when; madsim carries them.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::{BufMut, Bytes, BytesMut};
use madsim::net::Endpoint;
use madsim::runtime::{Handle, NodeHandle};
use reknit_actor::{Address, Network, NodeId};
use tokio::sync::mpsc;

use super::{Surroundings, now, sleep_until};
use crate::parts::links::FrameCopy;

/// Port of all endpoints.
const PORT: u16 = 7000;
/// madsim's tag for a stream of datagrams.
const TAG: u64 = 1;
/// Each datagram begins with the number of the sending node.
const SENDER_BYTES: usize = 4;
/// Time that madsim needs to send and receive: 1 ms each.
const MADSIM_DELAY: Duration = Duration::from_millis(2);
/// Number of datagrams that a machine receives in parallel, because each takes 1 ms.
const RECEIVERS: usize = 8;
/// Maximum number of frames that wait for one node. Further frames are dropped, as in a real network.
const FRAMES_WAITING_MAX: usize = 4096;

/// The IP address of a machine.
pub(super) fn ip(machine: usize) -> IpAddr {
    let [.., high, low] = (machine as u32 + 1).to_be_bytes();
    Ipv4Addr::new(10, 0, high, low).into()
}

fn socket(machine: usize) -> SocketAddr {
    (ip(machine), PORT).into()
}

/// Carries frames between machines. It runs on a madsim node of its own: a frame in transit still arrives
/// after its sender has crashed.
#[derive(Clone)]
pub struct SimNetwork<W> {
    world: W,
    host: Arc<NodeHandle>,
    endpoint: Endpoint,
    names: Arc<[NodeId]>,
}

impl<W: Surroundings> SimNetwork<W> {
    pub(super) async fn new(madsim: &Handle, world: W, names: Arc<[NodeId]>) -> Self {
        let address: SocketAddr = ([10, 1, 0, 1], PORT).into();
        let host = madsim.create_node().ip(address.ip()).build();
        let endpoint = host.spawn(Endpoint::bind(address)).await.expect("the host runs");
        let endpoint = endpoint.expect("the address is free");
        SimNetwork { world, host: Arc::new(host), endpoint, names }
    }

    /// Passes a frame to madsim so that it arrives in time.
    /// Sends a frame of a node, from any of its tasks.
    pub fn send(&self, from: usize, to: &Address, frame: Bytes) {
        let Some((to, arrivals)) = self.world.transmit(now(), from, to, frame) else { return };
        for arrival in arrivals.into_iter().flatten() {
            self.carry(from, to, arrival);
        }
    }

    fn carry(&self, from: usize, to: usize, arrival: FrameCopy) {
        let mut packet = BytesMut::with_capacity(SENDER_BYTES + arrival.frame.len());
        packet.put_u32_le(from as u32);
        packet.put_slice(&arrival.frame);
        let endpoint = self.endpoint.clone();
        drop(self.host.spawn(async move {
            sleep_until(arrival.at.saturating_sub(MADSIM_DELAY)).await;
            // If the receiver is off, the frame is lost.
            let _ = endpoint.send_to(socket(to), TAG, &packet).await;
        }));
    }

    /// Drops all frames in transit.
    pub(super) fn end(&self, madsim: &Handle) {
        madsim.kill(self.host.id());
    }
}

/// The network as one node's driver sees it.
pub struct NodeNetwork<W> {
    node: usize,
    network: SimNetwork<W>,
    received: mpsc::Receiver<(NodeId, Bytes)>,
}

impl<W: Surroundings> NodeNetwork<W> {
    /// Connects a node. Must be called from a task of the node's machine.
    pub async fn connect(node: usize, network: SimNetwork<W>) -> Self {
        let endpoint = Endpoint::bind(socket(node)).await.expect("one process per machine");
        let (sender, received) = mpsc::channel(FRAMES_WAITING_MAX);
        // madsim's receive is not cancel safe, so it runs in tasks of its own.
        for _ in 0..RECEIVERS {
            let receiver = receive(node, network.clone(), endpoint.clone(), sender.clone());
            drop(madsim::task::spawn(receiver));
        }
        NodeNetwork { node, network, received }
    }
}

async fn receive<W: Surroundings>(
    node: usize,
    network: SimNetwork<W>,
    endpoint: Endpoint,
    queue: mpsc::Sender<(NodeId, Bytes)>,
) {
    let mut packet = vec![0; SENDER_BYTES + W::FRAME_BYTES_MAX];
    while let Ok((length, _)) = endpoint.recv_from(TAG, &mut packet).await {
        let (from, frame) = packet[..length].split_at(SENDER_BYTES);
        let from = u32::from_le_bytes(from.try_into().expect("four bytes")) as usize;
        if network.world.arrives(from, node) {
            // A full queue drops the frame.
            let _ = queue.try_send((network.names[from].clone(), Bytes::copy_from_slice(frame)));
        }
    }
}

#[async_trait]
impl<W: Surroundings> Network for NodeNetwork<W> {
    fn send(&mut self, to: &Address, frame: Bytes) {
        self.network.send(self.node, to, frame);
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.received.recv().await
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.received.try_recv().ok()
    }
}
