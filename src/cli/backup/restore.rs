//! `reknit restore`: writes the keys of a backup to a running cluster.

use std::io::BufReader;
use std::path::PathBuf;

use clap::Args;

use super::node::failure;
use crate::api::{self, RestoreSummary};
use crate::cli::failure::{CliFailure, not_understood};
use crate::cli::input::InputFile;
use crate::cli::keys::{self, KeyPrefix};
use crate::cli::options::OutputFormat;
use crate::cli::progress::ProgressLine;
use crate::cli::show::{show, status_table, warn};
use crate::client::HttpClient;
use crate::storage::backup::{BackupReader, BackupRecords};

/// Maximum number of keys in one request.
const REQUEST_KEYS_MAX: usize = 1000;
/// A request is sent once it has this many bytes.
const REQUEST_BYTES: usize = 4 << 20;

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
        if let Some(gap) = records.coverage.gap(prefix) {
            warn(&format!("warning: {gap}; restore the backups of the other nodes, too"));
        }
        let mut summary = RestoreSummary::default();
        self.write(client, &file, &mut records, &mut summary).map_err(|why| {
            let outcome =
                format!("at least {} keys were restored; the command can be repeated", summary.restored);
            CliFailure::Stopped(Box::new(why), outcome)
        })?;
        if summary.kept > 0 {
            warn(&format!(
                "note: {} keys have a value now and keep it; --overwrite replaces it",
                summary.kept
            ));
        } else if summary.restored + summary.expired == 0 {
            warn(&format!("note: the backup has no keys that start with \"{}\"", keys::to_text(prefix)));
        }
        show(output, &serde_json::to_vec(&summary).expect("our structs serialize"), status_table)
    }

    fn write(
        &self,
        client: &HttpClient,
        file: &InputFile,
        records: &mut BackupRecords,
        summary: &mut RestoreSummary,
    ) -> Result<(), CliFailure> {
        let failed = |error| failure(&self.file, error);
        let mut reader = BackupReader::open(BufReader::new(ProgressLine::new(file))).map_err(failed)?;
        let (mut lines, mut count) = (Vec::new(), 0);
        while let Some(row) = reader.next_row().map_err(failed)? {
            let Some((key, record)) = records.record(row).map_err(failed)? else { continue };
            if !record.is_sound() {
                warn(&format!("left out: the record of {} was corrupt", keys::to_text(key.as_bytes())));
            } else if record.versions().iter().any(|version| !version.tombstone) {
                api::write_export_line(&mut lines, &key, record.versions());
                count += 1;
            }
            if count >= REQUEST_KEYS_MAX || lines.len() >= REQUEST_BYTES {
                self.send(client, &std::mem::take(&mut lines), summary)?;
                count = 0;
            }
        }
        self.send(client, &lines, summary)
    }

    fn send(
        &self,
        client: &HttpClient,
        lines: &[u8],
        summary: &mut RestoreSummary,
    ) -> Result<(), CliFailure> {
        let answer =
            client.post("/restore", &[("overwrite", self.overwrite.to_string().into_bytes())], lines)?;
        let RestoreSummary { restored, kept, expired } =
            serde_json::from_slice(&answer).map_err(not_understood)?;
        summary.restored += restored;
        summary.kept += kept;
        summary.expired += expired;
        Ok(())
    }
}
