//! The durable state of one node as the checks see it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::{Bound, Deref, DerefMut};
use std::sync::Arc;

use reknit::internals::model::{
    DotSet, Key, MemberState, NodeId, PartitionId, Placement, QuorumState, Version,
};
use reknit::internals::storage::partition::{self, PartitionReader};
use reknit::internals::storage::{Read, StorageError, Table, rows, split};

/// All records of one node or disk, and its dot sets. Dereferences to the map of records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dump {
    /// Versions by key, in dot order. Keys without versions are left out.
    pub(super) rows: BTreeMap<Key, Vec<Version>>,
    /// Dots of all writes that the node has seen.
    pub seen: DotSet,
    /// Union of the garbage-collection cuts that the node applied.
    pub collected: DotSet,
    /// Dots of orphaned versions.
    pub orphaned: DotSet,
    /// These versions with their keys.
    pub(super) orphans: Vec<(Key, Version)>,
    /// The recent versions of the corrupt records in which only old edits are damaged. Their node serves them.
    pub(crate) readable_parts: Vec<(Key, Vec<Version>)>,
    /// Whether a node that starts with this disk continues a bootstrap.
    pub(crate) is_filling: bool,
    /// Whether its node calls no key absent, during a bootstrap or after a resync.
    pub(crate) may_lack_keys: bool,
    /// The partitions of a disk with placement rules. The other fields then concern the keys without a rule.
    pub(crate) placed: Option<Box<PlacedDisk>>,
}

impl Dump {
    /// An empty disk.
    pub fn new() -> Dump {
        Dump::default()
    }

    /// The readable parts of the corrupt records of all replicas.
    pub(crate) fn readable_parts(&self) -> BTreeMap<Key, Vec<Version>> {
        let placed =
            self.placed.iter().flat_map(|placed| placed.replicas.values()).map(|replica| &replica.records);
        placed.chain([self]).flat_map(|dump| dump.readable_parts.iter().cloned()).collect()
    }

    /// The same dot sets with the records of some keys, and without partitions.
    pub(crate) fn only(&self, is_kept: impl Fn(&Key) -> bool) -> Dump {
        let rows = self.iter().filter(|(key, _)| is_kept(key));
        Dump {
            rows: rows.map(|(key, versions)| (key.clone(), versions.clone())).collect(),
            seen: self.seen.clone(),
            collected: self.collected.clone(),
            orphaned: self.orphaned.clone(),
            orphans: self.orphans.iter().filter(|(key, _)| is_kept(key)).cloned().collect(),
            readable_parts: self.readable_parts.iter().filter(|(key, _)| is_kept(key)).cloned().collect(),
            is_filling: self.is_filling,
            may_lack_keys: self.may_lack_keys,
            placed: None,
        }
    }

    /// The placement rules of the disk, and the partitions that it holds.
    pub(crate) fn partitions(&self) -> Option<(&Placement, BTreeSet<PartitionId>)> {
        let placed = self.placed.as_ref()?;
        let held = placed.replicas.iter().filter(|(_, replica)| !replica.is_dropped).map(|(id, _)| *id);
        Some((&placed.rules.placement, held.collect()))
    }

    /// The records of the whole disk, those of its partitions included.
    pub(crate) fn with_partitions(&self) -> Cow<'_, Dump> {
        let Some(placed) = &self.placed else { return Cow::Borrowed(self) };
        let mut all = self.only(|_| true);
        for replica in placed.replicas.values().filter(|replica| !replica.is_dropped) {
            all.rows.extend(replica.records.rows.clone());
        }
        Cow::Owned(all)
    }
}

impl Deref for Dump {
    type Target = BTreeMap<Key, Vec<Version>>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

impl DerefMut for Dump {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.rows
    }
}

impl FromIterator<(Key, Vec<Version>)> for Dump {
    fn from_iter<T: IntoIterator<Item = (Key, Vec<Version>)>>(rows: T) -> Dump {
        Dump { rows: rows.into_iter().collect(), ..Dump::default() }
    }
}

