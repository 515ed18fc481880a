//! Shrinks a failing run: searches for the smallest scenario that still fails in the same way.
//!
//! The search starts from the explicit scenario of the run. First it removes the steps at the end of the timeline,
//! then network and disk problems, whole kinds of faults and nodes. Then it sifts out faults and requests. A fault is
//! removed together with its end. It simplifies values and times. If the story is still long, it plays its end alone with other
//! seeds, and begins again. Finally it names the messages that the failure needs.
//!
//! A candidate must fail first for the same [`cause`]. Any other failure is a different bug. If the failure is that of a
//! written expectation, the candidate must also keep its [`premises`].
//!
//! The search is bounded by runs, so the same seed shrinks to the same scenario.

mod cause;
mod pieces;
mod lines;
mod premises;
mod simpler;

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use reknit_actor_sim::parts::excerpts::shorten_further;
use reknit_actor_sim::parts::explain::{Explainer, Lines, SearchEnd, Sent, explain};
use reknit_actor_sim::parts::search::{Attempts, Shrinker};

use crate::check::Violation;
use crate::check::promises::EXPECT;
use crate::outcome::just;
use crate::run::{self, RunError, RunOptions, WorldKind};
use crate::scenario::mistakes::check_fields;
use crate::scenario::write::to_yaml;
use crate::scenario::{LastPhase, Scenario, Step};
use cause::{FailureCause, RequestLog};
use pieces::Kind;
use premises::{ExpectationPlace, Premises};

pub use pieces::Size;

/// The name of the shrunk scenario in the folder of the failed run.
const FILE: &str = "shrunk.yaml";
/// The time for each search of the mutation test, which has many.
pub const TIME_MAX: Duration = Duration::from_secs(10);
/// Maximum number of runs that remove and simplify steps. Naming messages gets half as many again.
const RUNS_MAX: usize = 2_000;
/// The same for a failure that only the full world has.
const FULL_RUNS_MAX: usize = 200;
/// The number of other seeds with which the result should fail.
const PROBES: u64 = 30;
/// Candidates with at most this many steps are played with several seeds. Their failures depend mostly on timing, and
/// their runs are short.
const FEW_STEPS: usize = 60;
/// The number of seeds for such a candidate.
const SEEDS_MAX: u64 = 6;
/// A candidate must fail at most this much later after its last step than the best scenario does.
const DELAY_MAX: Duration = Duration::from_secs(15);
/// Maximum number of steps on the terminal.
const STEPS_SHOWN_MAX: usize = 30;

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smallest scenario, with its seed.
    pub scenario: Scenario,
    /// The world in which it fails. The fast world, if possible.
    pub world: WorldKind,
    /// The failure.
    pub violation: Violation,
    /// The sizes before and after.
    pub sizes: (Size, Size),
    /// The number of runs that were played.
    pub runs: u64,
    /// The duration of the search.
    pub wall: Duration,
    /// The reason why the scenario may also fail without a bug. It is then not offered as a regression.
    pub doubt: Option<&'static str>,
}

/// Like [`shrink_until`], but also ends after `time_max`. The result may then differ from call to call.
///
/// # Errors
/// A run could not be played.
pub fn shrink(
    scenario: &Scenario,
    seed: u64,
    world: WorldKind,
    signature: &str,
    time_max: Duration,
) -> Result<Option<Shrunk>, RunError> {
    let (stop, (done, is_done)) = (&Arc::new(AtomicBool::new(false)), mpsc::channel::<()>());
    std::thread::scope(|scope| {
        scope.spawn(move || stop.store(is_done.recv_timeout(time_max).is_err(), Ordering::Relaxed));
        let _done = done;
        Ok(shrink_until(scenario, seed, world, signature, stop)?.map(|(shrunk, _)| shrunk))
    })
}

/// The signature of a run that ends at its first violation, as each run of the shrinker does. A whole run may name another one
/// first, because the judge reads its answers only at the end.
///
/// # Errors
/// The run could not be played.
pub fn first_signature(scenario: &Scenario, seed: u64, world: WorldKind) -> Result<Option<String>, RunError> {
    let seeded = Scenario { seed: Some(seed), ..scenario.clone() };
    Ok(play(&seeded, world, RunOptions::default())?.map(|(violation, _)| violation.signature()))
}

