//! MERGE, QUEUE and NO-ROWS: a model of collections that knows nothing of their index.
//!
//! The oracle judges each row like that of any other key. [`content`] says what the rows of a node stand for. A call must get
//! the reply of one [`redis`] with this content, and leave the same content. [`removals`] asks why each tombstone was written.

mod calls;
mod content;
mod held;
mod histories;
mod pops;
mod redis;
mod removals;
mod rows;
mod shared_list;

pub(crate) use calls::{CollectionCalls, DiskView};
pub(crate) use held::HeldCollections;
pub(crate) use histories::NodeHistories;
pub(crate) use pops::CallFaults;
pub(crate) use redis::{keys_of, kind_of};
pub(crate) use removals::RowRemovals;
pub(crate) use rows::{Leftover, leftover};
pub(super) use rows::{element_end, evicted_until, fields_of, is_eviction, is_renewed_past, names_deadline};

#[cfg(test)]
mod tests;
