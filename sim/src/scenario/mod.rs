//! Scenarios: a cluster, its network, clocks and disks, a timeline of steps, and checks.
//!
//! [`parse`] reads the YAML that people write and [`write`] writes it back. A scenario and a seed determine a
//! run completely.

pub mod calls;
pub(crate) mod expectations;
mod faults;
pub mod fields;
pub mod figures;
pub mod help;
pub mod lexer;
pub mod list;
pub(crate) mod mistakes;
pub(crate) mod operands;
pub mod parse;
pub(crate) mod placement;
pub mod points;
pub(crate) mod process;
pub mod schema;
pub mod sites;
pub mod power;
pub mod verbs;
pub mod write;

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Lifetime, MemberState, Policies};
use reknit::internals::node::buggify::RareBehavior;
use reknit::internals::node::settings::CollisionRule;

pub use placement::{CopySource, PlacementStep};
pub use points::Point;
pub use process::ProcessStep;
pub use reknit_actor_sim::parts::clocks::ClockModel;
pub use reknit_actor_sim::parts::faults::SharedStep;
pub use reknit_actor_sim::parts::figures::Draw;
pub use reknit_actor_sim::parts::links::NetworkModel;
pub use reknit_actor_sim::parts::tree;

/// A scenario, parsed from a file or drawn from a seed.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// File stem, or `random` for a random run.
    pub name: String,
    /// A description in sentences.
    pub about: String,
    /// The seed that it was drawn from or that it fails with. The command line overrides it.
    pub seed: Option<u64>,
    /// Nodes that start at the beginning, 100 ms apart, in this order.
    pub nodes: Vec<String>,
    /// Nodes that start with a `join` step.
    pub later: Vec<String>,
    /// Node configuration, with the keys of a node's YAML file.
    pub config: NodeConfig,
    /// The network at the beginning.
    pub network: NetworkModel,
    /// Links that stay as they are.
    pub sites: sites::Sites,
    /// Wall clocks.
    pub clocks: Clocks,
    /// Disks.
    pub disks: Disks,
    /// Background load. `plan::materialise` turns it into explicit steps before the run.
    pub workload: Option<Workload>,
    /// Steps in time order.
    pub timeline: Vec<Timed>,
    /// Checks that run after the replicas agree, in addition to the standing checks of every run.
    pub check: Vec<Expectation>,
    /// The last phase before the checks.
    pub last_phase: LastPhase,
}

/// The last phase of a run before its checks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LastPhase {
    /// `hold`: the run ends once the replicas have stayed in sync, unless they still have garbage to collect.
    Hold,
    /// `return`: the run also has the power cycle, the idle phase, and the death and return of a node.
    #[default]
    Return,
}

/// The keys of `cluster.config`. `None` keeps the default of the simulator.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeConfig {
    /// `probe_interval`
    pub probe_interval: Option<Duration>,
    /// `suspect_timeout`
    pub suspect_timeout: Option<Duration>,
    /// `forget_after`
    pub forget_after: Option<Duration>,
    /// `gossip_interval_min` (`gossip_interval` sets both the minimum and the maximum)
    pub gossip_interval_min: Option<Duration>,
    /// `gossip_interval_max`
    pub gossip_interval_max: Option<Duration>,
    /// `sync_interval`
    pub sync_interval: Option<Duration>,
    /// `catchup_interval`
    pub catchup_interval: Option<Duration>,
    /// `max_clock_drift`
    pub max_clock_drift: Option<Duration>,
    /// `policies`: `log/=history:fail h/=history:prefer-local`
    pub policies: Policies,
    /// `collision`
    pub collision: Option<CollisionRule>,
    /// `stream_credit`: bytes of entries in flight on one stream. A small value splits streams into many
    /// steps.
    pub stream_credit: Option<u32>,
    /// `disk_size`: the bytes of rows that each disk can hold.
    pub disk_size: Option<u32>,
    /// `turn_rows`: the budget of a turn. The smaller it is, the longer each row takes.
    pub turn_rows: Option<u32>,
    /// `old_deletes`: garbage collection leaves no evidence.
    pub has_old_deletes: bool,
    /// `small_disk`: the only node whose disk has that size.
    pub small_disk: Option<String>,
    /// `buggify`, such as `hold-push drop-pull`: rare behavior that nodes show in a quarter of the cases
    /// while there are faults.
    pub buggify: Vec<RareBehavior>,
    /// `tombstone_grace`: how long a tombstone is kept after every member has seen it.
    pub tombstone_grace: Option<Duration>,
    /// `bootstrap_window`: an empty node copies entries younger than this first, and then serves clients while it
    /// copies the rest.
    pub bootstrap_window: Option<Duration>,
    /// Further keys, such as `cache_limits`, with their values as a flag of `reknit serve` takes them.
    pub named: BTreeMap<String, String>,
}

