use proptest::prelude::*;

use super::*;
use crate::storage::engine::shared_file::SharedFile;

fn content(file: &impl StorageBackend) -> Vec<u8> {
    let mut bytes = vec![0xee; file.len().unwrap() as usize];
    file.read(0, &mut bytes).unwrap();
    bytes
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_held_file_reads_like_a_changed_one_and_changes_only_when_released(
        start in prop::collection::vec(1..=u8::MAX, 0..40),
        changes in prop::collection::vec((0..60_u64, prop::option::of(prop::collection::vec(1..=u8::MAX, 1..20))), 0..8),
        part in (0..80_usize, 0..80_usize),
    ) {
        let (file, changed) = (SharedFile::default(), SharedFile::default());
        [&file, &changed].iter().for_each(|file| file.write(0, &start).unwrap());
        let held = HeldWrites::new(file.clone());

        for (offset, data) in &changes {
            for file in [&held as &dyn StorageBackend, &changed] {
                data.as_ref().map_or_else(|| file.set_len(*offset), |data| file.write(*offset, data)).unwrap();
                file.sync_data().unwrap();
            }
        }

        let expected = content(&changed);
        let mut read = vec![0xee; part.1];
        let result = held.read(part.0 as u64, &mut read);
        prop_assert_eq!(result.ok().map(|()| &read[..]), expected.get(part.0..part.0 + part.1));
        prop_assert_eq!(&content(&held), &expected);
        prop_assert_eq!((content(&file), file.syncs()), (start, 0));
        held.release().unwrap();
        prop_assert_eq!((content(&file), file.syncs()), (expected, changed.syncs()));
    }
}
