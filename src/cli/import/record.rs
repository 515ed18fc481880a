//! One record of an import, whatever the format of its file, and the checks that all formats share.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;

use crate::api::{ExportEnds, TTL_MAX};
use crate::cli::items::is_json;
use crate::cli::value::too_large;
use crate::model::collection::CollectionKind;
use crate::model::{Key, Version, duration};

/// Maximum size of one row or object, in bytes. The largest value takes 6 MiB if each of its bytes is escaped.
pub(super) const RECORD_BYTES_MAX: usize = 32 << 20;
/// Maximum number of different remarks on one file.
const REMARKS_MAX: usize = 20;
/// Maximum number of characters that a message quotes from a file.
const QUOTED_CHARS_MAX: usize = 60;
/// A smaller `expires_at` lies before 1974, so it is meant as seconds.
const EXPIRES_AT_MIN: u64 = 100_000_000_000;

/// A valid row or object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ImportRecord {
    /// The place of its start.
    pub place: FilePlace,
    /// The key that it changes.
    pub key: Key,
    /// The change.
    pub action: ImportAction,
}

/// The effect of a record on its key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ImportAction {
    /// Writes a value.
    Put {
        /// The exact bytes.
        value: Vec<u8>,
        /// The media type.
        content_type: String,
        /// The end of the value's life, if it has one.
        expiry: Option<ImportExpiry>,
    },
    /// Deletes the key, as a line of `reknit watch` does.
    Delete,
    /// Adds versions. Contains the line of an export with all its fields.
    Versions(String),
    /// Writes a collection, or the next part of a large one.
    Elements {
        /// Its type.
        kind: CollectionKind,
        /// The change, as JSON for the node.
        change: String,
        /// Whether this is the first part, which replaces the key.
        is_first: bool,
        /// The end of the collection's life, if it has one.
        expiry: Option<ImportExpiry>,
    },
}

/// The end of a value's life.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ImportExpiry {
    /// This long after the import.
    After(Duration),
    /// At this time, in milliseconds since 1970.
    At(u64),
}

/// A place in a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FilePlace {
    /// The line, from 1; 0 for a key of Redis.
    pub line: usize,
    /// The number of the record in the file, from 1, if the line alone does not identify it.
    pub entry: Option<usize>,
}

/// Why a file, or one record of it, cannot be imported.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// One record is invalid. The following ones can be read.
    #[error("{0}: {1}")]
    Record(FilePlace, String),
    /// The file cannot be divided into records from here on.
    #[error("{0}")]
    File(String),
    /// The file cannot be read, or is not text.
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// Remarks for the user about a valid file, such as a column that is left out. Each remark has its first place and
/// its count.
#[derive(Debug, Default)]
pub(super) struct FileRemarks {
    notes: BTreeMap<String, (FilePlace, u64)>,
    /// Whether a dump of etcd says that there are more keys.
    pub has_more: bool,
    pub export_ends: ExportEnds,
}

impl FilePlace {
    pub(super) fn line(line: usize) -> FilePlace {
        FilePlace { line, entry: None }
    }

    /// An error after which nothing more can be read.
    pub(super) fn fatal(self, reason: impl fmt::Display) -> ImportError {
        ImportError::File(format!("{self}: {reason}"))
    }

    pub(super) fn too_long(self) -> ImportError {
        self.fatal(format!("the record that starts here exceeds the limit of {} MiB", RECORD_BYTES_MAX >> 20))
    }
}

impl fmt::Display for FilePlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (0, Some(entry)) = (self.line, self.entry) {
            return write!(f, "key {entry}");
        }
        write!(f, "line {}", self.line)?;
        self.entry.map_or(Ok(()), |entry| write!(f, ", entry {entry}"))
    }
}

impl ImportAction {
    /// Whether an earlier record has begun its key.
    pub(super) fn is_continuation(&self) -> bool {
        matches!(self, ImportAction::Elements { is_first: false, .. })
    }

    /// A write that the node will accept.
    pub(super) fn put(
        value: Vec<u8>,
        content_type: &str,
        expiry: Option<ImportExpiry>,
    ) -> Result<ImportAction, String> {
        if value.len() > Version::VALUE_BYTES_MAX {
            return Err(too_large());
        }
        let essence = content_type.split(';').next().unwrap_or_default().trim();
        let is_token = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_graphic());
        if !essence.split_once('/').is_some_and(|(kind, sub)| is_token(kind) && is_token(sub))
            || content_type.len() > Version::CONTENT_TYPE_BYTES_MAX
            || content_type.contains(|c: char| c.is_ascii_control() && c != '\t')
        {
            return Err(format!("{} is not a media type, such as text/plain", quoted(content_type)));
        }
        if is_json(content_type) && serde_json::from_slice::<&serde_json::value::RawValue>(&value).is_err() {
            return Err(format!("the value is not JSON, but its type is {content_type}"));
        }
        Ok(ImportAction::Put { value, content_type: content_type.to_owned(), expiry })
    }
}

