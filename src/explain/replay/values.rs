//! The stories of the policies `lww`, `counter` and `siblings`. Each returns the result of a read, as a scenario writes it.

use std::collections::BTreeSet;

use super::story::{KEY, ReplayStory, SETTLE, TICK, quoted};
use crate::explain::facts::RowFacts;
use crate::explain::rows::{increments, joined};
use crate::explain::writes::{losers, votes_of, whole_write};
use crate::model::{Amount, Policy, Version, WallTime};
use crate::protocol::conflict::{cell, view};

/// Maximum number of beaten writes in a story.
const LOSERS_MAX: usize = 8;
/// The deadline of a value that must have expired at the end, and of one that must not, in milliseconds.
const SHORT_LIFE: u64 = 1000;
const LONG_LIFE: u64 = 86_400_000;

pub(super) fn tell_last_write(
    story: &mut ReplayStory<'_>,
    policy: Policy,
    row: &RowFacts,
    millis: u64,
) -> String {
    let all = joined(policy, &row.held, millis).expect("the row has versions");
    let added = increments(policy, &all);
    let is_number = policy == Policy::Counter || !added.is_empty() && Amount::parse(&all.value).is_some();
    let mut value = None;
    if let Some(winner) = whole_write(policy, &all) {
        let has_ended = cell::of(&all).is_some_and(|cell| !cell.has_value) && !winner.tombstone;
        value = tell_race(story, policy, row, &winner, is_number);
        if value.take_if(|_| has_ended).is_some() {
            let author = story.author(&winner);
            expire(story, author, SHORT_LIFE);
        }
    }
    if !added.is_empty() && !all.tombstone && !is_number {
        story.admit("The text hides increments that were made beside it. They are left out, and so is the rule `sum`.");
    } else if !added.is_empty() && !all.tombstone {
        story.split(Vec::new());
        let mut sum = Amount::default();
        for (origin, amount) in added {
            let node = origin.and_then(|origin| story.of_origin(origin)).unwrap_or_else(|| {
                story.admit("Some increments are those of ended processes, whose nodes are unknown.");
                0
            });
            let text = story.value(amount.to_string().as_bytes(), true);
            sum = sum + Amount::parse(text.as_bytes()).expect("it is a number");
            story.step(match text.parse::<i64>() {
                Ok(_) => format!("add {} {KEY} {text}", story.name(node)),
                Err(_) => format!("redis {} INCRBYFLOAT {KEY} {text}", story.name(node)),
            });
        }
        story.meet((0..story.count()).collect());
        let base = value.as_ref().map_or(Some(Amount::default()), |text| Amount::parse(text.as_bytes()));
        value = base.map(|base| (base + sum).to_string()).or(value);
    }
    if let Some(deadline) = all.expires_at.filter(|_| value.is_some()) {
        expire(story, 0, if millis < deadline.0 { LONG_LIFE } else { SHORT_LIFE });
        value.take_if(|_| millis >= deadline.0);
    }
    value.map_or("absent".to_owned(), |value| quoted(&value))
}

fn expire(story: &mut ReplayStory<'_>, node: usize, life: u64) {
    story.step(format!("expire {} {KEY} {life}ms", story.name(node)));
    // The slowest clock must pass the deadline, too.
    story.now += SETTLE + story.lead(node);
}

/// Lets separated nodes write the winner and the writes that it has beaten. Returns its value.
fn tell_race(
    story: &mut ReplayStory<'_>,
    policy: Policy,
    row: &RowFacts,
    winner: &Version,
    is_number: bool,
) -> Option<String> {
    let mut writes = losers(policy, row, winner);
    writes.truncate(LOSERS_MAX);
    if writes.is_empty() {
        story.admit("No member remembers an earlier write. A restart clears the decisions of a node.");
    }
    let mut authors = Vec::from_iter(writes.iter().map(|write| story.author(write)));
    let author = story.author(winner);
    if winner.votes > 1 && writes.iter().all(|write| write.stamp != winner.stamp) {
        story.admit("The value has won a vote, but no member remembers its rival.");
        writes.insert(0, Version { value: Default::default(), ..winner.clone() });
        authors.insert(0, free_node(story, &[author].into()));
    }
    writes.insert(0, winner.clone());
    authors.insert(0, author);
    let mut voters = BTreeSet::from_iter(authors.iter().copied());
    let mut sides = Vec::new();
    if let Some(rival) = writes.get(1).filter(|rival| rival.stamp == winner.stamp && authors[1] != author) {
        let (ours, theirs) = votes_of(row, winner, rival);
        for (node, votes) in [(author, ours), (authors[1], theirs.unwrap_or(1))] {
            let mut side = BTreeSet::from([node]);
            while side.len() < usize::from(votes) {
                let voter = free_node(story, &voters);
                voters.insert(voter);
                side.insert(voter);
            }
            sides.push(side);
        }
    }
    if writes.len() > 1 {
        story.split(sides);
    }
    // The earliest timestamp is one that every clock has yet to reach.
    let lead_max = authors.iter().map(|node| story.lead(*node)).max().unwrap_or(0);
    let (mut shown, mut last, mut value) = (story.now + lead_max, None, None);
    for (write, node) in writes.iter().zip(authors).rev() {
        let gap = last
            .replace(write.stamp)
            .filter(|last| *last != write.stamp)
            .map(|last| write.stamp.millis - last.millis);
        shown += gap.map_or(0, |gap| gap.clamp(TICK, lead_max + SETTLE) / TICK * TICK);
        let (at, name) = (shown - story.lead(node) + TICK / 10, story.name(node));
        value = (!write.tombstone).then(|| story.value(&write.value, is_number));
        story.step_at(
            at,
            value
                .as_ref()
                .map_or(format!("delete {name} {KEY}"), |it| format!("put {name} {KEY} {}", quoted(it))),
        );
    }
    story.now = shown;
    story.meet(if writes.len() > 1 { voters } else { (0..story.count()).collect() });
    value
}

/// A node that is none of these.
fn free_node(story: &mut ReplayStory<'_>, taken: &BTreeSet<usize>) -> usize {
    (0..story.count())
        .find(|node| !taken.contains(node))
        .unwrap_or_else(|| story.add_node(WallTime(u64::MAX)))
}

pub(super) fn tell_siblings(story: &mut ReplayStory<'_>, row: &RowFacts, millis: u64) -> String {
    let mut versions = Vec::from_iter(view::live(&row.held, millis));
    let live = versions.len();
    if live == 0 {
        versions.extend(view::live(&row.held, 0).chain(row.held.iter().cloned()).take(1));
    }
    story.split(Vec::new());
    let mut value = String::new();
    for version in &versions {
        let node = story.author(version);
        let name = story.name(node);
        let life =
            version.expires_at.map(|_| format!(" ttl={}ms", if live > 0 { LONG_LIFE } else { SHORT_LIFE }));
        value = quoted(&story.value(&version.value, false));
        story.step(format!("put {name} {KEY} {value}{}", life.unwrap_or_default()));
        story.now += SHORT_LIFE + if live == 0 { story.lead(node) } else { 0 };
        if version.tombstone {
            story.step(format!("delete {name} {KEY}"));
        }
    }
    story.meet((0..story.count()).collect());
    match live {
        0 => "absent".to_owned(),
        1 => value,
        _ => format!("siblings {live}"),
    }
}
