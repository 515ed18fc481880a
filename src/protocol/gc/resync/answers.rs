//! The peer's side of a resync: it answers the requests of a stale member.

use super::verdict::{RecordSays, StaleVersion};
use super::*;
use crate::model::{Stamp, Strategy, Version};
use crate::protocol::conflict::cell;
use crate::storage::rows::evidence::Gaps;

impl Resync {
    /// Answers a peer's request for the GC watermarks after a chunk.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_gc_watermarks_request(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        GcWatermarksRequest { handshake_id, nonce, after }: GcWatermarksRequest,
    ) -> Result<(), StorageError> {
        if !self.accept(cx, handshakes, handshake_id) {
            return Ok(());
        }
        let mut chunks = rows::gc_watermarks_after(&cx.store, after, GC_WATERMARKS_MAX + 1)?;
        let is_last = chunks.len() <= GC_WATERMARKS_MAX;
        chunks.truncate(GC_WATERMARKS_MAX);
        cx.out.send(from, Message::GcWatermarks(GcWatermarks { nonce, chunks, is_last }));
        Ok(())
    }

    /// Decides about the versions of a stale member.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_resync_check(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        ResyncCheck { handshake_id, nonce, held }: ResyncCheck,
    ) -> Result<(), StorageError> {
        if !self.accept(cx, handshakes, handshake_id) {
            return Ok(());
        }
        let gaps = rows::evidence::gaps(&cx.store)?;
        let has_third = cx.membership.counted().iter().any(|member| member != from);
        let remembered = remembered_retired(cx)?;
        let mut fates = Vec::with_capacity(held.len());
        for held in held.iter().take(QUESTION_VERSIONS_MAX) {
            let known = Known { seen: cx.replica.seen(), collected: cx.replica.collected() };
            let policy = cx.replica.policy(&held.key);
            fates.push(match judge(&cx.store, known, policy, held)? {
                ResyncVerdict::Keep if has_third && is_doubtful(&cx.store, known, gaps, policy, held)? => {
                    ResyncVerdict::Remove
                }
                ResyncVerdict::Orphan
                    if remembered.contains(&held.dot.origin) && is_undeleted(&cx.store, gaps, held)? =>
                {
                    ResyncVerdict::Reissue
                }
                verdict => verdict,
            });
        }
        cx.out.send(from, Message::ResyncVerdicts(ResyncVerdicts { nonce, fates }));
        Ok(())
    }

    /// Answers a peer's request for a part of the evidence.
    pub(crate) fn on_evidence_request(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &Handshakes,
        from: &NodeId,
        EvidenceRequest { handshake_id, nonce, after }: EvidenceRequest,
    ) -> Result<(), StorageError> {
        if self.accept(cx, handshakes, handshake_id) {
            cx.out.send(from, Message::Evidence(evidence::part(&cx.store, nonce, after)?));
        }
        Ok(())
    }

    /// Whether this node answers a request. A request is outdated if this node has garbage-collected in the meantime. A node
    /// that carries out verdicts answers none, because it still holds deleted versions.
    fn accept(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes, handshake_id: u64) -> bool {
        if handshake_id != handshakes.handshake_id() || self.removal.is_some() {
            cx.out.count("gc_requests_late", 1);
            return false;
        }
        self.asked = Some(cx.now.mono);
        true
    }
}

/// Decides about a version of a stale member, from the state of this node.
///
/// The version stays if this node holds it, or if a merge with this node's versions will decide about it. A
/// tombstone that this node has not seen always stays, because it cannot restore a value. A transaction that
/// this node has not seen also stays, because it may be based on transactions that were truncated since, unless its key was deleted later.
///
/// # Errors
/// Fails if the disk is broken.
pub fn judge(
    store: &impl Read,
    known: Known<'_>,
    policy: Policy,
    held: &HeldVersion,
) -> Result<ResyncVerdict, StorageError> {
    if parts::is_question(held) {
        return parts::judge(store, known, policy, held);
    }
    let is_retired = held.dot.origin.generation() < known.seen.retired().below;
    let has_dot = rows::has_seen(store, known.seen, held.dot)?;
    let record = rows::record(store, &held.key)?;
    let is_moved = is_retired && cell::stale::has_as_lasting(policy, record.versions(), held.dot);
    // A resync of this node takes a deleted edit out of `seen`, but not out of the GC cut. An edit that looked new would stay
    // (regression `resync_of_a_history_from_a_resynced_peer`).
    let is_in_cut =
        known.collected.contains(held.dot) && held.dot.origin.generation() >= known.collected.retired().below;
    let was_removed =
        !has_dot && is_in_cut && policy.is_history() && evidence::is_deleted(store, &held.key, held.stamp)?;
    let is_seen = has_dot || is_moved || was_removed;
    // A corrupt record brings retired origins back into `seen` until its repair. The member would then collect a tombstone that
    // this node only seems to have (regression `delete_under_an_origin_that_a_corrupt_peer_has_retired`).
    let is_retired =
        is_retired || held.tombstone && held.dot.origin.generation() < known.collected.retired().below;
    let record_says = compare(store, known.collected, policy, held, is_seen, &record)?;
    StaleVersion { record_says, is_seen, is_retired }.verdict(
        || Ok(!rows::dots(store, held.dot, held.dot, 1)?.is_empty()),
        || Ok(held.stamp > rows::gc_watermark(store, rows::chunk(&held.key))?),
    )
}

