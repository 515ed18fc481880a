//! The location of the files of a store: a data directory, or a simulated disk.

use redb::StorageBackend;

/// The size of a file of the write-ahead log from which its reserve and the steps of background work follow.
const LOG_FILE_BYTES_MAX: usize = 16 << 20;

/// The location of a store's files.
///
/// A new file is created under a temporary name and renamed once it is complete. A crash during the creation
/// therefore leaves no damaged store.
pub trait Place {
    /// Access to the bytes of a file. A write beyond its end extends it.
    type File: StorageBackend;

    /// The name of the location in error messages.
    fn name(&self) -> String;

    /// Whether a complete store exists.
    ///
    /// # Errors
    /// Fails if the disk cannot be read.
    fn holds_store(&self) -> std::io::Result<bool>;

    /// Whether one of the two files of the write-ahead log exists and is not empty.
    ///
    /// # Errors
    /// Fails if the disk cannot be read.
    fn holds_log(&self, number: usize) -> std::io::Result<bool> {
        Ok(self.log(number)?.len()? > 0)
    }

    /// Creates an empty file under the temporary name. Deletes the remains of an earlier attempt.
    ///
    /// # Errors
    /// Fails if the disk is full, broken or read-only.
    fn begin(&self) -> std::io::Result<Self::File>;

    /// Renames the temporary file, durably and atomically. Open files keep their content.
    ///
    /// # Errors
    /// Fails if the disk is full, broken or read-only.
    fn finish(&self) -> std::io::Result<()>;

    /// Whether the temporary file exists. After an error of [`Place::finish`], this shows that nothing was renamed.
    fn is_unfinished(&self) -> bool {
        false
    }

    /// Whether a compacted copy may replace the store.
    fn is_replaceable(&self) -> bool {
        true
    }

    /// Deletes the temporary file if that is possible, because it will not be finished. The file must be closed.
    fn abandon(&self) {}

    /// Opens the complete store.
    ///
    /// # Errors
    /// Fails if the file cannot be opened for reading and writing.
    fn file(&self) -> std::io::Result<Self::File>;

    /// Opens one of the two files of the write-ahead log, or creates it durably.
    ///
    /// # Errors
    /// Fails if the file cannot be opened for reading and writing.
    fn log(&self, number: usize) -> std::io::Result<Self::File>;

    /// Checks that the next start would find the files that are open now.
    ///
    /// # Errors
    /// Fails if one of them was removed or replaced.
    fn check_files(&self) -> std::io::Result<()> {
        Ok(())
    }

    /// Intended maximum size of each of these two files in bytes.
    fn log_file_bytes_max(&self) -> usize {
        LOG_FILE_BYTES_MAX
    }
}
