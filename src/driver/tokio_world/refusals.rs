//! Remembers the refused connections of members for the verdict, and limits how often refusals are logged.
//!
//! A refused caller has proved nothing, so its name is only a claim. The tables therefore keep only names of members, and a
//! claim only explains why a member is away. It never makes a problem of a member that is alive.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit_actor::parts::transport::ROUTES_MAX;

use crate::model::{
    Address, Instant, Member, MemberState, NodeId, RefusalReason, RefusedConnection, RefusingEnd,
};

/// Time for which a refused call counts. A node that still wants a connection calls more often.
const CALL_AGE_MAX: Duration = Duration::from_secs(90);
/// Time for which the names of the members are not read again, so that refused calls cause little work.
const NAMES_AGE_MAX: Duration = Duration::from_secs(1);
/// Minimum time between two reports of one reason and one source.
const REPORT_INTERVAL: Duration = Duration::from_secs(600);
/// Maximum number of reports of calls within that interval, and as many of dials. Further refusals are only counted.
const REPORTS_MAX: usize = 128;

/// The last refusal of each member and each dialled address.
#[derive(Default)]
pub(super) struct Refusals {
    members: BTreeSet<NodeId>,
    members_read: Option<Instant>,
    calls: BTreeMap<NodeId, RefusedCall>,
    /// With [`ROUTES_MAX`] entries, it drops one for each new one.
    dials: BTreeMap<Address, RefusedDial>,
    /// All callers without the name of a member are one source.
    reported_calls: Reports<Option<NodeId>>,
    reported_dials: Reports<Address>,
}

/// A connection that the other node has opened.
#[derive(Clone, Copy)]
pub(super) struct RefusedCall {
    pub refusal: RefusedConnection,
    /// Whether the caller has the secret and the certificate of its name, and was refused only because that name is in use.
    pub is_twin: bool,
    pub at: Instant,
}

/// A connection that this node has opened.
pub(super) struct RefusedDial {
    pub refusal: RefusedConnection,
    /// The name that the other node has given.
    pub named: Option<NodeId>,
}

impl Refusals {
    /// Calls `read` for the names of the members, unless it has done so just now. `None` keeps the known ones.
    pub fn follow_members(&mut self, now: Instant, read: impl FnOnce() -> Option<BTreeSet<NodeId>>) {
        if self.members_read.is_some_and(|at| now.since(at) < NAMES_AGE_MAX) {
            return;
        }
        self.members_read = Some(now);
        if let Some(members) = read() {
            self.calls.retain(|id, _| members.contains(id));
            self.members = members;
        }
    }

    /// Notes a call with the name that it claims. Returns whether to report it.
    pub fn on_call(&mut self, claimed: Option<&NodeId>, call: RefusedCall) -> bool {
        let member = claimed.filter(|id| self.members.contains(*id));
        if let Some(member) = member {
            self.calls.insert(member.clone(), call);
        }
        self.reported_calls.is_due(member.cloned(), call.refusal.reason, call.at)
    }

    /// Notes a dial.
    pub fn on_dial(&mut self, to: &Address, dial: RefusedDial) {
        if self.dials.len() >= ROUTES_MAX && !self.dials.contains_key(to) {
            self.dials.pop_first();
        }
        self.dials.insert(to.clone(), dial);
    }

    /// Whether to report a refused dial.
    pub fn is_dial_due(&mut self, to: &Address, reason: RefusalReason, now: Instant) -> bool {
        self.reported_dials.is_due(to.clone(), reason, now)
    }

    pub fn on_connected(&mut self, peer: &NodeId) {
        self.calls.remove(peer);
    }

    /// The last refusal of a dial to this address.
    pub fn at_address(&self, address: &Address) -> Option<RefusedConnection> {
        self.dials.get(address).map(|dial| dial.refusal).filter(|refusal| refusal.reason.is_notable())
    }

    /// The refusal that keeps a member from its connection. `is_dial_refused` tells how the last dial to its address has ended.
    pub fn of_member(
        &self,
        member: &Member,
        is_dial_refused: bool,
        now: Instant,
    ) -> Option<RefusedConnection> {
        let is_alive = member.state == MemberState::Alive;
        let dialled = self.of_dial(member).filter(|_| is_dial_refused);
        let call = self.calls.get(&member.id).filter(|call| now.since(call.at) < CALL_AGE_MAX);
        let called = call.filter(|call| !is_alive || call.is_twin).map(|call| call.refusal);
        match dialled.map(|refusal| refusal.reason) {
            // The address of a site may lead elsewhere from here, so these say little about the member.
            Some(RefusalReason::OtherNode | RefusalReason::UnexpectedAnswer | RefusalReason::Busy) => {
                called.or(dialled.filter(|_| !is_alive))
            }
            _ => dialled.or(called),
        }
    }

    fn of_dial(&self, member: &Member) -> Option<RefusedConnection> {
        let refusal = self.at_address(&member.address)?;
        let is_other = self.dials[&member.address].named.as_ref().is_some_and(|name| *name != member.id);
        Some(if is_other { RefusalReason::OtherNode.by(RefusingEnd::ThisNode) } else { refusal })
    }
}

/// The time of the last report for each source and reason.
struct Reports<S>(BTreeMap<(S, RefusalReason), Instant>);

impl<S> Default for Reports<S> {
    fn default() -> Self {
        Reports(BTreeMap::new())
    }
}

impl<S: Ord> Reports<S> {
    fn is_due(&mut self, source: S, reason: RefusalReason, now: Instant) -> bool {
        self.0.retain(|_, at| now.since(*at) < REPORT_INTERVAL);
        let key = (source, reason);
        let is_due = self.0.len() < REPORTS_MAX && !self.0.contains_key(&key);
        if is_due {
            self.0.insert(key, now);
        }
        is_due
    }
}

#[cfg(test)]
#[path = "refusals_tests.rs"]
mod tests;
