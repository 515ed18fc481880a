//! Tells whether the log is being written fast.

use std::time::Duration;

/// A sample is fast if it takes less time.
const SAMPLE_TIME_MAX: Duration = Duration::from_millis(250);
/// Number of recent samples that are kept.
const SAMPLES: usize = 4;

/// Measures the time for a fixed number of bytes, again and again. An idle period affects only one such sample.
#[derive(Debug)]
pub struct WriteRate {
    sample_bytes: usize,
    /// The bytes of the present sample so far, and the time of its first write.
    bytes: usize,
    began: Option<Duration>,
    /// Whether each of the last complete samples was fast, latest first.
    were_fast: [bool; SAMPLES],
}

impl WriteRate {
    /// Writes count as fast above `bytes_per_second`.
    pub fn new(bytes_per_second: usize) -> WriteRate {
        let sample_bytes = (bytes_per_second as f64 * SAMPLE_TIME_MAX.as_secs_f64()) as usize;
        WriteRate { sample_bytes, bytes: 0, began: None, were_fast: [false; SAMPLES] }
    }

    /// Counts a write.
    pub fn add(&mut self, now: Duration, bytes: usize) {
        let began = *self.began.get_or_insert(now);
        self.bytes += bytes;
        if self.bytes >= self.sample_bytes {
            self.were_fast.rotate_right(1);
            self.were_fast[0] = now - began < SAMPLE_TIME_MAX;
            (self.bytes, self.began) = (0, Some(now));
        }
    }

    /// Whether at most one recent sample was slow. So neither a short peak nor one stall of the disk changes the result.
    pub fn is_fast(&self) -> bool {
        self.were_fast.iter().filter(|was_fast| !**was_fast).count() <= 1
    }
}

#[cfg(test)]
#[path = "write_rate_tests.rs"]
mod tests;
