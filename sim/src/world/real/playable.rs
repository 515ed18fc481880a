//! The parts of the scenario language that real processes cannot play, each with its reason.

use std::time::Duration;

use crate::scenario::calls::{CallKind, PartAction, uses_item};
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Boundary, ProcessStep, Scenario, SharedStep, Step};

const FORGET_AFTER_MIN: Duration = Duration::from_secs(60);
const GRACE_MIN: Duration = Duration::from_secs(1);
const MESSAGES: &str = "a relay cannot tell one message from another";
const TURNS: &str = "only the simulator can stop a node within a turn, or slow it down";
const DISKS: &str = "a folder has no faults and no size of its own";
const ADDRESSES: &str = "the addresses are those of the relays";

/// The fields and steps of a scenario that cannot be played, each as one line.
pub fn obstacles(scenario: &Scenario) -> Vec<String> {
    let Scenario { config, disks, clocks, sites, .. } = scenario;
    let drifts = [&clocks.all]
        .into_iter()
        .chain(clocks.nodes.iter().map(|(_, model)| model))
        .any(|it| it.drift_ppm != 0);
    let fields = [
        (disks.spikes > 0.0 || disks.past_starts > 0, "`spikes` and `past_starts`", DISKS),
        (config.disk_size.is_some(), "`disk_size`", DISKS),
        (
            config.bootstrap_window.is_some_and(|it| it.as_millis() % 3_600_000 != 0),
            "`bootstrap_window`",
            "the program takes whole hours",
        ),
        (
            config.forget_after.is_some_and(|it| it < FORGET_AFTER_MIN),
            "`forget_after`",
            "the program takes a minute at least",
        ),
        (
            config.tombstone_grace.is_some_and(|it| it < GRACE_MIN),
            "`tombstone_grace`",
            "the program takes a second at least",
        ),
        (drifts, "`drift`", "timers run on the clock of the machine"),
        (!clocks.are_compared, "`compared: false`", "the program always compares its clock"),
        (
            !sites.private.is_empty() || scenario.sets("advertise_address"),
            "`private` and `advertise_address`",
            ADDRESSES,
        ),
        (
            sites.links.iter().any(|link| link.online.is_some()),
            "`online=`",
            "write `isolate` and `heal` instead",
        ),
    ];
    let mut lines =
        Vec::from_iter(fields.iter().filter(|it| it.0).map(|(_, what, why)| format!("{what}: {why}")));
    let mut power = PowerStates::of(scenario);
    for timed in &scenario.timeline {
        lines.extend(obstacle(&timed.step, &power).map(|why| format!("`{timed}`: {why}")));
        drop(power.play(&timed.step));
    }
    lines
}

/// The fields that only make a simulated node take smaller or rarer paths. The program has no such settings, and plays without them.
pub fn ignored_fields(Scenario { config, .. }: &Scenario) -> Vec<&'static str> {
    let fields = [
        ("stream_credit", config.stream_credit.is_some()),
        ("old_deletes", config.has_old_deletes),
        ("turn_rows", config.turn_rows.is_some()),
        ("buggify", !config.buggify.is_empty()),
    ];
    fields.into_iter().filter_map(|(name, is_set)| is_set.then_some(name)).collect()
}

fn obstacle(step: &Step, power: &PowerStates) -> Option<&'static str> {
    Some(match step {
        Step::Crash { boundary: Boundary::Damage | Boundary::IoError | Boundary::DiskFull, .. }
        | Step::Corrupt(..) => DISKS,
        Step::Shared(SharedStep::SlowDisk(..)) => DISKS,
        Step::Crash { node, .. } if power.power(node) == PowerState::Left => "its process may have ended",
        Step::Crash { boundary: Boundary::BetweenTurns, .. } => return None,
        Step::Crash { .. } | Step::Slow(..) | Step::IsolateOn(..) => TURNS,
        Step::Shared(SharedStep::Message(_)) => MESSAGES,
        Step::Copy { .. } => ADDRESSES,
        Step::ImportSparse { .. } => "no client can write such versions",
        Step::Backup(node) if power.power(node) != PowerState::On => {
            "only a running node gives a backup; write `snapshot`"
        }
        Step::Call { call, .. } => match &call.kind {
            CallKind::Apply(parts) if parts.iter().any(|it| matches!(it.action, PartAction::Add(_))) => {
                "a batch has no increments"
            }
            CallKind::Redis(commands) if commands[0][0] == "SENTINEL" => ADDRESSES,
            CallKind::Redis(commands) if uses_item(commands) => "the commands are sent at once",
            _ => return None,
        },
        _ => return None,
    })
}

/// A drawn plan without its obstacles. A fault that waits for a turn or a message happens at once.
pub fn without_obstacles(mut plan: Scenario) -> Scenario {
    let Scenario { config, disks, clocks, sites, .. } = &mut plan;
    (disks.spikes, disks.past_starts, config.buggify) = (0.0, 0, Vec::new());
    (config.disk_size, config.small_disk, config.stream_credit, config.turn_rows, config.bootstrap_window) =
        Default::default();
    [&mut clocks.all]
        .into_iter()
        .chain(clocks.nodes.iter_mut().map(|(_, model)| model))
        .for_each(|it| it.drift_ppm = 0);
    clocks.are_compared = true;
    config.forget_after = config.forget_after.map(|it| it.max(FORGET_AFTER_MIN));
    config.tombstone_grace = config.tombstone_grace.map(|it| it.max(GRACE_MIN));
    sites.private.clear();
    sites.links.iter_mut().for_each(|link| link.online = None);
    let mut power = PowerStates::of(&plan);
    plan.timeline.retain_mut(|timed| {
        match &mut timed.step {
            Step::Crash { boundary, .. } => *boundary = Boundary::BetweenTurns,
            Step::IsolateOn(node, _) => timed.step = Step::Isolate(node.clone()),
            Step::Process(_, ProcessStep::Set(key, _)) if key == "advertise_address" => return false,
            _ => {}
        }
        obstacle(&timed.step, &power).is_none() && power.play(&timed.step).is_ok()
    });
    plan
}
