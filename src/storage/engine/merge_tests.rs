use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::model::PartitionId;
use crate::storage::engine::Engine;
use crate::storage::engine::shared_file::SharedDisk;
use crate::storage::format::{self, Format};
use crate::storage::memory::Memory;
use crate::storage::partition::{PartitionReader, placed};
use crate::storage::{Read, Storage};

const KEYS: u32 = 4000;

fn key(number: u32) -> [u8; 4] {
    number.to_be_bytes()
}

fn bytes(rng: &mut ChaCha8Rng, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    rng.fill_bytes(&mut bytes);
    bytes
}

fn assert_same(rng: &mut ChaCha8Rng, stores: [&dyn Read; 2], partition: PartitionId) {
    for (table, first) in
        [(Table::Records, rng.random_range(0..KEYS)), (Table::Bodies, rng.random_range(0..6))]
    {
        let (from, to, reverse) = (key(first), key(first + rng.random_range(0..150)), rng.random());
        let [from, to] = [&from[..], &to[..]]
            .map(|key| [Bound::Included(key), Bound::Excluded(key)][rng.random_range(0..2)]);
        let [found, expected] = stores.map(|store| {
            let store = PartitionReader::new(store, partition);
            let single = Vec::from_iter((first..first + 60).map(|at| store.get(table, &key(at)).unwrap()));
            (single, store.scan(table, (from, to), usize::MAX, reverse).unwrap())
        });
        assert!(found == expected, "{table:?} from {first}");
    }
}

/// Makes scattered changes, with restarts. Returns the most runs, and the targets of the merges that were seen unfinished.
fn churn(format: Format, partition: PartitionId, turns: usize) -> (usize, Vec<u64>) {
    let (disk, rng) = (SharedDisk::default(), &mut ChaCha8Rng::seed_from_u64(partition.0));
    let (mut engine, mut model, mut seen) =
        (Engine::open_in(&disk).unwrap(), Memory::default(), (0, Vec::new()));
    for turn in 0..turns {
        let mut batch = Batch::default();
        for at in 0..if turn == 0 { KEYS } else { 12 } {
            let (at, length) =
                (if turn == 0 { at } else { rng.random_range(0..KEYS) }, rng.random_range(0..5) * 90);
            let value = rng.random_bool(0.8).then(|| bytes(rng, length));
            batch.push(RowChange { table: Table::Records, key: &key(at), value: value.as_deref() });
        }
        let body = [None, None, Some(100), Some(5000), Some(20_000)][rng.random_range(0..5)]
            .map(|length| bytes(rng, length));
        batch.push(RowChange {
            table: Table::Bodies,
            key: &key(rng.random_range(0..6)),
            value: body.as_deref(),
        });
        let mut batch = placed(partition, batch);
        format::put(&mut batch, format);
        model.apply(batch.clone()).unwrap();
        engine.apply(batch).and_then(|()| engine.persist()).and_then(|_| engine.regain_space()).unwrap();
        if rng.random_bool(0.1) {
            drop(engine);
            engine = Engine::open_in(&disk).unwrap();
        }
        assert_same(rng, [&engine, &model], partition);
        let runs = engine.store.view().runs.clone();
        seen.0 = seen.0.max(runs.len());
        seen.1.extend(runs.iter().filter_map(|run| run.target));
    }
    for (table, reverse) in itertools::iproduct!(Table::ALL, [false, true]) {
        let all = |store: &dyn Read| {
            store.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, reverse).unwrap()
        };
        assert!(all(&engine) == all(&model));
    }
    assert_eq!(
        engine.store.database().table_names().unwrap().contains(&"pieces".into()),
        format >= Format::SORTED_RUNS
    );
    seen
}

#[test]
fn runs_and_pieces_show_what_the_model_shows_while_they_are_merged() {
    for partition in [PartitionId::UNPLACED, PartitionId(7)] {
        let (runs, targets) = churn(Format::SORTED_RUNS, partition, 260);

        assert!((INPUTS_MIN..5 * INPUTS_MIN).contains(&runs), "{runs} runs");
        assert!(targets.contains(&BASE), "{targets:?}");
    }
}

#[test]
fn a_store_that_an_earlier_release_may_open_has_only_blocks() {
    assert_eq!(churn(Format::new(6).unwrap(), PartitionId::UNPLACED, 20).0, 0);
}
