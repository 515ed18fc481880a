//! Makes a scenario explicit: draws all `any of` ranges and turns the background load into steps.

use std::ops::RangeInclusive;
use std::time::Duration;

use rand::RngExt;
use rand::distr::uniform::SampleUniform;
use reknit::internals::model::Ack;

use super::draws::Draws;
use crate::random::stream;
use crate::scenario::{Draw, Scenario, Step, Timed, Workload, WriteOptions};

/// Returns the explicit form of a scenario for this seed. Only ranges from which each message or persist draws its
/// own value remain.
///
/// The background load ends at `stop workload` or with the timeline. Its keys are `w/1`, `w/2`, …, and each written
/// value is unique.
pub fn materialise(scenario: &Scenario, seed: u64) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.seed = Some(seed);
    settle(seed, "network/delay", &mut scenario.network.delay, micros_of, Duration::from_micros);
    settle(seed, "disks/persist", &mut scenario.disks.persist, micros_of, Duration::from_micros);
    settle_clocks(seed, &mut scenario);
    for (index, timed) in scenario.timeline.iter_mut().enumerate() {
        if let Step::SetDelay(delay) = &mut timed.step {
            settle(seed, &format!("step/{index}/delay"), delay, micros_of, Duration::from_micros);
        }
    }
    if let Some(load) = scenario.workload.take() {
        let stop = scenario.timeline.iter().find(|timed| timed.step == Step::StopWorkload);
        let end = stop.map_or(scenario.end(), |timed| timed.at);
        let clients =
            (1..=load.clients).flat_map(|client| client_steps(seed, client, &load, &scenario.nodes, end));
        let steps: Vec<Timed> = clients.collect();
        // The sort is stable, so the steps of the timeline precede the load at the same time.
        scenario.timeline.extend(steps);
        scenario.timeline.sort_by_key(|timed| timed.at);
    }
    scenario
}

fn micros_of(duration: &Duration) -> u64 {
    u64::try_from(duration.as_micros()).expect("delays are shorter than centuries")
}

fn settle<T: Clone + PartialOrd, N: SampleUniform + PartialOrd>(
    seed: u64,
    name: &str,
    draw: &mut Draw<T>,
    number_of: impl Fn(&T) -> N,
    of_number: impl Fn(N) -> T,
) {
    let Draw::Once(range) = draw else { return };
    let numbers: RangeInclusive<N> = number_of(range.start())..=number_of(range.end());
    let drawn = of_number(stream(seed, &format!("plan/once/{name}")).random_range(numbers));
    // Rounding to microseconds may end below the start of the range.
    let drawn = if drawn < *range.start() { range.start().clone() } else { drawn };
    *draw = Draw::Each(drawn.clone()..=drawn);
}

/// Draws a skew for each node if the range applies to all clocks.
fn settle_clocks(seed: u64, scenario: &mut Scenario) {
    let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
    let clocks = &mut scenario.clocks;
    if matches!(clocks.all.skew, Draw::Once(_)) {
        for node in nodes {
            if !clocks.nodes.iter().any(|(named, _)| *named == node) {
                clocks.nodes.push((node, clocks.all.clone()));
            }
        }
        clocks.all.skew = Draw::Each(0..=0);
    }
    for (node, model) in &mut clocks.nodes {
        settle(seed, &format!("clock/{node}"), &mut model.skew, |skew| *skew, |skew| skew);
    }
}

fn client_steps(seed: u64, client: u32, load: &Workload, nodes: &[String], end: Duration) -> Vec<Timed> {
    let mut steps = Vec::new();
    if load.rate <= 0.0 {
        return steps;
    }
    let mut rng = Draws::of(seed, &format!("workload/client/{client}"));
    let mean = Duration::from_secs_f64(f64::from(load.clients) / load.rate);
    let mut at = rng.exponential(mean);
    let mut number = 0;
    while at < end {
        number += 1;
        let node = rng.pick(nodes).clone();
        let key = format!("w/{}", rng.number(1, load.keys.into())).into_bytes();
        let options = WriteOptions::default();
        let mix = &load.mix;
        let step = match rng.weighted(&[(mix.put.into(), 0), (mix.get.into(), 1), (mix.delete.into(), 2)]) {
            0 => Step::Put { node, key, value: format!("client{client}.{number}"), options },
            1 => Step::Get { node, key, asked: Ack::Local },
            _ => Step::Delete { node, key, options },
        };
        steps.push(Timed { at, step });
        // The minimum guarantees that the loop ends.
        at += rng.exponential(mean).max(Duration::from_micros(100));
    }
    steps
}

#[cfg(test)]
#[path = "materialise_tests.rs"]
mod tests;
