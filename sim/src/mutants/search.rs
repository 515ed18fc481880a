//! `sim search`: plays generated runs until one finds the mutant of this process. [`measure`](super::measure) starts it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, Serialize};

use super::kill_table::passes_unmodified;
use crate::plan::{RANDOM_ALL, Runs, is_generated, kind_of_run};
use crate::run::{self, RunOptions, WorldKind};
use crate::scenario::{LastPhase, Scenario};

/// Stands for the kinds of runs that use neither scenarios nor pairs, each with all phases.
const DRAWN: &str = "drawn";
/// The interval at which a search looks at its processor time during a run.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The unit of the times in `/proc/self/stat`.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// The runs of a search, and its limit.
#[derive(Clone, Debug)]
pub(super) struct SearchPlan {
    /// A kind of generated runs, or [`DRAWN`].
    pub runs: String,
    /// Processor time.
    pub budget: Duration,
    first_seed: u64,
    /// The scenarios that are no sources of variations.
    left_out: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct SearchResult {
    pub find: Option<Find>,
    /// By kind of run.
    pub spent: BTreeMap<String, Spent>,
}

/// A run that fails with the mutant, and passes without it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Find {
    pub kind: String,
    pub signature: String,
    /// The arguments that repeat it.
    pub words: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Spent {
    pub runs: u64,
    /// Processor time.
    pub seconds: f64,
}

/// Searches with the plan that these words give. Returns the result as JSON.
///
/// # Errors
/// A word is not valid, a scenario cannot be read, or the system does not tell the processor time.
pub fn search(words: &[String]) -> Result<String> {
    let plan = SearchPlan::parse(words)?;
    let left_out = Vec::from_iter(plan.left_out.iter().map(String::as_str));
    let runs =
        if plan.runs == DRAWN { Runs::drawn_only() } else { Runs::without_sources(&plan.runs, &left_out)? };
    let end = processor_time()? + plan.budget;
    let stop = Arc::new(AtomicBool::new(false));
    let (done, is_done) = mpsc::channel::<()>();
    let result = std::thread::scope(|scope| {
        let stop = &stop;
        // A mutant can make a run endless, so the limit must also end a run.
        scope.spawn(move || {
            while is_done.recv_timeout(POLL_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                stop.store(processor_time().is_ok_and(|time| time >= end), Ordering::Relaxed);
            }
        });
        let _done = done;
        plan.play(&runs, stop)
    })?;
    Ok(serde_json::to_string(&result)?)
}

impl SearchPlan {
    pub fn parse(words: &[String]) -> Result<SearchPlan> {
        let budget = Duration::from_secs(60);
        let mut plan =
            SearchPlan { runs: RANDOM_ALL.to_owned(), budget, first_seed: 0, left_out: Vec::new() };
        for word in words {
            let number =
                |text: &str| text.parse::<u32>().with_context(|| format!("'{word}' needs a whole number"));
            match word.split_once('=') {
                Some(("runs", name)) => name.clone_into(&mut plan.runs),
                Some(("seconds", text)) => plan.budget = Duration::from_secs(number(text)?.into()),
                Some(("seed", text)) => plan.first_seed = number(text)?.into(),
                Some(("without", name)) => plan.left_out.push(name.to_owned()),
                _ => bail!(
                    "found '{word}', expected runs=KIND, seconds=N, seed=N, without=SCENARIO or a mutant"
                ),
            }
        }
        ensure!(
            plan.runs == DRAWN || is_generated(&plan.runs),
            "found 'runs={}', expected {DRAWN}, {RANDOM_ALL} or another kind of run from 'sim help'",
            plan.runs
        );
        Ok(plan)
    }

    fn play(&self, runs: &Runs, stop: &Arc<AtomicBool>) -> Result<SearchResult> {
        let mut result = SearchResult::default();
        for seed in (self.first_seed..).take_while(|_| !stop.load(Ordering::Relaxed)) {
            let began = processor_time()?;
            let story = runs.of_seed(seed);
            let story =
                if self.runs == DRAWN { Scenario { last_phase: LastPhase::Return, ..story } } else { story };
            let options =
                RunOptions { stops_at_violation: true, stop: Some(stop.clone()), ..RunOptions::default() };
            let outcome = run::run(&story, seed, WorldKind::Fast, options)?;
            let kind = kind_of_run(&story.name).to_owned();
            let spent = result.spent.entry(kind.clone()).or_default();
            spent.runs += 1;
            spent.seconds += (processor_time()? - began).as_secs_f64();

            // A run that was cut short has no verdict.
            let violation = outcome.violations.first().filter(|_| !stop.load(Ordering::Relaxed));
            let Some(violation) = violation else { continue };
            let words = self.words_to_repeat(&story, seed)?;
            if passes_unmodified(&std::env::current_exe()?, &words)? {
                result.find = Some(Find { kind, signature: violation.signature(), words });
                break;
            }
            eprintln!("this run also fails without a mutant: just sim {}", words.join(" "));
        }
        Ok(result)
    }

    /// No name selects a drawn run with all phases, so its plan is written to a file.
    fn words_to_repeat(&self, story: &Scenario, seed: u64) -> Result<Vec<String>> {
        let name = if self.runs == DRAWN {
            let folder = run::run_folder(&story.name, WorldKind::Fast, seed);
            std::fs::create_dir_all(&folder)
                .with_context(|| format!("cannot create {}", folder.display()))?;
            let path = folder.join(format!("plan-{}.yaml", super::chosen().unwrap_or("unmodified")));
            run::write(&path, crate::scenario::write::to_yaml(story).as_bytes())?;
            path.display().to_string()
        } else {
            run::name_to_repeat(self.runs.clone(), story)
        };
        Ok(vec![format!("seed={seed}"), format!("scenario={name}"), "world=fast".to_owned()])
    }
}

/// The processor time of this process. Unlike real time, it does not depend on other work on the machine.
fn processor_time() -> Result<Duration> {
    let stat = std::fs::read_to_string("/proc/self/stat")
        .context("a search needs /proc/self/stat, as Linux has it")?;
    // The name of the program may contain blanks. The times in user and kernel mode are the 12th and 13th field after it.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    let ticks = fields.skip(11).take(2).map(str::parse::<u32>).sum::<Result<u32, _>>();
    Ok(CLOCK_TICK * ticks.context("/proc/self/stat has no processor times")?)
}
