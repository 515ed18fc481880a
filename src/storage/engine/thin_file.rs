//! A file that is only as long as its content.
//!
//! redb doubles the length of its file whenever it is full. Up to half of the file is then a hole, which misleads `ls` and
//! takes real space in copies. A [`ThinFile`] stores the length that redb asks for in a header. It divides this length into
//! *extents*, and appends each extent to the real file when redb first writes to it. This is known as thin provisioning.

use std::io;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use redb::{BackendError, StorageBackend};

use super::flipped_bit;

/// The last two bytes are the number of the layout of the files. A release that changes the layout raises it.
const MAGIC: &[u8; 8] = b"reknit\x00\x01";
/// Position of the length that redb has set.
const LENGTH_AT: u64 = 8;
/// Position of a length that the content durably has. A shorter file was truncated.
const SYNCED_AT: u64 = 16;
/// The header takes a whole page, so that the pages of redb stay aligned.
const HEADER_BYTES: u64 = 4096;

/// Position of the table of extents, with four bytes for each.
const EXTENTS_AT: u64 = 24;
/// Size of the smallest extents. All extents begin at a multiple of it.
const UNIT_BYTES: u64 = 64 << 10;
/// Extents double their size after this many, so each is at most 3 % of the length before it.
const EXTENTS_PER_SIZE: u64 = 32;
/// This many extents hold 128 TiB.
pub(super) const EXTENTS_MAX: u64 = 27 * EXTENTS_PER_SIZE;
/// redb at most doubles its length, or adds two regions of 4 GiB. A length beyond twice the content and this margin is damaged.
const LENGTH_MARGIN_MAX: u64 = 64 << 30;
/// An extent that ends beyond twice the content and this margin is not kept. A write to it would inflate the real file.
const EXTENT_MARGIN_MAX: u64 = 32 << 20;

/// A header, and then the extents in the order of their first writes. Bytes that were never written have any value, like
/// the free pages of redb.
#[derive(Debug)]
pub struct ThinFile<F> {
    /// A write beyond its end must extend it.
    file: F,
    length: AtomicU64,
    /// The number of bytes after the header.
    stored: Arc<AtomicU64>,
    synced: AtomicU64,
    /// For each extent, the unit at which it ends in the real file. 0 if it is not there.
    extents: Vec<AtomicU32>,
    /// The number of units that extents occupy.
    units: AtomicU32,
}

/// The findings about the header of a file that may be damaged.
#[derive(Clone, Copy, Debug)]
pub struct HeaderState {
    pub is_sound: bool,
    /// Whether the file is shorter than it was.
    pub is_cut: bool,
}

/// Whether a file is empty or has the header. Earlier versions wrote plain files of redb.
pub fn is_thin(file: &impl StorageBackend) -> io::Result<bool> {
    Ok(file.len()? == 0 || read_number(file, 0)?.to_be_bytes() == *MAGIC)
}

/// The number of the layout, if the file has the header of a later release.
pub fn later_layout(file: &impl StorageBackend) -> io::Result<Option<u16>> {
    let (found, known) = (read_number(file, 0)?, u64::from_be_bytes(*MAGIC));
    Ok((found >> u16::BITS == known >> u16::BITS && found > known).then_some(found as u16))
}

impl<F: StorageBackend> ThinFile<F> {
    /// Opens a file for which [`is_thin`] holds. Fails with [`io::ErrorKind::UnexpectedEof`] if it was truncated.
    pub fn open(file: F) -> io::Result<ThinFile<F>> {
        if file.len()? == 0 {
            let mut header = MAGIC.to_vec();
            header.resize(HEADER_BYTES as usize, 0);
            file.write(0, &header)?;
        }
        let (length, synced) = (read_number(&file, LENGTH_AT)?, read_number(&file, SYNCED_AT)?);
        if length == 0 && file.len()? > HEADER_BYTES {
            // redb would take the file as empty, and overwrite it.
            return Err(invalid_header());
        }
        let stored = file.len()?.checked_sub(HEADER_BYTES).filter(|stored| *stored >= synced);
        let stored =
            stored.ok_or(io::Error::new(io::ErrorKind::UnexpectedEof, "the end of the file is missing"))?;
        if length > 2 * stored + LENGTH_MARGIN_MAX {
            // redb would allocate a map of all these pages.
            return Err(invalid_header());
        }
        // The header may be only in the page cache, because a process was killed or a sync failed. In the second case, no
        // sync writes it unless it changes. Neither its extents nor its free space may be used before it is durable.
        let mut header = [0; HEADER_BYTES as usize];
        file.read(0, &mut header)?;
        forget_distant_extents(&mut header[EXTENTS_AT as usize..], stored)?;
        if unused_units(&header[EXTENTS_AT as usize..]).is_none() {
            // A write to one extent would destroy the pages of another.
            return Err(invalid_header());
        }
        file.write(0, &header)?;
        file.sync_data()?;
        Ok(ThinFile::with_extents(file, &header[EXTENTS_AT as usize..], [length, stored, synced]))
    }

