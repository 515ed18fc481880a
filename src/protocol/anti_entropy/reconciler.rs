//! Range-based set reconciliation (A. Meyer, 2022): one end of a sync session. It compares key ranges with
//! the other end and finds the rows that either end lacks. It has no notion of time; the
//! [scheduler](super::scheduler) decides when it runs.
//!
//! Both ends follow the same rule. If both ends have the same fingerprint for a range, the range is finished. If the
//! fingerprints differ, an end splits the range and sends the fingerprints of the pieces. If the range has few rows,
//! it sends the fingerprints of the rows instead. An end that receives row fingerprints sends the rows that the other
//! end lacks, and asks for those it lacks itself. A row that one end lacks is therefore always copied to it, and
//! never deleted at the other end.
//!
//! Each message is bounded in bytes, ranges and rows read. An end handles the most recently received ranges first, so
//! a session completes ranges in key order. Ranges that were repaired stay repaired if the session breaks off.
//!
//! A range is split into 16 parts. Each message states a *budget* for the reply, in bytes and ranges, so
//! neither end can overload the other.

use std::collections::{BTreeSet, VecDeque};

use crate::model::{DotSet, Entry, Key, RangeDigest, Version};
use crate::protocol::anti_entropy::chunks::{Chunks, first_records};
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::protocol::anti_entropy::sync_message::{Piece, SYNC_MESSAGE_BYTES_MAX, Statement, Writer};
use crate::protocol::conflict::{cell, history};
use crate::protocol::replication::push::{entry_size, size};
use crate::storage::{Read, StorageError, rows};

/// Number of pieces into which a range is split.
pub const PIECES: usize = 16;
/// Maximum number of rows in a range that is compared row by row.
pub const ROWS_MAX: u64 = 24;
/// Maximum number of rows read for one message. The rest of the work waits for the next message.
pub const ROWS_READ_MAX: usize = 1 << 16;
/// Maximum number of pending tasks. Only a peer that ignores its budget can exceed it.
pub const TASKS_MAX: usize = 1 << 14;
/// Minimum number of ranges that an end accepts per message, even if its task list is full. Otherwise, two ends with
/// full task lists would block each other. These ranges are handled first, so they do not accumulate.
pub const RANGE_BUDGET_MIN: usize = TASKS_MAX / 32;
/// Maximum number of received rows that are remembered. A row that is no longer remembered may be sent back to its
/// sender once.
const RECEIVED_MAX: usize = 1 << 16;
/// Maximum number of ranges per origin in `offered`. The next session notes further ones.
const OFFERED_RANGES_MAX: usize = 1024;
/// Number of rows read at a time.
const PAGE: usize = 256;

/// One end of a session.
#[derive(Debug)]
pub struct Reconciler {
    /// Whether tombstones are compared. Both ends must have garbage-collected the same dots.
    with_tombstones: bool,
    /// Only count the differences.
    is_dry: bool,
    /// The next task is in front.
    tasks: VecDeque<Task>,
    tasks_max: usize,
    /// Fingerprints of the rows that the other end has sent since the task list was last empty.
    received: BTreeSet<u64>,
    /// Number of rows that the other end lacks.
    pub ahead: u64,
    /// Number of rows that this end lacks.
    pub behind: u64,
    /// Number of entries that this end has sent.
    pub sent: u64,
    /// Number of ranges that differed.
    pub differing: u64,
    /// The dots that the other end may have garbage-collected.
    watched: DotSet,
    /// Those of them whose cells, probes or deleted histories this end had to send.
    pub(super) offered: DotSet,
}

/// A part of the peer's message that this node has not answered yet.
#[derive(Debug)]
enum Task {
    /// Compare the fingerprint of a range.
    Compare(KeyRange, u64),
    /// Compare the rows of a range.
    Match(RowMatch),
    /// Send the rows with these fingerprints, or all rows of the range.
    Give(KeyRange, Option<BTreeSet<u64>>),
    /// Send the row of this key: the other end sent a version that lost against it.
    Show(Key),
}

/// The comparison of one range row by row.
#[derive(Debug)]
struct RowMatch {
    range: KeyRange,
    /// The part of the range that is still to be compared.
    rest: KeyRange,
    /// Fingerprints of the other end's rows that were not found here yet.
    theirs: BTreeSet<u64>,
    /// The number of rows that the other end has in the range.
    count: usize,
}

