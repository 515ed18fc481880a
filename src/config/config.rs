//! The checked configuration of a node.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::error::{ConfigError, ValueSource};
use super::secrets;
use super::values::{self, LogFormat, LogLevel};
use crate::model::placement::ZONE;
use crate::model::{
    Address, ClusterLevel, ClusterRules, Labels, MajorityPrefixes, Mode, NextRules, NodeId, Placement,
    Policies,
};
use crate::node::Settings;
use crate::node::rules::{StartRules, rules_for_start};
use crate::node::settings::{CollisionRule, Timing};
use crate::partitioned::PlacementSettings;
use crate::protocol::link::{can_be_dialled, no_address};
use crate::storage::{Read, StorageError};

/// The checked configuration of a node. Each field is a key of the file.
#[derive(Clone, PartialEq, Eq, Debug)]
#[allow(missing_docs, reason = "`KEYS` documents every key")]
pub struct Config {
    pub node_id: NodeId,
    pub bind_address: IpAddr,
    pub port: u16,
    pub redis_port: Option<u16>,
    pub(crate) redis_max_clients: usize,
    pub(crate) redis_max_script_time: Duration,
    pub(crate) redis_split_transactions: bool,
    pub(crate) redis_advertise_address: Option<Address>,
    pub(crate) redis_sentinel_name: String,
    pub advertise_address: Address,
    pub data_dir: PathBuf,
    pub seed_nodes: Vec<Address>,
    pub cluster_secret: String,
    pub cluster_secret_file: Option<PathBuf>,
    pub insecure_peers: bool,
    pub peer_compression: bool,
    pub(crate) metered: bool,
    pub(crate) memory: usize,
    pub(crate) cache_limits: Vec<(Vec<u8>, u64)>,
    pub(crate) majority_prefixes: MajorityPrefixes,
    pub max_cluster_level: Option<ClusterLevel>,
    /// Whether data from below cluster level 10 is converted although other members were last known to run earlier releases.
    pub convert_old_cluster: bool,
    pub tokens_file: Option<PathBuf>,
    pub insecure_clients: bool,
    pub(crate) insecure_tokens: bool,
    pub host_names: Vec<String>,
    pub tls_certificate: Option<PathBuf>,
    pub tls_key: Option<PathBuf>,
    pub tls_authority: Option<PathBuf>,
    pub read_only: bool,
    pub log_level: LogLevel,
    pub log_format: LogFormat,
    pub gossip_interval_min: Duration,
    pub gossip_interval_max: Duration,
    pub probe_interval: Duration,
    pub suspect_timeout: Duration,
    pub forget_after: Option<Duration>,
    pub tombstone_grace: Duration,
    pub sync_interval: Duration,
    pub catchup_interval: Duration,
    pub max_clock_drift: Duration,
    pub collision: CollisionRule,
    pub policies: Policies,
    pub placement: Placement,
    pub rules_wait: bool,
    pub(crate) rejoin: bool,
    /// The rules of the file, while `policies` and `placement` are those that the cluster still has.
    pub(super) next_rules: Option<NextRules>,
    pub labels: Labels,
    pub capacity: u8,
    pub bootstrap_max_age_hours: u64,
    pub max_ready_wait: Duration,
    pub throttle_delay_ms: u64,
    pub fetch_delay_ms: u64,
    /// The source of each value that is not a default.
    pub(super) sources: BTreeMap<&'static str, ValueSource>,
}

/// An incomplete configuration. `None` stands for a default that depends on other keys.
pub struct ConfigDraft {
    /// Whether a port may be 0. Only a program that embeds the node can ask it for the chosen port.
    pub takes_any_port: bool,
    pub node_id: Option<NodeId>,
    pub data_dir: Option<PathBuf>,
    pub advertise_address: Option<Address>,
    pub config: Config,
}

impl Config {
    /// The prefix of each cache, and its limit in bytes.
    #[doc(hidden)]
    pub fn cache_limits(&self) -> &[(Vec<u8>, u64)] {
        &self.cache_limits
    }

    /// The address to listen on.
    pub fn listen(&self) -> SocketAddr {
        SocketAddr::new(self.bind_address, self.port)
    }

    /// The address to listen on for Redis clients, if there is one.
    pub fn redis_listen(&self) -> Option<SocketAddr> {
        Some(SocketAddr::new(self.bind_address, self.redis_port?))
    }

    /// The files of certificate, key and authority, if the node uses TLS.
    pub fn tls(&self) -> Option<[&Path; 3]> {
        let paths = [&self.tls_certificate, &self.tls_key, &self.tls_authority];
        let [Some(certificate), Some(key), Some(authority)] = paths else { return None };
        Some([certificate, key, authority])
    }

