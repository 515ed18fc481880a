//! Plays the seeds of a sweep, shrinks its failures, and writes their files and the report.

use std::collections::BTreeMap;
use std::io::Write;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use reknit_actor::parts::printable;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::aim::Families;
use crate::aimed_runs::{AimedRun, drawn};
use crate::cluster::Violation;
use crate::density::Density;
use crate::easier::{SeedRun, Story, best_story};
use crate::effort::Effort;
use crate::linearizability::UNDECIDED;
use crate::options::Options;
use crate::parts::seeds::{SEEDS_FOR_COVERAGE, never_happened, sweep};
use crate::picture::pictures;
use crate::play::{HANG, NOT_DETERMINISTIC, Outcome, play, play_twice};
use crate::scenario::Scenario;
use crate::system::System;

/// The first seeds of a sweep are played twice, and after them one in this many. So is each seed that fails. The number is
/// odd, so that it meets aimed seeds and others.
const TWICE: u64 = 17;
/// Maximum number of groups of failures that are shrunk and reported.
const FAILURES_MAX: usize = 10;
/// Maximum number of steps of a failure in the text.
const STEPS_SHOWN_MAX: usize = 30;
/// Maximum number of characters of a violation in the text.
const VIOLATION_CHARS_MAX: usize = 4000;

/// The result of a sweep.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// Whether all runs passed, and reached all of [`System::SOMETIMES`].
    pub has_passed: bool,
    /// One failure for each code, in the order of their first seeds. A panic counts once for each place, and a logged
    /// error for each name.
    pub failures: Vec<Failure>,
    /// The report for a terminal.
    pub text: String,
}

/// The runs that failed in the same way.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Failure {
    /// Their seeds, ascending.
    pub seeds: Vec<u64>,
    /// The violation in the shrunk scenario of the first seed.
    pub violation: Violation,
    /// The steps of that scenario.
    pub steps: Vec<String>,
    /// The folder with its `scenario.yaml`, `trace.txt`, `report.html`, `perfetto.json` and `shiviz.log`.
    pub folder: PathBuf,
}

/// The part of an outcome that a sweep keeps.
struct Played {
    seed: u64,
    hash: u64,
    counts: BTreeMap<&'static str, u64>,
    violation: Option<Violation>,
}

pub(crate) struct Sweep<'a> {
    options: &'a Options,
    /// The scenario of `scenario=`.
    written: Option<Scenario>,
    seeds: Range<u64>,
    name: String,
    families: Families,
    /// The sum of all runs so far.
    effort: Mutex<Effort>,
    /// Returns the command that runs the simulator with these arguments.
    command: &'a (dyn Fn(&[String]) -> String + Sync),
}

impl<'a> Sweep<'a> {
    pub fn new<S: System>(
        options: &'a Options,
        command: &'a (dyn Fn(&[String]) -> String + Sync),
    ) -> Result<Self, String> {
        let written = options.scenario.as_deref().map(Scenario::load::<S>).transpose()?;
        let own = written.as_ref().map(|written| written.seed..written.seed.saturating_add(1));
        let seeds = options.seeds.clone().or(own).unwrap_or(0..100);
        if seeds.is_empty() {
            return Err(format!("the seed must be less than {}", u64::MAX));
        }
        // The name of the type and of its type arguments, without their modules.
        let paths = std::any::type_name::<S>().split(|c: char| !c.is_alphanumeric() && !"_:".contains(c));
        let names: Vec<&str> =
            paths.filter_map(|path| path.rsplit(':').next()).filter(|name| !name.is_empty()).collect();
        let file =
            options.scenario.as_deref().and_then(Path::file_stem).map(|stem| format!("-{}", stem.display()));
        let name = names.join("-") + &file.unwrap_or_default();
        Ok(Sweep {
            options,
            written,
            seeds,
            name,
            families: Families::default(),
            effort: Mutex::default(),
            command,
        })
    }

