//! The loop of one connection: reads commands, runs them in order, and writes the replies.

use std::io;
use std::pin::pin;
use std::time::Duration;

use bytes::{BufMut, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::activity::ClientBuffers;
use super::clients::ClientEvent;
use super::reply::{Protocol, RedisReply};
use super::request::RequestReader;
use super::session::{RedisSession, ReplySink};
use crate::driver::tokio_world::tls::Io;
use crate::store::{ByteBudget, HeldBytes, UNCOUNTED_BYTES_MAX};

/// Size of the read buffer, in bytes.
const READ_BYTES: usize = 16 << 10;
/// Size of that buffer until a read fills half of it, and again after [`IDLE_AFTER`]. Pools keep thousands of idle connections.
const IDLE_READ_BYTES: usize = 2 << 10;
/// A connection with larger buffers gives them back after this time without traffic.
const IDLE_AFTER: Duration = Duration::from_secs(1);
/// Replies are written once they have this many bytes.
const WRITE_BYTES: usize = 64 << 10;
/// A subscriber gets about this many bytes of messages at a time. The others stay in its inbox, which shares them.
const MESSAGES_BYTES: usize = 32 << 10;
/// Maximum time without progress while a reply is written, while a large request arrives, or before a client authenticates.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time for which a closing connection discards input. Unread input would make the kernel drop the last reply.
const LINGER_TIMEOUT: Duration = Duration::from_secs(2);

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
            false => {
                // A buffer that doubles would take up to three times the size of a large reply.
                self.bytes.reserve(reply.size());
                reply.encode(protocol, &mut self.bytes);
            }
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
    shutdown: &CancellationToken,
) -> io::Result<()> {
    let (stream, mut writer) = tokio::io::split(stream);
    let (reader, mut output) = (RequestReader::default(), ClientOutput::default());
    let mut input = ClientInput {
        stream,
        reader,
        held: session.hold_bytes(),
        received: 0,
        has_ended: false,
        has_grown: false,
    };
    let own = session.hold_bytes();
    // Each poll of a token locks it, so every connection has its own.
    let mut shutdown = pin!(shutdown.child_token().cancelled_owned());
    loop {
        show_buffers(&session, &input.reader, &output.bytes);
        let was_known = session.is_known();
        input.reader.is_known = was_known;
        // One command may authenticate the client, and so change the limit for the next.
        let mut requests = input.reader.by_ref().take(if was_known { usize::MAX } else { 1 });
        let has_more =
            session.run(&mut requests, &mut output).await || !was_known && !output.bytes.is_empty();
        input.release();
        session.reserve_for_messages(MESSAGES_BYTES).await;
        session.take_messages(&mut output, MESSAGES_BYTES);
        session.counters.add(ClientEvent::ByteIn, std::mem::take(&mut input.received));
        session.counters.add(ClientEvent::ByteOut, output.bytes.len());
        session.room().settle(output.bytes.len());
        show_buffers(&session, &input.reader, &output.bytes);
        input.send(&mut writer, &mut output.bytes, own.budget()).await?;
        show_buffers(&session, &input.reader, &output.bytes);
        session.room().settle(0);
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
                error = in_the_way(own.budget()), if own.has_pass() => return Err(error),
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
                error = in_the_way(own.budget()), if own.has_pass() => return Err(error),
                () = async { sleep(IDLE_AFTER).await }, if can_shrink => {
                    (input.reader.input, output, input.has_grown) = Default::default();
                }
            }
        }
    }
}

/// Lets `CLIENT LIST` see the present sizes.
fn show_buffers(session: &RedisSession, reader: &RequestReader, output: &BytesMut) {
    session.counters.activity().buffers = ClientBuffers {
        input: reader.input.len(),
        input_free: reader.input.capacity() - reader.input.len(),
        arguments: reader.buffered_bytes() - reader.input.len(),
        output: output.len(),
        output_free: output.capacity() - output.len(),
    };
}

/// Waits until other clients have lacked memory during [`PROGRESS_TIMEOUT`]. A client that holds some and has made no progress
/// is then disconnected.
async fn in_the_way(budget: &ByteBudget) -> io::Error {
    while !budget.is_short_during(sleep(PROGRESS_TIMEOUT)).await {}
    let text = "it made no progress for 30 s while other clients lacked memory";
    tracing::info!(event = "client-disconnected", "disconnected a Redis client: {text}");
    io::Error::new(io::ErrorKind::TimedOut, text)
}

