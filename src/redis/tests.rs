//! Conversations between a client and a node. The client types its commands as lines.
#![allow(clippy::disallowed_methods, reason = "each connection has a task")]

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};

use tokio_util::sync::CancellationToken;

use super::*;
use crate::api::Tokens;
use crate::api::testbed::{Bed, BedSetup};
use crate::model::{Policies, Policy};
use crate::store::Store;

/// A client with its own connection.
pub(super) struct Client(pub DuplexStream);

impl Client {
    pub fn of(bed: &Bed) -> Client {
        Client::at(&service(bed))
    }

    pub fn at(service: &RedisService) -> Client {
        let ((client, stream), session) = (duplex(1 << 16), service.connect());
        tokio::spawn(async move { connection::serve(session, stream, &CancellationToken::new()).await });
        Client(client)
    }

    /// Sends lines in one packet, and returns the replies. Each line break of the protocol becomes a space.
    pub async fn ask(&mut self, lines: &str) -> String {
        let lines: Vec<&str> = lines.split(" | ").collect();
        // The last command marks the end of the replies.
        let request = format!("{}\r\nECHO the-end\r\n", lines.join("\r\n"));
        self.0.write_all(request.as_bytes()).await.unwrap();
        let mut received = Vec::new();
        while !received.ends_with(b"$7\r\nthe-end\r\n") {
            assert_ne!(
                self.0.read_buf(&mut received).await.unwrap(),
                0,
                "{}",
                String::from_utf8_lossy(&received)
            );
        }
        received.truncate(received.len() - b"$7\r\nthe-end\r\n".len());
        String::from_utf8_lossy(&received).trim_end().replace("\r\n", " ")
    }
}

pub(super) fn service(bed: &Bed) -> RedisService {
    // Without optimization, steps are slow.
    let scripts = shared::ScriptLimits {
        steps_max: 2_000_000,
        time_max: Duration::from_secs(20),
        processor_time: None,
    };
    let settings = RedisSettings { scripts, ..RedisSettings::default() };
    if let Some((store, task)) = bed.other.lock().unwrap().take() {
        let other = RedisService::with(store, 2, settings.clone());
        task.abort();
        tokio::spawn(async move { other.serve_calls().await });
    }
    RedisService::with(bed.state.store.clone(), 1, settings)
}

/// Runs commands without a connection. The replies have the form of [`Client::ask`].
pub(crate) async fn ask_session(session: &mut RedisSession, lines: &str) -> String {
    let commands = lines.split(" | ").map(|line| request::split_words(line.as_bytes()).unwrap()).collect();
    let mut output = bytes::BytesMut::new();
    session
        .ask_all(commands)
        .await
        .iter()
        .for_each(|reply| reply.encode(reply::Protocol::Resp2, &mut output));
    String::from_utf8_lossy(&output).trim_end().replace("\r\n", " ")
}

pub(crate) async fn ask_store(store: &Store, lines: &str) -> String {
    ask_session(&mut RedisService::new(store.clone(), 1).connect(), lines).await
}

/// The names in the catalogue of commands.
pub(crate) fn command_names() -> impl Iterator<Item = &'static str> {
    catalogue::COMMANDS.iter().map(|spec| spec.name)
}

pub(super) async fn ask(lines: &str) -> String {
    Client::of(&Bed::new()).ask(lines).await
}

#[tokio::test]
async fn a_pipeline_reads_what_it_has_written() {
    assert_eq!(
        ask("SET a 1 | SET b 22 | GET a | MGET a b c | SET a 3 | GET a").await,
        "+OK +OK $1 1 *3 $1 1 $2 22 $-1 +OK $1 3"
    );
}

#[tokio::test]
async fn set_follows_its_options() {
    assert_eq!(
        ask("SET a 1 XX | GET a | SET a 1 NX | SET a 2 NX | SET a 3 XX GET | GET a").await,
        "$-1 $-1 +OK $-1 $1 1 $1 3"
    );
    assert_eq!(
        ask("SET a 1 EX 100 | TTL a | SET a 2 KEEPTTL | TTL a | SET a 3 | TTL a | TTL b").await,
        "+OK :100 +OK :100 +OK :-1 :-2"
    );
    assert_eq!(
        ask("SET a 1 NX XX | SET a 1 EX 0 | SET a | SETNX a 1 | SETNX a 2").await,
        "-ERR syntax error -ERR invalid expire time in 'set' command -ERR wrong number of arguments for 'set' command :1 :0"
    );
}

