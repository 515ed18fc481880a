//! Range digests on disk: one per chunk, and one for the whole store.

use std::ops::Bound;

use super::cursor::Cursor;
use super::outlook::Outlook;
use super::{HEAD_BYTES, checksum_of};
use crate::model::{Fingerprint, RangeDigest, WallTime};
use crate::storage::{Batch, Range, Read, StorageError, Table};

/// First byte of a chunk's value.
const FORMAT_CHUNK: u8 = 1;
/// First byte of the shorter value of a plain chunk: each key has one version, and none is a tombstone or has a deadline.
const FORMAT_PLAIN_CHUNK: u8 = 2;
/// Maximum size of an encoded digest.
const DIGEST_BYTES: usize = HEAD_BYTES + 72;

/// Adds the digest of the chunk that begins at `start`. From format 7 on, an outlook may follow the digest.
pub(crate) fn put_chunk(batch: &mut Batch, start: &[u8], sums: &RangeDigest, outlook: Option<&Outlook>) {
    batch.put(Table::Chunks, start, encode_sums(start, sums, outlook));
}

/// The row of a chunk.
pub(crate) struct StoredChunk {
    pub start: Vec<u8>,
    /// `None` if the row is corrupt.
    pub digest: Option<RangeDigest>,
    pub outlook: Option<Outlook>,
}

/// At most `limit` chunks that begin in a range.
pub(crate) fn chunks_in(
    store: &(impl Read + ?Sized),
    range: Range<'_>,
    limit: usize,
    reverse: bool,
) -> Result<Vec<StoredChunk>, StorageError> {
    let chunk = |(start, value): (Vec<u8>, Vec<u8>)| {
        let (digest, outlook) = decode_sums(&start, &value).unzip();
        StoredChunk { start, digest, outlook: outlook.flatten() }
    };
    Ok(store.scan(Table::Chunks, range, limit, reverse)?.into_iter().map(chunk).collect())
}

/// The first key of a chunk and its digest.
pub type ChunkRow = (Vec<u8>, Option<RangeDigest>);

/// Returns all chunks. The digest is `None` if its row is corrupt.
///
/// # Errors
/// Fails if the disk is broken.
pub fn chunks(store: &(impl Read + ?Sized)) -> Result<Vec<ChunkRow>, StorageError> {
    let all = chunks_in(store, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    Ok(all.into_iter().map(|chunk| (chunk.start, chunk.digest)).collect())
}

const ROOT: &str = "root";

/// Adds the digest of the whole store. `hashed_with` identifies the key of the hashes.
pub fn put_root(batch: &mut Batch, hashed_with: u64, sums: &RangeDigest) {
    let mut value = hashed_with.to_be_bytes().to_vec();
    value.extend_from_slice(&encode_sums(ROOT.as_bytes(), sums, None));
    batch.put(Table::Meta, ROOT, value);
}

/// Removes the digest of the whole store. The next start of the node counts all rows again.
pub fn remove_root(batch: &mut Batch) {
    batch.remove(Table::Meta, ROOT);
}

/// Returns the digest of the whole store and the identifier of its hash key. Returns `None` before the first
/// write, or if the row is corrupt.
///
/// # Errors
/// Fails if the disk is broken.
pub fn root(store: &(impl Read + ?Sized)) -> Result<Option<(u64, RangeDigest)>, StorageError> {
    let Some(value) = store.get(Table::Meta, ROOT.as_bytes())? else { return Ok(None) };
    let Some((name, sums)) = value.split_first_chunk() else { return Ok(None) };
    Ok(decode_sums(ROOT.as_bytes(), sums).map(|(sums, _)| (u64::from_be_bytes(*name), sums)))
}

fn encode_sums(name: &[u8], sums: &RangeDigest, outlook: Option<&Outlook>) -> Vec<u8> {
    let mut out = Vec::with_capacity(DIGEST_BYTES);
    out.resize(HEAD_BYTES, 0);
    let plain_keys = u16::try_from(sums.keys).ok().filter(|keys| *sums == plain(*keys, sums.live.sum));
    if let Some(keys) = plain_keys {
        out[0] = FORMAT_PLAIN_CHUNK;
        out.extend_from_slice(&keys.to_be_bytes());
        out.extend_from_slice(&sums.live.sum.to_be_bytes());
    } else {
        out[0] = FORMAT_CHUNK;
        out.extend_from_slice(&sums.keys.to_be_bytes());
        for part in [sums.live, sums.dead] {
            out.extend_from_slice(&part.count.to_be_bytes());
            out.extend_from_slice(&part.sum.to_be_bytes());
        }
        out.extend_from_slice(&sums.expiring.to_be_bytes());
        out.extend_from_slice(&sums.earliest.map_or(u64::MAX, |earliest| earliest.0).to_be_bytes());
        outlook.into_iter().for_each(|outlook| outlook.encode(&mut out));
    }
    let sum = checksum_of(name, out[0], &out[HEAD_BYTES..]);
    out[1..HEAD_BYTES].copy_from_slice(&sum.to_be_bytes());
    out
}

fn plain(keys: u16, sum: u128) -> RangeDigest {
    RangeDigest { keys: keys.into(), live: Fingerprint { count: keys.into(), sum }, ..RangeDigest::default() }
}

fn decode_sums(name: &[u8], bytes: &[u8]) -> Option<(RangeDigest, Option<Outlook>)> {
    let mut at = Cursor { bytes, at: 0 };
    let format = at.u8().filter(|format| [FORMAT_CHUNK, FORMAT_PLAIN_CHUNK].contains(format))?;
    if at.u64()? != checksum_of(name, format, &bytes[HEAD_BYTES..]) {
        return None;
    }
    if format == FORMAT_PLAIN_CHUNK {
        let digest = plain(at.u16()?, at.u128()?);
        return at.is_done().then_some((digest, None));
    }
    let keys = at.u64()?;
    let live = Fingerprint { count: at.u64()?, sum: at.u128()? };
    let dead = Fingerprint { count: at.u64()?, sum: at.u128()? };
    let expiring = at.u64()?;
    let earliest = Some(at.u64()?).filter(|millis| *millis != u64::MAX).map(WallTime);
    let outlook = if at.is_done() { None } else { Some(Outlook::decode(&mut at)?) };
    at.is_done().then_some((RangeDigest { keys, live, dead, expiring, earliest }, outlook))
}
