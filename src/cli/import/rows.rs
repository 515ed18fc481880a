//! Divides CSV into rows and cells (RFC 4180), with any line ends.
//!
//! CSV libraries accept a quote that is never closed, and return the rest of the file as one cell. An import has to
//! refuse it.

use std::io::BufRead;

use super::record::{FilePlace, ImportError, RECORD_BYTES_MAX};

/// Maximum number of cells in a row: the columns of a spreadsheet.
const CELLS_MAX: usize = 16_384;

/// How a file separates its cells.
#[derive(Clone, Copy)]
pub(super) struct CsvDialect {
    pub(super) delimiter: char,
    /// Whether spaces around a cell only align the columns.
    pub(super) is_padded: bool,
}

/// The lines of a text.
pub(super) struct CsvLines<R> {
    pub(super) text: R,
    /// Number of lines read.
    pub(super) count: usize,
}

impl<R: BufRead> CsvLines<R> {
    /// The next row, and the place where it starts.
    pub(super) fn row(
        &mut self,
        dialect: CsvDialect,
    ) -> Result<Option<(FilePlace, Vec<String>)>, ImportError> {
        let place = FilePlace::line(self.count + 1);
        let mut room = RECORD_BYTES_MAX;
        let Some(mut line) = self.line(place, &mut room)? else { return Ok(None) };
        let (mut cells, mut at) = (Vec::new(), line.len() - line.trim_start_matches(crate::text::MARK).len());
        loop {
            if cells.len() == CELLS_MAX {
                return Err(place.fatal(format!("the row has more than {CELLS_MAX} cells")));
            }
            if dialect.is_padded {
                at = line.len() - line[at..].trim_start_matches(' ').len();
            }
            let quoted = line[at..].starts_with('"').then(|| self.quoted(&mut line, &mut at, &mut room));
            let quoted = quoted.transpose()?;
            let end = line[at..].find([dialect.delimiter, '\r', '\n']).map_or(line.len(), |end| at + end);
            cells.push(match (quoted, &line[at..end]) {
                (Some(cell), rest) if rest.trim().is_empty() => cell,
                (Some(_), _) => {
                    let line = self.count;
                    return Err(place.fatal(format!(
                        "text follows the closing quote in line {line}; close each quote, and write a quote within \
                         a quoted cell twice"
                    )));
                }
                (None, cell) if dialect.is_padded => cell.trim_end_matches(' ').to_owned(),
                (None, cell) => cell.to_owned(),
            });
            if !line[end..].starts_with(dialect.delimiter) {
                return Ok(Some((place, cells)));
            }
            at = end + dialect.delimiter.len_utf8();
        }
    }

    /// Reads the cell whose quote is at `at`. Afterwards, `line` and `at` are the place after its closing quote.
    fn quoted(&mut self, line: &mut String, at: &mut usize, room: &mut usize) -> Result<String, ImportError> {
        let (place, mut cell) = (FilePlace::line(self.count), String::new());
        *at += 1;
        loop {
            let Some((text, after)) = line[*at..].split_once('"') else {
                cell.push_str(&line[*at..]);
                *line = self.line(place, room)?.ok_or_else(|| place.fatal("a quote is never closed"))?;
                *at = 0;
                continue;
            };
            cell.push_str(text);
            *at += text.len() + 1;
            if !after.starts_with('"') {
                return Ok(cell);
            }
            cell.push('"');
            *at += 1;
        }
    }

    /// The next line with its end, which is LF, CRLF or CR. It may take up to `room` bytes.
    pub(super) fn line(&mut self, place: FilePlace, room: &mut usize) -> Result<Option<String>, ImportError> {
        let mut line = Vec::new();
        loop {
            let part = self.text.fill_buf()?;
            let end = memchr::memchr2(b'\n', b'\r', part);
            let count = end.map_or(part.len(), |end| end + 1);
            *room = room.checked_sub(count).ok_or_else(|| place.too_long())?;
            line.extend_from_slice(&part[..count]);
            self.text.consume(count);
            if end.is_some() || count == 0 {
                break;
            }
        }
        if line.ends_with(b"\r") && self.text.fill_buf()?.starts_with(b"\n") {
            line.push(b'\n');
            self.text.consume(1);
        }
        self.count += 1;
        // Only the last line of a file's head can end within a character.
        Ok((!line.is_empty()).then(|| String::from_utf8_lossy(&line).into_owned()))
    }
}
