//! Converts between replies and the values of Lua, by the rules of Redis for RESP2.

use bytes::Bytes;
use mlua::{Lua, Table, Value};

use super::budget::{DEPTH_MAX, ScriptBudget};
use crate::redis::reply::{REPLY_BYTES_MAX, RedisReply, ReplyError};

pub(super) fn strings(lua: &Lua, words: &[Bytes]) -> mlua::Result<Table> {
    let table = lua.create_table_with_capacity(words.len(), 0)?;
    words.iter().try_for_each(|word| table.raw_push(lua.create_string(word)?))?;
    Ok(table)
}

/// The words of a command that a script calls.
pub(super) fn request(words: &Table, count: usize) -> mlua::Result<Result<Vec<Bytes>, ReplyError>> {
    let (mut request, mut bytes) = (Vec::with_capacity(count), 0);
    for place in 1..=count {
        let word = match words.raw_get(place)? {
            Value::String(text) => Bytes::copy_from_slice(&text.as_bytes()),
            Value::Integer(number) => number.to_string().into(),
            Value::Number(number) => number.to_string().into(),
            _ => return Ok(Err("ERR Lua redis lib command arguments must be strings or integers".into())),
        };
        bytes += word.len();
        if bytes > REPLY_BYTES_MAX {
            return Ok(Err("ERR the arguments of this command have more than 32 MiB".into()));
        }
        request.push(word);
    }
    Ok(if count > 0 {
        Ok(request)
    } else {
        Err("ERR Please specify at least one argument for this redis lib call".into())
    })
}

pub(super) fn to_lua(lua: &Lua, reply: RedisReply) -> mlua::Result<Value> {
    let field = |name, text: &[u8]| lua.create_table_from([(name, lua.create_string(text)?)]);
    Ok(match reply {
        RedisReply::Status(text) => Value::Table(field("ok", &text)?),
        RedisReply::Error(text) => Value::Table(field("err", text.as_bytes())?),
        RedisReply::Integer(number) => Value::Number(number as f64),
        RedisReply::Bulk(bytes) => Value::String(lua.create_string(bytes)?),
        RedisReply::Null | RedisReply::NullArray => Value::Boolean(false),
        RedisReply::Array(items)
        | RedisReply::Set(items)
        | RedisReply::Map(items)
        | RedisReply::Push(items) => {
            let table = lua.create_table_with_capacity(items.len(), 0)?;
            items.into_iter().try_for_each(|item| table.raw_push(to_lua(lua, item)?))?;
            Value::Table(table)
        }
    })
}

pub(super) fn to_reply(value: Value, budget: &ScriptBudget) -> mlua::Result<RedisReply> {
    ReplyBuilder { budget, bytes: 0 }.reply(value, 0)
}

/// A table can contain another one many times, so a reply can be far larger than its script's memory.
struct ReplyBuilder<'a> {
    budget: &'a ScriptBudget,
    bytes: usize,
}

impl ReplyBuilder<'_> {
    fn reply(&mut self, value: Value, depth: usize) -> mlua::Result<RedisReply> {
        let reply = match value {
            Value::Boolean(true) => RedisReply::Integer(1),
            Value::Integer(number) => RedisReply::Integer(number),
            Value::Number(number) => RedisReply::Integer(number as i64),
            Value::String(text) => RedisReply::Bulk(Bytes::copy_from_slice(&text.as_bytes())),
            Value::Table(_) if depth >= DEPTH_MAX => RedisReply::Error("ERR reached lua stack limit".into()),
            Value::Table(table) => match (table.raw_get("err")?, table.raw_get("ok")?) {
                (Value::String(text), _) => RedisReply::Error(text.to_string_lossy()),
                (_, Value::String(text)) => RedisReply::Status(Bytes::copy_from_slice(&text.as_bytes())),
                _ => {
                    self.bytes += RedisReply::Null.size();
                    let items = table.sequence_values().map(|item| self.reply(item?, depth + 1));
                    let items = items.collect::<mlua::Result<_>>()?;
                    return self.checked(RedisReply::Array(items));
                }
            },
            _ => RedisReply::Null,
        };
        self.bytes += reply.size();
        self.checked(reply)
    }

    fn checked(&self, reply: RedisReply) -> mlua::Result<RedisReply> {
        if self.bytes > REPLY_BYTES_MAX {
            return Err(self.budget.exceed("32 MiB in its reply"));
        }
        self.budget.check(1).map(|()| reply)
    }
}
