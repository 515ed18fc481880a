//! The order of the versions of a key. Policy `lww` (last writer wins) keeps the greatest one.
//!
//! The order depends on nothing but the two versions, so all nodes choose the same winner.

use std::cmp::Ordering;

use crate::model::Version;
use crate::storage::rows;

/// Compares two versions of a key; the greater one wins. The order is total: `Equal` means identical
/// versions.
///
/// The first difference decides: later timestamp, tombstone over value, more votes, older author, greater
/// dot. A hash of the content comes last. It matters only if a faulty disk produced two versions with one
/// dot.
pub fn compare(a: &Version, b: &Version) -> Ordering {
    (a.stamp.cmp(&b.stamp))
        .then(a.tombstone.cmp(&b.tombstone))
        .then(a.votes.cmp(&b.votes))
        .then(b.author_joined.cmp(&a.author_joined))
        .then(a.dot.cmp(&b.dot))
        .then_with(|| if a == b { Ordering::Equal } else { content_hash(a).cmp(&content_hash(b)) })
}

/// The greatest version of a row.
pub fn greatest(versions: &[Version]) -> Option<&Version> {
    versions.iter().max_by(|a, b| compare(a, b))
}

/// Whether `new` replaces `old`.
pub fn beats(new: &Version, old: &Version) -> bool {
    compare(new, old) == Ordering::Greater
}

/// Whether two versions of a key are a timestamp collision: values with equal timestamps, both written by
/// clients.
///
/// Tombstones and vote results never collide: a tombstone wins over a value with the same timestamp.
pub fn collide(a: &Version, b: &Version) -> bool {
    let is_client_value = |version: &Version| !version.tombstone && version.votes == 0;
    a.stamp == b.stamp && a.dot != b.dot && is_client_value(a) && is_client_value(b)
}

/// Whether `result` is a vote result with the timestamp of a client's write.
pub(crate) fn is_result_beside(result: &Version, write: &Version) -> bool {
    result.stamp == write.stamp && !write.tombstone && write.votes == 0 && result.votes > 0
}

/// The name of the first difference, which decided that `winner` replaces `loser`.
pub fn rule(winner: &Version, loser: &Version) -> &'static str {
    match () {
        () if winner.stamp != loser.stamp => "stamp",
        () if winner.tombstone != loser.tombstone => "tombstone",
        () if winner.votes != loser.votes => "votes",
        () if winner.author_joined != loser.author_joined => "older author",
        () if winner.dot != loser.dot => "dot",
        () => "content",
    }
}

fn content_hash(version: &Version) -> [u8; 32] {
    let mut bytes = Vec::with_capacity(128 + version.size());
    rows::encode_version(&mut bytes, version);
    blake3::derive_key("reknit 2026-12 order of two contents under one dot", &bytes)
}

#[cfg(test)]
#[path = "order_tests.rs"]
mod tests;
#[cfg(test)]
#[path = "order_model_tests.rs"]
mod model_tests;
