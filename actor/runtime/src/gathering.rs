//! Decides whether the loop waits a moment for the clients that it has just answered.
//!
//! Otherwise, clients split into two groups that take turns, and each request waits for two syncs.

use std::time::Duration;

/// With a shorter sync, two groups are better: one uses the processor while the other waits for the disk.
const SLOW_SYNC: Duration = Duration::from_millis(3);
/// Maximum wait. Timers and messages wait, too.
const PATIENCE_MAX: Duration = Duration::from_millis(10);

#[derive(Debug, Default)]
pub(crate) struct Gathering {
    /// The last two syncs. One slow sync makes no slow disk.
    syncs: [Duration; 2],
    /// Whether requests have arrived during a turn, and no wait since then was in vain. A lone client never causes that.
    is_crowded: bool,
}

impl Gathering {
    /// A turn has ended, and `waiting` requests have arrived meanwhile. Returns the longest wait for the next ones.
    pub fn after_turn(&mut self, sync: Duration, waiting: usize) -> Option<Duration> {
        if !sync.is_zero() {
            self.syncs = [self.syncs[1], sync];
            self.is_crowded |= waiting > 0;
        }
        let sync = self.syncs[0].min(self.syncs[1]);
        self.is_crowded &= sync >= SLOW_SYNC;
        self.is_crowded.then_some(PATIENCE_MAX.min(sync / 4))
    }

    /// Some clients have not returned in time.
    pub fn on_timeout(&mut self) {
        self.is_crowded = false;
    }
}
