use std::time::Duration;

use super::*;
use crate::model::{Ack, Condition, Instant, Lifetime, Now, Placement, Policy, Reply, Request, WallTime};
use crate::node::{Node, Settings};
use crate::partitioned::{PartitionedNode, PlacementSettings};
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Storage, backup, split};
use crate::testing::Cluster;
use crate::testing::counted_reads::count_rows;
use crate::testing::partitions::rule;
use crate::testing::stepped::{id, key};

const WRITTEN: &str = "cart/=siblings doc/=history hits/=counter idle/=history";
const NOW: Now = Now { mono: Instant(Duration::ZERO), wall: WallTime(2_000_000) };

fn table(text: &str) -> Policies {
    let rule = |word: &str| {
        let (prefix, policy) = word.split_once('=').unwrap();
        let (name, strategy) = policy.split_once(':').map_or((policy, None), |(name, it)| (name, Some(it)));
        (prefix.into(), Policy::from_names(name, strategy).unwrap())
    };
    Policies::new(text.split_whitespace().map(rule)).unwrap()
}

/// A disk with data of each policy in [`WRITTEN`], between `padding` plain values on each side.
fn disk(padding: usize) -> Tables {
    let mut cluster = Cluster::with_policies("a", 7, table(WRITTEN));
    for (name, value) in
        [("doc/a", "hello world"), ("cart/a", "1"), ("cart/a", "2"), ("cart/b", "1"), ("text/a", "x")]
    {
        cluster.put('a', name, value);
    }
    let patch = Request::Patch {
        key: key("doc/a"),
        offset: 6,
        value: "WORLD".into(),
        content_type: "text/plain".into(),
        condition: Condition::None,
        ack: Ack::Local,
        timeout: Duration::from_secs(1),
    };
    assert!(matches!(cluster.ask('a', patch), Reply::Written { .. }));
    for name in ["hits/a", "sum/a"] {
        cluster.ask(
            'a',
            Request::Add { key: key(name), delta: 5, lifetime: Lifetime::Keep, condition: Condition::None },
        );
        assert_eq!(cluster.get('a', name), "5");
    }
    ["b", "z"].into_iter().for_each(|prefix| cluster.put_numbers('a', prefix, 0..padding));
    cluster.crash('a');
    cluster.disk('a')
}

fn settings(policies: &str) -> Settings {
    let address = crate::model::Address::new("a:7000").unwrap();
    Settings { policies: table(policies), ..Settings::new(id('a'), address, Vec::new()) }
}

/// The disk after a start, or the refusal.
fn start(disk: &Tables, policies: &str) -> Result<Tables, String> {
    let node = Node::open(Memory::new(disk.clone()), settings(policies), [1; 32], NOW);
    node.map(|node| node.into_store().power_loss()).map_err(|error| error.to_string())
}

fn without_stored_policies(mut disk: Tables) -> Tables {
    disk.rows_mut(Table::Meta).remove(&b"policies"[..]).unwrap();
    disk
}

/// The disk as if this release had run without policies, and an earlier one had then written the data.
fn with_outdated_policies(disk: Tables) -> Tables {
    let last = rows::identity(&disk).unwrap().unwrap();
    let mut batch = Batch::default();
    policies::put(
        &mut batch,
        &Policies::default(),
        &rows::Identity { boot_count: last.boot_count - 1, ..last },
    );
    let mut store = Memory::new(disk);
    store.apply(batch).unwrap();
    store.tables().clone()
}

fn restored(disk: &Tables) -> Tables {
    let (mut bytes, mut store) = (Vec::new(), Memory::default());
    backup::write(disk, &mut bytes).unwrap();
    backup::restore(&mut &bytes[..], &mut store).unwrap();
    store.power_loss()
}

#[test]
fn a_start_is_refused_exactly_if_a_stored_key_would_change_its_meaning() {
    let cases = [
        (WRITTEN, None),
        ("cart/=siblings doc/=history:fail", None),
        ("cart/=siblings doc/a=history new/=siblings", None),
        ("=history cart/=siblings hits/=lww sum/=counter", None),
        ("cart/=siblings doc/=history text/=siblings", None),
        ("cart/=siblings", Some("doc/a is a history")),
        ("cart/=siblings doc/b=history", Some("doc/a is a history")),
        ("cart/=siblings doc/=history doc/a=lww", Some("doc/a is a history")),
        ("cart/=siblings doc/=siblings", Some("doc/a is a history")),
        ("cart/a=siblings doc/=history", Some("cart/b was written as a sibling")),
        ("cart/=siblings doc/=history sum/=siblings", Some("sum/a has increments")),
        ("cart/=siblings doc/=history hits/=history", Some("hits/a has increments")),
        ("cart/=siblings doc/=history text/=counter", Some("text/a is no whole number")),
    ];
    let remedy = "[cart/=siblings, doc/=history:prefer-network, hits/=counter, idle/=history:prefer-network]";
    let own = disk(0);
    for disk in [restored(&own), own] {
        for (policies, words) in cases {
            match (start(&disk, policies), words) {
                (Ok(_), None) => {}
                (Err(text), Some(words)) => assert!(text.contains(words) && text.contains(remedy), "{text}"),
                (started, _) => panic!("{policies}: {:?}", started.err()),
            }
        }
    }
}

