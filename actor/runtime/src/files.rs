//! Creates files and folders that are private, and whole after any crash.
//!
//! A sync of a file covers its content, but not its entry in the directory.

use std::fs::{DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
use std::path::Path;

/// Locks a directory by a file in it, until the result is dropped. A new directory is hidden from the other users of the host.
pub fn lock_directory(directory: &Path, lock: &str) -> Result<File, TryLockError> {
    let open = || {
        directory.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(directory)?;
        private().create(true).open(directory.join(lock))
    };
    let file = open().map_err(TryLockError::Error)?;
    file.try_lock().map(|()| file)
}

/// Writes a private file under a temporary name, and renames it once it is durable. No other writer may run meanwhile.
pub fn create_whole<E: From<io::Error>>(
    path: &Path,
    write: impl FnOnce(File) -> Result<(), E>,
) -> Result<(), E> {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".new");
    let file = private().create(true).truncate(true).open(&temporary)?;
    write(file.try_clone()?)?;
    file.sync_all()?;
    std::fs::rename(temporary, path)?;
    Ok(sync_parent(path)?)
}

fn private() -> OpenOptions {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.read(true).write(true);
    options
}

/// Makes the names in a directory durable.
pub fn sync_directory(directory: &Path) -> io::Result<()> {
    // Other systems cannot sync a directory and do not need it.
    if cfg!(unix) { File::open(directory)?.sync_all() } else { Ok(()) }
}

/// Makes the name of a file durable, and the names of all directories above it. They may be new, too.
///
/// It skips directories that this user cannot read, and file systems that have no syncs.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let parent = path.parent().unwrap_or(&path).canonicalize()?;
    parent.ancestors().map(sync_directory).try_for_each(|synced| {
        match synced.as_ref().map_err(io::Error::kind) {
            Err(ErrorKind::PermissionDenied | ErrorKind::InvalidInput | ErrorKind::ReadOnlyFilesystem) => {
                Ok(())
            }
            _ => synced,
        }
    })
}
