//! Parses the operands of the verbs and checks in [`verbs`](super::verbs).

use std::time::Duration;

use reknit::model::{Ack, Lifetime};

use super::figures::{duration, show_duration};
use super::lexer::{Keys, LineReader, SyntaxError, numbered};
use super::{CheckedNodes, Expectation, Found, Step, WriteOptions};
use crate::check::cells::PREFIX as CELL_PREFIX;

/// The options of `put` and `delete`: syntax and meaning.
pub const OPTIONS: &[(&str, &str)] = &[
    ("ack=2", "acknowledged once it is durable on this many nodes; also `ack=majority`, `ack=local`"),
    ("ttl=10s", "the value expires after this time (put only)"),
    ("offset=4", "writes the bytes at this offset of a key with policy history (put of a single key only)"),
    ("size=2000", "fills the value up to this many bytes (put only, before the other options)"),
    ("saw=last", "with the context of the last read of this key, under policy siblings"),
    ("expect 503", "the response must have this HTTP status; also `is 503`"),
];

/// Maximum offset of a patch. Scenarios test how patches merge, not large values.
pub const OFFSET_MAX: u64 = 4096;

pub(super) fn read_put(at: Duration, line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let node = line.node()?;
    let word = line.peek().cloned();
    match line.keys()? {
        Keys::One(key) => {
            let value = line.take("a value (put of a single key needs one)")?;
            if !value.quoted && is_option(&value.text) {
                let text = &value.text;
                return Err(value.error(format!(
                    "found the option '{text}' where a value was expected; quote it if it is the value"
                )));
            }
            let (size, options) = (read_size(line)?, read_options(line, true)?);
            Ok(vec![Step::Put { node, key, value: filled(value.text.clone(), size), options }])
        }
        Keys::Range(prefix, numbers) => {
            if let Some(value) = line.peek().filter(|value| {
                value.quoted || !is_option(&value.text) && !value.is("is") && !value.text.starts_with("size=")
            }) {
                let message = "found a value after a range; each key of a range gets its own value";
                return Err(value.error(message));
            }
            let (size, options) = (read_size(line)?, read_options(line, true)?);
            let word = word.expect("a range was read from a word");
            if numbers.clone().count().saturating_mul(size) > FILLED_BYTES_MAX {
                return Err(
                    word.error(format!("these values have more than {FILLED_BYTES_MAX} bytes together"))
                );
            }
            let put = |number| {
                let key = numbered(&word, &prefix, number)?;
                let value = filled(format!("{prefix}{number}@{}@{node}", show_duration(at)), size);
                Ok(Step::Put { node: node.clone(), key, value, options: options.clone() })
            };
            numbers.map(put).collect()
        }
    }
}

/// Maximum size of the values of one range.
const FILLED_BYTES_MAX: usize = 64 << 20;

fn read_size(line: &mut LineReader<'_>) -> Result<usize, SyntaxError> {
    let Some(word) = line.peek().filter(|word| !word.quoted && word.text.starts_with("size=")) else {
        return Ok(0);
    };
    line.take("an option")?;
    let (size, max) = (word.text["size=".len()..].parse().ok(), reknit::model::Version::VALUE_BYTES_MAX);
    size.filter(|size| *size <= max)
        .ok_or_else(|| word.error(format!("expected a size from 0 to {max} bytes")))
}

fn filled(value: String, size: usize) -> String {
    let filling = "_".repeat(size.saturating_sub(value.len()));
    value + &filling
}

pub(super) fn read_delete(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let node = line.node()?;
    let word = line.peek().cloned();
    let keys = line.keys()?;
    let options = read_options(line, false)?;
    let delete = |key| Step::Delete { node: node.clone(), key, options: options.clone() };
    match keys {
        Keys::One(key) => Ok(vec![delete(key)]),
        Keys::Range(prefix, numbers) => {
            let word = word.expect("a range was read from a word");
            numbers.map(|number| numbered(&word, &prefix, number).map(delete)).collect()
        }
    }
}

pub(super) fn read_add(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let (node, key) = (line.node()?, read_cell_key(line)?);
    let delta = Some(line.number::<i64>("a whole number")?);
    let mut lifetime = Lifetime::Keep;
    if line.peek().is_some() {
        let word = line.take("an option")?;
        let time =
            word.text.strip_prefix("ttl=").ok_or_else(|| word.error("expected an option such as ttl=10s"))?;
        lifetime = Lifetime::For(duration(time).map_err(|message| word.error(message))?);
    }
    Ok(vec![Step::Change { node, key, delta, lifetime }])
}

pub(super) fn read_expire(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let (node, key) = (line.node()?, read_cell_key(line)?);
    let word = line.take("a time to live, or 'never'")?;
    let lifetime = match word.is("never") {
        true => Lifetime::Forever,
        false => Lifetime::For(duration(&word.text).map_err(|message| word.error(message))?),
    };
    Ok(vec![Step::Change { node, key, delta: None, lifetime }])
}

