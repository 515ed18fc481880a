//! Faults of single messages, such as `drop 2nd Commit a -> b`. They do not depend on the seed.

use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::figures::{show_duration, show_ordinal};

/// The kind that stands for all kinds.
pub const ANY_KIND: &str = "message";
/// The positions that `every` stands for.
pub const EVERY: RangeInclusive<u32> = 1..=u32::MAX;

/// A fault of some of the next messages on one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageFault {
    pub fate: Fate,
    /// The positions among the messages of this kind and link after the step, from 1.
    pub positions: RangeInclusive<u32>,
    pub kind: String,
    pub from: String,
    pub to: String,
}

/// The effect on a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Drop,
    /// It arrives this long after it was sent.
    Delay(Duration),
    /// A second copy arrives this long after it was sent.
    Duplicate(Duration),
}

/// Whether the kind in a step covers that of a message.
pub(crate) fn covers(named: &str, kind: &str) -> bool {
    named == kind || named == ANY_KIND
}

impl fmt::Display for MessageFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let MessageFault { fate, positions, kind, from, to } = self;
        let positions = match (*positions.start(), *positions.end()) {
            _ if *positions == EVERY => "every".to_owned(),
            (first, last) if first == last => show_ordinal(first),
            (first, last) => format!("{}..{}", show_ordinal(first), show_ordinal(last)),
        };
        let messages = format!("{positions} {kind} {from} -> {to}");
        match fate {
            Fate::Drop => write!(f, "drop {messages}"),
            Fate::Delay(time) => write!(f, "delay {messages} by {}", show_duration(*time)),
            Fate::Duplicate(time) => write!(f, "duplicate {messages} after {}", show_duration(*time)),
        }
    }
}
