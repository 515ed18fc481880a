//! Resync: a node that missed a garbage collection checks each of its versions with a peer.
//!
//! A resync starts when a peer has garbage-collected dots that this node has not seen. Possible causes are a
//! restored backup, a disk that lost data or was cloned, and a removed member that returned. The peer decides
//! about each version of the stale member:
//! - The peer holds the version too: it stays.
//! - The peer has seen the version and no longer holds it: it was deleted, so it is removed.
//! - The peer holds a later version that it is about to remove: the stale member may never receive that one, so
//!   its own version is removed too.
//! - The peer has not seen the version, and it is later than the GC watermark of its keys, or beats a value that the
//!   peer still holds, with no evidence of a later delete: it stays. If its origin is retired, it gets a new dot.
//! - The peer has not seen the version, and it is older: the [evidence](super::evidence) decides. If its key was deleted
//!   later, it becomes *orphaned*. Otherwise it stays.
//!
//! A cell contains older values and increments. The node asks about these `parts` one by one.
//!
//! Only a resync removes a version from a node because a peer does not have it. It may also remove values that the peer has
//! replaced. Unless the evidence shows a delete under `lww`, the node then calls no key absent until it has caught up with a peer.
//!
//! The verdicts are only stored at first, so an interrupted resync has removed nothing. After the last one, a single turn
//! adds the peer's GC cut to `collected` and makes them binding. The node then carries them out.
//!
//! The stale member exchanges no data until the resync ends. Clients can still write. The node first adopts
//! the peer's GC watermarks, so that new writes get later timestamps. The peer keeps no state for it.
//!
//! A tombstone that the peer has not seen stays, because a delete restores nothing.
//!
//! The peer postpones its own collection for at most five minutes. If it then collects only what the stale
//! member had seen, the verdicts stay valid and the resync goes on. Otherwise it starts again, as it does
//! if the peer loses its disk.
//!
//! Both sides of a network partition may remove each other, and collect alone. Each side then resyncs from
//! the other, and the halves merge, as the scenario `split_by_force` tests. So a side that goes on alone
//! needs no cluster id of its own.

mod answers;
mod parts;
mod removal;
mod requests;
mod verdict;

use std::collections::BTreeSet;
use std::time::Duration;

use rand::Rng;

use self::parts::PartQueue;
use self::removal::Removal;
use crate::model::{Dot, DotSet, Instant, Key, NodeId, Origin, Policy, Stamp};
use crate::protocol::backoff::backoff;
use crate::protocol::conflict::cell::stale::CellPart;
use crate::protocol::conflict::key_state::Known;
use crate::protocol::conflict::{merge, siblings};
use crate::protocol::context::Context;
use crate::protocol::gc::evidence::{self, Copied, Weighed, Weighing};
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::gc::histories;
use crate::protocol::outbox::{Level, Outbox};
use crate::protocol::questions::Asking;
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::{
    Evidence, EvidenceRequest, GcWatermarks, GcWatermarksRequest, HeldVersion, Message, ResyncCheck,
    ResyncVerdict, ResyncVerdicts,
};
use crate::storage::rows::verdicts::{self, ResyncFate};
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Read, Storage, StorageError};

/// Maximum number of versions in one request.
pub const QUESTION_VERSIONS_MAX: usize = 256;
/// Maximum size of the keys in one request in bytes, so that it fits into a frame.
pub const QUESTION_BYTES_MAX: usize = 32 * 1024;
/// Maximum number of chunks in one reply.
pub const GC_WATERMARKS_MAX: usize = 1024;
/// Maximum number of consecutive requests without a reply. After that, the node aborts the resync, unless it would
/// choose the same peer again.
pub const FAILURES_MAX: u32 = 5;
/// Time after its last request during which a peer still counts as resyncing from this node.
pub const REFERENCE_PATIENCE: Duration = Duration::from_secs(2);
/// Maximum number of keys that one resync names in the log because their evidence has run out.
const NAMED_KEYS_MAX: u64 = 100;

/// The resync of this node, if one is running, and the requests of peers that resync from this node.
#[derive(Debug)]
pub struct Resync {
    timing: Timing,
    running: Option<Running>,
    /// Set while the verdicts are carried out.
    removal: Option<Removal>,
    /// The latest timestamp that this node had garbage-collected before it adopted the GC watermarks of a peer.
    own_latest: Option<Stamp>,
    /// Time of the last request from a peer that resyncs from this node.
    asked: Option<Instant>,
    /// The peer of the last resync. It has the successors of the values that were removed.
    pub(crate) reference: Option<NodeId>,
}

