//! `reknit check`: verifies the files of a stopped node or a backup, and saves what is sound.

use std::fs::DirEntry;
use std::io::{self, BufReader};
use std::ops::Bound;
use std::path::{Path, PathBuf};

use clap::Args;
use itertools::Itertools;

use super::failure::CliFailure;
use super::keys::to_text;
use super::progress::{ByteProgress, ProgressLine};
use super::show::{print, size_text};
use crate::driver::tokio_world::ClusterIdentity;
use crate::model::{Key, PartitionId, Policies};
use crate::storage::backup::BackupError;
use crate::storage::engine::{Engine, LOG_FILES, STORE_FILE, StoreDamage};
use crate::storage::gaps::{GapLayer, Harm, RowGap};
use crate::storage::partition::{PartitionReader, dropped, stored_partitions};
use crate::storage::rows::is_shelf_sound;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{Read, StorageError, Table, backup};

/// Maximum number of keys or ranges that are named.
const NAMED_MAX: usize = 1000;

#[derive(Args)]
pub struct CheckArguments {
    /// The data_dir of a stopped node, or the file of a backup
    #[arg(value_name = "DATA_DIR")]
    path: PathBuf,
    /// Save all that is sound as a new data_dir
    #[arg(long, value_name = "NEW_DIR")]
    salvage: Option<PathBuf>,
}

pub(super) fn run(arguments: &CheckArguments) -> Result<(), CliFailure> {
    let path = &arguments.path;
    if path.is_dir() {
        if Engine::is_vacant(path) {
            return Err(CliFailure::Argument(format!(
                "{} has no data; name the data_dir of a node",
                path.display()
            )));
        }
        let _stopped = Engine::hold_stopped(path)
            .map_err(|error| failed(path, &format!("{error}; stop the node first")))?;
        return match &arguments.salvage {
            Some(new_dir) => salvage(path, new_dir),
            None => check_directory(path),
        };
    }
    if path.file_name().is_some_and(|name| name == STORE_FILE || LOG_FILES.iter().any(|log| name == *log)) {
        return Err(CliFailure::Argument(format!(
            "{} is a part of a store; name its directory",
            path.display()
        )));
    }
    if arguments.salvage.is_some() {
        return Err(CliFailure::Argument("--salvage needs the directory of a node, not a backup".into()));
    }
    let file = crate::text::open(path).map_err(|error| CliFailure::Io(path.display().to_string(), error))?;
    let remedy = "use another backup, or run `reknit backup` again";
    let content = backup::inspect(&mut BufReader::new(ProgressLine::new(file)));
    let content = content.map_err(|error| match error {
        BackupError::Damaged(_) => failed(path, &format!("{error}; {remedy}")),
        error => failed(path, &error),
    })?;
    if let Some(damage) = content.damage() {
        return Err(failed(path, &damage));
    }
    if let Some(gap) = content.coverage().map_err(|error| failed(path, &error))?.gap(b"") {
        say(&format!("note: {gap}"))?;
    }
    let size = content.size;
    say(&format!("sound: a backup with {} rows in {}", size.rows, size_text(size.bytes)))
}

fn check_directory(data_dir: &Path) -> Result<(), CliFailure> {
    let damage = examine(data_dir)?;
    let mut is_sound = damage.fault_count == 0;
    if let Err(error) = ClusterIdentity::check_files(data_dir) {
        is_sound = false;
        say(&format!("damaged: {error}"))?;
    }
    let way_out = format!(
        "a member of a cluster repairs this when it meets it; otherwise, restore a backup, or run `reknit check {} --salvage NEW_DIR`",
        data_dir.display()
    );
    if !is_sound {
        return Err(failed(data_dir, &format!("the data is damaged; {way_out}")));
    }
    if damage.is_of_earlier_format {
        return say("sound: all pages of a store of format 1 or 2");
    }
    match name_corrupt_keys(data_dir)? {
        (records, 0) => say(&format!("sound: {records} records")),
        (_, corrupt) => {
            Err(failed(data_dir, &format!("corrupt records: {corrupt}; {}", remedy_for_records())))
        }
    }
}

fn salvage(data_dir: &Path, new_dir: &Path) -> Result<(), CliFailure> {
    check_target(data_dir, new_dir)?;
    let gaps = examine(data_dir)?.gaps;
    let mut progress = ByteProgress::default();
    let mended = Engine::salvage(data_dir, new_dir, &mut |bytes| progress.show(bytes));
    drop(progress);
    let mended = mended.map_err(|error| failed(new_dir, &error))?;
    if let Err(error) = ClusterIdentity::copy_files(data_dir, new_dir) {
        say(&format!(
            "lost: the identity of the cluster ({error}); start the node with `seed_nodes`, if it has peers"
        ))?;
    }
    let (_, corrupt) = name_corrupt_keys(new_dir)?;
    if corrupt > 0 {
        say(&format!("corrupt records, which will give errors: {corrupt}; {}", remedy_for_records()))?;
    }
    let outcome = match mended.harm {
        Harm::None if corrupt == 0 => "nothing is lost",
        Harm::None | Harm::NamedKeys => "all other keys are as they were",
        Harm::UnknownKeys if !gaps.concern_data() => {
            "the node has lost only its own state, and will compare its keys with its members"
        }
        Harm::UnknownKeys => {
            "without another member, keys may be absent, have older values, or be back after a delete"
        }
    };
    let folder = new_dir.display();
    say(&format!("saved {} records; {outcome}. Start the node with `--data-dir {folder}`", mended.records))
}

