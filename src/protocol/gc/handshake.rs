//! Handshakes: two nodes compare their states before they exchange data.
//!
//! Each node draws a random *handshake id* at its start and after each garbage collection and resync. The sum of both
//! ids identifies the handshake of two nodes. Two nodes exchange data while their handshake is *open*. This has three
//! conditions:
//! - Each node knows which dots the other has seen and garbage-collected.
//! - Each node has seen everything that the other has garbage-collected, or has resynced from a node that
//!   did.
//! - Both nodes have the same policies and the same cluster level.
//!
//! Messages of an earlier handshake are discarded. A delayed message therefore cannot restore a version that
//! was deleted and garbage-collected in the meantime. The stable cut is also computed from the states that
//! the members send here.
//!
//! Related modules: `collector` removes versions, and `resync` brings a stale member up to date.
//!
//! A handshake also carries the sender's clock, so the receiver's next write is later than all that the
//! sender has collected.

mod clocks;
mod progress;
mod queries;
mod reference;

use std::collections::BTreeMap;
use std::time::Duration;

use rand::Rng;

use crate::model::{ClusterLevel, DotSet, Instant, NodeId, Origin, Retired, WallTime};
use crate::protocol::backoff::backoff;
use crate::protocol::context::Context;
use crate::protocol::gc::dot_digest::{DotAssembly, DotDigest, DotSetKind, RANGES, part_of};
use crate::protocol::outbox::{Level, Outbox};
use crate::protocol::replica::Replica;
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::{Dots, DotsRequest, Handshake, Message, StoredMarks};
use crate::storage::Storage;
use crate::storage::rows::progress::PeerProgress;

/// Minimum interval between replies to a peer that keeps using an expired handshake.
pub const STALE_PATIENCE: Duration = Duration::from_millis(100);

/// The handshakes of one node.
#[derive(Debug)]
pub struct Handshakes {
    timing: Timing,
    /// Digest of this node's policies.
    policies: u64,
    run: u64,
    handshake_id: u64,
    draws: u32,
    by_peer: BTreeMap<NodeId, PeerHandshake>,
    /// Whether this node is resyncing. No data is exchanged with any peer in that time.
    is_suspended: bool,
    /// Digest of the owners of the partition as this node knows them.
    owners: u64,
    /// Nodes that may hold keys of the partition. They block garbage collection while they are not its members.
    /// `None` while the node does not know its cluster.
    holders: Option<Vec<NodeId>>,
    /// Peers whose handshake opened or closed since the last call of [`Handshakes::take_changed`].
    changed: Vec<NodeId>,
    /// Time since which a resync has waited, because all peers that require one are unsure.
    unsure_since: Option<Instant>,
    /// The time before which this node does not ask for the clocks again.
    next_clock_check: Instant,
    /// The states of the peers as they are on the disk, and whether a peer has told anything since the last look.
    saved: BTreeMap<NodeId, PeerProgress>,
    has_news: bool,
}

/// The handshake with one peer.
#[derive(Debug, Default)]
struct PeerHandshake {
    theirs: Option<PeerState>,
    /// The sum of both handshake ids while the handshake is open.
    number: Option<u64>,
    /// Whether this node must resync from the peer first.
    is_behind: bool,
    asking: Option<(DotSetKind, DotAssembly)>,
    /// The question of a handoff that the peer has not answered yet.
    question: Option<u64>,
    /// Time at which this node last sent its state to the peer.
    told: Option<Instant>,
    /// Time of the next attempt to open the handshake.
    next_tell: Option<Instant>,
    failures: u32,
}

/// The state of a peer, as last received.
#[derive(Clone, Debug)]
struct PeerState {
    arrived: Instant,
    /// The milliseconds of its hybrid clock. It follows this node's clock, unless that is too far ahead.
    clock: u64,
    /// The time on its wall clock at `arrived`.
    wall: WallTime,
    boot_count: u64,
    run: u64,
    draws: u32,
    handshake_id: u64,
    membership_digest: u64,
    policies: u64,
    /// The cluster level that it has stored. The member table may be out of date.
    level: u16,
    /// The peer's latest state. `None` if it was incomplete.
    report: Option<StateReport>,
    /// Dots that the peer is known to have seen in its current run. The set may be incomplete.
    covered: DotSet,
    is_covered_whole: bool,
    /// All dots that the peer had seen at one moment, from its latest complete report.
    at_once: Option<DotSet>,
    /// The union of the peer's GC cuts. `None` until it is known completely.
    collected: Option<DotSet>,
}

