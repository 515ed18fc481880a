//! Placement rules, labels and capacities as text, in configurations and in scenarios of the simulator.

use std::fmt;

use super::key;
use super::placement::{CAPACITY_MAX, PlacementRule};

/// Parses `=64x3` or `site/berlin/=1@site=berlin`. The prefix is percent-encoded.
///
/// # Errors
/// The text has another form.
pub fn rule(text: &str) -> Result<PlacementRule, String> {
    let form = || {
        format!(
            "`{text}` must have the form PREFIX=PARTITIONS[xREPLICAS][@LABEL=VALUE], such as =64x3 or berlin/=1@site=berlin"
        )
    };
    let (prefix, rest) = text.split_once('=').ok_or_else(form)?;
    let prefix = key::decode(prefix).map_err(|error| error.to_string())?;
    let prefix = prefix.strip_prefix(b"/").unwrap_or(&prefix).to_vec();
    let (numbers, on) = rest.split_once('@').map_or((rest, None), |(numbers, on)| (numbers, Some(on)));
    let (partitions, replicas) = numbers
        .split_once('x')
        .map_or((numbers, None), |(partitions, replicas)| (partitions, Some(replicas)));
    Ok(PlacementRule {
        prefix,
        partitions: partitions.parse().map_err(|_| form())?,
        replicas: replicas.map(|replicas| replicas.parse().map_err(|_| form())).transpose()?,
        on: on.map(label).transpose()?,
    })
}

/// Ends a rule that keeps the keys of one `{tag}` together.
pub(crate) const TAGS: &str = "+tags";

/// Like [`rule`], and tells whether `+tags` follows.
///
/// # Errors
/// The text is no rule.
pub fn rule_with_tags(text: &str) -> Result<(PlacementRule, bool), String> {
    Ok((rule(text.strip_suffix(TAGS).unwrap_or(text))?, text.ends_with(TAGS)))
}

/// The reverse of [`rule`].
impl fmt::Display for PlacementRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let replicas = self.replicas.map_or(String::new(), |replicas| format!("x{replicas}"));
        let on = self.on.as_ref().map_or(String::new(), |(name, value)| format!("@{name}={value}"));
        write!(f, "{}={}{replicas}{on}", key::encode(&self.prefix).replace('=', "%3D"), self.partitions)
    }
}

/// Parses `site=berlin`.
///
/// # Errors
/// The text has another form.
pub fn label(text: &str) -> Result<(String, String), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or_else(|| format!("`{text}` must have the form NAME=VALUE, such as site=berlin"))?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Parses a capacity.
///
/// # Errors
/// The text is no number from 1 to [`CAPACITY_MAX`].
pub fn capacity(text: &str) -> Result<u8, String> {
    match text.parse() {
        Ok(capacity @ 1..=CAPACITY_MAX) => Ok(capacity),
        _ => Err(format!("`{text}` is not a capacity (1 to {CAPACITY_MAX})")),
    }
}