    /// Opens a file for reading, whatever its header is. A wrong guess about an extent does no harm, because its pages then
    /// fail their checksums.
    pub fn open_damaged(file: F) -> io::Result<(ThinFile<F>, HeaderState)> {
        let mut header = [0; HEADER_BYTES as usize];
        if file.read(0, &mut header).is_err() {
            header.fill(0);
        }
        let stored = file.len()?.saturating_sub(HEADER_BYTES);
        let number = |at: u64| u64::from_be_bytes(*header[at as usize..].first_chunk().expect("eight bytes"));
        let is_cut = file.len()? < HEADER_BYTES || header.starts_with(MAGIC) && stored < number(SYNCED_AT);
        let has_length = (1..=2 * stored + LENGTH_MARGIN_MAX).contains(&number(LENGTH_AT));
        let mut is_sound = header.starts_with(MAGIC) && has_length && !is_cut;
        let table = &mut header[EXTENTS_AT as usize..][..4 * EXTENTS_MAX as usize];
        is_sound &=
            forget_distant_extents(&mut table.to_vec(), stored).is_ok() && unused_units(table).is_some();
        let covers_file = |table: &[u8]| {
            let end = table.as_chunks().0.iter().map(|end| u32::from_be_bytes(*end)).max().unwrap_or(0);
            unused_units(table) == Some(0) && u64::from(end) * UNIT_BYTES >= stored
        };
        if !covers_file(table) && flipped_bit::mend(table, covers_file) {
            is_sound = false;
        } else if !header.starts_with(&MAGIC[..2]) || header[EXTENTS_AT as usize..].starts_with(&[0; 8]) {
            // redb mostly fills its file from the start.
            let mut end = 0;
            for (extent, entry) in (0..EXTENTS_MAX).zip(header[EXTENTS_AT as usize..].as_chunks_mut().0) {
                end += units_of(extent);
                *entry = u32::try_from(end).unwrap_or(0).to_be_bytes();
            }
        }
        let opened = ThinFile::with_extents(file, &header[EXTENTS_AT as usize..], [u64::MAX, stored, stored]);
        Ok((opened, HeaderState { is_sound, is_cut }))
    }

    fn with_extents(file: F, table: &[u8], [length, stored, synced]: [u64; 3]) -> ThinFile<F> {
        let ends =
            || table.as_chunks().0.iter().take(EXTENTS_MAX as usize).map(|end| u32::from_be_bytes(*end));
        ThinFile {
            file,
            length: length.into(),
            stored: Arc::new(stored.into()),
            synced: synced.into(),
            extents: ends().map(AtomicU32::new).collect(),
            units: ends().max().unwrap_or(0).into(),
        }
    }

    /// The number of bytes that the real file has after its header, now and later.
    pub fn stored_bytes(&self) -> Arc<AtomicU64> {
        self.stored.clone()
    }

    /// The position of a piece after the header, if its extent is in the real file.
    fn find(&self, piece: &ExtentPiece) -> Option<u64> {
        let end = self.extents.get(piece.extent)?.load(Ordering::SeqCst);
        Some(u64::from(end.checked_sub(piece.extent_units)?) * UNIT_BYTES + piece.offset)
    }

    /// Appends the extent of a piece, and returns the position of the piece. The next sync makes this durable.
    fn allocate(&self, piece: &ExtentPiece) -> io::Result<u64> {
        let extent = self.extents.get(piece.extent).ok_or(io::ErrorKind::FileTooLarge)?;
        let end = self.units.fetch_add(piece.extent_units, Ordering::SeqCst) + piece.extent_units;
        // Another thread may have been faster.
        let end = extent.compare_exchange(0, end, Ordering::SeqCst, Ordering::SeqCst).err().unwrap_or(end);
        self.store_extent(piece.extent, end)?;
        self.find(piece).ok_or(io::ErrorKind::InvalidData.into())
    }

    fn store_extent(&self, extent: usize, end: u32) -> io::Result<()> {
        Ok(self.file.write(EXTENTS_AT + 4 * extent as u64, &end.to_be_bytes())?)
    }

    /// Removes the extents beyond `length`, as far as they are at the end of the real file. redb shrinks its file only
    /// after a commit, when it writes nothing else.
    fn shrink(&self, length: u64) -> io::Result<()> {
        let needed = ExtentPiece::at(length).extent + 1;
        let ends = || self.extents.iter().map(|end| end.load(Ordering::SeqCst));
        let units = ends().take(needed).max().unwrap_or(0);
        if self.units.swap(units, Ordering::SeqCst) == units {
            return Ok(());
        }
        for (extent, _) in ends().enumerate().filter(|(_, end)| *end > units) {
            self.extents[extent].store(0, Ordering::SeqCst);
            self.store_extent(extent, 0)?;
        }
        let kept = u64::from(units) * UNIT_BYTES;
        self.file.write(SYNCED_AT, &self.synced.fetch_min(kept, Ordering::SeqCst).min(kept).to_be_bytes())?;
        // The header must be durable first. Otherwise, the file would look truncated after a crash.
        self.file.sync_data()?;
        Ok(self.file.set_len(HEADER_BYTES + self.stored.fetch_min(kept, Ordering::SeqCst).min(kept))?)
    }
}

