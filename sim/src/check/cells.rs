//! The keys that random clients increment, write, delete and give deadlines, all at once.
//!
//! Each increment of a key adds a bit of its own, and each put writes a number of its own above these bits. So a value tells the
//! judge which operations count.

use std::time::Duration;

use reknit::internals::model::Key;

/// Such keys begin with this.
pub const PREFIX: &str = "cell/";
/// Such elements have this name.
pub const COUNTED_ELEMENT: &str = "cell";
/// Number of bits for increments.
pub const BITS: u32 = 40;
/// A shorter time to live ends before the last check, and a longer one outlasts the run.
pub const LONG: Duration = Duration::from_secs(3600);

/// Whether a key or an element is one of these. Its versions have no order.
pub(crate) fn is_cell(key: &Key) -> bool {
    key.as_bytes().starts_with(PREFIX.as_bytes())
        || key.element().is_some_and(|(_, name)| name == COUNTED_ELEMENT.as_bytes())
}
