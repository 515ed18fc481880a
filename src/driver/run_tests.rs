use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;

use super::*;
use crate::driver::failing_disk::FailingDisk;
use crate::driver::{Mailbox, NoAnswer, PendingReply, mailbox};
use crate::model::{Ack, Address, Condition, Key, WallTime};
use crate::node::Node;
use crate::node::Settings;
use crate::protocol::Message;
use crate::protocol::wire::message::{Ping, Refuse};
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Read, Table};

/// A clock that advances only if nothing else can run.
#[derive(Clone, Default)]
struct IdleClock(Arc<Mutex<ClockState>>);

#[derive(Default)]
struct ClockState {
    mono: Duration,
    waited: Vec<Duration>,
    sleeps: usize,
}

#[async_trait]
impl Clock for IdleClock {
    fn now(&self) -> Now {
        let mono = self.0.lock().unwrap().mono;
        Now { mono: Instant(mono), wall: WallTime(1_000_000 + mono.as_millis() as u64) }
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        // Yield first, so that all other tasks that are ready can run.
        for _ in 0..20 {
            tokio::task::yield_now().await;
        }
        let Some(deadline) = deadline else { return std::future::pending().await };
        let mut state = self.0.lock().unwrap();
        state.sleeps += 1;
        assert!(deadline.0 > state.mono, "a sleep that ends at once");
        state.mono = deadline.0;
    }

    async fn wait(&self, duration: Duration) {
        let mut state = self.0.lock().unwrap();
        state.mono += duration;
        state.waited.push(duration);
    }
}

/// A network whose frames are all defined before the test.
#[derive(Clone, Default)]
struct TestNetwork {
    inbound: Arc<Mutex<VecDeque<(NodeId, Bytes)>>>,
    sent: Arc<Mutex<Vec<(Address, Bytes)>>>,
    /// Whether `recv` ends the network once `inbound` is empty.
    ends: bool,
}

#[async_trait]
impl Network for TestNetwork {
    fn send(&mut self, to: &Address, frame: Bytes) {
        self.sent.lock().unwrap().push((to.clone(), frame));
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        match self.try_recv() {
            Some(frame) => Some(frame),
            None if self.ends => None,
            None => std::future::pending().await,
        }
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.inbound.lock().unwrap().pop_front()
    }
}

/// Records all turns. Can simulate a power failure at the first turn with a reply.
#[derive(Default)]
struct TurnRecorder {
    turns: Vec<Vec<Input>>,
    invalid_frames: usize,
    fail_at_reply: bool,
}

impl TurnObserver for TurnRecorder {
    fn turn(&mut self, _now: Now, inputs: &[Input]) {
        self.turns.push(inputs.to_vec());
    }

    fn before_outputs(&mut self, _now: Now, outputs: &[Output]) -> Option<usize> {
        let reply = outputs.iter().position(|output| matches!(output, Output::Reply { .. }))?;
        self.fail_at_reply.then_some(reply)
    }

    fn invalid_frame(&mut self, _from: &NodeId, _error: &WireError) {
        self.invalid_frames += 1;
    }
}

fn settings() -> Settings {
    let address = Address::new("127.0.0.1:8080").unwrap();
    Settings::new(NodeId::new("a").unwrap(), address, Vec::new())
}

fn node(disk: Memory) -> Node<Memory> {
    Node::open(disk, settings(), [7; 32], IdleClock::default().now()).unwrap()
}

fn put(key: &str) -> Request {
    Request::Put {
        key: Key::new(key.as_bytes().to_vec()).unwrap(),
        value: Bytes::from_static(b"red"),
        content_type: "text/plain".into(),
        ttl: None,
        condition: Condition::None,
        ack: Ack::Local,
        timeout: Duration::from_secs(1),
    }
}

/// Puts a request into the mailbox, as a client does.
fn post(mailbox: &Mailbox, request: Request) -> PendingReply {
    mailbox.send(request).unwrap()
}

fn peer() -> NodeId {
    NodeId::new("b").unwrap()
}

fn ping(nonce: u64) -> Bytes {
    let ping = Message::Ping(Ping { nonce, seen: 0, table: 0, rumours: Vec::new() });
    codec::encode(&ping, nonce).unwrap().remove(0)
}

