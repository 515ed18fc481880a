//! The limits of a script. The node does nothing else while a script runs.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use mlua::{Lua, Value};

use crate::model::Instant;
use crate::model::turn_budget::TurnBudget;
use crate::redis::call::ScriptUse;
use crate::redis::shared::ScriptLimits;
use crate::store::Store;

/// Maximum memory of an interpreter, and maximum size of a text that is built for it.
pub(super) const MEMORY_BYTES_MAX: usize = 64 << 20;
/// Maximum nesting of tables in replies, JSON and MessagePack.
pub(super) const DEPTH_MAX: usize = 100;
/// Maximum time of a script, with its waits for a processor or the disk.
const WALL_TIME_MAX: Duration = Duration::from_secs(30);
/// For each so many changes, a script gets its time once more. It cannot change further keys for ever, and clearing a backlog takes long.
const CHANGES_PER_TIME: u32 = 4096;
/// Changes extend the time up to this much.
const EARNED_TIME_MAX: Duration = Duration::from_secs(20);
/// Number of steps that count as one row of a turn.
const ROW_STEPS: u64 = 64;
/// Maximum number of steps between two looks at the clock.
const UNTIMED_STEPS_MAX: u64 = 1024;
const MEMORY: &str = "64 MiB of memory";
/// The limits whose amounts follow from a setting.
const STEPS: &str = "million steps";
const TIME: &str = "`redis_max_script_time`";

#[derive(Default)]
pub(super) struct ScriptBudget {
    limits: Cell<ScriptLimits>,
    steps: Cell<u64>,
    before: Cell<ScriptUse>,
    /// The changes of the transaction so far.
    pub changes: Cell<usize>,
    /// The clock, and the earliest moment at which the time can be used up, while a script runs.
    timer: RefCell<Option<(Store, Instant)>>,
    /// The steps count as rows of this turn, which shows that the node works.
    pub turn: RefCell<Option<Arc<TurnBudget>>>,
    /// The limit that was exceeded. Every later step fails, so that `pcall` cannot go on.
    exceeded: Cell<Option<&'static str>>,
}

impl ScriptBudget {
    /// `before` is set after an earlier script of the same transaction.
    pub fn begin(&self, store: Store, limits: ScriptLimits, before: Option<ScriptUse>) {
        let before = before.unwrap_or_else(|| ScriptUse {
            steps: 0,
            began: store.uptime(),
            processor_began: limits.processor_time.map_or(Duration::ZERO, |read| read()),
        });
        self.limits.set(limits);
        self.steps.set(before.steps);
        self.before.set(before);
        self.exceeded.set(None);
        self.timer.replace(Some((store, before.began + limits.time_max)));
    }

    /// The use so far, and the limit that was exceeded.
    pub fn end(&self) -> (ScriptUse, Option<String>) {
        self.timer.take();
        let ScriptLimits { steps_max, time_max, .. } = self.limits.get();
        let exceeded = self.exceeded.take().map(|limit| match limit {
            STEPS => format!("{} {STEPS}", steps_max / 1_000_000),
            TIME if time_max == Duration::from_secs(1) => format!("1 second ({TIME})"),
            TIME => format!("{} seconds ({TIME})", time_max.as_secs_f64()),
            other => other.to_owned(),
        });
        (ScriptUse { steps: self.steps.take(), ..self.before.get() }, exceeded)
    }

    /// Counts steps that take a short time each.
    pub fn spend(&self, steps: u64) -> mlua::Result<()> {
        let before = self.steps.replace(self.steps.get().saturating_add(steps));
        if before / ROW_STEPS != self.steps.get() / ROW_STEPS {
            self.turn.borrow().iter().for_each(|turn| turn.spend(1, 0));
        }
        match self.exceeded.get() {
            Some(limit) => Err(self.exceed(limit)),
            None if self.steps.get() > self.limits.get().steps_max => Err(self.exceed(STEPS)),
            None if before / UNTIMED_STEPS_MAX != self.steps.get() / UNTIMED_STEPS_MAX => self.check_time(),
            None => Ok(()),
        }
    }

    /// Counts steps, and looks at the clock.
    pub fn check(&self, steps: u64) -> mlua::Result<()> {
        self.check_time()?;
        self.spend(steps)
    }

    /// Reading the processor time takes a system call, so the other clock tells when that is necessary.
    fn check_time(&self) -> mlua::Result<()> {
        let mut timer = self.timer.borrow_mut();
        let Some((store, due)) = timer.as_mut().filter(|(store, due)| store.uptime() >= *due) else {
            return Ok(());
        };
        let (now, limits, before) = (store.uptime(), self.limits.get(), self.before.get());
        let passed = now.since(before.began);
        let used = limits.processor_time.map_or(passed, |read| read().saturating_sub(before.processor_began));
        let earned = limits.time_max * self.changes.get() as u32 / CHANGES_PER_TIME;
        let allowed = (limits.time_max + earned).min(limits.time_max.max(EARNED_TIME_MAX));
        *due = now + allowed.saturating_sub(used);
        if used > allowed {
            return Err(self.exceed(TIME));
        }
        if passed > WALL_TIME_MAX { Err(self.exceed("30 seconds with all waits")) } else { Ok(()) }
    }

    /// Creates one of many strings. Lua hashes it, and compares it with all others of that hash.
    pub fn string(&self, lua: &Lua, bytes: &[u8]) -> mlua::Result<Value> {
        self.check(1)?;
        lua.create_string(bytes).map(Value::String)
    }

    /// Checks the size of something that is built outside the interpreter.
    pub fn allow_bytes(&self, bytes: usize) -> mlua::Result<()> {
        if bytes <= MEMORY_BYTES_MAX / 2 { Ok(()) } else { Err(self.exceed(MEMORY)) }
    }

    pub fn exceed(&self, limit: &'static str) -> mlua::Error {
        self.exceeded.set(self.exceeded.get().or(Some(limit)));
        mlua::Error::runtime("the script exceeded a limit")
    }

    pub fn exceed_memory(&self) -> mlua::Error {
        self.exceed(MEMORY)
    }

    /// The text of an error, without its traceback. Notes a lack of memory.
    pub fn describe(&self, error: &mlua::Error) -> String {
        match error {
            mlua::Error::CallbackError { cause, .. } => self.describe(cause),
            mlua::Error::MemoryError(_) => self.exceed_memory().to_string(),
            mlua::Error::RuntimeError(text) | mlua::Error::SyntaxError { message: text, .. } => {
                text.lines().next().unwrap_or_default().to_owned()
            }
            other => other.to_string(),
        }
    }
}
