//! The keys of one call on the disks of the cluster, at one moment. Two censuses show which keys did not change during
//! a call. Only those have one right answer.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use reknit::internals::model::{Dot, Key, PartitionId, Placement, QuorumState, Version};
use reknit::internals::storage::partition::{PartitionReader, stored_partitions};
use reknit::internals::storage::rows::{self, Record};
use reknit::internals::storage::split::stored_rules;
use reknit::internals::storage::{Read, StorageError};
use reknit::internals::store::prefix_range;

/// The keys that a call is about.
#[derive(Clone, Debug)]
pub(crate) enum CallScope {
    Keys(Vec<Key>),
    Prefix(Vec<u8>),
}

impl CallScope {
    pub fn contains(&self, key: &Key) -> bool {
        match self {
            CallScope::Keys(keys) => keys.contains(key),
            CallScope::Prefix(prefix) => key.as_bytes().starts_with(prefix),
        }
    }

    /// Adds the collections with a corrupt row to `damaged`.
    fn records(
        &self,
        disk: &dyn Read,
        damaged: &mut BTreeSet<Key>,
    ) -> Result<BTreeMap<Key, Record>, StorageError> {
        let mut records = match self {
            CallScope::Keys(keys) => {
                let record = |key: &Key| Ok((key.clone(), rows::record(disk, key)?));
                keys.iter().map(record).collect::<Result<Vec<_>, StorageError>>()?
            }
            CallScope::Prefix(prefix) => {
                let (from, to): (Bound<Vec<u8>>, Bound<Vec<u8>>) = prefix_range(prefix);
                let range = (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice));
                let quarantined = rows::quarantine(disk, range.0, usize::MAX)?;
                let mut stored = BTreeMap::from_iter(rows::records(disk, range, usize::MAX, false)?);
                for key in outdated_keys(disk)? {
                    stored.remove(&key);
                }
                let corrupt = quarantined
                    .into_iter()
                    .filter(|key| self.contains(key))
                    .map(|key| (key, Record::Corrupt));
                corrupt.chain(stored).collect()
            }
        };
        // The referee judges collections, unless a lasting string hides them.
        let owners: BTreeSet<Key> = records.iter().filter_map(|(key, _)| key.owner()).collect();
        let corrupt = records.iter().filter(|(_, record)| !record.is_sound());
        let corrupt = corrupt.map(|(key, _)| key.owner().unwrap_or_else(|| key.clone()));
        damaged.extend(corrupt.filter(|key| owners.contains(key)));
        records.retain(|(key, record)| {
            let is_lasting =
                matches!(record.versions(), [only] if !only.tombstone && only.expires_at.is_none());
            *record != Record::Absent && key.owner().is_none() && (is_lasting || !owners.contains(key))
        });
        Ok(records.into_iter().collect())
    }
}

/// The keys whose record may be the older one of a stale peer: it lacks a lost version, and the node still searches for that.
fn outdated_keys(disk: &dyn Read) -> Result<BTreeSet<Key>, StorageError> {
    let mut keys = BTreeSet::new();
    for key in rows::quarantine(disk, Bound::Unbounded, usize::MAX)? {
        let (record, lost) = (rows::record(disk, &key)?, rows::quarantined_dots(disk, &key)?);
        let has_returned = |dot: &Dot| record.versions().iter().any(|version| version.dot == *dot);
        let has_search_ended = lost.iter().any(|dot| dot.seq == Dot::SEQ_MAX);
        if record.is_sound() && !has_search_ended && !lost.iter().all(has_returned) {
            keys.insert(key);
        }
    }
    Ok(keys)
}

/// Whether a disk is that of a copy which knows no member of a quorum.
pub(crate) fn seeks_cluster(disk: &dyn Read) -> Result<bool, StorageError> {
    Ok(rows::is_filling(disk)?
        && rows::members(disk)?.iter().all(|row| row.member.quorum == QuorumState::Outside))
}

/// One partition on one disk.
#[derive(Debug)]
pub(crate) struct CountedReplica {
    pub node: usize,
    pub partition: PartitionId,
    /// Whether it is still copying its data.
    pub is_filling: bool,
    /// Whether it belongs to the quorum. A new replica may copy from it, even if it was empty when it joined.
    pub is_in_quorum: bool,
    pub records: BTreeMap<Key, Record>,
}

/// The replicas that could answer a call at `node`.
#[derive(Debug, Default)]
pub(crate) struct Census {
    pub node: usize,
    /// The rules of that node.
    pub placement: Placement,
    pub replicas: Vec<CountedReplica>,
    /// By node, the rules by which the rows of its disk are divided.
    pub rules: BTreeMap<usize, Placement>,
    /// The nodes that have left or were removed. A key that only their disks have is gone from the cluster.
    pub former: BTreeSet<usize>,
    /// The keys with rows of a collection, of which one or their own is corrupt. Calls may show them as unreadable.
    pub damaged_collections: BTreeSet<Key>,
    /// The [`outdated_keys`] of `node`, outside partitions.
    pub outdated: BTreeSet<Key>,
    /// Whether `node` seeks its cluster. It may found another one, and only the judge knows when that is allowed.
    pub is_seeking: bool,
}

