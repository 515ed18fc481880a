use expect_test::expect;

use super::*;

#[test]
fn renamed_samples_are_repeated_with_their_values() {
    let mut text = "\
# TYPE reknit_http_connections_reaped counter
reknit_http_connections_reaped_total 7
# TYPE reknit_orphaned_keys gauge
reknit_orphaned_keys 3
# TYPE reknit_node_events counter
reknit_node_events_total{event=\"resyncs\"} 2
reknit_node_events_total{event=\"resyncs_continued\"} 5
"
    .to_owned();

    add_metrics(&mut text);

    expect![[r#"
        # TYPE reknit_http_connections_reaped counter
        reknit_http_connections_reaped_total 7
        # TYPE reknit_orphaned_keys gauge
        reknit_orphaned_keys 3
        # TYPE reknit_node_events counter
        reknit_node_events_total{event="resyncs"} 2
        reknit_node_events_total{event="rebases"} 2
        reknit_node_events_total{event="resyncs_continued"} 5
        # HELP reknit_http_connections_let_go Deprecated: the old name of reknit_http_connections_reaped_total.
        # TYPE reknit_http_connections_let_go counter
        reknit_http_connections_let_go_total 7
        # HELP reknit_set_aside Deprecated: the old name of reknit_orphaned_keys.
        # TYPE reknit_set_aside gauge
        reknit_set_aside 3
    "#]]
    .assert_eq(&text);
}

#[test]
fn an_event_has_its_old_name_only_for_a_client_that_asks_for_it() {
    assert_eq!(event_name("resync", Some("rebase")), "rebase");
    assert_eq!(event_name("resync", Some("resync")), "resync");
    assert_eq!(event_name("resync", None), "resync");
    assert_eq!(event_name("resynced", Some("rebase")), "resynced");
}
