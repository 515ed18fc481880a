//! The account of one row, under each policy.

use std::collections::BTreeMap;

use super::account::{ITEMS_MAX, ValueAccount, listed};
use super::cast::{KnownCast, value_text};
use super::facts::RowFacts;
use super::forks;
use super::writes::{losers, reason, whole_write};
use crate::model::{Amount, Causality, Origin, Policy, Version, WallTime};
use crate::protocol::conflict::view::{RowShape, shape};
use crate::protocol::conflict::{cell, counter, history, order, siblings, view};

pub(super) const ABSENT: &str = "absent";

/// Why a read of a row at the time `millis` has its result.
pub(super) fn of_row(policy: Policy, row: &RowFacts, millis: u64, cast: &KnownCast) -> ValueAccount {
    let mut account = ValueAccount { shown: ABSENT.to_owned(), ..ValueAccount::default() };
    match shape(policy) {
        _ if history::transactions(&row.held).next().is_none() => {
            explain_gone(&mut account, policy, row, millis, cast)
        }
        RowShape::Register => explain_last_write(&mut account, policy, row, millis, cast),
        RowShape::Siblings => explain_siblings(&mut account, row, millis, cast),
        RowShape::History(strategy) => forks::explain_history(&mut account, strategy, row, cast),
    }
    account
}

/// A row without versions was never written, or its last version was removed.
fn explain_gone(account: &mut ValueAccount, policy: Policy, row: &RowFacts, millis: u64, cast: &KnownCast) {
    let Some(last) = history::transactions(&row.met).max_by(|one, other| order::compare(one, other)) else {
        let text = if cast.knows_past_values {
            "no write of it has reached this node"
        } else {
            "this node has no version of it"
        };
        return account.say("written", text.to_owned());
    };
    if last.deletes_history() {
        account.say("deleted", format!("by {}", cast.whence(last)));
    } else if last.is_live_at(millis) {
        return account.say("had", format!("{}, which is no longer on its disk", cast.name(last, true)));
    } else {
        *account = of_row(policy, &RowFacts { held: vec![last.clone()], ..row.clone() }, millis, cast);
    }
    account.say("removed", "its last version has left the disk".to_owned());
}

/// The versions of a row under `lww` or `counter` as one.
pub(super) fn joined(policy: Policy, held: &[Version], millis: u64) -> Option<Version> {
    match policy {
        _ if cell::applies(policy, held) => cell::joined(policy, held, millis).map(|it| it.into_owned()),
        Policy::Counter => counter::joined(held),
        _ => order::greatest(held).cloned(),
    }
}

fn explain_last_write(
    account: &mut ValueAccount,
    policy: Policy,
    row: &RowFacts,
    millis: u64,
    cast: &KnownCast,
) {
    let Some(all) = joined(policy, &row.held, millis) else { return };
    let shown = view::shown(policy, &row.held, millis);
    account.shown = shown.as_ref().map_or(ABSENT.to_owned(), |version| value_text(&version.value));
    account.sources = row.held.iter().map(|version| version.dot).collect();
    if let Some(write) = whole_write(policy, &all) {
        let has_lost_value = cell::of(&all).is_some_and(|cell| !cell.has_value);
        // A marker has no value, but an earlier version of the same write may.
        let known = row.met.iter().find(|it| has_lost_value && it.dot == write.dot && cell::of(it).is_none());
        let is_past = has_lost_value || shown.is_none();
        match (write.tombstone, has_lost_value && known.is_none()) {
            (true, _) => account.say("deleted", format!("by {}", cast.whence(&write))),
            (false, true) => account.say("written", format!("a value, by {}", cast.whence(&write))),
            (false, false) => say_written(account, known.unwrap_or(&write), is_past, cast),
        }
        explain_losers(account, policy, row, &write, is_past, cast);
    }
    explain_increments(account, policy, row, &all, cast);
    explain_deadline(account, row, &all, millis, cast);
}

fn say_written(account: &mut ValueAccount, write: &Version, is_past: bool, cast: &KnownCast) {
    account.say("written", format!("{}, by {}", cast.content(write, is_past), cast.whence(write)));
}

fn explain_losers(
    account: &mut ValueAccount,
    policy: Policy,
    row: &RowFacts,
    winner: &Version,
    is_past: bool,
    cast: &KnownCast,
) {
    let losers = losers(policy, row, winner);
    for loser in losers.iter().take(ITEMS_MAX) {
        let (rule, facts) = reason(row, winner, loser, cast);
        let text = format!("{} by {rule}: {facts}", cast.name(loser, true));
        account.decisions.push(format!("{} beats {text}", cast.name(winner, is_past)));
        account.rule(rule, "beats", text);
    }
    account.count_rest("beats", losers.len(), "earlier writes");
    if winner.votes > 1 && losers.iter().all(|loser| loser.stamp != winner.stamp) {
        let text = format!("a value with the same timestamp by vote: {} members had it first", winner.votes);
        account.rule("vote", "beats", text);
    }
    let named =
        [(winner, is_past)].into_iter().chain(losers.iter().take(ITEMS_MAX).map(|loser| (loser, true)));
    named
        .filter_map(|(write, is_past)| cast.wrong_clock(write, is_past))
        .for_each(|text| account.say("clock", text));
}

