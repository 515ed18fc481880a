//! When may an arriving edit of a history be one that this node has collected with its delete?

/// An edit that the row lacks.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LateEditFacts {
    /// Its dot counts as seen and as collected. So do all dots of a retired origin, also those that never arrived.
    pub counts_as_collected: bool,
    /// It did arrive at some member before. Only the strategies that keep branches ask this.
    pub was_seen: bool,
    /// It is a side note about a branch that the row still has.
    pub names_held_rival: bool,
    /// The strategy of the key is `prefer-local` or `fail`.
    pub keeps_branches: bool,
}

/// If so, the evidence of deletes decides. Otherwise the row takes the edit.
pub(super) fn may_be_deleted(edit: LateEditFacts) -> bool {
    // A node that has removed a deleted branch keeps a later note about it for as long as the rival stays, so the others must
    // take it again (regression `side_notes_outlast_a_deleted_branch`).
    if edit.names_held_rival {
        return false;
    }
    // As in a resync, these strategies keep a branch that no member had seen before its delete was collected.
    if edit.keeps_branches && !edit.was_seen {
        return false;
    }
    edit.counts_as_collected
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_collected_edit_returns_only_as_a_note_or_as_a_branch_that_nobody_saw() {
        let old = LateEditFacts { counts_as_collected: true, was_seen: true, ..LateEditFacts::default() };
        for (edit, expected) in [
            (old, true),
            (LateEditFacts { counts_as_collected: false, ..old }, false),
            (LateEditFacts { names_held_rival: true, ..old }, false),
            (LateEditFacts { was_seen: false, ..old }, true),
            (LateEditFacts { keeps_branches: true, ..old }, true),
            (LateEditFacts { keeps_branches: true, was_seen: false, ..old }, false),
        ] {
            assert_eq!(may_be_deleted(edit), expected, "{edit:?}");
        }
    }
}
