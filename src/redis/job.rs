//! A job: the commands that run in one transaction of the store. It is a single command, or those between `MULTI` and `EXEC`.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::arguments::CommandArguments;
use super::call::{CallEffects, CommandCall};
use super::catalogue::{CommandKind, CommandSpec};
use super::reply::{Protocol, REPLY_BYTES_MAX, RedisReply};
use super::rights::{ClientRights, NeededRight};
use super::shared::RedisShared;
use super::slow_log::SlowCommand;
use super::{conditions, needs, queues};
use crate::model::Key;
use crate::store::{Cause, HeldMark, KeyTransaction, RemoteCaller, ReplyRoom, StoreError};

/// A command with its words.
#[derive(Clone)]
pub(super) struct RedisCommand {
    pub spec: &'static CommandSpec,
    pub words: Vec<Bytes>,
}

pub(super) enum RedisJob {
    Single(RedisCommand),
    /// It runs only if no watched key has changed. A command without a function leaves a null among the replies.
    Exec {
        commands: Vec<RedisCommand>,
        watched: BTreeMap<Key, HeldMark>,
    },
}

/// The client of a job.
#[derive(Clone, Copy)]
pub(super) struct JobClient<'a> {
    pub rights: &'a ClientRights,
    pub database: u8,
    pub protocol: Protocol,
    pub room: &'a Arc<ReplyRoom>,
    /// Whether this is the first try of a blocking command, which has no place in the line of its keys yet.
    pub is_newcomer: bool,
}

/// A job with its own copy of its client.
pub(super) struct ClientJob {
    pub job: RedisJob,
    pub rights: ClientRights,
    pub database: u8,
    pub protocol: Protocol,
    pub room: Arc<ReplyRoom>,
    pub is_newcomer: bool,
    /// Set if the client is at another node.
    pub caller: Option<Arc<RemoteCaller>>,
}

pub(super) type JobResult = Result<JobOutcome, StoreError>;

/// The result of a job. This is a wire format.
#[derive(Serialize, Deserialize)]
pub(super) struct JobOutcome {
    pub reply: RedisReply,
    pub effects: CallEffects,
    /// The client's database after the job.
    pub database: u8,
}

impl RedisCommand {
    pub fn arguments(&self) -> CommandArguments<'_> {
        CommandArguments::new(self.spec.name, &self.words)
    }

    pub fn size(&self) -> usize {
        self.words.iter().map(|word| word.len() + 32).sum()
    }

    pub fn is_script(&self) -> bool {
        self.spec.right == NeededRight::Script
    }

    /// Whether a read finds one string, element or count, whatever the size of a collection.
    pub fn reads_one_value(&self) -> bool {
        const NAMES: [&str; 20] = [
            "exists",
            "expiretime",
            "get",
            "getrange",
            "hexists",
            "hget",
            "hlen",
            "hstrlen",
            "llen",
            "pexpiretime",
            "pttl",
            "scard",
            "sismember",
            "strlen",
            "substr",
            "ttl",
            "type",
            "xlen",
            "zcard",
            "zscore",
        ];
        NAMES.contains(&self.spec.name) && self.spec.key_names(&self.words).count() == 1
    }

    pub fn may_block(&self) -> bool {
        self.spec.collection().is_some() && (self.spec.name.starts_with('b') || self.spec.name == "xread")
    }

    fn run(&self, call: &mut CommandCall<'_, '_>) -> RedisReply {
        if self.spec.writes() && conditions::is_conditional(self.spec, &self.words) {
            call.transaction.make_conditional();
        }
        call.transaction.begin_command(self.spec.writes(), needs::of(self.spec, &self.words));
        self.spec.function().map_or(RedisReply::Null, |function| function(call, &mut self.arguments()).into())
    }
}

impl ClientJob {
    pub fn new(job: RedisJob, client: JobClient<'_>) -> Arc<ClientJob> {
        let JobClient { rights, database, protocol, room, is_newcomer } = client;
        Arc::new(ClientJob {
            job,
            rights: rights.clone(),
            database,
            protocol,
            room: Arc::clone(room),
            is_newcomer,
            caller: None,
        })
    }

    pub fn run(&self, transaction: &mut KeyTransaction<'_>, shared: &RedisShared) -> JobOutcome {
        if self.caller.is_some() {
            transaction.pass_holds(self.caller.clone());
        }
        self.job.run_timed(transaction, shared, self.client())
    }

    /// Runs a job that only reads on a blocking thread.
    pub async fn view_at_length(self: &Arc<Self>, shared: &Arc<RedisShared>) -> JobResult {
        let (job, own) = (Arc::clone(self), Arc::clone(shared));
        shared.store.view_at_length(&self.room, move |transaction| job.run(transaction, &own)).await
    }

