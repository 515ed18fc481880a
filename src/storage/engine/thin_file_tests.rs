use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::storage::engine::shared_file::SharedFile;

#[test]
fn extents_follow_each_other_without_gaps() {
    let mut position = 0;
    for extent in 0..EXTENTS_MAX as usize {
        let piece = ExtentPiece::at(position);
        assert_eq!((piece.extent, piece.offset), (extent, 0));
        position += piece.bytes as u64;
    }
    assert_eq!(position, 128 << 40);
}

#[test]
fn only_written_extents_take_space() {
    let real = SharedFile::default();
    let file = ThinFile::open(real.clone()).unwrap();
    file.set_len(1 << 30).unwrap();
    file.write(0, b"first").unwrap();
    file.write(1 << 29, b"far").unwrap();
    assert_eq!(real.len(), HEADER_BYTES + UNIT_BYTES + 3);

    file.set_len(1 << 20).unwrap();

    assert_eq!(real.len(), HEADER_BYTES + UNIT_BYTES);
}

#[test]
fn opening_writes_the_header_again_because_a_failed_sync_may_have_left_it_in_the_cache() {
    let real = SharedFile::default();
    drop(ThinFile::open(real.clone()).unwrap());
    let (written, syncs) = (real.written_bytes(), real.syncs());

    drop(ThinFile::open(real.clone()).unwrap());

    assert_eq!((real.written_bytes() - written, real.syncs() - syncs), (HEADER_BYTES, 1));
}

/// A real file with one byte of content, and these bytes in its header.
fn damaged(at: u64, bytes: &[u8]) -> SharedFile {
    let real = SharedFile::default();
    let file = ThinFile::open(real.clone()).unwrap();
    file.set_len(1 << 20).unwrap();
    file.write(0, b"a").unwrap();
    StorageBackend::write(&real, at, bytes).unwrap();
    real
}

#[test]
fn a_damaged_extent_does_not_inflate_the_file() {
    let real = damaged(EXTENTS_AT + 4 * 5, &1000_u32.to_be_bytes());

    ThinFile::open(real.clone()).unwrap().write(UNIT_BYTES, b"b").unwrap();

    assert_eq!(real.len(), HEADER_BYTES + UNIT_BYTES + 1);
}

#[test]
fn a_huge_length_or_a_huge_extent_over_the_content_is_refused() {
    for at in [LENGTH_AT + 2, EXTENTS_AT + 4 * (EXTENTS_MAX - 1)] {
        assert_eq!(ThinFile::open(damaged(at, &[1])).unwrap_err().kind(), io::ErrorKind::InvalidData);
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(24))]

    #[test]
    fn written_bytes_survive_resizing_and_reopening(steps in vec((0..4_u8, 0..100_u64), 1..40)) {
        const SLOT_BYTES: u64 = 100_000;
        let real = SharedFile::default();
        let mut file = ThinFile::open(real.clone()).unwrap();
        let mut model = std::collections::BTreeMap::new();
        for (byte, (kind, slot)) in (1..).zip(steps) {
            let end = (slot + 1) * SLOT_BYTES;
            if kind == 0 || file.len().unwrap() < end {
                file.set_len(end).unwrap();
                model.retain(|written, _| *written <= slot);
            }
            file.write(slot * SLOT_BYTES, &[byte; SLOT_BYTES as usize]).unwrap();
            model.insert(slot, byte);
            if kind == 1 {
                file.sync_data().unwrap();
                file = ThinFile::open(real.clone()).unwrap();
            }
            for (slot, byte) in &model {
                let mut bytes = [0; SLOT_BYTES as usize];
                file.read(slot * SLOT_BYTES, &mut bytes).unwrap();
                prop_assert!(bytes == [*byte; SLOT_BYTES as usize]);
            }
        }
    }
}
