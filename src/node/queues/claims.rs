//! Decides whether a replica may hand out the items of queues, decide conditions, and give plain numbers.
//!
//! It needs a *grant* of every reachable replica, and all writes that these had seen. A replica that grants gives up its own
//! grant from the other one. So two connected replicas are never keepers at once, whatever their clients choose. A grant stays
//! valid until it is claimed back, as in the mutual exclusion of Carvalho and Roucairol (1983). There are no timers: clients
//! repeat their requests.
//!
//! Conditions need only the grants of near replicas. Plain numbers need those of all replicas, also of the ones that are down.

use std::time::Duration;

use rand::Rng;

use super::fate::WriteFate;
use crate::model::keeper::{ClaimNote, ClaimState, KeeperRole};
use crate::model::{Ack, DotSet, Feature, Instant, Key, Member, MemberState, Mode, NodeId, Now};
use crate::node::Node;
use crate::protocol::Message;
use crate::protocol::link::LinkView;
use crate::protocol::questions::Asking;
use crate::protocol::replication::hubs::hub_of;
use crate::storage::rows::Record;
use crate::storage::{Storage, StorageError};

/// Interval between two claims to a peer. A new keeper stays for this time, so that rivals make progress.
const CLAIM_INTERVAL: Duration = Duration::from_millis(100);
/// A member that is alive, but leaves this many claims unanswered, counts as apart.
const UNANSWERED_MAX: u32 = 200;
/// The same for a member that stops. It takes no items any more, and its last writes are on their way.
const UNANSWERED_DRAINING_MAX: u32 = 4;
/// A replica that lacks the writes of a grant for this long lets another one be the keeper.
const BEHIND_AFTER: Duration = Duration::from_millis(500);
/// A near peer, and a far one, counts as apart if its writes take longer than this to arrive.
const CATCH_UP_TIME_MAX: [Duration; 2] = [Duration::from_secs(60), Duration::from_secs(10)];
/// A grant with more ranges of dots leaves out those that the peer is known to have.
const GRANT_RANGES_MAX: usize = 1024;

/// The state of a replica's claim to one peer.
#[derive(Debug, Default)]
pub(super) struct PeerClaim {
    /// See [`Node::era`]. `None` after this replica has granted.
    era: Option<(u32, u64)>,
    nonce: u64,
    is_granted: bool,
    /// It begins anew with a grant.
    asking: Asking,
    /// The dots of the last grant that were missing, and its time.
    missing: Option<(DotSet, Instant)>,
}

impl<S: Storage> Node<S> {
    /// Whether this replica is the keeper. For the row of an element, the earlier writes of its authors must be here, too.
    /// Only the `host` of a dormant replica knows the time.
    pub(crate) fn may_take(
        &self,
        host: &Self,
        key: &Key,
        record: impl FnOnce() -> Result<Option<Record>, StorageError>,
    ) -> Result<bool, StorageError> {
        Ok(match key.element() {
            _ if self.rivals(host.cx.now.mono).next().is_none() => true,
            Some(_) => !record()?
                .iter()
                .flat_map(Record::versions)
                .any(|it| self.fate(it.dot, false) == WriteFate::Coming),
            None => self.claim_state(host.cx.now.mono, self.rivals(host.cx.now.mono)) == ClaimState::Held,
        })
    }

    /// Whether all members know that conditions run at a keeper.
    pub(crate) fn has_kept_conditions(&self) -> bool {
        self.do_all_support(Feature::KeptConditions)
    }

    /// Whether this replica is the keeper among those that take part in this role.
    pub(crate) fn may_decide(&self, host: &Self, role: KeeperRole) -> bool {
        let now = host.cx.now.mono;
        let rivals = || self.rivals_for(role, now, host.links());
        !host.awaits_time(role)
            && (rivals().next().is_none() || self.claim_state(now, rivals()) == ClaimState::Held)
    }

