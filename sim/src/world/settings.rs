//! Settings of simulated nodes: the scenario's configuration on top of shortened timers.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::config::Config;
use reknit::internals::model::{Address, Bounds, NodeId};
use reknit::internals::node::Settings;
use reknit::internals::node::settings::Timing;
use reknit::internals::protocol::link::Linking;

use crate::check::bounded::JUDGED_FROM;
use crate::scenario::process::{PORT, node_config};
use crate::scenario::{NodeConfig, Scenario, Step};

/// Interval between two checks of a chunk's digest. Checks dominate the cost of an idle node, so they are
/// rare.
pub const SCRUB_INTERVAL: Duration = Duration::from_secs(2);
/// Maximum number of such checks during a timeline. One of more than eleven days has a longer interval.
const SCRUBS_MAX: u32 = 500_000;
/// Limits so small that a short run reaches them. They apply if the scenario sets `stream_credit`.
const SMALL_BOUNDS: Bounds = Bounds {
    ranges_per_origin: 4,
    checkpoints: 3,
    checkpoint_interval: 8,
    step_entries: 16,
    message_bytes: 512,
    members: 1024,
    origins: 4,
    // With fewer, members would vote again about old timestamp collisions.
    retired_origins: 64,
    keeps_evidence: true,
};

/// The settings of all nodes, in the order of [`Scenario::all_nodes`].
pub fn settings(scenario: &Scenario) -> Vec<Settings> {
    let sites = &scenario.sites;
    let addresses: Vec<Address> = scenario
        .all_nodes()
        .map(|name| address(if sites.private.contains(name) { "192.168.1.10" } else { name }))
        .collect();
    let config = node_config(&scenario.config.named).expect("the parser checks settings");
    let of = |(node, name): (usize, &String)| {
        let id = NodeId::new(name).expect("the parser checks names");
        // Nodes that join later are no seed nodes.
        let seeds = addresses.iter().take(scenario.nodes.len()).enumerate();
        // The first nodes share one list, as with one file for all. A single node needs none.
        let is_seed = |other: usize| match sites.are_used() {
            true => other != node && sites.dials(name, &scenario.nodes[other]),
            false => other != node || scenario.nodes.len() > 1,
        };
        let seeds = seeds.filter(|(other, _)| is_seed(*other)).map(|(_, seed)| seed.clone()).collect();
        let mut settings = Settings::new(id, addresses[node].clone(), seeds);
        let mut base = short_timing(SCRUB_INTERVAL.max(scenario.end() / SCRUBS_MAX));
        if sites.are_used() {
            base = Timing {
                scrub_interval: base.scrub_interval.map(|interval| interval * 10),
                ..Timing::default()
            };
            // Sites have a secret or certificates.
            settings.expects_peers = true;
            settings.linking = if sites.metered.contains(name) { Linking::Metered } else { Linking::Piped };
        }
        settings.timing = timing(&scenario.config, base);
        if let Some(credit) = scenario.config.stream_credit {
            settings.stream_credit = credit;
            settings.bounds = small_bounds(scenario);
        }
        settings.bounds.keeps_evidence = !scenario.config.has_old_deletes;
        if let Some(window) = scenario.config.bootstrap_window {
            settings.bootstrap_window = window;
        }
        settings.buggify.on.clone_from(&scenario.config.buggify);
        settings.policies = scenario.config.policies.clone();
        settings.collision = scenario.config.collision.unwrap_or(settings.collision);
        if let Some(drift) = scenario.config.max_clock_drift {
            settings.clock_drift_max = drift;
        }
        scenario.config.named.keys().for_each(|key| adopt(&mut settings, &config, key));
        settings
    };
    scenario.all_nodes().enumerate().map(of).collect()
}

