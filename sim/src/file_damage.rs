//! Damages the files of a store, after an orderly stop and after a crash. The engine must then show all its rows, or report the damage.

use std::ops::Bound;

use reknit::internals::storage::engine::Engine;
use reknit::internals::storage::{Batch, RawRow, Read, Storage, StorageError, Table};
use reknit_actor_sim::parts::file::SECTOR_BYTES;

use crate::crash_points::{FORMAT_TURN, batch_of, write_turns};
use crate::disks::{DiskImage, SimDisk};
use crate::scenario::OnCrash;

/// The value of a row of the node's state. It is old enough to have left the log.
const STATE: &[u8] = b"the state of the node";
/// Minimum number of turns after that row.
const TURNS_MIN: u64 = 6;

type Damage = fn(&mut DiskImage);

const DAMAGES: [(&str, Damage); 5] = [
    ("the store is removed", |image| image.store = None),
    ("the log is removed", |image| image.log = Default::default()),
    ("the log is cut", |image| image.log.iter_mut().for_each(|file| file.truncate(file.len() / 2))),
    ("the log has zeros after its first sector", |image| {
        image.log.iter_mut().for_each(|file| file[512..].fill(0))
    }),
    ("a bit of the state is flipped", |image| {
        let store = image.store.as_mut().expect("there is a store");
        for at in 0..store.len() {
            store[at] ^= u8::from(store[at..].starts_with(STATE));
        }
    }),
];

type SectorDamage = fn(&mut [u8]);

const SECTOR_DAMAGES: [(&str, SectorDamage); 3] = [
    ("a flipped bit in the marker", |sector| sector[0] ^= 1),
    ("a flipped bit in the content", |sector| sector[40] ^= 1),
    ("other bytes", |sector| sector.iter_mut().for_each(|byte| *byte = byte.wrapping_mul(7) ^ 0x33)),
];

/// Damages each sector that the last turn before a crash has written. The seed selects the number of turns. Returns how many
/// of these damages were reported.
///
/// # Panics
/// Panics if the engine shows other rows than before.
pub(crate) fn last_turn_campaign(seed: u64) -> usize {
    let disk = SimDisk::new(seed, "a", OnCrash::LoseUnpersisted);
    let mut engine = Engine::open_in(&disk.power_on()).expect("a new store");
    let mut before = disk.image();
    for turn in 0..FORMAT_TURN + 2 + seed % TURNS_MIN {
        before = disk.image();
        engine.apply(batch_of(turn, "a")).and_then(|()| engine.persist()).expect("an intact disk");
    }
    let crashed = disk.image();
    let expected = all_rows(crashed.clone()).expect("an intact disk");

    let mut reported = 0;
    for (file, bytes) in crashed.log.iter().enumerate() {
        let sectors = (0..bytes.len()).step_by(SECTOR_BYTES).map(|start| start..start + SECTOR_BYTES);
        for sector in sectors.filter(|it| before.log[file].get(it.clone()) != bytes.get(it.clone())) {
            for (name, damage) in SECTOR_DAMAGES {
                let mut image = crashed.clone();
                damage(&mut image.log[file][sector.clone()]);
                let rows = all_rows(image).ok();
                assert!(
                    rows.as_ref().is_none_or(|rows| *rows == expected),
                    "the last turn is undone in silence: {name} at {sector:?} of file {file}, seed {seed}"
                );
                reported += usize::from(rows.is_none());
            }
        }
    }
    reported
}

/// Tries each kind of damage after an orderly stop. The seed selects the number of turns. Returns how many kinds were reported.
///
/// # Panics
/// Panics if the engine shows other rows than before.
pub(crate) fn campaign(seed: u64) -> usize {
    let disk = SimDisk::new(seed, "a", OnCrash::LoseUnpersisted);
    let (mut engine, mut batch) = (Engine::open_in(&disk.power_on()).expect("a new store"), Batch::default());
    batch.put(Table::Seen, "state", STATE);
    engine.apply(batch).and_then(|()| engine.persist()).expect("an intact disk");
    drop(engine);
    write_turns(&disk, 0, TURNS_MIN + seed % TURNS_MIN);
    let expected = all_rows(disk.image()).expect("an intact disk");

    let is_reported = |(name, damage): &(&str, Damage)| {
        let mut image = disk.image();
        damage(&mut image);
        let rows = all_rows(image).ok();
        assert!(
            rows.as_ref().is_none_or(|rows| *rows == expected),
            "rows change in silence: {name}, seed {seed}"
        );
        rows.is_none()
    };
    DAMAGES.into_iter().filter(is_reported).count()
}

fn all_rows(image: DiskImage) -> Result<Vec<Vec<RawRow>>, StorageError> {
    let disk = SimDisk::new(0, "copy", OnCrash::LoseUnpersisted);
    disk.replace(image);
    let engine = Engine::open_in(&disk.power_on())?;
    let all = (Bound::Unbounded, Bound::Unbounded);
    Table::ALL.into_iter().map(|table| engine.scan(table, all, usize::MAX, false)).collect()
}
