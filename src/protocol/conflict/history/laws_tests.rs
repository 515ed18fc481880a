//! Laws of histories for random graphs: criss-cross merges, several roots, authors of equal age, any order of
//! arrival.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::Strategy as Strategy_;

use super::*;
use crate::model::{Dot, DotSet, Origin, Stamp, Strategy, WallTime};

/// A write by one of four authors on top of some earlier writes.
#[derive(Clone, Debug)]
struct Write {
    author: u8,
    /// For each earlier write, whether the author saw it.
    saw: Vec<bool>,
    kind: u8,
    offset: u8,
}

fn write() -> impl Strategy_<Value = Write> {
    (0_u8..4, vec(any::<bool>(), 12), 0_u8..5, 0_u8..6).prop_map(|(author, saw, kind, offset)| Write {
        author,
        saw,
        kind,
        offset,
    })
}

/// A graph as replicas create it: each write is on top of all heads that its author saw.
fn history(writes: &[Write]) -> Vec<Version> {
    let mut versions: Vec<Version> = Vec::new();
    for (at, write) in writes.iter().enumerate() {
        let mut saw: BTreeSet<usize> = BTreeSet::new();
        let all = graph(&versions);
        for earlier in (0..at).filter(|&earlier| write.saw.get(earlier).copied().unwrap_or(false)) {
            let dot = versions[earlier].dot;
            let place = all.transactions().iter().position(|transaction| transaction.dot == dot).unwrap();
            let dots = all.ancestors([place]).into_iter().map(|at| all.transaction(at).dot);
            saw.extend(dots.map(|dot| versions.iter().position(|version| version.dot == dot).unwrap()));
        }
        let part: Vec<Version> = saw.iter().map(|&at| versions[at].clone()).collect();
        let part = graph(&part);
        let parents: Vec<Parent> =
            part.heads().iter().map(|&head| part.transaction(head).as_parent()).collect();
        let kind = match write.kind {
            0 => EditKind::Delete,
            1 | 2 => EditKind::Full,
            _ => EditKind::Patch { offset: write.offset.into() },
        };
        let mut vector = VersionVector::default();
        saw.iter().for_each(|&at| vector.insert(versions[at].dot));
        // A process knows its earlier writes. An author that has not seen its earlier writes counts as a new process.
        let joined = WallTime((write.author / 2).into());
        let last = versions.iter().rposition(|version| version.dot.origin.0 / 100 == u64::from(write.author));
        let run = match last {
            Some(last) if saw.contains(&last) => versions[last].dot.origin,
            _ => Origin(u64::from(write.author) * 100 + at as u64),
        };
        let bytes = if kind == EditKind::Delete { String::new() } else { format!("{at:02}") };
        versions.push(Version {
            stamp: Stamp { millis: 1000 + at as u64, counter: 0 },
            dot: Dot { origin: run, seq: at as u64 + 1 },
            // Two of the four are equally old.
            author_joined: joined,
            causality: transaction::causality(kind, &parents, &vector),
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: String::new(),
            value: bytes.into_bytes().into(),
        });
    }
    versions
}

fn graph(versions: &[Version]) -> Dag {
    let seen: DotSet = versions.iter().map(|version| version.dot).collect();
    Dag::new(versions.iter().map(Transaction::read).collect(), &seen)
}

