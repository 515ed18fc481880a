//! A network over TCP, with one connection for each direction between two nodes.
//!
//! A frame is its length in four bytes, big-endian, and its content. The first frame of a connection is the greeting
//! `reknit-actor/1 SENDER RECEIVER`.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader, BufWriter};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};

use crate::{Address, MESSAGE_BYTES_MAX, Network, NodeId};

const PROTOCOL: &str = "reknit-actor/1";
const GREETING_BYTES_MAX: usize = 256;
/// Maximum number of frames that wait for one peer, and for the loop. Further frames for a peer are lost.
const QUEUE_MAX: usize = 1024;
/// Maximum number of connections that have not greeted yet. Further ones are closed.
const STRANGERS_MAX: usize = 64;
/// Maximum time to connect, to greet, and to write one frame.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// The pause after a failed attempt to connect or accept.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The addresses of all nodes.
pub(crate) type Members = Arc<BTreeMap<NodeId, Address>>;
type Inbox = mpsc::Sender<(NodeId, Bytes)>;

pub(crate) struct TcpNetwork {
    queues: BTreeMap<Address, mpsc::Sender<Bytes>>,
    received: mpsc::Receiver<(NodeId, Bytes)>,
}

impl TcpNetwork {
    /// Starts the tasks that accept and dial. They end with `tasks`.
    pub fn start(
        id: &NodeId,
        members: &Members,
        listener: TcpListener,
        tasks: &mut JoinSet<()>,
    ) -> TcpNetwork {
        let (inbox, received) = mpsc::channel(QUEUE_MAX);
        tasks.spawn(accept(listener, id.clone(), members.clone(), inbox));
        let mut queues = BTreeMap::new();
        for (peer, address) in members.iter() {
            let (queue, frames) = mpsc::channel(QUEUE_MAX);
            tasks.spawn(dial(address.clone(), format!("{PROTOCOL} {id} {peer}"), frames));
            queues.insert(address.clone(), queue);
        }
        TcpNetwork { queues, received }
    }
}

#[async_trait]
impl Network for TcpNetwork {
    fn send(&mut self, to: &Address, frame: Bytes) {
        if self.queues.get(to).is_none_or(|queue| queue.try_send(frame).is_err()) {
            tracing::debug!(%to, event = "frame-dropped", "the queue for this peer is full");
        }
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.received.recv().await
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.received.try_recv().ok()
    }
}

/// Accepts connections. A new connection of a peer replaces its old one.
async fn accept(listener: TcpListener, id: NodeId, members: Members, inbox: Inbox) {
    let (mut strangers, mut readers) = (JoinSet::new(), JoinSet::new());
    let mut current: BTreeMap<NodeId, AbortHandle> = BTreeMap::new();
    loop {
        tokio::select! {
            biased;
            Some(_) = readers.join_next() => {}
            Some(Ok(greeted)) = strangers.join_next() => match greeted {
                Ok((from, stream)) => {
                    let reader = readers.spawn(receive(stream, NodeId::clone(&from), inbox.clone()));
                    current.insert(from, reader).inspect(AbortHandle::abort);
                }
                Err(error) => tracing::warn!(node = %id, event = "connection-refused", "{error}"),
            },
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) if strangers.len() < STRANGERS_MAX => {
                    strangers.spawn(greeting(BufReader::new(stream), id.clone(), members.clone()));
                }
                Ok(_) => {}
                Err(_) => sleep(RETRY_AFTER).await,
            },
        }
    }
}

/// Reads the greeting of a connection. Returns the peer that has sent it.
async fn greeting(
    mut stream: BufReader<TcpStream>,
    id: NodeId,
    members: Members,
) -> io::Result<(NodeId, BufReader<TcpStream>)> {
    let greeting = timeout(WAIT_MAX, read_frame(&mut stream, GREETING_BYTES_MAX)).await??;
    match members.keys().find(|peer| greeting == format!("{PROTOCOL} {peer} {id}")) {
        Some(peer) => Ok((peer.clone(), stream)),
        None => Err(io::Error::other(format!("{greeting:?} is no greeting of a member to node {id}"))),
    }
}

async fn receive(mut stream: BufReader<TcpStream>, from: NodeId, inbox: Inbox) {
    while let Ok(frame) = read_frame(&mut stream, MESSAGE_BYTES_MAX).await {
        if inbox.send((from.clone(), frame)).await.is_err() {
            return;
        }
    }
}

async fn read_frame(stream: &mut BufReader<TcpStream>, bytes_max: usize) -> io::Result<Bytes> {
    let length = stream.read_u32().await? as usize;
    if length > bytes_max {
        return Err(io::Error::other(format!("a frame has {length} bytes, but the limit is {bytes_max}")));
    }
    let mut frame = vec![0; length];
    stream.read_exact(&mut frame).await?;
    Ok(frame.into())
}

/// Sends frames to one peer. Connects when there is a frame to send.
async fn dial(address: Address, greeting: String, mut frames: mpsc::Receiver<Bytes>) {
    let mut is_logged = false;
    while let Some(first) = frames.recv().await {
        match timeout(WAIT_MAX, TcpStream::connect(address.as_str()))
            .await
            .unwrap_or_else(|late| Err(late.into()))
        {
            Ok(stream) => {
                is_logged = false;
                if let Err(error) = send(stream, &greeting, first, &mut frames).await {
                    tracing::info!(%address, event = "connection-lost", "{error}");
                }
            }
            Err(error) => {
                if !std::mem::replace(&mut is_logged, true) {
                    tracing::warn!(%address, event = "peer-unreachable", "cannot connect: {error}");
                }
                while frames.try_recv().is_ok() {}
            }
        }
        sleep(RETRY_AFTER).await;
    }
}

async fn send(
    stream: TcpStream,
    greeting: &str,
    first: Bytes,
    frames: &mut mpsc::Receiver<Bytes>,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut stream = BufWriter::new(stream);
    write_frame(&mut stream, greeting.as_bytes(), false).await?;
    let mut next = Some(first);
    while let Some(frame) = next {
        timeout(WAIT_MAX, write_frame(&mut stream, &frame, frames.is_empty())).await??;
        next = tokio::select! {
            biased;
            // The peer never writes, so a read ends only when the connection does.
            _ = stream.read_u8() => return Err(io::Error::other("the peer has closed the connection")),
            next = frames.recv() => next,
        };
    }
    Ok(())
}

async fn write_frame(stream: &mut BufWriter<TcpStream>, frame: &[u8], flushes: bool) -> io::Result<()> {
    stream.write_u32(frame.len() as u32).await?;
    stream.write_all(frame).await?;
    if flushes { stream.flush().await } else { Ok(()) }
}
