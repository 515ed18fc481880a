use bytes::Bytes;
use reknit::internals::model::{Dot, Key, Origin, PartitionId, Placement, Stamp, Version, WallTime};

use super::{DiskView, Leftover, leftover};
use crate::check::Dump;
use crate::check::promises::NO_ROWS;
use crate::referee::state::Referee;

fn row(name: &str) -> Key {
    Key::try_from(Bytes::from(format!("k\0\x01{name}"))).unwrap()
}

/// An empty value stands for a tombstone.
fn version(seq: u64, millis: u64, value: &'static [u8]) -> Vec<Version> {
    vec![Version {
        stamp: Stamp { millis, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(0),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: value.is_empty(),
        expires_at: None,
        content_type: String::new(),
        value: value.into(),
    }]
}

/// A list with one item of the time 10, and the deadline 50.
fn disk() -> Dump {
    let mut disk = Dump::new();
    disk.extend([(row("l1"), version(1, 10, b"job")), (row("d00000001"), version(2, 11, &[0, 1, 50, 0]))]);
    disk
}

fn two_nodes() -> Referee {
    let mut referee = Referee::default();
    (0..2).for_each(|node| referee.started(node, Placement::default(), &Dump::new()));
    (0..2).for_each(|node| referee.found(node, &disk()));
    referee
}

fn pop(referee: &mut Referee, node: usize, now: u64, reply: &str, removes: bool) -> Option<&'static str> {
    referee.call_began(1, &[vec!["LPOP".into(), "k".into()]]);
    referee.work_began(
        node,
        now,
        &DiskView { complete: [PartitionId::UNPLACED].into(), ..DiskView::default() },
    );
    if removes {
        referee.stored(node, &row("l1"), &version(3, 10, b""));
    }
    referee.work_ended(node);
    referee.call_ended(1, Some(reply).filter(|reply| !reply.is_empty())).map(|finding| finding.code)
}

#[test]
fn a_command_needs_the_right_reply_and_the_right_effect() {
    assert_eq!(pop(&mut two_nodes(), 0, 49, "job", true), None);
    assert_eq!(pop(&mut two_nodes(), 0, 50, "(nil)", false), None);
    for (now, reply, removes) in
        [(49, "job", false), (49, "(nil)", false), (50, "job", true), (50, "(nil)", true)]
    {
        assert_eq!(pop(&mut two_nodes(), 0, now, reply, removes), Some("MERGE"));
    }
}

#[test]
fn only_a_fault_on_its_path_lets_a_pop_repeat_or_lose_an_item() {
    for (were_apart, crashed, code) in [(true, 2, None), (false, 0, None), (false, 2, Some("QUEUE"))] {
        let [mut twice, mut lost] = [two_nodes(), two_nodes()];
        for referee in [&mut twice, &mut lost] {
            referee.calls.were_apart = true;
            referee.calls.pops.faults = super::CallFaults { were_apart, crashed: [crashed].into() };
        }
        assert_eq!([0, 1].map(|node| pop(&mut twice, node, 20, "job", true)), [None, code]);
        pop(&mut lost, 1, 20, "", true);
        assert_eq!(lost.undelivered().map(|finding| finding.code), code);
    }
}

#[test]
fn a_sweep_keeps_the_timestamp_and_needs_a_deadline_that_no_node_has_renewed() {
    for (now, stamp, is_renewed, faults) in
        [(50, 10, false, 0), (49, 10, false, 1), (50, 50, false, 1), (50, 10, true, 1)]
    {
        let mut referee = two_nodes();
        if is_renewed {
            referee.stored(1, &row("d00000002"), &version(4, 20, &[0, 1, 90, 0]));
        }
        referee.latest = WallTime(now);
        referee.storing(0, &row("l1"), &version(3, stamp, b""));
        assert_eq!(referee.findings.len(), faults);
    }
}

#[test]
fn an_expired_element_is_garbage() {
    assert_eq!(leftover(&disk(), 49), Some(Leftover::Deadline));
    assert_eq!((NO_ROWS, leftover(&disk(), 50)), ("NO-ROWS", Some(Leftover::Garbage(row("l1")))));
}
