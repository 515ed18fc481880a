//! The place to which a command writes: a file, a pipe, a device, or standard output for `-`.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use crate::storage::sync_parent;
use crate::text::is_standard_stream;

/// The name of standard output in messages.
pub(super) const STANDARD_OUTPUT: &str = "standard output";
/// Maximum length of a chain of symbolic links, as in Linux.
const LINKS_MAX: usize = 40;

/// An open output.
pub(super) enum OutputFile {
    /// It takes the bytes as they come.
    Stream(File),
    /// A new file, which takes the place of `target` once it is complete and durable.
    Replacement { part: NamedTempFile, target: PathBuf },
}

impl OutputFile {
    /// Opens the place that a path leads to. Symbolic links stay as they are.
    pub(super) fn create(path: &Path) -> io::Result<OutputFile> {
        if is_standard_stream(path) || path == Path::new("/dev/stdout") {
            return Ok(OutputFile::Stream(io::stdout().as_fd().try_clone_to_owned()?.into()));
        }
        let mut target = std::path::absolute(path)?;
        for _ in 0..LINKS_MAX {
            let folder = target.parent().unwrap_or(&target).canonicalize()?;
            // These names stand for open descriptors, whose owners would not see a new file.
            let is_descriptor = folder.starts_with("/proc") || folder == Path::new("/dev/fd");
            match target.symlink_metadata() {
                Ok(found) if found.is_symlink() && !is_descriptor => {
                    target = folder.join(target.read_link()?)
                }
                Ok(found) if is_descriptor || !found.is_file() => {
                    return File::options()
                        .write(true)
                        .append(is_descriptor)
                        .open(target)
                        .map(OutputFile::Stream);
                }
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => return Ok(OutputFile::Replacement { part: NamedTempFile::new_in(folder)?, target }),
            }
        }
        Err(rustix::io::Errno::LOOP.into())
    }

    pub(super) fn file(&mut self) -> &mut File {
        match self {
            OutputFile::Stream(file) => file,
            OutputFile::Replacement { part, .. } => part.as_file_mut(),
        }
    }

    pub(super) fn is_terminal(&self) -> bool {
        matches!(self, OutputFile::Stream(file) if file.is_terminal())
    }

    /// Ends an output that lacks data. It replaces no file at its path, but then gets the ending `.partial`. Returns its path.
    pub(super) fn finish_partial(mut self) -> io::Result<Option<PathBuf>> {
        let OutputFile::Replacement { target, .. } = &mut self else { return Ok(None) };
        if target.exists() {
            target.as_mut_os_string().push(".partial");
        }
        let path = target.clone();
        self.finish().map(|()| Some(path))
    }

    /// Ends a complete output. Without this call, an existing file stays as it was.
    pub(super) fn finish(self) -> io::Result<()> {
        let OutputFile::Replacement { part, target } = self else { return Ok(()) };
        part.as_file().sync_all()?;
        part.persist(&target)?;
        sync_parent(&target)
    }
}
