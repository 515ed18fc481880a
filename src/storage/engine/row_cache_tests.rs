use super::*;

fn get(cache: &RowCache, table: Table, key: &[u8], stored: Option<&[u8]>) -> Option<Vec<u8>> {
    cache.get_or_read(table, key, || Ok(stored.map(Vec::from))).unwrap()
}

#[test]
fn values_and_absent_rows_are_read_once() {
    let cache = RowCache::new(32 << 20);
    for (table, value) in [(Table::Records, Some(&b"v"[..])), (Table::Meta, Some(b"")), (Table::Log, None)] {
        assert_eq!(get(&cache, table, b"k", value).as_deref(), value);
        assert_eq!(get(&cache, table, b"k", Some(b"read again")).as_deref(), value);
    }
}

#[test]
fn a_full_cache_takes_new_rows_and_does_not_grow() {
    let cache = RowCache::new(32 << 20);
    for (rows, value) in [(0..200_000_u32, &[7][..]), (200_000..220_000, &[7; 4000])] {
        for key in rows.map(u32::to_be_bytes) {
            get(&cache, Table::Records, &key, Some(value));
            assert_eq!(get(&cache, Table::Records, &key, None).as_deref(), Some(value));
        }
    }
    get(&cache, Table::Records, b"large", Some(&vec![7; 1 << 20]));

    for shard in cache.shards.iter().filter_map(ArcSwapOption::load_full) {
        let bytes: usize = shard.slots.iter().filter_map(OnceLock::get).map(|row| row.bytes.len()).sum();
        assert!(bytes <= SHARD_BYTES_MAX + ROW_BYTES_MAX);
    }
}
