//! Meanings that travel between nodes inside other values, because releases could not decode a new variant.
//!
//! Only this file knows their encodings. They are part of the wire format, and never change.

use super::key::Key;
use super::request::{Refusal, Reply, Request};

/// A refusal that programs act on. It travels as [`Refusal::Policy`] with a fixed text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NamedRefusal {
    WrongType,
    /// The keys of atomic steps lie on different nodes.
    KeysApart,
}

impl NamedRefusal {
    fn text(self) -> &'static str {
        match self {
            NamedRefusal::WrongType => "Operation against a key holding the wrong kind of value",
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

/// The result of deleting the head of a collection. It travels as the number in [`Reply::Count`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HeadDeletion {
    /// Whether clients saw the collection before.
    pub was_shown: bool,
}

impl HeadDeletion {
    pub fn of(reply: &Reply) -> Option<HeadDeletion> {
        let Reply::Count(count) = reply else { return None };
        Some(HeadDeletion { was_shown: *count != 0 })
    }
}

impl From<HeadDeletion> for Reply {
    fn from(deletion: HeadDeletion) -> Reply {
        Reply::Count(deletion.was_shown.into())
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
        let all = [NamedRefusal::WrongType, NamedRefusal::KeysApart];
        let released = [
            "Operation against a key holding the wrong kind of value",
            "no reachable node holds all of these keys, so they cannot be changed atomically",
        ];
        for (named, text) in all.into_iter().zip(released) {
            let refusal = Refusal::Policy(text.into());
            assert_eq!(Vec::from_iter(all.into_iter().filter(|it| refusal.is(*it))), [named]);
        }
        for (bits, was_shown) in [(0, false), (1, true)] {
            let deletion = HeadDeletion { was_shown };
            assert_eq!(HeadDeletion::of(&Reply::Count(bits)), Some(deletion));
            assert_eq!(Reply::from(deletion), Reply::Count(bits));
        }
    }
}
