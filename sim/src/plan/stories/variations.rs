//! Variations: a written scenario without its expectations, and with a few random changes.
//!
//! A scenario marks a rare state, and a fix often leaves the faults beside that state. A variation depends only on its
//! source and its seed, so further scenarios change none.

use std::time::Duration;

use reknit::internals::model::Ack;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::changes::CHANGES;
use super::editor::Editor;
use super::way_out::{end_lasting_states, frees_as_much, has_way_out};
use crate::plan::draws::Draws;
use crate::plan::{materialise, with_drawn_last_phase};
use crate::scenario::calls::{CallKind, uses_item};
use crate::scenario::mistakes::check_fields;
use crate::scenario::parse::{ScenarioError, all_scenarios, load};
use crate::scenario::{CheckedNodes, Expectation, Scenario, SharedStep, Step};

/// The name of the runs whose seed also picks the source.
pub(crate) const NAME: &str = "random-variation";
/// The name of the variations of one source is this, followed by the name or the path of that source.
pub const VARIATION_OF: &str = "random-variation-of-";

/// The numbers of changes, with their weights.
const CHANGE_COUNTS: [(u64, usize); 4] = [(3, 1), (4, 2), (3, 3), (1, 5)];
/// Maximum number of draws for the changes of one variation. Some do not suit the story, or leave it no way out.
const DRAWS_MAX: usize = 40;
/// Scenarios with more steps, nodes, bytes or time than these cost as much as many others, and are no sources.
const SOURCE_STEPS_MAX: usize = 250;
const SOURCE_NODES_MAX: usize = 7;
const SOURCE_BYTES_MAX: usize = 500_000;
const SOURCE_TIME_MAX: Duration = Duration::from_secs(150);
/// A source within these bounds is cheap, and is picked [`SMALL_SOURCE_WEIGHT`] times as often as others.
const SMALL_SOURCE_STEPS_MAX: usize = 40;
const SMALL_SOURCE_TIME_MAX: Duration = Duration::from_secs(45);
const SMALL_SOURCE_WEIGHT: u64 = 4;

/// The shipped scenarios that are worth varying.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sources(Vec<VariedScenario>);

#[derive(Clone, Debug)]
struct VariedScenario {
    /// The stem of its file.
    name: String,
    scenario: Scenario,
    weight: u64,
}

impl Sources {
    /// Reads all shipped scenarios but those with these names.
    pub fn load(left_out: &[&str]) -> Result<Sources, ScenarioError> {
        let mut sources = Sources::default();
        for name in all_scenarios().into_iter().filter(|name| !left_out.contains(&name.as_str())) {
            sources.add(&name, load(&name)?);
        }
        Ok(sources)
    }

    pub(super) fn add(&mut self, name: &str, scenario: Scenario) {
        let is_small =
            steps_of(&scenario) <= SMALL_SOURCE_STEPS_MAX && scenario.end() <= SMALL_SOURCE_TIME_MAX;
        let weight = if is_small { SMALL_SOURCE_WEIGHT } else { 1 };
        if is_source(&scenario) {
            self.0.push(VariedScenario { name: name.to_owned(), scenario, weight });
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The variation of this seed. Rendezvous hashing picks its source, so a new scenario takes its own share of the seeds,
    /// and all others keep their source.
    pub fn variation(&self, seed: u64) -> Scenario {
        let rank = |source: &&VariedScenario| {
            let name = xxh3_64_with_seed(source.name.as_bytes(), seed);
            (0..source.weight).map(|lot| xxh3_64_with_seed(&lot.to_le_bytes(), name)).max()
        };
        let source = self.0.iter().max_by_key(rank).expect("the callers check that there are sources");
        variation(&source.name, &source.scenario, seed)
    }
}

/// Whether sweeps vary this scenario: it is short, and leaves its cluster a way out.
pub fn is_source(scenario: &Scenario) -> bool {
    let bytes = |step: &Step| if let Step::Put { value, .. } = step { value.len() } else { 0 };
    steps_of(scenario) <= SOURCE_STEPS_MAX
        && scenario.all_nodes().count() <= SOURCE_NODES_MAX
        && scenario.timeline.iter().map(|timed| bytes(&timed.step)).sum::<usize>() <= SOURCE_BYTES_MAX
        && scenario.end() <= SOURCE_TIME_MAX
        && has_way_out(scenario)
}

/// The number of steps, with those of the background load.
fn steps_of(scenario: &Scenario) -> usize {
    let load = scenario.workload.as_ref().map_or(0.0, |load| load.rate * scenario.end().as_secs_f64());
    scenario.timeline.len() + load as usize
}

/// The variation of `source` with this seed. `name` is the name or the path of the source.
pub fn variation(name: &str, source: &Scenario, seed: u64) -> Scenario {
    let stem = name.rsplit('/').next().unwrap_or(name).trim_end_matches(".yaml");
    let mut story = materialise(source, seed);
    story.check.clear();
    story.timeline.iter_mut().for_each(|timed| drop_expectation(&mut timed.step));
    // The name is part of a folder's name, and must be valid in `plan.yaml`.
    let plain = stem.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    story.name = format!("{VARIATION_OF}{plain}");
    story.about = format!("Variation {seed} of {stem}.");

    let jobs = steps_about_jobs(&story);
    let mut editor = Editor::new(story, Draws::of(seed, &format!("variation/{stem}")));
    let mut wanted = editor.rng.weighted(&CHANGE_COUNTS);
    for _ in 0..DRAWS_MAX {
        let before = editor.story.clone();
        editor.rng.weighted(&CHANGES)(&mut editor);
        editor.drop_impossible_steps();
        let is_fair = has_way_out(&editor.story) && frees_as_much(&editor.story, &before);
        if !is_fair || check_fields(&editor.story).is_err() {
            editor.story = before;
        } else if editor.story != before {
            wanted -= 1;
        }
        if wanted == 0 {
            break;
        }
    }
    if steps_about_jobs(&editor.story) != jobs {
        editor.story.timeline.iter_mut().for_each(|timed| drop_read_of_job(&mut timed.step));
    }
    end_lasting_states(&mut editor.story);
    // The sources differ in the seeds that have all phases.
    with_drawn_last_phase(editor.story, seed, xxh3_64(stem.as_bytes()))
}

/// The steps that decide whether each item of a queue names a key that exists: requests, and faults that lose or move data.
fn steps_about_jobs(story: &Scenario) -> Vec<Step> {
    let steps = story.timeline.iter().map(|timed| &timed.step);
    steps.filter(|step| step.is_of_client() || step.may_lose_data()).cloned().collect()
}

/// A worker expects the key that its item names. That holds only among the requests for which it was written.
fn drop_read_of_job(step: &mut Step) {
    if let Step::Call { call, .. } = step
        && let CallKind::Redis(commands) = &mut call.kind
        && uses_item(commands)
    {
        commands.pop();
    }
}

/// Keeps the read of an expectation, for the standing checks, and its time.
fn drop_expectation(step: &mut Step) {
    match step {
        Step::Put { options, .. } | Step::Delete { options, .. } => options.expect = None,
        Step::Call { call, .. } => call.expected = None,
        Step::Expect(Expectation::Get { place: CheckedNodes::Node(node), key, .. }) => {
            *step = Step::Get { node: node.clone(), key: key.clone(), asked: Ack::Local };
        }
        Step::Expect(Expectation::Redis { place: CheckedNodes::Node(node), command, .. }) => {
            *step = CallKind::Redis(vec![command.clone()]).at(node);
        }
        Step::Expect(_) => *step = Step::Shared(SharedStep::Wait),
        _ => {}
    }
}
