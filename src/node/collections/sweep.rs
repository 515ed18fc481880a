//! Reviews collections whose deadline has passed, and removes their expired elements for good.
//!
//! Expiry only hides, because another node may have renewed the deadline. The first holder writes a tombstone, the *probe*.
//! Once all that it had seen is stable twice, every renewal from before the members' clocks has arrived, and has voided its note.
//! The sweep then carries out the notes that all these clocks had passed.

use std::ops::Bound;
use std::time::Duration;

use crate::collections::{Element, EntryPlace, Lives, OwnerSummary, SectionId, Timetable};
use crate::model::collection::PROBE;
use crate::model::{DotSet, Instant, Key, Member, MemberState, Mode};
use crate::node::{Node, is_due};
use crate::storage::rows::{self, Record};
use crate::storage::{Storage, StorageError};

/// Number of elements that a step reads.
const REMOVED_MAX: usize = 512;
/// Pause between two steps with work, and after one without.
const STEP_PAUSE: Duration = Duration::from_millis(1);
const REST: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Sweeper {
    next: Instant,
    plan: Option<SweepRound>,
    /// Set while floors may lie ahead of the clock: the last owner that was checked.
    recheck: Option<Option<Key>>,
}

impl Sweeper {
    /// Ends its rest.
    pub fn hurry(&mut self, now: Instant) {
        self.next = self.next.min(now + STEP_PAUSE);
    }

    pub fn on_clock_set_back(&mut self) {
        self.recheck = Some(None);
    }
}

#[derive(Debug)]
struct SweepRound {
    probe: Key,
    /// The notes before this place of the change log are older than the probe.
    before: u64,
    /// The dots that must be stable twice. `None` once they are.
    awaited: Option<DotSet>,
    /// The time that all clocks had passed then.
    passed: u64,
    /// The last hidden element that was looked at.
    after: Option<(Key, EntryPlace)>,
}

impl<S: Storage> Node<S> {
    pub(in crate::node) fn next_sweep(&self) -> Option<Instant> {
        let has_work = [Timetable::Reviews, Timetable::Sweeps]
            .into_iter()
            .any(|it| self.collections.index.has_before(it, u64::MAX));
        has_work.then_some(self.collections.sweeper.next)
    }

    /// Runs the next step if it is due.
    pub(in crate::node) fn sweep_collections(&mut self) -> Result<(), StorageError> {
        self.index_changes()?;
        if let Some(plan) = &mut self.collections.sweeper.plan
            && plan.awaited.take_if(|dots| self.deletes.collector().stable_twice().includes(dots)).is_some()
        {
            plan.passed = self.deletes.collector().final_time().0;
        }
        if is_due(self.next_sweep(), self.cx.now) && self.cx.store.is_turn_long() {
            self.collections.sweeper.next = self.cx.now.mono + STEP_PAUSE;
        } else if is_due(self.next_sweep(), self.cx.now) {
            let has_worked =
                self.space.is_enough() && self.recheck_floors()? | self.review_due()? | self.sweep_due()?;
            self.collections.sweeper.next = self.cx.now.mono + if has_worked { STEP_PAUSE } else { REST };
        }
        self.index_changes()
    }

    fn recheck_floors(&mut self) -> Result<bool, StorageError> {
        let Some(last) = self.collections.sweeper.recheck.take() else { return Ok(false) };
        for owner in OwnerSummary::owners_after(&self.cx.store, last.as_ref())? {
            self.collections.index.edit(&mut self.cx.store, &owner, self.cx.replica.log().end(), |edit| {
                edit.follow_clock();
                Ok(())
            })?;
            self.collections.sweeper.recheck = Some(Some(owner));
        }
        Ok(true)
    }

    fn review_due(&mut self) -> Result<bool, StorageError> {
        let (now, end, mut read) = (self.read_millis(self.cx.now), self.cx.replica.log().end(), 0);
        for owner in
            self.collections.index.due(&mut self.cx.store, Timetable::Reviews, now.saturating_add(1))?
        {
            if read < REMOVED_MAX && self.collections.index.doomed.len() < self.collections.index.step_rows {
                read +=
                    self.collections.index.edit(&mut self.cx.store, &owner, end, |edit| edit.review(now))?;
            }
        }
        self.index_changes()?;
        if read > 0 {
            // A restart with an earlier clock must not bring the elements back.
            self.cx.replica.observe_wall_clock(self.cx.now);
        }
        Ok(read > 0)
    }

