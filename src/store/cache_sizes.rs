//! The sizes and deadlines of the keys of a cache, and the choice of those to evict.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;

use bytes::Bytes;

use super::row::KeyRow;
use crate::collections::{Element, Lives};
use crate::model::collection::LIFE;
use crate::model::{Key, Version, WallTime, row};

/// Maximum number of keys that one round evicts.
const VICTIMS_MAX: usize = 1 << 16;
/// Maximum size of a [`CacheMirror`], and the cost of a row in it beside its key.
const MIRROR_BYTES_MAX: usize = 32 << 20;
const ROW_BYTES: usize = 128;

/// The figures of all caches of a node.
#[derive(Default)]
pub(super) struct CacheFigures {
    pub limits: AtomicU64,
    pub evicted: AtomicU64,
}

/// A row without its value.
pub(super) enum CacheRow {
    /// An expired string counts while it takes space.
    String {
        bytes: u64,
        deadline: Option<WallTime>,
    },
    Element {
        bytes: u64,
        written: u64,
    },
    Life(Vec<Version>),
}

/// The rows of a cache in memory. It spares a round the pass over the disk, with all the markers of earlier rounds.
#[derive(Default)]
pub(super) struct CacheMirror {
    rows: BTreeMap<Key, CacheRow>,
    bytes: usize,
    /// Whether it has forgotten expired elements. A late renewal may bring them back.
    pub is_pruned: bool,
}

/// Adds up the rows of a cache, which must arrive in order.
#[derive(Default)]
pub(super) struct CacheSurvey {
    now: u64,
    pub bytes: u64,
    /// The keys with the nearest deadlines, and their sizes.
    pub nearest: BTreeMap<(WallTime, Key), u64>,
    open: Option<OpenOwner>,
}

struct OpenOwner {
    key: Key,
    lives: Lives,
    floor: u64,
    deadline: Option<WallTime>,
    /// `None` without a living element.
    bytes: Option<u64>,
}

impl CacheRow {
    /// `None` for a row without a value.
    pub fn of(row: &KeyRow) -> Option<CacheRow> {
        let mut values = row.versions().iter().filter(|it| !it.tombstone).peekable();
        values.peek()?;
        Some(match row.key.row_part() {
            None => CacheRow::String {
                bytes: values.map(|it| (row.key.as_bytes().len() + it.value.len()) as u64).sum(),
                deadline: row::last_deadline(row.versions()),
            },
            Some([LIFE, ..]) => CacheRow::Life(
                values.map(|it| Version { value: Bytes::copy_from_slice(&it.value), ..it.clone() }).collect(),
            ),
            Some(_) => {
                let (element, written) = Element::of_row(&row.key, row.versions())?;
                CacheRow::Element { bytes: (element.name.len() + element.value.len()) as u64, written }
            }
        })
    }

    /// An upper bound for the bytes that this row adds to its cache.
    pub fn size(&self, key: &Key) -> u64 {
        match self {
            CacheRow::String { bytes, .. } => *bytes,
            CacheRow::Element { bytes, .. } => bytes + key.as_bytes().len() as u64,
            CacheRow::Life(_) => key.as_bytes().len() as u64,
        }
    }

    fn memory(&self, key: &Key) -> usize {
        key.as_bytes().len() + ROW_BYTES * if matches!(self, CacheRow::Life(_)) { 4 } else { 1 }
    }
}

impl CacheMirror {
    /// The mirror after a change; `None` if it has become too large.
    pub fn with(mut self, key: &Key, row: Option<CacheRow>) -> Option<CacheMirror> {
        self.bytes -= self.rows.remove(key).map_or(0, |old| old.memory(key));
        if let Some(row) = row {
            self.bytes += row.memory(key);
            // A key may share the buffer of a whole page.
            self.rows.insert(Key::try_from(Bytes::copy_from_slice(key.as_bytes())).ok()?, row);
        }
        (self.bytes <= MIRROR_BYTES_MAX).then_some(self)
    }

    /// Measures the cache, and forgets the collections of which all elements have expired.
    pub fn survey(&mut self, now: u64) -> CacheSurvey {
        let mut survey = CacheSurvey::new(now);
        let mut expired = Vec::from_iter(self.rows.iter().filter_map(|(key, row)| survey.add(key, row)));
        expired.extend(survey.close());
        for owner in expired {
            for key in Vec::from_iter(
                self.rows.range(owner.head()..owner.row(u8::MAX, &[])).map(|(key, _)| key.clone()),
            ) {
                self.bytes -= self.rows.remove(&key).map_or(0, |old| old.memory(&key));
            }
            self.is_pruned = true;
        }
        survey
    }
}

impl CacheSurvey {
    pub fn new(now: u64) -> CacheSurvey {
        CacheSurvey { now, ..CacheSurvey::default() }
    }

    /// Adds the next row. Returns the collection that ends before it, if that has expired.
    pub fn add(&mut self, key: &Key, row: &CacheRow) -> Option<Key> {
        let (owner, mut expired) = (key.owner(), None);
        if owner.as_ref() != self.open.as_ref().map(|open| &open.key) {
            expired = self.close();
            self.open = owner.map(|key| OpenOwner {
                key,
                lives: Lives::default(),
                floor: 0,
                deadline: None,
                bytes: None,
            });
        }
        match (row, &mut self.open) {
            (CacheRow::String { bytes, deadline }, _) => self.count(key, *bytes, *deadline),
            (CacheRow::Life(versions), Some(open)) => {
                open.lives.add(key, versions);
                (open.floor, open.deadline) = open.lives.bounds(self.now);
            }
            (CacheRow::Element { bytes, written }, Some(open)) if *written >= open.floor => {
                *open.bytes.get_or_insert(open.key.as_bytes().len() as u64) += bytes;
            }
            _ => {}
        }
        expired
    }

    /// Counts the collection of the last rows. Returns it if it has expired.
    pub fn close(&mut self) -> Option<Key> {
        let open = self.open.take()?;
        let Some(bytes) = open.bytes else { return (open.floor > 0).then_some(open.key) };
        self.count(&open.key, bytes, open.deadline);
        None
    }

    fn count(&mut self, key: &Key, bytes: u64, deadline: Option<WallTime>) {
        self.bytes += bytes;
        self.nearest.extend(deadline.map(|deadline| ((deadline, key.clone()), bytes)));
        if self.nearest.len() > VICTIMS_MAX {
            self.nearest.pop_last();
        }
    }
}
