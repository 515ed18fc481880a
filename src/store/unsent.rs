//! The writes that have not left this node: no other member is known to have them.

use super::error::StoreError;
use super::state::Store;
use crate::model::{Dot, Key, PartitionId, Stamp};
use crate::storage::partition::PartitionReader;
use crate::storage::rows;

/// The place of a write in the list: by partition, and then in the order of its process.
pub(crate) type UnsentPosition = (PartitionId, Dot);

/// A stored version that only this node has. One that a later write has replaced is not listed.
#[derive(Debug)]
pub(crate) struct UnsentWrite {
    pub key: Key,
    pub stamp: Stamp,
    pub is_delete: bool,
}

/// A part of the list.
#[derive(Debug, Default)]
pub(crate) struct UnsentPage {
    /// The number of all unsent writes, also of replaced ones.
    pub count: u64,
    pub writes: Vec<UnsentWrite>,
    /// The beginning of the next page.
    pub next: Option<UnsentPosition>,
}

impl Store {
    /// Reads up to `limit` unsent writes from a position on.
    pub(crate) async fn unsent(
        &self,
        start: Option<UnsentPosition>,
        limit: usize,
    ) -> Result<UnsentPage, StoreError> {
        let status = self.status().await?;
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                let mut page = UnsentPage { count: status.unsent_count(), ..UnsentPage::default() };
                let mut left = limit;
                for (partition, dots) in &status.unsent {
                    let replica = PartitionReader::new(disk, *partition);
                    for (origin, first, last) in dots.iter() {
                        let last = Dot { origin, seq: last };
                        if start > Some((*partition, last)) {
                            continue;
                        }
                        let first = (*partition, Dot { origin, seq: first });
                        let (_, first) = start.map_or(first, |start| start.max(first));
                        for (dot, key) in rows::dots(&replica, first, last, left + 1)? {
                            if left == 0 {
                                return Ok(UnsentPage { next: Some((*partition, dot)), ..page });
                            }
                            left -= 1;
                            let record = rows::version(&replica, &key, dot)?;
                            let version =
                                record.versions().iter().find(|it| it.dot == dot && it.side_note().is_none());
                            page.writes.extend(version.map(|version| UnsentWrite {
                                key,
                                stamp: version.stamp,
                                is_delete: version.tombstone || version.deletes_history(),
                            }));
                        }
                    }
                }
                Ok(page)
            })
        };
        self.heavy(read).await
    }
}
