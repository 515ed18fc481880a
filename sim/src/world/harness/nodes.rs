//! The state of each node as the harness tracks it.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit::node::Settings;
use reknit::partitioned::PlacementSettings;
use reknit::storage::Batch;

use crate::clocks::MachineClock;
use crate::random::{self, MomentRng};
use crate::scenario::{Draw, Point, Scenario};

/// Additional time that a persist takes if the disk stalls.
const STALL: RangeInclusive<Duration> = Duration::from_millis(100)..=Duration::from_secs(2);
/// Time that a slow machine adds to each turn, multiplied by its slowdown minus 1.
const SLOW_TURN: Duration = Duration::from_millis(1);

/// One simulated node and its machine.
#[derive(Clone, Debug)]
pub struct SimNode {
    pub name: String,
    pub settings: Settings,
    /// The placement with which the node last started.
    pub placement: PlacementSettings,
    /// The placement of its next start.
    pub next_placement: PlacementSettings,
    /// Whether the node hands off its partitions in order to leave.
    pub is_leaving: bool,
    /// Set if the node belongs to a restored copy of the cluster.
    pub copy: Option<RestoredCopy>,
    pub clock: MachineClock,
    pub disk: DiskTiming,
    pub power: NodePower,
    pub is_paused: bool,
    /// Whether a crash was ordered that has not happened yet.
    pub is_crash_armed: bool,
    /// Whether an operator removed the node from the cluster.
    pub is_removed: bool,
    /// The network isolates the node once it emits an output of this kind.
    pub isolate_on: Option<Point>,
    /// Whether the disk was ever replaced. Other nodes may then have data about this node that its disk has lost.
    pub was_disk_replaced: bool,
    /// Whether the node has begun its bootstrap and not ended it.
    pub(super) is_bootstrapping: bool,
    /// Number of starts so far.
    pub starts: u64,
    pub started_at: Duration,
    /// Time at which the node's latest turn ends.
    pub busy_until: Duration,
}

/// The part of a node in a restored copy of the cluster.
#[derive(Clone, Debug)]
pub struct RestoredCopy {
    /// All nodes of the copy.
    pub nodes: Vec<usize>,
    pub are_acquainted: bool,
    /// The restored rows, until the node starts.
    pub rows: Option<Batch>,
}

/// Whether a node has power, and why not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodePower {
    #[default]
    NeverStarted,
    On,
    Off,
    /// The node left its cluster.
    Left,
}

/// Model of how long a disk takes to persist.
#[derive(Clone, Debug)]
pub struct DiskTiming {
    key: u64,
    persist: RangeInclusive<Duration>,
    /// Share of persists that stall.
    pub stalls: f64,
    /// Slowdown of the whole machine; 1 is normal speed.
    pub slowdown: u32,
}

/// Everything that a node needs to start.
#[derive(Clone, Debug)]
pub struct NodeStart {
    /// The node's settings.
    pub settings: Settings,
    /// Seed of the node's random numbers.
    pub rng: [u8; 32],
    /// Initial content of the node's disk, as if the cluster had already run for years.
    pub past: Option<Batch>,
}

impl SimNode {
    pub fn new(scenario: &Scenario, seed: u64, name: &str, settings: Settings) -> SimNode {
        let own = scenario.clocks.nodes.iter().find(|(node, _)| node == name);
        let model = own.map_or(&scenario.clocks.all, |(_, model)| model);
        let placement = PlacementSettings { capacity: 1, ..PlacementSettings::default() };
        SimNode {
            next_placement: placement.clone(),
            placement,
            is_leaving: false,
            copy: None,
            name: name.to_owned(),
            settings,
            clock: MachineClock::new(model, seed, name),
            disk: DiskTiming::new(scenario, seed, name),
            power: NodePower::NeverStarted,
            is_paused: false,
            is_crash_armed: false,
            is_removed: false,
            isolate_on: None,
            was_disk_replaced: false,
            is_bootstrapping: false,
            starts: 0,
            started_at: Duration::ZERO,
            busy_until: Duration::ZERO,
        }
    }

    pub fn state_name(&self) -> &'static str {
        match self.power {
            NodePower::NeverStarted => "never started",
            NodePower::On if self.is_paused => "paused",
            NodePower::On => "up",
            NodePower::Off => "down",
            NodePower::Left => "left",
        }
    }
}

impl DiskTiming {
    fn new(scenario: &Scenario, seed: u64, name: &str) -> DiskTiming {
        let key = random::key(seed, &format!("disk/{name}"));
        let persist = match &scenario.disks.persist {
            Draw::Each(range) => range.clone(),
            Draw::Once(range) => {
                let drawn = MomentRng::new(key, Duration::MAX, 0).within(range);
                drawn..=drawn
            }
        };
        DiskTiming { key, persist, stalls: scenario.disks.spikes, slowdown: 1 }
    }

    /// The longest time that a persist takes without a stall.
    pub fn persist_max(&self) -> Duration {
        *self.persist.end()
    }

    /// Duration of the turn that begins at `at`.
    pub fn turn_duration(&self, at: Duration, writes: bool) -> Duration {
        let mut rng = MomentRng::new(self.key, at, 0);
        let (persist, stalls, stall) =
            (rng.within(&self.persist), rng.happens(self.stalls), rng.within(&STALL));
        let persist = if writes { persist * self.slowdown } else { Duration::ZERO };
        let stall = if writes && stalls { stall } else { Duration::ZERO };
        persist + stall + SLOW_TURN * (self.slowdown - 1)
    }
}
