//! A departure ends a replica: its node leaves the cluster, or [hands off](crate::protocol::replication::handoff) its partition.
//!
//! A node leaves its cluster only after a member that stays has confirmed that it has the node's data.
//!
//! The node asks with a random number, and a node that is leaving itself does not repeat that number. A member that confirms can
//! therefore only begin to leave later, and then needs a confirmation for this data, too. So the data survives any number of
//! departures at the same moment.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::Rng;

use crate::model::{DotSet, Instant, MemberState, Mode, NodeId, Refusal, Reply, RequestId};
use crate::node::timers::NodeTimer;
use crate::node::{Level, Node};
use crate::protocol::questions::{self, OpenQuestion};
use crate::storage::{Storage, StorageError};

/// Maximum time that a leaving node waits for another member to have all of its data.
pub const LEAVE_PATIENCE: Duration = Duration::from_secs(10);
/// Pause before a node that still owes the answer to a call looks again.
const ANSWER_PAUSE: Duration = Duration::from_millis(10);

/// A node that is about to leave its cluster.
#[derive(Debug)]
pub(super) struct Leaving {
    asked_by: Vec<RequestId>,
    /// Whether the node leaves even if no other member has all of its data.
    is_forced: bool,
    at_latest: Instant,
    /// The mode to restore if the node stays.
    before: Mode,
    /// The number of the question, and the dots that the node had seen when it first asked. Later dots come from other nodes.
    question: Option<(u64, DotSet)>,
    rounds: OpenQuestion,
}

impl<S: Storage> Node<S> {
    /// Sets the digest of the owners of the partition. `others` contains them if this node is not an owner, and should drop
    /// its replica.
    pub fn set_owners(&mut self, digest: u64, others: Option<BTreeSet<NodeId>>) {
        self.handshakes.set_owners(digest);
        self.gossip.handoff.set_owners(others);
    }

    /// Whether this node is about to leave its cluster, or has left it.
    pub fn is_leaving(&self) -> bool {
        self.gossip.leaving.is_some() || self.cx.membership.me().state == MemberState::Left
    }

    /// A peer departs, and this replica has to read its log before it answers.
    pub(in crate::node) fn on_departure_question(&mut self, from: &NodeId, question: u64) {
        self.gossip.handoff.give_way(self.cx.now.mono, question);
        self.replication.read_log_for(self.cx.now, from, question);
    }

    /// Refuses further writes, and leaves once another member has all of this node's data.
    pub(in crate::node) fn begin_leaving(&mut self, id: RequestId, force: bool) {
        let (now, before) = (self.cx.now, self.cx.membership.me().mode);
        if before != Mode::Draining {
            self.cx.membership.update_me(now, |me| me.mode = Mode::Draining);
        }
        let leaving = self.gossip.leaving.get_or_insert_with(|| Leaving {
            asked_by: Vec::new(),
            is_forced: false,
            at_latest: questions::deadline(now.mono, &self.cx.out.links, LEAVE_PATIENCE),
            before,
            question: None,
            rounds: OpenQuestion::new(now.mono),
        });
        leaving.asked_by.push(id);
        leaving.is_forced |= force;
    }

    /// Ends the replica once others have confirmed its data.
    pub(in crate::node) fn depart_if_confirmed(&mut self) -> Result<(), StorageError> {
        self.compare_before_departure()?;
        if !self.gossip.is_departing() {
            return Ok(());
        }
        let is_compared = !self.awaits_last_comparison();
        if self.has_handed_off(is_compared) || self.may_leave(is_compared) {
            self.cx.membership.leave(self.cx.now, &mut self.cx.out);
            for id in self.gossip.leaving.take().into_iter().flat_map(|leaving| leaving.asked_by) {
                self.cx.out.reply(id, Reply::Done);
            }
            self.cx.out.stop();
        }
        let next =
            self.gossip.leaving.as_ref().map(|leaving| leaving.at_latest.min(leaving.rounds.next_round));
        self.timers[NodeTimer::Leaving] = next;
        Ok(())
    }