    pub fn run<S: System>(&self) -> Result<Report, String> {
        let played = self.play_all::<S>()?;
        let mut groups: Vec<(&Violation, Vec<u64>)> = Vec::new();
        let (mut counts, mut hash) = (BTreeMap::from_iter(S::SOMETIMES.iter().map(|name| (*name, 0))), 0);
        for run in &played {
            hash = xxh3_64_with_seed(&run.hash.to_le_bytes(), hash);
            run.counts.iter().for_each(|(name, count)| *counts.entry(name).or_default() += count);
            let Some(violation) = &run.violation else { continue };
            match groups.iter_mut().find(|(first, _)| first.signature() == violation.signature()) {
                Some((_, seeds)) => seeds.push(run.seed),
                None => groups.push((violation, vec![run.seed])),
            }
        }
        let failed: usize = groups.iter().map(|(_, seeds)| seeds.len()).sum();
        let (mut lines, mut failures) = (Vec::new(), Vec::new());
        for (violation, seeds) in groups.into_iter().take(FAILURES_MAX) {
            failures.push(self.examine::<S>(violation, seeds, &mut lines)?);
        }
        let Range { start, end } = self.seeds;
        if failed == 0 && end - start == 1 {
            let (scenario, _) = self.scenario::<S>(start)?;
            let (folder, outcome) = (self.folder(start), play::<S>(&scenario, true));
            lines.extend(
                outcome
                    .trace
                    .unmet
                    .iter()
                    .map(|step| format!("warning `{step}` met no message before the faults ended")),
            );
            self.write(start, &scenario, &outcome, &self.again(&format!("seed={start}")))?;
            lines.push(format!("picture {}", folder.join("report.html").display()));
        }
        let is_due = failed == 0 && end - start >= SEEDS_FOR_COVERAGE && self.written.is_none();
        let never = never_happened(S::SOMETIMES.iter().map(|name| (*name, counts[name]))).filter(|_| is_due);
        if failed == 0 && self.written.is_none() {
            lines.extend(self.effort.lock().expect("no panic with the lock held").lines::<S>());
        }
        if let Some(first) = played.iter().find(|run| run.counts.contains_key(UNDECIDED)) {
            let (count, all) = (counts[UNDECIDED], played.len());
            let again = self.again(&format!("seed={}", first.seed));
            lines.push(format!("warning the checker left {count} of {all} histories {UNDECIDED}; trace.txt has the cause: {again}"));
        }
        if !counts.is_empty() {
            let counts: Vec<String> = counts.iter().map(|(name, count)| format!("{name} {count}")).collect();
            lines.push(format!("counted {}", counts.join(", ")));
        }
        let has_passed = failed == 0 && never.is_none();
        if let Some(never) = never {
            lines.extend([never, format!("again   {}", self.again(&format!("seeds={start}..{end}")))]);
        }
        let (verdict, name, passed) =
            (if has_passed { "PASSED" } else { "FAILED" }, &self.name, played.len() - failed);
        lines.push(format!(
            "{verdict} {name} seeds={start}..{end}: {passed} passed, {failed} failed, traces {hash:016x}"
        ));
        Ok(Report { has_passed, failures, text: printable(lines.join("\n")) })
    }

    /// The scenario of a seed, and its run if that was needed to find the scenario.
    fn scenario<S: System>(&self, seed: u64) -> Result<SeedRun, String> {
        let found = match (&self.written, self.options.density.unwrap_or_else(|| Density::of::<S>(seed))) {
            (Some(written), _) => Ok((Scenario { seed, ..written.clone() }, None)),
            (None, Density::Aimed) => {
                AimedRun::of_seed::<S>(&self.families, seed).map(|run| (run.scenario.clone(), Some(run)))
            }
            (None, density) => drawn::<S>(seed, density).map(|scenario| (scenario, None)),
        };
        found.map_err(|error| format!("{error}\nagain   {}", self.again(&format!("seed={seed}"))))
    }

    /// Plays the seeds up to the first one that ends the sweep, however many threads there are.
    fn play_all<S: System>(&self) -> Result<Vec<Played>, String> {
        let play = |seed| {
            let run = self.play_seed::<S>(seed)?;
            let is_last =
                run.violation.as_ref().is_some_and(|found| !self.options.keeps_going || found.code == HANG);
            Ok(if is_last { ControlFlow::Break(Some(run)) } else { ControlFlow::Continue(run) })
        };
        sweep(self.seeds.clone(), self.options.shows_progress, play, |run| {
            run.violation.as_ref().map(|found| printable(found.code))
        })
    }

    fn play_seed<S: System>(&self, seed: u64) -> Result<Played, String> {
        let (scenario, aimed) = self.scenario::<S>(seed)?;
        let is_compared = seed - self.seeds.start < TWICE || seed.is_multiple_of(TWICE);
        let draw = || drawn::<S>(seed, scenario.density);
        if is_compared && self.written.is_none() && draw() != draw() {
            return Err(format!(
                "System::draw gives different operations for seed {seed}; take all random choices from Draws"
            ));
        }
        let points = aimed.as_ref().map(AimedRun::points).unwrap_or_default();
        let once =
            aimed.map(|run| run.outcome).or_else(|| (!is_compared).then(|| play::<S>(&scenario, false)));
        let outcome = match once {
            Some(once) if once.code() == Some(HANG) || once.code().is_none() && !is_compared => once,
            once => play_twice::<S>(&scenario, once.as_ref()),
        };
        let effort = Effort::of::<S>(&scenario, outcome.trace.fates, points);
        self.effort.lock().expect("no panic with the lock held").add(&effort);
        Ok(Played { seed, hash: outcome.trace.hash, counts: outcome.counts, violation: outcome.violation })
    }

