//! The effect of a change on the deadline of a key.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::sent_duration;

/// The time at which a value expires after a change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// It does not expire.
    Forever,
    /// It expires after this time.
    For(#[serde(deserialize_with = "sent_duration::plain")] Duration),
    /// It expires when the old value would have.
    Keep,
}
