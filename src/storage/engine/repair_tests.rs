use std::ops::Range;

use super::*;
use crate::storage::gaps::Harm;
use crate::storage::{Read, Storage};

/// The position of redb's header in the file.
const REDB_AT: usize = 4096;

fn put(engine: &mut Engine, name: &str) -> Result<(), StorageError> {
    let mut batch = Batch::default();
    batch.put(Table::Meta, name, *b"kept");
    engine.apply(batch)?;
    engine.persist().map(drop)
}

/// Opens the store, reads its rows, and writes another one.
fn use_store(folder: &Path) -> Result<(), StorageError> {
    let mut engine = Engine::open(folder)?;
    for name in ["first", "second"] {
        assert_eq!(engine.get(Table::Meta, name.as_bytes())?.as_deref(), Some(&b"kept"[..]));
    }
    put(&mut engine, "third")
}

/// Flips each of these bits of each of these bytes in turn. Returns the flips after which the store is of no use.
fn unrepaired_flips(bytes: Range<usize>, bits: Range<u8>) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    for name in ["first", "second"] {
        put(&mut Engine::open(folder).unwrap(), name).unwrap();
    }
    let files = || std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path());
    let sound = Vec::from_iter(files().map(|path| (std::fs::read(&path).unwrap(), path)));
    let use_or_repair = || match use_store(folder) {
        Err(StorageError::Damaged(_)) if Engine::examine(folder, &mut |_| {})?.damage.fault_count > 0 => {
            let mended = Engine::repair(folder, MemoryShares::DEFAULT.0, &mut |_| {}, |_| Ok(()))?;
            assert_eq!(mended.harm, Harm::None);
            use_store(folder)
        }
        result => result,
    };
    let mut unrepaired = Vec::new();
    for (at, bit) in itertools::iproduct!(bytes, bits) {
        files().for_each(|path| std::fs::remove_file(path).unwrap());
        for (content, path) in &sound {
            let mut content = content.clone();
            if path.ends_with(FILE) {
                content[at] ^= 1 << bit;
            }
            std::fs::write(path, content).unwrap();
        }
        unrepaired.extend(use_or_repair().err().map(|error| format!("byte {at}, bit {bit}: {error}")));
    }
    unrepaired
}

#[test]
fn a_flipped_bit_in_the_lengths_of_the_file_loses_nothing() {
    assert_eq!(unrepaired_flips(8..24, 0..8), [""; 0]);
}

#[test]
fn a_flipped_bit_in_the_sizes_of_the_database_loses_nothing() {
    assert_eq!(unrepaired_flips(REDB_AT + 8..REDB_AT + 32, 0..8), [""; 0]);
}

#[test]
fn a_flipped_bit_in_the_version_of_either_commit_loses_nothing() {
    for commit in [REDB_AT + 64, REDB_AT + 192] {
        assert_eq!(unrepaired_flips(commit..commit + 3, 0..3), [""; 0]);
    }
}