impl<'a> IntoIterator for &'a Dump {
    type Item = (&'a Key, &'a Vec<Version>);
    type IntoIter = btree_map::Iter<'a, Key, Vec<Version>>;

    fn into_iter(self) -> Self::IntoIter {
        self.rows.iter()
    }
}

/// Reads the whole state of a store. Skips records that fail their checksum.
///
/// # Errors
/// The store cannot be read.
pub fn dump(store: &(impl Read + ?Sized)) -> Result<Dump, StorageError> {
    Ok(Dump { placed: PlacedDisk::read(store)?.map(Box::new), ..replica(store)? })
}

/// Reads the state of one replica.
fn replica(store: &(impl Read + ?Sized)) -> Result<Dump, StorageError> {
    let records = rows::records(store, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    let mut readable_parts = Vec::new();
    for (key, _) in records.iter().filter(|(_, record)| !record.is_sound()) {
        readable_parts.extend(rows::recent(store, key)?.row().map(|row| (key.clone(), row.versions)));
    }
    let rows = records.into_iter().filter_map(|(key, record)| Some((key, record.row()?.versions)));
    let mut dump: Dump = rows.filter(|(_, versions)| !versions.is_empty()).collect();
    dump.readable_parts = readable_parts;
    dump.seen = rows::dot_set(store, Table::Seen)?;
    dump.collected = rows::dot_set(store, Table::Collected)?;
    dump.orphaned = orphaned(store)?;
    let orphans = rows::orphans(store, None, usize::MAX)?.into_iter().filter_map(|(_, entry)| entry);
    dump.orphans = orphans.map(|entry| (entry.key, entry.version)).collect();
    dump.is_filling = rows::is_filling(store)?;
    dump.may_lack_keys = rows::may_lack_keys(store)?;
    Ok(dump)
}

/// Dots of all writes that a node has received, whether or not it still holds them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountedFor {
    /// Those that were seen or garbage-collected.
    pub seen: DotSet,
    /// Those that were seen.
    pub seen_alone: DotSet,
    /// Those of orphaned versions.
    pub orphaned: DotSet,
}

/// Reads the dots of all writes that a node has received.
///
/// # Errors
/// The store cannot be read.
pub fn accounted_for(store: &(impl Read + ?Sized)) -> Result<AccountedFor, StorageError> {
    let seen_alone = rows::dot_set(store, Table::Seen)?;
    let mut seen = seen_alone.clone();
    seen.union(&rows::dot_set(store, Table::Collected)?);
    Ok(AccountedFor { seen, seen_alone, orphaned: orphaned(store)? })
}

fn orphaned(store: &(impl Read + ?Sized)) -> Result<DotSet, StorageError> {
    Ok(rows::orphans(store, None, usize::MAX)?.into_iter().map(|(dot, _)| dot).collect())
}

/// Names of the current members in a store's member table, those that are down included.
///
/// # Errors
/// The store cannot be read.
pub fn member_names(store: &(impl Read + ?Sized)) -> Result<BTreeSet<String>, StorageError> {
    let members = rows::members(store)?
        .into_iter()
        .map(|row| row.member)
        .filter(|member| member.state <= MemberState::Down);
    Ok(members.map(|member| member.id.to_string()).collect())
}

/// The part of a disk that placement rules add.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PlacedDisk {
    /// The rules whose partitions the disk has.
    pub rules: Arc<DiskRules>,
    /// Whether the power failed while the rows moved to the partitions of new rules.
    pub is_splitting: bool,
    pub replicas: BTreeMap<PartitionId, StoredReplica>,
    /// The members of the whole cluster that count as down. They still own partitions.
    pub down: Vec<NodeId>,
    /// The former name from which the partitions of a cloned disk follow.
    pub placed_as: Option<NodeId>,
}

/// Placement rules with their digest.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct DiskRules {
    pub placement: Placement,
    pub digest: u64,
}

