//! The network and the clock, as the loop sees them.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;

use crate::{Address, Instant, NodeId, Now};

/// Sends and receives frames between nodes.
///
/// Sending never waits and never fails. A frame that cannot be sent is lost.
#[async_trait]
pub trait Network: Send {
    /// Sends a frame, or drops it.
    fn send(&mut self, to: &Address, frame: Bytes);

    /// Waits for the next frame. Returns it with the id of its sender, or `None` if the network has ended.
    ///
    /// This function is cancel safe: cancelling it loses no frame.
    async fn recv(&mut self) -> Option<(NodeId, Bytes)>;

    /// Returns a frame that has already arrived.
    fn try_recv(&mut self) -> Option<(NodeId, Bytes)>;
}

/// Reads the time and waits.
#[async_trait]
pub trait Clock: Send + Sync {
    /// Returns the current time.
    fn now(&self) -> Now;

    /// Waits until `deadline`, or a little longer. `None` waits forever.
    async fn sleep_until(&self, deadline: Option<Instant>);

    /// Waits for `duration`, the time that a simulated disk needs to persist a turn. A real disk has already blocked
    /// until the data was durable, so its `duration` is zero unless a flush is late.
    async fn wait(&self, duration: Duration);
}
