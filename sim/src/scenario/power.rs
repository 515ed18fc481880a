//! Tracks which nodes are up during a timeline, so that impossible steps are rejected before the run.

use std::collections::BTreeMap;

use reknit::internals::model::Placement;

use super::{PlacementStep, ProcessStep, Scenario, Step};

/// The state of a node at one moment of a timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PowerState {
    /// It runs, or starts within the first second.
    On,
    /// Its process is suspended.
    Paused,
    /// Its power is off.
    Off,
    /// It is one of `cluster.later` and has not joined yet.
    Later,
    /// It left.
    Left,
}

impl PowerState {
    fn word(self) -> &'static str {
        match self {
            PowerState::On => "running",
            PowerState::Paused => "paused",
            PowerState::Off => "powered off",
            PowerState::Later => "not started yet",
            PowerState::Left => "no longer a member",
        }
    }
}

/// The states of all nodes at one moment of a timeline.
#[derive(Clone, Debug)]
pub struct PowerStates {
    nodes: BTreeMap<String, PowerState>,
    /// The latest placement rules.
    rules: Placement,
}

impl PowerStates {
    /// The states at the beginning of this scenario.
    pub fn of(scenario: &Scenario) -> PowerStates {
        let first = scenario.nodes.iter().map(|node| (node.clone(), PowerState::On));
        let later = scenario.later.iter().map(|node| (node.clone(), PowerState::Later));
        PowerStates { nodes: first.chain(later).collect(), rules: Placement::default() }
    }

    /// The state of this node.
    pub fn power(&self, node: &str) -> PowerState {
        self.nodes.get(node).copied().unwrap_or(PowerState::Later)
    }

    /// The running nodes, in the order of their names.
    pub fn running(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().filter(|(_, power)| **power == PowerState::On).map(|(node, _)| node.as_str())
    }

    /// All nodes and their states, in the order of their names.
    pub fn all(&self) -> impl Iterator<Item = (&str, PowerState)> {
        self.nodes.iter().map(|(node, power)| (node.as_str(), *power))
    }

    /// Applies one step.
    ///
    /// # Errors
    /// The step is impossible in the current state, which then does not change.
    pub fn play(&mut self, step: &Step) -> Result<(), String> {
        use PowerState::{Later, Left, Off, On, Paused};
        match step {
            Step::Put { node, .. }
            | Step::Delete { node, .. }
            | Step::Change { node, .. }
            | Step::Get { node, .. }
            | Step::Call { node, .. } => self.need(node, &[On, Paused, Off, Left], "it cannot take requests"),
            // A node that hands off its partitions still runs.
            Step::Crash { node, .. } => self.turn(node, &[On, Paused, Left], Off, "it cannot crash"),
            Step::Restart(node) => self.turn(node, &[Off], On, "it cannot restart"),
            Step::Pause(node) => self.turn(node, &[On], Paused, "it cannot pause"),
            Step::Resume(node) => self.turn(node, &[Paused], On, "it cannot resume"),
            Step::Wipe(node) => self.need(node, &[Off, Left], "only a powered-off disk can be wiped"),
            Step::Restore(node) => self.need(node, &[Off, Left], "only a powered-off disk can be restored"),
            Step::Process(node, ProcessStep::Stop) => self.turn(node, &[On], Off, "it cannot stop"),
            Step::Process(_, ProcessStep::Reload | ProcessStep::Set(..)) => Ok(()),
            Step::Backup(node) | Step::Process(node, ProcessStep::Snapshot) => {
                self.need(node, &[On, Paused, Off, Left], "its disk cannot be copied")
            }
            Step::Clone { from, to } => {
                if from == to {
                    return Err(format!("{from} cannot be cloned to itself"));
                }
                self.need(from, &[On, Paused, Off, Left], "its disk cannot be copied")?;
                self.need(to, &[Off, Left, Later], "only a powered-off disk can be replaced")
            }
            Step::Join(node) if self.power(node) == Off => {
                Err(format!("{node} is powered off, and is still a member; write 'restart {node}'"))
            }
            Step::Join(node) => self.turn(node, &[Later, Left], On, "it cannot join"),
            Step::Leave(node) => self.turn(node, &[On], Left, "it cannot leave"),
            Step::Remove(node) => self.need(node, &[On, Paused, Off, Left], "it cannot be removed"),
            Step::Placement(PlacementStep::Rules(rules)) => {
                rules.check_refines(&self.rules).map_err(|error| error.to_string())?;
                self.rules = rules.clone();
                Ok(())
            }
            Step::Placement(_) => Ok(()),
            Step::ImportSparse { node, .. } => {
                self.need(node, &[On, Paused, Off, Left], "it cannot take requests")
            }
            Step::Copy { from, to, .. } => {
                if let super::CopySource::Node(from) = from {
                    self.need(from, &[On, Paused, Off, Left], "its disk cannot be copied")?;
                }
                let mut after = self.clone();
                to.iter().try_for_each(|node| after.turn(node, &[Later], On, "it cannot begin as a copy"))?;
                *self = after;
                Ok(())
            }
            Step::Partition(sides) => self.partition(sides),
            Step::Cut { from, to } if from == to => Err(format!("{from} cannot be cut from itself")),
            Step::Expect(_)
            | Step::Isolate(_)
            | Step::Cut { .. }
            | Step::Heal
            | Step::Skew(..)
            | Step::Jump(..)
            | Step::Freeze(_)
            | Step::Thaw(_)
            | Step::SetLoss(_)
            | Step::SetDuplicate(_)
            | Step::SetDelay(_)
            | Step::SetBandwidth(_)
            | Step::Clog(_)
            | Step::Unclog(_)
            | Step::Slow(..)
            | Step::Corrupt(..)
            | Step::IsolateOn(..)
            | Step::Configure(..)
            | Step::Upgrade(_)
            | Step::Downgrade(_)
            | Step::Mode { .. }
            | Step::Shared(_)
            | Step::StopWorkload => Ok(()),
        }
    }

    fn need(&self, node: &str, allowed: &[PowerState], so: &str) -> Result<(), String> {
        let power = self.power(node);
        if allowed.contains(&power) { Ok(()) } else { Err(format!("{node} is {}, so {so}", power.word())) }
    }

    fn turn(&mut self, node: &str, allowed: &[PowerState], to: PowerState, so: &str) -> Result<(), String> {
        self.need(node, allowed, so)?;
        self.nodes.insert(node.to_owned(), to);
        Ok(())
    }

    fn partition(&self, sides: &[Vec<String>]) -> Result<(), String> {
        let mut listed: Vec<&String> = sides.iter().flatten().collect();
        listed.sort();
        if let Some(twice) = listed.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(format!("{} is on two sides of the partition", twice[0]));
        }
        // A node that is down may be left out.
        let up = self.nodes.iter().filter(|(_, power)| matches!(power, PowerState::On | PowerState::Paused));
        match up.map(|(node, _)| node).find(|node| !listed.contains(node)) {
            Some(node) => {
                Err(format!("{node} is on no side of the partition, which must list every node that is up"))
            }
            None => Ok(()),
        }
    }
}
