//! Policy `siblings`: concurrent values are kept until a write replaces them.
//!
//! Implements dotted version vectors (Preguiça et al. 2010, Almeida et al. 2014). Each version has a dot and stores
//! the dots of the versions that its writer had seen. A merge drops every version that another version replaces.
//! Versions can therefore be merged one by one, in any order, and without other metadata.
//!
//! The stored sets are transitively closed: a version that replaces another one also replaces everything that
//! the other one replaced. Merges are commutative, associative and idempotent because of this. Clients return
//! the set in a token, which is authenticated, so a client cannot shorten it.
//!
//! Versions from before the key got this policy are [`plain`], and name nothing. A write therefore replaces them by their timestamps.
//!
//! Siblings with equal content are stored like any others, but read as one value. Programs at several sites can then resolve the
//! same conflict without causing the next one.

use std::collections::BTreeSet;

use crate::model::{Causality, Dot, DotSet, Key, Origin, Retired, Succession, Token, Version, WallTime};
use crate::protocol::conflict::key_state::{KeyState, Known};
use crate::protocol::conflict::{order, plain};

/// Maximum number of concurrent values of one key. A write that would exceed it is refused. Merges may exceed it,
/// because they keep all concurrent values.
pub const SIBLINGS_MAX: usize = 32;
/// Maximum number of runs of dots that one version replaces. A key has about one run for each process that ever wrote
/// it and whose writes are not garbage-collected yet. If there are more runs, only the latest are kept.
pub const RUNS_MAX: usize = 2048;
/// Maximum number of runs of dots in a token, which has to fit into an HTTP header. A node that receives a token adds
/// the dots that the versions in the token replaced.
pub const TOKEN_RUNS_MAX: usize = 160;
/// One less than [`RUNS_MAX`], because a writer removes its own dot from the set, which may split a run.
const WRITE_RUNS_MAX: usize = RUNS_MAX - 1;

/// The versions of its key that a writer had seen.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Saw {
    /// None: the write adds a value.
    Nothing,
    /// Those in a token from an earlier read.
    Token(Token),
    /// All that the node has.
    Everything,
}

/// Merges two sets of versions: drops those that another version replaces. The result is in dot order.
pub fn merge(ours: &[Version], theirs: &[Version]) -> Vec<Version> {
    let mut all: Vec<Version> = ours.to_vec();
    for version in theirs {
        match all.iter_mut().find(|held| held.dot == version.dot) {
            // Only a faulty disk produces two versions with one dot. All nodes choose the same one.
            Some(held) if order::beats(version, held) => *held = version.clone(),
            Some(_) => {}
            None => all.push(version.clone()),
        }
    }
    let mut replaced = DotSet::default();
    all.iter().for_each(|version| replaced.union(&replaces(version)));
    let plain_until = all.iter().filter_map(|version| version.causality.plain_until()).max();
    // A plain version that a sibling replaces has itself replaced the earlier ones.
    plain::drop_replaced(&mut all, |_, _| false);
    all.retain(|version| !replaced.contains(version.dot));
    all.retain(|version| !version.causality.is_plain() || Some(version.stamp) > plain_until);
    all.sort_by_key(|version| version.dot);
    all
}

/// The values that a read at hybrid time `millis` shows, in dot order. Of equal ones it shows the one that lives longest, so the
/// expiry of the others changes nothing.
pub(crate) fn distinct(versions: &[Version], millis: u64) -> impl Iterator<Item = &Version> {
    let live = move || versions.iter().filter(move |version| version.is_live_at(millis));
    live().filter(move |version| !live().any(|other| stands_for(other, version)))
}

/// Whether a value makes another one needless: it has the same bytes and media type, and lives longer, or as long and is the greater.
fn stands_for(value: &Version, other: &Version) -> bool {
    let end = |version: &Version| version.expires_at.unwrap_or(WallTime(u64::MAX));
    let is_ahead = || end(value).cmp(&end(other)).then_with(|| order::compare(value, other)).is_gt();
    !value.tombstone && value.content_type == other.content_type && value.value == other.value && is_ahead()
}

