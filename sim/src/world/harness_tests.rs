//! Tests the harness without nodes: the tests report to it what correct nodes would do. Each test then changes one
//! report, and the harness must find the violated promise.

use std::collections::BTreeSet;

use reknit::internals::model::{Dot, DotSet, Origin, Reply, Request, Stamp, VersionId};
use reknit::internals::node::{Event, Level, Output};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::gc::dot_digest::DotDigest;
use reknit::internals::protocol::wire::codec;
use reknit::internals::protocol::wire::message::{Pull, Refuse, Repair, Selection};

use super::*;
use crate::check::Dump;
use crate::clocks::START_MILLIS;
use crate::scenario::parse::parse;
use crate::scenario::{CheckedNodes, Expectation, Found, Step, Timed};

fn scenario() -> Scenario {
    Scenario::quiet("no-nodes", ["a", "b"].map(str::to_owned).to_vec())
}

/// Runs the scenario and returns the codes of all violated promises. `change` sees each order first. It returns true
/// if it has executed the order itself.
fn violations(
    scenario: &Scenario,
    change: impl Fn(&mut Harness, Duration, &Order) -> bool,
) -> Vec<&'static str> {
    let mut harness = Harness::new(scenario, 1, None, Trace::hashed());
    let mut at = Duration::ZERO;
    loop {
        let order = harness.next(at);
        if change(&mut harness, at, &order) {
            continue;
        }
        match order {
            Order::Until(until) => at = until,
            Order::Start(node) => drop(harness.node_started(at, node)),
            Order::Crash(node, boundary) => harness.crashed(at, node, boundary, &Dump::new()),
            Order::Request { id, .. } => harness.answered(at, id, &Reply::Value(None)),
            Order::Compare => harness.compared(at, true),
            Order::Inspect => {
                let records = harness.judged_nodes().into_iter().map(|node| (node, Dump::new())).collect();
                harness.inspected(at, &records);
            }
            Order::Over => break,
            other => panic!("unexpected order {other:?}"),
        }
    }
    let result = harness.finish(at).unwrap();
    let codes: BTreeSet<&str> = result.violations.iter().map(|violation| violation.code).collect();
    assert!(result.is_complete || codes.contains("CRASH"));
    codes.into_iter().collect()
}

/// Whether the order lets time pass in an idle period.
fn is_idle(harness: &Harness, order: &Order) -> bool {
    matches!((&harness.progress, order), (RunState::Idle(_), Order::Until(_)))
}

fn log(harness: &mut Harness, at: Duration, name: &'static str, text: &str) {
    let event = Event { level: Level::Info, name, text: text.to_owned() };
    harness.output_emitted(at, 0, &Output::Event(event));
}

#[test]
fn a_run_without_faults_keeps_all_promises() {
    assert_eq!(violations(&scenario(), |_, _, _| false), [""; 0]);
}

#[test]
fn a_node_that_does_not_reply_is_not_alive() {
    assert_eq!(violations(&scenario(), |_, _, order| matches!(order, Order::Request { .. })), ["ALIVE"]);
}

#[test]
fn the_expectations_of_a_scenario_are_judged() {
    let expecting = |is: Found| {
        let mut scenario = scenario();
        scenario.check.push(Expectation::Get { place: CheckedNodes::Everywhere, key: b"k".to_vec(), is });
        violations(&scenario, |_, _, _| false)
    };

    assert_eq!(expecting(Found::Absent), [""; 0]);
    assert_eq!(expecting(Found::Found), ["EXPECT"]);
}

#[test]
fn idle_nodes_must_not_send_data() {
    let sending = |message: Message| {
        violations(&scenario(), |harness, at, order| {
            if is_idle(harness, order) {
                let to = harness.nodes[1].settings.address.clone();
                for frame in codec::encode(&message, 1).unwrap() {
                    let _ = harness.send_frame(at, 0, &to, frame);
                }
            }
            false
        })
    };

    assert_eq!(sending(Message::Refuse(Refuse { reason: "because".into() })), [""; 0]);
    assert_eq!(sending(Message::Repair(Repair { entries: Vec::new() })), ["QUIET"]);
}

