//! Searches for the smallest scenario that still fails with the same signature.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::time::Duration;

use crate::action::{FAULT, is_request, marked};
use crate::aim::Tactic;
use crate::aimed_runs::{AimedRun, drawn};
use crate::cluster::Violation;
use crate::density::Density;
use crate::parts::excerpts::{SHORT_STORY, shorten_further};
use crate::parts::explain::{Explainer, Lines, SearchEnd, Sent, explain, failing_probes};
use crate::parts::page::Delivery;
use crate::parts::search::{Attempts, Shrinker};
use crate::play::{HANG, Outcome, PlayOptions, play, play_with};
use crate::scenario::{Scenario, Step};
use crate::system::System;
use crate::trace::{EntryKind, kind_name};

const SECOND: Duration = Duration::from_secs(1);
/// Maximum number of runs of each stage of a search.
const RUNS_MAX: usize = 2_500;
/// Maximum number of events in the runs of each stage. It ends the search of a system with very long runs.
const EVENTS_MAX: u64 = 5_000_000;
/// The number of other seeds with which the result should fail.
const PROBES: u64 = 50;
/// Marks a request in [`Lines`], where its verb could be taken for a fault.
const REQUEST: &str = "request ";
/// Candidates with at most this many steps are played with several seeds, and lose pairs of steps.
const FEW_STEPS: usize = 20;
/// Such a candidate gets its own seed, and those from 1 to below this one.
const SEEDS_END: u64 = 4;
/// The same bound for a story that still depends on its seed. Few seeds then fail without a needless step.
const LUCKY_SEEDS_END: u64 = 16;
/// Maximum number of attempts to make a story hold.
const ROUNDS_MAX: usize = 4;

/// The smallest scenario that was found, the number of runs, and the end of the search. `tactic` is that of an aimed run.
pub(crate) fn shrink<S: System>(
    scenario: &Scenario,
    violation: &Violation,
    tactic: Option<&Tactic>,
) -> (Scenario, usize, SearchEnd) {
    let mut search = Search::<S>::new(scenario, violation);
    search.drop_notes();
    search.drop_tail();
    if let Some(tactic) = tactic {
        search.strike_earlier(tactic);
    }
    // In a long storm, removals hardly ever keep the failure.
    if search.best.timeline.len() <= 5 * SHORT_STORY {
        search.reduce();
    }
    shorten_further(&mut search, RUNS_MAX, Search::reduce);
    let mut end = search.steady();
    // The drift may have served only to let a random fault hit the right message.
    let even = Scenario { drift: 0.0, own_drifts: BTreeMap::new(), ..search.best.clone() };
    if even != search.best
        && end.failing == end.probes
        && (0..PROBES).chain([even.seed]).all(|seed| search.fails_with(&even, seed))
    {
        search.best = even;
    }
    search.show_restarts(&mut end);
    (search.best, search.attempts.runs(), end)
}

struct Search<'a, S> {
    best: Scenario,
    violation: &'a Violation,
    attempts: Attempts,
    seeds_end: u64,
    events: u64,
    has_hung: bool,
    /// The time from the last step to the failure: in the last run that failed, and in that of the best scenario.
    last_delay: Duration,
    delay: Duration,
    system: PhantomData<S>,
}

impl<S: System> Shrinker for Search<'_, S> {
    type Scenario = Scenario;

    fn length(scenario: &Scenario) -> usize {
        scenario.timeline.len()
    }

    fn without(scenario: &Scenario, is_dropped: impl Fn(usize) -> bool) -> Scenario {
        let kept = scenario.timeline.iter().enumerate().filter(|(index, _)| !is_dropped(*index));
        Scenario { timeline: kept.map(|(_, step)| step.clone()).collect(), ..scenario.clone() }
    }

    fn best(&self) -> &Scenario {
        &self.best
    }

    fn is_over(&self) -> bool {
        self.has_hung || self.events > EVENTS_MAX || self.attempts.is_over()
    }

    fn accepts(&mut self, mut candidate: Scenario) -> bool {
        if self.is_over() || candidate == self.best || !self.is_valid(&candidate) {
            return false;
        }
        let among = if candidate.timeline.len() <= FEW_STEPS { self.seeds_end } else { 1 };
        candidate.seed = 0;
        let text = candidate.yaml();
        while !self.has_hung
            && let Some(seed) = self.attempts.next_seed(&text, self.best.seed, among)
        {
            // A simpler story may fail much later than the best one, as with one very late message. So it gets its whole run.
            let outcome = play::<S>(&Scenario { seed, ..candidate.clone() }, false);
            if self.is_the_failure(&outcome, candidate.end()) {
                self.adopt(candidate, seed);
                return true;
            }
        }
        false
    }
}