struct ClientInput<S> {
    stream: ReadHalf<S>,
    reader: RequestReader,
    /// Covers the buffer of `reader`, which the running commands share.
    held: HeldBytes,
    /// Bytes that are not counted yet.
    received: usize,
    has_ended: bool,
    /// Whether the buffers of requests or replies may exceed [`IDLE_READ_BYTES`].
    has_grown: bool,
}

impl<S: Io> ClientInput<S> {
    /// Frees the bytes of the commands that have run. That takes a copy of the rest, so it waits until half is unused.
    fn release(&mut self) {
        let (needed, held) = (self.reader.needed_bytes(), self.held.bytes());
        if held > UNCOUNTED_BYTES_MAX && needed <= held / 2 {
            self.reader.input = BytesMut::from(&self.reader.input[..]);
            self.held.set(needed);
        }
    }

    /// The size that `held` needs before the next read.
    fn wanted_bytes(&self) -> usize {
        self.held.bytes().max(self.reader.needed_bytes() + READ_BYTES)
    }

    /// Waits for more bytes, when no complete command is left.
    async fn receive(&mut self) -> io::Result<()> {
        let wanted = self.wanted_bytes();
        // A stranger has a low limit, and must not get the pass.
        if self.reader.is_known && !self.held.try_resize(wanted) {
            Box::pin(self.held.resize(wanted)).await;
        }
        if self.reader.needed_bytes() > UNCOUNTED_BYTES_MAX || !self.reader.is_known {
            timeout(PROGRESS_TIMEOUT, self.read()).await?
        } else {
            self.read().await
        }
    }

    /// Reads no more than `held` covers.
    async fn read(&mut self) -> io::Result<()> {
        let lacking = self.reader.lacking_bytes();
        let spare = self.held.bytes().max(UNCOUNTED_BYTES_MAX).saturating_sub(self.reader.needed_bytes());
        let covered = lacking + spare.max(READ_BYTES);
        let input = &mut self.reader.input;
        // A buffer that doubles would take four times the size of a large string.
        input.reserve(lacking + if self.has_grown { READ_BYTES } else { IDLE_READ_BYTES });
        let count = self.stream.read_buf(&mut input.limit(covered)).await?;
        self.received += count;
        self.has_grown |= self.reader.input.len() > IDLE_READ_BYTES / 2;
        self.has_ended = count == 0;
        Ok(())
    }

    /// Reads commands that cannot run yet. Waits forever at the limit, and at the end of the stream.
    async fn read_ahead(&mut self, may_take_pass: bool) -> io::Result<()> {
        let wanted = self.wanted_bytes();
        let is_at_limit = self.reader.needed_bytes() + READ_BYTES > self.held.budget().pipeline_bytes_max();
        if self.has_ended || !self.reader.is_known || is_at_limit {
            return std::future::pending().await;
        }
        match may_take_pass {
            true => Box::pin(self.held.resize(wanted)).await,
            false => Box::pin(self.held.resize_without_pass(wanted)).await,
        }
        self.read().await
    }

    /// Waits until the client has gone.
    async fn until_end(&mut self, lingers: bool) -> io::Result<()> {
        while !self.has_ended {
            self.read_ahead(false).await?;
        }
        if lingers {
            sleep(LINGER_TIMEOUT).await;
        }
        Ok(())
    }

    /// Writes all replies. It reads meanwhile, because some clients read only after they have sent a whole pipeline.
    async fn send(
        &mut self,
        writer: &mut WriteHalf<S>,
        output: &mut BytesMut,
        budget: &ByteBudget,
    ) -> io::Result<()> {
        let (is_large, mut is_sent) = (output.len() > 2 * WRITE_BYTES, output.is_empty());
        self.has_grown |= output.len() > IDLE_READ_BYTES;
        // Requests do not count as progress here: a client could send them for ever, and read nothing.
        let is_counted = output.len() > UNCOUNTED_BYTES_MAX;
        let watch = || async { Box::pin(in_the_way(budget)).await };
        let mut stalled = pin!(watch());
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
                is_whole = write => {
                    is_sent = is_whole?;
                    stalled.set(watch());
                }
                error = &mut stalled, if is_counted || self.held.bytes() > UNCOUNTED_BYTES_MAX => return Err(error),
                read = async { timeout(PROGRESS_TIMEOUT, self.read_ahead(true)).await } => read??,
            }
        }
        if is_large {
            *output = BytesMut::new();
        }
        Ok(())
    }
}
