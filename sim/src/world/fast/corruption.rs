//! Flips bits in the records on a disk in memory, and takes rows from it.

use std::collections::BTreeSet;
use std::ops::Bound;

use reknit::internals::model::PartitionId;
use reknit::internals::storage::gaps::{GapLayer, RowGap, StoreGaps};
use reknit::internals::storage::memory::Tables;
use reknit::internals::storage::partition::{self, PartitionReader};
use reknit::internals::storage::{Read, Table, rows, split};

use crate::random::MomentRng;

const READABLE: &str = "a disk in memory does not fail";

/// Flips a bit in the stored data of `key`, or of a random key. Returns the key, or `None` if there was nothing to corrupt.
///
/// The checks take the record for corrupt from then on, so a flip never restores bytes that `before_flips` has collected.
pub(super) fn flip_bit(
    tables: &mut Tables,
    key: Option<Vec<u8>>,
    before_flips: &mut BTreeSet<Vec<u8>>,
    rng: &mut MomentRng,
) -> Option<Vec<u8>> {
    let (rules, dropped) =
        (split::stored_rules(tables).expect(READABLE), partition::dropped(tables).expect(READABLE));
    let replicas =
        [PartitionId::UNPLACED].iter().chain(rules.partitions()).filter(|id| !dropped.contains(id));
    let keys: Vec<Vec<u8>> = replicas.flat_map(|id| places(tables, *id, Table::Records)).collect();
    let drawn = rng.below(keys.len().max(1) as u64) as usize;
    let key = key.or_else(|| keys.get(drawn).cloned()).filter(|key| keys.contains(key))?;
    let replica = rules.partition_of(&key);
    // Large records have parts in other tables.
    let mut parts = vec![(Table::Records, key.clone())];
    for table in [Table::Versions, Table::Bodies] {
        let own = places(tables, replica, table).filter(|place| rows::is_of(table, place, &key));
        parts.extend(own.map(|place| (table, place)));
    }
    let (table, place) = parts.swap_remove(rng.below(parts.len() as u64) as usize);
    let (table, place) = match replica {
        PartitionId::UNPLACED => (table, place),
        _ => (Table::Partitions, partition::place(replica, table, &place)),
    };
    let value = tables.rows_mut(table).get_mut(&place).filter(|value| !value.is_empty())?;
    let at = rng.below(value.len() as u64) as usize;
    before_flips.insert(value.clone());
    value[at] ^= 1 << rng.below(8);
    while before_flips.contains(value.as_slice()) {
        let other = rng.below(value.len() as u64) as usize;
        value[other] ^= 1 << rng.below(8);
    }
    Some(key)
}

/// Removes what a few damaged pages would hold. Sometimes, the disk loses all turns since an `older` state instead.
pub(super) fn lose_rows(tables: &mut Tables, older: Option<&Tables>, rng: &mut MomentRng) -> StoreGaps {
    let mut gaps = StoreGaps { lacks_turns: rng.below(8) == 0, ..StoreGaps::default() };
    if let Some(older) = older.filter(|_| gaps.lacks_turns) {
        tables.clone_from(older);
    }
    let mut used = Vec::from_iter(Table::ALL.into_iter().filter(|table| !tables.rows(*table).is_empty()));
    // These have most pages.
    let large = [Table::Records, Table::Partitions].into_iter().filter(|table| used.contains(table));
    used.extend(Vec::from_iter(large).repeat(5));
    for _ in 0..=rng.below(2) {
        let Some(&table) = used.get(rng.below(used.len().max(1) as u64) as usize) else { break };
        used.retain(|other| *other != table);
        let keys = Vec::from_iter(tables.rows(table).keys().cloned());
        let first = rng.below(keys.len() as u64) as usize;
        let count = 1 << rng.below(6);
        let end = keys.len().min(first + count);
        keys[first..end].iter().for_each(|key| drop(tables.rows_mut(table).remove(key)));
        let (after, before) = (keys[..first].last().cloned(), keys.get(end).cloned());
        gaps.rows.push(RowGap { table, layer: GapLayer::Blocks, after, before });
    }
    gaps
}

/// The keys of all rows in one table of a replica.
fn places(tables: &Tables, replica: PartitionId, table: Table) -> impl Iterator<Item = Vec<u8>> + use<> {
    let rows = PartitionReader::new(tables, replica).scan(
        table,
        (Bound::Unbounded, Bound::Unbounded),
        usize::MAX,
        false,
    );
    rows.expect(READABLE).into_iter().map(|(place, _)| place)
}
