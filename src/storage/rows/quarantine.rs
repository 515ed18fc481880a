//! Data that reads do not return: corrupt records in quarantine, and orphaned versions.

use std::ops::Bound;

use bytes::Bytes;

use super::cursor::Cursor;
use super::*;

/// Replaces a corrupt record. `dots` are the dots of its versions.
///
/// Versions that have a row of their own and are intact form the new record. If some versions cannot be read, the
/// bytes of the record go to quarantine, together with the dots of those versions. Returns the lost dots.
///
/// # Errors
/// Fails if the disk is broken.
pub fn put_in_quarantine(
    store: &(impl Read + ?Sized),
    log: &mut ChangeLog,
    batch: &mut Batch,
    key: &Key,
    mut record: Vec<u8>,
    dots: &[Dot],
) -> Result<Vec<Dot>, StorageError> {
    if let Some(value) = store.get(Table::Bodies, &apart::place(key))? {
        let length = count(record.len());
        record.extend(value.into_iter().chain(length));
    }
    let (mut saved, mut lost) = (Vec::new(), Vec::new());
    for dot in dots {
        match version_apart(store, key, *dot)? {
            Some(version) => saved.push(version),
            None => lost.push(*dot),
        }
    }
    saved.sort_by_key(|version| version.dot);
    batch.remove(Table::Records, key.as_bytes());
    for dot in dots {
        log.remove(store, batch, *dot)?;
        batch.remove(Table::GcCandidates, encode_dot(*dot));
        batch.remove(Table::Versions, place_apart(key, *dot));
    }
    let (first, last) = (place_of_body(key, &[]), place_of_body(key, &[u8::MAX; BODY_HASH_BYTES]));
    let range = (Bound::Included(first.as_slice()), Bound::Included(last.as_slice()));
    for (place, _) in store.scan(Table::Bodies, range, usize::MAX, false)? {
        batch.remove(Table::Bodies, place);
    }
    // Readers pass the lost versions from now on. A restored disk that has them again must not let these readers continue.
    log.skip_place();
    put_row(store, log, batch, key, &Row { versions: saved }, &[])?;
    if !lost.is_empty() || dots.is_empty() {
        put_quarantined(batch, key, record, &lost);
    }
    Ok(lost)
}

/// Adds the bytes of a corrupt record to `batch`, with the dots of the versions that were lost.
pub(in crate::storage) fn put_quarantined(batch: &mut Batch, key: &Key, mut record: Vec<u8>, lost: &[Dot]) {
    for dot in lost {
        record.extend_from_slice(&encode_dot(*dot));
    }
    record.extend_from_slice(&(lost.len() as u32).to_be_bytes());
    batch.put(Table::Quarantine, key.as_bytes(), record);
}

/// Adds a dot that no node issues to the lost dots of `key`. Only a new version then ends its quarantine.
pub(crate) fn pin_quarantined(store: &impl Read, batch: &mut Batch, key: &Key) -> Result<(), StorageError> {
    let mut lost = quarantined_dots(store, key)?;
    let mut record = store.get(Table::Quarantine, key.as_bytes())?.unwrap_or_default().to_vec();
    record.truncate(record.len().saturating_sub(lost.len() * 16 + 4));
    lost.push(Dot::NEVER);
    put_quarantined(batch, key, record, &lost);
    Ok(())
}

/// Returns at most `limit` keys in quarantine, starting at `from`.
///
/// # Errors
/// Fails if the disk is broken or a key is invalid.
pub fn quarantine(
    store: &(impl Read + ?Sized),
    from: Bound<&[u8]>,
    limit: usize,
) -> Result<Vec<Key>, StorageError> {
    keys_in(store, (from, Bound::Unbounded), limit, false)
}

/// At most `limit` keys in quarantine within a range, in key order or in reverse order.
pub(super) fn keys_in(
    store: &(impl Read + ?Sized),
    range: crate::storage::Range<'_>,
    limit: usize,
    reverse: bool,
) -> Result<Vec<Key>, StorageError> {
    let rows = store.scan(Table::Quarantine, range, limit, reverse)?;
    let key = |(key, _)| Key::try_from(Bytes::from(key)).map_err(|error| damaged("key in quarantine", error));
    rows.into_iter().map(key).collect()
}

