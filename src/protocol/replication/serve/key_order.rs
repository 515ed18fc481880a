//! Serves the first copy of a large store in key order. In the order of the log, each version would cost the read of a whole block.
//!
//! A version keeps its place in the log while it is held. So a pass over all keys sends every version up to the place at which it began,
//! and the stream goes on from there.

use std::ops::Bound;

use super::*;
use crate::model::Dot;
use crate::storage::rows::PieceEnd;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};

/// A store is large if it fills this many steps.
const STEPS_MIN: u64 = 2;
/// The puller must lack all but the dots of this node, divided by this number.
const KNOWN_SHARE: u64 = 4;

#[derive(Clone, Debug)]
pub(super) struct KeyPass {
    /// The pass stands for the log up to here.
    pub covers: LogPosition,
    last: Option<(Key, Dot)>,
}

impl KeyPass {
    /// `None` unless the pull is for the first copy of a large store.
    pub fn begin(replica: &Replica, pull: &Pull, known: &DotSet) -> Option<KeyPass> {
        let (log, versions) = (replica.log(), replica.chunks().root().count());
        let is_first_copy = versions >= STEPS_MIN * replica.bounds().step_entries as u64
            && known.retired().below == 0
            && known.count() < versions / KNOWN_SHARE;
        let covers = match pull.selection {
            Selection::Rest { until, .. } => until,
            Selection::All | Selection::Recent { .. } => log.position(log.end()),
        };
        (is_first_copy && log.is_valid(covers)).then_some(KeyPass { covers, last: None })
    }

    pub fn step(
        &mut self,
        store: &impl Read,
        pull: &Pull,
        known: &DotSet,
        versions_max: usize,
    ) -> Result<StepContent, StorageError> {
        let mut step = KeyStep {
            content: StepContent::default(),
            pull,
            known,
            versions_left: versions_max,
            bytes_read: 0,
        };
        let after = self.last.take();
        if let Some((key, dot)) = &after {
            self.last = step.add_stored(store, key, Some(*dot))?.map(|last| (key.clone(), last));
        }
        let from = after.as_ref().map_or(Bound::Unbounded, |(key, _)| Bound::Excluded(key.as_bytes()));
        let mut walk = RecordWalk::new(store, (from, Bound::Unbounded), false, RecordNeed::ALL, 2);
        while self.last.is_none() {
            let Some((key, record)) = walk.next_record()? else {
                return Ok(StepContent { is_end: true, ..step.content });
            };
            self.last = step.add_record(store, &key, record)?.map(|last| (key, last));
        }
        Ok(step.content)
    }
}

/// A step while it is read.
struct KeyStep<'a> {
    content: StepContent,
    pull: &'a Pull,
    known: &'a DotSet,
    versions_left: usize,
    bytes_read: usize,
}

impl KeyStep<'_> {
    /// Adds the versions of a key that a walk has found. Returns the dot of the last one if the step is full.
    fn add_record(
        &mut self,
        store: &impl Read,
        key: &Key,
        record: Record,
    ) -> Result<Option<Dot>, StorageError> {
        self.content.corrupt.extend((!record.is_sound()).then(|| key.clone()));
        self.content.add_ahead(key, record.versions(), |dot| !self.known.contains(dot));
        if record.versions().len() > 1 && rows::has_shelf(store, key)? {
            return self.add_stored(store, key, None);
        }
        for version in record.row().unwrap_or_default().versions {
            let dot = version.dot;
            self.add(key, version);
            if self.is_full() {
                return Ok(Some(dot));
            }
        }
        Ok(None)
    }

    /// Like [`KeyStep::add_record`], and reads only as many versions after this dot as fit.
    fn add_stored(
        &mut self,
        store: &impl Read,
        key: &Key,
        after: Option<Dot>,
    ) -> Result<Option<Dot>, StorageError> {
        let add = |version| {
            self.add(key, version);
            self.is_full()
        };
        match rows::visit_versions(store, key, after, |_| true, add)? {
            PieceEnd::Full(last) => return Ok(Some(last)),
            PieceEnd::Corrupt => self.content.corrupt.push(key.clone()),
            PieceEnd::Complete => {}
        }
        Ok(None)
    }

    fn add(&mut self, key: &Key, version: Version) {
        let is_wanted = match self.pull.selection {
            Selection::All => true,
            Selection::Recent { since } => version.stamp.millis >= since,
            Selection::Rest { since, .. } => version.stamp.millis < since,
        };
        self.versions_left = self.versions_left.saturating_sub(1);
        self.bytes_read += version.size();
        if is_wanted && !self.known.contains(version.dot) && !self.content.ahead.contains(&version.dot) {
            let entry = Entry { key: key.clone(), version };
            self.content.bytes += size(&entry);
            self.content.entries.push(entry);
        }
    }

    fn is_full(&self) -> bool {
        self.content.bytes >= STEP_BYTES_MAX.min(self.pull.credit as usize)
            || self.versions_left == 0
            || self.bytes_read >= STEP_BYTES_MAX
    }
}

#[cfg(test)]
#[path = "key_order_tests.rs"]
mod tests;