/// Limits for one message.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// Maximum size of the entries in bytes. A single larger row is sent alone.
    pub bytes: usize,
    /// Approximate maximum number of ranges.
    pub ranges: usize,
}

/// The content of one message.
#[derive(Debug, Default)]
pub struct SyncContent {
    /// Statements, encoded by [`Writer`].
    pub parts: Vec<u8>,
    /// Entries that the other end lacks.
    pub entries: Vec<Entry>,
    /// Whether there is more to send already.
    pub more: bool,
    /// Whether the message asks for rows.
    pub wants: bool,
}

impl SyncContent {
    /// Whether the message is empty and nothing follows.
    pub fn is_idle(&self) -> bool {
        self.parts.is_empty() && self.entries.is_empty() && !self.more
    }
}

/// A message under construction, with its limits.
struct SyncDraft {
    writer: Writer,
    content: SyncContent,
    bytes: usize,
    ranges: usize,
    budget: Budget,
    read: usize,
}

impl SyncDraft {
    fn is_full(&self) -> bool {
        self.writer.len() >= SYNC_MESSAGE_BYTES_MAX
            || self.bytes >= self.budget.bytes
            || self.ranges >= self.budget.ranges
            || self.read >= ROWS_READ_MAX
    }

    /// Whether the versions of one more row fit into the message. A single row always does.
    fn has_room_for(&self, row: &ComparedRow) -> bool {
        let bytes: usize = row.versions.iter().map(|version| entry_size(&row.key, version)).sum();
        self.content.entries.is_empty() || self.bytes + bytes <= self.budget.bytes
    }

    fn add(&mut self, part: &Statement) {
        self.ranges += match part {
            Statement::Pieces { pieces, .. } => pieces.len(),
            Statement::Rows(..) | Statement::Want(..) => 1,
        };
        self.writer.add(part);
    }
}

impl Reconciler {
    /// A new end without tasks.
    pub fn new(with_tombstones: bool, is_dry: bool) -> Reconciler {
        Reconciler {
            with_tombstones,
            is_dry,
            tasks: VecDeque::new(),
            tasks_max: TASKS_MAX,
            received: BTreeSet::new(),
            ahead: 0,
            behind: 0,
            sent: 0,
            differing: 0,
            watched: DotSet::default(),
            offered: DotSet::default(),
        }
    }

    /// The same end, which notes the cells with these dots that the other end lacks.
    pub(super) fn watching(self, watched: DotSet) -> Reconciler {
        Reconciler { watched, ..self }
    }

    /// The fingerprint of this end's rows in a range.
    ///
    /// # Errors
    /// The storage failed.
    pub fn fingerprint(
        &self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: &KeyRange,
    ) -> Result<u64, StorageError> {
        Ok(self.fingerprint_of(&chunks.range_digest(store, range, &mut 0)?))
    }

    /// Receives the fingerprint of a range.
    pub fn receive_fingerprint(&mut self, range: KeyRange, fingerprint: u64) {
        self.tasks.push_back(Task::Compare(range, fingerprint));
    }

    /// Receives the statements of a message. Returns `false` if they exceed [`TASKS_MAX`].
    pub fn receive(&mut self, parts: Vec<Statement>) -> bool {
        let mut news = Vec::new();
        for part in parts {
            match part {
                Statement::Pieces { from, pieces } => {
                    let mut from = from;
                    for (to, fingerprint) in pieces {
                        let range = KeyRange { from: from.clone(), to: to.clone() };
                        from = to.unwrap_or_default();
                        news.push(Task::Compare(range, fingerprint));
                    }
                }
                Statement::Rows(range, fingerprints) => {
                    let theirs: BTreeSet<u64> = fingerprints.into_iter().collect();
                    let (rest, count) = (range.clone(), theirs.len());
                    news.push(Task::Match(RowMatch { range, rest, theirs, count }));
                }
                Statement::Want(range, fingerprints) => {
                    let wanted = (!fingerprints.is_empty()).then(|| fingerprints.into_iter().collect());
                    news.push(Task::Give(range, wanted));
                }
            }
        }
        if self.tasks.len() + news.len() > self.tasks_max {
            return false;
        }
        for task in news.into_iter().rev() {
            self.tasks.push_front(task);
        }
        true
    }

