//! When does a copy take writes, when has it caught up, and when is its node ready?

use std::time::Duration;

use crate::protocol::completeness::{Completeness, Testimony};

/// The progress of a replica that began empty.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CopyFacts {
    pub is_partition: bool,
    /// For 30 s, it has not reached any serving replica of its partition.
    pub stands_in: bool,
    /// It has begun to take writes, by this rule or on the word of an operator.
    pub took_writes: bool,
    /// A stream has brought all recent versions, or has ended.
    pub has_recent: bool,
    /// Pushes have brought all that a finished copy has.
    pub equals_source: bool,
    /// For 30 s, no entry has arrived, and no link has had a backlog.
    pub has_stalled: bool,
    /// A member of the quorum is reachable, or any member while there is no quorum.
    pub reaches_source: bool,
}

/// A copy takes writes once it knows what they may overwrite. So does one that is cut off, because a site must work offline.
pub(super) fn takes_writes(copy: CopyFacts) -> bool {
    if copy.is_partition {
        // The node forwards the writes of a partition while any replica serves it.
        return copy.stands_in;
    }
    let is_cut_off = copy.has_stalled && !copy.reaches_source;
    copy.took_writes || copy.has_recent || copy.equals_source || is_cut_off
}

/// A replica that may lack keys.
#[derive(Clone, Copy, Debug)]
pub(super) struct OwnCopy {
    pub state: Completeness,
    /// Without this, it is a new node that only looks for its cluster.
    pub has_met_data: bool,
}

/// Whether the whole log of one peer has all that this replica lacks. `is_reference`: this replica has resynced from it.
pub(super) fn log_suffices(told: Testimony, own: OwnCopy, is_reference: bool) -> bool {
    // A peer vouches if it has all keys, and belongs to the quorum. In a cluster without data, such a peer is empty.
    let is_cluster_empty = told.state == Completeness::Empty && !told.is_outside && !own.has_met_data;
    // Two sides may have resynced from each other. Each has what the other has removed, and neither vouches.
    let is_mutual =
        is_reference && told.state == Completeness::Resyncing && own.state == Completeness::Resyncing;
    told.vouches() || is_cluster_empty || is_mutual
}

/// The logs that a replica has read to their ends.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReadLogs {
    pub is_resync_running: bool,
    /// A node serves the partition of which neither this replica nor its peers have heard.
    pub has_strangers: bool,
    /// One of them [suffices](log_suffices).
    pub has_sufficient_log: bool,
    /// It knows all members that may hold data.
    pub knows_sources: bool,
    pub has_all_logs: bool,
}

/// Without a peer that vouches, any member may be an unfinished copy, so it takes the logs of all.
pub(super) fn has_caught_up(read: ReadLogs) -> bool {
    // A running resync may still remove values whose successors are in those logs.
    if read.is_resync_running {
        return false;
    }
    // The peers may have begun apart from that node, too.
    if read.has_strangers {
        return false;
    }
    let has_asked_all = read.knows_sources && read.has_all_logs;
    read.has_sufficient_log || has_asked_all
}

/// A node after its start, beside the peers that it waits for.
#[derive(Clone, Copy, Debug)]
pub(super) enum ReadyFacts {
    /// It is new, and has met no data.
    Seeking {
        age: Duration,
        listening_time: Duration,
        has_peers: bool,
    },
    Copying {
        has_stalled: bool,
        has_all_logs: bool,
    },
    Returning {
        /// It has had what each of those peers had.
        was_level: bool,
        /// The members have had no time yet to show that they are back.
        is_early: bool,
        knows_members: bool,
        /// `ready_wait_max` has passed.
        has_waited: bool,
    },
}

