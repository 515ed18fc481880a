//! A client of an actor in another process.

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::sync::Mutex;
use std::task::{Context, Waker};
use std::time::Instant;
use std::{fmt, io};

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::credentials::{Credentials, Stream};
use super::handshake::{self, Greeting};
use super::members::Addresses;
use super::wire::{Answer, CLIENT_IDLE_MAX, Call, PACE, pack, unpack};
use crate::actor::{decode, encode};
use crate::dialling::CONNECT_MAX;
use crate::terminal::printable;
use crate::transport::{Frames, look_up};
use crate::{Actor, Address, Fatal, NodeId, RemoteError};

/// Maximum number of requests in flight. Each has a connection.
const IN_FLIGHT_MAX: usize = 64;

/// Sends requests to a node that was started with [`Service::remote_asks`](crate::Service::remote_asks).
///
/// It connects when necessary, and never repeats a request. Up to 64 requests are in flight, and further ones wait. An
/// encoded request or reply has at most [`MESSAGE_BYTES_MAX`](crate::MESSAGE_BYTES_MAX).
pub struct Remote<A> {
    address: Address,
    credentials: Credentials,
    /// Connections with the time of their last use.
    idle: Mutex<Vec<(Instant, Frames<Stream>)>>,
    room: Semaphore,
    actor: PhantomData<fn() -> A>,
}

impl<A> Remote<A> {
    /// A client of the node at `host:port`, with the secret of its cluster if that has one.
    ///
    /// # Errors
    /// The address is invalid, or the secret is too short.
    pub fn new(address: &str, secret: Option<&[u8]>) -> Result<Self, Fatal> {
        Ok(Remote::with_credentials(Address::new(address)?, Credentials::new(secret)?))
    }

    /// Uses TLS, with files as for [`Service::tls`](crate::Service::tls). The certificate may have any name.
    ///
    /// # Errors
    /// A file cannot be read, or is invalid.
    #[cfg(feature = "tls")]
    pub fn tls<P: AsRef<std::path::Path>>(self, certificate: P, key: P, authority: P) -> Result<Self, Fatal> {
        let files = [&certificate, &key, &authority].map(P::as_ref);
        Ok(Remote::with_credentials(self.address, self.credentials.with_tls(Some(files))?))
    }

    pub(super) fn with_credentials(address: Address, credentials: Credentials) -> Self {
        Remote {
            address,
            credentials,
            idle: Mutex::default(),
            room: Semaphore::new(IN_FLIGHT_MAX),
            actor: PhantomData,
        }
    }

    /// Sends a request, and waits for the reply as long as the node lives. Drop the future to give up.
    ///
    /// # Errors
    /// The node refuses, ends, or is silent for 5 s.
    pub async fn ask(&self, request: A::Request) -> Result<A::Reply, RemoteError>
    where
        A: Actor<Request: Serialize, Reply: DeserializeOwned>,
    {
        match self.call(Call::Ask(encode(&request).map_err(|error| self.refused(error))?)).await? {
            Answer::Reply(reply) => decode(&reply).map_err(|error| self.lost(error)),
            other => Err(self.failure(other)),
        }
    }

    pub(super) async fn set_member(
        &self,
        id: NodeId,
        address: Option<Address>,
    ) -> Result<Addresses, RemoteError> {
        match self.call(Call::SetMember(id, address)).await? {
            Answer::Members(members) => Ok(members),
            other => Err(self.failure(other)),
        }
    }

    async fn call(&self, call: Call) -> Result<Answer, RemoteError> {
        let _room = self.room.acquire().await;
        let mut frames = match self.take_idle() {
            Some(frames) => frames,
            None => {
                let sockets = look_up(&self.address).await.map_err(|reason| self.refused(reason))?;
                timeout(CONNECT_MAX, self.connect(&sockets))
                    .await
                    .unwrap_or_else(|late| Err(late.into()))
                    .map_err(|error| self.refused(error))?
            }
        };
        let answer = exchange(&mut frames, &call).await.map_err(|error| self.lost(error))?;
        self.idle.lock().expect("no holder panics").push((Instant::now(), frames));
        Ok(answer)
    }

    /// A connection that the node has not closed, and will not close soon.
    fn take_idle(&self) -> Option<Frames<Stream>> {
        let mut idle = self.idle.lock().expect("no holder panics");
        std::iter::from_fn(|| idle.pop()).find_map(|(used, mut frames)| {
            let is_open =
                std::pin::pin!(frames.0.next()).poll(&mut Context::from_waker(Waker::noop())).is_pending();
            (is_open && used.elapsed() < CLIENT_IDLE_MAX / 2).then_some(frames)
        })
    }

    async fn connect(&self, sockets: &[SocketAddr]) -> io::Result<Frames<Stream>> {
        let stream = TcpStream::connect(sockets).await?;
        stream.set_nodelay(true)?;
        Ok(handshake::call(stream, &self.address, &self.credentials, Greeting::Client).await?.0)
    }

    fn failure(&self, answer: Answer) -> RemoteError {
        match answer {
            Answer::Refused(reason) => self.refused(printable(reason)),
            Answer::Lost(reason) => self.lost(printable(reason)),
            Answer::Reply(_) | Answer::Members(_) => self.lost("the answer does not fit the request"),
        }
    }

    fn refused(&self, reason: impl fmt::Display) -> RemoteError {
        RemoteError::NotCarriedOut(format!("cannot ask the node at {}: {reason}", self.address))
    }

    fn lost(&self, reason: impl fmt::Display) -> RemoteError {
        RemoteError::OutcomeUnknown(format!("no reply from the node at {}: {reason}", self.address))
    }
}

impl<A> fmt::Debug for Remote<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Remote({})", self.address)
    }
}

async fn exchange(frames: &mut Frames<Stream>, call: &Call) -> Result<Answer, Fatal> {
    let (reader, writer) = frames;
    timeout(CLIENT_IDLE_MAX, writer.write(&[pack(call)])).await??;
    loop {
        let frame = reader.next_within(PACE.silence_max).await.ok_or("it is silent")??;
        let frame = frame.ok_or("it has closed the connection")?;
        if !frame.is_empty() {
            return Ok(unpack(&frame)?);
        }
    }
}