    /// Whether this replica has a grant of each other one, with its writes. Each of these lacks one of this replica then. So at most one
    /// has them all, and it stays that one during any outage.
    pub(crate) fn has_all_grants(&self) -> bool {
        let membership = &self.cx.membership;
        let has_granted = |peer: &NodeId| {
            self.queues.grants.get(peer).is_some_and(|writes| self.cx.replica.seen().includes(writes))
        };
        let members = membership.others().filter(|peer| peer.state <= MemberState::Down).map(|peer| &peer.id);
        !self.state().may_lack_keys() && members.chain(membership.other_replicas()).all(has_granted)
    }

    /// Whether each node that may give plain numbers is among the replicas that this node knows. A member that was removed may run
    /// on with its grants. So may one with other rules, and the cluster of a restored backup.
    pub(crate) fn knows_all_numberers(&self) -> bool {
        let membership = &self.cx.membership;
        let is_known =
            |peer: &Member| peer.state == MemberState::Left || membership.takes_data_from(&peer.id);
        !membership.awaits_former_members() && membership.others().all(is_known)
    }

    /// Whether a command for the keeper would wait for a far line: as a call to the first of the `holders`, or for a claim that no
    /// near replica takes part in. Appends do without the keeper then, because a site must work offline.
    pub(crate) fn is_far_from_keeper(
        &self,
        host: &Self,
        holders: impl FnOnce() -> Vec<Option<NodeId>>,
    ) -> bool {
        let (now, links) = (host.cx.now.mono, host.links());
        let is_far = |peer: &NodeId| links.is_far_for_keepers(peer);
        let has_far_rival = self.rivals(now).any(|peer| is_far(&peer.id));
        if !has_far_rival || self.claim_state(now, self.rivals(now)) == ClaimState::Held {
            return false;
        }
        self.rivals(now).all(|peer| is_far(&peer.id))
            || matches!(holders().first(), Some(Some(keeper)) if is_far(keeper))
    }

    /// The best state that a claim of this node, or of one of its replicas, can have.
    pub(crate) fn best_claim(&self, role: KeeperRole) -> ClaimState {
        if self.awaits_time(role) { ClaimState::Pending } else { ClaimState::Held }
    }

    /// Sends the claims that are due.
    pub(crate) fn claim(&mut self, now: Now, role: KeeperRole) -> ClaimState {
        if self.refuses(self.copies(Ack::Local)).is_some() {
            return ClaimState::Unfit;
        }
        let rivals = || self.rivals_for(role, now.mono, self.links());
        let state = self.claim_state(now.mono, rivals());
        if state != ClaimState::Pending {
            return state;
        }
        let rivals: Vec<_> = rivals().map(|peer| (peer.id.clone(), self.era(peer))).collect();
        let reachable: Vec<_> = self.rivals(now.mono).map(|peer| peer.id.clone()).collect();
        let (cx, claims) = (&mut self.cx, &mut self.queues.claims);
        claims.retain(|id, _| reachable.contains(id));
        self.queues
            .grants
            .retain(|id, _| cx.membership.member(id).is_some_and(|it| it.state <= MemberState::Down));
        for (peer, era) in rivals {
            let claim = claims.entry(peer.clone()).or_default();
            if claim.era != era {
                *claim = PeerClaim {
                    era,
                    nonce: cx.rng.next_u64(),
                    missing: claim.missing.take(),
                    ..Default::default()
                };
            }
            if !claim.is_granted && claim.asking.attempt(now.mono, &cx.out.links, &peer, CLAIM_INTERVAL) {
                cx.out.send(&peer, Message::Claim(Box::new(ClaimNote { nonce: claim.nonce, seen: None })));
            }
        }
        state
    }

