//! The loop of one connection: reads commands, runs them in order, and writes the replies.

use std::io;
use std::pin::pin;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::clients::ClientEvent;
use super::reply::{Protocol, RedisReply};
use super::request::{RequestReader, SMALL_BYTES_MAX};
use super::session::{RedisSession, ReplySink};
use crate::driver::tokio_world::tls::Io;

/// Size of the read buffer, in bytes.
const READ_BYTES: usize = 16 << 10;
/// Size of that buffer until a read fills half of it, and again after [`IDLE_AFTER`]. Pools keep thousands of idle connections.
const IDLE_READ_BYTES: usize = 2 << 10;
/// A connection with larger buffers gives them back after this time without traffic.
const IDLE_AFTER: Duration = Duration::from_secs(1);
/// Replies are written once they have this many bytes.
const WRITE_BYTES: usize = 64 << 10;
/// Maximum time without progress while a reply is written, while a large request arrives, or before a client authenticates.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time for which a closing connection discards input. Unread input would make the kernel drop the last reply.
const LINGER_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of connections that send a request larger than [`SMALL_BYTES_MAX`] at the same time.
const LARGE_REQUESTS_MAX: usize = 64;
/// Maximum size of the requests that a client sends ahead while it reads no replies.
const BACKLOG_BYTES_MAX: usize = 256 << 20;
/// The same for all clients together.
const BACKLOGS_BYTES_MAX: usize = 512 << 20;

/// The memory that all connections share.
pub(super) struct ConnectionBudget {
    large_requests: Semaphore,
    backlog_bytes: Semaphore,
}

impl ConnectionBudget {
    /// A large request takes several MiB on its way to the disk, so a node with little memory admits fewer.
    pub fn new(memory: usize) -> ConnectionBudget {
        let large = (memory.saturating_sub(128 << 20) / (6 << 20)).clamp(4, LARGE_REQUESTS_MAX);
        let (large_requests, backlog_bytes) = (Semaphore::new(large), Semaphore::new(BACKLOGS_BYTES_MAX));
        ConnectionBudget { large_requests, backlog_bytes }
    }
}

/// The replies that a client has yet to get.
#[derive(Default)]
struct ClientOutput {
    bytes: BytesMut,
    /// Whether the connection ends after them.
    is_last: bool,
}

impl ReplySink for ClientOutput {
    fn add(&mut self, reply: RedisReply, protocol: Protocol) {
        if self.is_last {
            return;
        }
        self.is_last = reply.ends_connection();
        match self.is_last {
            true => tracing::info!(event = "client-disconnected", "disconnected a Redis client: {reply}"),
            false => reply.encode(protocol, &mut self.bytes),
        }
    }

    /// Redis only closes the connection. Client libraries subscribe again then, but end on an error.
    fn add_cause(&mut self, error: RedisReply, _: Protocol) {
        tracing::info!(event = "subscriber-disconnected", "disconnected a subscriber: {error}");
    }

    fn is_full(&self) -> bool {
        self.is_last || self.bytes.len() >= WRITE_BYTES
    }
}

/// Serves a client until it disconnects or the node stops.
pub(super) async fn serve(
    mut session: RedisSession,
    stream: impl Io + 'static,
    budget: &ConnectionBudget,
    shutdown: &CancellationToken,
) -> io::Result<()> {
    let (stream, mut writer) = tokio::io::split(stream);
    let (reader, mut output) = (RequestReader::default(), ClientOutput::default());
    let mut input = ClientInput {
        stream,
        reader,
        budget,
        large: None,
        backlog: None,
        received: 0,
        has_ended: false,
        has_grown: false,
    };
    // Each poll of a token locks it, so every connection has its own.
    let mut shutdown = pin!(shutdown.child_token().cancelled_owned());
    loop {
        let was_known = session.is_known();
        input.reader.is_known = was_known;
        // One command may authenticate the client, and so change the limit for the next.
        let mut requests = input.reader.by_ref().take(if was_known { usize::MAX } else { 1 });
        let has_more =
            session.run(&mut requests, &mut output).await || !was_known && !output.bytes.is_empty();
        session.take_messages(&mut output);
        session.counters.add(ClientEvent::ByteIn, std::mem::take(&mut input.received));
        session.counters.add(ClientEvent::ByteOut, output.bytes.len());
        input.send(&mut writer, &mut output.bytes).await?;
        if session.is_closing() || output.is_last {
            writer.shutdown().await?;
            let _ = timeout(LINGER_TIMEOUT, tokio::io::copy(&mut input.stream, &mut tokio::io::sink())).await;
            return Ok(());
        }
        if session.is_blocked() {
            // A client that has only closed its own direction still wants the reply to a `WAIT`. It gets no further item.
            let lingers = !session.waits_for_key();
            tokio::select! {
                biased;
                ended = input.until_end(lingers) => return ended,
                () = session.unblock(&mut output, &mut shutdown) => {}
            }
            if session.is_closing() {
                return Ok(());
            }
        } else if has_more {
            tokio::task::yield_now().await;
        } else if input.has_ended {
            return Ok(());
        } else {
            let can_shrink = input.has_grown && input.reader.buffered_bytes() == 0;
            tokio::select! {
                biased;
                received = input.receive() => received?,
                () = &mut shutdown => return Ok(()),
                () = session.wait_for_messages() => {}
                () = async { sleep(IDLE_AFTER).await }, if can_shrink => {
                    (input.reader.input, output, input.has_grown) = Default::default();
                }
            }
        }
    }
}

