//! Damages each page of a small store with all kinds of data, in each way.
//!
//! Each read must be right or fail, also after further writes. After the repair, each key must be as it was, or give an error, unless the
//! replica says that it lacks keys.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::ops::Bound;
use std::time::Duration;

use reknit::internals::model::{Key, PartitionId};
use reknit::internals::storage::engine::Engine;
use reknit::internals::storage::gaps::Harm;
use reknit::internals::storage::partition::{PartitionReader, stored_partitions};
use reknit::internals::storage::rows::{self, Record};
use reknit::internals::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table};

use crate::disks::damage::{PAGE_BYTES, PageFault, StoreFile};
use crate::disks::{DiskImage, SimDisk};
use crate::plan::materialise;
use crate::random::{self, MomentRng};
use crate::scenario::OnCrash;
use crate::scenario::parse::parse;
use crate::trace::Trace;
use crate::world::{Harness, full};

const ALL: Range<'static> = (Bound::Unbounded, Bound::Unbounded);
/// The row of [`Table::Meta`] that the last turns write. Zeros or an older content in their place look like an interrupted write.
const FILLER: &[u8] = b"filler";
/// Number of turns on the damaged disk. They fill the log several times.
const LATER_TURNS: usize = 6;
const COLUMNS: [&str; 6] = ["pages", "reads right", "errors", "nothing lost", "keys named", "copies a peer"];

