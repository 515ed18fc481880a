//! The copies that a client's write needs before it is answered.

use std::time::Duration;

use crate::protocol::membership::Copies;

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
