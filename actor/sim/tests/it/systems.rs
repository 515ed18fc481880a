//! Clients, notes and recoveries of whole systems, and the steps to which their failures shrink.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit_actor::{Actor, Disk, Fatal, Input, NodeId, Now, Output, RemoteError, Start};
use reknit_actor_sim::{Call, Cluster, Draws, Fault, FollowUp, System, Verb, Violation};

use crate::probe::{Probe, Probes, sweep};

/// After a timeout, a client tries node b. After `write`, it syncs.
#[derive(Default)]
struct Retrying;

impl System for Retrying {
    type Actor = Probe;
    const VERBS: &[Verb<String>] = <Probes>::VERBS;
    const TIMEOUT: Option<Duration> = Some(Duration::from_secs(1));

    fn config(_: &NodeId) {}

    fn react(
        &mut self,
        call: &Call<String, u64>,
        attempt: u32,
        cluster: &Cluster<Probe>,
        _: &mut Draws,
    ) -> Option<FollowUp<String>> {
        let retry = FollowUp::retry(cluster.members().last()?.clone(), call.request.clone());
        match call.reply() {
            None => (attempt < 3).then(|| retry.after(Duration::from_secs(2))),
            Some(_) => (call.request == "write").then(|| FollowUp::next(call.node.clone(), "sync".into())),
        }
    }
}

#[test]
fn clients_time_out_retry_and_react_to_replies() {
    for (steps, passes) in [
        ("0s crash a, 1s do a mono is 4", true),
        ("0s pause a, 1s do a mono is 4, 3s resume a", true),
        ("0s crash b, 1s do b mono is 2, 5s restart b", true),
        ("0s crash b, 1s do b read is 0, 9s restart b", false),
        ("1s do a write is 0, 2s do a read is 2", true),
        ("1s do a write is 1", false),
    ] {
        let report = sweep::<Retrying>("", &format!("nodes: a b\ntimeline: [{steps}]")).0.unwrap();
        assert_eq!(report.has_passed, passes, "{steps}: {}", report.text);
    }
}

/// After an error, a client asks node b: for its time if the request had no effect, and else for its peers.
#[derive(Default)]
struct Discerning;

impl System for Discerning {
    type Actor = Probe;
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn react_to_error(
        &mut self,
        _: &Call<String, u64>,
        error: &RemoteError,
        _: u32,
        cluster: &Cluster<Probe>,
        _: &mut Draws,
    ) -> Option<FollowUp<String>> {
        let order = if matches!(error, RemoteError::NotCarriedOut(_)) { "mono" } else { "peers" };
        Some(FollowUp::retry(cluster.members().last()?.clone(), order.into()))
    }
}

#[test]
fn clients_meet_the_errors_of_a_real_remote() {
    for steps in [
        "0s crash a, 3s do a read is 3",
        "0s crash a after-sync, 3s do a sync is 1",
        "0s pause a, 3s do a read is 1, 9s resume a",
        "0s pause a, 3s do a read is 0, 7s resume a, 7.5s pause a, 20s wait",
    ] {
        let report = sweep::<Discerning>("", &format!("nodes: a b\ntimeline: [{steps}]")).0.unwrap();
        assert!(report.has_passed, "{steps}: {}", report.text);
    }
}

/// Expects that each drawn request has reached the node `front`.
#[derive(Default)]
struct Counting<const CRASHES: bool>(usize);

impl<const CRASHES: bool> System for Counting<CRASHES> {
    type Actor = Probe;
    const NAMES: &[&str] = &["front"];
    const LATER: usize = 2;
    const VERBS: &[Verb<String>] = <Probes>::VERBS;
    const FAULTS: &[Fault] = &[if CRASHES { Fault::Crash } else { Fault::Leave }];
    const REQUESTS_PER_SECOND: u32 = 1;

    fn config(_: &NodeId) {}

    fn draw_request(&mut self, members: &[NodeId], _: &mut Draws) -> Option<(NodeId, String)> {
        self.0 += 1;
        Some((members[0].clone(), "do read".into()))
    }

    fn judge(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        let arrived = cluster.history().iter().filter(|call| call.node.as_str() == "front").count();
        if arrived == self.0 { Ok(()) } else { Err(Violation::new("missed", "")) }
    }
}

