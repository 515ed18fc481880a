//! The parts of a scenario on which a written expectation rests.
//!
//! A standing check holds in every scenario, so any smaller one that fails it shows a bug. An expectation holds only in the
//! story for which it was written. Without one of its faults, the same answer may be right, and no run can show that. The
//! search therefore keeps these premises, and removes all other expectations.

use std::mem::discriminant;

use super::{lines, pieces};
use crate::check::Violation;
use crate::scenario::{CheckedNodes, Expectation, Scenario, SharedStep, Step, Timed};

/// The position of an expectation in its scenario.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExpectationPlace {
    Check(usize),
    /// A step `expect`, or one that ends with its answer.
    Step(usize),
}

/// The parts of a scenario that a smaller one must keep.
pub(super) struct Premises {
    scenario: Scenario,
    /// The key whose requests are kept; `None` for all requests.
    key: Option<Vec<u8>>,
}

impl Premises {
    pub fn of(scenario: &Scenario, violation: &Violation) -> Premises {
        // Keys compete for limited space.
        let is_shared = scenario.sets("cache_limits") || scenario.config.disk_size.is_some();
        let key = violation.key.as_ref().filter(|_| !is_shared && expectations(scenario).len() == 1);
        Premises { scenario: scenario.clone(), key: key.map(|key| key.as_bytes().to_vec()) }
    }

    /// Whether a candidate differs only in the requests about other keys, and in random faults.
    pub fn hold_in(&self, candidate: &Scenario) -> bool {
        let (old, new) = (lines::steps(&self.scenario), lines::steps(candidate));
        let mut needed = old.iter().filter(|timed| self.needs(&timed.step)).peekable();
        let has_only_those = new
            .iter()
            .filter(|timed| self.needs(&timed.step))
            .all(|timed| needed.next_if_eq(&timed).is_some() || is_message_fault(timed));
        has_only_those
            && needed.next().is_none()
            && keeps_or_ends_chance(&old, &new)
            && has_same_frame(&self.scenario, candidate)
    }

    /// Whether steps that name messages have replaced random faults.
    pub fn lack_messages_of(&self, candidate: &Scenario) -> bool {
        let count =
            |scenario: &Scenario| scenario.timeline.iter().filter(|timed| is_message_fault(timed)).count();
        count(candidate) > count(&self.scenario)
    }

    fn needs(&self, step: &Step) -> bool {
        match (pieces::key_of(step), &self.key) {
            (Some(key), Some(own)) => key == own,
            _ => {
                share_of(step).is_none()
                    && !matches!(step, Step::Shared(SharedStep::Wait) | Step::StopWorkload)
            }
        }
    }
}

fn is_message_fault(timed: &Timed) -> bool {
    matches!(timed.step, Step::Shared(SharedStep::Message(_)))
}

/// The share of messages that a random fault hits.
fn share_of(step: &Step) -> Option<f64> {
    match step {
        Step::SetLoss(share) | Step::SetDuplicate(share) | Step::Shared(SharedStep::Late(share)) => {
            Some(*share)
        }
        _ => None,
    }
}

/// A random fault may hit no message, so the expectation must also hold without it. A share of 100 % is not random.
fn keeps_or_ends_chance(old: &[Timed], new: &[Timed]) -> bool {
    [Step::SetLoss(0.0), Step::SetDuplicate(0.0), Step::Shared(SharedStep::Late(0.0))].iter().all(|kind| {
        let is_alike = |timed: &&Timed| {
            share_of(&timed.step).is_some() && discriminant(&timed.step) == discriminant(kind)
        };
        let [old, new] = [old, new].map(|steps| Vec::from_iter(steps.iter().filter(is_alike)));
        old == new || new.is_empty() && old.iter().all(|timed| share_of(&timed.step) < Some(1.0))
    })
}

/// Whether all but the steps and the random faults is equal, including the time at which the faults end.
fn has_same_frame(one: &Scenario, other: &Scenario) -> bool {
    let frame = |it: &Scenario| {
        let disks = crate::scenario::Disks { spikes: 0.0, ..it.disks.clone() };
        (it.end(), it.network.bandwidth, it.network.corrupt >= 1.0, disks)
    };
    frame(one) == frame(other)
        && (&one.nodes, &one.later, &one.check) == (&other.nodes, &other.later, &other.check)
        && (&one.config, &one.clocks, &one.sites) == (&other.config, &other.clocks, &other.sites)
}

/// All expectations of a scenario, the latest first.
pub(super) fn expectations(scenario: &Scenario) -> Vec<ExpectationPlace> {
    let expects = |step: &Step| match step {
        Step::Expect(_) => true,
        Step::Put { options, .. } | Step::Delete { options, .. } => options.expect.is_some(),
        Step::Call { call, .. } => call.expected.is_some(),
        _ => false,
    };
    let steps = (0..scenario.timeline.len()).rev().filter(|step| expects(&scenario.timeline[*step].step));
    (0..scenario.check.len()).map(ExpectationPlace::Check).chain(steps.map(ExpectationPlace::Step)).collect()
}

/// The scenario with at most one expectation. The requests of the other ones stay, because later writes may use their results.
pub(super) fn with_only(scenario: &Scenario, kept: Option<ExpectationPlace>) -> Scenario {
    let checks = scenario.check.iter().enumerate();
    let checks = checks.filter(|(check, _)| kept == Some(ExpectationPlace::Check(*check)));
    let mut timeline = Vec::new();
    for (place, Timed { at, step }) in scenario.timeline.iter().enumerate() {
        let is_kept = kept == Some(ExpectationPlace::Step(place));
        let steps = if is_kept { vec![step.clone()] } else { unjudged(scenario, step.clone()) };
        timeline.extend(steps.into_iter().map(|step| Timed { at: *at, step }));
    }
    let check = checks.map(|(_, check)| check.clone()).collect();
    let mut out = pieces::sensible(Scenario { timeline, check, ..scenario.clone() });
    if out.end() < scenario.end() {
        out.timeline.push(Timed { at: scenario.end(), step: Step::Shared(SharedStep::Wait) });
    }
    out
}

/// The requests of a step, without its expectation.
fn unjudged(scenario: &Scenario, mut step: Step) -> Vec<Step> {
    match &mut step {
        Step::Expect(Expectation::Get { place, key, .. }) => {
            let is_read = |node: &&String| {
                *place == CheckedNodes::Everywhere || *place == CheckedNodes::Node((*node).clone())
            };
            let get =
                |node: &String| Step::Get { node: node.clone(), key: key.clone(), asked: Default::default() };
            return scenario.all_nodes().filter(is_read).map(get).collect();
        }
        Step::Expect(_) => return Vec::new(),
        Step::Put { options, .. } | Step::Delete { options, .. } => options.expect = None,
        Step::Call { call, .. } => call.expected = None,
        _ => {}
    }
    vec![step]
}
