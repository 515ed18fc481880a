//! `reknit backup`: saves the disk of one node, or each partition of a cluster once.

mod cluster;
mod restore;

use std::fs::File;
use std::io::{BufReader, Seek};
use std::path::{Path, PathBuf};

use clap::Args;

use super::failure::CliFailure;
use super::progress::ProgressLine;
use super::show::warn;
use super::transfer::{copy, replace_file};
use crate::client::{ClientError, HttpClient};
use crate::storage::StorageError;
use crate::storage::backup::{self, BackupError};
pub use restore::RestoreArguments;

/// The arguments of `reknit backup`.
#[derive(Args)]
pub struct BackupArguments {
    /// File to write; replaced only after a complete backup
    file: PathBuf,
    /// Save all keys of the cluster: with placement rules, each partition from one of the nodes that hold it
    #[arg(long)]
    cluster: bool,
    /// With --cluster: leave out keys that no reachable node holds, instead of failing
    #[arg(long = "partial", requires = "cluster")]
    may_be_partial: bool,
}

impl BackupArguments {
    /// Writes the file, and says what it lacks.
    pub(super) fn run(&self, client: &HttpClient) -> Result<(), CliFailure> {
        replace_file(&self.file, |file| {
            if !self.cluster || !cluster::save(client, file, &self.file)? {
                save_node(client, file, &self.file)?;
            }
            match gap_in(file).map_err(|error| failure(&self.file, error))? {
                None => {}
                Some(gap) if !self.cluster => {
                    warn(&format!("warning: {gap}; `reknit backup --cluster` saves all keys"))
                }
                Some(gap) if self.may_be_partial => warn(&format!("warning: {gap}")),
                Some(gap) => {
                    let outcome = "nothing was saved; `reknit partitions` shows why, and --partial saves the other keys";
                    return Err(CliFailure::Stopped(
                        Box::new(ClientError::Unreachable(gap).into()),
                        outcome.into(),
                    ));
                }
            }
            Ok(())
        })
    }
}

fn save_node(client: &HttpClient, file: &mut File, name: &Path) -> Result<(), CliFailure> {
    let answer = match client.open("/backup", &[("stream", b"true".to_vec())]) {
        // Nodes of earlier releases do not know the parameter.
        Err(ClientError::Refused(problem)) if problem.status == 400 => client.open("/backup", &[]),
        answer => answer,
    };
    copy(&mut ProgressLine::new(answer?), file, &name.display().to_string())
}

/// Checks a new backup, and says what it lacks.
fn gap_in(file: &mut File) -> Result<Option<String>, BackupError> {
    file.rewind()?;
    match backup::inspect(&mut BufReader::new(file)) {
        // The node runs a later release than this program.
        Err(BackupError::Storage(StorageError::Format(_))) => Ok(None),
        content => Ok(content?.coverage()?.gap(b"")),
    }
}

fn failure(file: &Path, error: BackupError) -> CliFailure {
    let error = match error {
        BackupError::Io(error) => error,
        other => std::io::Error::other(other),
    };
    CliFailure::Io(file.display().to_string(), error)
}