/// Takes one key from a node's configuration. The keys that are missing here concern its services.
pub(super) fn adopt(settings: &mut Settings, config: &Config, key: &str) {
    let given = config.settings();
    match key {
        "advertise_address" => settings.address = given.address,
        "seed_nodes" => settings.seeds = given.seeds,
        "read_only" => settings.mode = given.mode,
        "max_cluster_level" => settings.level_max = given.level_max,
        "max_ready_wait" => settings.ready_wait_max = given.ready_wait_max,
        "majority_prefixes" => settings.majority_prefixes = given.majority_prefixes,
        "throttle_delay_ms" => {
            settings.timing.throttle_delay = given.timing.throttle_delay;
            settings.timing.throttles_every_copy = true;
        }
        "fetch_delay_ms" => settings.timing.fetch_delay = given.timing.fetch_delay,
        _ => {}
    }
}

/// In a run that is judged for growth, the records of former members must reach a limit, too. Its member tables have room for
/// four times the largest cluster.
fn small_bounds(scenario: &Scenario) -> Bounds {
    if scenario.end() < JUDGED_FROM {
        return SMALL_BOUNDS;
    }
    let mut members: BTreeSet<&String> = scenario.nodes.iter().collect();
    let mut largest = members.len();
    for timed in &scenario.timeline {
        match &timed.step {
            Step::Join(node) | Step::Restart(node) => members.insert(node),
            Step::Leave(node) | Step::Remove(node) => members.remove(node),
            _ => continue,
        };
        largest = largest.max(members.len());
    }
    Bounds { members: SMALL_BOUNDS.members.min(largest * 4), ..SMALL_BOUNDS }
}

/// The address of the node called `name`.
pub fn address(name: &str) -> Address {
    Address::new(&format!("{name}:{PORT}")).expect("a node's name is a host")
}

/// Timers are shorter than in production, so that most of them fire many times in a minute of virtual time.
fn short_timing(scrub_interval: Duration) -> Timing {
    Timing {
        probe_interval: Duration::from_millis(200),
        suspect_timeout: Duration::from_secs(1),
        gossip_interval_min: Duration::from_secs(1),
        gossip_interval_max: Duration::from_secs(2),
        sync_interval: Duration::from_secs(2),
        catchup_interval: Duration::from_secs(1),
        retry_min: Duration::from_millis(100),
        retry_max: Duration::from_secs(2),
        silence_max: Duration::from_secs(1),
        vote_max: Duration::from_secs(1),
        forget_after: Timing::default().forget_after,
        throttle_delay: Duration::from_millis(5),
        // Faults and clients must meet copies that are under way.
        throttles_every_copy: true,
        fetch_delay: Duration::from_millis(2),
        scrub_interval: Some(scrub_interval),
        tombstone_grace: Duration::from_secs(4),
    }
}

fn timing(config: &NodeConfig, base: Timing) -> Timing {
    let gossip_interval_min = config.gossip_interval_min.unwrap_or(base.gossip_interval_min);
    Timing {
        gossip_interval_min,
        gossip_interval_max: config
            .gossip_interval_max
            .unwrap_or(base.gossip_interval_max)
            .max(gossip_interval_min),
        probe_interval: config.probe_interval.unwrap_or(base.probe_interval),
        suspect_timeout: config.suspect_timeout.unwrap_or(base.suspect_timeout),
        sync_interval: config.sync_interval.unwrap_or(base.sync_interval),
        catchup_interval: config.catchup_interval.unwrap_or(base.catchup_interval),
        forget_after: config.forget_after.or(base.forget_after),
        tombstone_grace: config.tombstone_grace.unwrap_or(base.tombstone_grace),
        ..base
    }
}

/// Time within which `nodes` replicas must be in sync after the last fault.
///
/// The sum of all timers that may have to expire one after the other, plus one sync session for each doubling
/// of the cluster and two more.
pub fn convergence_bound(timing: &Timing, nodes: usize) -> Duration {
    let nodes = u32::try_from(nodes.max(1)).unwrap_or(u32::MAX);
    let sessions = 2 + nodes.next_power_of_two().ilog2();
    let session = timing.sync_interval.min(timing.catchup_interval) + timing.retry_max;
    timing.probe_interval * nodes
        + timing.suspect_timeout
        + timing.gossip_interval_max
        + timing.silence_max * 2
        + timing.scrub_interval.unwrap_or_default() * 2
        + session * sessions
}
