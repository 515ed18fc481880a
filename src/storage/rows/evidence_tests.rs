use super::*;
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows;

fn at(millis: u64) -> Stamp {
    Stamp { millis, counter: 7 }
}

fn in_group(group: u64, number: u64) -> KeyHash {
    KeyHash(group << (u64::BITS - GROUP_BITS) | number)
}

#[test]
fn a_key_keeps_its_latest_timestamp_in_the_group_of_its_watermark() {
    let mut store = Memory::new(Tables::default());
    let key = Key::from_path("k").unwrap();
    let hash = KeyHash::of(&key);

    for millis in [5, Stamp::MILLIS_MAX, 7] {
        add(&mut store, hash, at(millis)).unwrap();
    }

    assert_eq!(page(&store, None, KeyHash::LAST, 9).unwrap(), [(hash, at(Stamp::MILLIS_MAX))]);
    assert_eq!(count(&store, hash).unwrap(), 1);
    assert_eq!(rows::gc_watermarks(&store).unwrap(), []);
}

#[test]
fn a_full_group_drops_its_earliest_keys_and_leaves_other_groups_alone() {
    for group in [0, 9, u64::from(CHUNKS) - 1] {
        let mut store = Memory::new(Tables::default());
        let neighbours = [in_group(8, u64::MAX >> GROUP_BITS), in_group(10, 0)];
        neighbours.iter().for_each(|hash| add(&mut store, *hash, at(1)).unwrap());
        let last = GROUP_KEYS_MAX as u64;

        for number in 0..=last {
            assert_eq!(gaps(&store).unwrap(), Gaps::default());
            add(&mut store, in_group(group, number), at(1000 - number)).unwrap();
        }

        let first_dropped = GROUP_KEYS_KEPT as u64;
        assert_eq!(page(&store, None, KeyHash::LAST, usize::MAX).unwrap().len(), GROUP_KEYS_KEPT + 2);
        assert_eq!(deleted_at(&store, in_group(group, 0)).unwrap(), Some(at(1000)));
        assert_eq!(deleted_at(&store, in_group(group, first_dropped)).unwrap(), None);
        assert_eq!(gaps(&store).unwrap().dropped, at(1000 - first_dropped));
    }
}

#[test]
fn watermarks_from_before_the_first_evidence_are_a_gap() {
    let mut store = Memory::new(Tables::default());
    let raise = |store: &mut Memory, millis| {
        let mut batch = Batch::default();
        rows::put_gc_watermark(&mut batch, 3, at(millis));
        store.apply(batch).unwrap();
    };

    raise(&mut store, 5);
    assert_eq!(gaps(&store).unwrap().unrecorded, at(5));
    add(&mut store, in_group(3, 1), at(8)).unwrap();
    raise(&mut store, 8);
    add(&mut store, in_group(4, 1), at(9)).unwrap();

    assert_eq!(gaps(&store).unwrap(), Gaps { unrecorded: at(5), dropped: Stamp::default() });
}
