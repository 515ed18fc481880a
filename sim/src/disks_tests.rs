use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::storage::{Batch, Storage, Table};
use reknit_actor_sim::parts::file::SECTOR_BYTES;

use super::*;
use crate::crash_points::{batch_of, rows};

#[test]
fn the_first_creation_survives_a_crash_at_any_of_its_syncs() {
    let syncs = {
        let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
        drop(Engine::open_in(&disk.power_on()).unwrap());
        disk.syncs()
    };

    for k in 1..=syncs {
        for (when, seed) in [SyncCrash::Before, SyncCrash::After].into_iter().zip(0..) {
            let disk = SimDisk::new(seed, "a", OnCrash::TearUnpersisted);
            disk.crash_at_sync(k, when);
            drop(Engine::open_in(&disk.power_on()));
            disk.power_off();
            let engine = Engine::open_in(&disk.power_on()).unwrap();
            assert_eq!(rows(&engine, Table::Records), []);
        }
    }
}

#[test]
fn writes_before_a_sync_are_lost_or_torn_by_sectors() {
    for (on_crash, seeds) in [(OnCrash::LoseUnpersisted, 1), (OnCrash::TearUnpersisted, 40)] {
        let mut kept = BTreeSet::new();
        for seed in 0..seeds {
            let disk = SimDisk::new(seed, "a", on_crash);
            let file = disk.power_on().begin().unwrap();
            file.write(0, &[1; 4 * SECTOR_BYTES]).unwrap();
            file.sync_data().unwrap();
            file.write(SECTOR_BYTES as u64, &[2; 2 * SECTOR_BYTES]).unwrap();
            disk.power_off();

            let state = disk.state();
            let bytes = state.temporary.as_ref().unwrap().bytes();
            let sectors: Vec<&[u8]> = bytes.chunks(SECTOR_BYTES).collect();
            assert!(sectors.iter().all(|sector| sector.iter().all(|byte| *byte == sector[0])));
            kept.insert(sectors.iter().map(|sector| sector[0]).collect::<Vec<u8>>());
        }
        let all = [[1, 1, 1, 1], [1, 1, 2, 1], [1, 2, 1, 1], [1, 2, 2, 1]].map(Vec::from);
        let expected = if on_crash == OnCrash::LoseUnpersisted { &all[..1] } else { &all[..] };
        assert_eq!(kept, expected.iter().cloned().collect());
    }
}

#[test]
fn a_range_that_was_truncated_and_added_again_is_zero_after_a_crash() {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    let file = disk.power_on().begin().unwrap();
    file.write(0, &[1; 3 * SECTOR_BYTES]).unwrap();
    file.sync_data().unwrap();
    file.set_len(10).unwrap();
    file.set_len(2 * SECTOR_BYTES as u64).unwrap();
    file.sync_data().unwrap();
    disk.power_off();

    let state = disk.state();
    let bytes = state.temporary.as_ref().unwrap().bytes();
    assert_eq!(bytes.len(), 2 * SECTOR_BYTES);
    assert!(bytes[..10].iter().all(|byte| *byte == 1) && bytes[10..].iter().all(|byte| *byte == 0));
}

#[test]
fn all_calls_on_an_old_handle_fail_after_a_power_failure() {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    let old = disk.power_on();
    let file = old.begin().unwrap();

    disk.power_off();
    let new = disk.power_on();

    assert!(file.len().is_err() && file.write(0, b"late").is_err() && file.sync_data().is_err());
    assert!(file.read(0, &mut []).is_err() && file.set_len(1).is_err());
    assert!(old.begin().is_err() && old.finish().is_err() && old.holds_store().is_err());
    assert!(!new.holds_store().unwrap());
}

#[test]
fn only_a_persist_after_a_write_takes_time() {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    let takes = Duration::from_millis(3);
    let mut engine =
        SimEngine::open(&disk.power_on(), move |writes| if writes { takes } else { Duration::ZERO }).unwrap();

    assert_eq!(engine.persist().unwrap(), Duration::ZERO);
    engine.apply(Batch::default()).unwrap();
    assert_eq!(engine.persist().unwrap(), Duration::ZERO);
    engine.apply(batch_of(0, "a")).unwrap();
    assert_eq!(engine.persist().unwrap(), takes);
    assert_eq!(engine.persist().unwrap(), Duration::ZERO);
}

#[test]
fn the_next_process_reads_what_a_failed_sync_left_in_the_cache_until_the_power_fails() {
    let disk = SimDisk::new(1, "a", OnCrash::LoseUnpersisted);
    let file = disk.power_on().log(0).unwrap();
    file.write(0, b"old").and_then(|()| file.sync_data()).unwrap();
    disk.fail(DiskFault::SyncsFail);
    file.write(0, b"new").and_then(|()| file.sync_data()).unwrap_err();
    let read_after_restart = || {
        let (file, mut bytes) = (disk.power_on().log(0).unwrap(), [0; 3]);
        file.read(0, &mut bytes).and_then(|()| file.sync_data()).unwrap();
        bytes
    };

    disk.end_process();
    assert_eq!(&read_after_restart(), b"new");
    disk.power_off();
    assert_eq!(&read_after_restart(), b"old");
}
