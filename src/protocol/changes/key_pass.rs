//! Serves the first pass of a client over a large store in key order. In the order of the log, each key would cost the read of a
//! whole block.
//!
//! A version keeps its place in the log while it is held. So a pass over all keys stands for the log up to the place at which it
//! began, and the client goes on from there.
//!
//! A cursor has no room for a key. Its position therefore names the last key indirectly: `at` is the place of one of its versions,
//! and `boot` is mixed with its hash. `end` is the place at which the pass began. Any other node takes this for the position in
//! a foreign log, and begins the pass again in the order of its own.

use std::ops::Bound;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::{ChangeCursor, ChangeStep, FollowedKeys, Look, PAGE, StepBounds, look_in_log, weight};
use crate::model::{Dot, DotSet, Key, LogPosition};
use crate::protocol::conflict::history;
use crate::storage::rows::{self, ChangeLog, Record};
use crate::storage::{Read, StorageError, Table};

/// A log is long if it has this many places, or fills this many steps of its client. The blocks of a shorter one are cached.
pub(super) const LOG_PLACES_MIN: u64 = 10_000;
const STEPS_MIN: u64 = 20;
/// Number of keys that are read at a time.
const PAGE_KEYS: usize = 32;

/// A first pass in progress.
pub(super) struct FirstPass {
    log: ChangeLog,
    seen: DotSet,
    /// The pass stands for the log up to this place.
    covers: u64,
    last: Option<Key>,
}

/// The next keys of a pass.
#[derive(Default)]
struct FirstPassPage {
    changes: Vec<(Key, Record)>,
    /// The last key that was shown or passed, with one of its versions.
    last: Option<(Key, Dot)>,
    is_end: bool,
}

impl FirstPass {
    /// The pass that a cursor begins or continues at this node.
    pub fn of(
        store: &dyn Read,
        cursor: &ChangeCursor,
        bounds: StepBounds,
        keys: FollowedKeys<'_>,
    ) -> Result<Option<FirstPass>, StorageError> {
        let Some(known) = cursor.known.as_ref().filter(|known| known.told.is_empty()) else {
            return Ok(None);
        };
        let log = ChangeLog::load(store)?;
        let is_new = *cursor == ChangeCursor::default();
        let is_long = log.end() >= LOG_PLACES_MIN.min(STEPS_MIN.saturating_mul(bounds.keys_max as u64));
        if is_new && !is_long || log.is_valid(cursor.position) {
            return Ok(None);
        }
        let seen = rows::dot_set(store, Table::Seen)?;
        if is_new {
            return Ok(Some(FirstPass { covers: log.end(), last: None, log, seen }));
        }
        if !seen.includes(&known.maybe) {
            return Ok(None);
        }
        let last = last_key(store, &log, cursor.position, keys.passed_max)?;
        Ok(last.map(|last| FirstPass { covers: cursor.position.end, last: Some(last), log, seen }))
    }

    /// The next step. The pass leaves damage, and cursors that are too long, to the order of the log, and begins again there.
    pub fn look(
        &self,
        store: &dyn Read,
        cursor: &ChangeCursor,
        bounds: StepBounds,
        keys: FollowedKeys<'_>,
    ) -> Result<Look, StorageError> {
        let from_start = ChangeCursor { position: self.log.position(0), ..cursor.clone() };
        // A step that passes no entry checks the cursor, and adds the dots of this node to it.
        let mut cursor =
            match look_in_log(store, &from_start, bounds, FollowedKeys { passed_max: 0, ..keys })? {
                Look::Step(step) => step.cursor,
                stuck => return Ok(stuck),
            };
        let Some(FirstPassPage { changes, last, is_end }) = self.read(store, &cursor, bounds, keys)? else {
            return look_in_log(store, &from_start, bounds, keys);
        };
        cursor.position = self.log.position(self.covers);
        if let Some((key, dot)) = last.filter(|_| !is_end) {
            let Some(at) = rows::place(store, dot)? else {
                return look_in_log(store, &from_start, bounds, keys);
            };
            cursor.position = LogPosition { boot: mixed(cursor.position.boot, &key), at, end: self.covers };
        } else if changes.is_empty() || self.covers == self.log.end() {
            // The step stays within its bounds, because only one of both parts has changes.
            let mut look = look_in_log(store, &cursor, bounds, keys)?;
            if let Look::Step(step) = &mut look {
                step.changes.extend(changes);
            }
            return Ok(look);
        }
        Ok(Look::Step(ChangeStep { changes, cursor, is_whole: false }))
    }

