//! The first pass of an import: reads all records and writes nothing.

use std::collections::BTreeSet;

use serde::Serialize;

use super::record::{FilePlace, FileRemarks, ImportAction, ImportError, ImportExpiry, ImportRecord};
use crate::api::TTL_MAX;
use crate::cli::keys::to_text;
use crate::cli::show::time_text;

/// Maximum number of invalid records that are named.
const ERRORS_MAX: usize = 10;
/// Number of records that a dry run shows.
const PREVIEW_RECORDS_MAX: usize = 20;
/// Repeated keys are found among this many different ones.
const KEYS_REMEMBERED_MAX: usize = 1 << 20;

/// The effect that an import has had, or would have.
#[derive(Default, Serialize)]
pub(super) struct ImportCounts {
    /// Values that are written, or lines of an export.
    pub(super) keys: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) deleted: u64,
    /// Values that are left out because their deadline has passed.
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) expired: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) invalid: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The findings about the records so far.
#[derive(Default)]
pub(super) struct ImportCheck {
    pub(super) counts: ImportCounts,
    /// The first invalid records.
    pub(super) errors: Vec<String>,
    /// The first records, as rows below [`ImportCheck::HEAD`].
    pub(super) preview: Vec<Vec<String>>,
    pub(super) remarks: FileRemarks,
    pub(super) has_deadlines: bool,
    /// Hashes of the keys.
    seen: BTreeSet<u64>,
    /// The place of the last line of an export. The pieces of a long one share it.
    last_merged: Option<FilePlace>,
}

impl ImportCheck {
    pub(super) const HEAD: [&str; 5] = ["KEY", "ACTION", "BYTES", "TYPE", "EXPIRES"];

    /// Counts a record at the time `now`, in milliseconds since 1970.
    ///
    /// # Errors
    /// The rest of the file cannot be read.
    pub(super) fn add(
        &mut self,
        read: Result<ImportRecord, ImportError>,
        now: u64,
    ) -> Result<(), ImportError> {
        match read.and_then(|record| within_reach(record, now)) {
            Ok(record) => self.add_valid(&record, now),
            Err(error @ ImportError::Record(..)) => {
                self.counts.invalid += 1;
                self.errors.extend((self.errors.len() < ERRORS_MAX).then(|| error.to_string()));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Whether more invalid records would not be named.
    pub(super) fn has_enough_errors(&self) -> bool {
        self.errors.len() == ERRORS_MAX
    }

    fn add_valid(&mut self, ImportRecord { place, key, action }: &ImportRecord, now: u64) {
        let (name, count) = match action {
            _ if action.is_continuation() => return,
            ImportAction::Put { expiry: Some(ImportExpiry::At(at)), .. }
            | ImportAction::Elements { expiry: Some(ImportExpiry::At(at)), .. }
                if *at <= now =>
            {
                ("skip", &mut self.counts.expired)
            }
            ImportAction::Put { .. } | ImportAction::Elements { .. } => ("put", &mut self.counts.keys),
            ImportAction::Delete => ("delete", &mut self.counts.deleted),
            ImportAction::Versions(_) if self.last_merged == Some(*place) => return,
            ImportAction::Versions(_) => {
                self.last_merged = Some(*place);
                ("merge", &mut self.counts.keys)
            }
        };
        *count += 1;
        let mut row = Vec::new();
        if let ImportAction::Elements { kind, expiry, .. } = action {
            self.has_deadlines |= expiry.is_some();
            row =
                vec![String::new(), kind.name().into(), time_text(expiry.map(|expiry| expiry.deadline(now)))];
        }
        if let ImportAction::Put { value, content_type, expiry } = action {
            self.has_deadlines |= matches!(expiry, Some(ImportExpiry::At(_)));
            let (bytes, hash) = (key.as_bytes(), xxhash_rust::xxh3::xxh3_64(key.as_bytes()));
            if self.seen.contains(&hash) {
                self.remarks.add(*place, "the key is repeated; its values are written in order".into());
            } else if self.seen.len() < KEYS_REMEMBERED_MAX {
                self.seen.insert(hash);
            }
            if std::str::from_utf8(bytes).is_ok_and(|text| text.trim_matches(crate::text::is_blank) != text) {
                self.remarks.add(*place, "the key starts or ends with a space, which is kept".into());
            }
            if self.preview.len() < PREVIEW_RECORDS_MAX {
                let expires = time_text(expiry.map(|expiry| expiry.deadline(now)));
                row = vec![value.len().to_string(), content_type.clone(), expires];
            }
        }
        if self.preview.len() < PREVIEW_RECORDS_MAX {
            self.preview.push([vec![to_text(key.as_bytes()), name.to_owned()], row].concat());
        }
    }
}

/// Refuses a deadline that is further away than a node allows.
pub(super) fn within_reach(record: ImportRecord, now: u64) -> Result<ImportRecord, ImportError> {
    match record.action {
        ImportAction::Put { expiry: Some(ImportExpiry::At(at)), .. }
            if u128::from(at.saturating_sub(now)) > TTL_MAX.as_millis() =>
        {
            Err(ImportError::Record(record.place, "expires_at is more than 3653 days away".into()))
        }
        _ => Ok(record),
    }
}
