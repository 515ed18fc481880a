//! The row of [`Table::Meta`] with a timestamp that no reservation of this replica exceeds.

use super::cursor::Cursor;
use super::stamp::{decode_stamp, encode_stamp};
use crate::model::Stamp;
use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &[u8] = b"reserved";

pub(crate) fn put(batch: &mut Batch, ceiling: Stamp) {
    let mut row = Vec::new();
    encode_stamp(&mut row, ceiling);
    batch.put(Table::Meta, ROW, row);
}

pub(crate) fn load(store: &(impl Read + ?Sized)) -> Result<Option<Stamp>, StorageError> {
    let damaged = || StorageError::Damaged("the row of reservations has no timestamp".into());
    let row = store.get(Table::Meta, ROW)?;
    row.map(|row| decode_stamp(&mut Cursor { bytes: &row, at: 0 }).ok_or_else(damaged)).transpose()
}
