//! The format of the rows. Keys and headers are encoded by hand, so the format does not depend on a library.
//!
//! Integers are big-endian, so rows sort in numerical order. Each record has an xxh3-64 checksum over its key and its
//! bytes. It also finds damage that has happened in memory, or that an earlier release has copied into a sound page.

pub(crate) mod age;
mod apart;
pub(crate) mod ballots;
pub(crate) mod catch_ups;
mod causality;
mod cell;
pub(super) mod cursor;
pub(crate) mod evidence;
pub(crate) mod former_members;
mod identity;
pub(crate) mod key_marks;
pub(crate) mod late;
mod log;
mod loose;
mod member;
pub(crate) mod merged_walk;
mod outline;
pub(crate) mod outlook;
pub(crate) mod next_rules;
pub(crate) mod own_place;
mod pieces;
pub(crate) mod policies;
pub(crate) mod progress;
mod quarantine;
#[doc(hidden)]
pub mod rebuilt;
mod recent_places;
pub(crate) mod reserved;
pub(crate) mod revocations;
mod sets;
mod shelf;
mod timeline;
mod stamp;
mod unshared;
pub(crate) mod verdicts;
mod range_digests;
pub(crate) mod walk;

use std::collections::BTreeSet;
use std::ops::Bound;

use bytes::{Buf, Bytes};
use smallvec::SmallVec;
use xxhash_rust::xxh3::{Xxh3Default, xxh3_64};

use super::{Batch, Read, StorageError, Table};
use crate::model::{Causality, Dot, Entry, Key, Row, Stamp, Version, WallTime};
pub(super) use apart::for_backup;
pub use apart::place_of_value;
pub(crate) use apart::{head, move_apart};
pub(crate) use causality::encode_unmarked;
pub use causality::{decode_causality, encode_causality};
use cursor::Cursor;
pub(super) use identity::is_identity;
pub(crate) use identity::put_identity_in;
pub use identity::{
    Identity, identity, is_filling, may_lack_keys, old_names, put_filling, put_identity, put_old_names,
};
pub(crate) use identity::{is_refilling, put_refilling};
pub use log::{
    ChangeLog, LogEntry, checkpoint, checkpoints, dots, log_entries, place, positions, put_checkpoint,
    put_position, remove_checkpoint,
};
pub(crate) use loose::LooseVersion;
pub use member::{MemberRow, members, put_member, remove_member};
pub(crate) use outline::{RowOutline, outline, remove_shelved};
pub(crate) use pieces::{PieceEnd, RowPieces, is_shelf_sound, visit_versions};
pub(super) use quarantine::put_quarantined;
pub use quarantine::{
    dots_of, key_of_orphan, orphans, put_in_quarantine, put_orphan, quarantine, quarantined_dots,
    quarantined_stamp,
};
pub(crate) use quarantine::{
    is_orphan, lacks_lost, pin_quarantined, remove_orphan, restorable, searched_dots, unless_outdated,
    was_plain,
};
pub(crate) use range_digests::{StoredChunk, chunks_in, put_chunk};
pub use range_digests::{chunks, put_root, remove_root, root};
pub(crate) use sets::gc_watermarks_after;
pub use sets::{
    CHUNKS, Runs, chunk, decode_set, dot_set, encode_set, gc_watermark, gc_watermarks, has_seen,
    put_gc_watermark, put_retired, put_runs, retired, retired_ranges, runs,
};
#[doc(hidden)]
pub use shelf::recent;
pub(crate) use shelf::{has_shelf, is_stored_apart};
pub(crate) use timeline::HistoryTimeline;
pub(crate) use unshared::{put_unshared_origins, unshared_origins};

/// The versions stored for a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// The key has no row.
    Absent,
    /// One version, or several if the key's conflict policy keeps them.
    Row(Row),
    /// The checksum does not match. The key may have a value, so it does not count as absent.
    Corrupt,
}

impl Record {
    /// The row, unless it is absent or corrupt.
    pub fn row(self) -> Option<Row> {
        match self {
            Record::Row(row) => Some(row),
            Record::Absent | Record::Corrupt => None,
        }
    }

    /// Whether the record is not corrupt.
    pub fn is_sound(&self) -> bool {
        !matches!(self, Record::Corrupt)
    }

