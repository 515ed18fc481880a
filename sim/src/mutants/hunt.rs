//! Searches for a run that fails, and shrinks it. Each mutant is hunted in a process of its own.

use std::time::Instant;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use super::{Class, HuntingGround, Mutant, source};
use crate::crash_points::{self, Failure};
use crate::members::scenarios;
use crate::panics::catch_panic;
use crate::run::{self, RunOptions, WorldKind};
use crate::scenario::parse::{all_scenarios, load, scenarios_in, with_subjects};
use crate::scenario::{OnCrash, Scenario};
use crate::{file_damage, plan, shrink};

/// The first run that failed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Kill {
    /// The scenario, or nothing for a random run.
    pub scenario: Option<String>,
    /// The seed of the run.
    pub seed: u64,
    /// The violated promise and the source of the observation, or the name of the test that failed.
    pub signature: String,
    /// The full message of the check.
    pub violation: String,
    /// Seconds until the failure was found.
    pub seconds: f64,
    /// The shrunk run. Tests of member tables and crash points are not shrunk.
    pub small: Option<Small>,
}

/// The size of a shrunk run.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Small {
    /// Client requests.
    pub operations: usize,
    /// Faults.
    pub faults: usize,
    /// Nodes.
    pub nodes: usize,
    /// Seconds that shrinking took.
    pub seconds: f64,
}

/// Searches for a run that fails because of the mutant that is switched on in this process. Returns `None` if all
/// runs of its class pass. Without a mutant, plays the runs of the class `Hard`, which must all pass.
///
/// # Errors
/// A scenario cannot be read, or a run cannot be played.
pub fn hunt(mutant: Option<&Mutant>) -> Result<Option<Kill>> {
    hunt_with(mutant, Shrinking::On)
}

/// Whether a hunt shrinks the run that it finds. That takes three quarters of its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shrinking {
    /// The row of the mutant gets the size of the shrunk run.
    On,
    /// The hunt only shows that the mutant is found.
    Off,
}

/// Like [`hunt`], with or without shrinking.
///
/// # Errors
/// As for [`hunt`].
pub fn hunt_with(mutant: Option<&Mutant>, shrinking: Shrinking) -> Result<Option<Kill>> {
    let began = run::wall_clock();
    let failure = |scenario: &Scenario, seed| failure(scenario, seed, began, shrinking);
    let class = mutant.map_or(Class::Hard, |mutant| mutant.class);
    let ground = mutant.map_or(HuntingGround::Runs, |mutant| mutant.hunt);
    if let Some(name) = ground.random_runs() {
        let plan = plan::random_runs_named(name).expect("it names random runs");
        let kill =
            (0..class.runs_max()).find_map(|seed| failure(&plan(seed), seed).transpose()).transpose()?;
        return Ok(kill.map(|kill| Kill { scenario: Some(name.to_owned()), ..kill }));
    }
    match ground {
        HuntingGround::Membership => {
            return Ok((0..class.runs_max()).find_map(|seed| failing_membership_test(seed, began)));
        }
        HuntingGround::Storage => {
            return Ok((0..class.runs_max()).find_map(|seed| failing_crash_point(seed, began)));
        }
        _ => {}
    }
    let needs_placement = ground == HuntingGround::Partitions;
    if class == Class::Hard {
        let table = std::fs::read_to_string(source::workspace().join("sim/MUTANTS.md")).unwrap_or_default();
        let named = mutant.and_then(|mutant| mutant.scenario.as_deref());
        let last = mutant.and_then(|mutant| last_scenario(&table, &mutant.id));
        let mut names = Vec::from_iter(all_scenarios());
        // Regressions are short, and each was written for a bug.
        let subjects = with_subjects(&source::workspace().join("scenarios/regressions"));
        let regressions: Vec<String> = subjects.iter().flat_map(|folder| scenarios_in(folder)).collect();
        names.sort_by_key(|name| {
            (Some(name.as_str()) != named, Some(name.as_str()) != last, !regressions.contains(name))
        });
        for name in names {
            let scenario = load(&name)?;
            if needs_placement && scenario.placements().next().is_none() {
                continue;
            }
            let seed = scenario.seed.unwrap_or(1);
            if let Some(kill) = failure(&plan::materialise(&scenario, seed), seed)? {
                return Ok(Some(Kill { scenario: Some(name), ..kill }));
            }
        }
    }
    for seed in 0..class.runs_max() {
        let plan =
            if needs_placement { plan::random_run_with_placement(seed) } else { plan::random_run(seed) };
        if let Some(kill) = failure(&plan, seed)? {
            return Ok(Some(kill));
        }
    }
    Ok(None)
}

/// The scenario that found a mutant in an earlier kill table.
pub(super) fn last_scenario<'a>(table: &'a str, id: &str) -> Option<&'a str> {
    let (_, row) = table.split_once(&format!("| `{id}` | H | `"))?;
    row.split('`').next()
}

fn failing_membership_test(seed: u64, began: Instant) -> Option<Kill> {
    scenarios::ALL.iter().find_map(|(name, test)| {
        let violation = catch_panic(|| test(seed)).err()?;
        let (signature, seconds) = (name.replace('_', " "), began.elapsed().as_secs_f64());
        Some(Kill { scenario: None, seed, signature, violation, seconds, small: None })
    })
}

fn failing_crash_point(seed: u64, began: Instant) -> Option<Kill> {
    let campaigns = || {
        file_damage::campaign(seed);
        file_damage::last_turn_campaign(seed);
        for failure in Failure::ALL {
            crash_points::campaign(seed, OnCrash::TearUnpersisted, failure, 1);
            crash_points::compaction_campaign(seed, OnCrash::TearUnpersisted, failure);
        }
        crash_points::runs::campaign(seed);
    };
    let violation = catch_panic(campaigns).err()?;
    let (signature, seconds) = ("crash points".to_owned(), began.elapsed().as_secs_f64());
    Some(Kill { scenario: None, seed, signature, violation, seconds, small: None })
}

/// Plays one run in the fast world.
fn failure(scenario: &Scenario, seed: u64, began: Instant, shrinking: Shrinking) -> Result<Option<Kill>> {
    let options = RunOptions { stops_at_violation: true, ..RunOptions::default() };
    let outcome = run::run(scenario, seed, WorldKind::Fast, options)?;
    let Some(violation) = outcome.violations.first() else { return Ok(None) };
    let (seconds, signature) = (began.elapsed().as_secs_f64(), violation.signature());
    let small = match shrinking {
        Shrinking::On => Some(shrunk_size(scenario, seed, &signature)?),
        Shrinking::Off => None,
    };
    let violation = violation.to_string();
    Ok(Some(Kill { scenario: None, seed, signature, violation, seconds, small }))
}

fn shrunk_size(scenario: &Scenario, seed: u64, signature: &str) -> Result<Small> {
    let shrunk = shrink::shrink(scenario, seed, WorldKind::Fast, signature, shrink::TIME_MAX)?;
    let shrunk =
        shrunk.with_context(|| format!("seed {seed} failed with {signature}, but passed when repeated"))?;
    shrunk.leave(&run::run_folder(&scenario.name, WorldKind::Fast, seed))?;
    let size = shrunk.sizes.1;
    Ok(Small {
        operations: size.operations,
        faults: size.faults,
        nodes: size.nodes,
        seconds: shrunk.wall.as_secs_f64(),
    })
}
