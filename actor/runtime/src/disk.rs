//! The disk of an actor: values by name, which become durable together.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::{fmt, io};

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The encoded values of a disk.
pub type Rows = BTreeMap<String, Vec<u8>>;
/// The writes since the last sync. `None` removes a value.
pub type Changes = BTreeMap<String, Option<Vec<u8>>>;

/// A medium whose values are also held in memory, such as that of the simulator.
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
/// type that it was written with. A real disk holds all names in memory, but of the values only those that are not
/// synced and a cache of 16 MiB. A damaged value is never returned.
pub struct Disk {
    sums: Checksums,
    /// All checksums, combined by [`total`].
    total: u64,
    changes: Changes,
    medium: Box<dyn Medium>,
}

/// The checksum of each value, by its name.
pub(crate) type Checksums = BTreeMap<Box<str>, u64>;

pub(crate) fn checksum(name: &str, value: &[u8]) -> u64 {
    xxh3_64_with_seed(value, xxh3_64(name.as_bytes()))
}

pub(crate) fn total(sums: &Checksums) -> u64 {
    sums.values().fold(0, |total, sum| total ^ sum)
}

/// The place of the synced values.
pub(crate) trait Medium: Send {
    fn read(&self, name: &str) -> io::Result<Option<Cow<'_, [u8]>>>;

    /// Makes all changes durable, or none. `total` is that of all values afterwards.
    fn write(&mut self, changes: &Changes, total: u64) -> io::Result<()>;
}

struct InMemory(Rows, Box<dyn Device>);

impl Medium for InMemory {
    fn read(&self, name: &str) -> io::Result<Option<Cow<'_, [u8]>>> {
        Ok(self.0.get(name).map(Cow::from))
    }

    fn write(&mut self, changes: &Changes, _: u64) -> io::Result<()> {
        self.1.commit(changes).map(|()| apply(changes, &mut self.0))
    }
}

/// Changes rows.
pub fn apply(changes: &Changes, rows: &mut Rows) {
    for (name, value) in changes {
        match value {
            Some(value) => rows.insert(name.clone(), value.clone()),
            None => rows.remove(name),
        };
    }
}

/// A disk on a device that holds these rows.
pub fn open_disk(rows: Rows, device: Box<dyn Device>) -> Disk {
    let sums = rows.iter().map(|(name, value)| (name.as_str().into(), checksum(name, value))).collect();
    Disk::new(sums, Box::new(InMemory(rows, device)))
}

impl Disk {
    pub(crate) fn new(sums: Checksums, medium: Box<dyn Medium>) -> Disk {
        Disk { total: total(&sums), sums, changes: Changes::new(), medium }
    }

    fn read(&self, name: &str) -> io::Result<Option<Cow<'_, [u8]>>> {
        if let Some(change) = self.changes.get(name) {
            return Ok(change.as_ref().map(Cow::from));
        }
        let Some(sum) = self.sums.get(name) else { return Ok(None) };
        let damaged =
            || io::Error::new(io::ErrorKind::InvalidData, format!("`{name}` is damaged on the disk"));
        self.medium.read(name)?.filter(|value| checksum(name, value) == *sum).map(Some).ok_or_else(damaged)
    }

    /// Reads a value, also one that is not yet synced.
    ///
    /// # Errors
    /// The stored bytes are damaged, cannot be read, or are no `T`.
    pub fn get<T: DeserializeOwned>(&self, name: &str) -> io::Result<Option<T>> {
        let Some(bytes) = self.read(name)? else { return Ok(None) };
        let cause = match postcard::take_from_bytes(&bytes) {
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
        let bytes = postcard::to_vec(value)
            .map_err(|error| io::Error::other(format!("cannot encode `{name}` for the disk: {error}")))?;
        let sum = checksum(name, &bytes);
        let is_unchanged = self.sums.get(name) == Some(&sum)
            && self.read(name).is_ok_and(|old| old.as_deref() == Some(&bytes));
        if !is_unchanged {
            self.total ^= sum ^ self.sums.insert(name.into(), sum).unwrap_or(0);
            self.changes.insert(name.to_owned(), Some(bytes));
        }
        Ok(())
    }

    /// Removes a value, if there is one.
    pub fn remove(&mut self, name: &str) {
        if let Some(sum) = self.sums.remove(name) {
            self.total ^= sum;
            self.changes.insert(name.to_owned(), None);
        }
    }

    /// The names that begin with `prefix`, in ascending order.
    pub fn names<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a str> {
        let rows = self.sums.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        rows.map(|(name, _)| &**name).take_while(move |name| name.starts_with(prefix))
    }

    /// Makes all writes since the last sync durable, atomically. It costs nothing if there are none.
    ///
    /// # Errors
    /// The disk failed. The writes may or may not be durable, so return the error and let the process end.
    pub fn sync(&mut self) -> io::Result<()> {
        if !self.changes.is_empty() {
            self.medium.write(&self.changes, self.total)?;
            self.changes.clear();
        }
        Ok(())
    }
}

impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Disk({} values, {} not synced)", self.sums.len(), self.changes.len())
    }
}