    /// The versions in dot order; none if the record is absent or corrupt.
    pub fn versions(&self) -> &[Version] {
        match self {
            Record::Row(row) => &row.versions,
            Record::Absent | Record::Corrupt => &[],
        }
    }
}

/// First byte of a record: a checksum and one version follow.
const FORMAT_ONE_VERSION: u8 = 1;
/// First byte of a record: a checksum and the dots of several versions follow. Each version is a record of
/// its own in [`Table::Versions`], so that a write costs as much as the version that it adds.
const FORMAT_INDEX: u8 = 2;
/// First byte of a version whose value is in [`Table::Bodies`]: a checksum, the version without its value, and the
/// hash of the value follow.
const FORMAT_BODILESS: u8 = 3;
/// First byte of a record whose value lies [apart]. No flipped bit turns it into another format.
const FORMAT_APART: u8 = 12;
/// First byte of the record of a history with a [shelf].
const FORMAT_SHELVED: u8 = 15;
/// Minimum size of a transaction's value to be stored by its hash, so that equal values are stored once.
pub const BODY_BYTES_MIN: usize = 64;
pub(super) const BODY_HASH_BYTES: usize = 16;
type BodyHash = [u8; BODY_HASH_BYTES];
/// Size of an encoded dot.
pub const DOT_BYTES: usize = 16;
/// Format and checksum.
const HEAD_BYTES: usize = 9;

/// Up to this size, a checksum is faster over a copy of its parts than over each part in turn.
const COPIED_BYTES_MAX: usize = 1024;

/// Position of the dot in a record of one version: after the flags and the timestamp.
const DOT_AT: usize = HEAD_BYTES + 1 + 10;
/// End of the fields that every version has: the dot, the author's age and the votes follow the timestamp.
const VOTES_END: usize = DOT_AT + DOT_BYTES + 8 + 2;

const FLAG_TOMBSTONE: u8 = 1;
const FLAG_VOTE_WINNER: u8 = 2;
const FLAG_EXPIRES: u8 = 4;
const FLAG_CAUSALITY: u8 = 8;
const FLAGS: u8 = FLAG_TOMBSTONE | FLAG_VOTE_WINNER | FLAG_EXPIRES | FLAG_CAUSALITY;

/// The record under `key`.
///
/// # Errors
/// The disk is broken.
pub fn record(store: &(impl Read + ?Sized), key: &Key) -> Result<Record, StorageError> {
    stored_record(store, key)?.map_or_else(|| missing_record(store, key), Ok)
}

/// A key with a record in quarantine counts neither as present nor as absent.
fn missing_record(store: &(impl Read + ?Sized), key: &Key) -> Result<Record, StorageError> {
    let is_quarantined = store.get(Table::Quarantine, key.as_bytes())?.is_some();
    Ok(if is_quarantined { Record::Corrupt } else { Record::Absent })
}

/// The record of a key, unless it is absent or in quarantine.
#[inline]
pub(crate) fn stored_record(store: &(impl Read + ?Sized), key: &Key) -> Result<Option<Record>, StorageError> {
    store
        .get(Table::Records, key.as_bytes())?
        .map(|bytes| decode_stored(store, key, bytes.into()))
        .transpose()
}

/// The first key after this one that has a record.
pub(crate) fn next_key(store: &impl Read, after: &Key) -> Result<Option<Key>, StorageError> {
    let mut rows =
        store.scan(Table::Records, (Bound::Excluded(after.as_bytes()), Bound::Unbounded), 1, false)?;
    let key = rows.pop().map(|(key, _)| Key::try_from(Bytes::from(key)));
    key.transpose().map_err(|error| damaged("record key", error))
}

/// At most `limit` records with keys in `range`, in key order or in reverse order. Unlike a [walk], it loads all old edits of a history.
///
/// # Errors
/// The disk is broken, or a row has an invalid key.
pub fn records(
    store: &(impl Read + ?Sized),
    range: super::Range<'_>,
    limit: usize,
    reverse: bool,
) -> Result<Vec<(Key, Record)>, StorageError> {
    let rows = store.scan(Table::Records, range, limit, reverse)?;
    rows.into_iter()
        .map(|(key, bytes)| {
            let key = Key::try_from(Bytes::from(key)).map_err(|error| damaged("record key", error))?;
            let record = decode_stored(store, &key, bytes.into())?;
            Ok((key, record))
        })
        .collect()
}

