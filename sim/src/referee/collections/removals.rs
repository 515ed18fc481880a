//! MERGE and QUEUE for single rows: a tombstone needs a client's request or a final expiry, and each item has its own row.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::collection::CollectionKind;
use reknit::internals::model::{Causality, Dot, Key, Request, Version, VersionId};

use super::rows::{LIFE, ModelLife, bounds, lives, value_of};
use crate::check::Finding;
use crate::check::dump::{is_probe, tag};
use crate::check::promises::{MERGE, QUEUE};
use crate::referee::losses::{evicted_deadline, is_marker};
use crate::referee::state::Referee;

#[derive(Debug, Default)]
pub(crate) struct RowRemovals {
    /// The tombstones with a reason that the oracle does not know yet, each with its node.
    pub new: Vec<(usize, Key, VersionId)>,
    /// The elements that have got a marker since. Their versions have no order, because a renewal may follow.
    pub dropped: Vec<Key>,
    /// Whether clocks differ by more than nodes allow.
    pub have_clocks_drifted: bool,
    /// The nodes that have left or were removed. A sweep does not wait for their renewals.
    pub former: BTreeSet<usize>,
    /// The node of each put or delete of an owner.
    pub(super) writers: BTreeMap<Dot, usize>,
    /// The rows that a put or a delete of their owner has to remove in the current input.
    doomed: BTreeMap<Key, Vec<Version>>,
    /// By node, the versions that it has removed without a tombstone. Its clients must never see them again.
    pub hidden: BTreeMap<usize, BTreeMap<Key, Vec<Version>>>,
    /// The collections that a client has asked a node to clear, replace or trim. The record of a removal does not show corrupt rows.
    pub(in crate::referee) cleared: BTreeSet<(usize, Key)>,
    /// By owner, the last element that a sweep has removed.
    swept: BTreeMap<Key, SweptElement>,
}

#[derive(Debug)]
struct SweptElement {
    key: Key,
    /// The time of its write, and the moment.
    written: (u64, u64),
    /// The floor by which it was removed, and the lives from which that follows.
    floor: u64,
    lives: Vec<ModelLife>,
}

impl RowRemovals {
    /// Whether clocks have drifted, or a member has gone.
    pub fn is_any_renewal_at_risk(&self) -> bool {
        self.have_clocks_drifted || !self.former.is_empty()
    }
}

impl Referee {
    /// A node is about to store a row in its turn. Judges the versions that it has written itself.
    pub(in crate::referee) fn storing(&mut self, node: usize, key: &Key, row: &[Version]) {
        for version in self.unknown(key, row) {
            let fault = match key.owner() {
                Some(_) if evicted_deadline(version).is_some() => {
                    self.judge_evicted(node, key, version).map(|text| (MERGE, text))
                }
                Some(owner) if is_marker(version) => {
                    self.judge_marker(node, &owner, key).map(|text| (MERGE, text))
                }
                Some(owner) if version.tombstone => {
                    self.judge_tombstone(node, &owner, key, version).map(|text| (MERGE, text))
                }
                Some(owner) => self.judge_value(&owner, key, version),
                None if version.votes == 0 && self.is_asked_for(node, key, key) => {
                    self.removals.writers.insert(version.dot, node);
                    let elements = self.element_rows_at(node, key);
                    self.removals.doomed.extend(elements);
                    None
                }
                None => None,
            };
            self.findings.extend(fault.map(|(code, text)| (node, Finding::of_key(code, key, text))));
        }
    }

    /// The records of a node's removals cover these rows. After a start, their requests are unknown.
    pub(in crate::referee) fn hiding(&mut self, node: usize, rows: Vec<(Key, Vec<Version>)>, is_start: bool) {
        for (key, row) in rows {
            let owner = key.owner().expect("an element has an owner");
            let mut asked = self.processes[&node].open.values().flat_map(|open| &open.parts);
            let has_reason = is_start
                || self.is_hidden(node, &key, &row)
                || self.keys.get(&key).is_some_and(|ledger| ledger.upset_at > 0)
                || self.is_asked_for(node, &owner, &key)
                || asked.any(|part| part.key.names_ranges() && part.key.owner().as_ref() == Some(&owner));
            if !has_reason {
                let text = "a removal covers this element, which was written after it";
                self.findings.push((node, Finding::of_key(MERGE, &key, text)));
            }
            self.moment += 1;
            self.held.row_changed(node, &key);
            self.removals.hidden.entry(node).or_default().insert(key, row);
        }
    }

    /// Whether a node has removed these versions of a row, which have no tombstone yet.
    pub(super) fn is_hidden(&self, node: usize, key: &Key, row: &[Version]) -> bool {
        let hidden = self.hidden_versions(node, key);
        !row.is_empty() && row.iter().all(|version| hidden.iter().any(|it| it.dot == version.dot))
    }

