//! Runs an actor for real: on a thread of its own, over TCP, with a disk in a file.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use crate::actor::{decode, encode, take_turn};
use crate::mailbox::{Mailbox, mailbox};
use crate::run::{Emitted, Turns, run};
use crate::system_clock::SystemClock;
use crate::tcp::{Members, TcpNetwork};
use crate::{
    Actor, Address, Clock, Event, Fatal, Input, Instant, Level, Network, NoAnswer, NodeId, Now, Output,
    RequestId, Start, disk_file,
};

/// Maximum number of requests that an actor may leave unanswered. Beyond it, the actor ends with an error.
const UNANSWERED_MAX: usize = 100_000;

/// Starts the node `id` of a cluster. `members` are the names and addresses of all nodes, including this one.
///
/// The actor gets a thread of its own, because its disk blocks. Its connections are tasks of the calling tokio runtime.
/// They are neither authenticated nor encrypted, so use a network that you trust. Events go to the crate `tracing`.
///
/// # Errors
/// A name or an address is invalid, the address is in use, the disk cannot be opened, or [`Actor::open`] fails.
pub async fn serve<A>(
    id: &str,
    members: &[(&str, &str)],
    data_dir: impl AsRef<Path>,
    config: A::Config,
) -> Result<Running<A>, Fatal>
where
    A: Actor<Config: Send, Request: Send, Reply: Send> + 'static,
{
    let (id, members, data_dir) = (NodeId::new(id)?, checked(members)?, data_dir.as_ref().to_owned());
    let address =
        members.get(&id).ok_or_else(|| format!("node {id} is not among the members {members:?}"))?;
    let listener = TcpListener::bind(address.as_str()).await;
    let listener = listener.map_err(|error| format!("cannot listen on {address}: {error}"))?;
    let mut tasks = JoinSet::new();
    let mut network = TcpNetwork::start(&id, &members, listener, &mut tasks);
    let (mailbox, mut requests) = mailbox();
    let ((opened, has_opened), (ended, end)) = (oneshot::channel(), oneshot::channel());
    let thread = std::thread::Builder::new().name(format!("actor {id}"));
    let work = move || -> Result<(), Fatal> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
        let clock = SystemClock::start();
        let start = Start {
            peers: members.keys().filter(|peer| **peer != id).cloned().collect(),
            config,
            disk: disk_file::open(&data_dir, &id)?,
            seed: RandomState::new().hash_one(&id),
            now: clock.now(),
            id: id.clone(),
        };
        let mut served = Served { actor: A::open(start)?, id, members, unanswered: 0 };
        let _ = opened.send(());
        let result = runtime.block_on(run(&mut served, &clock, &mut network, &mut requests));
        result
            .map(drop)
            .inspect_err(|error| tracing::error!(node = %served.id, event = "actor-failed", "{error}"))
    };
    thread.spawn(move || drop(ended.send(work())))?;
    let running = Running { mailbox, tasks, end };
    match has_opened.await {
        Ok(()) => Ok(running),
        Err(_) => Err(running.stop().await.expect_err("only an error comes before the opening")),
    }
}

fn checked(members: &[(&str, &str)]) -> Result<Members, Fatal> {
    let mut known = BTreeMap::new();
    for (id, address) in members {
        let (id, address) = (NodeId::new(id)?, Address::new(address)?);
        if known.contains_key(&id) || known.values().any(|other| *other == address) {
            return Err(format!("the name or the address of member {id} at {address} is given twice").into());
        }
        known.insert(id, address);
    }
    Ok(known.into())
}

/// An actor that [`serve`] has started. Dropping it stops the actor without waiting.
pub struct Running<A: Actor> {
    mailbox: Mailbox<A::Request, A::Reply>,
    tasks: JoinSet<()>,
    end: oneshot::Receiver<Result<(), Fatal>>,
}

impl<A: Actor> Running<A> {
    /// Sends a request and waits for the reply.
    ///
    /// # Errors
    /// Too many requests are waiting, or the actor has ended. [`Running::stop`] returns the cause of its end.
    pub async fn ask(&self, request: A::Request) -> Result<A::Reply, NoAnswer> {
        self.mailbox.ask(request).await
    }

    /// Stops the actor after its current turn, and closes its disk and its port.
    ///
    /// # Errors
    /// The actor had ended with an error or a panic.
    pub async fn stop(mut self) -> Result<(), Fatal> {
        drop(self.mailbox);
        let end = self.end.await;
        self.tasks.shutdown().await;
        end.unwrap_or_else(|_| Err("the actor panicked".into()))
    }
}

/// An actor with the wire format of [`serve`].
struct Served<A> {
    actor: A,
    id: NodeId,
    members: Members,
    unanswered: usize,
}

impl<A: Actor> Served<A> {
    fn log(&self, Event { level, name, text }: Event) {
        match level {
            Level::Info => tracing::info!(node = %self.id, event = name, "{text}"),
            Level::Warn => tracing::warn!(node = %self.id, event = name, "{text}"),
            Level::Error => tracing::error!(node = %self.id, event = name, "{text}"),
        }
    }
}

impl<A: Actor> Turns for Served<A> {
    type Input = Input<A>;
    type Output = Output<A>;
    type Request = A::Request;
    type Reply = A::Reply;
    type Error = Fatal;

    fn tick() -> Input<A> {
        Input::Tick
    }

    fn request(id: RequestId, request: A::Request) -> Input<A> {
        Input::Request { id, request }
    }

    fn request_bytes(request: &A::Request) -> usize {
        size_of_val(request)
    }

    fn receive(&mut self, from: NodeId, frame: Bytes) -> Option<Input<A>> {
        let warn = |text| self.log(Event { level: Level::Warn, name: "frame-dropped", text });
        let message = decode(&frame).map_err(|error| warn(format!("from {from}: {error}"))).ok()?;
        Some(Input::Message { from, message })
    }

    fn turn(&mut self, now: Now, inputs: Vec<Input<A>>) -> Result<(Duration, Vec<Output<A>>), Fatal> {
        if self.unanswered > UNANSWERED_MAX {
            return Err(format!("the actor has left more than {UNANSWERED_MAX} requests unanswered").into());
        }
        self.unanswered += inputs.iter().filter(|input| matches!(input, Input::Request { .. })).count();
        Ok((Duration::ZERO, take_turn(&mut self.actor, now, inputs)?))
    }

    fn emit(&mut self, output: Output<A>, network: &mut dyn Network) -> Emitted<A::Reply> {
        match output {
            Output::Send { to, message } => {
                let address = self.members.get(&to).ok_or_else(|| format!("{to} is no member"));
                if let Err(text) =
                    address.and_then(|to| encode(&message).map(|frame| network.send(to, frame)))
                {
                    self.log(Event { level: Level::Error, name: "message-not-sent", text });
                }
            }
            Output::Reply { id, reply } => {
                self.unanswered = self.unanswered.saturating_sub(1);
                return Emitted::Reply(id, reply);
            }
            Output::Event(event) => self.log(event),
            Output::Stop => return Emitted::Stop,
        }
        Emitted::Done
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.actor.next_wakeup()
    }
}
