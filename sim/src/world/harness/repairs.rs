//! Tells the checks what damage has taken from a disk.

use std::ops::Bound;
use std::time::Duration;

use reknit::internals::model::{Key, PartitionId};
use reknit::internals::storage::gaps::Harm;
use reknit::internals::storage::partition::{self, PartitionReader};
use reknit::internals::storage::{Read, StorageError, rows};
use reknit_judge::{Event, NewDisk};

use super::Harness;
use crate::check::promises::ORD;
use crate::check::{Dump, Finding, Site, dump};
use crate::random::{self, MomentRng};
use crate::trace::TraceEvent;

/// A repair of a damaged store.
pub(crate) struct RepairedDisk<'a> {
    pub disk: &'a dyn Read,
    pub harm: Harm,
    /// The records before the damage.
    pub before: Dump,
    /// Whether the log was hit in a way that can look like an interrupted write.
    pub may_lack_last_turns: bool,
}

impl Harness {
    /// The draws for the damage that a node gets now.
    pub(crate) fn damage_rng(&self, at: Duration, node: usize) -> MomentRng {
        MomentRng::new(random::key(self.seed(), "damage"), at, node as u64)
    }

    /// A node that is off has a repaired disk. `others` are the records of all other disks.
    pub(crate) fn disk_repaired(
        &mut self,
        at: Duration,
        node: usize,
        repaired: &RepairedDisk<'_>,
        others: Vec<(usize, Dump)>,
    ) {
        const SOUND: &str = "a repaired disk is sound";
        let records = dump::dump(repaired.disk).expect(SOUND);
        let action = match repaired.harm {
            Harm::None => "repair, nothing lost",
            Harm::NamedKeys => "repair, known keys lost",
            Harm::UnknownKeys => "repair, unknown keys lost",
        };
        self.trace.record(at, Some(node), &TraceEvent::Disk { action });
        if repaired.harm == Harm::None && !repaired.may_lack_last_turns {
            if records == repaired.before {
                return;
            }
            let finding =
                Finding::new(ORD, "a repair has changed the records, and reports no loss".to_owned());
            self.report(at, Site::Dump, Some(node), finding);
        }
        if repaired.harm != Harm::NamedKeys || repaired.may_lack_last_turns {
            self.witness(at, node, Event::DiskReplaced(node, NewDisk::Empty));
        }
        let (lost, members) =
            (corrupt_keys(repaired.disk).expect(SOUND), dump::member_names(repaired.disk).expect(SOUND));
        for key in &lost {
            self.witness_corruption(at, node, key);
            self.show_corruption(node, key, &records, &members);
            self.oracle.record_lost(key);
        }
        self.members_replaced(node, &members);
        self.disk_replaced(at, node, &records, others);
    }
}

fn corrupt_keys(disk: &dyn Read) -> Result<Vec<Key>, StorageError> {
    let (mut keys, dropped) = (Vec::new(), partition::dropped(disk)?);
    let partitions = partition::stored_partitions(disk)?.into_iter().filter(|id| !dropped.contains(id));
    for id in partitions.chain([PartitionId::UNPLACED]) {
        let replica = PartitionReader::new(disk, id);
        let records = rows::records(&replica, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
        keys.extend(records.into_iter().filter(|(_, record)| !record.is_sound()).map(|(key, _)| key));
        keys.extend(rows::quarantine(&replica, Bound::Unbounded, usize::MAX)?);
    }
    Ok(keys)
}
