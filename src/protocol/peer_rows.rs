//! The one door for the rows of peers. It filters, merges and counts them, whichever message has brought them.
//!
//! The item of a queue stays behind the earlier writes of its author, which may be the rest of its job. After a lost message, a
//! node therefore *defers* the next items to a stream. If it stored them and their author failed, it would have to choose between
//! half a job and a queue that stands still.
//!
//! A node also defers the rest of a push or a step that has used up its room. Small rows take several times their size on a disk.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::model::{DotSet, Entry, Now};
use crate::protocol::context::Context;
use crate::protocol::repair;
use crate::protocol::replica::{Merged, Replica};
use crate::protocol::replication::items::is_item;
use crate::storage::{DiskRoom, Storage, StorageError};

/// The way by which rows have arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RowRoute {
    Push,
    /// A part of a stream's step.
    Step {
        has_earlier_parts: bool,
    },
    Session,
    /// The answer to a question for one row, or its repair.
    Read,
}

impl RowRoute {
    /// Whether each entry may be stored now.
    fn admits(self, replica: &Replica, entries: &[Entry]) -> Vec<bool> {
        match self {
            RowRoute::Push => {
                let early = first_early(replica.seen(), entries).unwrap_or(entries.len());
                (0..entries.len()).map(|place| place < early).collect()
            }
            // A stream omits overwritten dots until its end, so gaps in `seen` say nothing. Its sender puts items last.
            RowRoute::Step { has_earlier_parts } => {
                vec![has_earlier_parts || !entries.iter().any(is_item); entries.len()]
            }
            // A session goes by keys, so it only replaces lost items.
            RowRoute::Session => {
                let was_here = |entry: &Entry| {
                    replica.seen().contains(entry.version.dot) || replica.damaged().contains_key(&entry.key)
                };
                entries.iter().map(|entry| !is_item(entry) || was_here(entry)).collect()
            }
            RowRoute::Read => vec![true; entries.len()],
        }
    }

    fn counter_for(self, merged: Merged) -> Option<&'static str> {
        match (self, merged) {
            (_, Merged::Malformed) => Some("entries_malformed"),
            (RowRoute::Push | RowRoute::Step { .. }, Merged::Known) => Some("entries_known"),
            (RowRoute::Session, Merged::Known) => Some("sync_entries_known"),
            (RowRoute::Session, Merged::Won) => Some("sync_entries_taken"),
            (RowRoute::Read, Merged::Won) => Some("entries_repaired"),
            _ => None,
        }
    }
}

/// Merges entries that came through an open handshake. Returns each with its result, and leaves out the deferred ones.
pub(crate) fn take<'a>(
    cx: &mut Context<impl Storage>,
    route: RowRoute,
    entries: &'a [Entry],
) -> Result<Vec<(&'a Entry, Merged)>, StorageError> {
    let is_admitted = route.admits(&cx.replica, entries);
    let admitted =
        || entries.iter().zip(&is_admitted).filter_map(|(entry, is_admitted)| is_admitted.then_some(entry));
    let due: Cow<'_, [Entry]> =
        if is_admitted.contains(&false) { admitted().cloned().collect() } else { entries.into() };
    let results = match route {
        RowRoute::Push => merge_while_room(cx, &due, Replica::merge_all)?,
        RowRoute::Step { .. } => merge_while_room(cx, &due, Replica::merge_step)?,
        RowRoute::Session | RowRoute::Read => repair::take(cx, &due)?,
    };
    let taken = Vec::from_iter(admitted().zip(results));
    for &(entry, merged) in &taken {
        if let Some(name) = route.counter_for(merged) {
            cx.out.count(name, 1);
        }
        debug_assert!(
            merged != Merged::Won
                || cx.replica.seen().contains(entry.version.dot)
                || cx.replica.has_unconfirmed()
                || !cx.replica.is_whole(),
            "no peer will learn of the stored version of {}",
            entry.key
        );
        if merged.is_new() {
            cx.replica.count_far(cx.now, entry, &mut cx.out);
        }
    }
    Ok(taken)
}

/// Returns the results of the entries that it has merged. A disk that runs low takes one key at a time, until its room is scarce.
fn merge_while_room<S: Storage>(
    cx: &mut Context<S>,
    entries: &[Entry],
    merge: impl Fn(&mut Replica, Now, &mut S, &[Entry]) -> Result<Vec<Merged>, StorageError>,
) -> Result<Vec<Merged>, StorageError> {
    // With scarce room, the node has already left out all entries that need more.
    if matches!(cx.store.room(), DiskRoom::Ample | DiskRoom::Scarce) {
        return merge(&mut cx.replica, cx.now, &mut cx.store, entries);
    }
    let mut results = Vec::new();
    for of_key in entries.chunk_by(|one, next| one.key == next.key) {
        results.extend(merge(&mut cx.replica, cx.now, &mut cx.store, of_key)?);
        if cx.store.room() == DiskRoom::Scarce {
            break;
        }
    }
    Ok(results)
}

/// The place of the first item in a push that follows a gap in the writes of its author.
fn first_early(seen: &DotSet, entries: &[Entry]) -> Option<usize> {
    let (last, mut gaps) = (entries.iter().rposition(is_item)?, BTreeMap::new());
    entries[..=last].iter().position(|entry| {
        let dot = entry.version.dot;
        let Some(gap) = gaps.entry(dot.origin).or_insert_with(|| seen.first_gap(dot.origin)) else {
            return false;
        };
        gap.seq += u64::from(*gap == dot);
        dot.seq > gap.seq && is_item(entry)
    })
}
