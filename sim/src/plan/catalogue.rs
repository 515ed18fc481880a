//! Every fault that a random run can have, with its default probability.
//!
//! Random runs draw from this table, `sim faults` prints it, and `sim/README.md` contains it. The
//! probabilities are defined only here. The text of each row describes the code that draws the fault, in
//! `faults`, `surroundings` and `clients`.

use super::kinds::FaultKind;

/// The simulated worlds that support a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Worlds {
    /// Both.
    Both,
    /// Only one world: its name, and the reason why the other one does not support the fault.
    Only(&'static str, &'static str),
    /// None, and the reason.
    None(&'static str),
}

/// One fault.
#[derive(Clone, Copy, Debug)]
pub struct Fault {
    /// The part of the system that fails.
    pub group: &'static str,
    /// Its name.
    pub name: &'static str,
    /// The kind of fault that a run must have for this one to occur. `None` if it occurs in every run or in none.
    pub kind: Option<FaultKind>,
    /// Probability in percent, if its kind is enabled.
    pub percent: u32,
    /// The set to which the percentage applies, such as runs or partitions, and how the fault is drawn.
    pub draw: &'static str,
    /// The worlds that support it.
    pub worlds: Worlds,
}

const fn fault(
    group: &'static str,
    name: &'static str,
    kind: FaultKind,
    percent: u32,
    draw: &'static str,
) -> Fault {
    Fault { group, name, kind: Some(kind), percent, draw, worlds: Worlds::Both }
}

const fn always(group: &'static str, name: &'static str, percent: u32, draw: &'static str) -> Fault {
    Fault { group, name, kind: None, percent, draw, worlds: Worlds::Both }
}

const fn never(group: &'static str, name: &'static str, why: &'static str) -> Fault {
    Fault { group, name, kind: None, percent: 0, draw: "-", worlds: Worlds::None(why) }
}

/// Percentage of random runs in which disks are wiped, restored from a backup or cloned.
pub const DISK_LOSS_PERCENT: u32 = 40;
/// Percentage of random runs in which nodes join late, leave and are removed.
pub const MEMBERSHIP_PERCENT: u32 = 30;
/// Percentage of the random runs with rolling restarts whose nodes begin as an earlier release.
pub(super) const UPGRADE_PERCENT: u32 = 25;
/// Percentage of the random runs with partitions and three nodes or more in which one link stays broken.
pub(super) const BROKEN_LINK_PERCENT: u32 = 10;
/// Percentage of random runs with a storm.
pub(super) const STORM_PERCENT: u32 = 10;
/// Percentage of random runs in which clients also call the stores of nodes.
pub(super) const CALLS_PERCENT: u32 = 30;
/// Percentage of those in which a listing is larger than a message.
pub(super) const LARGE_LISTINGS_PERCENT: u32 = 8;
/// Percentage of random runs in which a given tuning parameter has an unusual value.
pub const KNOB_PERCENT: u32 = 25;

const NETWORK: &str = "network";
const PROCESS: &str = "process";
const DISK: &str = "disk";
const CLOCK: &str = "clock";
const OPERATOR: &str = "operator";
const CLIENT: &str = "client";

