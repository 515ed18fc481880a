//! The serving end of a stream: answers each pull with the next part of this node's change log.
//!
//! The answer contains the versions after the puller's position that the puller has not seen. An answer that reaches
//! the end of the log also contains this node's `seen`. The puller then holds every version in that set, or a later
//! one, and marks the whole set as seen. `seen` must not be sent earlier. While the stream runs, a version that the
//! puller has not reached yet may be replaced. The new version is at the end of the log. Until the puller gets there,
//! it has neither version, although `seen` contains both. Hazard D8 is an example.
//!
//! The log also contains versions that this node holds but has not marked as seen. They are sent, too: one of them
//! may have replaced a version that is in `seen`.
//!
//! The server needs no memory between two pulls. If it forgets its [bookmarks](StreamBookmarks), it only sends some versions again.

mod bookmarks;
mod items_last;
mod key_order;
mod read_ahead;

use std::collections::BTreeSet;

use rand::Rng;

use crate::model::{Dot, DotSet, Entry, Key, LogPosition, NodeId, Version};
use crate::protocol::conflict::history;
use crate::protocol::context::Context;
use crate::protocol::replica::Replica;
use crate::protocol::replication::batching::{batches, is_spared, size};
use crate::protocol::replication::renewals;
use crate::protocol::wire::message::{Message, PassMark, Pull, RetiredRanges, Selection, StepEnd, StepPart};
use crate::storage::rows::{self, LogEntry, Record};
use crate::storage::{Read, Storage, StorageError};
pub(crate) use bookmarks::StreamBookmarks;

/// Maximum number of bytes of entries in one step, whatever the puller asks for.
pub const STEP_BYTES_MAX: usize = 4 << 20;
/// Maximum number of ranges of retired origins in a message.
const RETIRED_RANGES_MAX: usize = 16_384;
/// Number of log entries that are read at a time.
const PAGE: usize = 512;

/// The sender of a pull.
#[derive(Debug)]
pub(crate) struct Puller<'a> {
    pub id: &'a NodeId,
    /// The dots that it has seen.
    pub known: &'a DotSet,
    pub mark: Option<PassMark>,
    /// Whether it makes its first copy.
    pub is_copying: bool,
}

/// The answer to one pull.
#[derive(Debug, PartialEq, Eq)]
struct Answer {
    entries: Vec<Entry>,
    position: LogPosition,
    seen: Option<DotSet>,
    mark: Option<PassMark>,
    /// Keys of records that fail their checksums.
    corrupt: Vec<Key>,
}

/// The content of one step.
#[derive(Debug, Default)]
struct StepContent {
    entries: Vec<Entry>,
    bytes: usize,
    /// The last place in the log that the step has read.
    at: u64,
    /// Whether the log has nothing behind that place.
    is_end: bool,
    corrupt: Vec<Key>,
    /// The histories that it has met, and the dots that it has [added ahead](StepContent::add_ahead).
    histories: BTreeSet<Key>,
    ahead: BTreeSet<Dot>,
}

/// Sends the renewals of the next step in their short form, unless the log was offered up to there. Returns whether there were any.
/// The step itself then waits for the next pull, and brings only those that the peer could not complete.
pub(crate) fn offer_renewals(
    cx: &mut Context<impl Storage>,
    from: &NodeId,
    pull: &Pull,
    known: &DotSet,
    offered: &mut u64,
) -> Result<bool, StorageError> {
    if !is_spared(cx, from) {
        return Ok(false);
    }
    let after = cx.replica.log_start(&cx.store, known, pull.position)?.max(*offered);
    let step = read_step(&cx.store, &cx.replica, pull, after, |entry| !known.contains(entry.dot))?;
    *offered = step.at;
    let has_value = |entry: &&Entry| {
        entry.version.vote_winner.is_some_and(|first| known.contains(first))
            && cx.replica.seen().contains(entry.version.dot)
    };
    let renewals: Vec<_> = step.entries.iter().filter(has_value).filter_map(renewals::shortened).collect();
    let are_any = !renewals.is_empty();
    renewals.into_iter().for_each(|renewal| cx.out.send(from, Message::Renewal(Box::new(renewal))));
    Ok(are_any)
}

/// Answers a pull with an empty step. It arrives behind the pushes that are under way, so the next pull names them as seen.
pub(crate) fn put_off(cx: &mut Context<impl Storage>, from: &NodeId, pull: &Pull) {
    let log = cx.replica.log();
    // A bookmark is valid in no log, and stays as it is.
    let bookmark = pull.position.filter(|position| !log.is_valid(*position));
    let position = bookmark.unwrap_or_else(|| log.position(pull.position.map_or(0, |it| it.at)));
    let end = StepEnd { request: pull.request, answer: cx.rng.next_u32(), parts: 0, position, seen: None };
    cx.out.send(from, Message::StepEnd(end));
}

