//! Refuses a start whose policies would change the meaning of stored keys.
//!
//! The rows decide, and the [stored policies](StoredPolicies) tell which rows to read. A start with the policies of the last run
//! reads none. After a change, it reads the prefixes that get another policy.
//!
//! Earlier releases store no policies, and have allowed every change. Their data is refused only if reads would be wrong. A
//! bounded sample decides whether all of it is read, so that an upgrade does not slow the start of a large store.

use std::collections::BTreeSet;
use std::ops::Bound;

use crate::model::{PartitionId, Policies, key};
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::protocol::conflict::misfit::{Misfit, PolicyCase};
use crate::storage::partition::{self, PartitionReader};
use crate::storage::rows::policies::{self, StoredPolicies};
use crate::storage::rows::{self, LooseVersion};
use crate::storage::{Read, StorageError, Table};

/// Number of rows that are read at a time.
const PAGE_ROWS: usize = 16;
/// A sample reads about this many rows and bytes at most, in equal shares for its probes. Each probe reads at least one row.
const SAMPLE_ROWS_MAX: usize = 2048;
const SAMPLE_BYTES_MAX: usize = 1 << 20;
/// A sample leaves out further partitions once it has this many probes.
const PROBES_MAX: usize = 1024;

/// Checks the rows of all replicas on a disk, and changes nothing.
///
/// # Errors
/// The disk failed, or [`StorageError::Format`] with a key that the policies would misread, and the remedy.
pub(crate) fn check_policies(store: &(impl Read + ?Sized), policies: &Policies) -> Result<(), StorageError> {
    let check = PolicyCheck { policies, stored: policies::load(store)? };
    if check.is_needless() {
        return Ok(());
    }
    let dropped = partition::dropped(store)?;
    let held = partition::stored_partitions(store)?.into_iter().filter(|id| !dropped.contains(id));
    let replicas: Vec<_> =
        [PartitionId::UNPLACED].into_iter().chain(held).map(|id| PartitionReader::new(store, id)).collect();
    // A disk without an identity is new or restored. A restore has read all rows, so it can afford a second pass.
    let prefixes = match &check.stored {
        StoredPolicies::Current(former) => changed_prefixes(former, policies),
        _ if rows::identity(store)?.is_none() || check.sample_has_misfit(&replicas)? => vec![Vec::new()],
        StoredPolicies::Outdated(former) => changed_prefixes(former, policies),
        StoredPolicies::Unknown => Vec::new(),
    };
    for range in prefixes.iter().map(|prefix| KeyRange::prefix(prefix)) {
        for replica in &replicas {
            for table in LooseVersion::TABLES {
                let whole =
                    RowProbe { table, range: &range, reverse: false, rows: usize::MAX, bytes: usize::MAX };
                if let Some(refusal) = whole.find(replica, |found| check.refusal(found))? {
                    return Err(refusal);
                }
            }
        }
    }
    Ok(())
}

/// Compares the policies of a start with the versions on a disk or in a backup.
pub(crate) struct PolicyCheck<'a> {
    pub policies: &'a Policies,
    pub stored: StoredPolicies,
}

