//! Serves a first copy or a large backlog in key order. In the order of the log, each version would cost both nodes the read of a whole block.
//!
//! A version keeps its place in the log while it is held. So a pass over all keys sends every version up to the place at which it began,
//! and the stream goes on from there. The puller stores the [mark](PassMark) of the pass, which therefore survives a restart of either node.

use std::ops::Bound;

use super::*;
use crate::model::Feature;
use crate::model::key_mark::{KeysReached, SKIMMED};
use crate::protocol::replication::items::is_item_row;
use crate::storage::rows::PieceEnd;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};

/// A backlog is large if it fills this many steps.
const STEPS_MIN: u64 = 2;
/// A version in the order of the log costs as much as reading this many in key order.
const VERSIONS_PER_PLACE: u64 = 10;

/// The pass that a pull continues or begins, if any. The puller has read the log up to the place `start`.
pub(super) fn pass_for(
    cx: &Context<impl Storage>,
    puller: &Puller<'_>,
    pull: &Pull,
    start: u64,
) -> Result<Option<PassMark>, StorageError> {
    let log = cx.replica.log();
    let step_entries = cx.replica.bounds().step_entries;
    let is_large = |covers: LogPosition| {
        let places = covers.at.saturating_sub(start);
        is_worth_a_pass(UnreadLog { places, versions: cx.replica.chunks().root().count(), step_entries })
    };
    // A stream has one pass. A second one would repeat the first, whose dots the puller has not yet marked as seen.
    if let Some(mark) =
        puller.mark.as_ref().filter(|mark| mark.serves(pull.selection) && log.is_valid(mark.covers))
    {
        return Ok(is_large(mark.covers).then(|| mark.clone()));
    }
    let covers = match pull.selection {
        Selection::Rest { until, .. } => until,
        Selection::All | Selection::Recent { .. } => log.position(log.end()),
    };
    // Over a far link, it matters more that any other peer can continue the stream.
    let may_begin =
        cx.out.level.has(Feature::KeyMarks) && !cx.out.links.is_far(puller.id) && pull.selection != SKIMMED;
    if !(may_begin && log.is_valid(covers) && is_large(covers)) {
        return Ok(None);
    }
    // The places may be those of a few hot keys, or of versions that pushes have brought.
    let sample = step_entries.min(PAGE);
    let entries = rows::log_entries(&cx.store, start, sample)?;
    let lacked = entries.iter().filter(|entry| !puller.known.contains(entry.dot)).count();
    let mark =
        PassMark { selection: pull.selection, covers, reached: KeysReached::Start, has_left_out: false };
    Ok((lacked * 2 > sample).then_some(mark))
}

/// The part of a log that a puller has not read.
#[derive(Clone, Copy, Debug)]
struct UnreadLog {
    places: u64,
    /// The size of the whole store.
    versions: u64,
    step_entries: usize,
}

/// A pass reads the whole store, so the backlog must be a large part of it.
fn is_worth_a_pass(UnreadLog { places, versions, step_entries }: UnreadLog) -> bool {
    places >= STEPS_MIN * step_entries as u64 && places >= versions / VERSIONS_PER_PLACE
}

/// Reads the next step of a pass. Returns it with the mark at its end.
pub(super) fn step(
    store: &impl Read,
    mut mark: PassMark,
    puller: &Puller<'_>,
    pull: &Pull,
    versions_max: usize,
) -> Result<(StepContent, PassMark), StorageError> {
    let mut step = KeyStep {
        content: StepContent::default(),
        pull,
        puller,
        versions_left: versions_max,
        bytes_read: 0,
        has_left_out: false,
    };
    mark.reached = match &mark.reached {
        KeysReached::Start => step.add_keys(store, Bound::Unbounded)?,
        KeysReached::Version(key, dot) => match step.add_stored(store, key, Some(*dot))? {
            Some(last) => KeysReached::Version(key.clone(), last),
            None => step.add_keys(store, Bound::Excluded(key.as_bytes()))?,
        },
        KeysReached::End => KeysReached::End,
    };
    mark.has_left_out |= step.has_left_out;
    Ok((step.content, mark))
}

/// A step while it is read.
struct KeyStep<'a> {
    content: StepContent,
    pull: &'a Pull,
    puller: &'a Puller<'a>,
    versions_left: usize,
    bytes_read: usize,
    has_left_out: bool,
}

/// The treatment of one version in a pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum VersionFate {
    Sent,
    /// The puller has it.
    Needless,
    /// A later pass sends it.
    LeftOut,
}

impl KeyStep<'_> {
    fn add_keys(&mut self, store: &impl Read, from: Bound<&[u8]>) -> Result<KeysReached, StorageError> {
        let mut walk = RecordWalk::new(store, (from, Bound::Unbounded), false, RecordNeed::HEADS, 16);
        while let Some((key, mut record)) = walk.next_record()? {
            if walk.is_apart
                && record.versions().iter().any(|head| self.fate(&key, head) == VersionFate::Sent)
            {
                record = rows::record(store, &key)?;
            }
            if let Some(last) = self.add_record(store, &key, record)? {
                return Ok(KeysReached::Version(key, last));
            }
        }
        Ok(KeysReached::End)
    }

    /// Adds the versions of a key that a walk has found. Returns the dot of the last one if the step is full.
    fn add_record(
        &mut self,
        store: &impl Read,
        key: &Key,
        record: Record,
    ) -> Result<Option<Dot>, StorageError> {
        self.content.corrupt.extend((!record.is_sound()).then(|| key.clone()));
        self.content.add_ahead(key, record.versions(), |dot| !self.puller.known.contains(dot));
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
        self.versions_left = self.versions_left.saturating_sub(1);
        self.bytes_read += version.size();
        match self.fate(key, &version) {
            VersionFate::Sent => {
                let entry = Entry { key: key.clone(), version };
                self.content.bytes += size(&entry);
                self.content.entries.push(entry);
            }
            VersionFate::LeftOut => self.has_left_out = true,
            VersionFate::Needless => {}
        }
    }

    fn fate(&self, key: &Key, version: &Version) -> VersionFate {
        if self.puller.known.contains(version.dot) || self.content.ahead.contains(&version.dot) {
            return VersionFate::Needless;
        }
        match self.pull.selection {
            // Its workers could take an item before the rest of its job.
            Selection::All if !self.puller.is_copying && is_item_row(key) => VersionFate::LeftOut,
            Selection::Recent { since } if version.stamp.millis < since => VersionFate::LeftOut,
            Selection::Rest { since, .. } if version.stamp.millis >= since => VersionFate::Needless,
            _ => VersionFate::Sent,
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
