//! Any bytes to the Redis port of a real node.
//!
//! The input is sent twice. As it is, it must get only well-formed replies. With each line encoded as a command, each command
//! must get exactly one reply, and `GET` must return the value of the `SET` before it. The node must serve a new client
//! afterwards.

use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::Duration;

use reknit::internals::api::ApiState;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

use crate::node::{self, Time, app};

/// Maximum time for one connection.
const PATIENCE: Duration = Duration::from_secs(15);
/// The endings of command names that close the connection, block it, or have another number of replies than one.
const IRREGULAR: [&[u8]; 5] = [b"subscribe", b"quit", b"post", b"host:", b"wait"];

/// The beginnings of the names of commands that can wait for an element.
const BLOCKING: [&[u8]; 4] = [b"bl", b"br", b"bz", b"xread"];

/// One port for all inputs. A new one for each would use up the ports of the machine.
static LISTENER: LazyLock<std::net::TcpListener> = LazyLock::new(|| {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    listener.set_nonblocking(true).expect("a socket");
    listener
});

pub fn run(bytes: &[u8]) {
    node::block_on(Time::Real, async {
        let listener = LISTENER.try_clone().and_then(TcpListener::from_std).expect("a socket");
        let address = listener.local_addr().expect("a socket");
        let state = ApiState::new(app(), None);
        tokio::spawn(reknit::internals::redis::serve(listener, state, None, 8, CancellationToken::new()));

        let (received, is_whole) = exchange(address, bytes).await;
        assert!(replies(&received).is_some() || !is_whole, "malformed replies: {}", received.escape_ascii());
        check_commands(address, bytes).await;
        let (received, _) = exchange(address, b"SET fuzz/end 1\r\nGET fuzz/end\r\n").await;
        assert_eq!(received.escape_ascii().to_string(), r"+OK\r\n$1\r\n1\r\n", "the node no longer serves");
    });
}

/// Sends each line of the input as a command, all in one pipeline.
async fn check_commands(address: SocketAddr, bytes: &[u8]) {
    let mut commands: Vec<Vec<&[u8]>> = Vec::new();
    for line in bytes.split(|byte| *byte == b'\n') {
        let words: Vec<&[u8]> = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).collect();
        let Some(name) = words.first().map(|name| name.to_ascii_lowercase()) else { continue };
        if BLOCKING.iter().any(|beginning| name.starts_with(beginning)) {
            // They do not wait in a transaction.
            commands.extend([vec![&b"MULTI"[..]], words, vec![&b"EXEC"[..]]]);
        } else if !IRREGULAR.iter().any(|ending| name.ends_with(ending)) {
            let read = plain_set(&words).map(|(key, _)| vec![b"GET", key]);
            commands.extend([words].into_iter().chain(read));
        }
    }
    let request: Vec<u8> = commands.iter().flat_map(|words| array(words)).collect();
    let (received, _) = exchange(address, &request).await;
    let shown = received.escape_ascii();
    let replies = replies(&received).unwrap_or_else(|| panic!("malformed replies: {shown}"));
    assert_eq!(replies.len(), commands.len(), "the number of replies in {shown}");
    for (words, replies) in commands.iter().zip(replies.windows(2)) {
        if let Some((key, value)) = plain_set(words).filter(|_| replies[0] == b"+OK\r\n") {
            assert_eq!(replies[1], bulk(value), "GET {} after its SET, in {shown}", key.escape_ascii());
        }
    }
}

/// Key and value of a `SET` without options. Counters are left out, because they store a number and not its text.
fn plain_set<'a>(words: &[&'a [u8]]) -> Option<(&'a [u8], &'a [u8])> {
    let [name, key, value] = words else { return None };
    let is_counter = key.strip_prefix(b"/").unwrap_or(key).starts_with(b"c/");
    (name.eq_ignore_ascii_case(b"set") && !is_counter).then_some((key, value))
}

fn array(words: &[&[u8]]) -> Vec<u8> {
    let head = format!("*{}\r\n", words.len()).into_bytes();
    head.into_iter().chain(words.iter().flat_map(|word| bulk(word))).collect()
}

fn bulk(word: &[u8]) -> Vec<u8> {
    [format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat()
}

/// Sends a request in two packets on a new connection. Returns all replies, and whether the connection ended without a reset.
async fn exchange(address: SocketAddr, request: &[u8]) -> (Vec<u8>, bool) {
    let mut stream = TcpStream::connect(address).await.expect("the node listens");
    stream.set_nodelay(true).expect("a socket");
    let (mut reader, mut writer) = stream.split();
    let send = async {
        let (first, second) = request.split_at(request.len() / 2);
        writer.write_all(first).await?;
        // Lets the node read the first packet alone.
        tokio::time::sleep(Duration::ZERO).await;
        writer.write_all(second).await?;
        writer.shutdown().await
    };
    let mut received = Vec::new();
    let both = async { tokio::join!(send, reader.read_to_end(&mut received)) };
    // The node closes the connection after a protocol error, so sending may fail.
    let (_, read) = tokio::time::timeout(PATIENCE, both).await.expect("the node ends the connection");
    (received, read.is_ok())
}

/// Splits the bytes of a connection into replies. `None` if they are neither RESP2 nor RESP3.
fn replies(mut bytes: &[u8]) -> Option<Vec<&[u8]>> {
    let mut replies = Vec::new();
    while !bytes.is_empty() {
        let rest = skip_reply(bytes)?;
        replies.push(&bytes[..bytes.len() - rest.len()]);
        bytes = rest;
    }
    Some(replies)
}

/// The bytes after the first reply.
fn skip_reply(bytes: &[u8]) -> Option<&[u8]> {
    let (kind, bytes) = bytes.split_first()?;
    let (line, rest) = bytes.split_at(bytes.iter().position(|byte| b"\r\n".contains(byte))?);
    let rest = rest.strip_prefix(b"\r\n")?;
    let number = std::str::from_utf8(line).ok().and_then(|line| line.parse::<i64>().ok());
    match (kind, number) {
        (b'+' | b'-' | b'_' | b',' | b'#' | b'(', _) | (b':', Some(_)) | (b'$' | b'*', Some(-1)) => {
            Some(rest)
        }
        (b'$' | b'=' | b'!', Some(length @ 0..)) => rest.get(length as usize..)?.strip_prefix(b"\r\n"),
        (b'*' | b'~' | b'>', Some(count @ 0..)) => (0..count).try_fold(rest, |rest, _| skip_reply(rest)),
        (b'%', Some(count @ 0..)) => (0..count).try_fold(rest, |rest, _| skip_reply(skip_reply(rest)?)),
        _ => None,
    }
}
