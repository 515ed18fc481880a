//! Quarantine: moves corrupt records out of the way, so that peers can send their versions again.
//!
//! Reads, streams and the scrub test the checksum of each record. The dots of a corrupt one leave `seen`. Those that its
//! versions had replaced are unknown and stay, so the replica is *damaged* until it has the versions again, or has asked all members.

use super::*;
use crate::model::Retired;

/// Maximum number of dots that a damaged replica examines to make `seen` true again.
const DOUBTED_MAX: usize = 1 << 16;

impl Replica {
    /// Moves a corrupt record to quarantine. Its readable versions form the new record. The dots of the unreadable
    /// versions are removed from `seen`, so that peers send these versions again. Returns whether the record was
    /// corrupt.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn quarantine(&mut self, store: &mut impl Storage, key: &Key) -> Result<bool, StorageError> {
        // The recount below must include the gathered rows.
        let was_gathering = std::mem::take(&mut self.merge.is_gathering);
        self.settle_rows(store)?;
        self.merge.is_gathering = was_gathering;
        let Some(record) = store.get(Table::Records, key.as_bytes())? else { return Ok(false) };
        if rows::record(store, key)?.is_sound() {
            return Ok(false);
        }
        self.damage.has_quarantine = true;
        self.news.unindexed.push((key.clone(), None));
        let mut dots = rows::dots_of(store, key, &record)?;
        let earlier = self.damage.damaged.remove(key).unwrap_or_default();
        dots.retain(|dot| !earlier.contains(dot));
        dots.extend(earlier);
        let mut batch = Batch::default();
        let lost = rows::put_in_quarantine(store, &mut self.logs.log, &mut batch, key, record, &dots)?;
        store.apply(batch)?;
        for dot in &lost {
            self.uncover(store, *dot)?;
        }
        let has_lost_own = lost.iter().any(|dot| Some(dot.origin) == self.author.origin);
        if has_lost_own && self.policy(key).is_history() {
            // The next edit of an origin must descend from its last one (regression `edit_after_the_loss_of_an_own_one`).
            self.author.origin = None;
        }
        if !lost.is_empty() {
            self.damage.damaged.insert(key.clone(), lost);
            self.damage.is_trimmed = false;
        }
        self.chunks.recount(store, key.as_bytes())?;
        Ok(true)
    }

    /// Gives up the readable edits of a damaged history that are in the GC cut, if a lost one is, too. That may be their delete,
    /// which no peer has any more. All members had these edits, so the peers send them again if the value lives.
    pub(crate) fn doubt_collected_edits(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
    ) -> Result<(), StorageError> {
        let is_collected = |dot: &Dot| self.dots.collected.contains(*dot);
        let has_lost_one = self.damage.damaged.get(key).is_some_and(|lost| lost.iter().any(is_collected));
        if !has_lost_one || !self.policy(key).is_history() {
            return Ok(());
        }
        let Record::Row(row) = rows::record(store, key)? else { return Ok(()) };
        let (doubted, versions): (Vec<_>, _) =
            row.versions.iter().cloned().partition(|it| is_collected(&it.dot));
        self.set_row(store, key, &Row { versions }, &row.versions)?;
        for Version { dot, .. } in doubted {
            self.uncover(store, dot)?;
            self.damage.damaged.entry(key.clone()).or_default().push(dot);
        }
        Ok(())
    }

    /// The keys whose lost versions are being searched, with the dots of these.
    pub(crate) fn damaged(&self) -> &BTreeMap<Key, Vec<Dot>> {
        &self.damage.damaged
    }

    /// Whether this replica holds each version in `seen`, or a later one.
    pub(crate) fn is_seen_true(&self) -> bool {
        self.damage.damaged.is_empty() || self.damage.is_trimmed
    }

    /// Makes `seen` true without the lost versions. Any dot may be one that they replaced, unless its version is here or it is
    /// `witnessed`: seen by a peer that has sent its rows of the damaged keys. Returns whether it removed any. Does nothing if
    /// that would leave more gaps than `seen` has room for.
    pub(crate) fn trim_seen(&mut self, store: &impl Read, witnessed: &DotSet) -> Result<bool, StorageError> {
        let mut doubted = self.dots.seen.minus(witnessed).minus(self.collected());
        let held = rows::log_entries(store, self.log_start(store, witnessed, None)?, DOUBTED_MAX)?;
        doubted = doubted.minus(&held.iter().map(|entry| entry.dot).collect());
        let dots = doubted
            .iter()
            .flat_map(|(origin, first, last)| (first..=last).map(move |seq| Dot { origin, seq }));
        let dots: Vec<Dot> = dots.take(DOUBTED_MAX).collect();
        let is_all_read = held.len().max(dots.len()) < DOUBTED_MAX;
        let ranges = |origin| self.dots.seen.runs(origin).len() + doubted.runs(origin).len();
        let fits =
            doubted.origins().all(|origin| ranges(origin) <= self.bounds.ranges_per_origin * PUSHED_RANGES);
        if !(dots.is_empty() || is_all_read && fits) {
            return Ok(false);
        }
        self.damage.is_trimmed = true;
        dots.iter().try_for_each(|dot| self.uncover(store, *dot))?;
        Ok(!dots.is_empty())
    }

    /// Ends the search for the versions of a key. If they are lost and it has no others, it stays in quarantine until it is
    /// written again.
    pub(crate) fn end_damage(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
        is_lost: bool,
    ) -> Result<(), StorageError> {
        self.damage.damaged.remove(key);
        let mut batch = Batch::default();
        if store.get(Table::Records, key.as_bytes())?.is_some() {
            self.end_quarantine(store, &mut batch, key)?;
        } else if is_lost {
            rows::pin_quarantined(store, &mut batch, key)?;
        }
        store.apply(batch)?;
        self.lift_quarantine(store, None).map(drop)
    }

    /// Clients that follow the changes may have been shown the key as corrupt. Unless its versions have returned, no entry of the
    /// log corrects that.
    fn end_quarantine(
        &mut self,
        store: &impl Read,
        batch: &mut Batch,
        key: &Key,
    ) -> Result<(), StorageError> {
        if store.get(Table::Records, key.as_bytes())?.is_none() || rows::lacks_lost(store, key)? {
            self.invalidate_positions(batch);
        }
        batch.remove(Table::Quarantine, key.as_bytes());
        Ok(())
    }

    /// Whether there may be records in quarantine.
    pub(crate) fn has_quarantine(&self) -> bool {
        self.damage.has_quarantine
    }

    /// Returns a record that can be changed. A corrupt record moves to quarantine first, and its readable versions
    /// are returned.
    pub(super) fn saved<'a>(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
        current: &'a Record,
    ) -> Result<Cow<'a, Record>, StorageError> {
        if current.is_sound() {
            return Ok(Cow::Borrowed(current));
        }
        self.quarantine(store, key)?;
        Ok(Cow::Owned(rows::record(store, key)?))
    }

    /// Keeps the records in quarantine whose lost dots are about to be retired. No member has these versions, but `seen` will
    /// contain their dots, as if they had been deleted.
    pub(crate) fn pin_quarantine(
        &self,
        store: &mut impl Storage,
        retired: Retired,
    ) -> Result<(), StorageError> {
        let is_lost = |dot: &Dot| dot.origin.generation() < retired.below && !self.dots.seen.contains(*dot);
        let mut batch = Batch::default();
        for key in rows::quarantine(store, Bound::Unbounded, usize::MAX)? {
            if rows::quarantined_dots(store, &key)?.iter().any(is_lost) {
                rows::pin_quarantined(store, &mut batch, &key)?;
            }
        }
        if batch.is_empty() { Ok(()) } else { store.apply(batch) }
    }

    /// Removes records from quarantine that no peer can replace: this node has seen all their dots again, but got no
    /// version, because the key was deleted and garbage-collected. Checks one page of keys after `after`. Returns
    /// where to continue, if there are more.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn lift_quarantine(
        &mut self,
        store: &mut impl Storage,
        after: Option<&Key>,
    ) -> Result<Option<Key>, StorageError> {
        if !self.damage.has_quarantine {
            return Ok(None);
        }
        let from = after.map_or(Bound::Unbounded, |key| Bound::Excluded(key.as_bytes()));
        let page = rows::quarantine(store, from, LIFTED_MAX)?;
        self.damage.has_quarantine = after.is_some() || !page.is_empty();
        let mut batch = Batch::default();
        for key in &page {
            let lost = rows::quarantined_dots(store, key)?;
            if lost.iter().all(|dot| self.dots.seen.contains(*dot)) {
                self.end_quarantine(store, &mut batch, key)?;
                self.damage.damaged.remove(key);
            }
        }
        store.apply(batch)?;
        let has_more = page.len() == LIFTED_MAX;
        Ok(page.into_iter().last().filter(|_| has_more))
    }
}

/// The lost dots of each record in quarantine whose search has not ended.
pub(super) fn load_damaged(store: &impl Read) -> Result<BTreeMap<Key, Vec<Dot>>, StorageError> {
    let mut damaged = BTreeMap::new();
    for key in rows::quarantine(store, Bound::Unbounded, usize::MAX)? {
        if let Some(lost) = rows::searched_dots(store, &key)? {
            damaged.insert(key, lost);
        }
    }
    Ok(damaged)
}
