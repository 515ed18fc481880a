//! Converts between replies and the values of Lua, by the rules of Redis. Scripts get replies in RESP2, until they
//! call `redis.setresp(3)`.

use bytes::Bytes;
use itertools::Itertools;
use mlua::{Lua, Table, Value};

use super::budget::{DEPTH_MAX, ScriptBudget};
use crate::redis::arguments::float;
use crate::redis::number::number_text;
use crate::redis::reply::{REPLY_BYTES_MAX, RedisReply, ReplyError};

pub(super) fn strings(lua: &Lua, budget: &ScriptBudget, words: &[Bytes]) -> mlua::Result<Table> {
    let table = lua.create_table_with_capacity(words.len(), 0)?;
    words.iter().try_for_each(|word| table.raw_push(budget.string(lua, word)?))?;
    Ok(table)
}

/// The words of a command that a script calls.
pub(super) fn request(words: &Table, count: usize) -> mlua::Result<Result<Vec<Bytes>, ReplyError>> {
    let (mut request, mut bytes) = (Vec::with_capacity(count), 0);
    for place in 1..=count {
        let word = match words.raw_get(place)? {
            Value::String(text) => Bytes::copy_from_slice(&text.as_bytes()),
            Value::Integer(number) => number_text(number as f64).into(),
            Value::Number(number) => number_text(number).into(),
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

pub(super) fn to_lua(
    lua: &Lua,
    budget: &ScriptBudget,
    reply: RedisReply,
    is_resp3: bool,
) -> mlua::Result<Value> {
    let field = |name, text: &[u8]| lua.create_table_from([(name, lua.create_string(text)?)]);
    let wrap = |name, value: Value| lua.create_table_from([(name, value)]).map(Value::Table);
    let convert = |item| to_lua(lua, budget, item, is_resp3);
    let table = |name, pairs: Vec<(RedisReply, RedisReply)>| {
        let table = lua.create_table()?;
        pairs.into_iter().try_for_each(|(key, value)| table.raw_set(convert(key)?, convert(value)?))?;
        wrap(name, Value::Table(table))
    };
    Ok(match reply {
        RedisReply::Packed(_) => convert(reply.unpacked())?,
        RedisReply::Null | RedisReply::NullArray if is_resp3 => Value::Nil,
        RedisReply::Double(text) if is_resp3 => {
            wrap("double", Value::Number(float(&text).unwrap_or(f64::NAN)))?
        }
        RedisReply::Map(items) if is_resp3 => table("map", items.into_iter().tuples().collect())?,
        RedisReply::Set(items) if is_resp3 => {
            table("set", items.into_iter().map(|item| (item, RedisReply::Boolean(true))).collect())?
        }
        RedisReply::Boolean(is_true) => Value::Boolean(is_true),
        RedisReply::Status(text) => Value::Table(field("ok", &text)?),
        RedisReply::Error(text) => Value::Table(field("err", text.as_bytes())?),
        RedisReply::Integer(number) => Value::Number(number as f64),
        RedisReply::Bulk(bytes)
        | RedisReply::Double(bytes)
        | RedisReply::BigNumber(bytes)
        | RedisReply::Verbatim(_, bytes) => budget.string(lua, &bytes)?,
        RedisReply::Null | RedisReply::NullArray => Value::Boolean(false),
        RedisReply::Array(items)
        | RedisReply::Set(items)
        | RedisReply::Map(items)
        | RedisReply::Push(items) => {
            let table = lua.create_table_with_capacity(items.len(), 0)?;
            (1..).zip(items).try_for_each(|(place, item)| table.raw_set(place, convert(item)?))?;
            Value::Table(table)
        }
    })
}

pub(super) fn to_reply(value: Value, budget: &ScriptBudget, is_resp3: bool) -> mlua::Result<RedisReply> {
    ReplyBuilder { budget, bytes: 0, is_resp3 }.reply(value, 0)
}

/// A table can contain another one many times, so a reply can be far larger than its script's memory.
struct ReplyBuilder<'a> {
    budget: &'a ScriptBudget,
    bytes: usize,
    is_resp3: bool,
}

impl ReplyBuilder<'_> {
    fn reply(&mut self, value: Value, depth: usize) -> mlua::Result<RedisReply> {
        let reply = match value {
            Value::Boolean(is_true) if self.is_resp3 => RedisReply::Boolean(is_true),
            Value::Boolean(true) => RedisReply::Integer(1),
            Value::Integer(number) => RedisReply::Integer(number),
            Value::Number(number) => RedisReply::Integer(number as i64),
            Value::String(text) => RedisReply::Bulk(Bytes::copy_from_slice(&text.as_bytes())),
            Value::Table(_) if depth >= DEPTH_MAX => RedisReply::Error("ERR reached lua stack limit".into()),
            Value::Table(table) => match single_value(&table)? {
                Some(reply) => reply,
                None => return self.collection(&table, depth + 1),
            },
            _ => RedisReply::Null,
        };
        self.bytes += reply.size();
        self.checked(reply)
    }

    fn collection(&mut self, table: &Table, depth: usize) -> mlua::Result<RedisReply> {
        self.bytes += RedisReply::Null.size();
        let mut items = Vec::new();
        let mut add = |item: Value| self.reply(item, depth).map(|item| items.push(item));
        let reply = if let Value::Table(map) = table.raw_get("map")? {
            map.for_each(|key, value| add(key).and_then(|()| add(value)))?;
            RedisReply::Map(items)
        } else if let Value::Table(set) = table.raw_get("set")? {
            set.for_each(|key, _: Value| add(key))?;
            RedisReply::Set(items)
        } else {
            table.sequence_values().try_for_each(|item| add(item?))?;
            RedisReply::Array(items)
        };
        self.checked(reply)
    }

    fn checked(&self, reply: RedisReply) -> mlua::Result<RedisReply> {
        if self.bytes > REPLY_BYTES_MAX {
            return Err(self.budget.exceed("32 MiB in its reply"));
        }
        self.budget.check(1).map(|()| reply)
    }
}

/// The reply for a table such as `{ok = 'fine'}` or `{double = 3.5}`.
fn single_value(table: &Table) -> mlua::Result<Option<RedisReply>> {
    let text = |table: &Table, name: &str| {
        table
            .raw_get(name)
            .map(|value: Value| value.as_string().map(|text| Bytes::copy_from_slice(&text.as_bytes())))
    };
    let number = |value: Value| value.as_number().or(value.as_integer().map(|whole| whole as f64));
    Ok(if let Some(error) = text(table, "err")? {
        Some(RedisReply::Error(String::from_utf8_lossy(&error).into_owned()))
    } else if let Some(status) = text(table, "ok")? {
        Some(RedisReply::Status(status))
    } else if let Some(number) = number(table.raw_get("double")?) {
        Some(RedisReply::Double(number_text(number).into()))
    } else if let Some(digits) = text(table, "big_number")? {
        Some(RedisReply::BigNumber(digits))
    } else if let Value::Table(parts) = table.raw_get("verbatim_string")? {
        let padded = |format: Bytes| std::array::from_fn(|at| format.get(at).copied().unwrap_or(b' '));
        text(&parts, "format")?
            .zip(text(&parts, "string")?)
            .map(|(format, text)| RedisReply::Verbatim(padded(format), text))
    } else {
        None
    })
}
