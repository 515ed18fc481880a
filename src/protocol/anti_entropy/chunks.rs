//! Stored range digests. The key space is cut into chunks of about 256 keys, and each chunk has the digest of
//! its rows.
//!
//! A digest changes in the same transaction as the row, so it is always current. A keyed hash selects the keys at
//! which chunks start. Nodes with the same keys therefore have the same chunks, and no client can choose keys that
//! make a chunk large. The digests are in memory, with one row on disk per chunk and one for the whole store.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use crate::model::{Key, RangeDigest, Version};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::storage::{Batch, Read, StorageError, rows};

/// Number of rows read at a time. A row holds up to 1 MiB, and more with several versions.
const PAGE: usize = 64;

/// The chunks of one store.
#[derive(Debug)]
pub struct Chunks {
    key: FingerprintKey,
    /// By the first key. The first chunk starts before all keys.
    by_start: BTreeMap<Vec<u8>, RangeDigest>,
    total: RangeDigest,
    /// Chunks whose row on disk is outdated, including chunks that were removed.
    unsaved: BTreeSet<Vec<u8>>,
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
        let chunks = rows::chunks(store)?;
        let mut by_start = BTreeMap::new();
        let mut total = RangeDigest::default();
        for (start, digest) in &chunks {
            let Some(digest) = digest else { break };
            total.join(digest);
            by_start.insert(start.clone(), *digest);
        }
        let is_whole = match rows::root(store)? {
            Some((name, root)) => name == key.name() && root.agrees(&total) && by_start.len() == chunks.len(),
            None => false,
        };
        if is_whole && by_start.contains_key(&[][..]) {
            return Ok(Chunks { key, by_start, total, unsaved: BTreeSet::new() });
        }
        let mut counted = Chunks::count_all(store, key)?;
        counted.unsaved.extend(chunks.into_iter().map(|(start, _)| start));
        Ok(counted)
    }

    /// Computes the digests of a store from its rows. Leaves out records that fail their checksum.
    ///
    /// # Errors
    /// The storage failed.
    pub fn count_all(store: &(impl Read + ?Sized), key: FingerprintKey) -> Result<Chunks, StorageError> {
        let mut by_start = BTreeMap::from([(Vec::new(), RangeDigest::default())]);
        let mut total = RangeDigest::default();
        let mut start = Vec::new();
        for_each_row(store, &KeyRange::all(), |at, versions| {
            let digest = key.digest(at, versions.unwrap_or_default());
            if digest.count() > 0 && key.is_boundary(at) {
                start = at.as_bytes().to_vec();
            }
            total.join(&digest);
            by_start.entry(start.clone()).or_default().join(&digest);
        })?;
        let unsaved = by_start.keys().cloned().collect();
        Ok(Chunks { key, by_start, total, unsaved })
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
        let (old, new) = (self.key.digest(key, before), self.key.digest(key, after));
        let mut up_to_key =
            self.by_start.range_mut::<[u8], _>((Bound::Unbounded, Bound::Included(key.as_bytes())));
        let (start, digest) = up_to_key.next_back().expect("the first chunk begins before every key");
        let start = start.clone();
        digest.part(&old);
        digest.join(&new);
        self.total.part(&old);
        self.total.join(&new);
        let (comes, goes) = (before.is_empty() && !after.is_empty(), after.is_empty() && !before.is_empty());
        if comes && start != key.as_bytes() && self.key.is_boundary(key) {
            self.split(store, &start, key)?;
        }
        if goes && start == key.as_bytes() {
            self.merge_into_previous(&start);
        }
        self.unsaved.insert(start);
        Ok(())
    }

    /// Recomputes the digest and the boundaries of the chunk that contains `key`. Returns the keys of corrupt
    /// records.
    ///
    /// # Errors
    /// The storage failed.
    pub fn recount(&mut self, store: &(impl Read + ?Sized), key: &[u8]) -> Result<Vec<Key>, StorageError> {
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
        self.total.part(&self.by_start[&start]);
        for (start, digest) in counted {
            self.total.join(&digest);
            self.unsaved.insert(start.clone());
            self.by_start.insert(start, digest);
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
        let start = self.start_of(start).to_vec();
        let next = self.next(&start).to_vec();
        let found = count(store, &self.key, &self.range_of(&start))?;
        // With corrupt records the digest cannot be checked. They are moved to quarantine first.
        let is_wrong = found.corrupt.is_empty() && !found.digest.agrees(&self.by_start[&start]);
        if is_wrong {
            self.recount(store, &start)?;
        }
        Ok(Scrubbed { corrupt: found.corrupt, is_wrong, next })
    }

    /// Writes the digests that changed since the last save into `batch`.
    pub fn save(&mut self, batch: &mut Batch) {
        if self.unsaved.is_empty() {
            return;
        }
        for start in std::mem::take(&mut self.unsaved) {
            match self.by_start.get(&start) {
                Some(digest) => rows::put_chunk(batch, &start, digest),
                None => batch.remove(crate::storage::Table::Chunks, start),
            }
        }
        rows::put_root(batch, self.key.name(), &self.total);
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
        self.by_start.is_empty()
    }

    /// The start of the chunk after the one at `start`. After the last chunk, continues with the first one.
    pub fn next(&self, start: &[u8]) -> &[u8] {
        let after = self.by_start.range::<[u8], _>((Bound::Excluded(start), Bound::Unbounded)).next();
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
        let inside = self.by_start.range::<[u8], _>((Bound::Excluded(range.from.as_slice()), range.upper()));
        inside.map(|(start, _)| start.as_slice()).collect()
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
        let mut chunks = self.by_start.range::<[u8], _>((Bound::Included(first), range.upper())).peekable();
        while let Some((start, whole)) = chunks.next() {
            let to = match chunks.peek() {
                Some((next, _)) => Some((*next).clone()),
                None => self.range_of(start).to,
            };
            let chunk = KeyRange { from: start.clone(), to };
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
        let mut left_out = rows::records(store, head.bounds(), FEW, false)?;
        if let (Some(to), true) = (&piece.to, left_out.len() < FEW) {
            let tail = KeyRange { from: to.clone(), to: chunk.to.clone() };
            left_out.extend(rows::records(store, tail.bounds(), FEW, false)?);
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
        for start in &self.unsaved {
            let Some(digest) = self.by_start.get(start) else { continue };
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
        let floor = self.by_start.range::<[u8], _>((Bound::Unbounded, Bound::Included(key))).next_back();
        floor.expect("the first chunk begins before every key").0
    }

    /// Splits the chunk at `start` in two. The second one starts at `key`.
    fn split(&mut self, store: &(impl Read + ?Sized), start: &[u8], key: &Key) -> Result<(), StorageError> {
        let upper = KeyRange { from: key.as_bytes().to_vec(), to: self.range_of(start).to };
        let upper = count(store, &self.key, &upper)?;
        self.by_start.insert(key.as_bytes().to_vec(), upper.digest);
        self.unsaved.insert(key.as_bytes().to_vec());
        if upper.corrupt.is_empty() {
            self.by_start.get_mut(start).expect("the caller found it").part(&upper.digest);
            return Ok(());
        }
        // It is unknown how much the corrupt rows contributed to the old digest, so both halves are counted again.
        let lower = count(store, &self.key, &self.range_of(start))?;
        let before =
            std::mem::replace(self.by_start.get_mut(start).expect("the caller found it"), lower.digest);
        self.total.part(&before);
        self.total.join(&lower.digest);
        self.total.join(&upper.digest);
        Ok(())
    }

    fn merge_into_previous(&mut self, start: &[u8]) {
        let digest = self.by_start.remove(start).expect("the caller found it");
        let previous = self.start_of(start).to_vec();
        self.by_start.get_mut(&previous).expect("just found").join(&digest);
        self.unsaved.insert(previous);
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

/// Calls `look` for each row of a range in key order, with `None` for a corrupt record.
fn for_each_row(
    store: &(impl Read + ?Sized),
    range: &KeyRange,
    mut look: impl FnMut(&Key, Option<&[Version]>),
) -> Result<(), StorageError> {
    let mut after: Option<Key> = None;
    loop {
        let from = match &after {
            Some(key) => Bound::Excluded(key.as_bytes()),
            None => Bound::Included(range.from.as_slice()),
        };
        let page = rows::records(store, (from, range.upper()), PAGE, false)?;
        let is_end = page.len() < PAGE;
        for (key, record) in &page {
            look(key, record.is_sound().then(|| record.versions()));
        }
        if is_end {
            return Ok(());
        }
        after = page.into_iter().next_back().map(|(key, _)| key);
    }
}

/// Checks all stored digests against the rows. Describes the first difference.
///
/// # Errors
/// The storage failed.
pub fn judge(store: &(impl Read + ?Sized), key: &FingerprintKey) -> Result<Option<String>, StorageError> {
    let counted = Chunks::count_all(store, key.clone())?;
    let stored: BTreeMap<Vec<u8>, Option<RangeDigest>> = rows::chunks(store)?.into_iter().collect();
    for (start, digest) in &counted.by_start {
        let agrees = stored.get(start).is_some_and(|found| found.is_some_and(|found| found.agrees(digest)));
        if !agrees {
            let name = String::from_utf8_lossy(start);
            let stored = stored.get(start);
            return Ok(Some(format!(
                "the digest of chunk `{name}` is {stored:?}, but its rows give {digest:?}"
            )));
        }
    }
    if let Some(start) = stored.keys().find(|start| !counted.by_start.contains_key(*start)) {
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

#[cfg(test)]
#[path = "chunks_tests.rs"]
mod tests;
