//! Lets the collector judge and remove the edits on a [shelf] without reading their values.

use super::*;
use crate::model::DotSet;

/// All versions of a key. The values of those in `shelved` may be empty.
pub(crate) struct RowOutline {
    pub row: Row,
    pub shelved: DotSet,
}

/// `None` if the record is absent or corrupt. Damage to a value on the shelf goes unnoticed.
pub(crate) fn outline(store: &(impl Read + ?Sized), key: &Key) -> Result<Option<RowOutline>, StorageError> {
    let whole = || Ok(record(store, key)?.row().map(|row| RowOutline { row, shelved: DotSet::default() }));
    let Some((dots, shelf)) = shelf::load(store, key)? else { return whole() };
    let Record::Row(mut row) = listed(store, key, dots.clone())? else { return Ok(None) };
    let mut shelved = DotSet::default();
    for stored in shelf.rows(store, key, &dots, None) {
        let (dot, bytes) = stored?;
        let Some((version, _)) = decode_head(key, dot, bytes)? else { continue };
        row.versions.push(version);
        shelved.insert(dot);
    }
    if !shelf.has_count(row.versions.len() - dots.len()) {
        // Only the values tell the versions of the shelf from rows that a corrupt record has left.
        return whole();
    }
    row.versions.sort_by_key(|version| version.dot);
    Ok(Some(RowOutline { row, shelved }))
}

/// Adds changes to `batch` that remove the versions `gone` from the shelf of a key. Its [`outline`] must name them as shelved.
pub(crate) fn remove_shelved(
    store: &(impl Read + ?Sized),
    log: &mut ChangeLog,
    batch: &mut Batch,
    key: &Key,
    gone: &BTreeSet<Dot>,
) -> Result<(), StorageError> {
    let Some((dots, shelf)) = shelf::load(store, key)? else { return Ok(()) };
    let mut left = shelf::Shelf::default();
    let mut freed_bodies = BTreeSet::new();
    let mut kept_bodies = BTreeSet::new();
    for stored in shelf.rows(store, key, &dots, None) {
        let (dot, bytes) = stored?;
        let Some((version, body)) = decode_head(key, dot, bytes)? else { continue };
        if !gone.contains(&dot) {
            left.add(dot);
            kept_bodies.extend(body);
            continue;
        }
        log.remove(store, batch, dot)?;
        if is_collected_one_day(&version) {
            batch.remove(Table::GcCandidates, encode_dot(dot));
        }
        batch.remove(Table::Versions, place_apart(key, dot));
        freed_bodies.extend(body);
    }
    for dot in &dots {
        let bytes = store.get(Table::Versions, &place_apart(key, *dot))?.unwrap_or_default();
        kept_bodies.extend(decode_head(key, *dot, bytes)?.and_then(|(_, body)| body));
    }
    for hash in freed_bodies.difference(&kept_bodies) {
        batch.remove(Table::Bodies, place_of_body(key, hash));
    }
    batch.put(Table::Records, key.as_bytes(), shelf::encode(key, &dots, &left));
    Ok(())
}

/// Decodes a row of [`Table::Versions`]. A value in [`Table::Bodies`] stays empty, and its hash is returned.
fn decode_head(
    key: &Key,
    dot: Dot,
    bytes: Vec<u8>,
) -> Result<Option<(Version, Option<BodyHash>)>, StorageError> {
    let head = if bytes.first() == Some(&FORMAT_BODILESS) {
        decode_bodiless(key, &bytes.into()).map(|(version, hash)| (version, Some(hash)))
    } else {
        decode_known(key, bytes.into())?.row().and_then(|mut row| Some((row.versions.pop()?, None)))
    };
    Ok(head.filter(|(version, _)| version.dot == dot))
}
