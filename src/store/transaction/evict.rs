//! Evicts one key. This ends the life of the versions that its holder has, so it loses to any other write.

use super::KeyTransaction;
use crate::collections::{Eviction, Lives, REMOVED_RANGES_MAX};
use crate::model::collection::{LIFE, RANGES};
use crate::model::procedure::RecordPart;
use crate::model::{Feature, Key, WallTime, row};
use crate::protocol::conflict::admission;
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
        if !admission::takes_cells(self.store.level()?, row.policy) {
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
        if self.store.lacks(Feature::EvictedElements) {
            return self.end_life(key, newest, deadline);
        }
        // An element from a clock that is past the deadline does not expire.
        if newest >= deadline.0 || open.removals.count() >= REMOVED_RANGES_MAX {
            return Ok(false);
        }
        let step = LiveValue::bare(Eviction { floor: open.floor, deadline }.encode().into());
        self.edit(&key.row(RANGES, &[]), KeyEdit::put(step))?;
        Ok(true)
    }

    /// The eviction that members of earlier releases know. It names a time, so it also takes older elements that this node has not seen.
    fn end_life(&mut self, key: &Key, newest: u64, deadline: WallTime) -> Result<bool, StoreError> {
        let lives = self.read_rows(key, |rows| Lives::load(rows, key))?.map_err(|row| self.mend(row))?;
        let (end, node) = (WallTime(newest + 1), self.writer_numbers().0);
        // An end in the future would also take the next writes.
        if end > self.now() {
            return Ok(false);
        }
        let life = LiveValue::bare(lives.eviction(node, end, deadline));
        self.edit(&key.row(LIFE, &node.to_be_bytes()), KeyEdit::put(life))?;
        Ok(true)
    }
}
