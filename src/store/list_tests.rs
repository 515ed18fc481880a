use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::*;
use crate::model::{Dot, Origin, PartitionId, Policies, Row, Stamp, WallTime, key};
use crate::node::scan::needed_records;
use crate::storage::memory::Memory;
use crate::storage::rows::walk::RecordNeed;
use crate::storage::{Batch, Read, Storage, Table, rows};
use crate::store::scan::{PAGE_ROWS_MAX, Walk};
use crate::testing::counted_reads::count_rows;

fn page_of(query: &ListQuery, store: &Memory, has_time: &mut dyn FnMut() -> bool) -> ScannedPage<ListPage> {
    let (span, query) = (query.span(), query.clone());
    let mut walk =
        Walk::new(span, ListPage::default(), move |page: &mut ListPage, row| Ok(query.add(page, row)));
    walk.read(store, &[PartitionId::UNPLACED], &Policies::default(), 1500, has_time).unwrap();
    walk.into_page()
}

fn version(seq: u64, tombstone: bool, expires_at: Option<u64>, value: usize) -> Version {
    Version {
        stamp: Stamp { millis: 1000, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone,
        expires_at: expires_at.map(WallTime),
        content_type: "text/plain".into(),
        value: vec![7; value].into(),
    }
}

fn store(rows: impl IntoIterator<Item = (Key, Version)>) -> Memory {
    let mut store = Memory::default();
    let (mut log, mut batch) = (rows::ChangeLog::default(), Batch::default());
    for (key, version) in rows {
        rows::put_row(&store, &mut log, &mut batch, &key, &Row::one(version), &[]).unwrap();
    }
    store.apply(batch).unwrap();
    store
}

/// Reads all pages, and returns keys and prefixes in order.
fn walk(
    query: &ListQuery,
    store: &Memory,
    has_time: &mut dyn FnMut() -> bool,
) -> (Vec<String>, Vec<String>, usize) {
    let (mut items, mut prefixes, mut pages) = (Vec::new(), Vec::new(), 0);
    let mut query = query.clone();
    loop {
        let page = page_of(&query, store, has_time);
        pages += 1;
        assert!(page.found.items.len() + page.found.groups.len() <= query.limit);
        for item in &page.found.items {
            let (key, Ok(_)) = item else { panic!("nothing is rotten") };
            items.push(key.to_string());
        }
        prefixes.extend(page.found.groups.iter().map(|prefix| key::encode(prefix)));
        let Some((position, _)) = page.next else { return (items, prefixes, pages) };
        // Encodes and decodes the cursor, as a client would send it.
        query.after = Some(query.position(&query.cursor(&position)).unwrap());
    }
}

/// The expected result, by a simple algorithm.
fn expected(query: &ListQuery, keys: &[Key]) -> (Vec<String>, Vec<String>) {
    let mut keys = keys.to_vec();
    keys.sort();
    keys.retain(|key| {
        let key = key.as_bytes();
        key.starts_with(&query.prefix)
            && query.start.as_ref().is_none_or(|start| key >= start.as_slice())
            && query.end.as_ref().is_none_or(|end| key < end.as_slice())
    });
    if query.reverse {
        keys.reverse();
    }
    let (mut items, mut prefixes) = (Vec::new(), Vec::<String>::new());
    for key in keys {
        match group_of(key.as_bytes(), &query.prefix, &query.delimiter).map(|group| key::encode(&group)) {
            Some(group) if prefixes.last() == Some(&group) => {}
            Some(group) => prefixes.push(group),
            None => items.push(key.to_string()),
        }
    }
    (items, prefixes)
}

fn any_part() -> impl Strategy<Value = Vec<u8>> {
    vec(prop::sample::select(b"ab/\xff".to_vec()), 0..4)
}

fn any_key() -> impl Strategy<Value = Key> {
    vec(prop::sample::select(b"ab/\xff".to_vec()), 1..7)
        .prop_filter_map("not a key", |bytes| Key::try_from(bytes::Bytes::from(bytes)).ok())
}

fn any_query() -> impl Strategy<Value = ListQuery> {
    let delimiter = prop::sample::select(vec![&b""[..], b"/", b"ab", b"\xff"]);
    let edges = (prop::option::of(any_part()), prop::option::of(any_part()));
    (any_part(), delimiter, edges, 1..8usize, any::<bool>(), any::<bool>()).prop_map(
        |(prefix, delimiter, (start, end), limit, reverse, keys_only)| ListQuery {
            prefix,
            delimiter: delimiter.to_vec(),
            start,
            end,
            limit,
            reverse,
            keys_only,
            is_partial: false,
            after: None,
        },
    )
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn all_pages_together_contain_every_key_once(
        rows in btree_map(any_key(), 0..4u8, 0..60),
        query in any_query(),
        hurry in any::<bool>(),
    ) {
        // One row in four is deleted, one expired.
        let versions = rows.iter().enumerate().map(|(at, (key, kind))| {
            let expires = (*kind == 1).then_some(1200).or((*kind == 2).then_some(2000));
            (key.clone(), version(at as u64 + 1, *kind == 0, expires, 3))
        });
        let live: Vec<Key> = rows.iter().filter(|(_, kind)| **kind >= 2).map(|(key, _)| key.clone()).collect();

        let (items, prefixes, pages) = walk(&query, &store(versions), &mut || !hurry);

        let (all_items, all_prefixes) = expected(&query, &live);
        prop_assert_eq!(items, all_items);
        prop_assert_eq!(prefixes, all_prefixes);
        prop_assert!(pages <= rows.len() + 1, "every page but the last gets somewhere");
    }

    #[test]
    fn an_arbitrary_cursor_does_not_panic(bytes in vec(any::<u8>(), 0..40), query in any_query()) {
        let _ = query.position(&bytes);
    }
}

#[test]
fn the_size_of_a_page_is_bounded_in_bytes() {
    let large = 1 << 20;
    let rows =
        (0..9).map(|n| (Key::from_path(&format!("k{n}")).unwrap(), version(n + 1, false, None, large)));
    let store = store(rows);
    let query = ListQuery { limit: 1000, ..ListQuery::default() };

    let page = page_of(&query, &store, &mut || true);

    assert_eq!(page.found.items.len(), 4);
    let (items, _, pages) = walk(&query, &store, &mut || true);
    assert_eq!((items.len(), pages), (9, 3));
}

#[test]
fn many_tombstones_are_scanned_in_bounded_steps() {
    let count = PAGE_ROWS_MAX as u64 + 100;
    let rows =
        (0..count).map(|n| (Key::from_path(&format!("k{n:06}")).unwrap(), version(n + 1, true, None, 0)));
    let last = (Key::from_path("z").unwrap(), version(count + 1, false, None, 0));
    let store = store(rows.chain([last]));
    let query = ListQuery { limit: 10, ..ListQuery::default() };

    let page = page_of(&query, &store, &mut || true);

    assert!(page.found.items.is_empty() && page.next.is_some());
    let (items, _, pages) = walk(&query, &store, &mut || true);
    assert_eq!((items, pages), (vec!["z".to_owned()], 2));
}

/// A store with 4,096 keys in 16 directories, spread over this many partitions.
fn partitioned(count: u64) -> (Memory, Vec<PartitionId>) {
    let mut store = Memory::default();
    let partitions = Vec::from_iter((1..=count).map(PartitionId));
    for number in 0..4096 {
        let key = Key::from_path(&format!("{:02}/{number:04}", number / 256)).unwrap();
        let partition = partitions[(xxh3_64(key.as_bytes()) % count) as usize];
        let mut batch = Batch::default();
        let place = crate::storage::partition::place(partition, Table::Records, key.as_bytes());
        batch.put(Table::Partitions, place, rows::encode_record(&key, &version(number + 1, false, None, 9)));
        store.apply(batch).unwrap();
    }
    (store, partitions)
}

#[test]
fn a_page_of_many_partitions_is_that_of_one_and_reads_few_rows_beyond_its_own() {
    let stores = [1, 64].map(partitioned);
    for (limit, delimiter, rows_max) in [(10, "", 3 * 64), (1000, "", 2500), (5, "/", 20 * 64)] {
        for reverse in [false, true] {
            let query = ListQuery { limit, reverse, delimiter: delimiter.into(), ..ListQuery::default() };
            let [(one, _), (many, rows)] = stores.each_ref().map(|(store, partitions)| {
                let listing = query.clone();
                let add = move |page: &mut ListPage, row| Ok(listing.add(page, row));
                let mut walk = Walk::new(query.span(), ListPage::default(), add);
                let read =
                    |disk: &dyn Read| walk.read(disk, partitions, &Policies::default(), 0, &mut || true);
                let (read, rows) = count_rows(store, read);
                read.unwrap();
                let ScannedPage { found, next, .. } = walk.into_page();
                ((Vec::from_iter(found.items.into_iter().map(|(key, _)| key)), found.groups, next), rows)
            });

            assert_eq!(one.0.len() + one.1.len(), limit);
            assert_eq!(many, one);
            assert!(rows <= rows_max, "{rows} rows for {query:?}");
        }
    }
}

#[test]
fn a_node_reads_few_rows_beyond_those_of_its_reply() {
    let (store, partitions) = partitioned(64);
    let query = KeySpan::prefix(b"").query(256);
    let read = |disk: &dyn Read| needed_records(disk, &partitions, &query, RecordNeed::ALL, true).unwrap();

    let ((records, is_complete), rows) = count_rows(&store, read);

    assert!(records.iter().map(|record| record.key.to_string()).eq((0..256).map(|at| format!("00/{at:04}"))));
    assert!(!is_complete && rows < 4 * 256, "{rows}");
}
