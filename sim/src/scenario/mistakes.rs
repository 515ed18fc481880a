//! Finds settings and steps that are well-formed, but cannot be meant.
//!
//! With them, a run would never end, would blame the store for its own story, or would pass without its fault.

use std::collections::BTreeSet;
use std::time::Duration;

use super::figures::show_duration;
use super::{CopySource, Timed};
use super::{ProcessStep, Scenario, SharedStep, Step};
use reknit::internals::testing::golden;

/// A shorter timer fires so often that virtual time stands still.
const TIMER_MIN: Duration = Duration::from_millis(1);
/// The phases of a run last many times as long as the timers of the failure detector.
const DETECTOR_TIMER_MAX: Duration = Duration::from_secs(3600);
/// Maximum time of a message or a persist. The run waits for each.
const LATENCY_MAX: Duration = Duration::from_secs(600);
/// Maximum period of a link that is mostly offline. The run waits for several.
const ONLINE_PERIOD_MAX: Duration = Duration::from_secs(7 * 24 * 3600);
/// Maximum length of a timeline in probe intervals, and that interval if a scenario sets none.
const PROBES_MAX: u32 = 10_000_000;
const PROBE_INTERVAL: Duration = Duration::from_millis(200);
/// A smaller disk cannot hold the state of a node without any keys.
const DISK_BYTES_MIN: u32 = 10_000;
const CLIENTS_MAX: u32 = 10_000;
/// The lowest rate above 0, in operations per second.
const RATE_MIN: f64 = 0.0001;

/// A mistake in the fields of a scenario.
#[derive(Debug)]
pub(crate) struct Mistake {
    /// The field at which it is reported, or the beginning of that name.
    pub field: &'static str,
    pub message: String,
}

type Checked = Result<(), Mistake>;

/// Checks the fields of a scenario, and their fit with its steps.
pub(crate) fn check_fields(scenario: &Scenario) -> Checked {
    check_timers(scenario)?;
    check_disks(scenario)?;
    check_workload(scenario)?;
    check_seeds(scenario)?;
    check_recorded_policies(scenario)?;
    check_links(scenario)
}

/// Checks one step by itself.
pub(crate) fn check_step(step: &Step) -> Result<(), String> {
    match step {
        Step::SetDelay(delay) => at_most(delay.greatest(), LATENCY_MAX),
        Step::Shared(SharedStep::SlowDisk(_, time)) => at_most(*time, LATENCY_MAX),
        Step::Configure(_, setting) if matches!(setting.name, "probe_interval" | "suspect_timeout") => {
            at_most(setting.value, DETECTOR_TIMER_MAX)
        }
        Step::Shared(SharedStep::Message(fault)) if fault.from == fault.to => {
            Err(format!("{} sends no messages to itself; expected two nodes", fault.from))
        }
        _ => Ok(()),
    }
}

fn check_timers(scenario: &Scenario) -> Checked {
    let config = &scenario.config;
    let periodic = [
        ("probe_interval", config.probe_interval),
        ("gossip_interval", config.gossip_interval_min),
        ("gossip_interval", config.gossip_interval_max),
        ("sync_interval", config.sync_interval),
        ("catchup_interval", config.catchup_interval),
    ];
    for (field, time) in periodic {
        if let Some(time) = time.filter(|time| *time < TIMER_MIN) {
            let message =
                format!("found {}, expected at least {}", show_duration(time), show_duration(TIMER_MIN));
            return Err(Mistake { field, message });
        }
    }
    for (field, time) in
        [("probe_interval", config.probe_interval), ("suspect_timeout", config.suspect_timeout)]
    {
        at_most(time.unwrap_or_default(), DETECTOR_TIMER_MAX).map_err(at(field))?;
    }
    let longest = config.probe_interval.unwrap_or(PROBE_INTERVAL) * PROBES_MAX;
    let advice = |text| format!("the timeline is too long: {text}, or a longer probe_interval");
    at_most(scenario.end(), longest).map_err(advice).map_err(at("timeline"))
}

fn check_disks(scenario: &Scenario) -> Checked {
    at_most(scenario.disks.persist.greatest(), LATENCY_MAX).map_err(at("persist"))?;
    match (scenario.config.disk_size, &scenario.config.small_disk) {
        (None, Some(_)) => Err(at("small_disk")("small_disk needs the field 'disk_size'".to_owned())),
        (Some(bytes), _) if bytes < DISK_BYTES_MIN => {
            Err(at("disk_size")(format!("found {bytes}, expected at least {DISK_BYTES_MIN} bytes")))
        }
        _ => Ok(()),
    }
}

