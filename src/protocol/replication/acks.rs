//! Quorum writes: a client waits until enough nodes hold its write durably (`ack=N`, `ack=majority`).
//!
//! Confirmations are counted by node, so repeated messages have no effect. A dot is never used for two
//! writes, so a late confirmation cannot count for another write.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::model::{Dot, DotSet, Entry, Instant, Key, NodeId, Refusal, Reply, RequestId, Version};
use crate::protocol::context::Context;
use crate::protocol::membership::{Copies, Membership, Quorum};
use crate::protocol::outbox::Outbox;
use crate::protocol::questions::{Asking, OpenQuestion};
use crate::protocol::replication::batching::{batches, is_spared, knows_renewals, size};
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::replication::push::WINDOW_BYTES_MAX;
use crate::protocol::replication::reminders::{Reminder, ReminderFacts, reminder_for};
use crate::protocol::wire::message::{Message, Push};
use crate::storage::{Read, Storage, StorageError, rows};

/// Maximum number of waiting writes.
pub const PENDING_MAX: usize = 4096;
/// Maximum total size of the values of waiting writes in bytes.
pub const PENDING_BYTES_MAX: usize = 64 << 20;
/// The head start of a push before the question about it.
const ASK_DELAY: Duration = Duration::from_millis(20);
/// Maximum size of a write that is pushed again.
const REPEATED_BYTES_MAX: usize = 64 << 10;
/// Interval at which a write is pushed again to peers that have not confirmed it.
pub const PUSH_AGAIN: Duration = Duration::from_millis(300);

/// The writes that wait for confirmations.
#[derive(Debug, Default)]
pub struct Acks {
    pending: BTreeMap<Dot, Pending>,
    bytes: usize,
    /// All waiting writes share their rounds, so that they travel in batches.
    question: Option<OpenQuestion>,
}

#[derive(Debug)]
struct Pending {
    id: RequestId,
    entry: Entry,
    needed: Copies,
    /// The peers that hold the write durably, each with the digest of the quorum that it knew.
    by: BTreeMap<NodeId, u64>,
    first_push: Asking,
    deadline: Instant,
    /// Whether the elements that it has removed still lack tombstones. No confirmation counts meanwhile.
    is_removing: bool,
    /// For the patch of a history: the dots that a peer must hold, if its own is not enough.
    required: Option<RequiredDots>,
}

#[derive(Debug)]
struct RequiredDots {
    all: DotSet,
    /// Those that each peer has confirmed.
    held: BTreeMap<NodeId, DotSet>,
}

impl Pending {
    /// Notes the dots that a peer has confirmed. Returns whether they confirm this write.
    fn on_durable(&mut self, peer: &NodeId, dots: &DotSet) -> bool {
        let Some(required) = &mut self.required else { return dots.contains(self.entry.version.dot) };
        let news = dots.intersection(&required.all);
        let held = required.held.entry(peer.clone()).or_default();
        held.union(&news);
        !news.is_empty() && held.includes(&required.all)
    }

    /// Number of nodes that hold the write durably, including this node.
    fn acked(&self) -> u16 {
        u16::try_from(self.by.len() + 1).unwrap_or(u16::MAX)
    }

    fn is_on_its_way<S>(&self, cx: &Context<S>, peer: &NodeId) -> bool {
        match hub_of(cx, peer) {
            // The hub alone may be enough.
            Some(hub) => self.needed.nodes <= 2 && self.first_push.is_held(&cx.out.links, hub),
            None => self.first_push.is_held(&cx.out.links, peer),
        }
    }

    fn is_confirmed(&self, quorum: &Quorum) -> bool {
        self.acked() >= self.needed.nodes && (!self.needed.is_majority || quorum.is_majority(&self.by))
    }
}

impl Acks {
    /// Number of waiting writes.
    pub fn count(&self) -> usize {
        self.pending.len()
    }

    /// Whether another write may wait.
    pub fn has_space(&self) -> bool {
        self.pending.len() < PENDING_MAX && self.bytes < PENDING_BYTES_MAX
    }

    /// Waits until there are as many copies of `entry` as needed, or until `deadline`.
    pub fn wait(&mut self, now: Instant, id: RequestId, entry: Entry, needed: Copies, deadline: Instant) {
        self.bytes += entry.version.size();
        self.question.get_or_insert_with(|| OpenQuestion::new(now + PUSH_AGAIN));
        let first_push = Asking::sent(now, PUSH_AGAIN);
        let pending = Pending {
            id,
            entry,
            needed,
            by: BTreeMap::new(),
            first_push,
            deadline,
            is_removing: false,
            required: None,
        };
        let earlier = self.pending.insert(pending.entry.version.dot, pending);
        debug_assert!(earlier.is_none(), "two writes have one dot");
    }

