//! Drops expired values that cannot wait for all members: while one is away, or the disk runs low. `docs/design/deletes.md` has the rule.
//!
//! A [marker](cell::marker) replaces such a value on all nodes, and loses to any other write. No member confirms the time here, so a
//! node drops only values whose whole lifetime it has seen pass.
//!
//! The renewal of a string brings its own copy of the value. That of a collection does not, so its node answers each marker with one.

use std::time::Duration;

use crate::collections::{Element, Lives};
use crate::model::{Ack, Feature, Instant, Key, Stamp, Version, WallTime};
use crate::node::Node;
use crate::protocol::conflict::{cell, siblings, view};
use crate::storage::rows::outlook::{NEVER, RowLife};
use crate::storage::{DiskRoom, Storage, StorageError, rows};

/// The writer of a value drops it first. The others follow one by one at this distance, so that mostly one marker is written.
const TURN_DISTANCE: Duration = Duration::from_secs(3);
/// Maximum number of remembered ends of the change log.
const MARKS_MAX: usize = 64;

/// Tells how long this process has held a version, by its monotonic clock.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    /// The end of the change log at some times. Older ones lie further apart.
    marks: Vec<(Instant, u64)>,
}

/// The time at which a value ends, and the cause.
pub(super) enum Ending {
    /// The last deadline of a string.
    Own(u64),
    /// The deadline of an element's collection, and the row from whose write it counts.
    Shared(u64, Key),
    /// The eviction of an element's collection below cluster level 10, and its life row.
    Evicted(u64, Key),
}

impl Arrivals {
    pub fn mark(&mut self, now: Instant, end: u64) {
        if self.marks.last().is_none_or(|(_, last)| *last < end) {
            self.marks.push((now, end));
        }
        let gap = |at: &usize| {
            self.marks[at + 1].0.since(self.marks[at - 1].0).as_micros()
                / now.since(self.marks[at - 1].0).as_millis().max(1)
        };
        if self.marks.len() > MARKS_MAX {
            self.marks.remove((1..MARKS_MAX).min_by_key(gap).expect("there are marks"));
        }
    }

    /// A lower bound for the age of a place in the change log.
    fn age(&self, now: Instant, place: u64) -> Duration {
        self.marks.iter().find(|(_, end)| *end >= place).map_or(Duration::ZERO, |(at, _)| now.since(*at))
    }
}

impl<S: Storage> Node<S> {
    /// Whether this replica may remove data that no client has deleted.
    pub(in crate::node) fn may_drop(&self) -> bool {
        self.refuses(self.copies(Ack::Local)).is_none()
            && self.cx.replica.is_whole()
            && !self.deletes.resync().is_running()
            && !self.gossip.handoff().is_asking()
    }

    /// The time for which an expired value keeps its bytes. `None` if it waits for all members.
    pub(super) fn patience_with_expired(&self) -> Option<Duration> {
        let is_any_away = || self.cx.membership.reachable().len() + 1 < self.cx.membership.count();
        match self.space.room {
            _ if !self.may_drop() => None,
            DiskRoom::Ample => is_any_away().then_some(self.settings.timing.tombstone_grace),
            _ => Some(Duration::ZERO),
        }
    }

    /// The end of the value in a row, if a marker can take its place then.
    pub(super) fn ending_of(&self, key: &Key, life: &RowLife) -> Result<Option<Ending>, StorageError> {
        let Some(owner) = key.owner() else {
            return Ok(life.end.filter(|_| !self.cx.replica.policy(key).is_history()).map(Ending::Own));
        };
        let (record, lives) =
            (rows::head(&self.cx.store, key)?, Lives::load(&self.cx.store, &owner)?.unwrap_or_default());
        let element =
            Element::of_row(key, record.versions()).filter(|_| Element::may_be_dropped(record.versions()));
        let Some(WallTime(end)) = element.and_then(|(_, written)| lives.bounds(written).1) else {
            return Ok(None);
        };
        let setter = lives.setter_of(&owner, end).unwrap_or_else(|| key.clone());
        Ok(Some(if lives.is_evicted_at(end) {
            Ending::Evicted(end, setter)
        } else {
            Ending::Shared(end, setter)
        }))
    }