/// Adds changes to `batch` that replace the versions `before` of `key` with `row`. An empty row removes the record.
/// `store` must contain `before`. New versions get entries in `log`.
///
/// # Errors
/// Only when the disk is broken.
pub fn put_row(
    store: &(impl Read + ?Sized),
    log: &mut ChangeLog,
    batch: &mut Batch,
    key: &Key,
    row: &Row,
    before: &[Version],
) -> Result<(), StorageError> {
    put_shelving(store, log, batch, key, row, before, &BTreeSet::new())
}

/// Like [`put_row`], and moves the versions `old` of the row to its [shelf]. `before` and `row` may both lack those that are there.
pub(crate) fn put_shelving(
    store: &(impl Read + ?Sized),
    log: &mut ChangeLog,
    batch: &mut Batch,
    key: &Key,
    row: &Row,
    before: &[Version],
    old: &BTreeSet<Dot>,
) -> Result<(), StorageError> {
    let mut shelf = shelf::beside(store, key, before)?;
    assert!(
        shelf.is_empty() || before.iter().all(|held| with_dot(&row.versions, held.dot).is_some()),
        "a removal from {key} must see the whole row"
    );
    old.iter().for_each(|dot| shelf.add(*dot));
    let (was_apart, is_apart) = (lie_apart(before), lie_apart(&row.versions));
    debug_assert!(
        [before, &row.versions].iter().all(|versions| versions.is_sorted_by_key(|version| version.dot))
    );
    for old in before {
        let kept = with_dot(&row.versions, old.dot);
        let stays = kept.is_some();
        if kept != Some(old) {
            log.remove(store, batch, old.dot)?;
        }
        if !stays && is_collected_one_day(old) {
            batch.remove(Table::GcCandidates, encode_dot(old.dot));
        }
        if was_apart && !(stays && is_apart) {
            batch.remove(Table::Versions, place_apart(key, old.dot));
            let body = body(old);
            let is_shared = is_apart && row.versions.iter().any(|version| self::body(version) == body);
            if let Some(body) = body.filter(|_| !is_shared) {
                batch.remove(Table::Bodies, place_of_body(key, &hash_of_body(body)));
            }
        }
    }
    let stored = match apart::large(before) {
        Some(old) => place_of_value(store, key)?.map(|_| old),
        None => None,
    };
    let large = apart::large(&row.versions).filter(|_| log.keeps_values_apart);
    if stored.is_some() && large.is_none() {
        batch.remove(Table::Bodies, apart::place(key));
    }
    match row.versions.as_slice() {
        [version] if large.is_some() => apart::put(batch, key, version, stored),
        [] => batch.remove(Table::Records, key.as_bytes()),
        [version] => batch.put(Table::Records, key.as_bytes(), encode_record(key, version)),
        _ => {
            let listed: Vec<Dot> = row.dots().filter(|dot| !old.contains(dot)).collect();
            batch.put(Table::Records, key.as_bytes(), shelf::encode(key, &listed, &shelf));
        }
    }
    for version in &row.versions {
        let is_there = with_dot(before, version.dot) == Some(version);
        if is_apart && !(is_there && was_apart) {
            put_apart(batch, key, version);
        }
        if is_there {
            continue;
        }
        log.append(batch, version.dot, key);
        if is_collected_one_day(version) {
            batch.put(Table::GcCandidates, encode_dot(version.dot), key.as_bytes());
        }
    }
    Ok(())
}

/// Finds a version among those of a row, which are in dot order.
fn with_dot(versions: &[Version], dot: Dot) -> Option<&Version> {
    versions.binary_search_by_key(&dot, |version| version.dot).ok().map(|at| &versions[at])
}

/// Whether the versions of a key are stored in [`Table::Versions`], each by its dot.
fn lie_apart(versions: &[Version]) -> bool {
    versions.len() > 1
}

/// The row key of a version in [`Table::Versions`]. It begins with the key, so versions of a key are
/// neighbours.
pub(super) fn place_apart(key: &Key, dot: Dot) -> Vec<u8> {
    [key.as_bytes(), &encode_dot(dot)].concat()
}

