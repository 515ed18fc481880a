//! An established connection: a reader and a writer. An empty frame is a keepalive. A frame that is too long or
//! invalid ends the connection.
//!
//! A layer above, such as the store's link layer, may probe the connection and end it. The fixed limits are then much longer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Notify, Semaphore};
use tokio::time::timeout;

use super::counters::PeerCounter;
use super::dialect::Dialect;
use super::frames::{FrameReader, FrameWriter, Frames};
use super::registry::{Peer, WriterAction};
use super::state::{Inbound, Transport};
use crate::NodeId;

/// Maximum number of bytes per connection that wait for the loop. Beyond it the connection is not read, and
/// TCP slows down the peer.
pub const INBOUND_BYTES_MAX: usize = 1 << 20;

/// How many times longer the fixed limits are while the link layer watches a connection.
const WATCHED_PATIENCE: u32 = 60;

/// Whether the link layer of the peer has sent a frame.
#[derive(Default)]
struct Watched(AtomicBool);

impl Watched {
    fn extended(&self, limit: Duration) -> Duration {
        if self.0.load(Ordering::Relaxed) { limit * WATCHED_PATIENCE } else { limit }
    }
}

/// An authenticated connection.
pub struct Connection<T> {
    /// Its two halves.
    pub frames: Frames<T>,
    /// The node at its other end.
    pub peer: Peer,
    /// Changes each frame before it is written, for example to compress it.
    pub prepare: Box<Preparation>,
}

type Preparation = dyn Fn(&mut Bytes) + Send + Sync;

/// The reason why a reader or a writer ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ConnectionEnd {
    /// Everything was sent.
    Finished,
    /// The connection broke.
    Broken,
    /// The peer sent nothing, or accepted nothing, for too long.
    TimedOut,
    /// The peer sent an invalid frame.
    Malformed,
}

/// Transfers frames until the connection ends. Calls `ended` with its number, at least once.
pub(super) async fn transfer<D: Dialect>(
    shared: &Transport<D>,
    connection: Connection<impl AsyncRead + AsyncWrite>,
    dialed_by_me: bool,
    ended: impl Fn(u64),
) {
    let Connection { frames: (reader, writer), peer, prepare } = connection;
    let now = std::time::Instant::now();
    let registered = shared.registry().register(&shared.id, &peer, dialed_by_me, now);
    let (serial, wake) = (registered.serial, registered.wake);
    shared.counters.one(if dialed_by_me { PeerCounter::Dialed } else { PeerCounter::Accepted });
    tracing::info!(node = %shared.id, peer = %peer.id, address = %peer.address, dialed_by_me,
        event = "peer-connected", "connected");

    let watched = Watched::default();
    let end = {
        let reader = read(shared, reader, &peer.id, &watched);
        let writer = write(shared, writer, &*prepare, &peer, serial, &wake, &watched);
        tokio::pin!(reader, writer);
        tokio::select! {
            biased;
            () = registered.end.notified() => ConnectionEnd::TimedOut,
            end = &mut reader => {
                ended(serial);
                wake.notify_one();
                if end == ConnectionEnd::Finished {
                    // Give the writer time to send the remaining frames. They may be lost, like any frame.
                    let _ = timeout(shared.pace.finish_timeout, writer).await;
                }
                end
            }
            end = &mut writer => match end {
                ConnectionEnd::Finished => timeout(shared.pace.finish_timeout, reader).await.unwrap_or(ConnectionEnd::Finished),
                end => end,
            },
        }
    };
    ended(serial);
    count_end(shared, &peer.id, end);
    if watched.0.into_inner() && !shared.registry().is_connected(&peer.id) {
        // Without this hint, the link layer notices the silence.
        shared.hint(peer.id, D::close_frame());
    }
}

fn count_end<D: Dialect>(shared: &Transport<D>, peer: &NodeId, end: ConnectionEnd) {
    shared.counters.one(PeerCounter::Closed);
    match end {
        ConnectionEnd::Finished | ConnectionEnd::Broken => {}
        ConnectionEnd::TimedOut => shared.counters.one(PeerCounter::TimedOut),
        ConnectionEnd::Malformed => {
            if shared.counters.first(PeerCounter::Malformed) {
                tracing::warn!(node = %shared.id, %peer, event = "peer-malformed",
                    "closed a connection because the peer sent an invalid frame");
            }
        }
    }
    tracing::info!(node = %shared.id, %peer, event = "peer-disconnected", ?end, "disconnected");
}

async fn read<D: Dialect>(
    shared: &Transport<D>,
    mut frames: FrameReader<impl AsyncRead + Unpin>,
    peer: &NodeId,
    watched: &Watched,
) -> ConnectionEnd {
    let budget = Arc::new(Semaphore::new(INBOUND_BYTES_MAX));
    loop {
        let frame = match frames.next_within(watched.extended(shared.pace.silence_max)).await {
            None => return ConnectionEnd::TimedOut,
            Some(Ok(None)) => return ConnectionEnd::Finished,
            Some(Ok(Some(frame))) if frame.is_empty() => continue,
            Some(Ok(Some(frame))) => frame,
            Some(Err(error)) if error.kind() == std::io::ErrorKind::InvalidData => {
                return ConnectionEnd::Malformed;
            }
            Some(Err(_)) => return ConnectionEnd::Broken,
        };
        if !D::is_valid(&frame) {
            return ConnectionEnd::Malformed;
        }
        watched.0.fetch_or(D::is_watching(&frame), Ordering::Relaxed);
        let bytes = u32::try_from(frame.len()).expect("a frame is small");
        let room = budget
            .clone()
            .acquire_many_owned(bytes.min(INBOUND_BYTES_MAX as u32))
            .await
            .expect("the budget is never closed");
        shared.counters.one(PeerCounter::FramesIn);
        shared.counters.add(PeerCounter::BytesIn, u64::from(bytes));
        // Ignores an error: the loop may have ended while the writer still sends its last frames.
        let _ = shared.inbound.send(Inbound { from: peer.clone(), frame, _room: Some(room) }).await;
    }
}

async fn write<D: Dialect>(
    shared: &Transport<D>,
    mut frames: FrameWriter<impl AsyncWrite + Unpin>,
    prepare: &Preparation,
    peer: &Peer,
    serial: u64,
    wake: &Notify,
    watched: &Watched,
) -> ConnectionEnd {
    loop {
        let next = shared.registry().next(&peer.id, serial);
        let batch = match next {
            WriterAction::Write(mut batch) => {
                batch.iter_mut().for_each(prepare);
                batch
            }
            WriterAction::Wait => {
                match timeout(watched.extended(shared.pace.keepalive_interval), wake.notified()).await {
                    Ok(()) => continue,
                    Err(_) => vec![Bytes::new()],
                }
            }
            WriterAction::Finish => {
                return match timeout(shared.pace.write_timeout, frames.close()).await {
                    Ok(Ok(())) => ConnectionEnd::Finished,
                    Ok(Err(_)) => ConnectionEnd::Broken,
                    Err(_) => ConnectionEnd::TimedOut,
                };
            }
        };
        shared
            .counters
            .add(PeerCounter::FramesOut, batch.iter().filter(|frame| !frame.is_empty()).count() as u64);
        shared.counters.add(PeerCounter::BytesOut, batch.iter().map(|frame| frame.len() as u64).sum());
        match timeout(watched.extended(shared.pace.write_timeout), frames.write(&batch)).await {
            Ok(Ok(())) => {}
            Ok(Err(_)) => return ConnectionEnd::Broken,
            Err(_) => return ConnectionEnd::TimedOut,
        }
    }
}