/// Answers a pull. Returns the keys of records that fail their checksums, and whether the stream
/// ends. The caller must move these records to quarantine before it answers the next pull.
pub(crate) fn on_pull(
    cx: &mut Context<impl Storage>,
    puller: &Puller<'_>,
    pull: &Pull,
    bookmarks: &mut StreamBookmarks,
) -> Result<(Vec<Key>, bool), StorageError> {
    let from = puller.id;
    let pull =
        &Pull { credit: pull.credit.min(cx.out.links.step_bytes(from).unwrap_or(u32::MAX)), ..pull.clone() };
    let Answer { entries, position, seen, mark, corrupt } = bookmarks.answer(cx, puller, pull)?;
    let is_last = seen.is_some();
    cx.out.count("stream_entries_sent", entries.len() as u64);
    let (request, answer) = (pull.request, cx.rng.next_u32());
    let batches = batches(entries);
    let mut parts = u16::try_from(batches.len()).expect("a step has fewer entries than that");
    for (part, entries) in (0..).zip(batches) {
        cx.out.send(from, Message::Step(StepPart { request, answer, part, entries }));
    }
    let retired = seen.as_ref().map_or(0, |seen| seen.retired().below);
    if retired > 0 {
        let mut ranges = DotSet::default();
        let all = rows::retired_ranges(&cx.store, retired)?;
        let latest = all.iter().skip(all.run_count().saturating_sub(RETIRED_RANGES_MAX));
        latest.for_each(|(origin, first, last)| ranges.insert_run(origin, first, last));
        let part = StepPart { request, answer, part: parts, entries: Vec::new() };
        cx.out.send(from, Message::RetiredRanges(RetiredRanges { part, ranges }));
        parts += 1;
    }
    let end = StepEnd { request, answer, parts, position, seen };
    let end = match mark {
        Some(mark) => Message::KeyStepEnd(end, Box::new(mark)),
        None => Message::StepEnd(end),
    };
    cx.out.send(from, end);
    Ok((corrupt, is_last))
}

fn answer_to(
    store: &impl Read,
    replica: &Replica,
    pull: &Pull,
    known: &DotSet,
) -> Result<Answer, StorageError> {
    let after = replica.log_start(store, known, pull.position)?;
    let StepContent { entries, at, is_end, corrupt, .. } =
        read_step(store, replica, pull, after, |entry| !known.contains(entry.dot))?;
    // `seen` contains the versions of corrupt records until these are in quarantine, so it is not sent before.
    let is_last = is_end && corrupt.is_empty() && !matches!(pull.selection, Selection::Recent { .. });
    // A damaged replica still claims the dots that its lost versions had replaced, so it vouches for none.
    let seen =
        is_last.then(|| if replica.is_seen_true() { replica.seen().minus(known) } else { DotSet::default() });
    Ok(Answer { entries, position: replica.log().position(at), seen, mark: None, corrupt })
}

/// Reads the wanted versions that follow a place in the log.
fn read_step(
    store: &impl Read,
    replica: &Replica,
    pull: &Pull,
    after: u64,
    is_wanted: impl Fn(&LogEntry) -> bool,
) -> Result<StepContent, StorageError> {
    let credit = usize::try_from(pull.credit).unwrap_or(usize::MAX).min(STEP_BYTES_MAX);
    let mut step = StepContent { at: after, ..StepContent::default() };
    let mut left = replica.bounds().step_entries.max(1);
    while !step.is_end {
        let limit = left.min(PAGE);
        let page = rows::log_entries(store, step.at, limit)?;
        let is_last = page.len() < limit;
        for entry in page {
            let at = entry.at;
            if is_wanted(&entry) {
                if step.bytes >= credit && !step.entries.is_empty() {
                    return Ok(step);
                }
                if replica.policy(&entry.key).is_history() && step.histories.insert(entry.key.clone()) {
                    let is_lacked = |dot| is_wanted(&LogEntry { dot, ..entry.clone() });
                    step.add_ahead(&entry.key, rows::recent(store, &entry.key)?.versions(), is_lacked);
                }
                step.add(store, replica, pull.selection, entry)?;
            }
            (step.at, left) = (at, left - 1);
        }
        if is_last {
            (step.at, step.is_end) = (replica.log().end(), true);
        } else if left == 0 {
            break;
        }
    }
    Ok(step)
}

impl StepContent {
    /// Adds the versions of a history that go ahead of its other ones. From the notes, the puller knows that it only copies a branch which has
    /// met its rival. From a final delete, one without room knows that it need not keep the rest.
    fn add_ahead(&mut self, key: &Key, versions: &[Version], is_lacked: impl Fn(Dot) -> bool) {
        let is_deleted = history::is_deleted(versions);
        let goes_ahead =
            |version: &Version| version.side_note().is_some() || is_deleted && version.deletes_history();
        for version in versions.iter().filter(|version| goes_ahead(version) && is_lacked(version.dot)) {
            let entry = Entry { key: key.clone(), version: version.clone() };
            self.ahead.insert(version.dot);
            self.bytes += size(&entry);
            self.entries.push(entry);
        }
    }

    fn add(
        &mut self,
        store: &impl Read,
        replica: &Replica,
        selection: Selection,
        LogEntry { at, dot, key }: LogEntry,
    ) -> Result<(), StorageError> {
        let row = match rows::version(store, &key, dot)? {
            Record::Row(row) => row,
            Record::Absent => return Ok(()),
            Record::Corrupt => {
                self.corrupt.push(key);
                return Ok(());
            }
        };
        // If a record was corrupt when it was replaced, its old log entry remains without a version.
        let Some(version) = row.versions.into_iter().find(|version| version.dot == dot) else {
            return Ok(());
        };
        let is_wanted = match selection {
            Selection::All => true,
            Selection::Recent { since } => version.stamp.millis >= since,
            Selection::Rest { since, until } => {
                version.stamp.millis < since || at > until.at || !replica.log().is_valid(until)
            }
        };
        if is_wanted && !self.ahead.contains(&dot) {
            let entry = Entry { key, version };
            self.bytes += size(&entry);
            self.entries.push(entry);
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "serve_tests.rs"]
mod tests;