/// The wall clocks of all nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct Clocks {
    /// The clock of every node that is not in `nodes`.
    pub all: ClockModel,
    /// Clocks of single nodes.
    pub nodes: Vec<(String, ClockModel)>,
    /// The nodes whose kernels say that their clocks are synchronized.
    pub synchronized: Vec<String>,
    /// Whether nodes compare their clocks. Otherwise each goes by its own, like one that has met no peer since its start.
    pub are_compared: bool,
}

/// The disks of all nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct Disks {
    /// Duration of a persist.
    pub persist: Draw<Duration>,
    /// Effect of a crash on writes that were not persisted.
    pub on_crash: OnCrash,
    /// Share of persists that take 0.1 s to 2 s longer.
    pub spikes: f64,
    /// Number of process starts that the cluster has had before the run. Their writes are garbage-collected.
    pub past_starts: u32,
}

/// Effect of a crash on writes that were not persisted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnCrash {
    /// `lose unpersisted`: all of them are lost.
    LoseUnpersisted,
    /// `tear unpersisted`: a random subset of their sectors survives. In the fast world, all of them are lost.
    TearUnpersisted,
}

/// Background load.
#[derive(Clone, Debug, PartialEq)]
pub struct Workload {
    /// Number of clients. Each operation picks a random node.
    pub clients: u32,
    /// Number of keys under `w/`.
    pub keys: u32,
    /// Operations per second of all clients together.
    pub rate: f64,
    /// Weights of the operations.
    pub mix: Mix,
}

/// Weights of operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mix {
    /// Writes.
    pub put: u32,
    /// Reads.
    pub get: u32,
    /// Deletes.
    pub delete: u32,
}

/// A step with its time.
#[derive(Clone, Debug, PartialEq)]
pub struct Timed {
    /// Virtual time since the beginning.
    pub at: Duration,
    /// The step.
    pub step: Step,
}

