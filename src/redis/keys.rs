//! Commands for keys: deleting, times to live, and listings.

use std::time::Duration;

use super::RedisServer;
use super::arguments::CommandArguments;
use super::glob::{literal_prefix, matches};
use super::reply::{Reply, ReplyError, count, list, simple};
use super::write::{WriteOutcome, Writes};
use crate::model::{Condition, Key, Lifetime, Version};
use crate::store::{Cause, KeyRow, KeySpan, StoreError, Update, Visit, delete, remaining};

/// Maximum number of keys in the reply to `KEYS`.
const KEYS_MAX: usize = 100_000;

/// The conditions of `EXPIRE`.
#[derive(Default)]
struct ExpireOptions {
    /// `NX`: the value does not expire yet.
    if_forever: bool,
    /// `XX`: it expires already.
    if_limited: bool,
    /// `GT`: the new time is later.
    if_later: bool,
    /// `LT`: the new time is earlier.
    if_earlier: bool,
}

impl RedisServer {
    /// Runs a command for keys. `None` if `name` is no such command.
    pub(super) async fn run_key_command(
        &self,
        name: &str,
        arguments: &mut CommandArguments,
    ) -> Result<Option<Reply>, ReplyError> {
        Ok(Some(match name {
            "del" | "unlink" => {
                let requests = arguments.keys()?.into_iter().map(|key| delete(key, Condition::Exists));
                self.write(Writes { requests: requests.collect(), outcome: WriteOutcome::Count }).await?
            }
            "exists" => {
                let mut found = 0;
                for key in arguments.keys()? {
                    found += usize::from(!self.store.live_values(&key).await?.is_empty());
                }
                count(found)
            }
            "type" => {
                let is_there = !self.store.live_values(&arguments.key()?).await?.is_empty();
                simple(if is_there { "string" } else { "none" })
            }
            "expiretime" | "pexpiretime" => {
                let version = self.store.read_single(&arguments.key()?).await?;
                let unit = if name == "expiretime" { 1000 } else { 1 };
                Reply::Integer(match version.map(|version| version.expires_at) {
                    None => -2,
                    Some(None) => -1,
                    Some(Some(deadline)) => i64::try_from(deadline.0 / unit).unwrap_or(i64::MAX),
                })
            }
            "ttl" | "pttl" => self.time_to_live(name, &arguments.key()?).await?,
            "expire" | "pexpire" | "expireat" | "pexpireat" => self.expire(name, arguments).await?,
            "persist" => {
                let persist = |old: Option<&Version>| {
                    let old = old.filter(|old| old.expires_at.is_some());
                    Ok(old.map_or(Update::Nothing, |_| Update::Touch(Lifetime::Forever)))
                };
                count(usize::from(self.update(&arguments.key()?, persist).await?.1))
            }
            "keys" => {
                let pattern = arguments.bytes()?;
                arguments.check_prefix(literal_prefix(&pattern))?;
                list(self.keys(pattern).await?.iter().map(key_reply).collect())
            }
            "scan" => self.scan(arguments).await?,
            "dbsize" => {
                arguments.check_prefix(b"")?;
                count(usize::try_from(self.store.cluster_key_count().await?).unwrap_or(usize::MAX))
            }
            "randomkey" => {
                arguments.check_prefix(b"")?;
                let random = getrandom::u64().unwrap_or_default();
                self.store.random_key(random).await?.as_ref().map_or(Reply::Null, key_reply)
            }
            _ => return Ok(None),
        }))
    }

    /// All keys that match a pattern.
    async fn keys(&self, pattern: bytes::Bytes) -> Result<Vec<Key>, StoreError> {
        let span = KeySpan::prefix(literal_prefix(&pattern));
        let add = move |keys: &mut Vec<Key>, row: KeyRow| {
            if matches(&pattern, row.key.as_bytes()) && row.exists() {
                keys.push(row.key);
            }
            if keys.len() > KEYS_MAX {
                return Err(StoreError::new(
                    Cause::TooLarge(KEYS_MAX),
                    "more than 100000 keys match; use SCAN",
                ));
            }
            Ok(Visit::default())
        };
        self.store.scan_all(span, Vec::new(), add).await
    }

    async fn time_to_live(&self, name: &str, key: &Key) -> Result<Reply, ReplyError> {
        let version = self.store.read_single(key).await?;
        let now = self.store.now();
        Ok(Reply::Integer(match version.map(|version| remaining(&version, now)) {
            None => -2,
            Some(None) => -1,
            Some(Some(time)) => {
                let millis = i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
                if name == "ttl" { (millis + 500) / 1000 } else { millis }
            }
        }))
    }

    async fn expire(&self, name: &str, arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
        let (key, time) = (arguments.key()?, arguments.number()?);
        let unit = match name {
            "expire" => "EX",
            "pexpire" => "PX",
            "expireat" => "EXAT",
            _ => "PXAT",
        };
        let Lifetime::For(time) = arguments.until(unit, time, self.store.now())? else {
            return Err("ERR syntax error".into());
        };
        let options = ExpireOptions::read(arguments)?;
        let expire = |old: Option<&Version>| {
            let Some(old) = old else { return Ok(Update::Nothing) };
            let applies = options.apply(time, remaining(old, self.store.now()));
            Ok(match applies {
                false => Update::Nothing,
                true if time.is_zero() => Update::Delete,
                true => Update::Touch(Lifetime::For(time)),
            })
        };
        Ok(count(usize::from(self.update(&key, expire).await?.1)))
    }
}

impl ExpireOptions {
    fn read(arguments: &mut CommandArguments) -> Result<ExpireOptions, ReplyError> {
        let mut options = ExpireOptions::default();
        while let Some(option) = arguments.option() {
            *match option.as_str() {
                "NX" => &mut options.if_forever,
                "XX" => &mut options.if_limited,
                "GT" => &mut options.if_later,
                "LT" => &mut options.if_earlier,
                _ => return Err(ReplyError(format!("ERR Unsupported option {option}"))),
            } = true;
        }
        let ExpireOptions { if_forever, if_limited, if_later, if_earlier } = options;
        if if_forever && (if_limited || if_later || if_earlier) {
            return Err("ERR NX and XX, GT or LT options at the same time are not compatible".into());
        }
        if if_later && if_earlier {
            return Err("ERR GT and LT options at the same time are not compatible".into());
        }
        Ok(options)
    }

    /// Whether a value with this remaining time gets the new one.
    fn apply(&self, new: Duration, left: Option<Duration>) -> bool {
        (!self.if_forever || left.is_none())
            && (!self.if_limited || left.is_some())
            && (!self.if_later || left.is_some_and(|left| new > left))
            && (!self.if_earlier || left.is_none_or(|left| new < left))
    }
}

/// A key in a reply.
pub fn key_reply(key: &Key) -> Reply {
    Reply::BulkString(Some(key.clone().into()))
}
