//! A real disk: one redb file, and one transaction per sync.
//!
//! Opening checks redb's checksums of all pages. redb checks none while it runs, and gives a damaged page that it rewrites a
//! new one. So the file also holds a total of the checksums that its values had when the actor wrote them.

use std::borrow::Cow;
use std::fs::TryLockError;
use std::io;
use std::path::Path;

use redb::backends::FileBackend;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};

use crate::disk::{Changes, Checksums, Medium, checksum, total};
use crate::files::{create_whole, lock_directory, sync_parent};
use crate::{Disk, Fatal, NodeId};

const FILE: &str = "actor.redb";
const LOCK: &str = "actor.lock";
const VALUES: TableDefinition<&str, &[u8]> = TableDefinition::new("values");
const CACHE_BYTES_MAX: usize = 16 << 20;
/// One row: the id of the node that created the file, and the total of all checksums.
const SEAL: TableDefinition<(), (&str, u64)> = TableDefinition::new("seal");
/// Releases up to 0.1.3 write the id here at each start, and keep no total. With this row, the seal is outdated.
const OWNER: TableDefinition<(), &str> = TableDefinition::new("owner");

/// Opens the disk of a node in a folder. Creates both if necessary.
pub(crate) fn open(folder: &Path, id: &NodeId) -> Result<Disk, Fatal> {
    let path = folder.join(FILE);
    load(folder, &path, id).map_err(|error| format!("cannot open {}: {error}", path.display()).into())
}

fn load(folder: &Path, path: &Path, id: &NodeId) -> Result<Disk, Fatal> {
    // Later on, redb locks its file.
    let _lock = lock_directory(folder, LOCK).map_err(|error| match error {
        TryLockError::WouldBlock => io::Error::other("another process is opening it"),
        TryLockError::Error(error) => error,
    })?;
    if path.symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
        create_whole(path, |file| -> Result<(), Fatal> {
            Ok(begin(&Database::builder().create_with_backend(FileBackend::new(file))?)?.commit()?)
        })?;
    }
    hide(path);
    let database =
        Database::builder().set_cache_size(CACHE_BYTES_MAX).set_check_integrity_on_open(true).create(path)?;
    let transaction = begin(&database)?;
    let mut sums = Checksums::new();
    for row in transaction.open_table(VALUES)?.iter()? {
        let (name, value) = row?;
        sums.insert(name.value().into(), checksum(name.value(), value.value()));
    }
    let total = total(&sums);
    let earlier = transaction.open_table(OWNER)?.remove(())?.map(|owner| (owner.value().to_owned(), total));
    let seal = transaction
        .open_table(SEAL)?
        .insert((), (id.as_str(), total))?
        .map(|seal| (seal.value().0.to_owned(), seal.value().1));
    let (owner, written) = earlier.or(seal).unzip();
    if let Some(owner) = owner.filter(|owner| owner != id.as_str()) {
        return Err(format!("it belongs to node {owner}; give node {id} a folder of its own").into());
    }
    if written.is_some_and(|written| written != total) {
        return Err("a value is damaged; restore the folder from a backup".into());
    }
    transaction.commit()?;
    // An earlier process may have ended between its rename and its sync.
    sync_parent(path)?;
    Ok(Disk::new(sums, Box::new(DiskFile(database, id.clone()))))
}

/// Releases up to 0.1.7 have left their file readable for all users of the host.
fn hide(path: &Path) {
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        if path.metadata().is_ok_and(|file| file.permissions().mode() & 0o004 != 0) {
            // Some file systems have no permissions.
            let _ = std::fs::set_permissions(path, PermissionsExt::from_mode(0o600));
        }
    }
}

fn begin(database: &Database) -> Result<WriteTransaction, Fatal> {
    let mut transaction = database.begin_write()?;
    // With one phase, redb takes a damaged last commit for an unfinished one, and silently returns to the one before.
    transaction.set_two_phase_commit(true);
    Ok(transaction)
}

struct DiskFile(Database, NodeId);

impl DiskFile {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>, Fatal> {
        Ok(self.0.begin_read()?.open_table(VALUES)?.get(name)?.map(|value| value.value().to_vec()))
    }

    fn commit(&self, changes: &Changes, total: u64) -> Result<(), Fatal> {
        let transaction = begin(&self.0)?;
        transaction.open_table(SEAL)?.insert((), (self.1.as_str(), total))?;
        let mut values = transaction.open_table(VALUES)?;
        for (name, value) in changes {
            match value {
                Some(value) => values.insert(name.as_str(), value.as_slice())?,
                None => values.remove(name.as_str())?,
            };
        }
        drop(values);
        Ok(transaction.commit()?)
    }
}

impl Medium for DiskFile {
    fn read(&self, name: &str) -> io::Result<Option<Cow<'_, [u8]>>> {
        Ok(self
            .get(name)
            .map_err(|error| io::Error::other(format!("cannot read {FILE}: {error}")))?
            .map(Cow::from))
    }

    fn write(&mut self, changes: &Changes, total: u64) -> io::Result<()> {
        self.commit(changes, total)
            .map_err(|error| io::Error::other(format!("cannot write to {FILE}: {error}")))
    }
}
