//! The crash-point campaign: writes turns to the real storage engine, and lets its disk fail at every single write and
//! sync.
//!
//! The engine must keep every acknowledged turn completely, and show its readers no turn that a power failure can
//! take back. On a full disk, it must open and serve reads.

pub(crate) mod runs;
pub(crate) mod searches;

use std::ops::Bound;
use std::time::Duration;

use reknit::internals::storage::engine::Engine;
use reknit::internals::storage::memory::Memory;
use reknit::internals::storage::{Batch, RawRow, Read, Storage, StorageError, Table};

use crate::disks::{DiskFault, DiskImage, SimDisk, SimEngine, SyncCrash};
use crate::scenario::OnCrash;
#[doc(hidden)]
pub use runs::disk_with_runs;

/// Turns per run. They fill the write-ahead log several times.
const TURNS: u64 = 12;
/// This turn stores [`CHECKED_FORMAT`]. The log then has plain records, and checked ones over their remains.
pub(crate) const FORMAT_TURN: u64 = 7;
/// The first format whose log has a checksum in each sector.
const CHECKED_FORMAT: u16 = 12;
/// Number of turns between the end of a fault and the power failure.
const LATER_TURNS: u64 = 2;
/// A compaction has many calls, so its campaign tries one in this many. Other seeds try the others.
const COMPACTION_STEP: usize = 13;
/// The row of [`Table::Meta`] that a store with the [`padding`] has.
const PADDED: &[u8] = b"padded";

/// The failure of a disk at one of its calls.
#[derive(Clone, Copy, Debug)]
pub enum Failure {
    /// The power fails.
    Power(SyncCrash),
    /// All later writes or syncs fail. The engine is opened again before the power fails.
    Fault(DiskFault),
}

impl Failure {
    /// Every kind of failure.
    pub const ALL: [Failure; 6] = [
        Failure::Power(SyncCrash::Before),
        Failure::Power(SyncCrash::After),
        Failure::Fault(DiskFault::WritesFail),
        Failure::Fault(DiskFault::Full),
        Failure::Fault(DiskFault::SyncsFail),
        Failure::Fault(DiskFault::SyncsFull),
    ];

    /// Lets this failure happen at the `call`-th write or sync from now on.
    fn arm(self, disk: &SimDisk, call: u64) {
        match self {
            Failure::Power(when) => disk.crash_at_call(call, when),
            Failure::Fault(fault) => disk.fail_at_call(call, fault),
        }
    }
}

/// Repeats the same run. The disk fails at its first call in the first run, and `step` calls later in each further
/// run. Returns the number of points that were tried.
///
/// # Panics
/// Panics if the engine loses an acknowledged turn, or shows one that is not durable.
pub fn campaign(seed: u64, on_crash: OnCrash, failure: Failure, step: usize) -> usize {
    (1..)
        .step_by(step)
        .take_while(|call| fail_at(*call, failure, on_crash, seed, &DiskImage::default()))
        .count()
}

/// Like [`campaign`], but the store is compacted during the run. The seed also selects the points.
///
/// # Panics
/// Panics like [`campaign`].
pub(crate) fn compaction_campaign(seed: u64, on_crash: OnCrash, failure: Failure) -> usize {
    let (image, first) = (bloated_image(), 1 + seed % COMPACTION_STEP as u64);
    (first..)
        .step_by(COMPACTION_STEP)
        .take_while(|call| fail_at(*call, failure, on_crash, seed, &image))
        .count()
}

/// A disk with the [`padding`], whose store is mostly the space of a deleted row.
fn bloated_image() -> DiskImage {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    let mut engine = Engine::open_in(&disk.power_on()).expect("a new store");
    let (mut put, mut remove) = (padding(), Batch::default());
    put.put(Table::Orphans, "large", vec![0; 500_000]);
    remove.put(Table::Orphans, "large", vec![0; 20_000]);
    remove.remove(Table::Orphans, "large");
    for batch in [put, remove] {
        // Each turn fills a log file, and the request for space flushes it.
        engine
            .apply(batch)
            .and_then(|()| engine.persist())
            .and_then(|_| engine.regain_space())
            .expect("an intact disk");
    }
    drop(engine);
    disk.image()
}

/// Rows that no turn changes. They make a compaction last for several turns and flushes.
fn padding() -> Batch {
    let mut batch = Batch::default();
    batch.put(Table::Meta, PADDED, []);
    (0..16).for_each(|row| batch.put(Table::Bodies, [row], [row; 8400]));
    batch
}