/// Whether a merge has dropped this sibling, although the merged versions do not name all that it had replaced.
pub(crate) fn forgets(merged: &[Version], old: &Version) -> bool {
    let Some(replaced) = old.causality.replaced_dots() else { return false };
    merged.iter().all(|new| new.dot != old.dot)
        && !merged.iter().fold(replaced.clone(), |left, new| left.minus(&replaces(new))).is_empty()
}

/// The causal context of a reader of these versions: their dots and all dots that they replaced.
///
/// For each included dot, the context also includes all lower dots of the same origin that the node has seen. If such
/// a dot belongs to this key, its version is stored or was replaced. If it belongs to another key, it has no effect
/// here. A key that one process writes often therefore needs one run instead of one run per write.
///
/// Dots that were garbage-collected together with the version that replaced them are left out: a member that
/// has them must resync. A node that [`forgets`] them this way takes over the GC cut, to demand the same.
fn context(versions: &[Version], known: Known<'_>) -> DotSet {
    let mut exact = DotSet::default();
    for version in versions {
        let replaced = replaces(version);
        let is_settled = known.collected.contains(version.dot);
        exact.union(&if is_settled { replaced.minus(&dispensable(&replaced, known)) } else { replaced });
        exact.insert(version.dot);
    }
    let mut out = exact.clone();
    for origin in exact.origins() {
        let last = exact.last(origin);
        for &(first, end) in known.seen.runs(origin).iter().take_while(|(first, _)| *first <= last) {
            out.insert_run(origin, first, end.min(last));
        }
    }
    out
}

/// The replaced dots that later writes need not name. In a resync, a node can declare only those gone that it has seen.
fn dispensable(replaced: &DotSet, known: Known<'_>) -> DotSet {
    replaced.intersection(known.collected).intersection(known.seen)
}

/// The causal context that a reader of these versions gets as a token.
pub fn token_context(versions: &[Version], known: Known<'_>) -> DotSet {
    shorten(context(versions, known), versions, TOKEN_RUNS_MAX)
}

/// Leaves out the runs of the earliest origins if there are more than `limit`. The dots of `versions` stay.
///
/// A dot that is left out belongs to a version that was replaced before. If a node still holds that version, reads
/// show it again beside the new value. The alternative would be to refuse every further write of the key.
fn shorten(dots: DotSet, versions: &[Version], limit: usize) -> DotSet {
    if dots.run_count() <= limit {
        return dots;
    }
    let present = versions.iter().map(|version| version.dot).filter(|dot| dots.contains(*dot));
    let mut out: DotSet = present.take(limit).collect();
    let runs: Vec<(Origin, u64, u64)> = dots.iter().collect();
    for (origin, first, last) in runs.into_iter().rev() {
        if out.run_count() >= limit {
            break;
        }
        out.insert_run(origin, first, last);
    }
    out
}

/// The origins of these versions and of all dots that they replaced.
pub fn origins(versions: &[Version]) -> BTreeSet<Origin> {
    let named =
        |version: &Version| replaces(version).origins().chain([version.dot.origin]).collect::<Vec<_>>();
    versions.iter().flat_map(named).collect()
}

/// The dots that a write replaces at hybrid time `millis`. Every write also replaces tombstones and expired
/// values, because a reader could not see them.
#[cfg(test)]
fn replaced_by(saw: &Saw, versions: &[Version], known: Known<'_>, millis: u64) -> DotSet {
    replaced_with(saw, versions, known, |old| !old.is_live_at(millis))
}

/// The dots that a new version replaces. It also takes the place of the values for which it [stands](stands_for), so a client
/// that repeats one write piles up nothing.
pub(crate) fn replaced_by_version(key: KeyState<'_>, saw: &Saw, new: &Version) -> DotSet {
    replaced_with(saw, key.versions, key.known, |old| !old.is_live_at(key.millis) || stands_for(new, old))
}

