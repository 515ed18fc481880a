//! The files of a store. The bytes choose damage to its write-ahead log, to any page of its database, and to the blocks of
//! its sorted runs and tables. A record of the log or the page of a block may then get a correct checksum.
//!
//! The engine must refuse the files or work with them: no panic escapes it, and its memory stays bounded. Unless a checksum was
//! corrected, it must not show other rows than before. A repair must give a store that opens.

use std::ops::Bound;
use std::sync::LazyLock;

use anyhow::Result;
use arbitrary::Unstructured;
use redb::{Database, ReadableTable, StorageBackend, TableDefinition, TableHandle};
use reknit::internals::storage::engine::{Engine, Place};
use reknit::internals::storage::{Batch, RawRow, Read, Storage, StorageError, Table};
use reknit_sim::crash_points::disk_with_runs;
use reknit_sim::disks::{DiskImage, PoweredDisk, SimDisk};
use reknit_sim::scenario::OnCrash;

/// Maximum number of damaged places per input.
const DAMAGES_MAX: usize = 8;
/// The layout of a small thin file: the position of its length, that of its extents, and the sizes of header and extent.
const LENGTH_AT: u64 = 8;
const EXTENTS_AT: u64 = 24;
const HEADER_BYTES: u64 = 4096;
const EXTENT_BYTES: u64 = 64 << 10;
const PAGE_BYTES: u64 = 4096;
const SECTOR_BYTES: u64 = 512;
/// The positions of a record's checksum, and of the bytes that it covers. These begin with the length.
const CHECKSUM_AT: u64 = 1;
const CHECKED_AT: usize = 9;
/// The positions of the turn and of the checksum with which each sector ends.
const SECTOR_TURN_AT: usize = 500;
const SECTOR_CHECKSUM_AT: u64 = 508;

type Rows = Vec<Vec<RawRow>>;

static INTACT: LazyLock<(DiskImage, Rows)> = LazyLock::new(|| {
    let image = disk_with_runs(13);
    let rows = all_rows(&Engine::open_in(&powered(&image)).expect("an intact disk")).expect("an intact disk");
    (image, rows)
});

pub fn run(bytes: &[u8]) {
    let (image, expected) = &*INTACT;
    let (disk, mut input) = (powered(image), Unstructured::new(bytes));
    let mut is_checked = true;
    let mut pages = Vec::new();
    let is_plain = input.arbitrary().unwrap_or_default();
    if is_plain {
        make_plain(&disk.file().expect("a store")).expect("an intact disk");
    }
    for _ in 0..DAMAGES_MAX {
        let Ok(damage) = Damage::take(&mut input) else { break };
        is_checked &= !matches!(damage.kind % 8, 4 | 5);
        match damage.kind % 8 {
            0 | 1 | 4 | 5 => damage.log(&disk),
            // redb itself changes the blocks, so its pages must be sound until then.
            _ if damage.kind & 0x40 != 0 => {
                pages.push(damage);
                Ok(())
            }
            _ if is_plain => {
                is_checked = false;
                damage.block(&disk)
            }
            _ => damage.bytes(&disk.file().expect("a store"), 0, HEADER_BYTES),
        }
        .expect("the power is on");
    }
    for damage in pages {
        damage.page(&disk.file().expect("a store")).expect("the power is on");
    }
    let Ok(mut engine) = Engine::open_in(&disk) else {
        assert!(bytes.len() > 1, "intact files are refused");
        if Engine::rebuild_in(&disk).is_ok() && is_checked {
            all_rows(&Engine::open_in(&disk).expect("a repaired store opens"))
                .expect("a repaired store is sound");
        }
        return;
    };
    if let Ok(rows) = all_rows(&engine) {
        assert!(!is_checked || rows == *expected, "damage changes rows in silence");
    }
    // Each call may fail.
    let _ = go_on(&mut engine, &expected[Table::Records as usize]);
}

fn powered(image: &DiskImage) -> PoweredDisk {
    let disk = SimDisk::new(0, "a", OnCrash::LoseUnpersisted);
    disk.replace(image.clone());
    disk.power_on()
}

/// Turns a thin file into a plain one, which redb can open, and the engine too.
fn make_plain(file: &impl StorageBackend) -> Result<()> {
    let thin = read(file, 0, file.len()?)?;
    let length = u64::from_be_bytes(*thin[LENGTH_AT as usize..].first_chunk().expect("a header"));
    let (header, stored) = thin.split_at(HEADER_BYTES as usize);
    let extents: Vec<&[u8]> = stored.chunks(EXTENT_BYTES as usize).collect();
    for (extent, end) in (0..).zip(header[EXTENTS_AT as usize..].as_chunks().0) {
        if let Some(place) = u32::from_be_bytes(*end).checked_sub(1) {
            file.write(extent * EXTENT_BYTES, extents[place as usize])?;
        }
    }
    Ok(file.set_len(length)?)
}

