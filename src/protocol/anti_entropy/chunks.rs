//! Stored range digests. The key space is cut into chunks of about 256 keys, and each chunk has the digest of
//! its rows.
//!
//! A digest changes in the same transaction as the row, so it is always current. A keyed hash selects the keys at
//! which chunks start. Nodes with the same keys therefore have the same chunks, and no client can choose keys that
//! make a chunk large. The digests are in memory, with one row on disk per chunk and one for the whole store.
//!
//! A digest holds the number of versions and the sum of their keyed hashes. The *scrub* recounts one chunk
//! each second, or a part of one with large values. A missing row then changes the digest, so the next sync session finds it.

mod large_hashes;
mod scrub;
mod surveys;

use std::collections::BTreeMap;
use std::ops::Bound;

use crate::model::{Key, RangeDigest, Version};
use crate::protocol::anti_entropy::chunk_table::ChunkTable;
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::rows::{Record, StoredChunk};
use crate::storage::{Batch, Read, StorageError, rows};
use large_hashes::LargeHashes;

/// Number of rows that are read first. A row holds up to 1 MiB, and more with several versions.
const PAGE: usize = 16;

/// The chunks of one store.
#[derive(Debug)]
pub struct Chunks {
    key: FingerprintKey,
    /// By the first key. The first chunk starts before all keys.
    by_start: ChunkTable,
    total: RangeDigest,
    scrubbing: Option<scrub::ScrubbedPart>,
    large: LargeHashes,
    /// A recent hybrid time. Outlooks forget the keys that have ended by then.
    pub(crate) now: u64,
}

/// The digest of a range, computed from its rows.
#[derive(Debug, Default)]
pub struct Count {
    /// The digest of the rows.
    pub digest: RangeDigest,
    /// Keys whose record fails its checksum.
    pub corrupt: Vec<Key>,
}

/// The result of scrubbing one chunk.
#[derive(Debug)]
pub struct Scrubbed {
    /// Keys whose record fails its checksum.
    pub corrupt: Vec<Key>,
    /// Whether the rows did not match the stored digest.
    pub is_wrong: bool,
    /// The start of the next chunk.
    pub next: Vec<u8>,
}

impl Chunks {
    /// Loads the chunks. Computes all digests from the rows if one is missing, corrupt, or computed with another
    /// fingerprint key.
    ///
    /// # Errors
    /// The storage failed.
    pub fn load(store: &(impl Read + ?Sized), key: FingerprintKey) -> Result<Chunks, StorageError> {
        let chunks = rows::chunks_in(store, KeyRange::all().bounds(), usize::MAX, false)?;
        let mut by_start = ChunkTable::default();
        let mut total = RangeDigest::default();
        for StoredChunk { start, digest, outlook } in &chunks {
            let Some(digest) = digest else { break };
            total.join(digest);
            by_start.insert(start, *digest);
            by_start.outlooks.extend(outlook.clone().map(|outlook| (start[..].into(), outlook)));
        }
        let is_whole = match rows::root(store)? {
            Some((name, root)) => name == key.name() && root.agrees(&total) && by_start.len() == chunks.len(),
            None => false,
        };
        if is_whole && by_start.get(&[]).is_some() {
            by_start.mark_saved();
            return Ok(Chunks {
                key,
                by_start,
                total,
                scrubbing: None,
                large: LargeHashes::default(),
                now: 0,
            });
        }
        let mut counted = Chunks::count_all(store, key)?;
        for StoredChunk { start, .. } in &chunks {
            if counted.digest_of(start).is_none() {
                counted.by_start.remove(start);
            }
        }
        Ok(counted)
    }

