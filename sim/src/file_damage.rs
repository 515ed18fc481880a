//! Damages the files of a store that was closed in order. The engine must then show all its rows, or report the damage.

use std::ops::Bound;

use reknit::storage::engine::Engine;
use reknit::storage::{Batch, RawRow, Read, Storage, StorageError, Table};

use crate::crash_points::write_turns;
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

/// Tries each kind of damage. The seed selects the number of turns. Returns how many kinds were reported.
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
