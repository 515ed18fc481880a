//! How a member joins the [quorum](crate::protocol::membership::Quorum).
//!
//! A new member copies the data of one peer. Then it announces that it joins, and asks the other members of the quorum for
//! their state. Its copies count once it has seen everything that more than half of them had seen when they answered. It
//! then has every write that a majority has acknowledged. Two members never join at the same time: at least one member
//! would answer both, but not with the same quorum.
//!
//! The first member of a new cluster has nobody to ask. This is the one with the lowest id.

use std::time::Duration;

use rand::{Rng, RngExt};

use crate::model::{Instant, Member, MemberState, Mode, NodeId, Now, QuorumState, Timing};
use crate::protocol::backoff::backoff;
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::membership::Membership;
use crate::protocol::outbox::Level;
use crate::protocol::questions;
use crate::storage::Storage;

/// Time from the announcement that this node joins until it asks the others.
const ANNOUNCEMENT: Duration = Duration::from_millis(10);

/// About this many of the waiting members announce themselves in one probe interval. If all did, all but one would withdraw
/// again, and each join would cost gossip about every waiting member.
const CONTENDERS: u32 = 4;

/// Brings this node into the quorum.
#[derive(Debug)]
pub struct QuorumJoin {
    next_try: Instant,
    /// How often this node has asked the others since it announced that it joins.
    attempts: u32,
    /// Whether this node may become the first member of a new quorum. It may not while a member that is not reachable has all
    /// data.
    may_found: bool,
}

impl QuorumJoin {
    /// The node has just started. It first waits until it knows the other members.
    pub fn new(now: Now, timing: &Timing) -> QuorumJoin {
        QuorumJoin { next_try: now.mono + timing.probe_interval * 2, attempts: 0, may_found: true }
    }

    /// Sets whether this node may become the first member of a new quorum.
    pub fn set_may_found(&mut self, may_found: bool) {
        self.may_found = may_found;
    }

    /// The time of the next attempt; `None` once the node's copies count.
    pub fn next_wakeup(&self, membership: &Membership) -> Option<Instant> {
        let me = membership.me();
        let is_done = me.state == MemberState::Left || matches!(me.quorum, QuorumState::Counted(_));
        (!is_done).then_some(self.next_try)
    }

    /// Takes the next step, if there is one.
    pub fn look(&mut self, cx: &mut Context<impl Storage>, handshakes: &mut Handshakes) {
        let (now, state) = (cx.now.mono, cx.membership.me().quorum);
        match state {
            QuorumState::Counted(_) => {}
            _ if cx.membership.me().state == MemberState::Left => {}
            QuorumState::Joining(_) if is_covered_by_majority(cx, handshakes) => {
                enter(cx, "quorum-joined", "this node's copies count for majorities");
            }
            _ if now < self.next_try => {}
            QuorumState::Joining(_) => {
                self.attempts += 1;
                let wait = backoff(cx.membership.timing(), self.attempts, &mut cx.rng);
                self.next_try = questions::deadline(now, &cx.out.links, wait);
                let own = cx.membership.me().id.clone();
                if joining(cx).any(|other| other.id < own) {
                    let pause = cx.membership.timing().probe_interval;
                    self.next_try = now + pause.mul_f64(cx.rng.random_range(1.0..2.0));
                    cx.membership.update_me(cx.now, |me| me.quorum = QuorumState::Outside);
                } else {
                    ask_all(cx, handshakes);
                }
            }
            QuorumState::Outside => {
                self.next_try = now + cx.membership.timing().probe_interval;
                let me = cx.membership.me();
                if cx.replica.state().may_lack_keys()
                    || me.mode == Mode::Draining
                    || !cx.membership.knows_members()
                {
                    return;
                }
                if cx.membership.quorum().is_empty() {
                    let is_first = |other: &Member| other.mode == Mode::Syncing || me.id < other.id;
                    if self.may_found && reachable(cx).all(is_first) && !may_miss_data(cx, handshakes) {
                        enter(
                            cx,
                            "quorum-founded",
                            "this node is the first one whose copies count for majorities",
                        );
                    }
                } else if joining(cx).next().is_none() && has_caught_up(cx, handshakes) && draws_turn(cx) {
                    // The others first have to hear that this node joins.
                    (self.next_try, self.attempts) = (now + ANNOUNCEMENT, 0);
                    let number = cx.rng.next_u64();
                    cx.membership.update_me(cx.now, |me| me.quorum = QuorumState::Joining(number));
                }
            }
        }
    }
}

fn enter(cx: &mut Context<impl Storage>, name: &'static str, text: &str) {
    let number = cx.rng.next_u64();
    cx.membership.update_me(cx.now, |me| me.quorum = QuorumState::Counted(number));
    cx.out.event(Level::Info, name, text.into());
}

fn reachable<S>(cx: &Context<S>) -> impl Iterator<Item = &Member> {
    cx.membership.others().filter(|member| member.state <= MemberState::Suspect)
}

/// Whether this is an empty replica of a partition, and another one may have data. After a change of the rules, a replica has
/// its data before its copies count.
fn may_miss_data(cx: &Context<impl Storage>, handshakes: &Handshakes) -> bool {
    let seen = cx.replica.seen();
    let is_empty = |peer: &NodeId| handshakes.is_open(peer) && handshakes.apart(peer, seen).1 == 0;
    let is_apart =
        |peer: &NodeId| cx.membership.member(peer).is_some() && !cx.membership.takes_data_from(peer);
    seen.is_empty() && cx.membership.other_replicas().any(|peer| !is_empty(peer) && !is_apart(peer))
}

/// Whether this node is one of the [`CONTENDERS`] this time.
fn draws_turn<S>(cx: &mut Context<S>) -> bool {
    let waits = |member: &&Member| {
        (member.state, member.mode, member.quorum) == (MemberState::Alive, Mode::Normal, QuorumState::Outside)
    };
    let waiting = cx.membership.others().filter(waits).count() as u32 + 1;
    waiting <= CONTENDERS || cx.rng.random_ratio(CONTENDERS, waiting)
}

/// Reachable members that are joining the quorum.
fn joining<S>(cx: &Context<S>) -> impl Iterator<Item = &Member> {
    reachable(cx).filter(|member| matches!(member.quorum, QuorumState::Joining(_)))
}

/// Whether this node has everything of at least one member whose copies count.
fn has_caught_up(cx: &Context<impl Storage>, handshakes: &Handshakes) -> bool {
    let quorum = cx.membership.quorum();
    let mut counted = quorum.others().filter(|(_, is_counted)| *is_counted);
    counted.any(|(peer, _)| handshakes.is_open(peer) && handshakes.apart(peer, cx.replica.seen()).1 == 0)
}

/// Whether this node has seen everything that more than half of the others had seen after it had announced itself.
fn is_covered_by_majority(cx: &Context<impl Storage>, handshakes: &Handshakes) -> bool {
    let quorum = cx.membership.quorum();
    let covers = |peer: &NodeId| handshakes.is_covered(cx, peer, quorum.digest);
    let covered = quorum.others().filter(|(peer, is_counted)| *is_counted && covers(peer)).count();
    let others = quorum.others().count();
    others == 0 || covered * 2 > others
}

/// Asks all reachable members of the quorum for their state.
fn ask_all(cx: &mut Context<impl Storage>, handshakes: &mut Handshakes) {
    let reachable = cx.membership.reachable();
    let quorum = cx.membership.quorum();
    for (peer, _) in quorum.others().filter(|(peer, _)| reachable.binary_search(peer).is_ok()) {
        handshakes.refresh(cx, peer);
    }
}
