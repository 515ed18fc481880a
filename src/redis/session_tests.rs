//! Transactions, databases and subscriptions. `tests/it/redis.rs` compares the replies of single clients with Redis.

use std::time::Duration;

use bytes::Bytes;

use super::tests::{ask, ask_session as say, service};
use super::{RedisReply, RedisSession};
use crate::api::Tokens;
use crate::api::testbed::{Bed, BedSetup};
use crate::model::{Mode, Policies, Policy};

#[tokio::test]
async fn queued_commands_run_together_or_never() {
    assert_eq!(
        ask("MULTI | SET a x | INCR a | INCR n | EXPIRE n 9 | INCRBYFLOAT n 0.5 | EXEC | TTL n | GET n")
            .await,
        "+OK +QUEUED +QUEUED +QUEUED +QUEUED +QUEUED *5 +OK -ERR value is not an integer or out of range :1 :1 $3 1.5 :9 $3 1.5"
    );
    assert_eq!(ask("MULTI | SET a 1 | DISCARD | GET a").await, "+OK +QUEUED +OK $-1");
    let replies = ask("MULTI | SET a 1 | PFADD h v | EXEC | GET a").await;
    assert!(
        replies.ends_with("-EXECABORT Transaction discarded because of previous errors. $-1"),
        "{replies}"
    );
}

#[tokio::test]
async fn a_write_that_the_policy_refuses_fails_its_whole_transaction() {
    let mut setup = BedSetup::new();
    setup.settings.policies = Policies::new([(b"s/".to_vec(), Policy::Siblings)]).unwrap();
    let bed = setup.start();
    let replies =
        say(&mut service(&bed).connect(), "MULTI | SET a 1 | SET s/n 1 | INCR s/n | EXEC | EXISTS a s/n")
            .await;
    assert!(replies.starts_with("+OK +QUEUED +QUEUED +QUEUED -ERR") && replies.ends_with(" :0"), "{replies}");
}

#[tokio::test]
async fn each_change_of_a_watched_key_aborts_the_transaction() {
    let bed = Bed::new();
    let (mut client, mut other) = (service(&bed).connect(), service(&bed).connect());
    for (change, reply) in
        [("GET k", "*1 +OK"), ("SET k 1", "*-1"), ("INCR k", "*-1"), ("EXPIRE k 9", "*-1"), ("DEL k", "*-1")]
    {
        say(&mut client, "SET k 1 | WATCH k").await;
        say(&mut other, change).await;
        assert_eq!(
            say(&mut client, "MULTI | SET x 1 | EXEC").await,
            format!("+OK +QUEUED {reply}"),
            "{change}"
        );
    }
    say(&mut client, "SET k 1 EX 5 | WATCH k").await;
    bed.clock.advance(Duration::from_secs(6));
    assert_eq!(say(&mut client, "MULTI | EXEC").await, "+OK *-1");
}

#[tokio::test]
async fn clients_that_read_and_write_one_key_lose_no_update() {
    let bed = Bed::new();
    let append = || async { say(&mut service(&bed).connect(), &["APPEND k x"; 10].join(" | ")).await };
    futures_util::future::join_all((0..8).map(|_| append())).await;
    assert_eq!(say(&mut service(&bed).connect(), "STRLEN k").await, ":80");
}

#[tokio::test]
async fn a_pipeline_keeps_its_order_between_blind_writes_and_others() {
    assert_eq!(
        ask("SET a 1 | APPEND a 2 | SET a 5 | INCR a | GETSET a 7 | INCR a").await,
        "+OK :2 +OK :6 $1 6 :8"
    );
}

#[tokio::test]
async fn databases_are_separate_and_http_can_name_their_keys() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    // The node reaches its cluster level in its first turn.
    say(&mut client, "SET users old").await;
    say(
        &mut client,
        r#"MSET users a /users b "" c "\x00db1/users" d | SELECT 1 | MSET users e view//news f"#,
    )
    .await;
    assert_eq!(say(&mut client, "DBSIZE | KEYS view/* | GET users").await, ":2 *1 $10 view//news $1 e");
    assert_eq!(say(&mut client, "SELECT 0 | DBSIZE | KEYS /* | GET users").await, "+OK :4 *1 $6 /users $1 a");
    assert_eq!(bed.ask("GET /kv/%00/users").await.text(), "b");
    assert_eq!(bed.ask("GET /kv/%00db1/view/%00/news").await.text(), "f");
    assert!(say(&mut client, "INFO keyspace").await.contains("db0:keys=4,expires=0,avg_ttl=0 db1:keys=2,"));

    assert_eq!(
        say(&mut client, "FLUSHDB | KEYS * | RANDOMKEY | SET a 1 | SELECT 1 | DBSIZE").await,
        "+OK *0 $-1 +OK +OK :2"
    );
    assert_eq!(say(&mut client, "FLUSHDB | DBSIZE | SET b 1 | SELECT 0 | DBSIZE").await, "+OK :0 +OK +OK :1");
    assert_eq!(say(&mut client, "FLUSHALL | DBSIZE | SELECT 1 | DBSIZE").await, "+OK :0 +OK :0");
}

