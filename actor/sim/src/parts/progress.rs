//! Shows the progress of a sweep on a terminal or in a log.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;

use indicatif::{ProgressBar, ProgressStyle};

/// Number of seeds in one line.
const SEEDS_PER_LINE: usize = 100;
/// Number of seeds between two lines of a log.
const SEEDS_PER_LOG_LINE: u64 = 1_000;
/// Maximum number of seeds that a log names for one signature.
const LOGGED_FAILURES_MAX: u64 = 10;

/// Prints one character per seed: a dot for a passed run, a letter for each group of failures.
pub struct ProgressLines {
    bar: ProgressBar,
    /// Whether the standard error is no terminal, and gets plain lines.
    is_log: bool,
    state: Mutex<ProgressState>,
}

#[derive(Default)]
struct ProgressState {
    /// The next seed to be added to the line.
    next: u64,
    line: String,
    /// Characters of finished seeds that wait until all earlier seeds have finished.
    waiting: BTreeMap<u64, char>,
    /// The signatures of the failures; the first one has the letter A.
    signatures: Vec<String>,
    log: SweepLog,
}

/// Counts runs for the lines of a log. They remain if the sweep is killed.
#[derive(Default)]
struct SweepLog {
    played: u64,
    /// Number of failed runs by signature.
    failed: BTreeMap<String, u64>,
}

impl SweepLog {
    /// Adds a finished run of a sweep with `total` seeds. Returns the lines to print.
    fn add(&mut self, seed: u64, failure: Option<&str>, total: u64) -> Vec<String> {
        let mut lines = Vec::new();
        self.played += 1;
        if let Some(signature) = failure {
            let count = self.failed.entry(signature.to_owned()).or_default();
            *count += 1;
            if *count <= LOGGED_FAILURES_MAX {
                lines.push(format!("seed {seed} failed: {}", signature.escape_debug()));
            }
        }
        if self.played.is_multiple_of(SEEDS_PER_LOG_LINE) {
            lines.push(format!(
                "{}/{total} seeds, {} failed",
                self.played,
                self.failed.values().sum::<u64>()
            ));
        }
        lines
    }
}

impl ProgressState {
    fn character(&mut self, failure: Option<String>) -> char {
        let Some(signature) = failure else { return '.' };
        let known = self.signatures.iter().position(|known| *known == signature);
        letter(known.unwrap_or_else(|| {
            self.signatures.push(signature);
            self.signatures.len() - 1
        }))
    }
}

/// The letter of a group of failures. The 26th group and all later ones share the letter Z.
fn letter(group: usize) -> char {
    char::from(b'A' + group.min(25) as u8)
}

impl ProgressLines {
    /// Shows nothing unless `is_shown` is set. A log gets the first seeds of each failure at once, and a line per 1,000 seeds.
    pub fn new(seeds: Range<u64>, is_shown: bool) -> ProgressLines {
        let template = "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} to go";
        let style = ProgressStyle::with_template(template).expect("the template is valid");
        let bar = match is_shown {
            true => ProgressBar::new(seeds.end.saturating_sub(seeds.start)).with_style(style),
            false => ProgressBar::hidden(),
        };
        ProgressLines {
            is_log: is_shown && bar.is_hidden(),
            bar,
            state: Mutex::new(ProgressState { next: seeds.start, ..ProgressState::default() }),
        }
    }

    /// Adds a finished run, with the signature of its failure.
    pub fn add(&self, seed: u64, failure: Option<String>) {
        self.bar.inc(1);
        let state = &mut *self.state.lock().expect("no panic with the lock held");
        if self.is_log {
            let total = self.bar.length().unwrap_or_default();
            state.log.add(seed, failure.as_deref(), total).iter().for_each(|line| eprintln!("{line}"));
        }
        let character = state.character(failure);
        state.waiting.insert(seed, character);
        while let Some(character) = state.waiting.remove(&state.next) {
            state.line.push(character);
            state.next += 1;
            if state.line.len() == SEEDS_PER_LINE {
                self.print(state);
            }
        }
    }

    fn print(&self, state: &mut ProgressState) {
        let line = std::mem::take(&mut state.line);
        self.bar.println(format!("{:>8} {line}", state.next - line.len() as u64));
    }

    /// Prints the last line and the signature of each letter, and removes the bar.
    pub fn end(&self) {
        let state = &mut *self.state.lock().expect("no panic with the lock held");
        if !state.line.is_empty() {
            self.print(state);
        }
        for (group, signature) in state.signatures.iter().enumerate() {
            self.bar.println(format!("{:>8} {signature}", letter(group)));
        }
        self.bar.finish_and_clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_names_the_first_seeds_of_a_failure_and_counts_all() {
        let mut log = SweepLog::default();

        let add = |seed: u64| log.add(seed, (seed % 50 == 7).then_some("DUR/quiet"), 1_500);
        let lines: Vec<String> = (0..1_500).flat_map(add).collect();

        assert_eq!(lines[0], "seed 7 failed: DUR/quiet");
        assert_eq!(lines[9..], ["seed 457 failed: DUR/quiet", "1000/1500 seeds, 20 failed"]);
    }
}
