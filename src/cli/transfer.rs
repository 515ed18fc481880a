//! `reknit export` and `reknit backup`: streams of any length to files.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;

use super::failure::CliFailure;
use super::output::{OutputFile, STANDARD_OUTPUT};
use super::progress::ProgressLine;
use crate::client::{ClientError, HttpClient};
use crate::text::{is_standard_stream, printable};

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
    let file = file.filter(|file| !is_standard_stream(file));
    let name = file.map_or(STANDARD_OUTPUT.to_owned(), |file| file.display().to_string());
    let failed = |error| CliFailure::Io(name.clone(), error);
    let mut output = OutputFile::create(file.unwrap_or("-".as_ref())).map_err(failed)?;
    let mut answer = client.open(path, parameters)?;
    if output.is_terminal() {
        let mut lines = BufReader::new(answer).split(b'\n');
        return lines.try_for_each(|line| {
            writeln!(output.file(), "{}", printable(line.map_err(cut_off)?)).map_err(failed)
        });
    }
    if file.is_some() {
        answer = Box::new(ProgressLine::new(answer));
    }
    copy(&mut answer, output.file(), &name)?;
    output.finish().map_err(failed)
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

pub(super) fn cut_off(error: io::Error) -> ClientError {
    ClientError::Unreachable(format!("the response was cut off: {error}"))
}
