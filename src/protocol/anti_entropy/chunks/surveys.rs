//! Finds the chunks whose [outlook](crate::storage::rows::outlook) is missing or about to end.

use super::*;
use crate::storage::rows::outlook::{NEVER, Outlook, RowLife, SURVIVORS_MAX};

/// A chunk is surveyed this many milliseconds before its outlook ends.
const LEAD_MILLIS: u64 = 2000;

impl Chunks {
    /// Stores outlooks from now on. Those that are only in memory so far are made again.
    pub(crate) fn save_outlooks(&mut self) {
        if !std::mem::replace(&mut self.by_start.saves_outlooks, true) && self.now > 0 {
            self.by_start.outlooks.clear();
        }
    }

    /// The first chunk from this start on that needs a survey. Bulky values that have ended by `drop_by` are a reason.
    pub(crate) fn next_to_survey(&self, from: &[u8], drop_by: u64) -> Option<Vec<u8>> {
        let soon = self.now.saturating_add(LEAD_MILLIS);
        let is_near = |digest: &RangeDigest| digest.earliest.is_some_and(|at| at.0 <= soon);
        let is_due = |(start, digest): &(&[u8], &RangeDigest)| {
            let is_sparse = |live: u64| live * 2 <= SURVIVORS_MAX as u64 && live * 3 < digest.count();
            let Some(outlook) = self.by_start.outlooks.get(*start) else {
                return is_near(digest) || digest.dead.count > 0 && is_sparse(digest.live.count);
            };
            let Some(expired) = outlook.expired_at(self.now) else { return true };
            let may_name = outlook.survivors_at(self.now).is_none() && outlook.has_news(self.now);
            outlook.horizon <= soon
                || outlook.bulky <= drop_by
                || may_name && is_sparse(digest.live.count.saturating_sub(expired))
        };
        if self.total.dead.count == 0 && !is_near(&self.total) {
            return None;
        }
        self.by_start
            .range((Bound::Included(from), Bound::Unbounded))
            .find(is_due)
            .map(|(start, _)| start.to_vec())
    }

    /// The times of the rows of a chunk. `None` if one is corrupt.
    pub(crate) fn lives(
        &self,
        store: &(impl Read + ?Sized),
        start: &[u8],
    ) -> Result<Option<Vec<(Key, RowLife)>>, StorageError> {
        RecordWalk::new(store, self.range_of(start).bounds(), false, RecordNeed::HEADS, PAGE).lives()
    }

    pub(crate) fn set_outlook(&mut self, start: &[u8], outlook: Outlook) {
        let old = self.by_start.outlooks.insert(start.into(), outlook.clone());
        if self.by_start.saves_outlooks && old != Some(outlook) {
            self.by_start.update(start, |_| {}, |_| true);
        }
    }

    /// Whether a deadline may lie after one time and not after the other.
    pub(crate) fn has_deadline_between(&self, earlier: u64, later: u64) -> bool {
        let has_passed = |digest: &RangeDigest| digest.earliest.map_or(NEVER, |at| at.0) <= later;
        let is_calm =
            |it: &Outlook| it.expired_at(earlier).is_some_and(|count| Some(count) == it.expired_at(later));
        let mut chunks = self.by_start.range((Bound::Unbounded, Bound::Unbounded));
        has_passed(&self.total)
            && chunks.any(|(start, digest)| {
                has_passed(digest) && !self.by_start.outlooks.get(start).is_some_and(is_calm)
            })
    }
}