#[test]
fn a_policy_can_be_removed_once_its_keys_are_deleted_and_histories_collected() {
    let mut cluster = Cluster::with_policies("a", 7, table(WRITTEN));
    for name in ["cart/a", "doc/a"] {
        cluster.put('a', name, "1");
        cluster.delete('a', name);
    }
    cluster.crash('a');
    assert!(start(&cluster.disk('a'), "doc/=history").is_ok());
    assert!(start(&cluster.disk('a'), "").unwrap_err().contains("doc/a is a history"));

    cluster.start('a');
    cluster.run(Duration::from_secs(60));
    cluster.crash('a');

    assert_eq!(start(&cluster.disk('a'), "").err(), None);
}

#[test]
fn data_of_an_earlier_release_is_refused_only_if_reads_would_be_wrong() {
    let own = disk(0);
    for disk in [without_stored_policies(own.clone()), with_outdated_policies(own)] {
        for disk in [restored(&disk), disk] {
            let refusal = start(&disk, "").unwrap_err();
            assert!(
                refusal.contains("cart/a") && refusal.contains("give it the policy siblings"),
                "{refusal}"
            );
            assert!(start(&disk, "cart/=siblings").unwrap_err().contains("doc/a is a history"));

            let leftovers = "cart/a=siblings doc/=history sum/=siblings text/=counter";
            let started = start(&disk, leftovers).unwrap();
            assert_eq!(policies::load(&started).unwrap(), StoredPolicies::Current(table(leftovers)));
            assert!(start(&started, &format!("{leftovers} c=counter")).unwrap_err().contains("cart/b"));
            assert!(start(&started, &format!("{leftovers} new/=counter")).is_ok());
        }
    }
}

#[test]
fn the_check_of_a_large_store_reads_few_rows_and_still_finds_a_history() {
    let own = disk(1500);
    let reads = |disk: &Tables, policies| {
        let policies = table(policies);
        let (checked, rows) = count_rows(disk, |disk| {
            check_policies(&PartitionReader::new(disk, PartitionId::UNPLACED), &policies)
        });
        (checked.is_ok(), rows)
    };
    let earlier = without_stored_policies(own.clone());

    assert_eq!(reads(&own, WRITTEN), (true, 2));
    assert!(matches!(reads(&own, "cart/=siblings doc/=history new/=history"), (true, ..30)));
    assert!(matches!(reads(&earlier, WRITTEN), (true, ..SAMPLE_ROWS_MAX)));
    assert!(!reads(&earlier, "cart/=siblings").0);
}

#[test]
fn the_stored_policies_stay_current_if_the_boot_count_rises_during_a_run() {
    let mut cluster = Cluster::with_policies("a b", 7, table(WRITTEN));
    cluster.crash('b');
    cluster.start('b');
    cluster.settle();
    cluster.crash('b');
    cluster.replace_disk('b', Tables::default());
    cluster.start('b');
    cluster.settle();

    let store = cluster.node('b').store();
    assert!(rows::identity(store).unwrap().unwrap().boot_count > 1);
    assert_eq!(policies::load(store).unwrap(), StoredPolicies::Current(table(WRITTEN)));
}

#[test]
fn keys_in_partitions_are_checked_with_old_and_new_placement_rules() {
    let open = |store: Memory, policies, partitions| {
        let placement = Placement::new(vec![rule("", partitions, 1, None)]).unwrap();
        let own = PlacementSettings { placement, capacity: 1, ..PlacementSettings::default() };
        PartitionedNode::open(store, settings(policies), own, [1; 32], NOW).map(PartitionedNode::into_store)
    };
    let placed = open(Memory::new(disk(0)), WRITTEN, 4).unwrap().power_loss();
    assert!(
        placed.rows(Table::Records).is_empty()
            && split::stored_rules(&placed).unwrap().partitions().len() == 4
    );

    for disk in [without_stored_policies(placed.clone()), placed] {
        for partitions in [4, 8] {
            let refusal = open(Memory::new(disk.clone()), "cart/=siblings", partitions).unwrap_err();
            assert!(refusal.to_string().contains("doc/a is a history"), "{refusal}");
        }
        assert!(open(Memory::new(disk), "cart/=siblings doc/=history:fail", 8).is_ok());
    }
}
