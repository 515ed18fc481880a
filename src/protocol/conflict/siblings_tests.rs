//! Property tests of sibling merges, for all states of a small cluster and for random states. The individual tests at
//! the end are cases that earlier designs handled incorrectly.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::model::{Stamp, WallTime};

fn dot(origin: u64, seq: u64) -> Dot {
    Dot { origin: Origin(origin), seq }
}

fn dots(dots: &[Dot]) -> DotSet {
    dots.iter().copied().collect()
}

/// The version with this dot, which replaces `replaced`. Every fourth write is a delete.
fn version(dot: Dot, replaced: &DotSet) -> Version {
    let tombstone = dot.seq.is_multiple_of(4);
    let text = if tombstone { String::new() } else { format!("{dot}") };
    Version {
        stamp: Stamp { millis: 1_000 + dot.seq, counter: 0 },
        dot,
        author_joined: WallTime(dot.origin.0),
        causality: Causality::Replaces(replaced.clone()),
        votes: 0,
        vote_winner: None,
        tombstone,
        expires_at: None,
        content_type: "text/plain".into(),
        value: text.into(),
    }
}

/// A replica of one key.
#[derive(Clone, Debug, Default, PartialEq)]
struct Replica {
    row: Vec<Version>,
    seen: DotSet,
    collected: DotSet,
}

impl Replica {
    fn known(&self) -> Known<'_> {
        Known { seen: &self.seen, collected: &self.collected }
    }

    fn token(&self) -> Saw {
        Saw::Token(Token { context: token_context(&self.row, self.known()), stamp: Stamp::default() })
    }

    fn write(&mut self, dot: Dot, saw: &Saw) -> DotSet {
        let replaced = replaced_by(saw, &self.row, self.known(), 0);
        self.seen.insert(dot);
        self.row = merge(&self.row, &[version(dot, &replaced)]);
        replaced
    }

    /// Receives all versions and then all dots of another replica.
    fn hear(&mut self, other: &Replica) {
        self.row = merge(&self.row, &other.row);
        self.seen.union(&other.seen);
    }

    fn held(&self) -> Vec<Dot> {
        self.row.iter().map(|version| version.dot).collect()
    }
}

#[track_caller]
fn assert_laws(a: &[Version], b: &[Version], c: &[Version]) {
    assert_eq!(merge(a, b), merge(b, a), "commutative");
    assert_eq!(merge(&merge(a, b), c), merge(a, &merge(b, c)), "associative");
    assert_eq!(merge(a, a), merge(&[], a), "idempotent");
    assert_eq!(merge(&merge(a, b), b), merge(a, b), "and again");
}

/// All sets of three writes in which each one replaces none, one or both of the earlier ones.
fn every_world() -> Vec<Vec<Version>> {
    let named = [dot(1, 1), dot(2, 1), dot(3, 1)];
    let close = |of: &[DotSet], saw: &[usize]| {
        let mut out = DotSet::default();
        for &at in saw {
            out.insert(named[at]);
            out.union(&of[at]);
        }
        out
    };
    let mut worlds = Vec::new();
    for second in [vec![], vec![0]] {
        for third in [vec![], vec![0], vec![1], vec![0, 1]] {
            let mut replaced = vec![DotSet::default()];
            replaced.push(close(&replaced, &second));
            replaced.push(close(&replaced, &third));
            worlds.push((0..3).map(|at| version(named[at], &replaced[at])).collect());
        }
    }
    worlds
}

#[test]
fn merges_of_all_sets_of_three_writes_follow_the_laws() {
    let mut triples = 0;
    for world in every_world() {
        let set = |bits: usize| -> Vec<Version> {
            (0..3).filter(|at| bits >> at & 1 == 1).map(|at| world[at].clone()).collect()
        };
        for a in 0..8 {
            for b in 0..8 {
                for c in 0..8 {
                    assert_laws(&set(a), &set(b), &set(c));
                    triples += 1;
                }
            }
        }
    }
    assert_eq!(triples, 8 * 512);
}

/// An event at the replicas of one key.
#[derive(Clone, Debug)]
enum Happens {
    /// A client writes at a replica, perhaps with a token from a read at another one.
    Writes { at: usize, read_at: Option<usize>, token: bool },
    /// A replica receives everything from another one.
    Tells { from: usize, to: usize },
    /// A replica receives one version, as in a push or a repair.
    Slips { from: usize, to: usize, which: prop::sample::Index },
}

