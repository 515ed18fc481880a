//! Tries the start of a node on its stored data, and changes nothing.

use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::node_loop::rng;
use crate::config::Config;
use crate::driver::Clock;
use crate::driver::tokio_world::{ClusterCredentials, ClusterIdentity, SystemClock};
use crate::model::Placement;
use crate::node::policy_check::PolicyCheck;
use crate::node::{Node, Settings};
use crate::partitioned::PartitionedNode;
use crate::storage::backup::{self, BackupError, BackupReader, Rewind};
use crate::storage::engine::Engine;
use crate::storage::format1::converted_state;
use crate::storage::rows::LooseVersion;
use crate::storage::{StorageError, split};

/// Maximum number of attempts to read the files of a running node between its writes.
const ATTEMPTS_MAX: usize = 3;

/// A backup that a node is to restore.
pub(crate) struct NamedBackup<'a> {
    pub path: &'a Path,
    pub bytes: &'a mut dyn Rewind,
}

/// Checks that a node could open its `data_dir`, or restore `backup` into it. Returns a warning if a running node kept the
/// check from reading the data.
///
/// # Errors
/// The start would fail. The text begins with the setting or flag that it concerns.
pub(crate) fn check_data(config: &Config, backup: Option<NamedBackup<'_>>) -> Result<Option<String>, String> {
    let failed = |error: &dyn std::error::Error| format!("data_dir: {error}");
    let data_dir = &config.data_dir;
    let mut cluster = ClusterCredentials::new(rng(), true);
    let has_identity = ClusterIdentity::is_stored_in(data_dir);
    if has_identity {
        cluster = ClusterIdentity::open(data_dir, cluster).map_err(|error| failed(&error))?.get();
    }
    if let Some(NamedBackup { path, bytes }) = backup {
        let checked = check_backup(config, bytes).map(|()| None);
        return checked
            .map_err(|error| format!("--restore: {} into {}: {error}", path.display(), data_dir.display()));
    }
    if has_identity {
        Engine::check_exists(data_dir).map_err(|error| failed(&error))?;
    }
    for _ in 0..ATTEMPTS_MAX {
        let before = last_changes(data_dir);
        match check_store(config, &cluster) {
            Ok(_) if last_changes(data_dir) != before => return Ok(None),
            Ok(warning) => return Ok(warning),
            Err(StorageError::Damaged(_) | StorageError::Disk(_)) if last_changes(data_dir) != before => {}
            Err(error) => return Err(failed(&error)),
        }
    }
    Ok(Some(format!("the data in {} is not checked, because a node keeps writing to it", data_dir.display())))
}

/// Returns a warning if the store is damaged, and the node would repair it.
fn check_store(config: &Config, cluster: &ClusterCredentials) -> Result<Option<String>, StorageError> {
    match open_unchanged(config, cluster) {
        Ok(()) if Engine::is_vacant(&config.data_dir) => Ok(None),
        Ok(()) => super::repair::foresee(config),
        Err(StorageError::Damaged(reason)) => super::repair::explain(config, reason),
        Err(error) => Err(error),
    }
}

/// Checks that `data_dir` is empty, and that a node could start on the backup. A restore calls it first, because a refused start
/// would leave the directory full.
pub(crate) fn check_backup(config: &Config, bytes: &mut dyn Rewind) -> Result<(), BackupError> {
    if !Engine::is_vacant(&config.data_dir) {
        return Err(BackupError::NotEmpty);
    }
    let content = backup::inspect(&mut BufReader::new(&mut *bytes))?;
    let coverage = content.coverage()?;
    has_new_rules(config, coverage.placement())?;
    let check = PolicyCheck { policies: &config.policies, stored: content.policies()? };
    // The conversion checks the policies of format 1.
    if content.is_format_1 || check.is_needless() {
        return Ok(());
    }
    bytes.start_again()?;
    let mut reader = BackupReader::open(BufReader::new(bytes))?;
    while let Some(mut row) = reader.next_row()? {
        let value = std::mem::take(&mut row.value);
        let (partition, Some(table), place) = row.place() else { continue };
        let found =
            LooseVersion::in_row(table, place, value.into()).filter(|_| coverage.is_current(partition));
        if let Some(refusal) = found.and_then(|found| check.refusal(&found)) {
            return Err(refusal.into());
        }
    }
    Ok(())
}

/// Whether the configuration has other placement rules than the data. Fails if the data cannot move to them.
fn has_new_rules(config: &Config, stored: &Placement) -> Result<bool, StorageError> {
    if stored.digest() == config.placement.digest() {
        return Ok(false);
    }
    config.placement.check_refines(stored).map(|()| true).map_err(StorageError::Rules)
}

/// Opens the node on a store whose changes stay in memory.
fn open_unchanged(config: &Config, cluster: &ClusterCredentials) -> Result<(), StorageError> {
    let Some(engine) = Engine::inspect(&config.data_dir, &config.policies)? else { return Ok(()) };
    config.check_may_start_on(&engine)?;
    converted_state(&engine)?;
    let has_new_rules = has_new_rules(config, &split::stored_rules(&engine)?)?;
    let settings = Settings { cluster_secret: cluster.key.to_vec(), ..config.settings() };
    let now = SystemClock::start().now();
    // New rules would move more rows than fit into memory, so the partitions stay closed then.
    match config.placement_settings().filter(|_| !has_new_rules) {
        Some(own) => PartitionedNode::open(engine, settings, own, rng(), now).map(drop),
        None => Node::open(engine, settings, rng(), now).map(drop),
    }
}

/// The files of a directory, each with the time of its last change.
fn last_changes(directory: &Path) -> Vec<(PathBuf, Option<SystemTime>)> {
    let paths = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|file| file.path());
    paths.map(|path| (path.clone(), path.metadata().and_then(|file| file.modified()).ok())).collect()
}

#[cfg(test)]
#[path = "data_check_tests.rs"]
mod tests;
