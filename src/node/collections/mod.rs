//! The part *collections*: keeps the index of collections current, and lets requests about a key meet its collection.

mod removals;
mod sweep;

use itertools::Itertools;

use crate::collections::{self, CollectionIndex, Lives, OwnerSummary};
use crate::model::collection::owner_of;
use crate::model::{Condition, Dot, Key, NamedRefusal, Refusal, Reply};
use crate::node::{Level, Node};
use crate::protocol::conflict::view;
use crate::protocol::replica::Change;
use crate::storage::rows::Record;
use crate::storage::{Storage, StorageError};

#[derive(Debug)]
pub(super) struct CollectionPart {
    index: CollectionIndex,
    sweeper: sweep::Sweeper,
    last_late_tombstone: Option<Dot>,
}

impl CollectionPart {
    pub fn new(index: CollectionIndex) -> CollectionPart {
        CollectionPart { index, sweeper: sweep::Sweeper::default(), last_late_tombstone: None }
    }

    pub fn index(&self) -> &CollectionIndex {
        &self.index
    }

    /// The last tombstone that this process has written for a removal after its request.
    pub fn last_late_tombstone(&self) -> Option<Dot> {
        self.last_late_tombstone
    }

    pub fn on_clock_set_back(&mut self) {
        self.sweeper.on_clock_set_back();
    }
}

/// The collection under a key, as clients see it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum CollectionSight {
    /// There is none, or a string hides it.
    Absent,
    Shown,
    /// The answer depends on a row in quarantine, which the index does not count.
    InDoubt,
}

impl CollectionSight {
    /// The reason to refuse a request that needs a key without a collection. It is `if_shown` if there is one.
    pub fn refusal(self, if_shown: impl Into<Refusal>) -> Option<Refusal> {
        match self {
            CollectionSight::Absent => None,
            CollectionSight::Shown => Some(if_shown.into()),
            CollectionSight::InDoubt => Some(Refusal::Corrupt),
        }
    }
}

impl<S: Storage> Node<S> {
    /// Lets the index follow the rows that have changed.
    pub(super) fn index_changes(&mut self) -> Result<(), StorageError> {
        self.doom_replaced()?;
        self.keep_renewed_elements()?;
        self.collections.index.now = self.read_millis(self.cx.now);
        while !self.cx.replica.news.unindexed.is_empty() || !self.collections.index.corrupt.is_empty() {
            let (mut changes, end) =
                (std::mem::take(&mut self.cx.replica.news.unindexed), self.cx.replica.log().end());
            changes.sort_by(|(one, _), (other, _)| owner_of(one.as_bytes()).cmp(owner_of(other.as_bytes())));
            for (owner, mut rows) in
                &changes.iter().chunk_by(|(key, _)| key.owner().unwrap_or_else(|| key.clone()))
            {
                self.collections.index.edit(&mut self.cx.store, &owner, end, |edit| {
                    rows.try_for_each(|(key, versions)| match versions {
                        Some(versions) => edit.follow(key, versions),
                        None => {
                            edit.summary.was_damaged = true;
                            edit.follow_stored(key)
                        }
                    })
                })?;
                self.queues.on_changed(owner);
            }
            std::mem::take(&mut self.collections.index.corrupt)
                .iter()
                .try_for_each(|key| self.quarantine(key))?;
            self.doom_replaced()?;
        }
        self.follow_removals();
        self.cx.replica.reports_strings = self.collections.index.is_used();
        self.plan_element_drops()
    }

    /// Lets the survey visit the rows of the collections that have expired or were evicted.
    fn plan_element_drops(&mut self) -> Result<(), StorageError> {
        for (owner, floor) in std::mem::take(&mut self.collections.index.expired) {
            let is_evicted =
                Lives::load(&self.cx.store, &owner)?.is_ok_and(|lives| lives.is_evicted_at(floor));
            self.cx.replica.chunks_mut().plan_element_drop(&owner, if is_evicted { 0 } else { floor });
        }
        Ok(())
    }

    /// The summary of the collection under a key or a head.
    fn summary(&mut self, key: &Key) -> Result<Option<(Key, OwnerSummary)>, StorageError> {
        if !self.collections.index.is_used() || key.row_part().is_some_and(|part| !part.is_empty()) {
            return Ok(None);
        }
        self.index_changes()?;
        let owner = key.owner().unwrap_or_else(|| key.clone());
        Ok(OwnerSummary::load(&self.cx.store, &owner)?.map(|summary| (owner, summary)))
    }

