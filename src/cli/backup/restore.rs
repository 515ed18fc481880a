//! `reknit restore`: writes the keys of a backup to a running cluster.

use std::io::{BufReader, Seek, Write};
use std::path::PathBuf;

use clap::Args;
use tempfile::{SpooledData, SpooledTempFile};

use super::node::failure;
use crate::api::{self, RestoreSummary};
use crate::cli::failure::{CliFailure, not_understood};
use crate::cli::input::InputFile;
use crate::cli::keys::{self, KeyPrefix};
use crate::cli::options::OutputFormat;
use crate::cli::progress::ProgressLine;
use crate::cli::show::{print, show, status_table, warn};
use crate::client::HttpClient;
use crate::protocol::conflict::history;
use crate::storage::backup::{BackupReader, BackupRecords};

/// A request is sent once it has this many rows. It never ends within a collection.
const REQUEST_ROWS: usize = 1000;
/// A request is sent once it has this many bytes.
const REQUEST_BYTES: usize = 4 << 20;
/// A larger request waits in a temporary file.
const MEMORY_BYTES_MAX: usize = 16 << 20;

/// The arguments of `reknit restore`.
#[derive(Args)]
pub struct RestoreArguments {
    /// A file from `reknit backup`; `-` reads standard input
    file: PathBuf,
    /// Only keys that start with this prefix, such as users/
    #[arg(long, default_value = "", value_parser = keys::parse_prefix())]
    prefix: KeyPrefix,
    /// Also replace the values of keys that have one now
    #[arg(long)]
    overwrite: bool,
    /// Check the file and list the keys that it has, but write nothing
    #[arg(long)]
    dry_run: bool,
    /// Succeed although the backup is partial, or has corrupt records
    #[arg(long = "partial")]
    may_be_partial: bool,
}

impl RestoreArguments {
    /// Checks the whole file, writes its keys, and prints their numbers.
    pub(in crate::cli) fn run(&self, client: &HttpClient, output: OutputFormat) -> Result<(), CliFailure> {
        let prefix = self.prefix.0.strip_prefix(b"/").unwrap_or(&self.prefix.0);
        let failed = |error| failure(&self.file, error);
        let file = InputFile::open(&self.file).map_err(|error| failed(error.into()))?;
        let mut records =
            BackupRecords::prepare(BufReader::new(ProgressLine::new(&file)), prefix).map_err(failed)?;
        file.rewind().map_err(|error| failed(error.into()))?;
        let gap = records.coverage.gap(prefix);
        if let Some(gap) = &gap {
            warn(&format!("warning: {gap}; restore the backups of the other nodes, too"));
        }
        if let Some(damage) = &records.damage {
            warn(&format!("warning: {damage}"));
        }
        let corrupt = match self.dry_run {
            true => self.list(output, &file, &mut records)?,
            false => self.restore(client, output, &file, &mut records)?,
        };
        if self.may_be_partial || gap.is_none() && records.damage.is_none() && corrupt == 0 {
            return Ok(());
        }
        Err(CliFailure::Incomplete("the backup is incomplete; --partial allows that".into()))
    }

    /// Writes the keys, and prints their numbers. Returns the number of corrupt records.
    fn restore(
        &self,
        client: &HttpClient,
        output: OutputFormat,
        file: &InputFile,
        records: &mut BackupRecords,
    ) -> Result<u64, CliFailure> {
        let mut summary = RestoreSummary::default();
        let corrupt = self.write(client, file, records, &mut summary).map_err(|why| {
            let outcome = format!(
                "at least {} keys were restored; the command can be repeated. \
                 A large collection may be incomplete, and then needs --overwrite",
                summary.restored
            );
            CliFailure::Stopped(Box::new(why), outcome)
        })?;
        if summary.kept > 0 {
            warn(&format!(
                "note: {} keys have a value now and keep it; --overwrite replaces it",
                summary.kept
            ));
        } else if summary.restored + summary.expired == 0 {
            warn(&format!(
                "note: the backup has no keys that start with \"{}\"",
                keys::to_text(&self.prefix.0)
            ));
        }
        show(output, &serde_json::to_vec(&summary).expect("our structs serialize"), status_table)?;
        Ok(corrupt)
    }