    /// Computes the digests of a store from its rows. Leaves out records that fail their checksum.
    ///
    /// # Errors
    /// The storage failed.
    pub fn count_all(store: &(impl Read + ?Sized), key: FingerprintKey) -> Result<Chunks, StorageError> {
        let mut by_start = ChunkTable::default();
        by_start.insert(&[], RangeDigest::default());
        let mut total = RangeDigest::default();
        for_each_row(store, &KeyRange::all(), |at, versions| {
            let digest = key.digest(at, versions.unwrap_or_default());
            if digest.count() > 0 && key.is_boundary(at) {
                by_start.insert(at.as_bytes(), RangeDigest::default());
            }
            total.join(&digest);
            by_start.update(at.as_bytes(), |chunk| chunk.join(&digest), |_| false);
        })?;
        Ok(Chunks { key, by_start, total, scrubbing: None, large: LargeHashes::default(), now: 0 })
    }

    /// Updates the digests after the row of `key` changed from `before` to `after` in the store.
    ///
    /// # Errors
    /// The storage failed.
    pub fn change(
        &mut self,
        store: &(impl Read + ?Sized),
        key: &Key,
        before: &[Version],
        after: &[Version],
    ) -> Result<(), StorageError> {
        let is_start = self.replace_row(key, before, after);
        let comes = before.is_empty() && !after.is_empty();
        let goes = after.is_empty() && !before.is_empty();
        if comes && !is_start && self.key.is_boundary(key) {
            self.split(store, key)?;
        }
        if goes && is_start {
            self.merge_into_previous(key.as_bytes());
        }
        Ok(())
    }

    /// Like [`Chunks::change`], for a new row. If its key is a boundary, no later key may have a row.
    pub(crate) fn append(&mut self, key: &Key, versions: &[Version], is_boundary: bool) {
        if is_boundary && self.digest_of(key.as_bytes()).is_none() {
            self.by_start.insert(key.as_bytes(), RangeDigest::default());
        }
        self.replace_row(key, &[], versions);
    }

    /// Changes the digests that include a row. Returns whether a chunk starts at its key.
    fn replace_row(&mut self, key: &Key, before: &[Version], after: &[Version]) -> bool {
        let (old, new) = (self.large.take(&self.key, key, before), self.key.digest(key, after));
        let replace = |digest: &mut RangeDigest| {
            digest.part(&old);
            digest.join(&new);
        };
        replace(&mut self.total);
        self.large.insert(after, &new);
        self.scrubbing.iter_mut().filter_map(|part| part.digest_with(key)).for_each(replace);
        let keeps = |outlook: &mut rows::outlook::Outlook| {
            outlook.change(key, before, after, self.now);
            true
        };
        self.by_start.update(key.as_bytes(), replace, keeps) == key.as_bytes()
    }

    /// Recomputes the digest and the boundaries of the chunk that contains `key`. Returns the keys of corrupt
    /// records.
    ///
    /// # Errors
    /// The storage failed.
    pub fn recount(&mut self, store: &(impl Read + ?Sized), key: &[u8]) -> Result<Vec<Key>, StorageError> {
        self.scrubbing = None;
        let start = self.start_of(key).to_vec();
        let mut counted = BTreeMap::from([(start.clone(), RangeDigest::default())]);
        let (mut part, mut has_cut, mut corrupt) = (start.clone(), start.is_empty(), Vec::new());
        for_each_row(store, &self.range_of(&start), |at, versions| {
            let Some(versions) = versions else { return corrupt.push(at.clone()) };
            let digest = self.key.digest(at, versions);
            if digest.count() > 0 && self.key.is_boundary(at) {
                part = at.as_bytes().to_vec();
                has_cut |= part == start;
            }
            counted.entry(part.clone()).or_default().join(&digest);
        })?;
        for (start, digest) in counted {
            self.replace(&start, digest);
        }
        if !has_cut {
            // The key at which the chunk started is gone.
            self.merge_into_previous(&start);
        }
        Ok(corrupt)
    }

    /// Compares the digest of the chunk that contains `start` with its rows, and corrects the digest if it is wrong.
    ///
    /// # Errors
    /// The storage failed.
    pub fn scrub(&mut self, store: &(impl Read + ?Sized), start: &[u8]) -> Result<Scrubbed, StorageError> {
        self.scrub_part(store, start, &mut { usize::MAX }, &mut Batch::default(), |_, _| ())
    }

