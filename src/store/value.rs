//! Values as an embedding program gets them.

use std::fmt;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use uuid::Uuid;

use crate::model::{Key, Version, row};

/// A value with its key.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KeyValue {
    /// The key.
    pub key: Key,
    /// The bytes that were written. A counter has its number as decimal text.
    pub value: Bytes,
    /// The media type, with which HTTP clients get the value.
    pub content_type: String,
    /// Identifies the state of the key, for [`Mutation::if_tag`](crate::Mutation::if_tag). Concurrent values of a key
    /// have the same tag.
    pub tag: Tag,
    /// The time of the write, by the hybrid clock of its node.
    pub written_at: SystemTime,
    /// The end of its time to live.
    pub expires_at: Option<SystemTime>,
}

/// Identifies a state of a key on every node. It is shown like the `ETag` of the HTTP API, without the quotes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Tag(pub(super) Uuid);

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl KeyValue {
    /// The live values of a key.
    pub(super) fn all(key: &Key, versions: Vec<Version>) -> Vec<KeyValue> {
        let Some(tag) = row::tag(&versions).map(Tag) else { return Vec::new() };
        let value = |version: Version| KeyValue {
            key: key.clone(),
            value: version.value,
            content_type: version.content_type,
            tag,
            written_at: system_time(version.stamp.millis),
            expires_at: version.expires_at.map(|at| system_time(at.0)),
        };
        versions.into_iter().map(value).collect()
    }
}

/// The time that is this many milliseconds after 1970.
pub(super) fn system_time(millis: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_millis(millis)
}