fn histories() -> impl Strategy<Value = Vec<Happens>> {
    let writes = (0_usize..3, proptest::option::of(0_usize..3), any::<bool>())
        .prop_map(|(at, read_at, token)| Happens::Writes { at, read_at, token });
    let tells = (0_usize..3, 0_usize..3).prop_map(|(from, to)| Happens::Tells { from, to });
    let slips = (0_usize..3, 0_usize..3, any::<prop::sample::Index>())
        .prop_map(|(from, to, which)| Happens::Slips { from, to, which });
    vec(prop_oneof![3 => writes, 1 => tells, 2 => slips], 1..40)
}

/// The replicas after some events, all versions that were written, and the dots that each of them replaced.
struct Told {
    replicas: Vec<Replica>,
    all: Vec<Version>,
    replaced: Vec<(Dot, DotSet)>,
}

impl Told {
    fn of(history: &[Happens]) -> Told {
        let mut told = Told { replicas: vec![Replica::default(); 3], all: Vec::new(), replaced: Vec::new() };
        for happens in history {
            match happens {
                Happens::Writes { at, read_at, token } => {
                    let token =
                        if *token { told.replicas[read_at.unwrap_or(*at)].token() } else { Saw::Nothing };
                    let dot = dot(*at as u64 + 1, told.replicas[*at].seen.last(Origin(*at as u64 + 1)) + 1);
                    let replaced = told.replicas[*at].write(dot, &token);
                    told.all.push(version(dot, &replaced));
                    told.replaced.push((dot, replaced));
                }
                Happens::Tells { from, to } => {
                    let from = told.replicas[*from].clone();
                    told.replicas[*to].hear(&from);
                }
                Happens::Slips { from, to, which } => {
                    let row = told.replicas[*from].row.clone();
                    if !row.is_empty() {
                        let version = which.get(&row).clone();
                        told.replicas[*to].seen.insert(version.dot);
                        told.replicas[*to].row = merge(&told.replicas[*to].row, &[version]);
                    }
                }
            }
        }
        told
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(2_000))]

    #[test]
    fn merges_of_random_writes_follow_the_laws(history in histories(), picks in vec(any::<u64>(), 3)) {
        let all = Told::of(&history).all;
        let set = |bits: u64| -> Vec<Version> {
            all.iter().enumerate().filter(|(at, _)| bits >> (at % 64) & 1 == 1).map(|(_, it)| it.clone()).collect()
        };
        assert_laws(&set(picks[0]), &set(picks[1]), &set(picks[2]));
    }

    #[test]
    fn the_result_does_not_depend_on_order_or_repetition(
        history in histories(), order in vec(any::<prop::sample::Index>(), 0..60)
    ) {
        let all = Told::of(&history).all;
        if !all.is_empty() {
            let one = |row: Vec<Version>, version: &Version| merge(&row, std::slice::from_ref(version));
            let straight = all.iter().fold(Vec::new(), one);
            let mixed = order.iter().map(|index| index.get(&all)).chain(all.iter().rev());
            prop_assert_eq!(mixed.fold(Vec::new(), one), straight);
        }
    }

    #[test]
    fn replicas_converge_after_a_full_exchange(history in histories()) {
        let mut told = Told::of(&history);
        for _ in 0..2 {
            for (from, to) in [(0, 1), (1, 2), (2, 0), (0, 1)] {
                let from = told.replicas[from].clone();
                told.replicas[to].hear(&from);
            }
        }
        let rows: Vec<&Vec<Version>> = told.replicas.iter().map(|replica| &replica.row).collect();
        prop_assert_eq!(rows[0], rows[1]);
        prop_assert_eq!(rows[1], rows[2]);
        prop_assert_eq!(rows[0], &merge(&[], &told.all), "the merge of all writes");
    }

    #[test]
    fn only_a_write_that_saw_a_value_replaces_it(history in histories()) {
        let told = Told::of(&history);
        let held: BTreeSet<Dot> = merge(&[], &told.all).iter().map(|version| version.dot).collect();
        for (dot, _) in &told.replaced {
            let is_replaced = told.replaced.iter().any(|(_, replaced)| replaced.contains(*dot));
            prop_assert_eq!(held.contains(dot), !is_replaced, "{}", dot);
        }
    }

    #[test]
    fn replaced_sets_are_transitively_closed(history in histories()) {
        let told = Told::of(&history);
        for (_, outer) in &told.replaced {
            for (dot, inner) in &told.replaced {
                prop_assert!(!outer.contains(*dot) || outer.includes(inner));
            }
        }
    }
}

