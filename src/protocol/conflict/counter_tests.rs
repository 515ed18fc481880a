use bytes::Bytes;
use proptest::prelude::*;

use super::old_writer::link;
use super::*;
use crate::model::{Dot, DotSet, Lifetime, Origin, Policy, WallTime};
use crate::protocol::conflict::key_state::{KeyState, Known};
use crate::protocol::conflict::view;

/// A node that changes one counter.
struct Writer {
    origin: Origin,
    seq: u64,
    versions: Vec<Version>,
}

impl Writer {
    fn new(origin: u64) -> Writer {
        Writer { origin: Origin(origin), seq: 0, versions: Vec::new() }
    }

    fn change(&mut self, millis: u64, change: Change) {
        self.seq += 1;
        let (stamp, dot) = (Stamp { millis, counter: 0 }, Dot { origin: self.origin, seq: self.seq });
        let version = change.into_version(WallTime(millis), stamp, dot, WallTime(0));
        let none = DotSet::default();
        let known = Known { seen: &none, collected: &none };
        let key = KeyState { versions: &self.versions, known, millis, parts_since: Stamp::default() };
        let version = link(key, version);
        assert!(crate::protocol::conflict::validation::is_well_formed(&version), "{version:?}");
        self.versions = merge(&self.versions, &[version]);
    }

    fn add(&mut self, millis: u64, delta: i64) {
        self.change(millis, Change::Add { delta, lifetime: Lifetime::Keep });
    }

    fn take(&mut self, other: &Writer) {
        self.versions = merge(&self.versions, &other.versions);
    }

    fn value(&self, millis: u64) -> String {
        let shown = view::shown(Policy::Counter, &self.versions, millis);
        shown.map_or("-".into(), |version| String::from_utf8(version.value.to_vec()).unwrap())
    }
}

fn set(value: &str, ttl: Option<u64>) -> Change {
    let (value, content_type) = (Bytes::from(value.to_owned()), "text/plain".into());
    Change::Value { value, content_type, ttl: ttl.map(std::time::Duration::from_millis) }
}

#[test]
fn increments_on_two_nodes_add_up() {
    let (mut a, mut b) = (Writer::new(1), Writer::new(2));
    a.add(1, 5);
    b.take(&a);
    a.add(2, 1);
    b.add(2, -10);
    b.add(3, 2);
    a.take(&b);
    b.take(&a);
    assert_eq!([a.value(9), b.value(9)], ["-2", "-2"]);
    a.add(4, 1);
    b.take(&a);
    assert_eq!((b.value(9), b.versions.len()), ("-1".into(), 1));
}

#[test]
fn a_write_or_delete_undoes_earlier_increments_on_other_nodes() {
    let (mut a, mut b) = (Writer::new(1), Writer::new(2));
    a.add(1, 5);
    b.take(&a);
    b.add(2, 1);
    a.change(3, Change::Tombstone);
    a.take(&b);
    assert_eq!((a.value(9), a.versions.len()), ("-".into(), 1));
    a.add(4, 7);
    b.add(5, 1);
    b.take(&a);
    assert_eq!(b.value(9), "7");
    b.change(6, set("100", None));
    b.add(7, 1);
    a.take(&b);
    assert_eq!(a.value(9), "101");
}

#[test]
fn a_counter_starts_again_after_its_deadline() {
    let mut a = Writer::new(1);
    a.change(10, set("5", Some(10)));
    a.add(15, 1);
    assert_eq!([a.value(19), a.value(20)], ["6", "-"]);
    a.add(25, 1);
    assert_eq!(a.value(99), "1");
}

#[test]
fn an_increment_with_the_timestamp_of_a_delete_counts() {
    let (mut a, mut b) = (Writer::new(1), Writer::new(2));
    a.add(5, 3);
    b.change(5, Change::Tombstone);
    b.take(&a);
    assert_eq!(b.value(9), "3");
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// Three nodes write a value, and a fourth increments, all with one timestamp. Later increments count on top of one value.
    #[test]
    fn values_with_one_timestamp_do_not_add_up(steps in proptest::collection::vec((0_usize..3, 0_usize..4), 0..30)) {
        let mut nodes = [1, 2, 3, 4].map(Writer::new);
        for (node, value) in nodes.iter_mut().zip(["1000", "-200", "4000"]) {
            node.change(1, set(value, None));
        }
        nodes[3].add(1, 50);
        let mut sum = 4000;
        for (millis, (node, other)) in (2..).zip(steps) {
            if node == other {
                nodes[node].add(millis, 1);
                sum += 1;
                prop_assert_eq!(nodes[node].versions.len(), 1);
            } else {
                nodes[node].versions = merge(&nodes[node].versions, &nodes[other].versions);
            }
        }
        nodes[0].versions = nodes.iter().fold(Vec::new(), |all, node| merge(&all, &node.versions));
        prop_assert_eq!(nodes[0].value(99), sum.to_string());
    }

    /// Nodes increment and exchange their versions in any order. In the end, all have the sum of all increments.
    #[test]
    fn every_increment_counts_once(steps in proptest::collection::vec((0_usize..3, 0_usize..3, 1_i64..9), 1..40)) {
        let mut nodes = [Writer::new(1), Writer::new(2), Writer::new(3)];
        let (mut sum, mut millis) = (0, 0);
        for (node, other, delta) in steps {
            millis += 1;
            if node == other {
                nodes[node].add(millis, delta);
                sum += delta;
            } else {
                let versions = nodes[other].versions.clone();
                nodes[node].versions = merge(&nodes[node].versions, &versions);
            }
        }
        let all: Vec<Version> = nodes.iter().flat_map(|node| node.versions.clone()).collect();
        for node in &mut nodes {
            node.versions = merge(&node.versions, &all);
        }
        let expected = if sum == 0 { "-".to_owned() } else { sum.to_string() };
        prop_assert_eq!(nodes.each_ref().map(|node| node.value(millis)), [expected.clone(), expected.clone(), expected]);
    }
}