    /// Ends the wait of the writes that a lost version of this key has replaced. Peers would confirm their dots, and hold nothing.
    pub(crate) fn on_damage(
        &mut self,
        cx: &mut Context<impl Storage>,
        key: &Key,
    ) -> Result<(), StorageError> {
        let Some(lost) = cx.replica.damaged().get(key) else { return Ok(()) };
        for (dot, pending) in &mut self.pending {
            if pending.entry.key == *key && !lost.contains(dot) {
                pending.deadline = cx.now.mono;
            }
        }
        self.on_tick(cx)
    }

    /// Ends the wait of the writes whose origins are retired. Peers confirm each dot of these, also one that a removed member has
    /// made since (regression `confirmation_under_a_retired_origin`).
    pub(crate) fn give_up_retired(&mut self, cx: &mut Context<impl Storage>) {
        let below = cx.replica.collected().retired().below;
        let retired = self.pending.keys().take_while(|dot| dot.origin.generation() < below);
        for dot in Vec::from_iter(retired.copied()) {
            self.give_up(dot, &mut cx.out);
        }
    }

    fn give_up(&mut self, dot: Dot, out: &mut Outbox) {
        let pending = self.remove(dot);
        let asked = pending.needed.nodes;
        // There may be enough copies, but too few within the quorum.
        let acked = pending.acked().min(asked - 1);
        let refusal = Refusal::AckTimeout { id: pending.entry.version.id(), acked, asked };
        out.reply(pending.id, Reply::Refused(refusal));
    }

    /// Lets the copies of a waiting write count only together with these versions, and asks the peers for them.
    pub(crate) fn require<S>(&mut self, cx: &mut Context<S>, write: Dot, below: DotSet) {
        if below.is_empty() {
            return;
        }
        for peer in cx.membership.data_peers() {
            cx.out.send(&peer, Message::DurableRequest(below.clone()));
        }
        let mut all = below;
        all.insert(write);
        self.pending.get_mut(&write).expect("it waits").required =
            Some(RequiredDots { all, held: BTreeMap::new() });
    }

    /// Notes under which keys a removal still lacks tombstones.
    pub(crate) fn follow_removals(&mut self, is_removing: impl Fn(&Key) -> bool) {
        for pending in self.pending.values_mut() {
            pending.is_removing = is_removing(&pending.entry.key);
        }
    }

    /// Handles a peer's confirmation that it holds `dots` durably. `quorum` is the digest of the quorum that the peer
    /// knows.
    pub fn on_durable(
        &mut self,
        peer: &NodeId,
        dots: &DotSet,
        quorum: u64,
        membership: &Membership,
        out: &mut Outbox,
    ) {
        let mut confirmed = Vec::new();
        for (dot, pending) in self.pending.iter_mut().filter(|(_, pending)| !pending.is_removing) {
            if pending.on_durable(peer, dots) {
                pending.by.insert(peer.clone(), quorum);
                confirmed.push(*dot);
            }
        }
        if !confirmed.is_empty() {
            self.acknowledge(confirmed, &membership.quorum(), out);
        }
    }

    /// Answers the clients of those writes that have enough copies.
    fn acknowledge(&mut self, dots: Vec<Dot>, quorum: &Quorum, out: &mut Outbox) {
        for dot in dots {
            if self.pending[&dot].is_confirmed(quorum) {
                let pending = self.remove(dot);
                let (id, acked) = (pending.entry.version.id(), pending.acked());
                out.reply(pending.id, Reply::Written { id, acked });
            }
        }
    }

