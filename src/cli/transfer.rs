//! `reknit export` and `reknit backup`: streams of any length to files.

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::Path;

use super::failure::CliFailure;
use super::progress::ProgressLine;
use super::show::print;
use crate::client::{ClientError, HttpClient};
use crate::storage::sync_parent;

/// Bytes copied at a time.
const PART_BYTES: usize = 64 << 10;

/// Saves a response to a file, or writes it to standard output. An existing file is replaced only after the
/// whole response is durable.
pub fn save(
    client: &HttpClient,
    path: &str,
    parameters: &[(&str, Vec<u8>)],
    file: Option<&Path>,
) -> Result<(), CliFailure> {
    let mut answer = client.open(path, parameters)?;
    if file.is_none() && io::stdout().is_terminal() {
        let mut lines = BufReader::new(answer).split(b'\n');
        return lines.try_for_each(|line| print(&[&line.map_err(cut_off)?[..], b"\n"].concat()));
    }
    let Some(file) = file else { return copy(&mut answer, &mut io::stdout().lock(), "standard output") };
    replace_file(file, |part| copy(&mut ProgressLine::new(answer), part, &file.display().to_string()))
}

/// Lets `write` fill a new file, and gives it its name once it is durable.
pub fn replace_file(
    file: &Path,
    write: impl FnOnce(&mut File) -> Result<(), CliFailure>,
) -> Result<(), CliFailure> {
    let failed = |error| CliFailure::Io(file.display().to_string(), error);
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut part = tempfile::NamedTempFile::new_in(folder).map_err(failed)?;
    write(part.as_file_mut())?;
    part.as_file().sync_all().map_err(failed)?;
    part.persist(file).map_err(|error| failed(error.error))?;
    sync_parent(file).map_err(failed)
}

/// Copies a response to the file with this name.
pub fn copy(from: &mut dyn Read, to: &mut dyn Write, name: &str) -> Result<(), CliFailure> {
    let mut part = vec![0; PART_BYTES];
    loop {
        let bytes = from.read(&mut part).map_err(cut_off)?;
        if bytes == 0 {
            return to.flush().map_err(|error| CliFailure::Io(name.to_owned(), error));
        }
        to.write_all(&part[..bytes]).map_err(|error| CliFailure::Io(name.to_owned(), error))?;
    }
}

fn cut_off(error: io::Error) -> ClientError {
    ClientError::Unreachable(format!("the response was cut off: {error}"))
}
