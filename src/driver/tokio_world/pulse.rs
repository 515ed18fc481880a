//! Sends the [pulse](Pulse) of a node from a thread of its own.
//!
//! It does so only while the budget shows progress. A node that hangs, in its code or on its disk, is still called down.

use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Instant;

use bytes::Bytes;

use crate::model::Address;
use crate::model::turn_budget::TurnBudget;
use crate::node::Pulse;

/// Starts the thread. It takes each new pulse from the returned sender, and ends with that.
pub(super) fn spawn(
    budget: Arc<TurnBudget>,
    mut send: impl FnMut(&Address, Bytes) + Send + 'static,
) -> std::io::Result<mpsc::Sender<Pulse>> {
    let (sender, pulses) = mpsc::channel::<Pulse>();
    let body = move || {
        let Ok(mut pulse) = pulses.recv() else { return };
        let (mut watch, mut looked) = (WorkWatch::new(budget), Instant::now());
        loop {
            match pulses.recv_timeout(pulse.interval.saturating_sub(looked.elapsed())) {
                Ok(newer) => pulse = newer,
                Err(RecvTimeoutError::Disconnected) => return,
                Err(RecvTimeoutError::Timeout) => {
                    looked = Instant::now();
                    if watch.is_at_long_work() {
                        pulse.frames.iter().for_each(|(to, frame)| send(to, frame.clone()));
                    }
                }
            }
        }
    };
    std::thread::Builder::new().name("pulse".into()).spawn(body)?;
    Ok(sender)
}

/// A budget with its counts at the last look.
struct WorkWatch {
    budget: Arc<TurnBudget>,
    spent: u64,
    renewed: u64,
}

impl WorkWatch {
    fn new(budget: Arc<TurnBudget>) -> WorkWatch {
        WorkWatch { spent: budget.spent(), renewed: budget.renewed(), budget }
    }

    /// Whether the node has worked since the last look, without getting to the next renewal of its budget.
    fn is_at_long_work(&mut self) -> bool {
        let before = std::mem::replace(self, WorkWatch::new(Arc::clone(&self.budget)));
        self.renewed == before.renewed && self.spent > before.spent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_turn_that_makes_progress_has_a_pulse() {
        let budget = Arc::<TurnBudget>::default();
        let mut watch = WorkWatch::new(Arc::clone(&budget));
        assert!(!watch.is_at_long_work(), "it is idle");
        budget.spend(5, 0);
        budget.renew();
        budget.spend(5, 0);
        assert!(!watch.is_at_long_work(), "its turns end");
        budget.spend(1, 0);
        assert!(watch.is_at_long_work());
        assert!(!watch.is_at_long_work(), "it hangs");
    }
}
