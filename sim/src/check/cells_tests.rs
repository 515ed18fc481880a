use reknit::internals::model::{Ack, Condition, DotSet, Origin};

use super::*;

const PUT: i64 = 1 << BITS;

fn key() -> Key {
    Key::new("cell/1").expect("a key")
}

fn version(seq: u64, value: i64, expires_at: Option<WallTime>) -> Version {
    Version {
        stamp: Stamp { millis: seq, counter: 0 },
        dot: Dot { origin: Origin(1), seq },
        author_joined: WallTime(0),
        causality: Causality::Cell(Box::default()),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at,
        content_type: String::new(),
        value: value.to_string().into(),
    }
}

fn add(delta: i64, lifetime: Lifetime) -> Request {
    Request::Add { key: key(), delta, lifetime, condition: Condition::None }
}

fn delete() -> Request {
    Request::Delete { key: key(), condition: Condition::None, ack: Ack::Local, timeout: Duration::ZERO }
}

/// The code that a node violates if it ends with `value` after these requests, each with the value in its reply.
fn code(requests: &[(Request, i64)], value: i64) -> Option<&'static str> {
    let (mut checker, mut disk) = (CellChecker::default(), Dump::new());
    for (seq, (request, shown)) in (1..).zip(requests) {
        checker.submitted(seq, "a", &key(), request);
        let reply = match request {
            Request::Add { lifetime: Lifetime::For(ttl), .. } => {
                Reply::Value(Some(version(seq, *shown, Some(WallTime(seq).after(*ttl)))))
            }
            Request::Add { .. } => Reply::Value(Some(version(seq, *shown, None))),
            _ => Reply::Written { id: version(seq, 0, None).id(), acked: 1 },
        };
        checker.answered(seq, &reply);
    }
    disk.seen = (1..9).map(|seq| Dot { origin: Origin(1), seq }).collect::<DotSet>();
    disk.insert(key(), vec![version(9, value, None)]);
    checker.judge_cluster(&BTreeMap::from([("a".to_owned(), disk)]), None).first().map(|finding| finding.code)
}

#[test]
fn a_delete_replaces_the_increments_before_it_and_no_others() {
    let requests = [(add(1, Lifetime::Keep), 1), (delete(), 0), (add(2, Lifetime::Keep), 2)];
    let codes = [2, 3, 0, 6, PUT + 2].map(|value| code(&requests, value));
    assert_eq!(codes, [None, Some("NORES"), Some("COUNT"), Some("NOINV"), Some("NOINV")]);
}

#[test]
fn a_deadline_ends_the_increments_before_it_unless_it_was_renewed() {
    let (short, long) = (Lifetime::For(Duration::from_millis(1)), Lifetime::For(LONG * 24));
    let expired = [(add(1, short), 1), (add(2, Lifetime::Keep), 2)];
    assert_eq!([2, 3, 0].map(|value| code(&expired, value)), [None, Some("TTL"), Some("COUNT")]);

    let renewed = [(add(1, Lifetime::For(LONG / 2)), 1), (add(2, long), 3)];
    assert_eq!([3, 2].map(|value| code(&renewed, value)), [None, Some("COUNT")]);
}
