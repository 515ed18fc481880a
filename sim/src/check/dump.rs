//! The durable state of one node as the checks see it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::{Bound, Deref, DerefMut};

use reknit::model::{DotSet, Key, MemberState, Stamp, Version};
use reknit::storage::{Read, StorageError, Table, rows};

use super::placed::PlacedDisk;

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
    /// Their keys and timestamps.
    pub(super) orphans: Vec<(Key, Stamp)>,
    /// The partitions of a disk with placement rules. The other fields then concern the keys without a rule.
    pub(crate) placed: Option<Box<PlacedDisk>>,
}

impl Dump {
    /// An empty disk.
    pub fn new() -> Dump {
        Dump::default()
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
            placed: None,
        }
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
pub(super) fn replica(store: &(impl Read + ?Sized)) -> Result<Dump, StorageError> {
    let records = rows::records(store, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    let rows = records.into_iter().filter_map(|(key, record)| Some((key, record.row()?.versions)));
    let mut dump: Dump = rows.filter(|(_, versions)| !versions.is_empty()).collect();
    dump.seen = rows::dot_set(store, Table::Seen)?;
    dump.collected = rows::dot_set(store, Table::Collected)?;
    dump.orphaned = orphaned(store)?;
    let orphans = rows::orphans(store, None, usize::MAX)?.into_iter().filter_map(|(_, entry)| entry);
    dump.orphans = orphans.map(|entry| (entry.key, entry.version.stamp)).collect();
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
