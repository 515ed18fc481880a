//! The sides of a fork: the branch that more members had before the branches met is the network's.
//!
//! A writer cannot know its side, because it notices a network partition only seconds later. So each member writes a
//! [note](SideNote) in the turn in which a concurrent branch arrives. Notes are versions of the key, and replicate like its
//! transactions. All nodes therefore [count](super::rank) the same sides. A fork without notes has sides of equal size.
//!
//! - A stream sends the notes of a key before its transactions. A member that copies a branch therefore sees that it has met a rival,
//!   and abstains.
//! - One side can have several branches: those of writers that raced, and those that a later write has joined.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::dag::Dag;
use super::rank::Sides;
use crate::model::{Causality, Dot, DotSet, NodeId, Origin, SideNote, Stamp, Version, WallTime};

/// Maximum number of side notes of a key. Further forks are ranked by the ages of their authors.
const NOTES_MAX: usize = 4096;
/// Two writers have raced if each receives the other's branch within this time of its own write.
const RACE_TIME_MAX: Duration = Duration::from_secs(3);

/// The member that takes sides.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ForkWitness {
    /// See [`name_of`].
    pub member: u64,
    pub origin: Option<Origin>,
    pub now: WallTime,
}

/// The name of a member in its notes.
pub(crate) fn name_of(member: &NodeId) -> u64 {
    xxh3_64(member.as_str().as_bytes())
}

/// The notes that a member owes after a merge. `arrival` tells the order in which it has received the `held` versions.
pub(crate) fn owed_notes(
    witness: ForkWitness,
    held: &[Version],
    merged: &[Version],
    arrival: impl FnMut(Dot) -> Option<u64>,
) -> Vec<Causality> {
    let note = |(had, lacked)| Box::new(SideNote { member: witness.member, had, lacked });
    let copies = copied_branches(held, merged).into_iter().map(|branch| (Dot::NEVER, branch));
    let Meetings { sides, joins } = Meetings::of(witness, held, merged);
    let sides = sides.into_iter().chain(unnoted_forks(held, merged, arrival));
    let sides = sides.filter(|(had, lacked)| may_take_side(witness.member, merged, *had, *lacked));
    let is_new = |pair: &(Dot, Dot)| {
        let says_so = |it: &Version| matches!(&it.causality, Causality::Together(old) if (old.had, old.lacked) == *pair);
        !merged.iter().any(says_so)
    };
    let mut owed: Vec<Causality> = copies.chain(sides).map(note).map(Causality::Side).collect();
    owed.extend(joins.into_iter().filter(is_new).map(note).map(Causality::Together));
    owed.truncate(NOTES_MAX.saturating_sub(notes(merged).count()));
    owed
}

/// The version that stores a note. It has the earliest timestamp, so that it beats no value if the key gets another policy.
pub(crate) fn version(note: Causality, dot: Dot, author_joined: WallTime) -> Version {
    Version {
        stamp: Stamp::default(),
        dot,
        author_joined,
        causality: note,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: Bytes::new(),
    }
}

/// The forks in which a merge has added a branch beside those that the member had.
#[derive(Default)]
struct Meetings {
    /// The branch that it had, and the one that arrived.
    sides: BTreeSet<(Dot, Dot)>,
    /// Branches that come from one side, as far as this member knows.
    joins: BTreeSet<(Dot, Dot)>,
}

impl Meetings {
    fn of(witness: ForkWitness, held: &[Version], merged: &[Version]) -> Meetings {
        let mut meetings = Meetings::default();
        if held.is_empty() {
            return meetings;
        }
        let after = super::dag(merged, &DotSet::default());
        if after.forks().next().is_none() {
            return meetings;
        }
        let before = super::dag(held, &DotSet::default());
        let shown = before.shown().iter().filter_map(|at| after.place(before.transaction(*at).dot));
        let known = after.ancestors(shown);
        let is_closed = before.heads().len() == 1;
        for branches in after.forks() {
            let (own, new): (Vec<usize>, Vec<usize>) = branches.iter().partition(|at| known.contains(at));
            if !own.is_empty() && !new.is_empty() {
                meetings.add(witness, &after, &own, &new, is_closed);
            }
        }
        meetings
    }

