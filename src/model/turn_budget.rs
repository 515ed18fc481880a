//! The budget of a turn. It counts work in rows, so that a turn can end before others wait too long.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Number of rows, read and written, after which work that can wait for the next turn does.
pub const TURN_ROWS_MAX: u64 = 16_384;
/// A large row counts once more for each so many bytes.
const ROW_BYTES: usize = 1024;
/// The time that counts as one row.
const ROW_TIME: Duration = Duration::from_micros(4);

/// The work of one node. Only its loop changes the counts, and other threads may watch them.
#[derive(Debug)]
pub struct TurnBudget {
    rows_max: u64,
    spent: AtomicU64,
    /// The value of `spent` at the last renewal.
    renewed: AtomicU64,
}

impl Default for TurnBudget {
    fn default() -> TurnBudget {
        TurnBudget::new(TURN_ROWS_MAX)
    }
}

impl TurnBudget {
    /// A budget of this many rows.
    pub fn new(rows_max: u64) -> TurnBudget {
        TurnBudget { rows_max, spent: AtomicU64::new(0), renewed: AtomicU64::new(0) }
    }

    /// Counts rows that have this many bytes together.
    pub fn spend(&self, rows: usize, bytes: usize) {
        self.spent.store(self.spent() + (rows + bytes / ROW_BYTES) as u64, Relaxed);
    }

    /// Counts the time of code that may compute much more than it reads.
    pub(crate) fn spend_time(&self, time: Duration) {
        self.spend((time.as_micros() / ROW_TIME.as_micros()) as usize, 0);
    }

    /// Runs the reads of a debug assertion, which must not make turns differ between builds.
    pub(crate) fn uncounted<T>(budget: Option<&Arc<TurnBudget>>, read: impl FnOnce() -> T) -> T {
        let (before, found) = (budget.map_or(0, |budget| budget.spent()), read());
        budget.inspect(|budget| budget.spent.store(before, Relaxed));
        found
    }

    /// The rows since the start of the node.
    pub fn spent(&self) -> u64 {
        self.spent.load(Relaxed)
    }

    /// The rows up to the last renewal.
    pub(crate) fn renewed(&self) -> u64 {
        self.renewed.load(Relaxed)
    }

    /// Whether the budget is used up.
    pub fn is_spent(&self) -> bool {
        self.spent() - self.renewed() >= self.rows_max
    }

    /// Grants the whole budget again.
    pub fn renew(&self) {
        self.renewed.store(self.spent(), Relaxed);
    }
}