struct ClientInput<'a, S> {
    stream: ReadHalf<S>,
    reader: RequestReader,
    budget: &'a ConnectionBudget,
    large: Option<SemaphorePermit<'a>>,
    backlog: Option<SemaphorePermit<'a>>,
    /// Bytes that are not counted yet.
    received: usize,
    has_ended: bool,
    /// Whether the buffers of requests or replies may exceed [`IDLE_READ_BYTES`].
    has_grown: bool,
}

impl<S: Io> ClientInput<'_, S> {
    /// Waits for more bytes, when no complete command is left.
    async fn receive(&mut self) -> io::Result<()> {
        let is_large = self.reader.buffered_bytes() > SMALL_BYTES_MAX;
        if self.backlog.take().is_some() | (!is_large && self.large.take().is_some()) {
            // The memory goes back with its permit.
            self.reader.input = BytesMut::from(&self.reader.input[..]);
        }
        if is_large && self.large.is_none() {
            self.large = Some(self.budget.large_requests.acquire().await.expect("it is never closed"));
            self.reader.reserve_word(2 * READ_BYTES);
        }
        if is_large || !self.reader.is_known {
            timeout(PROGRESS_TIMEOUT, self.read()).await?
        } else {
            self.read().await
        }
    }

    async fn read(&mut self) -> io::Result<()> {
        self.reader.input.reserve(if self.has_grown { READ_BYTES } else { IDLE_READ_BYTES });
        let count = self.stream.read_buf(&mut self.reader.input).await?;
        self.received += count;
        self.has_grown |= self.reader.input.len() > IDLE_READ_BYTES / 2;
        self.has_ended = count == 0;
        Ok(())
    }

    /// Reads commands that cannot run yet. Waits forever at the limit, and at the end of the stream.
    async fn read_ahead(&mut self) -> io::Result<()> {
        let wanted = self.reader.input.len() + READ_BYTES;
        if self.has_ended || !self.reader.is_known || wanted > BACKLOG_BYTES_MAX {
            return std::future::pending().await;
        }
        let held = self.backlog.as_ref().map_or(SMALL_BYTES_MAX, |held| held.num_permits() + SMALL_BYTES_MAX);
        if wanted > held {
            let more = self
                .budget
                .backlog_bytes
                .acquire_many((wanted - held) as u32)
                .await
                .expect("it is never closed");
            match &mut self.backlog {
                Some(held) => held.merge(more),
                None => self.backlog = Some(more),
            }
        }
        self.read().await
    }

    /// Waits until the client has gone.
    async fn until_end(&mut self, lingers: bool) -> io::Result<()> {
        while !self.has_ended {
            self.read_ahead().await?;
        }
        if lingers {
            sleep(LINGER_TIMEOUT).await;
        }
        Ok(())
    }

    /// Writes all replies. It reads meanwhile, because some clients read only after they have sent a whole pipeline.
    async fn send(&mut self, writer: &mut WriteHalf<S>, output: &mut BytesMut) -> io::Result<()> {
        let (is_large, mut is_sent) = (output.len() > 2 * WRITE_BYTES, output.is_empty());
        self.has_grown |= output.len() > IDLE_READ_BYTES;
        while !is_sent {
            let write = async {
                if !output.is_empty() && writer.write_buf(output).await? == 0 {
                    return Err(io::Error::from(io::ErrorKind::WriteZero));
                }
                if output.is_empty() {
                    writer.flush().await?;
                }
                Ok(output.is_empty())
            };
            tokio::select! {
                biased;
                is_whole = write => is_sent = is_whole?,
                read = async { timeout(PROGRESS_TIMEOUT, self.read_ahead()).await } => read??,
            }
        }
        if is_large {
            *output = BytesMut::new();
        }
        Ok(())
    }
}
