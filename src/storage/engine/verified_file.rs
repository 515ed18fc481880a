//! A file that shows redb only pages with the right checksum.
//!
//! redb reads a page only after its parent. So the file learns from each [page](super::pages) that passes what its children must be.
//! The checksums are in every file that redb has written, and a page with an older content, or with that of another page, fails them too.
//! For a page that this process has written, the file remembers a hash of its own.

use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use redb::{BackendError, StorageBackend};
use xxhash_rust::xxh3::xxh3_64;

use super::pages::{HEADER_BYTES, PAGE_BYTES, PageLink, RedbHeader, RegionSizes, TreePage, TreeShape};
use super::thin_file::{EXTENTS_MAX, ExtentPiece};

/// The error number of a sector that the drive cannot read.
const EIO: i32 = 5;

/// The first damage that a file has met. redb uses no file after a failed read, and then no longer tells why.
pub(super) type MetDamage = Arc<OnceLock<String>>;

#[derive(Debug)]
pub(super) struct VerifiedFile<F> {
    file: F,
    regions: RegionSizes,
    /// By extent, an encoded [`PageExpectation`] for each page. These take a 512th of the extents that were used.
    expected: Box<[OnceLock<Box<[AtomicU64]>>]>,
    damage: MetDamage,
}

/// The hashes have [`PageExpectation::HASH_BITS`] bits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum PageExpectation {
    Unknown,
    /// The hash of all its bytes. Its links may still lack their checksums, so they tell nothing.
    Written(u64),
    /// The checksum in its parent.
    Linked(u64, TreeShape),
}

impl<F: StorageBackend> VerifiedFile<F> {
    /// The last commit must have [two phases](RedbHeader::has_two_phases), unless the file is empty.
    pub fn open(file: F, damage: MetDamage) -> io::Result<VerifiedFile<F>> {
        let header = read_header(&file)?;
        let regions = header.map_or(RegionSizes::USUAL, |header| header.regions());
        let expected = (0..EXTENTS_MAX).map(|_| OnceLock::new()).collect();
        let opened = VerifiedFile { file, regions, expected, damage };
        // redb tests the checksum of the slot itself.
        if let Some([last, _]) = header.map(|header| header.slots()) {
            opened.expect(last.tables(regions).into_iter().chain(last.system_tables(regions)))?;
        }
        Ok(opened)
    }

    fn expectation(&self, position: u64) -> Option<&AtomicU64> {
        let piece = ExtentPiece::at(position);
        let pages = || (0..piece.extent_bytes() / PAGE_BYTES).map(|_| AtomicU64::new(0)).collect();
        self.expected.get(piece.extent)?.get_or_init(pages).get((piece.offset / PAGE_BYTES) as usize)
    }

    /// A page that was written meanwhile keeps its hash: redb has freed it, and reads it through this parent no more.
    fn expect(&self, links: impl IntoIterator<Item = PageLink>) -> io::Result<()> {
        let length = self.file.len()?;
        for link in links.into_iter().filter(|link| link.position < length) {
            let expected = PageExpectation::Linked(PageExpectation::short(link.checksum), link.shape);
            if let Some(known) = self.expectation(link.position) {
                let _ = known.compare_exchange(0, expected.encode(), Ordering::AcqRel, Ordering::Acquire);
            }
        }
        Ok(())
    }

    fn verify(&self, position: u64, bytes: &[u8]) -> io::Result<()> {
        let expected = self.expectation(position).map_or(0, |known| known.load(Ordering::Acquire));
        match PageExpectation::decode(expected) {
            PageExpectation::Written(hash) if PageExpectation::short(xxh3_64(bytes).into()) == hash => Ok(()),
            PageExpectation::Linked(checksum, shape) => {
                let page = TreePage { bytes, shape };
                if page.checksum().map(PageExpectation::short) != Some(checksum) {
                    return Err(self.damaged(position, "fails its checksum"));
                }
                let links = page.links(self.regions);
                if links.is_empty() { Ok(()) } else { self.expect(links) }
            }
            PageExpectation::Written(_) => Err(self.damaged(position, "is not what was written to it")),
            PageExpectation::Unknown => Err(self.damaged(position, "belongs to no table")),
        }
    }

    fn damaged(&self, position: u64, fault: &str) -> io::Error {
        let text = format!("page {} {fault}", position / PAGE_BYTES);
        self.damage.get_or_init(|| text.clone());
        io::Error::new(io::ErrorKind::InvalidData, text)
    }
}

/// `None` if the file is too short for one.
pub(super) fn read_header(file: &(impl StorageBackend + ?Sized)) -> io::Result<Option<RedbHeader>> {
    if file.len()? < HEADER_BYTES as u64 {
        return Ok(None);
    }
    let mut header = RedbHeader([0; HEADER_BYTES]);
    file.read(0, &mut header.0)?;
    Ok(Some(header))
}

/// Whether a read has failed because of the sectors, and not of the process or the whole drive.
pub(super) fn is_unreadable(error: &io::Error) -> bool {
    error.raw_os_error() == Some(EIO)
}

impl PageExpectation {
    const HASH_BITS: u32 = 46;

    fn short(hash: u128) -> u64 {
        hash as u64 & ((1 << Self::HASH_BITS) - 1)
    }

    /// `hash | length of keys (8) | length of values (8) | kind (2)`. A length is 0 if it is not fixed, and otherwise one more.
    fn encode(self) -> u64 {
        let width = |bytes: Option<u8>| bytes.map_or(0, |bytes| u64::from(bytes.saturating_add(1)));
        match self {
            PageExpectation::Unknown => 0,
            PageExpectation::Written(hash) => hash << 18 | 1,
            PageExpectation::Linked(hash, shape) => {
                let kind = 2 + u64::from(shape.lists_tables);
                hash << 18 | width(shape.key_bytes) << 10 | width(shape.value_bytes) << 2 | kind
            }
        }
    }

    fn decode(bits: u64) -> PageExpectation {
        let width = |at: u32| ((bits >> at) as u8).checked_sub(1);
        match bits & 3 {
            0 => PageExpectation::Unknown,
            1 => PageExpectation::Written(bits >> 18),
            kind => {
                let shape =
                    TreeShape { key_bytes: width(10), value_bytes: width(2), lists_tables: kind == 3 };
                PageExpectation::Linked(bits >> 18, shape)
            }
        }
    }
}

impl<F: StorageBackend> StorageBackend for VerifiedFile<F> {
    fn len(&self) -> Result<u64, BackendError> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        match self.file.read(offset, out) {
            Err(BackendError::Io(error)) if is_unreadable(&error) => {
                Err(self.damaged(offset, &format!("cannot be read ({error})")).into())
            }
            Ok(()) if offset >= PAGE_BYTES => Ok(self.verify(offset, out)?),
            result => result,
        }
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.file.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.file.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        if offset >= PAGE_BYTES {
            let written = PageExpectation::Written(PageExpectation::short(xxh3_64(data).into()));
            self.expectation(offset)
                .ok_or(io::Error::from(io::ErrorKind::FileTooLarge))?
                .store(written.encode(), Ordering::Release);
        }
        self.file.write(offset, data)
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
