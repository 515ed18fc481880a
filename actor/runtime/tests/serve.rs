//! Actors over real sockets and files.
#![allow(clippy::unwrap_used, reason = "a failure fails the test")]

use std::path::Path;
use std::time::Duration;

use reknit_actor::{Actor, Fatal, Input, Instant, NoAnswer, Now, Output, Running, Start, serve};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// Keeps the greatest number that any node was given, and tells its peers every 20 ms.
struct Greatest {
    start: Start<()>,
    next: Instant,
    outputs: Vec<Output<Self>>,
}

impl Actor for Greatest {
    type Config = ();
    type Message = u64;
    type Request = u64;
    type Reply = u64;

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        Ok(Greatest { next: start.now.mono, start, outputs: Vec::new() })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        let mut known: u64 = self.start.disk.get("known")?.unwrap_or(0);
        match input {
            Input::Request { request: u64::MAX, .. } => return Err("too great".into()),
            Input::Request { id, request } => {
                known = known.max(request);
                self.outputs.push(Output::Reply { id, reply: known });
            }
            Input::Message { message, .. } => known = known.max(message),
            Input::Tick if now.mono >= self.next => {
                self.next = now.mono + Duration::from_millis(20);
                let peers = self.start.peers.iter().cloned();
                self.outputs.extend(peers.map(|to| Output::Send { to, message: known }));
            }
            Input::Tick => {}
        }
        Ok(self.start.disk.put("known", &known)?)
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        self.start.disk.sync()?;
        Ok(std::mem::take(&mut self.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        Some(self.next)
    }
}

fn free_addresses<const N: usize>() -> [String; N] {
    let listeners = [(); N].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    listeners.map(|listener| listener.local_addr().unwrap().to_string())
}

async fn learns(node: &Running<Greatest>, number: u64) {
    let learned = async {
        while node.ask(0).await.unwrap() != number {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(30), learned).await.unwrap();
}

async fn refusal(id: &str, members: &[(&str, &str)], folder: &Path) -> String {
    serve::<Greatest>(id, members, folder, ()).await.err().unwrap().to_string()
}

#[tokio::test]
async fn nodes_exchange_messages_and_keep_their_disks_over_a_restart() {
    let (folder, [first, second]) = (tempfile::tempdir().unwrap(), free_addresses());
    let members = [("a", first.as_str()), ("b", second.as_str())];
    let start = |id| serve::<Greatest>(id, &members, folder.path().join(id), ());
    let (a, b) = (start("a").await.unwrap(), start("b").await.unwrap());
    a.ask(5).await.unwrap();
    learns(&b, 5).await;

    b.stop().await.unwrap();
    a.ask(7).await.unwrap();
    let b = start("b").await.unwrap();
    learns(&b, 7).await;

    a.stop().await.unwrap();
    b.stop().await.unwrap();
    assert_eq!(start("b").await.unwrap().ask(0).await, Ok(7));
}

#[tokio::test]
async fn a_start_that_fails_names_its_cause() {
    let (folder, [first, second]) = (tempfile::tempdir().unwrap(), free_addresses());
    let (folder, members) = (folder.path(), [("a", first.as_str()), ("b", second.as_str())]);
    assert!(refusal("c", &members, folder).await.contains("not among the members"));
    assert!(refusal("a", &[("a", "nowhere")], folder).await.contains("`nowhere` is no address"));
    assert!(refusal("a", &[members[0], members[0]], folder).await.contains("given twice"));

    let a = serve::<Greatest>("a", &members[..1], folder, ()).await.unwrap();
    assert!(refusal("a", &members, folder).await.contains("cannot listen on"));
    a.stop().await.unwrap();
    assert!(refusal("b", &members, folder).await.contains("belongs to node a"));
}

#[tokio::test]
async fn stopping_returns_the_error_that_ended_the_actor() {
    let (folder, [address]) = (tempfile::tempdir().unwrap(), free_addresses());
    let node = serve::<Greatest>("a", &[("a", &address)], folder.path(), ()).await.unwrap();

    assert_eq!(node.ask(u64::MAX).await, Err(NoAnswer::Stopped));
    assert_eq!(node.stop().await.unwrap_err().to_string(), "too great");
}

#[tokio::test]
async fn a_connection_without_the_greeting_of_a_member_is_closed() {
    let (folder, [address]) = (tempfile::tempdir().unwrap(), free_addresses());
    let node = serve::<Greatest>("a", &[("a", &address)], folder.path(), ()).await.unwrap();

    for bytes in [&b"GET / HTTP/1.1\r\n\r\n"[..], b"\0\0\0\x12reknit-actor/1 x a\0\0\0\x01\x09"] {
        let mut stream = tokio::net::TcpStream::connect(&address).await.unwrap();
        stream.write_all(bytes).await.unwrap();
        assert!(timeout(Duration::from_secs(30), stream.read_u8()).await.unwrap().is_err());
    }
    assert_eq!(node.ask(0).await, Ok(0));
}

#[tokio::test]
async fn the_disk_of_the_first_release_opens() {
    let (folder, [address]) = (tempfile::tempdir().unwrap(), free_addresses());
    let packed = include_bytes!("actor-aa30ea3.redb.zst");
    std::fs::write(folder.path().join("actor.redb"), zstd::decode_all(&packed[..]).unwrap()).unwrap();

    let node = serve::<Greatest>("a", &[("a", address.as_str())], folder.path(), ()).await.unwrap();

    assert_eq!((node.ask(0).await.unwrap(), node.ask(8).await.unwrap()), (7, 8));
    node.stop().await.unwrap();
    let node = serve::<Greatest>("a", &[("a", "127.0.0.1:0")], folder.path(), ()).await.unwrap();
    assert_eq!(node.ask(0).await, Ok(8));
}