/// New bytes for one place.
struct Damage<'a> {
    kind: u8,
    /// Chooses a sector or a block.
    unit: u16,
    offset: u16,
    new: &'a [u8],
}

impl<'a> Damage<'a> {
    fn take(input: &mut Unstructured<'a>) -> arbitrary::Result<Damage<'a>> {
        let (kind, unit, offset, count): (u8, u16, u16, u8) = input.arbitrary()?;
        Ok(Damage { kind, unit, offset, new: input.bytes(1 + usize::from(count % 16))? })
    }

    fn overwrite(&self, content: &mut [u8]) {
        // Headers and lengths stand at the start, so half of the offsets are small.
        let span = if self.kind & 8 == 0 { content.len().min(128) } else { content.len() };
        for (byte, new) in content.iter_mut().skip(usize::from(self.offset) % span.max(1)).zip(self.new) {
            *byte = *new;
        }
    }

    fn bytes(&self, file: &impl StorageBackend, start: u64, length: u64) -> Result<()> {
        let mut content = read(file, start, length)?;
        self.overwrite(&mut content);
        Ok(file.write(start, &content)?)
    }

    fn page(&self, file: &impl StorageBackend) -> Result<()> {
        self.bytes(file, u64::from(self.unit) % (file.len()? / PAGE_BYTES) * PAGE_BYTES, PAGE_BYTES)
    }

    /// Damages a sector of the log. For some kinds, the sector and a record that begins there get correct checksums.
    fn log(&self, disk: &PoweredDisk) -> Result<()> {
        let file = disk.log(usize::from(self.kind % 2))?;
        let start = u64::from(self.unit) * SECTOR_BYTES % file.len()?;
        self.bytes(&file, start, SECTOR_BYTES)?;
        if self.kind & 4 == 0 {
            return Ok(());
        }
        let rest = read(&file, start, file.len()? - start)?;
        // The upper half of the length tells the layout.
        let length = u32::from_be_bytes(*rest[CHECKED_AT + 4..].first_chunk().expect("a whole sector"));
        let record: Vec<u8> = rest
            .chunks(SECTOR_BYTES as usize)
            .flat_map(|sector| &sector[1..SECTOR_TURN_AT])
            .copied()
            .collect();
        if let Some(checked) = record.get(CHECKED_AT - 1..length as usize) {
            file.write(start + CHECKSUM_AT, &xxhash_rust::xxh3::xxh3_64(checked).to_be_bytes())?;
        }
        let hash = xxhash_rust::xxh3::xxh3_64(&read(&file, start, SECTOR_CHECKSUM_AT)?);
        Ok(file.write(start + SECTOR_CHECKSUM_AT, &((hash ^ start) as u32).to_be_bytes())?)
    }

    /// Damages a block or its key: for half of the kinds in a sorted run, for the others in a table.
    fn block(&self, disk: &PoweredDisk) -> Result<()> {
        let database = Database::builder().create_with_backend(disk.file()?)?;
        let write = database.begin_write()?;
        let open = |name: &str| write.open_table(TableDefinition::<&[u8], &[u8]>::new(name));
        let names: Vec<String> = write.list_tables()?.map(|table| table.name().to_owned()).collect();
        let mut blocks = Vec::new();
        for name in names.iter().filter(|name| name.starts_with("run.") == (self.kind & 1 == 0)) {
            // The other tables have other types.
            let Ok(table) = open(name) else { continue };
            for row in table.iter()? {
                blocks.push((name, row?.0.value().to_vec()));
            }
        }
        let place = usize::from(self.unit).checked_rem(blocks.len()).expect("the store has runs and tables");
        let (name, mut key) = blocks.swap_remove(place);
        let mut table = open(name)?;
        let mut block = table.remove(&*key)?.expect("it was listed").value().to_vec();
        self.overwrite(if self.kind & 0x30 == 0x30 { &mut key } else { &mut block });
        table.insert(&*key, &*block)?;
        drop(table);
        Ok(write.commit()?)
    }
}

fn read(file: &impl StorageBackend, start: u64, length: u64) -> Result<Vec<u8>> {
    let mut bytes = vec![0; length as usize];
    file.read(start, &mut bytes)?;
    Ok(bytes)
}

fn all_rows(engine: &Engine) -> Result<Rows, StorageError> {
    let all = (Bound::Unbounded, Bound::Unbounded);
    Table::ALL.into_iter().map(|table| engine.scan(table, all, usize::MAX, false)).collect()
}

/// Reads and writes scattered rows, until the engine has flushed its log several times.
fn go_on(engine: &mut Engine, records: &[RawRow]) -> Result<(), StorageError> {
    for turn in 0..6 {
        let mut batch = Batch::default();
        for (key, value) in records.iter().skip(turn).step_by(40) {
            engine.get(Table::Records, key)?;
            batch.put(Table::Records, key, value);
        }
        engine.apply(batch)?;
        engine.persist()?;
    }
    Ok(())
}
