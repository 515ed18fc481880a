//! Tests that the receiver of a digest gets the complete set, whatever its own set is. It may have to request ranges.

use std::collections::BTreeSet;

use proptest::collection::{btree_map, btree_set};
use proptest::prelude::*;

use super::{DotAssembly, DotDigest, PART_RUNS_MAX, part_of};
use crate::model::{DotSet, Origin};

/// Generates sets with many origins in all ranges.
fn set() -> impl Strategy<Value = DotSet> {
    let origin = (0_u64..40, 0_u64..30).prop_map(|(range, low)| range.wrapping_mul(7) << 56 | low);
    btree_map(origin, (1_u64..4, 4_u64..6), 0..600).prop_map(|origins| {
        let mut set = DotSet::default();
        for (origin, (first, last)) in origins {
            set.insert_run(Origin(origin), first, last);
        }
        set
    })
}

fn many(count: u64) -> DotSet {
    let mut set = DotSet::default();
    for number in 0..count {
        set.insert_run(Origin(number.wrapping_mul(0x9e37_79b9_7f4a_7c15)), 1, 3);
    }
    set
}

/// Requests ranges until the set is complete. Returns the set and the number of requests.
fn asked(base: &DotSet, theirs: &DotSet) -> (DotSet, usize) {
    let mut assembly = DotAssembly::new(base.clone());
    for questions in 1.. {
        let (digests, first) = assembly.question();
        let part = part_of(theirs, &digests, first);
        if let Some(set) = assembly.take(&part) {
            return (set, questions);
        }
    }
    unreachable!("every part goes further")
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_digest_or_its_ranges_transfer_the_complete_set(
        mine in set(), theirs in set(), open in btree_set(0_u64..30, 0..4), same in any::<bool>(),
    ) {
        let base = if same { theirs.clone() } else { mine };
        let open: BTreeSet<Origin> = open.into_iter().map(Origin).collect();
        let digest = DotDigest::of(&theirs, &open);

        let told = digest.resolve(&base).unwrap_or_else(|| asked(&base, &theirs).0);

        prop_assert_eq!(told, theirs);
    }
}

#[test]
fn ten_thousand_equal_closed_origins_are_sent_as_one_hash() {
    let mut theirs = many(10_000);
    let present = Origin(1);
    theirs.insert_run(present, 1, 500);

    let digest = DotDigest::of(&theirs, &BTreeSet::from([present]));

    assert_eq!(digest.told().run_count(), 1);
    assert_eq!(digest.resolve(&many(10_000)), Some(theirs));
}

#[test]
fn only_the_differing_ranges_of_ten_thousand_origins_are_sent() {
    let theirs = many(10_000);
    let mut mine = theirs.clone();
    mine.insert_run(Origin(7), 1, 1);

    let (set, questions) = asked(&mine, &theirs);

    assert_eq!((set, questions), (theirs, 1));
}

#[test]
fn a_set_without_common_ranges_is_sent_in_parts_that_fit_into_frames() {
    let theirs = many(10_000);
    let (digests, first) = DotAssembly::new(DotSet::default()).question();

    let part = part_of(&theirs, &digests, first);
    let (set, questions) = asked(&DotSet::default(), &theirs);

    assert!(part.dots.run_count() <= PART_RUNS_MAX);
    assert_eq!(set, theirs);
    assert!((10..=12).contains(&questions), "{questions} questions");
}