#[derive(Debug)]
struct Running {
    peer: NodeId,
    /// The peer's handshake id.
    handshake_id: u64,
    /// The dots that the peer had garbage-collected when it had this handshake id.
    collected: DotSet,
    question: Question,
    parts: PartQueue,
    nonce: u64,
    asking: Asking,
    /// `None` until the first evidence has arrived.
    copied: Option<Copied>,
    /// Number of versions that stay although the evidence does not reach back to them.
    unknown: u64,
    /// Whether the resync is logged. It is not logged if this node has no versions to check.
    is_told: bool,
    /// The keys whose records were found corrupt. Each interrupts the questions only once.
    corrupt: BTreeSet<Key>,
    corrupt_page: Option<CorruptPage>,
}

/// The next versions to ask about, if some of their records are corrupt. These have to move to quarantine first. That saves their
/// readable versions, which would otherwise get no verdict.
#[derive(Debug)]
pub(crate) struct CorruptPage {
    pub first: Dot,
    pub keys: Vec<Key>,
}

#[derive(Debug)]
enum Question {
    Horizons {
        after: Option<u16>,
    },
    Evidence {
        after: Option<u64>,
    },
    Versions {
        held: Vec<HeldVersion>,
    },
    /// `next` is the first version after them.
    Parts {
        parts: Vec<(Key, CellPart)>,
        next: Dot,
    },
}

impl Resync {
    /// Creates the state without a running resync.
    pub fn new(timing: Timing) -> Resync {
        Resync { timing, running: None, removal: None, own_latest: None, asked: None, reference: None }
    }

    /// Continues a resync whose verdicts were not all carried out before the last stop.
    pub(crate) fn resume(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        if let Some(peer) = verdicts::decided(&cx.store)? {
            handshakes.suspend(cx, true);
            cx.out.event(Level::Info, "resync", format!("continuing the resync from {peer}"));
            self.removal = Some(Removal::new(peer, cx.now.mono, true));
        }
        Ok(())
    }

    /// Whether this node is resyncing.
    pub fn is_running(&self) -> bool {
        self.running.is_some() || self.removal.is_some()
    }

    /// Whether a peer is resyncing from this node.
    pub fn is_reference(&self, now: Instant) -> bool {
        self.asked.is_some_and(|asked| now.since(asked) < REFERENCE_PATIENCE)
    }

