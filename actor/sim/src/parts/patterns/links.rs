//! Patterns of faults of the links.

use std::time::Duration;

use super::{Chance, OwnStep, Timeline, ms};
use crate::parts::draws::{Draws, readable};
use crate::parts::faults::{DrawnStep, LinkStep, MachineStep};
use crate::parts::figures::Draw;
use crate::parts::links::NetworkModel;

/// Maximum number of interruptions of a flapping link within one partition.
const FLAPS_MAX: u64 = 10;

/// The kinds of partitions in a run.
pub struct Partitions<'a, S> {
    /// That partitions of the run start and end repeatedly.
    pub flapping: Chance,
    /// That a partition holds in one direction only.
    pub one_way: Chance,
    /// That `isolate` cuts off a single node.
    pub own_isolation: Chance,
    pub isolate: OwnStep<'a, S>,
}

/// A way in which all links get worse.
#[derive(Clone, Copy)]
pub enum Weather {
    Loss,
    Duplicate,
    Delay,
}

impl<S: Clone + From<DrawnStep>> Timeline<'_, S> {
    /// Partitions of two or more nodes, one after the other.
    pub fn partitions(&mut self, nodes: &[String], kinds: &Partitions<'_, S>) {
        let mut rng = Draws::of(self.seed, "partitions");
        let gap = rng.log_between(self.run_time / 30, self.run_time / 4);
        let flapping = kinds.flapping.happens(&mut rng);
        let mut episode = 0;
        self.repeat(&mut rng, gap, |steps, rng, at| {
            *rng = Draws::of(steps.seed, &format!("partition/{episode}"));
            episode += 1;
            let length = rng.around(steps.timers);
            let flap_at = |part: u32, of: u32| at + readable(length * part / of);
            let cuts = cuts(rng, kinds, nodes);
            let flaps = if flapping && rng.chance(50) { rng.number(2, FLAPS_MAX) as u32 } else { 1 };
            for flap in 0..flaps {
                let begin = flap_at(2 * flap, 2 * flaps);
                cuts.iter().for_each(|cut| steps.at(begin, cut.clone()));
                if flap + 1 < flaps {
                    steps.links(flap_at(2 * flap + 1, 2 * flaps), LinkStep::Heal);
                }
            }
            steps.links(at + length, LinkStep::Heal);
            at + length + ms(1)
        });
    }

    /// Periods in which all links lose, duplicate or delay more messages than `usual`.
    pub fn weather(&mut self, rng: &mut Draws, kinds: &[Weather], usual: &NetworkModel) {
        let gap = rng.log_between(self.run_time / 15, self.run_time / 3);
        self.repeat(rng, gap, |steps, rng, at| {
            let end = at + rng.around(steps.timers);
            let (worse, before) = match rng.pick(kinds) {
                Weather::Loss => (LinkStep::Loss(rng.share(100, 900)), LinkStep::Loss(usual.loss)),
                Weather::Duplicate => {
                    (LinkStep::Duplicate(rng.share(100, 900)), LinkStep::Duplicate(usual.duplicate))
                }
                Weather::Delay => {
                    let low = rng.log_between(ms(5), ms(500));
                    let slow = Draw::Each(low..=low + rng.log_between(ms(5), ms(2_000)));
                    (LinkStep::Delay(slow), LinkStep::Delay(usual.delay.clone()))
                }
            };
            steps.links(at, worse);
            steps.links(end, before);
            end + ms(1)
        });
    }

    /// Periods in which the links of some nodes are clogged.
    pub fn clogs(&mut self, rng: &mut Draws, nodes: &[String]) {
        let gap = rng.log_between(self.run_time / 15, self.run_time / 3);
        self.repeat(rng, gap, |steps, rng, at| {
            let many = if rng.chance(70) { 1 } else { nodes.len() / 2 };
            let held = rng.shuffled(nodes)[..many].to_vec();
            let end = at + rng.around(steps.timers);
            held.iter().for_each(|node| steps.machine(at, node, MachineStep::Clog));
            // The clogged nodes are released in a random order.
            rng.shuffled(&held).iter().for_each(|node| steps.machine(end, node, MachineStep::Unclog));
            end + ms(1)
        });
    }

    /// Breaks the link between two nodes until the end of the faults, also after each step that `heals`. Both still reach
    /// the others. The steps must be in the order of their times.
    pub fn break_link(&mut self, rng: &mut Draws, nodes: &[String], heals: impl Fn(&S) -> bool) {
        let (ends, since) = (rng.shuffled(nodes), rng.between(Duration::ZERO, self.run_time / 3));
        let cuts: Vec<S> = both_ways(&ends[..1], &ends[1..2]);
        let cuts_at = |at| cuts.iter().map(move |cut| (at, cut.clone()));
        let after = self.steps.split_off(self.steps.partition_point(|(at, _)| *at < since));
        self.steps.extend(cuts_at(since));
        for (at, step) in after {
            let is_healed = heals(&step);
            self.steps.push((at, step));
            if is_healed {
                self.steps.extend(cuts_at(at));
            }
        }
    }
}