/// A step of the timeline. The parser has checked the names of the nodes.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// `put N KEY VALUE [ack=2] [ttl=10s] [expect 503]`
    Put {
        /// The node that receives the request.
        node: String,
        /// The key, percent-decoded.
        key: Vec<u8>,
        /// The value.
        value: String,
        /// Options.
        options: WriteOptions,
    },
    /// `delete N KEY [options]`
    Delete {
        /// The node that receives the request.
        node: String,
        /// The key, percent-decoded.
        key: Vec<u8>,
        /// Options.
        options: WriteOptions,
    },
    /// An increment, a change of the deadline, or both.
    Change {
        /// The node that gets the request.
        node: String,
        /// The key.
        key: Vec<u8>,
        /// The number to add, if any.
        delta: Option<i64>,
        /// When the key expires.
        lifetime: Lifetime,
    },
    /// `get N KEY [read=2|read=majority]`: only the standing checks judge the result.
    Get {
        /// The node that receives the request.
        node: String,
        /// The key, percent-decoded.
        key: Vec<u8>,
        /// Number of nodes that are asked.
        asked: reknit::internals::model::Ack,
    },
    /// `expect get N KEY is VALUE` and other expectations, checked at this moment.
    Expect(Expectation),
    /// `crash N [BOUNDARY]`: power loss.
    Crash {
        /// The node.
        node: String,
        /// The moment within its turn.
        boundary: Boundary,
    },
    /// `restart N`: powers N on.
    Restart(String),
    /// `pause N`: suspends the process, with its memory.
    Pause(String),
    /// `resume N`
    Resume(String),
    /// `wipe N`: erases the disk of N, which is off.
    Wipe(String),
    /// `backup N`: saves what `reknit backup` saves of N.
    Backup(String),
    /// `restore N`: replaces the disk of N, which is off, with the last backup or snapshot.
    Restore(String),
    /// `clone A N`: copies the disk of A to N, which is off and keeps its own id and address.
    Clone {
        /// The source.
        from: String,
        /// The target.
        to: String,
    },
    /// `join N`: starts a node of `cluster.later`, or one that left.
    Join(String),
    /// `leave N`: a graceful leave, which ends the process.
    Leave(String),
    /// `remove N`: asks a live node to remove N from the cluster.
    Remove(String),
    /// `partition a b | c d`: replaces the previous partition.
    Partition(Vec<Vec<String>>),
    /// `isolate N`: cuts all links from and to N.
    Isolate(String),
    /// `cut a -> b`: drops all frames from a to b. Cuts add up.
    Cut {
        /// The source.
        from: String,
        /// The target.
        to: String,
    },
    /// `heal`: removes partitions, isolations and cuts.
    Heal,
    /// `skew N +5s`: sets the offset of the wall clock, in milliseconds.
    Skew(String, i64),
    /// `jump N -10s`: adds to the offset of the wall clock, in milliseconds.
    Jump(String, i64),
    /// `freeze N`: stops the wall clock.
    Freeze(String),
    /// `thaw N`: restarts the wall clock at true time plus its offset.
    Thaw(String),
    /// `set loss 20%`
    SetLoss(f64),
    /// `set duplicate 5%`
    SetDuplicate(f64),
    /// `set delay 5ms..1s`
    SetDelay(Draw<Duration>),
    /// `set bandwidth 64000` (bytes per second of each link), `set bandwidth unlimited`
    SetBandwidth(Option<u64>),
    /// `clog N`: holds back all messages from and to N until `unclog`.
    Clog(String),
    /// `unclog N`
    Unclog(String),
    /// `slow N x20`: makes the turns and persists of N slower by this factor; `x1` ends it.
    Slow(String, u32),
    /// `corrupt N [KEY]`: flips bits of a record on the disk of N; without a key, of a random record.
    Corrupt(String, Option<Vec<u8>>),
    /// `isolate N on POINT`: isolates N when it next reaches this point.
    IsolateOn(String, Point),
    /// `configure N sync_interval 10s`: takes effect at the next start of N.
    Configure(String, Setting),
    /// `stop workload`: ends the background load.
    StopWorkload,
    /// `upgrade N`: N runs this release from now on.
    Upgrade(String),
    /// `downgrade N`: N runs the last release from now on.
    Downgrade(String),
    /// `list N PREFIX` and the other calls of the store of N.
    Call {
        /// The node.
        node: String,
        /// The call.
        call: calls::StoreCall,
    },
    /// `place`, `label` and `capacity`: take effect at the next start of a node.
    Placement(PlacementStep),
    /// `import-sparse N PREFIX COUNT`: imports versions of another cluster, with a gap after each dot.
    ImportSparse {
        /// The node that receives the request.
        node: String,
        /// The keys are this prefix and a number from 1.
        prefix: Vec<u8>,
        /// The number of keys.
        count: u64,
    },
    /// `copy A X Y [acquainted]`: restores a backup of A as a second cluster on the same network.
    Copy {
        /// The node whose backup is restored.
        from: CopySource,
        /// The nodes of the second cluster.
        to: Vec<String>,
        /// Whether their member tables already contain each other.
        are_acquainted: bool,
    },
    /// `mode N read-only`, `mode N normal`: the operator's mode of N, now and at later starts.
    Mode {
        /// The node.
        node: String,
        /// Whether it refuses writes.
        is_read_only: bool,
    },
    /// `drop`, `delay`, `duplicate`, `set late`, `slow-disk` and `wait`.
    Shared(SharedStep),
    /// `stop`, `reload`, `snapshot`, and `configure` of other settings than timers.
    Process(String, ProcessStep),
}

impl Step {
    /// Whether a record may be corrupt after it.
    pub(crate) fn may_corrupt(&self) -> bool {
        matches!(self, Step::Corrupt(..) | Step::Crash { boundary: Boundary::Damage, .. })
    }

