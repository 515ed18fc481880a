//! Serves the first copy of a large store in key order. In the order of the log, each version would cost the read of a whole block.
//!
//! A version keeps its place in the log while it is held. So a pass over all keys sends every version up to the place at which it began,
//! and the stream goes on from there. Meanwhile the puller holds positions that are valid in no log. If this node forgets one, the
//! stream starts again in the order of the log.

use std::collections::VecDeque;
use std::ops::Bound;

use super::*;
use crate::model::Dot;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};

/// A store is large if it fills this many steps.
const STEPS_MIN: u64 = 2;
/// The puller must lack all but the dots of this node, divided by this number.
const KNOWN_SHARE: u64 = 4;
/// A pass begins within this many steps. A new link counts as far until it is measured.
const EARLY_STEPS: usize = 4;
/// Number of positions that are remembered for one peer. A pull may be answered more than once.
const BOOKMARKS_MAX: usize = 8;

/// The last positions that one peer was given.
#[derive(Debug, Default)]
pub(crate) struct KeyBookmarks {
    given: VecDeque<(LogPosition, KeyPass)>,
    /// The steps since the peer last had no position.
    steps: usize,
}

#[derive(Clone, Debug)]
struct KeyPass {
    selection: Selection,
    /// The pass stands for the log up to here.
    covers: LogPosition,
    last: Option<(Key, Dot)>,
}

impl KeyBookmarks {
    /// `None` if the pull is to be answered from the log.
    pub(super) fn answer(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        pull: &Pull,
        known: &DotSet,
    ) -> Result<Option<Answer>, StorageError> {
        self.steps = pull.position.map_or(0, |_| self.steps.saturating_add(1));
        // Over a far link, it matters more that a copy continues after a restart.
        let may_begin = self.steps < EARLY_STEPS && !cx.out.links.is_far(from);
        let Some(mut pass) = self.pass_for(&cx.replica, pull, known, may_begin) else { return Ok(None) };
        self.steps = EARLY_STEPS;
        let step = pass.step(&cx.store, pull, known, cx.replica.bounds().step_entries)?;
        let mut position = cx.replica.log().position(pass.covers.at);
        if !step.is_end {
            position = LogPosition { boot: cx.rng.next_u64(), at: 0, end: position.end };
            self.given.truncate(BOOKMARKS_MAX - 1);
            self.given.push_front((position, pass));
        }
        cx.out.count("stream_steps_in_key_order", 1);
        Ok(Some(Answer { entries: step.entries, position, seen: None, corrupt: step.corrupt }))
    }

    fn pass_for(&self, replica: &Replica, pull: &Pull, known: &DotSet, may_begin: bool) -> Option<KeyPass> {
        let (log, versions) = (replica.log(), replica.chunks().root().count());
        let is_first_copy = || {
            versions >= STEPS_MIN * replica.bounds().step_entries as u64
                && known.retired().below == 0
                && known.count() < versions / KNOWN_SHARE
        };
        let begun = self.given.iter().find(|(given, _)| Some(*given) == pull.position);
        let pass = match (begun, pull.selection) {
            (Some((_, pass)), _) => pass.clone(),
            _ if !may_begin || !is_first_copy() => return None,
            (None, selection @ Selection::Rest { until, .. }) => {
                KeyPass { selection, covers: until, last: None }
            }
            (None, selection) => KeyPass { selection, covers: log.position(log.end()), last: None },
        };
        (pass.selection == pull.selection && log.is_valid(pass.covers)).then_some(pass)
    }
}

impl KeyPass {
    fn step(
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
            for version in record.row().unwrap_or_default().versions {
                self.last = Some((key.clone(), version.dot));
                if self.last <= after {
                    continue;
                }
                let is_wanted = match self.selection {
                    Selection::All => true,
                    Selection::Recent { since } => version.stamp.millis >= since,
                    Selection::Rest { since, .. } => version.stamp.millis < since,
                };
                read = (read.0 + 1, read.1 + version.size());
                if is_wanted && !known.contains(version.dot) {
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
