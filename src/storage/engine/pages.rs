//! The pages of redb, as its `docs/design.md` describes them (file format 3).
//!
//! They form a Merkle tree: the header has the checksums of two roots, a branch those of its children, and the definition of a
//! table that of its root. redb writes these checksums, but does not test them in a read.

use xxhash_rust::xxh3::xxh3_128;

/// The size of the smallest pages, and of the place of the header.
pub(super) const PAGE_BYTES: u64 = 4096;
pub(super) const HEADER_BYTES: usize = 320;
pub(super) const MAGIC: &[u8] = b"redb\x1A\x0A\xA9\x0D\x0A";

const LEAF: u8 = 1;
const BRANCH: u8 = 2;
const FLAGS_AT: usize = 9;
const FLAG_SECOND_SLOT: u8 = 1;
const FLAG_TWO_PHASES: u8 = 4;
const SLOTS_AT: usize = 64;
const SLOT_BYTES: usize = 128;
const CHECKSUM_BYTES: usize = 16;

/// The kind of tree to which a page belongs. The page itself does not tell it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct TreeShape {
    /// `None` for keys of any length.
    pub key_bytes: Option<u8>,
    pub value_bytes: Option<u8>,
    /// Whether its values are the definitions of tables.
    pub lists_tables: bool,
}

/// The place and the checksum of a page, as its parent has them.
#[derive(Clone, Copy, Debug)]
pub(super) struct PageLink {
    pub position: u64,
    pub bytes: u64,
    pub checksum: u128,
    pub shape: TreeShape,
}

/// The division of a file into regions, in pages.
#[derive(Clone, Copy, Debug)]
pub(super) struct RegionSizes {
    pub header: u32,
    pub data: u32,
}

/// The first bytes of a file of redb.
#[derive(Clone, Copy, Debug)]
pub(super) struct RedbHeader(pub [u8; HEADER_BYTES]);

/// One of the two commits in the header.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommitSlot(pub [u8; SLOT_BYTES]);

/// A page whose lengths are not trusted yet. Each function returns `None` if they do not fit.
#[derive(Clone, Copy)]
pub(super) struct TreePage<'a> {
    pub bytes: &'a [u8],
    pub shape: TreeShape,
}

impl RedbHeader {
    pub fn regions(&self) -> RegionSizes {
        let number = |at| u32::from_le_bytes(array(&self.0, at).expect("it lies within the header"));
        RegionSizes { header: number(16), data: number(20) }
    }

    /// The last commit, and the other one.
    pub fn slots(&self) -> [CommitSlot; 2] {
        let last = usize::from(self.0[FLAGS_AT] & FLAG_SECOND_SLOT);
        let slot =
            |number| array(&self.0, SLOTS_AT + number * SLOT_BYTES).expect("it lies within the header");
        [last, 1 - last].map(slot).map(CommitSlot)
    }

    /// Whether the pages of the last commit were durable before the header named them. Otherwise redb verifies all of them
    /// when it opens the file, and may return to the other commit.
    pub fn has_two_phases(&self) -> bool {
        self.0[FLAGS_AT] & FLAG_TWO_PHASES != 0
    }
}

impl CommitSlot {
    pub fn is_sound(bytes: &[u8]) -> bool {
        let (content, checksum) = bytes.split_at(SLOT_BYTES - CHECKSUM_BYTES);
        xxh3_128(content).to_le_bytes() == *checksum
    }

    /// The root of the tree that lists our tables.
    pub fn tables(&self, regions: RegionSizes) -> Option<PageLink> {
        self.root(regions, 1, 8)
    }

    /// The root of the tree that lists redb's own tables.
    pub fn system_tables(&self, regions: RegionSizes) -> Option<PageLink> {
        self.root(regions, 2, 40)
    }

    fn root(&self, regions: RegionSizes, flag_at: usize, root_at: usize) -> Option<PageLink> {
        let shape = TreeShape { lists_tables: true, ..TreeShape::default() };
        regions.root(&self.0[root_at..], shape).filter(|_| self.0[flag_at] != 0)
    }
}

impl RegionSizes {
    /// Those of all files that a release has created.
    pub const USUAL: RegionSizes = RegionSizes { header: 0, data: 1 << 20 };

    /// The root of a table with this definition. `None` if the table is empty.
    pub fn root_of_table(self, definition: &[u8]) -> Option<PageLink> {
        let width = |at: usize| match *definition.get(at)? {
            0 => Some(None),
            _ => u8::try_from(u32::from_le_bytes(array(definition, at + 1)?)).ok().map(Some),
        };
        let shape = TreeShape { key_bytes: width(42)?, value_bytes: width(47)?, lists_tables: false };
        self.root(&definition[10..], shape).filter(|_| definition[9] != 0)
    }