impl<S: System> Explainer for Search<'_, S> {
    fn attempts(&mut self) -> &mut Attempts {
        &mut self.attempts
    }

    fn seed(&self) -> u64 {
        self.best.seed
    }

    fn lines(&self) -> Lines {
        let line = |line: &str| match is_request(line, S::VERBS) {
            true => format!("{REQUEST}{line}"),
            false => line.trim_start_matches(FAULT).trim_start().to_owned(),
        };
        Lines {
            nodes: self.best.nodes.clone(),
            steps: self.best.timeline.iter().map(|step| (step.at, line(&step.line))).collect(),
        }
    }

    fn with_lines(&self, lines: &Lines) -> Option<Scenario> {
        let line =
            |line: &str| line.strip_prefix(REQUEST).map_or_else(|| marked(line, S::VERBS), str::to_owned);
        let timeline = lines.steps.iter().map(|(at, text)| Step { at: *at, line: line(text) }).collect();
        Some(Scenario { timeline, ..self.best.clone() }).filter(|candidate| self.is_valid(candidate))
    }

    fn sent(&mut self) -> Vec<Sent> {
        let entries = play::<S>(&self.best, true).trace.entries.into_iter();
        let sent = entries.filter_map(|entry| {
            let EntryKind::Message { to, arrives, delivery, .. } = entry.kind else { return None };
            let (kind, is_cut) = (kind_name(&entry.text).to_owned(), delivery == Delivery::Cut);
            Some(Sent { at: entry.at, from: entry.node?, to, kind, is_cut, arrives })
        });
        sent.collect()
    }

    fn fails_with(&mut self, candidate: &Scenario, seed: u64) -> bool {
        if self.has_hung {
            return false;
        }
        let outcome = play_with::<S>(&Scenario { seed, ..candidate.clone() }, self.options(candidate.end()));
        self.is_the_failure(&outcome, candidate.end())
    }

    fn adopt(&mut self, candidate: Scenario, seed: u64) {
        self.best = Scenario { seed, ..candidate };
        self.delay = self.last_delay;
    }
}

impl<'a, S: System> Search<'a, S> {
    fn new(scenario: &Scenario, violation: &'a Violation) -> Self {
        Search {
            best: scenario.clone(),
            violation,
            attempts: Attempts::of(RUNS_MAX),
            seeds_end: SEEDS_END,
            events: 0,
            has_hung: false,
            last_delay: S::SETTLE_TIME,
            delay: S::SETTLE_TIME,
            system: PhantomData,
        }
    }

    /// A probe ends early if the failure is long overdue. Most of its events would otherwise be those of a settled cluster.
    fn options(&self, last_step: Duration) -> PlayOptions {
        let until = (last_step + SECOND + S::RUN_TIME / 10).saturating_add(self.delay.saturating_mul(2));
        PlayOptions { until: Some(until), ..PlayOptions::default() }
    }

    fn is_the_failure(&mut self, outcome: &Outcome, last_step: Duration) -> bool {
        self.has_hung = outcome.code() == Some(HANG);
        self.events += outcome.trace.events;
        let has_failed =
            outcome.violation.as_ref().is_some_and(|found| found.signature() == self.violation.signature());
        if has_failed {
            self.last_delay = outcome.trace.activity.at.saturating_sub(last_step);
        }
        has_failed
    }

    /// Lets the same tactic loose on other seeds, for less time than it has needed so far.
    fn strike_earlier(&mut self, tactic: &Tactic) {
        self.attempts.renew(RUNS_MAX / 2);
        for seed in 0.. {
            // Notes of `draw` belong to one seed.
            if self.is_over() || self.best.drawn.is_some() || self.best.timeline.len() <= SHORT_STORY {
                break;
            }
            let Ok(start) = drawn::<S>(seed, Density::Aimed) else { break };
            let end = self.best.end() * [1, 2, 3][seed as usize % 3] / 4;
            let run = AimedRun::play::<S>(Scenario { drawn: None, ..start }, tactic, end, self.options(end));
            self.attempts.count_probe();
            if self.is_the_failure(&run.outcome, end) {
                self.adopt(run.scenario, seed);
                self.drop_tail();
            }
        }
        self.events = 0;
    }

    /// Removes and simplifies steps.
    fn reduce(&mut self) {
        self.attempts.renew(RUNS_MAX);
        self.events = 0;
        self.exhaust(&[
            Search::drop_drift,
            Search::drop_verbs,
            Search::sift_steps,
            Search::drop_nodes,
            Search::drop_steps,
            Search::drop_pairs,
            Search::simplify_crashes,
            Search::shorten_gaps,
            Search::simplify_operands,
        ]);
        self.events = 0;
    }

