//! The change that a client asks for, before the key's conflict policy turns it into a version.

use std::time::Duration;

use bytes::Bytes;

use crate::model::{
    Amount, Causality, Counter, Deadline, Dot, EditKind, Lifetime, Part, PartId, Refusal, Stamp, Version,
    WallTime,
};

/// A change of a key's value.
#[derive(Clone, Debug)]
pub enum Change {
    /// Replaces the value.
    Value {
        /// The new bytes.
        value: Bytes,
        /// Media type of the bytes.
        content_type: String,
        /// Time to live, counted from the write.
        ttl: Option<Duration>,
    },
    /// Deletes the value.
    Tombstone,
    /// Adds an integer to the value; only under the policies `lww` and `counter`.
    Add {
        /// The number to add.
        delta: i64,
        /// When the counter expires.
        lifetime: Lifetime,
    },
    /// Overwrites a part of the value; only under policy `history`.
    Patch {
        /// First byte to overwrite.
        offset: u64,
        /// The new bytes.
        value: Bytes,
        /// Media type of the value, if the key has none yet.
        content_type: String,
    },
    /// Adds a decimal number to the value; only under policy `lww`.
    AddDecimal {
        /// The number to add.
        delta: Amount,
        /// When the key expires.
        lifetime: Lifetime,
    },
    /// Changes the deadline, and keeps the value.
    Expire(Lifetime),
}

impl Change {
    /// The effect on the value.
    pub fn kind(&self) -> EditKind {
        match self {
            Change::Value { .. } | Change::Add { .. } | Change::AddDecimal { .. } | Change::Expire(_) => {
                EditKind::Full
            }
            Change::Tombstone => EditKind::Delete,
            Change::Patch { offset, .. } => EditKind::Patch { offset: *offset },
        }
    }

    /// Whether this evicts the versions of a key: it leaves no time to a value that has a deadline, even a passed one.
    pub(crate) fn drops(&self, versions: &[Version]) -> bool {
        matches!(self, Change::Expire(Lifetime::For(Duration::ZERO)))
            && crate::model::row::last_deadline(versions).is_some()
    }

    /// Whether the change adds a number.
    pub(crate) fn is_increment(&self) -> bool {
        matches!(self, Change::Add { .. } | Change::AddDecimal { .. })
    }

    /// Whether the change is an increment or a change of the deadline.
    pub(crate) fn needs_old_value(&self) -> bool {
        self.is_increment() || matches!(self, Change::Expire(_))
    }

    /// The number that an increment makes of the value `old`. `None` for other changes.
    pub(crate) fn sum(&self, old: Option<&[u8]>) -> Option<Result<Amount, Refusal>> {
        match *self {
            Change::Add { delta, .. } => Some(Amount::add_integer(old, delta)),
            Change::AddDecimal { delta, .. } => Some(Amount::add_decimal(old, delta)),
            _ => None,
        }
    }

    /// The version that writes this change, without causal metadata. A time to live counts from `now`. `now` is
    /// earlier than `stamp` if the key's last write came from a node whose clock is far ahead.
    pub fn into_version(self, now: WallTime, stamp: Stamp, dot: Dot, author_joined: WallTime) -> Version {
        let tombstone = matches!(self, Change::Tombstone);
        let causality = match &self {
            Change::Add { delta, lifetime } => {
                Causality::Counter(Box::new(added(*delta, *lifetime, now, stamp, dot)))
            }
            _ => Causality::None,
        };
        let (value, content_type, ttl) = match self {
            Change::Value { value, content_type, ttl } => (value, content_type, ttl),
            Change::Patch { value, content_type, .. } => (value, content_type, None),
            Change::Tombstone | Change::Add { .. } | Change::AddDecimal { .. } | Change::Expire(_) => {
                (Bytes::new(), String::new(), None)
            }
        };
        Version {
            stamp,
            dot,
            author_joined,
            causality,
            votes: 0,
            vote_winner: None,
            tombstone,
            expires_at: ttl.map(|ttl| now.after(ttl)),
            content_type,
            value,
        }
    }
}

/// The state of a counter that only has this increment.
fn added(delta: i64, lifetime: Lifetime, now: WallTime, stamp: Stamp, dot: Dot) -> Counter {
    let mut counter = Counter::default();
    counter.parts.insert(PartId { origin: dot.origin, began: stamp }, Part { seq: dot.seq, sum: delta });
    counter.deadline = match lifetime {
        Lifetime::Keep => Deadline::default(),
        Lifetime::Forever => Deadline { set: stamp, at: None },
        Lifetime::For(time) => Deadline { set: stamp, at: Some(now.after(time)) },
    };
    counter
}
