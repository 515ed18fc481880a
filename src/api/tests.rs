use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;

use super::testbed::{Bed, BedSetup, placed, problem};
use super::*;
use crate::model;
use futures_util::FutureExt;
use serde_json::json;

#[tokio::test]
async fn unknown_paths_and_methods_are_problem_documents() {
    let bed = Bed::new();
    for path in ["/nothing", "/kvx", "/members/x", "/health/"] {
        assert_eq!(bed.ask(&format!("GET {path}")).await.problem(), problem(404, "no-route"), "{path}");
    }
    for (line, allowed) in
        [("POST /kv/a", "GET,HEAD,PUT,DELETE"), ("DELETE /health", "GET,HEAD"), ("GET /members/join", "POST")]
    {
        let answer = bed.ask(line).await;
        assert_eq!(answer.problem(), problem(405, "method-not-allowed"), "{line}");
        assert_eq!(answer.header("allow"), allowed);
    }
}

#[tokio::test]
async fn a_request_id_is_accepted_or_generated_and_returned() {
    let bed = Bed::new();
    let given = bed.send("GET /version", &[("x-request-id", "ab-1:2")], "").await;
    assert_eq!(given.header("x-request-id"), "ab-1:2");

    let made = bed.ask("GET /nothing").await;
    let next = bed.ask("GET /nothing").await;
    assert!(made.header("x-request-id").starts_with("node1-"));
    assert_ne!(made.header("x-request-id"), next.header("x-request-id"));

    for odd in ["", "a b", "<script>", &"x".repeat(129)] {
        let answer = bed.send("GET /version", &[("x-request-id", odd)], "").await;
        assert!(answer.header("x-request-id").starts_with("node1-"), "{odd}");
    }
}

#[tokio::test]
async fn a_panic_in_a_handler_is_a_500_and_the_node_keeps_running() {
    async fn panics() -> Problem {
        panic!("on purpose")
    }
    let (mailbox, _envelopes) = crate::driver::mailbox();
    let mut bed = Bed::without_node(mailbox);
    let routes = Router::new()
        .route("/panic", get(panics))
        .route("/version", get(|state| health::version(state, Vec::new())));
    bed.router = with_middleware(routes, Arc::clone(&bed.state));

    assert_eq!(bed.ask("GET /panic").await.problem(), problem(500, "internal"));
    assert_eq!(bed.ask("GET /version").await.status, 200);
}

#[tokio::test]
async fn the_root_redirects_to_the_page() {
    let answer = Bed::new().ask("GET /").await;
    assert_eq!(answer.status, 307);
    assert_eq!(answer.headers["location"], "/ui");
}

#[tokio::test]
async fn health_and_version_describe_the_node() {
    let bed = BedSetup::new().with_peer().start();
    let health = bed.ask("GET /health").await.json();
    // Only with placement rules does the peer answer.
    let state = if placed::holds_data().is_some() { "in sync" } else { "exchanging data" };
    // In its first moments, the node does not know what its peer has.
    let status = if health["status"] == "syncing" { "syncing" } else { "ok" };
    assert_eq!(Bed::new().ask("GET /health").await.json()["status"], "ok");
    let expected = json!({
        "status": status, "mode": "normal", "member_count": 2, "node_id": "node1",
        "level": "healthy", "verdict": format!("healthy: 2 of 2 members, {state}"), "unreachable_seeds": 0
    });
    assert_eq!(health, expected);
    let version = bed.ask("GET /version").await.json();
    assert_eq!(version["name"], "reknit");
    assert_eq!(version["version"], "1.2.3");
    assert_eq!(version["protocol_version"], 1);
    let routes: Vec<&str> = version["routes"].as_array().unwrap().iter().flat_map(|r| r.as_str()).collect();
    assert!(routes.contains(&"/kv/{*key}"), "clients learn what this node can do: {routes:?}");
    assert_eq!(bed.ask("GET /livez").await.json(), json!({"status": "ok"}));
    if placed::holds_data().is_none() {
        assert_eq!(
            bed.ask("GET /readyz").await.problem(),
            problem(503, "syncing"),
            "its peer has sent nothing"
        );
    }
    assert_eq!(Bed::new().ask("GET /readyz").await.json(), json!({"status": "ok"}));
}

