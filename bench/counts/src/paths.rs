//! Hot paths of a node as separate programs, for counting instructions. They use the real storage engine.

use std::collections::VecDeque;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use reknit::internals::model::{
    Ack, Address, Condition, Instant, Key, NodeId, Now, Reply, Request, RequestId, WallTime,
};
use reknit::internals::node::{Input, Node, Output, Settings};
use reknit::internals::protocol::wire::codec::{self, Assembler};
use reknit::internals::storage::engine::Engine;
use reknit::internals::storage::rows;

use crate::stores::{Difference, Distribution, Store, chosen, keys};
use crate::sync_session;

/// A hot path with its description and its number of iterations per count.
pub struct HotPath {
    pub name: &'static str,
    pub about: &'static str,
    pub iterations: usize,
    run: fn(usize) -> Result<()>,
}

/// All hot paths.
pub const PATHS: [HotPath; 4] = [
    HotPath {
        name: "put",
        about: "one durable write in a turn of its own, which is mostly the cost of a turn",
        iterations: 100,
        run: put,
    },
    HotPath { name: "busy", about: "64 durable overwrites in one turn", iterations: 16, run: busy },
    HotPath {
        name: "push",
        about: "64 writes in one turn, pushed as frames, decoded, merged and made durable on a second node, confirmed",
        iterations: 8,
        run: push,
    },
    HotPath {
        name: "compare",
        about: "a sync session between two stores of 2,000 keys with 20 differences, with encoded messages",
        iterations: 4,
        run: compare,
    },
];

/// Runs a path `times` times.
pub fn run(name: &str, times: usize) -> Result<()> {
    let path =
        PATHS.iter().find(|path| path.name == name).with_context(|| format!("there is no path {name}"))?;
    (path.run)(times)
}

/// Number of keys before the first iteration.
const KEYS: u64 = 500;
/// Number of writes in a busy turn.
const BATCH: usize = 64;
const VALUE_BYTES: usize = 200;

fn put(times: usize) -> Result<()> {
    let folder = tempfile::tempdir_in(".")?;
    let mut one = SteppedNode::open(folder.path(), "a", &[])?;
    let mut now = START;
    let mut numbers = 0..;
    one.write(now, numbers.by_ref().take(KEYS as usize))?;
    for _ in 0..times {
        now = later(now, Duration::from_millis(1));
        one.write(now, numbers.by_ref().take(1))?;
    }
    Ok(())
}

fn busy(times: usize) -> Result<()> {
    let folder = tempfile::tempdir_in(".")?;
    let mut one = SteppedNode::open(folder.path(), "a", &[])?;
    let mut now = START;
    let mut numbers = (0..KEYS).cycle();
    one.write(now, numbers.by_ref().take(KEYS as usize))?;
    for _ in 0..times {
        now = later(now, Duration::from_millis(1));
        one.write(now, numbers.by_ref().take(BATCH))?;
    }
    Ok(())
}

fn push(times: usize) -> Result<()> {
    let folder = tempfile::tempdir_in(".")?;
    let mut pair =
        [SteppedNode::open(folder.path(), "a", &[])?, SteppedNode::open(folder.path(), "b", &["a"])?];
    let mut now = START;
    // Long enough to join and to complete a handshake.
    for _ in 0..100 {
        now = later(now, Duration::from_millis(100));
        pair.iter_mut().try_for_each(|peer| peer.turn(now, Vec::new()))?;
        deliver(&mut pair, now)?;
    }
    let mut numbers = 0..;
    pair[0].write(now, numbers.by_ref().take(KEYS as usize))?;
    deliver(&mut pair, now)?;
    for _ in 0..times {
        now = later(now, Duration::from_millis(1));
        pair[0].write(now, numbers.by_ref().take(BATCH))?;
        deliver(&mut pair, now)?;
    }
    let last = Key::from_path(&scattered_key(KEYS + (times * BATCH) as u64 - 1))?;
    ensure!(rows::record(pair[1].node.store(), &last)?.row().is_some(), "the last write was not pushed");
    Ok(())
}

