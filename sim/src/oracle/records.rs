//! Judges the records on disks, of single nodes and of the whole cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Dot, DotSet, Key, Policy, Version};

use super::tally::CountedEvent;
use super::{Oracle, Sighting};
use crate::check::cells::is_cell;
use crate::check::dump::AccountedFor;
use crate::check::facts::{Floor, KeyNo, VersionFacts, VersionNo};
use crate::check::promises::{CONV, DOT, L_REPL, NOINV, ORD, SAFE_GC};
use crate::check::rank::VersionRank;
use crate::check::violation::abbreviated;
use crate::check::{Dump, Phase, Site, Violation, convergence, dot, replication, version_order};

/// The versions that a node holds under each key.
type FoundVersions = BTreeMap<KeyNo, Vec<VersionNo>>;

impl Oracle {
    /// The world read all records of a node, or of the disk of a node that is off. Also called after every
    /// crash.
    pub fn dumped(&mut self, at: Duration, node: &str, records: &Dump) {
        let sighting = Sighting { at, node: self.facts.node_number(node), site: Site::Dump };
        self.judge_records(sighting, records);
    }

    /// The disk of a node that is off was wiped, restored from a backup or overwritten with a clone. It now
    /// holds `records`. `others` are all other disks of the cluster; versions that none of them holds may be
    /// lost for good.
    pub fn disk_replaced(&mut self, at: Duration, node: &str, records: &Dump, others: &[(&str, Dump)]) {
        for (other, records) in others {
            self.dumped(at, other, records);
        }
        let node = self.facts.node_number(node);
        let mut corrupt = std::mem::take(&mut self.facts.node_mut(node).corrupt);
        let is_resyncing = self.facts.node_mut(node).is_resyncing;
        if self.corrupted_record.is_none() {
            let collected = std::mem::take(&mut self.facts.node_mut(node).collected);
            self.facts.lost_cuts.union(&collected);
        }
        self.facts.forget_cluster_floors();
        self.facts.forget(node);
        // If only another record was corrupted, earlier corrupt records are still on the disk, and a resync goes on. If
        // the disk was replaced, the corrupt records are gone, and the node is off.
        if let Some((_, key)) = self.corrupted_record.take().filter(|(corrupted, _)| *corrupted == node) {
            corrupt.insert(key);
            self.facts.node_mut(node).corrupt = corrupt;
            self.facts.node_mut(node).is_resyncing = is_resyncing;
        }
        self.facts.node_mut(node).corrupt.extend(self.lost_records.drain(..));
        self.durability_epoch += 1;
        self.tally.add(CountedEvent::DiskReplaced);
        self.judge_records(Sighting { at, node, site: Site::Dump }, records);
    }

    /// A node has dropped its replica, which held `records`. From now on, the `others` must keep what they hold.
    pub(super) fn handed_off(&mut self, at: Duration, node: &str, records: &Dump, others: &[(&str, Dump)]) {
        self.dumped(at, node, records);
        for (other, records) in others {
            self.dumped(at, other, records);
        }
        let node = self.facts.node_number(node);
        self.facts.forget(node);
        self.durability_epoch += 1;
    }

    /// The record of a key on a node's disk was corrupted. [`Oracle::disk_replaced`] follows with the intact
    /// records.
    pub fn record_corrupted(&mut self, node: &str, key: &Key) {
        let (node, key) = (self.facts.node_number(node), self.facts.key_number(key));
        self.corrupted_record = Some((node, key));
        self.facts.ever_corrupt.insert(key);
        self.tally.add(CountedEvent::Corruption);
    }

    /// The record of a key is corrupt on the next disk of [`Oracle::disk_replaced`].
    pub(crate) fn record_lost(&mut self, key: &Key) {
        let key = self.facts.key_number(key);
        self.lost_records.push(key);
        self.facts.ever_corrupt.insert(key);
    }