#[test]
fn a_deleted_value_that_all_nodes_had_seen_does_not_return() {
    let mut a = Replica::default();
    a.write(dot(1, 3), &Saw::Nothing);
    let b = a.clone();

    a.write(dot(1, 4), &a.token());

    assert_eq!(merge(&a.row, &b.row), a.row);
    assert_eq!(a.held(), [dot(1, 4)]);
}

#[test]
fn a_token_includes_the_versions_that_its_values_replaced() {
    // Replica b replaced d by e, and a has not received e. A client reads e at b and deletes it at a.
    let mut a = Replica::default();
    a.write(dot(1, 1), &Saw::Nothing);
    let mut b = a.clone();
    b.write(dot(2, 1), &b.token());

    a.write(dot(1, 4), &b.token());

    assert!(!a.seen.contains(dot(2, 1)), "a token marks nothing as seen");
    assert_eq!(a.held(), [dot(1, 4)]);
    assert_eq!(merge(&b.row, &a.row), a.row);
}

#[test]
fn a_token_adds_nothing_to_the_dots_that_a_node_has_seen() {
    let mut c = Replica::default();
    let token = Token { context: dots(&[dot(1, 7)]), stamp: Stamp::default() };

    c.write(dot(3, 1), &Saw::Token(token));

    assert!(!c.seen.contains(dot(1, 7)));
    assert_eq!(replaces(&c.row[0]), dots(&[dot(1, 7)]));
}

#[test]
fn a_version_names_one_run_per_writer_and_no_garbage_collected_dots() {
    let mut a = Replica::default();
    for seq in (1..=1_000).filter(|seq| seq % 4 > 0) {
        // The missing numbers are writes of other keys.
        a.seen.insert_run(Origin(1), 1, seq);
        a.write(dot(1, seq), &a.token());
    }
    assert_eq!(context(&a.row, a.known()).iter().collect::<Vec<_>>(), [(Origin(1), 1, 999)]);

    a.collected = a.seen.clone();
    a.write(dot(2, 1), &a.token());
    assert_eq!(replaces(&a.row[0]), dots(&[dot(1, 999)]), "what replaced the rest is collected everywhere");
}

#[test]
fn a_write_forgets_only_collected_siblings() {
    let (first, second) = (dots(&[dot(1, 1)]), dots(&[dot(1, 1), dot(2, 1)]));
    let (settled, recent) = (version(dot(3, 1), &second), version(dot(4, 1), &first));
    let collected = dots(&[dot(1, 1), dot(2, 1), dot(3, 1)]);
    let mut a = Replica { row: vec![settled.clone(), recent.clone()], seen: collected.clone(), collected };

    a.write(dot(5, 1), &a.token());

    assert_eq!([&settled, &recent].map(|old| forgets(&a.row, old)), [true, false]);
}

#[test]
fn a_replaced_version_from_a_backup_does_not_return() {
    // Replica x replaced d by e. Replica y returned from a backup with d.
    let mut x = Replica::default();
    x.write(dot(1, 1), &Saw::Nothing);
    let y = x.clone();
    x.write(dot(1, 2), &x.token());

    assert_eq!(merge(&x.row, &y.row), x.row);
    assert_eq!(merge(&y.row, &x.row), x.row);
}

#[test]
fn a_delete_without_a_token_replaces_all_that_its_node_has() {
    let mut a = Replica::default();
    a.write(dot(1, 1), &Saw::Nothing);
    a.write(dot(1, 2), &Saw::Nothing);
    let mut b = Replica::default();
    b.write(dot(3, 1), &Saw::Nothing);

    a.write(dot(1, 4), &Saw::Everything);
    assert_eq!(a.held(), [dot(1, 4)]);
    a.hear(&b);
    assert_eq!(a.held(), [dot(1, 4), dot(3, 1)], "a value that the delete did not see stays");

    a.write(dot(1, 5), &Saw::Nothing);
    assert_eq!(a.held(), [dot(1, 5), dot(3, 1)], "the tombstone is replaced by any write");
}