/// Shrinks a run that failed with `signature`, unless `stop` is set earlier. Returns `None` if the failure does not repeat.
///
/// # Errors
/// A run could not be played.
pub fn shrink_until(
    scenario: &Scenario,
    seed: u64,
    world: WorldKind,
    signature: &str,
    stop: &Arc<AtomicBool>,
) -> Result<Option<(Shrunk, SearchEnd)>, RunError> {
    let began = run::wall_clock();
    let mut start = scenario.clone();
    start.seed = Some(seed);
    // The fast world is about 100 times faster.
    let worlds: &[WorldKind] =
        if world == WorldKind::Full { &[WorldKind::Fast, WorldKind::Full] } else { &[WorldKind::Fast] };
    for (&world, runs) in worlds.iter().zip(1..) {
        let failure = play(&start, world, RunOptions::default())?;
        let Some((violation, cause)) = failure.filter(|(first, _)| first.signature() == signature) else {
            continue;
        };
        let runs_max = if world == WorldKind::Fast { RUNS_MAX } else { FULL_RUNS_MAX };
        let mut hunt = Hunt {
            cause,
            world,
            best: start.clone(),
            violation,
            attempts: Attempts::of(runs_max),
            stop: stop.clone(),
            failure: None,
            premises: None,
        };
        if hunt.violation.code == EXPECT {
            hunt.fix_premises();
        }
        hunt.exhaust(&PASSES);
        // An expectation rests on its whole story, and the full world is too slow for many seeds.
        if hunt.premises.is_none() && world == WorldKind::Fast {
            shorten_further(&mut hunt, runs_max / 2, |hunt| hunt.exhaust(&PASSES));
        }
        // A regression has all phases, like any written scenario.
        hunt.accepts(Scenario { last_phase: LastPhase::Return, ..hunt.best.clone() });
        let end = explain(&mut hunt, runs_max / 2, PROBES);
        let doubt = hunt.doubt();
        if let Some(error) = hunt.failure {
            return Err(error);
        }
        let after = Size::of(&hunt.best);
        let shrunk = Shrunk {
            scenario: titled(hunt.best, scenario, seed, &hunt.violation),
            world,
            violation: hunt.violation,
            sizes: (Size::of(scenario), after),
            runs: runs + hunt.attempts.runs() as u64,
            wall: began.elapsed(),
            doubt,
        };
        return Ok(Some((shrunk, end)));
    }
    Ok(None)
}

impl Shrunk {
    /// Writes the scenario to the folder of the failed run. Returns a summary for the terminal: sizes, steps, failure,
    /// and the commands that replay and keep the scenario.
    ///
    /// # Errors
    /// The file could not be written.
    pub fn leave(&self, folder: &Path) -> Result<String, RunError> {
        std::fs::create_dir_all(folder)
            .map_err(|error| RunError::Files { path: folder.to_owned(), error })?;
        let path = folder.join(FILE);
        run::write(&path, to_yaml(&self.scenario).as_bytes())?;
        let (before, after) = self.sizes;
        let Shrunk { scenario, world, violation, runs, wall, .. } = self;
        let (path, wall) = (path.display(), wall.as_secs_f64());
        let mut lines = vec![format!("small   {before}  ->  {after}; {runs} runs in {wall:.1} s")];
        let steps = scenario.timeline.iter().take(STEPS_SHOWN_MAX).map(ToString::to_string);
        let more = scenario.timeline.len().checked_sub(STEPS_SHOWN_MAX + 1).map(|_| "…".to_owned());
        let shown = unusual_settings(scenario).into_iter().chain(steps).chain(more);
        lines.extend(shown.map(|line| format!("        {}", console::truncate_str(&line, 150, "…"))));
        lines.push(format!("        {violation}"));
        lines.push(format!("replay  {} scenario={path} world={world}", just()));
        lines.push(match self.doubt {
            Some(doubt) => format!("note    this may be no regression: {doubt}"),
            None => format!("keep    cp {path} scenarios/regressions/{}.yaml", scenario.name),
        });
        if self.doubt.is_none() && violation.code == EXPECT {
            lines.push(
                "        if the expectation is right; the faults and writes on which it rests are unchanged"
                    .to_owned(),
            );
        }
        Ok(lines.join("\n"))
    }
}

