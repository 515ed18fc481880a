//! Three nodes that change one key, and exchange its versions when a test says so.

use std::time::Duration;

use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::model::{Amount, Condition, DotSet, Lifetime, Retired};
use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::key_state::{KeyState, Known};
use crate::protocol::conflict::{admission, counter, merge as policies, validation, view};
use crate::storage::rows;

const A: usize = 0;
const B: usize = 1;
const C: usize = 2;

struct Nodes {
    policy: Policy,
    /// Whether they write counters as below cluster level 3.
    is_old: bool,
    rows: [Vec<Version>; 3],
    origins: [Origin; 3],
    seen: DotSet,
    millis: u64,
    writes: u16,
    settled: u32,
}

impl Nodes {
    fn new(policy: Policy) -> Nodes {
        let origins = [1, 2, 3].map(|number| Origin::new(1, number));
        let (rows, seen) = Default::default();
        Nodes { policy, is_old: false, rows, origins, seen, millis: 1, writes: 0, settled: u32::MAX }
    }

    fn at(&mut self, millis: u64) -> &mut Nodes {
        self.millis = millis;
        self
    }

    /// Returns whether the node has admitted the change.
    fn try_change(&mut self, node: usize, change: Change) -> bool {
        let (policy, millis, versions) = (self.policy, self.millis, &self.rows[node]);
        let known = Known { seen: &self.seen, collected: &self.seen };
        let key = KeyState { versions, known, millis, parts_since: Stamp::default() };
        if admission::refuse(policy, key, &Condition::None, &change).is_some() {
            return false;
        }
        self.writes += 1;
        let (stamp, dot) = (
            Stamp { millis, counter: self.writes },
            Dot { origin: self.origins[node], seq: self.writes.into() },
        );
        let version = if !self.is_old && is_written(policy, versions, &change) {
            write(
                policy,
                key,
                CellWriter {
                    stamp,
                    dot,
                    author_joined: WallTime(0),
                    lost: 0,
                    delivered: 0,
                    settled: self.settled,
                },
                change,
            )
        } else {
            let version = change.into_version(WallTime(millis), stamp, dot, WallTime(0));
            if policy == Policy::Counter { counter::old_writer::link(key, version) } else { version }
        };
        assert!(validation::is_well_formed(&version), "{version:?}");
        let mut bytes = Vec::new();
        rows::encode_causality(&mut bytes, &version.causality);
        assert_eq!(rows::decode_causality(&bytes).as_ref(), Some(&version.causality));
        let row = vec![version];
        assert_eq!(policies::merge(policy, versions, &row), row, "a write includes all that it replaces");
        self.rows[node] = row;
        true
    }

    fn change(&mut self, node: usize, change: Change) -> &mut Nodes {
        assert!(self.try_change(node, change));
        self
    }

    fn add(&mut self, node: usize, delta: i64) -> &mut Nodes {
        self.change(node, Change::Add { delta, lifetime: Lifetime::Keep })
    }

    fn set(&mut self, node: usize, value: &str, ttl: Option<u64>) -> &mut Nodes {
        self.change(node, set(value, ttl))
    }

    fn delete(&mut self, node: usize) -> &mut Nodes {
        self.change(node, Change::Tombstone)
    }

    fn expire(&mut self, node: usize, ttl: Option<u64>) -> &mut Nodes {
        self.change(node, expire(ttl))
    }

    fn send(&mut self, from: usize, to: usize) -> &mut Nodes {
        self.rows[to] = policies::merge(self.policy, &self.rows[to], &self.rows[from]);
        self
    }

    fn meet(&mut self) -> &mut Nodes {
        self.send(A, B).send(B, C).send(C, A).send(A, B);
        assert!(self.rows[A] == self.rows[B] && self.rows[B] == self.rows[C]);
        self
    }

    /// All nodes go on in this generation, and retire the earlier ones.
    fn retire_below(&mut self, below: u32) -> &mut Nodes {
        self.origins = [1, 2, 3].map(|number| Origin::new(below, number));
        self.seen.adopt(Retired { below, ..Retired::default() });
        self
    }