    /// Number of ranges that the next message may contain. Half of the task list is kept free for the ranges that
    /// [`RANGE_BUDGET_MIN`] always allows.
    pub fn range_budget(&self) -> usize {
        let min = self.tasks_max * RANGE_BUDGET_MIN / TASKS_MAX;
        (self.tasks_max / 2).saturating_sub(self.tasks.len()).max(min)
    }

    /// Receives the entries of a message. Must be called before [`Reconciler::receive`].
    pub fn receive_entries(&mut self, chunks: &Chunks, entries: &[Entry]) {
        if self.is_done() || self.received.len() >= RECEIVED_MAX {
            self.received.clear();
        }
        for Entry { key, version } in entries {
            let digest = chunks.key().digest(key, std::slice::from_ref(version));
            self.received.insert(self.row_fingerprint(&digest));
        }
    }

    /// Receives a version that lost against this end's row, and schedules that row to be sent.
    pub fn receive_loser(&mut self, key: Key) {
        // If tombstones are compared, the other end asks for the row itself.
        if !self.with_tombstones && !self.is_dry && self.tasks.len() < self.tasks_max {
            self.tasks.push_front(Task::Show(key));
        }
    }

    /// Whether no tasks are pending.
    pub fn is_done(&self) -> bool {
        self.tasks.is_empty()
    }

    /// Creates the next message, within `budget`.
    ///
    /// # Errors
    /// The storage failed.
    pub fn answer(
        &mut self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        budget: Budget,
    ) -> Result<SyncContent, StorageError> {
        let (writer, content) = (Writer::default(), SyncContent::default());
        let mut draft = SyncDraft { writer, content, bytes: 0, ranges: 0, budget, read: 0 };
        while !draft.is_full() {
            let Some(task) = self.tasks.pop_front() else { break };
            let rest = match task {
                Task::Compare(range, fingerprint) => {
                    self.compare(store, chunks, range, fingerprint, &mut draft)?
                }
                Task::Match(rows) => self.match_rows(store, chunks, rows, &mut draft)?,
                Task::Give(range, wanted) => self.give(store, chunks, range, wanted, &mut draft)?,
                Task::Show(key) => self.show(store, &key, &mut draft)?,
            };
            // The message has no space for the rest of this task, so the next message continues it.
            if let Some(rest) = rest {
                self.tasks.push_front(rest);
                break;
            }
        }
        let mut content = draft.content;
        content.parts = draft.writer.into_bytes();
        content.more = !self.is_done();
        self.sent += content.entries.len() as u64;
        Ok(content)
    }

    fn compare(
        &mut self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: KeyRange,
        theirs: u64,
        draft: &mut SyncDraft,
    ) -> Result<Option<Task>, StorageError> {
        let digest = chunks.range_digest(store, &range, &mut draft.read)?;
        if self.fingerprint_of(&digest) == theirs {
            return Ok(None);
        }
        self.differing += 1;
        let dead = if self.with_tombstones { digest.dead.count } else { 0 };
        if digest.live.count + dead > ROWS_MAX {
            let pieces = self.cut(store, chunks, &range, draft)?;
            // A single row with many versions cannot be split.
            if pieces.len() > 1 {
                draft.add(&Statement::Pieces { from: range.from, pieces });
                return Ok(None);
            }
        }
        let found = self.rows(store, chunks, &range, usize::MAX, draft)?;
        let fingerprints = found.into_iter().map(|row| row.fingerprint).collect();
        draft.add(&Statement::Rows(range, fingerprints));
        Ok(None)
    }

    /// Splits a range into pieces and returns their fingerprints. The pieces consist of whole chunks if there
    /// are enough of them.
    fn cut(
        &self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: &KeyRange,
        draft: &mut SyncDraft,
    ) -> Result<Vec<Piece>, StorageError> {
        let cuts = chunks.cuts(range);
        if cuts.len() < PIECES / 4 {
            return self.cut_rows(store, chunks, range, draft);
        }
        let each = (cuts.len() + 1).div_ceil(PIECES);
        let starts = cuts.into_iter().skip(each - 1).step_by(each);
        let mut pieces = Vec::with_capacity(PIECES);
        let mut from = range.from.clone();
        for start in starts {
            let to = separator(store, start)?;
            if to <= from {
                continue;
            }
            let piece = KeyRange { from: std::mem::replace(&mut from, to.clone()), to: Some(to.clone()) };
            let fingerprint = self.fingerprint_of(&chunks.range_digest(store, &piece, &mut draft.read)?);
            pieces.push((Some(to), fingerprint));
        }
        let last = KeyRange { from, to: range.to.clone() };
        let fingerprint = self.fingerprint_of(&chunks.range_digest(store, &last, &mut draft.read)?);
        pieces.push((range.to.clone(), fingerprint));
        Ok(pieces)
    }

