//! Inserts moves into a scenario, and removes the steps that have become impossible.
//!
//! A move is a list of steps in the language of scenarios, separated by commas. `after TIME` puts a pause before a step.
//!
//! | variable | stands for |
//! |---|---|
//! | `$n`, `$o` | the node of the move, and another one |
//! | `$*` | each node in turn |
//! | `$j` | a node that has not joined yet |
//! | `$k`, `$r` | the key, and one of its rows |
//! | `$v`, `$u`, `$i` | a value, a number and an increment that no other write has |
//! | `$p`, `$m` | a point, and a kind of message |

use std::time::Duration;

use super::data::Subject;
use super::faults::{MESSAGES, POINTS};
use crate::check::cells::BITS;
use crate::plan::draws::Draws;
use crate::scenario::figures::duration;
use crate::scenario::lexer::{LineReader, words};
use crate::scenario::mistakes::check_step;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::sites::shapes_network;
use crate::scenario::verbs::read_step;
use crate::scenario::{Scenario, Step, Timed};

/// The numbers of new values begin above those that scenarios use.
const FIRST_VALUE: u64 = 700;

/// The nodes and the key of a move.
#[derive(Clone, Debug)]
pub(super) struct Cast {
    pub node: String,
    pub other: String,
    pub subject: Subject,
}

/// A story while it is changed.
pub(super) struct Editor {
    pub story: Scenario,
    pub rng: Draws,
    values: u64,
    increments: u32,
}

impl Editor {
    pub fn new(story: Scenario, rng: Draws) -> Editor {
        Editor { story, rng, values: FIRST_VALUE, increments: 0 }
    }

    /// Inserts a move behind the other steps of that time. Returns the time of its last step.
    pub fn insert(&mut self, mut at: Duration, steps: &str, cast: &Cast) -> Duration {
        for step in steps.split(", ") {
            let (pause, step) = without_pause(step);
            at += pause;
            for line in self.lines(step, cast) {
                let place = self.story.timeline.partition_point(|timed| timed.at <= at);
                let step = self.parse(at, &line);
                self.story.timeline.insert(place, Timed { at, step });
            }
        }
        at
    }

    /// Delays the steps from this place on.
    pub fn postpone(&mut self, place: usize, time: Duration) {
        self.story.timeline[place..].iter_mut().for_each(|timed| timed.at += time);
    }

    /// A name that no node of the story has.
    pub fn new_name(&self) -> String {
        let mut names = (1..).map(|number| format!("new{number}"));
        names.find(|name| self.story.all_nodes().all(|node| node != name)).expect("nodes are finite")
    }

    /// Removes the steps that the state of their nodes, or the links of sites, do not allow.
    pub fn drop_impossible_steps(&mut self) {
        let mut power = PowerStates::of(&self.story);
        let has_sites = self.story.sites.are_used();
        self.story.timeline.retain_mut(|timed| {
            if let Step::Partition(sides) = &mut timed.step {
                complete_sides(sides, &power);
            }
            let is_valid = check_step(&timed.step).is_ok() && !(has_sites && shapes_network(&timed.step));
            is_valid && power.play(&timed.step).is_ok()
        });
    }

    /// The lines for which a step with variables stands.
    fn lines(&mut self, step: &str, cast: &Cast) -> Vec<String> {
        let step = step.replace("$r", cast.subject.data.row);
        let line = Vec::from_iter(step.split(' ').map(|word| self.fill(word, cast))).join(" ");
        if !line.contains("$*") {
            return vec![line];
        }
        self.story.all_nodes().map(|node| line.replace("$*", node)).collect()
    }

    fn fill(&mut self, word: &str, cast: &Cast) -> String {
        let Some(place) = word.find('$') else { return word.to_owned() };
        let variable = &word[place..place + 2];
        let text = match variable {
            "$n" => cast.node.clone(),
            "$o" => cast.other.clone(),
            "$k" => cast.subject.key.clone(),
            "$j" => {
                let name = self.new_name();
                self.story.later.push(name.clone());
                name
            }
            "$v" => format!("x{}", self.next_value()),
            // The check of cells reads puts from the high bits of a number, and increments from the low ones.
            "$u" => (self.next_value() << BITS).to_string(),
            "$i" => {
                self.increments += 1;
                (1_u64 << (BITS - 1 - self.increments % BITS)).to_string()
            }
            "$p" => (*self.rng.pick(&POINTS)).to_owned(),
            "$m" => (*self.rng.pick(&MESSAGES)).to_owned(),
            _ => variable.to_owned(),
        };
        word.replacen(variable, &text, 1)
    }

    fn next_value(&mut self) -> u64 {
        self.values += 1;
        self.values
    }

    fn parse(&self, at: Duration, line: &str) -> Step {
        let nodes = Vec::from_iter(self.story.all_nodes().cloned());
        let steps = words(line).and_then(|words| read_step(at, &mut LineReader::new(&words, &nodes)));
        steps.unwrap_or_else(|error| panic!("'{line}' is not a step: {}", error.message)).remove(0)
    }
}

/// The time from the first step of a move to its last.
pub(super) fn length_of(steps: &str) -> Duration {
    steps.split(", ").map(|step| without_pause(step).0).sum()
}

fn without_pause(step: &str) -> (Duration, &str) {
    match step.strip_prefix("after ").and_then(|rest| rest.split_once(' ')) {
        Some((time, step)) => (duration(time).expect("moves have valid times"), step),
        None => (Duration::ZERO, step),
    }
}

/// A partition must list every node that is up. Those that a change has added or started join its last side.
fn complete_sides(sides: &mut [Vec<String>], power: &PowerStates) {
    for (node, state) in power.all() {
        let is_listed = sides.iter().flatten().any(|listed| listed == node);
        if !is_listed
            && matches!(state, PowerState::On | PowerState::Paused)
            && let Some(side) = sides.last_mut()
        {
            side.push(node.to_owned());
        }
    }
}
