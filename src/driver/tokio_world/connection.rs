//! An established connection: a reader and a writer. An empty frame is a keepalive. A frame that is too long or
//! invalid ends the connection.
//!
//! Once the link layers of both nodes talk, they probe the connection and end it. The fixed limits are for earlier releases.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{Notify, Semaphore};
use tokio::time::timeout;

use super::authentication::Hello;
use super::counters::PeerCounter;
use super::frames::{FrameReader, FrameWriter};
use super::peer_context::{ConnectionPermit, Inbound, PeerContext};
use super::registry::WriterAction;
use crate::model::NodeId;
use crate::protocol::link::{LinkFrame, close_frame};
use crate::protocol::wire::codec;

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

/// The two halves of an upgraded connection.
pub type Frames = (FrameReader, FrameWriter);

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

/// Transfers frames until the connection ends.
pub async fn serve(
    shared: Arc<PeerContext>,
    (reader, writer): Frames,
    peer: Hello,
    dialed_by_me: bool,
    room: ConnectionPermit,
) {
    let now = std::time::Instant::now();
    let registered = shared.registry().register(&shared.me.id, &peer, dialed_by_me, now);
    let (serial, wake) = (registered.serial, registered.wake);
    shared.counters.one(if dialed_by_me { PeerCounter::Dialed } else { PeerCounter::Accepted });
    tracing::info!(node = %shared.me.id, peer = %peer.id, address = %peer.address, dialed_by_me,
        event = "peer-connected", "connected");

    let watched = Watched::default();
    let end = {
        let reader = read(&shared, reader, &peer.id, &watched);
        let writer = write(&shared, writer, &peer, serial, &wake, &watched);
        tokio::pin!(reader, writer);
        tokio::select! {
            biased;
            () = registered.end.notified() => ConnectionEnd::TimedOut,
            end = &mut reader => {
                shared.ended(&peer.id, serial);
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
    shared.ended(&peer.id, serial);
    count_end(&shared, &peer.id, end);
    drop(room);
    if watched.0.into_inner() && !shared.registry().is_connected(&peer.id) {
        let room = Arc::new(Semaphore::new(1)).try_acquire_owned().expect("it is new");
        // Without this hint, the link layer notices the silence.
        let _ = shared.inbound.try_send(Inbound { from: peer.id, frame: close_frame(), room });
    }
}

fn count_end(shared: &PeerContext, peer: &NodeId, end: ConnectionEnd) {
    shared.counters.one(PeerCounter::Closed);
    match end {
        ConnectionEnd::Finished | ConnectionEnd::Broken => {}
        ConnectionEnd::TimedOut => shared.counters.one(PeerCounter::TimedOut),
        ConnectionEnd::Malformed => {
            if shared.counters.first(PeerCounter::Malformed) {
                tracing::warn!(node = %shared.me.id, %peer, event = "peer-malformed",
                    "closed a connection because the peer sent an invalid frame");
            }
        }
    }
    tracing::info!(node = %shared.me.id, %peer, event = "peer-disconnected", ?end, "disconnected");
}

async fn read(
    shared: &PeerContext,
    mut frames: FrameReader,
    peer: &NodeId,
    watched: &Watched,
) -> ConnectionEnd {
    let budget = Arc::new(Semaphore::new(INBOUND_BYTES_MAX));
    loop {
        let frame = match timeout(watched.extended(shared.pace.silence_max), frames.next()).await {
            Err(_) => return ConnectionEnd::TimedOut,
            Ok(Ok(None)) => return ConnectionEnd::Finished,
            Ok(Ok(Some(frame))) if frame.is_empty() => continue,
            Ok(Ok(Some(frame))) => frame,
            Ok(Err(error)) if error.kind() == std::io::ErrorKind::InvalidData => {
                return ConnectionEnd::Malformed;
            }
            Ok(Err(_)) => return ConnectionEnd::Broken,
        };
        if !codec::is_frame(&frame) {
            return ConnectionEnd::Malformed;
        }
        watched.0.fetch_or(LinkFrame::of(&frame).is_some(), Ordering::Relaxed);
        let bytes = u32::try_from(frame.len()).expect("a frame is small");
        let room = budget.clone().acquire_many_owned(bytes).await.expect("the budget is never closed");
        shared.counters.one(PeerCounter::FramesIn);
        shared.counters.add(PeerCounter::BytesIn, u64::from(bytes));
        // Ignores an error: the loop may have ended while the writer still sends its last frames.
        let _ = shared.inbound.send(Inbound { from: peer.clone(), frame, room }).await;
    }
}

async fn write(
    shared: &PeerContext,
    mut frames: FrameWriter,
    peer: &Hello,
    serial: u64,
    wake: &Notify,
    watched: &Watched,
) -> ConnectionEnd {
    let knows_links = shared.registry().release(&peer.id).is_some_and(|release| release.links);
    loop {
        let next = shared.registry().next(&peer.id, serial);
        let batch = match next {
            WriterAction::Write(mut batch) => {
                // For an earlier release, such a frame becomes a keepalive.
                batch
                    .iter_mut()
                    .filter(|frame| !knows_links && LinkFrame::of(frame).is_some())
                    .for_each(Bytes::clear);
                compressed(shared, batch)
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

/// Compresses frames on the I/O threads, so that the loop has no extra work. The steps of streams are always compressed: a third
/// of a small entry is metadata, which hardly differs from that of its neighbours.
fn compressed(shared: &PeerContext, mut batch: Vec<Bytes>) -> Vec<Bytes> {
    let is_worth_it = |frame: &Bytes| {
        codec::role(frame) == codec::FrameRole::Step || LinkFrame::of(frame) == Some(LinkFrame::Compressible)
    };
    for frame in
        batch.iter_mut().filter(|frame| shared.me.compresses && !frame.is_empty() || is_worth_it(frame))
    {
        let smaller = codec::compressed(frame);
        shared.counters.add(PeerCounter::BytesSpared, (frame.len() - smaller.len()) as u64);
        *frame = smaller;
    }
    batch
}