    /// The node garbage-collects the key.
    fn collect(&mut self, node: usize) -> &mut Nodes {
        assert_eq!(self.shown(node), None);
        self.rows[node].clear();
        self
    }

    fn shown(&self, node: usize) -> Option<Version> {
        let joined = joined(self.policy, &self.rows[node], self.millis)
            .filter(|_| applies(self.policy, &self.rows[node]));
        assert!(joined.is_none_or(|joined| validation::is_well_formed(&joined)));
        view::shown(self.policy, &self.rows[node], self.millis).map(Cow::into_owned)
    }

    /// The value at the first node with its deadline, such as `5 until 60`.
    fn read(&self) -> String {
        let Some(Version { value, expires_at, .. }) = self.shown(A) else { return "absent".into() };
        let until = expires_at.map(|deadline| format!(" until {deadline}")).unwrap_or_default();
        format!("{}{until}", String::from_utf8_lossy(&value))
    }
}

fn set(value: &str, ttl: Option<u64>) -> Change {
    let (value, content_type) = (Bytes::from(value.to_owned()), "text/plain".into());
    Change::Value { value, content_type, ttl: ttl.map(Duration::from_millis) }
}

fn expire(ttl: Option<u64>) -> Change {
    Change::Expire(ttl.map_or(Lifetime::Forever, |ttl| Lifetime::For(Duration::from_millis(ttl))))
}

fn lww() -> Nodes {
    Nodes::new(Policy::Lww)
}

/// Runs a test under both policies that have increments.
fn with_counters(test: impl Fn(&mut Nodes)) {
    test(&mut lww());
    test(&mut Nodes::new(Policy::Counter));
}

#[test]
fn a_change_of_the_deadline_loses_to_a_delete_and_to_a_later_write() {
    let mut nodes = lww();
    nodes.set(A, "admin", Some(99)).meet().at(2).delete(A).at(3).expire(B, Some(500));
    assert_eq!(nodes.meet().read(), "absent");

    nodes.at(4).set(A, "admin", None).meet().set(A, "guest", Some(10)).at(5).expire(B, Some(500));
    assert_eq!(nodes.meet().read(), "guest until 14");
    assert_eq!((nodes.rows[A].len(), of(&nodes.rows[A][0])), (1, None), "the key is plain again");
}

#[test]
fn of_concurrent_deadlines_the_longest_wins_and_a_later_change_can_shorten_it() {
    let mut nodes = lww();
    let tag = nodes.set(A, "v", Some(100)).meet().shown(A).unwrap().uuid();
    nodes.expire(B, Some(500)).expire(A, Some(20)).expire(A, Some(10));
    assert_eq!(nodes.meet().read(), "v until 501");
    assert_eq!(nodes.expire(C, Some(5)).meet().read(), "v until 6");
    assert_eq!(nodes.expire(A, None).expire(B, Some(9)).meet().read(), "v");
    let shown = nodes.shown(A).unwrap();
    assert_eq!((shown.uuid(), shown.content_type.as_str()), (tag, "text/plain"));
}

#[test]
fn rate_limiters_on_two_nodes_add_up_in_each_window() {
    with_counters(|nodes| {
        for start in [1, 100, 200] {
            nodes.at(start).add(A, 1).expire(A, Some(60)).add(B, 2).expire(B, Some(60));
            assert_eq!(nodes.meet().read(), format!("3 until {}", start + 60));
        }
        for start in [300, 400] {
            nodes.at(start).set(A, "0", Some(60)).add(A, 1).set(B, "0", Some(60)).add(B, 2);
            assert_eq!(nodes.meet().read(), format!("3 until {}", start + 60));
        }
        assert_eq!(nodes.at(460).read(), "absent");
    });
}

#[test]
fn a_deadline_ends_concurrent_increments_before_it_but_none_after_it() {
    with_counters(|nodes| {
        nodes.add(A, 1).add(C, 2).meet().add(B, 4).expire(A, Some(59)).at(70).add(C, 8);
        assert_eq!(nodes.send(B, A).at(59).read(), "7 until 60");
        assert_eq!(nodes.at(70).read(), "absent");
        assert_eq!(nodes.meet().read(), "8");
    });
}