    /// Prints the name of each key that has a sound version other than a delete. Returns the number of corrupt records.
    fn list(
        &self,
        output: OutputFormat,
        file: &InputFile,
        records: &mut BackupRecords,
    ) -> Result<u64, CliFailure> {
        let failed = |error| failure(&self.file, error);
        let mut reader = BackupReader::open(BufReader::new(file)).map_err(failed)?;
        let mut last = None;
        let mut corrupt = 0;
        while let Some(row) = reader.next_row().map_err(failed)? {
            let Some((key, record)) = records.record(row).map_err(failed)? else { continue };
            corrupt += u64::from(!record.is_sound());
            let owner = key.owner().unwrap_or(key);
            let has_value = record.is_sound() && record.versions().iter().any(|version| !version.tombstone);
            if has_value && last.replace(owner.clone()).as_ref() != Some(&owner) {
                let line = match output {
                    OutputFormat::Json => serde_json::json!({ "key": owner.to_string() }).to_string(),
                    OutputFormat::Table | OutputFormat::Raw => keys::to_text(owner.as_bytes()),
                };
                print(format!("{line}\n").as_bytes())?;
            }
        }
        Ok(corrupt)
    }

    /// Returns the number of corrupt records.
    fn write(
        &self,
        client: &HttpClient,
        file: &InputFile,
        records: &mut BackupRecords,
        summary: &mut RestoreSummary,
    ) -> Result<u64, CliFailure> {
        let mut corrupt = 0;
        let failed = |error| failure(&self.file, error);
        let mut reader = BackupReader::open(BufReader::new(ProgressLine::new(file))).map_err(failed)?;
        let new_request = || (SpooledTempFile::new(MEMORY_BYTES_MAX), 0, 0);
        let ((mut lines, mut count, mut bytes), mut last) = (new_request(), None);
        while let Some(row) = reader.next_row().map_err(failed)? {
            let Some((key, record)) = records.record(row).map_err(failed)? else { continue };
            let owner = key.owner().unwrap_or_else(|| key.clone());
            if last.replace(owner) != last && (count >= REQUEST_ROWS || bytes >= REQUEST_BYTES) {
                self.send(client, lines, count, summary)?;
                (lines, count, bytes) = new_request();
            }
            if !record.is_sound() {
                corrupt += 1;
                warn(&format!("left out: the record of {} was corrupt", keys::to_text(key.as_bytes())));
            } else if record.versions().iter().any(|version| !version.tombstone) {
                let mut line = Vec::new();
                // The past of a history makes no difference to its value, and can exceed the limit of a line.
                let past = history::past(record.versions());
                let needed = record.versions().iter().filter(|version| !past.contains(&version.dot));
                api::write_export_line(&mut line, &key, &Vec::from_iter(needed.cloned()));
                lines.write_all(&line).map_err(spool_failure)?;
                (count, bytes) = (count + 1, bytes + line.len());
            }
        }
        self.send(client, lines, count, summary)?;
        Ok(corrupt)
    }

    fn send(
        &self,
        client: &HttpClient,
        mut lines: SpooledTempFile,
        count: usize,
        summary: &mut RestoreSummary,
    ) -> Result<(), CliFailure> {
        lines.rewind().map_err(spool_failure)?;
        let path = format!("/restore?overwrite={}", self.overwrite);
        // A large collection gets no time limit.
        let answer = match lines.into_inner() {
            SpooledData::InMemory(lines) if count <= 2 * REQUEST_ROWS => {
                client.post(&path, &[], lines.get_ref())?
            }
            SpooledData::InMemory(mut lines) => client.post_stream(&path, &mut lines)?,
            SpooledData::OnDisk(mut file) => client.post_stream(&path, &mut file)?,
        };
        let RestoreSummary { restored, kept, expired } =
            serde_json::from_slice(&answer).map_err(not_understood)?;
        summary.restored += restored;
        summary.kept += kept;
        summary.expired += expired;
        Ok(())
    }
}

fn spool_failure(error: std::io::Error) -> CliFailure {
    CliFailure::Io("a temporary file".into(), error)
}