    /// Whether the cluster may lack a copy of some data after it.
    pub(crate) fn may_lose_data(&self) -> bool {
        self.may_corrupt()
            || matches!(self, Step::Wipe(_) | Step::Restore(_) | Step::Clone { .. } | Step::Remove(_))
    }

    /// Whether this is the request or the check of a client, and no fault.
    pub(crate) fn is_of_client(&self) -> bool {
        matches!(
            self,
            Step::Put { .. }
                | Step::Delete { .. }
                | Step::Change { .. }
                | Step::Get { .. }
                | Step::Call { .. }
                | Step::Expect(_)
        )
    }

    /// All node names in this step.
    pub(crate) fn nodes_mut(&mut self) -> Vec<&mut String> {
        match self {
            Step::Put { node, .. }
            | Step::Delete { node, .. }
            | Step::Change { node, .. }
            | Step::Get { node, .. }
            | Step::Call { node, .. }
            | Step::Crash { node, .. }
            | Step::Restart(node)
            | Step::Pause(node)
            | Step::Resume(node)
            | Step::Wipe(node)
            | Step::Backup(node)
            | Step::Upgrade(node)
            | Step::Downgrade(node)
            | Step::Mode { node, .. }
            | Step::Restore(node)
            | Step::Join(node)
            | Step::Leave(node)
            | Step::Remove(node)
            | Step::Isolate(node)
            | Step::Skew(node, _)
            | Step::Jump(node, _)
            | Step::Freeze(node)
            | Step::Clog(node)
            | Step::Unclog(node)
            | Step::Slow(node, _)
            | Step::Corrupt(node, _)
            | Step::IsolateOn(node, _)
            | Step::Configure(node, _)
            | Step::Process(node, _)
            | Step::Thaw(node) => vec![node],
            Step::Clone { from, to } | Step::Cut { from, to } => vec![from, to],
            Step::Placement(step) => step.node_mut().into_iter().collect(),
            Step::Shared(step) => step.nodes_mut(),
            Step::ImportSparse { node, .. } => vec![node],
            Step::Copy { from: CopySource::Node(from), to, .. } => std::iter::once(from).chain(to).collect(),
            Step::Copy { from: CopySource::Recorded(_), to, .. } => to.iter_mut().collect(),
            Step::Partition(sides) => sides.iter_mut().flatten().collect(),
            Step::Expect(expectation) => expectation.nodes_mut(),
            Step::Heal
            | Step::SetLoss(_)
            | Step::SetDuplicate(_)
            | Step::SetDelay(_)
            | Step::SetBandwidth(_)
            | Step::StopWorkload => Vec::new(),
        }
    }
}

/// The moment within a turn at which a node fails.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Boundary {
    /// Between two turns.
    #[default]
    BetweenTurns,
    /// In the next turn that writes, between applying and persisting its changes.
    BeforePersist,
    /// In the next turn that writes, between persisting and sending.
    AfterPersist,
    /// In the next turn that sends, after about half of its outputs.
    MidSend,
    /// Right after the next output of this kind.
    On(Point),
    /// The next sync fails without effect, and the process ends.
    IoError,
    /// The next write finds the disk full, and the process ends.
    DiskFull,
    /// Pages of the disk are damaged. The process ends when it meets them, and the store is repaired before the next start.
    Damage,
}

/// A timer of a node, by its configuration key, with its new value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setting {
    /// One of [`Setting::NAMES`].
    pub name: &'static str,
    /// The new value.
    pub value: Duration,
}

impl Setting {
    /// Keys that a scenario can change during a run: timers, which may differ between nodes.
    pub const NAMES: [&'static str; 6] = [
        "probe_interval",
        "suspect_timeout",
        "gossip_interval_min",
        "gossip_interval_max",
        "sync_interval",
        "catchup_interval",
    ];
}

/// The options of a write.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WriteOptions {
    /// `ack=2`, `ack=majority`; the default is `local`.
    pub ack: reknit::internals::model::Ack,
    /// `ttl=10s`
    pub ttl: Option<Duration>,
    /// `offset=4`: position of the written bytes, under policy `history`.
    pub offset: Option<u64>,
    /// `saw=last`: replaces the siblings, or the branches of a fork, that the last read of this key found.
    pub saw: bool,
    /// `expect 503`: the HTTP status that the response must have.
    pub expect: Option<u16>,
}

