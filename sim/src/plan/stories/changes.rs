//! The changes that make a variation. A change that does not suit its story leaves it as it is.

use std::time::Duration;

use reknit::internals::model::{Ack, Strategy};
use reknit::internals::node::buggify::RareBehavior;

use super::data::{self, REPLACEMENTS, STRING, Subject};
use super::editor::{Cast, Editor, length_of};
use super::faults::{ADDED, NEW_RULES};
use crate::scenario::placement::rules;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Draw, PlacementStep, ProcessStep, Scenario, SharedStep, Step, Timed};

pub(super) type Change = fn(&mut Editor);

/// The changes with their weights.
pub(super) const CHANGES: [(u64, Change); 13] = [
    (8, add_fault),
    (4, add_write),
    (3, add_reads),
    (3, change_pause),
    (2, swap_steps),
    (1, omit_step),
    (2, change_node),
    (1, add_node),
    (1, change_oldest_node),
    (2, change_policy),
    (2, change_type),
    (2, add_placement),
    (3, change_setting),
];

/// Pauses as long as a race, a probe and a garbage collection, in milliseconds.
const PAUSES: [(u64, u64); 3] = [(0, 40), (100, 600), (2000, 3500)];
/// Steps before this time set the cluster up, and its nodes start.
const SETUP: Duration = Duration::from_millis(700);

fn add_fault(editor: &mut Editor) {
    let steps = editor.rng.weighted(&ADDED);
    // The links of sites name all their nodes.
    if steps.contains("$j") && editor.story.sites.are_used() {
        return;
    }
    let at = any_time(editor);
    let cast = any_cast(editor, at);
    if steps.contains("restore") && !has_saved_disk(&editor.story, &cast.node) {
        let earlier = editor.rng.between(SETUP, at);
        editor.insert(earlier, "snapshot $n", &cast);
    }
    // The story waits for the move, or goes on during it.
    if editor.rng.chance(50) {
        let place = editor.story.timeline.partition_point(|timed| timed.at <= at);
        editor.postpone(place, length_of(steps));
    }
    let end = editor.insert(at, steps, &cast);
    if editor.rng.chance(40) {
        read_repeatedly(editor, end, &cast);
    }
}

fn add_write(editor: &mut Editor) {
    let at = any_time(editor);
    let cast = any_cast(editor, at);
    let data = cast.subject.data;
    let steps = *editor.rng.pick(&[&data.writes[..], data.rare_writes].concat());
    editor.insert(at, steps, &cast);
}

/// A client reads at one time, and again at another time and node. A mirror then continues from its cursor.
fn add_reads(editor: &mut Editor) {
    for _ in 0..2 {
        let at = any_time(editor);
        let cast = any_cast(editor, at);
        read_repeatedly(editor, at, &cast);
    }
}

/// Reads at growing intervals, because the states after a fault are short.
fn read_repeatedly(editor: &mut Editor, mut at: Duration, cast: &Cast) {
    for round in 0..3 {
        at += Duration::from_millis(editor.rng.number(1, 20 << (2 * round)));
        let read = *editor.rng.pick(cast.subject.data.reads);
        editor.insert(at, read, cast);
    }
}

/// Changes the time before a step, and moves all later steps with it.
fn change_pause(editor: &mut Editor) {
    let Some(place) = any_place(editor) else { return };
    let before = place.checked_sub(1).map_or(SETUP, |before| editor.story.timeline[before].at.max(SETUP));
    let old = editor.story.timeline[place].at - before;
    let new = any_pause(editor);
    editor.story.timeline[place..].iter_mut().for_each(|timed| timed.at = timed.at + new - old);
}

fn swap_steps(editor: &mut Editor) {
    let Some(place) = any_place(editor) else { return };
    if let [first, second, ..] = &mut editor.story.timeline[place..] {
        std::mem::swap(&mut first.step, &mut second.step);
    }
}

fn omit_step(editor: &mut Editor) {
    if let Some(place) = any_place(editor) {
        editor.story.timeline[place].step = Step::Shared(SharedStep::Wait);
    }
}

/// Moves a request to another node. A fault takes the later faults of its node along, so that a restart follows its crash.
fn change_node(editor: &mut Editor) {
    let Some(place) = any_place(editor) else { return };
    let new = editor.rng.pick(&editor.story.nodes).clone();
    let steps = &mut editor.story.timeline[place..];
    let is_request = steps[0].step.is_of_client();
    let Some(old) = steps[0].step.nodes_mut().pop().cloned() else { return };
    let moved = steps.iter_mut().filter(|timed| timed.step.is_of_client() == is_request);
    for timed in moved.take(if is_request { 1 } else { usize::MAX }) {
        for node in timed.step.nodes_mut() {
            if *node == old {
                node.clone_from(&new);
            } else if *node == new {
                node.clone_from(&old);
            }
        }
    }
}

fn add_node(editor: &mut Editor) {
    if !editor.story.sites.are_used() {
        let name = editor.new_name();
        editor.story.nodes.push(name);
    }
}

fn change_oldest_node(editor: &mut Editor) {
    if !editor.story.sites.are_used() {
        editor.story.nodes = editor.rng.shuffled(&editor.story.nodes);
    }
}

fn change_policy(editor: &mut Editor) {
    let Some(subject) = any_plain_subject(editor) else { return };
    let policy = match editor.rng.number(0, 3) {
        0 if subject.data != &STRING => "lww".to_owned(),
        0 | 1 => "siblings".to_owned(),
        2 => "history".to_owned(),
        _ => format!("history:{}", editor.rng.pick(&Strategy::ALL).name()),
    };
    editor.story.set_policy(&subject.key, &policy);
}

