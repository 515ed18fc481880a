//! The frames that wait for one peer. The control frames of the node come first, then those of its partitions, then data
//! frames. Each kind has a limit, beyond which new frames are dropped.

use std::collections::VecDeque;

use bytes::Bytes;

use crate::protocol::wire::codec;

/// Maximum number of control frames that wait for a peer.
pub const CONTROL_FRAMES_MAX: usize = 1024;
/// Maximum number of bytes of control frames. This is enough for several complete member tables.
pub const CONTROL_BYTES_MAX: usize = 8 << 20;
/// Maximum number of control frames of partitions: 16 for each one, because all of them start at the same moment.
const PARTITION_FRAMES_MAX: usize = 16 * crate::model::placement::PARTITIONS_MAX;
/// Maximum number of data frames that wait for a peer. It equals the maximum number of unconfirmed entries that are
/// pushed to a peer.
pub const DATA_FRAMES_MAX: usize = 8192;
/// Maximum number of bytes of data frames. This is enough for all unconfirmed pushes to a peer and one step of a
/// stream.
pub const DATA_BYTES_MAX: usize = 16 << 20;
/// A batch ends at this size, so that control frames do not wait long.
pub const BATCH_BYTES_MAX: usize = 128 << 10;

/// The queued frames for one peer.
#[derive(Debug, Default)]
pub struct Queue {
    control: Lane,
    partitions: Lane,
    data: Lane,
}

#[derive(Debug, Default)]
struct Lane {
    frames: VecDeque<Bytes>,
    bytes: usize,
}

impl Lane {
    fn push(&mut self, frame: Bytes, frames_max: usize, bytes_max: usize) -> bool {
        let fits = self.frames.len() < frames_max && self.bytes + frame.len() <= bytes_max;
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

impl Queue {
    /// Adds a frame. Returns `false` if the queue for its kind is full.
    pub fn push(&mut self, frame: Bytes) -> bool {
        match codec::is_data(&frame) {
            true => self.data.push(frame, DATA_FRAMES_MAX, DATA_BYTES_MAX),
            false if codec::is_of_partition(&frame) => {
                self.partitions.push(frame, PARTITION_FRAMES_MAX, CONTROL_BYTES_MAX)
            }
            false => self.control.push(frame, CONTROL_FRAMES_MAX, CONTROL_BYTES_MAX),
        }
    }

    /// Removes and returns the next frames to write.
    pub fn next_batch(&mut self) -> Vec<Bytes> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while bytes < BATCH_BYTES_MAX
            && let Some(frame) =
                self.control.pop().or_else(|| self.partitions.pop()).or_else(|| self.data.pop())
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
        self.control.frames.len() + self.partitions.frames.len() + self.data.frames.len()
    }

    /// Drops all frames and returns their number.
    pub fn clear(&mut self) -> usize {
        let count = self.len();
        *self = Queue::default();
        count
    }
}

#[cfg(test)]
#[path = "queue_tests.rs"]
mod tests;
