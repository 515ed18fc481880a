//! The part *rules*: it chooses the policies and partitions of a start, and waits for [the change](crate::protocol::membership::rule_change)
//! to those of the configuration.

use std::time::Duration;

use itertools::Itertools;

use super::policy_check::check_policies;
use super::space::growth::is_bookkeeping;
use super::timers::NodeTimer;
use super::{Level, Node};
use crate::model::steps::StepAction;
use crate::model::{
    ClusterRules, Key, KeyAccess, Member, MemberState, NextRules, Placement, PlacementRule, Policies,
    Refusal, Request, RequestTarget, RuleWait,
};
use crate::protocol::membership::rule_change::{RestartTurn, RuleChange};
use crate::storage::rows::policies::{self, StoredPolicies};
use crate::storage::{Read, Storage, StorageError, rows, split};

/// The event with which a node asks its process to start it again.
pub const RULES_DUE: &str = "rules-due";
/// The node repeats that event at this interval.
const REMINDER_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of policy tables that are tried for a disk which does not remember its own.
const GUESSES_MAX: usize = 4096;

/// The rules with which a node starts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StartRules {
    /// Those that apply during this run.
    pub present: ClusterRules,
    /// Those of the configuration, if they are others.
    pub next: Option<NextRules>,
}

/// Keeps the rules of the last run while members lack the `configured` ones. It changes nothing.
///
/// # Errors
/// The disk failed, or the stored data does not fit the configured rules.
pub fn rules_for_start(store: &dyn Read, configured: ClusterRules) -> Result<StartRules, StorageError> {
    let (next, stored) = (configured.digest(), policies::load(store)?);
    let me = rows::identity(store)?.map(|identity| identity.id);
    let mut others = Vec::from_iter(rows::members(store)?.into_iter().map(|row| row.member));
    others.retain(|member| Some(&member.id) != me.as_ref());
    let has_waited =
        rows::next_rules::load(store)? == Some(next) && matches!(stored, StoredPolicies::Current(_));
    let may_wait = has_waited || others.iter().any(|member| member.policies != next);
    let has_laggards = |former: &ClusterRules| {
        !RuleChange { former: former.digest(), next }.laggards(others.iter()).is_empty()
    };
    let former = former_placement(store, &configured.placement)?.filter(|_| may_wait).and_then(|placement| {
        let with_placement = |policies| ClusterRules { policies, placement: placement.clone() };
        let mut guesses = former_policies(stored, &configured.policies).map(with_placement);
        guesses.find(|former| former.digest() != next && (has_waited || has_laggards(former)))
    });
    let Some(former) = former else { return Ok(StartRules { present: configured, next: None }) };
    let obstacle = match check_policies(store, &configured.policies) {
        Ok(()) => None,
        // A key that a lagging member has written during the wait must not keep this node from serving.
        Err(StorageError::Format(text)) if has_waited => Some(text),
        Err(error) => return Err(error),
    };
    // A repair that has taken the identity may have taken members, too. The node then waits until a peer has told them.
    let may_lack_members = has_waited && me.is_none();
    let has_reason = has_laggards(&former) || obstacle.is_some() || may_lack_members;
    if !has_reason || check_policies(store, &former.policies).is_err() {
        return Ok(StartRules { present: configured, next: None });
    }
    let prefixes = configured.differing_prefixes(&former);
    Ok(StartRules { present: former, next: Some(NextRules { rules: configured, prefixes, obstacle }) })
}

/// The partitions on the disk, with the owners of the configuration. `None` if the start must deal with them at once.
fn former_placement(store: &dyn Read, configured: &Placement) -> Result<Option<Placement>, StorageError> {
    if split::is_interrupted(store)? || split::are_rules_lost(store)? {
        return Ok(None);
    }
    let stored = split::stored_rules(store)?;
    if configured.check_refines(&stored).is_err() {
        return Ok(None);
    }
    let with_owners = |rule: &PlacementRule| {
        let own = configured.rules().iter().find(|own| own.prefix == rule.prefix).expect("it refines them");
        (PlacementRule { partitions: rule.partitions, ..own.clone() }, stored.has_tags(rule))
    };
    Ok(Placement::with_tags(stored.rules().iter().map(with_owners).collect()).ok())
}

