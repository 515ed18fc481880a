//! The faults of a random run.
//!
//! Each step is valid at its place in the timeline: every restart follows a crash, and every partition lists all
//! nodes. Faults that last beyond the end are not undone here, because the run then heals everything.

use std::time::Duration;

use super::catalogue::{BROKEN_LINK_PERCENT, UPGRADE_PERCENT, percent};
use super::draws::{Draws, readable};
use super::kinds::{FaultKind, Kinds};
use super::surroundings::{TIMERS, millis, signed};
use super::{Faults, RUN_TIME};
use crate::scenario::{Boundary, Draw, Point, Scenario, Setting, Step, Timed};

/// Time of the first fault in most runs, so that the nodes can find each other.
const CALM: Duration = Duration::from_millis(1_500);
/// Maximum number of interruptions of a flapping link within one partition.
const FLAPS_MAX: u64 = 10;
/// Maximum number of restarts in one crash loop.
const LOOPS_MAX: u64 = 8;

/// Duration and number of the rapid jumps of a clock.
const STROBE: Duration = Duration::from_secs(10);
const STROBE_FLIPS: u32 = 200;

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Draws all faults of a run, in time order.
pub fn draw(seed: u64, kinds: &Kinds, faults: Faults, scenario: &Scenario) -> Vec<Timed> {
    let mut steps = Steps::default();
    if kinds.has(FaultKind::Partition) {
        partitions(seed, kinds, scenario, &mut steps);
    }
    weather(seed, kinds, scenario, &mut steps);
    clogs(seed, kinds, scenario, &mut steps);
    corrupt_records(seed, kinds, scenario, &mut steps);
    let rolling = rolling(seed, kinds, scenario, &mut steps);
    upgrades(seed, kinds, scenario, &mut steps);
    for node in &scenario.nodes {
        power(seed, kinds, faults, scenario, node, &rolling, &mut steps);
    }
    for node in scenario.all_nodes() {
        clock(seed, kinds, node, &mut steps);
        slow(seed, kinds, node, &mut steps);
        configure(seed, kinds, node, &mut steps);
    }
    if faults.membership {
        for node in &scenario.later {
            visit(seed, scenario, node, &mut steps);
        }
    }
    // The sort is stable, so steps of one entity keep their order at the same time.
    steps.0.sort_by_key(|timed| timed.at);
    break_link(seed, kinds, scenario, steps.0)
}

/// Breaks the link between two nodes until the end of the faults, whatever else is healed. Both still reach the others.
fn break_link(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: Vec<Timed>) -> Vec<Timed> {
    let mut rng = Draws::of(seed, "broken link");
    if !kinds.has(FaultKind::Partition) || scenario.nodes.len() < 3 || !rng.chance(BROKEN_LINK_PERCENT) {
        return steps;
    }
    let (ends, since) = (rng.shuffled(&scenario.nodes), rng.between(Duration::ZERO, RUN_TIME / 3));
    let (one, other) = (&ends[..1], &ends[1..2]);
    let cuts = [cuts_between(one, other), cuts_between(other, one)].concat();
    let cuts_at = |at| cuts.iter().map(move |cut| Timed { at, step: cut.clone() });
    let (before, after) = steps.split_at(steps.partition_point(|timed| timed.at < since));
    let mut all: Vec<Timed> = before.iter().cloned().chain(cuts_at(since)).collect();
    for timed in after {
        all.push(timed.clone());
        if matches!(timed.step, Step::Heal | Step::Partition(_)) {
            all.extend(cuts_at(timed.at));
        }
    }
    all
}

/// Collects steps; drops those after the end of the run.
#[derive(Default)]
struct Steps(Vec<Timed>);

impl Steps {
    fn at(&mut self, at: Duration, step: Step) {
        if at < RUN_TIME {
            self.0.push(Timed { at, step });
        }
    }
}

fn first(rng: &mut Draws, gap: Duration) -> Duration {
    // In one of ten draws, faults can begin before the cluster has formed.
    let calm = if rng.chance(10) { ms(50) } else { CALM };
    calm + rng.exponential(gap)
}

