//! Time as plain values. The core receives the time with each input and never reads a clock.

use std::fmt;

use serde::{Deserialize, Serialize};

pub use reknit_actor::{Instant, Now, WallTime};

/// A timestamp of a hybrid logical clock. Ordered by `millis`, then `counter`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize)]
pub struct Stamp {
    /// Milliseconds since 1970.
    pub millis: u64,
    /// Distinguishes timestamps within one millisecond.
    pub counter: u16,
}

impl Stamp {
    /// The end of the year 9999. Later timestamps are invalid.
    pub const MILLIS_MAX: u64 = 253_402_300_799_999;

    /// The earliest timestamp of the wall clock's millisecond.
    pub fn at(wall: WallTime) -> Stamp {
        Stamp { millis: wall.0, counter: 0 }
    }

    /// The next timestamp. A full counter carries into `millis`.
    pub fn next(self) -> Stamp {
        match self.counter.checked_add(1) {
            Some(counter) => Stamp { counter, ..self },
            None => Stamp { millis: self.millis + 1, counter: 0 },
        }
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.millis, self.counter)
    }
}
