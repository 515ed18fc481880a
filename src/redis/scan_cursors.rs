//! The cursors of `SCAN`. A number cannot contain a key, so the node remembers the key that follows each step.

use std::collections::BTreeMap;

use crate::model::Key;
use crate::store::ScanFronts;

/// Maximum number of cursors that the node remembers. Beyond it, the oldest ones become invalid.
pub const CURSORS_MAX: usize = 8192;
/// Maximum number of cursors with fronts, each of up to 160 KiB. A step from an older one looks into every partition.
const FRONTS_MAX: usize = 32;

/// The cursors of scans in key order.
pub struct ScanCursors {
    last: u64,
    keys: BTreeMap<u64, ScannedKey>,
    fronts: BTreeMap<u64, ScanFronts>,
}

/// The key that follows a step.
struct ScannedKey {
    key: Key,
    /// The cursor with which the step began.
    previous: u64,
}

impl ScanCursors {
    /// No cursors. The first number is random, because clients may still have cursors of an earlier process. JavaScript can
    /// represent all numbers exactly.
    pub fn new(random: u32) -> ScanCursors {
        ScanCursors { last: u64::from(random) << 20, keys: BTreeMap::new(), fronts: BTreeMap::new() }
    }

    /// The key at which a scan continues. `None` for an unknown cursor. The cursor stays valid, so that a client can
    /// repeat the step, and the one before it becomes invalid.
    pub fn key(&mut self, cursor: u64) -> Option<Key> {
        let ScannedKey { key, previous } = self.keys.get(&cursor)?;
        let (key, previous) = (key.clone(), *previous);
        self.keys.remove(&previous);
        Some(key)
    }

    /// The cursor after a step.
    pub fn add(&mut self, key: Key, previous: u64) -> u64 {
        self.last += 1;
        self.keys.insert(self.last, ScannedKey { key, previous });
        if self.keys.len() > CURSORS_MAX {
            self.keys.pop_first();
        }
        self.last
    }

    /// Keeps the fronts of the step that has ended with this cursor.
    pub fn keep_fronts(&mut self, cursor: u64, fronts: ScanFronts) {
        self.fronts.insert(cursor, fronts);
        if self.fronts.len() > FRONTS_MAX {
            self.fronts.pop_first();
        }
    }

    /// The fronts for the step from this cursor. A repeated step gets none.
    pub fn take_fronts(&mut self, cursor: u64) -> ScanFronts {
        self.fronts.remove(&cursor).unwrap_or_default()
    }
}
