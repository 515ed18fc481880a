//! Simpler forms of a scenario: no network or disk problems, round times, short names. The caller tests whether they
//! still fail.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::Ack;

use crate::scenario::calls::CallKind;
use crate::scenario::operands::filled;
use crate::scenario::{Boundary, NodeConfig, Scenario, Step};
use crate::scenario::{ClockModel, Expectation};

/// Round intervals between two steps, in ascending order.
const GAPS: [Duration; 4] = [
    Duration::from_millis(10),
    Duration::from_millis(100),
    Duration::from_millis(1_000),
    Duration::from_millis(5_000),
];
/// Round sizes of values, in bytes.
const SIZES: [usize; 4] = [100, 1_000, 10_000, 100_000];
/// Round offsets of wall clocks, in milliseconds.
const OFFSETS: [i64; 4] = [1_000, 10_000, 60_000, 365 * 24 * 3_600_000];

/// The scenario without problems of network, clocks and disks, and with default settings.
pub fn calm(scenario: &Scenario) -> Scenario {
    let quiet = quiet_of(scenario);
    let mut out = scenario.clone();
    (out.network, out.clocks, out.disks, out.config) =
        (quiet.network, quiet.clocks, quiet.disks, quiet.config);
    out
}

fn quiet_of(scenario: &Scenario) -> Scenario {
    Scenario::quiet(&scenario.name, scenario.nodes.clone())
}

/// Removes one problem from a scenario.
pub type Calmer = Box<dyn Fn(&Scenario) -> Scenario>;

/// All ways to remove a single problem or setting.
pub fn calmer(scenario: &Scenario) -> Vec<Calmer> {
    fn one(change: impl Fn(&mut Scenario, Scenario) + 'static) -> Calmer {
        Box::new(move |scenario| {
            let mut out = scenario.clone();
            change(&mut out, quiet_of(scenario));
            out
        })
    }
    let mut out = vec![
        one(|scenario, quiet| scenario.network = quiet.network),
        one(|scenario, quiet| scenario.network.delay = quiet.network.delay),
        one(|scenario, _| scenario.network.loss = 0.0),
        one(|scenario, _| scenario.network.duplicate = 0.0),
        one(|scenario, _| scenario.network.corrupt = 0.0),
        one(|scenario, _| scenario.network.tail = 0.0),
        one(|scenario, _| scenario.network.burst = 1),
        one(|scenario, _| scenario.network.bandwidth = None),
        one(|scenario, _| scenario.disks.spikes = 0.0),
        one(|scenario, _| scenario.disks.past_starts = 0),
        one(|scenario, quiet| scenario.disks = quiet.disks),
        one(|scenario, quiet| scenario.disks.on_crash = quiet.disks.on_crash),
        one(|scenario, quiet| scenario.clocks = quiet.clocks),
        one(|scenario, _| scenario.clocks.nodes.clear()),
        one(|scenario, quiet| {
            let calm: ClockModel = quiet.clocks.all;
            scenario.clocks.all.granularity = calm.granularity;
            scenario.clocks.nodes.iter_mut().for_each(|(_, model)| model.granularity = calm.granularity);
        }),
        one(|scenario, _| scenario.config = NodeConfig::default()),
        one(|scenario, _| scenario.config.stream_credit = None),
        one(|scenario, _| scenario.config.named.clear()),
        one(|scenario, _| scenario.config.buggify.clear()),
        one(|scenario, quiet| scenario.config.policies = quiet.config.policies),
        one(|scenario, _| scenario.config.bootstrap_window = None),
    ];
    for node in scenario.clocks.nodes.iter().map(|(node, _)| node.clone()) {
        out.push(one(move |scenario, _| scenario.clocks.nodes.retain(|(name, _)| *name != node)));
    }
    out
}

/// Simpler forms of one step. The simplest comes first.
pub fn steps(scenario: &Scenario, place: usize) -> Vec<Scenario> {
    let mut forms: Vec<Step> = Vec::new();
    let Some(timed) = scenario.timeline.get(place) else { return Vec::new() };
    if let Step::Put { node, key, value, options } = &timed.step {
        let put = |value| Step::Put { node: node.clone(), key: key.clone(), value, options: options.clone() };
        forms.extend(filled_values(value, place).map(put));
    }
    match &timed.step {
        Step::Get { node, key, asked } if *asked != Ack::Local => {
            forms.push(Step::Get { node: node.clone(), key: key.clone(), asked: Ack::Local });
        }
        Step::Put { options, .. } | Step::Delete { options, .. } => {
            let mut bare = options.clone();
            (bare.ack, bare.ttl) = (Ack::Local, None);
            for plainer in [bare.clone(), {
                bare.ttl = options.ttl;
                bare
            }] {
                let mut step = timed.step.clone();
                if let Step::Put { options, .. } | Step::Delete { options, .. } = &mut step {
                    *options = plainer;
                }
                forms.push(step);
            }
        }
        Step::Crash { node, boundary } if *boundary != Boundary::BetweenTurns => {
            forms.push(Step::Crash { node: node.clone(), boundary: Boundary::BetweenTurns });
        }
        Step::Jump(node, by) => forms.extend(offsets(*by).map(|by| Step::Jump(node.clone(), by))),
        Step::Skew(node, by) => forms.extend(offsets(*by).map(|by| Step::Skew(node.clone(), by))),
        Step::Call { node, call } => {
            let CallKind::Apply(operations) = &call.kind else { return Vec::new() };
            for left_out in (0..operations.len()).filter(|_| operations.len() > 1) {
                let mut fewer = operations.clone();
                fewer.remove(left_out);
                forms.push(CallKind::Apply(fewer).at(node));
            }
        }
        Step::IsolateOn(node, _) => forms.push(Step::Isolate(node.clone())),
        Step::SetLoss(_) => forms.push(Step::SetLoss(1.0)),
        _ => {}
    }
    let form = |step: Step| {
        let mut out = scenario.clone();
        out.timeline[place].step = step;
        out
    };
    forms.into_iter().filter(|step| *step != timed.step).map(form).collect()
}

