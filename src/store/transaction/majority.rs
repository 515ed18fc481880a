//! Transactions on keys under `majority_prefixes`. Their write takes two round trips after their run, so it must be a single
//! request, with the condition that its key is as the run has found it.

use super::{KeyTransaction, TransactionSource};
use crate::model::keeper::KeeperRole;
use crate::model::steps::StepCondition;
use crate::model::{Key, row};
use crate::store::error::{Cause, StoreError};
use crate::store::row::KeyRow;

impl KeyTransaction<'_> {
    /// Sends a command that may write such a key to the keeper, even if it would change nothing here.
    pub(super) fn note_majority_use(&mut self, key: &Key) {
        if !self.store.has_majority_prefix(key) {
            return;
        }
        if self.is_writing {
            self.condition_role = Some(KeeperRole::Queues);
        }
        if matches!(self.source, TransactionSource::Blind) {
            self.missing.get_or_insert_default().insert(key.clone());
        }
    }

    pub(super) fn note_majority_read(&mut self, found: &KeyRow) -> Result<(), StoreError> {
        let is_turn = matches!(self.source, TransactionSource::Turn(_));
        if is_turn && found.key.row_part().is_none() && self.store.has_majority_prefix(&found.key) {
            let tag = row::tag(&found.clone().into_values()?);
            self.conditions
                .insert(found.key.clone(), tag.map_or(StepCondition::Absent, StepCondition::Matches));
        }
        Ok(())
    }

    /// Joins the changes of such a key into one. Fails if the run has used another key, which could change before the write.
    pub(super) fn prepare_majority_write(&mut self) -> Result<(), StoreError> {
        let store = self.store;
        let is_string = |key: &Key| key.row_part().is_none() && store.has_majority_prefix(key);
        let Some((key, edit)) = self.edits.iter_mut().find(|(key, _)| is_string(key)) else {
            return Ok(());
        };
        if self.used.iter().any(|used| used != key) {
            let text = "a command, transaction or script that writes a key under majority_prefixes can use no other key; \
                        nothing was changed";
            return Err(StoreError::new(Cause::Argument, text));
        }
        edit.join();
        Ok(())
    }
}
