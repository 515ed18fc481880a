//! The fields of a scenario file, in one table for error messages, schema and manual.

/// One field.
pub struct Field {
    /// The mapping that contains it; empty for the top level.
    pub section: &'static str,
    /// Its name.
    pub name: &'static str,
    /// A valid value.
    pub example: &'static str,
    /// The default.
    pub default: &'static str,
    /// Its meaning.
    pub meaning: &'static str,
}

const fn field(
    section: &'static str,
    name: &'static str,
    example: &'static str,
    default: &'static str,
    meaning: &'static str,
) -> Field {
    Field { section, name, example, default, meaning }
}

/// Every field, in the order of the manual.
pub const FIELDS: &[Field] = &[
    field("", "about", "Deleted keys stay deleted.", "empty", "a description of the scenario"),
    field("", "name", "my-scenario", "the file name", "the name of its runs"),
    field("", "seed", "7", "1", "the seed; `seed=` on the command line overrides it"),
    field("", "cluster", "{ nodes: a b c }", "required", "the nodes"),
    field("", "network", "{ loss: 1% }", "no faults", "the links between nodes at the beginning"),
    field(
        "",
        "clocks",
        "{ skew: +5s }",
        "true time",
        "the wall clocks; the name of a node sets its own clock",
    ),
    field(
        "",
        "sites",
        "{ links: [b c -> a] }",
        "none",
        "links that stay slow or partial, instead of `network`",
    ),
    field("", "disks", "{ persist: 1ms }", "no faults", "the disks"),
    field("", "workload", "{ rate: 20/s }", "none", "background load on separate keys `w/1`, `w/2`, …"),
    field("", "timeline", "[ 1s heal ]", "empty", "the steps, in time order"),
    field(
        "",
        "check",
        "[ get a k is absent ]",
        "empty",
        "checks of this scenario, in addition to the standing checks",
    ),
    field(
        "cluster",
        "nodes",
        "a b c",
        "required",
        "nodes that start at the beginning, 100 ms apart, in this order; the first one is the oldest member",
    ),
    field("cluster", "later", "d e", "none", "nodes that start with a `join` step"),
    field(
        "cluster",
        "labels",
        "{ a: site=x, b: site=y zone=1 }",
        "those of `config`",
        "labels of single nodes",
    ),
    field("cluster", "capacity", "{ a: 4 }", "that of `config`", "capacities of single nodes"),
    field("cluster", "config", "{ sync_interval: 2s }", "see below", "configuration of all nodes"),
    field("config", "probe_interval", "200ms", "200ms", "time between two probes"),
    field("config", "suspect_timeout", "1s", "1s", "time that a suspect has to refute a suspicion"),
    field("config", "forget_after", "30s", "30 days", "downtime after which a majority forgets a member"),
    field(
        "config",
        "gossip_interval",
        "2s",
        "1s to 2s",
        "sets `gossip_interval_min` and `gossip_interval_max`",
    ),
    field("config", "gossip_interval_min", "1s", "1s", "minimum time between two exchanges of member tables"),
    field("config", "gossip_interval_max", "2s", "2s", "maximum time between two exchanges of member tables"),
    field("config", "sync_interval", "2s", "2s", "time between two comparisons with a random peer"),
    field(
        "config",
        "catchup_interval",
        "1s",
        "1s",
        "time between two checks for peers to pull missed writes from",
    ),
    field(
        "config",
        "max_clock_drift",
        "60s",
        "60s",
        "maximum lead of a received timestamp that still advances the clock",
    ),
    field(
        "config",
        "policies",
        "log/=history:fail",
        "lww everywhere",
        "conflict policies by key prefix: PREFIX=POLICY[:STRATEGY], separated by spaces, or a list as in the file of a node",
    ),
    field(
        "config",
        "collision",
        "oldest",
        "majority",
        "how a conflict between two values with equal timestamps is decided",
    ),
    field(
        "config",
        "stream_credit",
        "2048",
        "1048576",
        "maximum bytes of entries in flight on one stream; a small value splits streams into many steps",
    ),
    field(
        "config",
        "disk_size",
        "500000",
        "unlimited",
        "bytes of rows that each disk holds; a node refuses values from 70 % on, and COST judges bytes",
    ),
    field(
        "config",
        "buggify",
        "hold-push drop-pull",
        "none",
        "rare behavior that nodes show in a quarter of the cases while there are faults: `hold-push` (delays a push to \
         a later turn), `drop-pull` (ignores a request, as a busy peer may), `compare-always` \
         (compares stores that are in sync)",
    ),
    field(
        "config",
        "tombstone_grace",
        "30s",
        "the default of a node",
        "how long a tombstone is kept after every member has seen it",
    ),
    field(
        "config",
        "bootstrap_window",
        "10s",
        "30 days",
        "an empty node first takes entries younger than this, and then the rest",
    ),
    field("config", "bootstrap_max_age_hours", "720", "720", "`bootstrap_window` in hours, as nodes call it"),
    field(
        "config",
        "placement",
        "[=8x2, { prefix: site/, on: site=x }]",
        "every node holds every key",
        "placement rules, as texts or as mappings",
    ),
    field("config", "labels", "{ site: x }", "none", "labels of all nodes"),
    field("config", "capacity", "2", "1", "capacity of all nodes"),
    field("network", "delay", "1ms..20ms", "1ms..5ms", "one-way delay of a message"),
    field("network", "loss", "1%", "0%", "share of messages that are lost"),
    field("network", "duplicate", "0.5%", "0%", "share of messages that arrive twice"),
    field("network", "corrupt", "0.01%", "0%", "share of messages with flipped bits"),
    field("network", "late", "1%", "0%", "share of messages that take 1 s to 20 s longer"),
    field(
        "network",
        "burst",
        "5",
        "1",
        "average number of consecutive messages of a link that are lost together",
    ),
    field(
        "network",
        "bandwidth",
        "64000",
        "unlimited",
        "bytes per second of each link and direction; the queue holds half a second",
    ),
    field(
        "clocks",
        "skew",
        "any of 0ms..500ms",
        "0s",
        "lead over true time; `any of` is drawn for each node",
    ),
    field("clocks", "granularity", "1ms", "1ms", "resolution; readings are rounded down to a multiple of it"),
    field("clocks", "drift", "200ppm", "0ppm", "rate error in parts per million; positive runs fast"),
    field(
        "sites",
        "links",
        "[b c -> a rate=128kbit rtt=700ms online=1m/10m]",
        "required",
        "the only links; the left side dials the right one, and with `<->` both dial; without options 1000Mbit, 2ms and always online",
    ),
    field("sites", "metered", "[b]", "none", "nodes with the setting `metered`"),
    field("sites", "private", "[b, c]", "none", "nodes that all have the same private address"),
    field("sites", "away", "[c]", "none", "nodes that stay off if they are off at the end of the timeline"),
    field("disks", "persist", "1ms..5ms", "1ms..5ms", "duration of a persist"),
    field(
        "disks",
        "on_crash",
        "lose unpersisted",
        "lose unpersisted",
        "effect of a crash on writes that were not persisted; or `tear unpersisted`",
    ),
    field("disks", "spikes", "1%", "0%", "share of persists that take 0.1 s to 2 s longer"),
    field(
        "disks",
        "past_starts",
        "2000",
        "0",
        "process starts before the run; the disks begin with the state that they have left",
    ),
    field("workload", "clients", "2", "1", "number of clients; each operation picks a random node"),
    field("workload", "keys", "50", "10", "number of keys"),
    field("workload", "rate", "20/s", "10/s", "operations of all clients together, at random times"),
    field(
        "workload",
        "mix",
        "put 6 get 3 delete 1",
        "put 6 get 3 delete 1",
        "weights of the operations; an operation that is not listed has weight 0",
    ),
];

/// The names of all fields in a section.
pub fn names_of(section: &str) -> impl Iterator<Item = &'static str> {
    FIELDS.iter().filter(move |field| field.section == section).map(|field| field.name)
}
