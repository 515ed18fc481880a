//! The functions on which `sandbox.lua` builds. Scripts never get them directly.

use std::rc::Rc;

use mlua::{FromLuaMulti, IntoLuaMulti, Lua, LuaString, Table, Value};

use super::budget::ScriptBudget;
use super::json::JsonEncoder;
use super::{json_decoder, msgpack, search};
use crate::redis::script_cache::script_id;

struct LuaLibrary<'a> {
    lua: &'a Lua,
    budget: &'a Rc<ScriptBudget>,
    table: Table,
}

impl LuaLibrary<'_> {
    fn add<A: FromLuaMulti, R: IntoLuaMulti>(
        &self,
        name: &str,
        function: impl Fn(&Lua, &ScriptBudget, A) -> mlua::Result<R> + 'static,
    ) -> mlua::Result<()> {
        let budget = Rc::clone(self.budget);
        self.table
            .raw_set(name, self.lua.create_function(move |lua, arguments| function(lua, &budget, arguments))?)
    }
}

pub(super) fn functions(lua: &Lua, budget: &Rc<ScriptBudget>) -> mlua::Result<Table> {
    let library = LuaLibrary { lua, budget, table: lua.create_table()? };
    library.table.raw_set("null", Value::NULL)?;
    library.add("spend", |_, budget, steps: f64| budget.check(steps as u64))?;
    library.add("caught", caught)?;
    library.add("search", search::search)?;
    library.add("sha1hex", |lua, budget, text: LuaString| {
        budget.check(text.as_bytes().len() as u64 / 4)?;
        lua.create_string(script_id(&text.as_bytes()))
    })?;
    library.add("json_decode", |lua, budget, (text, depth_max): (LuaString, usize)| {
        json_decoder::decode(lua, budget, &text.as_bytes(), depth_max)
    })?;
    library.add(
        "json_encode",
        |lua, budget, (value, depth_max, takes_any_number): (Value, usize, bool)| {
            let mut encoder = JsonEncoder { lua, budget, text: Vec::new(), depth_max, takes_any_number };
            encoder.value(value, 0)?;
            lua.create_string(encoder.text)
        },
    )?;
    library.add("unpack", |lua, budget, (bytes, offset): (LuaString, usize)| {
        msgpack::unpack(lua, budget, &bytes.as_bytes(), offset)
    })?;
    library.add("pack", |lua, budget, value: Value| {
        let mut bytes = Vec::new();
        msgpack::pack(&mut bytes, budget, value, 0)?;
        lua.create_string(bytes)
    })?;
    library.add("bits", |_, _, (name, left, right): (LuaString, f64, f64)| {
        Ok(bits(&name.as_bytes(), left, right))
    })?;
    Ok(library.table)
}

/// The error that a script may see after `pcall` has caught one. Fails again after a limit.
fn caught(lua: &Lua, budget: &ScriptBudget, error: Value) -> mlua::Result<Value> {
    let error = match error {
        Value::String(text) if text == "not enough memory" => return Err(budget.exceed_memory()),
        Value::Error(error) => Value::String(lua.create_string(budget.describe(&error))?),
        other => other,
    };
    budget.check(1).map(|()| error)
}

/// The operations of the library `bit`, on signed 32-bit integers.
fn bits(name: &[u8], left: f64, right: f64) -> i32 {
    let [left, right] = [left, right].map(|number| number.round_ties_even() as i64 as u32);
    (match name {
        b"band" => left & right,
        b"bor" => left | right,
        b"bxor" => left ^ right,
        b"lshift" => left.wrapping_shl(right),
        b"rshift" => left.wrapping_shr(right),
        b"arshift" => left.cast_signed().wrapping_shr(right).cast_unsigned(),
        b"rol" => left.rotate_left(right),
        b"ror" => left.rotate_right(right),
        b"bnot" => !left,
        b"bswap" => left.swap_bytes(),
        _ => left,
    })
    .cast_signed()
}