/// A condition that a scenario checks.
#[derive(Clone, Debug, PartialEq)]
pub enum Expectation {
    /// `replicas agree within 30s` of the end of the timeline, with all faults off.
    Agree {
        /// The longest time that this may take.
        within: Duration,
    },
    /// `get PLACE KEY is RESULT`
    Get {
        /// The nodes that are read.
        place: CheckedNodes,
        /// The key, percent-decoded.
        key: Vec<u8>,
        /// The expected result.
        is: Found,
    },
    /// `count PLACE PREFIX is NUMBER`: counts live keys that begin with the prefix.
    Count {
        /// The nodes that are read.
        place: CheckedNodes,
        /// The prefix, percent-decoded.
        prefix: Vec<u8>,
        /// The expected number.
        is: usize,
    },
    /// `member PLACE N is STATE`
    Member {
        /// The nodes whose member tables are read.
        place: CheckedNodes,
        /// The member.
        member: String,
        /// Its expected state; `None` if it must not be listed.
        is: Option<MemberState>,
    },
    /// `event PLACE NAME is RESULT`: counts the events of this name that were logged so far.
    Event {
        /// The nodes whose logs are read, each by itself; `None` for all logs together.
        place: Option<CheckedNodes>,
        /// The name of the event.
        name: &'static str,
        /// The expected number; `None` for at least one.
        is: Option<u64>,
    },
    /// `redis PLACE COMMAND is ANSWER`, with a command that only reads.
    Redis {
        /// The nodes that are read.
        place: CheckedNodes,
        /// The command and its arguments.
        command: Vec<String>,
        /// The expected reply.
        is: String,
    },
}

impl Expectation {
    /// The nodes that it names: the one that it reads, and a member.
    pub(crate) fn nodes_mut(&mut self) -> Vec<&mut String> {
        let (place, member) = match self {
            Expectation::Agree { .. } => (None, None),
            Expectation::Get { place, .. }
            | Expectation::Count { place, .. }
            | Expectation::Redis { place, .. } => (Some(place), None),
            Expectation::Member { place, member, .. } => (Some(place), Some(member)),
            Expectation::Event { place, .. } => (place.as_mut(), None),
        };
        match place {
            Some(CheckedNodes::Node(node)) => [node].into_iter().chain(member).collect(),
            Some(CheckedNodes::Everywhere) | None => member.into_iter().collect(),
        }
    }
}

/// The nodes that a check reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckedNodes {
    /// One node.
    Node(String),
    /// Every node that runs at this time.
    Everywhere,
}

/// The expected result of a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// This value.
    Value(String),
    /// Any live value.
    Found,
    /// No live value.
    Absent,
    /// This many siblings, or branches of a fork under the strategy `fail`.
    Siblings(usize),
    /// Several siblings or branches. As in the answer to `read`, the word also stands for itself as a value.
    Conflict,
}

impl Scenario {
    /// A cluster of these nodes without faults and without load. The parser and random runs start from it.
    pub fn quiet(name: &str, nodes: Vec<String>) -> Scenario {
        Scenario {
            name: name.to_owned(),
            about: String::new(),
            seed: None,
            nodes,
            later: Vec::new(),
            config: NodeConfig::default(),
            network: NetworkModel::default(),
            sites: sites::Sites::default(),
            clocks: Clocks {
                synchronized: Vec::new(),
                are_compared: true,
                all: ClockModel {
                    skew: Draw::Each(0..=0),
                    granularity: Duration::from_millis(1),
                    drift_ppm: 0,
                },
                nodes: Vec::new(),
            },
            disks: Disks {
                persist: Draw::Each(Duration::from_millis(1)..=Duration::from_millis(5)),
                on_crash: OnCrash::LoseUnpersisted,
                spikes: 0.0,
                past_starts: 0,
            },
            workload: None,
            timeline: Vec::new(),
            check: Vec::new(),
            last_phase: LastPhase::Return,
        }
    }

    /// The time of the last step.
    pub fn end(&self) -> Duration {
        self.timeline.last().map_or(Duration::ZERO, |timed| timed.at)
    }

    /// All nodes, including those that join later.
    pub fn all_nodes(&self) -> impl Iterator<Item = &String> {
        self.nodes.iter().chain(&self.later)
    }
}