    /// Whether peers must know a secret.
    pub fn has_secret(&self) -> bool {
        !self.cluster_secret.is_empty() || self.cluster_secret_file.is_some()
    }

    /// The accepted cluster secrets. Reads `cluster_secret_file`, so a reload can change them.
    ///
    /// # Errors
    /// The file cannot be read, is empty, or contains a weak secret.
    pub fn cluster_secrets(&self) -> Result<Vec<Vec<u8>>, String> {
        let Some(path) = &self.cluster_secret_file else {
            let secret = self.cluster_secret.clone().into_bytes();
            return Ok(Some(secret).filter(|secret| !secret.is_empty()).into_iter().collect());
        };
        secrets::read(path)
    }

    /// The host names by which clients may address a node without tokens.
    pub fn known_host_names(&self) -> Vec<String> {
        let advertised = self.advertise_address.as_str().rsplit_once(':').map(|(host, _)| host.to_owned());
        advertised.into_iter().chain(self.host_names.iter().cloned()).collect()
    }

    /// The placement of keys, unless every node holds every key.
    pub fn placement_settings(&self) -> Option<PlacementSettings> {
        let (placement, labels) = (self.placement.clone(), self.labels.clone());
        let has_rules = !placement.is_empty();
        has_rules.then_some(PlacementSettings { placement, labels, capacity: self.capacity })
    }

    /// This configuration with the [rules](rules_for_start) under which a node starts on `store`.
    pub(crate) fn for_start_on(&self, store: &dyn Read) -> Result<Config, StorageError> {
        if !self.rules_wait {
            return Ok(self.clone());
        }
        let configured = ClusterRules { policies: self.policies.clone(), placement: self.placement.clone() };
        let StartRules { present, next } = rules_for_start(store, configured)?;
        Ok(Config {
            policies: present.policies,
            placement: present.placement,
            next_rules: next,
            ..self.clone()
        })
    }

    /// Refuses a `store` whose node has left its cluster, unless it is to join again.
    pub(crate) fn check_may_start_on(&self, store: &impl Read) -> Result<(), StorageError> {
        if self.rejoin { Ok(()) } else { crate::node::check_has_not_left(store) }
    }

    /// Whether the node runs with other rules than those of its file.
    pub(crate) fn has_next_rules(&self) -> bool {
        self.next_rules.is_some()
    }

    /// The settings for the node.
    pub fn settings(&self) -> Settings {
        let settings =
            Settings::new(self.node_id.clone(), self.advertise_address.clone(), self.seed_nodes.clone());
        let has_secret = !self.cluster_secret.is_empty() || self.cluster_secret_file.is_some();
        let admits_hosts = has_secret || self.tls().is_some() || self.insecure_peers;
        Settings {
            expects_peers: admits_hosts || !self.placement.is_empty(),
            mode: if self.read_only { Mode::ReadOnly } else { Mode::Normal },
            timing: Timing {
                probe_interval: self.probe_interval,
                suspect_timeout: self.suspect_timeout,
                forget_after: self.forget_after,
                tombstone_grace: self.tombstone_grace,
                gossip_interval_min: self.gossip_interval_min,
                gossip_interval_max: self.gossip_interval_max,
                sync_interval: self.sync_interval,
                catchup_interval: self.catchup_interval,
                throttle_delay: Duration::from_millis(self.throttle_delay_ms),
                // An operator who asks for a longer pause wants a slow copy.
                throttles_every_copy: Duration::from_millis(self.throttle_delay_ms)
                    > settings.timing.throttle_delay,
                fetch_delay: Duration::from_millis(self.fetch_delay_ms),
                ..settings.timing
            },
            clock_drift_max: self.max_clock_drift,
            collision: self.collision,
            level_max: self.max_cluster_level.unwrap_or(ClusterLevel::LATEST),
            converts_old_cluster: self.convert_old_cluster,
            ready_wait_max: self.max_ready_wait,
            bootstrap_window: Duration::from_secs(self.bootstrap_max_age_hours.saturating_mul(3600)),
            policies: self.policies.clone(),
            majority_prefixes: self.majority_prefixes.clone(),
            next_rules: self.next_rules.clone().map(Box::new),
            zone: self.labels.get(ZONE).cloned(),
            ..settings
        }
    }