/// The lines of a scenario's settings that differ from those of a cluster without problems.
fn unusual_settings(scenario: &Scenario) -> Vec<String> {
    let bare = Scenario {
        about: String::new(),
        seed: None,
        timeline: Vec::new(),
        check: Vec::new(),
        ..scenario.clone()
    };
    let quiet = to_yaml(&Scenario::quiet(&scenario.name, scenario.nodes.clone()));
    let is_unusual = |line: &&str| !line.ends_with(':') && !quiet.lines().any(|usual| usual == *line);
    to_yaml(&bare).lines().filter(is_unusual).map(|line| line.trim().to_owned()).collect()
}

/// Plays a scenario with its own seed. Returns its first failure.
fn play(
    scenario: &Scenario,
    world: WorldKind,
    options: RunOptions,
) -> Result<Option<(Violation, FailureCause)>, RunError> {
    let requests = RequestLog::default();
    let options =
        RunOptions { stops_at_violation: true, observer: Some(Box::new(requests.clone())), ..options };
    let outcome = run::run(scenario, scenario.seed.expect("the search began with one"), world, options)?;
    Ok(outcome
        .violations
        .first()
        .map(|violation| (violation.clone(), FailureCause::of(violation, &requests))))
}

/// Gives the scenario a name and a description.
fn titled(mut scenario: Scenario, from: &Scenario, seed: u64, violation: &Violation) -> Scenario {
    let words = format!("{}_{}", violation.signature().to_lowercase().replace(['/', '-'], "_"), seed);
    scenario.name = words;
    let text: String =
        violation.text.chars().map(|c| if (' '..='~').contains(&c) { c } else { '?' }).collect();
    let words: Vec<&str> = text.split_whitespace().collect();
    scenario.about = format!(
        "Shrunk from seed {seed} of {}. Check {} failed: {}.",
        from.name,
        violation.code,
        words.join(" ")
    );
    scenario
}

/// The state of one search.
struct Hunt {
    cause: FailureCause,
    world: WorldKind,
    /// The smallest scenario so far that fails for this cause.
    best: Scenario,
    /// The failure of `best`.
    violation: Violation,
    attempts: Attempts,
    /// Ends the search, and stops the current run.
    stop: Arc<AtomicBool>,
    failure: Option<RunError>,
    /// Set if the failure is that of a written expectation.
    premises: Option<Premises>,
}

/// The passes of the search, in their order.
const PASSES: [fn(&mut Hunt); 9] = [
    Hunt::drop_expectations,
    Hunt::truncate,
    Hunt::calm_surroundings,
    Hunt::drop_kinds,
    Hunt::drop_nodes,
    Hunt::sift_pieces,
    Hunt::drop_steps,
    Hunt::drop_checks,
    Hunt::simplify,
];

impl Shrinker for Hunt {
    type Scenario = Scenario;

    fn length(scenario: &Scenario) -> usize {
        scenario.timeline.len()
    }

    fn without(scenario: &Scenario, is_dropped: impl Fn(usize) -> bool) -> Scenario {
        pieces::keeping(scenario, |step, _| !is_dropped(step))
    }

    fn best(&self) -> &Scenario {
        &self.best
    }

    fn is_over(&self) -> bool {
        self.failure.is_some() || self.stop.load(Ordering::Relaxed) || self.attempts.is_over()
    }

    fn accepts(&mut self, candidate: Scenario) -> bool {
        let seeds = if candidate.timeline.len() <= FEW_STEPS { SEEDS_MAX } else { 1 };
        self.tries(candidate, seeds, seeds)
    }

    /// One run, with a new seed each time.
    fn accepts_sifted(&mut self, candidate: Scenario) -> bool {
        self.tries(Scenario { seed: self.best.seed, ..candidate }, 1, u64::MAX)
    }
}

impl Explainer for Hunt {
    fn attempts(&mut self) -> &mut Attempts {
        &mut self.attempts
    }

    fn seed(&self) -> u64 {
        self.best.seed.expect("the search began with one")
    }

    fn lines(&self) -> Lines {
        lines::lines(&self.best)
    }

    fn with_lines(&self, lines: &Lines) -> Option<Scenario> {
        lines::with_lines(&self.best, lines).filter(|candidate| self.keeps_premises(candidate))
    }

