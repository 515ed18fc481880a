//! Clients that compete for the byte budget, and long reads.
#![allow(clippy::disallowed_methods, reason = "clients have tasks and clocks")]

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join_all, select_all};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep};

use super::connection_tests::array;
use super::tests::{Client, ask_session, service};
use super::{RedisReply, RedisService};
use crate::api::testbed::{Bed, BedSetup, problem};

const ITEM_BYTES: usize = 300_000;

/// A node on which only the client with the pass can hold an item. The list `log` has eight, and the key `value` one.
async fn tight_node() -> (Bed, RedisService) {
    let mut setup = BedSetup::new();
    (setup.placement, setup.value_bytes_max) = (Default::default(), 1 << 20);
    let bed = setup.start();
    let (service, item) = (service(&bed), "x".repeat(ITEM_BYTES));
    let fill = format!("SET value {item} | RPUSH log {}", [&*item; 8].join(" "));
    assert_eq!(ask_session(&mut service.connect(), &fill).await, "+OK :8");
    bed.state.store.byte_budget().set_bytes_max(256 << 10);
    (bed, service)
}

/// A client that has sent these lines, and has read nothing.
async fn sent(service: &RedisService, lines: &str) -> Client {
    let mut client = Client::at(service);
    client.0.write_all(format!("{}\r\n", lines.replace(" | ", "\r\n")).as_bytes()).await.unwrap();
    sleep(Duration::from_millis(100)).await;
    client
}

/// The number of items in the bytes that a client gets until its connection ends.
async fn items(client: &mut Client) -> usize {
    let mut bytes = Vec::new();
    client.0.read_to_end(&mut bytes).await.unwrap();
    (bytes.len() + ITEM_BYTES / 2) / ITEM_BYTES
}

#[tokio::test(start_paused = true)]
async fn a_client_that_waits_in_a_pop_holds_no_bytes_of_earlier_requests() {
    let (bed, service) = tight_node().await;
    let (item, mut workers) = ("x".repeat(ITEM_BYTES), Vec::new());
    for _ in 0..5 {
        let mut worker = Client::at(&service);
        let pipeline = [array(&["SET", "result", &item]), array(&["BRPOP", "jobs", "0"])].concat();
        worker.0.write_all(&pipeline).await.unwrap();
        assert_eq!(worker.0.read_u8().await.unwrap(), b'+');
        workers.push(worker);
    }
    sleep(Duration::from_millis(100)).await;
    assert!(bed.state.store.byte_budget().is_unused());
}

