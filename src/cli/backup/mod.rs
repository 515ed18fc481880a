//! `reknit backup`: saves the disk of one node, or each partition of a cluster once.

mod cluster;
mod node;
mod restore;
mod sources;

use std::fs::File;
use std::io::{self, Seek};
use std::path::{Path, PathBuf};

use clap::Args;

use super::failure::CliFailure;
use super::output::OutputFile;
use super::show::warn;
use crate::client::{ClientError, HttpClient};
use node::{BackupLacks, failure};
pub use restore::RestoreArguments;

/// The arguments of `reknit backup`.
#[derive(Args)]
pub struct BackupArguments {
    /// File to write; replaced only after a complete backup, or with --partial. `-` is standard output
    file: PathBuf,
    /// Save the keys of all members
    #[arg(long)]
    cluster: bool,
    /// Succeed although the backup lacks some keys, or the writes of a member that cannot be reached
    #[arg(long = "partial")]
    may_be_partial: bool,
}

impl BackupArguments {
    /// Writes the file, and says what it lacks.
    pub(super) fn run(&self, client: &HttpClient) -> Result<(), CliFailure> {
        let failed = |error: io::Error| failure(&self.file, error.into());
        let mut output = OutputFile::create(&self.file).map_err(failed)?;
        if output.is_terminal() {
            return Err(CliFailure::Argument(
                "a backup is no text; name a file, or redirect the output".into(),
            ));
        }
        let lacks = match &mut output {
            output if !self.cluster => node::save(client, output.file(), &self.file)?,
            // A pipe could not take back the part of a node that fails.
            OutputFile::Stream(stream) => {
                let folder = std::env::temp_dir();
                let mut copy = tempfile::tempfile().map_err(|error| failure(&folder, error.into()))?;
                let lacks = self.save_cluster(client, &mut copy, &folder)?;
                copy.rewind().and_then(|()| io::copy(&mut copy, stream)).map_err(failed)?;
                lacks
            }
            output => self.save_cluster(client, output.file(), &self.file)?,
        };
        let remedy = if self.cluster { "" } else { "; `reknit backup --cluster` saves all keys" };
        let lacks = Vec::from_iter(lacks.gap.map(|gap| gap + remedy).into_iter().chain(lacks.writes));
        for lack in &lacks {
            warn(&format!("warning: {lack}"));
        }
        if lacks.is_empty() || self.may_be_partial {
            return output.finish().map_err(failed);
        }
        let path = output.finish_partial().map_err(failed)?;
        let place = path.map_or(String::new(), |path| format!(" in {}", path.display()));
        Err(CliFailure::Incomplete(format!("the backup{place} is incomplete; --partial allows that")))
    }

    fn save_cluster(
        &self,
        client: &HttpClient,
        file: &mut File,
        name: &Path,
    ) -> Result<BackupLacks, CliFailure> {
        match cluster::save(client, file, name)? {
            BackupLacks { gap: Some(gap), .. } if !self.may_be_partial => {
                let outcome =
                    "nothing was saved; `reknit partitions` shows why, and --partial saves the other keys";
                Err(CliFailure::Stopped(Box::new(ClientError::Unreachable(gap).into()), outcome.into()))
            }
            lacks => Ok(lacks),
        }
    }
}