/// Returns the dots that were lost with the quarantined record of `key`.
///
/// # Errors
/// Fails if the disk is broken.
pub fn quarantined_dots(store: &(impl Read + ?Sized), key: &Key) -> Result<Vec<Dot>, StorageError> {
    let bytes = store.get(Table::Quarantine, key.as_bytes())?.unwrap_or_default();
    let Some((rest, count)) = bytes.split_last_chunk::<4>() else { return Ok(Vec::new()) };
    let count = u32::from_be_bytes(*count) as usize;
    let dots = count.checked_mul(16).and_then(|len| rest.len().checked_sub(len)).map(|at| &rest[at..]);
    Ok(dots.unwrap_or_default().as_chunks::<16>().0.iter().filter_map(|dot| decode_dot(dot)).collect())
}

/// The lost dots of the quarantined record of `key`, unless the search for them has ended.
pub(crate) fn searched_dots(
    store: &(impl Read + ?Sized),
    key: &Key,
) -> Result<Option<Vec<Dot>>, StorageError> {
    let lost = quarantined_dots(store, key)?;
    let has_ended = lost.is_empty() || lost.contains(&Dot::NEVER);
    Ok((!has_ended).then_some(lost))
}

/// Whether a version that was lost with the quarantined record of `key` has not returned.
pub(crate) fn lacks_lost(store: &(impl Read + ?Sized), key: &Key) -> Result<bool, StorageError> {
    for dot in quarantined_dots(store, key)? {
        if place(store, dot)?.is_none() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The record as listings and the change feed show it. While lost versions are searched, it may hold the older ones of a stale
/// peer, and counts as corrupt (regression `listings_of_corrupt_records_and_a_stale_peer`).
pub(crate) fn unless_outdated(
    store: &(impl Read + ?Sized),
    key: &Key,
    record: Record,
) -> Result<Record, StorageError> {
    let may_be_outdated = searched_dots(store, key)?.is_some() && lacks_lost(store, key)?;
    Ok(if may_be_outdated { Record::Corrupt } else { record })
}

/// Whether the quarantined record of `key` was one version without increments. If the damage is one bit of the two bytes that
/// tell this, the checksum finds it.
pub(crate) fn was_plain(store: &impl Read, key: &Key) -> Result<bool, StorageError> {
    let (mut record, lost) =
        (store.get(Table::Quarantine, key.as_bytes())?.unwrap_or_default(), quarantined_dots(store, key)?);
    record.truncate(record.len().saturating_sub(lost.len() * 16 + 4));
    // A value that lay apart follows its record, and the length of that record comes last.
    if record.first().is_some_and(|format| (format ^ FORMAT_APART).count_ones() <= 1) {
        record.truncate(record.last_chunk().map_or(0, |length| u32::from_be_bytes(*length) as usize));
    }
    let mended = itertools::iproduct!([0, HEAD_BYTES], 0..8).find_map(|(at, bit)| {
        let mut flipped = record.clone();
        *flipped.get_mut(at)? ^= 1 << bit;
        Some(Bytes::from(flipped)).filter(|flipped| sealed(key, flipped).is_some())
    });
    let head = mended.as_deref().unwrap_or(&record).get(..=HEAD_BYTES);
    Ok(lost.len() == 1
        && matches!(head, Some(&[FORMAT_ONE_VERSION | FORMAT_APART, .., flags]) if flags & FLAG_CAUSALITY == 0))
}

/// Returns the timestamp in the quarantined record of `key`. The timestamp may be damaged. It only ensures that the
/// next write gets a later one.
///
/// # Errors
/// Fails if the disk is broken.
pub fn quarantined_stamp(store: &(impl Read + ?Sized), key: &Key) -> Result<Stamp, StorageError> {
    let bytes = store.get(Table::Quarantine, key.as_bytes())?.unwrap_or_default();
    let body = Bytes::from(bytes.get(HEAD_BYTES..).unwrap_or_default().to_vec());
    let stamp = decode_version(body).map_or(Stamp::default(), |version| version.stamp);
    // No node writes the maximum timestamp, so it is damaged. The next write would need a later one, which other
    // nodes would refuse.
    Ok(if stamp.millis < Stamp::MILLIS_MAX { stamp } else { Stamp::default() })
}

/// Returns the dots of the versions in the corrupt record of `key`. If the record contains a single dot and the
/// change log has that dot for `key`, returns only this dot. Otherwise the whole log is searched.
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn dots_of(store: &(impl Read + ?Sized), key: &Key, record: &[u8]) -> Result<Vec<Dot>, StorageError> {
    if matches!(record, [FORMAT_ONE_VERSION | FORMAT_APART, ..]) {
        let named = record.get(DOT_AT..DOT_AT + 16).and_then(decode_dot);
        if let Some(dot) = named
            && dots(store, dot, dot, 1)?.iter().any(|(_, of)| of == key)
        {
            return Ok(vec![dot]);
        }
    }
    const PAGE: usize = 1024;
    let (mut found, mut after) = (Vec::new(), 0);
    loop {
        let page = log_entries(store, after, PAGE)?;
        found.extend(page.iter().filter(|entry| entry.key == *key).map(|entry| entry.dot));
        match page.last() {
            Some(last) if page.len() == PAGE => after = last.at,
            _ => return Ok(found),
        }
    }
}

/// Adds an orphaned version to `batch`.
pub fn put_orphan(batch: &mut Batch, entry: &Entry) {
    let key = entry.key.as_bytes();
    let mut value = u32::try_from(key.len()).expect("keys are bounded").to_be_bytes().to_vec();
    value.extend_from_slice(key);
    value.extend_from_slice(&encode_record(&entry.key, &entry.version));
    batch.put(Table::Orphans, encode_dot(entry.version.dot), value);
}

/// Whether the version of `key` with this dot is orphaned.
pub(crate) fn is_orphan(store: &impl Read, key: &Key, dot: Dot) -> Result<bool, StorageError> {
    let row = store.get(Table::Orphans, &encode_dot(dot))?;
    Ok(row.is_some_and(|row| key_of_orphan(&row) == Some(key.as_bytes())))
}

/// Adds the removal of an orphaned version to `batch`.
pub(crate) fn remove_orphan(batch: &mut Batch, dot: Dot) {
    batch.remove(Table::Orphans, encode_dot(dot));
}

/// Returns at most `limit` orphaned versions after `after`, in dot order. `None` is a corrupt one.
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn orphans(
    store: &(impl Read + ?Sized),
    after: Option<Dot>,
    limit: usize,
) -> Result<Vec<(Dot, Option<Entry>)>, StorageError> {
    let after = after.map(encode_dot);
    let from = after.as_ref().map_or(Bound::Unbounded, |after| Bound::Excluded(after.as_slice()));
    let rows = store.scan(Table::Orphans, (from, Bound::Unbounded), limit, false)?;
    let mut entries = Vec::new();
    for (dot, value) in rows {
        let dot = decode_dot(&dot).ok_or_else(|| damaged("orphans", "no dot"))?;
        let mut at = Cursor { bytes: &value, at: 0 };
        let key = at.take(4).and_then(|len| {
            let len = u32::from_be_bytes(len.try_into().ok()?);
            at.take(usize::try_from(len).ok()?)
        });
        let key = key.ok_or_else(|| damaged("orphans", "no key"))?;
        let key = Key::try_from(Bytes::copy_from_slice(key)).map_err(|error| damaged("orphans", error))?;
        let record = decode_record(&key, Bytes::copy_from_slice(&value[at.at..]));
        let version = record.versions().first().cloned();
        entries.push((dot, version.map(|version| Entry { key, version })));
    }
    Ok(entries)
}

/// An orphaned version as an import restores it: with a timestamp just after the garbage-collected delete of its key.
pub(crate) fn restorable(store: &(impl Read + ?Sized), mut orphan: Entry) -> Result<Entry, StorageError> {
    if let Some(deleted) = evidence::deleted_at(store, evidence::KeyHash::of(&orphan.key))? {
        orphan.version.stamp = orphan.version.stamp.max(deleted.next());
    }
    Ok(orphan)
}

/// The key in the row of an orphaned version; `None` if the row is corrupt.
pub fn key_of_orphan(value: &[u8]) -> Option<&[u8]> {
    let (len, rest) = value.split_first_chunk()?;
    rest.get(..usize::try_from(u32::from_be_bytes(*len)).ok()?)
}