    /// Rejects writes whose deadline has passed, and pushes the others again at intervals.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn on_tick(&mut self, cx: &mut Context<impl Storage>) -> Result<(), StorageError> {
        let now = cx.now.mono;
        let overdue: Vec<Dot> =
            self.pending.iter().filter(|(_, pending)| pending.deadline <= now).map(|(dot, _)| *dot).collect();
        for dot in overdue {
            self.give_up(dot, &mut cx.out);
        }
        if let Some(mut question) = self.question.take_if(|question| question.is_due(now)) {
            let held = self.still_held(&cx.store)?;
            let quorum = cx.membership.quorum();
            self.acknowledge(self.pending.keys().copied().collect(), &quorum, &mut cx.out);
            let mut lacked = BTreeMap::new();
            for peer in cx.membership.data_peers() {
                let mut entries = self.unconfirmed_by(&peer, quorum.digest);
                entries.retain(|entry| !self.pending[&entry.version.dot].is_on_its_way(cx, &peer));
                // A peer never pulls its own version, so it has to be asked for a write that it has replaced itself.
                let origin = cx.membership.member(&peer).and_then(|member| member.origin);
                let mut due = Vec::new();
                for entry in entries {
                    let is_of_peer = |version: &Version| Some(version.dot.origin) == origin;
                    if held.contains(&entry.version.dot)
                        || rows::record(&cx.store, &entry.key)?.versions().iter().any(is_of_peer)
                    {
                        due.push(entry);
                    }
                }
                if !due.is_empty() {
                    lacked.insert(peer, due);
                }
            }
            for peer in question.round(now, &cx.out.links, lacked.keys().cloned().collect(), PUSH_AGAIN) {
                self.push_again(cx, &peer, lacked.remove(&peer).expect("just listed"), &held);
            }
            self.question = Some(question);
        }
        if self.pending.is_empty() {
            self.question = None;
        }
        Ok(())
    }

    /// Returns the waiting writes that this node still holds. A write that was replaced must not be sent
    /// again, because it may have been deleted and the tombstone garbage-collected. Peers confirm such a
    /// write when they pull the version that replaced it.
    fn still_held(&self, store: &impl Read) -> Result<BTreeSet<Dot>, StorageError> {
        let mut held = BTreeSet::new();
        for (dot, pending) in &self.pending {
            let record = rows::version(store, &pending.entry.key, *dot)?;
            if record.versions().iter().any(|version| version.dot == *dot) {
                held.insert(*dot);
            }
        }
        Ok(held)
    }

    /// Peers behind a hub confirm only when they are asked. Asks them just after the push, if the hub alone is too few.
    pub(crate) fn ask_soon<S>(&mut self, cx: &Context<S>, needed: Copies) {
        if let Some(question) = &mut self.question
            && needed.nodes > 2
            && cx.membership.others().any(|peer| hub_of(cx, &peer.id).is_some())
        {
            question.next_round = question.next_round.min(cx.now.mono + ASK_DELAY);
        }
    }

    /// Returns the time of the next deadline or push.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let deadlines = self.pending.values().map(|pending| pending.deadline);
        deadlines.chain(self.question.as_ref().map(|question| question.next_round)).min()
    }

    /// Returns the oldest writes that this peer has not confirmed, up to the size of the push window. A confirmation
    /// under another quorum does not count for a majority.
    fn unconfirmed_by(&self, peer: &NodeId, quorum: u64) -> Vec<Entry> {
        let mut bytes = 0;
        let is_confirmed = |pending: &Pending| {
            let confirmed = pending.by.get(peer);
            confirmed.is_some_and(|known| !pending.needed.is_majority || *known == quorum)
        };
        let waiting = self.pending.values().filter(|pending| !is_confirmed(pending));
        let entries = waiting.map(|pending| &pending.entry).take_while(|entry| {
            let has_space = bytes < WINDOW_BYTES_MAX;
            bytes += size(entry);
            has_space
        });
        entries.cloned().collect()
    }

    fn remove(&mut self, dot: Dot) -> Pending {
        let pending = self.pending.remove(&dot).expect("the caller found it there");
        self.bytes -= pending.entry.version.size();
        pending
    }

    /// Reminds a peer of the writes that it has not confirmed. `held` are those that the rows still have.
    fn push_again<S>(
        &self,
        cx: &mut Context<S>,
        peer: &NodeId,
        mut entries: Vec<Entry>,
        held: &BTreeSet<Dot>,
    ) {
        let link = ReminderFacts {
            can_ask: knows_renewals(cx),
            is_far: is_spared(cx, peer),
            is_link_unmeasured: cx.out.links.is_unmeasured(peer),
            ..ReminderFacts::default()
        };
        let reminder = |entry: &Entry| {
            let is_replaced = !held.contains(&entry.version.dot);
            reminder_for(ReminderFacts { is_replaced, is_large: size(entry) > REPEATED_BYTES_MAX, ..link })
        };
        let mut asked = DotSet::default();
        for entry in &entries {
            match (reminder(entry), &self.pending[&entry.version.dot].required) {
                (Reminder::Nothing, _) | (Reminder::Push, None) => {}
                (_, Some(required)) => asked.union(&required.all),
                (Reminder::Ask, None) => _ = asked.insert(entry.version.dot),
            }
        }
        if !asked.is_empty() {
            cx.out.send(peer, Message::DurableRequest(asked));
        }
        entries.retain(|entry| reminder(entry) == Reminder::Push);
        for entries in batches(entries) {
            cx.out.send(peer, Message::Push(Push { entries }));
        }
    }
}
