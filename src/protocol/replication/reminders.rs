//! How does a node remind a peer that has not confirmed a write?

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReminderFacts {
    /// The replica may only ask for a confirmation. That of a partition does not.
    pub can_ask: bool,
    /// The peer is far, and gets the bytes from a push, a hub or a stream.
    pub is_far: bool,
    /// The link may be thin, and its peer pulls these writes at the first meeting anyway.
    pub is_link_unmeasured: bool,
    /// The row no longer has this version.
    pub is_replaced: bool,
    pub is_large: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reminder {
    /// The peer gets the version again.
    Push,
    /// The peer is asked to confirm the dot.
    Ask,
    Nothing,
}

pub(super) fn reminder_for(write: ReminderFacts) -> Reminder {
    match write {
        // A peer that has the successor can confirm the write (regression `overwritten_write_is_confirmed`).
        ReminderFacts { is_replaced: true, can_ask: true, .. } => Reminder::Ask,
        ReminderFacts { is_replaced: true, .. } => Reminder::Nothing,
        ReminderFacts { is_far: true, .. } => Reminder::Ask,
        ReminderFacts { is_link_unmeasured: true, can_ask: true, .. } => Reminder::Ask,
        // A peer that has missed the push is already pulling the value (regression `awaited_large_value_crosses_once`).
        ReminderFacts { is_large: true, can_ask: true, .. } => Reminder::Ask,
        _ => Reminder::Push,
    }
}

#[cfg(test)]
mod tests {
    use super::Reminder::*;
    use super::*;

    #[test]
    fn only_a_small_current_value_crosses_a_near_link_again() {
        let near = ReminderFacts::default();
        for (write, in_a_partition, elsewhere) in [
            (near, Push, Push),
            (ReminderFacts { is_far: true, ..near }, Ask, Ask),
            (ReminderFacts { is_link_unmeasured: true, ..near }, Push, Ask),
            (ReminderFacts { is_large: true, ..near }, Push, Ask),
            (ReminderFacts { is_replaced: true, ..near }, Nothing, Ask),
            (ReminderFacts { is_replaced: true, is_far: true, ..near }, Nothing, Ask),
        ] {
            assert_eq!(reminder_for(write), in_a_partition, "{write:?}");
            assert_eq!(reminder_for(ReminderFacts { can_ask: true, ..write }), elsewhere, "{write:?}");
        }
    }
}
