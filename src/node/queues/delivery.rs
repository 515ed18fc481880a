//! When is a call delivered, put off or declined?

/// A call or an answer that has arrived whole.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ArrivalFacts {
    /// Whether it answers a call of this node. Otherwise a peer calls.
    pub is_answer: bool,
    /// This node waits for none of the writes that it names: they are here or lost, or a replica that copies will ask its peers.
    pub has_writes: bool,
    /// Its sender is down, or its time is over: a second for a call, and a minute without data for an answer.
    pub is_late: bool,
    /// It is an answer, and says that the keeper has declined the call.
    pub is_declined: bool,
    /// The link to the sender is slow, or full of bulk data.
    pub is_link_busy: bool,
    /// A task of this node waits for calls.
    pub has_listener: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArrivalStep {
    /// The client gets the answer, or the listener gets the call.
    Deliver,
    /// The client asks the same keeper again.
    PutOff,
    /// A call is declined. For an answer, the client learns that the keeper is silent.
    GiveUp,
    Wait,
}

pub(super) fn step_for(arrival: ArrivalFacts) -> ArrivalStep {
    match arrival {
        // Another keeper would need the same link for its claim.
        ArrivalFacts { is_answer: true, is_declined: true, is_link_busy: true, .. } => ArrivalStep::PutOff,
        // The keeper has acted, so even a late answer is better than none. Without its writes, a worker would miss its job.
        ArrivalFacts { is_answer: true, has_writes: true, .. } => ArrivalStep::Deliver,
        // A late call does not run, because its caller may have given up.
        ArrivalFacts { is_late: true, .. } => ArrivalStep::GiveUp,
        ArrivalFacts { is_answer: false, has_writes: true, has_listener: true, .. } => ArrivalStep::Deliver,
        _ => ArrivalStep::Wait,
    }
}

#[cfg(test)]
mod tests {
    use super::ArrivalStep::*;
    use super::*;

    #[test]
    fn an_arrival_waits_for_its_writes_until_it_is_late() {
        let call = ArrivalFacts { has_writes: true, has_listener: true, ..ArrivalFacts::default() };
        let answer = ArrivalFacts { is_answer: true, has_listener: false, ..call };
        for (arrival, expected) in [
            (call, Deliver),
            (ArrivalFacts { has_writes: false, ..call }, Wait),
            (ArrivalFacts { has_listener: false, ..call }, Wait),
            (ArrivalFacts { is_late: true, ..call }, GiveUp),
            (answer, Deliver),
            (ArrivalFacts { is_late: true, ..answer }, Deliver),
            (ArrivalFacts { has_writes: false, ..answer }, Wait),
            (ArrivalFacts { has_writes: false, is_late: true, ..answer }, GiveUp),
            (ArrivalFacts { is_declined: true, ..answer }, Deliver),
            (ArrivalFacts { is_link_busy: true, ..answer }, Deliver),
            (ArrivalFacts { is_declined: true, is_link_busy: true, ..answer }, PutOff),
        ] {
            assert_eq!(step_for(arrival), expected, "{arrival:?}");
        }
    }
}
