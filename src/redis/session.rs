//! One client: its database, its open transaction, and the order of its commands.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::activity::SessionFacts;
use super::blocking::{self, BlockedCommand};
use super::call::CallEffects;
use super::catalogue::{self, CommandKind, KeyPlaces};
use super::clients::{ClientCounters, ClientEvent};
use super::handshake::{ClientIdentity, ReplyMode};
use super::job::{ClientJob, JobClient, RedisCommand, RedisJob};
use super::listing::DatabaseListing;
use super::pipeline::{Pipeline, run_split};
use super::reply::{Protocol, RedisReply, ReplyError, ReplyResult, count, ok, simple, text};
use super::shared::{RedisSettings, RedisShared};
use super::slow_log::SlowCommand;
use super::subscriptions::Subscriptions;
use super::{describe, info, relay, sentinel, serve_jobs, split};
use crate::model::{Address, Instant, Key, Mode, NamedRefusal, Refusal};
use crate::store::{AwaitedWrites, Cause, HeldBytes, HeldMark, ReplyRoom, Store, StoreError};

/// Maximum size of the commands between `MULTI` and `EXEC`.
const QUEUED_BYTES_MAX: usize = 32 << 20;
/// Maximum number of keys that a client watches.
const WATCHED_MAX: usize = 65_536;
/// Number of keys in each part of a `DEL` or an `MSET` that is too large for one transaction.
const PART_KEYS: usize = 1000;

/// The Redis protocol of one node, without a socket. Clones share scripts, cursors and subscriptions.
#[derive(Clone)]
pub struct RedisService(pub(super) Arc<RedisShared>);

impl RedisService {
    /// Serves a store. `seed` decides all random choices.
    pub fn new(store: Store, seed: u64) -> RedisService {
        RedisService::with(store, seed, RedisSettings::default())
    }

    pub(crate) fn with(store: Store, seed: u64, settings: RedisSettings) -> RedisService {
        RedisService::at_port(store, seed, None, settings)
    }

    /// `port` has the number of the port and its maximum number of connections.
    pub(crate) fn at_port(
        store: Store,
        seed: u64,
        port: Option<(u16, usize)>,
        settings: RedisSettings,
    ) -> RedisService {
        RedisService(Arc::new(RedisShared::new(store, seed, port, settings)))
    }

    /// A new client. On a node without tokens, it has all rights.
    pub fn connect(&self) -> RedisSession {
        self.connect_from(String::new())
    }

    pub(super) fn connect_from(&self, address: String) -> RedisSession {
        let identity = ClientIdentity::new(&self.0, address);
        let (shared, counters) = (Arc::clone(&self.0), Arc::clone(&identity.counters));
        let dismissal = shared.clients.lock().dismissal(identity.id);
        let state =
            SessionState { dismissal, ..SessionState::new(identity, shared.store.byte_budget().hold()) };
        RedisSession { shared, counters, state }
    }

    /// Delivers the messages of other nodes to the subscribers, until the store is closed.
    pub async fn relay(&self) {
        relay::run(&self.0).await;
    }

    /// Runs the commands and calls that other nodes forward to this one, until the store is closed. One service of each
    /// node must do so. [`Server`](crate::Server) and [`TestCluster`](crate::TestCluster) have their own.
    pub async fn serve_calls(&self) {
        let shared = Arc::clone(&self.0);
        self.0.store.serve_calls(move |jobs, caller| serve_jobs::serve(shared, jobs, caller)).await;
    }

    /// Chooses the node for Sentinel clients together with the other nodes, until the store is closed.
    pub(crate) async fn run_sentinel(&self) {
        sentinel::run(&self.0).await;
    }

    /// Prepares a stop. If Sentinel clients use this node, the next one then has all their writes.
    pub(crate) async fn give_way(&self) {
        sentinel::before_stop(&self.0).await;
    }

    /// Runs the tasks that the clients of a port need, until the store is closed.
    pub(crate) async fn attend_port(&self) {
        tokio::join!(biased; self.relay(), self.run_sentinel());
    }

