//! Removes the elements of a collection: a few at once, and any more behind a [record](crate::collections::Removals) that hides them.
//!
//! Peers learn of a removal only by its tombstones. So a departure, a count of copies and a call about its key wait for the last one.

use crate::collections::{self, DoomedRow, Element, RemovalScope};
use crate::model::key_scope::KeyScope;
use crate::model::{
    Ack, Condition, Dot, Entry, HeadDeletion, Instant, Key, Refusal, Reply, Version, VersionId, WallTime,
};
use crate::node::Node;
use crate::protocol::conflict::cell;
use crate::protocol::replica::Change;
use crate::storage::{Storage, StorageError, rows};

impl<S: Storage> Node<S> {
    /// The number of elements that a removal may give their tombstones at once.
    pub(crate) fn removals_max(&self) -> u64 {
        self.collections.index.step_rows as u64 / if self.cx.store.is_turn_long() { 128 } else { 1 }
    }

    /// Removes the elements under a key or a head, also hidden ones.
    pub(in crate::node) fn clear_collection(&mut self, key: &Key) -> Result<(), StorageError> {
        let mut before = None;
        while let Some((owner, summary)) = self.summary(key)? {
            let lost_max = if summary.was_damaged { usize::MAX } else { 0 };
            for key in collections::quarantined(&self.cx.store, &owner, lost_max)? {
                self.remove_row(&key)?;
            }
            if before.is_none() && summary.needs_more_than(self.removals_max()) {
                return self.begin_removals(&owner, vec![RemovalScope::All]);
            }
            // Without progress, the entries are wrong.
            let (is_stuck, end) = (before.as_ref() == Some(&summary), self.cx.replica.log().end());
            let page = self.collections.index.edit(&mut self.cx.store, &owner, end, |edit| {
                if is_stuck {
                    edit.begin_rebuild()?;
                }
                edit.some_elements()
            })?;
            let Some(page) = page else { break };
            page.iter().try_for_each(|key| self.remove_row(key).map(drop))?;
            before = Some(summary);
        }
        Ok(())
    }

    /// Hides elements, and writes their first tombstones or markers.
    pub(in crate::node) fn begin_removals(
        &mut self,
        owner: &Key,
        scopes: Vec<RemovalScope>,
    ) -> Result<(), StorageError> {
        self.index_changes()?;
        let (now, replica) = (self.read_millis(self.cx.now), &self.cx.replica);
        let is_turn_long = self.cx.store.is_turn_long();
        let has_work =
            self.collections.index.edit(&mut self.cx.store, owner, replica.log().end(), |edit| {
                scopes.into_iter().try_for_each(|scope| edit.begin_removal(scope, replica.seen()))?;
                // `WAIT` knows a client's writes by their dots, so even a long turn writes one tombstone.
                edit.step_rows = if is_turn_long { 1 } else { edit.step_rows };
                edit.review(now)?;
                Ok(edit.is_removing().then(|| !edit.summary.is_tidy()))
            })?;
        if let Some(has_work) = has_work {
            self.collections.index.removing.insert(owner.clone(), has_work.then_some(self.cx.now.mono));
        }
        self.cx.out.count("removals_begun", 1);
        self.collections.sweeper.hurry(self.cx.now.mono);
        self.index_changes()
    }

    /// Lets the index find out whether an earlier release has changed the collections with removals.
    pub(in crate::node) fn resume_removals(&mut self) -> Result<(), StorageError> {
        self.collections.index.now = self.read_millis(self.cx.now);
        for owner in Vec::from_iter(self.collections.index.removing.keys().cloned()) {
            self.collections
                .index
                .edit(&mut self.cx.store, &owner, self.cx.replica.log().end(), |_| Ok(()))?;
        }
        self.follow_removals();
        Ok(())
    }

    /// Tells the replica and the waiting writes which removals still lack tombstones.
    pub(super) fn follow_removals(&mut self) {
        if self.is_removing() || self.cx.replica.news.replaced_elements.is_some() {
            self.cx.replica.news.replaced_elements = self.is_removing().then(Vec::new);
            self.replication
                .follow_removals(|key| self.collections.index.removing.get(key).is_some_and(Option::is_some));
        }
    }

    /// Whether a removal still lacks tombstones.
    pub(crate) fn is_removing(&self) -> bool {
        self.collections.index.removing.values().any(Option::is_some)
    }

    /// Whether one does that concerns these keys, and has not begun before `since`.
    pub(crate) fn is_removing_from(&self, scope: &KeyScope, since: Instant) -> bool {
        self.collections
            .index
            .removing
            .iter()
            .any(|(owner, began)| *began >= Some(since) && scope.contains(owner))
    }

