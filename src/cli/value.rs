//! `reknit get`, `put` and `resolve`: commands for a single key.

use std::io::{self, BufRead, IsTerminal, Read, Write};

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::failure::{CliFailure, not_understood};
use super::items::Item;
use super::options::{OutputFormat, Resolution};
use super::show::{print, print_json};
use crate::api::Code;
use crate::client::{ClientError, HttpClient, RequestOptions, WriteAnswer};
use crate::model::{Key, Version};

/// Prints the value of a key. Fails if the key has concurrent values, but `-o json` prints all of them first.
pub fn get(
    client: &HttpClient,
    output: OutputFormat,
    key: &Key,
    read: Option<&str>,
) -> Result<(), CliFailure> {
    let parameters: Vec<_> = read.iter().map(|nodes| ("read", *nodes)).collect();
    let found = client.get_with(key, &parameters);
    if matches!(&found, Err(ClientError::Refused(problem)) if problem.code == Code::WrongType.name()) {
        if read.is_some_and(|nodes| nodes != "local") {
            return Err(CliFailure::Argument("one node reads a collection; leave out --read".into()));
        }
        return super::elements::get(client, output, key);
    }
    if let (OutputFormat::Json, Err(ClientError::Siblings { tag, document, .. })) = (output, &found) {
        let siblings = siblings(document)?.into_iter().map(Item::readable).collect();
        print_json(&ConcurrentValues { etag: tag.clone(), siblings })?;
    }
    let value = found?.ok_or_else(|| CliFailure::NoSuchKey(key.clone()))?;
    if output == OutputFormat::Json {
        let deadline = deadline(client, key, &value.uuid);
        let expires_at = deadline.as_ref().ok().copied().flatten();
        print_json(&Item { expires_at, ..Item::of(key, &value) })?;
        return deadline.map(drop).map_err(|failure| {
            CliFailure::Incomplete(format!(
                "cannot tell whether the value expires: {failure}; `-o raw` prints only the value"
            ))
        });
    }
    print(&value.bytes)?;
    // Without a newline, the next shell prompt would appear on the same line.
    let needs_newline = output == OutputFormat::Table && io::stdout().is_terminal();
    if needs_newline && !value.bytes.ends_with(b"\n") { print(b"\n") } else { Ok(()) }
}

/// The deadline of the version with this uuid. Only listings show it.
fn deadline(client: &HttpClient, key: &Key, uuid: &str) -> Result<Option<u64>, CliFailure> {
    #[derive(Deserialize)]
    struct FirstKey {
        items: Vec<Item>,
    }
    // A key sorts before all longer keys that start with it. Those may be out of reach.
    let parameters = [
        ("prefix", key.as_bytes().to_vec()),
        ("limit", b"1".to_vec()),
        ("keys_only", b"true".to_vec()),
        ("partial", b"true".to_vec()),
    ];
    let FirstKey { items } =
        serde_json::from_slice(&client.read("/kv", &parameters)?).map_err(not_understood)?;
    Ok(items.first().filter(|item| item.uuid.as_deref() == Some(uuid)).and_then(|item| item.expires_at))
}

/// Stores a value, and prints the new version.
pub fn put(
    client: &HttpClient,
    output: OutputFormat,
    key: &Key,
    argument: &str,
    content_type: Option<&str>,
    options: &RequestOptions,
) -> Result<(), CliFailure> {
    let bytes = value_bytes(argument)?;
    let content_type = content_type.unwrap_or_else(|| guessed_type(&bytes));
    print_written(output, &client.put(key, &bytes, content_type, options)?)
}

fn print_written(output: OutputFormat, written: &WriteAnswer) -> Result<(), CliFailure> {
    if output == OutputFormat::Table {
        return print(format!("{}\n", written.uuid).as_bytes());
    }
    let mut shown = json!({ "uuid": written.uuid, "timestamp": written.timestamp });
    if let Some(acked) = written.acked {
        shown["acked"] = acked.into();
    }
    print_json(&shown)
}

