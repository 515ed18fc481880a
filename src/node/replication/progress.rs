//! How far each peer is: a node measures its [delays](crate::protocol::replication::delays), and stores what the peers have confirmed.

use std::time::Duration;

use crate::model::{Dot, DotSet, Instant, Mode, NodeId, PeerDistance, WallTime};
use crate::node::Node;
use crate::node::timers::NodeTimer;
use crate::protocol::replica::Replica;
use crate::protocol::replication::delays::{Delays, HeldSince};
use crate::protocol::replication::hubs::hub_of;
use crate::storage::{Batch, DiskRoom, Read, Storage, StorageError, rows};

/// The resolution of delays.
const PERIOD: Duration = Duration::from_secs(1);
/// Minimum time between two saves, for each ten members. A crash forgets the confirmations of that time.
const SAVE_INTERVAL: Duration = Duration::from_secs(10);
/// A busy node asks a peer for its state once that seems to lag by this time. The peer may have the writes from a third node.
const ASK_AFTER: Duration = Duration::from_secs(6);
/// Maximum number of versions that are read to find the oldest one.
const OLDEST_CANDIDATES_MAX: usize = 16;

#[derive(Debug)]
pub(super) struct ProgressWatch {
    delays: Delays,
    /// The end of the change log after the last turn.
    log_end: u64,
    /// The time of the next save, if a peer has told anything since the last one.
    save_at: Option<Instant>,
    next_question: Instant,
}

impl ProgressWatch {
    pub fn new(now: Instant, replica: &Replica) -> ProgressWatch {
        let delays = Delays::new(now, replica.seen());
        ProgressWatch { delays, log_end: replica.log().end(), save_at: None, next_question: now }
    }
}

impl<S: Storage> Node<S> {
    /// Notes the writes and confirmations of a turn, and adds the confirmations to `batch` when that is due.
    pub(in crate::node) fn follow_progress(&mut self, batch: &mut Batch) {
        let now = self.cx.now.mono;
        let end = self.cx.replica.log().end();
        let watch = &mut self.replication.progress;
        let has_writes = std::mem::replace(&mut watch.log_end, end) != end;
        if has_writes {
            watch.delays.on_write(now);
        }
        let has_news = self.handshakes.take_has_news();
        if has_news && watch.save_at.is_none() {
            watch.save_at = Some(now + SAVE_INTERVAL * self.cx.membership.count().div_ceil(10) as u32);
        }
        let is_stopping = self.cx.membership.me().mode == Mode::Draining;
        let is_save_due = watch.save_at.take_if(|at| *at <= now || is_stopping).is_some();
        if is_save_due && self.space.is_enough() && self.space.room() == DiskRoom::Ample {
            self.handshakes.save_progress(&self.other_holders(), batch);
        }
        if self.is_due(NodeTimer::Period) {
            self.timers[NodeTimer::Period] = None;
            self.end_period();
        } else if has_writes || has_news {
            self.timers[NodeTimer::Period].get_or_insert(now + PERIOD);
        }
        self.timers[NodeTimer::SaveProgress] = self.replication.progress.save_at;
    }

    fn end_period(&mut self) {
        let now = self.cx.now.mono;
        let members = self.cx.membership.counted();
        let watch = &mut self.replication.progress;
        let was_busy = watch.delays.end_period(now, self.cx.replica.seen());
        let states = members.iter().filter_map(|peer| Some((peer, self.handshakes.confirmed_by(peer)?)));
        watch.delays.follow_peers(now, self.cx.replica.seen(), states);
        if !was_busy || now < watch.next_question {
            return;
        }
        watch.next_question = now + ASK_AFTER / 2;
        for peer in self.cx.membership.data_peers() {
            // Behind a backlog, the delay is real.
            let may_ask = self.handshakes.is_open(&peer)
                && hub_of(&self.cx, &peer).is_none()
                && !self.links().has_backlog(&peer)
                && !self.links().is_metered(&peer);
            let is_old = |since| matches!(since, HeldSince::At(at) if at + ASK_AFTER <= now);
            if may_ask
                && self.replication.progress.delays.held_since(&self.lacked_by(&peer)).is_some_and(is_old)
            {
                self.handshakes.refresh(&mut self.cx, &peer);
            }
        }
    }

