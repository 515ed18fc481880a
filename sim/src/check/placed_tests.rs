use reknit::internals::model::{Dot, Origin, Stamp, WallTime};

use super::*;
use crate::check::dump::PlacedDisk;
use crate::scenario::placement::rules;

/// A replica whose key `k` has the write with this number.
fn records(seq: u64) -> Dump {
    let version = Version {
        stamp: Stamp { millis: seq, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: "v".into(),
    };
    Dump::from_iter([(Key::from_path("k").unwrap(), vec![version])])
}

/// A disk with one partition.
fn disk(rule: &str, is_serving: bool) -> (PartitionId, Dump) {
    let rules = rules(rule).unwrap();
    let id = rules.partitions()[0];
    let replicas =
        BTreeMap::from([(id, StoredReplica { records: records(1), is_serving, ..Default::default() })]);
    (
        id,
        Dump {
            placed: Some(Box::new(PlacedDisk {
                rules: std::sync::Arc::new(rules.into()),
                replicas,
                ..PlacedDisk::default()
            })),
            ..Dump::new()
        },
    )
}

#[test]
fn a_replica_may_be_dropped_only_beside_a_copy_that_is_as_late() {
    let judge =
        |other: Dump| judge_drop(&records(2), &[&other], &Policies::default()).map(|finding| finding.code);

    assert_eq!([judge(records(2)), judge(records(3))], [None; 2]);
    assert_eq!([judge(records(1)), judge(Dump::new())], [Some("DROP"); 2]);
}

#[test]
fn exactly_the_owners_must_serve_a_partition() {
    let ((id, serving), (_, filling), empty) = (disk("=1", true), disk("=1", false), Dump::new());
    let judge = |a, b| misplaced(id, &BTreeSet::from(["a"]), &[("a", a), ("b", b)]);

    assert_eq!(judge(&serving, &empty), None);
    assert!(judge(&filling, &empty).unwrap().ends_with("the owners [a] and the replicas [a (filling)]"));
    assert!(judge(&serving, &serving).is_some() && judge(&empty, &empty).is_some());
}

#[test]
fn a_key_in_another_partition_is_found() {
    assert_eq!(judge_keys(&disk("=1", true).1), None);
    assert_eq!(judge_keys(&disk("other/=1", true).1).map(|finding| finding.code), Some("HELD"));
}
