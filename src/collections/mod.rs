//! Hashes, sets, sorted sets, lists and streams, as a layer over ordinary rows. `docs/design/collections.md` has the reasons.
//!
//! Each element is a row of the policy `lww`, and so is each node's last change of the deadline. Nothing else is replicated.
//! Counts and orders come from a local index, which changes in the same storage transaction as the rows.

mod audit;
mod census;
mod element;
mod entries;
mod head;
mod index;
mod life;
mod places;
mod removal;
mod section;
mod summary;
mod tally;
mod upkeep;

pub use audit::check_index;
pub(crate) use census::{count, stored_count};
pub(crate) use element::{
    Element, ElementOrder, position_between, score_of, score_rank, stored_name, stored_value,
};
pub(crate) use entries::{EntryPlace, PlaceSpan, borrowed, span_of};
pub(crate) use head::{KeyHead, fill_head, head_of, quarantined};
pub(crate) use index::CollectionIndex;
pub(crate) use life::Lives;
pub use removal::removed_rows;
pub(crate) use removal::{
    DoomedRow, Eviction, REMOVED_RANGES_MAX, RemovalScope, Removals, RemovedRange, has_removals,
};
pub(crate) use section::SectionId;
pub(crate) use summary::{OwnerSummary, Timetable};

#[cfg(test)]
mod tests;
