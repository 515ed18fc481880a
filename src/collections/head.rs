//! The type, the size and the deadline of a key, and the row with which a listing shows a collection.

use bytes::Bytes;

use super::element::Element;
use super::entries::{below, borrowed};
use super::life::Lives;
use super::removal::Removals;
use super::section::SectionId;
use super::summary::OwnerSummary;
use crate::model::collection::{CollectionKind, STREAM_MARK};
use crate::model::{Dot, Key, Origin, Policy, Row, Stamp, Version, WallTime};
use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::view;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::rows::{self, Record};
use crate::storage::{Read, StorageError, Table};

/// The name of the type follows this in the media type of a listed collection.
const MEDIA_TYPE: &str = "application/vnd.reknit.";

#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct KeyHead {
    /// `None` for a string.
    pub kind: Option<CollectionKind>,
    /// The number of elements, or of bytes.
    pub len: u64,
    pub deadline: Option<WallTime>,
}

impl KeyHead {
    /// The key that has this version in a listing. No write has the sequence number 0.
    pub fn of(version: &Version) -> KeyHead {
        let name = version.content_type.strip_prefix(MEDIA_TYPE).filter(|_| version.dot.seq == 0);
        let kind = CollectionKind::ALL.into_iter().find(|kind| name == Some(kind.name()));
        let count = kind.and_then(|_| str::from_utf8(&version.value).ok()?.parse().ok());
        KeyHead { kind, len: count.unwrap_or(version.value.len() as u64), deadline: version.expires_at }
    }

    /// The first type that has elements.
    pub fn of_counts(counts: [u64; 5], has_mark: bool, deadline: Option<WallTime>) -> Option<KeyHead> {
        let (kind, count) = CollectionKind::ALL.into_iter().zip(counts).find(|(_, count)| *count > 0)?;
        Some(KeyHead {
            kind: Some(kind),
            len: count - u64::from(has_mark && kind == CollectionKind::Stream),
            deadline,
        })
    }
}

/// The collection under a key, even if a string hides it.
pub(crate) fn head_of(
    store: &dyn Read,
    owner: &Key,
    summary: &OwnerSummary,
    now: u64,
) -> Result<Option<KeyHead>, StorageError> {
    let (floor, deadline) = summary.bounds(now);
    let stream = summary.section(SectionId::Names(CollectionKind::Stream));
    let has_mark = stream.is_some_and(|section| section.ends[1].get(8..) == Some(STREAM_MARK));
    match summary.shows_at(floor) {
        Some(shows) => Ok(KeyHead::of_counts(summary.counts(), has_mark, deadline).filter(|_| shows)),
        None => head_by_rows(store, owner, now),
    }
}

pub(super) fn head_by_rows(store: &dyn Read, owner: &Key, now: u64) -> Result<Option<KeyHead>, StorageError> {
    let (floor, deadline) = Lives::load(store, owner)?.unwrap_or_default().bounds(now);
    let (mut counts, mut has_mark, removals) = ([0; 5], false, Removals::load(store, owner)?);
    // The score of a member tells whether it lies in a removed range.
    let need = if removals.count() > 0 { RecordNeed::ALL } else { RecordNeed::HEADS };
    for row in RecordWalk::new(store, borrowed(&below(owner.head().as_bytes())), false, need, 16) {
        let (key, record) = row?;
        if let Some((kind, name)) = key.element()
            && Element::of_row(&key, record.versions()).is_some_and(|(_, time)| time >= floor)
            && !removals.covers(store, &key, record.versions())?
        {
            counts[kind as usize] += 1;
            has_mark |= kind == CollectionKind::Stream && name == STREAM_MARK;
        }
    }
    Ok(KeyHead::of_counts(counts, has_mark, deadline))
}

/// The record with which a listing shows a head. Other rows stay as they are.
pub(crate) fn fill_head(
    store: &dyn Read,
    key: &Key,
    record: Record,
    now: u64,
) -> Result<Record, StorageError> {
    let Some(owner) = key.owner().filter(|_| key.is_head()) else { return Ok(record) };
    let Some(summary) = OwnerSummary::load(store, &owner)? else { return Ok(record) };
    if summary.has_string
        && view::shown(Policy::default(), rows::head(store, &owner)?.versions(), now).is_some()
    {
        return Ok(record);
    }
    if summary.was_damaged && !quarantined(store, &owner, 1)?.is_empty() {
        return Ok(Record::Corrupt);
    }
    let Some(KeyHead { kind: Some(kind), len, deadline }) = head_of(store, &owner, &summary, now)? else {
        return Ok(record);
    };
    let written = WallTime(summary.shown_times.map_or(now, |(_, newest)| newest));
    let change = Change::Value {
        value: len.to_string().into(),
        content_type: [MEDIA_TYPE, kind.name()].concat(),
        ttl: None,
    };
    let version = change.into_version(
        written,
        Stamp::at(written),
        Dot { origin: Origin(summary.changed_at), seq: 0 },
        written,
    );
    Ok(Record::Row(Row::one(Version { expires_at: deadline, ..version })))
}

/// The first rows of an owner that are in quarantine.
pub(crate) fn quarantined(store: &dyn Read, owner: &Key, limit: usize) -> Result<Vec<Key>, StorageError> {
    let rows = store.scan(Table::Quarantine, borrowed(&below(owner.head().as_bytes())), limit, false)?;
    Ok(rows.into_iter().filter_map(|(key, _)| Key::try_from(Bytes::from(key)).ok()).collect())
}
