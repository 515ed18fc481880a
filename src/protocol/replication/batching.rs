//! The sizes and forms in which entries travel, in pushes and in streams.

use crate::model::{Entry, Key, NodeId, ProtocolRange, Version};
use crate::protocol::context::Context;

/// Maximum size of the entries in one push or in one part of a stream step in bytes, so that it fits into a
/// frame. A single larger entry is sent alone.
pub const BATCH_BYTES_MAX: usize = 48 * 1024;

/// Whether a peer is far, and knows the messages that spare its link.
pub(super) fn is_spared<S>(cx: &Context<S>, peer: &NodeId) -> bool {
    cx.out.links.is_far(peer) && knows_renewals(cx)
}

/// The replicas of partitions send whole versions only.
pub(super) fn knows_renewals<S>(cx: &Context<S>) -> bool {
    cx.membership.me().protocol != ProtocolRange::OF_REPLICA
}

/// Approximate size of an entry in a message in bytes.
pub fn size(entry: &Entry) -> usize {
    entry_size(&entry.key, &entry.version)
}

/// Approximate size in bytes of a message entry with this key and version.
pub fn entry_size(key: &Key, version: &Version) -> usize {
    100 + key.as_bytes().len() + version.content_type.len() + version.size()
}

/// Splits entries into batches of at most [`BATCH_BYTES_MAX`], in order. A larger entry gets its own batch.
pub fn batches(entries: Vec<Entry>) -> Vec<Vec<Entry>> {
    batches_within(BATCH_BYTES_MAX, entries)
}

/// Splits entries into batches of at most `bytes_max`, in order. A larger entry gets its own batch.
pub fn batches_within(bytes_max: usize, entries: Vec<Entry>) -> Vec<Vec<Entry>> {
    let mut out: Vec<Vec<Entry>> = Vec::new();
    let mut bytes = 0;
    for entry in entries {
        let size = size(&entry);
        match out.last_mut() {
            Some(batch) if bytes + size <= bytes_max => batch.push(entry),
            _ => {
                out.push(vec![entry]);
                bytes = 0;
            }
        }
        bytes += size;
    }
    out
}