    /// Splits a range into pieces of a few rows each. Every row is read only once, because hashing dominates
    /// the cost.
    fn cut_rows(
        &self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: &KeyRange,
        draft: &mut SyncDraft,
    ) -> Result<Vec<Piece>, StorageError> {
        let found = self.rows(store, chunks, range, usize::MAX, draft)?;
        let each = found.len().div_ceil(PIECES).max(1);
        let mut pieces: Vec<Piece> = Vec::with_capacity(PIECES);
        let mut groups = found.chunks(each).peekable();
        while let Some(group) = groups.next() {
            let mut digest = RangeDigest::default();
            group.iter().for_each(|row| digest.join(&row.digest));
            let to = match groups.peek() {
                Some(next) => Some(separator(store, next[0].key.as_bytes())?),
                None => range.to.clone(),
            };
            pieces.push((to, self.fingerprint_of(&digest)));
        }
        Ok(pieces)
    }

    /// Compares the rows of a range with the other end's fingerprints. Sends the rows that the other end
    /// lacks, then asks for those that this end lacks.
    fn match_rows(
        &mut self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        mut rows: RowMatch,
        draft: &mut SyncDraft,
    ) -> Result<Option<Task>, StorageError> {
        loop {
            let mut page = self.rows(store, chunks, &rows.rest, PAGE, draft)?;
            self.add_old_edits(store, &mut page, |fingerprint| !rows.theirs.contains(&fingerprint))?;
            let is_last = page.len() < PAGE;
            for row in page {
                let is_held = rows.theirs.contains(&row.fingerprint);
                if draft.is_full() || !is_held && !draft.has_room_for(&row) {
                    return Ok(Some(Task::Match(rows)));
                }
                rows.rest.from = row.key.as_bytes().to_vec();
                rows.rest.from.push(0);
                if rows.theirs.remove(&row.fingerprint) {
                    continue;
                }
                self.ahead += 1;
                self.send(row.key, row.versions, draft);
            }
            if is_last {
                break;
            }
        }
        let RowMatch { range, theirs, count, .. } = rows;
        self.behind += theirs.len() as u64;
        if !theirs.is_empty() && !self.is_dry {
            draft.content.wants = true;
            let named = if theirs.len() == count { Vec::new() } else { theirs.into_iter().collect() };
            draft.add(&Statement::Want(range, named));
        }
        Ok(None)
    }

    fn give(
        &mut self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        mut range: KeyRange,
        mut wanted: Option<BTreeSet<u64>>,
        draft: &mut SyncDraft,
    ) -> Result<Option<Task>, StorageError> {
        while wanted.as_ref().is_none_or(|wanted| !wanted.is_empty()) {
            let mut page = self.rows(store, chunks, &range, PAGE, draft)?;
            self.add_old_edits(store, &mut page, |fingerprint| match &wanted {
                Some(wanted) => wanted.contains(&fingerprint),
                None => !self.received.contains(&fingerprint),
            })?;
            let is_last = page.len() < PAGE;
            for row in page {
                if draft.is_full() || !draft.has_room_for(&row) {
                    return Ok(Some(Task::Give(range, wanted)));
                }
                range.from = row.key.as_bytes().to_vec();
                range.from.push(0);
                let is_wanted = match &mut wanted {
                    Some(wanted) => wanted.remove(&row.fingerprint),
                    // The other end wants all rows of the range, except those that it has just sent itself.
                    None => !self.received.contains(&row.fingerprint),
                };
                if is_wanted {
                    self.send(row.key, row.versions, draft);
                }
            }
            if is_last {
                break;
            }
        }
        // A wanted row that was not found has been replaced in the meantime. Pushes and streams deliver the new
        // version.
        Ok(None)
    }

