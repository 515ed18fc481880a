//! Records from a table, as spreadsheets save it: finds the header and the delimiter, and reads the known columns.

use std::io::BufRead;

use super::record::{
    FilePlace, FileRemarks, ImportAction, ImportError, ImportExpiry, ImportRecord, RECORD_BYTES_MAX,
    from_base64, key_of, quoted,
};
use super::rows::{CsvDialect, CsvLines};
use crate::cli::keys::from_text;
use crate::cli::value::guessed_type;
use crate::text::is_blank;

/// The delimiters that are tried, in this order, unless a line `sep=` names one.
const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];
/// The columns that an import reads.
const COLUMNS: [&str; 6] = ["key", "value", "value_base64", "content_type", "ttl", "expires_at"];
/// Maximum number of lines above the header.
const TITLE_LINES_MAX: usize = 100;

/// Reads the rows below a header.
pub(super) struct CsvRecords<R> {
    lines: CsvLines<R>,
    dialect: CsvDialect,
    header: Vec<String>,
    /// The position of each of [`COLUMNS`].
    columns: [Option<usize>; COLUMNS.len()],
}

impl<R: BufRead> CsvRecords<R> {
    /// Reads `text` up to the end of its header. `head` is a copy of its beginning.
    pub(super) fn new(text: R, head: &[u8], remarks: &mut FileRemarks) -> Result<CsvRecords<R>, ImportError> {
        let (titles, dialect) = find_header(head)?;
        let mut lines = CsvLines { text, count: 0 };
        for number in 1..=titles {
            let place = FilePlace::line(number);
            let title = lines.line(place, &mut { RECORD_BYTES_MAX })?.unwrap_or_default();
            if !title.chars().all(|c| is_blank(c) || c == dialect.delimiter)
                && named_delimiter(&title).is_none()
            {
                remarks.add(place, format!("{} stands above the header, and is left out", quoted(&title)));
            }
        }
        let (place, header) = lines.row(dialect)?.expect("the head of the text contains it");
        let mut columns = [None; COLUMNS.len()];
        for (column, name) in columns.iter_mut().zip(COLUMNS) {
            *column = match positions(&header, name)[..] {
                [] => None,
                [position] => Some(position),
                _ => return Err(place.fatal(format!("several columns are called `{name}`"))),
            };
        }
        for (position, name) in header.iter().enumerate() {
            if !columns.contains(&Some(position)) && !name.is_empty() {
                remarks.add(place, format!("the column {} is left out", quoted(name)));
            }
        }
        Ok(CsvRecords { lines, dialect, header, columns })
    }

    /// The next record; `None` at the end.
    pub(super) fn next(&mut self, remarks: &mut FileRemarks) -> Result<Option<ImportRecord>, ImportError> {
        let start = FilePlace::line(self.lines.count + 1);
        while let Some((place, cells)) = self.lines.row(self.dialect)? {
            if place.line - start.line > RECORD_BYTES_MAX {
                return Err(start.too_long());
            }
            if cells.iter().all(|cell| cell.chars().all(is_blank)) {
                continue;
            }
            if matches!(&cells[..], [only] if only.starts_with('#')) {
                remarks.add(place, "a comment is left out".into());
                continue;
            }
            if cells == self.header {
                remarks.add(place, "this row repeats the header, but counts as a key".into());
            }
            return self.record(place, &cells).map(Some).map_err(|reason| ImportError::Record(place, reason));
        }
        Ok(None)
    }

    fn record(&self, place: FilePlace, cells: &[String]) -> Result<ImportRecord, String> {
        let (count, expected, delimiter) = (cells.len(), self.header.len(), self.dialect.delimiter);
        if cells.iter().skip(expected).any(|cell| !cell.trim().is_empty()) {
            return Err(format!(
                "the row has {count} cells, but the header has {expected}; put a cell that contains {delimiter:?} \
                 in quotes"
            ));
        }
        if self.columns[..3].iter().flatten().any(|position| *position >= count) {
            return Err(format!("the row {} has {count} of {expected} cells", quoted(&cells[0])));
        }
        let [key, text, base64, content_type, ttl, expires_at] =
            self.columns.map(|column| column.and_then(|at| cells.get(at)).map_or("", String::as_str));
        let key = key_of(from_text(key.into())?)?;
        let (value, guessed) = match (text, base64) {
            (text, "") => (text.as_bytes().to_vec(), guessed_type(text.as_bytes())),
            ("", base64) => (from_base64("value_base64", base64)?, "application/octet-stream"),
            _ => return Err("use either value or value_base64, not both".into()),
        };
        let content_type = Some(content_type.trim()).filter(|given| !given.is_empty()).unwrap_or(guessed);
        let action = ImportAction::put(value, content_type, ImportExpiry::parse(ttl, expires_at)?)?;
        Ok(ImportRecord { place, key, action })
    }
}

/// The number of lines above the header, and the dialect that the header shows.
fn find_header(head: &[u8]) -> Result<(usize, CsvDialect), ImportError> {
    let mut lines = CsvLines { text: head, count: 0 };
    let (mut named, mut first) = (None, None);
    for titles in 0..TITLE_LINES_MAX {
        for delimiter in named.into_iter().chain(DELIMITERS) {
            let header = |is_padded| {
                let row = CsvLines { text: lines.text, count: 0 }.row(CsvDialect { delimiter, is_padded });
                row.ok().flatten().map(|(_, cells)| cells).unwrap_or_default()
            };
            let (cells, as_given) = (header(true), header(false));
            let has = |name| !positions(&cells, name).is_empty();
            if has("key") && (has("value") || has("value_base64")) {
                // Spaces at the end of the line alone do not show that the columns are aligned.
                let is_padded = cells.join("\n") != as_given.join("\n").trim_end_matches(' ');
                return Ok((titles, CsvDialect { delimiter, is_padded }));
            }
        }
        let place = FilePlace::line(titles + 1);
        let Some(line) = lines.line(place, &mut { RECORD_BYTES_MAX })? else { break };
        named = named.or(named_delimiter(&line));
        if first.is_none() && !line.chars().all(is_blank) && named_delimiter(&line).is_none() {
            first = Some((place, line));
        }
    }
    let (place, line) = first.unwrap_or((FilePlace::line(1), String::new()));
    if line.starts_with("KEY  ") {
        return Err(
            place.fatal("this is a table for people; `reknit ls --values -o raw` prints a file to import")
        );
    }
    let rule = "a CSV file needs a header that names the columns `key` and `value`";
    Err(place.fatal(format!("{rule}, but it starts with {}", quoted(&line))))
}

/// The delimiter in a line such as `sep=;`, which Excel understands.
fn named_delimiter(line: &str) -> Option<char> {
    let rest = line.trim_start_matches('"').strip_prefix("sep=")?;
    rest.chars().next().filter(|delimiter| !matches!(delimiter, '"' | '\r' | '\n'))
}

/// The columns with this name. Case counts only if some column has exactly this name.
fn positions(header: &[String], name: &str) -> Vec<usize> {
    let all = |is_same: &dyn Fn(&str) -> bool| -> Vec<usize> {
        (0..header.len()).filter(|at| is_same(header[*at].trim_matches(is_blank))).collect()
    };
    let exact = all(&|cell| cell == name);
    if exact.is_empty() {
        all(&|cell| cell.replace([' ', '-'], "_").eq_ignore_ascii_case(name))
    } else {
        exact
    }
}
