//! Two tests of the store. The first opens any bytes as a store file: this must return an error or a working store,
//! and never panic. The second runs operations and crashes: after a crash, the store must hold the data of the last
//! successful commit.

use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::sync::{Arc, Mutex};

use arbitrary::{Result, Unstructured};
use redb::{BackendError, StorageBackend};
use reknit::internals::storage::engine::Engine;
use reknit::internals::storage::{Batch, Read, Storage, Table};

/// Maximum number of operations per input.
const STEPS_MAX: usize = 24;
const TABLES: [Table; 3] = [Table::Records, Table::Dots, Table::Meta];
/// Maximum size of a file. A damaged header may ask for any size.
const FILE_BYTES_MAX: u64 = 64 << 20;

pub fn run(bytes: &[u8]) {
    if let Ok(engine) = Engine::open_with(MemoryFile::holding(bytes)) {
        // Reading may fail.
        let _ = engine.scan(Table::Records, (Bound::Unbounded, Bound::Unbounded), 100, false);
    }
    // The input may end early.
    let _ = play(&mut Unstructured::new(bytes));
}

type Model = BTreeMap<(usize, Vec<u8>), Vec<u8>>;

fn play(input: &mut Unstructured<'_>) -> Result<()> {
    let file = MemoryFile::default();
    let mut engine = Engine::open_with(file.clone()).expect("a new store");
    let (mut durable, mut now) = (Model::new(), Model::new());
    for _ in 0..input.int_in_range(0..=STEPS_MAX)? {
        match input.int_in_range(0..=7_u8)? {
            0 => {
                engine.persist().expect("a good disk");
                durable.clone_from(&now);
            }
            1 => {
                drop(engine);
                engine = Engine::open_with(file.clone()).expect("a store survives a crash");
                now.clone_from(&durable);
            }
            2 => return damage(&file, engine, input),
            _ => apply(&mut engine, &mut now, input)?,
        }
        compare(&engine, &now);
    }
    Ok(())
}

fn apply(engine: &mut Engine, now: &mut Model, input: &mut Unstructured<'_>) -> Result<()> {
    let mut batch = Batch::default();
    for _ in 0..input.int_in_range(1..=4)? {
        let table = input.choose_index(TABLES.len())?;
        let key = vec![input.int_in_range(0..=9_u8)?; input.int_in_range(1..=3)?];
        if input.ratio(1, 4)? {
            batch.remove(TABLES[table], key.clone());
            now.remove(&(table, key));
        } else {
            let value = vec![input.arbitrary::<u8>()?; input.int_in_range(0..=5000)?];
            batch.put(TABLES[table], key.clone(), value.clone());
            now.insert((table, key), value);
        }
    }
    engine.apply(batch).expect("a good disk");
    Ok(())
}

/// Checks that the turn reads what it has written.
fn compare(engine: &Engine, now: &Model) {
    for (at, table) in TABLES.into_iter().enumerate() {
        let rows =
            engine.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).expect("a good disk");
        let wanted: Vec<_> = now
            .range((at, Vec::new())..(at + 1, Vec::new()))
            .map(|((_, key), value)| (key.clone(), value.clone()))
            .collect();
        assert_eq!(rows, wanted, "{table:?} reads otherwise than it was written");
    }
}

/// Damages the file and opens it again. This must not panic. It is the last operation.
fn damage(file: &MemoryFile, engine: Engine, input: &mut Unstructured<'_>) -> Result<()> {
    drop(engine);
    for _ in 0..input.int_in_range(1..=8)? {
        let mut bytes = file.bytes.lock().expect("nobody panics here");
        if !bytes.is_empty() {
            let at = input.int_in_range(0..=bytes.len() - 1)?;
            bytes[at] ^= input.int_in_range(1..=255_u8)?;
        }
    }
    if let Ok(mut engine) = Engine::open_with(file.clone()) {
        for table in TABLES {
            let _ = engine.scan(table, (Bound::Unbounded, Bound::Unbounded), 100, false);
        }
        let mut batch = Batch::default();
        batch.put(Table::Meta, b"k", b"v");
        let _ = engine.apply(batch).and_then(|()| engine.persist());
    }
    Ok(())
}

/// A file in memory that survives the store that uses it.
#[derive(Clone, Debug, Default)]
struct MemoryFile {
    bytes: Arc<Mutex<Vec<u8>>>,
}

impl MemoryFile {
    fn holding(bytes: &[u8]) -> MemoryFile {
        MemoryFile { bytes: Arc::new(Mutex::new(bytes.to_vec())) }
    }
}

impl StorageBackend for MemoryFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.bytes.lock().expect("nobody panics here").len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let bytes = self.bytes.lock().expect("nobody panics here");
        let from = usize::try_from(offset).map_err(io::Error::other)?;
        let end = from.checked_add(out.len()).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
        out.copy_from_slice(bytes.get(from..end).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        if len > FILE_BYTES_MAX {
            return Err(io::Error::from(io::ErrorKind::StorageFull).into());
        }
        self.bytes.lock().expect("nobody panics here").resize(len as usize, 0);
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let mut bytes = self.bytes.lock().expect("nobody panics here");
        let from = usize::try_from(offset).map_err(io::Error::other)?;
        let end = from.checked_add(data.len()).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
        bytes.get_mut(from..end).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?.copy_from_slice(data);
        Ok(())
    }
}
