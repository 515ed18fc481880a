//! Commands for values: `GET`, `SET` and their relatives.

use bytes::{Bytes, BytesMut};

use super::RedisServer;
use super::arguments::CommandArguments;
use super::reply::{Reply, ReplyError, count, list, ok};
use super::write::{WriteOutcome, Writes};
use crate::model::{Condition, Key, Lifetime, Request, Version, WallTime};
use crate::store::{BYTES_TYPE, Update, put};

/// Maximum size of the values in one reply, in bytes.
const REPLY_BYTES_MAX: usize = 32 << 20;

/// A command whose arguments were read.
pub enum Plan {
    /// Writes that need no old value.
    Writes(Writes),
    /// A `SET` or one of its relatives that needs old values.
    Set(Vec<SetCommand>, WriteOutcome),
    /// Any other command. Its arguments are still unread.
    Other,
}

/// The arguments of `SET`.
pub struct SetCommand {
    key: Key,
    value: Bytes,
    lifetime: Lifetime,
    condition: Condition,
    returns_old: bool,
}

impl RedisServer {
    /// Reads the arguments of a command that writes values and needs no old one.
    ///
    /// # Errors
    /// The arguments are invalid.
    pub(super) fn plan(&self, name: &str, arguments: &mut CommandArguments) -> Result<Plan, ReplyError> {
        let now = || self.store.now();
        let (commands, outcome) = match name {
            "set" => {
                let mut command = SetCommand::new(arguments.key()?, arguments.bytes()?);
                command.read_options(arguments, now)?;
                (vec![command], WriteOutcome::Ok)
            }
            "setnx" => {
                let command = SetCommand::new(arguments.key()?, arguments.bytes()?);
                (vec![SetCommand { condition: Condition::Absent, ..command }], WriteOutcome::Count)
            }
            "setex" | "psetex" => {
                let key = arguments.key()?;
                let lifetime = arguments.lifetime(if name == "setex" { "EX" } else { "PX" }, now())?;
                (vec![SetCommand { lifetime, ..SetCommand::new(key, arguments.bytes()?) }], WriteOutcome::Ok)
            }
            "mset" if arguments.len().is_multiple_of(2) => {
                let mut commands = Vec::with_capacity(arguments.len() / 2);
                while arguments.len() > 0 {
                    commands.push(SetCommand::new(arguments.key()?, arguments.bytes()?));
                }
                (commands, WriteOutcome::Ok)
            }
            "incr" | "decr" | "incrby" | "decrby" => {
                let key = arguments.key()?;
                let number = if name.ends_with("by") { arguments.number()? } else { 1 };
                let delta = if name.starts_with("incr") { Some(number) } else { number.checked_neg() };
                let delta = delta.ok_or(ReplyError::from("ERR decrement would overflow"))?;
                let request =
                    Request::Add { key, delta, lifetime: Lifetime::Keep, condition: Condition::None };
                return Ok(Plan::Writes(Writes { requests: vec![request], outcome: WriteOutcome::Number }));
            }
            "mset" => return Err("ERR wrong number of arguments for 'mset' command".into()),
            _ => return Ok(Plan::Other),
        };
        commands.iter().try_for_each(|command| self.store.check_size(&command.value))?;
        // A key with concurrent values keeps those that a write has not read.
        let needs_old = |command: &SetCommand| {
            let is_relative = command.returns_old || command.lifetime == Lifetime::Keep;
            is_relative || self.store.keeps_unread(&command.key)
        };
        if commands.iter().any(needs_old) {
            return Ok(Plan::Set(commands, outcome));
        }
        let requests = commands.into_iter().map(|command| {
            let SetCommand { key, value, lifetime, condition, .. } = command;
            let ttl = if let Lifetime::For(time) = lifetime { Some(time) } else { None };
            put(key, value, BYTES_TYPE.to_owned(), ttl, condition)
        });
        Ok(Plan::Writes(Writes { requests: requests.collect(), outcome }))
    }

    /// Runs a `SET` or one of its relatives that needs old values. Only `MSET` has several, and none with a condition.
    pub(super) async fn set(
        &self,
        commands: Vec<SetCommand>,
        outcome: WriteOutcome,
    ) -> Result<Reply, ReplyError> {
        let mut reply = Reply::Null;
        for SetCommand { key, value, lifetime, condition, returns_old } in commands {
            let set = |old: Option<&Version>| {
                let holds = match condition {
                    Condition::Absent => old.is_none(),
                    Condition::Exists => old.is_some(),
                    _ => true,
                };
                Ok(if holds { Update::Put(value.clone(), lifetime) } else { Update::Nothing })
            };
            let (old, is_set) = self.update(&key, set).await?;
            reply = match outcome {
                _ if returns_old => value_reply(old),
                WriteOutcome::Count => count(usize::from(is_set)),
                _ if is_set => ok(),
                _ => Reply::Null,
            };
        }
        Ok(reply)
    }