#[tokio::test(start_paused = true)]
async fn large_replies_exist_one_at_a_time_and_all_arrive_whole() {
    let (bed, service) = tight_node().await;
    let cases = [
        ("GET value", 1),
        ("LRANGE log 0 -1", 8),
        ("MULTI | LRANGE log 0 -1 | EXEC", 8),
        ("GETEX value | GETEX value", 2),
        #[cfg(feature = "lua")]
        (r#"EVAL "return redis.call('GET', 'value')" 0"#, 1),
    ];
    for (lines, count) in cases {
        let mut readers = Vec::new();
        for _ in 0..3 {
            readers.push(sent(&service, &format!("{lines} | QUIT")).await);
        }
        let has_begun = |reader: &mut Client| reader.0.read(&mut [0; 100]).now_or_never().is_some();
        assert_eq!(Vec::from_iter(readers.iter_mut().map(has_begun)), [true, false, false], "{lines}");
        assert_eq!(Client::at(&service).ask("SET small 1 | GET small").await, "+OK $1 1");
        for path in ["/kv/value", "/v1/kv/?recurse"] {
            assert_eq!(bed.ask(&format!("GET {path}")).await.problem(), problem(503, "busy"));
        }
        assert_eq!(join_all(readers.iter_mut().map(items)).await, [count; 3], "{lines}");
        assert!(bed.state.store.byte_budget().is_unused());
    }
    assert_eq!(bed.ask("GET /v1/kv/?recurse").await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_pop_waits_before_it_takes_an_item_until_a_client_that_reads_nothing_is_disconnected() {
    let (_bed, service) = tight_node().await;
    let mut deaf = sent(&service, "GET value").await;
    let mut workers = [sent(&service, "RPOP log | QUIT").await, sent(&service, "BRPOP log 0 | QUIT").await];
    drop(sent(&service, "BRPOP log 0").await);
    assert_eq!(Client::at(&service).ask("LLEN log").await, ":8");
    let began = Instant::now();
    while deaf.0.write_all(b"PING\r\n").await.is_ok() {
        assert!(began.elapsed() < Duration::from_secs(35));
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(join_all(workers.iter_mut().map(items)).await, [1, 1]);
    assert_eq!(Client::at(&service).ask("LLEN log").await, ":6");
}

#[tokio::test(start_paused = true)]
async fn a_command_that_finds_no_room_in_time_is_refused_and_changes_nothing() {
    let (bed, service) = tight_node().await;
    let other = bed.state.store.byte_budget().hold();
    other.set(1 << 20);
    let replies = Client::at(&service).ask("RPOP log | LRANGE log 0 -1 | LLEN log").await;
    assert!(replies.matches("-TRYAGAIN").count() == 2 && replies.ends_with(":8"), "{replies}");
}

#[tokio::test(start_paused = true)]
async fn an_open_transaction_cannot_keep_the_pass_from_others() {
    let (_bed, service) = tight_node().await;
    let mut idle = Client::at(&service);
    let queued = [array(&["MULTI"]), array(&["SET", "k", &"x".repeat(ITEM_BYTES)])].concat();
    idle.0.write_all(&queued).await.unwrap();
    let mut reader = sent(&service, "GET value | QUIT").await;
    let (first, at, _) = select_all([items(&mut idle).boxed(), items(&mut reader).boxed()]).await;
    assert_eq!((first, at), (0, 0));
    assert_eq!(items(&mut reader).await, 1);
}

#[tokio::test(start_paused = true)]
async fn clients_that_send_whole_pipelines_before_they_read_do_not_deadlock() {
    let (bed, service) = tight_node().await;
    let pipeline = [array(&["ECHO", &"x".repeat(ITEM_BYTES)]).repeat(4), array(&["QUIT"])].concat();
    let client = async |_| {
        let mut client = Client::at(&service);
        client.0.write_all(&pipeline).await.unwrap();
        items(&mut client).await
    };
    let began = Instant::now();
    assert_eq!(join_all((0..6).map(client)).await, [4; 6]);
    assert!(began.elapsed() < Duration::from_secs(1) && bed.state.store.byte_budget().is_unused());
}

#[test]
fn only_long_reads_leave_the_thread_of_their_connection() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(1).build();
    runtime.unwrap().block_on(async {
        let (bed, service) = tight_node().await;
        bed.state.store.byte_budget().set_bytes_max(128 << 20);
        let members = Vec::from_iter((0..2500).map(|number| number.to_string())).join(" ");
        ask_session(&mut service.connect(), &format!("SADD large {members} | SADD small a")).await;
        let cases = [
            ("GET value", false),
            ("SMEMBERS small", false),
            ("SISMEMBER large 7", false),
            ("SMEMBERS large", true),
            ("SUNION large small", true),
            ("LRANGE log 0 -1", true),
            ("SRANDMEMBER small -50000", true),
        ];
        for (line, is_long) in cases {
            let (release, gate) = std::sync::mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || gate.recv());
            let mut session = service.connect();
            let in_turn = ask_session(&mut session, &format!("MULTI | {line} | EXEC")).await;
            let reply = ask_session(&mut session, line).boxed_local().shared();
            assert_eq!(reply.clone().now_or_never().is_none(), is_long, "{line}");
            drop(release);
            assert!(in_turn == format!("+OK +QUEUED *1 {}", reply.await), "{line}");
        }
    });
}

#[tokio::test]
async fn a_short_command_whose_changes_exceed_the_memory_is_refused() {
    let (_bed, service) = tight_node().await;
    let push = format!("RPUSH jobs {} | EXISTS jobs", ["1"; 60_000].join(" "));
    let replies = ask_session(&mut service.connect(), &push).await;
    assert!(replies.starts_with("-ERR with its setting `memory`") && replies.ends_with(" :0"), "{replies}");
}

#[tokio::test(start_paused = true)]
async fn the_slowest_subscriber_is_disconnected_once_all_messages_fill_their_memory() {
    let (_bed, service) = tight_node().await;
    let mut subscribers = Vec::new();
    for channel in ["loud", "calm", "calm", "calm"] {
        subscribers.push(service.connect());
        ask_session(subscribers.last_mut().unwrap(), &format!("SUBSCRIBE {channel}")).await;
    }

    for channel in ["loud", "loud", "loud", "calm", "calm", "loud"] {
        ask_session(&mut service.connect(), &format!("PUBLISH {channel} {}", "x".repeat(50_000))).await;
    }

    let got = join_all(subscribers.iter_mut().map(|subscriber| subscriber.messages())).await;
    assert!(matches!(&got[0][..], [RedisReply::Error(text)] if text.contains("too slowly")));
    assert!(
        got[1..].iter().all(|messages| matches!(messages[..], [RedisReply::Push(_), RedisReply::Push(_)]))
    );
}

#[tokio::test(start_paused = true)]
async fn a_subscriber_that_lags_holds_few_bytes_of_its_own_and_misses_nothing() {
    let (bed, service) = tight_node().await;
    bed.state.store.byte_budget().set_bytes_max(32 << 20);
    let mut subscriber = sent(&service, "SUBSCRIBE news").await;
    let lines = vec![format!("PUBLISH news {}", "x".repeat(3000)); 300].join(" | ");

    ask_session(&mut service.connect(), &lines).await;
    sleep(Duration::from_millis(100)).await;

    assert!(bed.state.store.byte_budget().is_unused());
    subscriber.0.read_exact(&mut vec![0; 300 * 3030]).await.unwrap();
}

#[tokio::test]
async fn a_sort_that_exceeds_the_memory_is_refused_by_the_number_of_its_elements() {
    let (bed, _service) = tight_node().await;
    let sorts = async |count| bed.state.store.view(|it| it.expect_sorted(count).is_ok()).await.unwrap();

    assert_eq!([sorts(262_144).await, sorts(262_145).await], [true, false]);
}
