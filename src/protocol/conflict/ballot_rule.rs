//! When does a member open a ballot for its value, after another one with the same timestamp has come?
//!
//! A *mark* is the leading value, written again with one vote: see [`vote`](super::vote).

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RivalFacts {
    /// `collision` is `oldest`, so nobody votes.
    pub decides_by_age: bool,
    /// The member has a ballot for this timestamp already.
    pub has_ballot: bool,
    /// The held value wins by the order of versions, or the other version confirms it.
    pub is_held_leading: bool,
    /// The other version is a client's write or a mark, and no counted result.
    pub is_rival_uncounted: bool,
}

/// If so, the ballot still needs room. Without that, the member votes for the leader.
pub(super) fn opens_ballot(collision: RivalFacts) -> bool {
    // A member votes once, for the value that it had first.
    if collision.decides_by_age || collision.has_ballot {
        return false;
    }
    // Only a value that leaves the row needs a ballot: one that is behind, or a leader that a mark replaces.
    !collision.is_held_leading || collision.is_rival_uncounted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_value_becomes_a_ballot_when_it_leaves_the_row() {
        let behind = RivalFacts { is_rival_uncounted: true, ..RivalFacts::default() };
        let leading = RivalFacts { is_held_leading: true, ..behind };
        for (collision, expected) in [
            (behind, true),
            (RivalFacts { decides_by_age: true, ..behind }, false),
            (RivalFacts { has_ballot: true, ..behind }, false),
            (leading, true),
            (RivalFacts { is_rival_uncounted: false, ..leading }, false),
        ] {
            assert_eq!(opens_ballot(collision), expected, "{collision:?}");
        }
    }
}
