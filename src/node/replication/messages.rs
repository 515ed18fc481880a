//! Handles pushes, their confirmations, and streams.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::model::{DotSet, Entry, MemberState, NodeId, Origin, WallTime};
use crate::node::Node;
use crate::node::buggify::RareBehavior;
use crate::node::timers::NodeTimer;
use crate::protocol::completeness::{Completeness, Testimony};
use crate::protocol::peer_rows::RowRoute;
use crate::protocol::replica::Merged;
use crate::protocol::replication::serve::Puller;
use crate::protocol::replication::{hubs, push, renewals, serve};
use crate::protocol::wire::message::{PassMark, Pull, Refuse, Renewal, StepEnd};
use crate::protocol::{Message, peer_rows};
use crate::storage::{Storage, StorageError};

/// The push of a returning peer is outdated if its write is older than this.
const PUSH_AGE_MAX: Duration = Duration::from_secs(2);
/// The answer to a pull leaves before the next step is read.
const READ_AHEAD_PAUSE: Duration = Duration::from_millis(1);
/// A larger entry that has crossed a far link is stored in any case.
const REPEATED_BYTES_MAX: usize = 4000;

impl<S: Storage> Node<S> {
    pub(in crate::node) fn on_replication_message(
        &mut self,
        from: &NodeId,
        quorum: u64,
        told: Testimony,
        message: Message,
    ) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        match message {
            Message::Push(push) => {
                let entries = self.without_outdated(from, push.entries);
                self.on_push(from, &entries)?;
            }
            Message::Renewal(renewal) => self.on_renewal(from, *renewal)?,
            Message::DurableRequest(dots) => self.on_durable_request(from, dots),
            Message::Durable(durable) => self.on_durable(from, quorum, &durable.dots),
            Message::Pull(pull) => self.on_pull(from, quorum, told, &pull, None)?,
            Message::KeyPull(pull, mark) => self.on_pull(from, quorum, told, &pull, Some(*mark))?,
            Message::Step(step) => self.take_streamed(|pulls, cx| pulls.on_step(cx, from, step))?,
            Message::RetiredRanges(part) => self.replication.pulls.on_retired_ranges(cx, from, part)?,
            Message::StepEnd(end) => self.on_step_end(from, told, end, None),
            Message::KeyStepEnd(end, mark) => self.on_step_end(from, told, end, Some(*mark)),
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
        Ok(())
    }

    /// Compares the digest of a peer's `seen` with this node's.
    pub(in crate::node) fn on_digest(
        &mut self,
        from: &NodeId,
        digest: u64,
        boot_count: Option<u64>,
    ) -> Result<(), StorageError> {
        if !self.cx.membership.takes_data_from(from) {
            return Ok(());
        }
        let own = self.cx.replica.seen_digest();
        if own != digest {
            self.on_data_elsewhere()?;
        } else if let Some(boot_count) = boot_count {
            self.handshakes.is_equal(&self.cx, from, boot_count);
        }
        self.replication.pulls.on_digest(self.cx.now, from, digest, own);
        Ok(())
    }

    /// Leaves pushes that a pipe has kept over an outage to the stream, which brings their rows as they are now. This node would
    /// otherwise count for a value in a vote or a fork whose sides have met meanwhile.
    fn without_outdated(&mut self, from: &NodeId, mut entries: Vec<Entry>) -> Vec<Entry> {
        let is_down = self.cx.membership.member(from).is_some_and(|it| it.state == MemberState::Down);
        let is_returning = is_down || self.replication.pulls.is_catching_up_with(from);
        if !is_returning || !self.links().reaches(from) {
            return entries;
        }
        let (count, is_far) = (entries.len(), self.links().is_far(from));
        let is_recent =
            |entry: &Entry| WallTime(entry.version.stamp.millis).after(PUSH_AGE_MAX) >= self.cx.now.wall;
        entries.retain(|entry| is_recent(entry) || is_far && push::size(entry) > REPEATED_BYTES_MAX);
        if entries.len() < count {
            self.cx.out.count("pushes_left_to_pull", 1);
            self.replication.pulls.on_news(self.cx.now, from);
        }
        entries
    }

