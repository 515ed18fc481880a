//! Reads the records of format 1. Checksums and the header of a version are those of later formats.

use bytes::Bytes;

use crate::model::{Causality, Dot, Key, Version};
use crate::storage::rows::cursor::Cursor;
use crate::storage::rows::{self, BODY_HASH_BYTES};
use crate::storage::{Read, StorageError, Table};

/// First byte of a record with one version.
const ONE_VERSION: u8 = 1;
/// First byte of a record with the dots of several versions, which are in [`Table::Versions`].
const INDEX: u8 = 3;
/// First byte of a version whose value is a head and the hash of the rest, which is in [`Table::Bodies`].
const BODILESS: u8 = 4;

/// The versions of a record, with their heads still in their values. `None` if the record is corrupt.
///
/// # Errors
/// The disk is broken, or the record is intact but not of format 1.
pub(super) fn versions(
    old: &dyn Read,
    key: &Key,
    record: &Bytes,
) -> Result<Option<Vec<Version>>, StorageError> {
    match rows::sealed(key, record) {
        None => Ok(None),
        Some((ONE_VERSION, rest)) => Ok(Some(vec![decode(key, rest)?])),
        Some((INDEX, rest)) => {
            let dots = index(&rest).ok_or_else(|| unknown(key))?;
            dots.into_iter().map(|dot| version_apart(old, key, dot)).collect()
        }
        Some(_) => Err(unknown(key)),
    }
}

/// The version of a key with several versions. `None` if it is missing or corrupt.
///
/// # Errors
/// The disk is broken, or the row is intact but not of format 1.
pub(super) fn version_apart(old: &dyn Read, key: &Key, dot: Dot) -> Result<Option<Version>, StorageError> {
    let row = old.get(Table::Versions, &rows::place_apart(key, dot))?;
    let version = match row.and_then(|row| rows::sealed(key, &row.into())) {
        None => return Ok(None),
        Some((ONE_VERSION, rest)) => decode(key, rest)?,
        Some((BODILESS, rest)) => {
            let version = decode(key, rest)?;
            let (head, hash) =
                version.value.split_last_chunk::<BODY_HASH_BYTES>().ok_or_else(|| unknown(key))?;
            let body = old.get(Table::Bodies, &rows::place_of_body(key, hash))?;
            let Some(body) = body.filter(|body| rows::hash_of_body(body) == *hash) else { return Ok(None) };
            Version { value: [head, &body].concat().into(), ..version }
        }
        Some(_) => return Err(unknown(key)),
    };
    Ok(Some(version).filter(|version| version.dot == dot))
}

fn decode(key: &Key, bytes: Bytes) -> Result<Version, StorageError> {
    rows::decode_version(bytes)
        .filter(|version| version.causality == Causality::None)
        .ok_or_else(|| unknown(key))
}

/// The dots of an index. They follow a list of runs that format 1 always leaves empty.
fn index(bytes: &[u8]) -> Option<Vec<Dot>> {
    let mut at = Cursor { bytes, at: 0 };
    at.u32().filter(|runs| *runs == 0)?;
    let dots = (0..at.u32()?).map(|_| at.dot()).collect::<Option<_>>()?;
    at.is_done().then_some(dots)
}

fn unknown(key: &Key) -> StorageError {
    StorageError::Format(format!("the tables are those of format 1, but the record of {key} is not"))
}
