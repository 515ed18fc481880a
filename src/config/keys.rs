//! All keys of the configuration: name, meaning, parser and printer.
//!
//! The file, the variables, the flags, `--help`, `--print-config` and `docs/configuration.md` are derived
//! from this table.

use super::config::{Config, ConfigDraft};
use super::error::ConfigError;
use super::given::GivenValue;
use super::values::{self, address, duration, duration_text, seconds_or_duration};
use crate::model::placement::check_labels;
use crate::model::placement_text;
use crate::model::{MajorityPrefixes, NodeId, Placement, Policies};
use crate::node::settings::CollisionRule;

/// One key of the configuration.
pub struct ConfigKey {
    /// The name in the file. The variable for `node_id` is `REKNIT_NODE_ID`, the flag is `--node-id`.
    pub name: &'static str,
    /// The meaning, with unit and default.
    pub about: &'static str,
    /// Whether the value is a list: a YAML sequence in the file, separated by commas in variables and flags.
    pub list: bool,
    /// Other keys that this one sets.
    pub(super) sets: &'static [&'static str],
    pub(super) set: fn(&mut ConfigDraft, &GivenValue) -> Result<(), ConfigError>,
    /// Prints the value in YAML. `None` for a secret, and for a key that only gives other keys their values.
    pub(super) show: fn(&Config) -> Option<String>,
}

impl std::fmt::Debug for ConfigKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name)
    }
}

/// The key whose list items may be mappings in a file.
pub(super) const POLICIES: &str = "policies";
pub(super) const PLACEMENT: &str = "placement";
pub(super) const LABELS: &str = "labels";
/// Minimum interval of a timer.
const PERIOD_MIN: &str = "10ms";
/// Maximum interval of a timer.
const PERIOD_MAX: &str = "8760h";

