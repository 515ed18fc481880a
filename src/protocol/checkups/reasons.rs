//! When does a node ask a member for a checkup?

/// A member that is alive, at a look for due questions.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CheckupFacts {
    /// The hourly round is due.
    pub is_round: bool,
    /// This node reaches it without a hub.
    pub is_neighbour: bool,
    /// It has other policies, so no handshake tells that it is new or has restarted.
    pub has_other_policies: bool,
    /// This node has asked it before, or has heard from it.
    pub is_known: bool,
    /// Its last answer showed a wrong clock or damage.
    pub has_finding: bool,
    pub is_answer_old: bool,
    /// Some clock differs, and only the other clocks can tell which one is wrong.
    pub needs_witnesses: bool,
    pub is_clock_known: bool,
    /// This node needs its clock to decide the time, and has no reading.
    pub is_vote_missing: bool,
}

pub(super) fn is_to_be_asked(member: CheckupFacts) -> bool {
    // Clocks may drift apart slowly. A hub asks the members behind it.
    let is_its_turn = member.is_round && member.is_neighbour;
    let is_unmet = member.has_other_policies && !member.is_known;
    // A clock may be corrected without a step.
    let may_have_recovered = member.has_finding && member.is_answer_old;
    let is_witness = member.needs_witnesses && !member.is_clock_known;
    is_its_turn || is_unmet || may_have_recovered || is_witness || member.is_vote_missing
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sound_member_is_asked_only_in_its_turn_or_as_a_witness() {
        let sound = CheckupFacts { is_neighbour: true, is_answer_old: true, ..CheckupFacts::default() };
        for (member, expected) in [
            (sound, false),
            (CheckupFacts { is_vote_missing: true, ..sound }, true),
            (CheckupFacts { is_round: true, ..sound }, true),
            (CheckupFacts { is_round: true, is_neighbour: false, ..sound }, false),
            (CheckupFacts { has_other_policies: true, ..sound }, true),
            (CheckupFacts { has_other_policies: true, is_known: true, ..sound }, false),
            (CheckupFacts { has_finding: true, ..sound }, true),
            (CheckupFacts { has_finding: true, is_answer_old: false, ..sound }, false),
            (CheckupFacts { needs_witnesses: true, ..sound }, true),
            (CheckupFacts { needs_witnesses: true, is_clock_known: true, ..sound }, false),
        ] {
            assert_eq!(is_to_be_asked(member), expected, "{member:?}");
        }
    }
}
