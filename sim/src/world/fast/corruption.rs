//! Flips bits in the records on a disk in memory.

use std::ops::Bound;

use reknit::model::PartitionId;
use reknit::storage::memory::Tables;
use reknit::storage::partition::{self, PartitionReader};
use reknit::storage::{Read, Table, rows, split};

use crate::random::MomentRng;

const READABLE: &str = "a disk in memory does not fail";

/// Flips a bit in the stored data of `key`, or of a random key. Returns the key, or `None` if there was nothing to corrupt.
pub(super) fn flip_bit(tables: &mut Tables, key: Option<Vec<u8>>, rng: &mut MomentRng) -> Option<Vec<u8>> {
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
    value[at] ^= 1 << rng.below(8);
    Some(key)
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
