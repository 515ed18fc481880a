//! Counts rare events, so that a sweep shows whether it reached them. A sweep proves nothing about a path
//! that no seed reached.

use std::collections::BTreeMap;

use reknit::internals::model::Dot;

use crate::check::facts::{Facts, VersionFacts, VersionNo};

/// A delete and a put by different origins count as concurrent if their timestamps differ by at most this.
const CONCURRENT_MILLIS_MAX: u64 = 20;

/// The events that are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountedEvent {
    AckedPut,
    AckedDelete,
    AckedByMany,
    AckTimeout,
    Refusal,
    UnknownOutcome,
    ReadOfValue,
    ReadOfNothing,
    Restart,
    DiskReplaced,
    Corruption,
    Collection,
    Truncation,
    Resync,
    Orphaned,
    EntryPushed,
    EntryPulled,
    Pull,
    PullCompleted,
    EqualTimestamps,
    TieByTombstone,
    TieByVotes,
    TieByAuthor,
    TieByDot,
    DeleteRacesPut,
    VoteRequest,
    VoteResult,
    ChangedVoteResult,
    Transaction,
    SiblingAdded,
    WriteWithToken,
    ReadOfSiblings,
}

/// Names of the events in summaries, in the order of the variants.
const NAMES: [&str; 32] = [
    "acked_puts",
    "acked_deletes",
    "acked_by_many",
    "ack_timeouts",
    "refusals",
    "unknown_outcomes",
    "reads_of_values",
    "reads_of_nothing",
    "restarts",
    "disks_replaced",
    "corruptions",
    "collections",
    "truncations",
    "resyncs",
    "orphaned",
    "entries_pushed",
    "entries_pulled",
    "pulls",
    "pulls_completed",
    "equal_timestamps",
    "ties_by_tombstone",
    "ties_by_votes",
    "ties_by_author",
    "ties_by_dot",
    "deletes_race_puts",
    "vote_requests",
    "vote_results",
    "changed_vote_results",
    "transactions",
    "siblings_added",
    "writes_with_token",
    "reads_of_siblings",
];

/// The number of times that each event happened.
#[derive(Debug, Default)]
pub struct Tally([u64; NAMES.len()]);

impl Tally {
    /// Counts an event.
    pub fn add(&mut self, event: CountedEvent) {
        self.add_many(event, 1);
    }

    /// Counts an event that happened `times` times.
    pub fn add_many(&mut self, event: CountedEvent, times: usize) {
        self.0[event as usize] += times as u64;
    }

    /// Whether an event has happened.
    pub(super) fn has(&self, event: CountedEvent) -> bool {
        self.0[event as usize] > 0
    }

    /// The counts by name. Lists events that never happened with 0.
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        NAMES.into_iter().zip(self.0).collect()
    }

    /// Counts vote results, equal timestamps and races between a new version and those known before.
    pub fn add_version(&mut self, facts: &Facts, number: VersionNo) {
        let new = facts.version(number);
        if new.rank.votes > 0 {
            self.add(CountedEvent::VoteResult);
            self.add_many(CountedEvent::ChangedVoteResult, usize::from(changes_vote_result(facts, new)));
        }
        for &other in &facts.key(new.key).versions {
            let older = facts.version(other);
            if other == number || older.content.is_none() || older.dot == new.dot {
                continue;
            }
            let (a, b) = (&new.rank, &older.rank);
            let apart = a.stamp.0.abs_diff(b.stamp.0);
            if a.tombstone != b.tombstone && a.dot.0 != b.dot.0 && apart <= CONCURRENT_MILLIS_MAX {
                self.add(CountedEvent::DeleteRacesPut);
            }
            if a.stamp != b.stamp {
                continue;
            }
            self.add(CountedEvent::EqualTimestamps);
            self.add(match () {
                () if a.tombstone != b.tombstone => CountedEvent::TieByTombstone,
                () if a.votes != b.votes => CountedEvent::TieByVotes,
                () if a.author != b.author => CountedEvent::TieByAuthor,
                () => CountedEvent::TieByDot,
            });
        }
    }
}

/// Whether an earlier vote at the same timestamp had another winner. The value of the key may then change
/// once more.
fn changes_vote_result(facts: &Facts, new: &VersionFacts) -> bool {
    let winner = |known: &VersionFacts| -> Option<Dot> { known.content.as_ref()?.vote_winner };
    facts.key(new.key).versions.iter().map(|&other| facts.version(other)).any(|other| {
        other.rank.votes > 0
            && other.rank.stamp == new.rank.stamp
            && winner(other).is_some()
            && winner(other) != winner(new)
    })
}