fn partitions(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    let mut rng = Draws::of(seed, "partitions");
    let gap = rng.log_between(ms(2_000), ms(15_000));
    let flapping = kinds.has(FaultKind::Flapping) && rng.chance(percent(FaultKind::Flapping));
    let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
    let mut at = first(&mut rng, gap);
    for episode in 0.. {
        if at >= RUN_TIME {
            break;
        }
        let mut rng = Draws::of(seed, &format!("partition/{episode}"));
        let length = rng.around(&TIMERS);
        let flap_at = |part: u32, of: u32| at + readable(length * part / of);
        let cuts = cuts(&mut rng, kinds, &nodes);
        let flaps = if flapping && rng.chance(50) { rng.number(2, FLAPS_MAX) as u32 } else { 1 };
        for flap in 0..flaps {
            let begin = flap_at(2 * flap, 2 * flaps);
            cuts.iter().for_each(|cut| steps.at(begin, cut.clone()));
            if flap + 1 < flaps {
                steps.at(flap_at(2 * flap + 1, 2 * flaps), Step::Heal);
            }
        }
        steps.at(at + length, Step::Heal);
        at += length + ms(1) + rng.exponential(gap);
    }
}

/// The steps that make one partition.
fn cuts(rng: &mut Draws, kinds: &Kinds, nodes: &[String]) -> Vec<Step> {
    let nodes = rng.shuffled(nodes);
    let one_way = kinds.has(FaultKind::OneWay) && rng.chance(percent(FaultKind::OneWay));
    let both_ways =
        |from: &[String], to: &[String]| [cuts_between(from, to), cuts_between(to, from)].concat();
    let many = nodes.len() as u64;
    match rng.number(0, 99) {
        _ if many == 2 && !one_way => {
            vec![Step::Partition(vec![vec![nodes[0].clone()], vec![nodes[1].clone()]])]
        }
        // One directed link.
        0..10 => cuts_between(&nodes[..1], &nodes[1..2]),
        // A bridge: two halves that are connected by one node.
        10..25 if many >= 3 && !one_way => {
            let half = rng.number(2, many - 1) as usize;
            both_ways(&nodes[1..half], &nodes[half..])
        }
        // A ring: every node reaches two neighbours.
        25..35 if many >= 4 && !one_way => {
            let apart = |i: usize, j: usize| j - i > 1 && j - i < nodes.len() - 1;
            let pairs = (0..nodes.len()).flat_map(|i| (i + 1..nodes.len()).map(move |j| (i, j)));
            let pairs = pairs.filter(|(i, j)| apart(*i, *j));
            pairs.flat_map(|(i, j)| both_ways(&nodes[i..=i], &nodes[j..=j])).collect()
        }
        // Every node alone.
        35..40 if !one_way => vec![Step::Partition(nodes.iter().map(|node| vec![node.clone()]).collect())],
        kind => {
            let side = if kind < 70 { 1 } else { rng.number(1, many - 1) as usize };
            let (left, right) = nodes.split_at(side);
            match (one_way, side) {
                (true, _) if rng.chance(50) => cuts_between(left, right),
                (true, _) => cuts_between(right, left),
                (false, 1) if kinds.has(FaultKind::Points) && rng.chance(percent(FaultKind::Points)) => {
                    vec![Step::IsolateOn(left[0].clone(), point(rng))]
                }
                (false, 1) if rng.chance(50) => vec![Step::Isolate(left[0].clone())],
                (false, _) => vec![Step::Partition(vec![left.to_vec(), right.to_vec()])],
            }
        }
    }
}

fn cuts_between(from: &[String], to: &[String]) -> Vec<Step> {
    let cut = |(from, to): (&String, &String)| Step::Cut { from: from.clone(), to: to.clone() };
    from.iter().flat_map(|from| to.iter().map(move |to| (from, to))).map(cut).collect()
}

