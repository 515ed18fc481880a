//! Compresses payloads for slow links.
//!
//! ```text
//! size of the expanded payload u32 | one zstd frame
//! ```
//!
//! The declared size is checked against the caller's limit before memory is allocated, and no byte beyond it
//! is written. A payload is sent compressed only if that saves at least an eighth.

use std::cell::RefCell;

use zstd::bulk::{Compressor, Decompressor};

/// Minimum size in bytes of a payload that is compressed.
pub const BYTES_MIN: usize = 1024;
/// The zstd level. Level 1 is faster than any link on which compression helps.
const LEVEL: i32 = 1;
const SIZE_BYTES: usize = 4;

// A new context costs a fifth as much as the work on a frame. It keeps nothing that changes a later result.
thread_local! {
    static COMPRESSOR: RefCell<Compressor<'static>> = RefCell::new(Compressor::new(LEVEL).expect("a valid level"));
    static DECOMPRESSOR: RefCell<Decompressor<'static>> = RefCell::default();
}

/// Compresses a payload. Returns `None` if that saves less than an eighth.
pub fn compress(payload: &[u8]) -> Option<Vec<u8>> {
    if payload.len() < BYTES_MIN {
        return None;
    }
    let mut out = vec![0; payload.len() - payload.len() / 8];
    out[..SIZE_BYTES].copy_from_slice(&u32::try_from(payload.len()).ok()?.to_le_bytes());
    // The only possible error is that the result exceeds the buffer.
    let bytes =
        COMPRESSOR.with_borrow_mut(|it| it.compress_to_buffer(payload, &mut out[SIZE_BYTES..])).ok()?;
    out.truncate(SIZE_BYTES + bytes);
    Some(out)
}

/// Expands a payload. Returns `None` if it is invalid, has another size than declared, or exceeds
/// `bytes_max`.
pub fn expand(bytes: &[u8], bytes_max: usize) -> Option<Vec<u8>> {
    let (size, packed) = bytes.split_at_checked(SIZE_BYTES)?;
    let size = u32::from_le_bytes(size.try_into().expect("four bytes"));
    let size = usize::try_from(size).ok().filter(|size| (BYTES_MIN..=bytes_max).contains(size))?;
    let mut out = vec![0; size];
    let written = DECOMPRESSOR.with_borrow_mut(|it| it.decompress_to_buffer(packed, &mut out[..])).ok()?;
    (written == size).then_some(out)
}

#[cfg(test)]
#[path = "compression_tests.rs"]
mod tests;
