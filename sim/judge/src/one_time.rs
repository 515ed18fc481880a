//! The time of the nodes (docs/clocks.md). All other rules take that time as given.

use std::time::Duration;

use crate::cluster::Cluster;
use crate::history::{Event, History};
use crate::names::Rule;
use crate::violation::Violation;

/// Clocks that differ by at most this many milliseconds count as equal.
const EQUAL_MAX: u64 = 500;
/// Times agree within two seconds and a round trip.
const AGREEMENT_MAX: u64 = 3000;
/// The time in which connected nodes agree after a step of a clock.
const VOTE_TIME: Duration = Duration::from_secs(10);
/// A clock that is further behind has no vote.
const BEHIND_MAX: i64 = -300 * 86_400_000;

#[derive(Clone, Copy, Default)]
struct NodeTime {
    clock: i64,
    time: i64,
    was_ever_wrong: bool,
}

pub(crate) fn judge(history: &History, cluster: &Cluster<'_>) -> Option<Violation> {
    let mut nodes = vec![NodeTime::default(); cluster.nodes.len()];
    let mut last_step = Duration::ZERO;
    history.events.iter().take_while(|_| history.settings.keep_one_time).find_map(|(at, event)| {
        let (node, text) = match *event {
            Event::ClockErrors { node, clock, time } => {
                let known = &mut nodes[node];
                last_step = if known.clock.abs_diff(clock) > EQUAL_MAX / 2 { *at } else { last_step };
                *known = NodeTime {
                    clock,
                    time,
                    was_ever_wrong: known.was_ever_wrong || clock.unsigned_abs() > EQUAL_MAX,
                };
                return None;
            }
            Event::Clock(node, _) if is_misled(&nodes, node) => {
                (node, "only the clock of one other node was ever wrong")
            }
            Event::Clock(node, _)
                if *at >= last_step + VOTE_TIME && cluster.nodes[node].has_started_by(*at) =>
            {
                let members = (0..nodes.len()).filter(|it| cluster.nodes[*it].has_started_by(*at));
                let clock = clock_of_most(&Vec::from_iter(members.map(|it| nodes[it].clock)))?;
                let is_apart = nodes[node].time.abs_diff(clock) > AGREEMENT_MAX;
                (is_apart && cluster.was_calm(*at - VOTE_TIME, *at))
                    .then_some((node, "most clocks agree on another time"))?
            }
            _ => return None,
        };
        let text = format!("its time is {} ms ahead of the true time, although {text}", nodes[node].time);
        Some(Violation { rule: Rule::OneTime, at: *at, node, key: None, text })
    })
}

/// One wrong clock moves no node whose own clock was always right.
fn is_misled(nodes: &[NodeTime], node: usize) -> bool {
    !nodes[node].was_ever_wrong
        && nodes[node].time.unsigned_abs() > AGREEMENT_MAX
        && nodes.iter().filter(|it| it.was_ever_wrong).count() <= 1
}

/// The error that more than half of these clocks share.
fn clock_of_most(clocks: &[i64]) -> Option<i64> {
    let is_shared =
        |clock: &i64| 2 * clocks.iter().filter(|it| it.abs_diff(*clock) <= EQUAL_MAX).count() > clocks.len();
    clocks.iter().copied().find(is_shared).filter(|clock| *clock > BEHIND_MAX)
}
