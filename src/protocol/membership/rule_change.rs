//! Decides when a cluster takes new [rules](crate::model::ClusterRules).
//!
//! The simpler way gives a node its new rules at its restart. It then exchanges no data with the members that have the old ones,
//! for weeks if these are at sea. Leaving out only the changed prefixes would break the meaning of `seen`. So a restarted node keeps
//! the former rules, and names the next ones in its record. Once all members name them, each starts again with these.

use std::time::Duration;

use crate::model::{Instant, Member, MemberState, NodeId, QuorumState};

/// The time that a node allows each member which goes before it. That one may have to move all its rows.
const TURN_TIME_MAX: Duration = Duration::from_secs(60);

/// The digests of two sets of rules.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RuleChange {
    pub former: u64,
    pub next: u64,
}

impl RuleChange {
    /// The members for which the change waits. One with a third set of rules exchanges no data anyway.
    ///
    /// Nobody waits once a member of the quorum runs with the next rules, because the cluster is divided then. A newcomer with these
    /// rules is no such member, and so cuts off no ship.
    pub fn laggards<'a>(self, others: impl Iterator<Item = &'a Member>) -> Vec<NodeId> {
        let mut laggards = Vec::new();
        for member in others.filter(|member| member.state <= MemberState::Down) {
            if member.policies == self.next && matches!(member.quorum, QuorumState::Counted(_)) {
                return Vec::new();
            }
            // A ship may not have called since the last change became due.
            let shares_former = member.policies == self.former || member.next_rules() == Some(self.former);
            if shares_former && member.next_rules() != Some(self.next) {
                laggards.push(member.id.clone());
            }
        }
        laggards
    }

    /// Whether a member has yet to start again.
    pub fn is_ahead_of(self, member: &Member) -> bool {
        member.state <= MemberState::Down
            && member.policies == self.former
            && member.next_rules() == Some(self.next)
    }
}

/// A node's place in the queue of restarts. The nodes of one site go in the order of their ids, so that clients always find one.
#[derive(Debug)]
pub(crate) struct RestartTurn {
    /// They stay in the list when they count as down, as during a long restart.
    before: Vec<NodeId>,
    pub latest: Instant,
}

impl RestartTurn {
    /// `before` are the near members with lower ids that are alive when the change becomes due.
    pub fn after(before: Vec<NodeId>, now: Instant) -> RestartTurn {
        RestartTurn { latest: now + TURN_TIME_MAX * before.len() as u32, before }
    }

    pub fn has_come(&self, now: Instant, is_pending: impl Fn(&NodeId) -> bool) -> bool {
        self.latest <= now || !self.before.iter().any(is_pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Address, MemberPlacement, Mode, ProtocolRange, WallTime};

    const CHANGE: RuleChange = RuleChange { former: 1, next: 2 };

    fn member(name: &str, state: MemberState, policies: u64, next: Option<u64>) -> Member {
        let mut labels = MemberPlacement::default();
        labels.set_next_rules(next);
        Member {
            id: NodeId::new(name).unwrap(),
            address: Address::new("host:1").unwrap(),
            boot_count: 1,
            incarnation: 0,
            state,
            joined: WallTime(0),
            mode: Mode::Normal,
            down_ms: 0,
            origin: None,
            quorum: if name == "new" { QuorumState::Outside } else { QuorumState::Counted(1) },
            policies,
            protocol: ProtocolRange { min: 1, max: 1 },
            placement: Some(Box::new(labels)),
        }
    }

    #[test]
    fn a_change_waits_for_the_members_that_share_the_former_rules_and_lack_the_next() {
        use MemberState::{Alive, Down, Forgotten};
        let table = [
            (member("b", Alive, 1, None), "b ship"),
            (member("b", Alive, 1, Some(3)), "b ship"),
            (member("b", Down, 1, Some(2)), "ship"),
            (member("b", Forgotten, 1, None), "ship"),
            (member("b", Alive, 3, None), "ship"),
            (member("b", Down, 3, Some(1)), "b ship"),
            (member("new", Alive, 2, None), "ship"),
            (member("b", Down, 2, None), ""),
        ];
        for (other, expected) in table {
            let laggards = CHANGE.laggards([other.clone(), member("ship", Down, 1, None)].iter());
            assert_eq!(Vec::from_iter(laggards.iter().map(NodeId::as_str)).join(" "), expected, "{other:?}");
        }
    }

    #[test]
    fn a_turn_comes_after_those_before_it_or_after_their_time() {
        let turn =
            RestartTurn::after(["a", "b"].map(|name| NodeId::new(name).unwrap()).into(), Instant::default());
        let has_come = |seconds, pending| {
            turn.has_come(Instant(Duration::from_secs(seconds)), |id| id.as_str() == pending)
        };
        assert_eq!([has_come(0, ""), has_come(119, "b"), has_come(120, "b")], [true, false, true]);
    }
}