    /// Checks that rely on the notes of `draw` would fail merely because a drawn request is missing.
    fn is_valid(&self, candidate: &Scenario) -> bool {
        let is_asked = |step: &&Step| is_request(&step.line, S::VERBS);
        let [ours, theirs] = [candidate, &self.best].map(|it| it.timeline.iter().filter(is_asked));
        (candidate.drawn.is_none() || ours.eq(theirs))
            && candidate.timeline.iter().all(|step| candidate.check::<S>(&step.line).is_ok())
    }

    /// Does without the notes of `draw` if they change nothing: in the run, in the run without faults, and in an empty one.
    fn drop_notes(&mut self) {
        let calm = Self::without(&self.best, |step| !is_request(&self.best.timeline[step].line, S::VERBS));
        let is_same = |with: &Scenario| {
            let [with, without] =
                [with, &Scenario { drawn: None, ..with.clone() }].map(|it| play::<S>(it, false));
            with.equals(&without) && with.violation == without.violation
        };
        if self.best.drawn.is_some()
            && [&self.best, &calm, &Self::without(&calm, |_| true)].into_iter().all(is_same)
        {
            self.best.drawn = None;
        }
    }

    /// Varies the story until it fails with all other seeds, and keeps the best one.
    fn steady(&mut self) -> SearchEnd {
        let mut best: Option<(Scenario, SearchEnd)> = None;
        for round in 1..=ROUNDS_MAX {
            self.reach_failure();
            let end = explain(self, RUNS_MAX, PROBES);
            if best.as_ref().is_none_or(|(_, best)| end.failing > best.failing) {
                best = Some((self.best.clone(), end));
            }
            if end.failing == end.probes || self.has_hung || round == ROUNDS_MAX {
                break;
            }
            self.events = 0;
            self.attempts.renew(RUNS_MAX);
            if round % 2 == 1 {
                // Some steps may only have served to shift the timing of one seed.
                self.seeds_end = LUCKY_SEEDS_END;
                self.exhaust(&[Search::drop_steps]);
            }
            if round == 2 || end.failing < end.probes / 2 {
                // The failure may depend on the random numbers of the actors and clients themselves.
                self.best.node_seed.get_or_insert(self.best.seed);
            }
        }
        let end;
        (self.best, end) = best.expect("there was a first round");
        end
    }

    /// Lets the faults last until the failure, so that further steps can name its messages.
    fn reach_failure(&mut self) {
        if self.has_hung {
            return;
        }
        let (at, last) = (play::<S>(&self.best, false).trace.activity.at, self.best.end());
        if (last + SECOND..last + SECOND + S::SETTLE_TIME).contains(&at) {
            self.show_restarts(&mut SearchEnd { probes: 0, failing: 0, gave_up: false });
            let mut longer = self.best.clone();
            longer.timeline.push(Step {
                at: longer.end().max(Duration::from_secs(at.as_secs() + 1)),
                line: marked("wait", S::VERBS),
            });
            if self.fails_with(&longer, longer.seed) {
                self.best = longer;
            }
        }
    }

    /// Writes down the restarts at the end of the faults, if the failure comes after them.
    fn show_restarts(&mut self, end: &mut SearchEnd) {
        let revived = if self.has_hung { Vec::new() } else { play::<S>(&self.best, false).trace.revived };
        let (last, mut shown) = (self.best.end(), Vec::new());
        let restarts = revived.iter().map(|node| format!("restart {}", self.best.nodes[*node]));
        let restarts = Vec::from_iter(restarts);
        // Further steps let the other faults last longer.
        for (wait, heals) in
            [(1000, false), (1000, true), (10, false)].into_iter().filter(|_| !restarts.is_empty())
        {
            let (at, mut candidate) = (last + Duration::from_millis(wait), self.best.clone());
            let lines = heals.then_some("heal").into_iter().chain(restarts.iter().map(String::as_str));
            candidate.timeline.extend(lines.map(|line| Step { at, line: marked(line, S::VERBS) }));
            if self.fails_with(&candidate, candidate.seed) {
                let failing = failing_probes(self, &candidate, end.probes);
                shown.push((failing, candidate));
                if failing >= end.failing {
                    break;
                }
            }
        }
        if let Some(best) = shown.into_iter().rev().max_by_key(|(failing, _)| *failing) {
            (end.failing, self.best) = best;
        }
    }

    fn drop_drift(&mut self) {
        self.accepts(Scenario { drift: 0.0, own_drifts: BTreeMap::new(), ..self.best.clone() });
    }

    /// Removes all steps with the same verb at once.
    fn drop_verbs(&mut self) {
        let verb = |line: &str| line.split(' ').next().unwrap_or_default().to_owned();
        let verbs: BTreeSet<String> = self.best.timeline.iter().map(|step| verb(&step.line)).collect();
        for dropped in verbs {
            self.accepts(Self::without(&self.best, |step| verb(&self.best.timeline[step].line) == dropped));
        }
    }