#[test]
fn idle_nodes_must_not_send_more_frames_than_probing_needs() {
    let frame = codec::encode(&Message::Refuse(Refuse { reason: "because".into() }), 1).unwrap().remove(0);
    let found = violations(&scenario(), |harness, at, order| {
        let to = harness.nodes[1].settings.address.clone();
        for _ in 0..if is_idle(harness, order) { 100_000 } else { 0 } {
            let _ = harness.send_frame(at, 0, &to, frame.clone());
        }
        false
    });

    assert_eq!(found, ["QUIET"]);
}

#[test]
fn a_node_must_not_panic() {
    let found = violations(&scenario(), |harness, at, order| {
        let fails = is_idle(harness, order);
        if fails {
            harness.node_failed(at, 0, "a panic".to_owned());
        }
        fails
    });

    assert_eq!(found, ["CRASH"]);
}

#[test]
fn a_damaged_frame_must_be_rejected() {
    let receive = |accepts: bool| {
        violations(&scenario(), |harness, at, order| {
            if is_idle(harness, order) {
                if accepts {
                    harness.damaged_frame_accepted(at, 0, 1);
                } else {
                    harness.frame_rejected(at, 0, 1);
                }
            }
            false
        })
    };

    assert_eq!(receive(false), [""; 0]);
    assert_eq!(receive(true), ["WIRE"]);
}

#[test]
fn a_running_node_must_not_be_declared_down_without_faults() {
    let down = |member: &str| {
        violations(&scenario(), |harness, at, order| {
            if is_idle(harness, order) {
                log(harness, at, "member-down", member);
            }
            false
        })
    };

    assert_eq!(down("x: no such member"), [""; 0]);
    assert_eq!(down("b at b:7000"), ["MEM-ACC"]);
}

#[test]
fn a_node_must_not_keep_changing_its_view_without_faults() {
    let found = violations(&scenario(), |harness, at, order| {
        if is_idle(harness, order) {
            for name in ["member-suspect", "member-refuted"].repeat(4) {
                log(harness, at, name, "b at b:7000");
            }
        }
        false
    });

    assert_eq!(found, ["NOFLAP"]);
}

#[test]
fn a_request_must_not_get_two_replies() {
    let answering = |times: usize| {
        let mut scenario = scenario();
        scenario.check.push(Expectation::Get {
            place: CheckedNodes::Everywhere,
            key: b"k".to_vec(),
            is: Found::Absent,
        });
        violations(&scenario, |harness, at, order| {
            let Order::Request { id, .. } = order else { return false };
            (0..times).for_each(|_| harness.answered(at, *id, &Reply::Value(None)));
            true
        })
    };

    assert_eq!(answering(1), [""; 0]);
    assert_eq!(answering(2), ["REPLY"]);
}

#[test]
fn idle_nodes_must_not_request_pull_streams() {
    let found = violations(&scenario(), |harness, at, order| {
        if is_idle(harness, order) {
            let (request, credit, selection, position) = (1, 1, Selection::All, None);
            let seen = DotDigest::Whole(DotSet::default());
            let to = harness.nodes[1].settings.address.clone();
            let message = Message::Pull(Pull { request, seen, position, selection, credit });
            harness.output_emitted(at, 0, &Output::Send { to, message });
        }
        false
    });

    assert_eq!(found, ["QUIET"]);
}

#[test]
fn a_timestamp_must_not_be_far_ahead_of_its_nodes_clock() {
    let judge = |ahead: u64| {
        let mut scenario = scenario();
        let (node, key, value) = ("a".to_owned(), b"k".to_vec(), "v".to_owned());
        let step = Step::Put { node, key, value, options: Default::default() };
        scenario.timeline.push(Timed { at: Duration::from_secs(1), step });
        violations(&scenario, |harness, at, order| {
            let Order::Request { id, request: Request::Put { .. }, .. } = order else {
                return false;
            };
            let stamp = Stamp { millis: START_MILLIS + at.as_millis() as u64 + ahead, counter: 0 };
            let dot = Dot { origin: Origin(1), seq: 1 };
            let id_of_version = VersionId { stamp, dot, uuid: Default::default() };
            harness.answered(at, *id, &Reply::Written { id: id_of_version, acked: 1 });
            true
        })
    };

    // The simulated disks are empty, so the acknowledged write is lost. That violates ORD, and the final reads show it.
    assert_eq!(judge(0), ["ORD", "PROMISE"]);
    assert_eq!(judge(1_000_000), ["HLC", "ORD", "PROMISE"]);
}

