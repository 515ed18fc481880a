//! Keeps the [outlooks](crate::storage::rows::outlook) of chunks current, and finds the expired values and elements that may be
//! [dropped](super::dropping).

use std::time::Duration;

use crate::collections::Timetable;
use crate::model::{Feature, Instant, Key};
use crate::node::Node;
use crate::node::timers::NodeTimer;
use crate::storage::rows::outlook::{NEVER, Outlook, RowLife, TombstoneSum};
use crate::storage::{Storage, StorageError};

/// Minimum time between two passes over the chunks. After a longer pass, the node rests as long as it took.
const REST_MIN: Duration = Duration::from_secs(1);
/// A step ends after this many rows, or once it has dropped this many bytes.
const STEP_ROWS_MAX: usize = 1024;
const STEP_BYTES_MAX: usize = 2 << 20;
const STEP_PAUSE: Duration = Duration::from_millis(4);

#[derive(Debug, Default)]
pub(super) struct Surveyor {
    /// A pass begins with any tick after this time, so an idle node needs no timer for it.
    rests_until: Instant,
    /// The start of the running pass, and of its next chunk.
    pass: Option<(Instant, Vec<u8>)>,
    pub arrivals: super::dropping::Arrivals,
}

impl<S: Storage> Node<S> {
    /// Runs the next step if it is due.
    pub(in crate::node) fn survey(&mut self) -> Result<(), StorageError> {
        let now = self.cx.now.mono;
        if now < self.timers[NodeTimer::SurveyStep].unwrap_or(self.space.surveyor.rests_until) {
            return Ok(());
        }
        let (began, mut from) = self.space.surveyor.pass.take().unwrap_or((now, Vec::new()));
        self.space.surveyor.arrivals.mark(now, self.cx.replica.log().end());
        self.timers[NodeTimer::SurveyStep] = None;
        self.space.surveyor.rests_until = now + REST_MIN.max(now.since(began));
        let millis = self.read_millis(self.cx.now).min(NEVER - 1);
        let drop_by =
            self.patience_with_expired().map_or(0, |time| millis.saturating_sub(time.as_millis() as u64));
        self.cx.replica.chunks_mut().now = millis;
        let has_elements =
            self.collections.index().has_before(Timetable::Sweeps, u64::MAX) && self.may_drop();
        let (mut rows, mut bytes) = (0, 0);
        while let Some(start) = self
            .cx
            .replica
            .chunks()
            .next_to_survey(&from, drop_by, has_elements)
            .filter(|_| self.space.is_enough())
        {
            if rows >= STEP_ROWS_MAX || bytes >= STEP_BYTES_MAX {
                self.space.surveyor.pass = Some((began, start));
                self.timers[NodeTimer::SurveyStep] = Some(now + STEP_PAUSE);
                break;
            }
            // The scrub takes care of a corrupt record.
            if let Some(mut lives) = self.cx.replica.chunks().lives(&self.cx.store, &start)? {
                let bytes_before = bytes;
                let strings = lives.iter_mut().filter(|(key, _)| key.row_part().is_none());
                let bulky = self.drop_expired(strings, drop_by, &mut bytes)?;
                if has_elements {
                    let elements = lives.iter_mut().filter(|(key, _)| key.element().is_some());
                    let next = self.drop_expired(elements, drop_by, &mut bytes)?;
                    self.cx.replica.chunks_mut().set_element_drop(&start, next);
                }
                let mut outlook = Outlook::of(&lives, millis, self.cx.replica.chunks().foreseen(&start));
                // `lives` lacks the markers of the values that were just dropped.
                if bytes == bytes_before && self.cx.out.level.has(Feature::TombstoneSums) {
                    outlook.tombstones = TombstoneSum::of(&lives);
                }
                (outlook.bulky, rows) = (bulky, rows + lives.len());
                self.cx.replica.chunks_mut().set_outlook(&start, outlook);
            }
            from = start;
            from.extend((bytes < STEP_BYTES_MAX).then_some(0));
        }
        Ok(())
    }

    /// Drops the bulky strings or elements that have ended by a time, and adds their size to `bytes`. Returns the next such time with work.
    fn drop_expired<'a>(
        &mut self,
        lives: impl Iterator<Item = &'a mut (Key, RowLife)>,
        by: u64,
        bytes: &mut usize,
    ) -> Result<u64, StorageError> {
        let mut next = NEVER;
        for (key, life) in lives.filter(|(_, life)| life.is_bulky) {
            let Some(ending) = self.ending_of(key, life)? else { continue };
            let due = self.drop_time(key, &ending, by)?;
            if due > by || *bytes >= STEP_BYTES_MAX {
                next = next.min(due);
            } else if let Some(size) = self.drop_value(key, &ending)? {
                (*life, *bytes) = (RowLife::of(&[], false), *bytes + size);
            }
        }
        Ok(next)
    }
}