    /// Returns the time of the next retry.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let removal = self.removal.as_ref().map(|removal| removal.next);
        removal.or(self.running.as_ref().map(|running| running.asking.next_attempt()))
    }

    /// Starts a resync if a peer requires one, aborts it if the peer has changed or is unreachable, and
    /// repeats requests that were not answered. Carries out the verdicts once all have arrived.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn look(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        self.carry_out(cx, handshakes)?;
        if self.removal.is_some() {
            return Ok(());
        }
        if let Some(running) = &mut self.running {
            let is_valid = running.follow(cx, handshakes);
            let is_there = cx.membership.reachable().contains(&running.peer);
            if !is_valid || !is_there || running.gives_up(cx, handshakes) {
                cx.out.count("resyncs_aborted", 1);
                if running.is_told {
                    cx.out.event(
                        Level::Info,
                        "resync-left",
                        format!("stopped the resync from {}", running.peer),
                    );
                }
                self.running = None;
                handshakes.suspend(cx, false);
            }
        }
        if self.running.is_none() {
            self.begin(cx, handshakes)?;
        }
        if let Some(running) =
            self.running.as_mut().filter(|running| running.asking.next_attempt() <= cx.now.mono)
        {
            let pause =
                backoff(&self.timing, (running.asking.unanswered() + 1).min(FAILURES_MAX), &mut cx.rng);
            if !running.asking.attempt(cx.now.mono, &cx.out.links, &running.peer, pause) {
                return Ok(());
            }
            if running.asking.unanswered() > 1 {
                // The peer's handshake id may have changed.
                handshakes.refresh(cx, &running.peer);
            }
            running.ask(&mut cx.out);
        }
        Ok(())
    }

    fn begin(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        debug_assert!(!self.is_running(), "one resync runs at a time");
        let Some(peer) = handshakes.choose_reference(cx) else { return Ok(()) };
        let (Some(handshake_id), Some(collected)) =
            (handshakes.handshake_id_of(&peer), handshakes.behind(cx, &peer))
        else {
            return Ok(());
        };
        let collected = collected.clone();
        // Peers would treat new writes under a retired origin as already seen, so this node must write under a later
        // one.
        cx.replica.begin_generation(collected.retired().below);
        handshakes.suspend(cx, true);
        verdicts::discard(&mut cx.store)?;
        if self.own_latest.is_none() {
            self.own_latest = Some(rows::evidence::latest_collected(&cx.store)?);
        }
        let is_told = !rows::dots(&cx.store, FIRST, LAST, 1)?.is_empty();
        if is_told {
            cx.out.event(
                Level::Info,
                "resync",
                format!("checking all versions with {peer}, which garbage-collected without this node"),
            );
        }
        let running = Running {
            peer,
            handshake_id,
            collected,
            question: Question::Horizons { after: None },
            parts: PartQueue::default(),
            nonce: cx.rng.next_u64(),
            asking: Asking::sent(cx.now.mono, self.timing.retry_min),
            copied: None,
            unknown: 0,
            is_told,
            corrupt: BTreeSet::new(),
            corrupt_page: None,
        };
        running.ask(&mut cx.out);
        self.running = Some(running);
        Ok(())
    }

    /// Adopts the GC watermarks of the peer.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_gc_watermarks(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        GcWatermarks { nonce, chunks, is_last }: GcWatermarks,
    ) -> Result<(), StorageError> {
        let silence_max = self.timing.silence_max;
        let Some(running) = self.expecting(from, nonce) else { return Ok(()) };
        let Question::Horizons { after } = &mut running.question else { return Ok(()) };
        rows::evidence::begin(&mut cx.store)?;
        let mut batch = Batch::default();
        for (chunk, stamp) in chunks.iter().filter(|(chunk, _)| *chunk < rows::CHUNKS) {
            if stamp.millis <= Stamp::MILLIS_MAX && rows::gc_watermark(&cx.store, *chunk)? < *stamp {
                rows::put_gc_watermark(&mut batch, *chunk, *stamp);
                cx.replica.note_watermark(*stamp);
            }
        }
        cx.store.apply(batch)?;
        match chunks.last().filter(|_| !is_last) {
            Some((chunk, _)) if after.is_none_or(|after| after < *chunk) => {
                *after = Some(*chunk);
                running.go_on(cx, silence_max);
                Ok(())
            }
            _ => {
                running.question = Question::Evidence { after: None };
                running.go_on(cx, silence_max);
                Ok(())
            }
        }
    }

    /// Adopts a part of the peer's evidence.
    pub(crate) fn on_evidence(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        from: &NodeId,
        part: &Evidence,
    ) -> Result<(), StorageError> {
        let silence_max = self.timing.silence_max;
        let Some(running) = self.expecting(from, part.nonce) else { return Ok(()) };
        let Question::Evidence { after } = &mut running.question else { return Ok(()) };
        if !evidence::is_well_formed(part, *after) {
            cx.out.count("messages_malformed", 1);
            return Ok(());
        }
        running.copied.get_or_insert_default().adopt(&mut cx.store, *after, part)?;
        if part.is_last {
            return self.ask_from(cx, handshakes, FIRST);
        }
        *after = part.keys.last().map(|(hash, _)| *hash);
        running.go_on(cx, silence_max);
        Ok(())
    }

    /// Stores the peer's decisions about the versions of the last request.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_resync_verdicts(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        from: &NodeId,
        ResyncVerdicts { nonce, fates }: ResyncVerdicts,
    ) -> Result<(), StorageError> {
        let own_latest = self.own_latest.unwrap_or_default();
        let Some(running) = self.expecting(from, nonce) else { return Ok(()) };
        let asked = match &running.question {
            Question::Versions { held } => held.len(),
            Question::Parts { parts, .. } => parts.len(),
            Question::Horizons { .. } | Question::Evidence { .. } => return Ok(()),
        };
        if asked != fates.len() {
            cx.out.count("messages_malformed", 1);
            return Ok(());
        }
        let weighing = running.copied.map(|copied| Weighing {
            gaps: copied.gaps,
            collected: &running.collected,
            retired_below: handshakes.retired_in_seen(from).below,
            own_latest,
        });
        if let (Question::Parts { parts, next }, Some(weighing)) = (&running.question, &weighing) {
            let next = *next;
            parts::carry_out(cx, weighing, parts, &fates)?;
            return self.ask_from(cx, handshakes, next);
        }
        let Question::Versions { held } = &running.question else { return Ok(()) };
        let (mut page, mut orphans) = (Vec::new(), BTreeSet::new());
        for (held, verdict) in held.iter().zip(fates) {
            let is_news = match verdict {
                ResyncVerdict::Keep => {
                    handshakes.seen_by(from).is_some_and(|known| !known.contains(held.dot))
                }
                ResyncVerdict::Remove => false,
                ResyncVerdict::Reissue | ResyncVerdict::Orphan => true,
            };
            let fate = match (verdict, &weighing) {
                (_, Some(_)) if is_news && histories::misses_delete(cx, &held.key, held.dot)? => {
                    Some(ResyncFate::Orphan)
                }
                (ResyncVerdict::Keep, _) => None,
                (ResyncVerdict::Remove, _) => {
                    match (cx.replica.policy(&held.key).strategy(), handshakes.seen_by(from)) {
                        (Some(strategy), Some(known)) => {
                            let branch =
                                histories::stale_branch(&cx.store, strategy, &held.key, held.dot, known)?;
                            orphans.extend(branch.iter().flatten().copied());
                            branch.map(|_| ResyncFate::Remove)
                        }
                        _ => Some(ResyncFate::Remove),
                    }
                }
                (ResyncVerdict::Reissue, weighing) => {
                    if let Some(Weighing { gaps, .. }) = weighing.as_ref().filter(|_| !held.tombstone)
                        && evidence::may_be_deleted(&cx.store, *gaps, &held.key, held.stamp)?
                    {
                        report_unknown(&mut cx.out, &held.key, &mut running.unknown);
                    }
                    Some(ResyncFate::Reissue)
                }
                (ResyncVerdict::Orphan, None) => Some(ResyncFate::Orphan),
                (ResyncVerdict::Orphan, Some(weighing)) => fate_by(cx, weighing, held, &mut running.unknown)?,
            };
            let fate = match weighing {
                Some(_) => running.parts.check_cell(cx, &running.collected, held, fate)?,
                None => fate,
            };
            page.extend(fate.map(|fate| (held.dot, fate)));
        }
        page.extend(orphans.into_iter().map(|dot| (dot, ResyncFate::Orphan)));
        let mut batch = Batch::default();
        verdicts::put_page(&mut batch, &page);
        cx.store.apply(batch)?;
        let next = held.last().and_then(|held| after(held.dot));
        self.ask_from(cx, handshakes, next.unwrap_or(LAST))
    }

    /// The records for which the resync waits. The caller moves them to quarantine, and continues with [`Resync::ask_from`].
    pub(crate) fn take_corrupt_page(&mut self) -> Option<CorruptPage> {
        self.running.as_mut()?.corrupt_page.take()
    }

    /// Sends the next versions from `first` on to the peer. Makes the verdicts binding if there are none.
    pub(crate) fn ask_from(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        first: Dot,
    ) -> Result<(), StorageError> {
        let running = self.running.as_mut().expect("the caller has just found it");
        let parts = running.parts.take_page();
        if !parts.is_empty() && running.copied.is_some() {
            running.question = Question::Parts { parts, next: first };
            running.go_on(cx, self.timing.silence_max);
            return Ok(());
        }
        let mut held = Vec::new();
        let (mut first, mut bytes) = (Some(first), 0);
        // Records that stay corrupt are skipped, so a page may contain no versions.
        while let Some(from) = first.filter(|_| held.is_empty()) {
            let page = rows::dots(&cx.store, from, LAST, QUESTION_VERSIONS_MAX)?;
            first = page.last().and_then(|(dot, _)| after(*dot));
            let mut corrupt = Vec::new();
            for (dot, key) in page {
                let record = rows::record(&cx.store, &key)?;
                if !record.is_sound() && running.corrupt.insert(key.clone()) {
                    corrupt.push(key);
                    continue;
                }
                let Some(version) = record.versions().iter().find(|version| version.dot == dot) else {
                    continue;
                };
                let replaces = siblings::replaces(version);
                bytes += key.as_bytes().len() + 64 + version.causality.size();
                if bytes > QUESTION_BYTES_MAX && !held.is_empty() {
                    break;
                }
                let (stamp, tombstone) = (version.stamp, version.tombstone);
                held.push(HeldVersion { dot, key, stamp, tombstone, replaces });
            }
            if !corrupt.is_empty() {
                running.corrupt_page = Some(CorruptPage { first: from, keys: corrupt });
                return Ok(());
            }
        }
        if held.is_empty() {
            return self.decide(cx, handshakes);
        }
        running.question = Question::Versions { held };
        running.go_on(cx, self.timing.silence_max);
        Ok(())
    }

    /// Adopts the peer's GC cut, and makes its verdicts binding.
    fn decide(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        let Running { peer, collected, copied, unknown, is_told, .. } =
            self.running.take().expect("the caller has just found it");
        let is_retiring = cx.replica.collected().retired() < collected.retired();
        cx.replica.collect_at(&collected);
        cx.replica.begin_generation(collected.retired().below);
        if let Some(Copied { gaps, knows_more }) = copied {
            rows::evidence::widen(&mut cx.store, gaps)?;
            if knows_more && is_retiring {
                // The peer's retired origins now stand for this node's own cut, so handshakes no longer show that the
                // others have missed it.
                cx.replica.demand_resync(&mut cx.rng);
                cx.out.count("resyncs_demanded", 1);
            }
        }
        if unknown > 0 {
            let text = format!(
                "kept {unknown} versions that are older than the evidence of deletes; the log names up to {NAMED_KEYS_MAX}"
            );
            cx.out.event(Level::Warn, "kept-without-evidence", text);
            cx.out.count("versions_kept_without_evidence", unknown);
        }
        let mut batch = Batch::default();
        verdicts::put_decided(&mut batch, Some(&peer));
        cx.store.apply(batch)?;
        (self.removal, self.own_latest) = (Some(Removal::new(peer, cx.now.mono, is_told)), None);
        self.remove_some(cx, handshakes)?;
        if self.removal.is_some() {
            handshakes.renew(cx);
        }
        Ok(())
    }

    /// Carries out the next verdicts if that is due. Waits while the disk is full.
    fn carry_out(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        let Some(removal) = self.removal.as_mut().filter(|removal| removal.next <= cx.now.mono) else {
            return Ok(());
        };
        if !cx.store.has_space() {
            removal.next = cx.now.mono + self.timing.silence_max;
            return Ok(());
        }
        self.remove_some(cx, handshakes)
    }

    /// Carries out the next verdicts, and ends the resync after the last one.
    fn remove_some(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        let mut removal = self.removal.take().expect("the caller has just found it");
        let is_done = removal.step(cx)?;
        self.reference = Some(removal.peer.clone());
        if !is_done {
            self.removal = Some(removal);
            return Ok(());
        }
        handshakes.suspend(cx, false);
        handshakes.renew(cx);
        removal.finish(cx)
    }

    fn expecting(&mut self, from: &NodeId, nonce: u64) -> Option<&mut Running> {
        self.running.as_mut().filter(|running| running.peer == *from && running.nonce == nonce)
    }
}

