//! Opens the files that people name, which may be pipes or `-`.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;

/// Maximum number of pipes whose bytes are kept. A node reads at most six files.
const KEPT_MAX: usize = 16;

/// The bytes of the pipes that were read. A reload would find such a pipe empty, or wait for it without end.
static KEPT: boxcar::Vec<(PipeName, Vec<u8>)> = boxcar::Vec::new();

#[derive(Clone, Copy, PartialEq, Eq)]
enum PipeName {
    StandardInput,
    Inode { device: u64, number: u64 },
}

/// Whether a path is `-`. A file of that name is `./-`.
pub(crate) fn is_standard_stream(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// Opens a file, or standard input for `-`. Fails for a pipe that [`read`] has emptied.
pub(crate) fn open(path: &Path) -> io::Result<File> {
    if pipe_name(path).and_then(kept).is_some() {
        return Err(io::Error::other("another argument has read this input already"));
    }
    match is_standard_stream(path) {
        true => Ok(io::stdin().as_fd().try_clone_to_owned()?.into()),
        false => File::open(path),
    }
}

/// The first bytes of a file. A pipe gives the same ones at each call.
pub(super) fn read(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let (pipe, mut bytes) = (pipe_name(path), Vec::new());
    if let Some(bytes) = pipe.and_then(kept) {
        return Ok(bytes.to_vec());
    }
    open(path)?.take(bytes_max).read_to_end(&mut bytes)?;
    if let Some(pipe) = pipe.filter(|_| KEPT.count() < KEPT_MAX) {
        KEPT.push((pipe, bytes.clone()));
    }
    Ok(bytes)
}

fn pipe_name(path: &Path) -> Option<PipeName> {
    if is_standard_stream(path) || path == Path::new("/dev/stdin") {
        return Some(PipeName::StandardInput);
    }
    let file = path.metadata().ok().filter(|file| file.file_type().is_fifo())?;
    Some(PipeName::Inode { device: file.dev(), number: file.ino() })
}

fn kept(pipe: PipeName) -> Option<&'static [u8]> {
    KEPT.iter().find(|(_, (name, _))| *name == pipe).map(|(_, (_, bytes))| &bytes[..])
}
