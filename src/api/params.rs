//! Query parameters. Values are bytes, because keys can contain any bytes. The parser of axum only accepts UTF-8.

use std::time::Duration;

use super::problem::{Code, Problem};
use crate::model::{Ack, Key, KeyError, Lifetime, duration, key};
use crate::store::TTL_MAX;

/// The parameters of one request.
#[derive(Debug)]
pub struct Params(Vec<(&'static str, Vec<u8>)>);

impl Params {
    /// Parses a query string. `+` stands for a space.
    ///
    /// # Errors
    /// A parameter is not in `known` or is repeated, or a percent escape is invalid.
    pub fn parse(query: Option<&str>, known: &[&'static str]) -> Result<Params, Problem> {
        let mut params = Params(Vec::new());
        for pair in query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let Some(name) = known.iter().find(|known| **known == name) else {
                let known = if known.is_empty() { "none" } else { &known.join(", ") };
                return Err(bad(format!("unknown parameter {name}; supported: {known}")));
            };
            if params.0.iter().any(|(seen, _)| seen == name) {
                return Err(bad(format!("{name} is repeated")));
            }
            let value = key::decode(&value.replace('+', " "));
            let value = value.map_err(|_| bad(format!("{name} has an invalid percent escape")))?;
            params.0.push((name, value));
        }
        Ok(params)
    }

    /// A parameter as bytes.
    pub fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.0.iter().find(|(given, _)| *given == name).map(|(_, value)| value.as_slice())
    }

    /// A parameter as text.
    ///
    /// # Errors
    /// The parameter is not UTF-8.
    pub fn text(&self, name: &str) -> Result<Option<&str>, Problem> {
        let Some(bytes) = self.bytes(name) else { return Ok(None) };
        std::str::from_utf8(bytes).map(Some).map_err(|_| bad(format!("{name} is not valid UTF-8")))
    }

    /// A boolean. An absent parameter is false; an empty value, `1` and `true` are true.
    ///
    /// # Errors
    /// The value is not a boolean.
    pub fn switch(&self, name: &str) -> Result<bool, Problem> {
        match self.text(name)? {
            None | Some("0" | "false") => Ok(false),
            Some("" | "1" | "true") => Ok(true),
            Some(other) => Err(bad(format!("{name}={other} must be true or false"))),
        }
    }

    /// A duration between one millisecond and `max`.
    ///
    /// # Errors
    /// The value is not such a duration.
    pub fn duration(&self, name: &str, max: Duration) -> Result<Option<Duration>, Problem> {
        self.text(name)?.map(|text| duration_within(name, text, max)).transpose()
    }
}

/// Parses a duration between one millisecond and `max`. Errors call it `name`.
///
/// # Errors
/// The text is not such a duration.
pub fn duration_within(name: &str, text: &str, max: Duration) -> Result<Duration, Problem> {
    let duration = duration::parse(text).ok_or_else(|| {
        bad(format!(
            "{name}={text} is not a duration; use a number and a unit, such as 500ms, 5s, 10m, 1h or 7d"
        ))
    })?;
    if duration < Duration::from_millis(1) {
        return Err(bad(format!("{name} must be at least 1ms")));
    }
    if duration > max {
        let detail = format!("{name}={text} exceeds the maximum of {} s", max.as_secs());
        return Err(bad(detail).with_limit(max.as_secs()));
    }
    Ok(duration)
}

/// A new time to live: a duration, or `never`.
///
/// # Errors
/// The text is neither.
pub fn lifetime(ttl: Option<&str>) -> Result<Lifetime, Problem> {
    match ttl {
        None => Ok(Lifetime::Keep),
        Some("never") => Ok(Lifetime::Forever),
        Some(text) => duration_within("ttl", text, TTL_MAX).map(Lifetime::For),
    }
}

/// The problem of an invalid parameter.
pub fn bad(detail: String) -> Problem {
    Problem::new(Code::BadParameter, detail)
}

/// A number of nodes: `local` (the default), `majority`, or a number from 1.
///
/// # Errors
/// The value is none of these.
pub fn node_count(params: &Params, name: &str) -> Result<Ack, Problem> {
    Ok(match params.text(name)? {
        None | Some("local") => Ack::Local,
        Some("majority") => Ack::Majority,
        Some(text) => {
            let nodes = text.parse().ok().filter(|nodes| *nodes > 0);
            let bad = || bad(format!("{name}={text} must be local, majority or a number of nodes from 1"));
            Ack::Nodes(nodes.ok_or_else(bad)?)
        }
    })
}

/// `?limit=`: the maximum number of results, from 1 to `max`.
///
/// # Errors
/// The value is not such a number.
pub fn limit(params: &Params, default: usize, max: usize) -> Result<usize, Problem> {
    let Some(text) = params.text("limit")? else { return Ok(default) };
    let limit = text.parse().ok().filter(|limit| (1..=max).contains(limit));
    let bad = || bad(format!("limit={text} must be a number from 1 to {max}")).with_limit(max as u64);
    limit.ok_or_else(bad)
}

/// A key, or the beginning of one, without its optional leading slash.
///
/// # Errors
/// The value is longer than any key.
pub fn key_part(params: &Params, name: &str) -> Result<Option<Vec<u8>>, Problem> {
    let Some(bytes) = params.bytes(name) else { return Ok(None) };
    let bytes = bytes.strip_prefix(b"/").unwrap_or(bytes);
    if bytes.len() > Key::BYTES_MAX {
        return Err(KeyError::TooLong { bytes: bytes.len() }.into());
    }
    Ok(Some(bytes.to_vec()))
}

#[cfg(test)]
#[path = "params_tests.rs"]
mod tests;
