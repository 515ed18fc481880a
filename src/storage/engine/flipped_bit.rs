//! Finds a single flipped bit by trial. A checksum of 64 bits or more tells the one right candidate from all others.

use std::ops::Range;

/// Maximum size of the bytes that are tried. The work grows with its square, and takes some tenths of a second at this size.
const BYTES_MAX: usize = 16 << 10;

/// Flips the one bit that makes `bytes` sound. Returns whether there is such a bit; otherwise `bytes` are unchanged.
pub(super) fn mend(bytes: &mut [u8], is_sound: impl Fn(&[u8]) -> bool) -> bool {
    bytes.len() <= BYTES_MAX && mend_within(bytes, 0..bytes.len(), is_sound)
}

/// Like [`mend`], for a bit in this part of `bytes`.
pub(super) fn mend_within(bytes: &mut [u8], part: Range<usize>, is_sound: impl Fn(&[u8]) -> bool) -> bool {
    for (at, bit) in itertools::iproduct!(part, 0..u8::BITS) {
        bytes[at] ^= 1 << bit;
        if is_sound(bytes) {
            return true;
        }
        bytes[at] ^= 1 << bit;
    }
    false
}
