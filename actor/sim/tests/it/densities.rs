//! Storms, the report of a passing search, and the files of a failing one.

use std::ops::RangeInclusive;

use reknit_actor::NodeId;
use reknit_actor_sim::{Cluster, Draws, Fault, System, Verb, Violation};

use crate::probe::{Probe, Probes, sweep};

const FAULTS: [&[Fault]; 3] = [&[Fault::Crash], &[Fault::Loss], &[Fault::Crash, Fault::Delay]];

/// Two nodes that send on request. If it `FAILS`, the report has the steps of the run.
#[derive(Default)]
struct Senders<const KINDS: usize, const FAILS: bool>(u64);

impl<const KINDS: usize, const FAILS: bool> System for Senders<KINDS, FAILS> {
    type Actor = Probe;
    const NODES: RangeInclusive<usize> = 2..=2;
    const FAULTS: &[Fault] = FAULTS[KINDS];
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn draw(&mut self, _: &mut Draws) -> Option<String> {
        self.0 += 1;
        Some("do send".into())
    }

    fn judge(&mut self, _: &Cluster<Probe>) -> Result<(), Violation> {
        if FAILS { Err(Violation::new("end", format!("{} were drawn", self.0))) } else { Ok(()) }
    }
}

/// The number of steps with each of these words in the runs of a density.
fn counts<S: System>(density: &str, words: [&str; 4]) -> [usize; 4] {
    let steps = |seed| {
        sweep::<S>(&format!("seed={seed} density={density} no-shrink"), "")
            .0
            .unwrap()
            .failures
            .remove(0)
            .steps
    };
    let steps = Vec::from_iter((0..3).flat_map(steps));
    words.map(|word| steps.iter().filter(|step| step.contains(word)).count())
}

#[test]
fn a_storm_is_dense_and_has_only_the_faults_of_its_system() {
    let words = ["do ", "restart", "delay 1st", "set loss"];
    let (calm, storm) =
        (counts::<Senders<2, true>>("calm", words), counts::<Senders<2, true>>("storm", words));
    assert!(storm[0] > 2 * calm[0] && storm[1] > 3 * calm[1], "{storm:?} beside {calm:?}");
    assert!(storm[2] > 0 && calm[2] == 0 && storm[3] == 0, "{storm:?} beside {calm:?}");
    assert!(matches!(counts::<Senders<1, true>>("storm", words), [_, 0, 0, losses] if losses > 0));
}

#[test]
fn a_passing_search_names_the_faults_that_it_lacked() {
    let report = sweep::<Senders<1, false>>("seeds=0..3 density=storm", "").0.unwrap().text;
    for line in
        ["density storm 3\n", "faults  set loss ", "never dropped: none\n", "never repeated: message\n"]
    {
        assert!(report.contains(line), "{report}");
    }
    assert!(report.contains("not in System::FAULTS: Partition, Duplicate, Delay, Crash,"), "{report}");
    assert!(sweep::<Senders<1, false>>("density=strom", "").0.unwrap_err().contains("storm"));
}

#[test]
fn the_file_of_a_storm_restores_the_notes_of_draw() {
    let (report, _folder) = sweep::<Senders<0, true>>("seed=1 density=storm no-shrink", "");
    let (text, first) = report.map(|mut report| (report.text, report.failures.remove(0))).unwrap();
    let yaml = std::fs::read_to_string(first.folder.join("scenario.yaml")).unwrap();
    let again = sweep::<Senders<0, true>>("no-shrink", &yaml).0.unwrap();
    assert_eq!(again.failures[0].violation, first.violation);
    assert!(text.contains("density=storm seed=1"), "{text}");
}

/// Fails if a node has lost a write that it has not synced.
#[derive(Default)]
struct Forgetful;

impl System for Forgetful {
    type Actor = Probe;
    const NODES: RangeInclusive<usize> = 1..=1;
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn judge(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        let has_forgotten = cluster.actors().all(|(_, probe)| !probe.has_stored());
        let has_written = cluster.history().iter().any(|call| call.reply().is_some());
        if has_written && has_forgotten { Err(Violation::new("forgot", "")) } else { Ok(()) }
    }
}

#[test]
fn a_story_shows_its_restart_and_its_picture_names_the_seed_of_the_search() {
    let (report, _folder) =
        sweep::<Forgetful>("seed=77", "nodes: a\ntimeline: [1s do a write, 2s crash a, 3s restart a]");
    let failure = report.unwrap().failures.remove(0);
    assert!(failure.steps.last().unwrap().ends_with(" restart a"), "{:?}", failure.steps);
    let page = std::fs::read_to_string(failure.folder.join("report.html")).unwrap();
    assert!(page.contains("seed 77</title>"));
}
