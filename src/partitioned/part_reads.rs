//! Carries out the part of a read of many keys that concerns the replicas of this node.

use super::spreading::Recipient;
use super::{PartitionedNode, change_filter, replies};
use crate::collections;
use crate::model::{Feature, Mode, PartitionId, RecordQuery, Refusal, Reply, Request};
use crate::node::{Node, scan};
use crate::protocol::changes::{FollowedKeys, StepBounds};
use crate::protocol::conflict::view;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::walk::{RecordNeed, count_live};
use crate::storage::{Storage, StorageError, rows};

/// Maximum number of rows that a count reads inside a turn.
const COUNTED_ROWS_MAX: usize = 20_000;
/// Maximum number of log entries of other keys that the changes of a prefix pass inside a turn.
const PASSED_ENTRIES_MAX: usize = 8192;

impl<S: Storage> PartitionedNode<S> {
    /// Carries out one part of a read of many keys.
    pub(super) fn read_here(
        &mut self,
        recipient: &Recipient,
        request: &Request,
    ) -> Result<Reply, StorageError> {
        let partitions = match request {
            Request::List { partitions, .. } | Request::Count { partitions } => partitions.clone(),
            Request::ListLive { partitions, .. } | Request::CountLive { partitions, .. } => {
                partitions.iter().try_for_each(|partition| self.save_state_of(*partition))?;
                partitions.clone()
            }
            Request::Changes { after, .. } => after.iter().map(|(partition, _)| *partition).collect(),
            Request::CountCopies { writes } => writes.iter().map(|(partition, _)| *partition).collect(),
            _ => Vec::new(),
        };
        for partition in partitions {
            // A replica that is still copying data may lack any key.
            if !self.serves(partition) || rows::may_lack_keys(&PartitionReader::new(self.store(), partition))?
            {
                return Ok(Reply::Refused(match partition {
                    PartitionId::UNPLACED => Refusal::Mode(Mode::Syncing),
                    partition => Refusal::NotServing(partition),
                }));
            }
        }
        let reader =
            if let Recipient::Peer { peer, .. } = recipient { peer } else { &self.settings.id }.clone();
        self.add_watcher(&reader, request);
        match request {
            Request::CountCopies { writes } => self.count_copies(writes),
            Request::List { partitions, query, .. } => self.list_here(partitions, query, RecordNeed::ALL),
            Request::ListLive { partitions, query, millis, has_values } => self.list_here(
                partitions,
                query,
                RecordNeed { live_at: Some(*millis), folds_at: Some(*millis), has_values: *has_values },
            ),
            Request::CountLive { partitions, range: (from, to), millis } => {
                let mut rows_left = COUNTED_ROWS_MAX;
                let has_value =
                    |key: &_, row: &[_]| view::counts_as_key(self.settings.policies.of(key), row, *millis);
                let count = |id: &PartitionId| {
                    let rows = PartitionReader::new(self.store(), *id);
                    let others = collections::count(&rows, from, *millis)?;
                    count_live(&rows, from, to.as_deref(), *millis, &mut rows_left, &has_value)
                        .map(|keys| Some(keys? + others))
                };
                let sum = partitions.iter().map(count).sum::<Result<Option<u64>, _>>()?;
                Ok(sum.map_or_else(
                    || Reply::Refused(Refusal::Policy("this count needs a scan".into())),
                    Reply::Count,
                ))
            }
            Request::Changes { after, keys_max, bytes_max, .. } => {
                self.changes_here(after, *keys_max as usize, *bytes_max as usize)
            }
            Request::Count { partitions } => self.count_here(partitions),
            _ => unreachable!("other requests have one part"),
        }
    }

    /// Lets the stored dot sets and chunks of a replica fit its rows.
    fn save_state_of(&mut self, partition: PartitionId) -> Result<(), StorageError> {
        if partition == PartitionId::UNPLACED {
            self.main.save_dots()?;
        } else if self.touched.contains(&partition) && self.held.contains_key(&partition) {
            self.run(partition, Node::save_dots)?;
        }
        Ok(())
    }

    fn count_here(&self, partitions: &[PartitionId]) -> Result<Reply, StorageError> {
        let mut keys = 0;
        for partition in partitions {
            keys += collections::stored_count(&PartitionReader::new(self.store(), *partition))?;
        }
        Ok(Reply::Count(keys))
    }

    /// Reads records of partitions that this node serves.
    fn list_here(
        &self,
        partitions: &[PartitionId],
        query: &RecordQuery,
        need: RecordNeed,
    ) -> Result<Reply, StorageError> {
        let has_old_edits = need == RecordNeed::ALL && !self.cluster_level().has(Feature::HistoryPieces);
        let (records, is_complete) =
            scan::needed_records(self.store(), partitions, query, need, has_old_edits)?;
        Ok(Reply::Records { records, is_complete, unserved: Vec::new() })
    }

    /// Reads changes of partitions that this node serves. Once the reply is full, the other partitions have no changes in it.
    fn changes_here(
        &mut self,
        after: &[(PartitionId, bytes::Bytes)],
        keys_max: usize,
        bytes_max: usize,
    ) -> Result<Reply, StorageError> {
        let (mut keys, mut bytes, mut all) = (keys_max, bytes_max.min(scan::BYTES_MAX), Vec::new());
        let (after, prefix) = change_filter::split(after);
        let passed_max = PASSED_ENTRIES_MAX.div_ceil(after.len().max(1));
        let followed = FollowedKeys { prefix, passed_max, has_records: true };
        for (partition, after) in after {
            if keys_max > 0 && (keys == 0 || bytes == 0) {
                all.push(replies::unread(*partition, after.clone()));
                continue;
            }
            self.save_state_of(*partition)?;
            let rows = PartitionReader::new(self.store(), *partition);
            let bounds = StepBounds { keys_max: keys, bytes_max: bytes };
            let step = scan::changes_of(&rows, *partition, after, bounds, followed)?;
            let size: usize = step.changes.iter().map(replies::bytes_of).sum();
            if size > bytes && keys < keys_max {
                // Only the first change of a reply may exceed its size.
                bytes = 0;
                all.push(replies::unread(*partition, after.clone()));
                continue;
            }
            keys = keys.saturating_sub(step.changes.len());
            bytes = bytes.saturating_sub(size);
            all.push(step);
        }
        Ok(Reply::Changes(all))
    }
}
