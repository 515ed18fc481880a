//! The earliest time at which a write can have reached a node, and the time by which it must have.

use std::cell::OnceCell;
use std::time::Duration;

use crate::history::{Event, History, NewDisk};

/// A time that never comes.
pub(crate) const NEVER: Duration = Duration::MAX;

#[derive(Debug)]
pub(crate) struct Network {
    nodes: usize,
    epochs: Vec<Epoch>,
    /// For each pair of nodes, the periods in which they were in step, in the order of time.
    steady: Vec<Vec<(Duration, Duration)>>,
    delivery_time: Duration,
}

/// A period in which the same nodes run and the same links are cut.
#[derive(Clone, Debug)]
struct Epoch {
    began: Duration,
    is_running: Vec<bool>,
    cuts: Vec<(usize, usize)>,
    /// The nodes that get data past the network in this epoch: by a clone of this node's disk, or by an import from anywhere.
    copies: Vec<(Option<usize>, usize)>,
    /// By source, the first time at which its data of this epoch can be at each node.
    arrivals: Vec<OnceCell<Vec<Duration>>>,
}

impl Epoch {
    /// A frame that is under way outlives its sender, so only the receiver must run.
    fn carries(&self, from: usize, to: usize) -> bool {
        let is_copied =
            self.copies.iter().any(|copy| copy.1 == to && copy.0.is_none_or(|source| source == from));
        is_copied || self.is_running[to] && !self.cuts.contains(&(from, to))
    }

    fn connects(&self, one: usize, other: usize) -> bool {
        let is_cut = self.cuts.contains(&(one, other)) || self.cuts.contains(&(other, one));
        self.is_running[one] && self.is_running[other] && !is_cut
    }
}

impl Network {
    pub fn of(history: &History) -> Network {
        let nodes = history.settings.nodes.len();
        let mut epoch = Epoch {
            began: Duration::ZERO,
            is_running: vec![false; nodes],
            cuts: Vec::new(),
            copies: Vec::new(),
            arrivals: vec![OnceCell::new(); nodes],
        };
        let mut epochs = vec![epoch.clone()];
        let mut steady = vec![Vec::new(); nodes * nodes];
        let mut is_disturbed = false;
        let mut is_removed = vec![false; nodes];
        for (at, event) in &history.events {
            match event {
                Event::Started(node) => epoch.is_running[*node] = true,
                Event::Stopped(node) | Event::Left { node, .. } => {
                    epoch.is_running[*node] = false;
                    epoch.copies.retain(|(_, to)| to != node);
                }
                Event::Cuts(cuts) => epoch.cuts.clone_from(cuts),
                Event::DiskReplaced(node, NewDisk::CloneOf(source)) => {
                    epoch.copies.push((Some(*source), *node))
                }
                Event::Imported(node) => epoch.copies.push((None, *node)),
                Event::Disturbed(is_so) => is_disturbed = *is_so,
                Event::Removed(node) => is_removed[*node] = true,
                _ => continue,
            }
            epoch.began = *at;
            epochs.push(epoch.clone());
            for (pair, periods) in steady.iter_mut().enumerate() {
                let one = pair / nodes;
                let other = pair % nodes;
                let is_calm = !is_disturbed && !is_removed[one] && !is_removed[other];
                let is_steady = is_calm && epoch.connects(one, other);
                follow(periods, *at, is_steady, history.settings.recovery_time);
            }
        }
        Network { nodes, epochs, steady, delivery_time: history.settings.delivery_time }
    }

    /// The earliest time at which data that `from` has at `at` can be at `to`, on any path.
    pub fn earliest(&self, from: usize, at: Duration, to: usize) -> Duration {
        // Of several epochs that begin at this very time, each may come after the write.
        let first = self.epochs.partition_point(|epoch| epoch.began < at).saturating_sub(1);
        self.epochs[first].arrivals[from].get_or_init(|| self.spread(from, first))[to].max(at)
    }

    fn spread(&self, source: usize, first: usize) -> Vec<Duration> {
        let mut arrivals = vec![NEVER; self.nodes];
        arrivals[source] = Duration::ZERO;
        let mut reached = vec![source];
        for epoch in &self.epochs[first..] {
            let mut next = 0;
            while let Some(&from) = reached.get(next).filter(|_| reached.len() < self.nodes) {
                for (to, arrival) in arrivals.iter_mut().enumerate() {
                    if *arrival == NEVER && epoch.carries(from, to) {
                        *arrival = epoch.began;
                        reached.push(to);
                    }
                }
                next += 1;
            }
            if reached.len() == self.nodes {
                break;
            }
        }
        arrivals
    }

    /// The time by which `to` must have data that `from` has from `at` on.
    pub fn delivered(&self, from: usize, at: Duration, to: usize) -> Duration {
        let periods = &self.steady[from * self.nodes + to];
        let first = periods.partition_point(|(_, end)| *end <= at);
        let arrivals = periods[first..]
            .iter()
            .map(|(start, end)| (at.max(*start).saturating_add(self.delivery_time), *end));
        arrivals.filter(|(arrival, end)| arrival < end).map(|(arrival, _)| arrival).next().unwrap_or(NEVER)
    }

    /// Whether two nodes were in step during a whole period.
    pub fn were_steady(&self, pair: [usize; 2], from: Duration, to: Duration) -> bool {
        let periods = &self.steady[pair[0] * self.nodes + pair[1]];
        let first = periods.partition_point(|(_, end)| *end <= to);
        periods.get(first).is_some_and(|(start, _)| *start <= from)
    }
}

/// Opens or closes the last steady period of a pair. One that ends before the nodes have recovered is dropped.
fn follow(periods: &mut Vec<(Duration, Duration)>, at: Duration, is_steady: bool, recovery_time: Duration) {
    match periods.last_mut().filter(|(_, end)| *end == NEVER) {
        None if is_steady => periods.push((at.saturating_add(recovery_time), NEVER)),
        Some((start, _)) if !is_steady && *start >= at => drop(periods.pop()),
        Some((_, end)) if !is_steady => *end = at,
        _ => {}
    }
}
