use super::*;

/// `sim searches` tries every call.
#[test]
fn no_acknowledged_turn_is_lost_at_a_sample_of_calls() {
    let points = Failure::ALL.map(|failure| campaign(1, OnCrash::TearUnpersisted, failure, 41));

    assert!(points.iter().all(|points| *points > 1), "{points:?}");
}

#[test]
fn damaged_files_show_all_rows_or_an_error() {
    let reported = Vec::from_iter((0..6).map(crate::file_damage::campaign));

    assert!(reported.contains(&5), "each kind of damage loses rows in some run: {reported:?}");
}

#[test]
fn damage_does_not_undo_the_last_turn_before_a_crash() {
    let reported = Vec::from_iter((0..2).map(crate::file_damage::last_turn_campaign));

    assert_eq!(reported, [3 * 6; 2], "three kinds of damage in each sector of the record, and in no other");
}

#[test]
fn lost_turns_are_detected() {
    // Shows that the check of the campaign can fail.
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    assert_eq!(write_turns(&disk, 0, 3).acknowledged, 3);
    let older = disk.image();
    disk.power_off();
    assert_eq!(write_turns(&disk, 3, 5).acknowledged, 5);
    disk.power_off();

    disk.replace(older);

    assert_eq!(turns_held(&disk), 3);
}