/// Runs once and lets the disk fail at this call. Returns false if the run ended before the call.
fn fail_at(call: u64, failure: Failure, on_crash: OnCrash, seed: u64, image: &DiskImage) -> bool {
    let name = format!("call {call}, {failure:?}, {on_crash:?}, seed {seed}");
    // Each point needs a seed of its own. Otherwise, the same sectors would survive every time.
    let disk = SimDisk::new(seed << 32 | call, "a", on_crash);
    disk.replace(image.clone());
    failure.arm(&disk, call);
    let mut written = write_turns(&disk, 0, TURNS);
    let has_failed = disk.calls() >= call;
    if matches!(failure, Failure::Fault(DiskFault::Full)) && written.acknowledged > 0 {
        let engine = Engine::open_in(&disk.power_on());
        let engine = engine.unwrap_or_else(|error| panic!("cannot open a full disk: {error}: {name}"));
        assert!(last_turn(&engine) >= Some(written.acknowledged - 1), "reads go on: {name}");
    }
    if disk.is_on() {
        disk.disarm();
        // A process that opens the store again reads the files as the operating system remembers them.
        written = write_turns(&disk, written.acknowledged, written.acknowledged);
        check_held(&disk, written, &name);
        // Its turns build on what it has read there, and overwrite the log.
        written = write_turns(&disk, written.visible, TURNS.min(written.visible + LATER_TURNS));
    }
    disk.power_off();

    let held = check_held(&disk, written, &name);
    assert_eq!(write_turns(&disk, held, TURNS).acknowledged, TURNS, "it continues: {name}");
    disk.power_off();
    assert_eq!(turns_held(&disk), TURNS, "{name}");
    has_failed
}

/// Checks what a power failure would leave of the `written` turns. Returns their number.
fn check_held(disk: &SimDisk, Written { acknowledged, visible }: Written, name: &str) -> u64 {
    let held = turns_held(disk);
    assert!(held >= acknowledged, "{held} turns held, {acknowledged} acknowledged: {name}");
    assert!(held >= visible, "{held} turns held, {visible} visible: {name}");
    assert!(held <= acknowledged + 1, "{held} turns held, {acknowledged} acknowledged: {name}");
    held
}

/// The turns that a run has written. Each field is the number of the first turn that is missing.
#[derive(Clone, Copy, Debug)]
pub struct Written {
    /// Turns that were persisted without an error.
    pub acknowledged: u64,
    /// Turns that readers saw at the end.
    pub visible: u64,
}

/// Writes the turns `from..to` until the disk fails.
pub fn write_turns(disk: &SimDisk, from: u64, to: u64) -> Written {
    let written = Written { acknowledged: from, visible: from };
    let Ok(mut engine) = SimEngine::open(&disk.power_on(), |_| Duration::ZERO) else { return written };
    let reader = engine.engine().reader();
    let is_padded = engine.get(Table::Meta, PADDED).is_ok_and(|row| row.is_some());
    // Turns without changes let the log shrink, and end a compaction. That must first have met some flushes.
    let idle_before = if is_padded { TURNS - 1 } else { 2 };
    let turns = (from..to).take_while(|turn| {
        if *turn == idle_before && is_padded && engine.regain_space().is_err() {
            return false;
        }
        if *turn == idle_before && (0..8).any(|_| persist(&mut engine).is_err()) {
            return false;
        }
        let halves = [batch_of(*turn, "a"), batch_of(*turn, "b")];
        halves.into_iter().all(|batch| engine.apply(batch).is_ok()) && persist(&mut engine).is_ok()
    });
    let acknowledged = from + turns.count() as u64;
    // After a power failure, the engine may still serve reads from memory.
    let visible = reader.snapshot(|rows| Ok(last_turn(rows))).ok().flatten();
    Written { acknowledged, visible: visible.map_or(from, |last| last + 1) }
}

/// Ends a turn as a node does.
fn persist(engine: &mut SimEngine) -> Result<Duration, StorageError> {
    if !engine.has_space() {
        engine.regain_space()?;
    }
    engine.persist()
}

/// The first or second half of a turn. It writes new rows, overwrites a common one, and removes those of an
/// earlier turn.
pub fn batch_of(turn: u64, half: &str) -> Batch {
    let mut batch = Batch::default();
    batch.put(Table::Meta, format!("last/{half}"), turn.to_string());
    if turn == FORMAT_TURN {
        batch.put(Table::Meta, "format", CHECKED_FORMAT.to_be_bytes());
    }
    for row in 0..4 {
        let value = vec![turn as u8; 700];
        batch.put(Table::Records, format!("{turn:03}/{half}/{row}"), value);
        if let Some(old) = turn.checked_sub(5) {
            batch.remove(Table::Records, format!("{old:03}/{half}/{row}"));
        }
    }
    batch
}

/// Number of turns that the disk holds after a power failure.
///
/// # Panics
/// Panics if the store cannot be opened, or if a turn is incomplete.
pub fn turns_held(disk: &SimDisk) -> u64 {
    let engine = disk.image().open().expect("a disk opens after a power failure");
    let Some(engine) = engine else { return 0 };
    let Some(last) = last_turn(&engine) else { return 0 };

    let mut expected = Memory::default();
    if engine.get(Table::Meta, PADDED).expect("the disk is intact").is_some() {
        expected.apply(padding()).expect("memory");
    }
    for turn in 0..=last {
        for half in ["a", "b"] {
            expected.apply(batch_of(turn, half)).expect("memory");
        }
    }
    for table in Table::ALL {
        assert_eq!(rows(&engine, table), rows(&expected, table), "after turn {last}");
    }
    last + 1
}

fn last_turn(store: &(impl Read + ?Sized)) -> Option<u64> {
    let last = store.get(Table::Meta, b"last/b").ok()??;
    Some(String::from_utf8(last).expect("a number").parse().expect("a number"))
}

/// All rows of a table.
pub fn rows(store: &impl Read, table: Table) -> Vec<RawRow> {
    store.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).expect("the disk is intact")
}

#[cfg(test)]
#[path = "crash_points_tests.rs"]
mod tests;
