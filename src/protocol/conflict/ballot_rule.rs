//! When does a member keep its value as a ballot, after another one with the same timestamp has come?

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RivalFacts {
    /// The member has a ballot for this timestamp already.
    pub has_ballot: bool,
    /// The held value wins by the order of versions, or the other version confirms it.
    pub is_held_leading: bool,
    /// The other version is a client's write or a mark, and no counted result.
    pub is_rival_uncounted: bool,
    /// The cluster level lets members mark the leader.
    pub has_marks: bool,
}

pub(super) fn keeps_ballot(collision: RivalFacts) -> bool {
    // A member votes for the value that it had first.
    if collision.has_ballot {
        return false;
    }
    // A value that is behind leaves the row. So does a leader that a mark replaces. Any other leader is its own ballot.
    let is_marked = collision.has_marks && collision.is_rival_uncounted;
    !collision.is_held_leading || is_marked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_value_becomes_a_ballot_when_it_leaves_the_row() {
        let behind = RivalFacts { is_rival_uncounted: true, has_marks: true, ..RivalFacts::default() };
        let leading = RivalFacts { is_held_leading: true, ..behind };
        for (collision, expected) in [
            (behind, true),
            (RivalFacts { has_ballot: true, ..behind }, false),
            (RivalFacts { has_marks: false, ..behind }, true),
            (leading, true),
            (RivalFacts { has_marks: false, ..leading }, false),
            (RivalFacts { is_rival_uncounted: false, ..leading }, false),
        ] {
            assert_eq!(keeps_ballot(collision), expected, "{collision:?}");
        }
    }
}