#[tokio::test]
async fn values_expire_and_can_be_kept() {
    let bed = Bed::new();
    let mut client = Client::of(&bed);
    assert_eq!(
        client
            .ask("MSET a 1 b 2 c 3 | PEXPIRE a 5000 | EXPIRE b 5 | EXPIRE x 5 | PERSIST b | PERSIST b")
            .await,
        "+OK :1 :1 :0 :1 :0"
    );
    assert_eq!(
        client.ask("EXPIRE a 9 LT | EXPIRE a 9 GT | EXPIRE c 9 XX | EXPIREAT c 1").await,
        ":0 :1 :0 :1"
    );
    bed.clock.advance(Duration::from_secs(10));
    assert_eq!(
        client.ask("MGET a b c | EXISTS a b c | TYPE a | TYPE b").await,
        "*3 $-1 $1 2 $-1 :1 +none +string"
    );
}

#[tokio::test]
async fn commands_that_read_and_write_return_the_old_value() {
    assert_eq!(
        ask("APPEND a ab | APPEND a cd | STRLEN a | GETSET a x | GETDEL a | GETDEL a").await,
        ":2 :4 :4 $4 abcd $1 x $-1"
    );
    assert_eq!(
        ask("SET a 1 | GETEX a EX 100 | TTL a | GETEX a PERSIST | TTL a | DEL a b | DEL a").await,
        "+OK $1 1 :100 $1 1 :-1 :1 :0"
    );
}

#[tokio::test]
async fn a_scan_returns_every_key_once_if_nothing_changes() {
    let mut client = Client::of(&Bed::new());
    let pairs: Vec<String> = (0..25).map(|number| format!("k{number:02} v")).collect();
    client.ask(&format!("MSET {} other v | DEL k03 | SET k04 w", pairs.join(" "))).await;
    let (mut cursor, mut found) = ("0".to_owned(), Vec::new());
    loop {
        let reply = client.ask(&format!("SCAN {cursor} MATCH k* COUNT 7")).await;
        let words: Vec<&str> = reply.split(' ').collect();
        cursor = words[2].to_owned();
        found.extend(words[4..].iter().filter(|word| word.starts_with('k')).map(|word| (*word).to_owned()));
        if cursor == "0" {
            break;
        }
    }
    found.sort();
    let expected: Vec<String> =
        (0..25).filter(|number| *number != 3).map(|number| format!("k{number:02}")).collect();
    assert_eq!(found, expected);
    assert_eq!(
        client.ask("KEYS k0[0-2] | DBSIZE | KEYS ?ther").await,
        "*3 $3 k00 $3 k01 $3 k02 :25 *1 $5 other"
    );
}

#[tokio::test]
async fn every_key_can_be_the_random_one() {
    let mut client = Client::of(&Bed::new());
    assert_eq!(client.ask("RANDOMKEY | MSET a 1 b 2 c 3 d 4 | DEL d").await, "$-1 +OK :1");
    let mut found = std::collections::BTreeSet::new();
    for _ in 0..200 {
        found.insert(client.ask("RANDOMKEY").await);
    }
    assert_eq!(found.into_iter().collect::<Vec<_>>(), ["$1 a", "$1 b", "$1 c"]);
}

#[test]
fn a_step_of_a_scan_can_be_repeated() {
    let key = |name: &str| crate::model::Key::from_path(name).unwrap();
    let mut cursors = scan_cursors::ScanCursors::new(7);
    let first = cursors.add(key("a"), 0);
    assert_eq!(cursors.key(first), Some(key("a")));
    let second = cursors.add(key("b"), first);
    assert_eq!(cursors.key(first), Some(key("a")), "the client may not have received the reply");
    assert_eq!(cursors.key(second), Some(key("b")));
    assert_eq!(cursors.key(first), None);
    for _ in 0..scan_cursors::CURSORS_MAX {
        cursors.add(key("c"), 0);
    }
    assert_eq!(cursors.key(second), None);
}

#[tokio::test]
async fn clients_learn_about_the_server_in_both_protocols() {
    assert_eq!(
        ask("PING | PING hi | SELECT 0 | SELECT 16 | CONFIG GET save").await,
        "+PONG $2 hi +OK -ERR DB index is out of range *2 $4 save $0"
    );
    let reply = ask("HELLO 3 | GET a | CONFIG GET databases").await;
    assert!(reply.starts_with("%7 $6 server $5 redis"), "{reply}");
    assert!(reply.ends_with("_ %1 $9 databases $2 16"), "{reply}");
    let refusal = ask("XGROUP CREATE a g 0").await;
    assert!(refusal.starts_with("-ERR unknown command 'XGROUP'; Reknit has no consumer groups"), "{refusal}");
}

