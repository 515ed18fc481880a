//! The state of each node as the harness tracks it.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::config::Config;
use reknit::internals::model::TimeBase;
use reknit::internals::model::{ClusterRules, Mode, Policies, WallTime};
use reknit::internals::node::Settings;
use reknit::internals::node::rules::StartRules;
use reknit::internals::partitioned::PlacementSettings;
use reknit::internals::storage::Batch;
use reknit_actor_sim::parts::disk_timing::DiskTiming;

use super::notary::SimCertificates;
use crate::clocks::MachineClock;
use crate::scenario::process::{POLICIES, node_config};
use crate::scenario::{Point, Scenario};
use crate::world::settings::adopt;

const CHECKED: &str = "the parser checks settings";

/// One simulated node and its machine.
#[derive(Clone, Debug)]
pub struct SimNode {
    pub name: String,
    pub settings: Settings,
    /// The settings of its next start that the scenario passes on as text.
    pub(super) named: BTreeMap<String, String>,
    /// The configuration with which the node last started.
    pub config: Config,
    /// The placement with which the node last started.
    pub placement: PlacementSettings,
    /// The placement of its next start.
    pub next_placement: PlacementSettings,
    /// The rules of its configuration at its last start. It may run with former ones.
    pub(super) rules_at_start: ClusterRules,
    /// The rules of the start that is about to happen, if the node has chosen them by its disk.
    pub(super) start_rules: Option<StartRules>,
    /// Whether the node hands off its partitions in order to leave.
    pub is_leaving: bool,
    /// The former name from which its partitions follow, as its disk has last shown it.
    pub placed_as: Option<reknit::internals::model::NodeId>,
    /// Whether it was asked to leave, and has no partitions to hand off.
    pub leaves_at_once: bool,
    /// Set if the node belongs to a restored copy of the cluster.
    pub copy: Option<RestoredCopy>,
    pub(super) certificates: SimCertificates,
    pub clock: MachineClock,
    pub disk: DiskTiming,
    pub power: NodePower,
    pub is_paused: bool,
    /// Whether a crash was ordered that has not happened yet.
    pub is_crash_armed: bool,
    /// Whether an operator removed the node from the cluster, and it has not returned.
    pub is_removed: bool,
    /// The network isolates the node once it emits an output of this kind.
    pub isolate_on: Option<Point>,
    /// Whether the disk was ever replaced. Other nodes may then have data about this node that its disk has lost.
    pub was_disk_replaced: bool,
    /// Whether the node has begun its bootstrap and not ended it.
    pub(super) is_bootstrapping: bool,
    /// Whether it has begun with an empty disk, and has neither finished a copy nor entered a quorum since.
    pub(super) is_new: bool,
    /// Number of starts so far.
    pub starts: u64,
    pub started_at: Duration,
    /// The wall clock at that time.
    pub(super) wall_at_start: WallTime,
    pub(super) time_base: TimeBase,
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

/// Everything that a node needs to start.
#[derive(Clone, Debug)]
pub struct NodeStart {
    /// The bytes of rows that its disk holds.
    pub disk_size: Option<u32>,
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
        let mut node = SimNode {
            named: scenario.config.named.clone(),
            config: node_config(&scenario.config.named).expect(CHECKED),
            next_placement: placement.clone(),
            placement,
            rules_at_start: ClusterRules::default(),
            start_rules: None,
            is_leaving: false,
            placed_as: None,
            leaves_at_once: false,
            copy: None,
            certificates: SimCertificates::default(),
            name: name.to_owned(),
            settings,
            clock: MachineClock::new(model, seed, name),
            disk: DiskTiming::new(&scenario.disks.persist, scenario.disks.spikes, seed, name),
            power: NodePower::NeverStarted,
            is_paused: false,
            is_crash_armed: false,
            is_removed: false,
            wall_at_start: WallTime::default(),
            time_base: TimeBase::default(),
            isolate_on: None,
            was_disk_replaced: false,
            is_bootstrapping: false,
            is_new: false,
            starts: 0,
            started_at: Duration::ZERO,
            busy_until: Duration::ZERO,
        };
        node.read_config();
        node
    }

    /// Changes a setting for the next start.
    pub fn set(&mut self, key: &str, value: &str) {
        self.named.insert(key.to_owned(), value.to_owned());
        adopt(&mut self.settings, &node_config(&self.named).expect(CHECKED), key);
    }

    /// The rules in the configuration of its next start. `shared` are the policies of the scenario.
    pub(super) fn configured_rules(&self, shared: &Policies) -> ClusterRules {
        let own =
            self.named.contains_key(POLICIES).then(|| node_config(&self.named).expect(CHECKED).policies);
        ClusterRules {
            policies: own.unwrap_or_else(|| shared.clone()),
            placement: self.next_placement.placement.clone(),
        }
    }

    /// Scenarios of earlier releases expect new rules to apply at once, so this is off unless a scenario asks for it.
    pub(super) fn waits_for_rules(&self) -> bool {
        self.named.contains_key("rules_wait") && node_config(&self.named).expect(CHECKED).rules_wait
    }

    /// Fixes the configuration of a process that starts now.
    pub fn read_config(&mut self) {
        self.config = node_config(&self.named).expect(CHECKED);
        self.config.advertise_address = self.settings.address.clone();
        self.config.read_only = self.settings.mode == Mode::ReadOnly;
        self.config.policies = self.settings.policies.clone();
        self.config.placement = self.placement.placement.clone();
        self.config.labels = self.placement.labels.clone();
        self.settings.zone = self.config.settings().zone;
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
