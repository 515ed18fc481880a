//! Property test: both implementations of [`Storage`] return the same rows after the same operations.

use std::ops::Bound;

use proptest::collection::vec;
use proptest::prelude::*;

use super::engine::Engine;
use super::engine::shared_file::SharedDisk;
use super::memory::Memory;
use super::*;

/// One operation of a turn, or one event of the disk.
#[derive(Clone, Debug)]
enum DiskStep {
    Apply(Vec<Change>),
    Persist,
    Crash,
    Get(Table, Vec<u8>),
    Scan { table: Table, from: Bound<Vec<u8>>, to: Bound<Vec<u8>>, limit: usize, reverse: bool },
}

type Change = (Table, Vec<u8>, Option<Vec<u8>>);

/// Few short keys, so that changes collide. Some are prefixes of others, and one is empty.
fn keys() -> impl Strategy<Value = Vec<u8>> {
    vec(prop_oneof![Just(0), Just(1), Just(b'a'), Just(255)], 0..4)
}

fn tables() -> impl Strategy<Value = Table> {
    proptest::sample::select(Table::ALL.to_vec())
}

fn bounds() -> impl Strategy<Value = Bound<Vec<u8>>> {
    prop_oneof![Just(Bound::Unbounded), keys().prop_map(Bound::Included), keys().prop_map(Bound::Excluded)]
}

fn changes() -> impl Strategy<Value = Change> {
    let values = prop_oneof![3 => vec(any::<u8>(), 0..40).prop_map(Some), 1 => Just(None)];
    (tables(), keys(), values)
}

fn steps() -> impl Strategy<Value = DiskStep> {
    let scan = (tables(), bounds(), bounds(), prop_oneof![Just(usize::MAX), 0..4_usize], any::<bool>());
    prop_oneof![
        4 => vec(changes(), 0..8).prop_map(DiskStep::Apply),
        2 => Just(DiskStep::Persist),
        1 => Just(DiskStep::Crash),
        2 => (tables(), keys()).prop_map(|(table, key)| DiskStep::Get(table, key)),
        4 => scan.prop_map(|(table, from, to, limit, reverse)| DiskStep::Scan { table, from, to, limit, reverse }),
    ]
}

fn everything(store: &dyn Read) -> Vec<Vec<RawRow>> {
    let all = (Bound::Unbounded, Bound::Unbounded);
    let rows = |table| store.scan(table, all, usize::MAX, false).expect("a whole disk");
    Table::ALL.into_iter().map(rows).collect()
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(64))]

    #[test]
    fn the_engine_shows_what_the_model_shows(steps in vec(steps(), 1..40)) {
        let disk = SharedDisk::default();
        let mut engine = Engine::open_in(&disk).unwrap();
        let mut model = Memory::default();
        let mut durable = everything(&model);

        for step in steps {
            match step {
                DiskStep::Apply(changes) => {
                    let batch: Batch = changes.iter().map(|(table, key, value)| super::RowChange { table: *table, key, value: value.as_deref() }).collect();
engine.apply(batch.clone()).unwrap();
                    model.apply(batch).unwrap();
                }
                DiskStep::Persist => {
                    engine.persist().unwrap();
                    model.persist().unwrap();
                    durable = everything(&model);
                }
                DiskStep::Crash => {
                    drop(engine);
                    engine = Engine::open_in(&disk).unwrap();
                    model = Memory::new(model.power_loss());
                }
                DiskStep::Get(table, key) => {
                    prop_assert_eq!(engine.get(table, &key).unwrap(), model.get(table, &key).unwrap());
                }
                DiskStep::Scan { table, from, to, limit, reverse } => {
                    let range = (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice));
                    let rows = engine.scan(table, range, limit, reverse).unwrap();
                    prop_assert_eq!(rows, model.scan(table, range, limit, reverse).unwrap());
                }
            }
            prop_assert_eq!(everything(&engine), everything(&model));
            let seen = engine.reader().snapshot(|view| Ok(everything(view))).unwrap();
            prop_assert_eq!(&seen, &durable, "readers see what is durable, no more and no less");
        }
    }
}