/// The state of a peer at one moment.
#[derive(Clone, Debug)]
struct StateReport {
    seen: DotSet,
    /// Whether the peer held versions that are not in `seen`.
    has_unconfirmed: bool,
    /// Digest of the quorum as the peer knew it.
    quorum: u64,
    /// The origin under which the peer wrote.
    open: Option<Origin>,
    /// The question that the peer answered with this state; 0 for none.
    question: u64,
    /// Digest of the owners of the partition as the peer knew them.
    owners: u64,
}

impl Handshakes {
    /// Creates the state without any handshake. `policies` is the digest of this node's policies.
    pub fn new(timing: Timing, policies: u64, rng: &mut impl Rng) -> Handshakes {
        Handshakes {
            timing,
            policies,
            run: rng.next_u64(),
            handshake_id: rng.next_u64(),
            draws: 0,
            by_peer: BTreeMap::new(),
            is_suspended: false,
            owners: 0,
            holders: Some(Vec::new()),
            changed: Vec::new(),
            unsure_since: None,
            next_clock_check: Instant::default(),
            saved: BTreeMap::new(),
            has_news: false,
        }
    }

    /// The digest of this node's policies.
    pub(crate) fn policies(&self) -> u64 {
        self.policies
    }

    /// Replaces the timer settings.
    pub fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
    }

    /// A peer became reachable: starts a new handshake with it.
    pub fn on_met(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        let boot_count = cx.membership.boot_count(peer);
        let handshake = self.by_peer.entry(peer.clone()).or_default();
        if handshake.theirs.as_ref().is_some_and(|theirs| Some(theirs.boot_count) != boot_count) {
            handshake.theirs = None;
            handshake.asking = None;
        }
        handshake.failures = 0;
        // The previous handshake has ended. Requests that were in progress are sent again.
        if handshake.number.take().is_some() {
            cx.out.set_handshake(peer, None);
            self.changed.push(peer.clone());
        }
        self.tell(cx, peer, true);
        self.settle(cx, peer);
    }

    /// A member was removed.
    pub fn on_gone(&mut self, peer: &NodeId, out: &mut Outbox) {
        self.by_peer.remove(peer);
        out.set_handshake(peer, None);
    }

    /// Handles the state that a peer sent.
    pub fn on_handshake(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        told: Handshake,
        level: u16,
    ) {
        let handshake = self.by_peer.entry(from.clone()).or_default();
        let before = handshake.theirs.take();
        // A higher boot count may be from a disk that is lost. Only the member table makes the peer exceed it.
        let is_current = cx.membership.boot_count(from) == Some(told.boot_count);
        let is_late = |theirs: &&PeerState| {
            told.boot_count < theirs.boot_count && !is_current
                || told.run == theirs.run && told.draws < theirs.draws
        };
        if let Some(before) = before.as_ref().filter(is_late) {
            cx.out.count("handshakes_late", 1);
            handshake.theirs = Some(before.clone());
            return;
        }
        cx.replica.observe_clock(cx.now, told.clock);
        if cx.replica.observe(told.seen.told()) {
            let text =
                format!("{from} names writes that this node has never made; later writes get another origin");
            cx.out.event(Level::Warn, "invented-writes", text);
        }
        let is_new = before.as_ref().is_none_or(|theirs| theirs.handshake_id != told.handshake_id);
        let known = |digest: &DotDigest, mine: &DotSet, theirs: Option<&DotSet>| {
            digest.resolve(mine).or_else(|| digest.resolve(theirs?))
        };
        let whole = known(&told.seen, cx.replica.seen(), before.as_ref().map(|theirs| &theirs.covered));
        let collected_before = before.as_ref().and_then(|theirs| theirs.collected.as_ref());
        let collected = known(&told.collected, cx.replica.collected(), collected_before);
        // While the handshake id stays the same, a node's `seen` only grows and its `collected` does not
        // change.
        let same = before.filter(|_| !is_new);
        let is_covered_whole = whole.is_some() || same.as_ref().is_some_and(|theirs| theirs.is_covered_whole);
        let (mut covered, same_collected) =
            same.map(|theirs| (theirs.covered, theirs.collected)).unwrap_or_default();
        covered.union(whole.as_ref().unwrap_or(told.seen.told()));
        let open = told.origin;
        let Handshake { has_unconfirmed, quorum, owners, .. } = told;
        let question = if told.answer { 0 } else { told.question };
        // Only a corrupt record takes dots out of `seen`. A handoff must not count on those.
        if let Some(whole) = &whole
            && handshake.question.take_if(|asked| *asked == question).is_some()
        {
            covered.clone_from(whole);
        }
        let report =
            whole.clone().map(|seen| StateReport { seen, has_unconfirmed, quorum, open, question, owners });
        let at_once = whole;
        let collected = same_collected.or(collected);
        let Handshake { boot_count, run, draws, handshake_id, membership_digest, policies, .. } = told;
        handshake.theirs = Some(PeerState {
            arrived: cx.now.mono,
            clock: told.clock.millis,
            wall: cx.replica.clock().time_of_peer(told.clock, cx.now).after(cx.out.links.patience(from)),
            boot_count,
            run,
            draws,
            handshake_id,
            membership_digest,
            policies,
            level,
            report,
            covered,
            is_covered_whole,
            at_once,
            collected,
        });
        handshake.failures = 0;
        self.has_news = true;
        if is_new {
            handshake.asking = None;
            if policies != self.policies {
                let text =
                    format!("{from} has other policies or placement rules, so no data is replicated with it");
                cx.out.event(Level::Warn, "policies-differ", text);
            }
        }
        self.follow_clocks(cx, told.clock);
        if told.answer {
            self.answer_question(cx, from, if has_unconfirmed { 0 } else { told.question });
        }
        self.ask(cx, from);
        self.settle(cx, from);
    }

    /// Answers a peer's request for ranges of a dot set.
    pub fn on_dots_request(&mut self, cx: &mut Context<impl Storage>, from: &NodeId, request: &DotsRequest) {
        let DotsRequest { handshake_id, which, ref digests, first } = *request;
        if digests.len() != RANGES || handshake_id != self.handshake_id {
            cx.out.count("gc_requests_late", 1);
            return;
        }
        let part = part_of(cx.replica.set(which), digests, first);
        cx.out.send(from, Message::Dots(Dots { handshake_id, which, part }));
    }

    /// Handles the requested ranges of a peer's dot set.
    pub fn on_dots(&mut self, cx: &mut Context<impl Storage>, from: &NodeId, dots: &Dots) {
        let Dots { handshake_id, which, ref part } = *dots;
        let Some(handshake) = self.by_peer.get_mut(from) else { return };
        let Some(theirs) = handshake.theirs.as_mut().filter(|theirs| theirs.handshake_id == handshake_id)
        else {
            return;
        };
        let Some((_, assembly)) = handshake.asking.as_mut().filter(|(asked, _)| *asked == which) else {
            return;
        };
        if let Some(set) = assembly.take(part) {
            match which {
                DotSetKind::Seen => {
                    self.has_news = true;
                    theirs.covered.union(&set);
                    theirs.is_covered_whole = true;
                }
                DotSetKind::Collected => theirs.collected = Some(set),
            }
            handshake.asking = None;
        } else if part.last < u8::MAX {
            self.question(from, &mut cx.out);
        }
        self.ask(cx, from);
        self.settle(cx, from);
    }

    /// Whether a message of the handshake `number` is accepted. If not, the peer receives this node's current
    /// state.
    pub fn accepts(&mut self, cx: &mut Context<impl Storage>, from: &NodeId, number: u64) -> bool {
        let handshake = self.by_peer.entry(from.clone()).or_default();
        if handshake.number == Some(number) {
            return true;
        }
        cx.out.count("messages_of_old_handshakes", 1);
        let is_told = handshake
            .told
            .is_some_and(|told| cx.now.mono.since(told) < STALE_PATIENCE + cx.out.links.patience(from));
        if !is_told && !self.is_suspended {
            self.tell(cx, from, true);
        }
        false
    }

    /// Retries handshakes that are not open yet, with exponential backoff.
    pub fn on_tick(&mut self, cx: &mut Context<impl Storage>) {
        let reachable = cx.membership.reachable();
        let is_due = |handshake: &PeerHandshake| handshake.next_tell.is_some_and(|at| at <= cx.now.mono);
        let due: Vec<NodeId> = self
            .by_peer
            .iter()
            .filter(|(_, handshake)| is_due(handshake))
            .map(|(peer, _)| peer.clone())
            .collect();
        for peer in due {
            let handshake = self.by_peer.get_mut(&peer).expect("just listed");
            handshake.next_tell = None;
            if handshake.number.is_some() || !reachable.contains(&peer) {
                // A new handshake starts when the peer becomes reachable again.
                continue;
            }
            if handshake.told.is_some_and(|told| cx.out.links.is_under_way(&peer, told)) {
                handshake.next_tell = Some(cx.now.mono + self.timing.silence_max);
                continue;
            }
            handshake.failures += 1;
            let wait = backoff(&self.timing, handshake.failures, &mut cx.rng);
            if handshake.asking.is_some() {
                self.question(&peer, &mut cx.out);
            } else {
                self.tell(cx, &peer, true);
            }
            let handshake = self.by_peer.get_mut(&peer).expect("just listed");
            handshake.next_tell = Some(cx.now.mono + wait + cx.out.links.patience(&peer));
        }
    }

    /// Returns the time of the next retry.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.by_peer.values().filter_map(|handshake| handshake.next_tell).min()
    }

    /// Draws a new handshake id, which ends all current handshakes. This node sends its new state to all
    /// reachable peers. The handshake with a peer that has seen the whole GC cut opens again at once.
    pub fn renew(&mut self, cx: &mut Context<impl Storage>) {
        self.handshake_id = cx.rng.next_u64();
        self.draws += 1;
        let reachable = cx.membership.reachable();
        let peers: Vec<NodeId> = self.by_peer.keys().cloned().collect();
        for peer in peers {
            self.settle(cx, &peer);
            if reachable.contains(&peer) {
                let is_open = self.is_open(&peer);
                self.tell(cx, &peer, !is_open);
            }
        }
    }

    /// Stops the exchange of data with all peers, or resumes it.
    pub fn suspend(&mut self, cx: &mut Context<impl Storage>, is_suspended: bool) {
        self.is_suspended = is_suspended;
        self.settle_all(cx);
    }

    /// Opens or closes the handshakes with all peers according to the current states.
    pub(crate) fn settle_all(&mut self, cx: &mut Context<impl Storage>) {
        let peers: Vec<NodeId> = self.by_peer.keys().cloned().collect();
        for peer in peers {
            self.settle(cx, &peer);
        }
    }

    /// Checks the handshakes with peers that have retired more origins than this node. This node may have received further
    /// dots of these origins since, for example from a removed member that returned. It must resync then.
    pub fn check_retired(&mut self, cx: &mut Context<impl Storage>) {
        let own = cx.replica.collected().retired();
        let is_ahead = |peer: &&NodeId| self.collected_by(peer).is_some_and(|theirs| theirs.retired() > own);
        let peers: Vec<NodeId> = self.by_peer.keys().filter(is_ahead).cloned().collect();
        for peer in peers {
            self.settle(cx, &peer);
        }
    }

    /// Sends this node's state to a peer and requests the peer's state.
    pub fn refresh(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        self.tell(cx, peer, true);
    }

    /// Tells the peers this node's time, and asks for theirs. The hybrid clock of an idle node stands still.
    pub(crate) fn compare_clocks(&mut self, cx: &mut Context<impl Storage>) {
        cx.replica.observe_wall_clock(cx.now);
        for peer in cx.membership.reachable() {
            self.refresh(cx, &peer);
        }
    }

    /// Sends this node's state to a peer and asks for the peer's state. `question` is a random number.
    pub fn question_state(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, question: u64) {
        self.by_peer.entry(peer.clone()).or_default().question = Some(question);
        self.tell_with(cx, peer, true, question);
    }

    /// Sends this node's state to a peer, as the answer to its question. If the peer holds versions outside its `seen`, this node
    /// must have read the peer's change log to its end since the question.
    pub fn answer_question(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, question: u64) {
        // Nobody may count on the copy of a node that is about to leave, or has gaps.
        let is_staying = cx.membership.me().mode != crate::model::Mode::Draining && cx.replica.is_whole();
        self.tell_with(cx, peer, false, if is_staying { question } else { 0 });
    }

    /// Sets the digest of the owners of the partition.
    pub fn set_owners(&mut self, owners: u64) {
        self.owners = owners;
    }

    /// Sets the other nodes that may hold keys of the partition.
    pub(crate) fn set_holders(&mut self, holders: Option<Vec<NodeId>>) {
        self.holders = holders;
    }

    /// Whether a peer has answered this question, knew the same owners and the quorum with this digest then, and has seen
    /// everything that this node has seen.
    pub fn has_everything(
        &self,
        cx: &Context<impl Storage>,
        peer: &NodeId,
        question: u64,
        quorum: u64,
    ) -> bool {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let theirs = theirs.filter(|theirs| Some(theirs.boot_count) == cx.membership.boot_count(peer));
        theirs.is_some_and(|theirs| {
            let report = theirs.report.as_ref().filter(|report| report.question == question);
            report.is_some_and(|report| report.owners == self.owners && report.quorum == quorum)
                && theirs.covered.includes(cx.replica.seen())
        })
    }

    /// Records that a peer has seen these dots.
    pub fn covers(&mut self, peer: &NodeId, dots: &DotSet) {
        if let Some(theirs) = self.by_peer.get_mut(peer).and_then(|handshake| handshake.theirs.as_mut()) {
            theirs.covered.union(dots);
            self.has_news = true;
        }
    }

    /// Handles a digest of the dots that a peer has seen. Returns the complete set if the digest can be resolved,
    /// otherwise the part that it contains.
    pub fn learn(&mut self, cx: &Context<impl Storage>, peer: &NodeId, digest: &DotDigest) -> DotSet {
        let theirs = self.by_peer.get_mut(peer).and_then(|handshake| handshake.theirs.as_mut());
        let Some(theirs) = theirs else { return digest.told().clone() };
        let whole = digest.resolve(cx.replica.seen()).or_else(|| digest.resolve(&theirs.covered));
        theirs.covered.union(whole.as_ref().unwrap_or(digest.told()));
        theirs.at_once = whole.clone().or(theirs.at_once.take());
        self.has_news = true;
        whole.unwrap_or_else(|| digest.told().clone())
    }

    /// Records that a peer has seen exactly the same dots as this node, because their digests are equal.
    /// Ignored if the peer has restarted since.
    pub fn is_equal(&mut self, cx: &Context<impl Storage>, peer: &NodeId, boot_count: u64) {
        let theirs = self.by_peer.get_mut(peer).and_then(|handshake| handshake.theirs.as_mut());
        let Some(theirs) = theirs.filter(|theirs| theirs.boot_count == boot_count) else { return };
        if theirs.covered != *cx.replica.seen() {
            theirs.covered = cx.replica.seen().clone();
            theirs.is_covered_whole = true;
        }
        if theirs.at_once.as_ref() != Some(cx.replica.seen()) {
            theirs.at_once = Some(cx.replica.seen().clone());
            self.has_news = true;
        }
    }

    /// Returns the peers whose handshake opened or closed since the last call, and whether it is open now.
    pub fn take_changed(&mut self) -> Vec<(NodeId, bool)> {
        let changed = std::mem::take(&mut self.changed);
        changed.into_iter().map(|peer| (self.is_open(&peer), peer)).map(|(open, peer)| (peer, open)).collect()
    }

    fn tell(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, answer: bool) {
        self.tell_with(cx, peer, answer, 0);
    }

    fn tell_with(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, answer: bool, question: u64) {
        let open = cx.membership.open_origins();
        let told = Handshake {
            boot_count: cx.membership.me().boot_count,
            run: self.run,
            draws: self.draws,
            handshake_id: self.handshake_id,
            // A peer collects nothing while this node knows of members that neither of them has met.
            membership_digest: cx.membership.membership_digest()
                ^ u64::from(cx.membership.awaits_former_members()),
            quorum: cx.membership.quorum().digest,
            policies: self.policies,
            clock: cx.replica.clock().told(cx.now),
            has_unconfirmed: cx.replica.has_unconfirmed(),
            origin: cx.replica.origin(),
            seen: DotDigest::of(cx.replica.seen(), &open),
            collected: DotDigest::of(cx.replica.collected(), &open),
            answer,
            question,
            owners: self.owners,
        };
        let marks = StoredMarks { level: cx.out.level.number(), reserved: cx.replica.reservations.latest() };
        cx.out.send(peer, Message::LeveledHandshake(told, marks));
        let handshake = self.by_peer.entry(peer.clone()).or_default();
        handshake.told = Some(cx.now.mono);
        if handshake.number.is_none() {
            handshake.next_tell.get_or_insert(cx.now.mono + self.timing.retry_min);
        }
    }

    /// Requests the ranges that a dot digest did not resolve, for one dot set at a time.
    fn ask(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        let Some(handshake) = self.by_peer.get_mut(peer) else { return };
        let (Some(theirs), None) = (&handshake.theirs, &handshake.asking) else { return };
        let which = match (theirs.is_covered_whole, &theirs.collected) {
            (false, _) => DotSetKind::Seen,
            (true, None) => DotSetKind::Collected,
            (true, Some(_)) => return,
        };
        handshake.asking = Some((which, DotAssembly::new(cx.replica.set(which).clone())));
        self.question(peer, &mut cx.out);
    }

    fn question(&self, peer: &NodeId, out: &mut Outbox) {
        let Some(handshake) = self.by_peer.get(peer) else { return };
        let (Some(theirs), Some((which, assembly))) = (&handshake.theirs, &handshake.asking) else { return };
        let (digests, first) = assembly.question();
        out.send(
            peer,
            Message::DotsRequest(DotsRequest {
                handshake_id: theirs.handshake_id,
                which: *which,
                digests,
                first,
            }),
        );
    }

    /// Opens or closes the handshake with a peer according to the current states.
    fn settle(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        let is_behind = self.behind(cx, peer).is_some();
        let (handshake_id, policies, is_suspended) = (self.handshake_id, self.policies, self.is_suspended);
        let Some(handshake) = self.by_peer.get_mut(peer) else { return };
        handshake.is_behind = is_behind;
        let number = handshake.theirs.as_ref().filter(|_| !is_suspended).and_then(|theirs| {
            let collected = theirs.collected.as_ref()?;
            let (seen, mine) = (cx.replica.seen(), cx.replica.collected());
            let stands = theirs.works_with(policies, cx.out.level)
                && theirs.is_covered_whole
                && accounts_for_cut(seen, mine, collected)
                && accounts_for_cut(&theirs.covered, collected, mine);
            stands.then(|| handshake_id.wrapping_add(theirs.handshake_id))
        });
        if number == handshake.number {
            return;
        }
        handshake.number = number;
        if number.is_some() {
            handshake.next_tell = None;
        } else {
            handshake.next_tell =
                handshake.next_tell.or(handshake.told.map(|told| told + self.timing.retry_min));
        }
        cx.out.set_handshake(peer, number);
        self.changed.push(peer.clone());
    }

    pub(crate) fn assert_invariants(&self, out: &Outbox, is_resyncing: bool) {
        assert_eq!(self.is_suspended, is_resyncing, "exactly a resync suspends the handshakes");
        for (peer, handshake) in &self.by_peer {
            assert_eq!(
                out.has_handshake(peer),
                handshake.number.is_some(),
                "data for {peer} follows its handshake"
            );
            if handshake.number.is_some() {
                assert!(!is_resyncing, "a resyncing node exchanges data with {peer}");
                assert_eq!(
                    handshake.number,
                    self.number(peer),
                    "the handshake with {peer} has outlived a collection"
                );
            }
        }
    }
}