/// A node is ready when it has the data of its peers, or when waiting has not helped. A balancer must not shun it for ever.
pub(super) fn is_ready(node: ReadyFacts) -> bool {
    match node {
        // A peer that has started a little later is still listening.
        ReadyFacts::Seeking { age, listening_time, has_peers } => {
            age >= listening_time * if has_peers { 2 } else { 1 }
        }
        ReadyFacts::Copying { has_stalled, has_all_logs } => has_all_logs || has_stalled,
        ReadyFacts::Returning { was_level, is_early, knows_members, has_waited } => {
            // A node that knows nobody yet is level with all that it knows.
            let knows_peers = knows_members || !is_early;
            let has_all = was_level && knows_peers;
            has_all || has_waited
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_takes_writes_when_it_has_enough_or_is_cut_off() {
        let new = CopyFacts { reaches_source: true, ..CopyFacts::default() };
        let partition = CopyFacts { is_partition: true, took_writes: true, has_recent: true, ..new };
        for (copy, expected) in [
            (new, false),
            (CopyFacts { has_recent: true, ..new }, true),
            (CopyFacts { equals_source: true, ..new }, true),
            (CopyFacts { took_writes: true, ..new }, true),
            (CopyFacts { has_stalled: true, ..new }, false),
            (CopyFacts { reaches_source: false, ..new }, false),
            (CopyFacts { has_stalled: true, reaches_source: false, ..new }, true),
            (partition, false),
            (CopyFacts { stands_in: true, ..partition }, true),
        ] {
            assert_eq!(takes_writes(copy), expected, "{copy:?}");
        }
    }

    #[test]
    fn the_log_of_a_peer_suffices_if_it_vouches_or_both_have_resynced_from_each_other() {
        use Completeness::*;
        for (state, is_outside, own, is_reference, expected) in [
            (Complete, false, Copying, false, true),
            (Complete, true, Copying, false, false),
            (Copying, false, Copying, false, false),
            (Empty, false, Copying, false, false),
            (Resyncing, false, Resyncing, true, true),
            (Resyncing, false, Resyncing, false, false),
            (Resyncing, false, Copying, true, false),
        ] {
            let told = Testimony { state, is_outside, is_damaged: false };
            let own = OwnCopy { state: own, has_met_data: true };
            assert_eq!(log_suffices(told, own, is_reference), expected, "{told:?} at {own:?}");
        }
    }

    #[test]
    fn a_new_node_takes_the_word_of_an_empty_member_of_the_quorum() {
        let new = OwnCopy { state: Completeness::Copying, has_met_data: false };
        for is_outside in [false, true] {
            let told = Testimony { state: Completeness::Empty, is_outside, is_damaged: false };
            assert_eq!(log_suffices(told, new, false), !is_outside);
        }
    }

    #[test]
    fn a_replica_has_caught_up_with_one_sufficient_log_or_with_all() {
        let none = ReadLogs::default();
        for (read, expected) in [
            (ReadLogs { has_sufficient_log: true, ..none }, true),
            (ReadLogs { has_sufficient_log: true, is_resync_running: true, ..none }, false),
            (ReadLogs { has_sufficient_log: true, has_strangers: true, ..none }, false),
            (ReadLogs { knows_sources: true, ..none }, false),
            (ReadLogs { has_all_logs: true, ..none }, false),
            (ReadLogs { knows_sources: true, has_all_logs: true, ..none }, true),
        ] {
            assert_eq!(has_caught_up(read), expected, "{read:?}");
        }
    }

    #[test]
    fn a_node_is_ready_with_the_data_of_its_peers_or_after_waiting() {
        let returning = |[was_level, is_early, knows_members, has_waited]: [bool; 4]| ReadyFacts::Returning {
            was_level,
            is_early,
            knows_members,
            has_waited,
        };
        let seeking = |age, has_peers| ReadyFacts::Seeking {
            age: Duration::from_secs(age),
            listening_time: Duration::from_secs(3),
            has_peers,
        };
        for (node, expected) in [
            (seeking(2, false), false),
            (seeking(3, false), true),
            (seeking(3, true), false),
            (seeking(6, true), true),
            (ReadyFacts::Copying { has_stalled: false, has_all_logs: false }, false),
            (ReadyFacts::Copying { has_stalled: true, has_all_logs: false }, true),
            (ReadyFacts::Copying { has_stalled: false, has_all_logs: true }, true),
            (returning([false, false, true, false]), false),
            (returning([false, false, true, true]), true),
            (returning([true, true, false, false]), false),
            (returning([true, true, true, false]), true),
            (returning([true, false, false, false]), true),
        ] {
            assert_eq!(is_ready(node), expected, "{node:?}");
        }
    }
}