/// Whether a row of a table belongs to the record of this key.
pub fn is_of(table: Table, place: &[u8], key: &[u8]) -> bool {
    match table {
        Table::Records => place == key,
        Table::Versions => place.len() == key.len() + 16 && place.starts_with(key),
        Table::Bodies => place
            .get(2..)
            .and_then(|rest| rest.strip_prefix(key))
            .is_some_and(|hash| hash.len() == BODY_HASH_BYTES),
        _ => false,
    }
}

fn put_apart(batch: &mut Batch, key: &Key, version: &Version) {
    let Some(body) = body(version) else {
        return batch.put(Table::Versions, place_apart(key, version.dot), encode_record(key, version));
    };
    let hash = hash_of_body(body);
    let mut out = vec![0; HEAD_BYTES];
    encode_header(&mut out, version);
    out.extend_from_slice(&hash);
    batch.put(Table::Versions, place_apart(key, version.dot), seal(FORMAT_BODILESS, key, out));
    batch.put(Table::Bodies, place_of_body(key, &hash), body);
}

/// The row keys in [`Table::Bodies`] for the versions of a key.
pub fn places_of_bodies(key: &Key, versions: &[Version]) -> BTreeSet<Vec<u8>> {
    let bodies = versions.iter().filter(|_| lie_apart(versions)).filter_map(body);
    bodies.map(|body| place_of_body(key, &hash_of_body(body))).collect()
}

/// The value of a transaction, if it is large enough for a row of its own.
fn body(version: &Version) -> Option<&[u8]> {
    let is_transaction = version.causality.edit().is_some();
    (is_transaction && version.value.len() >= BODY_BYTES_MIN).then_some(&version.value)
}

pub(super) fn hash_of_body(body: &[u8]) -> [u8; BODY_HASH_BYTES] {
    let hash = blake3::hash(body);
    hash.as_bytes()[..BODY_HASH_BYTES].try_into().expect("a hash has thirty-two bytes")
}

/// The row key begins with the length of the key. Otherwise, rows of the key `ab` could be between those of the key
/// `a`.
pub(super) fn place_of_body(key: &Key, hash: &[u8]) -> Vec<u8> {
    let len = u16::try_from(key.as_bytes().len()).expect("keys are bounded").to_be_bytes();
    [&len, key.as_bytes(), hash].concat()
}

/// Reads a version whose value is in [`Table::Bodies`]; `None` if one of the two rows is missing or corrupt.
fn with_body(
    store: &(impl Read + ?Sized),
    key: &Key,
    bytes: &Bytes,
) -> Result<Option<Version>, StorageError> {
    let Some((version, hash)) = decode_bodiless(key, bytes) else { return Ok(None) };
    let body =
        store.get(Table::Bodies, &place_of_body(key, &hash))?.filter(|body| hash_of_body(body) == hash);
    Ok(body.map(|body| Version { value: body.into(), ..version }))
}

/// A version without its value, and the hash of that value; `None` if the row is corrupt.
fn decode_bodiless(key: &Key, bytes: &Bytes) -> Option<(Version, BodyHash)> {
    let (_, rest) = sealed(key, bytes).filter(|(format, _)| *format == FORMAT_BODILESS)?;
    let (head, hash) = rest.split_last_chunk()?;
    Some((decode_version(rest.slice(..head.len()))?, *hash))
}

fn encode_index(key: &Key, dots: &[Dot]) -> Vec<u8> {
    let mut out = vec![0; HEAD_BYTES];
    out.extend_from_slice(&count(dots.len()));
    for dot in dots {
        out.extend_from_slice(&encode_dot(*dot));
    }
    seal(FORMAT_INDEX, key, out)
}

fn count(count: usize) -> [u8; 4] {
    u32::try_from(count).expect("rows have far fewer parts").to_be_bytes()
}

/// Decodes a stored record. Reads its versions from [`Table::Versions`] if it has several.
fn decode_stored(store: &(impl Read + ?Sized), key: &Key, bytes: Bytes) -> Result<Record, StorageError> {
    if apart::is_apart(&bytes) {
        return apart::decode(store, key, &bytes, |_| true);
    }
    match bytes.first() {
        Some(&FORMAT_SHELVED) => shelf::decode_whole(store, key, &bytes),
        Some(&FORMAT_INDEX) => {
            decode_index(key, &bytes).map_or(Ok(Record::Corrupt), |dots| listed(store, key, dots))
        }
        _ => decode_known(key, bytes),
    }
}

