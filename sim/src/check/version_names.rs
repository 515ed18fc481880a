//! Names versions after the requests that wrote them, as in `a's put of red at 4 s`.
//!
//! Checks know only dots. Their texts are rewritten when they are reported.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{Dot, Key, Origin, Refusal, Reply, Request};

use super::version_text::ValueText;
use crate::clocks::START_MILLIS;

/// Number of hexadecimal digits of an origin.
const ORIGIN_DIGITS: usize = 16;
/// A name mentions the timestamp if it differs from the time of the request by this many milliseconds.
const STAMP_ERROR_MIN: u64 = 500;

/// The writes of a run, by the ids of their requests.
#[derive(Debug, Default)]
pub(crate) struct VersionNames(BTreeMap<u64, NamedWrite>);

#[derive(Debug)]
struct NamedWrite {
    at: Duration,
    node: String,
    key: Key,
    verb: &'static str,
    value: Option<Bytes>,
    /// The dot and the milliseconds of the timestamp, once a reply has named them.
    version: Option<(Dot, u64)>,
}

impl VersionNames {
    /// A client sends a request.
    pub fn invoked(&mut self, at: Duration, id: u64, node: &str, request: &Request) {
        let (key, verb, value) = match request {
            Request::Put { key, value, .. } => (key, "put", Some(value.clone())),
            Request::Patch { key, value, .. } => (key, "patch", Some(value.clone())),
            Request::Delete { key, .. } => (key, "delete", None),
            Request::Add { key, .. } => (key, "increment", None),
            _ => return,
        };
        self.0.insert(
            id,
            NamedWrite { at, node: node.to_owned(), key: key.clone(), verb, value, version: None },
        );
    }

    /// A node replies.
    pub fn answered(&mut self, id: u64, reply: &Reply) {
        let Some(write) = self.0.get_mut(&id) else { return };
        match reply {
            Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. }) => {
                write.version = Some((id.dot, id.stamp.millis));
            }
            Reply::Value(Some(version)) => write.version = Some((version.dot, version.stamp.millis)),
            _ => drop(self.0.remove(&id)),
        }
    }

    /// Replaces each dot in a text about `key`, together with the value and the timestamp before it. A version stays as
    /// it is unless exactly one request can have written it.
    pub fn rewrite(&self, key: Option<&Key>, text: &str) -> String {
        let (mut done, mut rest) = (String::new(), text);
        while let Some((before, dot, after)) = split_at_dot(rest) {
            let content = before.strip_suffix(' ').and_then(|before| before.rsplit_once(" @"));
            let content = content.filter(|(_, stamp)| !stamp.contains(' ')).map(|(content, _)| content);
            match self.find(key, dot, content) {
                Some(write) => {
                    done +=
                        content.and_then(|content| content.strip_suffix(&write.content())).unwrap_or(before);
                    done += &write.name();
                }
                None => done += &rest[..rest.len() - after.len()],
            }
            rest = after;
        }
        done + rest
    }

    /// The write of a dot. If no reply has named it, `content` ends with its value.
    fn find(&self, key: Option<&Key>, dot: Dot, content: Option<&str>) -> Option<&NamedWrite> {
        let fits = |write: &NamedWrite| content.is_none_or(|content| content.ends_with(&write.content()));
        let has_dot = |write: &&NamedWrite| write.version.is_some_and(|(known, _)| known == dot);
        self.0.values().filter(has_dot).find(|write| fits(write)).or_else(|| {
            let unanswered =
                self.0.values().filter(|write| write.version.is_none() && Some(&write.key) == key);
            let mut fitting = unanswered.filter(|write| content.is_some() && fits(write));
            fitting.next().filter(|_| fitting.next().is_none())
        })
    }
}

impl NamedWrite {
    /// The content, as [`VersionText`](super::version_text::VersionText) shows it.
    fn content(&self) -> String {
        self.value.as_ref().map_or("tombstone".to_owned(), |value| ValueText(value).to_string())
    }

    fn name(&self) -> String {
        let is_plain = |text: &&str| {
            !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "._-/@".contains(c))
        };
        let content = self.content();
        let plain = content.strip_prefix('"').and_then(|text| text.strip_suffix('"')).filter(is_plain);
        let value =
            self.value.as_ref().map(|_| format!(" of {}", plain.unwrap_or(&content))).unwrap_or_default();
        let millis = self.at.as_millis() as u64;
        let name = format!("{}'s {}{value} at {}", self.node, self.verb, seconds(millis));
        match self.version.map(|(_, stamp)| (stamp, stamp.abs_diff(START_MILLIS + millis))) {
            Some((stamp, error)) if error >= STAMP_ERROR_MIN => {
                let direction = if stamp < START_MILLIS + millis { "earlier" } else { "later" };
                format!("{name} (stamped {} {direction})", seconds(error))
            }
            _ => name,
        }
    }
}

/// Milliseconds as `4 s` or `4.25 s`.
pub(crate) fn seconds(millis: u64) -> String {
    format!("{} s", millis as f64 / 1000.0)
}

/// The text before the first dot, the dot, and the text after it.
fn split_at_dot(text: &str) -> Option<(&str, Dot, &str)> {
    text.match_indices(':').find_map(|(colon, _)| {
        let start = colon.checked_sub(ORIGIN_DIGITS)?;
        let origin = Origin(u64::from_str_radix(text.get(start..colon)?, 16).ok()?);
        let digits = &text[colon + 1..];
        let (seq, after) =
            digits.split_at(digits.find(|c: char| !c.is_ascii_digit()).unwrap_or(digits.len()));
        Some((&text[..start], Dot { origin, seq: seq.parse().ok()? }, after))
    })
}

#[cfg(test)]
#[path = "version_names_tests.rs"]
mod tests;