    /// Settings that are valid but risky.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if !can_be_dialled(&self.advertise_address) {
            warnings.push(
                "this node only dials out; set advertise_address if other nodes should connect to it"
                    .to_owned(),
            );
        } else if self.bind_address.is_unspecified() && !self.sources.contains_key("advertise_address") {
            warnings.push(format!(
                "bind_address is {}, but peers get the address {}; set advertise_address so that other hosts can join",
                self.bind_address, self.advertise_address
            ));
        }
        if self.insecure_clients && self.tokens_file.is_none() && !self.bind_address.is_loopback() {
            warnings.push(
                "insecure_clients is set: everybody who can connect to this port can read, write and delete all keys"
                    .into(),
            );
        }
        if self.tokens_file.is_some() && self.tls().is_none() && !self.bind_address.is_loopback() {
            warnings.push(match self.insecure_tokens {
                true => "insecure_tokens is set: everybody who can read the traffic of clients gets their tokens".into(),
                false => "clients on other hosts are refused, because their tokens would cross the network in plain text: \
                          set tls_certificate, tls_key and tls_authority, or insecure_tokens: true if a proxy or the \
                          network encrypts their connections"
                    .into(),
            });
        }
        if self.insecure_peers {
            warnings.push(
                "insecure_peers is set: everybody who can connect to this port can join the cluster without a secret"
                    .into(),
            );
        }
        warnings
    }

    /// The source of a key's value.
    pub(super) fn source(&self, key: &str) -> String {
        self.sources.get(key).map_or("default".to_owned(), ValueSource::to_string)
    }

    /// The configuration with the ports on which the node listens. They differ if the system was to choose them.
    pub(crate) fn with_ports(&self, port: u16, redis_port: Option<u16>) -> Config {
        let mut config = Config { port, redis_port, ..self.clone() };
        if self.advertise_address == own_address(self) {
            config.advertise_address = own_address(&config);
        }
        config
    }
}

impl ConfigDraft {
    /// All defaults.
    pub fn new() -> ConfigDraft {
        let timing = Timing::default();
        let placeholder = "the placeholder is well formed";
        let config = Config {
            node_id: NodeId::new("localhost").expect(placeholder),
            bind_address: IpAddr::V4(Ipv4Addr::LOCALHOST),
            port: 8080,
            redis_port: None,
            redis_max_clients: 10_000,
            redis_max_script_time: crate::redis::ScriptLimits::default().time_max,
            redis_split_transactions: false,
            redis_advertise_address: None,
            redis_sentinel_name: crate::redis::SentinelSettings::default().name,
            advertise_address: Address::new("localhost:1").expect(placeholder),
            data_dir: PathBuf::from("./data"),
            seed_nodes: Vec::new(),
            cluster_secret: String::new(),
            cluster_secret_file: None,
            insecure_peers: false,
            peer_compression: false,
            metered: false,
            memory: 512 << 20,
            cache_limits: Vec::new(),
            majority_prefixes: MajorityPrefixes::default(),
            max_cluster_level: None,
            convert_old_cluster: false,
            tokens_file: None,
            insecure_clients: false,
            insecure_tokens: false,
            host_names: Vec::new(),
            tls_certificate: None,
            tls_key: None,
            tls_authority: None,
            read_only: false,
            log_level: LogLevel::Info,
            log_format: LogFormat::Text,
            gossip_interval_min: timing.gossip_interval_min,
            gossip_interval_max: timing.gossip_interval_max,
            probe_interval: timing.probe_interval,
            suspect_timeout: timing.suspect_timeout,
            forget_after: timing.forget_after,
            tombstone_grace: timing.tombstone_grace,
            sync_interval: timing.sync_interval,
            catchup_interval: timing.catchup_interval,
            max_clock_drift: Duration::from_secs(60),
            collision: CollisionRule::Majority,
            policies: Policies::default(),
            placement: Placement::default(),
            rules_wait: true,
            rejoin: false,
            next_rules: None,
            labels: Labels::new(),
            capacity: 1,
            bootstrap_max_age_hours: 720,
            max_ready_wait: Duration::from_secs(60),
            throttle_delay_ms: 100,
            fetch_delay_ms: 50,
            sources: BTreeMap::new(),
        };
        ConfigDraft { takes_any_port: false, node_id: None, data_dir: None, advertise_address: None, config }
    }

    /// Completes the defaults that depend on other keys, and checks for contradictions.
    ///
    /// # Errors
    /// Two settings contradict each other, or a setting is missing.
    pub fn finish(self) -> Result<Config, ConfigError> {
        let mut config = self.config;
        let is_named = self.node_id.is_some();
        config.node_id = match self.node_id {
            Some(id) => id,
            None => host_name()?,
        };
        // Several named nodes that start in the same directory need different data directories.
        config.data_dir = match self.data_dir {
            Some(path) => path,
            None if is_named => PathBuf::from("./data").join(config.node_id.as_str()),
            None => PathBuf::from("./data"),
        };
        config.advertise_address = match self.advertise_address {
            Some(address) => address,
            None => own_address(&config),
        };
        check(&config)?;
        Ok(config)
    }
}