#[tokio::test(start_paused = true)]
async fn a_node_is_syncing_until_it_stops_waiting_for_a_silent_peer() {
    let mut setup = BedSetup::new();
    setup.placement = model::Placement::default();
    let bed = setup.with_peer().start();

    assert_eq!(bed.ask("GET /health").await.json()["status"], "syncing");
    assert_eq!(bed.ask("GET /kv/absent").await.problem(), problem(404, "not-found"));
    assert_eq!(bed.ask("GET /health").await.json()["status"], "ok");
}

#[tokio::test]
async fn a_draining_node_serves_reads_and_is_not_ready() {
    let bed = Bed::new();
    bed.put("a", "1").await;
    bed.mailbox.ask(model::Request::Drain).await.unwrap();

    let ready = bed.ask("GET /readyz").await;

    assert_eq!(ready.problem(), problem(503, "draining"));
    assert_eq!(ready.header("retry-after"), "5");
    assert_eq!(bed.ask("GET /livez").await.status, 200);
    assert_eq!(bed.ask("GET /health").await.json()["status"], "draining");
    assert_eq!(bed.ask("GET /kv/a").await.body, "1");
    assert_eq!(bed.send("PUT /kv/a", &[], "2").await.problem(), problem(503, "draining"));
}

#[tokio::test]
async fn probes_fail_after_the_node_has_stopped() {
    let (mailbox, envelopes) = crate::driver::mailbox();
    let bed = Bed::without_node(mailbox);
    drop(envelopes);

    for path in ["/livez", "/readyz", "/health", "/status", "/members"] {
        let answer = bed.ask(&format!("GET {path}")).await;
        assert_eq!(answer.problem(), problem(503, "stopped"), "{path}");
        assert_eq!(answer.header("retry-after"), "1");
    }
    let put = bed.send("PUT /kv/a", &[], "1").await;
    assert_eq!(put.problem(), problem(503, "stopped"));
    let metrics = bed.ask("GET /metrics").await;
    assert!(metrics.text().contains("reknit_node_answers 0\n"), "{}", metrics.text());
}

#[tokio::test]
async fn a_node_with_a_full_mailbox_is_busy_but_alive() {
    let (mailbox, _envelopes) = crate::driver::mailbox();
    let bed = Bed::without_node(mailbox.clone());
    for _ in 0..crate::driver::MAILBOX_MAX {
        // The request stays in the mailbox after its caller has given up.
        assert!(mailbox.ask(model::Request::Status).now_or_never().is_none());
    }

    let put = bed.send("PUT /kv/a", &[], "1").await;

    assert_eq!(put.problem(), problem(503, "busy"));
    assert_eq!(put.header("retry-after"), "1");
    assert_eq!(put.json()["limit"], crate::driver::MAILBOX_MAX);
    assert_eq!(bed.ask("GET /livez").await.status, 200);
    assert_eq!(bed.ask("GET /readyz").await.problem(), problem(503, "busy"));
}

#[tokio::test]
async fn an_overloaded_node_sheds_requests_except_probes_and_metrics() {
    let mut setup = BedSetup::new();
    setup.limits.requests_max = 0;
    let bed = setup.start();

    let at_the_door = bed.send("PUT /kv/a", &[("x-request-id", "mine")], "1").await;
    let inside = bed.send("POST /batch", &[("x-request-id", "mine")], "[]").await;

    assert_eq!(at_the_door.problem(), problem(503, "busy"));
    assert_eq!(at_the_door.json(), inside.json());
    for name in ["retry-after", "content-type", "content-length", "x-request-id"] {
        assert_eq!(at_the_door.header(name), inside.header(name), "{name}");
    }
    let head = bed.ask("HEAD /kv/a").await;
    assert_eq!((head.status.as_u16(), head.text()), (503, ""));
    assert_eq!(bed.ask("GET /livez").await.status, 200);
    let metrics = bed.ask("GET /metrics").await;
    let line = r#"reknit_http_requests_total{route="/kv/{*key}",method="PUT",code="503"} 1"#;
    assert!(metrics.text().contains(line), "{}", metrics.text());
}

