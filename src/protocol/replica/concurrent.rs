//! Merges under the policies that keep concurrent versions of a key.
//!
//! All new versions of a key are merged in one step, because each step reads and compares all versions of the
//! key.

use std::collections::BTreeMap;

use rand::Rng;

use super::late_edits::{LateEditFacts, may_be_deleted};
use super::{Arrival, Merged, Replica};
use crate::model::{Causality, Dot, DotSet, Entry, Key, Now, Policy, Row, Strategy, Version, WallTime};
use crate::protocol::conflict::history::shelving;
use crate::protocol::conflict::history::sides::{self, ForkWitness};
use crate::protocol::conflict::validation::is_well_formed;
use crate::protocol::conflict::{cell, counter, history, merge, siblings};
use crate::protocol::gc::evidence;
use crate::storage::rows::{self, Record};
use crate::storage::{Storage, StorageError};

impl Replica {
    /// Groups the entries whose policy keeps concurrent versions by key. The numbers are positions in
    /// `entries`.
    pub(super) fn concurrent_groups<'a>(&self, entries: &'a [Entry]) -> BTreeMap<&'a Key, Vec<usize>> {
        let mut groups: BTreeMap<&Key, Vec<usize>> = BTreeMap::new();
        if !self.policies.is_empty() {
            let concurrent =
                entries.iter().enumerate().filter(|(_, one)| self.policy(&one.key).keeps_concurrent());
            concurrent.for_each(|(at, entry)| groups.entry(&entry.key).or_default().push(at));
        }
        groups
    }

    /// Merges entries of one key. Returns a result for each.
    pub(super) fn merge_group(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[&Entry],
        arrival: Arrival,
    ) -> Result<Vec<Merged>, StorageError> {
        let mut results: Vec<Merged> = entries.iter().map(|entry| self.check(entry, arrival)).collect();
        let Some(first) = results.iter().position(|result| *result == Merged::Won) else {
            return Ok(results);
        };
        let key = &entries[first].key;
        let policy = self.policy(key);
        let current = match policy.is_history() {
            true => self.history_for_merge(store, key, entries, &mut results)?,
            false => rows::record(store, key)?,
        };
        let current = self.saved(store, key, &current)?;
        let held = current.versions();
        if arrival == Arrival::Repaired {
            self.drop_collected(now, policy, held, entries, &mut results);
            if policy.is_history() {
                self.drop_deleted(now, store, held, entries, &mut results)?;
            }
        }
        let is_new = |(_, result): &(&&Entry, &Merged)| **result == Merged::Won;
        let new: Vec<&Entry> = entries.iter().zip(&results).filter(is_new).map(|(entry, _)| *entry).collect();
        let versions: Vec<Version> = new.iter().map(|entry| entry.version.clone()).collect();
        let mut was_lost = false;
        for version in &versions {
            was_lost |= self.forget_lost(store, held, version.dot)?;
            self.clock.observe(version.stamp, now);
        }
        if policy.is_history() && !versions.is_empty() {
            let merged = history::merge(held, &versions);
            if !self.damage.damaged.contains_key(key) {
                self.owe_notes(now, store, key, held, &merged)?;
            }
            let [lacked_base, lacks_base] =
                [held, &merged].map(|row| history::lacks_base_of_fork(row, &self.dots.seen));
            self.has_fork_base_changed |= lacked_base != lacks_base;
            if lacks_base && !lacked_base || self.misses_branch(&versions, &merged) {
                self.branch_missed_at = Some(now.mono);
            }
            let retired = self.dots.seen.retired().below;
            let is_late_delete =
                |new: &Version| new.deletes_history() && new.dot.origin.generation() < retired;
            if arrival == Arrival::Repaired && versions.iter().any(is_late_delete) {
                self.late_delete_at = Some(now.mono);
                self.has_fork_base_changed = true;
            }
        }
        let merged = self.add_concurrent(store, policy, key, held, &versions)?;
        for (entry, result) in entries.iter().zip(&mut results).filter(|(_, result)| **result == Merged::Won)
        {
            if !merged.contains(entry.version.dot) {
                *result = Merged::Lost;
            }
        }
        if was_lost && policy.is_history() {
            let retired = self.dots.seen.retired().below;
            rows::late::add(store, &merged.of_origins(|origin| origin.generation() < retired))?;
        }
        if was_lost && !merged.is_empty() {
            // The digests may still include the lost row, and would now include it twice.
            self.chunks.recount(store, key.as_bytes())?;
        }
        Ok(results)
    }

    /// Adds versions to those that this node has. Returns the dots of the new versions that are stored now.
    pub(super) fn add_concurrent(
        &mut self,
        store: &mut impl Storage,
        policy: Policy,
        key: &Key,
        held: &[Version],
        new: &[Version],
    ) -> Result<DotSet, StorageError> {
        let versions = merge::merge(policy, held, new);
        for version in new {
            self.mark(version.dot);
        }
        for old in held.iter().chain(new).filter(|old| siblings::forgets(&versions, old)) {
            if !self.dots.collected.contains(old.dot) {
                self.news.forgotten.insert(old.dot);
            }
        }
        if versions == held {
            return Ok(DotSet::default());
        }
        self.news.notices.extend(merge::events(policy, key, held, &versions));
        if policy.is_history() && versions.iter().any(Version::deletes_history) {
            self.news.histories_with_deletes.insert(key.clone());
        }
        let is_gone = |parent| self.dots.seen.contains(parent) || self.dots.collected.contains(parent);
        let orphans = new.iter().filter(|new| history::missing_parents(new, &versions).any(is_gone));
        rows::late::add(store, &orphans.map(|orphan| orphan.dot).collect())?;
        let new: DotSet = new.iter().map(|version| version.dot).collect();
        let stored = versions.iter().map(|version| version.dot).filter(|dot| new.contains(*dot)).collect();
        self.set_row(store, key, &Row { versions }, held)?;
        Ok(stored)
    }

    /// The recent versions of a history if these suffice for a merge, and otherwise all. Sets the result to `Known` for stored entries.
    fn history_for_merge(
        &self,
        store: &impl Storage,
        key: &Key,
        entries: &[&Entry],
        results: &mut [Merged],
    ) -> Result<Record, StorageError> {
        let recent = rows::recent(store, key)?;
        if !recent.is_sound() || !rows::has_shelf(store, key)? {
            return Ok(recent);
        }
        let mut new = Vec::new();
        for (entry, result) in entries.iter().zip(results).filter(|(_, result)| **result == Merged::Won) {
            match rows::is_stored_apart(store, key, &entry.version)? {
                true => *result = Merged::Known,
                false => new.push(entry.version.clone()),
            }
        }
        let is_unseen = new.iter().all(|version| !self.dots.seen.contains(version.dot));
        if new.is_empty() || is_unseen && shelving::is_recent_enough(recent.versions(), &new) {
            return Ok(recent);
        }
        rows::record(store, key)
    }

    /// Whether a side note among the `new` versions names a branch that no stream will bring, because its origin is retired.
    fn misses_branch(&self, new: &[Version], merged: &[Version]) -> bool {
        let is_missed = |branch: Dot| {
            let is_retired = branch.origin.generation() < self.dots.seen.retired().below;
            is_retired && !history::knows(merged, branch)
        };
        let mut notes = new.iter().filter_map(Version::side_note);
        notes.any(|note| is_missed(note.had) || is_missed(note.lacked))
    }

    /// Finds the side notes that a merge of a history calls for.
    fn owe_notes(
        &mut self,
        now: Now,
        store: &impl Storage,
        key: &Key,
        held: &[Version],
        merged: &[Version],
    ) -> Result<(), StorageError> {
        let witness = ForkWitness { member: self.member, origin: self.author.origin, now: now.wall };
        let mut failure = None;
        let arrival = |dot| rows::place(store, dot).map_err(|error| failure = Some(error)).ok().flatten();
        let notes = sides::owed_notes(witness, held, merged, arrival);
        self.news.owed_notes.extend(notes.into_iter().map(|note| (key.clone(), note)));
        failure.map_or(Ok(()), Err)
    }

    /// Writes a side note, unless the key is gone or has it already.
    pub(crate) fn write_note(
        &mut self,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        key: Key,
        note: Causality,
        author_joined: WallTime,
    ) -> Result<Option<Entry>, StorageError> {
        let mut record = rows::recent(store, &key)?;
        let unnamed = sides::version(note.clone(), Dot::NEVER, author_joined);
        if rows::has_shelf(store, &key)? && !shelving::is_recent_enough(record.versions(), &[unnamed]) {
            record = rows::record(store, &key)?;
        }
        let held = record.versions();
        if held.is_empty() || held.iter().any(|version| version.causality == note) {
            return Ok(None);
        }
        let version = sides::version(note, self.next_dot(rng), author_joined);
        self.mark(version.dot);
        let versions = history::merge(held, std::slice::from_ref(&version));
        self.set_row(store, &key, &Row { versions }, held)?;
        Ok(Some(Entry { key, version }))
    }

    /// Sets the result to `Known` for the versions of a history that this node has garbage-collected with their delete, unless
    /// the others need them. A large row arrives in parts, so each version is judged without that delete.
    fn drop_deleted(
        &self,
        now: Now,
        store: &impl Storage,
        held: &[Version],
        entries: &[&Entry],
        results: &mut [Merged],
    ) -> Result<(), StorageError> {
        let (mut deleted, mut others) = (Vec::new(), Vec::new());
        let is_held = |dot: Dot| held.binary_search_by_key(&dot, |held| held.dot).is_ok();
        for (entry, result) in entries.iter().zip(results).filter(|(_, result)| **result == Merged::Won) {
            let Version { dot, stamp, .. } = entry.version;
            let counts_as_collected = self.dots.collected.contains(dot) && self.dots.seen.contains(dot);
            let keeps_branches =
                matches!(self.policy(&entry.key).strategy(), Some(Strategy::PreferLocal | Strategy::Fail));
            let facts = LateEditFacts {
                counts_as_collected,
                // This reads the disk, so it is asked only where it matters.
                was_seen: counts_as_collected
                    && keeps_branches
                    && rows::has_seen(store, &self.dots.seen, dot)?,
                names_held_rival: entry.version.side_note().is_some_and(|note| is_held(note.lacked)),
                keeps_branches,
            };
            // A delete with a timestamp far ahead may have left no evidence (regression `delete_of_a_history_from_the_far_future`).
            let is_far_delete = entry.version.deletes_history() && self.clock.is_far(stamp, now);
            match may_be_deleted(facts) && (is_far_delete || evidence::is_deleted(store, &entry.key, stamp)?)
            {
                true => deleted.push((&entry.version, result)),
                false => others.push(entry.version.clone()),
            }
        }
        let old = Vec::from_iter(deleted.iter().map(|(version, _)| Version::clone(version)));
        if !old.is_empty() && !history::needs(&history::merge(held, &others), &old) {
            deleted.into_iter().for_each(|(_, result)| *result = Merged::Known);
        }
        Ok(())
    }

    /// Whether any keys have a policy that [may forget](merge::may_forget) replaced versions.
    pub(crate) fn may_forget(&self) -> bool {
        self.policies.rules().any(|(_, policy)| merge::may_forget(policy))
    }

    /// The siblings that merges have [forgotten](siblings::forgets) since the last call. They belong in `collected`.
    pub(crate) fn take_forgotten(&mut self) -> DotSet {
        std::mem::take(&mut self.news.forgotten)
    }

    /// Replaces the concurrent versions of a counter or a cell by one. Returns whether there were several.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn join_counter(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        key: &Key,
        author_joined: WallTime,
    ) -> Result<bool, StorageError> {
        let record = rows::record(store, key)?;
        let policy = self.policy(key);
        if record.versions().len() > 1 && cell::applies(policy, record.versions()) {
            let millis = self.clock.for_writes(now).millis_for(record.versions());
            let joined = cell::joined(policy, record.versions(), millis);
            let joined = joined.expect("the row has versions").into_owned();
            let version = Version { dot: self.next_dot(rng), author_joined, ..joined };
            self.replace_row(store, Entry { key: key.clone(), version }, record.versions())?;
            return Ok(true);
        }
        let Some(joined) = counter::joined(record.versions()).filter(|_| record.versions().len() > 1) else {
            return Ok(false);
        };
        let (stamp, dot) = (self.clock.issue(now, joined.stamp), self.next_dot(rng));
        self.mark(dot);
        let version = Version { stamp, dot, author_joined, ..joined };
        self.set_row(store, key, &Row::one(version), record.versions())?;
        Ok(true)
    }

    /// The preliminary result for an entry, before its key is read. `Won` means that the entry has to be merged.
    fn check(&self, entry: &Entry, arrival: Arrival) -> Merged {
        if !is_well_formed(&entry.version) {
            Merged::Malformed
        } else if arrival == Arrival::Replicated && self.dots.seen.contains(entry.version.dot) {
            Merged::Known
        } else {
            Merged::Won
        }
    }

    /// Sets the result to `Known` for entries that this node stores, and for garbage-collected ones that must not
    /// come back.
    fn drop_collected(
        &self,
        now: Now,
        policy: Policy,
        held: &[Version],
        entries: &[&Entry],
        results: &mut [Merged],
    ) {
        let is_collected = |version: &Version| self.dots.collected.contains(version.dot);
        let versions: Vec<Version> = entries.iter().map(|entry| entry.version.clone()).collect();
        let truncated = match versions.iter().any(is_collected) {
            true => merge::truncated(policy, &merge::merge(policy, held, &versions)),
            false => DotSet::default(),
        };
        for (version, result) in versions.iter().zip(results).filter(|(_, result)| **result == Merged::Won) {
            let is_gone = self.is_over(now, version) || truncated.contains(version.dot);
            let is_held =
                held.binary_search_by_key(&version.dot, |held| held.dot).is_ok_and(|at| held[at] == *version);
            if is_held || is_collected(version) && is_gone {
                *result = Merged::Known;
            }
        }
    }
}

#[cfg(test)]
#[path = "concurrent_tests.rs"]
mod tests;
