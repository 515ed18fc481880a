//! The first start of a replica that was [rebuilt](crate::storage::mending) after damage.

use std::ops::Bound;

use crate::model::Key;
use crate::node::Node;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::rows::{self, Record, rebuilt};
use crate::storage::{Batch, Storage, StorageError};

/// Number of records that are read at a time. Each has up to 1 MiB.
const STEP_RECORDS: usize = 32;
const STEPS_PER_COMMIT: usize = 64;

impl<S: Storage> Node<S> {
    /// Moves the lost records to quarantine, and indexes all collections. After a crash, it begins again.
    pub(in crate::node) fn take_in_rebuilt_rows(&mut self) -> Result<(), StorageError> {
        if !rebuilt::is_unread(&self.cx.store)? {
            return Ok(());
        }
        let mut after: Option<Key> = None;
        for step in 1.. {
            let from = after.as_ref().map_or(Bound::Unbounded, |key| Bound::Excluded(key.as_bytes()));
            let walk = RecordWalk::new(
                &self.cx.store,
                (from, Bound::Unbounded),
                false,
                RecordNeed::ALL,
                STEP_RECORDS,
            );
            let page: Vec<_> = walk.take(STEP_RECORDS).collect::<Result<_, _>>()?;
            let Some((last, _)) = page.last() else { break };
            after = Some(last.clone());
            for (key, record) in page {
                match record {
                    Record::Corrupt => self.quarantine(&key)?,
                    Record::Row(row)
                        if row.versions.len() > 1 && !rows::is_shelf_sound(&self.cx.store, &key)? =>
                    {
                        self.quarantine(&key)?;
                    }
                    Record::Row(row) if key.row_part().is_some() => {
                        self.cx.replica.news.unindexed.push((key, Some(row.versions)));
                    }
                    Record::Row(_) | Record::Absent => {}
                }
            }
            self.index_changes()?;
            if step % STEPS_PER_COMMIT == 0 {
                self.save()?;
                self.cx.store.persist()?;
            }
        }
        let mut batch = Batch::default();
        rebuilt::put_unread(&mut batch, false);
        self.cx.store.apply(batch)?;
        self.save()?;
        self.cx.store.persist().map(drop)
    }

    /// Lets a replica that has caught up answer from its own rows again.
    pub(in crate::node) fn trust_rows(&mut self) -> Result<(), StorageError> {
        if !rebuilt::is_outdated(&self.cx.store)? {
            return Ok(());
        }
        let mut batch = Batch::default();
        rebuilt::put_outdated(&mut batch, false);
        self.cx.store.apply(batch)
    }
}