fn count(inputs: &[Input]) -> (usize, usize, usize) {
    let count = |matches: fn(&Input) -> bool| inputs.iter().filter(|input| matches(input)).count();
    (
        count(|input| matches!(input, Input::Tick)),
        count(|input| matches!(input, Input::Message { .. })),
        count(|input| matches!(input, Input::Request { .. })),
    )
}

#[tokio::test]
async fn a_burst_of_writes_is_answered_after_one_persist() {
    let mut disk = Memory::new(Tables::default());
    disk.set_persist_takes(Duration::from_millis(5));
    let (clock, mut network, mut recorder) =
        (IdleClock::default(), TestNetwork::default(), TurnRecorder::default());
    let (clients, mut envelopes) = mailbox();
    let mut replies: Vec<_> = (0..100).map(|n| post(&clients, put(&format!("k/{n}")))).collect();
    drop(clients);

    let mut node = node(disk);
    let ended = run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await;

    assert_eq!(ended.unwrap(), LoopEnd::NoClients);
    assert_eq!(recorder.turns.len(), 1);
    assert_eq!(clock.0.lock().unwrap().waited, [Duration::from_millis(5)]);
    for reply in &mut replies {
        assert!(matches!(reply.try_take(), Some(Ok(Reply::Written { acked: 1, .. }))));
    }
}

/// A clock that lets clients run while the loop waits for its disk.
struct SharingClock(IdleClock);

#[async_trait]
impl Clock for SharingClock {
    fn now(&self) -> Now {
        self.0.now()
    }

    async fn sleep_until(&self, deadline: Option<Instant>) {
        self.0.sleep_until(deadline).await;
    }

    async fn wait(&self, duration: Duration) {
        self.0.wait(duration).await;
        for _ in 0..3 {
            tokio::task::yield_now().await;
        }
    }
}

/// The number of syncs in which each client makes 20 writes, and the time that the loop has waited for clients.
async fn syncs_of_clients(sync: Duration, has_second: bool) -> (u32, Duration) {
    let mut disk = Memory::default();
    disk.set_persist_takes(sync);
    let (clock, (first, mut envelopes)) = (SharingClock(IdleClock::default()), mailbox());
    let write = async |clients: Mailbox| {
        for _ in 0..20 {
            clients.ask(put("k")).await.unwrap();
        }
    };
    let (second, mut node, mut network) = (first.clone(), node(disk), TestNetwork::default());
    let late = async {
        tokio::task::yield_now().await;
        if has_second { write(second).await } else { drop(second) }
    };
    let nobody = &mut ();
    let ((), (), ended) = tokio::join!(biased; write(first), late, run(&mut node, &clock, &mut network, &mut envelopes, nobody));
    ended.unwrap();
    let state = clock.0.0.lock().unwrap();
    let syncs = state.waited.iter().filter(|time| **time == sync).count() as u32;
    (syncs, state.mono - sync * syncs)
}

#[tokio::test]
async fn clients_share_slow_syncs_and_neither_a_lone_client_nor_a_fast_disk_waits() {
    let (slow, fast) = (Duration::from_millis(8), Duration::from_millis(1));
    let (syncs, waited) = syncs_of_clients(slow, true).await;
    assert!(syncs <= 23 && waited <= slow / 4, "{syncs} syncs, {waited:?}");
    for (sync, has_second, writes) in [(slow, false, 20), (fast, true, 40)] {
        let (syncs, waited) = syncs_of_clients(sync, has_second).await;
        assert!((writes..=writes + 1).contains(&syncs) && waited.is_zero(), "{syncs} syncs, {waited:?}");
    }
}

#[tokio::test]
async fn turns_are_smaller_after_a_long_pause() {
    let mut disk = Memory::default();
    disk.set_persist_takes(Duration::from_millis(18));
    let (mut network, mut recorder) = (TestNetwork::default(), TurnRecorder::default());
    let (clients, mut envelopes) = mailbox();
    (0..1200).for_each(|_| drop(post(&clients, put("k"))));
    drop(clients);

    run(&mut node(disk), &IdleClock::default(), &mut network, &mut envelopes, &mut recorder).await.unwrap();

    assert_eq!(recorder.turns.iter().map(|turn| count(turn).2).collect::<Vec<_>>(), [1024, 128, 48]);
}

