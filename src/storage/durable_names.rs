//! Makes the names of files durable. A sync of a file covers its content, but not its entry in the directory.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Makes the names in a directory durable.
pub(super) fn sync_directory(directory: &Path) -> io::Result<()> {
    // Other systems cannot sync a directory and do not need it.
    if cfg!(unix) { File::open(directory)?.sync_all() } else { Ok(()) }
}

/// Makes the name of a file durable, and the names of all directories above it. They may be new, too.
///
/// It skips directories that this user cannot read, and file systems that have no syncs.
pub(crate) fn sync_parent(path: &Path) -> io::Result<()> {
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
