//! A file that keeps space free on a copy-on-write file system.
//!
//! Such a file system needs new blocks to overwrite old ones, so the reserve of the write-ahead log is no use on a full
//! disk. The node deletes the ballast then, and has space for its own small writes. On btrfs, this is needed only for files
//! that were created without the attribute `C`. It does not help if a snapshot keeps the ballast.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::storage::sync_parent;

/// The file name in the data directory.
const FILE: &str = "reknit.ballast";
/// The size of the file.
const BALLAST_BYTES: u64 = 4 << 20;
/// The file is written only if the disk has this much free space. Without the file, less counts as full.
pub(super) const FREE_BYTES_MIN: u64 = 3 * BALLAST_BYTES;
/// The numbers by which `statfs` names btrfs, ZFS and bcachefs.
const COPY_ON_WRITE: [u32; 3] = [0x9123_683e, 0x2fc1_2fc1, 0xca45_1a4e];

/// The ballast of a data directory. Its file may be missing.
pub(crate) struct Ballast(PathBuf);

impl Ballast {
    /// Returns `None` if the file system of the directory needs no ballast.
    pub(crate) fn of(data_dir: &Path) -> Option<Ballast> {
        let kind = rustix::fs::statfs(data_dir).ok()?.f_type as u32;
        COPY_ON_WRITE.contains(&kind).then(|| Ballast(data_dir.join(FILE)))
    }

    /// Writes the file if it is missing and the disk has space for it. Returns whether it exists.
    pub(super) fn renew(&self, free_bytes: u64) -> bool {
        let exists = self.0.metadata().is_ok_and(|file| file.len() == BALLAST_BYTES);
        exists || free_bytes >= FREE_BYTES_MIN && self.write().inspect_err(|_| _ = self.release()).is_ok()
    }

    /// Deletes the file. Returns whether there was one.
    pub(crate) fn release(&self) -> bool {
        let is_deleted = std::fs::remove_file(&self.0).is_ok();
        // The space is free only once the deletion is durable. After an error, it is free a little later.
        let _ = sync_parent(&self.0);
        is_deleted
    }

    fn write(&self) -> io::Result<()> {
        let mut file = File::create(&self.0)?;
        // The file system could compress zeros.
        io::copy(&mut blake3::Hasher::new().finalize_xof().take(BALLAST_BYTES), &mut file)?;
        file.sync_all().and_then(|()| sync_parent(&self.0))
    }
}

#[cfg(test)]
#[path = "ballast_tests.rs"]
mod tests;