    fn with_possible_lines(&self, lines: &Lines) -> Option<Scenario> {
        let candidate = pieces::sensible(lines::with_any_lines(&self.best, lines)?);
        check_fields(&candidate).is_ok().then_some(candidate)
    }

    fn sent(&mut self) -> Vec<Sent> {
        let (sent, messages) = mpsc::channel();
        let observer = Box::new(lines::MessageLog { sent, cuts: Default::default() });
        let options = RunOptions {
            until: Some(self.best.end()),
            observer: Some(observer),
            stops_at_violation: true,
            ..RunOptions::default()
        };
        if let Err(error) = run::run(&self.best, self.seed(), self.world, options) {
            self.failure = Some(error);
        }
        messages.try_iter().collect()
    }

    fn fails_with(&mut self, candidate: &Scenario, seed: u64) -> bool {
        self.violation_of(&Scenario { seed: Some(seed), ..candidate.clone() }).is_some()
    }

    fn adopt(&mut self, candidate: Scenario, seed: u64) {
        self.best = Scenario { seed: Some(seed), ..candidate };
        match play(&self.best, self.world, RunOptions::default()) {
            Ok(failure) => {
                self.violation = failure.map_or(self.violation.clone(), |(violation, _)| violation)
            }
            Err(error) => self.failure = Some(error),
        }
    }
}

impl Hunt {
    /// Like [`Hunt::accepts`], with at most `count` of the first `among` seeds that the candidate has not had yet.
    fn tries(&mut self, candidate: Scenario, count: u64, among: u64) -> bool {
        let mut candidate = pieces::sensible(candidate);
        let is_other = !self.keeps_premises(&candidate);
        let is_valid = !candidate.nodes.is_empty() && check_fields(&candidate).is_ok();
        if candidate == self.best || !is_valid || is_other || self.is_over() {
            return false;
        }
        // With another seed, an expectation may fail for another reason.
        let among = if self.violation.code == EXPECT { 1 } else { among };
        let own = candidate.seed.take().expect("the search began with one");
        let text = to_yaml(&candidate);
        (0..count).any(|_| {
            candidate.seed = self.attempts.next_seed(&text, own, among);
            candidate.seed.is_some() && self.fails(&candidate)
        })
    }

    fn keeps_premises(&self, candidate: &Scenario) -> bool {
        self.premises.as_ref().is_none_or(|premises| premises.hold_in(candidate))
    }

    /// Reduces the scenario to the expectation that failed, and fixes the parts that it rests on.
    fn fix_premises(&mut self) {
        let (whole, at) = (self.best.clone(), self.violation.at);
        let is_due = |place: &ExpectationPlace| match *place {
            ExpectationPlace::Check(_) => whole.end() <= at,
            ExpectationPlace::Step(step) => whole.timeline[step].at <= at,
        };
        let due = premises::expectations(&whole).into_iter().filter(is_due);
        self.accepts_any(due.map(|place| premises::with_only(&whole, Some(place))));
        // A node answers `expect` from its own state, so later steps cannot matter. Other requests may wait for peers.
        if let [ExpectationPlace::Step(step)] = premises::expectations(&self.best)[..]
            && matches!(self.best.timeline[step].step, Step::Expect(_))
            && self.best.placements().next().is_none()
        {
            let at = self.violation.at;
            self.accepts(pieces::keeping(&self.best, |_, timed| timed.at <= at));
        }
        self.premises = Some(Premises::of(&pieces::sensible(self.best.clone()), &self.violation));
    }

