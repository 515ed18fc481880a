//! A stream as a collection: its entries by id and writer, and one further element for the state that outlasts them.

use std::ops::Bound::Included;
use std::ops::RangeInclusive;

use bytes::{Buf, Bytes};

use super::elements::{GatheredBytes, from_end, try_walk};
use crate::model::collection::STREAM_MARK;
use crate::redis::reply::{RedisReply, ReplyError};
use crate::store::{Collection, ElementRange, StoreError, pack_words, unpack_words};

/// The id of an entry: milliseconds in the upper half, and a sequence number in the lower one.
pub(super) type LogId = u128;

pub(super) const ALL_IDS: RangeInclusive<LogId> = 0..=LogId::MAX;

/// A stream inside one command.
pub(super) struct StreamLog<'a, 't> {
    elements: Collection<'a, 't>,
    has_mark: bool,
    /// The greatest id so far, also of removed entries.
    pub last_id: LogId,
    /// The greatest id that `XDEL` has removed.
    pub deleted_id: LogId,
    /// The number of removed entries.
    pub removed: u64,
}

impl<'a, 't> StreamLog<'a, 't> {
    pub fn new(mut elements: Collection<'a, 't>) -> Result<Self, StoreError> {
        let mark = elements.get(STREAM_MARK)?;
        // An imported mark has only the first field.
        let mut fields = mark.as_deref().unwrap_or_default();
        let mut log = StreamLog {
            elements,
            has_mark: mark.is_some(),
            last_id: fields.try_get_u128().unwrap_or(0),
            deleted_id: fields.try_get_u128().unwrap_or(0),
            removed: fields.try_get_u64().unwrap_or(0),
        };
        log.last_id = log.last_id.max(log.end_id(true)?);
        Ok(log)
    }

    pub fn exists(&self) -> bool {
        self.elements.len() > 0
    }

    pub fn len(&self) -> u64 {
        self.elements.len().saturating_sub(self.has_mark.into())
    }

    /// The id of the first or the last entry, or 0.
    pub fn end_id(&mut self, is_last: bool) -> Result<LogId, StoreError> {
        Ok(self
            .elements
            .range(&entry_range(ALL_IDS, is_last, 1))?
            .first()
            .map_or(0, |entry| id_of(&entry.name)))
    }

    /// Entries as replies: each is its id, and its fields and values.
    pub fn entries(
        &mut self,
        range: &ElementRange,
        gathered: &mut GatheredBytes,
    ) -> Result<Vec<RedisReply>, ReplyError> {
        let mut entries = Vec::new();
        try_walk(&mut self.elements, range, |entry| {
            let words = unpack_words(entry.value).into_iter().map(RedisReply::Bulk).collect();
            let entry = RedisReply::Array(vec![id_reply(id_of(&entry.name)), RedisReply::Array(words)]);
            gathered.add(entry.size())?;
            entries.push(entry);
            Ok(true)
        })?;
        Ok(entries)
    }

    /// The first id from `least` on that no other node gives meanwhile. The low 32 bits of its sequence number stand for this process.
    pub fn own_id_from(&self, least: LogId) -> LogId {
        // The highest of these bits keeps it apart from the ids of a keeper, which counts from 0.
        let own = least >> 32 << 32 | LogId::from(self.elements.writer() >> 32 | 1 << 31);
        if own >= least { own } else { own.checked_add(1 << 32).unwrap_or(least) }
    }

    pub fn append(&mut self, id: LogId, words: &[Bytes]) -> Result<(), StoreError> {
        self.last_id = id;
        self.elements.put(&entry_name(id, self.elements.writer()), pack_words(words)).map(drop)
    }

    /// Removes the first `limit` entries with these ids, and returns their number.
    pub fn remove(&mut self, ids: RangeInclusive<LogId>, limit: u64) -> Result<u64, StoreError> {
        let range = entry_range(ids, false, limit);
        let found = self.elements.count(&range)?;
        if found == 0 {
            return Ok(0);
        }
        // The mark comes first, because a collection that becomes empty loses its deadline.
        self.removed = self.removed.saturating_add(found);
        self.save()?;
        self.elements.remove_range(&range)
    }

    /// Writes the public fields.
    pub fn save(&mut self) -> Result<(), StoreError> {
        let fields =
            [&self.last_id.to_be_bytes()[..], &self.deleted_id.to_be_bytes(), &self.removed.to_be_bytes()];
        self.has_mark = true;
        self.elements.put(STREAM_MARK, fields.concat().into()).map(drop)
    }
}

/// The entries of all writers with these ids.
pub(super) fn entry_range(ids: RangeInclusive<LogId>, reverse: bool, limit: u64) -> ElementRange {
    let names = (Included(entry_name(*ids.start(), 0)), Included(entry_name(*ids.end(), u64::MAX)));
    ElementRange { ranks: 0..=0, names, ..from_end(reverse, limit) }
}

fn entry_name(id: LogId, writer: u64) -> Bytes {
    // Even an entry with the greatest id must precede the mark.
    let writer = writer >> u32::from(id == LogId::MAX);
    [&id.to_be_bytes()[..], &writer.to_be_bytes()].concat().into()
}

fn id_of(mut name: &[u8]) -> LogId {
    name.try_get_u128().unwrap_or(0)
}

/// Reads `MILLIS-SEQUENCE`, or `MILLIS` with this sequence number.
pub(super) fn parse_id(word: &[u8], sequence: u64) -> Result<LogId, ReplyError> {
    let id = std::str::from_utf8(word).ok().and_then(|text| {
        let (millis, sequence) =
            text.split_once('-').map_or((text, Ok(sequence)), |(millis, rest)| (millis, rest.parse()));
        Some(LogId::from(millis.parse::<u64>().ok()?) << 64 | LogId::from(sequence.ok()?))
    });
    id.ok_or_else(|| "ERR Invalid stream ID specified as stream command argument".into())
}

pub(super) fn id_text(id: LogId) -> Bytes {
    format!("{}-{}", id >> 64, id as u64).into()
}

pub(super) fn id_reply(id: LogId) -> RedisReply {
    RedisReply::Bulk(id_text(id))
}
