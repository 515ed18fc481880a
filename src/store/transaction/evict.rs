//! Evicts one key. This ends the life of the versions that its holder has, so it loses to any other write.

use super::KeyTransaction;
use crate::collections::{Eviction, REMOVED_RANGES_MAX};
use crate::model::collection::RANGES;
use crate::model::procedure::RecordPart;
use crate::model::{Key, WallTime, row};
use crate::protocol::conflict::cell;
use crate::store::error::StoreError;
use crate::store::key_edit::{KeyEdit, LiveValue};

impl KeyTransaction<'_> {
    /// Evicts a key if it still has this deadline. Returns whether clients saw a value that is now gone.
    pub fn evict(&mut self, key: &Key, deadline: WallTime) -> Result<bool, StoreError> {
        // No condition of a forwarded write would notice a renewal.
        let row = self.local_row(key, RecordPart::Head)?.ok_or_else(|| StoreError::lacking(key))?;
        if row::last_deadline(row.versions()) != Some(deadline) {
            return self.evict_collection(key, deadline);
        }
        if !cell::has_cells(row.policy) {
            // The delete of siblings names the values that it replaces.
            return self.delete(key);
        }
        let now = Some(self.now());
        self.change(key, Some(LiveValue::new(Default::default(), now)), |edit| edit.expire(now))?;
        Ok(row.exists())
    }

    fn evict_collection(&mut self, key: &Key, deadline: WallTime) -> Result<bool, StoreError> {
        if self.collection_head(key)?.is_none_or(|head| head.deadline != Some(deadline)) {
            return Ok(false);
        }
        let open = &self.collections[key];
        let newest = open.stored.newest().expect("it shows elements");
        // An element from a clock that is past the deadline does not expire.
        if newest >= deadline.0 || open.removals.count() >= REMOVED_RANGES_MAX {
            return Ok(false);
        }
        let step = LiveValue::bare(Eviction { floor: open.floor, deadline }.encode().into());
        self.edit(&key.row(RANGES, &[]), KeyEdit::put(step))?;
        Ok(true)
    }
}
