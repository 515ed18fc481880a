//! Plain versions of a key that has got the policy `siblings` or `history` since.
//!
//! They were written under `lww` or `counter`, and do not name the versions that they have replaced. A stale node, a ship or a backup
//! can still bring those. So among themselves, plain versions keep the order under which they were written.

use crate::model::{Policy, Version};
use crate::protocol::conflict::cell;

/// Drops the plain versions that a later plain one has replaced, unless a version of the new policy `needs` them.
pub(super) fn drop_replaced(versions: &mut Vec<Version>, needs: impl Fn(&Version, &Version) -> bool) {
    let is_plain = |version: &&Version| version.causality.is_plain();
    if versions.iter().filter(is_plain).nth(1).is_none() {
        return;
    }
    let write_of = |version: &Version| cell::with_base_value(Policy::Lww, version).0.base;
    let last_write = versions.iter().filter(is_plain).map(write_of).max();
    // A change of the deadline is a further version of the same write.
    let latest = versions.iter().filter(is_plain).filter(|version| Some(write_of(version)) == last_write);
    let kept = cell::merge(Policy::Lww, &[], &Vec::from_iter(latest.cloned()));
    let is_replaced = |old: &Version| {
        kept.iter().all(|it| it.dot != old.dot) && !versions.iter().any(|new| needs(new, old))
    };
    let replaced = versions.iter().filter(is_plain).filter(|old| is_replaced(old));
    let replaced = Vec::from_iter(replaced.map(|old| old.dot));
    versions.retain(|version| !replaced.contains(&version.dot));
}

#[cfg(test)]
#[path = "plain_tests.rs"]
mod tests;
