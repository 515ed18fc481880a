//! Decides which edits go to the shelf of their row, and when a merge has to take them out again.
//!
//! The recent versions are a row of their own: that of a node which has truncated the rest. They give the same view and the same
//! fingerprint, as long as their checkpoint is one. Only a version from before that checkpoint needs the whole row.

use std::collections::BTreeSet;

use crate::model::{Dot, DotSet, Version};

/// Number of edits that stay above the shelf, beside their checkpoint. Writers that race fork among these.
const RECENT_EDITS_MIN: usize = 4;

/// The versions of a row that no request needs any more, apart from a listing of its edits.
pub(crate) fn old_versions(versions: &[Version]) -> BTreeSet<Dot> {
    if !may_have_old_versions(versions) {
        return BTreeSet::new();
    }
    let dag = super::dag(versions, &DotSet::default());
    if !dag.hidden.is_empty() {
        // Whether a hidden patch holds a checkpoint back can depend on the old edits.
        return BTreeSet::new();
    }
    for checkpoint in dag.checkpoints() {
        let past = dag.past(checkpoint);
        if dag.shown().len() - past.len() > RECENT_EDITS_MIN {
            let edits = past.iter().map(|at| dag.transaction(*at).dot);
            return edits.chain(dag.notes_before(checkpoint, &past)).collect();
        }
    }
    BTreeSet::new()
}

/// Whether these may be the recent versions of a row with a shelf. They may also be all versions of a truncated one.
pub(crate) fn may_have_shelf(recent: &[Version]) -> bool {
    let is_missing = |dot: Dot| recent.binary_search_by_key(&dot, |version| version.dot).is_err();
    let mut parents = recent.iter().filter_map(super::edit).flat_map(|edit| &edit.parents);
    recent.len() > RECENT_EDITS_MIN && parents.any(|parent| is_missing(parent.dot))
}

/// Spares a long chain of patches its graph. An edit is later than its ancestors.
fn may_have_old_versions(versions: &[Version]) -> bool {
    let first = super::transactions(versions).map(|version| version.stamp).min();
    let is_later_checkpoint = |version: &Version| version.may_be_checkpoint() && Some(version.stamp) > first;
    versions.len() > RECENT_EDITS_MIN + 1 && versions.iter().any(is_later_checkpoint)
}

/// Whether the `recent` versions of a row suffice for a merge with `new` ones: all of these concern the time after their checkpoint.
pub(crate) fn is_recent_enough(recent: &[Version], new: &[Version]) -> bool {
    let dag = super::dag(&super::merge(recent, new), &DotSet::default());
    let &[checkpoint] = dag.roots() else { return false };
    let is_after_checkpoint = |version: &Version| {
        let subject = version.side_note().map_or(version.dot, |note| note.subject());
        dag.shown_place(subject).is_some_and(|at| at != checkpoint)
    };
    new.iter().all(is_after_checkpoint)
}
