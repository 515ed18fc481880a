//! Garbage collection of tombstones, expired versions, and transactions below the checkpoints of histories.
//!
//! A version is removed only if every member, including unreachable ones, had seen its dot one grace period ago. The
//! dots that every member has seen form the *stable cut*. The turn that removes the first version also adds the GC
//! cut to `collected` and ends all handshakes. The grace period only reduces the number of resyncs. Safety comes from
//! the check in each handshake.
//!
//! The transactions below a checkpoint need a stronger condition: the checkpoint and its ancestors must be
//! *stable twice*. This means that all members have seen everything that any member had seen when it saw the
//! checkpoint. From then on no member can write concurrently with the checkpoint.
//!
//! Versions under the policies `lww` and `counter` wait for the same condition. A concurrent cell
//! has a copy of the value and of the increments that they have replaced, and must meet them first. While a member
//! is unreachable, a node cannot find out what is stable twice. It then removes the cells that a sync session finds removed at a peer.
//!
//! Nothing becomes stable twice while a node has no room for the versions of its peers. That node removes plain versions once they
//! are stable, as it does after a peer's collection. The writer of a concurrent cell holds both, and joins them for all.
//!
//! Related modules: `handshake` computes the stable cut, `histories` removes transactions, and `resync` handles
//! members that missed a garbage collection.
//!
//! An expired version stays until the clocks of the peers confirm its deadline.
//!
//! A version whose timestamp is still ahead of the clocks stays. A collection ends the current steps of all
//! streams, so it waits up to 30 seconds for running ones. A node that has lost its disk believes that it is
//! alone. It collects nothing until it has received the member table of another node.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use crate::model::{Dot, DotSet, Instant, Key, NodeId, Now, Policy, Row, Stamp, Version, WallTime};
use crate::protocol::conflict::cell;
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::gc::polling::Polling;
use crate::protocol::gc::{evidence, histories};
use crate::protocol::outbox::Level;
use crate::protocol::replica::Replica;
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Storage, StorageError, Table};

/// Maximum number of rows of the tombstone index that one turn reads.
pub const STEP_ROWS_MAX: usize = 256;
/// A turn removes no further versions once they have this size.
const STEP_BYTES_MAX: usize = 2 << 20;
/// Maximum number of stable cuts that wait for the end of the grace period.
pub const CUTS_MAX: usize = 8;
/// Minimum interval between two garbage collections.
pub const LOOK_MIN: Duration = Duration::from_millis(50);
/// Maximum interval between two garbage collections.
pub const LOOK_MAX: Duration = Duration::from_secs(900);
/// Maximum time that garbage collection is delayed while peers resync from this node, or a slow link has a backlog.
pub const HELD_PATIENCE: Duration = Duration::from_secs(300);
/// Maximum time that garbage collection is delayed while streams run.
pub const STREAM_PATIENCE: Duration = Duration::from_secs(30);
/// Maximum time from a sync session that has found garbage to the next check.
const FOLLOW_MAX: Duration = Duration::from_secs(10);
/// Time after its last request during which a stream counts as running.
const STREAM_SILENCE: Duration = Duration::from_secs(1);

/// The garbage collector of one node.
#[derive(Debug)]
pub struct Collector {
    grace: Duration,
    next_look: Instant,
    /// Stable cuts and the time at which each was found, oldest first. Only the first may be older than the
    /// grace period.
    cuts: VecDeque<(Instant, DotSet)>,
    /// The dots that are stable twice.
    twice: Twice,
    /// The dots of cells and deleted histories that a peer has removed, which it does only once they are stable twice.
    removed_by_peer: DotSet,
    /// The dots that were stable twice when the last completed round truncated histories.
    truncated_at: DotSet,
    round: Option<Round>,
    /// Time since which garbage collection has been blocked by a resync or a backlog.
    held_since: Option<Instant>,
    /// Time of the last garbage collection that removed something, or of the start.
    collected_at: Instant,
    /// Time at which a stream from or to this node last made progress.
    streamed_at: Option<Instant>,
    /// The questions to peers that are not known to have all versions, and those for the clocks of the peers.
    state_polling: Polling,
    clock_polling: Polling,
    /// The end of the change log when the node last held nothing that can be garbage-collected.
    empty_at: Option<u64>,
    /// Whether the node takes writes, at least those that free space.
    may_join: bool,
    /// Whether the node cannot catch up before it has collected.
    is_urgent: bool,
    /// Whether the disk is full, so that deleted histories cannot wait for other members.
    frees_histories: bool,
    /// The end of the change log when the last round for these began.
    freed_at: Option<u64>,
}

