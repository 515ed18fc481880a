//! The clients' writes within versions, and the reason for which one beats another under `lww`.

use super::cast::{KnownCast, span_text, write_id};
use super::facts::RowFacts;
use crate::model::{Causality, Policy, Version};
use crate::protocol::conflict::{cell, order};

/// The last write or delete of the whole value in a version. `None` if it has nothing but increments.
pub(super) fn whole_write(policy: Policy, version: &Version) -> Option<Version> {
    if !matches!(version.causality, Causality::Cell(_) | Causality::Counter(_)) {
        return Some(version.clone());
    }
    let (cell, value) = cell::with_base_value(policy, version);
    // A counter from before cluster level 3 has a base that nobody has written.
    let base = cell.base.filter(|base| base.dot.seq > 0)?;
    Some(Version {
        stamp: base.stamp,
        dot: base.dot,
        author_joined: base.author_joined.0,
        causality: Causality::None,
        votes: base.votes,
        vote_winner: None,
        tombstone: base.tombstone,
        expires_at: version.expires_at,
        content_type: version.content_type.clone(),
        value: value.unwrap_or_default(),
    })
}

fn is_same_write(one: &Version, other: &Version) -> bool {
    // The base of a cell does not name the write that it confirms.
    let hides_its_write = |version: &Version| version.votes > 0 && version.vote_winner.is_none();
    let are_alike = (one.stamp, one.author_joined) == (other.stamp, other.author_joined);
    write_id(one) == write_id(other) || are_alike && (hides_its_write(one) || hides_its_write(other))
}

/// The other writes that a row has met, and that `winner` beats; the greatest first.
pub(super) fn losers(policy: Policy, row: &RowFacts, winner: &Version) -> Vec<Version> {
    let polled = row.polls.iter().filter(|poll| is_same_write(&poll.winner, winner)).map(|poll| &poll.loser);
    let mut losers: Vec<Version> = Vec::new();
    // Those with their values come first.
    for write in row.held.iter().chain(&row.met).chain(polled).filter_map(|it| whole_write(policy, it)) {
        let is_known = is_same_write(&write, winner) || losers.iter().any(|it| is_same_write(it, &write));
        if !is_known && order::beats(winner, &Version { votes: 0, ..write.clone() }) {
            losers.push(write);
        }
    }
    losers.sort_by(|one, other| order::compare(other, one));
    losers
}

/// The votes of `winner`, and those of `loser` if a poll has counted them.
pub(super) fn votes_of(row: &RowFacts, winner: &Version, loser: &Version) -> (u16, Option<u16>) {
    let poll = row.polls.iter().find(|poll| is_same_write(&poll.winner, winner));
    let theirs = poll.filter(|poll| is_same_write(&poll.loser, loser)).map(|poll| poll.loser.votes);
    (poll.map_or(winner.votes, |poll| poll.winner.votes), theirs)
}

/// The rule by which one write beats another, and the facts to which it applies.
pub(super) fn reason(
    row: &RowFacts,
    winner: &Version,
    loser: &Version,
    cast: &KnownCast,
) -> (&'static str, String) {
    let elder = || format!("{} joined the cluster before {}", cast.author(winner), cast.author(loser));
    let (votes, their_votes) = votes_of(row, winner, loser);
    if winner.stamp.millis != loser.stamp.millis {
        ("timestamp", format!("it is {} later", span_text(winner.stamp.millis - loser.stamp.millis)))
    } else if winner.stamp != loser.stamp {
        ("timestamp", "it is later within the same millisecond".to_owned())
    } else if winner.tombstone != loser.tombstone {
        ("delete", "the timestamps are equal, and a delete beats a value".to_owned())
    } else if their_votes == Some(votes) {
        ("age", format!("the timestamps are equal, the vote is tied {votes} to {votes}, and {}", elder()))
    } else if let Some(theirs) = their_votes {
        ("vote", format!("the timestamps are equal, and more members had it first: {votes} to {theirs}"))
    } else if votes > 1 {
        ("vote", format!("the timestamps are equal, and {votes} members had it first"))
    } else if winner.author_joined < loser.author_joined {
        ("age", format!("the timestamps are equal, {}, and no vote says otherwise", elder()))
    } else {
        ("dot", "the timestamps and the ages of the authors are equal, and it has the greater id".to_owned())
    }
}