/// Reads a key that the checks allow to be incremented.
fn read_cell_key(line: &mut LineReader<'_>) -> Result<Vec<u8>, SyntaxError> {
    let word = line.peek().cloned();
    match line.keys()? {
        Keys::One(key) if key.starts_with(CELL_PREFIX.as_bytes()) => Ok(key),
        _ => Err(word
            .expect("a key was read from a word")
            .error(format!("expected one key that begins with {CELL_PREFIX}"))),
    }
}

fn is_option(text: &str) -> bool {
    text == "expect" || ["ack=", "ttl=", "offset=", "saw="].iter().any(|option| text.starts_with(option))
}

fn read_options(line: &mut LineReader<'_>, with_ttl: bool) -> Result<WriteOptions, SyntaxError> {
    let mut options = WriteOptions::default();
    while let Some(word) = line.peek() {
        line.take("an option")?;
        let figure = |result: Result<_, String>| result.map_err(|message| word.error(message));
        match word.text.split_once('=') {
            _ if word.is("expect") || word.is("is") => {
                let status = line.number::<u16>("an HTTP status such as 503")?;
                if !(100..600).contains(&status) {
                    return Err(word.error(format!("{status} is not an HTTP status")));
                }
                options.expect = Some(status);
            }
            Some(("ack", many)) if !word.quoted => {
                options.ack = read_ack(many).map_err(|message| word.error(message))?
            }
            Some(("ttl", time)) if !word.quoted && with_ttl => options.ttl = Some(figure(duration(time))?),
            Some(("offset", text)) if !word.quoted && with_ttl => {
                let offset = text.parse().ok().filter(|offset| *offset <= OFFSET_MAX);
                let bad = || word.error(format!("'{text}' is not an offset from 0 to {OFFSET_MAX}"));
                options.offset = Some(offset.ok_or_else(bad)?);
            }
            Some(("saw", "last")) if !word.quoted => options.saw = true,
            Some(("ttl", _)) if !word.quoted => return Err(word.error("a delete has no ttl")),
            _ => {
                let known = OPTIONS.iter().map(|(option, _)| *option);
                let message = format!(
                    "found '{}'; {}; a value with blanks needs quotes",
                    word.text,
                    crate::suggest::instead(&word.text, known)
                );
                return Err(word.error(message));
            }
        }
    }
    Ok(options)
}

/// Reads the option `read=2` or `read=majority`.
pub(super) fn read_asked(line: &mut LineReader<'_>) -> Result<Ack, SyntaxError> {
    let Some(word) = line.peek().cloned() else { return Ok(Ack::Local) };
    line.take("an option")?;
    let many = word.text.strip_prefix("read=").filter(|_| !word.quoted);
    match (many, many.and_then(|many| many.parse().ok())) {
        (Some("majority"), _) => Ok(Ack::Majority),
        (_, Some(nodes)) if nodes > 0 => Ok(Ack::Nodes(nodes)),
        _ => Err(word.error(format!("found '{}'; expected read=2 or read=majority", word.text))),
    }
}

fn read_ack(text: &str) -> Result<Ack, String> {
    match (text, text.parse()) {
        ("local", _) => Ok(Ack::Local),
        ("majority", _) => Ok(Ack::Majority),
        (_, Ok(nodes)) if nodes > 0 => Ok(Ack::Nodes(nodes)),
        _ => Err(format!("'ack={text}' is not a number of nodes; expected ack=2, ack=majority or ack=local")),
    }
}

pub(super) fn read_expect(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let word = line.take("'get' or 'count'")?;
    let expectation = match word.text.as_str() {
        "get" => read_get(line)?,
        "count" => read_count(line)?,
        "replicas" => {
            return Err(
                word.error("replicas agree only after the timeline; move this line to the check section")
            );
        }
        _ => return Err(word.unknown("expectation", ["get", "count"])),
    };
    Ok(vec![Step::Expect(expectation)])
}

fn read_place(line: &mut LineReader<'_>) -> Result<CheckedNodes, SyntaxError> {
    let word = line.take("a node or 'everywhere'")?;
    match word.text.as_str() {
        "everywhere" => Ok(CheckedNodes::Everywhere),
        name if line.names(name) => Ok(CheckedNodes::Node(name.to_owned())),
        _ => Err(word.unknown("place", line.places())),
    }
}

pub(super) fn read_get(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let place = read_place(line)?;
    let key = line.key()?;
    line.take_word("is")?;
    let what = line.take("a value, 'found', 'absent' or 'siblings 2'")?;
    let is = match what.text.as_str() {
        "found" if !what.quoted => Found::Found,
        "absent" if !what.quoted => Found::Absent,
        "siblings" if !what.quoted => Found::Siblings(line.number("a number of siblings")?),
        value => Found::Value(value.to_owned()),
    };
    Ok(Expectation::Get { place, key, is })
}

pub(super) fn read_count(line: &mut LineReader<'_>) -> Result<Expectation, SyntaxError> {
    let place = read_place(line)?;
    let prefix = line.prefix()?;
    line.take_word("is")?;
    Ok(Expectation::Count { place, prefix, is: line.number("a number of keys")? })
}
