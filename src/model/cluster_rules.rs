//! The settings that all members must share, and the wait of a node for new ones.

use std::collections::BTreeSet;

use super::key::{self, Key};
use super::member::NodeId;
use super::placement::{Placement, PlacementRule};
use super::policy::Policies;

/// The policies and the partitions. Only members with equal rules exchange data.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ClusterRules {
    /// The conflict policies by key prefix.
    pub policies: Policies,
    /// The placement rules. Their `replicas` and `on` may differ between members.
    pub placement: Placement,
}

/// The rules of a node's configuration, while it still runs with the former ones.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NextRules {
    pub(crate) rules: ClusterRules,
    /// The prefixes whose rule is new, changed or gone, percent-encoded.
    pub(crate) prefixes: Vec<String>,
    /// Names a key that has arrived during the wait, and that the new policies would misread.
    pub(crate) obstacle: Option<String>,
}

/// The state of a node's wait for new rules.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RuleWait {
    /// The prefixes whose rule is new, changed or gone, percent-encoded.
    pub prefixes: Vec<String>,
    /// The members whose configuration lacks the new rules. Without any, the node is about to take them.
    pub laggards: Vec<NodeId>,
    /// The reason why this node's data cannot take the new rules.
    pub obstacle: Option<String>,
}

impl ClusterRules {
    /// The number that member records and handshakes carry.
    pub(crate) fn digest(&self) -> u64 {
        let partitions = if self.placement.is_empty() { 0 } else { self.placement.digest() };
        self.policies.digest() ^ partitions
    }

    /// The prefixes whose own rule differs in `other`, percent-encoded.
    pub(crate) fn differing_prefixes(&self, other: &ClusterRules) -> Vec<String> {
        let policies = [self, other].map(|it| BTreeSet::from_iter(it.policies.rules()));
        let divisions = [self, other].map(ClusterRules::divisions);
        let of_policies = policies[0].symmetric_difference(&policies[1]).map(|rule| rule.0);
        let of_placement = divisions[0].symmetric_difference(&divisions[1]).map(|rule| rule.0);
        BTreeSet::from_iter(of_policies.chain(of_placement)).into_iter().map(key::encode).collect()
    }

    /// Each placement rule as its prefix, its number of partitions, and whether it has tags.
    fn divisions(&self) -> BTreeSet<(&[u8], u16, bool)> {
        let has_tags = |rule: &PlacementRule| self.placement.has_tags(rule);
        self.placement
            .rules()
            .iter()
            .map(|rule| (&rule.prefix[..], rule.partitions, has_tags(rule)))
            .collect()
    }
}

impl NextRules {
    /// Whether concurrent writes of a key will merge in another way than under `present`. A strategy only changes the view.
    pub(crate) fn changes_policy(&self, present: &Policies, key: &Key) -> bool {
        let owner = key.owner();
        let bytes = owner.as_ref().unwrap_or(key).as_bytes();
        present.of_prefix(bytes).name() != self.rules.policies.of_prefix(bytes).name()
    }
}

impl RuleWait {
    /// The maximum number of prefixes, and of members, that a text names.
    const NAMES_MAX: usize = 20;

    /// Says what waits for whom, and what to do.
    pub(crate) fn text(&self) -> String {
        let prefixes = Self::list(self.prefixes.iter().map(|prefix| format!("`{prefix}`")).collect());
        let laggards = Self::list(self.laggards.iter().map(NodeId::to_string).collect());
        match &self.obstacle {
            Some(obstacle) => {
                format!("the new rules for {prefixes} wait for a restart of this node, because {obstacle}")
            }
            None if self.laggards.is_empty() => {
                format!("all members have the new rules for {prefixes}, and this node is about to take them")
            }
            None => format!(
                "the new rules for {prefixes} wait for {laggards}; restart these with the `policies` and `placement` of this \
                 node, see their status if they have these, or remove those that will not return"
            ),
        }
    }

    fn list(names: Vec<String>) -> String {
        match names.len().checked_sub(Self::NAMES_MAX) {
            Some(rest @ 1..) => format!("{} and {rest} more", names[..Self::NAMES_MAX].join(", ")),
            _ => names.join(", "),
        }
    }
}
