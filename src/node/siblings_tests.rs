//! Transcripts under policy `siblings`: each version is sent separately and names the dots that it replaces.

use expect_test::{Expect, expect};

use crate::testing::transcript;

fn check(script: &str, expected: Expect) {
    expected.assert_eq(&transcript::at_both_levels(script));
}

#[test]
fn a_write_with_a_token_replaces_exactly_the_versions_in_the_token() {
    check(
        "
        set siblings s/
        meet b
        put s/k red
        put s/k blue
        put s/k purple saw=a1
        get s/k
        put s/k white saw=a1..3
        get s/k
        put other red
        ",
        expect![[r#"
            set siblings s/
            meet b
            put s/k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
            put s/k blue
              reply #1: ok @1000.2.a2 on 1
              event siblings-concurrent: s/k: 2 concurrent values
            put s/k purple saw=a1
              reply #2: ok @1000.3.a3 on 1
            get s/k
              reply #3: blue @1000.2.a2, purple @1000.3.a3, knowing a1..3
            put s/k white saw=a1..3
              reply #4: ok @1000.4.a4 on 1
            get s/k
              reply #5: white @1000.4.a4, knowing a1..4
            put other red
              reply #6: ok @1000.5.a5 on 1
        "#]],
    );
}

#[test]
fn concurrent_versions_of_peers_are_kept_as_siblings() {
    check(
        "
        set siblings s/
        meet b
        put s/k red
        b: push s/k=blue @1000.0.b1
        get s/k
        b: push s/k=green @1000.0.b2 replacing a1+b1
        get s/k
        b: push s/k=blue @1000.0.b1
        get s/k
        ",
        expect![[r#"
            set siblings s/
            meet b
            put s/k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
            b: push s/k=blue @1000.0.b1
            get s/k
              reply #1: red @1000.1.a1, knowing a1
            b: push s/k=green @1000.0.b2 replacing a1+b1
            get s/k
              reply #2: red @1000.1.a1, knowing a1
            b: push s/k=blue @1000.0.b1
            get s/k
              reply #3: red @1000.1.a1, knowing a1
        "#]],
    );
}

#[test]
fn a_token_also_replaces_versions_that_arrive_later() {
    check(
        "
        set siblings s/
        meet b
        delete s/k saw=b1..2
        status
        b: push s/k=old @900.0.b1
        get s/k
        ",
        expect![[r#"
            set siblings s/
            meet b
            delete s/k saw=b1..2
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
            status
              reply #1: a/1.1 clock 1000.1, 1 dots
            b: push s/k=old @900.0.b1
            get s/k
              reply #2: absent, knowing a1 b1..2
        "#]],
    );
}

#[test]
fn a_stream_delivers_each_sibling_separately() {
    check(
        "
        set siblings s/
        meet c
        put s/k red
        put s/k blue
        put plain 1
        b: table
        b: meet
        b: pull
        b: pull
        ",
        expect![[r#"
            set siblings s/
            meet c
            put s/k red
              reply #0: ok @1000.1.a1 on 1
              send c: news a/1.1
            put s/k blue
              reply #1: ok @1000.2.a2 on 1
              event siblings-concurrent: s/k: 2 concurrent values
            put plain 1
              reply #2: ok @1000.3.a3 on 1
            b: table
              event member-joined: b at b:7000
              event policies-differ: b has other policies or placement rules, so no data is replicated with it
              send b: meet seen a1..3
            b: meet
            b: pull
            b: pull
        "#]],
    );
}

#[test]
fn a_delete_replaces_all_siblings_on_its_node() {
    check(
        "
        set siblings s/
        meet b
        put s/k red
        put s/k blue
        delete s/k
        get s/k
        put s/k green if=exists
        put s/k green if=absent
        get s/k
        ",
        expect![[r#"
            set siblings s/
            meet b
            put s/k red
              reply #0: ok @1000.1.a1 on 1
              send b: news a/1.1
            put s/k blue
              reply #1: ok @1000.2.a2 on 1
              event siblings-concurrent: s/k: 2 concurrent values
            delete s/k
              reply #2: ok @1000.3.a3 on 1
            get s/k
              reply #3: absent, knowing a1..3
            put s/k green if=exists
              reply #4: refused: the condition does not hold
            put s/k green if=absent
              reply #5: ok @1000.4.a4 on 1
            get s/k
              reply #6: green @1000.4.a4, knowing a1..4
        "#]],
    );
}