    fn sweep_due(&mut self) -> Result<bool, StorageError> {
        let first =
            self.collections.index.due(&mut self.cx.store, Timetable::Sweeps, u64::MAX)?.into_iter().next();
        if first.is_some() && !self.is_sweeper() {
            // Its round goes on later. A hub sees all ships for a moment if one calls right after another.
            return Ok(false);
        }
        let (plan, Some(first)) = (self.collections.sweeper.plan.take(), first) else { return Ok(false) };
        let Some(mut plan) = plan else { return self.write_probe(&first).map(|()| false) };
        if plan.awaited.is_some() {
            // The collector finds out what is stable twice only while it has a tombstone to remove.
            self.collections.sweeper.plan =
                (rows::record(&self.cx.store, &plan.probe)? != Record::Absent).then_some(plan);
            return Ok(false);
        }
        let mut read = 0;
        for owner in self.collections.index.due(&mut self.cx.store, Timetable::Sweeps, plan.before)? {
            if read < REMOVED_MAX {
                read += 1 + self.sweep_owner(&owner, &mut plan)?;
            }
        }
        self.collections.sweeper.plan = (read > 0).then_some(plan);
        Ok(true)
    }

    /// Several sweepers would do no harm, but each would write its own tombstones. While a member is away, all try: only one
    /// that meets every member in turn, as a hub does, gets beyond its probe.
    fn is_sweeper(&self) -> bool {
        let others = || self.cx.membership.others();
        let goes_first =
            |it: &Member| it.state == MemberState::Alive && it.mode == Mode::Normal && it.id < *self.id();
        self.may_drop() && (others().any(|it| it.state == MemberState::Down) || !others().any(goes_first))
    }

    fn write_probe(&mut self, owner: &Key) -> Result<(), StorageError> {
        let probe = owner.row(PROBE, &[]);
        let cx = &mut self.cx;
        self.handshakes.compare_clocks(cx);
        let joined = cx.membership.me().joined;
        self.replication.push(cx.replica.write_probe(&mut cx.store, &mut cx.rng, &probe, joined)?);
        let (before, awaited) = (self.cx.replica.log().end(), Some(self.cx.replica.seen().clone()));
        self.collections.sweeper.plan = Some(SweepRound { probe, before, awaited, passed: 0, after: None });
        Ok(())
    }

    /// Carries out a part of the note of an owner. Returns the number of elements that it has read.
    fn sweep_owner(
        &mut self,
        owner: &Key,
        SweepRound { passed, after, .. }: &mut SweepRound,
    ) -> Result<usize, StorageError> {
        let (summary, store) =
            (OwnerSummary::load(&self.cx.store, owner)?.unwrap_or_default(), &self.cx.store);
        let now = self.read_millis(self.cx.now);
        let passed = now.min(*passed);
        let (floor, _) = summary.bounds(passed);
        let (mut gone, mut page, last) = (Vec::new(), Vec::new(), after.take().filter(|(of, _)| of == owner));
        match (summary.note.filter(|note| note.floor <= floor), summary.section(SectionId::Hidden)) {
            (Some(note), _) if note.is_over && summary.is_over_by(passed) => {
                gone = Lives::load(store, owner)?.unwrap_or_default().keys(owner)
            }
            (Some(note), Some(hidden)) => {
                let from = last.as_ref().map_or(Bound::Unbounded, |(_, place)| Bound::Excluded(&place[..]));
                page = hidden.places(store, owner, (from, Bound::Unbounded), REMOVED_MAX, false)?;
                for key in page.iter().rev().map(|place| SectionId::Hidden.row(owner, place)) {
                    let record = rows::head(store, &key)?;
                    // The collector removes markers.
                    let has_expired = !Element::is_dropped(record.versions())
                        && Element::of_row(&key, record.versions()).is_none_or(|(_, time)| time < note.floor);
                    if record.is_sound() {
                        gone.extend(has_expired.then_some(key))
                    } else {
                        self.collections.index.corrupt.push(key)
                    }
                }
            }
            _ => {}
        }
        gone.iter().try_for_each(|key| self.remove_row(key).map(drop))?;
        self.cx.out.count("collection_rows_swept", gone.len() as u64);
        self.index_changes()?;
        *after = page.get(REMOVED_MAX - 1).map(|place| (owner.clone(), place.clone()));
        if after.is_none() {
            self.collections.index.edit(&mut self.cx.store, owner, self.cx.replica.log().end(), |edit| {
                edit.summary.note = None;
                edit.review(now)
            })?;
        }
        Ok(page.len())
    }
}
