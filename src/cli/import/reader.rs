//! From the bytes of a file to its records. Needs no node, no clock and no file system.

use std::io::{Chain, Cursor, Read};

use encoding_rs::Encoding;

use super::consul_doubt::ConsulDoubt;
use super::fields;
use super::objects::JsonObjects;
use super::record::{FileRemarks, ImportAction, ImportError, ImportRecord};
use super::table::CsvRecords;
use crate::cli::arguments::ImportFormat;
use crate::text::{self, TextReader};

/// The format and the header of a file must show within this many bytes.
const HEAD_BYTES: u64 = 256 << 10;

type WholeText<R> = Chain<Cursor<Vec<u8>>, TextReader<R>>;

/// The records of a file, in its order. It ends after an error other than [`ImportError::Record`].
pub struct ImportRecords<R> {
    /// `None` at the end.
    syntax: Option<ImportSyntax<R>>,
    format: ImportFormat,
    /// Whether the first record is a line of an export. All others must then be, too.
    is_export: Option<bool>,
    doubt: ConsulDoubt,
    pub(super) remarks: FileRemarks,
}

enum ImportSyntax<R> {
    Csv(CsvRecords<WholeText<R>>),
    Json(JsonObjects<WholeText<R>>),
}

/// Reads a file in any format that `reknit import` detects.
///
/// # Errors
/// The file is empty or not text, or it is CSV without a header.
pub fn records<R: Read>(bytes: R) -> Result<ImportRecords<R>, ImportError> {
    ImportRecords::new(bytes, ImportFormat::Auto, None)
}

impl<R: Read> ImportRecords<R> {
    pub(super) fn new(
        bytes: R,
        format: ImportFormat,
        encoding: Option<&'static Encoding>,
    ) -> Result<ImportRecords<R>, ImportError> {
        let (mut text, mut head) = (TextReader::new(bytes, encoding), Vec::new());
        text.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let start = String::from_utf8_lossy(&head).replace('\r', "\n");
        let is_empty = start.chars().all(text::is_blank) && (head.len() as u64) < HEAD_BYTES;
        if is_empty && !matches!(format, ImportFormat::Export | ImportFormat::Json) {
            return Err(ImportError::File("the file is empty".into()));
        }
        let mut remarks = FileRemarks::default();
        let text = Cursor::new(head.clone()).chain(text);
        let syntax = match format == ImportFormat::Csv || format == ImportFormat::Auto && !is_json(&start) {
            true => ImportSyntax::Csv(CsvRecords::new(text, &head, &mut remarks)?),
            false => ImportSyntax::Json(JsonObjects::new(text)),
        };
        Ok(ImportRecords {
            syntax: Some(syntax),
            format,
            is_export: None,
            doubt: ConsulDoubt::default(),
            remarks,
        })
    }

    fn read(&mut self) -> Result<Option<ImportRecord>, ImportError> {
        let objects = match &mut self.syntax {
            None => return Ok(None),
            Some(ImportSyntax::Csv(rows)) => return rows.next(&mut self.remarks),
            Some(ImportSyntax::Json(objects)) => objects,
        };
        while let Some((place, object)) = objects.next(&mut self.remarks)? {
            let Some(record) =
                fields::record(place, &object, self.format, &mut self.remarks, &mut self.doubt)?
            else {
                continue;
            };
            let is_export = matches!(record.action, ImportAction::Versions(_));
            if *self.is_export.get_or_insert(is_export) != is_export {
                return Err(place
                    .fatal("the file mixes an export with plain values; import them one after the other"));
            }
            return Ok(Some(record));
        }
        self.doubt.check(objects.has_array).map(|()| None)
    }
}

impl<R: Read> Iterator for ImportRecords<R> {
    type Item = Result<ImportRecord, ImportError>;

    fn next(&mut self) -> Option<Self::Item> {
        let read = self.read();
        if !matches!(read, Ok(Some(_)) | Err(ImportError::Record(..))) {
            self.syntax = None;
        }
        read.transpose()
    }
}

/// Whether a text starts like JSON. A title such as `[draft] prices` does not.
fn is_json(start: &str) -> bool {
    let mut characters = text::entries(start).flat_map(|(_, line)| line.chars()).filter(|c| *c != ' ');
    match characters.next() {
        Some('{') => true,
        Some('[') => !characters.next().is_some_and(char::is_alphabetic),
        Some('/') => matches!(characters.next(), Some('/' | '*')),
        _ => false,
    }
}