/// A body that never sends anything.
fn silent() -> Body {
    Body::from_stream(futures_util::stream::pending::<Result<Bytes, std::io::Error>>())
}

#[tokio::test]
async fn clients_that_send_no_body_take_no_request_slots() {
    let mut setup = BedSetup::new();
    setup.limits.requests_max = 1;
    setup.limits.request_memory_max = 2 << 10;
    let bed = setup.start();
    let mut silent: Vec<_> = ["PUT /kv/s", "POST /batch", "POST /members/mode"]
        .into_iter()
        .map(|line| Box::pin(bed.send(line, &[("content-length", "1000000")], silent())))
        .collect();
    for asked in &mut silent {
        assert!(asked.now_or_never().is_none(), "it waits for its body");
    }

    bed.put("a", "1").await;
    assert_eq!(bed.ask("GET /kv/a").await.text(), "1");
}

#[tokio::test]
async fn memory_for_a_body_is_reserved_as_it_arrives() {
    let mut setup = BedSetup::new();
    setup.limits.request_memory_max = 200 << 10;
    let bed = setup.start();
    let (sender, receiver) = tokio::sync::mpsc::channel::<Result<Bytes, std::io::Error>>(1);
    let parts = futures_util::stream::unfold(receiver, |mut receiver| async {
        receiver.recv().await.map(|part| (part, receiver))
    });
    let mut half = Box::pin(bed.send("PUT /kv/half", &[], Body::from_stream(parts)));
    sender.send(Ok(Bytes::from(vec![b' '; 100 << 10]))).await.unwrap();
    assert!((&mut half).now_or_never().is_none());

    let other = bed.send("PUT /kv/other", &[], " ".repeat(150 << 10)).await;

    assert_eq!(other.problem(), problem(503, "busy"));
    assert_eq!(other.json()["limit"], 200 << 10);
    sender.send(Ok(Bytes::from_static(b"1"))).await.unwrap();
    drop(sender);
    assert_eq!(half.await.status, 200, "it had its room");
    assert_eq!(bed.send("PUT /kv/other", &[], format!("1{}", " ".repeat(150 << 10))).await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_request_to_a_stuck_node_times_out() {
    let (mailbox, _envelopes) = crate::driver::mailbox();
    let bed = Bed::without_node(mailbox);

    let put = bed.send("PUT /kv/a", &[], "1").await;

    assert_eq!(put.problem(), problem(504, "no-answer"));
    assert_eq!(put.json()["retryable"], true);
    assert_eq!(bed.ask("GET /readyz").await.problem(), problem(503, "busy"));
    assert_eq!(bed.ask("GET /livez").await.status, 200);
    assert!(bed.ask("GET /metrics").await.text().contains("reknit_node_answers 0\n"));
}

/// The status counts only the dots of keys without a placement rule.
fn dots_of_one_write() -> u64 {
    placed::holds_data().is_none().into()
}

#[tokio::test]
async fn status_describes_the_replication_state() {
    let bed = BedSetup::new().with_peer().start();
    bed.put("a", "1").await;

    let status = bed.ask("GET /status").await.json();

    assert_eq!(status["node"]["id"], "node1");
    assert_eq!(
        (&status["member_count"], &status["origins"], &status["dots_seen"]),
        (&json!(2), &json!(dots_of_one_write()), &json!(dots_of_one_write()))
    );
    assert_eq!(status["peers"][0]["id"], placed::peer());
    assert!(status["peers"][0]["stream"].is_string() && status["peers"][0]["in_sync"].is_boolean());
    let has_written = status["high_water"]["millis"].as_u64().unwrap() >= 1_800_000_000_000;
    // The partitions of a node share its clock.
    assert_eq!(has_written, placed::holds_data() != Some(false));
    assert_eq!(status["seen_hash"].as_str().unwrap().len(), 16);
    assert!(status["counters"].is_object());
}

#[tokio::test]
async fn metrics_count_responses_by_route_and_include_the_node() {
    let bed = BedSetup::new().with_peer().start();
    bed.put("a/b", "1").await;
    bed.ask("GET /kv/a/b").await;
    bed.ask("GET /kv/x").await;
    bed.ask("GET /whatever/a/b").await;
    bed.ask("BREW /kv/x").await;

    let metrics = bed.send("GET /metrics", &[("accept", "application/openmetrics-text")], "").await;

    assert!(metrics.header("content-type").starts_with("application/openmetrics-text"));
    let text = metrics.text();
    for line in [
        "reknit_http_requests_total{route=\"/kv/{*key}\",method=\"PUT\",code=\"200\"} 1",
        "reknit_http_requests_total{route=\"/kv/{*key}\",method=\"GET\",code=\"404\"} 1",
        "reknit_http_requests_total{route=\"/kv/{*key}\",method=\"other\",code=\"405\"} 1",
        "reknit_http_requests_total{route=\"none\",method=\"GET\",code=\"404\"} 1",
        "reknit_http_request_duration_seconds_count{route=\"/kv/{*key}\"} 4",
        "reknit_build_info{version=\"1.2.3\",node=\"node1\"} 1",
        "reknit_node_answers 1",
        &format!("reknit_dots_seen {}", dots_of_one_write()),
        "reknit_members{state=\"alive\"} 2",
        "reknit_members{state=\"down\"} 0",
        &format!("reknit_member_down{{member=\"{}\"}} 0", placed::peer()),
    ] {
        assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
    }
    assert!(text.ends_with("# EOF\n"));
    assert_eq!(text.matches("# EOF").count(), 1);

    let plain = bed.ask("GET /metrics").await;
    assert!(plain.header("content-type").starts_with("text/plain; version=0.0.4"));
    assert!(plain.text().contains("# TYPE reknit_http_requests_total counter"), "{}", plain.text());
    assert!(!plain.text().contains("# EOF") && !plain.text().contains("# UNIT"));
}

#[tokio::test]
async fn the_digest_covers_live_versions_only() {
    let bed = Bed::new();
    let root = || bed.ask("GET /merkle_tree/root");
    let empty = root().await.json();
    assert_eq!(empty, json!({"hash": "0".repeat(32), "count": 0}));

    bed.put("a", "1").await;
    let one = root().await.json();
    assert_eq!(one["count"], 1);
    assert_ne!(one["hash"], empty["hash"]);
    bed.send("PUT /kv/b?ttl=10s", &[], "1").await;
    let two = root().await.json();
    bed.clock.advance(Duration::from_secs(11));
    let expired = root().await.json();
    assert_eq!((&two["count"], &expired["count"]), (&json!(2), &json!(1)));
    assert_eq!(two["hash"], expired["hash"], "expiry changes reads only");

    bed.ask("DELETE /kv/b").await;
    assert_eq!(root().await.json(), one);
    bed.ask("DELETE /kv/a").await;
    assert_eq!(root().await.json(), empty);
}

#[tokio::test]
async fn the_digest_depends_on_the_cluster_secret() {
    let mut roots = Vec::new();
    for secret in ["", "sesame"] {
        let mut setup = BedSetup::new();
        setup.settings.cluster_secret = secret.into();
        let bed = setup.start();
        for number in 0..50 {
            bed.put(&format!("k/{number}"), "1").await;
        }
        let root = bed.ask("GET /merkle_tree/root").await.json();
        assert_eq!(root["count"], 50);
        roots.push(root["hash"].clone());
    }
    assert_ne!(roots[0], roots[1]);
}
