use std::collections::BTreeMap;

use super::*;
use crate::storage::engine::Engine;
use crate::storage::{Batch, Read, Storage, Table};

type Damage = fn(&Path);

fn write(engine: &mut Engine, key: &str) -> Result<(), StorageError> {
    let mut batch = Batch::default();
    batch.put(Table::Members, key, "a value that is easy to find");
    engine.apply(batch)?;
    engine.persist().map(drop)
}

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path());
    paths.map(|path| (path.file_name().unwrap().into(), std::fs::read(path).unwrap())).collect()
}

fn folder_with(files: &BTreeMap<PathBuf, Vec<u8>>) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    files.iter().for_each(|(name, bytes)| std::fs::write(folder.path().join(name), bytes).unwrap());
    folder
}

fn change(path: PathBuf, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = std::fs::read(&path).unwrap();
    change(&mut bytes);
    std::fs::write(path, bytes).unwrap();
}

/// Expects that the store is refused with these words, and that no file changes, appears or disappears.
fn assert_refused(folder: &Path, words: &str) {
    let before = files(folder);
    let error = Engine::open(folder).unwrap_err();
    assert!(matches!(&error, StorageError::Damaged(text) if text.contains(words)), "{error}");
    assert!(files(folder) == before, "{error}");
}

#[test]
fn a_store_that_has_lost_turns_is_refused_and_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let mut engine = Engine::open(folder.path()).unwrap();
    (0..8).for_each(|turn| write(&mut engine, &turn.to_string()).unwrap());
    let crashed = files(folder.path());
    drop(engine);
    let stopped = files(folder.path());
    let cases: [(_, Damage, _); 6] = [
        (&stopped, |dir| change(dir.join(LOG[0]), |log| log[7 * 512..8 * 512].fill(0)), "ends after turn 7"),
        (&stopped, |dir| std::fs::remove_file(dir.join(FILE)).unwrap(), "the file is missing"),
        (
            &stopped,
            |dir| std::fs::remove_file(dir.join(LOG[1])).unwrap(),
            "file 1 of the write-ahead log is missing (reknit.log.1 ",
        ),
        (&crashed, |dir| change(dir.join(LOG[0]), |log| log.truncate(2048)), "was cut"),
        (&crashed, |dir| change(dir.join(LOG[0]), |log| log.fill(0)), "begins with zeros"),
        (&crashed, |dir| crate::testing::golden::unpack("format-1/alone", dir), "belongs to another store"),
    ];

    for (files, damage, words) in cases {
        let copy = folder_with(files);
        damage(copy.path());
        assert_refused(copy.path(), words);
    }

    let torn = folder_with(&crashed);
    change(torn.path().join(LOG[0]), |log| log[7 * 512..8 * 512].fill(0));
    assert!(Engine::open(torn.path()).unwrap().get(Table::Members, b"6").unwrap().is_some());
}

#[test]
fn the_log_of_an_earlier_release_is_protected_after_one_run() {
    let folder = tempfile::tempdir().unwrap();
    crate::testing::golden::unpack("format-2/alone", folder.path());
    for key in ["first run", "second run"] {
        write(&mut Engine::open(folder.path()).unwrap(), key).unwrap();
    }

    LOG.into_iter().for_each(|name| change(folder.path().join(name), |log| log.fill(0)));

    assert_refused(folder.path(), "the write-ahead log ends after");
}

#[test]
fn no_turn_succeeds_after_a_file_was_removed_or_replaced() {
    let cases: [(Damage, _); 4] = [
        (|dir| std::fs::remove_file(dir.join(FILE)).unwrap(), "reknit.redb was removed"),
        (|dir| std::fs::rename(dir, dir.with_extension("old")).unwrap(), "reknit.redb was removed"),
        (|dir| std::fs::rename(dir.join(LOG[1]), dir.join(LOG[0])).unwrap(), "reknit.log.0 was replaced"),
        (|dir| std::fs::write(dir.join(LOG[1]), "").unwrap(), "reknit.log.1 was emptied"),
    ];
    for (number, (damage, words)) in cases.into_iter().enumerate() {
        let folder = tempfile::tempdir().unwrap();
        let mut engine = Engine::open(&folder.path().join("data")).unwrap();
        write(&mut engine, "before").unwrap();

        damage(&folder.path().join("data"));

        let error = match number % 2 {
            0 => write(&mut engine, "after").unwrap_err(),
            _ => (0..100).find_map(|_| engine.persist().err()).expect("an idle node notices it, too"),
        };
        assert!(error.to_string().contains(words), "{error}");
    }
}