impl Census {
    /// Adds the replicas on one disk. After an error, none of them is added.
    pub fn add(&mut self, node: usize, disk: &dyn Read, scope: &CallScope) -> Result<(), StorageError> {
        let mut replicas = Vec::new();
        for partition in [PartitionId::UNPLACED].into_iter().chain(stored_partitions(disk)?) {
            let reader = PartitionReader::new(disk, partition);
            let (is_filling, records) =
                (rows::may_lack_keys(&reader)?, scope.records(&reader, &mut self.damaged_collections)?);
            let is_in_quorum = rows::identity(&reader)?.is_some_and(|it| it.quorum != QuorumState::Outside);
            replicas.push(CountedReplica { node, partition, is_filling, is_in_quorum, records });
        }
        if node == self.node {
            self.is_seeking = seeks_cluster(disk)?;
            self.outdated = outdated_keys(&PartitionReader::new(disk, PartitionId::UNPLACED))?;
        }
        self.rules.insert(node, stored_rules(disk)?);
        self.replicas.append(&mut replicas);
        Ok(())
    }

    /// All keys that any replica has.
    pub fn keys(&self) -> BTreeSet<&Key> {
        self.replicas.iter().flat_map(|replica| replica.records.keys()).collect()
    }

    /// Whether the node may have to ask others for a key.
    pub fn asks_others(&self) -> bool {
        !self.placement.is_empty() || self.own().is_none_or(|own| own.is_filling)
    }

    /// Whether the disks of other nodes were read.
    pub fn has_others(&self) -> bool {
        self.replicas.iter().any(|replica| replica.node != self.node)
    }

    /// Whether the node answers for this key from its own disk.
    pub fn is_local(&self, key: &Key) -> bool {
        let has_it = |own: &CountedReplica| !own.is_filling || own.records.contains_key(key);
        self.placement.partition_of(key.as_bytes()) == PartitionId::UNPLACED && self.own().is_some_and(has_it)
    }

    /// Whether the node answers for this key from its own disk, and cannot read it there.
    pub fn is_corrupt(&self, key: &Key) -> bool {
        let own = self.own().filter(|_| self.is_local(key)).and_then(|own| own.records.get(key));
        own.is_some_and(|record| !record.is_sound())
    }

    /// The versions of a key on which the node must base its answer. `None` if replicas that may answer differ.
    ///
    /// A replica that has finished copying may lack the key only if it is stale. It cannot be stale if the key is `owed`:
    /// all replicas from which it may have copied had these versions when it began.
    pub fn row(&self, key: &Key, owed: Option<&[Version]>) -> Option<&[Version]> {
        let own = self.own().filter(|_| self.is_local(key)).map(|own| own.records.get(key));
        match own {
            Some(Some(record)) => return record.is_sound().then(|| record.versions()),
            Some(None) if owed.is_none() => return Some(&[]),
            _ => {}
        }
        // During a change of the rules, a replica of another partition may answer.
        let is_known = |id| id == PartitionId::UNPLACED || self.placement.number(id).is_some();
        if !self.replicas.iter().all(|replica| is_known(replica.partition)) {
            return None;
        }
        let mut records = self.replicas.iter().filter_map(|replica| replica.records.get(key));
        let Some(first) = records.next() else { return Some(&[]) };
        let partition = self.placement.partition_of(key.as_bytes());
        let complete = || self.replicas.iter().filter(|one| one.partition == partition && !one.is_filling);
        let has_key = |replica: &CountedReplica| replica.records.contains_key(key);
        let is_source =
            |one: &&CountedReplica| one.partition == partition && one.is_in_quorum && one.node != self.node;
        let mut sources = complete().chain(self.replicas.iter().filter(is_source));
        let is_everywhere = sources.all(has_key) || owed == Some(first.versions());
        let is_agreed = first.is_sound() && records.all(|record| record == first);
        let is_kept = complete().any(|one| has_key(one) && !self.former.contains(&one.node));
        (is_agreed && is_everywhere && is_kept).then(|| first.versions())
    }

    /// The versions of a key that the node must have once it has copied its data, from whichever source.
    ///
    /// Besides the replicas that may answer now, two can become its source later. A replica under earlier rules does when
    /// its node restarts. Another unfinished copy does by copying from this node, if this one is in the quorum.
    pub fn owed_row(&self, key: &Key) -> Option<&[Version]> {
        let lacks_key = |one: &&CountedReplica| {
            one.partition == self.rules[&one.node].partition_of(key.as_bytes())
                && !one.records.contains_key(key)
        };
        let lacking = || self.replicas.iter().filter(lacks_key);
        let may_be_stale = lacking().any(|one| !one.is_filling || one.is_in_quorum)
            && lacking().any(|one| one.node != self.node);
        self.row(key, None).filter(|_| !may_be_stale)
    }

    fn own(&self) -> Option<&CountedReplica> {
        self.replicas.iter().find(|one| one.node == self.node && one.partition == PartitionId::UNPLACED)
    }
}