fn compare(times: usize) -> Result<()> {
    let keys = keys(2000);
    let (mut a, mut b) = (Store::filled(&keys)?, Store::filled(&keys)?);
    let numbers = chosen(keys.len(), 20, Distribution::Scattered);
    for _ in 0..times {
        b.differ(&keys, &numbers, Difference::Missing)?;
        let cost = sync_session::run(&mut a, &mut b)?;
        ensure!(cost.entries == numbers.len(), "{} entries moved", cost.entries);
    }
    Ok(())
}

fn scattered_key(number: u64) -> String {
    format!("bench/{:016x}/{number:09}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

const START: Now = Now { mono: Instant(Duration::from_secs(1)), wall: WallTime(1_700_000_000_000) };

fn later(now: Now, by: Duration) -> Now {
    Now { mono: now.mono + by, wall: WallTime(now.wall.0 + by.as_millis() as u64) }
}

/// A node without a driver, with the frames from and to its peer.
struct SteppedNode {
    node: Node<Engine>,
    inbox: VecDeque<Bytes>,
    outbox: Vec<Bytes>,
    assembler: Assembler,
    messages: u64,
    requests: u64,
}

fn address(name: &str) -> Result<Address> {
    Ok(Address::new(&format!("{name}:1"))?)
}

impl SteppedNode {
    fn open(folder: &Path, name: &str, seeds: &[&str]) -> Result<SteppedNode> {
        let seeds = seeds.iter().map(|name| address(name)).collect::<Result<Vec<_>>>()?;
        let settings = Settings::new(NodeId::new(name)?, address(name)?, seeds);
        let engine = Engine::open(&folder.join(name))?;
        let node = Node::open(engine, settings, [name.as_bytes()[0]; 32], START)?;
        let (inbox, outbox) = (VecDeque::new(), Vec::new());
        Ok(SteppedNode { node, inbox, outbox, assembler: Assembler::default(), messages: 0, requests: 0 })
    }

    /// One turn in which clients write these keys.
    fn write(&mut self, now: Now, numbers: impl Iterator<Item = u64>) -> Result<()> {
        let value = Bytes::from(vec![b'v'; VALUE_BYTES]);
        let mut inputs = Vec::new();
        for number in numbers {
            self.requests += 1;
            let request = Request::Put {
                key: Key::from_path(&scattered_key(number))?,
                value: value.clone(),
                content_type: "text/plain".into(),
                ttl: None,
                condition: Condition::None,
                ack: Ack::Local,
                timeout: Duration::from_secs(5),
            };
            inputs.push(Input::Request { id: RequestId(self.requests), request });
        }
        self.turn(now, inputs)
    }

    /// One turn with a tick, the frames from the peer and these inputs. Its output waits in the outbox.
    fn turn(&mut self, now: Now, inputs: Vec<Input>) -> Result<()> {
        self.node.handle(now, Input::Tick)?;
        let from = NodeId::new(if self.node.id().as_str() == "a" { "b" } else { "a" })?;
        while let Some(frame) = self.inbox.pop_front() {
            if let Some(message) = self.assembler.push(frame)? {
                self.node.handle(now, Input::Message { from: from.clone(), message })?;
            }
        }
        for input in inputs {
            self.node.handle(now, input)?;
        }
        for output in self.node.flush(now)?.outputs {
            match output {
                Output::Send { message, .. } => {
                    self.messages += 1;
                    self.outbox.extend(codec::encode(&message, self.messages)?);
                }
                Output::Reply { reply: Reply::Written { .. }, .. } | Output::Event(_) => {}
                Output::Reply { reply, .. } => bail!("a write was answered with {reply:?}"),
                Output::Stop => bail!("the node stopped"),
            }
        }
        Ok(())
    }
}

/// Exchanges frames until both outboxes are empty.
fn deliver(pair: &mut [SteppedNode; 2], now: Now) -> Result<()> {
    while pair.iter().any(|peer| !peer.outbox.is_empty()) {
        for at in [0, 1] {
            let frames = std::mem::take(&mut pair[at].outbox);
            if !frames.is_empty() {
                pair[1 - at].inbox.extend(frames);
                pair[1 - at].turn(now, Vec::new())?;
            }
        }
    }
    Ok(())
}
