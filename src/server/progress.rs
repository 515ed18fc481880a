//! Tells a node that is at long work from one that hangs. Neither of them answers a request.

use std::sync::{Arc, Mutex};

use crate::model::turn_budget::TurnBudget;
use crate::storage::file_steps;

/// The work of a node's loop. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct LoopProgress(Arc<Mutex<LoopWork>>);

#[derive(Default)]
pub(super) enum LoopWork {
    /// It opens or repairs its store. No client reads the files meanwhile.
    #[default]
    Opening,
    /// It cannot open its store on a full disk, and tries again after a pause. A restart would not help.
    AwaitingRoom,
    /// It runs turns, which count their rows in this budget.
    Running(Arc<TurnBudget>),
}

impl LoopProgress {
    pub(super) fn set(&self, work: LoopWork) {
        *self.0.lock().expect("nothing panics while holding it") = work;
    }

    /// Returns a function that tells whether the work has advanced since its last call.
    pub(crate) fn watch(&self) -> impl FnMut() -> bool + use<> {
        let progress = self.clone();
        let mut last = progress.steps();
        move || {
            let before = std::mem::replace(&mut last, progress.steps());
            last.is_none() || last != before
        }
    }

    /// `None` while the loop waits on purpose.
    fn steps(&self) -> Option<u64> {
        match &*self.0.lock().expect("nothing panics while holding it") {
            LoopWork::Opening => Some(file_steps::total()),
            LoopWork::AwaitingRoom => None,
            LoopWork::Running(budget) => Some(budget.spent()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reads_of_clients_do_not_hide_a_loop_that_hangs() {
        let progress = LoopProgress::default();
        let mut has_advanced = progress.watch();
        file_steps::count();
        assert!(has_advanced(), "it repairs its store");

        progress.set(LoopWork::AwaitingRoom);
        assert!(has_advanced() && has_advanced(), "it waits for room");

        let budget = Arc::<TurnBudget>::default();
        progress.set(LoopWork::Running(budget.clone()));
        has_advanced();
        budget.spend(1, 0);
        assert!(has_advanced(), "its turn is long");
        file_steps::count();
        assert!(!has_advanced(), "it hangs");
    }
}