    fn show(
        &mut self,
        store: &(impl Read + ?Sized),
        key: &Key,
        draft: &mut SyncDraft,
    ) -> Result<Option<Task>, StorageError> {
        let record = rows::record(store, key)?;
        self.send(key.clone(), record.versions().to_vec(), draft);
        Ok(None)
    }

    fn send(&mut self, key: Key, versions: Vec<Version>, draft: &mut SyncDraft) {
        if self.is_dry {
            return;
        }
        let is_cell = matches!(&versions[..], [only] if cell::of(only).is_some());
        let is_probe = key.row_part() == Some(&[crate::model::collection::PROBE][..]);
        if versions.iter().all(|it| self.watched.contains(it.dot))
            && (is_cell || is_probe || history::is_deleted(&versions))
        {
            for version in &versions {
                self.offered.insert_within(version.dot, OFFERED_RANGES_MAX);
            }
        }
        // A peer that has collected the deletes could take a part of the old edits for a fork, and bring the value back.
        let has_delete = versions.iter().any(Version::deletes_history);
        let past = if has_delete { history::past(&versions) } else { BTreeSet::new() };
        for version in versions.into_iter().filter(|version| !past.contains(&version.dot)) {
            let entry = Entry { key: key.clone(), version };
            draft.bytes += size(&entry);
            draft.content.entries.push(entry);
        }
    }

    /// Returns at most `limit` rows of a range that take part in the comparison, in key order.
    fn rows(
        &self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: &KeyRange,
        limit: usize,
        draft: &mut SyncDraft,
    ) -> Result<Vec<ComparedRow>, StorageError> {
        let mut found = Vec::new();
        let mut rest = range.clone();
        while found.len() < limit {
            let page = first_records(store, &rest, PAGE)?;
            draft.read += page.len();
            let is_last = page.len() < PAGE;
            let Some((last, _)) = page.last() else { break };
            rest.from = last.as_bytes().to_vec();
            rest.from.push(0);
            for (key, record) in page {
                let digest = chunks.key().digest(&key, record.versions());
                if digest.live.count > 0 || self.with_tombstones && digest.dead.count > 0 {
                    let fingerprint = self.row_fingerprint(&digest);
                    found.push(ComparedRow {
                        key,
                        fingerprint,
                        digest,
                        versions: record.versions().to_vec(),
                    });
                }
            }
            if is_last {
                break;
            }
        }
        found.truncate(limit);
        Ok(found)
    }

    /// Completes the histories that will be sent. The other end may need their old edits as the ancestors of a branch.
    fn add_old_edits(
        &self,
        store: &(impl Read + ?Sized),
        page: &mut [ComparedRow],
        is_sent: impl Fn(u64) -> bool,
    ) -> Result<(), StorageError> {
        for row in page.iter_mut().filter(|row| row.versions.len() > 1 && is_sent(row.fingerprint)) {
            if !self.is_dry && rows::has_shelf(store, &row.key)? {
                row.versions = rows::record(store, &row.key)?.row().unwrap_or_default().versions;
            }
        }
        Ok(())
    }

    /// The upper six bytes of the row's fingerprint.
    fn row_fingerprint(&self, digest: &RangeDigest) -> u64 {
        self.fingerprint_of(digest) >> 16
    }

    fn fingerprint_of(&self, digest: &RangeDigest) -> u64 {
        let dead = if self.with_tombstones { digest.dead.sum } else { 0 };
        (digest.live.sum.wrapping_add(dead) >> 64) as u64
    }
}

/// A row that takes part in the comparison.
struct ComparedRow {
    key: Key,
    fingerprint: u64,
    digest: RangeDigest,
    versions: Vec<Version>,
}

/// The shortest key that separates `start` from the row before it.
fn separator(store: &(impl Read + ?Sized), start: &[u8]) -> Result<Vec<u8>, StorageError> {
    use std::ops::Bound::{Excluded, Unbounded};
    let before = store.scan(crate::storage::Table::Records, (Unbounded, Excluded(start)), 1, true)?;
    let Some((before, _)) = before.first() else { return Ok(start.to_vec()) };
    let shared = start.iter().zip(before).take_while(|(a, b)| a == b).count();
    Ok(start[..=shared.min(start.len() - 1)].to_vec())
}

#[cfg(test)]
#[path = "reconciler_tests.rs"]
mod tests;
