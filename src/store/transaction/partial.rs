//! Collections at a node that is cut off while it copies. Its site must stay writable.
//!
//! The rule is that of the [gate](crate::protocol::gate) for single values: the node takes additions, answers from the rows that it
//! has, and never says that a row is absent. The rows that it lacks are concurrent with its writes.

use super::{KeyTransaction, TransactionSource};
use crate::collections::OwnerSummary;
use crate::model::Key;
use crate::storage::rows::{self, Record};
use crate::store::error::StoreError;

/// The elements of a collection that a command depends on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ElementNeed {
    /// It only adds. The count in its reply is that of this node.
    None,
    /// Those that it names, and the existence of the collection.
    Named,
    All,
}

impl KeyTransaction<'_> {
    /// Whether the current command may use the part of a collection that this node has.
    pub(super) fn takes_part_of(&self, key: &Key) -> Result<bool, StoreError> {
        let is_cut_off = || matches!(&self.source, TransactionSource::Turn(reader) if reader.is_cut_off(key));
        Ok(match self.need {
            ElementNeed::None => is_cut_off(),
            ElementNeed::Named => is_cut_off() && self.has_elements(key)?,
            ElementNeed::All => false,
        })
    }

    /// The record of a key that is in doubt only because of the copy, if the current command may use it.
    pub(super) fn partial_record(&self, key: &Key) -> Result<Option<Record>, StoreError> {
        if self.store.policy(key).keeps_concurrent() || !self.takes_part_of(key)? {
            return Ok(None);
        }
        Ok(self.with_rows(key, |rows| rows::record(rows, key))?.filter(Record::is_sound))
    }

    /// Fails the transaction if the current command cannot use the open collection of a key.
    pub(super) fn check_part(&mut self, key: &Key) -> Result<(), StoreError> {
        if self.collections[key].is_partial && !self.takes_part_of(key)? {
            return Err(self.fail(StoreError::lacking(key)));
        }
        Ok(())
    }

    /// Fails the transaction if an element that the current command has not found may exist elsewhere.
    pub(super) fn check_absence(&mut self, owner: &Key) -> Result<(), StoreError> {
        if self.collections[owner].is_partial && self.need != ElementNeed::None {
            return Err(self.fail(StoreError::lacking(owner)));
        }
        Ok(())
    }

    /// Leaves a command to the node's turn if a snapshot shows a part of its collection. Only the node knows its peers.
    pub(super) fn leave_part_to_turn(&mut self, key: &Key) -> Result<(), StoreError> {
        if matches!(self.source, TransactionSource::Disk { .. })
            && self.need == ElementNeed::Named
            && self.has_elements(key)?
        {
            return Err(self.fail(StoreError::lacking(key)));
        }
        Ok(())
    }

    fn has_elements(&self, key: &Key) -> Result<bool, StoreError> {
        Ok(match self.collections.get(key) {
            Some(open) => open.counts != [0; 5],
            None => self
                .with_rows(key, |rows| OwnerSummary::load(rows, key))?
                .flatten()
                .is_some_and(|it| it.has_elements()),
        })
    }
}