#[tokio::test]
async fn a_token_limits_a_client_to_its_scope_and_prefix() {
    let (token, line) = crate::api::new_token("app", "read", "app/", [5; 32]).unwrap();
    let bed = Bed::guarded(Tokens::parse(&line).unwrap());
    let (mut client, mut received) = (Client::of(&bed), Vec::new());
    client.0.write_all(b"GET app/a\r\nAUTH wrong\r\n").await.unwrap();
    while received.iter().filter(|byte| **byte == b'\n').count() < 2 {
        client.0.read_buf(&mut received).await.unwrap();
    }
    let received = String::from_utf8(received).unwrap();
    assert!(received.starts_with("-NOAUTH Authentication required.\r\n-WRONGPASS"), "{received}");

    let reply = client
        .ask(&format!("AUTH app {token} | GET app/a | GET b | SET app/a 1 | KEYS * | KEYS app/*"))
        .await;

    assert!(reply.starts_with("+OK $-1 -NOPERM this token is limited"), "{reply}");
    assert!(reply.contains("-NOPERM this request requires a token with the scope `write`"), "{reply}");
    assert!(reply.ends_with("*0"), "{reply}");
}

#[tokio::test]
async fn a_set_replaces_the_concurrent_values_that_the_node_has() {
    let mut setup = BedSetup::new();
    setup.settings.policies = Policies::new([(b"s/".to_vec(), Policy::Siblings)]).unwrap();
    let bed = setup.start();
    bed.put("s/a", "1").await;
    bed.put("s/a", "2").await;
    let reply = Client::of(&bed).ask("GET s/a | SET s/a 3 | GET s/a").await;
    assert_eq!(reply, "-ERR s/a has 2 concurrent values +OK $1 3");
}