/// Reads the versions with these dots from [`Table::Versions`].
fn listed(store: &(impl Read + ?Sized), key: &Key, dots: Vec<Dot>) -> Result<Record, StorageError> {
    let mut row = Row { versions: Vec::with_capacity(dots.len()) };
    for dot in dots {
        match version_apart(store, key, dot)? {
            Some(version) => row.versions.push(version),
            None => return Ok(Record::Corrupt),
        }
    }
    Ok(Record::Row(row))
}

/// The stored size of the siblings of a key, until it reaches `enough`. It holds one at a time. A key with a single version has 0.
pub(crate) fn size_apart(
    store: &(impl Read + ?Sized),
    key: &Key,
    enough: usize,
) -> Result<usize, StorageError> {
    let index =
        store.get(Table::Records, key.as_bytes())?.filter(|bytes| bytes.first() == Some(&FORMAT_INDEX));
    let mut size = 0;
    for dot in index.and_then(|bytes| decode_index(key, &bytes.into())).unwrap_or_default() {
        if size >= enough {
            break;
        }
        size += store.get(Table::Versions, &place_apart(key, dot))?.map_or(0, |bytes| bytes.len());
    }
    Ok(size)
}

/// Reads a version from [`Table::Versions`]; `None` if it is not there or corrupt.
pub(crate) fn version_apart(
    store: &(impl Read + ?Sized),
    key: &Key,
    dot: Dot,
) -> Result<Option<Version>, StorageError> {
    let Some(bytes) = store.get(Table::Versions, &place_apart(key, dot))? else { return Ok(None) };
    decode_apart(store, key, dot, bytes)
}

fn decode_apart(
    store: &(impl Read + ?Sized),
    key: &Key,
    dot: Dot,
    bytes: Vec<u8>,
) -> Result<Option<Version>, StorageError> {
    if bytes.first() == Some(&FORMAT_BODILESS) {
        return Ok(with_body(store, key, &bytes.into())?.filter(|version| version.dot == dot));
    }
    let row = decode_known(key, bytes.into())?.row();
    Ok(row.and_then(|row| row.versions.into_iter().find(|version| version.dot == dot)))
}

/// Returns the version of `key` with this dot. If that version has no row of its own, returns the whole record of the
/// key.
///
/// # Errors
/// The disk is broken.
pub fn version(store: &(impl Read + ?Sized), key: &Key, dot: Dot) -> Result<Record, StorageError> {
    if let Some(version) = version_apart(store, key, dot)? {
        return Ok(Record::Row(Row::one(version)));
    }
    record(store, key)
}

fn decode_index(key: &Key, bytes: &Bytes) -> Option<Vec<Dot>> {
    let mut at = Cursor { bytes, at: 0 };
    let (_, sum) = (at.u8()?, at.u64()?);
    if sum != checksum(key, FORMAT_INDEX, &bytes[HEAD_BYTES..]) {
        return None;
    }
    let mut dots = Vec::new();
    for _ in 0..at.u32()? {
        dots.push(at.dot()?);
    }
    at.is_done().then_some(dots)
}

/// Whether this version or its ancestors may be garbage-collected later. This is true for tombstones, versions with
/// an expiry time, and possible checkpoints.
fn is_collected_one_day(version: &Version) -> bool {
    version.tombstone
        || version.expires_at.is_some()
        || version.may_be_checkpoint()
        || version.deletes_history()
        || version.side_note().is_some()
}

/// The bytes of a record of one version: format, checksum, then the version's header, media type and value.
pub fn encode_record(key: &Key, version: &Version) -> Vec<u8> {
    let mut out = Vec::with_capacity(64 + version.content_type.len() + version.value.len());
    out.extend_from_slice(&[0; HEAD_BYTES]);
    encode_version(&mut out, version);
    seal(FORMAT_ONE_VERSION, key, out)
}

/// Writes the format and the checksum into the first bytes, which were left free.
fn seal(format: u8, key: &Key, mut record: Vec<u8>) -> Vec<u8> {
    let sum = checksum(key, format, &record[HEAD_BYTES..]);
    record[0] = format;
    record[1..HEAD_BYTES].copy_from_slice(&sum.to_be_bytes());
    record
}

/// Appends the header, media type and value of a version to `out`. Equal versions have equal bytes.
pub fn encode_version(out: &mut Vec<u8>, version: &Version) {
    encode_header(out, version);
    out.extend_from_slice(&version.value);
}

