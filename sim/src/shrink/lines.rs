//! A scenario and the messages of its run, as the search that names messages sees them.

use std::collections::BTreeSet;
use std::sync::mpsc::Sender;
use std::time::Duration;

use reknit_actor_sim::parts::explain::{Lines, Sent};

use super::pieces;
use crate::scenario::lexer::{LineReader, words};
use crate::scenario::sites::shapes_network;
use crate::scenario::verbs::read_step;
use crate::scenario::{NetworkModel, Scenario, SharedStep, Step, Timed};
use crate::trace::{TraceDetail, TraceEvent, TraceObserver};

/// The timeline, after steps that stand for the random faults in the field `network`.
pub(super) fn steps(scenario: &Scenario) -> Vec<Timed> {
    let steps = |network: &NetworkModel| {
        [
            Step::SetLoss(network.loss),
            Step::SetDuplicate(network.duplicate),
            Step::Shared(SharedStep::Late(network.tail)),
            Step::SetDelay(network.delay.clone()),
        ]
    };
    let calm = steps(&NetworkModel::default());
    let first = steps(&scenario.network)
        .into_iter()
        .filter(|step| !calm.contains(step))
        .map(|step| Timed { at: Duration::ZERO, step });
    first.chain(scenario.timeline.iter().cloned()).collect()
}

/// The same steps as text.
pub(super) fn lines(scenario: &Scenario) -> Lines {
    let steps = steps(scenario).into_iter().map(|timed| (timed.at, timed.step.to_string()));
    Lines { nodes: scenario.all_nodes().cloned().collect(), steps: steps.collect() }
}

/// The reverse of [`lines`]. `None` if a step is invalid or impossible.
pub(super) fn with_lines(scenario: &Scenario, lines: &Lines) -> Option<Scenario> {
    with_any_lines(scenario, lines).filter(|new| pieces::sensible(new.clone()) == *new)
}

/// The same, also with impossible steps.
pub(super) fn with_any_lines(scenario: &Scenario, lines: &Lines) -> Option<Scenario> {
    let mut timeline = Vec::new();
    for (at, line) in &lines.steps {
        let steps = read_step(*at, &mut LineReader::new(&words(line).ok()?, &lines.nodes)).ok()?;
        timeline.extend(steps.into_iter().map(|step| Timed { at: *at, step }));
    }
    if scenario.sites.are_used() && timeline.iter().any(|timed| shapes_network(&timed.step)) {
        return None;
    }
    let NetworkModel { corrupt, bandwidth, burst, .. } = scenario.network;
    let burst = if timeline.iter().any(|timed| matches!(timed.step, Step::SetLoss(_))) { burst } else { 1 };
    let network = NetworkModel { corrupt, bandwidth, burst, ..NetworkModel::default() };
    Some(Scenario { timeline, network, ..scenario.clone() })
}

/// Passes on the messages of a run.
pub(super) struct MessageLog {
    pub sent: Sender<Sent>,
    pub cuts: BTreeSet<(usize, usize)>,
}

impl TraceObserver for MessageLog {
    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        if let (TraceEvent::Send { to, kind, arrives, .. }, Some(from)) = (*event, node) {
            let arrives = [arrives.0, arrives.1].map(|nanos| nanos.map(Duration::from_nanos));
            let sent = Sent {
                at,
                from,
                to,
                kind: kind.to_owned(),
                is_cut: self.cuts.contains(&(from, to)),
                arrives,
            };
            self.sent.send(sent).expect("the search waits for the run");
        }
    }

    fn wants_details(&self) -> bool {
        true
    }

    fn on_detail(&mut self, _: Duration, _: Option<usize>, detail: &TraceDetail<'_>) {
        if let TraceDetail::CutLinks(cuts) = detail {
            self.cuts.clone_from(cuts);
        }
    }
}
