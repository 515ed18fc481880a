//! Runs scripts in Lua 5.1. Each thread keeps one interpreter, with the scripts that it has compiled.
//!
//! A script sees only what `sandbox.lua` gives it, and can change none of it. So scripts cannot reach each other.

mod budget;
mod convert;
mod json;
mod library;
mod msgpack;
mod pattern;
mod search;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use mlua::chunk::ChunkMode;
use mlua::{Function, HookTriggers, Lua, LuaOptions, StdLib, Table, Value, VmState};

use super::call::CommandCall;
use super::reply::{RedisReply, ReplyError, ReplyResult};
use super::script_cache::ScriptId;
use crate::store::{Cause, StoreError};
use budget::{MEMORY_BYTES_MAX, ScriptBudget};

/// Number of instructions between two checks of the budget.
const HOOK_STEPS: u32 = 100;
/// The number of steps that a command counts for.
const COMMAND_STEPS: u64 = 100;
/// An interpreter is dropped if it keeps more memory or more compiled scripts than this.
const KEPT_BYTES_MAX: usize = 8 << 20;
const COMPILED_MAX: usize = 1024;

thread_local! {
    static INTERPRETER: RefCell<Option<Interpreter>> = const { RefCell::new(None) };
}

/// A script with its arguments.
pub(super) struct LuaScript<'a> {
    pub id: ScriptId,
    pub source: &'a [u8],
    pub keys: &'a [Bytes],
    pub values: &'a [Bytes],
    pub is_read_only: bool,
}

struct Interpreter {
    lua: Lua,
    budget: Rc<ScriptBudget>,
    /// The globals of all scripts.
    environment: Table,
    /// Calls a script with its commands and arguments.
    enter: Function,
    compiled: BTreeMap<ScriptId, Function>,
}

/// Checks the syntax of a script.
pub(super) fn check(id: ScriptId, source: &[u8]) -> Result<(), ReplyError> {
    with_interpreter(|interpreter| interpreter.compile(id, source).map(drop))
}

/// Runs a script. As in Redis, the writes before an error stay. A script that exceeds a limit fails its transaction.
pub(super) fn run(call: &mut CommandCall<'_, '_>, script: &LuaScript<'_>) -> ReplyResult {
    with_interpreter(|interpreter| {
        let function = interpreter.compile(script.id, script.source)?;
        let (store, budget) = (&call.shared.store, &interpreter.budget);
        let (steps, began) = call.script_use.unwrap_or_else(|| (0, store.uptime()));
        budget.begin(store.clone(), call.shared.settings.scripts, steps, began);
        let result = interpreter.call(call, &function, script).map_err(|error| budget.describe(&error));
        let (steps, exceeded) = budget.end();
        call.script_use = Some((steps, began));
        if let Some(limit) = exceeded {
            let text = format!("the script exceeded its limit of {limit}; nothing was changed");
            return Err(call.transaction.fail(StoreError::new(Cause::Argument, text)).into());
        }
        let failure = match result {
            Ok((true, reply)) => return Ok(reply),
            Ok((false, RedisReply::Error(text))) => text,
            Ok((false, RedisReply::Bulk(text))) => format!("ERR {}", String::from_utf8_lossy(&text)),
            Ok((false, other)) => format!("ERR {other}"),
            Err(text) => format!("ERR {text}"),
        };
        Err(ReplyError(format!("{failure} script: {}", script.id.escape_ascii())))
    })
}

fn with_interpreter<T>(
    work: impl FnOnce(&mut Interpreter) -> Result<T, ReplyError>,
) -> Result<T, ReplyError> {
    let mut interpreter = match INTERPRETER.take() {
        Some(interpreter) => interpreter,
        None => Interpreter::new().map_err(|error| ReplyError(format!("ERR cannot start Lua: {error}")))?,
    };
    let result = work(&mut interpreter);
    let is_small =
        interpreter.lua.used_memory() <= KEPT_BYTES_MAX && interpreter.compiled.len() <= COMPILED_MAX;
    INTERPRETER.set(is_small.then_some(interpreter));
    result
}

impl Interpreter {
    fn new() -> mlua::Result<Interpreter> {
        let lua = Lua::new_with(StdLib::STRING | StdLib::TABLE | StdLib::MATH, LuaOptions::default())?;
        let budget = Rc::<ScriptBudget>::default();
        let sandbox = lua.load(include_str!("sandbox.lua")).set_name("=sandbox");
        let (environment, enter) = sandbox.call(library::functions(&lua, &budget)?)?;
        lua.set_memory_limit(MEMORY_BYTES_MAX)?;
        let counted = Rc::clone(&budget);
        let triggers = HookTriggers::new().every_nth_instruction(HOOK_STEPS);
        lua.set_global_hook(triggers, move |_, _| {
            counted.check(HOOK_STEPS.into()).map(|()| VmState::Continue)
        })?;
        Ok(Interpreter { lua, budget, environment, enter, compiled: BTreeMap::new() })
    }

    fn compile(&mut self, id: ScriptId, source: &[u8]) -> Result<Function, ReplyError> {
        if let Some(function) = self.compiled.get(&id) {
            return Ok(function.clone());
        }
        // Lua 5.1 does not verify bytecode, and loads it in any mode.
        if source.starts_with(b"\x1b") {
            return Err("ERR Error compiling script (new function): a script must be text".into());
        }
        // The collector can free the name of a chunk while the parser still uses it (CVE-2025-49844).
        self.lua.gc_stop();
        let chunk = self.lua.load(source).set_name("@user_script").set_mode(ChunkMode::Text);
        let function = chunk.set_environment(self.environment.clone()).into_function();
        self.lua.gc_restart();
        let function = function.map_err(|error| {
            ReplyError(format!("ERR Error compiling script (new function): {}", self.budget.describe(&error)))
        })?;
        self.compiled.insert(id, function.clone());
        Ok(function)
    }

    /// Returns whether the script ended without an error, and its result or its error.
    fn call(
        &self,
        call: &mut CommandCall<'_, '_>,
        function: &Function,
        script: &LuaScript<'_>,
    ) -> mlua::Result<(bool, RedisReply)> {
        let (lua, budget, seed) = (&self.lua, &self.budget, call.shared.draw() as u32);
        let (keys, values) = (convert::strings(lua, script.keys)?, convert::strings(lua, script.values)?);
        let (is_ok, result): (bool, Value) = lua.scope(|scope| {
            let command = scope.create_function_mut(|lua, (words, count): (Table, usize)| {
                let reply = convert::request(&words, count)?
                    .and_then(|request| (call.run_for_script)(call, &request, script.is_read_only));
                if call.transaction.has_failed() {
                    return Err(budget.exceed("reads and writes"));
                }
                budget.check(COMMAND_STEPS)?;
                convert::to_lua(lua, reply.into())
            })?;
            self.enter.call((function, command, keys, values, seed))
        })?;
        Ok((is_ok, convert::to_reply(result, budget)?))
    }
}
