//! The keys of the rows of collections: the *owner*, `00 01`, a tag, and a name.
//!
//! No other key contains `00 01`, so the rows of a collection are neighbours. The owner decides their partition and policy.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::key::Key;
use super::key_space::SEPARATOR;
pub(crate) use super::key_space::{OWNER_BYTES_MAX, split_row};

/// A longer name is cut here, and followed by its hash.
pub(crate) const NAME_BYTES_MAX: usize = 256;
/// The tag of the rows with the deadline, one for each node that has changed it.
pub(crate) const LIFE: u8 = b'd';
/// The tag of the tombstone with which a sweep waits for all members.
pub(crate) const PROBE: u8 = b'p';
/// The tag of the step that removes ranges of elements, or evicts all. Its value names them, and it is never stored.
pub(crate) const RANGES: u8 = b'r';
/// Names the element with the last id of a stream. It follows all entries.
pub(crate) const STREAM_MARK: &[u8] = &[0xff; 17];

/// The type of a collection. Of types that were created concurrently under one key, the first hides the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub enum CollectionKind {
    /// A map from fields to values.
    Hash,
    /// Members without an order.
    Set,
    /// Members in the order of their scores.
    SortedSet,
    /// Items in the order of their positions.
    List,
    /// Entries in the order of their ids.
    Stream,
}

impl CollectionKind {
    pub(crate) const ALL: [CollectionKind; 5] =
        [Self::Hash, Self::Set, Self::SortedSet, Self::List, Self::Stream];

    /// The name that Redis has for the type.
    pub fn name(self) -> &'static str {
        ["hash", "set", "zset", "list", "stream"][self as usize]
    }

    pub(crate) fn tag(self) -> u8 {
        b"hszlx"[self as usize]
    }
}

/// The owner of a collection's row. Any other key is its own.
pub(crate) fn owner_of(key: &[u8]) -> &[u8] {
    split_row(key).map_or(key, |(owner, _)| owner)
}

/// The beginning of all rows of an owner.
pub(crate) fn rows_prefix(owner: &[u8]) -> Vec<u8> {
    [owner, &SEPARATOR].concat()
}

impl Key {
    /// The key of the collection, if this is the key of one of its rows.
    #[doc(hidden)]
    pub fn owner(&self) -> Option<Key> {
        Some(Key(self.0.slice(..split_row(&self.0)?.0.len())))
    }

    /// The type and the stored name, if this is the key of an element.
    #[doc(hidden)]
    pub fn element(&self) -> Option<(CollectionKind, &[u8])> {
        let (tag, name) = self.row_part()?.split_first()?;
        Some((CollectionKind::ALL.into_iter().find(|kind| kind.tag() == *tag)?, name))
    }

    /// The tag and the name, if this is the key of a collection's row.
    pub(crate) fn row_part(&self) -> Option<&[u8]> {
        split_row(&self.0).map(|(_, part)| part)
    }

    /// The key of a row of this owner, which has at most [`OWNER_BYTES_MAX`] bytes.
    pub(crate) fn row(&self, tag: u8, name: &[u8]) -> Key {
        Key(Bytes::from([&self.0[..], &SEPARATOR, &[tag], name].concat()))
    }

    /// The *head* of this owner. It stands for all its rows in requests and listings, and is never stored.
    pub(crate) fn head(&self) -> Key {
        Key(rows_prefix(&self.0).into())
    }

    /// Whether a step with this key removes ranges of elements.
    #[doc(hidden)]
    pub fn names_ranges(&self) -> bool {
        self.row_part() == Some(&[RANGES])
    }

    pub(crate) fn is_head(&self) -> bool {
        self.row_part().is_some_and(<[u8]>::is_empty)
    }
}
