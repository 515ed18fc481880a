//! Tells a file of another kind from a damaged backup. An operator who hears "damaged" throws a sound file away.

use super::{BackupError, TITLE};
use crate::model::file_kind::FileKind;

/// The error for a file whose `head` lacks the title of a backup.
pub(super) fn refusal(head: &[u8]) -> BackupError {
    let matching = head.iter().zip(TITLE.as_bytes()).filter(|(found, wanted)| found == wanted).count();
    BackupError::OtherFile(match FileKind::of(head) {
        None if head.is_empty() => "the file is empty".to_owned(),
        None if matching == head.len() => return BackupError::Damaged("it is incomplete"),
        // The name of the program begins other files, too.
        _ if matching >= TITLE.len() - 4 => return BackupError::Damaged("its first line is wrong"),
        Some(FileKind { name, is_packed: true, .. }) => {
            format!("the file is {name}; pass its content instead, which may come from a pipe as `-`")
        }
        Some(FileKind { name, remedy, .. }) => format!("the file is {name}, not a backup; {remedy}"),
        None => match importable_kind(head) {
            Some(name) => format!(
                "the file is {name}, not a backup; `reknit import` reads it, and only checks it with `--dry-run`"
            ),
            None => {
                "the file does not begin like a backup, so it is of another kind, or has lost its start; \
                     for CSV or JSON, use `reknit import`"
                    .to_owned()
            }
        },
    })
}

fn importable_kind(head: &[u8]) -> Option<&'static str> {
    let text = head.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(head).trim_ascii_start();
    match text {
        [b'{' | b'[', ..] if !text.contains(&0) => Some("an export or other JSON"),
        _ if head.starts_with(b"REDIS0") || head.starts_with(b"VALKEY0") => Some("a dump of Redis or Valkey"),
        _ => None,
    }
}
