//! Runs with an adversary.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit_actor::{Actor, Fatal, Input, Instant, NodeId, Now, Output, Start};
use reknit_actor_sim::{Cluster, Draws, Failure, Fault, System, Verb, Violation};

use crate::probe::{Probe, Probes, play, sweep};

const MILLI: Duration = Duration::from_millis(1);

/// Turns for 3 ms after each two seconds, and jams if three clients come just then.
struct Door {
    is_turning: bool,
    visitors: u32,
    timer: Instant,
    outputs: Vec<Output<Self>>,
}

impl Actor for Door {
    type Config = ();
    type Message = ();
    type Request = ();
    type Reply = ();

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        Ok(Door { is_turning: false, visitors: 0, timer: start.now.mono + 2000 * MILLI, outputs: Vec::new() })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Tick if now.mono >= self.timer => {
                (self.is_turning, self.visitors) = (!self.is_turning, 0);
                self.timer = now.mono + if self.is_turning { 3 * MILLI } else { 2000 * MILLI };
            }
            Input::Request { id, .. } => {
                self.visitors += u32::from(self.is_turning);
                self.outputs.push(Output::Reply { id, reply: () });
            }
            _ => {}
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(std::mem::take(&mut self.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        Some(self.timer)
    }
}

#[derive(Default)]
struct Doors;

impl System for Doors {
    type Actor = Door;
    const NODES: RangeInclusive<usize> = 3..=3;
    const FAULTS: &[Fault] = &[];
    const VERBS: &[Verb<()>] = &[Verb { syntax: "enter NODE", meaning: "Enters.", read: |_| Ok(()) }];

    fn config(_: &NodeId) {}

    fn draw(&mut self, _: &mut Draws) -> Option<String> {
        Some("enter".into())
    }

    fn check(&mut self, cluster: &Cluster<Door>) -> Result<(), Violation> {
        match cluster.actors().find(|(_, door)| door.visitors > 2) {
            Some((id, _)) => Err(Violation::new("jammed", format!("{id} at {:?}", cluster.now()))),
            None => Ok(()),
        }
    }

    fn state(door: &Door) -> String {
        if door.is_turning { "turning" } else { "still" }.to_owned()
    }
}

fn failure<S: System>(arguments: &str, yaml: &str) -> (Option<Failure>, tempfile::TempDir) {
    let (report, folder) = sweep::<S>(arguments, yaml);
    (report.unwrap().failures.pop(), folder)
}

#[test]
fn requests_meet_a_short_state_that_chance_misses() {
    assert!(failure::<Doors>("seeds=0..100 density=storm", "").0.is_none());
    let found = failure::<Doors>("seeds=0..100", "").0.unwrap();
    assert_eq!(found.steps.len(), 3, "{:?}", found.steps);
}

#[test]
fn an_aimed_run_replays_from_its_seed_alone_and_from_its_file() {
    let (Some(found), _folder) = failure::<Doors>("seeds=100..200 no-shrink", "") else {
        panic!("it passes")
    };
    let alone = failure::<Doors>(&format!("seed={} no-shrink", found.seeds[0]), "").0.unwrap();
    assert_eq!((&alone.steps, &alone.violation), (&found.steps, &found.violation));
    let yaml = std::fs::read_to_string(found.folder.join("scenario.yaml")).unwrap();
    assert_eq!(failure::<Doors>("no-shrink", &yaml).0.unwrap().violation, found.violation);
}

/// Three nodes that send on request, and whose only fault is a crash.
#[derive(Default)]
struct Crashers;

impl System for Crashers {
    type Actor = Probe;
    const FAULTS: &[Fault] = &[Fault::Crash];
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn draw(&mut self, _: &mut Draws) -> Option<String> {
        Some("do send".into())
    }
}

#[test]
fn an_adversary_has_only_the_faults_of_its_system_and_the_report_names_its_points() {
    let report = sweep::<Crashers>("seeds=0..48 density=aimed", "").0.unwrap().text;
    let faults = report.lines().find_map(|line| line.strip_prefix("faults  crash ")).unwrap();
    assert!(faults.parse::<u64>().unwrap() > 48, "{report}");
    assert!(report.contains("aimed   at 2 of 2 turning points\n        never at: none"), "{report}");
}

#[test]
fn the_seed_of_a_start_does_not_depend_on_earlier_restarts() {
    let seed_after = |steps: &str| play(&format!("{steps}, 9s do a seed is 0")).failures.remove(0).violation;
    let last = "5s crash a, 5s restart a";
    assert_eq!(seed_after(&format!("1s crash a, 2s restart a, {last}")), seed_after(last));
    assert_ne!(seed_after(&format!("{last}, {last}")), seed_after(last));
    assert_ne!(seed_after("1s wait"), seed_after(last));
}

#[test]
fn a_kept_scenario_with_a_node_seed_keeps_its_random_numbers() {
    // The reply is the one that release 0.1.10 gives.
    let steps =
        "nodes: a\nnode_seed: 7\ntimeline: [1s crash a, 2s restart a, 3s do a seed is 6695938102590561680]";
    assert!(failure::<Probes>("", steps).0.is_none());
    let (found, _folder) = failure::<Probes>("", &format!("draws: separate\n{steps}"));
    let yaml = std::fs::read_to_string(found.unwrap().folder.join("scenario.yaml")).unwrap();
    assert!(yaml.contains("node_seed: 7\ndraws: separate\n"), "{yaml}");
}

/// Fails with any two requests.
#[derive(Default)]
struct Pairs;

impl System for Pairs {
    type Actor = Probe;
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn check(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        if cluster.history().len() > 1 { Err(Violation::new("pair", "")) } else { Ok(()) }
    }
}

#[test]
fn shrinking_keeps_the_numbers_of_requests_apart() {
    let found = failure::<Pairs>("", "nodes: a\ntimeline: [1s do a 500, 2s do a 900]").0.unwrap();
    assert_eq!(found.steps, ["1s do a 1", "2s do a 2"]);
}
