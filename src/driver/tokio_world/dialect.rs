//! The store's frames, as its connections see them. The control frames of the node come first, then those of its
//! partitions, then data frames.

use bytes::Bytes;
use reknit_actor::parts::transport::{self, Dialect, LaneLimit};
use tokio_util::codec::LengthDelimitedCodec;

use crate::protocol::link::{LinkFrame, close_frame};
use crate::protocol::wire::codec;
use crate::protocol::wire::kinds::FrameRole;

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

/// Splits a byte stream into frames. A frame that is too long causes an error before any memory is allocated.
pub fn frame_codec() -> LengthDelimitedCodec {
    transport::frame_codec(codec::FRAME_BYTES_MAX)
}

#[derive(Debug, Default)]
pub struct StoreDialect;

impl Dialect for StoreDialect {
    const LANES: &[LaneLimit] = &[
        LaneLimit { frames: CONTROL_FRAMES_MAX, bytes: CONTROL_BYTES_MAX },
        LaneLimit { frames: PARTITION_FRAMES_MAX, bytes: CONTROL_BYTES_MAX },
        LaneLimit { frames: DATA_FRAMES_MAX, bytes: DATA_BYTES_MAX },
    ];

    fn is_valid(frame: &Bytes) -> bool {
        codec::is_frame(frame)
    }

    fn lane(frame: &Bytes) -> usize {
        if codec::is_data(frame) { 2 } else { usize::from(codec::is_of_partition(frame)) }
    }

    fn is_public(frame: &Bytes) -> bool {
        codec::role(frame) == FrameRole::Membership
    }

    fn is_watching(frame: &Bytes) -> bool {
        LinkFrame::of(frame).is_some()
    }

    fn is_close(frame: &Bytes) -> bool {
        LinkFrame::of(frame) == Some(LinkFrame::Close)
    }

    fn close_frame() -> Bytes {
        close_frame()
    }
}

/// Whether a frame is compressed even without `peer_compression`. In the steps of streams, a third of a small entry is
/// metadata, which hardly differs from that of its neighbours.
pub fn is_always_compressed(frame: &Bytes) -> bool {
    codec::role(frame) == FrameRole::Step || LinkFrame::of(frame) == Some(LinkFrame::Compressible)
}

#[cfg(test)]
#[path = "dialect_tests.rs"]
mod tests;
