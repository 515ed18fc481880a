//! Checks that need a single disk: its range digests (MERK), its log (IDX), its index of collections (INDEX) and its EVIDENCE.

use std::ops::Bound::Excluded;

use reknit::internals::collections::check_index;
use reknit::internals::model::PartitionId;
use reknit::internals::model::Policies;
use reknit::internals::storage::partition::PartitionReader;
use reknit::internals::storage::{Read, Table};

use super::dump::PlacedDisk;
use super::promises::{EVIDENCE, IDX, INDEX, MERK};
use super::violation::Finding;
use super::{index, range_digests};

/// Runs all checks of a single disk, for each of its replicas.
pub fn judge(store: &(impl Read + ?Sized)) -> Vec<Finding> {
    judge_under(store, &Policies::default())
}

/// Like [`judge`], for a node with these policies.
pub(crate) fn judge_under(store: &(impl Read + ?Sized), policies: &Policies) -> Vec<Finding> {
    let mut findings = judge_replica(store, policies);
    let placed = PlacedDisk::read(store).ok().flatten();
    for (partition, _) in
        placed.iter().flat_map(|disk| &disk.replicas).filter(|(_, replica)| !replica.is_dropped)
    {
        let found = judge_replica(&PartitionReader::new(store, *partition), policies);
        findings.extend(found.into_iter().map(|finding| finding.in_partition(*partition)));
    }
    findings
}

fn judge_replica(store: &(impl Read + ?Sized), policies: &Policies) -> Vec<Finding> {
    let collections = check_index(&PartitionReader::new(store, PartitionId::UNPLACED))
        .unwrap_or_else(|error| Some(error.to_string()));
    let texts = [
        (MERK, range_digests::judge_under(store, policies)),
        (IDX, index::judge(store)),
        (INDEX, collections),
        (EVIDENCE, judge_evidence(store)),
    ];
    texts.into_iter().filter_map(|(code, text)| Some(Finding::new(code, text?))).collect()
}

/// Reads the rows of `storage::rows::evidence`. The gap of strings needs a group that strings have filled.
fn judge_evidence(store: &(impl Read + ?Sized)) -> Option<String> {
    const GROUP_KEYS_KEPT: usize = 320;
    store.get(Table::GcWatermarks, &[0xc0]).ok()?.filter(|gaps| !gaps.ends_with(&[0; 8]))?;
    let keys =
        store.scan(Table::GcWatermarks, (Excluded(&[0x80]), Excluded(&[0x81])), usize::MAX, false).ok()?;
    let is_of_element = |row: &[u8]| matches!(row, [_, _, low, 0xff, 0xff, ..] if low & 0xf == 0xf);
    let elements = keys.iter().filter(|(row, _)| is_of_element(row)).count();
    let strings = keys.len() - elements;
    (elements > 0 && strings < GROUP_KEYS_KEPT).then(|| {
        format!("the evidence of only {strings} strings has a gap, beside that of {elements} elements")
    })
}

#[cfg(test)]
mod tests {
    use std::ops::Bound;

    use reknit::internals::model::{Instant, Key, Now, RequestId, Row, WallTime};
    use reknit::internals::node::{Input, Node};
    use reknit::internals::storage::memory::Memory;
    use reknit::internals::storage::{Batch, Storage, Table, rows};

    use super::*;
    use crate::scenario::{Scenario, WriteOptions};
    use crate::world::requests;
    use crate::world::settings::settings;

    /// The disk of a node that has written one key.
    fn disk() -> Memory {
        let scenario = Scenario::quiet("one", vec!["a".to_owned()]);
        let (settings, now) =
            (settings(&scenario).remove(0), Now { mono: Instant::default(), wall: WallTime(1) });
        let mut node = Node::open(Memory::default(), settings, [7; 32], now).unwrap();
        let request = requests::put(Key::from_path("k").unwrap(), "v", &WriteOptions::default(), None);
        node.handle(now, Input::Request { id: RequestId(1), request }).unwrap();
        node.flush(now).unwrap();
        node.into_store()
    }

    fn codes(store: &Memory) -> Vec<&'static str> {
        judge(store).into_iter().map(|finding| finding.code).collect()
    }

    #[test]
    fn the_disk_of_a_node_passes() {
        assert_eq!(judge(&disk()), []);
    }

    #[test]
    fn a_record_that_is_missing_from_the_range_digests_is_found() {
        let mut store = disk();
        let (key, other) = (Key::from_path("k").unwrap(), Key::from_path("other").unwrap());
        let mut version = rows::record(&store, &key).unwrap().versions()[0].clone();
        version.dot.seq += 1;
        let mut log = rows::ChangeLog::load(&store).unwrap();
        let mut batch = Batch::default();
        rows::put_row(&store, &mut log, &mut batch, &other, &Row::one(version), &[]).unwrap();
        log.save(&mut batch);
        store.apply(batch).unwrap();

        assert_eq!(codes(&store), ["MERK"]);
    }

    #[test]
    fn a_gap_of_strings_that_only_elements_explain_is_found() {
        let (mut store, mut batch) = (disk(), Batch::default());
        batch.put(Table::GcWatermarks, [0x80, 0, 0x0f, 0xff, 0xff, 0, 0, 0, 1], [1; 8]);
        batch.put(Table::GcWatermarks, [0xc0], [1; 16]);
        store.apply(batch).unwrap();

        assert_eq!(codes(&store), ["EVIDENCE"]);
    }

    #[test]
    fn an_entry_without_an_element_is_found() {
        let (mut store, mut batch) = (disk(), Batch::default());
        batch.put(Table::Versions, "/estray", "");
        store.apply(batch).unwrap();

        assert_eq!(codes(&store), ["INDEX"]);
    }

    #[test]
    fn a_version_that_is_missing_from_the_log_is_found() {
        let mut store = disk();
        let logged =
            store.scan(Table::Dots, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).unwrap();
        let mut batch = Batch::default();
        batch.remove(Table::Dots, logged[0].0.clone());
        store.apply(batch).unwrap();

        assert_eq!(codes(&store), ["IDX"]);
    }
}
