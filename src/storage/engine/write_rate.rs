//! Tells whether the log is being written fast.

use std::time::Duration;

/// Writes count as fast if a sample takes less time.
const SAMPLE_TIME_MAX: Duration = Duration::from_millis(250);

/// Measures the time for a fixed number of bytes, again and again. An idle period affects only one such sample.
#[derive(Debug)]
pub struct WriteRate {
    sample_bytes: usize,
    /// The bytes of the present sample so far, and the time of its first write.
    bytes: usize,
    began: Option<Duration>,
    is_fast: bool,
}

impl WriteRate {
    /// Writes count as fast above `bytes_per_second`.
    pub fn new(bytes_per_second: usize) -> WriteRate {
        let sample_bytes = (bytes_per_second as f64 * SAMPLE_TIME_MAX.as_secs_f64()) as usize;
        WriteRate { sample_bytes, bytes: 0, began: None, is_fast: false }
    }

    /// Counts a write.
    pub fn add(&mut self, now: Duration, bytes: usize) {
        let began = *self.began.get_or_insert(now);
        self.bytes += bytes;
        if self.bytes >= self.sample_bytes {
            self.is_fast = now - began < SAMPLE_TIME_MAX;
            (self.bytes, self.began) = (0, Some(now));
        }
    }

    /// Whether the last complete sample was fast.
    pub fn is_fast(&self) -> bool {
        self.is_fast
    }
}
