//! A flush runs its own syncs, so a runner for them gets no work.

use crate::storage::engine::Engine;

/// The argument of [`Engine::set_sync_runner`].
pub type SyncRunner = Box<dyn Fn(PendingSync) + Send + Sync>;

/// The argument of a [`SyncRunner`]. The engine makes none.
#[derive(Clone)]
pub struct PendingSync(());

impl PendingSync {
    /// Has no effect.
    pub fn run(&self) {}
}

impl Engine {
    /// Has no effect, because a flush runs its own syncs.
    pub fn set_sync_runner(&mut self, _runner: SyncRunner) {}
}