    /// `None` if `cursor` could not tell that the client has received these keys.
    fn read(
        &self,
        store: &dyn Read,
        cursor: &ChangeCursor,
        bounds: StepBounds,
        keys: FollowedKeys<'_>,
    ) -> Result<Option<FirstPassPage>, StorageError> {
        let has_quarantine = !rows::quarantine(store, Bound::Unbounded, 1)?.is_empty();
        let Some(known) = cursor.known.as_ref().filter(|_| !has_quarantine) else { return Ok(None) };
        let first_seen = known.first_seen.as_ref().unwrap_or(&known.maybe);
        let mut page = FirstPassPage::default();
        let mut bytes = 0;
        let mut passed = 0;
        while !page.is_end {
            let after = page.last.as_ref().map(|(key, _)| key).or(self.last.as_ref());
            let next = keys_after(store, keys.prefix, after)?;
            let is_last = next.len() < PAGE_KEYS;
            for key in next {
                let Ok(key) = Key::try_from(Bytes::from(key)) else { return Ok(None) };
                let record = keys.record(store, &key)?;
                let Some(dot) = self.ordinary_dot(&record) else { return Ok(None) };
                if self.comes_later(store, &record, first_seen)? {
                    passed += 1;
                } else {
                    bytes += weight(&key, record.versions());
                    if bytes > bounds.bytes_max && !page.changes.is_empty() {
                        return Ok(Some(page));
                    }
                    page.changes.push((key.clone(), record));
                }
                page.last = Some((key, dot));
                if page.changes.len() >= bounds.keys_max || passed >= keys.passed_max {
                    return Ok(Some(page));
                }
            }
            page.is_end = is_last;
        }
        Ok(Some(page))
    }

    /// The dot of one version, unless the record is corrupt, lacks the ancestor of a patch, or has a version that is not in `seen`.
    fn ordinary_dot(&self, record: &Record) -> Option<Dot> {
        let versions = record.versions();
        let is_ordinary = record.is_sound()
            && versions.iter().all(|version| self.seen.contains(version.dot))
            && !history::has_orphans(versions, &self.seen);
        versions.first().filter(|_| is_ordinary).map(|version| version.dot)
    }

    /// Whether all versions have arrived during the pass, so that the log brings the key afterwards.
    fn comes_later(
        &self,
        store: &dyn Read,
        record: &Record,
        first_seen: &DotSet,
    ) -> Result<bool, StorageError> {
        for version in record.versions() {
            if first_seen.contains(version.dot) || rows::place(store, version.dot)? <= Some(self.covers) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// The key that a position names. If it was written again, it is among the last `searched_max` places of the log, or is not found.
fn last_key(
    store: &dyn Read,
    log: &ChangeLog,
    position: LogPosition,
    searched_max: usize,
) -> Result<Option<Key>, StorageError> {
    let LogPosition { boot, at, end } = position;
    let is_named = |key: &Key| log.is_valid(LogPosition { boot: mixed(boot, key), at: end, end });
    let mut entries = rows::log_entries(store, at.saturating_sub(1), 1)?;
    let mut searched = end.max(log.end().saturating_sub(searched_max as u64));
    loop {
        if let Some(entry) = entries.into_iter().find(|entry| is_named(&entry.key)) {
            return Ok(Some(entry.key));
        }
        entries = rows::log_entries(store, searched, PAGE)?;
        let Some(last) = entries.last() else { return Ok(None) };
        searched = last.at;
    }
}

/// Mixes the hash of a key into the id of a process start, or takes it out again.
fn mixed(boot: u64, key: &Key) -> u64 {
    boot ^ xxh3_64(key.as_bytes())
}

/// At most [`PAGE_KEYS`] keys with a prefix. A walk over records would also load the old edits of histories.
fn keys_after(store: &dyn Read, prefix: &[u8], after: Option<&Key>) -> Result<Vec<Vec<u8>>, StorageError> {
    let after = after.map(Key::as_bytes).filter(|after| *after >= prefix);
    let from = after.map_or(Bound::Included(prefix), Bound::Excluded);
    let rows = store.scan(Table::Records, (from, Bound::Unbounded), PAGE_KEYS, false)?;
    Ok(rows.into_iter().map(|(key, _)| key).take_while(|key| key.starts_with(prefix)).collect())
}
