use super::*;
use crate::storage::engine::Engine;
use crate::storage::engine::shared_file::SharedFile;
use crate::storage::{Read, Storage};

const MARKER: &[u8] = b"the bytes that will be damaged";

/// Opens a store after a crash, with a flipped bit in the value of this row.
fn crashed_with_flipped_bit(table: Table, key: &[u8]) -> Result<Engine, StorageError> {
    let (file, copy) = (SharedFile::default(), SharedFile::default());
    let mut engine = Engine::open_with(file.clone()).unwrap();
    let mut batch = Batch::default();
    batch.put(table, key, MARKER);
    // The damaged page belongs to each of the last transactions, so redb has none to fall back to.
    for turn in ["first", "second", "third"] {
        batch.put(Table::Bodies, "intact", turn);
        engine.apply(std::mem::take(&mut batch)).and_then(|()| engine.persist()).unwrap();
    }
    let mut bytes = vec![0; file.len() as usize];
    file.read(0, &mut bytes).unwrap();
    let at = bytes.windows(MARKER.len()).position(|found| found == MARKER).unwrap();
    bytes[at] ^= 1;
    copy.write(0, &bytes).unwrap();
    Engine::open_with(copy)
}

#[test]
fn a_damaged_row_is_neither_read_nor_given_a_new_checksum() {
    let in_partition = [&[1; 8][..], &[Table::Meta as u8], b"key"].concat();
    for (table, key) in [
        (Table::Records, &b"key"[..]),
        (Table::Seen, b"key"),
        (Table::Members, b"key"),
        (Table::Partitions, &in_partition),
    ] {
        let engine = || crashed_with_flipped_bit(table, key);
        let mut batch = Batch::default();
        batch.put(table, [0], "a neighbour");
        let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);

        let errors = [
            engine().and_then(|engine| engine.get(table, key)).unwrap_err(),
            engine().and_then(|engine| engine.scan(table, all, 1, false)).unwrap_err(),
            engine().and_then(|mut engine| engine.apply(batch).and_then(|()| engine.persist())).unwrap_err(),
        ];

        assert!(errors.iter().all(|error| error.to_string().contains("fails its checksum")), "{errors:?}");
    }
}
