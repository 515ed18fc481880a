//! The frames of the link layer. A connection carries them only if both nodes have announced that they know them.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

pub use reknit_actor::parts::dialling::{can_be_dialled, named_address, with_name};

use crate::model::{Address, NodeId};
use crate::protocol::wire::codec;

/// The kinds of these frames. The numbers are their kind bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkFrame {
    /// A packet.
    Packet = 128,
    /// A packet that is worth compressing.
    Compressible = 129,
    /// Changes of the routes of a neighbour. It travels inside a pipe.
    Routes = 130,
    /// It never leaves a node. To a connection, it says: end. From a connection: it has ended.
    Close = 131,
}

impl LinkFrame {
    /// The kind of a frame, unless it contains a message.
    pub fn of(frame: &[u8]) -> Option<LinkFrame> {
        let all = [Self::Packet, Self::Compressible, Self::Routes, Self::Close];
        all.into_iter().find(|kind| codec::kind_of(frame) == Some(*kind as u8))
    }

    pub(super) fn around(self, content: &impl Serialize) -> Bytes {
        codec::encode_compact(self as u8, content)
    }
}

/// The frame of the kind [`LinkFrame::Close`].
pub fn close_frame() -> Bytes {
    LinkFrame::Close.around(&())
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Packet {
    Direct(Segment),
    Relayed {
        /// The number of nodes that have passed it on.
        relays: u8,
        letter: Letter,
        /// The signature of its first sender, where nodes have certificates.
        seal: Bytes,
    },
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Letter {
    pub from: NodeId,
    pub to: NodeId,
    pub segment: Segment,
}

/// The state of one end of a pipe, with the next bytes of its lanes.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Segment {
    /// The numbers of the two ends. Each new pipe draws one, so old segments fit no other.
    pub from: u64,
    pub to: u64,
    /// Set in a greeting, which is answered at once.
    pub address: Option<Address>,
    /// Counts the segments that want an answer; 0 in the others.
    pub stamp: u64,
    /// The latest stamp that has arrived.
    pub echo: u64,
    /// The length of the sender's recent turns. That delay is not the link's.
    pub stall_ms: u16,
    pub is_thin: bool,
    pub is_metered: bool,
    pub lanes: [LanePart; 2],
}

/// Positions count the bytes of a lane since the pipe began.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct LanePart {
    pub received: u64,
    pub at: u64,
    pub bytes: Bytes,
    /// The number of bytes that wait behind these.
    pub waiting: u64,
}

/// The address of a node that can only dial out. No name server knows this domain (RFC 6761).
pub(crate) fn no_address(id: &NodeId, port: u16) -> Address {
    Address::new(&format!("{id}.invalid:{port}")).expect("an id is a host, and the port is checked")
}
