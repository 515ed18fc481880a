//! The faults of a random run: chooses among the patterns for any cluster, and adds those that only the store has.

use std::time::Duration;

use reknit_actor_sim::parts::faults::{ClockStep, DrawnStep, LinkStep, MachineStep};
use reknit_actor_sim::parts::patterns::{Chance, Partitions, Timeline, Weather, cuts_between};

use super::catalogue::{BROKEN_LINK_PERCENT, UPGRADE_PERCENT, percent};
use super::draws::{Draws, readable};
use super::kinds::{FaultKind, Kinds};
use super::surroundings::TIMERS;
use super::{Faults, RUN_TIME};
use crate::scenario::{Boundary, Point, ProcessStep, Scenario, Setting, Step, Timed};

type Steps = Timeline<'static, Step>;

/// Start and end of a rolling restart. The nodes that take part have no other crashes or pauses in this period.
type RollingWindow = Option<(Duration, Duration)>;

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Draws all faults of a run, in time order.
pub fn draw(seed: u64, kinds: &Kinds, faults: Faults, scenario: &Scenario) -> Vec<Timed> {
    let mut steps = Steps { seed, run_time: RUN_TIME, timers: &TIMERS, steps: Vec::new() };
    links(seed, kinds, scenario, &mut steps);
    if let Some(mut rng) = chosen(seed, kinds, FaultKind::CorruptRecord, "rot") {
        corrupt_records(&mut rng, scenario, &mut steps);
    }
    let rolling = chosen(seed, kinds, FaultKind::Rolling, "rolling")
        .map(|mut rng| steps.rolling_restart(&mut rng, &scenario.nodes, &crash_step(kinds)));
    upgrades(seed, kinds, scenario, &mut steps);
    for node in &scenario.nodes {
        power(seed, kinds, faults, scenario, node, &rolling, &mut steps);
    }
    for node in scenario.all_nodes() {
        clock(seed, kinds, node, &mut steps);
        if let Some(mut rng) = chosen(seed, kinds, FaultKind::Slow, &format!("slow/{node}")) {
            steps.slow(&mut rng, node);
        }
        configure(seed, kinds, node, &mut steps);
    }
    if faults.membership {
        for node in &scenario.later {
            visit(seed, scenario, node, &mut steps);
        }
    }
    // The sort is stable, so steps of one entity keep their order at the same time.
    steps.steps.sort_by_key(|(at, _)| *at);
    let mut rng = Draws::of(seed, "broken link");
    if kinds.has(FaultKind::Partition) && scenario.nodes.len() >= 3 && rng.chance(BROKEN_LINK_PERCENT) {
        steps.break_link(&mut rng, &scenario.nodes, |step| matches!(step, Step::Heal | Step::Partition(_)));
    }
    steps.steps.into_iter().map(|(at, step)| Timed { at, step }).collect()
}

impl From<DrawnStep> for Step {
    fn from(step: DrawnStep) -> Step {
        match step {
            DrawnStep::Links(step) => match step {
                LinkStep::Partition(sides) => Step::Partition(sides),
                LinkStep::Isolate(node) => Step::Isolate(node),
                LinkStep::Cut(from, to) => Step::Cut { from, to },
                LinkStep::Heal => Step::Heal,
                LinkStep::Loss(share) => Step::SetLoss(share),
                LinkStep::Duplicate(share) => Step::SetDuplicate(share),
                LinkStep::Delay(delay) => Step::SetDelay(delay),
            },
            DrawnStep::Machine(node, step) => match step {
                MachineStep::Restart => Step::Restart(node),
                MachineStep::Pause => Step::Pause(node),
                MachineStep::Resume => Step::Resume(node),
                MachineStep::Clog => Step::Clog(node),
                MachineStep::Unclog => Step::Unclog(node),
                MachineStep::Slow(factor) => Step::Slow(node, factor),
                MachineStep::Clock(ClockStep::Skew(millis)) => Step::Skew(node, millis),
                MachineStep::Clock(ClockStep::Jump(millis)) => Step::Jump(node, millis),
                MachineStep::Clock(ClockStep::Freeze) => Step::Freeze(node),
                MachineStep::Clock(ClockStep::Thaw) => Step::Thaw(node),
            },
        }
    }
}

fn chance(kinds: &Kinds, kind: FaultKind) -> Chance {
    Chance(kinds.has(kind).then(|| percent(kind)))
}

/// The random stream of this name, if its first draw chooses the fault.
fn chosen(seed: u64, kinds: &Kinds, kind: FaultKind, stream: &str) -> Option<Draws> {
    let mut rng = Draws::of(seed, stream);
    chance(kinds, kind).happens(&mut rng).then_some(rng)
}

