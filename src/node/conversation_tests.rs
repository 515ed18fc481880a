//! Transcripts of one node with its clients and peers. They contain every message, so an unexpected message appears
//! as an additional line. `UPDATE_EXPECT=1 cargo test` rewrites them.

use expect_test::{Expect, expect};

use crate::testing::transcript;

#[track_caller]
fn check(script: &str, expected: Expect) {
    expected.assert_eq(&transcript::at_both_levels(script));
}

#[test]
fn a_put_with_ack_2_is_acknowledged_once_two_nodes_have_it() {
    check(
        "
        meet b c
        put k red ack=2
        b: durable a1
        b: durable a1
        c: durable a1
        ",
        expect![[r#"
            meet b c
            put k red ack=2
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: durable a1
              reply #0: ok @1000.1.a1 on 2
            b: durable a1
            c: durable a1
        "#]],
    );
}

#[test]
fn writes_in_quick_succession_share_a_push_until_a_client_awaits_copies() {
    check(
        "
        meet b
        put k one
        after 1ms
        put l two
        put m three
        after 5ms
        put n four
        wait 1
        after 1ms
        put o five
        b: durable a1..3
        b: durable a4
        wait 2
        after 60ms
        ",
        expect![[r#"
            meet b
            put k one
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=one @1000.1.a1
            after 1ms
            put l two
              reply #1: ok @1001.1.a2 on 1
            put m three
              reply #2: ok @1001.2.a3 on 1
            after 5ms
              1005 send b: push l=two @1001.1.a2, m=three @1001.2.a3
            put n four
              reply #3: ok @1006.1.a4 on 1
            wait 1
              send b: push n=four @1006.1.a4
            after 1ms
            put o five
              reply #5: ok @1007.1.a5 on 1
              send b: push o=five @1007.1.a5
            b: durable a1..3
            b: durable a4
              reply #4: 1 copies
            wait 2
            after 60ms
              1057 reply #6: 0 copies
        "#]],
    );
}

#[test]
fn repeated_confirmations_of_one_node_count_once() {
    check(
        "
        meet b c
        put k red ack=3
        b: durable a1
        b: again
        c: durable a1
        ",
        expect![[r#"
            meet b c
            put k red ack=3
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: durable a1
            b: again
            c: durable a1
              reply #0: ok @1000.1.a1 on 3
        "#]],
    );
}

#[test]
fn a_write_with_too_few_confirmations_is_kept_and_reported() {
    check(
        "
        meet b c
        put k red ack=3 timeout=500ms
        b: durable a1
        after 500ms
        get k
        c: durable a1
        ",
        expect![[r#"
            meet b c
            put k red ack=3 timeout=500ms
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: durable a1
            after 500ms
              1300 send c: push k=red @1000.1.a1
              1500 reply #0: refused: stored here, but on 2 of 3 nodes within the timeout
            get k
              reply #1: red @1000.1.a1
            c: durable a1
        "#]],
    );
}

#[test]
fn unconfirmed_writes_are_pushed_again_in_one_message() {
    check(
        "
        meet b c
        put k red ack=3
        put l blue ack=3
        c: durable a1
        after 300ms
        ",
        expect![[r#"
            meet b c
            put k red ack=3
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            put l blue ack=3
              send b: push l=blue @1000.2.a2
              send c: push l=blue @1000.2.a2
            c: durable a1
            after 300ms
              1300 send b: push k=red @1000.1.a1, l=blue @1000.2.a2
              1300 send c: push l=blue @1000.2.a2
        "#]],
    );
}

#[test]
fn a_write_that_requires_more_nodes_than_members_is_refused() {
    check(
        "
        meet b
        put k red ack=3
        get k
        ",
        expect![[r#"
            meet b
            put k red ack=3
              reply #0: refused: ack=3 is more than the 2 members of the cluster
            get k
              reply #1: absent
        "#]],
    );
}

#[test]
fn a_delete_of_an_unknown_key_writes_a_tombstone() {
    check(
        "
        meet b
        delete k
        get k
        b: push k=old @900.1.b1
        get k
        ",
        expect![[r#"
            meet b
            delete k
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k deleted @1000.1.a1
            get k
              reply #1: absent
            b: push k=old @900.1.b1
              send b: durable b1
            get k
              reply #2: absent
        "#]],
    );
}

#[test]
fn a_read_only_node_refuses_writes_and_accepts_replication() {
    check(
        "
        set read-only
        meet b
        put k red
        delete k
        b: push k=blue @1000.1.b1
        get k
        ",
        expect![[r#"
            set read-only
            meet b
            put k red
              reply #0: refused: this node is ReadOnly and takes no writes
            delete k
              reply #1: refused: this node is ReadOnly and takes no writes
            b: push k=blue @1000.1.b1
              send b: durable b1
            get k
              reply #2: blue @1000.1.b1
        "#]],
    );
}

#[test]
fn an_older_push_loses_and_is_still_confirmed() {
    check(
        "
        meet b
        put k red
        b: push k=older @900.1.b1
        get k
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            b: push k=older @900.1.b1
              send b: durable b1
            get k
              reply #1: red @1000.1.a1
        "#]],
    );
}

#[test]
fn a_duplicate_push_is_confirmed_again_and_changes_nothing() {
    check(
        "
        meet b
        b: push k=red @1000.1.b1
        b: again
        status
        ",
        expect![[r#"
            meet b
            b: push k=red @1000.1.b1
              send b: durable b1
            b: again
              send b: durable b1
            status
              reply #0: a/1.0 clock 1000.1, 1 dots
        "#]],
    );
}

#[test]
fn an_expired_value_reads_as_absent_and_remains_a_version() {
    check(
        "
        meet b
        put k red ttl=1s
        get k
        after 1s
        get k
        b: push k=older @900.1.b1
        get k
        ",
        expect![[r#"
            meet b
            put k red ttl=1s
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1 until 2000
            get k
              reply #1: red @1000.1.a1
            after 1s
            get k
              reply #2: absent
            b: push k=older @900.1.b1
              send b: durable b1
            get k
              reply #3: absent
        "#]],
    );
}

#[test]
fn a_timestamp_from_the_far_future_does_not_move_the_clock() {
    check(
        "
        meet b
        b: push k=future @9999000.7.b1
        status
        put l red
        put k blue
        put m green
        get k
        ",
        expect![[r#"
            meet b
            b: push k=future @9999000.7.b1
              send b: durable b1
            status
              reply #0: a/1.0 clock 0.0, 1 dots, 1 far ahead
            put l red
              reply #1: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push l=red @1000.1.a1
            put k blue
              reply #2: ok @9999000.8.a2 on 1
              send b: push k=blue @9999000.8.a2
            put m green
              reply #3: ok @1000.3.a3 on 1
              send b: push m=green @1000.3.a3
            get k
              reply #4: blue @9999000.8.a2
        "#]],
    );
}
