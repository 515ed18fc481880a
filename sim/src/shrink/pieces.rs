//! Splits a scenario into pieces that can be removed, such as a crash with its restart.

use std::collections::BTreeMap;
use std::fmt;

use reknit_actor_sim::parts::messages::EVERY;

use crate::scenario::power::PowerStates;
use crate::scenario::{Expectation, ProcessStep, Scenario, SharedStep, Step, Timed};

/// The size of a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// Client requests.
    pub operations: usize,
    /// Faults of nodes, links, disks and clocks. A fault and its end count once.
    pub faults: usize,
    /// Nodes, including those that join later.
    pub nodes: usize,
}

impl Size {
    /// Counts the pieces of a scenario.
    pub fn of(scenario: &Scenario) -> Size {
        Size {
            operations: operations(scenario).len(),
            faults: faults(scenario).len() + troubles(scenario),
            nodes: scenario.all_nodes().count(),
        }
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Size { operations, faults, nodes } = self;
        write!(f, "{operations} operations, {faults} faults, {nodes} nodes")
    }
}

/// Counts the network, disk and clock problems that exist from the start.
fn troubles(scenario: &Scenario) -> usize {
    let quiet = Scenario::quiet("", Vec::new());
    let network = [
        scenario.network.loss > 0.0,
        scenario.network.duplicate > 0.0,
        scenario.network.corrupt > 0.0,
        scenario.network.tail > 0.0,
        scenario.network.bandwidth.is_some(),
        scenario.network.delay != quiet.network.delay,
        scenario.disks != quiet.disks,
        scenario.clocks.all != quiet.clocks.all,
    ];
    network.into_iter().filter(|is_bad| *is_bad).count() + scenario.clocks.nodes.len()
}

/// Kinds of faults that are removed together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Partitions and cuts.
    Links,
    /// Loss, delay, duplication and congestion.
    Weather,
    /// Crashes.
    Power,
    /// Paused and slow processes, and changed settings.
    Pauses,
    /// Wrong clocks.
    Clocks,
    /// Disks that are wiped, restored, cloned or corrupt.
    Disks,
    /// Nodes that join, leave or are removed.
    Members,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Kind; 7] =
        [Kind::Links, Kind::Weather, Kind::Power, Kind::Pauses, Kind::Clocks, Kind::Disks, Kind::Members];

    /// The kind of a step. `None` for requests, checks and placement.
    pub fn of(step: &Step) -> Option<Kind> {
        match step {
            Step::Put { .. }
            | Step::Delete { .. }
            | Step::Change { .. }
            | Step::Get { .. }
            | Step::Call { .. }
            | Step::Expect(_)
            | Step::StopWorkload => None,
            Step::Partition(_) | Step::Isolate(_) | Step::Cut { .. } | Step::Heal => Some(Kind::Links),
            Step::SetLoss(_)
            | Step::SetDuplicate(_)
            | Step::SetDelay(_)
            | Step::SetBandwidth(_)
            | Step::Clog(_)
            | Step::Shared(_)
            | Step::Unclog(_) => Some(Kind::Weather),
            Step::Process(_, ProcessStep::Stop) => Some(Kind::Power),
            Step::Process(_, ProcessStep::Snapshot) => Some(Kind::Disks),
            Step::Slow(..) | Step::Configure(..) | Step::Process(..) => Some(Kind::Pauses),
            Step::Corrupt(..) | Step::Copy { .. } => Some(Kind::Disks),
            Step::Placement(_) | Step::ImportSparse { .. } => None,
            Step::IsolateOn(..) => Some(Kind::Links),
            Step::Crash { .. } | Step::Restart(_) => Some(Kind::Power),
            Step::Pause(_) | Step::Resume(_) => Some(Kind::Pauses),
            Step::Skew(..) | Step::Jump(..) | Step::Freeze(_) | Step::Thaw(_) => Some(Kind::Clocks),
            Step::Wipe(_) | Step::Backup(_) | Step::Restore(_) | Step::Clone { .. } => Some(Kind::Disks),
            Step::Join(_)
            | Step::Leave(_)
            | Step::Remove(_)
            | Step::Upgrade(_)
            | Step::Downgrade(_)
            | Step::Mode { .. } => Some(Kind::Members),
        }
    }
}

/// The positions of the client requests and checks in the timeline, one piece each.
pub fn operations(scenario: &Scenario) -> Vec<Vec<usize>> {
    let steps = scenario.timeline.iter().enumerate();
    steps.filter(|(_, timed)| timed.step.is_of_client()).map(|(place, _)| vec![place]).collect()
}

