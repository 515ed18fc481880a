use expect_test::expect;

use super::*;
use crate::storage::Storage;
use crate::storage::memory::{Memory, Tables};

#[test]
fn only_these_events_change_the_state() {
    use ReplicaEvent::*;
    let events =
        [MetData, StoredVersion, FoundGaps, CaughtUp { has_data: true }, CaughtUp { has_data: false }];
    let row = |state: Completeness| format!("{state:?}: {:?}\n", events.map(|event| state.after(event)));
    expect![[r#"
        Complete: [Some(Complete), None, Some(Resyncing), None, None]
        Empty: [Some(Copying), Some(Complete), Some(Resyncing), None, None]
        Copying: [Some(Copying), None, Some(Copying), Some(Complete), Some(Empty)]
        Resyncing: [Some(Resyncing), None, Some(Resyncing), Some(Complete), Some(Empty)]
    "#]]
    .assert_eq(&Completeness::ALL.map(row).concat());
}

#[test]
fn each_state_survives_a_restart_after_any_other() {
    for (before, state) in itertools::iproduct!(Completeness::ALL, Completeness::ALL) {
        let (mut store, mut batch) = (Memory::new(Tables::default()), Batch::default());
        before.save(&mut batch);
        state.save(&mut batch);
        store.apply(batch).unwrap();
        assert_eq!(Completeness::load(&store, state != Completeness::Empty).unwrap(), state);
        assert_eq!(rows::may_lack_keys(&store).unwrap(), state.may_lack_keys());
    }
}

#[test]
fn a_testimony_keeps_its_bits() {
    for bits in 0..=u8::MAX {
        assert_eq!(Testimony::try_from(bits).ok().map(u8::from), (bits < 16).then_some(bits));
    }
    assert_eq!(u8::from(Testimony { state: Completeness::Copying, is_outside: true, is_damaged: false }), 6);
}