#[tokio::test]
async fn a_turn_handles_a_bounded_number_of_inputs_in_a_fixed_order() {
    let (clock, mut network, mut recorder) =
        (IdleClock::default(), TestNetwork::default(), TurnRecorder::default());
    network.inbound.lock().unwrap().extend((0..600).map(|nonce| (peer(), ping(nonce))));
    let (clients, mut envelopes) = mailbox();
    let replies: Vec<_> = (0..1500).map(|n| post(&clients, put(&format!("k/{n}")))).collect();
    drop(clients);

    let mut node = node(Memory::default());
    let ended = run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await;

    assert_eq!(ended.unwrap(), LoopEnd::NoClients);
    let counts: Vec<_> = recorder.turns.iter().map(|inputs| count(inputs)).collect();
    assert_eq!(counts, [(1, 256, 1024), (1, 256, 476)]);
    let order = |input: &Input| match input {
        Input::Tick => 0,
        Input::Message { .. } => 1,
        Input::Request { .. } => 2,
    };
    assert!(recorder.turns.iter().all(|inputs| inputs.is_sorted_by_key(order)));
    assert_eq!(replies.len(), 1500);
}

#[tokio::test]
async fn large_values_end_a_turn_before_its_maximum_count() {
    let (clock, mut network, mut recorder) =
        (IdleClock::default(), TestNetwork::default(), TurnRecorder::default());
    let (clients, mut envelopes) = mailbox();
    for n in 0..20 {
        let mut request = put(&format!("k/{n}"));
        if let Request::Put { value, .. } = &mut request {
            *value = vec![0; 1 << 20].into();
        }
        drop(post(&clients, request));
    }
    drop(clients);

    let mut node = node(Memory::default());
    run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await.unwrap();

    let requests: Vec<_> = recorder.turns.iter().map(|inputs| count(inputs).2).collect();
    assert_eq!(requests, [8, 8, 4]);
}

#[tokio::test]
async fn invalid_frames_are_dropped_and_later_frames_are_handled() {
    let (clock, mut network, mut recorder) =
        (IdleClock::default(), TestNetwork::default(), TurnRecorder::default());
    let mut damaged = ping(1).to_vec();
    *damaged.last_mut().unwrap() ^= 1;
    let frames = [Bytes::from_static(b"GET / HTTP/1.1"), damaged.into(), Bytes::new(), ping(2)];
    network.inbound.lock().unwrap().extend(frames.into_iter().map(|frame| (peer(), frame)));
    let (clients, mut envelopes) = mailbox();
    drop(clients);

    let mut node = node(Memory::default());
    run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await.unwrap();

    assert_eq!(recorder.invalid_frames, 3);
    assert_eq!(count(&recorder.turns[0]), (1, 1, 0));
}

#[tokio::test]
async fn a_message_in_parts_arrives_whole() {
    let (clock, mut network, mut recorder) =
        (IdleClock::default(), TestNetwork::default(), TurnRecorder::default());
    let refuse = Message::Refuse(Refuse { reason: "x".repeat(1 << 20) });
    let frames = codec::encode(&refuse, 9).unwrap();
    assert!(frames.len() > 16);
    network.inbound.lock().unwrap().extend(frames.into_iter().map(|frame| (peer(), frame)));
    let (clients, mut envelopes) = mailbox();
    drop(clients);

    let mut node = node(Memory::default());
    run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await.unwrap();

    assert!(matches!(&recorder.turns[0][1], Input::Message { message, .. } if *message == refuse));
}

#[tokio::test]
async fn a_failing_disk_ends_the_loop_without_outputs() {
    let (clock, mut network) = (IdleClock::default(), TestNetwork::default());
    let (clients, mut envelopes) = mailbox();
    let disk = FailingDisk { disk: Memory::default(), good: 1 };
    let mut node = Node::open(disk, settings(), [7; 32], clock.now()).unwrap();
    let mut reply = post(&clients, put("k"));

    let ended = run(&mut node, &clock, &mut network, &mut envelopes, &mut ()).await;

    assert!(matches!(ended, Err(StorageError::Disk(_))), "{ended:?}");
    assert!(network.sent.lock().unwrap().is_empty());
    assert_eq!(reply.try_take(), Some(Err(NoAnswer::Stopped)));
}

