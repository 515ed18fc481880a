//! GC evidence: a node remembers which keys it has garbage-collected, and the timestamps of their deletes.
//!
//! A GC watermark stands for a whole group of keys, so it only shows that a version *may* have been deleted. The evidence
//! decides. A resync copies it from the peer, so a node has the evidence for all cuts in its `collected`. The evidence has a
//! limit, and data from below cluster level 3 has none. Its [`Gaps`] tell up to which timestamps it is incomplete.
//!
//! A disk has 4096 groups of keys, and keeps evidence of the latest 320 or more collected keys of each.

use std::collections::BTreeMap;

use crate::model::{DotSet, Key, Stamp};
use crate::protocol::context::Context;
use crate::protocol::wire::message::{Evidence, HeldVersion};
use crate::storage::rows::evidence::{self, Gaps, KeyHash};
use crate::storage::{Batch, Read, Storage, StorageError, rows};

/// Maximum number of keys in one message, so that it fits into a frame.
const MESSAGE_KEYS_MAX: usize = 2048;
/// If the evidence of a collection reaches back less than this, as for a busy queue, a removal only widens its gap.
const BUSY_MILLIS: u64 = 10_000;

/// Records that a tombstone or an expired version is removed for good.
pub(crate) fn record_in(cx: &mut Context<impl Storage>, key: &Key, stamp: Stamp) -> Result<(), StorageError> {
    cx.replica.note_watermark(stamp);
    if cx.replica.bounds().keeps_evidence {
        return record(&mut cx.store, key, stamp);
    }
    evidence::widen(&mut cx.store, Gaps { unrecorded: stamp, ..Gaps::default() })?;
    raise_watermark(&mut cx.store, key, stamp)
}

/// Stores the evidence of such a version, and raises its GC watermark.
fn record(store: &mut impl Storage, key: &Key, stamp: Stamp) -> Result<(), StorageError> {
    let hash = KeyHash::of(key);
    let is_busy = stamp.millis < evidence::own_gap(store, hash)?.millis + BUSY_MILLIS;
    evidence::add(store, hash.gap().filter(|_| is_busy && key.row_part().is_some()).unwrap_or(hash), stamp)?;
    raise_watermark(store, key, stamp)
}

/// Makes all further writes of a key later than `stamp`, here and at each node that resyncs from this one.
pub(super) fn write_after(
    cx: &mut Context<impl Storage>,
    key: &Key,
    stamp: Stamp,
) -> Result<(), StorageError> {
    cx.replica.note_watermark(stamp);
    raise_watermark(&mut cx.store, key, stamp)
}

fn raise_watermark(store: &mut impl Storage, key: &Key, stamp: Stamp) -> Result<(), StorageError> {
    let chunk = rows::chunk(key);
    if rows::gc_watermark(store, chunk)? >= stamp {
        return Ok(());
    }
    let mut batch = Batch::default();
    rows::put_gc_watermark(&mut batch, chunk, stamp);
    store.apply(batch)
}

/// Whether there is evidence that a key was deleted at this timestamp or later.
pub(crate) fn is_deleted(store: &impl Read, key: &Key, stamp: Stamp) -> Result<bool, StorageError> {
    Ok(evidence::deleted_at(store, KeyHash::of(key))? >= Some(stamp))
}

/// Whether a key may have been deleted at this timestamp or later, in one of these gaps of the evidence.
pub(crate) fn may_be_deleted(
    store: &impl Read,
    gaps: Gaps,
    key: &Key,
    stamp: Stamp,
) -> Result<bool, StorageError> {
    Ok(stamp <= gaps.end().max(evidence::own_gap(store, KeyHash::of(key))?)
        && stamp <= rows::gc_watermark(store, rows::chunk(key))?)
}

/// The next part of this node's evidence, for a peer that resyncs.
pub(super) fn part(store: &impl Read, nonce: u64, after: Option<u64>) -> Result<Evidence, StorageError> {
    let page = evidence::page(store, after.map(KeyHash), KeyHash::LAST, MESSAGE_KEYS_MAX)?;
    let Gaps { unrecorded, dropped } = evidence::gaps(store)?;
    let is_last = page.len() < MESSAGE_KEYS_MAX;
    let keys = page.into_iter().map(|(hash, stamp)| (hash.0, stamp)).collect();
    Ok(Evidence { nonce, keys, is_last, unrecorded, dropped })
}

