//! The second pass of an import: sends the records to a node. A failure says what was stored, and how to go on.

use std::io::{self, Cursor, Read};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;

use super::check::ImportCounts;
use super::record::{FilePlace, ImportAction, ImportError, ImportRecord};
use crate::cli::failure::CliFailure;
use crate::cli::many::{BatchWriter, Operation};
use crate::client::HttpClient;

/// A valid record, with the number of records before it in the file.
pub(super) type NumberedRecord = Result<(usize, ImportRecord), ImportError>;

/// The way to go on after a failure.
#[derive(Clone, Copy)]
pub(super) enum ImportResume {
    Skip,
    /// The keys of a server may come in another order next time.
    Repeat,
}

/// Writes plain records in batches. `now` gives the node's time, in milliseconds since 1970.
pub(super) fn values(
    client: &HttpClient,
    records: impl Iterator<Item = NumberedRecord>,
    now: impl Fn() -> u64,
    resume: ImportResume,
) -> Result<ImportCounts, CliFailure> {
    let (mut batch, mut counts) = (BatchWriter::new(client), ImportCounts::default());
    // The records of the batch that is not confirmed yet.
    let mut waiting = Vec::new();
    for read in records {
        let (number, record) = read.map_err(|error| {
            CliFailure::Argument(format!(
                "the file has changed since its check: {error}; {} keys were stored",
                batch.done
            ))
        })?;
        let (place, is_delete) = (record.place, record.action == ImportAction::Delete);
        let keys = u64::from(!record.action.is_continuation());
        let Some(operation) = operation(record, now()) else {
            counts.expired += keys;
            continue;
        };
        *(if is_delete { &mut counts.deleted } else { &mut counts.keys }) += keys;
        waiting.push((number, place));
        batch.push(&operation).map_err(|failure| stopped(failure, &batch, &waiting, resume))?;
        if batch.is_empty() {
            waiting.clear();
        }
    }
    batch.send().map_err(|failure| stopped(failure, &batch, &waiting, resume))?;
    Ok(counts)
}

/// The operation for a record; `None` if its value has expired.
fn operation(ImportRecord { key, action, .. }: ImportRecord, now: u64) -> Option<Operation> {
    let put = Operation {
        op: "put",
        key: key.to_string(),
        is_continuation: action.is_continuation(),
        ..Operation::default()
    };
    let (operation, expiry) = match action {
        ImportAction::Put { value, content_type, expiry } => {
            let (text, base64) = match String::from_utf8(value) {
                Ok(text) => (Some(text), None),
                Err(error) => (None, Some(STANDARD.encode(error.as_bytes()))),
            };
            (Operation { text, base64, content_type: Some(content_type), ..put }, expiry)
        }
        ImportAction::Elements { change, expiry, .. } => {
            (Operation { op: "change", value: RawValue::from_string(change).ok(), ..put }, expiry)
        }
        ImportAction::Delete => (Operation { op: "delete", ..put }, None),
        ImportAction::Versions(_) => unreachable!("exports are sent as a stream"),
    };
    let ttl = expiry.map(|expiry| expiry.deadline(now).saturating_sub(now));
    (ttl != Some(0)).then(|| Operation { ttl: ttl.map(|millis| format!("{millis}ms")), ..operation })
}

fn stopped(
    failure: CliFailure,
    batch: &BatchWriter<'_>,
    waiting: &[(usize, FilePlace)],
    resume: ImportResume,
) -> CliFailure {
    let (number, place) = waiting[batch.first_failed.unwrap_or(0)];
    let is_unknown = matches!(&failure, CliFailure::Client(error) if error.is_outcome_unknown());
    let perhaps =
        if is_unknown { format!(", and perhaps up to {} more", waiting.len()) } else { String::new() };
    let remedy = match resume {
        ImportResume::Skip => format!("Continue there with --skip {number}"),
        ImportResume::Repeat => "Repeat the import".to_owned(),
    };
    let outcome =
        format!("the import stopped at {place}; {} keys were stored{perhaps}. {remedy}", batch.done);
    CliFailure::Stopped(Box::new(failure), outcome)
}

/// Sends the lines of an export as one stream, and returns the node's summary. If a record is invalid, the lines
/// before it are sent, and its error is returned as well.
pub(super) fn versions(
    client: &HttpClient,
    records: impl Iterator<Item = NumberedRecord>,
    skips_invalid: bool,
) -> Result<(Vec<u8>, Option<ImportError>), CliFailure> {
    let mut body = ExportBody { records, line: Cursor::default(), lines: 0, error: None };
    let path = if skips_invalid { "/import?partial=true" } else { "/import" };
    let summary = client.post_stream(path, &mut body).map_err(|error| {
        let outcome = "earlier lines may be stored; importing them again changes nothing";
        CliFailure::Stopped(Box::new(error.into()), outcome.into())
    })?;
    Ok((summary, body.error))
}

/// The body of `POST /import`. Each record keeps its line, so that the node's errors name the line of the file.
struct ExportBody<I> {
    records: I,
    line: Cursor<Vec<u8>>,
    lines: usize,
    error: Option<ImportError>,
}

impl<I: Iterator<Item = NumberedRecord>> Read for ExportBody<I> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut count = self.line.read(buffer)?;
        while count < buffer.len() && self.error.is_none() {
            match self.records.next() {
                None => break,
                Some(Err(error)) => self.error = Some(error),
                Some(Ok((_, ImportRecord { place, action: ImportAction::Versions(line), .. }))) => {
                    let empty = place.line.saturating_sub(self.lines + 1);
                    self.lines += empty + 1;
                    self.line = Cursor::new(["\n".repeat(empty), line, "\n".into()].concat().into_bytes());
                    count += self.line.read(&mut buffer[count..])?;
                }
                Some(Ok((_, record))) => {
                    self.error = Some(record.place.fatal("the file has changed since its check"))
                }
            }
        }
        Ok(count)
    }
}