/// Finds the dots that are stable twice.
#[derive(Debug, Default)]
struct Twice {
    /// The dots that all members had seen, and the dots that at least one member had seen, at the same
    /// moments. Once all members have seen the second set, every new write is based on the first set.
    next: Option<(DotSet, DotSet)>,
    /// The time that all clocks had reached at these moments.
    next_time: WallTime,
    cut: DotSet,
    /// This node has every write from before this time.
    time: WallTime,
    /// The other members for which all this holds.
    members: Vec<NodeId>,
}

impl Twice {
    /// Begins again if a member has joined or returned. It may bring writes that are concurrent with any of these dots.
    fn follow_members(&mut self, members: Vec<NodeId>) {
        if members.iter().any(|member| self.members.binary_search(member).is_err()) {
            *self = Twice::default();
        }
        self.members = members;
    }

    /// Records that `cut` is stable now, and that all clocks have reached `time`.
    fn note(&mut self, cut: &DotSet, time: WallTime, moments: impl FnOnce() -> Option<(DotSet, DotSet)>) {
        if self.next.as_ref().is_some_and(|(_, any)| cut.includes(any)) {
            let (all, _) = self.next.take().expect("just looked at");
            self.cut.union(&all);
            self.time = self.next_time;
        }
        if !self.cut.includes(cut)
            && let Some(now) = moments()
        {
            // A dot that every member has lost will never be stable.
            if !self.next.as_ref().is_some_and(|(_, any)| now.1.includes(any)) {
                (self.next, self.next_time) = (Some(now), time);
            }
        }
    }
}

/// One garbage collection: a pass over the tombstone index. A version that must stay for now, for example until
/// its deadline, is in the GC cut nevertheless: every member has seen it, and a later pass removes it. The cut
/// therefore has no holes for such versions.
#[derive(Debug, Default)]
struct Round {
    /// The dots that every member has seen for the grace period.
    cut: DotSet,
    /// The dots that peers have garbage-collected.
    elsewhere: DotSet,
    /// The dots that are stable twice, used to truncate histories. `None` if they have not changed since the
    /// last completed round.
    twice: Option<DotSet>,
    /// The dots that are stable twice. `None` in a round that only frees histories.
    without_concurrent: Option<DotSet>,
    /// Whether the cut is added even if nothing is removed. A ship learns from sync sessions which cells its hub has removed, and
    /// these compare tombstones only between equal cuts.
    follows_hub: bool,
    /// Whether `cut` is in `collected`.
    has_added_cut: bool,
    after: Option<Dot>,
    dropped: u64,
    truncated: u64,
    /// Number of keys whose concurrent versions were joined.
    joined: u64,
    /// As in [`Collector`].
    may_join: bool,
    is_urgent: bool,
    frees_histories: bool,
    /// Whether no stream has run lately.
    is_calm: bool,
    /// Whether a deadline has passed here that the peers have not confirmed.
    has_unconfirmed: bool,
}

impl Collector {
    /// Creates a collector. The grace period starts again after every restart.
    pub fn new(grace: Duration, now: Now) -> Collector {
        Collector {
            grace,
            next_look: now.mono + interval(grace),
            cuts: VecDeque::new(),
            twice: Twice::default(),
            removed_by_peer: DotSet::default(),
            truncated_at: DotSet::default(),
            round: None,
            held_since: None,
            collected_at: now.mono,
            streamed_at: None,
            state_polling: Polling::default(),
            clock_polling: Polling::default(),
            empty_at: None,
            may_join: true,
            is_urgent: false,
            frees_histories: false,
            freed_at: None,
        }
    }

