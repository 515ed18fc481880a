//! Draws the scenario of a random run. Each run has its own subset of the faults (A. Groce et al.: Swarm Testing, 2012).

use std::time::Duration;

use crate::action::CRASH_MOMENTS;
use crate::parts::draws::Draws;
use crate::parts::figures::{show_duration, show_offset};
use crate::parts::patterns::{Chance, Partitions, Timeline};
use crate::scenario::{STEPS_MAX, Scenario, Step};
use crate::system::{Fault, System};

const MILLI: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// The scenario of a seed. It fails if [`System::draw`] returns an invalid operation.
pub(crate) fn random_run<S: System>(seed: u64) -> Result<Scenario, String> {
    let mut draws = Draws::of(seed, "cluster");
    let count = draws.number(*S::NODES.start() as u64, *S::NODES.end() as u64) as usize;
    let nodes = ('a'..='z').take(count).map(String::from).collect();
    let mut scenario =
        Scenario { about: format!("The random run of seed {seed}."), seed, nodes, ..Scenario::default() };
    let faults: Vec<Fault> = S::FAULTS.iter().copied().filter(|_| draws.chance(55)).collect();
    if faults.contains(&Fault::Clock) {
        scenario.drift = draws.share(0, 50);
    }
    add_requests::<S>(&mut scenario)?;
    for fault in faults {
        match fault {
            Fault::ComplexPartition | Fault::RollingRestart | Fault::CrashLoop => {
                add_pattern(&mut scenario, fault, S::RUN_TIME)
            }
            _ => add_faults(&mut scenario, fault, S::RUN_TIME),
        }
    }
    if scenario.timeline.len() > STEPS_MAX {
        return Err(format!(
            "a random run has more than {STEPS_MAX} steps; lower RUN_TIME or REQUESTS_PER_SECOND"
        ));
    }
    scenario.timeline.sort_by_key(|step| step.at);
    Ok(scenario)
}

fn add_requests<S: System>(scenario: &mut Scenario) -> Result<(), String> {
    let Some(usual) = SECOND.checked_div(S::REQUESTS_PER_SECOND) else { return Ok(()) };
    let (mut system, mut draws) = (S::default(), Draws::of(scenario.seed, "requests"));
    let gap = draws.log_between(usual / 2, usual * 3);
    let mut at = draws.exponential(gap);
    for _ in 0..=STEPS_MAX {
        if at >= S::RUN_TIME {
            break;
        }
        if let Some(operation) = system.draw(&mut draws) {
            let (verb, operands) = operation.split_once(' ').unwrap_or((&operation, ""));
            let line = format!("{verb} {} {operands}", draws.pick(&scenario.nodes)).trim().to_owned();
            scenario
                .check::<S>(&line)
                .map_err(|error| format!("System::draw returned '{operation}': {error}"))?;
            scenario.timeline.push(Step { at, line });
        }
        at += draws.exponential(gap);
    }
    Ok(())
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
        Fault::Wipe => pair("wipe", "restart"),
    }
}

fn crash(draws: &mut Draws, node: &str) -> String {
    if draws.chance(40) {
        format!("crash {node}")
    } else {
        format!("crash {node} {}", draws.pick(&CRASH_MOMENTS).0)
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