/// The policies that the last run may have had. Releases before 0.1.10 have not stored them, so a rule that is added during that
/// upgrade shows only in the digests of the members.
fn former_policies(stored: StoredPolicies, configured: &Policies) -> Box<dyn Iterator<Item = Policies> + '_> {
    let remembered = match stored {
        StoredPolicies::Current(policies) => return Box::new([policies].into_iter()),
        StoredPolicies::Outdated(policies) => Some(policies),
        StoredPolicies::Unknown => None,
    };
    let without = |added: Vec<(&[u8], _)>| {
        let kept = configured.rules().filter(|rule| !added.contains(rule));
        Policies::new(kept.map(|(prefix, policy)| (prefix.to_vec(), policy))).ok()
    };
    Box::new(
        remembered.into_iter().chain(configured.rules().powerset().take(GUESSES_MAX).filter_map(without)),
    )
}

impl<S: Storage> Node<S> {
    fn rule_change(&self) -> Option<RuleChange> {
        Some(RuleChange { former: self.settings.data_digest(), next: self.settings.announced_rules()? })
    }

    /// The state of the wait for the configured rules, if this node runs with others.
    pub(super) fn rule_wait(&self) -> Option<RuleWait> {
        let NextRules { prefixes, obstacle, .. } = self.settings.next_rules.as_deref()?;
        let laggards = self.rule_change().map(|change| change.laggards(self.cx.membership.others()));
        Some(RuleWait {
            prefixes: prefixes.clone(),
            laggards: laggards.unwrap_or_default(),
            obstacle: obstacle.clone(),
        })
    }

    /// Whether this node is about to start again. Clients should not be sent here for that moment.
    pub(super) fn is_changing_rules(&self) -> bool {
        self.restart_turn.is_some()
    }

    /// Asks for a restart once all members have the next rules, and it is this node's turn.
    pub(super) fn follow_rules(&mut self) {
        let Some(change) = self.rule_change() else { return };
        let (now, members) = (self.cx.now.mono, &self.cx.membership);
        // A restart would cancel a departure.
        let hands_off = members.me().partitions().is_some_and(|own| own.capacity == 0);
        let may_have_laggards = !members.knows_members() || !change.laggards(members.others()).is_empty();
        if self.gossip.is_departing() || hands_off || may_have_laggards {
            (self.restart_turn, self.timers[NodeTimer::Rules]) = (None, None);
            return;
        }
        let goes_before = |other: &&Member| {
            other.id < self.settings.id
                && other.state == MemberState::Alive
                && !self.cx.out.links.is_far(&other.id)
        };
        let turn = self.restart_turn.get_or_insert_with(|| {
            RestartTurn::after(members.others().filter(goes_before).map(|it| it.id.clone()).collect(), now)
        });
        let timer = &mut self.timers[NodeTimer::Rules];
        if !turn.has_come(now, |id| members.member(id).is_some_and(|it| change.is_ahead_of(it))) {
            *timer = Some(turn.latest);
        } else if timer.is_none_or(|at| at <= now || at == turn.latest) {
            *timer = Some(now + REMINDER_INTERVAL);
            let text =
                "all members have the new `policies` and `placement`, so this node starts again with them";
            self.cx.out.event(Level::Info, RULES_DUE, text.into());
        }
    }

    /// Refuses a value for a key whose policy is about to change. The former policy would lose concurrent writes that the client
    /// expects to be kept. Deletes pass, because they remove the keys that stand in the way of the change.
    pub(crate) fn refuses_for_rules(&self, request: &Request) -> Option<Refusal> {
        let next = self.settings.next_rules.as_deref()?;
        let waits = |key: &Key| next.changes_policy(&self.settings.policies, key) && !is_bookkeeping(key);
        let is_refused = match request.form().target {
            _ if matches!(request, Request::Delete { .. }) => false,
            RequestTarget::Key(key, KeyAccess::Sets(_) | KeyAccess::Builds) => waits(key),
            RequestTarget::Steps(steps) => steps.iter().any(|step| {
                !matches!(step.action, StepAction::Check | StepAction::Read | StepAction::Delete)
                    && waits(&step.key)
            }),
            RequestTarget::Entries(entries) => entries.iter().any(|entry| waits(&entry.key)),
            _ => false,
        };
        let wait = is_refused.then(|| self.rule_wait())??;
        Some(Refusal::NotMember(format!(
            "this key takes no values until its new policy applies: {}",
            wait.text()
        )))
    }
}

#[cfg(test)]
#[path = "rules_tests.rs"]
mod tests;