/// A salvage that has failed leaves its lock.
fn check_target(data_dir: &Path, new_dir: &Path) -> Result<(), CliFailure> {
    let is_content =
        |file: DirEntry| !["lost+found", "reknit.lock"].iter().any(|name| file.file_name() == *name);
    let whole = |path: &Path| path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_default();
    let fault = if new_dir.is_file() || new_dir.read_dir().is_ok_and(|files| files.flatten().any(is_content))
    {
        "is not an empty directory"
    } else if whole(new_dir).starts_with(whole(data_dir)) {
        "lies within the damaged directory"
    } else {
        return Ok(());
    };
    Err(CliFailure::Argument(format!("{} {fault}; name a new directory", new_dir.display())))
}

/// Verifies all pages, and prints the faults and what they have cost.
fn examine(data_dir: &Path) -> Result<StoreDamage, CliFailure> {
    let mut progress = ByteProgress::default();
    let examined = Engine::examine(data_dir, &mut |bytes| progress.show(bytes));
    drop(progress);
    let damage = examined.map_err(|error| failed(data_dir, &error))?.damage;
    for fault in &damage.faults {
        say(&format!("damaged: {}", data_dir.join(fault).display()))?;
    }
    if damage.fault_count > damage.faults.len() {
        say(&format!("damaged: {} more places", damage.fault_count - damage.faults.len()))?;
    }
    let ranges = damage.gaps.lost_records();
    for (replica, gap) in ranges.iter().take(NAMED_MAX) {
        say(&format!("lost: {}", range_text(*replica, gap)))?;
    }
    if ranges.len() > NAMED_MAX {
        say(&format!("lost: {} more ranges", ranges.len() - NAMED_MAX))?;
    }
    let lacks = |table| damage.gaps.rows.iter().any(|gap| gap.table == table);
    if lacks(Table::Versions) || lacks(Table::Bodies) {
        say("lost: some large values, siblings or edits; a salvage names their keys")?;
    }
    if damage.gaps.lacks_turns && damage.fault_count > 0 {
        say("lost: changes of any keys, most likely recent ones")?;
    }
    Ok(damage)
}

fn range_text(replica: PartitionId, gap: &RowGap) -> String {
    let what = if gap.layer == GapLayer::Run { "changes of keys" } else { "keys" };
    let after =
        gap.after.as_ref().map_or("from the first one".into(), |key| format!("after {}", to_text(key)));
    let before =
        gap.before.as_ref().map_or("to the last one".into(), |key| format!("and before {}", to_text(key)));
    let place =
        if replica == PartitionId::UNPLACED { String::new() } else { format!(" in partition {replica}") };
    format!("{what} {after} {before}{place}")
}

/// Reads each record. Returns the number of all, and of those that fail their checksum or are in quarantine.
fn name_corrupt_keys(data_dir: &Path) -> Result<(u64, u64), CliFailure> {
    let (mut records, mut corrupt, mut named) = (0, 0, Vec::<Key>::new());
    let mut read = || -> Result<(), StorageError> {
        let Some(store) = Engine::inspect(data_dir, &Policies::default())? else { return Ok(()) };
        let (mut replicas, dropped) = (stored_partitions(&store)?, dropped(&store)?);
        replicas.retain(|id| !dropped.contains(id));
        let (mut progress, mut bytes) = (ByteProgress::default(), 0);
        for id in replicas.into_iter().chain([PartitionId::UNPLACED]) {
            let replica = PartitionReader::new(&store as &dyn Read, id);
            let all = (Bound::Unbounded, Bound::Unbounded);
            for row in RecordWalk::new(&replica, all, false, RecordNeed::ALL, 16).listed() {
                let (key, record) = row?;
                records += 1;
                bytes += record.versions().iter().map(|version| version.size() as u64).sum::<u64>();
                progress.show(bytes);
                let is_sound =
                    record.is_sound() && (record.versions().len() < 2 || is_shelf_sound(&replica, &key)?);
                corrupt += u64::from(!is_sound);
                named.extend((!is_sound && named.len() < NAMED_MAX).then_some(key));
            }
        }
        Ok(())
    };
    read().map_err(|error| failed(data_dir, &error))?;
    let text = |key: &Key| match key.owner() {
        Some(owner) => format!("lost: elements of {}", to_text(owner.as_bytes())),
        None => format!("lost: {}", to_text(key.as_bytes())),
    };
    named.iter().map(text).dedup().try_for_each(|line| say(&line))?;
    Ok((records, corrupt))
}

fn remedy_for_records() -> &'static str {
    "the node fetches them from other members; without any, write them again, delete them, or use `reknit restore`"
}

fn say(line: &str) -> Result<(), CliFailure> {
    print(format!("{}\n", crate::text::printable(line)).as_bytes())
}

fn failed(path: &Path, reason: &impl ToString) -> CliFailure {
    CliFailure::Io(path.display().to_string(), io::Error::other(reason.to_string()))
}