#[test]
fn a_clock_that_is_behind_does_not_put_a_deadline_over_later_increments() {
    with_counters(|nodes| {
        nodes.add(A, 1).meet().expire(A, Some(59)).at(200).add(B, 2);
        assert_eq!(nodes.meet().at(30).read(), "2");
        assert_eq!(nodes.at(61).add(A, 4).at(200).meet().read(), "6");
    });
}

#[test]
fn an_increment_after_a_shorter_deadline_keeps_the_deadline_that_its_node_knew() {
    with_counters(|nodes| {
        nodes.set(A, "10", Some(99)).add(A, 1).meet().expire(A, Some(9)).at(20).add(B, 2);
        assert_eq!(nodes.meet().read(), "2 until 100");
        assert_eq!(nodes.at(100).read(), "absent");
    });
}

#[test]
fn a_deadline_that_was_shortened_does_not_hide_the_shorter_one() {
    with_counters(|nodes| {
        nodes.add(A, 1).expire(A, Some(99)).meet().expire(A, Some(199)).send(A, B).add(B, 2);
        nodes.expire(A, Some(9)).at(20).add(C, 4);
        assert_eq!(nodes.meet().read(), "4 until 100");
        assert_eq!(nodes.at(100).read(), "absent");
    });
}

#[test]
fn a_deadline_ends_an_increment_that_a_third_node_saw_before_it() {
    with_counters(|nodes| {
        nodes.add(A, 1).expire(A, Some(49)).send(A, B).expire(A, Some(59));
        nodes.add(C, 2).send(C, B).add(B, 4).at(70).add(C, 8);
        assert_eq!(nodes.meet().read(), "8");
    });
}

#[test]
fn a_node_that_missed_a_renewal_does_not_wipe_the_count() {
    with_counters(|nodes| {
        nodes.set(A, "10", None).add(A, 5).expire(A, Some(59)).meet();
        nodes.at(30).expire(A, Some(570)).add(B, 100).at(70).add(B, 1).expire(B, Some(60));
        assert_eq!(nodes.shown(B).unwrap().value, "1");
        assert_eq!(nodes.meet().read(), "116 until 600");
    });
}

#[test]
fn windows_that_ended_on_both_sides_of_a_partition_stay_ended() {
    with_counters(|nodes| {
        nodes.add(A, 1).add(B, 1).meet().expire(A, Some(50)).meet();
        for start in [60, 120, 180] {
            nodes.at(start).add(A, 1).expire(A, Some(50)).at(start + 25).add(B, 10).expire(B, Some(50));
        }
        assert_eq!(nodes.meet().read(), "11 until 255");
    });
}

#[test]
fn a_key_starts_again_on_a_node_that_has_collected_it_before_the_others() {
    with_counters(|nodes| {
        nodes.set(A, "100", Some(9)).add(A, 5).meet().at(50).collect(A).add(A, 1).expire(A, Some(60));
        assert_eq!(nodes.meet().read(), "1 until 110");
        nodes.at(200).collect(B).set(B, "7", None).expire(B, Some(60));
        assert_eq!(nodes.meet().read(), "7 until 260");
        nodes.delete(A).meet().at(210).collect(C).add(C, 2).expire(C, Some(5));
        assert_eq!(nodes.meet().read(), "2 until 215");
    });
}

#[test]
fn a_write_or_delete_replaces_only_the_increments_that_it_has_seen() {
    with_counters(|nodes| {
        nodes.set(A, "1000", None).add(B, 5).meet().add(B, 1).delete(A);
        assert_eq!(nodes.meet().read(), "1");
        assert_eq!(nodes.add(B, 2).set(A, "40", None).meet().read(), "42");
    });
    assert_eq!(lww().add(B, 2).set(A, "text", None).meet().read(), "text");
}

#[test]
fn the_tag_changes_when_an_earlier_increment_arrives() {
    let mut nodes = lww();
    let before = nodes.add(B, 1).add(A, 1).shown(A).unwrap().uuid();
    assert_ne!(nodes.meet().shown(A).unwrap().uuid(), before);
}

