//! The replica: the versions on a node's disk, and the dots that the node has seen.
//!
//! `seen` changes in the same transaction as the records. It therefore never contains a dot whose version could still
//! be lost. This module sends no messages.

mod appending;
mod cells;
mod concurrent;
mod import;
mod key_marks;
mod late_edits;
mod merging;
mod news;
mod parts;
mod quarantine;
pub(crate) mod recalls;
pub(crate) mod reservations;
mod retired;
mod seen;
mod unshared;
mod vacant_keys;
mod watermarks;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use rand::Rng;

use crate::model::{
    Bounds, Causality, ClusterLevel, Decision, Dot, DotSet, Entry, Feature, Key, LogPosition, NodeId, Now,
    Origin, PartitionId, Policies, Policy, Row, Stamp, Version, WallTime,
};
use crate::protocol::anti_entropy::chunks::{Chunks, Scrubbed};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
use crate::protocol::completeness::{Completeness, ReplicaEvent};
pub use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::decisions::Decisions;
use crate::protocol::conflict::history::{self, shelving, sides};
use crate::protocol::conflict::key_state::{KeyState, Known};
use crate::protocol::conflict::siblings::{self, Saw};
use crate::protocol::conflict::validation::is_well_formed;
use crate::protocol::conflict::vote::{self, Collision, VoteResult};
use crate::protocol::conflict::{cell, merge, order};
use crate::protocol::gc::dot_digest::DotSetKind;
use crate::protocol::hlc::Hlc;
use crate::protocol::outbox::Outbox;
use crate::protocol::replication::checkpoints::Checkpoints;
use crate::storage::rows::evidence::KeyHash;
use crate::storage::rows::{self, ChangeLog, Identity, Record};
use crate::storage::{Batch, Read, Storage, StorageError, Table};
use news::ReplicaNews;
use parts::{Changed, ReplicaAuthor, ReplicaDamage, ReplicaDots, ReplicaLogs, RunningMerge};

/// Maximum number of quarantined keys that one turn checks.
pub const LIFTED_MAX: usize = 64;
/// The maximum number of ranges per origin in `seen` is this many times higher for pushes than for streams.
const PUSHED_RANGES: usize = 8;
/// The same factor for a node that has had no room for some versions. It can collect only tombstones that are in `seen`.
const NO_ROOM_RANGES: usize = 256;
/// Maximum number of log entries that one turn confirms.
const CONFIRMED_MAX: usize = 1024;

/// One write of a client.
#[derive(Debug)]
pub struct ClientWrite<'a> {
    /// The key to write.
    pub key: Key,
    /// The key's record before the write.
    pub current: &'a Record,
    /// The change to make.
    pub change: Change,
    /// The versions that the client has seen, under policy `siblings`.
    pub saw: &'a Saw,
    /// When this node joined its cluster.
    pub author_joined: WallTime,
}

/// The ties of a client's write beyond the row of its key.
#[derive(Debug, Default)]
pub(crate) struct WriteLinks {
    /// An item comes [`after`](Causality::After) these writes.
    pub after: Vec<(PartitionId, Dot)>,
    /// Whether the node has just read the history from a majority.
    pub is_majority_edit: bool,
    /// The timestamp that a majority has reserved for it.
    pub reserved: Option<Stamp>,
}

/// The result of merging an entry from another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merged {
    /// The version is now stored.
    Won,
    /// The stored version beats it.
    Lost,
    /// This node had already seen it.
    Known,
    /// It is invalid, because no correct node writes such a version. It was dropped.
    Malformed,
}

impl Merged {
    pub(crate) fn is_new(self) -> bool {
        matches!(self, Merged::Won | Merged::Lost)
    }
}

/// The reason why versions arrive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Arrival {
    /// A peer replicates them. Versions that this node has already seen are ignored.
    Replicated,
    /// A sync session found that this node lacks them, although it may have seen them.
    Repaired,
}