impl PeerState {
    /// Whether the peer has these policies and this level, so that both nodes read the same data alike.
    fn works_with(&self, policies: u64, level: ClusterLevel) -> bool {
        self.policies == policies && self.level == level.number()
    }

    /// Whether the peer allows these origins to be retired: it has seen or resynced the same dots, and no longer
    /// writes under them. It will not write under them again, because its next origin has a later generation than all
    /// that it has seen.
    fn allows(&self, retired: Retired) -> bool {
        let Some(report) = self.report.as_ref().filter(|report| !report.has_unconfirmed) else {
            return false;
        };
        let is_open = report.open.is_some_and(|origin| origin.generation() < retired.below);
        !is_open && report.seen.retired_below(retired.below) == Some(retired)
    }
}

/// Whether a node that has seen `seen` and resynced `resynced` accounts for every dot of a GC cut.
pub fn accounts_for_cut(seen: &DotSet, resynced: &DotSet, cut: &DotSet) -> bool {
    let has_retired = cut.retired() <= resynced.retired() || seen.includes_retired(cut.retired());
    if cut == resynced || has_retired && cut.minus(resynced).minus(seen).is_empty() {
        return true;
    }
    // This node may have written under an origin that the peer has retired. In that case, only a comparison of the
    // complete sets gives the right answer.
    let mut both = seen.clone();
    both.union(resynced);
    both.includes(cut)
}

#[cfg(test)]
#[path = "handshake_tests.rs"]
mod tests;