/// Replaces each request for a string by the like request for another type of data.
fn change_type(editor: &mut Editor) {
    let Some(old) = any_plain_subject(editor).filter(|subject| subject.data == &STRING) else { return };
    let data = *editor.rng.pick(&REPLACEMENTS);
    let new = Subject { key: format!("{}/{}", data.key, old.key), data };
    if let Some(policy) = data.policy {
        editor.story.set_policy(data.key, policy);
    }
    for Timed { at, step } in std::mem::take(&mut editor.story.timeline) {
        let (node, steps) = match &step {
            Step::Put { node, key, .. } if key == old.key.as_bytes() => {
                (node, *editor.rng.pick(&[data.writes[0], data.writes[0], data.writes[2], data.writes[3]]))
            }
            Step::Delete { node, key, .. } if key == old.key.as_bytes() => (node, data.writes[1]),
            Step::Get { node, key, .. } if key == old.key.as_bytes() => (node, data.reads[0]),
            Step::Corrupt(node, Some(key)) if key == old.key.as_bytes() => (node, "corrupt $n $r"),
            _ => {
                editor.story.timeline.push(Timed { at, step });
                continue;
            }
        };
        let cast = Cast { node: node.clone(), other: node.clone(), subject: new.clone() };
        editor.insert(at, steps, &cast);
    }
}

/// Gives a story without placement rules some, from its start or from a restart of all nodes on. New rules wait for all members.
fn add_placement(editor: &mut Editor) {
    editor.story.config.named.insert("rules_wait".into(), "true".into());
    if editor.story.placements().next().is_some() {
        return;
    }
    if editor.rng.chance(30) {
        let at = any_time(editor);
        let cast = any_cast(editor, at);
        editor.insert(at, NEW_RULES, &cast);
        return;
    }
    let rule = rules(editor.rng.pick::<&str>(&["=1x2", "=2x2", "=2x1", "=1x3"])).expect("these are rules");
    let step = Step::Placement(PlacementStep::Rules(rule));
    editor.story.timeline.insert(0, Timed { at: Duration::ZERO, step });
}

fn change_setting(editor: &mut Editor) {
    let Editor { story, rng, .. } = editor;
    let millis = Duration::from_millis;
    match rng.number(0, 6) {
        0 | 1 if !story.sites.are_used() => story.config.stream_credit = Some(*rng.pick(&[1, 4000])),
        2 if !story.sites.are_used() => story.network.delay = Draw::Each(millis(5)..=millis(60)),
        3 => story.clocks.all.granularity = millis(100),
        4 => story.config.buggify = vec![rng.pick(&RareBehavior::NAMES).1],
        5 => story.timeline.iter_mut().for_each(|timed| ask_majority(&mut timed.step)),
        _ => story.config.tombstone_grace = Some(millis(200)),
    }
}

fn ask_majority(step: &mut Step) {
    match step {
        Step::Put { options, .. } | Step::Delete { options, .. } => options.ack = Ack::Majority,
        Step::Get { asked, .. } => *asked = Ack::Majority,
        _ => {}
    }
}

/// The place of any step after the setup.
fn any_place(editor: &mut Editor) -> Option<usize> {
    let timeline = &editor.story.timeline;
    let first = timeline.partition_point(|timed| timed.at < SETUP);
    (first < timeline.len()).then(|| editor.rng.number(first as u64, timeline.len() as u64 - 1) as usize)
}

/// A time near a step, mostly after it.
fn any_time(editor: &mut Editor) -> Duration {
    let near = any_place(editor).map_or(SETUP, |place| editor.story.timeline[place].at);
    let pause = any_pause(editor);
    if editor.rng.chance(25) { near.saturating_sub(pause).max(SETUP) } else { near + pause }
}

fn any_pause(editor: &mut Editor) -> Duration {
    let (least, most) = *editor.rng.pick(&PAUSES);
    Duration::from_millis(editor.rng.number(least, most))
}

/// Two nodes that have started by this time, and a key that the story uses.
fn any_cast(editor: &mut Editor, at: Duration) -> Cast {
    let mut power = PowerStates::of(&editor.story);
    for timed in editor.story.timeline.iter().take_while(|timed| timed.at <= at) {
        // An impossible step changes nothing, and is dropped later.
        let _ = power.play(&timed.step);
    }
    let started = power.all().filter(|(_, state)| *state != PowerState::Later);
    let nodes = editor.rng.shuffled(&Vec::from_iter(started.map(|(node, _)| node.to_owned())));
    let subjects = data::subjects(&editor.story);
    let subject = match subjects.is_empty() {
        true => Subject { key: "added".to_owned(), data: &STRING },
        false => editor.rng.pick(&subjects).clone(),
    };
    Cast { node: nodes[0].clone(), other: nodes[nodes.len() - 1].clone(), subject }
}

/// A key whose values are no numbers, and that no Redis command uses.
fn any_plain_subject(editor: &mut Editor) -> Option<Subject> {
    let mut subjects = data::subjects(&editor.story);
    subjects.retain(|subject| subject.data.writes[0] == STRING.writes[0]);
    let subject = (!subjects.is_empty()).then(|| editor.rng.pick(&subjects).clone())?;
    let is_other_use = |step: &Step| {
        let line = step.to_string();
        ["add ", "expire ", "incr ", "redis "].iter().any(|verb| line.starts_with(verb))
            && line.contains(&format!(" {}", subject.key))
    };
    (!editor.story.timeline.iter().any(|timed| is_other_use(&timed.step))).then_some(subject)
}

fn has_saved_disk(story: &Scenario, node: &str) -> bool {
    story.timeline.iter().any(|timed| {
        matches!(&timed.step, Step::Backup(saved) | Step::Process(saved, ProcessStep::Snapshot) if saved == node)
    })
}