#[test]
fn increments_count_near_the_limit_and_with_fractions() {
    with_counters(|nodes| {
        for _ in 0..300 {
            nodes.add(A, i64::MAX).meet().add(B, -i64::MAX).meet();
        }
        nodes.add(A, i64::MAX - 1).add(A, 1);
        assert!(!nodes.try_change(A, Change::Add { delta: 1, lifetime: Lifetime::Keep }));
        assert_eq!(nodes.meet().read(), i64::MAX.to_string());
    });
    let add = |text: &str| Change::AddDecimal {
        delta: Amount::parse(text.as_bytes()).unwrap(),
        lifetime: Lifetime::Keep,
    };
    assert_eq!(
        lww().set(A, "1e1", None).meet().change(A, add("0.1")).change(B, add("0.2")).meet().read(),
        "10.3"
    );
    assert!(!Nodes::new(Policy::Counter).try_change(A, add("0.5")));
}

#[test]
fn counters_from_before_the_level_add_up_with_cells() {
    let mut nodes = Nodes { is_old: true, ..Nodes::new(Policy::Counter) };
    nodes.add(C, 9).meet().at(2).set(A, &i64::MAX.to_string(), Some(98)).send(A, B).add(B, 100 - i64::MAX);
    nodes.send(B, A).add(A, 10).add(B, 20).is_old = false;
    assert_eq!(nodes.add(A, 1).meet().read(), "131 until 100");
    assert_eq!(nodes.at(100).add(B, 1).meet().read(), "1");
}

#[test]
fn a_write_replaces_a_concurrent_one_from_before_the_level() {
    for (change, expected) in [(set("700", None), "703"), (Change::Tombstone, "3")] {
        let mut nodes = Nodes { is_old: true, ..Nodes::new(Policy::Counter) };
        nodes.set(B, "60", None).add(B, 1).is_old = false;
        assert_eq!(nodes.at(2).add(B, 2).change(A, change).meet().read(), expected);
        assert_eq!(nodes.add(C, 0).meet().read(), expected);
    }
}

#[test]
fn the_shares_of_retired_origins_are_folded() {
    with_counters(|nodes| {
        for generation in 2..30 {
            nodes.origins = [1, 2, 3].map(|number| Origin::new(generation, number));
            nodes.seen.adopt(Retired { below: generation - 1, ..Retired::default() });
            nodes.at(generation.into()).add(A, 1).add(B, 1).meet();
        }
        assert_eq!(nodes.add(C, 1).meet().read(), "57");
        assert_eq!(of(&nodes.rows[A][0]).unwrap().shares.len(), 5);
        assert_eq!(nodes.add(A, 1).delete(B).meet().read(), "1");
    });
}

#[test]
fn a_renewal_brings_back_increments_that_were_folded_as_expired() {
    with_counters(|nodes| {
        nodes.add(A, 1).expire(A, Some(100)).meet().retire_below(2);
        let retired = std::mem::take(&mut nodes.seen);
        nodes.at(50).expire(B, Some(1000)).seen = retired;
        assert_eq!(nodes.at(200).add(A, 2).read(), "2");
        nodes.send(A, C).add(C, 4).send(B, A);
        assert_eq!(nodes.read(), "3 until 1050");
        assert_eq!(nodes.add(A, 8).meet().read(), "15 until 1050");
        assert_eq!(nodes.at(1050).read(), "absent");
    });
}

#[test]
fn expired_shares_stay_while_a_renewal_that_lacks_some_may_arrive() {
    with_counters(|nodes| {
        nodes.origins[B] = Origin::new(2, 2);
        nodes.add(A, 1).expire(A, Some(100)).meet();
        nodes.at(50).expire(B, Some(1000)).add(A, 2).at(200).add(A, 4);
        nodes.retire_below(2).settled = 0;
        assert_eq!(nodes.add(A, 8).meet().read(), "15 until 1050");
    });
}