    fn on_push(&mut self, from: &NodeId, entries: &[Entry]) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        let mut taken = peer_rows::take(cx, RowRoute::Push, entries)?;
        if taken.len() < entries.len() {
            self.replication.pulls.on_news(cx.now, from);
        }
        // A malformed entry may have a sequence number out of range.
        taken.retain(|(_, merged)| *merged != Merged::Malformed);
        let beyond = hubs::beyond(cx, from);
        if !beyond.is_empty() {
            let stored = taken.iter().filter(|(entry, merged)| {
                *merged == Merged::Won && cx.replica.seen().contains(entry.version.dot)
            });
            let stored = stored.map(|(entry, _)| (*entry).clone()).collect();
            self.replication.pushes.send(cx, &beyond, stored);
        }
        let theirs: DotSet = taken.iter().map(|(entry, _)| entry.version.dot).collect();
        let new = taken.iter().filter(|(_, merged)| merged.is_new());
        let origins: BTreeSet<Origin> = new.map(|(entry, _)| entry.version.dot.origin).collect();
        self.handshakes.covers(from, &theirs);
        let seen = cx.replica.seen();
        self.replication.pushes.owe(from, &theirs.intersection(seen));
        for origin in origins.into_iter().filter(|origin| seen.has_hole(*origin)) {
            self.replication.pulls.on_hole(cx.now, from, origin);
        }
        Ok(())
    }

    fn on_renewal(&mut self, from: &NodeId, renewal: Renewal) -> Result<(), StorageError> {
        match renewals::completed(&self.cx.store, renewal)? {
            Some(entry) => self.on_push(from, &[entry])?,
            None => self.replication.pulls.on_news(self.cx.now, from),
        }
        Ok(())
    }

    fn on_durable_request(&mut self, from: &NodeId, dots: DotSet) {
        if !self.cx.replica.seen().includes(&dots) {
            self.replication.pulls.on_news(self.cx.now, hubs::hub_of(&self.cx, from).unwrap_or(from));
        }
        // Another request of this turn may take its place.
        let arrived = dots.intersection(self.cx.replica.seen());
        if !arrived.is_empty() {
            self.replication.pushes.owe(from, &arrived);
        }
        self.replication.pushes.on_durable_request(from, dots);
    }

    fn on_durable(&mut self, from: &NodeId, quorum: u64, dots: &DotSet) {
        self.handshakes.covers(from, dots);
        self.cx.replica.note_delivered(dots);
        self.replication.acks.give_up_retired(&mut self.cx);
        self.replication.acks.on_durable(from, dots, quorum, &self.cx.membership, &mut self.cx.out);
        self.replication.pushes.on_durable(self.cx.now.mono, from, dots);
        self.follow_copy_waits(dots);
    }

    fn on_step_end(&mut self, from: &NodeId, told: Testimony, end: StepEnd, mark: Option<PassMark>) {
        self.replication.pulls.on_testimony(from, &end, told);
        if let Some(seen) = &end.seen {
            self.handshakes.covers(from, seen);
        }
        self.take_streamed(|pulls, cx| pulls.on_step_end(cx, from, end, mark));
    }

    fn on_pull(
        &mut self,
        from: &NodeId,
        quorum: u64,
        told: Testimony,
        pull: &Pull,
        mark: Option<PassMark>,
    ) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        if self.settings.buggify.strike(RareBehavior::DropPull, cx.now, &mut cx.rng) {
            return Ok(());
        }
        let known = self.handshakes.learn(cx, from, &pull.seen);
        self.replication.acks.give_up_retired(cx);
        // A peer reports a dot as seen only after the write is durable there, so this also acknowledges the write.
        self.replication.acks.on_durable(from, &known, quorum, &cx.membership, &mut cx.out);
        if !known.includes(cx.replica.seen()) {
            self.deletes.on_stream(cx.now);
        }
        if self.replication.pushes.are_under_way(&cx.out, from, &known)
            || serve::offer_renewals(
                cx,
                from,
                pull,
                &known,
                self.replication.pushes.offered.entry(from.clone()).or_default(),
            )?
        {
            self.replication.pushes.on_step(from, Some(cx.now.mono));
            serve::put_off(cx, from, pull);
            return Ok(());
        }
        let bookmarks = self.replication.pushes.bookmarks.entry(from.clone()).or_default();
        let puller =
            Puller { id: from, known: &known, mark, is_copying: told.state == Completeness::Copying };
        let (corrupt, is_last) = serve::on_pull(&mut self.cx, &puller, pull, bookmarks)?;
        if bookmarks.may_read_ahead() {
            self.timers[NodeTimer::ReadAhead].get_or_insert(self.cx.now.mono + READ_AHEAD_PAUSE);
        }
        self.replication.pushes.on_step(from, (!is_last).then_some(self.cx.now.mono));
        for key in corrupt {
            self.quarantine(&key)?;
        }
        Ok(())
    }

    pub(in crate::node) fn on_refuse(&mut self, from: &NodeId, refuse: &Refuse) {
        self.cx.membership.on_refused(from, &refuse.reason, &mut self.cx.out);
        self.replication.pulls.on_refused(&mut self.cx, from);
    }
}
