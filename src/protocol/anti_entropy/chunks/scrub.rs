//! Compares a chunk with its rows, in steps of a bounded size.

use super::*;

/// The rows of a chunk that the scrub has read so far.
#[derive(Debug)]
pub(super) struct ScrubbedPart {
    chunk: KeyRange,
    last: Key,
    digest: RangeDigest,
}

impl ScrubbedPart {
    /// The digest of these rows, if it covers this key.
    pub fn digest_with(&mut self, key: &Key) -> Option<&mut RangeDigest> {
        (*self.chunk.from <= *key.as_bytes() && *key <= self.last).then_some(&mut self.digest)
    }
}

impl Chunks {
    /// Like [`Chunks::scrub`], but stops once it has read `bytes_left`; the same chunk is then next. `moves` gets the changes
    /// that put large values apart from their records. `visit` sees each row.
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
        let begun = self.scrubbing.take().filter(|part| part.chunk == chunk);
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
            visit(&key, record.versions());
            *bytes_left = bytes_left.saturating_sub(record.versions().iter().map(Version::size).sum());
            if *bytes_left == 0 {
                self.scrubbing = corrupt.is_empty().then_some(ScrubbedPart { chunk, last: key, digest });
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
