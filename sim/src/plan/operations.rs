//! The work of operators, added to any plan: orderly stops, reloads, backups, a Redis port, and what changes a cluster's identity.

use std::time::Duration;

use reknit::internals::model::Ack;

use super::draws::Draws;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Boundary, ProcessStep, Scenario, Step, Timed};

/// After this time without faults, the id of a cluster is final.
const SETTLED: Duration = Duration::from_secs(130);

/// Each feature with its share of the runs in percent. The last five change only plans with sites.
type Operation = (&'static str, u32, fn(&mut Draws, &mut Scenario));
const OPERATIONS: [Operation; 9] = [
    ("backups", 50, restore_from_backups),
    ("stops", 25, stop_in_order),
    ("reloads", 15, reload_settings),
    ("sentinel", 5, open_redis_port),
    ("late founder", 20, start_founder_late),
    ("stranger", 15, reuse_address),
    ("lost seed", 25, lose_seed_disks),
    ("certificates", 25, reload_certificates),
    ("move", 20, move_nodes),
];

/// Adds each feature independently. The plan must have its links and its faults already.
pub(super) fn add(seed: u64, mut run: Scenario) -> Scenario {
    for (name, percent, add) in OPERATIONS {
        let mut rng = Draws::of(seed, &format!("operations/{name}"));
        if rng.chance(percent) {
            add(&mut rng, &mut run);
            run.timeline.sort_by_key(|timed| timed.at);
        }
    }
    run
}

fn restore_from_backups(_: &mut Draws, run: &mut Scenario) {
    for timed in &mut run.timeline {
        if let Step::Process(node, ProcessStep::Snapshot) = &timed.step {
            timed.step = Step::Backup(node.clone());
        }
    }
}

fn stop_in_order(rng: &mut Draws, run: &mut Scenario) {
    let mut states = PowerStates::of(run);
    for timed in &mut run.timeline {
        if let Step::Crash { node, boundary: Boundary::BetweenTurns } = &timed.step
            && states.power(node) == PowerState::On
            && rng.chance(70)
        {
            timed.step = Step::Process(node.clone(), ProcessStep::Stop);
        }
        _ = states.play(&timed.step);
    }
}

/// Reloads after each change of a timer, and at some other times.
fn reload_settings(rng: &mut Draws, run: &mut Scenario) {
    let reload = |timed: &Timed| {
        let (at, node) = match &timed.step {
            Step::Configure(node, _) => (timed.at, node),
            Step::Restart(node) if rng.chance(30) => (rng.between(timed.at, run.end()), node),
            _ => return None,
        };
        Some(Timed { at, step: Step::Process(node.clone(), ProcessStep::Reload) })
    };
    let reloads = Vec::from_iter(run.timeline.iter().filter_map(reload));
    run.timeline.extend(reloads);
}

fn open_redis_port(_: &mut Draws, run: &mut Scenario) {
    run.config.named.insert("redis_port".into(), "6379".into());
}

/// The first node has no seed nodes, and starts after the others have met.
fn start_founder_late(_: &mut Draws, run: &mut Scenario) {
    let (first, start) = (run.nodes[0].clone(), Duration::from_secs(75));
    if run.sites.are_used()
        && run.sites.away.is_empty()
        && run.timeline.iter().all(|timed| timed.at.is_zero() || timed.at > start)
    {
        let steps = [set(&first, "seed_nodes", ""), crash(&first)];
        run.timeline.extend(steps.map(|step| Timed { at: Duration::ZERO, step }));
        run.timeline.push(Timed { at: start, step: Step::Restart(first) });
    }
}

/// A restored copy answers at the address of the first node for a while.
fn reuse_address(_: &mut Draws, run: &mut Scenario) {
    let (first, copy) = (run.nodes[0].clone(), "stranger".to_owned());
    if !settle(run) {
        return;
    }
    run.later.push(copy.clone());
    let restore = Step::Copy {
        from: crate::scenario::CopySource::Node(first.clone()),
        to: vec![copy.clone()],
        are_acquainted: false,
    };
    append(run, SETTLED, [crash(&first), set(&copy, "advertise_address", &first), restore]);
    append(run, Duration::from_secs(40), [crash(&copy), Step::Restart(first)]);
}

/// The first node loses its disk, and perhaps the second one too.
fn lose_seed_disks(rng: &mut Draws, run: &mut Scenario) {
    if !settle(run) {
        return;
    }
    let lost = run.nodes[..if run.nodes.len() > 2 && rng.chance(40) { 2 } else { 1 }].to_vec();
    append(run, SETTLED, lost.iter().cloned().map(Step::Backup));
    for node in &lost {
        let loss = if rng.chance(50) { Step::Wipe(node.clone()) } else { Step::Restore(node.clone()) };
        append(run, Duration::from_secs(1), [crash(node), loss]);
    }
    append(run, Duration::from_secs(*rng.pick(&[1, 30])), lost.into_iter().map(Step::Restart));
    append(run, Duration::from_secs(30), [Step::Heal]);
}

/// The last node reloads, and then needs answers from all others.
fn reload_certificates(rng: &mut Draws, run: &mut Scenario) {
    let (node, all) = (run.nodes[run.nodes.len() - 1].clone(), run.nodes.len());
    if !settle(run) {
        return;
    }
    append(run, SETTLED, [Step::Process(node.clone(), ProcessStep::Reload)]);
    let pause = Duration::from_secs(rng.number(2, 6));
    // With placement rules, a key has fewer replicas.
    let asked = if run.placements().next().is_some() { Ack::Majority } else { Ack::Nodes(all as _) };
    for _ in 0..15 {
        append(run, pause, [Step::Get { node: node.clone(), key: b"reloaded".to_vec(), asked }]);
    }
}

/// All nodes stop in order. Those that no other node depends on as its seed node return at new addresses.
fn move_nodes(rng: &mut Draws, run: &mut Scenario) {
    if !settle(run) {
        return;
    }
    let nodes = run.nodes.clone();
    append(run, SETTLED, nodes.iter().map(|node| Step::Process(node.clone(), ProcessStep::Stop)));
    let is_dialled =
        |node: &String| run.sites.links.iter().any(|link| !link.is_mutual && link.ends[1] == *node);
    let movers = nodes[1..].iter().filter(|node| !is_dialled(node) && run.sites.dials(node, &nodes[0]));
    let moves = Vec::from_iter(movers.map(|node| set(node, "advertise_address", &format!("{node}.new"))));
    append(run, Duration::from_secs(15), moves);
    for node in nodes {
        append(run, rng.between(Duration::ZERO, Duration::from_millis(700)), [Step::Restart(node)]);
    }
    append(run, Duration::from_secs(30), [Step::Heal]);
}

/// Ends all cuts, if the plan has sites that are always online, and ends with all its first nodes running. Returns whether it has.
fn settle(run: &mut Scenario) -> bool {
    let mut states = PowerStates::of(run);
    run.timeline.iter().for_each(|timed| _ = states.play(&timed.step));
    let is_whole = run.sites.are_used()
        && run.sites.links.iter().all(|link| link.online.is_none())
        && run.nodes.iter().all(|node| states.power(node) == PowerState::On);
    append(run, Duration::ZERO, is_whole.then_some(Step::Heal));
    is_whole
}

fn append(run: &mut Scenario, pause: Duration, steps: impl IntoIterator<Item = Step>) {
    let at = run.end() + pause;
    run.timeline.extend(steps.into_iter().map(|step| Timed { at, step }));
}

fn crash(node: &str) -> Step {
    Step::Crash { node: node.to_owned(), boundary: Boundary::BetweenTurns }
}

fn set(node: &str, key: &str, value: &str) -> Step {
    Step::Process(node.to_owned(), ProcessStep::Set(key.to_owned(), value.to_owned()))
}
