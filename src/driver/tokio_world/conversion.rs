//! Converts data of format 1 before a node starts, and logs the progress.
#![allow(clippy::disallowed_methods, reason = "the log is for an operator who waits in real time")]

use std::path::Path;
use std::time::{Duration, Instant};

use super::cluster_identity::ClusterIdentity;
use crate::model::Policies;
use crate::storage::engine::{ConversionProgress, Engine};
use crate::storage::format1::converted_state;
use crate::storage::{StorageError, rows};

/// Minimum interval between two lines about the progress.
const LOG_INTERVAL: Duration = Duration::from_secs(2);

/// Converts the store in `data_dir` if it has format 1.
///
/// Returns whether the node still has to agree with other members on the identity of their cluster. Format 1 has none.
///
/// # Errors
/// The store cannot be opened or converted. It is unchanged then.
pub(crate) fn convert(data_dir: &Path, policies: &Policies) -> Result<bool, StorageError> {
    if let Some(ConversionProgress { keys, corrupt, .. }) =
        Engine::convert(data_dir, policies, log_progress())?
    {
        let folder = data_dir.display();
        tracing::info!(event = "converted", keys, corrupt, "converted the data in {folder} from format 1");
    }
    if ClusterIdentity::is_stored_in(data_dir) {
        return Ok(false);
    }
    let store = Engine::open(data_dir)?;
    Ok(converted_state(&store)?.is_some() && !rows::members(&store)?.is_empty())
}

/// Returns a function that logs the progress of a conversion now and then.
pub(crate) fn log_progress() -> impl FnMut(ConversionProgress) {
    let mut logged = Instant::now();
    move |ConversionProgress { keys, .. }| {
        if logged.elapsed() >= LOG_INTERVAL {
            logged = Instant::now();
            tracing::info!(event = "converting", keys, "converting data of format 1");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::golden;

    #[test]
    fn a_converted_member_asks_for_the_identity_of_its_cluster_also_after_a_crash() {
        for (node, has_members) in
            [("format-1/pair/a", true), ("format-1/alone", false), ("format-2/alone", false)]
        {
            let folder = tempfile::tempdir().unwrap();
            golden::unpack(node, folder.path());

            for _ in 0..2 {
                assert_eq!(convert(folder.path(), &golden::policies()).unwrap(), has_members, "{node}");
            }
        }
    }
}
