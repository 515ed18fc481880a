//! `reknit import`: checks a whole file, and then stores its records.
//!
//! [`records`] turns bytes into records: `rows` and `table` read CSV, `objects` and `fields` read JSON. `redis` reads servers and dumps.

mod check;
mod consul_doubt;
mod fields;
mod objects;
mod reader;
mod record;
mod redis;
mod rows;
mod send;
mod table;

use std::io::{self, Read};

pub use reader::{ImportRecords, records};
pub use record::{ImportAction, ImportError, ImportRecord};

use super::arguments::{ImportArguments, ImportFormat};
use super::failure::CliFailure;
use super::options::OutputFormat;
use super::progress::ProgressLine;
use super::show::{print, print_rows, show, status_table, warn};
use crate::cli::input::InputFile;
use crate::client::HttpClient;
use check::ImportCheck;
use redis::{RedisOrigin, RedisRecords};
use send::{ImportResume, NumberedRecord};

/// A smaller difference to the node's clock cannot be measured, because the node tells whole seconds.
const CLOCK_DIFFERENCE_MIN: u64 = 2000;

impl ImportArguments {
    /// Imports the file, or shows what that would do.
    pub(super) fn run(&self, client: &HttpClient, output: OutputFormat) -> Result<(), CliFailure> {
        if let Some(url) = self.file.to_str().filter(|text| redis::is_url(text)) {
            return self.import_redis(client, output, &RedisOrigin::Server(url, client));
        }
        let (mut head, failure) = (Vec::new(), |error: io::Error| self.failure(error.into()));
        let source = InputFile::open(&self.file).map_err(failure)?;
        (&source).take(redis::HEAD_BYTES).read_to_end(&mut head).map_err(failure)?;
        if redis::is_dump(&head) {
            source.read_rest().map_err(failure)?;
            return self.import_redis(client, output, &RedisOrigin::Dump(&source));
        }
        if self.strings_only {
            return Err(CliFailure::Argument("--strings-only applies only to a Redis or its dump".into()));
        }
        self.import_text(client, output, &source, &head)
    }

    fn import_redis(
        &self,
        client: &HttpClient,
        output: OutputFormat,
        origin: &RedisOrigin<'_>,
    ) -> Result<(), CliFailure> {
        if self.format != ImportFormat::Auto || self.encoding.is_some() {
            return Err(CliFailure::Argument(
                "--format and --encoding do not apply to a Redis or its dump".into(),
            ));
        }
        let resume = match origin {
            RedisOrigin::Dump(_) => ImportResume::Skip,
            RedisOrigin::Server(..) if self.skip == 0 => ImportResume::Repeat,
            RedisOrigin::Server(..) => {
                let reason = "--skip could leave out any keys of a server, whose order changes; repeat the whole import";
                return Err(CliFailure::Argument(reason.into()));
            }
        };
        let (open, mut ahead) =
            (|| origin.records(now, self.strings_only).map_err(|error| self.refused(error)), 0);
        // A server is read only once, because its keys change.
        if self.dry_run || matches!(origin, RedisOrigin::Dump(_)) {
            let mut records = open()?;
            let check = records.check(self.skip).map_err(|error| self.refused(error))?;
            if self.dry_run {
                show_plan(output, &records.summary(&check.counts), check.preview)?;
                return self.check_left_out(&records);
            }
            ahead = if check.has_deadlines { clock_lead(client) } else { 0 };
        }
        let mut records = open()?;
        let counts = records.send(client, self.skip, || now().saturating_add_signed(ahead), resume)?;
        if let Some(error) = records.error.take() {
            let outcome = format!("{} keys were stored; repeat the import", counts.keys);
            return Err(CliFailure::Stopped(Box::new(self.failure(error)), outcome));
        }
        show(output, &records.summary(&counts), status_table)?;
        self.check_left_out(&records)
    }

    fn check_left_out(&self, records: &RedisRecords<'_>) -> Result<(), CliFailure> {
        records.gaps.iter().try_for_each(|gap| self.check_gap(Some(gap)))?;
        match records.misfits() {
            count @ 1.. if !self.skip_invalid => Err(CliFailure::Incomplete(format!(
                "{}: {count} keys or parts of keys are left out, as the summary shows; --skip-invalid allows that",
                self.name()
            ))),
            _ => Ok(()),
        }
    }

    /// Fails if the source is only a part, and `--partial` does not allow that.
    fn check_gap(&self, gap: Option<&str>) -> Result<(), CliFailure> {
        let Some(gap) = gap else { return Ok(()) };
        if !self.may_be_partial {
            return Err(CliFailure::Incomplete(format!("{}: {gap}. --partial accepts a part", self.name())));
        }
        warn(&format!("note: {}: {gap}", self.name()));
        Ok(())
    }

