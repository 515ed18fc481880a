//! Measures cost, speed and errors of the membership protocol: `sim members`.
//!
//! All figures use the default timers, links with a delay of 1 ms to 20 ms, and virtual time. The same seeds
//! give the same figures.

use std::fmt::Write;
use std::time::Duration;

use rand::RngExt;
use reknit::internals::model::MemberState;
use reknit::internals::protocol::timing::Timing;

use super::world::{MembershipWorld, TrackedFact, id, network};
use crate::random;

/// Warm-up time before each measurement.
const SETTLE: Duration = Duration::from_secs(5);
/// Maximum time for the detection of a death and for the spread of an update.
const TIME_MAX: Duration = Duration::from_secs(120);

/// Parameters of the measurements.
#[derive(Clone, Debug)]
pub struct MeasurementPlan {
    /// Seed of the first run; further runs use the following seeds.
    pub seed: u64,
    /// Number of runs per percentile.
    pub runs: u64,
    /// Simulated hours for the rate of false deaths.
    pub hours: u64,
}

impl Default for MeasurementPlan {
    fn default() -> MeasurementPlan {
        MeasurementPlan { seed: 1, runs: 100, hours: 24 }
    }
}

/// Time until a crash is detected.
#[derive(Clone, Debug)]
pub struct Detection {
    /// By the first node; one value per run, ascending.
    pub first: Vec<Duration>,
    /// By the last node; one value per run, ascending.
    pub last: Vec<Duration>,
}

/// The spread of an update by gossip.
#[derive(Clone, Debug)]
pub struct SpreadFigures {
    /// Time until every node has it; one value per run, ascending.
    pub everywhere: Vec<Duration>,
    /// Redundant copies per node.
    pub redundant: f64,
}

/// Measures the detection of a crash of one node at a random time.
pub fn detection(nodes: usize, loss: f64, plan: &MeasurementPlan) -> Detection {
    let mut out = Detection { first: Vec::new(), last: Vec::new() };
    for seed in plan.seed..plan.seed + plan.runs {
        let mut rng = random::stream(seed, "figures/detection");
        let mut world = MembershipWorld::acquainted(nodes, &network(loss), Timing::default(), seed);
        world.run(SETTLE + Duration::from_millis(rng.random_range(0..5_000)));
        let victim = rng.random_range(0..nodes);
        let name = id(&format!("n{victim}"));
        world.crash(victim);
        let crashed = world.at;
        let mut noticed = Vec::new();
        for node in (0..nodes).filter(|node| *node != victim) {
            let knows = |world: &MembershipWorld| world.state(node, &name) >= Some(MemberState::Down);
            if !world.run_until(crashed + TIME_MAX, knows) {
                world.at = crashed + TIME_MAX;
            }
        }
        let deaths = world.log.iter().filter(|(at, _, event)| {
            *at >= crashed && event.name == "member-down" && event.text.starts_with(&format!("{name} "))
        });
        noticed.extend(deaths.map(|(at, _, _)| *at - crashed));
        noticed.sort();
        assert_eq!(noticed.len(), nodes - 1, "every node detects the death once (seed {seed})");
        out.first.push(noticed[0]);
        out.last.push(noticed[noticed.len() - 1]);
    }
    out.first.sort();
    out.last.sort();
    out
}

/// Counts false deaths and suspicions of live nodes.
pub fn false_deaths(nodes: usize, loss: f64, plan: &MeasurementPlan) -> (usize, usize) {
    let mut world = MembershipWorld::acquainted(nodes, &network(loss), Timing::default(), plan.seed);
    let (mut deaths, mut suspicions) = (0, 0);
    for _ in 0..plan.hours * 60 {
        world.run(Duration::from_secs(60));
        deaths += world.logged("member-down");
        suspicions += world.logged("member-suspect");
        world.log.clear();
    }
    (deaths, suspicions)
}

/// Messages and bytes per second that each idle node sends.
pub fn idle(nodes: usize, plan: &MeasurementPlan) -> (f64, f64) {
    let time = Duration::from_secs(1_800);
    let mut world = MembershipWorld::acquainted(nodes, &network(0.0), Timing::default(), plan.seed);
    world.run(Duration::from_secs(60));
    world.sent = (0, 0);
    world.run(time);
    let share = 1.0 / (nodes as f64 * time.as_secs_f64());
    (world.sent.0 as f64 * share, world.sent.1 as f64 * share)
}

