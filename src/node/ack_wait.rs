//! The copies that a client's write needs before it is answered.

use std::time::Duration;

use crate::model::Ack;
use crate::protocol::membership::Copies;

/// The required acknowledgements of a write.
pub(super) struct AckOptions {
    pub ack: Ack,
    pub timeout: Duration,
}

/// A write that waits for no other node.
pub(super) const LOCAL: AckOptions = AckOptions { ack: Ack::Local, timeout: Duration::ZERO };

/// The copies that a write waits for.
pub(super) struct AckWait {
    pub needed: Copies,
    pub timeout: Duration,
    pub basis: WriteBasis,
}

/// The rows on which a write is based.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteBasis {
    OwnRow,
    Majority,
    /// It has asked for those of a majority, but too few nodes have answered in time.
    TooFewRows,
}