fn host_name() -> Result<NodeId, ConfigError> {
    let name = gethostname::gethostname();
    NodeId::new(&name.to_string_lossy()).map_err(|error| {
        ConfigError::Contradiction(format!("the host name is not a valid node name ({error}); set node_id"))
    })
}

fn own_address(config: &Config) -> Address {
    // Port 0 is no address. `Config::with_ports` replaces this one.
    let port = config.port.max(1);
    let reachable = match config.bind_address {
        bind if !bind.is_unspecified() => SocketAddr::new(bind, port),
        _ if !config.seed_nodes.is_empty() => return no_address(&config.node_id, port),
        _ => SocketAddr::from((Ipv4Addr::LOCALHOST, port)),
    };
    Address::new(&reachable.to_string()).expect("a socket address with a port is an address")
}

fn check(config: &Config) -> Result<(), ConfigError> {
    check_order(
        config,
        ["gossip_interval_min", "gossip_interval_max"],
        [config.gossip_interval_min, config.gossip_interval_max],
    )?;
    check_order(
        config,
        ["probe_interval", "suspect_timeout"],
        [config.probe_interval, config.suspect_timeout],
    )?;
    if !config.bind_address.is_loopback() && config.tokens_file.is_none() && !config.insecure_clients {
        return Err(ConfigError::Contradiction(format!(
            "other hosts can connect to bind_address {} ({}): set tokens_file to require tokens, \
             or insecure_clients: true to give everybody on the network full access",
            config.bind_address,
            config.source("bind_address")
        )));
    }
    if config.redis_port == Some(config.port) && config.port != 0 {
        let reason = format!("port and redis_port must differ, but both are {}", config.port);
        return Err(ConfigError::Contradiction(reason));
    }
    let tls = [&config.tls_certificate, &config.tls_key, &config.tls_authority];
    if tls.iter().any(|path| path.is_some()) && config.tls().is_none() {
        let reason = "TLS requires tls_certificate, tls_key and tls_authority: set all three, or none";
        return Err(ConfigError::Contradiction(reason.into()));
    }
    if !config.cluster_secret.is_empty() && config.cluster_secret_file.is_some() {
        let reason = "set either cluster_secret or cluster_secret_file, not both";
        return Err(ConfigError::Contradiction(reason.into()));
    }
    let remote = config.seed_nodes.iter().find(|seed| !may_be_this_host(seed));
    if let Some(seed) = remote
        && !config.has_secret()
        && config.tls().is_none()
        && !config.insecure_peers
    {
        return Err(ConfigError::Contradiction(format!(
            "the seed node {seed} ({}) is on another host: set cluster_secret or certificates on all nodes, \
             or insecure_peers: true if the network is trusted",
            config.source("seed_nodes")
        )));
    }
    config.majority_prefixes.iter().try_for_each(|prefix| check_majority_prefix(config, prefix))
}

/// Another policy would refuse every write below the prefix, and an eviction would end a lock.
fn check_majority_prefix(config: &Config, prefix: &[u8]) -> Result<(), ConfigError> {
    let below =
        config.policies.rules().filter(|(rule, _)| rule.starts_with(prefix)).map(|(_, policy)| policy);
    let has_policy =
        below.chain([config.policies.of_prefix(prefix)]).any(|policy| policy != Default::default());
    let is_cache =
        config.cache_limits.iter().any(|(cache, _)| cache.starts_with(prefix) || prefix.starts_with(cache));
    let Some((_, other)) = [(has_policy, "policies"), (is_cache, "cache_limits")].into_iter().find(|it| it.0)
    else {
        return Ok(());
    };
    Err(ConfigError::Contradiction(format!(
        "`{}` of majority_prefixes ({}) overlaps a prefix of {other}: give these keys a prefix of their own",
        super::values::prefix_text(prefix),
        config.source("majority_prefixes")
    )))
}

/// Checks that the first of two durations is not longer than the second.
fn check_order(config: &Config, names: [&str; 2], values: [Duration; 2]) -> Result<(), ConfigError> {
    if values[0] <= values[1] {
        return Ok(());
    }
    let setting = |at: usize| {
        format!("{} ({}, {})", names[at], values::duration_text(values[at]), config.source(names[at]))
    };
    Err(ConfigError::Contradiction(format!("{} must not be longer than {}", setting(0), setting(1))))
}

/// Whether an address may belong to this host. Returns true for every host name, because host names are not resolved.
fn may_be_this_host(address: &Address) -> bool {
    match address.as_str().parse::<SocketAddr>() {
        Ok(address) => address.ip().is_loopback(),
        Err(_) => true,
    }
}