/// The dots that the client of a write has seen, and those of the versions that no reader would miss.
fn replaced_with(
    saw: &Saw,
    versions: &[Version],
    known: Known<'_>,
    is_needless: impl Fn(&Version) -> bool,
) -> DotSet {
    let token = match saw {
        Saw::Everything => return shorten(context(versions, known), versions, WRITE_RUNS_MAX),
        Saw::Nothing => DotSet::default(),
        Saw::Token(token) => token.context.clone(),
    };
    let is_gone = |version: &&Version| token.contains(version.dot) || is_needless(version);
    let gone: Vec<Version> = versions.iter().filter(is_gone).cloned().collect();
    let mut out = token.clone();
    for version in &gone {
        // A replaced version has itself replaced others. The set must contain these, too, even if the token lacks
        // them.
        out.union(&replaces(version));
        out.insert(version.dot);
    }
    let (settled, recent): (Vec<_>, Vec<_>) =
        gone.iter().partition(|version| known.collected.contains(version.dot));
    for version in settled {
        out = out.minus(&dispensable(&replaces(version), known));
    }
    // Nodes would otherwise take these versions for collected, too.
    recent.into_iter().for_each(|version| out.union(&replaces(version)));
    shorten(out, versions, WRITE_RUNS_MAX)
}

/// Names the dots that a new version replaces.
pub fn link(key: KeyState<'_>, saw: &Saw, version: Version) -> Version {
    let mut replaced = replaced_by_version(key, saw, &version);
    // The set contains the new version's own dot only if the token is invalid.
    replaced.remove(version.dot);
    Version { causality: Causality::Replaces(replaced), ..version }
}

/// Lets a linked version also replace the plain versions that its predecessors among `held` have replaced. A token does not tell which of
/// its versions were plain, so it replaces all that are no later than those. Under `lww`, they would have lost, too.
pub(crate) fn with_succession(held: &[Version], saw: &Saw, version: Version) -> Version {
    let Causality::Replaces(dots) = &version.causality else { return version };
    let until_of =
        |old: &Version| if old.causality.is_plain() { Some(old.stamp) } else { old.causality.plain_until() };
    let of_token = if let Saw::Token(token) = saw { Some(token.stamp) } else { None };
    let inherited = held.iter().filter(|old| dots.contains(old.dot)).filter_map(until_of);
    let Some(until) = inherited.chain(of_token).max() else { return version };
    let succession = Succession { dots: dots.clone(), plain_until: until.min(version.stamp) };
    Version { causality: Causality::Succeeds(Box::new(succession)), ..version }
}

/// Lets a tombstone take the place of siblings that have all expired. It gets their latest timestamp, so its garbage collection leaves
/// the same evidence as theirs.
pub(crate) fn marker(key: KeyState<'_>, tombstone: Version) -> Version {
    let stamp = key.versions.iter().map(|version| version.stamp).max().unwrap_or_default();
    link(key, &Saw::Nothing, Version { stamp, ..tombstone })
}

/// The same version under another dot. If the version stores which dots it replaces, the renamed version also
/// replaces the old dot.
pub fn rename(old: &Version, dot: Dot) -> Version {
    let mut new = Version { dot, ..old.clone() };
    match &mut new.causality {
        Causality::Replaces(dots) => drop(dots.insert(old.dot)),
        Causality::Succeeds(succession) => drop(succession.dots.insert(old.dot)),
        _ => {}
    }
    new
}

/// The event of a merge that adds a concurrent value.
pub fn event(key: &Key, held: &[Version], merged: &[Version]) -> Option<(&'static str, String)> {
    let values = |versions: &[Version]| distinct(versions, 0).count();
    let is_new = values(merged) > values(held).max(1);
    is_new.then(|| ("siblings-concurrent", format!("{key}: {} concurrent values", values(merged))))
}

/// Number of values that count for [`SIBLINGS_MAX`] at hybrid time `millis`, after a write that replaces `replaced`.
///
/// Equal values count once, unless they have deadlines: a write that lives shorter replaces none of them.
pub fn count_after(versions: &[Version], replaced: &DotSet, millis: u64) -> usize {
    let kept = || versions.iter().filter(|old| !replaced.contains(old.dot) && old.is_live_at(millis));
    1 + kept().filter(|old| old.expires_at.is_some() || !kept().any(|other| stands_for(other, old))).count()
}

/// The dots that a version replaces.
pub fn replaces(version: &Version) -> DotSet {
    version.causality.replaced_dots().cloned().unwrap_or_default()
}

/// Whether a node can have written a version with this dot that replaces `replaced`.
pub fn is_well_formed(dot: Dot, replaced: &DotSet) -> bool {
    !replaced.contains(dot) && replaced.run_count() <= RUNS_MAX && replaced.retired() == Retired::default()
}

#[cfg(test)]
#[path = "siblings_tests.rs"]
mod tests;
