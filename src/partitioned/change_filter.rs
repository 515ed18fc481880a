//! Carries the prefix of a feed in a request for changes, so that other keys do not cross the link.
//!
//! The prefix follows the cursors as a last entry, which repeats the first partition. A node of an earlier release takes it for an
//! invalid cursor, and answers for all keys. Its surplus answer is dropped, and the reader filters the rest.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::model::{PartitionChanges, PartitionId};

/// No cursor begins with this byte.
const MARK: u8 = 0xFF;
/// A longer prefix is cut. The reader then gets some keys too many.
const PREFIX_BYTES_MAX: usize = 1024;

type Cursors = [(PartitionId, Bytes)];

/// Adds a prefix to the cursors of distinct partitions.
pub(crate) fn with_prefix(
    mut cursors: Vec<(PartitionId, Bytes)>,
    prefix: &[u8],
) -> Vec<(PartitionId, Bytes)> {
    if let Some(&(first, _)) = cursors.first().filter(|_| !prefix.is_empty()) {
        cursors.push((first, [&[MARK], &prefix[..prefix.len().min(PREFIX_BYTES_MAX)]].concat().into()));
    }
    cursors
}

/// The cursors of a request, and its prefix.
pub(super) fn split(after: &Cursors) -> (&Cursors, &[u8]) {
    match after.split_last() {
        Some(((last, bytes), cursors @ [(first, _), ..])) if first == last && bytes.starts_with(&[MARK]) => {
            (cursors, &bytes[1..])
        }
        _ => (after, &[]),
    }
}

/// Drops the answers to a prefix that was taken for a cursor.
pub(super) fn without_surplus(mut parts: Vec<PartitionChanges>) -> Vec<PartitionChanges> {
    let mut answered = BTreeSet::new();
    parts.retain(|part| answered.insert(part.partition));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::scan;
    use crate::protocol::changes::StepBounds;
    use crate::storage::memory::Memory;

    #[test]
    fn a_node_that_takes_the_prefix_for_a_cursor_gives_the_same_answer() {
        let cursors = Vec::from([1, 2].map(|id| (PartitionId(id), Bytes::new())));
        let answer = |after: &Cursors| {
            let bounds = StepBounds { keys_max: 10, bytes_max: 1000 };
            let part =
                |(id, cursor): &(_, Bytes)| scan::changes(&Memory::default(), *id, cursor, bounds).unwrap();
            Vec::from_iter(after.iter().map(part))
        };
        let after = with_prefix(cursors.clone(), b"flags/");
        assert_eq!(split(&after), (&cursors[..], &b"flags/"[..]));
        assert_eq!(without_surplus(answer(&after)), answer(&cursors));
    }
}
