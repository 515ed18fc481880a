//! The words for single facts. The simulator's `why_tests.rs` asks whole runs.

use super::cast::span_text;
use super::*;
use crate::model::{Causality, Decision, Dot, Key, Origin, Policy, Stamp, Version, WallTime};

fn version(value: &'static str, millis: u64, node: u64) -> Version {
    Version {
        stamp: Stamp { millis, counter: 0 },
        dot: Dot { origin: Origin(node), seq: millis },
        author_joined: WallTime(node),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: value.into(),
    }
}

/// The lines of a running node, whose members `north` and `south` have restarted since their writes.
fn lines_of(held: Version, beaten: Version, millis: u64) -> Vec<String> {
    let mut cast = KnownCast::new(span_text);
    cast.add_member("north", WallTime(1), Some(Origin(11)));
    cast.add_member("south", WallTime(2), None);
    let decision = Decision { winner: held.clone(), loser: beaten, rule: "stamp".into() };
    let key = Key::from_path("k").unwrap();
    let rows = [(key.clone(), RowFacts::of_node(vec![held], &[decision]))].into();
    let account = explain(&FactsOfKey { key, policy: Policy::Lww, millis, rows }, None, &cast);
    [account.shown]
        .into_iter()
        .chain(account.lines.iter().map(|line| format!("{} {}", line.label, line.text)))
        .collect()
}

#[test]
fn a_node_names_authors_after_their_restart_and_no_value_that_is_gone() {
    assert_eq!(
        lines_of(version("twelve", 4000, 2), version("eleven", 3000, 1), 5000),
        [
            "twelve",
            "written twelve, by south at 4 s",
            "beats a value (north at 3 s) by timestamp: it is 1 s later"
        ]
    );
    let expiring = Version { expires_at: Some(WallTime(4500)), ..version("secret", 4000, 7) };
    assert_eq!(
        lines_of(expiring, version("eleven", 3000, 1), 5000)[..2],
        ["absent", "written a value, by an unknown node at 4 s"]
    );
}

#[test]
fn a_value_cannot_be_taken_for_a_word_of_the_account() {
    let long = "é".repeat(41);
    let table: [(&[u8], String); 6] = [
        (b"red", "red".into()),
        (b"absent", "\"absent\"".into()),
        (b"", "\"\"".into()),
        (b"a\n\x1b[2J", r#""a\n\u{1b}[2J""#.into()),
        (b"\xff\x00", "2 bytes that are no text".into()),
        (long.as_bytes(), format!("\"{}\"… (82 bytes)", "é".repeat(40))),
    ];
    for (value, text) in table {
        assert_eq!(value_text(value), text);
    }
}
