//! Collections as programs get them: their descriptions, their elements, and pages of these.

use std::time::SystemTime;

use bytes::{Buf, BufMut, Bytes};
use serde::{Deserialize, Serialize};

use super::value::system_time;
use crate::collections::{Element, KeyHead};
use crate::model::Key;
use crate::model::collection::{CollectionKind, STREAM_MARK};

/// The type, the size and the deadline of a key.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KeyDescription {
    /// The key.
    pub key: Key,
    /// The type of its collection; `None` if it has a plain value.
    pub kind: Option<CollectionKind>,
    /// The number of elements, or the bytes of a plain value.
    pub len: u64,
    /// The end of its time to live.
    pub expires_at: Option<SystemTime>,
}

/// One element of a collection.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CollectionElement {
    /// A field of a map, and its value.
    Field(Bytes, Bytes),
    /// A member of a set.
    Member(Bytes),
    /// A member of a sorted set, and its score.
    Scored(Bytes, f64),
    /// An item of a list.
    Item(Bytes),
    /// An entry of a stream: the two numbers of its id, and its fields with their values.
    Entry((u64, u64), Vec<(Bytes, Bytes)>),
}

/// Up to 1000 elements of a collection, with about 1 MiB at most.
///
/// Maps and sets have an arbitrary order that is the same on all nodes. The other types have their own order. An element
/// that does not change while the pages are read occurs on exactly one of them.
#[derive(Clone, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct ElementPage {
    /// The elements.
    pub elements: Vec<CollectionElement>,
    /// The cursor for the next page, at any node; `None` on the last one.
    pub next: Option<Bytes>,
}

impl KeyDescription {
    pub(crate) fn of(key: Key, KeyHead { kind, len, deadline }: KeyHead) -> KeyDescription {
        KeyDescription { key, kind, len, expires_at: deadline.map(|at| system_time(at.0)) }
    }
}

impl CollectionElement {
    /// Decodes a stored element. `None` for the mark of a stream.
    pub(super) fn of(kind: CollectionKind, element: Element) -> Option<CollectionElement> {
        Some(match kind {
            CollectionKind::Hash => Self::Field(element.name, element.value),
            CollectionKind::Set => Self::Member(element.name),
            CollectionKind::SortedSet => Self::Scored(element.name.clone(), element.score()),
            CollectionKind::List => Self::Item(element.value),
            CollectionKind::Stream if element.name == STREAM_MARK => return None,
            CollectionKind::Stream => Self::entry(entry_id(&element.name)?, unpack_words(element.value)),
        })
    }

    /// An entry whose words are fields and values in turn.
    pub(crate) fn entry(id: (u64, u64), words: Vec<Bytes>) -> CollectionElement {
        Self::Entry(id, itertools::Itertools::tuples(words.into_iter()).collect())
    }

    /// A member with its score as text; `None` if that is no number.
    pub(crate) fn scored(name: Bytes, score: &[u8]) -> Option<CollectionElement> {
        let score: f64 = str::from_utf8(score).ok()?.parse().ok()?;
        (!score.is_nan()).then_some(Self::Scored(name, score))
    }

    pub(super) fn kind(&self) -> CollectionKind {
        match self {
            Self::Field(..) => CollectionKind::Hash,
            Self::Member(_) => CollectionKind::Set,
            Self::Scored(..) => CollectionKind::SortedSet,
            Self::Item(_) => CollectionKind::List,
            Self::Entry(..) => CollectionKind::Stream,
        }
    }

    /// About its size in a message, in bytes.
    pub(crate) fn size(&self) -> usize {
        32 + match self {
            Self::Field(name, value) => name.len() + value.len(),
            Self::Member(bytes) | Self::Scored(bytes, _) | Self::Item(bytes) => bytes.len(),
            Self::Entry(_, fields) => fields.iter().map(|(name, value)| name.len() + value.len() + 8).sum(),
        }
    }
}

/// The id at the start of an entry's name, or of the value of a stream's mark.
pub(super) fn entry_id(mut bytes: &[u8]) -> Option<(u64, u64)> {
    bytes.try_get_u64().ok().zip(bytes.try_get_u64().ok())
}

/// The stored value of a stream's entry: each word after its length.
pub(crate) fn pack_words<'a>(words: impl IntoIterator<Item = &'a Bytes>) -> Bytes {
    let mut packed = Vec::new();
    for word in words {
        packed.put_u32(word.len() as u32);
        packed.put_slice(word);
    }
    packed.into()
}

/// Reverses [`pack_words`].
pub(crate) fn unpack_words(mut packed: Bytes) -> Vec<Bytes> {
    let next = || packed.try_get_u32().ok().map(|len| packed.split_to(packed.len().min(len as usize)));
    std::iter::from_fn(next).collect()
}
