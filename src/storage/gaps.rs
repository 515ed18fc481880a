//! The rows that damage has taken from a store, and what that means for each of its replicas.

use std::ops::Bound;

use super::{Table, partition};
use crate::model::PartitionId;

/// The tables with the versions themselves.
const DATA: [Table; 4] = [Table::Records, Table::Versions, Table::Bodies, Table::Orphans];
/// The tables that neither the versions nor a peer can restore.
const STATE: [Table; 6] =
    [Table::Seen, Table::Members, Table::Meta, Table::Collected, Table::GcWatermarks, Table::Quarantine];

/// All that is unknown about a damaged store.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StoreGaps {
    /// The ranges with lost rows.
    pub rows: Vec<RowGap>,
    /// Whether whole turns may be lost, so that any row may be missing or old.
    pub lacks_turns: bool,
}

/// The rows of a table between two readable ones. They may be missing, or older than the lost ones.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RowGap {
    /// The table of the disk, not that of a partition.
    pub table: Table,
    /// The part of the engine that has lost them.
    pub layer: GapLayer,
    /// The key of the row before the gap, if there is one.
    pub after: Option<Vec<u8>>,
    /// The key of the row after it.
    pub before: Option<Vec<u8>>,
}

/// A part of the engine. The rows of all partitions share one table, but only some of them enter runs or pieces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GapLayer {
    /// It has rows of all kinds.
    Blocks,
    /// It has no state.
    Run,
    /// They have only large values.
    Pieces,
}

/// The consequence of damage for a replica, from the least to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Harm {
    /// The readable rows tell all the others.
    #[default]
    None,
    /// Versions are lost, but the change log names their keys. These count as corrupt records, and all others stay in service.
    NamedKeys,
    /// Nobody can tell what is lost. The replica must copy a peer, like a new one.
    UnknownKeys,
}

impl RowGap {
    /// A gap without bounds.
    pub fn whole(table: Table, layer: GapLayer) -> RowGap {
        RowGap { table, layer, after: None, before: None }
    }

    /// The part of this gap in a table of a replica, with the keys of that table.
    fn within(&self, replica: PartitionId, table: Table) -> Option<RowGap> {
        let is_in_layer = match self.layer {
            GapLayer::Blocks => true,
            GapLayer::Run => !STATE.contains(&table) && !matches!(table, Table::Bodies | Table::Orphans),
            GapLayer::Pieces => table == Table::Bodies,
        };
        if replica == PartitionId::UNPLACED {
            return (self.table == table).then(|| self.clone());
        }
        let start = partition::place(replica, table, &[]);
        let begins_before_end = self.after.as_ref().is_none_or(|key| *key < start || key.starts_with(&start));
        let ends_after_start = self.before.as_ref().is_none_or(|key| *key > start);
        let inner = |bound: &Option<Vec<u8>>| bound.as_ref()?.strip_prefix(&*start).map(Vec::from);
        (self.table == Table::Partitions && is_in_layer && begins_before_end && ends_after_start).then(|| {
            RowGap { table, layer: self.layer, after: inner(&self.after), before: inner(&self.before) }
        })
    }

    /// The keys between its bounds.
    pub(crate) fn range(&self) -> (Bound<&[u8]>, Bound<&[u8]>) {
        let [after, before] = [&self.after, &self.before]
            .map(|bound| bound.as_deref().map_or(Bound::Unbounded, Bound::Excluded));
        (after, before)
    }

    /// The partitions of the rows beside it.
    fn neighbours(&self) -> [Option<PartitionId>; 2] {
        let partition = |key: &Vec<u8>| key.first_chunk().map(|id| PartitionId(u64::from_be_bytes(*id)));
        [&self.after, &self.before].map(|bound| bound.as_ref().and_then(partition))
    }
}

impl StoreGaps {
    /// The gaps in a table of a replica.
    pub(crate) fn within(&self, replica: PartitionId, table: Table) -> Vec<RowGap> {
        self.rows.iter().filter_map(|gap| gap.within(replica, table)).collect()
    }

    /// Records and change log name the same versions, so each can stand in for the other.
    pub(crate) fn harm_to(&self, replica: PartitionId) -> Harm {
        let lacks = |tables: &[Table]| tables.iter().any(|table| !self.within(replica, *table).is_empty());
        match (lacks(&DATA), lacks(&[Table::Log])) {
            _ if self.concerns_all() || lacks(&STATE) => Harm::UnknownKeys,
            (true, true) => Harm::UnknownKeys,
            (true, false) => Harm::NamedKeys,
            (false, _) => Harm::None,
        }
    }

    /// Whether no replica can be trusted. The node's own state tells which replicas are half deleted.
    fn concerns_all(&self) -> bool {
        self.lacks_turns || self.rows.iter().any(|gap| gap.table == Table::Meta)
    }

    /// Whether a stored version may be older than one that the store had. Other gaps only take rows away.
    pub(super) fn may_hide_changes(&self) -> bool {
        self.lacks_turns || self.rows.iter().any(|gap| gap.layer == GapLayer::Run)
    }

    /// Whether versions may be lost, and not only the state of the node.
    #[cfg(feature = "server")]
    pub(crate) fn concern_data(&self) -> bool {
        self.lacks_turns
            || self.rows.iter().any(|gap| gap.table == Table::Partitions || DATA.contains(&gap.table))
    }

    /// The worst harm to any replica.
    pub(crate) fn harm(&self) -> Harm {
        self.harm_to(PartitionId::UNPLACED).max(self.harm_to_partitions())
    }

    /// The worst harm to a replica of a partition, also to one that lies wholly in a gap.
    pub(crate) fn harm_to_partitions(&self) -> Harm {
        let harm = |gap: &RowGap| match (gap.neighbours(), gap.layer) {
            ([Some(one), Some(other)], _) if one == other => self.harm_to(one),
            (_, GapLayer::Pieces) => Harm::NamedKeys,
            _ => Harm::UnknownKeys,
        };
        let worst = self.rows.iter().filter(|gap| gap.table == Table::Partitions).map(harm).max();
        if self.concerns_all() { Harm::UnknownKeys } else { worst.unwrap_or_default() }
    }

    /// The ranges of keys whose records may be lost, each with its replica.
    #[cfg(feature = "server")]
    pub(crate) fn lost_records(&self) -> Vec<(PartitionId, RowGap)> {
        let of_partitions = self.rows.iter().filter(|gap| gap.table == Table::Partitions);
        let mut replicas = Vec::from_iter(of_partitions.flat_map(RowGap::neighbours).flatten());
        replicas.push(PartitionId::UNPLACED);
        replicas.sort();
        replicas.dedup();
        let gaps = |replica| self.within(replica, Table::Records).into_iter().map(move |gap| (replica, gap));
        replicas.into_iter().flat_map(gaps).collect()
    }
}

#[cfg(test)]
#[path = "gaps_tests.rs"]
mod tests;
