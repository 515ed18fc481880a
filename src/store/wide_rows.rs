//! Takes the size of a row with many large versions from the byte budget, before a reader loads it for its client.

use std::sync::Arc;

use super::error::StoreError;
use super::reply_room::ReplyRoom;
use super::state::Store;
use crate::model::Key;
use crate::storage::partition::PartitionReader;
use crate::storage::rows;

/// A row is wide from this size on.
pub(super) const WIDE_BYTES_MIN: usize = 2 << 20;

impl Store {
    /// Waits for room for the siblings of a key on this node's disk. `None` unless its row is wide.
    pub(crate) async fn room_for_siblings(&self, key: &Key) -> Result<Option<Arc<ReplyRoom>>, StoreError> {
        let partition = self.partition_of(key);
        let measure = move |store: &Store, key: &Key, enough| {
            store.snapshot(|disk| rows::size_apart(&PartitionReader::new(disk, partition), key, enough))
        };
        if measure(self, key, WIDE_BYTES_MIN)? < WIDE_BYTES_MIN {
            return Ok(None);
        }
        let key = key.clone();
        let bytes = self.heavy(move |store| measure(store, &key, usize::MAX)).await?;
        let room = ReplyRoom::new(self.byte_budget().hold());
        room.reserve(self, bytes).await?;
        Ok(Some(room))
    }
}