/// Periods in which all links lose, duplicate or delay more messages.
fn weather(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    let mut rng = Draws::of(seed, "weather");
    let bad: Vec<FaultKind> = [FaultKind::Loss, FaultKind::Duplicate, FaultKind::Delay]
        .into_iter()
        .filter(|kind| kinds.has(*kind))
        .collect();
    if bad.is_empty() || !rng.chance(50) {
        return;
    }
    let gap = rng.log_between(ms(4_000), ms(20_000));
    let mut at = first(&mut rng, gap);
    while at < RUN_TIME {
        let end = at + rng.around(&TIMERS);
        let (worse, before) = match rng.pick(&bad) {
            FaultKind::Loss => (Step::SetLoss(rng.share(100, 900)), Step::SetLoss(scenario.network.loss)),
            FaultKind::Duplicate => {
                (Step::SetDuplicate(rng.share(100, 900)), Step::SetDuplicate(scenario.network.duplicate))
            }
            _ => {
                let low = rng.log_between(ms(5), ms(500));
                let slow = Draw::Each(low..=low + rng.log_between(ms(5), ms(2_000)));
                (Step::SetDelay(slow), Step::SetDelay(scenario.network.delay.clone()))
            }
        };
        steps.at(at, worse);
        steps.at(end, before);
        at = end + ms(1) + rng.exponential(gap);
    }
}

/// Start and end of a rolling restart. The nodes that take part have no other crashes or pauses in this period.
type RollingWindow = Option<(Duration, Duration)>;

fn rolling(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) -> RollingWindow {
    let mut rng = Draws::of(seed, "rolling");
    if !kinds.has(FaultKind::Rolling) || !rng.chance(percent(FaultKind::Rolling)) {
        return None;
    }
    let begin = rng.between(CALM, RUN_TIME * 3 / 4);
    let mut at = begin;
    for node in rng.shuffled(&scenario.nodes) {
        let back = at + rng.around(&TIMERS[1..]);
        steps.at(at, Step::Crash { node: node.clone(), boundary: boundary(&mut rng, kinds) });
        steps.at(back, Step::Restart(node));
        at = back + rng.log_between(ms(10), ms(2_000));
    }
    Some((begin, at))
}

/// All nodes begin as a release of the first cluster level. Each is upgraded, and some are rolled back in between.
fn upgrades(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    if !kinds.has(FaultKind::Rolling) || !Draws::of(seed, "upgrades").chance(UPGRADE_PERCENT) {
        return;
    }
    for node in scenario.all_nodes() {
        let mut rng = Draws::of(seed, &format!("upgrade/{node}"));
        steps.at(Duration::ZERO, Step::Downgrade(node.clone()));
        let mut at = rng.between(CALM, RUN_TIME / 2);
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
    let mut at = first(&mut rng, gap);
    while at < RUN_TIME {
        let kind = rng.weighted(&kinds_of);
        let mut mine = Steps::default();
        let end = match kind {
            FaultKind::Pause => pause(&mut rng, node, at, &mut mine),
            FaultKind::CrashLoop => crash_loop(&mut rng, kinds, node, at, &mut mine),
            _ => crash(&mut rng, kinds, faults, scenario, node, at, &mut mine),
        };
        at = match rolling {
            Some((from, to)) if at <= *to && end >= *from => *to,
            _ => {
                steps.0.append(&mut mine.0);
                end
            }
        };
        at += ms(1) + rng.exponential(gap);
    }
}

fn pause(rng: &mut Draws, node: &str, at: Duration, steps: &mut Steps) -> Duration {
    let end = at
        + if rng.chance(80) {
            rng.log_between(ms(200), ms(3_000))
        } else {
            rng.log_between(ms(1_000), ms(20_000))
        };
    steps.at(at, Step::Pause(node.to_owned()));
    steps.at(end, Step::Resume(node.to_owned()));
    end
}

fn crash_loop(rng: &mut Draws, kinds: &Kinds, node: &str, at: Duration, steps: &mut Steps) -> Duration {
    let mut at = at;
    for _ in 0..rng.number(3, LOOPS_MAX) {
        steps.at(at, Step::Crash { node: node.to_owned(), boundary: boundary(rng, kinds) });
        let back = at + rng.log_between(ms(10), ms(1_000));
        steps.at(back, Step::Restart(node.to_owned()));
        at = back + rng.log_between(ms(10), ms(1_000));
    }
    at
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
        steps.at(end + rng.log_between(ms(100), ms(5_000)), Step::Backup(node.to_owned()));
    }
    end
}