/// The state of a replica. The versions themselves are in the store.
#[derive(Debug)]
pub struct Replica {
    dots: ReplicaDots,
    author: ReplicaAuthor,
    logs: ReplicaLogs,
    damage: ReplicaDamage,
    merge: RunningMerge,
    pub(crate) news: ReplicaNews,
    state: Completeness,
    /// The stored state.
    saved_state: Completeness,
    clock: Hlc,
    unshared: unshared::Unshared,
    chunks: Chunks,
    policies: Policies,
    bounds: Bounds,
    own_writes: cells::OwnWrites,
    /// Whether a version was left out for lack of room since a stream last reached its end.
    has_lacked_room: bool,
    /// The name of this node in side notes.
    member: u64,
    /// The last new dot that a resync of this process has given to a version.
    pub(crate) last_reissued: Option<Dot>,
    /// The time at which a merge last showed that a part of a fork is not here. Only a sync session brings it.
    pub(crate) branch_missed_at: Option<crate::model::Instant>,
    /// The time at which this node last got the delete of a history from a retired origin. All peers seem to have seen it, but
    /// only sync sessions copy it.
    pub(crate) late_delete_at: Option<crate::model::Instant>,
    /// Whether a merge has shown that the base of a fork is not here, or has brought one back.
    pub(crate) has_fork_base_changed: bool,
    pub(crate) decisions: Decisions,
    pub(crate) reservations: reservations::Reservations,
    pub(crate) key_marks: key_marks::KeyMarks,
    /// Whether these include strings that begin or end, because they hide collections.
    pub(crate) reports_strings: bool,
}

