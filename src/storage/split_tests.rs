use std::time::Duration;

use super::*;
use crate::model::{Now, PlacementRule, Policies, Policy, WallTime};
use crate::node::{Node, Settings};
use crate::storage::memory::Memory;
use crate::storage::partition::{PartitionStore, dropped};
use crate::testing::Cluster;

fn rules(rules: &[(&str, u16)]) -> Placement {
    let rule = |(prefix, partitions): &(&str, u16)| PlacementRule {
        prefix: prefix.as_bytes().to_vec(),
        partitions: *partitions,
        replicas: None,
        on: None,
    };
    Placement::new(rules.iter().map(rule)).unwrap()
}

/// A disk with 300 keys, some of them deleted or overwritten.
fn disk() -> Memory {
    let mut cluster = Cluster::new("a", 1);
    for number in 0..300 {
        let prefix = if number % 3 == 0 { "site/" } else { "" };
        cluster.put('a', &format!("{prefix}k{number}"), "old");
        if number % 5 == 0 {
            cluster.put('a', &format!("{prefix}k{number}"), "new");
        }
        if number % 7 == 0 {
            cluster.delete('a', &format!("{prefix}k{number}"));
        }
    }
    cluster.run(Duration::from_millis(10));
    cluster.crash('a');
    Memory::new(cluster.disk('a'))
}

fn all(store: &impl Read) -> Vec<(String, rows::Record)> {
    let found = rows::records(store, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false).unwrap();
    found.into_iter().map(|(key, record)| (key.to_string(), record)).collect()
}

/// All records of all partitions, each in the partition of its key.
fn spread(store: &Memory, placement: &Placement) -> Vec<(String, rows::Record)> {
    let mut found = Vec::new();
    for partition in stored_partitions(store).unwrap().into_iter().chain([PartitionId::UNPLACED]) {
        if dropped(store).unwrap().contains(&partition) {
            continue;
        }
        let here = all(&PartitionReader::new(store, partition));
        for (key, _) in &here {
            assert_eq!(placement.partition_of(key.as_bytes()), partition, "{key}");
        }
        found.extend(here);
    }
    found.sort_by(|one, other| one.0.cmp(&other.0));
    found
}

/// A disk that loses power after some turns.
struct DyingDisk {
    disk: Memory,
    turns: usize,
}

impl Read for DyingDisk {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.disk.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: crate::storage::Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<crate::storage::RawRow>, StorageError> {
        self.disk.scan(table, range, limit, reverse)
    }
}

impl Storage for DyingDisk {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.disk.apply(batch)
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.turns = self.turns.checked_sub(1).ok_or_else(|| StorageError::Disk("no power".into()))?;
        self.disk.persist()
    }
}

#[test]
fn every_record_moves_to_its_partition() {
    let mut disk = disk();
    let before = all(&disk);
    assert_eq!(before.len(), 300);
    for rules in [rules(&[("site/", 1)]), rules(&[("", 4), ("site/", 1)]), rules(&[("", 16), ("site/", 2)])] {
        apply_rules(&mut disk, &rules).unwrap();
        assert_eq!(spread(&disk, &rules), before);
        assert_eq!(apply_rules(&mut disk, &rules).unwrap(), Moved::default());
    }
}

#[test]
fn rules_that_merge_partitions_are_refused() {
    let mut disk = disk();
    apply_rules(&mut disk, &rules(&[("", 4)])).unwrap();
    let text = apply_rules(&mut disk, &Placement::default()).unwrap_err().to_string();
    assert!(text.contains("the rule for the prefix `` is missing"), "{text}");
    let text = apply_rules(&mut disk, &rules(&[("", 2)])).unwrap_err().to_string();
    assert!(text.contains("must have at least 4 partitions"), "{text}");
}

#[test]
fn a_crash_at_any_step_loses_nothing() {
    let tables = disk().power_loss();
    let before = all(&Memory::new(tables.clone()));
    for (first, second) in [(rules(&[("", 2)]), rules(&[("", 4), ("site/", 4)]))] {
        let mut turns = 0;
        loop {
            let mut dying = DyingDisk { disk: Memory::new(tables.clone()), turns };
            let is_done =
                apply_rules(&mut dying, &first).and_then(|_| apply_rules(&mut dying, &second)).is_ok();
            let mut disk = Memory::new(dying.disk.power_loss());
            let is_second = disk.get(Table::Meta, PLACEMENT).unwrap() == Some(first.encode()) || is_done;
            if !is_second {
                apply_rules(&mut disk, &first).unwrap();
                assert_eq!(spread(&disk, &first), before, "{turns} turns");
            }
            apply_rules(&mut disk, &second).unwrap();
            assert_eq!(spread(&disk, &second), before, "{turns} turns");
            if is_done {
                break;
            }
            turns += 1;
        }
        assert!(turns > 20);
    }
}

#[test]
fn a_node_opens_a_moved_partition() {
    let (mut disk, placement) = (disk(), rules(&[("", 2)]));
    apply_rules(&mut disk, &placement).unwrap();
    let seen = rows::dot_set(&disk, Table::Seen).unwrap();
    let address = crate::model::Address::new("a:1").unwrap();
    let settings = Settings::new(crate::testing::partitions::id('a'), address, Vec::new());
    let now = Now { wall: WallTime(2_000_000), ..Now::default() };
    let store = PartitionStore::new(Box::new(disk), placement.partitions()[0]);
    let node = Node::open(store, settings, [1; 32], now).unwrap();
    assert_eq!(rows::dot_set(node.store(), Table::Seen).unwrap(), seen);
    assert!(node.has_data());
}

#[test]
fn a_new_disk_has_no_partitions() {
    let mut disk = Memory::default();
    apply_rules(&mut disk, &rules(&[("", 8)])).unwrap();
    assert_eq!(stored_partitions(&disk).unwrap(), []);
}

#[test]
fn partitions_inherit_what_is_known_about_late_transactions() {
    let (mut disk, placement, mut batch) = (disk(), rules(&[("", 2)]), Batch::default());
    let late = rows::dot_set(&disk, Table::Seen).unwrap();
    let policies = Policies::new([(b"h/".to_vec(), Policy::from_names("history", None).unwrap())]).unwrap();
    rows::late::add(&mut disk, &late).unwrap();
    rows::late::CopiedHistories::put(&mut batch, Default::default(), 1, &policies);
    disk.apply(batch).unwrap();
    assert!(!is_interrupted(&disk).unwrap());

    apply_rules(&mut disk, &placement).unwrap();

    for id in placement.partitions() {
        let partition = PartitionReader::new(&disk, *id);
        assert_eq!(rows::late::load(&partition).unwrap(), late);
        assert!(rows::late::CopiedHistories::load(&partition).unwrap().is_some());
    }
}
