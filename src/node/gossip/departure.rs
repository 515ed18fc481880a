//! A departure ends a replica: its node leaves the cluster, or [hands off](crate::protocol::replication::handoff) its partition.
//!
//! A node leaves its cluster only after more than half of the members that stay have confirmed that they have its data. Each later
//! majority then has a member with that data, so a majority read still finds every write that a majority has acknowledged.
//!
//! The node asks with a random number, and a node that is leaving itself does not repeat that number. A member that confirms can
//! therefore only begin to leave later, and then needs confirmations for this data, too. So the data survives any number of
//! departures at the same moment.
//!
//! A departure is stored, and goes on after a restart, but without force: the peers may only be starting, too.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::Rng;

use crate::model::{DotSet, Feature, Instant, MemberState, Mode, NodeId, Refusal, Reply, RequestId};
use crate::node::timers::NodeTimer;
use crate::node::{Level, Node};
use crate::protocol::questions::{self, OpenQuestion};
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::{Batch, Read, Storage, StorageError, rows};

/// Maximum time that a leaving node waits for a majority to have all of its data.
pub const LEAVE_PATIENCE: Duration = Duration::from_secs(10);
/// Pause before a node that still owes the answer to a call looks again.
const ANSWER_PAUSE: Duration = Duration::from_millis(10);

/// The answer to a request to leave that an operator has cancelled.
pub(crate) const CANCELLED: &str = "an operator has cancelled the departure, so this node stays";
/// The event of a start that finds a stored departure.
pub(crate) const RESUMED: &str =
    "this node goes on leaving its cluster; `reknit members leave --cancel` keeps it";
/// The answer to a request to stay that has nothing to cancel.
pub(crate) const NOT_LEAVING: &str = "this node is not leaving; send the request to the node that is";

/// Refuses the start of a node that has left its cluster. A supervisor restarts each process that ends, and would undo the departure.
///
/// # Errors
/// The disk failed, or its node has left.
pub(crate) fn check_has_not_left(store: &impl Read) -> Result<(), StorageError> {
    let has_left = rows::age::load(store)?.is_some_and(|age| age.has_left);
    match rows::identity(store)? {
        Some(identity) if has_left => Err(StorageError::Left(identity.id)),
        _ => Ok(()),
    }
}

/// A node that is about to leave its cluster.
#[derive(Debug)]
pub(super) struct Leaving {
    asked_by: Vec<RequestId>,
    /// Whether the node leaves even if no majority has all of its data.
    is_forced: bool,
    began: Instant,
    at_latest: Instant,
    /// The mode to restore if the node stays.
    before: Mode,
    /// The number of the question, and the dots that the node had seen when it first asked. Later dots come from other nodes.
    question: Option<(u64, DotSet)>,
    rounds: OpenQuestion,
}

/// The answers of the members that stay, including those that are down.
#[derive(Clone, Copy, Debug)]
struct DepartureAnswers {
    confirmed: usize,
    staying: usize,
}

impl DepartureAnswers {
    fn are_enough(self) -> bool {
        self.confirmed * 2 > self.staying
    }

    fn text(self) -> String {
        let DepartureAnswers { confirmed, staying } = self;
        match confirmed {
            0 => "no other member has confirmed all of this node's data".to_owned(),
            _ => format!(
                "only {confirmed} of the {staying} members that stay have confirmed all of this node's data"
            ),
        }
    }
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

    /// Refuses further writes, and leaves once a majority has all of this node's data.
    pub(in crate::node) fn begin_leaving(&mut self, id: RequestId, force: bool) {
        let leaving = self.departure();
        leaving.asked_by.push(id);
        leaving.is_forced |= force;
    }

    /// Continues the departure that the last process has begun. A copy of its disk under another id stays.
    pub(in crate::node) fn resume_leaving(&mut self) -> Result<(), StorageError> {
        if !self.stores_departure() {
            return Ok(());
        }
        let leaver = PlaceRow::Leaving.load(&self.cx.store)?;
        self.gossip.is_leaving_stored = leaver.is_some();
        if leaver.as_ref() == Some(&self.settings.id) {
            self.departure();
            self.timers[NodeTimer::Leaving] = Some(self.cx.now.mono);
            self.cx.out.event(Level::Warn, "leave-resumed", RESUMED.into());
        }
        Ok(())
    }

    pub(in crate::node) fn save_departure(&mut self, batch: &mut Batch) {
        let is_kept = self.gossip.leaving.is_some() && self.stores_departure();
        if is_kept != self.gossip.is_leaving_stored {
            PlaceRow::Leaving.put(batch, is_kept.then_some(&self.settings.id));
            self.gossip.is_leaving_stored = is_kept;
        }
    }

    /// A node with placement rules stores its departure before it hands off its partitions.
    fn stores_departure(&self) -> bool {
        let is_whole_node = self.settings.placement == 0 && !self.settings.is_partition;
        is_whole_node && self.cluster_level().has(Feature::StoredDepartures)
    }