type Rows = Vec<Vec<RawRow>>;
/// For a file and a fault, the number of pages in each of the [`COLUMNS`].
type Outcomes = BTreeMap<(&'static str, PageFault), [usize; COLUMNS.len()]>;

/// Returns the table of the outcomes. Odd seeds have placement rules, and every second pair ends with a crash.
///
/// # Panics
/// Panics at a wrong answer.
pub(crate) fn campaign(seed: u64) -> String {
    let (is_placed, has_crashed) = (seed % 2 == 1, seed % 4 >= 2);
    let (image, older) = disk_with_all_data(seed, is_placed, has_crashed);
    let intact = image.open().expect("an intact disk").expect("a store");
    let (rows, records) = (all_rows(&intact).expect("an intact disk"), all_records(&intact));
    let (mut outcomes, mut rng) =
        (Outcomes::new(), MomentRng::new(random::key(seed, "pages"), Duration::ZERO, 0));
    for file in StoreFile::ALL {
        for (start, fault) in
            image.used_pages(file).into_iter().flat_map(|at| PageFault::ALL.map(|it| (at, it)))
        {
            let name = format!("{fault} in page {} of {file:?}", start / PAGE_BYTES);
            let damaged =
                image.clone().with_damage(&[image.damaged_page(file, start, fault, &older, &mut rng)]);
            let has_failed = read_and_write(&damaged, &rows, &name).is_err();
            let harm = repair(&damaged, &records, &name);
            let file = if file == StoreFile::Database { "database" } else { "log" };
            let counts = outcomes.entry((file, fault)).or_default();
            for column in [0, 1 + usize::from(has_failed), 3 + harm as usize] {
                counts[column] += 1;
            }
        }
    }
    assert!(outcomes[&("database", PageFault::Zeros)][2] > 0, "no damage has reached a read");
    let rules = if is_placed { "with" } else { "without" };
    let end = if has_crashed { "a crash" } else { "a stop" };
    table(&format!("{} records {rules} placement rules, after {end}", records.len()), &outcomes)
}

/// The disk of a node, and an earlier image of it.
fn disk_with_all_data(seed: u64, is_placed: bool, has_crashed: bool) -> (DiskImage, DiskImage) {
    let placement = if is_placed { ", placement: [k=2x2]" } else { "" };
    let mut story = format!(
        "about: All kinds of data.\ncluster: {{ nodes: a b, config: {{ tombstone_grace: 500ms, \
         policies: 'c/=counter s/=siblings h/=history:prefer-network'{placement} }} }}\ntimeline:\n"
    );
    for round in 0..3 {
        let mut steps = Vec::from_iter((0..40).map(|key| format!("put a k{} v size=150", key * (round + 1))));
        steps.extend([
            format!("put b large{round} v size=9000"),
            format!("put a lease{round} v ttl=24h"),
            format!("delete a k{}", 7 + round),
            format!("put a c/visits +{}", round + 1),
            format!("put b s/cart b{round}"),
            format!("put a s/cart a{round}"),
            format!("put a h/text edit{round} offset={round}"),
            format!("redis a HSET hash f{round} v"),
            format!("redis b RPUSH list i{round}"),
            format!("redis a ZADD scores {round} m{round}"),
            format!("redis a XADD stream * f {round}"),
            "redis a INCR number".to_owned(),
        ]);
        steps.extend((round == 2).then(|| "snapshot a".to_owned()));
        steps.rotate_right(1);
        for (number, step) in steps.iter().enumerate() {
            let _ = writeln!(story, "  - {}ms {step}", 4000 + 2000 * round + 20 * number);
        }
    }
    let scenario = materialise(&parse("all_data.yaml", &story).expect("a valid story"), seed);
    let until = Duration::from_millis(9200);
    let (image, older) = full::disk_and_snapshot(Harness::new(&scenario, seed, Some(until), Trace::hashed()));

    let disk = powered_off(&image);
    let mut engine = Engine::open_in(&disk.power_on()).expect("an intact disk");
    for _ in 0..2 {
        let mut batch = Batch::default();
        batch.put(Table::Meta, FILLER, [1; PAGE_BYTES]);
        engine.apply(batch).and_then(|()| engine.persist()).expect("an intact disk");
    }
    if has_crashed {
        disk.power_off();
    }
    drop(engine);
    (disk.image(), older)
}

/// Fails if the engine reports the damage.
fn read_and_write(image: &DiskImage, expected: &Rows, name: &str) -> Result<(), StorageError> {
    let disk = powered_off(image);
    for (table, rows) in Table::ALL.into_iter().zip(expected) {
        // An engine serves nothing after its first error.
        let engine = Engine::open_in(&powered_off(image).power_on())?;
        let read = |(key, value): &RawRow| engine.get(table, key).map(|found| found.as_ref() == Some(value));
        assert!(
            rows.iter().map(read).all(|is_right| is_right.unwrap_or(true)),
            "a wrong row of {table:?}: {name}"
        );
    }
    // The writes repeat what is stored. A flush must not copy damage into a page with a new checksum.
    let write = || {
        let mut engine = Engine::open_in(&disk.power_on())?;
        for turn in 0..LATER_TURNS {
            let mut batch = Batch::default();
            for (table, rows) in Table::ALL.into_iter().zip(expected) {
                rows.iter()
                    .skip(turn)
                    .step_by(LATER_TURNS * 2)
                    .for_each(|(key, value)| batch.put(table, key, value));
            }
            engine.apply(batch).and_then(|()| engine.persist())?;
        }
        Ok(())
    };
    let written = write();
    disk.power_off();
    for image in [image, &disk.image()] {
        let rows = all_rows(&Engine::open_in(&powered_off(image).power_on())?)?;
        assert!(rows == *expected, "a wrong listing: {name}");
    }
    written
}

fn repair(image: &DiskImage, expected: &BTreeMap<(PartitionId, Key), Record>, name: &str) -> Harm {
    let disk = powered_off(image);
    let harm = Engine::rebuild_in(&disk.power_on()).unwrap_or_else(|error| panic!("{error}: {name}")).harm;
    disk.power_off();
    let engine = Engine::open_in(&disk.power_on()).unwrap_or_else(|error| panic!("{error}: {name}"));
    let (found, partitions) = (all_records(&engine), stored_partitions(&engine).expect(name));
    for place @ (replica, key) in expected.keys().chain(found.keys()) {
        let is_named = harm != Harm::None && found.get(place) == Some(&Record::Corrupt);
        // A partition without rows begins as a new copy.
        let is_copy = rows::may_lack_keys(&PartitionReader::new(&engine, *replica)).expect(name)
            || *replica != PartitionId::UNPLACED && !partitions.contains(replica);
        let is_right = found.get(place) == expected.get(place);
        assert!(
            is_right || is_named || is_copy && harm == Harm::UnknownKeys,
            "the repair changes {key}: {name}"
        );
    }
    harm
}

fn powered_off(image: &DiskImage) -> SimDisk {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    disk.replace(image.clone());
    disk
}

fn all_rows(engine: &Engine) -> Result<Rows, StorageError> {
    let rows_of = |table| {
        let mut rows = engine.scan(table, ALL, usize::MAX, false)?;
        rows.retain(|(key, _)| key != FILLER);
        Ok(rows)
    };
    Table::ALL.into_iter().map(rows_of).collect()
}

fn all_records(engine: &Engine) -> BTreeMap<(PartitionId, Key), Record> {
    let mut all = BTreeMap::new();
    for id in stored_partitions(engine).expect("a sound disk").into_iter().chain([PartitionId::UNPLACED]) {
        let records = rows::records(&PartitionReader::new(engine, id), ALL, usize::MAX, false);
        all.extend(records.expect("a sound disk").into_iter().map(|(key, record)| ((id, key), record)));
    }
    all
}

fn table(title: &str, outcomes: &Outcomes) -> String {
    let mut text = format!("{title}\n{:26}", "");
    text.extend(COLUMNS.map(|name| format!("{name:>14}")));
    for ((file, fault), counts) in outcomes {
        let _ = write!(text, "\n{file:9}{fault:17}");
        text.extend(counts.map(|count| format!("{count:14}")));
    }
    text
}
