//! When does a replica collect garbage, and when does it wait for its peers?

/// A replica whose collection is due.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct CollectorFacts {
    pub is_resyncing: bool,
    /// The disk has no room even for the write-ahead log.
    pub is_disk_full: bool,
    /// It is an unfinished copy.
    pub may_lack_keys: bool,
    /// Some of its rows are in quarantine.
    pub has_damaged_rows: bool,
    /// It cannot catch up before it has collected.
    pub is_urgent: bool,
    /// A collection is under way, and peers may already have heard of it.
    pub is_removing: bool,
}

/// Whether the replica's own state allows a collection.
pub(crate) fn may_collect(replica: CollectorFacts) -> bool {
    // A resync may find versions here that others have deleted. Removing a row takes space in the log.
    if replica.is_resyncing || replica.is_disk_full {
        return false;
    }
    // Peers that resync from this replica wait for the end of the round.
    if replica.is_removing {
        return true;
    }
    // A copy without room would wait for ever (regression `small_disk_fills_during_the_first_copy`). It may collect like any
    // node that is behind, because it removes only versions that all members have seen.
    let awaits_copy = replica.may_lack_keys && !replica.is_urgent;
    // It searches the lost versions by their dots, which must not count as collected meanwhile.
    !awaits_copy && !replica.has_damaged_rows
}

/// The work that a collection at this moment would spoil.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GcHindrances {
    /// A peer is resyncing from this replica.
    pub is_reference: bool,
    /// A link carries bulk data. A collection ends all handshakes, so that data would have to cross again.
    pub has_bulk: bool,
    /// A sync session has yet to bring a part of a fork (regression `stale_write_beside_a_delete_misses_one_node`), or to spread
    /// a late delete (`late_delete_of_a_history_misses_a_member`).
    pub awaits_session: bool,
}

/// Whether a new collection waits, which it does for five minutes at most. The collector also lets running streams go on for 30 s.
pub(crate) fn must_wait(hindrances: GcHindrances, is_urgent: bool) -> bool {
    // The peer would have to begin its resync again, which frees no room here.
    if hindrances.is_reference {
        return true;
    }
    // Without room, the data and the sessions that it waits for could not arrive.
    if is_urgent {
        return false;
    }
    hindrances.has_bulk || hindrances.awaits_session
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_with_gaps_collects_only_to_end_a_round_or_to_make_room() {
        let sound = CollectorFacts::default();
        let copy = CollectorFacts { may_lack_keys: true, ..sound };
        let damaged = CollectorFacts { has_damaged_rows: true, ..sound };
        for (replica, expected) in [
            (sound, true),
            (copy, false),
            (CollectorFacts { is_urgent: true, ..copy }, true),
            (CollectorFacts { is_removing: true, ..copy }, true),
            (damaged, false),
            (CollectorFacts { is_urgent: true, ..damaged }, false),
            (CollectorFacts { is_removing: true, ..damaged }, true),
            (CollectorFacts { is_resyncing: true, is_removing: true, ..sound }, false),
            (CollectorFacts { is_disk_full: true, is_urgent: true, ..sound }, false),
        ] {
            assert_eq!(may_collect(replica), expected, "{replica:?}");
        }
    }

    #[test]
    fn an_urgent_collection_waits_only_for_a_resync() {
        let none = GcHindrances::default();
        for (hindrances, usually, if_urgent) in [
            (none, false, false),
            (GcHindrances { is_reference: true, ..none }, true, true),
            (GcHindrances { has_bulk: true, ..none }, true, false),
            (GcHindrances { awaits_session: true, ..none }, true, false),
        ] {
            assert_eq!(must_wait(hindrances, false), usually, "{hindrances:?}");
            assert_eq!(must_wait(hindrances, true), if_urgent, "{hindrances:?}");
        }
    }
}
