//! Tells the judge the settings of a scenario, and when it may count on a write to arrive soon.

use std::time::Duration;

use reknit::internals::model::{Policy, Strategy};
use reknit::internals::node::settings::CollisionRule;
use reknit_judge::{Event, Settings};

use super::is_harmless;
use crate::scenario::calls::{CallKind, PartAction};
use crate::scenario::{ProcessStep, Scenario, Step};
use crate::world::harness::losses;

/// The times in which nodes are in step again, and in which a write then arrives: on a fast network with the short timers of the
/// simulator, and between sites with the timers of a real node.
const FAST_PACE: (Duration, Duration) = (Duration::from_secs(3), Duration::from_millis(1500));
const SITE_PACE: (Duration, Duration) = (Duration::from_secs(75), Duration::from_secs(15));
/// The time in which a cluster forms, or gets over a change of its disks or members.
const FORMING_TIME: Duration = Duration::from_secs(60);
/// Longer delays of links and disks, slower links, and more data than this leave the pace unknown.
const DELAY_MAX: Duration = Duration::from_millis(20);
const KBIT_MIN: u64 = 10_000;
const BYTES_MAX: usize = 100_000;
/// The bytes that a step counts for, beside its values.
const STEP_BYTES: usize = 300;
/// From this number of process starts on, a cluster has retired origins.
const STARTS_KEPT: u32 = 1_000;

pub(in crate::world) fn settings_of(
    scenario: &Scenario,
    node: &reknit::internals::node::Settings,
) -> Settings {
    let config = &scenario.config;
    let (recovery_time, delivery_time) = if scenario.sites.are_used() { SITE_PACE } else { FAST_PACE };
    let bytes: usize = scenario.timeline.iter().map(|timed| bytes_of(&timed.step)).sum();
    let may_lag = bytes > BYTES_MAX || config.disk_size.is_some() || scenario.disks.past_starts > 0;
    let has_earlier_release = scenario.sets("max_cluster_level")
        || scenario.timeline.iter().any(|timed| matches!(timed.step, Step::Downgrade(_)));
    Settings {
        nodes: scenario.all_nodes().cloned().collect(),
        policies: scenario
            .last_policies()
            .rules()
            .map(|(prefix, policy)| (prefix.to_vec().into(), policy_of(policy)))
            .collect(),
        caches: losses::caches(scenario).into_iter().map(|(prefix, limit)| (prefix.into(), limit)).collect(),
        decides_by_age: node.collision == CollisionRule::Oldest,
        clock_drift_max: node.clock_drift_max,
        tombstone_grace: node.timing.tombstone_grace,
        // `stream_credit` shrinks all bounds.
        may_lack_evidence: config.stream_credit.is_some()
            || scenario.disks.past_starts >= STARTS_KEPT
            || config.has_old_deletes,
        has_old_deletes: config.has_old_deletes,
        keep_one_time: has_equal_clocks(scenario) && !has_earlier_release,
        hides_corrections: false,
        may_split_votes: has_earlier_release,
        share_a_keeper: !scenario.sites.are_used() && !has_earlier_release,
        majority_prefixes: node.majority_prefixes.iter().map(|prefix| prefix.to_vec().into()).collect(),
        recovery_time,
        delivery_time: if may_lag { Duration::MAX } else { delivery_time },
    }
}

fn policy_of(policy: Policy) -> reknit_judge::Policy {
    use reknit_judge::{Policy as Judged, Strategy as View};
    match policy {
        Policy::Lww => Judged::Lww,
        Policy::Siblings => Judged::Siblings,
        Policy::Counter => Judged::Counter,
        Policy::History(Strategy::PreferNetwork) => Judged::History(View::PreferNetwork),
        Policy::History(Strategy::PreferLocal) => Judged::History(View::PreferLocal),
        Policy::History(Strategy::LocalOverNetwork) => Judged::History(View::LocalOverNetwork),
        Policy::History(Strategy::NetworkOverLocal) => Judged::History(View::NetworkOverLocal),
        Policy::History(Strategy::Fail) => Judged::History(View::Fail),
    }
}

