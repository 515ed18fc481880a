//! The history of one key: its versions, and the disks that have held them.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Dot, Stamp, Version};

#[derive(Debug, Default)]
pub(super) struct KeyLedger {
    pub versions: BTreeMap<Dot, LedgerVersion>,
    /// By node.
    pub disks: BTreeMap<usize, DiskRow>,
    /// The latest version that a node has removed without a successor: by garbage collection, a resync or a handoff.
    pub removed: Option<Stamp>,
    /// The last moment at which a record was corrupted or a version imported; 0 for never.
    pub upset_at: u64,
}

#[derive(Debug)]
pub(super) struct LedgerVersion {
    pub version: Version,
    /// The moment at which it first reached a disk.
    pub born: u64,
    /// The row on that disk before.
    pub base: RowMoment,
    /// The amount, if a client was told that this is its increment.
    pub added: Option<i64>,
    /// Whether a client was told that this is its new deadline.
    pub is_renewal: bool,
    /// Whether a node with a corrupt record may have searched all members for it in vain.
    pub may_be_lost: bool,
}

/// A row at one moment.
#[derive(Clone, Debug, Default)]
pub(super) struct RowMoment {
    pub dots: Vec<Dot>,
    /// The versions that the node must not overlook, although its disk lacks them.
    pub missing: Vec<Dot>,
}

#[derive(Debug, Default)]
pub(super) struct DiskRow {
    pub dots: Vec<Dot>,
    /// The versions of a corrupt record that have not returned.
    pub corrupt: Vec<Dot>,
    /// A value that all other disks had when this one began empty.
    pub owed: Option<Dot>,
}

impl DiskRow {
    pub fn has_sound(&self, dot: Dot) -> bool {
        self.dots.contains(&dot) && !self.corrupt.contains(&dot)
    }
}

impl KeyLedger {
    pub fn version(&self, dot: Dot) -> &Version {
        &self.versions[&dot].version
    }

    pub fn dots(&self, node: usize) -> &[Dot] {
        self.disks.get(&node).map_or(&[], |disk| &disk.dots)
    }

    /// Whether a node holds a version or one that can have replaced it, or may have removed such a one.
    pub fn accounts_for(&self, node: usize, dot: Dot) -> bool {
        let stamp = self.version(dot).stamp;
        let is_later = |held: &Dot| self.disks[&node].has_sound(*held) && self.version(*held).stamp >= stamp;
        self.removed >= Some(stamp) || self.dots(node).iter().any(is_later)
    }

    /// Whether a node lacks a version that it could get from another disk.
    pub fn misses(&self, node: usize, dot: Dot) -> bool {
        !self.accounts_for(node, dot)
            && !self.versions[&dot].may_be_lost
            && self.disks.values().any(|disk| disk.has_sound(dot))
    }

    /// The row of a node. It owes values only if it `is_copy`.
    pub fn moment(&self, node: usize, is_copy: bool) -> RowMoment {
        let Some(disk) = self.disks.get(&node) else { return RowMoment::default() };
        let owed = disk.owed.filter(|_| is_copy && disk.dots.is_empty());
        // A peer answers for a corrupt record, and may be stale.
        let is_due = |dot| {
            disk.dots.is_empty() || self.disks.iter().all(|(peer, row)| *peer == node || row.has_sound(dot))
        };
        let missing =
            disk.corrupt.iter().copied().chain(owed).filter(|dot| self.misses(node, *dot) && is_due(*dot));
        RowMoment { dots: disk.dots.clone(), missing: missing.collect() }
    }

    /// The transactions from which a version of a history descends.
    pub fn ancestors(&self, version: &Version) -> BTreeSet<Dot> {
        let mut found = BTreeSet::new();
        let mut todo = vec![version];
        while let Some(version) = todo.pop() {
            for parent in version.causality.edit().into_iter().flat_map(|edit| &edit.parents) {
                if found.insert(parent.dot) {
                    todo.extend(self.versions.get(&parent.dot).map(|known| &known.version));
                }
            }
        }
        found
    }

    /// A disk now has these versions.
    pub fn store(&mut self, node: usize, row: &[Version], base: &RowMoment, moment: u64) {
        let disk = self.disks.entry(node).or_default();
        let dots: Vec<Dot> = row.iter().map(|version| version.dot).collect();
        if dots.iter().all(|dot| disk.dots.contains(dot)) {
            let gone = disk.dots.iter().filter(|dot| !dots.contains(dot) && !disk.corrupt.contains(dot));
            self.removed = self.removed.max(gone.map(|dot| self.versions[dot].version.stamp).max());
        }
        disk.corrupt.retain(|dot| !dots.contains(dot));
        disk.dots = dots;
        for version in row {
            self.versions.entry(version.dot).or_insert_with(|| LedgerVersion {
                version: version.clone(),
                born: moment,
                base: base.clone(),
                added: None,
                is_renewal: false,
                may_be_lost: false,
            });
        }
    }

    /// Whether all versions from this timestamp on are values without a deadline.
    pub fn lasts_from(&self, stamp: Stamp) -> bool {
        self.versions.values().all(|known| known.version.stamp < stamp || is_lasting(&known.version))
    }

    /// A record is corrupt. Its node can get versions back from `peers`.
    pub fn corrupt(&mut self, node: usize, peers: &BTreeSet<usize>, moment: u64) {
        self.upset_at = moment;
        let disk = self.disks.entry(node).or_default();
        disk.corrupt.extend(&disk.dots);
        for (dot, known) in &mut self.versions {
            known.may_be_lost |=
                !self.disks.iter().any(|(peer, disk)| peers.contains(peer) && disk.has_sound(*dot));
        }
    }
}

/// Whether a version is a value without a deadline.
pub(super) fn is_lasting(version: &Version) -> bool {
    !version.tombstone && version.expires_at.is_none()
}
