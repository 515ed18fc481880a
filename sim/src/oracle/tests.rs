//! Tests each promise with observations that violate it and with similar ones that keep it.

use super::observations::{codes, judge};
use crate::check::dump::AccountedFor;
use expect_test::{Expect, expect};
use reknit::internals::model::{Dot, DotSet, Origin, Retired};

#[track_caller]
fn passes(observations: &str) {
    assert_eq!(judge(observations).violations(), []);
}

#[track_caller]
fn violates(observations: &str, expected: &[&str]) {
    let oracle = judge(observations);
    assert_eq!(codes(&oracle), expected, "{:#?}", oracle.violations());
}

#[track_caller]
fn reports(observations: &str, expected: Expect) {
    let lines: Vec<String> = judge(observations).violations().iter().map(ToString::to_string).collect();
    expected.assert_eq(&lines.join("\n"));
}

#[test]
fn a_run_without_events_passes() {
    passes("");
    passes("end a: ; b:");
}

#[test]
fn a_run_without_faults_passes() {
    passes(
        "put a k=red @10 a1
         push a a1
         durable b a1
         get b k = a1
         put b k=blue @11 b1
         push b b1
         delete a k @12 a2
         push a a2
         get a k = nothing
         holds b: b1
         end a: a2 ; b: a2 ; c: a2",
    );
}

// ORD

#[test]
fn a_node_must_not_go_back_to_a_version_that_lost() {
    passes("put? a k=red @10 a1\n put? b k=blue @10 b1\n push a a1\n push b b1\n holds b: b1\n holds b: a1");
    violates(
        "put? a k=red @10 a1\n put? b k=blue @10 b1\n push a a1\n push b b1\n holds a: a1\n holds a: b1",
        &["ORD"],
    );
}

#[test]
fn the_greatest_version_that_any_node_sent_must_win_in_the_end() {
    let writes = "put a k=red @10 a1\n push a a1\n put? b k=blue @11 b1\n push b b1\n";
    passes(&format!("{writes} end a: b1 ; b: b1"));
    // Node b pushed b1, so b1 was on its disk, although no client got a reply for it.
    violates(&format!("{writes} end a: a1 ; b: a1"), &["ORD", "ORD"]);
}

#[test]
fn equal_timestamps_are_ordered_by_tombstone_then_votes_then_author_then_dot() {
    let writes =
        "put? a k=red @10 a1\n put? a k=pink @10 a2\n put? b k=blue @10 b1\n push a a1 a2\n push b b1\n";
    let voted = format!("{writes} version r k=blue @10 c1 votes=2 winner=b1 joined=98\n push c r\n");
    let deleted = format!("{voted} delete? b k @10 b2\n push b b2\n");

    passes(&format!("{writes} end a: a2 ; b: a2"));
    violates(&format!("{writes} end a: a1"), &["ORD"]);
    violates(&format!("{writes} end a: a2 ; b: b1"), &["CONV", "ORD"]);
    passes(&format!("{voted} end a: r ; b: r ; c: r"));
    violates(&format!("{voted} end a: a2 ; c: a2"), &["ORD", "ORD"]);
    passes(&format!("{deleted} end a: b2 ; b: b2 ; c: b2"));
    violates(&format!("{deleted} end b: r"), &["ORD"]);
}

// CONV