#[test]
fn a_folded_sum_without_expired_increments_loses_to_a_renewed_one() {
    with_counters(|nodes| {
        nodes.origins[B] = Origin::new(2, 2);
        nodes.add(A, -100).expire(A, Some(100)).meet();
        nodes.at(50).expire(B, Some(1000)).at(200).add(A, 1).send(A, B).retire_below(2);
        assert_eq!(nodes.add(A, 2).add(B, 4).meet().read(), "-93 until 1050");
    });
}

#[test]
fn the_shares_that_wait_for_a_renewal_have_a_limit() {
    let mut nodes = lww();
    nodes.add(A, 1).expire(A, Some(100)).at(200).settled = 0;
    for generation in 2..1030 {
        nodes.retire_below(generation).add(A, 1);
    }
    assert_eq!((nodes.read().as_str(), of(&nodes.rows[A][0]).unwrap().shares.len()), ("1028", 4));
}

#[test]
fn an_increment_after_a_known_end_counts_although_its_clock_is_behind() {
    for is_folded in [false, true] {
        let mut nodes = lww();
        nodes.add(A, 1).expire(A, Some(100));
        nodes.origins[A] = Origin::new(2, 1);
        nodes.at(200).add(A, 2).meet().at(50).add(B, 4).meet();
        nodes.origins[C] = Origin::new(2, 3);
        if is_folded {
            nodes.seen.adopt(Retired { below: 2, ..Retired::default() });
        }
        assert_eq!(nodes.at(300).add(A, 8).add(C, 16).meet().read(), "30");
    }
}

#[test]
fn a_key_refuses_the_shares_of_too_many_processes_but_can_be_written() {
    let mut nodes = lww();
    nodes.add(A, 1);
    let Causality::Cell(cell) = &mut nodes.rows[A][0].causality else { panic!("an increment writes a cell") };
    let id = cell.shares[0].id;
    for number in 10..2057 {
        cell.share_mut(crate::model::cell::ShareId { origin: Origin::new(1, number), ..id }, WallTime(0));
    }
    assert!(!nodes.try_change(A, expire(None)));
    assert!(nodes.try_change(A, Change::Tombstone));
}

#[derive(Clone, Debug)]
enum Operation {
    Add,
    Set(Option<u64>),
    Delete,
    Expire(Option<u64>),
    Send(usize),
    Wait(u64),
}

fn operations() -> impl Strategy<Value = Vec<(usize, Operation)>> {
    let ttl = || proptest::option::weighted(0.8, 1_u64..30);
    let operation = prop_oneof![
        5 => Just(Operation::Add),
        1 => ttl().prop_map(Operation::Set),
        1 => Just(Operation::Delete),
        2 => ttl().prop_map(Operation::Expire),
        5 => (0_usize..3).prop_map(Operation::Send),
        3 => (1_u64..15).prop_map(Operation::Wait),
    ];
    proptest::collection::vec((0_usize..3, operation), 1..50)
}

impl Nodes {
    /// Carries out an operation. An increment adds `bit`.
    fn play(&mut self, node: usize, operation: &Operation, bit: i64) {
        match *operation {
            Operation::Add => drop(self.add(node, bit)),
            Operation::Set(ttl) => drop(self.set(node, "0", ttl)),
            Operation::Delete => drop(self.delete(node)),
            Operation::Expire(ttl) => drop(self.try_change(node, expire(ttl))),
            Operation::Send(to) => drop(self.send(node, to)),
            Operation::Wait(time) => self.millis += time,
        }
    }

    fn number(&self, node: usize) -> i64 {
        self.shown(node).map_or(0, |version| counter::number(&version.value).unwrap())
    }
}

