//! The marks by which an import tells a whole export from one that was cut after a line.
//!
//! The last version of the first line has `"begins_export":true`, and that of the last line `"ends_export":true`. A line of its
//! own would break programs that expect a key in each line, and earlier releases, which ignore unknown fields only in a version.

use super::problem::{Code, Problem};

pub(crate) const BEGINS_EXPORT: &str = "begins_export";
pub(crate) const ENDS_EXPORT: &str = "ends_export";
/// Closes the last version, the list of versions, and the line.
const LINE_END: &[u8] = b"}]}\n";

/// Marks the lines of an export on their way out. It holds back the last line until it knows whether another one follows.
#[derive(Default)]
pub(super) struct ExportMarker {
    held: Vec<u8>,
    is_first_marked: bool,
}

impl ExportMarker {
    /// Takes further lines, and returns the bytes that can be sent. The last line may end after a version, and continue in the next call.
    pub fn pass(&mut self, mut lines: Vec<u8>, are_last: bool) -> Vec<u8> {
        lines.splice(..0, self.held.drain(..));
        if !self.is_first_marked
            && let Some(first_end) = memchr::memchr(b'\n', &lines)
        {
            mark(&mut lines, first_end + 1, BEGINS_EXPORT);
            self.is_first_marked = true;
        }
        let end = lines.len();
        match lines.last() {
            None => {}
            Some(_) if are_last => mark(&mut lines, end, ENDS_EXPORT),
            Some(b'\n') => {
                self.held = lines.split_off(memchr::memrchr(b'\n', &lines[..end - 1]).map_or(0, |at| at + 1));
            }
            // This brace closes a version that may turn out to be the last of its line.
            Some(_) => self.held = lines.split_off(end - 1),
        }
        lines
    }
}

/// Adds a field to the line that ends before the byte `end`.
fn mark(lines: &mut Vec<u8>, end: usize, field: &str) {
    assert!(lines[..end].ends_with(LINE_END), "a line of an export has a version");
    let at = end - LINE_END.len();
    lines.splice(at..at, format!(",\"{field}\":true").into_bytes());
}

/// Counts the marks in a file. It may have several exports, in any order of lines, or one without marks.
#[derive(Debug, Default)]
pub(crate) struct ExportEnds {
    begun: u64,
    ended: u64,
}

impl ExportEnds {
    pub fn count(&mut self, begins: bool, ends: bool) {
        self.begun += u64::from(begins);
        self.ended += u64::from(ends);
    }

    pub fn is_cut(&self) -> bool {
        self.begun > self.ended
    }

    /// Fails after the last line of a request, if the export is cut and `partial=` does not allow that.
    pub(super) fn check(&self, may_be_partial: bool) -> Result<(), Problem> {
        if may_be_partial || !self.is_cut() {
            return Ok(());
        }
        let detail = "the export is cut off, because its last line is missing. The other lines are stored; export \
                      again, or allow a part with partial=true";
        Err(Problem::new(Code::BadBody, detail))
    }
}

#[cfg(test)]
#[path = "export_ends_tests.rs"]
mod tests;
