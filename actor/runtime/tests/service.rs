//! Limits, secrets, supervision, members and clients of served actors.
#![allow(
    clippy::unwrap_used,
    clippy::disallowed_methods,
    reason = "tests start tasks, and a failure fails them"
)]

use std::path::Path;
use std::task::{Context, Waker};
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::{
    Actor, Fatal, Input, MESSAGE_BYTES_MAX, NoAnswer, NodeId, Now, Output, Remote, RemoteError, RequestId,
    Running, Service, Start,
};
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

const SECRET: &[u8] = b"only-for-tests-0123456789abcdefghijk";

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Order {
    /// Sends node b this many messages of this size.
    Send(usize, usize),
    Received,
    Peers,
    Put(u8, usize),
    Get(u8),
    Hold,
    Release,
    Panic,
    Farewell,
}

struct Probe {
    start: Start<()>,
    received: usize,
    held: Vec<RequestId>,
    outputs: Vec<Output<Self>>,
}

impl Probe {
    fn obey(&mut self, order: &Order) -> Result<usize, Fatal> {
        let send = |bytes| Output::Send { to: NodeId::new("b").unwrap(), message: vec![0; bytes].into() };
        match *order {
            Order::Send(count, bytes) => self.outputs.extend((0..count).map(|_| send(bytes))),
            Order::Received => return Ok(self.received),
            Order::Peers => return Ok(self.start.peers.len()),
            Order::Put(name, bytes) => self.start.disk.put(&name.to_string(), &"v".repeat(bytes))?,
            Order::Get(name) => {
                return Ok(self.start.disk.get::<String>(&name.to_string())?.map_or(0, |text| text.len()));
            }
            Order::Release => {
                self.outputs.extend(self.held.drain(..).map(|id| Output::Reply { id, reply: 0 }))
            }
            Order::Farewell => self.outputs.extend([send(0), Output::Stop]),
            Order::Panic | Order::Hold => panic!("as ordered"),
        }
        Ok(0)
    }
}

impl Actor for Probe {
    type Config = ();
    type Message = Bytes;
    type Request = Order;
    type Reply = usize;

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        Ok(Probe { start, received: 0, held: Vec::new(), outputs: Vec::new() })
    }

    fn handle(&mut self, _: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Tick => {}
            Input::Message { .. } => self.received += 1,
            Input::Request { id, request: Order::Hold } => self.held.push(id),
            Input::Request { id, request } => {
                let reply = self.obey(&request)?;
                self.outputs.push(Output::Reply { id, reply });
            }
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        self.start.disk.sync()?;
        Ok(std::mem::take(&mut self.outputs))
    }

    fn peers_changed(&mut self, _: Now, peers: Vec<NodeId>) -> Result<(), Fatal> {
        self.start.peers = peers;
        Ok(())
    }
}

fn service(id: &str, folder: &Path) -> Service<Probe> {
    Service::new(id, &[(id, "127.0.0.1:0")], folder.join(id)).secret(SECRET).remote_asks()
}

async fn pair() -> (tempfile::TempDir, Running<Probe>, Running<Probe>) {
    let folder = tempfile::tempdir().unwrap();
    let a = service("a", folder.path()).start(()).await.unwrap();
    let b = service("b", folder.path()).start(()).await.unwrap();
    b.join(a.address().as_str()).await.unwrap();
    (folder, a, b)
}

