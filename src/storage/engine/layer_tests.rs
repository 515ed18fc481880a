use std::collections::BTreeMap;
use std::ops::Bound;

use super::*;

/// Half of the keys differ only after their first 24 bytes.
fn key(row: u32) -> Vec<u8> {
    format!("{}{row:05}", "long/".repeat(row as usize % 2 * 6)).into_bytes()
}

fn changes(rows: impl Iterator<Item = u32>, turn: u32) -> Batch {
    let mut changes = Batch::default();
    for row in rows {
        let value = turn.to_be_bytes();
        changes.push(RowChange {
            table: Table::Meta,
            key: &key(row),
            value: (row != turn).then_some(&value),
        });
    }
    changes
}

#[test]
fn a_layer_shows_each_row_as_it_was_after_a_turn() {
    // Each turn changes some of its rows twice.
    let turn = |turn: u32| {
        let rows = |count| (0..count).map(move |row| row * turn % 2003);
        changes(rows(20), 99).iter().chain(changes(rows(200), turn).iter()).collect()
    };
    let turns: Vec<Batch> = (1..=20).map(turn).collect();
    let layer = Layer::default();
    (1..).zip(&turns).for_each(|(turn, changes)| layer.add(turn, vec![changes.clone()]));

    assert_eq!(layer.get(Table::Meta, b"this read indexes ten turns", 10), None);
    let mut model = BTreeMap::new();
    for (turn, changes) in (1..).zip(&turns) {
        model.extend(changes.iter().map(|change| (change.key, change)));
        for key in (0..2003).map(key) {
            assert_eq!(layer.get(Table::Meta, &key, turn), model.get(&key[..]).copied());
        }
        let (from, to) = (&key(100)[..], &key(151)[..]);
        let all = (Bound::Unbounded, Bound::Unbounded);
        for range in
            [all, (Bound::Included(from), Bound::Excluded(to)), (Bound::Excluded(from), Bound::Included(to))]
        {
            let expected = || model.range::<[u8], _>(range).map(|(_, change)| *change);
            assert!(layer.range(Table::Meta as usize, range, turn, false).eq(expected()));
            assert!(layer.range(Table::Meta as usize, range, turn, true).eq(expected().rev()));
        }
    }
}

#[test]
fn readers_see_whole_turns_while_the_indexes_grow() {
    const TURNS: u32 = 400;
    let (layer, last_turn) = (Layer::default(), AtomicU64::new(0));
    // Each turn changes 50 rows of the turn before, and adds 50.
    let rows = |turn: u32| turn * 50..turn * 50 + 100;
    layer.add(0, vec![changes(rows(0), 0)]);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for turn in 1..=TURNS {
                layer.add(turn.into(), vec![changes(rows(turn), turn)]);
                last_turn.store(turn.into(), Ordering::Release);
            }
        });
        let read = || loop {
            let turn = last_turn.load(Ordering::Acquire);
            for change in changes(rows(turn as u32), turn as u32).iter() {
                assert_eq!(layer.get(Table::Meta, change.key, turn), Some(change));
            }
            let found = layer.range(Table::Meta as usize, (Bound::Unbounded, Bound::Unbounded), turn, false);
            assert_eq!(found.count(), rows(turn as u32).end as usize);
            if turn == u64::from(TURNS) {
                break;
            }
        };
        scope.spawn(read);
        read();
    });
}