/// Like [`encode_version`], without the value.
pub(crate) fn encode_header(out: &mut Vec<u8>, version: &Version) {
    let mut flags = 0;
    if version.tombstone {
        flags |= FLAG_TOMBSTONE;
    }
    if version.vote_winner.is_some() {
        flags |= FLAG_VOTE_WINNER;
    }
    if version.expires_at.is_some() {
        flags |= FLAG_EXPIRES;
    }
    if version.causality != Causality::None {
        flags |= FLAG_CAUSALITY;
    }
    out.push(flags);
    out.extend_from_slice(&version.stamp.millis.to_be_bytes());
    out.extend_from_slice(&version.stamp.counter.to_be_bytes());
    out.extend_from_slice(&encode_dot(version.dot));
    out.extend_from_slice(&version.author_joined.0.to_be_bytes());
    out.extend_from_slice(&version.votes.to_be_bytes());
    if let Some(dot) = version.vote_winner {
        out.extend_from_slice(&encode_dot(dot));
    }
    if let Some(deadline) = version.expires_at {
        out.extend_from_slice(&deadline.0.to_be_bytes());
    }
    encode_causality(out, &version.causality);
    let content_type = version.content_type.as_bytes();
    out.push(u8::try_from(content_type.len()).expect("media types are bounded at the door"));
    out.extend_from_slice(content_type);
}

/// Reads the bytes of [`encode_record`]; all others are [`Record::Corrupt`].
pub fn decode_record(key: &Key, bytes: Bytes) -> Record {
    decode_single(key, bytes).map_or(Record::Corrupt, |version| Record::Row(Row::one(version)))
}

/// Like [`decode_record`], but fails if a later release wrote the record. It must not go to quarantine.
fn decode_known(key: &Key, bytes: Bytes) -> Result<Record, StorageError> {
    let is_known = match bytes.get(..=HEAD_BYTES) {
        Some(&[FORMAT_ONE_VERSION, .., flags]) => flags & !FLAGS == 0 && has_known_causality(flags, &bytes),
        Some(&[format, ..]) => format <= FORMAT_BODILESS,
        _ => true,
    };
    if !is_known && sealed(key, &bytes).is_some() {
        return Err(super::format::too_new(&format!("the record of {key} is of an unknown kind")));
    }
    Ok(decode_record(key, bytes))
}

/// Whether a record of one version with these flags has no causal metadata, or some of a known kind.
fn has_known_causality(flags: u8, record: &[u8]) -> bool {
    let size = |flag, bytes| if flags & flag == 0 { 0 } else { bytes };
    let at = VOTES_END + size(FLAG_VOTE_WINNER, DOT_BYTES) + size(FLAG_EXPIRES, 8);
    flags & FLAG_CAUSALITY == 0 || record.get(at).is_none_or(|kind| causality::is_known(*kind))
}

/// The first byte of a record and the bytes after its checksum, if that checksum is right.
pub(super) fn sealed(key: &Key, record: &Bytes) -> Option<(u8, Bytes)> {
    let mut head = Cursor { bytes: record, at: 0 };
    let (format, sum) = (head.u8()?, head.u64()?);
    let rest = record.slice(HEAD_BYTES..);
    (sum == checksum(key, format, &rest)).then_some((format, rest))
}

fn decode_single(key: &Key, mut bytes: Bytes) -> Option<Version> {
    let mut head = Cursor { bytes: &bytes, at: 0 };
    let (format, sum) = (head.u8()?, head.u64()?);
    bytes.advance(HEAD_BYTES);
    let is_sound = format == FORMAT_ONE_VERSION && sum == checksum(key, format, &bytes);
    if is_sound { decode_version(bytes) } else { None }
}

/// The timestamp and the start of the value, if this is the sound record of a *bare* value: one version without a media type, a
/// deadline or causal metadata. Most elements of collections are such.
fn decode_bare(key: &[u8], record: &[u8]) -> Option<(u64, usize)> {
    let mut at = Cursor { bytes: record, at: 0 };
    let format = at.u8()?;
    let sum = at.u64()?;
    let flags = at.u8()?;
    let millis = at.u64()?;
    let is_bare = format == FORMAT_ONE_VERSION && flags == 0 && record.get(VOTES_END) == Some(&0);
    (is_bare && sum == checksum_of(key, format, &record[HEAD_BYTES..])).then_some((millis, VOTES_END + 1))
}