/// All faults.
pub const CATALOGUE: &[Fault] = &[
    fault(
        NETWORK,
        "partition",
        FaultKind::Partition,
        100,
        "of runs, one per 2 s to 15 s: one node 45 %, two halves 30 %, a bridge 15 %, a ring 10 %, one \
         directed link 10 %, every node alone 5 %; lasts 0.2 to 3 times the length of a timer",
    ),
    always(
        NETWORK,
        "broken link",
        BROKEN_LINK_PERCENT,
        "of runs with partitions and 3 nodes or more: between two nodes, until the faults end",
    ),
    fault(NETWORK, "one-way partition", FaultKind::OneWay, 35, "of partitions"),
    fault(
        NETWORK,
        "flapping link",
        FaultKind::Flapping,
        30,
        "of runs, in half of their partitions: 2 to 10 times on and off",
    ),
    fault(
        NETWORK,
        "loss",
        FaultKind::Loss,
        60,
        "of runs: 0.1 % to 30 % of messages; 10 % to 90 % during short periods",
    ),
    fault(
        NETWORK,
        "loss in bursts",
        FaultKind::Burst,
        50,
        "of runs: on average 3 to 20 consecutive messages of a link",
    ),
    fault(
        NETWORK,
        "duplicates",
        FaultKind::Duplicate,
        50,
        "of runs: 0.1 % to 30 % of messages; the copy has its own delay",
    ),
    fault(
        NETWORK,
        "delay",
        FaultKind::Delay,
        100,
        "of runs: minimum 0 ms to 30 ms, maximum 1 ms to 200 ms above it; up to 2.5 s during short periods",
    ),
    fault(
        NETWORK,
        "delay with a long tail",
        FaultKind::Tail,
        50,
        "of runs: 0.1 % to 2 % of messages take 1 s to 20 s longer",
    ),
    fault(
        NETWORK,
        "clogged links",
        FaultKind::Clog,
        30,
        "of runs, one per 4 s to 20 s: all links of one node or of half of the nodes",
    ),
    fault(
        NETWORK,
        "low bandwidth",
        FaultKind::Bandwidth,
        20,
        "of runs: 8 kB/s to 8 MB/s, with a queue of half a second",
    ),
    fault(
        NETWORK,
        "corrupt frames",
        FaultKind::Corrupt,
        30,
        "of runs: 0.1 % to 1 % of messages have flipped bits; one in eight of these is truncated, one in \
         eight is joined with another frame",
    ),
    fault(
        PROCESS,
        "power loss",
        FaultKind::Crash,
        100,
        "of runs: one per node and 8 s, 16 s or 32 s; down for 0.2 to 3 times the length of a timer",
    ),
    fault(
        PROCESS,
        "power loss within a turn",
        FaultKind::Boundary,
        60,
        "of power losses: before or after the persist, or while sending",
    ),
    fault(
        PROCESS,
        "power loss at a point",
        FaultKind::Points,
        30,
        "of power losses and isolations: right after the next message of a random kind",
    ),
    fault(
        PROCESS,
        "crash loop",
        FaultKind::CrashLoop,
        10,
        "of process faults: 3 to 8 restarts, up for 10 ms to 1 s each",
    ),
    always(
        PROCESS,
        "storm",
        STORM_PERCENT,
        "of runs: for a quarter of the time, bad links and a restart within 80 ms per 0.1 s to 1 s, often just after a send or \
         a sync; some messages are held until after it",
    ),
    fault(PROCESS, "rolling restart", FaultKind::Rolling, 25, "of runs"),
    fault(
        PROCESS,
        "pause",
        FaultKind::Pause,
        30,
        "of process faults: 0.2 s to 3 s in 80 %, 1 s to 20 s in 20 %",
    ),
    fault(
        PROCESS,
        "slow machine",
        FaultKind::Slow,
        20,
        "of nodes: 10 to 100 times slower for 0.2 to 3 times the length of a timer",
    ),
    always(
        DISK,
        "disk lost",
        DISK_LOSS_PERCENT,
        "of runs, at 15 % of their power losses; the node keeps its id, which is part of its configuration",
    ),
    always(
        DISK,
        "old backup",
        DISK_LOSS_PERCENT,
        "of runs, at 9 % of their power losses: durable data from 0.1 s to 5 s after an earlier restart",
    ),
    always(
        DISK,
        "cloned disk",
        DISK_LOSS_PERCENT,
        "of runs, at 6 % of their power losses: a copy of the disk of a live node",
    ),
    always(DISK, "lost writes", 100, "of power losses: all writes that were not persisted"),
    Fault {
        worlds: Worlds::Only("full", "the disk of the fast world has no sectors; it loses all of them"),
        ..fault(
            DISK,
            "torn writes",
            FaultKind::Tear,
            50,
            "of runs: a random subset of the 512-byte sectors that were not synced",
        )
    },
    Fault {
        worlds: Worlds::Only("fast", "a real disk fails the checksum of the page first"),
        ..fault(
            DISK,
            "corrupt record",
            FaultKind::CorruptRecord,
            15,
            "of runs, one per 5 s to 30 s: one bit of a random record of a random node",
        )
    },
    never(DISK, "damaged, misdirected and stale pages", "the runs `random-damage` draw them in both worlds"),
    fault(
        DISK,
        "full disk",
        FaultKind::BadDisk,
        5,
        "of power losses: a write fails instead, and the process ends",
    ),
    fault(
        DISK,
        "failed sync",
        FaultKind::BadDisk,
        10,
        "of power losses: a sync fails, and the process ends; the next one finds its writes only in the cache",
    ),
    fault(DISK, "slow disk", FaultKind::SlowDisk, 100, "of runs: a persist takes 1 ms to 0.3 s"),
    fault(
        DISK,
        "latency spikes",
        FaultKind::Spikes,
        30,
        "of runs: 0.1 % to 2 % of persists take 0.1 s to 2 s longer",
    ),
    fault(
        CLOCK,
        "skew",
        FaultKind::Skew,
        100,
        "of nodes: none 40 %, up to 50 ms 30 %, up to 5 s 25 %, up to 50 s 5 %, ahead or behind",
    ),
    fault(
        CLOCK,
        "drift",
        FaultKind::Drift,
        100,
        "of nodes: up to 500 ppm fast or slow; up to 5 % for one node in twenty",
    ),
    fault(CLOCK, "jump", FaultKind::Jump, 40, "of nodes, one per 15 s: 10 ms to 40 s forward or back"),
    fault(CLOCK, "rapid jumps", FaultKind::Strobe, 5, "of nodes: 200 jumps back and forth within 10 s"),
    fault(CLOCK, "far future", FaultKind::FarFuture, 4, "of nodes: 10 to 80 years ahead for 0.1 s to 5 s"),
    fault(
        CLOCK,
        "coarse clocks",
        FaultKind::Coarse,
        100,
        "of runs: a resolution of 100 ms in 75 %, of 10 ms and 1 s in 12 % each",
    ),
    fault(CLOCK, "frozen clock", FaultKind::Freeze, 30, "of nodes, one per 15 s: for 0.2 s to 8 s"),
    always(
        OPERATOR,
        "rolling upgrade",
        UPGRADE_PERCENT,
        "of runs with rolling restarts: all nodes begin at the level of the last release and are upgraded at random times; \
         a third of them is rolled back once",
    ),
    always(
        OPERATOR,
        "join, leave, remove",
        MEMBERSHIP_PERCENT,
        "of runs: 0 to 2 nodes join in the first half; a quarter each stays, leaves, leaves and returns, \
         or crashes and is removed",
    ),
    fault(
        OPERATOR,
        "changed configuration",
        FaultKind::Configure,
        10,
        "of nodes: one timer is 0.2 to 3 times as long from the next start on",
    ),
    fault(
        CLIENT,
        "retries",
        FaultKind::Retry,
        20,
        "of writes: the same write at another node, 0 s to 3 s later",
    ),
    always(
        CLIENT,
        "hot keys",
        100,
        "of runs: 1 to 8 hot keys get 30 % to 80 % of the operations; all others use new keys",
    ),
    always(
        CLIENT,
        "write races",
        100,
        "of runs: 30 % to 60 % of writes are followed by another write of the key at another node, within \
         two sync intervals",
    ),
    fault(
        CLIENT,
        "unusual keys, large values",
        FaultKind::Odd,
        15,
        "of new keys: 255 bytes, invalid UTF-8, prefixes of other keys, names of metadata; values up to \
         more than one frame",
    ),
    always(CLIENT, "deletes", 100, "of runs: 5 %, 30 % or 60 % of the writes to hot keys"),
    fault(
        CLIENT,
        "expiring values",
        FaultKind::Ttl,
        50,
        "of runs: 10 % or 30 % of puts, after 0.1 s to 60 s",
    ),
    fault(
        CLIENT,
        "quorum operations",
        FaultKind::Ack,
        67,
        "of runs: 10 % or 40 % of writes and reads wait for two nodes or for a majority",
    ),
    fault(
        CLIENT,
        "burst of writes",
        FaultKind::Storm,
        10,
        "of runs: 200 deletes or new keys at one node at the same time; 50 if streams have minimal credit",
    ),
    always(
        CLIENT,
        "calls of the store",
        CALLS_PERCENT,
        "of runs: 20 to 50 reads, listings, watches, atomic steps, increments, prefix deletes, exports and imports, 10 Redis transactions, scripts and deletes, and \
         more just before crashes and at nodes with an empty or old disk",
    ),
    always(CLIENT, "large listings", LARGE_LISTINGS_PERCENT, "of runs with calls: five values of 280 kB"),
];

