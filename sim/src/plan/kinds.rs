//! The kinds of faults and traffic, and which of them a seed enables.

use std::collections::BTreeSet;

use reknit_actor_sim::Draws;

/// A kind of fault or client traffic. The seed decides whether a run has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    /// Network partitions.
    Partition,
    /// Partitions that hold in one direction only.
    OneWay,
    /// Partitions that start and end repeatedly.
    Flapping,
    /// Lost messages.
    Loss,
    /// Duplicate messages.
    Duplicate,
    /// Slow links, and periods in which all links are slow.
    Delay,
    /// Single messages that are seconds late.
    Tail,
    /// Corrupt frames.
    Corrupt,
    /// Power losses.
    Crash,
    /// Power losses within a turn.
    Boundary,
    /// Crash loops.
    CrashLoop,
    /// Rolling restarts.
    Rolling,
    /// Writes torn by a crash.
    Tear,
    /// Paused processes.
    Pause,
    /// Clock skew.
    Skew,
    /// Clock drift.
    Drift,
    /// Clocks that jump.
    Jump,
    /// Frozen clocks.
    Freeze,
    /// Clocks that are years ahead for a moment.
    FarFuture,
    /// Clocks with a low resolution, so that timestamps collide.
    Coarse,
    /// Slow disks.
    SlowDisk,
    /// Losses of several consecutive messages.
    Burst,
    /// Links that hold back all messages and then release them at once.
    Clog,
    /// Low bandwidth.
    Bandwidth,
    /// Slow machines.
    Slow,
    /// Disks with latency spikes.
    Spikes,
    /// Failed syncs and full disks.
    BadDisk,
    /// Corrupt records on disk.
    CorruptRecord,
    /// Clocks that jump back and forth rapidly.
    Strobe,
    /// Nodes that restart with changed timers.
    Configure,
    /// Power losses and isolations right after a certain message.
    Points,
    /// Values that expire.
    Ttl,
    /// Reads and writes that wait for several nodes.
    Ack,
    /// Long and unusual keys, large values.
    Odd,
    /// Clients that retry a write at another node.
    Retry,
    /// Bursts of writes.
    Storm,
}

impl FaultKind {
    /// All of them.
    pub const ALL: [FaultKind; 36] = [
        FaultKind::Partition,
        FaultKind::OneWay,
        FaultKind::Flapping,
        FaultKind::Loss,
        FaultKind::Duplicate,
        FaultKind::Delay,
        FaultKind::Tail,
        FaultKind::Corrupt,
        FaultKind::Crash,
        FaultKind::Boundary,
        FaultKind::CrashLoop,
        FaultKind::Rolling,
        FaultKind::Tear,
        FaultKind::Pause,
        FaultKind::Skew,
        FaultKind::Drift,
        FaultKind::Jump,
        FaultKind::Freeze,
        FaultKind::FarFuture,
        FaultKind::Coarse,
        FaultKind::SlowDisk,
        FaultKind::Burst,
        FaultKind::Clog,
        FaultKind::Bandwidth,
        FaultKind::Slow,
        FaultKind::Spikes,
        FaultKind::BadDisk,
        FaultKind::CorruptRecord,
        FaultKind::Strobe,
        FaultKind::Configure,
        FaultKind::Points,
        FaultKind::Ttl,
        FaultKind::Ack,
        FaultKind::Odd,
        FaultKind::Retry,
        FaultKind::Storm,
    ];

    /// The kinds that are traffic, not faults. Runs without faults have them too.
    const TRAFFIC: [FaultKind; 5] =
        [FaultKind::Ttl, FaultKind::Ack, FaultKind::Odd, FaultKind::Retry, FaultKind::Storm];
}

const NONE: &str = "no faults";

/// The kinds that one seed enables.
#[derive(Clone, Debug)]
pub struct Kinds {
    on: BTreeSet<FaultKind>,
    title: &'static str,
}

impl Kinds {
    /// One run in twenty has no faults and one in twenty has a single kind. Half of the others enable all
    /// kinds, half a random half, because some faults hide bugs that others would show.
    pub fn draw(seed: u64) -> Kinds {
        let mut rng = Draws::of(seed, "kinds");
        let (title, mut on) = match rng.number(0, 99) {
            0..5 => (NONE, BTreeSet::new()),
            5..10 => ("one kind of fault", BTreeSet::from([*rng.pick(&FaultKind::ALL)])),
            10..55 => ("some kinds of faults", some(&mut rng)),
            _ => ("all kinds of faults", BTreeSet::from(FaultKind::ALL)),
        };
        // Some kinds only modify another kind, so they enable that kind too.
        for (kind, base) in [
            (FaultKind::OneWay, FaultKind::Partition),
            (FaultKind::Flapping, FaultKind::Partition),
            (FaultKind::Boundary, FaultKind::Crash),
            (FaultKind::Tear, FaultKind::Crash),
            (FaultKind::Points, FaultKind::Crash),
            (FaultKind::BadDisk, FaultKind::Crash),
            (FaultKind::Burst, FaultKind::Loss),
        ] {
            if on.contains(&kind) {
                on.insert(base);
            }
        }
        if on.is_empty() {
            on.extend(FaultKind::TRAFFIC);
        }
        Kinds { on, title }
    }

    /// Describes the choice in words.
    pub fn title(&self) -> String {
        if self.on.len() == FaultKind::ALL.len() || self.title == NONE {
            return self.title.to_owned();
        }
        let names: Vec<String> = self.on.iter().map(|kind| format!("{kind:?}")).collect();
        format!("{}: {}", self.title, names.join(", "))
    }

    /// Whether the seed enables this kind.
    pub fn has(&self, kind: FaultKind) -> bool {
        self.on.contains(&kind)
    }
}

fn some(rng: &mut Draws) -> BTreeSet<FaultKind> {
    let mut on: BTreeSet<FaultKind> = FaultKind::ALL.into_iter().filter(|_| rng.chance(50)).collect();
    if !on.contains(&FaultKind::Partition) && !on.contains(&FaultKind::Crash) {
        on.insert(*rng.pick(&[FaultKind::Partition, FaultKind::Crash]));
    }
    on
}