/// Compares a version of a stale member with this node's record, and with its evidence of deletes.
fn compare(
    store: &impl Read,
    collected: &DotSet,
    policy: Policy,
    held: &HeldVersion,
    is_seen: bool,
    record: &Record,
) -> Result<RecordSays, StorageError> {
    let is_before_delete = || evidence::is_deleted(store, &held.key, held.stamp);
    if matches!(record, Record::Corrupt) {
        // The record may contain the version, unless it is later than a collected delete that has beaten the version.
        let is_later = !policy.keeps_concurrent() && !held.tombstone && is_before_delete()?;
        return Ok(if is_later { RecordSays::Deleted } else { RecordSays::Accounted });
    }
    let versions = record.versions();
    if merge::loses_to_collected(policy, versions, collected, held.dot, held.stamp) {
        return Ok(RecordSays::Beaten);
    }
    // The member could spread the value before its successor reaches it (regression `deleted_value_behind_a_later_tombstone`).
    if has_successor(policy, versions, held) && is_before_delete()? {
        return Ok(RecordSays::Deleted);
    }
    // An older version in the record shows that no delete came later, unless another stale member has brought it back.
    let has_older = merge::outlives_deletes(policy, versions, held.stamp, &held.replaces);
    let is_brought_back = has_older && !policy.keeps_concurrent() && is_before_delete()?;
    let follows_record = has_older && !is_brought_back;

    // A strategy that applies or drops the member's branch must know that its value was deleted.
    let follows_deletes =
        policy.strategy().is_some_and(|it| !matches!(it, Strategy::PreferLocal | Strategy::Fail));
    let is_of_deleted_value = follows_deletes && is_before_delete()?;
    // A first edit has no base whose removal would take it along. Side notes have no timestamp.
    if is_of_deleted_value && !is_seen && held.stamp > Stamp::default() {
        return Ok(RecordSays::Deleted);
    }
    let is_truncated = is_seen && versions.iter().all(|version| version.dot != held.dot);
    let went_with_delete = is_truncated && is_of_deleted_value;
    let is_merged = merge::accounts_for(policy, is_seen, versions, held.dot, held.stamp) && !went_with_delete;
    if is_merged || cell::stale::is_continued(policy, versions, collected, held.dot) {
        return Ok(RecordSays::Accounted);
    }
    // A tombstone cannot restore a value.
    Ok(if follows_record || held.tombstone { RecordSays::OutlivesDeletes } else { RecordSays::Nothing })
}

/// The retired origins of which this node still knows each dot that the cluster has seen. A disk forgets the oldest first.
fn remembered_retired(cx: &Context<impl Storage>) -> Result<std::ops::Range<Origin>, StorageError> {
    let retired = cx.replica.seen().retired();
    let (ranges, end) = (rows::retired_ranges(&cx.store, retired.below)?, Origin::new(retired.below, 0));
    if ranges.includes_retired(retired) {
        return Ok(Origin(0)..end);
    }
    // A copy may have brought only the last ranges of the first origin.
    let is_pruned = ranges.origin_count() >= cx.replica.bounds().retired_origins;
    Ok(ranges.origins().nth(1).filter(|_| is_pruned).unwrap_or(end)..end)
}

/// Whether only a gap in the evidence speaks against a version that no member has seen. Its node cannot tell that by itself once
/// the origin is retired.
fn is_undeleted(store: &impl Read, gaps: Gaps, held: &HeldVersion) -> Result<bool, StorageError> {
    Ok(!parts::is_question(held)
        && held.stamp > gaps.unrecorded
        && evidence::may_be_deleted(store, gaps, &held.key, held.stamp)?
        && !evidence::is_deleted(store, &held.key, held.stamp)?)
}

/// Whether a value is replaced here, and may have been deleted before that without evidence. If this node then lost its disk, the
/// stale member would give the value back to a third one. It need not keep the value: all members have seen the dots of a GC cut.
fn is_doubtful(
    store: &impl Read,
    known: Known<'_>,
    gaps: Gaps,
    policy: Policy,
    held: &HeldVersion,
) -> Result<bool, StorageError> {
    // A cut covers all dots of a retired origin, also those that no member has seen. This node may have removed any other
    // dot from `seen` in a resync of its own.
    let is_retired = held.dot.origin.generation() < known.collected.retired().below;
    Ok(!parts::is_question(held)
        && known.collected.contains(held.dot)
        && evidence::may_be_deleted(store, gaps, &held.key, held.stamp)?
        && (!is_retired || rows::has_seen(store, known.seen, held.dot)?)
        && is_replaced(store, policy, held)?)
}

/// Whether a value has a successor here, or had one in a corrupt record (regression `delete_without_evidence_and_a_corrupt_successor`).
fn is_replaced(store: &impl Read, policy: Policy, held: &HeldVersion) -> Result<bool, StorageError> {
    let record = rows::record(store, &held.key)?;
    if !matches!(record, Record::Corrupt) {
        return Ok(has_successor(policy, record.versions(), held));
    }
    // The log names the versions of a corrupt record until its quarantine does.
    Ok(!held.tombstone
        && (!policy.keeps_concurrent() || policy.has_causality_tokens())
        && !rows::quarantined_dots(store, &held.key)?.contains(&held.dot)
        && rows::dots(store, held.dot, held.dot, 1)?.is_empty())
}

/// Whether `versions` are one later write or delete of the whole value.
fn has_successor(policy: Policy, versions: &[Version], held: &HeldVersion) -> bool {
    !held.tombstone
        && !policy.keeps_concurrent()
        && matches!(versions, [later] if (later.stamp, later.tombstone && held.key.row_part().is_some()) > (held.stamp, false) && cell::of(later).is_none())
}