    /// Writes the digests that changed since the last save into `batch`.
    pub fn save(&mut self, batch: &mut Batch) {
        if self.by_start.save(batch) {
            rows::put_root(batch, self.key.name(), &self.total);
        }
    }

    /// Whether the stored chunks describe all rows. They follow these only at the end of a turn.
    pub(crate) fn is_saved(&self) -> bool {
        self.by_start.is_saved()
    }

    /// The digest of the whole store.
    pub fn root(&self) -> &RangeDigest {
        &self.total
    }

    /// The key of the hashes.
    pub fn key(&self) -> &FingerprintKey {
        &self.key
    }

    /// The number of chunks.
    pub fn len(&self) -> usize {
        self.by_start.len()
    }

    /// Always `false`: there is at least one chunk.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The start of the chunk after the one at `start`. After the last chunk, continues with the first one.
    pub fn next(&self, start: &[u8]) -> &[u8] {
        let after = self.by_start.range((Bound::Excluded(start), Bound::Unbounded)).next();
        after.map_or(&[], |(start, _)| start)
    }

    /// The key range of the chunk at `start`.
    pub fn range_of(&self, start: &[u8]) -> KeyRange {
        let next = self.next(start);
        KeyRange { from: start.to_vec(), to: (!next.is_empty()).then(|| next.to_vec()) }
    }

    /// The stored digest of the chunk at `start`.
    pub fn digest_of(&self, start: &[u8]) -> Option<&RangeDigest> {
        self.by_start.get(start)
    }

    /// The starts of chunks within a range, except the start of the range itself.
    pub fn cuts(&self, range: &KeyRange) -> Vec<&[u8]> {
        let inside = self.by_start.range((Bound::Excluded(range.from.as_slice()), range.upper()));
        inside.map(|(start, _)| start).collect()
    }

    /// The digest of a range. Reads only rows of chunks that lie partly in the range, and adds their number
    /// to `read`.
    ///
    /// # Errors
    /// The storage failed.
    pub fn range_digest(
        &self,
        store: &(impl Read + ?Sized),
        range: &KeyRange,
        read: &mut usize,
    ) -> Result<RangeDigest, StorageError> {
        let mut digest = RangeDigest::default();
        if range.is_empty() {
            return Ok(digest);
        }
        if *range == KeyRange::all() {
            return Ok(self.total);
        }
        let first = self.start_of(&range.from);
        let mut chunks = self.by_start.range((Bound::Included(first), range.upper())).peekable();
        while let Some((start, whole)) = chunks.next() {
            let to = match chunks.peek() {
                Some((next, _)) => Some(next.to_vec()),
                None => self.range_of(start).to,
            };
            let chunk = KeyRange { from: start.to_vec(), to };
            let piece = chunk.cut(range);
            if piece == chunk {
                digest.join(whole);
            } else {
                digest.join(&self.digest_of_piece(store, &chunk, whole, &piece, read)?);
            }
        }
        Ok(digest)
    }

    /// The digest of a piece of a chunk. If the rest of the chunk has few rows, subtracts these from the digest of
    /// the chunk instead of reading the piece. This is the usual case, because the chunks of both nodes start at
    /// nearly the same keys.
    fn digest_of_piece(
        &self,
        store: &(impl Read + ?Sized),
        chunk: &KeyRange,
        whole: &RangeDigest,
        piece: &KeyRange,
        read: &mut usize,
    ) -> Result<RangeDigest, StorageError> {
        const FEW: usize = 8;
        let head = KeyRange { from: chunk.from.clone(), to: Some(piece.from.clone()) };
        let mut left_out = first_records(store, &head, FEW)?;
        if let (Some(to), true) = (&piece.to, left_out.len() < FEW) {
            let tail = KeyRange { from: to.clone(), to: chunk.to.clone() };
            left_out.extend(first_records(store, &tail, FEW)?);
        }
        *read += left_out.len();
        if left_out.len() < FEW {
            let mut digest = *whole;
            for (key, record) in &left_out {
                digest.part(&self.key.digest(key, record.versions()));
            }
            return Ok(digest);
        }
        let counted = count(store, &self.key, piece)?;
        *read += counted.digest.count() as usize;
        Ok(counted.digest)
    }

