//! A node of the store is an actor like any other: it runs in the simulator that knows nothing of keys.
#![allow(clippy::unwrap_used, reason = "a failure fails the test")]

use std::time::Duration;

use reknit::internals::model::{Address, Key, Reply, Request};
use reknit::internals::node::{self, Node, Settings};
use reknit::internals::protocol::Message;
use reknit::internals::storage::Table;
use reknit::internals::storage::memory::{Memory, Tables};
use reknit_actor::{Actor, Disk, Fatal, Input, Instant, NodeId, Now, Output, Start};
use reknit_actor_sim::{Cluster, Draws, System, Verb, Violation, run, simulate};
use reknit_sim::scenario::WriteOptions;

/// A node that keeps its tables on the disk of an actor. `SYNCS` is false for one that forgets to sync.
struct StoreActor<const SYNCS: bool> {
    node: Node<Memory>,
    disk: Disk,
}

fn address(id: &NodeId) -> Address {
    Address::new(&format!("{id}:1")).unwrap()
}

impl<const SYNCS: bool> Actor for StoreActor<SYNCS> {
    type Config = ();
    type Message = Message;
    type Request = Request;
    type Reply = Reply;

    fn open(start: Start<()>) -> Result<Self, Fatal> {
        let mut tables = Tables::default();
        for table in Table::ALL {
            *tables.rows_mut(table) = start.disk.get(&format!("{table:?}"))?.unwrap_or_default();
        }
        let settings =
            Settings::new(start.id.clone(), address(&start.id), start.peers.iter().map(address).collect());
        let seed = reknit_sim::random::bytes(start.seed, "node");
        Ok(StoreActor { node: Node::open(Memory::new(tables), settings, seed, start.now)?, disk: start.disk })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        let input = match input {
            Input::Tick => node::Input::Tick,
            Input::Message { from, message } => node::Input::Message { from, message },
            Input::Request { id, request } => node::Input::Request { id, request },
        };
        Ok(self.node.handle(now, input)?)
    }

    fn flush(&mut self, now: Now) -> Result<Vec<Output<Self>>, Fatal> {
        let outputs = self.node.flush(now)?.outputs.into_iter().map(|output| match output {
            node::Output::Send { to, message } => {
                Output::Send { to: NodeId::new(&to.as_str()[..1]).unwrap(), message }
            }
            node::Output::Reply { id, reply } => Output::Reply { id, reply },
            node::Output::Event(event) => Output::Event(event),
            node::Output::Stop => Output::Stop,
        });
        for table in Table::ALL {
            self.disk.put(&format!("{table:?}"), self.node.store().tables().rows(table))?;
        }
        if SYNCS {
            self.disk.sync()?;
        }
        Ok(outputs.collect())
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.node.next_wakeup()
    }
}

#[derive(Default)]
struct Stores<const SYNCS: bool>;

impl<const SYNCS: bool> System for Stores<SYNCS> {
    type Actor = StoreActor<SYNCS>;
    const NODES: std::ops::RangeInclusive<usize> = 3..=3;
    const RUN_TIME: Duration = Duration::from_secs(10);
    const VERBS: &[Verb<Request>] = &[Verb {
        syntax: "put NODE KEY",
        meaning: "Writes a key.",
        read: |line| {
            let key = Key::new(line.take::<u64>("a number")?.to_string().into_bytes()).unwrap();
            Ok(reknit_sim::world::requests::put(key, "value", &WriteOptions::default(), None))
        },
    }];

    fn config(_: &NodeId) {}

    fn draw(&mut self, draws: &mut Draws) -> Option<String> {
        Some(format!("put {}", draws.number(1, 100)))
    }

    fn judge(&mut self, cluster: &Cluster<Self::Actor>) -> Result<(), Violation> {
        for call in cluster.history() {
            let (Request::Put { key, .. }, Some(Reply::Written { .. })) = (&call.request, call.reply())
            else {
                continue;
            };
            for (id, actor) in cluster.actors() {
                if !actor.node.store().tables().rows(Table::Records).contains_key(key.as_bytes()) {
                    return Err(Violation::new("lost-write", format!("node {id} lacks {key}")));
                }
            }
        }
        Ok(())
    }
}

#[test]
fn every_node_gets_every_confirmed_write() {
    let seeds = if std::env::var_os("REKNIT_ALL_CASES").is_some() { 10 } else { 2 };
    simulate::<Stores<true>>(&format!("seeds=0..{seeds} out=../target/sim"));
}

#[test]
fn a_node_that_does_not_sync_loses_a_write() {
    let report = run::<Stores<false>>("seeds=0..200 no-shrink out=../target/sim").unwrap();

    assert_eq!(report.failures[0].violation.code, "lost-write", "{}", report.text);
}
