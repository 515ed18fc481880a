//! Loads bytes into the processor's cache before they are needed.

/// The unit in which processors load memory.
pub const CACHE_LINE_BYTES: usize = 64;
/// [`prefetch`] loads only this many bytes of each slice. They cover a small row.
const PREFETCHED_BYTES_MAX: usize = 384;

/// Loads a slice of any length.
pub fn prefetch_all(bytes: &[u8]) {
    prefetch(bytes.chunks(PREFETCHED_BYTES_MAX));
}

/// Reads one byte of each cache line. No read depends on another, so the processor waits for many of them at once.
#[inline]
pub fn prefetch<'a>(slices: impl Iterator<Item = &'a [u8]>) {
    let mut sum = 0;
    for slice in slices {
        let lines = slice[..slice.len().min(PREFETCHED_BYTES_MAX)].chunks(CACHE_LINE_BYTES);
        sum = lines.fold(sum, |sum, line| sum ^ line[0]);
    }
    std::hint::black_box(sum);
}
