//! Gives the [vote on the time](super::time_vote) its readings, and carries out its result.

use super::clocks::ClockLead;
use super::time_vote::{ClockWitness, TimeVote};
use super::{CLOCK_NOISE, Checkups, PeerCheckup, REPEAT_PAUSE};
use crate::model::time_base::{TIME_SLACK_MILLIS, is_possible};
use crate::model::{Instant, Member, MemberState, NodeId, Now, TimeBase, WallTime};
use crate::protocol::context::Context;
use crate::protocol::link::can_be_dialled;
use crate::protocol::outbox::Level;
use crate::protocol::questions::Asking;
use crate::protocol::wire::message::ClockFacts;

impl Checkups {
    /// Takes the machine's clocks at the start of a turn, and returns the time of this node.
    pub fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        if self.time.clock.is_some() && is_synchronized != self.time.is_synchronized {
            self.edition += 1;
            self.peers.values_mut().for_each(|peer| peer.ask_anew(clock.mono));
        }
        self.time.read(clock, is_synchronized)
    }

    pub fn time_base(&self) -> TimeBase {
        self.time.base
    }

    /// The process has started with these clocks, and its time has this base.
    pub fn begin_time(&mut self, clock: Now, base: TimeBase) {
        (self.steady, self.time.base) = (clock, base);
    }

    /// Sets whether all members can keep one time. Otherwise each goes by its own clock.
    pub fn set_keeps_time(&mut self, can_all: bool) {
        self.keeps_time = can_all && self.time.clock.is_some();
        if !self.keeps_time {
            self.time.uncheck();
        }
    }

    /// Returns whether the time has moved far since the last call.
    pub fn take_move(&mut self) -> bool {
        let is_applied = self.time.clock.is_some_and(|clock| self.moved_at.is_some_and(|at| at < clock.mono));
        self.moved_at.take_if(|_| is_applied).is_some()
    }

    /// Whether a reading of one of these peers is about to tell an unchecked node its time, or has just moved it for the next turn.
    pub fn awaits_time<S>(&self, cx: &Context<S>, counts: impl Fn(&NodeId) -> bool) -> bool {
        let is_awaited = |peer: &Member| {
            let is_unread = self.peers.get(&peer.id).is_none_or(|it| it.open.is_some());
            peer.state == MemberState::Alive
                && is_unread
                && counts(&peer.id)
                && self.reads_for_time(cx, &peer.id)
        };
        self.time.is_moving
            || self.keeps_time && !self.time.is_checked && cx.membership.others().any(is_awaited)
    }

    /// Whether an unchecked node has yet to hear the time from a peer, be that running or not. A dispute is no reason to wait.
    pub fn lacks_time<S>(&self, cx: &Context<S>) -> bool {
        let has_source = || {
            let mut members = cx.membership.others().filter(|peer| peer.state <= MemberState::Down);
            members.any(|peer| self.reads_for_time(cx, &peer.id))
        };
        let is_disputed = || self.vote(cx).is_some_and(|vote| vote.correction().is_none());
        self.awaits_time(cx, |_| true) || !self.time.is_checked && has_source() && !is_disputed()
    }

    /// A member has become reachable. Either node may have been suspended, or have had another time on its side of a partition.
    pub fn on_met<S>(&mut self, cx: &Context<S>, peer: &NodeId) {
        if self.reads_for_time(cx, peer) {
            self.peers.entry(peer.clone()).or_default().ask_anew(cx.now.mono);
            self.next_look = cx.now.mono;
        }
    }

    /// A new link loses the messages from before it is up, and is patient until it is measured. An unchecked node cannot wait that long.
    pub(super) fn repeat_first_question(&mut self, now: Instant, peer: &NodeId) {
        let open = self.peers.get_mut(peer).and_then(|peer| peer.open.as_mut());
        if let Some((_, asking)) = open.filter(|_| self.keeps_time && !self.time.is_checked) {
            *asking = Asking::default();
            self.next_look = now;
        }
    }

    pub(super) fn own_facts<S>(&self, cx: &Context<S>) -> ClockFacts {
        ClockFacts {
            correction: self.time.correction(),
            is_checked: self.time.is_checked,
            is_server: !cx.out.links.is_metered_here() && can_be_dialled(&cx.membership.me().address),
            is_synchronized: self.time.is_synchronized,
        }
    }

    /// Servers read each other and their own shops. Shops read no shops, because a fleet has many.
    pub(super) fn reads_for_time<S>(&self, cx: &Context<S>, peer: &NodeId) -> bool {
        let is_own_shop = || self.own_facts(cx).is_server && cx.out.links.via(peer).is_none();
        self.keeps_time
            && cx.membership.member(peer).is_some_and(|it| self.is_server(cx, it) || is_own_shop())
    }

    fn is_server<S>(&self, cx: &Context<S>, member: &Member) -> bool {
        let seems_one = || {
            let is_metered = cx.out.links.is_metered(&member.id) && !cx.out.links.is_metered_here();
            can_be_dialled(&member.address) && !is_metered
        };
        self.peers.get(&member.id).and_then(|peer| peer.facts).map_or_else(seems_one, |facts| facts.is_server)
    }

    pub(super) fn decide_time<S>(&mut self, cx: &mut Context<S>) {
        let Some(correction) = self.vote(cx).and_then(|vote| vote.correction()) else { return };
        let step = correction.abs_diff(self.time.correction());
        // A base that is taken again and again would follow a clock that stands still.
        if step > 0 || !self.time.is_checked || self.time.is_doubted() {
            self.time.check(correction);
        }
        if step <= TIME_SLACK_MILLIS {
            return;
        }
        self.time.is_moving = true;
        self.edition += 1;
        self.peers.values_mut().for_each(|peer| peer.ask_anew(cx.now.mono));
        self.next_look = cx.now.mono;
        if u128::from(step) > CLOCK_NOISE.as_millis() {
            self.moved_at = Some(cx.now.mono);
            let text = format!(
                "this node goes by the time of its cluster: its own clock {:+.1} s",
                correction as f64 / 1000.0
            );
            cx.out.event(Level::Warn, "time-moved", text);
        }
    }

    /// `None` without a reading, or while a checked node waits for one. A part of the votes could move it to and fro.
    fn vote<S>(&self, cx: &Context<S>) -> Option<TimeVote> {
        let clock = self.time.clock.filter(|_| self.keeps_time)?;
        let witness = |lead: ClockLead, facts| {
            let shown = WallTime(clock.wall.0.saturating_add_signed(lead.least));
            ClockWitness { clock: lead, is_possible: is_possible(shown), facts }
        };
        let me = witness(ClockLead::default(), self.own_facts(cx));
        let drift_max =
            i64::try_from(cx.replica.clock().drift_max().as_millis()).unwrap_or(i64::MAX).min(1 << 50);
        let mut vote = TimeVote { me, peers: Vec::new(), absent: Vec::new(), drift_max };
        for member in cx.membership.others().filter(|member| member.state <= MemberState::Down) {
            let known = self.peers.get(&member.id);
            let is_read = member.state == MemberState::Alive && self.reads_for_time(cx, &member.id);
            let patience = REPEAT_PAUSE + cx.out.links.patience(&member.id);
            match known.filter(|_| is_read) {
                Some(PeerCheckup { open: None, lead: Some(lead), facts: Some(facts), .. }) => {
                    vote.peers.push(witness(*lead, *facts));
                }
                Some(PeerCheckup { open: Some((since, _)), .. })
                    if self.time.is_checked && cx.now.mono.since(*since) < patience =>
                {
                    return None;
                }
                _ if self.is_server(cx, member) => {
                    vote.absent.push(known.and_then(|peer| peer.facts).map(|facts| facts.is_synchronized));
                }
                _ => {}
            }
        }
        (!vote.peers.is_empty()).then_some(vote)
    }
}