/// The steps that make one partition.
fn cuts<S: Clone + From<DrawnStep>>(rng: &mut Draws, kinds: &Partitions<'_, S>, nodes: &[String]) -> Vec<S> {
    let nodes = rng.shuffled(nodes);
    let one_way = kinds.one_way.happens(rng);
    let only = |step| vec![DrawnStep::Links(step).into()];
    let many = nodes.len() as u64;
    match rng.number(0, 99) {
        _ if many == 2 && !one_way => {
            only(LinkStep::Partition(vec![vec![nodes[0].clone()], vec![nodes[1].clone()]]))
        }
        // One directed link.
        0..10 => cuts_between(&nodes[..1], &nodes[1..2]),
        // A bridge: two halves that are connected by one node.
        10..25 if many >= 3 && !one_way => {
            let half = rng.number(2, many - 1) as usize;
            both_ways(&nodes[1..half], &nodes[half..])
        }
        // A ring: every node reaches two neighbours.
        25..35 if many >= 4 && !one_way => {
            let apart = |i: usize, j: usize| j - i > 1 && j - i < nodes.len() - 1;
            let pairs = (0..nodes.len()).flat_map(|i| (i + 1..nodes.len()).map(move |j| (i, j)));
            let pairs = pairs.filter(|(i, j)| apart(*i, *j));
            pairs.flat_map(|(i, j)| both_ways(&nodes[i..=i], &nodes[j..=j])).collect()
        }
        // Every node alone.
        35..40 if !one_way => {
            only(LinkStep::Partition(nodes.iter().map(|node| vec![node.clone()]).collect()))
        }
        kind => {
            let side = if kind < 70 { 1 } else { rng.number(1, many - 1) as usize };
            let (left, right) = nodes.split_at(side);
            match (one_way, side) {
                (true, _) if rng.chance(50) => cuts_between(left, right),
                (true, _) => cuts_between(right, left),
                (false, 1) if kinds.own_isolation.happens(rng) => {
                    vec![(kinds.isolate)(rng, &left[0])]
                }
                (false, 1) if rng.chance(50) => only(LinkStep::Isolate(left[0].clone())),
                (false, _) => only(LinkStep::Partition(vec![left.to_vec(), right.to_vec()])),
            }
        }
    }
}

/// The steps that cut all links from the one group to the other.
pub fn cuts_between<S: From<DrawnStep>>(from: &[String], to: &[String]) -> Vec<S> {
    let cut =
        |(from, to): (&String, &String)| DrawnStep::Links(LinkStep::Cut(from.clone(), to.clone())).into();
    from.iter().flat_map(|from| to.iter().map(move |to| (from, to))).map(cut).collect()
}

fn both_ways<S: Clone + From<DrawnStep>>(one: &[String], other: &[String]) -> Vec<S> {
    [cuts_between(one, other), cuts_between(other, one)].concat()
}
