//! Decides whether a node repairs its damaged store, and does so.
#![allow(clippy::disallowed_methods, reason = "the log is for an operator who waits in real time")]

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::Notify;

use crate::config::Config;
use crate::model::{MemberState, Request};
use crate::storage::StorageError;
use crate::storage::engine::{Engine, ExaminedStore};
use crate::storage::gaps::Harm;
use crate::storage::mending::MendedStore;
use crate::store::Store;

/// Maximum number of repairs in a row. A disk that needs more would only lose more.
const REPAIRS_MAX: u32 = 3;
/// Minimum interval between two lines about the progress.
const LOG_INTERVAL: Duration = Duration::from_secs(2);
/// Time between two looks for the damaged file of a repair, while there is one.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
struct RepairFacts {
    harm: Harm,
    harm_to_partitions: Harm,
    /// Whether it knows another member or a seed node.
    has_peers: bool,
    /// Whether a placement rule has one replica.
    has_only_copies: bool,
    lacks_files: bool,
    is_of_earlier_format: bool,
    is_replaceable: bool,
    recent_repairs: u32,
}

/// The reason to leave the decision to the operator. A node must not give up data for which a backup is the only other source.
fn refusal(facts: RepairFacts) -> Option<&'static str> {
    Some(if facts.lacks_files {
        "a file is missing or was cut, so put the files back if you have them"
    } else if facts.is_of_earlier_format {
        "the file has format 1 or 2"
    } else if !facts.is_replaceable {
        "a repair would replace the symbolic link to the file"
    } else if facts.recent_repairs >= REPAIRS_MAX {
        "the node has repaired this disk three times in a row, so replace the disk"
    } else if !facts.has_peers && facts.harm != Harm::None {
        "this node knows no other member that could have the lost rows"
    } else if facts.has_only_copies && facts.harm_to_partitions == Harm::UnknownKeys {
        // Named keys give errors. The others would count as absent.
        "the lost rows may belong to a partition with only one replica"
    } else {
        return None;
    })
}

/// Runs `open`. If that meets damage, repairs the store and runs it again.
pub(super) fn open_repairing<T>(
    config: &Config,
    open: impl Fn() -> Result<T, StorageError>,
) -> Result<T, StorageError> {
    if Engine::is_suspect(&config.data_dir) {
        repair(config)?;
    }
    match open() {
        Err(StorageError::Damaged(reason)) => match repair(config) {
            Ok(true) => open(),
            Err(refusal) if !has_remedy(&reason) => Err(refusal),
            Ok(false) | Err(_) => Err(with_remedy(&config.data_dir, reason)),
        },
        opened => opened,
    }
}

/// Repairs a store in which a run has met damage. If the process ends before that, its next start does.
pub(super) fn repair_after_run(config: &Config) -> Result<(), StorageError> {
    // A full disk may have no room for the note.
    let _ = Engine::set_suspect(&config.data_dir, true);
    repair(config).map(drop)
}

/// Tells the node of its repairs, as long as the damaged file of the last one is there. `opened` announces each opening of the store.
pub(super) async fn report_repairs(store: Store, data_dir: PathBuf, opened: Arc<Notify>) {
    let look = async || {
        let data_dir = data_dir.clone();
        let found = tokio::task::spawn_blocking(move || Engine::set_aside(&data_dir)).await.ok().flatten();
        found.map_or(0, |file| u8::try_from(file.number).unwrap_or(u8::MAX))
    };
    loop {
        opened.notified().await;
        let mut count = look().await;
        let mut is_news = count > 0;
        while is_news {
            let is_told = store.ask(Request::SetRepairs { count }, Duration::ZERO).await.is_ok();
            is_news = count > 0 || !is_told;
            tokio::time::sleep(LOOK_INTERVAL).await;
            count = look().await;
        }
    }
}

/// Looks for damage as a start would not. Returns a warning if the node would repair it.
///
/// # Errors
/// The node would stop when it meets the damage.
pub(super) fn foresee(config: &Config) -> Result<Option<String>, StorageError> {
    let examined = Engine::examine(&config.data_dir, &mut |_| {})?;
    let Some(faults) = describe(&config.data_dir, &examined) else { return Ok(None) };
    match refusal(facts_of(config, &examined)) {
        Some(reason) => Err(refused(&config.data_dir, &faults, reason)),
        None => Ok(Some(format!("the data is damaged: {faults}; the node will repair it"))),
    }
}

/// Like [`foresee`], for a store that does not open for this `reason`.
pub(super) fn explain(config: &Config, reason: String) -> Result<Option<String>, StorageError> {
    match foresee(config) {
        Ok(Some(warning)) => Ok(Some(warning)),
        Err(refusal) if !has_remedy(&reason) => Err(refusal),
        Ok(None) | Err(_) => Err(with_remedy(&config.data_dir, reason)),
    }
}