#[test]
fn checks_see_the_notes_of_draw_also_in_a_shrunk_scenario() {
    assert!(sweep::<Counting<false>>("seeds=0..10", "").0.unwrap().has_passed);

    let (report, _folder) = sweep::<Counting<true>>("", "");
    let yaml = std::fs::read_to_string(report.unwrap().failures[0].folder.join("scenario.yaml")).unwrap();
    let calm: Vec<&str> = yaml.lines().filter(|line| !line.contains("crash")).collect();
    assert!(!sweep::<Counting<true>>("no-shrink", &yaml).0.unwrap().has_passed);
    assert!(sweep::<Counting<true>>("no-shrink", &calm.join("\n")).0.unwrap().has_passed, "{yaml}");
}

/// Syncs six times in a row, and cannot recover from a crash between the last two. It does so at its first start (0), at
/// later starts (1), or for each request (2).
struct Fragile<const PLACE: u8>(Disk);

impl<const PLACE: u8> Fragile<PLACE> {
    fn work(&mut self, place: u8) -> Result<(), Fatal> {
        for stage in if place == PLACE { 1..=6_u8 } else { 0..=0 } {
            self.0.put("stage", &stage)?;
            self.0.sync()?;
        }
        Ok(())
    }
}

impl<const PLACE: u8> Actor for Fragile<PLACE> {
    type Config = ();
    type Message = ();
    type Request = ();
    type Reply = ();

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        let (stage, mut actor) = (start.disk.get::<u8>("stage")?, Fragile(start.disk));
        assert_ne!(stage, Some(5));
        actor.work(stage.is_some().into()).map(|()| actor)
    }

    fn handle(&mut self, _: Now, input: Input<Self>) -> Result<(), Fatal> {
        if let Input::Request { .. } = input { self.work(2) } else { Ok(()) }
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(Vec::new())
    }
}

#[derive(Default)]
struct Fragiles<const PLACE: u8>;

impl<const PLACE: u8> System for Fragiles<PLACE> {
    type Actor = Fragile<PLACE>;
    const NODES: RangeInclusive<usize> = 1..=1;
    const FAULTS: &[Fault] = &[Fault::Crash];
    const REQUESTS_PER_SECOND: u32 = (PLACE == 2) as u32;
    const VERBS: &[Verb<()>] = &[Verb { syntax: "work NODE", meaning: "", read: |_| Ok(()) }];

    fn config(_: &NodeId) {}

    fn draw(&mut self, _: &mut Draws) -> Option<String> {
        Some("work".into())
    }
}

fn shrunk<S: System>() -> String {
    let report = sweep::<S>("seeds=0..1000", "").0.unwrap();
    assert!(report.text.contains("it fails with 50 of 50 other seeds\n"), "{}", report.text);
    let steps: Vec<&str> =
        report.failures[0].steps.iter().map(|step| step.split_once(' ').unwrap().1).collect();
    steps.join(", ")
}

#[test]
fn random_runs_cut_the_power_at_any_sync_of_a_turn_and_of_a_start() {
    for story in [shrunk::<Fragiles<0>>(), shrunk::<Fragiles<1>>()] {
        assert!(story.contains("th at-start, restart a"), "{story}");
    }
    assert!(shrunk::<Fragiles<2>>().contains("th, work a"));
}

/// Expects that each message arrives once. Its own verb has the name of a fault.
#[derive(Default)]
struct Trusting<const LOSES: bool>;

impl<const LOSES: bool> System for Trusting<LOSES> {
    type Actor = Probe;
    const NODES: RangeInclusive<usize> = 2..=2;
    const FAULTS: &[Fault] = &[if LOSES { Fault::Loss } else { Fault::Duplicate }];
    const VERBS: &[Verb<String>] = &[Verb { syntax: "drop NODE", meaning: "", read: |_| Ok("send".into()) }];

    fn config(_: &NodeId) {}

    fn draw_request(&mut self, members: &[NodeId], _: &mut Draws) -> Option<(NodeId, String)> {
        Some((members[0].clone(), "drop".into()))
    }

    fn judge(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        let received: u64 = cluster.actors().map(|(_, probe)| probe.received).sum();
        if received == cluster.history().len() as u64 { Ok(()) } else { Err(Violation::new("count", "")) }
    }
}

#[test]
fn a_random_fault_of_the_network_shrinks_to_a_step_that_names_its_message() {
    assert_eq!(shrunk::<Trusting<true>>(), "fault drop 1st message a -> b, drop a");
    assert_eq!(shrunk::<Trusting<false>>(), "duplicate 1st message a -> b after 1s, drop a");
}

#[test]
fn a_failure_that_depends_on_the_random_numbers_of_an_actor_repeats_with_other_seeds() {
    assert!(shrunk::<Probes<4>>().ends_with(" gamble"));
}
