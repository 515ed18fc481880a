//! The frames that wait for one peer. Each lane has a limit, beyond which new frames are dropped.

use std::collections::VecDeque;
use std::marker::PhantomData;

use bytes::Bytes;

use super::dialect::{Dialect, LaneLimit};

/// A batch ends at this size, so that control frames do not wait long.
pub const BATCH_BYTES_MAX: usize = 128 << 10;

/// The queued frames for one peer.
#[derive(Debug)]
pub struct Queue<D>(Vec<Lane>, PhantomData<D>);

impl<D: Dialect> Default for Queue<D> {
    fn default() -> Self {
        Queue(D::LANES.iter().map(|_| Lane::default()).collect(), PhantomData)
    }
}

#[derive(Debug, Default)]
struct Lane {
    frames: VecDeque<Bytes>,
    bytes: usize,
}

impl Lane {
    fn push(&mut self, frame: Bytes, limit: LaneLimit) -> bool {
        let fits = self.frames.len() < limit.frames && self.bytes + frame.len() <= limit.bytes;
        if fits {
            self.bytes += frame.len();
            self.frames.push_back(frame);
        }
        fits
    }

    fn pop(&mut self) -> Option<Bytes> {
        let frame = self.frames.pop_front()?;
        self.bytes -= frame.len();
        Some(frame)
    }
}

impl<D: Dialect> Queue<D> {
    /// Adds a frame. Returns `false` if the queue for its kind is full.
    pub fn push(&mut self, frame: Bytes) -> bool {
        let lane = D::lane(&frame);
        self.0[lane].push(frame, D::LANES[lane])
    }

    /// Removes and returns the most urgent frame.
    pub(crate) fn pop(&mut self) -> Option<Bytes> {
        self.0.iter_mut().find_map(Lane::pop)
    }

    /// Removes and returns the next frames to write.
    pub fn next_batch(&mut self) -> Vec<Bytes> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while bytes < BATCH_BYTES_MAX
            && let Some(frame) = self.pop()
        {
            bytes += frame.len();
            batch.push(frame);
        }
        batch
    }

    /// Whether the queue is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn len(&self) -> usize {
        self.0.iter().map(|lane| lane.frames.len()).sum()
    }

    /// Drops all frames and returns their number.
    pub fn clear(&mut self) -> usize {
        let count = self.len();
        *self = Queue::default();
        count
    }
}
