//! Draws the scenario of a random run. Each run has its own subset of the faults (A. Groce et al.: Swarm Testing, 2012).

use std::time::Duration;

use reknit_actor::NodeId;

use crate::action::marked;
use crate::density::{Density, Gusts};
use crate::parts::draws::Draws;
use crate::parts::faults::DrawnStep;
use crate::parts::figures::{show_duration, show_offset, show_ordinal};
use crate::parts::links::NetworkModel;
use crate::parts::patterns::{Chance, Partitions, Timeline};
use crate::parts::storm::StormStep;
use crate::parts::verbs::MOMENTS;
use crate::scenario::{STEPS_MAX, Scenario, Step};
use crate::system::{Fault, System};

const MILLI: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
/// The greatest drift of [`Fault::Clock`].
const DRAWN_DRIFT_MAX: f64 = 0.05;

/// The scenario of a seed. It fails if [`System::draw`] returns an invalid operation.
pub(crate) fn random_run<S: System>(system: &mut S, seed: u64, density: Density) -> Result<Scenario, String> {
    let mut draws = Draws::of(seed, "cluster");
    let count = draws.number(*S::NODES.start() as u64, *S::NODES.end() as u64) as usize;
    let letters = ('a'..='z').map(String::from).filter(|letter| !S::NAMES.contains(&letter.as_str()));
    let nodes: Vec<String> =
        S::NAMES.iter().map(|name| name.to_string()).chain(letters).take(count + S::LATER).collect();
    // A value without fields keeps no notes.
    let (later, drawn) = (nodes[count..].to_vec(), (size_of::<S>() > 0).then_some(seed));
    let mut scenario = Scenario {
        about: format!("The random run of seed {seed}."),
        seed,
        nodes,
        later,
        drawn,
        density,
        ..Scenario::default()
    };
    let faults: Vec<Fault> =
        S::FAULTS.iter().copied().filter(|_| draws.chance(density.fault_percent())).collect();
    if faults.contains(&Fault::Clock) {
        scenario.drift = draws.share(0, 50);
    }
    let changes = member_changes(&scenario, faults.contains(&Fault::Leave), S::RUN_TIME);
    let gusts = density.gusts(seed, S::RUN_TIME);
    add_requests(system, &mut scenario, &changes, &gusts)?;
    let requests = scenario.timeline.len();
    scenario
        .timeline
        .extend(changes.iter().map(|(at, verb, node)| Step { at: *at, line: format!("{verb} {node}") }));
    for fault in faults {
        match fault {
            Fault::ComplexPartition | Fault::RollingRestart | Fault::CrashLoop => {
                add_pattern(&mut scenario, fault, S::RUN_TIME)
            }
            Fault::Leave => {}
            Fault::Crash | Fault::DiskError => {
                let first = scenario.timeline.len();
                add_faults(&mut scenario, fault, S::RUN_TIME);
                spread_over_syncs(&mut scenario, first, fault);
            }
            _ => add_faults(&mut scenario, fault, S::RUN_TIME),
        }
    }
    if density == Density::Aimed {
        add_extremes(&mut scenario, S::FAULTS);
    }
    if scenario.timeline.len() > STEPS_MAX {
        return Err(format!(
            "a random run has more than {STEPS_MAX} steps; lower RUN_TIME or REQUESTS_PER_SECOND"
        ));
    }
    add_storm(&mut scenario, S::FAULTS, &gusts);
    scenario.timeline[requests..].iter_mut().for_each(|step| step.line = marked(&step.line, S::VERBS));
    scenario.timeline.sort_by_key(|step| step.at);
    Ok(scenario)
}

