//! Crash points of sorted runs: scattered changes become runs, these are merged, and large values lie in pieces.

use super::*;

/// The rows of the store. A turn changes few of them.
const ROWS: u64 = 1200;
/// These turns lead to merges of runs with each other, and into their table.
const TURNS: u64 = 60;
/// The campaign tries one call in this many. Other seeds try the others.
const STEP: u64 = 97;

fn scattered(turn: u64) -> Batch {
    let mut batch = Batch::default();
    batch.put(Table::Meta, "format", CHECKED_FORMAT.to_be_bytes());
    batch.put(Table::Meta, "last/b", turn.to_string());
    for number in if turn == 0 { 0..ROWS } else { turn * 16..turn * 16 + 16 } {
        let key = (number * 77 % ROWS / if turn % 3 == 1 { 2 } else { 1 }).to_be_bytes();
        match number % 5 {
            0 => batch.remove(Table::Records, key),
            _ => batch.put(Table::Records, key, [(turn + number) as u8; 400]),
        }
    }
    batch.put(Table::Bodies, [turn as u8 % 3], vec![turn as u8; [9000, 10, 5000, 10][turn as usize % 4]]);
    batch
}

/// Returns the first turn that was not acknowledged.
fn write_from(disk: &SimDisk, from: u64, to: u64) -> u64 {
    let Ok(mut engine) = SimEngine::open(&disk.power_on(), |_| Duration::ZERO) else { return from };
    (from..to)
        .find(|turn| engine.apply(scattered(*turn)).and_then(|()| persist(&mut engine)).is_err())
        .unwrap_or(to)
}

/// A disk whose store was closed in order after these turns. It has sorted runs, and turns in its log.
pub fn disk_with_runs(turns: u64) -> DiskImage {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    assert_eq!(write_from(&disk, 0, turns), turns, "the disk is intact");
    disk.image()
}

/// Lets the power fail, and returns the number of turns, which must all be whole.
fn whole_turns(disk: &SimDisk, name: &str) -> u64 {
    disk.power_off();
    let engine = disk.image().open().expect(name).expect("a store");
    let (held, mut expected) = (last_turn(&engine).expect(name) + 1, Memory::default());
    (0..held).for_each(|turn| expected.apply(scattered(turn)).expect("memory"));
    assert!(Table::ALL.into_iter().all(|table| rows(&engine, table) == rows(&expected, table)), "{name}");
    let get = |store: &dyn Read, key: u64| store.get(Table::Records, &key.to_be_bytes()).expect(name);
    assert!((0..ROWS).all(|key| get(&engine, key) == get(&expected, key)), "{name}");
    held
}

/// Returns the number of points that were tried.
pub(crate) fn campaign(seed: u64) -> usize {
    let (first, failure) =
        (SimDisk::new(0, "a", OnCrash::LoseUnpersisted), Failure::ALL[seed as usize % Failure::ALL.len()]);
    write_from(&first, 0, 4);
    let fails_at = |call: &u64| {
        let (disk, name) = (
            SimDisk::new(seed << 32 | call, "a", OnCrash::TearUnpersisted),
            format!("call {call}, {failure:?}"),
        );
        disk.replace(first.image());
        failure.arm(&disk, *call);
        let (acknowledged, has_failed) = (write_from(&disk, 4, TURNS), disk.calls() >= *call);
        let held = whole_turns(&disk, &name);
        assert!((acknowledged..=acknowledged + 1).contains(&held), "{held} of {acknowledged} turns: {name}");
        write_from(&disk, held, held + 8);
        assert_eq!(whole_turns(&disk, &name), held + 8, "it continues: {name}");
        has_failed
    };
    (1 + seed * 13 % STEP..).step_by(STEP as usize).take_while(fails_at).count()
}
