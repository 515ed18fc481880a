//! Properties of the clock under arbitrary wall clocks.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::model::WallTime;

const DRIFT: Duration = Duration::from_secs(60);

fn at(wall: u64) -> Now {
    Now { wall: WallTime(wall), ..Now::default() }
}

fn stamp(millis: u64, counter: u16) -> Stamp {
    Stamp { millis, counter }
}

/// A reading of the wall clock: close to the others, an hour off, or out of range.
fn wall() -> impl Strategy<Value = u64> {
    prop_oneof![
        4 => 10_000_000_u64..10_000_010,
        1 => select(vec![0, 6_400_000, 13_600_000, Stamp::MILLIS_MAX, u64::MAX]),
    ]
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn timestamps_increase_while_the_wall_clock_jumps_within_the_maximum_drift(
        walls in vec(10_000_000_u64..10_060_000, 1..30),
    ) {
        let mut clock = Hlc::new(Stamp::default(), DRIFT, at(walls[0]));
        let mut last = Stamp::default();

        for wall in walls {
            let issued = clock.issue(at(wall), Stamp::default());
            prop_assert!(issued > last);
            prop_assert!(issued > Stamp::at(WallTime(wall)), "a stamp is not before its moment");
            prop_assert_eq!(clock.high_water(), issued);
            last = issued;
        }
    }

    #[test]
    fn a_timestamp_is_later_than_its_floor_for_any_wall_clock(
        steps in vec((wall(), wall(), 0_u16..3), 1..30),
    ) {
        let mut clock = Hlc::new(Stamp::default(), DRIFT, at(10_000_000));

        for (wall, millis, counter) in steps {
            let floor = stamp(millis.min(Stamp::MILLIS_MAX), counter);
            let issued = clock.issue(at(wall), floor);
            prop_assert!(issued > floor, "the next write of a key wins, however far ahead the key is");
            prop_assert!(issued.millis <= Stamp::MILLIS_MAX, "others can take it");
        }
    }

    #[test]
    fn a_timestamp_too_far_ahead_does_not_move_the_clock(
        wall in 0_u64..1_000_000_000, millis in any::<u64>(), counter in any::<u16>(),
    ) {
        let mut clock = Hlc::new(Stamp::default(), DRIFT, at(wall));
        let is_far = clock.observe(stamp(millis, counter), at(wall));

        prop_assert_eq!(is_far, millis > wall + 60_000);
        let expected = if is_far { Stamp::default() } else { stamp(millis, counter) };
        prop_assert_eq!(clock.high_water(), expected);
    }

    #[test]
    fn the_read_time_never_goes_back(walls in vec(10_000_000_u64..10_060_000, 1..30)) {
        let mut clock = Hlc::new(Stamp::default(), DRIFT, at(walls[0]));
        let mut last = 0;

        for wall in walls {
            let written = clock.issue(at(wall), Stamp::default());
            let read = clock.read_millis(at(wall));
            prop_assert!(read >= last && read >= written.millis);
            last = read;
        }
    }
}

#[test]
fn a_full_counter_carries_into_the_milliseconds() {
    let mut clock = Hlc::new(stamp(1000, u16::MAX), DRIFT, at(1000));

    assert_eq!(clock.issue(at(1000), Stamp::default()), stamp(1001, 0));
}

#[test]
fn a_high_water_mark_too_far_ahead_is_reset_to_the_wall_clock() {
    let far = stamp(50_000_000, 3);

    let mut restarted = Hlc::new(far, DRIFT, at(1000));
    assert_eq!(restarted.issue(at(1000), Stamp::default()), stamp(1000, 1));

    let mut running = Hlc::new(far, DRIFT, at(50_000_000));
    assert_eq!(running.issue(at(1000), Stamp::default()), stamp(1000, 1));
}

#[test]
fn values_do_not_look_expired_after_a_clock_was_corrected() {
    let mut clock = Hlc::new(Stamp::default(), DRIFT, at(50_000_000));
    clock.issue(at(50_000_000), Stamp::default());

    clock.correct(at(1000));

    assert_eq!(clock.read_millis(at(1000)), 1000);
}

#[test]
fn a_high_water_mark_within_the_maximum_drift_is_kept() {
    let mut clock = Hlc::new(stamp(61_000, 3), DRIFT, at(1000));

    assert_eq!(clock.issue(at(1000), Stamp::default()), stamp(61_000, 4));
}

#[test]
fn a_key_with_a_timestamp_far_ahead_does_not_affect_other_keys() {
    let mut clock = Hlc::new(Stamp::default(), DRIFT, at(1000));
    let far = stamp(50_000_000, 7);

    assert_eq!(clock.issue(at(1000), far), stamp(50_000_000, 8));
    assert_eq!(clock.issue(at(1000), Stamp::default()), stamp(1000, 1));
}

#[test]
fn a_clock_beyond_the_year_9999_does_not_run_out_of_valid_timestamps() {
    let mut clock = Hlc::new(Stamp::default(), DRIFT, at(u64::MAX));
    let mut last = Stamp::default();

    for _ in 0..3 * u32::from(u16::MAX) {
        let issued = clock.issue(at(u64::MAX), Stamp::default());
        assert!(issued > last && issued.millis <= Stamp::MILLIS_MAX, "{issued} after {last}");
        last = issued;
    }
}

#[test]
fn a_timestamp_is_credible_only_if_some_clock_has_shown_it() {
    let ahead = stamp(90_000, 0);
    let mut told = Hlc::new(Stamp::default(), DRIFT, at(1000));
    assert!(!told.is_credible(ahead, at(40_000)));

    told.observe(ahead, at(1000));
    let set_back = Hlc::new(ahead, DRIFT, at(1000));

    for clock in [told, set_back] {
        assert!(!clock.is_credible(ahead, at(1000)));
        assert!(clock.is_credible(ahead, at(40_000)));
        assert!(!clock.is_credible(ahead.next(), at(40_000)));
    }
}
