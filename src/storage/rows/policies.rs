//! The conflict policies with which a node last ran on this disk.
//!
//! Releases before 0.1.10 neither read nor write this row. It therefore names its run, and is outdated once the identity names another.
//!
//! ```text
//! row: checksum | boot count u64 | joined u64 | (prefix, policy, strategy) for each rule, each part after its length u16
//! ```

use xxhash_rust::xxh3::xxh3_64;

use super::cursor::Cursor;
use super::identity::{Identity, identity};
use crate::model::{Policies, Policy, Strategy, WallTime};
use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &[u8] = b"policies";

/// The policies that a disk remembers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StoredPolicies {
    /// Those of the last run.
    Current(Policies),
    /// An earlier release has run on the disk since, perhaps with other policies.
    Outdated(Policies),
    /// The disk is new, only earlier releases have used it, or the row is corrupt.
    Unknown,
}

/// Stores the policies of the run with this identity.
pub(crate) fn put(batch: &mut Batch, policies: &Policies, run: &Identity) {
    let mut content = [run.boot_count, run.joined.0].map(u64::to_be_bytes).concat();
    for (prefix, policy) in policies.rules() {
        let strategy = policy.strategy().map_or("", Strategy::name);
        for part in [prefix, policy.name().as_bytes(), strategy.as_bytes()] {
            let length = u16::try_from(part.len()).expect("a prefix is no longer than a key");
            content.extend_from_slice(&length.to_be_bytes());
            content.extend_from_slice(part);
        }
    }
    batch.put(Table::Meta, ROW, [&xxh3_64(&content).to_be_bytes()[..], &content].concat());
}

/// Removes the row.
pub(in crate::storage) fn remove(batch: &mut Batch) {
    batch.remove(Table::Meta, ROW);
}

/// Reads the row. On a restored disk, which has no identity, it is current: a restore removes an outdated one.
pub(crate) fn load(store: &(impl Read + ?Sized)) -> Result<StoredPolicies, StorageError> {
    let Some(row) = store.get(Table::Meta, ROW)?.and_then(|row| decode(&row)) else {
        return Ok(StoredPolicies::Unknown);
    };
    let is_last_run = |last: Identity| last.boot_count == row.boot_count && last.joined == row.joined;
    Ok(match identity(store)?.is_none_or(is_last_run) {
        true => StoredPolicies::Current(row.policies),
        false => StoredPolicies::Outdated(row.policies),
    })
}

struct PoliciesRow {
    boot_count: u64,
    joined: WallTime,
    policies: Policies,
}

fn decode(row: &[u8]) -> Option<PoliciesRow> {
    let mut at = Cursor { bytes: row, at: 0 };
    if at.u64()? != xxh3_64(&row[at.at..]) {
        return None;
    }
    let boot_count = at.u64()?;
    let joined = WallTime(at.u64()?);
    let mut rules = Vec::new();
    while !at.is_done() {
        let prefix = part(&mut at)?;
        let name = std::str::from_utf8(part(&mut at)?).ok()?;
        let strategy = std::str::from_utf8(part(&mut at)?).ok()?;
        let policy = Policy::from_names(name, Some(strategy).filter(|name| !name.is_empty())).ok()?;
        rules.push((prefix.to_vec(), policy));
    }
    Some(PoliciesRow { boot_count, joined, policies: Policies::new(rules).ok()? })
}

fn part<'a>(at: &mut Cursor<'a>) -> Option<&'a [u8]> {
    let length = at.u16()?;
    at.take(length.into())
}