/// The increments that count in a version, by their process. `None` stands for processes that were folded into one sum.
pub(super) fn increments(policy: Policy, version: &Version) -> Vec<(Option<Origin>, Amount)> {
    if !matches!(version.causality, Causality::Cell(_) | Causality::Counter(_)) {
        return Vec::new();
    }
    let (cell, _) = cell::with_base_value(policy, version);
    let shares = cell.shares.iter().filter(|share| share.is_live()).map(|it| (Some(it.id.origin), it.sum()));
    shares.chain(cell.folded.map(|folded| (None, folded.sum))).collect()
}

fn explain_increments(
    account: &mut ValueAccount,
    policy: Policy,
    row: &RowFacts,
    all: &Version,
    cast: &KnownCast,
) {
    let mut sums: BTreeMap<&str, Amount> = BTreeMap::new();
    for (origin, amount) in increments(policy, all) {
        let author =
            origin.and_then(|origin| cast.origins.get(&origin)).map_or("ended processes", String::as_str);
        let sum = sums.entry(author).or_default();
        *sum = *sum + amount;
    }
    if sums.is_empty() || all.tombstone {
        return;
    }
    let parts = listed(sums.iter().map(|(author, sum)| format!("{sum} by {author}")));
    let text = match Amount::parse(&all.value) {
        Some(_) => format!("{parts}; each increment counts once"),
        None => format!("{parts}; a value that is no number hides this"),
    };
    account.rule("sum", "adds", text);
    if row.held.len() > 1 {
        account.decisions.push(format!("concurrent changes add up to {}: {parts}", account.shown));
    }
}

fn explain_deadline(
    account: &mut ValueAccount,
    row: &RowFacts,
    all: &Version,
    millis: u64,
    cast: &KnownCast,
) {
    let cell = cell::of(all);
    let changers = cell.iter().flat_map(|cell| &cell.shares).filter(|share| share.touched > 0);
    let mut changers =
        Vec::from_iter(changers.filter_map(|share| cast.origins.get(&share.id.origin).cloned()));
    changers.sort();
    changers.dedup();
    let ended = cell.map(|cell| cell.ended).filter(|ended| all.tombstone && *ended > WallTime(0));
    match all.expires_at.or(cell::dropped_at(&row.held)).or(ended) {
        _ if cell::is_evicted(&row.held) => {
            account.rule("deadline", "deadline", "it was evicted from a cache".to_owned())
        }
        Some(deadline) => {
            say_deadline(account, deadline, if all.tombstone { u64::MAX } else { millis }, cast)
        }
        None if !changers.is_empty() && !all.tombstone => {
            account.rule("deadline", "deadline", "it has none".to_owned())
        }
        None => return,
    }
    if !changers.is_empty() && !all.tombstone {
        let text = format!("changed by {}; of concurrent changes, the longest life wins", listed(changers));
        account.rule("deadline", "deadline", text);
    }
}

pub(super) fn say_deadline(account: &mut ValueAccount, deadline: WallTime, millis: u64, cast: &KnownCast) {
    let time = (cast.time)(deadline.0);
    if millis < deadline.0 {
        account.say("deadline", format!("it expires at {time}"));
    } else {
        account.rule("deadline", "deadline", format!("it has expired at {time}, by the clock of this node"));
    }
}

fn explain_siblings(account: &mut ValueAccount, row: &RowFacts, millis: u64, cast: &KnownCast) {
    let mut live = Vec::from_iter(view::live(&row.held, millis));
    live.sort_by(order::compare);
    if !live.is_empty() {
        account.shown = listed(live.iter().map(|version| value_text(&version.value)));
    }
    let told = Vec::from_iter(row.held.iter().filter(|it| live.is_empty() || !it.tombstone));
    account.sources = told.iter().map(|version| version.dot).collect();
    for version in told.iter().take(ITEMS_MAX) {
        match version.tombstone {
            true => account.say("deleted", format!("by {}", cast.whence(version))),
            false => say_written(account, version, !version.is_live_at(millis), cast),
        }
        version.expires_at.into_iter().for_each(|deadline| say_deadline(account, deadline, millis, cast));
    }
    account.count_rest("written", told.len(), "siblings");
    if live.len() > 1 {
        let reason = "the policy is siblings, and no writer had read another's value";
        account.rule("siblings", "keeps", format!("{} values: {reason}", live.len()));
        account
            .decisions
            .push(format!("{} stay: {reason}", listed(live.iter().map(|it| cast.name(it, false)))));
    }
    let replacer = |old: &Version| row.held.iter().find(|new| siblings::replaces(new).contains(old.dot));
    let mut replaced = Vec::from_iter(
        row.met.iter().filter(|old| !old.tombstone).filter_map(|old| Some((old, replacer(old)?))),
    );
    replaced.sort_by(|one, other| order::compare(other.0, one.0));
    for (old, new) in replaced.iter().take(ITEMS_MAX) {
        let text = format!("{}, which the client of {} had seen", cast.name(old, true), cast.author(new));
        account.rule("siblings", "replaces", text);
    }
    account.count_rest("replaces", replaced.len(), "earlier values");
}
