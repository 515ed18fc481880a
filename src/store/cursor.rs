//! The cursor of a client that follows the changes: one cursor for each partition. A node without placement rules has one
//! partition.

use std::collections::BTreeMap;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::error::{Cause, StoreError};
use crate::model::{CursorId, NodeId, PartitionChanges, PartitionId};
use crate::protocol::changes::{self, CURSOR_BYTES_MAX, ChangeCursor};

/// First byte of the cursor for several partitions. Cursors for a whole node begin with another one.
const FORMAT: u8 = 3;
/// First byte of the reference to a cursor that a node keeps.
const FORMAT_KEPT: u8 = 6;
/// Maximum length of a cursor that a client gets itself. In base64, it has less than 4 KiB.
pub(super) const INLINE_BYTES_MAX: usize = 3000;

/// An encoded cursor for each partition; an empty one stands for the beginning.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct FeedCursor(pub(super) Vec<(PartitionId, Bytes)>);

impl FeedCursor {
    /// The same cursor for all these partitions.
    pub(super) fn for_all(partitions: &[PartitionId], cursor: &[u8]) -> FeedCursor {
        let cursor = Bytes::copy_from_slice(cursor);
        FeedCursor(partitions.iter().map(|partition| (*partition, cursor.clone())).collect())
    }

    /// Moves on to the cursors of a client that has received these changes.
    pub(super) fn advance(&mut self, changes: &[PartitionChanges]) {
        let after: BTreeMap<_, _> =
            changes.iter().filter_map(|part| Some((part.partition, part.cursor.as_ref()?))).collect();
        for (partition, cursor) in &mut self.0 {
            if let Some(after) = after.get(partition) {
                *cursor = Bytes::clone(after);
            }
        }
    }

    /// Whether each partition has its position in the same log as in `other`.
    pub(super) fn has_same_logs(&self, other: &FeedCursor) -> bool {
        self.is_equal_or(other, ChangeCursor::has_same_log)
    }

    /// Whether a client may take `later` if none of its keys has changed in between.
    pub(super) fn may_adopt(&self, later: &FeedCursor) -> bool {
        self.is_equal_or(later, ChangeCursor::may_adopt)
    }

    /// Whether the client has reached the end of each log, and has met no damage.
    pub(super) fn is_at_sound_end(&self) -> bool {
        self.0
            .iter()
            .all(|(_, cursor)| changes::decode(cursor).is_some_and(|cursor| cursor.may_adopt(&cursor)))
    }

    /// Whether both have the same partitions, and `holds` for the cursors of each that differ.
    fn is_equal_or(&self, other: &FeedCursor, holds: fn(&ChangeCursor, &ChangeCursor) -> bool) -> bool {
        let fits = |one: &Bytes, other: &Bytes| {
            let decoded = || changes::decode(one).zip(changes::decode(other));
            one == other || decoded().is_some_and(|(one, other)| holds(&one, &other))
        };
        self.0.len() == other.0.len()
            && self.0.iter().zip(&other.0).all(|(one, other)| one.0 == other.0 && fits(&one.1, &other.1))
    }

    /// An encoded cursor that is valid for no partition, so that its client has to start over.
    pub(super) fn lost() -> Vec<u8> {
        FeedCursor::for_all(&[PartitionId(u64::MAX)], &[0]).encode()
    }

    pub(super) fn restart(&mut self) {
        self.0.iter_mut().for_each(|(_, cursor)| *cursor = Bytes::new());
    }

    pub(super) fn digest(&self) -> u64 {
        xxh3_64(&self.encode())
    }

    /// The cursor of a node without placement rules.
    pub(super) fn encode_whole(&self) -> Vec<u8> {
        let cursor = self.0.first().map(|(_, cursor)| cursor).filter(|cursor| !cursor.is_empty());
        cursor.map_or_else(|| changes::encode(&Default::default()), |cursor| cursor.to_vec())
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![FORMAT];
        if self.0.iter().all(|(_, cursor)| cursor.is_empty()) {
            return out;
        }
        for (partition, cursor) in &self.0 {
            out.extend(partition.0.to_be_bytes());
            out.extend(u16::try_from(cursor.len()).expect("cursors are short").to_be_bytes());
            out.extend(cursor);
        }
        out
    }