fn links(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
    if kinds.has(FaultKind::Partition) {
        let partitions = Partitions {
            flapping: chance(kinds, FaultKind::Flapping),
            one_way: chance(kinds, FaultKind::OneWay),
            own_isolation: chance(kinds, FaultKind::Points),
            isolate: &|rng, node| Step::IsolateOn(node.to_owned(), point(rng)),
        };
        steps.partitions(&nodes, &partitions);
    }
    let all = [
        (FaultKind::Loss, Weather::Loss),
        (FaultKind::Duplicate, Weather::Duplicate),
        (FaultKind::Delay, Weather::Delay),
    ];
    let bad: Vec<Weather> =
        all.into_iter().filter_map(|(kind, weather)| kinds.has(kind).then_some(weather)).collect();
    let mut rng = Draws::of(seed, "weather");
    if !bad.is_empty() && rng.chance(50) {
        steps.weather(&mut rng, &bad, &scenario.network);
    }
    if let Some(mut rng) = chosen(seed, kinds, FaultKind::Clog, "clogs") {
        steps.clogs(&mut rng, &nodes);
    }
}

/// All nodes begin as the last release. Each is upgraded, and some are rolled back in between.
fn upgrades(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    if !kinds.has(FaultKind::Rolling) || !Draws::of(seed, "upgrades").chance(UPGRADE_PERCENT) {
        return;
    }
    for node in scenario.all_nodes() {
        let mut rng = Draws::of(seed, &format!("upgrade/{node}"));
        steps.at(Duration::ZERO, Step::Downgrade(node.clone()));
        let mut at = rng.between(steps.calm(), RUN_TIME / 2);
        steps.at(at, Step::Upgrade(node.clone()));
        if rng.chance(33) {
            at += rng.log_between(ms(10), ms(15_000));
            steps.at(at, Step::Downgrade(node.clone()));
            steps.at(at + rng.log_between(ms(10), ms(15_000)), Step::Upgrade(node.clone()));
        }
    }
}

fn boundary(rng: &mut Draws, kinds: &Kinds) -> Boundary {
    if kinds.has(FaultKind::Points) && rng.chance(percent(FaultKind::Points)) {
        return Boundary::On(point(rng));
    }
    if kinds.has(FaultKind::BadDisk) && rng.chance(15) {
        // A failed sync is twice as likely as a full disk.
        return *rng.pick(&[Boundary::IoError, Boundary::IoError, Boundary::DiskFull]);
    }
    let within = if kinds.has(FaultKind::Boundary) { 2 } else { 0 };
    rng.weighted(&[
        (4, Boundary::BetweenTurns),
        (within, Boundary::BeforePersist),
        (within, Boundary::AfterPersist),
        (within, Boundary::MidSend),
    ])
}

fn point(rng: &mut Draws) -> Point {
    let points: Vec<Point> = Point::all().filter(|point| !point.needs_placement()).collect();
    *rng.pick(&points)
}

/// Power losses and pauses of one node.
fn power(
    seed: u64,
    kinds: &Kinds,
    faults: Faults,
    scenario: &Scenario,
    node: &str,
    rolling: &RollingWindow,
    steps: &mut Steps,
) {
    let mut rng = Draws::of(seed, &format!("power/{node}"));
    let weight = |kind, weight| if kinds.has(kind) { weight } else { 0 };
    let kinds_of = [
        (weight(FaultKind::Crash, 6), FaultKind::Crash),
        (weight(FaultKind::CrashLoop, 1), FaultKind::CrashLoop),
        (weight(FaultKind::Pause, 3), FaultKind::Pause),
    ];
    if kinds_of.iter().all(|(weight, _)| *weight == 0) {
        return;
    }
    let gap = *Draws::of(seed, "power").pick(&[ms(8_000), ms(16_000), ms(32_000)]);
    steps.repeat(&mut rng, gap, |steps, rng, at| {
        let before = steps.steps.len();
        let end = match rng.weighted(&kinds_of) {
            FaultKind::Pause => steps.pause(rng, node, at),
            FaultKind::CrashLoop => steps.crash_loop(rng, node, at, &crash_step(kinds)),
            _ => crash(rng, kinds, faults, scenario, node, at, steps),
        };
        match rolling {
            Some((from, to)) if at <= *to && end >= *from => {
                steps.steps.truncate(before);
                *to + ms(1)
            }
            _ => end + ms(1),
        }
    });
}

fn crash_step(kinds: &Kinds) -> impl Fn(&mut Draws, &str) -> Step {
    |rng, node| Step::Crash { node: node.to_owned(), boundary: boundary(rng, kinds) }
}

