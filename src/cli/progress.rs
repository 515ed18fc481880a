//! Shows on a terminal how many bytes of a transfer are done.
#![allow(clippy::disallowed_methods, reason = "it is for people who wait in real time")]

use std::io::{self, IsTerminal, Read};
use std::time::{Duration, Instant};

use super::show::size_text;

/// Minimum interval between two updates.
const INTERVAL: Duration = Duration::from_millis(200);

/// Shows a number of bytes on standard error, if that is a terminal.
pub struct ByteProgress {
    bytes: u64,
    shown: Option<Instant>,
    is_terminal: bool,
}

/// A reader that shows the number of bytes read.
pub struct ProgressLine<R> {
    from: R,
    progress: ByteProgress,
}

impl Default for ByteProgress {
    fn default() -> ByteProgress {
        ByteProgress { bytes: 0, shown: None, is_terminal: io::stderr().is_terminal() }
    }
}

impl ByteProgress {
    pub fn show(&mut self, bytes: u64) {
        self.bytes = bytes;
        if self.is_terminal && self.shown.is_none_or(|at| at.elapsed() >= INTERVAL) {
            eprint!("\r{}   ", size_text(self.bytes));
            self.shown = Some(Instant::now());
        }
    }
}

impl Drop for ByteProgress {
    fn drop(&mut self) {
        if self.shown.is_some() {
            eprintln!("\r{}   ", size_text(self.bytes));
        }
    }
}

impl<R: Read> ProgressLine<R> {
    /// Starts at zero.
    pub fn new(from: R) -> ProgressLine<R> {
        ProgressLine { from, progress: ByteProgress::default() }
    }
}

impl<R: Read> Read for ProgressLine<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.from.read(buffer)?;
        self.progress.show(self.progress.bytes + count as u64);
        Ok(count)
    }
}
