//! Conflict policies: the treatment of concurrent versions of a key. The key's prefix selects the policy, and
//! all nodes of a cluster have the same table.

use std::fmt;

use super::key::Key;

/// The treatment of concurrent versions of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Policy {
    /// Last writer wins: only the greatest version in the order of versions is kept.
    #[default]
    Lww,
    /// All concurrent versions are kept until a write replaces them.
    Siblings,
    /// Increments on any node add up.
    Counter,
    /// Every write is kept as a transaction in a graph, and a read shows a view of the graph.
    History(Strategy),
}

/// The rule for the value that a read shows. Each variant is described for a history with two branches.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Strategy {
    /// The older author's branch.
    #[default]
    PreferNetwork,
    /// The younger author's branch.
    PreferLocal,
    /// The older author's branch, then the younger author's branch on top.
    LocalOverNetwork,
    /// The younger author's branch, then the older author's branch on top.
    NetworkOverLocal,
    /// Only the common part. The conflict is an error until a client resolves it.
    Fail,
}

impl Policy {
    /// Whether versions refer to each other by their dots.
    pub fn links_versions(self) -> bool {
        self != Policy::Lww
    }

    /// The policy's name in configurations.
    pub fn name(self) -> &'static str {
        match self {
            Policy::Lww => "lww",
            Policy::Siblings => "siblings",
            Policy::Counter => "counter",
            Policy::History(_) => "history",
        }
    }

    /// The policy with this name; `strategy` is allowed for `history` only.
    ///
    /// # Errors
    /// The policy or strategy is unknown, or the policy has no strategies.
    pub fn from_names(policy: &str, strategy: Option<&str>) -> Result<Policy, PolicyError> {
        match (policy, strategy) {
            ("lww", None) => Ok(Policy::Lww),
            ("siblings", None) => Ok(Policy::Siblings),
            ("counter", None) => Ok(Policy::Counter),
            ("lww" | "siblings" | "counter", Some(_)) => Err(PolicyError::NoStrategy(policy.to_owned())),
            ("history", None) => Ok(Policy::History(Strategy::default())),
            ("history", Some(strategy)) => Strategy::from_name(strategy).map(Policy::History),
            _ => Err(PolicyError::UnknownPolicy(policy.to_owned())),
        }
    }

    /// Whether concurrent versions of a key are kept; otherwise the greatest one replaces all others.
    pub fn keeps_concurrent(self) -> bool {
        self != Policy::Lww
    }

    /// Whether a read returns a causality token, which the next write sends back.
    pub fn has_causality_tokens(self) -> bool {
        self == Policy::Siblings
    }

    /// Whether every write of a key is kept as a transaction.
    pub fn is_history(self) -> bool {
        matches!(self, Policy::History(_))
    }

    /// The strategy of a history.
    pub fn strategy(self) -> Option<Strategy> {
        match self {
            Policy::History(strategy) => Some(strategy),
            Policy::Lww | Policy::Siblings | Policy::Counter => None,
        }
    }
}

impl Strategy {
    /// Every strategy.
    pub const ALL: [Strategy; 5] = [
        Strategy::PreferNetwork,
        Strategy::PreferLocal,
        Strategy::LocalOverNetwork,
        Strategy::NetworkOverLocal,
        Strategy::Fail,
    ];

    /// The strategy's name in configurations.
    pub fn name(self) -> &'static str {
        match self {
            Strategy::PreferNetwork => "prefer-network",
            Strategy::PreferLocal => "prefer-local",
            Strategy::LocalOverNetwork => "local-over-network",
            Strategy::NetworkOverLocal => "network-over-local",
            Strategy::Fail => "fail",
        }
    }

    /// The strategy with this name.
    ///
    /// # Errors
    /// No strategy has this name.
    pub fn from_name(name: &str) -> Result<Strategy, PolicyError> {
        let found = Strategy::ALL.into_iter().find(|strategy| strategy.name() == name);
        found.ok_or_else(|| PolicyError::UnknownStrategy(name.to_owned()))
    }
}