    /// Whether only a periodic sync session may end a difference, as `limit:corrupt-copy` says: a record was corrupted, and a
    /// removed member has returned.
    pub(crate) fn may_await_sync_session(&self) -> bool {
        !self.facts.ever_corrupt.is_empty() && self.facts.has_removed_returned
    }

    /// Whether a value may outlive the collection of its delete: if a record of its key was corrupted, or if the key has
    /// increments, because a resync can keep an old cell beside the later ones of the peer.
    pub(super) fn may_outlive_delete(&mut self, key: &Key, has_resynced: bool) -> bool {
        let number = self.facts.key_number(key);
        let has_cells =
            is_cell(key) || self.policies.of(key) == Policy::Counter || self.unordered.contains(&number);
        self.facts.ever_corrupt.contains(&number) || has_resynced && has_cells
    }

    /// Learns of a version on a node's disk.
    pub(super) fn version_stored(&mut self, at: Duration, node: &str, key: &Key, version: &Version) {
        let sighting = Sighting { at, node: self.facts.node_number(node), site: Site::Dump };
        if self.has_order(key) {
            self.observe(sighting, key, version);
        } else {
            self.observe_unordered(sighting, key, version);
        }
    }

    /// Checks a garbage collection against one member. `node` is the first to collect these dots, so `member`
    /// must have seen every delete among them.
    pub fn judge_collection(
        &mut self,
        at: Duration,
        node: &str,
        collected: &DotSet,
        member: &str,
        accounted: &AccountedFor,
    ) {
        let AccountedFor { seen, seen_alone, orphaned } = accounted;
        let retired = collected.retired();
        // A write may have reached the member after its last report, from a writer that has lost it since or that was
        // removed. A resync follows.
        let may_differ = self.tally.has(CountedEvent::DiskReplaced) || self.facts.is_return_unsettled;
        if !may_differ && !seen.includes_retired(retired) && !seen_alone.includes_retired(retired) {
            let sighting = Sighting { at, node: self.facts.node_number(node), site: Site::Dump };
            self.report(SAFE_GC, sighting, None, |_| {
                format!("retired origins of which {member} has not seen the same dots")
            });
        }
        for (origin, first, last) in collected.minus(seen).minus(orphaned).iter() {
            let dot = |seq| Dot { origin, seq };
            let unseen = self.facts.in_run(dot(first), dot(last));
            let unseen: Vec<VersionNo> =
                unseen.filter(|version| self.facts.rank(*version).tombstone).collect();
            for version in unseen {
                let sighting = Sighting { at, node: self.facts.node_number(node), site: Site::Dump };
                let key = self.facts.version(version).key;
                self.report(SAFE_GC, sighting, Some(key), |facts| {
                    format!("collected {}, which {member} has not seen", facts.show(version))
                });
            }
        }
    }

    /// Judges the whole cluster at the end of a phase. `running` contains the records of all nodes that must have
    /// converged by now.
    pub fn judge_phase(&mut self, at: Duration, phase: Phase, running: &BTreeMap<String, Dump>) {
        self.reach(at);
        self.facts.is_return_unsettled = false;
        let site = Site::Phase(phase);
        let orphaned_before = self.facts.orphaned.count();
        running.values().for_each(|dump| self.facts.orphaned.union(&dump.orphaned));
        let orphaned = self.facts.orphaned.count() - orphaned_before;
        self.tally.add_many(CountedEvent::Orphaned, orphaned as usize);
        let mut nodes = Vec::new();
        let mut found = Vec::new();
        for (name, records) in running {
            let sighting = Sighting { at, node: self.facts.node_number(name), site };
            nodes.push(sighting.node);
            self.facts.claim_pulled(sighting.node);
            found.push(self.observe_records(sighting, records));
        }
        self.judge_convergence(at, site, running);
        let mut collected = DotSet::default();
        running.values().for_each(|dump| collected.union(&dump.collected));
        for key in self.facts.key_numbers() {
            let is_corrupt = self.facts.ever_corrupt.contains(&key);
            let floor = self.facts.floor_of_all(&nodes, key);
            for ((&node, found), dump) in nodes.iter().zip(&found).zip(running.values()) {
                // Other nodes may have collected the delete of a corrupted record before the corruption was
                // noticed.
                let collected = if is_corrupt { &collected } else { &dump.collected };
                self.judge_final_version(Sighting { at, node, site }, key, found, collected, floor);
            }
        }
    }

