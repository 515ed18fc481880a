//! A flush runs its own syncs, so a runner for them gets no work.

/// The argument of `Engine::set_sync_runner`.
pub type SyncRunner = Box<dyn Fn(PendingSync) + Send + Sync>;

/// The argument of a [`SyncRunner`]. The engine makes none.
#[derive(Clone)]
pub struct PendingSync(());

impl PendingSync {
    /// Has no effect.
    pub fn run(&self) {}
}
