use proptest::collection::btree_map;
use proptest::prelude::*;

use super::*;

fn stamp() -> impl Strategy<Value = Stamp> {
    (0_u64..6).prop_map(|millis| Stamp { millis, counter: 0 })
}

fn counter() -> impl Strategy<Value = Counter> {
    let id = (0_u32..4, stamp())
        .prop_map(|(generation, began)| PartId { origin: Origin::new(generation, 1), began });
    let part = (1_u64..4).prop_map(|seq| Part { seq, sum: i64::try_from(seq).unwrap() * 10 });
    let retired = (0_u32..3, stamp(), 0_i64..3);
    let deadline = (stamp(), proptest::option::of((0_u64..3).prop_map(WallTime)));
    (stamp(), deadline, retired, btree_map(id, part, 0..4)).prop_map(
        |(reset, (set, at), (below, began, sum), parts)| {
            let retired = if below == 0 { RetiredSum::default() } else { RetiredSum { below, began, sum } };
            let mut counter = Counter { reset, deadline: Deadline { set, at }, retired, parts };
            counter.drop_void_parts();
            counter
        },
    )
}

fn join(a: &Counter, b: &Counter) -> Counter {
    let mut both = a.clone();
    both.join(b);
    both
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn states_form_a_semilattice(a in counter(), b in counter(), c in counter()) {
        prop_assert_eq!(join(&a, &b), join(&b, &a));
        prop_assert_eq!(join(&join(&a, &b), &c), join(&a, &join(&b, &c)));
        prop_assert_eq!(join(&a, &a), a.clone());
        prop_assert!(join(&a, &b).includes(&a));
    }

    #[test]
    fn a_retired_state_has_the_same_value_and_includes_the_old_one(a in counter(), below in 0_u32..5) {
        let mut retired = a.clone();
        retired.retire(below.max(a.retired.below));
        prop_assert_eq!(retired.sum(), a.sum());
        prop_assert!(retired.includes(&a));
    }
}