/// Faults of one wall clock.
fn clock(seed: u64, kinds: &Kinds, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("clock-faults/{node}"));
    let name = || node.to_owned();
    if kinds.has(FaultKind::Jump) && rng.chance(percent(FaultKind::Jump)) {
        let mut at = first(&mut rng, ms(15_000));
        while at < RUN_TIME {
            let size = millis(rng.log_between(ms(10), ms(40_000)));
            let offset = signed(&mut rng, size);
            steps
                .at(at, if rng.chance(75) { Step::Jump(name(), offset) } else { Step::Skew(name(), offset) });
            at += rng.exponential(ms(15_000));
        }
    }
    if kinds.has(FaultKind::Freeze) && rng.chance(percent(FaultKind::Freeze)) {
        let mut at = first(&mut rng, ms(15_000));
        while at < RUN_TIME {
            let end = at + rng.log_between(ms(200), ms(8_000));
            steps.at(at, Step::Freeze(name()));
            steps.at(end, Step::Thaw(name()));
            at = end + rng.exponential(ms(15_000));
        }
    }
    if kinds.has(FaultKind::Strobe) && rng.chance(percent(FaultKind::Strobe)) {
        let begin = rng.between(CALM, RUN_TIME - STROBE);
        let size = millis(rng.log_between(ms(10), ms(5_000))) as i64;
        for flip in 0..STROBE_FLIPS {
            let by = if flip % 2 == 0 { size } else { -size };
            steps.at(begin + readable(STROBE * flip / STROBE_FLIPS), Step::Jump(name(), by));
        }
    }
    if kinds.has(FaultKind::FarFuture) && rng.chance(percent(FaultKind::FarFuture)) {
        const YEAR: i64 = 365 * 24 * 3_600_000;
        let ahead = YEAR * rng.number(10, 80) as i64;
        let at = rng.between(CALM, RUN_TIME - ms(10_000));
        steps.at(at, Step::Jump(name(), ahead));
        steps.at(at + rng.between(ms(100), ms(5_000)), Step::Jump(name(), -ahead));
    }
}

/// Periods in which the links of some nodes are clogged.
fn clogs(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    let mut rng = Draws::of(seed, "clogs");
    if !kinds.has(FaultKind::Clog) || !rng.chance(percent(FaultKind::Clog)) {
        return;
    }
    let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
    let gap = rng.log_between(ms(4_000), ms(20_000));
    let mut at = first(&mut rng, gap);
    while at < RUN_TIME {
        let many = if rng.chance(70) { 1 } else { nodes.len() / 2 };
        let held = rng.shuffled(&nodes)[..many].to_vec();
        let end = at + rng.around(&TIMERS);
        held.iter().for_each(|node| steps.at(at, Step::Clog(node.clone())));
        // The clogged nodes are released in a random order.
        rng.shuffled(&held).into_iter().for_each(|node| steps.at(end, Step::Unclog(node)));
        at = end + ms(1) + rng.exponential(gap);
    }
}

fn corrupt_records(seed: u64, kinds: &Kinds, scenario: &Scenario, steps: &mut Steps) {
    let mut rng = Draws::of(seed, "rot");
    if !kinds.has(FaultKind::CorruptRecord) || !rng.chance(percent(FaultKind::CorruptRecord)) {
        return;
    }
    let gap = rng.log_between(ms(5_000), ms(30_000));
    let mut at = first(&mut rng, gap);
    while at < RUN_TIME {
        steps.at(at, Step::Corrupt(rng.pick(&scenario.nodes).clone(), None));
        at += ms(1) + rng.exponential(gap);
    }
}

/// Periods in which one machine is slow.
fn slow(seed: u64, kinds: &Kinds, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("slow/{node}"));
    if !kinds.has(FaultKind::Slow) || !rng.chance(percent(FaultKind::Slow)) {
        return;
    }
    let mut at = first(&mut rng, ms(15_000));
    while at < RUN_TIME {
        let end = at + rng.around(&TIMERS);
        steps.at(at, Step::Slow(node.to_owned(), rng.number(10, 100) as u32));
        steps.at(end, Step::Slow(node.to_owned(), 1));
        at = end + ms(1) + rng.exponential(ms(15_000));
    }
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
    let at = rng.between(CALM, RUN_TIME - ms(10_000));
    steps.at(at, Step::Configure(node.to_owned(), setting));
}

/// A node that joins late, and may leave or be removed.
fn visit(seed: u64, scenario: &Scenario, node: &str, steps: &mut Steps) {
    let mut rng = Draws::of(seed, &format!("visit/{node}"));
    let joins = rng.between(CALM, RUN_TIME / 2);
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
