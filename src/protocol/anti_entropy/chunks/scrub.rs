//! Compares a chunk with its rows, in steps of a bounded size.

use super::*;
use crate::storage::rows::RowPieces;

/// The rows of a chunk that the scrub has read so far.
#[derive(Debug)]
pub(super) struct ScrubbedPart {
    chunk: KeyRange,
    last: Key,
    digest: RangeDigest,
    /// The old edits of the last key that are not checked yet.
    shelf: Option<RowPieces>,
}

impl ScrubbedPart {
    /// The digest of these rows, if it covers this key.
    pub fn digest_with(&mut self, key: &Key) -> Option<&mut RangeDigest> {
        (*self.chunk.from <= *key.as_bytes() && *key <= self.last).then_some(&mut self.digest)
    }
}

impl Chunks {
    /// Like [`Chunks::scrub`], but stops once it has read `bytes_left`; the same chunk is then next. `moves` gets the changes
    /// that put large values apart from their records. `visit` sees each row, except a history whose shelf has several pieces.
    pub(crate) fn scrub_part(
        &mut self,
        store: &(impl Read + ?Sized),
        start: &[u8],
        bytes_left: &mut usize,
        moves: &mut Batch,
        mut visit: impl FnMut(&Key, &[Version]),
    ) -> Result<Scrubbed, StorageError> {
        let start = self.start_of(start).to_vec();
        let (chunk, next, mut corrupt) = (self.range_of(&start), self.next(&start).to_vec(), Vec::new());
        let mut begun = self.scrubbing.take().filter(|part| part.chunk == chunk);
        if let Some(part) = &mut begun {
            part.shelf = check_shelf(store, part.shelf.take(), bytes_left, &mut corrupt)?;
            if part.shelf.is_some() || *bytes_left == 0 {
                self.scrubbing = begun.filter(|_| corrupt.is_empty());
                return Ok(Scrubbed { corrupt, is_wrong: false, next: start });
            }
        }
        let from =
            begun.as_ref().map_or(Bound::Included(&*start), |part| Bound::Excluded(part.last.as_bytes()));
        let mut walk = RecordWalk::new(store, (from, chunk.upper()), false, RecordNeed::ALL, 1);
        let mut digest = begun.map(|part| part.digest).unwrap_or_default();
        while let Some((key, record)) = walk.next_record()? {
            let of_row = self.key.digest(&key, record.versions());
            self.large.insert(record.versions(), &of_row);
            digest.join(&of_row);
            corrupt.extend((!record.is_sound()).then(|| key.clone()));
            if !walk.is_apart && self.by_start.saves_outlooks {
                rows::move_apart(moves, &key, record.versions());
            }
            spend(bytes_left, record.versions());
            let mut shelf = if record.versions().len() > 1 { RowPieces::begin(store, &key)? } else { None };
            match &mut shelf {
                None => visit(&key, record.versions()),
                Some(pieces) => {
                    let first = pieces.next_piece(store)?;
                    spend(bytes_left, first.as_deref().unwrap_or_default());
                    match first {
                        Some(mut whole) if pieces.is_complete() => {
                            whole.extend_from_slice(record.versions());
                            whole.sort_by_key(|version| version.dot);
                            visit(&key, &whole);
                        }
                        Some(_) => {}
                        None => {
                            corrupt.push(key.clone());
                            shelf = None;
                        }
                    }
                }
            }
            let shelf = check_shelf(store, shelf, bytes_left, &mut corrupt)?;
            if *bytes_left == 0 {
                self.scrubbing =
                    corrupt.is_empty().then_some(ScrubbedPart { chunk, last: key, digest, shelf });
                return Ok(Scrubbed { corrupt, is_wrong: false, next: start });
            }
        }
        // With corrupt records the digest cannot be checked. They are moved to quarantine first.
        let is_wrong =
            corrupt.is_empty() && !self.digest_of(&start).is_some_and(|stored| stored.agrees(&digest));
        if is_wrong {
            self.recount(store, &start)?;
        }
        Ok(Scrubbed { corrupt, is_wrong, next })
    }
}

/// Reads pieces of a shelf while bytes are left, and returns its rest. Adds its key to `corrupt` if it is damaged.
fn check_shelf(
    store: &(impl Read + ?Sized),
    shelf: Option<RowPieces>,
    bytes_left: &mut usize,
    corrupt: &mut Vec<Key>,
) -> Result<Option<RowPieces>, StorageError> {
    let Some(mut pieces) = shelf else { return Ok(None) };
    while !pieces.is_complete() && *bytes_left > 0 {
        let Some(piece) = pieces.next_piece(store)? else {
            corrupt.push(pieces.key().clone());
            return Ok(None);
        };
        spend(bytes_left, &piece);
    }
    Ok(Some(pieces).filter(|pieces| !pieces.is_complete()))
}

fn spend(bytes_left: &mut usize, read: &[Version]) {
    *bytes_left = bytes_left.saturating_sub(read.iter().map(Version::size).sum());
}