#[tokio::test]
async fn a_transaction_lists_and_flushes_with_its_own_writes() {
    let replies = ask(
        "MSET a 1 b 2 | COPY a a DB 3 | MULTI | DEL a | SET c 3 | KEYS * | FLUSHDB | SET d 4 | EXEC | KEYS * | SELECT 3 | DBSIZE",
    );
    assert!(replies.await.ends_with("*5 :1 +OK *2 $1 b $1 c +OK +OK *1 $1 d +OK :1"));
}

#[tokio::test]
async fn the_prefix_of_a_token_holds_in_each_database() {
    let (token, line) = crate::api::new_token("app", "read,write", "app/", [5; 32]).unwrap();
    let bed = Bed::guarded(Tokens::parse(&line).unwrap());
    let mut client = service(&bed).connect();
    assert_eq!(
        say(&mut client, &format!("AUTH {token} | SELECT 2 | SET app//a 1 | KEYS app/*")).await,
        "+OK +OK +OK *1 $6 app//a"
    );
    for refused in [
        "SET b 1",
        "GET /app/a",
        "MSET app/b 1 b 1",
        "RENAME app//a b",
        "FLUSHDB",
        "FLUSHALL",
        "WATCH b",
        "EVAL return 0",
    ] {
        assert!(say(&mut client, refused).await.starts_with("-NOPERM"), "{refused}");
    }
    assert!(say(&mut client, "MULTI | SET app/b 1 | SET b 1 | EXEC").await.contains("-EXECABORT"));
    assert_eq!(say(&mut client, "KEYS app/*").await, "*1 $6 app//a");
}

#[tokio::test]
async fn a_transaction_past_its_limit_changes_nothing() {
    let sets: Vec<String> = (0..9).map(|number| format!("SETRANGE k{number} 1000000 x")).collect();
    let replies = ask(&format!("MULTI | {} | EXEC | DBSIZE", sets.join(" | "))).await;
    assert!(replies.ends_with("8 MiB together; nothing was changed :0"), "{replies}");
}

async fn publish(client: &mut RedisSession, channel: &'static str, message: &Bytes, count: usize) {
    client.ask_all(vec![vec!["PUBLISH".into(), channel.into(), message.clone()]; count]).await;
}

#[tokio::test]
async fn a_subscriber_gets_every_message_or_an_error() {
    let bed = Bed::new();
    let service = service(&bed);
    let (mut quiet, mut slow, mut client) = (service.connect(), service.connect(), service.connect());
    say(&mut quiet, "SUBSCRIBE quiet").await;
    say(&mut slow, "SUBSCRIBE loud").await;

    publish(&mut client, "quiet", &"m".into(), 2000).await;
    publish(&mut client, "loud", &vec![0; 1 << 20].into(), 33).await;

    assert_eq!(quiet.messages().await.len(), 2000);
    assert!(
        matches!(slow.messages().await.last(), Some(RedisReply::Error(text)) if text.contains("too slowly"))
    );
    assert_eq!(say(&mut client, "PUBLISH loud m | PUBLISH quiet m").await, ":0 :1");
}

#[tokio::test(start_paused = true)]
async fn keys_expire_with_a_notification_unless_they_were_changed() {
    let bed = Bed::new();
    let service = service(&bed);
    let (mut subscriber, mut client) = (service.connect(), service.connect());
    say(&mut client, "SELECT 1 | SET before 1 EX 2 | SET kept 1 EX 1 | SET deleted 1 EX 1").await;
    say(&mut subscriber, "SUBSCRIBE __keyevent@1__:expired").await;
    say(&mut client, "PERSIST kept | DEL deleted | INCR after | EXPIRE after 3").await;

    for key in ["before", "after"] {
        let expected = format!(r#"["message", "__keyevent@1__:expired", "{key}"]"#);
        assert_eq!(
            subscriber.messages().await.iter().map(ToString::to_string).collect::<Vec<_>>(),
            [expected]
        );
    }
}

#[tokio::test]
async fn info_counts_commands_and_lookups() {
    let replies = ask("SET a 1 EX 100 | GET a | MGET a b c | NOTHING | INFO").await;
    for field in [
        "total_commands_processed:4 ",
        "keyspace_hits:2 ",
        "keyspace_misses:2 ",
        "total_error_replies:1 ",
        "expires=1,",
    ] {
        assert!(replies.contains(field), "{field} in {replies}");
    }
}

#[tokio::test]
async fn a_read_only_node_also_refuses_writes_that_would_change_nothing() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    say(&mut client, "SET a 1").await;
    let request = crate::model::Request::SetMode { mode: Mode::ReadOnly };
    bed.state.store.ask(request, Duration::ZERO).await.unwrap();
    for write in ["SET a 2 NX", "DEL b", "EXPIRE b 9", "INCR a"] {
        assert!(say(&mut client, write).await.starts_with("-READONLY"), "{write}");
    }
    assert_eq!(say(&mut client, "MULTI | GET a | EXEC").await, "+OK +QUEUED *1 $1 1");
}