fn crash(
    rng: &mut Draws,
    kinds: &Kinds,
    faults: Faults,
    scenario: &Scenario,
    node: &str,
    at: Duration,
    steps: &mut Steps,
) -> Duration {
    let end = at + rng.around(&TIMERS);
    steps.at(at, Step::Crash { node: node.to_owned(), boundary: boundary(rng, kinds) });
    if faults.disk_loss && rng.chance(30) {
        let others: Vec<&String> = scenario.nodes.iter().filter(|other| *other != node).collect();
        let step = match rng.number(0, 9) {
            0..5 => Step::Wipe(node.to_owned()),
            5..8 => Step::Restore(node.to_owned()),
            _ => Step::Clone { from: (*rng.pick(&others)).clone(), to: node.to_owned() },
        };
        steps.at(at + readable((end - at) / 2), step);
    }
    steps.at(end, Step::Restart(node.to_owned()));
    if faults.disk_loss && rng.chance(30) {
        steps.at(
            end + rng.log_between(ms(100), ms(5_000)),
            Step::Process(node.to_owned(), ProcessStep::Snapshot),
        );
    }
    end
}

/// Faults of one wall clock.
fn clock(seed: u64, kinds: &Kinds, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("clock-faults/{node}"));
    let patterns = [Steps::jumps, Steps::freezes, Steps::strobe, Steps::far_future];
    let all = [FaultKind::Jump, FaultKind::Freeze, FaultKind::Strobe, FaultKind::FarFuture];
    for (kind, pattern) in all.into_iter().zip(patterns) {
        if chance(kinds, kind).happens(&mut rng) {
            pattern(steps, &mut rng, node);
        }
    }
}

fn corrupt_records(rng: &mut Draws, scenario: &Scenario, steps: &mut Steps) {
    let gap = rng.log_between(ms(5_000), ms(30_000));
    steps.repeat(rng, gap, |steps, rng, at| {
        steps.at(at, Step::Corrupt(rng.pick(&scenario.nodes).clone(), None));
        at + ms(1)
    });
}

/// Changes one timer of a node, which takes effect at its next restart.
fn configure(seed: u64, kinds: &Kinds, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("configure/{node}"));
    if !kinds.has(FaultKind::Configure) || !rng.chance(percent(FaultKind::Configure)) {
        return;
    }
    let name = *rng.pick(&Setting::NAMES);
    let usual = match name {
        "probe_interval" => ms(200),
        "suspect_timeout" | "gossip_interval_min" | "catchup_interval" => ms(1_000),
        _ => ms(2_000),
    };
    let setting = Setting { name, value: rng.log_between(usual / 5, usual * 3) };
    let at = rng.between(steps.calm(), RUN_TIME - ms(10_000));
    steps.at(at, Step::Configure(node.to_owned(), setting));
}

/// A node that joins late, and may leave or be removed.
fn visit(seed: u64, scenario: &Scenario, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("visit/{node}"));
    let joins = rng.between(steps.calm(), RUN_TIME / 2);
    steps.at(joins, Step::Join(node.to_owned()));
    let goes = joins + rng.log_between(ms(200), ms(30_000));
    match rng.number(0, 4) {
        0 => {
            steps.at(goes, Step::Leave(node.to_owned()));
            steps.at(goes + rng.log_between(ms(200), ms(20_000)), Step::Join(node.to_owned()));
        }
        1 => steps.at(goes, Step::Leave(node.to_owned())),
        2 => {
            steps.at(goes, Step::Crash { node: node.to_owned(), boundary: Boundary::BetweenTurns });
            steps.at(goes + rng.log_between(ms(200), ms(10_000)), Step::Remove(node.to_owned()));
        }
        // The node accepts writes that reach no other node. It then crashes, is removed from the cluster, and
        // restarts later.
        3 => {
            let others: Vec<String> = scenario.all_nodes().filter(|other| *other != node).cloned().collect();
            let me = [node.to_owned()];
            cuts_between(&me, &others).into_iter().for_each(|cut| steps.at(goes, cut));
            let dies = goes + rng.log_between(ms(500), ms(4_000));
            steps.at(dies, Step::Crash { node: node.to_owned(), boundary: Boundary::BetweenTurns });
            let forgotten = dies + rng.log_between(ms(200), ms(2_000));
            steps.at(forgotten, Step::Remove(node.to_owned()));
            let back = forgotten + rng.log_between(ms(2_000), ms(20_000));
            steps.at(back, Step::Restart(node.to_owned()));
        }
        _ => {}
    }
}
