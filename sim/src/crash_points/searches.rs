//! The whole campaigns, for `sim searches`. Each panics if it finds a fault.

use reknit::internals::testing::golden;

use super::*;

pub(crate) fn no_acknowledged_turn_is_lost_wherever_the_disk_fails(seed: u64) {
    let on_crash = if seed == 0 { OnCrash::LoseUnpersisted } else { OnCrash::TearUnpersisted };
    let points: usize = Failure::ALL.map(|failure| campaign(seed, on_crash, failure, 1)).iter().sum();

    assert!(points > 75, "only {points} points were tried");
}

pub(crate) fn no_acknowledged_turn_is_lost_wherever_a_compaction_fails() {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    disk.replace(bloated_image());
    let bloated = disk.image().store_bytes();
    write_turns(&disk, 0, TURNS);
    assert!(
        disk.image().store_bytes() < bloated * 2 / 3,
        "{} of {bloated} bytes",
        disk.image().store_bytes()
    );

    let campaigns =
        (0..).zip(Failure::ALL).map(|(seed, one)| compaction_campaign(seed, OnCrash::TearUnpersisted, one));

    assert!(campaigns.sum::<usize>() > 100);
}

/// Converts the store of format 1 and writes a first turn, as the start of a node does.
fn convert_and_start(disk: &SimDisk) -> Result<Vec<Vec<RawRow>>, StorageError> {
    let powered = disk.power_on();
    Engine::convert_in(&powered, &golden::policies(), |_| {})?;
    let mut engine = Engine::open_in(&powered)?;
    let mut batch = Batch::default();
    batch.put(Table::Meta, "started", "yes");
    engine.apply(batch)?;
    engine.persist()?;
    Ok(Table::ALL.map(|table| rows(&engine, table)).into())
}

pub(crate) fn a_conversion_is_all_or_nothing_wherever_the_disk_fails() {
    let old = golden::read("format-1/alone/data/reknit.redb");
    let old_disk = |seed, on_crash| {
        let disk = SimDisk::new(seed, "a", on_crash);
        disk.replace(DiskImage::of_store(old.clone()));
        disk
    };
    let undisturbed = old_disk(0, OnCrash::LoseUnpersisted);
    let expected = convert_and_start(&undisturbed).expect("an intact disk");
    let (mut unchanged, mut converted) = (0, 0);

    for (failure, call) in
        Failure::ALL.into_iter().flat_map(|one| (1..=undisturbed.calls()).map(move |call| (one, call)))
    {
        let disk = old_disk(call, OnCrash::TearUnpersisted);
        failure.arm(&disk, call);
        let _ = convert_and_start(&disk);
        disk.power_off();

        let image = disk.image();
        if image.has_store(&old) {
            unchanged += 1;
        } else {
            converted += 1;
            let engine = image
                .open()
                .unwrap_or_else(|error| panic!("{error}: call {call}, {failure:?}"))
                .expect("a store");
            assert!(
                rows(&engine, Table::Records) == expected[Table::Records as usize],
                "call {call}, {failure:?}"
            );
        }
        assert!(
            convert_and_start(&disk).expect("an intact disk") == expected,
            "the next start: call {call}, {failure:?}"
        );
    }

    assert!(unchanged > 50 && converted > 50 && expected[Table::Records as usize].len() > 40);
}
