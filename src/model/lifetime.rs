//! The effect of a change on the deadline of a key.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The time at which a value expires after a change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// It does not expire.
    Forever,
    /// It expires after this time.
    For(Duration),
    /// It expires when the old value would have.
    Keep,
}