/// The first fault of this kind.
///
/// # Panics
/// The catalogue has no such fault.
pub fn of(kind: FaultKind) -> &'static Fault {
    let fault = CATALOGUE.iter().find(|fault| fault.kind == Some(kind));
    fault.unwrap_or_else(|| panic!("{kind:?} is missing in the catalogue"))
}

/// Probability in percent of a fault of this kind.
pub fn percent(kind: FaultKind) -> u32 {
    of(kind).percent
}

/// The table for a terminal.
pub fn text() -> String {
    let mut lines = vec![
        "Faults and their probability in random runs that enable them. One run in twenty has no faults and one in\n\
         twenty has a single kind. Half of the others enable all kinds, half a random half.\n"
            .to_owned(),
    ];
    for Fault { group, name, percent, draw, worlds, .. } in CATALOGUE {
        lines.push(match worlds {
            Worlds::Both => format!("  {group:<8} {name:<27} {percent:>3} % {draw}"),
            Worlds::Only(world, why) => {
                format!("  {group:<8} {name:<27} {percent:>3} % {draw}; {world} world only: {why}")
            }
            Worlds::None(why) => format!("  {group:<8} {name:<27}     - {why}"),
        });
    }
    lines.push(format!(
        "\nIn {KNOB_PERCENT} % of the runs each, the sync interval, the catch-up interval and the bootstrap window are short,\n\
         and each rare behavior of nodes is on (`buggify` in sim help scenario). In half of the runs the credit of streams is\n\
         low (1 to 4000 bytes).\nScenarios can contain every fault as a step: sim help scenario.\n"
    ));
    lines.join("\n")
}

/// The table as Markdown.
pub fn markdown() -> String {
    let mut page =
        "| | fault | probability | population and draw | worlds |\n|---|---|---|---|---|\n".to_owned();
    for Fault { group, name, percent, draw, worlds, .. } in CATALOGUE {
        let (share, draw, worlds) = match worlds {
            Worlds::Both => (format!("{percent} %"), *draw, "both".to_owned()),
            Worlds::Only(world, why) => (format!("{percent} %"), *draw, format!("{world}: {why}")),
            Worlds::None(why) => ("never".to_owned(), "", format!("none: {why}")),
        };
        page += &format!("| {group} | {name} | {share} | {draw} | {worlds} |\n");
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manual;

    #[test]
    fn every_kind_of_fault_is_in_the_catalogue() {
        FaultKind::ALL.into_iter().for_each(|kind| assert!(!of(kind).name.is_empty(), "{kind:?}"));
    }

    #[test]
    fn the_table_of_the_manual_is_generated_from_the_catalogue() {
        manual::assert_up_to_date("faults", &markdown());
    }
}
