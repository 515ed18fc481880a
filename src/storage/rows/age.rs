//! The row of [`Table::Meta`] with the age of this node as an author. Earlier releases ignore it.
//!
//! ```text
//! age   first start u64 | [after u64, or the byte 1 after a departure]
//! ```

use crate::model::WallTime;
use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &[u8] = b"age";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AuthorAge {
    /// The time of the node's first start, by its own clock.
    pub first_start: WallTime,
    /// A time after the joins of the members that it has found. `None` until it has met them.
    pub after: Option<WallTime>,
    /// Whether the node has left its cluster, and has not joined one since.
    pub has_left: bool,
}

pub(crate) fn put(batch: &mut Batch, age: AuthorAge) {
    let times = std::iter::once(age.first_start).chain(age.after);
    let bytes = times.flat_map(|time| time.0.to_be_bytes()).chain(age.has_left.then_some(1));
    batch.put(Table::Meta, ROW, Vec::from_iter(bytes));
}

/// `None` if the node has joined under an earlier release, or if the row is damaged.
pub(crate) fn load(store: &impl Read) -> Result<Option<AuthorAge>, StorageError> {
    let time = |bytes: &[u8; 8]| WallTime(u64::from_be_bytes(*bytes));
    let row = store.get(Table::Meta, ROW)?.unwrap_or_default();
    Ok(match row.as_chunks() {
        ([first_start], rest @ ([] | [1])) => {
            Some(AuthorAge { first_start: time(first_start), after: None, has_left: !rest.is_empty() })
        }
        ([first_start, after], []) => {
            Some(AuthorAge { first_start: time(first_start), after: Some(time(after)), has_left: false })
        }
        _ => None,
    })
}
