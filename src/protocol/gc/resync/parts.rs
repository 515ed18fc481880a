//! The questions of a resync about the parts of cells.
//!
//! They travel like those about versions, and name their own dot in `replaces`, which no version does. A part that the
//! peer has deleted is removed at once: that is a write like any other, and needs no GC cut.

use std::collections::{BTreeSet, VecDeque};

use super::{QUESTION_BYTES_MAX, QUESTION_VERSIONS_MAX, Resync};
use crate::model::{DotSet, Key, Policy, Version};
use crate::protocol::conflict::cell::stale::{self, CellPart, PartState};
use crate::protocol::conflict::key_state::Known;
use crate::protocol::conflict::{cell, merge};
use crate::protocol::context::Context;
use crate::protocol::gc::evidence::{self, Weighed, Weighing};
use crate::protocol::wire::message::{HeldVersion, ResyncVerdict};
use crate::storage::rows::verdicts::ResyncFate;
use crate::storage::rows::{self, Record};
use crate::storage::{Read, Storage, StorageError};

/// Maximum number of old keys that clients can increment, or give a new deadline, during one resync.
const CHANGED_KEYS_MAX: usize = 1 << 16;

/// The parts that a resync still has to ask about.
#[derive(Debug, Default)]
pub(super) struct PartQueue {
    waiting: VecDeque<(Key, CellPart)>,
    /// The keys whose parts were added because a client changed them.
    changed: BTreeSet<Key>,
}

impl PartQueue {
    /// Adds the parts of a cell that stays, and returns the fate of any version. `collected` is the GC cut of the peer.
    pub(super) fn check_cell(
        &mut self,
        cx: &Context<impl Storage>,
        collected: &DotSet,
        held: &HeldVersion,
        fate: Option<ResyncFate>,
    ) -> Result<Option<ResyncFate>, StorageError> {
        let (policy, record) = (cx.replica.policy(&held.key), rows::record(&cx.store, &held.key)?);
        if policy != Policy::Counter && !cell::applies(policy, record.versions()) {
            return Ok(fate);
        }
        // A cell may have more than the later write of the peer replaces.
        let is_cell =
            record.versions().iter().any(|version| version.dot == held.dot && cell::of(version).is_some());
        let fate =
            fate.filter(|fate| *fate != ResyncFate::Remove || !is_cell || collected.contains(held.dot));
        if matches!(fate, None | Some(ResyncFate::Reissue)) {
            self.add(policy, &held.key, record.versions());
        }
        Ok(fate)
    }

    fn add(&mut self, policy: Policy, key: &Key, versions: &[Version]) {
        self.waiting.extend(CellPart::all(policy, versions).into_iter().map(|part| (key.clone(), part)));
    }

    /// The parts for the next request; none if nothing waits.
    pub(super) fn take_page(&mut self) -> Vec<(Key, CellPart)> {
        let mut bytes = 0;
        let fits = |(key, _): &&(Key, CellPart)| {
            bytes += key.as_bytes().len() + 96;
            bytes <= QUESTION_BYTES_MAX
        };
        let count = self.waiting.iter().take(QUESTION_VERSIONS_MAX).take_while(fits).count();
        self.waiting.drain(..count).collect()
    }
}

impl Resync {
    /// Whether an increment or a change of the deadline has to wait, because it could save a deleted value from its verdict.
    pub(crate) fn holds_back(
        &self,
        policy: Policy,
        key: &Key,
        versions: &[Version],
        collected: &DotSet,
    ) -> bool {
        match &self.running {
            Some(running) => {
                let changed = &running.parts.changed;
                changed.len() >= CHANGED_KEYS_MAX
                    && !changed.contains(key)
                    && has_part_in(policy, versions, &running.collected)
            }
            None => self.removal.is_some() && has_part_in(policy, versions, collected),
        }
    }

    /// Notes that a client copies these versions into a cell. A running resync may have passed them already.
    pub(crate) fn on_copied(&mut self, policy: Policy, key: &Key, versions: &[Version]) {
        let Some(running) = &mut self.running else { return };
        if has_part_in(policy, versions, &running.collected) && running.parts.changed.insert(key.clone()) {
            running.parts.add(policy, key, versions);
        }
    }
}

