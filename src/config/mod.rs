//! The configuration of a node: a YAML file, overridden by `REKNIT_*` variables, overridden by flags.
//!
//! Every value is checked, whatever its source, and an error names its place. This module never writes a file.
//! [`KEYS`] documents all keys.

#[expect(clippy::module_inception, reason = "it contains `Config`, which is the configuration")]
mod config;
mod container;
mod error;
mod given;
mod keys;
mod secrets;
#[cfg(feature = "server")]
mod start;
mod values;
mod yaml;

use std::path::Path;

pub use config::Config;
use config::ConfigDraft;
pub use error::{ConfigError, ValueSource};
use given::{GivenText, GivenValue};
pub use keys::{ConfigKey, KEYS};
pub use values::{LogFormat, LogLevel};

/// The prefix of all variables of a node.
const PREFIX: &str = "REKNIT_";

/// Variables of the client, which have the same prefix.
const CLIENT_VARIABLES: &[&str] = &["REKNIT_ENDPOINTS", "REKNIT_TOKEN", "REKNIT_TOKEN_FILE", "REKNIT_CA"];

impl Config {
    /// Loads a configuration. Flags take precedence over variables, variables over the file, and the file
    /// over defaults. The default of `memory` follows the limit of the process's container.
    ///
    /// `variables` may be the whole environment; names without the prefix `REKNIT_` are ignored. `flags` are
    /// pairs of a key's name, with dashes or underscores, and its value.
    ///
    /// # Errors
    /// The first error, even if a later source overrides the value.
    pub fn load(
        file: Option<&Path>,
        variables: impl IntoIterator<Item = (String, String)>,
        flags: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Config, ConfigError> {
        let mut draft = ConfigDraft::new();
        if let Some(path) = file {
            apply(&mut draft, yaml::read(path)?)?;
        }
        apply(&mut draft, from_variables(variables)?)?;
        apply(&mut draft, from_flags(flags)?)?;
        draft.finish().map(Config::within_container)
    }

    /// A configuration from pairs of a key's name and its value, such as `("port", "8080")`. Values are written as after
    /// a flag of `reknit serve`. It reads no file and no variable. With 0 for `port` or `redis_port`, the system
    /// chooses one, and [`Server::address`](crate::Server::address) tells it.
    ///
    /// # Errors
    /// A key is unknown or has two values, a value is invalid, or two settings contradict each other.
    pub fn from_settings<'a>(
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Config, ConfigError> {
        let mut draft = ConfigDraft::new();
        draft.takes_any_port = true;
        apply(
            &mut draft,
            from_flags(settings.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())))?,
        )?;
        draft.finish()
    }

    /// Parses the text of a configuration file. Error messages use `path` as the name of the file.
    ///
    /// # Errors
    /// The first error.
    pub fn from_text(path: &Path, text: &str) -> Result<Config, ConfigError> {
        let mut draft = ConfigDraft::new();
        apply(&mut draft, yaml::parse(path, text)?)?;
        draft.finish()
    }

    /// The configuration as a YAML file, with the source of each value. The secret is not included.
    pub fn to_yaml(&self) -> String {
        let line = |key: &ConfigKey| {
            let value = (key.show)(self)?;
            let setting = format!("{}: {value}", key.name);
            Some(format!("{setting:<40} # {}\n", self.source(key.name)))
        };
        let mut yaml: String = KEYS.iter().filter_map(line).collect();
        if !self.cluster_secret.is_empty() {
            let source = self.source("cluster_secret");
            yaml.push_str(&format!("# cluster_secret is set, but not printed # {source}\n"));
        }
        yaml
    }

    /// Whether a seed node is another node.
    #[cfg(feature = "server")]
    pub(crate) fn has_seeds(&self) -> bool {
        self.seed_nodes.iter().any(|seed| *seed != self.advertise_address)
    }
}

/// Applies the values of one source, in the order of [`KEYS`]: `gossip_interval` must come before the two keys that
/// it sets, so that they can override it.
fn apply(draft: &mut ConfigDraft, mut values: Vec<GivenValue>) -> Result<(), ConfigError> {
    let position = |name: &str| KEYS.iter().position(|key| key.name == name);
    values.sort_by_key(|given| position(given.key));
    let contradicts = |pair: &&[GivenValue]| pair[0].key == pair[1].key && !pair[0].says_the_same(&pair[1]);
    if let Some([first, second]) = values.windows(2).find(contradicts) {
        return Err(second.invalid(format!("{} has given it another value; keep one of them", first.place)));
    }
    for given in values {
        let key = keys::find(given.key).expect("sources only return known keys");
        (key.set)(draft, &given)?;
        for name in std::iter::once(key.name).chain(key.sets.iter().copied()) {
            draft.config.sources.insert(name, given.place.clone());
        }
    }
    Ok(())
}

fn from_variables(
    variables: impl IntoIterator<Item = (String, String)>,
) -> Result<Vec<GivenValue>, ConfigError> {
    let is_ours = |(name, text): &(String, String)| {
        name.starts_with(PREFIX)
            && !CLIENT_VARIABLES.contains(&name.as_str())
            && !is_from_kubernetes(name, text)
    };
    let given = |(name, text): (String, String)| {
        let key = name[PREFIX.len()..].to_ascii_lowercase();
        from_plain_text(&key, &text, ValueSource::Variable(name))
    };
    variables.into_iter().filter(is_ours).map(given).collect()
}

/// Whether Kubernetes set this variable. It does so in every container of a namespace with a Service whose name
/// begins with `reknit`, such as `REKNIT_PORT=tcp://10.0.0.1:8080` and `REKNIT_SERVICE_HOST`.
fn is_from_kubernetes(name: &str, text: &str) -> bool {
    let is_numbered = name.split("_PORT_").skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    is_numbered
        || name.contains("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.ends_with("_PORT") && text.contains("://")
}

fn from_flags(flags: impl IntoIterator<Item = (String, String)>) -> Result<Vec<GivenValue>, ConfigError> {
    let given = |(name, text): (String, String)| {
        let place = ValueSource::Flag(format!("--{}", name.replace('_', "-")));
        from_plain_text(&name.replace('-', "_"), &text, place)
    };
    flags.into_iter().map(given).collect()
}

/// A value from a variable or flag, where a list is separated by commas.
fn from_plain_text(name: &str, text: &str, place: ValueSource) -> Result<GivenValue, ConfigError> {
    let key = keys::find(name).ok_or_else(|| ConfigError::UnknownKey {
        place: place.clone(),
        name: name.to_owned(),
        hint: keys::hint(name),
        snippet: String::new(),
    })?;
    let text_at =
        |text: &str| GivenText { text: text.to_owned(), place: place.clone(), snippet: String::new() };
    let texts = if key.list {
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(text_at).collect()
    } else {
        vec![text_at(text)]
    };
    Ok(GivenValue { key: key.name, place, texts })
}

#[cfg(test)]
mod tests;
