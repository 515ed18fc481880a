use std::convert::Infallible;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::routing::get;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

use super::connection::{CLOSING_TIMEOUT, HEAD_BYTES_MAX};
use super::request_slots::{RequestSlots, Shed};
use super::testbed::{CLOSE, SOON, TestServer, read_to_end};
use super::*;

/// The limit of hyper.
const HEADERS_MAX: usize = 100;

fn short_limits() -> ConnectionLimits {
    let millis = Duration::from_millis;
    ConnectionLimits {
        connections_max: 8,
        head_timeout: millis(200),
        write_timeout: millis(200),
        retry_interval: millis(100),
        retry_delay_max: millis(150),
        drain_timeout: millis(300),
    }
}

fn routes() -> Router {
    let after = |millis| async move {
        sleep(Duration::from_millis(millis)).await;
        "done"
    };
    Router::new()
        .route("/now", get(move || after(0)))
        .route("/shed", get(|| async { (axum::Extension(Shed(Arc::new(RequestSlots::new(0)))), "shed") }))
        .route("/slow", get(move || after(100)))
        .route("/stuck", get(move || after(60_000)))
        .route("/huge", get(|| async { vec![7_u8; 64 << 20] }))
}

#[tokio::test]
async fn a_connection_without_a_complete_head_is_closed() {
    let server = TestServer::start(routes(), short_limits()).await;

    let silent = server.exchange("").await;
    let incomplete = server.exchange("GET /now HTTP/1.1\r\nhost:").await;

    assert!(!silent.contains("done") && !incomplete.contains("done"), "{silent} {incomplete}");
}

#[tokio::test]
async fn the_size_of_a_head_is_bounded() {
    let server = TestServer::start(routes(), short_limits()).await;
    let head = |bytes| {
        format!("GET /now HTTP/1.1\r\nhost: x\r\nconnection: close\r\nx: {}\r\n\r\n", "y".repeat(bytes))
    };

    let large = server.exchange(&head(HEAD_BYTES_MAX - 100)).await;
    let too_large = server.exchange(&head(HEAD_BYTES_MAX + 100)).await;

    assert!(large.ends_with("done"), "{large}");
    assert!(too_large.is_empty() || too_large.starts_with("HTTP/1.1 431"), "{too_large}");
    let many = format!("GET /now HTTP/1.1\r\n{}\r\n", "x: y\r\n".repeat(HEADERS_MAX + 1));
    assert!(server.exchange(&many).await.starts_with("HTTP/1.1 431"));
}

#[tokio::test]
async fn a_client_that_reads_nothing_loses_its_connection() {
    let server = TestServer::start(routes(), ConnectionLimits { connections_max: 1, ..short_limits() }).await;
    let mut stuck = server.connect().await;
    stuck.write_all(format!("GET /huge {CLOSE}").as_bytes()).await.unwrap();

    let next = server.exchange(&format!("GET /now {CLOSE}")).await;

    assert!(next.ends_with("done"), "{next}");
}

#[tokio::test]
async fn a_connection_above_the_limit_waits_for_a_slot() {
    let server = TestServer::start(routes(), ConnectionLimits { connections_max: 1, ..short_limits() }).await;
    let mut first = server.connect().await;
    first.write_all(format!("GET /slow {CLOSE}").as_bytes()).await.unwrap();

    let second = server.exchange(&format!("GET /now {CLOSE}")).await;

    assert!(read_to_end(&mut first).await.ends_with("done"));
    assert!(second.ends_with("done"), "{second}");
}

