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
use node::failure;
pub use restore::RestoreArguments;

/// The arguments of `reknit backup`.
#[derive(Args)]
pub struct BackupArguments {
    /// File to write; replaced only after a complete backup. `-` is standard output
    file: PathBuf,
    /// Save the keys of all reachable members, and name the others
    #[arg(long)]
    cluster: bool,
    /// With --cluster: leave out keys that no reachable node holds, instead of failing
    #[arg(long = "partial", requires = "cluster")]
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
        match &mut output {
            output if !self.cluster => {
                if let Some(gap) = node::save(client, output.file(), &self.file)? {
                    warn(&format!("warning: {gap}; `reknit backup --cluster` saves all keys"));
                }
            }
            // A pipe could not take back the part of a node that fails.
            OutputFile::Stream(stream) => {
                let folder = std::env::temp_dir();
                let mut copy = tempfile::tempfile().map_err(|error| failure(&folder, error.into()))?;
                self.save_cluster(client, &mut copy, &folder)?;
                copy.rewind().and_then(|()| io::copy(&mut copy, stream)).map_err(failed)?;
            }
            output => self.save_cluster(client, output.file(), &self.file)?,
        }
        output.finish().map_err(failed)
    }

    fn save_cluster(&self, client: &HttpClient, file: &mut File, name: &Path) -> Result<(), CliFailure> {
        let Some(gap) = cluster::save(client, file, name)? else { return Ok(()) };
        if self.may_be_partial {
            warn(&format!("warning: {gap}"));
            return Ok(());
        }
        let outcome = "nothing was saved; `reknit partitions` shows why, and --partial saves the other keys";
        Err(CliFailure::Stopped(Box::new(ClientError::Unreachable(gap).into()), outcome.into()))
    }
}