impl From<Placement> for DiskRules {
    fn from(placement: Placement) -> DiskRules {
        DiskRules { digest: placement.digest(), placement }
    }
}

/// The rows of one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoredReplica {
    pub records: Dump,
    /// Whether the node has dropped the replica. It deletes the rows in later turns.
    pub is_dropped: bool,
    pub is_serving: bool,
    /// The other members of the partition, those that are down included.
    pub members: BTreeSet<String>,
}

impl PlacedDisk {
    /// Returns `None` for a disk without placement rules.
    pub fn read(store: &(impl Read + ?Sized)) -> Result<Option<PlacedDisk>, StorageError> {
        let (rules, is_splitting) = (split::stored_rules(store)?, split::is_interrupted(store)?);
        if rules.is_empty() && !is_splitting {
            return Ok(None);
        }
        let stored =
            partition::stored_partitions(store)?.into_iter().filter(|id| rules.number(*id).is_some());
        let replicas = stored_replicas(store, stored)?;
        let members = rows::members(store)?.into_iter().map(|row| row.member);
        let down =
            members.filter(|member| member.state == MemberState::Down).map(|member| member.id).collect();
        let placed_as = rows::PlaceRow::PlacedAs.load(store)?;
        Ok(Some(PlacedDisk { rules: Arc::new(rules.into()), is_splitting, replicas, down, placed_as }))
    }
}

fn stored_replicas(
    store: &(impl Read + ?Sized),
    partitions: impl Iterator<Item = PartitionId>,
) -> Result<BTreeMap<PartitionId, StoredReplica>, StorageError> {
    let (dropped, mut replicas) = (partition::dropped(store)?, BTreeMap::new());
    for id in partitions {
        let rows = PartitionReader::new(store, id);
        let is_counted =
            rows::identity(&rows)?.is_some_and(|own| matches!(own.quorum, QuorumState::Counted(_)));
        let stored = StoredReplica {
            records: replica(&rows)?,
            is_dropped: dropped.contains(&id),
            is_serving: is_counted && !rows::is_filling(&rows)?,
            members: member_names(&rows)?,
        };
        replicas.insert(id, stored);
    }
    Ok(replicas)
}

/// Like [`dump`] for a disk that is known to have these rules, but without the other partitions and the members that are down.
pub(crate) fn dump_partitions(
    store: &(impl Read + ?Sized),
    rules: &Arc<DiskRules>,
    wanted: &BTreeSet<PartitionId>,
) -> Result<Dump, StorageError> {
    let stored = partition::stored_partitions(store)?.into_iter().filter(|id| wanted.contains(id));
    let placed = PlacedDisk {
        rules: rules.clone(),
        replicas: stored_replicas(store, stored)?,
        ..PlacedDisk::default()
    };
    Ok(Dump { placed: Some(Box::new(placed)), ..replica(store)? })
}

impl Dump {
    /// The replica of a partition on this disk, unless it was dropped.
    pub(crate) fn replica(&self, partition: PartitionId) -> Option<&StoredReplica> {
        self.placed.as_ref()?.replicas.get(&partition).filter(|replica| !replica.is_dropped)
    }
}

impl StoredReplica {
    /// The dots of all writes that the replica has received.
    pub fn accounted_for(&self) -> AccountedFor {
        let Dump { seen: seen_alone, collected, orphaned, .. } = &self.records;
        let mut seen = seen_alone.clone();
        seen.union(collected);
        AccountedFor { seen, seen_alone: seen_alone.clone(), orphaned: orphaned.clone() }
    }
}

/// The tag of a collection's row.
pub(crate) fn tag(key: &Key) -> Option<u8> {
    key.as_bytes().get(key.owner()?.as_bytes().len() + 2).copied()
}

/// Whether this is the row in which the sweeper of a collection writes its probes.
pub(crate) fn is_probe(key: &Key) -> bool {
    tag(key) == Some(b'p')
}