async fn until(holds: impl AsyncFn() -> bool) {
    let wait = async {
        while !holds().await {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(120), wait).await.unwrap();
}

async fn receives(node: &Running<Probe>, count: usize) {
    until(async || node.ask(Order::Received).await == Ok(count)).await;
}

#[tokio::test]
async fn a_burst_arrives_up_to_the_limit_and_the_rest_is_counted() {
    let (_folder, a, b) = pair().await;
    a.ask(Order::Send(20_000, 20)).await.unwrap();
    b.ask(Order::Send(20_000, 20)).await.unwrap();
    receives(&b, 40_000).await;

    a.ask(Order::Send(35, MESSAGE_BYTES_MAX - 3)).await.unwrap();
    receives(&b, 40_032).await;
    assert_eq!(a.counters()["peer_frames_dropped_queue_full"], 3);
}

#[tokio::test]
async fn the_last_message_and_reply_of_an_actor_that_stops_arrive() {
    let (_folder, a, b) = pair().await;
    let remote = Remote::<Probe>::new(a.address().as_str(), Some(SECRET)).unwrap();
    assert_eq!(remote.ask(Order::Farewell).await, Ok(0));
    a.ended().await.unwrap();
    receives(&b, 1).await;
}

#[tokio::test]
async fn a_connection_that_falls_silent_is_replaced() {
    let (_folder, a, b) = pair().await;
    let (proxy, target) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), b.address().to_string());
    a.add_member("b", &proxy.local_addr().unwrap().to_string()).await.unwrap();
    let mut silent = Vec::new();
    for count in [1, 2] {
        until(async || {
            [&a, &b].iter().all(|node| node.counters()["peer_connections_timed_out"] == count - 1)
        })
        .await;
        a.ask(Order::Send(1, 1)).await.unwrap();
        let (mut near, mut far) =
            (proxy.accept().await.unwrap().0, TcpStream::connect(&target).await.unwrap());
        tokio::select! {
            biased;
            ended = tokio::io::copy_bidirectional(&mut near, &mut far) => panic!("{ended:?}"),
            () = receives(&b, count as usize) => silent.push((near, far)),
        }
    }
}

#[tokio::test]
async fn abandoned_requests_do_not_end_the_actor_and_may_still_be_answered() {
    let (_folder, a, _) = pair().await;
    for _ in 0..40 {
        for _ in 0..3000 {
            assert!(
                std::pin::pin!(a.ask(Order::Hold)).poll(&mut Context::from_waker(Waker::noop())).is_pending()
            );
        }
        a.ask(Order::Peers).await.unwrap();
    }
    assert_eq!(a.ask(Order::Release).await, Ok(0));
}

#[tokio::test]
async fn peers_and_clients_need_the_secret() {
    let (folder, a, b) = pair().await;
    let error =
        Remote::<Probe>::new(b.address().as_str(), None).unwrap().ask(Order::Peers).await.unwrap_err();
    assert!(
        matches!(&error, RemoteError::NotCarriedOut(text) if text.ends_with("the secrets differ")),
        "{error}"
    );

    a.stop().await.unwrap();
    let a = service("a", folder.path()).secret([7; 32]).start(()).await.unwrap();
    a.ask(Order::Send(1, 1)).await.unwrap();
    until(async || a.counters()["connections_refused"] == 1).await;
    assert_eq!(b.ask(Order::Received).await, Ok(0));

    let error = service("c", folder.path()).secret("short").start(()).await.err().unwrap();
    assert!(error.to_string().contains("needs 32"));
    let open = Service::<Probe>::new("c", &[("c", "127.0.0.1:0")], folder.path()).listen("0.0.0.0:0");
    assert!(open.start(()).await.err().unwrap().to_string().contains("call Service::secret"));
}

#[cfg(feature = "tls")]
#[tokio::test]
async fn with_tls_a_peer_needs_the_certificate_for_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name).with_extension("pem");
    let [a, b, _] = ["a", "b", "foreign"].map(|id| {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned(), format!("{id}.node.reknit")])
            .unwrap();
        std::fs::write(file(id), made.cert.pem() + &made.signing_key.serialize_pem()).unwrap();
        made.cert.pem()
    });
    std::fs::write(file("authority"), a + &b).unwrap();
    let start = async |id, shown| {
        service(id, folder.path()).tls(file(shown), file(shown), file("authority")).start(()).await.unwrap()
    };
    let (a, b, c) = (start("a", "a").await, start("b", "b").await, start("c", "a").await);
    for node in [&a, &c] {
        node.join(b.address().as_str()).await.unwrap();
        node.ask(Order::Send(1, 100_000)).await.unwrap();
    }
    until(async || c.counters()["connections_refused"] == 1).await;
    receives(&b, 1).await;

    let remote = || Remote::<Probe>::new(b.address().as_str(), Some(SECRET)).unwrap();
    let with = |shown| remote().tls(file(shown), file(shown), file("authority")).unwrap();
    assert_eq!(with("a").ask(Order::Received).await, Ok(1));
    assert!(
        with("foreign").ask(Order::Received).await.is_err() && remote().ask(Order::Received).await.is_err()
    );
}