    pub(super) fn on_claim_note(&mut self, from: &NodeId, ClaimNote { nonce, seen }: ClaimNote) {
        let (cx, claims) = (&mut self.cx, &mut self.queues.claims);
        let (now, own, claim) = (cx.now.mono, cx.replica.seen(), claims.entry(from.clone()).or_default());
        claim.asking.on_heard();
        let Some(theirs) = seen else {
            let goes_first = claim.is_granted || cx.membership.me().id < *from;
            if goes_first && claim.asking.is_recent(now, &cx.out.links, from, CLAIM_INTERVAL) {
                return;
            }
            *claim = PeerClaim { missing: claim.missing.take(), ..Default::default() };
            self.queues.grants.remove(from);
            let known = self.handshakes.seen_by(from).filter(|_| own.run_count() > GRANT_RANGES_MAX);
            let seen = Some(known.map_or_else(|| own.clone(), |known| own.minus(known)));
            cx.out.count("keeper_grants", 1);
            return cx.out.send(from, Message::Claim(Box::new(ClaimNote { nonce, seen })));
        };
        if claim.era.is_some() && claim.nonce == nonce && !claim.is_granted {
            let since = claim.missing.take().filter(|(dots, _)| !own.includes(dots)).map_or(now, |it| it.1);
            (claim.is_granted, claim.asking) = (true, Asking::sent(now, CLAIM_INTERVAL));
            self.queues.grants.insert(from.clone(), theirs.minus(own));
            if !own.includes(&theirs) {
                claim.missing = Some((theirs.minus(own), since));
                self.replication.pull_from(cx.now, hub_of(cx, from).unwrap_or(from));
            }
        }
    }

    fn claim_state<'a>(&self, now: Instant, rivals: impl Iterator<Item = &'a Member>) -> ClaimState {
        if self.state().may_lack_keys() {
            return ClaimState::Unfit;
        }
        let with = |peer: &Member| {
            let Some(claim) = self.queues.claims.get(&peer.id) else { return ClaimState::Pending };
            let missing = claim.missing.as_ref().filter(|(dots, _)| !self.cx.replica.seen().includes(dots));
            let time_max = CATCH_UP_TIME_MAX[usize::from(self.links().is_far(&peer.id))];
            match missing.map(|(_, since)| now.since(*since)) {
                Some(time) if time < BEHIND_AFTER => ClaimState::Pending,
                Some(time) if time < time_max => ClaimState::Unfit,
                _ if claim.era != self.era(peer) => ClaimState::Pending,
                _ if claim.is_granted || claim.asking.unanswered() >= UNANSWERED_MAX => ClaimState::Held,
                _ if peer.mode == Mode::Draining && claim.asking.unanswered() >= UNANSWERED_DRAINING_MAX => {
                    ClaimState::Held
                }
                _ => ClaimState::Pending,
            }
        };
        rivals.map(with).max().unwrap_or(ClaimState::Held)
    }

    /// The replicas that could be keepers, too. After a start, the stored member table is old, so all of them count.
    fn rivals(&self, now: Instant) -> impl Iterator<Item = &Member> {
        let (is_early, membership) =
            (now.since(self.started) < self.settings.timing.silence_max, &self.cx.membership);
        let worst = if is_early { MemberState::Down } else { MemberState::Suspect };
        membership.others().filter(move |peer| peer.state <= worst && membership.takes_data_from(&peer.id))
    }

    fn rivals_for<'a>(
        &'a self,
        role: KeeperRole,
        now: Instant,
        links: &'a LinkView,
    ) -> impl Iterator<Item = &'a Member> {
        self.rivals(now).filter(move |peer| role == KeeperRole::Queues || !links.is_far_for_keepers(&peer.id))
    }

    /// A value that changes after the peer has restarted, or this node was suspected. The peer may have gone on alone.
    fn era(&self, peer: &Member) -> Option<(u32, u64)> {
        Some((self.cx.membership.me().incarnation, peer.boot_count))
    }

    /// A peer that is down may go on alone, too. One that is only suspected keeps its grant, or each pop would wait for a slow disk.
    pub(in crate::node) fn end_grants_of_down(&mut self) {
        for (peer, claim) in &mut self.queues.claims {
            let is_down = self.cx.membership.member(peer).is_none_or(|it| it.state > MemberState::Suspect);
            claim.era.take_if(|_| is_down);
        }
    }
}