/// Clears the entries of extents far beyond the `stored` bytes. Damage or a power failure has left them, and they hold no data.
///
/// Fails if such an extent begins within the stored bytes.
fn forget_distant_extents(table: &mut [u8], stored: u64) -> io::Result<()> {
    for (extent, entry) in (0..EXTENTS_MAX).zip(table.as_chunks_mut().0) {
        let end = u64::from(u32::from_be_bytes(*entry)) * UNIT_BYTES;
        if end > 2 * stored + EXTENT_MARGIN_MAX {
            if end < stored + units_of(extent) * UNIT_BYTES {
                return Err(invalid_header());
            }
            *entry = [0; 4];
        }
    }
    Ok(())
}

/// The number of units between the extents of a table; a power failure can leave some. `None` if two extents overlap.
fn unused_units(table: &[u8]) -> Option<u64> {
    let entries = (0..EXTENTS_MAX).zip(table.as_chunks().0).filter(|(_, end)| **end != [0; 4]);
    let mut extents: Vec<(u64, u64)> =
        entries.map(|(extent, end)| (u32::from_be_bytes(*end).into(), units_of(extent))).collect();
    extents.sort_unstable();
    let (mut unused, mut last_end) = (0, 0);
    for (end, units) in extents {
        unused += end.checked_sub(units)?.checked_sub(last_end)?;
        last_end = end;
    }
    Some(unused)
}

fn units_of(extent: u64) -> u64 {
    1 << (extent / EXTENTS_PER_SIZE).saturating_sub(1)
}

fn invalid_header() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the header of the file is invalid")
}

/// The rest of an extent, from some position.
pub(super) struct ExtentPiece {
    pub extent: usize,
    extent_units: u32,
    /// The position within the extent.
    pub offset: u64,
    bytes: usize,
}

impl ExtentPiece {
    /// The size of the whole extent.
    pub fn extent_bytes(&self) -> u64 {
        u64::from(self.extent_units) * UNIT_BYTES
    }

    pub fn at(position: u64) -> ExtentPiece {
        let doublings = (position / UNIT_BYTES / EXTENTS_PER_SIZE).checked_ilog2().unwrap_or(0);
        let size = UNIT_BYTES << doublings;
        ExtentPiece {
            extent: (u64::from(doublings) * EXTENTS_PER_SIZE + position / size) as usize,
            extent_units: (size / UNIT_BYTES) as u32,
            offset: position % size,
            bytes: usize::try_from(size - position % size).unwrap_or(usize::MAX),
        }
    }
}

impl<F: StorageBackend> StorageBackend for ThinFile<F> {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.length.load(Ordering::SeqCst))
    }

    fn read(&self, mut offset: u64, mut out: &mut [u8]) -> Result<(), BackendError> {
        if offset.saturating_add(out.len() as u64) > self.len()? {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        while !out.is_empty() {
            let piece = ExtentPiece::at(offset);
            let (part, rest) = out.split_at_mut(piece.bytes.min(out.len()));
            let at = self.find(&piece).unwrap_or(u64::MAX);
            let stored =
                self.stored.load(Ordering::SeqCst).saturating_sub(at).min(part.len() as u64) as usize;
            if stored > 0 {
                self.file.read(HEADER_BYTES + at, &mut part[..stored])?;
            }
            part[stored..].fill(0);
            (offset, out) = (offset + part.len() as u64, rest);
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.file.write(LENGTH_AT, &length.to_be_bytes())?;
        if self.length.swap(length, Ordering::SeqCst) > length {
            self.shrink(length)?;
        }
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let stored = self.stored.load(Ordering::SeqCst);
        self.file.sync_data()?;
        let has_grown = self.synced.fetch_max(stored, Ordering::SeqCst) < stored;
        if has_grown { self.file.write(SYNCED_AT, &stored.to_be_bytes()) } else { Ok(()) }
    }

    fn write(&self, mut offset: u64, mut data: &[u8]) -> Result<(), BackendError> {
        while !data.is_empty() {
            let piece = ExtentPiece::at(offset);
            let (part, rest) = data.split_at(piece.bytes.min(data.len()));
            let at = self.find(&piece).map_or_else(|| self.allocate(&piece), Ok)?;
            self.file.write(HEADER_BYTES + at, part)?;
            self.stored.fetch_max(at + part.len() as u64, Ordering::SeqCst);
            (offset, data) = (offset + part.len() as u64, rest);
        }
        Ok(())
    }

    fn close(&self) -> Result<(), BackendError> {
        self.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.unlock_range(start, end)
    }
}

fn read_number(file: &impl StorageBackend, at: u64) -> io::Result<u64> {
    let mut bytes = [0; 8];
    file.read(at, &mut bytes)?;
    Ok(u64::from_be_bytes(bytes))
}

#[cfg(test)]
#[path = "thin_file_tests.rs"]
mod tests;