/// Whether a node can have answered a request for the keys after `after` with this part.
pub(super) fn is_well_formed(part: &Evidence, after: Option<u64>) -> bool {
    let hashes = after.into_iter().chain(part.keys.iter().map(|(hash, _)| *hash));
    let mut stamps = part.keys.iter().map(|(_, stamp)| stamp).chain([&part.unrecorded, &part.dropped]);
    hashes.is_sorted_by(|one, next| one < next)
        && stamps.all(|stamp| stamp.millis <= Stamp::MILLIS_MAX)
        && (part.is_last || !part.keys.is_empty())
        && part.keys.len() <= MESSAGE_KEYS_MAX
}

/// The facts that a node has learned while it copied the evidence of a peer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Copied {
    /// The gaps in the peer's evidence.
    pub(super) gaps: Gaps,
    /// Whether this node may have garbage-collected a delete that the peer does not know.
    pub(super) knows_more: bool,
}

impl Copied {
    /// Adds the peer's keys after `after` to this node's evidence.
    pub(super) fn adopt(
        &mut self,
        store: &mut impl Storage,
        after: Option<u64>,
        part: &Evidence,
    ) -> Result<(), StorageError> {
        let last =
            part.keys.last().filter(|_| !part.is_last).map_or(KeyHash::LAST, |(hash, _)| KeyHash(*hash));
        // One more key than the peer has is enough to show that it lacks some.
        let own = evidence::page(store, after.map(KeyHash), last, part.keys.len() + 1)?;
        let mut news: BTreeMap<u64, Stamp> = part.keys.iter().copied().collect();
        for (hash, stamp) in own {
            let theirs = news.get(&hash.0).copied();
            self.knows_more |= theirs < Some(stamp);
            if theirs <= Some(stamp) {
                news.remove(&hash.0);
            }
        }
        let unrecorded = evidence::gaps(store)?.unrecorded;
        self.knows_more |= unrecorded != Stamp::default() && unrecorded != part.unrecorded;
        self.gaps = Gaps { unrecorded: part.unrecorded, dropped: part.dropped };
        news.into_iter().try_for_each(|(hash, stamp)| evidence::add(store, KeyHash(hash), stamp))
    }
}

/// The verdict of the evidence on a version that the peer of a resync has not seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Weighed {
    /// Its key was not deleted later.
    Alive,
    /// The evidence does not reach back to it, but no member has seen it. It stays, and is reported.
    Unknown,
    /// Its key was deleted later, or it may be a value that the cluster had seen and deleted.
    Deleted,
}

/// The facts of a resync by which a node weighs the evidence.
pub(super) struct Weighing<'a> {
    /// The gaps in the peer's evidence.
    pub(super) gaps: Gaps,
    /// The peer's GC cuts.
    pub(super) collected: &'a DotSet,
    /// The peer takes all dots below this generation as seen.
    pub(super) retired_below: u32,
    /// The latest timestamp that this node had garbage-collected before the resync.
    pub(super) own_latest: Stamp,
}

impl Weighing<'_> {
    /// Whether the peer takes the dot of this version as seen.
    pub(super) fn is_retired(&self, held: &HeldVersion) -> bool {
        held.dot.origin.generation() < self.retired_below
    }

    /// Decides about a version that is not later than the peer's GC watermark. `store` has the peer's evidence.
    pub(super) fn weigh(&self, store: &impl Read, held: &HeldVersion) -> Result<Weighed, StorageError> {
        if is_deleted(store, &held.key, held.stamp)? {
            return Ok(Weighed::Deleted);
        }
        let end = self.gaps.end().max(evidence::own_gap(store, KeyHash::of(&held.key))?);
        // This node may have dropped some of the peer's keys to make room.
        if held.stamp > end.max(evidence::gaps(store)?.dropped) {
            return Ok(Weighed::Alive);
        }
        Ok(if self.is_retired(held) {
            Weighed::Deleted
        } else if self.collected.contains(held.dot) {
            // The peer has adopted a cut with this version, and has not received the data yet. If the cut came from this
            // node's side, so did the gaps, and this node has missed none of their deletes.
            if self.own_latest < end { Weighed::Deleted } else { Weighed::Alive }
        } else if held.stamp <= self.gaps.unrecorded {
            Weighed::Deleted
        } else {
            Weighed::Unknown
        })
    }
}

#[cfg(test)]
#[path = "evidence_tests.rs"]
mod tests;
