//! Finds the chunks whose [outlook](crate::storage::rows::outlook) is missing or about to end.

use super::*;
use crate::storage::rows::outlook::{NEVER, Outlook, RowLife, SURVIVORS_MAX};

/// A chunk is surveyed this many milliseconds before its outlook ends.
const LEAD_MILLIS: u64 = 2000;
/// The elements of a chunk that was never read may have ended at any time. Only evictions are due earlier.
const UNREAD: u64 = 1;

impl Chunks {
    /// Also stores outlooks. Only a running node may, because the disk may still have an old format.
    pub(crate) fn saving_outlooks(mut self) -> Chunks {
        self.by_start.saves_outlooks = true;
        self
    }

    /// The first chunk from this start on that needs a survey. Bulky values that have ended by `drop_by` are a reason.
    pub(crate) fn next_to_survey(&self, from: &[u8], drop_by: u64, with_elements: bool) -> Option<Vec<u8>> {
        let soon = self.now.saturating_add(LEAD_MILLIS);
        let is_near = |digest: &RangeDigest| digest.earliest.is_some_and(|at| at.0 <= soon);
        let is_due = |(start, digest): &(&[u8], &RangeDigest)| {
            if with_elements && *self.by_start.element_drops.get(*start).unwrap_or(&UNREAD) <= drop_by {
                return true;
            }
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
        if self.total.dead.count == 0 && !is_near(&self.total) && !with_elements {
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

    /// The time up to which the next outlook of a chunk should know all deadlines. That of a calm chunk outlasts the next pass.
    pub(crate) fn foreseen(&self, start: &[u8]) -> u64 {
        let is_calm = self.by_start.outlooks.get(start).is_none_or(Outlook::is_calm);
        if is_calm { self.now.saturating_add(2 * LEAD_MILLIS) } else { self.now }
    }

    /// Notes that elements of an owner have ended at this time.
    pub(crate) fn plan_element_drop(&mut self, owner: &Key, end: u64) {
        let (first, last) = (owner.head(), owner.row(u8::MAX, &[]));
        let before = self.by_start.range((Bound::Unbounded, Bound::Included(first.as_bytes()))).next_back();
        let within =
            self.by_start.range((Bound::Excluded(first.as_bytes()), Bound::Included(last.as_bytes())));
        for start in Vec::from_iter(within.chain(before).map(|(start, _)| start.into())) {
            let planned = self.by_start.element_drops.entry(start).or_insert(UNREAD);
            *planned = end.min(*planned);
        }
    }

    pub(crate) fn set_element_drop(&mut self, start: &[u8], next: u64) {
        self.by_start.element_drops.insert(start.into(), next);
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
