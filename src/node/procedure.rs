//! Lets a procedure read the rows of a node inside a turn.

use std::ops::Bound;

use bytes::Bytes;

use super::{Node, scan};
use crate::model::procedure::{Procedure, TurnReader};
use crate::model::{Ack, Key, Now, RecordQuery, Request, Version};
use crate::protocol::gate::known_record;
use crate::storage::rows::Record;
use crate::storage::{Read, Storage, StorageError};

/// Number of rows that a procedure reads at a time.
const ROWS_AT_A_TIME: u32 = 256;

/// The rows that a procedure can read.
pub(crate) trait ProcedureRows {
    /// The record of a key, unless it is in doubt.
    fn record(&self, key: &Key) -> Result<Option<Record>, StorageError>;

    /// Whether this node refuses all writes of a key now.
    fn refuses_writes(&self, key: &Key) -> bool;

    /// The store, if it has all keys of the cluster.
    fn all_keys(&self) -> Option<&dyn Read>;

    /// Runs a procedure at a hybrid time, and returns the request that it has planned.
    fn plan(&self, millis: u64, procedure: &Procedure<Request>) -> Result<Option<Request>, StorageError> {
        let mut reader = FallibleReader { rows: self, millis, failure: None };
        let request = procedure.plan(&mut reader);
        reader.failure.map_or(Ok(request), Err)
    }
}

impl<S: Storage> ProcedureRows for Node<S> {
    fn record(&self, key: &Key) -> Result<Option<Record>, StorageError> {
        Ok(known_record(&self.cx.store, key, self.cx.replica.policy(key))?
            .ok()
            .filter(|_| !self.holds_back(key)))
    }

    fn refuses_writes(&self, _key: &Key) -> bool {
        self.refuses(self.copies(Ack::Local)).is_some()
    }

    fn all_keys(&self) -> Option<&dyn Read> {
        (!self.state().may_lack_keys()).then_some(&self.cx.store as &dyn Read)
    }
}

impl<S: Storage> Node<S> {
    /// The hybrid time against which deadlines are checked.
    pub(crate) fn read_millis(&self, now: Now) -> u64 {
        self.cx.replica.clock().read_millis(now)
    }
}

/// Keeps an error of the disk for the node. The procedure only learns that it cannot read.
struct FallibleReader<'a, R: ?Sized> {
    rows: &'a R,
    millis: u64,
    failure: Option<StorageError>,
}

impl<R: ProcedureRows + ?Sized> TurnReader for FallibleReader<'_, R> {
    fn millis(&self) -> u64 {
        self.millis
    }

    fn versions(&mut self, key: &Key) -> Option<Vec<Version>> {
        let record = self.rows.record(key).map_err(|error| self.failure = Some(error)).ok()??;
        Some(record.row().unwrap_or_default().versions)
    }

    fn refuses_writes(&self, key: &Key) -> bool {
        self.rows.refuses_writes(key)
    }

    fn rows(&mut self, from: Bound<Bytes>, to: Bound<Bytes>) -> Option<Vec<(Key, Option<Vec<Version>>)>> {
        let query = RecordQuery { from, to, limit: ROWS_AT_A_TIME, reverse: false };
        let found = scan::records(self.rows.all_keys()?, &query);
        let (records, _) = found.map_err(|error| self.failure = Some(error)).ok()?;
        Some(records.into_iter().map(|record| (record.key, record.versions)).collect())
    }
}