    /// Checks soon, because a peer has removed what this node still holds.
    pub(crate) fn hurry(&mut self, now: Now) {
        self.next_look = self.next_look.min(now.mono + FOLLOW_MAX);
    }

    /// Changes the grace period.
    pub(crate) fn set_grace(&mut self, now: Now, grace: Duration) {
        (self.grace, self.next_look) = (grace, self.next_look.min(now.mono + interval(grace)));
    }

    pub(crate) fn set_node_state(&mut self, may_join: bool, is_urgent: bool) {
        (self.may_join, self.is_urgent) = (may_join, is_urgent);
    }

    pub(crate) fn set_frees_histories(&mut self, frees_histories: bool) {
        self.frees_histories = frees_histories;
    }

    /// Returns the time of the next check.
    pub fn next_wakeup(&self) -> Option<Instant> {
        Some(self.next_look)
    }

    /// The dots of which all members knew before any write that this node still lacks.
    pub(crate) fn stable_twice(&self) -> &DotSet {
        &self.twice.cut
    }

    /// The time up to which no renewal of any member can still arrive.
    pub(crate) fn final_time(&self) -> WallTime {
        self.twice.time
    }

    /// Whether a round has added its cut to `collected`, and has not yet recorded all evidence of it.
    pub(crate) fn is_removing(&self) -> bool {
        self.round.as_ref().is_some_and(|round| round.has_added_cut)
    }

    /// Whether the node is known to hold nothing that can be garbage-collected one day.
    pub(crate) fn is_idle(&self, replica: &Replica) -> bool {
        self.empty_at == Some(replica.log().end()) && self.round.is_none()
    }

    /// Whether the node holds anything that can be garbage-collected one day. Forgets the stable cuts if not.
    pub(crate) fn has_candidates(&mut self, cx: &Context<impl Storage>) -> Result<bool, StorageError> {
        let is_empty = rows::gc_candidates(&cx.store, None, 1)?.is_empty();
        self.empty_at = is_empty.then(|| cx.replica.log().end());
        if is_empty {
            self.cuts.clear();
            self.twice = Twice::default();
        }
        Ok(!is_empty)
    }

    /// Postpones the next check by one interval.
    pub fn put_off(&mut self, now: Now) {
        self.next_look = now.mono + interval(self.grace);
    }

    /// A peer has removed the cells with these dots.
    pub(crate) fn on_removed_by_peer(&mut self, dots: DotSet) {
        self.removed_by_peer = dots;
    }

    /// A stream from or to this node is running.
    pub fn on_stream(&mut self, now: Now) {
        self.streamed_at = Some(now.mono);
    }

