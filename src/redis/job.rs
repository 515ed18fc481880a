//! A job: the commands that run in one transaction of the store. It is a single command, or those between `MULTI` and `EXEC`.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::arguments::CommandArguments;
use super::call::{CallEffects, CommandCall};
use super::catalogue::CommandSpec;
use super::reply::{REPLY_BYTES_MAX, RedisReply};
use super::rights::ClientRights;
use super::shared::RedisShared;
use crate::model::Key;
use crate::store::{Cause, KeyMark, KeyTransaction, StoreError};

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
        watched: BTreeMap<Key, KeyMark>,
    },
}

/// The result of a job.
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

    /// Whether the command may fail or mean something else below the highest cluster level.
    pub fn needs_level(&self, database: u8) -> bool {
        const BEGINNINGS: [&str; 10] =
            ["incr", "decr", "expire", "pexpire", "persist", "getex", "eval", "pub", "move", "copy"];
        let is_marked = |name: &Bytes| Key::named(database, name).is_ok_and(|key| key.is_marked());
        BEGINNINGS.iter().any(|beginning| self.spec.name.starts_with(beginning))
            || self.spec.name == "select" && self.words[1] != "0"
            || self.spec.key_names(&self.words).any(is_marked)
    }

    fn run(&self, call: &mut CommandCall<'_, '_>) -> RedisReply {
        call.transaction.begin_command(self.spec.writes());
        self.spec.function().map_or(RedisReply::Null, |function| function(call, &mut self.arguments()).into())
    }
}

impl RedisJob {
    pub fn size(&self) -> usize {
        match self {
            RedisJob::Single(command) => command.size(),
            RedisJob::Exec { commands, .. } => commands.iter().map(RedisCommand::size).sum(),
        }
    }

    pub fn run(
        &self,
        transaction: &mut KeyTransaction<'_>,
        shared: &RedisShared,
        rights: &ClientRights,
        database: u8,
    ) -> JobOutcome {
        let effects = CallEffects::default();
        let mut call = CommandCall { transaction, shared, rights, database, effects, script_use: None };
        let reply = match self {
            RedisJob::Single(command) => command.run(&mut call),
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
    watched: &BTreeMap<Key, KeyMark>,
) -> Result<RedisReply, StoreError> {
    for (key, mark) in watched {
        if !call.transaction.is_unchanged(key, mark)? {
            return Ok(RedisReply::NullArray);
        }
    }
    let (mut replies, mut bytes) = (Vec::with_capacity(commands.len()), 0);
    for command in commands {
        let reply = command.run(call);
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
