//! Reads the keys of partitions from snapshots, if this node serves them.

use super::disk;
use super::state::Store;
use crate::model::procedure::RecordPart;
use crate::model::{Key, WallTime};
use crate::protocol::gate::doubt_of_lag;
use crate::storage::partition::{self, PartitionReader};
use crate::storage::rows::{self, Record};
use crate::storage::{Read, StorageError};

impl Store {
    /// The record of a key in the partition with this number. `None` if the node has to answer: it does not serve the partition
    /// in this snapshot, the record is corrupt, the replica is behind, or a value has expired. Only the replica can keep such a value expired when the
    /// clock is set back.
    pub(super) fn placed_record(
        &self,
        disk: &dyn Read,
        number: usize,
        key: &Key,
        part: RecordPart,
    ) -> Result<Option<Record>, StorageError> {
        if !partition::is_readable(disk, number)? {
            return Ok(None);
        }
        let replica = PartitionReader::new(disk, self.0.placement.partitions()[number]);
        // A readable partition has nothing in quarantine.
        let record = match part == RecordPart::Head && !self.policy(key).keeps_concurrent() {
            true => rows::head(&replica, key)?,
            false if self.policy(key).is_history() => rows::recent(&replica, key)?,
            false => rows::stored_record(&replica, key)?.unwrap_or(Record::Absent),
        };
        let has_expired = match record.versions().iter().filter_map(|version| version.expires_at).min() {
            Some(deadline) => {
                deadline.0 <= disk::read_millis(&replica, WallTime(disk::read_millis(disk, self.now())?))?
            }
            None => false,
        };
        Ok((record.is_sound() && !has_expired && doubt_of_lag(&replica, &record)?.is_none())
            .then_some(record))
    }
}