    /// Starts a garbage collection if a stable cut is old enough, or continues the current one by one page.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_tick(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        must_wait: bool,
    ) -> Result<(), StorageError> {
        self.put_off(cx.now);
        if self.is_held(cx.now.mono, must_wait) && !self.is_removing() {
            return Ok(());
        }
        if self.round.is_none() {
            if self.waits_for_streams(cx.now.mono) {
                return Ok(());
            }
            self.look(cx, handshakes)?;
            let end = Some(cx.replica.log().end());
            if self.frees_histories && self.freed_at != end {
                self.freed_at = end;
                self.round.get_or_insert_default().frees_histories = true;
            }
        }
        let Some(mut round) = self.round.take() else { return Ok(()) };
        (round.may_join, round.is_urgent) = (self.may_join, round.is_urgent || self.is_urgent);
        round.is_calm = self.streamed_at.is_none_or(|at| cx.now.mono.since(at) >= STREAM_PATIENCE);
        if !round.step(cx, handshakes)? {
            self.round = Some(round);
            self.next_look = cx.now.mono + Duration::from_millis(1);
            return Ok(());
        }
        if round.has_unconfirmed {
            cx.out.count("deadlines_unconfirmed", 1);
        }
        if self.clock_polling.is_due(round.has_unconfirmed, cx.now.mono, cx.replica.log().end()) {
            handshakes.compare_clocks(cx);
        }
        self.truncated_at = round.twice.unwrap_or(std::mem::take(&mut self.truncated_at));
        if round.dropped + round.truncated > 0 {
            self.collected_at = cx.now.mono;
            self.next_look = cx.now.mono + self.grace.clamp(LOOK_MIN, LOOK_MAX);
        }
        Ok(())
    }

    /// Starts a round in the turn in which a merge has forgotten siblings. Their writer relied on a GC cut, perhaps of a node
    /// that is gone. The round also takes the cuts of the peers, so that their further writes need no other.
    pub(crate) fn collect_forgotten(&mut self, cx: &mut Context<impl Storage>, handshakes: &mut Handshakes) {
        let mut cut = cx.replica.take_forgotten();
        if cut.is_empty() {
            return;
        }
        let elsewhere = handshakes.collected_elsewhere();
        cut.union(&elsewhere.intersection(cx.replica.seen()));
        let running = self.round.take().filter(|round| round.has_added_cut).unwrap_or_default();
        cut.union(&running.cut);
        let without_concurrent = Some(self.twice.cut.clone());
        let round = Round { cut, elsewhere, without_concurrent, after: None, ..running };
        self.round.insert(round).add_cut(cx, handshakes);
        self.next_look = cx.now.mono;
    }

    /// Records the current stable cut, and adds the latest cut that is older than the grace period to `ripe`.
    fn ripen(&mut self, now: Instant, cut: &DotSet, ripe: &mut DotSet) {
        if self.cuts.back().is_none_or(|(_, last)| last != cut) && self.cuts.len() < CUTS_MAX {
            self.cuts.push_back((now, cut.clone()));
        }
        let is_ripe = |(since, _): &(Instant, DotSet)| now.since(*since) >= self.grace;
        while self.cuts.get(1).is_some_and(is_ripe) {
            self.cuts.pop_front();
        }
        if let Some((_, own)) = self.cuts.front().filter(|cut| is_ripe(cut)) {
            ripe.union(own);
        }
    }

    fn is_held(&mut self, now: Instant, must_wait: bool) -> bool {
        if !must_wait {
            self.held_since = None;
            return false;
        }
        now.since(*self.held_since.get_or_insert(now)) < HELD_PATIENCE
    }

    /// Each garbage collection ends all handshakes, and with them the steps of all streams. Streams need time to make
    /// progress between two of them.
    fn waits_for_streams(&self, now: Instant) -> bool {
        let is_streaming =
            !self.is_urgent && self.streamed_at.is_some_and(|at| now.since(at) < STREAM_SILENCE);
        is_streaming && now.since(self.collected_at) < STREAM_PATIENCE
    }

    /// Whether dots are past the grace period, but not stable twice for want of a complete report of this peer. Confirmations do not
    /// replace it. Pings do, but the next one over a far link may be minutes away.
    fn awaits_report(&self, cx: &Context<impl Storage>, handshakes: &Handshakes, peer: &NodeId) -> bool {
        let ripe = self.cuts.front().filter(|(since, _)| cx.now.mono.since(*since) >= self.grace);
        cx.out.links.ping_interval(peer).is_some()
            && ripe
                .is_some_and(|(_, cut)| !self.twice.cut.includes(cut) && !handshakes.has_reported(peer, cut))
    }

    /// Records the current stable cut, and starts a round if an earlier cut is older than the grace period.
    fn look(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        if !self.has_candidates(cx)? {
            return Ok(());
        }
        if !handshakes.knows_holders(cx) {
            return Ok(());
        }
        self.twice.follow_members(cx.membership.counted());
        let (cut, unknown) = handshakes.stable_cut(cx);
        let mut lagging = cx.membership.reachable();
        lagging.retain(|peer| !handshakes.is_whole(cx, peer) || self.awaits_report(cx, handshakes, peer));
        if self.state_polling.is_due(!lagging.is_empty(), cx.now.mono, cx.replica.log().end()) {
            for peer in &lagging {
                handshakes.refresh(cx, peer);
            }
        }
        // A peer has already waited for the grace period before it collected these dots. Removing these versions here
        // soon also makes the data of both nodes equal again.
        let elsewhere = handshakes.collected_elsewhere();
        let mut ripe = DotSet::default();
        // Earlier stable cuts remain valid while the state of a member is unknown, but no new cut can be
        // computed.
        if unknown.is_empty() {
            self.ripen(cx.now.mono, &cut, &mut ripe);
            let time = handshakes.confirmed_time(cx, &cx.membership.counted());
            self.twice.note(&cut, time, || handshakes.moments(cx));
        }
        // A member may have joined, or returned with older data, since the cut was recorded.
        let mut cut = ripe.intersection(&cut);
        // The peer knows more about the members that are away. Their last word here may be months old.
        cut.union(&elsewhere.intersection(&handshakes.cut_of(cx, cx.membership.reachable()).0));
        if !cut.is_empty() {
            let mut twice = handshakes.collected_by_hubs(cx);
            let follows_hub = !cx.replica.collected().includes(&twice.intersection(&cut));
            twice.union(&self.twice.cut);
            let twice = Some(twice.intersection(&cut)).filter(|twice| *twice != self.truncated_at);
            let mut settled = std::mem::take(&mut self.removed_by_peer);
            settled.union(&self.twice.cut);
            let without_concurrent = Some(settled);
            self.round =
                Some(Round { cut, elsewhere, twice, without_concurrent, follows_hub, ..Round::default() });
        }
        Ok(())
    }
}