    /// Like [`FeedCursor::encode`]. If that is too long for the head of a request, only the parts that are valid at the
    /// nodes that answered last are kept.
    pub(super) fn encode_short(&self) -> Vec<u8> {
        let whole = self.encode();
        if whole.len() <= CURSOR_BYTES_MAX {
            return whole;
        }
        let position =
            |cursor: &Bytes| changes::decode(cursor).map(|cursor| changes::encode_position(&cursor));
        FeedCursor(
            self.0.iter().map(|(id, cursor)| (*id, position(cursor).unwrap_or_default().into())).collect(),
        )
        .encode()
    }

    /// Reads the cursor of a client for these partitions. `None` if it belongs to others, because the rules or the client's
    /// prefix have changed.
    pub(super) fn decode(bytes: &[u8], partitions: &[PartitionId]) -> Result<Option<FeedCursor>, StoreError> {
        // The cursor of a whole node is valid for the partitions of later rules, each of which has a part of its log.
        if bytes.is_empty() || changes::decode(bytes).is_some() {
            return Ok(Some(FeedCursor::for_all(partitions, bytes)));
        }
        let mut known = split(bytes).ok_or_else(invalid)?;
        if known.is_empty() {
            return Ok(Some(FeedCursor::for_all(partitions, &[])));
        }
        let cursors = partitions.iter().map(|partition| known.remove_entry(partition));
        Ok(cursors.collect::<Option<_>>().map(FeedCursor))
    }
}

/// Whether a cursor names a partition that is not among `all`. Its keys are in another partition here, and the cursor of that one
/// says nothing about them.
pub(super) fn has_other_rules(bytes: &[u8], all: &[PartitionId]) -> bool {
    let mut named = split(bytes).unwrap_or_default();
    all.iter().for_each(|partition| drop(named.remove(partition)));
    !named.is_empty()
}

/// The reference to a cursor that a node keeps.
pub(super) fn encode_kept(keeper: &NodeId, id: CursorId) -> Vec<u8> {
    [&[FORMAT_KEPT][..], &id.0, keeper.as_str().as_bytes()].concat()
}

/// Reads what [`encode_kept`] wrote; `None` for anything else.
pub(super) fn decode_kept(bytes: &[u8]) -> Option<(NodeId, CursorId)> {
    let (id, keeper) = bytes.strip_prefix(&[FORMAT_KEPT])?.split_first_chunk()?;
    Some((NodeId::new(std::str::from_utf8(keeper).ok()?).ok()?, CursorId(*id)))
}

fn split(bytes: &[u8]) -> Option<BTreeMap<PartitionId, Bytes>> {
    let mut rest = bytes.strip_prefix(&[FORMAT])?;
    let mut cursors = BTreeMap::new();
    while !rest.is_empty() {
        let (id, after) = rest.split_first_chunk::<8>()?;
        let (len, after) = after.split_first_chunk::<2>()?;
        let (cursor, after) = after.split_at_checked(usize::from(u16::from_be_bytes(*len)))?;
        cursors.insert(PartitionId(u64::from_be_bytes(*id)), Bytes::copy_from_slice(cursor));
        rest = after;
    }
    Some(cursors)
}

/// The error for bytes that are no cursor.
pub(crate) fn invalid() -> StoreError {
    StoreError::new(Cause::Cursor, "the cursor must be `next` of an earlier answer, an event id, or `now`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_valid_for_its_own_partitions_only() {
        let [a, b, c] = [1, 2, 3].map(PartitionId);
        let cursor = FeedCursor::for_all(&[a, b], &[7; 100]);
        let decode = |partitions: &[PartitionId]| FeedCursor::decode(&cursor.encode(), partitions).unwrap();
        assert_eq!(decode(&[a, b]), Some(cursor.clone()));
        assert_eq!(decode(&[b]), Some(FeedCursor::for_all(&[b], &[7; 100])));
        assert_eq!(decode(&[b, c]), None);
        assert!(FeedCursor::decode(&[2, 0], &[a]).is_err());
        assert!(FeedCursor::decode(&[3, 0], &[a]).is_err());
    }

    #[test]
    fn long_cursors_lose_what_only_other_nodes_need() {
        let partitions: Vec<_> = (0..256).map(PartitionId).collect();
        let whole = Default::default();
        let cursor = FeedCursor::for_all(&partitions, &changes::encode(&whole));
        let short = FeedCursor::for_all(&partitions, &changes::encode_position(&whole));
        assert_eq!(FeedCursor::decode(&cursor.encode_short(), &partitions).unwrap(), Some(short));
    }
}