    /// Finds a changed chunk whose digest is wrong, and describes the difference.
    ///
    /// # Errors
    /// The storage failed.
    pub fn first_wrong(&self, store: &(impl Read + ?Sized)) -> Result<Option<String>, StorageError> {
        for start in self.by_start.unsaved() {
            let Some(digest) = self.by_start.get(start) else { continue };
            if let Some(outlook) = self.by_start.outlooks.get(start)
                && self.lives(store, start)?.is_some_and(|lives| !outlook.fits(&lives))
            {
                return Ok(Some(format!("the rows of chunk {start:?} do not fit its {outlook:?}")));
            }
            if let Some(fault) = first_wrong_shelf(store, &self.key, &self.range_of(start))? {
                return Ok(Some(fault));
            }
            let found = count(store, &self.key, &self.range_of(start))?;
            if found.corrupt.is_empty() && !found.digest.agrees(digest) {
                return Ok(Some(format!(
                    "the digest of chunk {start:?} is {digest:?}, but its rows give {:?}",
                    found.digest
                )));
            }
        }
        Ok(None)
    }

    fn start_of(&self, key: &[u8]) -> &[u8] {
        let floor = self.by_start.range((Bound::Unbounded, Bound::Included(key))).next_back();
        floor.expect("the first chunk begins before every key").0
    }

    /// Splits the chunk that contains `key` in two. The second one starts at `key`.
    fn split(&mut self, store: &(impl Read + ?Sized), key: &Key) -> Result<(), StorageError> {
        let (start, key) = (self.start_of(key.as_bytes()).to_vec(), key.as_bytes());
        let upper = count_knowing(&self.large, store, &self.key, &self.range_of(key))?;
        if upper.corrupt.is_empty() {
            self.by_start.update(&start, |lower| lower.part(&upper.digest), |_| false);
            self.by_start.insert(key, upper.digest);
            return Ok(());
        }
        // It is unknown how much the corrupt rows contributed to the old digest, so both halves are counted again.
        self.replace(key, upper.digest);
        self.replace(&start, count(store, &self.key, &self.range_of(&start))?.digest);
        Ok(())
    }

    /// Adds or replaces a chunk, and corrects the digest of the whole store.
    fn replace(&mut self, start: &[u8], digest: RangeDigest) {
        if let Some(old) = self.by_start.get(start) {
            self.total.part(old);
        }
        self.total.join(&digest);
        self.by_start.insert(start, digest);
    }

    fn merge_into_previous(&mut self, start: &[u8]) {
        let digest = self.by_start.remove(start).expect("the caller found it");
        self.by_start.update(start, |previous| previous.join(&digest), |_| false);
    }
}

/// Computes the digest of a range from its rows.
///
/// # Errors
/// The storage failed.
pub fn count(
    store: &(impl Read + ?Sized),
    key: &FingerprintKey,
    range: &KeyRange,
) -> Result<Count, StorageError> {
    let mut count = Count::default();
    for_each_row(store, range, |at, versions| match versions {
        Some(versions) => count.digest.join(&key.digest(at, versions)),
        None => count.corrupt.push(at.clone()),
    })?;
    Ok(count)
}

/// The first records of a range, without the old edits of histories. No digest includes these.
pub(super) fn first_records(
    store: &(impl Read + ?Sized),
    range: &KeyRange,
    limit: usize,
) -> Result<Vec<(Key, Record)>, StorageError> {
    RecordWalk::new(store, range.bounds(), false, RecordNeed::ALL, limit).take(limit).collect()
}

