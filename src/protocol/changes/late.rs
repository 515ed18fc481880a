//! Finds the [late transactions](late) that a client may lack, although its cursor seems to contain them.

use std::collections::BTreeSet;

use crate::model::{Dot, DotSet};
use crate::protocol::conflict::history;
use crate::storage::rows::late::{self, CopiedHistories};
use crate::storage::rows::{self, LogEntry};
use crate::storage::{Read, StorageError};

/// Maximum number of copies that a cursor names. A client that visits more of them may receive their transactions again.
const MARKS_MAX: usize = 32;

/// Whether a client has received a patch that this node cannot show until a peer returns its ancestors.
pub(super) fn hides_told_patch(store: &dyn Read, told: &DotSet, seen: &DotSet) -> Result<bool, StorageError> {
    let mut keys = BTreeSet::new();
    for (origin, first, last) in late::load(store)?.intersection(told).iter() {
        let held = rows::dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, usize::MAX)?;
        keys.extend(held.into_iter().map(|(_, key)| key));
    }
    for key in &keys {
        if history::has_orphans(rows::record(store, key)?.versions(), seen) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The late transactions that a node has and a client has not received.
#[derive(Debug, Default)]
pub(super) struct Untold {
    dots: DotSet,
    copied: Option<CopiedHistories>,
}

impl Untold {
    /// Compares the node with a client that has received the late transactions `told`.
    pub fn load(store: &dyn Read, told: &DotSet) -> Result<Untold, StorageError> {
        let copied = CopiedHistories::load(store)?.filter(|copied| !told.contains(copied.mark));
        Ok(Untold { dots: late::load(store)?.minus(told), copied })
    }

    pub fn contains(&self, entry: &LogEntry) -> bool {
        self.dots.contains(entry.dot) || self.copied.as_ref().is_some_and(|copied| copied.contains(entry))
    }

    /// A place of the log, up to `at`, that lies before all of them.
    pub fn place_before(&self, store: &dyn Read, at: u64) -> Result<u64, StorageError> {
        if self.copied.is_some() { Ok(0) } else { late::place_before(store, &self.dots, at) }
    }

    /// The late transactions that the client has received at the end of the log.
    pub fn added_to(mut self, store: &dyn Read, told: &DotSet) -> Result<DotSet, StorageError> {
        self.dots.union(told);
        let mut all = late::held(store, &self.dots)?;
        let new = self.copied.map(|copied| copied.mark.seq);
        let earlier = told.runs(CopiedHistories::MARKS).iter().map(|(first, _)| *first);
        for seq in new.into_iter().chain(earlier).take(MARKS_MAX) {
            all.insert_run(CopiedHistories::MARKS, seq, seq);
        }
        Ok(all)
    }
}