fn has_part_in(policy: Policy, versions: &[Version], collected: &DotSet) -> bool {
    CellPart::all(policy, versions)
        .iter()
        .any(|part| collected.contains(part.dot()) || part.dot().origin.is_lasting())
}

/// The question about a part. `tombstone` marks increments.
pub(super) fn question((key, part): &(Key, CellPart)) -> HeldVersion {
    let (dot, tombstone) = (part.dot(), !matches!(part, CellPart::Value(_)));
    HeldVersion { dot, key: key.clone(), stamp: part.stamp(), tombstone, replaces: DotSet::from_iter([dot]) }
}

/// Whether a question is about a part.
pub(super) fn is_question(held: &HeldVersion) -> bool {
    held.replaces.contains(held.dot)
}

/// Decides about a part of a stale member. `Orphan` leaves the decision to the evidence.
pub(super) fn judge(
    store: &impl Read,
    known: Known<'_>,
    policy: Policy,
    held: &HeldVersion,
) -> Result<ResyncVerdict, StorageError> {
    let record = rows::record(store, &held.key)?;
    let state = match (&record, held.tombstone) {
        (Record::Corrupt, _) => PartState::Held,
        (_, true) => stale::state_of_increment(policy, record.versions(), known.collected, held.dot),
        (_, false) => stale::state_of_value(policy, record.versions(), known.collected, held.stamp),
    };
    // No dot set has a lasting origin, so only the evidence tells whether its increments were deleted.
    let has_seen = held.dot.origin.is_lasting() || rows::has_seen(store, known.seen, held.dot)?;
    let is_retired = held.dot.origin.generation() < known.seen.retired().below;
    // The member has it from a backup that is older than the move, and would count it twice.
    if held.tombstone && is_retired && stale::has_as_lasting(policy, record.versions(), held.dot) {
        return Ok(ResyncVerdict::Remove);
    }
    // An earlier value here shows that no delete came later, unless another stale member has brought it back.
    let follows_record = record.versions().iter().all(|version| !version.tombstone)
        && merge::outlives_deletes(policy, record.versions(), held.stamp, &held.replaces)
        && !evidence::is_deleted(store, &held.key, held.stamp)?;
    Ok(match state {
        PartState::Leaving => ResyncVerdict::Remove,
        PartState::Missing if has_seen => ResyncVerdict::Orphan,
        PartState::Missing | PartState::Held if held.tombstone && is_retired && !has_seen => {
            ResyncVerdict::Reissue
        }
        // A delete replaces an earlier value that it has not seen, but no such increment.
        PartState::Missing
            if !held.tombstone
                && !follows_record
                && held.stamp <= rows::gc_watermark(store, rows::chunk(&held.key))? =>
        {
            ResyncVerdict::Orphan
        }
        PartState::Missing | PartState::Held => ResyncVerdict::Keep,
    })
}

/// Removes the parts that the peer has deleted, and keeps the increments that it would drop.
pub(super) fn carry_out(
    cx: &mut Context<impl Storage>,
    weighing: &Weighing<'_>,
    parts: &[(Key, CellPart)],
    verdicts: &[ResyncVerdict],
) -> Result<(), StorageError> {
    for (asked, verdict) in parts.iter().zip(verdicts) {
        let is_deleted = match verdict {
            ResyncVerdict::Remove => true,
            ResyncVerdict::Orphan => weighing.weigh(&cx.store, &question(asked))? == Weighed::Deleted,
            ResyncVerdict::Keep => false,
            ResyncVerdict::Reissue => {
                if let (key, CellPart::Increments(id, ..)) = asked
                    && cx.replica.keep_increments(cx.now, &mut cx.store, &mut cx.rng, key, id.origin)?
                {
                    cx.out.count("versions_reissued", 1);
                }
                false
            }
        };
        let joined = cx.membership.me().joined;
        if is_deleted && cx.replica.remove_part(cx.now, &mut cx.store, &mut cx.rng, asked, joined)? {
            cx.out.count("parts_removed_by_resync", 1);
        }
    }
    Ok(())
}