impl Round {
    fn add_cut(&mut self, cx: &mut Context<impl Storage>, handshakes: &mut Handshakes) {
        self.has_added_cut = true;
        cx.replica.collect_at(&self.cut);
        handshakes.renew(cx);
    }

    /// Processes one page of the index. Returns whether it was the last page.
    fn step(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<bool, StorageError> {
        let page = rows::gc_candidates(&cx.store, self.after, STEP_ROWS_MAX)?;
        let mut is_last = page.len() < STEP_ROWS_MAX;
        self.after = page.last().map(|(dot, _)| *dot);
        is_last &= self.drop_page(cx, handshakes, page)?;
        if is_last && self.dropped > 0 {
            let text = format!("removed {} tombstones and expired versions", self.dropped);
            cx.out.event(Level::Info, "garbage-collected", text);
        }
        if is_last && self.truncated > 0 {
            let text = format!("removed {} transactions below checkpoints", self.truncated);
            cx.out.event(Level::Info, "history-truncated", text);
        }
        if is_last && self.joined > 0 {
            let text = format!("joined the concurrent versions of {} keys", self.joined);
            cx.out.event(Level::Info, "versions-joined", text);
        }
        Ok(is_last)
    }

    /// Returns whether it has reached the end of the page.
    fn drop_page(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        page: Vec<(Dot, Key)>,
    ) -> Result<bool, StorageError> {
        let (mut dropped, mut truncated, mut bytes) = (0, 0, 0);
        let mut by_history: BTreeMap<Key, Vec<Dot>> = BTreeMap::new();
        let clock = cx.replica.clock();
        let confirmed = handshakes.confirmed_time(cx, &cx.membership.reachable()).after(clock.drift_max());
        let unconfirmed = confirmed.0.saturating_add(1)..=clock.read_millis(cx.now);
        if self.frees_histories {
            let histories = page.iter().map(|(_, key)| key).filter(|key| is_history(&cx.replica, key));
            for key in BTreeSet::from_iter(histories) {
                histories::free_deleted(cx, key)?;
            }
        }
        if self.is_calm {
            // A stream leaves a dot out of `seen` while its origin has many gaps. If those writes are lost, the gaps never close.
            for (dot, key) in page.iter().filter(|(dot, _)| !self.cut.contains(*dot)) {
                let is_held = |record: Record| record.versions().iter().any(|version| version.dot == *dot);
                if !cx.replica.seen().contains(*dot) && is_held(rows::record(&cx.store, key)?) {
                    cx.replica.mark(*dot);
                }
            }
        }
        for (dot, key) in page.into_iter().filter(|(dot, _)| self.cut.contains(*dot)) {
            if is_history(&cx.replica, &key) {
                by_history.entry(key).or_default().push(dot);
                continue;
            }
            let head = rows::head(&cx.store, &key)?;
            if let Some(stamp) = far_expiring(cx, head.versions()) {
                evidence::write_after(cx, &key, stamp)?;
            }
            let is_live = |only: &Version| only.dot == dot && !cx.replica.is_over(cx.now, only);
            if matches!(head.versions(), [only] if is_live(only)) {
                continue;
            }
            if head.versions().iter().filter_map(|it| it.expires_at).any(|end| unconfirmed.contains(&end.0)) {
                self.has_unconfirmed = true;
                continue;
            }
            let record = rows::record(&cx.store, &key)?;
            bytes += record.versions().iter().map(Version::size).sum::<usize>();
            if join_counter(cx, &key, &record, self.may_join)? {
                // A later round removes the joined version if the counter is deleted or has expired.
                self.joined += u64::from(self.may_join);
            } else if self.may_go(cx, dot, &key, &record) {
                let row = record.row().unwrap_or_default();
                dropped += u64::from(drop_one(cx, dot, &key, &row)?);
            } else if let Some(stamp) = waiting_tombstone(cx, &record) {
                // A node that adopts the cut may never receive it.
                evidence::record_in(cx, &key, stamp)?;
            }
            if bytes >= STEP_BYTES_MAX {
                self.after = Some(dot);
                break;
            }
        }
        for (key, dots) in by_history {
            histories::record_far_delete(cx, &key, &dots)?;
            if let Some(twice) = &self.twice {
                truncated += histories::truncate(cx, &key, &dots, twice)?;
            }
            // As for a plain version, nothing becomes stable twice while this node has no room to catch up.
            let cannot_wait = self.is_urgent;
            let is_final = |dot| {
                let is_stable_twice = self.without_concurrent.as_ref().is_some_and(|it| it.contains(dot));
                self.cut.contains(dot) && (is_stable_twice || cannot_wait)
            };
            if dots.iter().copied().all(is_final) {
                dropped += histories::drop_deleted(cx, &key, &self.elsewhere, is_final)?;
            }
        }
        if (dropped + truncated > 0 || self.follows_hub) && !self.has_added_cut {
            self.add_cut(cx, handshakes);
        }
        self.dropped += dropped;
        self.truncated += truncated;
        cx.out.count("tombstones_garbage_collected", dropped);
        cx.out.count("transactions_truncated", truncated);
        Ok(bytes < STEP_BYTES_MAX)
    }

    /// Whether a version can be removed: it is a tombstone or has expired. The GC cut of a peer has living
    /// versions too, so only this node's clock decides that. A version whose timestamp is too far in the future stays
    /// until it is in such a cut, so that the GC watermark does not run ahead of the clocks.
    fn may_go(&self, cx: &Context<impl Storage>, dot: Dot, key: &Key, record: &Record) -> bool {
        if !record.is_sound() {
            // The record may contain the version. It stays until the record is repaired.
            return false;
        }
        let Some(version) = record.versions().iter().find(|version| version.dot == dot) else {
            // This index entry was left behind when a corrupt record was replaced.
            return true;
        };
        let may_meet_cell = cell::has_cells(cx.replica.policy(key))
            && self.without_concurrent.as_ref().is_some_and(|twice| !twice.contains(dot));
        // A sweep waits until this node itself finds its probe stable twice.
        let is_probe = key.row_part() == Some(&[crate::model::collection::PROBE][..]);
        if may_meet_cell && is_probe {
            return false;
        }
        // An older state of a cell would let this node continue its share from there, whatever a peer has removed.
        if may_meet_cell && (cell::of(version).is_some() || !self.is_urgent && !self.elsewhere.contains(dot))
        {
            return false;
        }
        let is_far = cx.replica.clock().is_far(version.stamp, cx.now) && !self.elsewhere.contains(dot);
        cx.replica.is_over(cx.now, version) && !is_far
    }
}

/// Joins the concurrent versions of a counter or a cell. One of them alone must not be removed: it may void the others.
/// Returns whether there were several.
fn join_counter(
    cx: &mut Context<impl Storage>,
    key: &Key,
    record: &Record,
    may_join: bool,
) -> Result<bool, StorageError> {
    let policy = cx.replica.policy(key);
    let has_several = record.versions().len() > 1
        && (policy == Policy::Counter || cell::applies(policy, record.versions()));
    let me = cx.membership.me();
    if !has_several || !may_join {
        return Ok(has_several);
    }
    let joined = me.joined;
    cx.replica.join_counter(cx.now, &mut cx.store, &mut cx.rng, key, joined)
}

/// The timestamp of a value with a deadline, if it is far ahead of the clocks. A peer may remove the value before this node does. A
/// new member that resyncs here and copies there would miss it, and lose its next write of the key (regression
/// `new_member_resyncs_at_one_node_and_copies_another`).
fn far_expiring(cx: &Context<impl Storage>, versions: &[Version]) -> Option<Stamp> {
    let [only] = versions else { return None };
    let is_far = only.expires_at.is_some() && cx.replica.clock().is_far(only.stamp, cx.now);
    (is_far && cx.membership.count() > 1).then_some(only.stamp)
}

/// The timestamp of a record that is only a tombstone. One far ahead of the clocks counts only in a cluster: peers remove it
/// once it is in this node's cut, and a new member may then never receive it. The same holds for a value that has expired
/// (regression `expired_value_from_the_future_and_a_new_member`).
fn waiting_tombstone(cx: &Context<impl Storage>, record: &Record) -> Option<Stamp> {
    let [only] = record.versions() else { return None };
    // Peers keep a cell until no renewal can come.
    let has_expired = cx.replica.is_over(cx.now, only) && cell::of(only).is_none();
    let counts = match cx.replica.clock().is_far(only.stamp, cx.now) {
        true => cx.membership.count() > 1 && (only.tombstone || has_expired),
        false => only.tombstone,
    };
    counts.then_some(only.stamp)
}

/// Removes a version from its row and keeps evidence of it. Returns whether the version was there.
fn drop_one(cx: &mut Context<impl Storage>, dot: Dot, key: &Key, row: &Row) -> Result<bool, StorageError> {
    let Some(version) = row.version(dot) else {
        let mut batch = Batch::default();
        batch.remove(Table::GcCandidates, rows::encode_dot(dot));
        cx.store.apply(batch)?;
        return Ok(false);
    };
    evidence::record_in(cx, key, version.stamp)?;
    if !version.tombstone {
        // A repair must not bring the version back after a restart with an earlier clock.
        cx.replica.observe_wall_clock(cx.now);
    }
    let left = row.versions.iter().filter(|held| held.dot != dot).cloned().collect();
    let after = Row { versions: left };
    cx.replica.set_row(&mut cx.store, key, &after, &row.versions)?;
    Ok(true)
}

fn is_history(replica: &Replica, key: &Key) -> bool {
    replica.policy(key).is_history()
}

/// The interval between two garbage collections.
pub fn interval(grace: Duration) -> Duration {
    (grace / 4).clamp(LOOK_MIN, LOOK_MAX)
}

#[cfg(test)]
#[path = "collector_tests.rs"]
mod tests;