    /// The node that Sentinel clients get.
    #[cfg(feature = "simulation")]
    pub fn named_node(&self) -> Option<crate::model::NodeId> {
        self.0.sentinel.view.borrow().named.as_ref().map(|(id, _)| id.clone())
    }
}

/// A client of a [`RedisService`].
pub struct RedisSession {
    shared: Arc<RedisShared>,
    pub(super) counters: Arc<ClientCounters>,
    state: SessionState,
}

/// Takes the replies for a client.
pub(super) trait ReplySink: Send {
    fn add(&mut self, reply: RedisReply, protocol: Protocol);

    /// A subscriber is disconnected for this reason.
    fn add_cause(&mut self, error: RedisReply, protocol: Protocol) {
        self.add(error, protocol);
    }

    /// Whether the replies have to be sent before further commands run.
    fn is_full(&self) -> bool;
}

impl ReplySink for Vec<RedisReply> {
    fn add(&mut self, reply: RedisReply, _: Protocol) {
        self.push(reply.unpacked());
    }

    fn is_full(&self) -> bool {
        false
    }
}

struct SessionState {
    identity: ClientIdentity,
    reached_at: Option<Address>,
    /// The last command since [`SessionState::show_activity`].
    last_command: Option<&'static str>,
    database: u8,
    /// Set between `MULTI` and `EXEC`.
    queue: Option<CommandQueue>,
    /// The bytes of that queue, and of those that are running.
    queued: HeldBytes,
    room: Arc<ReplyRoom>,
    watched: BTreeMap<Key, HeldMark>,
    subscriptions: Option<Subscriptions>,
    /// The number of nodes for which `WAIT` waits, and its deadline.
    waits_for: Option<(i64, Option<Instant>)>,
    blocked: Option<Box<BlockedCommand>>,
    /// Closes when clients must move to another node. A client that uses this node as its Sentinel has none.
    dismissal: Option<oneshot::Receiver<()>>,
    is_closing: bool,
}

#[derive(Default)]
struct CommandQueue {
    commands: Vec<RedisCommand>,
    bytes: usize,
    /// Whether one of the commands changes the database.
    selects: bool,
    /// Whether a command was refused, so that `EXEC` must fail.
    is_spoiled: bool,
}

impl RedisSession {
    /// Runs a command, and returns its reply. `SUBSCRIBE` and its relatives have one reply for each channel.
    pub async fn ask(&mut self, command: Vec<Bytes>) -> Vec<RedisReply> {
        self.ask_all(vec![command]).await
    }

    /// Runs commands as a pipeline, and returns all replies.
    pub async fn ask_all(&mut self, commands: Vec<Vec<Bytes>>) -> Vec<RedisReply> {
        let (mut commands, mut replies) = (commands.into_iter().map(Ok), Vec::new());
        while self.run(&mut commands, &mut replies).await && !self.is_closing() {
            self.room().settle(0);
            self.unblock(&mut replies, std::future::pending()).await;
        }
        self.room().settle(0);
        replies
    }

    /// Waits for messages of the client's subscriptions. An error is the last one: the client has to connect again.
    pub async fn messages(&mut self) -> Vec<RedisReply> {
        let mut messages = Vec::new();
        while messages.is_empty() {
            self.wait_for_messages().await;
            self.take_messages(&mut messages, usize::MAX);
            if messages.is_empty() && self.is_closing() {
                messages.push(RedisReply::Error("ERR this session has ended; connect again".into()));
            }
        }
        messages
    }

