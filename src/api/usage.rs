//! The resources that this process uses: keys, disk and memory.

use std::path::Path;
use std::sync::Arc;

use super::problem::Problem;
use super::state::ApiState;
use crate::driver::tokio_world::resident_bytes;

/// The resources of a node. A value is `None` if it cannot be read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    /// Number of keys with a value. Expired values count until they are removed.
    pub keys: Option<u64>,
    /// Size of the data directory in bytes.
    pub disk_bytes: Option<u64>,
    /// Resident memory in bytes.
    pub memory_bytes: Option<u64>,
}

impl ApiState {
    /// The resources that the process uses.
    ///
    /// # Errors
    /// A thread panicked.
    pub async fn usage(self: &Arc<ApiState>) -> Result<Usage, Problem> {
        self.blocking(|state| Ok(Usage::read(state))).await
    }
}

impl Usage {
    /// Reads the present values. Does short blocking reads.
    pub fn read(state: &ApiState) -> Usage {
        Usage {
            keys: state.store.key_count().ok(),
            disk_bytes: directory_bytes(&state.app.spool_dir),
            memory_bytes: resident_bytes(),
        }
    }
}

fn directory_bytes(path: &Path) -> Option<u64> {
    let files = std::fs::read_dir(path).ok()?.filter_map(|entry| entry.ok()?.metadata().ok());
    Some(files.filter(|metadata| metadata.is_file()).map(|metadata| metadata.len()).sum())
}
