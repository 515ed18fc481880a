//! Lets a restore replace the keys whose records are lost.

use crate::model::{Key, TroubleKind};
use crate::store::{Store, StoreError};

/// Runs `write`. If it meets a record that no member can repair, deletes the key and runs it again.
pub(super) async fn over_lost_records<T, F: Future<Output = Result<T, StoreError>>>(
    store: &Store,
    key: &Key,
    write: impl Fn() -> F,
) -> Result<(), StoreError> {
    match write().await {
        Err(error) if error.is_corrupt() && has_every_search_ended(store).await? => {
            store.delete(key.as_bytes()).await?;
            write().await.map(drop)
        }
        written => written.map(drop),
    }
}

/// While a record waits for its repair, a member that is down may have a later value than the backup.
async fn has_every_search_ended(store: &Store) -> Result<bool, StoreError> {
    let troubles = store.status().await?.troubles;
    Ok(!troubles.iter().any(|trouble| matches!(trouble.kind, TroubleKind::CorruptRecords(_))))
}
