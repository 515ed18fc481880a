//! The members that one node knows: those of its start, and the later changes, which it keeps in a file.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::wire::{pack, unpack};
use crate::files::create_whole;
use crate::{Address, NodeId};

const FILE: &str = "members";
/// Maximum number of members to which a cluster can grow. Each pair has a connection.
const MEMBERS_MAX: usize = 128;

pub(super) type Addresses = BTreeMap<NodeId, Address>;

pub(super) struct Members {
    folder: PathBuf,
    given: Addresses,
    /// The differences from `given`. `None` is a member that has left.
    changes: BTreeMap<NodeId, Option<Address>>,
}

impl Members {
    pub fn open(folder: &Path, given: Addresses) -> Result<Members, String> {
        let path = folder.join(FILE);
        let changes = match std::fs::read(&path) {
            Ok(bytes) => unpack(&bytes.into()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(BTreeMap::new()),
            Err(error) => Err(error.to_string()),
        };
        let changes = changes.map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        Ok(Members { folder: folder.to_owned(), given, changes })
    }

    pub fn addresses(&self) -> Addresses {
        let kept = self.given.iter().filter(|(id, _)| !self.changes.contains_key(id));
        let changed = self.changes.iter().filter_map(|(id, address)| Some((id, address.as_ref()?)));
        kept.chain(changed).map(|(id, address)| (id.clone(), address.clone())).collect()
    }

    /// Durably adds a member, changes its address, or removes it.
    pub fn set(&mut self, id: &NodeId, address: Option<&Address>) -> Result<(), String> {
        let mut others = self.addresses();
        others.remove(id);
        if let Some((other, taken)) = others.iter().find(|(_, known)| Some(*known) == address) {
            return Err(format!("member {other} already has the address {taken}; remove it first"));
        }
        if address.is_some() && others.len() >= MEMBERS_MAX {
            return Err(format!("a cluster has at most {MEMBERS_MAX} members"));
        }
        let mut changes = self.changes.clone();
        match self.given.get(id) == address {
            true => changes.remove(id),
            false => changes.insert(id.clone(), address.cloned()),
        };
        create_whole(&self.folder.join(FILE), |mut file| file.write_all(&pack(&changes)))
            .map_err(|error| format!("cannot store the members in {}: {error}", self.folder.display()))?;
        self.changes = changes;
        Ok(())
    }
}