    fn root(self, bytes: &[u8], shape: TreeShape) -> Option<PageLink> {
        self.link(array(bytes, 0)?, array(bytes, 8)?, shape)
    }

    fn link(self, number: [u8; 8], checksum: [u8; CHECKSUM_BYTES], shape: TreeShape) -> Option<PageLink> {
        const INDEX_MASK: u64 = (1 << 20) - 1;
        let number = u64::from_le_bytes(number);
        let (order, region) = (number >> 59, number >> 20 & INDEX_MASK);
        let region_start = 1 + region * (u64::from(self.header) + u64::from(self.data));
        let page = region_start + u64::from(self.header) + ((number & INDEX_MASK >> order) << order);
        let position = page.checked_mul(PAGE_BYTES)?;
        Some(PageLink {
            position,
            bytes: PAGE_BYTES << order,
            checksum: u128::from_le_bytes(checksum),
            shape,
        })
    }
}

impl<'a> TreePage<'a> {
    /// The checksum that its parent should have. It leaves out the unused end of the page.
    pub fn checksum(self) -> Option<u128> {
        let last = self.count()?.checked_sub(1)?;
        let end = if self.is_leaf() { self.value_end(last)? } else { self.branch_end(last)? };
        Some(xxh3_128(self.bytes.get(..end)?))
    }

    pub fn is_leaf(self) -> bool {
        self.bytes.first() == Some(&LEAF)
    }

    /// The pages that a verified page names: its children, or the roots of its tables.
    pub fn links(self, regions: RegionSizes) -> Vec<PageLink> {
        match (self.is_leaf(), self.shape.lists_tables) {
            (true, false) => Vec::new(),
            (true, true) => self.entries().filter_map(|(_, table)| regions.root_of_table(table)).collect(),
            (false, _) => {
                let children = self.count().map_or(0, |keys| keys + 1);
                let child = |index: usize| {
                    let checksum = array(self.bytes, 8 + CHECKSUM_BYTES * index)?;
                    let number = array(self.bytes, 8 + CHECKSUM_BYTES * children + 8 * index)?;
                    regions.link(number, checksum, self.shape)
                };
                (0..children).filter_map(child).collect()
            }
        }
    }

    /// The keys and values of a verified leaf.
    pub fn entries(self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> {
        let count = self.count().unwrap_or(0);
        (0..count).map_while(move |index| {
            let (key_start, value_start) = match index.checked_sub(1) {
                Some(before) => (self.key_end(before)?, self.value_end(before)?),
                None => (self.keys_start()?, self.key_end(count - 1)?),
            };
            let key = self.bytes.get(key_start..self.key_end(index)?)?;
            Some((key, self.bytes.get(value_start..self.value_end(index)?)?))
        })
    }

    /// The number of keys.
    fn count(self) -> Option<usize> {
        let is_known = matches!(self.bytes.first(), Some(&(LEAF | BRANCH)));
        array(self.bytes, 2).filter(|_| is_known).map(|count| u16::from_le_bytes(count).into())
    }

    /// A leaf lists the ends of its keys, and then those of its values, unless their lengths are fixed.
    fn keys_start(self) -> Option<usize> {
        let lists =
            usize::from(self.shape.key_bytes.is_none()) + usize::from(self.shape.value_bytes.is_none());
        Some(4 + 4 * lists * self.count()?)
    }

    fn key_end(self, index: usize) -> Option<usize> {
        match self.shape.key_bytes {
            Some(bytes) => Some(self.keys_start()? + usize::from(bytes) * (index + 1)),
            None => self.offset_at(4 + 4 * index),
        }
    }

    fn value_end(self, index: usize) -> Option<usize> {
        let count = self.count()?;
        match self.shape.value_bytes {
            Some(bytes) => Some(self.key_end(count - 1)? + usize::from(bytes) * (index + 1)),
            None => self.offset_at(self.keys_start()? - 4 * (count - index)),
        }
    }

    /// The end of the last key of a branch.
    fn branch_end(self, last: usize) -> Option<usize> {
        let links_end = 8 + (CHECKSUM_BYTES + 8) * (last + 2);
        match self.shape.key_bytes {
            Some(bytes) => Some(links_end + usize::from(bytes) * (last + 1)),
            None => self.offset_at(links_end + 4 * last),
        }
    }

    fn offset_at(self, at: usize) -> Option<usize> {
        array(self.bytes, at).map(|offset| u32::from_le_bytes(offset) as usize)
    }
}

fn array<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}
