use super::*;
use crate::model::{NodeId, Stamp, WallTime};
use crate::storage::memory::Memory;
use crate::storage::rows::Identity;

fn disk() -> Memory {
    let mut store = Memory::default();
    let mut batch = Batch::default();
    for number in 0..300_u32 {
        batch.put(Table::Records, format!("k{number:03}"), number.to_be_bytes());
        batch.put(Table::Dots, number.to_be_bytes(), format!("k{number:03}"));
    }
    batch.put(Table::Members, "a", *b"whoever");
    let id = NodeId::new("a").unwrap();
    let identity = Identity {
        id,
        boot_count: 7,
        joined: WallTime(5),
        high_water: Stamp::default(),
        quorum: Default::default(),
    };
    rows::put_identity(&mut batch, &identity);
    store.apply(batch).unwrap();
    store.persist().unwrap();
    store
}

fn backup(store: &Memory) -> Vec<u8> {
    let mut bytes = Vec::new();
    let counted = write(store, &mut bytes).unwrap();
    assert_eq!(counted.bytes, bytes.len() as u64);
    bytes
}

#[test]
fn a_restore_returns_all_data_except_the_identity() {
    let store = disk();
    let bytes = backup(&store);
    let mut restored = Memory::default();

    let counted = restore(&mut bytes.as_slice(), &mut restored).unwrap();

    assert_eq!(counted, check(&mut bytes.as_slice()).unwrap());
    let all = (Bound::Unbounded, Bound::Unbounded);
    let rows = |store: &Memory, table| store.scan(table, all, usize::MAX, false).unwrap();
    assert_eq!(rows(&restored, Table::Records), rows(&store, Table::Records));
    assert_eq!(rows(&restored, Table::Dots), rows(&store, Table::Dots));
    assert_eq!(rows(&restored, Table::Members), []);
    assert_eq!(rows::identity(&restored).unwrap(), None);
}

#[test]
fn a_truncated_or_changed_backup_is_detected() {
    let mut store = Memory::default();
    let mut batch = Batch::default();
    batch.put(Table::Records, "a", *b"red");
    store.apply(batch).unwrap();
    store.persist().unwrap();
    let bytes = backup(&store);

    for length in 0..bytes.len() {
        assert!(check(&mut &bytes[..length]).is_err(), "cut to {length} of {}", bytes.len());
    }
    for at in 0..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[at] ^= 1;
        assert!(check(&mut flipped.as_slice()).is_err(), "flipped at {at}");
    }
}

#[test]
fn only_a_file_that_begins_like_a_backup_is_called_damaged() {
    let sound = backup(&disk());
    let archive = [&b"monday.reknit"[..], &[0; 244], b"ustar  \0", &[0; 247], &sound].concat();
    let cases: [(&[u8], &str); 11] = [
        (&zstd::bulk::compress(&sound, 1).unwrap(), "the file is compressed with zstd; pass its content"),
        (b"\x1F\x8B\x08\0", "the file is compressed with gzip; pass its content"),
        (b"BZh51AY&SY\x01", "the file is compressed with bzip2"),
        (&archive, "the file is a tar archive"),
        (b"{\"key\":\"a\",\"versions\":[]}\n", "the file is an export or other JSON, not a backup"),
        (b"REDIS0012\xFA", "the file is a dump of Redis or Valkey, not a backup"),
        (b"reknit\0\x01\0\0\0\0\0\x10\x10\0", "the file is the store of a node, not a backup"),
        (b"key,value\na,1\n", "the file does not begin like a backup"),
        (b"", "the file is empty"),
        (b"rekn", "the backup is damaged: it is incomplete"),
        (b"reknit bacjup 12\n", "the backup is damaged: its first line is wrong"),
    ];
    for (mut bytes, start) in cases {
        let error = check(&mut bytes).unwrap_err().to_string();
        assert!(error.starts_with(start), "{error}");
    }
}

#[test]
fn a_declared_length_reserves_nothing() {
    let mut bytes = MAGIC.to_vec();
    bytes.push(0);
    bytes.extend_from_slice(&PART_BYTES_MAX.to_be_bytes());
    bytes.extend_from_slice(b"few");

    let error = check(&mut bytes.as_slice()).unwrap_err();

    assert_eq!(error.to_string(), "the backup is damaged: it is incomplete");
}

#[test]
fn a_backup_names_its_format_and_a_later_one_is_refused() {
    let in_format = |format| {
        let (mut store, mut batch) = (disk(), Batch::default());
        format::put(&mut batch, format);
        store.apply(batch).unwrap();
        backup(&store)
    };
    assert!(in_format(Format::SECOND).starts_with(MAGIC), "release d5583f5 restores it");
    let mut latest = in_format(Format::LATEST);
    assert!(latest.starts_with(b"reknit backup 12\n"));
    let mut restored = Memory::default();
    restore(&mut latest.as_slice(), &mut restored).unwrap();
    assert_eq!(format::of(&restored).unwrap(), Format::LATEST);

    latest.splice(..MAGIC.len(), *b"reknit backup 13\n");

    let error = check(&mut latest.as_slice()).unwrap_err().to_string();
    assert!(error.starts_with("the data has format 13, but this release reads formats 1 to 12"), "{error}");
}