/// Returns whether there was damage.
fn repair(config: &Config) -> Result<bool, StorageError> {
    let data_dir = &config.data_dir;
    let examined = Engine::examine(data_dir, &mut log_progress("looking for damage"))?;
    let faults = describe(data_dir, &examined);
    if let Some(faults) = &faults {
        mend(config, &examined, faults)?;
    }
    // Mostly, there is no such note.
    let _ = Engine::set_suspect(data_dir, false);
    Ok(faults.is_some())
}

fn mend(config: &Config, examined: &ExaminedStore, faults: &str) -> Result<(), StorageError> {
    let data_dir = &config.data_dir;
    let facts = facts_of(config, examined);
    let check = |facts| refusal(facts).map_or(Ok(()), |reason| Err(refused(data_dir, faults, reason)));
    check(facts)?;
    tracing::warn!(event = "store-damaged", "{faults}; repairing the store");
    if Engine::correct_pages(data_dir, examined)? {
        log_result(data_dir, "wrote the corrected pages back, and nothing is lost");
        return Ok(());
    }
    let accept = |mended: &MendedStore| {
        check(RepairFacts { harm: mended.harm, harm_to_partitions: mended.harm_to_partitions, ..facts })
    };
    let repaired =
        Engine::repair(data_dir, config.memory, &mut log_progress("saving the sound rows"), accept);
    let mended = repaired.map_err(|error| match error {
        // The node would wait for room, and read all data again for each attempt.
        StorageError::Full(_) => {
            refused(data_dir, faults, "a repair needs room for a second copy of the data")
        }
        error => error,
    })?;
    log_result(data_dir, &saved_text(&mended));
    Ok(())
}

fn facts_of(config: &Config, examined: &ExaminedStore) -> RepairFacts {
    let mut others = examined.members.iter().filter(|member| member.id != config.node_id);
    let damage = &examined.damage;
    RepairFacts {
        harm: damage.gaps.harm(),
        harm_to_partitions: damage.gaps.harm_to_partitions(),
        has_peers: config.has_seeds() || others.any(|member| member.state <= MemberState::Down),
        has_only_copies: config.placement.rules().iter().any(|rule| rule.replicas == Some(1)),
        lacks_files: damage.lacks_files,
        is_of_earlier_format: damage.is_of_earlier_format,
        is_replaceable: examined.is_replaceable,
        recent_repairs: examined.recent_repairs,
    }
}

/// The first fault with the path of its file, if there is one.
fn describe(data_dir: &Path, examined: &ExaminedStore) -> Option<String> {
    let first = data_dir.join(examined.damage.faults.first()?).display().to_string();
    Some(match examined.damage.fault_count - 1 {
        0 => first,
        more => format!("{first} (and {more} more)"),
    })
}

fn refused(data_dir: &Path, faults: &str, reason: &str) -> StorageError {
    StorageError::Damaged(format!("{faults}; {reason}; {}", way_out(data_dir)))
}

/// Whether an error of the engine tells that a file is missing or belongs elsewhere, and what to do then.
fn has_remedy(reason: &str) -> bool {
    reason.contains("put the files back")
}

fn with_remedy(data_dir: &Path, reason: String) -> StorageError {
    StorageError::Damaged(if has_remedy(&reason) {
        reason
    } else {
        format!("{reason}; {}", way_out(data_dir))
    })
}

fn way_out(data_dir: &Path) -> String {
    let folder = data_dir.display();
    format!("restore a backup, or save all that is sound with `reknit check {folder} --salvage NEW_DIR`")
}

fn saved_text(mended: &MendedStore) -> String {
    let rest = match mended.harm {
        Harm::None => "nothing is lost".to_owned(),
        Harm::NamedKeys => format!("fetching {} lost ones from the other members", mended.lost),
        Harm::UnknownKeys => "comparing all of them with another member".to_owned(),
    };
    format!("saved {} records in a new file, and {rest}", mended.records)
}

fn log_result(data_dir: &Path, result: &str) {
    let aside = Engine::set_aside(data_dir).map(|file| format!(", and delete {}", file.path.display()));
    tracing::warn!(event = "store-repaired", "{result}; check the disk{}", aside.unwrap_or_default());
}

fn log_progress(work: &'static str) -> impl FnMut(u64) {
    let mut logged = Instant::now();
    move |bytes| {
        if logged.elapsed() >= LOG_INTERVAL {
            logged = Instant::now();
            tracing::info!(event = "repairing", bytes, "{work}");
        }
    }
}

#[cfg(test)]
#[path = "repair_tests.rs"]
mod tests;
