//! The row of [`Table::Meta`] with the revoked certificates. A backup has it, too.
//!
//! ```text
//! revocations   a line for each node: the time in milliseconds, a space, the id
//! ```

use itertools::Itertools;

use super::damaged;
use crate::model::{NodeId, Revocations, WallTime};
use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &[u8] = b"revocations";

pub(crate) fn put(batch: &mut Batch, revocations: &Revocations) {
    let lines = revocations.iter().map(|(node, until)| format!("{} {node}", until.0)).join("\n");
    batch.put(Table::Meta, ROW, lines.into_bytes());
}

pub(crate) fn load(store: &impl Read) -> Result<Revocations, StorageError> {
    let row = store.get(Table::Meta, ROW)?.unwrap_or_default();
    decode(&row).ok_or_else(|| damaged("revocations", "not a list of times and node ids"))
}

fn decode(row: &[u8]) -> Option<Revocations> {
    let revocation = |line: &str| {
        let (until, node) = line.split_once(' ')?;
        Some((NodeId::new(node).ok()?, WallTime(until.parse().ok()?)))
    };
    std::str::from_utf8(row).ok()?.lines().map(revocation).collect()
}