/// A node refuses recorded data whose siblings or histories would get another policy.
fn check_recorded_policies(scenario: &Scenario) -> Checked {
    let opens = |timed: &Timed| matches!(timed.step, Step::Copy { from: CopySource::Recorded(_), .. });
    let needed = golden::policies();
    if !scenario.timeline.iter().any(opens)
        || needed.rules().all(|rule| scenario.config.policies.rules().any(|it| it == rule))
    {
        return Ok(());
    }
    Err(at("timeline")(format!(
        "open-recorded needs these policies: {}",
        super::figures::show_policies(&needed)
    )))
}

fn check_workload(scenario: &Scenario) -> Checked {
    let Some(load) = &scenario.workload else { return Ok(()) };
    if load.clients > CLIENTS_MAX {
        return Err(at("clients")(format!("found {} clients, expected at most {CLIENTS_MAX}", load.clients)));
    }
    if load.rate > 0.0 && load.rate < RATE_MIN {
        return Err(at("rate")(format!("this rate is too low; expected 0/s, or at least {RATE_MIN}/s")));
    }
    Ok(())
}

/// A seed without a port is the name or an address of a node. With a port, it may be one at which nobody listens.
fn check_seeds(scenario: &Scenario) -> Checked {
    let host = |address: &str| address.split(':').next().unwrap_or_default().to_owned();
    let addresses = configured(scenario, "advertise_address").map(host);
    let known = BTreeSet::from_iter(scenario.all_nodes().cloned().chain(addresses));
    let first = scenario.config.named.get("seed_nodes").map(String::as_str);
    let later = Vec::from_iter(configured(scenario, "seed_nodes"));
    let lists = first
        .map(|list| ("seed_nodes", list))
        .into_iter()
        .chain(later.iter().map(|list| ("timeline", *list)));
    for (field, list) in lists {
        if let Some(seed) = items(list).find(|seed| !seed.contains(':') && !known.contains(*seed)) {
            let instead = crate::suggest::instead(seed, known.iter().map(String::as_str));
            return Err(at(field)(format!(
                "the seed node '{seed}' is neither a node nor host:port, {instead}"
            )));
        }
    }
    let never_meet = first.is_some_and(|list| items(list).all(|seed| !known.contains(&host(seed))));
    if never_meet && later.is_empty() && scenario.all_nodes().count() > 1 {
        return Err(at("seed_nodes")(
            "no seed is a node of this scenario, so the nodes can never meet".to_owned(),
        ));
    }
    Ok(())
}

/// The values that steps give to a setting.
fn configured<'a>(scenario: &'a Scenario, setting: &'a str) -> impl Iterator<Item = &'a str> {
    scenario.timeline.iter().filter_map(move |timed| match &timed.step {
        Step::Process(_, ProcessStep::Set(name, value)) if name == setting => Some(value.as_str()),
        _ => None,
    })
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split([',', ' ']).filter(|item| !item.is_empty())
}

fn check_links(scenario: &Scenario) -> Checked {
    at_most(scenario.network.delay.greatest(), LATENCY_MAX).map_err(at("delay"))?;
    let mut listed = BTreeSet::new();
    for link in &scenario.sites.links {
        at_most(link.online.unwrap_or_default().1, ONLINE_PERIOD_MAX).map_err(at("links"))?;
        if !listed.insert(&link.ends) {
            return Err(at("links")(format!(
                "the link from {} to {} is listed twice",
                link.ends[0], link.ends[1]
            )));
        }
    }
    let lacks_link =
        |node: &&String| scenario.sites.are_used() && listed.iter().all(|ends| !ends.contains(node));
    match scenario.nodes.iter().find(lacks_link) {
        Some(node) => Err(at("links")(format!("node '{node}' has no link, so it can never meet the others"))),
        None => Ok(()),
    }
}

fn at_most(time: Duration, max: Duration) -> Result<(), String> {
    if time > max {
        return Err(format!("found {}, expected at most {}", show_duration(time), show_duration(max)));
    }
    Ok(())
}

fn at(field: &'static str) -> impl Fn(String) -> Mistake {
    move |message| Mistake { field, message }
}

#[cfg(test)]
#[path = "mistakes_tests.rs"]
mod tests;
