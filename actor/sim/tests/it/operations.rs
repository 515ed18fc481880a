//! Retries as the checker sees them, and the end of a run.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit_actor::NodeId;
use reknit_actor_sim::{Call, Cluster, Draws, FollowUp, Model, System, Verb, Violation, linearizable};

use crate::probe::{Probe, Probes, sweep};

const SECOND: Duration = Duration::from_secs(1);

/// Each order `sync` or `once` returns the count, and raises it.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Count(u64);

impl Model for Count {
    type Request = String;
    type Reply = u64;

    fn apply(&mut self, order: &String) -> u64 {
        let next = self.0 + u64::from(order != "read");
        std::mem::replace(&mut self.0, next)
    }
}

/// Its clients retry after a timeout. After the faults, one of them writes and then reads.
#[derive(Default)]
struct Retriers<const GOES_ON: bool>;

impl<const GOES_ON: bool> System for Retriers<GOES_ON> {
    type Actor = Probe;
    const NODES: RangeInclusive<usize> = 1..=1;
    const TIMEOUT: Option<Duration> = Some(SECOND);
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn react(
        &mut self,
        call: &Call<String, u64>,
        attempt: u32,
        _: &Cluster<Probe>,
        _: &mut Draws,
    ) -> Option<FollowUp<String>> {
        match call.reply() {
            None if attempt < 3 => Some(FollowUp::retry(call.node.clone(), call.request.clone())),
            Some(_) if GOES_ON && call.request == "sync" => {
                Some(FollowUp::next(call.node.clone(), "read".into()))
            }
            _ => None,
        }
    }

    fn after_faults(&mut self, cluster: &Cluster<Probe>, _: &mut Draws) -> Vec<FollowUp<String>> {
        let nodes = cluster.members().filter(|_| GOES_ON);
        nodes.map(|node| FollowUp::next(node.clone(), "sync".into()).after(SECOND)).collect()
    }

    fn judge(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        if GOES_ON {
            let replies = Vec::from_iter(cluster.history_after_faults().iter().filter_map(Call::reply));
            return Err(Violation::new("last", format!("{replies:?}")));
        }
        linearizable::<Count>(cluster.history())
    }
}

fn violation<S: System>(steps: &str) -> Option<Violation> {
    let report = sweep::<S>("no-shrink", &format!("nodes: a\ntimeline: [{steps}]")).0.unwrap();
    report.failures.first().map(|failure| failure.violation.clone())
}

#[test]
fn a_retry_that_takes_effect_again_is_not_linearizable() {
    let steps = "1s crash a after-sync, 1s do a sync, 1.5s restart a";
    assert_eq!(violation::<Retriers<false>>(steps).unwrap().code, "not-linearizable");
    assert_eq!(violation::<Retriers<false>>(&steps.replace("after-sync", "before-sync")), None);
}

#[test]
fn a_retry_may_return_the_result_of_its_first_attempt() {
    let steps = "1s crash a after-sync, 1s do a once, 1.5s restart a, 1.6s do a read is 1";
    assert_eq!(violation::<Retriers<false>>(steps), None);
}

#[test]
fn clients_write_and_read_after_the_faults() {
    assert_eq!(violation::<Retriers<true>>("1s do a sync, 2s crash a").unwrap().text, "[1, 2]");
}

#[test]
fn a_client_after_the_faults_must_get_a_reply() {
    let found = violation::<Retriers<true>>("1s do a stop").unwrap();
    assert_eq!(
        found,
        Violation::new("not-served", "\"sync\" to a got no reply, although the faults had ended")
    );
}

/// Fails with the disk of the first node that is down. Otherwise it cannot decide.
#[derive(Default)]
struct Inspectors;

impl System for Inspectors {
    type Actor = Probe;
    const FAULTS: &[reknit_actor_sim::Fault] = &[];
    const VERBS: &[Verb<String>] = <Probes>::VERBS;

    fn config(_: &NodeId) {}

    fn check(&mut self, cluster: &Cluster<Probe>) -> Result<(), Violation> {
        let Some(down) = cluster.members().find(|id| cluster.actors().all(|(up, _)| up != *id)) else {
            return Ok(());
        };
        let mut copy = cluster.disk(down).unwrap();
        copy.put("stored", &7_u64).and_then(|()| copy.sync()).unwrap();
        Err(Violation::new(
            "disk",
            format!("{:?}", cluster.disk(down).unwrap().get::<u64>("stored").unwrap()),
        ))
    }

    fn judge(&mut self, _: &Cluster<Probe>) -> Result<(), Violation> {
        Err(Violation::new("undecided", "too many"))
    }
}

#[test]
fn a_check_sees_the_synced_values_of_a_node_that_is_down() {
    let yaml = "nodes: a b\ntimeline: [1s do a sync, 2s do a write, 3s crash a, 4s do b read]";
    assert_eq!(sweep::<Inspectors>("no-shrink", yaml).0.unwrap().failures[0].violation.text, "Some(1)");
}

#[test]
fn undecided_histories_are_counted_and_fail_nothing() {
    let report = sweep::<Inspectors>("seeds=0..3", "").0.unwrap();
    assert!(report.has_passed && report.text.contains("left 3 of 3 histories undecided"), "{}", report.text);
}

#[test]
fn a_scenario_sets_the_drift_of_single_nodes() {
    let head = "nodes: a b c\ndrift: { a: +5%, b: -10% }\n";
    let steps = "timeline: [1000.5s do a mono is 1050, 1000.5s do b mono is 900, 1000.5s do c mono is 1000]";
    let (report, folder) = sweep::<Probes>("", &format!("{head}{steps}"));
    assert!(report.unwrap().has_passed);
    let written = std::fs::read_to_string(folder.path().join("Probes-test-0/scenario.yaml")).unwrap();
    assert!(written.contains(head), "{written}");
    let error = sweep::<Probes>("", "nodes: a\ndrift: { x: +5% }").0.unwrap_err();
    assert!(error.contains(":2: unknown node 'x'"), "{error}");
}
