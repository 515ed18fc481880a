//! Parses the operands of the verbs in [`verbs`](super::verbs).

use std::time::Duration;

use reknit::internals::model::{Ack, Lifetime};

use super::expectations::{read_found, read_get};
use super::figures::{duration, show_duration};
use super::lexer::{Keys, LineReader, SyntaxError, numbered};
use super::{CheckedNodes, Expectation, Step, WriteOptions};

/// The options of `put` and `delete`: syntax and meaning.
pub const OPTIONS: &[(&str, &str)] = &[
    ("ack=2", "acknowledged once it is durable on this many nodes; also `ack=majority`, `ack=local`"),
    ("ttl=10s", "the value expires after this time (put only)"),
    ("offset=4", "writes the bytes at this offset of a key with policy history (put of a single key only)"),
    ("size=2000", "fills the value up to this many bytes (put only)"),
    ("saw=last", "replaces the siblings, or resolves the fork, that the last `get` of this key found"),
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
            let (size, options) = read_options(line, true)?;
            Ok(vec![Step::Put { node, key, value: filled(value.text.clone(), size), options }])
        }
        Keys::Range(prefix, numbers) => {
            if let Some(value) = line.peek().filter(|value| {
                value.quoted || !is_option(&value.text) && !value.is("is") && !value.text.starts_with("size=")
            }) {
                let message = "found a value after a range; each key of a range gets its own value";
                return Err(value.error(message));
            }
            let (size, options) = read_options(line, true)?;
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

fn read_size(text: &str) -> Result<usize, String> {
    let max = reknit::internals::model::Version::VALUE_BYTES_MAX;
    text.parse()
        .ok()
        .filter(|size| *size <= max)
        .ok_or_else(|| format!("expected a size from 0 to {max} bytes"))
}

/// The character with which `size=` fills a value.
pub(super) const FILLING: &str = "_";

pub(crate) fn filled(value: String, size: usize) -> String {
    let filling = FILLING.repeat(size.saturating_sub(value.len()));
    value + &filling
}

pub(super) fn read_delete(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let node = line.node()?;
    let word = line.peek().cloned();
    let keys = line.keys()?;
    let (_, options) = read_options(line, false)?;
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
    let (node, key) = (line.node()?, line.key()?);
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
    let (node, key) = (line.node()?, line.key()?);
    let word = line.take("a time to live, or 'never'")?;
    let lifetime = match word.is("never") {
        true => Lifetime::Forever,
        false => Lifetime::For(duration(&word.text).map_err(|message| word.error(message))?),
    };
    Ok(vec![Step::Change { node, key, delta: None, lifetime }])
}

fn is_option(text: &str) -> bool {
    text == "expect" || ["ack=", "ttl=", "offset=", "saw="].iter().any(|option| text.starts_with(option))
}

/// Returns the size to which the value is filled, and the other options.
fn read_options(line: &mut LineReader<'_>, is_put: bool) -> Result<(usize, WriteOptions), SyntaxError> {
    let (mut size, mut options) = (0, WriteOptions::default());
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
            Some(("ttl", time)) if !word.quoted && is_put => options.ttl = Some(figure(duration(time))?),
            Some(("offset", text)) if !word.quoted && is_put => {
                let offset = text.parse().ok().filter(|offset| *offset <= OFFSET_MAX);
                let bad = || word.error(format!("'{text}' is not an offset from 0 to {OFFSET_MAX}"));
                options.offset = Some(offset.ok_or_else(bad)?);
            }
            Some(("saw", "last")) if !word.quoted => options.saw = true,
            Some(("size", text)) if !word.quoted && is_put => {
                size = read_size(text).map_err(|message| word.error(message))?
            }
            Some((name @ ("ttl" | "offset" | "size"), _)) if !word.quoted => {
                return Err(word.error(format!("a delete has no {name}")));
            }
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
    Ok((size, options))
}

/// Reads the step `get`. With `is RESULT`, it is short for `expect get`.
pub(super) fn read_get_step(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    if line.peek().is_some_and(|word| word.is("everywhere")) {
        return Ok(vec![Step::Expect(read_get(line)?)]);
    }
    let (node, key) = (line.node()?, line.key()?);
    if line.peek().is_some_and(|word| word.is("is")) {
        let (place, is) = (CheckedNodes::Node(node), read_found(line)?);
        return Ok(vec![Step::Expect(Expectation::Get { place, key, is })]);
    }
    let asked = read_asked(line)?;
    if let Some(word) = line.peek().filter(|word| word.is("is")) {
        return Err(
            word.error("only a read of one node takes 'is'; expect the repaired value in a later step")
        );
    }
    Ok(vec![Step::Get { node, key, asked }])
}

/// Reads the option `read=2` or `read=majority`.
fn read_asked(line: &mut LineReader<'_>) -> Result<Ack, SyntaxError> {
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
