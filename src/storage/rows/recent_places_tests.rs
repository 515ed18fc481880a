use proptest::collection::vec;
use proptest::prelude::*;

use super::*;

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_known_place_is_the_last_one_of_its_dot(runs in vec((0..10_u64, 1..20_u64, 1..6_u64), 0..60)) {
        let dots = runs.into_iter().flat_map(|(origin, first, count)| {
            (first..first + count).map(move |seq| Dot { origin: Origin(origin), seq })
        });
        let (mut places, mut model) = (RecentPlaces::default(), BTreeMap::new());
        for (place, dot) in (1..).zip(dots) {
            places.insert(dot, place);
            model.insert(dot, place);
            for dot in (0..26).map(|seq| Dot { seq, ..dot }) {
                prop_assert!(places.get(dot).is_none_or(|place| model.get(&dot) == Some(&place)));
            }
        }
        prop_assert!(places.0.len() <= ORIGINS_MAX);
    }
}

#[test]
fn only_the_oldest_runs_are_forgotten() {
    let dot = |seq| Dot { origin: Origin(1), seq };
    let mut places = RecentPlaces::default();
    // Each run has ten versions.
    (10..10 * (RUNS_MAX as u64 + 2)).for_each(|seq| places.insert(dot(seq), seq + seq / 10));

    assert_eq!([19, 20, 39].map(|seq| places.get(dot(seq))), [None, Some(22), Some(42)]);
}
