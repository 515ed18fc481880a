//! Restores collections as a client would write them. New timestamps on their rows would revive expired elements.

use std::time::Duration;

use futures_util::future::join_all;

use super::problem::{Code, Problem};
use super::restore_lost::over_lost_records;
use super::restore_summary::RestoreSummary;
use crate::model::{Key, Lifetime};
use crate::store::{CollectionChange, CollectionRows, ExistingKey, KeyRow, Store, StoreError, TTL_MAX};

/// The collections in the lines of one request.
#[derive(Default)]
pub(super) struct CollectionRestore {
    overwrites: bool,
    last_row: Option<Key>,
    /// The last key with a plain value, which hides a collection of this key.
    last_value: Option<Key>,
    open: Option<CollectionRows>,
    /// The elements of the open collection that are not written yet.
    rest: Option<CollectionChange>,
    /// Whether the open collection is left alone.
    is_kept: bool,
    /// The last parts of collections. They are written together.
    ends: Vec<(CollectionRows, CollectionChange)>,
}

impl CollectionRestore {
    pub fn new(overwrites: bool) -> CollectionRestore {
        CollectionRestore { overwrites, ..Default::default() }
    }

    /// Takes the next row, of any kind. Writes a part of its collection if that is full.
    pub async fn add(
        &mut self,
        store: &Store,
        row: &KeyRow,
        summary: &mut RestoreSummary,
    ) -> Result<(), Problem> {
        if let Some(ended) = CollectionRows::turn_to(&mut self.open, row) {
            self.end(ended, summary);
        }
        let Some(open) = &mut self.open else {
            self.last_value = row.exists().then(|| row.key.clone());
            return Ok(());
        };
        if self.last_row.replace(row.key.clone()).is_some_and(|last| last >= row.key) {
            let detail =
                format!("{}: the lines of a collection must keep the order of the export", open.owner);
            return Err(Problem::new(Code::BadBody, detail));
        }
        let is_wanted = !self.is_kept && self.last_value.as_ref() != Some(&open.owner);
        let Some((kind, element)) = is_wanted.then(|| open.add(row)).flatten() else { return Ok(()) };
        let hidden = self.rest.take_if(|rest| kind < rest.kind);
        let replaces = self.overwrites || hidden.is_some_and(|rest| rest.existing != ExistingKey::Keep);
        let existing = if replaces { ExistingKey::Replace } else { ExistingKey::Keep };
        let rest =
            self.rest.get_or_insert_with(|| CollectionChange { existing, ..CollectionChange::of(kind) });
        if rest.kind == kind {
            rest.put_stored(element);
        }
        if let Some(part) = rest.split_part()
            && let refused @ Err(_) = write(store, open, part).await
        {
            (self.rest, self.is_kept) = (None, true);
            summary.count(&open.owner, refused)?;
        }
        Ok(())
    }

    /// Completes the collections that have ended. With `is_last`, no further row follows.
    pub async fn flush(
        &mut self,
        store: &Store,
        is_last: bool,
        summary: &mut RestoreSummary,
    ) -> Result<(), Problem> {
        if let Some(ended) = self.open.take_if(|_| is_last) {
            self.end(ended, summary);
        }
        let writes = self
            .ends
            .drain(..)
            .map(|(rows, part)| async move { (write(store, &rows, part).await, rows.owner) });
        join_all(writes).await.into_iter().try_for_each(|(written, key)| summary.count(&key, written))
    }

    fn end(&mut self, rows: CollectionRows, summary: &mut RestoreSummary) {
        summary.expired += u64::from(rows.has_expired_elements && rows.bytes.is_none());
        self.ends.extend(self.rest.take().map(|rest| (rows, rest)));
        (self.last_row, self.is_kept) = (None, false);
    }
}

async fn write(store: &Store, rows: &CollectionRows, part: CollectionChange) -> Result<(), StoreError> {
    let left = rows.deadline.map(|at| Duration::from_millis(at.0.saturating_sub(store.now().0)).min(TTL_MAX));
    let lifetime = left.map_or(Lifetime::Keep, Lifetime::For);
    let part = CollectionChange { lifetime, ..part };
    over_lost_records(store, &rows.owner, || store.change_collection(&rows.owner, part.clone())).await
}
