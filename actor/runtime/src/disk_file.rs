//! A real disk: one redb file, and one transaction per sync.

use std::io;
use std::path::Path;

use redb::{Database, ReadableTable, TableDefinition};

use crate::disk::{Changes, Device, Rows, open_disk};
use crate::{Disk, Fatal, NodeId};

const FILE: &str = "actor.redb";
const VALUES: TableDefinition<&str, &[u8]> = TableDefinition::new("values");
/// One row: the id of the node that created the file.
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
    let database = Database::create(path)?;
    let transaction = database.begin_write()?;
    let owner = transaction.open_table(OWNER)?.insert((), id.as_str())?.map(|owner| owner.value().to_owned());
    if let Some(owner) = owner.filter(|owner| owner != id.as_str()) {
        return Err(format!("it belongs to node {owner}; give node {id} a folder of its own").into());
    }
    let mut rows = Rows::new();
    for row in transaction.open_table(VALUES)?.iter()? {
        let (name, value) = row?;
        rows.insert(name.value().to_owned(), value.value().to_vec());
    }
    transaction.commit()?;
    // A new file or folder survives a power failure only if the folder above it is synced.
    #[cfg(unix)]
    for folder in folder.canonicalize()?.ancestors().take(1 + created.max(1)) {
        std::fs::File::open(folder)?.sync_all()?;
    }
    Ok(open_disk(rows, Box::new(DiskFile(database))))
}

struct DiskFile(Database);

impl DiskFile {
    fn write(&self, changes: &Changes) -> Result<(), Fatal> {
        let transaction = self.0.begin_write()?;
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

impl Device for DiskFile {
    fn commit(&mut self, changes: &Changes) -> io::Result<()> {
        self.write(changes).map_err(|error| io::Error::other(format!("cannot write to {FILE}: {error}")))
    }
}
