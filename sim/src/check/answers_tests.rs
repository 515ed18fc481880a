use reknit::internals::model::{Dot, Origin, PartitionId, Placement, Row, WallTime};
use reknit::internals::storage::rows::Record;

use super::*;
use crate::check::census::CountedReplica;

fn key(name: &str) -> Key {
    Key::from_path(name).unwrap()
}

fn version(value: &str) -> Version {
    let seq = value.len() as u64;
    Version {
        stamp: Stamp { millis: seq, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(0),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: value == "deleted",
        expires_at: None,
        content_type: String::new(),
        value: Bytes::copy_from_slice(value.as_bytes()),
    }
}

fn pairs(text: &str) -> impl Iterator<Item = (Key, &str)> {
    text.split_whitespace().filter_map(|pair| pair.split_once('=')).map(|(name, value)| (key(name), value))
}

/// `filling k=red | k=red`: the disks of the asked node and of the others.
fn census(disks: &str) -> Census {
    let record = |value: &str| Record::Row(Row::one(version(value)));
    let replica = |(node, disk): (usize, &str)| CountedReplica {
        node,
        partition: PartitionId::UNPLACED,
        is_filling: disk.contains("filling"),
        is_in_quorum: disk.contains("quorum"),
        records: pairs(disk).map(|(key, value)| (key, record(value))).collect(),
    };
    let replicas: Vec<_> = disks.split('|').enumerate().map(replica).collect();
    let rules = replicas.iter().map(|one| (one.node, Placement::default())).collect();
    Census { replicas, rules, ..Census::default() }
}

fn keys(text: &str) -> Shown {
    let value = |value: &str| ShownValue {
        bytes: Bytes::copy_from_slice(value.as_bytes()),
        expires_at: (value == "expired").then_some(99),
    };
    Shown::of(pairs(text).map(|(key, one)| (key, ShownState::Values(vec![value(one)]))).collect(), true)
}

fn judged(
    kind: &CallKind,
    guards: &[GuardedKey],
    disks: [&str; 2],
    answer: &CallAnswer,
) -> Option<&'static str> {
    let [before, after] = disks.map(census);
    let call = JudgedCall {
        kind,
        scope: &CallScope::Prefix(Vec::new()),
        guards,
        policies: &Policies::default(),
        censuses: Some((&before, &after)),
        owed: &BTreeMap::new(),
        written: &BTreeSet::new(),
        slowest_clock: Some(100),
        is_final: false,
    };
    call.judge(answer).map(|finding| finding.code)
}

fn told(kind: &CallKind, disks: [&str; 2], answer: &str) -> Option<&'static str> {
    judged(kind, &[], disks, &CallAnswer::Keys(keys(answer)))
}

const LISTING: CallKind = CallKind::List { prefix: Vec::new(), limit: None, is_reverse: false };

#[test]
fn a_key_is_absent_only_if_a_disk_that_may_answer_lacks_it() {
    let read = CallKind::Read(b"k".to_vec());
    assert_eq!(told(&read, ["k=red"; 2], ""), Some("ABSENT"));
    assert_eq!(told(&read, ["filling | k=red | k=red"; 2], ""), Some("ABSENT"));
    assert_eq!(told(&read, ["k=red"; 2], "k=blue"), Some("REPLY"));

    assert_eq!(told(&read, ["| k=red"; 2], ""), None, "reads may be stale");
    assert_eq!(told(&read, ["filling | k=red |"; 2], ""), None);
    assert_eq!(told(&read, ["k=red", "k=deleted"], ""), None);
}

#[test]
fn a_node_that_has_finished_copying_owes_the_keys_that_all_others_had() {
    let (census, row) = (census("| k=red"), [version("red")]);
    assert_eq!(census.row(&key("k"), None), Some(&[][..]));
    assert_eq!(census.row(&key("k"), Some(&row)), Some(&row[..]));
}

#[test]
fn a_key_is_owed_unless_a_copy_can_end_without_it() {
    let is_owed = |disks| census(disks).owed_row(&key("k")).is_some();
    assert!(is_owed("filling | k=red | filling"));
    assert!(is_owed("filling quorum | k=red"));
    assert!(is_owed("filling quorum | k=red | filling k=red"));
    assert!(!is_owed("filling quorum | k=red | filling"), "the third node may copy from the first");
    assert!(!is_owed("filling | k=red | filling quorum"));
}

