//! Slows down the questions for the states of peers while their answers change nothing.
//!
//! The collector and the retirement ask at each look for a state that they lack. Some causes last for days, such as a wrong clock or
//! a full disk, and idle nodes would exchange handshakes all that time.

use std::time::Duration;

use crate::model::Instant;

/// Maximum time between two questions, unless the looks themselves are rarer.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// A series of questions with one cause.
#[derive(Debug, Default)]
pub(super) struct Polling(Option<Series>);

#[derive(Clone, Copy, Debug)]
struct Series {
    first: Instant,
    last: Instant,
    /// The end of the change log. A new version begins a new series, because the peers have something new to report.
    log_end: u64,
}

impl Polling {
    /// Whether to ask at this look. The pause is half the age of the series, which ends with the need.
    pub fn is_due(&mut self, is_needed: bool, now: Instant, log_end: u64) -> bool {
        if !is_needed {
            self.0 = None;
            return false;
        }
        let Some(series) = self.0.as_mut().filter(|series| series.log_end == log_end) else {
            self.0 = Some(Series { first: now, last: now, log_end });
            return true;
        };
        let pause = (series.last.since(series.first) / 2).min(PAUSE_MAX);
        if now.since(series.last) < pause {
            return false;
        }
        series.last = now;
        true
    }
}

#[cfg(test)]
#[path = "polling_tests.rs"]
mod tests;
