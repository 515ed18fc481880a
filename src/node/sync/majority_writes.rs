//! A write of a history that asks for a majority first reads its key from one. It is then based on every confirmed edit, and
//! [ranks](crate::protocol::conflict::history) above all branches without such a write.
//!
//! Other requests for the key do not wait meanwhile. If too few nodes answer, the write is stored as an ordinary edit when its time ends.

use std::collections::BTreeMap;

use crate::model::{Condition, Instant, Key, RequestId};
use crate::node::Node;
use crate::node::ack_wait::{AckWait, WriteBasis};
use crate::protocol::membership::Copies;
use crate::protocol::replica::Change;
use crate::storage::{Storage, StorageError};

/// The writes that wait for their reads. Each has an open question, so the limit of those holds.
pub(super) type MajorityWrites = BTreeMap<RequestId, MajorityWrite>;

#[derive(Clone, Debug)]
pub(in crate::node) struct MajorityWrite {
    pub key: Key,
    pub condition: Condition,
    pub change: Change,
    pub needed: Copies,
    pub ends_at: Instant,
}

impl<S: Storage> Node<S> {
    pub(in crate::node) fn begin_majority_write(
        &mut self,
        id: RequestId,
        write: MajorityWrite,
    ) -> Result<(), StorageError> {
        if self.ask_for_row(id, write.key.clone(), write.needed, write.ends_at)? {
            self.sync.majority_writes.insert(id, write);
        }
        Ok(())
    }

    /// Carries out the write whose read has ended, if this is the request of one.
    pub(super) fn end_majority_read(
        &mut self,
        id: RequestId,
        basis: WriteBasis,
    ) -> Result<bool, StorageError> {
        let Some(write) = self.sync.majority_writes.remove(&id) else { return Ok(false) };
        let record = self.salvaged_recent(&write.key)?;
        let wait = AckWait { needed: write.needed, timeout: write.ends_at.since(self.cx.now.mono), basis };
        self.store_write(id, write.key, &record, &write.condition, write.change, wait)?;
        Ok(true)
    }

    /// Runs before the reads time out, which would answer their clients.
    pub(super) fn end_overdue_majority_reads(&mut self) -> Result<(), StorageError> {
        let overdue = self.sync.majority_writes.iter().filter(|(_, write)| write.ends_at <= self.cx.now.mono);
        for id in Vec::from_iter(overdue.map(|(id, _)| *id)) {
            self.sync.reads.abandon(id);
            self.end_majority_read(id, WriteBasis::TooFewRows)?;
        }
        Ok(())
    }
}