    /// Runs a command for values that is no blind write. `None` if `name` is no such command.
    pub(super) async fn run_string_command(
        &self,
        name: &str,
        arguments: &mut CommandArguments,
    ) -> Result<Option<Reply>, ReplyError> {
        if name == "mget" {
            return self.mget(arguments.keys()?).await.map(Some);
        }
        if !["get", "strlen", "getset", "getdel", "getex", "append"].contains(&name) {
            return Ok(None);
        }
        let key = arguments.key()?;
        let reply = match name {
            "get" => value_reply(self.store.read_single(&key).await?),
            "strlen" => count(self.store.read_single(&key).await?.map_or(0, |version| version.value.len())),
            "getset" => {
                let value = arguments.bytes()?;
                self.store.check_size(&value)?;
                value_reply(self.update(&key, |_| Ok(Update::Put(value.clone(), Lifetime::Forever))).await?.0)
            }
            "getdel" => {
                let delete = |old: Option<&Version>| Ok(old.map_or(Update::Nothing, |_| Update::Delete));
                value_reply(self.update(&key, delete).await?.0)
            }
            "getex" => self.getex(&key, arguments).await?,
            _ => self.append(&key, arguments.bytes()?).await?,
        };
        Ok(Some(reply))
    }

    async fn mget(&self, keys: Vec<Key>) -> Result<Reply, ReplyError> {
        let (mut values, mut bytes) = (Vec::with_capacity(keys.len()), 0);
        for key in keys {
            let version = self.store.read_single(&key).await?;
            bytes += version.as_ref().map_or(0, |version| version.value.len());
            if bytes > REPLY_BYTES_MAX {
                return Err("ERR these values have more than 32 MiB together; ask for fewer keys".into());
            }
            values.push(value_reply(version));
        }
        Ok(list(values))
    }

    async fn getex(&self, key: &Key, arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
        let lifetime = match arguments.option().as_deref() {
            None => return Ok(value_reply(self.store.read_single(key).await?)),
            Some("PERSIST") => Lifetime::Forever,
            Some(option @ ("EX" | "PX" | "EXAT" | "PXAT")) => arguments.lifetime(option, self.store.now())?,
            Some(_) => return Err("ERR syntax error".into()),
        };
        arguments.end()?;
        let touch = |old: Option<&Version>| Ok(old.map_or(Update::Nothing, |_| Update::Touch(lifetime)));
        Ok(value_reply(self.update(key, touch).await?.0))
    }

    async fn append(&self, key: &Key, end: Bytes) -> Result<Reply, ReplyError> {
        let joined = |old: Option<&Version>| {
            let old = old.map(|old| old.value.clone()).unwrap_or_default();
            let mut value = BytesMut::with_capacity(old.len() + end.len());
            value.extend_from_slice(&old);
            value.extend_from_slice(&end);
            value.freeze()
        };
        let append = |old: Option<&Version>| Ok(Update::Put(joined(old), Lifetime::Keep));
        let (old, _) = self.update(key, append).await?;
        Ok(count(joined(old.as_ref()).len()))
    }
}

impl SetCommand {
    fn new(key: Key, value: Bytes) -> SetCommand {
        let (lifetime, condition) = (Lifetime::Forever, Condition::None);
        SetCommand { key, value, lifetime, condition, returns_old: false }
    }

    fn read_options(
        &mut self,
        arguments: &mut CommandArguments,
        now: impl Fn() -> WallTime,
    ) -> Result<(), ReplyError> {
        while let Some(option) = arguments.option() {
            match (option.as_str(), self.lifetime, &self.condition) {
                ("NX", _, Condition::None) => self.condition = Condition::Absent,
                ("XX", _, Condition::None) => self.condition = Condition::Exists,
                ("GET", ..) => self.returns_old = true,
                ("KEEPTTL", Lifetime::Forever, _) => self.lifetime = Lifetime::Keep,
                (option @ ("EX" | "PX" | "EXAT" | "PXAT"), Lifetime::Forever, _) => {
                    self.lifetime = arguments.lifetime(option, now())?;
                }
                _ => return Err("ERR syntax error".into()),
            }
        }
        Ok(())
    }
}

fn value_reply(version: Option<Version>) -> Reply {
    version.map_or(Reply::Null, |version| Reply::BulkString(Some(version.value)))
}
