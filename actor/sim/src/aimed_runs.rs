//! Plays the random runs that have an adversary, and returns them as plain scenarios.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::action::{Action, marked};
use crate::aim::{Adversary, Families, SharedAdversary, Tactic};
use crate::density::Density;
use crate::parts::panics::catch_panic;
use crate::plan::random_run;
use crate::play::{Outcome, PlayOptions, play_with};
use crate::scenario::Scenario;
use crate::system::System;

pub(crate) struct AimedRun {
    /// It gives the same run without the adversary.
    pub scenario: Scenario,
    pub outcome: Outcome,
    pub tactic: Tactic,
    adversary: SharedAdversary,
}

/// The drawn scenario of a seed.
pub(crate) fn drawn<S: System>(seed: u64, density: Density) -> Result<Scenario, String> {
    catch_panic(|| random_run(&mut S::default(), seed, density))
        .unwrap_or_else(|panic| Err(format!("System::draw or a verb {panic}")))
}

impl AimedRun {
    /// The run of a seed. Its elders are played first, unless the families know them.
    pub fn of_seed<S: System>(families: &Families, seed: u64) -> Result<AimedRun, String> {
        let family = families.of(seed);
        let mut family = family.lock().expect("no panic with the lock held");
        if let Some(tactic) = family.tactic_of(seed) {
            return Ok(AimedRun::play::<S>(
                drawn::<S>(seed, Density::Aimed)?,
                tactic,
                S::RUN_TIME,
                PlayOptions::default(),
            ));
        }
        loop {
            let next = family.next_seed();
            let tactic = family.next_tactic::<S>();
            let run = AimedRun::play::<S>(
                drawn::<S>(next, Density::Aimed)?,
                &tactic,
                S::RUN_TIME,
                PlayOptions::default(),
            );
            family.learn(tactic, run.adversary.get().lessons());
            if next == seed {
                return Ok(run);
            }
        }
    }

    /// Lets an adversary with this tactic loose on a scenario, up to the time `end`.
    pub fn play<S: System>(
        mut scenario: Scenario,
        tactic: &Tactic,
        end: Duration,
        options: PlayOptions,
    ) -> AimedRun {
        let asked = |line: &str| match Action::read(line, &scenario.nodes, S::VERBS) {
            Ok(Action::Request { node, .. }) => Some(node),
            _ => None,
        };
        let adversary = Adversary::shared(tactic, &scenario, end, |line| marked(line, S::VERBS), asked);
        scenario.timeline = adversary.get().timeline();
        let outcome =
            play_with::<S>(&scenario, PlayOptions { adversary: Some(adversary.clone()), ..options });
        let timeline = adversary.get().timeline();
        AimedRun { scenario: Scenario { timeline, ..scenario }, outcome, tactic: tactic.clone(), adversary }
    }

    /// The names of the turning points that it has passed, each with whether a reflex has struck there.
    pub fn points(&self) -> BTreeMap<String, bool> {
        let adversary = self.adversary.get();
        let points = adversary.lessons().points.keys();
        points.map(|point| (point.to_string(), adversary.struck().contains(point))).collect()
    }
}
