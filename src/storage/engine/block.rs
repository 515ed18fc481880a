//! A block: consecutive rows of a table, stored as one value of redb.
//!
//! Neighbouring rows have much in common: the prefix of their keys, and most bytes of their timestamps, origins and media
//! types. A block stores these bytes once. Unlike a compressed block, it can be searched without decoding other rows.
//!
//! ```text
//! block: number of rows (2) | length of the prefix (2) | length of the template (1) | mask (8) |
//!        prefix | template | start of each row (2) | checksum (0 or 6) | rows
//! row:   length of the suffix (2) | suffix of the key | bytes that differ from the template | rest of the value
//! ```
//!
//! The template is the beginning of the first value. The mask has a bit for each of its bytes that differs between rows.

mod checksum;

use std::cmp::Ordering;
use std::ops::Bound;

use crate::storage::{Range, StorageError};
pub use checksum::{CHECKSUM_BYTES, add_checksum, is_state};

/// Maximum size of a block with several rows, together with its key and before its checksum is added. It then fills a
/// double page of redb. With single pages, bulk loads are a quarter slower.
pub const BLOCK_BYTES_MAX: usize = 8192 - 12 - CHECKSUM_BYTES;
/// Maximum number of rows in a block. It bounds the work for a change of one small row.
const BLOCK_ROWS_MAX: usize = 480;
/// This leaves the highest bit of the mask free. Blocks of earlier releases may have one byte more.
const TEMPLATE_BYTES_MAX: usize = u64::BITS as usize - 1;
const MASK_AT: usize = 5;
const HEADER_BYTES: usize = 13;
/// The start of a row and the length of its suffix.
const ROW_HEADER_BYTES: usize = 4;

/// A row that is about to be encoded. Its key must be shorter than 60 KiB.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BlockRow<'a> {
    pub key: &'a [u8],
    pub value: &'a [u8],
}

/// Read access to an encoded block. Functions return [`StorageError::Damaged`] if lengths do not fit.
#[derive(Debug)]
pub struct Block<'a> {
    shared: SharedBytes<'a>,
    /// Whether the mask has a bit beyond the template.
    announces_checksum: bool,
    starts: &'a [[u8; 2]],
    rows: &'a [u8],
}