#[test]
fn a_merge_may_exceed_the_limit_for_concurrent_values() {
    let side = |origin| {
        let mut side = Replica::default();
        for seq in (1..=40).filter(|seq| seq % 4 > 0) {
            side.write(dot(origin, seq), &Saw::Nothing);
        }
        side
    };
    let mut all = side(1);
    all.hear(&side(2));
    all.hear(&side(3));

    assert_eq!(all.held().len(), 90);
    assert_eq!(count_after(&all.row, &DotSet::default(), 0), 91);
    assert_eq!(count_after(&all.row, &replaced_by(&all.token(), &all.row, all.known(), 0), 0), 1);
}

#[test]
fn both_sides_choose_the_same_of_two_versions_with_one_dot() {
    let a = version(dot(1, 1), &DotSet::default());
    let b = Version { value: "another".into(), ..a.clone() };
    let (a, b) = (std::slice::from_ref(&a), std::slice::from_ref(&b));

    assert_eq!(merge(a, b), merge(b, a));
    assert_eq!(merge(a, b).len(), 1);
}

#[test]
fn a_version_cannot_replace_itself_or_more_runs_than_the_limit() {
    let runs = |count: u64| dots(&(1..=count).map(|seq| dot(2, 2 * seq)).collect::<Vec<_>>());

    assert!(is_well_formed(dot(1, 1), &runs(RUNS_MAX as u64)));
    assert!(!is_well_formed(dot(1, 1), &runs(RUNS_MAX as u64 + 1)));
    assert!(!is_well_formed(dot(2, 2), &runs(1)));
}

#[test]
fn a_key_takes_writes_from_any_number_of_processes_while_nothing_is_collected() {
    let limit = RUNS_MAX as u64;
    let first = version(dot(1, 1), &DotSet::default());
    let replaced = dots(&(1..limit - 3).map(|process| dot(process, 1)).collect::<Vec<_>>());
    let mut replica = Replica { row: vec![version(dot(limit - 3, 1), &replaced)], ..Replica::default() };
    for process in limit - 2..limit + 5 {
        let token = replica.token();
        let replaced = replica.write(dot(process, 1), &token);

        assert!(is_well_formed(dot(process, 1), &replaced));
        assert_eq!(replica.held(), [dot(process, 1)]);
        // The token has no room for all processes. The first value stays replaced until a version exceeds its own
        // limit.
        let returns = merge(&replica.row, std::slice::from_ref(&first)).len() > 1;
        assert_eq!(returns, process > limit, "after {process} processes");
    }
}

/// A concurrent write of `red` by this origin.
fn red(origin: u64, expires_at: Option<u64>) -> Version {
    let written = version(dot(origin, 1), &DotSet::default());
    Version { value: "red".into(), expires_at: expires_at.map(WallTime), ..written }
}

#[test]
fn of_equal_siblings_a_read_shows_the_one_that_lives_longest() {
    let shown = |row: &[Version], millis| Vec::from_iter(distinct(row, millis).map(|it| it.dot.origin.0));
    let row = [red(1, Some(5_000)), red(2, Some(9_000)), red(3, Some(7_000))];

    assert_eq!(shown(&row, 0), [2]);
    assert_eq!(shown(&row, 8_000), [2]);
    assert_eq!(shown(&[red(1, Some(5_000)), red(2, None)], 0), [2]);
    assert_eq!(shown(&[red(1, None), red(2, None)], 0).len(), 1);
}

#[test]
fn equal_bytes_of_another_media_type_are_another_value() {
    let row = [red(1, None), Version { content_type: "text/html".into(), ..red(2, None) }];

    assert_eq!(distinct(&row, 0).count(), 2);
}

#[test]
fn a_write_replaces_the_equal_siblings_that_would_not_outlive_it() {
    let replica = Replica { row: vec![red(1, Some(5_000)), red(2, None)], ..Replica::default() };
    let key =
        KeyState { versions: &replica.row, known: replica.known(), millis: 0, parts_since: Stamp::default() };

    let written = link(key, &Saw::Nothing, red(3, Some(7_000)));

    assert_eq!(replaces(&written), dots(&[dot(1, 1)]));
}
