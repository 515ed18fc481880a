//! The answers that the page gives to a click on a node. The page has no store in it, so they are computed in advance.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::Key;
use reknit_actor_sim::parts::page::PageAnswers;

use super::recording::{Recording, micros};
use super::why::Inquiry;
use super::writes::WORKLOAD;
use crate::clocks::START_MILLIS;
use crate::outcome::RunOutcome;

/// The rows that may be looked at for all answers of a page. For further keys, the page shows the command that asks.
const WORK_MAX: usize = 400_000;
const ARRIVALS_MAX: usize = 60_000;

/// The keys of violations come first, then those of the scenario's own steps.
pub(super) fn answers(outcome: &RunOutcome, recording: &Recording) -> PageAnswers {
    let (log, inquiry) = (&recording.log, Inquiry::of(recording));
    let subject = |key: &Key| key.owner().unwrap_or_else(|| key.clone());
    let is_violated =
        |key: &Key| outcome.violations.iter().any(|it| it.key.as_ref().map(subject).as_ref() == Some(key));
    let mut keys = Vec::from_iter(log.subjects());
    // A key that several nodes have written has the better story.
    let writers = |key: &Key| {
        let index = recording.key_index(key);
        BTreeSet::from_iter(
            recording.requests.iter().filter(|it| it.key == index && it.verb != "get").map(|it| it.node),
        )
        .len()
    };
    let is_small = keys.len() * recording.requests.len() <= 25 * WORK_MAX;
    keys.sort_by_cached_key(|key| {
        (
            !is_violated(key),
            key.as_bytes().starts_with(WORKLOAD.as_bytes()),
            std::cmp::Reverse(if is_small { writers(key) } else { 0 }),
        )
    });
    let mut page = PageAnswers { ask: format!("{} why", outcome.replay_command()), ..PageAnswers::default() };
    let (mut lines, mut work) = (BTreeMap::new(), 0);
    for key in &keys {
        let Some(index) = recording.key_index(key) else { continue };
        page.first_key.get_or_insert(index);
        for (node, row) in log.family(key).flat_map(|(_, by_node)| by_node) {
            let room = ARRIVALS_MAX.saturating_sub(page.arrivals.len());
            page.arrivals.extend(
                row.arrivals.iter().take(room).map(|it| (micros(it.at), it.from, *node, it.kind, index)),
            );
        }
        let moments = moments(recording, key, outcome.virtual_time);
        let size: usize = log
            .family(key)
            .flat_map(|(_, by_node)| by_node.values())
            .flat_map(|row| &row.changes)
            .map(|it| it.1.len() + 1)
            .sum();
        let cost = moments.len() * recording.names.len() * size;
        if work + cost > WORK_MAX || log.ends_at.is_some() {
            continue;
        }
        work += cost;
        for node in 0..recording.names.len() {
            let mut last = None;
            for at in &moments {
                let account = inquiry.account(node, key, None, *at);
                let brought = inquiry
                    .deliveries(node, key, &account, *at)
                    .first()
                    .map_or(-1, |(it, _)| micros(it.at) as i64);
                let texts = [account.shown].into_iter().chain(account.lines.iter().map(ToString::to_string));
                let numbers = Vec::from_iter(texts.map(|text| {
                    let next = lines.len();
                    *lines.entry(text).or_insert(next)
                }));
                if last.replace(numbers.clone()).as_ref() != Some(&numbers) {
                    page.rows.push((micros(*at), node, index, numbers, brought));
                }
            }
        }
    }
    page.lines = Vec::from_iter(
        BTreeMap::from_iter(lines.into_iter().map(|(text, number)| (number, text))).into_values(),
    );
    page
}

/// The times at which an answer about a key can change.
fn moments(recording: &Recording, key: &Key, end: Duration) -> BTreeSet<Duration> {
    let mut moments = BTreeSet::from([Duration::ZERO, end]);
    for (node, row) in recording.log.family(key).flat_map(|(_, by_node)| by_node) {
        moments.extend(row.changes.iter().map(|(at, _)| *at).chain(row.arrivals.iter().map(|it| it.at)));
        for (at, held) in &row.changes {
            let deadlines = held.iter().filter_map(|number| recording.log.version(*number).expires_at);
            let true_time = |millis: u64| {
                millis.saturating_add_signed(-recording.lead_at(*node, *at)).saturating_sub(START_MILLIS)
            };
            moments.extend(deadlines.map(|deadline| Duration::from_millis(true_time(deadline.0))));
        }
    }
    let faults = recording.events.iter().filter(|event| !["log", "agree", "broken"].contains(&event.what));
    moments.extend(faults.map(|event| event.at));
    moments.retain(|at| *at <= end);
    moments
}
