//! From format 7 on, the large value of a key with one version lies apart from its record, in [`Table::Bodies`]. A new deadline then
//! writes only the record, and a listing of keys reads only that.
//!
//! ```text
//! record: format | checksum | version without its value | xxh3-64 of the value
//! ```

use super::*;

/// Minimum size of such a value.
const APART_BYTES_MIN: usize = 4096;

pub(super) fn place(key: &Key) -> Vec<u8> {
    place_of_body(key, &[0; BODY_HASH_BYTES])
}

pub(super) fn is_apart(record: &[u8]) -> bool {
    record.first() == Some(&FORMAT_APART)
}

/// The version of a row whose value belongs apart.
pub(super) fn large(versions: &[Version]) -> Option<&Version> {
    versions.first().filter(|only| versions.len() == 1 && only.value.len() >= APART_BYTES_MIN)
}

/// The row key in [`Table::Bodies`] of the value of `key`, if it lies apart.
///
/// # Errors
/// The disk is broken.
pub fn place_of_value(store: &(impl Read + ?Sized), key: &Key) -> Result<Option<Vec<u8>>, StorageError> {
    Ok(store.get(Table::Records, key.as_bytes())?.filter(|record| is_apart(record)).map(|_| place(key)))
}

/// Adds the record, and the value unless it is `stored` already.
pub(super) fn put(batch: &mut Batch, key: &Key, version: &Version, stored: Option<&Version>) {
    let mut out = vec![0; HEAD_BYTES];
    encode_header(&mut out, version);
    out.extend_from_slice(&xxh3_64(&version.value).to_be_bytes());
    batch.put(Table::Records, key.as_bytes(), seal(FORMAT_APART, key, out));
    if stored.is_none_or(|old| {
        old.value.as_ptr_range() != version.value.as_ptr_range() && old.value != version.value
    }) {
        batch.put(Table::Bodies, place(key), &version.value);
    }
}

/// Moves a large value out of a record that an earlier format or a backup has left.
pub(crate) fn move_apart(batch: &mut Batch, key: &Key, versions: &[Version]) {
    large(versions).into_iter().for_each(|version| put(batch, key, version, None));
}

/// Decodes a record. The value stays empty unless it `is_wanted`.
pub(super) fn decode(
    store: &(impl Read + ?Sized),
    key: &Key,
    record: &Bytes,
    is_wanted: impl FnOnce(&Version) -> bool,
) -> Result<Record, StorageError> {
    let Some(mut version) = sealed(key, record).and_then(|(_, rest)| decode_version(rest)) else {
        return Ok(Record::Corrupt);
    };
    let sum = std::mem::take(&mut version.value);
    if is_wanted(&version) {
        match store.get(Table::Bodies, &place(key))? {
            Some(value) if xxh3_64(&value).to_be_bytes() == *sum => version.value = value.into(),
            _ => return Ok(Record::Corrupt),
        }
    }
    Ok(Record::Row(Row::one(version)))
}

/// Like [`recent`], but a value that lies apart stays empty.
pub(crate) fn head(store: &(impl Read + ?Sized), key: &Key) -> Result<Record, StorageError> {
    match store.get(Table::Records, key.as_bytes())? {
        Some(bytes) if is_apart(&bytes) => decode(store, key, &bytes.into(), |_| false),
        Some(bytes) => shelf::decode_recent(store, key, bytes.into()),
        None => missing_record(store, key),
    }
}

/// A row as a backup has it: each value lies in its record, so one pass can read it. A damaged record stays as it is.
pub(in crate::storage) fn for_backup(
    store: &impl Read,
    table: Table,
    name: &[u8],
    value: Vec<u8>,
) -> Result<Option<Vec<u8>>, StorageError> {
    let key = match table {
        Table::Records if is_apart(&value) => Some(name),
        Table::Bodies => name.strip_suffix(&[0; BODY_HASH_BYTES]).and_then(|name| name.get(2..)),
        _ => None,
    };
    let Some(key) = key.and_then(|key| Key::try_from(Bytes::copy_from_slice(key)).ok()) else {
        return Ok(Some(value));
    };
    Ok(match record(store, &key)?.versions() {
        [version] => (table == Table::Records).then(|| encode_record(&key, version)),
        _ => Some(value),
    })
}
