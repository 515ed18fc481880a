//! Dots: the unique names of versions, each an origin and a sequence number.
//!
//! An origin is drawn before the first write after each process start. It has a generation and 32 random
//! bits. The generation is one more than the last one that the node knew, and at least the time of the start
//! in seconds. Origins are thus ordered by age, even if a node with a new disk knows no other origin.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::WallTime;

/// Identifies one run of one process. It is drawn before the first write of the run.
///
/// The upper 32 bits are the *generation*: one more than the highest one that the process knew when it drew the
/// origin, and at least [`Origin::generation_at`] of its start. Origins are therefore ordered by age, like events by a
/// hybrid logical clock. The other 32 bits are random.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct Origin(pub u64);

impl Origin {
    const RANDOM_BITS: u32 = 32;
    /// 2020-01-01, in milliseconds since 1970.
    const FIRST_GENERATION_MILLIS: u64 = 1_577_836_800_000;
    const GENERATION_MILLIS: u64 = 1024;

    /// An origin of this generation, with the lower bits of `random`.
    pub fn new(generation: u32, random: u64) -> Origin {
        Origin(u64::from(generation) << Origin::RANDOM_BITS | random & u64::from(u32::MAX))
    }

    /// The lowest generation of an origin that a process draws if it started at this time. A node with a new disk knows
    /// no other origin. Without this minimum, it could write under a generation that other members have retired.
    ///
    /// Clocks after 2089 are probably wrong. For them this is 0, so that one such clock cannot use up the generations.
    pub fn generation_at(start: WallTime) -> u32 {
        let steps = start.0.saturating_sub(Origin::FIRST_GENERATION_MILLIS) / Origin::GENERATION_MILLIS;
        u32::try_from(steps).ok().filter(|steps| *steps <= u32::MAX / 2).unwrap_or(0)
    }

    /// The generation.
    pub fn generation(self) -> u32 {
        u32::try_from(self.0 >> Origin::RANDOM_BITS).expect("32 bits are left")
    }

    /// The counterpart of this origin in the last generation, which is never retired. It names shares, and no versions.
    pub(crate) fn lasting(self) -> Origin {
        Origin::new(u32::MAX, self.0)
    }

    /// Whether [`Origin::lasting`] returns such origins.
    pub(crate) fn is_lasting(self) -> bool {
        self == self.lasting()
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// The unique name of a version: an origin and a sequence number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct Dot {
    /// The process start under which the version was written.
    pub origin: Origin,
    /// Sequence number of the write, from 1.
    pub seq: u64,
}

impl Dot {
    /// A dot that no node issues, and so none ever sees.
    pub(crate) const NEVER: Dot = Dot { origin: Origin(u64::MAX), seq: Dot::SEQ_MAX };

    /// The greatest valid sequence number. No process ever writes that many versions. The sum of two valid sequence
    /// numbers cannot overflow.
    pub const SEQ_MAX: u64 = u64::MAX / 4;
}

impl fmt::Display for Dot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.origin, self.seq)
    }
}
