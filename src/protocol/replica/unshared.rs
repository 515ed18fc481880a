//! Increments that no other node has received: those of a node that has exchanged no data since it made them.
//!
//! Other nodes may retire their generation meanwhile, if they do not know this node or have removed it. Cells drop the
//! increments of such a generation. A resync therefore moves them to a [lasting](Origin::lasting) origin.
//!
//! Increments that had reached a peer would then count twice. So two facts must agree: this node has not shared the origin,
//! and the peer has not seen it. A restored disk is wrong about the first, and a new peer about the second.

use std::collections::BTreeSet;

use rand::Rng;

use super::Replica;
use crate::model::{Entry, Key, Now, Origin, Version, WallTime};
use crate::protocol::conflict::cell::stale;
use crate::storage::{Batch, Read, Storage, StorageError, rows};

/// Maximum number of unshared origins. A cell has no more shares than this.
const ORIGINS_MAX: usize = 2048;

/// The origins of this node's increments since it last exchanged data.
#[derive(Debug)]
pub(super) struct Unshared {
    origins: BTreeSet<Origin>,
    /// Whether this process has opened a handshake.
    has_met: bool,
    is_saved: bool,
    /// For the replica of a partition, whether its node has yet to meet its seed nodes. It is then not alone on purpose.
    host_seeks_cluster: bool,
}

impl Unshared {
    pub(super) fn load(store: &impl Read) -> Result<Unshared, StorageError> {
        Ok(Unshared {
            origins: rows::unshared_origins(store)?,
            has_met: false,
            is_saved: true,
            host_seeks_cluster: false,
        })
    }

    /// Notes an increment or a change of a deadline.
    pub(super) fn note(&mut self, origin: Origin) {
        if !self.has_met && self.origins.len() < ORIGINS_MAX && self.origins.insert(origin) {
            self.is_saved = false;
        }
    }

    pub(super) fn contains(&self, origin: Origin) -> bool {
        self.origins.contains(&origin)
    }
}

impl Replica {
    /// Notes that a handshake has opened. Peers may have any write of this node from now on.
    pub(crate) fn note_handshake(&mut self) {
        self.unshared.has_met = true;
        self.unshared.is_saved &= std::mem::take(&mut self.unshared.origins).is_empty();
    }

    pub(crate) fn set_host_seeks_cluster(&mut self, seeks: bool) {
        self.unshared.host_seeks_cluster = seeks;
    }

    /// Adds the unshared origins to `batch` if they have changed. A node that runs alone on purpose stores none: its
    /// backups would call them unshared long after its cluster has grown.
    pub(crate) fn save_unshared(&mut self, batch: &mut Batch, is_standalone: impl FnOnce() -> bool) {
        let may_save =
            || self.unshared.origins.is_empty() || self.unshared.host_seeks_cluster || !is_standalone();
        if !self.unshared.is_saved && may_save() {
            rows::put_unshared_origins(batch, &self.unshared.origins);
            self.unshared.is_saved = true;
        }
    }

    /// Keeps the increments of a key under a retired origin that a peer has not seen. Returns whether any were moved.
    pub(crate) fn keep_increments(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        key: &Key,
        origin: Origin,
    ) -> Result<bool, StorageError> {
        if !self.unshared.contains(origin) {
            return Ok(false);
        }
        let record = rows::record(store, key)?;
        let millis = WallTime(self.clock.for_writes(now).millis_for(record.versions()));
        let Some(moved) = stale::with_lasting(self.policy(key), record.versions(), millis, origin) else {
            return Ok(false);
        };
        let version = Version { dot: self.next_dot(rng), ..moved };
        self.replace_row(store, Entry { key: key.clone(), version }, record.versions())?;
        Ok(true)
    }
}