    fn hidden_versions(&self, node: usize, key: &Key) -> &[Version] {
        self.removals.hidden.get(&node).and_then(|rows| rows.get(key)).map_or(&[], Vec::as_slice)
    }

    /// Whether any node has stored an element under this key.
    pub fn has_had_elements(&self, owner: &Key) -> bool {
        self.ledgers_of(owner).any(|(key, _)| key.element().is_some())
    }

    /// A removed element whose node still has its row.
    pub fn unfinished_removal(&self, node: usize) -> Option<Key> {
        let mut hidden = self.removals.hidden.get(&node)?.iter();
        let is_left =
            |key: &Key, old: &Version| self.keys.get(key).is_some_and(|it| it.dots(node).contains(&old.dot));
        hidden.find(|(key, row)| row.iter().all(|old| is_left(key, old))).map(|(key, _)| key.clone())
    }

    /// A disk has this row after a crash. The reasons of its last turn are unknown.
    pub(in crate::referee) fn found_row(&mut self, node: usize, key: &Key, row: &[Version]) {
        let Some(owner) = key.owner() else { return };
        for version in self.unknown(key, row).into_iter().filter(|version| version.tombstone) {
            self.removals.swept.remove(&owner);
            self.removals.dropped.extend(is_marker(version).then(|| key.clone()));
            self.removals.new.push((node, key.clone(), version.id()));
        }
    }

    pub(super) fn judge_cleared(&mut self, node: usize) {
        for (key, row) in std::mem::take(&mut self.removals.doomed) {
            let is_kept = |version: &Version| self.keys[&key].disks[&node].has_sound(version.dot);
            if row.iter().all(is_kept) && !self.is_hidden(node, &key, &row) {
                self.findings.push((
                    node,
                    Finding::of_key(MERGE, &key, "a put or a delete of its owner has left this element"),
                ));
            }
        }
    }

    /// Whether no disk, member or replica has come or gone since a moment, and no row of this collection was ever corrupt.
    pub(super) fn is_steady_since(&self, owner: &Key, moment: u64) -> bool {
        self.upset_at <= moment && self.upset_ledgers_of(owner).next().is_none()
    }