/// The positions of the faults in the timeline. A fault and its end are one piece.
pub fn faults(scenario: &Scenario) -> Vec<Vec<usize>> {
    let mut pieces: Vec<Vec<usize>> = Vec::new();
    // The faults that have not ended yet.
    let mut open: BTreeMap<String, usize> = BTreeMap::new();
    for (place, Timed { step, .. }) in scenario.timeline.iter().enumerate() {
        let (entity, is_end) = match step {
            Step::Put { .. }
            | Step::Delete { .. }
            | Step::Change { .. }
            | Step::Get { .. }
            | Step::Call { .. }
            | Step::Expect(_)
            | Step::Shared(SharedStep::Wait)
            | Step::StopWorkload => {
                continue;
            }
            Step::Partition(_) | Step::Isolate(_) | Step::IsolateOn(..) | Step::Cut { .. } => {
                ("links".to_owned(), false)
            }
            Step::Heal => ("links".to_owned(), true),
            Step::SetLoss(share) => ("loss".to_owned(), *share == scenario.network.loss),
            Step::SetDuplicate(share) => ("duplicate".to_owned(), *share == scenario.network.duplicate),
            Step::SetDelay(delay) => ("delay".to_owned(), *delay == scenario.network.delay),
            Step::SetBandwidth(bandwidth) => {
                ("bandwidth".to_owned(), *bandwidth == scenario.network.bandwidth)
            }
            Step::Clog(node) => (format!("clog {node}"), false),
            Step::Unclog(node) => (format!("clog {node}"), true),
            Step::Slow(node, factor) => (format!("slow {node}"), *factor == 1),
            Step::Crash { node, .. }
            | Step::Process(node, ProcessStep::Stop)
            | Step::Wipe(node)
            | Step::Restore(node)
            | Step::Clone { to: node, .. } => (format!("power {node}"), false),
            Step::Restart(node) => (format!("power {node}"), true),
            Step::Pause(node) => (format!("pause {node}"), false),
            Step::Resume(node) => (format!("pause {node}"), true),
            Step::Freeze(node) => (format!("frozen {node}"), false),
            Step::Thaw(node) => (format!("frozen {node}"), true),
            Step::Skew(..)
            | Step::Jump(..)
            | Step::Shared(_)
            | Step::Backup(_)
            | Step::Process(..)
            | Step::Corrupt(..)
            | Step::Configure(..)
            | Step::Placement(_)
            | Step::ImportSparse { .. }
            | Step::Copy { .. }
            | Step::Upgrade(_)
            | Step::Downgrade(_)
            | Step::Mode { .. }
            | Step::Join(_)
            | Step::Leave(_)
            | Step::Remove(_) => {
                pieces.push(vec![place]);
                continue;
            }
        };
        match open.get(&entity) {
            Some(&piece) => pieces[piece].push(place),
            None => {
                open.insert(entity.clone(), pieces.len());
                pieces.push(vec![place]);
            }
        }
        if is_end {
            open.remove(&entity);
        }
    }
    pieces
}

/// The key that a step reads or writes.
pub fn key_of(step: &Step) -> Option<&[u8]> {
    match step {
        Step::Put { key, .. }
        | Step::Delete { key, .. }
        | Step::Change { key, .. }
        | Step::Get { key, .. } => Some(key),
        Step::Expect(Expectation::Get { key, .. }) => Some(key),
        Step::Call { call, .. } => call.kind.key(),
        _ => None,
    }
}

/// The scenario with only these steps.
pub fn keeping(scenario: &Scenario, mut is_kept: impl FnMut(usize, &Timed) -> bool) -> Scenario {
    let mut out = scenario.clone();
    let mut place = 0;
    out.timeline.retain(|timed| {
        place += 1;
        is_kept(place - 1, timed)
    });
    out
}

/// The scenario without a node. Requests to it go to `instead`, or are dropped.
pub fn without_node(scenario: &Scenario, node: &str, instead: Option<&str>) -> Scenario {
    let mut out = scenario.clone();
    out.nodes.retain(|name| name != node);
    out.later.retain(|name| name != node);
    if out.config.small_disk.take_if(|small| small == node).is_some() {
        out.config.disk_size = None;
    }
    out.sites.remove(node);
    out.clocks.nodes.retain(|(name, _)| name != node);
    out.clocks.synchronized.retain(|name| name != node);
    let about = |expectation: &mut Expectation| expectation.nodes_mut().iter().any(|name| *name == node);
    out.check.retain_mut(|expectation| !about(expectation));
    let steps = std::mem::take(&mut out.timeline);
    let steps = steps.into_iter().filter_map(|Timed { at, mut step }| {
        match &mut step {
            Step::Put { node: asked, .. }
            | Step::Delete { node: asked, .. }
            | Step::Change { node: asked, .. }
            | Step::Get { node: asked, .. }
            | Step::Call { node: asked, .. }
                if asked == node =>
            {
                instead?.clone_into(asked);
            }
            Step::Partition(sides) => {
                sides.iter_mut().for_each(|side| side.retain(|name| name != node));
                sides.retain(|side| !side.is_empty());
                if sides.len() < 2 {
                    return None;
                }
            }
            step => {
                if step.nodes_mut().iter().any(|name| *name == node) {
                    return None;
                }
            }
        }
        Some(Timed { at, step })
    });
    out.timeline = steps.collect();
    out
}

/// The scenario without steps that have no effect any more, such as a restart without a crash.
pub fn sensible(mut scenario: Scenario) -> Scenario {
    let mut harness = PowerStates::of(&scenario);
    let mut cuts = false;
    scenario.timeline.retain(|timed| {
        let is_idle = match &timed.step {
            Step::Heal => !std::mem::take(&mut cuts),
            Step::Partition(_) | Step::Isolate(_) | Step::IsolateOn(..) | Step::Cut { .. } => {
                cuts = true;
                false
            }
            Step::Shared(SharedStep::Message(fault)) => {
                cuts |= fault.positions == EVERY;
                false
            }
            _ => false,
        };
        !is_idle && harness.play(&timed.step).is_ok()
    });
    scenario
}
