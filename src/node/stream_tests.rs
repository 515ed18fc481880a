//! Transcripts of streams: gaps, pulls, steps and failures.

use expect_test::{Expect, expect};

use crate::testing::transcript;

#[track_caller]
fn check(script: &str, expected: Expect) {
    expected.assert_eq(&transcript::at_both_levels(script));
}

#[test]
fn a_gap_between_pushes_is_pulled_unless_it_closes_by_itself() {
    check(
        "
        meet b
        b: push k=red @1000.1.b1
        b: push m=blue @1000.3.b3
        after 30ms
        b: push l=green @1000.2.b2
        after 100ms
        b: push o=grey @1000.5.b5
        after 100ms
        ",
        expect![[r#"
            meet b
            b: push k=red @1000.1.b1
              send b: durable b1
            b: push m=blue @1000.3.b3
              send b: durable b3
            after 30ms
            b: push l=green @1000.2.b2
              send b: durable b2
            after 100ms
            b: push o=grey @1000.5.b5
              send b: durable b5
            after 100ms
              1180 send b: pull after 1 b1..3 b5
        "#]],
    );
}

#[test]
fn missing_first_pushes_of_an_origin_are_a_gap() {
    check(
        "
        meet b
        b: push l=green @1000.2.b2
        after 100ms
        ",
        expect![[r#"
            meet b
            b: push l=green @1000.2.b2
              send b: durable b2
            after 100ms
              1050 send b: pull after 1 b2
        "#]],
    );
}

#[test]
fn a_pull_receives_two_steps_and_the_dots_of_overwritten_versions() {
    check(
        "
        meet b
        b: ping ahead
        b: step 0 part 1 l=blue @900.3.b3
        b: step 0 part 0 k=red @900.1.b1
        b: step-end 0 parts 2
        b: step 1 part 0 m=green @900.5.b5
        status
        b: step-end 1 parts 1 seen b1..5
        status
        get l
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            b: step 0 part 1 l=blue @900.3.b3
            b: step 0 part 0 k=red @900.1.b1
            b: step-end 0 parts 2
              send b: pull after 2 b1 b3
            b: step 1 part 0 m=green @900.5.b5
            status
              reply #0: a/1.1 clock 900.5, 3 dots
            b: step-end 1 parts 1 seen b1..5
              event bootstrap-finished: received 3 entries; accepting writes
              event caught-up: took 3 entries from b
            status
              reply #1: a/1.2 clock 900.5, 5 dots
            get l
              reply #2: blue @900.3.b3
        "#]],
    );
}

#[test]
fn a_bootstrap_goes_on_although_another_new_node_was_equally_empty() {
    check(
        "
        meet b c
        c: ping
        b: ping ahead
        b: step 0 part 0 k=red @900.1.b1
        status
        get l
        ",
        expect![[r#"
            meet b c
            c: ping
              send c: pong a/1.0 b/1.0
            b: ping ahead
              send b: pong a/1.0 c/1.0
              event bootstrap-started: receiving the cluster's data
              send b: pull after 1
            b: step 0 part 0 k=red @900.1.b1
            status
              reply #0: a/1.1 clock 900.1, 1 dots
            get l
              send b: read-ask
              send c: read-ask
        "#]],
    );
}

#[test]
fn a_stream_from_an_empty_node_does_not_end_a_bootstrap() {
    check(
        "
        b: table
        b: meet
        c: table
        c: meet
        c: ping ahead
        b: step-end 0 parts 0 empty
        status
        get l
        ",
        expect![[r#"
            b: table
              event member-joined: b at b:7000
              send b: meet
            b: meet
              send b: meet
              send b: pull
            c: table
              event member-joined: c at c:7000
              send b: news a/1.0 c/1.0
              send c: news a/1.0 b/1.0
              send c: meet
            c: meet
            c: ping ahead
              send c: pong a/1.0 b/1.0
              event bootstrap-started: receiving the cluster's data
            b: step-end 0 parts 0 empty
            status
              reply #0: a/1.1 clock 0.0, 0 dots
            get l
              send c: read-ask
              send b: read-ask
        "#]],
    );
}

#[test]
fn a_quorum_read_during_a_bootstrap_needs_a_peer_with_data_to_call_a_key_absent() {
    let reply = |lines: &str| {
        let copying = "b: table\nb: meet\nc: table\nc: meet\nc: ping ahead";
        let text = transcript(&format!("{copying}\n{lines}"));
        text.split_once("reply #0: ").map(|(_, reply)| reply.split([':', '\n']).next().unwrap().to_owned())
    };

    assert_eq!(reply("get l ack=1\nb: read-tell").unwrap(), "absent");
    for ack in ["ack=1", "ack=2"] {
        assert_eq!(reply(&format!("get l {ack}\nb: read-tell outside")), None);
        assert_eq!(
            reply(&format!("get l {ack} timeout=100ms\nafter 200ms")).unwrap(),
            "refused",
            "the time limit holds"
        );
        assert_eq!(
            reply(&format!("get l {ack}\nb: read-tell outside\nc: read-tell outside")).unwrap(),
            "refused",
            "neither is in the quorum"
        );
    }
}

#[test]
fn a_step_is_complete_once_all_parts_have_arrived() {
    check(
        "
        meet b
        b: ping ahead
        b: step 0 part 0 k=red @900.1.b1
        b: again
        b: step 0 part 7 l=blue @900.2.b2
        b: step-end 0 parts 2
        b: step 0 part 1 m=green @900.3.b3
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            b: step 0 part 0 k=red @900.1.b1
            b: again
            b: step 0 part 7 l=blue @900.2.b2
            b: step-end 0 parts 2
            b: step 0 part 1 m=green @900.3.b3
              send b: pull after 2 b1..3
        "#]],
    );
}

#[test]
fn steps_of_two_answers_to_one_pull_are_not_mixed() {
    check(
        "
        meet b
        b: ping ahead
        b: step 7 part 0 k=red @900.1.b1
        b: step-end 90 parts 1 seen b1..3
        status
        b: step-end 7 parts 1
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            b: step 7 part 0 k=red @900.1.b1
            b: step-end 90 parts 1 seen b1..3
            status
              reply #0: a/1.1 clock 900.1, 1 dots
            b: step-end 7 parts 1
              send b: pull after 3 b1
        "#]],
    );
}

#[test]
fn a_stream_with_a_malformed_entry_fails() {
    check(
        "
        meet b
        b: ping ahead
        b: step 0 part 0 k=red @900.1.b1, l=blue @900.2.b0
        b: step-end 0 parts 1 seen b1..5
        status
        after 1s
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            b: step 0 part 0 k=red @900.1.b1, l=blue @900.2.b0
              event entry-malformed: b streams an entry that no node can have made: l
            b: step-end 0 parts 1 seen b1..5
            status
              reply #0: a/1.1 clock 900.1, 1 dots
            after 1s
              1157 send b: pull after 1 b1
        "#]],
    );
}

#[test]
fn a_silent_stream_is_retried_with_backoff() {
    check(
        "
        meet b
        b: ping ahead
        after 4s
        b: ping ahead
        after 5s
        b: step 0 part 0 k=red @900.1.b1
        b: step-end 0 parts 1 seen b1
        after 60s
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            after 4s
              3157 send b: pull after 1
            b: ping ahead
              send b: pong a/1.1
            after 5s
              5654 send b: pull after 1
              8642 send b: pull after 1
            b: step 0 part 0 k=red @900.1.b1
            b: step-end 0 parts 1 seen b1
              event bootstrap-finished: received 1 entries; accepting writes
              event caught-up: took 1 entries from b
            after 60s
              61000 send b: meet seen b1
        "#]],
    );
}

#[test]
fn a_stream_that_has_delivered_something_is_retried_soon() {
    check(
        "
        meet b
        b: ping ahead
        after 4s
        b: ping ahead
        after 5s
        b: step 0 part 0 k=red @900.1.b1
        after 5s
        ",
        expect![[r#"
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            after 4s
              3157 send b: pull after 1
            b: ping ahead
              send b: pong a/1.1
            after 5s
              5654 send b: pull after 1
              8642 send b: pull after 1
            b: step 0 part 0 k=red @900.1.b1
            after 5s
              12240 send b: pull after 1 b1
              14532 send b: pull after 1 b1
        "#]],
    );
}

#[test]
#[expect(clippy::too_many_lines, reason = "it is one transcript")]
fn a_stalled_bootstrap_never_answers_that_a_key_is_absent() {
    check(
        "
        set probe 10s
        meet b
        b: ping ahead
        after 31s
        b: ping ahead
        get k
        put k mine
        after 100s
        get k
        put k mine
        ",
        expect![[r#"
            set probe 10s
            meet b
            b: ping ahead
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: pull after 1
            after 31s
              3000 send b: news a/1.1
              3157 send b: pull after 1
              5000 send b: news a/1.1
              5654 send b: pull after 1
              7000 send b: news a/1.1
              8642 send b: pull after 1
              9000 send b: news a/1.1
              11000 send b: ping a/1.1
              11603 send b: pull after 1
              14600 send b: pull after 1
              16000 send b: ping a/1.1
              17552 send b: pull after 1
              20541 send b: pull after 1
              21000 send b: ping a/1.1
              23325 send b: pull after 1
              26000 send b: ping a/1.1
              26192 send b: pull after 1
              28979 send b: pull after 1
              31000 event member-suspect: b at b:7000
              31000 send b: ping a/1.1 b/1.0-suspect
              31000 event bootstrap-stalled: no entry has arrived for 30 s; keys that are missing here are read from other members
              31668 send b: pull after 1
            b: ping ahead
              send b: pong a/1.1 b/1.0-suspect
            get k
              send b: read-ask
            put k mine
              reply #1: refused: this node is Syncing and may lack this data
            after 100s
              32300 send b: read-ask
              32600 send b: read-ask
              32900 send b: read-ask
              33200 send b: read-ask
              33500 send b: read-ask
              33800 send b: read-ask
              34100 send b: read-ask
              34295 send b: pull after 1
              34400 send b: read-ask
              34700 send b: read-ask
              35000 send b: read-ask
              35300 send b: read-ask
              35600 send b: read-ask
              35900 send b: read-ask
              36000 event member-down: b at b:7000
              36200 send b: read-ask
              36500 send b: read-ask
              36800 send b: read-ask
              37000 reply #0: refused: this node is Syncing and may lack this data
              41000 send b: ping a/1.2 b/1.0-down
              51000 send b: ping a/1.2 b/1.0-down
              61000 send b: ping a/1.2 b/1.0-down
              71000 send b: ping a/1.2 b/1.0-down
              81000 send b: ping a/1.2 b/1.0-down
              91000 send b: ping a/1.2 b/1.0-down
              101000 send b: ping a/1.2 b/1.0-down
              111000 send b: ping a/1.2 b/1.0-down
              121000 send b: ping a/1.2 b/1.0-down
              131000 send b: ping a/1.2 b/1.0-down
            get k
              reply #2: refused: this node is Syncing and may lack this data
            put k mine
              reply #3: ok @132000.1.a1 on 1
        "#]],
    );
}

#[test]
fn each_step_of_a_stream_waits_until_the_previous_one_is_durable() {
    check(
        "
        meet b
        put k red
        put k blue
        put l green
        b: pull credit 1
        b: pull credit 1
        b: again
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            put k blue
              reply #1: ok @1000.2.a2 on 1
              send b: push k=blue @1000.2.a2
            put l green
              reply #2: ok @1000.3.a3 on 1
              send b: push l=green @1000.3.a3
            b: pull credit 1
              send b: step 185636104 part 0 k=blue @1000.2.a2
              send b: step-end 185636104 parts 1
            b: pull credit 1
              send b: step 1123555653 part 0 l=green @1000.3.a3
              send b: step-end 1123555653 parts 1 seen a1..3
            b: again
              send b: step 3142123305 part 0 l=green @1000.3.a3
              send b: step-end 3142123305 parts 1 seen a1..3
        "#]],
    );
}
