//! Compares [`DotSet`] with a plain `BTreeSet` of dots.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::testing::arbitrary::{dot, dot_set, origin};

/// The same set as a plain `BTreeSet`.
fn model(set: &DotSet) -> BTreeSet<Dot> {
    set.iter().flat_map(|(origin, first, last)| (first..=last).map(move |seq| Dot { origin, seq })).collect()
}

fn set(dots: &BTreeSet<Dot>) -> DotSet {
    dots.iter().copied().collect()
}

/// Equal sets must have one representation, or their digests would differ.
fn assert_canonical(set: &DotSet) {
    for origin in set.origins() {
        let runs = set.runs(origin);
        assert!(!runs.is_empty());
        assert!(runs.iter().all(|(first, last)| 1 <= *first && first <= last), "{runs:?}");
        assert!(runs.windows(2).all(|pair| pair[0].1 + 1 < pair[1].0), "{runs:?}");
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn inserting_dots_in_any_order_gives_the_set_of_them(dots in vec(dot(), 0..40)) {
        let mut given = DotSet::default();
        let mut expected = BTreeSet::new();

        for dot in dots {
            prop_assert_eq!(given.insert(dot), expected.insert(dot));
            prop_assert!(given.contains(dot));
        }

        assert_canonical(&given);
        prop_assert_eq!(model(&given), expected.clone());
        prop_assert_eq!(given.count(), expected.len() as u64);
        prop_assert_eq!(given.is_empty(), expected.is_empty());
    }

    #[test]
    fn a_run_is_its_dots(before in dot_set(), origin in origin(), first in 1_u64..12, more in 0_u64..12) {
        let last = first + more;
        let (mut given, mut expected) = (before.clone(), model(&before));

        given.insert_run(origin, first, last);
        expected.extend((first..=last).map(|seq| Dot { origin, seq }));

        assert_canonical(&given);
        prop_assert_eq!(model(&given), expected);
    }

    #[test]
    fn union_minus_and_includes_are_those_of_sets(one in dot_set(), other in dot_set()) {
        let mut union = one.clone();
        union.union(&other);
        let minus = one.minus(&other);

        assert_canonical(&union);
        assert_canonical(&minus);
        prop_assert_eq!(model(&union), &model(&one) | &model(&other));
        prop_assert_eq!(model(&minus), &model(&one) - &model(&other));
        prop_assert_eq!(one.includes(&other), model(&one).is_superset(&model(&other)));
        prop_assert!(union.includes(&one) && union.includes(&other));
    }

    #[test]
    fn what_is_asked_of_a_set_is_what_its_dots_say(given in dot_set(), dot in dot()) {
        let expected = model(&given);
        let of_origin: Vec<u64> = expected.iter().filter(|each| each.origin == dot.origin).map(|each| each.seq).collect();
        let last = of_origin.last().copied().unwrap_or(0);

        prop_assert_eq!(given.contains(dot), expected.contains(&dot));
        prop_assert_eq!(given.last(dot.origin), last);
        prop_assert_eq!(given.has_hole(dot.origin), (of_origin.len() as u64) < last);
        let origins: BTreeSet<Origin> = expected.iter().map(|each| each.origin).collect();
        prop_assert_eq!(given.origins().collect::<BTreeSet<_>>(), origins.clone());
        prop_assert_eq!(given.origin_count(), origins.len());
    }

    #[test]
    fn digests_are_equal_when_the_sets_are(one in dot_set(), other in dot_set()) {
        prop_assert_eq!(one.digest(), set(&model(&one)).digest());
        prop_assert_eq!(one.digest() == other.digest(), one == other);
        prop_assert_eq!(one == other, model(&one) == model(&other));
    }

    #[test]
    fn the_canonical_form_survives_being_written_down(given in dot_set()) {
        let encoded = EncodedDots::from(given.clone());
        prop_assert_eq!(serde_json::to_string(&given)?, serde_json::to_string(&encoded)?);
        prop_assert_eq!(DotSet::try_from(encoded), Ok(given));
    }

    /// Digests are stored, and compared with those of earlier releases.
    #[test]
    fn an_origin_is_hashed_alike_with_any_number_of_runs(origin in origin(), runs in vec(any::<(u64, u64)>(), 1..4)) {
        let numbers = [origin.0].into_iter().chain(runs.iter().flat_map(|&(first, last)| [first, last]));
        let bytes: Vec<u8> = numbers.flat_map(u64::to_be_bytes).collect();
        prop_assert_eq!(hash(origin, &runs), xxh3_64(&bytes));
    }

    #[test]
    fn a_list_of_runs_is_taken_if_and_only_if_it_is_the_canonical_one(
        runs in vec((origin(), vec((0_u64..8, 0_u64..8), 0..4)), 0..3),
    ) {
        let is_ascending = runs.windows(2).all(|pair| pair[0].0 < pair[1].0);
        let is_canonical = is_ascending && runs.iter().all(|(_, runs)| {
            !runs.is_empty()
                && runs.iter().all(|(first, last)| 1 <= *first && first <= last)
                && runs.windows(2).all(|pair| pair[0].1 + 1 < pair[1].0)
        });

        let taken = DotSet::try_from((Retired::default(), runs.clone()));

        prop_assert_eq!(taken.is_ok(), is_canonical);
        if let Ok(taken) = taken {
            prop_assert_eq!(EncodedDots::from(taken).1, runs);
        }
    }

    /// Each of two nodes holds a part of the written dots. Each node has retired only generations of which it holds
    /// all dots.
    #[test]
    fn retired_origins_change_nothing_about_what_a_set_contains(
        written in vec((1_u32..6, 1_u64..6), 0..24),
        parts in vec(any::<bool>(), 48),
        retired in (0_u32..7, 0_u32..7),
    ) {
        let written: BTreeSet<Dot> =
            written.into_iter().map(|(generation, seq)| Dot { origin: Origin::new(generation, 1), seq }).collect();
        let part = |below: u32, parts: &[bool]| -> BTreeSet<Dot> {
            let is_held = |(dot, held): &(&Dot, &bool)| dot.origin.generation() < below || **held;
            written.iter().zip(parts).filter(is_held).map(|(dot, _)| *dot).collect()
        };
        let (one, other) = (part(retired.0, &parts[..24]), part(retired.1, &parts[24..]));
        let retire = |dots: &BTreeSet<Dot>, below| {
            let mut set = set(dots);
            set.adopt(set.retired_below(below).expect("nothing is retired yet"));
            set
        };
        let (a, b) = (retire(&one, retired.0), retire(&other, retired.1));

        prop_assert_eq!(a.includes(&b), one.is_superset(&other));
        prop_assert_eq!(b.minus(&a).is_empty(), one.is_superset(&other));
        let mut union = a.clone();
        union.union(&b);
        for dot in &written {
            let (is_in_a, is_in_b) = (one.contains(dot), other.contains(dot));
            prop_assert_eq!(a.contains(*dot), is_in_a);
            prop_assert_eq!(union.contains(*dot), is_in_a || is_in_b);
            prop_assert_eq!(a.intersection(&b).contains(*dot), is_in_a && is_in_b);
        }
        prop_assert_eq!(DotSet::try_from(EncodedDots::from(union.clone())), Ok(union));

        let mut restored = a.clone();
        restored.restore(0, &set(&one));
        prop_assert_eq!(restored, set(&one));
    }
}

#[test]
fn numbers_beyond_the_last_one_are_refused_and_the_last_one_is_not() {
    let runs = |first, last| (Retired::default(), vec![(Origin(1), vec![(first, last)])]);

    assert!(DotSet::try_from(runs(1, Dot::SEQ_MAX)).is_ok());
    assert_eq!(DotSet::try_from(runs(1, Dot::SEQ_MAX + 1)), Err(BadRuns));
    assert_eq!(DotSet::try_from(runs(u64::MAX, u64::MAX)), Err(BadRuns));
    assert_eq!(DotSet::try_from(runs(0, 1)), Err(BadRuns));
}

#[test]
fn sets_too_large_to_count_are_counted_as_very_large() {
    let origins: Vec<_> = (1..9).map(|origin| (Origin(origin), vec![(1, Dot::SEQ_MAX)])).collect();

    assert_eq!(DotSet::try_from((Retired::default(), origins)).unwrap().count(), u64::MAX);
}
