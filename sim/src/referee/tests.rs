//! Each test shows the referee a right history, and one that differs in one point.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::*;

use super::shares::{JudgedShares, take_table};
use super::state::{Referee, RequestName};
use crate::check::Dump;
use crate::scenario::WriteOptions;
use crate::world::requests;

const NONE: [&str; 0] = [];

fn key() -> Key {
    Key::from_path("k").unwrap()
}

/// A value of this author. A lower number is older.
fn value(author: u64, millis: u64, text: &'static str) -> Version {
    Version {
        stamp: Stamp { millis, counter: 0 },
        dot: Dot { origin: Origin(author + 1), seq: millis },
        author_joined: WallTime(author),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: text.into(),
    }
}

/// One node for each of these versions.
fn holding(versions: &[&Version]) -> Referee {
    let mut referee = Referee::default();
    (0..versions.len()).for_each(|node| referee.started(node, Placement::default(), &Dump::new()));
    versions
        .iter()
        .enumerate()
        .for_each(|(node, version)| referee.stored(node, &key(), &[(*version).clone()]));
    referee
}

fn codes(referee: &mut Referee) -> Vec<&'static str> {
    referee.findings.drain(..).map(|(_, finding)| finding.code).collect()
}

fn exchange(
    referee: &mut Referee,
    node: usize,
    request: Request,
    new: Option<&Version>,
    reply: &Reply,
) -> Vec<&'static str> {
    let now = Now { mono: Instant(Duration::from_secs(50)), ..Now::default() };
    referee.asked(node, now, RequestName::Client(1), request);
    new.into_iter().for_each(|new| referee.stored(node, &key(), std::slice::from_ref(new)));
    referee.answered(node, RequestName::Client(1), reply);
    codes(referee)
}

fn read(referee: &mut Referee, node: usize, told: Option<&'static str>) -> Vec<&'static str> {
    exchange(
        referee,
        node,
        Request::Get { key: key() },
        None,
        &Reply::Value(told.map(|text| value(0, 1, text))),
    )
}

fn add(referee: &mut Referee, node: usize, delta: i64, new: &Version) -> Vec<&'static str> {
    exchange(
        referee,
        node,
        requests::change(key(), Some(delta), Lifetime::Keep),
        Some(new),
        &Reply::Value(Some(new.clone())),
    )
}

#[test]
fn concurrent_increments_have_one_right_sum() {
    let (base, one, other) = (value(0, 1, "10"), value(0, 2, "11"), value(1, 2, "14"));
    let referee = &mut holding(&[&base, &base]);
    assert_eq!([add(referee, 0, 1, &one), add(referee, 1, 4, &other)], [NONE; 2]);
    referee.stored(0, &key(), &[one, other]);
    assert_eq!(read(referee, 0, Some("15")), NONE);
    assert_eq!(read(referee, 0, Some("14")), ["ANSWER"]);
    assert_eq!(add(referee, 0, 2, &value(0, 3, "16")), ["ANSWER"]);
}

#[test]
fn a_condition_has_one_right_outcome() {
    for (condition, expected) in [(Condition::Absent, &NONE[..]), (Condition::Exists, &["ANSWER"])] {
        let request = Request::Delete { key: key(), condition, ack: Ack::Local, timeout: Duration::ZERO };
        let refusal = Reply::Refused(Refusal::Condition { found: None });
        assert_eq!(exchange(&mut holding(&[&value(0, 1, "v")]), 0, request, None, &refusal), expected);
    }
}

#[test]
fn a_corrupt_record_is_neither_absent_nor_seen_while_a_member_has_it() {
    for (peers, expected) in [(BTreeSet::from([1]), &["SEEN", "ANSWER"][..]), (BTreeSet::new(), &NONE)] {
        let old = value(0, 1, "5");
        let referee = &mut holding(&[&old, &old]);
        referee.corrupted(0, &key(), peers);
        referee.stored(0, &key(), &[]);
        referee.vouched(0, PartitionId::UNPLACED, &DotSet::from_iter([old.dot]), |_| false, |_| false);
        assert_eq!(add(referee, 0, 1, &value(0, 2, "1")), expected);
    }
}

#[test]
fn a_new_node_owes_the_values_of_its_peers() {
    let (old, other, other_key) = (value(0, 1, "v"), [value(0, 2, "w")], Key::from_path("other").unwrap());
    let (referee, peers) = (&mut holding(&[&old]), BTreeSet::from([0]));
    referee.stored(0, &other_key, &other);
    referee.started(1, Placement::default(), &Dump::new());
    assert_eq!(read(referee, 1, None), NONE, "it may not have met a peer");
    referee.stored(1, &other_key, &other);
    assert_eq!(read(referee, 1, None), ["ANSWER"]);
    assert_eq!(referee.ready(1, &peers).map(|finding| finding.code), Some("READY"));
    referee.stored(1, &key(), &[old]);
    assert!(referee.ready(1, &peers).is_none());
}

#[test]
fn only_its_operator_keeps_a_lone_node_from_taking_writes() {
    for (mode, expected) in [(Mode::ReadOnly, &NONE[..]), (Mode::Syncing, &["WRITABLE"])] {
        let (put, refusal) =
            (requests::put(key(), "w", &WriteOptions::default(), None), Reply::Refused(Refusal::Mode(mode)));
        assert_eq!(exchange(&mut holding(&[&value(0, 1, "v")]), 0, put, None, &refusal), expected);
    }
}

#[test]
fn the_table_of_shares_adds_up_the_answers() {
    let (mut shares, mut counts) = (JudgedShares::default(), BTreeMap::from([("pulls".to_owned(), 3)]));
    for (kind, is_judged) in
        [("reads", true), ("reads", false), ("sums", true), ("sums", true), ("collisions", false)]
    {
        shares.add(kind, is_judged);
    }
    shares.count_in(&mut counts);
    let table = take_table(&mut counts).split_whitespace().collect::<Vec<_>>().join(" ");
    let (judged, excused) = table.split_once(" reads that a limit has excused: ").unwrap();
    assert_eq!(
        judged,
        "judged: reads 50.0 % of 2 sums 100.0 % of 2 all_answers 75.0 % of 4 collisions 0.0 % of 1"
    );
    assert!(excused.starts_with("limit:stale-read 0 limit:ack-timeout 0 "), "{excused}");
    assert_eq!(counts.len(), 1);
}

#[test]
fn a_clock_that_is_ahead_may_drop_only_what_has_expired_in_true_time() {
    const HOUR: u64 = 3_600_000;
    for (true_time, found) in [(2 * HOUR, &NONE[..]), (10, &["VANISH"][..])] {
        let session = Version { expires_at: Some(WallTime(HOUR)), ..value(0, 1, "ann") };
        let mut referee = holding(&[&session, &session]);
        referee.losses.true_time = WallTime(true_time);

        referee.losses.turn_began(0, WallTime(9 * HOUR), false);
        referee.judge_loss(0, &key(), &[Version { tombstone: true, ..value(1, 1, "") }]);

        assert_eq!(codes(&mut referee), found);
    }
}