impl<'a> Block<'a> {
    pub fn parse(mut bytes: &'a [u8]) -> Result<Block<'a>, StorageError> {
        let mut take = |length: usize| bytes.split_off(..length).ok_or_else(damaged);
        let header = take(HEADER_BYTES)?;
        let mask = u64::from_be_bytes(header[MASK_AT..].try_into().expect("eight bytes"));
        let prefix = take(number([header[2], header[3]]))?;
        let template = take(header[4].into())?;
        let starts = take(2 * number([header[0], header[1]]))?.as_chunks().0;
        let shared = SharedBytes { prefix, template, mask: mask & low_bits(template.len()) };
        Ok(Block { announces_checksum: shared.mask != mask, shared, starts, rows: bytes })
    }

    pub fn row_count(&self) -> usize {
        self.starts.len()
    }

    /// Binary search: `Ok` with the index of the row, or `Err` with the number of rows before the key.
    pub fn search(&self, key: &[u8]) -> Result<Result<usize, usize>, StorageError> {
        let Some(suffix) = key.strip_prefix(self.shared.prefix) else {
            return Ok(Err(if key < self.shared.prefix { 0 } else { self.row_count() }));
        };
        let (mut low, mut high) = (0, self.row_count());
        while low < high {
            let middle = low.midpoint(high);
            match self.parts(middle).ok_or_else(damaged)?.0.iter().cmp(suffix) {
                Ordering::Less => low = middle + 1,
                Ordering::Equal => return Ok(Ok(middle)),
                Ordering::Greater => high = middle,
            }
        }
        Ok(Err(low))
    }

    /// The indexes of the rows whose keys are in `range`.
    pub fn rows_in(&self, range: Range<'_>) -> Result<std::ops::Range<usize>, StorageError> {
        let before = |key| self.search(key).map(|(Ok(at) | Err(at))| at);
        let up_to = |key| self.search(key).map(|found| found.map_or_else(|at| at, |at| at + 1));
        let start = match range.0 {
            Bound::Included(key) => before(key)?,
            Bound::Excluded(key) => up_to(key)?,
            Bound::Unbounded => 0,
        };
        let end = match range.1 {
            Bound::Included(key) => up_to(key)?,
            Bound::Excluded(key) => before(key)?,
            Bound::Unbounded => self.row_count(),
        };
        Ok(start..end)
    }

    /// Appends the key of a row to `out`.
    pub fn read_key(&self, index: usize, out: &mut Vec<u8>) -> Result<(), StorageError> {
        let (suffix, _) = self.parts(index).ok_or_else(damaged)?;
        out.reserve(self.shared.prefix.len() + suffix.len());
        out.extend_from_slice(self.shared.prefix);
        out.extend_from_slice(suffix);
        Ok(())
    }

    /// Appends the value of a row to `out`.
    pub fn read_value(&self, index: usize, out: &mut Vec<u8>) -> Result<(), StorageError> {
        let (_, value) = self.parts(index).ok_or_else(damaged)?;
        let (differing, rest) =
            value.split_at_checked(self.shared.mask.count_ones() as usize).ok_or_else(damaged)?;
        let start = out.len();
        out.reserve(self.shared.template.len() + rest.len());
        out.extend_from_slice(self.shared.template);
        let head = &mut out[start..];
        set_bits(self.shared.mask).zip(differing).for_each(|(at, byte)| head[at] = *byte);
        out.extend_from_slice(rest);
        Ok(())
    }

    /// The position of a row in `rows`. After the last row, it is their end.
    #[inline]
    fn start(&self, index: usize) -> usize {
        self.starts.get(index).map_or(self.rows.len(), |start| number(*start))
    }

    /// The stored parts of a row's key and value.
    #[inline]
    fn parts(&self, index: usize) -> Option<(&'a [u8], &'a [u8])> {
        let (length, row) = self.rows.get(self.start(index)..self.start(index + 1))?.split_first_chunk()?;
        row.split_at_checked(number(*length))
    }
}

/// The bytes that a block stores once for all its rows.
#[derive(Debug)]
struct SharedBytes<'a> {
    prefix: &'a [u8],
    template: &'a [u8],
    mask: u64,
}

/// The rows of a new block.
struct EncodedRows {
    starts: Vec<usize>,
    bytes: Vec<u8>,
}

impl EncodedRows {
    fn new() -> EncodedRows {
        EncodedRows {
            starts: Vec::with_capacity(BLOCK_ROWS_MAX),
            bytes: Vec::with_capacity(2 * BLOCK_BYTES_MAX),
        }
    }

    /// Adds a row that has the `shared` bytes.
    #[inline]
    fn push(&mut self, shared: &SharedBytes<'_>, row: BlockRow<'_>) {
        let suffix = &row.key[shared.prefix.len()..];
        self.starts.push(self.bytes.len());
        self.bytes.extend_from_slice(&two_bytes(suffix.len()));
        self.bytes.extend_from_slice(suffix);
        let start = self.bytes.len();
        self.bytes.resize(start + shared.mask.count_ones() as usize, 0);
        self.bytes[start..]
            .iter_mut()
            .zip(set_bits(shared.mask))
            .for_each(|(byte, at)| *byte = row.value[at]);
        self.bytes.extend_from_slice(&row.value[shared.template.len()..]);
    }

    fn into_block(self, shared: &SharedBytes<'_>) -> Vec<u8> {
        let SharedBytes { prefix, template, mask } = *shared;
        let lengths = [self.starts.len(), prefix.len()].map(two_bytes);
        let starts: Vec<[u8; 2]> = self.starts.iter().copied().map(two_bytes).collect();
        let (lengths, starts) = (lengths.as_flattened(), starts.as_flattened());
        [lengths, &[template.len() as u8], &mask.to_be_bytes(), prefix, template, starts, &self.bytes]
            .concat()
    }
}

/// The bytes that some rows have in common. They determine the size of a block with these rows.
#[derive(Clone, Copy, Debug)]
pub struct BlockLayout {
    pub rows: usize,
    /// Size of all keys and values before encoding.
    plain_bytes: usize,
    prefix_bytes: usize,
    template_bytes: usize,
    mask: u64,
}

