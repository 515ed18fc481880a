//! The rows of [`Table::Meta`] with a node's place among the members and the owners of partitions. Each holds a node id. A restore leaves them out.

use crate::model::NodeId;
use crate::storage::{Batch, Read, StorageError, Table};

/// One of these rows.
#[derive(Clone, Copy, Debug)]
pub enum PlaceRow {
    /// The node that is leaving its cluster. A copy of its disk under another id stays.
    Leaving,
    /// The former name from which the partitions of a renamed node still follow.
    PlacedAs,
}

impl PlaceRow {
    fn name(self) -> &'static [u8] {
        match self {
            PlaceRow::Leaving => b"leaving",
            PlaceRow::PlacedAs => b"placed-as",
        }
    }

    pub(in crate::storage) fn is_one(table: Table, key: &[u8]) -> bool {
        table == Table::Meta && [PlaceRow::Leaving, PlaceRow::PlacedAs].iter().any(|row| row.name() == key)
    }

    /// Stores the id, or removes the row.
    pub(crate) fn put(self, batch: &mut Batch, id: Option<&NodeId>) {
        match id {
            Some(id) => batch.put(Table::Meta, self.name(), id.as_str().as_bytes()),
            None => batch.remove(Table::Meta, self.name()),
        }
    }

    /// The id, if the row has one.
    ///
    /// # Errors
    /// The disk failed.
    pub fn load(self, store: &(impl Read + ?Sized)) -> Result<Option<NodeId>, StorageError> {
        let row = store.get(Table::Meta, self.name())?;
        Ok(row.and_then(|row| NodeId::new(std::str::from_utf8(&row).ok()?).ok()))
    }
}
