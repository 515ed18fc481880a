//! Transcripts of membership: joins, failures, restarts and departures.

use expect_test::{Expect, expect};

use crate::testing::transcript;

#[track_caller]
fn check(script: &str, expected: Expect) {
    expected.assert_eq(&transcript::at_both_levels(script));
}

#[test]
fn data_from_a_stranger_is_dropped_until_it_joins() {
    check(
        "
        b: push k=red @1000.1.b1
        get k
        b: ping ahead
        b: meet
        b: push k=red @1000.1.b1
        get k
        ",
        expect![[r#"
            b: push k=red @1000.1.b1
            get k
              reply #0: absent
            b: ping ahead
              event member-joined: b at b:7000
              send b: table answer a/1.0 b/1.0
              send b: pong a/1.0
              event bootstrap-started: receiving the cluster's data
              send b: news a/1.1
              send b: meet
            b: meet
              send b: meet
              send b: pull
            b: push k=red @1000.1.b1
              send b: durable b1
            get k
              reply #1: red @1000.1.b1
        "#]],
    );
}

#[test]
fn a_member_known_by_gossip_is_pulled_from_after_its_first_message() {
    check(
        "
        b: table c/1.0
        b: meet
        b: step-end 0 parts 0 seen
        c: pong
        c: meet
        ",
        expect![[r#"
            b: table c/1.0
              event member-joined: b at b:7000
              event member-joined: c at c:7000
              send b: news a/1.0 c/1.0
              send c: news a/1.0 b/1.0
              send b: meet
            b: meet
              send b: meet
              send c: meet
              send b: pull
            b: step-end 0 parts 0 seen
            c: pong
              send c: meet
            c: meet
              send c: pull
        "#]],
    );
}

#[test]
fn a_node_refutes_that_it_is_suspect_or_down() {
    check(
        "
        meet b
        b: ping a/1.0-suspect
        b: ping a/1.0-suspect
        b: ping a/1.1-down
        ",
        expect![[r#"
            meet b
            b: ping a/1.0-suspect
              send b: pong a/1.1
              send b: news a/1.1
            b: ping a/1.0-suspect
              send b: pong a/1.1
            b: ping a/1.1-down
              send b: pong a/1.2
        "#]],
    );
}

#[test]
fn a_silent_peer_becomes_suspect_then_down_and_may_return() {
    check(
        "
        set probe 1s
        meet b
        after 7s
        b: ping b/1.1
        ",
        expect![[r#"
            set probe 1s
            meet b
            after 7s
              2000 send b: ping a/1.0
              2500 send b: ping a/1.0
              3000 send b: ping a/1.0
              3000 event quorum-founded: this node is the first one whose copies count for majorities
              3000 send b: news a/1.1
              3200 send b: news a/1.1
              3400 send b: news a/1.1
              3500 send b: ping a/1.1
              3600 send b: news a/1.1
              3800 send b: news a/1.1
              4000 event member-suspect: b at b:7000
              4000 send b: ping a/1.1 b/1.0-suspect
              4500 send b: ping a/1.1 b/1.0-suspect
              5000 send b: ping a/1.1 b/1.0-suspect
              5500 send b: ping a/1.1 b/1.0-suspect
              6000 send b: ping a/1.1 b/1.0-suspect
              6500 event member-down: b at b:7000
              7000 send b: ping a/1.1 b/1.0-down
              8000 send b: ping a/1.1 b/1.0-down
            b: ping b/1.1
              event member-back: b at b:7000
              send b: pong a/1.1
              send b: meet
              send b: pull after 1
        "#]],
    );
}

#[test]
fn a_wiped_node_learns_its_boot_count_from_a_peer() {
    check(
        "
        meet b
        put k red
        wipe
        b: table a/5.1
        b: meet
        status
        put k blue
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            wipe
            b: table a/5.1
              event member-joined: b at b:7000
              send b: news a/6.0
              send b: meet
            b: meet
              send b: meet
              send b: pull
            status
              reply #1: a/6.0 clock 0.0, 0 dots
            put k blue
              reply #2: ok @1000.1.a'1 on 1
              send b: push k=blue @1000.1.a'1
        "#]],
    );
}

#[test]
fn a_restart_raises_the_boot_count_and_pulls_missed_writes_at_once() {
    check(
        "
        meet b
        put k red
        put l blue
        restart
        b: table a/2.0
        b: meet
        put k green
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            put l blue
              reply #1: ok @1000.2.a2 on 1
              send b: push l=blue @1000.2.a2
            restart
              1000 send b: table answer a/2.0 b/1.0
            b: table a/2.0
              send b: meet seen a1..2
            b: meet
              send b: meet seen a1..2
              send b: pull after 1 a1..2
            put k green
              reply #2: ok @1000.3.a'1 on 1
              send b: news a/2.1
              send b: push k=green @1000.3.a'1
        "#]],
    );
}

#[test]
fn a_leaving_node_stays_if_no_other_member_has_its_data() {
    check(
        "
        set probe 4s
        meet b
        put k red
        after 12s
        leave
        after 10s
        put k blue
        ",
        expect![[r#"
            set probe 4s
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            after 12s
              1800 send b: news a/1.1
              2600 send b: news a/1.1
              3400 send b: news a/1.1
              4200 send b: news a/1.1
              5000 send b: ping a/1.1
              7000 send b: ping a/1.1
              9000 send b: ping a/1.1
              9000 event quorum-founded: this node is the first one whose copies count for majorities
              9000 send b: news a/1.2
              9800 send b: news a/1.2
              10600 send b: news a/1.2
              11000 send b: ping a/1.2
              11400 send b: news a/1.2
              12200 send b: news a/1.2
              13000 event member-suspect: b at b:7000
              13000 send b: ping a/1.2 b/1.0-suspect
            leave
              send b: news unreached b a/1.3 b/1.0-suspect
              send b: meet seen a1
            after 10s
              13800 send b: news unreached b a/1.3 b/1.0-suspect
              14600 send b: news unreached b a/1.3 b/1.0-suspect
              15000 send b: ping a/1.3 b/1.0-suspect
              15400 send b: news unreached b a/1.3 b/1.0-suspect
              15500 event member-down: b at b:7000
              17000 send b: ping a/1.3 b/1.0-down
              21000 send b: ping a/1.3 b/1.0-down
              23000 event leave-unconfirmed: no other member has confirmed all of this node's data, so it stays; start or remove the members that are down, or use force
              23000 reply #1: refused: no other member has confirmed all of this node's data, so it stays; start or remove the members that are down, or use force
            put k blue
              reply #2: ok @23000.1.a2 on 1
        "#]],
    );
}

#[test]
fn a_forced_leave_without_another_copy_of_the_data_is_reported() {
    check(
        "
        set probe 4s
        meet b
        put k red
        after 12s
        leave force
        after 10s
        ",
        expect![[r#"
            set probe 4s
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            after 12s
              1800 send b: news a/1.1
              2600 send b: news a/1.1
              3400 send b: news a/1.1
              4200 send b: news a/1.1
              5000 send b: ping a/1.1
              7000 send b: ping a/1.1
              9000 send b: ping a/1.1
              9000 event quorum-founded: this node is the first one whose copies count for majorities
              9000 send b: news a/1.2
              9800 send b: news a/1.2
              10600 send b: news a/1.2
              11000 send b: ping a/1.2
              11400 send b: news a/1.2
              12200 send b: news a/1.2
              13000 event member-suspect: b at b:7000
              13000 send b: ping a/1.2 b/1.0-suspect
            leave force
              send b: news unreached b a/1.3 b/1.0-suspect
              send b: meet seen a1
            after 10s
              13800 send b: news unreached b a/1.3 b/1.0-suspect
              14600 send b: news unreached b a/1.3 b/1.0-suspect
              15000 send b: ping a/1.3 b/1.0-suspect
              15400 send b: news unreached b a/1.3 b/1.0-suspect
              15500 event member-down: b at b:7000
              17000 send b: ping a/1.3 b/1.0-down
              21000 send b: ping a/1.3 b/1.0-down
              23000 event left-unconfirmed: no other member has confirmed all of this node's data
              23000 reply #1: done
              23000 stop
        "#]],
    );
}