#[tokio::test]
async fn a_collection_that_comes_and_goes_aborts_the_transaction() {
    let bed = Bed::new();
    let service = service(&bed);
    let (mut client, mut other) = (service.connect(), service.connect());
    for (change, reply) in
        [("RPUSH k a | LPOP k", "*-1"), ("RPUSH other a", "*1 +OK"), ("HSET k f v | DEL k", "*-1")]
    {
        say(&mut client, "WATCH k").await;
        say(&mut other, change).await;
        assert_eq!(
            say(&mut client, "MULTI | SET x 1 | EXEC").await,
            format!("+OK +QUEUED {reply}"),
            "{change}"
        );
    }
}

#[tokio::test]
async fn options_of_later_releases_of_redis_work() {
    assert_eq!(ask("HSET h f v | HSCAN h 0 NOVALUES").await, ":1 *2 $1 0 *1 $1 f");
    assert_eq!(ask("ZADD z 1 m | ZSCAN z 0 NOSCORES").await, ":1 *2 $1 0 *1 $1 m");
    let last = ask("XADD x 1-1 a 1 | XADD x 2-0 b 2 | XREAD STREAMS x +").await;
    assert!(last.ends_with("*1 *2 $1 x *1 *2 $3 2-0 *2 $1 b $1 2"), "{last}");
}

/// The values of these fields in the first line of `CLIENT LIST` or `CLIENT INFO`.
fn fields_of(line: &str, names: &str) -> String {
    let value = |name| line.split_whitespace().find_map(|field| field.strip_prefix(name)?.strip_prefix('='));
    Vec::from_iter(names.split(' ').map(|name| value(name).unwrap_or("absent"))).join(" ")
}

#[tokio::test]
async fn the_list_of_clients_shows_the_state_of_each_session() {
    let bed = Bed::new();
    let service = service(&bed);
    let [mut writer, mut listener, mut operator] = [(); 3].map(|()| service.connect());
    say(&mut writer, "SELECT 5 | WATCH a b c | MULTI | SET a 1 | GET a").await;
    say(&mut listener, "HELLO 3 | SUBSCRIBE news sport | PSUBSCRIBE n*").await;
    say(&mut operator, "PUBLISH news today").await;
    let names = "id flags db sub psub multi watch oll cmd resp";

    for (question, expected) in [
        ("CLIENT LIST", "1 x 5 0 0 2 3 0 get 2"),
        ("CLIENT LIST TYPE pubsub", "2 P 0 2 1 -1 0 2 psubscribe 3"),
        ("CLIENT LIST ID 9 3", "3 N 0 0 0 -1 0 0 client 2"),
        ("SELECT 1 | CLIENT INFO", "3 N 1 0 0 -1 0 0 client 2"),
    ] {
        assert_eq!(fields_of(&say(&mut operator, question).await, names), expected, "{question}");
    }
    let sizes = "idle qbuf qbuf-free argv-mem multi-mem obl omem tot-mem";
    assert_eq!(fields_of(&say(&mut operator, "CLIENT INFO").await, sizes), "0 0 0 0 0 0 0 0");
    assert_eq!(say(&mut operator, "CLIENT LIST TYPE normal").await.matches("addr= laddr=").count(), 2);
    assert_eq!(say(&mut operator, "CLIENT LIST TYPE other").await, "-ERR Unknown client type");
}

#[tokio::test]
async fn a_client_can_turn_its_replies_off() {
    assert_eq!(ask("CLIENT REPLY OFF | INCR n | GET n | CLIENT REPLY ON | GET n").await, "+OK $1 1");
    assert_eq!(ask("CLIENT REPLY SKIP | INCR n | INCR n").await, ":2");
    assert_eq!(ask("CLIENT REPLY SKIP | BLPOP jobs 0.01 | PING").await, "+PONG");
    assert_eq!(ask("CLIENT REPLY OFF | RESET | PING").await, "+RESET +PONG");
}

#[tokio::test]
async fn a_setting_that_would_have_no_effect_is_refused() {
    let store = crate::api::testbed::Bed::new().state.store.clone();
    for (line, start) in [
        ("CLIENT NO-EVICT on", "+OK"),
        ("CLIENT NO-TOUCH maybe", "-ERR"),
        ("CONFIG SET notify-keyspace-events KEA", "+OK"),
        ("CONFIG SET notify-keyspace-events Em", "-ERR"),
    ] {
        let reply = crate::redis::tests::ask_store(&store, line).await;
        assert!(reply.starts_with(start), "{line}: {reply}");
    }
}
