//! Meanings that travel between nodes inside other values, because releases could not decode a new variant.
//!
//! Only this file knows their encodings. They are part of the wire format, and never change.

use super::key::Key;
use super::request::{Refusal, Reply, Request};

/// A refusal that programs act on. It travels as [`Refusal::Policy`] with a fixed text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NamedRefusal {
    WrongType,
    /// A node of release 0.1.7 or earlier wants a collection to be cleared in steps first.
    TooManyElements,
    /// The keys of atomic steps lie on different nodes.
    KeysApart,
}

impl NamedRefusal {
    fn text(self) -> &'static str {
        match self {
            NamedRefusal::WrongType => "Operation against a key holding the wrong kind of value",
            NamedRefusal::TooManyElements => {
                "one step can remove at most 65536 elements; delete this key first, outside a transaction"
            }
            NamedRefusal::KeysApart => {
                "no reachable node holds all of these keys, so they cannot be changed atomically"
            }
        }
    }
}

impl From<NamedRefusal> for Refusal {
    fn from(refusal: NamedRefusal) -> Refusal {
        Refusal::Policy(refusal.text().into())
    }
}

impl Refusal {
    pub(crate) fn is(&self, named: NamedRefusal) -> bool {
        matches!(self, Refusal::Policy(text) if text == named.text())
    }
}

/// The result of deleting the head of a collection. It travels as two bits of [`Reply::Count`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HeadDeletion {
    /// Whether clients saw the collection before.
    pub was_shown: bool,
    /// Whether a further delete is needed. Only releases up to 0.1.7 say so.
    pub has_more: bool,
}

impl HeadDeletion {
    pub fn of(reply: &Reply) -> Option<HeadDeletion> {
        let Reply::Count(bits) = reply else { return None };
        Some(HeadDeletion { was_shown: bits & 1 != 0, has_more: bits & 2 != 0 })
    }
}

impl From<HeadDeletion> for Reply {
    fn from(deletion: HeadDeletion) -> Reply {
        Reply::Count(u64::from(deletion.was_shown) | u64::from(deletion.has_more) << 1)
    }
}

impl Request {
    /// Asks a node to mend a row of a collection and its entry in the index. It travels as a read of that row.
    pub(crate) fn mending(row: Key) -> Request {
        debug_assert!(row.row_part().is_some());
        Request::Get { key: row }
    }

    pub(crate) fn row_to_mend(&self) -> Option<&Key> {
        match self {
            Request::Get { key } if key.row_part().is_some() => Some(key),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_of_earlier_releases_keep_their_meanings() {
        let all = [NamedRefusal::WrongType, NamedRefusal::TooManyElements, NamedRefusal::KeysApart];
        let released = [
            "Operation against a key holding the wrong kind of value",
            "one step can remove at most 65536 elements; delete this key first, outside a transaction",
            "no reachable node holds all of these keys, so they cannot be changed atomically",
        ];
        for (named, text) in all.into_iter().zip(released) {
            let refusal = Refusal::Policy(text.into());
            assert_eq!(Vec::from_iter(all.into_iter().filter(|it| refusal.is(*it))), [named]);
        }
        for (bits, was_shown, has_more) in
            [(0, false, false), (1, true, false), (2, false, true), (3, true, true)]
        {
            let deletion = HeadDeletion { was_shown, has_more };
            assert_eq!(HeadDeletion::of(&Reply::Count(bits)), Some(deletion));
            assert_eq!(Reply::from(deletion), Reply::Count(bits));
        }
    }
}
