use bytes::Bytes;

use super::*;
use crate::model::{Causality, Dot, DotSet, Edit, Origin, WallTime};
use crate::protocol::conflict::key_state::Known;

fn version(seq: u64, millis: u64) -> Version {
    Version {
        stamp: Stamp { millis, counter: u16::MAX },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(0),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: "x".into(),
    }
}

fn refused(policy: Policy, versions: &[Version], change: &Change) -> Option<Refusal> {
    let dots = DotSet::default();
    let known = Known { seen: &dots, collected: &dots };
    refuse(
        policy,
        KeyState { versions, known, millis: 0, parts_since: Default::default() },
        &Condition::None,
        change,
    )
}

fn full() -> Change {
    Change::Value { value: Bytes::new(), content_type: String::new(), ttl: None }
}

fn patch() -> Change {
    Change::Patch { offset: 0, value: Bytes::new(), content_type: String::new() }
}

#[test]
fn a_full_history_refuses_patches_only() {
    let history = Policy::History(Strategy::default());
    let edit = Edit { kind: EditKind::Patch { offset: 0 }, parents: Vec::new(), vector: None };
    let patched = |seq| Version { causality: Causality::of_edit(edit.clone(), None), ..version(seq, seq) };
    let versions: Vec<Version> = (1..=TRANSACTIONS_MAX as u64).map(patched).collect();

    let limit = Refusal::HistoryFull { what: "transactions".into(), limit: TRANSACTIONS_MAX };
    assert_eq!(refused(history, &versions, &patch()), Some(limit));
    assert_eq!(refused(history, &versions[1..], &patch()), None);
    assert_eq!(refused(history, &versions, &full()), None);
    assert_eq!(refused(history, &versions, &Change::Tombstone), None);
    let last = TRANSACTIONS_MAX as u64 + 1;
    assert_eq!(refused(history, &[versions, vec![version(last, last)]].concat(), &patch()), None);
}

#[test]
fn no_write_can_follow_the_last_valid_timestamp() {
    for policy in [Policy::Lww, Policy::Siblings, Policy::History(Strategy::default())] {
        let refused = |millis| refused(policy, &[version(1, millis)], &full());

        assert_eq!(refused(Stamp::MILLIS_MAX - 1), None);
        assert!(matches!(refused(Stamp::MILLIS_MAX), Some(Refusal::Policy(_))));
    }
}

#[test]
fn a_write_warns_if_it_leaves_80_percent_of_the_siblings() {
    let limit = SIBLINGS_MAX as u64 * 4 / 5;
    let different = |seq: u64| Version { value: seq.to_string().into(), ..version(seq, seq) };
    let held: Vec<Version> = (1..limit).map(different).collect();
    let written =
        |replaced: DotSet| Version { causality: Causality::Replaces(replaced), ..version(limit, limit) };
    let warns = |written: &Version| near_limit(Policy::Siblings, &held, written).is_some();

    assert!(warns(&written(DotSet::default())));
    assert!(!warns(&written(held.iter().map(|version| version.dot).collect())));
}

#[test]
fn equal_siblings_from_many_sites_leave_room_for_a_write() {
    let held: Vec<Version> = (1..=2 * SIBLINGS_MAX as u64).map(|seq| version(seq, seq)).collect();

    assert_eq!(refused(Policy::Siblings, &held, &full()), None);
}
