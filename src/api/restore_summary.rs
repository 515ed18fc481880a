//! The result of a restore, to which both strings and collections add.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::problem::Problem;
use crate::model::Key;
use crate::store::StoreError;

/// The result of a restore, in numbers of keys.
#[derive(JsonSchema, Debug, Default, Serialize, Deserialize)]
#[schemars(rename = "Restored")]
pub(crate) struct RestoreSummary {
    /// Keys that were written.
    pub restored: u64,
    /// Keys that were left alone, because they have a value now.
    pub kept: u64,
    /// Keys whose value has expired.
    pub expired: u64,
}

impl RestoreSummary {
    /// Counts a key by the result of its write.
    pub(super) fn count(&mut self, key: &Key, written: Result<(), StoreError>) -> Result<(), Problem> {
        match written {
            Ok(()) => self.restored += 1,
            Err(error) if error.is_condition_failed() => self.kept += 1,
            Err(error) => {
                let detail = format!("{key}: {error}");
                return Err(Problem::new(Problem::from(error).code(), detail));
            }
        }
        Ok(())
    }
}