    /// Imports a file whose first bytes were read already.
    fn import_text(
        &self,
        client: &HttpClient,
        output: OutputFormat,
        source: &InputFile,
        head: &[u8],
    ) -> Result<(), CliFailure> {
        let text = ProgressLine::new(head.chain(source));
        let mut records =
            ImportRecords::new(text, self.format, self.encoding).map_err(|error| self.refused(error))?;
        let mut rest =
            records.by_ref().enumerate().filter(|(number, read)| !self.skips(*number, read)).peekable();
        let is_export = |read: &Result<ImportRecord, _>| {
            read.as_ref().is_ok_and(|record| matches!(record.action, ImportAction::Versions(_)))
        };
        // An export from a pipe can be as large as a store. It is checked on its way, because repeating it is safe.
        if !self.dry_run
            && !self.skip_invalid
            && rest.peek().is_some_and(|(_, read)| is_export(read))
            && source.drop_copy()
        {
            self.send_versions(client, output, rest.map(|(number, read)| Ok((number, read?))))?;
            let outcome = "its lines are stored; importing them again changes nothing";
            return self
                .check_gap(records.remarks.gap())
                .map_err(|why| CliFailure::Stopped(Box::new(why), outcome.into()));
        }
        let (mut check, mut has_versions, started) = (ImportCheck::default(), false, now());
        for (_, read) in rest {
            has_versions |= is_export(&read);
            check.add(read, started).map_err(|error| self.refused(error))?;
            if check.has_enough_errors() && !self.skip_invalid {
                break;
            }
        }
        let remarks = std::mem::take(&mut records.remarks);
        drop(records);
        self.report(&check, remarks.lines())?;
        self.check_gap(remarks.gap())
            .map_err(|why| CliFailure::Stopped(Box::new(why), "nothing was stored".into()))?;
        if self.dry_run {
            return show_plan(
                output,
                &serde_json::to_vec(&check.counts).expect("our structs serialize"),
                check.preview,
            );
        }
        source.rewind().map_err(|error| self.failure(error.into()))?;
        let records = self.records(source)?.enumerate().filter(|(number, read)| !self.skips(*number, read));
        let valid = records
            .map(|(number, read)| Ok((number, check::within_reach(read?, started)?)))
            .filter(|read| !(self.skip_invalid && matches!(read, Err(ImportError::Record(..)))));
        if has_versions {
            return self.send_versions(client, output, valid);
        }
        let ahead = if check.has_deadlines { clock_lead(client) } else { 0 };
        let mut counts =
            send::values(client, valid, || now().saturating_add_signed(ahead), ImportResume::Skip)?;
        counts.invalid = check.counts.invalid;
        show(output, &serde_json::to_vec(&counts).expect("our structs serialize"), status_table)
    }

    fn records<'a>(&self, source: &'a InputFile) -> Result<ImportRecords<impl Read + use<'a>>, CliFailure> {
        ImportRecords::new(ProgressLine::new(source), self.format, self.encoding)
            .map_err(|error| self.refused(error))
    }

    /// Whether `--skip` leaves out a record. It never hides that the file cannot be read.
    fn skips(&self, number: usize, read: &Result<ImportRecord, ImportError>) -> bool {
        number < self.skip && matches!(read, Ok(_) | Err(ImportError::Record(..)))
    }

    /// Prints remarks and invalid records. Fails if there are invalid ones that may not be left out.
    fn report(&self, check: &ImportCheck, remarks: Vec<String>) -> Result<(), CliFailure> {
        let name = self.name();
        for remark in remarks.into_iter().chain(check.remarks.lines()) {
            warn(&format!("note: {name}: {remark}"));
        }
        let errors: Vec<_> = check.errors.iter().map(|error| format!("{name}: {error}")).collect();
        if errors.is_empty() || self.skip_invalid {
            errors.iter().for_each(|error| warn(&format!("left out: {error}")));
            return Ok(());
        }
        let outcome =
            "nothing was stored; correct the file, or leave out invalid records with --skip-invalid";
        Err(CliFailure::Stopped(Box::new(CliFailure::Argument(errors.join("\n"))), outcome.into()))
    }

    fn send_versions(
        &self,
        client: &HttpClient,
        output: OutputFormat,
        records: impl Iterator<Item = NumberedRecord>,
    ) -> Result<(), CliFailure> {
        let (summary, error) = send::versions(client, records, self.skip_invalid)?;
        show(output, &summary, status_table)?;
        let outcome = "the lines before it are stored; importing them again changes nothing";
        error.map_or(Ok(()), |error| Err(CliFailure::Stopped(Box::new(self.failure(error)), outcome.into())))
    }

    fn refused(&self, error: ImportError) -> CliFailure {
        CliFailure::Stopped(Box::new(self.failure(error)), "nothing was stored".into())
    }

    fn failure(&self, error: ImportError) -> CliFailure {
        match error {
            ImportError::Io(error) if error.kind() != io::ErrorKind::InvalidData => {
                CliFailure::Io(self.name(), error)
            }
            ImportError::Io(error) if error.to_string().contains("Windows-1252") => {
                CliFailure::Argument(format!("{}: {error}, or use --encoding windows-1252", self.name()))
            }
            error => CliFailure::Argument(format!("{}: {error}", self.name())),
        }
    }

    fn name(&self) -> String {
        match self.file.display().to_string() {
            name if name == "-" => "standard input".into(),
            name if redis::is_url(&name) => redis::without_password(&name),
            name => name,
        }
    }
}

/// Prints the first records and the counts of a dry run.
fn show_plan(output: OutputFormat, counts: &[u8], preview: Vec<Vec<String>>) -> Result<(), CliFailure> {
    if output == OutputFormat::Table && !preview.is_empty() {
        print_rows(&ImportCheck::HEAD, preview.into_iter())?;
        print(b"\n")?;
    }
    show(output, counts, status_table)?;
    warn("dry run: nothing was stored");
    Ok(())
}

/// Milliseconds since 1970.
fn now() -> u64 {
    u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0)
}

/// Milliseconds by which the node's clock is ahead. The node takes a time to live, so a deadline depends on it.
fn clock_lead(client: &HttpClient) -> i64 {
    let before = jiff::Timestamp::now();
    let Some(told) = client.time() else { return 0 };
    let (earliest, latest) = (before.as_millisecond(), jiff::Timestamp::now().as_millisecond());
    let lead = told.as_millisecond() - told.as_millisecond().clamp(earliest.min(latest), latest);
    if lead.unsigned_abs() < CLOCK_DIFFERENCE_MIN { 0 } else { lead }
}

#[cfg(test)]
mod tests;
