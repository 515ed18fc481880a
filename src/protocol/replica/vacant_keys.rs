//! A range of keys that is known to have no record.

use crate::model::Key;
use crate::storage::{Read, StorageError, rows};

/// It excludes both its ends.
#[derive(Debug)]
pub(super) struct VacantKeys {
    after: Key,
    /// `None` stands for the end of all keys.
    before: Option<Key>,
}

impl VacantKeys {
    /// The range from a key to the next stored one.
    pub fn find(store: &impl Read, after: &Key) -> Result<VacantKeys, StorageError> {
        Ok(VacantKeys { after: after.clone(), before: rows::next_key(store, after)? })
    }

    pub fn contains(&self, key: &Key) -> bool {
        self.after < *key && self.before.as_ref().is_none_or(|before| key < before)
    }

    /// Whether no later key has a record.
    pub fn is_last(&self) -> bool {
        self.before.is_none()
    }

    /// The keys up to this one have got their records.
    pub fn begin_after(&mut self, key: &Key) {
        self.after = key.clone();
    }

    /// A key gets a record.
    pub fn exclude(&mut self, key: &Key) {
        if self.contains(key) {
            self.before = Some(key.clone());
        }
    }
}
