//! A served node apart from its actor: its members and its connections. It outlives the restarts of the actor.

use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::credentials::{Credentials, Stream};
use super::handshake::{self, Greeting};
use super::members::{Addresses, Members};
use super::wire::{Messages, PACE};
use crate::terminal::printable;
use crate::transport::{Connection, DialError, Endpoint, Inbox, Peer, Transport};
use crate::{Address, NodeId};

pub(super) struct Node {
    pub transport: Transport<Messages>,
    pub credentials: Credentials,
    /// A random number that shows peers a new process.
    pub instance: u128,
    /// All members, including this node.
    pub addresses: watch::Sender<Addresses>,
    members: Mutex<Members>,
    pub restarts: AtomicU64,
    pub refusals: AtomicU64,
}

impl Node {
    pub fn new(id: NodeId, members: Members, credentials: Credentials) -> Result<(Arc<Node>, Inbox), String> {
        let addresses = members.addresses();
        let address =
            addresses.get(&id).ok_or_else(|| format!("the folder belongs to another node than {id}"))?;
        let (transport, inbox) = Transport::new(id, address.clone(), PACE);
        let node = Node {
            transport,
            credentials,
            instance: handshake::random(),
            addresses: watch::Sender::new(addresses),
            members: Mutex::new(members),
            restarts: 0.into(),
            refusals: 0.into(),
        };
        Ok((Arc::new(node), inbox))
    }

    pub fn id(&self) -> &NodeId {
        &self.transport.id
    }

    /// Adds a member, or removes it. Returns all members, once the change is durable.
    pub async fn set_member(
        self: &Arc<Self>,
        id: NodeId,
        address: Option<Address>,
    ) -> Result<Addresses, String> {
        let node = self.clone();
        let change = self.transport.runtime.spawn_blocking(move || node.change(&id, address.as_ref()));
        change.await.map_err(|_| "the node has stopped")?
    }

    fn change(&self, id: &NodeId, address: Option<&Address>) -> Result<Addresses, String> {
        let mut members = self.members.lock().expect("no holder panics");
        let before = members.addresses().remove(id);
        if before.as_ref() != address {
            if id == self.id() {
                return Err(format!("{id} is the name of the node at {} itself", self.transport.address));
            }
            members.set(id, address)?;
            self.addresses.send_replace(members.addresses());
            before.inspect(|before| self.transport.registry().forget(before));
            // An empty frame only causes a turn.
            self.transport.hint(self.id().clone(), Bytes::new());
            tracing::info!(node = %self.id(), event = "members-changed", "the members are {:?}", members.addresses());
        }
        Ok(members.addresses())
    }

    /// Counts a refused connection, and logs ever fewer of them.
    pub fn report_refusal(&self, other: impl std::fmt::Display, reason: &str) {
        let count = self.refusals.fetch_add(1, Ordering::Relaxed) + 1;
        if count.is_power_of_two() {
            tracing::warn!(node = %self.id(), event = "connection-refused", count, "no connection with {other}: {reason}");
            self.warn_unheard(format_args!("no connection with {other}: {reason}"));
        }
    }

    /// Writes a warning to standard error if the program has no subscriber of `tracing`.
    pub fn warn_unheard(&self, text: impl std::fmt::Display) {
        if tracing::dispatcher::get_default(|current| current.is::<tracing::subscriber::NoSubscriber>()) {
            let _ = writeln!(io::stderr(), "warning: node {}: {}", self.id(), printable(text.to_string()));
        }
    }
}

impl Endpoint for Node {
    type Dialect = Messages;
    type Stream = Stream;

    fn transport(&self) -> &Transport<Messages> {
        &self.transport
    }

    async fn introduce(
        self: &Arc<Self>,
        to: &Address,
        stream: TcpStream,
    ) -> Result<Connection<Stream>, DialError> {
        let id = self.addresses.borrow().iter().find(|(_, address)| *address == to).map(|(id, _)| id.clone());
        let id = id.ok_or_else(|| DialError::Postponed("left", "the member has left".into()))?;
        let greeting = Greeting::Peer { from: self.id().clone(), to: id.clone(), instance: self.instance };
        match handshake::call(stream, to, &self.credentials, greeting).await {
            Ok((frames, instance)) => Ok(Connection {
                frames,
                peer: Peer { id, address: to.clone(), instance },
                prepare: Box::new(|_| {}),
            }),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                Err(DialError::Refused("refused", error.to_string()))
            }
            Err(error) => Err(error.into()),
        }
    }

    fn refused(&self, to: &Address, _: &'static str, reason: &str) {
        self.report_refusal(to, reason);
    }
}
