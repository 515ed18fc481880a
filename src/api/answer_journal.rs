//! The files `reknit.answers.MILLIS`, from which a node fills its [table of answers](super::answer_table) after a restart.
//!
//! A write is noted as unknown, with a disk sync, before it is executed. Its end follows without a sync, because the loss
//! of that entry only turns a repeat into an error. A file is written by one process for at most ten minutes, and never
//! after a failed write. So only its last entries can be torn.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::answer_table::{ANSWERS_BYTES_MAX, AnswerTable, KeyedWrite, REMEMBERED_FOR, WriteEnd};
use crate::model::{Now, WallTime};

const FILE_PREFIX: &str = "reknit.answers.";
/// Size of a file from which it takes no new writes. Only refused requests can fill it, because the table bounds the others.
const FILE_BYTES_MAX: usize = 256 << 20;

/// The state of a write at one time. The last entry of a name counts.
#[derive(Serialize, Deserialize)]
pub(super) struct JournalEntry {
    pub write: KeyedWrite,
    pub at: WallTime,
    pub end: WriteEnd,
}

pub(super) struct AnswerJournal {
    directory: PathBuf,
    current: Mutex<Option<JournalFile>>,
}

struct JournalFile {
    file: Arc<File>,
    created: WallTime,
    bytes: usize,
    /// Size of the answers in it.
    answer_bytes: usize,
}

impl AnswerJournal {
    /// Opens the journal in a data directory, and adds its recent writes to `table`.
    pub fn open(directory: &Path, table: &AnswerTable, now: Now) -> io::Result<AnswerJournal> {
        let mut last = BTreeMap::new();
        for path in recent_files(directory, now.wall)?.values() {
            let bytes = fs::read(path)?;
            let mut rest = bytes.as_slice();
            while let Some(entry) = take_entry(&mut rest) {
                last.insert(entry.write.name, entry);
            }
        }
        let mut entries = Vec::from_iter(last.into_values());
        entries.sort_by_key(|entry| entry.at);
        for JournalEntry { write, at, end } in entries {
            if let Some(left) = REMEMBERED_FOR.checked_sub(age(at, now.wall)) {
                table.end(write, end, now.mono + left);
            }
        }
        Ok(AnswerJournal { directory: directory.to_owned(), current: Mutex::default() })
    }

    /// Adds an entry. One with an unknown end is durable afterwards.
    pub fn append(&self, entry: JournalEntry) -> io::Result<()> {
        let mut current = self.current.lock().expect("nothing panics while holding it");
        // After an error, there is no current file.
        let mut open = match current.take().filter(|open| age(open.created, entry.at) < REMEMBERED_FOR) {
            Some(open) => open,
            None => self.create(entry.at)?,
        };
        if open.bytes >= FILE_BYTES_MAX && entry.end == WriteEnd::Unknown {
            *current = Some(open);
            return Err(io::Error::new(
                io::ErrorKind::QuotaExceeded,
                "too many have arrived within ten minutes",
            ));
        }
        if let WriteEnd::Answered(answer) = &entry.end {
            open.answer_bytes += answer.len();
        }
        // Beyond the limit, the first entry of a write stays its last.
        if open.answer_bytes <= ANSWERS_BYTES_MAX || !matches!(entry.end, WriteEnd::Answered(_)) {
            let encoded = postcard::to_vec(&entry).expect("our structs serialize");
            let framed = postcard::to_vec(&(xxh3_64(&encoded), &encoded)).expect("bytes serialize");
            open.file.as_ref().write_all(&framed)?;
            open.bytes += framed.len();
        }
        let file = Arc::clone(&open.file);
        *current = Some(open);
        // Concurrent writes share their syncs.
        drop(current);
        if entry.end == WriteEnd::Unknown {
            file.sync_data().inspect_err(|_| {
                *self.current.lock().expect("nothing panics while holding it") = None;
            })?;
        }
        Ok(())
    }

    fn create(&self, now: WallTime) -> io::Result<JournalFile> {
        // The names keep their order if the clock is set back.
        let latest = recent_files(&self.directory, now)?.into_keys().next_back();
        let number = latest.map_or(now.0, |latest| now.0.max(latest.0 + 1));
        let path = self.directory.join(format!("{FILE_PREFIX}{number}"));
        let file = File::options().append(true).create_new(true).mode(0o600).open(path)?;
        File::open(&self.directory)?.sync_all()?;
        Ok(JournalFile { file: Arc::new(file), created: now, bytes: 0, answer_bytes: 0 })
    }
}

/// The files that can have entries of the last ten minutes, by their creation. Removes the others.
fn recent_files(directory: &Path, now: WallTime) -> io::Result<BTreeMap<WallTime, PathBuf>> {
    let mut recent = BTreeMap::new();
    for file in fs::read_dir(directory)? {
        let file = file?;
        let name = file.file_name();
        let millis = name.to_str().and_then(|name| name.strip_prefix(FILE_PREFIX)?.parse().ok());
        let Some(created) = millis.map(WallTime) else { continue };
        if age(created, now) > REMEMBERED_FOR * 2 {
            fs::remove_file(file.path())?;
        } else {
            recent.insert(created, file.path());
        }
    }
    Ok(recent)
}

fn age(then: WallTime, now: WallTime) -> Duration {
    Duration::from_millis(now.0.saturating_sub(then.0))
}

/// `None` at the end of a file, and at a torn entry.
fn take_entry(rest: &mut &[u8]) -> Option<JournalEntry> {
    let ((checksum, encoded), after) = postcard::take_from_bytes::<(u64, &[u8])>(rest).ok()?;
    *rest = after;
    postcard::from_bytes(encoded).ok().filter(|_| xxh3_64(encoded) == checksum)
}
