//! NOINV: every version was written by a client under its key, or carries the result of a vote on such a
//! version.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{Causality, Version, WallTime};

/// A client's operation on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyOperation {
    /// Writes a value.
    Put {
        /// The value.
        value: Bytes,
        /// Media type of the value.
        content_type: String,
        /// Lifetime of the value, if it expires.
        ttl: Option<Duration>,
    },
    /// Deletes the value.
    Delete,
    /// Reads the value.
    Get,
}

impl KeyOperation {
    /// Whether the operation can make a value disappear, at once or when it expires.
    pub fn can_hide(&self) -> bool {
        matches!(self, KeyOperation::Delete | KeyOperation::Put { ttl: Some(_), .. })
    }
}

/// The writes to one key that clients submitted and nodes did not refuse.
#[derive(Debug, Default)]
pub struct SubmittedWrites {
    puts: BTreeMap<Bytes, Vec<SubmittedPut>>,
    deletes: u32,
}

/// Puts with equal value, media type and lifetime.
#[derive(Debug)]
struct SubmittedPut {
    content_type: String,
    ttl: Option<Duration>,
    count: u32,
}

impl SubmittedWrites {
    /// Adds an operation that a client submits.
    pub fn submit(&mut self, operation: &KeyOperation) {
        match operation {
            KeyOperation::Put { value, content_type, ttl } => {
                let alike = self.puts.entry(value.clone()).or_default();
                match find(alike, content_type, *ttl) {
                    Some(put) => put.count += 1,
                    None => {
                        alike.push(SubmittedPut { content_type: content_type.clone(), ttl: *ttl, count: 1 });
                    }
                }
            }
            KeyOperation::Delete => self.deletes += 1,
            KeyOperation::Get => {}
        }
    }

    /// Removes an operation that a node refused: it will never take place.
    pub fn refuse(&mut self, operation: &KeyOperation) {
        match operation {
            KeyOperation::Put { value, content_type, ttl } => {
                let put = self.puts.get_mut(value).and_then(|alike| find(alike, content_type, *ttl));
                put.expect("a refused write was submitted").count -= 1;
            }
            KeyOperation::Delete => self.deletes -= 1,
            KeyOperation::Get => {}
        }
    }

    /// Checks a version that is seen for the first time. `winner` is the version that the vote result names
    /// as its winner, if it is known.
    pub fn judge(
        &self,
        version: &Version,
        winner: Option<&Version>,
        clocks: ClockQuality,
    ) -> Option<&'static str> {
        if version.tombstone && matches!(version.causality, Causality::Cell(_)) {
            // A node whose clock was set back far keeps a value expired.
            let is_expiring = |put: &SubmittedPut| put.count > 0 && put.ttl.is_some();
            let has_deadline = winner.map_or_else(
                || self.puts.values().flatten().any(is_expiring),
                |value| value.expires_at.is_some(),
            );
            // A large value may have been dropped before anybody saw it.
            let is_unseen = winner.is_none()
                && self.puts.iter().any(|(value, puts)| value.len() >= 512 && puts.iter().any(is_expiring));
            return (!has_deadline || clocks == ClockQuality::Close && !is_unseen)
                .then_some("a node ended a value without a reason");
        }
        match (version.votes, version.vote_winner) {
            (0, Some(_)) => return Some("a version without votes names a vote winner"),
            (1.., None) => return Some("a vote result names no winner"),
            (1.., Some(_)) if version.tombstone => return Some("a vote result is a tombstone"),
            _ => {}
        }
        if winner.is_some_and(|winner| !is_copy_of(version, winner)) {
            return Some("the content of a vote result is not that of its winner");
        }
        if version.tombstone {
            return (self.deletes == 0).then_some("a tombstone, but no client deleted this key");
        }
        let alike = self.puts.get(&version.value).map_or(&[][..], Vec::as_slice);
        let is_submitted = |put: &SubmittedPut| {
            put.count > 0
                && put.content_type == version.content_type
                && has_deadline(version, put.ttl, clocks)
        };
        (!alike.iter().any(is_submitted)).then_some("no client wrote this value under this key")
    }
}

/// The quality of the wall clocks of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClockQuality {
    /// No timestamp is too far ahead for another node's clock.
    Close,
    /// Some clocks are wrong by more than the nodes allow.
    FarApart,
}

/// Whether a version has the deadline of a put with this `ttl`.
///
/// The time to live counts from the writer's clock. The timestamp of the version is later than that only if the
/// key had a timestamp from a clock that was far ahead.
pub fn has_deadline(version: &Version, ttl: Option<Duration>, clocks: ClockQuality) -> bool {
    let Some(ttl) = ttl else { return version.expires_at.is_none() };
    let latest = WallTime(version.stamp.millis).after(ttl);
    match clocks {
        ClockQuality::Close => version.expires_at == Some(latest),
        ClockQuality::FarApart => version.expires_at.is_some_and(|deadline| deadline <= latest),
    }
}

fn find<'a>(
    alike: &'a mut [SubmittedPut],
    content_type: &str,
    ttl: Option<Duration>,
) -> Option<&'a mut SubmittedPut> {
    alike.iter_mut().find(|put| put.content_type == content_type && put.ttl == ttl)
}

/// Whether a vote result repeats the content of the client's write that won.
fn is_copy_of(result: &Version, winner: &Version) -> bool {
    winner.votes == 0
        && !winner.tombstone
        && result.stamp == winner.stamp
        && result.author_joined == winner.author_joined
        && result.expires_at == winner.expires_at
        && result.content_type == winner.content_type
        && result.value == winner.value
}
