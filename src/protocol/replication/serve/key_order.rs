//! Serves the first copy of a large store in key order. In the order of the log, each version would cost the read of a whole block.
//!
//! A version keeps its place in the log while it is held. So a pass over all keys sends every version up to the place at which it began,
//! and the stream goes on from there.

use std::ops::Bound;

use super::*;
use crate::model::Dot;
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
        let (after, mut step, mut read) = (self.last.clone(), StepContent::default(), (0, 0));
        let from = after.as_ref().map_or(Bound::Unbounded, |(key, _)| Bound::Included(key.as_bytes()));
        for row in RecordWalk::new(store, (from, Bound::Unbounded), false, RecordNeed::ALL, 2) {
            let (key, record) = row?;
            step.corrupt.extend((!record.is_sound()).then(|| key.clone()));
            if after.as_ref().is_none_or(|(last, _)| *last != key) {
                step.add_ahead(&key, record.versions(), |dot| !known.contains(dot));
            }
            for version in record.row().unwrap_or_default().versions {
                self.last = Some((key.clone(), version.dot));
                if self.last <= after {
                    continue;
                }
                let is_wanted = match pull.selection {
                    Selection::All => true,
                    Selection::Recent { since } => version.stamp.millis >= since,
                    Selection::Rest { since, .. } => version.stamp.millis < since,
                };
                read = (read.0 + 1, read.1 + version.size());
                if is_wanted && !known.contains(version.dot) && !step.ahead.contains(&version.dot) {
                    let entry = Entry { key: key.clone(), version };
                    step.bytes += size(&entry);
                    step.entries.push(entry);
                }
                if step.bytes >= STEP_BYTES_MAX.min(pull.credit as usize)
                    || read.0 >= versions_max
                    || read.1 >= STEP_BYTES_MAX
                {
                    return Ok(step);
                }
            }
        }
        Ok(StepContent { is_end: true, ..step })
    }
}
