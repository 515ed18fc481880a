//! The bytes of a connection: requests, their limits, and clients that do not read.

use bytes::Bytes;
use proptest::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::request::RequestReader;
use super::tests::{Client, ask, service};
use crate::api::Tokens;
use crate::api::testbed::Bed;

pub(super) fn array(words: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let word = |word: &[u8]| [format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat();
    format!("*{}\r\n", words.len()).bytes().chain(words.iter().flat_map(|it| word(it.as_ref()))).collect()
}

async fn last_words(mut client: Client, request: &[u8]) -> String {
    client.0.write_all(request).await.unwrap();
    let mut reply = String::new();
    client.0.read_to_string(&mut reply).await.unwrap();
    reply
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn arrays_and_lines_can_alternate_however_their_bytes_arrive(
        commands in prop::collection::vec(prop::collection::vec(prop::collection::vec(any::<u8>(), 0..4), 1..4), 1..5),
        piece in 1_usize..20,
    ) {
        let stream: Vec<u8> = commands.iter().flat_map(|words| [&array(words)[..], b"\r\n*0\r\nPING\n"].concat()).collect();
        let (mut reader, mut read) = (RequestReader::default(), Vec::new());
        for bytes in stream.chunks(piece) {
            reader.input.extend_from_slice(bytes);
            read.extend(reader.by_ref().map(Result::unwrap));
        }
        let with_ping = |words: Vec<Vec<u8>>| [words.into_iter().map(Bytes::from).collect(), vec![Bytes::from("PING")]];
        prop_assert_eq!(read, commands.into_iter().flat_map(with_ping).collect::<Vec<Vec<_>>>());
        prop_assert_eq!(reader.buffered_bytes(), 0);
    }
}

#[tokio::test]
async fn a_backslash_is_special_only_inside_quotes() {
    let replies = ask(r#"ECHO #fff | ECHO C:\temp | ECHO "a\tb\x41\"" | ECHO 'it\'s\n' | ECHO """#).await;
    assert_eq!(replies, "$4 #fff $7 C:\\temp $5 a\tbA\" $6 it's\\n $0");
}

#[tokio::test]
async fn a_request_that_is_no_command_or_too_large_ends_the_connection_at_once() {
    let cases = [
        (&b"*1\r\n:5\r\n"[..], "expected '$', got ':'"),
        (b"*x\r\n", "invalid multibulk length"),
        (b"*99999999999999\r\n", "invalid multibulk length: a request has at most 4194304 bytes"),
        (b"*2\r\n$3\r\nGET\r\n$400000000\r\n", "invalid bulk length: a request has at most 4194304 bytes"),
        (b"*1\r\n$-1\r\n", "invalid bulk length"),
        (b"*1\r\n$1\r\nabc\r\n", "invalid bulk length: the string does not end there"),
        (b"GET \"a\"b\r\n", "unbalanced quotes in request"),
        (&[b'a'; 70_000], "too big inline request: a line has at most 65536 bytes"),
    ];
    let bed = Bed::new();
    for (request, problem) in cases {
        assert_eq!(
            last_words(Client::of(&bed), request).await,
            format!("-ERR Protocol error: {problem}\r\n")
        );
    }
}

#[tokio::test]
async fn only_an_authenticated_client_can_send_large_requests() {
    let (token, line) = crate::api::new_token("app", "write", "", [5; 32]).unwrap();
    let bed = Bed::guarded(Tokens::parse(&line).unwrap());
    let large = [array(&[&b"SET"[..], b"k", &[0; 100_000]]), array(&["QUIT"])].concat();
    assert!(last_words(Client::of(&bed), &large).await.contains("unauthenticated"));
    let both = [array(&["AUTH", &token]), large].concat();
    assert_eq!(last_words(Client::of(&bed), &both).await, "+OK\r\n".repeat(3));
}

#[tokio::test]
async fn a_client_can_send_a_long_pipeline_before_it_reads() {
    let word = "x".repeat(1000);
    let pipeline = [array(&["ECHO", &word]).repeat(1000), array(&["QUIT"])].concat();
    let replies = last_words(Client::of(&Bed::new()), &pipeline).await;
    assert!(replies == format!("$1000\r\n{word}\r\n").repeat(1000) + "+OK\r\n");
}

#[tokio::test]
async fn a_long_pattern_or_channel_is_refused() {
    let long = "a".repeat(3000);
    let replies = ask(&format!("KEYS {long} | PSUBSCRIBE {long} | PUBLISH {long} m")).await;
    assert_eq!(replies.matches("has 3000 bytes; the limit is 2048").count(), 3, "{replies}");
}

#[tokio::test(start_paused = true)]
async fn a_client_that_leaves_during_wait_frees_its_connection() {
    let bed = Bed::new();
    let service = service(&bed);
    let (mut gone, mut other) = (Client::at(&service), Client::at(&service));
    gone.0.write_all(b"WAIT 5 0\r\n").await.unwrap();
    assert!(other.ask("INFO clients").await.contains("connected_clients:2"));
    drop(gone);
    tokio::time::sleep(std::time::Duration::from_secs(3)).await;
    assert!(other.ask("INFO clients").await.contains("connected_clients:1"));
}

#[tokio::test]
async fn a_node_that_stops_closes_the_connection_in_place_of_a_refusal() {
    let bed = Bed::new();
    bed.state.store.ask(crate::model::Request::Drain, Default::default()).await.unwrap();
    assert_eq!(last_words(Client::of(&bed), b"ECHO a\r\nSET k v\r\nECHO b\r\n").await, "$1\r\na\r\n");
}