const FIRST: Dot = Dot { origin: Origin(0), seq: 0 };
const LAST: Dot = Dot { origin: Origin(u64::MAX), seq: u64::MAX };

/// The smallest dot after `dot`.
fn after(dot: Dot) -> Option<Dot> {
    match dot.seq.checked_add(1) {
        Some(seq) => Some(Dot { seq, ..dot }),
        None => Some(Dot { origin: Origin(dot.origin.0.checked_add(1)?), seq: 0 }),
    }
}

/// The fate of a version that is not later than the peer's GC watermark; `None` if it stays as it is. `unknown` counts the
/// versions that stay although the evidence does not reach back to them.
fn fate_by(
    cx: &mut Context<impl Storage>,
    weighing: &Weighing<'_>,
    held: &HeldVersion,
    unknown: &mut u64,
) -> Result<Option<ResyncFate>, StorageError> {
    match weighing.weigh(&cx.store, held)? {
        Weighed::Deleted => return Ok(Some(ResyncFate::Orphan)),
        Weighed::Alive => {}
        Weighed::Unknown => report_unknown(&mut cx.out, &held.key, unknown),
    }
    Ok(weighing.is_retired(held).then_some(ResyncFate::Reissue))
}

/// Counts a version that stays although the evidence does not reach back to it, and names the first ones.
fn report_unknown(out: &mut Outbox, key: &Key, unknown: &mut u64) {
    *unknown += 1;
    if *unknown <= NAMED_KEYS_MAX {
        let text = format!("{key} stays, but others may have deleted it after it was written");
        out.event(Level::Warn, "kept-without-evidence", text);
    }
}

#[cfg(test)]
#[path = "resync_tests.rs"]
mod tests;
