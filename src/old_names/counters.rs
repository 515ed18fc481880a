//! Old names of metrics, and of the events that a node counts and reports.

/// Metrics as `(current, old, type)`, without the prefix `reknit_`. None of them has labels.
const METRICS: [(&str, &str, &str); 4] = [
    ("http_connections_aborted", "http_connections_cut", "counter"),
    ("http_connections_reaped", "http_connections_let_go", "counter"),
    ("orphaned_keys", "set_aside", "gauge"),
    ("peers_out_of_sync", "peers_out_of_step", "gauge"),
];

/// The counters of `/status` and `reknit_node_events_total`, as `(current, old)`.
pub(super) const COUNTERS: &[(&str, &str)] = &[
    ("gc_requests_late", "asks_late"),
    ("handshakes_late", "meets_late"),
    ("messages_of_old_handshakes", "messages_of_old_meetings"),
    ("messages_without_handshake", "messages_without_meeting"),
    ("records_corrupt", "records_rotten"),
    ("resyncs", "rebases"),
    ("resyncs_aborted", "rebases_given_up"),
    ("scrub_chunks_mostly_corrupt", "scrub_chunks_mostly_rotten"),
    ("sync_messages_late", "sync_flights_late"),
    ("tombstones_garbage_collected", "tombstones_collected"),
    ("versions_removed_by_resync", "versions_rebased_away"),
    ("vote_results_outdated", "rulings_overtaken"),
];

/// The events of `/events`, as `(current, old)`.
const EVENTS: [(&str, &str); 11] = [
    ("bootstrap-finished", "bootstrap-ends"),
    ("bootstrap-serving", "bootstrap-serves"),
    ("bootstrap-started", "bootstrap-begins"),
    ("disk-has-space", "disk-has-room"),
    ("garbage-collected", "collected"),
    ("record-corrupt", "record-rotten"),
    ("resync", "rebase"),
    ("resync-left", "rebase-left"),
    ("resynced", "rebased"),
    ("timers-changed", "retimed"),
    ("vote-result", "ruling"),
];

/// The name of an event for a client that asked for the events `wanted`: the old name if it used that.
pub(crate) fn event_name(current: &'static str, wanted: Option<&str>) -> &'static str {
    let renamed = EVENTS.iter().find(|(name, old)| *name == current && Some(*old) == wanted);
    renamed.map_or(current, |(_, old)| old)
}

/// Repeats each renamed sample of an OpenMetrics text under its old name. The text must not have its `# EOF` yet.
pub(crate) fn add_metrics(text: &mut String) {
    let (mut lines, mut families) = (String::with_capacity(text.len()), String::new());
    for line in text.lines() {
        lines.extend([line, "\n"]);
        lines.extend(old_counter(line));
        families.extend(old_family(line));
    }
    *text = lines + &families;
}

/// A sample of `reknit_node_events_total` with its old label. It belongs right after the sample, in the same family.
fn old_counter(sample: &str) -> Option<String> {
    let (event, value) = sample.strip_prefix("reknit_node_events_total{event=\"")?.split_once("\"} ")?;
    let (_, old) = COUNTERS.iter().find(|(current, _)| *current == event)?;
    Some(format!("reknit_node_events_total{{event=\"{old}\"}} {value}\n"))
}

/// The whole family that repeats a sample of a renamed metric.
fn old_family(sample: &str) -> Option<String> {
    let (name, value) = sample.strip_prefix("reknit_")?.split_once(' ')?;
    let (family, suffix) = name.strip_suffix("_total").map_or((name, ""), |family| (family, "_total"));
    let (_, old, kind) = METRICS.iter().find(|(current, ..)| *current == family)?;
    Some(format!(
        "# HELP reknit_{old} Deprecated: the old name of reknit_{name}.\n\
         # TYPE reknit_{old} {kind}\n\
         reknit_{old}{suffix} {value}\n"
    ))
}

#[cfg(test)]
#[path = "counters_tests.rs"]
mod tests;
