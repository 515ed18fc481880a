//! Accepts the connections of peers and clients, and answers the calls of clients.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::asks::RemoteAsks;
use super::credentials::Stream;
use super::handshake::{self, Greeting};
use super::node::Node;
use super::wire::{Answer, CLIENT_IDLE_MAX, Call, PACE, pack, unpack};
use crate::dialling::CONNECT_MAX;
use crate::transport::{Connection, ConnectionPermit, Frames, Peer, carry};

/// Maximum number of connections that have not greeted yet. Beyond it, the oldest one is closed.
const STRANGERS_MAX: usize = 256;
/// Maximum number of connections of clients.
pub(super) const CLIENTS_MAX: usize = 512;
/// The pause after a failed attempt to accept.
const RETRY_AFTER: Duration = Duration::from_millis(100);

pub(super) struct Port {
    pub node: Arc<Node>,
    /// The room for clients. `None` if the node takes none.
    pub clients: Option<Arc<Semaphore>>,
    pub asks: Option<RemoteAsks>,
}

enum Caller {
    Peer(Peer, ConnectionPermit<Node>),
    Client(OwnedSemaphorePermit),
}

impl Port {
    pub async fn listen(self, listener: TcpListener) {
        let (port, mut strangers) = (Arc::new(self), VecDeque::<JoinHandle<()>>::new());
        loop {
            let Ok((stream, from)) = listener.accept().await else {
                sleep(RETRY_AFTER).await;
                continue;
            };
            strangers.retain(|task| !task.is_finished());
            if strangers.len() == STRANGERS_MAX {
                strangers.pop_front().inspect(JoinHandle::abort);
            }
            strangers.push_back(tokio::spawn(port.clone().greet(stream, from)));
        }
    }

    async fn greet(self: Arc<Self>, stream: TcpStream, from: SocketAddr) {
        let greeted = handshake::answer(stream, &self.node.credentials, self.node.instance, |greeting| {
            self.admit(greeting)
        });
        match timeout(CONNECT_MAX, greeted).await.unwrap_or_else(|late| Err(late.into())) {
            Ok((frames, Caller::Peer(peer, room))) => {
                drop(tokio::spawn(carry(room, Connection { frames, peer, prepare: Box::new(|_| {}) })))
            }
            Ok((frames, Caller::Client(room))) => drop(tokio::spawn(self.serve_client(frames, room))),
            Err(error) => self.node.report_refusal(from, &error.to_string()),
        }
    }

    fn admit(&self, greeting: Greeting) -> Result<Caller, String> {
        let own = self.node.id();
        match greeting {
            Greeting::Peer { to, .. } if to != *own => Err(format!("this is node {own}, not {to}")),
            Greeting::Peer { from, instance, .. } => {
                let address = self.node.addresses.borrow().get(&from).filter(|_| from != *own).cloned();
                let address = address.ok_or_else(|| format!("{from} is no peer of node {own}"))?;
                let room =
                    ConnectionPermit::reserve(&self.node, Some(&from)).ok_or("too many connections")?;
                Ok(Caller::Peer(Peer { id: from, address, instance }, room))
            }
            Greeting::Client => {
                let room = self
                    .clients
                    .clone()
                    .ok_or_else(|| format!("node {own} takes no clients; start it as a Service"))?;
                room.try_acquire_owned()
                    .map(Caller::Client)
                    .map_err(|_| format!("node {own} already has {CLIENTS_MAX} connections of clients"))
            }
        }
    }

    /// Answers calls until the connection ends. A client gives up a request by closing it.
    async fn serve_client(
        self: Arc<Self>,
        frames: Frames<Stream>,
        _room: OwnedSemaphorePermit,
    ) -> Option<()> {
        let (mut reader, mut writer) = frames;
        loop {
            let call = reader.next_within(CLIENT_IDLE_MAX).await?.ok()??;
            let mut answer = std::pin::pin!(self.answer(unpack(&call).ok()?));
            let mut frame = Bytes::new();
            while frame.is_empty() {
                tokio::select! {
                    biased;
                    answer = &mut answer => frame = pack(&answer),
                    _ = reader.next() => return None,
                    () = sleep(PACE.keepalive_interval) => {}
                }
                timeout(CLIENT_IDLE_MAX, writer.write(std::slice::from_ref(&frame))).await.ok()?.ok()?;
            }
        }
    }

    async fn answer(&self, call: Call) -> Answer {
        match (call, &self.asks) {
            (Call::Ask(request), Some(ask)) => ask(request).await,
            (Call::Ask(_), None) => {
                Answer::Refused("the node was started without Service::remote_asks".into())
            }
            (Call::SetMember(id, address), _) => {
                self.node.set_member(id, address).await.map_or_else(Answer::Refused, Answer::Members)
            }
        }
    }
}
