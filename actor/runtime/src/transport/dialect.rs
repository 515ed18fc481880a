//! The facts about a protocol's frames that its connections need.

use std::time::Duration;

use bytes::Bytes;

/// The most that waits for one peer in one lane.
#[derive(Clone, Copy, Debug)]
pub struct LaneLimit {
    /// The number of frames.
    pub frames: usize,
    /// Their size together.
    pub bytes: usize,
}

/// The frames of one protocol. An empty frame is a keepalive in all of them.
pub trait Dialect: Default + Send + Sync + 'static {
    /// The lanes of each queue, the most urgent one first.
    const LANES: &[LaneLimit];
    /// If set, frames wait for the next attempt to connect, which begins within this time. Otherwise they are dropped
    /// during a backoff.
    const RETRY_WAIT_MAX: Option<Duration> = None;

    /// Whether a received frame is well-formed. Any other one ends its connection.
    fn is_valid(frame: &Bytes) -> bool;

    /// The position of a frame's lane in [`Dialect::LANES`].
    fn lane(_frame: &Bytes) -> usize {
        0
    }

    /// Whether a frame for `ID@HOST:PORT` may also go to another node at that address.
    fn is_public(_frame: &Bytes) -> bool {
        false
    }

    /// Whether a frame shows that a layer above probes the connection, and ends it if necessary.
    fn is_watching(_frame: &Bytes) -> bool {
        false
    }

    /// Whether that layer ends the connection with this frame.
    fn is_close(_frame: &Bytes) -> bool {
        false
    }

    /// The frame that tells that layer of the end of a connection.
    fn close_frame() -> Bytes {
        Bytes::new()
    }
}
