//! Work takes time: the rows that a turn touches make it last longer. DELAY bounds the rows of its requests.
//!
//! A whole budget takes the same time in each run. A small budget therefore lets hundreds of elements stand for a hundred thousand.

use std::sync::Arc;
use std::time::Duration;

use reknit::internals::model::turn_budget::{TURN_ROWS_MAX, TurnBudget};

use crate::check::Finding;
use crate::check::promises::DELAY;

/// The time for a whole budget.
pub(crate) const BUDGET_TIME: Duration = Duration::from_millis(32);
/// The time of an ordinary turn includes one in so many rows of a budget.
const FREE_PART: u64 = 4;

/// The time that a turn has worked.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TurnWork {
    pub time: Duration,
    /// The longest part that a node cannot divide: one request, or all the rest.
    pub longest_part: Duration,
}

/// Follows the budget of one process.
#[derive(Debug)]
pub(crate) struct WorkMeter {
    pub budget: Arc<TurnBudget>,
    rows_max: u64,
    /// The rows before this turn.
    began: u64,
    /// The rows of each request of this turn.
    requests: Vec<u64>,
}

impl WorkMeter {
    pub fn new(rows_max: Option<u32>) -> WorkMeter {
        let rows_max = rows_max.map_or(TURN_ROWS_MAX, u64::from).max(1);
        WorkMeter { budget: Arc::new(TurnBudget::new(rows_max)), rows_max, began: 0, requests: Vec::new() }
    }

    /// A request has ended that began after so many rows.
    pub fn request_ended(&mut self, began: u64) {
        self.requests.push(self.budget.spent() - began);
    }

    /// Ends a turn. Its requests have two budgets, and one request may exceed each.
    pub fn end_turn(&mut self) -> (TurnWork, Option<Finding>) {
        let rows = self.budget.spent() - std::mem::replace(&mut self.began, self.budget.spent());
        let mut requests = std::mem::take(&mut self.requests);
        requests.sort_unstable();
        let (count, all): (usize, u64) = (requests.len(), requests.iter().sum());
        let (lesser, max): (u64, u64) = (requests.iter().rev().skip(2).sum(), 2 * self.rows_max);
        let finding = (lesser > max).then(|| {
            let text = format!(
                "probes waited for {count} requests of one turn, which touched {lesser} rows beside the two largest; the limit is {max}"
            );
            Finding::new(DELAY, text)
        });
        let time = self.time_of(rows.saturating_sub(self.rows_max / FREE_PART));
        let longest_part = self.time_of((rows - all).max(requests.pop().unwrap_or(0)));
        (TurnWork { time, longest_part }, finding)
    }

    fn time_of(&self, rows: u64) -> Duration {
        Duration::from_micros(BUDGET_TIME.as_micros() as u64 * rows / self.rows_max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn turn(requests: &[usize]) -> (Duration, Option<&'static str>) {
        let mut meter = WorkMeter::new(Some(32));
        for rows in requests {
            let began = meter.budget.spent();
            meter.budget.spend(*rows, 0);
            meter.request_ended(began);
        }
        let (work, finding) = meter.end_turn();
        (work.time, finding.map(|finding| finding.code))
    }

    #[test]
    fn rows_take_time_and_a_third_long_request_is_found() {
        assert_eq!(turn(&[3, 5]), (Duration::ZERO, None));
        assert_eq!(turn(&[31, 100, 31, 100]), (Duration::from_millis(254), None));
        assert_eq!(turn(&[100, 100, 100]), (Duration::from_millis(292), Some("DELAY")));
    }
}
