//! A register on majorities (H. Attiya, A. Bar-Noy, D. Dolev: Sharing memory robustly in message-passing systems, 1995).
//!
//! The variable `BUG` plants a mistake. The random runs were not tuned for these, so they measure the search.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use reknit_actor::{Actor, Fatal, Input, Instant, NodeId, Now, Output, RequestId, Start, Timers};
use reknit_actor_sim::{Cluster, Draws, Model, System, Verb, Violation, linearizable};
use serde::{Deserialize, Serialize};

const REPEAT_AFTER: Duration = Duration::from_millis(300);

fn has_bug(name: &str) -> bool {
    static BUG: LazyLock<String> = LazyLock::new(|| std::env::var("BUG").unwrap_or_default());
    *BUG == name
}

/// The number of its node's start, and its own number since then.
type OperationId = (u64, u64);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Tagged {
    /// A count, and the node and the operation that have written the value.
    tag: (u64, String, OperationId),
    value: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Message {
    Query(OperationId, u8),
    Found(OperationId, Tagged),
    Store(OperationId, u8, Tagged),
    Stored(OperationId),
}

/// A register, and its new value unless this is a read.
type Request = (u8, Option<u64>);

struct Operation {
    client: RequestId,
    request: Request,
    latest: Tagged,
    is_storing: bool,
    answered: Vec<NodeId>,
}

struct Replica {
    start: Start<()>,
    last: OperationId,
    operations: BTreeMap<OperationId, Operation>,
    /// The values that only `BUG=stores-in-memory` keeps here.
    cache: BTreeMap<u8, Tagged>,
    timers: Timers<OperationId>,
    outputs: Vec<Output<Self>>,
}

impl Replica {
    fn ask_all(&mut self, now: Now, id: OperationId) {
        let Operation { request: (register, _), latest, is_storing, .. } = &self.operations[&id];
        let message = if *is_storing {
            Message::Store(id, *register, latest.clone())
        } else {
            Message::Query(id, *register)
        };
        let all = self.start.peers.iter().chain([&self.start.id]);
        self.outputs.extend(all.map(|to| Output::Send { to: to.clone(), message: message.clone() }));
        self.timers.set(id, now.mono + REPEAT_AFTER);
    }

    fn stored(&self, register: u8) -> Result<Tagged, Fatal> {
        Ok(self
            .cache
            .get(&register)
            .cloned()
            .or(self.start.disk.get(&register.to_string())?)
            .unwrap_or_default())
    }

    fn store(&mut self, register: u8, new: Tagged) -> Result<(), Fatal> {
        if has_bug("stores-in-memory") && new.tag > self.stored(register)?.tag {
            self.cache.insert(register, new);
        } else if has_bug("stores-older-values") || new.tag > self.stored(register)?.tag {
            self.start.disk.put(&register.to_string(), &new)?;
        }
        Ok(())
    }

    /// Counts the answer to a query, which has `found` a value, or to a store.
    fn on_answer(&mut self, now: Now, from: NodeId, id: OperationId, found: Option<Tagged>) {
        let Some(operation) = self.operations.get_mut(&id).filter(|it| it.is_storing == found.is_none())
        else {
            return;
        };
        if !operation.answered.contains(&from) || has_bug("counts-twice") {
            operation.answered.push(from);
        }
        if let Some(found) = found.filter(|found| found.tag > operation.latest.tag) {
            operation.latest = found;
        }
        if 2 * operation.answered.len() <= self.start.peers.len() + 1 {
            return;
        }
        if operation.is_storing || operation.request.1.is_none() && has_bug("reads-without-store") {
            self.outputs.push(Output::Reply { id: operation.client, reply: operation.latest.value });
            self.operations.remove(&id);
            self.timers.cancel(&id);
            return;
        }
        if let Some(value) = operation.request.1 {
            let unique = if has_bug("tag-reused") { (0, 0) } else { id };
            operation.latest =
                Tagged { tag: (operation.latest.tag.0 + 1, self.start.id.to_string(), unique), value };
        }
        (operation.is_storing, operation.answered) = (true, Vec::new());
        self.ask_all(now, id);
    }
}

impl Actor for Replica {
    type Config = ();
    type Message = Message;
    type Request = Request;
    type Reply = u64;

    fn open(mut start: Start<()>) -> Result<Self, Fatal> {
        let starts = start.disk.get("starts")?.unwrap_or(0_u64) + u64::from(!has_bug("ids-reused"));
        start.disk.put("starts", &starts)?;
        let (operations, cache, timers, outputs) = Default::default();
        Ok(Replica { start, last: (starts, 0), operations, cache, timers, outputs })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Tick => self.timers.take_due(now.mono).into_iter().for_each(|id| self.ask_all(now, id)),
            Input::Request { id: client, request } => {
                let (latest, is_storing, answered) = Default::default();
                self.last.1 += 1;
                self.operations
                    .insert(self.last, Operation { client, request, latest, is_storing, answered });
                self.ask_all(now, self.last);
            }
            Input::Message { from, message } => match message {
                Message::Query(id, register) => {
                    let message = Message::Found(id, self.stored(register)?);
                    self.outputs.push(Output::Send { to: from, message });
                }
                Message::Store(id, register, new) => {
                    self.store(register, new)?;
                    self.outputs.push(Output::Send { to: from, message: Message::Stored(id) });
                }
                Message::Found(id, found) => self.on_answer(now, from, id, Some(found)),
                Message::Stored(id) => self.on_answer(now, from, id, None),
            },
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        self.start.disk.sync()?;
        Ok(std::mem::take(&mut self.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.timers.next_wakeup()
    }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Register(u64);

impl Model for Register {
    type Request = Request;
    type Reply = u64;

    fn apply(&mut self, (_, new): &Request) -> u64 {
        self.0 = new.unwrap_or(self.0);
        self.0
    }

    fn is_read((_, new): &Request) -> bool {
        new.is_none()
    }

    fn object((register, _): &Request) -> String {
        register.to_string()
    }
}

#[derive(Default)]
struct Registers {
    requests: u64,
}

impl System for Registers {
    type Actor = Replica;
    const VERBS: &[Verb<Request>] = &[
        Verb {
            syntax: "write NODE REGISTER VALUE",
            meaning: "Sets a register.",
            read: |line| Ok((line.take("a register")?, Some(line.take("a value")?))),
        },
        Verb {
            syntax: "read NODE REGISTER",
            meaning: "Reads it.",
            read: |line| Ok((line.take("a register")?, None)),
        },
    ];

    fn config(_: &NodeId) {}

    fn draw(&mut self, draws: &mut Draws) -> Option<String> {
        self.requests += 1;
        let register = self.requests / 20;
        Some(if draws.chance(40) {
            format!("write {register} {}", self.requests)
        } else {
            format!("read {register}")
        })
    }

    fn judge(&mut self, cluster: &Cluster<Replica>) -> Result<(), Violation> {
        linearizable::<Register>(cluster.history())
    }
}

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<Registers>()
}
