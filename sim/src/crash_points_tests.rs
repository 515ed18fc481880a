use super::*;

/// Every call is tested.
const STEP: usize = 1;

#[test]
fn no_acknowledged_turn_is_lost_wherever_the_disk_fails() {
    let mut points = 0;
    for failure in Failure::ALL {
        points += campaign(0, OnCrash::LoseUnpersisted, failure, STEP);
        points += campaign(1, OnCrash::TearUnpersisted, failure, STEP);
    }

    println!("{points} points");
    assert!(points > 150, "only {points} points were tried");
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