/// Replacements of a large value that a scenario writes with `size=`: those of round sizes, then one of its own size.
fn filled_values(value: &str, place: usize) -> impl Iterator<Item = String> {
    let size = value.len();
    let is_spelled_out = value.trim_end_matches('_').len() > SIZES[0];
    let sizes = SIZES.into_iter().filter(move |round| *round < size).chain(is_spelled_out.then_some(size));
    sizes.map(move |size| filled(format!("large{place}"), size))
}

fn offsets(millis: i64) -> impl Iterator<Item = i64> {
    OFFSETS.into_iter().filter(move |size| *size < millis.abs()).map(move |size| size * millis.signum())
}

/// The scenario with one step, and all later ones, moved to an earlier or rounder time.
pub fn times(scenario: &Scenario, place: usize) -> Vec<Scenario> {
    let Some(timed) = scenario.timeline.get(place) else { return Vec::new() };
    let before = place.checked_sub(1).map_or(Duration::ZERO, |before| scenario.timeline[before].at);
    let gap = timed.at - before;
    let mut gaps: Vec<Duration> = GAPS.into_iter().filter(|shorter| *shorter < gap).collect();
    if place > 0 && gap > Duration::ZERO {
        gaps.insert(0, Duration::ZERO);
    }
    gaps.extend([1_000, 100, 10].map(|step| rounded(gap, step)).into_iter().filter(|round| *round < gap));
    let moved = |shorter: Duration| {
        let mut out = scenario.clone();
        out.timeline[place..].iter_mut().for_each(|timed| timed.at -= gap - shorter);
        out
    };
    gaps.into_iter().map(moved).collect()
}

fn rounded(gap: Duration, millis: u64) -> Duration {
    let whole = gap.as_millis() as u64 / millis * millis;
    Duration::from_millis(whole)
}

/// The scenario with keys `k1`, `k2`, … in the order of their first use.
pub fn plain_keys(scenario: &Scenario) -> Scenario {
    let mut out = scenario.clone();
    let mut names: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
    let checks = out.check.iter().any(|check| matches!(check, Expectation::Count { .. }));
    // Prefixes would no longer fit the keys.
    if checks || out.timeline.iter().any(|timed| matches!(timed.step, Step::Call { .. })) {
        return out;
    }
    let mut rename = |key: &mut Vec<u8>| {
        // The prefix of these keys tells the oracle that their versions have no order.
        if key.starts_with(crate::check::cells::PREFIX.as_bytes()) {
            return;
        }
        let next = format!("k{}", names.len() + 1).into_bytes();
        *key = names.entry(key.clone()).or_insert(next).clone();
    };
    for timed in &mut out.timeline {
        match &mut timed.step {
            Step::Put { key, .. }
            | Step::Delete { key, .. }
            | Step::Change { key, .. }
            | Step::Get { key, .. }
            | Step::Corrupt(_, Some(key)) => rename(key),
            Step::Expect(Expectation::Get { key, .. }) => rename(key),
            _ => {}
        }
    }
    for check in &mut out.check {
        if let Expectation::Get { key, .. } = check {
            rename(key);
        }
    }
    out
}

/// The scenario with values `v1`, `v2`, …, unless a check expects a certain value.
pub fn plain_values(scenario: &Scenario) -> Scenario {
    let mut out = scenario.clone();
    let asks = |expectation: &Expectation| matches!(expectation, Expectation::Get { .. });
    let is_asked = |step: &Step| matches!(step, Step::Expect(expectation) if asks(expectation));
    if out.check.iter().any(asks) || out.timeline.iter().any(|timed| is_asked(&timed.step)) {
        return out;
    }
    let mut number = 0;
    for timed in &mut out.timeline {
        if let Step::Put { value, .. } = &mut timed.step {
            number += 1;
            *value = format!("v{number}");
        }
    }
    out
}

/// The scenario with nodes `a`, `b`, … in their order.
pub fn plain_nodes(scenario: &Scenario) -> Scenario {
    let mut out = scenario.clone();
    let old: Vec<String> = scenario.all_nodes().cloned().collect();
    let names: BTreeMap<&str, String> =
        old.iter().zip('a'..='z').map(|(node, envelope)| (node.as_str(), envelope.to_string())).collect();
    let rename = |node: &mut String| {
        if let Some(name) = names.get(node.as_str()) {
            node.clone_from(name);
        }
    };
    out.nodes
        .iter_mut()
        .chain(&mut out.later)
        .chain(&mut out.config.small_disk)
        .chain(out.sites.names_mut())
        .for_each(rename);
    out.clocks.nodes.iter_mut().for_each(|(node, _)| rename(node));
    out.check.iter_mut().flat_map(Expectation::nodes_mut).for_each(rename);
    out.timeline.iter_mut().flat_map(|timed| timed.step.nodes_mut()).for_each(rename);
    out
}