    fn judge_convergence(&mut self, at: Duration, site: Site, running: &BTreeMap<String, Dump>) {
        let differences = convergence::differences(running);
        self.compared(at, differences.is_empty());
        if differences.is_empty() {
            for (name, text) in replication::judge(running) {
                let node = self.facts.node_number(&name);
                self.report(L_REPL, Sighting { at, node, site }, None, |_| text);
            }
        }
        for (key, text) in differences {
            let key = self.facts.key_number(&key);
            self.report_cluster(CONV, at, site, key, text);
        }
    }

    /// Checks that a node ends with the greatest version of a key that any node had.
    fn judge_final_version(
        &mut self,
        sighting: Sighting,
        key: KeyNo,
        found: &FoundVersions,
        collected: &DotSet,
        floor: Floor,
    ) {
        let found = found.get(&key).and_then(|versions| self.facts.greatest(versions));
        if version_order::is_left_by_orphan(&self.facts, key, found, floor) {
            return;
        }
        let found = self.facts.with_collected(key, found, collected);
        if let Some(missing) = version_order::regression(&self.facts, key, found, floor) {
            self.report(ORD, sighting, Some(key), |facts| {
                let (found, missing) = (facts.show_found(found), facts.show(missing));
                format!("holds {found}, but the cluster had {missing}")
            });
        }
    }

    /// Checks that no record of a node is older than the node's floor for that key, then raises the floors.
    fn judge_records(&mut self, sighting: Sighting, records: &Dump) {
        self.reach(sighting.at);
        self.facts.node_mut(sighting.node).collected.clone_from(&records.collected);
        self.facts.orphaned.union(&records.orphaned);
        if !self.facts.node_mut(sighting.node).is_resyncing {
            self.facts.unread_orphans.remove(&sighting.node);
        }
        self.facts.claim_pulled(sighting.node);
        let before: Vec<Floor> =
            self.facts.key_numbers().map(|key| self.facts.floor(sighting.node, key)).collect();
        let found = self.observe_records(sighting, records);
        for (key, floor) in self.facts.key_numbers().zip(before) {
            let version = found.get(&key).and_then(|versions| self.facts.greatest(versions));
            if version.is_none() && version_order::awaits_successor(&self.facts, key, floor, records) {
                continue;
            }
            if version_order::is_left_by_orphan(&self.facts, key, version, floor) {
                continue;
            }
            let version = self.facts.with_collected(key, version, &records.collected);
            if let Some(missing) = version_order::regression(&self.facts, key, version, floor) {
                self.report(ORD, sighting, Some(key), |facts| {
                    let (found, missing) = (facts.show_found(version), facts.show(missing));
                    format!("holds {found} after it had {missing}")
                });
            }
        }
    }

    /// Adds all records of a node to the facts.
    fn observe_records(&mut self, sighting: Sighting, records: &Dump) -> FoundVersions {
        let mut found = FoundVersions::new();
        for (key, versions) in records {
            let number = self.facts.key_number(key);
            self.facts.node_mut(sighting.node).corrupt.remove(&number);
            if !self.has_order(key) {
                for version in versions {
                    self.observe_unordered(sighting, key, version);
                }
                continue;
            }
            for version in versions {
                let version = self.observe(sighting, key, version);
                self.facts.raise(sighting.node, version);
                found.entry(number).or_default().push(version);
            }
        }
        found
    }

