//! A real disk: one redb file, and one transaction per sync.
//!
//! Opening checks redb's checksums of all pages. redb checks none while it runs, and gives a damaged page that it rewrites a
//! new one. So the file also holds a total of the checksums that its values had when the actor wrote them.

use std::borrow::Cow;
use std::io;
use std::path::Path;

use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};

use crate::disk::{Changes, Checksums, Medium, checksum, total};
use crate::{Disk, Fatal, NodeId};

const FILE: &str = "actor.redb";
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
    #[cfg(unix)]
    let created =
        folder.ancestors().take_while(|above| !above.as_os_str().is_empty() && !above.exists()).count();
    std::fs::create_dir_all(folder)?;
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
    // A new file or folder survives a power failure only if the folder above it is synced.
    #[cfg(unix)]
    for folder in folder.canonicalize()?.ancestors().take(1 + created.max(1)) {
        std::fs::File::open(folder)?.sync_all()?;
    }
    Ok(Disk::new(sums, Box::new(DiskFile(database, id.clone()))))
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