/// Measures the spread of a change of one membership record.
pub fn spread(nodes: usize, loss: f64, plan: &MeasurementPlan) -> SpreadFigures {
    let mut out = SpreadFigures { everywhere: Vec::new(), redundant: 0.0 };
    let mut copies = 0;
    for seed in plan.seed..plan.seed + plan.runs {
        let mut rng = random::stream(seed, "figures/spread");
        let mut world = MembershipWorld::acquainted(nodes, &network(loss), Timing::default(), seed);
        world.run(SETTLE);
        let source = rng.random_range(0..nodes);
        world.with(source, |table, now, _| table.update_me(now, |_| {}));
        let me = world.table(source).expect("it runs").me().clone();
        let fact = (me.boot_count, me.incarnation);
        world.tracked = Some(TrackedFact { id: me.id.clone(), since: fact, copies: 0 });
        let begun = world.at;
        for node in (0..nodes).filter(|node| *node != source) {
            let knows = |world: &MembershipWorld| {
                let held = world.table(node).and_then(|table| table.member(&me.id));
                held.is_some_and(|held| (held.boot_count, held.incarnation) >= fact)
            };
            world.run_until(begun + TIME_MAX, knows);
        }
        out.everywhere.push(world.at - begun);
        // Includes the copies that are still sent after every node has the update.
        world.run(Duration::from_secs(10));
        copies += world.tracked.take().expect("set above").copies;
    }
    out.everywhere.sort();
    let needed = plan.runs as f64 * (nodes as f64 - 1.0);
    out.redundant = copies as f64 / needed - 1.0;
    out
}

/// The smallest value that is at least as large as this share of all values.
pub fn percentile(sorted: &[Duration], share: f64) -> Duration {
    let at = (sorted.len() as f64 * share).ceil() as usize;
    sorted[at.clamp(1, sorted.len()) - 1]
}

/// All figures as tables.
pub fn report(plan: &MeasurementPlan, mut progress: impl FnMut(&str)) -> String {
    let mut text = String::new();
    let mut line = |progress: &mut dyn FnMut(&str), row: String| {
        progress(&row);
        writeln!(text, "{row}").expect("a string takes any text");
    };
    let last = plan.seed + plan.runs - 1;
    let head = format!("Seeds {}..={last}; long runs seed {}.\n", plan.seed, plan.seed);
    line(&mut progress, head);
    line(
        &mut progress,
        "| detection of a crash by | nodes | loss | p50 | p99 | max |\n|---|---|---|---|---|---|".into(),
    );
    for (nodes, loss) in [(5, 0.0), (50, 0.0), (200, 0.0), (5, 0.25), (50, 0.25), (200, 0.25)] {
        let Detection { first, last } = detection(nodes, loss, plan);
        for (who, times) in [("the first node", first), ("the last node", last)] {
            let row =
                [0.5, 0.99, 1.0].map(|share| format!("{:.2} s", percentile(&times, share).as_secs_f64()));
            line(&mut progress, format!("| {who} | {nodes} | {:.0} % | {} |", loss * 100.0, row.join(" | ")));
        }
    }
    line(&mut progress, "\n| an update reaches all nodes | nodes | loss | p50 | p99 | max | redundant copies per node |\n|---|---|---|---|---|---|---|".into());
    for (nodes, loss) in [(10, 0.0), (50, 0.0), (200, 0.0), (200, 0.25)] {
        let SpreadFigures { everywhere, redundant } = spread(nodes, loss, plan);
        let row = [0.5, 0.99, 1.0].map(|share| format!("{} ms", percentile(&everywhere, share).as_millis()));
        line(
            &mut progress,
            format!("| | {nodes} | {:.0} % | {} | {redundant:.1} |", loss * 100.0, row.join(" | ")),
        );
    }
    line(&mut progress, "\n| sent per idle node and second | messages | bytes |\n|---|---|---|".into());
    for nodes in [10, 100] {
        let (messages, bytes) = idle(nodes, plan);
        line(&mut progress, format!("| {nodes} nodes | {messages:.1} | {bytes:.0} |"));
    }
    let head = format!(
        "\n| {} simulated hours, 50 nodes, loss | false deaths | suspicions |\n|---|---|---|",
        plan.hours
    );
    line(&mut progress, head);
    for loss in [0.0, 0.1, 0.25] {
        let (deaths, suspicions) = false_deaths(50, loss, plan);
        line(&mut progress, format!("| {:.0} % | {deaths} | {suspicions} |", loss * 100.0));
    }
    text
}