/// The time, `join` or `leave`, and the node.
type MemberChange = (Duration, &'static str, String);

fn member_changes(scenario: &Scenario, has_leaves: bool, run_time: Duration) -> Vec<MemberChange> {
    let (mut draws, mut changes) = (Draws::of(scenario.seed, "members"), Vec::new());
    for node in &scenario.later {
        let (mut at, count) = (Duration::ZERO, if has_leaves { draws.number(2, 3) } else { 1 });
        for verb in ["join", "leave", "join"].into_iter().take(count as usize) {
            at = draws.between(at, run_time);
            changes.push((at, verb, node.clone()));
        }
    }
    changes
}

fn members_at(at: Duration, scenario: &Scenario, changes: &[MemberChange]) -> Vec<NodeId> {
    let is_member = |node: &&String| {
        let last = changes.iter().rfind(|(since, _, changed)| *since < at && changed == *node);
        last.map_or(!scenario.later.contains(node), |(_, verb, _)| *verb == "join")
    };
    scenario.nodes.iter().filter(is_member).flat_map(|node| NodeId::new(node)).collect()
}

fn add_requests<S: System>(
    system: &mut S,
    scenario: &mut Scenario,
    changes: &[MemberChange],
    gusts: &Gusts,
) -> Result<(), String> {
    let Some(usual) = SECOND.checked_div(S::REQUESTS_PER_SECOND) else { return Ok(()) };
    let mut draws = Draws::of(scenario.seed, "requests");
    let gap = scenario.density.request_gap(&mut draws, usual, S::RUN_TIME);
    let mut even = draws.exponential(gap);
    for _ in 0..=STEPS_MAX {
        if even >= S::RUN_TIME {
            break;
        }
        let at = gusts.gather(even);
        if let Some((node, operation)) = system.draw_request(&members_at(at, scenario, changes), &mut draws) {
            let (verb, operands) = operation.split_once(' ').unwrap_or((&operation, ""));
            let line = format!("{verb} {node} {operands}").trim().to_owned();
            scenario
                .check::<S>(&line)
                .map_err(|error| format!("System::draw returned '{operation}': {error}"))?;
            scenario.timeline.push(Step { at, line });
        }
        even += draws.exponential(gap);
    }
    Ok(())
}

/// Draws the worst clocks, which hardly occur among uniform drifts. Fast links let more happen while the clocks disagree.
fn add_extremes(scenario: &mut Scenario, faults: &[Fault]) {
    let mut draws = Draws::of(scenario.seed, "extremes");
    if faults.contains(&Fault::Clock) && draws.chance(70) {
        let slow_percent = *draws.pick(&[30, 50]);
        let extreme = |node: &String| {
            (node.clone(), if draws.chance(slow_percent) { -DRAWN_DRIFT_MAX } else { DRAWN_DRIFT_MAX })
        };
        (scenario.drift, scenario.own_drifts) = (0.0, scenario.nodes.iter().map(extreme).collect());
    }
    if faults.contains(&Fault::Delay) && draws.chance(40) {
        scenario.timeline.push(Step { at: Duration::ZERO, line: "set delay 1ms..1.2ms".to_owned() });
    }
}

/// Adds the faults of the gusts, unless the run would get too many steps.
fn add_storm(scenario: &mut Scenario, faults: &[Fault], gusts: &Gusts) {
    let mut draws = Draws::of(scenario.seed, "storm");
    let Some(storm) = scenario.density.storm(&mut draws, faults) else { return };
    let mut steps = Vec::new();
    for (at, step) in storm.draw(&mut draws, &scenario.nodes, &gusts.periods(), &NetworkModel::default()) {
        match step {
            StormStep::Links(step) => steps.push(Step { at, line: DrawnStep::Links(step).to_string() }),
            StormStep::Hold(fault) => steps.push(Step { at, line: fault.to_string() }),
            StormStep::Restart { node, moment, until } => {
                let word =
                    MOMENTS.iter().find(|(_, known)| Some(*known) == moment).map_or("", |(word, _)| word);
                steps.push(Step { at, line: format!("crash {node} {word}").trim_end().to_owned() });
                steps.push(Step { at: until, line: format!("restart {node}") });
            }
        }
    }
    if scenario.timeline.len() + steps.len() <= STEPS_MAX {
        scenario.timeline.extend(steps);
    }
}

/// Adds faults of one kind, each with the step that ends it. Faults of nodes may overlap.
fn add_faults(scenario: &mut Scenario, fault: Fault, run_time: Duration) {
    let mut draws = Draws::of(scenario.seed, &format!("faults/{fault:?}"));
    let gap = draws.log_between(run_time / 30, run_time / 2).max(MILLI);
    let may_overlap = !matches!(fault, Fault::Partition | Fault::Loss | Fault::Duplicate | Fault::Delay);
    let mut at = draws.exponential(gap);
    while at < run_time && scenario.timeline.len() <= STEPS_MAX {
        let shortest = if may_overlap { run_time / 1000 } else { run_time / 30 };
        let until = run_time.min(at + draws.log_between(shortest, run_time * 2 / 3));
        let [begin, end] = episode(fault, &draws.shuffled(&scenario.nodes), &mut draws);
        scenario.timeline.extend([Step { at, line: begin }, Step { at: until, line: end }]);
        at = if may_overlap { at } else { until } + draws.exponential(gap);
    }
}

/// Moves some of the faults from position `first` on to later syncs. Lets others happen again during the recovery, or during
/// the very first start. Each of these faults is a pair of steps that ends with a restart.
fn spread_over_syncs(scenario: &mut Scenario, first: usize, fault: Fault) {
    let mut draws = Draws::of(scenario.seed, &format!("syncs/{fault:?}"));
    let position = |draws: &mut Draws, least: u64| {
        let most = least << draws.weighted(&[(4, 0), (4, 1), (3, 2), (2, 3), (1, 4), (1, 6)]);
        show_ordinal(draws.number(least, most) as u32)
    };
    let at_start = |draws: &mut Draws, restart: &Step| {
        let moment = if fault == Fault::Crash { draws.pick(&MOMENTS[..2]).0 } else { "io-error" };
        let crash = restart.line.replacen("restart", "crash", 1);
        Step { at: restart.at, line: format!("{crash} {moment} {} at-start", position(draws, 1)) }
    };
    for (index, pair) in scenario.timeline.split_off(first).as_chunks::<2>().0.iter().enumerate() {
        let [mut begin, restart] = pair.clone();
        if index == 0 && draws.chance(40) {
            let restart = Step { at: Duration::ZERO, ..restart.clone() };
            scenario.timeline.extend([at_start(&mut draws, &restart), restart]);
        }
        let is_at_sync = fault == Fault::DiskError
            || begin.line.split(' ').nth(2).is_some_and(|moment| moment != "mid-send");
        if is_at_sync && draws.chance(50) {
            begin.line += &format!(" {}", position(&mut draws, 2));
        }
        let again = draws.chance(30).then(|| at_start(&mut draws, &restart));
        scenario.timeline.extend([begin].into_iter().chain(again).chain([restart]));
    }
}

/// Adds faults that consist of many steps.
fn add_pattern(scenario: &mut Scenario, fault: Fault, run_time: Duration) {
    let (seed, nodes) = (scenario.seed, &scenario.nodes);
    let mut draws = Draws::of(seed, &format!("faults/{fault:?}"));
    let timers = [100, 30, 10].map(|part| (run_time / part).max(MILLI));
    let mut timeline = Timeline { seed, run_time, timers: &timers, steps: Vec::new() };
    match fault {
        Fault::RollingRestart => _ = timeline.rolling_restart(&mut draws, nodes, &crash),
        Fault::CrashLoop => timeline.repeat(&mut draws, run_time / 4, |timeline, draws, at| {
            let node = draws.pick(nodes);
            timeline.crash_loop(draws, node, at, &crash)
        }),
        _ if nodes.len() < 2 => {}
        _ => {
            let kinds = Partitions {
                flapping: Chance(Some(50)),
                one_way: Chance(Some(30)),
                own_isolation: Chance(None),
                isolate: &|_, node| format!("isolate {node}"),
            };
            timeline.partitions(nodes, &kinds);
        }
    }
    scenario.timeline.extend(timeline.steps.into_iter().map(|(at, line)| Step { at, line }));
}

/// The steps that begin and end one fault. `nodes` are in random order.
fn episode(fault: Fault, nodes: &[String], draws: &mut Draws) -> [String; 2] {
    let node = &nodes[0];
    let pair = |begin: &str, end: &str| [format!("{begin} {node}"), format!("{end} {node}")];
    let share = |name: &str, percent: u64| [format!("set {name} {percent}%"), format!("set {name} 0%")];
    match fault {
        Fault::Partition | Fault::ComplexPartition => [cut_links(nodes, draws), "heal".to_owned()],
        Fault::Loss => share("loss", draws.number(1, 50)),
        Fault::Duplicate => share("duplicate", draws.number(1, 50)),
        Fault::Delay if draws.chance(50) => share("late", draws.number(1, 30)),
        Fault::Delay => {
            let longest = show_duration(draws.log_between(10 * MILLI, 2 * SECOND));
            [format!("set delay 1ms..{longest}"), "set delay 1ms..5ms".to_owned()]
        }
        Fault::Crash | Fault::RollingRestart | Fault::CrashLoop => {
            [crash(draws, node), format!("restart {node}")]
        }
        Fault::Pause => pair("pause", "resume"),
        Fault::Clock if draws.chance(20) => pair("freeze", "thaw"),
        Fault::Clock => {
            let millis = draws.log_between(10 * MILLI, 3600 * SECOND).as_millis() as i64;
            [
                format!("skew {node} {}", show_offset(millis * draws.pick(&[-1, 1]))),
                format!("skew {node} +0s"),
            ]
        }
        Fault::DiskError => pair("fail-disk", "restart"),
        Fault::SlowDisk => {
            let time = show_duration(draws.log_between(20 * MILLI, 2 * SECOND));
            [format!("slow-disk {node} {time}"), format!("slow-disk {node} 0s")]
        }
        Fault::Leave => pair("leave", "join"),
        Fault::Wipe => pair("wipe", "restart"),
    }
}

fn crash(draws: &mut Draws, node: &str) -> String {
    if draws.chance(40) {
        format!("crash {node}")
    } else {
        format!("crash {node} {}", draws.pick(&MOMENTS[..3]).0)
    }
}

fn cut_links(nodes: &[String], draws: &mut Draws) -> String {
    if nodes.len() == 1 || draws.chance(35) {
        return format!("isolate {}", nodes[0]);
    }
    if draws.chance(25) {
        return format!("cut {} -> {}", nodes[0], nodes[1]);
    }
    let (left, right) = nodes.split_at(draws.number(1, nodes.len() as u64 - 1) as usize);
    format!("partition {} | {}", left.join(" "), right.join(" "))
}