    /// Returns the number of an observed version. Checks the version if it is new, and reports it if another version
    /// already has the same dot.
    pub(super) fn observe(&mut self, sighting: Sighting, key: &Key, version: &Version) -> VersionNo {
        let clocks = self.clock_quality();
        let number = match self.facts.by_dot(version.dot) {
            None => self.add(key, version),
            Some(number) if dot::matches(&self.facts, self.facts.version(number), key, version, clocks) => {
                let known = self.facts.version_mut(number);
                if known.content.is_some() {
                    return number;
                }
                known.content = Some(version.clone());
                known.rank = VersionRank::of(version);
                number
            }
            Some(first) => {
                let key_number = self.facts.key_number(key);
                if let Some(number) = self.facts.impostor(key_number, version) {
                    return number;
                }
                let number = self.add(key, version);
                self.report_reused_dot(sighting, first, number);
                number
            }
        };
        self.judge_new(sighting, number, version);
        number
    }

    fn add(&mut self, key: &Key, version: &Version) -> VersionNo {
        let (key, dot, rank) = (self.facts.key_number(key), version.dot, VersionRank::of(version));
        self.facts.add(VersionFacts { key, dot, rank, content: Some(version.clone()), acked: None })
    }

    /// The latest time that any clock may have shown by now.
    fn fastest_clock(&self, at: Duration) -> Option<reknit::internals::model::WallTime> {
        self.facts.fastest_clock.max(self.clock_bounds.map(|bounds| bounds.fastest(at)))
    }

    /// Whether a version is the marker of a large value whose deadline a clock has reached. `value` is the one that it names.
    fn drops_expired(&self, at: Duration, marker: &Version, value: Option<&Version>) -> bool {
        let has_passed = |value: &Version| {
            value.value.len() >= 512
                && value.expires_at.is_some_and(|end| Some(end) <= self.fastest_clock(at))
        };
        marker.tombstone && marker.vote_winner.is_some() && value.is_some_and(has_passed)
    }

    /// Judges a version whose content is observed for the first time.
    fn judge_new(&mut self, sighting: Sighting, number: VersionNo, version: &Version) {
        if version.tombstone || version.expires_at.is_some() {
            self.latest_collectable = self.latest_collectable.max(version.stamp.millis);
        }
        let key = self.facts.version(number).key;
        let winner = version.vote_winner.and_then(|dot| self.facts.by_dot(dot));
        let winner = winner.and_then(|winner| self.facts.version(winner).content.as_ref());
        if let Some(text) = self.facts.key(key).submitted.judge(version, winner, self.clock_quality())
            && !self.repeats_delete(number)
            && !self.drops_expired(sighting.at, version, winner)
        {
            self.report(NOINV, sighting, Some(key), |facts| format!("{}: {text}", facts.show(number)));
        }
        self.tally.add_version(&self.facts, number);
    }

    /// Whether a version is a tombstone that a node may write by itself: after a corruption of the key, and hiding no more
    /// than a known delete or expiring value does.
    fn repeats_delete(&self, number: VersionNo) -> bool {
        let VersionFacts { key, rank, .. } = self.facts.version(number);
        let covers = |other: &VersionNo| {
            *other != number && self.facts.hides(*other) && self.facts.rank(*other).stamp >= rank.stamp
        };
        rank.tombstone
            && self.facts.ever_corrupt.contains(key)
            && self.facts.key(*key).versions.iter().any(covers)
    }

    pub(super) fn report_reused_dot(&mut self, sighting: Sighting, first: VersionNo, second: VersionNo) {
        let key = self.facts.version(second).key;
        self.report(DOT, sighting, Some(key), |facts| {
            let key = abbreviated(&facts.key(facts.version(first).key).key);
            format!("{} has the dot of {} under {key}", facts.show(second), facts.show(first))
        });
    }

    /// Reports a violation by the cluster as a whole, unless it was reported before.
    fn report_cluster(&mut self, code: &'static str, at: Duration, site: Site, key: KeyNo, text: String) {
        if self.is_new(code, None, Some(key)) {
            let key = Some(self.facts.key(key).key.clone());
            self.violations.push(Violation { code, site, at, node: None, key, text });
        }
    }
}