    /// Runs requests in order. An error among them ends the session. Returns `false` if none is left, and `true` if the
    /// client waits, closes, or has to get its replies first.
    pub(super) async fn run(
        &mut self,
        requests: &mut (impl Iterator<Item = Result<Vec<Bytes>, ReplyError>> + Send),
        sink: &mut impl ReplySink,
    ) -> bool {
        let RedisSession { shared, counters, state } = self;
        if state.dismissal().is_some_and(|dismissal| dismissal.try_recv() == Err(TryRecvError::Closed)) {
            (state.dismissal, state.is_closing) = (None, true);
        }
        let _running = shared.sentinel.begin_session();
        let mut run = SessionRun {
            pipeline: Pipeline::new(shared, counters, state.identity.id),
            shared,
            counters,
            state,
            sink,
        };
        let is_paused = loop {
            if run.state.is_closing
                || run.state.waits_for.is_some()
                || run.state.blocked.is_some()
                || run.sink.is_full()
                || run.pipeline.is_full()
            {
                break true;
            }
            match requests.next() {
                None => break false,
                Some(Ok(words)) if run.state.identity.replies == ReplyMode::SkipOne => {
                    Box::pin(run.skipped_request(words)).await;
                }
                Some(Ok(words)) => run.request(words).await,
                Some(Err(error)) => {
                    run.state.is_closing = true;
                    run.reply(Err(error));
                }
            }
        };
        run.finish().await;
        run.state.queued.set(run.state.queue.as_ref().map_or(0, |queue| queue.bytes));
        run.state.show_activity(&run.shared.store);
        is_paused
    }

    /// The room for the client's replies.
    pub(super) fn room(&self) -> &ReplyRoom {
        &self.state.room
    }

    /// A further part of the byte budget for this client.
    pub(super) fn hold_bytes(&self) -> HeldBytes {
        self.state.queued.sibling()
    }

    /// Notes the address at which the client has reached this node.
    pub(super) fn reached_at(mut self, address: Option<Address>) -> RedisSession {
        self.state.identity.with_record(&self.shared, |record| record.reached_at.clone_from(&address));
        self.state.reached_at = address;
        self
    }

    pub(super) fn is_closing(&self) -> bool {
        self.state.is_closing
    }

    /// Whether the client has authenticated, or does not need to.
    pub(super) fn is_known(&self) -> bool {
        self.state.identity.rights.is_some()
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.state.waits_for.is_some() || self.waits_for_key()
    }

    pub(super) fn waits_for_key(&self) -> bool {
        self.state.blocked.is_some()
    }

    /// Waits for the reply to a `WAIT` or a blocking command, if one has begun. `stop` ends the session without a reply.
    pub(super) async fn unblock(&mut self, sink: &mut impl ReplySink, stop: impl Future<Output = ()>) {
        let SessionState { identity, waits_for, blocked, dismissal, is_closing, .. } = &mut self.state;
        let is_dismissable = blocked.is_some();
        let stop = async {
            tokio::select! {
                biased;
                () = stop => {}
                Some(_) = async { Some(dismissal.as_mut()?.await) }, if is_dismissable => {}
            }
            (*dismissal, *is_closing) = (None, true);
        };
        let reply = match (blocked.take(), waits_for.take()) {
            (Some(command), _) => Box::pin(command.wait(&self.shared, identity.id, stop)).await.transpose(),
            (_, Some((nodes, deadline))) => tokio::select! {
                biased;
                reply = wait(&self.shared.store, identity.connected, nodes, deadline) => Some(reply),
                () = stop => None,
            },
            (None, None) => None,
        };
        if let Some(reply) = reply {
            output(sink, identity)(reply.into());
            identity.end_skip();
        }
    }

    /// Waits until there may be messages, or the client must move to another node.
    pub(super) async fn wait_for_messages(&mut self) {
        let is_listening = self.state.is_listening();
        let SessionState { identity, subscriptions, dismissal, is_closing, .. } = &mut self.state;
        let dismissed = async { Some(dismissal.as_mut().filter(|_| !is_listening)?.await) };
        let filled = async {
            let (Some(subscriptions), Some(rights)) = (&*subscriptions, &identity.rights) else {
                return std::future::pending().await;
            };
            tokio::select! {
                biased;
                () = rights.revoked() => {}
                () = subscriptions.inbox.filled() => {}
            }
        };
        tokio::select! {
            biased;
            () = filled => {}
            Some(_) = dismissed => (*dismissal, *is_closing) = (None, true),
        }
    }