pub(super) fn decode_version(mut bytes: Bytes) -> Option<Version> {
    let mut at = Cursor { bytes: &bytes, at: 0 };
    // Unknown flags are an error, because their meaning is not defined yet.
    let flags = at.u8().filter(|flags| flags & !FLAGS == 0)?;
    let stamp = Stamp { millis: at.u64()?, counter: at.u16()? };
    let dot = at.dot()?;
    let author_joined = WallTime(at.u64()?);
    let votes = at.u16()?;
    let vote_winner = if flags & FLAG_VOTE_WINNER != 0 { Some(at.dot()?) } else { None };
    let expires_at = if flags & FLAG_EXPIRES != 0 { Some(WallTime(at.u64()?)) } else { None };
    let causality =
        if flags & FLAG_CAUSALITY != 0 { causality::read_causality(&mut at)? } else { Causality::None };
    let content_type_len = usize::from(at.u8()?);
    let content_type = String::from_utf8(at.take(content_type_len)?.to_vec()).ok()?;
    let header_bytes = at.at;
    bytes.advance(header_bytes);
    let tombstone = flags & FLAG_TOMBSTONE != 0;
    Some(Version {
        stamp,
        dot,
        author_joined,
        causality,
        votes,
        vote_winner,
        tombstone,
        expires_at,
        content_type,
        value: bytes,
    })
}

fn checksum(key: &Key, format: u8, rest: &[u8]) -> u64 {
    checksum_of(key.as_bytes(), format, rest)
}

/// The checksum includes the format. Otherwise a flipped bit there would change the meaning of the other
/// bytes.
fn checksum_of(name: &[u8], format: u8, rest: &[u8]) -> u64 {
    let parts = [&(name.len() as u32).to_be_bytes()[..], name, &[format], rest];
    if name.len() + rest.len() < COPIED_BYTES_MAX {
        let mut bytes = SmallVec::<u8, COPIED_BYTES_MAX>::new();
        parts.iter().for_each(|part| bytes.extend_from_slice_copy(part));
        return xxh3_64(&bytes);
    }
    let mut hasher = Xxh3Default::new();
    parts.iter().for_each(|part| hasher.update(part));
    hasher.digest()
}

/// A dot as a row key: the origin, then the sequence number.
pub fn encode_dot(dot: Dot) -> [u8; 16] {
    let mut out = [0; 16];
    out[..8].copy_from_slice(&dot.origin.0.to_be_bytes());
    out[8..].copy_from_slice(&dot.seq.to_be_bytes());
    out
}

pub(super) fn decode_dot(bytes: &[u8]) -> Option<Dot> {
    let mut at = Cursor { bytes, at: 0 };
    let dot = at.dot()?;
    at.is_done().then_some(dot)
}

/// Returns the dots and keys of versions that may be garbage-collected later: at most `limit` of them after `after`,
/// in dot order.
///
/// # Errors
/// The disk is broken, or a row has an invalid dot or key.
pub fn gc_candidates(
    store: &(impl Read + ?Sized),
    after: Option<Dot>,
    limit: usize,
) -> Result<Vec<(Dot, Key)>, StorageError> {
    let after = after.map(encode_dot);
    let from = after.as_ref().map_or(Bound::Unbounded, |after| Bound::Excluded(after.as_slice()));
    dots_in(store, Table::GcCandidates, (from, Bound::Unbounded), limit)
}

fn dots_in(
    store: &(impl Read + ?Sized),
    table: Table,
    range: super::Range<'_>,
    limit: usize,
) -> Result<Vec<(Dot, Key)>, StorageError> {
    let rows = store.scan(table, range, limit, false)?;
    rows.into_iter()
        .map(|(dot, key)| {
            let dot = decode_dot(&dot).ok_or_else(|| damaged("dot", "wrong length"))?;
            let key = Key::try_from(Bytes::from(key)).map_err(|error| damaged("key of a dot", error))?;
            Ok((dot, key))
        })
        .collect()
}

fn damaged(what: &str, why: impl std::fmt::Display) -> StorageError {
    StorageError::Damaged(format!("{what}: {why}"))
}

#[cfg(test)]
#[path = "rows_tests.rs"]
mod tests;
