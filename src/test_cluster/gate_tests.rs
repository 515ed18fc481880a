//! State × operation × policy × protocol. A node that does not know a row acts like one that does, or refuses and changes nothing.

use itertools::iproduct;

use super::behaviour_tests::Call::{self, *};
use super::behaviour_tests::{DOORS, Door, LATER, ask};
use super::tests::{config, text};
use super::*;
use crate::api::testbed::Bed;
use crate::protocol::completeness::Completeness;
use crate::storage::engine::Engine;
use crate::storage::partition::PartitionStore;
use crate::storage::{Batch, Read, Storage, Table};
use crate::{Mutation, ReadOptions};

const CALLS: [Call; 5] = [Get(""), Put(""), PutIfAbsent(""), Delete(""), Increment("")];
const KINDS: [&str; 5] = ["plain", "incremented", "counter", "siblings", "history"];

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Complete,
    /// Complete, but cut off since before the keys were written.
    Stale,
    Copying,
    Resyncing,
    Corrupt,
}

fn cases() -> impl Iterator<Item = (Door, Call, String)> {
    iproduct!(KINDS, DOORS, CALLS.into_iter().enumerate())
        .map(|(kind, door, (at, call))| (door, call, format!("{kind}/{door:?}/{at}")))
}

/// Two nodes. Each key has the value 5, and the second node is in this state.
fn cluster_in(state: State, is_cut_off: bool, placement: &[(&str, &str)]) -> TestCluster {
    let policies = ("policies", "counter/=counter,siblings/=siblings,history/=history:prefer-network");
    let config = config(&[&[policies, ("throttle_delay_ms", "1000")], placement].concat());
    let mut settings = config.settings();
    (settings.bounds.step_entries, settings.bootstrap_window, settings.timing.scrub_interval) =
        (10, Duration::from_secs(1), None);
    let is_new = matches!(state, State::Copying | State::Resyncing);
    let mut cluster = TestCluster::with_settings(1, if is_new { 1 } else { 2 }, settings, &config);
    cluster
        .run(cluster.store(0).apply((0..150).map(|number| Mutation::put(format!("early/{number}"), "v"))))
        .unwrap();
    cluster.settle();
    cluster.partition((state == State::Stale).then_some(1));
    let write = |key: String| {
        if key.starts_with(['i', 'c']) { Mutation::increment(key, 5) } else { Mutation::put(key, "5") }
    };
    cluster.run(cluster.store(0).apply(cases().map(|(.., key)| write(key)))).unwrap();
    cluster.advance(Duration::from_secs(5));
    if is_new {
        cluster.add_node();
        cluster.advance(Duration::from_secs(2));
    }
    cluster.partition(is_cut_off.then_some(1));
    if matches!(state, State::Resyncing | State::Corrupt) {
        edit_disk(&mut cluster, state);
        cluster.advance(Duration::from_secs(3));
    }
    cluster.advance(Duration::from_secs(if is_cut_off { 10 } else { 0 }));
    cluster
}

fn edit_disk(cluster: &mut TestCluster, state: State) {
    cluster.crash(1);
    let partition =
        cluster.config.placement_settings().map(|own| own.placement.partitions()[0]).unwrap_or_default();
    let engine = Engine::open_with(cluster.machines[1].disk.clone()).unwrap();
    let (mut disk, mut batch) = (PartitionStore::new(Box::new(engine), partition), Batch::default());
    for (.., key) in cases().filter(|_| state == State::Corrupt) {
        let mut record = disk.get(Table::Records, key.as_bytes()).unwrap().unwrap();
        *record.last_mut().unwrap() ^= 1;
        batch.put(Table::Records, key, record);
    }
    if state == State::Resyncing {
        Completeness::Resyncing.save(&mut batch);
    }
    disk.apply(batch).unwrap();
    disk.whole_mut().persist().unwrap();
    drop(disk);
    cluster.restart(1);
}

/// For each case, the answer of the second node, and the values with which the first one ends.
fn outcomes(state: State, is_cut_off: bool, placement: &[(&str, &str)]) -> Vec<(String, String)> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    let (_context, cluster) = (runtime.enter(), cluster_in(state, is_cut_off, placement));
    let (store, bed) = (cluster.store(1), Bed::over(cluster.store(1).clone()));
    // The text of a problem ends with the id of its request.
    let answer = |(door, call, key): (_, _, String)| {
        ask(&cluster, store, &bed, door, call, &key).split("request_id").next().unwrap().to_owned()
    };
    let answers: Vec<String> = cases().map(answer).collect();
    assert_eq!(store.is_filling().unwrap(), matches!(state, State::Copying | State::Resyncing));
    cluster.heal();
    cluster.advance(Duration::from_secs(5));
    cluster.settle();
    let end = |(.., key): (Door, Call, String)| {
        let values = cluster.run(cluster.store(0).get_all(key, ReadOptions::default())).unwrap();
        itertools::sorted(values.iter().map(|found| text(&found.value))).collect::<Vec<_>>().join(" ")
    };
    answers.into_iter().zip(cases().map(end)).collect()
}

#[test]
fn with_a_peer_each_request_ends_as_at_a_complete_node() {
    let right = outcomes(State::Complete, false, &[]);
    assert_eq!(
        right[..5].iter().map(|(answer, end)| format!("{answer}:{end}")).collect::<Vec<_>>(),
        ["5:5", "true:new", "false:5", "true:", "6:6"]
    );
    for (state, placement) in
        [(State::Copying, &[][..]), (State::Corrupt, &[]), (State::Corrupt, &[("placement", "=1x2")])]
    {
        for ((case, found), right) in cases().zip(outcomes(state, false, placement)).zip(&right) {
            assert_eq!(found, *right, "{state:?} {placement:?} {case:?}");
        }
    }
}

#[test]
fn without_a_peer_a_request_is_right_or_changes_nothing() {
    let (right, stale) = (outcomes(State::Complete, false, &[]), outcomes(State::Stale, true, &[]));
    for state in [State::Copying, State::Resyncing, State::Corrupt] {
        for (at, ((door, call, key), found)) in cases().zip(outcomes(state, true, &[])).enumerate() {
            let is_refused = (found.0 == LATER || found.0.contains("checksum")) && found.1 == "5";
            // A write without a condition is concurrent with the versions that its client has never been shown.
            let is_concurrent = found == stale[at]
                && match call {
                    Put(_) => state != State::Corrupt || key.starts_with("siblings"),
                    Delete(_) => state != State::Corrupt,
                    _ => false,
                };
            let must_work = key.starts_with("plain") && matches!(call, Put(_));
            assert!(
                found == right[at] || !must_work && (is_refused || is_concurrent),
                "{state:?} {door:?} {call:?} {key}: {found:?}"
            );
        }
    }
}

#[test]
fn a_pipeline_keeps_its_order_behind_an_unknown_row() {
    let cluster = cluster_in(State::Corrupt, false, &[]);
    let (store, key) = (cluster.store(1), "incremented/Store/0");
    let (sum, put) = cluster.run(futures_util::future::join(store.increment(key, 1), store.put(key, "last")));
    assert_eq!((sum.unwrap(), put.is_ok()), (6, true));
    assert_eq!(text(&cluster.run(store.get(key)).unwrap().unwrap().value), "last");
}