    /// Finds the removed elements among the versions that writes have replaced.
    pub(super) fn doom_replaced(&mut self) -> Result<(), StorageError> {
        let end = self.cx.replica.log().end();
        for (key, former, places) in
            self.cx.replica.news.replaced_elements.iter_mut().flat_map(std::mem::take)
        {
            if let Some(owner) =
                key.owner().filter(|owner| self.collections.index.removing.contains_key(owner))
            {
                self.collections.index.edit(&mut self.cx.store, &owner, end, |edit| {
                    edit.follow_replaced(&key, &former, &places)
                })?;
            }
        }
        self.remove_doomed()
    }

    /// Writes the tombstones and markers of the removed elements that the index has met.
    fn remove_doomed(&mut self) -> Result<(), StorageError> {
        let dots = |versions: &[Version]| Vec::from_iter(versions.iter().map(|version| version.dot));
        for DoomedRow { key, versions, evicted_before } in std::mem::take(&mut self.collections.index.doomed)
        {
            let is_unchanged = dots(rows::head(&self.cx.store, &key)?.versions()) == dots(&versions);
            let written = match (evicted_before, is_unchanged) {
                (None, true) => self.remove_row(&key)?.map(|id| id.dot),
                (None, false) => self.remove_former(key, &versions)?,
                (Some(deadline), true) => self.mark_evicted(key, deadline)?,
                // The write that has changed the row would beat the marker.
                (Some(_), false) => None,
            };
            self.collections.last_late_tombstone = written.or(self.collections.last_late_tombstone);
        }
        Ok(())
    }

    /// Replaces an element of an evicted collection by its marker.
    fn mark_evicted(&mut self, key: Key, deadline: WallTime) -> Result<Option<Dot>, StorageError> {
        let cx = &mut self.cx;
        let record = rows::record(&cx.store, &key)?;
        if !record.is_sound() {
            return Ok(self.remove_row(&key)?.map(|id| id.dot));
        }
        let dot = cx.replica.next_dot(&mut cx.rng);
        let joined = cx.membership.me().joined;
        let version =
            cell::evicted_element(cx.replica.policy(&key), record.versions(), deadline, dot, joined);
        self.replication.push(cx.replica.replace_row(
            &mut cx.store,
            Entry { key, version },
            record.versions(),
        )?);
        Ok(Some(dot))
    }

    /// Merges the tombstone of an element's former versions into its row, unless that would change nothing.
    fn remove_former(&mut self, key: Key, former: &[Version]) -> Result<Option<Dot>, StorageError> {
        let cx = &mut self.cx;
        let (record, joined) = (rows::record(&cx.store, &key)?, cx.membership.me().joined);
        // A dot that is issued has to be stored.
        let draft = cx.replica.late_tombstone(cx.now, former[0].dot, &key, former, joined);
        let meaning = |versions: &[Version]| (Element::of_row(&key, versions), Element::is_dropped(versions));
        if meaning(record.versions())
            == meaning(&cell::merge(cx.replica.policy(&key), record.versions(), &[draft]))
        {
            return Ok(None);
        }
        let dot = cx.replica.next_dot(&mut cx.rng);
        let entry = Entry { version: cx.replica.late_tombstone(cx.now, dot, &key, former, joined), key };
        cx.replica.merge(cx.now, &mut cx.store, &entry)?;
        self.replication.push(entry);
        Ok(Some(dot))
    }

    /// Removes a row of a collection, unless it is removed already.
    pub(in crate::node) fn remove_row(&mut self, key: &Key) -> Result<Option<VersionId>, StorageError> {
        let record = rows::record(&self.cx.store, key)?;
        if record.is_sound() && !Element::needs_tombstone(record.versions()) {
            // The disk may have lost the row.
            self.cx.replica.news.unindexed.push((key.clone(), None));
            return Ok(None);
        }
        for version in record.versions().iter().filter(|it| self.cx.replica.seen().has_up_to(it.dot)) {
            self.queues.on_removed(version.dot);
        }
        let entry =
            self.write(key.clone(), &record, &Condition::None, Change::Tombstone, Default::default())?;
        let id = entry.version.id();
        self.replication.push(entry);
        Ok(Some(id))
    }

    /// Deletes the collection under a key, and leaves its string.
    pub(in crate::node) fn delete_head(&mut self, head: &Key) -> Result<Reply, StorageError> {
        let owner = head.owner().expect("a head has an owner");
        if let Some(refusal) =
            self.refuses(self.copies(Ack::Local)).or(self.is_searching(&owner).then_some(Refusal::Corrupt))
        {
            return Ok(Reply::Refused(refusal));
        }
        let sight = self.collection_sight(&owner, &rows::head(&self.cx.store, &owner)?)?;
        let was_shown = sight != super::CollectionSight::Absent;
        self.clear_collection(head)?;
        Ok(HeadDeletion { was_shown }.into())
    }
}