    /// The collection under a key with this record.
    pub(super) fn collection_sight(
        &mut self,
        key: &Key,
        record: &Record,
    ) -> Result<CollectionSight, StorageError> {
        let now = self.read_millis(self.cx.now);
        let Some((owner, summary)) = self.summary(key)?.filter(|(owner, _)| owner == key) else {
            return Ok(CollectionSight::Absent);
        };
        let store = &self.cx.store;
        Ok(if view::shown(self.cx.replica.policy(key), record.versions(), now).is_some() {
            CollectionSight::Absent
        } else if self.is_searching(&owner) {
            // The lost row may be the only element, or the deadline of all others.
            CollectionSight::InDoubt
        } else if collections::head_of(store, &owner, &summary, now)?.is_some() {
            CollectionSight::Shown
        } else if summary.was_damaged && !collections::quarantined(store, &owner, 1)?.is_empty() {
            CollectionSight::InDoubt
        } else {
            CollectionSight::Absent
        })
    }

    /// The reason why the collection under a key forbids a change of that key, if there is one.
    pub(super) fn collection_refuses(
        &mut self,
        key: &Key,
        record: &Record,
        condition: &Condition,
        change: &Change,
    ) -> Result<Option<Refusal>, StorageError> {
        let Some((owner, _)) = self.summary(key)? else { return Ok(None) };
        let replaces = matches!(change, Change::Value { .. } | Change::Tombstone);
        if *condition == Condition::Absent
            && let Some(refusal) =
                self.collection_sight(key, record)?.refusal(Refusal::Condition { found: None })
        {
            return Ok(Some(refusal));
        }
        Ok(if change.drops(record.versions()) {
            None
        } else if replaces {
            self.is_searching(&owner).then_some(Refusal::Corrupt)
        } else if matches!(condition, Condition::Matches(_)) {
            // The string that the writer has read is gone. A transaction must run again, and then meets the collection.
            self.collection_sight(key, record)?.refusal(Refusal::Condition { found: None })
        } else {
            self.collection_sight(key, record)?.refusal(NamedRefusal::WrongType)
        })
    }

    /// Whether peers may still send the lost versions of a row of this owner.
    pub(super) fn is_searching(&self, owner: &Key) -> bool {
        self.lost_rows(owner).next().is_some()
    }

    /// The rows of this owner whose lost versions peers may still send.
    pub(super) fn lost_rows<'a>(&'a self, owner: &'a Key) -> impl Iterator<Item = &'a Key> {
        let damaged = self.cx.replica.damaged();
        let later = (!damaged.is_empty()).then(|| damaged.range(owner.head()..));
        later
            .into_iter()
            .flatten()
            .map(|(row, _)| row)
            .take_while(move |row| row.owner().as_ref() == Some(owner))
    }

    /// A reader could not use the index. It asks for the head if that is behind, and for an element whose entry is wrong.
    pub(super) fn mend_index(&mut self, row: &Key, record: &Record) -> Result<Reply, StorageError> {
        let Some(owner) = row.owner().filter(|_| self.space.is_enough()) else {
            return Ok(Reply::Refused(Refusal::DiskFull));
        };
        self.index_changes()?;
        let (now, end) = (self.read_millis(self.cx.now), self.cx.replica.log().end());
        self.collections.index.edit(&mut self.cx.store, &owner, end, |edit| {
            if !row.is_head() {
                edit.begin_rebuild()?;
            }
            edit.review(now)
        })?;
        Ok(self.read(row, record))
    }

    /// Compares the index with the rows of a chunk. If that has lost rows, their entries are left over.
    pub(super) fn scrub_index(&mut self, from: &[u8], to: &[u8], has_lost: bool) -> Result<(), StorageError> {
        use std::ops::Bound;
        self.index_changes()?;
        if !self.collections.index.is_used() || !self.space.is_enough() {
            return Ok(());
        }
        let (to, end, store) =
            (Some(to).filter(|to| !to.is_empty()), self.cx.replica.log().end(), &mut self.cx.store);
        let wrong = match has_lost {
            true => CollectionIndex::owners_in(store, from, to)?,
            false => CollectionIndex::wrong_owners(
                store,
                (Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded)),
            )?,
        };
        for owner in wrong {
            self.cx.out.event(
                Level::Warn,
                "index-rebuilt",
                format!("the index of {owner} may differ from its rows; reading them again"),
            );
            self.collections.index.edit(store, &owner, end, |edit| edit.begin_rebuild())?;
        }
        // A collection within one chunk is quick to count without a tally.
        if let Some(owner) =
            Key::try_from(bytes::Bytes::copy_from_slice(from)).ok().and_then(|key| key.owner())
            && self.collections.index.lacks_tally(store, &owner)?
        {
            self.collections.index.edit(store, &owner, end, |_| Ok(()))?;
        }
        Ok(())
    }

    /// The number of this node among the writers of life rows, and that of this process among the writers of lists.
    pub(crate) fn writer_numbers(&self) -> (u64, u64) {
        use xxhash_rust::xxh3::xxh3_64_with_seed;
        let me = self.cx.membership.me();
        let hash = |seed| xxh3_64_with_seed(me.id.as_str().as_bytes(), seed);
        (hash(0), hash(me.joined.0 ^ me.boot_count.rotate_right(20)) | 1)
    }
}
