//! Late transactions: those that reached the cluster after it had retired their origins.
//!
//! Other versions get a new dot then. Transactions keep theirs, so every set with the retired origins seems to contain
//! them. A patch is also late at a node that has truncated its parent. Earlier releases ignore these rows.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::cursor::Cursor;
use super::{LogEntry, damaged, decode_set, dots, encode_set, place};
use crate::model::{Dot, DotSet, LogPosition, Origin, Policies};
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// The row of [`Table::Meta`] with their dots.
const ROW: &[u8] = b"late-transactions";
/// The row of [`Table::Meta`] with [`CopiedHistories`].
const COPIED_ROW: &[u8] = b"late-transactions-copied";

/// The dots of the late transactions. Some may have been truncated since.
pub(crate) fn load(store: &(impl Read + ?Sized)) -> Result<DotSet, StorageError> {
    let Some(row) = store.get(Table::Meta, ROW)? else { return Ok(DotSet::default()) };
    decode_set(&row).ok_or_else(|| damaged("late transactions", "not a set of dots"))
}

/// Adds dots. The row has at most one range for each late transaction that is stored.
pub(crate) fn add(store: &mut impl Storage, new: &DotSet) -> Result<(), StorageError> {
    if new.is_empty() {
        return Ok(());
    }
    let mut all = held(store, &load(store)?)?;
    all.union(new);
    let mut batch = Batch::default();
    batch.put(Table::Meta, ROW, encode_set(&all));
    store.apply(batch)
}

/// Adds both rows to `batch`, for a partition that takes over keys of `store`.
pub(crate) fn inherit(store: &impl Read, batch: &mut Batch) -> Result<(), StorageError> {
    for name in [ROW, COPIED_ROW] {
        if let Some(row) = store.get(Table::Meta, name)? {
            batch.put(Table::Meta, name, row);
        }
    }
    Ok(())
}

/// The ranges of a set in which a version is stored.
pub(crate) fn held(store: &(impl Read + ?Sized), set: &DotSet) -> Result<DotSet, StorageError> {
    let mut held = DotSet::default();
    for (origin, first, last) in set.iter() {
        if !dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, 1)?.is_empty() {
            held.insert_run(origin, first, last);
        }
    }
    Ok(held)
}

/// The last place of the log, up to `at`, that lies before all versions with these dots.
pub(crate) fn place_before(
    store: &(impl Read + ?Sized),
    set: &DotSet,
    mut at: u64,
) -> Result<u64, StorageError> {
    for (origin, first, last) in set.iter() {
        for (dot, _) in dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, usize::MAX)? {
            at = place(store, dot)?.map_or(at, |place| at.min(place.saturating_sub(1)));
        }
    }
    Ok(at)
}

/// Transactions of origins that were retired when this node copied them. No peer says which of them were late, so any may be.
#[derive(Debug)]
pub(crate) struct CopiedHistories {
    /// Stands for all of them in a set of late transactions. Each copy has another one.
    pub mark: Dot,
    /// Their generations are below this one.
    below: u32,
    /// The prefixes of the keys with a history.
    prefixes: Vec<Vec<u8>>,
}

impl CopiedHistories {
    /// The origin of all marks. It is the first one to be retired.
    pub const MARKS: Origin = Origin(0);

    /// Notes a copy that has ended at this position of the log, if any key can have a history.
    pub fn put(batch: &mut Batch, end: LogPosition, below: u32, policies: &Policies) {
        let mut prefixes = Vec::new();
        for (prefix, _) in policies.rules().filter(|(_, policy)| policy.is_history()) {
            prefixes.extend((prefix.len() as u64).to_be_bytes());
            prefixes.extend(prefix);
        }
        if !prefixes.is_empty() {
            let id = xxh3_64_with_seed(&end.at.to_be_bytes(), end.boot);
            batch.put(
                Table::Meta,
                COPIED_ROW,
                [&id.to_be_bytes()[..], &below.to_be_bytes(), &prefixes].concat(),
            );
        }
    }

    /// The last copy, which includes all earlier ones.
    pub fn load(store: &(impl Read + ?Sized)) -> Result<Option<CopiedHistories>, StorageError> {
        let row = store.get(Table::Meta, COPIED_ROW)?;
        row.map(|row| {
            CopiedHistories::decode(&row).ok_or_else(|| damaged("copied transactions", "too short"))
        })
        .transpose()
    }

    fn decode(bytes: &[u8]) -> Option<CopiedHistories> {
        let mut at = Cursor { bytes, at: 0 };
        let mark = Dot { origin: CopiedHistories::MARKS, seq: at.u64()? % Dot::SEQ_MAX + 1 };
        let mut copied = CopiedHistories { mark, below: at.u32()?, prefixes: Vec::new() };
        while !at.is_done() {
            let len = usize::try_from(at.u64()?).ok()?;
            copied.prefixes.push(at.take(len)?.to_vec());
        }
        Some(copied)
    }

    /// Whether the entry may be one of these transactions.
    pub fn contains(&self, entry: &LogEntry) -> bool {
        entry.dot.origin.generation() < self.below
            && self.prefixes.iter().any(|prefix| entry.key.as_bytes().starts_with(prefix))
    }
}