    /// The time that `by` must reach before this node drops a value. The patience with all deadlines up to `by` has ended.
    pub(super) fn drop_time(&self, key: &Key, ending: &Ending, by: u64) -> Result<u64, StorageError> {
        let rank = self.cx.membership.reachable().iter().filter(|peer| *peer < self.id()).count() as u32;
        let turn = |end: u64| WallTime(end).after(TURN_DISTANCE * (rank + 1)).0;
        let (end, setter) = match ending {
            Ending::Evicted(end, life) => {
                let is_own = |version: &Version| Some(version.dot.origin) == self.cx.replica.origin();
                return Ok(if rows::head(&self.cx.store, life)?.versions().iter().any(is_own) {
                    0
                } else {
                    turn(*end)
                });
            }
            Ending::Own(end) | Ending::Shared(end, _) if *end > by => return Ok(*end),
            Ending::Own(end) => (*end, key),
            Ending::Shared(end, setter) => (*end, setter),
        };
        let mut due = end;
        for version in rows::head(&self.cx.store, setter)?.versions().iter().filter(|it| !it.tombstone) {
            let deadline = version.expires_at.unwrap_or(WallTime(end));
            if !self.has_own_deadline(version, deadline) {
                let place = rows::place(&self.cx.store, version.dot)?.unwrap_or(u64::MAX);
                let lifetime =
                    Duration::from_millis(deadline.0.checked_sub(version.stamp.millis).unwrap_or(NEVER / 2));
                let unseen =
                    lifetime.saturating_sub(self.space.surveyor.arrivals.age(self.cx.now.mono, place));
                due = due.max(turn(end)).max(WallTime(by).after(unseen).0);
            }
        }
        Ok(due)
    }

    /// Replaces a value that has ended by its marker. Returns its size.
    pub(super) fn drop_value(&mut self, key: &Key, ending: &Ending) -> Result<Option<usize>, StorageError> {
        let Some(row) = rows::record(&self.cx.store, key)?.row() else { return Ok(None) };
        let (mut seen, now) = (row.versions.clone(), self.read_millis(self.cx.now));
        if let Ending::Shared(end, _) | Ending::Evicted(end, _) = ending {
            for element in seen.iter_mut().filter(|it| !it.tombstone) {
                element.expires_at = Some(WallTime(*end));
            }
        }
        if view::shown(self.cx.replica.policy(key), &seen, now).is_some() {
            return Ok(None);
        }
        self.write_marker(key, &row.versions, &seen, WallTime(now))?;
        self.cx.out.count("expired_values_dropped", 1);
        Ok(Some(row.size()))
    }

    /// Replaces the `stored` versions of a key by a marker. `seen` are the same with their deadlines, which had passed at `reached`.
    pub(super) fn write_marker(
        &mut self,
        key: &Key,
        stored: &[Version],
        seen: &[Version],
        reached: WallTime,
    ) -> Result<(), StorageError> {
        let (joined, cx) = (self.cx.membership.me().joined, &mut self.cx);
        let mut marker = cx.replica.expired_at(reached, &mut cx.rng, key, seen, joined);
        if cx.out.level.has(Feature::Successions) {
            marker.version = siblings::with_succession(seen, &siblings::Saw::Nothing, marker.version);
        }
        self.replication.push(cx.replica.replace_row(&mut cx.store, marker, stored)?);
        Ok(())
    }

    /// Writes the elements again whose markers name a deadline that does not hold here. This runs in the turn of their merge.
    pub(in crate::node) fn keep_renewed_elements(&mut self) -> Result<(), StorageError> {
        for (key, former) in std::mem::take(&mut self.cx.replica.news.dropped_elements) {
            let (cx, owner) = (&mut self.cx, key.owner().expect("an element has an owner"));
            let markers = rows::head(&cx.store, &key)?;
            let end =
                cell::dropped_at(markers.versions()).filter(|_| Element::is_dropped(markers.versions()));
            let (Some(end), Some((_, written))) = (end, Element::of_row(&key, &former)) else { continue };
            let lives = Lives::load(&cx.store, &owner)?.unwrap_or_default();
            let is_evicted = cell::is_evicted_element(markers.versions());
            let is_renewed =
                if is_evicted { lives.renews(written, end) } else { written >= lives.bounds(end.0).0 };
            if !is_renewed && !is_evicted {
                // On a clock that is behind, a client could still renew the rest of the collection.
                cx.replica.observe_clock(cx.now, Stamp::at(end));
            }
            if is_renewed && cell::mark_write_of(cx.replica.policy(&key), markers.versions(), &former) {
                let renewal =
                    cx.replica.renewed(cx.now, &mut cx.rng, &key, &former, cx.membership.me().joined);
                cx.replica.merge(cx.now, &mut cx.store, &renewal)?;
                self.replication.push(renewal);
            }
        }
        Ok(())
    }
}