impl BlockLayout {
    /// The layout for as many of `rows` as fit into a block, and for at least one. `None` if there are no rows.
    pub fn fill<'a>(mut rows: impl Iterator<Item = BlockRow<'a>>) -> Option<BlockLayout> {
        let first = rows.next()?;
        let mut layout = BlockLayout {
            rows: 1,
            plain_bytes: first.key.len() + first.value.len(),
            prefix_bytes: first.key.len(),
            template_bytes: first.value.len().min(TEMPLATE_BYTES_MAX),
            mask: 0,
        };
        for row in rows.take(BLOCK_ROWS_MAX - 1) {
            let larger = layout.with(first, row);
            if larger.bytes() + row.key.len() > BLOCK_BYTES_MAX {
                break;
            }
            layout = larger;
        }
        Some(layout)
    }

    #[inline]
    fn with(self, first: BlockRow<'_>, row: BlockRow<'_>) -> BlockLayout {
        let prefix = &first.key[..self.prefix_bytes];
        let template_bytes = self.template_bytes.min(row.value.len());
        let differing = differences(&first.value[..template_bytes], &row.value[..template_bytes]);
        BlockLayout {
            rows: self.rows + 1,
            plain_bytes: self.plain_bytes + row.key.len() + row.value.len(),
            prefix_bytes: prefix.iter().zip(row.key).take_while(|(one, other)| one == other).count(),
            template_bytes,
            mask: self.mask & low_bits(template_bytes) | differing,
        }
    }

    /// Whether the block is so small that it should be merged with the next one.
    pub fn is_sparse(&self) -> bool {
        self.rows < BLOCK_ROWS_MAX / 4 && self.bytes() < BLOCK_BYTES_MAX / 4
    }

    /// The size of the block.
    fn bytes(&self) -> usize {
        let shared = self.prefix_bytes + self.template_bytes;
        let saved = shared - self.mask.count_ones() as usize;
        HEADER_BYTES + shared + self.plain_bytes + self.rows * ROW_HEADER_BYTES - self.rows * saved
    }

    /// Encodes the rows from which this layout was computed.
    pub fn encode<'a>(&self, rows: impl Iterator<Item = BlockRow<'a>>) -> Vec<u8> {
        let mut rows = rows.take(self.rows).peekable();
        let first = *rows.peek().expect("a layout has a row");
        let (prefix, template) = (&first.key[..self.prefix_bytes], &first.value[..self.template_bytes]);
        let shared = SharedBytes { prefix, template, mask: self.mask };
        let mut encoded = EncodedRows::new();
        rows.for_each(|row| encoded.push(&shared, row));
        let out = encoded.into_block(&shared);
        debug_assert_eq!(out.len(), self.bytes());
        out
    }
}

/// A bit for each byte that differs. Both slices have the same length of at most 64 bytes.
#[inline]
fn differences(one: &[u8], other: &[u8]) -> u64 {
    const LOW_SEVEN: u64 = 0x7f7f_7f7f_7f7f_7f7f;
    /// A multiplication by this number moves the top bits of all eight bytes into the highest byte.
    const GATHER: u64 = 0x0002_0408_1020_4081;
    let mut mask = 0;
    for (word, (one, other)) in one.as_chunks().0.iter().zip(other.as_chunks().0).enumerate() {
        let bits = u64::from_le_bytes(*one) ^ u64::from_le_bytes(*other);
        let top_bits = (((bits & LOW_SEVEN) + LOW_SEVEN) | bits) & !LOW_SEVEN;
        mask |= top_bits.wrapping_mul(GATHER) >> 56 << (8 * word);
    }
    (one.len() / 8 * 8..one.len()).fold(mask, |mask, at| mask | u64::from(one[at] != other[at]) << at)
}

fn set_bits(mut mask: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let lowest = mask.trailing_zeros() as usize;
        mask &= mask.checked_sub(1)?;
        Some(lowest)
    })
}

fn low_bits(count: usize) -> u64 {
    !u64::MAX.unbounded_shl(count as u32)
}

fn number(bytes: [u8; 2]) -> usize {
    u16::from_be_bytes(bytes).into()
}

fn two_bytes(number: usize) -> [u8; 2] {
    u16::try_from(number).expect("keys and blocks of several rows are below 64 KiB").to_be_bytes()
}

#[cold]
fn damaged() -> StorageError {
    StorageError::Damaged("a block of rows has invalid lengths".into())
}

#[cfg(test)]
#[path = "block_tests.rs"]
mod tests;