impl ImportExpiry {
    /// The deadline of a value that is written at `now`. Both are milliseconds since 1970.
    pub(super) fn deadline(self, now: u64) -> u64 {
        match self {
            ImportExpiry::After(ttl) => {
                now.saturating_add(u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX))
            }
            ImportExpiry::At(at) => at,
        }
    }

    /// Parses the fields `ttl` and `expires_at`. An empty one counts as absent.
    pub(super) fn parse(ttl: &str, expires_at: &str) -> Result<Option<ImportExpiry>, String> {
        match (ttl.trim(), expires_at.trim()) {
            ("", "") => Ok(None),
            (ttl, "") => {
                let valid =
                    duration::parse(ttl).filter(|ttl| (Duration::from_millis(1)..=TTL_MAX).contains(ttl));
                let rule = "must be a time with a unit, from 1ms to 3653d, such as 3600s or 1h";
                valid
                    .map(|ttl| Some(ImportExpiry::After(ttl)))
                    .ok_or_else(|| format!("ttl {} {rule}", quoted(ttl)))
            }
            ("", at) => {
                let date = || u64::try_from(at.parse::<jiff::Timestamp>().ok()?.as_millisecond()).ok();
                let valid = at.parse().ok().filter(|millis| *millis >= EXPIRES_AT_MIN).or_else(date);
                let rule =
                    "must be milliseconds since 1970, or a time with its zone, such as 2030-01-31T12:00:00Z";
                valid
                    .map(|at| Some(ImportExpiry::At(at)))
                    .ok_or_else(|| format!("expires_at {} {rule}", quoted(at)))
            }
            _ => Err("use either ttl or expires_at, not both".into()),
        }
    }
}

impl FileRemarks {
    pub(super) fn add(&mut self, place: FilePlace, remark: String) {
        if self.notes.len() < REMARKS_MAX || self.notes.contains_key(&remark) {
            self.notes.entry(remark).or_insert((place, 0)).1 += 1;
        }
    }

    /// The reason why a file that was read to its end is only a part of its source.
    pub(super) fn gap(&self) -> Option<&'static str> {
        if self.has_more {
            return Some("etcd has more keys than this dump; make it without --limit");
        }
        self.export_ends
            .is_cut()
            .then_some("the export is cut off, because its last line is missing; export again")
    }

    /// The remarks in the order of the file.
    pub(super) fn lines(&self) -> Vec<String> {
        let mut remarks: Vec<_> = self.notes.iter().collect();
        remarks.sort_by_key(|(_, (place, _))| place.line);
        let line = |(remark, (place, count)): (&String, &(FilePlace, u64))| match count {
            1 => format!("{place}: {remark}"),
            _ => format!("{place} and {} more: {remark}", count - 1),
        };
        remarks.into_iter().map(line).collect()
    }
}

/// Checks the bytes of a key.
pub(super) fn key_of(bytes: Vec<u8>) -> Result<Key, String> {
    Key::new(bytes.clone()).map_err(|error| match bytes.is_empty() {
        true => error.to_string(),
        false => format!("{}: {error}", quoted(&String::from_utf8_lossy(&bytes))),
    })
}

/// The key for any bytes of another store. One that is no plain path gets marks, as if a client of Redis had written it.
pub(super) fn foreign_key(bytes: Vec<u8>) -> Result<Key, String> {
    let name = bytes.strip_prefix(b"/").unwrap_or(&bytes).to_vec();
    Key::named(0, &name.into()).ok().filter(|_| !bytes.is_empty()).map_or_else(|| key_of(bytes), Ok)
}

/// Decodes the base64 in the field `name`.
pub(super) fn from_base64(name: &str, text: &str) -> Result<Vec<u8>, String> {
    STANDARD_PAD_INDIFFERENT.decode(text.trim()).map_err(|_| format!("`{name}` is not valid base64"))
}

/// The start of a text from the file, for a message.
pub(super) fn quoted(text: &str) -> String {
    let text = text.trim_end_matches(['\r', '\n']);
    match text.char_indices().nth(QUOTED_CHARS_MAX) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}
