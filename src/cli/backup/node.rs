//! Copies the backup of one node, and checks it on the way.

use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::path::Path;

use crate::cli::failure::CliFailure;
use crate::cli::progress::ProgressLine;
use crate::cli::transfer::{copy, cut_off};
use crate::client::{ClientError, HttpClient};
use crate::storage::StorageError;
use crate::storage::backup::{self, BackupError};

/// The data that a backup lacks, as sentences.
#[derive(Default)]
pub(super) struct BackupLacks {
    /// Keys that it does not cover.
    pub gap: Option<String>,
    /// Corrupt records, and members whose writes it could not get.
    pub writes: Vec<String>,
}

/// Writes the backup of a node to the file with this name. Returns what it lacks.
pub(super) fn save(client: &HttpClient, file: &mut File, name: &Path) -> Result<BackupLacks, CliFailure> {
    let answer = match client.open("/backup", &[("stream", b"true".to_vec())]) {
        // Nodes of earlier releases do not know the parameter.
        Err(ClientError::Refused(problem)) if problem.status == 400 => client.open("/backup", &[]),
        answer => answer,
    };
    let mut tee = Tee { from: ProgressLine::new(answer?), to: file, name, failure: None };
    let lacks =
        lacks_of(&mut tee).map_err(|error| tee.failure.take().unwrap_or_else(|| failure(name, error)))?;
    // The check stops early at a later format.
    copy(&mut tee.from, tee.to, &name.display().to_string())?;
    Ok(lacks)
}

/// Checks a new backup.
pub(super) fn lacks_of(bytes: &mut dyn Read) -> Result<BackupLacks, BackupError> {
    match backup::inspect(&mut BufReader::with_capacity(64 << 10, bytes)) {
        // The node runs a later release than this program.
        Err(BackupError::Storage(StorageError::Format(_))) => Ok(BackupLacks::default()),
        content => {
            let content = content?;
            let writes = Vec::from_iter(content.damage());
            Ok(BackupLacks { gap: content.coverage()?.gap(b""), writes })
        }
    }
}

/// A reader that also writes its bytes to a file.
struct Tee<'a, R> {
    from: R,
    to: &'a mut File,
    name: &'a Path,
    /// The cause of a failed read: the node or the file.
    failure: Option<CliFailure>,
}

impl<R: Read> Read for Tee<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.failure = Some(match self.from.read(buffer) {
            Ok(count) => match self.to.write_all(&buffer[..count]) {
                Ok(()) => return Ok(count),
                Err(error) => failure(self.name, error.into()),
            },
            Err(error) => cut_off(error).into(),
        });
        Err(io::ErrorKind::Other.into())
    }
}

pub(super) fn failure(file: &Path, error: BackupError) -> CliFailure {
    let error = match error {
        BackupError::Io(error) => error,
        other => std::io::Error::other(other),
    };
    CliFailure::Io(file.display().to_string(), error)
}