/// The reason why a table of policies is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// The name of the policy is unknown.
    #[error("unknown policy `{0}`: use lww, siblings, counter or history")]
    UnknownPolicy(String),
    /// The name of the strategy is unknown.
    #[error(
        "unknown strategy `{0}`: use prefer-network, prefer-local, local-over-network, network-over-local or fail"
    )]
    UnknownStrategy(String),
    /// Only `history` has strategies.
    #[error("policy {0} has no strategies")]
    NoStrategy(String),
    /// A prefix occurs twice.
    #[error("the prefix `{0}` has two policies")]
    Twice(String),
    /// A prefix is longer than any key.
    #[error("a prefix has {bytes} bytes; the limit of a key is {limit}", limit = Key::BYTES_MAX)]
    TooLong {
        /// Length of the prefix.
        bytes: usize,
    },
    /// The table has more than [`Policies::RULES_MAX`] rules.
    #[error("{0} policies; the limit is {limit}", limit = Policies::RULES_MAX)]
    TooMany(usize),
}

/// The table of a cluster: key prefixes and their policies. The longest matching prefix decides. Keys without
/// a match have the policy `lww`.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Policies {
    /// In order of the prefixes, each of which occurs once.
    rules: Vec<(Vec<u8>, Policy)>,
}

impl Policies {
    /// Maximum number of rules.
    pub const RULES_MAX: usize = 256;

    /// A table of these rules, in any order.
    ///
    /// # Errors
    /// A prefix occurs twice or is longer than any key, or there are too many rules.
    pub fn new(rules: impl IntoIterator<Item = (Vec<u8>, Policy)>) -> Result<Policies, PolicyError> {
        let mut rules: Vec<(Vec<u8>, Policy)> = rules.into_iter().collect();
        if rules.len() > Policies::RULES_MAX {
            return Err(PolicyError::TooMany(rules.len()));
        }
        if let Some((prefix, _)) = rules.iter().find(|(prefix, _)| prefix.len() > Key::BYTES_MAX) {
            return Err(PolicyError::TooLong { bytes: prefix.len() });
        }
        rules.sort();
        if let Some(twice) = rules.windows(2).find(|pair| pair[0].0 == pair[1].0) {
            return Err(PolicyError::Twice(super::key::encode(&twice[0].0)));
        }
        Ok(Policies { rules })
    }

    /// The policy of a key.
    pub fn of(&self, key: &Key) -> Policy {
        let policy = self.of_prefix(key.as_bytes());
        // A rule that was added later must not change how elements merge.
        if policy != Policy::Lww && key.row_part().is_some() { Policy::Lww } else { policy }
    }

    /// The policy of the keys that begin with these bytes, apart from those that a longer rule covers.
    pub(crate) fn of_prefix(&self, bytes: &[u8]) -> Policy {
        let fits = self.rules.iter().filter(|(prefix, _)| bytes.starts_with(prefix));
        fits.max_by_key(|(prefix, _)| prefix.len()).map_or(Policy::Lww, |(_, policy)| *policy)
    }

    /// The rules in the order of their prefixes.
    pub fn rules(&self) -> impl Iterator<Item = (&[u8], Policy)> {
        self.rules.iter().map(|(prefix, policy)| (prefix.as_slice(), *policy))
    }

    /// Whether all keys have the default policy.
    pub fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// A 64-bit digest that two nodes compare before they exchange data. The digest of an empty table is
    /// zero.
    pub fn digest(&self) -> u64 {
        if self.is_empty() {
            return 0;
        }
        let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
        for (prefix, policy) in &self.rules {
            hasher.update(&(prefix.len() as u64).to_be_bytes());
            hasher.update(prefix);
            hasher.update(policy.name().as_bytes());
            hasher.update(policy.strategy().map_or("", Strategy::name).as_bytes());
            hasher.update(&[0]);
        }
        hasher.digest()
    }
}

impl fmt::Debug for Policies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rule = |(prefix, policy): (&[u8], Policy)| (String::from_utf8_lossy(prefix).into_owned(), policy);
        f.debug_map().entries(self.rules().map(rule)).finish()
    }
}

#[cfg(test)]
#[path = "policy_tests.rs"]
mod tests;