    fn has_handed_off(&mut self, is_compared: bool) -> bool {
        let has_requests = self.timers[NodeTimer::Gate].is_some();
        self.gossip.handoff.await_comparison(!is_compared || has_requests || self.is_removing());
        let is_done = self.gossip.handoff.look(&mut self.cx, &mut self.handshakes);
        if is_done {
            self.cx.out.event(Level::Info, "replica-dropped", "all other replicas have everything".into());
        }
        is_done
    }

    fn may_leave(&mut self, is_compared: bool) -> bool {
        let Some(mut leaving) = self.gossip.leaving.take() else { return false };
        if self.is_removing() && self.space.is_enough() {
            // The patience begins with the last tombstone.
            leaving.at_latest = leaving.at_latest.max(self.cx.now.mono + LEAVE_PATIENCE);
        }
        if self.queues.owes_answer() && self.cx.now.mono < leaving.at_latest {
            // The item of a pop is gone already, and would reach no client.
            leaving.rounds.next_round = leaving.rounds.next_round.max(self.cx.now.mono + ANSWER_PAUSE);
            self.gossip.leaving = Some(leaving);
            return false;
        }
        let objection = if self.cx.membership.count() == 1 {
            let keys = self.cx.replica.chunks().root().keys + self.collections.index().count();
            (keys > 0).then(|| format!("this node is the only member, and no other node has its {keys} keys"))
        } else if self.is_confirmed(&mut leaving) && is_compared {
            None
        } else if self.cx.now.mono < leaving.at_latest {
            self.gossip.leaving = Some(leaving);
            return false;
        } else {
            Some("no other member has confirmed all of this node's data".to_owned())
        };
        match objection {
            Some(text) if !leaving.is_forced => {
                self.cancel_leaving(leaving, &text);
                return false;
            }
            Some(text) => self.cx.out.event(Level::Warn, "left-unconfirmed", text),
            None => {}
        }
        self.gossip.leaving = Some(leaving);
        true
    }

    /// Whether a member that stays has confirmed the data. Asks all of them again if it is time for that.
    fn is_confirmed(&mut self, leaving: &mut Leaving) -> bool {
        let (is_removing, cx) = (self.is_removing(), &mut self.cx);
        // A node of an earlier release answers although it leaves, so its record counts, too.
        let stays = |peer: &NodeId| cx.membership.member(peer).is_some_and(|it| it.mode != Mode::Draining);
        let staying: Vec<NodeId> = cx.membership.data_peers().into_iter().filter(stays).collect();
        let (now, pause) = (cx.now.mono, cx.membership.timing().probe_interval);
        let round = leaving
            .rounds
            .is_due(now)
            .then(|| leaving.rounds.round(now, &cx.out.links, staying.clone(), pause));
        if self.deletes.resync().is_running() || is_removing {
            // A resync removes dots, and gives new ones to versions that only this node has. A removal still issues some.
            leaving.question = None;
            return false;
        }
        let (question, dots) =
            leaving.question.get_or_insert_with(|| (cx.rng.next_u64().max(1), cx.replica.seen().clone()));
        if staying.iter().any(|peer| self.handshakes.has_confirmed(peer, *question, dots)) {
            return true;
        }
        for peer in round.iter().flatten() {
            self.handshakes.question_state(cx, peer, *question);
        }
        false
    }

    /// Cancels the departure, because data that only this node has would be lost.
    fn cancel_leaving(&mut self, leaving: Leaving, why: &str) {
        let text = format!("{why}, so it stays; bring back a member or use force");
        self.cx.out.event(Level::Warn, "leave-unconfirmed", text.clone());
        self.cx.membership.update_me(self.cx.now, |me| me.mode = leaving.before);
        self.announce_mode();
        for id in leaving.asked_by {
            self.cx.out.reply(id, Reply::Refused(Refusal::Member(text.clone())));
        }
    }
}
