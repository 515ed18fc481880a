//! Runs the tests of the API and of the Redis protocol again, on the nodes of a cluster with placement rules.

use std::process::Command;

use super::testbed::placed::{DATA_IS, holds_data};

/// Tests that do not run with placement rules.
const DIFFERENT: &[&str] = &[
    // They need a second replica that does not answer.
    "an_open_poll_shows",
    "a_write_fails_without_enough_confirmations",
    // It needs a member that is down, and two new nodes would wait for that one before they found their cluster.
    "an_operator_on_this_host_changes_the_members",
    // Reads of partitions do not use the reader that this test takes away.
    "reads_fail_while_the_disk_is_being_reopened",
    // `docs/redis.md` names this difference.
    "a_transaction_lists_and_flushes",
    // It takes long, and a command checks its arguments in the same way on every node.
    "a_refused_command_changes",
    // They make their own node, so placement rules would not reach them.
    "redis::cost_tests",
];
/// Tests of the data on one node's disk.
const OWN_DISK: &[&str] = &[
    // It counts the looks of one run at the clock, and a script that goes to its keeper has two runs.
    "a_script_that_changes_further_keys",
    "orphaned_versions",
    "the_digest_",
    "a_backup_is_complete",
    "a_forwarded_job_keeps",
    "a_keeper_asks_once",
    "a_refused_request_changes",
];

#[test]
fn a_node_that_holds_partitions_passes_the_same_tests() {
    repeat("here", DIFFERENT);
}

#[test]
fn a_node_without_data_passes_the_same_tests() {
    repeat("elsewhere", &[DIFFERENT, OWN_DISK].concat());
}

fn repeat(place: &str, skipped: &[&str]) {
    if holds_data().is_some() {
        // This is the repetition.
        return;
    }
    let mut tests = Command::new(std::env::current_exe().unwrap());
    let few = ["api::kv::", "api::list::", "api::batch::", "api::changes::", "redis::tests::"];
    tests.env(DATA_IS, place).args(crate::testing::cases::few_or_all(&few[..], &["api::", "redis::"]));
    tests.args(skipped.iter().flat_map(|name| ["--skip", *name]));
    let output = tests.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}\nrepeat one: {DATA_IS}={place} cargo test -p reknit --lib NAME");
    assert!(text.contains("test api::kv::"), "{text}");
}
