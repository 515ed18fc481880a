//! Damaged pages in the files of a store.

use std::fmt;

pub(crate) const PAGE_BYTES: usize = 4096;

/// A file of a store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum StoreFile {
    Database,
    Log(usize),
}

/// The ways in which flash memory loses a page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum PageFault {
    FlippedBit,
    Zeros,
    /// The drive has dropped a write.
    OlderContent,
    /// A write has gone to the wrong place.
    OtherPage,
}

/// The bytes that a read of one page returns.
#[derive(Clone, Debug)]
pub(crate) struct DamagedPage {
    pub file: StoreFile,
    pub start: usize,
    pub fault: PageFault,
    pub(super) bytes: Vec<u8>,
}

impl StoreFile {
    pub const ALL: [StoreFile; 3] = [StoreFile::Database, StoreFile::Log(0), StoreFile::Log(1)];
}

impl PageFault {
    pub const ALL: [PageFault; 4] =
        [PageFault::FlippedBit, PageFault::Zeros, PageFault::OlderContent, PageFault::OtherPage];
}

impl fmt::Display for PageFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            PageFault::FlippedBit => "a flipped bit",
            PageFault::Zeros => "zeros",
            PageFault::OlderContent => "an older content",
            PageFault::OtherPage => "another page",
        })
    }
}

impl DamagedPage {
    /// Changes the bytes that were read at `offset` of its file.
    pub(super) fn show_in(&self, offset: usize, read: &mut [u8]) {
        let (from, to) = (offset.max(self.start), (offset + read.len()).min(self.start + self.bytes.len()));
        if from < to {
            read[from - offset..to - offset].copy_from_slice(&self.bytes[from - self.start..to - self.start]);
        }
    }

    pub(super) fn overlaps(&self, offset: usize, length: usize) -> bool {
        offset < self.start + self.bytes.len() && self.start < offset + length
    }
}
