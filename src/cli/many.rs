//! Writes many keys with `/batch`: imports of plain data, deletes by prefix, and the keys of a benchmark.

use std::io::{self, IsTerminal};

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::failure::{CliFailure, not_understood};
use super::keys;
use super::list::{self, KeyListing};
use super::value::ask;
use crate::client::{ClientError, HttpClient, ProblemResponse, RequestOptions};

/// Maximum number of operations per request.
const OPERATIONS_MAX: usize = 1000;
/// A request is sent once it has this many bytes.
const BATCH_BYTES: usize = 4 << 20;
/// The same after a change of a collection, where a few bytes can be a write of their own.
const CHANGES_BYTES: usize = 128 << 10;

/// One operation of a batch.
#[derive(Debug, Default, Serialize)]
pub struct Operation {
    /// `put`, `delete` or `change`.
    pub op: &'static str,
    /// The percent-encoded key.
    pub key: String,
    /// The value of a put: exactly one of `value`, `text` and `base64`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Box<RawValue>>,
    /// See `value`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// See `value`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base64: Option<String>,
    /// The media type. The default depends on which of `value`, `text` and `base64` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// The time to live, with its unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<String>,
    /// Whether it writes a further part of the previous key.
    #[serde(skip)]
    pub is_continuation: bool,
}

/// Collects operations and sends them in batches.
pub struct BatchWriter<'a> {
    client: &'a HttpClient,
    /// The query of each request, such as `ack`.
    parameters: Vec<(&'a str, Vec<u8>)>,
    lines: Vec<u8>,
    /// Whether each operation in `lines` begins a key.
    waiting: Vec<bool>,
    /// Number of keys with a successful operation.
    pub done: u64,
    /// The position of the first operation that the node refused in the last batch.
    pub first_failed: Option<usize>,
}

impl<'a> BatchWriter<'a> {
    /// Starts without operations.
    pub fn new(client: &'a HttpClient) -> BatchWriter<'a> {
        BatchWriter {
            client,
            parameters: Vec::new(),
            lines: Vec::new(),
            waiting: Vec::new(),
            done: 0,
            first_failed: None,
        }
    }

    /// Whether all operations have been sent.
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Adds an operation, and sends the batch if it is full.
    pub fn push(&mut self, operation: &Operation) -> Result<(), CliFailure> {
        serde_json::to_writer(&mut self.lines, operation).expect("our structs serialize");
        self.lines.push(b'\n');
        self.waiting.push(!operation.is_continuation);
        let bytes = if operation.op == "change" { CHANGES_BYTES } else { BATCH_BYTES };
        if self.waiting.len() == OPERATIONS_MAX || self.lines.len() >= bytes { self.send() } else { Ok(()) }
    }

    /// Sends the remaining operations. Returns an error for the first operation that failed. The others of its
    /// batch may have succeeded, and count as done.
    pub fn send(&mut self) -> Result<(), CliFailure> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        let answer = self.client.post("/batch", &self.parameters, &self.lines)?;
        let outcomes = serde_json::Deserializer::from_slice(&answer).into_iter::<Outcome>();
        let outcomes: Vec<_> = outcomes.collect::<Result<_, _>>().map_err(not_understood)?;
        if outcomes.len() != self.waiting.len() {
            return Err(
                ClientError::Answer("the batch does not have an outcome for each operation".into()).into()
            );
        }
        self.lines = Vec::new();
        let keys = self.waiting.drain(..).zip(&outcomes);
        self.done += keys.filter(|(is_key, outcome)| *is_key && outcome.status < 300).count() as u64;
        self.first_failed = outcomes.iter().position(|outcome| outcome.status >= 300);
        let Some(Outcome { key, status, code, detail }) = self.first_failed.map(|at| &outcomes[at]) else {
            return Ok(());
        };
        let detail = format!("{}: {detail}", keys::api_to_text(key.as_deref().unwrap_or_default()));
        let problem = ProblemResponse { status: *status, code: code.clone(), detail, ..Default::default() };
        Err(ClientError::Refused(problem).into())
    }
}

/// The outcome of one operation.
#[derive(Deserialize)]
struct Outcome {
    #[serde(default)]
    key: Option<String>,
    status: u16,
    #[serde(default)]
    code: String,
    #[serde(default)]
    detail: String,
}

/// Deletes all keys that start with a prefix, after a confirmation.
pub fn delete_prefix(
    client: &HttpClient,
    prefix: &[u8],
    is_confirmed: bool,
    options: &RequestOptions,
) -> Result<(), CliFailure> {
    let found = keys_with(client, prefix)?;
    let text = format!("{} keys that start with {}", found.len(), keys::to_text(prefix));
    if found.is_empty() {
        eprintln!("there are no keys that start with {}", keys::to_text(prefix));
        return Ok(());
    }
    if !is_confirmed {
        if !io::stdin().is_terminal() {
            return Err(CliFailure::Argument(format!("--yes is required to delete {text}")));
        }
        if !matches!(ask(&format!("delete {text}? [y/N] "))?.as_str(), "y" | "Y" | "yes") {
            eprintln!("nothing was deleted");
            return Ok(());
        }
    }
    let deleted = delete(client, found, options)?;
    eprintln!("deleted {deleted} keys");
    Ok(())
}

/// The percent-encoded keys that start with a prefix.
pub fn keys_with(client: &HttpClient, prefix: &[u8]) -> Result<Vec<String>, CliFailure> {
    let listing = KeyListing { prefix, ..KeyListing::default() };
    let mut found = Vec::new();
    listing.each_page(client, usize::MAX, |page| {
        found.extend(page.iter().map(list::name));
        Ok(())
    })?;
    Ok(found)
}

/// Deletes percent-encoded keys. Returns their number.
pub fn delete(client: &HttpClient, keys: Vec<String>, options: &RequestOptions) -> Result<u64, CliFailure> {
    let mut batch = BatchWriter::new(client);
    batch
        .parameters
        .extend(options.query.iter().map(|(name, value)| (name.as_str(), value.clone().into_bytes())));
    let mut operations = keys.into_iter().map(|key| Operation { op: "delete", key, ..Operation::default() });
    let sent = operations.try_for_each(|operation| batch.push(&operation)).and_then(|()| batch.send());
    sent.map_err(|why| {
        CliFailure::Stopped(Box::new(why), format!("{} keys are known to be deleted", batch.done))
    })?;
    Ok(batch.done)
}
