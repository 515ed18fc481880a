//! The order of the branches of a fork. The first difference decides, and the first branch is the network's:
//!
//! 1. The branch with the later majority edit, of those that only one of them leads to.
//! 2. The branch of the larger [side](super::sides), and then that of the side with the oldest author.
//! 3. Within a side, the branch that more members had first, and then that of the older author.
//!
//! Rule 1 needs no note from anybody. A majority edit is based on all that were confirmed before it began, and has a later timestamp. So a
//! confirmed edit can lose only to one that overlapped it. This is the write of Attiya, Bar-Noy and Dolev (1995), on a graph.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::dag::Dag;
use crate::model::{Dot, SideNote, Stamp, WallTime};

/// The place of a branch in its fork; the least comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BranchRank {
    /// The latest comes first, so a comparison passes over those that both branches lead to.
    majority_edits: Reverse<Vec<Stamp>>,
    members_of_side: Reverse<usize>,
    oldest_of_side: (WallTime, Dot),
    members_within_side: Reverse<usize>,
    age: (WallTime, Dot),
}

/// Fills in the roots and children of a linked graph, by rank.
pub(super) fn sort_branches(dag: &mut Dag) {
    for &at in &dag.order {
        if dag.parents[at].is_empty() {
            dag.roots.push(at);
        }
        for &parent in &dag.parents[at] {
            dag.children[parent].push(at);
        }
    }
    if dag.forks().next().is_none() {
        return;
    }
    let (mut roots, mut children) = (std::mem::take(&mut dag.roots), std::mem::take(&mut dag.children));
    let marks = majority_edits(dag);
    let sides = Sides::of(dag);
    let rank = |&branch: &usize| rank_of(dag, &marks, &sides, branch);
    for branches in std::iter::once(&mut roots).chain(&mut children).filter(|branches| branches.len() > 1) {
        branches.sort_by_cached_key(rank);
    }
    (dag.roots, dag.children) = (roots, children);
}

fn rank_of(dag: &Dag, marks: &[(Stamp, usize)], sides: &Sides, branch: usize) -> BranchRank {
    let in_branch = marks.iter().filter(|(_, at)| dag.is_above(*at, branch));
    let mut majority_edits: Vec<Stamp> = in_branch.map(|(stamp, _)| *stamp).collect();
    majority_edits.dedup();
    let side = sides.side_of(branch);
    BranchRank {
        majority_edits: Reverse(majority_edits),
        members_of_side: Reverse(sides.members.get(&side).map_or(0, BTreeSet::len)),
        oldest_of_side: dag.age_of(side),
        members_within_side: Reverse(sides.within.get(&branch).map_or(0, BTreeSet::len)),
        age: dag.age_of(branch),
    }
}

/// The first difference between two branches of a fork.
pub(crate) enum BranchOrder {
    MajorityEdit,
    /// The members that had each branch, or its side, first.
    Members(Vec<u64>, Vec<u64>),
    /// The side of the first branch has another one, which begins with this transaction of its oldest author.
    OlderSide(usize),
    OlderAuthor,
}

/// Why the branch that begins with `first` ranks before the one that begins with `next`.
pub(crate) fn branch_order(dag: &Dag, first: usize, next: usize) -> BranchOrder {
    let (marks, sides) = (majority_edits(dag), Sides::of(dag));
    let [ours, theirs] = [first, next].map(|branch| rank_of(dag, &marks, &sides, branch));
    let [our_side, their_side] = [first, next].map(|branch| sides.side_of(branch));
    let members =
        |of: &BTreeMap<usize, BTreeSet<u64>>, at| of.get(&at).into_iter().flatten().copied().collect();
    if ours.majority_edits != theirs.majority_edits {
        BranchOrder::MajorityEdit
    } else if ours.members_of_side != theirs.members_of_side {
        BranchOrder::Members(members(&sides.members, our_side), members(&sides.members, their_side))
    } else if our_side != their_side && our_side != first {
        BranchOrder::OlderSide(our_side)
    } else if our_side == their_side && ours.members_within_side != theirs.members_within_side {
        BranchOrder::Members(members(&sides.within, first), members(&sides.within, next))
    } else {
        BranchOrder::OlderAuthor
    }
}

/// The timestamps of the majority edits, the latest first. Each stands at its own transaction, or at the first ones that repeat it.
fn majority_edits(dag: &Dag) -> Vec<(Stamp, usize)> {
    let mut latest: Vec<Option<Stamp>> = vec![None; dag.transactions.len()];
    let mut marks = Vec::new();
    for &at in &dag.order {
        let inherited = dag.parents[at].iter().filter_map(|&parent| latest[parent]).max();
        let own = dag.transactions[at].majority;
        latest[at] = own.max(inherited);
        if let Some(stamp) = own.filter(|_| own > inherited) {
            marks.push((stamp, at));
        }
    }
    marks.sort_by_key(|&mark| Reverse(mark));
    marks
}

/// The count of all notes of a graph. A branch is named by its first transaction, and a side by the branch of its oldest author.
#[derive(Default)]
pub(super) struct Sides {
    /// For each branch that is not the name of its side: an older branch of that side.
    older: BTreeMap<usize, usize>,
    /// The members that had a branch of each side.
    members: BTreeMap<usize, BTreeSet<u64>>,
    /// The members that had each branch before another one of the same side.
    within: BTreeMap<usize, BTreeSet<u64>>,
}

impl Sides {
    pub fn of(dag: &Dag) -> Sides {
        let mut sides = Sides::default();
        let branches = |note: &SideNote| {
            (first_of_branch(dag, note.had, note.lacked), first_of_branch(dag, note.lacked, note.had))
        };
        let joins = dag.joins.iter().map(|(_, note)| branches(note));
        let are_rivals =
            |&(one, other): &(usize, usize)| !dag.is_above(one, other) && !dag.is_above(other, one);
        let joins: BTreeSet<(usize, usize)> =
            joins.filter_map(|(one, other)| one.zip(other)).filter(are_rivals).collect();
        // One word is not enough: a node that has just returned takes its own write for a part of a race.
        for &(one, other) in joins.iter().filter(|(one, other)| joins.contains(&(*other, *one))) {
            let mut pair = [sides.side_of(one), sides.side_of(other)];
            pair.sort_by_key(|&at| dag.age_of(at));
            if pair[0] != pair[1] {
                sides.older.insert(pair[1], pair[0]);
            }
        }
        for (_, note) in &dag.notes {
            let (Some(had), lacked) = branches(note) else { continue };
            let side = sides.side_of(had);
            sides.members.entry(side).or_default().insert(note.member);
            if lacked.is_some_and(|lacked| sides.side_of(lacked) == side) {
                sides.within.entry(had).or_default().insert(note.member);
            }
        }
        sides
    }

    pub fn side_of(&self, branch: usize) -> usize {
        let mut side = branch;
        while let Some(&older) = self.older.get(&side) {
            side = older;
        }
        side
    }
}

/// The first transaction of the branch with `named`, beside the branch with `rival`. A member may have lacked the beginning of its
/// branch, because a full write is shown without its parents.
fn first_of_branch(dag: &Dag, named: Dot, rival: Dot) -> Option<usize> {
    let mut first = dag.shown_place(named)?;
    // A rival that has turned out to be an ancestor may be truncated or shelved, and the view must be the same without it
    // (regression `side_note_about_an_ancestor`).
    let rival = dag.shown_place(rival).filter(|rival| !dag.is_above(first, *rival));
    while let (&[parent], Some(rival)) = (dag.parents(first), rival)
        && !dag.is_above(rival, parent)
    {
        first = parent;
    }
    Some(first)
}
