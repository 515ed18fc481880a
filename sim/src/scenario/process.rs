//! The steps that an operator takes at one machine, and the settings that the node's own parser reads.

use std::collections::BTreeMap;

use reknit::internals::config::{Config, ConfigError};
use reknit::internals::model::Policies;

use super::figures::{self, duration};
use super::lexer::{LineReader, SyntaxError, show_word};
use super::{Scenario, Setting, Step};

/// Every node listens at this port, unless its address names another one.
pub(crate) const PORT: u16 = 7000;

pub(crate) const POLICIES: &str = "policies";

/// The keys of a node's configuration that a scenario passes on as text.
pub(crate) const NAMED_KEYS: [&str; 17] = [
    "advertise_address",
    POLICIES,
    "rules_wait",
    "seed_nodes",
    "cache_limits",
    "majority_prefixes",
    "memory",
    "read_only",
    "max_cluster_level",
    "max_ready_wait",
    "throttle_delay_ms",
    "fetch_delay_ms",
    "redis_port",
    "redis_max_clients",
    "redis_split_transactions",
    "redis_sentinel_name",
    "redis_advertise_address",
];

/// An action at one machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessStep {
    /// `stop N`: SIGTERM.
    Stop,
    /// `reload N`: SIGHUP.
    Reload,
    /// `snapshot N`: saves all files of the data directory.
    Snapshot,
    /// `configure N NAME VALUE`, for a setting that is no timer.
    Set(String, String),
}

impl ProcessStep {
    pub(crate) fn verb(&self) -> &'static str {
        match self {
            ProcessStep::Stop => "stop",
            ProcessStep::Reload => "reload",
            ProcessStep::Snapshot => "snapshot",
            ProcessStep::Set(..) => "configure",
        }
    }

    /// The step as a timeline has it.
    pub(super) fn line(&self, node: &str) -> String {
        match self {
            ProcessStep::Set(name, value) => format!("configure {node} {name} {}", show_word(value)),
            _ => format!("{} {node}", self.verb()),
        }
    }
}

impl Scenario {
    /// Whether any node has one of [`NAMED_KEYS`] at any time.
    pub(crate) fn sets(&self, key: &str) -> bool {
        self.config.named.contains_key(key) || self.last_setting(key).is_some()
    }

    /// The value of the last `configure` step for this key.
    pub(crate) fn last_setting(&self, key: &str) -> Option<&String> {
        self.timeline.iter().rev().find_map(|timed| match &timed.step {
            Step::Process(_, ProcessStep::Set(name, value)) if name == key => Some(value),
            _ => None,
        })
    }

    /// The policies of the last `configure N policies`, or else those from the start. All nodes end with them, and all checks use them.
    pub(crate) fn last_policies(&self) -> Policies {
        let given = self.last_setting(POLICIES);
        let read = |value: &String| node_config(&[(POLICIES.to_owned(), value.clone())].into());
        given.map_or_else(|| self.config.policies.clone(), |it| read(it).expect("it was checked").policies)
    }

    /// Gives the keys with this prefix a policy, such as `history:fail`, for the whole run. Both must be valid.
    pub(crate) fn set_policy(&mut self, prefix: &str, policy: &str) {
        let with_rule = |old: &str| {
            let others =
                old.split([' ', ',']).filter(|it| !it.is_empty() && !it.starts_with(&format!("{prefix}=")));
            Vec::from_iter(others.map(str::to_owned).chain([format!("{prefix}={policy}")]))
        };
        let rules = with_rule(&figures::show_policies(&self.config.policies)).join(" ");
        self.config.policies = figures::policies(&rules).expect("each prefix has one rule");
        for timed in &mut self.timeline {
            match &mut timed.step {
                Step::Process(_, ProcessStep::Set(name, old)) if name == POLICIES => {
                    *old = with_rule(old).join(",")
                }
                _ => {}
            }
        }
    }
}

/// Reads settings as a node reads its flags. Addresses may lack their port.
pub(crate) fn node_config(named: &BTreeMap<String, String>) -> Result<Config, String> {
    let with_port = |host: &str| if host.contains(':') { host.to_owned() } else { format!("{host}:{PORT}") };
    let complete = |(name, value): (&String, &String)| match name.as_str() {
        "advertise_address" | "seed_nodes" => {
            Vec::from_iter(value.split([',', ' ']).filter(|it| !it.is_empty()).map(with_port)).join(",")
        }
        _ => value.clone(),
    };
    let values = Vec::from_iter(named.iter().map(complete));
    let given = named.keys().map(String::as_str).zip(values.iter().map(String::as_str));
    Config::from_settings(given.chain([("node_id", "simulated"), ("insecure_peers", "true")])).map_err(
        |error| match error {
            ConfigError::Value { reason, .. } => reason,
            other => other.to_string(),
        },
    )
}

/// Returns the value if a node accepts it.
pub(super) fn checked_value(name: &str, value: &str) -> Result<String, String> {
    node_config(&[(name.to_owned(), value.to_owned())].into()).map(|_| value.to_owned())
}

pub(super) fn read_configure(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    let (node, word) = (line.node()?, line.take("the name of a setting")?);
    if let Some(name) = Setting::NAMES.into_iter().find(|name| word.is(name)) {
        let value = line.figure("a time such as 10s", duration)?;
        return Ok(vec![Step::Configure(node, Setting { name, value })]);
    }
    let name = NAMED_KEYS.into_iter().find(|name| word.is(name));
    let name = name.ok_or_else(|| word.unknown("setting", Setting::NAMES.into_iter().chain(NAMED_KEYS)))?;
    let value = line.figure("its value", |text| checked_value(name, text))?;
    Ok(vec![Step::Process(node, ProcessStep::Set(name.to_owned(), value))])
}

pub(super) fn read_stop(line: &mut LineReader<'_>) -> Result<Vec<Step>, SyntaxError> {
    if line.peek().is_some_and(|word| word.is("workload")) {
        line.take_word("workload")?;
        return Ok(vec![Step::StopWorkload]);
    }
    Ok(vec![Step::Process(line.node()?, ProcessStep::Stop)])
}