impl Replica {
    /// Loads the state from the disk. `key` is the key of the range digests.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn load(
        store: &impl Read,
        identity: &Identity,
        key: FingerprintKey,
        drift_max: Duration,
        now: Now,
    ) -> Result<Replica, StorageError> {
        let seen = rows::dot_set(store, Table::Seen)?;
        let collected = rows::dot_set(store, Table::Collected)?;
        let clock = Hlc::new(identity.high_water, drift_max, now);
        let state = Completeness::load(store, !seen.is_empty())?;
        Ok(Replica {
            state,
            saved_state: state,
            dots: ReplicaDots {
                seen,
                unsaved: BTreeSet::new(),
                last_ranges: Vec::new(),
                has_retired: false,
                has_copied_retired: false,
                latest_watermark: rows::evidence::latest_collected(store).ok(),
                digest: None,
                collected,
                uncollected: BTreeSet::new(),
            },
            news: ReplicaNews::default(),
            clock,
            author: ReplicaAuthor {
                origin: None,
                first_generation: Origin::generation_at(now.wall),
                peer_generation: 0,
                issued: 0,
                parts_since: Stamp::default(),
            },
            unshared: unshared::Unshared::load(store)?,
            chunks: Chunks::load(store, key)?.saving_outlooks(),
            policies: Policies::default(),
            bounds: Bounds::default(),
            logs: ReplicaLogs {
                log: ChangeLog::load(store)?.keeping_values_apart(),
                checkpoints: Checkpoints::load(store)?,
                positions: rows::positions(store)?,
                unsaved_positions: BTreeSet::new(),
            },
            damage: ReplicaDamage {
                losses: 0,
                has_quarantine: !rows::quarantine(store, Bound::Unbounded, 1)?.is_empty(),
                damaged: quarantine::load_damaged(store)?,
                is_trimmed: false,
            },
            own_writes: cells::OwnWrites::default(),
            merge: RunningMerge::default(),
            has_lacked_room: false,
            member: sides::name_of(&identity.id),
            last_reissued: None,
            branch_missed_at: None,
            late_delete_at: None,
            has_fork_base_changed: false,
            decisions: Decisions::default(),
            reservations: reservations::Reservations::load(store)?,
            key_marks: key_marks::KeyMarks::load(store)?,
            reports_strings: false,
        })
    }

    /// Computes all range digests anew, with another key.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn rekey(&mut self, store: &impl Read, key: FingerprintKey) -> Result<(), StorageError> {
        self.chunks = Chunks::load(store, key)?;
        Ok(())
    }

    /// The same replica with this table of policies.
    pub fn with_policies(self, policies: Policies) -> Replica {
        Replica { policies, ..self }
    }

    /// The same replica with these bounds.
    pub fn with_bounds(self, bounds: Bounds) -> Replica {
        Replica { bounds, ..self }
    }

    /// Adds this process start to `batch`. `boot` is a random id.
    pub fn begin_boot(&mut self, boot: u64, batch: &mut Batch) {
        self.logs.log.begin_boot(boot, batch);
    }

    /// Keeps all readers of the change log from continuing at their positions.
    pub(crate) fn invalidate_positions(&mut self, batch: &mut Batch) {
        self.logs.log.invalidate_positions(batch);
    }

    pub(crate) fn state(&self) -> Completeness {
        self.state
    }

    /// The only way to change the state.
    pub(crate) fn on_event(&mut self, event: ReplicaEvent) {
        self.state = self.state.after(event).expect("the caller has checked the state");
    }

    /// Whether others may count on this replica's data.
    pub(crate) fn is_whole(&self) -> bool {
        !self.state.may_lack_keys() && self.damage.damaged.is_empty()
    }

    /// The policy of a key.
    pub fn policy(&self, key: &Key) -> Policy {
        self.policies.of(key)
    }

    /// Writes a client's change at the latest cluster level. `rng` draws the origin before the first write.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn write(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        write: ClientWrite<'_>,
    ) -> Result<Entry, StorageError> {
        self.write_at(ClusterLevel::LATEST, now, store, rng, write, WriteLinks::default())
    }

    /// Writes a client's change that has been admitted at this cluster level.
    pub(crate) fn write_at(
        &mut self,
        level: ClusterLevel,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        write: ClientWrite<'_>,
        WriteLinks { after, is_majority_edit, reserved }: WriteLinks,
    ) -> Result<Entry, StorageError> {
        let ClientWrite { key, current, change, saw, author_joined } = write;
        let current = self.saved(store, &key, current)?;
        let replaced = current.versions();
        let mut floor = replaced.iter().map(|version| version.stamp).max().unwrap_or_default();
        if !current.is_sound() {
            // A damaged timestamp would put the clocks of all nodes ahead, and values would expire early.
            let seems = rows::quarantined_stamp(store, &key)?;
            floor = if self.clock.is_credible(seems, now) { seems } else { Stamp::default() };
        }
        // The removal of an element keeps its timestamp: it wins the tie, and loses to any later write.
        let keeps_floor = matches!(change, Change::Tombstone)
            && (has_value(replaced) || cell::dropped_at(replaced).is_some())
            && key.row_part().is_some();
        let kept = keeps_floor.then_some(floor);
        // The record no longer shows a delete that was garbage-collected. The new write still needs a later timestamp
        // than that delete.
        if self.has_watermark_ahead(now, store)? {
            floor = floor.max(rows::gc_watermark(store, rows::chunk(&key))?);
        }
        let known = if let Saw::Token(token) = saw { token.stamp } else { Stamp::default() };
        let stamp = kept.or(reserved).unwrap_or_else(|| self.clock.issue_after(now, known, floor));
        let dot = self.next_dot(rng);
        let policy = self.policy(&key);
        if self.damage.damaged.contains_key(&key)
            && !policy.keeps_concurrent()
            && !change.needs_old_value()
            && rows::was_plain(store, &key)?
        {
            self.damage.damaged.remove(&key);
            // This write replaces whatever was lost.
            self.merge.gathered.remove(Table::Quarantine, key.as_bytes());
        }
        if change.needs_old_value() || policy == Policy::Counter {
            self.unshared.note(dot.origin);
        }
        if cell::is_written(policy, replaced, &change) {
            let writer = self.own_writes.writer(stamp, dot, author_joined);
            let state = self.state_for_cell(now, &key, replaced, &change);
            let mut version = cell::write(policy, state, writer, change);
            if key.element().is_some() {
                version = cell::with_lifetime(version);
            }
            return self.replace_row(store, Entry { key, version }, replaced);
        }
        let kind = change.kind();
        let written_at = self.time_of_write(now, reserved);
        let mut version = change.into_version(written_at, stamp, dot, author_joined);
        if !after.is_empty() {
            version.causality = Causality::After(after);
        }
        if policy.keeps_concurrent() {
            let mut state = self.state_for_write(now, replaced);
            if !policy.is_history() {
                // The write replaces expired siblings on all nodes. After a leap of the clock, they may still live there
                // (regression `sibling_beside_a_leap_after_a_restart`).
                state.millis =
                    self.clock.time_before_leap(now).map_or(state.millis, |time| time.0.min(state.millis));
            }
            let mut version = merge::link(policy, state, saw, kind, version);
            if level.has(Feature::Successions) {
                version = siblings::with_succession(replaced, saw, version);
            }
            if policy.is_history() {
                let was_collected = rows::evidence::may_name(store, KeyHash::of(&key))?;
                history::begin_anew(replaced, state.known, was_collected, &mut version);
            }
            if policy.is_history()
                && replaced.is_empty()
                && let Some(deleted_at) = rows::evidence::deleted_at(store, KeyHash::of(&key))?
            {
                history::name_collected_delete(deleted_at, &mut version);
            }
            history::mark_majority(replaced, is_majority_edit, &mut version);
            self.add_concurrent(store, policy, &key, replaced, std::slice::from_ref(&version))?;
            return Ok(Entry { key, version });
        }
        self.replace_row(store, Entry { key, version }, replaced)
    }

    /// The time from which the time to live of a write counts.
    pub(crate) fn time_of_write(&self, now: Now, reserved: Option<Stamp>) -> WallTime {
        WallTime(self.clock.read_millis(now).min(reserved.map_or(u64::MAX, |stamp| stamp.millis)))
    }

    /// Takes a timestamp that exceeds `floor`, for a write that comes later.
    pub(crate) fn issue_stamp(&mut self, now: Now, floor: Stamp) -> Stamp {
        self.clock.issue_after(now, Stamp::default(), floor)
    }

    /// Replaces all versions of a key by a new one of this node.
    pub(crate) fn replace_row(
        &mut self,
        store: &mut impl Storage,
        Entry { key, version }: Entry,
        replaced: &[Version],
    ) -> Result<Entry, StorageError> {
        let dot = version.dot;
        let mut row = Row::one(version);
        self.set_row(store, &key, &row, replaced)?;
        self.mark(dot);
        Ok(Entry { key, version: row.versions.swap_remove(0) })
    }

    /// Takes the events about concurrent values and forks.
    pub fn take_notices(&mut self) -> Vec<(&'static str, String)> {
        std::mem::take(&mut self.news.notices)
    }

    /// Recent decisions between two versions of this key, latest first.
    pub fn decisions(&self, key: &Key) -> Vec<Decision> {
        self.decisions.of(key)
    }

    /// The data that a conflict policy needs for a write of a key that has these versions.
    pub fn key_state<'a>(&'a self, now: Now, versions: &'a [Version]) -> KeyState<'a> {
        let known = Known { seen: &self.dots.seen, collected: &self.dots.collected };
        KeyState {
            versions,
            known,
            millis: self.clock.read_millis(now),
            parts_since: self.author.parts_since,
        }
    }

    /// Like [`Replica::key_state`], at the time by which a [write](crate::model::WriteClock) judges these versions.
    pub(crate) fn state_for_write<'a>(&'a self, now: Now, versions: &'a [Version]) -> KeyState<'a> {
        KeyState { millis: self.clock.for_writes(now).millis_for(versions), ..self.key_state(now, versions) }
    }

    /// Replaces the versions `before` of a key by `row`, and updates the range digests. An empty row removes the
    /// record. All changes of records go through this function.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn set_row(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
        row: &Row,
        before: &[Version],
    ) -> Result<(), StorageError> {
        self.put_row(store, key, row, before)?;
        if self.merge.is_gathering || !self.merge.changed.is_empty() {
            self.merge.changed.push(Changed {
                key: key.clone(),
                before: before.to_vec(),
                after: row.versions.clone(),
            });
            return self.settle_rows(store);
        }
        store.apply(std::mem::take(&mut self.merge.gathered))?;
        self.chunks.change(store, key, before, &row.versions)
    }

    /// Removes edits from the shelf of a history. No digest includes them.
    pub(crate) fn remove_shelved(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
        gone: &BTreeSet<Dot>,
    ) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        rows::remove_shelved(store, &mut self.logs.log, &mut batch, key, gone)?;
        store.apply(batch)
    }

    fn put_row(
        &mut self,
        store: &impl Read,
        key: &Key,
        row: &Row,
        before: &[Version],
    ) -> Result<(), StorageError> {
        if let Some(replaced) = &mut self.news.replaced_elements
            && key.element().is_some()
            && !before.is_empty()
            && (has_value(&row.versions) || cell::dropped_at(&row.versions).is_some())
        {
            let places = before.iter().map(|old| rows::place(store, old.dot)).collect::<Result<_, _>>()?;
            replaced.push((key.clone(), before.to_vec(), places));
        }
        if let Some(vacant) = &mut self.merge.vacant {
            vacant.exclude(key);
        }
        let is_shelving = row.versions.len() > 1 && self.policy(key).is_history();
        let old = if is_shelving { shelving::old_versions(&row.versions) } else { BTreeSet::new() };
        rows::put_shelving(store, &mut self.logs.log, &mut self.merge.gathered, key, row, before, &old)?;
        if key.row_part().is_some() || self.reports_strings && has_value(before) != has_value(&row.versions) {
            self.news.unindexed.push((key.clone(), Some(row.versions.clone())));
        }
        if cell::dropped_at(&row.versions).is_some() && has_value(before) && key.element().is_some() {
            self.news.dropped_elements.push((key.clone(), before.to_vec()));
        }
        if before.is_empty() && self.damage.has_quarantine && !self.damage.damaged.contains_key(key) {
            // The key may have a record in quarantine, which this one replaces.
            self.merge.gathered.remove(Table::Quarantine, key.as_bytes());
        }
        Ok(())
    }

    /// Writes the gathered rows to the store, and updates the range digests.
    fn settle_rows(&mut self, store: &mut impl Storage) -> Result<(), StorageError> {
        if self.merge.is_gathering || self.merge.changed.is_empty() {
            return Ok(());
        }
        store.apply(std::mem::take(&mut self.merge.gathered))?;
        for Changed { key, before, after } in std::mem::take(&mut self.merge.changed) {
            self.chunks.change(store, &key, &before, &after)?;
        }
        Ok(())
    }

    /// Writes the result of a vote, unless the key has another version by now.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn rule(
        &mut self,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        verdict: VoteResult,
    ) -> Result<Option<Entry>, StorageError> {
        let VoteResult { key, pair, confirmed, votes } = verdict;
        let current = rows::record(store, &key)?;
        let is_open = order::greatest(current.versions()).is_some_and(|held| pair.contains(&held.dot))
            && !self.damage.damaged.contains_key(&key);
        let is_plain = !cell::applies(self.policy(&key), current.versions());
        if !is_open || !is_plain && vote::dropped_value(current.versions()).is_none() {
            return Ok(None);
        }
        let dot = self.next_dot(rng);
        let (votes, vote_winner) = (votes.max(1), Some(confirmed.dot));
        let entry = Entry { key, version: Version { dot, votes, vote_winner, ..confirmed } };
        self.set_row(store, &entry.key, &Row::one(entry.version.clone()), current.versions())?;
        self.mark(dot);
        Ok(Some(entry))
    }

    /// Takes the timestamp collisions that merges have found.
    pub fn take_collisions(&mut self) -> Vec<Collision> {
        std::mem::take(&mut self.news.collisions)
    }

    /// Forgets the positions in the change logs of former members.
    pub fn keep_positions(&mut self, members: &[NodeId]) {
        let gone: Vec<NodeId> =
            self.logs.positions.keys().filter(|peer| !members.contains(peer)).cloned().collect();
        self.logs.positions.retain(|peer, _| members.contains(peer));
        self.logs.unsaved_positions.extend(gone);
        self.key_marks.retain(|peer| members.contains(peer));
    }

    /// The change log of this node.
    pub fn log(&self) -> &ChangeLog {
        &self.logs.log
    }

    /// The maximum sizes of this node's state and messages.
    pub fn bounds(&self) -> &Bounds {
        &self.bounds
    }

    /// The place in the change log after which a stream to a peer starts. The peer has seen `known` and has read the
    /// log up to `position`.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn log_start(
        &self,
        store: &impl Read,
        known: &DotSet,
        position: Option<LogPosition>,
    ) -> Result<u64, StorageError> {
        let reached =
            position.filter(|position| self.logs.log.is_valid(*position)).map_or(0, |reached| reached.at);
        self.logs.checkpoints.start(store, known, reached)
    }

    /// Number of versions that this node has lost since its start. The answer to a pull that was sent before a loss
    /// may not contain the lost version.
    pub fn losses(&self) -> u64 {
        self.damage.losses
    }

    /// How far this node has read the change log of a peer.
    pub fn position(&self, peer: &NodeId) -> Option<LogPosition> {
        self.logs.positions.get(peer).copied()
    }

    /// Sets how far this node has read the change log of a peer. `None` forgets it.
    pub fn set_position(&mut self, peer: &NodeId, position: Option<LogPosition>) {
        let before = match position {
            Some(position) => self.logs.positions.insert(peer.clone(), position),
            None => self.logs.positions.remove(peer),
        };
        if before != position {
            self.logs.unsaved_positions.insert(peer.clone());
        }
    }

    /// Whether a version has no value for readers: it is a tombstone or past its deadline.
    pub fn is_over(&self, now: Now, version: &Version) -> bool {
        !version.is_live_at(self.clock.read_millis(now))
    }

    /// Adds a GC cut to `collected`.
    pub fn collect_at(&mut self, cut: &DotSet) {
        let news = cut.minus(&self.dots.collected);
        self.dots.uncollected.extend(news.origins());
        if self.dots.collected.retired() < cut.retired() {
            // Their rows are removed.
            self.dots.uncollected.extend(self.dots.collected.origins());
            self.dots.collected.adopt(cut.retired());
            self.dots.has_retired = true;
        }
        self.dots.collected.union(&news);
    }

    /// Adds the rows of `seen` and `collected` that changed since the last call to `batch`.
    pub fn save(&mut self, batch: &mut Batch) {
        if std::mem::replace(&mut self.saved_state, self.state) != self.state {
            self.state.save(batch);
        }
        self.save_retired(batch);
        for origin in std::mem::take(&mut self.dots.unsaved) {
            rows::put_runs(batch, Table::Seen, origin, self.dots.seen.runs(origin));
        }
        for origin in std::mem::take(&mut self.dots.uncollected) {
            rows::put_runs(batch, Table::Collected, origin, self.dots.collected.runs(origin));
        }
        for peer in std::mem::take(&mut self.logs.unsaved_positions) {
            rows::put_position(batch, &peer, self.logs.positions.get(&peer).copied());
        }
        // A node without data may return to the format of the last release, which has no marks.
        if !self.dots.seen.is_empty() || self.damage.losses > 0 {
            self.key_marks.save(batch);
        }
        self.logs.log.save(batch);
        self.chunks.save(batch);
    }

    /// The union of all GC cuts that this node accounts for.
    pub fn collected(&self) -> &DotSet {
        &self.dots.collected
    }

    /// The dot set of this kind.
    pub fn set(&self, which: DotSetKind) -> &DotSet {
        match which {
            DotSetKind::Seen => &self.dots.seen,
            DotSetKind::Collected => &self.dots.collected,
        }
    }

    /// Recomputes the digest of one chunk from its rows, and corrects the stored digest. The chunk is the one that
    /// contains the key `start`.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn scrub(&mut self, store: &impl Read, start: &[u8]) -> Result<Scrubbed, StorageError> {
        self.chunks.scrub(store, start)
    }

    /// The digests of the key ranges.
    pub fn chunks(&self) -> &Chunks {
        &self.chunks
    }

    pub(crate) fn chunks_mut(&mut self) -> &mut Chunks {
        &mut self.chunks
    }

    /// The dots that this node has seen.
    pub fn seen(&self) -> &DotSet {
        &self.dots.seen
    }

    /// Digest of `seen`.
    pub fn seen_digest(&mut self) -> u64 {
        *self.dots.digest.get_or_insert_with(|| self.dots.seen.digest())
    }

    /// Counts a merged entry whose timestamp is too far ahead to move the clock.
    pub fn count_far(&self, now: Now, entry: &Entry, out: &mut Outbox) {
        if self.clock.is_far(entry.version.stamp, now) {
            out.count("stamps_far_ahead", 1);
        }
    }

    /// Moves the hybrid clock on to the one of a peer, unless that is too far ahead.
    pub fn observe_clock(&mut self, now: Now, theirs: Stamp) {
        self.clock.observe(theirs, now);
    }

    /// Moves the hybrid clock on to the wall clock, unless that is near the end of all timestamps.
    pub(crate) fn observe_wall_clock(&mut self, now: Now) {
        if now.wall.0 < Stamp::MILLIS_MAX / 2 {
            self.observe_clock(now, Stamp::at(now.wall));
        }
    }

    /// Notes the latest time on the clock of any peer.
    pub(crate) fn set_peer_clock(&mut self, peers: Option<Now>) {
        self.clock.set_peers(peers);
    }

    /// Corrects the hybrid clock after the wall clock was far ahead.
    pub fn correct_clock(&mut self, now: Now) {
        self.clock.correct(now);
    }

    /// The hybrid clock.
    pub fn clock(&self) -> &Hlc {
        &self.clock
    }

    /// The origin of this run, once it has written.
    pub fn origin(&self) -> Option<Origin> {
        self.author.origin
    }

    pub(crate) fn next_dot(&mut self, rng: &mut impl Rng) -> Dot {
        // An origin runs out of sequence numbers only after an invalid message from a peer.
        let is_open = |origin: &Origin| self.dots.seen.last(*origin) < Dot::SEQ_MAX;
        let origin = self.author.origin.filter(is_open).unwrap_or_else(|| {
            self.author.issued = 0;
            self.own_writes.begin_origin();
            self.draw_origin(rng)
        });
        self.author.origin = Some(origin);
        // After a resync, `seen` may lack numbers that were issued before.
        self.author.issued = self.author.issued.max(self.dots.seen.last(origin)) + 1;
        Dot { origin, seq: self.author.issued }
    }

    /// A new origin, later than all that this node knows.
    fn draw_origin(&self, rng: &mut impl Rng) -> Origin {
        let stored = self.dots.seen.last_generation().max(self.dots.collected.last_generation());
        let last = stored.max(self.author.peer_generation);
        Origin::new(self.author.first_generation.max(last.saturating_add(1)), rng.next_u64())
    }
}

fn has_value(versions: &[Version]) -> bool {
    versions.iter().any(|version| !version.tombstone)
}

#[cfg(test)]
#[path = "replica_tests.rs"]
mod tests;