fn part(versions: &[Version], mask: &[bool]) -> Vec<Version> {
    let held = |at: &usize| mask.get(*at).copied().unwrap_or(true);
    (0..versions.len()).filter(held).map(|at| versions[at].clone()).collect()
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(1000))]

    #[test]
    fn merging_is_commutative_associative_and_idempotent(
        writes in vec(write(), 0..12),
        masks in [vec(any::<bool>(), 12), vec(any::<bool>(), 12), vec(any::<bool>(), 12)],
    ) {
        let versions = history(&writes);
        let [a, b, c] = masks.map(|mask| part(&versions, &mask));

        prop_assert_eq!(merge(&a, &b), merge(&b, &a));
        prop_assert_eq!(merge(&merge(&a, &b), &c), merge(&a, &merge(&b, &c)));
        let ab = merge(&a, &b);
        prop_assert_eq!(&merge(&ab, &a), &ab);
        prop_assert_eq!(&merge(&ab, &ab), &ab);
    }

    #[test]
    fn a_view_does_not_depend_on_the_order_of_arrival(
        writes in vec(write(), 0..12),
        order in Just((0..12).collect::<Vec<usize>>()).prop_shuffle(),
    ) {
        let versions = history(&writes);
        let shuffled: Vec<Version> =
            order.into_iter().filter_map(|at| versions.get(at).cloned()).collect();

        let (a, b) = (graph(&versions), graph(&shuffled));

        for strategy in Strategy::ALL {
            prop_assert_eq!(View::of(&a, strategy), View::of(&b, strategy));
        }
    }

    #[test]
    fn a_view_lists_each_transaction_at_most_once_and_after_its_parents(
        writes in vec(write(), 1..12),
    ) {
        let dag = graph(&history(&writes));

        prop_assert_eq!(dag.shown().len(), writes.len());
        for strategy in Strategy::ALL {
            let view = View::of(&dag, strategy);
            let places: std::collections::BTreeMap<usize, usize> =
                view.order.iter().enumerate().map(|(place, &at)| (at, place)).collect();
            prop_assert_eq!(places.len(), view.order.len(), "at most once");
            for (&at, place) in &places {
                for parent in dag.parents(at) {
                    prop_assert!(places.get(parent).is_none_or(|before| before < place));
                }
            }
            match strategy {
                Strategy::LocalOverNetwork | Strategy::NetworkOverLocal => {
                    prop_assert_eq!(view.order.len(), writes.len(), "every one of them");
                }
                Strategy::PreferNetwork | Strategy::PreferLocal => {
                    let last = view.order.last().expect("there is a write");
                    prop_assert!(view.heads.contains(last), "it ends at a head");
                }
                Strategy::Fail => {
                    let has_value = view.heads.iter().any(|at| dag.transaction(*at).kind != EditKind::Delete);
                    prop_assert_eq!(view.conflict, view.heads.len() > 1 && has_value);
                }
            }
            let listed = (0..writes.len()).map(|at| view.fate(&dag, at));
            let kept = listed.filter(|fate| *fate == Fate::Kept).count();
            prop_assert_eq!(kept + view.discarded(&dag), writes.len(), "kept or discarded, never lost");
        }
    }

    #[test]
    fn a_write_on_top_of_all_heads_is_the_last_one_of_every_view(
        writes in vec(write(), 1..11),
        author in 0_u8..4,
    ) {
        let versions = history(&writes);
        let before = graph(&versions);
        let mut writes = writes;
        writes.push(Write { author, saw: vec![true; 12], kind: 1, offset: 0 });
        let after_versions = history(&writes);

        let after = graph(&after_versions);

        let dots = |dag: &Dag, order: &[usize]| -> Vec<Dot> {
            order.iter().map(|&at| dag.transaction(at).dot).collect()
        };
        let new = after_versions.last().unwrap().dot;
        for strategy in [
            Strategy::PreferNetwork,
            Strategy::PreferLocal,
            Strategy::LocalOverNetwork,
            Strategy::NetworkOverLocal,
        ] {
            let (old, now) = (View::of(&before, strategy), View::of(&after, strategy));
            let mut expected = dots(&before, &old.order);
            expected.push(new);
            prop_assert_eq!(dots(&after, &now.order), expected);
            prop_assert_eq!(now.heads.len(), 1);
        }
    }

    #[test]
    fn no_patch_changes_a_value_that_its_writer_had_not_seen(writes in vec(write(), 1..12)) {
        let dag = graph(&history(&writes));

        for strategy in Strategy::ALL {
            let view = View::of(&dag, strategy);
            let mut opener: Vec<usize> = Vec::new();
            let mut is_deleted = false;
            for &at in &view.order {
                match dag.transaction(at).kind {
                    EditKind::Delete => (opener, is_deleted) = (vec![at], true),
                    EditKind::Full => opener.push(at),
                    EditKind::Patch { .. } => {
                        let knows = !dag.ancestors([at]).is_disjoint(&opener.iter().copied().collect());
                        prop_assert_eq!(view.skipped.contains(&at), is_deleted && !knows);
                    }
                }
            }
        }
    }

    #[test]
    fn a_patch_takes_effect_if_its_writer_had_seen_the_last_delete_or_a_later_full_write(
        writes in vec(write(), 1..12),
    ) {
        let dag = graph(&history(&writes));
        for strategy in Strategy::ALL {
            let view = View::of(&dag, strategy);
            // The rule as documented. This test computes all ancestors; the implementation avoids that.
            let (mut openers, mut is_first) = (BTreeSet::new(), true);
            for &at in &view.order {
                match dag.transaction(at).kind {
                    EditKind::Delete => {
                        openers = [at].into();
                        is_first = false;
                    }
                    EditKind::Full => drop(openers.insert(at)),
                    EditKind::Patch { .. } => {
                        let is_of_generation = is_first || !dag.ancestors([at]).is_disjoint(&openers);
                        prop_assert_eq!(view.skipped.contains(&at), !is_of_generation, "{:?} {:?}", strategy, dag);
                    }
                }
            }
        }
    }

    #[test]
    fn the_common_part_lies_on_every_path(writes in vec(write(), 1..10)) {
        let dag = graph(&history(&writes));
        let without = |cut: usize| {
            // The transactions that can be reached from the beginning without `cut`.
            let mut reached: BTreeSet<usize> = BTreeSet::new();
            let mut todo: Vec<usize> = dag.roots().to_vec();
            while let Some(at) = todo.pop() {
                if at != cut && reached.insert(at) {
                    todo.extend(dag.children(at));
                }
            }
            dag.heads().iter().any(|head| reached.contains(head))
        };

        let on_every_path: Vec<usize> =
            dag.shown().iter().copied().filter(|&at| !without(at)).collect();

        let common = dag.common();
        prop_assert_eq!(common.is_some(), !on_every_path.is_empty());
        if let Some(common) = common {
            prop_assert!(on_every_path.contains(&common));
            let above = dag.ancestors([common]);
            prop_assert!(on_every_path.iter().all(|at| above.contains(at)), "the nearest of them");
        }
    }

    #[test]
    fn a_patch_is_hidden_until_all_its_ancestors_arrive(
        writes in vec(write(), 1..12),
        mask in vec(any::<bool>(), 12),
    ) {
        let versions = history(&writes);
        let held = part(&versions, &mask);

        let dag = graph(&held);

        // Parents come first in `held`.
        let mut shown: BTreeSet<Dot> = BTreeSet::new();
        for version in &held {
            let transaction = Transaction::read(version);
            let has_parents = transaction.parents.iter().all(|parent| shown.contains(&parent.dot));
            if has_parents || transaction.vector.is_some() {
                shown.insert(version.dot);
            }
        }
        for at in 0..held.len() {
            let is_shown = shown.contains(&dag.transaction(at).dot);
            prop_assert_eq!(dag.hidden(at), (!is_shown).then_some(Hidden::Awaiting));
        }
        prop_assert_eq!(graph(&merge(&held, &versions)).shown().len(), versions.len());
    }

    #[test]
    fn truncation_changes_no_current_or_later_view(
        writes in vec(write(), 1..7),
        later in vec(write(), 0..6),
        mask in vec(any::<bool>(), 12),
    ) {
        let before = writes.len();
        let mut all = writes;
        all.extend(later.into_iter().map(|mut write| {
            // The later writers have seen all writes of the first part.
            write.saw[..before].fill(true);
            write
        }));
        let versions = history(&all);
        for checkpoint in graph(&versions[..before]).checkpoints() {
            let early = graph(&versions[..before]);
            let past: BTreeSet<Dot> =
                early.past(checkpoint).into_iter().map(|at| early.transaction(at).dot).collect();
            // Some ancestors of the checkpoint may still be present.
            let stays = |at: usize| !past.contains(&versions[at].dot) || mask[at];
            for count in before..=versions.len() {
                let whole = graph(&versions[..count]);
                let rest: Vec<Version> =
                    (0..count).filter(|at| stays(*at)).map(|at| versions[at].clone()).collect();
                let rest_graph = graph(&rest);
                let dots = |dag: &Dag, places: &[usize]| -> Vec<Dot> {
                    places.iter().map(|&at| dag.transaction(at).dot).collect()
                };
                for strategy in Strategy::ALL {
                    let (one, other) = (View::of(&whole, strategy), View::of(&rest_graph, strategy));
                    prop_assert_eq!(one.state, other.state);
                    prop_assert_eq!(dots(&whole, &one.heads), dots(&rest_graph, &other.heads));
                }
                let counted = |versions: &[Version]| -> Vec<Dot> {
                    let past = super::past(versions);
                    versions.iter().map(|version| version.dot).filter(|dot| !past.contains(dot)).collect()
                };
                prop_assert_eq!(counted(&versions[..count]), counted(&rest), "the sums are equal");
            }
        }
    }

    #[test]
    fn truncation_changes_no_sum_of_a_history_with_lost_transactions(
        writes in vec(write(), 3..9),
        mask in vec(any::<bool>(), 12),
    ) {
        let mut versions = part(&history(&writes), &mask);
        let none = DotSet::default();
        let full = Version { dot: Dot { origin: Origin(1_000), seq: 1 }, ..history(&writes).remove(0) };
        versions.push(link(&versions, Known { seen: &none, collected: &none }, EditKind::Full, full));
        let past = super::past(&versions);

        for left in &past {
            let stays = |version: &&Version| version.dot == *left || !past.contains(&version.dot);
            let rest: Vec<Version> = versions.iter().filter(stays).cloned().collect();
            prop_assert_eq!(super::past(&rest), BTreeSet::from([*left]));
        }
    }

    #[test]
    fn the_parents_of_a_full_write_do_not_depend_on_truncation(
        writes in vec(write(), 1..7),
        beside in (vec(any::<bool>(), 12), 0_u8..6),
        later in vec((any::<bool>(), 0_u8..5), 1..4),
        masks in [vec(any::<bool>(), 12), vec(any::<bool>(), 12)],
    ) {
        // A node returns with an old disk and patches transactions that others have truncated.
        let mut all = writes.clone();
        all.push(Write { author: 9, saw: beside.0, kind: 4, offset: beside.1 });
        let mut versions = history(&all);
        let patch = versions.pop().expect("just written");
        let early = graph(&versions);
        let Some(checkpoint) = early.checkpoints().next() else { return Ok(()) };
        let past: BTreeSet<Dot> = early.past(checkpoint).into_iter().map(|at| early.transaction(at).dot).collect();
        let mut seen: DotSet = versions.iter().map(|version| version.dot).collect();
        seen.insert(patch.dot);
        let rest = |versions: &[Version], mask: &[bool]| -> Vec<Version> {
            let stays = |at: &usize| !past.contains(&versions[*at].dot) || mask.get(*at).copied().unwrap_or(true);
            (0..versions.len()).filter(stays).map(|at| versions[at].clone()).collect()
        };
        versions.push(patch);
        for (number, (is_whole, kind)) in later.into_iter().enumerate() {
            let held = if is_whole { versions.clone() } else { rest(&versions, &masks[0]) };
            let (parents, vector) = super::heads(&held, Known { seen: &seen, collected: &DotSet::default() });
            let kind = if kind == 0 { EditKind::Delete } else { EditKind::Full };
            let mut version = versions[0].clone();
            version.stamp = Stamp { millis: 2_000 + number as u64, counter: 0 };
            version.dot = Dot { origin: Origin(1_000), seq: 1 + number as u64 };
            version.causality = transaction::causality(kind, &parents, &vector);
            version.value = vec![number as u8].into();
            seen.insert(version.dot);
            versions.push(version);

            let some = rest(&versions, &masks[1]);
            let (one, other) = (graph(&versions), graph(&some));
            let counted = |versions: &[Version]| -> Vec<Dot> {
                let past = super::past(versions);
                versions.iter().map(|version| version.dot).filter(|dot| !past.contains(dot)).collect()
            };
            let heads = |dag: &Dag| -> Vec<Dot> {
                dag.heads().into_iter().map(|at| dag.transaction(at).dot).collect()
            };
            prop_assert_eq!(heads(&one), heads(&other));
            prop_assert_eq!(counted(&versions), counted(&some), "the sums are equal");
            for strategy in Strategy::ALL {
                prop_assert_eq!(View::of(&one, strategy).state, View::of(&other, strategy).state);
            }
        }
    }

    #[test]
    fn ancestor_sets_are_exact(writes in vec(write(), 0..12), mask in vec(any::<bool>(), 12)) {
        let dag = graph(&part(&history(&writes), &mask));

        for &at in dag.shown() {
            let mut ancestors = BTreeSet::new();
            let mut todo = vec![at];
            while let Some(at) = todo.pop() {
                if ancestors.insert(at) {
                    todo.extend(dag.parents(at));
                }
            }
            prop_assert_eq!(&dag.ancestors([at]), &ancestors);
            for &other in dag.shown() {
                prop_assert_eq!(dag.is_above(at, other), ancestors.contains(&other));
            }
        }
    }
}