    /// `is_closed` tells whether a write has joined all that the member had.
    fn add(&mut self, witness: ForkWitness, dag: &Dag, own: &[usize], new: &[usize], is_closed: bool) {
        let dot = |at: &usize| dag.transaction(*at).dot;
        let (first, others) = own.split_first().expect("the member had a branch");
        for racer in own.iter().filter(|at| has_just_written(witness, dag, **at)) {
            self.joins.extend(new.iter().map(|rival| (dot(racer), dot(rival))));
        }
        if is_closed {
            self.joins
                .extend(others.iter().flat_map(|other| [(dot(first), dot(other)), (dot(other), dot(first))]));
        }
        // A member that has the branches of several sides has counted for the first of them. So has one that saw a race begin.
        let has_copied_a_race = || {
            let sides = Sides::of(dag);
            let is_noted = |(_, note): &(Dot, SideNote)| {
                note.member == witness.member && own.iter().any(|at| dot(at) == note.had)
            };
            others.iter().all(|other| sides.side_of(*other) == sides.side_of(*first))
                && !dag.notes.iter().any(is_noted)
        };
        if others.is_empty() || is_closed || has_copied_a_race() {
            self.sides.insert((dot(first), dot(&new[0])));
        }
    }
}

/// Only the writer of a transaction can tell its age without trusting another clock.
fn has_just_written(witness: ForkWitness, dag: &Dag, at: usize) -> bool {
    let transaction = dag.transaction(at);
    witness.origin == Some(transaction.dot.origin)
        && witness.now <= WallTime(transaction.stamp.millis).after(RACE_TIME_MAX)
}

/// The branches that have arrived with the news of a rival, but without that rival.
fn copied_branches(held: &[Version], merged: &[Version]) -> BTreeSet<Dot> {
    let rivals = notes(merged).filter(|note| !note.is_abstention());
    let rivals: BTreeSet<(Dot, Dot)> =
        rivals.flat_map(|note| [(note.had, note.lacked), (note.lacked, note.had)]).collect();
    let is_known = |versions: &[Version], dot| is_held(versions, dot) || super::knows(versions, dot);
    let is_copied = |(branch, rival): &(Dot, Dot)| {
        !is_known(merged, *rival) && is_known(merged, *branch) && !is_known(held, *branch)
    };
    rivals.into_iter().filter(is_copied).map(|(branch, _)| branch).collect()
}

/// The sides of a member in the forks whose first note has arrived. It has met these before the cluster level allowed notes.
fn unnoted_forks(
    held: &[Version],
    merged: &[Version],
    mut arrival: impl FnMut(Dot) -> Option<u64>,
) -> BTreeSet<(Dot, Dot)> {
    let is_unnoted =
        |branch: Dot| is_held(held, branch) && notes(held).all(|it| it.had != branch && it.lacked != branch);
    let new = merged.iter().filter(|version| !is_held(held, version.dot)).filter_map(Version::side_note);
    let mut sides = BTreeSet::new();
    for note in new.filter(|note| is_unnoted(note.had) && is_unnoted(note.lacked)) {
        let mut pair = [note.had, note.lacked];
        pair.sort_by_cached_key(|dot| arrival(*dot));
        sides.insert((pair[0], pair[1]));
    }
    sides
}

/// A member counts once for a branch, and never for one that it has only copied.
fn may_take_side(member: u64, versions: &[Version], had: Dot, lacked: Dot) -> bool {
    let leads_to = |branch: Dot, dot: Dot| {
        versions.iter().any(|it| it.dot == branch && super::knows(std::slice::from_ref(it), dot))
    };
    let mut own = versions.iter().filter_map(|version| match &version.causality {
        Causality::Side(note) if note.member == member => Some(note),
        _ => None,
    });
    !own.any(|note| {
        note.had == had
            || note.is_abstention() && leads_to(had, note.lacked) && !leads_to(lacked, note.lacked)
    })
}

fn notes(versions: &[Version]) -> impl Iterator<Item = &SideNote> {
    versions.iter().filter_map(Version::side_note)
}

/// `versions` are in dot order.
fn is_held(versions: &[Version], dot: Dot) -> bool {
    versions.binary_search_by_key(&dot, |version| version.dot).is_ok()
}
