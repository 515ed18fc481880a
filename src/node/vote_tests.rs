//! Transcripts of votes on timestamp collisions.

use expect_test::{Expect, expect};

use crate::testing::transcript;

#[track_caller]
fn check(script: &str, expected: Expect) {
    expected.assert_eq(&transcript::at_both_levels(script));
}

#[test]
fn the_loser_s_author_asks_and_confirms_the_majority() {
    check(
        "
        meet b c
        put k red
        b: push k=blue @1000.1.b1
        b: answer b1
        c: answer a1
        get k
        ",
        expect![[r#"
            meet b c
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1
              event collision: k: 0000000142f81945:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: ask k b1 a1
              send c: ask k b1 a1
              send b: push k=blue @1000.1.a2 votes 1 for b1
              send c: push k=blue @1000.1.a2 votes 1 for b1
              send b: durable b1
            b: answer b1
            c: answer a1
              event collision-vote: k: 0000000142f81945:1 wins 2 to 1 among 3 members, by most votes
              event vote-result: k: 0000000142f81945:3 confirms 0000000142f81945:1 with 2 votes
              send b: count k a3 over b1
              send c: count k a3 over b1
              send b: push k=red @1000.1.a3 votes 2 for a1
              send c: push k=red @1000.1.a3 votes 2 for a1
            get k
              reply #1: red @1000.1.a3
        "#]],
    );
}

#[test]
fn a_tie_goes_to_the_older_author() {
    check(
        "
        meet b
        put k red
        b: push k=blue @1000.1.b1
        b: answer b1
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1
              event collision: k: 000000019baae9f8:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: ask k b1 a1
              send b: push k=blue @1000.1.a2 votes 1 for b1
              send b: durable b1
            b: answer b1
              event collision-vote: k: 0000000000000062:1 wins 1 to 1 among 2 members, by the older author
              event vote-result: k: 000000019baae9f8:2 confirms 0000000000000062:1 with 1 votes
              send b: count k a2 over a1
        "#]],
    );
}

#[test]
fn a_poll_that_misses_a_deciding_vote_stays_open() {
    check(
        "
        meet b c
        put k red
        b: push k=blue @1000.1.b1
        b: answer b1
        c: answer
        after 3s
        get k
        c: answer a1
        get k
        ",
        expect![[r#"
            meet b c
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1
              event collision: k: 0000000142f81945:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: ask k b1 a1
              send c: ask k b1 a1
              send b: push k=blue @1000.1.a2 votes 1 for b1
              send c: push k=blue @1000.1.a2 votes 1 for b1
              send b: durable b1
            b: answer b1
            c: answer
            after 3s
              3500 send c: ask k b1 a1
            get k
              reply #1: blue @1000.1.a2
            c: answer a1
              event collision-vote: k: 0000000142f81945:1 wins 2 to 1 among 3 members, by most votes
              event vote-result: k: 0000000142f81945:3 confirms 0000000142f81945:1 with 2 votes
              send b: count k a3 over b1
              send c: count k a3 over b1
              send b: push k=red @1000.1.a3 votes 2 for a1
              send c: push k=red @1000.1.a3 votes 2 for a1
            get k
              reply #2: red @1000.1.a3
        "#]],
    );
}

#[test]
fn another_voter_asks_only_if_no_result_arrives() {
    check(
        "
        meet b c
        c: push k=green @1000.1.c1 joined 3000
        b: ask 7 k b1 c1
        b: push k=blue @1000.1.b1
        b: ask 8 k b1 d1
        b: ask 9 l b1 c1
        after 5s
        c: push k=green @1000.1.c2 joined 3000 votes 2 for c1
        after 20s
        ",
        expect![[r#"
            meet b c
            c: push k=green @1000.1.c1 joined 3000
              send c: durable c1
            b: ask 7 k b1 c1
              send b: answer c1
            b: push k=blue @1000.1.b1
              event collision: k: 0000000000000063:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: push k=blue @1000.1.a1 votes 1 for b1
              send c: push k=blue @1000.1.a1 votes 1 for b1
              send b: durable b1
            b: ask 8 k b1 d1
              send b: answer c1
            b: ask 9 l b1 c1
              send b: answer
            after 5s
              5328 send b: ask k b1 c1
              5328 send c: ask k b1 c1
            c: push k=green @1000.1.c2 joined 3000 votes 2 for c1
              send c: durable c2
            after 20s
              7000 send b: meet seen a1 b1 c1..2
              7000 send c: meet seen a1 b1 c1..2
        "#]],
    );
}

#[test]
fn a_vote_is_dropped_after_a_later_write_or_delete() {
    check(
        "
        meet b
        put k red
        b: push k=blue @1000.1.b1
        delete k
        b: answer b1
        after 20s
        get k
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1
              event collision: k: 000000019baae9f8:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: ask k b1 a1
              send b: push k=blue @1000.1.a2 votes 1 for b1
              send b: durable b1
            delete k
              reply #1: ok @1000.2.a3 on 1
              send b: push k deleted @1000.2.a3
            b: answer b1
            after 20s
            get k
              reply #2: absent
        "#]],
    );
}

#[test]
fn there_is_no_vote_on_deletes_and_vote_results() {
    check(
        "
        meet b
        put k red
        b: push k deleted @1000.1.b1
        put l red
        b: push l=blue @1000.2.b2 joined 2000 votes 1 for b9
        after 20s
        ",
        expect![[r#"
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            b: push k deleted @1000.1.b1
              send b: durable b1
            put l red
              reply #1: ok @1000.2.a2 on 1
              send b: push l=red @1000.2.a2
            b: push l=blue @1000.2.b2 joined 2000 votes 1 for b9
              event collision: l: 000000019baae9f8:2 and 0000000000000062:2 have the stamp 1000000.2
              send b: ask l a2 a2
              send b: push l=red @1000.2.a3 votes 1 for a2
              send b: durable b2
            after 20s
              3500 send b: ask l a2 a2
              6000 send b: ask l a2 a2
              8500 send b: ask l a2 a2
              11000 send b: ask l a2 a2
              13500 send b: ask l a2 a2
              16000 send b: ask l a2 a2
              18500 send b: ask l a2 a2
              21000 send b: ask l a2 a2
        "#]],
    );
}

#[test]
fn a_vote_result_keeps_the_deadline_of_the_confirmed_write() {
    check(
        "
        meet b c
        put k red
        b: push k=blue @1000.1.b1 until 9000
        b: answer b1
        c: answer b1
        ",
        expect![[r#"
            meet b c
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: push k=red @1000.1.a1
              send c: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1 until 9000
              event collision: k: 0000000142f81945:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: ask k b1 a1
              send c: ask k b1 a1
              send b: push k=blue @1000.1.a2 until 9000 votes 1 for b1
              send c: push k=blue @1000.1.a2 until 9000 votes 1 for b1
              send b: durable b1
            b: answer b1
            c: answer b1
              event collision-vote: k: 0000000000000062:1 wins 2 to 1 among 3 members, by most votes
              event vote-result: k: 0000000142f81945:3 confirms 0000000000000062:1 with 2 votes
              send b: count k a3 over a1
              send c: count k a3 over a1
              send b: push k=blue @1000.1.a3 until 9000 votes 2 for b1
              send c: push k=blue @1000.1.a3 until 9000 votes 2 for b1
        "#]],
    );
}

#[test]
fn the_older_author_wins_if_votes_are_disabled() {
    check(
        "
        set oldest
        meet b
        put k red
        b: push k=blue @1000.1.b1
        after 20s
        get k
        ",
        expect![[r#"
            set oldest
            meet b
            put k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
              send b: push k=red @1000.1.a1
            b: push k=blue @1000.1.b1
              event collision: k: 000000019baae9f8:1 and 0000000000000062:1 have the stamp 1000000.1
              send b: durable b1
            after 20s
            get k
              reply #1: blue @1000.1.b1
        "#]],
    );
}

#[test]
fn every_member_explains_the_votes_and_the_rule() {
    use crate::model::{Key, Reply, Request};
    use std::time::Duration;
    for (names, sides, expected) in
        [("a b c", "a | b c", ("votes", 2, 1)), ("a b", "a | b", ("older author", 1, 1))]
    {
        let mut cluster = crate::testing::Cluster::new(names, 1);
        cluster.run(Duration::from_secs(10));
        cluster.partition(sides);
        cluster.run(Duration::from_secs(10));
        let key = Key::from_path("k").unwrap();
        let put = |value: &'static str| {
            crate::store::put(key.clone(), value.into(), String::new(), None, Default::default())
        };
        cluster.ask_both([('a', put("one")), ('b', put("other"))]);
        cluster.run(Duration::from_secs(1));
        cluster.heal();
        cluster.run(Duration::from_secs(30));
        for name in names.chars().step_by(2) {
            let Reply::Explained(decisions) = cluster.ask(name, Request::Explain { key: key.clone() }) else {
                panic!("no decisions")
            };
            assert_eq!(
                (&*decisions[0].rule, decisions[0].winner.votes, decisions[0].loser.votes),
                expected,
                "{name}"
            );
        }
    }
}
