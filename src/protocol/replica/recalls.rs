//! Recalls: a node tells the cluster that it had claimed a dot without holding its version or a later one, or may come to.
//!
//! Cursors of the change feed may repeat that claim at any node. A recall is the last possible dot of a new origin, and has no
//! version. It spreads with `seen`, and every client whose cursor lacks it starts over. Earlier releases only pass it on.

use rand::Rng;

use super::Replica;
use crate::model::{Dot, DotSet, Entry, Now};
use crate::storage::{Read, StorageError, rows};

/// Maximum number of recalls whose origins are not retired. They must leave room for the origins of writers.
const RECALLS_MAX: usize = 1024;

/// The recalls in a set.
pub(crate) fn all_in(set: &DotSet) -> impl Iterator<Item = Dot> {
    set.iter().filter(|(_, first, _)| *first == Dot::SEQ_MAX).map(|(origin, seq, _)| Dot { origin, seq })
}

impl Replica {
    /// Whether this node takes a living version for replaced: it has seen the dot, and has no entry of it in its log.
    pub(crate) fn seems_replaced(
        &self,
        now: Now,
        store: &impl Read,
        Entry { key, version }: &Entry,
    ) -> Result<bool, StorageError> {
        // Old edits of a history come back as the bases of forks. A collected delete can change its view
        // (regression `mirror_of_a_delete_that_is_taken_back`).
        let may_change_value = !self.policy(key).is_history() || version.deletes_history();
        Ok(!self.is_over(now, version)
            && may_change_value
            && rows::has_seen(store, &self.dots.seen, version.dot)?
            && rows::dots(store, version.dot, version.dot, 1)?.is_empty())
    }

    /// Adds a recall to `seen`.
    pub(crate) fn recall_cursors(&mut self, rng: &mut impl Rng) {
        if all_in(&self.dots.seen).count() < RECALLS_MAX {
            self.mark(Dot { origin: self.draw_origin(rng), seq: Dot::SEQ_MAX });
        }
    }
}