/// Calls `look` for each row of a range in key order, with `None` for a corrupt record.
fn for_each_row(
    store: &(impl Read + ?Sized),
    range: &KeyRange,
    mut look: impl FnMut(&Key, Option<&[Version]>),
) -> Result<(), StorageError> {
    for row in RecordWalk::new(store, range.bounds(), false, RecordNeed::ALL, PAGE) {
        let (key, record) = row?;
        look(&key, record.is_sound().then(|| record.versions()));
    }
    Ok(())
}

/// Checks all stored digests against the rows. Describes the first difference.
///
/// # Errors
/// The storage failed.
pub fn judge(store: &(impl Read + ?Sized), key: &FingerprintKey) -> Result<Option<String>, StorageError> {
    if let Some(fault) = first_wrong_shelf(store, key, &KeyRange::all())? {
        return Ok(Some(fault));
    }
    let counted = Chunks::count_all(store, key.clone())?;
    let stored: BTreeMap<Vec<u8>, Option<RangeDigest>> = rows::chunks(store)?.into_iter().collect();
    for (start, digest) in counted.by_start.range((Bound::Unbounded, Bound::Unbounded)) {
        let agrees = stored.get(start).is_some_and(|found| found.is_some_and(|found| found.agrees(digest)));
        if !agrees {
            let name = String::from_utf8_lossy(start);
            let stored = stored.get(start);
            return Ok(Some(format!(
                "the digest of chunk `{name}` is {stored:?}, but its rows give {digest:?}"
            )));
        }
    }
    if let Some(start) = stored.keys().find(|start| counted.digest_of(start).is_none()) {
        return Ok(Some(format!(
            "chunk `{}` starts at a key that is no boundary",
            String::from_utf8_lossy(start)
        )));
    }
    match rows::root(store)? {
        Some((_, root)) if root.agrees(&counted.total) => Ok(None),
        root => {
            Ok(Some(format!("the digest of the store is {root:?}, but its rows give {:?}", counted.total)))
        }
    }
}

/// Describes the first history whose recent versions have another digest than its whole row.
fn first_wrong_shelf(
    store: &(impl Read + ?Sized),
    key: &FingerprintKey,
    range: &KeyRange,
) -> Result<Option<String>, StorageError> {
    for row in RecordWalk::new(store, range.bounds(), false, RecordNeed::HEADS, PAGE) {
        let (at, recent) = row?;
        if recent.versions().len() > 1
            && rows::has_shelf(store, &at)?
            && let Record::Row(whole) = rows::record(store, &at)?
            && !key.digest(&at, &whole.versions).agrees(&key.digest(&at, recent.versions()))
        {
            return Ok(Some(format!("the digest of {at} depends on the edits on its shelf")));
        }
    }
    Ok(None)
}

/// Like [`count`], but reads no value whose hash is known. It therefore does not notice if such a value is corrupt.
fn count_knowing(
    large: &LargeHashes,
    store: &(impl Read + ?Sized),
    key: &FingerprintKey,
    range: &KeyRange,
) -> Result<Count, StorageError> {
    let mut count = Count::default();
    let mut walk = RecordWalk::new(store, range.bounds(), false, RecordNeed::HEADS, PAGE);
    while let Some((at, mut record)) = walk.next_record()? {
        let head = record.versions().first().filter(|_| walk.is_apart);
        let known = head.and_then(|head| large.get(head.dot));
        if walk.is_apart && known.is_none() {
            record = rows::record(store, &at)?;
        }
        let digest = key.digest(&at, record.versions());
        count.digest.join(&RangeDigest { live: known.unwrap_or(digest.live), ..digest });
        count.corrupt.extend((!record.is_sound()).then_some(at));
    }
    Ok(count)
}

#[cfg(test)]
#[path = "chunks_tests.rs"]
mod tests;