    /// Waits for room for the next messages. Subscribers share a message until each gets its own copy.
    pub(super) async fn reserve_for_messages(&mut self, bytes_min: usize) {
        let bytes = self.state.subscriptions.as_ref().map_or(0, |it| it.inbox.batch_bytes(bytes_min));
        if bytes > 0 && !self.state.room.try_reserve(bytes) {
            // After the longest wait, they go without room: no message may be missing.
            let _ = Box::pin(self.state.room.reserve(&self.shared.store, bytes)).await;
        }
    }

    /// Takes the first messages that reach `bytes_min` together.
    pub(super) fn take_messages(&mut self, sink: &mut impl ReplySink, bytes_min: usize) {
        self.state.take_messages(sink, bytes_min);
    }
}

impl Drop for RedisSession {
    fn drop(&mut self) {
        self.shared.clients.lock().remove(self.state.identity.id);
    }
}

impl fmt::Debug for RedisService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RedisService").finish_non_exhaustive()
    }
}

impl fmt::Debug for RedisSession {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RedisSession").field("id", &self.state.identity.id).finish_non_exhaustive()
    }
}

impl SessionState {
    fn new(identity: ClientIdentity, queued: HeldBytes) -> SessionState {
        let watched = BTreeMap::new();
        SessionState {
            identity,
            reached_at: None,
            last_command: None,
            database: 0,
            queue: None,
            room: ReplyRoom::new(queued.sibling()),
            queued,
            watched,
            subscriptions: None,
            waits_for: None,
            blocked: None,
            dismissal: None,
            is_closing: false,
        }
    }

    /// Lets `CLIENT LIST` see the present state.
    fn show_activity(&mut self, store: &Store) {
        let subscriptions = self.subscriptions.as_ref();
        let mut activity = self.identity.counters.activity();
        if let Some(name) = self.last_command.take() {
            activity.last_command = Some((name, store.uptime()));
        }
        activity.session = SessionFacts {
            database: self.database,
            protocol: self.identity.protocol,
            channels: subscriptions.map_or(0, Subscriptions::channel_count),
            patterns: subscriptions.map_or(0, Subscriptions::pattern_count),
            inbox: subscriptions.map(|it| Arc::clone(&it.inbox)),
            queued: self.queue.as_ref().map(|queue| queue.commands.len()),
            queued_bytes: self.queue.as_ref().map_or(0, |queue| queue.bytes),
            watched: self.watched.len(),
            is_blocked: self.blocked.is_some() || self.waits_for.is_some(),
        };
    }

    /// Clients of RESP2 take every reply for a message while they have subscriptions.
    fn is_listening(&self) -> bool {
        self.subscriptions.is_some() && self.identity.protocol == Protocol::Resp2
    }

    /// A client that only listens can stay, because messages reach all nodes.
    fn dismissal(&mut self) -> Option<&mut oneshot::Receiver<()>> {
        if self.is_listening() { None } else { self.dismissal.as_mut() }
    }

    fn client(&self) -> JobClient<'_> {
        let rights = self.identity.rights.as_ref().expect("commands for keys need a token");
        let protocol = self.identity.protocol;
        JobClient { rights, database: self.database, protocol, room: &self.room, is_newcomer: false }
    }

    /// Ends the session if a message is missing, or if the token was revoked.
    fn take_messages(&mut self, sink: &mut impl ReplySink, bytes_min: usize) {
        let Some(subscriptions) = &self.subscriptions else { return };
        let (mut messages, lost) = subscriptions.inbox.take(bytes_min);
        let mut error = lost.map(ReplyError::from);
        if let Err(revoked) = self.client().rights.allow(super::rights::NeededRight::Token) {
            (messages, error) = (Vec::new(), Some(revoked.into()));
        }
        if error.is_some() || subscriptions.len() == 0 {
            self.subscriptions = None;
        }
        self.is_closing |= error.is_some();
        for message in messages {
            sink.add(message, self.identity.protocol);
        }
        error.into_iter().for_each(|error| sink.add_cause(Err(error).into(), self.identity.protocol));
    }
}