#[tokio::test]
async fn members_join_and_leave_and_are_remembered() {
    let (folder, a, b) = pair().await;
    let c = service("c", folder.path()).start(()).await.unwrap();
    c.join(a.address().as_str()).await.unwrap();
    assert_eq!((b.ask(Order::Peers).await, b.members()), (Ok(2), c.members()));

    b.stop().await.unwrap();
    let b = service("b", folder.path()).start(()).await.unwrap();
    assert_eq!(b.ask(Order::Peers).await, Ok(2));
    b.join(a.address().as_str()).await.unwrap();
    c.ask(Order::Send(1, 1)).await.unwrap();
    receives(&b, 1).await;

    c.leave().await.unwrap();
    assert_eq!((b.ask(Order::Peers).await, c.ask(Order::Peers).await), (Ok(1), Ok(0)));
    b.remove_member("a").await.unwrap();
    a.ask(Order::Send(1, 1)).await.unwrap();
    until(async || a.counters()["connections_refused"] == 1).await;
}

#[tokio::test]
async fn a_supervised_actor_restarts_from_its_disk_until_it_has_failed_too_often() {
    let folder = tempfile::tempdir().unwrap();
    let a = service("a", folder.path()).supervised(2).start(()).await.unwrap();
    let remote = Remote::<Probe>::new(a.address().as_str(), Some(SECRET)).unwrap();
    a.ask(Order::Put(0, 5)).await.unwrap();
    for restarts in 0..=2 {
        assert_eq!((remote.ask(Order::Get(0)).await, a.counters()["restarts"]), (Ok(5), restarts));
        assert!(matches!(remote.ask(Order::Panic).await, Err(RemoteError::OutcomeUnknown(_))));
    }
    assert_eq!(a.ended().await.unwrap_err().to_string(), "the actor panicked");
    assert_eq!(a.ask(Order::Peers).await, Err(NoAnswer::Stopped));
}

/// The bytes of a file in which each page that consists of a value has a flipped bit.
fn damaged(file: &Path) -> Vec<u8> {
    let mut bytes = std::fs::read(file).unwrap();
    bytes.chunks_mut(4096).filter(|page| **page == [b'v'; 4096]).for_each(|page| page[9] ^= 1);
    bytes
}

#[tokio::test]
async fn a_damaged_disk_is_refused_after_a_stop_and_after_a_kill() {
    let (folder, a, _) = pair().await;
    let file = folder.path().join("a/actor.redb");
    a.ask(Order::Put(0, 20_000)).await.unwrap();
    let killed = damaged(&file);
    a.stop().await.unwrap();
    for bytes in [damaged(&file), killed] {
        std::fs::write(&file, bytes).unwrap();
        let error = service("a", folder.path()).start(()).await.err().unwrap().to_string();
        assert!(error.contains("actor.redb") && error.contains("orrupted"), "{error}");
    }
}

#[tokio::test]
async fn values_beyond_the_cache_are_read_from_the_file_and_checked() {
    let (folder, a, _) = pair().await;
    let file = folder.path().join("a/actor.redb");
    for name in 0..24 {
        a.ask(Order::Put(name, 1_000_000)).await.unwrap();
    }
    std::fs::write(&file, damaged(&file)).unwrap();
    for name in 0..24 {
        let _ = a.ask(Order::Get(name)).await;
    }
    assert!(a.stop().await.unwrap_err().to_string().contains("is damaged on the disk"));
}

#[cfg(unix)]
#[tokio::test]
async fn files_are_private_and_an_interrupted_first_start_does_no_harm() {
    use std::os::unix::fs::PermissionsExt;
    let (folder, a, b) = pair().await;
    let mode = |path: &str| folder.path().join(path).metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(["a", "a/actor.redb", "a/members"].map(mode), [0o700, 0o600, 0o600]);
    a.ask(Order::Put(1, 5)).await.unwrap();
    a.stop().await.unwrap();
    b.stop().await.unwrap();
    std::fs::set_permissions(folder.path().join("a/actor.redb"), PermissionsExt::from_mode(0o644)).unwrap();
    std::fs::create_dir(folder.path().join("c")).unwrap();
    std::fs::write(folder.path().join("c/actor.redb.new"), [0; 9000]).unwrap();

    for (id, bytes) in [("a", 5), ("c", 0)] {
        let node = service(id, folder.path()).start(()).await.unwrap();
        assert_eq!(node.ask(Order::Get(1)).await, Ok(bytes));
        assert_eq!(mode(&format!("{id}/actor.redb")), 0o600);
    }
}