    /// Shrinks the first run of a group, writes its files, and adds its lines to the report.
    fn examine<S: System>(
        &self,
        found: &Violation,
        seeds: Vec<u64>,
        lines: &mut Vec<String>,
    ) -> Result<Failure, String> {
        let (seed, code) = (seeds[0], found.code);
        let (mut scenario, aimed) = self.scenario::<S>(seed)?;
        let folder = self.folder(seed);
        let more = if seeds.len() > 1 { format!(" and {} more", seeds.len() - 1) } else { String::new() };
        lines.push(format!("{code} in seed {seed}{more}"));
        let file = folder.join("scenario.yaml");
        let replay = (self.command)(&[format!("scenario={}", file.display()), "no-shrink".to_owned()]);
        // Any smaller scenario would trivially miss an expected reply.
        if !self.options.skips_shrinking && ![HANG, NOT_DETERMINISTIC, "expect"].contains(&code) {
            let before = scenario.timeline.len();
            // The user may interrupt a long search.
            self.write(seed, &scenario, &play::<S>(&scenario, true), &replay)?;
            if self.options.shows_progress {
                let _ = writeln!(
                    std::io::stderr(),
                    "{} in seed {seed}; shrinking {}",
                    printable(code),
                    file.display()
                );
            }
            // A written scenario has no other runs.
            let later = (seed.saturating_add(1)..u64::MAX).take_while(|_| self.written.is_none());
            let later = later.map_while(|seed| self.scenario::<S>(seed).ok());
            let Story { scenario: shrunk, source, runs, end } =
                best_story::<S>((scenario, aimed), found, later);
            lines.push(format!("shrunk  from {before} to {} steps in {runs} runs", shrunk.timeline.len()));
            lines.push(format!("        {end}"));
            if source != seed {
                lines.push(format!("        the story is that of seed {source}, which fails in the same way and shrinks better"));
            }
            if shrunk.drawn.is_some() {
                lines.push(
                    "        all requests stay, because the checks use notes of System::draw".to_owned(),
                );
            }
            scenario = Scenario {
                about: format!("Shrunk from seed {source}, in which the check {code} failed."),
                ..shrunk
            };
        }
        let mut outcome = play::<S>(&scenario, true);
        let repeated = outcome.violation.take().filter(|again| again.signature() == found.signature());
        if repeated.is_none() && code != NOT_DETERMINISTIC {
            lines.push(
                "warning this scenario did not fail in the same way when it was played again".to_owned(),
            );
        }
        let violation = outcome.violation.insert(repeated.unwrap_or_else(|| found.clone())).clone();
        self.write(seed, &scenario, &outcome, &replay)?;

        let steps = scenario.steps();
        lines.push(format!("        nodes: {}", scenario.first_nodes().join(" ")));
        lines.extend(
            (!scenario.later.is_empty()).then(|| format!("        later: {}", scenario.later.join(" "))),
        );
        lines.extend(scenario.drift_line().map(|line| format!("        {line}")));
        lines.extend(scenario.seed_lines().iter().map(|line| format!("        {line}")));
        match steps.len() {
            0..=STEPS_SHOWN_MAX => lines.extend(steps.iter().map(|step| format!("        {step}"))),
            count => lines.push(format!("        {count} steps")),
        }
        let text: String = violation.text.chars().take(VIOLATION_CHARS_MAX).collect();
        let at = if code == NOT_DETERMINISTIC {
            String::new()
        } else {
            format!("{:.3}s ", outcome.trace.activity.at.as_secs_f64())
        };
        lines.push(format!("        {at}{code}: {}", text.replace('\n', "\n        ")));
        lines.push(format!("picture {}", folder.join("report.html").display()));
        lines.push(format!("replay  {replay}"));
        lines.push(format!("again   {}", self.again(&format!("seed={seed}"))));
        Ok(Failure { seeds, violation, steps, folder })
    }

    /// The command that repeats these seeds.
    fn again(&self, seeds: &str) -> String {
        let scenario = self.options.scenario.iter().map(|path| format!("scenario={}", path.display()));
        let density = self.options.density.map(|density| format!("density={}", density.word()));
        (self.command)(&scenario.chain(density).chain([seeds.to_owned()]).collect::<Vec<_>>())
    }

    fn folder(&self, seed: u64) -> PathBuf {
        self.options.out.as_deref().unwrap_or(Path::new("target/sim")).join(format!("{}-{seed}", self.name))
    }

    fn write(&self, seed: u64, scenario: &Scenario, outcome: &Outcome, again: &str) -> Result<(), String> {
        let trace: String = outcome.trace.lines(&scenario.nodes).map(|line| printable(line) + "\n").collect();
        let mut files = vec![("scenario.yaml", scenario.yaml()), ("trace.txt", trace)];
        files.extend(pictures(&self.name, seed, scenario, outcome, again));
        let folder = &self.folder(seed);
        std::fs::create_dir_all(folder)
            .and_then(|()| files.iter().try_for_each(|(name, text)| std::fs::write(folder.join(name), text)))
            .map_err(|error| {
                format!("cannot write the files of seed {seed} to {}: {error}", folder.display())
            })
    }
}