/// A session while it runs a batch of requests.
struct SessionRun<'a, S> {
    shared: &'a Arc<RedisShared>,
    counters: &'a ClientCounters,
    state: &'a mut SessionState,
    pipeline: Pipeline<'a>,
    sink: &'a mut S,
}

/// Gives replies to a sink, and counts the errors.
fn output<'a>(
    sink: &'a mut impl ReplySink,
    identity: &'a ClientIdentity,
) -> impl FnMut(RedisReply) + Send + 'a {
    |reply| {
        identity.counters.add(ClientEvent::Error, usize::from(matches!(reply, RedisReply::Error(_))));
        if identity.replies == ReplyMode::On
            || matches!(reply, RedisReply::Push(_))
            || reply.ends_connection()
        {
            sink.add(reply, identity.protocol);
        }
    }
}

impl<S: ReplySink> SessionRun<'_, S> {
    async fn request(&mut self, words: Vec<Bytes>) {
        let command = match catalogue::admit(&words, self.state.identity.rights.as_ref()) {
            Ok(spec) => RedisCommand { spec, words },
            Err(error) => return self.refuse(error),
        };
        self.counters.add(ClientEvent::Command, 1);
        self.state.last_command = Some(command.spec.name);
        let (name, state) = (command.spec.name, &*self.state);
        if self.shared.sentinel.refuses_writes()
            && (command.spec.writes() || command.is_script() || name == "exec")
        {
            return self.refuse(StoreError::from(Refusal::Mode(Mode::Draining)).into());
        }
        match command.spec.kind {
            CommandKind::Control => Box::pin(self.control(command)).await,
            _ if state.queue.is_some() => {
                let bytes = state.queued.bytes() + command.size();
                if !state.queued.try_resize(bytes) {
                    // Other clients must not wait for the permits of its pipeline meanwhile.
                    self.finish().await;
                    Box::pin(self.state.queued.resize(bytes)).await;
                }
                match self.enqueue(command) {
                    Ok(()) => self.reply(Ok(simple("QUEUED"))),
                    Err(error) => self.refuse(error),
                }
            }
            _ if command.may_block() => Box::pin(self.block(command)).await,
            CommandKind::Reads(_) if name == "ping" && state.is_listening() => {
                let word = RedisReply::Bulk(command.words.get(1).cloned().unwrap_or_default());
                self.reply(Ok(RedisReply::Array(vec![text("pong"), word])));
            }
            CommandKind::Reads(_) if name == "ping" && self.shared.sentinel.is_too_full() => {
                self.reply(Err(
                    "MISCONF the disk of this node is full; it takes only writes that free space".into(),
                ));
            }
            CommandKind::Reads(_)
                if name == "ping" && matches!(Box::pin(self.shared.store.is_ready()).await, Ok(false)) =>
            {
                self.reply(Err("LOADING this node is catching up with its peers".into()));
            }
            CommandKind::Reads(_) if self.pipeline.takes_read(&command) => {
                self.send(RedisJob::Single(command)).await;
            }
            CommandKind::Reads(_) => {
                // A client must read what it has written.
                self.finish().await;
                let result = self.pipeline.view(RedisJob::Single(command), self.state.client()).await;
                let reply = result.map(|(reply, database)| {
                    self.state.database = database;
                    reply
                });
                self.reply(reply.map_err(ReplyError::from));
            }
            CommandKind::Writes(_) | CommandKind::Blind(_) if self.may_need_parts(&command) => {
                let reply = Box::pin(self.run_in_parts(command)).await;
                self.reply(reply);
            }
            CommandKind::Writes(_) | CommandKind::Blind(_) => self.send(RedisJob::Single(command)).await,
            CommandKind::Listing | CommandKind::Session => Box::pin(self.run_alone(command)).await,
        }
    }

    /// Runs the command after `CLIENT REPLY SKIP`.
    async fn skipped_request(&mut self, words: Vec<Bytes>) {
        self.state.identity.replies = ReplyMode::Skipping;
        self.request(words).await;
        self.finish().await;
        if self.state.blocked.is_none() && self.state.waits_for.is_none() {
            self.state.identity.end_skip();
        }
    }

    fn reply(&mut self, reply: ReplyResult) {
        if self.pipeline.is_empty() {
            output(self.sink, &self.state.identity)(reply.into());
        } else {
            self.pipeline.add_reply(reply.into());
        }
    }

    /// Answers a command that cannot run. Inside `MULTI`, none of the others will.
    fn refuse(&mut self, error: ReplyError) {
        if let Some(queue) = &mut self.state.queue {
            *queue = CommandQueue { is_spoiled: true, ..CommandQueue::default() };
        }
        self.reply(Err(error));
    }

    async fn send(&mut self, job: RedisJob) {
        self.pipeline.send(job, self.state.client(), &mut output(self.sink, &self.state.identity)).await;
    }

    async fn finish(&mut self) {
        if !self.pipeline.is_empty() {
            self.pipeline.finish(&mut output(self.sink, &self.state.identity)).await;
        }
    }

    /// Tries a blocking command on this node. Anything that takes longer happens while the connection is watched.
    async fn block(&mut self, mut command: RedisCommand) {
        // The words share their buffer with earlier requests, which must not stay in memory during the wait.
        command.words.iter_mut().for_each(|word| *word = Bytes::copy_from_slice(word));
        self.finish().await;
        let client = JobClient { is_newcomer: true, ..self.state.client() };
        let (began, job) = (self.shared.store.uptime(), ClientJob::new(RedisJob::Single(command), client));
        match blocking::try_here(self.shared, &job).await {
            Ok(outcome) if outcome.effects.blocked.is_none() => {
                self.pipeline.apply(outcome.effects);
                self.reply(Ok(outcome.reply));
            }
            Err(error) if !error.is_put_off() && !error.is(NamedRefusal::KeysApart) => {
                self.reply(Err(error.into()))
            }
            first => self.state.blocked = Some(Box::new(BlockedCommand { job, first, began })),
        }
    }

    fn enqueue(&mut self, command: RedisCommand) -> Result<(), ReplyError> {
        let JobClient { rights, .. } = self.state.client();
        let queue = self.state.queue.as_ref().expect("a transaction is open");
        // A `SELECT` can change the database of a key. The command checks its keys again when it runs.
        if !queue.selects {
            for name in command.spec.key_names(&command.words) {
                self.shared.key(rights, self.state.database, name)?;
            }
        }
        let queue = self.state.queue.as_mut().expect("a transaction is open");
        queue.bytes += command.size();
        queue.selects |= command.spec.name == "select";
        if queue.bytes > QUEUED_BYTES_MAX {
            return Err("ERR the commands of a transaction can have at most 32 MiB".into());
        }
        queue.commands.extend((!queue.is_spoiled).then_some(command));
        Ok(())
    }

    async fn control(&mut self, command: RedisCommand) {
        let state = &mut *self.state;
        let reply = match (command.spec.name, state.queue.is_some()) {
            ("multi", true) => Err("ERR MULTI calls can not be nested".into()),
            ("multi", false) => {
                state.queue = Some(CommandQueue::default());
                Ok(ok())
            }
            ("exec", true) => return self.exec().await,
            ("exec", false) => Err("ERR EXEC without MULTI".into()),
            ("discard", true) => {
                (state.queue, state.watched) = Default::default();
                Ok(ok())
            }
            ("discard", false) => Err("ERR DISCARD without MULTI".into()),
            ("watch", true) => Err("ERR WATCH inside MULTI is not allowed".into()),
            ("watch", false) => self.watch(command.arguments().rest()).await,
            ("quit", _) => {
                state.is_closing = true;
                Ok(ok())
            }
            _ => {
                self.finish().await;
                let state = &mut *self.state;
                (state.database, state.queue, state.watched, state.subscriptions) = Default::default();
                state.identity.reset(self.shared);
                Ok(simple("RESET"))
            }
        };
        self.reply(reply);
    }

    async fn watch(&mut self, names: &[Bytes]) -> ReplyResult {
        self.finish().await;
        if self.state.watched.len() + names.len() > WATCHED_MAX {
            return Err(ReplyError(format!("ERR a client can watch at most {WATCHED_MAX} keys")));
        }
        for name in names {
            let key = self.shared.key(self.state.client().rights, self.state.database, name)?;
            let mark = self.shared.store.held_mark(&key).await?;
            self.state.watched.entry(key).or_insert(mark);
        }
        Ok(ok())
    }

    async fn exec(&mut self) {
        let CommandQueue { commands, selects, is_spoiled, .. } = self.state.queue.take().unwrap_or_default();
        let watched = std::mem::take(&mut self.state.watched);
        if is_spoiled {
            return self.reply(Err("EXECABORT Transaction discarded because of previous errors.".into()));
        }
        let for_session =
            commands.iter().enumerate().filter(|(_, command)| command.spec.function().is_none());
        let for_session: Vec<_> = for_session.map(|(place, command)| (place, command.clone())).collect();
        let may_split = self.shared.settings.splits_transactions
            && self.shared.store.is_partitioned()
            && watched.is_empty();
        let pieces: Option<Vec<_>> =
            may_split.then(|| commands.iter().map(split::by_key).collect()).flatten();
        let job = RedisJob::Exec { commands, watched };
        if for_session.is_empty() && !selects && pieces.is_none() {
            return self.send(job).await;
        }
        self.finish().await;
        let (mut reply, database) = match self.pipeline.run(job, self.state.client()).await {
            Ok(outcome) => outcome,
            Err(error) => {
                let reply = match pieces.filter(|_| error.is(NamedRefusal::KeysApart)) {
                    Some(pieces) => {
                        run_split(self.shared, &mut self.pipeline, self.state.client(), pieces).await
                    }
                    None => Err(self.shared.refusal(error)),
                };
                return self.reply(reply);
            }
        };
        self.state.database = database;
        let mut further = Vec::new();
        if let RedisReply::Array(replies) = &mut reply {
            for (place, command) in for_session {
                let mut own = self.session_command(&command).await.into_iter();
                replies[place] = match self.state.waits_for.take() {
                    // As in Redis, a transaction does not wait.
                    Some(_) => wait(&self.shared.store, self.state.identity.connected, 0, None).await.into(),
                    None => own.next().unwrap_or(RedisReply::Null),
                };
                further.extend(own);
            }
        }
        std::iter::once(reply).chain(further).for_each(|reply| self.reply(Ok(reply)));
    }

    /// Whether a command could be refused as one transaction, although each of its keys can be written alone.
    fn may_need_parts(&self, command: &RedisCommand) -> bool {
        let words_max = if self.shared.store.is_partitioned() { 2 } else { PART_KEYS };
        command.words.len() > words_max && matches!(command.spec.name, "del" | "unlink" | "mset")
    }

    /// Runs a `DEL` or an `MSET` as one transaction. If it is too large, or no node holds all keys, it runs in parts.
    async fn run_in_parts(&mut self, command: RedisCommand) -> ReplyResult {
        self.finish().await;
        let (client, is_placed) = (self.state.client(), self.shared.store.is_partitioned());
        match self.pipeline.run(RedisJob::Single(command.clone()), client).await {
            Ok((reply, _)) => return Ok(reply),
            Err(error) => match error.cause() {
                Cause::TooLarge(_) | Cause::Refused(Refusal::TooLargeToForward(_)) => {}
                Cause::Refused(Refusal::Policy(_)) if is_placed => {}
                _ => return Err(error.into()),
            },
        }
        let step = if let KeyPlaces::Range { step, .. } = command.spec.keys { step } else { 1 };
        let mut joined = RedisReply::Null;
        let mut add = |reply| joined = split::join(std::mem::replace(&mut joined, RedisReply::Null), reply);
        for part in command.words[1..].chunks(step * if is_placed { 1 } else { PART_KEYS }) {
            let part = RedisCommand { spec: command.spec, words: [&command.words[..1], part].concat() };
            self.pipeline.send(RedisJob::Single(part), client, &mut add).await;
            if self.pipeline.is_full() {
                self.pipeline.finish(&mut add).await;
            }
        }
        self.pipeline.finish(&mut add).await;
        Ok(joined)
    }

    /// Runs a command that has no part in a pipeline.
    async fn run_alone(&mut self, command: RedisCommand) {
        self.finish().await;
        if matches!(command.spec.kind, CommandKind::Listing) {
            let JobClient { rights, database, room, .. } = self.state.client();
            let listing = DatabaseListing::read(self.shared, rights, database, &mut command.arguments());
            let (shared, began) = (self.shared, self.shared.store.uptime());
            let reply = async { listing?.run(shared, room).await }.await;
            self.reply(reply);
            let slow = SlowCommand::of(shared.store.uptime().since(began), &command.words);
            return self.pipeline.apply(CallEffects { slow, ..CallEffects::default() });
        }
        let replies = self.session_command(&command).await;
        if command.spec.name.contains("unsubscribe") {
            // No message of a channel may follow the end of its subscription.
            self.state.take_messages(self.sink, usize::MAX);
        }
        replies.into_iter().for_each(|reply| self.reply(Ok(reply)));
    }

    /// Runs a command that concerns no keys. `WAIT` has no reply yet.
    async fn session_command(&mut self, command: &RedisCommand) -> Vec<RedisReply> {
        let (shared, state, arguments) = (self.shared, &mut *self.state, &mut command.arguments());
        let reply = match command.spec.name {
            name if name.ends_with("subscribe") => {
                let (id, rights) = (state.identity.id, state.client().rights.clone());
                let subscriptions =
                    state.subscriptions.get_or_insert_with(|| Subscriptions::new(shared, id, rights));
                if name.contains("un") {
                    return subscriptions.remove(arguments);
                }
                return subscriptions.add(arguments).await.unwrap_or_else(|error| vec![Err(error).into()]);
            }
            "wait" => match (arguments.number(), arguments.number().map(u64::try_from)) {
                (Ok(nodes), Ok(Ok(millis))) => {
                    let deadline = shared.store.uptime() + Duration::from_millis(millis);
                    state.waits_for = Some((nodes, (millis > 0).then_some(deadline)));
                    return Vec::new();
                }
                (Err(error), _) | (_, Err(error)) => Err(error),
                (_, Ok(Err(_))) => Err("ERR timeout is negative".into()),
            },
            "unwatch" => {
                state.watched.clear();
                Ok(ok())
            }
            "sentinel" => {
                state.dismissal = None;
                sentinel::sentinel(shared, state.reached_at.as_ref(), arguments).await
            }
            "role" => sentinel::role(shared).await,
            "auth" => state.identity.auth(shared, arguments.rest()),
            "hello" => state.identity.hello(shared, arguments),
            "client" => {
                state.show_activity(&shared.store);
                state.identity.client(shared, arguments)
            }
            "command" => describe::command(arguments),
            "slowlog" => shared.slow_log.lock().command(arguments),
            "config" => describe::config(shared, arguments).await,
            "pubsub" => relay::pubsub(shared, state.client().rights, arguments).await,
            _ => info::info(shared, arguments).await,
        };
        if let (Some(subscriptions), Some(rights)) = (&state.subscriptions, &state.identity.rights) {
            subscriptions.inbox.set_rights(rights.clone());
        }
        vec![reply.into()]
    }
}

/// Waits until this many other nodes have all writes that this node has made so far. Returns their number.
async fn wait(store: &Store, connected: Instant, nodes: i64, deadline: Option<Instant>) -> ReplyResult {
    let (mut writes, wanted) = (AwaitedWrites::since(connected), usize::try_from(nodes).unwrap_or(0));
    loop {
        let left = deadline.map_or(Duration::MAX, |deadline| deadline.since(store.uptime()));
        let copies = store.copies(&mut writes, wanted, left).await?;
        if copies >= wanted || left.is_zero() {
            return Ok(count(copies));
        }
    }
}