    pub(in crate::referee) fn unknown<'a>(&self, key: &Key, row: &'a [Version]) -> Vec<&'a Version> {
        row.iter()
            .filter(|it| self.keys.get(key).is_none_or(|ledger| !ledger.versions.contains_key(&it.dot)))
            .collect()
    }

    /// Whether an open request deletes this row or the head of its collection, or replaces its owner.
    fn is_asked_for(&self, node: usize, owner: &Key, row: &Key) -> bool {
        let process = &self.processes[&node];
        let requests = process.open.values().chain(process.forwarded.values());
        requests.flat_map(|open| &open.parts).any(|part| match &part.write {
            Some(Request::Put { key, .. }) => key == owner,
            Some(Request::Delete { key, .. }) => {
                key == row || tag(key).is_none() && key.owner().as_ref().unwrap_or(key) == owner
            }
            _ => false,
        })
    }

    /// A marker needs a deadline that has passed at its node. VANISH judges what other nodes knew.
    fn judge_marker(&mut self, node: usize, owner: &Key, key: &Key) -> Option<String> {
        self.removals.dropped.push(key.clone());
        let (_, time) = value_of(&self.row_at(node, key))?;
        let (floor, _) = bounds(&lives(&self.life_rows_at(node, owner)), self.latest.0);
        (time >= floor)
            .then(|| format!("dropped an element of {time}, but only those before {floor} have expired"))
    }

    /// The marker of an eviction takes the place of versions that the record of a removal covers. VANISH judges its reason.
    fn judge_evicted(&mut self, node: usize, key: &Key, marker: &Version) -> Option<String> {
        self.removals.dropped.push(key.clone());
        let hidden = self.hidden_versions(node, key).iter().map(|version| version.stamp).max();
        // After a corrupt marker, the record may cover the version that a peer has brought back.
        let was_corrupt = self.keys.get(key).is_some_and(|ledger| ledger.upset_at > 0);
        (hidden != Some(marker.stamp) && !was_corrupt)
            .then(|| "evicted an element that no eviction covers".to_owned())
    }

    fn judge_tombstone(&mut self, node: usize, owner: &Key, key: &Key, new: &Version) -> Option<String> {
        let hidden = self.hidden_versions(node, key);
        if hidden.iter().map(|version| version.stamp).max() == Some(new.stamp) {
            self.removals.new.push((node, key.clone(), new.id()));
            return None;
        }
        let old = &self.row_at(node, key)[..];
        let was_corrupt = self.keys.get(key).is_some_and(|ledger| ledger.upset_at > 0);
        // A delete leaves the deadlines of its collection, unless they are corrupt.
        let is_asked_for = (key.element().is_some() || was_corrupt) && self.is_asked_for(node, owner, key);
        let fault = match value_of(old) {
            _ if is_probe(key) || is_asked_for && was_corrupt => None,
            // The collector joins concurrent versions, and a resync gives a version a new dot.
            None if !old.is_empty() || was_corrupt => return None,
            None => Some("wrote a tombstone for a row that it does not have".into()),
            Some((_, time)) => {
                let fault = if is_asked_for { None } else { self.judge_sweep(node, owner, key, time) };
                let is_repaired_and_removed = was_corrupt
                    && old.iter().all(|version| version.stamp == new.stamp)
                    && self.removals.cleared.contains(&(node, owner.clone()));
                let fault = fault.filter(|_| !is_repaired_and_removed);
                // The oracle judges the deletes that a repair or a resync repeats.
                if fault.is_some()
                    && (was_corrupt || new.causality != Causality::None && self.was_resynced(key))
                {
                    return None;
                }
                let stamp = old.iter().map(|version| version.stamp).max()?;
                fault.or((new.stamp != stamp && !was_corrupt)
                    .then(|| format!("removed the row @{stamp} with a tombstone @{}", new.stamp)))
            }
        };
        self.removals.new.push((node, key.clone(), new.id()));
        fault
    }

    /// No client has asked for the removal of this row, which was written at `time`.
    fn judge_sweep(&mut self, node: usize, owner: &Key, key: &Key, time: u64) -> Option<String> {
        let (lives, now) = (lives(&self.life_rows_at(node, owner)), self.latest.0);
        if tag(key) == Some(LIFE) {
            self.removals.swept.remove(owner);
            return (self.has_elements(node, owner) || lives.iter().any(|life| life.end() > now))
                .then(|| "swept a deadline that still counts".into());
        }
        let floor = bounds(&lives, now).0;
        if time >= floor {
            // The index of a node keeps a deadline whose row has become corrupt unnoticed.
            let is_corrupt =
                |row: &Key| self.keys[row].disks.get(&node).is_some_and(|it| !it.corrupt.is_empty());
            if self.life_rows_at(node, owner).keys().any(is_corrupt) {
                return None;
            }
            return Some(format!("swept an element of {time}, but only those before {floor} have expired"));
        }
        // With a new disk, a seed node is a cluster of its own until it meets the others, whose renewals are those of strangers.
        if self.replaced_at.contains_key(&node) && self.processes[&node].told.is_empty() {
            return None;
        }
        let born =
            self.row_at(node, key).iter().map(|version| self.keys[key].versions[&version.dot].born).min()?;
        self.removals
            .swept
            .insert(owner.clone(), SweptElement { key: key.clone(), written: (time, born), floor, lives });
        self.shares.add("sweeps", !self.may_miss_renewal(owner) && self.is_steady_since(owner, born));
        self.missed_renewal(owner, None)
    }

    /// Whether a renewal of this collection can come too late for a sweep: from a former member, or by a wrong clock.
    fn may_miss_renewal(&self, owner: &Key) -> bool {
        let mut holders = self.ledgers_of(owner).flat_map(|(_, ledger)| ledger.disks.keys());
        self.removals.have_clocks_drifted || holders.any(|node| self.removals.former.contains(node))
    }

    /// A sweep changes nothing: its element has also expired by the deadlines on all other disks, and by a `new` one.
    fn missed_renewal(&self, owner: &Key, new: Option<ModelLife>) -> Option<String> {
        let SweptElement { key, written: (time, born), floor, lives: known } =
            self.removals.swept.get(owner)?;
        let others = self.processes.keys().flat_map(|node| lives(&self.life_rows_at(*node, owner)));
        let all: Vec<_> = others.chain(new).chain(known.clone()).collect();
        // A node that has missed a renewal may have started the key again: see docs/conflicts.md.
        let is_final = !self.may_miss_renewal(owner)
            && self.is_steady_since(owner, *born)
            && known.iter().all(|life| life.floor <= *time);
        // A later life names only the last deadline that has passed.
        let passed = all.iter().map(|life| life.floor).fold(*floor, Ord::max);
        (is_final && bounds(&all, passed).0 <= *time)
            .then(|| format!("a sweep has removed {key}, which a node renewed in time"))
    }

    fn judge_value(&self, owner: &Key, key: &Key, new: &Version) -> Option<(&'static str, String)> {
        if let Some(life) = ModelLife::of(key, new) {
            return Some((MERGE, self.missed_renewal(owner, Some(life))?));
        }
        key.element().filter(|(kind, _)| *kind == CollectionKind::List)?;
        // `LSET` writes a row again, but only at a node that holds it.
        let mut asked =
            self.processes.values().flat_map(|process| process.open.values()).flat_map(|open| &open.parts);
        let is_push = asked.any(|part| part.key == *key && part.rows.iter().all(|row| row.dots.is_empty()));
        let ledger = self.keys.get(key)?;
        let is_taken = ledger
            .versions
            .values()
            .any(|old| old.version.dot.origin != new.dot.origin && !old.version.tombstone);
        (is_push && is_taken).then(|| (QUEUE, "two items share this row".into()))
    }
}
