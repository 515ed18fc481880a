//! DOT: a dot names one write, in all replies, messages and records, even after disks were replaced.

use reknit::internals::model::{Key, Version, VersionId};

use super::facts::{Facts, KeyNo, VersionFacts};
use super::no_invention::{ClockQuality, KeyOperation, has_deadline};

/// Whether an observed version can be the version that is already known with the same dot.
pub fn matches(
    facts: &Facts,
    known: &VersionFacts,
    key: &Key,
    version: &Version,
    clocks: ClockQuality,
) -> bool {
    if facts.key(known.key).key != *key {
        return false;
    }
    match (&known.content, &known.acked) {
        (Some(content), _) => content == version,
        (None, Some(acked)) => {
            let id = &acked.id;
            id.stamp == version.stamp
                && id.dot == version.dot
                && is_result_of(&acked.operation, version, clocks)
        }
        (None, None) => true,
    }
}

/// Whether the version in a reply to a client can be the version that is already known with the same dot. Every write
/// must get a new dot: two acknowledged writes with one dot are a violation even if their contents are equal.
pub fn matches_reply(
    known: &VersionFacts,
    key: KeyNo,
    id: &VersionId,
    operation: &KeyOperation,
    clocks: ClockQuality,
) -> bool {
    let fits = |content: &Version| content.stamp == id.stamp && is_result_of(operation, content, clocks);
    known.key == key && known.acked.is_none() && known.content.as_ref().is_some_and(fits)
}

/// Whether `version` can be the result of a client's operation.
fn is_result_of(operation: &KeyOperation, version: &Version, clocks: ClockQuality) -> bool {
    match operation {
        KeyOperation::Put { value, content_type, ttl } => {
            !version.tombstone
                && version.votes == 0
                && version.value == *value
                && version.content_type == *content_type
                && has_deadline(version, *ttl, clocks)
        }
        KeyOperation::Delete => version.tombstone && version.votes == 0,
        KeyOperation::Get => false,
    }
}
