//! The sides of a fork: the branch that more members had before the branches met is the network's.
//!
//! A writer cannot know its side, because it notices a network partition only seconds later. So each member writes a
//! [note](SideNote) in the turn in which a concurrent branch arrives. Notes are versions of the key, and replicate like its
//! transactions. All nodes therefore count the same sides. A fork without notes has sides of equal size.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use crate::model::{Causality, Dot, DotSet, NodeId, SideNote, Stamp, Version, WallTime};

/// Maximum number of side notes of a key. Further forks are ranked by the ages of their authors.
const NOTES_MAX: usize = 4096;

/// A fork that a merge has brought to a node which had one of its branches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Meeting {
    pub had: Dot,
    pub lacked: Dot,
}

/// The forks in which a merge has added a branch beside the one that the node had.
///
/// A node that had several branches takes no side, unless a write has closed their fork. They are then one branch.
pub(crate) fn meetings(held: &[Version], merged: &[Version]) -> Vec<Meeting> {
    if held.is_empty() {
        return Vec::new();
    }
    let after = super::dag(merged, &DotSet::default());
    if after.forks().next().is_none() {
        return Vec::new();
    }
    let before = super::dag(held, &DotSet::default());
    let shown = before.shown().iter().filter_map(|at| after.place(before.transaction(*at).dot));
    let (known, is_closed) = (after.ancestors(shown), before.heads().len() == 1);
    let meeting = |branches: &[usize]| {
        let (own, new): (Vec<usize>, Vec<usize>) = branches.iter().partition(|at| known.contains(at));
        let (had, lacked) = (after.transaction(*own.first()?).dot, after.transaction(*new.first()?).dot);
        (own.len() == 1 || is_closed).then_some(Meeting { had, lacked })
    };
    after.forks().filter_map(meeting).collect()
}

impl Meeting {
    /// The note of a member, unless the key has it already or has no room for it.
    pub(crate) fn note(self, member: &NodeId, versions: &[Version]) -> Option<SideNote> {
        let note =
            SideNote { member: xxh3_64(member.as_str().as_bytes()), had: self.had, lacked: self.lacked };
        let notes = || versions.iter().filter_map(Version::side_note);
        let is_known = notes().any(|old| (old.member, old.had) == (note.member, note.had));
        (!is_known && notes().count() < NOTES_MAX).then_some(note)
    }
}

/// The version that stores a note. It has the earliest timestamp, so that it beats no value if the key gets another policy.
pub(crate) fn version(note: SideNote, dot: Dot, author_joined: WallTime) -> Version {
    Version {
        stamp: Stamp::default(),
        dot,
        author_joined,
        causality: Causality::Side(Box::new(note)),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: Bytes::new(),
    }
}
