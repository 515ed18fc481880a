//! Versions: immutable results of one write each, with a unique name and a timestamp.

use std::sync::LazyLock;

use blake3::hazmat::{ContextKey, HasherExt, hash_derive_key_context};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::causality::{Causality, EditKind, SideNote};
use super::key::Key;
use super::time::WallTime;

// These are also the old paths of the types.
#[doc(hidden)]
pub use super::dot::Dot;
#[doc(hidden)]
pub use super::time::Stamp;

/// The result of one write of a key: a value, or the tombstone of a delete.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Version {
    /// Time of the write, by the writer's hybrid clock.
    pub stamp: Stamp,
    /// Unique name.
    pub dot: Dot,
    /// Time when the writer first joined its cluster. An earlier time means an older author.
    pub author_joined: WallTime,
    /// The versions that the writer had seen, as far as the key's conflict policy needs them.
    pub causality: Causality,
    /// Number of votes for a vote result; 0 for a client's write.
    pub votes: u16,
    /// The write that a vote result confirms, or whose deadline this version changes.
    pub vote_winner: Option<Dot>,
    /// Whether this is a delete; then `value` is empty.
    pub tombstone: bool,
    /// Time from which reads do not show the value. It does not change the order of versions.
    pub expires_at: Option<WallTime>,
    /// Media type from the client, at most [`Version::CONTENT_TYPE_BYTES_MAX`] bytes.
    pub content_type: String,
    /// The client's bytes, at most [`Version::VALUE_BYTES_MAX`].
    pub value: Bytes,
}

/// Identifies a version for clients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct VersionId {
    /// The version's stamp.
    pub stamp: Stamp,
    /// The version's dot.
    pub dot: Dot,
    /// UUID in the API.
    pub uuid: Uuid,
}

impl Version {
    /// Largest value, in bytes.
    pub const VALUE_BYTES_MAX: usize = 1 << 20;
    /// Longest media type, in bytes.
    pub const CONTENT_TYPE_BYTES_MAX: usize = 255;

    /// Whether a read at hybrid time `millis` shows the value.
    pub fn is_live_at(&self, millis: u64) -> bool {
        !self.tombstone && self.expires_at.is_none_or(|deadline| millis < deadline.0)
    }

    /// Whether this is a transaction of a history that can be shown without its ancestors. The
    /// ancestors may be truncated one day.
    pub fn may_be_checkpoint(&self) -> bool {
        self.causality.edit().is_some_and(|edit| edit.vector.is_some())
    }

    /// Whether this is a delete in a history.
    pub(crate) fn deletes_history(&self) -> bool {
        self.causality.edit().is_some_and(|edit| edit.kind == EditKind::Delete)
    }

    /// The content, if this is a note of either kind in a history.
    pub fn side_note(&self) -> Option<&SideNote> {
        if let Causality::Side(note) | Causality::Together(note) = &self.causality {
            Some(note)
        } else {
            None
        }
    }

    /// Size of the value and the causal metadata, in bytes.
    pub fn size(&self) -> usize {
        self.value.len() + self.causality.size()
    }

    /// The identity for clients.
    pub fn id(&self) -> VersionId {
        VersionId { stamp: self.stamp, dot: self.dot, uuid: self.uuid() }
    }

    /// A UUIDv8: 48 bits of milliseconds, then a hash of the dot. A vote result has the UUID of the write
    /// that it confirms.
    pub fn uuid(&self) -> Uuid {
        static CONTEXT: LazyLock<ContextKey> =
            LazyLock::new(|| hash_derive_key_context("reknit 2026-11 uuid of a dot"));
        let dot = self.vote_winner.unwrap_or(self.dot);
        let mut name = [0; 16];
        name[..8].copy_from_slice(&dot.origin.0.to_be_bytes());
        name[8..].copy_from_slice(&dot.seq.to_be_bytes());
        let hash = blake3::Hasher::new_from_context_key(&CONTEXT).update(&name).finalize();
        let mut bytes = [0; 16];
        bytes[..6].copy_from_slice(&self.stamp.millis.to_be_bytes()[2..]);
        bytes[6..].copy_from_slice(&hash.as_bytes()[..10]);
        uuid::Builder::from_custom_bytes(bytes).into_uuid()
    }
}

/// A version and its key: the unit that nodes store and exchange.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// The key.
    pub key: Key,
    /// The version.
    pub version: Version,
}
