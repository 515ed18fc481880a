//! The limits of a script. The node does nothing else while a script runs.

use std::cell::{Cell, RefCell};

use crate::model::Instant;
use crate::redis::shared::ScriptLimits;
use crate::store::Store;

/// Maximum memory of an interpreter, and maximum size of a text that is built for it.
pub(super) const MEMORY_BYTES_MAX: usize = 64 << 20;
/// Maximum nesting of tables in replies, JSON and MessagePack.
pub(super) const DEPTH_MAX: usize = 100;
const MEMORY: &str = "64 MiB of memory";

#[derive(Default)]
pub(super) struct ScriptBudget {
    limits: Cell<ScriptLimits>,
    steps: Cell<u64>,
    /// The clock and the deadline, while a script runs.
    timer: RefCell<Option<(Store, Instant)>>,
    /// The limit that was exceeded. Every later step fails, so that `pcall` cannot go on.
    exceeded: Cell<Option<&'static str>>,
}

impl ScriptBudget {
    pub fn begin(&self, store: Store, limits: ScriptLimits, steps: u64, began: Instant) {
        self.limits.set(limits);
        self.steps.set(steps);
        self.exceeded.set(None);
        self.timer.replace(Some((store, began + limits.time_max)));
    }

    /// The steps so far, and the limit that was exceeded.
    pub fn end(&self) -> (u64, Option<&'static str>) {
        self.timer.take();
        (self.steps.take(), self.exceeded.take())
    }

    /// Counts steps.
    pub fn spend(&self, steps: u64) -> mlua::Result<()> {
        self.steps.set(self.steps.get().saturating_add(steps));
        match self.exceeded.get() {
            Some(limit) => Err(self.exceed(limit)),
            None if self.steps.get() > self.limits.get().steps_max => Err(self.exceed("50 million steps")),
            None => Ok(()),
        }
    }

    /// Counts steps, and looks at the clock.
    pub fn check(&self, steps: u64) -> mlua::Result<()> {
        if self.timer.borrow().as_ref().is_some_and(|(store, deadline)| store.uptime() > *deadline) {
            return Err(self.exceed("1 second"));
        }
        self.spend(steps)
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