/// All keys, in the order in which they are applied.
pub const KEYS: &[ConfigKey] = &[
    ConfigKey {
        name: "node_id",
        about: "Unique name of this node [default: `hostname`, the name of the host]",
        list: false,
        sets: &[],
        set: |draft, given| {
            draft.node_id = given.one(|text| match text {
                "hostname" => Ok(None),
                name => NodeId::new(name).map(Some).map_err(|error| error.to_string()),
            })?;
            Ok(())
        },
        show: |config| quoted(&config.node_id),
    },
    ConfigKey {
        name: "bind_address",
        about: "IP address to listen on [default: 127.0.0.1]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::ip).map(|ip| draft.config.bind_address = ip),
        show: |config| quoted(config.bind_address),
    },
    ConfigKey {
        name: "port",
        about: "Port for clients and peers [default: 8080]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(values::own_port(draft.takes_any_port)).map(|port| draft.config.port = port)
        },
        show: |config| Some(config.port.to_string()),
    },
    ConfigKey {
        name: "redis_port",
        about: "Port for clients that speak the Redis protocol, such as 6379; `docs/redis.md` lists the commands [default: none]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(values::own_port(draft.takes_any_port)).map(|port| draft.config.redis_port = Some(port))
        },
        show: |config| config.redis_port.map(|port| port.to_string()),
    },
    ConfigKey {
        name: "redis_max_clients",
        about: "Maximum number of connections to redis_port, if the limit of open files allows them [default: 10000]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::clients).map(|count| draft.config.redis_max_clients = count),
        show: |config| Some(config.redis_max_clients.to_string()),
    },
    ConfigKey {
        name: "redis_max_script_time",
        about: "Processor time after which the scripts of a command or transaction fail, up to 20s. Each 4,096 changes add it once more. Other writes wait meanwhile [default: 1s]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given
                .one(|text| duration(text, "1ms", "20s"))
                .map(|time| draft.config.redis_max_script_time = time)
        },
        show: |config| Some(duration_text(config.redis_max_script_time)),
    },
    ConfigKey {
        name: "redis_split_transactions",
        about: "With placement rules, let a MULTI of single-key commands span nodes; it is then atomic only on each node [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.redis_split_transactions = yes),
        show: |config| Some(config.redis_split_transactions.to_string()),
    },
    ConfigKey {
        name: "redis_advertise_address",
        about: "host:port at which Sentinel clients can connect to redis_port [default: the host of advertise_address, and redis_port]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(address).map(|own| draft.config.redis_advertise_address = Some(own)),
        show: |config| config.redis_advertise_address.as_ref().and_then(quoted),
    },
    ConfigKey {
        name: "redis_sentinel_name",
        about: "Name of the master for which Sentinel clients ask [default: mymaster]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::master).map(|name| draft.config.redis_sentinel_name = name),
        show: |config| quoted(&config.redis_sentinel_name),
    },
    ConfigKey {
        name: "advertise_address",
        about: "host:port at which peers can connect to this node [default: bind_address and port]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(address).map(|address| draft.advertise_address = Some(address)),
        show: |config| quoted(&config.advertise_address),
    },
    ConfigKey {
        name: "data_dir",
        about: "Directory for the data [default: ./data, or ./data/NODE_ID if node_id is set]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.data_dir = Some(path)),
        show: |config| quoted(config.data_dir.display()),
    },
    ConfigKey {
        name: "seed_nodes",
        about: "host:port of members of the cluster to join. A new node founds a cluster if the list is empty or has its own address",
        list: true,
        sets: &[],
        set: |draft, given| given.each(address).map(|seeds| draft.config.seed_nodes = seeds),
        show: |config| {
            let seeds: Vec<_> = config.seed_nodes.iter().filter_map(quoted).collect();
            Some(format!("[{}]", seeds.join(", ")))
        },
    },
    ConfigKey {
        name: "cluster_secret",
        about: "Shared secret of all nodes, at least 32 random bytes from `reknit secret`; encrypts their connections, and \
                is required for peers on other hosts, unless they use certificates",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::secret).map(|secret| draft.config.cluster_secret = secret),
        show: |_| None,
    },
    ConfigKey {
        name: "cluster_secret_file",
        about: "File with the shared secret instead; with several lines, the first secret is used to connect, and all \
                are accepted; lines that start with # are comments",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.config.cluster_secret_file = Some(path)),
        show: |config| config.cluster_secret_file.as_ref().and_then(|path| quoted(path.display())),
    },
    ConfigKey {
        name: "insecure_peers",
        about: "Allow peers on other hosts without a secret or certificates [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.insecure_peers = yes),
        show: |config| Some(config.insecure_peers.to_string()),
    },
    ConfigKey {
        name: "memory",
        about: "Memory for caches, write buffers, requests and replies, at least 96MiB [default: 512MiB, or half of a container's limit if that is less]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::memory).map(|bytes| draft.config.memory = bytes),
        show: |config| Some(values::size_text(config.memory as u64)),
    },
    ConfigKey {
        name: "cache_limits",
        about: "PREFIX=SIZE, such as cache/=2GiB: beyond this size, keys with a deadline are evicted, the nearest first",
        list: true,
        sets: &[],
        set: |draft, given| {
            given.pairs("prefix", values::cache_limit).map(|limits| draft.config.cache_limits = limits)
        },
        show: |config| {
            let limits =
                config.cache_limits.iter().filter_map(|limit| quoted(values::cache_limit_text(limit)));
            Some(format!("[{}]", Vec::from_iter(limits).join(", ")))
        },
    },
    ConfigKey {
        name: "majority_prefixes",
        about: "Key prefixes, such as locks/, whose writes all need a majority, so that a lock has one holder; the same on all nodes",
        list: true,
        sets: &[],
        set: |draft, given| {
            let prefixes = given.pairs("prefix", |text| Ok((values::prefix(text)?, ())))?;
            draft.config.majority_prefixes =
                MajorityPrefixes(prefixes.into_iter().map(|(prefix, ())| prefix).collect());
            Ok(())
        },
        show: |config| {
            let prefixes = config.majority_prefixes.iter().filter_map(|it| quoted(values::prefix_text(it)));
            Some(format!("[{}]", Vec::from_iter(prefixes).join(", ")))
        },
    },
    ConfigKey {
        name: "metered",
        about: "This site pays for its traffic: it and its peers check on each other rarely [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.metered = yes),
        show: |config| Some(config.metered.to_string()),
    },
    ConfigKey {
        name: "peer_compression",
        about: "Compress all messages to peers with zstd, not only transfers; useful on slow or metered networks [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.peer_compression = yes),
        show: |config| Some(config.peer_compression.to_string()),
    },
    ConfigKey {
        name: "max_cluster_level",
        about: "Hold the cluster at this level, so that an upgrade can be rolled back [default: `latest`]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(values::cluster_level).map(|level| draft.config.max_cluster_level = level)
        },
        show: |config| Some(config.max_cluster_level.map_or("latest".into(), |level| level.to_string())),
    },
    ConfigKey {
        name: "convert_old_cluster",
        about: "Convert data from below cluster level 10 although other members have not been upgraded; stop all of them first [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.convert_old_cluster = yes),
        show: |config| Some(config.convert_old_cluster.to_string()),
    },
    ConfigKey {
        name: "tokens_file",
        about: "File with the bearer tokens of clients, one `name scopes hash [prefix]` per line; `reknit token` creates them",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.config.tokens_file = Some(path)),
        show: |config| config.tokens_file.as_ref().and_then(|path| quoted(path.display())),
    },
    ConfigKey {
        name: "insecure_clients",
        about: "Allow clients on other hosts without tokens [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.insecure_clients = yes),
        show: |config| Some(config.insecure_clients.to_string()),
    },
    ConfigKey {
        name: "insecure_tokens",
        about: "Take tokens from other hosts without TLS, as behind a proxy that ends it [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.insecure_tokens = yes),
        show: |config| Some(config.insecure_tokens.to_string()),
    },
    ConfigKey {
        name: "host_names",
        about: "More host names by which clients reach this node, such as db.example; a node without tokens refuses \
                unknown ones, because a web page could have taken them",
        list: true,
        sets: &[],
        set: |draft, given| given.each(values::host_name).map(|names| draft.config.host_names = names),
        show: |config| {
            let names: Vec<_> = config.host_names.iter().filter_map(quoted).collect();
            Some(format!("[{}]", names.join(", ")))
        },
    },
    ConfigKey {
        name: "tls_certificate",
        about: "PEM file with the certificate of this node; enables TLS for clients and mutual TLS between nodes",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.config.tls_certificate = Some(path)),
        show: |config| config.tls_certificate.as_ref().and_then(|path| quoted(path.display())),
    },
    ConfigKey {
        name: "tls_key",
        about: "PEM file with the private key of the certificate",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.config.tls_key = Some(path)),
        show: |config| config.tls_key.as_ref().and_then(|path| quoted(path.display())),
    },
    ConfigKey {
        name: "tls_authority",
        about: "PEM file with the authority that signed the certificates of all nodes",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::path).map(|path| draft.config.tls_authority = Some(path)),
        show: |config| config.tls_authority.as_ref().and_then(|path| quoted(path.display())),
    },
    ConfigKey {
        name: "read_only",
        about: "Refuse writes of clients, but keep replicating [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.read_only = yes),
        show: |config| Some(config.read_only.to_string()),
    },
    ConfigKey {
        name: "log_level",
        about: "trace, debug, info, warn or error [default: info]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::log_level).map(|level| draft.config.log_level = level),
        show: |config| quoted(config.log_level),
    },
    ConfigKey {
        name: "log_format",
        about: "Format of the log on standard error: text or json [default: text]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::log_format).map(|format| draft.config.log_format = format),
        show: |config| quoted(config.log_format),
    },
    ConfigKey {
        name: "gossip_interval",
        about: "Sets both gossip_interval_min and gossip_interval_max",
        list: false,
        sets: &["gossip_interval_min", "gossip_interval_max"],
        set: |draft, given| {
            let interval = given.one(seconds)?;
            draft.config.gossip_interval_min = interval;
            draft.config.gossip_interval_max = interval;
            Ok(())
        },
        show: |_| None,
    },
    ConfigKey {
        name: "gossip_interval_min",
        about: "Minimum interval between exchanges of the member table [seconds, default: 60s]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(seconds).map(|time| draft.config.gossip_interval_min = time),
        show: |config| Some(duration_text(config.gossip_interval_min)),
    },
    ConfigKey {
        name: "gossip_interval_max",
        about: "Maximum interval between exchanges of the member table [seconds, default: 120s]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(seconds).map(|time| draft.config.gossip_interval_max = time),
        show: |config| Some(duration_text(config.gossip_interval_max)),
    },
    ConfigKey {
        name: "probe_interval",
        about: "Interval between two probes of the failure detector [default: 500ms]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(period).map(|time| draft.config.probe_interval = time),
        show: |config| Some(duration_text(config.probe_interval)),
    },
    ConfigKey {
        name: "suspect_timeout",
        about: "Time after which a member that does not answer probes counts as down [default: 2500ms]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(period).map(|time| draft.config.suspect_timeout = time),
        show: |config| Some(duration_text(config.suspect_timeout)),
    },
    ConfigKey {
        name: "forget_after",
        about: "Time after which a majority of the members removes a member that is down, or `never`. Set it only if nodes end \
                without leaving, because a removed node that returns can undo deletes [default: never]",
        list: false,
        sets: &[],
        set: |draft, given| {
            let time = |text: &str| (text != NEVER).then(|| duration(text, "1m", "87600h")).transpose();
            given.one(time).map(|time| draft.config.forget_after = time)
        },
        show: |config| Some(config.forget_after.map_or(NEVER.to_owned(), duration_text)),
    },
    ConfigKey {
        name: "tombstone_grace",
        about: "Time that a tombstone is kept after every member has seen it; a shorter one frees space sooner, and \
                causes more resyncs [default: 1h]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(|text| duration(text, "1s", PERIOD_MAX)).map(|time| draft.config.tombstone_grace = time)
        },
        show: |config| Some(duration_text(config.tombstone_grace)),
    },
    ConfigKey {
        name: "sync_interval",
        about: "Interval between sync sessions with a random peer [seconds, default: 300s]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(seconds).map(|time| draft.config.sync_interval = time),
        show: |config| Some(duration_text(config.sync_interval)),
    },
    ConfigKey {
        name: "catchup_interval",
        about: "Interval between checks for peers that have more versions, from which the node then pulls [seconds, default: 120s]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(seconds).map(|time| draft.config.catchup_interval = time),
        show: |config| Some(duration_text(config.catchup_interval)),
    },
    ConfigKey {
        name: "max_clock_drift",
        about: "Maximum distance by which a peer's timestamp can advance this node's clock [default: 60s]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(|text| duration(text, "1ms", "24h")).map(|time| draft.config.max_clock_drift = time)
        },
        show: |config| Some(duration_text(config.max_clock_drift)),
    },
    ConfigKey {
        name: "collision",
        about: "Resolution of two values with the same timestamp: majority (the members vote on which came first) or \
                oldest (the value of the node that joined first wins) [default: majority]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(CollisionRule::from_word).map(|rule| draft.config.collision = rule),
        show: |config| Some(config.collision.word().to_owned()),
    },
    ConfigKey {
        name: POLICIES,
        about: "Conflict policies by key prefix, the same on all nodes: PREFIX=POLICY[:STRATEGY], or {prefix, policy, strategy}",
        list: true,
        sets: &[],
        set: |draft, given| {
            let rules = given.each(values::policy)?;
            draft.config.policies = Policies::new(rules).map_err(|error| given.invalid(error.to_string()))?;
            Ok(())
        },
        show: |config| {
            let rules: Vec<_> = config
                .policies
                .rules()
                .filter_map(|(prefix, policy)| quoted(values::policy_text(prefix, policy)))
                .collect();
            Some(format!("[{}]", rules.join(", ")))
        },
    },
    ConfigKey {
        name: PLACEMENT,
        about: "Which nodes hold the keys below a prefix, the same on all nodes: PREFIX=PARTITIONS[xREPLICAS][@LABEL=VALUE][+tags], or {prefix, partitions, replicas, on, tags}. Without a rule, every node holds every key",
        list: true,
        sets: &[],
        set: |draft, given| {
            let rules = given.each(placement_text::rule_with_tags)?;
            draft.config.placement =
                Placement::with_tags(rules).map_err(|error| given.invalid(error.to_string()))?;
            Ok(())
        },
        show: |config| {
            let tags = |rule| if config.placement.has_tags(rule) { placement_text::TAGS } else { "" };
            let rules: Vec<_> = config
                .placement
                .rules()
                .iter()
                .filter_map(|rule| quoted(format!("{rule}{}", tags(rule))))
                .collect();
            Some(format!("[{}]", rules.join(", ")))
        },
    },
    ConfigKey {
        name: "rejoin",
        about: "Start although this node has left its cluster, and join it again. Set it for one start only [default: false]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.rejoin = yes),
        show: |config| Some(config.rejoin.to_string()),
    },
    ConfigKey {
        name: "rules_wait",
        about: "Keep the former `policies` and `placement` until all members have the new ones in their settings [default: true]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::boolean).map(|yes| draft.config.rules_wait = yes),
        show: |config| Some(config.rules_wait.to_string()),
    },
    ConfigKey {
        name: LABELS,
        about: "Labels of this node for placement, such as {site: berlin, zone: rack-7}. Replicas are spread over the values of `zone`",
        list: true,
        sets: &[],
        set: |draft, given| {
            draft.config.labels = given.pairs("label", placement_text::label)?.into_iter().collect();
            check_labels(&draft.config.labels).map_err(|error| given.invalid(error.to_string()))
        },
        show: |config| {
            let label = |(name, value): (&String, &String)| format!("{name}: {value}");
            let labels: Vec<String> = config.labels.iter().map(label).collect();
            Some(format!("{{{}}}", labels.join(", ")))
        },
    },
    ConfigKey {
        name: "capacity",
        about: "Share of the partitions that this node holds, relative to the other nodes [1 to 64, default: 1]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(placement_text::capacity).map(|capacity| draft.config.capacity = capacity)
        },
        show: |config| Some(config.capacity.to_string()),
    },
    ConfigKey {
        name: "bootstrap_max_age_hours",
        about: "During its initial sync, a new node fetches younger versions first and serves clients once it has them; older ones follow. 0 disables this order [hours, default: 720]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(values::hours).map(|hours| draft.config.bootstrap_max_age_hours = hours)
        },
        show: |config| Some(config.bootstrap_max_age_hours.to_string()),
    },
    ConfigKey {
        name: "max_ready_wait",
        about: "Maximum time for which a node that starts with data fails `/readyz` and `PING` while it catches up with its peers. 0s disables this wait [default: 60s]",
        list: false,
        sets: &[],
        set: |draft, given| {
            given.one(|text| duration(text, "0s", "24h")).map(|time| draft.config.max_ready_wait = time)
        },
        show: |config| Some(duration_text(config.max_ready_wait)),
    },
    ConfigKey {
        name: "throttle_delay_ms",
        about: "Pause after a message with entries, in sync sessions and in a first copy. Up to the default, a copy pauses only for a busy or far source [milliseconds, default: 100]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::delay_ms).map(|delay| draft.config.throttle_delay_ms = delay),
        show: |config| Some(config.throttle_delay_ms.to_string()),
    },
    ConfigKey {
        name: "fetch_delay_ms",
        about: "Pause of a sync session before it answers a request for rows [milliseconds, default: 50]",
        list: false,
        sets: &[],
        set: |draft, given| given.one(values::delay_ms).map(|delay| draft.config.fetch_delay_ms = delay),
        show: |config| Some(config.fetch_delay_ms.to_string()),
    },
];

/// The key of this name.
pub(super) fn find(name: &str) -> Option<&'static ConfigKey> {
    KEYS.iter().find(|key| key.name == name)
}

/// A hint for an unknown name: the most similar key, or all of them.
pub(super) fn hint(name: &str) -> String {
    let near = |key: &&ConfigKey| strsim::damerau_levenshtein(name, key.name);
    match KEYS.iter().min_by_key(near) {
        Some(key) if near(&key) * 3 <= key.name.len() => format!("; did you mean `{}`?", key.name),
        _ => {
            let names: Vec<_> = KEYS.iter().map(|key| key.name).collect();
            format!("; the known keys are {}", names.join(", "))
        }
    }
}

fn seconds(text: &str) -> Result<std::time::Duration, String> {
    seconds_or_duration(text, PERIOD_MIN, PERIOD_MAX)
}

fn period(text: &str) -> Result<std::time::Duration, String> {
    duration(text, PERIOD_MIN, PERIOD_MAX)
}

/// A YAML string. JSON strings are valid YAML.
fn quoted(value: impl std::fmt::Display) -> Option<String> {
    Some(serde_json::Value::String(value.to_string()).to_string())
}

/// The value of a time that never ends.
const NEVER: &str = "never";
