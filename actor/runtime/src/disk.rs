//! The disk of an actor: values by name, which become durable together.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::{fmt, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The encoded values of a disk.
pub type Rows = BTreeMap<String, Vec<u8>>;
/// The writes since the last sync. `None` removes a value.
pub type Changes = BTreeMap<String, Option<Vec<u8>>>;

/// The medium below a [`Disk`].
pub trait Device: Send {
    /// Makes all changes durable, or none.
    ///
    /// # Errors
    /// The medium failed. The changes may or may not be durable.
    fn commit(&mut self, changes: &Changes) -> io::Result<()>;
}

/// Values by name. A crash loses all writes since the last [`Disk::sync`].
///
/// Values are stored in the format of the crate `postcard`, which does not name their types. Read a value with the
/// type that it was written with. All values are also held in memory.
pub struct Disk {
    rows: Rows,
    changes: Changes,
    device: Box<dyn Device>,
}

/// A disk on a device that holds these rows.
pub fn open_disk(rows: Rows, device: Box<dyn Device>) -> Disk {
    Disk { rows, changes: Changes::new(), device }
}

impl Disk {
    /// Reads a value, also one that is not yet synced.
    ///
    /// # Errors
    /// The stored bytes are no `T`.
    pub fn get<T: DeserializeOwned>(&self, name: &str) -> io::Result<Option<T>> {
        let Some(bytes) = self.rows.get(name) else { return Ok(None) };
        let cause = match postcard::take_from_bytes(bytes) {
            Ok((value, [])) => return Ok(Some(value)),
            Ok(_) => "bytes are left over".to_owned(),
            Err(error) => error.to_string(),
        };
        let text = format!("cannot read `{name}` from the disk as {}: {cause}", std::any::type_name::<T>());
        Err(io::Error::new(io::ErrorKind::InvalidData, text))
    }

    /// Writes a value.
    ///
    /// # Errors
    /// The value has no encoding, such as a sequence of unknown length.
    pub fn put<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> io::Result<()> {
        let bytes = postcard::to_stdvec(value)
            .map_err(|error| io::Error::other(format!("cannot encode `{name}` for the disk: {error}")))?;
        if self.rows.get(name) != Some(&bytes) {
            self.changes.insert(name.to_owned(), Some(bytes.clone()));
            self.rows.insert(name.to_owned(), bytes);
        }
        Ok(())
    }

    /// Removes a value, if there is one.
    pub fn remove(&mut self, name: &str) {
        if self.rows.remove(name).is_some() {
            self.changes.insert(name.to_owned(), None);
        }
    }

    /// The names that begin with `prefix`, in ascending order.
    pub fn names<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a str> {
        let rows = self.rows.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        rows.map(|(name, _)| name.as_str()).take_while(move |name| name.starts_with(prefix))
    }

    /// Makes all writes since the last sync durable, atomically. It costs nothing if there are none.
    ///
    /// # Errors
    /// The disk failed. The writes may or may not be durable, so return the error and let the process end.
    pub fn sync(&mut self) -> io::Result<()> {
        if !self.changes.is_empty() {
            self.device.commit(&self.changes)?;
            self.changes.clear();
        }
        Ok(())
    }
}

impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Disk({} values, {} not synced)", self.rows.len(), self.changes.len())
    }
}