    fn sift_steps(&mut self) {
        self.sift([((0..self.best.timeline.len()).rev().map(|step| vec![step]).collect(), 4.0)]);
    }

    /// Removes nodes, down to the smallest cluster of random runs. Their steps go to another node, or are removed.
    fn drop_nodes(&mut self) {
        for node in self.best.nodes.clone().iter().rev() {
            let heirs: Vec<String> = self.best.nodes.iter().filter(|other| *other != node).cloned().collect();
            let is_needed =
                !self.best.later.contains(node) && self.best.first_nodes().len() <= *S::NODES.start();
            if is_needed || S::NAMES.contains(&node.as_str()) {
                continue;
            }
            let candidate = |best: &Scenario, heir: &str| {
                let mut candidate = Scenario { nodes: heirs.clone(), ..best.clone() };
                candidate.later.retain(|other| other != node);
                candidate.own_drifts.remove(node);
                for step in &mut candidate.timeline {
                    let heir = if step.line.starts_with("partition ") { "" } else { heir };
                    let words = step.line.split(' ').map(|word| if word == node { heir } else { word });
                    step.line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
                }
                Self::without(&candidate, |step| {
                    candidate.check::<S>(&candidate.timeline[step].line).is_err()
                })
            };
            let _ = [""]
                .into_iter()
                .chain(heirs.iter().map(String::as_str))
                .any(|heir| self.accepts(candidate(&self.best, heir)));
        }
    }

    /// Removes pairs of steps, such as a fault with its end.
    fn drop_pairs(&mut self) {
        let count = Some(self.best.timeline.len()).filter(|count| *count <= FEW_STEPS).unwrap_or(0);
        for pair in (0..count).rev().flat_map(|last| (0..last).map(move |first| [first, last])) {
            self.accepts(Self::without(&self.best, |step| pair.contains(&step)));
        }
    }

    /// Replaces a crash at a certain moment by a plain one, or moves it to an earlier sync.
    fn simplify_crashes(&mut self) {
        for index in (0..self.best.timeline.len()).rev() {
            let lines = self.lines().plainer_crashes(index);
            let candidates: Vec<_> = lines.iter().filter_map(|lines| self.with_lines(lines)).collect();
            self.accepts_any(candidates);
        }
    }

    /// Moves each step, with all later ones, to an earlier and rounder time.
    fn shorten_gaps(&mut self) {
        for index in 0..self.best.timeline.len() {
            let at = self.best.timeline[index].at;
            let before = index.checked_sub(1).map_or(Duration::ZERO, |before| self.best.timeline[before].at);
            let gap = at - before;
            let rounded = |millis: u128| Duration::from_millis((gap.as_millis() / millis * millis) as u64);
            let gaps = [
                Duration::from_secs(1),
                Duration::from_secs(gap.as_secs() / 2),
                rounded(1000),
                rounded(100),
                rounded(10),
            ];
            let _ = gaps.into_iter().filter(|new| !new.is_zero() && *new < gap).any(|new| {
                let mut candidate = self.best.clone();
                candidate.timeline[index..].iter_mut().for_each(|step| step.at -= gap - new);
                self.accepts(candidate)
            });
        }
    }

    /// Leaves out a last operand, and makes whole numbers smaller.
    ///
    /// A number in a request never becomes that of another request. They may be ids, and equal ids fail a correct system.
    fn simplify_operands(&mut self) {
        for index in 0..self.best.timeline.len() {
            let line = self.best.timeline[index].line.clone();
            let words: Vec<&str> = line.split(' ').collect();
            let mut lines = vec![words[..words.len() - 1].join(" ")];
            // The last step may be needed only because the faults end after it.
            lines.extend((index + 1 == self.best.timeline.len()).then(|| marked("wait", S::VERBS)));
            let others = self.best.timeline.iter().enumerate().filter(|(other, step)| {
                *other != index && is_request(&line, S::VERBS) && is_request(&step.line, S::VERBS)
            });
            let taken: BTreeSet<u64> =
                others.flat_map(|(_, step)| step.line.split(' ').flat_map(str::parse)).collect();
            for (place, word) in words.iter().enumerate() {
                let Ok(number) = word.parse::<u64>() else { continue };
                let mut free = (1..number).filter(|smaller| !taken.contains(smaller));
                let half = Some(number / 2).filter(|half| *half > 0 && !taken.contains(half));
                for smaller in [free.next(), free.next(), half].into_iter().flatten() {
                    lines.push(
                        [&words[..place], &[&smaller.to_string()], &words[place + 1..]].concat().join(" "),
                    );
                }
            }
            let _ = lines.into_iter().any(|line| {
                let mut candidate = self.best.clone();
                candidate.timeline[index].line = line;
                self.accepts(candidate)
            });
        }
    }
}
