use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::model::Origin;
use crate::storage::Storage;
use crate::storage::memory::Memory;

const BOUNDS: Bounds = Bounds {
    ranges_per_origin: 1,
    checkpoints: 4,
    checkpoint_interval: 10,
    step_entries: 1,
    message_bytes: 1 << 20,
    members: 8,
    origins: 8,
    retired_origins: 8,
    keeps_evidence: true,
};

fn up_to(last: u64) -> DotSet {
    let mut seen = DotSet::default();
    seen.insert_run(Origin(1), 1, last);
    seen
}

/// A log in which the entry at each place is the dot with that number.
fn store(checkpoints: &mut Checkpoints, ends: impl Iterator<Item = u64>) -> Memory {
    let mut store = Memory::default();
    for end in ends {
        let mut batch = Batch::default();
        checkpoints.confirm(end, true);
        checkpoints.add(&up_to(end), &BOUNDS, &mut batch);
        store.apply(batch).unwrap();
    }
    store
}

#[test]
fn a_peer_begins_behind_the_last_checkpoint_that_it_has_seen() {
    let mut checkpoints = Checkpoints::default();
    let store = store(&mut checkpoints, [10, 20, 30].into_iter());
    let start = |known: u64, reached| checkpoints.start(&store, &up_to(known), reached).unwrap();

    assert_eq!(start(5, 0), 0);
    assert_eq!(start(29, 0), 20);
    assert_eq!(start(30, 0), 30);
    assert_eq!(start(29, 25), 25, "it has read further than that");
}

#[test]
fn a_node_that_holds_an_unconfirmed_version_adds_no_checkpoint_behind_it() {
    let mut checkpoints = Checkpoints::default();
    checkpoints.expect_unconfirmed();
    assert!(checkpoints.is_due(1, &BOUNDS));

    checkpoints.block();
    assert!(!checkpoints.is_due(100, &BOUNDS));

    checkpoints.unblock();
    assert!(checkpoints.is_due(100, &BOUNDS));
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn few_checkpoints_are_kept_and_the_old_ones_lie_further_apart(steps in vec(1_u64..30, 1..200)) {
        let mut checkpoints = Checkpoints::default();
        let ends = steps.iter().scan(0, |end, step| { *end += step; Some(*end) });
        let store = store(&mut checkpoints, ends);

        prop_assert!(checkpoints.places.len() <= BOUNDS.checkpoints);
        prop_assert_eq!(&rows::checkpoints(&store).unwrap(), &checkpoints.places);
        prop_assert!(checkpoints.places.windows(2).all(|pair| pair[0] + BOUNDS.checkpoint_interval <= pair[1]));
        let last = checkpoints.places.last().copied().unwrap_or(0);
        prop_assert!(checkpoints.confirmed() - last < BOUNDS.checkpoint_interval + 30);
        let loaded = Checkpoints::load(&store).unwrap();
        prop_assert_eq!((loaded.confirmed(), loaded.places), (last, checkpoints.places));
    }
}