fn bytes_of(step: &Step) -> usize {
    let values = match step {
        Step::Put { value, .. } => value.len(),
        Step::ImportSparse { count, .. } => usize::try_from(*count).unwrap_or(BYTES_MAX) * STEP_BYTES,
        Step::Call { call, .. } => match &call.kind {
            CallKind::Redis(commands) => commands.iter().flatten().map(|word| word.len() + STEP_BYTES).sum(),
            CallKind::Apply(parts) => {
                let size_of = |action: &PartAction| match action {
                    PartAction::Put { value, size, .. } => value.len().max(size.unwrap_or(0)),
                    _ => 0,
                };
                parts.iter().map(|part| size_of(&part.action) + STEP_BYTES).sum()
            }
            _ => 0,
        },
        _ => 0,
    };
    STEP_BYTES + values
}

/// The times at which disturbances begin and end.
pub(super) fn disturbances(scenario: &Scenario) -> Vec<(Duration, Event)> {
    if !has_known_pace(scenario) {
        return vec![(Duration::ZERO, Event::Disturbed(true))];
    }
    let mut periods: Vec<(Duration, Duration)> = Vec::new();
    for timed in &scenario.timeline {
        let Some(length) = disturbance_of(scenario, timed.at, &timed.step) else { continue };
        let end = timed.at.saturating_add(length);
        match periods.last_mut().filter(|(_, last_end)| *last_end >= timed.at) {
            Some((_, last_end)) => *last_end = end.max(*last_end),
            None => periods.push((timed.at, end)),
        }
    }
    let events = periods
        .into_iter()
        .flat_map(|(start, end)| [(start, Event::Disturbed(true)), (end, Event::Disturbed(false))]);
    events.filter(|(at, _)| *at < Duration::MAX).collect()
}

fn has_equal_clocks(scenario: &Scenario) -> bool {
    let clocks = &scenario.clocks;
    let mut models = clocks.nodes.iter().map(|(_, model)| model).chain([&clocks.all]);
    let is_exact =
        models.all(|it| it.drift_ppm.abs() <= 1000 && it.granularity <= Duration::from_millis(250));
    clocks.are_compared && clocks.synchronized.is_empty() && is_exact && !scenario.sites.are_used()
}

fn has_known_pace(scenario: &Scenario) -> bool {
    let Scenario { network, disks, config, sites, .. } = scenario;
    let is_reliable =
        network.loss == 0.0 && network.corrupt == 0.0 && network.tail == 0.0 && network.bandwidth.is_none();
    let is_fast =
        network.delay.greatest() <= DELAY_MAX && disks.persist.greatest() <= DELAY_MAX && disks.spikes == 0.0;
    let has_good_links = sites.metered.is_empty()
        && sites.links.iter().all(|link| link.online.is_none() && link.kbit >= KBIT_MIN);
    let timers = [
        config.probe_interval,
        config.suspect_timeout,
        config.gossip_interval_max,
        config.sync_interval,
        config.catchup_interval,
    ];
    let is_plain = config.buggify.is_empty()
        && config.stream_credit.is_none()
        && config.turn_rows.is_none()
        && config.named.keys().all(|key| ["cache_limits", "majority_prefixes"].contains(&key.as_str()));
    is_reliable && is_fast && has_good_links && is_plain && timers.iter().all(Option::is_none)
}

/// How long a step can delay writes. The judge itself follows cuts, crashes and clocks.
fn disturbance_of(scenario: &Scenario, at: Duration, step: &Step) -> Option<Duration> {
    match step {
        _ if is_harmless(step) => None,
        Step::Crash { .. } | Step::Restart(_) | Step::Backup(_) | Step::Process(_, ProcessStep::Snapshot) => {
            None
        }
        Step::Partition(_) | Step::Isolate(_) | Step::IsolateOn(..) | Step::Cut { .. } | Step::Heal => None,
        Step::Skew(..) | Step::Jump(..) | Step::Freeze(_) | Step::Thaw(_) => None,
        Step::Wipe(_) | Step::Restore(_) | Step::Join(_) | Step::Upgrade(_) => Some(FORMING_TIME),
        // A hub is its own seed node.
        Step::Process(node, ProcessStep::Set(key, value))
            if key == "seed_nodes" && value == node && scenario.sites.are_used() =>
        {
            None
        }
        // The others refuse an earlier release unless they have met it before their level rose.
        Step::Downgrade(_) if at.is_zero() && forms_in_peace(scenario) => None,
        _ => Some(Duration::MAX),
    }
}

fn forms_in_peace(scenario: &Scenario) -> bool {
    let mut early = scenario.timeline.iter().filter(|timed| !timed.at.is_zero() && timed.at < FORMING_TIME);
    scenario.later.is_empty() && early.all(|timed| is_harmless(&timed.step))
}