#[test]
fn a_listing_has_the_keys_that_existed_throughout_once_and_in_order() {
    let disks = ["a=1 b=1 c=1 d=deleted", "a=1 b=1 c=deleted d=deleted e=1"];
    assert_eq!(told(&LISTING, disks, "a=1 b=1"), None);
    assert_eq!(told(&LISTING, disks, "a=1 b=1 c=1 e=1"), None);
    for wrong in ["a=1", "b=1 a=1", "a=1 a=1 b=1", "a=1 b=1 d=1"] {
        assert_eq!(told(&LISTING, disks, wrong), Some("LIST"), "{wrong}");
    }
}

#[test]
fn exports_and_prefix_deletes_miss_no_key() {
    let (export, purge) = (CallKind::Export(Vec::new()), CallKind::Purge(Vec::new()));
    assert_eq!(judged(&export, &[], ["k=1"; 2], &CallAnswer::Exported([].into())), Some("LIST"));
    assert_eq!(judged(&export, &[], ["k=1"; 2], &CallAnswer::Exported([key("k")].into())), None);
    assert_eq!(judged(&purge, &[], ["k=1"; 2], &CallAnswer::Done("0".into())), Some("LIST"));
    assert_eq!(judged(&purge, &[], ["k=1", "k=deleted"], &CallAnswer::Done("1".into())), None);
}

#[test]
fn a_current_mirror_equals_the_store() {
    let watch = CallKind::Watch { prefix: Vec::new(), limit: None };
    assert_eq!(told(&watch, ["a=1"; 2], "a=1"), None);
    assert_eq!(told(&watch, ["a=1"; 2], "a=1 collected=1"), Some("MIRROR"));
    assert_eq!(told(&watch, ["a=22"; 2], "a=1"), Some("MIRROR"));
    assert_eq!(told(&watch, ["a=1"; 2], "a=1 x=expired"), Some("MIRROR"));
    let behind = CallAnswer::Keys(Shown { is_complete: false, ..keys("") });
    assert_eq!(judged(&watch, &[], ["a=1"; 2], &behind), None);
    let partial = CallAnswer::Keys(Shown { is_complete: false, ..keys("a=1") });
    assert_eq!(judged(&watch, &[], ["a=1 b=1"; 2], &partial), None);
    assert_eq!(judged(&watch, &[], ["a=22"; 2], &partial), Some("MIRROR"));
}

#[test]
fn conditions_decide_about_atomic_steps() {
    let (apply, done) = (CallKind::Apply(Vec::new()), CallAnswer::Done("done".into()));
    let refused =
        CallAnswer::Error { kind: StoreErrorKind::ConditionFailed, word: "refused", text: String::new() };
    let guard = |value: Option<&str>| {
        [GuardedKey {
            has_had_elements: false,
            key: key("k"),
            tag: value.map(|value| version(value).uuid().to_string()),
            is_permanent: true,
        }]
    };
    assert_eq!(judged(&apply, &guard(None), ["k=1", "k=22"], &done), Some("ABSENT"));
    assert_eq!(judged(&apply, &guard(None), ["", "k=22"], &done), None);
    assert_eq!(judged(&apply, &guard(Some("22")), ["k=1"; 2], &done), Some("ATOM"));
    assert_eq!(judged(&apply, &guard(Some("1")), ["k=1"; 2], &refused), Some("ATOM"));
    assert_eq!(judged(&apply, &guard(Some("22")), ["k=1"; 2], &refused), None);
}

#[test]
fn atomic_steps_leave_all_their_keys_or_none() {
    let is_wrong = |is_written, listed| {
        AtomicGroup { keys: vec![key("a"), key("b")], is_written }.judge(&keys(listed)).is_some()
    };
    let verdicts = |is_written| ["", "a=1", "a=1 b=1"].map(|listed| is_wrong(is_written, listed));
    assert_eq!(verdicts(None), [false, true, false]);
    assert_eq!(verdicts(Some(true)), [true, true, false]);
    assert_eq!(verdicts(Some(false)), [false, true, true]);
}

#[test]
fn a_new_node_may_lack_a_key_only_if_a_replica_that_it_can_copy_from_lacks_it() {
    let is_certain = |disks: &str| census(disks).row(&key("k"), None).is_some();

    assert!(is_certain("filling | k=red | filling"));
    assert!(is_certain("filling quorum | k=red | filling quorum k=red"));
    assert!(!is_certain("filling | k=red | filling quorum"));
}

#[test]
fn a_key_is_owed_only_while_a_member_has_it() {
    let is_owed = |disks: &str, former: &[usize]| {
        let census = Census { former: former.iter().copied().collect(), ..census(disks) };
        census.owed_row(&key("k")).is_some()
    };
    assert!(is_owed("filling | filling | k=red", &[]));
    assert!(is_owed("filling | k=red | k=red", &[2]));
    assert!(!is_owed("filling | filling | k=red", &[2]));
}
