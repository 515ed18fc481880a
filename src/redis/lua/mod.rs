//! Runs scripts in Lua 5.1. Each thread keeps one interpreter, with the scripts that it has compiled.
//!
//! A script sees only what `sandbox.lua` gives it, and can change none of it. So scripts cannot reach each other.

mod budget;
mod convert;
mod json;
mod json_decoder;
mod library;
mod msgpack;
mod pattern;
mod search;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use mlua::{Function, HookTriggers, Lua, LuaOptions, StdLib, Table, Value, VmState};
use reknit_lua as _;

use super::call::CommandCall;
use super::reply::{Protocol, RedisReply, ReplyError, ReplyResult};
use super::script_cache::ScriptId;
use crate::store::{Cause, StoreError};
use budget::{MEMORY_BYTES_MAX, ScriptBudget};

/// Number of instructions between two checks of the budget. Each can copy or compare megabytes.
const HOOK_STEPS: u32 = 16;
/// Number of bytes that are compiled between two checks of the budget. A long chain of conditions takes quadratic time.
const SOURCE_PIECE_BYTES: usize = 256;
/// The name of a script in errors.
const CHUNK_NAME: &str = "@user_script";
/// Maximum number of functions of the sandbox between a script and its command.
const SANDBOX_FRAMES_MAX: usize = 12;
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
pub(super) fn check(call: &mut CommandCall<'_, '_>, id: ScriptId, source: &[u8]) -> Result<(), ReplyError> {
    within_limits(call, |interpreter, _| interpreter.compile(id, source).map(drop))
}

/// Runs a script. As in Redis, the writes before an error stay.
pub(super) fn run(call: &mut CommandCall<'_, '_>, script: &LuaScript<'_>) -> ReplyResult {
    within_limits(call, |interpreter, call| {
        let (function, mut failed) = (interpreter.compile(script.id, script.source)?, None);
        let failure = match interpreter.call(call, &function, script, &mut failed) {
            Ok((true, reply)) => return Ok(reply),
            Ok((false, RedisReply::Error(text))) => text,
            Ok((false, RedisReply::Bulk(text))) => format!("ERR {}", String::from_utf8_lossy(&text)),
            Ok((false, other)) => format!("ERR {other}"),
            Err(error) => format!("ERR {}", interpreter.budget.describe(&error)),
        };
        let in_text = || failure.strip_prefix("ERR user_script:")?.split_once(':')?.0.parse().ok();
        let line = failed.filter(|(text, _)| *text == failure).map(|(_, line)| line).or_else(in_text);
        let place = line.map(|line| format!(", on {CHUNK_NAME}:{line}.")).unwrap_or_default();
        Err(ReplyError(format!("{failure} script: {}{place}", script.id.escape_ascii())))
    })
}

/// Work that exceeds a limit fails its transaction.
fn within_limits<T>(
    call: &mut CommandCall<'_, '_>,
    work: impl FnOnce(&mut Interpreter, &mut CommandCall<'_, '_>) -> Result<T, ReplyError>,
) -> Result<T, ReplyError> {
    let mut interpreter = match INTERPRETER.take() {
        Some(interpreter) => interpreter,
        None => Interpreter::new().map_err(|error| ReplyError(format!("ERR cannot start Lua: {error}")))?,
    };
    interpreter.budget.turn.replace(call.transaction.budget().cloned());
    interpreter.budget.changes.set(call.transaction.changes());
    interpreter.budget.begin(call.shared.store.clone(), call.shared.settings.scripts, call.script_use);
    let result = work(&mut interpreter, call);
    let (used, exceeded) = interpreter.budget.end();
    call.script_use = Some(used);
    if let Some(limit) = exceeded {
        // The interpreter is dropped, because its strings could slow down the next script.
        let text = format!("the script exceeded its limit of {limit}; nothing was changed");
        return Err(call.transaction.fail(StoreError::new(Cause::Argument, text)).into());
    }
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
        let function = self.load(source);
        self.lua.gc_restart();
        let function = function.map_err(|error| {
            ReplyError(format!("ERR Error compiling script (new function): {}", self.budget.describe(&error)))
        })?;
        self.compiled.insert(id, function.clone());
        Ok(function)
    }

    /// Gives the source to the compiler in pieces, because the hook does not run there.
    fn load(&self, source: &[u8]) -> mlua::Result<Function> {
        let mut pieces = source.chunks(SOURCE_PIECE_BYTES);
        let (function, error): (Option<Function>, Value) = self.lua.scope(|scope| {
            let read = scope
                .create_function_mut(|lua, ()| self.budget.string(lua, pieces.next().unwrap_or_default()))?;
            self.lua.globals().get::<Function>("load")?.call((read, CHUNK_NAME))
        })?;
        match (function, error) {
            (Some(function), _) => function.set_environment(self.environment.clone()).map(|_| function),
            (None, Value::String(text)) => Err(mlua::Error::runtime(text.to_string_lossy())),
            (None, error) => Err(mlua::Error::runtime(error.to_string()?)),
        }
    }

    /// Returns whether the script ended without an error, and its result or its error. `failed` gets the error and the line
    /// of the last command that failed.
    fn call(
        &self,
        call: &mut CommandCall<'_, '_>,
        function: &Function,
        script: &LuaScript<'_>,
        failed: &mut Option<(String, usize)>,
    ) -> mlua::Result<(bool, RedisReply)> {
        let (lua, budget, seed) = (&self.lua, &self.budget, call.shared.draw() as u32);
        let (keys, values) =
            (convert::strings(lua, budget, script.keys)?, convert::strings(lua, budget, script.values)?);
        let (is_ok, result, is_resp3): (bool, Value, bool) = lua.scope(|scope| {
            let command = scope.create_function_mut(
                |lua, (words, count, only_checks, is_resp3): (Table, usize, bool, bool)| {
                    let protocol = if is_resp3 { Protocol::Resp3 } else { Protocol::Resp2 };
                    let outer = std::mem::replace(&mut call.protocol, protocol);
                    let reply = convert::request(&words, count)?.and_then(|request| match only_checks {
                        true => (call.script_commands.is_allowed)(call, &request),
                        false => (call.script_commands.run)(call, &request, script.is_read_only),
                    });
                    // A script never waits.
                    (call.protocol, call.effects.blocked) = (outer, None);
                    if call.transaction.has_failed() {
                        return Err(budget.exceed("reads and writes"));
                    }
                    budget.changes.set(call.transaction.changes());
                    budget.check(COMMAND_STEPS)?;
                    if let Err(error) = &reply {
                        *failed = current_line(lua).map(|line| (error.0.clone(), line));
                    }
                    convert::to_lua(lua, budget, reply.into(), is_resp3)
                },
            )?;
            self.enter.call((function, command, keys, values, seed))
        })?;
        Ok((is_ok, convert::to_reply(result, budget, is_resp3)?))
    }
}

/// The line at which the script is. A tail call, as in `return redis.call(…)`, leaves none on the stack.
fn current_line(lua: &Lua) -> Option<usize> {
    (1..=SANDBOX_FRAMES_MAX).find_map(|level| {
        lua.inspect_stack(level, |frame| {
            frame.current_line().filter(|_| frame.source().source.as_deref() == Some(CHUNK_NAME))
        })?
    })
}