#[tokio::test]
async fn the_oldest_idle_connection_is_closed_for_a_new_client() {
    let limits =
        ConnectionLimits { connections_max: 2, head_timeout: Duration::from_secs(60), ..short_limits() };
    let server = TestServer::start(routes(), limits).await;
    let mut oldest = server.connect().await;
    let mut younger = server.connect().await;
    younger.write_all(b"GET /now HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();

    for _ in 0..5 {
        assert!(server.exchange(&format!("GET /now {CLOSE}")).await.ends_with("done"));
    }

    assert!(read_to_end(&mut oldest).await.is_empty());
    younger.write_all(format!("GET /now {CLOSE}").as_bytes()).await.unwrap();
    assert_eq!(read_to_end(&mut younger).await.matches("done").count(), 2);
}

#[tokio::test]
async fn a_shutdown_finishes_requests_in_progress_and_closes_idle_connections() {
    let limits = ConnectionLimits { head_timeout: SOON, drain_timeout: SOON, ..short_limits() };
    let server = TestServer::start(routes(), limits).await;
    let mut idle = server.connect().await;
    idle.write_all(b"GET /now HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    let mut busy = server.connect().await;
    busy.write_all(b"GET /slow HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    sleep(Duration::from_millis(30)).await;

    server.shutdown.cancel();

    assert!(read_to_end(&mut busy).await.ends_with("done"));
    assert!(read_to_end(&mut idle).await.ends_with("done"));
    let address = server.address;
    server.stopped().await;
    assert!(TcpStream::connect(address).await.is_err());
}

#[tokio::test]
async fn a_shutdown_does_not_wait_longer_than_the_drain_timeout() {
    let server = TestServer::start(routes(), short_limits()).await;
    let mut stuck = server.connect().await;
    stuck.write_all(b"GET /stuck HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    sleep(Duration::from_millis(30)).await;

    server.shutdown.cancel();

    server.stopped().await;
    assert_eq!(read_to_end(&mut stuck).await, "");
}

#[tokio::test]
async fn handlers_know_the_address_of_the_client() {
    let address = get(|ConnectInfo(remote): ConnectInfo<SocketAddr>| async move { remote.to_string() });
    let server = TestServer::start(Router::new().route("/address", address), short_limits()).await;
    let mut stream = server.connect().await;
    let own = stream.local_addr().unwrap().to_string();
    stream.write_all(format!("GET /address {CLOSE}").as_bytes()).await.unwrap();

    assert!(read_to_end(&mut stream).await.ends_with(&own));
}

#[tokio::test]
async fn an_immediate_retry_after_a_shed_request_is_delayed() {
    let server = TestServer::start(routes(), short_limits()).await;
    let began = Instant::now();
    let shed = server.exchange(&format!("GET /shed {CLOSE}")).await;
    let first = began.elapsed();

    let began = Instant::now();
    let both = server.exchange(&format!("GET /shed HTTP/1.1\r\nhost: x\r\n\r\nGET /now {CLOSE}")).await;
    let with_retry = began.elapsed();

    assert!(shed.ends_with("shed") && both.contains("shed") && both.ends_with("done"), "{shed} {both}");
    assert!(with_retry >= Duration::from_millis(100), "{with_retry:?}");
    assert!(first < with_retry, "{first:?}");
}

#[tokio::test]
async fn retries_are_spaced_out_up_to_a_maximum_delay() {
    let limits = short_limits();
    let pacing = RetryPacing::new(limits.retry_interval, limits.retry_delay_max);
    let now = Instant::now() + Duration::from_secs(1);
    let delays: Vec<_> = (0..3).map(|_| (pacing.next_turn(now) - now).as_millis()).collect();

    assert_eq!(delays, [100, 150, 150]);
    let later = now + Duration::from_secs(1);
    assert_eq!((pacing.next_turn(later) - now).as_millis(), 1_100, "old turns do not add up");
}

#[tokio::test]
async fn the_kernel_queues_connections_that_are_not_accepted_yet() {
    let listener = listen("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = listener.local_addr().unwrap();

    let mut queued = Vec::new();
    for number in 0..200 {
        let stream = timeout(SOON / 20, TcpStream::connect(address)).await;
        queued.push(stream.unwrap_or_else(|_| panic!("connection {number} is not queued")).unwrap());
    }
}

#[tokio::test]
async fn connections_with_incomplete_heads_are_closed_for_new_clients() {
    let limits =
        ConnectionLimits { connections_max: 2, head_timeout: Duration::from_secs(60), ..short_limits() };
    let server = TestServer::start(routes(), limits).await;
    let mut slow = Vec::new();
    for _ in 0..4 {
        let mut stream = server.connect().await;
        stream.write_all(b"GET /now HTTP/1.1\r\nhost:").await.unwrap();
        slow.push(stream);
    }

    assert!(server.exchange(&format!("GET /now {CLOSE}")).await.ends_with("done"));
    let metrics = &server.metrics;
    assert!(metrics.reaped.get() >= 2 && metrics.aborted.get() >= 2, "{metrics:?}");
}

#[tokio::test]
async fn a_slowloris_attack_delays_a_new_client_by_seconds_only() {
    let limits =
        ConnectionLimits { connections_max: 150, head_timeout: Duration::from_secs(60), ..short_limits() };
    let server = TestServer::start(routes(), limits).await;
    let mut slow = Vec::new();
    for _ in 0..300 {
        let mut stream = server.connect().await;
        stream.write_all(b"GET /now HTTP/1.1\r\nhost:").await.unwrap();
        slow.push(stream);
    }

    let began = Instant::now();
    // The server accepts all 300 slow connections before this one. Each of them gets one second to complete its
    // request head.
    assert!(server.exchange(&format!("GET /now {CLOSE}")).await.ends_with("done"));
    assert!(server.metrics.aborted.get() > 150, "{:?}", server.metrics);
    assert!(began.elapsed() < SOON / 2, "{:?}", began.elapsed());
}

#[tokio::test]
async fn a_response_in_progress_is_not_cut_off_for_new_clients() {
    let long = get(|| async {
        sleep(CLOSING_TIMEOUT * 2).await;
        let parts = futures_util::stream::unfold(0, |part| async move {
            sleep(CLOSING_TIMEOUT / 2).await;
            (part < 4).then_some((Ok::<_, Infallible>("part "), part + 1))
        });
        Body::from_stream(parts)
    });
    let limits = ConnectionLimits { connections_max: 1, head_timeout: SOON, ..short_limits() };
    let server = TestServer::start(routes().route("/long", long), limits).await;
    let mut first = server.connect().await;
    first.write_all(format!("GET /long {CLOSE}").as_bytes()).await.unwrap();

    let second = server.exchange(&format!("GET /now {CLOSE}")).await;

    assert_eq!(read_to_end(&mut first).await.matches("part").count(), 4);
    assert!(second.ends_with("done"), "{second}");
}
