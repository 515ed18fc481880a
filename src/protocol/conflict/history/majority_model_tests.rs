//! Plays all orders of a few writes in a small cluster, with the real graph and its ranks.
//!
//! A write begins, is stored at its node, and reaches some peers. It may stop after each step, as in a crash. One member may leave. The
//! oldest node's clock is far ahead, and no member ever notes its side.

use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::model::{Origin, WallTime};
use crate::protocol::conflict::change::Change;
use crate::testing::cases;

/// A set of nodes or of writes, by their numbers.
type Set = u8;

#[derive(Clone, Copy)]
struct Design {
    reads_first: bool,
    ranks_majority_edits: bool,
}

const BUILT: Design = Design { reads_first: true, ranks_majority_edits: true };

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Phase {
    /// It has received these writes from a majority.
    Read(Set),
    Stored,
    Sent,
    Confirmed,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Write {
    node: u8,
    asks_majority: bool,
    phase: Phase,
    /// The writes whose clients had their answers before this one began.
    after: Set,
    /// The row of its node when it was stored.
    based_on: Set,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct World {
    members: Set,
    rows: Vec<Set>,
    writes: Vec<Write>,
}

fn numbers(set: Set) -> impl Iterator<Item = usize> {
    (0..8).filter(move |number| set >> number & 1 == 1)
}

impl World {
    fn majorities(&self) -> impl Iterator<Item = Set> {
        let (members, size) = (self.members, self.members.count_ones() / 2 + 1);
        (0..=members).filter(move |set| set & !members == 0 && set.count_ones() == size)
    }

    fn row_of(&self, nodes: Set) -> Set {
        numbers(nodes).fold(0, |all, node| all | self.rows[node])
    }

    fn with(&self, change: impl FnOnce(&mut World)) -> World {
        let mut next = self.clone();
        change(&mut next);
        next
    }

    fn successors(&self, design: Design, writes_max: usize) -> Vec<World> {
        let mut next = Vec::new();
        for node in numbers(self.members) {
            if self.writes.len() < writes_max {
                next.extend(self.beginnings(design, node));
            }
            let is_first_to_leave = self.members.count_ones() as usize == self.rows.len();
            if is_first_to_leave && self.writes.len() + 1 == writes_max {
                let heir = (node + 1) % self.rows.len();
                next.push(self.with(|world| {
                    world.members &= !(1 << node);
                    world.rows[heir] |= std::mem::take(&mut world.rows[node]);
                }));
            }
        }
        for number in 0..self.writes.len() {
            next.extend(self.continuations(number));
        }
        next
    }

    fn beginnings(&self, design: Design, node: usize) -> Vec<World> {
        let has_ended = |write: &Write| match write.asks_majority {
            true => write.phase == Phase::Confirmed,
            false => write.phase >= Phase::Stored,
        };
        let ended = (0..self.writes.len()).filter(|number| has_ended(&self.writes[*number]));
        let after = ended.fold(0, |all, number| all | 1 << number);
        let asked = self.majorities().filter(|set| set >> node & 1 == 1);
        let reads = asked.map(|set| (true, if design.reads_first { self.row_of(set) } else { 0 }));
        let write = |(asks_majority, read)| Write {
            node: node as u8,
            asks_majority,
            phase: Phase::Read(read),
            after,
            based_on: 0,
        };
        reads.chain([(false, 0)]).map(|kind| self.with(|world| world.writes.push(write(kind)))).collect()
    }

    fn continuations(&self, number: usize) -> Vec<World> {
        let write = self.writes[number];
        let node = usize::from(write.node);
        let send = |nodes: Set, phase: Phase| {
            self.with(|world| {
                numbers(nodes).for_each(|peer| world.rows[peer] |= 1 << number);
                world.writes[number].phase = phase;
            })
        };
        match write.phase {
            _ if self.members >> node & 1 == 0 => Vec::new(),
            Phase::Read(read) => vec![self.with(|world| {
                let based_on = world.rows[node] | read;
                world.rows[node] = based_on | 1 << number;
                world.writes[number] = Write { phase: Phase::Stored, based_on, ..write };
            })],
            Phase::Stored => {
                let single = numbers(self.members & !(1 << node)).map(|peer| send(1 << peer, Phase::Sent));
                let enough = self.majorities().filter(|set| write.asks_majority && set >> node & 1 == 1);
                single.chain(enough.map(|set| send(set, Phase::Confirmed))).collect()
            }
            Phase::Sent | Phase::Confirmed => Vec::new(),
        }
    }

    /// A write as its node has stored it.
    fn version(&self, design: Design, number: usize) -> Version {
        let write = self.writes[number];
        let held = self.versions(design, write.based_on);
        let clock = if write.node == 0 { 1000 } else { 10 * number as u64 };
        let millis = held.iter().map(|version| version.stamp.millis + 1).fold(clock, u64::max);
        let change =
            Change::Value { value: vec![number as u8].into(), content_type: String::new(), ttl: None };
        let dot = Dot { origin: Origin(number as u64 + 1), seq: 1 };
        let plain =
            change.into_version(WallTime(0), Stamp::at(WallTime(millis)), dot, WallTime(write.node.into()));
        let none = DotSet::default();
        let mut version = link(&held, Known { seen: &none, collected: &none }, EditKind::Full, plain);
        mark_majority(&held, write.asks_majority && design.ranks_majority_edits, &mut version);
        version
    }

    fn versions(&self, design: Design, row: Set) -> Vec<Version> {
        numbers(row).map(|number| self.version(design, number)).collect()
    }
}

/// The number of states, or one in which a majority read returns a write that had ended before a confirmed one began.
fn explore(design: Design, nodes: usize, writes_max: usize) -> Result<usize, World> {
    let first = World { members: (1 << nodes) - 1, rows: vec![0; nodes], writes: Vec::new() };
    let (mut seen, mut todo) = (BTreeSet::from([first.clone()]), vec![first]);
    let mut views = BTreeMap::new();
    while let Some(world) = todo.pop() {
        let confirmed = world.writes.iter().filter(|write| write.phase == Phase::Confirmed);
        let outdated = confirmed.fold(0, |all, write| all | write.after | write.based_on);
        let has_confirmed = world.writes.iter().any(|write| write.phase == Phase::Confirmed);
        for row in world.majorities().map(|set| world.row_of(set)).filter(|_| has_confirmed) {
            let graph =
                Vec::from_iter(world.writes.iter().map(|it| (it.node, it.asks_majority, it.based_on)));
            let shown = *views.entry((graph, row)).or_insert_with(|| {
                read(&world.versions(design, row), Strategy::PreferNetwork)
                    .1
                    .state
                    .map(|state| state.bytes[0])
            });
            // A majority edit that overlaps the confirmed ones may win, and brings the edits on top of it along.
            let may_win = |number: usize| outdated >> number & 1 == 0;
            let has_rival_base = |number: usize| {
                let mut bases = numbers(world.writes[number].based_on);
                bases.any(|base| world.writes[base].asks_majority && may_win(base))
            };
            if shown.map(usize::from).is_none_or(|number| !may_win(number) && !has_rival_base(number)) {
                return Err(world.clone());
            }
        }
        todo.extend(
            world.successors(design, writes_max).into_iter().filter(|next| seen.insert(next.clone())),
        );
    }
    Ok(seen.len())
}

#[test]
fn a_confirmed_edit_loses_only_to_one_that_followed_or_overlapped_it() {
    let all = [(3, 2), (4, 2), (5, 2), (3, 3)];
    for &(nodes, writes) in &all[..cases::few_or_all(2, all.len())] {
        match explore(BUILT, nodes, writes) {
            Ok(states) => println!("{nodes} nodes, {writes} writes: {states} states"),
            Err(world) => panic!("a majority read misses a confirmed write in {world:?}"),
        }
    }
}

#[test]
fn neither_the_read_nor_the_rank_is_enough_alone() {
    assert!(explore(Design { reads_first: false, ..BUILT }, 3, 2).is_err());
    assert!(explore(Design { ranks_majority_edits: false, ..BUILT }, 3, 2).is_err());
}
