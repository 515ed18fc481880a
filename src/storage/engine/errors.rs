//! Errors and panics of redb, as errors of the storage.

use std::panic::{AssertUnwindSafe, catch_unwind};

use redb::DatabaseError;

use crate::storage::StorageError;

/// Runs `work`. Converts a panic to an error: redb may panic on a damaged file.
pub fn caught<T>(work: impl FnOnce() -> Result<T, StorageError>) -> Result<T, StorageError> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
        Err(StorageError::Damaged(format!("the database panicked: {}", panic_text(&*panic))))
    })
}

/// Runs `work` and ignores a panic in it.
pub fn quietly(work: impl FnOnce()) {
    let _ = catch_unwind(AssertUnwindSafe(work));
}

fn panic_text(panic: &(dyn std::any::Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("no reason given")
}

/// Converts an error of opening redb.
pub fn open_error(error: DatabaseError) -> StorageError {
    match error {
        DatabaseError::DatabaseAlreadyOpen => StorageError::Locked,
        DatabaseError::Storage(error) => broken(error),
        error => StorageError::Damaged(error.to_string()),
    }
}

/// Converts an error of redb.
pub fn broken(error: impl Into<redb::Error>) -> StorageError {
    use std::io::ErrorKind;
    match error.into() {
        redb::Error::Corrupted(reason) => StorageError::Damaged(reason),
        // These errors mean that the file contains sizes or offsets beyond its end.
        redb::Error::Io(error)
            if matches!(
                error.kind(),
                ErrorKind::InvalidData | ErrorKind::InvalidInput | ErrorKind::UnexpectedEof
            ) =>
        {
            StorageError::Damaged(error.to_string())
        }
        error @ (redb::Error::TableTypeMismatch(_) | redb::Error::TableIsMultimap(_)) => {
            StorageError::Damaged(error.to_string())
        }
        redb::Error::Io(error)
            if matches!(
                error.kind(),
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge
            ) =>
        {
            StorageError::Full(error.to_string())
        }
        error => StorageError::Disk(error.to_string()),
    }
}

/// A table, unless it does not exist.
pub fn existing<T>(opened: Result<T, redb::TableError>) -> Result<Option<T>, StorageError> {
    match opened {
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(None),
        opened => opened.map(Some).map_err(broken),
    }
}

/// The refusal of a store that has lost acknowledged writes. `found` is a sentence about the evidence.
pub fn incomplete(found: &str) -> StorageError {
    StorageError::Damaged(format!(
        "{found}; put the files back, or move the directory away and start with seed nodes or a backup"
    ))
}

/// Adds the name of the store to an error.
pub fn name_it(name: &str, error: StorageError) -> StorageError {
    match error {
        StorageError::Disk(reason) => StorageError::Disk(format!("{name}: {reason}")),
        StorageError::Full(reason) => StorageError::Full(format!("{name}: {reason}")),
        StorageError::Damaged(reason) => StorageError::Damaged(format!("{name}: {reason}")),
        StorageError::Format(reason) => StorageError::Format(format!("{name}: {reason}")),
        StorageError::Locked => StorageError::Locked,
        StorageError::Left(id) => StorageError::Left(id.clone()),
        StorageError::Rules(error) => StorageError::Rules(error.clone()),
    }
}