#[test]
fn a_level_that_rises_past_a_member_or_rises_twice_is_detected() {
    let violations = |second: fn(String) -> Step, rises: &[u16]| {
        let mut scenario = scenario();
        let step = |secs, step| Timed { at: Duration::from_secs(secs), step };
        scenario.timeline =
            vec![step(0, Step::Downgrade("b".into())), step(1, second("b".into())), step(3, Step::Heal)];
        violations(&scenario, |harness, at, order| {
            if matches!(order, Order::Until(until) if *until == Duration::from_secs(3)) {
                log(harness, at, "member-joined", "b at b:7000");
                for level in rises {
                    log(harness, at, "level-raised", &format!("the cluster is at level {level}"));
                }
            }
            false
        })
    };

    assert_eq!(violations(Step::Upgrade, &[11]), [""; 0]);
    assert_eq!(violations(Step::Downgrade, &[11]), ["LEVEL"]);
    assert_eq!(violations(Step::Upgrade, &[11, 11]), ["LEVEL"]);
}

#[test]
fn a_partition_that_its_owners_never_get_is_a_move_without_end() {
    let scenario = parse("s.yaml", "cluster: { nodes: a b, config: { placement: =1 } }").unwrap();
    let found = violations(&scenario, |harness, at, order| {
        let Order::ReadDisks = order else { return false };
        harness.disks_read(at, vec![Dump::new(); 2]);
        true
    });
    assert_eq!(found, ["L-MOVE"]);
}

#[test]
fn a_node_must_not_send_to_a_copy_of_its_cluster() {
    let scenario = parse("s.yaml", "{ cluster: { nodes: a b, later: x }, timeline: [1s copy a x] }").unwrap();
    let sending = |receiver: usize| {
        violations(&scenario, |harness, at, order| {
            let Order::Export(_) = order else { return false };
            let (to, reason) = (harness.nodes[receiver].settings.address.clone(), "because".into());
            harness.output_emitted(at, 0, &Output::Send { to, message: Message::Refuse(Refuse { reason }) });
            true
        })
    };
    assert_eq!(sending(1), [""; 0]);
    assert_eq!(sending(2), ["APART"]);
}

#[test]
fn members_that_never_connect_are_not_together() {
    let scenario = parse("test", "cluster: { nodes: a b }\nsites: { links: [b -> a] }").unwrap();
    assert_eq!(violations(&scenario, |_, _, _| false), ["TOGETHER"]);
}

#[test]
fn a_sentinel_must_name_a_node() {
    let scenario = parse("test", "cluster: { nodes: a b, config: { redis_port: 6379 } }").unwrap();
    let never_serves = |harness: &mut Harness, _, _: &Order| {
        harness.has_standing_tasks = false;
        false
    };
    assert_eq!(violations(&scenario, never_serves), ["NAMED"]);
}

#[test]
fn only_nodes_with_steady_links_between_them_must_list_each_other() {
    let yaml = "nodes: h b c\nsites: { links: [b <-> c, b -> h online=1m/10m] }";
    let missing = std::cell::RefCell::new(BTreeSet::new());

    violations(&parse("ship", yaml).unwrap(), |harness, at, order| {
        if matches!(order, Order::Inspect) {
            for node in harness.judged_nodes() {
                harness.disk_judged(at, node, Vec::new(), Default::default());
            }
        }
        let found = harness.violations.iter().filter(|one| one.code == promises::MEM_COMP);
        missing.borrow_mut().extend(found.map(|one| format!("{}: {}", one.node.as_ref().unwrap(), one.text)));
        false
    });

    assert_eq!(
        Vec::from_iter(missing.into_inner()),
        ["b: c runs but is missing from the table", "c: b runs but is missing from the table"]
    );
}