    /// The running departure, which begins if there is none.
    fn departure(&mut self) -> &mut Leaving {
        let now = self.cx.now;
        let before = self.cx.membership.me().mode;
        if before != Mode::Draining {
            self.cx.membership.update_me(now, |me| me.mode = Mode::Draining);
        }
        self.gossip.leaving.get_or_insert_with(|| Leaving {
            asked_by: Vec::new(),
            is_forced: false,
            began: now.mono,
            at_latest: questions::deadline(now.mono, &self.cx.out.links, LEAVE_PATIENCE),
            before,
            question: None,
            rounds: OpenQuestion::new(now.mono),
        })
    }

    /// Cancels the departure for an operator.
    pub(in crate::node) fn stay(&mut self, id: RequestId) {
        let Some(leaving) = self.gossip.leaving.take() else {
            return self.reply_to_operator(id, Err(NOT_LEAVING.into()));
        };
        self.timers[NodeTimer::Leaving] = None;
        self.cx.out.event(Level::Info, "leave-cancelled", CANCELLED.into());
        self.end_leaving(leaving, CANCELLED);
        self.cx.out.reply(id, Reply::Done);
    }

    /// Ends the replica once others have confirmed its data.
    pub(in crate::node) fn depart_if_confirmed(&mut self) -> Result<(), StorageError> {
        self.compare_before_departure()?;
        if !self.gossip.is_departing() {
            return Ok(());
        }
        let is_compared = !self.awaits_last_comparison();
        if self.has_handed_off(is_compared) || self.may_leave(is_compared) {
            self.give_up_age()?;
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
        let confirmations = self.ask_for_confirmations(&mut leaving);
        let objection = if self.cx.membership.count() == 1 {
            let keys = self.cx.replica.chunks().root().keys + self.collections.index().count();
            (keys > 0).then(|| format!("this node is the only member, and no other node has its {keys} keys"))
        } else if confirmations.are_enough() && is_compared {
            None
        } else if self.cx.now.mono < leaving.at_latest {
            self.gossip.leaving = Some(leaving);
            return false;
        } else {
            Some(confirmations.text())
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

    /// Counts the members that stay and have confirmed the data. Asks the others again if it is time for that.
    fn ask_for_confirmations(&mut self, leaving: &mut Leaving) -> DepartureAnswers {
        let is_removing = self.is_removing();
        let cx = &mut self.cx;
        let is_draining =
            |peer: &NodeId| cx.membership.member(peer).is_some_and(|it| it.mode == Mode::Draining);
        // A member that has only been stopped shows the same mode, but answers no more.
        let is_leaving =
            |peer: &NodeId| is_draining(peer) && self.handshakes.has_told_since(peer, leaving.began);
        let staying = Vec::from_iter(cx.membership.counted().into_iter().filter(|peer| !is_leaving(peer)));
        let running = Vec::from_iter(staying.iter().filter(|peer| !is_draining(peer)).cloned());
        let mut confirmations = DepartureAnswers { confirmed: 0, staying: staying.len() };
        let now = cx.now.mono;
        let pause = cx.membership.timing().probe_interval;
        let peers = cx.membership.data_peers();
        let round =
            leaving.rounds.is_due(now).then(|| leaving.rounds.round(now, &cx.out.links, peers, pause));
        if self.deletes.resync().is_running() || is_removing {
            // A resync removes dots, and gives new ones to versions that only this node has. A removal still issues some.
            leaving.question = None;
            return confirmations;
        }
        let (question, dots) =
            leaving.question.get_or_insert_with(|| (cx.rng.next_u64().max(1), cx.replica.seen().clone()));
        let confirmed = Vec::from_iter(
            running.iter().filter(|peer| self.handshakes.has_confirmed(peer, *question, dots)),
        );
        confirmations.confirmed = confirmed.len();
        if !confirmations.are_enough() {
            for peer in round.iter().flatten().filter(|peer| !confirmed.contains(peer)) {
                self.handshakes.question_state(cx, peer, *question);
            }
        }
        confirmations
    }

    /// Cancels the departure, because data would be lost, or hidden from a majority.
    fn cancel_leaving(&mut self, leaving: Leaving, why: &str) {
        let text = format!("{why}, so it stays; start or remove the members that are down, or use force");
        self.cx.out.event(Level::Warn, "leave-unconfirmed", text.clone());
        self.end_leaving(leaving, &text);
    }

    fn end_leaving(&mut self, leaving: Leaving, text: &str) {
        self.cx.membership.update_me(self.cx.now, |me| me.mode = leaving.before);
        self.announce_mode();
        for id in leaving.asked_by {
            self.cx.out.reply(id, Reply::Refused(Refusal::Member(text.to_owned())));
        }
    }
}