#[tokio::test]
async fn the_power_can_fail_between_persist_and_reply() {
    let (clock, mut network) = (IdleClock::default(), TestNetwork::default());
    let mut recorder = TurnRecorder { fail_at_reply: true, ..TurnRecorder::default() };
    let (clients, mut envelopes) = mailbox();
    let mut reply = post(&clients, put("k"));

    let mut node = node(Memory::default());
    let ended = run(&mut node, &clock, &mut network, &mut envelopes, &mut recorder).await;

    assert_eq!(ended.unwrap(), LoopEnd::PowerFailed);
    assert_eq!(reply.try_take(), Some(Err(NoAnswer::Stopped)));
    let disk = node.into_store().power_loss();
    assert_eq!(
        disk.scan(Table::Records, (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded), 9, false)
            .unwrap()
            .len(),
        1
    );
}

#[tokio::test]
async fn a_node_that_leaves_answers_first() {
    let (clock, mut network) = (IdleClock::default(), TestNetwork::default());
    let (clients, mut envelopes) = mailbox();
    let mut reply = post(&clients, Request::Leave { force: false });

    let ended = run(&mut node(Memory::default()), &clock, &mut network, &mut envelopes, &mut ()).await;

    assert_eq!(ended.unwrap(), LoopEnd::Left);
    assert_eq!(reply.try_take().unwrap().unwrap(), Reply::Done);
}

#[tokio::test]
async fn a_node_without_a_network_continues_to_serve_clients() {
    let clock = IdleClock::default();
    let mut network = TestNetwork { ends: true, ..TestNetwork::default() };
    let (clients, mut envelopes) = mailbox();
    let mut seeded = settings();
    seeded.seeds = vec![Address::new("127.0.0.1:8081").unwrap()];
    let mut node = Node::open(Memory::default(), seeded, [7; 32], clock.now()).unwrap();
    let sent = network.sent.clone();
    let client = async {
        while clock.now().mono < Instant(Duration::from_secs(60)) {
            tokio::task::yield_now().await;
        }
        let reply = clients.ask(Request::Status).await;
        drop(clients);
        reply
    };

    let nobody = &mut ();
    let (ended, reply) = tokio::join!(run(&mut node, &clock, &mut network, &mut envelopes, nobody), client);

    assert_eq!(ended.unwrap(), LoopEnd::NoClients);
    assert!(matches!(reply, Ok(Reply::Status(_))));
    assert!(!sent.lock().unwrap().is_empty(), "it keeps trying its seed");
    let sleeps = clock.0.lock().unwrap().sleeps;
    assert!(sleeps < 2000, "{sleeps} sleeps in a minute");
}

#[tokio::test]
async fn the_same_inputs_give_the_same_frames() {
    let mut runs = Vec::new();
    for _ in 0..2 {
        let (clock, mut network) = (IdleClock::default(), TestNetwork::default());
        network.inbound.lock().unwrap().extend((0..40).map(|nonce| (peer(), ping(nonce))));
        let (clients, mut envelopes) = mailbox();
        let replies: Vec<_> = (0..40).map(|n| post(&clients, put(&format!("k/{n}")))).collect();
        drop(clients);
        run(&mut node(Memory::default()), &clock, &mut network, &mut envelopes, &mut ()).await.unwrap();
        let replies: Vec<_> =
            replies.into_iter().map(|mut reply| reply.try_take().unwrap().unwrap()).collect();
        let sent = network.sent.lock().unwrap().clone();
        runs.push((sent, replies));
    }

    assert_eq!(runs[0], runs[1]);
}

#[test]
fn the_loop_may_run_on_any_thread() {
    fn is_send<T: Send>(_: T) {}
    let (clock, mut network) = (IdleClock::default(), TestNetwork::default());
    let (_, mut envelopes) = mailbox();
    is_send(run(&mut node(Memory::default()), &clock, &mut network, &mut envelopes, &mut ()));
}
