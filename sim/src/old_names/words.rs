//! Old words of scenarios, arguments and reports.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};

/// Words of one kind, as `(old, current)`.
pub(crate) struct RenamedWords(pub &'static [(&'static str, &'static str)]);

impl RenamedWords {
    /// The current word for an old one. Any other word is returned as it is.
    pub fn current<'a>(&self, word: &'a str) -> &'a str {
        self.0.iter().find(|(old, _)| *old == word).map_or(word, |(_, current)| current)
    }

    /// The old words that stand for a current one.
    pub fn old(&self, word: &str) -> impl Iterator<Item = &'static str> {
        self.0.iter().filter(move |(_, current)| *current == word).map(|(old, _)| *old)
    }
}

/// The verbs of a timeline.
pub(crate) const VERBS: RenamedWords = RenamedWords(&[("rot", "corrupt")]);

/// The fields of `cluster.config`.
pub(crate) const CONFIG: RenamedWords = RenamedWords(&[("quirks", "buggify")]);

/// The fields of `network`.
pub(crate) const NETWORK: RenamedWords = RenamedWords(&[("tail", "late")]);

/// The values of `buggify`. A node acknowledges a step by pulling the next one.
pub(crate) const RARE_BEHAVIOR: RenamedWords = RenamedWords(&[("drop-step-done", "drop-pull")]);

/// The points of `crash N on POINT` and `isolate N on POINT`.
pub(crate) const POINTS: RenamedWords = RenamedWords(&[
    ("answer", "vote-reply"),
    ("ask", "vote-request"),
    ("meet", "handshake"),
    ("news", "gossip"),
    ("reach", "probe-request"),
    ("step-done", "pull"),
    ("sync-flight", "sync-message"),
    ("table", "member-table"),
]);

/// The ids of `mutant=ID`.
pub(crate) const MUTANTS: RenamedWords = RenamedWords(&[
    ("flush-skips-last-sync", "commit-in-one-phase"),
    ("write-overtakes-sync", "commit-in-one-phase"),
    ("header-overtakes-sync", "commit-in-one-phase"),
    ("partial-copy-founds", "copy-founds-unheard"),
    ("believes-a-partial-copy", "asks-an-empty-peer"),
    ("late-ping-ends-copy", "copy-of-a-partial-copy"),
    ("late-handshake-ends-copy", "copy-of-a-partial-copy"),
    ("split-copy-ends-by-old-state", "copy-of-a-partial-copy"),
    ("copy-ends-by-old-state", "copy-of-a-partial-copy"),
    ("no-aside", "no-orphans"),
    ("no-fence", "no-handshake-id"),
    ("no-horizon", "no-gc-watermark"),
    ("no-rebase", "no-resync"),
    ("rot-is-absence", "corrupt-is-absent"),
    ("stamp-below-horizon", "stamp-below-watermark"),
    ("vote-on-rulings", "vote-on-results"),
]);

/// The `counts` in the JSON of a run or a sweep.
pub(crate) const COUNTS: RenamedWords = RenamedWords(&[
    ("asked_about_collisions", "vote_requests"),
    ("covers", "pulls_completed"),
    ("deletes_meet_puts", "deletes_race_puts"),
    ("entries_streamed", "entries_pulled"),
    ("equal_stamps", "equal_timestamps"),
    ("flaps", "changed_vote_results"),
    ("rebases", "resyncs"),
    ("rots", "corruptions"),
    ("rulings", "vote_results"),
    ("set_aside", "orphaned"),
    ("ties_by_ruling", "ties_by_votes"),
]);

