//! Durations, shares, rates and other figures of the scenario language, with a parser and a formatter for
//! each.
//!
//! Every formatted value parses back to the same value.

use reknit::internals::model::{Policies, Policy, key};
use reknit::internals::node::buggify::RareBehavior;

use crate::suggest::instead;

pub use reknit_actor_sim::parts::figures::*;

/// Parses a positive number of bytes.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn bytes(text: &str) -> Result<u32, String> {
    text.parse()
        .ok()
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| format!("'{text}' is not a positive number of bytes such as 2048"))
}

/// Parses a positive number of rows.
pub(super) fn rows(text: &str) -> Result<u32, String> {
    bytes(text).map_err(|_| format!("'{text}' is not a positive number of rows such as 256"))
}

/// Formats a value for [`bandwidth`].
pub fn show_bandwidth(bandwidth: Option<u64>) -> String {
    bandwidth.map_or_else(|| "unlimited".to_owned(), |bytes| bytes.to_string())
}

/// Parses the names of rare behavior, separated by spaces.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn buggify(text: &str) -> Result<Vec<RareBehavior>, String> {
    let rare = |word: &str| {
        let known = RareBehavior::NAMES.iter().find(|(name, _)| *name == word);
        let names = RareBehavior::NAMES.iter().map(|(name, _)| *name);
        known
            .map(|(_, rare)| *rare)
            .ok_or_else(|| format!("unknown rare behavior '{word}', {}", instead(word, names)))
    };
    text.split_whitespace().map(rare).collect()
}

/// Parses policies by prefix: `log/=history:fail h/=history:prefer-local`.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn policies(text: &str) -> Result<Policies, String> {
    let rule = |word: &str| {
        let (prefix, policy) = word.rsplit_once('=').ok_or_else(|| {
            format!("'{word}' is not a prefix with a policy; expected one such as log/=history:fail")
        })?;
        let (name, strategy) =
            policy.split_once(':').map_or((policy, None), |(name, rest)| (name, Some(rest)));
        let prefix =
            key::decode(prefix.strip_prefix('/').unwrap_or(prefix)).map_err(|error| error.to_string())?;
        let policy = Policy::from_names(name, strategy).map_err(|error| error.to_string())?;
        Ok::<_, String>((prefix, policy))
    };
    let rules: Vec<_> = text.split_whitespace().map(rule).collect::<Result<_, _>>()?;
    Policies::new(rules).map_err(|error| error.to_string())
}

/// Formats a value for [`policies`].
pub fn show_policies(policies: &Policies) -> String {
    let rule = |(prefix, policy): (&[u8], Policy)| {
        let strategy = policy.strategy().map_or(String::new(), |strategy| format!(":{}", strategy.name()));
        // A reader ignores one leading slash, as a node does.
        let slash = if prefix.starts_with(b"/") { "/" } else { "" };
        format!("{slash}{}={}{strategy}", key::encode(prefix), policy.name())
    };
    policies.rules().map(rule).collect::<Vec<_>>().join(" ")
}

/// Parses a rate such as `20/s`.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn rate(text: &str) -> Result<f64, String> {
    let number = text.strip_suffix("/s").and_then(|digits| digits.trim().parse::<f64>().ok());
    let rate = number.filter(|rate| rate.is_finite() && *rate >= 0.0);
    rate.ok_or_else(|| format!("'{text}' is not a rate; expected one such as 20/s"))
}

#[cfg(test)]
#[path = "figures_tests.rs"]
mod tests;