fn policy() -> impl Strategy<Value = Policy> {
    prop_oneof![Just(Policy::Lww), Just(Policy::Counter)]
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// A node may collect the key whenever it is absent.
    #[test]
    fn connected_nodes_behave_like_one(policy in policy(), operations in operations()) {
        let (mut nodes, mut model) = (Nodes::new(policy), None::<(i64, Option<u64>)>);
        for (bit, (node, operation)) in operations.iter().enumerate() {
            nodes.play(*node, operation, 1 << bit);
            let deadline = |ttl: Option<u64>| ttl.map(|ttl| nodes.millis + ttl);
            model = match *operation {
                Operation::Add => Some(model.map_or((1 << bit, None), |(sum, until)| (sum + (1 << bit), until))),
                Operation::Set(ttl) => Some((0, deadline(ttl))),
                Operation::Delete => None,
                Operation::Expire(ttl) => model.map(|(sum, _)| (sum, deadline(ttl))),
                Operation::Send(_) | Operation::Wait(_) => model,
            };
            model = model.filter(|(_, until)| until.is_none_or(|until| nodes.millis < until));
            nodes.meet();
            let shown = nodes.shown(A).map(|version| (nodes.number(A), version.expires_at.map(|until| until.0)));
            prop_assert_eq!(shown, model);
            if model.is_none() && bit % 2 == 0 {
                nodes.collect(*node);
            }
        }
    }

    /// Each increment adds a bit of its own, so a value tells which ones count.
    #[test]
    fn an_increment_counts_until_a_write_has_seen_it_or_a_deadline_follows_it(policy in policy(), operations in operations()) {
        let mut nodes = Nodes::new(policy);
        let (mut known, mut removed) = ([0_i64; 3], [0_i64; 3]);
        let (mut made, mut deadlines) = (Vec::new(), Vec::new());
        for (bit, (node, operation)) in operations.iter().enumerate() {
            nodes.play(*node, operation, 1 << bit);
            match *operation {
                Operation::Add => {
                    known[*node] |= 1 << bit;
                    made.push((nodes.millis, 1_i64 << bit));
                }
                Operation::Set(_) | Operation::Delete => removed[*node] = known[*node],
                Operation::Send(to) => (known[to], removed[to]) = (known[to] | known[*node], removed[to] | removed[*node]),
                Operation::Expire(_) | Operation::Wait(_) => {}
            }
            if let Operation::Set(Some(ttl)) | Operation::Expire(Some(ttl)) = *operation {
                deadlines.push(nodes.millis + ttl);
            }
            let passed = deadlines.iter().copied().filter(|deadline| *deadline <= nodes.millis).max().unwrap_or(0);
            let recent: i64 = made.iter().filter(|(at, _)| *at >= passed).map(|(_, bit)| bit).sum();
            for node in [A, B, C] {
                let (shown, most) = (nodes.number(node), known[node] & !removed[node]);
                prop_assert_eq!(shown & !most, 0, "node {} counts too much", node);
                prop_assert_eq!(most & recent & !shown, 0, "node {} has lost an increment", node);
            }
        }
    }

    #[test]
    fn an_increment_that_was_shown_with_a_deadline_ends(operations in operations(), skews in [0_u64..20, 0..20, 0..20]) {
        let (mut nodes, mut mortal) = (lww(), 0);
        for (bit, (node, operation)) in operations.into_iter().enumerate() {
            let operation = match operation {
                Operation::Set(ttl) | Operation::Expire(ttl) => Operation::Expire(ttl.or(Some(60))),
                Operation::Delete => Operation::Expire(Some(2)),
                other => other,
            };
            let writes = nodes.writes;
            nodes.millis += skews[node];
            nodes.play(node, &operation, 1 << bit);
            if nodes.writes > writes && nodes.rows[node][0].expires_at.is_some() {
                mortal |= nodes.number(node);
            }
            nodes.millis -= skews[node];
        }
        prop_assert_eq!(nodes.meet().at(10_000).number(A) & mortal, 0);
    }

    #[test]
    fn merging_is_commutative_associative_and_idempotent(policy in policy(), operations in operations()) {
        let mut nodes = Nodes::new(policy);
        operations.iter().for_each(|(node, operation)| nodes.play(*node, operation, 1));
        let ([a, b, c], merge) = (&nodes.rows, |a: &[Version], b: &[Version]| policies::merge(policy, a, b));
        prop_assert_eq!(merge(a, b), merge(b, a));
        prop_assert_eq!(merge(&merge(a, b), c), merge(a, &merge(b, c)));
        prop_assert_eq!(&merge(a, a), a);
    }
}