impl PolicyCheck<'_> {
    /// Whether each key keeps the policy of the last run, apart from its strategy.
    pub(crate) fn is_needless(&self) -> bool {
        self.former().is_some_and(|former| changed_prefixes(former, self.policies).is_empty())
    }

    /// The error of the start, if this version forbids it.
    pub(crate) fn refusal(&self, found: &LooseVersion) -> Option<StorageError> {
        let misfit = self.misfit(found)?;
        let remedy = match self.former() {
            Some(former) => {
                let key = found.key.owner().unwrap_or_else(|| found.key.clone());
                if former.of(&key).name() == misfit.policy.name() {
                    return None;
                }
                format!("set `policies` to {}, as at the last run", as_setting(former))
            }
            None if is_tolerated(&misfit) => return None,
            None => format!("give it the policy {}, as when it was written", misfit.needed()),
        };
        Some(StorageError::Format(format!(
            "{misfit}; {remedy}. To change its policy, delete the key first, and wait for `tombstone_grace` if it is a history or has \
             expired; see \"Change a policy\" in docs/conflicts.md"
        )))
    }

    fn former(&self) -> Option<&Policies> {
        if let StoredPolicies::Current(former) = &self.stored { Some(former) } else { None }
    }

    fn misfit(&self, LooseVersion { key, version, is_alone }: &LooseVersion) -> Option<Misfit> {
        let former = self.former().map(|former| former.of(key));
        PolicyCase { key, version, is_alone: *is_alone, former }.misfit(self.policies)
    }

    /// Probes both ends of each range of keys between two rules. Keys with several versions have a table of their own, so
    /// plain values cannot hide them.
    fn sample_has_misfit(&self, replicas: &[impl Read]) -> Result<bool, StorageError> {
        let ranges = ranges_between_rules(self.policies);
        let per_replica = ranges.len() * LooseVersion::TABLES.len() * 2;
        let replicas = &replicas[..replicas.len().min(PROBES_MAX.div_ceil(per_replica))];
        let probes = replicas.len() * per_replica;
        let rows = SAMPLE_ROWS_MAX.div_ceil(probes);
        let bytes = SAMPLE_BYTES_MAX.div_ceil(probes);
        for (replica, range, table, reverse) in
            itertools::iproduct!(replicas, &ranges, LooseVersion::TABLES, [false, true])
        {
            let probe = RowProbe { table, range, reverse, rows, bytes };
            if probe.find(replica, |found| self.misfit(found))?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Whether data of an earlier release may keep this misfit. That release may have served it for years under these very policies.
/// A history reads the versions of any earlier policy as its first edits.
fn is_tolerated(misfit: &Misfit) -> bool {
    !misfit.changes_reads || misfit.policy.is_history()
}

/// Prefixes that cover all keys whose policy differs in more than its strategy. None begins with another.
fn changed_prefixes(former: &Policies, new: &Policies) -> Vec<Vec<u8>> {
    let all: BTreeSet<&[u8]> = former.rules().chain(new.rules()).map(|(prefix, _)| prefix).collect();
    let mut changed: Vec<Vec<u8>> = Vec::new();
    for prefix in all {
        let is_covered = changed.last().is_some_and(|shorter| prefix.starts_with(shorter));
        if !is_covered && former.of_prefix(prefix).name() != new.of_prefix(prefix).name() {
            changed.push(prefix.to_vec());
        }
    }
    changed
}

/// Divides all keys at both ends of each rule. It leaves out the index of collections, whose rows begin with `/`.
fn ranges_between_rules(policies: &Policies) -> Vec<KeyRange> {
    let index = KeyRange::prefix(b"/");
    let ranges =
        policies.rules().map(|(prefix, _)| KeyRange::prefix(prefix)).chain([KeyRange::all(), index.clone()]);
    let starts: BTreeSet<Vec<u8>> = ranges.flat_map(|range| [Some(range.from), range.to]).flatten().collect();
    let ends = starts.iter().skip(1).cloned().map(Some).chain([None]);
    let between = starts.iter().zip(ends).map(|(from, to)| KeyRange { from: from.clone(), to });
    between.filter(|range| !index.contains(&range.from)).collect()
}

/// The value of the setting `policies`.
fn as_setting(policies: &Policies) -> String {
    let mut rules = Vec::new();
    for (prefix, policy) in policies.rules() {
        let strategy = policy.strategy().map_or(String::new(), |strategy| format!(":{}", strategy.name()));
        rules.push(format!("{}={}{strategy}", key::encode(prefix), policy.name()));
    }
    format!("[{}]", rules.join(", "))
}

/// A read of the rows in a range, from one of its ends.
struct RowProbe<'a> {
    table: Table,
    range: &'a KeyRange,
    reverse: bool,
    /// The read ends after this many rows, or with the page that exceeds this many bytes.
    rows: usize,
    bytes: usize,
}

impl RowProbe<'_> {
    /// The first result that `judge` has for a version.
    fn find<T>(
        mut self,
        store: &impl Read,
        judge: impl Fn(&LooseVersion) -> Option<T>,
    ) -> Result<Option<T>, StorageError> {
        let mut last: Option<Vec<u8>> = None;
        while self.rows > 0 && self.bytes > 0 {
            let (from, to) = self.range.bounds();
            let rest = match last.as_deref().map(Bound::Excluded) {
                None => (from, to),
                Some(last) if self.reverse => (from, last),
                Some(last) => (last, to),
            };
            let page = store.scan(self.table, rest, PAGE_ROWS.min(self.rows), self.reverse)?;
            if page.is_empty() {
                break;
            }
            for (place, row) in page {
                self.rows -= 1;
                self.bytes = self.bytes.saturating_sub(row.len());
                let found = LooseVersion::in_row(self.table, &place, row.into());
                if let Some(result) = found.as_ref().and_then(&judge) {
                    return Ok(Some(result));
                }
                last = Some(place);
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
#[path = "policy_check_tests.rs"]
mod tests;