    /// See [`Shrunk::doubt`].
    fn doubt(&self) -> Option<&'static str> {
        match &self.premises {
            Some(premises) if premises.lack_messages_of(&self.best) => {
                Some("the expectation may hold only if these messages arrive in time")
            }
            None if !premises::expectations(&self.best).is_empty() => {
                Some("its expectations were written for the steps of the larger scenario")
            }
            _ => None,
        }
    }

    /// Makes a candidate the best scenario if it fails.
    fn fails(&mut self, candidate: &Scenario) -> bool {
        let Some(violation) = self.violation_of(candidate) else { return false };
        (self.best, self.violation) = (candidate.clone(), violation);
        true
    }

    fn violation_of(&mut self, candidate: &Scenario) -> Option<Violation> {
        let delay = self.violation.at.saturating_sub(self.best.end());
        // An expectation in the timeline is decided at its own time.
        let is_prompt = self.violation.code == EXPECT && delay.is_zero();
        let until =
            Some(candidate.end() + if is_prompt { Duration::from_secs(1) } else { delay * 2 + DELAY_MAX });
        match play(
            candidate,
            self.world,
            RunOptions { until, stop: Some(self.stop.clone()), ..RunOptions::default() },
        ) {
            Ok(Some((violation, cause))) if cause == self.cause => return Some(violation),
            Ok(_) => {}
            Err(error) => self.failure = Some(error),
        }
        None
    }

    /// Removes the expectations beside a failed standing check. They need not hold in a smaller scenario.
    fn drop_expectations(&mut self) {
        if self.premises.is_none() && !premises::expectations(&self.best).is_empty() {
            self.accepts(premises::with_only(&self.best, None));
        }
    }

    /// Removes all steps after the failure, then as many as possible at the end of the rest.
    fn truncate(&mut self) {
        let at = self.violation.at;
        self.accepts(pieces::keeping(&self.best, |_, timed| timed.at <= at));
        self.drop_tail();
    }

    /// Removes all problems of network, clocks and disks and all special settings at once. If the failure disappears,
    /// removes them one by one.
    fn calm_surroundings(&mut self) {
        if !self.accepts(simpler::calm(&self.best)) {
            for candidate in simpler::calmer(&self.best) {
                self.accepts(candidate(&self.best));
            }
        }
    }

    fn drop_kinds(&mut self) {
        for kind in Kind::ALL {
            self.accepts(pieces::keeping(&self.best, |_, timed| Kind::of(&timed.step) != Some(kind)));
        }
    }

    /// Removes nodes, starting from the last. Drops the requests to a removed node. If the failure disappears, sends
    /// them to another node instead.
    fn drop_nodes(&mut self) {
        let all: Vec<String> = self.best.all_nodes().cloned().collect();
        for node in all.iter().rev() {
            if self.accepts(pieces::without_node(&self.best, node, None)) {
                continue;
            }
            let others: Vec<String> = self.best.all_nodes().filter(|other| *other != node).cloned().collect();
            let _ =
                others.iter().any(|other| self.accepts(pieces::without_node(&self.best, node, Some(other))));
        }
    }

    /// Removes faults and requests, first those that the failure is least likely to need.
    fn sift_pieces(&mut self) {
        let base = self.best.clone();
        let key = self.violation.key.as_ref().map(|key| key.as_bytes().to_vec());
        let (requests, faults) = (pieces::operations(&base), pieces::faults(&base));
        let is_own = |piece: &Vec<usize>| {
            key.is_some() && pieces::key_of(&base.timeline[piece[0]].step) == key.as_deref()
        };
        let (own, others): (Vec<_>, Vec<_>) = requests.into_iter().partition(is_own);
        let is_drastic = |piece: &Vec<usize>| {
            let is_it = |step: &Step| matches!(Kind::of(step), Some(Kind::Disks | Kind::Members));
            piece.iter().any(|step| is_it(&base.timeline[*step].step))
        };
        let (drastic, faults): (Vec<_>, Vec<_>) = faults.into_iter().partition(is_drastic);
        self.sift([(others, 1.0), (faults, 3.0), (own, 2.0), (drastic, 2.0)]);
    }

    fn drop_checks(&mut self) {
        for check in (0..self.best.check.len()).rev() {
            let mut candidate = self.best.clone();
            candidate.check.remove(check);
            self.accepts(candidate);
        }
    }

    /// Simplifies values, times and names.
    fn simplify(&mut self) {
        for step in 0..self.best.timeline.len() {
            self.accepts_any(simpler::steps(&self.best, step));
        }
        for step in 0..self.best.timeline.len() {
            self.accepts_any(simpler::times(&self.best, step));
        }
        self.accepts(simpler::plain_keys(&self.best));
        self.accepts(simpler::plain_values(&self.best));
        self.accepts(simpler::plain_nodes(&self.best));
    }
}

#[cfg(test)]
#[path = "shrink_tests.rs"]
mod tests;