#[test]
fn a_difference_in_the_end_is_reported_with_the_records_of_all_nodes() {
    let writes = "put a k=red @10 a1\n push a a1\n put a k=blue @11 a2\n push a a2\n put a other=x @12 a3\n";
    passes(&format!("{writes} end a: a2 a3 ; b: a2 a3"));
    reports(
        &format!("{writes} end a: a2 a3 ; b: a1 a3"),
        expect![[r#"
        CONV t=0.600s key=k: a holds "blue" @11.0 0000000000000061:2; b holds "red" @10.0 0000000000000061:1
        ORD t=0.600s node=b key=k: holds "red" @10.0 0000000000000061:1, but the cluster had "blue" @11.0 0000000000000061:2"#]],
    );
}

#[test]
fn an_acknowledged_write_must_be_there_in_the_end() {
    passes("put a k=red @10 a1\n end a: a1 ; b: a1");
    violates("put a k=red @10 a1\n end a: ; b:", &["ORD", "ORD"]);
    violates("put a k=red @10 a1\n delete a k @11 a2\n end a: ; b:", &["ORD", "ORD"]);
}

#[test]
fn an_acknowledged_write_must_be_there_after_a_crash() {
    passes("put a k=red @10 a1\n holds a: a1");
    violates("put a k=red @10 a1\n holds a:", &["ORD"]);
}

#[test]
fn a_write_without_a_reply_may_or_may_not_exist() {
    passes("put? a k=red @10 a1\n end a: ; b:");
    passes("put? a k=red @10 a1\n end a: a1 ; b: a1");
}

#[test]
fn a_write_may_be_lost_with_the_only_disk_that_held_it() {
    passes("put a k=red @10 a1\n wipe a: ; b:\n end a: ; b:");
    violates("put a k=red @10 a1\n wipe a: ; b: a1\n end a: ; b:", &["ORD", "ORD"]);
    violates("put a k=red @10 a1\n push a a1\n durable b a1\n wipe a:\n end a: ; b:", &["ORD", "ORD"]);
}

#[test]
fn a_delete_may_be_lost_with_the_only_disk_that_held_it() {
    // Node b may still return the value, because the only disk with the delete was wiped.
    let writes = "put b k=red @10 b1\n push b b1\n durable a b1\n delete a k @11 a1\n";
    passes(&format!("{writes} wipe a: ; b: b1\n end a: b1 ; b: b1"));
    violates(&format!("{writes} wipe a: ; b: a1\n end a: b1 ; b: b1"), &["ORD"; 2]);
}

#[test]
fn overwritten_versions_may_be_lost_with_the_disk_that_overwrote_them() {
    // The disk of node a contained only a3, which had replaced a1 and a2. Wiping that disk may lose all three.
    let writes = "put a k=one @10 a1\n put a k=two @11 a2\n put a k=three @12 a3\n";
    passes(&format!("{writes} wipe a: ; b:\n end a: ; b:"));
    passes(&format!("{writes} wipe a: ; b: a1\n end a: a1 ; b: a1"));
    violates(&format!("{writes} wipe a: ; b: a2\n end a: a1 ; b: a1"), &["ORD", "ORD"]);
}

#[test]
fn a_lost_write_that_still_arrives_must_be_kept_from_then_on() {
    // The push was in transit when the disk was wiped.
    let writes = "put a k=red @10 a1\n push a a1\n wipe a: ; b:\n";
    passes(&format!("{writes} end a: ; b:"));
    passes(&format!("{writes} get b k = a1\n end a: a1 ; b: a1"));
    violates(&format!("{writes} get b k = a1\n end a: ; b:"), &["ORD", "ORD"]);
}

#[test]
fn a_restored_disk_must_keep_the_records_of_its_backup() {
    passes("put a k=red @10 a1\n put a k=blue @11 a2\n wipe a: a1 ; b:\n end a: a1 ; b: a1");
    violates("put a k=red @10 a1\n put a k=blue @11 a2\n wipe a: a1 ; b:\n end a: ; b:", &["ORD", "ORD"]);
}

#[test]
fn a_write_that_only_a_stopped_node_holds_is_not_expected_of_the_others() {
    passes("put a k=red @10 a1\n end b: ; c:");
    violates("put a k=red @10 a1\n durable b a1\n end b: ; c:", &["ORD", "ORD"]);
}

#[test]
fn a_node_must_hold_the_versions_that_its_pull_request_lists_as_seen() {
    let writes = "put? a k=red @10 a1\n push a a1\n put? a k=blue @11 a2\n push a a2\n pull b a1\n";
    passes(&format!("{writes} holds b: a1\n holds b: a2"));
    passes(&format!("{writes} wipe b: ; a: a2\n holds b:"));
    violates(&format!("{writes} holds b:"), &["ORD"]);
    violates(&format!("{writes} end b: a2 ; c:"), &["CONV", "ORD"]);
}

#[test]
fn only_evidence_of_a_later_delete_of_the_key_excuses_a_missing_write() {
    let writes = "delete b k @9 b1\n put a k=red @10 a1\n delete b k @11 b2\n put b k=blue @12 b3\n delete c other @11 c1\n";
    passes(&format!("{writes} evidence b b2\n holds a:"));
    for evidence in ["", "evidence b b1", "evidence b b3", "evidence b c1"] {
        violates(&format!("{writes} {evidence}\n holds a:"), &["ORD"]);
    }
}

#[test]
fn a_deleted_value_must_not_return_at_a_node_that_had_the_delete() {
    let writes = "put a k=red @10 a1\n push a a1\n durable b a1\n delete b k @11 b1\n push b b1\n";
    passes(&format!("{writes} get a k = a1"));
    violates(&format!("{writes} holds a: b1\n holds a: a1"), &["ORD"]);
    passes(&format!("{writes} holds a: b1\n put a k=new @12 a2\n get a k = a2"));
}

#[test]
fn deleted_values_must_be_gone_from_all_nodes_in_the_end() {
    let writes = "put a k=red @10 a1\n push a a1\n durable b a1\n durable c a1\n delete b k @11 b1\n";
    passes(&format!("{writes} end a: b1 ; b: b1 ; c: b1"));
    violates(&format!("{writes} end a: a1 ; b: b1 ; c: b1"), &["CONV", "ORD"]);
}

// NOINV

#[test]
fn a_value_must_have_been_written_under_its_key() {
    passes("put? a k=red @10 a1\n get b k = a1");
    violates("version a1 k=red @10 a1\n get b k = a1", &["NOINV"]);
    violates("put? a k=red @10 a1\n version x j=red @10 a1\n push b x", &["NOINV"]);
    violates("put! a k=red\n version x k=red @10 a1\n push b x", &["NOINV"]);
    violates("put? a k=red @10 a1 ttl=50\n version x k=red @10 a1 ttl=60\n push b x", &["NOINV"]);
    violates("put? a k=red @10 a1\n version x k @10 a1\n push b x", &["NOINV"]);
}

#[test]
fn a_vote_result_must_carry_the_content_of_its_winner() {
    let writes = "put a k=red @10 a1\n push a a1\n put b k=blue @10 b1\n push b b1\n";
    passes(&format!("{writes} version r k=blue @10 b2 votes=2 winner=b1 joined=98\n push b r"));
    violates(&format!("{writes} version r k=red @10 b2 votes=2 winner=b1 joined=98\n push b r"), &["NOINV"]);
    violates(&format!("{writes} version r k=blue @10 b2 votes=2\n push b r"), &["NOINV"]);
    violates(&format!("{writes} version r k=blue @10 b2 winner=b1\n push b r"), &["NOINV"]);
}

// DOT

#[test]
fn a_dot_must_name_one_write() {
    let writes = "put? a k=red @10 a1\n push a a1\n put? a k=blue @12 a2\n put? a j=red @12 a3\n";
    passes(&format!("{writes} push b a1\n push a a2\n push a a3"));
    violates(&format!("{writes} version x k=blue @12 a1\n push b x\n push c a1 x"), &["DOT"]);
    violates(&format!("{writes} version x j=red @12 a1\n push b x"), &["DOT"]);
    violates("put a k=red @10 a1\n put? b k=blue @11 b1\n version x k=blue @10 a1\n push b x", &["DOT"]);
}

#[test]
fn two_acknowledged_writes_must_not_share_a_dot_even_if_alike() {
    violates("put a k=red @10 a1\n push a a1\n wipe a: ; b: a1\n put a k=red @10 a1", &["DOT"]);
    violates("put a k=red @10 a1\n wipe a: \n put a k=blue @11 a1", &["DOT"]);
}

// SAFE-GC

#[test]
fn a_delete_must_not_be_collected_before_every_member_has_seen_it() {
    let collect = |seen: &[u64]| {
        let mut oracle = judge("put a k=red @10 a1\n push a a1\n delete a k @11 a2\n push a a2");
        let dots = |seqs: &[u64]| seqs.iter().map(|&seq| Dot { origin: Origin(b'a'.into()), seq }).collect();
        oracle.judge_collection(
            std::time::Duration::from_secs(9),
            "a",
            &dots(&[1, 2]),
            "b",
            &AccountedFor { seen: dots(seen), ..AccountedFor::default() },
        );
        codes(&oracle)
    };

    assert_eq!(collect(&[1, 2]), [""; 0]);
    // A member that has seen the delete need not have seen the value that the delete replaced.
    assert_eq!(collect(&[2]), [""; 0]);
    assert_eq!(collect(&[1]), ["SAFE-GC"]);
}

#[test]
fn retired_origins_may_differ_only_from_the_return_of_a_member_until_all_agree() {
    let retire = |observations: &str| {
        let (mut oracle, mut dots) = (judge(observations), DotSet::default());
        dots.adopt(Retired { below: 1, digest: 7 });
        oracle.judge_collection(std::time::Duration::from_secs(9), "a", &dots, "b", &AccountedFor::default());
        codes(&oracle)
    };

    assert_eq!(retire(""), ["SAFE-GC"]);
    assert_eq!(retire("returned a"), [""; 0]);
    assert_eq!(retire("returned a\n end a: ; b:"), ["SAFE-GC"]);
}

// HLC, REPLY, LOG

#[test]
fn a_write_must_get_a_later_timestamp_than_the_version_it_replaces() {
    passes("put b k=red @10 b1\n push b b1\n durable a b1\n put a k=blue @11 a1");
    violates("put b k=red @10 b1\n push b b1\n durable a b1\n put a k=blue @9 a1", &["HLC"]);
    passes("put b k=red @10 b1\n push b b1\n put a k=blue @9 a1");
}

#[test]
fn with_good_clocks_a_write_must_get_the_latest_timestamp_of_its_node() {
    let writes = "put b j=red @10 b1\n push b b1\n durable a b1\n put a k=blue @9 a1";
    violates(&format!("clocks 100 100\n {writes}"), &["HLC"]);
    passes(&format!("clocks 100 60000\n {writes}"));
    passes(writes);
}

#[test]
fn a_request_must_get_one_reply() {
    passes("put? a k=red @10 a1\n read 1 a k\n reply 1 a1\n read 2 a k\n reply 2 a1");
    violates("put? a k=red @10 a1\n read 1 a k\n reply 1 a1\n reply 1 a1", &["REPLY"]);
}

#[test]
fn an_error_in_a_log_is_a_violation() {
    violates("error a", &["LOG"]);
    reports("error a", expect!["LOG t=0.100s node=a: unexpected: an error"]);
}

#[test]
fn counts_list_events_that_never_happened() {
    let oracle =
        judge("put a k=red @10 a1\n push a a1\n put b k=blue @10 b1\n push b b1\n delete? a k @20 a2");

    let counts = oracle.counts();

    assert_eq!(counts["acked_puts"], 2);
    assert_eq!(counts["equal_timestamps"], 1);
    assert_eq!(counts["ties_by_author"], 1);
    assert_eq!(counts["unknown_outcomes"], 1);
    assert_eq!(counts["acked_deletes"], 0);
}

#[test]
fn a_failure_is_reported_once() {
    let writes = "put a k=red @10 a1\n holds a:\n get a k = nothing\n put a k=red @11 a2\n holds a:\n";

    let oracle = judge(writes);

    let signatures: Vec<String> = oracle.violations().iter().map(|violation| violation.signature()).collect();
    assert_eq!(signatures, ["ORD/dump"]);
}

#[test]
fn the_number_of_reported_violations_is_bounded() {
    let writes: String = (0..100).map(|key| format!("put a k{key}=red @10 a{}\n", key + 1)).collect();

    let oracle = judge(&format!("{writes} holds a:"));

    assert_eq!(oracle.violations().len(), super::VIOLATIONS_MAX);
}

#[test]
fn convergence_time_ends_at_the_last_disagreement() {
    let mut oracle = judge("");
    let second = std::time::Duration::from_secs;
    oracle.quiet_began(second(10));

    oracle.compared(second(11), true);
    oracle.compared(second(12), false);
    assert_eq!(oracle.converged_after(), None);
    oracle.compared(second(13), true);
    oracle.compared(second(14), true);

    assert_eq!(oracle.converged_after(), Some(second(3)));
}

#[test]
fn the_winner_of_a_vote_must_be_the_write_of_a_client() {
    let collision = "put a k=red @10 a1
         put b k=blue @10 b1
         push a a1
         push b b1
         version a2 k=blue @10 a2 winner=b1 votes=3 joined=98
         version b2 k=red @10 b2 winner=a1 votes=2 joined=97
         version b4 k=blue @10 b4 winner=a2 votes=5 joined=98
         push a a2";
    passes(&format!("{collision}\n push b b2\n end a: a2 ; b: a2"));
    violates(&format!("{collision}\n push b b4\n end a: b4 ; b: b4"), &["NOINV"]);
}
