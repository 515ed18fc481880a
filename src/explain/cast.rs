//! Turns origins, timestamps and bytes into words.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{Dot, EditKind, NodeId, Origin, Version, WallTime};
use crate::protocol::conflict::history::sides;

/// A longer value is cut.
const VALUE_CHARS_MAX: usize = 40;
/// A smaller error of a clock is not worth a line, in milliseconds.
pub(super) const CLOCK_ERROR_MIN: u64 = 200;
/// The author of a version that no known member has written.
pub(super) const UNKNOWN_AUTHOR: &str = "an unknown node";

/// The nodes of a story, and the way in which it tells times.
#[derive(Clone, Debug)]
pub struct KnownCast {
    /// All known nodes.
    pub names: BTreeSet<String>,
    /// The node of each known process.
    pub origins: BTreeMap<Origin, String>,
    /// The nodes by the time at which they joined. Each version has this time, which outlasts the process of its author.
    pub joined: BTreeMap<WallTime, BTreeSet<String>>,
    /// The true circumstances of writes. Only a simulator knows them.
    pub writes: BTreeMap<Dot, TrueWrite>,
    /// By how many milliseconds each clock is ahead now.
    pub clock_errors: BTreeMap<String, i64>,
    /// Whether replaced and expired values are known, and may be shown.
    pub knows_past_values: bool,
    /// Shows milliseconds since 1970.
    pub time: fn(u64) -> String,
}

/// A write as an observer has seen it.
#[derive(Clone, Copy, Debug)]
pub struct TrueWrite {
    /// The true time, in milliseconds since 1970.
    pub millis: u64,
    /// By how many milliseconds the clock of its node was ahead.
    pub clock_error: i64,
}

impl KnownCast {
    /// A cast without nodes.
    pub fn new(time: fn(u64) -> String) -> KnownCast {
        let (names, origins, joined, writes, clock_errors) = Default::default();
        KnownCast { names, origins, joined, writes, clock_errors, knows_past_values: false, time }
    }

    /// Adds a member with the time at which it joined, and the origin of its present process.
    pub fn add_member(&mut self, name: &str, joined: WallTime, origin: Option<Origin>) {
        self.names.insert(name.to_owned());
        self.joined.entry(joined).or_default().insert(name.to_owned());
        self.origins.extend(origin.map(|origin| (origin, name.to_owned())));
    }

    /// Finds the nodes of ended processes by their versions. Increments name only their process.
    pub fn learn_origins<'a>(&mut self, versions: impl IntoIterator<Item = &'a Version>) {
        for version in versions.into_iter().filter(|version| version.votes == 0) {
            if let Some(names) = self.joined.get(&version.author_joined).filter(|names| names.len() == 1) {
                self.origins.entry(version.dot.origin).or_insert_with(|| names.iter().cloned().collect());
            }
        }
    }

    /// The node at which a client has written a version. The result of a vote stands for the write that it confirms.
    pub fn author(&self, version: &Version) -> String {
        let is_own_dot = version.votes == 0 || version.vote_winner.is_some();
        let by_origin = self.origins.get(&write_id(version).origin).filter(|_| is_own_dot).cloned();
        let by_age =
            || Some(Vec::from_iter(self.joined.get(&version.author_joined)?.iter().cloned()).join(" or "));
        by_origin.or_else(by_age).unwrap_or_else(|| UNKNOWN_AUTHOR.to_owned())
    }

    /// The node that a side note names.
    pub(super) fn member(&self, hash: u64) -> Option<&String> {
        self.names.iter().find(|name| NodeId::new(name).is_ok_and(|id| sides::name_of(&id) == hash))
    }

    /// Such as `c at 3 s`.
    pub(super) fn whence(&self, version: &Version) -> String {
        let millis = self.writes.get(&write_id(version)).map_or(version.stamp.millis, |write| write.millis);
        format!("{} at {}", self.author(version), (self.time)(millis))
    }

    /// Like [`KnownCast::whence`], for a version of an element. A removal has the timestamp of the write that it removes.
    pub(super) fn whence_of_element(&self, version: &Version) -> String {
        let has_no_time = version.tombstone && !self.writes.contains_key(&write_id(version));
        if has_no_time { self.author(version) } else { self.whence(version) }
    }

    /// Such as `blue`, `a delete`, or `the patch ow at byte 1`.
    pub(super) fn content(&self, version: &Version, is_past: bool) -> String {
        let value = (self.knows_past_values || !is_past).then(|| value_text(&version.value));
        match (version.causality.edit().map(|edit| edit.kind), value) {
            (Some(EditKind::Delete), _) => "a delete".to_owned(),
            _ if version.tombstone => "a delete".to_owned(),
            (Some(EditKind::Patch { offset }), Some(value)) => format!("the patch {value} at byte {offset}"),
            (_, value) => value.unwrap_or_else(|| "a value".to_owned()),
        }
    }

    /// Such as `blue (c at 3 s)`.
    pub fn name(&self, version: &Version, is_past: bool) -> String {
        format!("{} ({})", self.content(version, is_past), self.whence(version))
    }

    /// Names the clock that has given a write a wrong timestamp.
    pub(super) fn wrong_clock(&self, version: &Version, is_past: bool) -> Option<String> {
        let author = self.author(version);
        let is_wrong = |error: &i64| error.unsigned_abs() >= CLOCK_ERROR_MIN;
        let Some(write) = self.writes.get(&write_id(version)) else {
            let error = self.clock_errors.get(&author).copied().filter(is_wrong)?;
            return Some(format!("the clock of {author} is {} now", lead_text(error)));
        };
        let lead = version.stamp.millis as i64 - write.millis as i64;
        let stamped = format!(
            "{} has the timestamp {}",
            self.content(version, is_past),
            (self.time)(version.stamp.millis)
        );
        if is_wrong(&lead) && !is_wrong(&(lead - write.clock_error)) {
            return Some(format!("the clock of {author} was {}, so {stamped}", lead_text(write.clock_error)));
        }
        (is_wrong(&lead) && lead > write.clock_error)
            .then(|| format!("{author} had met a later time than its clock showed, so {stamped}"))
    }
}

/// Names the client's write behind a version. Marks and results of votes repeat it under other dots.
pub fn write_id(version: &Version) -> Dot {
    version.vote_winner.filter(|_| version.votes > 0).unwrap_or(version.dot)
}

fn lead_text(millis: i64) -> String {
    format!("{} {}", span_text(millis.unsigned_abs()), if millis < 0 { "behind" } else { "ahead" })
}

/// Milliseconds as `4.25 s`, `90 min`, `5 h` or `3 d`.
pub fn span_text(millis: u64) -> String {
    const MINUTE: u64 = 60_000;
    match millis / MINUTE {
        ..10 => format!("{} s", millis as f64 / 1000.0),
        minutes @ ..180 => format!("{minutes} min"),
        minutes @ ..4320 => format!("{} h", minutes / 60),
        minutes => format!("{} d", minutes / 1440),
    }
}

/// A value on one line. It has quotes unless it is one plain word, which no account uses in another sense.
pub fn value_text(value: &[u8]) -> String {
    let Ok(text) = std::str::from_utf8(value) else {
        return format!("{} bytes that are no text", value.len());
    };
    let shown: String = text.chars().take(VALUE_CHARS_MAX).collect();
    let is_plain = shown.chars().all(|c| c.is_alphanumeric() || "._-+/@:".contains(c));
    match shown.len() < text.len() {
        true => format!("{shown:?}… ({} bytes)", value.len()),
        false if is_plain && !["", "absent", "and"].contains(&text) => shown,
        false => format!("{shown:?}"),
    }
}
