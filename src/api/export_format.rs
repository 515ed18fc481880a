//! The formats of exported versions. Each version names its own, because release d5583f5 ignores unknown fields only there.
//!
//! The releases 14b3d3a and d5583f5 name none. A version of format 2 has its causal metadata in a field. One of format 1
//! has it at the head of its value.

use crate::model::{Causality, Key, Origin, Policy, Version, WallTime};
use crate::store::{Unpacked, unpack_format_1};

/// The format of the versions in an export.
pub(super) const EXPORT_FORMAT: u16 = 2;
/// The greatest error of a writer's clock that is taken into account, in milliseconds.
const CLOCK_ERROR_MILLIS: u64 = 24 * 3600 * 1000;

/// Reads the versions of one import, and learns their format from those that leave no doubt.
#[derive(Debug, Default)]
pub(super) struct ImportFormats {
    /// The format of the last such version without a number.
    last: Option<u16>,
}

impl ImportFormats {
    /// Refuses a version whose field `format` names a format that this release does not know.
    pub(super) fn check(named: Option<u16>) -> Result<(), String> {
        let Some(other) = named.filter(|named| !(1..=EXPORT_FORMAT).contains(named)) else { return Ok(()) };
        Err(format!(
            "the export has format {other}, but this release reads formats 1 to {EXPORT_FORMAT}; \
             use the release that wrote it, or a later one"
        ))
    }

    /// Returns a version in the current format. `named` is its field `format`.
    ///
    /// # Errors
    /// The format cannot be told, or the version needs another policy. The text says what to do.
    pub(super) fn read(
        &mut self,
        key: &Key,
        policy: Policy,
        version: Version,
        named: Option<u16>,
    ) -> Result<Version, String> {
        if version.causality != Causality::None {
            self.last = Some(EXPORT_FORMAT);
            return Ok(version);
        }
        if named == Some(EXPORT_FORMAT) {
            return Ok(version);
        }
        let own = version.dot.origin;
        let Unpacked { version: unpacked, is_by_policy_alone } =
            unpack_format_1(key, version.clone(), Some(policy), |origin| origin == own)?;
        if unpacked.causality == Causality::None {
            return Ok(version);
        }
        if named.is_none() && is_by_policy_alone && has_origin_of_format_2(&version) {
            match self.last {
                Some(EXPORT_FORMAT) => return Ok(version),
                Some(_) => {}
                None => {
                    return Err(format!(
                        "the value of {key} begins like one of format 1, but may be of format 2; add `\"format\":1,` \
                         before each `\"millis\"` if release 14b3d3a wrote the export, and `\"format\":2,` otherwise"
                    ));
                }
            }
        }
        self.last = Some(1);
        Ok(unpacked)
    }
}

/// Whether the origin tells a process start between the join of its node and the write. In format 1, origins are random.
fn has_origin_of_format_2(version: &Version) -> bool {
    let earliest = WallTime(version.author_joined.0.saturating_sub(CLOCK_ERROR_MILLIS));
    let latest = WallTime(version.stamp.millis.saturating_add(CLOCK_ERROR_MILLIS));
    (Origin::generation_at(earliest)..=Origin::generation_at(latest))
        .contains(&version.dot.origin.generation())
}

#[cfg(test)]
#[path = "export_format_tests.rs"]
mod tests;