/// Replaces the concurrent values of a key with one of them, or with a new value.
pub fn resolve(
    client: &HttpClient,
    output: OutputFormat,
    key: &Key,
    resolution: &Resolution,
) -> Result<(), CliFailure> {
    let (tag, document) = match client.get(key) {
        Err(ClientError::Siblings { tag, document, .. }) => (tag, document),
        other => {
            other?.ok_or_else(|| CliFailure::NoSuchKey(key.clone()))?;
            eprintln!("the key has a single value; there is nothing to resolve");
            return Ok(());
        }
    };
    let values = siblings(&document)?;
    let new = |text: &str| value_bytes(text).map(|bytes| (guessed_type(&bytes).to_owned(), bytes));
    let kept = |number: usize| {
        let item = number.checked_sub(1).and_then(|index| values.get(index));
        let item = item.ok_or_else(|| CliFailure::Argument(format!("there is no value {number}")))?;
        Ok::<_, CliFailure>((item.content_type.clone().unwrap_or_default(), item.bytes()))
    };
    let (content_type, bytes) = match resolution {
        Resolution { value: Some(value), .. } => new(value)?,
        Resolution { keep: Some(number), .. } => kept(*number)?,
        Resolution { keep: None, value: None } => {
            let lines = values.iter().zip(1..).map(|(item, number)| format!("{number}: {}\n", item.short()));
            print(lines.collect::<String>().as_bytes())?;
            if !io::stdin().is_terminal() {
                let text = "choose one with --keep NUMBER, or a new value with --value VALUE";
                return Err(CliFailure::Argument(text.to_owned()));
            }
            kept(ask("keep which value? ")?.parse().unwrap_or(0))?
        }
    };
    let options = RequestOptions {
        headers: vec![("If-Match".to_owned(), format!("\"{tag}\""))],
        ..RequestOptions::default()
    };
    print_written(output, &client.put(key, &bytes, &content_type, &options)?)
}

/// All concurrent values of a key.
#[derive(Serialize, Deserialize)]
struct ConcurrentValues {
    etag: String,
    siblings: Vec<Item>,
}

/// The concurrent values in a node's response.
fn siblings(document: &[u8]) -> Result<Vec<Item>, CliFailure> {
    Ok(serde_json::from_slice::<ConcurrentValues>(document).map_err(not_understood)?.siblings)
}

/// Asks a question on the terminal, and returns the answer.
pub fn ask(question: &str) -> Result<String, CliFailure> {
    let io = |error| CliFailure::Io("the terminal".to_owned(), error);
    eprint!("{question}");
    io::stderr().flush().map_err(io)?;
    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer).map_err(io)?;
    Ok(answer.trim().to_owned())
}

/// Reads the value of an argument: literal text, `-` for standard input, or `@FILE`.
fn value_bytes(argument: &str) -> Result<Vec<u8>, CliFailure> {
    let Some(path) = argument.strip_prefix('@').or((argument == "-").then_some("-")) else {
        return Ok(argument.as_bytes().to_owned());
    };
    let (name, mut bytes) = (if path == "-" { "standard input" } else { path }, Vec::new());
    crate::text::open(path.as_ref())
        .and_then(|file| file.take(Version::VALUE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| CliFailure::Io(name.to_owned(), error))?;
    if bytes.len() > Version::VALUE_BYTES_MAX {
        return Err(CliFailure::Argument(format!("{name}: {}", too_large())));
    }
    Ok(bytes)
}

/// The message for a value that no node accepts.
pub fn too_large() -> String {
    let limit = Version::VALUE_BYTES_MAX;
    format!("the value is larger than the limit of {} MiB ({limit} bytes)", limit >> 20)
}

/// Guesses the media type of a value from its bytes.
pub fn guessed_type(bytes: &[u8]) -> &'static str {
    if serde_json::from_slice::<&serde_json::value::RawValue>(bytes).is_ok() {
        "application/json"
    } else if std::str::from_utf8(bytes).is_ok() {
        "text/plain; charset=utf-8"
    } else {
        "application/octet-stream"
    }
}