    /// The dots that a peer is not known to have. Empty if it has never told its state.
    fn lacked_by(&self, peer: &NodeId) -> DotSet {
        self.handshakes
            .confirmed_by(peer)
            .map(|theirs| self.cx.replica.seen().minus(theirs))
            .unwrap_or_default()
    }

    /// The other members, with those of a restored backup, in the order of their ids.
    fn other_holders(&self) -> Vec<NodeId> {
        let members = &self.cx.membership;
        let mut all = [members.counted(), members.former_members().cloned().collect()].concat();
        all.sort();
        all
    }

    /// The dots that no other member is known to have. A replica without other members has none.
    pub(crate) fn unsent(&self) -> DotSet {
        let members = self.other_holders();
        if members.is_empty() {
            return DotSet::default();
        }
        let confirmed = members.iter().filter_map(|peer| self.handshakes.confirmed_by(peer));
        confirmed.fold(self.cx.replica.seen().clone(), |rest, theirs| rest.minus(theirs))
    }

    /// The distance to a member at the time `now`. The rows of this replica are in `store`.
    pub(crate) fn distance_to(
        &self,
        store: &dyn Read,
        now: crate::model::Now,
        member: &NodeId,
    ) -> Result<PeerDistance, StorageError> {
        // The hub knows how far the members behind it are.
        let source = hub_of(&self.cx, member).unwrap_or(member);
        let seen = self.cx.replica.seen();
        let theirs = self.handshakes.confirmed_by(source);
        let (lag, behind) = match theirs {
            Some(theirs) => (seen.minus(theirs).count(), theirs.minus(seen).count()),
            None => (seen.count(), 0),
        };
        let (pulls, delays) = (self.replication.pulls(), &self.replication.progress.delays);
        let lacked = self.lacked_by(source);
        let lag_age = match delays.held_since(&lacked) {
            None => Duration::ZERO,
            Some(HeldSince::At(since)) => now.mono.since(since),
            Some(HeldSince::BeforeStart) => {
                let last_seen = self.cx.membership.last_seen(source).unwrap_or(now.wall);
                let written = oldest_write(store, &lacked, last_seen)?.unwrap_or(now.wall);
                Duration::from_millis(now.wall.0.saturating_sub(written.0)).max(now.mono.since(self.started))
            }
        };
        let delay = match theirs {
            Some(_) => lag_age.max(delays.behind_for(now.mono, source, seen)),
            None => Duration::MAX,
        };
        Ok(PeerDistance {
            lag,
            behind,
            in_step: pulls.status(source).1 && lag + behind == 0,
            lag_age,
            // A new member lacks writes that are years old, but has been apart only since it joined.
            divergent: delay.min(pulls.divergent_for(now, source, lag + behind > 0)),
        })
    }
}

/// The earliest timestamp among the first versions of some ranges of these dots. One that was replaced counts from `replaced_at`.
fn oldest_write(
    store: &dyn Read,
    dots: &DotSet,
    replaced_at: WallTime,
) -> Result<Option<WallTime>, StorageError> {
    let mut stamps = Vec::new();
    for (origin, first, last) in dots.iter().take(OLDEST_CANDIDATES_MAX) {
        let stored = rows::dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, 1)?;
        if stored.first().is_none_or(|(dot, _)| dot.seq != first) {
            stamps.push(replaced_at);
        }
        for (dot, key) in stored {
            let record = rows::version(store, &key, dot)?;
            // A side note has no timestamp.
            let version = record.versions().iter().find(|it| it.dot == dot && it.side_note().is_none());
            stamps.extend(version.map(|version| WallTime(version.stamp.millis)));
        }
    }
    Ok(stamps.into_iter().min())
}