/// The names of `scenario=NAME`.
pub(crate) const SCENARIOS: RenamedWords = RenamedWords(&[
    ("all_clocks_wrong_and_restored", "old_backup_after_clock_error"),
    ("asked_while_it_is_filled", "read_during_initial_sync"),
    ("backup_without_the_delete", "old_backup_after_gc"),
    ("clients_try_again", "client_retries"),
    ("clock_ahead_and_mended", "clock_ahead_then_corrected"),
    ("clock_back_over_a_restart", "clock_set_back_during_restart"),
    ("clone_of_an_old_disk", "clone_of_stale_disk"),
    ("collected_here_not_there", "gc_at_different_times"),
    ("conv_quiet_33", "expired_sibling_on_one_node"),
    ("crash_at_every_word", "crash_after_each_message"),
    ("crash_log_2774", "due_timer_after_gc"),
    ("delayed_past_the_grace", "frames_delayed_past_grace"),
    ("delete_meets_put", "concurrent_delete_and_put"),
    ("deleted_before_many_runs", "delete_before_many_restarts"),
    ("deletes_under_every_phase", "deletes_in_every_sync_phase"),
    ("dur_dump_948", "corrupt_record_during_gc"),
    ("dur_quiet_3357", "late_delete_after_gc"),
    ("dur_quiet_373", "corrupt_tombstone_during_gc"),
    ("dur_reply_245", "quorum_ack_with_equal_timestamps"),
    ("expired_and_collected", "expired_value_after_gc"),
    ("far_future", "clock_in_far_future"),
    ("forgotten_and_back", "forgotten_member_returns"),
    ("forgotten_halves", "halves_forget_each_other"),
    ("forgotten_returns", "forgotten_member_with_old_writes"),
    ("fresh_node_joins", "empty_node_joins"),
    ("halves_that_never_met", "separate_clusters_merge"),
    ("hist_quiet_2642", "power_loss_after_faults_end"),
    ("hist_quiet_5809", "history_write_on_departed_node"),
    ("history_beside_13401", "patches_on_truncated_history"),
    ("history_truncated", "history_truncation"),
    ("hlc_reply_1920", "clock_back_before_ack"),
    ("joining_the_busy", "join_busy_cluster"),
    ("keys_and_values_that_look_like_ours", "keys_like_internal_names"),
    ("l_rejoin_cold_159", "suspicion_during_slow_turn"),
    ("late_join_before_delete", "join_at_member_missing_delete"),
    ("mem_acc_log_209", "slow_turn_after_faults_end"),
    ("noflap_log_159", "slow_disk_then_death"),
    ("noinv_dump_5358", "corrupt_format_byte"),
    ("numbers_that_nobody_has", "gap_in_sequence_numbers"),
    ("odd_keys", "unusual_keys"),
    ("old_data_for_an_empty_node", "bootstrap_with_old_data"),
    ("old_disk_of_a_closed_run", "old_backup_after_restarts"),
    ("other_timers", "different_timers"),
    ("pull_answered_twice", "duplicate_pull"),
    ("pushed_again_after_collection", "push_retry_after_gc"),
    ("quiet_idle_1736", "lost_handshake_before_idle"),
    ("reads_that_repair", "read_repair"),
    ("rejoin_never_clears", "rejoin_keeps_data"),
    ("removed_and_gossiped", "removed_member_stays_removed"),
    ("replaced_behind_the_cursor", "overwrite_behind_stream_cursor"),
    ("replaced_by_a_far_version", "overwrite_with_far_timestamp"),
    ("restart_windows", "restarts_around_failure_detection"),
    ("restored_beside_a_full_write", "old_backup_during_history_rewrite"),
    ("rot_in_a_stamp", "corrupt_timestamp"),
    ("rot_on_one_disk", "corrupt_records"),
    ("several_clocks_wrong", "several_clocks_ahead"),
    ("sib_dump_3662", "sibling_delete_collected_unseen"),
    ("sib_dump_7301", "delete_of_corrupt_sibling"),
    ("sib_message_533", "token_without_collected_versions"),
    ("standing_still", "long_pauses"),
    ("token_from_a_wrong_clock", "token_with_far_timestamp"),
    ("ttl_reply_14124", "expiry_with_slow_clock"),
    ("whole_store_over_a_slow_link", "initial_sync_over_slow_link"),
    ("wiped_after_covering", "disk_wiped_after_delete"),
    ("wiped_disk_is_filled_again", "disk_wiped_and_refilled"),
]);

/// Serializes counts under their current and their old names.
pub(crate) fn serialize_counts<S: Serializer>(
    counts: &BTreeMap<String, u64>,
    to: S,
) -> Result<S::Ok, S::Error> {
    let mut all: BTreeMap<&str, u64> = BTreeMap::new();
    for (name, &count) in counts {
        all.insert(name, count);
        for old in COUNTS.old(name) {
            all.insert(old, count);
        }
    }
    all.serialize(to)
}

#[cfg(test)]
#[path = "words_tests.rs"]
mod tests;
