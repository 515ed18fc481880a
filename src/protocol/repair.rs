//! Repairs: a node takes the versions that a sync session or a read has found missing here, unless they were deleted.
//!
//! After the loss of an only copy, a node still claims the dots that the lost version had replaced. A peer that catches up from it can
//! therefore count a delete as seen and keep the deleted value, while the others garbage-collect the tombstone. A node that is
//! offered such a value recognizes it by its [evidence](super::gc::evidence), and deletes it again. If a value that
//! seemed replaced stays, the node [recalls](super::replica::recalls) the cursors of the change feed.

use crate::model::{Entry, Stamp};
use crate::protocol::conflict::merge;
use crate::protocol::context::Context;
use crate::protocol::outbox::Level;
use crate::protocol::replica::Merged;
use crate::storage::rows::evidence::{self, KeyHash};
use crate::storage::{Storage, StorageError, rows};

/// Merges entries that came through an open handshake. Returns a result for each.
pub(super) fn take(cx: &mut Context<impl Storage>, entries: &[Entry]) -> Result<Vec<Merged>, StorageError> {
    let deletes: Vec<Option<Stamp>> =
        entries.iter().map(|entry| collected_delete(cx, entry)).collect::<Result<_, _>>()?;
    let replaced: Vec<bool> = entries
        .iter()
        .map(|entry| cx.replica.seems_replaced(cx.now, &cx.store, entry))
        .collect::<Result<_, _>>()?;
    let mut results = cx.replica.repair_all(cx.now, &mut cx.store, entries)?;
    for ((entry, delete), result) in entries.iter().zip(deletes).zip(&mut results) {
        let Some(deleted_at) = delete.filter(|_| *result == Merged::Won) else { continue };
        // The earliest timestamp that beats the value leaves all other writes alone.
        let stamp = deleted_at.min(entry.version.stamp.next());
        let tombstone = cx.replica.tombstone_for(cx.now, &mut cx.rng, entry, stamp);
        if cx.replica.merge(cx.now, &mut cx.store, &tombstone)? == Merged::Won {
            *result = Merged::Lost;
            let text = format!("a peer had missed the delete of {}; the value is deleted again", entry.key);
            cx.out.event(Level::Warn, "delete-repeated", text);
        }
    }
    if results.iter().zip(replaced).any(|(result, seemed_replaced)| seemed_replaced && *result == Merged::Won)
    {
        cx.replica.recall_cursors(&mut cx.rng);
    }
    Ok(results)
}

/// The timestamp of the garbage-collected delete or expired version that has replaced this entry here, if there is one.
fn collected_delete(cx: &mut Context<impl Storage>, entry: &Entry) -> Result<Option<Stamp>, StorageError> {
    let Entry { key, version } = entry;
    let replica = &cx.replica;
    if !replica.seen().contains(version.dot)
        || replica.is_over(cx.now, version)
        || replica.policy(key).is_history()
    {
        return Ok(None);
    }
    // The version may have expired here before the clock was set back. The evidence is then a sibling's, or its own.
    if merge::expires_beside_later(replica.policy(key), version) {
        return Ok(None);
    }
    let is_later = |at: &Stamp| *at > version.stamp || *at == version.stamp && version.expires_at.is_none();
    let Some(at) = evidence::deleted_at(&cx.store, KeyHash::of(key))?.filter(is_later) else {
        return Ok(None);
    };
    // A corrupt record may have held the version, as a sibling of the delete.
    cx.replica.quarantine(&mut cx.store, key)?;
    let is_lost = !cx.replica.seen().contains(version.dot)
        || rows::quarantined_dots(&cx.store, key)?.contains(&version.dot);
    Ok((!is_lost).then_some(at))
}
