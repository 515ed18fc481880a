//! Clients that call the real [`Store`](reknit::Store) of a node, in both worlds.
//!
//! A [`process`] runs the store's tasks in virtual time, and a [`client`] makes one call and notes what it was told.
//! [`crate::check::answers`] judges that.

pub(crate) mod client;
pub(crate) mod process;

use reknit::internals::storage::{Read, StorageError};
use reknit::internals::store::SharedReader;

/// The disks of a world, by the numbers of their nodes.
pub(crate) trait WorldDisks {
    /// Shows `read` the durable content of a disk. If the open store fails, `read` starts again on an image of the disk.
    fn read(&self, node: usize, read: &mut dyn FnMut(&dyn Read) -> Result<(), StorageError>);

    /// Lets a store read the disk of its node. Returns false if the node has not opened it yet.
    fn share(&self, node: usize, reader: &SharedReader) -> bool;
}

#[cfg(test)]
mod tests;