    pub fn client(&self) -> JobClient<'_> {
        let ClientJob { ref rights, database, protocol, ref room, is_newcomer, .. } = *self;
        JobClient { rights, database, protocol, room, is_newcomer }
    }

    /// Another job of the same client.
    pub fn with(&self, job: RedisJob) -> Arc<ClientJob> {
        ClientJob::new(job, self.client())
    }

    /// The watched keys, and those that the commands name before any `SELECT`.
    pub fn keys(&self, shared: &RedisShared) -> Vec<Key> {
        let commands = self.job.commands().iter().take_while(|command| command.spec.name != "select");
        let names = commands.flat_map(|command| command.spec.key_names(&command.words));
        let keys = names.filter_map(|name| shared.key(&self.rights, self.database, name).ok());
        keys.chain(self.job.watched().into_iter().flat_map(BTreeMap::keys).cloned()).collect()
    }
}

impl RedisJob {
    pub fn commands(&self) -> &[RedisCommand] {
        match self {
            RedisJob::Single(command) => std::slice::from_ref(command),
            RedisJob::Exec { commands, .. } => commands,
        }
    }

    /// The watched keys, if there are any.
    pub fn watched(&self) -> Option<&BTreeMap<Key, HeldMark>> {
        match self {
            RedisJob::Exec { watched, .. } if !watched.is_empty() => Some(watched),
            _ => None,
        }
    }

    pub fn size(&self) -> usize {
        self.commands().iter().map(RedisCommand::size).sum()
    }

    /// Whether it is a single command that can run on a snapshot.
    pub fn is_read(&self) -> bool {
        matches!(self, RedisJob::Single(command) if matches!(command.spec.kind, CommandKind::Reads(_)))
    }

    pub fn may_write(&self) -> bool {
        self.commands().iter().any(|it| it.spec.writes() || it.is_script() && !it.spec.name.ends_with("_ro"))
    }

    /// Like [`RedisJob::run`], and notes a slow job for `SLOWLOG`.
    pub fn run_timed(
        &self,
        transaction: &mut KeyTransaction<'_>,
        shared: &RedisShared,
        client: JobClient<'_>,
    ) -> JobOutcome {
        static EXEC: [Bytes; 1] = [Bytes::from_static(b"EXEC")];
        let (began, mut outcome) = (shared.store.uptime(), self.run(transaction, shared, client));
        let words = if let RedisJob::Single(command) = self { &command.words[..] } else { &EXEC };
        outcome.effects.slow = SlowCommand::of(shared.store.uptime().since(began), words);
        outcome
    }

    pub fn run(
        &self,
        transaction: &mut KeyTransaction<'_>,
        shared: &RedisShared,
        JobClient { rights, database, protocol, is_newcomer, .. }: JobClient<'_>,
    ) -> JobOutcome {
        let effects = CallEffects::default();
        let mut call = CommandCall {
            transaction,
            shared,
            rights,
            database,
            protocol,
            is_newcomer,
            effects,
            script_use: None,
            #[cfg(feature = "lua")]
            script_commands: super::script_commands::SCRIPT_COMMANDS,
        };
        let reply = match self {
            RedisJob::Single(command) => {
                let reply = command.run(&mut call);
                queues::note_alone(&mut call, command.spec, &command.words);
                reply
            }
            RedisJob::Exec { commands, watched } => {
                exec(&mut call, commands, watched).unwrap_or_else(|error| {
                    call.transaction.fail(error);
                    RedisReply::Null
                })
            }
        };
        JobOutcome { reply, effects: call.effects, database: call.database }
    }
}

/// As in Redis, the error of one command does not stop the others.
fn exec(
    call: &mut CommandCall<'_, '_>,
    commands: &[RedisCommand],
    watched: &BTreeMap<Key, HeldMark>,
) -> Result<RedisReply, StoreError> {
    if !watched.is_empty() || conditions::reads_and_writes(commands.iter().map(|it| (it.spec, &it.words[..])))
    {
        call.transaction.make_conditional();
    }
    for (key, (maker, mark)) in watched {
        if maker.is_some() {
            return Err(StoreError::lacking(key));
        }
        if !call.transaction.is_unchanged(key, mark)? {
            return Ok(RedisReply::NullArray);
        }
    }
    let only_appends =
        watched.is_empty() && commands.iter().all(|it| queues::takes_nothing(call, it.spec, &it.words));
    let (mut replies, mut bytes) = (Vec::with_capacity(commands.len()), 0);
    for command in commands {
        let reply = command.run(call);
        if !only_appends {
            queues::note(call, command.spec, &command.words);
        }
        bytes += reply.size();
        if bytes > REPLY_BYTES_MAX {
            let text = "the replies of this transaction have more than 32 MiB; nothing was changed";
            return Err(StoreError::new(Cause::TooLarge(REPLY_BYTES_MAX), text));
        }
        if call.transaction.has_failed() {
            break;
        }
        replies.push(reply);
    }
    Ok(RedisReply::Array(replies))
}