#[tokio::test]
async fn publish_counts_the_subscriptions_that_receive_the_message() {
    let server = service(&Bed::new());
    let (mut one, mut two) = (Client::at(&server), Client::at(&server));
    let replies = one.ask("SUBSCRIBE a b a | PSUBSCRIBE a* | PING").await;
    let channels = "*3 $9 subscribe $1 a :1 *3 $9 subscribe $1 b :2 *3 $9 subscribe $1 a :2";
    assert_eq!(replies, format!("{channels} *3 $10 psubscribe $2 a* :3 *2 $4 pong $0"));
    assert_eq!(two.ask("PUBLISH a 1 | PUBLISH b 1 | PUBLISH ab 1 | PUBLISH c 1").await, ":2 :1 :1 :0");
    drop(one);
    while two.ask("PUBLISH a 1").await != ":0" {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[tokio::test]
async fn expired_keys_do_not_count() {
    let mut client = Client::of(&Bed::new());
    assert_eq!(client.ask("SET a 1 | SET b 2 PX 1 | SET c 3 EX 100").await, "+OK +OK +OK");
    tokio::time::sleep(Duration::from_millis(20)).await;
    assert_eq!(client.ask("DBSIZE").await, ":2");
}

#[test]
fn patterns_match_as_in_redis() {
    let cases = [
        ("h?llo", "hello", true),
        ("h*llo", "heeeello", true),
        ("h*llo", "hello!", false),
        ("h[ae]llo", "hallo", true),
        ("h[^e]llo", "hello", false),
        ("h[a-c]llo", "hbllo", true),
        ("a\\*b", "a*b", true),
        ("a\\*b", "axb", false),
        ("*", "", true),
        ("", "a", false),
        ("a*b*c", "a1b2b3c", true),
        ("[", "[", false),
        ("*a", "aaaa", true),
        ("[\\]]", "]", true),
    ];
    for (pattern, text, expected) in cases {
        assert_eq!(
            glob::Glob::new(pattern.as_bytes()).unwrap().matches(text.as_bytes()),
            expected,
            "{pattern} {text}"
        );
    }
}

#[test]
fn the_catalogue_is_in_order() {
    assert!(catalogue::COMMANDS.windows(2).all(|pair| pair[0].name < pair[1].name));
}

fn with_counters() -> Bed {
    let mut setup = BedSetup::new();
    setup.settings.policies = Policies::new([(b"c/".to_vec(), Policy::Counter)]).unwrap();
    setup.start()
}

#[tokio::test]
async fn counters_count() {
    let bed = with_counters();
    let mut client = Client::of(&bed);
    assert_eq!(
        client.ask("INCR c/a | INCRBY c/a 9 | DECR c/a | DECRBY c/a 20 | GET c/a").await,
        ":1 :10 :9 :-11 $3 -11"
    );
    assert_eq!(
        client.ask("SET c/a 5 | INCR c/a | SET c/a x | DEL c/a | GET c/a | INCR c/a").await,
        "+OK :6 -ERR a key of policy counter stores whole numbers only :1 $-1 :1"
    );
    assert_eq!(
        client.ask("INCRBY c/a 9223372036854775807 | INCRBY c/a 1.5").await,
        "-ERR increment or decrement would overflow -ERR value is not an integer or out of range"
    );
}

#[tokio::test]
async fn a_counter_with_a_time_to_live_limits_a_rate() {
    let bed = with_counters();
    let mut client = Client::of(&bed);
    assert_eq!(
        client.ask("INCR c/a | EXPIRE c/a 60 NX | INCR c/a | EXPIRE c/a 60 NX | TTL c/a").await,
        ":1 :1 :2 :0 :60"
    );
    bed.clock.advance(Duration::from_secs(61));
    assert_eq!(client.ask("GET c/a | INCR c/a | TTL c/a").await, "$-1 :1 :-1");
}

#[tokio::test]
async fn a_subscriber_hears_messages_and_changed_keys() {
    let bed = Bed::new();
    let server = service(&bed);
    let (mut subscriber, mut client) = (Client::at(&server), Client::at(&server));
    let reply = subscriber.ask("SUBSCRIBE news | PSUBSCRIBE __keyspace@0__:app/*").await;
    assert_eq!(reply, "*3 $9 subscribe $4 news :1 *3 $10 psubscribe $20 __keyspace@0__:app/* :2");

    client.ask("PUBLISH news hello | SET other 1 | SET app/a 1 | DEL app/a").await;

    let mut received = Vec::new();
    while !received.ends_with(b"del\r\n") {
        assert_ne!(subscriber.0.read_buf(&mut received).await.unwrap(), 0);
    }
    let received = String::from_utf8(received).unwrap().replace("\r\n", " ");
    assert!(received.starts_with("*3 $7 message $4 news $5 hello *4 $8 pmessage"), "{received}");
    assert!(!received.contains("other"), "{received}");
    assert!(subscriber.ask("UNSUBSCRIBE | PUNSUBSCRIBE | GET other").await.ends_with(":0 $1 1"));
}

#[tokio::test]
async fn a_subscriber_hears_only_what_its_token_allows() {
    let (reader, reader_line) = crate::api::new_token("reader", "read", "app/", [5; 32]).unwrap();
    let (writer, writer_line) = crate::api::new_token("writer", "read,write", "", [6; 32]).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, format!("{reader_line}\n{writer_line}\n")).unwrap();
    let tokens = Tokens::read(file.path()).unwrap();
    let bed = Bed::guarded(tokens.clone());
    let server = service(&bed);
    let (mut subscriber, mut client) = (Client::at(&server), Client::at(&server));
    subscriber.ask(&format!("AUTH {reader} | PSUBSCRIBE *")).await;

    client.ask(&format!("AUTH {writer} | PUBLISH other secret | PUBLISH app/news hello")).await;
    let mut received = Vec::new();
    while !received.ends_with(b"hello\r\n") {
        assert_ne!(subscriber.0.read_buf(&mut received).await.unwrap(), 0);
    }
    let received = String::from_utf8(received).unwrap();
    assert!(!received.contains("secret"), "{received}");

    std::fs::write(&file, writer_line).unwrap();
    tokens.reload(file.path()).unwrap();
    let mut end = String::new();
    subscriber.0.read_to_string(&mut end).await.unwrap();
    assert_eq!(end, "", "as in Redis, only the connection ends");
}

#[tokio::test]
async fn the_body_of_an_http_request_is_not_executed() {
    let bed = Bed::new();
    for head in ["POST / HTTP/1.1", "PUT / HTTP/1.1\r\nhost: localhost"] {
        let Client(mut page) = Client::of(&bed);
        page.write_all(format!("{head}\r\n\r\nSET a 1\r\nQUIT\r\n").as_bytes()).await.unwrap();
        let mut replies = String::new();
        page.read_to_string(&mut replies).await.unwrap();
        assert!(replies.ends_with("not for HTTP\r\n"), "{replies}");
    }
    assert_eq!(Client::of(&bed).ask("GET a").await, "$-1");
}

#[tokio::test]
async fn mset_replaces_values_as_set_does_and_expire_keeps_the_media_type() {
    let mut setup = BedSetup::new();
    setup.settings.policies = Policies::new([(b"cart/".to_vec(), Policy::Siblings)]).unwrap();
    let bed = setup.start();
    bed.put("json", "{}").await;

    let replies = Client::of(&bed)
        .ask("SET cart/1 a | MSET cart/1 b other c | GET cart/1 | SETNX cart/1 d | EXPIRE json 9")
        .await;

    assert_eq!(replies, "+OK +OK $1 b :0 :1");
    assert_eq!(bed.ask("GET /kv/json").await.header("content-type"), "application/json");
}
